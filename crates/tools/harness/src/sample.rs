//! The sample store: the data files embedded in the binary, and the details about them that the demo shows.
//!
//! The files contain invented data in the formats that `lanemesh import` reads. This module depends only on
//! their headers.

use std::io::Read;
use std::sync::LazyLock;

use catalog::{Customer, Import, Item, Record, RecordId, Role};
use flate2::read::MultiGzDecoder;
use lane_http::Authorization;
use model::{Command, Pin};
use money::{Currency, Unit};
use serde::Deserialize;

/// The kind, as passed to `import`, and the text of each sample file, in dependency order.
const SAMPLE_FILES: [(&str, &str); 8] = [
    ("settings", include_str!("../sample/settings.toml")),
    ("taxes", include_str!("../sample/taxes.csv")),
    ("departments", include_str!("../sample/departments.csv")),
    ("items", include_str!("../sample/items.csv")),
    ("recalls", include_str!("../sample/recalls.csv")),
    ("employees", include_str!("../sample/employees.csv")),
    ("customers", include_str!("../sample/customers.csv")),
    ("promotions", include_str!("../sample/promotions.toml")),
];

const SUGGESTED_ITEMS: &str = include_str!("../sample/what-to-scan.csv");
const SUGGESTED_CARDS: &str = include_str!("../sample/what-else-to-scan.csv");

/// The currency of the sample store's prices.
pub const CURRENCY: Currency = Currency::USD;

/// Returns the text of the sample file of the given kind.
pub fn file_text(kind: &str) -> &'static str {
    let file = SAMPLE_FILES.iter().find(|(known, _)| *known == kind);
    file.map_or("", |(_, text)| text)
}

/// The kind and text of the files that a new store imports, in dependency order.
pub type DataFiles = Vec<(&'static str, String)>;

/// The first items that can be scanned without a prompt. The [`small`] store has all of them.
pub const PLAIN_ITEMS: [u32; 25] = [
    10003, 10004, 10022, 10023, 10024, 10028, 10029, 10031, 10032, 10040, 10041, 10043, 10047,
    10048, 10049, 10050, 10052, 10053, 10057, 10058, 10061, 10062, 10063, 10065, 10066,
];
/// The small store's other items: bananas, jam, coffee, a beer and a gift card.
const NAMED_ITEMS: [u32; 5] = [10001, 16239, 16328, 19032, 20160];
const SMALL_CUSTOMERS: std::ops::Range<u32> = 500_001..500_006;
/// The small store's promotions. Neither applies unless a customer or a coupon is added to the sale.
const SMALL_PROMOTIONS: [&str; 2] = ["points", "lantern-coupon"];

/// Returns the whole sample store.
pub fn full() -> DataFiles {
    SAMPLE_FILES
        .map(|(kind, text)| (kind, text.to_owned()))
        .into()
}

/// Returns a part of the sample store that imports quickly: 30 items, every employee, and a few customers and
/// promotions.
pub fn small() -> DataFiles {
    let mut files = full();
    files.retain(|(kind, _)| *kind != "recalls");

    for (kind, text) in &mut files {
        let (separator, starts): (&str, Vec<String>) = match *kind {
            "items" => {
                let ids = PLAIN_ITEMS.iter().chain(&NAMED_ITEMS);
                ("\n", ids.map(|id| format!("{id},")).collect())
            }
            "customers" => ("\n", SMALL_CUSTOMERS.map(|id| format!("{id},")).collect()),
            "promotions" => (
                "[[promotion]]\n",
                SMALL_PROMOTIONS.map(|id| format!("id = {id:?}")).into(),
            ),
            _ => continue,
        };

        let mut parts = text.split(separator);
        let header = parts.next();
        let records = parts.filter(|part| starts.iter().any(|start| part.starts_with(start)));
        *text = Vec::from_iter(header.into_iter().chain(records)).join(separator);
    }
    files
}

/// Returns all items. They are parsed only once, which takes most of a second in an unoptimized build.
pub fn items() -> Vec<Item> {
    static ITEMS: LazyLock<Vec<Item>> =
        LazyLock::new(|| parse_items(file_text("items").as_bytes()));
    ITEMS.clone()
}

/// Returns the ids of all items that can be scanned without a prompt.
pub fn plain_items() -> impl Iterator<Item = String> {
    plain_ids(items())
}

/// Returns the ids of those `items` that can be scanned without a prompt.
pub fn plain_ids(items: Vec<Item>) -> impl Iterator<Item = String> {
    items
        .into_iter()
        .filter(|item| {
            item.sold_by == Unit::Each && item.age_min.is_none() && item.selling.is_default()
        })
        .map(|item| item.id.0)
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

impl SampleEmployee {
    pub fn sign_in(&self) -> Command {
        crate::commands::sign_in(&self.number, &self.pin)
    }

    /// Adds this employee's approval to a command.
    pub fn approve(&self, command: Command, reason: &str) -> Command {
        crate::commands::approved(command, &self.number, &self.pin, reason)
    }
}

/// Returns the first employee with this role.
pub fn employee(role: Role) -> SampleEmployee {
    let found = employees().into_iter().find(|person| person.role == role);
    found.expect("the sample store has every role")
}

/// Returns all employees, in file order.
pub fn employees() -> Vec<SampleEmployee> {
    rows(file_text("employees"))
}

/// Returns the credentials of the first manager, which are used for imports and invitations.
pub fn manager_credentials() -> Authorization {
    let person = employee(Role::Manager);
    Authorization::Manager(person.number.as_str().into(), Pin(person.pin))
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
    Import::new(csv, Some(kind), CURRENCY, no_pins).flatten()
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
    reader.deserialize().flatten().collect()
}

/// Unlocks a lane that locked when it was shut down, as the sample employee who was signed in. Returns whether
/// that was necessary and succeeded.
pub async fn unlock(client: lane_http::LaneClient) -> bool {
    if let Ok(view) = client.view().await
        && view.register.locked
        && let Some(cashier) = view.register.cashier
        && let Some(person) = employees()
            .iter()
            .find(|person| person.number == cashier.employee.number())
    {
        let command = person.sign_in();
        let request = api::CommandRequest { id: None, command };
        return matches!(client.execute(&request).await, Ok(Ok(_)));
    }
    false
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
        assert_eq!(items().len(), count(file_text("items")));
    }

    #[test]
    fn the_small_store_is_part_of_the_sample() {
        let files = std::collections::BTreeMap::from_iter(small());
        assert_eq!(parse_items(files["items"].as_bytes()).len(), 30);
        assert!(
            plain_items()
                .take(25)
                .eq(PLAIN_ITEMS.map(|id| id.to_string()))
        );
    }

    #[test]
    fn there_is_someone_of_every_role() {
        for role in [Role::Cashier, Role::Supervisor, Role::Manager] {
            assert_eq!(employee(role).role, role);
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
        let items = items();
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
                _ => false,
            };
            assert!(by_id || by_code, "{suggestion:?}");
        }
    }
}
