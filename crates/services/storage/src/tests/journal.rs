//! Tests for appending, replicating and reading journal entries.

use std::collections::{BTreeMap, BTreeSet};

use futures::executor::block_on;
use futures::future::join_all;
use ledger::{EntryError, Head};

use super::{LANE, PEER, STORE, TestDir, Writer, append, chain, open_journal, read_all};
use crate::{Journal, OfflineJournal, StorageError};

#[test]
fn appended_entries_survive_an_abrupt_drop() {
    let dir = TestDir::new();
    let mut lane = Writer::new(LANE);
    let entries = lane.entries(5);
    let journal = open_journal(&dir);
    append(&journal, &entries[..2]);
    drop(journal);
    let journal = open_journal(&dir);
    assert_eq!(journal.head(LANE).next_seq, 3);
    append(&journal, &entries[2..]);
    drop(journal);
    let journal = open_journal(&dir);
    assert_eq!(read_all(&journal, LANE), entries);
    assert_eq!(journal.heads(), BTreeMap::from([(LANE, lane.head)]));
}

#[test]
fn a_read_is_bounded_by_entries_and_bytes() {
    let dir = TestDir::new();
    let journal = open_journal(&dir);
    let entries = chain(LANE, 10);
    let bytes = entries[0].bytes.len();
    append(&journal, &entries);
    let check = |from, entries_max, bytes_max, expected: &[u64]| {
        let read = journal.read(LANE, from, entries_max, bytes_max).unwrap();
        let seqs: Vec<u64> = read.iter().map(|entry| entry.seq).collect();
        assert_eq!(seqs, expected, "{from} {entries_max} {bytes_max}");
    };
    check(1, 3, 1 << 20, &[1, 2, 3]);
    check(9, 3, 1 << 20, &[9, 10]);
    check(11, 3, 1 << 20, &[]);
    check(4, 100, 2 * bytes, &[4, 5]);
    check(4, 100, 0, &[4]);
    assert_eq!(journal.read(PEER, 1, 9, 9).unwrap(), []);
}

#[test]
fn concurrent_replica_batches_share_commits() {
    let dir = TestDir::new();
    let journal = open_journal(&dir);
    let commits = journal.subscribe();
    let mut peer = Writer::new(PEER);
    let replicas = peer.entries(300);
    let stored = replicas
        .iter()
        .map(|entry| journal.store_replicas(vec![entry.clone()]));
    let outcomes = block_on(join_all(stored));
    assert!(outcomes.iter().all(Result::is_ok));
    assert!(*commits.borrow() < 300, "{} commits", *commits.borrow());
    assert_eq!(journal.head(PEER), peer.head);
}

#[test]
fn append_is_atomic() {
    let dir = TestDir::new();
    let journal = open_journal(&dir);
    let mut lane = Writer::new(LANE);
    let mut peer = Writer::new(PEER);
    let good = lane.entries(3);
    let other = peer.entries(2);
    append(&journal, &good);
    let broken = vec![other[0].clone(), good[0].clone()];
    let refused = block_on(journal.append(broken));
    assert!(
        matches!(
            refused,
            Err(StorageError::Refused(EntryError::BrokenChain { .. }))
        ),
        "{refused:?}"
    );
    assert_eq!(journal.head(LANE), lane.head);
    assert_eq!(journal.head(PEER), Head::default());
    // The refused request did not change the peer's chain.
    append(&journal, &other);
}

#[test]
fn an_entry_of_another_store_is_refused() {
    let dir = TestDir::new();
    let (journal, _) = Journal::open(dir.disk(), model::StoreId([9; 16])).unwrap();
    let refused = block_on(journal.append(chain(LANE, 1))).unwrap_err();
    assert!(refused.is_refused(), "{refused}");
}

#[test]
fn storing_replicas_is_idempotent_and_skips_gaps() {
    let dir = TestDir::new();
    let journal = open_journal(&dir);
    let a = chain(LANE, 4);
    let b = chain(PEER, 4);
    let check = |replicas: &[&ledger::Entry], expected: &[(model::LaneId, u64)]| {
        let replicas = replicas.iter().map(|entry| (*entry).clone()).collect();
        let wanted = block_on(journal.store_replicas(replicas)).unwrap();
        assert_eq!(wanted, expected.iter().copied().collect());

        for (lane, next) in wanted {
            assert_eq!(journal.head(lane).next_seq, next);
        }
    };
    check(&[&a[0], &a[1]], &[(LANE, 3)]);
    check(&[&a[0], &a[1]], &[(LANE, 3)]);
    check(&[&a[1], &a[2], &b[1]], &[(LANE, 4), (PEER, 1)]);
    let mut forged = b[0].clone();
    forged.bytes[20] ^= 1;
    check(&[&forged, &b[1]], &[(PEER, 1)]);
    check(&[&b[0], &b[1], &b[3], &a[3]], &[(LANE, 5), (PEER, 3)]);
    assert_eq!(read_all(&journal, LANE), a);
    assert_eq!(read_all(&journal, PEER), b[..2]);
}

#[test]
fn a_full_disk_loses_no_acknowledged_entries() {
    let dir = TestDir::new();
    let pages_max = Some(12);
    let (journal, _) = Journal::open_with_limits(dir.disk(), STORE, pages_max).unwrap();
    let mut lane = Writer::new(LANE);
    let name = "x".repeat(1000);
    let mut durable = Vec::new();
    let (failed, error) = loop {
        let entry = lane.entry(&name);
        match block_on(journal.append(vec![entry.clone()])) {
            Ok(()) => durable.push(entry),
            Err(error) => break (entry, error),
        }
    };
    let message = format!(
        "journal.db could not be made durable: the disk is full: free up space in {}; no \
         acknowledged data was lost",
        dir.path.display()
    );
    assert_eq!(error.to_string(), message);
    assert!(error.is_retryable());
    assert!(!durable.is_empty());
    assert_eq!(journal.head(LANE).next_seq, failed.seq);
    assert_eq!(read_all(&journal, LANE), durable);
    // The next append is attempted and fails for the same reason.
    assert!(block_on(journal.append(vec![failed.clone()])).is_err());
    drop(journal);
    let journal = open_journal(&dir);
    append(&journal, std::slice::from_ref(&failed));
    durable.push(failed);
    assert_eq!(read_all(&journal, LANE), durable);
}

#[test]
fn another_process_can_read_while_the_lane_writes() {
    let dir = TestDir::new();
    let journal = open_journal(&dir);
    let mut lane = Writer::new(LANE);
    append(&journal, &lane.entries(3));
    let offline = OfflineJournal::open(&dir.path).unwrap();
    let seen = lane.head;
    append(&journal, &lane.entries(3));
    assert_eq!(offline.heads().unwrap(), BTreeMap::from([(LANE, seen)]));
    assert_eq!(offline.read(LANE, 2, 9, 1 << 20).unwrap().len(), 2);
    let later = OfflineJournal::open(&dir.path).unwrap();
    assert_eq!(later.heads().unwrap(), journal.heads());
}

#[test]
fn a_forked_branch_can_be_deleted_and_replaced() {
    let dir = TestDir::new();
    let journal = open_journal(&dir);
    let mut peer = Writer::new(PEER);
    let start = peer.entries(2);
    let keep = peer.head;
    let mut copy = peer.clone();
    let branch = [start.clone(), vec![copy.entry("copy"), copy.entry("more")]].concat();
    let entries = [start, vec![peer.entry("original")]].concat();
    block_on(journal.store_replicas(branch)).unwrap();
    assert_eq!(journal.unverified_lanes(), BTreeSet::new());
    // As long as the journal holds the forked branch, it skips entries from the other branch and marks the
    // lane as unverified.
    let third = vec![entries[2].clone()];
    let due = BTreeMap::from([(PEER, 5)]);
    assert_eq!(block_on(journal.store_replicas(third.clone())), Ok(due));
    let mut fourth = peer.clone();
    fourth.entry("4");
    block_on(journal.store_replicas(vec![fourth.entry("5")])).unwrap();
    assert_eq!(journal.unverified_lanes(), BTreeSet::from([PEER]));
    let forget = |end| block_on(journal.delete_branch(PEER, keep, end)).unwrap();
    assert!(!forget(keep), "the head does not match");
    assert!(forget(copy.head));
    assert_eq!(journal.head(PEER), keep);
    block_on(journal.store_replicas(third)).unwrap();
    journal.mark_verified(PEER);
    drop(journal);
    let journal = open_journal(&dir);
    assert_eq!(read_all(&journal, PEER), entries);
    assert_eq!(
        journal.unverified_lanes(),
        BTreeSet::from([PEER]),
        "not verified since reopening"
    );
}

#[test]
fn signatures_are_kept_and_a_corrupted_one_is_damage() {
    let dir = TestDir::new();
    let journal = open_journal(&dir);
    let mut entries = chain(PEER, 2);
    entries[1].signature = Some(ledger::LaneSignature([7; 64]));
    block_on(journal.store_replicas(entries.clone())).unwrap();
    let read = read_all(&journal, PEER);
    assert_eq!(
        [read[0].signature, read[1].signature],
        [None, entries[1].signature]
    );
    let connection = crate::open_checked(dir.file("journal.db")).unwrap();
    let corrupt = "UPDATE entry SET signature = zeroblob(68) WHERE seq = 2";
    connection.execute(corrupt, []).unwrap();
    let error = journal.read(PEER, 1, 2, usize::MAX).unwrap_err();
    assert!(error.is_damaged(), "{error}");
}

#[test]
fn a_closed_journal_can_be_signed() {
    let dir = TestDir::new();
    append(&open_journal(&dir), &chain(LANE, 3));
    let key = ledger::Ed25519LaneKey::from_secret(&[1; 32]).unwrap();
    crate::sign_stored_journal(&dir.disk(), STORE, LANE, &key).unwrap();
    let entries = read_all(&open_journal(&dir), LANE);
    assert!(entries[2].is_signed_by(STORE, key.peer(), &key));
}
