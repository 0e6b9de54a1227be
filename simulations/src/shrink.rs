//! Shrinks a failing run to the faults that are needed to reproduce the failure.
//!
//! The run is first rewritten as an explicit list of the faults that were injected, with their lanes, links,
//! start times and durations. Delta debugging (Zeller and Hildebrandt, "Simplifying and isolating
//! failure-inducing input", 2002) then removes parts of that list and reruns with the same seed. A failure
//! counts as the same if the same check fails.

use anyhow::Result;

use crate::checks::Check;
use crate::scenario::{FaultKind, FaultSpec, FaultTarget, Link, Scenario, SpanRange, StartTime};
use crate::simulation::{Options, RunReport, simulate};
use crate::timeline::{InjectedFault, TimelineData};

/// The maximum number of faults taken from a run.
const FAULTS_MAX: usize = 200;

/// A minimized failure.
#[derive(Debug)]
pub struct ShrinkResult {
    pub scenario: Scenario,
    /// The last run that failed.
    pub report: RunReport,
    /// The check that failed.
    pub check: Check,
    pub faults_before: usize,
    pub runs: u64,
}

struct Shrinker<'a> {
    seed: u64,
    check: Check,
    runs: u64,
    runs_max: u64,
    /// Whether to skip candidates that `run` would reject, such as one with a fault after closing time.
    needs_valid_file: bool,
    progress: &'a mut dyn FnMut(&str),
}

/// Shrinks the failing run for a scenario and seed, using at most `runs_max` additional runs. Returns `None`
/// if the scenario does not fail.
pub fn shrink(
    scenario: &Scenario,
    seed: u64,
    runs_max: u64,
    progress: &mut dyn FnMut(&str),
) -> Result<Option<ShrinkResult>> {
    let scenario = &scenario.for_seed(seed)?;
    let first = simulate(scenario, seed, Options::default())?;
    let Some(check) = first.violations.first().map(|violation| violation.check) else {
        return Ok(None);
    };
    // With opening hours, the faults repeat every day, so they cannot be listed one by one.
    let mut specs = match scenario.hours {
        Some(_) => scenario.faults.clone(),
        None => to_fault_specs(&first.marks, &scenario.faults),
    };
    let mut shrinker = Shrinker {
        seed,
        check,
        runs: 0,
        runs_max,
        needs_valid_file: is_valid_file(scenario),
        progress,
    };
    let fixed = scenario.with_faults(first.marks.lanes_at_opening, specs.clone());
    let mut report = shrinker.reproduce(&fixed)?.unwrap_or_else(|| {
        // Listing the faults has changed the run, so shrink the scenario's own list instead.
        specs.clone_from(&scenario.faults);
        first
    });
    let faults_before = specs.len();
    (shrinker.progress)(&format!("{check} fails; faults: {faults_before}"));
    let mut chunk = specs.len().div_ceil(2).max(1);
    while !specs.is_empty() && shrinker.has_runs_left() {
        let mut start = 0;
        let mut dropped_any = false;
        while start < specs.len() && shrinker.has_runs_left() {
            let mut fewer = specs.clone();
            fewer.drain(start..(start + chunk).min(specs.len()));
            let candidate = fixed.with_faults(fixed.lane_count_range().0, fewer.clone());
            match shrinker.reproduce(&candidate)? {
                Some(failed) => {
                    specs = fewer;
                    report = failed;
                    dropped_any = true;
                    let left = specs.len();
                    (shrinker.progress)(&format!("faults left: {left}"));
                }
                None => start += chunk,
            }
        }
        if chunk == 1 && !dropped_any {
            break;
        }
        chunk = (chunk / 2).max(1);
    }
    let mut scenario = fixed.with_faults(fixed.lane_count_range().0, specs);
    shrinker.drop_errands(&mut scenario, &mut report)?;
    let runs = shrinker.runs;
    Ok(Some(ShrinkResult {
        scenario,
        report,
        check,
        faults_before,
        runs,
    }))
}

impl Shrinker<'_> {
    /// Removes each errand that the failure does not need.
    fn drop_errands(&mut self, scenario: &mut Scenario, report: &mut RunReport) -> Result<()> {
        for errand in scenario.errands.clone() {
            let mut fewer = scenario.clone();
            fewer.errands.retain(|other| *other != errand);
            if self.has_runs_left()
                && let Some(failed) = self.reproduce(&fewer)?
            {
                *scenario = fewer;
                *report = failed;
                (self.progress)(&format!("errands left: {}", scenario.errands.len()));
            }
        }
        Ok(())
    }

    fn has_runs_left(&self) -> bool {
        self.runs < self.runs_max
    }

    /// Runs the scenario and returns its report if the same check fails.
    fn reproduce(&mut self, scenario: &Scenario) -> Result<Option<RunReport>> {
        if self.needs_valid_file && !is_valid_file(scenario) {
            return Ok(None);
        }
        self.runs += 1;
        let report = simulate(scenario, self.seed, Options::default())?;
        let seen = report.violations.iter().any(|v| v.check == self.check);
        Ok(seen.then_some(report))
    }
}

fn is_valid_file(scenario: &Scenario) -> bool {
    crate::scenario::parse("shrunk.toml", &scenario.to_string()).is_ok()
}

/// Converts each fault injected in a run into a non-repeating fault spec.
fn to_fault_specs(marks: &TimelineData, faults: &[FaultSpec]) -> Vec<FaultSpec> {
    let injected = marks.faults.iter().take(FAULTS_MAX);
    injected
        .filter_map(|fault| {
            let kind = fault.kind.parse().ok()?;
            let source = faults.get(fault.spec_index);
            to_fault_spec(kind, fault, marks.opened_ms, source)
        })
        .collect()
}

/// Converts one injected fault into a spec, keeping the settings of the original spec `source`.
fn to_fault_spec(
    kind: FaultKind,
    fault: &InjectedFault,
    opened_ms: u64,
    source: Option<&FaultSpec>,
) -> Option<FaultSpec> {
    let at_ms = fault.from_ms.checked_sub(opened_ms)?;
    let lasts_ms = fault.to_ms.map_or(0, |to_ms| to_ms - fault.from_ms);
    let lasts_ms = lasts_ms.max(crate::scenario::needs_duration(kind).into());
    let kind = match kind {
        FaultKind::RollingRestart => FaultKind::Restart,
        kind => kind,
    };
    let lane = match fault.lanes[..] {
        [lane] if kind.targets_one_lane() && fault.links.is_empty() => FaultTarget::Lane(lane),
        _ => FaultTarget::Any,
    };
    Some(FaultSpec {
        groups: Vec::new(),
        kind,
        at: StartTime::After(SpanRange(at_ms, at_ms)),
        duration: SpanRange(lasts_ms, lasts_ms),
        repeat_after: None,
        manual: source.is_some_and(|part| part.manual),
        lane,
        links: fault
            .links
            .iter()
            .map(|(from, to)| Link {
                from: *from,
                to: *to,
            })
            .collect(),
        by_ms: fault.by_ms,
        lost_files: source.and_then(|part| part.lost_files.clone()),
        ppm: source.and_then(|part| part.ppm),
        io_errors_permille: source.and_then(|part| part.io_errors_permille),
        sync_errors_permille: source.and_then(|part| part.sync_errors_permille),
        delay_ms: source.and_then(|part| part.delay_ms),
        bytes_per_s: source.and_then(|part| part.bytes_per_s),
        lost_permille: source.and_then(|part| part.lost_permille),
        new_hardware: source.and_then(|part| part.new_hardware),
        companion: source.and_then(|part| part.companion),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario;

    #[test]
    fn injected_faults_round_trip_through_a_scenario_file() {
        let fault = |kind: &str, lanes: &[usize], links: &[(usize, usize)]| InjectedFault {
            kind: kind.to_owned(),
            from_ms: 7_250,
            to_ms: Some(9_000),
            lanes: lanes.to_vec(),
            links: links.to_vec(),
            ..InjectedFault::default()
        };
        let marks = TimelineData {
            opened_ms: 4_000,
            lanes_at_opening: 3,
            faults: vec![
                fault("crash", &[2], &[]),
                fault("rolling-restart", &[1], &[]),
                fault("split", &[], &[(1, 2), (2, 1)]),
                fault("wan-down", &[], &[]),
            ],
            ..TimelineData::default()
        };
        let scenario = scenario::built_in("split-in-two");
        let text = scenario
            .with_faults(3, to_fault_specs(&marks, &[]))
            .to_string();
        let back = scenario::parse("shrunk.toml", &text).unwrap();
        assert_eq!(back.lane_count_range(), (3, 3));
        assert_eq!(back.to_string(), text);
        let expected = [
            "kind = \"crash\"\nat = \"3250ms\"\nduration = \"1750ms\"\nlane = 2\n",
            "kind = \"restart\"\nat = \"3250ms\"\nduration = \"1750ms\"\nlane = 1\n",
            "kind = \"split\"\nat = \"3250ms\"\nduration = \"1750ms\"\nlinks = [\"1>2\", \"2>1\"]\n",
            "kind = \"wan-down\"\nat = \"3250ms\"\nduration = \"1750ms\"\n",
        ];
        for part in expected {
            assert!(text.contains(part), "{part}\nin\n{text}");
        }
    }
}
