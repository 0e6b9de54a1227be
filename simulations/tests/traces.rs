//! Checks that every scenario produces the same trace, byte for byte, from the same seed.

use std::thread;

use simulations::scenario::{self, Scenario};
use simulations::trace::{Trace, TraceDetail, first_difference};
use simulations::{Options, simulate};

/// The length of the selling period, in virtual seconds.
const SELLING_S: u64 = 8;

fn shorten(scenario: &mut Scenario) {
    scenario.shorten(SELLING_S * 1_000);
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
fn the_same_seed_produces_the_same_trace() {
    let mut scenarios = scenario::named("all").expect("the scenarios are valid");
    scenarios.iter_mut().for_each(shorten);
    let scenarios = &scenarios;
    // Use a different seed for each scenario.
    let seeds = scenarios.len() as u64;
    // Run two threads at once to expose any state shared between threads.
    thread::scope(|scope| {
        for half in 0..2 {
            scope.spawn(move || {
                for seed in (0..seeds).filter(|seed| seed % 2 == half) {
                    check(&scenarios[seed as usize], seed);
                }
            });
        }
    });
}

#[test]
fn different_seeds_produce_different_traces() {
    let scenarios = scenario::named("calm").expect("the scenario is built in");
    let mut scenario = scenarios[0].clone();
    shorten(&mut scenario);
    let one = trace(&scenario, 1, TraceDetail::HashOnly);
    assert_ne!(one.hash, trace(&scenario, 2, TraceDetail::HashOnly).hash);
}
