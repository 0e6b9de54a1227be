//! Failed PIN attempts and the delay that they cause.

use std::collections::BTreeMap;

use catalog::EmployeeId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::LocalTime;

/// The number of consecutive wrong PINs allowed without a wait, to tolerate typos.
const FREE_ATTEMPTS: u32 = 3;
/// The first wait, in seconds.
const WAIT_FIRST_S: u64 = 5;
/// The longest wait, in seconds.
const WAIT_MAX_S: u64 = 300;
/// The number of counters shared by all unknown employee numbers. Real employees have separate counters,
/// which therefore cannot be evicted by entering made-up numbers.
const PLACEHOLDERS: u64 = 256;
const PLACEHOLDER_PREFIX: &str = "unknown #";
/// How long a counter is kept after the last wrong PIN. This is much longer than the longest wait.
const RETENTION_MS: u64 = 24 * 60 * 60 * 1000;

/// Returns the placeholder id for an unknown employee number with this hash.
pub fn placeholder_employee_id(hash: u64) -> EmployeeId {
    EmployeeId(format!("{PLACEHOLDER_PREFIX}{}", hash % PLACEHOLDERS))
}

/// Returns the placeholder id under which wrong recovery keys are counted.
pub fn recovery_attempt_id() -> EmployeeId {
    EmployeeId(format!("{PLACEHOLDER_PREFIX}recovery"))
}

/// Consecutive wrong PINs for one employee number on this lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PinAttempts {
    pub count: u32,
    pub last: LocalTime,
}

impl PinAttempts {
    /// Returns the seconds until the next attempt is allowed, or 0 if it is allowed at `now`.
    ///
    /// If the wall clock was set back, the next attempt is allowed immediately and the wait restarts from the
    /// new time.
    fn remaining_wait_s(self, now: LocalTime) -> u32 {
        let Some(doublings) = self.count.checked_sub(FREE_ATTEMPTS) else {
            return 0;
        };
        let doubled = WAIT_FIRST_S.saturating_mul(1 << doublings.min(16));
        let wait_ms = doubled.min(WAIT_MAX_S) * 1000;
        let left_ms = match now.unix_ms.checked_sub(self.last.unix_ms) {
            Some(elapsed_ms) => wait_ms.saturating_sub(elapsed_ms),
            None => 0,
        };
        u32::try_from(left_ms.div_ceil(1000)).unwrap_or(u32::MAX)
    }
}

/// Failed PIN attempts by employee number.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct WrongPins(BTreeMap<EmployeeId, PinAttempts>);

impl WrongPins {
    /// Whether the id in a failed sign-in is a placeholder for an unknown employee number.
    pub fn is_placeholder(employee: &EmployeeId) -> bool {
        employee.0.starts_with(PLACEHOLDER_PREFIX)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the seconds until this employee may try again, or 0 if they may try now.
    pub fn remaining_wait_s(&self, employee: &EmployeeId, now: LocalTime) -> u32 {
        self.0
            .get(employee)
            .map_or(0, |tried| tried.remaining_wait_s(now))
    }

    pub fn record_failure(&mut self, employee: &EmployeeId, at: LocalTime) {
        self.0
            .retain(|_, tried| at.unix_ms.saturating_sub(tried.last.unix_ms) < RETENTION_MS);
        let tried = self
            .0
            .entry(employee.clone())
            .or_insert(PinAttempts { count: 0, last: at });
        tried.count = tried.count.saturating_add(1);
        tried.last = at;
    }

    pub fn reset(&mut self, employee: &EmployeeId) {
        self.0.remove(employee);
    }
}
