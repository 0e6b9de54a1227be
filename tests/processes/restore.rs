//! Tests restores after the loss of every lane, and lanes that start from a copy of their directory.

use std::path::{Path, PathBuf};

use api::Mode;
use model::Refusal;

use super::backup::run_backup;
use crate::common::*;

/// Runs commands as a manager, and returns the number of their last receipt.
pub async fn run(lane: &Lane, script: &str) -> String {
    if lane.view().await.register.cashier.is_none() {
        lane.sign_in_as(Role::Manager).await;
    }
    let receipt = receipt_in(lane.run_commands(script).await);
    receipt
        .map(|receipt| receipt.id.to_string())
        .unwrap_or_default()
}

async fn sell(lane: &Lane, price: &str) -> String {
    run(lane, &format!("sell thing at {price} / cash")).await
}

/// Joins a second lane, and sells there.
async fn sell_at_new_lane(store: &mut Store, price: &str) -> String {
    store.join_lane(2).await;
    store.wait_replicated().await;
    sell(&store.lanes[1], price).await
}

async fn open_store(lanes: usize, with_hq: bool) -> Store {
    let store = start_store(lanes, with_hq).await;
    let items = "item_id,description,price,tax,open_price\nthing,Thing,1.00,none,yes\n";
    store.lanes[0].import("items", items).await;
    store.wait_replicated().await;
    store
}

/// Waits for the store's total before the sample promotions, and verifies that all lanes and head office agree with it.
async fn assert_total(store: &Store, expected_minor: i64) {
    let lane = &store.lanes[0];
    let total = async || lane.total("total", None).await + lane.total("discounts", None).await;
    wait_for("the expected total", total, |total| {
        *total == expected_minor
    })
    .await;
    store.assert_complete().await;
    assert!(lane.status().await.hq.forked_lanes.is_empty());
}

async fn wait_for_exception(lane: &Lane, text: &str) {
    lane.wait_for_status("staff are notified", |status| {
        status.exceptions > 0 && status.mode == Mode::Connected
    })
    .await;
    lane.wait_replicated().await;

    let open = async || success(run_as_manager(lane, "exceptions", &[]));
    wait_for(text, open, |open| open.to_string().contains(text)).await;
}

/// Sells 4.00 at the last lane, copies it, sells 100.00 twice, stops it, and puts the copy back.
async fn roll_back(store: &mut Store, put_back: fn(&Path, &Path)) -> PathBuf {
    let last = store.lanes.len() - 1;
    let old = store.path("old");
    let lane = &mut store.lanes[last];
    let dir = lane.dir.clone();

    sell(lane, "4.00").await;
    lane.stop();
    copy_dir(&dir, &old);
    lane.restart().await;
    sell(lane, "100.00").await;
    sell(lane, "100.00").await;
    store.wait_uploaded().await;
    store.lanes.remove(last).stop();
    // A leftover log would bring the newer sales back into the copy.
    assert!(!dir.join("journal.db-wal").exists(), "an unclean exit");
    put_back(&old, &dir);
    dir
}

/// Returns the id of a receipt of a lane that has taken a random number.
fn series_receipt(lane: &Lane, receipt: u32) -> String {
    let number = identity(&lane.dir).number;
    assert!(model::RECEIPT_SERIES.contains(&number), "{number}");
    format!("{number}-{receipt:06}")
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_copy_takes_over_the_open_sale_and_sells_beside_its_original() {
    let mut store = open_store(2, true).await;
    run(&store.lanes[1], "sell thing at 4.00").await;
    store.lanes[1].stop();
    copy_dir(&store.lane_dir(2), &store.lane_dir(3));

    let copy = start_successor(&launcher(), &store.lane_dir(3)).await;
    wait_for_exception(&copy, "lane-cloned").await;
    assert_eq!(
        run(&copy, "take over 2 / cash").await,
        series_receipt(&copy, 1)
    );
    store.lanes.push(copy);

    let original = &mut store.lanes[1];
    original.restart().await;
    original.wait_for_sale_to_end().await;
    assert_eq!(sell(original, "10.00").await, "2-000001");
    assert_total(&store, 1_400).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_older_copy_of_the_only_lane_replaces_it_and_recovers_its_sales() {
    let mut store = open_store(1, true).await;
    let dir = roll_back(&mut store, copy_dir).await;
    store.hq_process().kill();

    let mut lane = start_successor(&launcher(), &dir).await;
    assert_sells_in_series(&lane, "30.00", 1).await;
    // An ordinary restart keeps the number.
    lane.restart().await;
    assert_sells_in_series(&lane, "10.00", 2).await;

    wait_for_exception(&lane, "lane-cloned").await;
    success(run_as_manager(&lane, "retire", &["1"]));
    lane.wait_for_exceptions(0).await;

    store.lanes.push(lane);
    store.start_hq().await;
    assert_total(&store, 24_400).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_sales_of_a_copied_disk_count_and_its_overspending_is_reported() {
    let mut store = open_store(2, true).await;
    run(&store.lanes[1], "sell 20160 no GC-1 / cash").await;
    let dir = roll_back(&mut store, clone_disk).await;
    run(&store.lanes[0], "sell thing at 20.00 / with gift-card GC-1").await;
    store.wait_uploaded().await;
    store.lanes[0].stop();
    store.hq_process().kill();

    // The copy reaches nobody, so it reuses a receipt number and accepts the card of 25.00 again.
    let mut copy = start_lane(&dir, &[]).await;
    let script = "sell thing at 20.00 / risk with gift-card GC-1";
    assert_eq!(run(&copy, script).await, "2-000003");
    copy.stop();

    store.start_hq().await;
    store.lanes[0].restart().await;
    store.lanes[0].wait_connected().await;
    store.lanes.push(start_successor(&launcher(), &dir).await);

    let exceptions = async || success(run_as_manager(&store.lanes[0], "exceptions", &[]));
    wait_for("both exceptions", exceptions, |text| {
        text.to_string().contains("a second computer") && text.to_string().contains("overspent")
    })
    .await;
    store.assert_complete().await;
    assert_eq!(store.lanes[0].total("receipts", Some(2)).await, 5);
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_sales_of_a_destroyed_copy_count_if_they_reached_head_office() {
    let mut store = open_store(2, true).await;
    let dir = store.lane_dir(2);
    let image = store.path("image");
    store.lanes[1].stop();
    copy_dir(&dir, &image);

    // The store commits one branch, which head office has not seen.
    store.hq_process().kill();
    store.lanes[1].restart().await;
    sell(&store.lanes[1], "100.00").await;
    store.wait_replicated().await;
    store.lanes.remove(1).stop();
    store.lanes[0].stop();

    // The other one reaches only head office.
    clone_disk(&image, &dir);
    store.start_hq().await;
    let mut copy = start_lane(&dir, &[]).await;
    sell(&copy, "30.00").await;
    copy.wait_for_status("head office has the sale", |status| {
        status.hq.lag_entries == 0 && status.hq.problem.is_none()
    })
    .await;
    copy.kill();
    std::fs::remove_dir_all(&dir).expect("a directory");

    store.lanes[0].restart().await;
    let receipts = async || store.lanes[0].total("receipts", Some(2)).await;
    wait_for("both branches count", receipts, |count| *count == 2).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_disk_image_of_the_only_lane_salvages_the_sales_at_head_office() {
    let mut store = open_store(1, true).await;
    let dir = roll_back(&mut store, clone_disk).await;
    store.hq_process().kill();

    let mut image = start_lane(&dir, &[]).await;
    assert_eq!(sell(&image, "30.00").await, "1-000002");
    image.wait_replicated().await;
    image.stop();

    store.start_hq().await;
    store.lanes.push(start_successor(&launcher(), &dir).await);
    wait_until("both branches count", async || {
        store.receipt_count().await == 4
    })
    .await;
    store.assert_complete().await;
}

async fn assert_sells_in_series(lane: &Lane, price: &str, receipt: u32) {
    assert_eq!(sell(lane, price).await, series_receipt(lane, receipt));
}

/// Backs up the first lane, and returns the file with the recovery key.
fn back_up(store: &Store, destination: &[&str]) -> String {
    run_backup(&store.lanes[0], destination, 0);
    let shown = run_backup(&store.lanes[0], &["--show-key"], 0);
    store.write("key", json_str(&shown["recovery_key"]))
}

/// Kills every lane and moves its directory away. Returns a code with which the store can enroll again.
fn destroy(store: &mut Store) -> String {
    let id = identity(&store.lane_dir(1)).store.to_string();
    for mut lane in store.lanes.drain(..) {
        lane.kill();
        drop(std::fs::remove_dir_all(lane.dir.with_extension("gone")));
        std::fs::rename(&lane.dir, lane.dir.with_extension("gone")).expect("a move");
    }
    let issued = run_lanemesh(&[
        "hq",
        "enroll",
        "--dir",
        path_str(&store.hq_dir()),
        "--store",
        &id,
    ]);
    String::from_utf8_lossy(&issued.stdout).trim().to_owned()
}

/// Kills a restore while it waits for head office, which is frozen.
fn interrupt(store: &Store, restore: &[&str]) {
    let dir = store.lane_dir(1);
    let (hq, _) = store.hq.as_ref().expect("head office");
    send_signal(hq.pid(), Signal::Stop);
    let mut process = spawn(launcher().command(restore).unwrap(), &dir);
    let created = poll_blocking(TIMEOUT, || dir.join("customers.db").metadata().ok());
    assert!(created.is_some(), "{}", process.output());
    process.kill();
    send_signal(hq.pid(), Signal::Continue);
}

/// Pays 3.00 with gift cards, and sells one of 25.00.
async fn check_approvals(lane: &Lane) {
    wait_for_exception(lane, "continues on register").await;
    run(lane, "sell thing at 1.00").await;
    let refused = lane.refusal("with gift-card GC-1").await;
    assert_matches!(refused, Refusal::RestoreRiskNeeded { .. });
    assert_eq!(
        run(lane, "risk with gift-card GC-1").await,
        series_receipt(lane, 1)
    );
    run(
        lane,
        "sell 20160 no GC-2 / cash / sell thing at 1.00 / with gift-card GC-2",
    )
    .await;
    success(run_as_manager(
        lane,
        "exceptions",
        &["--settle", "1", "--decision", "checked"],
    ));
    lane.wait_for_exceptions(0).await;
    run(lane, "sell thing at 1.00 / with gift-card GC-1").await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_destroyed_store_is_restored_with_the_newer_sales_from_head_office() {
    let mut store = open_store(1, true).await;
    let dir = store.lane_dir(1);
    let usb = store.path("usb");
    run(&store.lanes[0], "sell 20160 no GC-1 / cash").await;
    let key = back_up(&store, &["--to", path_str(&usb)]);
    sell_at_new_lane(&mut store, "100.00").await;
    assert_total(&store, 12_500).await;
    let code = destroy(&mut store);

    let base = ["restore", path_str(&dir), "--key-file", &key];
    let mut restore = [&base[..], &["--from", path_str(&usb)]].concat();
    assert_contains!(run_json(&restore).1, "hq enroll --store");
    restore.extend(["--hq-code", &code]);
    interrupt(&store, &restore);
    let summary = success(run_json(&restore));
    assert_eq!(
        json!([summary["receipts_from_hq"], summary["lanes"][1]["number"]]),
        json!([1, 2])
    );
    assert_contains!(run_json(&restore).1, "already contains");
    success(run_json(&["verify", path_str(&dir)]));
    add_lane(&mut store, &dir).await;
    check_approvals(&store.lanes[0]).await;
    back_up(&store, &["--to-hq"]);
    assert_eq!(sell_at_new_lane(&mut store, "7.00").await, "12-000001");
    assert_total(&store, 16_000).await;

    let code = destroy(&mut store);
    success(run_json(
        &[&base[..], &["--from-hq", "--hq-code", &code]].concat(),
    ));
    add_lane(&mut store, &dir).await;
    assert_sells_in_series(&store.lanes[0], "1.00", 1).await;
    assert_total(&store, 16_100).await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_and_an_old_lane_add_their_sales_after_a_restore() {
    let mut store = open_store(1, true).await;
    let dir = store.lane_dir(1);
    let old = store.lane_dir(2);
    let usb = store.path("usb");
    let key = back_up(&store, &["--to", path_str(&usb)]);
    sell_at_new_lane(&mut store, "100.00").await;
    assert_total(&store, 10_000).await;
    store.hq_process().kill();
    sell(&store.lanes[1], "20.00").await;
    store.lanes.iter_mut().for_each(Lane::kill);
    store.start_hq().await;
    let code = destroy(&mut store);

    success(run_json(&[
        "restore",
        path_str(&dir),
        "--key-file",
        &key,
        "--from",
        path_str(&usb),
        "--without-hq",
    ]));
    add_lane(&mut store, &dir).await;
    assert_sells_in_series(&store.lanes[0], "3.00", 1).await;
    wait_for_exception(&store.lanes[0], "continues on register").await;
    success(run_as_manager(&store.lanes[0], "enroll", &[&code]));
    assert_total(&store, 10_300).await;

    std::fs::rename(old.with_extension("gone"), &old).expect("a move");
    let mut unaware = start_lane(&old, &[]).await;
    unaware
        .wait_for_warning("no longer belongs to the store")
        .await;
    unaware.stop();

    let before = identity(&old);
    assert_eq!(run_json(&["join", path_str(&old), "--code", "wrong"]).0, 1);
    assert_eq!(identity(&old), before);
    join(&store.lanes[0], &old, &[]).await;
    add_lane(&mut store, &old).await;
    assert_total(&store, 12_300).await;
}
