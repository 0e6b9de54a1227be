//! Purchase orders, from a supplier's price list to its invoice.

use testkit::browser::Browser;

use super::fixture::{hq_link, lane_link, start_office};
use super::stock::{add_line, assert_stock};
use crate::common::*;

const ITEMS: &str = "item_id,description,department,price,tax,cost,stock,min_stock,supplier,supplier_code,case_size\n\
                     K1,Zinc Kettle,Kitchen,30.00,none,10.00,1,8,Cloverlea,ZK-1,6\n\
                     M1,Zebra Mug,Kitchen,6.00,none,2.00,0,4,Cloverlea,ZM-2,\n";

fn place_order(browser: &Browser) {
    browser.expect_at("/stock/orders/new?supplier=Cloverlea", "Zinc Kettle");
    browser.click("css:main form[method=post] button.go");
    if browser.url().contains("/stock/sheet") {
        browser.click("Place order");
    }
    browser.expect("Zinc Kettle");
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn an_order_arrives_in_parts_and_its_invoice_corrects_the_cost() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let store = start_office(1, false).await;
    store.lanes[0].import("items", ITEMS).await;
    browser.open(&lane_link(&store.lanes[0]));

    browser.open("/items/import?purpose=supplier-prices&supplier=Cloverlea");
    browser.upload("list.csv", b"supplier_code,cost\nZK-1,11.00\n");
    browser.click("Import these changes");

    place_order(&browser);
    let order = browser.url();
    let (_, csv) = browser.fetch(&order.replace("/order?", "/order/csv?"));
    assert_contains!(
        csv,
        "ZK-1,,Zinc Kettle,12,each,2,6,11.00",
        "ZM-2,,Zebra Mug,4,each,,,2.00"
    );
    browser.expect_at("/stock/orders/new?supplier=Cloverlea&all=1", "12");

    browser.open(&order);
    browser.click("css:form[action*=receive] button");
    add_line(&browser, "K1", "6");
    browser.click("Add to stock").expect("Stock was updated.");
    browser.submit(
        &[("number", "R-7"), ("total", "72.00")],
        "css:form[action*=invoice] button",
    );
    browser.expect("$6.00");

    browser.click("css:a[href*=correct]");
    browser.fill("Unit cost", "12");
    browser.click("css:main button.go");
    browser.expect_at("/stock?q=zinc", "82.00");
    browser.expect_at(&order, "12 6 6");

    browser.click("css:form[action*=receive] button");
    browser.click("css:form[action*=fill] button");
    browser.click("Add to stock").expect("Stock was updated.");
    browser.expect_at(&order, "12 12 0");
    browser.expect_at("/stock/orders", "Received");
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn head_offices_order_that_two_disconnected_registers_receive_raises_an_exception() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let mut store = start_office(2, true).await;
    store.lanes[0].import("items", ITEMS).await;
    store.wait_uploaded().await;

    browser.open(&hq_link(&store));
    let id = store.lanes[0].view().await.store;
    let form = format!("/stock/orders/new?supplier=Cloverlea&scope=store:{id}");

    // Head office refuses orders until a heartbeat has told it the store's currency. The stock can arrive first.
    wait_until("head office accepts the order", async || {
        browser.expect_at(&form, "1 in stock");
        browser.click("css:main form[method=post] button.go");
        !browser.text().contains("has not reported its currency")
    })
    .await;
    assert_contains!(browser.url(), "/stock/order?");
    browser.expect("Zinc Kettle");

    for lane in &store.lanes {
        browser.open(&lane_link(lane));
        browser.expect_at("/stock/orders", "Cloverlea");
    }

    // Head office would pass each register's entries on to the other.
    store.hq_process().kill();
    for (awake, asleep) in [(0, 1), (1, 0)] {
        store.lanes[asleep].kill();
        store.lanes[awake].restart().await;
        browser.open(&lane_link(&store.lanes[awake]));
        browser.open("/stock/orders");
        browser.click("css:table a");
        browser.click("css:form[action*=receive] button");
        add_line(&browser, "K1", "6");
        browser.click("Add to stock").expect("Stock was updated.");
    }

    store.lanes[0].restart().await;
    browser.expect_at("/attention", "Zinc Kettle");
}

fn start_delivery(browser: &Browser, name: &str) {
    browser.open("/stock/receive");
    browser.fill("Supplier or delivery note", name);
    browser.click("Start");
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn a_delivery_keeps_its_lines_and_asks_before_it_is_free_or_counted_already() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let store = start_office(1, false).await;
    store.lanes[0].import("items", ITEMS).await;
    browser.open(&lane_link(&store.lanes[0]));

    start_delivery(&browser, "Samples");
    add_line(&browser, "K1", "2");
    browser.click("From a file");
    browser.upload("note.csv", b"item_id,stock,cost\nK1,1,10.00\nM1,3,0.00\n");
    browser.click("css:main form[method=post] button.go");
    browser.click("Add to stock").expect("Stock was updated.");
    assert_stock(&browser, "K1", "4", "40.00");

    start_delivery(&browser, "Paid");
    add_line(&browser, "M1", "5");
    browser.click("Add to stock").expect("received for free");

    start_delivery(&browser, "Late");
    add_line(&browser, "K1", "7");
    let today: model::BusinessDay = browser.value("day").parse().unwrap();
    browser.fill("day", &today.previous().to_string());
    browser
        .click("Add to stock")
        .expect("counted on or after that day");
    browser.click("Save anyway").expect("Stock was updated.");
    browser.expect_at("/stock/movements", "Late");

    let uncounted = "item_id,description,department,price,tax\nT1,Zinc Tray,Kitchen,9.00,none\n";
    store.lanes[0].import("items", uncounted).await;
    start_return(&browser, "In stock");
    add_line(&browser, "T1", "1");
    browser
        .click("Take out of stock")
        .expect("never received or counted");

    sign_in_and_sell(&store.lanes[0]).await;
    store.lanes[0].sell("T1").await;
    store.wait_replicated().await;
    start_delivery(&browser, "Sold already");
    add_line(&browser, "T1", "2");
    browser
        .click("Add to stock")
        .expect("have been sold, but never received");

    // The grid does not ask about single lines.
    start_return(&browser, "In stock");
    add_line(&browser, "K1", "1");
    browser.click("Enter in a grid");
    browser.submit(&[("Quantity", "60")], "Save");
    browser
        .click("Take out of stock")
        .expect("but the stock is only");
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn a_correction_reaches_the_lines_that_took_over_its_mistake() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let store = start_office(1, false).await;
    store.lanes[0].import("items", ITEMS).await;
    browser.open(&lane_link(&store.lanes[0]));

    start_delivery(&browser, "Mistyped");
    add_line(&browser, "K1", "2");
    browser.click("Enter in a grid");
    browser.submit(&[("Unit cost", "15")], "Save");
    browser.click("Add to stock").expect("Stock was updated.");
    let mistyped = browser.url();

    start_delivery(&browser, "Next");
    add_line(&browser, "K1", "3");
    browser.click("Add to stock").expect("Stock was updated.");
    start_return(&browser, "Already out of stock");
    add_line(&browser, "K1", "7");
    browser
        .click("Book the credit")
        .expect("The credit was booked.");
    browser.expect_at("/stock/movements", "105.00");

    for is_chosen in [false, true] {
        browser.open(&mistyped);
        browser.click("css:a[href*=correct]");
        browser.fill("Unit cost", "12");
        if is_chosen {
            browser.click("css:input[name=later]");
        }
        browser.click("Save correction");
        browser.expect(if is_chosen {
            "Lines corrected: 3"
        } else {
            "keep it: 2"
        });
    }
    assert_stock(&browser, "K1", "6", "70.00");
    browser.expect_at("/stock/movements", "84.00");
}

fn start_return(browser: &Browser, goods: &str) {
    browser.open("/stock/return");
    browser.click(goods).click("Start");
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn goods_that_have_left_stock_are_credited_without_leaving_it_again() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let store = start_office(1, false).await;
    store.lanes[0].import("items", ITEMS).await;
    browser.open(&lane_link(&store.lanes[0]));

    start_delivery(&browser, "Kettles");
    add_line(&browser, "K1", "3");
    browser.click("Add to stock").expect("Stock was updated.");

    start_return(&browser, "Already out of stock");
    add_line(&browser, "K1", "5");
    browser
        .click("Book the credit")
        .expect("The credit was booked.");
    start_return(&browser, "In stock");
    add_line(&browser, "K1", "1");
    browser
        .click("Take out of stock")
        .expect("Stock was updated.");

    assert_stock(&browser, "K1", "3", "30.00");
    browser.expect_at("/stock/movements", "50.00");
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn free_goods_change_neither_the_total_of_an_order_nor_the_cost_of_other_lines() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let store = start_office(1, false).await;
    store.lanes[0].import("items", ITEMS).await;
    browser.open(&lane_link(&store.lanes[0]));

    let add_free_mugs = || {
        browser.enter("code", "M1");
        browser.submit(&[("quantity", "4"), ("cost", "0")], "Add to list");
        browser.click("Save anyway").expect("Added 4 ×");
    };

    browser.expect_at("/stock/orders/new?supplier=Cloverlea", "Zinc Kettle");
    browser.click("css:main form[method=post] button.go");
    add_free_mugs();
    browser.click("Place order").expect("Zebra Mug");
    let (_, csv) = browser.fetch(&browser.url().replace("/order?", "/order/csv?"));
    assert_contains!(csv, "Zebra Mug,8,each,,,1.00");

    start_delivery(&browser, "Mixed");
    add_free_mugs();
    add_line(&browser, "M1", "6");
    browser.click("Add to stock").expect("Stock was updated.");
    assert_stock(&browser, "M1", "10", "12.00");
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn a_new_suppliers_price_list_drops_the_old_code_and_case() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let store = start_office(1, false).await;
    let items = "item_id,gtin,description,department,price,tax,min_stock,supplier,supplier_code,case_size\n\
                 K1,4006381333931,Zinc Kettle,Kitchen,30.00,none,8,Acme,A-1,6\n\
                 M1,,Zebra Mug,Kitchen,6.00,none,,Cloverlea,,\n";
    store.lanes[0].import("items", items).await;
    browser.open(&lane_link(&store.lanes[0]));

    browser.open("/items/import?purpose=supplier-prices&supplier=Cloverlea");
    browser.upload("list.csv", b"gtin,cost\n4006381333931,11.00\n");
    browser.click("Import these changes");

    place_order(&browser);
    let (_, csv) = browser.fetch(&browser.url().replace("/order?", "/order/csv?"));
    assert_contains!(csv, "Zinc Kettle,8,each,,,11.00");
    assert!(!csv.contains(",A-1,"), "{csv}");
}
