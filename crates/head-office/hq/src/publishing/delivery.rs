//! Answers a store's requests for publications.
//!
//! A store that has applied nothing, and enrolled after something was published, receives one snapshot of the
//! writes that stand. After that it receives each publication separately.

use std::collections::BTreeMap;

use catalog::SlotAction;
use ledger::StoreId;
use wire::{ChunkHash, HQ_CHUNK_RECORDS_MAX, HqChunk, HqChunkSource, HqManifest, HqTopic};

use super::log::{PublicationLock, PublicationSummary, first_after, latest_number};
use super::scopes::ScopeStore;
use super::slots::ScopedWrite;
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, HqError, Result, bail};

/// How many publications head office may have lost if its database was rolled back without `lanemesh hq
/// restore`. A store that claims to be further ahead is refused.
pub const PUBLICATIONS_LOST_MAX: u64 = 10_000;

/// Publications with more records are prepared once and cached.
const UNCACHED_RECORDS_MAX: u64 = 200;
/// The total size of the chunks that a manifest may contain.
const INLINE_BYTES_MAX: usize = 32 * 1024;
/// The uncompressed size at which a chunk ends even if its content marks no boundary.
const CHUNK_BYTES_MAX: usize = 1024 * 1024;
/// How long prepared publications stay in the cache.
const CACHE_MS: u64 = 7 * 24 * 3_600_000;

/// What head office knows about a store's position.
pub(super) struct StorePosition {
    pub applied: u64,
    offered: u64,
}

impl StorePosition {
    pub fn load(tx: &Tx<'_>, store: StoreId) -> Result<StorePosition> {
        let sql = "SELECT applied, offered FROM publication_progress WHERE store = $1";
        let (applied, offered) = tx.fetch_opt(sql, params![store])?.unwrap_or_default();
        Ok(StorePosition { applied, offered })
    }
}

impl HeadOffice {
    /// Returns a store's first publication after number `after`, and records that the store has applied that
    /// number. Does not wait.
    pub async fn next_publication(
        &self,
        store: StoreId,
        after: u64,
        now_ms: u64,
    ) -> Result<Option<HqManifest>> {
        let is_idle = self.read(move |tx| {
            let target = ScopeStore::load(tx, store)?;
            let position = StorePosition::load(tx, store)?;
            Ok(position.applied == after && first_after(tx, &target, after)?.is_none())
        });
        if is_idle.await? {
            return Ok(None);
        }
        self.write(move |tx| {
            let target = ScopeStore::load(tx, store)?;
            let StorePosition { applied, offered } = StorePosition::load(tx, store)?;
            if after < applied {
                // The request may come from a lane that is behind, so the others must report their position again.
                tx.signal(store, HqTopic::Publications)?;
            }
            if after > offered {
                reconcile(tx, &target, offered, after, now_ms)?;
            }
            let manifest = next_manifest(tx, &target, after, now_ms)?;
            // On PostgreSQL, a move to another region can commit in between. Its publication must not be
            // prepared for the old region.
            if ScopeStore::load(tx, store)?.region != target.region {
                bail!(Contended, "the store's region changed");
            }

            let offered = manifest.as_ref().map_or(after, |next| next.number);
            tx.run(
                "INSERT INTO publication_progress (store, applied, offered) VALUES ($1, $2, $3)
                 ON CONFLICT (store) DO UPDATE SET applied = excluded.applied,
                    offered = CASE WHEN excluded.offered > publication_progress.offered
                        THEN excluded.offered ELSE publication_progress.offered END",
                params![store, after, offered],
            )?;
            Ok(manifest)
        })
        .await
    }

    /// Returns a chunk that a recent manifest lists.
    pub async fn publication_chunk(&self, hash: ChunkHash) -> Result<HqChunk> {
        let sql = "SELECT body FROM publication_chunk WHERE hash = $1";
        let found = self.read(move |tx| tx.fetch_opt(sql, params![hash.0]));
        found.await?.map(HqChunk).ok_or_else(|| {
            HqError::NotFound(format!(
                "there is no chunk {hash}: request the publication again"
            ))
        })
    }
}

/// Handles a store that has applied number `after`, although head office remembers sending it only `offered`.
///
/// Either head office was restored from a backup, or the request is forged. Head office cannot tell which, so
/// its response is harmless in both cases: it skips a bounded range of numbers, and sends the store the
/// current values of whatever it has published under the numbers that the store has passed.
fn reconcile(tx: &Tx<'_>, store: &ScopeStore, offered: u64, after: u64, now_ms: u64) -> Result<()> {
    let mut lock = PublicationLock::acquire(tx)?;
    if after > lock.issued + PUBLICATIONS_LOST_MAX {
        bail!(
            Conflict,
            "head office has not issued publication {after}, so nothing was recorded: check that \
             the store is enrolled with the right head office"
        );
    }
    lock.reserve(after)?;
    let mut missed = Vec::new();
    let mut last = offered;
    while let Some((number, _)) = first_after(tx, store, last)?.filter(|next| next.0 <= after) {
        let summary = PublicationSummary::load(tx, number)?;
        missed.extend(writes_for(tx, store, &summary)?);
        last = number;
    }
    lock.catch_up(store, missed, "catch-up", now_ms).map(drop)
}

fn next_manifest(
    tx: &Tx<'_>,
    store: &ScopeStore,
    after: u64,
    now_ms: u64,
) -> Result<Option<HqManifest>> {
    let skips = failpoints::is("publication-skipped") && after % 3 == 2;
    let Some((mut number, published_ms)) = first_after(tx, store, after + u64::from(skips))? else {
        return Ok(None);
    };

    let is_snapshot = after == 0 && published_ms < store.enrolled_ms;
    if is_snapshot {
        // Nothing may be published between choosing the number and reading the records.
        PublicationLock::acquire(tx)?;
        number = latest_number(tx, store)?;
    }

    let summary = PublicationSummary::load(tx, number)?;
    let chunks = if is_snapshot {
        cached_chunks(tx, store, number, true, now_ms, || {
            let [chain, region, own] = store.scopes();
            tx.decode(
                "SELECT body FROM published_write WHERE scope IN ($1, $2, $3)
                 AND replaced_by = 0 ORDER BY number, place",
                params![chain, region, own],
            )
        })?
    } else if summary.is_withdrawn {
        Vec::new()
    } else if summary.records > UNCACHED_RECORDS_MAX {
        cached_chunks(tx, store, number, false, now_ms, || {
            writes_for(tx, store, &summary)
        })?
    } else {
        store_chunks(tx, writes_for(tx, store, &summary)?, now_ms)?
    };

    Ok(Some(HqManifest {
        number,
        author: summary.author.trim_start_matches("user:").to_owned(),
        at_ms: summary.published_ms,
        chunks,
    }))
}

/// Returns the writes of a publication that are for one store.
fn writes_for(
    tx: &Tx<'_>,
    store: &ScopeStore,
    summary: &PublicationSummary,
) -> Result<Vec<ScopedWrite>> {
    let scopes = store.scopes();
    let mut writes = summary.writes(tx)?;
    writes.retain(|it| scopes.contains(&it.scope));
    Ok(writes)
}

/// Returns the chunks of a publication or a snapshot, which are prepared once for all stores that inherit
/// the same records.
fn cached_chunks(
    tx: &Tx<'_>,
    store: &ScopeStore,
    number: u64,
    is_snapshot: bool,
    now_ms: u64,
    prepare: impl FnOnce() -> Result<Vec<ScopedWrite>>,
) -> Result<Vec<HqChunkSource>> {
    PublicationLock::acquire(tx)?;
    let audience = tx.fetch_each::<String>(
        "SELECT scope FROM published_write WHERE scope = $1 LIMIT 1",
        store.scopes().map(|scope| params![scope]),
    )?;
    let audience = audience.join("\n");

    let cached = tx.decode_opt(
        "SELECT chunks FROM publication_manifest
         WHERE number = $1 AND audience = $2 AND is_snapshot = $3",
        params![number, audience, is_snapshot],
    )?;
    if let Some(chunks) = cached {
        return Ok(chunks);
    }
    for sql in [
        "DELETE FROM publication_manifest WHERE used_ms < $1",
        "DELETE FROM publication_chunk WHERE used_ms < $1",
    ] {
        tx.execute(sql, params![now_ms.saturating_sub(CACHE_MS)])?;
    }
    let chunks = store_chunks(tx, prepare()?, now_ms)?;
    tx.execute(
        "INSERT INTO publication_manifest (number, audience, is_snapshot, chunks, used_ms)
         VALUES ($1, $2, $3, $4, $5)",
        params![number, audience, is_snapshot, Cbor(&chunks), now_ms],
    )?;
    Ok(chunks)
}

/// Splits records into chunks, and stores those that are not sent with the manifest.
fn store_chunks(
    tx: &Tx<'_>,
    mut writes: Vec<ScopedWrite>,
    now_ms: u64,
) -> Result<Vec<HqChunkSource>> {
    // A store applies resets first, and then the oldest writes. It cannot change a record before it exists.
    let mut created = BTreeMap::new();
    for it in &writes {
        if it.creates() {
            let first = created.entry(it.key.clone()).or_insert(u64::MAX);
            *first = it.write.origin.min(*first);
        }
    }
    writes.sort_by_cached_key(|it| {
        let is_early = created.get(&it.key) > Some(&it.write.origin);
        (
            it.write.action != SlotAction::Reset,
            it.key.0,
            is_early,
            it.write.clone(),
        )
    });

    let mut chunks = Vec::new();
    let mut records = Vec::new();
    let mut bytes = 0;
    let count = writes.len();
    for (it, place) in writes.into_iter().zip(1..) {
        bytes += wire::encode(&it.record).map_err(HqError::Unpackable)?.len();
        records.push((it.write, it.record));

        // One key in 2,048 ends a chunk, so catalogs that differ in a few records share most chunks.
        let [_, high, low, ..] = *blake3::hash(it.key.1.as_bytes()).as_bytes();
        let is_full = bytes >= CHUNK_BYTES_MAX || records.len() == HQ_CHUNK_RECORDS_MAX;
        if (high < 32 && low == 0) || is_full || place == count {
            chunks.push(HqChunk::pack(&records).map_err(HqError::Unpackable)?);
            records = Vec::new();
            bytes = 0;
        }
    }
    if chunks.iter().map(|chunk| chunk.0.len()).sum::<usize>() <= INLINE_BYTES_MAX {
        return Ok(chunks.into_iter().map(HqChunkSource::Inline).collect());
    }
    let rows = chunks.iter().map(|it| params![it.hash().0, now_ms, it.0]);
    tx.execute_each(
        "INSERT INTO publication_chunk (hash, used_ms, body) VALUES ($1, $2, $3)
         ON CONFLICT (hash) DO UPDATE SET used_ms = CASE
             WHEN excluded.used_ms > publication_chunk.used_ms
             THEN excluded.used_ms ELSE publication_chunk.used_ms END",
        rows,
    )?;
    let hashes = chunks.iter().map(HqChunk::hash);
    Ok(hashes.map(HqChunkSource::Stored).collect())
}
