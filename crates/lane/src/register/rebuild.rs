//! The register from its journal, as every start finds it, and the checkpoints that keep that short.

use ledger::{Entry, EntryBody, Fact, Head, Hlc, Seq};
use sale::{Event, Register, evolve};
use serde::{Deserialize, Serialize};
use tokio::sync::{broadcast, mpsc};

use super::answered::{Answered, REQUESTS_KEPT};
use super::{ReceiptMark, RegisterError, RegisterParts, Task, Volatile};
use crate::register::books::BookCache;
use crate::store_time::StoreTime;

/// Journal entries between two checkpoints of the register.
const CHECKPOINT_EVERY: Seq = 2000;
/// Entries read from the journal at once while the register is rebuilt.
const REPLAY_PAGE: usize = 2000;
const REPLAY_PAGE_BYTES: usize = 8 * 1024 * 1024;

const CHECKPOINT_FILE: &str = "register.checkpoint";

/// The register at a moment in its journal.
#[derive(Serialize, Deserialize)]
struct Checkpoint {
    format: u32,
    head: Head,
    hlc: Hlc,
    register: Register,
}

impl Task {
    /// The register as its journal leaves it.
    pub(super) fn rebuild(
        parts: RegisterParts,
        receipts: mpsc::UnboundedSender<ReceiptMark>,
    ) -> Result<Task, RegisterError> {
        let mut task = Task {
            now: Volatile {
                register: Register::default(),
                head: Head::default(),
            },
            time: StoreTime::default(),
            books: BookCache::default(),
            cluster_version: 0,
            answered: Answered::default(),
            stopped: None,
            priced: None,
            checkpointed: 0,
            events: broadcast::channel(1).0,
            receipts,
            parts,
        };
        if let Some(checkpoint) = task.read_checkpoint()? {
            task.checkpointed = checkpoint.head.next_seq - 1;
            task.parts.core.stamps.resume(checkpoint.hlc);
            task.now = Volatile {
                register: checkpoint.register,
                head: checkpoint.head,
            };
        }
        let fold_from = task.now.head.next_seq;
        // Some entries before the checkpoint are read for the ids of their commands alone.
        let ids_from = fold_from.saturating_sub(REQUESTS_KEPT as Seq).max(1);
        task.replay(ids_from, |task, entry, body| {
            if entry.seq >= fold_from {
                task.now.head = Head {
                    next_seq: entry.seq + 1,
                    hash: entry.hash(),
                };
                task.parts.core.stamps.resume(body.hlc);
                if let Fact::Register { event, .. } = &body.fact {
                    evolve(&mut task.now.register, event);
                }
            }
            if let Fact::Register {
                event,
                request: Some(id),
            } = body.fact
            {
                task.answered.remember_event(id, entry.seq, event);
            }
        })?;
        let store = task.parts.core.tentative.clone();
        task.priced = store.read(|tables| {
            let moment = task.moment(tables);
            task.price_cart(&moment)
        })??;
        Ok(task)
    }

    /// Reads the journal of this lane from `from` to its end.
    fn replay(
        &mut self,
        mut from: Seq,
        mut each: impl FnMut(&mut Task, &Entry, EntryBody),
    ) -> Result<(), RegisterError> {
        let lane = self.parts.core.identity.lane;
        loop {
            let page = self
                .parts
                .core
                .journal
                .read(lane, from, REPLAY_PAGE, REPLAY_PAGE_BYTES)?;
            let Some(last) = page.last() else {
                return Ok(());
            };
            from = last.seq + 1;
            for entry in &page {
                let body = entry.body()?;
                each(self, entry, body);
            }
        }
    }

    /// The checkpoint, if there is one that belongs to this journal.
    fn read_checkpoint(&self) -> Result<Option<Checkpoint>, RegisterError> {
        let Some(bytes) = self.parts.core.disk.read(CHECKPOINT_FILE)? else {
            return Ok(None);
        };
        // Whatever is wrong with a checkpoint, the journal has it all.
        let Ok(checkpoint) = cbor4ii::serde::from_slice::<Checkpoint>(&bytes) else {
            return Ok(None);
        };
        let last = checkpoint.head.next_seq - 1;
        let lane = self.parts.core.identity.lane;
        let entries = self.parts.core.journal.read(lane, last.max(1), 1, 1)?;
        let fits = entries
            .first()
            .is_some_and(|entry| entry.seq == last && entry.hash() == checkpoint.head.hash);
        Ok((checkpoint.format == 1 && fits).then_some(checkpoint))
    }

    pub(super) fn receipts_from(&mut self, from: Seq) -> Result<Vec<ReceiptMark>, RegisterError> {
        let mut marks = Vec::new();
        self.replay(from, |_, entry, body| {
            marks.extend(receipt_mark(entry.seq, &body.fact));
        })?;
        Ok(marks)
    }

    /// Between two sales, so that no cashier waits for it.
    pub(super) fn checkpoint_if_due(&mut self) {
        let seq = self.now.head.next_seq - 1;
        if self.now.register.cart.is_some() || seq < self.checkpointed + CHECKPOINT_EVERY {
            return;
        }
        let checkpoint = Checkpoint {
            format: 1,
            head: self.now.head,
            hlc: self.parts.core.stamps.newest(),
            register: self.now.register.clone(),
        };
        let bytes = cbor4ii::serde::to_vec(Vec::new(), &checkpoint);
        let bytes = bytes.expect("plain data always encodes");
        self.checkpointed = seq;
        if let Err(error) = self.parts.core.disk.write(CHECKPOINT_FILE, &bytes) {
            tracing::warn!(%error, "the register's checkpoint was not written");
        }
    }
}

/// The mark of a receipt, where the fact is one.
fn receipt_mark(seq: Seq, fact: &Fact) -> Option<ReceiptMark> {
    match fact {
        Fact::Register {
            event: Event::Completed { receipt, .. },
            ..
        } => Some(ReceiptMark {
            seq,
            at: receipt.priced_at,
        }),
        _ => None,
    }
}
