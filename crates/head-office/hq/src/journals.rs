//! Queries on stores, their journals, their totals and their quarantined entries.
//!
//! Lists are read one store at a time along the primary key, so the cost of a page does not depend on how much
//! history precedes it.

use std::str::FromStr;

use ledger::{DayFigures, DayTotal, Entry, EntryHash, LaneId, LaneSignature, Seq, StoreId};
use model::BusinessDay;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use wire::PackedEntries;

use crate::ingest::StoredFork;
use crate::segments::Branch;
use crate::sql::{Cbor, Tx, params, sql_row};
use crate::{HeadOffice, HqError, Paged, Result, bail, page_limit};

/// The maximum number of entries in one page of a lane's journal.
pub const PAGE_ENTRIES_MAX: usize = 1_000;
/// The size at which a page of entries is cut, in bytes before compression.
const PAGE_BYTES_MAX: usize = 1024 * 1024;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StoreSummary {
    pub store: StoreId,
    pub name: String,
    /// The store's region, which is empty if it has none.
    pub region: String,
    /// Whether the store has been revoked. Its journals are kept.
    pub is_revoked: bool,
    /// The number of stored entries.
    pub entries: u64,
    /// The number of quarantined entries.
    pub quarantined: u64,
    /// When the store last uploaded a batch, in Unix milliseconds on head office's clock.
    pub last_seen_ms: u64,
    /// The store's lanes, in order of lane number.
    pub lanes: Vec<LaneSummary>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LaneSummary {
    pub lane: LaneId,
    /// The lane number, or 0 if the store has uploaded this lane's entries but not its details.
    pub number: u32,
    pub name: String,
    /// The number of stored entries. Their sequence numbers run from 1 to this value without gaps.
    pub entries: u64,
    /// The hash of the last stored entry.
    #[serde(with = "HexHash")]
    #[schemars(with = "String")]
    pub hash: EntryHash,
    /// The other branches of the lane's journal. They are kept as evidence and are not in the totals.
    pub forks: Vec<ForkSummary>,
}

/// A branch of a journal that was written by a second machine with a copy of the lane's disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ForkSummary {
    pub id: i64,
    /// The first entry that differs from the main branch.
    pub from: Seq,
    pub entries: u64,
    pub sales: u64,
}

/// A lane's sales totals for one business day.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TotalRow {
    pub store: StoreId,
    pub day: BusinessDay,
    pub lane: LaneId,
    pub lane_number: u32,
    #[serde(flatten)]
    pub total: DayFigures,
}

/// Serializes an entry hash as hexadecimal text.
#[derive(Serialize, Deserialize)]
#[serde(remote = "EntryHash")]
struct HexHash(#[serde(with = "hex")] [u8; 32]);

/// A journal entry exactly as the store uploaded it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StoredEntry {
    pub seq: Seq,
    /// The BLAKE3 hash of `bytes`.
    #[serde(with = "HexHash")]
    #[schemars(with = "String")]
    pub hash: EntryHash,
    #[serde(with = "hex")]
    #[schemars(with = "String")]
    pub bytes: Vec<u8>,
    /// The lane's Ed25519 signature of its journal up to this entry. Most entries have none, because a later
    /// signature covers them.
    #[serde(default, with = "hex", skip_serializing_if = "Vec::is_empty")]
    #[schemars(with = "String")]
    pub signature: Vec<u8>,
}

impl StoredEntry {
    /// Converts this to an [`Entry`] for `lane`, so that it can be verified or decoded.
    pub fn to_entry(&self, lane: LaneId) -> Entry {
        Entry {
            lane,
            seq: self.seq,
            bytes: self.bytes.clone(),
            signature: self.signature[..].try_into().ok().map(LaneSignature),
        }
    }
}

/// A page of a lane's journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct EntryPage {
    pub entries: Vec<StoredEntry>,
    /// The first sequence number of the next page, or `None` if this is the last page.
    pub next: Option<Seq>,
}

/// An entry that needs manual review.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct QuarantinedEntry {
    pub store: StoreId,
    pub lane: LaneId,
    pub seq: Seq,
    #[serde(with = "HexHash")]
    #[schemars(with = "String")]
    pub hash: EntryHash,
    pub reason: String,
    /// Whether the entry is also stored in its lane's journal. This is true if the entry continues the hash
    /// chain and was quarantined only because of its content.
    pub stored: bool,
}

sql_row!(QuarantinedEntry {
    store,
    lane,
    seq,
    hash,
    reason,
    stored
});

/// Selects a page of a list that is ordered by store.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoreListing {
    pub store: Option<StoreId>,
    pub region: Option<String>,
    /// The [`Paged::next`] of the previous page.
    pub after: Option<String>,
    pub limit: Option<usize>,
}

impl StoreListing {
    /// Selects the rows of one store, or of all stores.
    pub(crate) fn of(store: Option<StoreId>) -> StoreListing {
        StoreListing {
            store,
            ..StoreListing::default()
        }
    }

    /// Returns a field of the cursor, or `None` on the first page.
    fn cursor<T: FromStr>(&self, field: usize) -> Result<Option<T>> {
        let Some(after) = &self.after else {
            return Ok(None);
        };
        match after.split('.').nth(field).map(str::parse) {
            Some(Ok(value)) => Ok(Some(value)),
            _ => bail!(
                Invalid,
                "the cursor is not valid: pass the `next` value of the previous page"
            ),
        }
    }

    /// Collects up to `limit` rows from the selected stores. `read` is given a store, whether the cursor is in
    /// that store, and the number of rows still wanted.
    fn collect<T>(
        &self,
        tx: &Tx<'_>,
        limit: usize,
        mut read: impl FnMut(StoreId, bool, usize) -> Result<Vec<T>>,
    ) -> Result<Vec<T>> {
        let cursor: Option<StoreId> = self.cursor(0)?;
        let first = cursor.max(self.store).unwrap_or(StoreId([0; 16]));
        let last = self.store.unwrap_or(StoreId([u8::MAX; 16]));
        let stores = tx.fetch(
            "SELECT store FROM store
             WHERE store >= $1 AND store <= $2 AND (CAST($3 AS TEXT) IS NULL OR region = $3)
             ORDER BY store",
            params![first, last, self.region],
        )?;
        let mut rows = Vec::new();
        for store in stores {
            if rows.len() >= limit {
                break;
            }
            rows.extend(read(store, Some(store) == cursor, limit - rows.len())?);
        }
        Ok(rows)
    }
}

impl HeadOffice {
    /// Returns every enrolled store, sorted by id.
    pub async fn stores(&self) -> Result<Vec<StoreSummary>> {
        self.read(|tx| stores(tx, &StoreListing::default(), usize::MAX))
            .await
    }

    /// Returns a page of [`HeadOffice::stores`].
    pub async fn stores_page(&self, listing: StoreListing) -> Result<Paged<StoreSummary>> {
        let limit = page_limit(listing.limit);
        let rows = self.read(move |tx| stores(tx, &listing, limit + 1)).await?;
        Ok(Paged::from_rows(rows, limit, |last| last.store))
    }

    /// Returns totals ordered by store, day and lane id.
    pub async fn totals(&self, store: Option<StoreId>) -> Result<Vec<TotalRow>> {
        let listing = StoreListing::of(store);
        self.read(move |tx| totals(tx, &listing, None, None, usize::MAX))
            .await
    }

    /// Returns a page of [`HeadOffice::totals`] for the days from `from` through `to`.
    pub async fn totals_page(
        &self,
        listing: StoreListing,
        from: Option<BusinessDay>,
        to: Option<BusinessDay>,
    ) -> Result<Paged<TotalRow>> {
        let limit = page_limit(listing.limit);
        let rows = self
            .read(move |tx| totals(tx, &listing, from, to, limit + 1))
            .await?;
        let cursor = |last: &TotalRow| format!("{}.{}.{}", last.store, last.day, last.lane);
        Ok(Paged::from_rows(rows, limit, cursor))
    }

    /// Returns the quarantined entries of one store or of all stores, ordered by store, lane and number.
    pub async fn quarantined_entries(
        &self,
        store: Option<StoreId>,
    ) -> Result<Vec<QuarantinedEntry>> {
        self.read(move |tx| quarantined(tx, &StoreListing::of(store), usize::MAX))
            .await
    }

    /// Returns a page of [`HeadOffice::quarantined_entries`].
    pub async fn quarantine_page(&self, listing: StoreListing) -> Result<Paged<QuarantinedEntry>> {
        let limit = page_limit(listing.limit);
        let rows = self
            .read(move |tx| quarantined(tx, &listing, limit + 1))
            .await?;
        Ok(Paged::from_rows(rows, limit, |last| {
            format!("{}.{}.{}.{}", last.store, last.lane, last.seq, last.hash)
        }))
    }

    /// Returns a lane's entries in order, starting at `from`. The page holds at most `limit` entries, capped
    /// at [`PAGE_ENTRIES_MAX`].
    ///
    /// Fails with [`HqError::UnknownStore`] or [`HqError::UnknownLane`] if either id is unknown.
    pub async fn lane_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        from: Seq,
        limit: usize,
    ) -> Result<EntryPage> {
        self.fork_entries(store, lane, 0, from, limit).await
    }

    /// Like [`HeadOffice::lane_entries`], for the fork with the given [`ForkSummary::id`]. Fork 0 is the main
    /// branch.
    pub async fn fork_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        fork: i64,
        from: Seq,
        limit: usize,
    ) -> Result<EntryPage> {
        let branch = Branch::main(store, lane).fork(fork);
        self.read(move |tx| entry_page(tx, branch, from, limit))
            .await
    }

    /// Returns a compressed page of a journal for a lane to download, which ends at a signed entry. It is
    /// empty if head office has no entries from `from` on. Fork 0 is the main branch.
    pub async fn packed_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        fork: i64,
        from: Seq,
    ) -> Result<PackedEntries> {
        self.read(move |tx| {
            let branch = Branch::main(store, lane).fork(fork);
            let read = |from| branch.read(tx, from, PAGE_ENTRIES_MAX, PAGE_BYTES_MAX);
            let mut page = ledger::end_at_signature(read(from)?, read)?;
            ledger::thin_signatures(&mut page);
            PackedEntries::pack(store, &page).map_err(HqError::Unpackable)
        })
        .await
    }
}

/// Returns up to `limit` consecutive entries of a journal's main branch, starting at `from`. Stops early
/// only after 16 MiB.
pub(crate) fn entries(
    tx: &Tx<'_>,
    store: StoreId,
    lane: LaneId,
    from: Seq,
    limit: usize,
) -> Result<Vec<Entry>> {
    let read = Branch::main(store, lane).read(tx, from, limit, 16 * PAGE_BYTES_MAX)?;
    let numbered = read.into_iter().zip(from.max(1)..=Seq::MAX).take(limit);
    Ok(numbered
        .map_while(|(entry, seq)| (entry.seq == seq).then_some(entry))
        .collect())
}

pub(crate) fn entry_page(
    tx: &Tx<'_>,
    branch: Branch,
    from: Seq,
    limit: usize,
) -> Result<EntryPage> {
    let Branch { store, lane, id } = branch;
    crate::stock::region_of(tx, store)?.ok_or(HqError::UnknownStore(store))?;

    let select = "SELECT lane, number, name, next_seq, hash, forks FROM lane
                  WHERE store = $1 AND lane = $2";
    let summary = tx.fetch_opt(select, params![store, lane])?;
    let summary: LaneSummary = summary.ok_or(HqError::UnknownLane { store, lane })?;
    let next_seq = match summary.forks.iter().find(|fork| fork.id == id) {
        Some(fork) => fork.from + fork.entries,
        None if id == 0 => summary.entries + 1,
        None => bail!(NotFound, "lane {lane} has no fork {id}: check the id"),
    };

    let entries = branch.read(tx, from, limit.clamp(1, PAGE_ENTRIES_MAX), PAGE_BYTES_MAX)?;
    let next = entries.last().map(|last| last.seq + 1);
    let entries = entries.into_iter().map(|entry| StoredEntry {
        seq: entry.seq,
        hash: entry.hash(),
        signature: entry.signature.map_or_else(Vec::new, |it| it.0.to_vec()),
        bytes: entry.bytes,
    });

    Ok(EntryPage {
        entries: entries.collect(),
        next: next.filter(|next| *next < next_seq),
    })
}

sql_row!(LaneSummary {
    lane,
    number,
    name,
    entries: |next_seq: Seq| next_seq.saturating_sub(1),
    hash,
    forks: fork_summaries
});

fn fork_summaries(stored: Option<Cbor<Vec<StoredFork>>>) -> Vec<ForkSummary> {
    let forks = stored.iter().flat_map(|forks| &forks.0);
    forks.map(StoredFork::summary).collect()
}

pub(crate) fn stores(
    tx: &Tx<'_>,
    listing: &StoreListing,
    limit: usize,
) -> Result<Vec<StoreSummary>> {
    listing.collect(tx, limit, |store, is_at_cursor, _| {
        if is_at_cursor {
            return Ok(Vec::new());
        }
        let lanes: Vec<LaneSummary> = tx.fetch(
            "SELECT lane, number, name, next_seq, hash, forks FROM lane
             WHERE store = $1 ORDER BY number, lane",
            params![store],
        )?;
        let select = "SELECT name, region, revoked_ms, last_seen_ms,
                          (SELECT CAST(coalesce(sum(quarantined), 0) AS BIGINT)
                           FROM lane WHERE store = $1)
                      FROM store WHERE store = $1";
        let (name, region, is_revoked, last_seen_ms, quarantined) =
            tx.fetch_one(select, params![store])?;

        Ok(vec![StoreSummary {
            store,
            name,
            region,
            is_revoked,
            entries: lanes.iter().map(|lane| lane.entries).sum(),
            quarantined,
            last_seen_ms,
            lanes,
        }])
    })
}

pub(crate) fn totals(
    tx: &Tx<'_>,
    listing: &StoreListing,
    from: Option<BusinessDay>,
    to: Option<BusinessDay>,
    limit: usize,
) -> Result<Vec<TotalRow>> {
    if let Some((from, to)) = from.zip(to)
        && from > to
    {
        bail!(
            Invalid,
            "the date range ends on {to}, before it starts on {from}: swap the dates"
        );
    }

    let cursor = listing
        .cursor::<BusinessDay>(1)?
        .zip(listing.cursor::<LaneId>(2)?);
    // Days are compared as text, and every date sorts between these defaults.
    let text = |day: Option<BusinessDay>| day.map(|day| day.to_string());
    let from = text(from).unwrap_or_default();
    let to = text(to).unwrap_or("~".to_owned());

    listing.collect(tx, limit, |store, is_at_cursor, limit| {
        let after = if is_at_cursor { cursor } else { None };
        let after = after.map(|(day, lane)| (day.to_string(), lane.0.to_vec()));
        let (day, lane) = after.unwrap_or_default().max((from.clone(), Vec::new()));
        tx.query(
            "SELECT total.day, total.lane, lane.number, total.total
             FROM total JOIN lane ON lane.store = total.store AND lane.lane = total.lane
             WHERE total.store = $1 AND total.day >= $2 AND total.day <= $4
                 AND (total.day > $2 OR total.lane > $3)
             ORDER BY total.day, total.lane LIMIT $5",
            params![store, day, lane, to, limit],
            |(day, lane, lane_number, Cbor::<DayTotal>(total))| TotalRow {
                store,
                day,
                lane,
                lane_number,
                total: total.figures(),
            },
        )
    })
}

pub(crate) fn quarantined(
    tx: &Tx<'_>,
    listing: &StoreListing,
    limit: usize,
) -> Result<Vec<QuarantinedEntry>> {
    let lane = listing.cursor::<LaneId>(1)?;
    let seq = listing.cursor::<Seq>(2)?.unwrap_or(0);
    let hash = listing
        .cursor::<String>(3)?
        .and_then(|hash| hex::decode(hash).ok());
    // Without a valid hash, the page starts with the cursor's entry, so nothing is skipped.
    let hash = hash.unwrap_or_default();
    listing.collect(tx, limit, |store, is_at_cursor, limit| {
        let lane = match lane {
            Some(lane) if is_at_cursor => lane.0.to_vec(),
            _ => Vec::new(),
        };
        tx.fetch(
            "SELECT store, lane, seq, hash, reason,
                    CAST(CASE WHEN bytes IS NULL THEN 1 ELSE 0 END AS BIGINT)
             FROM quarantine WHERE store = $1 AND (lane, seq, hash) > ($2, $3, $4)
             ORDER BY lane, seq, hash LIMIT $5",
            params![store, lane, seq, hash, limit],
        )
    })
}
