//! Wall-clock time, monotonic time and timers.

use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, Either, select};

/// A source of time. Wall-clock time may jump forward or backward; monotonic time never decreases.
pub trait Clock: Send + Sync + 'static {
    /// Returns the lane's wall-clock time in milliseconds since the Unix epoch. It may jump forward or
    /// backward.
    fn wall_ms(&self) -> u64;
    /// Returns the time since an arbitrary fixed instant. It never decreases, and it includes time during
    /// which the system was suspended if the platform can measure that.
    fn monotonic_time(&self) -> Duration;
    /// Completes once `duration` of monotonic time has elapsed. A system suspend may delay it further.
    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()>;
}

pub type SharedClock = Arc<dyn Clock>;

/// Runs `work` for at most `limit`. Returns `None` if it times out.
pub async fn timeout<T>(
    clock: &dyn Clock,
    limit: Duration,
    work: impl Future<Output = T>,
) -> Option<T> {
    let work = std::pin::pin!(work);
    match select(work, clock.sleep(limit)).await {
        Either::Left((value, _)) => Some(value),
        Either::Right(((), _)) => None,
    }
}

/// Completes at the next multiple of `interval` on the monotonic clock. Periodic tasks that use this wake the
/// process together.
pub fn next_tick(clock: &dyn Clock, interval: Duration) -> BoxFuture<'static, ()> {
    let elapsed_ms = clock.monotonic_time().as_millis() % interval.as_millis().max(1);
    clock.sleep(interval - Duration::from_millis(elapsed_ms as u64))
}
