//! Tests editing items, custom amounts, deliveries and search on real lanes.

use super::driver::TestStore;
use crate::common::*;

const UNKNOWN: &str = "4006381333931";
const BEER: &str = "0410000202234";

#[test]
#[ignore = "slow; run with --include-ignored"]
fn an_unknown_barcode_is_sold_by_a_cashier_and_named_by_a_manager() {
    let store = TestStore::start_full(2);
    let mut manager = store.window(1);
    let mut cashier = store.window(2);
    cashier
        .sign_in(Role::Cashier)
        .wait_for("Bananas")
        .screenshot("items-tiles");
    cashier
        .scan(UNKNOWN)
        .wait_for("Item not found")
        .screenshot("items-not-found");
    cashier
        .tap("Custom amount")
        .wait_for(UNKNOWN)
        .type_by_touch("4.50");
    cashier
        .tap("Sell for $4.50")
        .wait_for("$4.88")
        .tap("Exact cash")
        .wait_for("Paid");
    store.wait_replicated();
    assert_contains!(store.lane(1).run_cli("export", &[]), "custom-amount");

    manager.sign_in(Role::Manager);
    manager.open_from_manager_menu("Items");
    manager
        .tap(UNKNOWN)
        .wait_for("Item name")
        .type_text("Clover honey");
    manager.tap("Save").wait_for("Saved: Clover honey, $4.50");
    manager.wait_until_gone(UNKNOWN);
    let expected = "Clover honey 4.50";
    manager.wait_until(expected, |_| {
        let check = block_on(store.lane(2).client.check_price(UNKNOWN)).expect("the lane answers");
        check.is_ok_and(|check| format!("{} {}", check.description, check.unit_price) == expected)
    });

    // Neither a barcode nor an item number of an existing item can be used again.
    for code in [BEER, "19032"] {
        manager
            .tap("Add item")
            .wait_for("Item name")
            .type_text("Cheap")
            .key("Enter");
        manager
            .type_text("0.10")
            .tap("Barcode")
            .type_text(code)
            .tap("Save");
        manager
            .wait_for("already belongs to")
            .key("Escape")
            .tap("Discard");
    }

    let mut manager = store.window(1);
    manager
        .type_text("4225")
        .key("Ctrl+E")
        .tap("Archive")
        .wait_for("is archived");
    manager.scan("4225").wait_for("no longer sold");
    manager.key("Ctrl+E").tap("Restore").wait_for("1 item");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn searching_and_receiving_stock_work_by_touch() {
    let store = TestStore::start_full(1);
    let mut window = store.window(1);
    window
        .sign_in(Role::Supervisor)
        .tap("Find")
        .wait_for("space");
    window
        .type_by_touch("cofee")
        .wait_for("Coffee, 12 oz")
        .screenshot("items-search");
    assert_lacks!(window.text(), "Ice Cream");
    window.key("Escape").key("Escape");

    window
        .key("F5")
        .type_text("+1 212.555.0101")
        .wait_for("Amir Hollis");
    window.key("Escape").key("Escape");

    let stock = || {
        let check = block_on(store.lane(1).client.check_price(BEER)).expect("the lane answers");
        check.expect("a known item").stock_milli.unwrap_or(0)
    };
    let before = stock();
    window.open_from_manager_menu("Receive delivery");
    window
        .wait_for("Scan each item")
        .scan(BEER)
        .wait_for("1 item");
    window.type_by_touch("40").tap("Review").tap("Update stock");
    window.wait_for("Stock was updated for 1 item");
    assert_eq!(stock(), before + 40_000);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow; run with --include-ignored"]
async fn a_search_finds_a_new_item_while_another_is_indexing_it() {
    let mut store = Store::start(launcher(), sample::small(), 1, false).await;
    store.lanes[0].stop();
    let running = node::start_lane(&store.lanes[0].dir, &Default::default())
        .await
        .unwrap();
    let lane = &running.lane;

    let search = async || {
        let text = "smock".to_owned();
        let found = lane.ask(lane::Origin::Window, api::request::Products { text });
        found
            .await
            .unwrap()
            .iter()
            .any(|it| it.description == "Smock")
    };
    assert!(!search().await);

    let fields = admin::ItemFields {
        description: Some("Smock".to_owned()),
        price: Some("6".to_owned()),
        ..Default::default()
    };
    let request = admin::AdminRequest::new(admin::AdminCommand::SaveItem {
        item: None,
        fields: Box::new(fields),
    });
    let actor = admin::Actor::unrestricted("test");
    lane.changes.administer(&actor, request).await.unwrap();

    assert_eq!(tokio::join!(search(), search()), (true, true));
    running.close().await;
}
