//! Handles requests from peers, as well as join requests from invited non-members.

use std::sync::Arc;
use std::time::Duration;

use consensus::{ProposeError, VoteRelease};
use ledger::{Admission, Entry, LaneId, LaneRecord, Outcome, Proposal, SignedHead};
use parking_lot::Mutex;
use providers::{PeerId, StreamClass};
use wire::{
    Hello, HelloResponse, JoinRefusal, JoinRequest, JoinWelcome, LaneRequest, LaneResponse,
    MembershipVerdict, RelayedRequest,
};

use crate::context::Core;
use crate::epochs::peer_order::read_order;
use crate::membership::introductions;
use crate::membership::invitation::{Side, compute_proof, issuers, proof_matches};
use crate::repair::divergence::read_digest;
use crate::rpc::relay::is_relayable;
use crate::services::download::{PAGE_BYTES_MAX, Source};
use crate::services::host::Application;

/// How long to wait for a commit when admitting a lane.
const ADMIT_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a retired leader has to pass on its vote. The limit is for one that a thief keeps from doing so.
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(10);

/// The reason given for a refused join. It is the same for wrong, used and expired codes, so that it reveals
/// nothing to an attacker.
const JOIN_REFUSED_MESSAGE: &str = "This store has no open invitation with that code. Check the code, or show a new one on a lane \
     of the store with `lanemesh invite`.";
const OLDER_RELEASE_MESSAGE: &str = "This machine runs an older release than the store. Install the same release as on the \
 store's lanes, then join again.";

pub struct RpcHandlers {
    pub core: Core,
    pub application: Arc<dyn Application>,
    /// The journal head just after this process recorded its startup in the journal.
    pub started: SignedHead,
    /// The state's digest, which every hello carries, and the applied index at which it was read.
    pub digest: Mutex<(u64, Option<wire::StateDigest>)>,
}

pub fn refused(reason: impl ToString) -> LaneResponse {
    LaneResponse::Refused {
        reason: reason.to_string(),
    }
}

impl RpcHandlers {
    fn digest_at(&self, applied: u64) -> Option<wire::StateDigest> {
        let mut cached = self.digest.lock();
        if cached.0 != applied || cached.1.is_none() {
            *cached = (applied, read_digest(&self.core.state));
        }
        cached.1
    }

    fn record_of(&self, lane: LaneId) -> Result<Option<LaneRecord>, storage::StorageError> {
        let lanes = self.core.state.lanes()?;
        Ok(lanes.into_iter().find(|record| record.lane == lane))
    }

    pub fn handle_hello(&self, peer: &PeerId, hello: &Hello) -> LaneResponse {
        let core = &self.core;
        let record = match self.record_of(hello.lane) {
            Ok(record) => record,
            Err(reason) => return refused(reason),
        };
        // There is no record if this lane has not applied the sender's admission yet.
        if record.as_ref().is_some_and(|record| record.peer != peer.0) {
            return refused("this is not your lane");
        }

        if !core.address_book.has_left(peer) {
            core.hybrid_clock.observe(hello.timestamp);
        }

        let verdict =
            if let Some(proof) = core.incarnations.introduce(peer, hello.lane, hello.started) {
                MembershipVerdict::Overtaken(Box::new(proof))
            } else if let Some(left) = record.and_then(|record| record.departure) {
                let reason = left.reason.description().localize(core.locale()).to_owned();
                MembershipVerdict::Left { reason }
            } else {
                MembershipVerdict::Member
            };

        let applied = core.applied_index();
        LaneResponse::Hello(Box::new(HelloResponse {
            lane: core.identity.lane,
            cluster: core.cluster_report(),
            state: self.digest_at(applied),
            verdict,
            applied,
            timestamp: core.hybrid_clock.latest_timestamp(),
            time: core.time.time_report(),
            started: self.started,
        }))
    }

    /// Handles one request. `caller` is `None` until the peer has introduced itself on this stream.
    pub async fn handle_request(
        &self,
        peer: PeerId,
        caller: Option<Hello>,
        class: StreamClass,
        lane_request: LaneRequest,
    ) -> LaneResponse {
        // A lane that has left the store may do no more than any non-member.
        if self.core.address_book.has_left(&peer)
            && class != StreamClass::Join
            && !self.is_handing_over(&peer, &lane_request)
        {
            return refused("this lane has left the store");
        }
        match (class, lane_request) {
            // The futures of rare requests are boxed, so that they do not increase the size of every
            // request's future.
            (StreamClass::Join, LaneRequest::Join(request)) => {
                Box::pin(self.join(&peer, request)).await
            }
            (
                StreamClass::Join,
                LaneRequest::Introduce {
                    certificate,
                    addresses,
                },
            ) => introductions::receive(&self.core, &peer, certificate, addresses)
                .unwrap_or_else(refused),
            (StreamClass::Join, _) | (_, LaneRequest::Join(_) | LaneRequest::Hello(_)) => {
                refused("this request is not allowed on this stream")
            }
            // A lane checks its own journal before it writes the entry that introduces its process.
            (_, LaneRequest::Entries { lane, from })
                if caller.is_none() && self.is_lane_of(&peer, lane) =>
            {
                Box::pin(self.held_or_applied_entries(lane, from)).await
            }
            (class, lane_request) => {
                let Some(caller) = caller else {
                    return refused("the caller must identify itself first");
                };
                if !self.core.incarnations.accepts(&peer, caller.started.head) {
                    return refused("another process of your lane is active");
                }

                match lane_request {
                    LaneRequest::Relay(relayed) => {
                        Box::pin(self.relay(&peer, &caller, class, relayed)).await
                    }
                    direct => self.handle_peer_request(peer, caller.lane, direct).await,
                }
            }
        }
    }

    /// Whether this is a Raft message from a leader that has just committed its own retirement. It may have the only
    /// vote, and can pass that on only now.
    fn is_handing_over(&self, peer: &PeerId, request: &LaneRequest) -> bool {
        let left_for = self.core.address_book.left_for(peer);
        matches!(request, LaneRequest::Raft(_))
            && left_for.is_some_and(|time| time < HANDOVER_TIMEOUT)
            && self
                .core
                .raft_status()
                .leader
                .is_some_and(|leader| leader.peer == peer.0)
    }

    async fn handle_peer_request(
        &self,
        peer: PeerId,
        lane: LaneId,
        lane_request: LaneRequest,
    ) -> LaneResponse {
        let core = &self.core;
        match lane_request {
            LaneRequest::Raft(request) => {
                let answer = core
                    .consensus
                    .handle_request(request.into_vec().into())
                    .await;
                LaneResponse::Raft(answer.to_vec().into())
            }
            LaneRequest::AppliedOrder { from } => {
                read_order(&core.state, &from).unwrap_or_else(refused)
            }
            LaneRequest::Heads => {
                Box::pin(core.store_all_buffered()).await;
                LaneResponse::Heads(core.journal.heads())
            }
            LaneRequest::Entries { lane, from } => Box::pin(self.entries(lane, from)).await,
            LaneRequest::Segment {
                lane,
                first_seq,
                end,
            } => {
                let id = storage::SegmentId {
                    lane,
                    first_seq,
                    end,
                };
                match Box::pin(core.local_segment(id)).await {
                    Some(segment) => LaneResponse::Segment(wire::PackedEntries::from_bytes(
                        segment.bytes().to_vec(),
                    )),
                    None => refused(storage::StorageError::SegmentMissing(id)),
                }
            }
            LaneRequest::Replicate { entries } => self.store_replicas(entries).await,
            LaneRequest::Buffer { entries } => {
                let stored = core.journal.head(lane).next_seq;
                match core.cart_buffers.extend(lane, stored, entries) {
                    Some(next) => LaneResponse::Buffered { next },
                    None => refused("these entries cannot be buffered"),
                }
            }
            LaneRequest::Propose(payload) => self.propose(payload.into_vec()).await,
            LaneRequest::Contacts { known } => {
                core.address_book.merge(&known);
                LaneResponse::Contacts {
                    known: core.address_book.contacts(),
                }
            }
            LaneRequest::ReleaseVote => Box::pin(self.release_vote(lane)).await,
            other => self.application.answer(peer, lane, other).await,
        }
    }

    /// Forwards a relayed request, or handles it if this lane is its recipient.
    async fn relay(
        &self,
        peer: &PeerId,
        caller: &Hello,
        class: StreamClass,
        relayed: Box<RelayedRequest>,
    ) -> LaneResponse {
        let core = &self.core;
        let is_own = (relayed.lane, relayed.started) == (caller.lane, caller.started.head);
        let origin = match relayed.path.as_slice() {
            [only] if *only == peer.0 && is_own => peer.clone(),
            [first, .., last] if *last == peer.0 => PeerId(first.clone()),
            _ => return refused("the request's path does not end with its sender"),
        };
        if !is_relayable(&relayed.request) || core.address_book.has_left(&origin) {
            return refused("this request cannot be relayed");
        }
        if core.incarnations.is_superseded(&origin, relayed.started) {
            return refused("another process of your lane is active");
        }
        if relayed.to != core.network.local_peer().0 {
            let forwarded = core.router.forward(class, relayed).await;
            return forwarded.unwrap_or_else(refused);
        }
        core.router.record_relayed_request(&origin);
        self.handle_peer_request(origin, relayed.lane, relayed.request)
            .await
    }

    async fn release_vote(&self, lane: LaneId) -> LaneResponse {
        let lanes = match self.core.publish_closed_lanes() {
            Ok(lanes) => lanes,
            Err(error) => return refused(error),
        };
        let Some(record) = lanes.iter().find(|record| record.lane == lane) else {
            return refused("your lane is not known here yet");
        };
        let release = self.core.consensus.release_vote(record.node).await;
        LaneResponse::Agreed(release == VoteRelease::Released)
    }

    fn is_lane_of(&self, peer: &PeerId, lane: LaneId) -> bool {
        matches!(self.record_of(lane), Ok(Some(record)) if record.peer == peer.0)
    }

    /// Like [`Self::entries`], but continues in the store's state where this lane's replica ends.
    async fn held_or_applied_entries(&self, lane: LaneId, from: ledger::Seq) -> LaneResponse {
        match self.entries(lane, from).await {
            LaneResponse::Entries(held) if held.is_empty() => {
                let source = Source::committed(&self.core.state);
                let downloader = self.core.downloader();
                match downloader.page(&source, lane, from.max(1)).await {
                    Some(applied) => LaneResponse::Entries(applied),
                    None => refused("these entries cannot be read here yet"),
                }
            }
            response => response,
        }
    }

    async fn entries(&self, lane: LaneId, from: ledger::Seq) -> LaneResponse {
        const ENTRIES_MAX: usize = 500;

        self.core.store_all_buffered().await;
        self.core
            .read_signed(lane, from.max(1), ENTRIES_MAX, PAGE_BYTES_MAX)
            .map_or_else(refused, LaneResponse::Entries)
    }

    async fn store_replicas(&self, entries: Vec<Entry>) -> LaneResponse {
        // This lane is the only writer of its journal, so never accept its entries from a peer.
        if entries.iter().any(|e| e.lane == self.core.identity.lane) {
            return refused("a lane does not accept replicas of its own journal");
        }
        if failpoints::every(5, "replica-acknowledged-unwritten") {
            let next = entries.iter().map(|entry| (entry.lane, entry.seq + 1));
            return LaneResponse::Replicated {
                next: next.collect(),
            };
        }
        match self.core.store_replicas(entries).await {
            Ok(next) => LaneResponse::Replicated { next },
            Err(error) => {
                tracing::warn!(%error, "failed to store replicas");
                refused(error)
            }
        }
    }

    async fn propose(&self, payload: Vec<u8>) -> LaneResponse {
        if let Err(error) = ledger::SignedProposal::decode(&payload) {
            return refused(error);
        }
        match self.core.consensus.propose(payload).await {
            Ok(outcome) => LaneResponse::Proposed(outcome.into()),
            Err(ProposeError::NotLeader { leader }) => LaneResponse::NotLeader {
                leader: leader.map(|member| member.peer),
            },
            Err(error) => refused(error),
        }
    }

    async fn join(&self, peer: &PeerId, request: JoinRequest) -> LaneResponse {
        // This is not a final refusal, because the code may be for another store. A lane that was just admitted
        // may be asking again after a lost response.
        let now_ms = self.core.clock.wall_ms();
        let is_open = self
            .core
            .state
            .view(|store| store.has_open_invitation(now_ms));
        if is_open != Ok(true) && !self.core.address_book.allowed_peers().contains(peer) {
            return refused("it has no open invitation");
        }

        match self.admit(peer, &request).await {
            Ok(welcome) => {
                tracing::info!(lane = %request.lane.short(), name = request.lane_name, "a lane joined");
                LaneResponse::Welcome(welcome)
            }
            Err(reason) => {
                tracing::warn!(%peer, reason, "a join was refused");
                LaneResponse::JoinRefused(JoinRefusal { reason })
            }
        }
    }

    /// Returns the id under which the invitation with this code's id is stored. See [`issuers`].
    fn stored_invitation(&self, id: u32) -> Result<u32, storage::StorageError> {
        let fingerprints = self.core.tentative.view(issuers)?.into_values();

        self.core.state.view(|store| {
            for candidate in std::iter::once(id).chain(fingerprints.map(|it| id ^ it)) {
                if store.invitation(candidate)?.is_some() {
                    return Ok(candidate);
                }
            }
            Ok(id)
        })
    }

    async fn admit(&self, peer: &PeerId, request: &JoinRequest) -> Result<JoinWelcome, String> {
        let core = &self.core;
        let id = self.stored_invitation(request.invitation);
        let id = id.map_err(|e| e.to_string())?;
        let invitation = core.state.view(|store| store.invitation(id));
        let invitation = invitation
            .map_err(|e| e.to_string())?
            .ok_or(JOIN_REFUSED_MESSAGE)?;
        let key = &invitation.code_hash;
        let me = core.network.local_peer();
        let expected = compute_proof(key, Side::Joining, peer, &me, request.lane);
        if !proof_matches(&expected, &request.proof) {
            return Err(JOIN_REFUSED_MESSAGE.to_owned());
        }
        let version = core.state.view(|store| store.cluster_version());
        let version = version.map_err(|e| e.to_string())?;
        if request.supports < version {
            return Err(OLDER_RELEASE_MESSAGE.to_owned());
        }

        let now_ms = core.clock.wall_ms();
        let command = Proposal::Admit {
            invitation: id,
            lane: request.lane,
            lane_name: request.lane_name.clone(),
            peer: peer.0.clone(),
            now_ms,
        };
        let outcome = core.proposer.propose(&command, ADMIT_TIMEOUT).await;
        let number = match outcome.map_err(|e| e.to_string())? {
            Outcome::Admitted { number } => number,
            Outcome::Refused { reason } => return Err(reason),
            other => return Err(format!("The store answered {other:?}.")),
        };

        let sponsor = &core.identity;
        let admission = Admission {
            store: sponsor.store,
            lane: request.lane,
            peer: peer.0.clone(),
            name: LaneRecord::admitted_name(&request.lane_name, number),
            number,
            sponsor: sponsor.lane,
            inviter: Some(invitation.by),
            at_ms: now_ms,
            succession: None,
        };
        let certificate = admission.sign(core.key.as_ref(), sponsor.certificate.as_ref());
        Ok(JoinWelcome {
            store_name: sponsor.store_name.clone(),
            certificate: Box::new(certificate),
            members: core.address_book.contacts(),
            hq: core.hq.enrollment(),
            proof: compute_proof(key, Side::Store, peer, &me, request.lane),
        })
    }
}
