//! Queries about the whole store for decisions.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Customer, CustomerId, ItemId, Reference};

use crate::{
    BusinessDay, Cart, CartId, LaneAtClose, LaneId, OpenSale, PromotionUses, PurchaseHistory,
    Scarce, SoldReceipt,
};

/// What the lanes of the store did, as far as this lane knows: what the store has applied, and
/// entries on this lane that are not applied yet, its own and copies of its siblings'.
pub trait StoreQueries {
    /// A customer by their number, or by the number of a merged one.
    fn customer(&self, reference: &dyn Reference, id: &CustomerId) -> Option<Customer> {
        reference.customer(id)
    }
    /// Whether this lane's clock may be wrong, and nobody can correct it.
    fn doubts_date(&self) -> bool {
        false
    }
    /// The units of something scarce that no receipt has spent.
    fn supply(&self, _what: &Scarce) -> i64 {
        1
    }

    /// Whether a piece with a serial number has come back since it was sold, on this receipt if one is named.
    fn is_back(&self, _piece: &Scarce, _receipt: Option<&str>) -> bool {
        false
    }

    /// Whether other stores accept the same thing.
    fn is_chain_wide(&self, _what: &Scarce) -> bool {
        false
    }

    /// Whether another store has a coupon, or may still hold a part of a balance.
    fn is_elsewhere(&self, _what: &Scarce) -> bool {
        false
    }

    /// Whether there may be other stores, and head office has not said that a coupon is this store's.
    fn is_unconfirmed(&self, _what: &Scarce) -> bool {
        false
    }

    /// The slip of an order that has reserved an item, and the thousandths that all orders have.
    fn ordered(&self, _item: &ItemId) -> Option<(String, i64)> {
        None
    }

    /// The next entry of each journal that this lane holds.
    fn journal_ends(&self) -> Vec<(LaneId, u64)> {
        Vec::new()
    }

    /// The open sale of the lane with this number, unless it was taken over.
    fn open_sale(&self, _lane: u32) -> Option<OpenSale> {
        None
    }

    /// The number of the lane that took a sale over, once the store has agreed on that.
    fn taken_over_by(&self, _cart: &Cart) -> Option<u32> {
        None
    }

    /// Whether a request to a card terminal went to another lane with its sale, or came from one.
    fn is_card_shared(&self, ask: &crate::CardAsk) -> bool {
        ask.inherited.is_some()
    }

    /// The suspended sale of a slip, unless it was resumed.
    fn suspended(&self, slip: &str) -> Option<Cart>;
    /// Receipts of this lane that have not reached the store yet.
    fn unshared_receipts(&self) -> u64;
    /// Whether a business day of the whole store was closed.
    fn store_closed(&self, day: &BusinessDay) -> bool;
    /// The status of every lane for a business day, in the order of their numbers.
    fn lanes(&self, day: &BusinessDay) -> Vec<LaneAtClose>;
    /// A receipt of any lane, by its name here ([`crate::ReceiptCode::name`]), with what was returned of it; or
    /// of another store, if head office has sent it.
    fn receipt(&self, name: &str) -> Option<SoldReceipt>;
    /// Whether head office was asked about a receipt and has not answered.
    fn is_unanswered(&self, _receipt: &str) -> bool {
        false
    }
    /// How much of a receipt's line head office has reserved for a sale, in thousandths; `None` if not known.
    fn kept_milli(&self, _cart: CartId, _receipt: &str, _line: u32) -> Option<i64> {
        None
    }
    /// The balance of a credit note by its number, or of a gift card by [`crate::gift_card_key`], in minor
    /// units, or a customer's points by [`crate::points_key`]; `None` if there is no such note or card, or
    /// never were any points.
    fn credit_minor(&self, number: &str) -> Option<i64>;
    /// The receipt that used a single-use coupon, or a voucher by [`crate::voucher_key`].
    fn coupon_used(&self, single: &str) -> Option<String>;
    /// The pieces of these items that a customer bought before, without zeros.
    fn bought(&self, customer: &CustomerId, items: &BTreeSet<ItemId>) -> BTreeMap<ItemId, u32>;
    /// How often each of these promotions was given, in the same order: in the store, on a business day, and to
    /// a customer.
    fn given(
        &self,
        promotions: &[&str],
        day: &BusinessDay,
        customer: Option<&CustomerId>,
    ) -> Vec<PromotionUses>;
    /// How much a customer bought before.
    fn history(&self, customer: &CustomerId) -> PurchaseHistory;
    /// The refunds without a receipt on a business day for the key of a [`crate::Returner`], in minor units.
    fn unreceipted_minor(&self, day: &BusinessDay, key: &str) -> i64;
    /// An item's stock in thousandths; `None` if it has never changed.
    fn stock_milli(&self, item: &ItemId) -> Option<i64>;
    /// The same for one lot; `None` if there is none.
    fn lot_milli(&self, item: &ItemId, lot: &str) -> Option<i64>;
}

/// A lane that only knows itself.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoOtherLanes;

impl StoreQueries for NoOtherLanes {
    fn suspended(&self, _slip: &str) -> Option<Cart> {
        None
    }

    fn unshared_receipts(&self) -> u64 {
        0
    }

    fn store_closed(&self, _day: &BusinessDay) -> bool {
        false
    }

    fn lanes(&self, _day: &BusinessDay) -> Vec<LaneAtClose> {
        Vec::new()
    }

    fn receipt(&self, _id: &str) -> Option<SoldReceipt> {
        None
    }

    fn credit_minor(&self, _number: &str) -> Option<i64> {
        None
    }

    fn coupon_used(&self, _single: &str) -> Option<String> {
        None
    }

    fn bought(&self, _customer: &CustomerId, _items: &BTreeSet<ItemId>) -> BTreeMap<ItemId, u32> {
        BTreeMap::new()
    }

    fn given(
        &self,
        promotions: &[&str],
        _day: &BusinessDay,
        _customer: Option<&CustomerId>,
    ) -> Vec<PromotionUses> {
        vec![PromotionUses::default(); promotions.len()]
    }

    fn history(&self, _customer: &CustomerId) -> PurchaseHistory {
        PurchaseHistory::default()
    }

    fn unreceipted_minor(&self, _day: &BusinessDay, _key: &str) -> i64 {
        0
    }

    fn stock_milli(&self, _item: &ItemId) -> Option<i64> {
        None
    }

    fn lot_milli(&self, _item: &ItemId, _lot: &str) -> Option<i64> {
        None
    }
}
