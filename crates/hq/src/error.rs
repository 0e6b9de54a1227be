//! Head office errors, with messages that say what to do.

use ledger::{LaneId, StoreId};
use storage::StorageError;

#[derive(Debug, thiserror::Error)]
pub enum HqError {
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// A malformed batch, which no correct store would send.
    #[error("the batch was rejected: {0}")]
    BadBatch(String),
    /// A publication that no store could apply.
    #[error("nothing was published: {0}")]
    BadPublication(String),
    #[error("head office cannot send the entries: {0}")]
    Unpackable(wire::WireError),
    #[error("head office has no store {0}: check the id")]
    UnknownStore(StoreId),
    #[error("store {store} has no lane {lane}: check the id")]
    UnknownLane { store: StoreId, lane: LaneId },
    #[error("head office is shutting down: try again in a moment")]
    Closed,
}
