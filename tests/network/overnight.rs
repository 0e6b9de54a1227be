//! Tests that a night changes nothing (guarantee P14).

use api::LaneStatus;

use super::store::{LanStore, wait_for_exception, write_off};
use crate::common::*;

/// Returns the exceptions without their log indexes, which belong to an epoch.
async fn exceptions(lane: &Lane) -> Value {
    let mut list = lane.get_json("/v1/exceptions").await;
    for exception in list.as_array_mut().expect("a list") {
        exception["index"] = Value::Null;
    }
    list
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn costs_and_settlements_survive_a_handover_to_the_lane_that_closed_first() {
    let Some(mut store) = LanStore::start_with_kettles().await else {
        return;
    };
    let day = store.lanes[0]
        .complete_sale("sell 20160 no GC-1 / cash")
        .await
        .day;
    store.lanes[0]
        .run_commands("stock receive kettle x 10 at 2.00")
        .await;
    store.wait_settled().await;

    // Lane 1 closes early. Of the other two, the one without the vote is cut off.
    store.lanes[0].stop();
    let has_one_voter =
        |status: &LaneStatus| status.lanes.iter().filter(|it| it.voter).count() == 1;
    for lane in &store.lanes[1..] {
        lane.wait_for_status("one voter is left", has_one_voter)
            .await;
    }
    let voter = store.wait_for_leader_among(&[1, 2]).await;
    let learner = store.other_indexes(&[0, voter])[0];
    store.cut_wan(&[learner]);
    store.partition_lane(learner);
    let online = &store.lanes[voter];
    let offline = &store.lanes[learner];
    offline.wait_offline().await;

    // The offline sale is made first, and is valued first, although it is applied last.
    offline
        .complete_sale("scan kettle x 9 / risk with gift-card GC-1 / cash")
        .await;
    online
        .run_commands("stock receive kettle x 10 at 6.00")
        .await;
    online
        .complete_sale("scan kettle x 3 / with gift-card GC-1 / cash")
        .await;
    online.wait_replicated().await;
    store.lan.heal();

    wait_for_exception(online, "was overspent by 25.00").await;
    write_off(online, 1).await;
    let report = format!("/v1/stock-days/{day}");
    let costs = online
        .wait_for_json(&report, |it| it["cost_of_sales"] == 3491)
        .await;
    online.wait_replicated().await;
    let settled = exceptions(online).await;

    for index in [learner, voter] {
        store.lanes[index].wait_uploaded().await;
        store.lanes[index].stop();
    }
    store.lanes[0].restart().await;
    let first = &store.lanes[0];
    first.wait_connected().await;
    first.wait_replicated().await;

    assert_eq!(exceptions(first).await, settled);
    first.wait_for_json(&report, |it| *it == costs).await;
}
