//! Reads Adyen's payment accounting report. The settlement details report is no substitute, because it omits
//! declined payments.
//!
//! Source: <https://docs.adyen.com/reporting/invoice-reconciliation/payment-accounting-report>.

use std::io::{Error, Read, Result};

use model::{CardOutcome, CardResult};
use money::Money;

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

/// Returns the approvals and declines in a report in CSV. Other rows are skipped.
pub fn read_report(file: &mut dyn Read) -> Result<Vec<CardResult>> {
    let mut rows = csv::ReaderBuilder::new()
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
    for (number, row) in (2..).zip(rows.byte_records()) {
        // A spreadsheet may have saved the other columns in any encoding.
        let row = csv::StringRecord::from_byte_record_lossy(row?);
        let [reference, psp_reference, kind, currency, amount] =
            places.map(|place| row.get(place).unwrap_or_default());

        let outcome = match kind {
            "Authorised" => {
                // A merchant account may also take payments in currencies that no store uses.
                let Ok(currency) = currency.parse() else {
                    continue;
                };
                let amount = match Money::parse(amount, currency) {
                    Ok(amount) if !amount.is_negative() => amount,
                    _ => return Err(Error::other(format!("row {number} has no valid amount"))),
                };
                CardOutcome::Approved {
                    psp_reference: psp_reference.to_owned(),
                    amount,
                }
            }
            "Refused" | "Error" => CardOutcome::Declined {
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
        assert!(read(&report.replace(",500.00\n", ",lots\n")).is_err());
        assert!(read(&report.replace(",500.00\n", ",-500.00\n")).is_err());
    }
}
