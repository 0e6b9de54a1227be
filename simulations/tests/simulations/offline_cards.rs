//! Runs a store whose card terminals lose the acquirer together with the WAN.

use std::time::Duration;

use simulations::{Options, StoreRequest, scenario, simulate_with_progress};

use crate::common::Workspace;

const SCENARIO: &str = r#"
name = "mine"
description = "A test."
lanes = 2
all_tenders = true
offline_cards_max = "40.00"
duration = "90s"
expect = { settles_within = "90s" }
workload = { scans = 2, cards_permille = 1000, credit_permille = 0 }
fault = [{ kind = "wan-down", at = "1s", duration = "25s", repeat_after = "35s" }]
"#;

#[test]
#[ignore = "slow; run with --include-ignored"]
fn lanes_share_the_offline_limit_and_get_it_back_after_charging() {
    let scenario = scenario::parse("mine.toml", SCENARIO).unwrap();
    let (lines, progress) = std::sync::mpsc::channel();
    let show = move |line| lines.send(line).unwrap();
    let report =
        simulate_with_progress(&scenario, 1, Options::default(), Duration::ZERO, show).unwrap();
    assert!(report.ok, "{:#?}", report.violations);
    let cards = report.cost.offline_cards;
    assert!(
        cards.peak_minor <= 4_000 && cards.accepted_minor > 4_000,
        "{cards:?}"
    );
    assert!(report.cost.refusals[&StoreRequest::Card] > 0);
    assert!(progress.try_iter().any(|line| line.starts_with(" 50%")));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn partitioned_lanes_exceed_the_offline_limit_only_within_its_bound() {
    let partition = r#"kind = "isolate-all", at = "1s", duration = "20s" }, { kind = "wan-down""#;
    let text = SCENARIO
        .replace(r#"kind = "wan-down""#, partition)
        .replace("lanes = 2", "lanes = 3")
        .replace("duration = \"90s", "duration = \"30s");
    let scenario = scenario::parse("mine.toml", &text).unwrap();

    let report =
        simulate_with_progress(&scenario, 1, Options::default(), Duration::ZERO, drop).unwrap();
    assert!(report.ok, "{:#?}", report.violations);
    let cards = report.cost.offline_cards;
    assert!(cards.peak_minor > 4_000, "{cards:?}");
    assert_eq!(report.cost.exceptions["offline-limit-exceeded"], 1);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_payment_that_a_terminal_holds_overnight_is_reported_as_overdue() {
    let top = "lanes = 2\nduration = '20s'\nall_tenders = true\noffline_cards_max = '900.00'\n\
               hours = { days = 3, open_permille = 1000, midday_changes_permille = 0, wan_outages_permille = 1000 }\n\
               workload = { scans = 1, cards_permille = 1000, credit_permille = 0 }\n\
               timeouts = { overdue_grace = '1s' }";
    let fault = "[[fault]]\nkind = 'wan-down'\nat = '1s'\nduration = '19s'";

    let log = Workspace::new(top, fault).run("run --scenario mine.toml --seed 1");
    assert!(
        log["cost"]["exceptions"]["card-unpaid"].as_u64() > Some(3),
        "{log}"
    );
}
