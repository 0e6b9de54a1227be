//! Tests card payments against the terminal simulator, covering every kind of response and every way that a
//! response can be lost.

use std::assert_matches;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use devices::nexo::{
    PaymentBehavior, ReversalBehavior, Simulator, Terminal, TerminalPreferences, TerminalSettings,
    TerminalTransport,
};
use model::{CardApproval, CardOperation, CardRequest, CardResponse, CardTransaction};
use money::Money;
use serde_json::{Value, json};
use testkit::journals::{card_payment, card_refund, card_request, usd};

const TIME: &str = "2026-11-27T09:00:00Z";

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

fn payment(number: u64) -> CardRequest {
    let amount = usd(500);
    card_request(number, CardOperation::Pay { amount, tip: None })
}

fn reversal(number: u64, original: &CardTransaction) -> CardRequest {
    let operation = CardOperation::Reverse {
        amount: usd(500),
        original: original.clone(),
        tender: None,
        source: None,
    };
    card_request(number, operation)
}

fn execute(terminal: &Terminal, request: &CardRequest) -> CardResponse {
    terminal.execute_request(request, TIME, "0.1.0")
}

fn recover(terminal: &Terminal, request: &CardRequest) -> CardResponse {
    terminal.recover_outcome(request, TIME, "0.1.0")
}

#[track_caller]
fn approved(response: CardResponse) -> CardApproval {
    match response {
        CardResponse::Approved { approval } => *approval,
        other => panic!("{other:?}"),
    }
}

fn describe(response: CardResponse) -> String {
    match response {
        CardResponse::Approved { approval } => {
            let card = approval.last_four.unwrap_or_default();
            let offline = if approval.offline { " offline" } else { "" };
            format!("{} {card}{offline}", approval.amount)
        }
        CardResponse::Declined { reason, .. } => format!("declined: {reason}"),
        CardResponse::Unknown { reason } => format!("unknown: {reason}"),
    }
}

#[test]
fn a_payment_has_one_outcome_even_if_its_response_is_lost() {
    let check = |behavior: PaymentBehavior, expected: &str| {
        let simulator = start_simulator(behavior);
        let terminal = terminal(&simulator);
        assert_eq!(describe(execute(&terminal, &payment(1))), expected);
        assert_eq!(describe(recover(&terminal, &payment(1))), expected);

        let charges = usize::from(!expected.starts_with("declined"));
        assert_eq!(simulator.charges().len(), charges, "{behavior:?}");
    };
    check(PaymentBehavior::Approve, "5.00 0119");
    check(PaymentBehavior::ApproveOffline, "5.00 0119 offline");
    check(PaymentBehavior::CashBack(2000), "25.00 0119");
    check(PaymentBehavior::Decline, "declined: the card was declined");
    check(PaymentBehavior::DisconnectAfterCharge, "5.00 0119");
    check(
        PaymentBehavior::DisconnectBeforeCharge,
        "declined: the terminal never received the payment",
    );
}

#[test]
fn a_repeated_request_number_does_not_get_an_earlier_approval() {
    let simulator = start_simulator(PaymentBehavior::Approve);
    let terminal = terminal(&simulator);
    approved(execute(&terminal, &payment(1)));

    let from_older_copy = CardRequest {
        reference: "R1-later".to_owned(),
        ..payment(1)
    };
    assert_eq!(
        describe(recover(&terminal, &from_older_copy)),
        "declined: the terminal never received the payment"
    );
}

#[test]
fn an_unreachable_terminal_declines_only_what_it_cannot_have_received() {
    let simulator = start_simulator(PaymentBehavior::Approve);
    let terminal = Terminal::new(settings(&simulator, Duration::ZERO));
    let paid = approved(execute(&terminal, &payment(1)));
    let late = reversal(2, &paid.transaction);

    simulator.set_offline(true);
    let unreachable = "the card terminal cannot be reached";
    let check = |response, kind: &str| {
        let response = describe(response);
        assert!(
            response.starts_with(&format!("{kind}: {unreachable}")),
            "{response}"
        );
    };
    check(execute(&terminal, &payment(3)), "declined");
    check(recover(&terminal, &payment(1)), "unknown");
    check(execute(&terminal, &late), "unknown");

    // The reversal is sent now. The terminal would refuse a second one, so it must not be sent again.
    simulator.set_offline(false);
    for _ in 0..2 {
        approved(recover(&self::terminal(&simulator), &late));
    }
    assert_matches!(&simulator.charges()[..], [only] if only.reversed);
}

#[test]
fn the_terminal_forwards_the_offline_approvals_that_were_not_reversed() {
    let script = |before| match before {
        1 => PaymentBehavior::Decline,
        _ => PaymentBehavior::Approve,
    };
    let simulator = Simulator::start(0, Box::new(script)).expect("a free port");
    let terminal = terminal(&simulator);
    simulator.set_unreachable(true);
    let paid = [1, 2, 3].map(|number| approved(execute(&terminal, &payment(number))));
    assert!(paid.iter().all(|approval| approval.offline));
    approved(execute(&terminal, &reversal(4, &paid[2].transaction)));
    assert_eq!(simulator.take_results(), []);

    simulator.set_unreachable(false);
    let results = simulator.take_results().into_iter();
    let results = Vec::from_iter(results.map(|it| (it.reference, it.declined.is_some())));
    assert_eq!(results, [("R1".to_owned(), false), ("R2".to_owned(), true)]);
}

#[test]
fn a_refund_refers_to_its_payment_and_is_made_once() {
    let check = |reversals: ReversalBehavior, charged_at: Option<&str>, expected: &str| {
        let simulator = start_simulator(PaymentBehavior::Approve);
        let terminal = terminal(&simulator);
        let mut original = approved(execute(&terminal, &payment(1))).transaction;
        if charged_at.is_some() {
            original.id = "elsewhere".to_owned();
        }
        let mut refund = card_request(2, card_refund(200, &original));
        if let CardOperation::Refund { charged_at: at, .. } = &mut refund.operation {
            *at = charged_at.map(str::to_owned);
        }

        // The response after the login is lost.
        let mut responses = 0;
        simulator.set_response_loss(Box::new(move || {
            responses += 1;
            responses == 2
        }));
        simulator.set_reversals(reversals);
        assert_eq!(describe(execute(&terminal, &refund)), expected);
        assert_eq!(describe(recover(&terminal, &refund)), expected);

        let refunds = Vec::from_iter(
            simulator
                .charges()
                .into_iter()
                .filter_map(|it| it.refund_of),
        );
        let made = (reversals != ReversalBehavior::Refuse).then_some(original.id);
        assert_eq!(refunds, Vec::from_iter(made));
    };
    check(ReversalBehavior::Accept, None, "2.00 ");
    check(ReversalBehavior::Accept, Some("POI-2"), "2.00 ");
    check(ReversalBehavior::AskForCard, None, "2.00 2222");
    check(
        ReversalBehavior::Refuse,
        None,
        "declined: the terminal does not allow it",
    );
}

#[test]
fn a_reversal_on_hold_is_not_sent() {
    let simulator = start_simulator(PaymentBehavior::Approve);
    let terminal = terminal(&simulator);
    let paid = approved(execute(&terminal, &payment(1)));
    let deferred = reversal(2, &paid.transaction);

    let response = terminal.query_outcome(&deferred, TIME, "0.1.0");
    assert_matches!(response, CardResponse::Declined { .. });
    assert!(!simulator.charges()[0].reversed);

    approved(terminal.complete_request(&deferred, TIME, "0.1.0"));
    assert!(simulator.charges()[0].reversed);
}

#[test]
fn an_owed_refund_outlasts_an_outage_and_never_asks_for_a_card() {
    for reversals in [ReversalBehavior::Accept, ReversalBehavior::AskForCard] {
        for was_sent in [false, true] {
            let simulator = start_simulator(PaymentBehavior::Approve);
            let terminal = terminal(&simulator);
            let original = approved(execute(&terminal, &payment(1))).transaction;
            let refund = card_request(2, card_refund(200, &original));

            simulator.set_reversals(reversals);
            if was_sent {
                approved(execute(&terminal, &refund));
            }

            simulator.set_offline(true);
            let impatient = Terminal::new(settings(&simulator, Duration::ZERO));
            let response = impatient.complete_request(&refund, TIME, "0.1.0");
            assert_matches!(response, CardResponse::Unknown { .. });
            simulator.set_offline(false);

            let is_made = was_sent || reversals == ReversalBehavior::Accept;
            for _ in 0..2 {
                let response = terminal.complete_request(&refund, TIME, "0.1.0");
                let outcome = describe(response);
                assert!(
                    outcome.starts_with(if is_made { "2.00" } else { "declined" }),
                    "{outcome}"
                );
                assert_eq!(simulator.charges().len(), 1 + usize::from(is_made));
            }
        }
    }
}

/// A terminal that gives the same response to every payment and reversal, or an unreadable one.
#[derive(Debug)]
struct Canned(Option<Value>);

impl TerminalTransport for Canned {
    fn exchange(&self, _: &TerminalSettings, request: &Value) -> io::Result<Value> {
        if request["SaleToPOIRequest"]["LoginRequest"].is_object() {
            let login = json!({ "Response": { "Result": "Success" } });
            return Ok(json!({ "SaleToPOIResponse": { "LoginResponse": login } }));
        }
        let body = self.0.as_ref().ok_or(io::ErrorKind::InvalidData)?;
        Ok(json!({ "SaleToPOIResponse": { "PaymentResponse": body, "ReversalResponse": body } }))
    }
}

#[test]
fn an_approval_over_the_limit_is_reversed_once_the_terminal_is_no_longer_busy() {
    let simulator = start_simulator(PaymentBehavior::ApproveOffline);
    let idle = terminal(&simulator);
    let operation = CardOperation::Reject {
        amount: usd(500),
        card: Box::new(card_payment(1, approved(execute(&idle, &payment(1))))),
        reason: String::new(),
    };
    let reject = card_request(2, operation);

    let failure = json!({ "Response": { "Result": "Failure", "ErrorCondition": "Busy" } });
    let busy = terminal(&simulator).with_transport(Some(Arc::new(Canned(Some(failure)))));
    let response = describe(execute(&busy, &reject));
    assert!(response.starts_with("unknown"), "{response}");

    approved(recover(&idle, &reject));
    assert_matches!(&simulator.charges()[..], [only] if only.reversed);
}

#[test]
fn responses_are_read_leniently_and_never_mistaken_for_a_decline_or_an_outage() {
    let simulator = start_simulator(PaymentBehavior::Approve);
    let outcome = |response: Option<Value>| {
        let terminal = Terminal::new(settings(&simulator, Duration::ZERO));
        let terminal = terminal.with_transport(Some(Arc::new(Canned(response))));
        describe(execute(&terminal, &payment(1)))
    };
    let check = |pointer: &str, value: Value, expected: &str| {
        let mut response = json!({
            "Response": { "Result": "Success", "ErrorCondition": null },
            "POIData": { "POITransactionID": { "TransactionID": "7", "TimeStamp": TIME } },
            "PaymentReceipt": [],
            "PaymentResult": {
                "OnlineFlag": true,
                "AmountsResp": { "AuthorizedAmount": 5 },
                "PaymentInstrumentData": { "CardData": { "MaskedPan": "000000 **** 0119" } },
            },
        });
        *response.pointer_mut(pointer).expect("the field exists") = value;
        assert_eq!(outcome(Some(response)), expected, "{pointer}");
    };

    let online = "/PaymentResult/OnlineFlag";
    check(online, json!("true"), "5.00 0119");
    check(online, Value::Null, "5.00 0119");
    check(online, json!("False"), "5.00 0119 offline");
    check(online, json!("perhaps"), "5.00 0119 offline");

    let amount = "/PaymentResult/AmountsResp/AuthorizedAmount";
    let no_amount = "unknown: the terminal approved the payment without an amount";
    check(amount, json!("4.500"), "4.50 0119");
    check(amount, json!(0), "unknown: the terminal approved 0.00");
    check(amount, json!("five"), no_amount);
    check("/PaymentResult", json!([]), no_amount);

    check(
        "/POIData/POITransactionID/TransactionID",
        json!(7),
        "5.00 0119",
    );
    check(
        "/PaymentReceipt",
        json!({ "OutputContent": 1 }),
        "5.00 0119",
    );
    check(
        "/PaymentResult/PaymentInstrumentData",
        json!("card"),
        "5.00 ",
    );
    check("/Response/Result", json!("Partial"), "5.00 0119");

    let in_progress = json!({ "Result": "Failure", "ErrorCondition": "InProgress" });
    check(
        "/Response",
        in_progress,
        "unknown: the terminal is still processing",
    );

    let unexpected = "unknown: the card terminal sent an unexpected response: restart it";
    check("/Response/Result", json!("OK"), unexpected);
    check("", json!("nonsense"), unexpected);
    assert_eq!(outcome(None), unexpected);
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
            let terminal = terminal.with_preferences(preferences);
            let approval = approved(execute(&terminal, &card_request(number, operation)));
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
        let approval = approved(execute(&terminal(&simulator), &payment(1)));
        assert_eq!(approval.slip, ["MERCHANT COPY"]);
        assert_eq!(approval.customer_slip, customer);
        assert_eq!(approval.signature, signature);
    };
    check(PaymentBehavior::Approve, &[], false);
    check(PaymentBehavior::RequireSignature, &["CUSTOMER COPY"], true);
}
