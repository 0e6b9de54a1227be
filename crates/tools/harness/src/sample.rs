//! The sample store: the data files embedded in the binary, and the details about them that the demo shows.
//!
//! The files contain invented data in the formats that `lanemesh import` reads. This module depends only on
//! their headers.

use std::io::Read;

use catalog::{Customer, Import, Item, Record, Role};
use flate2::read::MultiGzDecoder;
use lane_http::Authorization;
use money::Currency;
use serde::Deserialize;

/// A file of the sample store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SampleFile {
    /// The kind of data in the file, as passed to `import`.
    pub kind: &'static str,
    pub text: &'static str,
}

macro_rules! sample {
    ($kind:literal, $file:literal) => {
        SampleFile {
            kind: $kind,
            text: include_str!(concat!("../sample/", $file)),
        }
    };
}

/// The sample files, in dependency order.
pub const SAMPLE_FILES: [SampleFile; 8] = [
    sample!("settings", "settings.toml"),
    sample!("taxes", "taxes.csv"),
    sample!("departments", "departments.csv"),
    sample!("items", "items.csv"),
    sample!("recalls", "recalls.csv"),
    sample!("employees", "employees.csv"),
    sample!("customers", "customers.csv"),
    sample!("promotions", "promotions.toml"),
];

const SUGGESTED_ITEMS: &str = include_str!("../sample/what-to-scan.csv");
const SUGGESTED_CARDS: &str = include_str!("../sample/what-else-to-scan.csv");

/// The currency of the sample store's prices.
pub const CURRENCY: Currency = Currency::USD;

/// Returns the text of the sample file of the given kind.
pub fn file_text(kind: &str) -> &'static str {
    let file = SAMPLE_FILES.iter().find(|file| file.kind == kind);
    file.map_or("", |file| file.text)
}

/// An employee of the sample store, including the plain-text PIN that a real store would never reveal.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct SampleEmployee {
    #[serde(rename = "employee_id")]
    pub number: String,
    pub name: String,
    pub role: Role,
    pub pin: String,
}

/// Returns all employees, in file order.
pub fn employees() -> Vec<SampleEmployee> {
    rows(file_text("employees"))
}

/// Returns the credentials of the first manager, which are used for imports and invitations.
pub fn manager_credentials() -> Authorization {
    let found = employees()
        .into_iter()
        .find(|person| person.role == Role::Manager);
    found.map_or(Authorization::None, |person| {
        Authorization::Manager(person.number.as_str().into(), model::Pin(person.pin))
    })
}

/// A code that the user can try scanning, and the feature that it demonstrates.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ScanSuggestion {
    pub scan: String,
    pub shows: String,
}

/// Returns item codes that demonstrate the lanes' features.
pub fn suggested_items() -> Vec<ScanSuggestion> {
    rows(SUGGESTED_ITEMS)
}

/// Returns customer cards and coupons that the user can try scanning.
pub fn suggested_cards() -> Vec<ScanSuggestion> {
    rows(SUGGESTED_CARDS)
}

pub fn customers() -> Vec<Customer> {
    let records = records(
        file_text("customers").as_bytes(),
        catalog::ImportKind::Customers,
    );
    let customer = |record| match record {
        Record::Customer(customer) => Some(customer),
        _ => None,
    };
    records.filter_map(customer).collect()
}

/// Parses the items in a CSV file, skipping the rows that `import` would reject.
pub fn parse_items(csv: &[u8]) -> Vec<Item> {
    let item = |record| match record {
        Record::Item(item) => Some(item),
        _ => None,
    };
    records(csv, catalog::ImportKind::Items)
        .filter_map(item)
        .collect()
}

fn records(csv: &[u8], kind: catalog::ImportKind) -> impl Iterator<Item = Record> {
    let no_pins = Box::new(|_: &str| String::new());
    Import::new(csv, Some(kind), CURRENCY, no_pins).filter_map(Result::ok)
}

/// Like [`parse_items`], but also accepts a gzip-compressed file. A corrupt archive yields no items.
pub fn parse_items_file(bytes: &[u8]) -> Vec<Item> {
    const GZIP: [u8; 2] = [0x1f, 0x8b];
    if !bytes.starts_with(&GZIP) {
        return parse_items(bytes);
    }
    let mut plain = Vec::new();
    match MultiGzDecoder::new(bytes).read_to_end(&mut plain) {
        Ok(_) => parse_items(&plain),
        Err(_) => Vec::new(),
    }
}

/// Parses the rows of an embedded CSV file. Tests verify that no row is skipped.
fn rows<T: for<'a> Deserialize<'a>>(csv: &str) -> Vec<T> {
    let mut reader = csv::Reader::from_reader(csv.as_bytes());
    reader.deserialize().filter_map(Result::ok).collect()
}

/// Unlocks a lane that locked when it was shut down, as the sample employee who was signed in. Returns whether
/// that was necessary and succeeded.
pub async fn unlock(client: &lane_http::LaneClient) -> bool {
    let register = client
        .view()
        .await
        .map(|view| view.register)
        .unwrap_or_default();
    let Some(cashier) = register.cashier.filter(|_| register.locked) else {
        return false;
    };
    let Some(person) = employees()
        .into_iter()
        .find(|person| person.number == cashier.employee.0)
    else {
        return false;
    };
    let command = model::Command::Session(model::SessionCommand::SignIn {
        employee: cashier.employee,
        pin: model::Pin(person.pin),
    });
    let request = api::CommandRequest { id: None, command };
    matches!(client.execute(&request).await, Ok(Ok(_)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_row_is_read() {
        let count = |csv: &str| csv::Reader::from_reader(csv.as_bytes()).records().count();
        assert_eq!(employees().len(), count(file_text("employees")));
        assert_eq!(customers().len(), count(file_text("customers")));
        assert_eq!(suggested_items().len(), count(SUGGESTED_ITEMS));
        assert_eq!(suggested_cards().len(), count(SUGGESTED_CARDS));
        assert_eq!(
            parse_items(file_text("items").as_bytes()).len(),
            count(file_text("items"))
        );
    }

    #[test]
    fn there_is_someone_of_every_role() {
        let roles: Vec<Role> = employees().iter().map(|person| person.role).collect();
        for role in [Role::Cashier, Role::Supervisor, Role::Manager] {
            assert!(roles.contains(&role), "{role:?}");
        }
    }

    #[test]
    fn suggested_cards_are_customers_or_coupons() {
        let customers = customers();
        for suggestion in suggested_cards() {
            let coupon = format!("coupon = \"{}\"", suggestion.scan);
            let is_coupon = file_text("promotions").contains(&coupon);
            assert!(
                is_coupon || customers.iter().any(|known| known.id.0 == suggestion.scan),
                "{suggestion:?}"
            );
        }
    }

    #[test]
    fn suggested_items_are_in_the_catalog() {
        let settings: catalog::Settings = toml::from_str(file_text("settings")).unwrap();
        let items = parse_items(file_text("items").as_bytes());
        for suggestion in suggested_items() {
            let by_id = items.iter().any(|item| item.id.0 == suggestion.scan);
            let rules = catalog::CodeRules {
                layouts: &settings.embedded_codes,
                currency: settings.currency,
                this_year: 2026,
            };
            let by_code = match catalog::ScannedCode::parse(&suggestion.scan, &rules) {
                Ok(catalog::ScannedCode::Item(read)) => {
                    items.iter().any(|item| item.codes.contains(&read.code))
                }
                Ok(catalog::ScannedCode::Coupon(_)) | Err(_) => false,
            };
            assert!(by_id || by_code, "{suggestion:?}");
        }
    }
}
