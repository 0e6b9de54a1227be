//! Reconciles the charges and refunds made by card terminals with the receipts that record them.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use crate::cost::OfflineCardCost;

/// A card charge or refund.
#[derive(Debug, Default)]
struct Charge {
    minor: i64,
    /// The terminal that made the charge, and when it did so, in milliseconds. `None` if no terminal made the
    /// charge.
    origin: Option<(String, u64)>,
    is_reversed: bool,
    /// Whether an open exception tells a manager to look up the charge.
    is_reported: bool,
    /// Whether the receipt is from a lane that has run on two machines.
    is_forked: bool,
    /// The receipts that record this charge or refund, with their amounts.
    receipts: Vec<(String, i64)>,
}

/// Card charges, keyed by the terminal's transaction id.
#[derive(Debug, Default)]
pub struct Charges {
    by_id: BTreeMap<String, Charge>,
    /// The amounts of the offline payments that are on a receipt, but that the acquirer has not seen yet.
    waiting: BTreeMap<String, i64>,
    /// The receipts of the offline payments that the acquirer declined.
    declined: BTreeMap<String, String>,
    /// The offline payments that lanes accepted at a recorded risk, in cents.
    pub risked_minor: i64,
    pub offline: OfflineCardCost,
    /// The transactions that the acquirer will decline if they were accepted offline.
    pub bad_cards: Vec<String>,
}

impl Charges {
    pub fn record_charge(&mut self, transaction: &str, minor: i64, terminal: &str, at_ms: u64) {
        let charge = self.by_id.entry(transaction.to_owned()).or_default();
        charge.minor += minor;
        charge.origin = Some((terminal.to_owned(), at_ms));
        self.waiting.remove(transaction);
    }

    /// Records that a customer left with a receipt for a card that was only stored.
    pub fn record_offline_payment(&mut self, transaction: &str, minor: i64) {
        self.offline.payments += 1;
        self.offline.accepted_minor += minor;
        let is_charged = self
            .by_id
            .get(transaction)
            .is_some_and(|it| it.origin.is_some());
        if !is_charged && !self.declined.contains_key(transaction) {
            self.waiting.insert(transaction.to_owned(), minor);
            self.offline.peak_minor = self.offline.peak_minor.max(self.waiting.values().sum());
        }
    }

    pub fn record_late_decline(&mut self, transaction: &str, minor: i64, receipt: &str) {
        self.waiting.remove(transaction);
        self.declined
            .insert(transaction.to_owned(), receipt.to_owned());
        self.offline.declined += 1;
        self.offline.declined_minor += minor;
    }

    /// Returns the receipts whose offline payments were declined.
    pub fn unpaid_receipts(&self) -> Vec<String> {
        self.declined.values().cloned().collect()
    }

    /// Returns how many exceptions must and may report a declined card under this receipt number. A clone reuses
    /// numbers, and a decline that it never journaled can only be reported as in doubt.
    pub fn expected_unpaid_reports(&self, receipt: &str) -> RangeInclusive<usize> {
        let declined = self.declined.iter().filter(|(_, it)| *it == receipt);
        let is_in_doubt = |id: &str| {
            self.by_id
                .get(id)
                .is_some_and(|it| it.is_forked && it.is_reported)
        };
        declined.clone().filter(|(id, _)| !is_in_doubt(id)).count()..=declined.count()
    }

    pub fn record_reversal(&mut self, transaction: &str) {
        let charge = self.by_id.entry(transaction.to_owned()).or_default();
        charge.is_reversed = true;
    }

    pub fn record_receipt(&mut self, transaction: &str, minor: i64, receipt: &str) {
        let charge = self.by_id.entry(transaction.to_owned()).or_default();
        charge.receipts.push((receipt.to_owned(), minor.abs()));
    }

    /// Like [`Charges::record_receipt`], for a receipt from a journal that has forked. It may never have reached a
    /// cashier, or both machines may have finished the same payment under the same number.
    pub fn record_forked_receipt(&mut self, transaction: &str, minor: i64, receipt: &str) {
        self.record_receipt(transaction, minor, receipt);
        let charge = self.by_id.entry(transaction.to_owned()).or_default();
        charge.receipts.dedup();
        charge.is_forked = true;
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
            let (terminal, request) = transaction.rsplit_once('/').unwrap_or_default();
            charge.is_reported |= [
                format!("transaction {transaction}"),
                format!("request {request}"),
            ]
            .iter()
            .any(|name| message.contains(&format!("{name} at the card terminal {terminal}.")));
            // A cashier deferred the request.
            charge.is_reported |= message.contains(&format!("Look up request {request} from"))
                && message.contains(&format!("on the card terminal {terminal}."));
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
            let is_right = match &charge.receipts[..] {
                [] => charge.is_reversed || charge.is_reported,
                // The `reported` check requires an exception for this receipt.
                [_] if self.declined.contains_key(transaction) => charge.origin.is_none(),
                // No lane charges the offline payments of a clone, so an exception must report them.
                [_] if charge.origin.is_none() => charge.is_forked && charge.is_reported,
                [(_, minor)] => !charge.is_reversed && *minor == charge.minor,
                _ => false,
            };
            (!is_right).then(|| {
                let Charge {
                    minor,
                    origin,
                    is_reversed,
                    receipts,
                    ..
                } = charge;
                format!(
                    "{transaction} moved {minor} cents ({origin:?}), reversed: \
                     {is_reversed}, and appears on receipts {receipts:?}"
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
    fn a_stored_card_must_be_charged_or_declined() {
        let mut charges = Charges::default();
        for id in ["t/1", "t/2"] {
            charges.record_receipt(id, 500, id);
            charges.record_offline_payment(id, 500);
        }
        assert_eq!(charges.mismatches().len(), 2);
        charges.record_charge("t/1", 500, "t", 0);
        charges.record_late_decline("t/2", 500, "t/2");
        assert!(charges.mismatches().is_empty());
        charges.record_offline_payment("t/3", 700);
        assert_eq!(charges.offline.peak_minor, 1_000);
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
    fn a_report_excuses_an_uncharged_card_only_on_a_cloned_lane() {
        let mut charges = Charges::default();
        charges.record_receipt("T/7", 500, "R");
        charges.record_report("It is request 7 at the card terminal T.");
        assert_eq!(charges.mismatches().len(), 1);
        charges.record_forked_receipt("T/7", 500, "R");
        assert!(charges.mismatches().is_empty());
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
