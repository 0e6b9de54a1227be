//! Retries writes while the disk rejects them, for example because it is full.
//!
//! The journal reports such errors immediately, because a cashier is waiting. Writes of consensus data are
//! instead retried until they succeed, so that the lane recovers automatically. A failed fsync is never
//! retried, because the data may already be lost.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use providers::SharedClock;
use tokio::sync::watch;

use crate::StorageError;

/// The delay between retries of a rejected write.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// A retry policy for writes that the disk rejects. Clones share their state, so [`WriteRetry::give_up`]
/// affects all of them.
#[derive(Clone, Default)]
pub struct WriteRetry {
    clock: Option<SharedClock>,
    given_up: Arc<AtomicBool>,
    /// The number of writes waiting to be retried.
    waiting: watch::Sender<usize>,
}

impl WriteRetry {
    pub fn new(clock: SharedClock) -> WriteRetry {
        WriteRetry {
            clock: Some(clock),
            ..WriteRetry::default()
        }
    }

    /// Returns a policy that never retries, so a rejected write fails like any other.
    pub fn disabled() -> WriteRetry {
        WriteRetry::default()
    }

    /// Returns whether to retry after `error`. Before returning `true`, it sleeps for the retry interval.
    ///
    /// Retries continue until [`WriteRetry::give_up`] is called, because it can take a long time for someone
    /// to free space or repair the disk.
    pub async fn wait_to_retry(&self, error: &StorageError) -> bool {
        match &self.clock {
            Some(clock) if error.is_retryable() && !self.is_given_up() => {
                tracing::error!("{error}. The write will be retried until it succeeds");
                self.waiting.send_modify(|writes| *writes += 1);
                clock.sleep(RETRY_INTERVAL).await;
                self.waiting.send_modify(|writes| *writes -= 1);
                !self.is_given_up()
            }
            _ => false,
        }
    }

    /// Returns a receiver for the number of writes waiting to be retried.
    pub fn waiting(&self) -> watch::Receiver<usize> {
        self.waiting.subscribe()
    }

    /// Undoes [`WriteRetry::give_up`].
    pub fn resume(&self) {
        self.given_up.store(false, Ordering::Release);
    }

    /// Stops retrying all current and future writes, for example because the lane is shutting down.
    pub fn give_up(&self) {
        self.given_up.store(true, Ordering::Release);
    }

    fn is_given_up(&self) -> bool {
        self.given_up.load(Ordering::Acquire)
    }
}
