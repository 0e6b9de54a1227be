//! Seeds of `two-epochs` that once failed. `FOUND.md` describes them.

use simulations::{Options, scenario, simulate};

#[track_caller]
fn check(seed: u64) {
    let scenario = scenario::built_in("two-epochs");
    let report = simulate(&scenario, seed, Options::default()).unwrap();
    assert!(report.ok, "{:#?}", report.violations);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_gift_card_loaded_and_spent_in_the_old_epoch_is_not_overspent() {
    check(2);
}

#[test]
fn a_lane_that_cannot_hear_of_a_new_epoch_may_stay_connected() {
    check(1);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn lanes_that_cannot_reach_a_new_epoch_need_not_commit() {
    check(5);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn an_item_that_was_never_stocked_has_no_last_unit() {
    check(6);
}
