//! Tests that lanes that apply the same log reach the same state hash.

use catalog::Record;
use expect_test::expect;
use ledger::{Entry, Fact, HASHES_KEPT, Proposal, Table, recent_hashes, stored_hash};
use proptest::prelude::*;

use crate::fixtures::{DAY, Journal, TestStore, creation_commands, invite, item, two_lanes};

/// Returns a sample log with a variety of commands.
fn history() -> Vec<Proposal> {
    let mut commands = creation_commands("abc");
    let [mut a, mut b, mut c] = ['a', 'b', 'c'].map(Journal::for_lane);
    let mut store = TestStore::with_lanes("abc");
    let mut reference = |records| {
        let entries = vec![c.change_records(&store, records)];
        let command = Proposal::Ingest { entries };
        store.apply(&command);
        command
    };
    commands.push(reference(vec![
        Record::Item(item("1", 100, &["4011"])),
        Record::Item(item("2", 250, &["4012"])),
        crate::reference::promotion("p", "Sale"),
    ]));
    let entries = vec![a.sell(DAY, &[("1", 2000, 200)]), b.write(Fact::LaneClosed)];
    commands.push(Proposal::Ingest { entries });
    commands.push(reference(vec![Record::Item(item("2", 260, &["4011"]))]));
    let entries = vec![
        b.sell(DAY, &[("2", 1000, 250)]),
        b.write_with_version(99, Fact::LaneClosed),
    ];
    commands.push(Proposal::Ingest { entries });
    commands.push(refused_command());
    commands.push(invite(9, 1_000));
    commands
}

/// Returns a command that the store refuses, because the invitation does not exist.
fn refused_command() -> Proposal {
    crate::membership::admit(99, 'z', 0)
}

fn final_hash() -> String {
    let mut store = TestStore::default();
    for command in history() {
        store.apply(&command);
    }
    stored_hash(&store.tables).unwrap().to_string()
}

#[test]
fn two_replicas_have_the_same_hash_at_every_index() {
    let mut one = TestStore::default();
    let mut two = TestStore::default();
    for command in history() {
        assert_eq!(one.apply(&command), two.apply(&command));
    }
    assert_eq!(one.tables, two.tables);
    let hashes = recent_hashes(&one.tables).unwrap();
    assert_eq!(hashes.len(), history().len());
    assert_eq!(hashes, recent_hashes(&two.tables).unwrap());
    assert_eq!(hashes[&one.index], stored_hash(&one.tables).unwrap());
}

#[test]
fn detects_a_replica_that_missed_a_command() {
    let history = history();
    let expected = final_hash();
    for missed in 0..history.len() {
        let mut incomplete = TestStore::default();
        for (number, command) in history.iter().enumerate() {
            if number == missed {
                incomplete.index += 1;
            } else {
                incomplete.apply(command);
            }
        }
        let same = stored_hash(&incomplete.tables).unwrap().to_string() == expected;
        // A refused command has no effect, so a lane that skips it still reaches the same state.
        let refused = history[missed] == refused_command();
        assert_eq!(same, refused, "without {:?}", history[missed]);
    }
}

/// This test fails if the current release computes a different state than earlier releases did from the same
/// log. Lanes on different releases would then report each other as diverged. Update the expected hash only
/// if that is intended.
#[test]
fn the_state_hash_of_a_fixed_log_is_stable() {
    expect!["602373d90b86379c84e4b58f17f97bc3ce8922549e11c258c64d6518917597a1"]
        .assert_eq(&final_hash());
}

#[test]
fn only_the_latest_hashes_are_kept() {
    let mut store = TestStore::with_lanes("a");
    store.index = 10 * HASHES_KEPT;
    for _ in 0..HASHES_KEPT + 5 {
        store.apply(&refused_command());
    }
    let hashes = recent_hashes(&store.tables).unwrap();
    let mut newest = hashes.keys().rev().take(HASHES_KEPT as usize);
    assert_eq!(newest.next(), Some(&store.index));
    assert_eq!(newest.next_back(), Some(&(store.index - HASHES_KEPT + 1)));
    // The hash for the first index is also still there, because this test skipped the index at which it would
    // have been removed.
    assert_eq!(hashes.len() as u64, HASHES_KEPT + 1);
}

proptest! {
    /// The way entries are split into commands affects only the hash history, not the rest of the state.
    #[test]
    #[ignore = "slow; run with --include-ignored"]
    fn batching_does_not_matter(cuts in prop::collection::vec(any::<bool>(), 12)) {
        let (mut whole, mut a, mut b) = two_lanes();
        let mut parts = whole.clone();
        let entries: Vec<Entry> = (0..6)
            .flat_map(|n| {
                [a.sell(DAY, &[("1", 1000, 100 + n)]), b.sell(DAY, &[("2", 250, 30 + n)])]
            })
            .collect();
        whole.ingest(&entries);
        let mut pending = Vec::new();
        for (entry, cut) in entries.into_iter().zip(cuts) {
            pending.push(entry);
            if cut {
                parts.ingest(&std::mem::take(&mut pending));
            }
        }
        parts.ingest(&pending);
        for table in Table::ALL.into_iter().filter(|table| *table != Table::HashAt) {
            prop_assert_eq!(whole.rows(table), parts.rows(table));
        }
    }
}
