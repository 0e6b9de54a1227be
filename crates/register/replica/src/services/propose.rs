//! Submits a command to the replicated log, forwarding it to the leader if necessary.

use std::sync::Arc;
use std::time::Duration;

use consensus::{Consensus, ProposeError, RaftStatus};
use ledger::{Epoch, LaneId, LaneSigner, Outcome, Proposal, StoreId};
use parking_lot::Mutex;
use providers::{PeerId, SharedClock, StreamClass};
use serde_bytes::ByteBuf;
use wire::{LaneRequest, LaneResponse};

use crate::rpc::relay::Router;
use crate::services::custody::Custody;

/// How long one attempt may take before the leader is looked up again.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(2);
/// The delay between attempts, unless a new leader becomes known sooner.
const RETRY_DELAY: Duration = Duration::from_millis(50);
/// The first delay under a new leader, which refuses proposals until a quorum has acknowledged it. The delay
/// doubles until it reaches [`RETRY_DELAY`].
const NEW_LEADER_DELAY: Duration = Duration::from_millis(3);

#[derive(Debug, Clone, thiserror::Error)]
pub enum ProposeFailure {
    #[error(
        "too few lanes of this store can be reached to commit the change: nothing was \
         changed. Switch on the lanes that `lanemesh status` names and try again. If that is not \
         possible, a manager can continue without them, in the window or with `lanemesh recover`"
    )]
    NoQuorum,
    #[error("this lane cannot make changes to the store: it is closing or has left the store")]
    Closing,
}

/// Proposes commands on behalf of this lane.
#[derive(Clone)]
pub struct Proposer {
    pub consensus: Consensus,
    pub router: Arc<Router>,
    pub custody: Arc<Custody>,
    pub clock: SharedClock,
    pub store: StoreId,
    pub lane: LaneId,
    pub key: Arc<dyn LaneSigner>,
    /// When the first attempt since the last commit began.
    pub unanswered_since: Arc<Mutex<Option<Duration>>>,
}

impl Proposer {
    /// Signs `command` in this lane's name, and returns the payload for the log.
    pub fn sign(&self, command: &Proposal) -> Vec<u8> {
        command.encode_signed(self.store, self.lane, self.key.as_ref())
    }

    /// Returns how long this lane's proposals have gone without a commit.
    pub fn unanswered_for(&self) -> Duration {
        let now = self.clock.monotonic_time();
        now.saturating_sub(self.unanswered_since.lock().unwrap_or(now))
    }

    /// Retries `command` until it is committed or `limit` has elapsed. A lost response can cause the command
    /// to be committed twice, which is safe because every ledger command is idempotent.
    pub async fn propose(
        &self,
        command: &Proposal,
        limit: Duration,
    ) -> Result<Outcome, ProposeFailure> {
        let deadline = self.clock.monotonic_time() + limit;
        let payload = self.sign(command);
        let mut status = self.consensus.watch_status();
        let mut delay = RETRY_DELAY;
        loop {
            let tried = status.borrow().leader.clone();
            let now = self.clock.monotonic_time();
            self.unanswered_since.lock().get_or_insert(now);

            if let Some(outcome) = self.attempt(&payload).await? {
                *self.unanswered_since.lock() = None;
                return Ok(outcome);
            }
            if matches!(command, Proposal::Ingest { .. })
                && let Some(outcome) = Box::pin(self.offer_from_outside(&payload)).await
            {
                *self.unanswered_since.lock() = None;
                return Ok(outcome);
            }
            if self.clock.monotonic_time() >= deadline {
                return Err(ProposeFailure::NoQuorum);
            }
            // A handover at closing time must fit within the time that a scan may wait.
            let elected = status.wait_for(|now| now.leader.is_some() && now.leader != tried);
            tokio::select! {
                biased;
                true = async { elected.await.is_ok() } => delay = NEW_LEADER_DELAY,
                () = self.clock.sleep(delay) => delay = RETRY_DELAY.min(2 * delay),
            }
        }
    }

    /// Makes one attempt. Returns `None` if the command should be retried.
    async fn attempt(&self, payload: &[u8]) -> Result<Option<Outcome>, ProposeFailure> {
        let leader = match self.consensus.propose(payload.to_vec()).await {
            Ok(outcome) => return Ok(decode(&outcome)),
            Err(ProposeError::NotLeader {
                leader: Some(leader),
            }) => leader,
            Err(ProposeError::NotLeader { leader: None } | ProposeError::NoQuorum) => {
                return Ok(None);
            }
            Err(ProposeError::Stopped { .. }) => return Err(ProposeFailure::Closing),
        };

        let request = LaneRequest::Propose(ByteBuf::from(payload));
        let peer = PeerId(leader.peer);
        let limit =
            failpoints::instead("dead-leader-awaited", 3 * ATTEMPT_TIMEOUT, ATTEMPT_TIMEOUT);
        let response = self
            .router
            .call(&peer, StreamClass::Replication, request, limit);
        // A dead leader never responds, so stop waiting as soon as a new leader is known.
        let answer = tokio::select! {
            biased;
            answer = response => answer,
            () = self.wait_for_other_leader(&peer), if !failpoints::is("dead-leader-awaited") => return Ok(None),
        };
        match answer {
            Ok(LaneResponse::Proposed(outcome)) => Ok(decode(&outcome)),
            Ok(_) => Ok(None),
            Err(error) => {
                tracing::debug!(%peer, %error, "failed to reach the leader");
                Ok(None)
            }
        }
    }

    /// Finds the leader through a peer, if this node is not in the newest epoch's group. The leader contacts it only
    /// after applying the entry that names its id.
    async fn offer_from_outside(&self, payload: &[u8]) -> Option<Outcome> {
        let newest = self.consensus.newest_epoch();
        let is_inside = |raft: &RaftStatus| {
            Epoch::of(raft.term) >= newest && raft.members.contains_key(&raft.me)
        };
        if is_inside(&self.consensus.watch_status().borrow()) {
            return None;
        }

        let mut peer = self.custody.peer_with_quorum(newest)?;
        for _ in 0..2 {
            let request = LaneRequest::Propose(ByteBuf::from(payload));
            let response =
                self.router
                    .call(&peer, StreamClass::Replication, request, ATTEMPT_TIMEOUT);
            match response.await.ok()? {
                LaneResponse::Proposed(outcome) => return decode(&outcome),
                LaneResponse::NotLeader { leader } => peer = PeerId(leader?),
                _ => break,
            }
        }
        None
    }

    /// Completes once a lane other than `peer` is known to be the leader.
    async fn wait_for_other_leader(&self, peer: &PeerId) {
        let mut status = self.consensus.watch_status();
        let led = status.wait_for(|status| {
            status
                .leader
                .as_ref()
                .is_some_and(|leader| leader.peer != peer.0)
        });
        if led.await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

fn decode(outcome: &[u8]) -> Option<Outcome> {
    Outcome::decode(outcome)
        .inspect_err(|error| tracing::error!(%error, "failed to decode an outcome"))
        .ok()
}
