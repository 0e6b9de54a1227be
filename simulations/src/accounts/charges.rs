//! Reconciles the charges and refunds made by card terminals with the receipts that record them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use model::CardPayment;

use crate::cost::OfflineCardCost;

/// A card charge or refund.
#[derive(Debug, Default)]
struct Charge {
    minor: i64,
    /// The terminal that made the charge, and when it did so, in milliseconds. `None` if no terminal made the
    /// charge.
    origin: Option<(String, u64)>,
    is_reversed: bool,
    refunded_minor: i64,
    /// Whether the acquirer declined the charge after an offline approval.
    is_declined: bool,
    /// When the terminal forwarded an offline approval, in milliseconds.
    forwarded_ms: Option<u64>,
    /// Whether an open exception tells a manager to look up the charge.
    is_reported: bool,
    /// The receipts that record this charge or refund, with their amounts.
    receipts: Vec<(String, i64)>,
    /// Those of them that were voided as duplicates. Such a void moves no money by itself.
    duplicates: BTreeSet<String>,
}

/// Card charges, keyed by the terminal's transaction id.
#[derive(Debug, Default)]
pub struct Charges {
    by_id: BTreeMap<String, Charge>,
    /// The offline approvals that terminals have not forwarded yet.
    stored: BTreeSet<String>,
    /// The amounts of the stored approvals that are on a receipt.
    waiting: BTreeMap<String, i64>,
    /// The approvals that a terminal refused to reverse, or that two lanes have asked about.
    pub irreversible: BTreeSet<String>,
    /// The irreversible approvals that lanes let stand over the limit, with their receipts.
    pub standing: BTreeMap<String, String>,
    /// The highest total of `waiting`, without the approvals in `standing`.
    pub peak_limited_minor: i64,
    /// The offline payments that lanes accepted at a recorded risk, in cents.
    pub risked_minor: i64,
    pub offline: OfflineCardCost,
    /// The transactions that the acquirer will decline if they were accepted offline.
    pub bad_cards: Vec<String>,
}

impl Charges {
    fn charge(&mut self, transaction: &str) -> &mut Charge {
        self.by_id.entry(transaction.to_owned()).or_default()
    }

    pub fn record_charge(&mut self, transaction: &str, minor: i64, terminal: &str, at_ms: u64) {
        let charge = self.charge(transaction);
        charge.minor += minor;
        charge.origin = Some((terminal.to_owned(), at_ms));
    }

    /// Records that a terminal approved a charge offline.
    pub fn record_stored(&mut self, transaction: &str) {
        self.stored.insert(transaction.to_owned());
    }

    /// Records that a customer left with a receipt for an offline payment.
    pub fn record_offline_payment(&mut self, card: &CardPayment, receipt: &str) {
        let id = &card.approval.transaction.id;
        let minor = card.approval.amount.minor();
        self.offline.payments += 1;
        self.offline.accepted_minor += minor;
        if card.over_limit && self.irreversible.contains(id) {
            self.standing.insert(id.clone(), receipt.to_owned());
        }
        if self.stored.contains(id) {
            self.waiting.insert(id.clone(), minor);
        }

        self.peak_limited_minor = self.peak_limited_minor.max(self.limited_minor());
        self.offline.peak_minor = self.offline.peak_minor.max(self.waiting.values().sum());
    }

    /// Returns the total of `waiting`, without the approvals in `standing`.
    pub fn limited_minor(&self) -> i64 {
        self.waiting
            .iter()
            .filter(|(id, _)| !self.standing.contains_key(*id))
            .map(|(_, minor)| minor)
            .sum()
    }

    /// Returns the total of the offline payments that no reservation covered, in cents.
    pub fn unreserved_minor(&self) -> i64 {
        let standing = self.standing.keys().filter_map(|id| self.by_id.get(id));
        self.risked_minor + standing.map(|charge| charge.minor).sum::<i64>()
    }

    /// Records the acquirer's decision on a stored approval.
    pub fn record_forwarded(
        &mut self,
        transaction: &str,
        minor: i64,
        is_declined: bool,
        at_ms: u64,
    ) {
        self.charge(transaction).forwarded_ms = Some(at_ms);
        self.stored.remove(transaction);
        self.waiting.remove(transaction);
        if is_declined {
            self.charge(transaction).is_declined = true;
            self.offline.declined += 1;
            self.offline.declined_minor += minor;
        }
    }

    /// Returns the offline approvals that the acquirer declined.
    pub fn declined(&self) -> impl Iterator<Item = &String> {
        self.by_id
            .iter()
            .filter(|(_, charge)| charge.is_declined)
            .map(|(id, _)| id)
    }

    /// Returns the receipts whose offline payments were declined.
    pub fn unpaid_receipts(&self) -> Vec<String> {
        let declined = self.by_id.values().filter(|charge| charge.is_declined);
        let receipts = declined.flat_map(|charge| &charge.receipts);
        receipts.map(|(receipt, _)| receipt.clone()).collect()
    }

    /// Returns the receipts with an offline payment that its terminal held for at least `ms`.
    pub fn receipts_held_for(&self, ms: u64, now_ms: u64) -> Vec<String> {
        let held = self.by_id.iter().filter(|(id, charge)| {
            let until_ms = charge
                .forwarded_ms
                .or(self.stored.contains(*id).then_some(now_ms));
            let span = charge.origin.as_ref().zip(until_ms);
            span.is_some_and(|((_, since_ms), until_ms)| until_ms >= since_ms + ms)
        });
        let receipts = held.flat_map(|(_, charge)| &charge.receipts);
        receipts.map(|(receipt, _)| receipt.clone()).collect()
    }

    /// Returns how many exceptions must and may report a declined card under this receipt number. A clone reuses
    /// numbers. A payment that was paid back in full may leave no loss.
    pub fn expected_unpaid_reports(&self, receipt: &str) -> RangeInclusive<usize> {
        let declined = self.by_id.values().filter(|charge| {
            charge.is_declined && charge.receipts.iter().any(|(id, _)| id == receipt)
        });
        let is_excused = |it: &Charge| it.refunded_minor >= it.minor || it.is_reversed;
        declined.clone().filter(|it| !is_excused(it)).count()..=declined.count()
    }

    pub fn record_reversal(&mut self, transaction: &str) {
        self.stored.remove(transaction);
        self.waiting.remove(transaction);
        self.charge(transaction).is_reversed = true;
    }

    pub fn record_refund(&mut self, transaction: &str, minor: i64) {
        if let Some(waiting) = self.waiting.get_mut(transaction) {
            *waiting = (*waiting - minor).max(0);
        }
        if let Some(charge) = self.by_id.get_mut(transaction) {
            charge.refunded_minor += minor;
        }
    }

    pub fn record_receipt(&mut self, transaction: &str, minor: i64, receipt: &str) {
        let charge = self.charge(transaction);
        if minor < 0 && charge.is_declined {
            // Goods came back that the acquirer never paid for, so no terminal has refunded them.
            charge.refunded_minor -= minor;
        } else {
            charge.receipts.push((receipt.to_owned(), minor.abs()));
        }
    }

    pub fn record_duplicate_void(&mut self, transaction: &str, voided: &str) {
        self.charge(transaction)
            .duplicates
            .insert(voided.to_owned());
    }

    /// Like [`Charges::record_receipt`], for a receipt from a journal that has forked. It may never have reached a
    /// cashier, or both machines may have finished the same payment under the same number.
    pub fn record_forked_receipt(&mut self, transaction: &str, minor: i64, receipt: &str) {
        self.record_receipt(transaction, minor, receipt);
        self.charge(transaction).receipts.dedup();
    }

    pub fn is_reversed(&self, transaction: &str) -> bool {
        self.by_id.get(transaction).is_some_and(|it| it.is_reversed)
    }

    pub fn has_reports(&self) -> bool {
        self.by_id.values().any(|charge| charge.is_reported)
    }

    pub fn count(&self) -> usize {
        self.by_id.len()
    }

    /// Marks the charges that an exception's message identifies, by transaction or by request.
    pub fn record_report(&mut self, message: &str) {
        for (transaction, charge) in &mut self.by_id {
            let (terminal, _) = transaction.split_once('/').unwrap_or_default();
            let (_, request) = transaction.rsplit_once('/').unwrap_or_default();
            charge.is_reported |= [
                format!("transaction {transaction}"),
                format!("request {request}"),
            ]
            .iter()
            .any(|name| message.contains(&format!("{name} at the card terminal {terminal}.")));
            // A cashier deferred the request.
            charge.is_reported |= message.contains(&format!("Look up request {request} from"))
                && message.contains(&format!("on the card terminal {terminal}."));
            // Its outcome has replaced that report, and the lane has yet to reverse it.
            charge.is_reported |= message.contains(&format!("Request {request} from"))
                && message.contains(&format!("from the card terminal {terminal}."));
        }
    }

    /// Excuses an unfinished payment whose only record was on a disk that was lost.
    pub fn excuse_lost(&mut self, transaction: &str) {
        if let Some(charge) = self.by_id.get_mut(transaction) {
            charge.is_reported |= charge.receipts.is_empty();
        }
    }

    /// Describes each incorrect charge. A correct charge is reversed, reported, or recorded on exactly one
    /// receipt with the right amount.
    pub fn mismatches(&self) -> Vec<String> {
        let wrong = self.by_id.iter().filter_map(|(transaction, charge)| {
            let valid = charge
                .receipts
                .iter()
                .filter(|(receipt, _)| !charge.duplicates.contains(receipt));
            let is_right = match Vec::from_iter(valid)[..] {
                [] => charge.is_reversed || charge.is_reported,
                [(_, minor)] => !charge.is_reversed && *minor == charge.minor,
                _ => false,
            };
            (!is_right).then(|| {
                format!(
                    "{transaction} moved {} cents ({:?}), reversed: {}, \
                     and appears on receipts {:?}",
                    charge.minor, charge.origin, charge.is_reversed, charge.receipts
                )
            })
        });
        wrong.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_decline_must_be_reported_unless_it_was_refunded_in_full() {
        let mut charges = Charges::default();
        charges.record_charge("t/1", 500, "t", 0);
        charges.record_receipt("t/1", 500, "R");
        charges.record_forwarded("t/1", 500, true, 0);

        charges.record_refund("t/1", 499);
        assert_eq!(charges.expected_unpaid_reports("R"), 1..=1);
        charges.record_refund("t/1", 1);
        assert_eq!(charges.expected_unpaid_reports("R"), 0..=1);
    }

    #[test]
    fn a_charge_must_be_on_one_receipt_or_reversed() {
        let check = |made: bool, reversed: bool, receipts: &[i64], is_right: bool| {
            let mut charges = Charges::default();
            if made {
                charges.record_charge("T", 500, "terminal", 1);
            }
            if reversed {
                charges.record_reversal("T");
            }
            for minor in receipts {
                charges.record_receipt("T", *minor, "R");
            }
            let case = format!("{made} {reversed} {receipts:?}");
            assert_eq!(charges.mismatches().is_empty(), is_right, "{case}");
        };
        check(true, false, &[500], true);
        check(true, false, &[-500], true);
        check(true, true, &[], true);
        check(true, false, &[], false);
        check(true, false, &[500, 500], false);
        check(true, false, &[400], false);
        check(true, true, &[500], false);
        check(false, false, &[500], false);
    }

    #[test]
    fn a_report_must_identify_the_charge() {
        let check = |message: &str, is_right: bool| {
            let mut charges = Charges::default();
            charges.record_charge("T/7", 500, "T", 1);
            charges.record_report(message);
            assert_eq!(charges.mismatches().is_empty(), is_right, "{message}");
        };
        check("It is request 7 at the card terminal T.", true);
        check("5.00 is transaction T/7 at the card terminal T.", true);
        check("It is request 17 at the card terminal T.", false);
        check("It is request 7 at the card terminal T2.", false);
        check("It is unknown whether a card was charged 5.00.", false);
    }
}
