//! Declares openraft's type parameters, including the runtime.

use bytes::Bytes;
use ledger::LaneId;
use openraft::type_config::alias;
use serde::{Deserialize, Serialize};

use crate::runtime::LaneRuntime;

/// A node's id in the Raft group. It is stored in the node's log, so a lane that loses its log gets another one.
pub type NodeId = u64;

/// A node's identity, as stored in the group's membership.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    pub lane: LaneId,
    /// The lane's identity on the network, as text.
    pub peer: String,
    /// The lane's display name.
    pub name: String,
}

/// An encoded proposal, as a [block](wire::pack_block). It is opaque to this crate, and the applier decodes it as a
/// ledger command.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, derive_more::Display)]
#[display("{} bytes", _0.len())]
pub struct Payload(pub Bytes);

impl std::fmt::Debug for Payload {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        std::fmt::Display::fmt(self, f)
    }
}

/// The applier's response to a proposal. It is empty for entries that are not passed to the applier.
pub type ApplyResult = Vec<u8>;

openraft::declare_raft_types!(
    /// The type configuration for openraft.
    pub Types:
        D = Payload,
        R = ApplyResult,
        NodeId = NodeId,
        Node = Member,
        AsyncRuntime = LaneRuntime,
);

pub type LogEntry = alias::EntryOf<Types>;
pub type LogId = alias::LogIdOf<Types>;
pub type Vote = alias::VoteOf<Types>;
pub type StoredMembership = alias::StoredMembershipOf<Types>;
pub type SnapshotMeta = alias::SnapshotMetaOf<Types>;

pub type RaftSnapshot = alias::SnapshotOf<Types, storage::SnapshotFile>;
