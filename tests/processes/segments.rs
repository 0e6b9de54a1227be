//! Sealed history on real lanes, whose days last a fraction of a second.

use std::path::Path;

use api::{Query, QueryReply, Update};
use storage::SegmentPresence::{self, Dropped, Held};
use storage::{OfflineJournal, SEGMENTS_FOLDER, SegmentId};

use super::backup::run_backup;
use crate::common::*;

async fn open_store(lanes: usize, with_hq: bool) -> Store {
    let overrides = format!(
        "{},seal_interval_ms=100,history_day_ms=100,scrub_interval_ms=100",
        overrides::FAST
    );
    start_store_with(lanes, with_hq, &overrides).await
}

fn segments(lane: &Lane, presence: SegmentPresence) -> Vec<SegmentId> {
    OfflineJournal::open(&lane.dir)
        .and_then(|journal| journal.list_segments(presence))
        .expect("a journal")
}

/// The last entry of some sales.
#[derive(Clone, Copy)]
struct Sold(ledger::LaneId, ledger::Seq);

async fn sell(lane: &Lane) -> Sold {
    lane.sign_in().await;
    let mut seq = 0;
    for item in plain_items(3) {
        lane.scan(&item).await;
        seq = lane.execute(CASH).await.seq;
    }
    Sold(lane.view().await.lane, seq)
}

/// Waits until all entries up to `seq` are in segments with this presence.
async fn wait_sealed(lane: &Lane, Sold(author, seq): Sold, presence: SegmentPresence) {
    wait_until(
        &format!("entry {seq} is sealed and {presence:?}"),
        async || {
            let ids = segments(lane, presence)
                .into_iter()
                .filter(|id| id.lane == author);
            ids.fold(1, |next, id| {
                if id.first_seq <= next {
                    id.end.next_seq
                } else {
                    next
                }
            }) > seq
        },
    )
    .await;
}

pub fn export(lane: &Lane) -> Result<String, String> {
    let output = run_lanemesh(&["export", path_str(&lane.dir), "--format", "csv"]);
    if output.status.success() {
        Ok(stdout_of(&output))
    } else {
        Err(stderr_of(&output))
    }
}

/// Exports from a lane that has just joined. The only acceptable failure is that it is still fetching history.
async fn first_export(lane: &Lane) -> String {
    let exported = wait_for(
        "the history is fetched",
        async || export(lane),
        |result| {
            !result
                .as_ref()
                .is_err_and(|text| text.contains("has not fetched"))
        },
    );
    exported.await.expect("an export")
}

async fn wait_for_export(lane: &Lane, expected: &str) {
    wait_until("the export is the same", async || {
        export(lane).as_deref() == Ok(expected)
    })
    .await;
}

async fn keep_days(lane: &Lane, days: u32) {
    lane.import("settings", &format!("history_days = {days}"))
        .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_lane_fetches_exports_and_repairs_sealed_history() {
    let mut store = open_store(2, false).await;
    // Nothing may be dropped, because there is neither a head office nor a backup.
    keep_days(&store.lanes[0], 1).await;
    let sold = sell(&store.lanes[1]).await;
    let expected = first_export(&store.lanes[1]).await;
    assert_contains!(expected, "2-000003");
    wait_sealed(&store.lanes[0], sold, Held).await;
    store.lanes[1].stop();
    store.join_lane(3).await;
    let new = &store.lanes[2];
    wait_sealed(new, sold, Held).await;
    wait_for_export(new, &expected).await;

    let file = new
        .dir
        .join(SEGMENTS_FOLDER)
        .join(segments(new, Held)[0].file());
    write_file(&file, "damaged");
    wait_until("the segment is replaced", async || {
        file.metadata().is_ok_and(|file| file.len() > 100)
    })
    .await;
    sell(new).await;
    let (_, status) = run_at_lane(new, "status");
    assert!(
        status["storage"]["segment_bytes"].as_u64() > Some(0),
        "{status}"
    );
    assert_eq!(segments(&store.lanes[0], Dropped), []);
    store.assert_verified();

    store.lanes[2].stop();
    std::fs::remove_file(&file).expect("a file");
    assert_eq!(store.verify().0, 1);
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn old_segments_are_left_to_head_office_and_fetched_again() {
    let mut store = open_store(2, true).await;
    let first = &store.lanes[0];
    let sold = sell(&store.lanes[1]).await;
    let expected = first_export(&store.lanes[1]).await;
    keep_days(first, 1).await;
    wait_sealed(first, sold, Dropped).await;
    store.wait_uploaded().await;
    store.lanes[1].stop();
    let first = &store.lanes[0];
    wait_until("the export is refused", async || {
        export(first).is_err_and(|text| text.contains("history_days"))
    })
    .await;
    let report = success(run_json(&[
        "verify",
        path_str(&first.dir),
        "--hq",
        path_str(&store.hq_dir()),
    ]));
    assert_lacks!(report, "not recomputed");
    keep_days(first, 0).await;
    wait_for_export(first, &expected).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn old_segments_are_left_to_a_peers_backup_and_move_to_a_new_drive() {
    let store = open_store(2, false).await;
    let [first, second] = first_lanes(&store);
    let [old, new] = ["old", "new"].map(|name| first.dir.with_file_name(name));
    let back_up = |drive| run_backup(first, &["--to", path_str(drive)], 0);
    let sold = sell(second).await;
    let expected = first_export(second).await;
    wait_sealed(first, sold, Held).await;
    back_up(&old);
    keep_days(first, 1).await;
    for lane in [first, second] {
        wait_sealed(lane, sold, Dropped).await;
    }
    back_up(&new);
    std::fs::remove_dir_all(&old).expect("a folder");
    keep_days(first, 0).await;
    wait_for_export(second, &expected).await;
}

/// Sends a query over the window link of the lane in `dir`.
pub fn ask(dir: &Path, query: Query) -> QueryReply {
    try_ask(dir, query).expect("a reply")
}

pub fn try_ask(dir: &Path, query: Query) -> Result<QueryReply, api::LaneProblem> {
    let mut port = node::connect_window(&RUNTIME, dir, None, &egui::Context::default());
    poll_blocking(TIMEOUT, || port.poll_updates().pop()).expect("a connection");
    port.send_query(1, query);

    let reply = poll_blocking(TIMEOUT, || {
        port.poll_updates()
            .into_iter()
            .find_map(|update| match update {
                Update::Reply { reply, .. } => Some(reply),
                _ => None,
            })
    });
    reply.expect("a response")
}

pub fn search(lane: &Lane, text: &str, after: Option<&str>) -> Vec<String> {
    let text = text.to_owned();
    let after = after.map(str::to_owned);
    match ask(
        &lane.dir,
        Query::Receipts {
            search: api::ReceiptSearch {
                text,
                day: None,
                after,
            },
        },
    ) {
        QueryReply::Receipts(list) => list.receipts.into_iter().map(|one| one.receipt).collect(),
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn sealed_receipts_are_found_reported_and_refunded_once() {
    let store = open_store(2, false).await;
    let [first, second] = first_lanes(&store);
    wait_sealed(first, sell(second).await, Held).await;
    first.sign_in_as(Role::Manager).await;
    assert_eq!(
        search(first, "", None),
        ["2-000003", "2-000002", "2-000001"]
    );
    assert_eq!(search(first, "", Some("2-000002")), ["2-000001"]);
    assert_eq!(search(first, "2-000002", None), ["2-000002"]);
    let receipt = "2-000001".to_owned();
    ask(&first.dir, Query::Receipt { receipt });
    let last = second.last_receipt().await;
    let QueryReply::StoreSales(sales) = ask(
        &first.dir,
        Query::StoreSales {
            day: Some(last.day),
        },
    ) else {
        panic!("not a report");
    };
    assert!(sales.totals.receipts.count > 0);

    let refund = "return 2-000001 1";
    first.run_commands(refund).await;
    let refunded = Sold(first.view().await.lane, first.execute(CASH).await.seq);
    wait_sealed(second, refunded, Held).await;
    let again = second.refusal(refund).await;
    assert_matches!(again, model::Refusal::AlreadyReturned { .. });
    store.assert_verified();
}
