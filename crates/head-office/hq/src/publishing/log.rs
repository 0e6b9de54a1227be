//! The numbered list of publications.
//!
//! Invariant: publications are committed in the order of their numbers, because every writer holds the
//! [`PublicationLock`].

use std::collections::BTreeSet;

use admin::Permit;
use catalog::LayerWrite;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use wire::HqTopic;

use super::plan::{PublishedChange, headline};
use super::scopes::{PublishScope, ScopeStore, pack, unpack};
use super::slots::ScopedWrite;
use crate::sql::{Cbor, Tx, params};
use crate::{HqError, Result};

/// Why a publication was made.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum PublicationPurpose {
    /// It changes records.
    Change,
    /// It restores the values that an earlier publication replaced.
    Withdrawal { of: u64 },
    /// It sends current values to a store that changed its region, or that missed them because head office
    /// was restored from a backup. It also passes on a store's new rate for a tax that others have from it.
    CatchUp,
    /// It sends a store the items of a transfer or a return that only another store has.
    Arrival,
}

/// A publication, without its records.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PublicationSummary {
    pub number: u64,
    pub author: String,
    pub published_ms: u64,
    pub records: u64,
    pub scopes: Vec<PublishScope>,
    pub purpose: PublicationPurpose,
    pub is_withdrawn: bool,
    /// The stores' local time at which it starts, if it was scheduled.
    pub starts_at: Option<String>,
    /// The second person who approved it, if it needed one.
    pub approver: Option<String>,
    /// The permits that withdrawing it needs.
    pub permits: BTreeSet<Permit>,
}

impl PublicationSummary {
    pub(super) fn load(tx: &Tx<'_>, number: u64) -> Result<PublicationSummary> {
        let sql = "SELECT summary FROM publication WHERE number = $1";
        let found = tx.decode_opt(sql, params![number])?;
        found.ok_or_else(|| {
            HqError::NotFound(format!(
                "there is no publication {number}: see `lanemesh hq publications`"
            ))
        })
    }

    pub(super) fn writes(&self, tx: &Tx<'_>) -> Result<Vec<ScopedWrite>> {
        let sql = "SELECT writes FROM publication WHERE number = $1";
        unpack(tx.fetch_one(sql, params![self.number])?)
    }
}

/// The exclusive right to publish, until the transaction ends.
pub(super) struct PublicationLock<'a> {
    pub tx: &'a Tx<'a>,
    /// The last number that was issued.
    pub issued: u64,
    /// The highest number that must not be issued again.
    reserved: u64,
    /// The time of the last publication.
    last_ms: u64,
}

impl<'a> PublicationLock<'a> {
    pub fn acquire(tx: &'a Tx<'a>) -> Result<PublicationLock<'a>> {
        let (issued, reserved, last_ms) = tx.fetch_one(
            "INSERT INTO publication_counter (id, issued, reserved, last_ms) VALUES (0, 0, 0, 0)
             ON CONFLICT (id) DO UPDATE SET issued = publication_counter.issued
             RETURNING issued, reserved, last_ms",
            params![],
        )?;
        Ok(PublicationLock {
            tx,
            issued,
            reserved,
            last_ms,
        })
    }

    /// Makes sure that no number up to `number` is issued from now on.
    pub fn reserve(&mut self, number: u64) -> Result<()> {
        self.reserved = self.reserved.max(number);
        let sql =
            "UPDATE publication_counter SET issued = $1, reserved = $2, last_ms = $3 WHERE id = 0";
        let values = params![self.issued, self.reserved, self.last_ms];
        self.tx.run(sql, values)
    }

    /// Returns the number and the time of the next publication. Stores order writes by time, so it never decreases.
    pub fn stamp(&self, now_ms: u64) -> LayerWrite {
        LayerWrite {
            origin: self.issued.max(self.reserved) + 1,
            at_ms: self.last_ms.max(now_ms),
            ..LayerWrite::default()
        }
    }

    /// Describes the next publication.
    pub fn summary(
        &self,
        purpose: PublicationPurpose,
        author: &str,
        scopes: Vec<PublishScope>,
        now_ms: u64,
    ) -> PublicationSummary {
        let stamp = self.stamp(now_ms);
        PublicationSummary {
            number: stamp.origin,
            author: author.to_owned(),
            published_ms: stamp.at_ms,
            records: 0,
            scopes,
            purpose,
            is_withdrawn: false,
            starts_at: None,
            approver: None,
            permits: BTreeSet::new(),
        }
    }

    /// Stores the next publication, and tells its stores.
    pub fn append(
        &mut self,
        summary: &PublicationSummary,
        writes: &[ScopedWrite],
        changes: &[PublishedChange],
    ) -> Result<()> {
        let tx = self.tx;
        let number = summary.number;
        debug_assert!(number > self.issued, "a number is issued once");
        self.issued = number;
        self.last_ms = summary.published_ms;
        self.reserve(number)?;

        tx.execute(
            "INSERT INTO publication (number, summary, headline, writes, changes)
             VALUES ($1, $2, $3, $4, $5)",
            params![
                number,
                Cbor(summary),
                pack(&headline(changes))?,
                pack(&writes)?,
                pack(&changes)?
            ],
        )?;
        let scopes = summary.scopes.iter();
        tx.execute_each(
            "INSERT INTO publication_scope (scope, number, published_ms) VALUES ($1, $2, $3)",
            scopes.map(|it| params![it, number, summary.published_ms]),
        )?;

        match summary.scopes[..] {
            [PublishScope::Store(store)] => tx.signal(store, HqTopic::Publications),
            _ => tx.signal_all(HqTopic::Publications),
        }
    }

    /// Makes one store discard the `void` writes, and sends it those that stand for the same records.
    pub fn catch_up(
        &mut self,
        store: &ScopeStore,
        mut void: Vec<ScopedWrite>,
        author: &str,
        now_ms: u64,
    ) -> Result<Option<u64>> {
        let scope = PublishScope::Store(store.store);
        let mut summary = self.summary(
            PublicationPurpose::CatchUp,
            author,
            vec![scope.clone()],
            now_ms,
        );
        summary.records = BTreeSet::from_iter(void.iter().map(|it| &it.key)).len() as u64;
        if void.is_empty() {
            return Ok(None);
        }

        for write in &mut void {
            write.scope = scope.clone();
        }
        let writes = super::slots::restate(self.tx, void, &self.stamp(now_ms))?;
        self.append(&summary, &writes, &[])?;
        Ok(Some(summary.number))
    }
}

/// Returns the number and time of a store's first publication after number `after`.
pub(super) fn first_after(
    tx: &Tx<'_>,
    store: &ScopeStore,
    after: u64,
) -> Result<Option<(u64, u64)>> {
    // One statement sees one state. With a statement for each scope, a publication could be skipped.
    let [chain, region, own] = store.scopes();
    tx.fetch_opt(
        "SELECT number, published_ms FROM publication_scope
         WHERE scope IN ($1, $2, $3) AND number > $4 ORDER BY number LIMIT 1",
        params![chain, region, own, after],
    )
}

/// Returns the number of a store's latest publication, or 0 if there is none.
pub(super) fn latest_number(tx: &Tx<'_>, store: &ScopeStore) -> Result<u64> {
    let latest = tx.fetch_each::<u64>(
        "SELECT number FROM publication_scope WHERE scope = $1 ORDER BY number DESC LIMIT 1",
        store.scopes().map(|scope| params![scope]),
    )?;
    Ok(latest.into_iter().max().unwrap_or(0))
}
