//! Recovers a group that has permanently lost its majority, by continuing with a single node.
//!
//! The node's entire log is kept. Every entry in it becomes committed, whether or not the old group had
//! committed it. The log continues at the next index, so no index or node id is reused. The old and new
//! groups have different names, which keeps them from talking to each other.

use std::collections::{BTreeMap, BTreeSet};

use openraft::entry::RaftEntry;
use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::type_config::TypeConfigExt;
use openraft::vote::RaftLeaderIdExt;
use openraft::{Membership, RaftLogReader};
use storage::StateDb;

use crate::codec::decode;
use crate::log_store::LogStore;
use crate::snapshots::MEMBERSHIP_KEY;
use crate::types::{LogEntry, LogId, StoredMembership, Types, Vote};
use crate::{ConsensusError, Member, NodeId};

/// Returns the voters as of the last entry this lane applied. The set is empty if the lane has never been in
/// a group.
pub fn read_voters(state: &StateDb) -> Result<BTreeSet<NodeId>, ConsensusError> {
    let Some(bytes) = state.writer.read_private(MEMBERSHIP_KEY)? else {
        return Ok(BTreeSet::new());
    };
    let membership: StoredMembership =
        decode(&bytes).map_err(|error| ConsensusError::Other(error.to_string()))?;
    Ok(membership.voter_ids().collect())
}

/// Appends a membership entry that makes this node the only member. Call this before starting the node.
/// Calling it again is harmless as long as no other node has been added.
pub async fn force_single_member(
    log: &mut LogStore,
    me: NodeId,
    member: Member,
) -> Result<(), ConsensusError> {
    let failed = |error: std::io::Error| ConsensusError::Other(error.to_string());
    let vote = log.read_vote().await.map_err(failed)?;
    let last = log.get_log_state().await.map_err(failed)?.last_log_id;
    let voted = vote.map_or(0, |vote| vote.leader_id().term);
    let logged = last.map_or(0, |last| last.committed_leader_id().term);
    let term = voted.max(logged) + 1;
    let leader = openraft::impls::leader_id_adv::LeaderId::new_committed(term, me);
    let id = LogId::new(leader, last.map_or(0, |last| last.index() + 1));
    let membership = Membership::new(vec![BTreeSet::from([me])], BTreeMap::from([(me, member)]))
        .map_err(|error| ConsensusError::Other(error.to_string()))?;
    // Save the vote first, because the log's term must never be ahead of the vote.
    log.save_vote(&Vote::new(term, me)).await.map_err(failed)?;
    let (done, flushed) = Types::oneshot();
    let entry = LogEntry::new_membership(id, membership);
    let appended = log.append([entry], IOFlushed::signal(done));
    appended.await.map_err(failed)?;
    let flushed = flushed
        .await
        .map_err(|_| ConsensusError::Other("the log was closed".to_owned()))?;
    flushed.map_err(failed)
}
