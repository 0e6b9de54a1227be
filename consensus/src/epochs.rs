//! Epochs, which let one node continue the group without a quorum of the current voters.
//!
//! The founder of an epoch installs a snapshot of its own state in which it is the only voter. The snapshot's
//! term and log index are the epoch's base (see [`Epoch`]), which is beyond anything in earlier epochs. The
//! other nodes then catch up through an ordinary snapshot transfer, and lose the entries that the founder did
//! not have. No node restarts.
//!
//! Invariant: a node starts elections only while its log belongs to the newest epoch that it knows of. A node
//! that used a new term with an old log could depose the founder. Requests from earlier epochs are refused.
//! So are requests from a provisional epoch that lacks part of this node's history (see [`Lineage`]).

use std::collections::{BTreeMap, BTreeSet};

use ledger::{Epoch, Lineage};
use parking_lot::Mutex;
use storage::StateDb;

use crate::codec::decode;
use crate::node::other_error;
use crate::snapshots::MEMBERSHIP_KEY;
use crate::types::{LogId, StoredMembership, Vote};
use crate::{ConsensusError, Member, NodeId};

/// No real node has the id 0, so the founder still has to win an election.
pub fn first_vote(epoch: Epoch) -> Vote {
    Vote::new_committed(epoch.base(), 0)
}

pub fn first_membership(
    epoch: Epoch,
    founder: NodeId,
    members: BTreeMap<NodeId, Member>,
) -> (LogId, StoredMembership) {
    let id = LogId::new(first_vote(epoch).leader_id, epoch.base());
    let membership = openraft::Membership::new(vec![BTreeSet::from([founder])], members);
    (
        id,
        StoredMembership::new(Some(id), membership.expect("the founder is a member")),
    )
}

/// Decides whether a node may start elections.
#[derive(derive_more::Deref)]
pub struct ElectionGate(Mutex<GateState>);

pub struct GateState {
    /// The newest epoch that this node knows of.
    pub newest: Epoch,
    /// The lineage of `newest`.
    pub lineage: Lineage,
    /// The newest provisional epoch that this node has refused to join.
    pub outranked: Epoch,
    /// Whether the lane has allowed elections. See [`crate::ConsensusConfig::defer_elections`].
    pub is_allowed: bool,
    /// The last epoch in which a follower had committed entries that contradict this node's log.
    pub diverged: Option<Epoch>,
}

impl ElectionGate {
    /// `position` is the highest term or log index on this node's disk.
    pub fn new(config: &crate::ConsensusConfig, position: u64) -> ElectionGate {
        ElectionGate(Mutex::new(GateState {
            newest: config.newest_epoch.max(Epoch::of(position)),
            lineage: Lineage::default(),
            outranked: Epoch::FIRST,
            is_allowed: !config.defer_elections,
            diverged: None,
        }))
    }

    pub fn provisional_lineage(&self) -> Option<Lineage> {
        Some(self.lock().lineage.clone()).filter(Lineage::is_provisional)
    }

    /// Whether the log index or term `position` belongs to an epoch that has ended.
    pub fn is_superseded(&self, position: u64) -> bool {
        Epoch::of(position) < self.lock().newest
    }
}

impl GateState {
    pub fn may_elect(&self, applied: u64) -> bool {
        self.is_allowed && Epoch::of(applied) >= self.newest
    }
}

/// Returns the voters as of the last entry this lane applied. The set is empty if the lane has never been in
/// a group.
pub fn read_voters(state: &StateDb) -> Result<BTreeSet<NodeId>, ConsensusError> {
    let Some(bytes) = state.writer.read_private(MEMBERSHIP_KEY)? else {
        return Ok(BTreeSet::new());
    };
    let membership: StoredMembership = decode(&bytes).map_err(other_error)?;
    Ok(membership.voter_ids().collect())
}
