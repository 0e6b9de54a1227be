//! Tests of funding: every refund goes back to the tender that paid, however returns and exchanges are combined.

use std::assert_matches;
use std::collections::BTreeMap;

use itertools::Itertools;
use model::{CardOperation, DrawerEvent, Event, Tender, TenderKind, points_key};
use sale::refund_options;

use crate::fixture::{Lane, usd};

const EBT: &str = "tenders.ebt.only.items = ['yogurt', 'gift']";
/// Loads gift card G-1 on receipt 3-000001.
const GIFT_CARD: &str = "sell gift-card at 500 no G-1 / cash";
const BY_CARD: &str = "with card / terminal approves";

fn lane_with(settings: &str, commands: &str) -> Lane {
    Lane::after("in 103 7391")
        .with_settings(settings)
        .then(commands)
}

/// Runs `returns`, and then refunds the sale with whichever tenders the register offers first. Before each one, it
/// checks that a cent more in cash than the register offers is refused. `expected` lists the refunds by tender.
#[track_caller]
fn check_refund(lane: &mut Lane, returns: &str, expected: &str) {
    lane.run(returns);
    while lane.register.cart.is_some() {
        let options = refund_options(&lane.register, &lane.context());
        let cash = options
            .iter()
            .find(|option| option.kind == TenderKind::Cash);
        let too_much = cash.map_or(usd(0), |option| option.amount) + usd(1);
        lane.refusal(&format!("cash {too_much}"));
        lane.run(match options[0].kind.id() {
            "cash" => "cash",
            "card" => BY_CARD,
            "gift-card" => "with gift-card G-1",
            "store-credit" => "with credit -",
            "ebt" => "with ebt",
            "account" => "with account",
            other => panic!("{other}"),
        });
    }
    let mut sums = BTreeMap::new();
    for tender in &lane.receipt().tenders {
        *sums.entry(tender.kind()).or_insert(usd(0)) -= tender.amount();
    }
    let refunds = sums
        .iter()
        .map(|(kind, sum)| format!("{kind} {sum}"))
        .join(", ");
    assert_eq!(refunds, expected);
}

#[test]
fn each_return_draws_only_on_its_own_receipt() {
    for (settings, kind, pay) in [
        ("", "gift-card", "with gift-card G-1"),
        (EBT, "ebt", "with ebt"),
        ("", "account", "customer 700 / with account"),
        ("", "card", BY_CARD),
    ] {
        let sales = format!("scan yogurt / sell gift at 99 / {pay} / sell gift at 99 / {pay}");
        let lane = &mut lane_with(settings, &format!("{GIFT_CARD} / {sales}"));
        let both = "return 3-000002 1 / return 3-000003 1";
        check_refund(lane, both, &format!("{kind} 100.00"));
        check_refund(lane, "return 3-000002 2", &format!("{kind} 99.00"));
    }
}

#[test]
fn gift_card_value_does_not_move_to_a_bank_card() {
    let sales = format!("scan yogurt / sell gift at 99 / {BY_CARD} / sell gift at 99");
    let lane = &mut lane_with("", &format!("{GIFT_CARD} / {sales} / with gift-card G-1"));
    lane.run("return 3-000002 1 / return 3-000003 1");
    lane.refusal("with card 1.01");
    check_refund(lane, "", "card 1.00, gift-card 99.00");
}

#[test]
fn funding_survives_any_number_of_exchanges_without_earlier_receipts() {
    for (pay, expected) in [
        ("with gift-card G-1", "gift-card 99.00"),
        (BY_CARD, "card 99.00"),
    ] {
        let lane = &mut lane_with("", &format!("{GIFT_CARD} / sell gift at 99 / {pay}"));
        let mut latest = "3-000002 1".to_owned();
        for _ in 0..25 {
            lane.run(&format!("return {latest} / sell gift at 99 / cash"));
            let id = lane.receipt().id.to_string();
            lane.shared.receipts.retain(|other, _| *other == id);
            latest = format!("{id} 2");
        }
        check_refund(lane, &format!("return {latest}"), expected);
    }
}

#[test]
fn a_gift_stays_store_credit_through_an_exchange() {
    let sales = format!("sell gift at 99 / {BY_CARD} / scan yogurt / sell gift at 99 / cash");
    let lane = &mut lane_with("", &sales);
    lane.run("return G3-000001 1 / return 3-000002 1 / scan lamp x 2 / cash");
    check_refund(lane, "return 3-000003 3", "cash 1.00, store-credit 99.00");
}

#[test]
fn the_cash_limit_without_a_receipt_holds_through_an_exchange() {
    let limits =
        "unreceipted_returns = { tenders = ['cash', 'store-credit'], cash_max_minor = 1000 }";
    let lane = &mut lane_with(limits, "back lamp by ID-7 why broken / scan lamp / cash");
    check_refund(lane, "return 3-000001 2", "cash 10.00, store-credit 40.00");
    // New items use up the part that could not be refunded in cash first.
    let exchange = "back lamp by ID-8 why broken / sell gift at 40";
    check_refund(lane, exchange, "cash 10.00");
    check_refund(lane, "return 3-000003 2", "store-credit 40.00");
}

#[test]
fn a_gift_receipt_does_not_turn_ebt_into_store_credit() {
    let lane = &mut lane_with(EBT, "sell gift at 40 / with ebt / return G3-000001 1");
    assert_eq!(
        lane.refusal("with credit -"),
        "40.00 must be refunded with EBT first."
    );
    check_refund(lane, "", "ebt 40.00");
}

#[test]
fn a_vouchers_restrictions_hold_through_exchanges() {
    let rule = "tenders.voucher.except.items = ['lamp']";
    let lane = &mut lane_with(rule, "sell gift at 50 / with voucher V-1 50");
    lane.run("return 3-000001 1 / sell gift at 50 / cash / return 3-000002 2 / scan lamp");
    assert_eq!(
        lane.refusal("cash"),
        "Items paid for by voucher cannot be exchanged for these items."
    );
    // The voucher's value can pay for another item, but then a second voucher has nothing to pay for.
    lane.run("void 2 / scan lamp / sell gift at 50");
    lane.refusal("with voucher V-2 1");
    lane.run("cash");
    check_refund(lane, "return 3-000003 3", "cash 50.00");
    check_refund(lane, "return 3-000003 4", "store-credit 50.00");
}

#[test]
fn a_gift_card_does_not_make_room_for_a_voucher_on_an_excluded_item() {
    let rule = "tenders.voucher.except.items = ['lamp']";
    let lane = &mut lane_with(
        rule,
        "scan lamp / sell gift at 5 / sell gift-card at 20 no G-1",
    );
    lane.run("with voucher V-1 25");
    lane.refusal("with voucher V-2 1");
}

#[test]
fn overlapping_restrictions_leave_each_tender_an_item() {
    // The voucher may pay for either item, so it has to yield the first one to the gift card.
    let rules = "tenders.gift-card.only.items = ['gift']\ntenders.voucher.except.items = ['pen']";
    let pay = "with voucher V-1 50 / with gift-card G-1";
    let lane = &mut lane_with(
        rules,
        &format!("{GIFT_CARD} / sell gift at 50 / scan lamp / {pay}"),
    );
    check_refund(lane, "return 3-000002 2", "store-credit 50.00");
    check_refund(lane, "return 3-000002 1", "gift-card 50.00");
}

#[test]
fn an_exchange_refunds_the_value_that_cannot_pay_for_the_new_items() {
    let rule = "tenders.voucher.except.items = ['lamp']";
    let sales = format!("sell gift at 50 / with voucher V-1 50 / sell gift at 50 / {BY_CARD}");
    let lane = &mut lane_with(rule, &sales);
    let exchange = "return 3-000001 1 / return 3-000002 1 / scan lamp";
    check_refund(lane, exchange, "store-credit 50.00");
    check_refund(lane, "return 3-000003 3", "card 50.00");
}

#[test]
fn a_gift_card_sale_consumes_cash_first() {
    let sale = format!("scan lamp / sell gift-card at 50 no G-1 / cash 60 / {BY_CARD}");
    let lane = &mut lane_with("", &sale);
    check_refund(lane, "return 3-000001 1", "card 40.00, cash 10.00");
}

#[test]
fn an_ordinary_receipt_stores_no_funding() {
    let lane = lane_with("", &format!("scan lamp / scan pen / cash 20 / {BY_CARD}"));
    assert_eq!(lane.receipt().detail.funding, None);
}

#[test]
fn a_refusal_names_the_store_credit_that_a_gift_needs() {
    let lane = &mut lane_with("", &format!("scan yogurt / scan lamp / {BY_CARD}"));
    lane.run(&format!(
        "return G3-000001 1 / return 3-000001 2 / {BY_CARD}"
    ));
    assert_eq!(
        lane.refusal("cash"),
        "1.00 must be refunded with store credit first."
    );
}

/// Runs commands, and returns the points of customer 700.
fn points_after(lane: &mut Lane, commands: &str) -> i64 {
    lane.run(commands);
    lane.shared.credit_minor[&points_key(&"700".into())]
}

#[test]
fn gift_cards_and_account_payments_do_not_dilute_points() {
    for other in ["sell gift-card at 900 no G-1", "pay account 900"] {
        let file = "schema = 1\n[[promotion]]\nid = 'p'\nname = 'p'\n\
                    points_per = { points = 1, spend = '1.00' }\nitems = ['gift']";
        let lane = &mut lane_with("", "").with_promotions(file);
        assert_eq!(
            points_after(
                lane,
                &format!("sell gift x 3 at 33 / customer 700 / {other} / cash")
            ),
            99
        );
        assert_eq!(points_after(lane, "return 3-000001 1 x 1 / cash"), 66);
        assert_eq!(points_after(lane, "return 3-000001 1 / cash"), 0);
    }
}

#[test]
fn points_follow_the_items_that_earned_them() {
    let lane = &mut lane_with("", "scan book / scan lamp / customer 700 / cash");
    assert_eq!(points_after(lane, "return 3-000001 2 / cash"), 7);
    assert_eq!(points_after(lane, "return 3-000001 1 / cash"), 0);
}

#[test]
fn an_approved_discount_does_not_grow_with_the_sale() {
    let mut lane = Lane::after("in 101 7391 / sell gift at 1 / 102: off 20% dented");
    lane.assert_discount("sell gift x 10 at 99", 20);
    // It still shrinks with the sale.
    let mut lane = Lane::after("in 101 7391 / sell gift x 5 at 1 / 102: off 1 20% dented");
    lane.assert_discount("line 1 x 50", 100);
    lane.assert_discount("line 1 x 1", 20);
}

#[test]
fn an_approved_override_does_not_extend_to_more_units() {
    for approved in ["102: price 1 46", "102: tax 1 standard wrong"] {
        let lane = &mut Lane::after(&format!("in 101 7391 / scan lamp x 2 / {approved}"));
        assert_eq!(lane.refusal("line 1 x 50"), "That needs a supervisor.");
        lane.run("line 1 x 1 / 102: line 1 x 3");
    }
}

#[test]
fn a_settled_card_deposit_is_refunded_when_the_order_is_canceled() {
    let order = "sell gift at 99 / customer 700 / with card 40 / terminal approves / keep order";
    let lane = &mut lane_with("", &format!("{order} / resume S3-1 / untender 1"));
    lane.run("terminal declines");
    let request = &lane.register.cards.in_flight.as_ref().unwrap().request;
    assert_matches!(request.operation, CardOperation::Refund { .. });
    assert_eq!(request.operation.amount(), usd(4000));
    let events = lane.submit("terminal approves").unwrap();
    let refunded = events.iter().find_map(|event| match event {
        Event::Drawer(DrawerEvent::PrepaymentRefunded { tenders, .. }) => Some(tenders),
        _ => None,
    });
    assert_eq!(refunded, Some(&vec![(TenderKind::Card, usd(4000))]));
    lane.run("void sale");
}

#[test]
fn store_credit_of_a_suspended_refund_is_named_after_its_own_receipt() {
    let lane = &mut lane_with("", "scan lamp / cash / scan lamp / cash");
    let labels = |lane: &Lane| {
        Vec::from_iter(lane.receipt().tenders.iter().map(|tender| match tender {
            Tender::StoreCredit { number, .. } => number.store_credit_label(),
            other => panic!("{other:?}"),
        }))
    };
    lane.run("return 3-000001 1 / with credit - 20 / suspend / return 3-000002 1 / with credit -");
    assert_eq!(labels(lane), ["C3-000003"]);
    lane.run("resume S3-1 / with credit -");
    assert_eq!(labels(lane), ["C3-000004", "C3-000004"]);
    let credit = |number| lane.shared.credit_minor[&format!("{number}-00000000")];
    assert_eq!((credit("C3-000003"), credit("C3-000004")), (5000, 5000));
}

#[test]
fn a_gift_receipt_does_not_lift_the_restrictions_of_a_custom_tender() {
    let kind = TenderKind::Custom("WIC".to_owned());
    let rule = format!("custom_tenders = ['WIC']\ntenders.'{kind}'.only.items = ['gift']");
    let sale = "sell gift at 50 / with custom WIC";
    let lane = &mut lane_with(&rule, &format!("{sale} / return G3-000001 1 / scan lamp"));
    lane.refusal("cash");
    lane.run("void 2");
    lane.refusal("with credit -");
    lane.run("with custom WIC");
    assert_eq!(lane.receipt().tenders[0].amount(), usd(-5000));
}

#[test]
fn cash_back_on_a_deposit_stays_in_the_drawer_until_the_sale_is_complete() {
    let deposit = "sell gift at 99 / with card 40 / terminal gives 20.00 / suspend";
    let lane = &mut lane_with("", &format!("drawer 100.00 / {deposit}"));
    let cash = |lane: &Lane| lane.register.contents.cash_minor;
    assert_eq!(cash(lane), 10_000);
    lane.run("resume S3-1 / with card");
    let events = lane.submit("terminal approves").unwrap();
    assert!(events.iter().any(Event::opens_drawer));
    assert_eq!(cash(lane), 8000);
}
