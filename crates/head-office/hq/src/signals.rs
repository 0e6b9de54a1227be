//! Signals wake the long polls of stores, in every head office process.
//!
//! A signal is a counter that a transaction increments together with the change that it announces. Each
//! process polls the counters. A signal has no content, so waking a store unnecessarily is harmless.

use std::collections::BTreeMap;

use ledger::StoreId;

use crate::sql::{Tx, params};
use crate::{HeadOffice, Result};

/// The key of the counter that concerns every store. It is shorter than a store id.
const EVERY_STORE: &[u8] = b"*";

/// Wakes the long polls of `store` once the transaction commits.
pub(crate) fn raise(tx: &Tx<'_>, store: StoreId) -> Result<()> {
    increment(tx, &store.0)
}

/// Wakes the long polls of every store once the transaction commits. Ingest must not call this, because it
/// locks a row that all stores share.
pub(crate) fn raise_all(tx: &Tx<'_>) -> Result<()> {
    increment(tx, EVERY_STORE)
}

fn increment(tx: &Tx<'_>, key: &[u8]) -> Result<()> {
    let sql = "INSERT INTO signal (store, raised) VALUES ($1, 1)
               ON CONFLICT (store) DO UPDATE SET raised = signal.raised + 1";
    tx.execute(sql, params![key]).map(drop)
}

/// The counters that one process has seen.
#[derive(Debug, Default)]
pub struct SeenSignals {
    counters: BTreeMap<Vec<u8>, i64>,
}

/// The stores whose long polls should check for news.
#[derive(Debug, PartialEq, Eq)]
pub enum RaisedSignals {
    Stores(Vec<StoreId>),
    All,
}

impl HeadOffice {
    /// Returns the signals that were raised since the previous call with `seen`.
    pub async fn poll_signals(&self, seen: &mut SeenSignals) -> Result<RaisedSignals> {
        let seen_sum: i64 = seen.counters.values().sum();
        let read = move |tx: &Tx<'_>| {
            // Counters only grow, so an unchanged sum means that no counter has changed.
            let sql = "SELECT CAST(coalesce(sum(raised), 0) AS BIGINT) FROM signal";
            let sum: i64 = tx.fetch_one(sql, params![])?;
            if sum == seen_sum {
                return Ok(None);
            }
            let sql = "SELECT store, raised FROM signal";
            let rows: Vec<(Vec<u8>, i64)> = tx.fetch(sql, params![])?;
            Ok(Some(BTreeMap::from_iter(rows)))
        };
        let Some(counters) = self.read(read).await? else {
            return Ok(RaisedSignals::Stores(Vec::new()));
        };
        let before = std::mem::replace(&mut seen.counters, counters);
        let changed = (seen.counters.iter()).filter(|(key, now)| before.get(*key) != Some(now));
        let stores = changed.map(|(key, _)| key.as_slice().try_into().ok().map(StoreId));
        let stores: Option<Vec<StoreId>> = stores.collect();
        Ok(stores.map_or(RaisedSignals::All, RaisedSignals::Stores))
    }
}
