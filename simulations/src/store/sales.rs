//! The sales that lanes have confirmed to their cashiers.

use std::time::Duration;

use ledger::LaneId;
use model::{Command, Tender, TenderCommand};
use tokio::time::Instant;

use super::{AcknowledgedSale, LaneSlot, Store};
use crate::checks::Check;
use crate::random::SimRng;

/// The number of recent sales that returns are chosen from.
const RETURN_WINDOW: usize = 40;
/// The time that guarantee P2 allows for a tender, a refund or a takeover.
const TENDER_LATENCY_MAX: Duration = Duration::from_secs(3);

impl Store {
    /// Records that a lane has just responded to a command, and checks that it did so in time.
    ///
    /// Cash needs no answer from the store. It may wait only if `has_reserved`, as for a coupon in the same sale.
    pub fn check_latency(
        &self,
        slot: &LaneSlot,
        command: &Command,
        sent_at: Instant,
        has_reserved: bool,
    ) {
        let held = sent_at.elapsed();
        self.update_counters(|counts| {
            counts.commands += 1;
            let held_ms = u64::try_from(held.as_millis()).unwrap_or(u64::MAX);
            counts.latency_ms_max = counts.latency_ms_max.max(held_ms);
        });
        if !slot.was_stalled_since(sent_at) {
            let mut limit = Duration::from_millis(self.scenario.expect.latency_max.0);
            let is_cash = matches!(command, Command::Tender(TenderCommand::TenderCash { .. }));
            if command.awaits_store() && (has_reserved || !is_cash) {
                limit = limit.max(TENDER_LATENCY_MAX);
            }

            let is_late = held > limit;
            let wrong = is_late.then(|| format!("{command:?} blocked for {held:?}"));
            self.timeline.judge(Check::NeverBlocked, &slot.name, wrong);
        }
    }

    pub fn record_sale(&self, lane_name: &str, acknowledged: AcknowledgedSale) {
        self.openings.record_sale(lane_name);
        self.timeline.record_sale(lane_name, &acknowledged.receipt);
        let is_copy = self.clones().iter().any(|copy| copy.name == lane_name);
        let is_sole =
            |slot: &std::sync::Arc<LaneSlot>| slot.name == lane_name && !slot.may_be_fenced();
        let is_contested = !self.slots_lock().iter().any(is_sole);
        let mut observations = self.observations();
        observations
            .contested
            .extend(is_contested.then(|| acknowledged.receipt.id.to_string()));
        if is_copy {
            observations.clone_receipts.push(acknowledged)
        } else {
            observations.receipts.push(acknowledged)
        }
    }

    /// Records the print jobs that leave with a spare. A lane that continues its journal does not print them.
    pub fn abandon_print_queue(&self, spare: &LaneSlot) {
        if self.scenario.peripherals {
            let queue = spare.device.read_text("print-queue.json");
            self.observations().abandoned_queues.extend(queue);
        }
    }

    pub fn clone_sales(&self) -> Vec<AcknowledgedSale> {
        self.observations().clone_receipts.clone()
    }

    /// Treats the sales made on a lane's clone as regular sales, which must eventually reach all lanes.
    pub(super) fn adopt_clone_receipts(&self, lane: LaneId) {
        let mut observations = self.observations();
        let clone_receipts = std::mem::take(&mut observations.clone_receipts);
        let (taken, left) = clone_receipts
            .into_iter()
            .partition(|given| given.lane == lane);
        observations.clone_receipts = left;
        let taken: Vec<AcknowledgedSale> = taken;
        observations.counts.clone_sales += taken.len() as u64;
        observations.receipts.extend(taken);
    }

    pub fn random_recent_sale(&self, rng: &mut SimRng) -> Option<AcknowledgedSale> {
        let observations = self.observations();
        let newest =
            &observations.receipts[observations.receipts.len().saturating_sub(RETURN_WINDOW)..];
        let sale = (!newest.is_empty()).then(|| rng.pick(newest).clone());
        // The checks identify a returned line by its receipt number, so that must be unique.
        sale.filter(|sale| !observations.contested.contains(sale.receipt.id.as_str()))
    }

    /// Returns the number of the gift card that paid for a receipt, if any.
    pub fn gift_card_for_receipt(&self, receipt: &str) -> Option<String> {
        let observations = self.observations();
        let mut sold = observations.receipts.iter().rev();
        let sale = sold.find(|sale| sale.receipt.id == receipt)?;
        let mut tenders = sale.receipt.tenders.iter();
        tenders.find_map(|tender| match tender {
            Tender::GiftCard { number, amount, .. } if amount.minor() > 0 => {
                Some(number.expose().to_owned())
            }
            _ => None,
        })
    }

    /// Returns the quantity sold on a receipt line, in thousandths of a unit. Returns 0 if there was no such
    /// sale.
    pub fn sold_milli(&self, receipt: &str, line: u32) -> i64 {
        let observations = self.observations();
        let sold = observations.receipts.iter().rev();
        let lines = sold
            .filter(|sale| sale.receipt.id == receipt)
            .flat_map(|sale| &sale.receipt.lines);
        let mut sold = lines.filter(|sold| sold.number == line && sold.detail.returned.is_none());
        sold.next().map_or(0, |line| line.quantity.milli())
    }

    pub fn sale_count(&self) -> u64 {
        self.observations().receipts.len() as u64
    }

    pub fn acknowledged_sales(&self) -> Vec<AcknowledgedSale> {
        self.observations().receipts.clone()
    }
}
