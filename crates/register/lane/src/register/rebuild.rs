//! Rebuilds the register from its journal at startup, and writes the checkpoints that keep rebuilding fast.

use ledger::{Entry, EntryError, Fact, Head, Hlc, Seq};
use model::Register;
use replica::{LaneError, StoreTime};
use sale::{evolve, skip_quarantined};
use serde::{Deserialize, Serialize};
use tokio::sync::{broadcast, mpsc};

use super::books::BookCache;
use super::handle::ReceiptMark;
use super::response_cache::{CACHED_RESPONSES_MAX, ResponseCache};
use super::{RegisterDeps, RegisterTask, WorkingState};

/// The number of entries read at once during a rebuild.
const REPLAY_PAGE_ENTRIES: usize = 2000;
const REPLAY_PAGE_BYTES: usize = 8 * 1024 * 1024;

const CHECKPOINT_FILE: &str = "register.checkpoint";

/// The register's state at one position in its journal.
#[derive(Serialize, Deserialize)]
struct Checkpoint {
    format: u32,
    head: Head,
    hlc: Hlc,
    register: Register,
}

impl RegisterTask {
    /// Rebuilds the register by replaying its journal. Also returns the wall-clock time of its last event, or
    /// 0 if that was too long ago to be replayed.
    pub(super) async fn rebuild(
        parts: RegisterDeps,
        receipts: mpsc::UnboundedSender<ReceiptMark>,
    ) -> Result<(RegisterTask, u64), LaneError> {
        let mut task = RegisterTask {
            state: Default::default(),
            core: parts.sources.core.clone(),
            current: WorkingState::default(),
            time: StoreTime::default(),
            books: BookCache::default(),
            cluster_version: 0,
            responses: ResponseCache::default(),
            outbox: super::RegisterOutbox::load(&parts.sources.core)?,
            stopped: None,
            unwritten_start: None,
            priced: None,
            keys: model::Keys::default(),
            checkpointed: 0,
            events: broadcast::Sender::new(super::EVENT_BUFFER_SIZE),
            receipts,
            parts,
        };

        if let Some(checkpoint) = task.read_checkpoint()? {
            task.checkpointed = checkpoint.head.next_seq - 1;
            task.core.hybrid_clock.resume_from(checkpoint.hlc);
            task.current = WorkingState {
                register: checkpoint.register,
                head: checkpoint.head,
            };
        }

        let fold_from = task.current.head.next_seq;
        // Start reading before the checkpoint. The earlier entries are used only to recover their command
        // ids.
        let ids_from = fold_from.saturating_sub(CACHED_RESPONSES_MAX as Seq).max(1);
        let mut last_event_ms = 0;
        task.replay(ids_from, |task, entry, fact| {
            if let Some(Fact::Register { .. }) = fact {
                // An unreadable time counts as long ago, which locks the register.
                last_event_ms = entry.timestamp().unwrap_or_default().wall_ms;
            }
            if entry.seq >= fold_from {
                task.fold_entry(entry, fact.as_ref());
            }
            if let Some(Fact::Register {
                event,
                request: Some(id),
            }) = fact
            {
                task.responses.insert_event(id, entry.seq, event);
            }
        })
        .await?;

        let store = task.core.tentative.clone();
        let display = store.read(|tables| {
            let snapshot = task.store_snapshot(tables);
            task.prepare_display(&snapshot)
        })?;
        task.set_display(display);
        Ok((task, last_event_ms))
    }

    /// Applies the next journal entry to the register. `fact` is `None` if the entry is quarantined.
    fn fold_entry(&mut self, entry: &Entry, fact: Option<&Fact>) {
        self.current.head = entry.head();
        // The default is the earliest timestamp, so it leaves the clock as it is.
        let timestamp = entry.timestamp().unwrap_or_default();
        self.core.hybrid_clock.resume_from(timestamp);
        let register = &mut self.current.register;
        match fact {
            Some(Fact::Register { event, .. }) => evolve(register, event),
            Some(_) => {}
            None => match entry.decode().map(|body| body.fact) {
                Ok(Fact::Register { event, .. }) => skip_quarantined(register, Some(&event)),
                Ok(_) => {}
                Err(_) => skip_quarantined(register, None),
            },
        }
    }

    /// Reads this lane's journal, starting at sequence number `from`. The fact of an invalid or unreadable
    /// entry is passed as `None`.
    async fn replay(
        &mut self,
        mut from: Seq,
        mut each: impl FnMut(&mut RegisterTask, &Entry, Option<Fact>),
    ) -> Result<(), LaneError> {
        let lane = self.core.identity.lane;
        loop {
            let core = &self.core;
            let page = match core
                .journal
                .read(lane, from, REPLAY_PAGE_ENTRIES, REPLAY_PAGE_BYTES)
            {
                // Only a replay without a checkpoint reaches this far back.
                Err(missing @ storage::StorageError::SegmentMissing(id)) => {
                    tracing::info!("fetching {id} to rebuild the register");
                    let segment = Box::pin(core.replica.obtain_segment(id))
                        .await
                        .map_err(|_| missing)?;
                    Vec::from_iter(
                        segment
                            .entries()
                            .iter()
                            .filter(|entry| entry.seq >= from)
                            .cloned(),
                    )
                }
                page => page?,
            };

            let Some(last) = page.last() else {
                return Ok(());
            };
            from = last.seq + 1;

            for entry in &page {
                let fact = match entry.body() {
                    Ok(body) => Some(body.fact),
                    Err(newer @ EntryError::UnsupportedVersion { .. }) => return Err(newer.into()),
                    Err(error) => {
                        tracing::error!(%error, "skipping an entry in this lane's journal");
                        None
                    }
                };
                each(self, entry, fact);
            }
        }
    }

    /// Returns the checkpoint, if one exists and belongs to this journal.
    fn read_checkpoint(&self) -> Result<Option<Checkpoint>, LaneError> {
        let Some(bytes) = storage::read_checked(self.core.disk.as_ref(), CHECKPOINT_FILE)? else {
            return Ok(None);
        };
        // A bad checkpoint can be ignored, because the journal has all the data.
        let Ok(checkpoint) = cbor4ii::serde::from_slice::<Checkpoint>(&bytes) else {
            return Ok(None);
        };
        let last = checkpoint.head.next_seq - 1;
        let lane = self.core.identity.lane;
        let entries = self.core.journal.read(lane, last.max(1), 1, 1)?;
        let fits = entries
            .first()
            .is_some_and(|entry| entry.seq == last && entry.hash() == checkpoint.head.hash);
        Ok((checkpoint.format == 1 && fits).then_some(checkpoint))
    }

    pub(super) async fn receipts_from(&mut self, from: Seq) -> Result<Vec<ReceiptMark>, LaneError> {
        // Sealed entries were applied, even if this lane's state has yet to catch up with them.
        let core = &self.core;
        let from = from.max(core.journal.base(core.identity.lane)?.next_seq);
        let mut marks = Vec::new();
        self.replay(from, |_, entry, fact| {
            if let Some(Fact::Register { event, .. }) = fact
                && let Some(receipt) = event.receipt()
            {
                marks.push(ReceiptMark {
                    seq: entry.seq,
                    at: receipt.priced_at,
                });
            }
        })
        .await?;
        Ok(marks)
    }

    /// Writes a checkpoint if one is due. This happens only between sales, so that no cashier waits for it.
    pub(super) fn checkpoint_if_due(&mut self) {
        let seq = self.last_seq();
        let due = self.checkpointed + self.core.timeouts.checkpoint_entries;
        if self.current.register.cart.is_some() || seq < due {
            return;
        }
        let checkpoint = Checkpoint {
            format: 1,
            head: self.current.head,
            hlc: self.core.hybrid_clock.latest_timestamp(),
            register: self.current.register.clone(),
        };
        let bytes = cbor4ii::serde::to_vec(Vec::new(), &checkpoint);
        let bytes = bytes.expect("plain data always encodes");
        self.checkpointed = seq;
        if let Err(error) = storage::write_checked(self.core.disk.as_ref(), CHECKPOINT_FILE, &bytes)
        {
            tracing::warn!(%error, "the register's checkpoint was not written");
        }
    }
}
