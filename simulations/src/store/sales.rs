//! The sales of a store, as its cashiers were told of them.

use ledger::LaneId;
use sale::Tender;

use super::{Acknowledged, Store};
use crate::customers::JournalPosition;
use crate::random::Dice;

/// Goods come back of the newest sales, of so many.
const BACK_WITHIN: usize = 40;

impl Store {
    pub fn acknowledge(&self, lane_name: &str, acknowledged: Acknowledged) {
        self.timeline.sale(
            lane_name,
            &acknowledged.receipt,
            JournalPosition {
                lane: acknowledged.lane,
                seq: acknowledged.seq,
            },
        );
        let is_copy = self.copies().iter().any(|copy| copy.name == lane_name);
        let mut told = self.told();
        match is_copy {
            true => told.at_copies.push(acknowledged),
            false => told.receipts.push(acknowledged),
        }
    }

    /// Receipts that cashiers got of copies.
    pub fn acknowledged_at_copies(&self) -> Vec<Acknowledged> {
        self.told().at_copies.clone()
    }

    /// Receipts that cashiers got of a lane's copy must be with all lanes in the end.
    pub(super) fn take_receipts_of_copy(&self, lane: LaneId) {
        let mut told = self.told();
        let at_copies = std::mem::take(&mut told.at_copies);
        let (taken, left) = at_copies.into_iter().partition(|given| given.lane == lane);
        told.at_copies = left;
        let taken: Vec<Acknowledged> = taken;
        told.counts.sales_at_copies += taken.len() as u64;
        told.receipts.extend(taken);
    }

    /// One of the newest sales.
    pub fn any_sale(&self, dice: &mut Dice) -> Option<Acknowledged> {
        let told = self.told();
        let newest = &told.receipts[told.receipts.len().saturating_sub(BACK_WITHIN)..];
        (!newest.is_empty()).then(|| dice.pick(newest).clone())
    }

    /// The gift card with which a receipt was paid, if it was.
    pub fn card_that_paid(&self, receipt: &str) -> Option<String> {
        let told = self.told();
        let mut sold = told.receipts.iter().rev();
        let sale = sold.find(|sale| sale.receipt.id == receipt)?;
        let mut tenders = sale.receipt.tenders.iter();
        tenders.find_map(|tender| match tender {
            Tender::GiftCard { number, amount, .. } if amount.minor() > 0 => Some(number.clone()),
            _ => None,
        })
    }

    /// How much of a line was sold, in thousandths; 0 for what was never sold.
    pub fn sold_milli(&self, receipt: &str, line: u32) -> i64 {
        let told = self.told();
        let sold = told.receipts.iter().rev();
        let lines = sold
            .filter(|sale| sale.receipt.id == receipt)
            .flat_map(|sale| &sale.receipt.lines);
        let mut sold = lines.filter(|sold| sold.number == line && sold.detail.returned.is_none());
        sold.next().map_or(0, |line| line.quantity.milli())
    }

    pub fn acknowledged(&self) -> Vec<Acknowledged> {
        self.told().receipts.clone()
    }
}
