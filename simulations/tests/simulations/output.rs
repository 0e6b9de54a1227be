//! Tests of what `run` and `sweep` print.

use crate::common::{Workspace, simulate_file};

const BRIEF: &str = "lanes = 1\nduration = '2s'\nworkload = { rate = 60, scans = 1 }";

#[test]
fn only_verbose_output_counts_the_cases_of_each_check() {
    let workspace = Workspace::new(BRIEF, "");
    for command in [
        "run --seed 1",
        "sweep --seeds 1",
        "sweep --seeds 1 --verbose",
    ] {
        let arguments = format!("{command} --scenario mine.toml");
        let output = workspace.text_command(&arguments).output().unwrap();
        assert!(output.status.success(), "{output:?}");

        let printed = String::from_utf8_lossy(&output.stdout);
        assert_eq!(
            printed.contains("checks judged"),
            command.ends_with("--verbose"),
            "{printed}"
        );
    }
}

#[test]
fn a_sweep_stops_once_it_has_made_enough_sales() {
    let report = Workspace::new(BRIEF, "").run("sweep --scenario mine.toml --sales 1 --jobs 1");
    assert_eq!(report["rows"][0]["seeds"], 1);
}

#[test]
fn events_contain_no_debug_output() {
    let report = simulate_file(
        &format!("{BRIEF}\nerrands = ['recover-pin', 'bad-record']"),
        "[[fault]]\nkind = 'new-prices'\nat = '1s'",
    );

    let events = itertools::join(&report.timeline, "\n");
    assert!(events.contains("changes prices: done"), "{events}");
    for syntax in ["Some(", "Ok(", "Err(", " { "] {
        assert!(!events.contains(syntax), "{events}");
    }
}
