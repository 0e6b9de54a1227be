//! The timeouts that tests can override. All other timeouts are constants next to the code that uses them.

use std::time::Duration;

/// A lane's configurable timeouts. The default values are the production values.
#[derive(Clone, Debug)]
pub struct LaneTimeouts {
    pub raft: consensus::Timing,
    /// How long a starting lane waits to hear whether its directory is an older copy. Zero disables the check.
    pub journal_check: Duration,
    /// How often the leader checks for history to seal.
    pub seal_interval: Duration,
    /// The length of a day, for sealing and retention.
    pub history_day: Duration,
    /// The delay between the scrubber's steps. The default checks 60 MB of each database in an hour.
    pub scrub_interval: Duration,
    /// The number of journal entries between the register's checkpoints.
    pub checkpoint_entries: u64,
    /// How long the leader watches a day-old card payment before it reports it. A store that was closed needs this time
    /// to switch on its terminals and to fetch the results that arrived in the meantime.
    pub overdue_grace: Duration,
}

impl Default for LaneTimeouts {
    fn default() -> LaneTimeouts {
        LaneTimeouts {
            raft: consensus::Timing::default(),
            checkpoint_entries: 2000,
            scrub_interval: Duration::from_secs(15),
            journal_check: Duration::from_millis(500),
            seal_interval: Duration::from_secs(60),
            history_day: Duration::from_hours(24),
            overdue_grace: Duration::from_mins(5),
        }
    }
}

/// How long a manager's command may wait to be committed.
pub const MANAGER_TIMEOUT: Duration = Duration::from_secs(15);
