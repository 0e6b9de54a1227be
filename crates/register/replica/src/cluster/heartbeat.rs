//! Heartbeats between lanes. They tell a lane whether it has left the store, which epoch the store is in, and
//! whether two processes are running from the same lane's disk.
//!
//! Every lane sends a hello to every peer once a second, and more often until all responding peers have
//! accepted the lane. [`crate::cluster::incarnations`] describes how peers handle a hello. A single entry in
//! the Raft log decides which of two cloned processes continues, so peers cannot disagree and end up fencing
//! both.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use i18n::{Locale, membership};
use ledger::{Epoch, Head, LaneId};
use providers::{PeerId, StreamClass, timeout};
use tokio::sync::{mpsc, watch};
use wire::{Hello, HelloResponse, LaneRequest, LaneResponse, MembershipVerdict, SeenIncarnation};

use crate::Core;
use crate::clock::Witness;
use crate::cluster::incarnations::FencingCheck;
use crate::repair::divergence::PeerDigests;
use crate::replication::journal_mirror::JournalMirror;

const HELLO_INTERVAL: Duration = Duration::from_secs(1);
/// The interval between hellos. It applies until every responding peer has accepted this process.
const HELLO_RETRY_INTERVAL: Duration = Duration::from_millis(250);
const HELLO_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a member may take to report which incarnation of a lane it accepts.
const FENCING_QUERY_TIMEOUT: Duration = Duration::from_millis(200);
/// The maximum number of members that one fencing check asks. Voters are asked first.
const FENCING_QUERIES_MAX: usize = 4;
/// How long a newly started process waits for all voters to connect and respond. After that, it relies on the
/// voters that have responded.
///
/// Without this wait, the process might first connect to a clone of another lane, with no voter to ask
/// whether the original is still running. The process could then use the clone's vote to win an election,
/// even though the other lanes accept the original.
const VOTER_CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a newly started process waits before accepting a lane when there is nobody to ask. If
/// that lane is a clone, this gives the original time to connect. It is longer than the delay before a failed
/// dial is retried.
const ORIGINAL_CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
const VOTER_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The number of heartbeat rounds between attempts to contact former members. This lane may itself
/// have been retired in a newer epoch that they belong to.
const FORMER_MEMBER_ROUNDS: u64 = 10;
/// How long a store's only voter waits for any peer to respond before assuming that it is alone. The timer
/// restarts when peers stop responding. It allows for two refused dials.
const PEER_SEARCH_TIMEOUT: Duration = Duration::from_secs(3);

/// A membership problem that prevents this lane from operating normally.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MembershipFault {
    /// The lane has left the store. Holds the reason that a peer gave, in the store's language.
    Left(String),
    /// Another process is running from a clone of this lane's disk.
    Cloned,
    /// The store's entries for this lane differ from the local journal, because a clone of the lane's disk
    /// was used.
    Forked,
}

impl MembershipFault {
    /// Returns a message for the lane's operator.
    pub fn localize(&self, locale: Locale) -> String {
        let rejoin = membership::REJOIN.localize(locale);
        match self {
            MembershipFault::Left(why) => membership::Left { why, rejoin }.localize(locale),
            MembershipFault::Cloned => membership::Cloned { rejoin }.localize(locale),
            MembershipFault::Forked => membership::Forked { rejoin }.localize(locale),
        }
    }

    /// Whether this process must stop talking to its peers, because it no longer represents this lane.
    pub fn stops_communication(&self) -> bool {
        self.stops_selling()
    }

    /// Whether this process must stop selling, because another machine holds the same reservations.
    pub fn stops_selling(&self) -> bool {
        matches!(self, MembershipFault::Cloned | MembershipFault::Forked)
    }

    fn severity(&self) -> u8 {
        match self {
            MembershipFault::Cloned => 2,
            MembershipFault::Forked => 1,
            MembershipFault::Left(_) => 0,
        }
    }
}

/// The task that sends hellos to peers and detects membership faults.
pub struct Heartbeat {
    pub core: Core,
    /// The journal head right after this incarnation journaled its start.
    pub started: Head,
    pub fault: watch::Sender<Option<MembershipFault>>,
    pub acceptance: watch::Sender<PeerAcceptance>,
    pub digests: watch::Sender<PeerDigests>,
}

/// Whether peers have accepted this process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PeerAcceptance {
    /// No peer has responded yet.
    NoResponse,
    /// Some peers respond, but none has accepted this process.
    Pending,
    /// At least one peer has accepted this process.
    Accepted,
}

impl Heartbeat {
    /// Runs until this lane is found to be a clone or to have a forked journal.
    pub async fn run(self) {
        let mut tickets: BTreeMap<PeerId, u64> = BTreeMap::new();
        for round in 0_u64.. {
            let mut peers = match round % FORMER_MEMBER_ROUNDS {
                0 => self.core.address_book.allowed_peers(),
                _ => self.core.address_book.members(),
            };
            peers.remove(&self.core.network.local_peer());
            tickets.retain(|peer, _| peers.contains(peer));
            let requests = peers.iter().map(|peer| {
                let ticket = tickets.get(peer).copied().unwrap_or(0);
                self.send_hello(peer, ticket)
            });
            let mut received = (0_usize, 0_usize);
            let answers = join_all(requests).await;
            self.core.time.adopt_majority_time();
            self.publish_digests(&peers, &answers);
            for (peer, hello_response) in peers.iter().zip(answers) {
                let Some(hello_response) = hello_response else {
                    continue;
                };
                tickets.insert(peer.clone(), hello_response.nonce);
                received.0 += 1;
                received.1 += usize::from(hello_response.active);
                if let Some(fault) =
                    detect_fault(self.core.consensus.newest_epoch(), &hello_response)
                {
                    publish_fault(&self.fault, fault);
                }
            }
            if self
                .fault
                .borrow()
                .as_ref()
                .is_some_and(MembershipFault::stops_communication)
            {
                return;
            }
            let (answered, accepted) = received;
            let acceptance = match (answered, accepted) {
                (0, _) => PeerAcceptance::NoResponse,
                (_, 0) => PeerAcceptance::Pending,
                _ => PeerAcceptance::Accepted,
            };
            // Each report restarts the only voter's search for its peers, so do not repeat one.
            if acceptance != *self.acceptance.borrow() {
                self.acceptance.send_replace(acceptance);
            }
            let pause = if accepted < answered {
                HELLO_RETRY_INTERVAL
            } else {
                HELLO_INTERVAL
            };
            self.core.clock.sleep(pause).await;
        }
    }

    fn publish_digests(&self, peers: &BTreeSet<PeerId>, responses: &[Option<HelloResponse>]) {
        let digests = peers.iter().zip(responses).filter_map(|(peer, response)| {
            let response = response.as_ref()?;
            let is_trusted = response.active
                && self
                    .core
                    .incarnations
                    .accepts(response.lane, response.incarnation)
                && !self.core.address_book.has_left(peer);
            if !is_trusted {
                return None;
            }
            Some((peer.clone(), response.state?))
        });
        self.digests.send_replace(digests.collect());
    }

    async fn send_hello(&self, peer: &PeerId, nonce: u64) -> Option<HelloResponse> {
        let hello = Hello {
            lane: self.core.identity.lane,
            incarnation: self.core.incarnation,
            nonce,
            timestamp: self.core.hybrid_clock.latest_timestamp(),
            started: Some(self.started),
            uptime_ms: self.core.incarnations.uptime_ms(),
            founded: self.core.incarnations.founded_epoch(),
        };
        let request = LaneRequest::Hello(hello);
        let asked = self
            .core
            .rpc
            .call(peer, StreamClass::Control, request, HELLO_TIMEOUT);
        let response = match asked.await {
            Ok(LaneResponse::Hello(hello_response)) => {
                // Record the response now, because by the end of the round a different process may be
                // responding for that lane.
                self.core.hybrid_clock.observe(hello_response.timestamp);
                let witness = Witness::Peer(hello_response.lane);
                self.core.time.record_report(witness, hello_response.time);
                self.core.incarnations.record_response(
                    hello_response.lane,
                    hello_response.incarnation,
                    hello_response.started,
                );
                Some(hello_response)
            }
            // The lane is unreachable.
            _ => None,
        };
        // A lane that has left the store has no say in its epoch and forwards nothing.
        let member = if self.core.address_book.has_left(peer) {
            None
        } else {
            response.as_ref()
        };
        if let Some(member) = member {
            let report = &member.cluster;
            if member.verdict == MembershipVerdict::Member {
                self.core
                    .consensus
                    .meet_epoch(report.epoch, report.lineage.clone());
            } else {
                self.core.consensus.observe_epoch(report.epoch);
            }
        }
        self.core.custody.record_hello(peer, member);
        let detours = member.map(|member| member.cluster.detours.clone());
        self.core.router.record_hello(peer, detours);
        response
    }
}

/// The task that checks each new incarnation of a lane by asking other members which incarnation they accept.
pub struct FencingPoll {
    pub core: Core,
    /// When this process started, on the monotonic clock.
    pub since: Duration,
}

impl FencingPoll {
    pub async fn run(self, mut fencing_checks: mpsc::Receiver<FencingCheck>) {
        let poll = Arc::new(self);
        while let Some(fencing_check) = fencing_checks.recv().await {
            providers::spawn(poll.clone().resolve(fencing_check));
        }
    }

    async fn resolve(self: Arc<Self>, fencing_check: FencingCheck) {
        loop {
            let members = self.wait_for_members(fencing_check.lane).await;
            let answers = self.query_members(&members, fencing_check.lane).await;
            if has_enough_responses(answers.len(), members.len(), self.age()) {
                let seen: Vec<SeenIncarnation> = answers.into_iter().flatten().collect();
                return self
                    .core
                    .incarnations
                    .complete_fencing_check(fencing_check, &seen);
            }
            self.core.clock.sleep(VOTER_POLL_INTERVAL).await;
        }
    }

    /// Asks `members` which incarnation of `lane` they have seen, and returns the responses that arrive.
    async fn query_members(
        &self,
        members: &[PeerId],
        lane: LaneId,
    ) -> Vec<Option<SeenIncarnation>> {
        let requests = members.iter().map(|peer| {
            let request = LaneRequest::WhichIncarnation { lane };
            self.core
                .rpc
                .call(peer, StreamClass::Control, request, FENCING_QUERY_TIMEOUT)
        });
        let answers = join_all(requests).await.into_iter();
        answers
            .filter_map(|answer| match answer {
                Ok(LaneResponse::Incarnation(seen)) => Some(seen),
                _ => None,
            })
            .collect()
    }

    /// Returns how long this process has been running.
    fn age(&self) -> Duration {
        self.core.clock.monotonic_time().saturating_sub(self.since)
    }

    /// Returns the connected members to ask about `lane`. A newly started process first waits briefly for the
    /// other voters to connect, or for any other member if there is no other voter.
    async fn wait_for_members(&self, lane: LaneId) -> Vec<PeerId> {
        loop {
            let (voters, learners) = self.members_except(lane);
            let connected = self.core.network.connected_peers();

            // A new lane learns the Raft group only from a leader that it accepts. It asks the members that it
            // was given when it joined, if there are enough of them for a full check.
            if *self.core.consensus.watch_applied_index().borrow() == 0 {
                let known = &self.core.address_book.members() & &connected;
                if known.len() >= FENCING_QUERIES_MAX {
                    return known.into_iter().take(FENCING_QUERIES_MAX).collect();
                }
            }

            let members = voters.iter().chain(&learners);
            let reachable = members.filter(|peer| connected.contains(peer));
            let reachable: Vec<PeerId> = reachable.take(FENCING_QUERIES_MAX).cloned().collect();
            let (is_ready, limit) = if voters.is_empty() {
                (!reachable.is_empty(), ORIGINAL_CONNECT_TIMEOUT)
            } else {
                let has_all = voters.iter().all(|peer| connected.contains(peer));
                (has_all, VOTER_CONNECT_TIMEOUT)
            };
            if is_ready || self.age() >= limit {
                return reachable;
            }
            self.core.clock.sleep(VOTER_POLL_INTERVAL).await;
        }
    }

    /// Returns the voters and the learners, except this lane and `lane`.
    fn members_except(&self, lane: LaneId) -> (Vec<PeerId>, Vec<PeerId>) {
        let status = self.core.consensus.watch_status();
        let status = status.borrow();
        let peers = |nodes: &BTreeSet<consensus::NodeId>| {
            let others = nodes.iter().filter(|node| **node != status.me);
            others
                .filter_map(|node| status.members.get(node))
                .filter(|member| member.lane != lane)
                .map(|member| PeerId(member.peer.clone()))
                .collect()
        };
        (peers(&status.voters), peers(&status.learners))
    }
}

/// Whether enough members have responded to decide which incarnation to accept.
///
/// A member that did not respond may have accepted another incarnation. A newly started process often cannot
/// reach its peers at first, so it requires all responses until `VOTER_CONNECT_TIMEOUT` has passed.
fn has_enough_responses(answers: usize, asked: usize, age: Duration) -> bool {
    answers == asked || age >= VOTER_CONNECT_TIMEOUT
}

/// Enables elections on a store's only voter, once a peer has accepted this process or no peer turns out to
/// be reachable.
///
/// Without this wait, a process running from a clone of the voter's disk could commit entries on its own.
pub async fn enable_elections_when_accepted(
    core: Core,
    mut acceptance: watch::Receiver<PeerAcceptance>,
) {
    loop {
        let seen = *acceptance.borrow_and_update();
        if seen == PeerAcceptance::Accepted {
            break;
        }
        let changed = timeout(
            core.clock.as_ref(),
            PEER_SEARCH_TIMEOUT,
            acceptance.changed(),
        )
        .await;
        match changed {
            None if seen == PeerAcceptance::NoResponse => break,
            Some(Err(_)) => return,
            _ => {}
        }
    }
    core.custody.wait_until_vote_is_held().await;
    // Nothing is committed without the only voter, so others can be ahead only if this disk was rolled back.
    let raft = core.raft_status();
    let last = raft.last_log.max(raft.applied);
    let is_rolled_back = raft.voters.iter().eq([&raft.me])
        && !core.consensus.has_lost_log()
        && (core.custody.is_peer_ahead_of(last) || core.custody.is_witness_ahead_of(last));
    if is_rolled_back && let Err(error) = core.consensus.distrust_log() {
        tracing::warn!(%error, "failed to record that the Raft log is out of date");
    }
    core.consensus.enable_elections();
    if is_rolled_back {
        tracing::warn!("this lane's Raft log is an older copy, and will be replaced");
        Box::pin(crate::repair::raft_log::recover(core)).await;
    }
}

/// Shuts down the Raft node and all other communication if this lane is a clone, so that it cannot affect
/// elections or commits.
pub async fn withdraw_on_fault(
    core: Core,
    mirror: Arc<JournalMirror>,
    mut fault: watch::Receiver<Option<MembershipFault>>,
) {
    let is_out = |fault: &Option<_>| {
        fault
            .as_ref()
            .is_some_and(MembershipFault::stops_communication)
    };
    if fault.wait_for(is_out).await.is_err() {
        return;
    }
    core.consensus.shutdown().await;
    mirror.close();
    core.network.set_members(BTreeSet::new());
}

/// Publishes `fault` unless a more severe one is already published.
pub fn publish_fault(shown: &watch::Sender<Option<MembershipFault>>, fault: MembershipFault) {
    shown.send_if_modified(|shown| {
        if shown
            .as_ref()
            .is_some_and(|s| s.severity() >= fault.severity())
        {
            return false;
        }
        tracing::error!("{}", fault.localize(Locale::default()));
        *shown = Some(fault);
        true
    });
}

fn detect_fault(epoch: Epoch, hello_response: &HelloResponse) -> Option<MembershipFault> {
    match &hello_response.verdict {
        // Every later epoch replays the decision to fence a process.
        MembershipVerdict::Cloned => Some(MembershipFault::Cloned),
        // Ignore any other verdict of a lane from an earlier epoch.
        _ if Epoch::of(hello_response.applied) < epoch => None,
        MembershipVerdict::Member => None,
        MembershipVerdict::Left { reason } => Some(MembershipFault::Left(reason.clone())),
        MembershipVerdict::Forked => Some(MembershipFault::Forked),
    }
}

#[cfg(test)]
mod tests {
    use ledger::{Hlc, Incarnation};

    use super::*;

    const LANE: LaneId = LaneId([7; 16]);

    #[test]
    fn a_peer_in_an_earlier_epoch_cannot_report_that_a_lane_has_left() {
        let ours = Epoch::FIRST.next(2);
        let check =
            |theirs: Epoch, verdict: MembershipVerdict, expected: Option<MembershipFault>| {
                let hello_response = HelloResponse {
                    lane: LANE,
                    cluster: wire::ClusterReport::default(),
                    state: None,
                    verdict,
                    nonce: 1,
                    applied: theirs.base(),
                    time: None,
                    timestamp: Hlc::default(),
                    incarnation: Incarnation(1),
                    active: true,
                    started: Head::default(),
                };
                assert_eq!(detect_fault(ours, &hello_response), expected);
            };
        let left = || MembershipVerdict::Left {
            reason: "x".to_owned(),
        };
        check(ours, MembershipVerdict::Member, None);
        check(ours, left(), Some(MembershipFault::Left("x".to_owned())));
        check(
            ours,
            MembershipVerdict::Cloned,
            Some(MembershipFault::Cloned),
        );
        check(
            ours,
            MembershipVerdict::Forked,
            Some(MembershipFault::Forked),
        );
        check(Epoch::FIRST, left(), None);
        check(
            Epoch::FIRST,
            MembershipVerdict::Cloned,
            Some(MembershipFault::Cloned),
        );
        check(
            ours.next(1),
            left(),
            Some(MembershipFault::Left("x".to_owned())),
        );
    }

    #[test]
    fn the_most_severe_fault_stays_published() {
        let (shown, _) = watch::channel(None);
        publish_fault(&shown, MembershipFault::Left("x".to_owned()));
        publish_fault(&shown, MembershipFault::Cloned);
        publish_fault(&shown, MembershipFault::Forked);
        assert_eq!(*shown.borrow(), Some(MembershipFault::Cloned));
    }

    #[test]
    fn a_newly_started_process_retries_voters_that_did_not_respond() {
        let young = VOTER_CONNECT_TIMEOUT - Duration::from_millis(1);
        let check = |answers, asked, age, expected| {
            assert_eq!(
                has_enough_responses(answers, asked, age),
                expected,
                "{answers} {asked}"
            );
        };
        check(0, 1, Duration::ZERO, false);
        check(1, 2, young, false);
        check(2, 2, Duration::ZERO, true);
        check(0, 0, Duration::ZERO, true);
        // After the timeout, the process stops waiting for voters that have not responded.
        check(0, 1, VOTER_CONNECT_TIMEOUT, true);
    }
}
