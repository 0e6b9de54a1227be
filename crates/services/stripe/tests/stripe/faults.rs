//! Breaks the connection at every step of every operation, and compares the answer with the money that moved.

use std::assert_matches;
use std::time::Duration;

use futures::future::join_all;
use stripe::simulator::{ApiRequest, Delivery};
use testkit::journals::card_refund;

use super::*;

/// More requests than any operation makes.
const STEPS: usize = 8;

#[derive(Clone, Copy, Debug)]
enum Operation {
    Pay,
    Decline,
    /// The customer presents their card after the connection has broken.
    PayLate,
    Refund,
    Reverse,
}

/// Who asks for the outcome afterward.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Asker {
    SameLane,
    /// A lane that has taken the sale over, and never received the intent.
    OtherLane,
    /// The same lane, after a supervisor has deferred a refund.
    Deferred,
}

/// Loses the message at `step`, and the next `more` requests.
async fn check_case(operation: Operation, step: usize, lost: Delivery, more: usize, asker: Asker) {
    let case = format!("{operation:?}, {lost:?} at {step} and {more} more, {asker:?}");
    let (account, reader) = open().await;
    let other = pair(&account.key(), CODE, "").await.unwrap();
    let style = TerminalPreferences::default();

    let paid = approval(pay(&*reader, 1, false).await);
    let delay = Duration::from_millis(if matches!(operation, Operation::PayLate) {
        500
    } else {
        0
    });
    account.set_cardholder(Cardholder {
        delay,
        is_declined: matches!(operation, Operation::Decline),
        tip_minor: 0,
    });
    let (operation, minor) = match operation {
        Operation::Pay | Operation::Decline | Operation::PayLate => (payment(), 1099),
        Operation::Refund => (card_refund(300, &paid.transaction), -300),
        Operation::Reverse => (
            CardOperation::Reverse {
                amount: paid.amount,
                original: paid.transaction,
                tender: None,
                source: None,
            },
            -1099,
        ),
    };

    let network = || {
        let mut seen = 0;
        move |_: &ApiRequest| {
            seen += 1;
            match (seen - 1_usize).checked_sub(step) {
                Some(0) => lost,
                Some(later) if later <= more => Delivery::RequestLost,
                _ => Delivery::Complete,
            }
        }
    };
    account.set_network(network());
    let mut request = request_at(&*reader, 2, operation);
    let mut response = send(&*reader, &mut request, style).await;

    account.set_network(|_| Delivery::Complete);
    if asker == Asker::OtherLane {
        let inherited = CardRequest {
            intent: None,
            ..request.clone()
        };
        let first = std::mem::replace(
            &mut response,
            other
                .send_request(&inherited, DeliveryState::MaybeSent, style)
                .await,
        );
        let is_approved =
            |response: &CardResponse| matches!(response, CardResponse::Approved { .. });
        assert!(
            matches!(first, CardResponse::Unknown { .. })
                || is_approved(&first) == is_approved(&response),
            "{case}"
        );
    } else if asker == Asker::Deferred {
        if matches!(response, CardResponse::Unknown { .. }) {
            // Asking about it moves no money.
            let before = account.movements().len();
            reader
                .send_request(&request, DeliveryState::OnHold, style)
                .await;
            assert_eq!(account.movements().len(), before, "{case}");

            // The first attempt to complete it fails in the same way.
            account.set_network(network());
            reader
                .send_request(&request, DeliveryState::Owed, style)
                .await;

            account.set_network(|_| Delivery::Complete);
            response = reader
                .send_request(&request, DeliveryState::Owed, style)
                .await;
            assert!(matches!(response, CardResponse::Approved { .. }), "{case}");
        }
    } else if matches!(response, CardResponse::Unknown { .. }) {
        response = reader
            .send_request(&request, DeliveryState::MaybeSent, style)
            .await;
    }

    // A lane that was frozen wakes up and carries on, and a slow customer presents their card.
    if asker == Asker::OtherLane {
        send(&*reader, &mut request, style).await;
    }
    tokio::time::sleep(delay).await;

    let moved = Vec::from_iter(account.movements()[1..].iter().map(|it| it.amount.minor()));
    match response {
        CardResponse::Approved { .. } => assert_eq!(moved, [minor], "{case}"),
        CardResponse::Declined { .. } => assert_eq!(moved, [0; 0], "{case}"),
        CardResponse::Unknown { reason } => panic!("{case}: {reason}"),
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow; run with --include-ignored"]
async fn an_answer_always_agrees_with_the_money_that_moved() {
    for operation in [
        Operation::Pay,
        Operation::Decline,
        Operation::PayLate,
        Operation::Refund,
        Operation::Reverse,
    ] {
        let mut cases = Vec::new();
        for step in 0..STEPS {
            for lost in [Delivery::RequestLost, Delivery::ResponseLost] {
                for more in [0, 1, usize::MAX] {
                    cases.extend(
                        [Asker::SameLane, Asker::OtherLane]
                            .map(|asker| check_case(operation, step, lost, more, asker)),
                    );
                    if matches!(operation, Operation::Refund | Operation::Reverse) {
                        cases.push(check_case(operation, step, lost, more, Asker::Deferred));
                    }
                }
            }
        }
        join_all(cases).await;
    }
}

async fn refund_in_dashboard(account: &Simulator, paid: &CardApproval, minor: i64) {
    let client = reqwest::Client::builder().no_proxy().tls_certs_only([]);
    let request = client
        .build()
        .unwrap()
        .post(format!("http://{}/v1/refunds", account.address()))
        .bearer_auth(account.key())
        .header("content-type", "application/x-www-form-urlencoded")
        .body(format!(
            "payment_intent={}&amount={minor}",
            paid.transaction.id
        ));
    request.send().await.unwrap().error_for_status().unwrap();
}

#[tokio::test]
async fn a_payment_in_doubt_counts_only_what_the_dashboard_has_not_refunded() {
    for (refunded, left) in [(0, Some(usd(1099))), (99, Some(usd(1000))), (1099, None)] {
        let (account, reader) = open().await;
        let style = TerminalPreferences::default();
        let mut request = request_at(&*reader, 1, payment());
        let paid = approval(send(&*reader, &mut request, style).await);
        if refunded > 0 {
            refund_in_dashboard(&account, &paid, refunded).await;
        }

        let count = async || match reader
            .send_request(&request, DeliveryState::MaybeSent, style)
            .await
        {
            CardResponse::Approved { approval } => Some(approval.amount),
            CardResponse::Declined { .. } => None,
            CardResponse::Unknown { reason } => panic!("{reason}"),
        };
        assert_eq!(count().await, left);

        // A sale now counts the payment, so a later refund must not change what the other lane hears.
        if left.is_some() {
            refund_in_dashboard(&account, &paid, 500).await;
        }
        assert_eq!(count().await, left);
    }
}

#[tokio::test]
async fn a_refund_in_doubt_is_not_added_to_one_from_the_dashboard() {
    let (account, reader) = open().await;
    let paid = approval(pay(&*reader, 1, false).await);
    refund_in_dashboard(&account, &paid, 300).await;

    let request = request_at(&*reader, 2, card_refund(300, &paid.transaction));
    let style = TerminalPreferences::default();
    let response = reader
        .send_request(&request, DeliveryState::MaybeSent, style)
        .await;
    assert_matches!(response, CardResponse::Unknown { .. });

    for deferred in [DeliveryState::OnHold, DeliveryState::Owed] {
        let response = reader.send_request(&request, deferred, style).await;
        assert_matches!(response, CardResponse::Declined { .. });
    }
    assert_eq!(account.movements().len(), 2);
}
