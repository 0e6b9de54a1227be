//! Types that describe store membership: departures and process incarnations.
//!
//! Invariants: node ids and lane numbers are never reused. A lane that has left is never readmitted under its
//! old id, but its earlier sales are ingested like any others.

use std::collections::BTreeMap;

use model::LaneId;
use serde::{Deserialize, Serialize};

use crate::Seq;

/// A random id for one execution of a lane's process. Two concurrent incarnations mean that the lane's disk
/// was cloned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Incarnation(pub u64);

/// Records when and why a lane left the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Departure {
    pub reason: DepartureReason,
    /// Who removed the lane: either an employee number or the name of a rule.
    pub by: String,
    pub at_ms: u64,
    /// The lanes that the manager's store knew of, each with its first entry that had not been applied. This is empty
    /// unless a manager retired the lane. See [`crate::StoreView::retirement`].
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub seen: BTreeMap<LaneId, Seq>,
    /// The lane at which a manager retired it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by_lane: Option<LaneId>,
}

impl Departure {
    pub fn new(reason: DepartureReason, by: &str, at_ms: u64) -> Departure {
        Departure {
            reason,
            by: by.to_owned(),
            at_ms,
            seen: BTreeMap::new(),
            by_lane: None,
        }
    }

    pub(crate) fn is_by_manager(&self) -> bool {
        !self.seen.is_empty()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DepartureReason {
    /// A manager retired the lane.
    Retired,
    /// The same machine rejoined as the lane `by`.
    Replaced { by: LaneId },
    /// The lane was admitted but never started.
    NeverStarted,
    /// The store was restored from a backup without this lane.
    Lost,
}

impl DepartureReason {
    /// Returns an explanation to show at the lane that has left.
    pub fn description(&self) -> i18n::Text {
        match self {
            DepartureReason::Retired => i18n::departure::RETIRED,
            DepartureReason::Replaced { .. } => i18n::departure::REPLACED,
            DepartureReason::NeverStarted => i18n::departure::NEVER_STARTED,
            DepartureReason::Lost => i18n::departure::LOST,
        }
    }
}
