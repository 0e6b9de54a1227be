//! Tests of the ways in which a cashier alone could take value: unverified value, and codes in refusals.

use catalog::Role;
use model::{Refusal, unverified_key};

use crate::fixture::Lane;

const NEEDS_MANAGER: Refusal = Refusal::NotAllowed {
    needs: Role::Manager,
};

const SETTINGS: &str = "
    standalone_terminal = true
    custom_tenders = ['Venmo']
    tenders.check.overpay_max_minor = 10000
    tenders.voucher.overpay_max_minor = 10000
    tenders.ebt.only.items = ['gift']
    unreceipted_returns.tenders = ['cash', 'store-credit']";

/// Returns a lane at which a supervisor, who may take checks and returns, is signed in.
fn lane_with_limit(minor: u32) -> Lane {
    let mut lane = Lane::after("in 102 7391").with_settings(SETTINGS);
    lane.reference.settings.unverified_limit_minor = Some(minor);
    lane
}

fn counted(lane: &Lane) -> i64 {
    let key = unverified_key(&"102".into());
    lane.context()
        .queries
        .daily_total_minor(&lane.receipt().day, &key)
}

/// Checks that the `last` command converts exactly 40.00, which needs a manager if the limit is a cent less.
#[track_caller]
fn check_converts(before: &str, last: &str) {
    let mut lane = lane_with_limit(4000);
    lane.run(&format!("{before} / {last}"));
    assert_eq!(counted(&lane), 4000, "{before} / {last}");

    let mut lane = lane_with_limit(3999);
    lane.run(before);
    assert_eq!(lane.submit(last), Err(NEEDS_MANAGER), "{before} / {last}");
    lane.run(&format!("103: {last}"));
    assert_eq!(counted(&lane), 4000, "{before} / 103: {last}");
}

#[test]
fn every_unverified_source_counts_when_it_becomes_cash_or_a_balance() {
    let debt = "sell gift at 40 / customer 700 / with account / open / customer 700";
    let tenders = [
        "with voucher V-1 40",
        "with check 1",
        "with standalone",
        "with custom Venmo",
    ];
    for tender in tenders {
        check_converts("sell gift-card at 40 no G-1", tender);
        check_converts(&format!("{debt} / pay account 40"), tender);

        // The items only carry the value to a later return.
        let sale = format!("sell gift at 40 / {tender}");
        check_converts(&format!("{sale} / return G3-000001 1"), "with credit -");
        check_converts(
            &format!("{sale} / return 3-000001 1 / sell gift-card at 40 no G-1"),
            "cash",
        );
    }
    check_converts("sell gift at 10", "with check 1 50");
    check_converts("sell gift at 10", "with voucher V-1 50");
    check_converts("sell gift at 40 / with check 1 / return 3-000001 1", "cash");

    for claim in [
        "empties 036000291452 x 160",
        "103: back gift at 40 by ID-8 why broken",
    ] {
        check_converts(claim, "cash");
        check_converts(claim, "with credit -");
        check_converts(&format!("{claim} / sell gift-card at 40 no G-1"), "cash");
        check_converts(&format!("{claim} / sell gift-card at 50 no G-1"), "cash");
        check_converts(
            &format!("{claim} / sell gift at 40 / cash / return 3-000001 2"),
            "cash",
        );
    }
}

#[test]
fn paying_for_items_and_undoing_it_never_counts() {
    for script in [
        "sell gift at 900 / with voucher V-1 900 / void receipt 3-000001 wrong",
        "sell gift at 900 / with check 1 / void receipt 3-000001 wrong",
        "sell gift at 900 / with ebt / return 3-000001 1 / with ebt",
        "sell gift at 900 / with custom Venmo / return 3-000001 1 / sell gift at 900 / cash",
        "sell gift at 900 / with standalone / return 3-000001 1 / with standalone 1 / with standalone",
        "empties 036000291452 x 160 / sell gift at 50 / cash / void receipt 3-000001 wrong",
        "sell gift at 900 / sell gift-card at 40 no G-1 / with standalone 900 / cash",
        "sell gift at 900 / sell gift-card at 40 no G-1 / with card 40 / terminal approves / with check 1",
        "sell gift at 40 / cash / return G3-000001 1 / with credit -",
    ] {
        let mut lane = lane_with_limit(0);
        lane.run(script);
        assert_eq!(
            (counted(&lane), &lane.register.cart),
            (0, &None),
            "{script}"
        );
    }
}

#[test]
fn a_card_cannot_finish_a_sale_that_is_over_the_limit() {
    let mut lane = lane_with_limit(0);
    lane.run("empties 036000291452 x 160 / sell gift-card at 50 no G-1");
    lane.assert_refuses("with card", NEEDS_MANAGER);

    lane.run("103: with card / terminal approves");
    assert_eq!(counted(&lane), 4000);
}

#[test]
fn a_large_gift_card_by_standalone_card_needs_a_manager() {
    let mut lane = Lane::after("in 101 7391 / sell gift-card at 5000 no G-1");
    lane.terminal = None;
    lane.reference.settings.standalone_terminal = true;

    lane.assert_refuses("with card", NEEDS_MANAGER);
    lane.assert_refuses("with standalone", NEEDS_MANAGER);
    lane.assert_refuses("102: with standalone", NEEDS_MANAGER);

    // The approval comes before the card is charged, and none is needed afterward.
    lane.run("103: with card / with standalone");
    assert_eq!(lane.register.cart, None);
}

#[test]
fn bottle_returns_add_up_per_cashier() {
    const BOTTLES: &str = "empties 036000291452 x 100";
    let mut lane = Lane::after("in 101 7391");
    for number in 1..=20 {
        lane.run(BOTTLES);
        if number > 8 {
            lane.assert_refuses("cash", NEEDS_MANAGER);
            lane.run("103: cash");
        } else {
            lane.run("cash");
        }
    }

    lane.run(&format!("out / in 102 7391 / {BOTTLES} / cash"));
    assert_eq!(counted(&lane), 2500);
}

#[test]
fn no_refusal_holds_a_bearer_code() {
    const CODE: &str = "SECRET-4711";
    for (before, refused) in [
        (
            "sell gift-card at 500 no # / cash / sell gift at 10 / with gift-card #",
            "void receipt 3-000001 wrong",
        ),
        ("sell gift at 10", "with gift-card #"),
        ("sell gift at 10", "with credit #"),
        ("sell gift at 10 / with voucher # 1", "with voucher # 1"),
        (
            "sell gift at 10 / with voucher # 10 / sell gift at 10",
            "with voucher # 1",
        ),
    ] {
        let mut lane = Lane::after(&format!("in 102 7391 / {}", before.replace('#', CODE)));
        let refusal = lane.submit(&refused.replace('#', CODE)).unwrap_err();

        let shown = format!(
            "{refusal} {refusal:?} {}",
            serde_json::to_string(&refusal).unwrap()
        );
        assert!(
            shown.contains("**** 4711") && !shown.contains("SECRET"),
            "{shown}"
        );
    }
}
