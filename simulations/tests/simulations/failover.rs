//! Measures the virtual time from a leader's death until a survivor has applied its next fact.

use simulations::{Options, scenario, simulate};

use crate::common::seeds;

#[test]
#[ignore = "slow; run with --include-ignored"]
fn the_99th_percentile_of_failovers_is_within_a_second() {
    let mut scenario = scenario::built_in("leader-killed");
    scenario.limit_duration_ms(30_000);

    let mut took_ms = Vec::new();
    for seed in seeds(1..2) {
        let report = simulate(&scenario, seed, Options::default()).unwrap();
        assert!(report.ok, "seed {seed}: {:#?}", report.violations);
        took_ms.extend(report.failovers_ms);
    }

    let slow = took_ms.iter().filter(|ms| **ms > 1_000).count();
    assert!(100 * slow <= took_ms.len(), "{took_ms:?}");
}
