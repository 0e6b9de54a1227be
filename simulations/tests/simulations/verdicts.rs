//! Checks that a run fails when an expectation is not met or was never put to the test.

use simulations::{Check, RunReport};

use crate::common::simulate_file;

/// Runs a quiet scenario with extra settings at its top, and expectations and faults at its bottom.
fn run(top: &str, bottom: &str) -> RunReport {
    simulate_file(&format!("{top}\n[workload]\nrate = 4\nscans = 1"), bottom)
}

#[track_caller]
fn assert_violates(report: &RunReport, check: Check, words: &str) {
    let violations = &report.violations;
    let is_it =
        matches!(&violations[..], [one] if one.check == check && one.message.contains(words));
    assert!(is_it, "{violations:#?}");
}

#[test]
fn an_expectation_that_judged_nothing_fails() {
    let report = run("lanes = 1\nduration = \"10s\"", "failover_max = \"1s\"");
    assert_violates(&report, Check::Exercised, "failover_max");
    assert!(report.judged[&Check::MakesProgress] > 0);
    assert_eq!(report.judged[&Check::ReceiptArithmetic], report.sales);
    assert_eq!(report.judged[&Check::ChargedOnce], 0);
}

#[test]
fn cutting_off_the_leader_is_a_failover() {
    let report = run(
        "lanes = 3\nduration = \"18s\"",
        "failover_max = \"1ms\"\n[[fault]]\nkind = \"isolate\"\nlane = \"leader\"\n\
         at = \"16s\"\nduration = \"1s\"",
    );
    assert_violates(&report, Check::Expected, "nothing was committed within 1ms");
}

#[test]
fn a_run_with_two_stores_is_checked() {
    let report = run(
        "lanes = 1\nduration = \"1s\"\nsecond_store = true",
        "sales_min = 1_000_000\nlatency_max = \"4s\"",
    );
    assert_violates(&report, Check::Expected, "at least 1000000");
    for check in [
        Check::NothingLost,
        Check::NeverOverspent,
        Check::NeverBlocked,
    ] {
        assert!(report.judged[&check] > 0, "{check}");
    }
}
