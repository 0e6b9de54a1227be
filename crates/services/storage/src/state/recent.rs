//! The rows that have changed since they were last written to the state's B-tree.
//!
//! A sale changes about 40 small rows, each on another page. A transaction therefore appends its rows to the table
//! `recent` as one compressed record, and [`RecentRows`] keeps them in memory. From time to time, a transaction *writes back* all
//! of them to the table `kv`, which starts a new *generation*.
//!
//! Invariants:
//! - The state is `kv` with the records of `recent` applied in order, so a crash and another process lose nothing.
//! - `kv` does not change within a generation.
//! - The first record is empty, and its position is the number of the generation.

use std::collections::BTreeSet;
use std::ops::{Bound, ControlFlow};

use ledger::{Row, Table, TableError, Tables};
use rpds::RedBlackTreeMapSync;
use rusqlite::{CachedStatement, Connection};

use super::{blob_column, get, put};
use crate::database::{corruption_error, run_cached};
use crate::snapshot::{read_rows, write_row};

/// The bounds of [`write_back_bytes`]. The upper one is about 100 sales, which take a few milliseconds to load.
const WRITE_BACK_BYTES_MIN: usize = 32 * 1024;
const WRITE_BACK_BYTES_MAX: usize = 1024 * 1024;

/// In a record, the byte that precedes a row's value. A deleted row has no bytes.
const PRESENT: u8 = 1;

/// A row's table number, followed by its key.
pub(super) type Key = Vec<u8>;

pub(super) fn key_of(table: u8, key: &[u8]) -> Key {
    [&[table], key].concat()
}

/// The contents of the table `recent`. A clone is cheap, and does not see later changes.
#[derive(Clone)]
pub(crate) struct RecentRows {
    generation: i64,
    /// `None` marks a deleted row.
    rows: RedBlackTreeMapSync<Key, Option<Vec<u8>>>,
    /// The total size of the records before compression.
    bytes: usize,
}

impl RecentRows {
    pub fn empty(generation: i64) -> RecentRows {
        RecentRows {
            generation,
            rows: RedBlackTreeMapSync::new_sync(),
            bytes: 0,
        }
    }

    pub fn load(connection: &Connection) -> rusqlite::Result<RecentRows> {
        let unreadable = || corruption_error("its recent changes are unreadable".to_owned());

        let mut select = select_records(connection)?;
        let mut records = select.query([])?;
        let mut recent = RecentRows::empty(records.next()?.ok_or_else(unreadable)?.get(0)?);

        let mut position = recent.generation;
        while let Some(record) = records.next()? {
            position += 1;
            if record.get::<_, i64>(0)? != position {
                return Err(unreadable());
            }

            let bytes = wire::unpack_block(blob_column(record, 1)?).map_err(|_| unreadable())?;
            for row in read_rows(&bytes).ok_or_else(unreadable)? {
                recent.set(key_of(row.table, row.key), row.value.get(1..));
            }
            recent.bytes += bytes.len();
        }
        Ok(recent)
    }

    /// Runs `read` in a read transaction, with the rows that complete its view of `kv`. `self` must have been the newest
    /// before this call.
    pub(super) fn read_consistently(
        self,
        connection: &Connection,
        read: impl FnOnce(RecentRows),
    ) -> rusqlite::Result<()> {
        // The transaction lasts as long as this statement is unfinished.
        let mut select = select_records(connection)?;
        let mut records = select.query([])?;
        let first = records.next()?;
        let first = first.ok_or_else(|| corruption_error("it has no generation".to_owned()))?;
        let generation = first.get(0)?;

        // If the rows have just been written back, `kv` alone is the state as of that transaction.
        read(if generation == self.generation {
            self
        } else {
            RecentRows::empty(generation)
        });
        Ok(())
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn get(
        &self,
        connection: &Connection,
        table: u8,
        key: &[u8],
    ) -> rusqlite::Result<Option<Vec<u8>>> {
        match self.rows.get(&key_of(table, key)) {
            Some(value) => Ok(value.clone()),
            None => get(connection, table, key),
        }
    }

    /// Scans `kv`, which `below` reads, with the recent rows applied.
    pub fn scan(
        &self,
        below: &dyn Tables,
        table: Table,
        from: &[u8],
        limit: usize,
    ) -> Result<Vec<Row>, TableError> {
        let start = key_of(table as u8, from);
        let mut changed = self
            .rows
            .range::<Key, _>((Bound::Included(start), Bound::Unbounded))
            .map_while(|(key, value)| Some((key.strip_prefix(&[table as u8])?, value.as_deref())));
        ledger::scan_with_changes(below, &mut changed, table, from, limit)
    }

    /// Like [`super::for_each_row`], with the recent rows applied.
    pub fn for_each_row(
        &self,
        connection: &Connection,
        table: u8,
        from: &[u8],
        mut visit: impl FnMut(u8, &[u8], &[u8]) -> ControlFlow<()>,
    ) -> rusqlite::Result<()> {
        let start = key_of(table, from);
        let mut changed = self
            .rows
            .range::<Key, _>((Bound::Included(start), Bound::Unbounded))
            .map(|(key, value)| ((key[0], &key[1..]), value.as_deref()))
            .peekable();

        // Visits the changed rows up to a stored one, or all of them after the last.
        let mut advance = |stored: Option<(u8, &[u8], &[u8])>| {
            let end = stored.map(|(table, key, _)| (table, key));
            while let Some((at, value)) =
                changed.next_if(|(at, _)| end.is_none_or(|end| *at <= end))
            {
                if let Some(value) = value {
                    visit(at.0, at.1, value)?;
                }
                if Some(at) == end {
                    return ControlFlow::Continue(());
                }
            }
            stored.map_or(ControlFlow::Continue(()), |(table, key, value)| {
                visit(table, key, value)
            })
        };

        let mut flow = ControlFlow::Continue(());
        super::for_each_row(connection, table, from, |table, key, value| {
            flow = advance(Some((table, key, value)));
            flow
        })?;
        if flow.is_continue() {
            _ = advance(None);
        }
        Ok(())
    }

    /// Changes a row in memory only. [`RecentRows::append`] or [`RecentRows::write_back`] must follow.
    pub(super) fn set(&mut self, key: Key, value: Option<&[u8]>) {
        self.rows.insert_mut(key, value.map(<[u8]>::to_vec));
    }

    /// Appends a record of the rows with these keys.
    pub(super) fn append(
        &mut self,
        connection: &Connection,
        keys: &BTreeSet<Key>,
    ) -> rusqlite::Result<()> {
        let mut record = Vec::new();
        for key in keys {
            let value = self.rows.get(key).expect("the row has been set");
            let value = value
                .as_ref()
                .map(|value| [&[PRESENT], &value[..]].concat());
            write_row(&mut record, key[0], &key[1..], &value.unwrap_or_default());
        }

        self.bytes += record.len();
        run_cached(
            connection,
            "INSERT INTO recent (rows) VALUES (?1)",
            [wire::pack_block(&record)],
        )
    }

    /// Moves all rows to `kv`. The connection must be in a transaction.
    pub fn write_back(&mut self, connection: &Connection) -> rusqlite::Result<()> {
        for (key, value) in &self.rows {
            put(connection, key[0], &key[1..], value.as_deref())?;
        }
        self.discard(connection)
    }

    /// Starts a new generation without writing anything back. The connection must be in a transaction.
    pub(super) fn discard(&mut self, connection: &Connection) -> rusqlite::Result<()> {
        debug_assert!(!connection.is_autocommit());

        run_cached(connection, "INSERT INTO recent (rows) VALUES (x'')", [])?;
        let generation = connection.last_insert_rowid();
        run_cached(
            connection,
            "DELETE FROM recent WHERE position < ?1",
            [generation],
        )?;

        *self = RecentRows::empty(generation);
        Ok(())
    }
}

fn select_records(connection: &Connection) -> rusqlite::Result<CachedStatement<'_>> {
    connection.prepare_cached("SELECT position, rows FROM recent ORDER BY position")
}

/// Returns the size of the records at which to write back. That rewrites the whole database at worst, so a small one
/// can afford it more often.
pub(super) fn write_back_bytes(connection: &Connection) -> rusqlite::Result<usize> {
    let pages: usize = connection.pragma_query_value(None, "page_count", |row| row.get(0))?;
    let bytes = pages * crate::database::PAGE_BYTES as usize;
    Ok((bytes / 4).clamp(WRITE_BACK_BYTES_MIN, WRITE_BACK_BYTES_MAX))
}
