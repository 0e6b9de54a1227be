//! The way to head office.

use async_trait::async_trait;
use ledger::StoreId;
use wire::{
    HoldReturn, HqAck, HqBatch, HqPublication, HqReceipt, HqRights, HqRightsRequest, ReturnHeld,
};

/// The way to head office: HTTP in a shop, a simulated WAN in the simulator.
#[async_trait]
pub trait HqLink: Send + Sync + 'static {
    /// Head office's time in milliseconds since 1970, if it can be had.
    async fn time_ms(&self) -> Option<u64> {
        None
    }

    /// Delivers a batch. Succeeds once head office holds it durably. After an error nobody knows
    /// whether it does; delivering the batch again is safe.
    async fn deliver(&self, batch: HqBatch) -> Result<HqAck, HqLinkError>;

    /// The first publication for this store behind number `after`, which says at the same time that
    /// the store has taken everything up to there. `None`: there is nothing new.
    async fn published(
        &self,
        store: StoreId,
        after: u64,
    ) -> Result<Option<HqPublication>, HqLinkError>;

    /// A receipt of any store by what its barcode says, with what of it came back in other stores than this one.
    /// `None`: no store has sent it.
    async fn receipt(&self, store: StoreId, code: &str) -> Result<Option<HqReceipt>, HqLinkError>;

    /// Has head office keep goods for a sale of this store that takes them back. After an error nobody knows
    /// whether it does; asking again is safe.
    async fn hold_return(
        &self,
        store: StoreId,
        keep: HoldReturn,
    ) -> Result<ReturnHeld, HqLinkError>;

    /// Asks about gift cards, points and coupons. An exchange may be kept open for seconds, until there is something
    /// to do.
    async fn rights(
        &self,
        store: StoreId,
        request: HqRightsRequest,
    ) -> Result<HqRights, HqLinkError>;
}

/// Why a batch was not acknowledged, or a question not answered, in words for a person at a lane.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HqLinkError {
    #[error("head office cannot be reached: {0}")]
    Unreachable(String),
    #[error("head office refused the store: {0}")]
    Refused(String),
}
