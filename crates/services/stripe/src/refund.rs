//! Refunds a payment by its intent, which needs neither the reader nor the card. A reversal is a full refund.
//!
//! Invariant: a refund whose response was lost is declined only once it can no longer arrive. Stripe lets an idempotency
//! key serve one request, so the lane uses up the refund's key on a harmless one before it looks for the refund.

use cards::DeliveryState;
use i18n::{Language, Text, terminal};
use model::{CardApproval, CardRequest, CardResponse, CardTransaction, DeclineCause};
use money::Money;
use serde::de::IgnoredAny;

use crate::api::{Api, ApiError};
use crate::objects::{List, REFERENCE, REFERENCE_PARAMETER, Refund};
use crate::reader::is_id;

pub(crate) struct Refunding<'a> {
    pub api: &'a Api,
    pub request: &'a CardRequest,
    /// The id of the payment to refund.
    pub intent: String,
    pub amount: Money,
    pub language: Language,
}

async fn list(api: &Api, intent: &str) -> Result<Vec<Refund>, ApiError> {
    let query = [("payment_intent", intent), ("limit", "100")];
    let refunds: List<Refund> = api.get("refunds", &query).await?;
    Ok(refunds.data)
}

/// Returns how much of a payment has been refunded without a lane, such as in the Dashboard.
pub(crate) async fn refunded_elsewhere_minor(api: &Api, intent: &str) -> Result<i64, ApiError> {
    let mut refunds = list(api, intent).await?;
    refunds.retain(|refund| {
        let has_failed = matches!(refund.status.as_deref(), Some("failed" | "canceled"));
        reference_of(refund).is_none() && !has_failed
    });
    Ok(refunds
        .iter()
        .map(|refund| refund.amount)
        .fold(0, i64::saturating_add))
}

/// Returns the merchant reference of a refund that a lane has made.
fn reference_of(refund: &Refund) -> Option<&String> {
    refund.metadata.as_ref()?.get(REFERENCE)
}

impl Refunding<'_> {
    pub async fn execute(&self, delivery: DeliveryState) -> CardResponse {
        if !is_id(&self.intent, "pi_") {
            return self.decline(terminal::OTHER_PROVIDER);
        }

        let outcome = match delivery {
            DeliveryState::NotSent => self.send_new().await,
            DeliveryState::MaybeSent if self.is_reversal() => self.repeat_reversal().await,
            DeliveryState::MaybeSent => self.recover().await,
            DeliveryState::OnHold => self.query().await,
            DeliveryState::Owed => self.complete().await,
        };
        outcome.unwrap_or_else(|error| error.to_unknown(self.language))
    }

    fn is_reversal(&self) -> bool {
        self.request.operation.reversed().is_some()
    }

    fn key(&self) -> String {
        format!("{}-refund", self.request.reference)
    }

    async fn send_new(&self) -> Result<CardResponse, ApiError> {
        // In an outage, this fails before there is any doubt.
        match self.find().await {
            Ok(Some(response)) => return Ok(response),
            Ok(None) => {}
            Err(error) if self.request.operation.is_unattended() => return Err(error),
            Err(error) => return Ok(error.to_decline(self.language)),
        }

        match self.send(&self.key()).await {
            Err(ApiError::Unauthorized) => Ok(ApiError::Unauthorized.to_decline(self.language)),
            Err(_) if !self.is_reversal() => self.recover().await,
            sent => sent,
        }
    }

    async fn send(&self, key: &str) -> Result<CardResponse, ApiError> {
        let form = [
            ("payment_intent", self.intent.as_str()),
            ("amount", &self.amount.minor().to_string()),
            (REFERENCE_PARAMETER, &self.request.reference),
        ];

        match self.api.post_slow("refunds", Some(key), &form).await {
            Ok(refund) => Ok(self.outcome(refund)),
            // Two lanes may reverse one charge after a takeover. Either way, the customer has their money back.
            Err(error) if self.is_reversal() && error.has_code("charge_already_refunded") => {
                Ok(self.approve(CardTransaction {
                    id: self.intent.clone(),
                    time: String::new(),
                }))
            }
            Err(error @ ApiError::Refused(_)) => Ok(error.to_decline(self.language)),
            Err(error) => Err(error),
        }
    }

    async fn repeat_reversal(&self) -> Result<CardResponse, ApiError> {
        match self.find().await? {
            Some(response) => Ok(response),
            None => self.send(&self.key()).await,
        }
    }

    async fn recover(&self) -> Result<CardResponse, ApiError> {
        if let Some(response) = self.close_and_find().await? {
            return Ok(response);
        }

        // After a decline, the cashier would repeat a refund that the owner may have made in the Dashboard. A refund
        // that stays in doubt can only be deferred, which leaves the decision to a manager.
        if refunded_elsewhere_minor(self.api, &self.intent).await? > 0 {
            let reason = terminal::REFUNDED_ELSEWHERE
                .localize(self.language)
                .to_owned();
            return Ok(CardResponse::Unknown { reason });
        }

        Ok(self.decline(terminal::REFUND_NEVER_RECEIVED))
    }

    async fn query(&self) -> Result<CardResponse, ApiError> {
        let found = self.close_and_find().await?;
        Ok(found.unwrap_or_else(|| self.decline(terminal::REFUND_NEVER_RECEIVED)))
    }

    /// Makes the refund unless it exists. The second key is never used up, so this can be repeated.
    async fn complete(&self) -> Result<CardResponse, ApiError> {
        if let Some(response) = self.close_and_find().await? {
            return Ok(response);
        }

        // The owner may have made this refund in the Dashboard.
        if refunded_elsewhere_minor(self.api, &self.intent).await? > 0 {
            return Ok(self.decline(terminal::REFUNDED_ELSEWHERE));
        }

        self.send(&format!("{}-owed", self.key())).await
    }

    /// Uses up the refund's first key, and then looks for the refund.
    async fn close_and_find(&self) -> Result<Option<CardResponse>, ApiError> {
        let path = format!("payment_intents/{}", self.intent);
        let form = [(
            "metadata[lanemesh_checked]",
            self.request.reference.as_str(),
        )];
        match self
            .api
            .post::<IgnoredAny>(&path, Some(&self.key()), &form)
            .await
        {
            Ok(_) => {}
            // The refund has used the key, and is complete.
            Err(ApiError::Refused(refusal)) if refusal.kind == "idempotency_error" => {}
            Err(error) => return Err(error),
        }

        self.find().await
    }

    /// Looks for this request among the payment's refunds. Unlike the idempotency key, they do not expire.
    async fn find(&self) -> Result<Option<CardResponse>, ApiError> {
        let mut refunds = list(self.api, &self.intent).await?.into_iter();
        let own = refunds.find(|refund| reference_of(refund) == Some(&self.request.reference));
        Ok(own.map(|refund| self.outcome(refund)))
    }

    fn outcome(&self, refund: Refund) -> CardResponse {
        match refund.status.as_deref() {
            // A refund is pending while the store's balance at Stripe is too low for it.
            Some("succeeded" | "pending") => self.approve(CardTransaction {
                id: refund.id,
                time: refund.created.to_string(),
            }),
            Some("failed" | "canceled") => self.decline(terminal::DECLINED),
            _ => CardResponse::Unknown {
                reason: terminal::IN_PROGRESS.localize(self.language).to_owned(),
            },
        }
    }

    fn approve(&self, transaction: CardTransaction) -> CardResponse {
        CardResponse::Approved {
            approval: Box::new(CardApproval::new(self.amount, transaction)),
        }
    }

    fn decline(&self, reason: Text) -> CardResponse {
        CardResponse::Declined {
            reason: reason.localize(self.language).to_owned(),
            cause: DeclineCause::Other,
        }
    }
}
