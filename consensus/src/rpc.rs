//! The requests and responses that Raft nodes exchange.

use bytes::Bytes;
use openraft::raft::{
    AppendEntriesRequest, SnapshotResponse, StreamAppendError, StreamAppendResult,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use serde::{Deserialize, Serialize};
use storage::{ChunkRequest, SnapshotSeal};

use crate::NodeId;
use crate::snapshots::TransferProgress;
use crate::types::{LogId, Types, Vote};

#[derive(Serialize, Deserialize)]
pub struct Request {
    pub group: String,
    pub to: NodeId,
    /// Whether the sender is the leader and has recently heard from a quorum.
    pub leads_quorum: bool,
    /// The lineage of the sender's epoch, if it is provisional.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lineage: Option<ledger::Lineage>,
    pub ask: RaftRequest,
}

#[derive(Serialize, Deserialize)]
pub enum RaftRequest {
    Append(AppendEntriesRequest<Types>),
    /// The leader of this term asks how much of the log the receiver has.
    LogEnd {
        term: u64,
    },
    Vote(VoteRequest<Types>),
    PreVote(VoteRequest<Types>),
    TransferLeader(TransferLeaderRequest<Types>),
    SnapshotBegin(SnapshotSeal),
    SnapshotChunk {
        seal: SnapshotSeal,
        request: ChunkRequest,
        chunk: Bytes,
    },
    SnapshotEnd {
        seal: SnapshotSeal,
        vote: Vote,
    },
}

#[derive(Debug, Serialize, Deserialize)]
pub enum RaftResponse {
    Append(StreamAppendResult<Types>),
    LogEnd(FollowerLogEnd),
    Vote(VoteResponse<Types>),
    TransferLeader(TransferLeaderResponse<Types>),
    /// The receiver has committed entries that contradict the leader's log.
    Diverged,
    SnapshotProgress(TransferProgress),
    SnapshotInstalled(SnapshotResponse<Types>),
    /// The sender is not in this group, or this node cannot handle the request right now.
    Refused(String),
}

/// Where a follower's log ends. This is only a hint: the follower still checks the entry before each append.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct FollowerLogEnd {
    pub last: Option<LogId>,
    pub applied: Option<LogId>,
}

impl FollowerLogEnd {
    /// Whether the follower has this entry of the leader's log.
    pub fn includes(&self, id: &LogId) -> bool {
        let precedes = |end: &LogId| id.index() <= end.index();
        // Entries that are not applied yet may be left over from a deposed leader.
        let last = self.last.filter(|last| last.leader_id == id.leader_id);
        self.applied.iter().chain(&last).any(precedes)
    }
}

impl RaftRequest {
    /// Returns a term or a log index from the sender's epoch.
    pub fn position(&self) -> u64 {
        match self {
            RaftRequest::Append(append) => append.vote.leader_id.term,
            RaftRequest::Vote(vote) | RaftRequest::PreVote(vote) => vote.vote.leader_id.term,
            RaftRequest::TransferLeader(transfer) => transfer.from_leader().leader_id.term,
            RaftRequest::LogEnd { term } => *term,
            RaftRequest::SnapshotBegin(seal)
            | RaftRequest::SnapshotChunk { seal, .. }
            | RaftRequest::SnapshotEnd { seal, .. } => seal.applied_index,
        }
    }
}

impl RaftResponse {
    /// Returns the term that the receiver of this response may adopt.
    pub fn term(&self) -> Option<u64> {
        match self {
            RaftResponse::Append(Err(StreamAppendError::HigherVote(vote)))
            | RaftResponse::Vote(VoteResponse { vote, .. })
            | RaftResponse::SnapshotInstalled(SnapshotResponse { vote }) => {
                Some(vote.leader_id.term)
            }
            _ => None,
        }
    }
}
