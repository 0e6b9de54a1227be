//! Tests stock across two stores: lookup, allocation, and a transfer that is received without head office.

use model::{Event, StockEvent};

use crate::common::*;

/// Polls a route until the value at `pointer` is `expected`, and returns the whole response.
async fn wait_for_field(lane: &Lane, path: &str, pointer: &str, expected: Value) -> Value {
    lane.wait_for_json(path, |response| {
        response.pointer(pointer) == Some(&expected)
    })
    .await
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_allocation_is_shipped_and_then_received_offline_from_its_delivery_note() {
    let mut home = start_store(1, true).await;
    let branch = home.start_branch().await;
    let warehouse = &home.lanes[0];
    let shop = &branch.lanes[0];
    let file = home.write("chain.csv", &chain_item_file());
    success(run_hq_command(&home, &["publish", &file, "--yes"]));

    for (lane, quantity, cost) in [(warehouse, "100", "0.40"), (shop, "3", "0.80")] {
        wait_for_chain_item(lane).await;
        lane.sign_in_as(Role::Manager).await;
        lane.run_commands(&format!("stock receive {ITEM} x {quantity} at {cost}"))
            .await;
    }
    shop.sell(ITEM).await;
    let price = format!("/v1/prices/{ITEM}");
    let level = format!("/v1/stock/{ITEM}");
    wait_for_field(warehouse, &price, "/other_stores/0/milli", json!(2000)).await;
    let check = wait_for_field(shop, &price, "/other_stores/0/milli", json!(100_000)).await;

    // The shop sells one a day and has two.
    let id = json_str(&check["other_stores"][0]["store"]);
    let allocate = || run_hq_command(&home, &["allocate", id, "--days", "10"]).1;
    let transfer = allocate()["transfers"][0].clone();
    assert_eq!(
        transfer["requested"]["lines"][0]["quantity"]["milli"], 8000,
        "{transfer}"
    );
    assert_eq!(allocate()["transfers"], json!([]));
    let number = &transfer["number"];
    wait_for_field(
        warehouse,
        "/v1/stock-lists/transfers",
        "/outgoing/0/number",
        number.clone(),
    )
    .await;

    home.hq.take().expect("there is a head office").0.kill();
    let mut too_many = json!({ "type": "transfer", "action": { "fulfill": { "number": number } } });
    too_many["lines"] =
        json!([{ "code": ITEM, "quantity": "60" }, { "code": ITEM, "quantity": "60" }]);
    let refused = warehouse.try_execute(json_command(&too_many)).await;
    assert!(
        format!("{refused:?}").contains("the stock is only 100"),
        "{refused:?}"
    );

    let ship = json!({ "type": "transfer", "action": { "fulfill": { "number": number } } });
    let shipped = warehouse.execute(json_command(&ship)).await.events;
    let [Event::Stock(StockEvent::TransferRecorded { transfer, .. })] = &shipped[..] else {
        panic!("{shipped:?}");
    };
    let receive = json_command(&json!({
        "type": "transfer",
        "action": { "receive-note": { "codes": transfer.note_codes() } },
        "lines": [{ "code": ITEM, "quantity": "7" }],
    }));
    shop.execute(receive.clone()).await;
    assert!(shop.try_execute(receive).await.is_err());
    wait_for_field(warehouse, &level, "/stock_milli", json!(92_000)).await;
    let row = wait_for_field(shop, &level, "/stock_milli", json!(9000)).await;
    // Two at 0.80 and seven at 0.40. The missing one is written off at the sender's cost.
    assert_eq!(row["cost"]["scaled"], 4889);
    wait_for_field(shop, &price, "/other_stores/0/milli", json!(100_000)).await;

    // Both stores have imported the same people, who are reported as likely duplicates.
    let is_about_stock = |it: &&Value| it["kind"] != "customer-conflict";
    shop.wait_for_json("/v1/exceptions", |all| {
        let all = all.as_array().into_iter().flatten();
        all.filter(is_about_stock)
            .map(|it| &it["kind"])
            .eq([&json!("transfer-differs")])
    })
    .await;
}
