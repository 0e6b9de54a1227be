//! Tests restores after the loss of every lane, and lanes that start from an older copy of their directory.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use api::{LaneProblem, Mode};
use catalog::Role;
use model::{Event, Refusal, SaleEvent};
use serde_json::{Value, json};
use testkit::syntax::command;

use crate::common::{
    self, Lane, Store, path_str, run_json, run_lanemesh, runtime, with_manager_auth,
};

const TIMEOUT: Duration = Duration::from_secs(90);

#[track_caller]
fn succeed(arguments: &[&str]) -> Value {
    let (exit, output) = run_json(arguments);
    assert_eq!(exit, 0, "{output:#}");
    output
}

/// Copies a directory's contents, over any files that are already there.
fn copy(from: &Path, to: &Path) {
    let copied = std::process::Command::new("cp")
        .arg("-a")
        .arg(from.join("."))
        .arg(to)
        .status();
    assert!(copied.expect("cp runs").success());
}

/// Runs commands as a manager, and returns the numbers of their receipts.
async fn run(lane: &Lane, script: &str) -> String {
    if lane
        .client
        .view()
        .await
        .expect("a view")
        .register
        .cashier
        .is_none()
    {
        lane.sign_in_as(Role::Manager).await;
    }
    let mut receipts = String::new();
    for step in script.split(" / ") {
        for event in lane.execute(command(step)).await.events {
            if let Event::Sale(SaleEvent::Completed { receipt, .. }) = event {
                receipts.push_str(&receipt.id);
            }
        }
    }
    receipts
}

async fn sell(lane: &Lane, price: &str) -> String {
    run(lane, &format!("sell thing at {price} / cash")).await
}

async fn start_store(lanes: usize, with_hq: bool) -> Store {
    let store = Store::start(lanes, with_hq).await;
    let items = b"item_id,description,price,tax,open_price\nthing,Thing,1.00,none,yes\n".to_vec();
    let report = store.lanes[0]
        .client
        .import(Some("items"), items, &mut |_| ())
        .await
        .expect("an import");
    assert_eq!(report["problem_count"], 0, "{report}");
    for lane in &store.lanes {
        lane.wait_caught_up_with(&store.lanes[0]).await;
    }
    store
}

/// Waits for the store's total before the sample promotions, and verifies that all lanes and head office agree with it.
async fn assert_total(store: &Store, expected_minor: i64) {
    let started = Instant::now();
    loop {
        let totals = store.lanes[0].client.totals().await.expect("totals");
        let rows = totals.as_array().expect("rows").iter();
        let total: i64 = rows
            .filter_map(|row| {
                Some(row["total"]["total"].as_i64()? + row["total"]["discount"].as_i64()?)
            })
            .sum();
        if total == expected_minor {
            break;
        }
        assert!(started.elapsed() < TIMEOUT, "{totals:#}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    store.wait_uploaded().await;
    store.assert_verified();
    assert!(store.lanes[0].status().await.hq.forked_lanes.is_empty());
}

async fn wait_for_exception(lane: &Lane, text: &str) {
    lane.wait_for_status("staff are notified", |status| {
        status.exceptions > 0 && status.mode == Mode::Connected
    })
    .await;
    lane.wait_replicated().await;
    let listed = succeed(&["exceptions", path_str(&lane.dir)]).to_string();
    assert!(listed.contains(text), "{listed}");
}

/// Sells 4.00 at the last lane, copies it, sells 100.00 twice, stops it, and puts the copy back.
async fn roll_back(store: &mut Store, is_in_place: bool) -> PathBuf {
    let last = store.lanes.len() - 1;
    let dir = store.lanes[last].dir.clone();
    let old = store.dir.path().join("old");
    sell(&store.lanes[last], "4.00").await;
    store.lanes[last].stop();
    copy(&dir, &old);
    store.lanes[last] = Lane::start(&dir).await;
    sell(&store.lanes[last], "100.00").await;
    sell(&store.lanes[last], "100.00").await;
    store.wait_uploaded().await;
    store.lanes.remove(last).stop();
    // A leftover log would bring the newer sales back into the copy.
    assert!(!dir.join("journal.db-wal").exists(), "an unclean exit");
    if !is_in_place {
        std::fs::rename(&dir, dir.with_extension("gone")).expect("a move");
    }
    copy(&old, &dir);
    dir
}

fn check_catching_up(lanes: usize, options: &[&str]) {
    runtime().block_on(async {
        let mut store = start_store(lanes, lanes == 1).await;
        let dir = roll_back(&mut store, options.is_empty()).await;
        let lane = Lane::start_with(&dir, options).await;
        for number in 4..14 {
            assert_eq!(sell(&lane, "4.00").await, format!("{lanes}-{number:06}"));
        }
        wait_for_exception(&lane, "Receipts recovered: 2.").await;
        store.lanes.push(lane);
        assert_total(&store, 24_400).await;
    });
}

#[test]
fn an_older_copy_catches_up_from_head_office() {
    check_catching_up(1, &["--moved"]);
}

#[test]
fn an_older_copy_in_the_same_place_catches_up_from_a_peer() {
    check_catching_up(2, &[]);
}

#[test]
fn an_older_copy_catches_up_from_a_peer_that_got_its_sales_only_through_raft() {
    runtime().block_on(async {
        let mut store = start_store(3, false).await;
        store.wait_replicated().await;
        store.lanes.remove(1).stop();
        let dir = roll_back(&mut store, false).await;
        let peer = Lane::start(&store.lane_dir(2)).await;
        peer.wait_caught_up_with(&store.lanes[0]).await;
        store.lanes[0].process.kill();
        let lane = Lane::start_with(&dir, &["--moved"]).await;
        assert_eq!(sell(&lane, "4.00").await, "3-000004");
    });
}

#[test]
fn an_older_copy_that_cannot_reach_head_office_becomes_a_new_lane() {
    runtime().block_on(async {
        let mut store = start_store(1, true).await;
        let dir = roll_back(&mut store, true).await;
        store.hq.as_mut().expect("head office").0.kill();
        store.lanes.push(Lane::start(&dir).await);
        let first = sell(&store.lanes[0], "30.00").await;
        let number = first.strip_suffix("-000001").expect("a new sequence");
        assert_ne!(number, "1");
        // An ordinary restart keeps the number.
        store.lanes[0].crash_and_restart().await;
        assert_eq!(
            sell(&store.lanes[0], "10.00").await,
            format!("{number}-000002")
        );
        wait_for_exception(&store.lanes[0], "continues on register").await;
        store.start_hq().await;
        assert_total(&store, 24_400).await;
    });
}

/// Backs up the first lane, and returns the file with the recovery key.
fn back_up(store: &Store, destination: &[&str]) -> PathBuf {
    let dir = store.lane_dir(1);
    let file = store.dir.path().join("key");
    let run = |options: &[&str]| {
        succeed(&with_manager_auth(
            &[&["backup", path_str(&dir)], options].concat(),
        ))
    };
    run(destination);
    std::fs::write(
        &file,
        run(&["--show-key"])["recovery_key"]
            .as_str()
            .expect("a key"),
    )
    .expect("a file");
    file
}

/// Kills every lane and moves its directory away. Returns a code with which the store can enroll again.
fn destroy(store: &mut Store) -> String {
    let identity = std::fs::read(store.lane_dir(1).join(lane::LANE_FILE)).expect("a lane");
    let id = lane::Identity::parse(identity)
        .expect("an identity")
        .store
        .to_string();
    for mut lane in store.lanes.drain(..) {
        lane.process.kill();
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
    let signal = |name: &str| {
        std::process::Command::new("kill")
            .args([name, &hq.pid().to_string()])
            .status()
            .expect("kill runs")
    };
    signal("-STOP");
    let mut process = common::start(&dir, restore);
    let started = Instant::now();
    while !dir.join("customers.db").exists() {
        assert!(started.elapsed() < TIMEOUT, "{}", process.output());
        std::thread::sleep(Duration::from_millis(5));
    }
    process.kill();
    signal("-CONT");
}

/// Pays 3.00 with gift cards, and sells one of 25.00.
async fn check_approvals(lane: &Lane) {
    wait_for_exception(lane, "continues on register 11").await;
    run(lane, "sell thing at 1.00").await;
    let refused = lane.try_execute(command("with gift-card GC-1")).await;
    assert!(
        matches!(
            refused,
            Err(LaneProblem::Refused {
                refusal: Refusal::RestoreRiskNeeded { .. },
                ..
            })
        ),
        "{refused:?}"
    );
    assert_eq!(run(lane, "risk with gift-card GC-1").await, "11-000001");
    run(
        lane,
        "sell 20160 no GC-2 / cash / sell thing at 1.00 / with gift-card GC-2",
    )
    .await;
    succeed(&with_manager_auth(&[
        "exceptions",
        path_str(&lane.dir),
        "--settle",
        "1",
        "--decision",
        "checked",
    ]));
    lane.wait_for_status("the doubt has ended", |status| status.exceptions == 0)
        .await;
    run(lane, "sell thing at 1.00 / with gift-card GC-1").await;
}

#[test]
fn a_destroyed_store_is_restored_with_the_newer_sales_from_head_office() {
    runtime().block_on(async {
        let mut store = start_store(1, true).await;
        let dir = store.lane_dir(1);
        let usb = store.dir.path().join("usb");
        run(&store.lanes[0], "sell 20160 no GC-1 / cash").await;
        let key = back_up(&store, &["--to", path_str(&usb)]);
        store.join_lane(2).await;
        store.lanes[1].wait_caught_up_with(&store.lanes[0]).await;
        sell(&store.lanes[1], "100.00").await;
        assert_total(&store, 12_500).await;
        let code = destroy(&mut store);

        let base = ["restore", path_str(&dir), "--key-file", path_str(&key)];
        let mut restore = [&base[..], &["--from", path_str(&usb)]].concat();
        assert!(
            run_json(&restore)
                .1
                .to_string()
                .contains("hq enroll --store")
        );
        restore.extend(["--hq-code", &code]);
        interrupt(&store, &restore);
        let summary = succeed(&restore);
        assert_eq!(
            json!([summary["receipts_from_hq"], summary["lanes"][1]["number"]]),
            json!([1, 2])
        );
        assert!(
            run_json(&restore)
                .1
                .to_string()
                .contains("already contains")
        );
        succeed(&["verify", path_str(&dir)]);
        store.lanes.push(Lane::start(&dir).await);
        check_approvals(&store.lanes[0]).await;
        back_up(&store, &["--to-hq"]);
        store.join_lane(2).await;
        store.lanes[1].wait_caught_up_with(&store.lanes[0]).await;
        assert_eq!(sell(&store.lanes[1], "7.00").await, "12-000001");
        assert_total(&store, 16_000).await;

        let code = destroy(&mut store);
        succeed(&[&base[..], &["--from-hq", "--hq-code", &code]].concat());
        store.lanes.push(Lane::start(&dir).await);
        assert_eq!(sell(&store.lanes[0], "1.00").await, "21-000001");
        assert_total(&store, 16_100).await;
    });
}

#[test]
fn head_office_and_an_old_lane_add_their_sales_after_a_restore() {
    runtime().block_on(async {
        let mut store = start_store(1, true).await;
        let dir = store.lane_dir(1);
        let old = store.lane_dir(2);
        let usb = store.dir.path().join("usb");
        let key = back_up(&store, &["--to", path_str(&usb)]);
        store.join_lane(2).await;
        store.lanes[1].wait_caught_up_with(&store.lanes[0]).await;
        sell(&store.lanes[1], "100.00").await;
        assert_total(&store, 10_000).await;
        store.hq.as_mut().expect("head office").0.kill();
        sell(&store.lanes[1], "20.00").await;
        store.lanes.iter_mut().for_each(|lane| lane.process.kill());
        store.start_hq().await;
        let code = destroy(&mut store);

        succeed(&[
            "restore",
            path_str(&dir),
            "--key-file",
            path_str(&key),
            "--from",
            path_str(&usb),
            "--without-hq",
        ]);
        store.lanes.push(Lane::start(&dir).await);
        assert_eq!(sell(&store.lanes[0], "3.00").await, "11-000001");
        wait_for_exception(&store.lanes[0], "continues on register 11").await;
        succeed(&with_manager_auth(&["enroll", path_str(&dir), &code]));
        assert_total(&store, 10_300).await;

        std::fs::rename(old.with_extension("gone"), &old).expect("a move");
        let invitation = store.lanes[0].client.invite().await.expect("a code");
        let mut join = vec![
            "join",
            path_str(&old),
            "--again",
            "--code",
            &invitation.code,
        ];
        join.extend(crate::common::JOIN_OPTIONS);
        join.extend(
            invitation
                .addresses
                .iter()
                .flat_map(|address| ["--peer", address]),
        );
        succeed(&join);
        store.lanes.push(Lane::start(&old).await);
        assert_total(&store, 12_300).await;
    });
}
