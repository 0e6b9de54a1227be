//! What the store's log has to say before a lane works: that there is a store, and which epoch it is in.

use consensus::{Consensus, ConsensusError, Member};
use ledger::{Outcome, Proposal};
use providers::SharedNetwork;

use crate::cluster::propose::Proposer;
use crate::{Identity, LaneError, MANAGER_LIMIT, Recovering};

/// Writes the first entries of a new store's log. Repeated where it was interrupted.
pub async fn found(
    identity: &Identity,
    supports: u16,
    network: &SharedNetwork,
    consensus: &Consensus,
    proposer: &Proposer,
) -> Result<(), LaneError> {
    let me = member(identity, network);
    let peer = me.peer.clone();
    consensus.create(me).await?;
    let command = Proposal::CreateStore {
        store: identity.store,
        name: identity.store_name.clone(),
        lane: identity.lane,
        lane_name: identity.lane_name.clone(),
        peer,
        supports,
    };
    let outcome = proposer.propose(&command, MANAGER_LIMIT).await;
    outcome.map_err(|failure| ConsensusError::Other(failure.to_string()))?;
    Ok(())
}

/// This lane as the others are to know it.
pub fn member(identity: &Identity, network: &SharedNetwork) -> Member {
    Member {
        lane: identity.lane,
        peer: network.local_peer().0,
        name: identity.lane_name.clone(),
    }
}

/// Has the store's books begin the epoch into which this lane was recovered. Repeated where it was
/// interrupted.
pub async fn begin_epoch(
    identity: &Identity,
    recovering: Recovering,
    proposer: &Proposer,
) -> Result<(), LaneError> {
    let command = Proposal::Recover {
        epoch: identity.epoch,
        keeper: identity.lane,
        by: recovering.by,
        now_ms: recovering.at_ms,
    };
    let failed = |reason: String| LaneError::from(ConsensusError::Other(reason));
    match proposer.propose(&command, MANAGER_LIMIT).await {
        Ok(Outcome::Refused { reason }) => Err(failed(reason)),
        Ok(_) => Ok(()),
        Err(failure) => Err(failed(failure.to_string())),
    }
}
