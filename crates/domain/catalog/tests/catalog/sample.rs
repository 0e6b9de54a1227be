//! Checks that the sample store imports cleanly and contains every code that it suggests scanning.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use catalog::{
    CodeRules, CustomerDetail, EmbeddedLayout, Import, Item, ItemCode, Record, Role, ScannedCode,
    Settings, Tier,
};
use itertools::Itertools;
use money::{Currency, Unit};

fn file(name: &str) -> String {
    let dir = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../tools/harness/sample");
    std::fs::read_to_string(dir.join(name)).unwrap()
}

/// Returns every record in a file. Any problem fails the test with its line and column.
fn records(name: &str) -> Vec<Record> {
    let map_pin = Box::new(|pin: &str| format!("{} digits", pin.len()));
    let text = file(name);
    Import::new(text.as_bytes(), None, Currency::USD, map_pin)
        .map(|record| record.unwrap_or_else(|problem| panic!("{name}: {problem}")))
        .collect()
}

fn items() -> Vec<Item> {
    let item = |record| match record {
        Record::Item(item) => Some(item),
        _ => None,
    };
    records("items.csv").into_iter().filter_map(item).collect()
}

#[test]
fn has_many_items_of_every_kind() {
    let items = items();
    let count =
        |predicate: &dyn Fn(&Item) -> bool| items.iter().filter(|item| predicate(item)).count();
    let has_code = |item: &Item, is: fn(&ItemCode) -> bool| item.codes.iter().any(is);
    assert!(items.len() >= 2000, "{}", items.len());
    assert!(count(&|item| has_code(item, |code| matches!(code, ItemCode::Plu(_)))) >= 60);
    assert!(count(&|item| has_code(item, |code| matches!(code, ItemCode::Embedded(_)))) >= 10);
    assert!(count(&|item| item.age_min == Some(21)) >= 50);
    assert!(count(&|item| item.sold_by == Unit::Pound) >= 50);
    let deposits: BTreeSet<i64> = items
        .iter()
        .filter_map(|i| Some(i.deposit?.minor()))
        .collect();
    assert!(deposits.contains(&5) && deposits.contains(&10));
    assert!(items.iter().map(|item| &item.description).all_unique());
}

#[test]
fn gtins_use_in_store_prefixes_and_match_no_embedded_layout() {
    let mut gtins = 0;
    for item in items() {
        for code in &item.codes {
            let ItemCode::Gtin(gtin) = code else {
                continue;
            };
            gtins += 1;
            let digits = gtin.to_string();
            assert!(
                digits.starts_with("0041") || digits.starts_with("029"),
                "{digits}"
            );
            assert_eq!(scanned(&digits[1..]), *code);
        }
    }
    assert!(gtins >= 1800, "{gtins}");
}

/// Returns the item code that a scan resolves to.
fn scanned(text: &str) -> ItemCode {
    let layouts = &EmbeddedLayout::defaults();
    let rules = CodeRules::in_dollars(layouts, 2026);
    match ScannedCode::parse(text, &rules).unwrap() {
        ScannedCode::Item(item) => item.code,
        ScannedCode::Coupon(coupon) => panic!("{text} is coupon {coupon:?}"),
    }
}

#[test]
fn departments_and_taxes_match_the_items() {
    let mut departments = BTreeMap::new();
    for record in records("departments.csv") {
        let Record::Department(department) = record else {
            panic!("{record:?}");
        };
        departments.insert(department.id.clone(), department);
    }
    assert_eq!(departments.len(), 12);
    let mut rates = BTreeMap::new();
    for record in records("taxes.csv") {
        let Record::Tax(tax) = record else {
            panic!("{record:?}");
        };
        rates.insert(tax.id, tax.rate.to_string());
    }
    let rates = rates.into_values().collect_vec();
    // The rates for the `clothing`, `none`, `reduced` and `standard` categories, in that order.
    assert_eq!(rates, ["8.25%", "0%", "2%", "8.25%"]);
    let mut used = BTreeSet::new();
    for record in records("items.csv") {
        match record {
            // The item file must use exactly the same department names as the department file.
            Record::Department(named) => assert_eq!(departments[&named.id], named),
            Record::Item(item) => {
                used.insert(item.tax.0);
                assert!(departments.contains_key(&item.department));
            }
            _ => {}
        }
    }
    assert_eq!(
        Vec::from_iter(used),
        ["clothing", "none", "reduced", "standard"]
    );
}

#[test]
fn people_have_roles_and_tiers() {
    let mut roles = BTreeMap::new();
    for record in records("employees.csv") {
        let Record::Employee(employee) = record else {
            panic!("{record:?}");
        };
        *roles.entry(employee.role).or_insert(0) += 1;
    }
    let expected = [
        (Role::Cashier, 4),
        (Role::Supervisor, 2),
        (Role::Manager, 2),
    ];
    assert_eq!(roles, BTreeMap::from(expected));
    let mut tiers = BTreeMap::new();
    let mut known = Vec::new();
    for record in records("customers.csv") {
        let Record::Customer(customer) = record else {
            panic!("{record:?}");
        };
        assert!(customer.phone.unwrap().contains("555-01"));
        *tiers.entry(customer.tier).or_insert(0) += 1;
        known.extend((!customer.detail.is_empty()).then_some(customer.detail));
    }
    let expected = [(Tier::Basic, 129), (Tier::Silver, 50), (Tier::Gold, 26)];
    assert_eq!(tiers, BTreeMap::from(expected));
    let has = |predicate: fn(&CustomerDetail) -> bool| known.iter().any(predicate);
    assert!(has(|detail| detail.on_account) && has(|detail| detail.employee));
    assert!(has(|detail| !detail.contracts.is_empty()) && has(|detail| !detail.groups.is_empty()));
    let [before, after] = ["2025-06-30", "2025-07-01"].map(|day| {
        known
            .iter()
            .filter_map(|detail| detail.exemption_valid_on(day))
            .count()
    });
    assert_eq!((before, after), (2, 1), "one certificate has expired");
}

#[test]
fn settings_parse() {
    let settings: Settings = toml::from_str(&file("settings.toml")).unwrap();
    assert_eq!(settings.currency, Currency::USD);
    assert_eq!(settings.time_zone, "America/New_York");
    assert_eq!(settings.embedded_codes, EmbeddedLayout::defaults());
    assert!(!settings.store_name.is_empty() && !settings.address.is_empty());
}

#[test]
fn every_suggested_scan_finds_its_item() {
    let items = items();
    let mut by_code = BTreeMap::new();
    for item in &items {
        by_code.insert(ItemCode::Internal(item.id.0.clone()), &item.id);
        for code in &item.codes {
            by_code.insert(code.clone(), &item.id);
        }
    }
    let text = file("what-to-scan.csv");
    let mut rows = csv::Reader::from_reader(text.as_bytes());
    let mut examples = 0;
    for row in rows.records() {
        let row = row.unwrap();
        let scan = &row[0];
        let internal = ItemCode::internal(scan);
        let code = if by_code.contains_key(&internal) {
            internal
        } else {
            scanned(scan)
        };
        assert_eq!(
            by_code.get(&code).map(|id| id.0.as_str()),
            Some(&row[1]),
            "{scan}"
        );
        examples += 1;
    }
    assert_eq!(examples, 25);
}
