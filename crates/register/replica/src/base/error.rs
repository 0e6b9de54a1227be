//! The errors of opening and reading a replica.

use consensus::ConsensusError;
use ledger::TableError;
use providers::DiskError;
use storage::StorageError;

use crate::base::identity::IdentityError;

#[derive(Debug, thiserror::Error)]
pub enum LaneError {
    #[error(transparent)]
    Identity(#[from] IdentityError),
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error(transparent)]
    Consensus(#[from] ConsensusError),
    #[error("the journal of this lane cannot be read: {0}")]
    Entry(#[from] ledger::EntryError),
    #[error(transparent)]
    Table(#[from] TableError),
    #[error("this lane cannot keep its number, and continues as a new lane. Its sales are kept")]
    IdentityDoubted,
    #[error(
        "store.db and its snapshot are both damaged, and the store has no other lane. Its sales are \
         kept, and `lanemesh export` can read them. Run `lanemesh restore` with a new directory"
    )]
    StateLost,
    #[error(
        "this lane runs an older release than its store: it supports version {supports}, \
         but the store uses version {store}. Nothing was changed. Install the same release \
         as on the other lanes and start it again; its sales are kept"
    )]
    Outdated { supports: u16, store: u16 },
}

impl From<LaneError> for api::LaneProblem {
    fn from(error: LaneError) -> Self {
        Self::internal(error)
    }
}
