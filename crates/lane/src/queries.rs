//! What a decision at this lane may ask of the whole store: its tables as this lane knows them, which lanes
//! can be reached, and what head office said of other stores.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use catalog::{CustomerId, ItemId};
use ledger::{LaneId, LaneRecord, StoreView, TableError};
use providers::PeerId;
use sale::{
    BusinessDay, Cart, CartId, LaneAtClose, OpenSale, PromotionUses, PurchaseHistory, Scarce,
    SoldReceipt, StoreQueries,
};

use crate::register::needs::NeedSources;
use crate::tentative::LaneTables;

/// What could not be read is told by [`StoreView::check`] of its store.
pub struct LaneQueries<'a> {
    pub store: StoreView<'a>,
    tables: &'a LaneTables<'a>,
    sources: Arc<NeedSources>,
}

impl<'a> LaneQueries<'a> {
    pub(super) fn new(tables: &'a LaneTables<'a>, sources: &Arc<NeedSources>) -> LaneQueries<'a> {
        LaneQueries {
            store: StoreView::new(tables),
            tables,
            sources: sources.clone(),
        }
    }

    /// Whether the answers so far may lack entries that have reached this lane.
    pub fn is_behind(&self) -> bool {
        self.tables.is_behind()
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
    fn supply(&self, what: &Scarce) -> i64 {
        StoreQueries::supply(&self.store, what)
    }

    fn is_back(&self, piece: &Scarce, receipt: Option<&str>) -> bool {
        self.store.is_back(piece, receipt)
    }

    fn is_chain_wide(&self, what: &Scarce) -> bool {
        self.sources.chain.has_head_office()
            && (matches!(what, Scarce::Coupon(_))
                || self
                    .store
                    .noted(self.store.chain_name(what))
                    .flatten()
                    .is_some())
    }

    fn is_elsewhere(&self, what: &Scarce) -> bool {
        self.sources.chain.is_elsewhere(what)
    }

    fn is_unconfirmed(&self, what: &Scarce) -> bool {
        self.sources.chain.is_unconfirmed(what)
    }

    fn ordered(&self, item: &ItemId) -> Option<(String, i64)> {
        self.store.ordered(item)
    }

    fn journal_ends(&self) -> Vec<(LaneId, u64)> {
        self.sources
            .core
            .journal
            .heads()
            .into_iter()
            .map(|(lane, head)| (lane, head.next_seq))
            .collect()
    }

    fn open_sale(&self, lane: u32) -> Option<OpenSale> {
        self.store
            .open_sale(lane)
            .filter(|open| open.from.lane != self.sources.core.identity.lane)
    }

    fn taken_over_by(&self, cart: &Cart) -> Option<u32> {
        self.store.taken_over_by(cart)
    }

    fn is_card_shared(&self, ask: &sale::CardAsk) -> bool {
        StoreQueries::is_card_shared(&self.store, ask)
    }

    fn doubts_date(&self) -> bool {
        self.sources.core.time.is_in_doubt()
    }

    fn unshared_receipts(&self) -> u64 {
        let receipts = self
            .tables
            .unshared_receipts(|lane, _| lane == self.sources.core.identity.lane);
        self.store.noted(receipts).unwrap_or(0)
    }

    fn lanes(&self, day: &BusinessDay) -> Vec<LaneAtClose> {
        let connected = self.sources.core.network.connected();
        // All that a lane sold which was closed in good order is known.
        let is_known = |lane: &LaneRecord| {
            lane.lane == self.sources.core.identity.lane
                || lane.closed
                || connected.contains(&PeerId(lane.peer.clone()))
        };
        let lanes = self.store.lanes_at_close(day, is_known);
        self.store.noted(lanes).unwrap_or_default()
    }

    fn receipt(&self, name: &str) -> Option<SoldReceipt> {
        let told = self.sources.hq_receipts.told(name);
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
        self.sources.hq_receipts.is_unanswered(receipt)
    }

    fn kept_milli(&self, cart: CartId, receipt: &str, line: u32) -> Option<i64> {
        self.sources.hq_receipts.kept_milli(cart, receipt, line)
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
