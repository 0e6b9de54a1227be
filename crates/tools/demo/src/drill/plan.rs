//! Reads the part of a scenario file that real lanes can run.

use std::path::Path;

use itertools::Itertools;
use serde::Deserialize;
use strum::VariantNames;
use toml::Spanned;
use workload::scenario::{
    CountRange, FaultTarget, Link, ScenarioError, Span, SpanRange, StartTime, links_across,
    parse_minute_of_day, read_file,
};

use crate::LANES_MAX;

/// The keys that a drill applies, or that change nothing in a run.
const APPLIED_KEYS: [&str; 9] = [
    "name",
    "description",
    "long_running",
    "lanes",
    "duration",
    "opening_time",
    "fault",
    "expect",
    "expect.settles_within",
];

/// The faults that need neither a simulated machine nor root.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, strum::Display, VariantNames)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum DrillFaultKind {
    Split,
    Isolate,
    IsolateAll,
    Crash,
    Freeze,
    Restart,
    WanDown,
    HqCrash,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DrillFault {
    pub kind: DrillFaultKind,
    at: StartTime,
    #[serde(default)]
    pub duration: SpanRange,
    pub repeat_after: Option<SpanRange>,
    #[serde(default)]
    pub lane: FaultTarget,
    #[serde(default)]
    links: Vec<Link>,
    #[serde(default)]
    groups: Vec<Vec<usize>>,
    /// The simulator's live view writes this key, which only affects its random draws.
    #[serde(default, rename = "manual")]
    _manual: bool,
}

#[derive(Debug, Deserialize)]
pub struct DrillExpectations {
    pub settles_within: Span,
}

#[derive(Debug, Deserialize)]
pub struct DrillPlan {
    pub name: String,
    lanes: Spanned<CountRange>,
    pub duration: Span,
    opening_time: Option<String>,
    pub expect: DrillExpectations,
    #[serde(rename = "fault")]
    pub faults: Vec<Spanned<DrillFault>>,
    /// The keys in the file that a drill does not apply.
    #[serde(skip)]
    pub unused_keys: Vec<String>,
}

/// A first reading of the file, so that a fault is rejected for its kind and not for one of its settings.
#[derive(Deserialize)]
struct Kinds {
    fault: Vec<Kind>,
}

#[derive(Deserialize)]
struct Kind {
    kind: Spanned<String>,
}

impl DrillFault {
    /// Returns the links that the file names, if any.
    pub fn named_links(&self) -> Vec<Link> {
        [self.links.clone(), links_across(&self.groups)].concat()
    }
}

impl DrillPlan {
    pub fn load(path: &Path) -> Result<DrillPlan, ScenarioError> {
        DrillPlan::parse(&path.to_string_lossy(), &read_file(path)?)
    }

    fn parse(file: &str, text: &str) -> Result<DrillPlan, ScenarioError> {
        let malformed = |error| ScenarioError::from_toml(file, text, &error);
        let invalid = |at, reason| Err(ScenarioError::at_offset(file, text, at, reason));
        for Kind { kind } in toml::from_str::<Kinds>(text).map_err(malformed)?.fault {
            if !DrillFaultKind::VARIANTS.contains(&kind.get_ref().as_str()) {
                let reason = format!(
                    "real lanes cannot run `{}`; run this file in the simulator, or use one of: {}",
                    kind.get_ref(),
                    DrillFaultKind::VARIANTS.join(", ")
                );
                return invalid(kind.span().start, reason);
            }
        }
        let mut plan: DrillPlan = toml::from_str(text).map_err(malformed)?;
        if !(1..=LANES_MAX as usize).contains(&plan.lane_count()) {
            let reason = format!("the demo runs 1 to {LANES_MAX} lanes");
            return invalid(plan.lanes.span().start, reason);
        }
        for fault in &plan.faults {
            let at = fault.span().start;
            let fault = fault.get_ref();
            if let Some(reason) = plan.time_error(fault).or(plan.target_error(fault)) {
                return invalid(at, reason.to_owned());
            }
        }
        let table: toml::Table = toml::from_str(text).map_err(malformed)?;
        let expected = table["expect"].as_table().into_iter().flatten();
        let expected = expected.map(|(key, _)| format!("expect.{key}"));
        let keys = table.keys().cloned().chain(expected);
        plan.unused_keys = Vec::from_iter(keys.filter(|key| !APPLIED_KEYS.contains(&key.as_str())));
        Ok(plan)
    }

    /// Returns the number of lanes. Of a range it takes the most, so that every lane that a fault names exists.
    pub fn lane_count(&self) -> usize {
        self.lanes.get_ref().1 as usize
    }

    /// Tells the user what is about to run.
    pub fn introduction(&self) -> String {
        let name = &self.name;
        let lanes = self.lane_count();
        let duration = self.duration;
        let text = format!("Running the scenario `{name}` on {lanes} real lanes for {duration}.");
        match self.unused_keys.join(", ").as_str() {
            "" => text,
            keys => format!("{text}\nNot applied to real lanes: {keys}."),
        }
    }

    fn opening_minute(&self) -> Option<u64> {
        parse_minute_of_day(self.opening_time.as_ref()?)
    }

    /// Returns the time from the opening of the store until a fault first starts.
    pub fn first_start(&self, fault: &DrillFault) -> SpanRange {
        fault.at.after_opening(self.opening_minute())
    }

    fn time_error(&self, fault: &DrillFault) -> Option<&'static str> {
        use DrillFaultKind::{Crash, HqCrash, Restart};
        if let Some(reason) = fault.at.validation_error(self.opening_minute()) {
            Some(reason)
        } else if self.first_start(fault).1 >= self.duration.0 {
            Some("the store may close before this fault starts; move `at` earlier")
        } else if fault.duration.1 == 0 && !matches!(fault.kind, Crash | HqCrash | Restart) {
            Some("this fault would end as soon as it starts; add duration = \"5s\"")
        } else if fault.repeat_after.is_some_and(|delay| delay.1 == 0) {
            Some("a repeating fault needs some time in between")
        } else {
            None
        }
    }

    fn target_error(&self, fault: &DrillFault) -> Option<&'static str> {
        use DrillFaultKind::{Crash, Freeze, Isolate, IsolateAll, Restart, Split};
        let kind = fault.kind;
        let links = fault.named_links();
        let mut named = Vec::from_iter(links.iter().flat_map(|link| [link.from, link.to]));
        if let FaultTarget::Lane(number) = fault.lane {
            named.push(number);
        }
        let is_two_way =
            |&Link { from, to }| from != to && links.contains(&Link { from: to, to: from });
        let needs_peer =
            matches!(kind, Split | Isolate | IsolateAll) || fault.lane == FaultTarget::Follower;
        if named.iter().any(|it| !(1..=self.lane_count()).contains(it)) {
            Some("this fault names a lane that the store does not have; check `lanes`")
        } else if needs_peer && self.lane_count() < 2 {
            Some("this fault needs a store of at least two lanes")
        } else if fault.lane != FaultTarget::Any
            && !matches!(kind, Isolate | Crash | Freeze | Restart)
        {
            Some("this fault takes no lane")
        } else if !links.is_empty() && !matches!(kind, Split | Isolate) {
            Some("this fault takes no links or groups")
        } else if !fault.groups.iter().flatten().all_unique()
            || (!fault.groups.is_empty() && links.is_empty())
        {
            Some("`groups` needs at least two groups without a common lane, such as [[1, 2], [3]]")
        } else if !links.iter().all(is_two_way) {
            Some("real lanes lose a link in both directions; list both, such as [\"1>2\", \"2>1\"]")
        } else {
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(fault: &str) -> Result<DrillPlan, ScenarioError> {
        let top = "name = 'a'\nlanes = 3\nduration = '9s'\nswarm = true";
        let expect = "expect = { settles_within = '9s', sales_min = 1 }";
        DrillPlan::parse("a.toml", &format!("{top}\n{expect}\n[[fault]]\n{fault}"))
    }

    #[test]
    fn rejects_what_real_lanes_cannot_run() {
        let check = |kind: &str, rest: &str, expected: &str| {
            let error = parse(&format!("kind = '{kind}'\nat = '1s'\n{rest}")).unwrap_err();
            assert!(error.to_string().contains(expected), "{error}");
        };
        check("clock-jump", "by_ms = 1", "line 7: real lanes cannot run");
        check("crash", "lanes = 1", "did you mean `lane`?");
        check("crash", "lane = 4", "line 6: this fault names a lane");
        check("freeze", "", "would end as soon as it starts");
        check("split", "duration = '1s'\nlinks = ['1>2']", "list both");
        check(
            "split",
            "duration = '1s'\ngroups = [[1, 2], [2, 3]]",
            "common",
        );
    }

    #[test]
    fn lists_the_keys_that_it_does_not_apply() {
        let plan = parse("kind = 'crash'\nat = '1s'").unwrap();
        assert_eq!(plan.unused_keys, ["swarm", "expect.sales_min"]);
    }
}
