//! Controls when journal entries are sent to other lanes, and offered to the store's log.
//!
//! - Receipts, and entries that a caller is waiting for, are offered immediately.
//! - Scans and other edits of an open cart are *deferred*: they are offered with the next entry of another
//!   kind, which is normally the receipt. The cart survives its lane all the same, because the peers hold
//!   replicas, and a takeover commits them.
//! - Everything else is batched for up to 50 ms.
//!
//! Replication to peers is batched for 10 ms unless a caller is waiting for a replica
//! ([`FlushSignal::replicate_now`]). Receipts do not skip this delay, because committing a receipt already
//! puts it on a majority of disks. The extra writes would only slow that commit down.

use std::sync::Arc;
use std::time::Duration;

use ledger::{Fact, Seq};
use model::{CartEvent, Event, SaleEvent};
use providers::SharedClock;
use tokio::sync::watch;

/// How long an entry may wait for a batch to fill before it is offered to the store.
const OFFER_BATCH_DELAY: Duration = Duration::from_millis(50);
/// How long an entry may wait before it is replicated. This is short enough for the entry to reach a peer's
/// disk within 50 ms.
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
    due: Arc<watch::Sender<Seq>>,
    urgent: Arc<watch::Sender<Seq>>,
    /// The highest sequence number that a caller is waiting to have replicated.
    awaited: Arc<watch::Sender<Seq>>,
}

impl FlushSignal {
    pub(crate) fn new(clock: SharedClock) -> FlushSignal {
        FlushSignal {
            clock,
            due: Arc::new(watch::Sender::new(0)),
            urgent: Arc::new(watch::Sender::new(0)),
            awaited: Arc::new(watch::Sender::new(0)),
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
    use std::future::Future;
    use std::task::Poll;

    use super::*;
    use crate::base::manual_clock::ManualClock;

    #[test]
    fn only_urgent_or_large_batches_flush_immediately() {
        let check = |urgent: Seq, from: Seq, end: Seq, at_once: bool| {
            let flush_signal = FlushSignal::new(ManualClock::at(0));
            flush_signal.flush(urgent);
            let mut gather = std::pin::pin!(flush_signal.wait_to_offer(from, end));
            let mut context = std::task::Context::from_waker(std::task::Waker::noop());
            let polled = gather.as_mut().poll(&mut context);
            let is_ready = matches!(polled, Poll::Ready(()));
            assert_eq!(is_ready, at_once, "urgent {urgent}, {from}..{end}");
            // Offering an entry immediately does not also replicate it immediately.
            let mut copies = std::pin::pin!(flush_signal.wait_to_replicate(from, end));
            let are_many = copies.as_mut().poll(&mut context).is_ready();
            assert_eq!(are_many, end - from >= PENDING_MAX, "copies {from}..{end}");
            flush_signal.replicate_now(from);
            let mut awaited = std::pin::pin!(flush_signal.wait_to_replicate(from, end));
            assert!(awaited.as_mut().poll(&mut context).is_ready());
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
        let mut gather = std::pin::pin!(flush_signal.wait_to_offer(7, 8));
        let mut context = std::task::Context::from_waker(std::task::Waker::noop());
        assert!(gather.as_mut().poll(&mut context).is_ready());
    }
}
