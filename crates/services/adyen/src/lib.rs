//! Adyen's variant of nexo for terminals on a local network: HTTPS, with every message encrypted and signed.
//!
//! This crate contains the transport, the protocol differences, the report and the webhook.
//! The payment logic is in `devices`.
//! Source: Adyen's public Terminal API documentation. See `node/docs/operations/terminals.md`.

mod client;
mod dialect;
mod envelope;
mod provider;
mod report;
mod simulator;
#[cfg(test)]
mod tests;
mod webhook;

pub use client::{AdyenConfig, AdyenTransport};
pub use provider::Adyen;
pub use simulator::{SimulatedAccount, start_simulated_terminal};
pub use webhook::{AdyenWebhook, WebhookKeys};

const REQUEST: &str = "SaleToPOIRequest";
const RESPONSE: &str = "SaleToPOIResponse";
const MESSAGE_BYTES_MAX: usize = 512 * 1024;

fn random_bytes() -> std::io::Result<[u8; 16]> {
    let mut bytes = [0; 16];
    aws_lc_rs::rand::fill(&mut bytes).map_err(std::io::Error::other)?;
    Ok(bytes)
}
