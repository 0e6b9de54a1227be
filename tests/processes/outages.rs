//! Tests that a lane logs and journals its outages, and that the history can be read back.

use std::time::{Duration, Instant};

use api::OutageRecord;
use model::{LaneCondition, PeerLink};

use crate::common::{Lane, Store, path_str, plain_items, run_lanemesh};

/// Slightly longer than the period after startup in which a lane records nothing.
const STARTUP_PERIOD: Duration = Duration::from_secs(6);
const TIMEOUT: Duration = Duration::from_secs(60);

async fn history(lane: &Lane) -> Vec<OutageRecord> {
    let history = lane.client.outages(1).await.expect("the lane answers");
    history.records
}

/// Waits for a record whose summary starts with `words`, and returns it.
async fn wait_for(lane: &Lane, words: &str) -> OutageRecord {
    let started = Instant::now();
    loop {
        let records = history(lane).await;
        if let Some(found) = records.iter().find(|it| it.summary.starts_with(words)) {
            return found.clone();
        }
        assert!(started.elapsed() < TIMEOUT, "no '{words}' in {records:#?}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn outages_are_logged_and_survive_a_restart() {
    let mut store = Store::start(3, true).await;
    store.lanes[0].sign_in().await;
    tokio::time::sleep(STARTUP_PERIOD).await;

    // Head office and lane 3 fail, and both come back.
    store.hq.as_mut().expect("head office").0.kill();
    store.lanes[2].process.kill();
    store.lanes[0].sell(&plain_items(1)[0]).await;
    let began = wait_for(&store.lanes[0], "lane 3 is unreachable").await;
    wait_for(&store.lanes[0], "head office is unreachable").await;
    store.start_hq().await;
    store.lanes[2] = store.start_lane(&store.lane_dir(3)).await;
    let ended = wait_for(&store.lanes[0], "lane 3 is reachable after an outage of").await;
    let lasted_ms = ended.change.expect("a change").outage_ms;
    let between_ms = ended.at.unix_ms - began.at.unix_ms;
    assert!(lasted_ms.abs_diff(between_ms) < 500, "{lasted_ms} ms");
    wait_for(&store.lanes[0], "head office is reachable after an outage").await;

    // Lane 2 is switched off, which is not an outage.
    store.lanes[1].stop();
    wait_for(&store.lanes[0], "lane 2 is switched off").await;
    let before = history(&store.lanes[0]).await;
    let link = PeerLink::Unreachable;
    let mut changes = before.iter().filter_map(|record| record.change.as_ref());
    let is_outage = changes.any(|it| it.condition == LaneCondition::Peer { lane: 2, link });
    assert!(!is_outage, "{before:#?}");

    // The last change is usually not journaled yet when the lane is told to close.
    store.lanes[0].stop();
    let files = std::fs::read_dir(store.lane_dir(1).join("logs")).expect("the lane has logs");
    let read = |file: std::fs::DirEntry| std::fs::read_to_string(file.path()).expect("a log");
    let log: String = files.flatten().map(read).collect();
    assert!(log.contains("lane 3 is unreachable"), "{log}");
    assert!(log.contains(&ended.summary), "{log}");
    let dir = store.lane_dir(1);
    store.lanes[0] = store.start_lane(&dir).await;
    let after = history(&store.lanes[0]).await;
    assert!(after.starts_with(&before), "{before:#?}\n{after:#?}");
    let printed = run_lanemesh(&["status", path_str(&dir), "--history"]);
    let printed = String::from_utf8_lossy(&printed.stdout);
    for words in [&ended.summary, "this lane shut down", "this lane started"] {
        assert!(printed.contains(words), "{words}: {printed}");
    }
}
