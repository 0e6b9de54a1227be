//! Tests for damaged, newer and partly created database files.

use std::fs;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures::executor::block_on;
use ledger::{Table, TableError, Tables};
use rusqlite::params;

use super::{LANE, STORE, TestDir, append, chain, open_journal, overwrite, truncate};
use crate::database;
use crate::raft_log::RAFT_LOG;
use crate::{
    Journal, OfflineJournal, QuarantinedFile, RaftLogDb, RaftWrite, Result, Snapshots, StateDb,
    StorageError, WriteRetry, check_databases,
};

const ENTRIES: usize = 200;
const VOTE: &[u8] = b"for lane 2";

/// Returns a cleanly closed data directory with data in each database.
fn populated_dir() -> TestDir {
    let dir = TestDir::new();
    let disk = dir.disk();
    let (journal, _) = Journal::open(disk.clone(), STORE).unwrap();
    append(&journal, &chain(LANE, ENTRIES));
    let (mut state, _) = StateDb::open(disk.clone()).unwrap();
    state
        .writer
        .transaction(|tables| {
            for i in 0..2000_u32 {
                tables.set(Table::Item, &i.to_be_bytes(), Some(&[7; 50]))?;
            }
            tables.set_applied_index(1)
        })
        .unwrap();
    let (log, _) = RaftLogDb::open(disk, WriteRetry::disabled()).unwrap();
    let entries = (1..=200).map(|i| (i, vec![i as u8; 500])).collect();
    block_on(log.submit(RaftWrite::Append(entries), |done| done.unwrap()));
    let vote = RaftWrite::Set("vote", VOTE.to_vec());
    block_on(log.submit(vote, |done| done.unwrap()));
    drop((journal, state, log));
    drop(dir.disk());
    dir
}

/// Opens the database `file`, reads all of it, and closes it again.
fn open_and_read(dir: &TestDir, file: &str) -> Result<Option<QuarantinedFile>> {
    let (read, quarantined) = open_reader(dir, file)?;
    read()?;
    Ok(quarantined)
}

fn check_quarantined(
    file: &str,
    quarantined: &QuarantinedFile,
    dir: &TestDir,
    damaged: Option<&[u8]>,
) {
    assert_eq!(quarantined.file, file);
    let moved_to = damaged.map(|_| format!("{file}.damaged-1"));
    assert_eq!(quarantined.moved_to, moved_to, "{quarantined}");
    if let (Some(name), Some(bytes)) = (moved_to, damaged) {
        assert_eq!(fs::read(dir.file(&name)).unwrap(), bytes, "{name}");
    }
    // The replacement database works and is not reported as damaged at the next start.
    assert_eq!(open_and_read(dir, file).unwrap(), None);
}

const FILES: [&str; 3] = ["journal.db", "store.db", "raft.db"];

/// Without the checkpoint, the latest commits would exist only in the write-ahead log. A copy of just the
/// database file would then be missing them.
#[test]
fn closing_connections_concurrently_still_checkpoints_the_wal() {
    let dir = TestDir::new();
    for _ in 0..100 {
        let (database, writer, _) = database::open(&dir.disk(), &RAFT_LOG, None).unwrap();
        let reader = database.connect_reader().unwrap();
        let ready = AtomicUsize::new(0);
        std::thread::scope(|scope| {
            for connection in [writer, reader] {
                connection.execute_batch("SELECT * FROM log").unwrap();
                scope.spawn(|| {
                    ready.fetch_add(1, Ordering::SeqCst);
                    while ready.load(Ordering::SeqCst) < 2 {
                        std::hint::spin_loop();
                    }
                    drop(connection);
                });
            }
        });
        assert!(!dir.file("raft.db-wal").exists());
    }
}

#[test]
fn quarantines_a_file_found_damaged_at_startup() {
    let check = |label: &str, damage: &dyn Fn(&Path)| {
        for file in FILES {
            let dir = populated_dir();
            let path = dir.file(file);
            damage(&path);
            let damaged = fs::read(&path).ok();
            let quarantined = open_and_read(&dir, file).unwrap();
            let quarantined =
                quarantined.unwrap_or_else(|| panic!("{file} {label} went unnoticed"));
            check_quarantined(file, &quarantined, &dir, damaged.as_deref());
        }
    };
    check("with a header overwritten", &|path| {
        overwrite(path, 0, &[0x55; 100])
    });
    check("of another program", &|path| {
        overwrite(path, 68, &[1, 2, 3, 4])
    });
    check("truncated", &|path| truncate(path, 3 * 4096));
    check("truncated within a page", &|path| truncate(path, 5000));
    check("emptied", &|path| truncate(path, 0));
    check("deleted", &|path| fs::remove_file(path).unwrap());
}

#[test]
fn reports_later_damage_and_quarantines_the_file_at_the_next_start() {
    for file in FILES {
        let dir = populated_dir();
        let path = dir.file(file);
        let pages = fs::metadata(&path).unwrap().len() / 4096;
        overwrite(&path, pages / 2 * 4096, &[0x55; 4096]);
        let damaged = fs::read(&path).unwrap();
        let error = open_and_read(&dir, file).unwrap_err();
        assert!(error.is_damaged(), "{error}");
        let quarantined = open_and_read(&dir, file).unwrap().unwrap();
        check_quarantined(file, &quarantined, &dir, Some(&damaged));
    }
}

/// SQLite does not detect a flipped bit in a row, but the hash chain does.
#[test]
fn never_returns_a_corrupted_entry() {
    let flip = |dir: &TestDir, seq: usize| {
        let connection = crate::open_checked(dir.file("journal.db")).unwrap();
        let read = "SELECT bytes FROM entry WHERE seq = ?1";
        let mut bytes: Vec<u8> = connection.query_row(read, [seq], |row| row.get(0)).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
        let write = "UPDATE entry SET bytes = ?1 WHERE seq = ?2";
        connection.execute(write, params![bytes, seq]).unwrap();
    };
    for seq in [1, 2, ENTRIES / 2, ENTRIES - 1, ENTRIES] {
        let dir = populated_dir();
        let journal = open_journal(&dir);
        flip(&dir, seq);
        let at = seq as u64;
        let read = |from: u64, count: usize| journal.read(LANE, from, count, usize::MAX);
        for error in [read(1, ENTRIES), read(at, 1), read(at, 2)] {
            let error = error.unwrap_err();
            assert!(error.is_damaged(), "{error}");
            assert!(journal.first_damage().unwrap().is_damaged());
        }
        // Earlier entries are still readable, except for the one just before the corrupted entry. It cannot
        // be verified, because its hash is stored in the corrupted entry.
        if seq > 2 {
            assert_eq!(read(1, seq - 2).unwrap().len(), seq - 2, "before {seq}");
        }
        drop(journal);
        // After a restart, damage to the last entry is undetectable, because no later entry holds its hash.
        if seq < ENTRIES {
            let quarantined = open_and_read(&dir, "journal.db").unwrap().unwrap();
            assert!(quarantined.moved_to.is_some(), "{quarantined}");
        }
    }
}

#[test]
fn keeps_a_suspect_file_that_passes_its_check() {
    for file in FILES {
        let dir = populated_dir();
        let status = dir.file(&format!("{file}.status"));
        fs::write(&status, "check: a loose cable").unwrap();
        assert_eq!(open_and_read(&dir, file).unwrap(), None);
        assert_eq!(fs::read_to_string(&status).unwrap(), "created");
    }
}

#[test]
fn finishes_a_quarantine_interrupted_by_a_crash() {
    for file in FILES {
        let dir = populated_dir();
        fs::write(
            dir.file(&format!("{file}.status")),
            "quarantine: it was bent",
        )
        .unwrap();
        fs::write(dir.file(&format!("{file}-wal")), "what a crash left").unwrap();
        let damaged = fs::read(dir.file(file)).unwrap();
        let quarantined = open_and_read(&dir, file).unwrap().unwrap();
        assert_eq!(quarantined.reason, "it was bent");
        let wal = dir.file(&format!("{file}-wal.damaged-1"));
        assert_eq!(fs::read_to_string(wal).unwrap(), "what a crash left");
        check_quarantined(file, &quarantined, &dir, Some(&damaged));
    }
}

#[test]
fn a_newer_format_is_refused_and_left_alone() {
    for file in FILES {
        let dir = populated_dir();
        let connection = crate::open_checked(dir.file(file)).unwrap();
        connection.pragma_update(None, "user_version", 99).unwrap();
        drop(connection);
        let refused = open_and_read(&dir, file).unwrap_err();
        assert_eq!(
            refused.to_string(),
            format!(
                "{file} was written by a newer release (format 99, but this release \
                 supports 1): upgrade this lane"
            )
        );
        assert!(dir.file(file).exists());
    }
}

#[test]
fn an_offline_reader_reports_damage_and_changes_nothing() {
    let dir = populated_dir();
    let checked = || check_databases(&dir.path);
    assert!(checked().iter().all(|(_, outcome)| outcome.is_ok()));
    overwrite(&dir.file("journal.db"), 0, &[0x55; 100]);
    overwrite(&dir.file("store.db"), 3 * 4096, &[0x55; 4096]);
    let error = OfflineJournal::open(&dir.path).err().unwrap();
    assert!(error.is_damaged(), "{error}");
    for (file, outcome) in checked() {
        match (file, outcome) {
            ("raft.db", outcome) => assert_eq!(outcome, Ok(())),
            (_, Err(StorageError::Damaged { .. })) => {}
            (_, outcome) => panic!("{file}: {outcome:?}"),
        }
    }
    let status = fs::read_to_string(dir.file("journal.db.status")).unwrap();
    assert_eq!(status, "created");
    let missing = OfflineJournal::open(Path::new("/nowhere")).err().unwrap();
    assert!(matches!(missing, StorageError::Io { .. }), "{missing}");
}

/// The contents of a database as key-value pairs.
type Content = Vec<(Vec<u8>, Vec<u8>)>;

/// A closure that owns an open database and reads all of its contents.
type ReadAll = Box<dyn Fn() -> Result<Content>>;

fn open_reader(dir: &TestDir, file: &str) -> Result<(ReadAll, Option<QuarantinedFile>)> {
    let disk = dir.disk();
    Ok(match file {
        "journal.db" => {
            let (journal, quarantined) = Journal::open(disk, STORE)?;
            let read = move || {
                let entries = journal.read(LANE, 1, ENTRIES, usize::MAX)?.into_iter();
                Ok(entries
                    .map(|entry| (entry.seq.to_be_bytes().to_vec(), entry.bytes))
                    .collect())
            };
            (Box::new(read), quarantined)
        }
        "store.db" => {
            let (state, quarantined) = StateDb::open(disk)?;
            let read = move || {
                let got = state.reader.read(|tables| {
                    let mut rows = tables.scan(Table::Item, &[], 5000)?;
                    for key in (0..2000_u32).step_by(50).map(u32::to_be_bytes) {
                        let value = tables.get(Table::Item, &key)?;
                        rows.extend(value.map(|value| (key.to_vec(), value)));
                    }
                    Ok::<_, TableError>(rows)
                })?;
                state.reader.applied_index()?;
                Ok(got.unwrap())
            };
            (Box::new(read), quarantined)
        }
        _ => {
            let (log, quarantined) = RaftLogDb::open(disk, WriteRetry::disabled())?;
            let read = move || {
                let entries = log.read(0..u64::MAX, usize::MAX)?.into_iter();
                let vote = log.read_value("vote")?.map(|vote| (b"vote".to_vec(), vote));
                Ok(entries
                    .map(|(index, bytes)| (index.to_be_bytes().to_vec(), bytes))
                    .chain(vote)
                    .collect())
            };
            (Box::new(read), quarantined)
        }
    })
}

/// Flips one random bit in the file. The first page is excluded, because it is read at every start.
fn flip(path: &Path, seed: u64) {
    let mut rng = fastrand::Rng::with_seed(seed);
    let mut bytes = fs::read(path).unwrap();
    let place = rng.usize(4096..bytes.len());
    bytes[place] ^= 1 << rng.u8(..8);
    overwrite(path, place as u64, &bytes[place..=place]);
}

/// Flips one bit in an uncached page of an open database, with many different seeds. Every read must return all
/// of the data, and the scrubber must leave the file as it was.
fn check_flipped_bits(file: &str) {
    let dir = populated_dir();
    let written = open_reader(&dir, file).unwrap().0().unwrap();
    for seed in 0..20 {
        let (read, _) = open_reader(&dir, file).unwrap();
        let whole = fs::read(dir.file(file)).unwrap();
        flip(&dir.file(file), seed);
        assert!(read().unwrap() == written, "seed {seed}");
        drop(read);
        scrub_all(&dir, file).unwrap();
        assert!(fs::read(dir.file(file)).unwrap() == whole, "seed {seed}");
        assert!(
            crate::take_repair_note(&*dir.disk(), file).is_some(),
            "seed {seed}"
        );
    }
}

#[test]
fn bit_flips_never_yield_corrupted_data() {
    FILES.into_iter().for_each(check_flipped_bits);
}

#[test]
fn refuses_to_snapshot_a_corrupted_state() {
    let dir = populated_dir();
    overwrite(&dir.file("store.db"), 5 * 4096 + 2000, &[0x55; 2]);
    let disk = dir.disk();
    let (state, _) = StateDb::open(disk.clone()).unwrap();
    let snapshots = Snapshots::open(disk).unwrap();
    let refused = snapshots.build(&state.reader).err().unwrap();
    assert!(
        refused.to_string().contains("store.db is damaged"),
        "{refused}"
    );
    assert_eq!(state.reader.first_damage(), Some(refused));
    assert!(snapshots.current().is_none());
}

/// Scrubs a whole database the way a running lane does.
fn scrub_all(dir: &TestDir, file: &str) -> Result<()> {
    let disk = dir.disk();
    let mut scrub = crate::PageScrub::default();
    (0..3).try_for_each(|_| scrub.step(&*disk, file))
}

#[test]
fn the_scrub_reports_a_page_that_it_cannot_correct() {
    let dir = populated_dir();
    for file in FILES {
        scrub_all(&dir, file).unwrap();
        overwrite(&dir.file(file), 5 * 4096 + 2000, &[0x55; 2]);
        let found = scrub_all(&dir, file).unwrap_err().to_string();
        assert!(found.contains("page 6 fails its checksum"), "{found}");
    }
}
