//! Judges the books from the outside: against a bookkeeper who saw what happened, and against hledger.
//!
//! `LANEMESH_MONTHS` sets the number of generated months, and `LANEMESH_SEED` the seed of the first one.

mod compare;
mod declines;
mod month;
mod safe;
mod store;
mod year;

use compare::Database;
use month::{Country, Month};

const DEFAULT_MONTHS: u64 = 20;
/// An injected bug must be caught within this many months.
const MONTHS_PER_BUG_MAX: u64 = 40;
/// Set in a process that may inject bugs. They affect all of its threads.
const ALONE: &str = "LANEMESH_ALONE";

fn setting(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().expect(name))
}

struct Judge {
    stores: [(Country, store::Store); 2],
    db: Database,
}

impl Judge {
    fn new() -> Judge {
        let countries = [Country::UnitedStates, Country::WithVat];
        Judge {
            stores: countries.map(|country| (country, country.store())),
            db: Database::new(),
        }
    }

    /// Runs the month with this seed. An error tells its story and lists the figures that are wrong.
    fn run(&self, seed: u64) -> Result<(), String> {
        let (country, store) = &self.stores[usize::from(seed % 2 == 1)];
        let mut store = store.clone();
        store.story = format!("LANEMESH_SEED={seed} ({country:?})\n");

        let month = Month::generate(*country, store, seed);
        let story = month.store.story.clone();
        let differences = compare::differences(month, &self.db, seed);
        if differences.is_empty() {
            return Ok(());
        }
        Err(format!(
            "{story}\nIn the month with seed {seed}:\n{}",
            differences.join("\n")
        ))
    }
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn generated_months_agree_with_the_bookkeeper() {
    let first = setting("LANEMESH_SEED").unwrap_or(1);
    let count = setting("LANEMESH_MONTHS").unwrap_or(DEFAULT_MONTHS);

    let judge = Judge::new();
    let mut failed = Vec::new();
    for seed in first..first + count {
        if let Err(failure) = judge.run(seed) {
            println!("{failure}\n");
            failed.push(seed);
        }
    }
    assert!(
        failed.is_empty(),
        "the months with these seeds differ: {failed:?}"
    );
}

#[test]
fn the_bookkeeper_catches_injected_bugs() {
    if !failpoints::inject("") {
        return testkit::skip("--features simulations/failpoints");
    }

    if std::env::var_os(ALONE).is_none() {
        let mut alone = std::process::Command::new(std::env::current_exe().unwrap());
        alone.args(["--exact", "books::the_bookkeeper_catches_injected_bugs"]);
        let output = alone.env(ALONE, "1").output().unwrap();

        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(printed.contains("ok. 1 passed"), "{printed}");
        return;
    }

    let judge = Judge::new();
    for bug in oracle::BUGS {
        failpoints::inject(bug);
        let caught = (1..=MONTHS_PER_BUG_MAX).find(|seed| judge.run(*seed).is_err());
        let seed = caught.unwrap_or_else(|| panic!("{bug} was not caught"));

        // The failure only counts if the same month passes without the bug.
        failpoints::inject("");
        judge
            .run(seed)
            .unwrap_or_else(|failure| panic!("{failure}"));
    }
}
