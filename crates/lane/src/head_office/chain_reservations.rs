//! Shares gift cards, points and coupons between the stores of a chain. Any lane can request these resources
//! from head office. The lane that syncs transfers balances to and from head office (see `ledger::Transfer`).
//!
//! A command never waits for head office if the previous request to head office failed, or if the chain has
//! only one store.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use ledger::{Outcome, Proposal, StoreView};
use model::LimitedResource;
use providers::timeout;
use tokio::sync::watch;
use wire::{HqReservationRequest, HqReservationResponse};

use crate::Core;
use crate::register::reservations::ReservationClient;

/// How long to wait for head office when the command can proceed without a response.
const OPTIONAL_FETCH_TIMEOUT: Duration = Duration::from_millis(30);
/// How long to wait for head office when the command would be refused without a response.
const REQUIRED_FETCH_TIMEOUT: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const PROBE_INTERVAL: Duration = Duration::from_secs(30);
/// The minimum interval between balance exchange requests when there is nothing to transfer. Head office
/// normally holds each request open for longer than this (long polling).
const EXCHANGE_INTERVAL: Duration = Duration::from_secs(5);
const RETRY_DELAY: Duration = Duration::from_secs(2);
const CACHED_MAX: usize = 100;

#[derive(Default)]
struct Cache {
    /// Whether the chain has other stores. This is `None` until head office has responded.
    has_other_stores: Option<bool>,
    is_reachable: bool,
    /// The requested resources, oldest first. The flag is true if another store holds or might hold the
    /// resource.
    known: VecDeque<(LimitedResource, bool)>,
}

pub struct ChainReservations {
    core: Core,
    reservations: ReservationClient,
    cache: Mutex<Cache>,
}

impl ChainReservations {
    pub fn new(core: Core, reservations: ReservationClient) -> Arc<ChainReservations> {
        let cache = Mutex::default();
        Arc::new(ChainReservations {
            core,
            reservations,
            cache,
        })
    }

    fn cache(&self) -> MutexGuard<'_, Cache> {
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn has_head_office(&self) -> bool {
        self.core.hq.link().is_some()
    }

    pub fn is_held_by_other_store(&self, resource: &LimitedResource) -> bool {
        self.cache().known.contains(&(resource.clone(), true))
    }

    pub fn is_unconfirmed(&self, resource: &LimitedResource) -> bool {
        let cache = self.cache();
        self.has_head_office()
            && cache.has_other_stores != Some(false)
            && !cache.known.contains(&(resource.clone(), false))
    }

    fn record(&self, resource: &LimitedResource, is_elsewhere: bool) {
        let known = &mut self.cache().known;
        known.retain(|(other, _)| other != resource);
        known.push_back((resource.clone(), is_elsewhere));
        known.drain(..known.len().saturating_sub(CACHED_MAX));
    }

    async fn call(&self, request: HqReservationRequest) -> Option<HqReservationResponse> {
        let answer = self
            .core
            .hq
            .link()?
            .request_reservations(self.core.identity.store, request)
            .await;
        let mut cache = self.cache();
        cache.is_reachable = !matches!(answer, Err(sync::HqLinkError::Unreachable(_)));
        let answer = answer
            .inspect_err(
                |error| tracing::debug!(%error, "reservation request to head office failed"),
            )
            .ok()?;
        cache.has_other_stores = Some(answer.has_other_stores);
        Some(answer)
    }

    /// Requests a resource from head office. If the response arrives after the command has stopped waiting,
    /// it is cached for the next command.
    pub async fn fetch(self: &Arc<Self>, resource: LimitedResource, is_required: bool) {
        let (has_other_stores, is_reachable) = {
            let cache = self.cache();
            (cache.has_other_stores == Some(true), cache.is_reachable)
        };
        let request = match &resource {
            LimitedResource::Coupon(code) => {
                providers::spawn(self.clone().claim_coupon(code.clone()))
            }
            _ => {
                self.record(&resource, has_other_stores);
                providers::spawn(self.clone().recall_balance(resource))
            }
        };
        if has_other_stores && is_reachable {
            let limit = if is_required {
                REQUIRED_FETCH_TIMEOUT
            } else {
                OPTIONAL_FETCH_TIMEOUT
            };
            timeout(self.core.clock.as_ref(), limit, request).await;
        }
    }

    async fn claim_coupon(self: Arc<Self>, code: String) -> Option<()> {
        let answer = self
            .call(HqReservationRequest::Coupon(code.clone()))
            .await?;
        self.record(&LimitedResource::Coupon(code), answer.is_elsewhere);
        Some(())
    }

    async fn recall_balance(self: Arc<Self>, resource: LimitedResource) -> Option<()> {
        let named = self
            .core
            .state
            .read(|tables| StoreView::new(tables).chain_wide_name(&resource));
        let balance = named.ok()?.ok()??;
        let until = self.core.clock.monotonic_time() + REQUIRED_FETCH_TIMEOUT;
        let mut answer = self
            .call(HqReservationRequest::RequestBalance(balance.clone()))
            .await?;
        let was_elsewhere = answer.is_elsewhere;
        while answer.is_elsewhere && self.core.clock.monotonic_time() < until {
            self.core.clock.sleep(POLL_INTERVAL).await;
            answer = self
                .call(HqReservationRequest::PollBalance(balance.clone()))
                .await?;
        }
        if was_elsewhere {
            self.reservations.catch_up(RETRY_DELAY).await;
        }
        self.record(&resource, answer.is_elsewhere);
        Some(())
    }

    /// Periodically checks whether head office is reachable, so that commands know whether to wait for it.
    pub async fn run_probe(self: Arc<Self>) {
        loop {
            let is_answered = self.call(HqReservationRequest::Probe).await.is_some();
            self.core
                .clock
                .sleep(if is_answered {
                    PROBE_INTERVAL
                } else {
                    EXCHANGE_INTERVAL
                })
                .await;
        }
    }

    /// Transfers balances to and from head office while this lane is syncing and has a quorum. If a transfer
    /// fails, head office requests it again.
    pub async fn run_exchange(self: Arc<Self>, mut is_syncing: watch::Receiver<bool>) {
        let (raft, clock) = (self.core.consensus.watch_status(), &self.core.clock);
        let mut done = (Vec::new(), Vec::new());
        while is_syncing.wait_for(|is_syncing| *is_syncing).await.is_ok() {
            if !raft.borrow().has_quorum {
                clock.sleep(RETRY_DELAY).await;
                continue;
            }
            let (began, (sent, received)) = (clock.monotonic_time(), std::mem::take(&mut done));
            let pause = match self
                .call(HqReservationRequest::Exchange { sent, received })
                .await
            {
                Some(HqReservationResponse {
                    outgoing, incoming, ..
                }) if !outgoing.is_empty() || !incoming.is_empty() => {
                    let transfer = Proposal::Transfer {
                        incoming: incoming.clone(),
                        outgoing,
                    };
                    if let Ok(Outcome::Transferred(sent)) =
                        self.core.proposer.propose(&transfer, RETRY_DELAY).await
                    {
                        done = (sent, incoming);
                        continue;
                    }
                    RETRY_DELAY
                }
                Some(_) => EXCHANGE_INTERVAL.saturating_sub(clock.monotonic_time() - began),
                None => RETRY_DELAY,
            };
            clock.sleep(pause).await;
        }
    }
}
