//! Scripted customers, who try to spend the same resource at several lanes at nearly the same moment.

use std::fmt;

use serde::Deserialize;

use super::{Range, Scenario, StartTime};

/// The action that a scripted customer takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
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

#[derive(Clone, Debug, Deserialize)]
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
    pub fn validation_error(&self, scenario: &Scenario) -> Option<String> {
        let fewest = scenario.lane_count_range().0;
        if let Some(lane) = self
            .lanes
            .iter()
            .find(|lane| !(1..=fewest).contains(&(**lane as u64)))
        {
            return Some(format!("there is no lane {lane} in a store of {fewest}"));
        }
        let is_name = (1..=20).contains(&self.resource.len())
            && self
                .resource
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || c == '-');
        let faults = [
            (
                self.lanes.is_empty(),
                "a customer must visit at least one lane",
            ),
            (
                !is_name,
                "`resource` must be 1 to 20 letters, digits and hyphens",
            ),
            (
                self.interval_ms.0 > self.interval_ms.1,
                "the range of interval_ms ends before it begins",
            ),
            (
                self.action == ScriptedAction::Coupon && !scenario.all_tenders,
                "coupons require all_tenders = true",
            ),
            (
                scenario.start_range_ms(self.at).1 >= scenario.duration.0,
                "the customer arrives after the store has closed",
            ),
        ];
        let fault = faults
            .into_iter()
            .find_map(|(is_so, reason)| is_so.then_some(reason));
        self.at
            .validation_error(scenario.opening_minute())
            .or(fault)
            .map(str::to_owned)
    }
}

impl fmt::Display for CustomerSpec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let CustomerSpec {
            at,
            lanes,
            action,
            resource,
            interval_ms: (low, high),
            successes,
        } = self;
        let action = format!("{action:?}").to_lowercase();
        writeln!(
            f,
            "[[customer]]\nat = {at}\nlanes = {lanes:?}\naction = {action:?}"
        )?;
        writeln!(f, "resource = {resource:?}\ninterval_ms = [{low}, {high}]")?;
        successes
            .iter()
            .try_for_each(|successes| writeln!(f, "successes = {successes}"))
    }
}
