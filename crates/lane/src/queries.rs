//! What a decision at this lane may ask of the whole store: its tables as this lane knows them, which lanes
//! can be reached, and what head office said of other stores.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use catalog::{CustomerId, ItemId};
use consensus::RaftStatus;
use ledger::{LaneId, LaneRecord, StoreView, TableError};
use providers::{PeerId, SharedNetwork};
use sale::{
    BusinessDay, Cart, CartId, LaneAtClose, PromotionUses, PurchaseHistory, SoldReceipt,
    StoreQueries,
};

use crate::Core;
use crate::head_office::hq_receipts::HqReceiptCache;
use crate::register::rights::LaneRights;
use crate::tentative::LaneTables;

/// What could not be read is told by [`StoreView::check`] of its store.
pub struct LaneQueries<'a> {
    pub store: StoreView<'a>,
    tables: &'a LaneTables<'a>,
    lane: LaneId,
    network: SharedNetwork,
    time: Arc<crate::clock::LaneClock>,
    hq_receipts: Arc<HqReceiptCache>,
}

impl<'a> LaneQueries<'a> {
    pub(super) fn new(
        tables: &'a LaneTables<'a>,
        core: &Core,
        hq_receipts: &Arc<HqReceiptCache>,
    ) -> LaneQueries<'a> {
        LaneQueries {
            store: StoreView::new(tables),
            tables,
            lane: core.identity.lane,
            network: core.network.clone(),
            time: core.time.clone(),
            hq_receipts: hq_receipts.clone(),
        }
    }

    /// What this lane may spend of what is scarce, by what is asked for here.
    pub(super) fn rights(&self, raft: &RaftStatus) -> LaneRights<'a> {
        LaneRights::new(raft, self.tables)
    }

    /// Receipts of a business day that the store has not applied yet.
    pub fn unshared_on(&self, day: &BusinessDay) -> Result<u64, TableError> {
        self.tables.unshared_receipts(|_, of| of == day)
    }
}

/// Adds what other stores say of each line or tender.
fn add_up(sums: &mut BTreeMap<u32, i64>, more: &BTreeMap<u32, i64>) {
    for (number, amount) in more {
        let sum = sums.entry(*number).or_default();
        *sum = sum.saturating_add(*amount);
    }
}

impl StoreQueries for LaneQueries<'_> {
    fn doubts_date(&self) -> bool {
        self.time.is_in_doubt()
    }

    fn unshared_receipts(&self) -> u64 {
        let receipts = self.tables.unshared_receipts(|lane, _| lane == self.lane);
        self.store.noted(receipts).unwrap_or(0)
    }

    fn lanes(&self, day: &BusinessDay) -> Vec<LaneAtClose> {
        let connected = self.network.connected();
        // All that a lane sold which was closed in good order is known.
        let is_known = |lane: &LaneRecord| {
            lane.lane == self.lane || lane.closed || connected.contains(&PeerId(lane.peer.clone()))
        };
        let lanes = self.store.lanes_at_close(day, is_known);
        self.store.noted(lanes).unwrap_or_default()
    }

    fn receipt(&self, name: &str) -> Option<SoldReceipt> {
        let told = self.hq_receipts.told(name);
        let elsewhere = told.as_ref().map(|told| told.receipt.clone());
        let sold = self.store.sold_receipt(name, elsewhere);
        let mut sold = self.store.noted(sold).flatten()?;
        if let Some(told) = told {
            add_up(&mut sold.returned_milli, &told.returned_milli);
            add_up(&mut sold.refunded_minor, &told.refunded_minor);
        }
        Some(sold)
    }

    fn is_unanswered(&self, receipt: &str) -> bool {
        self.hq_receipts.is_unanswered(receipt)
    }

    fn kept_milli(&self, cart: CartId, receipt: &str, line: u32) -> Option<i64> {
        self.hq_receipts.kept_milli(cart, receipt, line)
    }

    fn suspended(&self, slip: &str) -> Option<Cart> {
        StoreQueries::suspended(&self.store, slip)
    }

    fn store_closed(&self, day: &BusinessDay) -> bool {
        self.store.store_closed(day)
    }

    fn credit_minor(&self, number: &str) -> Option<i64> {
        StoreQueries::credit_minor(&self.store, number)
    }

    fn coupon_used(&self, single: &str) -> Option<String> {
        StoreQueries::coupon_used(&self.store, single)
    }

    fn bought(&self, customer: &CustomerId, items: &BTreeSet<ItemId>) -> BTreeMap<ItemId, u32> {
        StoreQueries::bought(&self.store, customer, items)
    }

    fn given(
        &self,
        promotions: &[&str],
        day: &BusinessDay,
        customer: Option<&CustomerId>,
    ) -> Vec<PromotionUses> {
        StoreQueries::given(&self.store, promotions, day, customer)
    }

    fn history(&self, customer: &CustomerId) -> PurchaseHistory {
        StoreQueries::history(&self.store, customer)
    }

    fn unreceipted_minor(&self, day: &BusinessDay, key: &str) -> i64 {
        StoreQueries::unreceipted_minor(&self.store, day, key)
    }

    fn stock_milli(&self, item: &ItemId) -> Option<i64> {
        StoreQueries::stock_milli(&self.store, item)
    }

    fn lot_milli(&self, item: &ItemId, lot: &str) -> Option<i64> {
        StoreQueries::lot_milli(&self.store, item, lot)
    }
}
