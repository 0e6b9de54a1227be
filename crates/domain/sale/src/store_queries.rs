//! Queries for the store-wide state that is needed to decide a command.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Customer, CustomerId, ItemId, Reference};
use model::{
    BusinessDay, CardRequest, Cart, ChainStore, ClosedBooks, LaneAtClose, LaneId, LimitedResource,
    OfflineExposure, OpenSale, PromotionUses, PurchaseHistory, SoldReceipt, StockTransfer,
    StockValue,
};

/// The part of a gift card, points or account balance that is not in this store, according to head office.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BalanceElsewhere {
    /// No other store has ever held any of it.
    Nothing,
    /// The chain has other stores, and head office has not answered.
    Unanswered,
    /// The amount in minor units or points. It is negative if other stores have taken more than they hold.
    Units(i64),
}

impl BalanceElsewhere {
    /// Returns the amount, as far as it is known.
    pub fn units(self) -> i64 {
        match self {
            BalanceElsewhere::Nothing | BalanceElsewhere::Unanswered => 0,
            BalanceElsewhere::Units(units) => units,
        }
    }
}

/// Store-wide state as far as this lane knows it. It is based on all committed journal entries, plus any
/// uncommitted entries that this lane has written or received from peers.
///
/// The default answers describe a store with one lane and no history.
pub trait StoreQueries {
    /// Looks up a customer by number, following merges.
    fn customer(&self, reference: &dyn Reference, id: &CustomerId) -> Option<Customer> {
        reference.customer(id)
    }

    /// Whether this number belonged to a customer who was erased.
    fn is_customer_erased(&self, _id: &CustomerId) -> bool {
        false
    }

    /// Returns the part of a gift card's balance that head office has repudiated, in minor units.
    fn frozen_minor(&self, _number: &model::BearerCode) -> i64 {
        0
    }

    /// Returns the units of a limited resource that no receipt has spent.
    fn unspent_units(&self, _resource: &LimitedResource) -> i64 {
        1
    }

    /// Whether a serialized item has been returned since it was sold. If `receipt` is given, only the sale on
    /// that receipt is considered.
    fn is_serial_returned(&self, _unit: &LimitedResource, _receipt: Option<&str>) -> bool {
        false
    }

    /// Returns the ticket of one order that has reserved this item, and the total quantity reserved by all
    /// orders, in thousandths.
    fn reserved_by_orders(&self, _item: &ItemId) -> Option<(String, i64)> {
        None
    }

    /// Whether a clone of a lane also issued a receipt with this number. That sale cannot be looked up.
    fn is_issued_by_clone(&self, _receipt: &str) -> bool {
        false
    }

    /// Whether a sale that was lost before the store was restored may have spent this resource.
    fn may_be_spent(&self, _resource: &LimitedResource) -> bool {
        false
    }

    /// Returns the number of the lane that took over this sale, once the takeover is committed.
    fn taken_over_by(&self, _cart: &Cart) -> Option<u32> {
        None
    }

    /// Returns the number of lines that went with this sale, once its takeover is committed.
    fn lines_taken_over(&self, _cart: &Cart) -> Option<usize> {
        None
    }

    /// Whether a card request was passed to or from another lane in a takeover.
    fn is_card_shared(&self, request: &CardRequest) -> bool {
        request.inherited.is_some()
    }

    /// Returns the store's offline card payments that are on receipts and have no result yet.
    fn offline_exposure(&self) -> OfflineExposure {
        OfflineExposure::default()
    }

    /// Whether this card payment was approved offline, and the acquirer has since refused to pay it.
    fn is_charge_declined(&self, _charge: &model::CardTenderRef) -> bool {
        false
    }

    /// Returns the cash in the store's safe in minor units, or `None` if it has never been counted.
    fn safe_minor(&self) -> Option<i64> {
        None
    }

    /// Returns the suspended sale with this ticket, unless it was resumed.
    fn suspended_sale(&self, _ticket: &str) -> Option<Cart> {
        None
    }

    /// Returns the business days that have postings and that the store has not closed, in order, each with its number
    /// of receipts.
    fn unclosed_days(&self) -> Vec<(BusinessDay, u64)> {
        Vec::new()
    }

    /// Whether this business day was closed for the whole store.
    fn is_store_closed(&self, _day: &BusinessDay) -> bool {
        false
    }

    /// Returns the current books of a business day, or `None` if they cannot be read.
    fn books_at_close(&self, _day: &BusinessDay) -> Option<ClosedBooks> {
        None
    }

    /// Returns a stored balance, or `None` if it has never existed. `number` is a store credit number, a
    /// [`model::gift_card_key`], a [`model::account_balance_key`] or a [`model::points_key`]. Money is in
    /// minor units.
    fn credit_minor(&self, _number: &str) -> Option<i64> {
        None
    }

    /// Returns the receipt on which a single-use coupon or a voucher was redeemed. Vouchers are identified by
    /// [`model::voucher_key`].
    fn coupon_redeemed_on(&self, _single: &str) -> Option<String> {
        None
    }

    /// Returns how many units of each of these items a customer has bought. Items never bought are omitted.
    fn units_bought(
        &self,
        _customer: &CustomerId,
        _items: &BTreeSet<ItemId>,
    ) -> BTreeMap<ItemId, u32> {
        BTreeMap::new()
    }

    /// Returns how often each promotion has been redeemed in the store, on the business day and by the
    /// customer. The results are in the same order as `promotions`.
    fn promotion_uses(
        &self,
        promotions: &[&str],
        _day: &BusinessDay,
        _customer: Option<&CustomerId>,
    ) -> Vec<PromotionUses> {
        vec![PromotionUses::default(); promotions.len()]
    }

    fn purchase_history(&self, _customer: &CustomerId) -> PurchaseHistory {
        PurchaseHistory::default()
    }

    /// Returns a person's total for a business day, in minor units: their refunds without a receipt for a
    /// [`model::Returner`] key, or the unverified value that they converted for a [`model::unverified_key`].
    fn daily_total_minor(&self, _day: &BusinessDay, _key: &str) -> i64 {
        0
    }

    /// Returns an item's stock in thousandths, or `None` if it has no stock movements.
    fn stock_milli(&self, _item: &ItemId) -> Option<i64> {
        None
    }

    /// Returns a lot's stock in thousandths, or `None` if the lot is unknown.
    fn lot_milli(&self, _item: &ItemId, _lot: &str) -> Option<i64> {
        None
    }

    /// Returns an item's stock. An item that is not tracked has at most a cost.
    fn stock_value(&self, _item: &ItemId) -> StockValue {
        StockValue::default()
    }

    /// Returns the rank of the latest count of an item or lot, or 0. See [`model::ShelfCount::replaces_ms`].
    fn latest_count_rank_ms(&self, _item: &ItemId, _lot: Option<&str>) -> u64 {
        0
    }

    /// Returns the chain's other stores.
    fn chain_stores(&self) -> Vec<ChainStore> {
        Vec::new()
    }

    fn transfer_by_number(&self, _number: &str) -> Option<StockTransfer> {
        None
    }
}

/// The queries that the store's tables cannot answer alone. They also depend on this lane's clock, journals and
/// connections, or on head office's responses.
///
/// The default answers describe a store with one lane, no history and no head office.
pub trait LiveQueries {
    /// Returns the recorded state that these answers build on.
    fn recorded(&self) -> &dyn StoreQueries;

    /// Whether this lane's connected card terminal has failed to respond, and has not responded since.
    fn is_terminal_down(&self) -> bool {
        false
    }

    /// Whether this lane's clock may be wrong and cannot be corrected automatically.
    fn is_date_uncertain(&self) -> bool {
        false
    }

    /// Returns the Unix time in milliseconds according to another clock, if that is why the date is uncertain.
    fn disputed_time_ms(&self) -> Option<u64> {
        None
    }

    /// Returns the numbers of the lanes without which the store is working, and which may have spent anything.
    fn missing_lanes(&self) -> Vec<u32> {
        Vec::new()
    }

    /// Whether other stores also accept this resource.
    fn is_chain_wide(&self, _resource: &LimitedResource) -> bool {
        false
    }

    /// Whether another store is using this coupon, voucher or receipt, or may still hold part of this balance.
    fn is_held_by_other_store(&self, _resource: &LimitedResource) -> bool {
        false
    }

    /// Returns head office's latest answer to [`crate::Need::ChainBalance`].
    fn balance_elsewhere(&self, _resource: &LimitedResource) -> BalanceElsewhere {
        BalanceElsewhere::Nothing
    }

    /// Whether another store could spend this coupon, voucher or receipt, because it has not been transferred
    /// to this store.
    fn is_unconfirmed(&self, _resource: &LimitedResource) -> bool {
        false
    }

    /// Returns the next sequence number of each journal that this lane holds.
    fn journal_ends(&self) -> Vec<(LaneId, u64)> {
        Vec::new()
    }

    /// Like [`LiveQueries::journal_ends`], for the lanes that are switched off, as opposed to merely cut off.
    fn lanes_off(&self) -> Vec<(LaneId, u64)> {
        Vec::new()
    }

    /// Returns the open sale of the lane with this number, unless it was taken over.
    fn open_sale(&self, _lane: u32) -> Option<OpenSale> {
        None
    }

    /// Returns how many of this lane's receipts the store has not applied yet.
    fn unreplicated_receipts(&self) -> u64 {
        0
    }

    /// Returns the status of every lane for a business day, ordered by lane number.
    fn lane_day_statuses(&self, _day: &BusinessDay) -> Vec<LaneAtClose> {
        Vec::new()
    }

    /// Looks up a receipt by its local id ([`model::ReceiptCode::to_local_id`]), together with the returns
    /// made against it. Finds receipts from any lane, and from other stores if head office has sent them.
    fn receipt(&self, _name: &str) -> Option<SoldReceipt> {
        None
    }

    /// Whether a request to head office for this receipt went unanswered.
    fn is_unanswered(&self, _receipt: &str) -> bool {
        false
    }
}

/// Answers all queries with no store-wide data.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoOtherLanes;

impl StoreQueries for NoOtherLanes {}

impl LiveQueries for NoOtherLanes {
    fn recorded(&self) -> &dyn StoreQueries {
        self
    }
}
