//! Tests that a lane logs and records its outages, and that the history can be read back.

use std::time::Duration;

use api::OutageRecord;
use model::{LaneCondition, PeerLink};

use crate::common::*;

/// Slightly longer than the period after startup in which a lane records nothing.
const STARTUP_PERIOD: Duration = Duration::from_secs(6);

/// Returns the records of the first lane.
async fn history(store: &Store) -> Vec<OutageRecord> {
    let history = store.lanes[0]
        .client
        .outages(1)
        .await
        .expect("the lane answers");
    history.records
}

/// Waits for a record whose summary starts with `words`, and returns it.
async fn wait_for_record(store: &Store, words: &str) -> OutageRecord {
    let is_wanted = |record: &OutageRecord| record.summary.starts_with(words);
    let records = wait_for(
        words,
        async || history(store).await,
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
    let began = wait_for_record(&store, "lane 3 is unreachable").await;
    wait_for_record(&store, "head office is unreachable").await;
    store.start_hq().await;
    store.lanes[2].restart().await;
    let ended = wait_for_record(&store, "lane 3 is reachable after an outage of").await;
    let lasted_ms = ended.change.expect("a change").outage_ms;
    let between_ms = ended.at.unix_ms - began.at.unix_ms;
    assert!(lasted_ms.abs_diff(between_ms) < 500, "{lasted_ms} ms");
    wait_for_record(&store, "head office is reachable after an outage").await;

    // Lane 2 is switched off, which is not an outage.
    store.lanes[1].stop();
    wait_for_record(&store, "lane 2 is switched off").await;
    let before = history(&store).await;
    let link = PeerLink::Unreachable;
    let mut changes = before.iter().filter_map(|record| record.change.as_ref());
    let is_outage = changes.any(|it| it.condition == LaneCondition::Peer { lane: 2, link });
    assert!(!is_outage, "{before:#?}");

    store.lanes[0].stop();
    assert_contains!(
        store.lanes[0].log(),
        "lane 3 is unreachable",
        &ended.summary
    );
    store.lanes[0].restart().await;
    let after = history(&store).await;
    assert!(after.starts_with(&before), "{before:#?}\n{after:#?}");
    let printed = store.lanes[0].run_cli("status", &["--history"]);
    assert_contains!(
        printed,
        &ended.summary,
        "this lane shut down",
        "this lane started"
    );
}
