//! Checks the integration against a Stripe test account, with the simulated reader that Stripe provides there.

use std::time::Duration;

use cards::{CardTerminal, DeliveryState, TerminalPreferences};
use i18n::Language;
use model::{
    CardApproval, CardOperation, CardRequest, CardResponse, CartId, DeclineCause, LaneId, LocalTime,
};
use money::{Currency, Money};
use serde::de::IgnoredAny;

use crate::api::Api;
use crate::objects::{List, Refund};
use crate::provider::register;
use crate::reader::Reader;
use crate::simulator::{APPROVED_CARD, DECLINED_CARD, HELPER_CODE};

const LANGUAGE: Language = Language::English;
const POLL_INTERVAL: Duration = Duration::from_millis(300);

/// Pairs a simulated reader, tries every kind of request on it, and removes it. `location` may be empty if the account has
/// only one. `passed` is told of each step.
///
/// # Errors
///
/// Fails at the first step that does not behave as a lane relies on, and for a key that is not a test key.
pub async fn check_account(
    key: &str,
    location: &str,
    currency: Currency,
    now: LocalTime,
    passed: &mut (dyn FnMut(&str) + Send),
) -> Result<(), String> {
    if !key.contains("_test_") {
        return Err(
            "this needs a key of a test account, which starts with rk_test_ or sk_test_".to_owned(),
        );
    }

    let api = Api::new(key).map_err(|text| text.localize(LANGUAGE))?;
    let id = register(&api, HELPER_CODE, location, "Lanemesh check", LANGUAGE).await?;
    passed("A simulated reader is paired.");

    let reader = Reader::new(api, &id, "check");
    let mut check = Check {
        reader: &reader,
        currency,
        now,
        number: 0,
    };
    let checked = check.run(passed).await;

    let removed = reader.api.delete(&reader.path()).await;
    checked?;
    removed.map(drop).map_err(|error| error.localize(LANGUAGE))
}

struct Check<'a> {
    reader: &'a Reader,
    currency: Currency,
    now: LocalTime,
    number: u64,
}

impl Check<'_> {
    async fn run(&mut self, passed: &mut (dyn FnMut(&str) + Send)) -> Result<(), String> {
        let (request, response) = self.pay(Some(APPROVED_CARD)).await?;
        let paid = approved("a payment", response.clone())?;
        let has_details = paid.last_four.is_some() && !paid.customer_slip.is_empty();
        require(
            paid.amount == request.operation.total() && has_details,
            "an approval",
            &response,
        )?;
        passed("A payment with a tip is approved, with the card's details for the receipt.");

        let unjournaled = CardRequest {
            intent: None,
            ..request.clone()
        };
        for request in [request, unjournaled] {
            let found = self.send(&request, DeliveryState::MaybeSent).await;
            require(found == response, "a lost approval", &found)?;
        }
        passed("A lost approval is found again.");

        let (_, response) = self.pay(Some(DECLINED_CARD)).await?;
        require(
            matches!(
                response,
                CardResponse::Declined {
                    cause: DeclineCause::Issuer,
                    ..
                }
            ),
            "a decline",
            &response,
        )?;
        passed("A declined card is reported as declined.");

        let (_, response) = self.pay(None).await?;
        require(
            matches!(response, CardResponse::Declined { .. }),
            "a cancellation",
            &response,
        )?;
        passed("A payment can be canceled.");

        self.refund(&paid).await?;
        passed("A refund is paid once, and one that was given up cannot arrive later.");

        let paid = approved("a payment", self.pay(Some(APPROVED_CARD)).await?.1)?;
        for _ in 0..2 {
            let original = paid.transaction.clone();
            let request = self.request(CardOperation::Reverse {
                amount: paid.amount,
                original,
                tender: None,
                source: None,
            });
            approved(
                "a reversal",
                self.send(&request, DeliveryState::NotSent).await,
            )?;
        }
        self.require_one_refund(&paid).await?;
        passed("A payment is reversed once, even if two registers ask.");
        Ok(())
    }

    async fn refund(&mut self, paid: &CardApproval) -> Result<(), String> {
        let operation = CardOperation::Refund {
            amount: self.dollars(3),
            tip: None,
            source: None,
            tender: None,
            original: paid.transaction.clone(),
            charged_at: None,
            last_four: None,
        };

        let request = self.request(operation.clone());
        for delivery in [DeliveryState::NotSent, DeliveryState::MaybeSent] {
            approved("a refund", self.send(&request, delivery).await)?;
        }

        let overtaken = self.request(operation);
        for delivery in [DeliveryState::MaybeSent, DeliveryState::NotSent] {
            let response = self.send(&overtaken, delivery).await;
            require(
                matches!(response, CardResponse::Declined { .. }),
                "a refund that was given up",
                &response,
            )?;
        }
        self.require_one_refund(paid).await
    }

    async fn require_one_refund(&self, paid: &CardApproval) -> Result<(), String> {
        let query = [("payment_intent", paid.transaction.id.as_str())];
        let refunds = self.reader.api.get::<List<Refund>>("refunds", &query).await;

        match refunds
            .map_err(|error| error.localize(LANGUAGE))?
            .data
            .len()
        {
            1 => Ok(()),
            count => Err(format!(
                "{} has {count} refunds instead of one",
                paid.transaction.id
            )),
        }
    }

    /// Starts a payment, and presents the card with this number. Without one, cancels the payment.
    async fn pay(&mut self, card: Option<&str>) -> Result<(CardRequest, CardResponse), String> {
        let mut request = self.request(CardOperation::Pay {
            amount: self.dollars(10),
            tip: Some(self.dollars(2)),
        });
        let created = self.reader.create_intent(&request, LANGUAGE).await;
        request.intent = created.map_err(|response| unexpected("a new payment", &response))?;

        let response = tokio::select! {
            response = self.send(&request, DeliveryState::NotSent) => response,
            error = self.act_as_customer(&request, card) => return Err(error),
        };
        Ok((request, response))
    }

    /// Completes only if it fails.
    async fn act_as_customer(&self, request: &CardRequest, card: Option<&str>) -> String {
        let act = async {
            let intent = request.intent.as_deref().unwrap_or_default();
            while self.reader.state().await?.action_for(intent).is_none() {
                tokio::time::sleep(POLL_INTERVAL).await;
            }

            let Some(card) = card else {
                self.reader.abort_request(request);
                return Ok(IgnoredAny);
            };
            let path = format!("test_helpers/{}/present_payment_method", self.reader.path());
            self.reader
                .api
                .post_slow(
                    &path,
                    None,
                    &[("type", "card_present"), ("card_present[number]", card)],
                )
                .await
        };

        match act.await {
            Ok(_) => std::future::pending().await,
            Err(error) => error.localize(LANGUAGE),
        }
    }

    async fn send(&self, request: &CardRequest, delivery: DeliveryState) -> CardResponse {
        self.reader
            .send_request(request, delivery, TerminalPreferences::default())
            .await
    }

    fn dollars(&self, dollars: i64) -> Money {
        Money::from_minor(self.currency.approx_minor_for_usd(dollars), self.currency)
    }

    fn request(&mut self, operation: CardOperation) -> CardRequest {
        self.number += 1;
        CardRequest {
            number: self.number,
            reference: format!("Check-T{:x}-N{}", self.now.unix_ms, self.number),
            cart: CartId {
                lane: LaneId([0; 16]),
                number: self.number,
            },
            terminal: self.reader.name().to_owned(),
            route: None,
            inherited: None,
            intent: None,
            operation,
            by: model::SYSTEM_EMPLOYEE_ID.into(),
            at: self.now,
        }
    }
}

fn approved(step: &str, response: CardResponse) -> Result<CardApproval, String> {
    match response {
        CardResponse::Approved { approval } => Ok(*approval),
        other => Err(unexpected(step, &other)),
    }
}

fn require(is_right: bool, step: &str, response: &CardResponse) -> Result<(), String> {
    if is_right {
        Ok(())
    } else {
        Err(unexpected(step, response))
    }
}

fn unexpected(step: &str, response: &CardResponse) -> String {
    match response {
        CardResponse::Approved { approval } => {
            format!("{step} had an unexpected result: {approval:?}")
        }
        CardResponse::Declined { reason, .. } => format!("{step} failed: {reason}"),
        CardResponse::Unknown { reason } => format!("{step} had no result: {reason}"),
    }
}
