//! Receipts that move between stores.
//!
//! All unreturned units of a receipt move together with its remaining funding, because the value and the tender
//! of each refund depend on the earlier ones. With the receipt, a store learns what the other stores have
//! refunded. A store that has *borrowed* a receipt sends it back as soon as no sale needs it.

use std::collections::BTreeMap;

use model::{LimitedResource, Line, Portion, ReceiptCode, ReceiptId, SoldReceipt, StoreId};

use crate::history::reviews::Review;
use crate::log::apply::Rules;
use crate::{Result, StoreView, Table, accumulate};

/// Returns whether `later` is `earlier` plus further returns. Returns are never undone, so anything else is
/// stale or forged.
pub fn is_later_portion(later: &Portion, earlier: &Portion) -> bool {
    let mut more = later.clone();
    more.subtract(earlier);
    (more.lines.iter().any(|line| line.milli > 0) || more.value_minor() > 0)
        && more.lines.iter().all(|line| line.milli >= 0)
        && more.funds.iter().all(|(_, minor)| *minor >= 0)
}

/// Returns the part of `reported` that is not in `known`, and adds it to `known`. The store `own` is skipped.
fn merge_returns(
    own: StoreId,
    known: &mut BTreeMap<StoreId, Portion>,
    reported: &BTreeMap<StoreId, Portion>,
) -> Portion {
    let mut more = Portion::default();
    for (store, portion) in reported.iter().filter(|(store, _)| **store != own) {
        let before = known.get(store).cloned().unwrap_or_default();
        if is_later_portion(portion, &before) {
            more.add(portion);
            more.subtract(&before);
            known.insert(*store, portion.clone());
        }
    }
    more
}

fn add_returned(returned_milli: &mut BTreeMap<u32, i64>, portion: &Portion) {
    for line in &portion.lines {
        accumulate(returned_milli.entry(line.line).or_default(), line.milli);
    }
}

impl StoreView<'_> {
    /// Returns everything that this store has refunded from a receipt.
    pub(super) fn own_returns(&self, receipt: &ReceiptId) -> Result<Portion> {
        let mut own = self.receipt(receipt)?.unwrap_or_default().taken;
        let custody = self.custody(&LimitedResource::Refund(receipt.clone()))?;
        for other in custody.returns.values() {
            own.subtract(other);
        }
        Ok(own)
    }

    /// Adds the returns that head office knows about and this store has not recorded. There can be some only
    /// while the receipt is elsewhere, or after a store refunded it at a risk.
    pub fn add_reported_returns(
        &self,
        sold: &mut SoldReceipt,
        reported: &BTreeMap<StoreId, Portion>,
    ) -> Result<()> {
        let mut custody = self.custody(&LimitedResource::Refund(sold.local_id()))?;
        let more = merge_returns(self.own_id()?, &mut custody.returns, reported);
        sold.remainder.subtract(&more);
        add_returned(&mut sold.returned_milli, &more);
        Ok(())
    }

    /// Returns up to `limit` receipts of other stores that this store holds or has unreported returns for. The
    /// receipts that a sale has reserved or is returning items from are left out.
    pub fn receipts_to_send_back(&self, limit: usize) -> Result<Vec<ReceiptId>> {
        let mut idle = Vec::new();
        for receipt in self.values_from::<ReceiptId>(Table::Borrowed, &[], limit)? {
            let escrow = self.escrow(&LimitedResource::Refund(receipt.clone()))?;
            if escrow.holdings.is_empty() {
                idle.push(receipt);
            }
        }

        if idle.is_empty() {
            return Ok(idle);
        }

        for lane in self.lanes()?.iter().filter(|lane| !lane.closed) {
            let open = self.open_sale_of(lane)?;
            let lines = open.iter().flat_map(|open| open.cart.live_lines());
            for (needed, ..) in lines.filter_map(Line::receipted_return) {
                idle.retain(|receipt| receipt != needed);
            }
        }
        Ok(idle)
    }
}

impl Rules<'_> {
    /// Takes the newly reported returns of other stores out of a receipt. `known` holds the earlier reports.
    pub(super) fn record_returns_elsewhere(
        &mut self,
        receipt: &ReceiptId,
        known: &mut BTreeMap<StoreId, Portion>,
        reported: &BTreeMap<StoreId, Portion>,
    ) -> Result<()> {
        let more = merge_returns(self.view().own_id()?, known, reported);
        if more.is_empty() {
            return Ok(());
        }

        let before = self.receipt_record(receipt)?;
        let mut after = before.clone();
        after.taken.add(&more);
        add_returned(&mut after.returned_milli, &more);
        self.put_receipt_record(receipt, &after)?;

        let minor = more.value_minor();
        self.review(
            receipt,
            Review::Elsewhere {
                minor,
                before,
                after,
            },
        )
    }

    /// Updates the list of borrowed receipts after a transfer or a return. `reported` is this store's returns as
    /// it has just stated them to another store.
    pub fn track_borrowed(
        &mut self,
        receipt: &ReceiptId,
        reported: Option<&Portion>,
    ) -> Result<()> {
        if !ReceiptCode::is_from_other_store(receipt) {
            return Ok(());
        }

        let store = self.view();
        let own = store.own_returns(receipt)?;
        let is_reported = reported.map_or(own.is_empty(), |reported| *reported == own);
        let is_borrowed =
            !is_reported || store.has_custody(&LimitedResource::Refund(receipt.clone()))?;
        self.put_or_remove_row(Table::Borrowed, receipt.as_str(), receipt, is_borrowed)
    }
}
