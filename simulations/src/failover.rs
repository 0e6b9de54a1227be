//! `simulations failover`: measures how long a store is unable to commit after losing its leader.
//!
//! This is the simulated counterpart of `bench failover`, which kills real processes. Both take the same
//! measurement. A surviving lane journals a fact at the moment the leader dies. The failover time is the
//! virtual time from then until the fact is committed and that lane has applied it.

use anyhow::ensure;
use simulations::{Options, scenario, simulate};
use workload::measurements::{Measurement, format_table};

/// The guaranteed failover time at the 99th percentile.
const P99_MS_MAX: f64 = 1_000.0;
const SCENARIO: &str = "leader-killed";
/// The maximum number of simulations per requested trial. Each simulation normally yields several trials.
const RUNS_PER_TRIAL_MAX: u64 = 2;

/// Runs seeds starting at `seed` until `trials` failovers are measured, and returns whether the guarantee was
/// met.
pub fn measure_failover(trials: usize, seed: u64, json: bool) -> anyhow::Result<bool> {
    let scenarios = scenario::load_by_name(SCENARIO)?;
    ensure!(scenarios.len() == 1, "there is no scenario {SCENARIO}");
    let mut took_ms: Vec<u64> = Vec::new();
    let mut next = seed;
    let end = seed + trials as u64 * RUNS_PER_TRIAL_MAX;
    while took_ms.len() < trials {
        ensure!(next < end, "only {} failovers occurred", took_ms.len());
        let report = simulate(&scenarios[0], next, Options::default())?;
        ensure!(
            report.ok,
            "a guarantee was violated; replay with: {}",
            report.replay
        );
        took_ms.extend(&report.failovers_ms);
        eprintln!("  seed {next}: {} of {trials} trials", took_ms.len());
        next += 1;
    }
    took_ms.truncate(trials);
    let name = "leader killed → next fact committed through a survivor";
    let samples = took_ms.iter().map(|ms| *ms as f64).collect();
    let measurement = Measurement::from_samples(name, "ms", samples, None);
    let ok = measurement.p99 <= P99_MS_MAX;
    if json {
        let seeds = [seed, next - 1];
        let report = serde_json::json!({
            "ok": ok, "bench": "failover", "seeds": seeds, "measurements": [measurement],
        });
        println!("{report}");
    } else {
        print!("{}", format_table(&[measurement]));
        println!("in virtual time, seeds {seed} to {}", next - 1);
    }
    Ok(ok)
}
