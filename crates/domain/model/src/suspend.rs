//! Suspended sales, quotes, orders, and sales that another lane takes over.

use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::receipt_code::SECRET_CHARS;
use crate::{BusinessDay, CardPayment, CardRequest, Cart, CartId, LaneId, Totals};

/// The kind of a saved document.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum DocumentKind {
    /// A quote, whose prices are valid until a given day.
    Quote,
    /// An order, which the customer picks up on a given day.
    Order,
}

/// A sale that is saved as a document.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SavedDocument {
    pub kind: DocumentKind,
    pub until: Option<BusinessDay>,
    /// The total quoted to the customer.
    pub due: Money,
    /// The breakdown of `due`.
    pub totals: Box<Totals>,
}

/// The prefix of a ticket number, which distinguishes it from receipt numbers and item codes.
pub const TICKET_PREFIX: &str = "S";

impl Cart {
    /// Returns the barcode of the cart's ticket, which is the ticket number plus 40 secret bits:
    /// `S3-17-9XW2M4TB`.
    pub fn ticket_barcode(&self, ticket: &str) -> String {
        match &self.ticket_secret {
            Some(secret) => format!("{ticket}-{secret}"),
            None => ticket.to_owned(),
        }
    }
}

/// Splits a ticket barcode into the ticket number and the secret.
pub fn split_ticket_barcode(text: &str) -> (&str, Option<&str>) {
    match text.rsplit_once('-') {
        Some((ticket, secret)) if ticket.contains('-') && secret.len() == SECRET_CHARS => {
            (ticket, Some(secret))
        }
        _ => (text, None),
    }
}

/// Whether `text` is a ticket number, such as `S3-17`, or a ticket barcode.
pub fn is_suspend_ticket(text: &str) -> bool {
    let digits = |part: &str| {
        !part.is_empty() && part.len() <= 18 && part.bytes().all(|b| b.is_ascii_digit())
    };
    split_ticket_barcode(text)
        .0
        .strip_prefix(TICKET_PREFIX)
        .and_then(|rest| rest.split_once('-'))
        .is_some_and(|(lane, number)| digits(lane) && digits(number))
}

/// The employee id recorded for actions that the system takes automatically.
pub const SYSTEM_EMPLOYEE_ID: &str = "rule";

/// A lane's open sale, as seen from another lane.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenSale {
    pub from: TakeoverSource,
    pub cart: Cart,
    /// The card request that the sale is waiting for.
    pub card: Option<CardRequest>,
}

/// The lane from which a sale was taken over.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TakeoverSource {
    pub lane: LaneId,
    pub number: u32,
    /// The number of events that the sale was known to have when it was taken over.
    pub steps: u64,
    /// Whether a card request was in flight.
    pub has_card: bool,
}

/// The origin of a card request that was inherited in a takeover.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct InheritedCardRequest {
    /// The original request number, by which the terminal identifies the request.
    pub number: u64,
    /// See [`Cart::takeover_id`].
    pub takeover_id: String,
}

/// A card payment made at a lane for a sale that another lane had already taken over.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StrayCharge {
    pub cart: CartId,
    pub card: CardPayment,
}

impl CartId {
    /// Returns the id of this cart's next takeover, given how many takeovers it has already had.
    pub fn takeover_id(self, takeovers: u32) -> String {
        format!("{self}/{takeovers}")
    }
}

impl Cart {
    /// Returns the id of this cart's next takeover. Each id can be used only once.
    pub fn takeover_id(&self) -> String {
        self.id.takeover_id(self.takeovers)
    }
}
