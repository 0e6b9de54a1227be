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

/// Lane 2 misses two epochs and opens alone. Lane 3 then tells it of the newest one, whose only voter is off.
#[test]
#[ignore = "slow; run with --include-ignored"]
fn lanes_open_again_after_hearing_of_an_epoch_whose_voter_is_off() {
    let outages = [(2, 3, 33), (3, 5, 5), (1, 7, 11), (3, 28, 16), (1, 32, 28)];
    let faults = outages.map(|(lane, at_s, duration_s)| {
format!("[[fault]]\nkind = 'restart'\nlane = {lane}\nat = '{at_s}s'\nduration = '{duration_s}s'\n")
});
    let workspace = Workspace::new(
        "lanes = 3\nstandalone = true\nduration = '60s'\nworkload = { rate = 2, scans = 1 }",
        &faults.concat(),
    );

    let mut run = workspace.command("run --scenario mine.toml --seed 1 --verbose");
    let output = run.env("RUST_LOG", "replica=info").output().unwrap();

    let log = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success(), "{log}");
    assert!(log.contains("starting epoch 4.3 without"), "{log}");
}
