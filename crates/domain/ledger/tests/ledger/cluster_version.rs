//! Tests for the cluster version and feature gates.

use ledger::{CLUSTER_VERSION, DepartureReason, ExceptionKind, Fact, Gate};

use crate::common::assert_first_exception_says;
use crate::fixtures::{Journal, TestStore, lane_started};
use crate::membership::{join, lane_record, retire};

/// A gate that the next release might add.
const LATER: Gate = Gate {
    since: CLUSTER_VERSION + 1,
};

/// Starts a lane and returns the cluster version.
fn start(store: &mut TestStore, journal: &mut Journal, supports: u16) -> u16 {
    store.ingest_fact(journal, lane_started(supports));
    store.view().cluster_version().unwrap()
}

#[test]
fn a_gate_opens_once_the_last_lane_is_updated() {
    let mut store = TestStore::with_lanes("ab");
    let held_back = |store: &TestStore| store.view().lanes_blocking(LATER).unwrap();
    let both = "lane 1 (Lane 1), lane 2 (Lane 2)";
    assert_eq!(held_back(&store).as_deref(), Some(both));
    start(&mut store, &mut Journal::for_lane('b'), LATER.since);
    assert_eq!(held_back(&store).as_deref(), Some("lane 1 (Lane 1)"));
    start(&mut store, &mut Journal::for_lane('a'), LATER.since);
    assert_eq!(held_back(&store), None);
}

#[test]
fn cluster_version_is_the_highest_that_all_lanes_support() {
    let mut store = TestStore::with_lanes("abc");
    let now = CLUSTER_VERSION;
    let a = &mut Journal::for_lane('a');
    let b = &mut Journal::for_lane('b');
    let c = &mut Journal::for_lane('c');
    // Upgrading the last lane raises the cluster version. Downgrading a lane afterward does not lower it.
    assert_eq!(start(&mut store, a, now + 1), now);
    assert_eq!(start(&mut store, b, now + 2), now);
    assert_eq!(start(&mut store, c, now + 1), now + 1);
    assert_eq!(start(&mut store, c, now), now + 1);
    assert_eq!(start(&mut store, a, now + 2), now + 1);
    // A new lane is assumed to support the current version. A retired lane no longer blocks an upgrade.
    join(&mut store, 9, 'd');
    assert_eq!(lane_record(&store, 'd').supports, now + 1);
    store.decide('a', retire('c', DepartureReason::Retired));
    assert_eq!(store.view().cluster_version().unwrap(), now + 1);
    store.decide('a', retire('d', DepartureReason::NeverStarted));
    assert_eq!(store.view().cluster_version().unwrap(), now + 2);
}

#[test]
fn an_entry_above_the_cluster_version_stays_uncounted_after_an_upgrade() {
    let mut store = TestStore::with_version(CLUSTER_VERSION - 1);
    let mut journal = Journal::for_lane('a');
    store.ingest(&[
        journal.write(Fact::LaneClosed),
        journal.write_with_version(CLUSTER_VERSION - 1, lane_started(CLUSTER_VERSION)),
        journal.write(Fact::LaneClosed),
    ]);
    assert_eq!(store.view().entry_count().unwrap(), 3);
    store.assert_raised(ExceptionKind::UnreadableFact, 'a', 1);
    assert_first_exception_says(&store, "the cluster version is 0");
}
