//! Offers journal entries to the store's log, which means proposing them for commit. This lane's own entries
//! are offered as [`crate::base::flush_signal`] describes. Replicas of another lane's entries are offered once that
//! lane seems unable to offer them itself.
//!
//! The ledger accepts only the next expected entry from each lane, so it is harmless for several lanes to
//! offer the same entry.

use std::collections::BTreeMap;
use std::time::Duration;

use consensus::BatchSizer;
use ledger::{Entry, Epoch, LaneId, LaneRecord, Outcome, Proposal, Seq};
use providers::PeerId;
use tokio::sync::watch;

use crate::base::flush_signal::{DEFERRAL_MAX, DEFERRED_ENTRIES_MAX, is_deferrable};
use crate::context::Core;
use crate::replication::journal_mirror::{MirrorProgress, has_majority_of_copies};
use crate::services::propose::ProposeFailure;

/// The maximum number of entries in one offer.
const OFFER_ENTRIES_MAX: usize = 500;
/// How long an offer waits to be committed before it is retried.
const OFFER_TIMEOUT: Duration = Duration::from_secs(5);
/// The delay after an offer that was not accepted.
const RETRY_DELAY: Duration = Duration::from_millis(250);
/// How long a connected peer's entries may stay unapplied before other lanes offer them.
const PEER_GRACE_PERIOD: Duration = Duration::from_secs(3);
/// How often a lane checks that its peers have acknowledged its deferred entries.
const REPLICA_CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// Deferred entries are offered once the cart has been left alone for this long.
const IDLE_CART_DELAY: Duration = Duration::from_secs(8);
/// How long a lane may take to report its journal heads.
const HEADS_TIMEOUT: Duration = Duration::from_secs(2);
/// How often replicas are checked for overdue entries.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

pub struct Ingestor {
    pub core: Core,
    pub replicas: MirrorProgress,
    /// This lane's last committed sequence number, as reported by the leader. It is updated before this lane
    /// applies the entries itself.
    pub committed_seq: watch::Sender<Seq>,
}

/// A peer's entries that this lane holds and the store has not applied.
struct WaitingReplicas {
    from: Seq,
    /// The entries before this one are reflected in `deadline`.
    examined: Seq,
    /// The time by which the peer should have committed the first entry itself.
    deadline: Duration,
}

impl Ingestor {
    /// Offers this lane's entries to the store's log as they become durable.
    pub async fn offer_own_entries(self) {
        let core = &self.core;
        let mut commits = core.journal.subscribe();
        let own = core.identity.lane;
        let mut next = self.applied_next();
        let mut batch = BatchSizer::large();
        let mut applied = core.consensus.watch_applied_index();
        let mut epoch = Epoch::of(*applied.borrow());
        loop {
            // A new epoch may lack entries that the previous one had committed.
            let current = Epoch::of(*applied.borrow());
            if std::mem::replace(&mut epoch, current) != current {
                next = self.applied_next();
                self.committed_seq.send_replace(next - 1);
            }
            commits.mark_unchanged();
            let end = core.own_head().next_seq;
            if end <= next {
                let is_open = tokio::select! {
                    biased;
                    changed = commits.changed() => changed.is_ok(),
                    changed = applied.wait_for(|index| Epoch::of(*index) != epoch) => changed.is_ok(),
                };
                if !is_open {
                    return;
                }
                continue;
            }
            if self.defer(next, end, &mut commits).await {
                continue;
            }
            core.flush_signal.wait_to_offer(next, end).await;
            let entries = match core.read_signed(own, next, OFFER_ENTRIES_MAX, batch.bytes_max()) {
                Ok(entries) => entries,
                Err(error) => {
                    tracing::error!(%error, "failed to read this lane's entries to offer them");
                    // A lane that has lost its state cannot fetch a segment before its start is committed.
                    if let Ok(sealed) = core.journal.base(own) {
                        next = next.max(sealed.next_seq);
                    }
                    core.clock.sleep(POLL_INTERVAL).await;
                    continue;
                }
            };
            match self.offer(entries, &mut batch).await {
                // If a clone of this lane's disk is running, the store may have more entries for this lane
                // than the local journal does.
                Ok(wanted)
                    if wanted.get(&own).is_some_and(|seq| {
                        // Entries appended after `end` was read may have been included in the offer.
                        *seq != next && *seq <= core.own_head().next_seq
                    }) =>
                {
                    self.committed_seq.send_replace(wanted[&own] - 1);
                    next = wanted[&own] + u64::from(failpoints::is("offer-skips-an-entry"));
                }
                Ok(_) => {
                    // The offer was not accepted, possibly because this lane's admission has not been applied
                    // yet.
                    core.clock.sleep(RETRY_DELAY).await;
                    next = self.applied_next();
                }
                Err(ProposeFailure::NoQuorum) => {
                    core.clock.sleep(RETRY_DELAY).await;
                    next = self.skip_applied(next);
                }
                Err(ProposeFailure::Closing) => return,
            }
        }
    }

    /// Advances `next` past the entries that the store has applied. On a congested link, offers are committed but
    /// every response is late, and repeating those offers would keep the link congested.
    fn skip_applied(&self, next: Seq) -> Seq {
        let applied = self.applied_next();
        if applied <= next || applied > self.core.own_head().next_seq {
            return next;
        }
        self.committed_seq.send_replace(applied - 1);
        applied
    }

    /// Waits for as long as the entries from `next` on can be deferred, and returns whether it had to wait.
    async fn defer(&self, next: Seq, mut end: Seq, commits: &mut watch::Receiver<u64>) -> bool {
        let core = &self.core;
        let mut due = core.flush_signal.watch_due();
        if *due.borrow() >= next {
            return false;
        }
        let mut edited_at = core.clock.monotonic_time();
        let deadline = edited_at + DEFERRAL_MAX;
        let epoch = core.consensus.newest_epoch();
        let mut check = core.clock.sleep(REPLICA_CHECK_INTERVAL);
        let mut expected = end;
        while end - next < DEFERRED_ENTRIES_MAX {
            tokio::select! {
                biased;
                _ = due.wait_for(|due| *due >= next) => return true,
                () = &mut check => {
                    let now = core.clock.monotonic_time();
                    if end != expected {
                        edited_at = now;
                    }
                    if !self.is_safe_to_defer(expected)
                        || now >= deadline.min(edited_at + IDLE_CART_DELAY)
                        || core.consensus.newest_epoch() != epoch
                    {
                        break;
                    }
                    check = core.clock.sleep(REPLICA_CHECK_INTERVAL);
                    expected = end;
                }
                Ok(()) = commits.changed() => end = core.own_head().next_seq,
            }
        }
        core.flush_signal.flush(end - 1);
        true
    }

    /// Whether the entries before `end` are on as many lanes as a commit would put them on.
    fn is_safe_to_defer(&self, end: Seq) -> bool {
        let voters = self.core.consensus.watch_status().borrow().voters.len();
        has_majority_of_copies(&self.replicas, voters, end)
    }

    fn applied_next(&self) -> Seq {
        let applied = self.applied_lanes();
        applied
            .get(&self.core.identity.lane)
            .map_or(1, |applied| applied.head.next_seq)
    }

    /// Offers replicas of other lanes' entries that have been unapplied for too long.
    pub async fn offer_overdue_replicas(self) {
        let mut waiting_since = BTreeMap::new();
        let mut batch = BatchSizer::large();
        let mut wakeups = self.core.wakeups();
        for round in 0_u64.. {
            let has_work = round == 0 || !waiting_since.is_empty();
            wakeups.next_turn(POLL_INTERVAL, has_work).await;

            let now = self.core.clock.monotonic_time();
            for (lane, from) in self.overdue_lanes(now, &mut waiting_since) {
                if !self.may_offer_for(lane, from).await {
                    continue;
                }
                match self.offer_replicas(lane, from, &mut batch).await {
                    Ok(()) => {}
                    Err(ProposeFailure::NoQuorum) => break,
                    Err(ProposeFailure::Closing) => return,
                }
            }
        }
    }

    /// Returns the lanes whose replicas have been ahead of the store for too long.
    fn overdue_lanes(
        &self,
        now: Duration,
        waiting_since: &mut BTreeMap<LaneId, WaitingReplicas>,
    ) -> Vec<(LaneId, Seq)> {
        let held = self.core.journal.heads();
        let connected = self.core.network.connected_peers();
        let has_quorum = self.core.has_quorum();
        let mut overdue = Vec::new();
        for (lane, applied) in self.applied_lanes() {
            let next = applied.head.next_seq;
            let holds_more = held.get(&lane).is_some_and(|head| head.next_seq > next);
            let is_skipped = failpoints::is("replicas-not-offered");
            let known = waiting_since.remove(&lane).filter(|it| it.from == next);
            if lane == self.core.identity.lane || !holds_more || is_skipped {
                continue;
            }

            let waiting = waiting_since
                .entry(lane)
                .or_insert(known.unwrap_or(WaitingReplicas {
                    from: next,
                    examined: next,
                    deadline: now + DEFERRAL_MAX + PEER_GRACE_PERIOD,
                }));
            let peer = PeerId(applied.peer);
            let end = held[&lane].next_seq;
            let examined = std::mem::replace(&mut waiting.examined, end);
            if end - next >= DEFERRED_ENTRIES_MAX
                || self.core.incarnations.live_process(&peer).is_none()
                || (examined < end && !self.are_deferrable(lane, examined))
            {
                waiting.deadline = waiting.deadline.min(now + PEER_GRACE_PERIOD);
            }
            // The peer needs a leader too. Otherwise, every lane would offer every backlog after an election.
            if !has_quorum {
                waiting.deadline = waiting.deadline.max(now + PEER_GRACE_PERIOD);
            }
            if !connected.contains(&peer) || now > waiting.deadline {
                overdue.push((lane, next));
            }
        }
        overdue
    }

    /// Whether `lane` may be deferring all of its entries from `from` on.
    fn are_deferrable(&self, lane: LaneId, from: Seq) -> bool {
        let entries =
            self.core
                .journal
                .read_cached(lane, from, DEFERRED_ENTRIES_MAX as usize, usize::MAX);
        let can_wait = |entry: &Entry| entry.decode().is_ok_and(|body| is_deferrable(&body.fact));
        entries.is_ok_and(|entries| entries.iter().all(can_wait))
    }

    /// Returns whether this lane may offer entries on behalf of `lane`, starting at sequence number `from`.
    ///
    /// If `lane` is reachable but does not have those entries, a clone of its disk wrote them. Committing
    /// them would conflict with the entries that `lane` itself writes later.
    async fn may_offer_for(&self, lane: LaneId, from: Seq) -> bool {
        if let Some(peer) = self
            .applied_lanes()
            .remove(&lane)
            .map(|record| PeerId(record.peer))
            && self.core.network.connected_peers().contains(&peer)
            && let Some(heads) = self.core.rpc.heads(&peer, HEADS_TIMEOUT).await
        {
            return heads.get(&lane).is_some_and(|head| head.next_seq > from);
        }

        // The lane is not responding, so it cannot offer the entries itself either.
        true
    }

    async fn offer_replicas(
        &self,
        lane: LaneId,
        mut next: Seq,
        batch: &mut BatchSizer,
    ) -> Result<(), ProposeFailure> {
        loop {
            let page = self
                .core
                .read_signed(lane, next, OFFER_ENTRIES_MAX, batch.bytes_max());
            let entries = match page {
                Ok(entries) if !entries.is_empty() => entries,
                Ok(_) => return Ok(()),
                Err(error) => {
                    tracing::error!(%error, "failed to read replicas to offer them");
                    return Ok(());
                }
            };
            let count = entries.len();
            match self.offer(entries, batch).await?.get(&lane) {
                Some(wanted) if *wanted > next => next = *wanted,
                _ => return Ok(()),
            }
            tracing::info!(lane = %lane.short(), count, "offered replicas on behalf of their lane");
        }
    }

    async fn offer(
        &self,
        entries: Vec<Entry>,
        batch: &mut BatchSizer,
    ) -> Result<BTreeMap<LaneId, Seq>, ProposeFailure> {
        let bytes = entries.iter().map(|entry| entry.bytes.len()).sum();
        let command = Proposal::Ingest { entries };
        let outcome = self.core.proposer.propose(&command, OFFER_TIMEOUT).await;
        match outcome.inspect_err(|_| batch.record_failure())? {
            Outcome::Ingested { next } => {
                batch.record_success(bytes);
                Ok(next)
            }
            other => {
                tracing::warn!(?other, "an offer was not accepted");
                Ok(BTreeMap::new())
            }
        }
    }

    /// Returns no lanes after a failed read. Entries then count as unapplied, and offering them again is harmless.
    fn applied_lanes(&self) -> BTreeMap<LaneId, LaneRecord> {
        let lanes = self.core.known_lanes().unwrap_or_else(|error| {
            tracing::error!(%error, "failed to read the store's lanes");
            Vec::new()
        });
        lanes
            .into_iter()
            .map(|record| (record.lane, record))
            .collect()
    }
}
