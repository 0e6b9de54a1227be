//! Tests of the databases on real files: durability, damage, and concurrent reads and writes.

use std::fs::OpenOptions;
use std::io::{Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use ledger::{Entry, EntryBody, Fact, Head, Hlc};
use model::{LaneId, StoreId};
use providers::SharedDisk;

use crate::FileDisk;

mod damage;
mod journal;
mod raft_log;
mod segments;
mod state;

const STORE: StoreId = StoreId([1; 16]);
const LANE: LaneId = LaneId([2; 16]);
const PEER: LaneId = LaneId([3; 16]);

struct TestDir {
    path: PathBuf,
    _temporary: tempfile::TempDir,
}

impl TestDir {
    fn new() -> TestDir {
        let temporary = tempfile::tempdir().unwrap();
        TestDir {
            path: temporary.path().join("lane"),
            _temporary: temporary,
        }
    }

    /// Locks the directory, first waiting for the previous owner's workers to exit.
    fn disk(&self) -> SharedDisk {
        loop {
            match FileDisk::new(&self.path) {
                Ok(disk) => return Arc::new(disk),
                Err(error) if error.source.kind() == std::io::ErrorKind::ResourceBusy => {
                    std::thread::yield_now();
                }
                Err(error) => panic!("{error}"),
            }
        }
    }

    fn file(&self, name: &str) -> PathBuf {
        self.path.join(name)
    }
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
        let entry = Entry::from_body(&EntryBody {
            v: ledger::CLUSTER_VERSION,
            store: STORE,
            lane: self.lane,
            seq: self.head.next_seq,
            prev: self.head.hash,
            hlc: Hlc::default(),
            fact: Fact::LaneStarted {
                name: name.to_owned(),
                release: String::new(),
                supports: ledger::CLUSTER_VERSION,
                incarnation: ledger::Incarnation(1),
                node: 7,
            },
        });
        self.head = entry.check_follows(STORE, &self.head).unwrap();
        entry
    }

    fn entries(&mut self, count: usize) -> Vec<Entry> {
        (0..count).map(|i| self.entry(&i.to_string())).collect()
    }
}
