//! Heartbeats between lanes. They tell a lane whether it has left the store, which epoch the store is in, and
//! whether two processes are running from the same lane's disk.
//!
//! Every lane sends a hello to every peer once a second. [`crate::rpc::incarnations`] describes how peers
//! handle it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use itertools::Itertools;
use ledger::{SignedHead, SuccessionCause};
use providers::{PeerId, StreamClass};
use tokio::sync::watch;
use wire::{Hello, HelloResponse, LaneRequest, LaneResponse, MembershipVerdict};

use crate::base::clock::Witness;
use crate::base::fault::MembershipFault;
use crate::context::Core;
use crate::repair::divergence::PeerDigests;
use crate::replication::fork_rescue::has_foreign_entries;
use crate::replication::journal_mirror::JournalMirror;

const HELLO_INTERVAL: Duration = Duration::from_secs(1);
/// How long a hello may take beyond two round trips.
const HELLO_TIMEOUT: Duration = Duration::from_secs(1);
/// The number of round trips that are kept for each peer. They cover several of the stalls that Wi-Fi has.
const SAMPLES_MAX: usize = 30;
/// The number of heartbeat rounds between attempts to contact former members. This lane may itself
/// have been retired in a newer epoch that they belong to.
const FORMER_MEMBER_ROUNDS: u64 = 10;

/// The durations of the latest hellos to each peer, oldest first. An unanswered one has none.
#[derive(Default)]
struct RoundTrips(BTreeMap<PeerId, VecDeque<Option<Duration>>>);

impl RoundTrips {
    /// Records how long a hello took, if it was answered. A silent peer's samples age out one by one, so that a brief
    /// silence does not shorten the timeouts.
    fn record(&mut self, peer: &PeerId, took: Option<Duration>) {
        let samples = self.0.entry(peer.clone()).or_default();
        if samples.len() == SAMPLES_MAX {
            samples.pop_front();
        }
        samples.push_back(took);
    }

    /// Returns the round trip to the slowest peer. Each peer's worst one is ignored, because a single stall says
    /// little about the network. So is the first one after a silence, which includes the dial.
    fn slowest(&self) -> Duration {
        let second_worst = |samples: &VecDeque<Option<Duration>>| {
            let pairs = samples.iter().tuple_windows();
            let connected = pairs.filter_map(|(before, took)| before.and(*took));
            connected.k_largest(2).nth(1)
        };
        self.0
            .values()
            .filter_map(second_worst)
            .max()
            .unwrap_or_default()
    }
}

/// The task that sends hellos to peers and detects membership faults.
pub struct Heartbeat {
    pub core: Core,
    /// The journal head right after this incarnation journaled its start.
    pub started: SignedHead,
    pub digests: watch::Sender<PeerDigests>,
}

impl Heartbeat {
    /// Runs until this lane doubts its identity.
    pub async fn run(self) {
        let this = &self;
        let core = &self.core;
        let mut round_trips = RoundTrips::default();
        for round in 0_u64.. {
            let mut peers = match round % FORMER_MEMBER_ROUNDS {
                0 => core.address_book.allowed_peers(),
                _ => core.address_book.members(),
            };
            peers.remove(&core.network.local_peer());

            let limit = HELLO_TIMEOUT + 2 * round_trips.slowest().min(HELLO_TIMEOUT);
            let sent_at = core.clock.monotonic_time();
            let hellos = peers.iter().map(|peer| async move {
                let answer = this.send_hello(peer, limit).await;
                (answer, core.clock.monotonic_time() - sent_at)
            });
            let (answers, durations): (Vec<_>, Vec<_>) = join_all(hellos).await.into_iter().unzip();

            for ((peer, answer), took) in peers.iter().zip(&answers).zip(durations) {
                round_trips.record(peer, answer.is_some().then_some(took));
            }
            core.consensus.set_round_trip(round_trips.slowest());

            if core
                .fault
                .borrow()
                .iter()
                .any(MembershipFault::stops_selling)
            {
                return;
            }

            core.time.adopt_majority_time();
            if answers.iter().any(Option::is_some) {
                core.custody
                    .is_accepted
                    .send_if_modified(|was| !std::mem::replace(was, true));
            }
            let digests = peers
                .into_iter()
                .zip(answers)
                .filter_map(|(peer, answer)| Some((peer, answer?.state?)));
            self.digests.send_replace(digests.collect());

            core.clock.sleep(HELLO_INTERVAL).await;
        }
    }

    /// Whether this lane's key has signed an entry that its journal lacks.
    fn is_foreign(&self, proof: &SignedHead) -> bool {
        let core = &self.core;
        let lane = core.identity.lane;
        let me = core.network.local_peer();
        // A failed read is no proof, and must not stop the lane. The next heartbeat repeats the comparison.
        proof.is_signed_by(core.identity.store, lane, &me.0, core.key.as_ref())
            && has_foreign_entries(&core.journal, lane, proof.head).unwrap_or(false)
    }

    /// Returns the response, if it came from the accepted process of a member.
    async fn send_hello(&self, peer: &PeerId, limit: Duration) -> Option<Box<HelloResponse>> {
        let core = &self.core;
        let request = LaneRequest::Hello(Hello {
            lane: core.identity.lane,
            timestamp: core.hybrid_clock.latest_timestamp(),
            started: self.started,
        });
        let answer = core
            .rpc
            .call(peer, StreamClass::Control, request, limit)
            .await;

        let mut response = None;
        if let Ok(LaneResponse::Hello(hello)) = answer {
            // A thief may have a lane that has left the store. What it says is at most shown.
            let has_left = core.address_book.has_left(peer);
            if !has_left {
                core.hybrid_clock.observe(hello.timestamp);
                core.time
                    .record_report(Witness::Peer(hello.lane), hello.time);
            } else if matches!(hello.verdict, MembershipVerdict::Left { .. }) {
                *core.custody.disowned_at.lock() = Some(core.clock.monotonic_time());
            }

            if let Some(fault) =
                detect_fault(&hello.verdict, !has_left, |proof| self.is_foreign(proof))
            {
                core.accept_verdict(fault);
            }

            if !has_left && core.incarnations.accepts(peer, hello.started.head) {
                response = Some(hello);
            }
        }

        let member = response.as_deref();
        if let Some(member) = member {
            let report = &member.cluster;
            if member.verdict == MembershipVerdict::Member {
                core.consensus
                    .meet_epoch(report.epoch, report.lineage.clone());
            } else {
                core.consensus.observe_epoch(report.epoch);
            }
        }
        core.custody.record_hello(peer, member);
        let detours = member.map(|member| member.cluster.detours.clone());
        core.router.record_hello(peer, detours);
        response
    }
}

/// Shuts down the Raft node and all other communication if this lane is a clone, so that it cannot affect
/// elections or commits.
pub async fn withdraw_on_fault(core: Core, mirror: Arc<JournalMirror>) {
    let is_out = |fault: &Option<_>| fault.as_ref().is_some_and(MembershipFault::stops_selling);
    if core.fault.subscribe().wait_for(is_out).await.is_err() {
        return;
    }
    core.consensus.shutdown().await;
    mirror.close();
    core.network.set_members(BTreeSet::new());
}

/// Interprets a peer's verdict. `is_trusted` says whether that peer can speak for the store.
fn detect_fault(
    verdict: &MembershipVerdict,
    is_trusted: bool,
    is_foreign: impl Fn(&SignedHead) -> bool,
) -> Option<MembershipFault> {
    match verdict {
        MembershipVerdict::Overtaken(proof) if is_foreign(proof) => {
            Some(MembershipFault::Doubted(SuccessionCause::Overtaken))
        }
        MembershipVerdict::Left { reason } if is_trusted => {
            Some(MembershipFault::Left(reason.clone()))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OVERTAKEN: MembershipFault = MembershipFault::Doubted(SuccessionCause::Overtaken);

    #[test]
    fn the_round_trip_follows_repeated_stalls_but_not_dials() {
        // 0 stands for a hello that was not answered.
        let check = |samples_ms: &[u64], expected_ms: u128| {
            let mut round_trips = RoundTrips::default();
            for ms in samples_ms {
                let took = (*ms > 0).then(|| Duration::from_millis(*ms));
                round_trips.record(&PeerId("peer".to_owned()), took);
            }
            assert_eq!(
                round_trips.slowest().as_millis(),
                expected_ms,
                "{samples_ms:?}"
            );
        };
        check(&[900, 2, 3, 0, 800, 0, 700, 2], 2);
        check(&[2, 2, 400, 3, 2], 3);
        check(&[2, 2, 400, 3, 300, 0], 300);
        check(&[[400; 3].as_slice(), &[2; 30]].concat(), 2);
    }

    #[test]
    fn doubt_needs_proof_and_a_departure_needs_a_trusted_peer() {
        let overtaken = MembershipVerdict::Overtaken(Box::new(SignedHead {
            head: ledger::Head::default(),
            signature: ledger::LaneSignature([0; 64]),
        }));
        assert_eq!(detect_fault(&overtaken, false, |_| true), Some(OVERTAKEN));
        assert_eq!(detect_fault(&overtaken, true, |_| false), None);

        let left = MembershipVerdict::Left {
            reason: "x".to_owned(),
        };
        assert_eq!(
            detect_fault(&left, true, |_| false),
            Some(MembershipFault::Left("x".to_owned()))
        );
        assert_eq!(detect_fault(&left, false, |_| true), None);
    }
}
