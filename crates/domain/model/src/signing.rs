//! Fiscal signatures of receipts.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Event, FiscalEvent, LocalTime, Receipt, ReceiptId, SaleEvent, TrainingEvent};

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
    pub receipt: Option<ReceiptId>,
    /// The signed text, in UTF-8.
    pub text: String,
    /// The signature, in base64.
    pub signature: String,
}

impl SignatureLink {
    /// Returns the contents of the receipt's QR code. The next link includes this string.
    pub fn qr_code_text(&self) -> String {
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
    /// The sequence number of the journal entry up to which signing is complete.
    pub signed_through: u64,
    /// The number of entries waiting to be signed.
    pub pending: u64,
}

impl SignatureChain {
    pub(crate) fn is_default(&self) -> bool {
        *self == SignatureChain::default()
    }

    pub fn next_link_number(&self) -> u64 {
        self.last
            .as_ref()
            .map_or(1, |last| last.number.saturating_add(1))
    }

    /// Returns the signing status for a new receipt.
    pub fn initial_status(&self) -> Option<Signature> {
        self.key.as_ref().map(|_| Signature::Pending)
    }
}

/// The part of an event that is signed.
#[derive(Clone, Copy, Debug)]
pub struct SigningInput<'a> {
    /// The kind of event: `receipt`, `training`, `void` or `begun`. `begun` marks the start of signing.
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
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                ("receipt", receipt.priced_at, None, Some(receipt))
            }
            Event::Sale(SaleEvent::CartVoided { cart, at, .. }) => {
                ("void", *at, Some(cart.number), None)
            }
            Event::Fiscal(FiscalEvent::Signing {
                event: SigningEvent::Started { .. },
                at,
            }) => ("begun", *at, None, None),
            Event::Training(TrainingEvent::Training { event }) => match event.as_ref() {
                Event::Sale(SaleEvent::Completed { receipt, .. }) => {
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
