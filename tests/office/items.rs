//! The Items pages of both hosts. Prices are checked at a register that does not serve the pages.

use std::time::Instant;

use testkit::browser::Browser;

use super::fixture::{expect_price, hq_link, lane_link, start_office};
use crate::common::*;

const BARCODE: &str = "4006381333931";
const AVOCADO: &str = "/items/view?id=10003";

/// Waits until a register charges `expected` for a code, or refuses it if that is `None`.
type PriceProbe<'a> = &'a dyn Fn(&str, Option<i64>);

fn edit_prices(browser: &Browser, charges: PriceProbe<'_>) {
    browser.expect_at("/items?q=4046", "Avocado, small");
    browser.fill("q", "small avoc");
    browser.wait_until("location.search.includes('avoc')");
    browser.click("change the price of Avocado, small");
    browser.enter("New price", "1.2x");
    browser.expect("Enter a price above zero");
    assert_eq!(browser.value("New price"), "1.2x");
    browser.press("Escape");
    browser.wait_until("document.activeElement.matches('.price-link')");
    browser.press("Enter");
    browser.enter("New price", "1.29");
    browser.expect("changes from 0.99 to 1.29");
    browser.click("Go back");
    assert_eq!(browser.value("New price"), "1.29");
    browser.click("css:#price-editor button.go");
    browser.click("Save anyway");
    charges("4046", Some(129));
    browser.click("Undo");
    charges("4046", Some(99));

    browser.click("change the price of Avocado, small");
    browser.fill("New price", "1.09");
    browser.click("Pick a date");
    let day = browser.read("new Date(Date.now() + 5 * 864e5).toISOString().slice(0, 10)");
    browser.fill("Start date", &day);
    browser.click("Save").expect("will be $1.09");
    browser.expect_at(AVOCADO, "1.09 from");
    charges("4046", Some(99));
    browser.click("Cancel for 1 item");
    browser.wait_until("!document.body.innerText.includes('1.09 from')");
    browser.expect_at(AVOCADO, "0.99 1.29");
}

fn add_and_change_in_bulk(browser: &Browser, charges: PriceProbe<'_>, at_head_office: bool) {
    browser.open("/items/departments");
    browser.fill("Name", "Pens");
    browser.click("Save");
    browser.open("/items/new?code=4011");
    browser.submit(
        &[
            ("Name", "<b>Marker"),
            ("Price", "3.49"),
            ("Department", "Pens"),
        ],
        "Save",
    );
    browser.expect("already belongs to Bananas");
    browser.fill("Barcodes", BARCODE);
    browser.click("Save").expect("Saved <b>Marker");
    charges(BARCODE, Some(349));

    browser.open("/items?department=pens");
    browser.click("Bulk change");
    browser.fill("How much", "10");
    browser.fill("Price ending", "99");
    browser.click("Preview").expect("3.49 3.99");
    browser.click("Change 1 item");
    charges(BARCODE, Some(399));

    browser.open("/items/bulk?q=mark&change=sale&value=25");
    browser.expect("only part of a word matches the search: 1");
    browser.open("/items/bulk?q=marker&change=sale&value=25");
    browser.expect("Pens 1 3.99 2.99");
    browser.click("Change 1 item").expect("25% off");
    browser.click("Undo");

    browser.open("/items/tiles");
    browser.fill("item", "<b>mark");
    browser.click("<b>Marker");
    browser.click("Add tile").expect("3.99 <b>Marker");

    browser.open(&format!("/items?q=(01)0{BARCODE}(10)LOT7"));
    browser.click("css:.item a");
    browser.click("Archive");
    charges(BARCODE, None);
    browser.click("Undo");
    if at_head_office {
        browser.expect("go back on sale: 1");
        browser.click("Save anyway");
    }
    charges(BARCODE, Some(399));
}

fn create_variants(browser: &Browser, charges: PriceProbe<'_>) {
    browser.open("/items/product");
    browser.submit(
        &[
            ("Name", "Cardigan"),
            ("Price", "49"),
            ("Values of option 1", "Red, Blue"),
            ("Values of option 2", "S, L"),
        ],
        "Save",
    );
    browser.expect("Cardigan, Blue, L");

    browser.click("css:.item a");
    browser.click("Add variant");
    browser.fill("Values of option 2", "S, M");
    browser.click("Save").expect("Keep L in the list");
    browser.fill("Values of option 2", "S, L, M");
    browser.click("Save").expect("Cardigan, Blue, M");
    browser.expect("of 6");

    browser.click("css:.item a");
    browser
        .click("Edit all variants")
        .expect("Red S M L Blue S M L");
    browser.submit(&[("New price for all", "52"), ("M", "55")], "Save");
    browser.expect("Saved Cardigan");

    // A scanner's Enter moves from S to M.
    browser.click("Barcodes");
    browser.enter("S", "96385074");
    browser.call("Input.insertText", json!({ "text": "96385074" }));
    browser
        .click("Save")
        .expect("already belongs to Cardigan, Red, S");
    browser.submit(&[("M", "55123457")], "Save");
    charges("96385074", Some(5200));
    charges("55123457", Some(5500));

    browser.click("Names");
    browser.submit(&[("Red", "blue")], "Save");
    browser.expect("Two variants would be called");
    browser.submit(&[("Red", "Wine")], "Save");
    browser.expect("Saved Cardigan");
    browser.expect_at("/items?q=96385074", "Cardigan, Wine, S");
    browser.expect_at("/items?q=cardigan", "of 6");
}

fn import_and_export(browser: &Browser, charges: PriceProbe<'_>) {
    browser.open("/items/import?purpose=items");
    browser.upload("export.csv", browser.fetch("/items/export").1.as_bytes());
    browser.expect("Skipped rows 0");
    browser.expect("Changed 0");
    // Head office may repeat a value, in order to overrule a store's own edit.
    if !browser.text().contains("All stores") {
        browser.expect("Nothing would change");
    }
    browser.upload(
        "prices.csv",
        b"sku,shelf,min_stock\n10003,1.19,12\n10001,cheap,\n",
    );
    browser.fill("2. shelf", "Price");
    browser.expect("Price: 1.19");
    browser.expect("The price is not understood");
    browser
        .click("Import these changes")
        .expect("0 new, 1 changed");
    charges("4046", Some(119));
    browser.expect_at(AVOCADO, "Minimum stock 12");
}

fn edit_while_the_price_changes(browser: &Browser, charges: PriceProbe<'_>) {
    browser.click("Edit item");
    browser.fill("Minimum stock", "7");
    browser.fill("Cost", "0.50");
    browser.post(
        "/items/price?id=10003",
        &[("price", "2.00"), ("_confirmed", "yes")],
    );
    charges("4046", Some(200));
    browser.click("Save").expect("Minimum stock 7");
    assert_eq!(browser.value("New price"), "2.00");
}

fn add_photo(browser: &Browser) {
    browser.upload("fake.jpg", b"<script>");
    browser.expect("This file cannot be used");
    browser.upload(
        "dot.gif",
        b"GIF89a\x01\0\x01\0\x80\0\0\xff\0\0\0\0\0,\0\0\0\0\x01\0\x01\0\0\x02\x02D\x01\0;",
    );
    browser.click("Remove photo").expect("Add photo");
    browser.click("Undo").expect("Change photo");
}

fn manage_items(at_head_office: bool) {
    let Some(browser) = Browser::start() else {
        return;
    };
    let store = block_on(start_office(
        if at_head_office { 1 } else { 2 },
        at_head_office,
    ));
    block_on(store.wait_uploaded());
    let register = &store.lanes[0];
    let charges = |code: &str, price| block_on(expect_price(register, code, price));
    browser.open(
        &store
            .lanes
            .get(1)
            .map_or_else(|| hq_link(&store), lane_link),
    );
    edit_prices(&browser, &charges);
    add_and_change_in_bulk(&browser, &charges, at_head_office);
    create_variants(&browser, &charges);
    import_and_export(&browser, &charges);
    edit_while_the_price_changes(&browser, &charges);
    add_photo(&browser);
    browser.open(&lane_link(register));
    // The photo's removal may reach this register between the page and its image.
    let started = Instant::now();
    loop {
        browser.expect_at(AVOCADO, "Change photo");
        browser.wait_until("document.querySelector('.photo')?.complete !== false");
        if browser.eval("document.querySelector('.photo')?.naturalWidth") == 256 {
            break;
        }
        assert!(started.elapsed() < TIMEOUT, "the photo does not load");
    }
    let id: catalog::ItemId = block_on(register.view()).store.tag().id("10003");
    browser.expect_at(&format!("/items?q=4046&edit={id}"), "75.0%");
    browser.fill("New price", "2.50");
    browser.expect("80.0% was 75.0%");
}

#[test]
#[ignore = "needs Chromium; run with --include-ignored"]
fn an_owner_manages_items_in_the_store() {
    manage_items(false);
}

#[test]
#[ignore = "needs Chromium; run with --include-ignored"]
fn an_owner_manages_items_from_head_office() {
    manage_items(true);
}
