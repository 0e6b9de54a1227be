//! An owner moves in from another system's files through the browser alone, and later joins a chain.

use std::sync::Arc;

use backup::{FolderBlobs, RecoveryKey, Vault};
use testkit::browser::Browser;

use super::fixture::{approve, expect_price, hq_link, lane_link, start_office};
use crate::common::*;

const BARCODE: &str = "4006381333931";

/// The columns are those of a Square export with two locations.
const ITEMS: &str = "Token,Item Name,Variation Name,SKU,GTIN,Category,Price,Current Quantity Shop,Current Quantity Attic\n\
    ,Linen shirt,S,LS-S,,Shirts,45.00,3,9\n\
    ,Linen shirt,M,LS-M,,Shirts,45.00,2,9\n\
    ,Gin,Regular,GIN,4006381333931,Liquor,20.00,6,9\n";

fn upload(browser: &Browser, purpose: &str, file: &str) {
    browser.open(&format!("/items/import?purpose={purpose}"));
    browser.upload("export.csv", file.as_bytes());
}

fn expect_stock(browser: &Browser, number: &str, pieces: u32) {
    let csv = || browser.fetch("/stock?csv=stock").1;
    let is_expected = |row: &str| row.starts_with(number) && row.contains(&format!(",{pieces},"));

    let found = poll_blocking(TIMEOUT, || csv().lines().any(is_expected).then_some(()));
    assert!(found.is_some(), "no {pieces} of {number} in {}", csv());
}

fn bring_files(browser: &Browser, lane: &Lane) {
    upload(browser, "items", ITEMS);
    browser.expect("several locations");
    browser.fill("Location", "Shop");
    browser.click("Import these changes").expect("3 new");
    block_on(expect_price(lane, BARCODE, Some(2000)));
    expect_stock(browser, "LS-S", 3);

    upload(
        browser,
        "customers",
        "Reference ID,First Name,Last Name,Email Address\n7700,Ida,Lind,ida@example.com\n",
    );
    browser.click("Import these changes").expect("Ida Lind");

    upload(
        browser,
        "gift-cards",
        "Gift card number,Balance\n7783320011223344,25.00\n",
    );
    browser.click("Import these changes").expect("worth $25.00");
    approve(browser, lane, &[]);
    browser.expect_at("/accounting/liabilities", "25.00");
}

fn recall_an_item(browser: &Browser, lane: &Lane) {
    for (lots, shown, price) in [("*", "All lots", None), ("", "Recall lifted", Some(2000))] {
        let file = format!("item_id,recalled_lots,reason\n{BARCODE},{lots},Glass\n");
        upload(browser, "recalls", &file);
        browser.expect("Gin");
        browser.expect(shown);

        browser.click("Import these changes");
        if lots.is_empty() {
            browser.expect("lifts a recall of Gin (Glass)");
            browser.click("Save anyway");
        }
        block_on(expect_price(lane, BARCODE, price));
    }
}

fn undo_a_deposit(browser: &Browser) {
    upload(browser, "items", "item_id,deposit\nGIN,0.10\n");
    browser.click("Import these changes").expect("1 changed");

    browser.click("Undo").expect("Gin goes from");
    browser.click("Save anyway").expect("The change was undone");
    assert_lacks!(browser.fetch("/items/export?q=gin").1, "0.10");
}

fn rename_a_department(browser: &Browser) {
    browser.open("/items/departments?id=liquor");
    browser.submit(&[("Name", "Spirits")], "Save");
    browser.open("/items/category?id=liquor");
    browser.submit(&[("Minimum age", "21")], "Save");
    browser.expect("For example, Gin goes from");

    // An answer to other questions than the current ones saves nothing.
    browser.read("document.querySelector('[name=_confirmed]').value = 'earlier'");
    browser.click("Save anyway");
    browser.wait_until("document.querySelector('[name=_confirmed]')?.value === 'yes'");
    browser.expect("For example, Gin goes from");
    browser.click("Save anyway");
    browser.expect_at("/items/departments", "Spirits");
    browser.expect("21");

    upload(
        browser,
        "items",
        "SKU,Name,Category,Price\nRUM,Rum,Spirits,18.00\n",
    );
    browser.click("Import these changes").expect("1 new");
    assert_contains!(
        browser
            .fetch("/items/export?q=rum")
            .1
            .lines()
            .find(|it| it.starts_with("RUM"))
            .expect("a row"),
        ",21,"
    );

    upload(
        browser,
        "items",
        "item_id,department,age_min\nLS-M,Spirits,\n",
    );
    browser
        .click("Import these changes")
        .expect("which their new category does not have");
    upload(browser, "items", "item_id,department\nLS-M,Spirits\n");
    browser
        .click("Import these changes")
        .expect("changes with their category");

    upload(browser, "items", "item_id,age_min\nRUM,\n");
    browser.click("Import these changes").click("Save anyway");
    browser.expect_at(
        "/items/category?id=liquor",
        "lack some of these defaults: 1, such as Rum",
    );
    browser.click("Apply to all items").expect("Rum goes from");
    browser.click("Save anyway").expect("Saved Spirits");
    assert!(
        !browser
            .fetch("/items/category?id=liquor")
            .1
            .contains("Apply to all items")
    );
}

/// Enters a delivery and a count in the grid, and finishes them in the other order.
fn receive_after_a_count(browser: &Browser) {
    let fill = |tab: &str, quantity: &str| {
        browser.expect_at("/items?q=LS-S", "Linen shirt");
        browser.click("css:.item a");
        browser.click("Edit all variants").click(tab);
        browser.submit(&[("S", quantity)], "Continue");
        browser.expect("Check the quantities");
        browser.url()
    };

    let delivery = fill("Delivery", "2");
    fill("Count", "5");
    browser
        .click("Review count")
        .click("Update stock")
        .expect("Stock was updated");
    expect_stock(browser, "LS-S", 5);

    browser.open(&delivery);
    browser
        .click("Add to stock")
        .expect("counted after they were entered");
    browser.click("Save anyway").expect("Stock was updated");
    expect_stock(browser, "LS-S", 7);

    fill("Delivery", "2");
    browser
        .click("Add to stock")
        .expect("have already been added to stock");
    browser.click("Go back").click("Discard");
    expect_stock(browser, "LS-S", 7);
}

fn back_up_a_photo(browser: &Browser, store: &Store) {
    let lane = &store.lanes[0];
    browser.expect_at("/items?q=GIN", "Gin");
    browser.click("css:.item a");
    browser.upload(
        "dot.gif",
        b"GIF89a\x01\0\x01\0\x80\0\0\xff\0\0\0\0\0,\0\0\0\0\x01\0\x01\0\0\x02\x02D\x01\0;",
    );
    browser.expect("Change photo");

    let drive = store.path("usb");
    let key = success(run_as_manager(lane, "backup", &["--show-key"]))["recovery_key"].take();
    let key: RecoveryKey = serde_json::from_value(key).expect("a key");
    success(run_as_manager(lane, "backup", &["--to", path_str(&drive)]));

    let vault = Vault::new(
        Arc::new(FolderBlobs::open(&drive, &key).expect("a vault")),
        &key,
    );
    let generation = vault.list().expect("a list").generations.remove(0);
    let [address] = generation.segments[..] else {
        panic!("the backup has one file beside its rows")
    };
    let file = vault
        .segment(&address)
        .expect("it is readable")
        .expect("it is there");
    assert!(file.starts_with(b"\xff\xd8"), "the photo is a JPEG");
}

/// Lets head office publish an item with a tax whose rate it leaves to each store.
fn report_a_stores_own_item(browser: &Browser, lane: &Lane, chain: &Store) {
    upload(
        browser,
        "items",
        "SKU,Name,Price,Brand,Department\nHAT,Straw hat,30.00,Alder,Millinery\n",
    );
    browser.click("Import these changes").expect("1 new");
    block_on(expect_price(lane, "HAT", Some(3000)));
    block_on(lane.complete_sale("scan HAT / cash"));

    browser.open(&hq_link(chain));
    browser.expect_at("/reports?by=item&group=brand", "Alder 1");
    browser.expect_at("/reports?by=item&group=category", "Millinery 1");
}

fn enter_a_missing_tax(browser: &Browser, lane: &Lane, chain: &Store) {
    browser.open(&hq_link(chain));
    upload(
        browser,
        "items",
        "item_id,description,price,tax\nCG,Cigar,10.00,tobacco\n",
    );
    browser
        .click("Import these changes")
        .expect("some stores lack");
    browser.click("Save anyway").expect("Published");

    browser.open(&lane_link(lane));
    browser.expect_at("/attention", "Cigar cannot be sold");
    browser.expect_at("/settings/edit?group=taxes", "Enter its rate");
    browser.click("“tobacco”, for items such as Cigar");
    browser.submit(&[("Name", "Cigar duty"), ("Rate (%)", "30")], "Save");
    browser.expect("Cigar duty");

    block_on(lane.complete_sale("scan CG / cash"));
    browser.expect_at("/settings/tax?id=tobacco", "Cigar duty");
}

#[test]
#[ignore = "needs Chromium; run with --include-ignored"]
fn an_owner_moves_in_and_joins_a_chain() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let store = block_on(start_office(1, false));
    let lane = &store.lanes[0];
    browser.open(&lane_link(lane));

    bring_files(&browser, lane);
    recall_an_item(&browser, lane);
    undo_a_deposit(&browser);
    rename_a_department(&browser);
    receive_after_a_count(&browser);
    back_up_a_photo(&browser, &store);
    block_on(async {
        lane.sign_in_as(Role::Manager).await;
        lane.complete_sale("scan LS-S / cash").await;
    });

    upload(&browser, "items", "item_id,min_stock\nGIN,2\n");
    browser.click("Import these changes").expect("1 changed");
    let undo = browser.read("document.querySelector('#toasts form').action");

    let chain = block_on(start_office(1, true));
    browser.open(&hq_link(&chain));
    upload(
        &browser,
        "items",
        &format!(
            "SKU,Name,Price,GTIN\n500,London gin,22.00,{BARCODE}\nLS-S,\"Linen shirt, S\",45.00,\n"
        ),
    );
    browser.click("Import these changes").expect("Published");

    let code = block_on(chain.enrollment_code(&[]));
    browser.open(&lane_link(lane));
    browser.open("/lanes/head-office");
    browser.submit(&[("Enrollment code", &code)], "Connect");
    browser.expect("the chain's London gin (22.00)");
    block_on(expect_price(lane, BARCODE, Some(2000)));
    browser
        .click("Join the chain")
        .expect("prices and staff: http");
    approve(&browser, lane, &[]);
    browser.expect("connected to head office");

    block_on(expect_price(lane, BARCODE, Some(2200)));
    block_on(expect_price(lane, "LS-M", Some(4500)));
    browser.open(&lane_link(lane));
    expect_stock(&browser, "500", 6);
    assert_contains!(browser.post(&undo, &[]).1, "has been merged into");

    block_on(lane.complete_sale("scan LS-S / cash"));
    browser.expect_at("/reports?by=item", "Linen shirt, S 2");

    report_a_stores_own_item(&browser, lane, &chain);
    enter_a_missing_tax(&browser, lane, &chain);
}

#[test]
#[ignore = "needs Chromium; run with --include-ignored"]
fn a_chain_without_stores_has_the_currency_of_its_country() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let mut chain = block_on(start_office(1, false));
    block_on(chain.start_hq());

    browser.open(&hq_link(&chain));
    browser.open("/settings/edit?group=store");
    browser.fill("Country", "United Kingdom");
    browser.click("Save").expect("Published");

    upload(&browser, "items", "SKU,Name,Price\n500,London gin,22.00\n");
    browser.click("Import these changes").expect("Published");
    browser.expect_at("/items/view?id=500", "£22.00");
}
