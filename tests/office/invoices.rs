//! Invoices in the back office, at two registers and across an erasure.

use testkit::browser::Browser;

use super::fixture::{lane_link, start_office};
use crate::common::*;

const STREET: &str = "7 Greasepaint Row";
const SALE: &str = "/receipts/invoice?id=1-000001";

fn issue(browser: &Browser, page: &str, name: &str, address: &str) {
    browser.open(page);
    browser.submit(
        &[("name", name), ("address", address)],
        "css:main form button.go",
    );
}

/// Returns the XML of the latest document on the page.
fn xml(browser: &Browser, page: &str) -> String {
    let (_, html) = browser.fetch(page);
    let link = html
        .split("href=\"")
        .filter_map(|rest| rest.split('"').next())
        .find(|link| link.ends_with("xml=1"));
    browser
        .fetch(&link.expect("a link to the XML").replace("&amp;", "&"))
        .1
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn a_receipt_is_invoiced_once_and_its_buyer_stays_out_of_the_journals() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let mut store = start_office(2, false).await;
    let lane = &store.lanes[0];
    lane.import("settings", "tax_number = '12-3456789'").await;
    sign_in_and_sell(lane).await;
    lane.sell(ITEM).await;
    let books = |lane: &Lane| lane.run_cli("export", &["--include-open", "--format", "journal"]);
    lane.wait_replicated().await;
    let before = books(lane);
    browser.open(&lane_link(lane));

    issue(&browser, SALE, "Playhouse", "");
    browser.expect("Enter the buyer's address");
    issue(&browser, SALE, "Playhose", STREET);
    browser.expect("-1-00001");

    browser.click("css:main summary");
    browser.click("css:main details button").expect("-1-00002");
    assert_contains!(xml(&browser, SALE), "<CreditNote", "Playhose");
    issue(&browser, SALE, "Playhouse", STREET);
    browser.expect("-1-00003");

    // The name of a known customer is enough.
    let second = "/receipts/invoice?id=1-000002";
    issue(&browser, second, "playhouse", "");
    browser.expect("-1-00004");
    assert_contains!(xml(&browser, second), "<Invoice", "Playhouse", STREET);

    lane.wait_replicated().await;
    assert_eq!(books(lane), before);
    let journals = lane.run_cli("export", &[]);
    assert_contains!(journals, "invoice-issued");
    assert_lacks!(journals + &lane.log(), "Playhouse", "Greasepaint");

    let found = lane.get_json("/v1/customers?search=Playhouse").await;
    let customer = json_str(&found[0]["customer"]).to_owned();
    lane.run_commands("out").await;
    lane.sign_in_as(catalog::Role::Manager).await;
    lane.run_commands(&format!(
        "forget {customer} asked / return 1-000001 1 / cash"
    ))
    .await;

    // The other register has the invoice, and can credit it by itself.
    store.lanes[1].wait_caught_up_with(lane).await;
    store.lanes[1].sign_in().await;
    browser.open(&lane_link(&store.lanes[1]));
    wait_until("the buyer has arrived", async || {
        xml(&browser, SALE).contains(STREET)
    })
    .await;
    store.lanes[1]
        .wait_for_text("/v1/exceptions", "credit-note-due")
        .await;
    store.lanes[0].kill();

    let refund = "/receipts/invoice?id=1-000003";
    browser.open(refund);
    browser.click("Issue credit note").expect("-2-00001");
    assert_contains!(xml(&browser, refund), "<CreditNote", STREET, "-1-00003");
    browser.expect_at("/receipts/invoices", "Canceled");

    browser.open(SALE);
    browser.click("css:main summary");
    browser
        .click("css:main details button")
        .expect("so cancel that first");
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn returned_goods_are_credited_once_and_to_their_own_buyer() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let store = start_office(1, false).await;
    let lane = &store.lanes[0];
    lane.sign_in_as(catalog::Role::Manager).await;
    browser.open(&lane_link(lane));
    let page = |number: u32| format!("/receipts/invoice?id=1-{number:06}");

    for (number, buyer) in (1..).zip(["Playhouse", "Opera", "Circus"]) {
        lane.sell(ITEM).await;
        issue(&browser, &page(number), buyer, STREET);
        browser.expect(&format!("-1-{number:05}"));
    }
    browser.click("css:main summary");
    browser.click("css:main details button").expect("-1-00004");
    lane.run_commands("return 1-000001 1 / return 1-000002 1 / cash / return 1-000003 1 / cash")
        .await;

    issue(&browser, &page(4), "Playhouse", STREET);
    browser.expect("name different buyers");
    issue(&browser, &page(5), "Circus", STREET);
    browser.expect("has credited these goods already");
}
