//! Replicates this lane's journal to every reachable peer, with or without a quorum, so that a sale survives
//! the loss of its lane.
//!
//! There is one task per peer. The task asks how much of the journal the peer has and sends the rest in
//! batches. The peer acknowledges each batch once it is durable. Edits of an open cart are the exception: the peer only
//! [buffers](crate::services::cart_buffers) them, and gets them again with the next entry of another kind.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use consensus::BatchSizer;
use ledger::{LaneId, LaneRecord, LaneSigner, Seq, StoreId, sign_entries};
use parking_lot::Mutex;
use providers::{AbortHandle, PeerId, SharedClock, StreamClass, timeout};
use storage::Journal;
use tokio::sync::watch;
use wire::{LaneRequest, LaneResponse};

use crate::base::flush_signal::{DEFERRED_ENTRIES_MAX, FlushSignal};
use crate::context::Core;
use crate::replication::fork_rescue::has_foreign_entries;
use crate::rpc::rpc_client::RpcClient;

/// The maximum number of entries in one batch.
const BATCH_ENTRIES_MAX: usize = 500;
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);
/// The delay before retrying a peer after a failure.
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// How much of this lane's journal each peer has. The value is the first sequence number that the peer is
/// missing. Only deferred edits of an open cart may be in its memory instead of on its disk.
pub type MirrorProgress = watch::Receiver<BTreeMap<LaneId, Seq>>;

/// Whether this lane's entries before `end` are on as many lanes as there are in a majority of `voters`.
pub fn has_majority_of_copies(progress: &MirrorProgress, voters: usize, end: Seq) -> bool {
    progress
        .borrow()
        .values()
        .filter(|next| **next >= end)
        .count()
        >= voters / 2
}

/// How long a caller waits for a replica: a fixed time for the peer's disk, and some round trips, because a batch may
/// be in flight and Wi-Fi stalls. The maximum is short enough that no caller takes the wait for a frozen process.
const REPLICA_DISK_TIME: Duration = Duration::from_millis(100);
const REPLICA_ROUND_TRIPS: u32 = 4;
const REPLICA_TIMEOUT_MAX: Duration = Duration::from_millis(950);

/// Lets a caller wait until an entry is replicated before causing a side effect, such as charging a card. The
/// entry then survives the loss of this lane.
#[derive(Clone)]
pub struct ReplicaWatch {
    pub progress: MirrorProgress,
    pub flush_signal: FlushSignal,
    pub(crate) core: Arc<Core>,
}

impl ReplicaWatch {
    /// Waits until a peer holds this lane's journal up to `seq`, or for as long as that should take. Returns
    /// immediately if no peer is connected.
    pub async fn wait_for_replica(&mut self, seq: Seq) {
        self.wait_for_replica_within(seq, Duration::MAX).await;
    }

    /// Like [`ReplicaWatch::wait_for_replica`], for a caller that has only `budget` left.
    pub async fn wait_for_replica_within(&mut self, seq: Seq, budget: Duration) {
        let core = &self.core;
        let is_alone =
            self.progress.borrow().is_empty() || core.network.connected_peers().is_empty();
        if is_alone || failpoints::is("replica-not-awaited") {
            return;
        }

        self.flush_signal.replicate_now(seq);
        let has_it = |held: &BTreeMap<LaneId, Seq>| held.values().any(|next| *next > seq);
        // This fails only if the lane is closing.
        let held = async { drop(self.progress.wait_for(has_it).await) };

        let expected = REPLICA_DISK_TIME + core.consensus.round_trip() * REPLICA_ROUND_TRIPS;
        let limit = expected
            .min(REPLICA_TIMEOUT_MAX)
            .min(budget.max(REPLICA_DISK_TIME));
        timeout(core.clock.as_ref(), limit, held).await;
    }
}

/// Whether a peer may keep the `unstored` entries in memory. `due` is the last entry that is not deferred. The edit that
/// follows it is stored at once, so that every lane knows that a sale is open.
fn can_buffer(due: Seq, unstored: Range<Seq>) -> bool {
    due + 1 < unstored.start && unstored.end - unstored.start <= DEFERRED_ENTRIES_MAX
}

/// Runs one sender task per peer.
pub struct JournalMirror {
    store: StoreId,
    lane: LaneId,
    key: Arc<dyn LaneSigner>,
    journal: Journal,
    rpc: Arc<RpcClient>,
    clock: SharedClock,
    flush_signal: FlushSignal,
    progress: watch::Sender<BTreeMap<LaneId, Seq>>,
    senders: Mutex<BTreeMap<LaneId, AbortHandle>>,
}

impl JournalMirror {
    pub fn new(core: &Core) -> Arc<JournalMirror> {
        Arc::new(JournalMirror {
            store: core.identity.store,
            lane: core.identity.lane,
            key: core.key.clone(),
            journal: core.journal.clone(),
            rpc: core.rpc.clone(),
            clock: core.clock.clone(),
            flush_signal: core.flush_signal.clone(),
            progress: watch::Sender::default(),
            senders: Mutex::default(),
        })
    }

    pub fn progress(&self) -> MirrorProgress {
        self.progress.subscribe()
    }

    /// Starts a sender for each new peer and stops the senders for lanes that have left, whose replicas no longer count.
    pub fn set_peers(self: &Arc<Self>, lanes: &[LaneRecord]) {
        let mut senders = self.senders.lock();
        for left in lanes.iter().filter(|record| !record.is_member()) {
            if let Some(sender) = senders.remove(&left.lane) {
                sender.abort();
            }
            self.progress
                .send_if_modified(|held| held.remove(&left.lane).is_some());
        }
        let members = lanes.iter().filter(|record| record.is_member());
        for record in members.filter(|record| record.lane != self.lane) {
            senders.entry(record.lane).or_insert_with(|| {
                providers::spawn(self.clone().send_to(record.clone())).abort_handle()
            });
        }
    }

    /// Stops all senders.
    pub fn close(&self) {
        let mut senders = self.senders.lock();
        for (_, sender) in std::mem::take(&mut *senders) {
            sender.abort();
        }
    }

    async fn send_to(self: Arc<Self>, target: LaneRecord) {
        let mut batch = BatchSizer::large();
        loop {
            if let Err(reason) = self.bring_up_to_date(&target, &mut batch).await {
                batch.record_failure();
                tracing::debug!(
                    peer = target.name,
                    reason = reason.to_string(),
                    "failed to replicate to a peer"
                );
            }
            self.clock.sleep(RETRY_DELAY).await;
        }
    }

    /// Sends the missing entries and then streams new ones. Returns only on an error.
    async fn bring_up_to_date(
        &self,
        target: &LaneRecord,
        batch: &mut BatchSizer,
    ) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
        let peer = PeerId(target.peer.clone());
        let call = |request| {
            self.rpc
                .call(&peer, StreamClass::Replication, request, RESPONSE_TIMEOUT)
        };

        let head = match call(LaneRequest::Heads).await? {
            LaneResponse::Heads(heads) => heads.get(&self.lane).copied().unwrap_or_default(),
            other => return Err(format!("unexpected response: {other:?}").into()),
        };
        let mut stored = head.next_seq + u64::from(failpoints::is("replication-skips-an-entry"));
        let own = self.journal.head(self.lane);
        // A clone's branch is no replica. If it is shorter, the next batch makes the peer notice the fork.
        if head == own || !has_foreign_entries(&self.journal, self.lane, head)? {
            self.set_progress(target.lane, stored);
        } else if stored >= own.next_seq {
            return Err("the peer holds another branch of this journal".into());
        }

        // The peer has the entries before `stored` on its disk, and those before `next` at least in memory.
        let mut next = stored;
        let mut commits = self.journal.subscribe();
        let mut due = self.flush_signal.watch_due();
        loop {
            commits.mark_unchanged();
            let end = self.journal.head(self.lane).next_seq;
            if end < next {
                return Err("the peer holds more of this journal than exists here".into());
            }
            if end == next {
                tokio::select! {
                    biased;
                    changed = commits.changed() => {
                        changed?;
                        continue;
                    }
                    _ = due.wait_for(|due| (stored..next).contains(due)) => {}
                }
            }

            // A peer that lacks sealed entries normally skips to the end of the segments automatically.
            if end - next > BATCH_ENTRIES_MAX as u64
                && self
                    .journal
                    .base(self.lane)
                    .is_ok_and(|base| next < base.next_seq)
            {
                self.clock.sleep(RETRY_DELAY).await;
            }
            self.flush_signal.wait_to_replicate(next, end).await;

            // An entry is marked as due before it is written, so the mark covers everything before this end.
            let end = self.journal.head(self.lane).next_seq;
            let is_buffered = can_buffer(*due.borrow(), stored..end);
            let from = if is_buffered { next } else { stored };
            let count = BATCH_ENTRIES_MAX.min((end - from) as usize);
            let mut entries =
                self.journal
                    .read_cached(self.lane, from, count, batch.bytes_max())?;
            sign_entries(self.store, self.lane, self.key.as_ref(), &mut entries);

            let bytes = entries.iter().map(|entry| entry.bytes.len()).sum();
            let request = if is_buffered {
                LaneRequest::Buffer { entries }
            } else {
                LaneRequest::Replicate { entries }
            };
            match call(request).await? {
                LaneResponse::Buffered { next: held } if is_buffered && held > next => next = held,
                LaneResponse::Replicated { next: held } => match held.get(&self.lane) {
                    Some(&held) if held > stored => {
                        stored = held;
                        next = held;
                    }
                    _ => return Err("the peer did not store the batch".into()),
                },
                other => return Err(format!("unexpected response: {other:?}").into()),
            }
            batch.record_success(bytes);
            self.set_progress(target.lane, next);
        }
    }

    fn set_progress(&self, target: LaneId, next: Seq) {
        self.progress.send_modify(|held| {
            held.insert(target, next);
        });
    }
}
