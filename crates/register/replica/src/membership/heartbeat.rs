//! Heartbeats between lanes. They tell a lane whether it has left the store, which epoch the store is in, and
//! whether two processes are running from the same lane's disk.
//!
//! Every lane sends a hello to every peer once a second. [`crate::rpc::incarnations`] describes how peers
//! handle it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use ledger::{Epoch, SignedHead, SuccessionCause};
use providers::{PeerId, StreamClass};
use tokio::sync::watch;
use wire::{Hello, HelloResponse, LaneRequest, LaneResponse, MembershipVerdict};

use crate::base::clock::Witness;
use crate::base::fault::{MembershipFault, publish_fault};
use crate::context::Core;
use crate::repair::divergence::PeerDigests;
use crate::replication::fork_rescue::has_foreign_entries;
use crate::replication::journal_mirror::JournalMirror;

const HELLO_INTERVAL: Duration = Duration::from_secs(1);
const HELLO_TIMEOUT: Duration = Duration::from_secs(1);
/// The number of heartbeat rounds between attempts to contact former members. This lane may itself
/// have been retired in a newer epoch that they belong to.
const FORMER_MEMBER_ROUNDS: u64 = 10;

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
        let core = &self.core;
        for round in 0_u64.. {
            let mut peers = match round % FORMER_MEMBER_ROUNDS {
                0 => core.address_book.allowed_peers(),
                _ => core.address_book.members(),
            };
            peers.remove(&core.network.local_peer());

            let answers = join_all(peers.iter().map(|peer| self.send_hello(peer))).await;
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
    async fn send_hello(&self, peer: &PeerId) -> Option<Box<HelloResponse>> {
        let core = &self.core;
        let request = LaneRequest::Hello(Hello {
            lane: core.identity.lane,
            timestamp: core.hybrid_clock.latest_timestamp(),
            started: self.started,
        });
        let answer = core
            .rpc
            .call(peer, StreamClass::Control, request, HELLO_TIMEOUT)
            .await;

        let mut response = None;
        if let Ok(LaneResponse::Hello(hello)) = answer {
            core.hybrid_clock.observe(hello.timestamp);
            core.time
                .record_report(Witness::Peer(hello.lane), hello.time);

            // A lane that was retired while it was off may have opened alone since, in a higher epoch.
            let is_current = Epoch::of(hello.applied) >= core.consensus.newest_epoch()
                || (core.consensus.lineage().is_provisional() && !core.address_book.has_left(peer));
            if let Some(fault) =
                detect_fault(&hello.verdict, is_current, |proof| self.is_foreign(proof))
            {
                publish_fault(&core.fault, fault);
            }

            // A lane that has left the store has no say in its epoch and forwards nothing.
            if core.incarnations.accepts(peer, hello.started.head)
                && !core.address_book.has_left(peer)
            {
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

/// Interprets a peer's verdict. `is_current` says whether that peer is in the newest epoch.
fn detect_fault(
    verdict: &MembershipVerdict,
    is_current: bool,
    is_foreign: impl Fn(&SignedHead) -> bool,
) -> Option<MembershipFault> {
    match verdict {
        MembershipVerdict::Overtaken(proof) if is_foreign(proof) => {
            Some(MembershipFault::Doubted(SuccessionCause::Overtaken))
        }
        MembershipVerdict::Left { reason } if is_current => {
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
    fn doubt_needs_proof_and_a_departure_needs_the_newest_epoch() {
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
