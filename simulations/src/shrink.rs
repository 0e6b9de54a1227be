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

struct Shrinker {
    /// The smallest failure so far.
    best: ShrinkResult,
    seed: u64,
    runs_max: u64,
    /// Whether to skip candidates that `run` would reject, such as one with a fault after closing time.
    needs_valid_file: bool,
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
    let specs = match scenario.hours {
        Some(_) => scenario.faults.clone(),
        None => to_fault_specs(&first.marks, &scenario.faults),
    };
    let lanes = first.marks.lanes_at_opening;
    let mut shrinker = Shrinker {
        best: ShrinkResult {
            scenario: scenario.with_faults(lanes, scenario.faults.clone()),
            report: first,
            check,
            faults_before: 0,
            runs: 0,
        },
        seed,
        runs_max,
        needs_valid_file: is_valid_file(scenario),
    };

    // If listing the faults changes the run, shrink the scenario's own list instead.
    shrinker.try_edit(|it| it.faults = specs)?;
    let faults_before = shrinker.fault_count();
    progress(&format!("{check} fails; faults: {faults_before}"));

    let mut chunk = faults_before.div_ceil(2).max(1);
    loop {
        let count = shrinker.fault_count();
        let mut start = 0;
        while start < shrinker.fault_count() && shrinker.has_runs_left() {
            let end = shrinker.fault_count().min(start + chunk);
            if shrinker.try_edit(|it| drop(it.faults.drain(start..end)))? {
                progress(&format!("faults left: {}", shrinker.fault_count()));
            } else {
                start = end;
            }
        }
        if chunk == 1 && shrinker.fault_count() == count {
            break;
        }
        chunk = (chunk / 2).max(1);
    }

    // Remove each errand that the failure does not need.
    for errand in &scenario.errands {
        if shrinker.has_runs_left()
            && shrinker.try_edit(|it| it.errands.retain(|other| other != errand))?
        {
            progress(&format!(
                "errands left: {}",
                shrinker.best.scenario.errands.len()
            ));
        }
    }

    Ok(Some(ShrinkResult {
        faults_before,
        ..shrinker.best
    }))
}

impl Shrinker {
    fn fault_count(&self) -> usize {
        self.best.scenario.faults.len()
    }

    fn has_runs_left(&self) -> bool {
        self.best.runs < self.runs_max
    }

    /// Edits the scenario, and keeps the edit only if the same check still fails. Returns whether it does.
    fn try_edit(&mut self, edit: impl FnOnce(&mut Scenario)) -> Result<bool> {
        let best = &mut self.best;
        let mut scenario = best.scenario.clone();
        edit(&mut scenario);
        if self.needs_valid_file && !is_valid_file(&scenario) {
            return Ok(false);
        }

        best.runs += 1;
        let report = simulate(&scenario, self.seed, Options::default())?;
        let fails = report.violations.iter().any(|it| it.check == best.check);
        if fails {
            best.scenario = scenario;
            best.report = report;
        }
        Ok(fails)
    }
}

fn is_valid_file(scenario: &Scenario) -> bool {
    crate::scenario::parse("shrunk.toml", &scenario.to_string()).is_ok()
}

/// Converts each fault injected in a run into a non-repeating fault spec.
fn to_fault_specs(marks: &TimelineData, faults: &[FaultSpec]) -> Vec<FaultSpec> {
    let injected = marks.faults.iter().take(FAULTS_MAX);
    injected
        .filter_map(|fault| to_fault_spec(fault, marks.opened_ms, faults.get(fault.spec_index)?))
        .collect()
}

/// Converts one injected fault into a spec, keeping the settings of the original spec `source`.
fn to_fault_spec(fault: &InjectedFault, opened_ms: u64, source: &FaultSpec) -> Option<FaultSpec> {
    let kind = fault.kind.parse().ok()?;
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
        lane,
        links: fault
            .links
            .iter()
            .map(|&(from, to)| Link { from, to })
            .collect(),
        by_ms: fault.by_ms,
        ..source.clone()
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
            .with_faults(3, to_fault_specs(&marks, &scenario.faults))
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
