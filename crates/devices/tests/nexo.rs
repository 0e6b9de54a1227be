//! Card payments against the terminal simulator: every answer, every way of losing it.

use std::time::Duration;

use devices::nexo::{
    Behaviour, PaymentNumber, PaymentOutcome, Script, Simulator, Terminal, TerminalSettings,
    TerminalStyle,
};
use money::{Currency, Money};
use sale::{
    CardAnswer, CardAsk, CardPaid, CardSource, CardStored, CardTransaction, CardWork, CartId,
    LaneId, LocalTime,
};

const TIME: &str = "2026-11-27T09:00:00Z";

fn usd(minor: i64) -> Money {
    Money::from_minor(minor, Currency::USD)
}

fn terminal(simulator: &Simulator) -> Terminal {
    Terminal::new(TerminalSettings {
        address: simulator.address(),
        sale_id: "Lane 1".to_owned(),
        poi_id: "POI-1".to_owned(),
        connect_limit: Duration::from_secs(20),
        answer_limit: Duration::from_secs(20),
        doubt_limit: Duration::from_secs(60),
        ask_again_every: Duration::from_millis(1),
    })
}

fn always(behaviour: Behaviour) -> Script {
    Box::new(move |_| behaviour)
}

#[test]
fn a_payment_has_one_outcome_whatever_happens_to_its_answer() {
    let check = |behaviour: Behaviour, approved: bool, charges: usize| {
        let simulator = Simulator::start(0, always(behaviour)).expect("a free port");
        let outcome = terminal(&simulator).pay(&PaymentNumber::new(1), usd(1234), None, TIME);
        match outcome {
            PaymentOutcome::Approved(approval) => {
                assert!(approved, "{behaviour:?}");
                assert_eq!(approval.amount, usd(1234));
                assert_eq!(approval.card.last_four.as_deref(), Some("0119"));
                assert_eq!(approval.card.token.as_deref(), Some("tok-1"));
                assert_eq!(approval.offline, behaviour == Behaviour::ApproveOffline);
            }
            PaymentOutcome::NotCharged { reason } => assert!(!approved, "{behaviour:?}: {reason}"),
            PaymentOutcome::Unreached { card, .. } => {
                assert_eq!(behaviour, Behaviour::Unreachable);
                assert_eq!(card.expect("it was read").transaction.id, "read-1");
            }
            PaymentOutcome::Doubtful { reason } => panic!("{behaviour:?}: {reason}"),
        }
        assert_eq!(simulator.charges().len(), charges, "{behaviour:?}");
    };
    check(Behaviour::Approve, true, 1);
    check(Behaviour::ApproveOffline, true, 1);
    check(Behaviour::Decline, false, 0);
    check(Behaviour::Unreachable, false, 0);
    check(Behaviour::Delay(Duration::from_millis(50)), true, 1);
    check(Behaviour::DropBefore, false, 0);
    check(Behaviour::DropAfter, true, 1);
}

#[test]
fn a_payment_that_nobody_can_be_asked_about_stays_in_doubt() {
    let simulator = Simulator::start(0, always(Behaviour::Approve)).expect("a free port");
    simulator.set_offline(true);
    let mut settings = TerminalSettings {
        address: simulator.address(),
        sale_id: "Lane 1".to_owned(),
        poi_id: "POI-1".to_owned(),
        connect_limit: Duration::from_secs(20),
        answer_limit: Duration::from_secs(20),
        doubt_limit: Duration::ZERO,
        ask_again_every: Duration::from_millis(1),
    };
    let number = PaymentNumber::new(1);
    let outcome = Terminal::new(settings.clone()).pay(&number, usd(500), None, TIME);
    assert!(
        matches!(outcome, PaymentOutcome::Doubtful { .. }),
        "{outcome:?}"
    );
    // Once it can be reached it says that it never got the payment.
    simulator.set_offline(false);
    settings.doubt_limit = Duration::from_secs(60);
    let outcome = Terminal::new(settings).resolve(&number, Currency::USD);
    assert!(
        matches!(outcome, PaymentOutcome::NotCharged { .. }),
        "{outcome:?}"
    );
    assert_eq!(simulator.charges(), []);
}

#[test]
fn everything_else_a_terminal_is_asked() {
    let simulator = Simulator::start(0, always(Behaviour::Approve)).expect("a free port");
    let terminal = terminal(&simulator);
    terminal
        .login(&PaymentNumber::new(1), TIME, "0.1.0")
        .expect("a login");
    terminal
        .display(&PaymentNumber::new(2), "TOTAL 5.00")
        .expect("a display");
    assert_eq!(simulator.shown(), ["TOTAL 5.00"]);
    let outcome = terminal.pay(&PaymentNumber::new(4), usd(500), None, TIME);
    let PaymentOutcome::Approved(approval) = outcome else {
        panic!("{outcome:?}");
    };
    terminal.abort(&PaymentNumber::new(4)).expect("an abort");
    terminal
        .reverse(&PaymentNumber::new(5), &approval.card.transaction)
        .expect("a reversal");
    assert!(simulator.charges()[0].reversed);
    let mut unknown = approval.card.transaction.clone();
    unknown.id = "99".to_owned();
    let refused = terminal.reverse(&PaymentNumber::new(6), &unknown);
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
    // Another terminal charged that one, and this one knows only its own.
    let back = |number, charged_at| {
        let number = PaymentNumber::new(number);
        terminal.refund(&number, usd(200), &unknown, charged_at, TIME)
    };
    assert!(matches!(back(8, None), PaymentOutcome::NotCharged { .. }));
    assert!(matches!(
        back(9, Some("POI-2")),
        PaymentOutcome::Approved(_)
    ));
}

fn asked(number: u64, work: CardWork) -> CardAsk {
    CardAsk {
        inherited: None,
        route: None,
        number,
        cart: CartId {
            lane: LaneId([1; 16]),
            number: 1,
        },
        terminal: "POI-1".to_owned(),
        work,
        by: "101".into(),
        at: LocalTime {
            unix_ms: 1_795_773_600_000,
            offset_minutes: 0,
        },
    }
}

#[test]
fn a_question_is_carried_out_once_and_then_asked_about() {
    let simulator = Simulator::start(0, always(Behaviour::DropAfter)).expect("a free port");
    let terminal = terminal(&simulator);
    let pay = CardWork::Pay {
        amount: usd(500),
        tip: Some(usd(50)),
    };
    let pay = asked(1, pay);
    // The crash came before the terminal heard it: it is not asked for the money.
    let never = terminal.what_became_of(&asked(9, pay.work.clone()));
    assert!(matches!(never, CardAnswer::Declined { .. }), "{never:?}");
    let answer = terminal.carry_out(&pay, TIME, "0.1.0");
    let CardAnswer::Approved { approval } = &answer else {
        panic!("{answer:?}");
    };
    assert_eq!(approval.amount, usd(550));
    assert_eq!(terminal.what_became_of(&pay), answer);
    assert_eq!(simulator.charges().len(), 1);

    let reverse = |original: &CardTransaction| CardWork::Reverse {
        amount: usd(550),
        original: original.clone(),
        tender: None,
        of: None,
    };
    let take_back = asked(2, reverse(&approval.transaction));
    for answer in [
        terminal.carry_out(&take_back, TIME, "0.1.0"),
        terminal.what_became_of(&take_back),
    ] {
        assert!(matches!(answer, CardAnswer::Approved { .. }), "{answer:?}");
    }
    assert!(simulator.charges()[0].reversed);
    let mut unknown = approval.transaction.clone();
    unknown.id = "99".to_owned();
    let refused = terminal.carry_out(&asked(3, reverse(&unknown)), TIME, "0.1.0");
    assert!(
        matches!(refused, CardAnswer::Declined { .. }),
        "{refused:?}"
    );

    let refund = CardWork::Refund {
        amount: usd(200),
        of: CardSource {
            receipt: "1-000001".to_owned(),
            tender: 1,
        },
        original: approval.transaction.clone(),
        charged_at: None,
        tip: None,
    };
    let answer = terminal.carry_out(&asked(4, refund), TIME, "0.1.0");
    assert!(matches!(answer, CardAnswer::Approved { .. }), "{answer:?}");
    assert!(simulator.charges()[1].refund);
}

#[test]
fn a_terminal_that_is_away_charges_nothing_and_is_asked_again_to_take_back() {
    let simulator = Simulator::start(0, always(Behaviour::Approve)).expect("a free port");
    let terminal = terminal(&simulator);
    simulator.set_offline(true);
    let amount = usd(500);
    let pay = terminal.carry_out(
        &asked(1, CardWork::Pay { amount, tip: None }),
        TIME,
        "0.1.0",
    );
    assert!(matches!(pay, CardAnswer::Declined { .. }), "{pay:?}");
    let late = CardWork::Reverse {
        amount,
        original: CardTransaction {
            id: "1".to_owned(),
            time: TIME.to_owned(),
        },
        tender: None,
        of: None,
    };
    let late = terminal.carry_out(&asked(2, late), TIME, "0.1.0");
    assert!(matches!(late, CardAnswer::Doubtful { .. }), "{late:?}");
}

/// A payment of 5.00 that a lane took while the acquirer could not be reached.
fn stored(terminal: &Terminal, number: u64) -> CardStored {
    let amount = usd(500);
    let pay = asked(number, CardWork::Pay { amount, tip: None });
    let CardAnswer::Approved { approval } = terminal.carry_out(&pay, TIME, "0.1.0") else {
        panic!("the card is read");
    };
    assert!(approval.offline && approval.charge_at.is_some());
    CardStored {
        of: CardSource {
            receipt: format!("1-{number:06}"),
            tender: 1,
        },
        card: CardPaid {
            route: None,
            number,
            terminal: "POI-1".to_owned(),
            approval: *approval,
            refund_of: None,
        },
        at: pay.at,
        told: false,
    }
}

#[test]
fn a_card_that_was_read_is_charged_once_whoever_asks() {
    // What the terminal does with the payments after the two whose cards are read.
    let told = [
        Behaviour::DropBefore,
        Behaviour::Unreachable,
        Behaviour::DropAfter,
        Behaviour::Decline,
    ];
    let script = move |asked: u64| {
        let place = usize::try_from(asked).expect("few");
        told[place - 2]
    };
    let simulator = Simulator::start(0, Box::new(script)).expect("a free port");
    simulator.set_unreachable(true);
    let own = terminal(&simulator);
    let first = stored(&own, 7);
    let second = stored(&own, 8);
    // Another lane, which has a terminal of its own.
    let other = Terminal::new(TerminalSettings {
        address: "127.0.0.1:9".parse().expect("an address"),
        sale_id: "Lane 2".to_owned(),
        poi_id: "POI-2".to_owned(),
        connect_limit: Duration::from_secs(20),
        answer_limit: Duration::from_secs(20),
        doubt_limit: Duration::ZERO,
        ask_again_every: Duration::from_millis(1),
    });
    let in_doubt = |by: &Terminal| {
        let answer = by.charge_later(&first, TIME, "0.1.0");
        assert!(matches!(answer, CardAnswer::Doubtful { .. }), "{answer:?}");
    };
    in_doubt(&own);
    assert_eq!(simulator.charges(), []);
    simulator.set_unreachable(false);
    in_doubt(&other);
    in_doubt(&own);
    let charged = |by: &Terminal| {
        let CardAnswer::Approved { approval } = by.charge_later(&first, TIME, "0.1.0") else {
            panic!("it was charged");
        };
        assert_eq!((approval.amount, approval.charge_at), (usd(500), None));
        approval.transaction
    };
    assert_eq!(charged(&own), charged(&other));
    let charges = simulator.charges();
    assert_eq!(charges.len(), 1);
    assert_eq!(charges[0].original.as_deref(), Some("read-1"));
    for by in [&other, &own] {
        let answer = by.charge_later(&second, TIME, "0.1.0");
        let reason = "the card was declined".to_owned();
        assert_eq!(answer, CardAnswer::Declined { reason });
    }
    assert_eq!(simulator.charges().len(), 1);
}

/// Ten thousand payments with every loss at random: no customer is charged twice, none that was
/// charged is told otherwise, and nothing stays in doubt while the terminal answers.
#[test]
fn lost_answers_charge_nobody_twice() {
    const PAYMENTS: u64 = 10_000;
    const SEED: u64 = 0x5eed_cafe;
    println!("seed {SEED:#x}");
    let mut state = SEED;
    let script: Script = Box::new(move |_| {
        // Constants of Knuth's MMIX.
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        match state >> 61 {
            0 | 1 => Behaviour::DropBefore,
            2 | 3 => Behaviour::DropAfter,
            4 => Behaviour::Decline,
            5 => Behaviour::Delay(Duration::from_micros(50)),
            _ => Behaviour::Approve,
        }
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
            PaymentOutcome::Unreached { reason, .. } | PaymentOutcome::Doubtful { reason } => {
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
fn a_terminal_asks_for_a_tip_where_the_store_wants_it_to() {
    let simulator = Simulator::start(0, always(Behaviour::Tip(150))).expect("a free port");
    let terminal = terminal(&simulator);
    let check = |number: u64, tips: bool, typed: Option<i64>, expected: (i64, Option<i64>)| {
        let style = TerminalStyle {
            tips,
            ..TerminalStyle::default()
        };
        let work = CardWork::Pay {
            amount: usd(500),
            tip: typed.map(usd),
        };
        let answer = terminal
            .in_style(style)
            .carry_out(&asked(number, work), TIME, "0.1.0");
        let CardAnswer::Approved { approval } = answer else {
            panic!("{answer:?}");
        };
        let got = (approval.amount.minor(), approval.tip.map(Money::minor));
        assert_eq!(got, expected, "{tips} {typed:?}");
        assert_eq!(approval.slip, ["MERCHANT COPY"]);
    };
    check(1, true, None, (650, Some(150)));
    check(2, false, None, (500, None));
    // The cashier was told how much, so nobody is asked.
    check(3, true, Some(100), (600, Some(100)));
}

#[test]
fn what_the_cardholder_signs_and_what_they_keep_is_printed() {
    let check = |behaviour: Behaviour, customer: &[&str], signature: bool| {
        let simulator = Simulator::start(0, always(behaviour)).expect("a free port");
        let work = CardWork::Pay {
            amount: usd(500),
            tip: None,
        };
        let answer = terminal(&simulator).carry_out(&asked(1, work), TIME, "0.1.0");
        let CardAnswer::Approved { approval } = answer else {
            panic!("{answer:?}");
        };
        assert_eq!(approval.slip, ["MERCHANT COPY"]);
        assert_eq!(approval.customer_slip, customer);
        assert_eq!(approval.signature, signature);
    };
    check(Behaviour::Approve, &[], false);
    check(Behaviour::Sign, &["CUSTOMER COPY"], true);
}
