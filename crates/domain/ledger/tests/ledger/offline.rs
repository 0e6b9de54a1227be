//! Tests for card payments accepted while the acquirer was unreachable.

use ledger::ExceptionKind;
use model::{
    AccountClass, CardApproval, CardEvent, CardOutcome, CardPayment, CardWriteOff, Event,
    OfflineCardPayment, Receipt, Tender,
};

use crate::common::{open_exceptions, open_kinds, paid_with, raised_count, settings};
use crate::fixtures::{
    DAY, business_day, card_approval, card_payment, card_refund, card_request, cart_id,
    completed_fact, fixed_time, lane, receipt, register_fact, two_lanes, usd,
};
use crate::returns::sold;

pub fn approval(minor: i64, id: &str, offline: bool) -> CardApproval {
    CardApproval {
        brand: Some("VISA".to_owned()),
        last_four: Some("0119".to_owned()),
        offline,
        slip: vec!["MERCHANT COPY".to_owned()],
        ..card_approval(minor, id)
    }
}

/// Returns a receipt for 1.98 paid with an offline card payment.
pub fn offline_receipt() -> Receipt {
    let card = Box::new(CardPayment {
        reference: "S1-R7".to_owned(),
        ..card_payment(7, approval(198, "T7", true))
    });
    paid_with(
        sold("1-000001"),
        Tender::Card {
            amount: usd(198),
            card,
        },
    )
}

/// Returns a receipt that refunds `minor` of a payment to its card.
fn refund_of(payment: &OfflineCardPayment, minor: i64) -> Receipt {
    let mut receipt = receipt(cart_id('c', 1), DAY, &[]);
    receipt.id = "3-000001".into();
    let card = Box::new(CardPayment {
        approval: approval(minor, "T8", false),
        refund_of: Some(payment.source.clone()),
        ..payment.card.clone()
    });
    let amount = usd(minor);
    receipt.tenders = vec![
        Tender::Cash { amount },
        Tender::Card {
            amount: -amount,
            card,
        },
    ];
    receipt.change = usd(0);
    receipt
}

pub fn settled(payment: &OfflineCardPayment, outcome: CardOutcome) -> Event {
    Event::Card(CardEvent::CardSettled {
        payment: Box::new(payment.clone()),
        outcome,
        at: fixed_time(),
    })
}

pub fn approved(minor: i64) -> CardOutcome {
    CardOutcome::Approved {
        psp_reference: "PSP".to_owned(),
        amount: usd(minor),
    }
}

pub fn declined() -> CardOutcome {
    let reason = "no funds".to_owned();
    CardOutcome::Declined { reason }
}

fn withdrawn() -> CardOutcome {
    let reason = "Expired".to_owned();
    CardOutcome::Withdrawn { reason }
}

fn written_off(write_off: CardWriteOff) -> ledger::Fact {
    register_fact(Event::Card(CardEvent::CardWrittenOff {
        write_off,
        day: business_day(),
        at: fixed_time(),
    }))
}

/// Applies each outcome twice, with the receipt at every position. After each step, two rival leaders post what
/// is due, and then one does. Returns the exposure, the write-offs, and the open exceptions when the receipt is first.
fn settle(outcomes: &[CardOutcome], refunded: i64) -> (i64, i64, String) {
    let payment = offline_receipt().offline_card_payments().next().unwrap();
    let results = outcomes.iter().chain(outcomes);
    let mut steps = Vec::from_iter(results.map(|it| register_fact(settled(&payment, it.clone()))));
    if refunded > 0 {
        steps.insert(0, completed_fact(refund_of(&payment, refunded)));
    }

    let mut ends = Vec::new();
    for position in 0..=steps.len() {
        let (mut store, mut a, mut b) = two_lanes();
        let mut entries = Vec::from_iter(steps.iter().cloned().map(Some));
        entries.insert(position, None);

        for fact in entries {
            store.ingest(&[match fact {
                Some(fact) => b.write(fact),
                None => a.complete(offline_receipt()),
            }]);
            for leaders in [2, 1] {
                for due in store.view().due_write_offs().unwrap() {
                    for _ in 0..leaders {
                        store.ingest_fact(&mut b, written_off(due.clone()));
                    }
                }
            }
        }

        let view = store.view();
        assert_eq!(view.due_write_offs().unwrap(), []);
        let exposure = view.exposure().unwrap();
        assert_eq!(exposure.payments, u32::from(exposure.minor > 0));
        let lost = view
            .trial_balance()
            .unwrap()
            .remove(&AccountClass::WriteOffs);

        let open = open_exceptions(&store);
        assert!(open.len() <= 1, "{open:?}");
        let message = String::from_iter(open.iter().map(|it| it.message.to_string()));
        ends.push((exposure.minor, lost.unwrap_or(0), message));
    }
    assert!(ends.iter().all(|end| *end == ends[0]), "{ends:?}");
    ends.remove(0)
}

#[test]
fn a_full_refund_closes_the_exceptions_about_its_payment() {
    for outcome in [None, Some(CardOutcome::Overdue), Some(declined())] {
        let mut receipt = offline_receipt();
        receipt.tenders[0].card_mut().unwrap().over_limit = true;
        let payment = receipt.offline_card_payments().next().unwrap();

        let (mut store, mut a, mut b) = two_lanes();
        store.ingest(&[a.complete(receipt)]);
        if let Some(outcome) = outcome {
            store.ingest_fact(&mut b, register_fact(settled(&payment, outcome)));
        }
        assert_ne!(open_exceptions(&store), []);

        store.ingest_fact(&mut b, completed_fact(refund_of(&payment, 198)));
        assert_eq!(open_exceptions(&store), []);
    }
}

#[test]
fn an_offline_payments_result_counts_once_in_any_order() {
    use CardOutcome::Overdue;

    // The outcomes and the amount refunded, and then the exposure, the write-offs and the open exception.
    for (outcomes, refunded, exposed, lost, words) in [
        (vec![], 0, 198, 0, ""),
        (vec![approved(198)], 0, 0, 0, ""),
        (vec![approved(100)], 0, 0, 98, "charged 1.00 of 1.98"),
        (vec![declined()], 0, 0, 198, "declined for 1.98 (no funds)"),
        (
            vec![declined(), approved(198)],
            0,
            0,
            0,
            "the write-off is reversed",
        ),
        (vec![approved(198), declined()], 0, 0, 0, ""),
        (
            vec![Overdue],
            0,
            198,
            0,
            "Check that the card terminal POI-1",
        ),
        (vec![Overdue, approved(198)], 0, 0, 0, ""),
        (vec![Overdue, declined()], 0, 0, 198, "declined"),
        (vec![approved(198), withdrawn()], 0, 0, 198, "(Expired)"),
        (vec![withdrawn(), approved(198)], 0, 0, 198, "(Expired)"),
        (vec![approved(198), withdrawn()], 198, 0, 0, ""),
        (vec![], 98, 100, 0, ""),
        (vec![declined()], 98, 0, 100, "declined"),
        (vec![declined()], 198, 0, 0, ""),
    ] {
        let (is_exposed, is_lost, message) = settle(&outcomes, refunded);
        let case = format!("{outcomes:?}, {refunded} refunded: {message}");
        assert_eq!((is_exposed, is_lost), (exposed, lost), "{case}");
        assert_eq!(message.is_empty(), words.is_empty(), "{case}");
        assert!(message.contains(words), "{case}");
    }
}

/// Returns one of several receipts like [`offline_receipt`].
fn numbered_offline_receipt(number: u64) -> Receipt {
    let mut receipt = offline_receipt();
    receipt.id = format!("1-{number:06}").into();
    receipt.cart.number = number;
    receipt.tenders[0].card_mut().unwrap().reference = format!("S1-R{number}");
    receipt
}

#[test]
fn exceeding_the_offline_limit_is_reported_once_until_it_is_kept_again() {
    const EXCEEDED: ExceptionKind = ExceptionKind::OfflineLimitExceeded;
    let limit = |minor| vec![settings(|it| it.offline_cards.sum_max_minor = Some(minor))];
    let (mut store, mut a, mut b) = two_lanes();
    store.change_records(limit(396));

    store.ingest_receipt(&mut a, numbered_offline_receipt(1));
    store.ingest_receipt(&mut a, numbered_offline_receipt(2));
    assert_eq!(open_exceptions(&store), []);

    store.ingest_receipt(&mut a, numbered_offline_receipt(3));
    store.ingest_receipt(&mut a, numbered_offline_receipt(4));
    assert_eq!(open_kinds(&store), [EXCEEDED]);
    let message = open_exceptions(&store)[0].message.to_string();
    assert!(message.contains("5.94 are pending"), "{message}");

    store.change_records(limit(990));
    store.ingest_receipt(&mut a, numbered_offline_receipt(5));
    assert_eq!(open_exceptions(&store), []);

    let last = numbered_offline_receipt(6);
    let payment = last.offline_card_payments().next().unwrap();
    store.ingest_receipt(&mut a, last);
    assert_eq!(open_kinds(&store), [EXCEEDED]);

    store.ingest_fact(&mut b, register_fact(settled(&payment, approved(198))));
    assert_eq!(open_exceptions(&store), []);
    assert_eq!(raised_count(&store, EXCEEDED), 2);
}

#[test]
fn a_decline_names_the_account_and_the_exchanged_gift_card_that_it_paid_for() {
    let funded_line = |mut receipt: Receipt| {
        let mut funds = offline_receipt().payments();
        funds[0].line = Some(receipt.lines[0].number);
        receipt.detail.funding = Some(funds);
        receipt
    };
    let mut on_account = funded_line(offline_receipt());
    on_account.lines[0].detail.account = Some("700".into());
    let mut exchange = funded_line(sold("1-000002"));
    exchange.cart.number = 2;
    exchange.lines[0].detail.gift_card = Some("60001234".into());

    let payment = offline_receipt().offline_card_payments().next().unwrap();
    for (receipts, words) in [
        (vec![on_account], "1.98 toward the account of customer 700"),
        (
            vec![offline_receipt(), exchange],
            "1.98 of it onto the gift card ending in 1234",
        ),
    ] {
        for (position, is_settled) in itertools::iproduct!(0..=receipts.len(), [false, true]) {
            let mut facts = Vec::from_iter(receipts.iter().cloned().map(completed_fact));
            facts.insert(position, register_fact(settled(&payment, declined())));

            let (mut store, mut a, _) = two_lanes();
            for (at, fact) in facts.into_iter().enumerate() {
                store.ingest_fact(&mut a, fact);

                // A manager who has settled the decline must still hear of a balance that comes later.
                if is_settled && at == position && at < receipts.len() {
                    store.settle('b', 1);
                }
            }

            assert_eq!(open_kinds(&store), [ExceptionKind::CardUnpaid]);
            let message = open_exceptions(&store)[0].message.to_string();
            assert!(message.contains(words), "{position}: {message}");
        }
    }
}

#[test]
fn a_deferred_refund_of_a_declined_payment_is_not_owed() {
    let (mut store, mut a, mut b) = two_lanes();
    let receipt = offline_receipt();
    let payment = receipt.offline_card_payments().next().unwrap();
    let request = card_request(8, card_refund(198, &payment.card.approval.transaction));

    store.ingest_receipt(&mut a, receipt);
    store.ingest_receipt(&mut b, refund_of(&payment, 198));
    assert_eq!(store.view().is_refund_owed(lane('b'), &request), Ok(true));

    store.ingest_event(&mut a, settled(&payment, declined()));
    assert_eq!(store.view().is_refund_owed(lane('b'), &request), Ok(false));
}

#[test]
fn a_refund_that_went_through_before_a_decline_is_reported_in_any_order() {
    let receipt = offline_receipt();
    let payment = receipt.offline_card_payments().next().unwrap();
    let request = card_request(8, card_refund(198, &payment.card.approval.transaction));
    let response = model::CardResponse::Approved {
        approval: Box::new(approval(198, "T8", false)),
    };

    let facts = [
        completed_fact(receipt.clone()),
        register_fact(crate::common::card_responded(&request, response, true)),
        completed_fact(refund_of(&payment, 198)),
        register_fact(settled(&payment, declined())),
    ];
    for order in itertools::Itertools::permutations(0..facts.len(), facts.len()) {
        let (mut store, mut a, _) = two_lanes();
        for at in &order {
            store.ingest_fact(&mut a, facts[*at].clone());
        }

        assert_eq!(open_kinds(&store), [ExceptionKind::CardUnpaid], "{order:?}");
        let message = open_exceptions(&store)[0].message.to_string();
        assert!(message.contains("refunded 1.98"), "{order:?}: {message}");
    }
}

#[test]
fn a_tip_that_two_voids_paid_back_is_reported_in_any_order() {
    let tipped = |id: &str| CardApproval {
        tip: Some(usd(50)),
        ..approval(248, id, false)
    };
    let card = |amount, card| Tender::Card {
        amount: usd(amount),
        card: Box::new(card),
    };
    let void = |id: &str| {
        let refund = CardPayment {
            refund_of: Some(model::CardTenderRef {
                receipt: "1-000001".into(),
                tender: 1,
            }),
            ..card_payment(8, tipped(id))
        };
        let mut void = crate::returns::return_receipt(id, 2000, true);
        let amount = usd(198) + void.totals.total;
        void.tenders = vec![card(-198, refund), Tender::Cash { amount }];
        void.change = usd(0);
        void
    };

    let sale = paid_with(sold("1-000001"), card(198, card_payment(7, tipped("T7"))));
    let receipts = [sale, void("2-000001"), void("3-000001")];
    for order in itertools::Itertools::permutations(0..receipts.len(), receipts.len()) {
        let (mut store, mut a, _) = two_lanes();
        for at in &order {
            store.ingest_receipt(&mut a, receipts[*at].clone());
        }

        let message = open_exceptions(&store)[0].message.to_string();
        assert!(
            message.contains("0.50 too much in tips"),
            "{order:?}: {message}"
        );
    }
}

#[test]
fn a_return_after_a_decline_is_reported_if_the_customer_may_have_paid_since() {
    for is_settled in [false, true] {
        let (mut store, mut a, mut b) = two_lanes();
        let receipt = offline_receipt();
        let payment = receipt.offline_card_payments().next().unwrap();

        store.ingest_receipt(&mut a, receipt);
        store.ingest_event(&mut a, settled(&payment, declined()));
        if is_settled {
            store.settle('a', 1);
        }
        store.ingest_receipt(&mut b, refund_of(&payment, 198));

        let open = open_exceptions(&store);
        assert_eq!(open.len(), usize::from(is_settled));
        assert!(
            open.iter()
                .all(|it| it.message.to_string().contains("pay them 1.98"))
        );
    }
}

#[test]
fn a_declined_load_is_taken_back_without_touching_later_loads() {
    let gift_card = model::gift_card_key(&"60001234".into());
    let (bought, payment) = offline_load(1);

    // `s` spends 1.00, `d` is the decline, `r` takes what is due, `l` loads 5.00 for cash, and `a` is an approval.
    // `b` refunds 1.00 onto the card, and `m` is a manager's settlement.
    // (steps, the balance after a last `r`, a part of the last exception)
    let cases = [
        ("d", 0, "1.98 has been taken back"),
        ("sd", 0, "0.98 has been taken back"),
        ("sdrl", 500, "0.98 has been taken back"),
        ("sdl", 500, "0.98 has been taken back"),
        ("sdrlrs", 400, "0.98 has been taken back"),
        ("sdlsl", 900, "0.98 has been taken back"),
        ("sdrb", 0, "1.00 has been taken back"),
        ("sdrmb", 100, "0.98 has been taken back"),
        ("sdmb", 100, "is written off"),
        ("drla", 698, "1.98 has gone back"),
        ("sdrla", 598, "0.98 has gone back"),
    ];
    for (steps, balance, said) in cases {
        let (mut store, mut a, _) = two_lanes();
        store.ingest_receipt(&mut a, bought.clone());

        for (number, step) in (2..).zip(steps.chars().chain(['r'])) {
            let sale = |minor| receipt(cart_id('a', number), DAY, &[("milk", 1000, minor)]);
            match step {
                's' | 'b' => {
                    let minor = if step == 's' { 100 } else { -100 };
                    let tender = crate::fixtures::gift_card_tender("60001234", minor);
                    store.ingest_receipt(&mut a, paid_with(sale(minor), tender));
                }
                'm' => drop(store.settle('b', 1)),
                'l' => {
                    let mut load = sale(500);
                    load.lines[0].detail.gift_card = Some("60001234".into());
                    store.ingest_receipt(&mut a, load);
                }
                'd' => store.ingest_event(&mut a, settled(&payment, declined())),
                'a' => store.ingest_event(&mut a, settled(&payment, approved(198))),
                _ => {
                    for (number, minor) in store.view().due_reclaims().unwrap() {
                        let taken = CardEvent::GiftCardReclaimed {
                            number,
                            amount: usd(minor),
                            day: DAY.parse().unwrap(),
                            at: crate::fixtures::fixed_time(),
                        };
                        store.ingest_event(&mut a, Event::Card(taken));
                    }
                }
            }
        }

        let found = sale::StoreQueries::credit_minor(&store.view(), &gift_card);
        assert_eq!(found, Some(balance), "{steps}");
        let message = store.exception_list().pop().unwrap().message.to_string();
        assert!(message.contains(said), "{steps}: {message}");
    }
}

/// Returns an offline payment of 1.98 that loads the gift card ending in 1234, and its receipt.
fn offline_load(number: u64) -> (Receipt, OfflineCardPayment) {
    let mut bought = offline_receipt();
    bought.id = format!("1-{number:06}").as_str().into();
    bought.cart.number = number;
    bought.tenders[0].card_mut().unwrap().reference = format!("R{number}");

    let mut funds = bought.payments();
    funds[0].line = Some(bought.lines[0].number);
    bought.detail.funding = Some(funds);
    bought.lines[0].detail.gift_card = Some("60001234".into());

    let payment = bought.offline_card_payments().next().unwrap();
    (bought, payment)
}

#[test]
fn no_exception_asks_to_pay_out_what_is_on_a_gift_card() {
    for (at, is_voided) in itertools::iproduct!(0..2, [false, true]) {
        let (mut store, mut a, mut b) = two_lanes();
        let loads = [1, 2].map(offline_load);
        for (receipt, payment) in &loads {
            store.ingest_receipt(&mut a, receipt.clone());
            store.ingest_event(&mut a, settled(payment, declined()));
        }
        store.settle('a', 1);
        store.settle('a', 2);

        let payment = &loads[at].1;
        if is_voided {
            store.ingest_receipt(&mut b, refund_of(payment, 198));
        } else {
            store.ingest_event(&mut b, settled(payment, approved(198)));
        }

        let open = open_exceptions(&store);
        assert_eq!(open.len(), usize::from(!is_voided), "{open:?}");
        assert!(open.iter().all(|it| {
            it.message
                .to_string()
                .contains("do not refund what was sold")
        }));
    }
}

#[test]
fn a_late_approval_names_the_returns_that_paid_nothing() {
    let (mut store, mut a, mut b) = two_lanes();
    let receipt = offline_receipt();
    let payment = receipt.offline_card_payments().next().unwrap();

    store.ingest_receipt(&mut a, receipt);
    store.ingest_event(&mut a, settled(&payment, declined()));
    store.ingest_receipt(&mut b, refund_of(&payment, 50));
    store.ingest_event(&mut a, settled(&payment, approved(198)));

    assert_eq!(open_kinds(&store), [ExceptionKind::CardUnpaid]);
    let message = open_exceptions(&store)[0].message.to_string();
    assert!(message.contains("0.50 paid nothing"), "{message}");
}
