//! Writes the rows for journal entries.
//!
//! Invariant: a journal's cursor moves in the same transaction as its rows, under a lock on the store. Each entry
//! therefore counts once, however often and by however many processes it is offered.

use std::collections::{BTreeMap, BTreeSet};

use ledger::{
    CountedReceipts, Entry, EntryBody, Fact, Head, LaneKeys, LaneVerifier, ReceiptHash,
    RecordChange,
};
use model::{LaneId, StoreId};

use crate::db::{Result, execute_each, insert, insert_distinct, key_text, query_each};
use crate::derive::{Derived, JournalState};
use crate::value::{Cbor, SqlValue};
use crate::{ReportCursor, ReportDb, SCHEMA, movements, params, rollup};

/// Decoded entries of one store. Decoding is slow, so it happens before the transaction begins.
pub struct ReportBatch {
    store: StoreId,
    /// An entry has no body if it is invalid. The ledger and head office quarantine such entries.
    entries: Vec<(Entry, Option<EntryBody>)>,
}

impl ReportBatch {
    /// The entries of each journal must be in order.
    pub fn new(keys: &LaneKeys, verifier: &dyn LaneVerifier, entries: Vec<Entry>) -> ReportBatch {
        let decode = |entry: Entry| {
            let body = entry.verified_body(keys, verifier).ok();
            (entry, body)
        };
        ReportBatch {
            store: keys.store,
            entries: entries.into_iter().map(decode).collect(),
        }
    }

    /// Adds the entries that continue their journals, and ignores the others. If a journal has changed to another
    /// branch, this deletes the store's reports instead and returns `false`. The caller then starts over.
    pub fn apply(&self, db: &dyn ReportDb) -> Result<bool> {
        ReportBatch::apply_all(&[self], db)
    }

    /// Like [`ReportBatch::apply`], for batches in the order of their stores, one for each. They share their statements.
    /// Returns `false` if any store must start over.
    pub fn apply_all(batches: &[&ReportBatch], db: &dyn ReportDb) -> Result<bool> {
        debug_assert!(
            batches.is_sorted_by(|one, next| one.store < next.store),
            "locks have one order"
        );
        let stores = || batches.iter().map(|batch| batch.store);
        lock(db, stores())?;

        let select =
            "SELECT store, lane, next_seq, hash, state FROM report_journal WHERE store = $1";
        let rows: Vec<(StoreId, LaneId, Head, Cbor<JournalState>)> =
            query_each(db, select, stores().map(|store| params![store]).collect())?;

        let mut journals = BTreeMap::<StoreId, Journals>::new();
        for (store, lane, head, Cbor(state)) in rows {
            journals
                .entry(store)
                .or_default()
                .insert(lane, (head, state));
        }

        let mut counted = load_counted(db, batches)?;
        let mut all = BTreeMap::new();
        for batch in batches {
            let store = batch.store;
            let mut derived = Derived {
                counted: counted.remove(&store).unwrap_or_default(),
                ..Derived::default()
            };

            if batch.derive(
                db,
                journals.remove(&store).unwrap_or_default(),
                &mut derived,
            )? {
                all.insert(store, derived);
            } else {
                clear(db, store)?;
            }
        }

        let is_complete = all.len() == batches.len();
        save(db, all).map(|()| is_complete)
    }

    /// Derives the rows for the entries that continue `journals`. Returns `false` if one of those has forked.
    fn derive(
        &self,
        db: &dyn ReportDb,
        mut journals: Journals,
        derived: &mut Derived,
    ) -> Result<bool> {
        let store = self.store;
        let mut moved = BTreeSet::new();

        for (entry, body) in &self.entries {
            let (head, state) = journals.entry(entry.lane).or_default();
            let is_next = entry.seq == head.next_seq;
            let is_forked = match body {
                _ if !is_next => entry.seq == head.next_seq - 1 && entry.hash() != head.hash,
                Some(body) => {
                    (body.store, body.lane, body.seq, body.prev)
                        != (store, entry.lane, entry.seq, head.hash)
                }
                None => entry.check_follows(store, head).is_err(),
            };
            if is_forked {
                return Ok(false);
            }

            if is_next {
                *head = entry.head();
                moved.insert(entry.lane);
                if let Some(body) = body {
                    derived.add(state, body, &assemble_parts(db, body)?);
                }
            }
        }

        derived.journals.extend(moved.iter().map(|lane| {
            let (head, state) = &journals[lane];
            params![
                store,
                lane,
                head.next_seq,
                head.hash,
                state.at_ms,
                Cbor(state)
            ]
        }));
        Ok(true)
    }
}

/// The part of each of a store's journals that the reports include.
type Journals = BTreeMap<LaneId, (Head, JournalState)>;

/// Loads the counted receipts that the batches may repeat.
fn load_counted(
    db: &dyn ReportDb,
    batches: &[&ReportBatch],
) -> Result<BTreeMap<StoreId, CountedReceipts>> {
    let mut counted = BTreeMap::<StoreId, CountedReceipts>::new();

    let select = "SELECT store, hash FROM report_receipt WHERE store = $1 AND is_salvaged = 1";
    let stores = batches.iter().map(|batch| params![batch.store]);
    for (store, hash) in query_each(db, select, stores.collect())? {
        let known = counted.entry(store).or_default();
        known.salvaged.insert(ReceiptHash(hash));
    }

    let numbers = batches.iter().flat_map(|batch| {
        batch.entries.iter().filter_map(|(_, body)| {
            let original = body.as_ref()?.salvaged_sale()?;
            Some(params![batch.store, key_text(&original.receipt()?.id)])
        })
    });
    let select = "SELECT store, hash FROM report_receipt WHERE store = $1 AND number = $2";
    for (store, hash) in query_each(db, select, numbers.collect())? {
        let known = counted.entry(store).or_default();
        known.journaled.insert(ReceiptHash(hash));
    }
    Ok(counted)
}

pub(crate) fn lock(db: &dyn ReportDb, stores: impl IntoIterator<Item = StoreId>) -> Result<()> {
    let keys = Vec::from_iter(stores.into_iter().map(|store| params![store]));
    insert(db, "report_lock", "ON CONFLICT DO NOTHING", keys.clone())?;
    db.run(
        "SELECT store FROM report_lock WHERE store = $1 FOR UPDATE",
        keys,
    )
    .map(drop)
}

/// Keeps the parts of a change set until its last entry, and then returns its changes if any concern stock.
fn assemble_parts(db: &dyn ReportDb, body: &EntryBody) -> Result<Vec<RecordChange>> {
    let store = body.store;
    let lane = body.lane;
    match &body.fact {
        Fact::ChangePart(bytes) => insert(
            db,
            "report_part",
            "",
            vec![params![store, lane, body.seq, bytes]],
        )?,
        Fact::LaneStarted { .. } => {
            db.run(
                "DELETE FROM report_part WHERE store = $1 AND lane = $2",
                vec![params![store, lane]],
            )?;
        }
        Fact::ChangeSet(set) => {
            let take = "DELETE FROM report_part WHERE store = $1 AND lane = $2 AND seq = $3 RETURNING bytes";
            let keys = set.parts.iter().map(|seq| params![store, lane, seq]);
            let parts: Vec<Vec<u8>> = query_each(db, take, keys.collect())?;
            if set.stock_import.is_some() {
                // The ledger raises an exception for parts that cannot be decoded.
                return Ok(cbor4ii::serde::from_slice(&parts.concat()).unwrap_or_default());
            }
        }
        _ => {}
    }
    Ok(Vec::new())
}

fn save(db: &dyn ReportDb, mut all: BTreeMap<StoreId, Derived>) -> Result<()> {
    movements::save(db, &mut all)?;

    let mut rollups = BTreeMap::new();
    let mut names = Vec::new();
    for (store, derived) in &mut all {
        rollups.insert(*store, std::mem::take(&mut derived.rollup));
        for ((kind, id), (at_ms, name)) in &derived.names {
            names.push(params![store, *kind as u8, id, at_ms, name]);
        }
    }

    let mut take = |rows: fn(&mut Derived) -> &mut Vec<Vec<SqlValue>>| {
        Vec::from_iter(all.values_mut().flat_map(|it| std::mem::take(rows(it))))
    };

    let moved = "ON CONFLICT (store, lane) DO UPDATE SET next_seq = excluded.next_seq,
                 hash = excluded.hash, at_ms = excluded.at_ms, state = excluded.state";
    insert_distinct(db, "report_journal", moved, take(|it| &mut it.journals))?;

    let latest =
        "ON CONFLICT (store, kind, id) DO UPDATE SET at_ms = excluded.at_ms, name = excluded.name
                  WHERE (excluded.at_ms, excluded.name) > (t.at_ms, t.name)";
    insert_distinct(db, "report_name", latest, names)?;
    insert(db, "report_receipt", "", take(|it| &mut it.receipts))?;
    insert(db, "report_balance", "", take(|it| &mut it.balances))?;

    insert(db, "report_close", "", take(|it| &mut it.closes))?;
    let mark =
        "UPDATE report_close SET is_replaced = 1 WHERE store = $1 AND substr(stamp, 13) = $2";
    execute_each(db, mark, take(|it| &mut it.recounted))?;

    insert(db, "report_change", "", take(|it| &mut it.changes))?;
    let mark =
        "UPDATE report_change SET is_unconfirmed = 1 WHERE store = $1 AND substr(stamp, 13) = $2";
    execute_each(db, mark, take(|it| &mut it.unconfirmed))?;

    let ended = "ON CONFLICT (store, lane, subject, from_ms) DO UPDATE
                 SET until_ms = excluded.until_ms, last_day = excluded.last_day";
    insert(db, "report_outage", ended, take(|it| &mut it.outages))?;

    // Other writers wait for the sums that all stores share, so those come last.
    rollup::save(db, rollups)
}

/// Returns how much of each journal the reports include. A journal that is absent starts at entry 1.
pub fn cursors(db: &dyn ReportDb, store: StoreId) -> Result<BTreeMap<LaneId, ReportCursor>> {
    let all = cursors_of_stores(db, &[store])?.into_iter();
    Ok(all.map(|((_, lane), cursor)| (lane, cursor)).collect())
}

/// Like [`cursors`], for several stores.
pub fn cursors_of_stores(
    db: &dyn ReportDb,
    stores: &[StoreId],
) -> Result<BTreeMap<(StoreId, LaneId), ReportCursor>> {
    let select = "SELECT store, lane, next_seq, hash, at_ms FROM report_journal WHERE store = $1";
    let keys = stores.iter().map(|store| params![store]);

    let rows = query_each(db, select, keys.collect())?.into_iter();
    Ok(rows
        .map(|(store, lane, cursor)| ((store, lane), cursor))
        .collect())
}

/// Returns the names of the tables that hold derived rows.
pub fn table_names() -> impl Iterator<Item = &'static str> {
    let names = SCHEMA
        .lines()
        .filter_map(|line| line.strip_prefix("CREATE TABLE ")?.strip_suffix(" ("));
    names.filter(|name| *name != "report_lock")
}

/// Deletes a store's reports and cursors, so that they are derived again.
pub fn clear(db: &dyn ReportDb, store: StoreId) -> Result<()> {
    lock(db, [store])?;
    for scope in rollup::summed_in(db, store)? {
        rollup::add_to_sums(db, store, &scope, -1)?;
    }

    for table in table_names() {
        db.run(
            &format!("DELETE FROM {table} WHERE store = $1"),
            vec![params![store]],
        )?;
    }
    Ok(())
}
