//! The text that a signing device signs for a journal entry.
//!
//! The text, followed by `_` and the signature, forms the *code* printed on a receipt. Fields are separated
//! by `_`, so that both machines and people can read the code:
//!
//! ```text
//! LM1_17_receipt_3-000042_2026-11-27T17:03:12+01:00_EUR12.34_7%:0.46,19%:0.85_ENTRY_BEFORE
//! ```
//!
//! - `LM1`, the version of this layout.
//! - The position in the lane's signature chain. Positions start at 1 and have no gaps.
//! - The kind: `receipt`, `training` (not counted in any total), `void` (an abandoned sale), or `begun` (a
//!   device starts signing).
//! - The number of the receipt or of the voided sale.
//! - The date and time.
//! - The total with its currency, followed by the amount of each tax. Amounts are negative for returns.
//! - The BLAKE3 hash of the journal entry. The entry contains all other details and the hash of the previous
//!   entry.
//! - The first 16 bytes of the BLAKE3 hash of the previous code. The first code uses the hash of the empty
//!   string.
//!
//! Hashes are encoded as base64 without padding.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use model::{Event, Receipt, SignatureLink};

use crate::Entry;

const LAYOUT: &str = "LM1";
/// How many bytes to keep from the hash of the previous code. The hash is truncated so that the signed code
/// fits in a QR code.
const PREVIOUS_HASH_BYTES: usize = 16;

/// Returns the text to sign for `entry`, which contains `event`. `last` is the previous link in the lane's
/// signature chain. Returns `None` if the event needs no signature.
pub fn text_to_sign(entry: &Entry, event: &Event, last: Option<&SignatureLink>) -> Option<String> {
    let signed = event.signing_input()?;
    let number = last
        .map_or(1, |last| last.number.saturating_add(1))
        .to_string();
    let cart = signed.cart.map(|cart| cart.to_string());
    let id = signed
        .receipt
        .map(|receipt| receipt.id.to_string())
        .or(cart);
    let code_before = last.map_or(String::new(), SignatureLink::qr_code_text);
    let before = blake3::hash(code_before.as_bytes());
    let fields = [
        LAYOUT.to_owned(),
        number,
        signed.kind.to_owned(),
        id.unwrap_or_default(),
        signed.at.to_iso_string(),
        signed.receipt.map_or(String::new(), format_total),
        signed.receipt.map_or(String::new(), format_taxes),
        STANDARD_NO_PAD.encode(entry.hash().0),
        STANDARD_NO_PAD.encode(&before.as_bytes()[..PREVIOUS_HASH_BYTES]),
    ];
    Some(fields.join("_"))
}

fn format_total(receipt: &Receipt) -> String {
    let total = receipt.totals.total;
    format!("{}{total}", total.currency().code())
}

fn format_taxes(receipt: &Receipt) -> String {
    let taxes = receipt.totals.taxes.iter();
    let taxes: Vec<String> = taxes
        .map(|tax| format!("{}:{}", tax.rate, tax.amount))
        .collect();
    taxes.join(",")
}
