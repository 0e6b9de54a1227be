//! Lists the stores, and finds the journal entries that hold each store's own reference data.

use catalog::{Record, Settings};
use ledger::{ChangeSource, Entry, Fact, LaneId, Seq, StoreId};

use crate::ingest::NewEntry;
use crate::segments::Branch;
use crate::sql::{Cbor, SqlRow, Tx, params};
use crate::{HeadOffice, PublishScope, Result};

/// The start of a [`Record::Promotions`] in CBOR. A part of a large change set cannot be decoded alone.
const PROMOTIONS_TAG: &[u8] = b"\x6aPromotions";

/// A store that has not been revoked.
#[derive(Clone, Debug)]
pub struct ScopeStore {
    pub store: StoreId,
    pub name: String,
    pub region: String,
    pub currency: String,
    pub time_zone: String,
    pub last_seen_ms: u64,
}

/// The position of a journal entry that changes reference data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ChangePosition {
    lane: LaneId,
    seq: Seq,
    /// Distinguishes the entry from one on another branch of a forked journal.
    at_ms: u64,
}

fn read_store(row: &SqlRow) -> Result<ScopeStore> {
    Ok(ScopeStore {
        store: row.get(0)?,
        name: row.get(1)?,
        region: row.get(2)?,
        currency: row.get(3)?,
        time_zone: row.get(4)?,
        last_seen_ms: row.get(5)?,
    })
}

/// Indexes new entries. Sales cost no statement.
pub(crate) fn record(tx: &Tx<'_>, store: StoreId, entries: &[NewEntry]) -> Result<()> {
    let mut positions = Vec::new();
    let mut settings = Vec::new();
    for NewEntry { lane, seq, body } in entries {
        let at_ms = body.hlc.wall_ms;
        let has_promotions = match &body.fact {
            Fact::ChangeSet(set) => {
                let mut records = set.changes.iter().map(|change| &change.record);
                if !set.is_scheduled() {
                    for record in records.clone() {
                        if let Record::Settings(new) = record {
                            settings.push(params![store, at_ms, Cbor(new)]);
                        }
                    }
                }
                set.source == ChangeSource::Store
                    && records.any(|record| matches!(record, Record::Promotions(_)))
            }
            Fact::ChangePart(bytes) => {
                let mut windows = bytes.windows(PROMOTIONS_TAG.len());
                windows.any(|window| window == PROMOTIONS_TAG)
            }
            Fact::ChangeSetDue { .. } => false,
            _ => continue,
        };
        positions.push(params![store, lane, seq, at_ms, has_promotions]);
    }
    tx.execute_each(
        "INSERT INTO change_entry (store, lane, seq, at_ms, has_promotions)
         VALUES ($1, $2, $3, $4, $5) ON CONFLICT DO NOTHING",
        positions,
    )?;
    tx.execute_each(
        "INSERT INTO store_settings (store, at_ms, settings) VALUES ($1, $2, $3)
         ON CONFLICT (store) DO UPDATE SET at_ms = excluded.at_ms, settings = excluded.settings
         WHERE excluded.at_ms >= store_settings.at_ms",
        settings,
    )
    .map(drop)
}

impl HeadOffice {
    /// Returns the stores in a scope, ordered by name.
    pub async fn stores_in(&self, scope: PublishScope) -> Result<Vec<ScopeStore>> {
        let read = self.read(move |tx| {
            let region = match &scope {
                PublishScope::Chain => None,
                PublishScope::Region(region) => Some(region),
                PublishScope::Store(store) => {
                    let sql = "SELECT store, name, region, currency, time_zone, last_seen_ms
                               FROM store WHERE store = $1 AND revoked_ms = 0";
                    return tx.query(sql, params![store], read_store);
                }
            };
            let sql = "SELECT store, name, region, currency, time_zone, last_seen_ms FROM store
                       WHERE revoked_ms = 0 AND (CAST($1 AS TEXT) IS NULL OR region = $1)";
            tx.query(sql, params![region], read_store)
        });
        let mut stores = read.await?;
        stores.sort_by(|one, other| (&one.name, one.store).cmp(&(&other.name, other.store)));
        Ok(stores)
    }

    /// Returns the latest settings that a store has journaled in a change set of one entry.
    pub async fn store_settings(&self, store: StoreId) -> Result<Option<Settings>> {
        let sql = "SELECT settings FROM store_settings WHERE store = $1";
        self.read(move |tx| tx.query_opt(sql, params![store], |row| row.cbor(0)))
            .await
    }

    /// Returns the stores that may have written promotions of their own.
    pub async fn stores_with_promotions(&self) -> Result<Vec<StoreId>> {
        let sql = "SELECT DISTINCT store FROM change_entry WHERE has_promotions = 1";
        self.read(move |tx| {
            let mut stores = tx.fetch(sql, params![])?;
            stores.extend(crate::publishing::stores_with_promotions(tx)?);
            Ok(stores)
        })
        .await
    }

    /// Lists the entries that change a store's reference data, in the order of each journal.
    pub async fn change_positions(&self, store: StoreId) -> Result<Vec<ChangePosition>> {
        let sql = "SELECT lane, seq, at_ms FROM change_entry WHERE store = $1 ORDER BY lane, seq";
        self.read(move |tx| {
            tx.query(sql, params![store], |row| {
                let lane = row.get(0)?;
                let seq = row.get(1)?;
                let at_ms = row.get(2)?;
                Ok(ChangePosition { lane, seq, at_ms })
            })
        })
        .await
    }

    /// Returns the entries at these positions. They are not redacted, so they contain PIN hashes.
    pub async fn change_entries(
        &self,
        store: StoreId,
        positions: Vec<ChangePosition>,
    ) -> Result<Vec<Entry>> {
        self.read(move |tx| {
            let mut entries = Vec::new();
            for run in positions.chunk_by(|a, b| a.lane == b.lane && a.seq + 1 == b.seq) {
                let journal = Branch::main(store, run[0].lane);
                entries.extend(journal.read(tx, run[0].seq, run.len(), usize::MAX)?);
            }
            Ok(entries)
        })
        .await
    }
}
