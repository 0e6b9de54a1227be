//! Writes logs to daily files in the lane's data directory, which keeps the terminal readable.

use std::collections::HashMap;
use std::path::Path;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tracing::callsite::Identifier;
use tracing::{Event, Level, Subscriber};
use tracing_appender::non_blocking::{NonBlockingBuilder, WorkerGuard};
use tracing_appender::rolling::{Builder, Rotation};
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::{Context, Layer, SubscriberExt};

/// The number of daily log files to keep.
const LOG_FILES_MAX: usize = 14;
/// The number of lines that may wait for the disk. The queue is allocated at startup.
const QUEUED_LINES_MAX: usize = 8_192;
/// The number of warnings that one statement may log per [`WARNING_PERIOD`].
const WARNINGS_MAX: u32 = 60;
const WARNING_PERIOD: Duration = Duration::from_secs(60);
/// The log filter used when `LANEMESH_LOG` is not set. It logs our crates at `info` and libraries at `warn`.
/// Names match by prefix, so `lane` also covers `lane_http` and `lanemesh`.
/// openraft's replication would warn several times a second about every lane that is switched off.
const DEFAULT_FILTER: &str = "warn,lane=info,replica=info,peripherals=info,consensus=info,storage=info,mesh=info,sync=info,hq=info,\
    openraft::replication=error,openraft::engine::handler::replication_handler=error";

/// The guard of the thread that writes the log. It is global so that any thread can flush the log.
static WRITER: Mutex<Option<WorkerGuard>> = Mutex::new(None);

/// Flushes the log when dropped.
pub struct LogGuard(());

impl Drop for LogGuard {
    fn drop(&mut self) {
        flush();
    }
}

/// Drops warnings that repeat too often. A stranger can cause some with a single packet, also in libraries, and could
/// otherwise fill the disk.
#[derive(Default)]
struct WarningLimit {
    /// The start of each statement's current period, and its warnings since then.
    periods: Mutex<HashMap<Identifier, (Instant, u32)>>,
}

impl<S: Subscriber> Layer<S> for WarningLimit {
    fn event_enabled(&self, event: &Event<'_>, _: Context<'_, S>) -> bool {
        if *event.metadata().level() != Level::WARN {
            return true;
        }

        let now = Instant::now();
        let mut periods = self.periods.lock();
        let (start, count) = periods
            .entry(event.metadata().callsite())
            .or_insert((now, 0));
        if now >= *start + WARNING_PERIOD {
            (*start, *count) = (now, 0);
        }

        *count = count.saturating_add(1);
        *count <= WARNINGS_MAX
    }
}

/// Writes all buffered lines and closes the log.
pub fn flush() {
    drop(WRITER.lock().take());
}

/// Sends this process's log to `<dir>/logs/<name>.<date>.log`. The guard flushes the log when dropped. If the
/// directory is not writable, prints one warning and runs without a log.
pub fn to_files(dir: &Path, name: &str) -> Option<LogGuard> {
    // Create the directory first. The appender would create it too, but would also print an error saying that
    // it is missing.
    let made = std::fs::create_dir_all(dir.join("logs"));
    let appender = Builder::new()
        .rotation(Rotation::DAILY)
        .filename_prefix(name)
        .filename_suffix("log")
        .max_log_files(LOG_FILES_MAX)
        .build(dir.join("logs"))
        .map_err(|error| error.to_string());
    let appender = made
        .map_err(|error| error.to_string())
        .and(appender)
        .inspect_err(|error| eprintln!("logging is disabled: {error}"))
        .ok()?;

    let (writer, guard) = NonBlockingBuilder::default()
        .buffered_lines_limit(QUEUED_LINES_MAX)
        .finish(appender);
    let custom = std::env::var("LANEMESH_LOG")
        .ok()
        .and_then(|text| text.parse::<Targets>().ok());
    let filter = custom.unwrap_or_else(|| DEFAULT_FILTER.parse().expect("the default is valid"));

    let subscriber = tracing_subscriber::fmt()
        .with_max_level(LevelFilter::TRACE)
        .with_writer(writer)
        .finish()
        .with(WarningLimit::default())
        .with(filter);
    if tracing::subscriber::set_global_default(subscriber).is_err() {
        eprintln!("logging is already initialized");
    }
    *WRITER.lock() = Some(guard);
    Some(LogGuard(()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_warning_is_limited_and_hides_no_other() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let subscriber = tracing_subscriber::fmt().with_writer(file.reopen().unwrap());
        let subscriber = subscriber.finish().with(WarningLimit::default());

        tracing::subscriber::with_default(subscriber, || {
            for _ in 0..1_000 {
                tracing::warn!("a bad packet");
            }
            tracing::warn!("a full disk");
        });

        let log = std::fs::read_to_string(file.path()).unwrap();
        assert_eq!(log.matches("a bad packet").count(), WARNINGS_MAX as usize);
        assert!(log.contains("a full disk"));
    }
}
