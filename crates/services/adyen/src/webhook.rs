//! Adyen's standard webhooks, of which only those that decide whether a payment is paid matter here.
//!
//! Source: <https://docs.adyen.com/development-resources/webhooks/verify-hmac-signatures/>. The signature does not
//! cover `reason`, which is therefore only displayed.

use std::str::FromStr;

use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use model::{CardOutcome, CardResult};
use money::Money;
use serde::{Deserialize, Serialize};

const AUTHORISATION: &str = "AUTHORISATION";
const KEY_BYTES_MIN: usize = 16;

/// A standard webhook in Adyen's JSON format. Other fields are ignored.
#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct AdyenWebhook {
    live: String,
    notification_items: Vec<AdyenItem>,
}

#[derive(Serialize, Deserialize)]
struct AdyenItem {
    #[serde(rename = "NotificationRequestItem")]
    event: AdyenEvent,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct AdyenEvent {
    additional_data: AdyenSignature,
    amount: Option<AdyenAmount>,
    event_code: String,
    event_date: String,
    merchant_account_code: String,
    merchant_reference: String,
    #[serde(skip_serializing)]
    original_reference: Option<String>,
    psp_reference: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    success: String,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct AdyenSignature {
    hmac_signature: String,
}

#[derive(Serialize, Deserialize)]
struct AdyenAmount {
    currency: String,
    value: i64,
}

impl AdyenEvent {
    fn signed_text(&self) -> String {
        let amount = self.amount.as_ref();
        let value = amount.map(|it| it.value.to_string()).unwrap_or_default();
        let fields: [&str; 8] = [
            &self.psp_reference,
            self.original_reference.as_deref().unwrap_or_default(),
            &self.merchant_account_code,
            &self.merchant_reference,
            &value,
            amount.map_or("", |it| &it.currency),
            &self.event_code,
            &self.success,
        ];
        fields.join(":")
    }

    fn into_result(self) -> Option<CardResult> {
        let outcome = match (self.event_code.as_str(), self.success.as_str()) {
            (AUTHORISATION, "true") => {
                let amount = self.amount?;
                CardOutcome::Approved {
                    psp_reference: self.psp_reference,
                    amount: Money::from_minor(amount.value, amount.currency.parse().ok()?),
                }
            }
            (AUTHORISATION, "false") => CardOutcome::Declined {
                reason: self.reason.unwrap_or_else(|| "Refused".to_owned()),
            },
            ("CANCELLATION" | "TECHNICAL_CANCEL" | "EXPIRE" | "CAPTURE_FAILED", "true") => {
                CardOutcome::Withdrawn {
                    reason: self.event_code,
                }
            }
            _ => return None,
        };
        let reference = self.merchant_reference;
        Some(CardResult { reference, outcome })
    }
}

/// The HMAC keys of a webhook. There are two while a key is being replaced. This type is not `Debug`.
#[derive(Clone)]
pub struct WebhookKeys(Vec<hmac::Key>);

impl FromStr for WebhookKeys {
    type Err = &'static str;

    /// Parses one or more hexadecimal keys, separated by whitespace. The error does not repeat them.
    fn from_str(text: &str) -> Result<WebhookKeys, &'static str> {
        let parse = |word| {
            let bytes = hex::decode(word).ok()?;
            (bytes.len() >= KEY_BYTES_MIN).then(|| hmac::Key::new(hmac::HMAC_SHA256, &bytes))
        };
        let keys: Option<Vec<_>> = text.split_whitespace().map(parse).collect();
        let keys = keys.filter(|keys| !keys.is_empty());
        keys.map(WebhookKeys)
            .ok_or("expected the hexadecimal HMAC key from Adyen's Customer Area")
    }
}

impl WebhookKeys {
    pub fn into_verifier(self) -> cards::WebhookVerifier {
        std::sync::Arc::new(move |body| self.verify(serde_json::from_value(body).ok()?))
    }

    /// Returns the results in a webhook, or `None` unless it has events and all are signed with one of the keys.
    fn verify(&self, webhook: AdyenWebhook) -> Option<Vec<CardResult>> {
        let is_signed = |item: &AdyenItem| {
            let text = item.event.signed_text();
            let signature = STANDARD.decode(&item.event.additional_data.hmac_signature);
            let signature = signature.unwrap_or_default();
            // `verify` compares in constant time.
            (self.0.iter()).any(|key| hmac::verify(key, text.as_bytes(), &signature).is_ok())
        };

        let items = webhook.notification_items;
        if items.is_empty() || !items.iter().all(is_signed) {
            return None;
        }
        Some(
            items
                .into_iter()
                .filter_map(|it| it.event.into_result())
                .collect(),
        )
    }

    /// Returns the webhook that Adyen would send for a simulated payment. `declined` is the reason for a decline.
    pub fn simulate(
        &self,
        reference: &str,
        psp_reference: &str,
        amount: Money,
        declined: Option<&str>,
    ) -> AdyenWebhook {
        let mut event = AdyenEvent {
            amount: Some(AdyenAmount {
                currency: amount.currency().code().to_owned(),
                value: amount.minor(),
            }),
            event_code: AUTHORISATION.to_owned(),
            event_date: "2026-11-27T12:00:00+00:00".to_owned(),
            merchant_account_code: "SimulatedMerchant".to_owned(),
            merchant_reference: reference.to_owned(),
            psp_reference: psp_reference.to_owned(),
            reason: declined.map(str::to_owned),
            success: declined.is_none().to_string(),
            ..AdyenEvent::default()
        };
        let signature = hmac::sign(&self.0[0], event.signed_text().as_bytes());
        event.additional_data.hmac_signature = STANDARD.encode(signature);

        AdyenWebhook {
            live: "false".to_owned(),
            notification_items: vec![AdyenItem { event }],
        }
    }
}
