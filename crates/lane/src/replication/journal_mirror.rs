//! Sends this lane's journal to every sibling that can be reached, quorum or not, so that a sale
//! survives its lane.
//!
//! One task per sibling: it learns how far the sibling holds this lane's journal and sends what is
//! missing, batch after batch, each answered once it is durable there.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use ledger::{LaneId, LaneRecord, Seq};
use providers::{AbortHandle, PeerId, SharedClock, StreamClass, timeout};
use storage::Journal;
use tokio::sync::watch;
use wire::{LaneRequest, LaneResponse};

use crate::Core;
use crate::cluster::rpc_client::RpcClient;
use crate::replication::batch::Batch;
use crate::replication::flush_signal::FlushSignal;

/// Entries in one batch.
const BATCH_ENTRIES_MAX: usize = 500;
const ANSWER_LIMIT: Duration = Duration::from_secs(5);
/// After a failure, before the sibling is tried again.
const RETRY_AFTER: Duration = Duration::from_millis(500);

/// How far each sibling holds this lane's journal: the next sequence it wants.
pub type MirrorProgress = watch::Receiver<BTreeMap<LaneId, Seq>>;

/// The longest that anything waits for a copy.
const COPY_LIMIT: Duration = Duration::from_millis(100);

/// Waits for copies of what should survive this lane before it goes out of its hands.
#[derive(Clone)]
pub struct CopyWatch {
    pub held: MirrorProgress,
    pub flush_signal: FlushSignal,
    pub clock: SharedClock,
}

impl CopyWatch {
    /// Returns once a sibling holds this lane's journal up to `seq`, and after [`COPY_LIMIT`] at the latest;
    /// at once where no sibling was ever reached.
    pub async fn has(&mut self, seq: Seq) {
        if self.held.borrow().is_empty() {
            return;
        }
        self.flush_signal.copy_at_once(seq);
        let held = async {
            let has_it = |held: &BTreeMap<LaneId, Seq>| held.values().any(|next| *next > seq);
            // It fails where the lane closes.
            let _ = self.held.wait_for(has_it).await;
        };
        // No sale waits longer for a sibling that cannot be reached.
        timeout(self.clock.as_ref(), COPY_LIMIT, held).await;
    }
}

/// Keeps one sender per sibling.
pub struct JournalMirror {
    lane: LaneId,
    journal: Journal,
    links: Arc<RpcClient>,
    clock: SharedClock,
    flush_signal: FlushSignal,
    held: watch::Sender<BTreeMap<LaneId, Seq>>,
    senders: Mutex<BTreeMap<LaneId, AbortHandle>>,
}

impl JournalMirror {
    pub fn new(core: &Core, flush_signal: FlushSignal) -> Arc<JournalMirror> {
        Arc::new(JournalMirror {
            lane: core.identity.lane,
            journal: core.journal.clone(),
            links: core.links.clone(),
            clock: core.clock.clone(),
            flush_signal,
            held: watch::Sender::default(),
            senders: Mutex::default(),
        })
    }

    pub fn held(&self) -> MirrorProgress {
        self.held.subscribe()
    }

    pub fn watch(&self) -> CopyWatch {
        CopyWatch {
            held: self.held(),
            flush_signal: self.flush_signal.clone(),
            clock: self.clock.clone(),
        }
    }

    /// Starts a sender for each sibling that has none, and ends those of lanes that have left.
    pub fn set_siblings(self: &Arc<Self>, lanes: &[LaneRecord]) {
        let mut senders = self.senders.lock().unwrap_or_else(PoisonError::into_inner);
        for left in lanes.iter().filter(|record| !record.is_member()) {
            if let Some(sender) = senders.remove(&left.lane) {
                sender.abort();
            }
        }
        let siblings = lanes.iter().filter(|record| record.is_member());
        for record in siblings.filter(|record| record.lane != self.lane) {
            senders.entry(record.lane).or_insert_with(|| {
                let (copies, record) = (self.clone(), record.clone());
                providers::spawn(copies.send_to(record)).abort_handle()
            });
        }
    }

    /// Ends every sender.
    pub fn close(&self) {
        let mut senders = self.senders.lock().unwrap_or_else(PoisonError::into_inner);
        for (_, sender) in std::mem::take(&mut *senders) {
            sender.abort();
        }
    }

    async fn send_to(self: Arc<Self>, sibling: LaneRecord) {
        let peer = PeerId(sibling.peer.clone());
        let mut commits = self.journal.subscribe();
        let mut batch = Batch::new();
        loop {
            let sent = self.bring_up_to_date(&sibling, &peer, &mut commits, &mut batch);
            if let Err(reason) = sent.await {
                batch.failed();
                tracing::debug!(sibling = sibling.name, reason, "copies wait");
            }
            self.clock.sleep(RETRY_AFTER).await;
        }
    }

    /// Sends all that is missing, then what is appended; returns when something goes wrong.
    async fn bring_up_to_date(
        &self,
        sibling: &LaneRecord,
        peer: &PeerId,
        commits: &mut watch::Receiver<u64>,
        batch: &mut Batch,
    ) -> Result<(), String> {
        let text = |error: &dyn std::fmt::Display| error.to_string();
        let asked = self
            .links
            .ask(peer, StreamClass::Copies, LaneRequest::Heads, ANSWER_LIMIT);
        let mut next = match asked.await.map_err(|e| text(&e))? {
            LaneResponse::Heads(heads) => heads.get(&self.lane).map_or(1, |head| head.next_seq),
            other => return Err(format!("an unexpected answer: {other:?}")),
        };
        next += u64::from(planted::is("copies-skip-an-entry"));
        self.note(sibling.lane, next);
        loop {
            commits.mark_unchanged();
            let end = self.journal.head(self.lane).next_seq;
            if end < next {
                return Err("the sibling holds more of this journal than there is".to_owned());
            }
            if end == next {
                commits.changed().await.map_err(|e| text(&e))?;
                continue;
            }
            self.flush_signal.gather_copies(next, end).await;
            let entries = self
                .journal
                .read(self.lane, next, BATCH_ENTRIES_MAX, batch.bytes_max())
                .map_err(|e| text(&e))?;
            let ask = LaneRequest::Copy { entries };
            let asked = self.links.ask(peer, StreamClass::Copies, ask, ANSWER_LIMIT);
            let held = match asked.await.map_err(|e| text(&e))? {
                LaneResponse::Copied { next } => next.get(&self.lane).copied(),
                other => return Err(format!("an unexpected answer: {other:?}")),
            };
            match held {
                Some(held) if held > next => next = held,
                _ => return Err("the sibling did not take a copy".to_owned()),
            }
            batch.arrived();
            self.note(sibling.lane, next);
        }
    }

    fn note(&self, sibling: LaneId, next: Seq) {
        self.held.send_modify(|held| {
            held.insert(sibling, next);
        });
    }
}
