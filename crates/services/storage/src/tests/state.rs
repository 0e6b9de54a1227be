//! Tests for the applied state: transactions, readers and snapshots.

use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

use ledger::{MemoryTables, Table, Tables, compute_hash};

use super::{TestDir, overwrite};
use crate::{
    OfflineState, SnapshotFile, Snapshots, StateDb, StateReader, StateWriter, StorageError,
};

/// A lane's state and snapshots.
struct Lane {
    writer: StateWriter,
    reader: StateReader,
    snapshots: Snapshots,
    dir: TestDir,
}

impl Lane {
    fn new() -> Lane {
        Lane::open(TestDir::new())
    }

    fn open(dir: TestDir) -> Lane {
        let disk = dir.disk();
        let (StateDb { writer, reader }, quarantined) = StateDb::open(disk.clone()).unwrap();
        assert_eq!(quarantined, None);
        Lane {
            writer,
            reader,
            snapshots: Snapshots::open(disk).unwrap(),
            dir,
        }
    }

    fn close(self) -> TestDir {
        self.dir
    }

    fn snapshot(&self) -> SnapshotFile {
        self.snapshots.build(&self.reader).unwrap()
    }

    /// Writes `rows` rows with the value `index`, and sets the applied index to `index`.
    fn apply(&mut self, index: u64, rows: u32) {
        let value = index.to_be_bytes();
        self.writer
            .transaction(|tables| {
                for row in 0..rows {
                    tables.set(Table::Item, &row.to_be_bytes(), Some(&value))?;
                }
                tables.set_private("members", &value)?;
                tables.set_applied_index(index)
            })
            .unwrap();
    }

    /// Fills the rows with these keys with `byte`, or deletes them.
    fn fill(&mut self, table: Table, keys: Range<u32>, byte: Option<u8>) {
        let value = byte.map(|byte| vec![byte; 500]);
        let written = self.writer.transaction(|tables| {
            for key in keys {
                tables.set(table, &key.to_be_bytes(), value.as_deref())?;
            }
            tables.set_applied_index(1)
        });
        written.unwrap();
    }

    fn hash(&self) -> String {
        self.reader
            .read(|tables| compute_hash(tables).unwrap().to_string())
            .unwrap()
    }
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
    let mut state = Lane::new();
    assert_eq!(state.reader.applied_index().unwrap(), 0);
    state.apply(7, 10);
    let failed = state.writer.transaction(|tables| {
        tables.set(Table::Item, &0_u32.to_be_bytes(), None)?;
        tables.set_applied_index(8)?;
        assert_eq!(tables.get(Table::Item, &0_u32.to_be_bytes()).unwrap(), None);
        Err::<(), _>(StorageError::Closed { file: "x".into() })
    });
    assert!(failed.is_err());
    assert_eq!(common_value(&state.reader), (7, 10));

    let state = Lane::open(state.close());
    assert_eq!(common_value(&state.reader), (7, 10));
    assert_eq!(state.writer.applied_index().unwrap(), 7);
    assert_eq!(
        state.writer.read_private("members").unwrap(),
        Some(7_u64.to_be_bytes().to_vec())
    );
    assert_eq!(state.writer.read_private("other").unwrap(), None);
}

/// Random transactions of all sizes, some of which fail, with restarts and snapshots between them.
#[test]
fn every_reader_sees_the_same_rows_as_a_map_in_memory() {
    const TABLES: [Table; 2] = [Table::Item, Table::Stock];

    let mut rng = fastrand::Rng::with_seed(1);
    let mut state = Lane::new();
    let mut expected = MemoryTables::default();
    let check = |seen: &dyn Tables, expected: &dyn Tables, rng: &mut fastrand::Rng| {
        for table in TABLES {
            let (key, limit) = ([rng.u8(..)], rng.usize(..20));
            assert_eq!(seen.get(table, &key), expected.get(table, &key));
            assert_eq!(
                seen.scan(table, &key, limit),
                expected.scan(table, &key, limit)
            );
            assert_eq!(seen.scan(table, &[], 999), expected.scan(table, &[], 999));
        }
    };

    for index in 1..=300 {
        let mut written = expected.clone();
        let is_failing = rng.u8(..8) == 0;
        let outcome = state.writer.transaction(|tables| {
            for _ in 0..rng.choice([0, 1, 10, 10, 10, 400]).unwrap() {
                let (table, key) = (rng.choice(TABLES).unwrap(), [rng.u8(..)]);
                let value = vec![rng.u8(..); rng.choice([0, 1, 600]).unwrap()];
                let value = (rng.u8(..4) > 0).then_some(&value[..]);
                tables.set(table, &key, value)?;
                written.set(table, &key, value)?;
            }
            check(tables, &written, &mut rng);

            if is_failing {
                return Err(StorageError::Closed { file: "x".into() });
            }
            tables.set_applied_index(index)
        });
        assert_eq!(outcome.is_err(), is_failing);
        if !is_failing {
            expected = written;
        }

        match rng.u8(..30) {
            0 => state = Lane::open(state.close()),
            1 => {
                let snapshot = state.snapshot();
                state.fill(Table::Item, 0..3, Some(9));
                state.writer.replace_with(&snapshot).unwrap();
            }
            _ => {}
        }

        let read = |tables: &dyn Tables| check(tables, &expected, &mut rng);
        state.reader.read(read).unwrap();
        let offline = OfflineState::open(&state.dir.path).unwrap();
        check(offline.tables(), &expected, &mut rng);
    }
}

#[test]
fn a_transaction_writes_few_pages_however_scattered_its_rows_are() {
    let mut state = Lane::new();
    state.fill(Table::Item, 0..1_000, Some(1));
    let log = state.dir.file("store.db-wal");
    let before = log.metadata().unwrap().len();

    let written = state.writer.transaction(|tables| {
        for key in (0..1_000_u32).step_by(25) {
            tables.set(Table::Item, &key.to_be_bytes(), Some(&[2; 100]))?;
        }
        tables.set_applied_index(2)
    });
    written.unwrap();

    let pages = (log.metadata().unwrap().len() - before) / 4096;
    assert!((1..=5).contains(&pages), "{pages} pages for 40 rows");
}

#[test]
fn a_state_that_has_lost_a_recent_transaction_is_quarantined() {
    let mut state = Lane::new();
    (1..=3).for_each(|index| state.apply(index, 10));
    let dir = state.close();

    let connection = crate::open_checked(dir.file("store.db")).unwrap();
    let lose = "DELETE FROM recent WHERE position = 3";
    assert_eq!(connection.execute(lose, []).unwrap(), 1);
    drop(connection);

    assert!(OfflineState::open(&dir.path).err().unwrap().is_damaged());
    let (state, quarantined) = StateDb::open(dir.disk()).unwrap();
    assert!(quarantined.is_some());
    assert_eq!(state.reader.applied_index().unwrap(), 0);
}

#[test]
fn the_list_of_lanes_follows_writes_and_snapshots() {
    let mut state = Lane::new();
    let reader = &state.reader;
    let empty = state.snapshot();
    let create = ledger::Proposal::CreateStore {
        store: super::STORE,
        name: "Shop".to_owned(),
        lane: super::LANE,
        lane_name: "Lane 1".to_owned(),
        peer: "peer".to_owned(),
        supports: ledger::CLUSTER_VERSION,
    };

    let during = state.writer.transaction(|tables| {
        ledger::apply(tables, 1, &create)?;
        reader.lanes()
    });
    assert!(during.unwrap().is_empty());
    assert_eq!(reader.lanes().unwrap().len(), 1);

    state.writer.replace_with(&empty).unwrap();
    assert!(reader.lanes().unwrap().is_empty());
}

#[test]
fn tables_are_isolated_and_scans_are_ordered() {
    let mut state = Lane::new();
    state
        .writer
        .transaction(|tables| {
            for (table, key) in [(Table::Item, "b"), (Table::Stock, "a"), (Table::Item, "a")] {
                tables.set(table, key.as_bytes(), Some(b"1"))?;
            }
            tables.set(Table::Item, b"c", Some(b""))?;
            tables.set_applied_index(1)
        })
        .unwrap();
    let check = |table, from: &str, limit, expected: &[&str]| {
        let rows = state
            .reader
            .read(|tables| tables.scan(table, from.as_bytes(), limit).unwrap())
            .unwrap();
        itertools::assert_equal(
            rows.iter().map(|(key, _)| &key[..]),
            expected.iter().map(|key| key.as_bytes()),
        );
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
    let mut state = Lane::new();
    let reader = state.reader.clone();
    state.apply(1, 50);
    let stop = AtomicBool::default();
    std::thread::scope(|scope| {
        let _stop_in_the_end = StopGuard(&stop);
        for _ in 0..3 {
            scope.spawn(|| {
                let mut last = 0;
                while !stop.load(Ordering::Relaxed) {
                    let (index, rows) = common_value(&reader);
                    assert!(index >= last && rows == 50);
                    last = index;
                }
            });
        }
        for index in 2..300 {
            state.apply(index, 50);
        }
    });
    assert_eq!(common_value(&reader), (299, 50));
}

/// Sets a flag that tells threads to stop, even if the test fails.
struct StopGuard<'a>(&'a AtomicBool);

impl Drop for StopGuard<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Transfers a snapshot to another data directory. Also returns the size of each chunk.
fn transfer(snapshot: &SnapshotFile, to: &Lane) -> (SnapshotFile, Vec<usize>) {
    let mut incoming = to.snapshots.start_receiving(snapshot.seal()).unwrap();
    let mut sizes = Vec::new();
    while let Some(request) = incoming.next_request() {
        let chunk = snapshot.read_chunk(&request).unwrap();
        incoming.receive(&chunk, &to.reader).unwrap();
        sizes.push(chunk.len());
    }
    (incoming.finish().unwrap(), sizes)
}

#[test]
fn a_transfer_costs_only_the_difference() {
    let mut from = Lane::new();
    let mut to = Lane::new();
    from.fill(Table::Item, 0..3_000, Some(1));
    let snapshot = from.snapshot();
    let hash = from.hash();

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
        to.fill(table, keys, byte);
        let (file, sizes) = transfer(&snapshot, &to);
        let sent: usize = sizes.iter().sum();
        assert!(sent <= kb_max * 1_000, "case {case}: {sizes:?}");
        assert!(sizes.len() <= chunks_max, "case {case}: {sizes:?}");

        let log_bytes = || to.dir.file("store.db-wal").metadata().unwrap().len() as usize;
        let before = log_bytes();
        to.writer.replace_with(&file).unwrap();
        let written = log_bytes() - before;
        assert!(written <= 100_000 + 2 * sent, "case {case}: {written}");
        assert_eq!(to.hash(), hash, "case {case}");
    }
}

#[test]
fn a_transfer_tolerates_a_state_that_is_damaged_or_changing() {
    let mut state = Lane::new();
    state.fill(Table::Item, 0..100, Some(1));
    let snapshot = state.snapshot();

    let connection = state.reader.database().connect().unwrap();
    let damage = "UPDATE kv SET value = x'08' WHERE key = x'00000020'";
    assert_eq!(connection.execute(damage, []).unwrap(), 1);

    let mut incoming = state.snapshots.start_receiving(snapshot.seal()).unwrap();
    while let Some(request) = incoming.next_request() {
        let chunk = snapshot.read_chunk(&request).unwrap();
        incoming.receive(&chunk, &state.reader).unwrap();
        connection.execute("DELETE FROM kv", []).unwrap();
    }
    incoming.finish().unwrap().verify().unwrap();
}

/// Long reads occur in practice: verifying a running lane keeps a read transaction open for minutes.
#[test]
fn a_long_read_does_not_block_installing_a_snapshot() {
    let mut from = Lane::new();
    let mut to = Lane::new();
    from.apply(40, 30);
    to.apply(3, 10);
    let (file, _) = transfer(&from.snapshot(), &to);
    to.snapshots.adopt(&file).unwrap();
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
    assert_eq!(to.hash(), from.hash());
}

#[test]
fn a_snapshot_is_consistent_and_replaces_another_lanes_state() {
    let mut from = Lane::new();
    let mut to = Lane::new();
    from.apply(40, 30_000);
    to.apply(3, 10);

    let snapshot = from.snapshot();
    let hash = from.hash();
    from.apply(41, 5);
    assert_eq!(snapshot.seal().applied_index, 40);
    let (file, _) = transfer(&snapshot, &to);
    assert!(to.snapshots.current().is_none());
    let reader = to.reader.clone();
    let stop = AtomicBool::default();
    std::thread::scope(|scope| {
        let _stop_in_the_end = StopGuard(&stop);
        scope.spawn(|| {
            while !stop.load(Ordering::Relaxed) {
                let seen = common_value(&reader);
                assert!([(3, 10), (40, 30_000)].contains(&seen), "{seen:?}");
            }
        });
        to.snapshots.adopt(&file).unwrap();
        to.snapshots.adopt(&file).unwrap();
        to.writer.replace_with(&file).unwrap();
    });
    assert_eq!(to.hash(), hash);
    assert_eq!(to.writer.applied_index().unwrap(), 40);
    assert_eq!(
        file.private_value("members"),
        Some(40_u64.to_be_bytes().to_vec())
    );
    drop((reader, file));

    // Both the state and its snapshot survive a restart.
    let to = Lane::open(to.close());
    assert_eq!(to.hash(), hash);
    let kept = to.snapshots.current().unwrap();
    assert_eq!(kept.seal(), snapshot.seal());
    let offline = OfflineState::open(&to.dir.path).unwrap();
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
    let mut state = Lane::new();
    state.apply(5, 2000);
    let snapshot = state.snapshot();

    let mut incoming = state.snapshots.start_receiving(snapshot.seal()).unwrap();
    while let Some(request) = incoming.next_request() {
        let mut changed = snapshot.read_chunk(&request).unwrap();
        *changed.last_mut().unwrap() ^= 1;
        incoming.receive(&changed, &state.reader).unwrap();
    }
    assert!(incoming.finish().is_err());

    let mut incoming = state.snapshots.start_receiving(snapshot.seal()).unwrap();
    assert!(incoming.receive(&[], &state.reader).is_err());
    assert!(incoming.receive(&[7; 20], &state.reader).is_err());
    drop(incoming);

    // Changes two bytes of a value in the sealed file, which is more than its checksum can correct.
    let bytes = std::fs::read(snapshot.path()).unwrap();
    let row = [&1000_u32.to_be_bytes()[..], &5_u64.to_be_bytes()].concat();
    let at = bytes.windows(12).position(|it| it == row).unwrap();
    overwrite(snapshot.path(), at as u64 + 10, &[6, 6]);
    let refused = state.writer.replace_with(&snapshot).unwrap_err();
    assert!(refused.is_bad_snapshot(), "{refused}");
    assert_eq!(common_value(&state.reader), (5, 2000));
}

#[test]
fn only_adopted_snapshots_count_and_the_newest_is_kept() {
    let mut state = Lane::new();
    assert!(state.snapshots.current().is_none());
    for index in 1..=6 {
        state.apply(index, 10);
        let built = state.snapshot();
        let _unfinished = state.snapshots.start_receiving(built.seal()).unwrap();
    }

    let newest = |lane: &Lane| lane.snapshots.current().unwrap().seal().applied_index;
    assert_eq!(newest(&state), 6);
    assert_eq!(newest(&Lane::open(state.close())), 6);
}

#[test]
fn a_snapshot_being_sent_is_never_overwritten() {
    let mut state = Lane::new();
    let mut held = Vec::new();
    for index in 1..=4 {
        state.apply(index, 10);
        held.push(state.snapshot());
    }
    let full = state.snapshots.build(&state.reader).err().unwrap();
    assert!(full.to_string().contains("too many"), "{full}");
    for (snapshot, index) in held.iter().zip(1..) {
        snapshot.verify().unwrap();
        assert_eq!(snapshot.seal().applied_index, index);
    }
    held.clear();
    state.snapshot();
}

#[test]
fn a_query_fails_instead_of_returning_a_default_for_an_unreadable_row() {
    let mut lane = Lane::new();
    // Like the methods of `Reference`, this read has no way to return its error.
    let read = |store: &ledger::StoreView<'_>| Ok(store.defer_error(store.items_after(None, 1)));
    assert_eq!(lane.reader.view(read), Ok(Some(Vec::new())));

    let written = lane.writer.transaction(|tables| {
        tables.set(Table::Item, b"coffee", Some(b"\xff"))?;
        tables.set_applied_index(1)
    });
    written.unwrap();

    assert!(lane.reader.view(read).is_err());
}
