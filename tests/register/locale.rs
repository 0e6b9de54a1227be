//! Dates, times, amounts and explanations follow the store's locale.

use catalog::Language;

use super::driver::TestStore;
use crate::common::*;

const ITEMS: &str =
    "item_id,description,price,tax,age_min\nTV,Television,1850.88,none,\nGIN,Gin,20,none,21\n";

#[test]
fn a_us_store_shows_and_prints_us_formats() {
    let (store, devices) = TestStore::start_with_devices(1);
    store.import("items", ITEMS);
    store.import("promotions", "schema = 1\npromotion = []");
    let mut window = store.window(1);
    window.sign_in(Role::Cashier).scan("GIN");
    let today = window.view().now.to_civil();
    window.wait_for(&format!(
        "{}/{}",
        today.strftime("%m/%d"),
        today.year() - 21
    ));
    window.scan("12262000").scan("TV").wait_for("$1,870.88");
    assert!(
        window.sees(" AM") || window.sees(" PM"),
        "{}",
        window.text()
    );
    window.type_text("1,900").key("F12").wait_for("$29.12");
    let receipt = devices.wait_for_printout("1,870.88");
    assert_contains!(receipt, &today.strftime("%m/%d/%Y").to_string());
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_german_store_explains_prices_in_german() {
    let store = TestStore::start(1);
    store.change_settings(|settings| {
        settings.language = Language::German;
        settings.country = "DE".parse().ok();
    });
    let promotion = r#"id = "big", name = "Großeinkauf", total_steps = [{ spend = "5000.00", amount_off = "5.00" }]"#;
    store.import(
        "promotions",
        &format!("schema = 1\npromotion = [{{ {promotion} }}]"),
    );
    let mut window = store.window(1);
    window.sign_in(Role::Cashier).scan(ITEM);
    window.tap("Mehr").tap("Bonfunktionen").tap("Preisdetails");
    window.wait_for("Dafür fehlen noch 4.99");
}
