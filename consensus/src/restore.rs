//! Prepares the files of a stopped node, so that it starts as the only member of a new epoch.

use futures::future::BoxFuture;
use ledger::Epoch;
use openraft::storage::RaftLogStorage;
use providers::{SharedClock, SharedDisk};
use storage::{StateTransaction, StorageError, WriteRetry};

use crate::codec::encode;
use crate::epochs::{first_membership, first_vote};
use crate::log_store::LogStore;
use crate::node::other_error;
use crate::snapshots::{APPLIED_KEY, EPOCH_PROPOSAL_KEY, MEMBERSHIP_KEY};
use crate::{ConsensusError, Member};

/// Marks a state as the start of `epoch`, whose only member has the epoch's base as its node id.
pub fn seed_state(
    state: &mut StateTransaction<'_>,
    epoch: Epoch,
    member: Member,
) -> Result<(), StorageError> {
    let node = epoch.base();
    let (id, membership) = first_membership(epoch, node, [(node, member)].into());

    state.set_private(APPLIED_KEY, &encode(&id))?;
    state.set_private(MEMBERSHIP_KEY, &encode(&membership))?;
    state.set_private(EPOCH_PROPOSAL_KEY, &[])?;
    state.set_applied_index(epoch.base())
}

/// Creates the log that goes with [`seed_state`]. The directory must have no log and no snapshot.
pub fn seed_log(
    disk: SharedDisk,
    clock: SharedClock,
    epoch: Epoch,
) -> BoxFuture<'static, Result<(), ConsensusError>> {
    Box::pin(async move {
        let free_space = WriteRetry::new(clock);
        free_space.give_up();
        let (mut log, _) = LogStore::open(disk, free_space)?;
        log.node_id(epoch.base()).await?;
        let saved = log.save_vote(&first_vote(epoch)).await;
        saved.map_err(other_error)
    })
}
