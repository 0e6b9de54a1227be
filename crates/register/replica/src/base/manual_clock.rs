//! A clock for unit tests.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::future::BoxFuture;
use providers::Clock;

/// A clock that changes only when the test sets it. A sleep never ends.
pub struct ManualClock {
    wall_ms: AtomicU64,
    monotonic_s: AtomicU64,
}

impl ManualClock {
    pub fn at(wall_ms: u64) -> Arc<ManualClock> {
        Arc::new(ManualClock {
            wall_ms: wall_ms.into(),
            monotonic_s: AtomicU64::new(0),
        })
    }

    pub fn set_wall_ms(&self, wall_ms: u64) {
        self.wall_ms.store(wall_ms, Ordering::Relaxed);
    }

    pub fn set_monotonic_s(&self, seconds: u64) {
        self.monotonic_s.store(seconds, Ordering::Relaxed);
    }
}

impl Clock for ManualClock {
    fn wall_ms(&self) -> u64 {
        self.wall_ms.load(Ordering::Relaxed)
    }

    fn monotonic_time(&self) -> Duration {
        Duration::from_secs(self.monotonic_s.load(Ordering::Relaxed))
    }

    fn sleep(&self, _: Duration) -> BoxFuture<'static, ()> {
        Box::pin(std::future::pending())
    }
}
