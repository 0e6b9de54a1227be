//! Routes for uploading and downloading journals, and for the lists that are derived from them.

use std::sync::Arc;
use std::time::{Duration, Instant};

use admin::Access;
use axum::Json;
use axum::extract::{Path, Query, State};
use axum::routing::{get, post};
use hq::{
    EntryPage, HqError, PAGE_ENTRIES_MAX, Paged, PreparedBatch, QuarantinedEntry, StoreListing,
    StoreSummary, TotalRow,
};
use ledger::{LaneId, Seq, StoreId};
use model::BusinessDay;
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::Deserialize;
use tokio::sync::Semaphore;
use wire::{HqAck, HqBatch, PackedEntries};

use super::{
    AppState, Caller, Cbor, CborResult, JsonResult, Problem, Routes, SignedRequest, decode_cbor,
    now_ms, parse_id,
};

/// How often small segments are merged.
const COMPACTION_INTERVAL: Duration = Duration::from_secs(60);
/// The pause after the reports have caught up with the journals.
const REPORTS_INTERVAL: Duration = Duration::from_secs(1);
/// The memory for batches that have been unpacked but not yet committed, in bytes before compression. The
/// limit on request bodies does not cover this, because a batch can expand a thousandfold.
const UNPACKED_BYTES_MAX: usize = 24 * 1024 * 1024;
/// The largest batch that is prepared without leaving the connection's thread, in bytes before compression.
const INLINE_BYTES_MAX: usize = 32 * 1024;
/// The memory that is reserved for a batch in addition to its entries.
const BATCH_OVERHEAD_BYTES: usize = 64 * 1024;
/// The number of uploads in progress above which head office is overloaded.
const UPLOADS_MAX: usize = 64;
/// The interval between a store's batches during overload.
const OVERLOAD_PAUSE_MS: u16 = 1_250;
/// How long overload lasts after the queue has shrunk. By then, the stores that paused have returned.
const OVERLOAD_DURATION: Duration = Duration::from_secs(3);
/// A step of the reports waits until no more than this many uploads are in progress.
const UPLOADS_BEFORE_REPORTS_MAX: usize = UPLOADS_MAX / 2;
/// The longest that a step waits, so that the reports advance under any load. A step covers many stores, so a short
/// wait would leave the reports much of the time that the uploads need.
const REPORT_DELAY_MAX: Duration = Duration::from_secs(10);
const REPORT_POLL_INTERVAL: Duration = Duration::from_millis(5);

static UNPACKED_BYTES: Semaphore = Semaphore::const_new(UNPACKED_BYTES_MAX);

/// Detects overload. Much of a small batch's cost is fixed, so fewer and larger batches carry more sales.
#[derive(Default)]
pub(super) struct UploadLoad {
    /// Each upload in progress holds a clone.
    ticket: Arc<()>,
    overloaded_at: Mutex<Option<Instant>>,
}

impl UploadLoad {
    fn is_overloaded(&self) -> bool {
        let mut overloaded_at = self.overloaded_at.lock();
        if Arc::strong_count(&self.ticket) > UPLOADS_MAX {
            *overloaded_at = Some(Instant::now());
        }
        overloaded_at.is_some_and(|at| at.elapsed() < OVERLOAD_DURATION)
    }

    /// Lets the uploads that queued up during the last step of the reports finish before the next one.
    async fn yield_to_uploads(&self) {
        let deadline = Instant::now() + REPORT_DELAY_MAX;
        while Arc::strong_count(&self.ticket) > UPLOADS_BEFORE_REPORTS_MAX
            && Instant::now() < deadline
        {
            tokio::time::sleep(REPORT_POLL_INTERVAL).await;
        }
    }
}

pub(crate) fn routes(routes: &mut Routes) {
    routes.lane("/v1/stores/{store}/batches", post(upload));
    routes.lane("/v1/stores/{store}/journals/{lane}/{from}", get(download));
    routes.get(
        "/v1/stores",
        Access::STORES,
        "Lists the stores, with the head of each lane's journal.",
        stores,
    );
    routes.get(
        "/v1/totals",
        Access::STORES,
        "Lists sales totals by store, business day and lane.",
        totals,
    );
    routes.get(
        "/v1/quarantine",
        Access::STORES,
        "Lists the entries that need review.",
        quarantine,
    );
    routes.get(
        "/v1/lanes/{lane}/entries",
        Access::JOURNALS,
        "Returns a page of a lane's journal, exactly as the store uploaded it.",
        entries,
    );
    routes.every("reports", REPORTS_INTERVAL, |state| async move {
        // Any start gives the same reports.
        let start = getrandom::u32().unwrap_or(0) as usize;
        state
            .hq
            .project_reports_paced(start, || state.upload_load.yield_to_uploads())
            .await
    });
    routes.every("compaction", COMPACTION_INTERVAL, |state| async move {
        state.hq.compact().await.map(drop)
    });
}

async fn upload(State(state): State<AppState>, request: SignedRequest) -> CborResult<HqAck> {
    let mut batch: HqBatch = decode_cbor(&request.body)?;
    if batch.store != request.store {
        return Err(Problem::bad_request(format!(
            "The batch belongs to store {}, not to store {}.",
            batch.store, request.store
        )));
    }
    // A lane cannot confirm a branch of its own journal, because it could be the clone.
    batch.committed.remove(&request.lane);

    let _ticket = state.upload_load.ticket.clone();
    let bytes = batch.entries.decompressed_len();
    let memory = UNPACKED_BYTES
        .acquire_many((bytes + BATCH_OVERHEAD_BYTES) as u32)
        .await
        .map_err(|_| HqError::Closed)?;
    let ingest = async move {
        let _held = (memory, request.turn);
        let keys = state.hq.journal_keys(&batch).await?;
        let batch = if bytes <= INLINE_BYTES_MAX {
            PreparedBatch::new(batch, &keys)?
        } else {
            let prepared = tokio::task::spawn_blocking(move || PreparedBatch::new(batch, &keys));
            prepared.await.map_err(|_| HqError::Closed)??
        };
        let count = batch.entry_count();
        let mut ack = state.hq.ingest_prepared(batch, now_ms()).await?;
        ack.pause_ms = state
            .upload_load
            .is_overloaded()
            .then_some(OVERLOAD_PAUSE_MS);
        state.metrics.entries.inc_by(count as u64);
        Ok::<_, HqError>(ack)
    };
    // The task keeps the memory and the turn even if the lane disconnects.
    let ack = tokio::spawn(ingest).await.map_err(|_| HqError::Closed)??;
    Ok(Cbor(ack))
}

#[derive(Deserialize)]
struct DownloadQuery {
    /// Selects a fork instead of the main branch.
    #[serde(default)]
    fork: i64,
}

async fn download(
    Path((_, lane, from)): Path<(String, String, Seq)>,
    Query(DownloadQuery { fork }): Query<DownloadQuery>,
    request: SignedRequest,
) -> CborResult<PackedEntries> {
    let page = request
        .hq
        .packed_entries(request.store, parse_id(&lane)?, fork, from);
    Ok(Cbor(page.await?))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ListQuery {
    /// Selects one store.
    store: Option<StoreId>,
    /// The `next` value of the previous page.
    after: Option<String>,
    limit: Option<usize>,
}

impl ListQuery {
    /// Restricts the query to the stores that the caller may see.
    async fn listing(self, caller: &Caller) -> Result<StoreListing, Problem> {
        if let Some(store) = self.store {
            caller.require_store(store).await?;
        }
        Ok(StoreListing {
            store: self.store,
            region: caller.region(),
            after: self.after,
            limit: self.limit,
        })
    }
}

async fn stores(caller: Caller, Query(query): Query<ListQuery>) -> JsonResult<Paged<StoreSummary>> {
    let listing = query.listing(&caller).await?;
    Ok(Json(caller.hq.stores_page(listing).await?))
}

async fn quarantine(
    caller: Caller,
    Query(query): Query<ListQuery>,
) -> JsonResult<Paged<QuarantinedEntry>> {
    let listing = query.listing(&caller).await?;
    Ok(Json(caller.hq.quarantine_page(listing).await?))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct TotalsQuery {
    /// Selects one store.
    store: Option<StoreId>,
    /// Selects one business day. It cannot be combined with `from` or `to`.
    day: Option<BusinessDay>,
    /// The first business day to include.
    from: Option<BusinessDay>,
    /// The last business day to include.
    to: Option<BusinessDay>,
    /// The `next` value of the previous page.
    after: Option<String>,
    limit: Option<usize>,
}

async fn totals(caller: Caller, Query(query): Query<TotalsQuery>) -> JsonResult<Paged<TotalRow>> {
    if query.day.is_some() && query.from.or(query.to).is_some() {
        let text = "Pass either `day` or a range with `from` and `to`, not both.";
        return Err(Problem::bad_request(text));
    }
    let list = ListQuery {
        store: query.store,
        after: query.after,
        limit: query.limit,
    };
    let listing = list.listing(&caller).await?;
    let from = query.day.or(query.from);
    let to = query.day.or(query.to);
    Ok(Json(caller.hq.totals_page(listing, from, to).await?))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct EntriesQuery {
    store: StoreId,
    /// The first sequence number to return.
    from: Option<Seq>,
    limit: Option<usize>,
    /// Selects a fork instead of the main branch.
    fork: Option<i64>,
}

async fn entries(
    caller: Caller,
    Path(lane): Path<LaneId>,
    Query(query): Query<EntriesQuery>,
) -> JsonResult<EntryPage> {
    caller.require_store(query.store).await?;
    let fork = query.fork.unwrap_or(0);
    let from = query.from.unwrap_or(1);
    let limit = query.limit.unwrap_or(PAGE_ENTRIES_MAX);
    let page = caller.hq.fork_entries(query.store, lane, fork, from, limit);
    Ok(Json(page.await?))
}
