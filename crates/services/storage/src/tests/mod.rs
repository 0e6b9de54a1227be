//! Tests of the databases on real files: durability, damage, and concurrent reads and writes.

use std::fs::OpenOptions;
use std::io::{Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use futures::executor::block_on;
use ledger::{Entry, Fact, Head, Hlc};
use model::{LaneId, StoreId};
use providers::SharedDisk;

use crate::{FileDisk, Journal};

mod damage;
mod journal;
mod raft_log;
mod segments;
mod state;

const STORE: StoreId = StoreId([1; 16]);
const LANE: LaneId = LaneId([2; 16]);
const PEER: LaneId = LaneId([3; 16]);

pub struct TestDir {
    path: PathBuf,
    _temporary: tempfile::TempDir,
}

impl TestDir {
    pub fn new() -> TestDir {
        let temporary = tempfile::tempdir().unwrap();
        TestDir {
            path: temporary.path().join("lane"),
            _temporary: temporary,
        }
    }

    /// Locks the directory, first waiting for the previous owner's workers to exit.
    pub fn disk(&self) -> SharedDisk {
        testkit::once_released(|| FileDisk::new(&self.path))
    }

    pub fn file(&self, name: &str) -> PathBuf {
        self.path.join(name)
    }
}

fn open_journal(dir: &TestDir) -> Journal {
    let (journal, quarantined) = Journal::open(dir.disk(), STORE).unwrap();
    assert_eq!(quarantined, None);
    journal
}

fn append(journal: &Journal, entries: &[Entry]) {
    block_on(journal.append(entries.to_vec())).unwrap();
}

fn read_all(journal: &Journal, lane: LaneId) -> Vec<Entry> {
    journal.read(lane, 1, 100, 1 << 20).unwrap()
}

/// Returns the first entries of a lane's journal.
fn chain(lane: LaneId, count: usize) -> Vec<Entry> {
    Writer::new(lane).entries(count)
}

fn overwrite(file: &Path, at: u64, bytes: &[u8]) {
    let mut file = OpenOptions::new().write(true).open(file).unwrap();
    file.seek(SeekFrom::Start(at)).unwrap();
    file.write_all(bytes).unwrap();
}

fn truncate(file: &Path, bytes: u64) {
    let file = OpenOptions::new().write(true).open(file).unwrap();
    file.set_len(bytes).unwrap();
}

/// Generates a chain of entries for one lane.
#[derive(Clone)]
struct Writer {
    lane: LaneId,
    head: Head,
}

impl Writer {
    fn new(lane: LaneId) -> Writer {
        Writer {
            lane,
            head: Head::default(),
        }
    }

    fn entry(&mut self, name: &str) -> Entry {
        let fact = Fact::LaneStarted {
            name: name.to_owned(),
            release: String::new(),
            supports: ledger::CLUSTER_VERSION,
            incarnation: ledger::Incarnation(1),
            node: 7,
        };
        self.head.append(
            ledger::CLUSTER_VERSION,
            STORE,
            self.lane,
            Hlc::default(),
            fact,
        )
    }

    fn entries(&mut self, count: usize) -> Vec<Entry> {
        (0..count).map(|i| self.entry(&i.to_string())).collect()
    }
}
