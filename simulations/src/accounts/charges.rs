//! Reconciles the charges and refunds made by card terminals with the receipts that record them.

use std::collections::BTreeMap;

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
    /// The receipts that record this charge or refund, with their amounts.
    receipts: Vec<(String, i64)>,
}

/// Card charges, keyed by the terminal's transaction id.
#[derive(Debug, Default)]
pub struct Charges(BTreeMap<String, Charge>);

impl Charges {
    pub fn record_charge(&mut self, transaction: &str, minor: i64, terminal: &str, at_ms: u64) {
        let charge = self.0.entry(transaction.to_owned()).or_default();
        charge.minor += minor;
        charge.origin = Some((terminal.to_owned(), at_ms));
    }

    pub fn record_reversal(&mut self, transaction: &str) {
        let charge = self.0.entry(transaction.to_owned()).or_default();
        charge.is_reversed = true;
    }

    pub fn record_receipt(&mut self, transaction: &str, minor: i64, receipt: &str) {
        let charge = self.0.entry(transaction.to_owned()).or_default();
        charge.receipts.push((receipt.to_owned(), minor.abs()));
    }

    pub fn has_reports(&self) -> bool {
        self.0.values().any(|charge| charge.is_reported)
    }

    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// Marks the charges that an exception's message identifies, by transaction or by request.
    pub fn record_report(&mut self, message: &str) {
        for (transaction, charge) in &mut self.0 {
            let (terminal, request) = transaction.rsplit_once('/').unwrap_or_default();
            charge.is_reported |= [
                format!("transaction {transaction}"),
                format!("request {request}"),
            ]
            .iter()
            .any(|name| message.contains(&format!("{name} at the card terminal {terminal}.")));
        }
    }

    /// Describes each incorrect charge. A correct charge is reversed, reported, or recorded on exactly one
    /// receipt with the right amount.
    pub fn mismatches(&self) -> Vec<String> {
        let wrong = self.0.iter().filter_map(|(transaction, charge)| {
            let is_right = match &charge.receipts[..] {
                [] => charge.is_reversed || charge.is_reported,
                [(_, minor)] => {
                    !charge.is_reversed && charge.origin.is_some() && *minor == charge.minor
                }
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
