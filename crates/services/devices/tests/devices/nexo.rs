//! Tests card payments against the terminal simulator, covering every kind of response and every way that a
//! response can be lost.

use std::time::Duration;

use devices::nexo::{
    PaymentBehavior, PaymentNumber, PaymentOutcome, PaymentScript, Simulator, Terminal,
    TerminalPreferences, TerminalSettings,
};
use model::{
    CardOperation, CardPayment, CardRequest, CardResponse, CardTenderRef, CardTransaction, CartId,
    LaneId, LocalTime, OfflineCardPayment,
};
use money::{Currency, Money};

const TIME: &str = "2026-11-27T09:00:00Z";

fn usd(minor: i64) -> Money {
    Money::from_minor(minor, Currency::USD)
}

pub fn settings(simulator: &Simulator, recovery_timeout: Duration) -> TerminalSettings {
    TerminalSettings {
        address: simulator.address(),
        sale_id: "Lane 1".to_owned(),
        poi_id: "POI-1".to_owned(),
        connect_timeout: Duration::from_secs(20),
        response_timeout: Duration::from_secs(20),
        recovery_timeout,
        poll_interval: Duration::from_millis(1),
    }
}

fn terminal(simulator: &Simulator) -> Terminal {
    Terminal::new(settings(simulator, Duration::from_secs(60)))
}

/// Starts a simulator that treats every payment the same way.
fn start_simulator(behavior: PaymentBehavior) -> Simulator {
    Simulator::start(0, Box::new(move |_| behavior)).expect("a free port")
}

#[test]
fn a_payment_has_one_outcome_even_if_its_response_is_lost() {
    let check = |behavior: PaymentBehavior, approved: bool, charges: usize| {
        let simulator = start_simulator(behavior);
        let outcome = terminal(&simulator).pay(&PaymentNumber::new(1), usd(1234), None, TIME);
        match outcome {
            PaymentOutcome::Approved(approval) => {
                assert!(approved, "{behavior:?}");
                assert_eq!(approval.amount, usd(1234));
                assert_eq!(approval.card.last_four.as_deref(), Some("0119"));
                assert_eq!(approval.card.token.as_deref(), Some("tok-1"));
                assert_eq!(
                    approval.offline,
                    behavior == PaymentBehavior::ApproveOffline
                );
            }
            PaymentOutcome::NotCharged { reason } => assert!(!approved, "{behavior:?}: {reason}"),
            PaymentOutcome::AcquirerUnreachable { card, .. } => {
                assert_eq!(behavior, PaymentBehavior::Unreachable);
                assert_eq!(card.expect("the card was read").transaction.id, "read-1");
            }
            PaymentOutcome::InDoubt { reason } => panic!("{behavior:?}: {reason}"),
        }
        assert_eq!(simulator.charges().len(), charges, "{behavior:?}");
    };
    check(PaymentBehavior::Approve, true, 1);
    check(PaymentBehavior::ApproveOffline, true, 1);
    check(PaymentBehavior::Decline, false, 0);
    check(PaymentBehavior::Unreachable, false, 0);
    check(PaymentBehavior::Delay(Duration::from_millis(50)), true, 1);
    check(PaymentBehavior::DisconnectBeforeCharge, false, 0);
    check(PaymentBehavior::DisconnectAfterCharge, true, 1);
}

#[test]
fn a_payment_stays_in_doubt_while_the_terminal_is_offline() {
    let simulator = start_simulator(PaymentBehavior::Approve);
    simulator.set_offline(true);
    let number = PaymentNumber::new(1);
    let outcome =
        Terminal::new(settings(&simulator, Duration::ZERO)).pay(&number, usd(500), None, TIME);
    assert!(
        matches!(outcome, PaymentOutcome::InDoubt { .. }),
        "{outcome:?}"
    );
    // Once the terminal is reachable, it reports that it never received the payment.
    simulator.set_offline(false);
    let outcome = terminal(&simulator).poll_outcome(&number, Currency::USD);
    assert!(
        matches!(outcome, PaymentOutcome::NotCharged { .. }),
        "{outcome:?}"
    );
    assert_eq!(simulator.charges(), []);
}

#[test]
fn supports_login_display_abort_reversal_and_refund() {
    let simulator = start_simulator(PaymentBehavior::Approve);
    let terminal = terminal(&simulator);
    terminal
        .login(&PaymentNumber::new(1), TIME, "0.1.0")
        .expect("a login");
    terminal
        .display_text(&PaymentNumber::new(2), "TOTAL 5.00")
        .expect("a display");
    assert_eq!(simulator.displayed_texts(), ["TOTAL 5.00"]);
    let outcome = terminal.pay(&PaymentNumber::new(4), usd(500), None, TIME);
    let PaymentOutcome::Approved(approval) = outcome else {
        panic!("{outcome:?}");
    };
    terminal
        .abort_payment(&PaymentNumber::new(4))
        .expect("an abort");
    terminal
        .reverse_payment(&PaymentNumber::new(5), &approval.card.transaction)
        .expect("a reversal");
    assert!(simulator.charges()[0].reversed);
    let mut unknown = approval.card.transaction.clone();
    unknown.id = "99".to_owned();
    let refused = terminal.reverse_payment(&PaymentNumber::new(6), &unknown);
    assert!(refused.is_err(), "{refused:?}");
    let outcome = terminal.refund(
        &PaymentNumber::new(7),
        usd(200),
        &approval.card.transaction,
        None,
        TIME,
    );
    assert!(
        matches!(outcome, PaymentOutcome::Approved(_)),
        "{outcome:?}"
    );
    let refund = &simulator.charges()[1];
    assert_eq!(
        (refund.refund, refund.original.as_deref()),
        (true, Some("1"))
    );
    // The terminal has no record of the `unknown` payment, so the refund must name the terminal that took it.
    let refund_at = |number, charged_at| {
        let number = PaymentNumber::new(number);
        terminal.refund(&number, usd(200), &unknown, charged_at, TIME)
    };
    assert!(matches!(
        refund_at(8, None),
        PaymentOutcome::NotCharged { .. }
    ));
    assert!(matches!(
        refund_at(9, Some("POI-2")),
        PaymentOutcome::Approved(_)
    ));
}

fn card_request(number: u64, operation: CardOperation) -> CardRequest {
    CardRequest {
        inherited: None,
        route: None,
        number,
        cart: CartId {
            lane: LaneId([1; 16]),
            number: 1,
        },
        terminal: "POI-1".to_owned(),
        operation,
        by: "101".into(),
        at: LocalTime {
            unix_ms: 1_795_773_600_000,
            offset_minutes: 0,
        },
    }
}

#[test]
fn recovering_an_outcome_does_not_execute_the_request_again() {
    let simulator = start_simulator(PaymentBehavior::DisconnectAfterCharge);
    let terminal = terminal(&simulator);
    let pay = CardOperation::Pay {
        amount: usd(500),
        tip: Some(usd(50)),
    };
    let pay = card_request(1, pay);
    // If the lane crashed before sending the request, recovery must not start a payment.
    let never = terminal.recover_outcome(&card_request(9, pay.operation.clone()));
    assert!(matches!(never, CardResponse::Declined { .. }), "{never:?}");
    let answer = terminal.execute_request(&pay, TIME, "0.1.0");
    let CardResponse::Approved { approval } = &answer else {
        panic!("{answer:?}");
    };
    assert_eq!(approval.amount, usd(550));
    assert_eq!(terminal.recover_outcome(&pay), answer);
    assert_eq!(simulator.charges().len(), 1);

    let reverse = |original: &CardTransaction| CardOperation::Reverse {
        amount: usd(550),
        original: original.clone(),
        tender: None,
        source: None,
    };
    let reversal = card_request(2, reverse(&approval.transaction));
    for answer in [
        terminal.execute_request(&reversal, TIME, "0.1.0"),
        terminal.recover_outcome(&reversal),
    ] {
        assert!(
            matches!(answer, CardResponse::Approved { .. }),
            "{answer:?}"
        );
    }
    assert!(simulator.charges()[0].reversed);
    let mut unknown = approval.transaction.clone();
    unknown.id = "99".to_owned();
    let refused = terminal.execute_request(&card_request(3, reverse(&unknown)), TIME, "0.1.0");
    assert!(
        matches!(refused, CardResponse::Declined { .. }),
        "{refused:?}"
    );

    let refund = CardOperation::Refund {
        amount: usd(200),
        source: Some(CardTenderRef {
            receipt: "1-000001".into(),
            tender: 1,
        }),
        tender: None,
        original: approval.transaction.clone(),
        charged_at: None,
        tip: None,
    };
    let answer = terminal.execute_request(&card_request(4, refund), TIME, "0.1.0");
    assert!(
        matches!(answer, CardResponse::Approved { .. }),
        "{answer:?}"
    );
    assert!(simulator.charges()[1].refund);
}

#[test]
fn an_offline_terminal_declines_payments_and_leaves_reversals_in_doubt() {
    let simulator = start_simulator(PaymentBehavior::Approve);
    let terminal = terminal(&simulator);
    simulator.set_offline(true);
    let amount = usd(500);
    let pay = terminal.execute_request(
        &card_request(1, CardOperation::Pay { amount, tip: None }),
        TIME,
        "0.1.0",
    );
    assert!(matches!(pay, CardResponse::Declined { .. }), "{pay:?}");
    let late = CardOperation::Reverse {
        amount,
        original: CardTransaction {
            id: "1".to_owned(),
            time: TIME.to_owned(),
        },
        tender: None,
        source: None,
    };
    let late = terminal.execute_request(&card_request(2, late), TIME, "0.1.0");
    assert!(matches!(late, CardResponse::Unknown { .. }), "{late:?}");
}

/// Returns a payment of $5.00 that a lane accepted while the acquirer was unreachable.
fn offline_payment(terminal: &Terminal, number: u64) -> OfflineCardPayment {
    let amount = usd(500);
    let pay = card_request(number, CardOperation::Pay { amount, tip: None });
    let CardResponse::Approved { approval } = terminal.execute_request(&pay, TIME, "0.1.0") else {
        panic!("the card is read");
    };
    assert!(approval.offline && approval.charge_at.is_some());
    OfflineCardPayment {
        source: CardTenderRef {
            receipt: format!("1-{number:06}").into(),
            tender: 1,
        },
        card: CardPayment {
            route: None,
            number,
            terminal: "POI-1".to_owned(),
            approval: *approval,
            refund_of: None,
        },
        at: pay.at,
        reported: false,
    }
}

#[test]
fn a_stored_card_is_charged_once_even_if_several_lanes_request_it() {
    // The first two payments only read the cards. These behaviors apply to the payments after them.
    let behaviors = [
        PaymentBehavior::DisconnectBeforeCharge,
        PaymentBehavior::Unreachable,
        PaymentBehavior::DisconnectAfterCharge,
        PaymentBehavior::Decline,
    ];
    let script = move |payment_index: u64| {
        let place = usize::try_from(payment_index).expect("few");
        behaviors[place - 2]
    };
    let simulator = Simulator::start(0, Box::new(script)).expect("a free port");
    simulator.set_unreachable(true);
    let own = terminal(&simulator);
    let first = offline_payment(&own, 7);
    let second = offline_payment(&own, 8);
    // A second lane with its own terminal.
    let other = Terminal::new(TerminalSettings {
        address: "127.0.0.1:9".parse().expect("an address"),
        sale_id: "Lane 2".to_owned(),
        poi_id: "POI-2".to_owned(),
        ..settings(&simulator, Duration::ZERO)
    });
    let in_doubt = |by: &Terminal| {
        let answer = by.charge_stored_card(&first, TIME, "0.1.0");
        assert!(matches!(answer, CardResponse::Unknown { .. }), "{answer:?}");
    };
    in_doubt(&own);
    assert_eq!(simulator.charges(), []);
    simulator.set_unreachable(false);
    in_doubt(&other);
    in_doubt(&own);
    let charged = |by: &Terminal| {
        let CardResponse::Approved { approval } = by.charge_stored_card(&first, TIME, "0.1.0")
        else {
            panic!("expected the card to be charged");
        };
        assert_eq!((approval.amount, approval.charge_at), (usd(500), None));
        approval.transaction
    };
    assert_eq!(charged(&own), charged(&other));
    let charges = simulator.charges();
    assert_eq!(charges.len(), 1);
    assert_eq!(charges[0].original.as_deref(), Some("read-1"));
    for by in [&other, &own] {
        let answer = by.charge_stored_card(&second, TIME, "0.1.0");
        let reason = "the card was declined".to_owned();
        assert_eq!(answer, CardResponse::Declined { reason });
    }
    assert_eq!(simulator.charges().len(), 1);
}

/// Runs ten thousand payments with random failures. Checks that no customer is charged twice and that no
/// successful charge is reported as failed. No outcome may stay in doubt while the terminal is responding.
#[test]
#[ignore = "slow; run with --include-ignored"]
fn lost_responses_never_cause_a_double_charge() {
    const PAYMENTS: u64 = 10_000;
    const SEED: u64 = 0x5eed_cafe;
    println!("seed {SEED:#x}");
    let mut rng = fastrand::Rng::with_seed(SEED);
    let script: PaymentScript = Box::new(move |_| match rng.u8(..8) {
        0 | 1 => PaymentBehavior::DisconnectBeforeCharge,
        2 | 3 => PaymentBehavior::DisconnectAfterCharge,
        4 => PaymentBehavior::Decline,
        5 => PaymentBehavior::Delay(Duration::from_micros(50)),
        _ => PaymentBehavior::Approve,
    });
    let simulator = Simulator::start(0, script).expect("a free port");
    let terminal = terminal(&simulator);
    let mut approved = Vec::new();
    for n in 1..=PAYMENTS {
        let amount = usd(i64::try_from(n).expect("a small number") + 99);
        let number = PaymentNumber::new(n);
        match terminal.pay(&number, amount, None, TIME) {
            PaymentOutcome::Approved(approval) => {
                assert_eq!(approval.amount, amount);
                approved.push((number.as_str().to_owned(), amount));
            }
            PaymentOutcome::NotCharged { .. } => {}
            PaymentOutcome::AcquirerUnreachable { reason, .. }
            | PaymentOutcome::InDoubt { reason } => {
                panic!("payment {n}: {reason}")
            }
        }
    }
    let charged: Vec<(String, Money)> = simulator
        .charges()
        .into_iter()
        .map(|charge| {
            let amount = Money::parse(&charge.amount, Currency::USD);
            (charge.service_id, amount.expect("an amount"))
        })
        .collect();
    assert_eq!(charged, approved);
    assert!(
        approved.len() > 5000 && approved.len() < 8000,
        "{}",
        approved.len()
    );
}

#[test]
fn the_terminal_prompts_for_a_tip_if_the_store_enables_it() {
    let simulator = start_simulator(PaymentBehavior::Tip(150));
    let terminal = terminal(&simulator);
    let check =
        |number: u64, prompt_for_tip: bool, typed: Option<i64>, expected: (i64, Option<i64>)| {
            let preferences = TerminalPreferences {
                prompt_for_tip,
                ..TerminalPreferences::default()
            };
            let operation = CardOperation::Pay {
                amount: usd(500),
                tip: typed.map(usd),
            };
            let answer = terminal.with_preferences(preferences).execute_request(
                &card_request(number, operation),
                TIME,
                "0.1.0",
            );
            let CardResponse::Approved { approval } = answer else {
                panic!("{answer:?}");
            };
            let got = (approval.amount.minor(), approval.tip.map(Money::minor));
            assert_eq!(got, expected, "{prompt_for_tip} {typed:?}");
            assert_eq!(approval.slip, ["MERCHANT COPY"]);
        };
    check(1, true, None, (650, Some(150)));
    check(2, false, None, (500, None));
    // The cashier entered the tip, so the terminal does not prompt for one.
    check(3, true, Some(100), (600, Some(100)));
}

#[test]
fn an_approval_includes_the_slips_and_the_signature_flag() {
    let check = |behavior: PaymentBehavior, customer: &[&str], signature: bool| {
        let simulator = start_simulator(behavior);
        let operation = CardOperation::Pay {
            amount: usd(500),
            tip: None,
        };
        let answer =
            terminal(&simulator).execute_request(&card_request(1, operation), TIME, "0.1.0");
        let CardResponse::Approved { approval } = answer else {
            panic!("{answer:?}");
        };
        assert_eq!(approval.slip, ["MERCHANT COPY"]);
        assert_eq!(approval.customer_slip, customer);
        assert_eq!(approval.signature, signature);
    };
    check(PaymentBehavior::Approve, &[], false);
    check(PaymentBehavior::RequireSignature, &["CUSTOMER COPY"], true);
}
