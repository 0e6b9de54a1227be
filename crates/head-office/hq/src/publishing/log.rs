//! The numbered list of publications.
//!
//! Invariant: publications are committed in the order of their numbers, because every writer holds the
//! [`PublicationLock`].

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::patch::{Patches, overlay_all};
use super::state::{Buckets, PublishScope, TargetStore, pack, unpack};
use crate::sql::{Cbor, Tx, params};
use crate::{HqError, Result};

/// Why a publication was made.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum PublicationPurpose {
    /// It changes records.
    Change,
    /// It waits for its start time, and is then published again as the change numbered `started_as`.
    Scheduled {
        starts_ms: u64,
        started_as: Option<u64>,
    },
    /// It restores the values that an earlier publication replaced.
    Withdrawal { of: u64 },
    /// It follows a withdrawal, and restores values that the stores had chosen themselves.
    Restoration { of: u64 },
    /// It sends current values to a store that changed its region, or that missed them because head office
    /// was restored from a backup.
    CatchUp,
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
}

impl PublicationSummary {
    /// Describes a publication that has no number yet.
    pub(super) fn draft(
        purpose: PublicationPurpose,
        author: &str,
        scopes: &[PublishScope],
        published_ms: u64,
    ) -> PublicationSummary {
        PublicationSummary {
            number: 0,
            author: author.to_owned(),
            published_ms,
            records: 0,
            scopes: scopes.to_vec(),
            purpose,
            is_withdrawn: false,
        }
    }

    pub(super) fn load(tx: &Tx<'_>, number: u64) -> Result<PublicationSummary> {
        let sql = "SELECT summary FROM publication WHERE number = $1";
        let found = tx.query_opt(sql, params![number], |row| row.cbor(0))?;
        found.ok_or_else(|| {
            HqError::NotFound(format!(
                "there is no publication {number}: see `lanemesh hq publications`"
            ))
        })
    }

    pub(super) fn update(&self, tx: &Tx<'_>) -> Result<()> {
        let sql = "UPDATE publication SET summary = $2 WHERE number = $1";
        tx.execute(sql, params![self.number, Cbor(self)]).map(drop)
    }

    pub(super) fn changes(&self, tx: &Tx<'_>) -> Result<Patches> {
        let sql = "SELECT changes FROM publication WHERE number = $1";
        tx.query_one(sql, params![self.number], |row| unpack(row.get(0)?))
    }
}

/// The exclusive right to publish, until the transaction ends.
pub(super) struct PublicationLock<'a> {
    pub tx: &'a Tx<'a>,
    /// The last number that was issued.
    pub issued: u64,
    /// The highest number that must not be issued again.
    reserved: u64,
}

impl<'a> PublicationLock<'a> {
    pub fn acquire(tx: &'a Tx<'a>) -> Result<PublicationLock<'a>> {
        tx.execute(
            "INSERT INTO publication_counter (id, issued, reserved) VALUES (0, 0, 0)
             ON CONFLICT (id) DO UPDATE SET issued = publication_counter.issued",
            params![],
        )?;
        let sql = "SELECT issued, reserved FROM publication_counter WHERE id = 0";
        tx.query_one(sql, params![], |row| {
            Ok(PublicationLock {
                tx,
                issued: row.get(0)?,
                reserved: row.get(1)?,
            })
        })
    }

    /// Makes sure that no number up to `number` is issued from now on.
    pub fn reserve(&mut self, number: u64) -> Result<()> {
        self.reserved = self.reserved.max(number);
        let sql = "UPDATE publication_counter SET issued = $1, reserved = $2 WHERE id = 0";
        let values = params![self.issued, self.reserved];
        self.tx.execute(sql, values).map(drop)
    }

    /// Stores a publication and returns its number. Unless it is scheduled, its stores are told, and a change
    /// becomes part of its scopes' current records.
    pub fn append(&mut self, mut summary: PublicationSummary, mut changes: Patches) -> Result<u64> {
        let tx = self.tx;
        let number = self.issued.max(self.reserved) + 1;
        self.issued = number;
        self.reserve(number)?;
        summary.number = number;
        summary.records = changes.len() as u64;
        for patch in changes.values_mut() {
            patch.order.0 = number;
        }
        tx.execute(
            "INSERT INTO publication (number, summary, changes) VALUES ($1, $2, $3)",
            params![number, Cbor(&summary), pack(&changes)?],
        )?;
        if let PublicationPurpose::Scheduled { starts_ms, .. } = summary.purpose {
            let sql = "INSERT INTO publication_schedule (number, starts_ms) VALUES ($1, $2)";
            return tx.execute(sql, params![number, starts_ms]).map(|_| number);
        }
        let buckets = Buckets::of(&changes);
        for scope in &summary.scopes {
            if summary.purpose == PublicationPurpose::Change {
                let mut records = buckets.load(tx, scope)?;
                overlay_all(&mut records, &changes);
                buckets.save(tx, scope, &records)?;
            }
            tx.execute(
                "INSERT INTO publication_scope (scope, number, published_ms) VALUES ($1, $2, $3)",
                params![scope.to_string(), number, summary.published_ms],
            )?;
        }
        match summary.scopes[..] {
            [PublishScope::Store(store)] => crate::signals::raise(tx, store)?,
            _ => crate::signals::raise_all(tx)?,
        }
        Ok(number)
    }
}

/// Returns the number and time of a store's first publication after number `after`.
pub(super) fn first_after(
    tx: &Tx<'_>,
    store: &TargetStore,
    after: u64,
) -> Result<Option<(u64, u64)>> {
    // One statement sees one state. With a statement for each scope, a publication could be skipped.
    let [chain, region, own] = store.scopes().map(String::from);
    tx.fetch_opt(
        "SELECT number, published_ms FROM publication_scope
         WHERE scope IN ($1, $2, $3) AND number > $4 ORDER BY number LIMIT 1",
        params![chain, region, own, after],
    )
}

/// Returns the number of a store's latest publication, or 0 if there is none.
pub(super) fn latest_number(tx: &Tx<'_>, store: &TargetStore) -> Result<u64> {
    let latest = tx.query_each(
        "SELECT number FROM publication_scope WHERE scope = $1 ORDER BY number DESC LIMIT 1",
        Vec::from(store.scopes().map(|scope| params![scope.to_string()])),
        |row| row.get::<u64>(0),
    )?;
    Ok(latest.into_iter().max().unwrap_or(0))
}
