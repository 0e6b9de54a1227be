//! Gift cards, points and coupons between stores. Any lane asks head office for them; the leader hands over and takes
//! in balances, see `ledger::Transfer`.
//!
//! No command waits for a head office that was last found unreachable, nor in a store that is the only one.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use ledger::{Outcome, Proposal, StoreView};
use providers::timeout;
use sale::Scarce;
use sync::HqLink;
use wire::{HqRights, HqRightsRequest};

use crate::Core;
use crate::register::rights::RightsClient;

/// How long a command waits that can do without the answer.
const BRIEFLY: Duration = Duration::from_millis(30);
/// How long one waits that would be refused without it.
const AWAITED_FOR: Duration = Duration::from_secs(3);
const LOOK_EVERY: Duration = Duration::from_millis(100);
const PROBE_EVERY: Duration = Duration::from_secs(30);
/// The shortest time between two exchanges that brought nothing. Head office keeps each open for longer.
const EXCHANGE_EVERY: Duration = Duration::from_secs(5);
const AGAIN_AFTER: Duration = Duration::from_secs(2);
const REMEMBERED_MAX: usize = 100;

#[derive(Default)]
struct Memory {
    /// Not known before head office has answered.
    has_other_stores: Option<bool>,
    is_reachable: bool,
    /// What was asked for, oldest first, and whether another store has it or may have.
    known: VecDeque<(Scarce, bool)>,
}

pub struct ChainRights {
    core: Core,
    link: Option<Arc<dyn HqLink>>,
    rights: RightsClient,
    memory: Mutex<Memory>,
}

impl ChainRights {
    pub fn new(
        core: Core,
        link: Option<Arc<dyn HqLink>>,
        rights: RightsClient,
    ) -> Arc<ChainRights> {
        let memory = Mutex::default();
        Arc::new(ChainRights {
            core,
            link,
            rights,
            memory,
        })
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn has_head_office(&self) -> bool {
        self.link.is_some()
    }

    pub fn is_elsewhere(&self, what: &Scarce) -> bool {
        self.memory().known.contains(&(what.clone(), true))
    }

    pub fn is_unconfirmed(&self, what: &Scarce) -> bool {
        let memory = self.memory();
        self.has_head_office()
            && memory.has_other_stores != Some(false)
            && !memory.known.contains(&(what.clone(), false))
    }

    fn note(&self, what: &Scarce, is_elsewhere: bool) {
        let known = &mut self.memory().known;
        known.retain(|(other, _)| other != what);
        known.push_back((what.clone(), is_elsewhere));
        known.drain(..known.len().saturating_sub(REMEMBERED_MAX));
    }

    async fn ask(&self, request: HqRightsRequest) -> Option<HqRights> {
        let answer = self
            .link
            .as_ref()?
            .rights(self.core.identity.store, request)
            .await;
        let mut memory = self.memory();
        memory.is_reachable = answer.is_ok();
        let answer = answer
            .inspect_err(|error| tracing::debug!(%error, "no word of other stores"))
            .ok()?;
        memory.has_other_stores = Some(answer.has_other_stores);
        Some(answer)
    }

    /// Asks for something. An answer that comes after the command has stopped waiting is there for the next one.
    pub async fn fetch(self: &Arc<Self>, what: Scarce, is_awaited: bool) {
        let (has_other_stores, is_reachable) = {
            let memory = self.memory();
            (memory.has_other_stores == Some(true), memory.is_reachable)
        };
        let asking = match &what {
            Scarce::Coupon(code) => providers::spawn(self.clone().keep(code.clone())),
            _ => {
                self.note(&what, has_other_stores);
                providers::spawn(self.clone().recall(what))
            }
        };
        if has_other_stores && is_reachable {
            let limit = if is_awaited { AWAITED_FOR } else { BRIEFLY };
            timeout(self.core.clock.as_ref(), limit, asking).await;
        }
    }

    async fn keep(self: Arc<Self>, code: String) -> Option<()> {
        let answer = self.ask(HqRightsRequest::Coupon(code.clone())).await?;
        self.note(&Scarce::Coupon(code), answer.is_elsewhere);
        Some(())
    }

    async fn recall(self: Arc<Self>, what: Scarce) -> Option<()> {
        let named = self
            .core
            .state
            .read(|tables| StoreView::new(tables).chain_name(&what));
        let balance = named.ok()?.ok()??;
        let until = self.core.clock.monotonic() + AWAITED_FOR;
        let mut answer = self.ask(HqRightsRequest::Recall(balance.clone())).await?;
        let was_elsewhere = answer.is_elsewhere;
        while answer.is_elsewhere && self.core.clock.monotonic() < until {
            self.core.clock.sleep(LOOK_EVERY).await;
            answer = self.ask(HqRightsRequest::Recalled(balance.clone())).await?;
        }
        if was_elsewhere {
            self.rights.catch_up(AGAIN_AFTER).await;
        }
        self.note(&what, answer.is_elsewhere);
        Some(())
    }

    /// Keeps track of whether it is worth waiting for head office.
    pub async fn probe(self: Arc<Self>) {
        loop {
            let is_answered = self.ask(HqRightsRequest::Probe).await.is_some();
            self.core
                .clock
                .sleep(if is_answered {
                    PROBE_EVERY
                } else {
                    EXCHANGE_EVERY
                })
                .await;
        }
    }

    /// Gives and takes balances while this lane leads. Whatever fails, head office asks for again.
    pub async fn exchange(self: Arc<Self>) {
        let (mut raft, clock) = (self.core.consensus.status(), &self.core.clock);
        let mut done = (Vec::new(), Vec::new());
        while raft.wait_for(|raft| raft.is_leader).await.is_ok() {
            let (began, (given, taken)) = (clock.monotonic(), std::mem::take(&mut done));
            let pause = match self.ask(HqRightsRequest::Exchange { given, taken }).await {
                Some(HqRights { give, take, .. }) if !give.is_empty() || !take.is_empty() => {
                    let transfer = Proposal::Transfer {
                        take: take.clone(),
                        give,
                    };
                    if let Ok(Outcome::Given(given)) =
                        self.core.proposer.propose(&transfer, AGAIN_AFTER).await
                    {
                        done = (given, take);
                        continue;
                    }
                    AGAIN_AFTER
                }
                Some(_) => EXCHANGE_EVERY.saturating_sub(clock.monotonic() - began),
                None => AGAIN_AFTER,
            };
            clock.sleep(pause).await;
        }
    }
}
