//! The rules about what a receipt leaves behind: what can be returned of it, credit notes, used
//! coupons and vouchers, and what its customer bought.

use std::collections::BTreeMap;

use catalog::{CustomerId, ItemId, Reference};
use i18n::{Note, exception};
use money::Money;
use sale::{
    PostVoid, PurchaseHistory, Receipt, Scarce, Signing, Tender, account_key, customer_of_points,
    gift_card_of, points_key, voucher_of,
};

use crate::apply::Rules;
use crate::customers::counts_to;
use crate::purchases::customer_prefix;
use crate::store::{row, stored_key, unreceipted_key};
use crate::{Entry, ExceptionKind, ReceiptRecord, StoreView, StoredRecord, Table, TableError};

/// The key of what a customer bought of an item.
pub(crate) fn bought_key(customer: &CustomerId, item: &ItemId) -> Vec<u8> {
    [customer_prefix(customer).as_slice(), item.0.as_bytes()].concat()
}

impl Rules<'_, '_> {
    /// Notes where a receipt is, what it takes back, and what becomes of credit notes. `global` is
    /// the sequence of its entry.
    pub(crate) fn receipt(
        &mut self,
        entry: &Entry,
        global: u64,
        receipt: &Receipt,
    ) -> Result<(), TableError> {
        let mut record = self.receipt_record(&receipt.id)?;
        record.entry = Some(global);
        let sold = receipt.lines.iter().filter(|l| l.detail.returned.is_none());
        record.sold_milli = sold.map(|l| (l.number, l.quantity.milli())).collect();
        let over = record.returned_too_much();
        self.put(Table::Receipt, receipt.id.as_bytes(), &record)?;
        self.history(receipt)?;
        self.history_back(receipt, &ReceiptRecord::default(), &record)?;
        self.purchase(receipt, global)?;
        self.given(receipt, &record)?;
        // Its returns may have come before it did.
        for line in over {
            self.returned_too_much(entry, (&receipt.id, line), None)?;
        }
        for line in &receipt.lines {
            let of = line.detail.returned.as_ref();
            if let Some(of) = of.filter(|of| of.unreceipted.is_none()) {
                let refund = exception::RefundedOn {
                    receipt: &receipt.id,
                    amount: Money::from_minor(line.given_back_minor(), receipt.change.currency()),
                };
                self.returned(
                    entry,
                    (&of.receipt, of.line),
                    line.quantity.milli(),
                    refund.note(),
                )?;
            }
        }
        for (key, minor) in receipt.unreceipted() {
            self.unreceipted(entry, receipt, &key, minor)?;
        }
        // Additions first, so that no balance dips below zero in between.
        let mut moves = receipt.credit_moves();
        moves.sort_by_key(|(_, added)| *added < 0);
        for (key, added) in moves {
            self.credit(entry, receipt, &key, added)?;
        }
        self.points(entry, receipt, &record)?;
        for (customer, added) in receipt.account_moves() {
            self.account(entry, receipt, customer, added)?;
        }
        for (of, tender, minor) in receipt.refunds() {
            self.refunded(of, tender, minor)?;
        }
        for stored in receipt.cards_stored() {
            let (lane, key) = (entry.lane, stored_key(&stored.of));
            self.put(Table::CardStored, &key, &StoredRecord { lane, stored })?;
        }
        // What voids it may have come before it did: then all that it used can be used again.
        if record.voided_by.is_none() {
            for key in receipt.used_once() {
                self.used_once(entry, &key, receipt)?;
            }
        }
        match &receipt.detail.voids {
            Some(voids) => self.voided(voids, &receipt.id),
            None => Ok(()),
        }
    }

    /// Notes that a receipt was taken back as a whole, and lets be used again what can be used once.
    fn voided(&mut self, voids: &PostVoid, by: &str) -> Result<(), TableError> {
        let mut record = self.receipt_record(&voids.receipt)?;
        record.voided_by.get_or_insert(by.to_owned());
        self.put(Table::Receipt, voids.receipt.as_bytes(), &record)?;
        for key in &voids.frees {
            let used: Option<String> = row(self.tables, Table::Coupon, key.as_bytes())?;
            if used.as_ref() == Some(&voids.receipt) {
                self.tables.set(Table::Coupon, key.as_bytes(), None)?;
            }
        }
        Ok(())
    }

    /// Notes where it stands how a receipt was signed. Those of trainings are not in the books.
    pub(crate) fn signed(&mut self, global: u64, what: &Signing) -> Result<(), TableError> {
        let Signing::Signed { link } = what else {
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
        self.put(Table::Receipt, id.as_bytes(), &record)
    }

    /// Adds a receipt to what its customer bought.
    fn history(&mut self, receipt: &Receipt) -> Result<(), TableError> {
        let Some(customer) = self.customer_on(receipt)? else {
            return Ok(());
        };
        let key = customer.0.as_bytes();
        let mut history: PurchaseHistory =
            row(self.tables, Table::History, key)?.unwrap_or_default();
        history.add(receipt);
        self.put(Table::History, key, &history)?;
        self.bought(&customer, receipt.bought())
    }

    /// Takes returned goods off the history of the customer who bought them.
    pub(crate) fn history_back(
        &mut self,
        receipt: &Receipt,
        before: &ReceiptRecord,
        after: &ReceiptRecord,
    ) -> Result<(), TableError> {
        let (before, after) = (&before.returned_milli, &after.returned_milli);
        if before == after {
            return Ok(());
        }
        let Some(customer) = self.customer_on(receipt)? else {
            return Ok(());
        };
        let key = customer.0.as_bytes();
        let mut history: PurchaseHistory =
            row(self.tables, Table::History, key)?.unwrap_or_default();
        history.take_back(receipt, before, after);
        self.put(Table::History, key, &history)?;
        self.bought(&customer, receipt.bought_change(before, after))
    }

    /// Counts what a customer bought, by item.
    fn bought(
        &mut self,
        customer: &CustomerId,
        change: BTreeMap<&ItemId, i64>,
    ) -> Result<(), TableError> {
        let view = StoreView::new(self.tables);
        let mut counted = Vec::new();
        for (item, pieces) in change {
            let before = view.bought(customer, item)?;
            counted.push((bought_key(customer, item), before.saturating_add(pieces)));
        }
        for (key, pieces) in counted {
            self.put(Table::Bought, &key, &pieces)?;
        }
        Ok(())
    }

    /// Notes where a coupon or a voucher was used that can be used once, by its key.
    fn used_once(&mut self, entry: &Entry, key: &str, receipt: &Receipt) -> Result<(), TableError> {
        let first: Option<String> = row(self.tables, Table::Coupon, key.as_bytes())?;
        let Some(first) = first else {
            return self.put(Table::Coupon, key.as_bytes(), &receipt.id);
        };
        // Both receipts of one sale have its coupons, and the vouchers that were handed in before it was taken over.
        if let Some((original, inherited)) = StoreView::new(self.tables).duplicated_by(receipt)? {
            let was_inherited = |voucher| {
                inherited.iter().any(
                    |tender| matches!(tender, Tender::Voucher { number, .. } if number == voucher),
                )
            };
            if original == first && voucher_of(key).is_none_or(was_inherited) {
                return Ok(());
            }
        }
        let (second, lane) = (&receipt.id, self.lane_number(entry.lane)?);
        let (kind, twice) = match voucher_of(key) {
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
        self.exception(kind, Some(entry), twice)
    }

    pub(crate) fn receipt_record(&self, id: &str) -> Result<ReceiptRecord, TableError> {
        Ok(row(self.tables, Table::Receipt, id.as_bytes())?.unwrap_or_default())
    }

    fn returned(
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
        let over = record.returned_too_much().contains(&line);
        self.put(Table::Receipt, id.as_bytes(), &record)?;
        self.given_back(&before, &record)?;
        match over {
            true => self.returned_too_much(entry, (id, line), Some(refund)),
            false => Ok(()),
        }
    }

    /// Counts what was given back without a receipt to one person on a business day.
    fn unreceipted(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        person: &str,
        minor: i64,
    ) -> Result<(), TableError> {
        let key = unreceipted_key(&receipt.day, person);
        let before: i64 = row(self.tables, Table::Unreceipted, &key)?.unwrap_or(0);
        let sum = before.saturating_add(minor);
        self.put(Table::Unreceipted, &key, &sum)?;
        let settings = StoreView::new(self.tables).settings();
        let most = settings.unreceipted_returns.day_max(settings.currency);
        if sum <= most || before > most {
            return Ok(());
        }
        let amount = |minor| Money::from_minor(minor, settings.currency);
        let over = exception::ReturnedOverLimit {
            amount: amount(sum),
            person,
            day: &receipt.day,
            most: amount(most),
            lane: self.lane_number(entry.lane)?,
        };
        self.exception(ExceptionKind::ReturnedOverLimit, Some(entry), over.note())
    }

    /// Notes what was given back to a tender of a receipt.
    fn refunded(&mut self, receipt: &str, tender: u32, minor: i64) -> Result<(), TableError> {
        let mut record = self.receipt_record(receipt)?;
        let sum = record.refunded_minor.entry(tender).or_default();
        *sum = sum.saturating_add(minor);
        self.put(Table::Receipt, receipt.as_bytes(), &record)
    }

    fn returned_too_much(
        &mut self,
        entry: &Entry,
        (id, line): (&str, u32),
        refund: Option<Note>,
    ) -> Result<(), TableError> {
        if planted::is("conflict-unnoticed") {
            return Ok(());
        }
        let line = line + u32::from(planted::is("exception-names-another-line"));
        let twice = exception::ReturnedTwice {
            line,
            receipt: id,
            lane: self.lane_number(entry.lane)?,
        };
        let told = refund.into_iter().fold(twice.note(), Note::and);
        self.exception(ExceptionKind::ReturnedTwice, Some(entry), told)
    }

    /// Counts the points that were earned and spent with a receipt. Some of its goods may have come back
    /// before it did.
    fn points(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        record: &ReceiptRecord,
    ) -> Result<(), TableError> {
        let moved = StoreView::new(self.tables).points_moved(receipt)?;
        for (customer, points) in moved.into_iter().filter(|(_, points)| *points != 0) {
            self.credit(entry, receipt, &points_key(&customer), points)?;
        }
        for (customer, points) in &receipt.detail.points_lost {
            self.take_points(counts_to(self.tables, customer)?, *points)?;
        }
        self.points_back(receipt, &ReceiptRecord::default(), record)
    }

    /// Takes the points off that were earned with goods of a receipt that came back: `before` and `after`
    /// are what was known of it.
    pub(crate) fn points_back(
        &mut self,
        receipt: &Receipt,
        before: &ReceiptRecord,
        after: &ReceiptRecord,
    ) -> Result<(), TableError> {
        let known = receipt.points_back(&before.returned_milli);
        let back = receipt.points_back(&after.returned_milli) - known;
        self.take_points(self.customer_on(receipt)?, back)
    }

    fn take_points(&mut self, customer: Option<CustomerId>, back: i64) -> Result<(), TableError> {
        let Some(customer) = customer.filter(|_| back != 0) else {
            return Ok(());
        };
        // Points that a sale holds by now were the customer's when they paid with them.
        let mut escrow = StoreView::new(self.tables).escrow(&Scarce::Points(customer.clone()))?;
        escrow.has_shrunk = true;
        self.put_escrow(escrow)?;
        let key = points_key(&customer);
        let held: i64 = row(self.tables, Table::Credit, key.as_bytes())?.unwrap_or(0);
        self.put(Table::Credit, key.as_bytes(), &held.saturating_sub(back))
    }

    /// Adds to what a customer owes; below zero it is paid off.
    fn account(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        customer: &CustomerId,
        added: i64,
    ) -> Result<(), TableError> {
        let Some(customer) = counts_to(self.tables, customer)? else {
            let lost = exception::AccountErased {
                receipt: &receipt.id,
                amount: Money::from_minor(added, receipt.change.currency()),
            };
            return self.exception(ExceptionKind::AccountErased, Some(entry), lost.note());
        };
        let key = account_key(&customer);
        let before: i64 = row(self.tables, Table::Credit, key.as_bytes())?.unwrap_or(0);
        let owed = before.saturating_add(added);
        self.put(Table::Credit, key.as_bytes(), &owed)?;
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
        self.overspent(
            entry,
            Scarce::Account(customer.clone()),
            ExceptionKind::AccountOverLimit,
            over.note(),
        )
    }

    /// Adds to what a credit note or a gift card holds, or to a customer's points; below zero it is spent.
    fn credit(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        key: &str,
        added: i64,
    ) -> Result<(), TableError> {
        if added < 0 && planted::is("spent-credit-stays") {
            return Ok(());
        }
        let held: i64 = row(self.tables, Table::Credit, key.as_bytes())?.unwrap_or(0);
        let left = held.saturating_add(added);
        self.put(Table::Credit, key.as_bytes(), &left)?;
        if left >= 0 || added >= 0 {
            return Ok(());
        }
        let lane = self.lane_number(entry.lane)?;
        let what = match (gift_card_of(key), customer_of_points(key)) {
            (_, Some(customer)) => Scarce::Points(customer.into()),
            (Some(number), None) => Scarce::GiftCard(number.to_owned()),
            (None, None) => Scarce::CreditNote(key.to_owned()),
        };
        let over = exception::Overspent {
            receipt: &receipt.id,
            lane,
            amount: what.amount(left.max(added).saturating_neg(), receipt.change.currency()),
        };
        let message = what.name().and(over.note());
        self.overspent(entry, what, ExceptionKind::CreditOverspent, message)
    }
}

impl StoreView<'_> {
    /// What a receipt adds to customers' points: what its own customer earned, less what each of them spent.
    /// What comes back to somebody who had paid with points was spent below zero.
    pub fn points_moved(&self, receipt: &Receipt) -> Result<BTreeMap<CustomerId, i64>, TableError> {
        let mut moved: BTreeMap<CustomerId, i64> = BTreeMap::new();
        let own = receipt.customer.as_ref().map(|id| self.counts_to(id));
        let own = own.transpose()?.flatten();
        if let Some(customer) = own {
            moved.insert(customer, receipt.totals.points_total());
        }
        for (payer, points) in receipt.points_spent() {
            if let Some(customer) = self.counts_to(payer)? {
                let sum = moved.entry(customer).or_default();
                *sum = sum.saturating_sub(points);
            }
        }
        Ok(moved)
    }
}
