//! The properties of each kind of tender, in one table.

use crate::{FundOrigin, RefundMethod, Tender, TenderKind};

/// The properties that all tenders of one kind share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TenderProperties {
    /// The method that refunds a payment of this kind.
    pub refund: RefundMethod,
    pub location: TenderLocation,
    /// Whether the store can tell that the payment is real. A payment that a cashier could make up does not
    /// pay for gift cards, which are as good as cash.
    pub is_verifiable: bool,
}

/// The place where a tender's money is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TenderLocation {
    Drawer,
    /// A balance in the store's own ledger.
    Ledger,
    /// A bank or another third party.
    External,
    /// No money changes hands.
    Nowhere,
}

impl TenderKind {
    pub const fn properties(self) -> TenderProperties {
        use TenderLocation::{Drawer, External, Ledger, Nowhere};
        let (refund, location, is_verifiable) = match self {
            Self::Cash | Self::ForeignCash | Self::Check => (RefundMethod::Cash, Drawer, true),
            Self::Rounding => (RefundMethod::Cash, Nowhere, true),
            Self::Voucher => (RefundMethod::StoreCredit, Drawer, false),
            Self::StoreCredit => (RefundMethod::StoreCredit, Ledger, true),
            Self::Account => (RefundMethod::Account, Ledger, true),
            Self::GiftCard => (RefundMethod::GiftCard, Ledger, true),
            Self::Points => (RefundMethod::Points, Ledger, true),
            Self::Ebt => (RefundMethod::Ebt, External, true),
            Self::Card => (RefundMethod::Card, External, true),
            Self::StandaloneCard => (RefundMethod::StandaloneCard, External, true),
            Self::Custom => (RefundMethod::Custom, External, false),
        };
        TenderProperties {
            refund,
            location,
            is_verifiable,
        }
    }
}

impl Tender {
    pub fn properties(&self) -> TenderProperties {
        TenderKind::from(self).properties()
    }
}

impl FundOrigin {
    /// Returns the kind of tender whose properties apply to this origin.
    fn tender_kind(&self) -> TenderKind {
        match self {
            Self::Cash | Self::BottleReturn | Self::NoReceipt { cash: true } => TenderKind::Cash,
            Self::StoreCredit | Self::CreditOnly | Self::NoReceipt { cash: false } => {
                TenderKind::StoreCredit
            }
            Self::Card(_) => TenderKind::Card,
            Self::StandaloneCard => TenderKind::StandaloneCard,
            Self::Ebt => TenderKind::Ebt,
            Self::Custom { .. } => TenderKind::Custom,
            Self::Account { .. } => TenderKind::Account,
            Self::GiftCard { .. } => TenderKind::GiftCard,
            Self::Points { .. } => TenderKind::Points,
            Self::Voucher => TenderKind::Voucher,
        }
    }

    pub fn properties(&self) -> TenderProperties {
        let properties = self.tender_kind().properties();
        TenderProperties {
            is_verifiable: properties.is_verifiable && *self != FundOrigin::BottleReturn,
            ..properties
        }
    }

    /// Returns the kind whose rules apply. See [`Tender::rule_kind`].
    pub fn rule_kind(&self) -> &str {
        match self {
            FundOrigin::Custom { kind } => kind,
            FundOrigin::StandaloneCard => TenderKind::Card.into(),
            _ => self.tender_kind().into(),
        }
    }

    /// Whether this is a payment that the customer made, as opposed to value that the store granted.
    pub fn is_payment(&self) -> bool {
        !matches!(
            self,
            FundOrigin::CreditOnly | FundOrigin::NoReceipt { .. } | FundOrigin::BottleReturn
        )
    }
}
