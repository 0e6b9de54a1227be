//! Queries that lanes run against the store's tables. They work on both the applied state and a
//! [`crate::TentativeState`].

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Customer, CustomerId, ItemId, Reference};
use model::{
    BookSettings, BusinessDay, CardRequest, CardTransaction, Cart, ChainStore, ClosedBooks, Event,
    LaneAtClose, LaneDayStatus, LimitedResource, OfflineExposure, OpenSale, PriorRedemptions,
    PromotionUses, PurchaseHistory, Receipt, ReceiptCode, ReceiptId, SoldReceipt, StockTransfer,
    StockValue, Tender,
};

use crate::state::store::{cloned_receipt_key, shared_receipt_key};
use crate::{Holder, LaneRecord, ReceiptPosition, Result, StoreView, Table};

impl StoreView<'_> {
    /// Like [`StoreView::defer_error`], but returns the default after an error.
    fn or_default<T: Default>(&self, read: Result<T>) -> T {
        self.defer_error(read).unwrap_or_default()
    }

    /// Returns the register event in the entry with this global sequence number.
    pub(crate) fn event(&self, global: u64) -> Result<Option<Event>> {
        let Some(after) = global.checked_sub(1) else {
            return Ok(None);
        };
        let found = self.entries_after(after, 1)?.pop();
        let found = found.filter(|(number, _)| *number == global);
        Ok(found.and_then(|(_, entry)| entry.event()))
    }

    /// Returns the receipt in the entry with this global sequence number.
    pub(crate) fn receipt_in_entry(&self, global: u64) -> Result<Option<Receipt>> {
        Ok(self
            .event(global)?
            .and_then(Event::into_receipt)
            .map(|receipt| *receipt))
    }

    /// Looks up a receipt, including its returns, refunds and void status. `name` is the id that this store
    /// uses for the receipt. If it is sealed or another store issued it, `foreign` supplies its contents.
    pub fn sold_receipt(
        &self,
        name: &str,
        foreign: Option<Receipt>,
    ) -> Result<Option<SoldReceipt>> {
        let record = self.receipt(name)?.unwrap_or_default();
        let found = match record.entry {
            Some(global) => self.receipt_in_entry(global)?,
            None => None,
        };
        let Some(mut receipt) = found.or(foreign) else {
            return Ok(None);
        };
        receipt.detail.voided_by = record.voided_by;
        for (tender, charge) in record.charged {
            attach_charge(&mut receipt, tender, charge);
        }

        record
            .corrections
            .iter()
            .for_each(|one| receipt.correct(one));

        let mut remainder = receipt.whole_portion();
        remainder.subtract(&record.taken);
        Ok(Some(SoldReceipt {
            receipt,
            returned_milli: record.returned_milli,
            remainder,
            is_from_other_store: ReceiptCode::is_from_other_store(name),
        }))
    }

    /// Returns up to `limit` receipt ids of a customer, newest first, starting after the receipt `after`.
    /// Includes receipts from customers who were merged into this one. Returns `None` if the customer or the
    /// receipt `after` is unknown.
    pub fn customer_receipts(
        &self,
        number: &CustomerId,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Option<Vec<ReceiptId>>> {
        let Some(customer) = self.resolve_customer(number)? else {
            return Ok(None);
        };

        let mut positions = self.sealed_purchases(&customer.id)?;
        let mut start = None;
        if let Some(id) = after {
            let unsealed = self
                .sold_receipt(id, None)?
                .map(|sold| ReceiptPosition::from_receipt(&sold.receipt));
            start =
                unsealed.or_else(|| positions.iter().find(|one| one.id.as_str() == id).cloned());
            if start.is_none() {
                return Ok(None);
            }
        }

        positions.retain(|one| Some(one) > start.as_ref());
        let unsealed = self.purchases(&customer.id, start.as_ref(), limit)?;
        positions.extend(unsealed.into_iter().map(|(position, _)| position));
        positions.sort();
        positions.dedup();
        Ok(Some(
            positions
                .into_iter()
                .take(limit)
                .map(|one| one.id)
                .collect(),
        ))
    }

    /// Returns each lane's status and totals for a business day, in order of lane number. `is_known` tells whether all
    /// of a lane's sales are known.
    pub fn lanes_at_close(
        &self,
        day: &BusinessDay,
        is_known: impl Fn(&LaneRecord) -> bool,
    ) -> Result<Vec<LaneAtClose>> {
        let tallies = BTreeMap::from_iter(self.tallies(day)?);
        let lanes = self.lanes()?.into_iter();
        let lanes = lanes.filter(|lane| lane.is_member() || tallies.contains_key(&lane.lane));

        let statuses = lanes.map(|lane| {
            let record = self.lane_day(lane.lane)?;
            let open = record.open.or(record.unclosed);
            let status = match (is_known(&lane), open) {
                _ if !lane.is_member() => LaneDayStatus::Closed,
                (false, _) => LaneDayStatus::Missing,
                (true, Some(open)) if open <= *day => LaneDayStatus::Open,
                (true, _) => LaneDayStatus::Closed,
            };
            Ok(LaneAtClose {
                number: lane.number,
                name: lane.name,
                status,
                totals: tallies.get(&lane.lane).cloned().map(Box::new),
            })
        });
        statuses.collect()
    }

    fn promotion_uses(
        &self,
        promotion: &str,
        day: &BusinessDay,
        customer: Option<&CustomerId>,
    ) -> Result<PromotionUses> {
        let in_store = self.redemptions(promotion, None)?;
        let mut on_day = 0;
        let mut in_all = 0;
        if let Some(customer) = customer {
            on_day = self.redemptions(promotion, Some(customer))?.count_on(day);
            let history = self.chain_history(customer)?;
            in_all = history.redemptions.get(promotion).copied().unwrap_or(0);
        }

        Ok(PromotionUses {
            before: PriorRedemptions {
                store: in_store.times,
                day: in_store.count_on(day),
                customer_day: on_day,
            },
            customer: in_all,
        })
    }
}

/// Adds the final charge of an offline card payment to a receipt.
fn attach_charge(receipt: &mut Receipt, tender: u32, charge: CardTransaction) {
    let place = usize::try_from(tender).unwrap_or(0).checked_sub(1);
    let tender = place.and_then(|place| receipt.tenders.get_mut(place));
    if let Some(card) = tender.and_then(Tender::card_mut)
        && crate::sales::card_results::is_charge_of(&charge, &card.approval.transaction)
    {
        card.approval.transaction = charge;
        card.approval.offline = false;
    }
}

/// Answers queries as if all of this store's sales were known and no other stores existed. Read errors are
/// reported by [`StoreView::check_read_errors`].
impl sale::LiveQueries for StoreView<'_> {
    fn recorded(&self) -> &dyn sale::StoreQueries {
        self
    }

    fn open_sale(&self, number: u32) -> Option<OpenSale> {
        let lanes = self.defer_error(self.lanes())?;
        self.defer_error(self.open_sale_of(lanes.iter().find(|lane| lane.number == number)?))?
    }

    fn lane_day_statuses(&self, day: &BusinessDay) -> Vec<LaneAtClose> {
        let lanes = self.lanes_at_close(day, |_| true);
        self.or_default(lanes)
    }

    fn receipt(&self, name: &str) -> Option<SoldReceipt> {
        self.defer_error(self.sold_receipt(name, None))?
    }

    fn is_unconfirmed(&self, resource: &LimitedResource) -> bool {
        matches!(resource, LimitedResource::Refund(_))
            && !self.or_default(self.has_custody(resource))
    }
}

// A real lane must never fall back to a default answer.
#[deny(clippy::missing_trait_methods)]
impl sale::StoreQueries for StoreView<'_> {
    fn customer(&self, reference: &dyn Reference, id: &CustomerId) -> Option<Customer> {
        reference.customer(id)
    }

    fn offline_exposure(&self) -> OfflineExposure {
        self.or_default(self.exposure())
    }

    fn is_charge_declined(&self, charge: &model::CardTenderRef) -> bool {
        let record = self.or_default(self.offline_card_of(charge));
        record.is_some_and(|record| record.is_declined())
    }

    fn safe_minor(&self) -> Option<i64> {
        self.or_default(self.safe_balance_minor())
    }

    fn frozen_minor(&self, number: &model::BearerCode) -> i64 {
        self.or_default(self.frozen_minor(number))
    }

    fn unspent_units(&self, resource: &LimitedResource) -> i64 {
        self.or_default(self.supply(resource))
    }

    fn is_serial_returned(&self, piece: &LimitedResource, receipt: Option<&str>) -> bool {
        self.or_default(self.is_serial_returned(piece, receipt))
    }

    fn reserved_by_orders(&self, item: &ItemId) -> Option<(String, i64)> {
        if !self.has_reserved_stock() {
            return None;
        }

        let ids = self.defer_error(self.with_former_ids(item))?.into_iter();
        let records =
            ids.filter_map(|id| self.defer_error(self.escrow(&LimitedResource::Stock(id))));

        let orders = records
            .flat_map(|record| record.holdings)
            .filter_map(|(holder, milli)| match holder {
                Holder::Ticket(ticket) => Some((ticket, milli)),
                _ => None,
            });
        orders.reduce(|(ticket, sum), (_, milli)| (ticket, sum.saturating_add(milli)))
    }

    fn taken_over_by(&self, cart: &Cart) -> Option<u32> {
        self.defer_error(self.takeover_lane(cart.id, cart.takeovers))?
    }

    fn lines_taken_over(&self, cart: &Cart) -> Option<usize> {
        self.defer_error(self.takeover_lines(cart))?
    }

    fn is_card_shared(&self, request: &CardRequest) -> bool {
        self.defer_error(self.is_card_shared(request))
            .unwrap_or(true)
    }

    fn suspended_sale(&self, ticket: &str) -> Option<Cart> {
        self.defer_error(self.suspended_record(ticket))??.open
    }

    fn books_at_close(&self, day: &BusinessDay) -> Option<ClosedBooks> {
        let books = self.defer_error(self.day_books(day))?;
        Some(ClosedBooks {
            receipts: books.receipts,
            changes: books.changes,
            settings: BookSettings::of(&self.settings()),
        })
    }

    fn unclosed_days(&self) -> Vec<(BusinessDay, u64)> {
        self.or_default(self.read_unclosed_days())
    }

    fn is_store_closed(&self, day: &BusinessDay) -> bool {
        self.or_default(self.store_day(day)).is_some()
    }

    fn credit_minor(&self, number: &str) -> Option<i64> {
        self.defer_error(self.credit_minor(number))?
    }

    fn coupon_redeemed_on(&self, single: &str) -> Option<String> {
        self.defer_error(self.coupon_receipt_id(single))?
    }

    fn units_bought(
        &self,
        customer: &CustomerId,
        items: &BTreeSet<ItemId>,
    ) -> BTreeMap<ItemId, u32> {
        let pieces = |item| self.defer_error(self.units_bought(customer, item));
        let bought = items.iter().filter_map(|item| {
            let pieces = pieces(item).filter(|pieces| *pieces > 0)?;
            Some((item.clone(), u32::try_from(pieces).unwrap_or(u32::MAX)))
        });
        bought.collect()
    }

    fn promotion_uses(
        &self,
        promotions: &[&str],
        day: &BusinessDay,
        customer: Option<&CustomerId>,
    ) -> Vec<PromotionUses> {
        promotions
            .iter()
            .map(|promotion| self.or_default(self.promotion_uses(promotion, day, customer)))
            .collect()
    }

    fn purchase_history(&self, customer: &CustomerId) -> PurchaseHistory {
        self.or_default(self.chain_history(customer))
    }

    fn daily_total_minor(&self, day: &BusinessDay, key: &str) -> i64 {
        self.or_default(self.daily_total_minor(day, key))
    }

    fn stock_milli(&self, item: &ItemId) -> Option<i64> {
        self.defer_error(self.tracked_stock_milli(item))?
    }

    fn lot_milli(&self, item: &ItemId, lot: &str) -> Option<i64> {
        self.defer_error(self.lot_milli(item, lot))?
    }

    fn is_customer_erased(&self, id: &CustomerId) -> bool {
        self.or_default(self.is_erased(id))
    }

    fn is_issued_by_clone(&self, receipt: &str) -> bool {
        let keys = [cloned_receipt_key(receipt), shared_receipt_key(receipt)];
        keys.iter()
            .any(|key| self.or_default(self.has_row(Table::Meta, key)))
    }

    fn may_be_spent(&self, resource: &LimitedResource) -> bool {
        self.defer_error(self.is_in_doubt(resource)).unwrap_or(true)
    }

    fn stock_value(&self, item: &ItemId) -> StockValue {
        let level = self.or_default(self.stock_level(item));
        level.map(|level| level.stock).unwrap_or_default()
    }

    fn latest_count_rank_ms(&self, item: &ItemId, lot: Option<&str>) -> u64 {
        self.or_default(self.count_rank_ms(item, lot))
    }

    fn chain_stores(&self) -> Vec<ChainStore> {
        self.or_default(self.other_stores())
    }

    fn transfer_by_number(&self, number: &str) -> Option<StockTransfer> {
        self.defer_error(self.stock_transfer(number))?
    }
}
