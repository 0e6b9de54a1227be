//! Forwards the lanes' log output to a simulation's timeline.

use std::io;
use std::sync::Arc;

use tracing::subscriber::DefaultGuard;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::SubscriberExt;

use crate::timeline::Timeline;

/// The source name of log lines in the timeline.
pub const SOURCE_NAME: &str = "log";
/// The log filter used when `RUST_LOG` is not set.
const DEFAULT_FILTER: &str = "warn,node=debug,consensus=info,sync=info,storage=info,openraft=error";

/// Sends this thread's log to the timeline until the guard is dropped.
pub fn forward_to_timeline(timeline: Arc<Timeline>) -> DefaultGuard {
    let custom = std::env::var("RUST_LOG")
        .ok()
        .and_then(|text| text.parse::<Targets>().ok());
    let filter = custom.unwrap_or_else(|| DEFAULT_FILTER.parse().expect("the default is valid"));

    let subscriber = tracing_subscriber::fmt()
        .with_max_level(LevelFilter::TRACE)
        .without_time()
        .with_writer(move || Lines(timeline.clone()))
        .finish()
        .with(filter);
    tracing::subscriber::set_default(subscriber)
}

struct Lines(Arc<Timeline>);

impl io::Write for Lines {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        for line in String::from_utf8_lossy(bytes).lines() {
            self.0.record_event(SOURCE_NAME, line.trim());
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
