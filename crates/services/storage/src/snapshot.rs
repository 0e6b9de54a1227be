//! Builds, stores, sends and receives snapshots, which are full copies of the state at one applied index.
//!
//! A snapshot's *seal* is a hash and count of its rows. A snapshot is *adopted* by writing its seal, which
//! happens only after all rows are durable.
//!
//! Invariant: only an adopted snapshot is valid, and the newest one is retained. The Raft log may be purged
//! up to that snapshot, because a lost or damaged state can be rebuilt from it.

pub mod transfer;

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use parking_lot::Mutex;
use providers::{SharedDisk, SqliteLocation};
use rusqlite::{Connection, ErrorCode, OpenFlags, OptionalExtension, params};

use crate::database::{DatabaseConnection, is_damage, not_durable_error, run_cached};
use crate::state::recent::RecentRows;
use crate::state::{self, PRIVATE_TABLE, STATE};
use crate::{Result, StateReader, StorageError};

/// The snapshot files. Up to four can exist at once: the newest, an older one that is still being sent, one
/// being built and one being received.
pub const SLOTS: [&str; 4] = [
    "snapshot-0.db",
    "snapshot-1.db",
    "snapshot-2.db",
    "snapshot-3.db",
];
/// The target size of a [`RowRange`]. The last row may take a range over this size.
const RANGE_BYTES: usize = 4 * 1024;

/// A summary used to verify a snapshot after transfer. It includes a BLAKE3 hash of the rows in their
/// transfer encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct SnapshotSeal {
    pub applied_index: u64,
    pub rows: u64,
    pub hash: [u8; 32],
}

/// Identifies a row of the state or of a snapshot by table number and key.
pub type RowKey = (u8, Vec<u8>);

/// A cloneable handle to the lane's snapshots.
#[derive(Clone)]
pub struct Snapshots(Arc<Shared>);

struct Shared {
    disk: SharedDisk,
    slots: [Arc<Slot>; SLOTS.len()],
    current: Mutex<Option<SnapshotFile>>,
}

/// A file that can hold one snapshot. It is in use while anything other than [`Shared::slots`] holds a
/// reference to it.
struct Slot {
    file: &'static str,
    location: SqliteLocation,
}

impl Slot {
    fn bad_snapshot_error(&self, reason: impl ToString) -> StorageError {
        StorageError::BadSnapshot {
            file: self.file.to_owned(),
            reason: reason.to_string(),
        }
    }

    /// Classifies a failed snapshot write as either a retryable disk error or a bad snapshot.
    fn write_error(&self, error: &rusqlite::Error) -> StorageError {
        match not_durable_error(&self.location, self.file, error) {
            refused if refused.is_retryable() => refused,
            _ => self.bad_snapshot_error(error),
        }
    }

    fn open(&self, flags: OpenFlags) -> rusqlite::Result<Connection> {
        STATE.connect(&self.location, flags)
    }
}

impl Snapshots {
    /// Finds the newest complete snapshot in a lane's data directory. Files left over from interrupted builds
    /// or transfers are ignored and later reused. Damaged files are quarantined.
    pub fn open(disk: SharedDisk) -> Result<Snapshots> {
        let slots = SLOTS.map(|file| {
            Arc::new(Slot {
                file,
                location: disk.sqlite_location(file),
            })
        });

        let mut current: Option<SnapshotFile> = None;
        for slot in &slots {
            let newest = current.as_ref().map(|file| file.seal.applied_index);
            if let Some(file) = read_adopted(&disk, slot)?
                && newest < Some(file.seal.applied_index)
            {
                current = Some(file);
            }
        }

        Ok(Snapshots(Arc::new(Shared {
            disk,
            slots,
            current: Mutex::new(current),
        })))
    }

    /// Returns the newest adopted snapshot.
    pub fn current(&self) -> Option<SnapshotFile> {
        self.0.current.lock().clone()
    }

    /// Copies the current state into a new snapshot and makes it the current one. Blocks until the snapshot
    /// is durable. The state stays usable in the meantime.
    pub fn build(&self, state: &StateReader) -> Result<SnapshotFile> {
        let file = self.copy(state, |_| Ok(()))?;
        self.adopt(&file)?;
        Ok(file)
    }

    /// Copies the current state into a snapshot that has another applied index and other private values. The
    /// snapshot is not adopted.
    pub fn build_relabeled(
        &self,
        state: &StateReader,
        applied_index: u64,
        values: &[(&str, Vec<u8>)],
    ) -> Result<SnapshotFile> {
        self.copy(state, |connection| {
            let set = |name: &str, value: &[u8]| {
                state::put(connection, PRIVATE_TABLE, name.as_bytes(), Some(value))
            };
            set(state::APPLIED_INDEX_KEY, &applied_index.to_be_bytes())?;
            values.iter().try_for_each(|(name, value)| set(name, value))
        })
    }

    fn copy(
        &self,
        state: &StateReader,
        edit: impl FnOnce(&Connection) -> rusqlite::Result<()>,
    ) -> Result<SnapshotFile> {
        let slot = self.take_slot()?;
        let source = state.database().connect()?;
        let path = slot.location.path.to_string_lossy();
        source.attempt("copy", |it| it.execute("VACUUM INTO ?1", [path]))?;

        let connection = slot
            .open(OpenFlags::SQLITE_OPEN_READ_WRITE)
            .map_err(|error| slot.bad_snapshot_error(error))?;
        let complete = || {
            // The rows are synced once, below.
            connection
                .execute_batch("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; BEGIN")?;
            RecentRows::load(&connection)?.write_back(&connection)?;
            edit(&connection)?;
            connection.execute_batch("COMMIT")
        };
        complete().map_err(|error| slot.write_error(&error))?;

        let seal = compute_seal(&connection).map_err(|error| slot.bad_snapshot_error(error))?;
        make_durable(&connection).map_err(|error| slot.write_error(&error))?;
        SnapshotFile::new(&slot, seal, &connection).map_err(|error| slot.bad_snapshot_error(error))
    }

    /// Marks the snapshot as complete by durably writing its [`SnapshotSeal`]. It becomes the current
    /// snapshot unless a newer one exists. This is idempotent.
    pub fn adopt(&self, file: &SnapshotFile) -> Result<()> {
        let write = || -> rusqlite::Result<()> {
            let connection = file.slot.open(OpenFlags::SQLITE_OPEN_READ_WRITE)?;
            if read_seal(&connection)?.is_some() {
                return Ok(());
            }

            connection.execute_batch("PRAGMA synchronous = EXTRA")?;
            let SnapshotSeal {
                applied_index,
                rows,
                hash,
            } = file.seal;
            connection
                .execute(
                    "INSERT INTO seal (applied_index, rows, hash) VALUES (?1, ?2, ?3)",
                    params![applied_index, rows, hash],
                )
                .map(drop)
        };
        write().map_err(|error| file.slot.write_error(&error))?;

        let mut current = self.0.current.lock();
        let newest = current.as_ref().map(|kept| kept.seal.applied_index);
        if newest <= Some(file.seal.applied_index) {
            *current = Some(file.clone());
        }
        Ok(())
    }

    /// Checks the next pages of the current snapshot, and builds a new snapshot if it is damaged.
    pub fn scrub(&self, progress: &mut crate::PageScrub, state: &StateReader) -> Result<()> {
        let Some(file) = self.current() else {
            return Ok(());
        };

        match progress.step(&*self.0.disk, file.slot.file) {
            Err(StorageError::Damaged { .. }) => self.replace(&file, state),
            result => result,
        }
    }

    /// Reads the whole current snapshot, and builds a new one if it is damaged.
    pub fn replace_if_damaged(&self, state: &StateReader) -> Result<()> {
        match self.current() {
            Some(file) if file.is_damaged()? => self.replace(&file, state),
            _ => Ok(()),
        }
    }

    fn replace(&self, damaged: &SnapshotFile, state: &StateReader) -> Result<()> {
        if state.applied_index()? < damaged.seal.applied_index {
            let reason = "it is damaged, and the state is too old to replace it";
            return Err(damaged.slot.bad_snapshot_error(reason));
        }

        self.build(state)?;
        self.quarantine(damaged)
    }

    /// Reads the whole current snapshot. If it is damaged, there is no current snapshot afterward.
    pub fn quarantine_if_damaged(&self) -> Result<()> {
        match self.current() {
            Some(file) if file.is_damaged()? => {
                *self.0.current.lock() = None;
                self.quarantine(&file)
            }
            _ => Ok(()),
        }
    }

    fn quarantine(&self, file: &SnapshotFile) -> Result<()> {
        self.0.disk.quarantine(file.slot.file)?;
        crate::note_repair(
            &*self.0.disk,
            file.slot.file,
            "was damaged, and was replaced",
        );
        Ok(())
    }

    /// Claims and empties a slot that is neither in use nor holding the current snapshot.
    fn take_slot(&self) -> Result<Arc<Slot>> {
        let free = {
            // Check and claim under the lock, so that two callers cannot get the same slot.
            let _current = self.0.current.lock();
            let mut slots = self.0.slots.iter();
            slots.find(|slot| Arc::strong_count(slot) == 1).cloned()
        };
        let slot = free.ok_or_else(|| {
            StorageError::io("make", "a snapshot", "too many are being sent or received")
        })?;
        debug_assert!(
            self.current()
                .is_none_or(|current| current.slot.file != slot.file),
            "the newest snapshot is retained"
        );
        for suffix in ["-journal", "-wal", "-shm", ""] {
            self.0.disk.remove(&format!("{}{suffix}", slot.file))?;
        }
        Ok(slot)
    }
}

/// A complete snapshot. Its file is retained as long as this value or a clone of it exists.
#[derive(Clone)]
pub struct SnapshotFile {
    slot: Arc<Slot>,
    seal: SnapshotSeal,
    /// These are kept in memory, because Raft stops if it cannot read a snapshot's position.
    private_values: Arc<BTreeMap<Vec<u8>, Vec<u8>>>,
}

impl SnapshotFile {
    fn new(
        slot: &Arc<Slot>,
        seal: SnapshotSeal,
        connection: &Connection,
    ) -> rusqlite::Result<SnapshotFile> {
        let mut private_values = BTreeMap::new();
        state::for_each_row(connection, PRIVATE_TABLE, &[], |table, key, value| {
            if table != PRIVATE_TABLE {
                return ControlFlow::Break(());
            }
            private_values.insert(key.to_vec(), value.to_vec());
            ControlFlow::Continue(())
        })?;

        Ok(SnapshotFile {
            slot: slot.clone(),
            seal,
            private_values: Arc::new(private_values),
        })
    }

    pub fn seal(&self) -> SnapshotSeal {
        self.seal
    }

    /// Returns a value that is stored outside the ledger's tables. See `StateTransaction::set_private`.
    pub fn private_value(&self, name: &str) -> Option<Vec<u8>> {
        self.private_values.get(name.as_bytes()).cloned()
    }

    fn is_damaged(&self) -> Result<bool> {
        let connection = self.slot.open(OpenFlags::SQLITE_OPEN_READ_ONLY);
        match connection.and_then(|connection| compute_seal(&connection)) {
            Ok(seal) => Ok(seal != self.seal),
            Err(error) if is_damage(&error) => Ok(true),
            Err(error) => Err(self.slot.bad_snapshot_error(error)),
        }
    }

    /// Checks that the rows match the hash and row count in the [`SnapshotSeal`].
    pub fn verify(&self) -> Result<()> {
        match compute_seal(&self.connect()?) {
            Ok(seal) if seal == self.seal => Ok(()),
            Ok(_) => Err(self.seal_mismatch()),
            Err(error) => Err(self.slot.bad_snapshot_error(error)),
        }
    }

    fn seal_mismatch(&self) -> StorageError {
        self.slot
            .bad_snapshot_error("its rows do not match its seal")
    }

    /// Makes the rows in `target` equal to the snapshot's, rewriting only the ranges that differ. The caller must
    /// roll back after an error, because the seal is verified last.
    pub(crate) fn copy_into(&self, target: &DatabaseConnection) -> Result<()> {
        let unreadable = |error| self.slot.bad_snapshot_error(error);
        let failed = |error| {
            target
                .database
                .classify_error("install a snapshot in", &error)
        };

        let source = self.connect()?;
        let mut digest = Digest::default();
        let mut start = RowKey::default();
        while digest.rows <= self.seal.rows {
            let range = RowRange::read(&source, &start).map_err(unreadable)?;
            if range.rows.is_empty() {
                break;
            }

            let differs = RowRange::read(target, &start).map_err(failed)?.rows != range.rows;
            if differs {
                let delete =
                    "DELETE FROM kv WHERE (tbl, key) >= (?1, ?2) AND (tbl, key) < (?3, ?4)";
                run_cached(
                    target,
                    delete,
                    params![start.0, start.1, range.end.0, range.end.1],
                )
                .map_err(failed)?;
            }

            for row in read_rows(&range.rows).expect("the rows were just encoded") {
                digest.add(row.table, row.key, row.value);
                if differs {
                    state::put(target, row.table, row.key, Some(row.value)).map_err(failed)?;
                }
            }
            start = range.end;
        }

        if digest.seal() != self.seal {
            return Err(self.seal_mismatch());
        }

        let delete_rest = "DELETE FROM kv WHERE (tbl, key) >= (?1, ?2)";
        target
            .execute(delete_rest, params![start.0, start.1])
            .map_err(failed)?;
        Ok(())
    }

    #[cfg(test)]
    pub(crate) fn path(&self) -> &std::path::Path {
        &self.slot.location.path
    }

    fn connect(&self) -> Result<Connection> {
        self.slot
            .open(OpenFlags::SQLITE_OPEN_READ_ONLY)
            .map_err(|error| self.slot.bad_snapshot_error(error))
    }
}

/// Consecutive rows: the unit in which a snapshot is compared with a state.
pub(crate) struct RowRange {
    /// The rows in their transfer encoding. This is empty only after the last row.
    rows: Vec<u8>,
    /// The lowest possible key after these rows, at which the next range starts.
    end: RowKey,
}

impl RowRange {
    /// Reads from a database whose rows have all been written back.
    pub(crate) fn read(connection: &Connection, start: &RowKey) -> rusqlite::Result<RowRange> {
        RowRange::read_with(connection, &RecentRows::empty(0), start)
    }

    pub(crate) fn read_with(
        connection: &Connection,
        recent: &RecentRows,
        start: &RowKey,
    ) -> rusqlite::Result<RowRange> {
        let mut rows = Vec::new();
        let mut end = start.clone();
        recent.for_each_row(connection, start.0, &start.1, |table, key, value| {
            write_row(&mut rows, table, key, value);
            end.0 = table;
            key.clone_into(&mut end.1);

            if rows.len() < RANGE_BYTES {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        })?;

        end.1.push(0);
        Ok(RowRange { rows, end })
    }
}

/// Makes all rows durable and creates the seal table. `synchronous = EXTRA` also makes the removal of the
/// rollback journal durable, so a sealed snapshot is never rolled back.
fn make_durable(connection: &Connection) -> rusqlite::Result<()> {
    // A commit syncs the whole file, including earlier unsynced writes.
    connection.execute_batch(
        "PRAGMA synchronous = EXTRA; PRAGMA journal_mode = DELETE;
         CREATE TABLE seal (applied_index INTEGER, rows INTEGER, hash BLOB)",
    )
}

pub(crate) struct RawRow<'a> {
    pub table: u8,
    pub key: &'a [u8],
    pub value: &'a [u8],
}

/// Encodes a row for transfer: the table number, the key and value lengths (big-endian u32), the key, and the
/// value.
pub(crate) fn write_row(bytes: &mut Vec<u8>, table: u8, key: &[u8], value: &[u8]) {
    bytes.extend_from_slice(&row_header(table, key, value));
    bytes.extend_from_slice(key);
    bytes.extend_from_slice(value);
}

fn row_header(table: u8, key: &[u8], value: &[u8]) -> [u8; 9] {
    // SQLite limits values to 1 GB, so the lengths fit.
    let [k0, k1, k2, k3] = (key.len() as u32).to_be_bytes();
    let [v0, v1, v2, v3] = (value.len() as u32).to_be_bytes();
    [table, k0, k1, k2, k3, v0, v1, v2, v3]
}

/// Decodes rows written by [`write_row`]. Returns `None` if the input is malformed.
pub(crate) fn read_rows(mut bytes: &[u8]) -> Option<Vec<RawRow<'_>>> {
    let mut rows = Vec::new();
    while !bytes.is_empty() {
        let [table, k0, k1, k2, k3, v0, v1, v2, v3] = *bytes.split_off(..9)?.first_chunk::<9>()?;
        let key_bytes = u32::from_be_bytes([k0, k1, k2, k3]) as usize;
        let value_bytes = u32::from_be_bytes([v0, v1, v2, v3]) as usize;
        let key = bytes.split_off(..key_bytes)?;
        let value = bytes.split_off(..value_bytes)?;
        rows.push(RawRow { table, key, value });
    }
    Some(rows)
}

/// Computes a seal incrementally from rows.
#[derive(Default)]
struct Digest {
    hasher: blake3::Hasher,
    rows: u64,
    applied_index: u64,
}

impl Digest {
    fn add(&mut self, table: u8, key: &[u8], value: &[u8]) {
        self.hasher
            .update(&row_header(table, key, value))
            .update(key)
            .update(value);
        self.rows += 1;
        if table == PRIVATE_TABLE
            && key == state::APPLIED_INDEX_KEY.as_bytes()
            && let Ok(index) = value.try_into()
        {
            self.applied_index = u64::from_be_bytes(index);
        }
    }

    fn seal(&self) -> SnapshotSeal {
        SnapshotSeal {
            applied_index: self.applied_index,
            rows: self.rows,
            hash: *self.hasher.finalize().as_bytes(),
        }
    }
}

fn compute_seal(connection: &Connection) -> rusqlite::Result<SnapshotSeal> {
    let mut digest = Digest::default();
    state::for_each_row(connection, 0, &[], |table, key, value| {
        digest.add(table, key, value);
        ControlFlow::Continue(())
    })?;
    Ok(digest.seal())
}

fn read_seal(connection: &Connection) -> rusqlite::Result<Option<SnapshotSeal>> {
    let has_table: bool = connection.query_row(
        "SELECT EXISTS (SELECT 1 FROM sqlite_schema WHERE name = 'seal')",
        [],
        |row| row.get(0),
    )?;
    if !has_table {
        return Ok(None);
    }

    connection
        .query_row("SELECT applied_index, rows, hash FROM seal", [], |row| {
            Ok(SnapshotSeal {
                applied_index: row.get(0)?,
                rows: row.get(1)?,
                hash: row.get(2)?,
            })
        })
        .optional()
}

/// Returns the snapshot in a slot, or `None` if its file is missing, damaged or was never adopted.
fn read_adopted(disk: &SharedDisk, slot: &Arc<Slot>) -> Result<Option<SnapshotFile>> {
    let read = || {
        let connection = slot.open(OpenFlags::SQLITE_OPEN_READ_WRITE)?;
        let seal = read_seal(&connection)?;
        seal.map(|seal| SnapshotFile::new(slot, seal, &connection))
            .transpose()
    };
    match read() {
        Ok(file) => Ok(file),
        Err(error) if is_damage(&error) => {
            let moved_to = disk.quarantine(slot.file)?;
            tracing::warn!(
                "{} was damaged and has been quarantined as {moved_to}",
                slot.file
            );
            Ok(None)
        }
        Err(error) if error.sqlite_error_code() == Some(ErrorCode::CannotOpen) => Ok(None),
        Err(error) => Err(slot.bad_snapshot_error(error)),
    }
}
