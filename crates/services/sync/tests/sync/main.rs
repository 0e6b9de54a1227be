//! Tests the uploader and the downloader against a fake head office, in virtual time. Forks are tested
//! against the real head office, in `hq-http`.

mod downloader;
mod world;

use std::assert_matches;
use std::time::Duration;

use ledger::Fact;
use model::{CartEvent, CartId, Event};
use proptest::prelude::*;
use sync::SyncProblem;
use world::{Fault, World, lane_id};

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);

/// Returns a store of three lanes in which the last lane is the leader and has uploaded everything.
fn synced_store() -> World {
    let mut world = World::new(3);
    world.set_leader(2, true);
    world.append(9);
    world.assert_syncs_within(5 * SECOND);
    world.hq().senders.clear();
    world.hq().heartbeats.clear();
    world.hq().is_silent = true;
    world
}

#[test]
fn only_the_leader_uploads_and_every_lane_knows_it() {
    let mut world = synced_store();
    for _ in 0..30 {
        world.append(2);
        world.assert_syncs_within(SECOND);
    }
    assert_eq!(world.senders(), [2]);
    for lane in 0..3 {
        let status = world.status(lane);
        assert_eq!(
            (status.syncing_lane, status.problem),
            (Some(lane_id(2)), None)
        );
    }
    assert_eq!(world.hq().duplicates, 0);
}

#[test]
fn the_syncing_lane_sends_a_heartbeat_twice_a_minute_whether_idle_or_busy() {
    for entries_per_second in [0, 2] {
        let mut world = synced_store();
        for _ in 0..120 {
            world.append(entries_per_second);
            world.run_for(SECOND);
        }
        let heartbeats = world.hq().heartbeats.clone();
        assert!(
            heartbeats == [2; 4] || heartbeats == [2; 5],
            "{heartbeats:?}"
        );
    }
}

#[test]
fn an_overloaded_head_office_receives_fewer_batches_from_the_same_lane() {
    let mut world = synced_store();
    world.hq().pause_ms = Some(u16::MAX);
    for _ in 0..40 {
        world.append(3);
        world.run_for(SECOND / 2);
    }

    world.assert_syncs_within(3 * SECOND);
    assert_eq!(world.senders(), [2]);
    assert!(world.hq().senders.len() <= 11);
}

#[test]
fn an_idle_store_sends_only_heartbeats_and_still_notices_silent_faults() {
    let mut world = synced_store();
    world.hq().calls = 0;
    world.run_for(20 * wire::HQ_HEARTBEAT_INTERVAL);
    assert_eq!(world.hq().calls, 20);

    world.hq().held.clear();
    world.assert_syncs_within(wire::HQ_HEARTBEAT_INTERVAL);

    world.hq().offline = [0, 1, 2].into();
    world.run_for(37 * SECOND);
    assert!((0..3).all(|lane| world.status(lane).problem.is_some()));
}

#[test]
fn an_open_sale_waits_for_its_end_or_for_a_pause() {
    let mut world = synced_store();
    let scan = |world: &mut World| {
        let cart = CartId {
            lane: lane_id(0),
            number: 1,
        };
        let request = None;
        let event = Event::Cart(CartEvent::LineVoided { cart, line: 1 });
        world.write(0, Fact::Register { event, request }, None);
        world.run_for(3 * SECOND);
    };
    (0..5).for_each(|_| scan(&mut world));
    world.write(1, Fact::LaneClosed, None);
    world.run_for(SECOND);
    assert_eq!(
        world.missing(),
        5,
        "another lane's entry does not take them along"
    );
    world.write(0, Fact::LaneClosed, None);
    world.assert_syncs_within(SECOND);
    scan(&mut world);
    world.assert_syncs_within(9 * SECOND);
}

#[test]
fn any_single_lane_with_a_wan_takes_over_within_ten_seconds() {
    for (online, has_leader) in [(0, true), (1, true), (0, false), (1, false), (2, false)] {
        let mut world = synced_store();
        world.set_leader(2, has_leader);
        world.hq().offline = (0..3).filter(|lane| *lane != online).collect();
        world.append(3);
        world.assert_syncs_within(10 * SECOND);
        assert_eq!(world.status(2).syncing_lane, Some(lane_id(online)));
        world.hq().offline.clear();
        world.set_leader(2, true);
        world.run_for(10 * SECOND);
        assert_eq!(world.status(online).syncing_lane, Some(lane_id(2)));
    }
}

#[test]
fn every_lane_reports_an_outage_and_one_uploads_when_it_ends() {
    for seconds in [20, 21, 22, 600] {
        let mut world = synced_store();
        world.set_leader(2, false);
        world.hq().offline = [0, 1, 2].into();
        world.append(6);
        world.run_for(seconds * SECOND);
        world.restart(1);
        assert_eq!(world.status(1).problem, Some(SyncProblem::NotContacted));
        assert_eq!(world.reported_missing(1), 6, "the heads were saved");
        world.run_for(10 * SECOND);
        for lane in 0..3 {
            let status = world.status(lane);
            assert!(
                matches!(status.problem, Some(SyncProblem::Link(_))),
                "{status:?}"
            );
            assert_eq!(
                (world.reported_missing(lane), status.since_ms),
                (6, Some(world::START_MS + 5_000))
            );
        }
        world.hq().offline.clear();
        world.assert_syncs_within(4 * SECOND);
        assert_eq!((world.senders().len(), world.hq().duplicates), (1, 0));
    }
}

#[test]
fn a_lane_uploads_entries_that_the_syncing_lane_lacks() {
    let mut world = synced_store();
    world.write(0, Fact::LaneClosed, Some(0));
    world.assert_syncs_within(7 * SECOND);
    assert_eq!(world.senders(), [0]);
}

#[test]
fn a_head_office_restored_from_a_backup_heals_within_ten_seconds() {
    let mut world = synced_store();
    for length in [2, 0] {
        world
            .hq()
            .held
            .values_mut()
            .for_each(|journal| journal.truncate(length));
        world.hq().restarts += 1;
        world.assert_syncs_within(10 * SECOND);
    }
}

#[test]
fn a_refused_journal_is_reported_and_blocks_no_other() {
    let mut world = synced_store();
    world.hq().refused = Some(lane_id(0));
    world.append(9);
    world.run_for(MINUTE);
    assert_eq!(world.missing(), 3);
    assert!(world.hq().senders.len() < 30, "retries are spaced out");
    for lane in 0..3 {
        assert_matches!(world.status(lane).problem, Some(SyncProblem::Stuck { .. }));
    }
    assert!(!world.flush(2).0);
    world.hq().refused = None;
    world.assert_syncs_within(25 * SECOND);
    assert_eq!(
        (world.status(0).problem, world.status(2).problem),
        (None, None)
    );
}

#[test]
fn a_backlog_uses_most_of_any_line() {
    // Each case is the bytes per second, the round trip, the size of an entry and the least utilization.
    for (rate, round_trip_ms, entry_bytes, percent_min) in [
        (8_000, 20, 2_000, 95),
        (8_000, 700, 2_000, 85),
        (1_200, 300, 2_000, 80),
        (8_000, 20, 400_000, 40),
    ] {
        let mut world = World::new(1);
        world.hq().line = Some((rate, Duration::from_millis(round_trip_ms)));
        for _ in 0..rate * 240 / entry_bytes {
            world.write_noise(0, entry_bytes);
        }
        world.set_leader(0, true);
        let mut seconds = 0;
        while world.missing() > 0 {
            world.run_for(SECOND);
            seconds += 1;
            assert!(seconds < 600, "the backlog never drains at {rate} B/s");
        }
        let percent = 100 * world.hq().bytes / (rate * seconds);
        assert!(
            percent >= percent_min,
            "{percent}% of {rate} B/s, {round_trip_ms} ms"
        );
    }
}

#[test]
fn any_lane_can_flush_and_fails_quickly_without_a_wan() {
    let mut world = synced_store();
    world.write(0, Fact::LaneClosed, Some(0));
    assert_eq!(world.flush(0), (true, 0));
    world.assert_in_sync();
    // A flush asks head office, even if nothing seems to be missing.
    world.hq().held.clear();
    assert_eq!(world.flush(0), (true, 0));
    world.assert_in_sync();
    world.hq().offline = [0, 1, 2].into();
    assert_eq!(world.flush(0), (false, 8));
    world.run_for(MINUTE);
    assert_eq!(world.flush(0), (false, 1));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]
    #[test]
    fn failures_leave_no_gap_and_never_hide_the_lag(
        steps in prop::collection::vec((0..5_usize, 0..4_usize, 0..4_usize), 1..20),
    ) {
        let mut world = synced_store();
        for (fault, leader, count) in steps {
            let faults = [Fault::Lost, Fault::AckLost, Fault::Hangs, Fault::Refused];
            world.hq().faults.extend(faults.get(fault));
            (0..3).for_each(|lane| world.set_leader(lane, lane == leader));
            world.append(count);
            world.run_for(SECOND);
            prop_assert!((0..3).all(|lane| world.reported_missing(lane) >= world.missing()));
        }
        world.assert_syncs_within(2 * MINUTE);
        prop_assert!((0..3).all(|lane| world.reported_missing(lane) == 0));
    }
}

#[test]
fn replicas_whose_signatures_are_far_apart_drain_over_a_slow_line() {
    let mut world = World::new(3);
    world.span = 40;
    world.hq().line = Some((2_000, SECOND / 10));
    world.hq().offline.extend([0, 1]);
    world.set_leader(2, true);
    (0..360).for_each(|n| world.write_noise(n % 3, 1_000));
    world.assert_syncs_within(10 * MINUTE);
    assert_eq!(world.status(2).problem, None);
}
