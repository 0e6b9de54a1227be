//! Scripted customers, who present one thing at several lanes at nearly the same moment.

use std::fmt;

use serde::Deserialize;

use super::{Range, Scenario, When};

/// What a scripted customer does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Deed {
    /// Pays with a gift card of 20.00.
    Redeem,
    /// The same with a card that has just paid part of a sale, which was then put aside.
    Reuse,
    /// Brings the goods of a receipt back.
    Refund,
    /// Pays with a customer's points.
    Points,
    /// Hands a single-use coupon over.
    Coupon,
    /// Resumes a sale that is partly paid.
    Resume,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CustomerPart {
    pub at: When,
    pub lanes: Vec<usize>,
    pub does: Deed,
    /// Any name. The thing is bought at the first of the lanes when the store opens.
    pub what: String,
    /// Between one lane and the next.
    #[serde(default)]
    pub apart_ms: Range,
    /// At how many of the lanes it must work.
    pub gets: Option<usize>,
}

impl CustomerPart {
    pub fn senseless(&self, scenario: &Scenario) -> Option<String> {
        let fewest = scenario.lanes().0;
        if let Some(lane) = self
            .lanes
            .iter()
            .find(|lane| !(1..=fewest).contains(&(**lane as u64)))
        {
            return Some(format!("there is no lane {lane} in a store of {fewest}"));
        }
        let is_name = (1..=20).contains(&self.what.len())
            && self
                .what
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || c == '-');
        let faults = [
            (
                self.lanes.is_empty(),
                "a customer goes to one lane at least",
            ),
            (
                !is_name,
                "`what` is a name of up to 20 letters, digits and hyphens",
            ),
            (
                self.apart_ms.0 > self.apart_ms.1,
                "the range of apart_ms ends before it begins",
            ),
            (
                self.does == Deed::Coupon && !scenario.every_tender,
                "coupons need every_tender = true",
            ),
            (
                scenario.first_ms(self.at).1 >= scenario.virtual_ms(scenario.sells_for),
                "the customer comes after the store has closed",
            ),
        ];
        let fault = faults
            .into_iter()
            .find_map(|(is_so, reason)| is_so.then_some(reason));
        self.at
            .senseless(scenario.opens_at())
            .or(fault)
            .map(str::to_owned)
    }
}

impl fmt::Display for CustomerPart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let CustomerPart {
            at,
            lanes,
            does,
            what,
            apart_ms: (low, high),
            gets,
        } = self;
        let does = format!("{does:?}").to_lowercase();
        writeln!(
            f,
            "[[customer]]\nat = {at}\nlanes = {lanes:?}\ndoes = {does:?}"
        )?;
        writeln!(f, "what = {what:?}\napart_ms = [{low}, {high}]")?;
        gets.iter()
            .try_for_each(|gets| writeln!(f, "gets = {gets}"))
    }
}
