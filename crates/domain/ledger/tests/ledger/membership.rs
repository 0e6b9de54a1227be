//! Tests for creating the store, managing its lanes, and advancing the head office cursor.

use ledger::DepartureReason::{self, NeverStarted, Replaced, Retired};
use ledger::{
    CLUSTER_VERSION, Decision, Departure, Entry, ExceptionKind, Fact, InvitationId, LaneRecord,
    Outcome, Proposal,
};

use crate::common::assert_first_exception_says;
use crate::fixtures::{
    DAY, Journal, STORE, TestStore, creation_commands, invite, lane, lane_started, one_lane,
    two_lanes,
};

pub fn admit(invitation: InvitationId, letter: char, now_ms: u64) -> Proposal {
    Proposal::Admit {
        invitation,
        lane: lane(letter),
        lane_name: format!("Lane {letter}"),
        peer: format!("peer-{letter}"),
        now_ms,
    }
}

/// Invites a lane and admits it.
pub fn join(store: &mut TestStore, invitation: InvitationId, letter: char) -> Outcome {
    store.apply(&invite(invitation, 1_000));
    store.apply(&admit(invitation, letter, 0))
}

#[track_caller]
pub fn assert_refused(outcome: &Outcome, expected: &str) {
    match outcome {
        Outcome::Refused { reason } => assert!(reason.contains(expected), "{reason}"),
        other => panic!("not refused: {other:?}"),
    }
}

#[test]
fn a_store_is_created_once() {
    let mut fixture = TestStore::default();
    assert!(fixture.view().store().unwrap().is_none());
    let create = &creation_commands("a")[0];
    let admitted = Outcome::Admitted { number: 1 };
    assert_eq!(fixture.apply(create), admitted);
    let store = fixture.view().store().unwrap().unwrap();
    assert_eq!(store.store, STORE);
    assert_refused(&fixture.apply(create), "already exists");
    assert_eq!(fixture.view().lanes().unwrap().len(), 1);
}

#[test]
fn an_invitation_admits_one_lane_until_it_expires() {
    let mut store = TestStore::with_lanes("a");
    assert_refused(&store.apply(&admit(7, 'b', 0)), "no such invitation");
    for invitation in [7, 8, 9] {
        assert_eq!(store.apply(&invite(invitation, 1_000)), Outcome::Done);
    }
    assert!(store.view().has_open_invitation(1_000).unwrap());
    assert!(!store.view().has_open_invitation(1_001).unwrap());

    let outcome = store.apply(&admit(7, 'b', 1_000));
    assert_eq!(outcome, Outcome::Admitted { number: 2 });
    let record = store.view().invitation(7).unwrap().unwrap();
    assert_eq!(record.used_by, Some(lane('b')));

    // The response was lost, so the same lane retries. The retry succeeds even though the invitation has
    // expired.
    assert_eq!(store.apply(&admit(7, 'b', 5_000)), outcome);
    assert_refused(&store.apply(&admit(7, 'c', 0)), "already been used");
    assert_refused(&store.apply(&admit(8, 'c', 1_001)), "has expired");
    // A lane that is already a member gets the same outcome even if it uses a different invitation.
    assert_eq!(store.apply(&admit(8, 'b', 0)), outcome);
    let stranger = Proposal::Admit {
        invitation: 8,
        lane: lane('b'),
        lane_name: "Lane b".to_owned(),
        peer: "peer-x".to_owned(),
        now_ms: 0,
    };
    assert_refused(&store.apply(&stranger), "already a member");

    let outcome = store.apply(&admit(8, 'c', 0));
    assert_eq!(outcome, Outcome::Admitted { number: 3 });
    let lanes = store.view().lanes().unwrap();
    itertools::assert_equal(
        lanes.iter().map(|lane| &lane.name),
        ["Lane 1", "Lane b", "Lane c"],
    );
    assert!(store.view().has_open_invitation(0).unwrap(), "9 is unused");
}

pub fn lane_record(store: &TestStore, letter: char) -> LaneRecord {
    store.view().lane(lane(letter)).unwrap().unwrap()
}

fn departure_reason(store: &TestStore, letter: char) -> Option<DepartureReason> {
    lane_record(store, letter).departure.map(|left| left.reason)
}

pub fn retire(letter: char, reason: DepartureReason) -> Decision {
    Decision::Departed {
        lane: lane(letter),
        departure: Departure::new(reason, "102", 5),
    }
}

#[test]
fn a_rejoining_machine_replaces_its_previous_lane() {
    let mut store = TestStore::with_lanes("a");
    store.apply(&invite(7, 1_000));
    store.apply(&invite(8, 1_000));
    // The response was lost and the machine starts over, with the same key and a new lane id.
    let begin = |letter, invitation| Proposal::Admit {
        invitation,
        lane: lane(letter),
        lane_name: "Lane 2".to_owned(),
        peer: "peer-b".to_owned(),
        now_ms: 0,
    };
    let first = store.apply(&begin('b', 7));
    let second = store.apply(&begin('c', 7));
    assert_eq!(second, Outcome::Admitted { number: 3 });
    assert_ne!(first, second, "lane numbers are never reused");
    assert_eq!(
        departure_reason(&store, 'b'),
        Some(Replaced { by: lane('c') })
    );
    // The machine starts over again with a different invitation.
    let third = store.apply(&begin('d', 8));
    assert_eq!(third, Outcome::Admitted { number: 4 });
    assert_eq!(
        departure_reason(&store, 'c'),
        Some(Replaced { by: lane('d') })
    );
    assert_eq!(departure_reason(&store, 'd'), None);
    assert_refused(&store.apply(&begin('b', 8)), "has left the store");
    assert_refused(&store.apply(&admit(7, 'x', 0)), "already been used");
}

#[test]
fn retirement_is_permanent_but_entries_are_still_ingested() {
    let mut store = TestStore::with_lanes("abc");
    assert_refused(&store.decide('a', retire('x', Retired)), "no such lane");
    let mut journal = Journal::for_lane('b');
    store.ingest_fact(&mut journal, Fact::LaneClosed);
    assert_refused(
        &store.decide('a', retire('b', NeverStarted)),
        "already started",
    );
    assert_eq!(store.decide('a', retire('c', NeverStarted)), Outcome::Done);
    assert_eq!(store.decide('a', retire('b', Retired)), Outcome::Done);
    // Retiring a lane again does not change the original reason.
    assert_eq!(store.decide('a', retire('c', Retired)), Outcome::Done);
    assert_eq!(departure_reason(&store, 'c'), Some(NeverStarted));
    assert_refused(&store.decide('a', retire('a', Retired)), "last lane");
    store.ingest_fact(&mut journal, Fact::LaneClosed);
    assert_eq!(lane_record(&store, 'b').head.next_seq, 3);
}

#[test]
fn a_lane_is_marked_closed_until_its_next_start() {
    let (mut store, mut journal) = one_lane();
    let started = lane_started(CLUSTER_VERSION);
    for (fact, closed) in [
        (started.clone(), false),
        (Fact::LaneClosed, true),
        (started, false),
    ] {
        store.ingest_fact(&mut journal, fact);
        assert_eq!(lane_record(&store, 'a').closed, closed);
        assert_eq!(lane_record(&store, 'a').node, 7);
    }
}

#[test]
fn a_sale_on_a_clone_raises_one_exception() {
    let mut store = TestStore::with_lanes("abc");
    let mut original = Journal::for_lane('a');
    original.sell(DAY, &[("1", 1000, 100)]);
    // The journals fork here.
    let mut copy = original.clone();
    copy.write(Fact::LaneClosed);
    copy.sell(DAY, &[("1", 1000, 700)]);
    original.sell(DAY, &[("1", 1000, 250)]);
    store.ingest(&original.entries);
    // Lanes b and c both salvage the clone's entries. Each of them salvages the clone's sale twice.
    for letter in ['b', 'c'] {
        let mut journal = Journal::for_lane(letter);
        let branch = copy.entries[1..].iter().chain(&copy.entries[2..]);
        for entry in branch.cloned() {
            journal.write(Fact::salvage(&[entry], None));
        }
        store.ingest(&journal.entries);
    }
    store.assert_raised(ExceptionKind::SoldOnClone, 'b', 2);
    assert_first_exception_says(&store, "Receipt 1-000003 for 7.00 was");
    let is_salvaged = |entry: &Entry| store.view().is_salvaged(entry.hash()).unwrap();
    assert!(copy.entries[1..].iter().all(is_salvaged));
    assert!(!original.entries.iter().any(is_salvaged));
}

#[test]
fn salvaging_a_sale_that_was_counted_raises_no_exception() {
    let (mut store, mut a, mut b) = two_lanes();
    let sale = a.sell(DAY, &[("1", 1000, 100)]);
    store.ingest(&[sale, b.write(Fact::salvage(&a.entries, None))]);
    assert!(store.exceptions().is_empty());
}
