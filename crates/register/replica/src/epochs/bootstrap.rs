//! Writes the log entries that create a store.

use consensus::{Consensus, ConsensusError, Member};
use ledger::Proposal;
use providers::SharedNetwork;

use crate::base::error::LaneError;
use crate::base::identity::Identity;
use crate::base::timeouts::MANAGER_TIMEOUT;
use crate::services::propose::Proposer;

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
    match consensus.create_group(me).await {
        Err(ConsensusError::AlreadyCreated) => {}
        created => created?,
    }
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
