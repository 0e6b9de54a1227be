//! The timeouts that tests can override. All other timeouts are constants next to the code that uses them.

use std::time::Duration;

/// A lane's configurable timeouts. The default values are the production values.
#[derive(Clone, Debug)]
pub struct LaneTimeouts {
    pub raft: consensus::Timing,
    /// How often to check for offline card payments to submit, including those of other lanes.
    pub offline_cards_poll: Duration,
    /// How long a lane must be offline before another lane submits card payments on its behalf. The delay is
    /// multiplied by the submitting lane's number, so lane 1 goes first.
    pub adopt_cards_after: Duration,
}

impl Default for LaneTimeouts {
    fn default() -> LaneTimeouts {
        LaneTimeouts {
            raft: consensus::Timing::default(),
            offline_cards_poll: Duration::from_secs(10),
            adopt_cards_after: Duration::from_secs(20),
        }
    }
}
