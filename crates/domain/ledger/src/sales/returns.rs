//! Applies a receipt's effects on returnable quantities, coupons, vouchers and the customer's
//! purchase history.

use std::collections::BTreeMap;

use catalog::{CustomerId, ItemId, Reference};
use i18n::{Note, exception};
use model::{Portion, Receipt, ReceiptId, Tender, parse_voucher_key, unverified_key};
use money::Money;

use crate::customers::purchases::customer_prefix;
use crate::exceptions::with_amount_at_stake;
use crate::history::reviews::{Culprit, Review};
use crate::log::apply::Rules;
use crate::state::store::{daily_total_key, shared_receipt_key};
use crate::{Entry, ExceptionKind, ReceiptRecord, Result, Table, accumulate};

/// Returns the key for the row that counts how much of `item` a customer has bought.
pub(crate) fn bought_key(customer: &CustomerId, item: &ItemId) -> Vec<u8> {
    [customer_prefix(customer).as_slice(), item.0.as_bytes()].concat()
}

/// Returns a sentence about the tips and surcharges that several voids of a receipt have paid back, if there are any.
fn extras_refunded_again(receipt: &Receipt, record: &ReceiptRecord) -> Option<Note> {
    let excess = (1..).zip(&receipt.tenders).filter_map(|(number, tender)| {
        let charged = tender.card()?.approval.amount.minor();
        let times = record.refunded_minor.get(&number)?.checked_div(charged)?;
        Some(tender.extras_minor().saturating_mul(times.max(1) - 1))
    });

    let minor = excess.fold(0, i64::saturating_add);
    let amount = Money::from_minor(minor, receipt.change.currency());
    (minor > 0).then(|| exception::TipRefundedTwice { amount }.note())
}

impl Rules<'_> {
    /// Indexes a receipt and applies its returns, refunds and single-use codes. `global` is the global
    /// sequence number of its entry.
    pub fn apply_receipt(&mut self, entry: &Entry, global: u64, receipt: &Receipt) -> Result<()> {
        self.record_purchase(entry, receipt)?;
        let record = self.index_receipt(entry, global, receipt)?;
        self.track_offline_cards(entry, receipt)?;
        self.apply_returns(entry, receipt, &|_| true)?;

        // The receipt may have been voided before it was applied. In that case, its single-use coupons and
        // vouchers stay available.
        if record.voided_by.is_none() {
            self.record_single_uses(entry, receipt)?;
        }
        Ok(())
    }

    /// Counts a receipt toward its customer's history, the limits of offers, and the limits on returns without a
    /// receipt and on unverified value.
    pub fn record_purchase(&mut self, entry: &Entry, receipt: &Receipt) -> Result<()> {
        self.add_to_history(receipt)?;
        self.count_redemptions(receipt)?;
        for (key, minor) in receipt.unreceipted_refunds() {
            self.record_unreceipted_return(entry, receipt, &key, minor)?;
        }

        let unverified = receipt.unverified_minor();
        if unverified > 0 {
            let key = daily_total_key(&receipt.day, &unverified_key(&receipt.cashier));
            self.add_to_row(Table::Unreceipted, &key, unverified)?;
        }
        Ok(())
    }

    /// Files a receipt under its number, and returns its record.
    pub fn index_receipt(
        &mut self,
        entry: &Entry,
        global: u64,
        receipt: &Receipt,
    ) -> Result<ReceiptRecord> {
        let mut record = self.receipt_record(&receipt.id)?;
        let store = self.view();
        if record.entry.is_some() && !store.lanes_with_same_number(entry.lane)?.is_empty() {
            self.put_row(Table::Meta, shared_receipt_key(&receipt.id), &true)?;
        }

        // A lane must not replace a peer's receipt by reusing its number.
        if (receipt.id).starts_with(&format!("{}-", self.lane_number(entry.lane)?))
            || (record.entry.is_none() && !self.view().is_receipt_sealed(&receipt.id)?)
        {
            record.entry = Some(global);
        }

        let over = record.over_returned_lines(receipt);
        let by = entry.id();
        self.put_receipt_record(&receipt.id, &record)?;

        self.index_purchase(receipt, global)?;
        self.list_receipt(receipt, global)?;

        // Returns against this receipt may have been applied before it.
        self.reverse_benefits(receipt, &ReceiptRecord::default(), &record)?;
        for line in over {
            let price = receipt.line_price(line);
            let sold_for = price.map(|amount| exception::LineSoldFor { amount }.note());
            self.report_over_return(by, receipt, &record, line, sold_for)?;
        }
        self.check_funding(by, receipt, &Portion::default(), &record)?;
        Ok(record)
    }

    /// Records what a receipt returns or voids of the earlier receipts that `includes` selects.
    pub fn apply_returns(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        includes: &dyn Fn(&ReceiptId) -> bool,
    ) -> Result<()> {
        for line in &receipt.lines {
            if let Some((of, number, milli)) = line.receipted_return()
                && includes(of)
            {
                let refund = exception::RefundedOn {
                    receipt: &receipt.id,
                    amount: Money::from_minor(line.refund_minor(), receipt.change.currency()),
                };
                let earlier =
                    self.record_use(&model::LimitedResource::Refund(of.clone()), &receipt.id)?;
                let refund = earlier.into_iter().fold(refund.note(), Note::followed_by);
                self.record_return(entry, of, number, milli, refund)?;
            }
        }

        for (of, taken) in receipt.portions_taken() {
            if includes(of) {
                self.take_portion(entry, of, &taken)?;
                self.track_borrowed(of, None)?;
            }
        }

        if let Some(voids) = &receipt.detail.voids
            && includes(&voids.receipt)
        {
            let mut record = self.receipt_record(&voids.receipt)?;
            record.voided_by.get_or_insert(receipt.id.clone());
            self.put_receipt_record(&voids.receipt, &record)?;
        }
        Ok(())
    }

    /// Uses up a receipt's single-use coupons and vouchers. A void makes those of its receipt available again.
    pub fn record_single_uses(&mut self, entry: &Entry, receipt: &Receipt) -> Result<()> {
        for key in receipt.single_use_ids() {
            self.record_single_use(entry, &key, receipt)?;
        }

        let Some(voids) = &receipt.detail.voids else {
            return Ok(());
        };
        for key in &voids.released {
            let used: Option<ReceiptId> = self.row(Table::Coupon, key)?;
            if used.as_ref() == Some(&voids.receipt) {
                self.remove_row(Table::Coupon, key)?;
            }
        }
        Ok(())
    }

    fn add_to_history(&mut self, receipt: &Receipt) -> Result<()> {
        let Some(customer) = self.receipt_customer(receipt)? else {
            return Ok(());
        };
        let mut history = self.view().history(&customer)?;
        sale::add_to_history(&mut history, receipt);
        self.put_purchase_history(&customer, &history)?;
        self.update_units_bought(&customer, receipt.units_bought())
    }

    /// Removes returned items from the buyer's purchase history.
    pub fn reverse_history(
        &mut self,
        receipt: &Receipt,
        before: &ReceiptRecord,
        after: &ReceiptRecord,
    ) -> Result<()> {
        let before = &before.returned_milli;
        let after = &after.returned_milli;
        if before == after {
            return Ok(());
        }

        let Some(customer) = self.receipt_customer(receipt)? else {
            return Ok(());
        };

        let mut history = self.view().history(&customer)?;
        sale::deduct_returns(&mut history, receipt, before, after);
        self.put_purchase_history(&customer, &history)?;
        self.update_units_bought(&customer, receipt.units_bought_change(before, after))
    }

    /// Updates the per-item quantities that a customer has bought.
    fn update_units_bought(
        &mut self,
        customer: &CustomerId,
        change: BTreeMap<&ItemId, i64>,
    ) -> Result<()> {
        for (item, pieces) in change {
            self.add_to_row(Table::Bought, &bought_key(customer, item), pieces)?;
        }
        Ok(())
    }

    /// Records the use of a single-use coupon or voucher, and raises an exception if it was already used.
    fn record_single_use(&mut self, entry: &Entry, key: &str, receipt: &Receipt) -> Result<()> {
        let Some(first) = self.row::<ReceiptId>(Table::Coupon, key)? else {
            return self.put_row(Table::Coupon, key, &receipt.id);
        };

        // If a takeover produced two receipts for one sale, both list the same coupons and any vouchers
        // tendered before the takeover. That does not count as using them twice.
        if let Some((original, inherited)) = self.view().original_of_duplicate(receipt)? {
            let was_inherited = |voucher: &str| {
                let mut numbers = inherited.iter().filter_map(Tender::voucher);
                numbers.any(|number| number.expose() == voucher)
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
            let redeemed = self.view().receipt_in_entry(global)?;
            amount = redeemed.and_then(|redeemed| redeemed.single_use_value(key));
        }

        let second = &receipt.id;
        let lane = self.lane_number(entry.lane)?;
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
        self.raise_conflict(kind, key, entry.id(), with_amount_at_stake(twice, amount))
    }

    /// Records that a payment had another type. A lane can correct only its own receipts.
    pub fn record_correction(
        &mut self,
        entry: &Entry,
        id: &ReceiptId,
        correction: &model::TenderCorrection,
    ) -> Result<()> {
        if !id.starts_with(&format!("{}-", self.lane_number(entry.lane)?)) {
            return Ok(());
        }

        let mut record = self.receipt_record(id)?;
        record.corrections.push(correction.clone());
        self.put_receipt_record(id, &record)
    }

    pub fn receipt_record(&self, id: &str) -> Result<ReceiptRecord> {
        self.row_or_default(Table::Receipt, id)
    }

    pub fn put_receipt_record(&mut self, id: &str, record: &ReceiptRecord) -> Result<()> {
        self.put_row(Table::Receipt, id, record)
    }

    fn record_return(
        &mut self,
        entry: &Entry,
        id: &str,
        line: u32,
        milli: i64,
        refund: Note,
    ) -> Result<()> {
        let before = self.receipt_record(id)?;
        let mut after = before.clone();
        accumulate(after.returned_milli.entry(line).or_default(), milli);
        self.put_receipt_record(id, &after)?;

        let by = entry.id();
        self.review(
            id,
            Review::Line {
                by,
                line,
                refund,
                before,
                after,
            },
        )
    }

    /// Records a refund made without a receipt, adding it to the person's total for the business day.
    fn record_unreceipted_return(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        person: &str,
        minor: i64,
    ) -> Result<()> {
        let key = daily_total_key(&receipt.day, person);
        let before = self.add_to_row(Table::Unreceipted, &key, minor)?;
        let sum = before.saturating_add(minor);

        let settings = self.view().settings();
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
        self.raise_conflict(
            ExceptionKind::ReturnedOverLimit,
            key,
            entry.id(),
            over.note(),
        )
    }

    /// Records the part of a receipt that a return took. The receipt itself may not have been applied yet.
    fn take_portion(&mut self, entry: &Entry, id: &str, taken: &Portion) -> Result<()> {
        let mut after = self.receipt_record(id)?;
        let before = after.taken.clone();
        after.taken.add(taken);
        self.put_receipt_record(id, &after)?;
        let by = entry.id();
        self.review(id, Review::Funds { by, before, after })
    }

    /// Raises an exception if the returns since `before` have drawn more from one of a receipt's funds than it
    /// paid. Lanes that are disconnected can do so by returning different units.
    pub fn check_funding(
        &mut self,
        (lane, seq): Culprit,
        receipt: &Receipt,
        before: &Portion,
        record: &ReceiptRecord,
    ) -> Result<()> {
        // A unit that was returned twice has its own exception, which covers the money.
        if record.taken == *before
            || !record.over_returned_lines(receipt).is_empty()
            || failpoints::is("conflict-unnoticed")
        {
            return Ok(());
        }

        let whole = receipt.whole_portion();
        let excess = |taken: &Portion| {
            let funds = taken.funds.iter();
            let over = funds.map(|(index, minor)| minor.saturating_sub(whole.fund_minor(*index)));
            over.fold(0_i64, |sum, minor| sum.saturating_add(minor.max(0)))
        };
        let minor = excess(&record.taken) - excess(before);
        if minor <= 0 {
            return Ok(());
        }

        self.mark_paid_back_twice(&receipt.id)?;
        let twice = exception::RefundedTwice {
            amount: Money::from_minor(minor, receipt.change.currency()),
            receipt: &receipt.id,
            lane: self.lane_number(lane)?,
        };
        self.raise_conflict(
            ExceptionKind::RefundedTwice,
            &receipt.id,
            (lane, seq),
            twice.note(),
        )
    }

    pub fn report_over_return(
        &mut self,
        (lane, seq): Culprit,
        receipt: &Receipt,
        record: &ReceiptRecord,
        line: u32,
        amount: Option<Note>,
    ) -> Result<()> {
        if failpoints::is("conflict-unnoticed") {
            return Ok(());
        }

        let id = receipt.id.as_str();
        self.mark_paid_back_twice(id)?;

        // A second void has an exception for every line. Only the first one names the tip.
        let is_first = receipt.lines.first().is_some_and(|it| it.number == line);
        let extras = extras_refunded_again(receipt, record).filter(|_| is_first);

        let line = line + u32::from(failpoints::is("exception-names-another-line"));
        let twice = exception::ReturnedTwice {
            line,
            receipt: id,
            lane: self.lane_number(lane)?,
        };
        let details = amount.into_iter().chain(extras);
        let message = details.fold(twice.note(), Note::followed_by);
        self.raise_conflict(
            ExceptionKind::ReturnedTwice,
            (id, line),
            (lane, seq),
            message,
        )
    }
}
