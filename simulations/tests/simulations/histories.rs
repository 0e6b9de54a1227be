//! Follows the money through random histories over the pure core.

use simulations::reduced::{Histories, HistoryCases};

#[test]
#[ignore = "slow; run with --include-ignored"]
fn every_refund_is_explained_by_what_was_paid() {
    let histories = Histories::default();
    let mut cases = HistoryCases::new();
    for seed in crate::common::seeds(1..81) {
        if let Err(fault) = histories.run(seed, &mut cases) {
            panic!("{}\nseed {seed}: {fault}", histories.transcript(seed));
        }
    }
    assert!(cases.contains_key("canceled deposits"), "{cases:#?}");
    assert!(cases.values().all(|count| *count > 0), "{cases:#?}");
}

#[test]
fn a_seed_reproduces_its_history() {
    let transcript = |seed| Histories::default().transcript(seed);
    assert_eq!(transcript(7), transcript(7));
    assert_ne!(transcript(7), transcript(8));
}

#[test]
fn an_order_is_not_blamed_for_points_that_a_void_took_back() {
    if let Err(fault) = Histories::default().run(11165, &mut HistoryCases::new()) {
        panic!("{fault}");
    }
}
