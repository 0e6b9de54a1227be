//! The store's offline card payments, from their receipts to the acquirer's results.
//!
//! Any lane may journal a result, any number of times, and the store may apply it before the receipt. A result
//! therefore has no postings: head office and the reports add up postings without the store's state, and would
//! count each copy. The store instead keeps the difference between what was lost and what was written off, and the
//! leader posts that difference. If two leaders both post it, the next one reverses the surplus.

use std::collections::BTreeMap;

use catalog::Reference;
use i18n::{Note, exception};
use model::{
    BearerCode, CardOutcome, CardPayment, CardTenderRef, CardTransaction, CardWriteOff, LocalTime,
    OfflineCardPayment, OfflineExposure, Receipt, Tender,
};
use money::Money;

use crate::log::apply::Rules;
use crate::{
    Entry, ExceptionKind, OfflineCardRecord, Result, Settlement, StoreView, Subject, Table,
};

const EXPOSURE_KEY: &[u8] = b"total";
/// The row with the number of the exception about the exposure. It exists until the exposure is within the limit again.
const EXCESS_KEY: &[u8] = b"offline-limit-exceeded";

impl OfflineCardRecord {
    /// Returns the amount that counts against the store's limit, in minor units.
    pub fn exposed_minor(&self) -> i64 {
        match self.outcome {
            None | Some(CardOutcome::Overdue) => self.unrefunded_minor(),
            Some(_) => 0,
        }
    }

    /// Returns the amount that the store will not receive. A refund of a declined payment pays nothing out, so it
    /// reduces the loss.
    fn lost_minor(&self) -> i64 {
        let accepted = self.payment.card.approval.amount.minor();
        match &self.outcome {
            None | Some(CardOutcome::Overdue) => 0,
            Some(CardOutcome::Declined { .. } | CardOutcome::Withdrawn { .. }) => {
                self.unrefunded_minor()
            }
            Some(CardOutcome::Approved { amount, .. }) => {
                accepted.saturating_sub(amount.minor()).max(0)
            }
        }
    }

    /// Whether the acquirer has refused to pay.
    pub fn is_declined(&self) -> bool {
        matches!(
            self.outcome,
            Some(CardOutcome::Declined { .. } | CardOutcome::Withdrawn { .. })
        )
    }

    /// Returns the amounts to take back from gift cards, which together never exceed the loss.
    fn claims(&self) -> Vec<(&BearerCode, i64)> {
        let mut left = if self.is_declined() {
            self.lost_minor()
        } else {
            0
        };

        let mut claims = Vec::new();
        for (number, loaded) in &self.loads {
            let minor = left.min(*loaded);
            if minor > 0 {
                claims.push((number, minor));
                left -= minor;
            }
        }
        claims
    }

    /// Returns the part of the loss that no gift card is charged with.
    fn unclaimed_minor(&self) -> i64 {
        let claimed = self.claims().into_iter().map(|(_, minor)| minor);
        claimed.fold(self.lost_minor(), i64::saturating_sub)
    }

    fn unrefunded_minor(&self) -> i64 {
        let accepted = self.payment.card.approval.amount.minor();
        accepted.saturating_sub(self.refunded_minor).max(0)
    }

    fn sent_back_note(&self) -> Option<Note> {
        let currency = self.payment.card.approval.amount.currency();
        let amount = Money::from_minor(self.sent_back_minor, currency);
        (self.is_declined() && self.sent_back_minor > 0)
            .then(|| exception::RefundMayBePaid { amount }.note())
    }

    /// Says what the customer is owed now that a declined payment has been charged after all.
    fn retry_note(&self) -> Note {
        let amount = self.payment.card.approval.amount;
        let money = |minor| Money::from_minor(minor, amount.currency());
        let mut message = exception::ChargedOnRetry { amount }.note();

        let unpaid_minor = self.refunded_minor.saturating_sub(self.sent_back_minor);
        if unpaid_minor > 0 {
            let amount = money(unpaid_minor);
            message = message.followed_by(exception::ReturnedUnpaid { amount }.note());
        }

        for (number, minor) in &self.loads {
            let amount = money(*minor);
            let digits = number.last_four();
            message = message.followed_by(exception::LoadRestored { amount, digits }.note());
        }
        message
    }

    /// Returns the exception message for the outcome, if a manager needs to act on it.
    pub(crate) fn note(&self, was_lost: bool) -> Option<Note> {
        let CardPayment {
            approval, terminal, ..
        } = &self.payment.card;
        let amount = approval.amount;
        let is_lost = self.lost_minor() > 0;

        let now = match self.outcome.as_ref()? {
            CardOutcome::Overdue if self.exposed_minor() > 0 => {
                exception::NoCardResult { amount, terminal }.note()
            }
            CardOutcome::Declined { reason } | CardOutcome::Withdrawn { reason } if is_lost => {
                exception::DeclinedLater { amount, reason }.note()
            }
            CardOutcome::Declined { reason } | CardOutcome::Withdrawn { reason }
                if self.sent_back_minor > 0 =>
            {
                exception::DeclinedAfterRefund { reason }.note()
            }
            CardOutcome::Approved {
                amount: charged, ..
            } if is_lost => exception::ChargedLess { charged, amount }.note(),
            CardOutcome::Approved { .. } if was_lost => self.retry_note(),
            _ => return None,
        };

        let paid = exception::PaidOffline {
            receipt: &self.payment.source.receipt,
            brand: approval.brand.as_deref().unwrap_or("a card"),
            digits: approval.last_four.as_deref().unwrap_or("????"),
        };
        let reclaimed = self.claims().into_iter().map(|(number, minor)| {
            let amount = Money::from_minor(minor, amount.currency());
            exception::GiftCardReclaimed {
                digits: number.last_four(),
                amount,
            }
            .note()
        });
        let credited = self.credited.iter().filter(|_| is_lost).cloned();
        let details = reclaimed.chain(credited).chain(self.sent_back_note());
        Some(details.fold(paid.note().followed_by(now), Note::followed_by))
    }
}

/// Whether `charge` is the approval of `offline`. Two lanes with the same number can share a receipt number.
pub(crate) fn is_charge_of(charge: &CardTransaction, offline: &CardTransaction) -> bool {
    let rest = charge.id.strip_prefix(&offline.id);
    rest.is_some_and(|rest| rest.starts_with('.'))
}

impl StoreView<'_> {
    pub fn exposure(&self) -> Result<OfflineExposure> {
        self.row_or_default(Table::OfflineCardTotal, EXPOSURE_KEY)
    }

    /// Returns the offline payment with this merchant reference.
    pub fn offline_card(&self, reference: &str) -> Result<Option<OfflineCardRecord>> {
        match self.row(Table::OfflineCard, reference)? {
            None => self.row(Table::FinalOfflineCard, reference),
            open => Ok(open),
        }
    }

    /// Returns the offline payment that a receipt's tender stands for, if it is one.
    pub fn offline_card_of(&self, tender: &CardTenderRef) -> Result<Option<OfflineCardRecord>> {
        let sold = self.receipt(&tender.receipt)?.unwrap_or_default();
        match sold.offline.get(&tender.tender) {
            Some(reference) => self.offline_card(reference),
            None => Ok(None),
        }
    }

    /// Returns up to `limit` offline payments that the acquirer may still approve, in the order of their references.
    pub fn offline_cards(&self, after: &str, limit: usize) -> Result<Vec<OfflineCardRecord>> {
        let from = [after.as_bytes(), &[0]].concat();
        self.values_from(Table::OfflineCard, &from, limit)
    }

    /// Returns the number of the open exception about the result of the payment with this merchant reference.
    pub(crate) fn open_unpaid_exception(&self, reference: &str) -> Result<Option<u64>> {
        let subject = Subject::of(reference);
        let open = self.exception_list()?.into_iter().find(|it| {
            it.kind == ExceptionKind::CardUnpaid && it.subject == subject && it.settled.is_none()
        });
        Ok(open.map(|it| it.number))
    }

    /// Returns the postings that the results of offline payments still need.
    pub fn due_write_offs(&self) -> Result<Vec<CardWriteOff>> {
        self.list_rows(Table::DueWriteOff)
    }
}

impl Rules<'_> {
    /// Records a receipt's offline payments, and its refunds to cards.
    pub fn track_offline_cards(&mut self, entry: &Entry, receipt: &Receipt) -> Result<()> {
        self.protect_loads(receipt)?;
        self.check_offline_limit(entry, receipt)?;
        for payment in receipt.offline_card_payments() {
            let record = self.open_offline_card(&payment)?;
            if record.payment.source != payment.source {
                // After a takeover, two receipts may list one approval. Only one of them is pending.
                let amount = payment.card.approval.amount;
                self.add_due_write_off(&payment.write_off(0, amount.minor()), 1)?;
                continue;
            }

            let loads = receipt.gift_card_loads(payment.source.tender);
            if !loads.is_empty() {
                self.put_offline_card(&OfflineCardRecord { loads, ..record })?;
            }
        }

        for card in receipt.tenders.iter().filter_map(Tender::card) {
            let Some(source) = &card.refund_of else {
                continue;
            };

            let mut sold = self.receipt_record(&source.receipt)?;
            let sum = sold.refunded_minor.entry(source.tender).or_default();
            *sum = sum.saturating_add(card.approval.amount.minor());
            let refunded_minor = *sum;
            self.put_receipt_record(&source.receipt, &sold)?;

            if let Some(reference) = sold.offline.get(&source.tender)
                && let Some(mut record) = self.view().offline_card(reference)?
            {
                let before_minor = record.unclaimed_minor();
                record.refunded_minor = refunded_minor;
                self.put_offline_card(&record)?;

                // A customer who has paid for a gift card since has had that part loaded again.
                let minor = before_minor.saturating_sub(record.unclaimed_minor());
                if minor > 0 && !receipt.voids_duplicate() {
                    let amount = Money::from_minor(minor, receipt.change.currency());
                    self.report_unpaid_return(entry, receipt, reference, amount)?;
                }
                if record.unrefunded_minor() == 0 && record.sent_back_note().is_none() {
                    let settlement =
                        Settlement::by_rule(receipt.priced_at, "the payment was refunded");
                    self.settle_unpaid(reference, &settlement)?;
                }
            }
        }

        self.track_credited_balances(entry, receipt)?;

        // A payment that its lane knew to be over the limit has an exception of its own.
        let mut payments = receipt.offline_card_payments();
        if payments.any(|payment| !payment.card.over_limit) {
            self.report_excess_exposure(entry)?;
        }
        Ok(())
    }

    /// Reports a return that has paid nothing out because its payment was declined, if a manager has settled that loss. The
    /// customer may have paid in another way.
    fn report_unpaid_return(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        reference: &str,
        amount: Money,
    ) -> Result<()> {
        let subject = Subject::of(reference);
        let was_settled = self.view().exception_list()?.into_iter().any(|it| {
            let is_by_manager = it.settled.is_some_and(|it| it.by != Settlement::BY_RULE);
            it.kind == ExceptionKind::CardUnpaid && it.subject == subject && is_by_manager
        });
        if !was_settled {
            return Ok(());
        }

        let receipt = &receipt.id;
        let message = exception::ReturnedAfterDecline { receipt, amount }.note();
        self.raise_for_entry(ExceptionKind::CardUnpaid, entry, message)
    }

    /// Records that a terminal has approved a refund of `source`. If that is an offline payment, the refund may have been
    /// on its way while the payment was declined.
    pub fn record_sent_refund(
        &mut self,
        entry: &Entry,
        source: &CardTenderRef,
        amount: Money,
    ) -> Result<()> {
        let mut sold = self.receipt_record(&source.receipt)?;
        let sum = sold.sent_back_minor.entry(source.tender).or_default();
        *sum = sum.saturating_add(amount.minor());
        let sent_back_minor = *sum;
        self.put_receipt_record(&source.receipt, &sold)?;

        let Some(mut record) = self.view().offline_card_of(source)? else {
            return Ok(());
        };
        record.sent_back_minor = sent_back_minor;
        self.put_offline_card(&record)?;

        match record.sent_back_note() {
            Some(warning) => self.report_news(entry, &record, warning),
            None => Ok(()),
        }
    }

    /// Adds `news` to a payment's open exception. If a manager has settled that, this raises a new one, which `record` must
    /// include the news in.
    fn report_news(&mut self, entry: &Entry, record: &OfflineCardRecord, news: Note) -> Result<()> {
        let reference = &record.payment.card.reference;
        if let Some(raised) = self.view().open_unpaid_exception(reference)? {
            return self.add_to_exception(raised, news);
        }

        match record.note(false) {
            Some(message) => {
                self.raise_conflict(ExceptionKind::CardUnpaid, reference, entry.id(), message)
            }
            None => Ok(()),
        }
    }

    /// Records the account payments that offline payments have funded, and the gift cards that they have funded through an
    /// exchange.
    fn track_credited_balances(&mut self, entry: &Entry, receipt: &Receipt) -> Result<()> {
        for fund in receipt.detail.funding.iter().flatten() {
            let mut lines = receipt.lines.iter();
            let line = lines.find(|line| Some(line.number) == fund.line);
            let (Some(line), Some(charge)) = (line, fund.origin.charge()) else {
                continue;
            };

            // The store's own receipts are filed without their mark, and it has no offline payments for any others.
            let mark = receipt.append_store_mark("");
            let Some(id) = charge.source.receipt.strip_suffix(mark.as_str()) else {
                continue;
            };

            let paid = Money::from_minor(fund.minor, receipt.change.currency());
            let note = match (&line.detail.account, &line.detail.gift_card) {
                (Some(customer), _) => exception::UnpaidOnAccount { paid, customer }.note(),
                (None, Some(number)) if id != receipt.id.as_str() => {
                    let digits = number.last_four();
                    exception::UnpaidInExchange { paid, digits }.note()
                }
                _ => continue,
            };

            let sold = self.receipt_record(id)?;
            if let Some(reference) = sold.offline.get(&charge.source.tender) {
                self.add_credited_balance(entry, reference, note)?;
            }
        }
        Ok(())
    }

    /// Adds a balance to a payment's record, and to its exception if the payment has already been declined.
    fn add_credited_balance(&mut self, entry: &Entry, reference: &str, note: Note) -> Result<()> {
        let Some(mut record) = self.view().offline_card(reference)? else {
            return Ok(());
        };
        record.credited.push(note.clone());
        self.put_offline_card(&record)?;
        if record.lost_minor() == 0 {
            return Ok(());
        }

        self.report_news(entry, &record, note)
    }

    /// Returns the message about the exposure, if that exceeds the store's current limit.
    fn excess_exposure(&self) -> Result<Option<Note>> {
        let store = self.view();
        let settings = store.settings();
        let pending = store.exposure()?.minor;
        let limit = settings.offline_cards.total_limit_minor(settings.currency);

        let exceeded = exception::OfflineLimitExceeded {
            amount: Money::from_minor(pending, settings.currency),
            most: Money::from_minor(limit, settings.currency),
        };
        Ok((pending > limit).then_some(exceeded.note()))
    }

    /// Raises one exception for as long as the exposure stays above the limit, even if a manager settles it.
    fn report_excess_exposure(&mut self, entry: &Entry) -> Result<()> {
        let Some(message) = self.excess_exposure()? else {
            return Ok(());
        };
        let raised: Option<u64> = self.row(Table::Meta, EXCESS_KEY)?;
        if raised.is_some() {
            return Ok(());
        }

        let kind = ExceptionKind::OfflineLimitExceeded;
        let (lane, seq) = entry.id();
        let number = self.raise_about(kind, Subject::of(kind), Some(lane), Some(seq), message)?;
        self.put_row(Table::Meta, EXCESS_KEY, &number)
    }

    /// Settles the exception about the exposure, if that has fallen or the limit has risen far enough.
    pub(crate) fn settle_excess_exposure(&mut self, at: LocalTime) -> Result<()> {
        let raised: Option<u64> = self.row(Table::Meta, EXCESS_KEY)?;
        if let Some(number) = raised
            && self.excess_exposure()?.is_none()
        {
            let settlement = Settlement::by_rule(at, "the payments are within the limit");
            self.record_settlement(number, &settlement)?;
            self.remove_row(Table::Meta, EXCESS_KEY)?;
        }
        Ok(())
    }

    fn settle_unpaid(&mut self, reference: &str, settlement: &Settlement) -> Result<()> {
        let subject = Subject::of(reference);
        self.settle_matching(settlement, |raised| {
            raised.kind == ExceptionKind::CardUnpaid && raised.subject == subject
        })
    }

    /// Settles the exception about a payment that exceeded the limit, and is no longer pending.
    fn settle_over_limit(&mut self, record: &OfflineCardRecord) -> Result<()> {
        let OfflineCardPayment {
            source, card, at, ..
        } = &record.payment;
        if !card.over_limit {
            return Ok(());
        }

        let settlement = Settlement::by_rule(*at, "the payment is no longer pending");
        self.settle_matching(&settlement, |raised| {
            raised.kind == ExceptionKind::CardOverLimit
                && raised.message.argument("receipt") == Some(&source.receipt)
        })
    }

    /// Returns a payment's record, which its receipt or its first result creates.
    fn open_offline_card(&mut self, payment: &OfflineCardPayment) -> Result<OfflineCardRecord> {
        let OfflineCardPayment { source, card, .. } = payment;
        if let Some(record) = self.view().offline_card(&card.reference)? {
            return Ok(record);
        }

        let mut sold = self.receipt_record(&source.receipt)?;
        sold.offline.insert(source.tender, card.reference.clone());
        self.put_receipt_record(&source.receipt, &sold)?;

        let record = OfflineCardRecord {
            payment: payment.clone(),
            outcome: None,
            refunded_minor: *sold.refunded_minor.get(&source.tender).unwrap_or(&0),
            sent_back_minor: *sold.sent_back_minor.get(&source.tender).unwrap_or(&0),
            loads: Vec::new(),
            credited: Vec::new(),
        };
        self.put_offline_card(&record)?;
        Ok(record)
    }

    /// Writes a record, and updates the amount to write off and the exposure. Every reservation needs the exposure,
    /// and a long outage leaves too many payments to add them up each time.
    fn put_offline_card(&mut self, record: &OfflineCardRecord) -> Result<()> {
        let card = &record.payment.card;
        let before = self.view().offline_card(&card.reference)?;

        let exposed = record.exposed_minor();
        let was_exposed = before.as_ref().map_or(0, OfflineCardRecord::exposed_minor);
        let mut exposure = self.view().exposure()?;
        exposure.minor = exposure.minor.wrapping_add(exposed - was_exposed);
        exposure.payments = exposure.payments + u32::from(exposed > 0) - u32::from(was_exposed > 0);
        self.put_row(Table::OfflineCardTotal, EXPOSURE_KEY, &exposure)?;

        let was_pending = before
            .as_ref()
            .map_or(card.approval.amount.minor(), |_| was_exposed);
        let lost = record.lost_minor() - before.as_ref().map_or(0, |before| before.lost_minor());
        self.add_due_write_off(&record.payment.write_off(lost, was_pending - exposed), 1)?;

        let mut changes = BTreeMap::<&BearerCode, i64>::new();
        for (number, minor) in before.iter().flat_map(OfflineCardRecord::claims) {
            *changes.entry(number).or_default() -= minor;
        }
        for (number, minor) in record.claims() {
            *changes.entry(number).or_default() += minor;
        }
        for (number, minor) in changes.into_iter().filter(|(_, minor)| *minor != 0) {
            self.claim_gift_card(number, minor, &record.payment)?;
        }

        if exposed < was_exposed {
            self.settle_excess_exposure(record.payment.at)?;
        }
        if exposed == 0 && was_pending > 0 {
            self.settle_over_limit(record)?;
        }

        if let Some(CardOutcome::Approved { .. } | CardOutcome::Withdrawn { .. }) = record.outcome {
            self.remove_row(Table::OfflineCard, &card.reference)?;
            self.put_row(Table::FinalOfflineCard, &card.reference, record)
        } else {
            self.put_row(Table::OfflineCard, &card.reference, record)
        }
    }

    /// Records an outcome, unless the store already has the same or a later one.
    pub fn settle_offline_card(
        &mut self,
        entry: &Entry,
        payment: &OfflineCardPayment,
        outcome: &CardOutcome,
        at: LocalTime,
    ) -> Result<()> {
        let mut record = self.open_offline_card(payment)?;
        if !outcome.supersedes(record.outcome.as_ref()) {
            return Ok(());
        }

        // Goods that came back after a decline were not refunded, so a later approval needs a manager too.
        let was_lost = record.lost_minor() > 0 || record.is_declined();
        let earlier = record.outcome.replace(outcome.clone());
        self.put_offline_card(&record)?;

        if earlier.is_some() {
            let settlement = Settlement::by_rule(at, "the card processor responded");
            self.settle_unpaid(&payment.card.reference, &settlement)?;
        }

        if let Some(message) = record.note(was_lost) {
            self.raise_conflict(
                ExceptionKind::CardUnpaid,
                &payment.card.reference,
                entry.id(),
                message,
            )?;
        }

        match outcome {
            CardOutcome::Approved { psp_reference, .. } => {
                self.record_charge(record.payment, psp_reference)
            }
            _ => Ok(()),
        }
    }

    /// Notes an approved payment's charge on its receipt, so that a refund can refer to it.
    fn record_charge(&mut self, payment: OfflineCardPayment, psp_reference: &str) -> Result<()> {
        let OfflineCardPayment { source, card, .. } = payment;

        // An online payment's id has the same two parts.
        let mut charge = card.approval.transaction;
        charge.id = format!("{}.{psp_reference}", charge.id);

        let mut sold = self.receipt_record(&source.receipt)?;

        sold.charged.insert(source.tender, charge);
        self.put_receipt_record(&source.receipt, &sold)
    }

    /// Adds `sign` times an amount to what is left to write off.
    pub fn add_due_write_off(&mut self, change: &CardWriteOff, sign: i64) -> Result<()> {
        let key = change.reference.as_bytes();
        let before: Option<CardWriteOff> = self.row(Table::DueWriteOff, key)?;
        let [lost, resolved] =
            before.map_or([0, 0], |due| [due.amount.minor(), due.resolved_minor]);
        let minor = lost.wrapping_add(change.amount.minor().wrapping_mul(sign));
        let resolved_minor = resolved.wrapping_add(change.resolved_minor.wrapping_mul(sign));

        let due = CardWriteOff {
            amount: Money::from_minor(minor, change.amount.currency()),
            resolved_minor,
            ..change.clone()
        };
        self.put_or_remove_row(
            Table::DueWriteOff,
            key,
            &due,
            minor != 0 || resolved_minor != 0,
        )
    }
}
