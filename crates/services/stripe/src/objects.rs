//! The parts of Stripe's objects that a lane reads. Amounts are in minor units.
//!
//! Statuses are strings, because Stripe adds values within one version of its API.

use std::collections::BTreeMap;

use serde::Deserialize;

/// The key in an object's metadata that holds [`model::CardRequest::reference`].
pub(crate) const REFERENCE: &str = "lanemesh_reference";
pub(crate) const REFERENCE_PARAMETER: &str = "metadata[lanemesh_reference]";

#[derive(Deserialize)]
pub(crate) struct List<T> {
    pub data: Vec<T>,
}

#[derive(Deserialize)]
pub(crate) struct Created {
    pub id: String,
}

#[derive(Deserialize)]
pub(crate) struct Location {
    pub id: String,
    pub display_name: String,
}

#[derive(Deserialize)]
pub(crate) struct ReaderState {
    pub status: Option<String>,
    pub action: Option<ReaderAction>,
}

impl ReaderState {
    /// Returns the reader's latest action, if that is for this payment.
    pub fn action_for(self, intent: &str) -> Option<ReaderAction> {
        self.action.filter(|action| {
            let processed = action.process_payment_intent.as_ref();
            processed.is_some_and(|it| it.payment_intent == intent)
        })
    }
}

#[derive(Deserialize)]
pub(crate) struct ReaderAction {
    pub status: String,
    pub failure_code: Option<String>,
    pub failure_message: Option<String>,
    process_payment_intent: Option<ProcessedIntent>,
}

impl ReaderAction {
    pub fn is_in_progress(&self) -> bool {
        self.status == "in_progress"
    }
}

#[derive(Deserialize)]
struct ProcessedIntent {
    payment_intent: String,
}

/// A payment, with its charge expanded.
#[derive(Deserialize)]
pub(crate) struct PaymentIntent {
    pub id: String,
    pub status: String,
    pub created: i64,
    /// After the payment, this includes a tip that was entered on the reader.
    pub amount: i64,
    pub amount_details: Option<AmountDetails>,
    pub latest_charge: Option<Charge>,
    pub metadata: Option<BTreeMap<String, String>>,
}

#[derive(Deserialize)]
pub(crate) struct AmountDetails {
    pub tip: Option<Tip>,
}

#[derive(Deserialize)]
pub(crate) struct Tip {
    pub amount: Option<i64>,
}

#[derive(Deserialize)]
pub(crate) struct Charge {
    pub payment_method_details: Option<PaymentMethodDetails>,
}

#[derive(Deserialize)]
pub(crate) struct PaymentMethodDetails {
    pub card_present: Option<CardDetails>,
}

#[derive(Deserialize)]
pub(crate) struct CardDetails {
    pub brand: Option<String>,
    pub last4: Option<String>,
    pub receipt: Option<EmvReceipt>,
}

/// The chip's data for the receipt. Card networks require the first three fields.
#[derive(Deserialize)]
pub(crate) struct EmvReceipt {
    pub application_preferred_name: Option<String>,
    pub dedicated_file_name: Option<String>,
    pub account_type: Option<String>,
    pub authorization_code: Option<String>,
    pub cardholder_verification_method: Option<String>,
}

#[derive(Deserialize)]
pub(crate) struct Refund {
    pub id: String,
    pub amount: i64,
    pub status: Option<String>,
    pub created: i64,
    pub metadata: Option<BTreeMap<String, String>>,
}
