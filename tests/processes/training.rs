//! Tests that nothing done in training mode is counted anywhere. The tests use the lane's API.

use api::LaneView;
use model::{Command, Event, SessionCommand, TrainingEvent};
use serde_json::Value;

use crate::common::{Lane, Store, plain_items, runtime};

async fn snapshot_totals(lane: &Lane, item: &str) -> Vec<Value> {
    let mut found = Vec::new();
    for path in ["/v1/totals", "/v1/reports/x", "/v1/exceptions", "/v1/stock"] {
        found.push(lane.client.get_json(path).await.expect("a response"));
    }
    let price = lane.client.check_price(item).await.expect("a response");
    found.push(Value::from(price.expect("a price").stock_milli));
    found
}

#[test]
fn training_affects_no_totals_and_survives_a_crash() {
    runtime().block_on(async {
        let mut store = Store::start(1, true).await;
        let item = plain_items(1)[0].clone();
        let lane = &mut store.lanes[0];
        lane.sign_in().await;
        lane.sell(&item).await;
        lane.wait_replicated().await;
        let before = snapshot_totals(lane, &item).await;
        let receipts = lane.status().await.receipts;
        lane.execute(Command::Session(SessionCommand::BeginTraining))
            .await;
        let scanned = lane.scan(&item).await;
        let marked =
            |event: &Event| matches!(event, Event::Training(TrainingEvent::Training { .. }));
        assert!(scanned.events.iter().all(marked), "{scanned:?}");
        lane.crash_and_restart().await;
        let is_training = |view: &LaneView| view.register.is_training && view.totals.is_some();
        let view = lane.wait_for_view("the training sale", is_training).await;
        assert_eq!(view.totals.expect("an open sale").lines.len(), 1);
        lane.pay_cash().await;
        let paid = |view: &LaneView| view.register.last_receipt.is_some();
        let view = lane.wait_for_view("a receipt", paid).await;
        let receipt = view.register.last_receipt.expect("a receipt");
        assert_eq!(receipt.id, "T1-000001");
        let path = format!("/v1/receipts/{}?format=text", receipt.id);
        let document = lane.client.get_text(&path).await.expect("paper");
        assert!(document.contains("*** TRAINING ***"), "{document}");
        assert!(document.contains("NOT A RECEIPT"), "{document}");
        let report = lane
            .client
            .get_json("/v1/reports/x")
            .await
            .expect("a report");
        assert_eq!(report["training"], true);
        assert_eq!(report["report"]["receipts"]["count"], 1);
        let document = lane.client.get_text("/v1/reports/x?format=text").await;
        assert!(document.expect("paper").contains("*** TRAINING ***"));
        assert_eq!(lane.status().await.receipts, receipts);
        assert!(
            lane.try_execute(Command::Session(SessionCommand::SignOut))
                .await
                .is_err()
        );
        lane.scan(&item).await;
        lane.execute(Command::Session(SessionCommand::EndTraining))
            .await;
        let has_left_training = |view: &LaneView| !view.register.is_training;
        let view = lane
            .wait_for_view("the end of training", has_left_training)
            .await;
        assert_eq!(view.register.cart, None);
        assert!(lane.client.get_text(&path).await.is_err());
        lane.wait_replicated().await;
        assert_eq!(snapshot_totals(lane, &item).await, before);
        // The next real sale continues the receipt numbering where it left off before training.
        lane.sell(&item).await;
        let second = |view: &LaneView| {
            let last = view.register.last_receipt.as_ref();
            last.is_some_and(|receipt| receipt.id == "1-000002")
        };
        lane.wait_for_view("the second receipt", second).await;
        store.wait_uploaded().await;
        store.assert_verified();
    });
}
