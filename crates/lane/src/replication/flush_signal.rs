//! When journal entries travel to the other lanes: receipts are offered to the store's log at once,
//! everything else is batched for up to 50 ms.
//!
//! Batching costs the cashier nothing: a scan is durable on its own lane already, and it leaves long
//! before the next item is in hand. It saves each sibling a commit per scan, and the store's log an
//! entry per scan. Copies to siblings are batched for 10 ms, unless a paper waits for one of them
//! ([`FlushSignal::copy_at_once`]): once the lanes agree on a receipt it is on most of their disks, and
//! the extra commits would only delay that.

use std::sync::Arc;
use std::time::Duration;

use ledger::Seq;
use providers::SharedClock;
use tokio::sync::watch;

/// How long an entry may wait for others to go with it.
const LINGER: Duration = Duration::from_millis(50);
/// The same for a copy, which is on a sibling's disk within 50 ms.
const COPY_LINGER: Duration = Duration::from_millis(10);
/// Flush without waiting once this many entries are pending.
const PENDING_MAX: Seq = 64;

/// Shared by whoever appends to this lane's journal and whoever sends it on.
#[derive(Clone)]
pub struct FlushSignal {
    clock: SharedClock,
    urgent: Arc<watch::Sender<Seq>>,
    /// Up to which entry copies are waited for.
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

    /// Entries up to `seq` are to travel at once.
    pub fn flush(&self, seq: Seq) {
        raise(&self.urgent, seq);
    }

    /// Entries up to `seq` are to be copied at once.
    pub fn copy_at_once(&self, seq: Seq) {
        raise(&self.awaited, seq);
    }

    /// Returns when the entries from `from` on, the last being before `end`, should be offered.
    pub async fn gather(&self, from: Seq, end: Seq) {
        self.linger(&self.urgent, LINGER, from, end).await;
    }

    /// Returns when the entries from `from` on, the last being before `end`, should be copied.
    pub async fn gather_copies(&self, from: Seq, end: Seq) {
        self.linger(&self.awaited, COPY_LINGER, from, end).await;
    }

    /// Waits for more entries, unless one from `from` on is to be flushed at once.
    async fn linger(&self, hurried: &watch::Sender<Seq>, limit: Duration, from: Seq, end: Seq) {
        if end.saturating_sub(from) >= PENDING_MAX {
            return;
        }
        let mut hurried = hurried.subscribe();
        tokio::select! {
            biased;
            _ = hurried.wait_for(|seq| *seq >= from) => {}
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

    /// A clock on which no time ever goes by.
    struct Stopped;

    impl Clock for Stopped {
        fn wall_ms(&self) -> u64 {
            0
        }
        fn monotonic(&self) -> Duration {
            Duration::ZERO
        }
        fn sleep(&self, _: Duration) -> BoxFuture<'static, ()> {
            Box::pin(std::future::pending())
        }
    }

    #[test]
    fn only_what_is_urgent_or_many_goes_at_once() {
        let check = |urgent: Seq, from: Seq, end: Seq, at_once: bool| {
            let flush_signal = FlushSignal::new(Arc::new(Stopped));
            flush_signal.flush(urgent);
            let mut gather = std::pin::pin!(flush_signal.gather(from, end));
            let mut context = std::task::Context::from_waker(std::task::Waker::noop());
            let polled = gather.as_mut().poll(&mut context);
            let is_ready = matches!(polled, Poll::Ready(()));
            assert_eq!(is_ready, at_once, "urgent {urgent}, {from}..{end}");
            // An entry that is offered at once is not copied at once.
            let mut copies = std::pin::pin!(flush_signal.gather_copies(from, end));
            let are_many = copies.as_mut().poll(&mut context).is_ready();
            assert_eq!(are_many, end - from >= PENDING_MAX, "copies {from}..{end}");
            flush_signal.copy_at_once(from);
            let mut awaited = std::pin::pin!(flush_signal.gather_copies(from, end));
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
    fn haste_is_never_taken_back() {
        let flush_signal = FlushSignal::new(Arc::new(Stopped));
        flush_signal.flush(7);
        flush_signal.flush(3);
        let mut gather = std::pin::pin!(flush_signal.gather(7, 8));
        let mut context = std::task::Context::from_waker(std::task::Waker::noop());
        assert!(gather.as_mut().poll(&mut context).is_ready());
    }
}
