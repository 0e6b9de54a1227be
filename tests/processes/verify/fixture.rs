//! A fixture with the on-disk data of three lanes and a head office, and helpers to corrupt that data. The
//! data is produced by the ledger's own code, without running a lane.

use std::fs::{self, OpenOptions};
use std::io::{Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use catalog::Record;
use futures::executor::block_on;
use harness::history::lane_started;
use hq::HeadOffice;
use hq::sql::{Cbor, SqlValue, ToSqlValue};
use ledger::{Entry, Fact, Head, Hlc, LaneId, Proposal, StoreId, apply};
use model::{CartId, Receipt};
use providers::SharedDisk;
use rusqlite::Connection;
use storage::{FileDisk, Journal, RaftLogDb, StateDb, StateTransaction, StorageError, WriteRetry};
use testkit::journals::{self, DAY, completed_fact, item};
use wire::{HqBatch, HqLane, HqRoster, PackedEntries};

pub const LANE_COUNT: usize = 3;
/// 10:00 on [`DAY`].
const OPENED_MS: u64 = 1_795_773_600_000;
/// The log index reached after creating the store, admitting the lanes and adding the first item.
const SETUP_INDEX: u64 = 6;

/// The state of one lane's journal.
struct Lane {
    id: LaneId,
    head: Head,
    sales: u64,
}

/// A store whose data directories are inside a temporary directory.
pub struct StoreFixture {
    root: tempfile::TempDir,
    pub store: StoreId,
    lanes: Vec<Lane>,
    /// Every entry, in commit order.
    pub entries: Vec<Entry>,
    /// The number of entries with which the store was created.
    initial_count: usize,
}

/// Returns a lane's key. It is derived from the lane's id.
fn key_of(lane: LaneId) -> ledger::Ed25519LaneKey {
    ledger::Ed25519LaneKey::from_secret(&[lane.0, lane.0].concat()).unwrap()
}

/// Returns a receipt for two units of the store's only item.
pub fn receipt(lane: LaneId, id: &str, minor: i64) -> Receipt {
    Receipt {
        id: id.into(),
        ..journals::receipt(CartId { lane, number: 1 }, DAY, &[("4711", 2000, minor)])
    }
}

impl StoreFixture {
    /// Creates the store `id` in memory. Each lane has started and made three sales.
    fn new(id: u8) -> StoreFixture {
        let lane = |number: usize| Lane {
            id: LaneId([id * 16 + number as u8; 16]),
            head: Head::default(),
            sales: 0,
        };
        let mut store = StoreFixture {
            root: tempfile::tempdir().unwrap(),
            store: StoreId([id; 16]),
            lanes: (1..=LANE_COUNT).map(lane).collect(),
            entries: Vec::new(),
            initial_count: 0,
        };
        for lane in 0..LANE_COUNT {
            store.record(lane, lane_started(format!("Lane {}", lane + 1)));
        }
        for _ in 0..3 {
            (0..LANE_COUNT).for_each(|lane| store.sell(lane));
        }
        store
    }

    /// Creates the store on disk, with every entry applied, replicated and uploaded to head office.
    pub fn create(id: u8) -> StoreFixture {
        StoreFixture::new(id).write_to_disk()
    }

    /// Like `create`, but calls `prepare` before writing the store to disk.
    pub fn create_with(prepare: impl FnOnce(&mut StoreFixture)) -> StoreFixture {
        let mut store = StoreFixture::new(1);
        prepare(&mut store);
        store.write_to_disk()
    }

    fn write_to_disk(mut self) -> StoreFixture {
        for lane in 0..LANE_COUNT {
            self.write_lane_file(lane);
            self.write_journal(lane, &self.entries);
            self.apply_entries(lane, &self.entries);
        }
        self.send_to_hq(&self.entries);

        self.initial_count = self.entries.len();
        self
    }

    /// Returns the entries that were recorded after the store was created.
    pub fn new_entries(&self) -> &[Entry] {
        &self.entries[self.initial_count..]
    }

    pub fn lane_id(&self, lane: usize) -> LaneId {
        self.lanes[lane].id
    }

    pub fn dir(&self, lane: usize) -> PathBuf {
        self.root().join(format!("lane-{}", lane + 1))
    }

    pub fn hq_dir(&self) -> PathBuf {
        self.root().join("hq")
    }

    pub fn dirs(&self) -> Vec<PathBuf> {
        (0..LANE_COUNT).map(|lane| self.dir(lane)).collect()
    }

    pub fn root(&self) -> &Path {
        self.root.path()
    }

    /// Creates the entry that follows `head` in the journal of `lane`.
    fn seal(&self, v: u16, lane: usize, mut head: Head, fact: Fact) -> Entry {
        let hlc = Hlc {
            wall_ms: OPENED_MS + self.entries.len() as u64,
            counter: 0,
        };
        let entry = head.append(v, self.store, self.lane_id(lane), hlc, fact);
        self.signed_by(entry.lane, entry)
    }

    pub fn signed_by(&self, signer: LaneId, mut entry: Entry) -> Entry {
        ledger::sign_entries(
            self.store,
            entry.lane,
            &key_of(signer),
            std::slice::from_mut(&mut entry),
        );
        entry
    }

    pub fn record(&mut self, lane: usize, fact: Fact) {
        self.record_with_version(1, lane, fact);
    }

    pub fn record_with_version(&mut self, v: u16, lane: usize, fact: Fact) {
        let head = self.lanes[lane].head;
        let entry = self.seal(v, lane, head, fact);
        self.lanes[lane].head = entry.check_follows(self.store, &head).unwrap();
        self.entries.push(entry);
    }

    pub fn sell(&mut self, lane: usize) {
        self.lanes[lane].sales += 1;
        let sales = self.lanes[lane].sales;
        let id = format!("{}-{sales:06}", lane + 1);
        let receipt = receipt(self.lane_id(lane), &id, 200 + sales as i64);
        self.record(lane, completed_fact(receipt));
    }

    /// Returns a lane's entries, in order.
    pub fn entries_of(&self, lane: usize) -> Vec<&Entry> {
        let id = self.lane_id(lane);
        self.entries.iter().filter(|e| e.lane == id).collect()
    }

    pub fn last_seq(&self, lane: usize) -> u64 {
        self.lanes[lane].head.next_seq - 1
    }

    /// Returns an alternative to a lane's last entry. It has the same sequence number and also links
    /// correctly to the previous entry.
    pub fn forked_last_entry(&self, lane: usize) -> Entry {
        let own = self.entries_of(lane);
        let head = own[own.len() - 2].head();
        let receipt = receipt(self.lane_id(lane), "9-000009", 999);
        self.seal(1, lane, head, completed_fact(receipt))
    }

    pub fn lock_lane(&self, lane: usize) -> SharedDisk {
        testkit::once_released(|| FileDisk::new(self.dir(lane)))
    }

    fn write_lane_file(&self, lane: usize) {
        let text = format!(
            "format = 1\nstore = \"{}\"\nstore_name = \"Corner shop\"\nlane = \"{}\"\n\
             lane_name = \"Lane\"\nnumber = {}\n",
            self.store,
            self.lane_id(lane),
            lane + 1,
        );
        fs::create_dir_all(self.dir(lane)).unwrap();
        fs::write(self.dir(lane).join("lane.toml"), text).unwrap();
    }

    /// Writes entries to a lane's journal. They can be the lane's own entries or replicas from other lanes.
    pub fn write_journal(&self, lane: usize, entries: &[Entry]) {
        let disk = self.lock_lane(lane);
        let (journal, _) = Journal::open(disk.clone(), self.store).unwrap();
        block_on(journal.append(entries.to_vec())).unwrap();
        let (raft, _) = RaftLogDb::open(disk, WriteRetry::disabled()).unwrap();
        drop((journal, raft));
        self.lock_lane(lane);
    }

    /// Applies the entries to a lane's state, each at its own log index. If the state is empty, the store's
    /// initial proposals are applied first.
    pub fn apply_entries(&self, lane: usize, entries: &[Entry]) {
        let (mut state, _) = StateDb::open(self.lock_lane(lane)).unwrap();
        let index = state.writer.applied_index().unwrap();

        let mut commands = Vec::new();
        if index == 0 {
            commands.extend(self.initial_proposals().into_iter().map(Some));
            // `None` stands for adding the first item, which bypasses the journals so that they hold only sales.
            commands.push(None);
        }
        for entry in entries {
            let entries = vec![entry.clone()];
            commands.push(Some(Proposal::Ingest { entries }));
        }

        for (index, command) in (index + 1..).zip(commands) {
            state
                .writer
                .transaction(|tables| {
                    if let Some(command) = &command {
                        apply(tables, index, command).unwrap();
                    } else {
                        let edit =
                            ledger::Edit::new("Ada", vec![Record::Item(item("4711", 100, &[]))]);
                        ledger::apply_edit(tables, index, edit, 0).unwrap().unwrap();
                    }
                    tables.set_applied_index(index)
                })
                .unwrap();
        }
        drop(state);
        self.lock_lane(lane);
    }

    fn initial_proposals(&self) -> Vec<Proposal> {
        let peer = |lane: usize| key_of(self.lane_id(lane)).peer().to_owned();
        let mut commands = vec![Proposal::CreateStore {
            store: self.store,
            name: "Corner shop".to_owned(),
            lane: self.lane_id(0),
            lane_name: "Lane 1".to_owned(),
            peer: peer(0),
            supports: ledger::CLUSTER_VERSION,
        }];
        for lane in 1..LANE_COUNT {
            commands.push(Proposal::Invite {
                invitation: lane as u32,
                code_hash: [0; 32],
                expires_ms: 10,
                by: self.lane_id(0),
            });
            commands.push(Proposal::Admit {
                invitation: lane as u32,
                lane: self.lane_id(lane),
                lane_name: format!("Lane {}", lane + 1),
                peer: peer(lane),
                now_ms: 5,
            });
        }
        assert_eq!(commands.len() as u64 + 1, SETUP_INDEX);
        commands
    }

    pub fn hq_batch_of(&self, entries: &[Entry]) -> HqBatch {
        let lanes = self.lanes.iter().zip(1..).map(|(lane, number)| HqLane {
            lane: lane.id,
            number,
            name: format!("Lane {number}"),
            peer: key_of(lane.id).peer().to_owned(),
        });
        HqBatch {
            roster: Some(HqRoster {
                store_name: "Corner shop".to_owned(),
                lanes: lanes.collect(),
            }),
            entries: PackedEntries::pack(self.store, entries).unwrap(),
            ..HqBatch::empty(self.store)
        }
    }

    pub fn send_to_hq(&self, entries: &[Entry]) {
        let batch = self.hq_batch_of(entries);
        let opened =
            HeadOffice::open(testkit::once_released(|| FileDisk::new(self.hq_dir()))).unwrap();
        if block_on(opened.hq.stores()).unwrap().is_empty() {
            let profile = wire::HqStoreProfile {
                store: batch.store,
                currency: "USD".to_owned(),
                time_zone: "UTC".to_owned(),
                lanes: wire::HqLaneKeys::default(),
            };
            block_on(opened.hq.enroll_directly("Corner shop", "", profile, 0)).unwrap();
        }
        block_on(opened.hq.ingest(batch, 0)).unwrap();
        drop(opened.hq);
        block_on(opened.closed.wait());
        testkit::once_released(|| FileDisk::new(self.hq_dir()));
    }

    /// Changes the entries that head office holds of the first lane's journal, behind its back.
    pub fn edit_hq_journal(&self, edit: impl FnOnce(&mut Vec<Entry>)) {
        let mut entries = Vec::from_iter(self.entries_of(0).into_iter().cloned());
        edit(&mut entries);
        let packed = Cbor(PackedEntries::pack(self.store, &entries).unwrap());
        let SqlValue::Bytes(packed) = packed.to_sql_value() else {
            unreachable!("CBOR is stored as bytes");
        };
        self.replace_hq_segment(&packed);
    }

    /// Replaces the contents of the only segment of the first lane's journal at head office.
    pub fn replace_hq_segment(&self, packed: &[u8]) {
        self.execute_sql(
            &self.hq_dir().join("hq.db"),
            "UPDATE segment SET packed = ?2 WHERE lane = ?1",
            (self.lane_id(0).0, packed),
        );
    }

    /// Runs SQL directly on a database file, and asserts that it changes exactly one row.
    fn execute_sql(&self, file: &Path, sql: &str, values: impl rusqlite::Params) {
        let connection = if file.ends_with("hq.db") {
            Connection::open(file).unwrap()
        } else {
            storage::open_checked(file).unwrap()
        };
        let changed = connection.execute(sql, values).unwrap();
        assert_eq!(changed, 1, "{sql} changes one row");
    }

    pub fn journal_path(&self, lane: usize) -> PathBuf {
        self.dir(lane).join("journal.db")
    }

    /// Removes the entry at this position in the store's order from a lane's state.
    pub fn remove_applied(&self, lane: usize, position: u64) {
        self.in_state(lane, |tables, _| {
            let key = position.to_be_bytes();
            assert!(
                ledger::Tables::get(tables, ledger::Table::Entry, &key)
                    .unwrap()
                    .is_some()
            );
            ledger::Tables::set(tables, ledger::Table::Entry, &key, None).unwrap();
        });
    }

    /// In the journal of `lane`, replaces the bytes of an entry that the first lane created.
    pub fn replace_entry(&self, lane: usize, seq: u64, bytes: &[u8]) {
        self.execute_sql(
            &self.journal_path(lane),
            "UPDATE entry SET bytes = ?3 WHERE lane = ?1 AND seq = ?2",
            (self.lane_id(0).0, seq as i64, bytes),
        );
    }

    /// In the journal of `lane`, removes an entry that lane `origin` created.
    pub fn remove_entry(&self, lane: usize, origin: usize, seq: u64) {
        self.execute_sql(
            &self.journal_path(lane),
            "DELETE FROM entry WHERE lane = ?1 AND seq = ?2",
            (self.lane_id(origin).0, seq as i64),
        );
    }

    /// Writes a row directly to a lane's state, bypassing the ledger's commands, and updates the state hash
    /// to match.
    pub fn write_state(&self, lane: usize, table: ledger::Table, key: &[u8], value: &[u8]) {
        self.in_state(lane, |tables, index| {
            let mut hashed = ledger::HashedTables::new(tables).unwrap();
            ledger::Tables::set(&mut hashed, table, key, Some(value)).unwrap();
            hashed.save_hash(index).unwrap();
        });
    }

    /// Writes a row to a lane's state without updating the state hash.
    pub fn write_unhashed(&self, lane: usize, table: ledger::Table, key: &[u8], value: &[u8]) {
        self.in_state(lane, |tables, _| {
            ledger::Tables::set(tables, table, key, Some(value)).unwrap();
        });
    }

    fn in_state(&self, lane: usize, write: impl Fn(&mut StateTransaction<'_>, u64)) {
        let (mut state, _) = StateDb::open(self.lock_lane(lane)).unwrap();
        let index = state.writer.applied_index().unwrap();
        state
            .writer
            .transaction(|tables| {
                write(tables, index);
                Ok::<(), StorageError>(())
            })
            .unwrap();
        drop(state);
        self.lock_lane(lane);
    }
}

pub fn overwrite_page(file: &Path, at: u64) {
    let mut file = OpenOptions::new().write(true).open(file).unwrap();
    file.seek(SeekFrom::Start(at)).unwrap();
    file.write_all(&[0x55; 4096]).unwrap();
}
