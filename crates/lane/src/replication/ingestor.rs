//! Offers journal entries to the store's log, which means proposing them for commit. This lane's own entries
//! are offered immediately. Replicas of another lane's entries are offered once that lane seems unable to
//! offer them itself.
//!
//! The ledger accepts only the next expected entry from each lane, so it is harmless for several lanes to
//! offer the same entry.

use std::collections::BTreeMap;
use std::time::Duration;

use ledger::{Entry, Epoch, Head, LaneId, Outcome, Proposal, Seq, StoreView};
use providers::{PeerId, StreamClass};
use storage::StorageError;
use tokio::sync::watch;
use wire::{LaneRequest, LaneResponse};

use crate::Core;
use crate::cluster::propose::ProposeFailure;
use crate::replication::batch::BatchSizer;
use crate::replication::flush_signal::FlushSignal;

/// The maximum number of entries in one offer.
const OFFER_ENTRIES_MAX: usize = 500;
/// How long an offer waits to be committed before it is retried.
const OFFER_TIMEOUT: Duration = Duration::from_secs(5);
/// The delay after an offer that was not accepted.
const RETRY_DELAY: Duration = Duration::from_millis(250);
/// How long a connected peer's entries may stay unapplied before other lanes offer them.
const PEER_GRACE_PERIOD: Duration = Duration::from_secs(3);
/// How long a lane may take to report its journal heads.
const HEADS_TIMEOUT: Duration = Duration::from_secs(2);
/// How often replicas are checked for overdue entries. Every `FULL_CHECK_ROUNDS` rounds, the check runs even
/// if no new entries have arrived. This covers replicas that arrived before the store listed their lane.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const FULL_CHECK_ROUNDS: u64 = 5;

pub struct Ingestor {
    pub core: Core,
    pub flush_signal: FlushSignal,
    /// This lane's last committed sequence number, as reported by the leader. It is updated before this lane
    /// applies the entries itself.
    pub committed_seq: watch::Sender<Seq>,
}

/// A lane's applied journal head and its peer id.
struct AppliedLane {
    head: Head,
    peer: PeerId,
}

impl Ingestor {
    /// Offers this lane's entries to the store's log as they become durable.
    pub async fn offer_own_entries(self, mut commits: watch::Receiver<u64>) {
        let mut next = self.applied_next();
        let mut batch = BatchSizer::new();
        let mut applied = self.core.consensus.watch_applied_index();
        let mut epoch = Epoch::of(*applied.borrow());
        loop {
            // A new epoch may lack entries that the previous one had committed.
            let current = Epoch::of(*applied.borrow());
            if std::mem::replace(&mut epoch, current) != current {
                next = self.applied_next();
                self.committed_seq.send_replace(next - 1);
            }
            commits.mark_unchanged();
            let end = self.core.journal.head(self.core.identity.lane).next_seq;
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
            self.flush_signal.wait_to_offer(next, end).await;
            let entries = match self.read(self.core.identity.lane, next, &batch) {
                Ok(entries) => entries,
                Err(error) => {
                    tracing::error!(%error, "failed to read this lane's entries to offer them");
                    self.core.clock.sleep(POLL_INTERVAL).await;
                    continue;
                }
            };
            match self.offer(entries).await {
                // If a clone of this lane's disk is running, the store may have more entries for this lane
                // than the local journal does.
                Ok(wanted)
                    if wanted.get(&self.core.identity.lane).is_some_and(|seq| {
                        // Entries appended after `end` was read may have been included in the offer.
                        *seq != next
                            && *seq <= self.core.journal.head(self.core.identity.lane).next_seq
                    }) =>
                {
                    batch.record_success();
                    self.committed_seq
                        .send_replace(wanted[&self.core.identity.lane] - 1);
                    next = wanted[&self.core.identity.lane]
                        + u64::from(failpoints::is("offer-skips-an-entry"));
                }
                Ok(_) => {
                    // The offer was not accepted, possibly because this lane's admission has not been applied
                    // yet.
                    self.core.clock.sleep(RETRY_DELAY).await;
                    next = self.applied_next();
                }
                Err(ProposeFailure::NoQuorum) => {
                    batch.record_failure();
                    self.core.clock.sleep(RETRY_DELAY).await;
                }
                Err(ProposeFailure::Closing) => return,
            }
        }
    }

    fn applied_next(&self) -> Seq {
        let applied = self.applied_lanes();
        applied
            .get(&self.core.identity.lane)
            .map_or(1, |applied| applied.head.next_seq)
    }

    /// Offers replicas of other lanes' entries that have been unapplied for too long.
    pub async fn offer_overdue_replicas(self) {
        let mut waiting_since: BTreeMap<LaneId, (Seq, Duration)> = BTreeMap::new();
        let mut batch = BatchSizer::new();
        let mut held = BTreeMap::new();
        for round in 0_u64.. {
            self.core.clock.sleep(POLL_INTERVAL).await;
            let before = std::mem::replace(&mut held, self.core.journal.heads());
            // Nothing was pending and nothing has arrived, so there is no need to read the state.
            if waiting_since.is_empty()
                && before == held
                && !round.is_multiple_of(FULL_CHECK_ROUNDS)
            {
                continue;
            }
            let now = self.core.clock.monotonic_time();
            for (lane, from) in self.overdue_lanes(now, &mut waiting_since) {
                if !self.may_offer_for(lane, from).await {
                    continue;
                }
                match self.offer_replicas(lane, from, &mut batch).await {
                    Ok(()) => {}
                    Err(ProposeFailure::NoQuorum) => {
                        batch.record_failure();
                        break;
                    }
                    Err(ProposeFailure::Closing) => return,
                }
            }
        }
    }

    /// Returns the lanes whose replicas have been ahead of the store for too long.
    fn overdue_lanes(
        &self,
        now: Duration,
        waiting_since: &mut BTreeMap<LaneId, (Seq, Duration)>,
    ) -> Vec<(LaneId, Seq)> {
        let held = self.core.journal.heads();
        let connected = self.core.network.connected_peers();
        let mut overdue = Vec::new();
        for (lane, applied) in self.applied_lanes() {
            let next = applied.head.next_seq;
            let holds_more = held.get(&lane).is_some_and(|head| head.next_seq > next);
            let is_skipped = failpoints::is("replicas-not-offered");
            if lane == self.core.identity.lane || !holds_more || is_skipped {
                waiting_since.remove(&lane);
                continue;
            }
            let since = waiting_since.entry(lane).or_insert((next, now));
            if since.0 != next {
                *since = (next, now);
            }
            if !connected.contains(&applied.peer) || now.saturating_sub(since.1) > PEER_GRACE_PERIOD
            {
                overdue.push((lane, next));
            }
        }
        overdue
    }

    /// Returns whether this lane may offer entries on behalf of `lane`, starting at sequence number `from`.
    ///
    /// If `lane` is reachable but does not have those entries, a clone of its disk wrote them. Committing
    /// them would conflict with the entries that `lane` itself writes later.
    async fn may_offer_for(&self, lane: LaneId, from: Seq) -> bool {
        let applied = self.applied_lanes();
        let peer = applied.get(&lane).map(|applied| &applied.peer);
        let Some(peer) = peer.filter(|peer| self.core.network.connected_peers().contains(peer))
        else {
            return true;
        };
        let response = self.core.rpc.call(
            peer,
            StreamClass::Replication,
            LaneRequest::Heads,
            HEADS_TIMEOUT,
        );
        match response.await {
            Ok(LaneResponse::Heads(heads)) => {
                heads.get(&lane).is_some_and(|head| head.next_seq > from)
            }
            // The lane is not responding, so it cannot offer the entries itself either.
            _ => true,
        }
    }

    async fn offer_replicas(
        &self,
        lane: LaneId,
        mut next: Seq,
        batch: &mut BatchSizer,
    ) -> Result<(), ProposeFailure> {
        loop {
            let entries = match self.read(lane, next, batch) {
                Ok(entries) if !entries.is_empty() => entries,
                Ok(_) => return Ok(()),
                Err(error) => {
                    tracing::error!(%error, "failed to read replicas to offer them");
                    return Ok(());
                }
            };
            let count = entries.len();
            match self.offer(entries).await?.get(&lane) {
                Some(wanted) if *wanted > next => {
                    batch.record_success();
                    next = *wanted;
                }
                _ => return Ok(()),
            }
            tracing::info!(lane = %lane.short(), count, "offered replicas on behalf of their lane");
        }
    }

    fn read(
        &self,
        lane: LaneId,
        from: Seq,
        batch: &BatchSizer,
    ) -> Result<Vec<Entry>, StorageError> {
        self.core
            .read_signed(lane, from, OFFER_ENTRIES_MAX, batch.bytes_max())
    }

    async fn offer(&self, entries: Vec<Entry>) -> Result<BTreeMap<LaneId, Seq>, ProposeFailure> {
        let command = Proposal::Ingest { entries };
        match self.core.proposer.propose(&command, OFFER_TIMEOUT).await? {
            Outcome::Ingested { next } => Ok(next),
            other => {
                tracing::warn!(?other, "an offer was not accepted");
                Ok(BTreeMap::new())
            }
        }
    }

    fn applied_lanes(&self) -> BTreeMap<LaneId, AppliedLane> {
        let lanes = self
            .core
            .state
            .read(|tables| StoreView::new(tables).lanes());
        match lanes {
            Ok(Ok(lanes)) => lanes
                .into_iter()
                .map(|record| {
                    let (head, peer) = (record.head, PeerId(record.peer));
                    (record.lane, AppliedLane { head, peer })
                })
                .collect(),
            Ok(Err(error)) => {
                tracing::error!(%error, "failed to read the store's lanes");
                BTreeMap::new()
            }
            Err(error) => {
                tracing::error!(%error, "failed to read the store's lanes");
                BTreeMap::new()
            }
        }
    }
}
