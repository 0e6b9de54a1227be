//! The kinds of tender, and their properties in one table.
//!
//! Other modules ask for a property, or use an accessor of `model::Tender`, instead of matching on the kind. A test
//! in `testkit` limits the number of files that match.

use std::str::FromStr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::{EnumIter, IntoEnumIterator, IntoStaticStr};

use crate::{Locale, ResourceKind, Settings, TenderRule};

/// A kind of tender, such as `cash` or `gift-card`. A tender that the store defines is `custom:` followed by its name.
// The variants are in the order of their text, which is the order of stored totals and of the rows of reports.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(try_from = "String", into = "String")]
#[derive(derive_more::Display, EnumIter, IntoStaticStr)]
#[display("{}", self.id())]
#[strum(serialize_all = "kebab-case")]
pub enum TenderKind {
    Account,
    Card,
    Cash,
    Check,
    /// One of [`Settings::custom_tenders`], by name.
    #[display("custom:{_0}")]
    Custom(String),
    Ebt,
    ForeignCash,
    GiftCard,
    Points,
    Rounding,
    StandaloneCard,
    StoreCredit,
    Voucher,
}

/// The properties that all tenders of one kind share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TenderProperties {
    /// Payments are refunded in ascending order of this number. Kinds with the same number share a refund method.
    pub refund_order: u8,
    /// Whether a refund is tied to a specific person or card. If so, each original tender needs its own refund.
    pub is_personal: bool,
    pub location: TenderLocation,
    /// Whether the store can tell that the payment is real.
    pub is_verifiable: bool,
    /// Whether the tender pays only for merchandise, and only if the store has a rule that lists it.
    pub needs_rule: bool,
    /// The limited resource that a payment uses up.
    pub resource: Option<ResourceKind>,
    /// The `TenderType` in POSLog. Values outside the standard's enumeration have a prefix.
    pub poslog_type: &'static str,
}

/// The place where a tender's money is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TenderLocation {
    Drawer,
    /// A balance in the store's own ledger.
    Ledger,
    /// The bank behind the lane's card terminal. The lane reverses such a payment itself.
    Terminal,
    /// A third party that the lane cannot reach. The cashier confirms each payment and refund.
    External,
    /// No money changes hands.
    Nowhere,
}

impl TenderKind {
    /// The kinds that can have a rule.
    pub const WITH_RULES: [Self; 10] = [
        Self::Cash,
        Self::ForeignCash,
        Self::Voucher,
        Self::Check,
        Self::StoreCredit,
        Self::GiftCard,
        Self::Account,
        Self::Points,
        Self::Card,
        Self::Ebt,
    ];
    /// The kinds that a store can turn off.
    pub const OPTIONAL: [Self; 8] = [
        Self::GiftCard,
        Self::StoreCredit,
        Self::Voucher,
        Self::Points,
        Self::Account,
        Self::Check,
        Self::ForeignCash,
        Self::Ebt,
    ];
    /// The kinds that may exceed the balance due.
    pub const OVERPAYABLE: [Self; 4] = [Self::Cash, Self::ForeignCash, Self::Voucher, Self::Check];
    /// The kinds that can refund a return without a receipt.
    pub const UNRECEIPTED: [Self; 3] = [Self::Cash, Self::StoreCredit, Self::Account];
    /// The kinds for which the window offers to price a sale.
    pub const QUOTED: [Self; 3] = [Self::Cash, Self::Card, Self::Account];

    #[rustfmt::skip]
    pub fn properties(&self) -> TenderProperties {
        use ResourceKind as Uses;
        use TenderLocation::{Drawer, External, Ledger, Nowhere, Terminal};

        const CASH: TenderProperties = TenderProperties {
            refund_order: 8, is_personal: false, location: Drawer, is_verifiable: true, needs_rule: false, resource: None, poslog_type: "Cash",
        };
        const EXTERNAL: TenderProperties = TenderProperties { is_personal: true, location: External, is_verifiable: false, ..CASH };
        const BALANCE: TenderProperties = TenderProperties { location: Ledger, resource: Some(Uses::StoredValue), ..CASH };

        match self {
            Self::Ebt => TenderProperties { refund_order: 0, needs_rule: true, poslog_type: "FoodStamps", ..EXTERNAL },
            Self::Card => TenderProperties { refund_order: 1, is_personal: true, location: Terminal, poslog_type: "CreditDebit", ..CASH },
            Self::StandaloneCard => TenderProperties { refund_order: 2, poslog_type: "CreditDebit", ..EXTERNAL },
            Self::Custom(_) => TenderProperties { refund_order: 3, poslog_type: "Lanemesh:Custom", ..EXTERNAL },
            Self::Account => TenderProperties { refund_order: 4, is_personal: true, resource: Some(Uses::Account), poslog_type: "CustomerAccount", ..BALANCE },
            Self::GiftCard => TenderProperties { refund_order: 5, poslog_type: "GiftCard", ..BALANCE },
            Self::StoreCredit => TenderProperties { refund_order: 6, poslog_type: "Lanemesh:StoreCredit", ..BALANCE },
            Self::Voucher => TenderProperties { refund_order: 6, is_verifiable: false, resource: Some(Uses::Voucher), poslog_type: "Voucher", ..CASH },
            Self::Points => TenderProperties { refund_order: 7, is_personal: true, resource: Some(Uses::Points), poslog_type: "Lanemesh:Points", ..BALANCE },
            Self::Cash | Self::ForeignCash => CASH,
            Self::Check => TenderProperties { is_verifiable: false, poslog_type: "Check", ..CASH },
            Self::Rounding => TenderProperties { location: Nowhere, ..CASH },
        }
    }

    /// Returns the name that promotions and messages use for this kind. It is `custom` for every custom tender.
    pub fn id(&self) -> &'static str {
        self.into()
    }

    pub fn custom_name(&self) -> Option<&str> {
        match self {
            Self::Custom(name) => Some(name),
            _ => None,
        }
    }

    pub fn localize(&self, locale: impl Into<Locale>) -> &str {
        let built_in = || Self::localize_id(self.id(), locale);
        self.custom_name().or_else(built_in).unwrap_or(self.id())
    }

    /// Translates a [`TenderKind::id`]. Returns `None` for any other name, such as a card brand.
    pub fn localize_id(id: &str, locale: impl Into<Locale>) -> Option<&'static str> {
        i18n::TEXTS.find(locale, &format!("tender-{id}"))
    }

    /// Returns the kind whose rules and prices apply. A card is a card on any terminal.
    pub fn rule_kind(self) -> TenderKind {
        match self {
            Self::StandaloneCard => Self::Card,
            kind => kind,
        }
    }

    /// Returns the kind in which a payment of this kind is refunded.
    pub fn refund_kind(&self) -> TenderKind {
        match self {
            Self::Check | Self::ForeignCash | Self::Rounding => Self::Cash,
            Self::Voucher => Self::StoreCredit,
            kind => kind.clone(),
        }
    }

    /// Whether a refund can be paid in this kind.
    pub fn takes_refunds(&self) -> bool {
        *self == self.refund_kind()
    }

    /// Whether a drawer counts this kind under its own name, in the store's currency.
    pub fn is_paper(&self) -> bool {
        matches!(self, Self::Check | Self::Voucher)
    }

    /// Whether this is a card, on any terminal.
    pub fn is_card(&self) -> bool {
        matches!(self, Self::Card | Self::StandaloneCard)
    }

    /// Whether the store has the settings that this kind needs.
    pub fn is_set_up(&self, settings: &Settings) -> bool {
        match self {
            Self::Ebt => (settings.tenders.get(self)).is_some_and(TenderRule::is_restricted),
            Self::Points => settings.points.value_minor > 0,
            Self::ForeignCash => !settings.foreign_cash.is_empty(),
            _ => true,
        }
    }
}

impl FromStr for TenderKind {
    type Err = String;

    /// Only the prefix `custom:` makes a custom tender, so a misspelled kind is an error.
    fn from_str(text: &str) -> Result<TenderKind, String> {
        if let Some(name) = text.strip_prefix("custom:") {
            return Ok(Self::Custom(name.to_owned()));
        }

        let found = Self::iter().find(|kind| kind.custom_name().is_none() && kind.id() == text);
        found.ok_or_else(|| format!("'{text}' is not a kind of tender, such as cash or gift-card"))
    }
}

impl TryFrom<String> for TenderKind {
    type Error = String;

    fn try_from(text: String) -> Result<TenderKind, String> {
        text.parse()
    }
}

impl From<TenderKind> for String {
    fn from(kind: TenderKind) -> String {
        kind.to_string()
    }
}

#[cfg(test)]
mod tests {
    use itertools::Itertools;

    use super::*;

    fn all() -> impl Iterator<Item = TenderKind> {
        let custom = ["Zelle", "Bank transfer", "cash"].map(|name| TenderKind::Custom(name.into()));
        TenderKind::iter().chain(custom)
    }

    #[test]
    fn kinds_are_stored_as_text_and_sort_like_it() {
        let texts = Vec::from_iter(all().sorted().map(String::from));
        assert!(texts.is_sorted(), "{texts:?}");
        assert_eq!(
            texts.join(","),
            "account,card,cash,check,custom:,custom:Bank transfer,custom:Zelle,custom:cash,ebt,foreign-cash,\
             gift-card,points,rounding,standalone-card,store-credit,voucher"
        );

        for kind in all() {
            let stored = serde_json::json!(kind);
            assert_eq!(stored, kind.to_string());
            assert_eq!(TenderKind::deserialize(stored).unwrap(), kind);
        }
    }

    #[test]
    fn a_kind_shares_its_refund_order_only_with_the_kind_that_refunds_it() {
        for (one, other) in all().cartesian_product(Vec::from_iter(all())) {
            assert_eq!(
                one.properties().refund_order == other.properties().refund_order,
                one.refund_kind().id() == other.refund_kind().id(),
                "{one} and {other}"
            );
        }
    }

    #[test]
    fn every_kind_has_a_name_in_every_language() {
        for (kind, language) in all().cartesian_product(crate::Language::ALL) {
            assert!(TenderKind::localize_id(kind.id(), language).is_some());
        }
    }
}
