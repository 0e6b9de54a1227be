//! The interface for communicating with head office.

use std::time::Duration;

use async_trait::async_trait;
use ledger::{Entry, LaneId, Revocation, Seq, StoreId};
use wire::{
    ChunkHash, HqAck, HqBatch, HqChunk, HqManifest, HqReceipt, HqReservationRequest,
    HqReservationResponse,
};

pub type LinkResult<T> = Result<T, HqLinkError>;

/// The part of an [`HqLink`] that the uploader and the downloader use.
#[async_trait]
pub trait SyncLink: Send + Sync + 'static {
    /// Delivers a batch and succeeds once head office has stored it durably. After an error the outcome is
    /// unknown, and it is safe to retry. The caller sets the timeout, which depends on the line.
    async fn deliver(&self, batch: HqBatch) -> LinkResult<HqAck>;

    /// Waits until head office has news for the store, or the poll's time is up. The caller sets the timeout.
    async fn poll(&self, store: StoreId, poll: wire::HqPoll) -> LinkResult<wire::HqPollResponse>;

    /// Fetches the first publication for this store after number `after`. This also tells head office that the store
    /// has applied all publications up to `after`.
    async fn next_publication(&self, store: StoreId, after: u64) -> LinkResult<Option<HqManifest>>;

    /// Fetches a chunk that a manifest lists. The caller must check its hash.
    async fn fetch_chunk(&self, store: StoreId, hash: ChunkHash) -> LinkResult<HqChunk>;
}

/// A connection to head office: HTTP in production, a simulated WAN in the simulator.
#[async_trait]
pub trait HqLink: SyncLink {
    /// Returns head office's time in Unix milliseconds, if it is available.
    async fn fetch_time_ms(&self) -> Option<u64> {
        None
    }

    /// Fetches a page of a journal's main branch, starting at entry `from`. The page is empty if head office
    /// has no such entry. The caller must check that the entries continue its own copy.
    async fn fetch_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        from: Seq,
    ) -> LinkResult<Vec<Entry>> {
        self.fetch_fork(store, lane, 0, from).await
    }

    /// Like [`HqLink::fetch_entries`], for the fork with this [`wire::HqFork::id`]. Fork 0 is the main branch.
    async fn fetch_fork(
        &self,
        store: StoreId,
        lane: LaneId,
        fork: i64,
        from: Seq,
    ) -> LinkResult<Vec<Entry>>;

    /// Looks up a receipt from any store by its barcode, including the returns made in other stores. Returns
    /// `None` if no store has uploaded it.
    async fn fetch_receipt(&self, store: StoreId, code: &str) -> LinkResult<Option<HqReceipt>>;

    /// Asks head office to trust this lane's key, because a trusted key has certified it. A link that signs no
    /// requests has nothing to do.
    async fn present_certificate(&self, _certificate: &ledger::Certificate) -> LinkResult<()> {
        Ok(())
    }

    /// Has head office forget a store that has redeemed a code only to see what the chain would change.
    async fn cancel_enrollment(&self, _store: StoreId) -> LinkResult<()> {
        Ok(())
    }

    /// Endorses the store's active lanes and reports its retired ones. Returns all of the store's
    /// revocations. After an error the outcome is unknown, and it is safe to retry.
    async fn report_lanes(
        &self,
        store: StoreId,
        lanes: wire::HqLaneKeys,
    ) -> LinkResult<Vec<Revocation>>;

    /// Returns the same revocations as [`HqLink::report_lanes`], but endorses none, so it also works for a lane whose own
    /// key is suspended. A link that does not sign its requests has no revocations.
    async fn lanes_to_retire(
        &self,
        _store: StoreId,
        _active: Vec<wire::HqLaneKey>,
    ) -> LinkResult<Vec<Revocation>> {
        Ok(Vec::new())
    }

    /// Sends the store's customers and totals, and fetches a page of the chain's. It is safe to retry.
    async fn sync_customers(
        &self,
        store: StoreId,
        request: wire::HqCustomerSync,
    ) -> LinkResult<wire::HqCustomerPage>;

    /// Fetches the latest purchases in other stores of the customer with these numbers.
    async fn customer_purchases(
        &self,
        store: StoreId,
        numbers: Vec<wire::CustomerId>,
    ) -> LinkResult<Vec<wire::HqPurchase>>;

    /// Reports the store's stock, or asks about other stores. After an error it is safe to retry.
    async fn request_stock(
        &self,
        store: StoreId,
        request: wire::HqStockRequest,
    ) -> LinkResult<wire::HqStockResponse>;

    /// Fetches photos, and gives head office those that it lacks. After an error it is safe to retry.
    async fn exchange_photos(
        &self,
        store: StoreId,
        request: wire::HqPhotoRequest,
    ) -> LinkResult<wire::HqPhotoResponse>;

    /// Sends a request to the store's witness. After an error the outcome is unknown, and it is safe to retry.
    async fn witness(
        &self,
        store: StoreId,
        request: ledger::WitnessRequest,
    ) -> LinkResult<ledger::WitnessRecord>;

    /// Sends a request about balances that move between stores.
    async fn request_reservations(
        &self,
        store: StoreId,
        request: HqReservationRequest,
    ) -> LinkResult<HqReservationResponse>;
}

/// A failed request to head office. The messages are suitable for display at a lane.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HqLinkError {
    #[error("head office cannot be reached: {0}")]
    Unreachable(String),
    #[error("head office refused the store: {0}")]
    Refused(String),
}

impl HqLinkError {
    pub fn timed_out(limit: Duration) -> HqLinkError {
        HqLinkError::Unreachable(format!("no response within {} s", limit.as_secs()))
    }
}
