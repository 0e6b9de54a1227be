//! Tests that nothing done in training mode is counted anywhere. The tests use the lane's API.

use crate::common::*;

async fn snapshot_totals(lane: &Lane) -> Vec<Value> {
    let mut found = Vec::new();
    for path in ["/v1/totals", "/v1/reports/x", "/v1/exceptions", "/v1/stock"] {
        found.push(lane.get_json(path).await);
    }
    let price = lane.client.check_price(ITEM).await.expect("a response");
    found.push(Value::from(price.expect("a price").stock_milli));
    found
}

#[tokio::test]
async fn training_affects_no_totals_and_survives_a_crash() {
    let mut store = start_store(1, true).await;
    let lane = &mut store.lanes[0];
    sign_in_and_sell(lane).await;
    lane.wait_replicated().await;
    let before = snapshot_totals(lane).await;
    let receipts = lane.status().await.receipts;
    lane.run_commands("train").await;
    lane.scan(ITEM).await;
    lane.restart().await;
    let view = lane
        .wait_for_view("the training sale", |view| {
            view.register.is_training && view.totals.is_some()
        })
        .await;
    assert_eq!(view.totals.expect("an open sale").lines.len(), 1);
    lane.execute(CASH).await;
    let view = lane
        .wait_for_view("a receipt", |view| view.register.last_receipt.is_some())
        .await;
    let receipt = view.register.last_receipt.expect("a receipt");
    assert_eq!(receipt.id, "T1-000001");
    let path = format!("/v1/receipts/{}?format=text", receipt.id);
    let document = lane.get_text(&path).await;
    assert_contains!(document, "*** TRAINING ***", "NOT A RECEIPT");
    let report = lane.get_json("/v1/reports/x").await;
    assert_eq!(report["training"], true);
    assert_eq!(report["report"]["receipts"]["count"], 1);
    assert_contains!(
        lane.get_text("/v1/reports/x?format=text").await,
        "*** TRAINING ***"
    );
    assert_eq!(lane.status().await.receipts, receipts);
    lane.scan(ITEM).await;
    lane.run_commands("train off").await;
    let view = lane
        .wait_for_view("the end of training", |view| !view.register.is_training)
        .await;
    assert_eq!(view.register.cart, None);
    lane.assert_get_fails(&path).await;
    lane.wait_replicated().await;
    assert_eq!(snapshot_totals(lane).await, before);
    // The next real sale continues the receipt numbering where it left off before training.
    lane.sell(ITEM).await;
    assert_eq!(lane.last_receipt().await.id, "1-000002");
    store.assert_complete().await;
}
