//! Nights that follow a day with faults. The scenarios `three-nights` and `next-morning` cover ordinary days.

use crate::common::Workspace;

/// A lane that was cut off has its entries applied late, so the applied order differs from that of the timestamps.
#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_night_keeps_the_costs_of_a_day_with_a_partition() {
    let workspace = Workspace::new(
        "lanes = 3\nduration = '14s'\nerrands = ['delivery']\nworkload = { rate = 12, scans = 1 }",
        "[hours]\ndays = 2\nlast_lane_stays_off_permille = 1000\nmidday_changes_permille = 1000\n\
         [[fault]]\nkind = 'isolate'\nlane = 'follower'\nat = '6s'\nduration = '5s'",
    );

    let report = workspace.run("run --scenario mine.toml --seed 1");

    assert_eq!(report["nights"], 2);
    assert!(report["judged"]["night-changes-nothing"].as_u64() >= Some(3));
}
