//! The storage interface of head office, independent of any particular database.

use async_trait::async_trait;
use ledger::{DayTotal, Entry, EntryHash, LaneId, Seq, StoreId};
use model::BusinessDay;
use serde::{Deserialize, Serialize};
use wire::{
    HoldReturnRequest, HoldReturnResponse, HqAck, HqBatch, HqPublication, HqPublishRequest,
    HqReceipt, HqReservationRequest, HqReservationResponse, PackedEntries,
};

use crate::{HqError, as_hex};

/// The maximum number of entries in one page of a lane's journal.
pub const PAGE_ENTRIES_MAX: usize = 1_000;

/// The size at which a page for a lane to download is cut, in bytes before compression.
const PACKED_PAGE_BYTES_MAX: usize = 1024 * 1024;

/// Head office's storage. It is currently implemented on embedded SQLite and is designed to allow a
/// PostgreSQL backend.
#[async_trait]
pub trait HqStore: Send + Sync + 'static {
    /// Atomically ingests a batch and returns the head of each of the store's journals. All entries up to
    /// those heads are durable.
    ///
    /// Entries that would leave a gap in their journal are ignored. `now_ms` is head office's wall-clock time
    /// in Unix milliseconds.
    ///
    /// Fails with [`HqError::BadBatch`] if the entries cannot be unpacked.
    async fn ingest(&self, batch: HqBatch, now_ms: u64) -> Result<HqAck, HqError>;
    /// Returns every known store, sorted by id.
    async fn stores(&self) -> Result<Vec<StoreSummary>, HqError>;
    /// Returns totals ordered by store, day and lane.
    async fn totals(&self, filter: TotalsFilter) -> Result<Vec<TotalRow>, HqError>;
    /// Returns a lane's entries in order, starting at `from`. The page holds at most `limit` entries, capped
    /// at [`PAGE_ENTRIES_MAX`].
    ///
    /// Fails with [`HqError::UnknownStore`] or [`HqError::UnknownLane`] if either id is unknown.
    async fn lane_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        from: Seq,
        limit: usize,
    ) -> Result<EntryPage, HqError>;
    /// Like [`HqStore::lane_entries`], for the entries on the fork with the given [`ForkSummary::id`].
    async fn fork_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        fork: i64,
        from: Seq,
    ) -> Result<EntryPage, HqError>;
    /// Returns a compressed page of a journal for a lane to download. It is empty if head office has no
    /// entries from `from` on.
    async fn packed_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        from: Seq,
    ) -> Result<PackedEntries, HqError> {
        let page = match self.lane_entries(store, lane, from, PAGE_ENTRIES_MAX).await {
            Err(HqError::UnknownStore(_) | HqError::UnknownLane { .. }) => Vec::new(),
            page => page?.entries,
        };
        let mut bytes = 0;
        let page = page.iter().take_while(|entry| {
            let has_room = bytes < PACKED_PAGE_BYTES_MAX;
            bytes += entry.bytes.len();
            has_room
        });
        let entries: Vec<Entry> = page.map(|entry| entry.to_entry(lane)).collect();
        PackedEntries::pack(store, &entries).map_err(HqError::Unpackable)
    }
    /// Returns up to 1,000 quarantined entries, oldest first. If `store` is `None`, entries from all stores
    /// are included.
    async fn quarantined_entries(
        &self,
        store: Option<StoreId>,
    ) -> Result<Vec<QuarantinedEntry>, HqError>;
    /// Publishes reference data and returns the publication number once it is durable. `now_ms` is head
    /// office's wall-clock time in Unix milliseconds.
    ///
    /// The number is greater than all earlier numbers, including those that stores have reported as applied.
    /// This keeps numbers from being reused after head office is restored from a backup.
    ///
    /// Fails with [`HqError::BadPublication`] if no store could apply the publication.
    async fn publish(&self, publish: HqPublishRequest, now_ms: u64) -> Result<u64, HqError>;
    /// Returns the store's first publication with a number greater than `after`. Also records that the store
    /// has applied everything up to `after`.
    async fn next_publication(
        &self,
        store: StoreId,
        after: u64,
        now_ms: u64,
    ) -> Result<Option<HqPublication>, HqError>;
    /// Looks up a receipt by its barcode. The result includes the returns made in stores other than `store`.
    /// Returns `None` if no store has uploaded the receipt.
    async fn find_receipt(&self, store: StoreId, code: &str) -> Result<Option<HqReceipt>, HqError>;
    /// Places a hold on the items in a return, up to the quantities that are still returnable. Responds once
    /// the hold is durable. `now_ms` is head office's wall-clock time in Unix milliseconds.
    async fn hold_return(
        &self,
        store: StoreId,
        request: HoldReturnRequest,
        now_ms: u64,
    ) -> Result<HoldReturnResponse, HqError>;
    /// Handles a request about gift cards, points or coupons. Also returns the stores that now have transfers
    /// to process. `now_ms` is head office's wall-clock time in Unix milliseconds.
    async fn handle_reservations(
        &self,
        store: StoreId,
        request: HqReservationRequest,
        now_ms: u64,
    ) -> Result<(HqReservationResponse, Vec<StoreId>), HqError>;
    /// Handles a request to the store's witness. The returned record is durable.
    async fn witness(
        &self,
        store: StoreId,
        request: ledger::WitnessRequest,
    ) -> Result<ledger::WitnessRecord, HqError>;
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
    /// Every known store, sorted by id.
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
    /// When the store last sent a request, in Unix milliseconds on head office's clock. This is 0 if the
    /// store has never sent one.
    pub requested_ms: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreSummary {
    pub store: StoreId,
    pub name: String,
    /// The number of stored entries.
    pub entries: u64,
    /// The number of quarantined entries.
    pub quarantined: u64,
    /// When the store last uploaded a batch, in Unix milliseconds on head office's clock.
    pub last_seen_ms: u64,
    /// The store's lanes, in order of lane number.
    pub lanes: Vec<LaneSummary>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LaneSummary {
    pub lane: LaneId,
    /// The lane number, or 0 if the store has uploaded this lane's entries but not its details.
    pub number: u32,
    pub name: String,
    /// The number of stored entries. Their sequence numbers run from 1 to this value without gaps.
    pub entries: u64,
    /// The hash of the last stored entry.
    #[serde(with = "as_hex::hash")]
    pub hash: EntryHash,
    /// The other branches of the lane's journal. They are kept as evidence and are not in the totals.
    pub forks: Vec<ForkSummary>,
}

/// A branch of a journal that was written by a second machine with a copy of the lane's disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ForkSummary {
    pub id: i64,
    /// The first entry that differs from the main branch.
    pub from: Seq,
    pub entries: u64,
    pub sales: u64,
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
    /// The BLAKE3 hash of `bytes`, computed when the entry was ingested.
    #[serde(with = "as_hex::hash")]
    pub hash: EntryHash,
    #[serde(with = "as_hex")]
    pub bytes: Vec<u8>,
}

impl StoredEntry {
    /// Converts this to an [`Entry`] for `lane`, so that it can be verified or decoded.
    pub fn to_entry(&self, lane: LaneId) -> Entry {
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
    pub reason: String,
    /// Whether the entry is also stored in its lane's journal. This is true if the entry continues the hash
    /// chain and was quarantined only because of its content.
    pub stored: bool,
}
