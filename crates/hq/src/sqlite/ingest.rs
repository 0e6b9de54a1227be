//! Ingests a batch. Each entry is stored in its journal or on a fork, quarantined, or skipped because it is a
//! duplicate or follows a gap.

use std::collections::{BTreeMap, BTreeSet, btree_map};

use ledger::{DayTotal, Entry, EntryHash, Fact, Head, Hlc, LaneId, Seq, StoreId};
use model::{BusinessDay, Event, Receipt, SaleEvent};
use rusqlite::{Connection, OptionalExtension, params};
use wire::{HQ_PROBES_MAX, Heads, HqAck, HqBatch, HqJournal, HqJournals, journals_digest};

use super::read::{day_total, hash_column};
use super::{forks, publish, receipts, reservations};
use crate::HqError;

/// The largest integer that SQLite can store.
pub const SQLITE_INT_MAX: u64 = i64::MAX as u64;

/// Checks a batch's limits and returns its entries. The journals are merged by timestamp, so that a return
/// follows the sale that it refers to.
pub fn unpack_batch(batch: &HqBatch) -> Result<Vec<Entry>, HqError> {
    if batch.probes.len().max(batch.committed.len()) > HQ_PROBES_MAX {
        let reason = format!("it asks about more than {HQ_PROBES_MAX} positions");
        return Err(HqError::BadBatch(reason));
    }
    let entries = batch.entries.unpack(batch.store);
    let entries = entries.map_err(|error| HqError::BadBatch(error.to_string()))?;
    // Use each lane's latest timestamp so far, so that a wrong timestamp cannot reorder a journal.
    let mut latest: BTreeMap<LaneId, Hlc> = BTreeMap::new();
    let mut timed = Vec::from_iter(entries.into_iter().map(|entry| {
        let time = latest.entry(entry.lane).or_default();
        *time = entry.timestamp().unwrap_or_default().max(*time);
        (*time, entry)
    }));
    timed.sort_by_key(|(time, _)| *time);
    Ok(timed.into_iter().map(|(_, entry)| entry).collect())
}

/// Ingests a batch with its unpacked entries. Must be called in a transaction.
pub fn ingest(
    connection: &Connection,
    batch: &HqBatch,
    entries: &[Entry],
    now_ms: u64,
) -> rusqlite::Result<HqAck> {
    let store = upsert_store(connection, batch, now_ms)?;
    let mut ingestion = Ingestion {
        connection,
        store,
        store_id: batch.store,
        lanes: BTreeMap::new(),
        totals: BTreeMap::new(),
        found: Heads::new(),
    };
    for lane in batch.roster.iter().flat_map(|roster| &roster.lanes) {
        ingestion.upsert_lane(lane.lane, lane.number, &lane.name)?;
    }
    for entry in entries {
        ingestion.ingest_entry(entry)?;
    }
    for (lane, head) in &batch.committed {
        ingestion.switch_branch(*lane, *head)?;
    }
    for (lane, head) in &batch.probes {
        if let Some(stored) = ingestion.stored_lane(*lane)? {
            ingestion.look_up(*lane, stored.row, *head)?;
        }
    }
    let found = std::mem::take(&mut ingestion.found);
    ingestion.finish()?;
    let journals = journals(connection, store)?;
    Ok(HqAck {
        journals: (batch.expected != Some(journals_digest(&journals))).then_some(journals),
        found,
        published: publish::latest_number(connection, batch.store)?,
    })
}

/// Records that a store has contacted head office, and returns the store's row id.
fn upsert_store(connection: &Connection, batch: &HqBatch, now_ms: u64) -> rusqlite::Result<i64> {
    let name = batch.roster.as_ref().map(|roster| &roster.store_name);
    connection
        .prepare_cached(
            "INSERT INTO store (store, name, last_seen_ms) VALUES (?1, coalesce(?2, ''), ?3)
             ON CONFLICT (store) DO UPDATE SET name = coalesce(?2, name), last_seen_ms = ?3
             RETURNING id",
        )?
        .query_row(
            params![batch.store.0, name, now_ms.min(SQLITE_INT_MAX)],
            |row| row.get(0),
        )
}

fn journals(connection: &Connection, store: i64) -> rusqlite::Result<HqJournals> {
    connection
        .prepare_cached(
            "SELECT lane, next_seq, hash, id FROM lane WHERE store = ?1 AND next_seq > 1",
        )?
        .query_map([store], |row| {
            let head = Head {
                next_seq: row.get(1)?,
                hash: hash_column(row, 2)?,
            };
            let forks = forks::positions(connection, row.get(3)?)?;
            Ok((LaneId(row.get(0)?), HqJournal { head, forks }))
        })?
        .collect()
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
    /// See [`HqAck::found`].
    found: Heads,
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

    fn ingest_entry(&mut self, entry: &Entry) -> rusqlite::Result<()> {
        let (connection, store) = (self.connection, self.store_id);
        let lane = self.lane(entry.lane)?;
        let (row, end) = (lane.row, lane.head);
        let error = match entry.check_follows(store, &end) {
            Ok(head) => {
                lane.head = head;
                if !failpoints::every(60, "hq-forgets-an-entry") {
                    self.insert_entry(row, entry, head.hash)?;
                }
                return self.apply_entry(row, entry);
            }
            Err(error) => error,
        };
        let head = Head {
            next_seq: entry.seq.saturating_add(1),
            hash: entry.hash(),
        };
        if self.look_up(entry.lane, row, head)? {
            if failpoints::is("hq-counts-twice") {
                return self.apply_entry(row, entry);
            }
            return Ok(());
        }
        // After a gap, the store resends the entry once it has seen the head.
        if forks::append(connection, store, row, entry)? || entry.seq > end.next_seq {
            return Ok(());
        }
        let reason = match entry.store_id() {
            Ok(id) if id == store && entry.seq < end.next_seq => {
                "a different entry with the same number is already stored".to_owned()
            }
            _ => error.to_string(),
        };
        self.quarantine(row, entry, &reason, false)
    }

    /// Returns whether any branch of a journal contains `head`. If so, records it for the response.
    fn look_up(&mut self, lane: LaneId, row: i64, head: Head) -> rusqlite::Result<bool> {
        let is_held = forks::main_position(self.connection, row, head.next_seq)? == Some(head)
            || forks::containing(self.connection, row, head)?.is_some();
        if is_held {
            let found = self.found.entry(lane).or_default();
            *found = std::cmp::max_by_key(*found, head, |head| head.next_seq);
        }
        Ok(is_held)
    }

    /// Makes the fork that contains `committed` the main branch, and keeps the old main branch as a fork.
    ///
    /// Returns and coupons on the old branch stay recorded, because those customers did get their money.
    fn switch_branch(&mut self, lane: LaneId, committed: Head) -> rusqlite::Result<()> {
        let (connection, store) = (self.connection, self.store_id);
        let row = self.lane(lane)?.row;
        let Some((fork, base)) = forks::candidate(connection, store, (lane, row), committed)?
        else {
            return Ok(());
        };
        tracing::warn!(
            "store {store} committed another branch of the journal of lane {lane}: switching to it"
        );
        let days = forks::displace(connection, (lane, row), base.next_seq)?;
        self.recount(lane, row, &days)?;
        self.lane(lane)?.head = base;
        let mut seq: Seq = base.next_seq;
        while let Some(entry) = forks::entry(connection, fork, lane, seq)? {
            self.ingest_entry(&entry)?;
            seq += 1;
        }
        forks::delete(connection, fork)
    }

    /// Recomputes a lane's totals for `days` from its main branch.
    fn recount(
        &mut self,
        lane: LaneId,
        row: i64,
        days: &BTreeSet<BusinessDay>,
    ) -> rusqlite::Result<()> {
        if days.is_empty() {
            return Ok(());
        }
        for day in days {
            self.totals.remove(&(row, *day));
            self.connection
                .prepare_cached("DELETE FROM total WHERE lane = ?1 AND day = ?2")?
                .execute(params![row, day.to_string()])?;
        }
        forks::for_each_entry(self.connection, (lane, row), 1, |entry| {
            if let Ok(Some(receipt)) = decode_receipt(entry)
                && days.contains(&receipt.day)
            {
                let zero = || DayTotal::zero(receipt.totals.total.currency());
                let total = self.totals.entry((row, receipt.day)).or_insert_with(zero);
                // A receipt that cannot be added was quarantined when it arrived.
                let _ = total.add_receipt(&receipt);
            }
            Ok(())
        })
    }

    fn insert_entry(&self, lane: i64, entry: &Entry, hash: EntryHash) -> rusqlite::Result<()> {
        self.connection
            .prepare_cached("INSERT INTO entry (lane, seq, hash, bytes) VALUES (?1, ?2, ?3, ?4)")?
            .execute(params![lane, entry.seq, hash.0, entry.bytes])?;
        Ok(())
    }

    fn apply_entry(&mut self, lane: i64, entry: &Entry) -> rusqlite::Result<()> {
        let event = match decode_event(entry) {
            Ok(Some(event)) => event,
            Ok(None) => return Ok(()),
            Err(reason) => return self.quarantine(lane, entry, &reason, true),
        };
        if let Some(cart) = receipts::ended_cart(&event) {
            receipts::release_holds(self.connection, self.store_id, cart)?;
        }
        let Event::Sale(SaleEvent::Completed { receipt, .. }) = event else {
            return Ok(());
        };
        let from = (self.store, self.store_id);
        receipts::index_receipt(self.connection, from, (lane, entry.seq), &receipt)?;
        let returned = receipts::detect_over_return(self.connection, self.store_id, &receipt)?;
        let coupon = reservations::record_receipt(self.connection, self.store_id, &receipt)?;
        let reasons = Vec::from_iter(returned.into_iter().chain(coupon));
        if !reasons.is_empty() {
            self.quarantine(lane, entry, &reasons.join("; "), true)?;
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
                self.quarantine(lane, entry, &reason, true)
            }
        }
    }

    fn quarantine(
        &self,
        lane: i64,
        entry: &Entry,
        reason: &str,
        stored: bool,
    ) -> rusqlite::Result<()> {
        tracing::warn!(
            "quarantined {:?} of store {}: {reason}",
            entry,
            self.store_id
        );
        self.connection
            .prepare_cached(
                "INSERT INTO quarantine (lane, seq, hash, reason, is_stored, bytes)
                 VALUES (?1, ?2, ?3, ?4, ?5, ?6)
                 ON CONFLICT (lane, seq, hash) DO NOTHING",
            )?
            .execute(params![
                lane,
                entry.seq.min(SQLITE_INT_MAX),
                entry.hash().0,
                reason,
                stored,
                entry.bytes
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
        | Fact::Decided(_)
        | Fact::Rejoined { .. }
        | Fact::StatusChanged { .. }
        | Fact::Audit { .. }
        | Fact::ChangePart(_)
        | Fact::ChangeSet(_)
        | Fact::ChangeSetDue { .. }
        | Fact::SellingResumed { .. }
        | Fact::SharesReturned { .. }
        | Fact::ClockCorrected { .. }
        | Fact::Salvaged { .. } => None,
    })
}
