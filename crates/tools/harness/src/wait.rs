//! Waits for something that another process does.

use std::fmt::Debug;
use std::time::{Duration, Instant};

/// The timeout for any single wait, generous enough for a busy machine.
pub const TIMEOUT: Duration = Duration::from_secs(90);
pub const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The interval for a probe that is expensive, such as one that runs a program.
pub const SLOW_POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Repeats `probe` until `is_done` accepts its value. After `limit`, the last value is returned as the error.
pub async fn poll<T>(
    limit: Duration,
    interval: Duration,
    mut probe: impl AsyncFnMut() -> T,
    is_done: impl Fn(&T) -> bool,
) -> Result<T, T> {
    let started = Instant::now();
    loop {
        match probe().await {
            value if is_done(&value) => return Ok(value),
            value if started.elapsed() >= limit => return Err(value),
            _ => {}
        }
        tokio::time::sleep(interval).await;
    }
}

/// Like [`poll`], but panics with the last value after [`TIMEOUT`].
pub async fn wait_for<T: Debug>(
    description: &str,
    probe: impl AsyncFnMut() -> T,
    is_done: impl Fn(&T) -> bool,
) -> T {
    match poll(TIMEOUT, POLL_INTERVAL, probe, is_done).await {
        Ok(value) => value,
        Err(last) => panic!("not within {TIMEOUT:?}: {description}\n{last:#?}"),
    }
}

/// Waits until `condition` holds. Panics after [`TIMEOUT`].
pub async fn wait_until(description: &str, condition: impl AsyncFnMut() -> bool) {
    wait_for(description, condition, |holds| *holds).await;
}

/// Blocks the thread until `probe` finds something. Returns `None` after `limit`.
pub fn poll_blocking<T>(limit: Duration, mut probe: impl FnMut() -> Option<T>) -> Option<T> {
    let started = Instant::now();
    loop {
        let found = probe();
        if found.is_some() || started.elapsed() >= limit {
            return found;
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}
