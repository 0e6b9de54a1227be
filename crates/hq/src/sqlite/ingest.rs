//! Ingests a batch. Each entry is stored, quarantined, or skipped as a duplicate.

use std::collections::{BTreeMap, btree_map};

use ledger::{DayTotal, Entry, EntryHash, Epoch, Fact, Head, LaneId, StoreId};
use model::{BusinessDay, Event, Receipt, SaleEvent};
use rusqlite::{Connection, OptionalExtension, params};
use wire::{HQ_BATCH_ENTRIES_MAX, HqBatch, HqEntry};

use super::read::{day_total, hash_column};
use super::{receipts, reservations};
use crate::HqError;

/// The largest integer that SQLite can store.
pub const SQLITE_INT_MAX: u64 = i64::MAX as u64;

/// Checks that a batch is within the size limit and that its entries are numbered consecutively.
pub fn validate_batch(batch: &HqBatch) -> Result<(), HqError> {
    let bad = |reason: String| Err(HqError::BadBatch(reason));
    if batch.entries.len() > HQ_BATCH_ENTRIES_MAX {
        return bad(format!(
            "it has {} entries, more than {HQ_BATCH_ENTRIES_MAX}",
            batch.entries.len()
        ));
    }
    for pair in batch.entries.windows(2) {
        if pair[0].global.checked_add(1) != Some(pair[1].global) {
            return bad(format!(
                "entry {} directly follows entry {}",
                pair[1].global, pair[0].global
            ));
        }
    }
    match (batch.entries.first(), batch.entries.last()) {
        (Some(first), _) if first.global == 0 => bad("entries are numbered from 1".to_owned()),
        (_, Some(last)) if last.global > SQLITE_INT_MAX => {
            bad(format!("the entry number {} is too large", last.global))
        }
        _ => Ok(()),
    }
}

/// Returns the latest epoch seen for a store, or `None` if the store is unknown.
pub fn latest_epoch(connection: &Connection, store: StoreId) -> rusqlite::Result<Option<Epoch>> {
    connection
        .prepare_cached("SELECT epoch, epoch_mark FROM store WHERE store = ?1")?
        .query_row(params![store.0], |row| {
            Ok(Epoch {
                number: row.get(0)?,
                mark: row.get(1)?,
            })
        })
        .optional()
}

/// Returns whether the sender's `epoch` is stale compared with the `known` one. If two recoveries produced
/// the same epoch number, the one that head office saw first wins.
///
/// Stale batches must be refused, because each epoch numbers its entries independently.
pub fn is_stale_epoch(epoch: Epoch, known: Epoch) -> bool {
    epoch.number < known.number || (epoch.number == known.number && epoch.mark != known.mark)
}

/// Ingests a batch and returns the new cursor. Must be called in a transaction.
pub fn ingest(connection: &Connection, batch: &HqBatch, now_ms: u64) -> rusqlite::Result<u64> {
    let (store, cursor) = upsert_store(connection, batch, now_ms)?;
    if batch.entries.first().is_some_and(|e| e.global > cursor + 1) {
        return Ok(cursor);
    }
    let mut ingestion = Ingestion {
        connection,
        store,
        store_id: batch.store,
        lanes: BTreeMap::new(),
        totals: BTreeMap::new(),
    };
    for lane in &batch.lanes {
        ingestion.upsert_lane(lane.lane, lane.number, &lane.name)?;
    }
    for entry in &batch.entries {
        ingestion.ingest_entry(entry)?;
    }
    ingestion.finish()?;
    let last = batch.entries.last().map_or(0, |e| e.global);
    let cursor = cursor.max(last);
    connection
        .prepare_cached("UPDATE store SET cursor = ?2 WHERE id = ?1")?
        .execute(params![store, cursor])?;
    Ok(cursor)
}

/// Records that a store has contacted head office, and returns the store's row id and cursor.
fn upsert_store(
    connection: &Connection,
    batch: &HqBatch,
    now_ms: u64,
) -> rusqlite::Result<(i64, u64)> {
    connection
        .prepare_cached(
            "INSERT INTO store (store, name, cursor, last_seen_ms, epoch, epoch_mark)
             VALUES (?1, ?2, 0, ?3, ?4, ?5)
             ON CONFLICT (store) DO UPDATE
             SET name = ?2, last_seen_ms = ?3, epoch = ?4, epoch_mark = ?5
             RETURNING id, cursor",
        )?
        .query_row(
            params![
                batch.store.0,
                batch.store_name,
                now_ms.min(SQLITE_INT_MAX),
                batch.epoch.number,
                batch.epoch.mark
            ],
            |row| Ok((row.get(0)?, row.get(1)?)),
        )
}

/// A lane's row id, and the head of its hash chain after the entries processed so far.
struct Lane {
    row: i64,
    head: Head,
}

struct Ingestion<'a> {
    connection: &'a Connection,
    store: i64,
    store_id: StoreId,
    lanes: BTreeMap<LaneId, Lane>,
    totals: BTreeMap<(i64, BusinessDay), DayTotal>,
}

impl Ingestion<'_> {
    fn upsert_lane(&mut self, lane: LaneId, number: u32, name: &str) -> rusqlite::Result<()> {
        self.connection
            .prepare_cached(
                "INSERT INTO lane (store, lane, number, name, next_seq, hash)
                 VALUES (?1, ?2, ?3, ?4, 1, ?5)
                 ON CONFLICT (store, lane) DO UPDATE SET number = ?3, name = ?4",
            )?
            .execute(params![
                self.store,
                lane.0,
                number,
                name,
                EntryHash::GENESIS.0
            ])?;
        Ok(())
    }

    fn lane(&mut self, lane: LaneId) -> rusqlite::Result<&mut Lane> {
        if !self.lanes.contains_key(&lane) {
            let found = self.stored_lane(lane)?;
            let found = match found {
                Some(found) => found,
                None => {
                    self.upsert_lane(lane, 0, "")?;
                    self.stored_lane(lane)?
                        .ok_or(rusqlite::Error::QueryReturnedNoRows)?
                }
            };
            self.lanes.insert(lane, found);
        }
        self.lanes
            .get_mut(&lane)
            .ok_or(rusqlite::Error::QueryReturnedNoRows)
    }

    fn stored_lane(&self, lane: LaneId) -> rusqlite::Result<Option<Lane>> {
        self.connection
            .prepare_cached("SELECT id, next_seq, hash FROM lane WHERE store = ?1 AND lane = ?2")?
            .query_row(params![self.store, lane.0], |row| {
                Ok(Lane {
                    row: row.get(0)?,
                    head: Head {
                        next_seq: row.get(1)?,
                        hash: hash_column(row, 2)?,
                    },
                })
            })
            .optional()
    }

    fn ingest_entry(&mut self, sent: &HqEntry) -> rusqlite::Result<()> {
        let store = self.store_id;
        let entry = &sent.entry;
        let lane = self.lane(entry.lane)?;
        let row = lane.row;
        if entry.seq < lane.head.next_seq {
            return self.check_duplicate(row, sent);
        }
        match entry.check_follows(store, &lane.head) {
            Err(error) => self.quarantine(row, sent, &error.to_string(), false),
            Ok(head) => {
                lane.head = head;
                if !failpoints::every(60, "hq-forgets-an-entry") {
                    self.insert_entry(row, sent, head.hash)?;
                }
                self.apply_entry(row, sent)
            }
        }
    }

    fn check_duplicate(&mut self, lane: i64, sent: &HqEntry) -> rusqlite::Result<()> {
        let stored: Option<[u8; 32]> = self
            .connection
            .prepare_cached("SELECT hash FROM entry WHERE lane = ?1 AND seq = ?2")?
            .query_row(params![lane, sent.entry.seq], |row| row.get(0))
            .optional()?;
        if stored == Some(sent.entry.hash().0) {
            if failpoints::is("hq-counts-twice") {
                return self.apply_entry(lane, sent);
            }
            return Ok(());
        }
        let reason = "a different entry with the same number is already stored";
        self.quarantine(lane, sent, reason, false)
    }

    fn insert_entry(&self, lane: i64, sent: &HqEntry, hash: EntryHash) -> rusqlite::Result<()> {
        self.connection
            .prepare_cached(
                "INSERT INTO entry (lane, seq, global, hash, bytes) VALUES (?1, ?2, ?3, ?4, ?5)",
            )?
            .execute(params![
                lane,
                sent.entry.seq,
                sent.global,
                hash.0,
                sent.entry.bytes
            ])?;
        Ok(())
    }

    fn apply_entry(&mut self, lane: i64, sent: &HqEntry) -> rusqlite::Result<()> {
        let event = match decode_event(&sent.entry) {
            Ok(Some(event)) => event,
            Ok(None) => return Ok(()),
            Err(reason) => return self.quarantine(lane, sent, &reason, true),
        };
        if let Some(cart) = receipts::ended_cart(&event) {
            receipts::release_holds(self.connection, self.store_id, cart)?;
        }
        let Event::Sale(SaleEvent::Completed { receipt, .. }) = event else {
            return Ok(());
        };
        let from = (self.store, self.store_id);
        receipts::index_receipt(self.connection, from, (lane, sent.entry.seq), &receipt)?;
        let returned = receipts::detect_over_return(self.connection, self.store_id, &receipt)?;
        let coupon = reservations::record_receipt(self.connection, self.store_id, &receipt)?;
        let reasons = Vec::from_iter(returned.into_iter().chain(coupon));
        if !reasons.is_empty() {
            self.quarantine(lane, sent, &reasons.join("; "), true)?;
        }
        let total = match self.totals.entry((lane, receipt.day)) {
            btree_map::Entry::Occupied(known) => known.into_mut(),
            btree_map::Entry::Vacant(new) => {
                let stored = day_total(self.connection, lane, &receipt.day)?;
                let zero = || DayTotal::zero(receipt.totals.total.currency());
                new.insert(stored.unwrap_or_else(zero))
            }
        };
        match total.add_receipt(&receipt) {
            Ok(()) => Ok(()),
            Err(error) => {
                let reason = format!("receipt {} is not in the totals: {error}", receipt.id);
                self.quarantine(lane, sent, &reason, true)
            }
        }
    }

    fn quarantine(
        &self,
        lane: i64,
        sent: &HqEntry,
        reason: &str,
        stored: bool,
    ) -> rusqlite::Result<()> {
        tracing::warn!(
            "quarantined {:?} of store {}: {reason}",
            sent.entry,
            self.store_id
        );
        self.connection
            .prepare_cached(
                "INSERT INTO quarantine (lane, seq, global, hash, reason, is_stored, bytes)
                 VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)
                 ON CONFLICT (lane, seq, hash) DO NOTHING",
            )?
            .execute(params![
                lane,
                sent.entry.seq.min(SQLITE_INT_MAX),
                sent.global,
                sent.entry.hash().0,
                reason,
                stored,
                sent.entry.bytes
            ])?;
        Ok(())
    }

    fn finish(self) -> rusqlite::Result<()> {
        for lane in self.lanes.values() {
            self.connection
                .prepare_cached("UPDATE lane SET next_seq = ?2, hash = ?3 WHERE id = ?1")?
                .execute(params![lane.row, lane.head.next_seq, lane.head.hash.0])?;
        }
        for ((lane, day), total) in &self.totals {
            let total = cbor4ii::serde::to_vec(Vec::new(), total)
                .map_err(|error| rusqlite::Error::ToSqlConversionFailure(Box::new(error)))?;
            self.connection
                .prepare_cached(
                    "INSERT INTO total (lane, day, total) VALUES (?1, ?2, ?3)
                     ON CONFLICT (lane, day) DO UPDATE SET total = ?3",
                )?
                .execute(params![lane, day.to_string(), total])?;
        }
        Ok(())
    }
}

/// Returns the receipt in an entry, if any. Fails with a reason if the entry cannot be read.
pub fn decode_receipt(entry: &Entry) -> Result<Option<Box<Receipt>>, String> {
    Ok(match decode_event(entry)? {
        Some(Event::Sale(SaleEvent::Completed { receipt, .. })) => Some(receipt),
        _ => None,
    })
}

/// Returns the register event in an entry, if any.
pub fn decode_event(entry: &Entry) -> Result<Option<Event>, String> {
    let body = entry.body().map_err(|error| error.to_string())?;
    Ok(match body.fact {
        Fact::Register { event, .. } => Some(event),
        Fact::LaneStarted { .. }
        | Fact::LaneClosed
        | Fact::Audit { .. }
        | Fact::SellingResumed { .. }
        | Fact::SharesReturned { .. }
        | Fact::ClockCorrected { .. }
        | Fact::Salvaged { .. } => None,
    })
}
