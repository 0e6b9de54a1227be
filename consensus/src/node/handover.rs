//! Lets the only voter put its vote aside, and decides which side continues when two epochs meet.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use futures::future::BoxFuture;
use ledger::{Epoch, Lineage};
use openraft::ChangeMembers;
use providers::timeout;
use tokio::sync::watch;

use super::{Consensus, Inner, has_begun};

impl Consensus {
    /// Returns the lineage of the newest epoch that this node knows of.
    pub fn lineage(&self) -> Lineage {
        self.inner.liveness.gate.lock().lineage.clone()
    }

    /// Reports the lineage of the state at the applied index `index`.
    pub fn set_lineage(&self, index: u64, lineage: Lineage) {
        let mut gate = self.inner.liveness.gate.lock();
        if Epoch::of(index) == gate.newest && has_begun(index) {
            gate.lineage = lineage;
        }
    }

    /// Returns how far this node's history reaches. The only voter is one step ahead of its learners, because
    /// only it knows that nothing followed.
    pub fn history_end(&self) -> u64 {
        let is_only_voter = self
            .inner
            .status
            .borrow()
            .voters
            .iter()
            .eq([&self.inner.me]);
        *self.inner.applied.borrow() + u64::from(is_only_voter)
    }

    /// Like [`Consensus::observe_epoch`], but refuses a provisional epoch that lacks part of this node's history.
    /// Returns `false` in that case. The caller must then start an epoch after [`Consensus::outranked_epoch`].
    pub fn meet_epoch(&self, epoch: Epoch, lineage: Lineage) -> bool {
        if lineage.is_provisional() && !failpoints::is("first-to-open-rewrites-history") {
            let end = self.history_end();
            let mut gate = self.inner.liveness.gate.lock();
            let is_current = Epoch::of(end) == gate.newest;

            if is_current && epoch > gate.newest && gate.lineage.outranks(end, &lineage, epoch) {
                gate.outranked = gate.outranked.max(epoch);
                return false;
            }
        }

        self.inner.observe_epoch(epoch, lineage);
        true
    }

    /// Returns the newer epoch that this node refuses to join, if there is one.
    pub fn outranked_epoch(&self) -> Option<Epoch> {
        let gate = self.inner.liveness.gate.lock();
        Some(gate.outranked).filter(|epoch| *epoch > gate.newest)
    }

    /// Makes the leader the only voter, and refuses all further proposals and changes of voters. No node can then
    /// commit in this epoch until [`Consensus::thaw`] or a restart. Returns `false` if this node does not lead a quorum.
    pub fn freeze_as_only_voter(&self) -> BoxFuture<'_, bool> {
        Box::pin(async move {
            let inner = self.inner.as_ref();
            let clock = inner.clock.as_ref();
            let _turn = inner.control.changing.lock().await;

            let me = BTreeSet::from([inner.me]);
            let Some(voters) = inner.settled_voters() else {
                return false;
            };
            // A leader that has just handed its vote to a successor must not take it back.
            if !voters.contains(&inner.me) {
                return false;
            }

            if voters != me {
                let changed = self.change_until_done(ChangeMembers::ReplaceAllVoters(me));
                let Some(Ok(())) =
                    timeout(clock, inner.liveness.timing().propose_timeout, changed).await
                else {
                    return false;
                };
            }
            if !has_begun(*inner.applied.borrow()) {
                return false;
            }

            inner.is_vote_wanted.send_replace(false);
            inner.control.is_frozen.store(true, Ordering::SeqCst);

            // No learner may be ahead of the state from which the lane builds its closing record.
            let mut status = self.watch_status();
            let is_drained = status.wait_for(|status| status.applied >= status.last_log);
            drop(timeout(clock, inner.liveness.timing().election_max, is_drained).await);
            true
        })
    }

    pub fn is_frozen(&self) -> bool {
        self.inner.control.is_frozen.load(Ordering::SeqCst)
    }

    /// Subscribes to whether anything has been proposed since this node was frozen.
    pub fn watch_vote_wanted(&self) -> watch::Receiver<bool> {
        self.inner.is_vote_wanted.subscribe()
    }

    /// Accepts proposals again. A new epoch has the same effect.
    pub fn thaw(&self) {
        self.inner.control.is_frozen.store(false, Ordering::SeqCst);
    }
}

impl Inner {
    /// Whether the node is frozen. If so, it asks for its vote back.
    pub(super) fn needs_vote(&self) -> bool {
        let is_frozen = self.control.is_frozen.load(Ordering::SeqCst);
        if is_frozen {
            self.is_vote_wanted
                .send_if_modified(|is_wanted| !std::mem::replace(is_wanted, true));
        }
        is_frozen
    }
}
