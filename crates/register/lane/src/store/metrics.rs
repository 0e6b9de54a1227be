//! Counts the commands of a lane, for its metrics.

use std::time::Duration;

use api::{CommandResult, LaneProblem};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::histogram::Histogram;

use crate::flight::outage_reason;

pub type Label = [(&'static str, &'static str); 1];

/// The upper bounds of the latency buckets. A lane may wait 0.1 seconds for a peer.
const BUCKET_SECONDS: [f64; 10] = [0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1.0, 5.0];

pub(crate) struct CommandMetrics {
    pub outcomes: Family<Label, Counter>,
    pub scans: Histogram,
}

impl CommandMetrics {
    pub fn new() -> CommandMetrics {
        let outcomes = Family::<Label, Counter>::default();
        // Prometheus sees the first increase of a series only if the series already exists.
        for outcome in ["done", "refused", "outage", "failed"] {
            outcomes.get_or_create(&[("outcome", outcome)]).inc_by(0);
        }
        CommandMetrics {
            outcomes,
            scans: Histogram::new(BUCKET_SECONDS),
        }
    }

    /// Counts a command. `scan_time` is how long it took, if it was a scan.
    pub fn record(&self, result: &CommandResult, scan_time: Option<Duration>) {
        let outcome = match result {
            Ok(_) => "done",
            Err(LaneProblem::Refused { refusal, .. }) if outage_reason(refusal).is_some() => {
                "outage"
            }
            Err(LaneProblem::Refused { .. }) => "refused",
            Err(_) => "failed",
        };
        self.outcomes.get_or_create(&[("outcome", outcome)]).inc();
        if let Some(time) = scan_time {
            self.scans.observe(time.as_secs_f64());
        }
    }
}
