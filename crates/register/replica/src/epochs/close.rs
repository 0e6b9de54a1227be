//! Clean shutdown of a lane. It returns its reservations, gets its last entries committed and gives up its
//! vote, so that the lanes that stay open are a working store. The last lane leaves its vote at head office.
//! The leader does the same at End of day, because many stores then switch their registers off at the wall.

use std::collections::BTreeSet;
use std::time::Duration;

use consensus::{RaftStatus, VoteRelease};
use ledger::{LaneRecord, StoreView};
use providers::{PeerId, StreamClass, timeout};
use tokio::sync::watch;
use wire::{LaneRequest, LaneResponse};

use crate::base::error::LaneError;
use crate::context::Core;
use crate::replication::hq_sync::HqSync;
use crate::services::host::OwnJournal;

/// How long a closing lane waits for its register to finish.
const FINISH_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a closing lane waits for an epoch that it is starting.
const CLAIM_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a closing lane tries to give up its vote.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(8);
/// How long a closing lane waits for a quorum. This is longer than an election takes.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(1);
/// How long the only voter waits for an open lane to catch up and take over.
const SUCCESSOR_TIMEOUT: Duration = Duration::from_secs(5);
/// How long the last lane stays, so that lanes that close with it learn that they can stop.
const LINGER: Duration = Duration::from_millis(200);
/// How long the last lane may take to upload the rest of the journals.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(8);
/// How long nothing must have been committed after End of day before the vote is left at head office.
const QUIET_PERIOD: Duration = Duration::from_millis(500);
/// The delay before the next attempt to leave the vote, if head office could not be reached.
const DEPOSIT_RETRY_DELAY: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

#[derive(PartialEq)]
enum Exit {
    /// The store continues without this lane.
    Released,
    /// This lane is the only voter, and no other lane is open.
    Last,
    /// The store could not commit, so this lane keeps its vote, if it has one.
    Unconfirmed,
}

/// Gives up this lane's vote and stops its Raft node. The register must have been told to close.
pub async fn leave(
    core: &Core,
    register: &dyn OwnJournal,
    hq_sync: &watch::Receiver<Option<HqSync>>,
) {
    // A vote that was left at End of day stays at head office, unless this lane can take it back now.
    if core.consensus.is_frozen() && !core.has_fault() {
        core.reclaim_vote().await;
    }
    // No vote is claimed from now on, and a claim in progress is completed first.
    let claim = core.custody.transfer.write();
    if let Some(mut is_closing) = timeout(core.clock.as_ref(), CLAIM_TIMEOUT, claim).await {
        *is_closing = true;
    }
    let exit = if core.has_fault() {
        None
    } else {
        Some(give_up_vote(core, register).await)
    };
    core.consensus.shutdown().await;
    if let Some(exit) = exit {
        core.address_book.save();
        hand_over_to_head_office(core, hq_sync, exit).await;
    }
}

async fn give_up_vote(core: &Core, register: &dyn OwnJournal) -> Exit {
    timeout(core.clock.as_ref(), FINISH_TIMEOUT, register.finished()).await;
    // Without a working disk or its vote, the lane cannot announce that it has closed.
    if register.is_stopped() || core.consensus.is_frozen() {
        return Exit::Unconfirmed;
    }
    let last = core.own_head().next_seq - 1;
    core.flush_signal.flush(last);
    let released = timeout(core.clock.as_ref(), RELEASE_TIMEOUT, wait_for_release(core));
    if let Some(exit) = released.await {
        return exit;
    }
    // The closing record covers whatever is unfinished, so the only voter can still leave its vote.
    if !core.can_lead_alone(&core.raft_status()) {
        return Exit::Unconfirmed;
    }
    let frozen = core.consensus.freeze_as_only_voter();
    match timeout(core.clock.as_ref(), QUORUM_TIMEOUT, frozen).await {
        Some(true) => Exit::Last,
        _ => Exit::Unconfirmed,
    }
}

async fn hand_over_to_head_office(
    core: &Core,
    hq_sync: &watch::Receiver<Option<HqSync>>,
    exit: Exit,
) {
    let hq_sync = hq_sync.borrow().clone();
    let is_uploaded = match hq_sync {
        Some(hq_sync) if exit != Exit::Released => hq_sync.flush(UPLOAD_TIMEOUT).await,
        _ => false,
    };
    if exit != Exit::Last || core.raft_status().members.len() < 2 {
        return;
    }
    *core.custody.transfer.write().await = true;
    if is_uploaded && let Some(record) = core.put_vote_aside() {
        core.deposit_vote(record).await;
    } else {
        tracing::info!(
            "this register keeps the store's vote: until it opens, the others work at a capped risk"
        );
    }
}

/// Leaves the vote at head office whenever the store is at rest after End of day. The next proposal takes it back.
pub async fn hand_over_at_end_of_day(core: Core, hq_sync: watch::Receiver<Option<HqSync>>) {
    let mut applied = core.consensus.watch_applied_index();
    while applied.changed().await.is_ok() {
        core.clock.sleep(QUIET_PERIOD).await;

        let Some(hq_sync) = hq_sync.borrow().clone() else {
            continue;
        };
        let index = *applied.borrow();
        if applied.has_changed().unwrap_or(true) || !holds_idle_vote(&core) {
            continue;
        }
        if !hq_sync.flush(UPLOAD_TIMEOUT).await {
            core.clock.sleep(DEPOSIT_RETRY_DELAY).await;
            applied.mark_changed();
            continue;
        }

        let is_closing = core.custody.transfer.write().await;
        if *is_closing || !holds_idle_vote(&core) || !core.consensus.freeze_as_only_voter().await {
            continue;
        }

        // Head office must hold every entry that the closing record names.
        let is_uploaded = *applied.borrow() == index;
        if is_uploaded && let Some(record) = core.put_vote_aside() {
            drop(is_closing);
            while core.custody.promises().deposited == Some(record.index)
                && !core.deposit_vote(record.clone()).await
            {
                tracing::debug!("head office has not confirmed that it has the vote");
                core.clock.sleep(DEPOSIT_RETRY_DELAY).await;
            }
        } else {
            core.consensus.thaw();
        }
    }
}

/// Whether this lane is the only voter of a store that has closed its day.
fn holds_idle_vote(core: &Core) -> bool {
    let raft = core.raft_status();
    if !core.can_lead_alone(&raft)
        || raft.learners.is_empty()
        || core.consensus.lineage().is_provisional()
    {
        return false;
    }

    // A lane may have started, or begun a sale, without committing that yet.
    core.tentative.view(|store| store.is_day_over()) == Ok(true)
}

async fn wait_for_release(core: &Core) -> Exit {
    let mut worked_at = core.clock.monotonic_time();
    let mut only_voter_since = None;
    loop {
        let raft = core.raft_status();
        let now = core.clock.monotonic_time();
        if raft.has_quorum || core.can_lead_alone(&raft) {
            worked_at = now;
        } else if now.saturating_sub(worked_at) >= QUORUM_TIMEOUT {
            return Exit::Unconfirmed;
        }

        // Without the lanes, the release stays pending until the next round reads them.
        let lanes = core.publish_closed_lanes().unwrap_or_default();
        let has_closed = |lane: &LaneRecord| {
            lane.closed && lane.head.next_seq >= core.journal.head(lane.lane).next_seq
        };
        let (own, others): (Vec<_>, Vec<_>) = lanes
            .iter()
            .partition(|lane| lane.lane == core.identity.lane);
        let release = if own.into_iter().any(has_closed) {
            request_release(core, &raft).await
        } else {
            VoteRelease::Pending
        };
        match release {
            VoteRelease::Released => return Exit::Released,
            VoteRelease::Pending => only_voter_since = None,
            VoteRelease::OnlyVoter => {
                let present = others.into_iter().filter(|lane| core.can_reach(lane));
                let waits = present.map(|lane| {
                    if has_closed(lane) {
                        LINGER
                    } else {
                        SUCCESSOR_TIMEOUT
                    }
                });
                let patience = waits.max().unwrap_or_default();
                if now.saturating_sub(*only_voter_since.get_or_insert(now)) >= patience
                    && core.consensus.freeze_as_only_voter().await
                {
                    return Exit::Last;
                }
            }
        }
        core.clock.sleep(POLL_INTERVAL).await;
    }
}

async fn request_release(core: &Core, raft: &RaftStatus) -> VoteRelease {
    let leader = match &raft.leader {
        _ if raft.is_leader => return core.consensus.release_vote(raft.me).await,
        Some(leader) => PeerId(leader.peer.clone()),
        None => return VoteRelease::Pending,
    };
    let class = StreamClass::Replication;
    let request = LaneRequest::ReleaseVote;
    match core
        .router
        .call(&leader, class, request, QUORUM_TIMEOUT)
        .await
    {
        Ok(LaneResponse::Agreed(true)) => VoteRelease::Released,
        _ => VoteRelease::Pending,
    }
}

impl Core {
    /// Returns the nodes that should give up their votes, because they are off or may be switched off at the wall.
    /// After End of day those are all of them, which leaves the vote with the leader. A leader that then shuts down
    /// still hands it to a lane that is on.
    pub(crate) fn closed_nodes(&self, lanes: &[LaneRecord]) -> Result<BTreeSet<u64>, LaneError> {
        let is_off = |lane: &LaneRecord| lane.closed || !lane.is_member();
        let is_leaving = lanes
            .iter()
            .any(|lane| lane.lane == self.identity.lane && is_off(lane));

        Ok(self.state.view(|store| {
            let is_over = store.is_day_over()?;

            let mut closed = BTreeSet::new();
            for lane in lanes {
                let is_resting = if is_over {
                    !is_leaving
                } else {
                    store.is_resting(lane.lane)?
                };
                if is_off(lane) || is_resting {
                    closed.insert(lane.node);
                }
            }
            Ok(closed)
        })?)
    }

    /// Reads the store's lanes and tells consensus right away which of them have closed.
    pub(crate) fn publish_closed_lanes(&self) -> Result<Vec<LaneRecord>, LaneError> {
        let read = |index, tables: &dyn ledger::Tables| (index, StoreView::new(tables).lanes());
        let (index, lanes) = self.state.read_with_index(read)?;
        let lanes = lanes?;
        self.consensus
            .set_closed_lanes(index, self.closed_nodes(&lanes)?);
        Ok(lanes)
    }
}
