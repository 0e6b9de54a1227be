//! Tracks whether the terminal responds, so that only the first customer of an outage waits for it.
//!
//! A terminal is probed only after a failure, because a provider limits the requests that lead to no payment.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use model::{CardOperation, CardRequest, CardResponse, DeclineCause};

/// The delay between probes doubles from the first of these to the second.
const PROBE_DELAY_MIN: Duration = Duration::from_secs(2);
const PROBE_DELAY_MAX: Duration = Duration::from_secs(16);

pub(super) struct Outage {
    is_down: Arc<AtomicBool>,
    /// The monotonic time of the next probe.
    probe_at: Option<Duration>,
    delay: Duration,
}

impl Outage {
    /// Starts with a terminal that is assumed to work.
    pub fn new(is_down: Arc<AtomicBool>) -> Outage {
        is_down.store(false, Ordering::Relaxed);
        Outage {
            is_down,
            probe_at: None,
            delay: PROBE_DELAY_MIN,
        }
    }

    pub fn is_suspected(&self) -> bool {
        self.probe_at.is_some()
    }

    pub fn is_probe_due(&self, now: Duration) -> bool {
        self.probe_at.is_some_and(|at| at <= now)
    }

    pub fn on_response(&mut self, request: &CardRequest, response: &CardResponse, now: Duration) {
        let is_own_payment =
            request.inherited.is_none() && matches!(request.operation, CardOperation::Pay { .. });
        match response {
            CardResponse::Declined {
                cause: DeclineCause::Unreachable,
                ..
            } if is_own_payment => _ = self.on_probe(false, now),
            // Any other request may have been for another lane's terminal.
            CardResponse::Declined {
                cause: DeclineCause::Unreachable,
                ..
            }
            | CardResponse::Unknown { .. } => _ = self.probe_at.get_or_insert(now),
            CardResponse::Approved { .. } | CardResponse::Declined { .. } => {}
        }
    }

    /// Records the result of a probe, and returns whether it has ended an outage.
    pub fn on_probe(&mut self, is_reachable: bool, now: Duration) -> bool {
        let was_down = self.is_down.swap(!is_reachable, Ordering::Relaxed);

        if is_reachable {
            self.probe_at = None;
            self.delay = PROBE_DELAY_MIN;
        } else {
            self.probe_at = Some(now + self.delay);
            self.delay = PROBE_DELAY_MAX.min(self.delay * 2);
        }
        was_down && is_reachable
    }
}
