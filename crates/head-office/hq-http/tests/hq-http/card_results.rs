//! Tests Adyen's webhook, and a store's requests for its results.

use hq_http::WebhookKeys;
use model::CardOutcome;
use money::{Currency, Money};
use reqwest::Method;
use serde_json::{Value, json};
use sync::HqLink;
use wire::HqReservationRequest;

use crate::office::{STORE, TestHq, now_ms, temp_dir};

/// The key of the example in Adyen's documentation.
const KEY: &str = "44782DEF547AAA06C910C43932B1EB0C71FC68D9D0C057550C48EC2ACF6BA056";
const OTHER_KEY: &str = "000102030405060708090a0b0c0d0e0f";
const EVENT: &str = "/notificationItems/0/NotificationRequestItem";

async fn open(dir: tempfile::TempDir) -> TestHq {
    let keys = format!("{OTHER_KEY}\n{KEY}\n").parse().ok();
    TestHq::open_with(dir, |config| config.adyen_keys = keys).await
}

async fn send(office: &TestHq, webhook: &Value) -> u16 {
    let request = office.anonymous(Method::POST, "/v1/webhooks/adyen");
    let response = request.json(webhook).send().await.unwrap();
    response.status().as_u16()
}

async fn outcome(office: &TestHq, reference: &str) -> Option<CardOutcome> {
    let request = HqReservationRequest::CardResults(vec![reference.to_owned()]);
    let link = office.link(STORE).await;
    let mut response = link.request_reservations(STORE, request).await.unwrap();
    response.card_results.pop().map(|result| result.outcome)
}

fn simulated(reference: &str, declined: Option<&str>) -> Value {
    let keys: WebhookKeys = KEY.parse().unwrap();
    let amount = Money::from_minor(200_000, Currency::USD);
    json!(keys.simulate(reference, "QFQTPCQ8HXSKGK82", amount, declined))
}

#[tokio::test]
async fn adyens_example_is_accepted_unless_a_signed_field_is_changed() {
    let reference = "TestPayment-1407325143704";
    let example = json!({ "live": "false", "notificationItems": [{ "NotificationRequestItem": {
        "additionalData": { "hmacSignature": "coqCmt/IZ4E3CzPvMY8zTjQVL5hYJUiBRg8UU+iCWo0=" },
        "amount": { "value": 1130, "currency": "EUR" },
        "pspReference": "7914073381342284",
        "originalReference": "",
        "eventCode": "AUTHORISATION",
        "merchantAccountCode": "TestMerchant",
        "merchantReference": reference,
        "operations": ["CANCEL", "CAPTURE", "REFUND"],
        "success": "true",
    }}]});
    assert_eq!(send(&TestHq::open().await, &example).await, 401);

    let office = open(temp_dir()).await;
    assert_eq!(send(&office, &json!({})).await, 401);
    for field in "additionalData/hmacSignature amount/value amount/currency pspReference \
                  originalReference eventCode merchantAccountCode merchantReference success"
        .split_whitespace()
    {
        let mut forged = example.clone();
        let value = forged.pointer_mut(&format!("{EVENT}/{field}")).unwrap();
        *value = if value.is_string() {
            json!("x")
        } else {
            json!(1)
        };
        assert_eq!(send(&office, &forged).await, 401, "{field}");
    }
    assert_eq!(outcome(&office, reference).await, None);

    assert_eq!(send(&office, &example).await, 204);
    let Some(CardOutcome::Approved { amount, .. }) = outcome(&office, reference).await else {
        panic!("the approval was not stored");
    };
    assert_eq!(amount, Money::from_minor(1130, Currency::EUR));
}

#[tokio::test]
async fn an_approval_wins_in_any_order_and_survives_a_restart() {
    let office = open(temp_dir()).await;
    let no = Some("Not enough balance");
    let cases = [
        ("A", [no, None, no]),
        ("B", [None, no, None]),
        ("C", [no; 3]),
    ];
    for (reference, results) in cases {
        for declined in results {
            assert_eq!(send(&office, &simulated(reference, declined)).await, 204);
        }
    }

    // Another kind of event is accepted and ignored.
    let mut refund = simulated("C", None);
    let text = "QFQTPCQ8HXSKGK82::SimulatedMerchant:C:200000:USD:REFUND:true";
    let key = aws_lc_rs::hmac::Key::new(aws_lc_rs::hmac::HMAC_SHA256, &hex::decode(KEY).unwrap());
    let signature = aws_lc_rs::hmac::sign(&key, text.as_bytes());
    let signature = base64::Engine::encode(&base64::prelude::BASE64_STANDARD, signature);
    let event = refund.pointer_mut(EVENT).unwrap();
    event["eventCode"] = json!("REFUND");
    event["additionalData"]["hmacSignature"] = json!(signature);
    assert_eq!(send(&office, &refund).await, 204);

    let office = open(office.close().await).await;
    for (reference, results) in cases {
        let outcome = outcome(&office, reference).await.unwrap();
        let is_approved = matches!(outcome, CardOutcome::Approved { .. });
        assert_eq!(is_approved, results.contains(&None), "{reference}");
    }

    let hq = office.hq();
    for (days, is_kept) in [(59, true), (61, false)] {
        hq.expire_card_results(now_ms() + days * 86_400_000)
            .await
            .unwrap();
        assert_eq!(outcome(&office, "A").await.is_some(), is_kept);
    }
}

#[test]
fn simulated_webhooks_match_adyens_description() {
    let Some(data) = testkit::data_dir("Webhooks are not validated") else {
        return;
    };
    let Ok(description) = std::fs::read(data.join("adyen/Webhooks-v1.json")) else {
        return testkit::notice("SKIPPED, because adyen/Webhooks-v1.json is not in LANEMESH_DATA");
    };

    let mut compiler = boon::Compiler::new();
    compiler.enable_format_assertions();
    let description = serde_json::from_slice(&description).unwrap();
    compiler.add_resource("webhooks.json", description).unwrap();
    let mut schemas = boon::Schemas::new();
    let pointer = "webhooks.json#/components/schemas/AuthorisationNotificationRequest";
    let schema = compiler.compile(pointer, &mut schemas).unwrap();

    for declined in [None, Some("Refused")] {
        let mut webhook = simulated("A", declined);
        if let Err(error) = schemas.validate(&webhook, schema) {
            panic!("{error:#}");
        }
        webhook.pointer_mut(EVENT).unwrap()["success"] = json!(true);
        assert!(schemas.validate(&webhook, schema).is_err());
    }
}
