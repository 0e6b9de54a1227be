//! Messages between lanes. Requests and responses share a stream and are matched by id.

use std::collections::BTreeMap;

use ledger::{AppliedOrder, Certificate, Entry, Epoch, Head, Hlc, LaneId, Seq, SignedHead};
use model::{ApprovalRequest, Approver};
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use crate::{HqSyncReport, LaneVitals, WireError, decode, encode};

/// The head of each journal that a lane holds.
pub type Heads = BTreeMap<LaneId, Head>;

/// One frame of a stream: a request, or the response to the request with the same id.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Frame {
    Request { id: u64, request: LaneRequest },
    Response { id: u64, response: LaneResponse },
}

// These methods are not generic, so the serialization code for lane messages is compiled only in this crate.
impl Frame {
    pub fn encode(&self) -> Result<Vec<u8>, WireError> {
        encode(self)
    }

    pub fn decode(bytes: &[u8]) -> Result<Frame, WireError> {
        decode(bytes)
    }
}

/// Returns the id of a request frame, even if this release does not know the kind of request. This allows
/// replying with [`LaneResponse::Refused`] instead of letting the sender time out. Returns `None` for any
/// other frame.
pub fn peek_request_id(frame: &[u8]) -> Option<u64> {
    /// Decodes only the frame type and the id.
    #[derive(Deserialize)]
    enum FrameHeader {
        Request { id: u64 },
    }
    match decode(frame) {
        Ok(FrameHeader::Request { id }) => Some(id),
        Err(_) => None,
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum LaneRequest {
    /// A Raft request, opaque here.
    Raft(ByteBuf),
    /// Requests the heads of all journals that the peer holds.
    Heads,
    /// Asks for the lane's health. The response is [`LaneResponse::HqSyncNoted`].
    Vitals,
    /// Asks the peer to store replicas of these entries and to respond once they are durable.
    Replicate {
        entries: Vec<Entry>,
    },
    /// Asks the peer to keep these edits of the sender's open cart in memory. They continue what it has of that journal.
    Buffer {
        entries: Vec<Entry>,
    },
    /// Asks the leader to propose this signed ledger command. See [`ledger::SignedProposal`].
    Propose(ByteBuf),
    /// Exchanges the known addresses of lanes.
    Contacts {
        known: Vec<LaneContact>,
    },
    Join(JoinRequest),
    /// Proves the sender's membership to a lane that may not know it. The response is [`LaneResponse::Introduced`],
    /// or [`LaneResponse::JoinRefused`] if the sender or its sponsor has left the store.
    Introduce {
        /// The lane that created or restored the store has none.
        certificate: Option<Box<Certificate>>,
        addresses: Vec<String>,
    },
    /// Identifies the sender and asks whether it is still a member. This is the first request on every stream
    /// between members. If the sender has left the store, this is the only request
    /// that gets a response.
    Hello(Hello),
    /// Announces the sender's pending approval request. `None` withdraws it.
    RequestApproval(Option<Box<ApprovalRequest>>),
    /// Approves the request with this id. The sending lane has verified the approver's PIN.
    Approve {
        id: String,
        by: Approver,
    },
    /// Declines the request with this id. The sending lane has verified the approver's PIN.
    Decline {
        id: String,
        by: Approver,
    },
    /// Asks the peer to print a document.
    Print(ForwardedPrintJob),
    /// Requests the entries that the peer holds from `lane`'s journal, starting at `from`.
    Entries {
        lane: LaneId,
        from: Seq,
    },
    /// Requests the order in which the peer applied these entries and all later ones.
    AppliedOrder {
        from: BTreeMap<LaneId, Seq>,
    },
    /// Requests the sealed entries of `lane` from `first_seq` up to `end`.
    Segment {
        lane: LaneId,
        first_seq: Seq,
        end: Head,
    },
    /// Tells the peer what head office holds and whether the sender is syncing.
    HqSync(Box<HqSyncReport>),
    /// Asks the leader whether the sender, which has closed, no longer votes and can stop.
    ReleaseVote,
    Relay(Box<RelayedRequest>),
    /// Offers records of the customer directory.
    Customers(crate::CustomerOffer),
    /// A request about back office codes or certificates, opaque here.
    OfficeAccess(ByteBuf),
    /// A request about backups or their keys, opaque here.
    Backups(ByteBuf),
    /// Asks for up to [`crate::PHOTOS_PER_MESSAGE_MAX`] photos.
    Photos(Vec<catalog::PhotoDigest>),
    /// Requests a part of the flight recording, opaque here.
    Recording(ByteBuf),
}

/// A request that travels through other lanes, because its sender cannot reach its recipient directly.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RelayedRequest {
    pub lane: LaneId,
    /// Identifies the sender's process. See [`Hello::started`].
    pub started: Head,
    /// The peer ids of the sender and of each lane that has forwarded the request.
    pub path: Vec<String>,
    /// The recipient's peer id.
    pub to: String,
    /// How long the sender waits for the response.
    pub timeout_ms: u32,
    pub request: LaneRequest,
}

/// Identifies a lane's committed state, so that its peers can compare it with their own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StateDigest {
    /// The last applied log index.
    pub index: u64,
    /// The [fingerprint](ledger::StateHash::fingerprint) of the state hash at that index.
    pub hash: u64,
}

/// What a lane knows about the store's voters and about the routes to its members.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterReport {
    /// The newest epoch that the lane knows of.
    pub epoch: Epoch,
    /// The lane numbers of the voters, or `None` if the lane is part of a quorum.
    pub voters: Option<Vec<u32>>,
    /// The lineage of `epoch`.
    pub lineage: ledger::Lineage,
    /// The lineage of the epoch that the lane would start, or `None` if it may not start one without a manager.
    pub candidacy: Option<ledger::Lineage>,
    /// Whether the lane was off for longer than a night, and nobody has told it what happened in the meantime.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_away: bool,
    /// The members that the lane cannot reach directly, by peer id, each with the number of links on the
    /// shortest detour, or `None` if there is no detour.
    pub detours: BTreeMap<String, Option<u8>>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum LaneResponse {
    Raft(ByteBuf),
    Heads(Heads),
    /// The entries are durable. `next` holds the next expected sequence number for each lane in the request.
    Replicated {
        next: BTreeMap<LaneId, Seq>,
    },
    /// The entries are in memory. `next` is the next expected sequence number.
    Buffered {
        next: Seq,
    },
    /// The command was committed and applied with this outcome.
    Proposed(ByteBuf),
    /// The responder is not the leader. `leader` is the leader's peer id, if known.
    NotLeader {
        leader: Option<String>,
    },
    Contacts {
        known: Vec<LaneContact>,
    },
    Welcome(JoinWelcome),
    JoinRefused(JoinRefusal),
    /// The responder has accepted an introduction, and returns its own certificate if it has one.
    Introduced(Option<Box<Certificate>>),
    /// The request was not understood or cannot be handled right now.
    Refused {
        reason: String,
    },
    Hello(Box<HelloResponse>),
    /// The approval request is being displayed.
    ApprovalShown,
    /// The result of an approval. If the approved command was not executed, `refused` holds a message for the
    /// approver.
    Approved {
        refused: Option<String>,
    },
    /// The job was accepted and stays queued until it is printed. A duplicate of an earlier job gets the same
    /// response.
    PrintJobQueued,
    /// The order of the responder's state, which is applied up to the log index `index`.
    AppliedOrder {
        index: u64,
        order: AppliedOrder,
    },
    Entries(Vec<Entry>),
    Segment(crate::PackedEntries),
    /// The answer to [`LaneRequest::ReleaseVote`].
    Agreed(bool),
    /// The answer to [`LaneRequest::HqSync`], with the responder's health unless it is still starting.
    HqSyncNoted(Option<LaneVitals>),
    Customers(crate::CustomerOfferReply),
    OfficeAccess(ByteBuf),
    Backups(ByteBuf),
    /// Those of the requested photos that the responder has.
    Photos(Vec<catalog::PhotoFile>),
    Recording(ByteBuf),
}

/// A print job that one lane forwards to another because its own printer cannot print it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ForwardedPrintJob {
    pub from: LaneId,
    /// The job number on the originating lane.
    pub number: u64,
    /// The creation time, according to the originating lane's wall clock. Together with `number`, it uniquely
    /// identifies the job.
    pub created_at_ms: u64,
    pub title: String,
    /// The encoded document, which this crate does not interpret.
    pub document: ByteBuf,
}

/// A lane's identity and status. It is sent at the start of every stream, and to every peer once per second.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    pub lane: LaneId,
    /// The latest timestamp of the sender's hybrid logical clock.
    pub timestamp: Hlc,
    /// The head of the sender's journal just after this process journaled its start. It identifies the process.
    pub started: SignedHead,
}

/// A lane's estimate of the current time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimeReport {
    pub unix_ms: u64,
    /// Whether a person confirmed the time.
    pub is_confirmed: bool,
}

/// The response to a [`Hello`], which tells the sender its membership status.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HelloResponse {
    /// The responding lane.
    pub lane: LaneId,
    pub cluster: ClusterReport,
    /// The responder's state, unless it cannot be read.
    pub state: Option<StateDigest>,
    pub verdict: MembershipVerdict,
    /// The responding lane's applied log index.
    pub applied: u64,
    /// The latest timestamp of the responding lane's hybrid logical clock.
    pub timestamp: Hlc,
    /// The [`Hello::started`] value of the responding process.
    pub started: SignedHead,
    /// The responder's current time. It is `None` if the responder distrusts its clock or got the time from
    /// other machines.
    pub time: Option<TimeReport>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MembershipVerdict {
    /// The sender is a member as far as the responder knows.
    Member,
    /// The sender has left the store. `reason` is a human-readable explanation.
    Left { reason: String },
    /// Another process has written this entry as the sender's lane, so the responder ignores the sender.
    Overtaken(Box<SignedHead>),
}

/// A lane and its last known addresses.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LaneContact {
    pub peer: String,
    /// Addresses as multiaddr text, with the most recently successful one first.
    pub addresses: Vec<String>,
}

/// A request to join the store. The sender proves that it knows the invitation code without revealing it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct JoinRequest {
    pub invitation: u32,
    /// A keyed BLAKE3 hash of both peer ids and the lane id. See the invitation module in `node`.
    #[serde(with = "serde_bytes")]
    pub proof: [u8; 32],
    pub lane: LaneId,
    pub lane_name: String,
    /// The newest version that the joining lane supports. See [`ledger::CLUSTER_VERSION`].
    pub supports: u16,
}

/// The information that a new member needs. It is sent over the authenticated, encrypted stream.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct JoinWelcome {
    pub store_name: String,
    pub certificate: Box<Certificate>,
    /// The store's members, starting with the responding lane.
    pub members: Vec<LaneContact>,
    /// Head office's address, if the store is enrolled.
    pub hq: Option<ledger::StoreEnrollment>,
    /// Proves to the joining lane that the store also knows the invitation code.
    #[serde(with = "serde_bytes")]
    pub proof: [u8; 32],
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinRefusal {
    /// An explanation to show at the joining lane.
    pub reason: String,
}
