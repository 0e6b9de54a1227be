//! Tentative state: the committed state plus the entries in local journals that the store has not applied
//! yet. Source: Terry et al., "Managing Update Conflicts in Bayou", SOSP 1995.
//!
//! Invariant: each pending entry is applied once, by the same rules that apply it to the committed state. The
//! resulting changes stay in memory and are never persisted.
//!
//! Pending entries never raise exceptions or change the cluster version. Only the committed log does that.
//! Reference data other than customers and stock is in a [`crate::TentativeBook`] instead.

use std::collections::BTreeMap;

use model::{BusinessDay, LaneId};

use crate::log::apply::Rules;
use crate::state::overlay::{ChangedRows, Overlay};
use crate::state::store::{
    ENTRY_COUNT_KEY, EXCEPTION_COUNT_KEY, LISTING_ROWS_MAX, STORE_KEY, decode, encode,
    parse_day_key,
};
use crate::{
    DayTotal, Entry, LaneRecord, LaneVerifier, Outcome, Result, Row, Seq, StoreView, Table, Tables,
};

/// Pending entries are numbered above this value, so they never collide with the global sequence numbers of
/// applied entries.
const TENTATIVE_SEQ_BASE: u64 = 1 << 62;

/// A source of journal entries that have not been applied yet.
pub trait Journals {
    fn entry(&self, lane: LaneId, seq: Seq) -> Result<Option<Entry>>;
}

/// The changes that pending entries make to the committed state.
#[derive(Clone, Debug, Default)]
pub struct TentativeState {
    rows: ChangedRows,
    /// The pending entries by tentative sequence number. Their bytes stay in the journals.
    entries: BTreeMap<u64, (LaneId, Seq)>,
    /// The next expected sequence number for each lane, or `None` if the local replica of its journal has forked
    /// from the store's copy. A lane that is not listed may still be admitted by its first entry.
    next: BTreeMap<LaneId, Option<Seq>>,
}

impl TentativeState {
    /// Creates a tentative state with no pending entries.
    pub fn new(applied: &dyn Tables) -> Result<TentativeState> {
        let mut state = TentativeState::default();
        let number = Some(encode(&TENTATIVE_SEQ_BASE));
        state
            .rows
            .set(Table::Meta, ENTRY_COUNT_KEY.to_vec(), number);
        // Copy the lane records, so that the chain heads do not move when the committed state advances.
        for (key, value) in applied.scan(Table::Lane, &[], LISTING_ROWS_MAX)? {
            let record: LaneRecord = decode(&value)?;
            state.next.insert(record.lane, Some(record.head.next_seq));
            state.rows.set(Table::Lane, key, Some(value));
        }
        Ok(state)
    }

    /// Returns the next expected sequence number for a lane, or `None` if the lane is excluded from this
    /// state.
    pub fn next(&self, lane: LaneId) -> Option<Seq> {
        self.next.get(&lane).copied().unwrap_or(Some(1))
    }

    /// Returns the number of entries applied to this state.
    pub fn entry_count(&self) -> u64 {
        self.entries.len() as u64
    }

    /// Stops accepting entries from a lane.
    pub fn exclude_lane(&mut self, lane: LaneId) {
        self.next.insert(lane, None);
    }

    /// Applies entries, which must be in journal order for each lane. If applying a lane's entries fails,
    /// none of them take effect.
    ///
    /// `applied` may have advanced since this state was created. Rows that this state has already changed do
    /// not pick up the newer changes in `applied`. However, those rows do reflect every entry passed to this
    /// method, even entries that have been committed in the meantime.
    pub fn apply(
        &mut self,
        applied: &dyn Tables,
        journals: &dyn Journals,
        verifier: &dyn LaneVerifier,
        entries: &[Entry],
    ) -> Result<()> {
        for entries in entries.chunk_by(|one, next| one.lane == next.lane) {
            let record = StoreView::new(applied).lane(entries[0].lane)?;
            let applied_next = record.map_or(0, |record| record.head.next_seq);
            let known = entries.partition_point(|entry| entry.seq < applied_next);
            let (known, pending) = entries.split_at(known);
            self.ingest(applied, journals, verifier, known, ApplyScope::OverlayOnly)?;
            self.ingest(applied, journals, verifier, pending, ApplyScope::All)?;
        }
        Ok(())
    }

    fn ingest(
        &mut self,
        applied: &dyn Tables,
        journals: &dyn Journals,
        verifier: &dyn LaneVerifier,
        entries: &[Entry],
        scope: ApplyScope,
    ) -> Result<()> {
        let Some(last) = entries.last() else {
            return Ok(());
        };
        debug_assert!(
            entries.iter().all(|entry| entry.lane == last.lane),
            "journals are ingested one at a time"
        );

        let seen = self.as_tables(applied, journals);
        let mut over = Overlay::new(&seen);
        let mut rules = Rules {
            tables: &mut over,
            index: 0,
            is_tentative: true,
            verifier: Some(verifier),
        };
        let outcome = rules.ingest(entries)?;

        for (table, key, value) in over.changed.into_rows() {
            match table {
                Table::Exception => {}
                Table::Meta if [EXCEPTION_COUNT_KEY, STORE_KEY].contains(&key.as_slice()) => {}
                Table::Entry => self.record_entry(&key, value.as_deref())?,
                _ if scope == ApplyScope::OverlayOnly
                    && self.rows.get_change(table, &key).is_none() => {}
                _ => self.rows.set(table, key, value),
            }
        }
        debug_assert!(
            self.rows.table_rows(Table::Exception).next().is_none(),
            "pending entries never raise exceptions"
        );
        debug_assert!(
            self.rows.get_change(Table::Meta, STORE_KEY).is_none(),
            "pending entries never change the cluster version"
        );

        let next = match outcome {
            Outcome::Ingested { next } => next.get(&last.lane).copied(),
            _ => None,
        };
        self.next
            .insert(last.lane, next.filter(|next| *next > last.seq));
        Ok(())
    }

    fn record_entry(&mut self, key: &[u8], value: Option<&[u8]>) -> Result<()> {
        if let Ok(number) = key.try_into().map(u64::from_be_bytes)
            && let Some(value) = value
        {
            let entry: Entry = decode(value)?;
            self.entries.insert(number, entry.id());
        }
        Ok(())
    }

    /// Returns a view of the tentative tables. Rows that no pending entry has changed are read from
    /// `applied`.
    pub fn as_tables<'a>(
        &'a self,
        applied: &'a dyn Tables,
        journals: &'a dyn Journals,
    ) -> TentativeTables<'a> {
        TentativeTables {
            applied,
            journals,
            state: self,
        }
    }
}

/// The rows that applying an entry may change.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ApplyScope {
    All,
    /// Only rows that the tentative state has already changed. The entry was committed after that state was
    /// created, so all other rows already reflect the entry.
    OverlayOnly,
}

/// A read-only view of the store's tables with the entries of a [`TentativeState`] applied.
pub struct TentativeTables<'a> {
    applied: &'a dyn Tables,
    journals: &'a dyn Journals,
    state: &'a TentativeState,
}

impl TentativeTables<'_> {
    /// Returns the number of uncommitted receipts. The `counts` predicate selects the lanes and business days
    /// to include.
    pub fn unreplicated_receipts(
        &self,
        counts: impl Fn(LaneId, &BusinessDay) -> bool,
    ) -> Result<u64> {
        let mut receipts: u64 = 0;
        for (key, total) in self.state.rows.table_rows(Table::Total) {
            let is_counted = parse_day_key(key).is_some_and(|(day, lane)| counts(lane, &day));
            if is_counted && let Some(total) = total {
                let total: DayTotal = decode(total)?;
                let applied: Option<DayTotal> =
                    StoreView::new(self.applied).row(Table::Total, key)?;
                let applied = applied.map_or(0, |applied| applied.receipts);
                receipts += total.receipts.saturating_sub(applied);
            }
        }
        Ok(receipts)
    }
}

impl Tables for TentativeTables<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.state.rows.get(self.applied, table, key)
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>> {
        if table != Table::Entry {
            return self.state.rows.scan(self.applied, table, from, limit);
        }

        let mut rows = self.applied.scan(table, from, limit)?;
        let first = <[u8; 8]>::try_from(from).map_or(TENTATIVE_SEQ_BASE, u64::from_be_bytes);
        let pending = self.state.entries.range(first..);
        for (number, (lane, seq)) in pending.take(limit.saturating_sub(rows.len())) {
            let entry = self.journals.entry(*lane, *seq)?;
            let entry = entry.as_ref().map(encode);
            rows.extend(entry.map(|entry| (number.to_be_bytes().to_vec(), entry)));
        }
        Ok(rows)
    }
}
