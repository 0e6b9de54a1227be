//! Tests on real files.

use std::fs;

use rusqlite::{Connection, ErrorCode, OpenFlags};

use crate::page::{self, ByteCheck, PAGE_BYTES};
use crate::wal::{FRAME_BYTES, FRAME_HEADER_BYTES, HEADER_BYTES};
use crate::{PageCondition, check_page, has_lost_commits};

const ROWS: usize = 6;

fn open(dir: &tempfile::TempDir) -> Connection {
    crate::open(&dir.path().join("a.db"), OpenFlags::default(), None).unwrap()
}

fn count(connection: &Connection) -> rusqlite::Result<usize> {
    connection.execute_batch("PRAGMA synchronous = OFF")?;
    let intact = "SELECT count(*) FROM t WHERE value = printf('%.9000c', 'x')";
    connection.query_row(intact, [], |row| row.get(0))
}

/// Returns a database and its log as a crash would leave them.
fn crashed() -> [Vec<u8>; 2] {
    let dir = tempfile::tempdir().unwrap();
    let connection = open(&dir);
    let run = |sql| connection.execute_batch(sql).unwrap();
    run("PRAGMA journal_mode = WAL; PRAGMA cache_size = 1; CREATE TABLE t (value); BEGIN");
    // The small cache makes SQLite overwrite frames within this transaction.
    for _ in 1..ROWS {
        run("INSERT INTO t VALUES (1); UPDATE t SET value = randomblob(9000)");
    }
    run("UPDATE t SET value = printf('%.9000c', 'x'); COMMIT");
    run("INSERT INTO t SELECT * FROM t LIMIT 1");
    ["a.db", "a.db-wal"].map(|file| fs::read(dir.path().join(file)).unwrap())
}

fn restore([database, log]: &[Vec<u8>; 2]) -> tempfile::TempDir {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("a.db"), database).unwrap();
    fs::write(dir.path().join("a.db-wal"), log).unwrap();
    dir
}

#[test]
fn corrects_any_byte_of_a_page_and_detects_two() {
    let mut whole: Vec<u8> = (0..PAGE_BYTES).map(|at| (at * 7) as u8).collect();
    page::write_trailer(&mut whole, 3);
    for at in 0..PAGE_BYTES {
        let mut page = whole.clone();
        let bits = (at % 255) as u8 + 1;
        page[at] ^= bits;
        assert_eq!(page::verify(&mut page), ByteCheck::Corrected(at));
        assert!(page == whole);
        page[at % 4000] ^= bits;
        page[at % 4000 + 1 + at % 16] ^= 1;
        assert_eq!(page::verify(&mut page), ByteCheck::Damaged);
    }
}

#[test]
fn a_flipped_bit_in_the_log_loses_no_commit() {
    let whole = crashed();
    let end = whole[1].len();
    let headers =
        (0..HEADER_BYTES + FRAME_HEADER_BYTES).chain(end - FRAME_BYTES..=end - PAGE_BYTES);
    for at in headers.chain(end - 30..end) {
        // SQLite's own checksum says least about the high bits.
        for bits in [1, 0x80] {
            let mut files = whole.clone();
            files[1][at] ^= bits;
            assert!(!has_lost_commits(files[1].clone()), "{at}");
            let dir = restore(&files);
            assert_eq!(count(&open(&dir)), Ok(ROWS), "{at}");
            assert!(dir.path().join("a.db-corrected").exists(), "{at}");
        }
    }
}

#[test]
fn tells_a_hole_in_the_log_from_a_torn_end() {
    let [_, whole] = crashed();
    for (at, is_lost) in [(0, true), (8192, true), (whole.len() - 5000, false)] {
        let mut log = whole.clone();
        log[at..at + 512].fill(0x55);
        assert_eq!(has_lost_commits(log), is_lost, "{at}");
    }
}

#[test]
fn plain_sqlite_can_recover_and_checkpoint_the_log() {
    let dir = restore(&crashed());
    assert_eq!(
        count(&Connection::open(dir.path().join("a.db")).unwrap()),
        Ok(ROWS)
    );
    assert!(!dir.path().join("a.db-wal").exists());
    assert_eq!(count(&open(&dir)), Ok(ROWS));
    assert!(!dir.path().join("a.db-corrected").exists());
}

#[test]
fn corrects_the_file_and_refuses_a_misplaced_page() {
    let dir = restore(&crashed());
    assert_eq!(count(&open(&dir)), Ok(ROWS));
    let path = dir.path().join("a.db");
    let whole = fs::read(&path).unwrap();
    for at in (0..120).chain(PAGE_BYTES..PAGE_BYTES + 20) {
        let mut bytes = whole.clone();
        bytes[at] ^= 16;
        fs::write(&path, bytes).unwrap();
        assert_eq!(count(&open(&dir)), Ok(ROWS), "{at}");
        assert!(fs::read(&path).unwrap() == whole, "{at}");
    }
    let mut bytes = whole;
    bytes.copy_within(2 * PAGE_BYTES..3 * PAGE_BYTES, PAGE_BYTES);
    fs::write(&path, bytes).unwrap();
    let connection = open(&dir);
    let error = count(&connection).unwrap_err();
    assert_eq!(error.sqlite_error_code(), Some(ErrorCode::DatabaseCorrupt));
    assert_eq!(
        [0, 1, 1000].map(|index| check_page(&connection, index).unwrap()),
        [
            PageCondition::Good,
            PageCondition::Damaged,
            PageCondition::PastEnd
        ]
    );
}
