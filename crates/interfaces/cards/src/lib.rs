//! The interface between Lanemesh and a card provider.
//!
//! A provider is a crate that implements [`CardProvider`] for its setup and its results, and [`CardTerminal`] for its
//! payments. It is listed once, in `card_providers::ALL`. This crate performs no I/O.

mod provider;
mod setup;
mod terminal;

pub use provider::{CardProvider, ResultReport, ResultWebhook, WebhookVerifier};
pub use setup::{FieldKind, FormField, ProviderForm, SetupField, TerminalSite, TerminalValues};
pub use terminal::{CardTerminal, DeliveryState, TerminalPreferences};
