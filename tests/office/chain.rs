//! Head office's own pages: enrollment, sign-in, regions, approval and withdrawal.

use testkit::browser::Browser;

use super::fixture::{expect_price, hq_link, lane_link, start_full_office};
use crate::common::*;

const PASSWORD: &str = "correct horse battery";

fn secret(browser: &Browser) -> String {
    browser.read("document.getElementById('secret')?.innerText")
}

fn parameter(browser: &Browser, name: &str) -> String {
    browser.read(&format!(
        "new URLSearchParams(location.search).get('{name}')"
    ))
}

/// Returns the code that an authenticator app shows for a Base32 key.
fn one_time_code(key: &str) -> String {
    let digits = key
        .chars()
        .filter_map(|c| "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".find(c));
    let bits =
        Vec::from_iter(digits.flat_map(|it| [4, 3, 2, 1, 0].map(|bit| (it >> bit & 1) as u8)));
    let bytes = bits
        .chunks(8)
        .map(|bits| bits.iter().fold(0, |byte, bit| byte << 1 | bit));
    hq_http::totp_code(&Vec::from_iter(bytes), now_ms())
}

fn submit(browser: &Browser, path: &str, fields: &[(&str, &str)]) {
    browser.open(path);
    browser.submit(fields, "css:main button.go");
}

fn sign_in(browser: &Browser, password: &str, code: &str) {
    submit(
        browser,
        "/sign-in",
        &[("name", "nora"), ("password", password), ("code", code)],
    );
}

/// Imports two prices for a store, and returns the address of the draft.
fn draft_prices(browser: &Browser, store: &str) -> String {
    browser.expect_at(
        &format!("/items?q=4046&scope=store:{store}"),
        "Avocado, small",
    );
    browser.open(&format!("/items/import?purpose=prices&scope=store:{store}"));
    browser.upload("prices.csv", b"item_id,price\n10003,9.90\n10004,1.59\n");
    browser.click("Import these changes").expect("changes from");
    browser
        .click("Save anyway")
        .expect("a second person approves");
    browser.open(&format!("/publishing?scope=store:{store}"));
    browser.click("Avocado, small").expect("0.99 to 9.90");
    format!("/publishing/draft?id={}", parameter(browser, "id"))
}

/// Checks that a regional user reaches nothing of another store, or of the chain.
fn expect_isolation(browser: &Browser, store: &str, draft: &str) {
    for path in [
        "/",
        "/scope",
        "/stores?csv=stores",
        "/publishing",
        "/attention",
        "/lanes",
    ] {
        let (status, page) = browser.fetch(path);
        assert!(
            status == 200 && !page.contains("Test store"),
            "{path}: {page}"
        );
    }
    for (path, status) in [
        ("/?scope=chain", 403),
        ("/?scope=region:South", 403),
        (&format!("/items?scope=store:{store}"), 403),
        (&format!("/stores/view?id={store}"), 404),
        (draft, 404),
        ("/admin", 403),
    ] {
        assert_eq!(browser.fetch(path).0, status, "{path}");
    }
    let fields = [
        ("name", "Test store"),
        ("region", "North"),
        ("decision", "approve"),
    ];
    for (path, status) in [
        (draft, 404),
        (&format!("/stores/code?id={store}"), 404),
        (&format!("/stores/revoke?id={store}"), 404),
        (&format!("/stores/region?id={store}"), 403),
        ("/undo?change=publication:1", 403),
    ] {
        assert_eq!(browser.post(path, &fields).0, status, "{path}");
    }
}

/// Publishes a promotion to all stores, and checks that a store keeps its own.
fn publish_promotion(browser: &Browser, lane: &Lane, stores: [&str; 2]) {
    for store in stores {
        browser.expect_at(
            &format!("/promotions?scope=store:{store}"),
            "Soup, 4 for 7.00",
        );
    }
    let file = "schema = 1\n[[promotion]]\nid = \"avocados\"\nname = \"Avocado week\"\n\
                n_for = { units = 2, price = \"1.50\" }\ndepartments = [\"produce\"]\n";
    submit(browser, "/promotions/file", &[("text", file)]);
    browser.expect("Published to 2 stores");
    browser.open(&lane_link(lane));
    browser.expect_at("/promotions", "Avocado week");
    browser.expect("Soup, 4 for 7.00");
}

/// Imports a price by a code under which each store sells an item of its own.
async fn reprice_each_stores_item(browser: &Browser, chain: &Store, other: &Lane) {
    browser.open(&hq_link(chain));
    browser.open("/items/import?purpose=prices");
    browser.upload("prices.csv", b"gtin,price\n4225,1.61\n");
    browser
        .click("Import these changes")
        .expect("that this replaces: 2");
    browser.click("Save anyway").expect("Published");

    for lane in [&chain.lanes[0], other] {
        expect_price(lane, "4225", Some(161)).await;
    }
}

/// Imports one field of a customer whom a store has added.
async fn complete_a_stores_customer(browser: &Browser, lane: &Lane) {
    lane.sign_in_as(Role::Manager).await;
    lane.run_commands("new customer 8000 name=Quillon_Fay phone=07700_9001234")
        .await;
    browser.expect_at("/customers/view?id=8000", "9001234");

    browser.open("/items/import?purpose=customers");
    browser.upload(
        "emails.csv",
        b"customer_id,name,email\n8000,Quillon Fay,fay@example.com\n",
    );
    browser
        .click("Import these changes")
        .expect("0 new, 1 changed");

    browser.expect_at("/customers/view?id=8000", "fay@example.com");
    browser.expect("9001234");
}

fn manage_programs(browser: &Browser) {
    submit(browser, "/admin/tokens", &[("name", "erp")]);
    let link = format!("/sign-in/link?token={}", secret(browser));
    assert_eq!(browser.fetch(&link).0, 422, "a program cannot sign in");
    browser.click("Done");
    browser.click("css:td a.btn").expect("Remove erp?");
    browser.click("css:main button.go");
    browser.expect_at("/admin/audit", "token.revoke erp");
    submit(
        browser,
        "/admin/alerts?kind=webhook",
        &[("name", "chat"), ("to", "http://127.0.0.1:1/hook")],
    );
    assert!(secret(browser).starts_with("whsec_"));
}

#[tokio::test]
#[ignore = "needs Chromium; run with --include-ignored"]
async fn a_regional_manager_sees_one_region_and_needs_approval() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let south = start_full_office(1, true).await;
    let north = start_full_office(1, false).await;
    south.wait_uploaded().await;
    let lane = &north.lanes[0];
    browser.open(&hq_link(&south));
    submit(
        &browser,
        "/stores/new",
        &[("name", "Harbor Road"), ("region", "North")],
    );
    lane.client.enroll(&secret(&browser), true).await.unwrap();
    let [north_id, south_id] = ["Harbor Road", "Test store"].map(|name| {
        browser.open("/stores");
        browser.click(name);
        parameter(&browser, "id")
    });
    submit(&browser, &browser.url(), &[("region", "South")]);
    browser.expect_at("/", "South 1 of 1");
    publish_promotion(&browser, lane, [&north_id, &south_id]);
    reprice_each_stores_item(&browser, &south, lane).await;
    complete_a_stores_customer(&browser, lane).await;

    browser.open(&hq_link(&south));
    submit(&browser, "/admin/approvals", &[("limit", "1")]);
    let foreign_draft = draft_prices(&browser, &south_id);
    let user = [
        ("name", "nora"),
        ("password", PASSWORD),
        ("role", "manager"),
        ("region", "North"),
    ];
    submit(&browser, "/admin", &user);
    let key = secret(&browser);
    browser.post("/sign-out", &[]);
    browser.expect_at("/stores", "Sign in to head office");
    for (password, code) in [
        (PASSWORD, "12345"),
        ("wrong password", &one_time_code(&key)),
    ] {
        sign_in(&browser, password, code);
        browser.expect("password or code is wrong");
    }
    sign_in(&browser, PASSWORD, &one_time_code(&key));
    browser.expect("Harbor Road");
    expect_isolation(&browser, &south_id, &foreign_draft);

    let draft = draft_prices(&browser, &north_id);
    assert_eq!(browser.post(&draft, &[("decision", "approve")]).0, 403);
    expect_price(lane, "4046", Some(99)).await;
    browser.open(&hq_link(&south));
    submit(&browser, &draft, &[]);
    expect_price(lane, "4046", Some(990)).await;
    browser.expect_at(&draft, "Harbor Road North In effect");
    browser.expect("Approved by Administrator");
    expect_price(&south.lanes[0], "4046", Some(99)).await;
    browser.click("Withdraw");
    expect_price(lane, "4046", Some(99)).await;

    manage_programs(&browser);
    submit(
        &browser,
        &format!("/stores/revoke?id={north_id}"),
        &[("name", "Harbor Road")],
    );
    assert_eq!(browser.fetch(&format!("/?scope=store:{north_id}")).0, 404);
}
