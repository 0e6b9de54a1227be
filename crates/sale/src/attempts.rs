//! The growing wait after wrong PINs.
//!
//! A PIN is short, so time protects it: after [`FREE`] wrong PINs for the same number on the same lane, each
//! further attempt has to wait, twice as long each time up to [`WAIT_MAX_S`]. During the wait even the correct
//! PIN is refused. Unknown numbers are treated like all others, so that nobody learns which numbers exist.
//!
//! Attempts are events without the PIN, so the wait outlasts a restart and a manager can see them.

use std::collections::BTreeMap;

use catalog::EmployeeId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::LocalTime;

/// Wrong PINs in a row without a wait: typing mistakes.
const FREE: u32 = 3;
/// The first wait, in seconds.
const WAIT_FIRST_S: u64 = 5;
/// The longest wait, in seconds.
const WAIT_MAX_S: u64 = 300;
/// Unknown numbers share this many counters, so inventing numbers never displaces an employee's counter.
const PLACEHOLDERS: u64 = 256;
const PLACEHOLDER_PREFIX: &str = "unknown #";
/// A counter is dropped after a day without a wrong PIN, long after its wait is over.
const KEPT_MS: u64 = 24 * 60 * 60 * 1000;

/// What stands in for the unknown number with this hash.
pub(crate) fn placeholder(hash: u64) -> EmployeeId {
    EmployeeId(format!("{PLACEHOLDER_PREFIX}{}", hash % PLACEHOLDERS))
}

/// Wrong PINs in a row for one number on this lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Attempts {
    pub count: u32,
    pub last: LocalTime,
}

impl Attempts {
    /// Seconds until the next attempt; 0 if it is allowed at `now`.
    ///
    /// If the wall clock was set back, nobody waits until it has caught up: the next attempt is allowed, and
    /// counts from the new time.
    fn wait_s(self, now: LocalTime) -> u32 {
        let Some(doublings) = self.count.checked_sub(FREE) else {
            return 0;
        };
        let doubled = WAIT_FIRST_S.saturating_mul(1 << doublings.min(16));
        let wait_ms = doubled.min(WAIT_MAX_S) * 1000;
        let left_ms = match now.unix_ms.checked_sub(self.last.unix_ms) {
            Some(gone_ms) => wait_ms.saturating_sub(gone_ms),
            None => 0,
        };
        u32::try_from(left_ms.div_ceil(1000)).unwrap_or(u32::MAX)
    }
}

/// Wrong PINs by number.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct WrongPins(BTreeMap<EmployeeId, Attempts>);

impl WrongPins {
    /// Whether the number in a failed sign-in stands in for an unknown one.
    pub fn is_placeholder(employee: &EmployeeId) -> bool {
        employee.0.starts_with(PLACEHOLDER_PREFIX)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Seconds until the next attempt for this number; 0 if it is allowed now.
    pub fn wait_s(&self, employee: &EmployeeId, now: LocalTime) -> u32 {
        self.0.get(employee).map_or(0, |tried| tried.wait_s(now))
    }

    /// Counts a wrong PIN.
    pub fn add(&mut self, employee: &EmployeeId, at: LocalTime) {
        self.0
            .retain(|_, tried| at.unix_ms.saturating_sub(tried.last.unix_ms) < KEPT_MS);
        let tried = self
            .0
            .entry(employee.clone())
            .or_insert(Attempts { count: 0, last: at });
        tried.count = tried.count.saturating_add(1);
        tried.last = at;
    }

    pub(crate) fn forgive(&mut self, employee: &EmployeeId) {
        self.0.remove(employee);
    }
}
