//! Tests the reader against the simulated account.

mod faults;
mod schema;

use std::assert_matches;
use std::sync::Arc;

use cards::{
    CardProvider, CardTerminal, DeliveryState, TerminalPreferences, TerminalSite, TerminalValues,
};
use i18n::Language;
use model::{
    CardApproval, CardOperation, CardRequest, CardResponse, DeclineCause, LaneId, LocalTime,
};
use money::{Currency, Money};
use stripe::Stripe;
use stripe::simulator::{Cardholder, Simulator};
use testkit::journals::card_request;

const SITE: TerminalSite = TerminalSite {
    lane: LaneId([1; 16]),
    lane_number: 1,
    release: "1",
};
const CODE: &str = "sepia-cerulean-aqua";

fn usd(minor: i64) -> Money {
    Money::from_minor(minor, Currency::USD)
}

async fn pair(key: &str, code: &str, location: &str) -> Result<Arc<dyn CardTerminal>, String> {
    let mut values = TerminalValues::default();
    for (id, text) in [
        ("api_key", key),
        ("pairing_code", code),
        ("location", location),
    ] {
        values.set(id, text);
    }

    let values = Stripe
        .pair(values, "Register 1".to_owned(), Language::English)
        .await?;
    assert!(!values.contains_key("pairing_code") && !format!("{values:?}").contains(key));
    Stripe
        .connect(&values, &SITE)
        .map_err(|text| text.localize(Language::English).to_owned())
}

async fn open() -> (Simulator, Arc<dyn CardTerminal>) {
    let account = Simulator::start(0).unwrap();
    let reader = pair(&account.key(), CODE, "").await.unwrap();
    (account, reader)
}

fn request_at(reader: &dyn CardTerminal, number: u64, operation: CardOperation) -> CardRequest {
    CardRequest {
        route: Some(reader.route()),
        ..card_request(number, operation)
    }
}

fn payment() -> CardOperation {
    CardOperation::Pay {
        amount: usd(1099),
        tip: None,
    }
}

/// Sends a new request as a lane does.
async fn send(
    reader: &dyn CardTerminal,
    request: &mut CardRequest,
    style: TerminalPreferences,
) -> CardResponse {
    match reader.create_intent(request, style.language).await {
        Ok(intent) => request.intent = intent,
        Err(response) => return response,
    }
    reader
        .send_request(request, DeliveryState::NotSent, style)
        .await
}

async fn pay(reader: &dyn CardTerminal, number: u64, prompt_for_tip: bool) -> CardResponse {
    let style = TerminalPreferences {
        prompt_for_tip,
        ..TerminalPreferences::default()
    };
    send(reader, &mut request_at(reader, number, payment()), style).await
}

fn approval(response: CardResponse) -> CardApproval {
    match response {
        CardResponse::Approved { approval } => approval.sanitized(),
        other => panic!("{other:?}"),
    }
}

async fn check(account: &Simulator) {
    let mut steps = 0;
    let mut count = |_: &str| steps += 1;
    stripe::check_account(
        &account.key(),
        "",
        Currency::EUR,
        LocalTime::utc(1),
        &mut count,
    )
    .await
    .unwrap();
    assert_eq!(steps, 7);
}

#[tokio::test]
async fn an_approval_has_its_tip_and_the_fields_that_a_receipt_needs() {
    let (account, reader) = open().await;
    account.set_cardholder(Cardholder {
        tip_minor: 150,
        ..Cardholder::default()
    });

    let tipped = approval(pay(&*reader, 1, true).await);
    assert_eq!((tipped.amount, tipped.tip), (usd(1249), Some(usd(150))));
    assert_eq!(
        tipped.customer_slip,
        [
            "Application: Visa Credit",
            "AID: A0000000031010",
            "Account type: credit",
            "CVM: online_pin"
        ]
    );
    assert_eq!(
        (tipped.brand.unwrap(), tipped.last_four.unwrap()),
        ("VISA".to_owned(), "4242".to_owned())
    );

    let plain = approval(pay(&*reader, 2, false).await);
    assert_eq!((plain.amount, plain.tip), (usd(1099), None));
}

#[tokio::test]
async fn a_reader_that_is_off_sends_the_payment_elsewhere() {
    let (account, reader) = open().await;
    account.set_readers_offline(true);

    let response = pay(&*reader, 1, false).await;
    assert!(
        matches!(
            response,
            CardResponse::Declined {
                cause: DeclineCause::Unreachable,
                ..
            }
        ),
        "{response:?}"
    );
    assert!(!reader.is_reachable(0).await);

    account.set_readers_offline(false);
    assert!(reader.is_reachable(0).await);
    assert_eq!(account.movements(), []);
}

#[tokio::test]
async fn pairing_says_what_is_wrong() {
    let account = Simulator::start(0).unwrap();
    let key = account.key();

    for (key, code, location, words) in [
        ("sk_live_123", CODE, "", "Enter a restricted key"),
        ("rk_live_1\r\n2", CODE, "", "Enter a restricted key"),
        (&key, "", "", "Enter the pairing code"),
        (&key, "sepia", "", "Have it show a new code"),
        (&key, CODE, "Bath", "such as: Simulated store"),
        ("rk_test_simulated_1", CODE, "", "Stripe cannot be reached"),
    ] {
        let error = pair(key, code, location).await.err().unwrap();
        assert!(error.contains(words), "{error}");
    }
    assert!(pair(&key, CODE, "simulated STORE").await.is_ok());
}

#[tokio::test]
async fn another_providers_request_is_never_declined_on_a_guess() {
    let (_account, reader) = open().await;
    let request = CardRequest {
        route: Some("1-a/POI-1@10.0.0.2:8443".to_owned()),
        ..card_request(1, payment())
    };

    let response = reader.send_request(
        &request,
        DeliveryState::MaybeSent,
        TerminalPreferences::default(),
    );
    assert_matches!(response.await, CardResponse::Unknown { .. });
}

#[tokio::test]
async fn the_simulated_account_passes_the_check_of_a_real_one() {
    let account = Simulator::start(0).unwrap();
    check(&account).await;

    let refused = stripe::check_account(
        "rk_live_1",
        "",
        Currency::USD,
        LocalTime::utc(1),
        &mut |_| (),
    )
    .await;
    assert!(refused.unwrap_err().contains("test account"));
}

#[test]
#[ignore = "needs Stripe's SDK; run with --include-ignored"]
fn the_official_sdk_drives_the_simulated_reader() {
    let account = Simulator::start(0).unwrap();
    let Some(intent) = testkit::judges::run("drive-stripe.py", account.key()) else {
        return;
    };

    let movements = account.movements();
    assert_eq!(
        Vec::from_iter(movements.iter().map(|it| it.amount)),
        [usd(1350), usd(-500)]
    );
    assert!(movements.iter().all(|it| intent == it.intent));
}
