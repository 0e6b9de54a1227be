//! Read queries on head office's database.

use ledger::{DayTotal, EntryHash, LaneId, Seq, StoreId};
use model::BusinessDay;
use rusqlite::types::Type;
use rusqlite::{Connection, OptionalExtension, Row, params};
use storage::StorageError;
use wire::HqReceipt;

use super::ingest::SQLITE_INT_MAX;
use super::publish::list_publications;
use super::{forks, receipts};
use crate::{
    EntryPage, HqError, LaneSummary, PAGE_ENTRIES_MAX, Publications, QuarantinedEntry,
    StoreSummary, StoredEntry, TotalRow, TotalsFilter,
};

/// The maximum total size of the entries in a page, in bytes. A page with a single entry may exceed it.
const PAGE_BYTES_MAX: usize = 4 * 1024 * 1024;

/// The maximum number of quarantined entries in one listing.
const QUARANTINED_LISTED_MAX: usize = 1_000;

/// A database connection, with a function that classifies its errors.
pub struct Reader<'a> {
    pub connection: &'a Connection,
    pub error: &'a dyn Fn(&rusqlite::Error) -> StorageError,
}

impl Reader<'_> {
    fn map_error<T>(&self, result: rusqlite::Result<T>) -> Result<T, HqError> {
        result.map_err(|error| HqError::Storage((self.error)(&error)))
    }

    pub fn stores(&self) -> Result<Vec<StoreSummary>, HqError> {
        self.map_error(stores(self.connection))
    }

    pub fn totals(&self, filter: &TotalsFilter) -> Result<Vec<TotalRow>, HqError> {
        self.map_error(totals(self.connection, filter))
    }

    pub fn lane_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        from: Seq,
        limit: usize,
    ) -> Result<EntryPage, HqError> {
        let select =
            "SELECT seq, hash, bytes FROM entry WHERE lane = ?1 AND seq >= ?2 ORDER BY seq";
        let (row, limit) = (
            self.lane_row(store, lane)?,
            limit.clamp(1, PAGE_ENTRIES_MAX),
        );
        self.map_error(page(
            self.connection,
            select,
            params![row, from.min(SQLITE_INT_MAX)],
            limit,
        ))
    }

    pub fn fork_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        fork: i64,
        from: Seq,
    ) -> Result<EntryPage, HqError> {
        let select =
            "SELECT seq, hash, bytes FROM fork_entry JOIN fork ON fork_entry.fork = fork.id
                      WHERE lane = ?1 AND fork.id = ?2 AND seq >= ?3 ORDER BY seq";
        let values = params![self.lane_row(store, lane)?, fork, from.min(SQLITE_INT_MAX)];
        self.map_error(page(self.connection, select, values, PAGE_ENTRIES_MAX))
    }

    fn lane_row(&self, store: StoreId, lane: LaneId) -> Result<i64, HqError> {
        let row = self.map_error(store_row(self.connection, store))?;
        let row = row.ok_or(HqError::UnknownStore(store))?;
        let row = self.map_error(lane_row(self.connection, row, lane))?;
        row.ok_or(HqError::UnknownLane { store, lane })
    }

    pub fn receipt(&self, store: StoreId, code: &str) -> Result<Option<HqReceipt>, HqError> {
        self.map_error(receipts::find_receipt(self.connection, store, code))
    }

    pub fn publications(&self) -> Result<Publications, HqError> {
        self.map_error(list_publications(self.connection))
    }

    pub fn quarantined_entries(
        &self,
        store: Option<StoreId>,
    ) -> Result<Vec<QuarantinedEntry>, HqError> {
        self.map_error(quarantined(self.connection, store))
    }
}

fn stores(connection: &Connection) -> rusqlite::Result<Vec<StoreSummary>> {
    let mut statement = connection.prepare_cached(
        "SELECT id, store, name, last_seen_ms,
                (SELECT count(*) FROM quarantine JOIN lane ON quarantine.lane = lane.id
                 WHERE lane.store = store.id)
         FROM store ORDER BY store",
    )?;
    let rows = statement.query_map([], |row| {
        let summary = StoreSummary {
            store: StoreId(row.get(1)?),
            name: row.get(2)?,
            entries: 0,
            quarantined: row.get(4)?,
            last_seen_ms: row.get(3)?,
            lanes: Vec::new(),
        };
        Ok((row.get(0)?, summary))
    })?;
    rows.map(|row| {
        let (id, mut summary) = row?;
        summary.lanes = lanes(connection, id)?;
        summary.entries = summary.lanes.iter().map(|lane| lane.entries).sum();
        Ok(summary)
    })
    .collect()
}

fn lanes(connection: &Connection, store: i64) -> rusqlite::Result<Vec<LaneSummary>> {
    connection
        .prepare_cached(
            "SELECT lane, number, name, next_seq - 1, hash, id FROM lane
             WHERE store = ?1 ORDER BY number, lane",
        )?
        .query_map([store], |row| {
            Ok(LaneSummary {
                lane: LaneId(row.get(0)?),
                number: row.get(1)?,
                name: row.get(2)?,
                entries: row.get(3)?,
                hash: hash_column(row, 4)?,
                forks: forks::summaries(connection, row.get(5)?)?,
            })
        })?
        .collect()
}

fn totals(connection: &Connection, filter: &TotalsFilter) -> rusqlite::Result<Vec<TotalRow>> {
    let store = filter.store.map(|store| store.0);
    let day = filter.day.map(|day| day.to_string());
    connection
        .prepare_cached(
            "SELECT store.store, total.day, lane.lane, lane.number, total.total
             FROM total JOIN lane ON total.lane = lane.id JOIN store ON lane.store = store.id
             WHERE (?1 IS NULL OR store.store = ?1) AND (?2 IS NULL OR total.day = ?2)
             ORDER BY store.store, total.day, lane.number, lane.lane",
        )?
        .query_map(params![store, day], |row| {
            Ok(TotalRow {
                store: StoreId(row.get(0)?),
                day: row
                    .get::<_, String>(1)?
                    .parse::<BusinessDay>()
                    .map_err(|error| {
                        rusqlite::Error::FromSqlConversionFailure(
                            1,
                            rusqlite::types::Type::Text,
                            error.into(),
                        )
                    })?,
                lane: LaneId(row.get(2)?),
                lane_number: row.get(3)?,
                total: decode_day_total(row, 4)?,
            })
        })?
        .collect()
}

fn store_row(connection: &Connection, store: StoreId) -> rusqlite::Result<Option<i64>> {
    connection
        .prepare_cached("SELECT id FROM store WHERE store = ?1")?
        .query_row([store.0], |row| row.get(0))
        .optional()
}

fn lane_row(connection: &Connection, store: i64, lane: LaneId) -> rusqlite::Result<Option<i64>> {
    connection
        .prepare_cached("SELECT id FROM lane WHERE store = ?1 AND lane = ?2")?
        .query_row(params![store, lane.0], |row| row.get(0))
        .optional()
}

/// Runs a query that selects `seq`, `hash` and `bytes`.
fn page(
    connection: &Connection,
    select: &str,
    values: impl rusqlite::Params,
    limit: usize,
) -> rusqlite::Result<EntryPage> {
    let mut statement = connection.prepare_cached(select)?;
    let mut rows = statement.query(values)?;
    let mut entries: Vec<StoredEntry> = Vec::new();
    let mut bytes = 0;
    while let Some(row) = rows.next()? {
        let entry = StoredEntry {
            seq: row.get(0)?,
            hash: hash_column(row, 1)?,
            bytes: row.get(2)?,
        };
        bytes += entry.bytes.len();
        let over = bytes > PAGE_BYTES_MAX && !entries.is_empty();
        if over || entries.len() == limit {
            let next = Some(entry.seq);
            return Ok(EntryPage { entries, next });
        }
        entries.push(entry);
    }
    Ok(EntryPage {
        entries,
        next: None,
    })
}

fn quarantined(
    connection: &Connection,
    store: Option<StoreId>,
) -> rusqlite::Result<Vec<QuarantinedEntry>> {
    connection
        .prepare_cached(
            "SELECT store.store, lane.lane, quarantine.seq, quarantine.reason, quarantine.is_stored
             FROM quarantine JOIN lane ON quarantine.lane = lane.id
                            JOIN store ON lane.store = store.id
             WHERE ?1 IS NULL OR store.store = ?1
             ORDER BY quarantine.id LIMIT ?2",
        )?
        .query_map(
            params![store.map(|s| s.0), QUARANTINED_LISTED_MAX as i64],
            |row| {
                Ok(QuarantinedEntry {
                    store: StoreId(row.get(0)?),
                    lane: LaneId(row.get(1)?),
                    seq: row.get(2)?,
                    reason: row.get(3)?,
                    stored: row.get(4)?,
                })
            },
        )?
        .collect()
}

/// Returns a lane's stored totals for a business day.
pub fn day_total(
    connection: &Connection,
    lane: i64,
    day: &BusinessDay,
) -> rusqlite::Result<Option<DayTotal>> {
    connection
        .prepare_cached("SELECT total FROM total WHERE lane = ?1 AND day = ?2")?
        .query_row(params![lane, day.to_string()], |row| {
            decode_day_total(row, 0)
        })
        .optional()
}

pub fn hash_column(row: &Row<'_>, column: usize) -> rusqlite::Result<EntryHash> {
    Ok(EntryHash(row.get(column)?))
}

fn decode_day_total(row: &Row<'_>, column: usize) -> rusqlite::Result<DayTotal> {
    let bytes: Vec<u8> = row.get(column)?;
    cbor4ii::serde::from_slice(&bytes).map_err(|error| {
        rusqlite::Error::FromSqlConversionFailure(column, Type::Blob, Box::new(error))
    })
}
