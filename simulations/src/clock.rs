//! A lane's clock in virtual time.
//!
//! Virtual time is tokio's paused clock: it stops while any task can run and jumps to the next timer when
//! none can. All lanes share it. Each lane has a wall clock with its own offset and drift, and a monotonic
//! clock that stops while the machine is suspended, as on Linux. openraft uses tokio's timers, which keep
//! running during a suspend.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::BoxFuture;
use providers::Clock;
use tokio::time::Instant;

/// The true wall-clock time at which every simulation starts: 2026-11-27 09:00 UTC.
pub const START_UNIX_MS: u64 = 1_795_770_000_000;

pub struct SimClock {
    started_at: Instant,
    /// The wall clock's settings, which survive process restarts.
    wall: Mutex<Wall>,
    jumps: AtomicU64,
    /// The monotonic clock's arbitrary value at the start of the simulation.
    initial_uptime: Duration,
    /// The total time that the machine has been suspended, in microseconds.
    suspended_us: Arc<AtomicU64>,
}

/// The offset and drift of a wall clock.
struct Wall {
    /// The offset from true time at `since`, in milliseconds.
    offset_ms: i64,
    /// The drift from `since` onward, in parts per million.
    drift_ppm: i64,
    since: Instant,
}

impl Wall {
    fn current_offset_ms(&self) -> i64 {
        let elapsed_ms = i64::try_from(self.since.elapsed().as_millis()).unwrap_or(i64::MAX);
        let drifted_ms = elapsed_ms.saturating_mul(self.drift_ppm) / 1_000_000;
        self.offset_ms.saturating_add(drifted_ms)
    }
}

impl SimClock {
    pub fn new(
        started_at: Instant,
        offset_ms: i64,
        drift_ppm: i64,
        initial_uptime: Duration,
    ) -> SimClock {
        let wall = Wall {
            offset_ms,
            drift_ppm,
            since: started_at,
        };
        SimClock {
            started_at,
            wall: Mutex::new(wall),
            jumps: AtomicU64::new(0),
            initial_uptime,
            suspended_us: Arc::default(),
        }
    }

    fn wall(&self) -> MutexGuard<'_, Wall> {
        self.wall.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sets the wall clock forward or back.
    pub fn jump_by_ms(&self, by_ms: i64) {
        let mut wall = self.wall();
        wall.offset_ms = wall.offset_ms.saturating_add(by_ms);
        self.jumps.fetch_add(1, Ordering::Relaxed);
    }

    /// Returns how many times the wall clock has jumped.
    pub fn jump_count(&self) -> u64 {
        self.jumps.load(Ordering::Relaxed)
    }

    /// Sets the wall clock's drift in parts per million and returns the previous value.
    pub fn set_drift_ppm(&self, ppm: i64) -> i64 {
        let mut wall = self.wall();
        let before = wall.drift_ppm;
        *wall = Wall {
            offset_ms: wall.current_offset_ms(),
            drift_ppm: ppm,
            since: Instant::now(),
        };
        before
    }

    /// Records a suspend that has just ended. The monotonic clock did not advance during it, so pending
    /// sleeps are extended by the same amount.
    pub fn record_suspend(&self, lasted: Duration) {
        let us = u64::try_from(lasted.as_micros()).unwrap_or(u64::MAX);
        self.suspended_us.fetch_add(us, Ordering::Relaxed);
    }
}

impl Clock for SimClock {
    fn wall_ms(&self) -> u64 {
        let true_ms = i64::try_from(self.started_at.elapsed().as_millis()).unwrap_or(i64::MAX);
        START_UNIX_MS.saturating_add_signed(true_ms.saturating_add(self.wall().current_offset_ms()))
    }

    fn monotonic_time(&self) -> Duration {
        let suspended = Duration::from_micros(self.suspended_us.load(Ordering::Relaxed));
        (self.initial_uptime + self.started_at.elapsed()).saturating_sub(suspended)
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        let suspended_us = self.suspended_us.clone();
        let before_us = suspended_us.load(Ordering::Relaxed);
        let awake_until = Instant::now() + duration;
        Box::pin(async move {
            loop {
                let stood_us = suspended_us.load(Ordering::Relaxed) - before_us;
                let until = awake_until + Duration::from_micros(stood_us);
                tokio::time::sleep_until(until).await;
                if suspended_us.load(Ordering::Relaxed) == before_us + stood_us {
                    return;
                }
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn offset_and_drift_affect_only_the_wall_clock() {
        let clock = SimClock::new(Instant::now(), -1_000, 500, Duration::from_secs(9));
        assert_eq!(clock.wall_ms(), START_UNIX_MS - 1_000);
        clock.sleep(Duration::from_secs(100)).await;
        assert_eq!(clock.wall_ms(), START_UNIX_MS - 1_000 + 100_050);
        clock.jump_by_ms(-3_600_000);
        assert_eq!(clock.wall_ms(), START_UNIX_MS - 3_601_000 + 100_050);
        assert_eq!(clock.monotonic_time(), Duration::from_secs(109));
    }

    #[tokio::test(start_paused = true)]
    async fn changing_the_drift_does_not_make_the_clock_jump() {
        let clock = SimClock::new(Instant::now(), 0, 0, Duration::ZERO);
        clock.sleep(Duration::from_secs(10)).await;
        assert_eq!(clock.set_drift_ppm(10_000), 0);
        assert_eq!(clock.wall_ms(), START_UNIX_MS + 10_000);
        clock.sleep(Duration::from_secs(10)).await;
        assert_eq!(clock.wall_ms(), START_UNIX_MS + 20_100);
        assert_eq!(clock.set_drift_ppm(0), 10_000);
        clock.sleep(Duration::from_secs(10)).await;
        assert_eq!(clock.wall_ms(), START_UNIX_MS + 30_100);
    }

    #[tokio::test(start_paused = true)]
    async fn a_suspend_extends_pending_sleeps() {
        let started_at = Instant::now();
        let clock = SimClock::new(started_at, 0, 0, Duration::from_secs(1));
        let slept = clock.sleep(Duration::from_secs(5));
        tokio::time::sleep(Duration::from_secs(60)).await;
        clock.record_suspend(Duration::from_secs(58));
        assert_eq!(clock.monotonic_time(), Duration::from_secs(3));
        slept.await;
        assert_eq!(started_at.elapsed(), Duration::from_secs(63));
        assert_eq!(clock.wall_ms(), START_UNIX_MS + 63_000);
    }
}
