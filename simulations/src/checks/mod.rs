//! The invariants of a simulated store. [`Monitor`] checks them while the store is selling,
//! [`unsettled_reason`] detects when the store has settled after the faults, and [`check`] then verifies the
//! final state.

mod books;
mod conflicts;
mod credit;
mod exceptions;
mod excuses;
mod final_state;
mod history;
mod inspection;
mod liveness;
mod logs;
mod lost_lanes;
mod missing_lanes;
mod money;
mod monitor;
mod names;
mod nights;
mod offline_cards;
mod openings;
mod prices;
mod provoked;
mod publications;
mod quorum;
mod receipts;
mod salvaged;
mod sealed;
mod timestamps;
mod voters;

pub use books::{card_clearing_minor, check_books, check_money_trail};
pub use credit::EarnedPoints;
pub use exceptions::has_cause;
pub use excuses::Excuse;
pub use final_state::{Discrepancies, check, check_receipts_only};
pub use history::{Admission, History, PublishAttempt};
pub use inspection::{InspectedDamage, inspect};
pub use liveness::{LivenessTracker, healthy_lanes};
pub use lost_lanes::LostLane;
pub use monitor::{Monitor, sample, unsettled_reason, wait_until_settled};
pub use names::{Check, JudgedCases};
pub use nights::{END_OF_DAY, Nights};
pub use openings::{Openings, misses_a_lane};
pub use prices::PriceList;
pub use salvaged::salvaged_entry;
pub use voters::{planned_voter_count, voter_mismatch};

impl crate::store::Store {
    /// Counts one case of `check`, and records a violation by the whole store unless it `holds`.
    fn require(&self, check: Check, holds: bool, message: impl FnOnce() -> String) {
        self.timeline.judge(check, "store", (!holds).then(message));
    }
}
