//! Reads Adyen's payment accounting report. The settlement details report is no substitute, because it omits
//! declined payments.
//!
//! Source: <https://docs.adyen.com/reporting/invoice-reconciliation/payment-accounting-report>.

use std::io::{BufRead, BufReader, Error, Read, Result};

use model::{CardOutcome, CardResult};
use money::{Currency, Money};

const COLUMNS: [&str; 5] = [
    "Merchant Reference",
    "Psp Reference",
    "Record Type",
    "Payment Currency",
    "Authorised (PC)",
];

/// Whether a file starts with the header of one of Adyen's reports.
pub fn is_report(file: &[u8]) -> bool {
    let header = file.split(|byte| *byte == b'\n').next().unwrap_or_default();
    String::from_utf8_lossy(header).contains(COLUMNS[1])
}

/// Parses an amount as Adyen or a spreadsheet writes it. A file with semicolons may have decimal commas.
fn parse_amount(text: &str, currency: Currency, delimiter: u8) -> Option<Money> {
    // There, `1.250` may be either of two amounts, and an approval for the wrong one would be final.
    let last_group = text
        .rsplit([',', '.'])
        .next()
        .filter(|group| *group != text);
    if delimiter == b';' && last_group.is_some_and(|group| group.len() == 3) {
        return None;
    }

    let has_decimal_comma = delimiter == b';' && text.rfind(',') > text.rfind('.');
    let plain = if has_decimal_comma {
        text.replace('.', "").replace(',', ".")
    } else {
        text.replace(',', "")
    };

    let amount = Money::parse(&plain, currency).ok()?;
    (!amount.is_negative()).then_some(amount)
}

/// Returns the approvals and declines in a report in CSV. Any other row is skipped, and so is one that cannot be read:
/// the merchant account may have payments that no store has made.
pub fn read_report(file: &mut dyn Read) -> Result<Vec<CardResult>> {
    let mut file = BufReader::new(file);
    let first = file.fill_buf()?.iter().find(|byte| b",;".contains(byte));
    let delimiter = first.copied().unwrap_or(b',');

    let mut rows = csv::ReaderBuilder::new()
        .delimiter(delimiter)
        .flexible(true)
        .trim(csv::Trim::All)
        .from_reader(file);

    let header = rows.headers()?;
    let mut places = [0; COLUMNS.len()];
    for (place, name) in places.iter_mut().zip(COLUMNS) {
        *place = header.iter().position(|it| it == name).ok_or_else(|| {
            Error::other(format!(
                "it has no column '{name}': download Adyen's payment accounting report as CSV"
            ))
        })?;
    }

    let mut results = Vec::new();

    for row in rows.byte_records() {
        // A spreadsheet may have saved the other columns in any encoding.
        let row = csv::StringRecord::from_byte_record_lossy(row?);
        let [reference, psp_reference, kind, currency, amount] =
            places.map(|place| row.get(place).unwrap_or_default());

        let outcome = match kind {
            "Authorised" => {
                let amount = currency
                    .parse()
                    .ok()
                    .and_then(|currency| parse_amount(amount, currency, delimiter));
                let Some(amount) = amount else { continue };
                CardOutcome::Approved {
                    psp_reference: psp_reference.to_owned(),
                    amount,
                }
            }
            "Refused" | "Error" => CardOutcome::Declined {
                reason: kind.to_owned(),
            },
            "Cancelled" | "Expired" | "CaptureFailed" => CardOutcome::Withdrawn {
                reason: kind.to_owned(),
            },
            _ => continue,
        };
        let reference = reference.to_owned();
        results.push(CardResult { reference, outcome });
    }

    Ok(results)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_yields_its_approvals_and_declines() {
        let report = "\u{feff}Psp Reference,Merchant Reference,Record Type,Payment Currency,Received (PC),Authorised (PC)\n\
                  P1,A,Received,JPY,500.00,\n\
                  P1,A,Authorised,JPY,-500.00,500.00\n\
                  P1,A,SentForSettle,JPY,,-500.00\n\
                  P2,B,Refused,JPY,-9.00,\n\
                  ,,Fee\n";
        let read = |text: &str| read_report(&mut text.as_bytes());
        let approved = CardOutcome::Approved {
            psp_reference: "P1".to_owned(),
            amount: Money::from_minor(500, "JPY".parse().unwrap()),
        };
        let reason = "Refused".to_owned();
        let expected = [("A", approved), ("B", CardOutcome::Declined { reason })];
        let expected = expected.map(|(reference, outcome)| CardResult {
            reference: reference.to_owned(),
            outcome,
        });
        assert_eq!(read(report).unwrap(), expected);

        let latin_1 = [report.as_bytes(), b",Ren\xe9,Fee\n"].concat();
        assert_eq!(read_report(&mut &latin_1[..]).unwrap(), expected);

        let error = read(&report.replace("Record Type", "Type")).unwrap_err();
        assert!(error.to_string().contains("payment accounting report"));
        for odd in ["lots", "-500.00", ""] {
            let report = report.replace(",500.00\n", &format!(",{odd}\n"));
            assert_eq!(read(&report).unwrap(), expected[1..]);
        }

        assert_eq!(read(&report.replace(',', ";")).unwrap(), expected);
        assert_eq!(
            read(&report.replace(',', ";").replace('.', ",")).unwrap(),
            expected
        );
        let grouped = read(&report.replace(",500.00\n", ",\"1,250.00\"\n")).unwrap();
        assert!(
            matches!(grouped[0].outcome, CardOutcome::Approved { amount, .. } if amount.minor() == 1250)
        );

        for end in ["Cancelled", "Expired", "CaptureFailed"] {
            let results = read(&report.replace("SentForSettle", end)).unwrap();
            assert_eq!(
                results[1].outcome,
                CardOutcome::Withdrawn {
                    reason: end.to_owned()
                }
            );
        }
    }
}
