//! Stripe Terminal, server-driven: the lane talks only to Stripe's API, which controls the reader.
//!
//! Without the internet, it takes no cards. Source: <https://docs.stripe.com/terminal> and Stripe's OpenAPI document.
//! See `node/docs/operations/terminals.md`.

mod api;
mod check;
mod objects;
mod payment;
mod provider;
mod reader;
mod refund;
pub mod simulator;

pub use check::check_account;
pub use provider::Stripe;
