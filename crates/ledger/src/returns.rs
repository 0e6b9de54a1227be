//! Applies a receipt's effects on returnable quantities, store credit, coupons, vouchers and the customer's
//! purchase history.

use std::collections::BTreeMap;

use catalog::{CustomerId, ItemId, Reference};
use i18n::{Note, exception};
use model::{
    LimitedResource, PostVoid, PurchaseHistory, Receipt, ReceiptId, SigningEvent, Tender,
    account_balance_key, parse_gift_card_key, parse_points_key, parse_voucher_key, points_key,
};
use money::Money;

use crate::apply::Rules;
use crate::customers::attributed_customer;
use crate::exceptions::with_amount_at_stake;
use crate::purchases::customer_prefix;
use crate::store::{offline_card_key, row, unreceipted_key};
use crate::{Entry, ExceptionKind, OfflineCardRecord, ReceiptRecord, StoreView, Table, TableError};

/// Returns the key for the row that counts how much of `item` a customer has bought.
pub(crate) fn bought_key(customer: &CustomerId, item: &ItemId) -> Vec<u8> {
    [customer_prefix(customer).as_slice(), item.0.as_bytes()].concat()
}

impl Rules<'_, '_> {
    /// Indexes a receipt and applies its returns, refunds and balance changes. `global` is the global
    /// sequence number of its entry.
    pub(crate) fn apply_receipt(
        &mut self,
        entry: &Entry,
        global: u64,
        receipt: &Receipt,
    ) -> Result<(), TableError> {
        let mut record = self.receipt_record(&receipt.id)?;
        record.entry = Some(global);
        let sold = receipt.lines.iter().filter(|l| l.detail.returned.is_none());
        record.sold_milli = sold.map(|l| (l.number, l.quantity.milli())).collect();
        let over = record.over_returned_lines();
        self.put_row(Table::Receipt, receipt.id.as_bytes(), &record)?;
        self.add_to_history(receipt)?;
        self.reverse_history(receipt, &ReceiptRecord::default(), &record)?;
        self.index_purchase(receipt, global)?;
        self.list_receipt(receipt, global)?;
        self.count_redemptions(receipt, &record)?;
        // Returns against this receipt may have been applied before it.
        for line in over {
            let price = receipt.line_price(line);
            let sold_for = price.map(|amount| exception::LineSoldFor { amount }.note());
            self.report_over_return(entry, (&receipt.id, line), sold_for)?;
        }
        for line in &receipt.lines {
            if let Some((of, number, milli)) = line.receipted_return() {
                let refund = exception::RefundedOn {
                    receipt: &receipt.id,
                    amount: Money::from_minor(line.refund_minor(), receipt.change.currency()),
                };
                self.record_return(entry, (of, number), milli, refund.note())?;
            }
        }
        for (key, minor) in receipt.unreceipted_refunds() {
            self.record_unreceipted_return(entry, receipt, &key, minor)?;
        }
        // Apply credits before debits, so that no balance is temporarily negative.
        let mut moves = receipt.credit_changes();
        moves.sort_by_key(|(_, added)| *added < 0);
        for (key, added) in moves {
            self.adjust_balance(entry, receipt, &key, added)?;
        }
        self.apply_points(entry, receipt, &record)?;
        for (customer, added) in receipt.account_changes() {
            self.adjust_account(entry, receipt, customer, added)?;
        }
        for (of, tender, minor) in receipt.refunds() {
            self.record_refund(of, tender, minor)?;
        }
        for payment in receipt.offline_card_payments() {
            let (lane, key) = (entry.lane, offline_card_key(&payment.source));
            self.put_row(
                Table::OfflineCard,
                &key,
                &OfflineCardRecord { lane, payment },
            )?;
        }
        // The receipt may have been voided before it was applied. In that case, its single-use coupons and
        // vouchers stay available.
        if record.voided_by.is_none() {
            for key in receipt.single_use_ids() {
                self.record_single_use(entry, &key, receipt)?;
            }
        }
        match &receipt.detail.voids {
            Some(voids) => self.record_void(voids, &receipt.id),
            None => Ok(()),
        }
    }

    /// Marks a receipt as voided and makes its single-use coupons and vouchers available again.
    fn record_void(&mut self, voids: &PostVoid, by: &ReceiptId) -> Result<(), TableError> {
        let mut record = self.receipt_record(&voids.receipt)?;
        record.voided_by.get_or_insert(by.clone());
        self.put_row(Table::Receipt, voids.receipt.as_bytes(), &record)?;
        for key in &voids.released {
            let used: Option<ReceiptId> = row(self.tables, Table::Coupon, key.as_bytes())?;
            if used.as_ref() == Some(&voids.receipt) {
                self.tables.set(Table::Coupon, key.as_bytes(), None)?;
            }
        }
        Ok(())
    }

    /// Records which entry holds a receipt's signature. Training receipts are not in the ledger and are
    /// skipped.
    pub(crate) fn record_signature(
        &mut self,
        global: u64,
        value: &SigningEvent,
    ) -> Result<(), TableError> {
        let SigningEvent::Signed { link } = value else {
            return Ok(());
        };
        let Some(id) = &link.receipt else {
            return Ok(());
        };
        let mut record = self.receipt_record(id)?;
        if record.entry.is_none() {
            return Ok(());
        }
        record.signed = Some(global);
        self.put_row(Table::Receipt, id.as_bytes(), &record)
    }

    fn add_to_history(&mut self, receipt: &Receipt) -> Result<(), TableError> {
        let Some(customer) = self.receipt_customer(receipt)? else {
            return Ok(());
        };
        let key = customer.0.as_bytes();
        let mut history: PurchaseHistory =
            row(self.tables, Table::History, key)?.unwrap_or_default();
        sale::add_to_history(&mut history, receipt);
        self.put_row(Table::History, key, &history)?;
        self.update_units_bought(&customer, receipt.units_bought())
    }

    /// Removes returned items from the buyer's purchase history.
    pub(crate) fn reverse_history(
        &mut self,
        receipt: &Receipt,
        before: &ReceiptRecord,
        after: &ReceiptRecord,
    ) -> Result<(), TableError> {
        let (before, after) = (&before.returned_milli, &after.returned_milli);
        if before == after {
            return Ok(());
        }
        let Some(customer) = self.receipt_customer(receipt)? else {
            return Ok(());
        };
        let key = customer.0.as_bytes();
        let mut history: PurchaseHistory =
            row(self.tables, Table::History, key)?.unwrap_or_default();
        sale::deduct_returns(&mut history, receipt, before, after);
        self.put_row(Table::History, key, &history)?;
        self.update_units_bought(&customer, receipt.units_bought_change(before, after))
    }

    /// Updates the per-item quantities that a customer has bought.
    fn update_units_bought(
        &mut self,
        customer: &CustomerId,
        change: BTreeMap<&ItemId, i64>,
    ) -> Result<(), TableError> {
        let view = StoreView::new(self.tables);
        let mut counted = Vec::new();
        for (item, pieces) in change {
            let before = view.units_bought(customer, item)?;
            counted.push((bought_key(customer, item), before.saturating_add(pieces)));
        }
        for (key, pieces) in counted {
            self.put_row(Table::Bought, &key, &pieces)?;
        }
        Ok(())
    }

    /// Records the use of a single-use coupon or voucher, and raises an exception if it was already used.
    fn record_single_use(
        &mut self,
        entry: &Entry,
        key: &str,
        receipt: &Receipt,
    ) -> Result<(), TableError> {
        let first: Option<ReceiptId> = row(self.tables, Table::Coupon, key.as_bytes())?;
        let Some(first) = first else {
            return self.put_row(Table::Coupon, key.as_bytes(), &receipt.id);
        };
        // If a takeover produced two receipts for one sale, both list the same coupons and any vouchers
        // tendered before the takeover. That does not count as using them twice.
        if let Some((original, inherited)) =
            StoreView::new(self.tables).original_of_duplicate(receipt)?
        {
            let was_inherited = |voucher: &str| {
                inherited.iter().any(
                    |tender| matches!(tender, Tender::Voucher { number, .. } if number.expose() == voucher),
                )
            };
            if original == first && parse_voucher_key(key).is_none_or(was_inherited) {
                return Ok(());
            }
        }
        let mut amount = receipt.single_use_value(key);
        // A void revokes a printed coupon without redeeming it, so the first receipt has the discount.
        if amount.is_none()
            && let Some(global) = self.receipt_record(&first)?.entry
        {
            let redeemed = StoreView::new(self.tables).receipt_in_entry(global)?;
            amount = redeemed.and_then(|redeemed| redeemed.single_use_value(key));
        }
        let (second, lane) = (&receipt.id, self.lane_number(entry.lane)?);
        let (kind, twice) = match parse_voucher_key(key) {
            Some(voucher) => {
                let twice = exception::VoucherTwice {
                    voucher,
                    first,
                    second,
                    lane,
                };
                (ExceptionKind::VoucherUsedTwice, twice.note())
            }
            None => {
                let twice = exception::CouponTwice {
                    coupon: key,
                    first,
                    second,
                    lane,
                };
                (ExceptionKind::CouponUsedTwice, twice.note())
            }
        };
        self.raise_for_entry(kind, Some(entry), with_amount_at_stake(twice, amount))
    }

    pub(crate) fn receipt_record(&self, id: &str) -> Result<ReceiptRecord, TableError> {
        Ok(row(self.tables, Table::Receipt, id.as_bytes())?.unwrap_or_default())
    }

    fn record_return(
        &mut self,
        entry: &Entry,
        (id, line): (&str, u32),
        milli: i64,
        refund: Note,
    ) -> Result<(), TableError> {
        let before = self.receipt_record(id)?;
        let mut record = before.clone();
        let sum = record.returned_milli.entry(line).or_default();
        *sum = sum.saturating_add(milli);
        let over = record.over_returned_lines().contains(&line);
        self.put_row(Table::Receipt, id.as_bytes(), &record)?;
        self.reverse_benefits(&before, &record)?;
        if over {
            self.report_over_return(entry, (id, line), Some(refund))
        } else {
            Ok(())
        }
    }

    /// Records a refund made without a receipt, adding it to the person's total for the business day.
    fn record_unreceipted_return(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        person: &str,
        minor: i64,
    ) -> Result<(), TableError> {
        let key = unreceipted_key(&receipt.day, person);
        let before: i64 = row(self.tables, Table::Unreceipted, &key)?.unwrap_or(0);
        let sum = before.saturating_add(minor);
        self.put_row(Table::Unreceipted, &key, &sum)?;
        let settings = StoreView::new(self.tables).settings();
        let limit = settings
            .unreceipted_returns
            .daily_limit_minor(settings.currency);
        if sum <= limit || before > limit {
            return Ok(());
        }
        let amount = |minor| Money::from_minor(minor, settings.currency);
        let over = exception::ReturnedOverLimit {
            amount: amount(sum),
            person,
            day: &receipt.day,
            most: amount(limit),
            lane: self.lane_number(entry.lane)?,
        };
        self.raise_for_entry(ExceptionKind::ReturnedOverLimit, Some(entry), over.note())
    }

    /// Records an amount refunded to one of a receipt's tenders.
    fn record_refund(&mut self, receipt: &str, tender: u32, minor: i64) -> Result<(), TableError> {
        let mut record = self.receipt_record(receipt)?;
        let sum = record.refunded_minor.entry(tender).or_default();
        *sum = sum.saturating_add(minor);
        self.put_row(Table::Receipt, receipt.as_bytes(), &record)
    }

    fn report_over_return(
        &mut self,
        entry: &Entry,
        (id, line): (&str, u32),
        amount: Option<Note>,
    ) -> Result<(), TableError> {
        if failpoints::is("conflict-unnoticed") {
            return Ok(());
        }
        let line = line + u32::from(failpoints::is("exception-names-another-line"));
        let twice = exception::ReturnedTwice {
            line,
            receipt: id,
            lane: self.lane_number(entry.lane)?,
        };
        let message = amount.into_iter().fold(twice.note(), Note::followed_by);
        self.raise_for_entry(ExceptionKind::ReturnedTwice, Some(entry), message)
    }

    /// Applies the points earned and spent on a receipt. Returns against the receipt may have been applied
    /// before it.
    fn apply_points(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        record: &ReceiptRecord,
    ) -> Result<(), TableError> {
        let moved = StoreView::new(self.tables).point_changes(receipt)?;
        for (customer, points) in moved.into_iter().filter(|(_, points)| *points != 0) {
            self.adjust_balance(entry, receipt, &points_key(&customer), points)?;
        }
        for (customer, points) in &receipt.detail.points_lost {
            self.deduct_points(attributed_customer(self.tables, customer)?, *points)?;
        }
        self.reverse_points(receipt, &ReceiptRecord::default(), record)
    }

    /// Deducts the points earned on returned items. `before` and `after` are the original receipt's record
    /// before and after the return.
    pub(crate) fn reverse_points(
        &mut self,
        receipt: &Receipt,
        before: &ReceiptRecord,
        after: &ReceiptRecord,
    ) -> Result<(), TableError> {
        let known = receipt.points_to_deduct(&before.returned_milli);
        let back = receipt.points_to_deduct(&after.returned_milli) - known;
        self.deduct_points(self.receipt_customer(receipt)?, back)
    }

    fn deduct_points(&mut self, customer: Option<CustomerId>, back: i64) -> Result<(), TableError> {
        let Some(customer) = customer.filter(|_| back != 0) else {
            return Ok(());
        };
        // An open sale may already have reserved these points. Mark the supply as reduced, so that completing
        // that sale is not reported as overspending.
        let mut escrow =
            StoreView::new(self.tables).escrow(&LimitedResource::Points(customer.clone()))?;
        escrow.has_shrunk = true;
        self.put_escrow(escrow)?;
        let key = points_key(&customer);
        let held: i64 = row(self.tables, Table::Credit, key.as_bytes())?.unwrap_or(0);
        self.put_row(Table::Credit, key.as_bytes(), &held.saturating_sub(back))
    }

    /// Adds to the amount that a customer owes on account. A negative amount is a payment.
    fn adjust_account(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        customer: &CustomerId,
        added: i64,
    ) -> Result<(), TableError> {
        let Some(customer) = attributed_customer(self.tables, customer)? else {
            let lost = exception::AccountErased {
                receipt: &receipt.id,
                amount: Money::from_minor(added, receipt.change.currency()),
            };
            return self.raise_for_entry(ExceptionKind::AccountErased, Some(entry), lost.note());
        };
        let key = account_balance_key(&customer);
        let before: i64 = row(self.tables, Table::Credit, key.as_bytes())?.unwrap_or(0);
        let owed = before.saturating_add(added);
        self.put_row(Table::Credit, key.as_bytes(), &owed)?;
        let settings = StoreView::new(self.tables).settings();
        let limit = settings.account_limit_minor.unwrap_or(i64::MAX);
        if added <= 0 || owed <= limit {
            return Ok(());
        }
        let amount = |minor| Money::from_minor(minor, settings.currency);
        let over = exception::AccountOverLimit {
            customer: &customer,
            owed: amount(owed),
            most: amount(limit),
            lane: self.lane_number(entry.lane)?,
        };
        self.report_overspend(
            entry,
            LimitedResource::Account(customer.clone()),
            ExceptionKind::AccountOverLimit,
            over.note(),
        )
    }

    /// Adds to a store credit, gift card or points balance. A negative amount spends from it.
    fn adjust_balance(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        key: &str,
        added: i64,
    ) -> Result<(), TableError> {
        if added < 0 && failpoints::is("spent-credit-stays") {
            return Ok(());
        }
        let held: i64 = row(self.tables, Table::Credit, key.as_bytes())?.unwrap_or(0);
        let left = held.saturating_add(added);
        self.put_row(Table::Credit, key.as_bytes(), &left)?;
        if left >= 0 || added >= 0 {
            return Ok(());
        }
        let lane = self.lane_number(entry.lane)?;
        let value = match (parse_gift_card_key(key), parse_points_key(key)) {
            (_, Some(customer)) => LimitedResource::Points(customer.into()),
            (Some(number), None) => LimitedResource::GiftCard(number.into()),
            (None, None) => LimitedResource::StoreCredit(key.into()),
        };
        let over = exception::Overspent {
            receipt: &receipt.id,
            lane,
            amount: value
                .format_amount(left.max(added).saturating_neg(), receipt.change.currency()),
        };
        let message = value.display_name().followed_by(over.note());
        self.report_overspend(entry, value, ExceptionKind::CreditOverspent, message)
    }
}

impl StoreView<'_> {
    /// Returns the net change in each customer's points for a receipt: points earned minus points spent. A
    /// refund to points counts as negative spending.
    pub fn point_changes(
        &self,
        receipt: &Receipt,
    ) -> Result<BTreeMap<CustomerId, i64>, TableError> {
        let mut moved: BTreeMap<CustomerId, i64> = BTreeMap::new();
        let own = receipt
            .customer
            .as_ref()
            .map(|id| self.attributed_customer(id));
        let own = own.transpose()?.flatten();
        if let Some(customer) = own {
            moved.insert(customer, receipt.totals.points_total());
        }
        for (payer, points) in receipt.points_spent() {
            if let Some(customer) = self.attributed_customer(payer)? {
                let sum = moved.entry(customer).or_default();
                *sum = sum.saturating_sub(points);
            }
        }
        Ok(moved)
    }
}
