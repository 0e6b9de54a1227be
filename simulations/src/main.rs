//! The simulator's command line.

mod explore;
mod mutant_runner;
mod protocol_runner;
mod replay_runner;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::thread::available_parallelism;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, Result, bail};
use clap::{Parser, Subcommand};
use itertools::Itertools;
use mimalloc::MiMalloc;
use serde_json::json;
use simulations::scenario::{Cents, Scenario};
use simulations::{
    JudgedCases, Options, RunReport, Sweep, SweepRow, baskets, scenario, shrink,
    simulate_with_progress, sweep,
};
use workspace_hack as _;

/// Simulations spend more time allocating than computing, so use a fast allocator.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

/// The number of events printed for each failure in a sweep. `run` prints all of them.
const EVENTS_SHOWN: usize = 60;
/// How often a run or a sweep reports its progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(15);

#[derive(Parser)]
#[command(
    name = "simulations",
    about = "Test a simulated store under injected faults, reproducibly from a seed."
)]
struct Args {
    #[command(subcommand)]
    command: Command,
    /// Print the result as one JSON object on standard output.
    #[arg(long, global = true)]
    json: bool,
    /// Take basket sizes and line quantities from this file of real baskets (CSV or gzip) instead of choosing
    /// them randomly.
    #[arg(long, global = true)]
    baskets: Option<PathBuf>,
}

#[derive(Subcommand)]
enum Command {
    /// List the scenarios.
    List,
    /// Run one scenario with one seed.
    Run {
        #[arg(long)]
        scenario: String,
        #[arg(long)]
        seed: u64,
        #[command(flatten)]
        variation: explore::ScenarioVariation,
        /// Also print the timeline, the lanes' logs (see RUST_LOG) and how many cases each check judged.
        #[arg(long)]
        verbose: bool,
    },
    #[command(flatten)]
    Explore(explore::ExploreCommand),
    /// Turn a real outage from `lanemesh diagnose` into a scenario, run it, and compare it with the recording.
    Replay(replay_runner::ReplayBundleArgs),
    /// Reduce a failing run to the faults needed to reproduce it, and save the result as a scenario.
    Shrink {
        #[arg(long)]
        scenario: String,
        #[arg(long)]
        seed: u64,
        #[command(flatten)]
        variation: explore::ScenarioVariation,
        /// The file to write the reduced scenario to.
        #[arg(long, default_value = "shrunk.toml")]
        out: PathBuf,
        /// The maximum number of runs.
        #[arg(long, default_value_t = 60)]
        runs: u64,
    },
    /// Inject bugs one at a time, and fail unless the checks catch all of them. Requires a build with
    /// `--features failpoints`.
    Mutants(mutant_runner::MutantsArgs),
    /// Run the state machine of the store's vote through many days, without sales or disks.
    Protocol(protocol_runner::ProtocolArgs),
    /// Run scenarios with many seeds.
    Sweep {
        #[arg(long, default_value = "all")]
        scenario: String,
        /// The seeds to run: a count starting from 1, a half-open range such as 100..200, or `fresh` for
        /// seeds that have never been run (use with --sales or --within).
        #[arg(long, default_value = "20", value_parser = seeds)]
        seeds: (u64, u64),
        #[command(flatten)]
        variation: explore::ScenarioVariation,
        /// Stop starting new simulations after this long, such as 90s or 10min.
        #[arg(long, value_parser = parse_duration_arg)]
        within: Option<Duration>,
        /// Stop starting new simulations once this many sales have been made.
        #[arg(long)]
        sales: Option<u64>,
        /// Also print how many cases each check judged, and what no run reached.
        #[arg(long)]
        verbose: bool,
        /// Continue after a failure.
        #[arg(long)]
        keep_going: bool,
        /// Run each seed twice and check that the traces are identical.
        #[arg(long)]
        twice: bool,
        /// The number of parallel simulations. Defaults to the number of CPUs.
        #[arg(long)]
        jobs: Option<usize>,
    },
}

/// The maximum number of fresh seeds in one sweep.
const FRESH_SEEDS_MAX: u64 = 100_000;

fn parse_duration_arg(text: &str) -> Result<Duration, String> {
    let span = scenario::Span::parse(text).ok_or("expected a duration such as 90s or 10min")?;
    Ok(Duration::from_millis(span.0))
}

/// Returns a seed range that starts at the current Unix time in milliseconds, so that it differs from earlier
/// sweeps.
fn fresh_seeds() -> (u64, u64) {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    let first = since.map_or(1, |since| since.as_millis() as u64);
    (first, first + FRESH_SEEDS_MAX - 1)
}

/// Parses `20`, `100..200` or `fresh` into the first and last seed.
fn seeds(text: &str) -> Result<(u64, u64), String> {
    if text == "fresh" {
        return Ok(fresh_seeds());
    }
    let number = |text: &str| text.trim().parse::<u64>().ok();
    let seeds = match text.split_once("..") {
        Some((first, end)) => number(first).zip(number(end)),
        None => number(text).and_then(|count| Some((1, count.checked_add(1)?))),
    };
    match seeds {
        Some((first, end)) if first < end => Ok((first, end - 1)),
        _ => Err("expected a number of seeds, such as 20, or a range, such as 100..200".to_owned()),
    }
}

fn main() -> ExitCode {
    let args = Args::parse();
    // Until a subscriber is set, `tracing` prepares each of openraft's spans for the `log` crate.
    drop(tracing::subscriber::set_global_default(
        tracing::subscriber::NoSubscriber::new(),
    ));
    let loaded = args.baskets.as_deref().map_or(Ok(()), baskets::load_shapes);
    match loaded.and_then(|()| run_command(args.command, args.json)) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::from(2)
        }
    }
}

/// Runs a subcommand and returns whether it passed.
fn run_command(command: Command, json: bool) -> Result<bool> {
    match command {
        Command::List => list(json),
        Command::Run {
            scenario,
            seed,
            variation,
            verbose,
        } => run(
            &variation.load(&scenario)?.for_seed(seed)?,
            seed,
            verbose,
            json,
        ),
        Command::Replay(args) => args.run(json),
        Command::Explore(command) => command.run(json),
        Command::Shrink {
            scenario,
            seed,
            variation,
            out,
            runs,
        } => shrink(variation.load(&scenario)?, seed, &out, runs, json),
        Command::Mutants(args) => args.run(json),
        Command::Protocol(args) => args.run(json),
        Command::Sweep {
            scenario,
            seeds,
            variation,
            within,
            sales,
            verbose,
            keep_going,
            twice,
            jobs,
        } => {
            let machine = available_parallelism().map_or(1, usize::from);
            // The state of an injected bug is shared by the whole process.
            let jobs = variation
                .inject
                .as_ref()
                .map_or(jobs.unwrap_or(machine), |_| 1);
            let plan = Sweep {
                scenarios: variation.load_all(&scenario)?,
                seeds,
                within,
                sales,
                keep_going,
                jobs,
                twice,
            };
            run_sweep(&plan, verbose, json)
        }
    }
}

fn list(json: bool) -> Result<bool> {
    let scenarios = scenario::load_built_in()?;
    if json {
        let list = scenarios
            .iter()
            .map(|s| json!({ "name": s.name, "description": s.description }))
            .collect_vec();
        println!("{}", json!({ "scenarios": list }));
        return Ok(true);
    }
    for scenario in scenarios {
        println!("{:<20} {}", scenario.name, scenario.description);
    }
    Ok(true)
}

fn shrink(scenario: Scenario, seed: u64, out: &Path, runs: u64, json: bool) -> Result<bool> {
    let name = scenario.cli_name();
    let shrunk = shrink::shrink(&scenario, seed, runs, &mut |line| eprintln!("  {line}"))?;
    let Some(shrunk) = shrunk else {
        bail!("{name} does not fail with seed {seed}, so there is nothing to shrink");
    };
    fs::write(out, shrunk.scenario.to_string())
        .with_context(|| format!("cannot write {}", out.display()))?;
    let before = shrunk.faults_before;
    let after = shrunk.scenario.faults.len();
    let replay = simulations::replay(&out.display().to_string(), seed);
    if json {
        let report = json!({
            "check": shrunk.check, "faults_before": before, "faults": after, "runs": shrunk.runs,
            "scenario": out, "replay": replay, "violations": shrunk.report.violations,
        });
        println!("{report}");
        return Ok(true);
    }
    println!(
        "reduced {before} fault{} to {after} in {} runs; {} still fails",
        if before == 1 { "" } else { "s" },
        shrunk.runs,
        shrunk.check
    );
    println!("replay: {replay}");
    Ok(true)
}

fn run(scenario: &Scenario, seed: u64, verbose: bool, json: bool) -> Result<bool> {
    let options = Options {
        with_log: verbose,
        ..Options::default()
    };
    let progress = |line| eprintln!("{line}");
    let report = simulate_with_progress(scenario, seed, options, PROGRESS_INTERVAL, progress)?;
    let shows_all = verbose || !report.ok;
    if json {
        let mut object = serde_json::to_value(&report)?;
        if shows_all {
            object["events"] = serde_json::to_value(&report.timeline)?;
        }
        println!("{object}");
        return Ok(report.ok);
    }
    if shows_all {
        for event in &report.timeline {
            println!("{event}");
        }
    }
    println!(
        "{} {}: {} lanes, {} sales, {} commands, {} kills, {:.1} virtual s, max latency {} ms",
        report.scenario,
        report.seed,
        report.lanes,
        report.sales,
        report.commands,
        report.kills,
        report.virtual_ms as f64 / 1000.0,
        report.latency_ms_max,
    );
    println!("{}", report.cost);
    if verbose {
        print_judged(&report.judged);
    }

    let sum = Cents(report.overpaid_minor);
    let accepted = scenario.expect.overpaid_max;
    println!("overpaid without a recorded risk: {sum}; the scenario allows {accepted}");
    for overpaid in &report.overpaid {
        println!("  {overpaid}");
    }

    for violation in &report.violations {
        println!("  VIOLATION  {violation}");
    }
    println!("{}", if report.ok { "ok" } else { "FAILED" });
    Ok(report.ok)
}

/// Prints how many cases each check judged, and names the checks that judged none.
fn print_judged(judged: &JudgedCases) {
    let (busy, idle): (Vec<_>, Vec<_>) = judged.iter().partition(|(_, cases)| **cases > 0);
    let cases: u64 = judged.values().sum();
    println!(
        "{} of {} checks judged {cases} cases",
        busy.len(),
        judged.len()
    );
    for (check, cases) in &busy {
        println!("{cases:>9} {:<22} {}", check.name(), check.description());
    }
    if !idle.is_empty() {
        let names = idle.iter().map(|(check, _)| check.name()).join(", ");
        println!("judged nothing: {names}");
    }
}

fn run_sweep(plan: &Sweep, verbose: bool, json: bool) -> Result<bool> {
    let seeds = plan.seeds;
    eprintln!("starting at seed {}", seeds.0);
    let begun = Instant::now();
    let mut sum = SweepRow::new("all");
    let mut shown = Instant::now();
    let summary = sweep(plan, |report| {
        sum.add_report(report);
        if !report.ok {
            print_failure(report);
        }
        if shown.elapsed() > PROGRESS_INTERVAL {
            shown = Instant::now();
            print_progress(&sum, report.seed, begun.elapsed());
        }
    });
    if summary.is_err() {
        print_progress(&sum, seeds.0, begun.elapsed());
    }
    let summary = summary.context("the sweep ended early")?;
    if json {
        println!("{}", serde_json::to_string(&summary)?);
        return Ok(summary.ok);
    }
    print_sweep_header();
    for row in summary.rows.iter().chain([&sum]) {
        print_row(row);
    }
    print_costs(&summary.rows, &sum);
    println!(
        "seeds {} to {}: {} sales in {} simulations, {:.2} virtual hours, {} lost, {} \
         duplicated, {} overpaid, {} false exceptions, {} failures, {:.0} s",
        seeds.0,
        summary.last_seed,
        sum.sales,
        sum.seeds,
        sum.virtual_hours,
        sum.lost,
        sum.duplicated,
        Cents(sum.overpaid_minor),
        sum.false_exceptions,
        sum.failures,
        summary.real_seconds
    );
    println!(
        "{} nights, {} kinds of excuse",
        sum.nights,
        sum.excuses.len()
    );
    for (excuse, runs) in &sum.excuses {
        println!(
            "  {excuse} ({}): {runs} of {} runs",
            excuse.category(),
            sum.seeds
        );
    }
    println!(
        "the slowest commit in a healthy store took {} ms",
        sum.stalled_ms_max
    );
    if summary.stopped_early && sum.failures > 0 && !plan.keep_going {
        // The coverage of a few runs says little, and would push the failure off the screen.
        println!("stopped at the first failure; use --keep-going to run the other seeds");
        return Ok(false);
    }
    if verbose {
        print_judged(&sum.judged);
        print!("{}", summary.coverage);
        for exclusion in &summary.excluded {
            println!("never combined: {exclusion}");
        }
    }
    if summary.stopped_early {
        println!("stopped before all seeds were run");
    }
    Ok(summary.ok)
}

fn print_sweep_header() {
    println!(
        "{:<20} {:>6} {:>8} {:>8} {:>9} {:>6} {:>8} {:>10} {:>5} {:>7} {:>9} {:>9} {:>9}",
        "scenario",
        "seeds",
        "hours",
        "sales",
        "commands",
        "kills",
        "max ms",
        "settled ms",
        "lost",
        "dupes",
        "overpaid",
        "worst run",
        "failures"
    );
}

/// Prints the cost of outages for each scenario, and then the total by kind.
fn print_costs(rows: &[SweepRow], sum: &SweepRow) {
    println!(
        "\n{:<20} {:>8} {:>8} {:>9} {:>9} {:>8} {:>10} {:>10} {:>10}",
        "cost of outages",
        "requests",
        "refusals",
        "approvals",
        "at risk",
        "losses",
        "exceptions",
        "lag p50 ms",
        "lag max ms"
    );
    for SweepRow { scenario, cost, .. } in rows {
        println!(
            "{scenario:<20} {:>8} {:>8} {:>9} {:>9} {:>8} {:>10} {:>10} {:>10}",
            cost.requests,
            cost.refusal_count(),
            cost.approvals,
            Cents(cost.risked_minor).to_string(),
            Cents(cost.risk_losses_minor).to_string(),
            cost.exception_count(),
            cost.hq_lag.p50_ms,
            cost.hq_lag.max_ms
        );
    }
    println!("{}\n", sum.cost);
}

/// Prints a progress line to standard error.
fn print_progress(sum: &SweepRow, seed: u64, elapsed: Duration) {
    let minutes = elapsed.as_secs_f64() / 60.0;
    eprintln!(
        "{:>7} sales in {} simulations, seed {seed}: {:.0} sales per minute, {} lost, \
         {} duplicated, {} failures",
        sum.sales,
        sum.seeds,
        sum.sales as f64 / minutes,
        sum.lost,
        sum.duplicated,
        sum.failures
    );
}

fn print_row(row: &SweepRow) {
    println!(
        "{:<20} {:>6} {:>8.2} {:>8} {:>9} {:>6} {:>8} {:>10} {:>5} {:>7} {:>9} {:>9} {:>9}",
        row.scenario,
        row.seeds,
        row.virtual_hours,
        row.sales,
        row.commands,
        row.kills,
        row.latency_ms_max,
        row.settled_ms_max,
        row.lost,
        row.duplicated,
        Cents(row.overpaid_minor).to_string(),
        Cents(row.overpaid_minor_max).to_string(),
        row.failures
    );
}

/// Prints a failure to standard error, so that standard output contains only the table or JSON object.
fn print_failure(report: &RunReport) {
    eprintln!("FAILED {} with seed {}", report.scenario, report.seed);
    let omitted = report.timeline.len().saturating_sub(EVENTS_SHOWN);
    if omitted > 0 {
        eprintln!("  … {omitted} earlier events omitted");
    }
    for event in &report.timeline[omitted..] {
        eprintln!("  {event}");
    }
    for violation in &report.violations {
        eprintln!("  VIOLATION  {violation}");
    }
    eprintln!("  replay: {}", report.replay);
}
