//! Validates the messages of the lane and of the simulated terminal against Adyen's `TerminalAPI-v1.json`, from
//! <https://github.com/Adyen/adyen-openapi>. The file must be in the folder `adyen` of `LANEMESH_DATA`.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::mpsc;

use devices::nexo::{ReversalBehavior, TerminalPreferences};
use serde_json::Value;
use testkit::journals::{card_payment, card_refund};

use super::*;

const BEHAVIORS: [PaymentBehavior; 8] = [
    PaymentBehavior::RequireSignature,
    PaymentBehavior::Approve,
    PaymentBehavior::Tip(100),
    PaymentBehavior::CashBack(2000),
    PaymentBehavior::ApproveOffline,
    PaymentBehavior::Decline,
    PaymentBehavior::DisconnectBeforeCharge,
    PaymentBehavior::DisconnectAfterCharge,
];

/// Has the lane do everything that it can with a terminal, and returns the messages in both directions.
fn converse(simulator: &Simulator, terminal: &Terminal) -> Vec<Value> {
    let (sender, messages) = mpsc::channel();
    simulator.set_observer(Box::new(move |message| drop(sender.send(message.clone()))));
    let terminal = terminal.with_preferences(TerminalPreferences {
        prompt_for_tip: true,
        ..TerminalPreferences::default()
    });

    let mut number = 0;
    let mut run = |operation: CardOperation| {
        number += 1;
        let request = card_request(number, operation);
        let response = terminal.execute_request(&request, TIME, "1");
        assert_eq!(terminal.recover_outcome(&request, TIME, "1"), response);
        match response {
            CardResponse::Approved { approval } => Some(*approval),
            CardResponse::Declined { .. } => None,
            CardResponse::Unknown { reason } => panic!("{reason}"),
        }
    };

    let amount = usd(1099);
    let pay = |tip| CardOperation::Pay { amount, tip };
    let paid = Vec::from_iter(BEHAVIORS.iter().filter_map(|_| run(pay(None))));
    for behavior in [
        ReversalBehavior::Refuse,
        ReversalBehavior::AskForCard,
        ReversalBehavior::Accept,
    ] {
        simulator.set_reversals(behavior);
        let refund = run(card_refund(100, &paid[0].transaction));
        assert_eq!(refund.is_some(), behavior != ReversalBehavior::Refuse);
    }

    simulator.set_unreachable(true);
    let offline = run(pay(Some(usd(50)))).expect("the terminal approves");
    assert!(offline.offline);
    let reject = CardOperation::Reject {
        amount,
        card: Box::new(card_payment(1, offline)),
        reason: String::new(),
    };
    assert!(run(reject).is_some());

    terminal
        .cancel_request(&card_request(1, pay(None)))
        .unwrap();
    assert!(terminal.check_ready(TIME, "1").is_err());
    // The lane shows no text on an Adyen terminal.
    drop(terminal.show_to_customer(&["TOTAL 10.99".to_owned()]));

    // An abort request is handled in the background.
    Vec::from_iter(std::iter::from_fn(|| {
        messages.recv_timeout(Duration::from_millis(300)).ok()
    }))
}

#[test]
fn every_message_matches_the_terminal_api() {
    let data = std::env::var_os("LANEMESH_DATA").unwrap_or_default();
    let Ok(text) = std::fs::read_to_string(Path::new(&data).join("adyen/TerminalAPI-v1.json"))
    else {
        return println!("SKIPPED, because adyen/TerminalAPI-v1.json is not in LANEMESH_DATA");
    };

    // This limit on a field that we do not use is too large for the regex engine.
    let text = text.replace("{0,262144}", "*");

    // The schema allows unknown fields, so it would accept a misspelled one.
    let mut api: Value = serde_json::from_str(&text).unwrap();
    let described = api["components"]["schemas"].as_object_mut().unwrap();
    for schema in described
        .values_mut()
        .filter(|schema| schema["properties"].is_object())
    {
        schema["additionalProperties"] = json!(false);
    }
    let mut schemas = boon::Schemas::new();
    let mut compiler = boon::Compiler::new();
    compiler.enable_format_assertions();
    compiler.add_resource("api.json", api).unwrap();

    let script = || Box::new(|before| BEHAVIORS[before as usize % BEHAVIORS.len()]);
    let (secure, config) = start_simulated_terminal(0, NAME, script()).unwrap();
    let plain = Simulator::start(0, script()).unwrap();
    let mut messages = converse(&secure, &terminal(&secure, NAME, &config));
    messages.extend(converse(
        &plain,
        &terminal(&plain, NAME, &config).with_transport(None),
    ));
    messages.push(serde_json::from_str(&simulator::rejection("message=No")).unwrap());

    let mut bodies = BTreeSet::new();
    for message in &messages {
        for (kind, content) in message.as_object().unwrap() {
            let location = format!("api.json#/components/schemas/{kind}");
            let schema = compiler.compile(&location, &mut schemas).unwrap();
            if let Err(error) = schemas.validate(content, schema) {
                panic!("{error:#}\n{message:#}");
            }
            bodies.extend(content.as_object().unwrap().keys().cloned());
        }
    }

    let pairs = "Diagnosis Display Login Payment Print Reversal TransactionStatus".split(' ');
    let pairs = pairs.flat_map(|name| [format!("{name}Request"), format!("{name}Response")]);
    let others = ["AbortRequest", "EventNotification", "MessageHeader"].map(str::to_owned);
    assert_eq!(bodies, BTreeSet::from_iter(pairs.chain(others)));
}
