//! Tracks when a connection last received data. The connection's streams record every read, and the gate uses
//! that to detect dead connections. Pings alone are not enough, because on a slow or lossy link a ping
//! response can be late while data keeps arriving.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

/// The time a connection last received data, with millisecond precision.
#[derive(Debug)]
pub(crate) struct LastActivity {
    since: Instant,
    after_ms: AtomicU64,
}

impl LastActivity {
    /// Creates a tracker whose first activity is at `now`.
    pub fn new(now: Instant) -> LastActivity {
        LastActivity {
            since: now,
            after_ms: AtomicU64::new(0),
        }
    }

    pub fn record(&self, now: Instant) {
        let after = now.saturating_duration_since(self.since).as_millis();
        let after = u64::try_from(after).unwrap_or(u64::MAX);
        self.after_ms.fetch_max(after, Ordering::Relaxed);
    }

    /// Returns the number of milliseconds since the last activity.
    pub fn idle_ms(&self, now: Instant) -> u64 {
        let age = now.saturating_duration_since(self.since).as_millis();
        let age = u64::try_from(age).unwrap_or(u64::MAX);
        age.saturating_sub(self.after_ms.load(Ordering::Relaxed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn silence_is_measured_from_the_last_activity() {
        let start = Instant::now();
        let at = |ms: u64| start + Duration::from_millis(ms);
        let activity = LastActivity::new(start);
        assert_eq!(activity.idle_ms(at(40)), 40);
        activity.record(at(100));
        assert_eq!(activity.idle_ms(at(250)), 150);
        // Two threads may record activity out of order.
        activity.record(at(90));
        assert_eq!(activity.idle_ms(at(250)), 150);
        assert_eq!(activity.idle_ms(at(60)), 0);
    }
}
