//! A connected card terminal, as the lane sees it.

use futures::future::{BoxFuture, ready};
use i18n::Language;
use model::{CardRequest, CardResponse};

/// The store's preferences for its terminals.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TerminalPreferences {
    /// The language of the terminal's messages to staff.
    pub language: Language,
    /// Whether the terminal prompts the customer for a tip if the request does not include one.
    pub prompt_for_tip: bool,
}

/// Whether a request may already have reached the terminal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeliveryState {
    NotSent,
    MaybeSent,
    /// It may have been sent, and it pays back money that a sale already counts as returned. It is sent if it has never
    /// arrived, and an outage never declines it. The customer has left.
    Owed,
    /// It may have been sent, and must not be sent now. With `MaybeSent`, a full reversal would be.
    OnHold,
}

/// A lane's card terminal.
pub trait CardTerminal: Send + Sync {
    /// Returns the terminal's name as recorded in the journal.
    fn name(&self) -> &str;

    /// Returns the address at which another lane can reach this terminal on this lane's behalf. See
    /// [`CardRequest::route`].
    fn route(&self) -> String;

    /// Checks that the terminal responds and can reach its acquirer, without a charge. The error is localized.
    fn check(&self, _now_ms: u64, _language: Language) -> BoxFuture<'static, Result<(), String>> {
        Box::pin(ready(Ok(())))
    }

    /// Returns whether the terminal responds. Unlike [`CardTerminal::check`], it accepts one that takes cards offline.
    fn is_reachable(&self, _now_ms: u64) -> BoxFuture<'static, bool> {
        Box::pin(ready(true))
    }

    /// Asks the provider for an id for a new request, if it issues one before the terminal sees the request. The lane
    /// journals it, and passes it on as [`CardRequest::intent`]. This moves no money, and an error ends the request.
    fn create_intent(
        &self,
        _request: &CardRequest,
        _language: Language,
    ) -> BoxFuture<'static, Result<Option<String>, CardResponse>> {
        Box::pin(ready(Ok(None)))
    }

    /// Sends a request to the terminal. If the terminal may already have received the request, this only
    /// queries the outcome, unless the request is [owed](DeliveryState::Owed).
    fn send_request(
        &self,
        request: &CardRequest,
        delivery: DeliveryState,
        style: TerminalPreferences,
    ) -> BoxFuture<'static, CardResponse>;

    /// Returns the prompt that the terminal currently wants to show to the cashier.
    fn prompt(&self) -> Option<String> {
        None
    }

    /// Shows rows of text to the customer and returns whether that succeeded. Completes without a noticeable
    /// delay.
    fn show_text(&self, rows: Vec<String>) -> BoxFuture<'static, bool>;

    /// Asks the terminal to abort a request, if it is not too late. Returns immediately. The outcome arrives
    /// as the response to the original request.
    fn abort_request(&self, request: &CardRequest);
}
