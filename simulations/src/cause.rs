//! Finds the moment at which a failure became inevitable.
//!
//! A check often fires long after the damage was done. The search replays the run up to some moment and halts
//! the store there: no new fault starts, and cashiers only finish the payments that they have begun. The store
//! then settles and is checked as usual. If it fails even so, the failure was already inevitable. Bisection
//! finds two consecutive polls of the monitor such that halting passes at the first and fails at the second.
//!
//! That moment is early if background work triggers the bug after the halt, and late if a fault only reveals
//! older damage. So a second search stops the run and inspects what the lanes and head office have stored. If it
//! finds damage that explains the failure, the mark moves to the poll at which that damage first appears.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::ControlFlow;
use std::sync::mpsc;

use anyhow::{Context as _, Result, ensure};
use serde::Serialize;

use crate::checks::{Check, InspectedDamage, inspect};
use crate::scenario::Scenario;
use crate::simulation::{Options, POLL_INTERVAL, RunReport, simulate_observed};
use crate::store::Store;
use crate::timeline::{TimelineEvent, Violation};

const POLL_MS: u64 = POLL_INTERVAL.as_millis() as u64;
/// How far before and after the moment events are listed, in milliseconds.
const CONTEXT_MS: u64 = 1_000;

/// The moment at which a failure became inevitable. Times are virtual milliseconds since the run began.
#[derive(Clone, Debug, Serialize)]
pub struct FailureCause {
    /// The marked moment: when the damage was done, or else `inevitable_ms`.
    pub at_ms: u64,
    /// The moment from which halting the store no longer saves the run.
    pub inevitable_ms: u64,
    /// The first damage that an inspection found, if any.
    pub damage: Option<String>,
    /// When a check first noticed the failure.
    pub noticed_ms: u64,
    /// The moment at which each rerun was halted, and whether it still failed.
    pub reruns: Vec<(u64, bool)>,
    /// The faults in progress at the moment, and the events and sales around it.
    pub context: Vec<TimelineEvent>,
}

impl fmt::Display for FailureCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [at, inevitable, noticed] =
            [self.at_ms, self.inevitable_ms, self.noticed_ms].map(|ms| ms as f64 / 1000.0);
        if let Some(damage) = &self.damage {
            writeln!(f, "the damage was done by {at:.2} s ({damage})")?;
        }
        write!(
            f,
            "the failure was inevitable by {inevitable:.2} s, and a check noticed it at {noticed:.2} s"
        )?;
        self.context
            .iter()
            .try_for_each(|event| write!(f, "\n{event}"))
    }
}

/// Finds the cause of the failure in `report`, which is a run of `scenario`. `progress` receives the result of
/// each rerun, and can end the search by returning an error.
pub fn find(
    scenario: &Scenario,
    report: &RunReport,
    progress: &mut dyn FnMut(&str) -> Result<()>,
) -> Result<FailureCause> {
    ensure!(
        !scenario.has_own_customers(),
        "a scenario with shoppers or a second store cannot be halted; use `shrink` instead"
    );
    let first = report.violations.iter().find(|it| !is_omission(it));
    let first = first.context("nothing went wrong at any particular moment of this run")?;
    let mut reruns = Vec::new();
    let mut progress = |action: &str, at_ms: u64, outcome: &str| {
        progress(&format!(
            "{action} at {:.2} s: {outcome}",
            at_ms as f64 / 1000.0
        ))
    };
    let inevitable_ms = bisect(first.at_ms, |at_ms| {
        let fails = fails_after(scenario, report, at_ms)?;
        reruns.push((at_ms, fails));
        let outcome = if fails { "still fails" } else { "passes" };
        progress("halted", at_ms, outcome).map(|()| fails)
    })?;
    let found = date_damage(report, inevitable_ms, first, |at_ms| {
        let mut found = inspect_at(scenario, report.seed, at_ms)?;
        let has_failed = |check| report.violations.iter().any(|it| it.check == check);
        found.retain(|it| it.explains.is_none_or(has_failed));
        let outcome = found.first().map_or("no damage".to_owned(), describe);
        progress("inspected", at_ms, &outcome).map(|()| found)
    })?;
    let (at_ms, damage) = found.map_or((inevitable_ms, None), |(at_ms, it)| {
        (at_ms, Some(describe(&it)))
    });
    let mark = damage.as_deref().unwrap_or("the failure is now inevitable");
    Ok(FailureCause {
        at_ms,
        inevitable_ms,
        noticed_ms: first.at_ms,
        reruns,
        context: events_around(report, at_ms, mark),
        damage,
    })
}

fn describe(damage: &InspectedDamage) -> String {
    format!("{}: {}", damage.source, damage.message)
}

/// Finds damage just before the failure became inevitable, or else when it was noticed, and returns the moment at
/// which that same damage appeared. Older damage that has healed since then is not to blame.
fn date_damage(
    report: &RunReport,
    inevitable_ms: u64,
    violation: &Violation,
    mut inspect: impl FnMut(u64) -> Result<BTreeSet<InspectedDamage>>,
) -> Result<Option<(u64, InspectedDamage)>> {
    // If the lane was down when it failed, look at it while it was last running.
    let down_ms = down_since(report, &violation.source, violation.at_ms + 1);
    let last_ms = down_ms.map_or(violation.at_ms, |ms| ms.saturating_sub(1));
    let mut seen = None;
    for at_ms in [inevitable_ms.saturating_sub(1), last_ms].map(|ms| ms - ms % POLL_MS) {
        if seen.is_none() {
            seen = Some((at_ms, inspect(at_ms)?)).filter(|(_, found)| !found.is_empty());
        }
    }
    let Some((mut seen_ms, mut suspects)) = seen else {
        return Ok(None);
    };
    // A damaged replica is normally repaired from a peer, so prefer any other suspect.
    let is_likely = |it: &InspectedDamage| !it.is_replica() || it.source == violation.source;
    if suspects.iter().any(is_likely) {
        suspects.retain(is_likely);
    }
    let mut oldest = suspects.first().cloned().context("no damage was seen")?;
    let mut is_damaged = |at_ms, oldest: &mut InspectedDamage| {
        let found = inspect(at_ms)?.intersection(&suspects).next().cloned();
        anyhow::Ok(found.map(|found| *oldest = found).is_some())
    };
    loop {
        let first_ms = bisect(seen_ms, |at_ms| is_damaged(at_ms, &mut oldest))?;
        // A lane that is down cannot be inspected, so damage that it starts with may be older.
        let Some(down_ms) = down_since(report, &oldest.source, first_ms) else {
            return Ok(Some((first_ms, oldest)));
        };
        seen_ms = down_ms.saturating_sub(POLL_MS);
        if !is_damaged(seen_ms, &mut oldest)? {
            return Ok(Some((inevitable_ms.clamp(down_ms, first_ms), oldest)));
        }
    }
}

/// Returns when a lane that had been running went down, if it was still down at the last poll before `at_ms`.
fn down_since(report: &RunReport, lane: &str, at_ms: u64) -> Option<u64> {
    let samples = report.marks.samples.get(lane)?;
    match &samples[..samples.partition_point(|(ms, _)| *ms < at_ms)] {
        [_, .., (since_ms, last)] if last.mode == "down" => Some(*since_ms),
        _ => None,
    }
}

/// Replays a run up to `at_ms`, and returns the damage that exists at that moment.
fn inspect_at(scenario: &Scenario, seed: u64, at_ms: u64) -> Result<BTreeSet<InspectedDamage>> {
    let (sender, found) = mpsc::channel();
    let observer = Box::new(move |store: &Store| {
        if store.timeline.elapsed_ms() < at_ms {
            return ControlFlow::Continue(());
        }
        drop(sender.send(inspect(store)));
        ControlFlow::Break(())
    });
    simulate_observed(scenario, seed, Options::default(), observer)?;
    Ok(found.try_recv().unwrap_or_default())
}

/// Returns whether a violation says that too little happened, as it would in any run that is halted.
fn is_omission(violation: &Violation) -> bool {
    let phrases = ["were expected", "is not sold out", "had nothing to judge"];
    violation.check == Check::Exercised
        || (violation.check == Check::Expected
            && phrases.iter().any(|it| violation.message.contains(it)))
}

/// Returns a moment at which `fails` starts to hold, given that it holds at `end_ms`.
fn bisect(end_ms: u64, mut fails: impl FnMut(u64) -> Result<bool>) -> Result<u64> {
    let mut passing = 0;
    let mut failing = end_ms.div_ceil(POLL_MS);
    while failing - passing > 1 {
        let middle = passing.midpoint(failing);
        if fails(middle * POLL_MS)? {
            failing = middle;
        } else {
            passing = middle;
        }
    }
    Ok(end_ms.min(failing * POLL_MS))
}

/// Replays a run, halts the store at `at_ms`, and returns whether one of the same checks fails.
fn fails_after(scenario: &Scenario, original: &RunReport, at_ms: u64) -> Result<bool> {
    let failed = original.violations.iter().filter(|it| !is_omission(it));
    let checks = Vec::from_iter(failed.map(|it| it.check));
    let is_same = move |it: &Violation| checks.contains(&it.check) && !is_omission(it);
    let is_decisive = is_same.clone();
    let mut is_halted = false;
    let observer = Box::new(move |store: &Store| {
        if store.timeline.elapsed_ms() >= at_ms && !is_halted {
            is_halted = true;
            store.steering.halt();
        }
        if store.timeline.violations().iter().any(&is_decisive) {
            return ControlFlow::Break(());
        }
        ControlFlow::Continue(())
    });
    let report = simulate_observed(scenario, original.seed, Options::default(), observer)?;
    Ok(report.is_none_or(|report| report.violations.iter().any(is_same)))
}

fn events_around(report: &RunReport, at_ms: u64, mark: &str) -> Vec<TimelineEvent> {
    let all = report.timeline.iter().chain(&report.marks.sales).cloned();
    let mut events = Vec::from_iter(all.filter(|it| it.at_ms.abs_diff(at_ms) <= CONTEXT_MS));
    for fault in &report.marks.faults {
        if (fault.from_ms..=fault.to_ms.unwrap_or(u64::MAX)).contains(&at_ms) {
            events.push(TimelineEvent {
                at_ms: fault.from_ms,
                source: "fault".to_owned(),
                message: format!("{} begins, and is still in progress", fault.kind),
            });
        }
    }
    events.push(TimelineEvent {
        at_ms,
        source: "=======>".to_owned(),
        message: mark.to_owned(),
    });
    events.sort_by_key(|event| event.at_ms);
    events
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[ignore = "slow; run with --include-ignored"]
    fn halting_a_healthy_store_violates_nothing() {
        for name in ["calm", "doorbusters", "all-tenders", "takeover"] {
            let mut scenario = crate::scenario::built_in(name);
            scenario.set_lane_count_range((3, 3));
            let observer = Box::new(|store: &Store| {
                if store.timeline.elapsed_ms() >= 15_000 {
                    store.steering.halt();
                }
                ControlFlow::Continue(())
            });
            let report = simulate_observed(&scenario, 1, Options::default(), observer);
            let violations = report.unwrap().unwrap().violations;
            assert!(
                violations.iter().all(is_omission),
                "{name}: {violations:#?}"
            );
        }
    }
}
