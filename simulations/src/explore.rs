//! The commands for examining one scenario: `serve`, `explain` and `compare`.

use std::collections::BTreeSet;
use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use clap::{Args, Subcommand};
use serde_json::json;
use simulations::scenario::{self, Cents, Scenario, ScenarioSize};
use simulations::{Options, SweepRow, cause, live, simulate};

use crate::mutant_runner::find_mutant;

/// Options that vary a scenario.
#[derive(Args, Clone)]
pub struct ScenarioVariation {
    #[command(flatten)]
    size: ScenarioSize,
    /// Use your own store: a lane's data directory, a folder with its settings, catalog, promotions and opening
    /// hours, or one such file. May be repeated, and later ones override earlier ones.
    #[arg(long, value_name = "PATH")]
    store: Vec<PathBuf>,
    /// Inject the named bug (see `mutants`). Requires a build with `--features failpoints`.
    #[arg(long, value_name = "BUG")]
    pub inject: Option<String>,
}

impl ScenarioVariation {
    pub fn load_all(&self, name: &str) -> Result<Vec<Scenario>> {
        if let Some(bug) = &self.inject {
            find_mutant(bug)?.inject_into_every_run()?;
        }
        let scenarios = scenario::load_for_store(name, &self.store)?;
        if let [scenario] = &scenarios[..] {
            scenario
                .check_size(self.size)
                .with_context(|| format!("--lanes is too low for {name}"))?;
        }
        for note in BTreeSet::from_iter(scenarios.iter().flat_map(Scenario::store_notes)) {
            eprintln!("note: {note}");
        }
        Ok(scenarios
            .into_iter()
            .map(|one| one.resized(self.size))
            .collect())
    }

    /// Loads exactly one scenario. `all` is valid only for sweeps.
    pub fn load(&self, name: &str) -> Result<Scenario> {
        let mut scenarios = self.load_all(name)?;
        ensure!(
            scenarios.len() == 1,
            "specify one scenario, or use `sweep` to run them all"
        );
        Ok(scenarios.remove(0))
    }
}

#[derive(Subcommand)]
pub enum ExploreCommand {
    /// Print the scenario file that the generator draws from a seed. With that seed, it gives the same run.
    Generate {
        #[arg(long, default_value = "swarm")]
        scenario: String,
        #[arg(long)]
        seed: u64,
        #[command(flatten)]
        variation: ScenarioVariation,
    },
    /// Watch a simulation in the browser. Pause, step, rewind, cut cables, and kill or freeze lanes.
    Serve {
        #[arg(long, default_value = "playground")]
        scenario: String,
        #[arg(long, default_value_t = 1)]
        seed: u64,
        #[command(flatten)]
        variation: ScenarioVariation,
        /// The port on 127.0.0.1. Use 0 for any free port.
        #[arg(long, default_value_t = 7878)]
        port: u16,
    },
    /// Find the moment at which a failure became inevitable, by rerunning and halting at earlier moments.
    Explain {
        #[arg(long)]
        scenario: String,
        #[arg(long)]
        seed: u64,
        #[command(flatten)]
        variation: ScenarioVariation,
    },
    /// Run a scenario with two configurations of a store, and show the costs side by side.
    Compare {
        #[arg(long)]
        scenario: String,
        /// Two folders or files as for --store. Each is applied on top of any --store.
        #[arg(required = true, num_args = 2, value_names = ["FIRST", "SECOND"], action = clap::ArgAction::Set)]
        configurations: Vec<PathBuf>,
        /// The number of runs of each configuration. Both get the same seeds.
        #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..))]
        seeds: u64,
        #[command(flatten)]
        variation: ScenarioVariation,
    },
}

impl ExploreCommand {
    /// Runs the command and returns whether it passed.
    pub fn run(self, json: bool) -> Result<bool> {
        match self {
            ExploreCommand::Generate {
                scenario,
                seed,
                variation,
            } => {
                let file = variation.load(&scenario)?.for_seed(seed)?.to_string();
                if json {
                    println!("{}", json!({ "file": file }));
                } else {
                    print!("{file}");
                }
                Ok(true)
            }
            ExploreCommand::Serve {
                scenario,
                seed,
                variation,
                port,
            } => {
                live::serve(
                    variation.load(&scenario)?.for_seed(seed)?,
                    seed,
                    port,
                    |url| {
                        if json {
                            println!("{}", json!({ "url": url }));
                        } else {
                            println!("Open {url} in a browser. Press Ctrl+C to stop.");
                        }
                    },
                )?;
                Ok(true)
            }
            ExploreCommand::Explain {
                scenario,
                seed,
                variation,
            } => explain(&variation.load(&scenario)?.for_seed(seed)?, seed, json),
            ExploreCommand::Compare {
                scenario,
                configurations,
                seeds,
                variation,
            } => {
                let mut sides = Vec::new();
                for path in configurations {
                    let mut variation = variation.clone();
                    variation.store.push(path.clone());
                    sides.push((path.display().to_string(), variation.load(&scenario)?));
                }
                compare(&sides, seeds, json)
            }
        }
    }
}

fn explain(scenario: &Scenario, seed: u64, json: bool) -> Result<bool> {
    let mut report = simulate(scenario, seed, Options::default())?;
    let name = scenario.cli_name();
    ensure!(
        !report.ok,
        "{name} does not fail with seed {seed}, so there is nothing to explain"
    );
    eprintln!("VIOLATION  {}", report.violations[0]);
    let found = cause::find(scenario, &report, &mut |line| {
        eprintln!("  {line}");
        Ok(())
    })?;
    if json {
        report.cause = Some(found);
        println!("{}", json!(report));
    } else {
        println!("{found}");
    }
    Ok(true)
}

fn compare(sides: &[(String, Scenario)], seeds: u64, json: bool) -> Result<bool> {
    let mut totals = Vec::new();
    for (name, scenario) in sides {
        let mut total = SweepRow::new(name);
        for seed in 1..=seeds {
            eprintln!("  {name}: run {seed} of {seeds}");
            let report = simulate(scenario, seed, Options::default())?;
            if let Some(violation) = report.violations.first() {
                eprintln!("  VIOLATION  {violation}\n  replay: {}", report.replay);
            }
            total.add_report(&report);
        }
        totals.push(total);
    }
    let ok = totals.iter().all(|total| total.failures == 0);
    if json {
        println!("{}", json!({ "ok": ok, "configurations": totals }));
    } else {
        print_comparison(&totals, seeds);
    }
    Ok(ok)
}

fn print_comparison(sides: &[SweepRow], seeds: u64) {
    let row = |label: &str, cell: &dyn Fn(&SweepRow) -> String| {
        let cells = sides
            .iter()
            .map(|side| format!("  {:>1$}", cell(side), side.scenario.len().max(12)));
        println!("{label:<32}{}", String::from_iter(cells));
    };
    let count = |label: &str, count: &dyn Fn(&SweepRow) -> u64| {
        row(label, &|side| {
            format!("{:.1}", count(side) as f64 / seeds as f64)
        });
    };
    let amount = |label: &str, minor: &dyn Fn(&SweepRow) -> i64| {
        row(label, &|side| Cents(minor(side) / seeds as i64).to_string());
    };
    row("average per run", &|side| side.scenario.clone());
    count("sales", &|side| side.sales);
    count("requests that need the store", &|side| side.cost.requests);
    count("refusals", &|side| side.cost.refusal_count());
    for kind in BTreeSet::from_iter(sides.iter().flat_map(|side| side.cost.refusals.keys())) {
        count(&format!("  {kind}"), &|side| {
            side.cost.refusals.get(kind).copied().unwrap_or(0)
        });
    }
    count("manager approvals", &|side| side.cost.approvals);
    amount("money put at risk", &|side| side.cost.risked_minor);
    amount("  offline cards", &|side| {
        side.cost.offline_cards.accepted_minor
    });
    amount("money lost to those risks", &|side| {
        side.cost.risk_losses_minor
    });
    amount("  declined cards", &|side| {
        side.cost.offline_cards.declined_minor
    });
    count("exceptions", &|side| side.cost.exception_count());
    for kind in BTreeSet::from_iter(sides.iter().flat_map(|side| side.cost.exceptions.keys())) {
        count(&format!("  {kind}"), &|side| {
            side.cost.exceptions.get(kind).copied().unwrap_or(0)
        });
    }
    println!();
    row("longest head office lag", &|side| {
        format!("{:.2} s", side.cost.hq_lag.max_ms as f64 / 1000.0)
    });
    row("runs that failed a check", &|side| {
        format!("{} of {seeds}", side.failures)
    });
}
