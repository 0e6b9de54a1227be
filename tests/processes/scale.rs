//! Tests that a lane with a scale sells weighed items without manual weight entry.

use devices::scale::ScaleSimulator;
use model::{CartEvent, Event, Refusal};

use crate::common::*;

/// Bananas, which are sold by the pound. The scale reports kilograms.
const WEIGHED_ITEM: &str = "4011";

#[tokio::test]
async fn sells_the_weight_on_the_scale() {
    let scale = ScaleSimulator::start(0).expect("a free port");
    let mut store = start_store(1, false).await;
    let lane = &mut store.lanes[0];
    let at = scale.address().to_string();
    lane.reopen(&["--scale", &at]).await;
    lane.sign_in().await;
    let refusal = lane.refusal(&format!("scan {WEIGHED_ITEM}")).await;
    assert_matches!(refusal, Refusal::WeightNeeded { .. });
    scale.set_load("0.455".parse().expect("a weight"));
    let done = lane.scan(WEIGHED_ITEM).await;
    let weight = done.events.iter().find_map(|event| match event {
        Event::Cart(CartEvent::LineAdded { line, .. }) => Some(line.quantity.to_string()),
        _ => None,
    });
    assert_eq!(weight.as_deref(), Some("1.003 lb"));
    assert_eq!(scale.request_count(), 2);
    lane.pay_cash().await;
}
