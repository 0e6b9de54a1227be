//! Tests membership changes: a wiped disk, a lost majority, dead voters, and closing overnight. Each test
//! uses real processes and ends with `verify`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crate::common::{Lane, Store, path_str, plain_items, run_json, run_lanemesh};
use api::Mode;
use catalog::Role;
use demo::sample;
use model::ItemCommand;
use serde_json::Value;
use testkit::overrides;

/// Returns the number and PIN of the sample store's manager.
fn manager() -> (String, String) {
    let people = sample::employees();
    let person = people.iter().find(|person| person.role == Role::Manager);
    let person = person.expect("the sample store has a manager");
    (person.number.clone(), person.pin.clone())
}

async fn is_signed_in(lane: &Lane) -> bool {
    let view = lane.client.view().await.expect("the lane answers");
    view.register.cashier.is_some()
}

async fn sell_and_replicate(lane: &Lane, sales: usize) {
    if !is_signed_in(lane).await {
        // Wait until the new lane's first entry is applied. The employee records come earlier in the log, so
        // by then the lane knows the employees.
        lane.wait_replicated().await;
        lane.sign_in().await;
    }
    for item in plain_items(sales) {
        lane.sell(&item).await;
    }
    lane.wait_replicated().await;
}

/// Creates a new lane in `dir` and joins it to the store that `member` belongs to.
async fn join(member: &Lane, dir: &Path, name: &str, options: &[&str]) {
    let invitation = member.client.invite().await.expect("a code");
    let mut arguments = vec!["join", path_str(dir), "--code", &invitation.code];
    arguments.extend(["--lane-name", name]);
    arguments.extend(options);
    for address in &invitation.addresses {
        arguments.extend(["--peer", address]);
    }
    let joined = run_lanemesh(&arguments);
    assert!(joined.status.success(), "{joined:?}");
}

/// Writes a PIN file next to the lane's data directory.
fn pin_file(lane: &Path, pin: &str) -> String {
    let file = lane.with_extension("pin");
    std::fs::write(&file, pin).expect("the temporary folder can be written");
    path_str(&file).to_owned()
}

fn retire(member: &Lane, lane: u32, pin: &str) -> (i32, Value) {
    let (number, _) = manager();
    let lane = lane.to_string();
    let file = pin_file(&member.dir, pin);
    let arguments = ["retire", path_str(&member.dir), &lane, "--manager", &number];
    run_json(&[&arguments[..], &["--pin-file", &file]].concat())
}

fn assert_verified(dirs: &[PathBuf], hq: Option<PathBuf>) {
    let mut arguments = vec!["verify"];
    arguments.extend(dirs.iter().map(|dir| path_str(dir)));
    if let Some(hq) = &hq {
        arguments.extend(["--hq", path_str(hq)]);
    }
    let (code, report) = run_json(&arguments);
    assert_eq!((code, &report["ok"]), (0, &Value::Bool(true)), "{report:#}");
}

fn has_warning(lane: &api::LaneStatus, words: &str) -> bool {
    lane.warnings.iter().any(|warning| warning.contains(words))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_wiped_lane_joins_as_a_new_one_and_the_old_one_is_retired() {
    let mut store = Store::start(3, true).await;
    sell_and_replicate(&store.lanes[2], 2).await;
    let mut wiped = store.lanes.remove(2);
    wiped.process.kill();
    std::fs::remove_dir_all(&wiped.dir).expect("the folder can be removed");
    join(&store.lanes[0], &wiped.dir, "Lane 3 again", &[]).await;
    let again = Lane::start(&wiped.dir).await;
    let (code, refused) = retire(&store.lanes[0], 3, "0");
    assert_eq!(
        (code, &refused["ok"]),
        (1, &Value::Bool(false)),
        "{refused}"
    );
    let (code, retired) = retire(&store.lanes[0], 3, &manager().1);
    assert_eq!(
        (code, &retired["number"]),
        (0, &Value::from(3)),
        "{retired}"
    );
    store.lanes.push(again);
    for lane in &store.lanes {
        lane.wait_for_status("the new lane replaces the old one as a voter", |status| {
            let numbers: Vec<u32> = status.lanes.iter().map(|lane| lane.number).collect();
            numbers == [1, 2, 4] && status.lanes.iter().all(|lane| lane.voter && lane.reachable)
        })
        .await;
    }
    sell_and_replicate(&store.lanes[2], 2).await;
    store.wait_uploaded().await;
    store.assert_verified();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_store_recovers_from_a_lost_majority_and_salvages_returning_lanes() {
    let mut store = Store::start(3, true).await;
    for lane in &store.lanes {
        sell_and_replicate(lane, 2).await;
    }
    store.wait_uploaded().await;
    let mut last = store.lanes.pop().expect("three lanes");
    let (number, pin) = manager();
    let dir = last.dir.clone();
    let recover = |wait: &str| {
        let file = pin_file(&dir, &pin);
        let arguments = ["recover", path_str(&dir), "--yes", "--manager", &number];
        run_json(&[&arguments[..], &["--pin-file", &file, "--wait", wait]].concat())
    };
    last.process.kill();
    let (code, refused) = recover("30");
    assert_eq!(code, 1, "{refused}");
    let error = refused["error"].as_str().expect("words");
    assert!(error.contains("the store is not lost"), "{error}");

    // Lose both other lanes. One is gone permanently, and the other makes an offline sale before it goes
    // down.
    let mut gone = store.lanes.pop().expect("two lanes");
    gone.process.kill();
    let mut repaired = store.lanes.pop().expect("one lane");
    let item = plain_items(1).remove(0);
    repaired.sell(&item).await;
    repaired.process.kill();
    assert_pin_guessing_is_throttled(&dir, &number);
    let (code, recovered) = recover("2");
    assert_eq!(
        (code, &recovered["epoch"]),
        (0, &Value::from(2)),
        "{recovered}"
    );
    let missing = recovered["survey"]["others"].as_array().expect("lanes");
    assert!(
        missing.iter().all(|lane| lane["reachable"] == false),
        "{recovered}"
    );
    let last = Lane::start(&dir).await;
    last.wait_for_status("the lane forms a quorum on its own", |status| {
        status.is_leader && status.lanes.len() == 1 && status.mode == Mode::Connected
    })
    .await;
    last.sell(&item).await;
    last.wait_replicated().await;

    // One machine is repaired. It learns of the recovery, keeps selling, and joins again.
    let mut repaired = Lane::start(&repaired.dir).await;
    repaired
        .wait_for_status("the lane learns of the new epoch", |status| {
            has_warning(status, "recovered on another register")
        })
        .await;
    repaired.sell(&item).await;
    repaired.stop();
    join(&last, &repaired.dir, "Lane 1 again", &["--again"]).await;
    let repaired = Lane::start(&repaired.dir).await;
    last.wait_for_status("both lanes are connected", |status| {
        status.lanes.len() == 2 && status.lanes.iter().all(|lane| lane.reachable)
    })
    .await;
    sell_and_replicate(&repaired, 1).await;
    last.wait_for_status("head office has everything", |status| {
        status.hq.lag_entries == 0
    })
    .await;
    // Expected sales:
    // - two on each of the three lanes
    // - one made offline, before the majority was lost
    // - one on each of the two remaining lanes, after the recovery
    // - one after the repaired lane rejoined
    let expected = 3 * 2 + 1 + 1 + 1 + 1;
    for lane in [&last, &repaired] {
        let receipts = async || -> u64 {
            let totals = lane.client.totals().await.expect("totals");
            let rows = totals.as_array().expect("rows").iter();
            rows.map(|row| row["total"]["receipts"].as_u64().expect("a count"))
                .sum()
        };
        while receipts().await < expected {
            tokio::time::sleep(std::time::Duration::from_millis(50)).await;
        }
        assert_eq!(receipts().await, expected);
    }
    last.wait_for_status("head office has everything", |status| {
        status.hq.lag_entries == 0
    })
    .await;
    let dirs = [last.dir.clone(), repaired.dir.clone()];
    assert_verified(&dirs, Some(store.hq_dir()));
}

/// Copies the files in a directory. Subdirectories are not copied.
fn copy_dir(from: &Path, to: &Path) {
    std::fs::create_dir(to).expect("the temporary folder can be written");
    for entry in std::fs::read_dir(from).expect("the folder is there") {
        let file = entry.expect("the folder can be read");
        if file.file_type().expect("a file").is_file() {
            std::fs::copy(file.path(), to.join(file.file_name())).expect("a copy");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copied_directory_does_not_start_and_a_cloned_disk_is_fenced() {
    let mut store = Store::start(3, true).await;
    for lane in &store.lanes {
        sell_and_replicate(lane, 1).await;
    }
    let original = store.lanes[1].dir.clone();
    store.lanes[1].stop();
    let copy = original.with_file_name("copy-of-lane-2");
    copy_dir(&original, &copy);
    store.lanes[1] = Lane::start(&original).await;
    sell_and_replicate(&store.lanes[1], 1).await;

    let (code, refused) = run_json(&["lane", path_str(&copy)]);
    let error = refused["error"].as_str().expect("words");
    assert_eq!(code, 1, "{refused}");
    assert!(
        error.contains("a copy of a lane's data directory"),
        "{error}"
    );

    // Force the copied lane to start with `--moved`. This has the same effect as cloning the whole disk.
    let mut clone_lane = Lane::start_with(&copy, &["--moved"]).await;
    clone_lane
        .wait_for_status("the clone is stopped", |status| {
            let words = "ran as this register with a copy of its disk";
            matches!(&status.mode, Mode::Stopped { reason } if reason.contains(words))
        })
        .await;
    let item = plain_items(1).remove(0);
    let scan = model::Command::Item(ItemCommand::Scan {
        code: item,
        quantity: None,
    });
    let refused = clone_lane.try_execute(scan).await;
    assert!(
        matches!(refused, Err(api::LaneProblem::Stopped { .. })),
        "{refused:?}"
    );
    for lane in &store.lanes {
        sell_and_replicate(lane, 1).await;
    }
    clone_lane.stop();
    store.wait_uploaded().await;
    store.assert_verified();
}

/// Kills a voter that is not the leader, and returns its lane number.
async fn kill_a_voter(store: &mut Store) -> u32 {
    let status = store.lanes[store.leader_index().await].status().await;
    let may_die = |lane: &&api::PeerStatus| lane.voter && !lane.leader && lane.reachable;
    let number = status.lanes.iter().find(may_die).expect("a voter").number;
    let dir = store.lane_dir(number as usize);
    let index = store.lanes.iter().position(|lane| lane.dir == dir);
    let mut dead = store.lanes.remove(index.expect("the lane is running"));
    dead.process.kill();
    number
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_closing_leader_transfers_leadership() {
    // Elections are disabled, so only a leadership transfer can give the store a new leader.
    let mut store = Store::start_with_overrides(4, true, overrides::NO_ELECTIONS).await;
    for lane in &store.lanes {
        sell_and_replicate(lane, 1).await;
    }
    let leader = store.leader_index().await;
    let mut closed = store.lanes.remove(leader);
    let before = closed.status().await;
    closed.stop();
    for lane in &store.lanes {
        lane.wait_for_status("a successor leads the next term", |status| {
            status.term == before.term + 1
                && status.leader.is_some()
                && status.leader != before.leader
        })
        .await;
        sell_and_replicate(lane, 1).await;
    }
    store.lanes.push(store.start_lane(&closed.dir).await);
    store.wait_connected().await;
    store.wait_uploaded().await;
    store.assert_verified();
}

/// How long a voter must be silent to count as dead. The tests shorten this with an override, but release
/// builds ignore it.
const DEAD_AFTER: Duration = Duration::from_secs(if cfg!(debug_assertions) { 10 } else { 30 });

/// Starts a store that replaces a silent voter after [`DEAD_AFTER`].
async fn start_impatient_store(count: usize) -> Store {
    let overrides = format!(
        "{},dead_after_ms={}",
        overrides::FAST,
        DEAD_AFTER.as_millis()
    );
    Store::start_with_overrides(count, true, &overrides).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dead_voter_is_replaced() {
    let mut store = start_impatient_store(4).await;
    for lane in &store.lanes {
        sell_and_replicate(lane, 1).await;
    }

    // Three of the four lanes are voters. When a voter dies, the fourth lane replaces it, so the store can
    // survive losing a second voter.
    let first = kill_a_voter(&mut store).await;
    store.lanes[0]
        .wait_for_status("another lane replaces the dead voter", |status| {
            let voters = || status.lanes.iter().filter(|lane| lane.voter);
            voters().count() == 3 && voters().all(|lane| lane.reachable && lane.number != first)
        })
        .await;
    let second = kill_a_voter(&mut store).await;
    for lane in &store.lanes {
        sell_and_replicate(lane, 1).await;
    }
    for number in [first, second] {
        let dir = store.lane_dir(number as usize);
        store.lanes.push(Lane::start(&dir).await);
    }
    store.wait_connected().await;
    store.wait_uploaded().await;
    store.assert_verified();
}

async fn voters(store: &Store) -> BTreeSet<u32> {
    let status = store.lanes[store.leader_index().await].status().await;
    let voters = status.lanes.iter().filter(|lane| lane.voter);
    voters.map(|lane| lane.number).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_that_closes_for_lunch_is_not_treated_as_dead() {
    const LUNCH: Duration = DEAD_AFTER.saturating_add(Duration::from_secs(5));
    let mut store = start_impatient_store(6).await;
    let voting = voters(&store).await;
    assert_eq!(voting.len(), 5, "five of six lanes are voters: {voting:?}");

    // Shut down one voter for a lunch break. It must stay a voter, even though another lane is available to
    // replace it.
    let status = store.lanes[store.leader_index().await].status().await;
    let may_close = |lane: &&api::PeerStatus| lane.voter && !lane.leader;
    let number = status.lanes.iter().find(may_close).expect("a voter").number;
    let dir = store.lane_dir(number as usize);
    let index = store.lanes.iter().position(|lane| lane.dir == dir);
    let index = index.expect("the lane is running");
    store.lanes[index].stop();
    let mut closed = store.lanes.remove(index);
    let noon = Instant::now();
    while noon.elapsed() < LUNCH {
        assert_eq!(voters(&store).await, voting, "{:?}", noon.elapsed());
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    closed = store.start_lane(&closed.dir).await;
    store.lanes.insert(index, closed);
    store.wait_connected().await;
    sell_and_replicate(&store.lanes[index], 1).await;
    assert_eq!(voters(&store).await, voting);
    store.wait_uploaded().await;
    store.assert_verified();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_store_that_closes_for_the_night_keeps_its_voters() {
    let mut store = Store::start(6, true).await;
    let voting = voters(&store).await;
    sell_and_replicate(&store.lanes[0], 1).await;

    // Close all lanes one by one in the evening, and open them all in the morning.
    for lane in &mut store.lanes {
        lane.stop();
    }
    for lane in &mut store.lanes {
        *lane = Lane::start(&lane.dir).await;
    }
    store.wait_connected().await;
    assert_eq!(voters(&store).await, voting);
    for lane in &store.lanes {
        sell_and_replicate(lane, 1).await;
    }
    store.wait_uploaded().await;
    store.assert_verified();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_membership_change_survives_a_leader_crash() {
    // Use the production timeouts, so that the membership change starts late enough for this test to observe
    // it.
    let mut store = Store::start_with_overrides(2, true, overrides::NONE).await;
    let leader = store.leader_index().await;
    sell_and_replicate(&store.lanes[leader], 2).await;
    // Adding the third lane increases the number of voters from one to three. Kill the leader as soon as that
    // change has started.
    store.join_lane(3).await;
    store.lanes[leader]
        .wait_for_status("more than one lane votes", |status| {
            status.lanes.iter().filter(|lane| lane.voter).count() > 1
        })
        .await;
    store.lanes[leader].process.kill();
    store.lanes[leader] = store.start_lane(&store.lanes[leader].dir).await;
    store.wait_connected().await;
    for lane in &store.lanes {
        sell_and_replicate(lane, 1).await;
    }
    store.wait_uploaded().await;
    store.assert_verified();
}

/// Attempts a recovery with wrong PINs until further attempts are locked out, then waits for the lockout to
/// end.
fn assert_pin_guessing_is_throttled(dir: &std::path::Path, manager: &str) {
    let file = pin_file(dir, "0000");
    let guess = [
        "recover",
        path_str(dir),
        "--yes",
        "--wait",
        "0",
        "--manager",
        manager,
        "--pin-file",
        &file,
    ];
    let wait = (0..8).find_map(|_| {
        let (_, refused) = run_json(&guess);
        let (_, wait) = refused["error"].as_str()?.split_once("try again in ")?;
        wait.trim_end_matches(" s").parse().ok()
    });
    std::thread::sleep(std::time::Duration::from_secs(wait.expect("a wait")));
}
