use std::sync::Arc;
use std::time::Duration;

use devices::nexo::{PaymentBehavior, Simulator, Terminal, TerminalSettings};
use model::{CardOperation, CardResponse};
use serde_json::json;

use testkit::journals::{card_request, usd};

use super::*;

mod schema;

const NAME: &str = "P400Plus-123456789";
const TIME: &str = "2026-11-27T10:00:00Z";

fn start_simulator() -> (Simulator, AdyenConfig) {
    start_simulated_terminal(
        0,
        NAME,
        Box::new(|_| PaymentBehavior::DisconnectAfterCharge),
    )
    .unwrap()
}

fn terminal(simulator: &Simulator, name: &str, config: &AdyenConfig) -> Terminal {
    let limit = Duration::from_secs(30);
    let settings = TerminalSettings {
        address: simulator.address(),
        sale_id: "1".to_owned(),
        poi_id: name.to_owned(),
        connect_timeout: limit,
        response_timeout: limit,
        recovery_timeout: limit,
        poll_interval: Duration::from_millis(10),
    };
    Terminal::new(settings).with_transport(Some(Arc::new(AdyenTransport::new(config).unwrap())))
}

#[test]
fn the_envelope_matches_openssl() {
    let config = AdyenConfig {
        passphrase: "correct horse".to_owned(),
        ..start_simulator().1
    };
    let key = envelope::SharedKey::derive(&config);
    let message = json!({ REQUEST: {} });
    let mut sealed = key.seal(REQUEST, &message, [7; 16]).unwrap();
    assert_eq!(
        sealed[REQUEST]["NexoBlob"],
        "SX1wL7Ggn+HtXsdhE0Ouw3c2UO1qesZ1cp5ay0xplP4="
    );
    assert_eq!(
        sealed[REQUEST]["SecurityTrailer"]["Hmac"],
        "bpWjk5JBN4bNQ4l8y7NUWCzopzdu/Lwy2inDqIitBIw="
    );
    assert_eq!(key.open(REQUEST, &sealed), Some(message));
    sealed[REQUEST]["SecurityTrailer"]["Hmac"] = sealed[REQUEST]["NexoBlob"].clone();
    assert_eq!(key.open(REQUEST, &sealed), None);
}

#[test]
fn m22_a_lost_response_over_tls_charges_once() {
    let (simulator, config) = start_simulator();
    let terminal = terminal(&simulator, NAME, &config);
    for number in [1, 2] {
        let amount = usd(1099);
        let request = card_request(number, CardOperation::Pay { amount, tip: None });
        let outcome = terminal.execute_request(&request, TIME, "1");
        assert!(
            matches!(outcome, CardResponse::Approved { .. }),
            "{outcome:?}"
        );
    }
    assert_eq!(simulator.charges().len(), 2);
}

#[test]
fn m22_a_wrong_name_root_or_key_is_explained() {
    let (simulator, config) = start_simulator();
    let other = start_simulator().1;
    let check = |terminal: Terminal, expected: &str| {
        let error = terminal.login(TIME, "1").unwrap_err().to_string();
        assert!(
            error.contains(expected) && error.contains("check its type, name and key"),
            "{error}"
        );
    };
    check(
        terminal(&simulator, "P400Plus-1", &config),
        "NotValidForName",
    );
    check(
        terminal(&simulator, NAME, &config).with_transport(None),
        "TLS",
    );

    let mut wrong_root = config.clone();
    wrong_root.root_certificate = other.root_certificate;
    check(terminal(&simulator, NAME, &wrong_root), "peer certificate");

    let mut wrong_key = config;
    wrong_key.passphrase = other.passphrase;
    check(terminal(&simulator, NAME, &wrong_key), "Crypto error");
}

#[test]
fn slips_reasons_and_offline_marks_are_decoded() {
    let mut value = json!([
        { "Text": "name=TOTAL&value=%e2%82%ac%2010.99&key=totalAmount" },
        { "AdditionalResponse": "expiryYear=2030&refusalReason=Not%20enough%20balance" },
    ]);
    dialect::decode_form_fields(&mut value);
    assert_eq!(
        value,
        json!([{ "Text": "TOTAL € 10.99" }, { "AdditionalResponse": "Not enough balance" }])
    );

    for (form, online) in [
        ("offline=true", json!(false)),
        ("offline=false", json!(null)),
    ] {
        let mut payment =
            json!({ "Response": { "AdditionalResponse": form }, "PaymentResult": {} });
        dialect::decode_form_fields(&mut payment);
        assert_eq!(payment["PaymentResult"]["OnlineFlag"], online);
    }
}
