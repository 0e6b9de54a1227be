//! Writes the log entries that must exist before a lane can operate: the creation of the store and the start
//! of its epoch.

use consensus::{Consensus, ConsensusError, Member};
use ledger::{Outcome, Proposal};
use providers::SharedNetwork;

use crate::cluster::propose::Proposer;
use crate::{Identity, LaneError, MANAGER_TIMEOUT, PendingRecovery};

/// Writes the first entries of a new store's log. If this is interrupted, it runs again at the next start.
pub async fn create_store(
    identity: &Identity,
    supports: u16,
    network: &SharedNetwork,
    consensus: &Consensus,
    proposer: &Proposer,
) -> Result<(), LaneError> {
    let me = local_member(identity, network);
    let peer = me.peer.clone();
    consensus.create_group(me).await?;
    let command = Proposal::CreateStore {
        store: identity.store,
        name: identity.store_name.clone(),
        lane: identity.lane,
        lane_name: identity.lane_name.clone(),
        peer,
        supports,
    };
    let outcome = proposer.propose(&command, MANAGER_TIMEOUT).await;
    outcome.map_err(|failure| ConsensusError::Other(failure.to_string()))?;
    Ok(())
}

/// Returns this lane's Raft membership record.
pub fn local_member(identity: &Identity, network: &SharedNetwork) -> Member {
    Member {
        lane: identity.lane,
        peer: network.local_peer().0,
        name: identity.lane_name.clone(),
    }
}

/// Commits the start of the new epoch after a recovery on this lane. If this is interrupted, it runs again at
/// the next start.
pub async fn begin_epoch(
    identity: &Identity,
    recovering: PendingRecovery,
    proposer: &Proposer,
) -> Result<(), LaneError> {
    let command = Proposal::Recover {
        epoch: identity.epoch,
        survivor: identity.lane,
        by: recovering.by,
        now_ms: recovering.at_ms,
    };
    let failed = |reason: String| LaneError::from(ConsensusError::Other(reason));
    match proposer.propose(&command, MANAGER_TIMEOUT).await {
        Ok(Outcome::Refused { reason }) => Err(failed(reason)),
        Ok(_) => Ok(()),
        Err(failure) => Err(failed(failure.to_string())),
    }
}
