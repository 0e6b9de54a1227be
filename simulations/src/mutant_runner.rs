//! The `mutants` command, which injects bugs and reports the checks that catch them.

use std::process::Command;
use std::thread;

use anyhow::Context as _;
use anyhow::Result;
use parking_lot::Mutex;
use serde_json::Value;
use simulations::mutants::{MUTANTS, Mutant, QUICK_MUTANTS, WITNESSES};
use simulations::{Check, baskets};

/// The output format of the results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MutantsFormat {
    Text,
    Markdown,
    Json,
}

/// Tests the selected mutants and returns whether all were caught. If only one mutant is selected, it runs in
/// this process. Otherwise each runs in its own child process, because only one bug can be injected per
/// process.
pub fn run_mutants(
    only: &[String],
    seed: u64,
    seeds: Option<u64>,
    jobs: Option<usize>,
    output_format: MutantsFormat,
) -> Result<bool> {
    for name in only {
        find_mutant(name)?;
    }
    let chosen = MUTANTS
        .iter()
        .filter(|mutant| only.is_empty() || only.iter().any(|name| name == mutant.name));
    let chosen: Vec<&Mutant> = chosen.collect();
    let outcomes = match chosen[..] {
        [one] => vec![serde_json::to_value(one.run(seed, seeds)?)?],
        _ => run_in_children(&chosen, seed, seeds, jobs)?,
    };
    let survived = outcomes.iter().filter(|o| o["caught"].is_null()).count();
    let idle = idle_checks(&outcomes);
    match output_format {
        MutantsFormat::Json => {
            let report =
                serde_json::json!({ "ok": survived == 0, "mutants": outcomes, "idle": idle });
            println!("{report}");
            return Ok(survived == 0);
        }
        MutantsFormat::Markdown => {
            println!("| injected bug | description | caught by | scenario, seed | max seeds |");
            println!("|---|---|---|---|---|");
            outcomes.iter().for_each(print_row);
            println!();
        }
        MutantsFormat::Text => {
            println!(
                "{:<36} {:<16} {:>5}  {:<20} at seed",
                "mutant", "scenario", "seeds", "caught by"
            );
            outcomes.iter().for_each(print);
        }
    }
    println!(
        "{} mutants, {} caught, {survived} survived",
        outcomes.len(),
        outcomes.len() - survived
    );
    let checks = Check::ALL.len();
    println!("{} of {checks} checks caught a bug", checks - idle.len());
    if !idle.is_empty() && outcomes.len() > QUICK_MUTANTS.len() {
        println!("caught nothing: {}", idle.join(", "));
    }
    Ok(survived == 0)
}

/// Returns the names of the checks that caught none of the bugs.
fn idle_checks(outcomes: &[Value]) -> Vec<&'static str> {
    let lists = outcomes
        .iter()
        .filter_map(|it| it["caught"]["by"].as_array());
    let busy = Vec::from_iter(lists.flatten().map(text));
    let names = Check::ALL.iter().map(|check| check.name());
    names.filter(|name| !busy.contains(name)).collect()
}

/// Returns the mutants that `--quick` and `--checks` select.
pub fn preset_names(quick: bool, checks: bool) -> impl Iterator<Item = String> {
    let mut names = Vec::new();
    if quick {
        names.extend(QUICK_MUTANTS);
    }
    if checks {
        names.extend(WITNESSES.iter().map(|(_, name)| *name));
    }
    names.into_iter().map(str::to_owned)
}

pub fn find_mutant(name: &str) -> Result<&'static Mutant> {
    let mutant = MUTANTS.iter().find(|mutant| mutant.name == name);
    mutant.with_context(|| {
        let names = Vec::from_iter(MUTANTS.iter().map(|mutant| mutant.name));
        format!(
            "unknown mutant '{name}'; available mutants: {}",
            names.join(", ")
        )
    })
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Returns the first check that caught the bug, and a list of the other checks that also caught it.
fn catching_checks(caught: &Value) -> (&str, Vec<&str>) {
    match caught["by"].as_array().map(Vec::as_slice) {
        Some([first, rest @ ..]) => (text(first), rest.iter().map(text).collect()),
        _ => ("", Vec::new()),
    }
}

fn print(outcome: &Value) {
    let caught = &outcome["caught"];
    let name = text(&outcome["mutant"]);
    let scenario = text(&outcome["scenario"]);
    if caught.is_null() {
        println!(
            "{name:<36} {scenario:<16} {:>5}  NOT CAUGHT: {}; failed checks: {}",
            outcome["seeds_max"],
            text(&outcome["description"]),
            outcome["tripped"]
        );
        return;
    }
    let (by, also) = catching_checks(caught);
    let of = format!("{}/{}", caught["seeds"], outcome["seeds_max"]);
    let also = if also.is_empty() {
        String::new()
    } else {
        format!(", also by {}", also.join(" "))
    };
    println!(
        "{name:<36} {scenario:<16} {of:>5}  {by:<20} {}{also}",
        caught["seed"]
    );
}

/// Prints one row of the Markdown table.
fn print_row(outcome: &Value) {
    let caught = &outcome["caught"];
    let (by, also) = catching_checks(caught);
    let by = match (by, also.is_empty()) {
        ("", _) => "NOT CAUGHT".to_owned(),
        (first, true) => format!("`{first}`"),
        (first, false) => format!("`{first}`, then {}", also.join(", ")),
    };
    let seed = match caught["seed"].as_u64() {
        Some(seed) => format!(", {seed}"),
        None => String::new(),
    };
    println!(
        "| {} | {} | {by} | {}{seed} | {} |",
        text(&outcome["mutant"]),
        text(&outcome["description"]),
        text(&outcome["scenario"]),
        outcome["seeds_max"]
    );
}

fn run_in_children(
    chosen: &[&Mutant],
    seed: u64,
    seeds: Option<u64>,
    jobs: Option<usize>,
) -> Result<Vec<Value>> {
    let machine = thread::available_parallelism().map_or(1, usize::from);
    let waiting = Mutex::new(chosen.iter().enumerate());
    let finished = Mutex::new(Vec::new());
    thread::scope(|scope| {
        for _ in 0..jobs.unwrap_or(machine).max(1) {
            scope.spawn(|| {
                loop {
                    let next = waiting.lock().next();
                    let Some((number, mutant)) = next else {
                        return;
                    };
                    let outcome = run_in_child(mutant, seed, seeds);
                    eprintln!("  {}", mutant.name);
                    finished.lock().push((number, outcome));
                }
            });
        }
    });
    let mut finished = finished.into_inner();
    finished.sort_by_key(|(number, _)| *number);
    finished.into_iter().map(|(_, outcome)| outcome).collect()
}

fn run_in_child(mutant: &Mutant, seed: u64, seeds: Option<u64>) -> Result<Value> {
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["mutants", "--json", "--only", mutant.name]);
    command.args(["--seed", &seed.to_string()]);
    if let Some(file) = baskets::loaded_file_path() {
        command.args(["--baskets", file]);
    }
    if let Some(seeds) = seeds {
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
    Ok(report["mutants"][0].clone())
}
