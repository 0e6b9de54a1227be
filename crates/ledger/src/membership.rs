//! Types that describe store membership: departures, process incarnations and epochs.
//!
//! Invariants: node ids and lane numbers are never reused. A lane that has left is never readmitted under its
//! old id, but its earlier sales are ingested like any others. If two processes claim the same lane, the one
//! that was confirmed first is never fenced in favor of the other.

use std::fmt;

use model::LaneId;
use serde::{Deserialize, Serialize};

/// Identifies an epoch of a store. The first epoch starts when the store is created. A new one starts
/// whenever the store is recovered after permanently losing its quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Epoch {
    /// The epoch number, starting at 1.
    pub number: u32,
    /// A random value that distinguishes two independent recoveries of the same store. It is 0 in the first
    /// epoch.
    pub mark: u32,
}

impl Epoch {
    pub const FIRST: Epoch = Epoch { number: 1, mark: 0 };

    pub fn is_first(&self) -> bool {
        *self == Epoch::FIRST
    }
}

impl Default for Epoch {
    fn default() -> Epoch {
        Epoch::FIRST
    }
}

impl fmt::Display for Epoch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{:08x}", self.number, self.mark)
    }
}

/// A random id for one execution of a lane's process. Two concurrent incarnations mean that the lane's disk
/// was cloned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Incarnation(pub u64);

/// The number of fenced incarnations remembered per lane.
pub const FENCED_INCARNATIONS_KEPT: usize = 16;

/// Records when and why a lane left the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Departure {
    pub reason: DepartureReason,
    /// Who removed the lane: either an employee number or the name of a rule.
    pub by: String,
    pub at_ms: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DepartureReason {
    /// A manager retired the lane.
    Retired,
    /// The same machine rejoined as the lane `by`.
    Replaced { by: LaneId },
    /// The lane was admitted but never started.
    NeverStarted,
    /// The lane was unreachable during the recovery that started `epoch`.
    Missing { epoch: u32 },
}

impl DepartureReason {
    /// Returns an explanation to show at the lane that has left.
    pub fn description(&self) -> i18n::Text {
        match self {
            DepartureReason::Retired => i18n::departure::RETIRED,
            DepartureReason::Replaced { .. } => i18n::departure::REPLACED,
            DepartureReason::NeverStarted => i18n::departure::NEVER_STARTED,
            DepartureReason::Missing { .. } => i18n::departure::MISSING,
        }
    }
}
