//! A lane's clock in virtual time.
//!
//! Virtual time is tokio's paused clock: it stops while any task can run and jumps to the next timer when
//! none can. All lanes share it. Each lane has a wall clock with its own offset and drift, and a monotonic
//! clock that counts a suspend, like `CLOCK_BOOTTIME`, but stops while a virtual machine is paused. Both delay
//! the lane's timers. openraft uses tokio's timers, which are not delayed.
//!
//! Both clocks are driven by the same oscillator, so drift also skews the monotonic clock and its timers.

use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use providers::Clock;
use tokio::time::{Instant, sleep_until};

/// The true wall-clock time at which the built-in store starts: 2026-11-27 09:00 UTC.
pub const START_UNIX_MS: u64 = 1_795_770_000_000;

thread_local! {
    static OPENING_MINUTE: Cell<Option<u64>> = const { Cell::new(None) };
}

/// Sets the time of day at which this thread's simulation starts, in minutes since midnight.
pub fn set_opening_minute(minute: Option<u64>) {
    OPENING_MINUTE.set(minute);
}

/// Returns the true time at which this thread's simulation starts, which is the store's opening time.
pub fn start_unix_ms() -> u64 {
    let midnight = START_UNIX_MS - START_UNIX_MS % 86_400_000;
    let built_in = OPENING_MINUTE
        .get()
        .map_or(START_UNIX_MS, |minute| midnight + minute * 60_000);
    crate::own_store::current().map_or(built_in, |own| own.start_unix_ms)
}

pub struct SimClock {
    started_at: Instant,
    /// The clock's settings, which survive process restarts.
    state: Arc<Mutex<State>>,
    /// The monotonic clock's arbitrary value at the start of the simulation.
    initial_uptime: Duration,
}

/// The offset, drift and interruptions of a clock.
struct State {
    /// The offset from true time at `since`, in milliseconds.
    offset_ms: i64,
    /// The drift from `since` onward, in parts per million.
    drift_ppm: i64,
    since: Instant,
    /// The time gained through drift before `since`, in nanoseconds.
    gained_ns: i64,
    /// The lowest drift so far, or 0 if the clock has never been slow.
    slowest_ppm: i64,
    jumps: u64,
    /// The total time that the machine has been suspended, in microseconds.
    suspended_us: u64,
    /// The part of `suspended_us` that the monotonic clock did not count.
    paused_us: u64,
}

impl State {
    fn current_offset_ms(&self) -> i64 {
        let elapsed_ms = self.since.elapsed().as_millis() as i64;
        let drifted_ms = elapsed_ms.saturating_mul(self.drift_ppm) / 1_000_000;
        self.offset_ms.saturating_add(drifted_ms)
    }

    /// Returns the total time gained through drift, in nanoseconds. It is negative for a slow clock.
    fn current_gain_ns(&self) -> i64 {
        let gained = self.since.elapsed().as_nanos() as i128 * i128::from(self.drift_ppm);
        self.gained_ns + (gained / 1_000_000) as i64
    }

    /// Returns the true time in which this clock advances by `duration` at its current rate.
    fn true_duration(&self, duration: Duration) -> Duration {
        let rate_ppm = 1_000_000_u128.saturating_add_signed(self.drift_ppm.into());
        let ns = (duration.as_nanos() * 1_000_000).div_ceil(rate_ppm.max(1));
        u64::try_from(ns).map_or(duration, Duration::from_nanos)
    }
}

impl SimClock {
    pub fn new(
        started_at: Instant,
        offset_ms: i64,
        drift_ppm: i64,
        initial_uptime: Duration,
    ) -> SimClock {
        let state = State {
            offset_ms,
            drift_ppm,
            since: started_at,
            gained_ns: 0,
            slowest_ppm: drift_ppm.min(0),
            jumps: 0,
            suspended_us: 0,
            paused_us: 0,
        };
        SimClock {
            started_at,
            state: Arc::new(Mutex::new(state)),
            initial_uptime,
        }
    }

    /// Sets the wall clock forward or back.
    pub fn jump_by_ms(&self, by_ms: i64) {
        let mut state = self.state.lock();
        state.offset_ms = state.offset_ms.saturating_add(by_ms);
        state.jumps += 1;
    }

    /// Returns how many times the wall clock has jumped.
    pub fn jump_count(&self) -> u64 {
        self.state.lock().jumps
    }

    /// Sets the drift in parts per million and returns the previous value. Pending sleeps keep their rate.
    pub fn set_drift_ppm(&self, ppm: i64) -> i64 {
        let mut state = self.state.lock();
        let before = state.drift_ppm;
        *state = State {
            offset_ms: state.current_offset_ms(),
            drift_ppm: ppm,
            since: Instant::now(),
            gained_ns: state.current_gain_ns(),
            slowest_ppm: state.slowest_ppm.min(ppm),
            ..*state
        };
        before
    }

    /// Returns the machine's uptime according to its own, drifting oscillator.
    fn uptime(&self) -> Duration {
        let gained_ns = self.state.lock().current_gain_ns();
        let uptime = self.initial_uptime + self.started_at.elapsed();
        let skew = Duration::from_nanos(gained_ns.unsigned_abs());
        if gained_ns < 0 {
            uptime.saturating_sub(skew)
        } else {
            uptime + skew
        }
    }

    /// Records a suspend that has just ended. Timers did not advance during it, so pending sleeps
    /// are extended by the same amount.
    pub fn record_suspend(&self, lasted: Duration) {
        let us = lasted.as_micros() as u64;
        let mut state = self.state.lock();
        state.suspended_us += us;
        // A slow clock does not fall further behind while it is stopped, or it would go backward.
        state.gained_ns -= us as i64 * state.slowest_ppm / 1000;
    }

    /// Like [`SimClock::record_suspend`], for a paused virtual machine, whose monotonic clock also stopped.
    pub fn record_pause(&self, lasted: Duration) {
        self.record_suspend(lasted);
        self.state.lock().paused_us += lasted.as_micros() as u64;
    }
}

impl Clock for SimClock {
    fn wall_ms(&self) -> u64 {
        let true_ms = self.started_at.elapsed().as_millis() as i64;
        start_unix_ms()
            .saturating_add_signed(true_ms.saturating_add(self.state.lock().current_offset_ms()))
    }

    fn monotonic_time(&self) -> Duration {
        let paused = Duration::from_micros(self.state.lock().paused_us);
        self.uptime().saturating_sub(paused)
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        let state = self.state.clone();
        let before_us = state.lock().suspended_us;
        let awake_until = Instant::now() + self.state.lock().true_duration(duration);
        Box::pin(async move {
            loop {
                let stood_us = state.lock().suspended_us - before_us;
                let until = awake_until + Duration::from_micros(stood_us);
                sleep_until(until).await;
                if state.lock().suspended_us == before_us + stood_us {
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
    async fn drift_affects_both_clocks_and_jumps_only_the_wall_clock() {
        let clock = SimClock::new(Instant::now(), -1_000, 500, Duration::from_secs(9));
        assert_eq!(clock.wall_ms(), START_UNIX_MS - 1_000);
        let started_at = Instant::now();
        clock.sleep(Duration::from_millis(100_050)).await;
        assert_eq!(started_at.elapsed(), Duration::from_secs(100));
        assert_eq!(clock.wall_ms(), START_UNIX_MS - 1_000 + 100_050);
        clock.jump_by_ms(-3_600_000);
        assert_eq!(clock.wall_ms(), START_UNIX_MS - 3_601_000 + 100_050);
        assert_eq!(clock.monotonic_time(), Duration::from_millis(109_050));
    }

    #[tokio::test(start_paused = true)]
    async fn changing_the_drift_does_not_make_the_clock_jump() {
        let clock = SimClock::new(Instant::now(), 0, 0, Duration::ZERO);
        clock.sleep(Duration::from_secs(10)).await;
        assert_eq!(clock.set_drift_ppm(10_000), 0);
        assert_eq!(clock.wall_ms(), START_UNIX_MS + 10_000);
        clock.sleep(Duration::from_millis(10_100)).await;
        assert_eq!(clock.wall_ms(), START_UNIX_MS + 20_100);
        assert_eq!(clock.set_drift_ppm(0), 10_000);
        assert_eq!(clock.monotonic_time(), Duration::from_millis(20_100));
        clock.sleep(Duration::from_secs(10)).await;
        assert_eq!(clock.wall_ms(), START_UNIX_MS + 30_100);
    }

    #[tokio::test(start_paused = true)]
    async fn a_suspend_extends_pending_sleeps() {
        let started_at = Instant::now();
        let clock = SimClock::new(started_at, 0, 0, Duration::from_secs(1));
        let slept = clock.sleep(Duration::from_secs(5));
        tokio::time::sleep(Duration::from_secs(60)).await;
        clock.record_suspend(Duration::from_secs(8));
        assert_eq!(clock.monotonic_time(), Duration::from_secs(61));
        clock.record_pause(Duration::from_secs(50));
        assert_eq!(clock.monotonic_time(), Duration::from_secs(11));
        slept.await;
        assert_eq!(started_at.elapsed(), Duration::from_secs(63));
        assert_eq!(clock.wall_ms(), START_UNIX_MS + 63_000);
    }
}
