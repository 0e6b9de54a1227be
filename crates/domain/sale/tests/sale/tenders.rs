//! Tests of each tender type, split payments, overpayment and cash rounding.

use std::assert_matches;

use catalog::{OfflineRule, ResourceKind};
use itertools::Itertools;
use model::{CartEvent, Event, LimitedResource, Refusal, Tender};
use money::Money;
use testkit::assert_refused;
use testkit::journals::share;

use crate::commands::{check, refuse};
use crate::fixture::{Lane, usd};
use crate::payment_checks::refund_kinds;

/// The total is 2.15: 1.99 plus 0.16 tax.
pub const MILK: &str = "in 102 7391 / scan 4006381333931";

/// Creates a lane whose store rounds cash to 0.05 and accepts euros.
fn swiss(commands: &str) -> Lane {
    let settings = "cash_rounding_minor = 5\nforeign_cash = [{ currency = 'EUR', rate = '1.25' }]";
    Lane::new().with_settings(settings).then(commands)
}

/// Runs commands that complete a sale, and asserts the receipt's tenders and change.
#[track_caller]
pub fn check_tenders(lane: &mut Lane, commands: &str, expected: &str) {
    let receipt = lane.complete_sale(commands);
    let parts = receipt
        .tenders
        .iter()
        .map(|t| format!("{} {}", t.kind(), t.amount()))
        .join(", ");
    let got = format!("{parts}; change {}", receipt.change);
    assert_eq!(got, expected);
}

#[test]
fn splits_payment_across_tenders() {
    let mut lane = Lane::after(MILK);
    check_tenders(
        &mut lane,
        "with voucher V-1 0.50 / with check 1001 0.50 / cash 0.15 / cash 5",
        "voucher 0.50, check 0.50, cash 0.15, cash 5.00; change 4.00",
    );
    let cents = "/ cash 0.01".repeat(50);
    refuse(
        &format!("{MILK} {cents}"),
        "cash 0.01",
        "at most 50 payments",
    );
}

#[test]
fn overpayment_rules_depend_on_the_tender() {
    let mut lane = Lane::after(MILK);
    // A voucher's excess value is forfeited, but its face value is recorded.
    check_tenders(
        &mut lane,
        "with voucher V-1 10",
        "voucher 2.15; change 0.00",
    );
    let receipt = lane.receipt();
    assert_matches!(&receipt.tenders[0], Tender::Voucher { face, .. } if face.minor() == 1000);
    check(MILK, "with voucher V-1 1", "due 2.15 / voucher 1.00");
    refuse(MILK, "with voucher V-1 0", "No amount was tendered");
    refuse(MILK, "with voucher", "cannot be stored");
    refuse("in 101 7391", "with voucher V-1 1", "no open sale");
}

#[test]
fn an_account_is_charged_and_refunded() {
    let lane = &mut Lane::after("in 102 7391 / customer 700 / scan yogurt");
    check_tenders(lane, "with account", "account 1.00; change 0.00");
    check_tenders(
        lane,
        "customer 700 / return 3-000001 1 / with account",
        "account -1.00; change 0.00",
    );
}

#[test]
fn gives_change_for_foreign_cash_in_local_currency() {
    let lane = &mut swiss(MILK);
    check_tenders(lane, "with eur 10", "foreign-cash 12.50; change 10.35");
    let lane = &mut swiss(MILK);
    lane.assert_refusal_says("with eur", "Enter the amount tendered");
    lane.assert_refusal_says("with eur 0", "cannot be accepted");
    check_tenders(
        lane,
        "with eur 1 / cash 1",
        "foreign-cash 1.25, cash 1.00; change 0.10",
    );
}

#[test]
fn the_stores_own_currency_is_never_foreign_cash() {
    let settings = "foreign_cash = [{ currency = 'USD', rate = '2' }]";
    let mut lane = Lane::new().with_settings(settings).then(MILK);
    lane.assert_refusal_says("with usd 10", "USD is not accepted");
}

#[test]
fn cash_is_rounded_to_the_smallest_coin() {
    let check = |price: &str, commands: &str, expected: &str| {
        let mut lane = swiss("in 102 7391 / scan book");
        check_tenders(
            &mut lane,
            &format!("price 1 {price} / {commands}"),
            expected,
        );
    };
    check("10.01", "cash", "cash 10.00, rounding 0.01; change 0.00");
    check("10.05", "cash", "cash 10.05; change 0.00");
    check(
        "10.02",
        "cash 20",
        "cash 20.00, rounding 0.02; change 10.00",
    );
    check(
        "10.03",
        "cash 20",
        "cash 20.00, rounding -0.02; change 9.95",
    );
    check("0.02", "cash", "cash 0.00, rounding 0.02; change 0.00");
}

/// Sells a book for `price` in cash and a gift for 1.00, and returns both. The gift is owed as store credit.
fn return_with_gift(price: Money) -> Lane {
    let sales = format!("scan book / price 1 {price} / cash / sell gift at 1 / cash");
    swiss(&format!(
        "in 103 7391 / {sales} / return 3-000001 1 / return G3-000002 1"
    ))
}

/// Returns the sum of the last receipt's tenders of one kind.
fn tendered_minor(lane: &Lane, kind: &str) -> i64 {
    let tenders = lane
        .receipt()
        .tenders
        .iter()
        .filter(|tender| tender.kind().id() == kind);
    tenders.map(|tender| tender.amount().minor()).sum()
}

#[test]
fn the_cash_part_of_a_refund_is_rounded_once() {
    for minor in (1..=5).chain(410..=415) {
        let coins = (minor + 2) / 5 * 5;
        let mut orders = vec![
            "cash / with credit -".to_owned(),
            "with credit - / cash".to_owned(),
            "cash / untender 1 / cash / with credit -".to_owned(),
        ];
        if minor > 100 {
            orders.push(format!("cash {} / with credit -", usd(coins)));
            orders.push("cash 1 / cash / with credit -".to_owned());
        }

        for order in orders {
            let mut lane = return_with_gift(usd(minor));
            lane.complete_sale(&order);
            let sums = ["cash", "rounding", "store-credit"].map(|kind| tendered_minor(&lane, kind));
            assert_eq!(sums, [-coins, coins - minor, -100], "{minor}: {order}");
        }
    }
}

#[test]
fn rounded_cash_is_not_offered_again_and_keeps_its_rounding() {
    for minor in [412, 413] {
        let mut lane = return_with_gift(usd(minor));
        lane.run("cash");

        assert_eq!(refund_kinds(&lane), ["store-credit 1.00"]);
        assert_refused!(lane.submit("cash"), RefundFirst);
        assert_refused!(lane.submit("untender 2"), NoSuchTender);
    }
}

/// A point is worth 0.10. The first refund gives the customer the points to pay with.
#[test]
fn splitting_a_refund_to_points_changes_nothing() {
    for pay in ["cash", "with points 2"] {
        for parts in [1, 8, 25, 40] {
            let mut lane = Lane::new().with_settings("points = { step = 1, value_minor = 10 }");
            lane.run("in 103 7391 / sell gift at 2 / customer 701 / cash");
            lane.run("customer 701 / return 3-000001 1 / with points");
            lane.run(&format!("sell gift at 2 / customer 701 / {pay}"));
            lane.run("customer 701 / return 3-000003 1");

            let mut credited = 0;
            for part in 1..=parts {
                for event in lane
                    .submit(&format!("with points {}", usd(200 / parts)))
                    .unwrap()
                {
                    if let Event::Cart(CartEvent::Tendered { tender, .. }) = event {
                        credited -= tender.points().unwrap().1;
                    }
                }
                let exact_tenths = 200 / parts * part;
                assert!(
                    (credited * 10 - exact_tenths).abs() < 10,
                    "{pay}: {part} of {parts}"
                );
            }
            assert_eq!(credited, 20, "{pay} in {parts} parts");
        }
    }
}

#[test]
fn splitting_foreign_cash_changes_nothing() {
    let mut lane = swiss(MILK);
    lane.run(&format!("{} cash", "with eur 0.03 /".repeat(20)));
    assert_eq!(tendered_minor(&lane, "foreign-cash"), 75);
}

#[test]
fn voids_a_single_tender() {
    check(
        &format!("{MILK} / cash 1"),
        "untender 1",
        "tender 1 given back",
    );
    refuse(&format!("{MILK} / cash 1"), "untender 0", "no payment 0");
    refuse(MILK, "untender 1", "has not started");
    let lane = &mut Lane::after(&format!(
        "{MILK} / cash 1 / with voucher V-1 1 / untender 1"
    ));
    check_tenders(lane, "cash 1.15", "voucher 1.00, cash 1.15; change 0.00");
    // Voiding the only tender returns the sale to scanning.
    let lane = &mut Lane::after(MILK);
    check_tenders(
        lane,
        "cash 1 / untender 1 / scan yogurt / cash",
        "cash 3.15; change 0.00",
    );
}

#[test]
fn issues_and_spends_store_credit() {
    let lane = &mut Lane::after("in 102 7391 / scan yogurt x 3 / cash / return 3-000001 1");
    let events = lane.submit("with credit -").unwrap();
    let Event::Cart(CartEvent::Tendered {
        tender: Tender::StoreCredit { number, .. },
        ..
    }) = &events[1]
    else {
        panic!("{events:?}");
    };
    assert_eq!(number.expose(), "C3-000002-00000000");
    check_tenders(
        lane,
        "scan yogurt / with credit C3-000002-00000000",
        "store-credit 1.00; change 0.00",
    );
    lane.run("scan yogurt x 2");
    lane.run("with credit C3-000002-00000000 1");
    assert_eq!(
        lane.refusal("with credit C3-000002-00000000 0.60"),
        "The store credit balance is 0.50."
    );
    check_tenders(
        lane,
        "with credit C3-000002-00000000 0.50 / cash",
        "store-credit 1.00, store-credit 0.50, cash 0.50; change 0.00",
    );
}

#[test]
fn lane_without_a_terminal_refuses_only_cards() {
    let mut lane = Lane::after("in 101 7391 / scan 4006381333931");
    lane.terminal = None;
    let before = lane.register.clone();
    lane.assert_refuses("with card", Refusal::NoTerminal);
    assert_eq!(
        lane.register, before,
        "the refusal must not change the register"
    );
    lane.run("cash");
    assert_eq!(lane.register.receipts, 1);
    // A charge made before the terminal was removed stays on the sale.
    let mut lane =
        Lane::after("in 101 7391 / scan 4006381333931 / with card 1 / terminal approves");
    lane.terminal = None;
    lane.assert_refuses("untender 1", Refusal::NoTerminal);
    lane.run("cash");
    assert_eq!(lane.receipt().tenders.len(), 2);
}

#[test]
fn offline_lane_refuses_points() {
    let mut lane = Lane::new().with_settings("points = { step = 7, value_minor = 50 }");
    lane.run("in 101 7391 / scan book / customer 701 / cash / scan bread / customer 701");
    lane.is_offline = true;
    assert_refused!(lane.submit("with points"), RiskNeeded);
    lane.is_offline = false;
    lane.run("with points");
}

/// Pays for three sales of 2.00 from one gift card, with a daily risk limit of 5.00.
#[test]
fn an_accepted_risk_needs_no_approval_but_is_capped_and_recorded() {
    use OfflineRule::{Manager, Refuse};
    // Columns: offline, who accepted the risk, offline rule, results, amount recorded as risked.
    for (is_offline, accepted_by, rule, expected, risked_minor) in [
        (false, "nobody", Manager, "paid paid paid", 0),
        (false, "manager", Manager, "paid paid limit", 400),
        (false, "manager", Refuse, "paid paid limit", 400),
        (false, "opening", Manager, "paid paid limit", 400),
        (false, "opening", Refuse, "limit limit limit", 0),
        (true, "nobody", Manager, "approval approval approval", 0),
        (true, "manager", Manager, "approval approval approval", 0),
        (true, "manager", Refuse, "offline offline offline", 0),
    ] {
        let mut lane = Lane::after("in 101 7391 / sell card-25 no G-1 / cash");
        let policy = &mut lane.reference.settings.offline;
        policy.risk_max_minor = Some(500);
        policy.rules.insert(ResourceKind::StoredValue, rule);
        lane.is_offline = is_offline;
        lane.is_risk_accepted = accepted_by != "nobody";
        lane.is_provisional = accepted_by == "opening";
        if !is_offline {
            lane.shares
                .push(share(1, LimitedResource::GiftCard("G-1".into()), 2500));
        }
        let results = [(); 3].map(|()| {
            lane.run("scan yogurt x 2");
            let result = match lane.submit("with gift-card G-1") {
                Ok(_) => return "paid",
                Err(Refusal::LanesMissing { lanes, .. }) if lanes == "2" => "limit",
                Err(Refusal::RiskNeeded { .. }) => "approval",
                Err(Refusal::Offline { .. }) => "offline",
                Err(other) => panic!("{other}"),
            };
            lane.run("cash");
            result
        });
        let risks = lane.journal.iter().filter_map(|event| match event {
            Event::Cart(CartEvent::ReservationsHeld { risk, .. }) => risk.as_ref(),
            _ => None,
        });
        let risked: i64 = risks
            .flat_map(|risk| &risk.taken)
            .map(|one| one.worth_minor)
            .sum();
        let case = (is_offline, accepted_by, rule);
        assert_eq!(
            (results.join(" ").as_str(), risked),
            (expected, risked_minor),
            "{case:?}"
        );
    }
}

#[test]
fn returning_to_a_business_day_does_not_renew_its_risk_limit() {
    let mut lane = Lane::after("in 101 7391 / sell card-25 no G-1 / cash");
    lane.reference.settings.offline.risk_max_minor = Some(500);
    lane.reference
        .settings
        .offline
        .rules
        .insert(ResourceKind::StoredValue, OfflineRule::Accept);
    lane.is_offline = true;
    let today = lane.receipt().day;
    for round in 1..=3 {
        for day in [today, today.next()] {
            lane.register.day = Some(day);
            lane.run("scan yogurt x 2");
            let paid = lane.submit("with gift-card G-1");
            if round < 3 {
                paid.unwrap();
            } else {
                assert_refused!(paid, RiskLimit);
                lane.run("cash");
            }
        }
    }
}
