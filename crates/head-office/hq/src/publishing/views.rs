//! Reads what has been published, for the back office.

use std::collections::{BTreeMap, BTreeSet};

use catalog::Record;
use ledger::StoreId;

use super::delivery::changes_for;
use super::log::first_after;
use super::patch::{Patches, release_moved_codes};
use super::state::{Buckets, TargetStore, key_hash, lineage, unpack};
use super::{PublicationDraft, PublicationSummary, PublishScope, dated};
use crate::sql::{Tx, params};
use crate::{HeadOffice, Result};

/// The number of publications that one query reads.
const SCAN_ROWS: usize = 200;

/// A publication, with the draft that it came from if it was made in the back office.
#[derive(Clone, Debug)]
pub struct ListedPublication {
    pub summary: PublicationSummary,
    pub draft: Option<PublicationDraft>,
}

/// A publication that is waiting for its start time.
pub struct UpcomingPublication {
    pub summary: PublicationSummary,
    pub starts_ms: u64,
    pub records: Vec<Record>,
}

fn to_records(mut patches: Patches) -> Result<Vec<Record>> {
    release_moved_codes(&mut patches);
    let patches = patches.into_iter();
    patches
        .map(|(key, patch)| patch.into_record(key.0))
        .collect()
}

fn in_effect(mut patches: Patches) -> Result<Vec<Record>> {
    patches.retain(|_, patch| !dated::is_announced(patch));
    to_records(patches)
}

/// Returns the stores for which promotions have been published individually.
pub(crate) fn stores_with_promotions(tx: &Tx<'_>) -> Result<Vec<StoreId>> {
    let (key, _) = super::no_promotions()?;
    let sql = "SELECT scope, records FROM published_bucket WHERE bucket = $1";
    let stores = tx.query(sql, params![key_hash(&key)[0]], |row| {
        let Ok(PublishScope::Store(store)) = row.get::<String>(0)?.parse() else {
            return Ok(None);
        };
        let records = Patches::from_iter(unpack::<Vec<_>>(row.get(1)?)?);
        Ok(records.contains_key(&key).then_some(store))
    })?;
    Ok(stores.into_iter().flatten().collect())
}

impl HeadOffice {
    /// Returns a value that changes whenever something is published, scheduled or withdrawn.
    pub async fn publishing_version(&self) -> Result<[u64; 2]> {
        let sql = "SELECT (SELECT coalesce(max(issued), 0) FROM publication_counter),
                          (SELECT count(*) FROM publication_schedule)";
        self.read(move |tx| tx.query_one(sql, params![], |row| Ok([row.get(0)?, row.get(1)?])))
            .await
    }

    /// Returns the published records that apply throughout a scope, in the order in which to apply them.
    pub async fn published_records(&self, scope: PublishScope) -> Result<Vec<Record>> {
        self.read(move |tx| in_effect(Buckets::all().combine(tx, &lineage(tx, &scope)?)?))
            .await
    }

    /// Returns the records of each publication that a store will receive after number `after`.
    pub async fn pending_records(&self, store: StoreId, after: u64) -> Result<Vec<Vec<Record>>> {
        if after == 0 {
            return Ok(vec![
                self.published_records(PublishScope::Store(store)).await?,
            ]);
        }
        self.read(move |tx| {
            let store = TargetStore::load(tx, store)?;
            let mut last = after;
            let mut pending = Vec::new();
            while let Some((number, _)) = first_after(tx, &store, last)? {
                let summary = PublicationSummary::load(tx, number)?;
                if !summary.is_withdrawn {
                    pending.push(in_effect(changes_for(tx, &store, &summary)?)?);
                }
                last = number;
            }
            Ok(pending)
        })
        .await
    }

    /// Returns the publications that will start throughout a scope, earliest first.
    pub async fn upcoming_publications(
        &self,
        scope: PublishScope,
    ) -> Result<Vec<UpcomingPublication>> {
        self.read(move |tx| {
            let scopes = lineage(tx, &scope)?;
            let mut upcoming = Vec::new();
            let sql =
                "SELECT number, starts_ms FROM publication_schedule ORDER BY starts_ms, number";
            for (number, starts_ms) in tx.fetch(sql, params![])? {
                let summary = PublicationSummary::load(tx, number)?;
                if summary.scopes.iter().any(|scope| scopes.contains(scope)) {
                    let records = to_records(summary.changes(tx)?)?;
                    upcoming.push(UpcomingPublication {
                        summary,
                        starts_ms,
                        records,
                    });
                }
            }
            Ok(upcoming)
        })
        .await
    }

    pub async fn publication_records(&self, number: u64) -> Result<Vec<Record>> {
        self.read(move |tx| to_records(PublicationSummary::load(tx, number)?.changes(tx)?))
            .await
    }

    /// Returns up to `limit` publications for any of `scopes`, from number `last` downward.
    pub async fn latest_publications(
        &self,
        scopes: BTreeSet<PublishScope>,
        last: u64,
        limit: usize,
    ) -> Result<Vec<ListedPublication>> {
        self.read(move |tx| {
            let mut listed = Vec::new();
            let mut last = last;
            while listed.len() < limit {
                let page: Vec<PublicationSummary> = tx.query(
                    "SELECT summary FROM publication WHERE number <= $1 ORDER BY number DESC LIMIT $2",
                    params![last, SCAN_ROWS],
                    |row| row.cbor(0),
                )?;
                let Some(oldest) = page.last() else { break };
                last = oldest.number.saturating_sub(1);
                let is_wanted = |it: &PublicationSummary| it.scopes.iter().any(|it| scopes.contains(it));
                for summary in page.into_iter().filter(is_wanted).take(limit - listed.len()) {
                    let draft = PublicationDraft::of(tx, summary.number)?;
                    listed.push(ListedPublication { summary, draft });
                }
            }
            Ok(listed)
        })
        .await
    }

    /// Returns the last publication that each store has applied.
    pub async fn applied_publications(&self) -> Result<BTreeMap<StoreId, u64>> {
        let sql = "SELECT store, applied FROM publication_progress";
        let rows = self.read(move |tx| tx.fetch(sql, params![]));
        Ok(rows.await?.into_iter().collect())
    }
}
