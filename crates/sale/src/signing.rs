//! Fiscal signing, which several countries require: a chain of signatures over receipts, voided sales and
//! training receipts.
//!
//! This module does not talk to the device. After an entry is journaled, the lane has it signed and then
//! journals the signature, so the signed data never changes and gets exactly one number. A device failure
//! does not stop sales: the receipt is marked as unsigned and is signed later, in order.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Event, LocalTime, Receipt, Register};

/// The signing status of a receipt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Signature {
    /// The device has not signed the receipt yet.
    Pending,
    Signed(Box<SignatureLink>),
}

/// One link in the lane's signature chain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SignatureLink {
    /// The 1-based position in the chain.
    pub number: u64,
    /// The journal entry that is signed.
    pub entry: u64,
    /// The receipt in that entry, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub receipt: Option<String>,
    /// The signed text, in UTF-8.
    pub text: String,
    /// The signature, in base64.
    pub signature: String,
}

impl SignatureLink {
    /// Returns the contents of the receipt's QR code. The next link includes this string.
    pub fn code(&self) -> String {
        format!("{}_{}", self.text, self.signature)
    }
}

/// An event from the signing device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SigningEvent {
    /// The device starts signing.
    Started {
        /// The model of the device.
        signer: String,
        /// The device's public key, in base64.
        key: String,
        /// The sequence number of the preceding journal entry.
        after: u64,
    },
    /// The lane no longer uses a signing device.
    Ended,
    Signed {
        link: Box<SignatureLink>,
    },
}

/// The register's fiscal signing state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct SignatureChain {
    /// The device's public key, or `None` while signing is off.
    pub key: Option<String>,
    /// The last link of the chain.
    pub last: Option<Box<SignatureLink>>,
    /// The journal entry up to which everything is signed.
    pub signed_through: u64,
    /// The number of entries waiting to be signed.
    pub pending: u64,
}

impl SignatureChain {
    pub(crate) fn is_default(&self) -> bool {
        *self == SignatureChain::default()
    }

    /// The number of the next link.
    pub fn next(&self) -> u64 {
        self.last.as_ref().map_or(1, |last| last.number + 1)
    }

    /// Returns the signing status for a new receipt.
    pub(crate) fn initial_status(&self) -> Option<Signature> {
        self.key.as_ref().map(|_| Signature::Pending)
    }
}

/// The part of an event that is signed.
#[derive(Clone, Copy, Debug)]
pub struct SigningInput<'a> {
    /// `receipt`, `training`, `void`, or `begun` for the start of signing.
    pub kind: &'static str,
    pub at: LocalTime,
    /// The number of the sale, if there is no receipt.
    pub cart: Option<u64>,
    pub receipt: Option<&'a Receipt>,
}

impl Event {
    /// The part of this event that has to be signed, if any.
    pub fn signing_input(&self) -> Option<SigningInput<'_>> {
        let (kind, at, cart, receipt) = match self {
            Event::Completed { receipt, .. } => ("receipt", receipt.priced_at, None, Some(receipt)),
            Event::CartVoided { cart, at, .. } => ("void", *at, Some(cart.number), None),
            Event::Signing {
                event: SigningEvent::Started { .. },
                at,
            } => ("begun", *at, None, None),
            Event::Training { event } => match event.as_ref() {
                Event::Completed { receipt, .. } => {
                    ("training", receipt.priced_at, None, Some(receipt))
                }
                _ => return None,
            },
            _ => return None,
        };
        Some(SigningInput {
            kind,
            at,
            cart,
            receipt: receipt.map(AsRef::as_ref),
        })
    }
}

/// Returns the events that record a response from the signing device. Duplicate and out-of-order responses
/// produce none.
pub fn signing_events(register: &Register, what: SigningEvent, at: LocalTime) -> Vec<Event> {
    let chain = &register.signatures;
    let is_new = match &what {
        SigningEvent::Started { key, .. } => chain.key.as_ref() != Some(key),
        SigningEvent::Ended => chain.key.is_some(),
        SigningEvent::Signed { link } => {
            link.number == chain.next() && link.entry > chain.signed_through && chain.pending > 0
        }
    };
    let event = is_new.then_some(Event::Signing { event: what, at });
    event.into_iter().collect()
}

/// Updates the signature chain. Training registers are skipped, because they share the lane's chain.
pub(crate) fn evolve(register: &mut Register, event: &Event) {
    if register.is_training {
        return;
    }
    if let Event::Signing { event: what, .. } = event {
        let chain = &mut register.signatures;
        match what {
            SigningEvent::Started { key, after, .. } => {
                chain.key = Some(key.clone());
                // Entries that an earlier device left unsigned come first.
                if chain.pending == 0 {
                    chain.signed_through = *after;
                }
            }
            SigningEvent::Ended => chain.key = None,
            SigningEvent::Signed { link } => {
                chain.pending = chain.pending.saturating_sub(1);
                chain.signed_through = link.entry;
                chain.last = Some(link.clone());
                attach_to_last_receipt(register, link);
            }
        }
    }
    let chain = &mut register.signatures;
    if chain.key.is_some() && event.signing_input().is_some() {
        chain.pending += 1;
    }
}

/// Attaches a signature to the last receipt, if that is the receipt it signs.
fn attach_to_last_receipt(register: &mut Register, link: &SignatureLink) {
    let in_training = register.training.as_mut();
    let in_training = in_training.and_then(|training| training.register.last_receipt.as_mut());
    let last = register.last_receipt.iter_mut().chain(in_training);
    for receipt in last.filter(|receipt| Some(&receipt.id) == link.receipt.as_ref()) {
        receipt.detail.signature = Some(Signature::Signed(Box::new(link.clone())));
    }
}
