//! The queries about store-wide state that decisions rely on.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Customer, CustomerId, ItemId, Reference};
use model::{
    BusinessDay, CardRequest, Cart, CartId, LaneAtClose, LaneId, LimitedResource, OpenSale,
    PromotionUses, PurchaseHistory, SoldReceipt,
};

/// Store-wide state as far as this lane knows it. This includes committed entries as well as this lane's
/// tentative entries, both its own and those replicated from peers.
///
/// No method has a default, so an implementation that forgets a query fails to compile instead of silently
/// allowing a double spend.
pub trait StoreQueries {
    /// Looks up a customer by number, following merges.
    fn customer(&self, reference: &dyn Reference, id: &CustomerId) -> Option<Customer>;

    /// Whether this lane's clock may be wrong and cannot be corrected automatically.
    fn is_date_uncertain(&self) -> bool;

    /// Returns the units of a limited resource that no receipt has spent.
    fn supply(&self, resource: &LimitedResource) -> i64;

    /// Whether a serialized item has been returned since it was sold. If `receipt` is given, only the sale on
    /// that receipt is considered.
    fn is_serial_returned(&self, unit: &LimitedResource, receipt: Option<&str>) -> bool;

    /// Whether other stores also accept this resource.
    fn is_chain_wide(&self, resource: &LimitedResource) -> bool;

    /// Whether another store holds this coupon or may still hold part of this balance.
    fn is_held_by_other_store(&self, resource: &LimitedResource) -> bool;

    /// Whether other stores may exist and head office has not yet reserved this coupon for this store.
    fn is_unconfirmed(&self, resource: &LimitedResource) -> bool;

    /// Returns the ticket of an order that has reserved this item, and the total that all orders have
    /// reserved, in thousandths.
    fn reserved_by_orders(&self, item: &ItemId) -> Option<(String, i64)>;

    /// Returns the next sequence number of each journal that this lane holds.
    fn journal_ends(&self) -> Vec<(LaneId, u64)>;

    /// Returns the open sale of the lane with this number, unless it was taken over.
    fn open_sale(&self, lane: u32) -> Option<OpenSale>;

    /// Returns the number of the lane that took over this sale, once the takeover is committed.
    fn taken_over_by(&self, cart: &Cart) -> Option<u32>;

    /// Whether a card request was passed to or from another lane in a takeover.
    fn is_card_shared(&self, request: &CardRequest) -> bool;

    /// Returns the suspended sale with this ticket, unless it was resumed.
    fn suspended(&self, ticket: &str) -> Option<Cart>;

    /// Returns the number of this lane's receipts that the store has not applied yet.
    fn unreplicated_receipts(&self) -> u64;

    /// Whether this business day was closed for the whole store.
    fn store_closed(&self, day: &BusinessDay) -> bool;

    /// Returns the status of every lane for a business day, ordered by lane number.
    fn lanes(&self, day: &BusinessDay) -> Vec<LaneAtClose>;

    /// Looks up a receipt and its returns by local name ([`model::ReceiptCode::name`]). Finds receipts from
    /// any lane, and from other stores if head office has sent them.
    fn receipt(&self, name: &str) -> Option<SoldReceipt>;

    /// Whether a request to head office for this receipt went unanswered.
    fn is_unanswered(&self, receipt: &str) -> bool;

    /// Returns the quantity of a receipt line that head office has reserved for a sale, in thousandths, or
    /// `None` if unknown.
    fn reserved_return_milli(&self, cart: CartId, receipt: &str, line: u32) -> Option<i64>;

    /// Returns a balance: store credit by its number or a gift card by [`model::gift_card_key`], both in
    /// minor units, or a customer's points by [`model::points_key`]. Returns `None` if no such balance has
    /// ever existed.
    fn credit_minor(&self, number: &str) -> Option<i64>;

    /// Returns the receipt that redeemed a single-use coupon, or a voucher identified by
    /// [`model::voucher_key`].
    fn coupon_used(&self, single: &str) -> Option<String>;

    /// Returns how many units of each of these items a customer has bought. Items never bought are omitted.
    fn bought(&self, customer: &CustomerId, items: &BTreeSet<ItemId>) -> BTreeMap<ItemId, u32>;

    /// Returns the redemption counts of each promotion, in the order given: for the store, the business day
    /// and the customer.
    fn promotion_uses(
        &self,
        promotions: &[&str],
        day: &BusinessDay,
        customer: Option<&CustomerId>,
    ) -> Vec<PromotionUses>;

    /// Returns a customer's purchase history.
    fn history(&self, customer: &CustomerId) -> PurchaseHistory;

    /// Returns the total refunded without a receipt to one [`model::Returner`] key on a business day, in
    /// minor units.
    fn unreceipted_minor(&self, day: &BusinessDay, key: &str) -> i64;

    /// Returns an item's stock in thousandths, or `None` if it has no stock movements.
    fn stock_milli(&self, item: &ItemId) -> Option<i64>;

    /// Returns a lot's stock in thousandths, or `None` if the lot is unknown.
    fn lot_milli(&self, item: &ItemId, lot: &str) -> Option<i64>;
}

/// A [`StoreQueries`] implementation with no store-wide data.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoOtherLanes;

impl StoreQueries for NoOtherLanes {
    fn suspended(&self, _slip: &str) -> Option<Cart> {
        None
    }

    fn unreplicated_receipts(&self) -> u64 {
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

    fn promotion_uses(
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

    fn customer(&self, reference: &dyn Reference, id: &CustomerId) -> Option<Customer> {
        reference.customer(id)
    }

    fn is_date_uncertain(&self) -> bool {
        false
    }

    fn supply(&self, _what: &LimitedResource) -> i64 {
        1
    }

    fn is_serial_returned(&self, _piece: &LimitedResource, _receipt: Option<&str>) -> bool {
        false
    }

    fn is_chain_wide(&self, _what: &LimitedResource) -> bool {
        false
    }

    fn is_held_by_other_store(&self, _what: &LimitedResource) -> bool {
        false
    }

    fn is_unconfirmed(&self, _what: &LimitedResource) -> bool {
        false
    }

    fn reserved_by_orders(&self, _item: &ItemId) -> Option<(String, i64)> {
        None
    }

    fn journal_ends(&self) -> Vec<(LaneId, u64)> {
        Vec::new()
    }

    fn open_sale(&self, _lane: u32) -> Option<OpenSale> {
        None
    }

    fn taken_over_by(&self, _cart: &Cart) -> Option<u32> {
        None
    }

    fn is_card_shared(&self, request: &CardRequest) -> bool {
        request.inherited.is_some()
    }

    fn is_unanswered(&self, _receipt: &str) -> bool {
        false
    }

    fn reserved_return_milli(&self, _cart: CartId, _receipt: &str, _line: u32) -> Option<i64> {
        None
    }
}
