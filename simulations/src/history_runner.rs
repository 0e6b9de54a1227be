//! The `histories` command, which follows the money through random histories over the pure core.

use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::Instant;

use simulations::reduced::{Histories, HistoryCases};

use crate::PROGRESS_INTERVAL;

/// The number of failures that are printed in full.
const FAILURES_SHOWN: usize = 10;

#[derive(clap::Args)]
pub struct HistoriesArgs {
    /// The number of histories.
    #[arg(long, default_value_t = 10_000)]
    runs: u64,
    /// The first seed.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Continue after a failure.
    #[arg(long)]
    keep_going: bool,
    /// Print the commands of the first history and their outcomes.
    #[arg(long, conflicts_with = "json")]
    verbose: bool,
    /// Inject the named bug before running (see `mutants`).
    #[arg(long)]
    inject: Option<String>,
    /// The number of threads. Defaults to the number of CPUs.
    #[arg(long)]
    jobs: Option<usize>,
}

#[derive(Default)]
struct Results {
    runs: u64,
    cases: HistoryCases,
    failures: Vec<(u64, String)>,
}

/// Runs the histories and returns whether all passed.
pub fn run_histories(args: &HistoriesArgs, json: bool) -> anyhow::Result<bool> {
    if let Some(name) = &args.inject {
        crate::mutant_runner::find_mutant(name)?.inject()?;
    }
    if args.verbose {
        print!("{}", Histories::default().transcript(args.seed));
    }
    let begun = Instant::now();
    let mut all = run_in_threads(args, args.seed..args.seed.saturating_add(args.runs))?;
    all.failures.sort_unstable();
    for (seed, fault) in all.failures.iter().take(FAILURES_SHOWN) {
        eprintln!("FAILED with seed {seed}: {fault}");
        eprintln!(
            "  replay: cargo run -p simulations -- histories --seed {seed} --runs 1 --verbose"
        );
    }
    let Results {
        runs,
        cases,
        failures,
    } = all;
    let is_ok = failures.is_empty();
    if json {
        let report =
            serde_json::json!({ "ok": is_ok, "runs": runs, "cases": cases, "failures": failures });
        println!("{report}");
    } else {
        (cases.iter()).for_each(|(case, count)| println!("{count:>10} {case}"));
        let seconds = begun.elapsed().as_secs_f64();
        println!(
            "{runs} histories, {} failures, {seconds:.0} s",
            failures.len()
        );
    }
    Ok(is_ok)
}

fn run_in_threads(args: &HistoriesArgs, seeds: Range<u64>) -> anyhow::Result<Results> {
    let next = AtomicU64::new(seeds.start);
    let has_failed = AtomicBool::new(false);
    let work = |shows_progress: bool| {
        let histories = Histories::default();
        let mut results = Results::default();
        let mut shown = Instant::now();
        while args.keep_going || !has_failed.load(Ordering::Relaxed) {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if !seeds.contains(&seed) {
                break;
            }
            results.runs += 1;
            if let Err(fault) = histories.run(seed, &mut results.cases) {
                has_failed.store(true, Ordering::Relaxed);
                results.failures.push((seed, fault));
            }
            if shows_progress && shown.elapsed() > PROGRESS_INTERVAL {
                shown = Instant::now();
                eprintln!("  {} of {} histories", seed - seeds.start, args.runs);
            }
        }
        results
    };
    let machine = thread::available_parallelism().map_or(1, usize::from);
    thread::scope(|scope| {
        let jobs = 0..args.jobs.unwrap_or(machine).max(1);
        let threads = Vec::from_iter(jobs.map(|job| scope.spawn(move || work(job == 0))));
        let mut all = Results::default();
        for thread in threads {
            let Ok(results) = thread.join() else {
                anyhow::bail!("a history panicked");
            };
            all.runs += results.runs;
            all.failures.extend(results.failures);
            for (case, count) in results.cases {
                *all.cases.entry(case).or_default() += count;
            }
        }
        Ok(all)
    })
}
