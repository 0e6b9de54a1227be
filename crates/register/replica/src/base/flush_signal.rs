//! Controls when journal entries are sent to other lanes, and offered to the store's log.
//!
//! - Receipts, and entries that a caller is waiting for, are offered immediately.
//! - Scans and other edits of an open cart are *deferred*: they are offered with the next entry of another
//!   kind, which is normally the receipt. The cart survives its lane all the same, because the peers hold
//!   them in memory, and a takeover commits them.
//! - Everything else is batched for up to 50 ms.
//!
//! Replication to peers is batched for 10 ms unless a caller is waiting for a replica
//! ([`FlushSignal::replicate_now`]). Receipts do not skip this delay, because committing a receipt already
//! puts it on a majority of disks. The extra writes would only slow that commit down.

use std::time::Duration;

use ledger::{Fact, Seq};
use model::{CartEvent, Event, SaleEvent};
use providers::SharedClock;
use tokio::sync::watch;

/// How long an entry may wait for a batch to fill before it is offered to the store.
const OFFER_BATCH_DELAY: Duration = Duration::from_millis(50);
/// How long an entry may wait before it is replicated. This is short enough for the entry to reach a peer
/// within 50 ms.
const REPLICA_BATCH_DELAY: Duration = Duration::from_millis(10);
/// Flush without waiting once this many entries are pending.
const PENDING_MAX: Seq = 64;

/// The limits on how long and how many entries are deferred. A claim must have room to carry them along.
pub const DEFERRAL_MAX: Duration = Duration::from_secs(30);
pub const DEFERRED_ENTRIES_MAX: Seq = 32;

/// Whether a fact only edits an open cart, in a way that involves no money, reservation or earlier receipt.
pub fn is_deferrable(fact: &Fact) -> bool {
    let Fact::Register { event, .. } = fact else {
        return false;
    };
    match event {
        Event::Cart(CartEvent::LineAdded { line, .. }) => line.receipted_return().is_none(),
        Event::Sale(SaleEvent::CartOpened { .. })
        | Event::Cart(
            CartEvent::QuantityChanged { .. }
            | CartEvent::PriceOverridden { .. }
            | CartEvent::LineVoided { .. }
            | CartEvent::LinesMerged { .. }
            | CartEvent::NoteAdded { .. }
            | CartEvent::AgeConfirmed { .. }
            | CartEvent::CustomerSet { .. }
            | CartEvent::CouponAdded { .. }
            | CartEvent::DiscountApplied { .. }
            | CartEvent::ScanRefused { .. }
            | CartEvent::TenderStarted { .. },
        ) => true,
        _ => false,
    }
}

/// Marks entries in this lane's journal as urgent, so that the sender tasks skip the batching delay.
#[derive(Clone)]
pub struct FlushSignal {
    clock: SharedClock,
    /// The highest sequence number that must not be deferred.
    due: watch::Sender<Seq>,
    urgent: watch::Sender<Seq>,
    /// The highest sequence number that a caller is waiting to have replicated.
    awaited: watch::Sender<Seq>,
}

impl FlushSignal {
    pub(crate) fn new(clock: SharedClock) -> FlushSignal {
        FlushSignal {
            clock,
            due: watch::Sender::new(0),
            urgent: watch::Sender::new(0),
            awaited: watch::Sender::new(0),
        }
    }

    /// Requests that entries up to `seq` be offered to the store immediately.
    pub fn flush(&self, seq: Seq) {
        raise(&self.urgent, seq);
        self.mark_due(seq);
    }

    /// Ends the deferral of the entries up to `seq`.
    pub fn mark_due(&self, seq: Seq) {
        raise(&self.due, seq);
    }

    /// Subscribes to the highest sequence number that must not be deferred.
    pub fn watch_due(&self) -> watch::Receiver<Seq> {
        self.due.subscribe()
    }

    /// Requests that entries up to `seq` be replicated immediately.
    pub(crate) fn replicate_now(&self, seq: Seq) {
        raise(&self.awaited, seq);
    }

    /// Waits until the entries in `from..end` should be offered to the store.
    pub(crate) async fn wait_to_offer(&self, from: Seq, end: Seq) {
        self.linger(&self.urgent, OFFER_BATCH_DELAY, from, end)
            .await;
    }

    /// Waits until the entries in `from..end` should be replicated.
    pub(crate) async fn wait_to_replicate(&self, from: Seq, end: Seq) {
        self.linger(&self.awaited, REPLICA_BATCH_DELAY, from, end)
            .await;
    }

    /// Waits for more entries, unless an entry at or after `from` must be flushed immediately.
    async fn linger(&self, urgent: &watch::Sender<Seq>, limit: Duration, from: Seq, end: Seq) {
        if end.saturating_sub(from) >= PENDING_MAX {
            return;
        }
        let mut urgent = urgent.subscribe();
        tokio::select! {
            biased;
            _ = urgent.wait_for(|seq| *seq >= from) => {}
            () = self.clock.sleep(limit) => {}
        }
    }
}

fn raise(mark: &watch::Sender<Seq>, seq: Seq) {
    mark.send_if_modified(|raised| {
        let more = seq > *raised;
        *raised = seq.max(*raised);
        more
    });
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;
    use crate::base::manual_clock::ManualClock;

    #[test]
    fn only_urgent_or_large_batches_flush_immediately() {
        let check = |urgent: Seq, from: Seq, end: Seq, at_once: bool| {
            let flush_signal = FlushSignal::new(ManualClock::at(0));
            flush_signal.flush(urgent);
            let is_ready = flush_signal
                .wait_to_offer(from, end)
                .now_or_never()
                .is_some();
            assert_eq!(is_ready, at_once, "urgent {urgent}, {from}..{end}");
            // Offering an entry immediately does not also replicate it immediately.
            let replicates = || {
                flush_signal
                    .wait_to_replicate(from, end)
                    .now_or_never()
                    .is_some()
            };
            assert_eq!(
                replicates(),
                end - from >= PENDING_MAX,
                "copies {from}..{end}"
            );
            flush_signal.replicate_now(from);
            assert!(replicates());
        };
        check(0, 1, 2, false);
        check(4, 5, 6, false);
        check(5, 5, 6, true);
        check(9, 5, 10, true);
        check(0, 1, 1 + PENDING_MAX, true);
        check(0, 1, PENDING_MAX, false);
    }

    #[test]
    fn an_earlier_flush_request_does_not_cancel_a_later_one() {
        let flush_signal = FlushSignal::new(ManualClock::at(0));
        flush_signal.flush(7);
        flush_signal.flush(3);
        assert!(flush_signal.wait_to_offer(7, 8).now_or_never().is_some());
    }
}
