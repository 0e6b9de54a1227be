//! The register, as its devices see it.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use api::CommandResult;
use async_trait::async_trait;
use ledger::Seq;
use model::{CardResponse, Event, PendingCardRequest, Register, Totals, UnavailablePromotion};
use money::Money;
use promotions::Hint;
use schemars::JsonSchema;
use serde::Serialize;
use tokio::sync::{broadcast, watch};

use crate::{CardTerminal, ReceiptPrinter};

/// The register's current durable state.
#[derive(Clone, Debug, Default)]
pub struct RegisterState {
    pub register: Register,
    /// The totals of the open cart.
    pub totals: Option<Totals>,
    /// Promotions that the customer could get by buying a little more.
    pub hints: Vec<Hint>,
    /// Promotions that would apply to the cart if their limits had not been reached.
    pub used_up: Vec<UnavailablePromotion>,
    /// The cart's total with the newest prices and promotions. This is `None` unless the cart uses an older
    /// price book.
    pub newest_total: Option<Money>,
    pub keys: model::Keys,
    /// The sequence number of the newest journal entry.
    pub seq: Seq,
    /// The reason that the lane has stopped selling, if it has.
    pub stopped: Option<String>,
}

/// An event that has become durable on this lane.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct LaneEvent {
    pub seq: Seq,
    pub event: Event,
}

#[derive(Clone)]
pub struct RegisterLink {
    pub state: watch::Receiver<Arc<RegisterState>>,
    pub events: broadcast::Sender<Arc<LaneEvent>>,
    pub printer: watch::Receiver<Option<Arc<dyn ReceiptPrinter>>>,
    pub terminal: watch::Receiver<Option<Arc<dyn CardTerminal>>>,
    /// Whether card payments should go to the standalone terminal, because the connected one does not respond.
    pub is_terminal_down: Arc<AtomicBool>,
    pub payments: Arc<dyn CardPayments>,
}

/// The register's side of a card payment.
#[async_trait]
pub trait CardPayments: Send + Sync {
    /// Submits the provider's id for the payment with this number. Returns once it is durable.
    async fn submit_card_intent(&self, number: u64, intent: String) -> CommandResult;

    /// Submits the card terminal's response to the request with this number. Returns once the resulting
    /// events are durable.
    async fn submit_card_response(&self, number: u64, answer: CardResponse) -> CommandResult;

    /// Waits until the lane has applied what the store and the other lanes know. If it is cut off, that ends after `limit`.
    async fn catch_up(&self, limit: Duration);

    /// Returns whether the lane has applied every decision that a manager may have made about a deferred request. It
    /// says no at once if it cannot reach a lane that may know of the request.
    async fn knows_decisions(&self, deferred: &PendingCardRequest) -> bool;
}
