//! Runs many seeds of many scenarios in parallel, one simulation per thread.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, anyhow, bail};
use parking_lot::Mutex;
use serde::Serialize;

use crate::checks::{Check, Excuse, JudgedCases};
use crate::cost::OutageCost;
use crate::coverage::SweepCoverage;
use crate::scenario::{GeneratorExclusion, Scenario};
use crate::simulation::{Options, RunReport, replay, simulate};
use crate::timeline::Violation;

/// A simulation that takes longer than this in real time, per simulated day, is assumed to be stuck.
const SIMULATION_TIMEOUT: Duration = Duration::from_secs(300);
/// The number of failures after which a sweep stops, even with `keep_going`.
const FAILURES_MAX: usize = 100;

/// The labels of the rarely taken branches that are marked with `sometimes!` in production code.
pub const COVERAGE_MARKS: &[&str] = &[
    "a command stops waiting for a reservation",
    "a lane claims the vote from head office",
    "a lane is away with a sale or reservations",
    "a lane learns that its sale was taken over",
    "lanes open without the store's vote",
    "a leader that cannot write hands over",
    "a request is relayed",
    "a reservation is denied",
    "a share is returned",
    "a share is topped up",
    "a stray charge is reversed",
    "a terminal is not asked for a sale that was taken over",
];

/// The scenarios, seeds and limits of a sweep.
#[derive(Clone)]
pub struct Sweep {
    pub scenarios: Vec<Scenario>,
    /// The inclusive range of seeds.
    pub seeds: (u64, u64),
    /// The time after which no new simulation is started.
    pub within: Option<Duration>,
    /// The number of sales after which no new simulation is started.
    pub sales: Option<u64>,
    /// Whether to continue after a failure.
    pub keep_going: bool,
    pub jobs: usize,
    /// Whether to run each seed twice and check that the traces are identical.
    pub twice: bool,
}

/// The aggregated results of one scenario in a sweep.
#[derive(Clone, Debug, Default, Serialize)]
pub struct SweepRow {
    pub scenario: String,
    pub seeds: u64,
    pub virtual_hours: f64,
    pub nights: u64,
    pub sales: u64,
    pub commands: u64,
    pub kills: u64,
    pub latency_ms_max: u64,
    pub stalled_ms_max: u64,
    pub settled_ms_max: u64,
    pub lost: u64,
    pub duplicated: u64,
    /// The total overpayment across all runs, in cents.
    pub overpaid_minor: i64,
    pub overpaid_minor_max: i64,
    pub false_exceptions: u64,
    pub cost: OutageCost,
    pub failures: u64,
    /// The number of cases that each check judged in all runs.
    pub judged: JudgedCases,
    /// The number of runs that used each excuse.
    pub excuses: BTreeMap<Excuse, u64>,
}

impl SweepRow {
    /// Returns an empty row.
    pub fn new(name: &str) -> SweepRow {
        SweepRow {
            scenario: name.to_owned(),
            ..SweepRow::default()
        }
    }

    pub fn add_report(&mut self, report: &RunReport) {
        self.seeds += 1;
        self.virtual_hours += report.virtual_ms as f64 / 3_600_000.0;
        self.sales += report.sales;
        self.nights += report.nights;
        self.commands += report.commands;
        self.kills += report.kills;
        self.latency_ms_max = self.latency_ms_max.max(report.latency_ms_max);
        self.stalled_ms_max = self.stalled_ms_max.max(report.stalled_ms_max);
        let settled_ms = report.settled_after_ms.unwrap_or(0);
        self.settled_ms_max = self.settled_ms_max.max(settled_ms);
        self.lost += report.lost;
        self.duplicated += report.duplicated;
        self.overpaid_minor += report.overpaid_minor;
        self.overpaid_minor_max = self.overpaid_minor_max.max(report.overpaid_minor);
        self.false_exceptions += report.false_exceptions;
        self.cost.add(&report.cost);
        self.failures += u64::from(!report.ok);
        for excuse in &report.excuses {
            *self.excuses.entry(*excuse).or_default() += 1;
        }
        for (check, cases) in &report.judged {
            *self.judged.entry(*check).or_default() += cases;
        }
    }
}

/// The results of a sweep.
#[derive(Clone, Debug, Serialize)]
pub struct SweepReport {
    pub ok: bool,
    pub seeds: (u64, u64),
    /// The last seed that was run.
    pub last_seed: u64,
    /// Whether a limit or a failure ended the sweep before all seeds were run.
    pub stopped_early: bool,
    pub real_seconds: f64,
    pub rows: Vec<SweepRow>,
    pub failures: Vec<RunReport>,
    pub coverage: SweepCoverage,
    /// The combinations that the generator never draws.
    pub excluded: Vec<GeneratorExclusion>,
}

/// The state shared by a sweep's threads.
struct SweepState {
    sweep: Sweep,
    /// The number of simulations started so far. Simulations start in order of seed, then scenario.
    started: AtomicU64,
    /// The number of sales in the simulations that have finished.
    sales: AtomicU64,
    stop: AtomicBool,
    began_at: Instant,
    /// The replay commands of the simulations that are currently running.
    running: Mutex<Vec<String>>,
}

impl SweepState {
    fn nth(&self, number: u64) -> Option<(&Scenario, u64)> {
        let kinds = self.sweep.scenarios.len() as u64;
        let (first, last) = self.sweep.seeds;
        let seed = first.checked_add(number.checked_div(kinds)?)?;
        let scenario = &self.sweep.scenarios[(number % kinds) as usize];
        (seed <= last).then_some((scenario, seed))
    }

    fn next(&self) -> Option<(&Scenario, u64)> {
        let in_time = self
            .sweep
            .within
            .is_none_or(|within| self.began_at.elapsed() < within);
        let sales = self.sales.load(Ordering::Relaxed);
        let has_enough = self.sweep.sales.is_some_and(|wanted| sales >= wanted);
        if !in_time || has_enough || self.stop.load(Ordering::Relaxed) {
            return None;
        }
        self.nth(self.started.fetch_add(1, Ordering::Relaxed))
    }

    /// Runs one simulation. A panic in the simulator itself is returned as an error. Every error includes the
    /// command that replays the simulation.
    fn simulate(&self, scenario: &Scenario, seed: u64) -> Result<RunReport> {
        let replay = replay(&scenario.cli_arguments(), seed);
        self.running.lock().push(replay.clone());
        let ended = catch_unwind(AssertUnwindSafe(|| {
            simulate_and_compare(scenario, seed, self.sweep.twice)
        }));
        self.running.lock().retain(|other| *other != replay);
        let report = ended.unwrap_or_else(|_| Err(anyhow!("the simulator panicked")));
        report.with_context(|| format!("replay: {replay}"))
    }
}

/// Runs a simulation. If `twice` is set, runs it again and checks that the traces are identical.
pub(crate) fn simulate_and_compare(
    scenario: &Scenario,
    seed: u64,
    twice: bool,
) -> Result<RunReport> {
    let mut report = simulate(scenario, seed, Options::default())?;
    if twice {
        let again = simulate(scenario, seed, Options::default())?;
        report.judged.insert(Check::Deterministic, 1);
        if again.trace_hash != report.trace_hash {
            report.ok = false;
            report.violations.push(Violation {
                check: Check::Deterministic,
                at_ms: report.virtual_ms,
                source: "simulator".to_owned(),
                message: "two runs of the same seed produced different traces".to_owned(),
            });
        }
    }
    Ok(report)
}

/// Runs every scenario with every seed, passing each report to `on_report`. If a simulation fails or the time
/// limit is reached, the sweep lets the running simulations finish and then stops.
pub fn sweep(sweep: &Sweep, mut on_report: impl FnMut(&RunReport)) -> Result<SweepReport> {
    let work = Arc::new(SweepState {
        sweep: sweep.clone(),
        started: AtomicU64::new(0),
        sales: AtomicU64::new(0),
        stop: AtomicBool::new(false),
        began_at: Instant::now(),
        running: Mutex::default(),
    });
    let mut rows = Vec::from_iter(sweep.scenarios.iter().map(|it| SweepRow::new(&it.name)));
    let mut failures = Vec::new();
    let mut coverage = SweepCoverage::default();
    let mut last_seed = sweep.seeds.0;
    // These threads are never joined, because a stuck simulation would never finish.
    let (done, reports) = channel();
    for _ in 0..sweep.jobs.max(1) {
        let done = done.clone();
        let work = work.clone();
        thread::spawn(move || {
            while let Some((scenario, seed)) = work.next() {
                let report = work.simulate(scenario, seed);
                if let Ok(report) = &report {
                    work.sales.fetch_add(report.sales, Ordering::Relaxed);
                    if !work.sweep.keep_going && !report.ok {
                        work.stop.store(true, Ordering::Relaxed);
                    }
                }
                if done.send(report).is_err() {
                    return;
                }
            }
        });
    }
    drop(done);
    while let Some(report) = next_report(&reports, &work)? {
        on_report(&report);
        coverage.add_report(&report);
        last_seed = last_seed.max(report.seed);
        let row = rows.iter_mut().find(|row| row.scenario == report.scenario);
        row.context("received a report for an unknown scenario")?
            .add_report(&report);
        if !report.ok {
            let go_on = sweep.keep_going && failures.len() < FAILURES_MAX;
            work.stop.store(!go_on, Ordering::Relaxed);
            failures.push(report);
        }
    }
    let simulations: u64 = rows.iter().map(|row| row.seeds).sum();
    let generators = sweep.scenarios.iter().flat_map(|it| &it.generator);
    Ok(SweepReport {
        ok: failures.is_empty(),
        seeds: sweep.seeds,
        last_seed,
        stopped_early: work.nth(simulations).is_some(),
        real_seconds: work.began_at.elapsed().as_secs_f64(),
        rows,
        failures,
        coverage,
        excluded: generators.flat_map(|it| it.exclude.clone()).collect(),
    })
}

/// Returns the next report, or `None` after the last one.
fn next_report(
    reports: &Receiver<Result<RunReport>>,
    work: &SweepState,
) -> Result<Option<RunReport>> {
    let hours = work
        .sweep
        .scenarios
        .iter()
        .filter_map(|scenario| scenario.hours);
    let limit = SIMULATION_TIMEOUT * hours.map(|hours| hours.days).max().unwrap_or(1);
    match reports.recv_timeout(limit) {
        Ok(report) => report.map(Some),
        Err(RecvTimeoutError::Disconnected) => Ok(None),
        Err(RecvTimeoutError::Timeout) => bail!(
            "no simulation finished within {limit:?}, so one of these is \
             stuck:\n  {}",
            work.running.lock().join("\n  ")
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario;

    #[test]
    fn a_simulator_that_panics_ends_the_sweep_and_names_the_seed() {
        let mut scenarios = scenario::load_by_name("calm").unwrap();
        // An invalid lane range makes the simulator panic.
        scenarios[0].set_lane_count_range((5, 2));
        let plan = Sweep {
            scenarios,
            seeds: (7, 7),
            within: None,
            sales: None,
            keep_going: true,
            jobs: 1,
            twice: false,
        };
        let error = sweep(&plan, |_| {}).unwrap_err();
        let message = format!("{error:#}");
        assert!(message.contains("--scenario calm --seed 7"), "{message}");
    }
}
