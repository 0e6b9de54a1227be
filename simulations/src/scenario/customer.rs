//! Scripted customers, who try to spend the same resource at several lanes at nearly the same moment.

use anyhow::{Result, bail, ensure};
use serde::{Deserialize, Serialize};

use super::{Range, Scenario, StartTime};

/// The action that a scripted customer takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ScriptedAction {
    /// Pays with a gift card worth 20.00.
    Redeem,
    /// Pays with a gift card that has already paid for part of a suspended sale.
    Reuse,
    /// Returns the items on a receipt.
    Refund,
    /// Pays with a customer's points.
    Points,
    /// Presents a single-use coupon.
    Coupon,
    /// Resumes a partly paid sale.
    Resume,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CustomerSpec {
    pub at: StartTime,
    pub lanes: Vec<usize>,
    pub action: ScriptedAction,
    /// An arbitrary name for the resource. The resource is bought at the first lane in `lanes` when the store
    /// opens.
    pub resource: String,
    /// The delay between the customer's attempt at one lane and the attempt at the next, in milliseconds.
    #[serde(default)]
    pub interval_ms: Range,
    /// The number of lanes at which the action must succeed.
    pub successes: Option<usize>,
}

impl CustomerSpec {
    pub(super) fn validate(&self, scenario: &Scenario) -> Result<()> {
        let fewest = scenario.lane_count_range().0 as usize;
        for lane in &self.lanes {
            ensure!(
                (1..=fewest).contains(lane),
                "there is no lane {lane} in a store of {fewest}"
            );
        }
        if let Some(reason) = self.at.validation_error(scenario.opening_minute()) {
            bail!(reason);
        }

        let is_name = (1..=20).contains(&self.resource.len())
            && self
                .resource
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || c == '-');
        ensure!(
            !self.lanes.is_empty(),
            "a customer must visit at least one lane"
        );
        ensure!(
            is_name,
            "`resource` must be 1 to 20 letters, digits and hyphens"
        );
        ensure!(
            self.interval_ms.0 <= self.interval_ms.1,
            "the range of interval_ms ends before it begins"
        );
        ensure!(
            self.action != ScriptedAction::Coupon || scenario.all_tenders,
            "coupons require all_tenders = true"
        );
        ensure!(
            scenario.start_range_ms(self.at).1 < scenario.duration.0,
            "the customer arrives after the store has closed"
        );
        Ok(())
    }
}
