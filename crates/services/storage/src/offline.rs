//! Read-only access to a lane's databases by path, for verification and export tools.
//!
//! This module never writes, repairs, or locks the data directory, so it also works while the lane is
//! running. Each database is read as a consistent snapshot.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use ledger::{Entry, Head, Row, Seq, Table, TableError, Tables};
use model::LaneId;
use providers::SqliteLocation;
use rusqlite::{Connection, OpenFlags};

use crate::database::{DatabaseKind, find_damage, inspection_error};
use crate::journal::sealed::{self, PageLimits, PageSource, SegmentCache};
use crate::journal::{self, JOURNAL};
use crate::raft_log::RAFT_LOG;
use crate::state::recent::RecentRows;
use crate::state::{self, STATE};
use crate::{Result, SEGMENTS_FOLDER, Segment, SegmentId, SegmentPresence, StorageError};

/// Checks every page in a lane's databases. Returns each file's name with its result.
pub fn check_databases(dir: &Path) -> Vec<(&'static str, Result<()>)> {
    [&JOURNAL, &RAFT_LOG, &STATE]
        .into_iter()
        .map(|kind| {
            let checked = ReadOnly::open(dir, kind).and_then(|database| {
                database.check_integrity()?;
                // Skip the journal's chains. Journal verification checks them and reports each broken entry.
                if kind.file == JOURNAL.file {
                    Ok(())
                } else {
                    database.check(kind.verify)
                }
            });
            (kind.file, checked)
        })
        .collect()
}

/// A lane's journal, opened for reading.
pub struct OfflineJournal {
    database: ReadOnly,
    segments: PathBuf,
    cache: SegmentCache,
}

impl OfflineJournal {
    /// Opens a consistent snapshot of the journal in a lane's data directory.
    pub fn open(dir: &Path) -> Result<OfflineJournal> {
        Ok(OfflineJournal {
            database: ReadOnly::open(dir, &JOURNAL)?,
            segments: dir.join(SEGMENTS_FOLDER),
            cache: SegmentCache::default(),
        })
    }

    /// Returns the head of every chain.
    pub fn heads(&self) -> Result<BTreeMap<LaneId, Head>> {
        self.database.query(journal::heads)
    }

    /// Reads a lane's entries like `Journal::read`, but verifies only sealed ones, so the result may have gaps.
    pub fn read(
        &self,
        lane: LaneId,
        from: Seq,
        entries_max: usize,
        bytes_max: usize,
    ) -> Result<Vec<Entry>> {
        let limits = PageLimits {
            from,
            entries_max,
            bytes_max,
        };

        sealed::read_through(limits, &|left| {
            if let Some(id) = self
                .database
                .query(|connection| sealed::locate_pruned(connection, lane, left.from))?
            {
                return self
                    .cache
                    .get_or_load(&id, || self.read_segment_file(&id))
                    .map(PageSource::Sealed);
            }

            let rows = self.database.query(|connection| {
                journal::read(
                    connection,
                    lane,
                    left.from,
                    left.entries_max,
                    left.bytes_max,
                )
            });
            rows.map(PageSource::Rows)
        })
    }

    /// Reads and verifies a segment's file.
    pub fn read_segment_file(&self, id: &SegmentId) -> Result<Segment> {
        match std::fs::read(self.segments.join(id.file())) {
            Ok(file) => Ok(Segment::from_file(*id, &file)?.0),
            Err(error) if error.kind() == ErrorKind::NotFound => {
                Err(StorageError::SegmentMissing(*id))
            }
            Err(error) => Err(id.unusable(error)),
        }
    }

    /// Returns a segment like `Journal::segment`.
    pub fn segment(&self, id: &SegmentId) -> Result<Option<Segment>> {
        let entries = match self.read_segment_file(id) {
            Err(StorageError::SegmentMissing(_)) => {
                self.read(id.lane, id.first_seq, id.entry_count(), usize::MAX)
            }
            stored => return stored.map(Some),
        };

        match entries {
            Ok(entries) if !entries.is_empty() => {
                sealed::repack(entries[0].store_id()?, id, entries)
            }
            Ok(_) | Err(StorageError::SegmentMissing(_)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Lists the segments that have this presence, by lane and position.
    pub fn list_segments(&self, presence: SegmentPresence) -> Result<Vec<SegmentId>> {
        self.database
            .query(|connection| sealed::list(connection, presence, None, usize::MAX))
    }
}

/// The store's state as a lane has applied it, opened for reading.
pub struct OfflineState {
    database: ReadOnly,
    recent: RecentRows,
}

impl OfflineState {
    /// Opens a consistent snapshot of the state in a lane's data directory.
    pub fn open(dir: &Path) -> Result<OfflineState> {
        let database = ReadOnly::open(dir, &STATE)?;
        let recent = database.query(RecentRows::load)?;
        Ok(OfflineState { database, recent })
    }

    pub fn tables(&self) -> &dyn Tables {
        self
    }

    /// Returns the last applied log index, or 0 if nothing has been applied.
    pub fn applied_index(&self) -> Result<u64> {
        self.database
            .query(|connection| state::applied_index(connection, &self.recent))
    }
}

impl Tables for OfflineState {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, TableError> {
        self.database
            .query(|connection| self.recent.get(connection, table as u8, key))
            .map_err(TableError::unreadable)
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, TableError> {
        self.recent.scan(&self.database, table, from, limit)
    }
}

/// A read-only database connection that stays in a single read transaction.
pub struct ReadOnly {
    file: String,
    connection: Connection,
}

impl ReadOnly {
    /// Opens a consistent snapshot of the database of `kind` in `dir`.
    pub fn open(dir: &Path, kind: &DatabaseKind) -> Result<ReadOnly> {
        let location = SqliteLocation {
            path: dir.join(kind.file),
            vfs: None,
        };
        let file = location.path.display().to_string();

        let flags = OpenFlags::SQLITE_OPEN_READ_ONLY;
        let opened = kind.connect(&location, flags).and_then(|connection| {
            let header = |name| connection.pragma_query_value(None, name, |row| row.get(0));
            let id: i64 = header("application_id")?;
            let found = header("user_version")?;
            // A transaction takes its snapshot at the first read, so read something immediately.
            connection.execute_batch("BEGIN; SELECT count(*) FROM sqlite_schema")?;
            Ok((connection, id, found))
        });

        let (connection, id, found) =
            opened.map_err(|error| inspection_error("read", &file, &error))?;

        let known = kind.newest_version();
        if id != kind.application_id || found < 1 {
            Err(StorageError::damaged(
                &file,
                "its header does not match this kind of database",
            ))
        } else if found > known {
            Err(StorageError::Newer { file, found, known })
        } else {
            Ok(ReadOnly { file, connection })
        }
    }

    pub fn connection(&self) -> &Connection {
        &self.connection
    }

    /// Checks every page and the order of every table.
    pub fn check_integrity(&self) -> Result<()> {
        self.check(|connection| find_damage(connection, "integrity_check"))
    }

    fn check(&self, find: fn(&Connection) -> rusqlite::Result<Option<String>>) -> Result<()> {
        match self.query(find)? {
            None => Ok(()),
            Some(reason) => Err(StorageError::damaged(&self.file, reason)),
        }
    }

    /// Converts the error of a failed read to a [`StorageError`].
    pub fn classify_error(&self, error: &rusqlite::Error) -> StorageError {
        inspection_error("read", &self.file, error)
    }

    fn query<T>(&self, query: impl FnOnce(&Connection) -> rusqlite::Result<T>) -> Result<T> {
        query(&self.connection).map_err(|error| self.classify_error(&error))
    }
}

/// Reads a state's rows as they were last written back.
impl Tables for ReadOnly {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, TableError> {
        self.query(|connection| state::get(connection, table as u8, key))
            .map_err(TableError::unreadable)
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, TableError> {
        self.query(|connection| state::scan(connection, table as u8, from, limit))
            .map_err(TableError::unreadable)
    }
}
