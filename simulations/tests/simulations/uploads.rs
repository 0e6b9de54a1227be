//! Uploads journals to a head office that crashes, receives forged batches and is restored from backups.

use simulations::simulate_uploads;

use crate::common::seeds;

#[test]
#[ignore = "slow; run with --include-ignored"]
fn head_office_ends_with_exactly_the_stores_journals() {
    for seed in seeds(1..21) {
        simulate_uploads(seed).unwrap_or_else(|error| panic!("seed {seed}: {error:#}"));
    }
}
