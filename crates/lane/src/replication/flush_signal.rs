//! Controls when journal entries are sent to other lanes. Receipts are offered to the store's log
//! immediately, and everything else is batched for up to 50 ms.
//!
//! Batching does not delay the cashier: a scan is already durable on its own lane, and it is sent long before
//! the next item is scanned. Without batching, every scan would cost one commit on each peer and one entry in
//! the store's log.
//!
//! Replication to peers is batched for 10 ms unless a caller is waiting for a replica
//! ([`FlushSignal::replicate_now`]). Receipts do not skip this delay, because committing a receipt already
//! puts it on a majority of disks. The extra writes would only slow that commit down.

use std::sync::Arc;
use std::time::Duration;

use ledger::Seq;
use providers::SharedClock;
use tokio::sync::watch;

/// How long an entry may wait for a batch to fill before it is offered to the store.
const OFFER_BATCH_DELAY: Duration = Duration::from_millis(50);
/// How long an entry may wait before it is replicated. This is short enough for the entry to reach a peer's
/// disk within 50 ms.
const REPLICA_BATCH_DELAY: Duration = Duration::from_millis(10);
/// Flush without waiting once this many entries are pending.
const PENDING_MAX: Seq = 64;

/// Marks entries in this lane's journal as urgent, so that the sender tasks skip the batching delay.
#[derive(Clone)]
pub struct FlushSignal {
    clock: SharedClock,
    urgent: Arc<watch::Sender<Seq>>,
    /// The highest sequence number that a caller is waiting to have replicated.
    awaited: Arc<watch::Sender<Seq>>,
}

impl FlushSignal {
    pub fn new(clock: SharedClock) -> FlushSignal {
        FlushSignal {
            clock,
            urgent: Arc::new(watch::Sender::new(0)),
            awaited: Arc::new(watch::Sender::new(0)),
        }
    }

    /// Requests that entries up to `seq` be offered to the store immediately.
    pub fn flush(&self, seq: Seq) {
        raise(&self.urgent, seq);
    }

    /// Requests that entries up to `seq` be replicated immediately.
    pub fn replicate_now(&self, seq: Seq) {
        raise(&self.awaited, seq);
    }

    /// Waits until the entries in `from..end` should be offered to the store.
    pub async fn wait_to_offer(&self, from: Seq, end: Seq) {
        self.linger(&self.urgent, OFFER_BATCH_DELAY, from, end)
            .await;
    }

    /// Waits until the entries in `from..end` should be replicated.
    pub async fn wait_to_replicate(&self, from: Seq, end: Seq) {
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

    use futures::future::BoxFuture;
    use providers::Clock;

    use super::*;

    /// A clock that never advances.
    struct FrozenClock;

    impl Clock for FrozenClock {
        fn wall_ms(&self) -> u64 {
            0
        }
        fn monotonic_time(&self) -> Duration {
            Duration::ZERO
        }
        fn sleep(&self, _: Duration) -> BoxFuture<'static, ()> {
            Box::pin(std::future::pending())
        }
    }

    #[test]
    fn only_urgent_or_large_batches_flush_immediately() {
        let check = |urgent: Seq, from: Seq, end: Seq, at_once: bool| {
            let flush_signal = FlushSignal::new(Arc::new(FrozenClock));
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
        let flush_signal = FlushSignal::new(Arc::new(FrozenClock));
        flush_signal.flush(7);
        flush_signal.flush(3);
        let mut gather = std::pin::pin!(flush_signal.wait_to_offer(7, 8));
        let mut context = std::task::Context::from_waker(std::task::Waker::noop());
        assert!(gather.as_mut().poll(&mut context).is_ready());
    }
}
