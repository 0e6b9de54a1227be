//! Payment methods.

use catalog::Locale;
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::CartId;

pub const EBT_TENDER_KIND: &str = "ebt";
/// The prefix that turns a custom tender's name into its kind.
const CUSTOM_KIND_PREFIX: &str = "custom:";

/// The sale that the cashier saw when taking a payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ExpectedSale {
    pub cart: CartId,
    /// The balance due, which is negative for a refund.
    pub due: Money,
}

/// A payment method other than cash in the store's currency.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, strum::IntoStaticStr)]
#[serde(tag = "kind", rename_all = "kebab-case", deny_unknown_fields)]
#[strum(serialize_all = "kebab-case")]
pub enum PaymentMethod {
    /// Foreign cash that the store accepts.
    ForeignCash {
        currency: String,
    },
    Voucher {
        number: String,
    },
    Check {
        number: String,
    },
    /// Store credit. The amount defaults to the amount due or the balance, whichever is less.
    StoreCredit {
        number: String,
    },
    /// A gift card. The amount defaults to the amount due or the balance, whichever is less.
    GiftCard {
        number: String,
    },
    /// The customer's loyalty points. The amount defaults to as many points as possible.
    Points,
    /// EBT (SNAP benefits). The amount defaults to the pre-tax cost of all eligible items.
    Ebt,
    /// A charge to the account of the sale's customer.
    Account,
    /// A card at the lane's terminal. Refunds go to the card that originally paid.
    Card {
        /// A tip on top of the amount.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        tip: Option<String>,
    },
    /// A card that a standalone terminal has already charged or refunded.
    StandaloneCard,
    /// One of the store's custom tenders.
    Custom {
        name: String,
    },
}

impl PaymentMethod {
    /// Returns the name of the resulting tender type. See [`crate::Tender::kind`].
    pub fn kind(&self) -> &'static str {
        self.into()
    }

    /// Returns the kind whose rules and prices apply. A card is a card on any terminal.
    pub fn rule_kind(&self) -> &'static str {
        match self {
            PaymentMethod::StandaloneCard => "card",
            _ => self.kind(),
        }
    }
}

/// Returns the kind of the custom tender with this name. See [`crate::Tender::kind`].
pub fn custom_tender_kind(name: &str) -> String {
    format!("{CUSTOM_KIND_PREFIX}{name}")
}

/// Returns the name in a custom tender's kind, or `None` for any other kind.
pub fn custom_tender_name(kind: &str) -> Option<&str> {
    kind.strip_prefix(CUSTOM_KIND_PREFIX)
}

/// Returns the localized name of a tender kind (see [`crate::Tender::kind`]), or `None` if this release does
/// not know the kind.
pub fn localize_tender_kind(kind: &str, locale: impl Into<Locale>) -> Option<&str> {
    custom_tender_name(kind).or_else(|| i18n::TEXTS.find(locale, &format!("tender-{kind}")))
}
