//! Tests for reference data: price book versions, pinned prices and item codes.

use catalog::{
    BookVersion, Customer, Department, ItemCode, ItemId, PromotionRecord, Recall, Record,
    Reference, Settings, Tier,
};
use itertools::Itertools;
use ledger::{Edit, ExceptionKind, PRICES_KEPT, StoreView};
use money::{Currency, Money, Rate};

use crate::common::{price_at, priced, settings, stored_item};
use crate::fixtures::{TestStore, employee, item, tax, usd};

fn fixture() -> TestStore {
    TestStore::with_lanes("a")
}

pub fn promotion(id: &str, name: &str) -> Record {
    let text = format!("[[promotion]]\nid = '{id}'\nname = '{name}'");
    Record::Promotion(PromotionRecord::new(id, &text))
}

/// Returns the names of the promotions at a version, in order of id.
pub fn promotion_names(view: &StoreView<'_>, version: BookVersion) -> String {
    let file = view.promotions_at(version).unwrap().unwrap_or_default();
    let records = PromotionRecord::split(&file).unwrap();
    records.iter().map(PromotionRecord::name).join(" ")
}

#[test]
fn each_change_creates_one_version() {
    let mut fixture = fixture();
    assert_eq!(fixture.view().version(), BookVersion(0));
    let first = fixture.change_records(vec![]);
    let records = vec![priced("1", 100), priced("2", 100), priced("1", 110)];
    let second = fixture.change_records(records);
    assert!(BookVersion(0) < first && first < second);
    assert_eq!(fixture.view().version(), second);
    assert_eq!(
        fixture.view().item_count().unwrap(),
        2,
        "an item counts once"
    );
    assert_eq!(stored_item(&fixture, "1").price, usd(110));
}

#[test]
fn the_store_name_defaults_to_the_name_at_creation() {
    let mut fixture = fixture();
    let named = |fixture: &TestStore| fixture.view().settings().store_name.clone();
    assert_eq!(named(&fixture), "Corner shop");
    for (name, shown) in [
        ("Corner Shop, Mill Lane", "Corner Shop, Mill Lane"),
        ("", "Corner shop"),
    ] {
        fixture.change_records(vec![settings(|it| it.store_name = name.to_owned())]);
        assert_eq!(named(&fixture), shown);
    }
}

#[test]
fn each_kind_of_record_can_be_read_and_replaced() {
    let mut fixture = fixture();
    for (name, rate, tier) in [("Old", 5, Tier::Basic), ("New", 8, Tier::Gold)] {
        let department = Department {
            id: "grocery".into(),
            name: name.to_owned(),
        };
        let tax = tax("standard", name, Rate::from_percent(rate));
        let customer = Customer {
            id: "700".into(),
            name: name.to_owned(),
            tier,
            phone: None,
            detail: Default::default(),
        };
        let settings = Settings {
            store_name: name.to_owned(),
            ..Settings::default()
        };
        fixture.change_records(vec![
            Record::Department(department.clone()),
            Record::Tax(tax.clone()),
            Record::Employee(employee("101")),
            Record::Customer(customer.clone()),
            Record::Settings(settings.clone()),
        ]);
        let view = fixture.view();
        assert_eq!(view.department(&department.id), Some(department.clone()));
        assert_eq!(view.departments().unwrap(), [department]);
        assert_eq!(view.tax(&tax.id), Some(tax));
        assert_eq!(view.employee(&"101".into()), Some(employee("101")));
        assert_eq!(view.customer(&customer.id), Some(customer));
        assert_eq!(*view.settings(), settings);
        view.check_read_errors().unwrap();
    }
    let view = fixture.view();
    assert_eq!(view.item(&ItemId::from("nothing")), None);
    assert_eq!(view.customer(&"nobody".into()), None);
    view.check_read_errors().unwrap();
}

#[test]
fn a_cart_keeps_the_price_of_its_version() {
    let mut fixture = fixture();
    let empty = fixture.change_records(vec![]);
    let prices = [100, 100, 120, 90];
    let versions = prices.map(|minor| fixture.change_records(vec![priced("1", minor)]));
    assert_eq!(
        versions.map(|version| price_at(&fixture, "1", version)),
        prices.map(usd)
    );
    assert_eq!(price_at(&fixture, "1", empty), usd(100));
    assert_eq!(price_at(&fixture, "1", BookVersion(u64::MAX)), usd(90));
}

#[test]
fn only_the_last_prices_are_kept() {
    let mut fixture = fixture();
    let change = |minor| (minor, fixture.change_records(vec![priced("1", minor)]));
    for (minor, version) in Vec::from_iter((1..=20).map(change)) {
        // A cart older than the retained history gets the oldest known price.
        assert_eq!(
            price_at(&fixture, "1", version),
            usd(minor.max(21 - PRICES_KEPT as i64))
        );
    }
}

/// Imports items in order, then checks which item each code resolves to and how many codes moved to another
/// item. In `imports`, `1:4011,4012` means item 1 with the codes 4011 and 4012.
fn check_codes(imports: &str, expected: &str, moved: usize) {
    let mut fixture = fixture();
    for import in imports.split_whitespace() {
        let (id, codes) = import.split_once(':').unwrap();
        let codes: Vec<&str> = codes.split(',').filter(|code| !code.is_empty()).collect();
        fixture.change_records(vec![Record::Item(item(id, 100, &codes))]);
    }
    for found in expected.split_whitespace() {
        let (code, id) = found.split_once('=').unwrap();
        let code = match code.strip_prefix('#') {
            Some(number) => ItemCode::Internal(number.to_owned()),
            None => ItemCode::parse(code).unwrap(),
        };
        let got = fixture.view().item_by_code(&code);
        let got = got.map_or("-".to_owned(), |item| item.id.0);
        assert_eq!(got, id, "{found} after {imports}");
    }
    let exceptions = fixture.exceptions();
    assert!(exceptions.iter().all(|e| e.0 == ExceptionKind::CodeMoved));
    assert_eq!(exceptions.len(), moved, "{imports}");
}

#[test]
fn codes_resolve_to_their_items() {
    check_codes("1:4011", "4011=1 #1=1 4012=- #2=-", 0);
    check_codes("1:4011,4012,4006381333931", "4006381333931=1 4012=1", 0);
    // A removed code resolves to nothing, but an item's own id always resolves to it.
    check_codes("1:4011,4012 1:4012", "4011=- 4012=1 #1=1", 0);
    check_codes("1:4011 1:", "4011=- #1=1", 0);
    check_codes("1:4011 1:4011", "4011=1", 0);
    // If two items claim a code, the newer one gets it and an exception is raised.
    check_codes("1:4011 2:4011", "4011=2 #1=1 #2=2", 1);
    check_codes("1:4011 2:4011 1:4011", "4011=1", 2);
    // Removing the code from the old item later does not affect the new item.
    check_codes("1:4011 2:4011 1:", "4011=2", 1);
    // No exception is raised if the code is removed before it is reassigned.
    check_codes("1:4011 1: 2:4011", "4011=2", 0);
}

#[test]
fn promotions_are_kept_for_carts_that_pinned_them() {
    let mut fixture = fixture();
    assert_eq!(fixture.view().promotions_at(BookVersion(9)).unwrap(), None);
    let change = |n| fixture.change_records(vec![promotion("p", &format!("file {n}"))]);
    for (n, version) in (1..).zip(Vec::from_iter((1..=20).map(change))) {
        assert_eq!(
            promotion_names(&fixture.view(), version),
            format!("file {}", i32::max(n, 5)),
            "sixteen are kept"
        );
    }
}

#[test]
fn a_promotion_file_applies_until_it_is_replaced() {
    let mut fixture = fixture();
    let files = [None, Some("first"), None, Some("second")];
    let versions = files.map(|file| {
        let own = fixture.view().own_promotions().unwrap();
        let file = file.and_then(|id| {
            catalog::PromotionRecord::expand(&format!("[[promotion]]\nid = '{id}'"), &own)
        });
        fixture.change_records(file.into_iter().flatten().map(Record::Promotion).collect())
    });
    let found = versions.map(|version| promotion_names(&fixture.view(), version));
    assert_eq!(found, ["", "first", "first", "second"]);
}

#[test]
fn a_store_has_one_currency() {
    let euros = || {
        let mut item = item("2", 0, &[]);
        item.price = Money::from_minor(100, Currency::EUR);
        Record::Item(item)
    };
    let deposit = || {
        let mut item = item("3", 100, &[]);
        item.deposit = Some(Money::from_minor(25, Currency::EUR));
        Record::Item(item)
    };
    let currency = |currency| settings(|it| it.currency = currency);
    let check = |before, records, refused: Option<&str>| {
        let mut fixture = fixture();
        let before = fixture.change_records(before);
        let outcome = fixture.edit(0, Edit::new("test", records));
        match (&outcome, refused) {
            (Ok(_), None) => {}
            (Err(reason), Some(part)) => {
                assert!(reason.contains(part), "{reason}");
                assert_eq!(fixture.view().version(), before, "nothing was changed");
            }
            _ => panic!("{outcome:?}"),
        }
    };
    let dollars = || priced("1", 100);
    check(vec![], vec![dollars()], None);
    check(
        vec![],
        vec![dollars(), euros()],
        Some("Item 2 is priced in EUR"),
    );
    check(
        vec![],
        vec![deposit()],
        Some("Item 3 cannot be used: it has amounts in both USD and EUR"),
    );
    check(vec![], vec![currency(Currency::EUR), euros()], None);
    check(
        vec![currency(Currency::EUR)],
        vec![dollars()],
        Some("currency is EUR"),
    );
    check(vec![dollars()], vec![currency(Currency::USD)], None);
    check(
        vec![dollars()],
        vec![currency(Currency::EUR)],
        Some("only before the first item"),
    );
}

#[test]
fn the_catalog_is_read_page_by_page() {
    let mut fixture = fixture();
    let records = (0..10).map(|n| priced(&format!("{n}"), 100));
    fixture.change_records(records.collect());
    let mut pages = Vec::new();
    let mut after: Option<ItemId> = None;
    loop {
        let page = fixture.view().items_after(after.as_ref(), 4).unwrap();
        let Some(last) = page.last() else { break };
        after = Some(last.id.clone());
        pages.push(page.iter().map(|item| &item.id.0).join(""));
    }
    assert_eq!(pages, ["0123", "4567", "89"]);
}

#[test]
fn recalls_can_be_issued_and_lifted() {
    let mut fixture = fixture();
    let recall = |all_lots: bool, lots: &[&str]| {
        Record::Recall(Recall {
            item: "1".into(),
            all_lots,
            lots: lots.iter().map(|lot| (*lot).to_owned()).collect(),
            reason: "glass".to_owned(),
            issuer: catalog::RecallIssuer::Store,
        })
    };
    let mut check = |record, lot, expected| {
        fixture.change_records(vec![record]);
        let found = fixture
            .view()
            .recall(&"1".into(), catalog::RecallIssuer::Store);
        assert_eq!(found.map(|recall| recall.covers_lot(lot)), expected);
    };
    check(recall(false, &["L7"]), Some("L7"), Some(true));
    check(recall(false, &["L7"]), Some("L8"), Some(false));
    check(recall(false, &["L7"]), None, Some(false));
    check(recall(true, &[]), None, Some(true));
    check(recall(false, &[]), None, None);
}
