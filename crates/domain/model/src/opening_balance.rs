//! Balances that a store takes over from a previous system.

use catalog::{BalanceOwner, CustomerId, ImportedBalance, OPENING_BALANCE_MAX};
use money::InvalidData;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Account, BearerCode, MaskCodes, Posting};

/// The balance with which an account starts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum OpeningBalance {
    GiftCard {
        number: BearerCode,
        minor: i64,
    },
    Points {
        customer: CustomerId,
        points: i64,
    },
    /// The amount that a customer owes on account. It is negative if the store owes the customer.
    Account {
        customer: CustomerId,
        minor: i64,
    },
}

impl From<&ImportedBalance> for OpeningBalance {
    fn from(imported: &ImportedBalance) -> OpeningBalance {
        let minor = imported.amount;
        match imported.of.clone() {
            BalanceOwner::GiftCard(number) => OpeningBalance::GiftCard {
                number: number.into(),
                minor,
            },
            BalanceOwner::Points(customer) => OpeningBalance::Points {
                customer,
                points: minor,
            },
            BalanceOwner::Account(customer) => OpeningBalance::Account { customer, minor },
        }
    }
}

impl OpeningBalance {
    /// The maximum number of balances in one event.
    pub const PER_EVENT_MAX: usize = 200;

    pub fn account(&self) -> Account {
        match self {
            OpeningBalance::GiftCard { number, .. } => Account::GiftCard(number.clone()),
            OpeningBalance::Points { customer, .. } => Account::Points(customer.clone()),
            OpeningBalance::Account { customer, .. } => Account::Receivable(customer.clone()),
        }
    }

    /// Returns the balance in minor units or points.
    pub fn amount(&self) -> i64 {
        match self {
            OpeningBalance::GiftCard { minor, .. } | OpeningBalance::Account { minor, .. } => {
                *minor
            }
            OpeningBalance::Points { points, .. } => *points,
        }
    }

    pub fn posting(&self) -> Posting {
        let (from, to) = match self {
            OpeningBalance::GiftCard { .. } => (self.account(), Account::OpeningBalances),
            OpeningBalance::Points { .. } => (self.account(), Account::PointsIssued),
            OpeningBalance::Account { .. } => (Account::OpeningBalances, self.account()),
        };
        Posting::new(from, to, self.amount())
    }

    pub(crate) fn validate_all(balances: &[OpeningBalance]) -> Result<(), InvalidData> {
        let is_in_range = |balance: &OpeningBalance| {
            let is_debt = matches!(balance, OpeningBalance::Account { .. });
            let min = if is_debt { -OPENING_BALANCE_MAX } else { 0 };
            (min..=OPENING_BALANCE_MAX).contains(&balance.amount())
        };
        let is_valid = balances.len() <= Self::PER_EVENT_MAX && balances.iter().all(is_in_range);
        InvalidData::unless(is_valid, "its opening balances are out of range")
    }
}

impl MaskCodes for OpeningBalance {
    fn mask_codes(&mut self) {
        if let OpeningBalance::GiftCard { number, .. } = self {
            number.mask_codes();
        }
    }
}
