//! Tests stock across two stores: lookup, allocation, and a transfer that is received without head office.

use std::time::{Duration, Instant};

use catalog::Role;
use model::{Command, Event, StockEvent};
use serde_json::{Value, json};

use crate::common::{Lane, Store, TIMEOUT, plain_items, runtime};
use crate::publications::run_hq_command;

fn command(json: Value) -> Command {
    serde_json::from_value(json).expect("a command")
}

/// Polls a route until the value at `pointer` is `expected`, and returns the whole response.
async fn wait_for(lane: &Lane, path: &str, pointer: &str, expected: Value) -> Value {
    let started = Instant::now();
    loop {
        let response = lane.client.get_json(path).await.expect("a response");
        if response.pointer(pointer) == Some(&expected) {
            return response;
        }
        assert!(started.elapsed() < TIMEOUT, "{path}: {response}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

#[test]
fn an_allocation_is_shipped_and_then_received_offline_from_its_delivery_note() {
    runtime().block_on(async {
        let mut home = Store::start(1, true).await;
        let branch = home.start_branch().await;
        let warehouse = &home.lanes[0];
        let shop = &branch.lanes[0];
        let item = &plain_items(1)[0];
        for (lane, quantity, cost) in [(warehouse, "100", "0.40"), (shop, "3", "0.80")] {
            lane.sign_in_as(Role::Manager).await;
            let delivery = json!({
                "type": "stock", "code": item, "quantity": quantity, "cost": cost, "operation": { "receive": {} },
            });
            lane.execute(command(delivery)).await;
        }
        shop.sell(item).await;
        let price = format!("/v1/prices/{item}");
        let level = format!("/v1/stock/{item}");
        wait_for(warehouse, &price, "/other_stores/0/milli", json!(2000)).await;
        let check = wait_for(shop, &price, "/other_stores/0/milli", json!(100_000)).await;

        // The shop sells one a day and has two.
        let id = check["other_stores"][0]["store"].as_str().expect("an id");
        let allocate = || run_hq_command(&home, &["allocate", id, "--days", "10"]).1;
        let transfer = allocate()["transfers"][0].clone();
        assert_eq!(transfer["requested"]["lines"][0]["quantity"]["milli"], 8000, "{transfer}");
        assert_eq!(allocate()["transfers"], json!([]));
        let number = &transfer["number"];
        wait_for(warehouse, "/v1/stock-lists/transfers", "/outgoing/0/number", number.clone()).await;

        home.hq.take().expect("there is a head office").0.kill();
        let ship = json!({ "type": "transfer", "action": { "fulfill": { "number": number } } });
        let shipped = warehouse.execute(command(ship)).await.events;
        let [Event::Stock(StockEvent::TransferRecorded { transfer, .. })] = &shipped[..] else {
            panic!("{shipped:?}");
        };
        let receive = command(json!({
            "type": "transfer",
            "action": { "receive-note": { "codes": transfer.note_codes() } },
            "lines": [{ "code": item, "quantity": "7" }],
        }));
        shop.execute(receive.clone()).await;
        assert!(shop.try_execute(receive).await.is_err());
        wait_for(warehouse, &level, "/stock_milli", json!(92_000)).await;
        let row = wait_for(shop, &level, "/stock_milli", json!(9000)).await;
        assert_eq!(row["cost"]["scaled"], 4800);
        wait_for(shop, &price, "/other_stores/0/milli", json!(100_000)).await;
        shop.wait_for_status("the shortfall is reported", |status| status.exceptions == 1).await;
    });
}
