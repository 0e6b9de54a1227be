//! Lets tests override a lane's timeouts and the cost of hashing PINs, and make it panic.
//!
//! `LANEMESH_TEST_OVERRIDES` holds comma-separated settings, such as `dead_after_ms=5000,pin_memory_kib=8`.
//! [`parse`] lists their names. Only debug builds honor the variable, so it cannot weaken a packaged lane. A
//! lane logs a warning whenever the variable is set.

use std::time::Duration;

use lane::LaneTimeouts;
use lane_http::pins;
use providers::SharedDisk;

use super::StartError;

pub const VARIABLE: &str = "LANEMESH_TEST_OVERRIDES";

#[derive(Default)]
struct TestOverrides {
    timeouts: LaneTimeouts,
    pin_memory_kib: Option<u32>,
    /// How often to check for the files that trigger a panic.
    panic_poll: Option<Duration>,
}

/// Applies the overrides, and returns the timeouts to use.
pub fn apply(disk: &SharedDisk) -> Result<LaneTimeouts, StartError> {
    let text = std::env::var(VARIABLE).unwrap_or_default();
    if text.is_empty() {
        return Ok(LaneTimeouts::default());
    }
    if !cfg!(debug_assertions) {
        tracing::warn!("ignoring {VARIABLE}, because this is a release build");
        return Ok(LaneTimeouts::default());
    }
    let overrides = parse(&text)?;
    tracing::warn!("{VARIABLE} is set to {text}: do not use this lane in a real store");
    if let Some(kib) = overrides.pin_memory_kib {
        pins::set_memory_cost_for_tests(kib);
    }
    if let Some(poll) = overrides.panic_poll {
        let watch = |file| panic_when_created(disk.clone(), file, poll);
        disk.spawn_worker("test", Box::pin(watch("panic-in-worker")));
        tokio::spawn(watch("panic-in-task"));
    }
    Ok(overrides.timeouts)
}

/// Waits until `file` appears in the data directory, then removes it and panics.
async fn panic_when_created(disk: SharedDisk, file: &'static str, poll: Duration) {
    while !matches!(disk.read(file), Ok(Some(_))) || disk.remove(file).is_err() {
        tokio::time::sleep(poll).await;
    }
    panic!("a test created {file}");
}

fn parse(text: &str) -> Result<TestOverrides, StartError> {
    let mut overrides = TestOverrides::default();
    let timeouts = &mut overrides.timeouts;
    for setting in text.split(',') {
        let invalid = || StartError::TestOverride(setting.to_owned());
        let (name, value) = setting.split_once('=').ok_or_else(invalid)?;
        let value: u32 = value.parse().map_err(|_| invalid())?;
        let duration = Duration::from_millis(value.into());
        match name {
            "election_min_ms" => timeouts.raft.election_min = duration,
            "election_max_ms" => timeouts.raft.election_max = duration,
            "rpc_timeout_ms" => timeouts.raft.rpc_timeout = duration,
            "stable_for_ms" => timeouts.raft.stable_for = duration,
            "dead_after_ms" => timeouts.raft.dead_after = duration,
            "seal_interval_ms" => timeouts.seal_interval = duration,
            "history_day_ms" => timeouts.history_day = duration,
            "scrub_interval_ms" => timeouts.scrub_interval = duration,
            "overdue_grace_ms" => timeouts.overdue_grace = duration,
            "checkpoint_entries" => timeouts.checkpoint_entries = value.into(),
            "panic_poll_ms" => overrides.panic_poll = Some(duration),
            "pin_memory_kib" => overrides.pin_memory_kib = Some(value),
            _ => return Err(invalid()),
        }
    }
    Ok(overrides)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_settings_are_parsed_and_others_are_rejected() {
        let parsed = parse("dead_after_ms=5000,pin_memory_kib=8").expect("valid settings");
        assert_eq!(parsed.timeouts.raft.dead_after, Duration::from_secs(5));
        assert_eq!(parsed.pin_memory_kib, Some(8));
        for text in ["dead_after=5000", "dead_after_ms", "dead_after_ms=5s"] {
            assert!(parse(text).is_err(), "{text}");
        }
    }
}
