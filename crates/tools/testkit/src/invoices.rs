//! Invoices for tests.

use catalog::Language;
use model::{Invoice, InvoiceParty, LocalTime};
use money::Money;

pub fn party(name: &str, country: &str, tax_number: &str) -> InvoiceParty {
    InvoiceParty {
        name: name.to_owned(),
        address: vec!["12 High Street".to_owned(), "Bath BA1 5AJ".to_owned()],
        country: country.parse().unwrap(),
        tax_number: tax_number.to_owned(),
    }
}

/// Returns the document at a position in the series of lane 1.
pub fn invoice(sequence: u64, receipt: &str, total: Money) -> Invoice {
    let number = format!("K7QF-1-{sequence:05}");
    Invoice {
        buyer_key: number.clone(),
        number,
        sequence,
        receipt: receipt.into(),
        total,
        customer: "700".into(),
        seller: party("Fern & Thread", "GB", "GB123456789"),
        language: Language::English,
        cancels: None,
        credits: Vec::new(),
        by: "101".into(),
        at: LocalTime::utc(1_800_000_000_000),
    }
}
