//! Fetches the data that the register needs to process a command. The data comes from the lane's scale, head
//! office and other lanes.
//!
//! The register does not know about these sources and never waits for them. It reports what it needs, and the
//! caller fetches that data and resubmits the command. See [`crate::register::RegisterHandle::submit`].

use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, join, join_all, join5};
use money::Quantity;
use replica::SealedReceiptCache;
use sale::{Lookups, Need};

use super::attached::AttachedDevices;
use super::chain_reservations::ChainReservations;
use super::hq_receipts::HqReceiptCache;
use super::reservations::ReservationClient;
use crate::shared::Core;

/// A lane's scale.
pub trait Scale: Send + Sync {
    /// Returns the weight once it is stable, or a human-readable error.
    fn weigh(&self) -> BoxFuture<'static, Result<Quantity, String>>;
}

/// The total time that a scan may wait for other lanes. Guarantee P2 allows 100 ms, and the remainder is left
/// for the command's own commit.
pub const SCAN_WAIT_MAX: Duration = Duration::from_millis(80);
/// The total time that a tender, refund or takeover may wait for other lanes. Guarantee P2 allows 3 s.
pub const TENDER_WAIT_MAX: Duration = Duration::from_millis(2_700);
/// Time spent waiting for the scale or head office counts against [`SCAN_WAIT_MAX`], but only up to this limit.
const EXTERNAL_WAIT_MAX: Duration = Duration::from_millis(30);

pub struct NeedSources {
    pub core: Core,
    pub reservations: ReservationClient,
    pub chain: Arc<ChainReservations>,
    pub hq_receipts: Arc<HqReceiptCache>,
    pub sealed_receipts: Arc<SealedReceiptCache>,
    pub devices: AttachedDevices,
}

impl NeedSources {
    /// Fetches all `needs` concurrently, each with its own timeout.
    pub async fn fetch(&self, needs: Vec<Need>, lookups: &mut Lookups, wait_budget: &mut Duration) {
        let began = self.core.clock.monotonic_time();
        let mut reservations = Vec::new();
        let mut chain_fetches = Vec::new();
        let mut chain_lookups = Vec::new();
        let mut receipts = Vec::new();

        // However slow head office is, a tender keeps as much time for its reservation as a scan does.
        let chain_wait = wait_budget.saturating_sub(SCAN_WAIT_MAX) + EXTERNAL_WAIT_MAX;
        for need in &needs {
            match need {
                Need::Reservation(reservation) => reservations.push(reservation.clone()),
                Need::ChainResource {
                    resource,
                    is_awaited,
                } => {
                    let limit = if *is_awaited {
                        chain_wait
                    } else {
                        EXTERNAL_WAIT_MAX
                    };
                    chain_fetches.push(self.chain.fetch(resource.clone(), limit));
                }
                Need::ChainBalance(resource) => {
                    chain_lookups.push(self.chain.look_up(resource, chain_wait));
                }
                Need::Journal(lane) => {
                    if let Err(error) = self.core.replica.collect_entries(*lane).await {
                        tracing::warn!(%error, "failed to collect a lane's last entries");
                    }
                }
                Need::Receipt(code) => receipts.push(code.clone()),
                Need::Weight => {}
            }
        }
        let charged_max = if reservations.is_empty() {
            chain_wait
        } else {
            *wait_budget
        };
        let weight = self.weight(needs.contains(&Need::Weight));
        let (weight, ..) = join5(
            weight,
            join(join_all(chain_fetches), join_all(chain_lookups)),
            join_all(receipts.iter().map(|code| self.load_sealed(code.clone()))),
            self.hq_receipts.fetch(receipts.clone()),
            self.reservations.fetch(reservations, *wait_budget, lookups),
        )
        .await;
        *wait_budget =
            wait_budget.saturating_sub((self.core.clock.monotonic_time() - began).min(charged_max));
        lookups.record_fetched(needs, weight);
    }

    /// Waits briefly for a sealed receipt that is not on this lane. If it is late, the next attempt finds it.
    async fn load_sealed(&self, code: String) {
        let core = self.core.clone();
        let cache = self.sealed_receipts.clone();
        let load = providers::spawn(async move { core.replica.cache_receipt(&cache, &code).await });
        self.core.timeout(EXTERNAL_WAIT_MAX, load).await;
    }

    async fn weight(&self, is_needed: bool) -> Option<Quantity> {
        if !is_needed {
            return None;
        }

        let scale = self.devices.scale.borrow().clone()?;
        let weighed = scale.weigh().await;
        weighed
            .inspect_err(|why| tracing::info!(%why, "the scale has no weight"))
            .ok()
    }
}
