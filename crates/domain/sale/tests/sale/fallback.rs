//! Tests of a lane whose connected terminal cannot be reached, or has not answered.

use std::assert_matches;

use model::CardOperation;

use crate::fixture::{Lane, usd};

fn lane(has_standalone: bool) -> Lane {
    Lane::new()
        .with_settings(&format!("standalone_terminal = {has_standalone}"))
        .then("in 103 7391")
}

#[test]
fn only_a_payment_that_never_reached_the_terminal_goes_to_the_standalone_one() {
    for (has_standalone, steps, referred) in [
        (true, "with card / terminal fails", Some(300)),
        (true, "with card 1.25 / terminal fails", Some(125)),
        (false, "with card / terminal fails", None),
        (true, "with card / terminal declines", None),
        (true, "with card / terminal doubts", None),
        (true, "with card / cancel card / terminal fails", None),
        (
            true,
            "with card / terminal doubts / leave card queue / terminal fails #1",
            None,
        ),
    ] {
        let lane = lane(has_standalone).then("scan bread").then(steps);
        assert_eq!(lane.cart().standalone_request, referred.map(usd), "{steps}");
    }
}

#[test]
fn during_an_outage_payments_skip_the_terminal_and_its_refunds_do_not() {
    let mut lane = lane(true).then("scan bread / with card / terminal approves");
    lane.shared.is_terminal_down = true;

    lane.run("scan bread / with card");
    assert_eq!(
        (
            lane.cart().standalone_request,
            &lane.register.cards.in_flight
        ),
        (Some(usd(300)), &None)
    );

    lane.run("with standalone / return 3-000001 1 / with card");
    let request = &lane.register.cards.in_flight.as_ref().unwrap().request;
    assert_matches!(request.operation, CardOperation::Refund { .. });

    lane.run("terminal fails");
    assert_eq!(lane.cart().standalone_request, None);
}

/// Every rule about refunded money reads receipts, so a deferred refund must leave the same one as an approved refund.
#[test]
fn a_deferred_refund_ends_its_sale_as_an_approved_one_does() {
    let paid = "scan bread x 3 / scan laptop / with card 500 tip 1 / terminal tips 1 / with card / terminal approves";
    let refunds = |lane: &Lane| {
        let receipt = &lane.shared.receipts["3-000002"].receipt;
        let cards = receipt.tenders.iter().map(|tender| {
            let card = tender.card().unwrap();
            (tender.amount(), card.tip(), card.refund_of.clone())
        });
        Vec::from_iter(cards)
    };

    for start in [
        "return 3-000001 1 x 1 / with card",
        "return 3-000001 1 x 2 / scan bread / with card",
        "void receipt 3-000001 mistake",
    ] {
        let finish = |answer: &str| {
            let mut lane = Lane::new()
                .with_settings("tips = true")
                .then("in 103 7391")
                .then(paid)
                .then(start);
            while lane.register.cards.in_flight.is_some() {
                lane.run(answer);
            }
            lane
        };
        let approved = finish("terminal approves");

        for late in ["terminal approves #3", "terminal declines #3"] {
            let mut deferred = finish("terminal doubts / leave card queue");
            assert_eq!(refunds(&deferred), refunds(&approved), "{start}");
            assert!(deferred.register.cards.deferred.contains_key(&3), "{start}");

            deferred.run(late);
            let cards = &deferred.register.cards;
            assert_eq!(
                cards.last_number, approved.register.cards.last_number,
                "{start}, {late}"
            );
            assert_eq!(deferred.register.receipts, 2, "{start}, {late}");
        }
    }
}

#[test]
fn nothing_is_paid_out_for_a_payment_that_was_declined_later() {
    let declined = || {
        let mut lane = lane(true).then("scan bread / with card / terminal approves");
        lane.shared.declined.insert("3-000001".to_owned());
        lane
    };

    for method in ["cash", "with standalone", "with credit -"] {
        for start in ["return 3-000001 1", "return 3-000001 1 / otherwise asked"] {
            let mut lane = declined().then(start);
            assert!(lane.submit(method).is_err(), "{start} / {method}");
            lane.assert_refuses("cash", model::Refusal::NeverPaid);
        }
    }

    for steps in [
        "return 3-000001 1 / with card",
        "void receipt 3-000001 mistake",
    ] {
        let lane = declined().then(steps);
        assert_eq!(
            (lane.register.receipts, lane.register.cards.last_number),
            (2, 1),
            "{steps}"
        );
    }
}

#[test]
fn a_void_never_keeps_a_tip() {
    for (payment, has_tip) in [
        ("with card / terminal approves", false),
        ("with card 3 tip 1 / terminal tips 1", true),
    ] {
        let mut lane = Lane::new()
            .with_settings("tips = true")
            .then("in 103 7391 / scan bread")
            .then(payment);
        lane.run("void receipt 3-000001 mistake / terminal declines / terminal declines / otherwise asked");

        if has_tip {
            lane.assert_refuses("cash", model::Refusal::TipOnCard);
        } else {
            lane.run("cash");
        }
    }
}
