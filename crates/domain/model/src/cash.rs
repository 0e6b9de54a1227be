//! The places between which cash moves without a sale.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Account, BusinessDay, Posting};

/// The source or the destination of a cash movement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum CashPlace {
    /// The drawer of the lane that records the movement.
    Drawer,
    /// The store's one safe, or wherever it keeps the cash that is in no drawer.
    Safe,
    Bank,
    /// The tips that the store owes its staff.
    Tips,
    Expense,
    /// Income other than sales.
    Income,
}

impl CashPlace {
    /// Whether the store keeps cash here, and can count it.
    pub fn holds_cash(self) -> bool {
        matches!(self, CashPlace::Drawer | CashPlace::Safe)
    }

    /// Whether cash that moves between here and a drawer remains the store's own.
    pub fn is_asset(self) -> bool {
        self.holds_cash() || self == CashPlace::Bank
    }

    fn account(self) -> Account {
        match self {
            CashPlace::Drawer => Account::Cash,
            CashPlace::Safe => Account::Safe,
            CashPlace::Bank => Account::Bank,
            CashPlace::Tips => Account::Tips,
            CashPlace::Expense => Account::PaidOut,
            CashPlace::Income => Account::PaidIn,
        }
    }

    /// Returns the posting that moves cash from here to another place. Tips or an expense that come back, and income
    /// that is paid back, reverse the usual posting.
    pub(crate) fn posting_to(self, to: CashPlace, minor: i64) -> Posting {
        if matches!(self, CashPlace::Tips | CashPlace::Expense) || to == CashPlace::Income {
            Posting::new(to.account(), self.account(), minor.saturating_neg())
        } else {
            Posting::new(self.account(), to.account(), minor)
        }
    }
}

/// The cash that the safe's counts of one business day have found beyond the books, in minor units.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SafeAdjustment {
    pub day: BusinessDay,
    /// The difference on the day of the first count, which is an opening balance.
    pub opening_minor: i64,
    /// The difference on any later day. A shortage is negative.
    pub over_minor: i64,
}

impl SafeAdjustment {
    pub(crate) fn postings(&self) -> Vec<Posting> {
        vec![
            Posting::new(Account::OpeningBalances, Account::Safe, self.opening_minor),
            Posting::new(Account::OverShort, Account::Safe, self.over_minor),
        ]
    }
}
