//! Lanes that were admitted while others were off. A run passes only if all lanes end with the same state.

use serde_json::Value;

use crate::common::check;

/// Runs a store that starts with two lanes. Each fault has a kind, a start in seconds and further settings.
fn run(faults: &[(&str, u32, &str)]) -> Value {
    let sections = faults
        .iter()
        .map(|(kind, at_s, more)| format!("[[fault]]\nkind = '{kind}'\nat = '{at_s}s'\n{more}\n"));
    check(
        1,
        "lanes = 2\nstandalone = true\nduration = '45s'\nworkload = { rate = 2, scans = 1 }",
        &String::from_iter(sections),
    )
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_lane_connects_although_its_only_peer_was_replaced_while_it_was_off() {
    run(&[
        ("restart", 1, "lane = 2\nduration = '34s'"),
        ("join", 4, ""),
        ("join", 8, ""),
        ("wiped-disk", 18, "lane = 1\nduration = '1s'"),
    ]);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn two_epochs_never_give_out_the_same_number() {
    let report = run(&[
        ("restart", 1, "lane = 2\nduration = '14s'"),
        ("join", 4, ""),
        ("restart", 10, "lane = 3\nduration = '22s'"),
        ("restart", 12, "lane = 1\nduration = '20s'"),
        ("join", 24, ""),
    ]);

    assert_eq!(
        report["cost"]["exceptions"]["duplicate-number"],
        Value::Null
    );
}
