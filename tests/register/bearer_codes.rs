//! Bearer codes are masked wherever they are shown again.

use std::collections::BTreeSet;

use model::{Event, SaleEvent, Tender};

use super::driver::TestStore;
use crate::common::*;

const GIFT_CARD: &str = "GIFTCARD70413";
const VOUCHER: &str = "VOUCHER55902";
const PROMOTIONS: &str = r#"schema = 1
promotion = [
  { id = "print", name = "Print", next_coupon = { code = "BACK", valid_days = 14 } },
  { id = "back", name = "Back", percent_off = 10, everything = true, coupon = "BACK" },
]"#;

/// Runs commands that are separated by slashes, and returns their events.
fn run(lane: &Lane, commands: &str) -> Vec<Event> {
    block_on(lane.run_commands(commands))
}

/// Issues or presents a code of every kind, and returns the codes. One sale is left suspended, and one open.
fn use_every_kind_of_code(store: &TestStore) -> Vec<String> {
    let lane = store.lane(1);
    store.import("promotions", PROMOTIONS);
    block_on(lane.sign_in_as(Role::Manager));
    store
        .window(1)
        .scan("20160")
        .scan(GIFT_CARD)
        .key("Ctrl+Enter")
        .scan(ITEM)
        .wait_for("2 items");
    let sold = block_on(lane.complete_sale("cash"));
    let pay_in_part = format!("scan {ITEM} x 20 / with gift-card {GIFT_CARD} 1");
    let paid =
        block_on(lane.complete_sale(&format!("{pay_in_part} / with voucher {VOUCHER} 1 / cash")));
    let refunded = block_on(lane.complete_sale("return 1-000001 2 / with credit -"));
    let [Tender::StoreCredit { number, .. }] = &refunded.tenders[..] else {
        panic!("{refunded:?}");
    };
    let suspended = run(lane, &format!("{pay_in_part} / suspend"));
    let ticket_secret = suspended.into_iter().find_map(|event| match event {
        Event::Sale(SaleEvent::Suspended { open, .. }) => open.ticket_secret,
        _ => None,
    });
    let credit = number.expose();
    let coupon = paid.detail.coupons_printed[0].to_presented();
    run(
        lane,
        &format!("coupon {coupon} / {pay_in_part} / with credit {credit} 0.01"),
    );
    let secrets = [
        sold.detail.secret,
        paid.detail.secret,
        refunded.detail.secret,
        ticket_secret,
        coupon.serial,
    ];
    let secrets = secrets.map(|secret| secret.expect("a secret"));
    itertools::chain([GIFT_CARD, VOUCHER, credit].map(str::to_owned), secrets).collect()
}

/// Returns requests for every `GET` route in the API's description, in every format.
fn every_request(lane: &Lane) -> BTreeSet<String> {
    let description = block_on(lane.get_json("/v1/openapi.json"));
    let mut requests = BTreeSet::new();
    for (method, path) in api_operations(&description) {
        if method != "GET" || path == "/v1/events" {
            continue;
        }

        let prefix = path.split_once('{').map(|(prefix, _)| prefix);
        let suffix = path.split_once('}').map_or("", |(_, suffix)| suffix);
        for id in ["1-000001", "1-000002", "1-000003", "S1-1", "20160", "1"] {
            let path = prefix.map_or(path.to_owned(), |prefix| format!("{prefix}{id}{suffix}"));
            let queries = [
                "",
                "?format=text",
                "?format=html",
                "?attachment=gift-receipt",
                "?attachment=store-credit",
            ];
            requests.extend(queries.map(|query| format!("{path}{query}")));
        }
    }
    requests
}

/// Returns what the event stream sends while `commands` run. The last command must void the sale.
fn streamed_during(lane: &Lane, commands: &str) -> String {
    let request = api_request(lane, reqwest::Method::GET, "/v1/events");
    let mut stream = block_on(async { request.send().await }).expect("a stream");
    let mut text = serde_json::to_string(&run(lane, commands)).expect("JSON");
    let responses = text.len();
    while !text[responses..].contains("cart-voided") {
        let chunk = block_on(stream.chunk()).expect("the stream continues");
        text.push_str(&String::from_utf8_lossy(&chunk.expect("more events")));
    }
    text
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn no_route_or_screen_shows_a_bearer_code_again() {
    let store = TestStore::start(1);
    let lane = store.lane(1);
    let codes = use_every_kind_of_code(&store);
    let assert_masked = |place: &str, text: &str| {
        let leaked = codes.iter().find(|code| text.contains(*code));
        assert_eq!(leaked, None, "{place}: {text}");
    };
    let mut answered = BTreeSet::new();
    for request in every_request(lane) {
        if let Ok(response) = block_on(lane.client.get_text(&request)) {
            assert_masked(&request, &response);
            answered.insert(request);
        }
    }
    for request in [
        "/v1/view",
        "/v1/tickets/S1-1?format=text",
        "/v1/receipts/1-000002?format=html",
    ] {
        assert!(answered.contains(request), "{request}");
    }
    assert_masked(
        "the open sale",
        &store.window(1).wait_for("Coupon BACK").text(),
    );
    let streamed = streamed_during(lane, "suspend / resume S1-1 / untender 1 / void sale");
    assert_contains!(streamed, "0413");
    assert_masked("events and responses", &streamed);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_reprint_has_no_coupon_and_needs_an_employee_for_its_barcode() {
    let (store, devices) = TestStore::start_with_devices(1);
    store.import("promotions", PROMOTIONS);
    let lane = store.lane(1);
    let sale = format!("scan {ITEM} / cash");
    block_on(lane.sign_in());
    let first = block_on(lane.complete_sale(&sale));
    let coupon = &first.detail.coupons_printed[0].serial;
    devices.wait_for_printout(coupon);
    run(lane, &sale);
    let print = |document| block_on(lane.client.print(&document)).expect("a print job");
    print(json!({ "receipt": first.id }));
    let reprint = devices.wait_for_printout("REPRINT");
    assert_contains!(reprint, &first.barcode());
    assert_lacks!(reprint, coupon);
    run(lane, "out");
    print(json!({ "gift-receipt": first.id }));
    let gift_receipt = devices.wait_for_printout("GIFT RECEIPT");
    assert_lacks!(gift_receipt, &first.gift_barcode());
}
