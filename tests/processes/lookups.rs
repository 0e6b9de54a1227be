//! Tests that one lane's API finds the stock, gift cards, tickets and offers that another lane has changed. The
//! rules themselves are tested in `sale` and `ledger`.

use std::assert_matches;

use model::{CartEvent, Event, SaleEvent, UnavailableReason};

use crate::common::*;

const PROMOTIONS: &str = r#"schema = 1
promotion = [
  { id = "card", name = "Card", percent_off = 50, items = ["16328", "typo"], stamp_card = 2 },
  { id = "print", name = "Print", next_coupon = { code = "BACK", valid_days = 14 } },
  { id = "gift", name = "Gift", percent_off = 100, items = ["10003"], add_gift = true, coupon = "BACK" },
  { id = "last", name = "Last", price = "0.01", items = ["16239"], limit = { store = 1 } },
]"#;

#[tokio::test]
async fn a_lane_finds_what_its_peer_has_changed() {
    let store = start_store(2, false).await;
    for lane in &store.lanes {
        lane.sign_in_as(Role::Manager).await;
    }

    let [first, second] = first_lanes(&store);
    check_stock(&store, first, second).await;
    check_tickets(&store, first, second).await;
    check_offers(&store, first, second).await;
    check_gift_card(&store, first, second).await;
    store.assert_verified();
}

async fn check_stock(store: &Store, first: &Lane, second: &Lane) {
    let level = async || first.get_json("/v1/stock/10003").await["stock_milli"].take();
    assert_eq!(level().await, Value::Null);
    first
        .run_commands("stock receive 10003 x 6 / back 10003 by ID-7 why sour / cash")
        .await;
    assert_eq!(level().await, 7000);
    store.wait_replicated().await;

    assert_eq!(
        second.get_json("/v1/stock?limit=10").await[0]["stock_milli"],
        7000
    );
    assert_eq!(second.get_json("/v1/stock?after=10003").await, json!([]));
    second.assert_get_fails("/v1/stock/4006381333948").await;

    // A sale affects stock whether or not it has been committed.
    second.sell(ITEM).await;
    assert_eq!(
        second.get_json("/v1/prices/10003").await["stock_milli"],
        6000
    );
}

async fn check_tickets(store: &Store, first: &Lane, second: &Lane) {
    first.run_commands("scan 10003 / note for Grace").await;
    let mut events = first.run_commands("keep quote 2099-12-24").await;
    let Event::Sale(SaleEvent::Suspended {
        ticket, mut open, ..
    }) = events.remove(0)
    else {
        panic!("no ticket");
    };
    let document = first
        .get_text(&format!("/v1/tickets/{ticket}?format=text"))
        .await;
    let masked_barcode = format!("*{ticket}*");
    assert_contains!(
        document,
        "QUOTE - NOT A RECEIPT",
        &masked_barcode,
        "Valid until 12/24/2099",
        "TOTAL"
    );
    assert_eq!(first.get_json("/v1/tickets").await[0]["kind"], "quote");
    store.wait_replicated().await;

    assert_eq!(
        second.get_json("/v1/tickets").await[0]["ticket"],
        ticket.as_str()
    );
    second.refusal(&format!("scan {ticket}")).await;
    let resumed = second.scan(&open.ticket_barcode(&ticket)).await.events;
    // Only the response that issued the ticket contains its secret.
    open.ticket_secret = None;
    open.document = None;
    assert_matches!(&resumed[0], Event::Sale(SaleEvent::Resumed { open: cart, .. }) if *cart == open);
    assert_matches!(
        resumed[1..],
        [Event::Cart(CartEvent::ReservationsHeld { .. })]
    );
    assert_eq!(second.get_json("/v1/tickets").await, json!([]));

    second.pay_cash().await;
    store.wait_replicated().await;
    first.refusal(&format!("resume {ticket}")).await;
}

async fn check_offers(store: &Store, first: &Lane, second: &Lane) {
    let report = first.import("promotions", PROMOTIONS).await;
    assert_eq!(
        report["warnings"][0],
        "Check the promotion Card: the item 'typo' is not in the catalog."
    );

    let coffee = "customer 500002 / scan 16328 / cash";
    let stamped = first.complete_sale(coffee).await;
    store.wait_replicated().await;
    second
        .scan(&stamped.detail.coupons_printed[0].to_presented().to_string())
        .await;
    let applied = second.complete_sale(coffee).await.totals.promotions;
    for id in ["card", "gift"] {
        assert!(
            applied.iter().any(|it| it.promotion == id && it.times == 1),
            "{applied:?}"
        );
    }
    store.wait_replicated().await;

    let file = store.write("try.toml", PROMOTIONS);
    let items = store.write("try.csv", sample::file_text("items"));
    let sales = store.write("sales.csv", &first.run_cli("export", &["--format=csv"]));
    let tried = success(run_json(&[
        "promotions",
        "try",
        &file,
        "--catalog",
        &items,
        "--baskets",
        &sales,
    ]));
    assert_eq!(tried["baskets"], 4);
    assert_eq!(tried["promotions"][0]["times"], 1, "{tried}");

    // A lane whose share of the limit arrives late sells at the regular price.
    wait_until("the offer applies", async || {
        first.sell("16239").await.totals.total.minor() == 1
    })
    .await;
    store.wait_replicated().await;
    second.scan("16239").await;
    assert_eq!(
        second.view().await.unavailable_promotions[0].reason,
        UnavailableReason::LimitReached
    );
    assert_eq!(second.pay_cash().await.totals.discount.minor(), 0);
}

async fn check_gift_card(store: &Store, first: &Lane, second: &Lane) {
    let path = "/v1/gift-cards/G-1";
    first.run_commands("sell 20160 no G-1").await;
    // The card is not paid for yet.
    first.assert_get_fails(path).await;
    first.pay_cash().await;
    store.wait_replicated().await;

    second
        .complete_sale("scan 10003 / with gift-card G-1")
        .await;
    store.wait_replicated().await;
    for lane in &store.lanes {
        assert_eq!(lane.get_json(path).await["balance"]["minor"], 2401);
    }
}
