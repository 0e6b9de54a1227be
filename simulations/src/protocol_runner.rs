//! The `protocol` command, which runs the fast simulation of the store's vote.

use std::time::Instant;

use anyhow::{Result, ensure};
use serde_json::json;
use simulations::protocol::{BUGS, ProtocolReport, simulate};

/// The number of stores between two reports of progress.
const BATCH_STORES: u64 = 1_000;

#[derive(clap::Args)]
pub struct ProtocolArgs {
    /// The number of stores to run. Each has its own seed, and trades for 32 days.
    #[arg(long, default_value_t = 1_000)]
    stores: u64,
    /// The seed of the first store.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Inject each bug into the state machine, and fail unless these stores catch it. Requires a build with
    /// `--features failpoints`.
    #[arg(long)]
    bugs: bool,
    /// Print the state of every lane, twice per simulated second.
    #[arg(long, conflicts_with = "bugs")]
    verbose: bool,
}

impl ProtocolArgs {
    /// Returns whether no store failed, or every bug was caught.
    pub fn run(&self, json: bool) -> Result<bool> {
        if self.bugs {
            return self.inject_bugs(json);
        }

        let began = Instant::now();
        let end = self.seed + self.stores;
        let mut total = ProtocolReport::default();
        for first in (self.seed..end).step_by(BATCH_STORES as usize) {
            if first > self.seed {
                eprintln!("{} store-days after {:.0?}", total.days, began.elapsed());
            }

            let report = simulate(first..end.min(first + BATCH_STORES), self.verbose);
            total.days += report.days;
            total.failure = report.failure;
            for (situation, count) in report.reached {
                *total.reached.entry(situation).or_default() += count;
            }
            if total.failure.is_some() {
                break;
            }
        }

        let is_ok = total.failure.is_none();
        if json {
            println!("{}", json!({ "ok": is_ok, "report": total }));
            return Ok(is_ok);
        }

        for (situation, count) in &total.reached {
            println!("{count:>9} {situation}");
        }
        let per_minute = total.days as f64 * 60.0 / began.elapsed().as_secs_f64();
        println!(
            "{} store-days on one core, {per_minute:.0} per minute",
            total.days
        );
        if let Some((seed, day, violation)) = total.failure {
            println!("FAILED on day {day}: {violation}");
            println!("replay: simulations protocol --seed {seed} --stores 1 --verbose");
        }
        Ok(is_ok)
    }

    fn inject_bugs(&self, json: bool) -> Result<bool> {
        let mut results = Vec::new();
        for bug in BUGS {
            ensure!(
                failpoints::inject(bug),
                "this build has no failpoints: use `cargo run -p simulations --features failpoints -- …`"
            );
            let failure = simulate(self.seed..self.seed + self.stores, false).failure;

            // The failure only counts if the same store passes without the bug.
            failpoints::inject("");
            if let Some((seed, ..)) = failure {
                let control = simulate(seed..seed + 1, false).failure;
                ensure!(
                    control.is_none(),
                    "seed {seed} also fails without the bug '{bug}'"
                );
            }

            match failure {
                _ if json => {}
                Some((seed, _, violation)) => println!("{bug:<28} seed {seed:<5} {violation}"),
                None => println!("{bug:<28} SURVIVED"),
            }
            results.push((bug, failure));
        }

        let is_ok = results.iter().all(|(_, failure)| failure.is_some());
        if json {
            println!("{}", json!({ "ok": is_ok, "bugs": results }));
        }
        Ok(is_ok)
    }
}
