//! Decides which process of each peer this lane talks to.
//!
//! A clone of a disk has the same key, lane id and Raft node id as its original. Every process therefore journals its
//! start with a random incarnation, and presents that entry's signed head on every stream. The rule is: accept only the
//! process with the latest start that this lane's replica does not contradict.
//!
//! Invariant: every refusal comes with a head that the refused lane's own key signed. A running process lacks that
//! entry, so it appoints a successor. A late message from a process that has exited changes nothing.
//!
//! Two machines that no lane hears both of can each form a quorum. See [`crate::repair::divergence`].

use std::collections::BTreeMap;
use std::time::Duration;

use ledger::{Head, LaneId, SignedHead};
use parking_lot::Mutex;
use providers::{PeerId, SharedClock};

/// A process that has been silent for this long is considered dead.
const LIVENESS_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the end of the local replica of a lane's journal, if that replica contradicts the given head.
pub type ForkCheck = Box<dyn Fn(LaneId, Head) -> Option<SignedHead> + Send + Sync>;

struct Process {
    lane: LaneId,
    started: SignedHead,
    heard_at: Duration,
}

/// The accepted process of each peer. The network authenticates peers, so none can displace another's process.
pub struct IncarnationRegistry {
    clock: SharedClock,
    fork_check: ForkCheck,
    accepted: Mutex<BTreeMap<PeerId, Process>>,
}

impl IncarnationRegistry {
    pub fn new(clock: SharedClock, fork_check: ForkCheck) -> IncarnationRegistry {
        IncarnationRegistry {
            clock,
            fork_check,
            accepted: Mutex::default(),
        }
    }

    /// Accepts the process that presents `started`, or returns the proof that another one has overtaken it.
    pub fn introduce(
        &self,
        peer: &PeerId,
        lane: LaneId,
        started: SignedHead,
    ) -> Option<SignedHead> {
        if !self.accepts(peer, started.head)
            && let Some(proof) = (self.fork_check)(lane, started.head)
        {
            return Some(proof);
        }

        let mut accepted = self.accepted.lock();
        if let Some(known) = accepted.get(peer)
            && known.lane == lane
            && known.supersedes(started.head)
        {
            return Some(known.started);
        }

        let heard_at = self.clock.monotonic_time();
        accepted.insert(
            peer.clone(),
            Process {
                lane,
                started,
                heard_at,
            },
        );
        None
    }

    pub fn accepts(&self, peer: &PeerId, started: Head) -> bool {
        let accepted = self.accepted.lock();
        accepted
            .get(peer)
            .is_some_and(|known| known.started.head == started)
            || failpoints::is("clone-not-fenced")
    }

    /// Whether a process is known to be overtaken. One that reaches this lane only through relays is never introduced.
    pub fn is_superseded(&self, peer: &PeerId, started: Head) -> bool {
        let accepted = self.accepted.lock();
        accepted
            .get(peer)
            .is_some_and(|known| known.supersedes(started))
    }

    pub fn has_met(&self, peer: &PeerId) -> bool {
        self.accepted.lock().contains_key(peer)
    }

    /// Returns the start of the peer's process, if it was heard from in the last few seconds.
    pub fn live_process(&self, peer: &PeerId) -> Option<Head> {
        let accepted = self.accepted.lock();
        let known = accepted.get(peer)?;
        (self.clock.monotonic_time() < known.heard_at + LIVENESS_TIMEOUT)
            .then_some(known.started.head)
    }
}

impl Process {
    /// Of two processes that started at the same position, the one that was heard first wins.
    fn supersedes(&self, other: Head) -> bool {
        let own = self.started.head;
        own != other && own.next_seq >= other.next_seq && !failpoints::is("clone-not-fenced")
    }
}

#[cfg(test)]
mod tests {
    use ledger::{EntryHash, LaneSignature};

    use super::*;
    use crate::base::manual_clock::ManualClock;

    const FORKED: u8 = 9;

    fn head(next_seq: u64, machine: u8) -> SignedHead {
        let hash = EntryHash([machine; 32]);
        SignedHead {
            head: Head { next_seq, hash },
            signature: LaneSignature([0; 64]),
        }
    }

    #[test]
    fn only_the_latest_start_that_continues_the_replica_is_accepted() {
        let clock = ManualClock::at(0);
        let fork_check: ForkCheck =
            Box::new(|_, started| (started.hash.0[0] == FORKED).then(|| head(50, 1)));
        let registry = IncarnationRegistry::new(clock.clone(), fork_check);
        let peer = PeerId("a".to_owned());
        let lane = LaneId([7; 16]);

        for (case, started, proof) in [
            ("the first process", head(10, 1), None),
            ("a restart", head(20, 1), None),
            ("a late hello", head(10, 1), Some(head(20, 1))),
            (
                "a clone of the stopped lane",
                head(20, 2),
                Some(head(20, 1)),
            ),
            (
                "a clone of the busy lane",
                head(30, FORKED),
                Some(head(50, 1)),
            ),
            ("the original", head(20, 1), None),
            ("a clone of the idle lane", head(51, 2), None),
            ("the overtaken original", head(20, 1), Some(head(51, 2))),
        ] {
            assert_eq!(registry.introduce(&peer, lane, started), proof, "{case}");
            assert_eq!(
                registry.accepts(&peer, started.head),
                proof.is_none(),
                "{case}"
            );
        }

        registry.introduce(&PeerId("impostor".to_owned()), lane, head(99, 3));
        assert_eq!(registry.live_process(&peer), Some(head(51, 2).head));
        clock.set_monotonic_s(5);
        assert_eq!(registry.live_process(&peer), None);
    }
}
