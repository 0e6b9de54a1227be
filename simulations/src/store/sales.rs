//! The sales that lanes have confirmed to their cashiers.

use std::time::Duration;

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
        needs_peer: bool,
    ) {
        let held = sent_at.elapsed();
        let mut counts = self.counters.lock();
        counts.commands += 1;
        let held_ms = held.as_millis() as u64;
        counts.latency_ms_max = counts.latency_ms_max.max(held_ms);
        drop(counts);
        if !slot.was_stalled_since(sent_at) {
            let mut limit = Duration::from_millis(self.scenario.expect.latency_max.0);
            let is_cash = matches!(command, Command::Tender(TenderCommand::TenderCash { .. }));
            if command.awaits_store() && (needs_peer || !is_cash) {
                limit = limit.max(TENDER_LATENCY_MAX);
            }

            slot.require(Check::NeverBlocked, held <= limit, || {
                format!("{command:?} blocked for {held:?}")
            });
        }
    }

    pub fn record_sale(&self, lane_name: &str, acknowledged: AcknowledgedSale) {
        self.openings.record_sale(lane_name);
        self.timeline.record_sale(lane_name, &acknowledged.receipt);
        let slot = self.slots().into_iter().find(|slot| slot.name == lane_name);
        let is_number_shared = self.shares_number(acknowledged.lane);

        let mut observations = self.observations();
        if let Some(slot) = slot {
            self.counters.lock().clone_sales += u64::from(slot.is_clone());
            if slot.has_twin() || is_number_shared {
                observations
                    .contested
                    .insert(acknowledged.receipt.id.to_string());
            }
        }
        observations.receipts.push(acknowledged);
    }

    /// Returns whether two machines may have printed a receipt with this number.
    pub fn is_receipt_number_shared(&self, receipt: &str) -> bool {
        self.observations().contested.contains(receipt)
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
        sale.receipt.tenders.iter().find_map(|tender| match tender {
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
        let mut lines = sold
            .filter(|sale| sale.receipt.id == receipt)
            .flat_map(|sale| &sale.receipt.lines);
        let sold = lines.find(|sold| sold.number == line && sold.detail.returned.is_none());
        sold.map_or(0, |line| line.quantity.milli())
    }

    pub fn sale_count(&self) -> u64 {
        self.observations().receipts.len() as u64
    }

    pub fn acknowledged_sales(&self) -> Vec<AcknowledgedSale> {
        self.observations().receipts.clone()
    }
}
