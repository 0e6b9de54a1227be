//! Transfers a snapshot by sending only the rows that the receiver's state lacks.
//!
//! The sender divides its rows into small *ranges*, and sends their hashes one window at a time. The receiver
//! copies the ranges that match from its own state, and requests the others. An empty or unreadable state simply
//! matches nowhere. Ranges start at the sender's keys, so an inserted or deleted row affects only one of them.
//!
//! The sender keeps no state, so an interrupted transfer resumes with any lane that has the same snapshot. The
//! receiver's state may change during a transfer. The result is verified against the snapshot's seal.

use std::collections::VecDeque;
use std::sync::Arc;

use rusqlite::{Connection, OpenFlags};

use super::{
    Digest, RawRow, RowKey, RowRange, STATE, Slot, SnapshotFile, SnapshotSeal, Snapshots,
    make_durable, read_rows, write_row,
};
use crate::{Result, StateReader, state};

/// The size of the rows that one chunk of hashes covers. The receiver holds one such window in memory.
const WINDOW_BYTES: usize = 1024 * 1024;
/// The target size of a chunk of rows. The last range may take a chunk over this size.
const CHUNK_BYTES: usize = 256 * 1024;
const REQUESTED_RANGES_MAX: usize = CHUNK_BYTES / super::RANGE_BYTES;
const HASH_BYTES: usize = 16;

/// The chunk that the receiver of a snapshot needs next.
///
/// A chunk has one record per range, which is encoded like a row. Its key is the end of the range, and its
/// value is either the hash or the rows.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum ChunkRequest {
    /// The hashes of the window that starts at this key.
    Hashes(RowKey),
    /// The rows of the ranges that start at these keys. The chunk may hold only the first few.
    Rows(Vec<RowKey>),
}

fn range_hash(rows: &[u8]) -> Vec<u8> {
    blake3::hash(rows).as_bytes()[..HASH_BYTES].to_vec()
}

impl SnapshotFile {
    /// Returns the chunk that the receiver of this snapshot has requested.
    pub fn read_chunk(&self, request: &ChunkRequest) -> Result<Vec<u8>> {
        let connection = self.connect()?;
        let chunk = match request {
            ChunkRequest::Hashes(start) => chunk_of_hashes(&connection, start.clone()),
            ChunkRequest::Rows(starts) => chunk_of_rows(&connection, starts),
        };
        chunk.map_err(|error| self.slot.bad_snapshot_error(error))
    }
}

fn chunk_of_hashes(connection: &Connection, mut start: RowKey) -> rusqlite::Result<Vec<u8>> {
    let mut chunk = Vec::new();
    let mut covered_bytes = 0;
    while covered_bytes < WINDOW_BYTES {
        let RowRange { rows, end } = RowRange::read(connection, &start)?;
        if rows.is_empty() {
            break;
        }

        write_row(&mut chunk, end.0, &end.1, &range_hash(&rows));
        covered_bytes += rows.len();
        start = end;
    }
    Ok(chunk)
}

fn chunk_of_rows(connection: &Connection, starts: &[RowKey]) -> rusqlite::Result<Vec<u8>> {
    let mut chunk = Vec::new();
    for start in starts {
        let RowRange { rows, end } = RowRange::read(connection, start)?;
        write_row(&mut chunk, end.0, &end.1, &rows);
        if chunk.len() >= CHUNK_BYTES {
            break;
        }
    }
    Ok(chunk)
}

/// A range that has not been written to the incoming snapshot yet.
struct PendingRange {
    start: RowKey,
    /// `None` until the rows have been found or received.
    rows: Option<Vec<u8>>,
}

/// A snapshot being received.
pub struct IncomingSnapshot {
    connection: Connection,
    slot: Arc<Slot>,
    seal: SnapshotSeal,
    digest: Digest,
    /// The rest of the current window, from its first missing range.
    window: VecDeque<PendingRange>,
    window_end: RowKey,
}

impl Snapshots {
    /// Starts receiving the snapshot that `seal` describes.
    pub fn start_receiving(&self, seal: SnapshotSeal) -> Result<IncomingSnapshot> {
        let slot = self.take_slot()?;
        let begin = || -> rusqlite::Result<Connection> {
            let connection =
                slot.open(OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_CREATE)?;
            // An incomplete snapshot is discarded after a crash, so syncing is unnecessary.
            connection.execute_batch(&format!(
                "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; {};
                 PRAGMA application_id = {}; PRAGMA user_version = {}",
                STATE.schema,
                STATE.application_id,
                STATE.newest_version()
            ))?;
            Ok(connection)
        };
        let connection = begin().map_err(|error| slot.bad_snapshot_error(error))?;

        Ok(IncomingSnapshot {
            connection,
            slot,
            seal,
            digest: Digest::default(),
            window: VecDeque::new(),
            window_end: RowKey::default(),
        })
    }
}

impl IncomingSnapshot {
    /// Returns the sender's seal.
    pub fn seal(&self) -> SnapshotSeal {
        self.seal
    }

    /// Returns the chunk to request next, or `None` if the snapshot is complete.
    pub fn next_request(&self) -> Option<ChunkRequest> {
        if self.digest.rows >= self.seal.rows {
            return None;
        }
        if self.window.is_empty() {
            return Some(ChunkRequest::Hashes(self.window_end.clone()));
        }

        let missing = self.window.iter().filter(|range| range.rows.is_none());
        let starts = missing.map(|range| range.start.clone());
        Some(ChunkRequest::Rows(
            starts.take(REQUESTED_RANGES_MAX).collect(),
        ))
    }

    /// Takes the response to [`IncomingSnapshot::next_request`]. After an error, the transfer must start over.
    pub fn receive(&mut self, chunk: &[u8], own: &StateReader) -> Result<()> {
        let records = self.decode(chunk)?;
        if self.window.is_empty() {
            self.start_window(&records, own);
        } else {
            let missing = self.window.iter_mut().filter(|range| range.rows.is_none());
            for (range, record) in missing.zip(records) {
                range.rows = Some(record.value.to_vec());
            }
        }

        self.write_ready_ranges()
    }

    /// Rejects empty input too, so that every chunk makes progress.
    fn decode<'a>(&self, bytes: &'a [u8]) -> Result<Vec<RawRow<'a>>> {
        match read_rows(bytes) {
            Some(rows) if !rows.is_empty() => Ok(rows),
            _ => Err(self
                .slot
                .bad_snapshot_error("a received chunk is unreadable")),
        }
    }

    fn start_window(&mut self, hashes: &[RawRow<'_>], own: &StateReader) {
        for hash in hashes {
            let end = (hash.table, hash.key.to_vec());
            let start = std::mem::replace(&mut self.window_end, end);
            let rows = match own.read_range(&start) {
                Ok(range) if range_hash(&range.rows) == hash.value => Some(range.rows),
                _ => None,
            };
            self.window.push_back(PendingRange { start, rows });
        }
    }

    /// Writes the ranges before the first missing one, because the seal covers the rows in key order.
    fn write_ready_ranges(&mut self) -> Result<()> {
        let failed = |error| self.slot.bad_snapshot_error(error);

        self.connection.execute_batch("BEGIN").map_err(failed)?;
        while let Some(rows) = self.window.front_mut().and_then(|range| range.rows.take()) {
            self.window.pop_front();
            for RawRow { table, key, value } in self.decode(&rows)? {
                state::put(&self.connection, table, key, Some(value)).map_err(failed)?;
                self.digest.add(table, key, value);
            }
        }
        self.connection.execute_batch("COMMIT").map_err(failed)
    }

    /// Verifies the rows against the sender's seal and makes them durable. Call [`crate::Snapshots::adopt`]
    /// afterward to make the snapshot current.
    pub fn finish(self) -> Result<SnapshotFile> {
        if self.digest.seal() != self.seal {
            return Err(self
                .slot
                .bad_snapshot_error("it does not match the sender's seal"));
        }

        make_durable(&self.connection)
            .and_then(|()| SnapshotFile::new(&self.slot, self.seal, &self.connection))
            .map_err(|error| self.slot.bad_snapshot_error(error))
    }
}
