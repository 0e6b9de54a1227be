//! nexo as Adyen's terminals speak it on a local network: HTTPS, with every message encrypted and signed.
//!
//! Only the transport and the dialect are here; payments are in `devices`. Source: Adyen's public documentation
//! of its Terminal API. See `crates/devices/TERMINALS.md`.

mod client;
mod dialect;
mod envelope;
mod simulator;
#[cfg(test)]
mod tests;

pub use client::{AdyenConfig, AdyenTransport};
pub use simulator::simulate;

const REQUEST: &str = "SaleToPOIRequest";
const RESPONSE: &str = "SaleToPOIResponse";
const MESSAGE_BYTES_MAX: usize = 512 * 1024;

fn random() -> std::io::Result<[u8; 16]> {
    let mut bytes = [0; 16];
    aws_lc_rs::rand::fill(&mut bytes).map_err(std::io::Error::other)?;
    Ok(bytes)
}
