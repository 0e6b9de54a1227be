//! Takes a payment on a reader.
//!
//! Invariant: a payment is declined only once its intent is canceled, because a canceled intent can never be charged.
//! What the reader reports decides only when to cancel, and which reason the cashier sees.

use std::time::{Duration, UNIX_EPOCH};

use i18n::{Language, Text, terminal};
use model::{
    CardApproval, CardOperation, CardRequest, CardResponse, CardTransaction, DeclineCause,
};
use money::Money;
use serde::de::IgnoredAny;
use tokio::time::{Instant, sleep};

use crate::api::{ApiError, Refusal};
use crate::objects::{Created, EmvReceipt, PaymentIntent, REFERENCE_PARAMETER, ReaderAction};
use crate::reader::Reader;
use crate::refund::refunded_elsewhere_minor;

const POLL_INTERVAL: Duration = Duration::from_millis(400);
/// A reader that loses its connection never ends its action, so every so many polls also read the intent.
const INTENT_POLL_RATIO: u32 = 5;
/// The time that a customer has to find their card.
const CUSTOMER_TIMEOUT: Duration = Duration::from_secs(150);
/// How long Stripe may be silent before the cashier is told that the outcome is unknown.
const SILENCE_MAX: Duration = Duration::from_secs(4);
/// The time for which Stripe keeps an idempotency key, less a margin for the lanes' clocks.
const KEY_LIFETIME: Duration = Duration::from_secs(22 * 3600);
/// The key in an intent's metadata for [`Payment::refunded_when_found_minor`].
const REFUNDED_BEFORE: &str = "lanemesh_refunded_before";
const WITH_CHARGE: (&str, &str) = ("expand[]", "latest_charge");

pub(crate) struct Payment<'a> {
    pub reader: &'a Reader,
    pub request: &'a CardRequest,
    pub language: Language,
}

impl Payment<'_> {
    /// Returns the id of the request's intent. For 24 hours, every lane gets the same one.
    pub async fn create_intent(&self) -> Result<String, ApiError> {
        let total = self.request.operation.total();
        let reference = &self.request.reference;
        let form = [
            ("amount", &*total.minor().to_string()),
            ("currency", &total.currency().code().to_lowercase()),
            ("payment_method_types[]", "card_present"),
            ("capture_method", "automatic"),
            ("description", reference),
            (REFERENCE_PARAMETER, reference),
        ];

        let key = format!("{reference}-create");
        let intent: Created = self
            .reader
            .api
            .post("payment_intents", Some(&key), &form)
            .await?;
        Ok(intent.id)
    }

    /// Hands the journaled intent to the reader, and waits for the customer.
    pub async fn collect(&self, prompt_for_tip: bool) -> CardResponse {
        let Some(intent) = &self.request.intent else {
            return self.decline(terminal::NEVER_RECEIVED);
        };

        let has_tip = matches!(
            self.request.operation,
            CardOperation::Pay { tip: Some(_), .. }
        );
        let form = [
            ("payment_intent", intent.as_str()),
            (
                "process_config[skip_tipping]",
                if prompt_for_tip && !has_tip {
                    "false"
                } else {
                    "true"
                },
            ),
        ];
        let path = format!("{}/process_payment_intent", self.reader.path());
        let key = format!("{}-process", self.request.reference);

        let decline = match self
            .reader
            .api
            .post_slow::<IgnoredAny>(&path, Some(&key), &form)
            .await
        {
            Ok(_) | Err(ApiError::Indeterminate) => match self.wait_for_customer(intent).await {
                Ok(decline) => decline,
                Err(error) => return error.to_unknown(self.language),
            },
            Err(error) => error.to_decline(self.language),
        };
        self.conclude(intent, decline).await
    }

    /// Ends a payment that the reader may have seen.
    pub async fn recover(&self) -> CardResponse {
        let intent = match &self.request.intent {
            Some(intent) => Ok(intent.clone()),
            None if self.request.inherited.is_some() && self.has_key_expired() => {
                return CardResponse::Unknown {
                    reason: terminal::NO_RESULT.localize(self.language).to_owned(),
                };
            }
            // The lane that made the request may have got further than this lane knows. Another account would issue
            // another intent, so first make sure that this one has the reader.
            None => {
                async {
                    self.reader.state().await?;
                    self.create_intent().await
                }
                .await
            }
        };

        match intent {
            Ok(intent) => {
                match self
                    .conclude(&intent, self.decline(terminal::INTERRUPTED))
                    .await
                {
                    CardResponse::Approved { approval } => {
                        self.less_refunds(&intent, approval).await
                    }
                    other => other,
                }
            }
            // Stripe refuses this intent to every lane, so there is none to charge.
            Err(error) if error.has_code("amount_too_small") => error.to_decline(self.language),
            Err(error) => error.to_unknown(self.language),
        }
    }

    /// Leaves out of an approval what the owner has refunded while no sale counted it.
    async fn less_refunds(&self, intent: &str, mut approval: Box<CardApproval>) -> CardResponse {
        let refunded_minor = match self.refunded_when_found_minor(intent).await {
            Ok(minor) => minor,
            Err(error) => return error.to_unknown(self.language),
        };
        if refunded_minor >= approval.amount.minor() {
            return self.decline(terminal::REFUNDED_ELSEWHERE);
        }

        // A refund comes off the tip before it comes off the goods.
        let refunded = Money::from_minor(refunded_minor, approval.amount.currency());
        approval.amount -= refunded;
        approval.tip = approval
            .tip
            .filter(|tip| *tip > refunded)
            .map(|tip| tip - refunded);
        CardResponse::Approved { approval }
    }

    /// Returns what the owner had refunded when a lane first found the payment. The intent keeps that amount, so that
    /// a lane that returns after a takeover gets the same answer.
    async fn refunded_when_found_minor(&self, intent: &str) -> Result<i64, ApiError> {
        // The owner sees this value in the Dashboard.
        const UNIT: &str = " minor units";

        let metadata = self.read(intent).await?.metadata;
        if let Some(minor) =
            metadata.and_then(|it| it.get(REFUNDED_BEFORE)?.strip_suffix(UNIT)?.parse().ok())
        {
            return Ok(minor);
        }

        let api = &self.reader.api;
        let minor = refunded_elsewhere_minor(api, intent).await?;
        let name = format!("metadata[{REFUNDED_BEFORE}]");
        let form = [(name.as_str(), &*format!("{minor}{UNIT}"))];
        api.post::<IgnoredAny>(&format!("payment_intents/{intent}"), None, &form)
            .await?;
        Ok(minor)
    }

    fn has_key_expired(&self) -> bool {
        let made = UNIX_EPOCH + Duration::from_millis(self.request.at.unix_ms);
        made.elapsed().is_ok_and(|age| age > KEY_LIFETIME)
    }

    /// Waits until there is no reason to wait any longer, and returns the response in case nothing was charged.
    async fn wait_for_customer(&self, intent: &str) -> Result<CardResponse, ApiError> {
        let started = Instant::now();
        let mut heard = started;

        for poll in 1.. {
            match self.poll(intent, poll % INTENT_POLL_RATIO == 0).await {
                Ok(Some(decline)) => return Ok(decline),
                Ok(None) => heard = Instant::now(),
                Err(error) if heard.elapsed() > SILENCE_MAX => return Err(error),
                Err(_) => {}
            }

            if self.reader.is_aborted(self.request) || started.elapsed() > CUSTOMER_TIMEOUT {
                break;
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(self.decline(terminal::CANCELED))
    }

    /// Returns `None` while the reader is working on the payment.
    async fn poll(
        &self,
        intent: &str,
        reads_intent: bool,
    ) -> Result<Option<CardResponse>, ApiError> {
        let action = match self.reader.state().await?.action_for(intent) {
            Some(action) => action,
            None => return Ok(Some(self.decline(terminal::NEVER_RECEIVED))),
        };

        if !action.is_in_progress() {
            let ReaderAction {
                failure_code,
                failure_message,
                ..
            } = action;
            let failure = Refusal {
                code: failure_code.unwrap_or_default(),
                message: failure_message.unwrap_or_default(),
                ..Refusal::default()
            };
            return Ok(Some(ApiError::Refused(failure).to_decline(self.language)));
        }

        let is_over =
            reads_intent && ["succeeded", "canceled"].contains(&&*self.read(intent).await?.status);
        Ok(is_over.then(|| self.decline(terminal::CANCELED)))
    }

    /// Returns the approval if the card was charged. Otherwise, cancels the intent and returns `decline`.
    async fn conclude(&self, intent: &str, decline: CardResponse) -> CardResponse {
        let ended = async {
            let found = self.read(intent).await?;
            if found.status == "succeeded" {
                return Ok(found);
            }
            self.clear_reader(intent).await;

            // Stripe refuses this if the customer was faster, or if another lane has canceled the intent.
            let path = format!("payment_intents/{intent}/cancel");
            match self.reader.api.post(&path, None, &[WITH_CHARGE]).await {
                Err(ApiError::Refused(_)) => self.read(intent).await,
                canceled => canceled,
            }
        };

        match ended.await {
            Ok(ended) if ended.status == "succeeded" => CardResponse::Approved {
                approval: Box::new(self.approval(ended)),
            },
            Ok(ended) if ended.status == "canceled" => decline,
            Ok(_) => CardResponse::Unknown {
                reason: terminal::IN_PROGRESS.localize(self.language).to_owned(),
            },
            Err(error) => error.to_unknown(self.language),
        }
    }

    /// Takes the payment off the reader's screen. If that fails, the next payment replaces it.
    async fn clear_reader(&self, intent: &str) {
        let Ok(state) = self.reader.state().await else {
            return;
        };

        if state
            .action_for(intent)
            .is_some_and(|action| action.is_in_progress())
        {
            let path = format!("{}/cancel_action", self.reader.path());
            drop(self.reader.api.post::<IgnoredAny>(&path, None, &[]).await);
        }
    }

    async fn read(&self, intent: &str) -> Result<PaymentIntent, ApiError> {
        self.reader
            .api
            .get(&format!("payment_intents/{intent}"), &[WITH_CHARGE])
            .await
    }

    fn decline(&self, reason: Text) -> CardResponse {
        CardResponse::Declined {
            reason: reason.localize(self.language).to_owned(),
            cause: DeclineCause::Other,
        }
    }

    fn approval(&self, intent: PaymentIntent) -> CardApproval {
        let money = |minor| Money::from_minor(minor, self.request.operation.amount().currency());
        let transaction = CardTransaction {
            id: intent.id,
            time: intent.created.to_string(),
        };

        let mut approval = CardApproval::new(money(intent.amount), transaction);
        let tip = intent
            .amount_details
            .and_then(|details| details.tip?.amount);
        approval.tip = tip.filter(|minor| *minor > 0).map(money);

        let card = intent
            .latest_charge
            .and_then(|charge| charge.payment_method_details?.card_present);
        if let Some(card) = card {
            approval.brand = card.brand.map(|brand| brand.to_uppercase());
            approval.last_four = card.last4;

            if let Some(receipt) = card.receipt {
                approval.customer_slip = self.slip(&receipt);
                approval.approval_code = receipt.authorization_code;
            }
        }
        approval
    }

    /// Returns the rows that card networks require on the receipt for a chip card.
    fn slip(&self, receipt: &EmvReceipt) -> Vec<String> {
        let rows = [
            (
                terminal::SLIP_APPLICATION.localize(self.language),
                &receipt.application_preferred_name,
            ),
            ("AID", &receipt.dedicated_file_name),
            (
                terminal::SLIP_ACCOUNT.localize(self.language),
                &receipt.account_type,
            ),
            ("CVM", &receipt.cardholder_verification_method),
        ];
        let rows = rows
            .into_iter()
            .filter_map(|(label, value)| Some(format!("{label}: {}", value.as_ref()?)));
        rows.collect()
    }
}
