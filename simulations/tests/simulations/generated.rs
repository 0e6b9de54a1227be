//! Tests of the generator, and one test for each failure that it has found. See `FOUND.md`.
//!
//! A seed draws another scenario whenever `swarm.toml` changes, so each test spells out what its seed needed.

use serde_json::Value;

use crate::common::Workspace;

/// Runs a scenario that must pass, and returns its report.
#[track_caller]
fn check(seed: u64, top: &str, bottom: &str) -> Value {
    Workspace::new(top, bottom).run(&format!("run --scenario mine.toml --seed {seed}"))
}

#[test]
fn a_saved_scenario_gives_the_same_run() {
    let workspace = Workspace::new("", "");
    let drawn = workspace.run("generate --seed 1");
    workspace.write("drawn.toml", drawn["file"].as_str().unwrap());
    let [generated, saved] = ["swarm", "drawn.toml"]
        .map(|name| workspace.run(&format!("run --scenario {name} --seed 1")));
    assert_eq!(
        generated["trace_hash"].as_u64().unwrap(),
        saved["trace_hash"]
    );
}

#[test]
fn a_sweep_reports_what_it_never_reached() {
    let workspace = Workspace::new(
        "lanes = 1\nduration = '8s'\nerrands = ['corrections']\nworkload = { rate = 30, scans = 1 }",
        "",
    );
    let coverage = &workspace.run("sweep --scenario mine.toml --seeds 1")["coverage"];
    let lacks = |list: &str, name: &str| {
        coverage[list]["unreached"]
            .as_array()
            .unwrap()
            .contains(&name.into())
    };
    assert!(!lacks("commands", "discount") && lacks("commands", "take-over"));
    assert!(lacks("exceptions", "forged") && lacks("pairs", "split+cash"));
}

#[test]
fn seed_38_the_only_voter_need_not_be_replaced() {
    check(
        38,
        "lanes = 2\nduration = '63s'\nworkload.rate = 1",
        "[[fault]]\nkind = 'dead-voter'\nat = '1s'\nduration = '61s'",
    );
}

#[test]
fn seed_53_a_lane_needs_a_copy_of_the_store_to_continue() {
    check(
        53,
        "lanes = 2\nduration = '5s'\nworkload.scans = 1",
        "[[fault]]\nkind = 'majority-lost'\nat = '100ms'\nduration = '1s'",
    );
}

#[test]
fn seed_105_a_store_of_three_demotes_a_dead_voter() {
    let report = check(
        105,
        "lanes = 3\nduration = '5s'\nworkload.rate = 2",
        "[[fault]]\nkind = 'dead-voter'\nat = '1s'\nduration = '1s'",
    );
    assert_eq!(report["kills"], 1);
}

#[test]
fn seed_118_the_void_of_a_duplicate_is_no_phantom_receipt() {
    let report = check(
        118,
        "lanes = 2\nduration = '15s'\nerrands = ['takeover']\nworkload = { rate = 15, scans = 1 }",
        "[[fault]]\nkind = 'slow-link'\nat = '1s'\nduration = '14s'",
    );
    assert!(report["cost"]["exceptions"]["finished-twice"].is_u64());
}

#[test]
fn seeds_217_and_341_a_strict_store_still_takes_serial_numbers_and_vouchers() {
    check(
        217,
        "lanes = 2\nduration = '12s'\nerrands = ['serial']\nall_tenders = true\noffline_policy = 'refuse'\n\
         workload = { rate = 30, scans = 1, credit_permille = 1000 }",
        "[[fault]]\nkind = 'split'\nat = '4s'\nduration = '8s'\n\
         [[fault]]\nkind = 'wan-down'\nat = '1s'\nduration = '11s'",
    );
}

#[test]
fn seed_306_the_store_cannot_know_of_a_fenced_clones_charge() {
    check(
        306,
        "lanes = 3\nduration = '8s'\nall_tenders = true\nworkload.scans = 1",
        "[[fault]]\nkind = 'cloned-disk'\nat = '6s'\nlane = 2",
    );
}

#[test]
fn seed_529_a_publication_can_conflict_with_the_initial_prices() {
    check(
        529,
        "lanes = 1\nduration = '3s'\nworkload.scans = 1\nclocks.offset_ms_max = 3_600_000",
        "[[fault]]\nkind = 'hq-publishes'\nat = '10ms'\nrepeat_after = '200ms'",
    );
}

#[test]
fn seed_562_shoppers_do_not_mind_a_rejected_publication() {
    check(
        562,
        "lanes = 1\nduration = '4s'\nall_tenders = true\nshoppers = true",
        "[[fault]]\nkind = 'hq-publishes'\nat = '1s'\nrepeat_after = '200ms'",
    );
}
