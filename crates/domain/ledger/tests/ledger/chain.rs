//! Tests for the journal hash chain and the hybrid logical clock.

use std::assert_matches;

use ledger::{
    CLUSTER_VERSION, Entry, EntryBody, EntryError, EntryHash, Fact, Head, Hlc, Incarnation, StoreId,
};
use proptest::prelude::*;

use crate::common::assert_contains;
use crate::fixtures::{DAY, Journal, STORE, lane, lane_started};

fn journal() -> Journal {
    let mut journal = Journal::for_lane('a');
    journal.write(lane_started(CLUSTER_VERSION));
    journal.sell(DAY, &[("1", 1000, 100)]);
    journal.write(Fact::LaneClosed);
    journal
}

/// Returns the index of the first entry that breaks the chain.
fn first_break(entries: &[Entry]) -> Option<usize> {
    let mut head = Head::default();
    entries.iter().position(|entry| {
        let next = entry.check_follows(STORE, &head);
        head = *next.as_ref().unwrap_or(&head);
        next.is_err()
    })
}

#[test]
fn a_valid_journal_verifies_from_genesis_to_head() {
    let journal = journal();
    let mut head = Head::default();
    for entry in &journal.entries {
        head = entry.check_follows(STORE, &head).unwrap();
        assert_eq!(head.hash, entry.hash());
        assert_eq!(head.next_seq, entry.seq + 1);
        assert_eq!(entry.body().unwrap().seq, entry.seq);
    }
    assert_eq!(head, journal.head);
}

#[test]
fn chain_errors_state_their_cause() {
    let good = journal();
    let before = Head {
        next_seq: 2,
        hash: good.entries[0].hash(),
    };
    let check = |store: StoreId, head: Head, change: &dyn Fn(&mut Entry), expected: &str| {
        let mut entry = good.entries[1].clone();
        change(&mut entry);
        let error = entry.check_follows(store, &head).unwrap_err();
        assert_contains(error, expected);
    };
    let other = StoreId([9; 16]);
    check(other, before, &|_| {}, "belongs to store 5a5a5a5a");
    check(
        STORE,
        before,
        &|e| e.lane = lane('b'),
        "identify it as 61616161/2",
    );
    check(STORE, before, &|e| e.seq = 3, "identify it as 61616161/2");
    check(STORE, Head::default(), &|_| {}, "expected entry 1");
    let late = Head {
        next_seq: 3,
        ..before
    };
    check(STORE, late, &|_| {}, "expected entry 3");
    let forked = Head {
        hash: EntryHash::compute(b"another past"),
        ..before
    };
    check(STORE, forked, &|_| {}, "previous hash does not match");
    check(STORE, before, &|e| e.bytes.truncate(20), "cannot be read");
    check(STORE, before, &|e| e.bytes.clear(), "cannot be read");
}

#[test]
fn an_entry_of_a_later_release_can_be_chained_but_not_read() {
    let mut journal = Journal::for_lane('a');
    let entry = journal.write_with_version(99, Fact::LaneClosed);
    assert!(entry.check_follows(STORE, &Head::default()).is_ok());
    assert_matches!(
        entry.body(),
        Err(EntryError::UnsupportedVersion { found: 99, .. })
    );
    assert_eq!(entry.timestamp(), Ok(hlc((1_795_773_600_001, 0))));
}

fn hlc((wall_ms, counter): (u64, u32)) -> Hlc {
    Hlc { wall_ms, counter }
}

#[test]
fn timestamps_always_increase() {
    let check = |before, wall_ms, after| {
        let next = hlc(before).tick(wall_ms);
        assert_eq!(next, hlc(after));
        assert!(next > hlc(before));
    };
    check((0, 0), 5, (5, 0));
    check((5, 3), 6, (6, 0));
    check((5, 0), 5, (5, 1));
    check((5, 7), 2, (5, 8));
    check((5, u32::MAX), 5, (6, 0));
}

#[test]
fn merges_a_peer_timestamp_unless_it_is_too_far_ahead() {
    const AHEAD: u64 = Hlc::AHEAD_MS_MAX;
    let check = |own, seen, wall_ms, merged| {
        let after = hlc(own).merge(hlc(seen), wall_ms);
        assert_eq!(after, hlc(merged), "{own:?} saw {seen:?} at {wall_ms}");
        let next = after.tick(wall_ms);
        assert!(next > hlc(own));
        assert!(next > hlc(seen) || hlc(seen).is_ahead_of(wall_ms));
    };
    check((5, 3), (4, 9), 5, (5, 3));
    check((5, 3), (5, 3), 5, (5, 3));
    check((5, 3), (5, 4), 5, (5, 4));
    check((5, 3), (7, 0), 5, (7, 0));
    // The limit on how far ahead a remote timestamp may be is measured from the local wall clock. It is not
    // measured from the local timestamp, which may already be ahead of the wall clock.
    check((5, 3), (5 + AHEAD, 9), 5, (5 + AHEAD, 9));
    check((5, 3), (6 + AHEAD, 0), 5, (5, 3));
    check((7 + AHEAD, 0), (8 + AHEAD, 0), 5, (7 + AHEAD, 0));
    check((5, 3), (u64::MAX, u32::MAX), 5, (5, 3));
    check((5, 3), (9, u32::MAX), 5, (9, u32::MAX));
    check(
        (u64::MAX - 1, 0),
        (u64::MAX - 1, 7),
        u64::MAX - 1,
        (u64::MAX - 1, 7),
    );
}

proptest! {
    #[test]
    fn detects_every_flipped_bit(which in 0..2_usize, at in any::<prop::sample::Index>(), bit in 0..8) {
        let mut entries = journal().entries;
        let bytes = &mut entries[which].bytes;
        let at = at.index(bytes.len());
        bytes[at] ^= 1_u8 << bit;
        // The chain breaks either at the corrupted entry or at the next one, which still refers to the
        // original hash.
        let broken = first_break(&entries);
        prop_assert!(broken == Some(which) || broken == Some(which + 1), "{:?}", broken);
    }

    #[test]
    fn decoding_arbitrary_bytes_never_panics(bytes in prop::collection::vec(any::<u8>(), 0..300)) {
        let entry = Entry { lane: lane('a'), seq: 1, bytes, signature: None };
        prop_assert!(entry.check_follows(STORE, &Head::default()).is_err());
        prop_assert!(entry.body().is_err());
    }

    #[test]
    fn sealed_entries_round_trip(name in ".*", wall_ms: u64, counter: u32, seq in 1..u64::MAX) {
        let body = EntryBody {
            prev: EntryHash::compute(name.as_bytes()),
            hlc: Hlc { wall_ms, counter },
            ..crate::samples::body(seq, Fact::LaneStarted { name, release: String::new(), supports: CLUSTER_VERSION, incarnation: Incarnation(1), node: 7 })
        };
        let entry = Entry::from_body(&body);
        prop_assert_eq!(entry.timestamp().unwrap(), body.hlc);
        prop_assert_eq!(entry.body().unwrap(), body);
    }
}
