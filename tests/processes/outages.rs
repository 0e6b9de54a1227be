//! Tests that a lane logs and records its outages, and that the history can be read back.

use std::time::Duration;

use api::OutageRecord;
use model::{LaneCondition, PeerLink};

use crate::common::*;

/// Slightly longer than the period after startup in which a lane records nothing.
const STARTUP_PERIOD: Duration = Duration::from_secs(6);

async fn history(lane: &Lane) -> Vec<OutageRecord> {
    let history = lane.client.outages(1).await.expect("the lane answers");
    history.records
}

/// Waits for a record whose summary starts with `words`, and returns it.
async fn wait_for_record(lane: &Lane, words: &str) -> OutageRecord {
    let is_wanted = |record: &OutageRecord| record.summary.starts_with(words);
    let records = wait_for(
        words,
        async || history(lane).await,
        |all| all.iter().any(is_wanted),
    )
    .await;
    records.into_iter().find(is_wanted).expect("a record")
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn outages_are_logged_and_survive_a_restart() {
    let mut store = start_store(3, true).await;
    store.lanes[0].sign_in().await;
    tokio::time::sleep(STARTUP_PERIOD).await;

    // Head office and lane 3 fail, and both come back.
    store.hq_process().kill();
    store.lanes[2].kill();
    store.lanes[0].sell(ITEM).await;
    let began = wait_for_record(&store.lanes[0], "lane 3 is unreachable").await;
    wait_for_record(&store.lanes[0], "head office is unreachable").await;
    store.start_hq().await;
    store.lanes[2].restart().await;
    let ended = wait_for_record(&store.lanes[0], "lane 3 is reachable after an outage of").await;
    let lasted_ms = ended.change.expect("a change").outage_ms;
    let between_ms = ended.at.unix_ms - began.at.unix_ms;
    assert!(lasted_ms.abs_diff(between_ms) < 500, "{lasted_ms} ms");
    wait_for_record(&store.lanes[0], "head office is reachable after an outage").await;

    // Lane 2 is switched off, which is not an outage.
    store.lanes[1].stop();
    wait_for_record(&store.lanes[0], "lane 2 is switched off").await;
    let before = history(&store.lanes[0]).await;
    let link = PeerLink::Unreachable;
    let mut changes = before.iter().filter_map(|record| record.change.as_ref());
    let is_outage = changes.any(|it| it.condition == LaneCondition::Peer { lane: 2, link });
    assert!(!is_outage, "{before:#?}");

    store.lanes[0].stop();
    let log = store.lanes[0].log();
    assert_contains!(log, "lane 3 is unreachable", &ended.summary);
    store.lanes[0].restart().await;
    let after = history(&store.lanes[0]).await;
    assert!(after.starts_with(&before), "{before:#?}\n{after:#?}");
    let printed = store.lanes[0].run_cli("status", &["--history"]);
    assert_contains!(
        printed,
        &ended.summary,
        "this lane shut down",
        "this lane started"
    );
}
