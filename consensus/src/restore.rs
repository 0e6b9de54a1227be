//! Prepares the files of a stopped node, so that it starts as the only member of a new epoch.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::BoxFuture;
use ledger::Epoch;
use openraft::Membership;
use openraft::storage::RaftLogStorage;
use providers::{SharedClock, SharedDisk};
use storage::{StateTransaction, StorageError, WriteRetry};

use crate::codec::encode;
use crate::log_store::LogStore;
use crate::snapshots::{APPLIED_KEY, EPOCH_PROPOSAL_KEY, MEMBERSHIP_KEY};
use crate::types::{LogId, StoredMembership, Vote};
use crate::{ConsensusError, Member};

/// No real node has the id 0, so the founder still has to win an election.
fn first_vote(epoch: Epoch) -> Vote {
    Vote::new_committed(epoch.base(), 0)
}

/// Marks a state as the start of `epoch`, whose only member has the epoch's base as its node id.
pub fn seed_state(
    state: &mut StateTransaction<'_>,
    epoch: Epoch,
    member: Member,
) -> Result<(), StorageError> {
    let node = epoch.base();
    let id = LogId::new(
        openraft::vote::RaftLeaderId::to_committed(&first_vote(epoch).leader_id),
        epoch.base(),
    );
    let membership = Membership::new(
        vec![BTreeSet::from([node])],
        BTreeMap::from([(node, member)]),
    );
    let membership = StoredMembership::new(Some(id), membership.expect("the voter is a member"));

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
        saved.map_err(|error| ConsensusError::Other(error.to_string()))
    })
}
