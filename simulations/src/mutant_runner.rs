//! The `mutants` command, which injects bugs and reports the checks that catch them.

use std::collections::BTreeMap;
use std::process::Command;
use std::thread;

use anyhow::{Context as _, Result};
use itertools::Itertools;
use parking_lot::Mutex;
use serde_json::{Value, json};
use simulations::mutants::{MUTANTS, Mutant, MutantResult, QUICK_MUTANTS, WITNESSES};
use simulations::{Check, baskets};

#[derive(clap::Args)]
pub struct MutantsArgs {
    /// Test only this mutant. May be repeated.
    #[arg(long)]
    only: Vec<String>,
    /// Test only one quickly caught mutant from each category, for CI.
    #[arg(long, conflicts_with = "only")]
    quick: bool,
    /// Test only one mutant for each check, to show that the check can fail.
    #[arg(long, conflicts_with_all = ["only", "quick"])]
    checks: bool,
    /// The first seed.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// The number of seeds to try per mutant, overriding each mutant's own limit.
    #[arg(long)]
    seeds: Option<u64>,
    /// The number of parallel processes. Defaults to the number of CPUs.
    #[arg(long)]
    jobs: Option<usize>,
    /// Print a Markdown table that includes a description of each bug.
    #[arg(long, conflicts_with = "json")]
    markdown: bool,
}

impl MutantsArgs {
    /// Tests the selected mutants and returns whether all were caught. If only one mutant is selected, it runs in
    /// this process. Otherwise each runs in its own child process, because only one bug can be injected per
    /// process.
    pub fn run(&self, json: bool) -> Result<bool> {
        let mut only = self.only.iter().map(String::as_str).collect_vec();
        if self.quick {
            only.extend(QUICK_MUTANTS);
        }
        if self.checks {
            only.extend(WITNESSES.iter().map(|(_, name)| *name));
        }
        for name in &only {
            find_mutant(name)?;
        }

        let chosen = MUTANTS
            .iter()
            .filter(|mutant| only.is_empty() || only.contains(&mutant.name))
            .collect_vec();
        let outcomes = match chosen[..] {
            [one] => vec![one.run(self.seed, self.seeds)?],
            _ => self.run_in_children(&chosen)?,
        };

        let caught = outcomes.iter().flat_map(|it| &it.caught).collect_vec();
        let survived = outcomes.len() - caught.len();
        let mut idle = Check::ALL.to_vec();
        idle.retain(|check| !caught.iter().any(|it| it.by.contains(check)));
        if json {
            let report = json!({ "ok": survived == 0, "mutants": outcomes, "idle": idle });
            println!("{report}");
            return Ok(survived == 0);
        }

        if self.markdown {
            println!("| injected bug | description | caught by | scenario, seed | max seeds |");
            println!("|---|---|---|---|---|");
            outcomes.iter().for_each(print_row);
            println!();
        } else {
            println!(
                "{:<36} {:<16} {:>5}  {:<20} at seed",
                "mutant", "scenario", "seeds", "caught by"
            );
            outcomes.iter().for_each(print);
        }
        println!(
            "{} mutants, {} caught, {survived} survived",
            outcomes.len(),
            caught.len()
        );
        let checks = Check::ALL.len();
        println!("{} of {checks} checks caught a bug", checks - idle.len());
        if !idle.is_empty() && outcomes.len() > QUICK_MUTANTS.len() {
            println!("caught nothing: {}", idle.iter().join(", "));
        }
        Ok(survived == 0)
    }

    fn run_in_children(&self, chosen: &[&Mutant]) -> Result<Vec<MutantResult>> {
        let machine = thread::available_parallelism().map_or(1, usize::from);
        let waiting = Mutex::new(chosen.iter().enumerate());
        let finished = Mutex::new(BTreeMap::new());
        thread::scope(|scope| {
            for _ in 0..self.jobs.unwrap_or(machine).max(1) {
                scope.spawn(|| {
                    loop {
                        let next = waiting.lock().next();
                        let Some((number, mutant)) = next else {
                            return;
                        };
                        let outcome = self.run_in_child(mutant);
                        // One error ends the command without its table, so each verdict is shown at once.
                        let verdict = match &outcome {
                            Ok(result) if result.caught.is_some() => "caught".to_owned(),
                            Ok(_) => "NOT CAUGHT".to_owned(),
                            Err(error) => error.to_string(),
                        };
                        eprintln!("  {}: {verdict}", mutant.name);
                        finished.lock().insert(number, outcome);
                    }
                });
            }
        });
        finished.into_inner().into_values().collect()
    }

    fn run_in_child(&self, mutant: &Mutant) -> Result<MutantResult> {
        let mut command = Command::new(std::env::current_exe()?);
        command.args(["mutants", "--json", "--only", mutant.name]);
        command.args(["--seed", &self.seed.to_string()]);
        if let Some(file) = baskets::loaded_file_path() {
            command.args(["--baskets", file]);
        }
        if let Some(seeds) = self.seeds {
            command.args(["--seeds", &seeds.to_string()]);
        }
        let output = command.output().context("cannot start the child process")?;
        let report: Value = serde_json::from_slice(&output.stdout).with_context(|| {
            let stderr = String::from_utf8_lossy(&output.stderr);
            format!(
                "the process for mutant {} exited early: {stderr}",
                mutant.name
            )
        })?;
        Ok(serde_json::from_value(report["mutants"][0].clone())?)
    }
}

pub fn find_mutant(name: &str) -> Result<&'static Mutant> {
    let mutant = MUTANTS.iter().find(|mutant| mutant.name == name);
    mutant.with_context(|| {
        let names = MUTANTS.iter().map(|mutant| mutant.name).join(", ");
        format!("unknown mutant '{name}'; available mutants: {names}")
    })
}

fn print(outcome: &MutantResult) {
    print!("{:<36} {:<16} ", outcome.mutant, outcome.scenario);
    let Some(caught) = &outcome.caught else {
        println!(
            "{:>5}  NOT CAUGHT: {}; failed checks: {}",
            outcome.seeds_max,
            outcome.description,
            json!(outcome.tripped)
        );
        return;
    };

    let of = format!("{}/{}", caught.seeds, outcome.seeds_max);
    print!("{of:>5}  {:<20} {}", caught.by[0].name(), caught.seed);
    match &caught.by[1..] {
        [] => println!(),
        others => println!(", also by {}", others.iter().join(" ")),
    }
}

/// Prints one row of the Markdown table.
fn print_row(outcome: &MutantResult) {
    print!("| {} | {} | ", outcome.mutant, outcome.description);
    if let Some(caught) = &outcome.caught {
        print!("`{}`", caught.by[0]);
        if caught.by.len() > 1 {
            print!(", then {}", caught.by[1..].iter().join(", "));
        }
        print!(" | {}, {}", outcome.scenario, caught.seed);
    } else {
        print!("NOT CAUGHT | {}", outcome.scenario);
    }
    println!(" | {} |", outcome.seeds_max);
}
