//! Tests that every committed entry reaches head office exactly once and in order, despite message loss and
//! leader changes.

mod downloader;
mod world;

use std::time::Duration;

use proptest::prelude::*;
use world::{Fault, World};

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);

fn world_with_leader(entries: usize) -> World {
    let mut world = World::new(1);
    world.append(entries);
    world.set_leader(0, true);
    world
}

#[test]
fn a_leader_queries_the_cursor_and_then_uploads_full_batches() {
    let check = |entries: usize, bytes: usize, expected: &[usize]| {
        let mut world = World::new(1);
        world.append_sized(entries, bytes);
        world.set_leader(0, true);
        world.run_for(MINUTE);
        assert_eq!(
            world.attempted_batch_sizes(),
            expected,
            "{entries} of {bytes} bytes"
        );
        world.assert_in_sync();
        let acknowledged = world.status[0].borrow().acknowledged;
        assert_eq!(acknowledged, Some(entries as u64));
    };
    check(0, 10, &[0]);
    check(1, 10, &[0, 1]);
    check(2_000, 10, &[0, 2_000]);
    check(4_500, 10, &[0, 2_000, 2_000, 500]);
    check(5, 1024 * 1024, &[0, 2, 2, 1]);
    check(3, 3 * 1024 * 1024, &[0, 1, 1, 1]);
}

#[test]
fn batches_new_entries_and_sends_nothing_when_idle() {
    let mut world = world_with_leader(1);
    world.run_for(SECOND);
    for _ in 0..10 {
        world.append(1);
        world.run_for(SECOND / 100);
    }
    world.run_for(SECOND);
    assert_eq!(world.attempted_batch_sizes(), [0, 1, 10]);
    world.run_for(60 * MINUTE);
    assert_eq!(
        world.attempted_batch_sizes(),
        [0, 1, 10],
        "nothing new, nothing sent"
    );
    world.assert_in_sync();
}

#[test]
fn a_recovered_store_uploads_entries_whose_numbers_were_reused() {
    let mut world = World::new(1);
    world.append(5);
    {
        let mut store = world.store.lock().unwrap();
        store.recovered = true;
        store.cursor = 3;
        let mut hq = world.hq.lock().unwrap();
        hq.held = (1..).zip(store.entries[..3].iter().cloned()).collect();
        // Head office's cursor also counts seven entries from lanes that the store has since lost.
        hq.reported_cursor = Some(10);
    }
    world.set_leader(0, true);
    world.run_for(MINUTE);
    assert_eq!(world.attempted_batch_sizes(), [0, 2]);
    world.append(1);
    world.run_for(MINUTE);
    assert_eq!(world.attempted_batch_sizes(), [0, 2, 1]);
    world.assert_in_sync();
}

#[test]
fn a_follower_uploads_nothing() {
    let mut world = World::new(2);
    world.append(5);
    world.run_for(MINUTE);
    assert!(world.attempted_batch_sizes().is_empty());
    world.set_leader(1, true);
    world.run_for(MINUTE);
    world.assert_in_sync();
    assert_eq!(world.status[0].borrow().acknowledged, None);
    assert_eq!(world.status[1].borrow().acknowledged, Some(5));
}

#[test]
fn failures_leave_no_gap_and_no_duplicate() {
    use Fault::*;
    let check = |faults: &[Fault]| {
        let mut world = world_with_leader(10);
        world.inject_faults(faults);
        world.run_for(SECOND);
        world.append(10);
        world.run_for(10 * MINUTE);
        world.assert_in_sync();
        assert_eq!(world.problem(0), None, "{faults:?}");
    };
    check(&[Lost]);
    check(&[Hangs]);
    check(&[Arrives, Lost]);
    check(&[Arrives, AckLost]);
    check(&[Arrives, Hangs, AckLost, Refused]);
    check(&[AckLost, Arrives, AckLost, AckLost, Lost, AckLost]);
    check(&[Lost; 12]);
}

#[test]
fn resends_a_batch_after_a_lost_acknowledgment() {
    let mut world = world_with_leader(10);
    world.inject_faults(&[Fault::Arrives, Fault::AckLost]);
    world.run_for(MINUTE);
    assert_eq!(world.attempted_batch_sizes(), [0, 10, 10]);
    world.assert_in_sync();
}

#[test]
fn reports_a_failure_until_it_clears_and_retries_with_backoff() {
    let check = |fault: Fault, expected: &str| {
        let mut world = world_with_leader(1);
        world.inject_faults(&[fault; 100]);
        world.run_for(10 * MINUTE);
        assert_eq!(world.problem(0).as_deref(), Some(expected));
        // The delay starts at half a second and doubles until it reaches its cap of 15 to 30 seconds. In ten
        // minutes, that gives about 6 attempts before the cap and 20 to 40 after it.
        let tried = world.attempted_batch_sizes().len();
        assert!((20..=46).contains(&tried), "{tried} tries in ten minutes");
        world.hq.lock().unwrap().faults.clear();
        world.run_for(MINUTE);
        assert_eq!(world.problem(0), None);
        world.assert_in_sync();
    };
    check(
        Fault::Lost,
        "head office cannot be reached: the line is down",
    );
    check(
        Fault::Refused,
        "head office refused the store: the token is wrong",
    );
}

#[test]
fn a_new_leader_commits_the_cursor_that_the_old_leader_did_not() {
    let mut world = World::new(2);
    world.append(8);
    world.store.lock().unwrap().cursor_failures = 1;
    world.set_leader(0, true);
    world.run_for(SECOND / 10);
    assert_eq!(world.hq.lock().unwrap().cursor(), 8);
    assert_eq!(world.store.lock().unwrap().cursor, 0);
    world.set_leader(0, false);
    world.set_leader(1, true);
    world.run_for(MINUTE);
    assert_eq!(
        world.attempted_batch_sizes(),
        [0, 8, 0],
        "nothing is sent a second time"
    );
    world.assert_in_sync();
}

#[test]
fn a_cursor_that_could_not_be_committed_is_committed_later() {
    let mut world = world_with_leader(8);
    world.store.lock().unwrap().cursor_failures = 3;
    world.run_for(SECOND / 10);
    assert_eq!(world.problem(0).as_deref(), Some("no quorum"));
    world.run_for(MINUTE);
    assert_eq!(world.attempted_batch_sizes(), [0, 8]);
    assert_eq!(world.problem(0), None);
    world.assert_in_sync();
}

#[test]
fn a_late_delivery_from_an_old_leader_is_harmless() {
    let check = |arrives_before_the_new_leaders: bool| {
        let mut world = World::new(2);
        world.append(6);
        world.inject_faults(&[Fault::Arrives, Fault::Held]);
        world.set_leader(0, true);
        world.run_for(SECOND);
        world.set_leader(0, false);
        world.append(3);
        if arrives_before_the_new_leaders {
            world.release_held();
        }
        world.set_leader(1, true);
        world.run_for(MINUTE);
        world.release_held();
        world.append(2);
        world.run_for(MINUTE);
        world.assert_in_sync();
    };
    check(true);
    check(false);
}

#[test]
fn two_concurrent_leaders_are_harmless() {
    let mut world = World::new(2);
    world.set_leader(0, true);
    world.set_leader(1, true);
    for _ in 0..50 {
        world.append(7);
        world.run_for(SECOND / 3);
    }
    world.run_for(MINUTE);
    world.assert_in_sync();
}

#[test]
fn a_head_office_restored_from_a_backup_gets_everything_again() {
    let mut world = world_with_leader(10);
    world.run_for(MINUTE);
    world.hq.lock().unwrap().held.truncate(3);
    // The next upload reveals that head office's cursor has moved back.
    world.append(1);
    world.run_for(MINUTE);
    let gaps = std::mem::take(&mut world.hq.lock().unwrap().gaps);
    assert_eq!(gaps, 1);
    assert_eq!(world.attempted_batch_sizes(), [0, 10, 1, 8]);
    assert_eq!(world.problem(0), None);
    world.assert_in_sync();

    world.set_leader(0, false);
    world.run_for(SECOND);
    world.hq.lock().unwrap().held.clear();
    world.set_leader(0, true);
    world.run_for(MINUTE);
    assert_eq!(world.attempted_batch_sizes(), [0, 10, 1, 8, 0, 11]);
    world.assert_in_sync();
}

#[test]
fn reports_a_head_office_cursor_beyond_the_stores_entries() {
    let mut world = world_with_leader(5);
    world.hq.lock().unwrap().reported_cursor = Some(99);
    world.run_for(MINUTE);
    assert!(
        world
            .attempted_batch_sizes()
            .iter()
            .all(|entries| *entries == 0)
    );
    assert_eq!(
        world.problem(0).as_deref(),
        Some("not an entry of this store")
    );
}

#[test]
fn backs_off_when_head_office_accepts_nothing() {
    let mut world = world_with_leader(5);
    world.hq.lock().unwrap().accepts_nothing = true;
    world.run_for(10 * MINUTE);
    let tried = world.attempted_batch_sizes().len();
    assert!((20..=47).contains(&tried), "{tried} tries in ten minutes");
    assert_eq!(
        world.problem(0).as_deref(),
        Some(
            "head office has the store's entries up to 0 and did not accept the 5 that were \
             sent; they will be sent again"
        )
    );
}

#[test]
fn the_uploader_and_downloader_stop_with_their_lane() {
    let mut world = world_with_leader(5);
    world.inject_faults(&[Fault::Hangs]);
    world.run_for(SECOND);
    assert_eq!(world.close(), 2);
}

/// One step of a random history.
#[derive(Clone, Debug)]
enum Step {
    Append(usize),
    Fail(Fault),
    FailCursor,
    Lead(usize, bool),
    Restore(usize),
    ReleaseHeld,
    Run(u64),
}

fn step() -> impl Strategy<Value = Step> {
    let fault = prop_oneof![
        Just(Fault::Arrives),
        Just(Fault::Lost),
        Just(Fault::AckLost),
        Just(Fault::Hangs),
        Just(Fault::Held),
        Just(Fault::Refused),
    ];
    prop_oneof![
        3 => (1..50_usize).prop_map(Step::Append),
        4 => fault.prop_map(Step::Fail),
        1 => Just(Step::FailCursor),
        3 => (0..3_usize, any::<bool>()).prop_map(|(lane, leads)| Step::Lead(lane, leads)),
        1 => (0..50_usize).prop_map(Step::Restore),
        1 => Just(Step::ReleaseHeld),
        4 => (1..20_000_u64).prop_map(Step::Run),
    ]
}

proptest! {
    /// After any history, the store and head office converge once there is a single leader and no more
    /// failures. Gaps are tolerated, because head office may have been restored from a backup.
    #[test]
    fn any_history_converges(steps in prop::collection::vec(step(), 0..60)) {
        let mut world = World::new(3);
        for step in steps {
            match step {
                Step::Append(count) => world.append(count),
                Step::Fail(fault) => world.inject_faults(&[fault]),
                Step::FailCursor => world.store.lock().unwrap().cursor_failures += 1,
                Step::Lead(lane, leads) => world.set_leader(lane, leads),
                Step::Restore(held) => world.hq.lock().unwrap().held.truncate(held),
                Step::ReleaseHeld => world.release_held(),
                Step::Run(ms) => world.run_for(Duration::from_millis(ms)),
            }
        }
        world.hq.lock().unwrap().faults.clear();
        world.store.lock().unwrap().cursor_failures = 0;
        world.set_leader(1, false);
        world.set_leader(2, false);
        world.set_leader(0, true);
        world.append(1);
        world.run_for(2 * MINUTE);
        world.release_held();
        world.append(1);
        world.run_for(2 * MINUTE);
        world.hq.lock().unwrap().gaps = 0;
        world.assert_in_sync();
    }
}
