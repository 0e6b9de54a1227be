//! Runs shoppers in one or two simulated stores.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use futures::future::join_all;
use ledger::ExceptionKind;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

use super::{Household, SimShopper};
use crate::cashier::LaneCheckout;
use crate::checks::{self, Check, Discrepancies, wait_until_settled};
use crate::fixtures::CREDIT_LIMIT_MINOR;
use crate::money_trail::TrailVerdict;
use crate::random::SimRng;
use crate::store::Store;

/// The time between shoppers at a lane, in milliseconds.
const PAUSE_MS: (u64, u64) = (200, 5_000);
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long a refused shopper waits before trying again, once the faults have ended.
const RETRY_DELAY: Duration = Duration::from_secs(10);
/// The number of tries, which together outlast an unused share and head office's longest retry delay.
const TRIES_MAX: usize = 9;

/// The stores of a run, with one shopper at each lane.
pub struct ShopperRun {
    stores: Vec<Arc<Store>>,
    lanes: Vec<(LaneCheckout, SimRng)>,
    household: Mutex<Household>,
}

impl ShopperRun {
    /// Opens the second store if the scenario has one, and makes the first purchase.
    pub async fn open(first: Arc<Store>, rng: &SimRng) -> Result<ShopperRun> {
        let mut stores = vec![first.clone()];
        if first.scenario.second_store {
            let second = first.create_second_store();
            second.create_first_lane().await?;
            stores.push(second);
        }
        let mut run = ShopperRun {
            stores,
            lanes: Vec::new(),
            household: Household::shared(),
        };
        wait_until_settled(&run.stores, POLL_INTERVAL).await;
        for (index, store) in run.stores.iter().enumerate() {
            for slot in store.slots() {
                let rng = rng.fork(&format!("shoppers of {}", slot.name));
                let checkout = LaneCheckout::open(store.clone(), index, slot, &rng).await;
                run.lanes.push((checkout, rng));
            }
        }
        let (checkout, rng) = &mut run.lanes[0];
        SimShopper::new(checkout, &run.household, rng)
            .prepare()
            .await
            .map_err(anyhow::Error::msg)?;
        Ok(run)
    }

    fn judge(&self, verdict: TrailVerdict) {
        let timeline = &self.stores[0].timeline;
        timeline.judge(Check::MoneyTrail, "customer", verdict.err());
    }

    pub async fn shop_until(&mut self, until: Instant) {
        let household = &self.household;
        let lanes = self.lanes.iter_mut().map(|(checkout, rng)| async move {
            while Instant::now() < until {
                SimShopper::new(checkout, household, rng).visit().await?;
                sleep(rng.millis(PAUSE_MS)).await;
            }
            Ok(())
        });
        let verdicts: Vec<TrailVerdict> = join_all(lanes).await;
        self.judge(verdicts.into_iter().collect());
    }

    /// Finishes the suspended sales in every store, and then returns everything at one lane.
    async fn return_everything(&mut self, lane: usize) -> TrailVerdict {
        for (checkout, rng) in &mut self.lanes {
            let mut shopper = SimShopper::new(checkout, &self.household, rng);
            shopper.finish_tickets().await?;
        }
        let (checkout, rng) = &mut self.lanes[lane];
        let mut shopper = SimShopper::new(checkout, &self.household, rng);
        shopper.return_everything().await
    }

    /// Has the shoppers return everything, and then runs the checks. Call this after all faults have ended.
    pub async fn finish_and_check(&mut self, rng: &SimRng) -> Result<Discrepancies> {
        wait_until_settled(&self.stores, POLL_INTERVAL).await;
        let lane = rng.fork("last lane").pick_index(self.lanes.len());
        let mut verdict = self.return_everything(lane).await;
        for _ in 1..TRIES_MAX {
            if verdict.is_err() {
                sleep(RETRY_DELAY).await;
                verdict = self.return_everything(lane).await;
            }
        }
        wait_until_settled(&self.stores, POLL_INTERVAL).await;
        let Household {
            mut trail, risks, ..
        } = self.household.lock().clone();
        let mut tally = Discrepancies::default();
        for store in &self.stores {
            trail.terminals.merge(store.accounts.terminal_log());
            tally = checks::check_receipts_only(store, &store.acknowledged_sales(), tally)?;
            checks::check_books(store)?;
            if risks.is_empty() {
                tally.false_exceptions += self.check_no_exceptions(store)?;
            }
        }
        let first = &self.stores[0];
        let others = &self.stores[1..];
        let elsewhere = others.iter().map(|store| store.acknowledged_sales().len());
        first.counters.lock().sales_in_chain = elsewhere.sum::<usize>() as u64;
        first
            .timeline
            .record_judged(Check::MoneyTrail, trail.sales.len());
        self.judge(trail.check());
        self.judge(trail.check_balances(CREDIT_LIMIT_MINOR * self.stores.len() as i64));
        self.judge(verdict.and_then(|()| trail.check_terminal_total()));
        Ok(tally)
    }

    /// Reports the exceptions of a store that took no risk, and returns their number.
    fn check_no_exceptions(&self, store: &Store) -> Result<u64> {
        let Some((slot, process)) = store.running_lanes().into_iter().next() else {
            return Ok(0);
        };
        let mut exceptions = process.exceptions()?;
        exceptions.retain(|it| match it.kind {
            ExceptionKind::SaleStranded | ExceptionKind::ReservationsStranded => {
                it.settled.is_none()
            }
            ExceptionKind::RecordsRejected
            | ExceptionKind::RecordConflict
            | ExceptionKind::LaneMissing
            | ExceptionKind::ClockWrong => !checks::has_cause(store, it),
            _ => true,
        });
        for exception in &exceptions {
            let message = Some(exception.message.to_string());
            slot.judge(Check::NoFalseExceptions, message);
        }
        Ok(exceptions.len() as u64)
    }

    /// Shuts down the second store.
    pub async fn close(&self) {
        for store in &self.stores[1..] {
            store.close_lanes().await;
        }
    }
}
