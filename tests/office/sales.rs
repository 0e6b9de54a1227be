//! Today, reports and receipts, at a lane and at head office.

use testkit::browser::Browser;

use super::access::{origin, send, session_cookie};
use super::fixture::{hq_link, lane_link, start_office};
use crate::common::*;
use crate::processes::segments::search;

/// Sells three kettles and a mug on three receipts, and takes one kettle back: 64.10 in net sales.
pub async fn sell(lane: &Lane) {
    let items = "item_id,description,department,price,tax,cost,stock\n\
                 K1,Zinc <b>Kettle</b>,Household,28.80,none,14.40,50\n\
                 M1,Zebra Mug,Household,6.50,none,,\n";
    let settings =
        "[mail]\nserver = '127.0.0.1'\nport = 1\nsecurity = 'none'\nfrom = 'shop@example.com'";
    lane.import("items", items).await;
    lane.import("settings", settings).await;
    lane.sign_in_as(Role::Manager).await;
    lane.sell("K1").await;
    lane.scan("M1").await;
    lane.sell("K1").await;
    lane.sell("K1").await;
    lane.complete_sale("return 1-000001 1 / cash").await;
}

/// Exports the page's first table.
fn export(browser: &Browser) -> String {
    let link = browser.read("document.querySelector('a[href*=\"csv=\"]')?.href");
    let (status, csv) = browser.fetch(&link);
    assert_eq!(status, 200, "{csv}");
    csv
}

/// Returns the exports, which must be the same at every host.
fn read_reports(browser: &Browser) -> [String; 4] {
    browser.expect_at("/receipts", "1-000004");
    browser.click("Reports").expect("$64.10");
    browser.expect("The margin leaves out $6.50");
    browser
        .click("Best sellers")
        .expect("Zinc <b>Kettle</b> 2 57.60");
    let items = export(browser);
    assert_contains!(
        items,
        ",2,86.40,0.00,28.80,57.60,0.00,28.80,50.0,K1",
        "Zebra Mug,1,6.50,0.00,0.00,6.50,0.00,,,M1"
    );
    browser.click("css:.date-menu summary");
    browser.fill("From", "2025-01-10");
    browser.fill("To", "2025-01-05");
    browser
        .click("Apply")
        .expect("The end cannot be before the start.");
    assert_eq!(browser.value("To"), "2025-01-05");
    browser.fill("To", "2025-01-15");
    browser
        .click("Apply")
        .expect("There are no sales in this period.");
    browser.click("css:.date-menu summary");
    browser.click("Last 30 days");
    browser.click("Zebra Mug");
    browser.click("1-000002").expect("35.30");
    ["day", "hour", "cashier", "tender"].map(|by| {
        browser.open(&format!("/reports?by={by}"));
        browser.expect("64.10");
        export(browser)
    })
}

pub fn search_receipts(fetch: impl Fn(&str) -> (u64, String)) {
    for (query, expected) in [
        ("q=1-3", "3"),
        ("q=$35.30", "2"),
        ("q=28.80", "431"),
        ("q=Zebra", "2"),
        ("q=marguerite", "4321"),
        ("q=marguerite&kind=money-back", "4"),
        ("q=nobody", ""),
        ("lane=x", ""),
    ] {
        let (status, csv) = fetch(&format!("/receipts?{query}&csv=receipts"));
        let found = csv
            .lines()
            .filter_map(|row| row.strip_prefix("1-00000")?.get(..1));
        assert_eq!(
            (status, String::from_iter(found).as_str()),
            (200, expected),
            "{query}"
        );
    }
    let (_, pdf) = fetch("/receipts/view?id=1-000002&pdf=1");
    assert!(pdf.starts_with("%PDF"), "{pdf}");
    assert_eq!(fetch("/receipts/view?id=1-000009").0, 404);
}

/// Returns the last digit of each receipt that a back office finds, newest first.
fn search_at(link: &str, cookie: &str, text: &str) -> String {
    let page = format!("{}/receipts", origin(link));
    let url = reqwest::Url::parse_with_params(&page, [("q", text), ("csv", "receipts")]).unwrap();
    let response = block_on(send(http().get(url).header("cookie", cookie)));
    let csv = block_on(response.text()).unwrap();

    let rows = csv.lines();
    rows.filter_map(|row| row.strip_prefix("1-00000")?.get(..1))
        .collect()
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_text_finds_the_same_receipts_at_a_register_and_in_both_back_offices() {
    let store = block_on(start_office(1, true));
    let lane = &store.lanes[0];
    block_on(async {
        let items = "item_id,description,department,price,tax\n\
                     C1,Zesty Coffee,Household,8.00,none\n\
                     T1,Zen Tea,Household,5.00,none\n";
        lane.import("items", items).await;
        lane.sign_in_as(Role::Manager).await;
        lane.run_commands("new customer 8000 name=Quillon_Fay")
            .await;
        lane.complete_sale("scan C1 / scan T1 / cash 20").await;
        lane.complete_sale("scan C1 / customer 8000 / cash").await;
        lane.sell("T1").await;
        store.wait_uploaded().await;
    });
    let offices = [lane_link(lane), hq_link(&store)].map(|link| {
        let cookie = block_on(session_cookie(&link));
        (link, cookie)
    });

    for (text, expected) in [
        ("", "321"),
        ("quillon", "2"),
        ("fay coffee", "2"),
        ("fay tea", ""),
        ("8000", "2"),
        ("coffee tea", "1"),
        ("OFFEE", "21"),
        ("T1", "31"),
        ("13.00", "1"),
        ("20.00", "1"),
        ("$5", "3"),
        ("1-2", "2"),
        ("000003", "3"),
        ("1-000001", "1"),
        ("marguerite tea", "31"),
        ("nobody", ""),
    ] {
        let at_register = search(lane, text, None);
        let at_register = String::from_iter(at_register.iter().map(|number| &number[7..]));
        assert_eq!(at_register, expected, "{text} at the register");

        // The reports and head office's directory follow the lane with a delay.
        for (link, cookie) in &offices {
            let found = || search_at(link, cookie, text);
            let agrees = poll_blocking(TIMEOUT, || (found() == expected).then_some(()));
            assert!(agrees.is_some(), "{text} finds {} at {link}", found());
        }
    }
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn an_owner_finds_the_best_sellers_and_their_receipts() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let mut store = start_office(1, true).await;
    sell(&store.lanes[0]).await;
    store.wait_uploaded().await;
    let printer = start_printer();
    restart_with_printer(&mut store.lanes[0], &printer).await;
    let lane = &store.lanes[0];

    let [chain, own] = [hq_link(&store), lane_link(lane)].map(|link| {
        browser.open(&link);
        read_reports(&browser)
    });
    assert_eq!(chain, own);

    // The sales may span midnight, so take the latest day from the report.
    let day = Vec::from_iter(own[0].lines().nth(1).expect("a day").split(','));
    browser.open(&format!("/?day={}", day[0]));
    browser.expect(day[5].trim_start_matches('-'));
    browser.click("css:#net-sales");
    browser.click("1-000004");
    browser.click("Original sale");
    browser
        .click("Reprint")
        .expect("The copy was sent to the printer of register 1.");
    lane.wait_for_status("the copy is printed", |_| {
        printer.printouts().concat().contains("1-000001")
    })
    .await;
    browser.fill("Email address", "ada");
    browser.click("Send receipt");
    browser.wait_until("!!document.querySelector('[name=email][aria-invalid]')");
    assert_eq!(browser.value("Email address"), "ada");
    browser.fill("Email address", "ada@example.com");
    browser
        .click("Send receipt")
        .expect("The receipt will be emailed");
    lane.wait_for_warning("waiting: 1").await;
}
