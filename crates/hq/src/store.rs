//! The storage interface of head office, independent of any particular database.

use async_trait::async_trait;
use ledger::{DayTotal, Entry, EntryHash, LaneId, Seq, StoreId};
use model::BusinessDay;
use serde::{Deserialize, Serialize};
use wire::{
    HoldReturn, HoldReturnResponse, HqAck, HqBatch, HqPublication, HqPublish, HqReceipt,
    HqReservationRequest, HqReservationResponse,
};

use crate::{HqError, as_hex};

/// The maximum number of entries in one page of a lane's journal.
pub const ENTRIES_PAGE_MAX: usize = 1_000;

/// Head office's storage. It is currently implemented on embedded SQLite and is designed to allow a
/// PostgreSQL backend.
#[async_trait]
pub trait HqStore: Send + Sync + 'static {
    /// Atomically ingests a batch and returns the cursor up to which the store's entries are durable. A batch
    /// that starts after a gap is ignored, and the current cursor is returned. `now_ms` is head office's
    /// wall-clock time in Unix milliseconds.
    ///
    /// Fails with [`HqError::BadBatch`] if the entries are not in order.
    async fn ingest(&self, batch: HqBatch, now_ms: u64) -> Result<HqAck, HqError>;
    /// Returns every known store, in order of id.
    async fn stores(&self) -> Result<Vec<StoreSummary>, HqError>;
    /// Returns totals ordered by store, day and lane.
    async fn totals(&self, filter: TotalsFilter) -> Result<Vec<TotalRow>, HqError>;
    /// Returns a lane's entries in order, starting at `from`. The page holds at most `limit` entries, capped
    /// at [`ENTRIES_PAGE_MAX`].
    ///
    /// Fails with [`HqError::UnknownStore`] or [`HqError::UnknownLane`] if either id is unknown.
    async fn lane_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        from: Seq,
        limit: usize,
    ) -> Result<EntryPage, HqError>;
    /// Returns up to 1,000 quarantined entries of one store or of all stores, oldest first.
    async fn quarantined(&self, store: Option<StoreId>) -> Result<Vec<QuarantinedEntry>, HqError>;
    /// Publishes reference data and returns its number once it is durable. The number is greater than any
    /// issued before and any that a store has reported applying, so numbers are not reused after a restore
    /// from a backup. `now_ms` is head office's wall-clock time in Unix milliseconds.
    ///
    /// Fails with [`HqError::BadPublication`] if no store could apply the publication.
    async fn publish(&self, publish: HqPublish, now_ms: u64) -> Result<u64, HqError>;
    /// Returns the first publication for a store after number `after`, and records that the store has applied
    /// everything up to `after`.
    async fn next_publication(
        &self,
        store: StoreId,
        after: u64,
        now_ms: u64,
    ) -> Result<Option<HqPublication>, HqError>;
    /// Looks up a receipt by its barcode, including the returns made in stores other than `store`. Returns
    /// `None` if no store has uploaded it.
    async fn receipt(&self, store: StoreId, code: &str) -> Result<Option<HqReceipt>, HqError>;
    /// Holds receipt lines for a return, limited to what is still returnable, and responds once the hold is
    /// durable. `now_ms` is head office's wall-clock time in Unix milliseconds.
    async fn hold_return(
        &self,
        store: StoreId,
        request: HoldReturn,
        now_ms: u64,
    ) -> Result<HoldReturnResponse, HqError>;
    /// Handles a request about gift cards, points or coupons. Also returns the stores that now have transfers
    /// to process. `now_ms` is head office's wall-clock time in Unix milliseconds.
    async fn reservations(
        &self,
        store: StoreId,
        request: HqReservationRequest,
        now_ms: u64,
    ) -> Result<(HqReservationResponse, Vec<StoreId>), HqError>;
    /// Like [`HqStore::next_publication`], but does not record the store's progress.
    async fn publication_after(
        &self,
        store: StoreId,
        after: u64,
    ) -> Result<Option<HqPublication>, HqError>;
    /// Returns the last [`PUBLICATIONS_LISTED_MAX`] publications, oldest first, and each store's progress.
    async fn publications(&self) -> Result<Publications, HqError>;
}

/// The maximum number of publications in one listing.
pub const PUBLICATIONS_LISTED_MAX: usize = 200;

/// The recent publications and each store's progress through them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Publications {
    pub publications: Vec<PublicationSummary>,
    /// Every known store, in order of id.
    pub stores: Vec<PublicationProgress>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublicationSummary {
    pub number: u64,
    pub author: String,
    /// The time of publication by head office's clock, in Unix milliseconds.
    pub published_ms: u64,
    pub records: u64,
    /// The target stores, or `None` for all stores.
    pub stores: Option<Vec<StoreId>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublicationProgress {
    pub store: StoreId,
    /// The store's name, which is empty until it has uploaded a batch.
    pub name: String,
    /// The number of the latest publication for this store.
    pub last: u64,
    /// The number of the last publication that the store has applied, or 0 if there is none.
    pub applied: u64,
    /// The time of the store's last request by head office's clock, in Unix milliseconds, or 0 if it has made
    /// none.
    pub requested_ms: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreSummary {
    pub store: StoreId,
    pub name: String,
    /// The global sequence number up to which head office has received all of the store's entries.
    pub cursor: u64,
    /// The number of stored entries.
    pub entries: u64,
    /// The number of quarantined entries.
    pub quarantined: u64,
    /// The time of the store's last upload by head office's clock, in Unix milliseconds.
    pub last_seen_ms: u64,
    /// The store's lanes, in order of lane number.
    pub lanes: Vec<LaneSummary>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LaneSummary {
    pub lane: LaneId,
    /// The lane number, or 0 if the store has sent only entries for this lane and never its details.
    pub number: u32,
    pub name: String,
    /// The number of stored entries. Their sequence numbers run from 1 to this value without gaps.
    pub entries: u64,
    /// The hash of the last stored entry.
    #[serde(with = "as_hex::hash")]
    pub hash: EntryHash,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TotalsFilter {
    pub store: Option<StoreId>,
    pub day: Option<BusinessDay>,
}

/// A lane's sales totals for one business day.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TotalRow {
    pub store: StoreId,
    pub day: BusinessDay,
    pub lane: LaneId,
    pub lane_number: u32,
    #[serde(flatten)]
    pub total: DayTotal,
}

/// A journal entry exactly as the store uploaded it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredEntry {
    pub seq: Seq,
    /// The entry's global sequence number when it was first ingested.
    pub global: u64,
    /// The BLAKE3 hash of `bytes`, computed when the entry was ingested.
    #[serde(with = "as_hex::hash")]
    pub hash: EntryHash,
    #[serde(with = "as_hex")]
    pub bytes: Vec<u8>,
}

impl StoredEntry {
    /// Converts this to an [`Entry`] of `lane`, so that it can be verified or decoded.
    pub fn entry(&self, lane: LaneId) -> Entry {
        Entry {
            lane,
            seq: self.seq,
            bytes: self.bytes.clone(),
        }
    }
}

/// A page of a lane's journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryPage {
    pub entries: Vec<StoredEntry>,
    /// The first sequence number of the next page, or `None` if this is the last page.
    pub next: Option<Seq>,
}

/// An entry that needs manual review.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuarantinedEntry {
    pub store: StoreId,
    pub lane: LaneId,
    pub seq: Seq,
    pub global: u64,
    pub reason: String,
    /// Whether the entry is also stored in its lane's journal. This is the case if it continues the hash
    /// chain and only its content is a problem.
    pub stored: bool,
}
