//! Tests Adyen's webhook, and a store's requests for its results.

use adyen::WebhookKeys;
use model::{CardOutcome, StoreId};
use money::{Currency, Money};
use reqwest::Method;
use serde_json::{Value, json};
use sync::HqLink;
use wire::HqReservationRequest;

use crate::office::{OTHER, STORE, TestHq, now_ms, temp_dir};

/// The key of the example in Adyen's documentation.
const KEY: &str = "44782DEF547AAA06C910C43932B1EB0C71FC68D9D0C057550C48EC2ACF6BA056";
const OTHER_KEY: &str = "000102030405060708090a0b0c0d0e0f";
const EVENT: &str = "/notificationItems/0/NotificationRequestItem";

async fn open(dir: tempfile::TempDir) -> TestHq {
    let keys = format!("{OTHER_KEY}\n{KEY}\n").parse().ok();
    TestHq::open_with(dir, |config| {
        config.card_webhook = keys.map(WebhookKeys::into_verifier)
    })
    .await
}

async fn send(office: &TestHq, webhook: &Value) -> u16 {
    let request = office.anonymous(Method::POST, "/v1/webhooks/adyen");
    let response = request.json(webhook).send().await.unwrap();
    response.status().as_u16()
}

/// Returns one of [`STORE`]'s merchant references.
fn own(name: &str) -> String {
    model::merchant_reference_prefix(STORE) + name
}

async fn ask(office: &TestHq, store: StoreId, reference: &str) -> Option<CardOutcome> {
    let request = HqReservationRequest::CardResults(vec![reference.to_owned()]);
    let link = office.link(store).await;
    let mut response = link.request_reservations(store, request).await.unwrap();
    response.card_results.pop().map(|result| result.outcome)
}

async fn outcome(office: &TestHq, name: &str) -> Option<CardOutcome> {
    ask(office, STORE, &own(name)).await
}

fn simulated(name: &str, declined: Option<&str>) -> Value {
    let keys: WebhookKeys = KEY.parse().unwrap();
    let amount = Money::from_minor(200_000, Currency::USD);
    json!(keys.simulate(&own(name), "QFQTPCQ8HXSKGK82", amount, declined))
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
    let sql = "SELECT count(*) FROM card_result";
    let stored = || office.hq().read(|tx| tx.fetch_one::<i64>(sql, Vec::new()));
    assert_eq!(stored().await.unwrap(), 0);

    assert_eq!(send(&office, &example).await, 204);
    assert_eq!(stored().await.unwrap(), 1);
    assert_eq!(
        ask(&office, STORE, reference).await,
        None,
        "a web shop's result"
    );
}

#[tokio::test]
async fn a_store_reads_only_its_own_results() {
    let office = open(temp_dir()).await;
    assert_eq!(send(&office, &simulated("A", None)).await, 204);

    let Some(CardOutcome::Approved { amount, .. }) = outcome(&office, "A").await else {
        panic!("the approval was not stored");
    };
    assert_eq!(amount, Money::from_minor(200_000, Currency::USD));
    assert_eq!(ask(&office, OTHER, &own("A")).await, None);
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

    let event = |name: &str, code: &str| {
        let mut webhook = simulated(name, None);
        let reference = own(name);
        let text =
            format!("QFQTPCQ8HXSKGK82::SimulatedMerchant:{reference}:200000:USD:{code}:true");
        let key =
            aws_lc_rs::hmac::Key::new(aws_lc_rs::hmac::HMAC_SHA256, &hex::decode(KEY).unwrap());
        let signature = aws_lc_rs::hmac::sign(&key, text.as_bytes());
        let signature = base64::Engine::encode(&base64::prelude::BASE64_STANDARD, signature);

        let event = webhook.pointer_mut(EVENT).unwrap();
        event["eventCode"] = json!(code);
        event["additionalData"]["hmacSignature"] = json!(signature);
        webhook
    };

    // Another kind of event is accepted and ignored.
    assert_eq!(send(&office, &event("C", "REFUND")).await, 204);

    for end in [
        "CANCELLATION",
        "TECHNICAL_CANCEL",
        "EXPIRE",
        "CAPTURE_FAILED",
    ] {
        for code in [end, "AUTHORISATION"] {
            assert_eq!(send(&office, &event(end, code)).await, 204);
        }
        assert!(
            matches!(
                outcome(&office, end).await,
                Some(CardOutcome::Withdrawn { .. })
            ),
            "{end}"
        );
    }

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
