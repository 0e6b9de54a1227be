//! Checks that a scenario produces the same trace, byte for byte, from the same seed.

use std::thread;

use simulations::scenario::{self, Scenario};
use simulations::trace::{Trace, TraceDetail, first_difference};
use simulations::{Options, simulate};

/// A sample of scenarios that covers network faults, storage faults and head office. `simulations sweep
/// --twice` checks every scenario.
const SCENARIOS: [&str; 3] = ["mixed", "bad-disks", "two-stores"];

/// The length of the selling period, in virtual seconds.
const SELLING_S: u64 = 8;

fn shortened(name: &str) -> Scenario {
    let mut scenario = scenario::built_in(name);
    scenario.limit_duration_ms(SELLING_S * 1_000);
    scenario
}

fn trace(scenario: &Scenario, seed: u64, trace_detail: TraceDetail) -> Trace {
    let options = Options {
        trace_detail,
        ..Options::default()
    };
    simulate(scenario, seed, options)
        .expect("the simulation runs")
        .trace
}

fn check(scenario: &Scenario, seed: u64) {
    let one = trace(scenario, seed, TraceDetail::HashOnly);
    let other = trace(scenario, seed, TraceDetail::HashOnly);
    assert!(
        one.events > 1_000,
        "{} {seed}: {}",
        scenario.name,
        one.events
    );
    if one != other {
        let one = trace(scenario, seed, TraceDetail::Text);
        let other = trace(scenario, seed, TraceDetail::Text);
        let difference = first_difference(&one, &other);
        let difference = difference.unwrap_or("the traces matched on a second attempt".to_owned());
        panic!("{} with seed {seed}: {difference}", scenario.name);
    }
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn the_same_seed_produces_the_same_trace() {
    // Run the scenarios at the same time to expose any state shared between threads.
    thread::scope(|scope| {
        for (seed, name) in (0..).zip(SCENARIOS) {
            scope.spawn(move || check(&shortened(name), seed));
        }
    });
}

#[test]
fn different_seeds_produce_different_traces() {
    let scenario = shortened("calm");
    let one = trace(&scenario, 1, TraceDetail::HashOnly);
    assert_ne!(one.hash, trace(&scenario, 2, TraceDetail::HashOnly).hash);
}
