//! Uploads the store's committed entries to head office while this lane is the leader.
//!
//! Invariants:
//! - Each batch starts right after the cursor that head office last acknowledged. A new leader first sends an
//!   empty batch to query that cursor. It cannot rely on the store's cursor, because the previous leader may
//!   have died before committing it, and head office may have been restored from a backup.
//! - The store's cursor follows what head office has acknowledged, never what was sent.
//! - Only one operation is in flight at a time: a delivery, a cursor update or a pause.
//!
//! All committed entries are uploaded without filtering. The uploader keeps no state on disk.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use futures::future::BoxFuture;
use ledger::{Entry, Epoch, StoreId};
use providers::{SharedClock, SharedRandom, timeout};
use tokio::sync::watch;
use wire::{HQ_BATCH_ENTRIES_MAX, HqAck, HqBatch, HqEntry, HqLane};

use crate::{HqLink, HqLinkError};

/// The maximum size of a batch's entries in bytes. A batch with a single entry may exceed it.
pub const BATCH_BYTES_MAX: usize = 2 * 1024 * 1024;

/// The number of entries read at a time while filling a batch.
const READ_PAGE_SIZE: usize = 100;

/// How long new entries accumulate before they are sent, so that a busy store sends a few batches per second
/// instead of one per scan.
const BATCH_DELAY: Duration = Duration::from_millis(250);

/// The timeout for a delivery or a cursor update.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(12);

/// The delay after the first failure. It doubles with each further failure.
const BACKOFF_MIN: Duration = Duration::from_millis(500);
const BACKOFF_MAX: Duration = Duration::from_secs(30);

/// The identity of the store whose entries are uploaded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoreIdentity {
    pub id: StoreId,
    pub name: String,
    /// The store's current epoch. A recovered store reuses global sequence numbers, so head office's cursor
    /// may be ahead of the store's entries.
    pub epoch: Epoch,
}

/// The uploader's access to the store's committed state on this lane.
#[async_trait]
pub trait CommittedState: Send + Sync + 'static {
    /// Returns the store's identity, or `None` if this lane does not know it yet.
    fn store_identity(&self) -> Result<Option<StoreIdentity>, CommittedStateError>;
    /// Returns every lane ever admitted.
    fn lanes(&self) -> Result<Vec<HqLane>, CommittedStateError>;
    /// Returns the committed cursor. Head office is known to have all entries up to this point.
    fn hq_cursor(&self) -> Result<u64, CommittedStateError>;
    /// Returns up to `limit` applied entries after the global sequence number `after`, in order.
    fn entries_after(
        &self,
        after: u64,
        limit: usize,
    ) -> Result<Vec<(u64, Entry)>, CommittedStateError>;
    /// Proposes `ledger::Proposal::HqCursor` and waits until it is applied on this lane. Returns an error if
    /// the store refuses the cursor.
    async fn advance_cursor(&self, cursor: u64) -> Result<(), CommittedStateError>;
}

/// An error reading the committed state or proposing a change to it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct CommittedStateError(pub String);

pub struct UploaderDeps {
    pub committed: Arc<dyn CommittedState>,
    pub link: Arc<dyn HqLink>,
    pub clock: SharedClock,
    pub random: SharedRandom,
    /// Whether this lane is the leader. The uploader stops when the sender is dropped.
    pub is_leader: watch::Receiver<bool>,
    /// A value that changes whenever entries are applied, such as the applied index. The uploader stops when
    /// the sender is dropped.
    pub applied: watch::Receiver<u64>,
}

/// The status of this lane's uploader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UploadStatus {
    /// The cursor that head office last acknowledged. It is `None` before the first response and while
    /// another lane is the leader.
    pub acknowledged: Option<u64>,
    /// The number of head office's latest publication for this store, or 0 if it has not reported one.
    pub published: u64,
    /// A human-readable reason why the last attempt failed, or `None` if it succeeded.
    pub problem: Option<String>,
}

/// The upload task. It runs on every lane but is active only on the leader.
pub struct Uploader {
    committed: Arc<dyn CommittedState>,
    link: Arc<dyn HqLink>,
    clock: SharedClock,
    random: SharedRandom,
    is_leader: watch::Receiver<bool>,
    applied: watch::Receiver<u64>,
    status: watch::Sender<UploadStatus>,
    /// The operation in flight. It is `None` while another lane is the leader or there is nothing to send.
    work: Option<BoxFuture<'static, Event>>,
    leading: bool,
    /// Whether to send the next batch immediately, because the last one was full or only queried the cursor.
    more: bool,
    /// The number of consecutive attempts that failed or made no progress.
    failures: u32,
}

enum Event {
    Leading(bool),
    Applied,
    Delivered {
        /// The number of entries in the batch.
        sent: usize,
        /// The global sequence number of the batch's last entry, or 0 if it was empty.
        last: u64,
        response: Result<HqAck, HqLinkError>,
    },
    CursorMoved(Result<(), CommittedStateError>),
    PauseElapsed,
}

impl Uploader {
    pub fn new(deps: UploaderDeps) -> (Uploader, watch::Receiver<UploadStatus>) {
        let (status, watched) = watch::channel(UploadStatus::default());
        let uploader = Uploader {
            committed: deps.committed,
            link: deps.link,
            clock: deps.clock,
            random: deps.random,
            is_leader: deps.is_leader,
            applied: deps.applied,
            status,
            work: None,
            leading: false,
            more: false,
            failures: 0,
        };
        (uploader, watched)
    }

    /// Runs until the sender of `is_leader` or `applied` is dropped.
    pub async fn run(mut self) {
        let leading = *self.is_leader.borrow_and_update();
        self.apply(Event::Leading(leading));
        while let Some(event) = self.select().await {
            self.apply(event);
        }
    }

    /// Waits for the next event. Returns `None` once a sender has been dropped.
    async fn select(&mut self) -> Option<Event> {
        let Uploader {
            is_leader,
            applied,
            work,
            ..
        } = self;
        let work = async {
            match work {
                Some(work) => work.await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            biased;
            changed = is_leader.changed() => {
                changed.ok().map(|()| Event::Leading(*is_leader.borrow_and_update()))
            }
            event = work => Some(event),
            changed = applied.changed() => changed.ok().map(|()| Event::Applied),
        }
    }

    fn apply(&mut self, event: Event) {
        match event {
            Event::Leading(leading) => self.set_leading(leading),
            // If an operation is already in flight, do nothing: new entries are picked up when it completes.
            Event::Applied if self.leading && self.work.is_none() => self.pause(BATCH_DELAY),
            Event::Applied => {}
            Event::Delivered {
                sent,
                last,
                response,
            } => {
                self.work = None;
                match response {
                    Ok(ack) => self.on_ack(sent, last, ack),
                    Err(_) if sent > 0 && failpoints::is("cursor-moved-too-early") => {
                        let before = self.status.borrow().acknowledged.unwrap_or(0);
                        let cursor = before + sent as u64;
                        let published = 0;
                        self.on_ack(sent, last, HqAck { cursor, published });
                    }
                    Err(error) => self.on_failure(error.to_string()),
                }
            }
            Event::CursorMoved(response) => {
                self.work = None;
                match response {
                    Ok(()) => self.on_progress(),
                    Err(error) => self.on_failure(error.to_string()),
                }
            }
            Event::PauseElapsed => {
                self.work = None;
                self.upload();
            }
        }
        assert!(
            self.leading || self.work.is_none(),
            "only the leader uploads"
        );
    }

    fn set_leading(&mut self, leading: bool) {
        if leading == self.leading {
            return;
        }
        // Drop any operation started before the leadership change, because its result is stale.
        self.work = None;
        self.leading = leading;
        self.failures = 0;
        self.status.send_replace(UploadStatus::default());
        if leading {
            self.upload();
        }
    }

    /// Starts the next step, if any: querying head office's cursor, committing that cursor, or sending the
    /// entries after it.
    fn upload(&mut self) {
        if let Err(error) = self.try_upload() {
            self.on_failure(error.to_string());
        }
    }

    fn try_upload(&mut self) -> Result<(), CommittedStateError> {
        let Some(store) = self.committed.store_identity()? else {
            return Ok(());
        };
        let acknowledged = self.status.borrow().acknowledged;
        let Some(acknowledged) = acknowledged else {
            self.deliver(store, Vec::new(), true)?;
            return Ok(());
        };
        if acknowledged > self.committed.hq_cursor()? {
            self.move_cursor(acknowledged);
            return Ok(());
        }
        let (entries, more) = self.next_batch(acknowledged)?;
        if !entries.is_empty() {
            self.deliver(store, entries, more)?;
        }
        Ok(())
    }

    fn deliver(
        &mut self,
        store: StoreIdentity,
        entries: Vec<HqEntry>,
        more: bool,
    ) -> Result<(), CommittedStateError> {
        let mut lanes = self.committed.lanes()?;
        lanes.retain(|lane| entries.iter().any(|e| e.entry.lane == lane.lane));
        self.more = more;
        let sent = entries.len();
        let last = entries.last().map_or(0, |entry| entry.global);
        let batch = HqBatch {
            store: store.id,
            store_name: store.name,
            epoch: store.epoch,
            lanes,
            entries,
        };
        let (link, clock) = (self.link.clone(), self.clock.clone());
        self.start_operation(async move {
            let response = timeout(clock.as_ref(), ATTEMPT_TIMEOUT, link.deliver(batch)).await;
            let timeout_error =
                || HqLinkError::Unreachable(format!("no response within {ATTEMPT_TIMEOUT:?}"));
            let response = response.unwrap_or_else(|| Err(timeout_error()));
            Event::Delivered {
                sent,
                last,
                response,
            }
        });
        Ok(())
    }

    /// Returns the highest global sequence number that head office is known to have stored, along with all
    /// earlier entries.
    fn confirmed_cursor(
        &self,
        sent: usize,
        last: u64,
        cursor: u64,
    ) -> Result<u64, CommittedStateError> {
        let store = self.committed.store_identity()?;
        if store.is_none_or(|store| store.epoch.is_first()) {
            return Ok(cursor);
        }
        // After a recovery, head office's cursor may count entries from an earlier epoch. Cap it at the end
        // of the batch just delivered, or at the store's committed cursor if the batch was empty. This may
        // resend entries, which head office ignores.
        let known = match sent {
            0 => self.committed.hq_cursor()?,
            _ => last,
        };
        Ok(cursor.min(known))
    }

    fn on_ack(&mut self, sent: usize, last: u64, ack: HqAck) {
        let before = self.status.borrow().acknowledged;
        let held = match self.confirmed_cursor(sent, last, ack.cursor) {
            Ok(held) => held,
            Err(error) => return self.on_failure(error.to_string()),
        };
        self.status.send_modify(|status| {
            status.acknowledged = Some(held);
            status.published = ack.published;
        });
        // The cursor did not advance. This is expected once after head office is restored from a backup. Back
        // off anyway, to avoid a tight loop if it keeps happening.
        if sent > 0 && before.is_some_and(|before| held <= before) {
            return self.on_failure(format!(
                "head office has the store's entries up to {} and did not accept the {sent} \
                 that were sent; they will be sent again",
                held
            ));
        }
        self.on_progress();
    }

    fn move_cursor(&mut self, cursor: u64) {
        let (committed, clock) = (self.committed.clone(), self.clock.clone());
        self.start_operation(async move {
            let moved = committed.advance_cursor(cursor);
            let response = timeout(clock.as_ref(), ATTEMPT_TIMEOUT, moved).await;
            let timeout_error = || {
                CommittedStateError(format!(
                    "no response from the store within {ATTEMPT_TIMEOUT:?}"
                ))
            };
            Event::CursorMoved(response.unwrap_or_else(|| Err(timeout_error())))
        });
    }

    fn on_progress(&mut self) {
        self.failures = 0;
        self.status
            .send_if_modified(|status| status.problem.take().is_some());
        let cursor_is_behind = self.committed.hq_cursor().is_ok_and(|known| {
            let acknowledged = self.status.borrow().acknowledged;
            acknowledged > Some(known)
        });
        if cursor_is_behind || self.more {
            self.upload();
        } else {
            self.pause(BATCH_DELAY);
        }
    }

    fn on_failure(&mut self, problem: String) {
        tracing::warn!("upload to head office failed: {problem}");
        self.failures = self.failures.saturating_add(1);
        self.status
            .send_modify(|status| status.problem = Some(problem));
        let pause = backoff_delay(self.failures, self.random.next_u64());
        self.pause(pause);
    }

    fn pause(&mut self, pause: Duration) {
        let sleep = self.clock.sleep(pause);
        self.start_operation(async move {
            sleep.await;
            Event::PauseElapsed
        });
    }

    fn start_operation(&mut self, work: impl Future<Output = Event> + Send + 'static) {
        assert!(
            self.work.is_none(),
            "only one operation is in flight at a time"
        );
        self.work = Some(Box::pin(work));
    }

    /// Returns as many entries after `after` as fit in one batch, and whether the batch is full.
    fn next_batch(&self, after: u64) -> Result<(Vec<HqEntry>, bool), CommittedStateError> {
        let mut entries: Vec<HqEntry> = Vec::new();
        let mut bytes = 0;
        loop {
            let last = entries.last().map_or(after, |e| e.global);
            let page = self.committed.entries_after(last, READ_PAGE_SIZE)?;
            let page_is_last = page.len() < READ_PAGE_SIZE;
            for (global, entry) in page {
                if failpoints::is("uploader-skips-an-entry") && global.is_multiple_of(20) {
                    continue;
                }
                bytes += entry.bytes.len();
                let over = bytes > BATCH_BYTES_MAX && !entries.is_empty();
                if over || entries.len() == HQ_BATCH_ENTRIES_MAX {
                    return Ok((entries, true));
                }
                entries.push(HqEntry { global, entry });
            }
            if page_is_last {
                return Ok((entries, false));
            }
        }
    }
}

/// Returns the delay after `failures` consecutive failures. It uses capped exponential backoff with jitter
/// between 50% and 100%, so that the stores of a chain do not all retry at once.
pub(crate) fn backoff_delay(failures: u32, random: u64) -> Duration {
    let doublings = failures.saturating_sub(1).min(16);
    let whole = (BACKOFF_MIN * 2_u32.pow(doublings)).min(BACKOFF_MAX);
    let half_ms = u64::try_from(whole.as_millis() / 2).unwrap_or(u64::MAX);
    Duration::from_millis(half_ms + random % (half_ms + 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backoff_doubles_up_to_thirty_seconds() {
        let check = |failures, random, expected_ms: u64| {
            let pause = backoff_delay(failures, random);
            assert_eq!(pause, Duration::from_millis(expected_ms), "{failures}");
        };
        check(1, 0, 250);
        check(1, 250, 500);
        check(2, 0, 500);
        check(2, 500, 1000);
        check(6, 0, 8_000);
        check(7, 0, 15_000);
        check(7, 15_000, 30_000);
        check(u32::MAX, 15_000, 30_000);
    }
}
