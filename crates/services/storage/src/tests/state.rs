//! Tests for the applied state: transactions, readers and snapshots.

use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

use ledger::{Table, Tables, compute_hash};

use super::{TestDir, overwrite};
use crate::{
    OfflineState, SnapshotFile, Snapshots, StateDb, StateReader, StateWriter, StorageError,
};

fn open(dir: &TestDir) -> StateDb {
    let (state, quarantined) = StateDb::open(dir.disk()).unwrap();
    assert_eq!(quarantined, None);
    state
}

fn open_with_snapshots(dir: &TestDir) -> (StateDb, Snapshots) {
    let disk = dir.disk();
    let (state, _) = StateDb::open(disk.clone()).unwrap();
    (state, Snapshots::open(disk).unwrap())
}

/// Writes `rows` rows with the value `index`, and sets the applied index to `index`.
fn apply(writer: &mut StateWriter, index: u64, rows: u32) {
    let value = index.to_be_bytes();
    writer
        .transaction(|tables| {
            for row in 0..rows {
                tables
                    .set(Table::Item, &row.to_be_bytes(), Some(&value))
                    .unwrap();
            }
            tables.set_private("members", &value)?;
            tables.set_applied_index(index)
        })
        .unwrap();
}

/// Checks that all rows have the same value, and returns that value and the row count.
fn common_value(reader: &StateReader) -> (u64, usize) {
    reader
        .read(|tables| {
            let rows = tables.scan(Table::Item, &[], 1 << 20).unwrap();
            let decode = |value: &[u8]| u64::from_be_bytes(value.try_into().unwrap());
            let first = rows.first().map_or(0, |(_, value)| decode(value));
            assert!(
                rows.iter().all(|(_, value)| decode(value) == first),
                "saw a partial transaction"
            );
            (first, rows.len())
        })
        .unwrap()
}

#[test]
fn transactions_are_atomic_and_persistent() {
    let dir = TestDir::new();
    let mut state = open(&dir);
    assert_eq!(state.reader.applied_index().unwrap(), 0);
    apply(&mut state.writer, 7, 10);
    let failed = state.writer.transaction(|tables| {
        tables.set(Table::Item, &0_u32.to_be_bytes(), None).unwrap();
        tables.set_applied_index(8)?;
        assert_eq!(tables.get(Table::Item, &0_u32.to_be_bytes()).unwrap(), None);
        Err::<(), _>(StorageError::Closed { file: "x".into() })
    });
    assert!(failed.is_err());
    assert_eq!(common_value(&state.reader), (7, 10));
    drop(state);
    let state = open(&dir);
    assert_eq!(common_value(&state.reader), (7, 10));
    assert_eq!(state.writer.applied_index().unwrap(), 7);
    assert_eq!(
        state.writer.read_private("members").unwrap(),
        Some(7_u64.to_be_bytes().to_vec())
    );
    assert_eq!(state.writer.read_private("other").unwrap(), None);
}

#[test]
fn the_list_of_lanes_follows_writes_and_snapshots() {
    let dir = TestDir::new();
    let (StateDb { mut writer, reader }, snapshots) = open_with_snapshots(&dir);
    let empty = snapshots.build(&reader).unwrap();
    let create = ledger::Proposal::CreateStore {
        store: super::STORE,
        name: "Shop".to_owned(),
        lane: super::LANE,
        lane_name: "Lane 1".to_owned(),
        peer: "peer".to_owned(),
        supports: ledger::CLUSTER_VERSION,
    };

    let during = writer.transaction(|tables| {
        ledger::apply(tables, 1, &create)?;
        reader.lanes()
    });
    assert!(during.unwrap().is_empty());
    assert_eq!(reader.lanes().unwrap().len(), 1);

    writer.replace_with(&empty).unwrap();
    assert!(reader.lanes().unwrap().is_empty());
}

#[test]
fn tables_are_isolated_and_scans_are_ordered() {
    let dir = TestDir::new();
    let mut state = open(&dir);
    state
        .writer
        .transaction(|tables| {
            for (table, key) in [(Table::Item, "b"), (Table::Stock, "a"), (Table::Item, "a")] {
                tables.set(table, key.as_bytes(), Some(b"1")).unwrap();
            }
            tables.set(Table::Item, b"c", Some(b"")).unwrap();
            tables.set_applied_index(1)
        })
        .unwrap();
    let check = |table, from: &str, limit, expected: &[&str]| {
        let rows = state
            .reader
            .read(|tables| tables.scan(table, from.as_bytes(), limit).unwrap())
            .unwrap();
        let keys: Vec<&[u8]> = rows.iter().map(|(key, _)| key.as_slice()).collect();
        let expected: Vec<&[u8]> = expected.iter().map(|key| key.as_bytes()).collect();
        assert_eq!(keys, expected);
    };
    check(Table::Item, "", 9, &["a", "b", "c"]);
    check(Table::Item, "b", 9, &["b", "c"]);
    check(Table::Item, "", 1, &["a"]);
    check(Table::Stock, "", 9, &["a"]);
    check(Table::Meta, "", 9, &[]);
    let empty = state
        .reader
        .read(|tables| tables.get(Table::Item, b"c").unwrap());
    assert_eq!(empty.unwrap(), Some(vec![]));
}

#[test]
fn readers_see_whole_transactions_while_the_writer_writes() {
    let dir = TestDir::new();
    let StateDb { mut writer, reader } = open(&dir);
    apply(&mut writer, 1, 50);
    let stop = Stop::default();
    std::thread::scope(|scope| {
        let _stop_in_the_end = StopGuard(&stop);
        for _ in 0..3 {
            let reader = reader.clone();
            let stop = &stop;
            scope.spawn(move || {
                let mut last = 0;
                while !stop.0.load(Ordering::Relaxed) {
                    let (index, rows) = common_value(&reader);
                    assert!(index >= last && rows == 50);
                    last = index;
                }
            });
        }
        for index in 2..300 {
            apply(&mut writer, index, 50);
        }
    });
    assert_eq!(common_value(&reader), (299, 50));
}

/// A flag that tells threads to stop, even if the test fails.
#[derive(Default)]
struct Stop(AtomicBool);

struct StopGuard<'a>(&'a Stop);

impl Drop for StopGuard<'_> {
    fn drop(&mut self) {
        self.0.0.store(true, Ordering::Relaxed);
    }
}

/// Transfers a snapshot to another data directory. Also returns the size of each chunk.
fn transfer(
    snapshot: &SnapshotFile,
    to: &Snapshots,
    own: &StateReader,
) -> (SnapshotFile, Vec<usize>) {
    let mut incoming = to.start_receiving(snapshot.seal()).unwrap();
    let mut sizes = Vec::new();
    while let Some(request) = incoming.next_request() {
        let chunk = snapshot.read_chunk(&request).unwrap();
        incoming.receive(&chunk, own).unwrap();
        sizes.push(chunk.len());
    }
    (incoming.finish().unwrap(), sizes)
}

/// Fills the rows with these keys with `byte`, or deletes them.
fn fill(state: &mut StateDb, table: Table, keys: Range<u32>, byte: Option<u8>) {
    let value = byte.map(|byte| vec![byte; 500]);
    let written = state.writer.transaction(|tables| {
        for key in keys {
            tables
                .set(table, &key.to_be_bytes(), value.as_deref())
                .unwrap();
        }
        tables.set_applied_index(1)
    });
    written.unwrap();
}

#[test]
fn a_transfer_costs_only_the_difference() {
    let here = TestDir::new();
    let there = TestDir::new();
    let (mut from, snapshots) = open_with_snapshots(&here);
    let (mut to, received) = open_with_snapshots(&there);
    fill(&mut from, Table::Item, 0..3_000, Some(1));
    let snapshot = snapshots.build(&from.reader).unwrap();
    let hash = all_hash(&from.reader);

    // Columns: the receiver's edit (table, keys, value), and the budget in kB and chunks. It starts out empty.
    let cases = [
        (Table::Item, 0..0, None, 1_600, 9),
        (Table::Item, 0..0, None, 12, 2),
        (Table::Item, 70..71, Some(2), 17, 3),
        (Table::Item, 0..1, None, 17, 3),
        (Table::Item, 2_999..3_000, None, 17, 3),
        (Table::Item, 2_000..2_100, None, 75, 4),
        (Table::Entry, 0..30, Some(2), 17, 3),
        (Table::Stock, 0..30, Some(2), 17, 3),
    ];
    for (case, (table, keys, byte, kb_max, chunks_max)) in cases.into_iter().enumerate() {
        fill(&mut to, table, keys, byte);
        let (file, sizes) = transfer(&snapshot, &received, &to.reader);
        let sent: usize = sizes.iter().sum();
        assert!(sent <= kb_max * 1_000, "case {case}: {sizes:?}");
        assert!(sizes.len() <= chunks_max, "case {case}: {sizes:?}");

        let log_bytes = || there.file("store.db-wal").metadata().unwrap().len() as usize;
        let before = log_bytes();
        to.writer.replace_with(&file).unwrap();
        let written = log_bytes() - before;
        assert!(written <= 100_000 + 2 * sent, "case {case}: {written}");
        assert_eq!(all_hash(&to.reader), hash, "case {case}");
    }
}

#[test]
fn a_transfer_tolerates_a_state_that_is_damaged_or_changing() {
    let dir = TestDir::new();
    let (mut state, snapshots) = open_with_snapshots(&dir);
    fill(&mut state, Table::Item, 0..100, Some(1));
    let snapshot = snapshots.build(&state.reader).unwrap();

    let connection = state.reader.database().connect().unwrap();
    let damage = "UPDATE kv SET value = x'08' WHERE key = x'00000020'";
    assert_eq!(connection.execute(damage, []).unwrap(), 1);

    let mut incoming = snapshots.start_receiving(snapshot.seal()).unwrap();
    while let Some(request) = incoming.next_request() {
        let chunk = snapshot.read_chunk(&request).unwrap();
        incoming.receive(&chunk, &state.reader).unwrap();
        connection.execute("DELETE FROM kv", []).unwrap();
    }
    incoming.finish().unwrap().verify().unwrap();
}

fn all_hash(reader: &StateReader) -> String {
    reader
        .read(|tables| compute_hash(tables).unwrap().to_string())
        .unwrap()
}

/// Long reads occur in practice: verifying a running lane keeps a read transaction open for minutes.
#[test]
fn a_long_read_does_not_block_installing_a_snapshot() {
    let here = TestDir::new();
    let there = TestDir::new();
    let (mut from, snapshots) = open_with_snapshots(&here);
    let (mut to, received) = open_with_snapshots(&there);
    apply(&mut from.writer, 40, 30);
    apply(&mut to.writer, 3, 10);
    let snapshot = snapshots.build(&from.reader);
    let (file, _) = transfer(&snapshot.unwrap(), &received, &to.reader);
    received.adopt(&file).unwrap();
    let read = to.reader.read(|tables| {
        let before = compute_hash(tables).unwrap();
        to.writer.replace_with(&file).unwrap();
        assert_eq!(
            compute_hash(tables).unwrap(),
            before,
            "the reader's view is unchanged"
        );
    });
    read.unwrap();
    assert_eq!(all_hash(&to.reader), all_hash(&from.reader));
}

#[test]
fn a_snapshot_is_consistent_and_replaces_another_lanes_state() {
    let here = TestDir::new();
    let there = TestDir::new();
    let (mut from, snapshots) = open_with_snapshots(&here);
    let (mut to, received) = open_with_snapshots(&there);
    apply(&mut from.writer, 40, 30_000);
    apply(&mut to.writer, 3, 10);

    let snapshot = snapshots.build(&from.reader).unwrap();
    let hash = all_hash(&from.reader);
    apply(&mut from.writer, 41, 5);
    assert_eq!(snapshot.seal().applied_index, 40);
    let (file, _) = transfer(&snapshot, &received, &to.reader);
    assert!(received.current().is_none());
    let reader = to.reader();
    let stop = Stop::default();
    std::thread::scope(|scope| {
        let _stop_in_the_end = StopGuard(&stop);
        scope.spawn(|| {
            while !stop.0.load(Ordering::Relaxed) {
                let seen = common_value(&reader);
                assert!([(3, 10), (40, 30_000)].contains(&seen), "{seen:?}");
            }
        });
        received.adopt(&file).unwrap();
        received.adopt(&file).unwrap();
        to.writer.replace_with(&file).unwrap();
    });
    assert_eq!(all_hash(&reader), hash);
    assert_eq!(to.writer.applied_index().unwrap(), 40);
    assert_eq!(
        file.read_private("members").unwrap(),
        Some(40_u64.to_be_bytes().to_vec())
    );
    drop((to, reader, received, file));

    // Both the state and its snapshot survive a restart.
    let (to, received) = open_with_snapshots(&there);
    assert_eq!(all_hash(&to.reader), hash);
    let kept = received.current().unwrap();
    assert_eq!(kept.seal(), snapshot.seal());
    let offline = OfflineState::open(&there.path).unwrap();
    assert_eq!(offline.applied_index().unwrap(), 40);
    assert_eq!(
        offline
            .tables()
            .scan(Table::Item, &[], 1 << 20)
            .unwrap()
            .len(),
        30_000
    );
}

#[test]
fn rejects_a_snapshot_that_does_not_match_its_seal() {
    let dir = TestDir::new();
    let (mut state, snapshots) = open_with_snapshots(&dir);
    apply(&mut state.writer, 5, 2000);
    let snapshot = snapshots.build(&state.reader).unwrap();

    let mut incoming = snapshots.start_receiving(snapshot.seal()).unwrap();
    while let Some(request) = incoming.next_request() {
        let mut changed = snapshot.read_chunk(&request).unwrap();
        *changed.last_mut().unwrap() ^= 1;
        incoming.receive(&changed, &state.reader).unwrap();
    }
    assert!(incoming.finish().is_err());

    let mut incoming = snapshots.start_receiving(snapshot.seal()).unwrap();
    assert!(incoming.receive(&[], &state.reader).is_err());
    assert!(incoming.receive(&[7; 20], &state.reader).is_err());
    drop(incoming);

    // Changes two bytes of a value in the sealed file, which is more than its checksum can correct.
    let bytes = std::fs::read(snapshot.path()).unwrap();
    let middle = bytes.len() / 2;
    let needle = 5_u64.to_be_bytes();
    let at = middle
        + bytes[middle..]
            .windows(8)
            .position(|w| w == needle)
            .unwrap();
    overwrite(snapshot.path(), at as u64 + 6, &[6, 6]);
    let refused = state.writer.replace_with(&snapshot).unwrap_err();
    assert!(
        matches!(refused, StorageError::BadSnapshot { .. }),
        "{refused}"
    );
    assert_eq!(common_value(&state.reader), (5, 2000));
}

#[test]
fn only_adopted_snapshots_count_and_the_newest_is_kept() {
    let dir = TestDir::new();
    let disk = dir.disk();
    let (mut state, _) = StateDb::open(disk.clone()).unwrap();
    let snapshots = Snapshots::open(disk.clone()).unwrap();
    assert!(snapshots.current().is_none());
    for index in 1..=6 {
        apply(&mut state.writer, index, 10);
        let built = snapshots.build(&state.reader).unwrap();
        let _unfinished = snapshots.start_receiving(built.seal()).unwrap();
    }
    let again = Snapshots::open(disk).unwrap();
    for snapshots in [snapshots, again] {
        let seal = snapshots.current().unwrap().seal();
        assert_eq!(seal.applied_index, 6);
    }
}

#[test]
fn a_snapshot_being_sent_is_never_overwritten() {
    let dir = TestDir::new();
    let (mut state, snapshots) = open_with_snapshots(&dir);
    let mut held = Vec::new();
    for index in 1..=4 {
        apply(&mut state.writer, index, 10);
        held.push(snapshots.build(&state.reader).unwrap());
    }
    let full = snapshots.build(&state.reader).err().unwrap();
    assert!(full.to_string().contains("too many"), "{full}");
    for (snapshot, index) in held.iter().zip(1..) {
        snapshot.verify().unwrap();
        assert_eq!(snapshot.seal().applied_index, index);
    }
    held.clear();
    snapshots.build(&state.reader).unwrap();
}
