//! Tests that edits of reference data need no quorum, using real lanes.

use std::time::Duration;

use super::employees::deactivate;
use crate::common::*;

/// Returns a file that gives `count` items the same price.
fn price_list(count: usize, price: &str) -> String {
    let rows = (0..count).map(|n| format!("X{n},Zucchini {n},{price}\n"));
    format!("item_id,description,price\n{}", String::from_iter(rows))
}

async fn price(lane: &Lane, item: usize) -> i64 {
    let item = lane.get_json(&format!("/v1/items/X{item}")).await;
    item["price"]["minor"].as_i64().expect("a price")
}

async fn wait_for_prices_of(source: &Lane, lane: &Lane) {
    let version = source.status().await.book_version;
    lane.wait_for_status("the lane has the same prices", |status| {
        status.book_version == version
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_lane_that_opens_alone_gets_prices_and_gift_cards_from_head_office() {
    let mut store = start_store(2, true).await;
    store.lanes[0]
        .import("items", &price_list(1, "10.00"))
        .await;
    wait_for_prices_of(&store.lanes[0], &store.lanes[1]).await;
    store.lanes[1].stop();

    let evening = &store.lanes[0];
    evening.sign_in().await;
    evening.run_commands("sell 20160 no LATE-1 / cash").await;
    let card = "/v1/gift-cards/LATE-1";
    let balance = evening.get_json(card).await;
    evening.import("items", &price_list(1, "12.00")).await;
    evening.wait_uploaded().await;
    store.lanes[0].kill();

    store.lanes[1].restart().await;
    let morning = &store.lanes[1];
    wait_until("the new price arrives", async || {
        price(morning, 0).await == 1200
    })
    .await;
    morning.sign_in().await;
    assert_eq!(morning.get_json(card).await, balance);

    morning.run_commands("scan X0 / cash").await;
    assert_eq!(
        morning.last_receipt().await.lines[0].unit_price.minor(),
        1200
    );
}

/// The import and the termination of case A1.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow; run with --include-ignored"]
async fn a_lane_without_a_quorum_imports_prices_and_terminates_an_employee() {
    let mut store = start_store(2, false).await;
    let leader = store.leader_index().await;
    store.lanes[leader].kill();
    let other = 1 - leader;
    let lane = &mut store.lanes[other];
    lane.import("items", &price_list(300, "3.00")).await;
    let (employee, _) = credentials(Role::Cashier);
    deactivate(lane, &employee).await;
    let sign_in = sample::employee(Role::Cashier).sign_in();

    lane.run_commands("in 101 4071 / new customer 800 name=Ada_King phone=555-7191 / out")
        .await;

    // The edits survive a restart, also without a quorum.
    lane.restart().await;
    let lane = &store.lanes[other];
    assert!(lane.try_execute(sign_in.clone()).await.is_err());
    lane.sign_in().await;
    lane.run_commands("scan X299 / customer 800 / cash").await;
    assert_eq!(
        json_number(&lane.get_json("/v1/customers?search=5557191").await[0]["customer"]),
        "800"
    );
    assert_eq!(lane.get_json("/v1/customers/800").await["receipts"], 1);
    let receipt = lane.last_receipt().await;
    assert_eq!(receipt.lines[0].unit_price.minor(), 300);
    assert_eq!(receipt.book.0, lane.status().await.book_version);
    assert_contains!(lane.get_json("/v1/items?search=zucchini+299").await, "X299");

    let file = store.write("later.csv", &price_list(1, "4.00"));
    let starts_at = (jiff::Timestamp::now() + Duration::from_secs(4)).to_string();
    success(run_as_manager(
        lane,
        "import",
        &[&file, "--yes", "--starts-at", &starts_at],
    ));
    assert_eq!(price(lane, 0).await, 300);
    lane.wait_for_status("the import starts", |status| {
        status.book_version > receipt.book.0
    })
    .await;
    assert_eq!(price(lane, 0).await, 400);

    store.lanes[leader].restart().await;
    wait_for_prices_of(&store.lanes[other], &store.lanes[leader]).await;
    assert_eq!(price(&store.lanes[leader], 0).await, 400);
    assert!(store.lanes[leader].try_execute(sign_in).await.is_err());
    store.wait_replicated().await;
    store.assert_verified();
    let export = store.lanes[0].run_cli("export", &[]);
    assert!(export.contains("ChangeSet") && !export.contains("argon2"));
}
