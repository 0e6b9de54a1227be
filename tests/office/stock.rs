//! Stock, Scan, Needs attention and Accounting, in a store and at head office.

use std::time::{Duration, Instant};

use testkit::browser::Browser;

use super::fixture::{hq_link, lane_link, start_office};
use crate::common::*;

const ITEMS: &str = "item_id,gtin,description,department,price,tax,cost,stock,min_stock\n\
                     K1,4006381333931,Zinc Kettle,Kitchen,30.00,none,10.00,12,\n\
                     M1,,Zebra Mug,Kitchen,6.00,none,2.00,5,3\n";

pub fn add_line(browser: &Browser, code: &str, quantity: &str) {
    browser.enter("code", code);
    browser.fill("quantity", quantity);
    browser
        .click("Add to list")
        .expect(&format!("Added {quantity} ×"));
}

/// Waits for an item's stock, which follows a merge with a delay.
pub fn assert_stock(browser: &Browser, item: &str, quantity: &str, value: &str) {
    let csv = || browser.fetch("/stock?csv=stock").1;
    let is_expected = |row: &str| {
        let cells = Vec::from_iter(row.split(','));
        cells[0] == item && (cells[2], cells[cells.len() - 1]) == (quantity, value)
    };

    let found = poll_blocking(TIMEOUT, || csv().lines().any(is_expected).then_some(()));
    assert!(found.is_some(), "no {quantity} for {value} in {}", csv());
}

/// Receives two cases of six kettles at a mistyped cost, and one mug.
fn receive(browser: &Browser) {
    browser.open("/stock");
    browser.click("Receive");
    browser.fill("Supplier or delivery note", "Cloverlea 7");
    browser.click("Start");
    browser.enter("code", "zinc kettle");
    browser.click("Zinc Kettle");
    browser.fill("Quantity", "two");
    browser.fill("Unit cost", "720");
    browser.click("Enter by the case");
    browser.fill("Units per case", "6");
    browser.click("Add to list").expect("Enter a quantity");
    browser.fill("Quantity", "2");
    browser
        .click("Add to list")
        .expect("costs you 120.00, but sells for 30.00");
    browser.click("Save anyway");
    // Scanning the next item instead of typing a quantity adds one.
    browser.enter("code", "M1");
    browser.enter("quantity", "99999995");
    browser.expect("Added 1 ×");
    browser.click("Add to stock").expect("Stock was updated.");
}

fn receive_and_write_off(browser: &Browser) {
    receive(browser);
    assert_stock(browser, "K1", "24", "1560.00");
    let undo = browser.read("document.querySelector('#toasts form').action");
    browser.click("Undo").expect("The change was undone.");
    assert_eq!(browser.post(&undo, &[]).0, 200);
    assert_stock(browser, "K1", "12", "120.00");
    browser.open("/stock");
    browser.click("Delivery · Cloverlea 7");
    browser.click("Zinc Kettle");
    browser.fill("Quantity", "12");
    browser.fill("Unit cost", "12");
    browser.click("Add to list");
    browser.click("Add to stock").expect("Stock was updated.");
    let fields = [("_form", "1"), ("quantity", "2"), ("reason", "damaged")];
    for _ in 0..2 {
        assert_eq!(browser.post("/scan?do=write-off&code=K1", &fields).0, 200);
    }
    assert_stock(browser, "K1", "22", "242.00");
    browser.open("/scan?do=count&code=K1");
    browser.fill("Counted", "0");
    browser.click("Update stock").expect("Counted 0 ×");
    assert_stock(browser, "K1", "0", "0.00");
    browser.click("Undo").expect("The change was undone.");
    assert_stock(browser, "K1", "22", "242.00");
}

fn review_findings(browser: &Browser) {
    browser.expect_at("/attention", "Drawer 2 is $50.00 short");
    browser.expect_at("/attention", "1 item is running low");
    browser.expect_at("/attention", "Cost went up on 1 item");
    browser.click("Mark as reviewed");
    browser.click("Written off");
    browser.wait_until("!/Drawer 2|went up/.test(document.body.innerText)");
    browser.click("Undo").expect("Drawer 2 is $50.00 short");
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn a_count_survives_its_lane_and_is_posted_during_a_sale_without_a_quorum() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let mut store = start_office(2, false).await;
    store.lanes[0].import("items", ITEMS).await;
    browser.open(&lane_link(&store.lanes[0]));
    receive_and_write_off(&browser);
    browser.open("/stock/count");
    browser.fill("What to count", "Kitchen");
    browser.click("Start");
    add_line(&browser, "K1", "15");
    store.wait_replicated().await;
    store.lanes[1].wait_caught_up_with(&store.lanes[0]).await;
    store.lanes[0].kill();

    let lane = &store.lanes[1];
    browser.open(&lane_link(lane));
    browser.expect_at("/stock", "Count · Kitchen");
    browser.click("Count · Kitchen");
    add_line(&browser, "K1", "4");
    lane.sign_in_as(Role::Manager).await;
    lane.run_commands("drawer 20 / scan K1 / cash / count / scan K1")
        .await;
    browser.click("Review count").expect("Zinc Kettle 22 19");
    assert_stock(&browser, "K1", "21", "231.00");
    browser.click("Also set 1 uncounted item to zero");
    browser.click("Update stock").expect("Stock was updated.");
    assert_stock(&browser, "K1", "18", "198.00");
    assert_stock(&browser, "M1", "0", "0.00");
    lane.pay_cash().await;
    assert_stock(&browser, "K1", "17", "187.00");
    browser.expect_at("/stock/value", "Shrinkage $67.00");
    browser.expect_at("/stock/movements", "Damaged");
    review_findings(&browser);
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn lines_that_arrive_after_a_count_is_finished_raise_an_exception() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let mut store = start_office(2, false).await;
    store.lanes[0].import("items", ITEMS).await;
    browser.open(&lane_link(&store.lanes[0]));
    browser.open("/stock/count");
    browser.fill("What to count", "Kitchen");
    browser.click("Start");
    add_line(&browser, "K1", "15");
    let sheet = browser.read("'/stock/sheet?id=' + new URLSearchParams(location.search).get('id')");
    store.wait_replicated().await;
    store.lanes[1].wait_caught_up_with(&store.lanes[0]).await;

    store.lanes[1].kill();
    add_line(&browser, "M1", "3");
    store.lanes[0].kill();

    store.lanes[1].restart().await;
    browser.open(&lane_link(&store.lanes[1]));
    browser.open(&sheet);
    browser.click("Review count");
    browser.click("Update stock").expect("Stock was updated.");

    store.lanes[0].restart().await;
    browser.expect_at("/attention", "Two registers changed the same stock entry");
    browser.expect_at(&sheet, "Entered at another register");
}

/// Checks that each download equals the output of `lanemesh export` with these arguments.
fn compare_exports(browser: &Browser, source: &[&str], month: &str) {
    for format in ["journal", "quickbooks", "xero", "liabilities"] {
        let path = match format {
            "liabilities" => "/accounting/liabilities?csv=liabilities".to_owned(),
            _ => format!("/accounting/export?month={month}&open=on&format={format}"),
        };
        let arguments = [&["export", "--include-open", "--format", format], source].concat();
        // An entry may be applied between the two reads.
        let started = Instant::now();
        let (printed, fetched) = loop {
            let printed = String::from_utf8(run_lanemesh(&arguments).stdout).expect("text");
            let fetched = browser.fetch(&path);
            if (fetched.1 == printed && printed.lines().count() > 1) || started.elapsed() > TIMEOUT
            {
                break (printed, fetched);
            }
            std::thread::sleep(Duration::from_millis(400));
        };
        assert!(printed.lines().count() > 1, "{printed}");
        assert_eq!(fetched, (200, printed));
    }
}

fn transfer(browser: &Browser, from: &Lane, to: &Lane) {
    browser.open(&lane_link(from));
    browser.expect_at("/stock/transfers", "Send items");
    browser.click("Start");
    add_line(browser, "K1", "5");
    browser.click("Ship");
    let note = browser.read("document.querySelector('[href*=delivery-note]')?.href");
    assert!(browser.fetch(&note).1.starts_with("%PDF"));
    assert_stock(browser, "K1", "7", "70.00");
    browser.open(&lane_link(to));
    browser.expect_at("/stock/transfers", "In transit");
    browser.click("css:td button");
    browser.enter("code", "K1");
    browser.fill("quantity", "4005");
    browser
        .click("Add to list")
        .expect("Zinc Kettle changes by 4");
    browser.click("Go back");
    browser.fill("quantity", "4");
    browser.click("Add to list").expect("Added 4 ×");
    browser
        .click("Add to stock")
        .expect("No transfers are open.");
    assert_stock(browser, "K1", "15", "150.00");
    browser.expect_at("/attention", "K1: 4/5");
    browser.click("Written off");
    browser.expect_at("/attention", "Nothing needs attention");
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn exports_equal_the_command_and_head_office_adds_up_a_transfer() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let store = start_office(1, true).await;
    let lane = &store.lanes[0];
    lane.import("items", ITEMS).await;
    browser.open(&lane_link(lane));
    browser.open("/scan?code=96385074");
    browser.expect("New item");
    browser.eval(include_str!("camera.js"));
    browser.click("Use the camera").expect("Zinc Kettle");
    browser.eval("sessionStorage.clear()");
    browser.enter("New price", "32");
    browser.expect("Price $32.00");
    lane.sign_in().await;
    let day = lane.sell("K1").await.day.to_string();
    browser.expect_at(&format!("/accounting/day?day={day}"), "4000 Sales");
    browser.click("4000 Sales");
    browser.fill("Number", "4444");
    browser.click("Save");
    browser.expect_at(&format!("/accounting/day?day={day}"), "4444 Sales");
    browser.click("Accounting");
    browser.click("Offline card payments");
    let report = "Psp Reference,Merchant Reference,Record Type,Payment Currency,Authorised (PC)\nP,A,Refused";
    for (file, words) in [
        (ITEMS, "not a payment accounting report"),
        (report, "got a result: 0"),
    ] {
        browser.upload("report.csv", file.as_bytes());
        browser.click("Import").expect(words);
    }
    store.wait_uploaded().await;
    store.wait_replicated().await;
    compare_exports(&browser, &[path_str(&lane.dir)], &day[..7]);
    browser.open(&hq_link(&store));
    browser.expect_at("/stock/value", "Cost of goods sold $10.00");
    compare_exports(&browser, &["--hq", path_str(&store.hq_dir())], &day[..7]);

    let branch = store.start_branch().await;
    branch.lanes[0].import("items", ITEMS).await;
    transfer(&browser, &branch.lanes[0], lane);

    // Each store has its own kettle until the chain has one.
    let file = store.write(
        "chain.csv",
        "item_id,gtin,description,price,tax,cost\nK1,4006381333931,Zinc Kettle,30.00,none,\nT1,,Zinc Tray,9.00,none,3.21\n",
    );
    success(run_hq_command(&store, &["publish", &file, "--yes"]));
    browser.open(&hq_link(&store));
    browser.expect_at("/stock", "Value at cost $240.00");
    assert_stock(&browser, "K1", "22", "220.00");
    browser.expect_at("/stock/movements", "Transfer out");
    browser.expect_at("/items?q=tray", "3.21");
    browser.expect_at("/stock/count", "in each store’s own back office");
    store.assert_complete().await;
}
