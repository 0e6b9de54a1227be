//! Payment methods.

use catalog::Language;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub const EBT_TENDER_KIND: &str = "ebt";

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
}

impl PaymentMethod {
    /// Returns the name of the resulting tender type. See [`crate::Tender::kind`].
    pub fn kind(&self) -> &'static str {
        self.into()
    }
}

/// Returns the localized name of a tender kind (see [`crate::Tender::kind`]), or `None` if this release does
/// not know the kind.
pub fn localize_tender_kind(kind: &str, language: Language) -> Option<&'static str> {
    i18n::TEXTS.find(language, &format!("tender-{kind}"))
}
