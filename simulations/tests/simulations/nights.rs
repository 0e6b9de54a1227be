//! Nights that follow a day with faults. The scenarios `three-nights` and `next-morning` cover ordinary days.

use crate::common::{LogEvent, Workspace, check};

/// A lane that was cut off has its entries applied late, so the applied order differs from that of the timestamps.
#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_night_keeps_the_costs_of_a_day_with_a_partition() {
    let report = check(
        1,
        "lanes = 3\nduration = '14s'\nerrands = ['delivery']\nworkload = { rate = 12, scans = 1 }",
        "[hours]\ndays = 2\nlast_lane_stays_off_permille = 1000\nmidday_changes_permille = 1000\n\
         [[fault]]\nkind = 'isolate'\nlane = 'follower'\nat = '6s'\nduration = '5s'",
    );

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

    let log = workspace.log(1, "replica=info").passing_text();
    assert!(log.contains("starting epoch 4.3 without"), "{log}");
}

/// Two lanes are switched off while the vote moves to the third, which stays off the next morning.
#[test]
#[ignore = "slow; run with --include-ignored"]
fn lanes_open_after_an_interrupted_change_of_voters() {
    check(
        15,
        "lanes = 3\nstandalone = true\nduration = '20s'\nworkload = { rate = 1, scans = 1 }",
        "[hours]\ndays = 3\nopen_permille = 1000\ntogether_permille = 600\nwall_switches_permille = 300\n\
         last_lane_stays_off_permille = 1000\nmidday_changes_permille = 0",
    );
}

/// Tries seeds until one loses the request that leaves the vote at head office, but not its repetition.
#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_deposit_that_was_lost_after_end_of_day_is_sent_again() {
    let workspace = Workspace::new(
        "lanes = 2\nduration = '1s'\nwan.lost_requests_permille = 200",
        "[hours]\ndays = 2\nopen_permille = 0\ntogether_permille = 1000\n\
         end_of_day_permille = 1000\nwall_switches_permille = 1000",
    );

    let is_resent = |seed: u64| {
        let mut lost_at_ms = None;
        for LogEvent { at_ms, message } in workspace.log(seed, "replica=debug").events {
            if message.contains("has not confirmed that it has the vote") {
                lost_at_ms = Some(at_ms);
            } else if message.contains("left the store's vote")
                && lost_at_ms.is_some_and(|lost| at_ms < lost + 1_500)
            {
                return true;
            }
        }
        false
    };
    assert!((11..100).any(is_resent));
}

/// A lane hears of the epoch that claimed its vote while it is still asking head office for that vote.
#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_vote_that_another_lane_has_claimed_is_not_stranded() {
    Workspace::new("", "").run("run --scenario next-morning --seed 1");
}
