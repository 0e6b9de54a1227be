//! The postings that follow from the store's state rather than from one event, and that the leader has yet to journal.
//!
//! They share one row, because the leader reads it after every entry.

use model::{Account, ErasedBalances, SafeAdjustment};
use serde::{Deserialize, Serialize};

use super::safe::Differences;
use crate::log::apply::Rules;
use crate::{Result, StoreView, Table};

const DUE_KEY: &[u8] = b"due-adjustments";

/// The amounts that the store has found, less those that were posted.
#[derive(Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DueAdjustments {
    pub(super) safe: Differences,
    /// The balances of erased customers that the books of the business days still hold.
    pub erased: ErasedBalances,
}

impl DueAdjustments {
    /// Returns the postings that the safe's counts still need.
    pub fn safe_adjustments(&self) -> Vec<SafeAdjustment> {
        let days = self.safe.iter();
        Vec::from_iter(
            days.map(|(&day, &[opening_minor, over_minor])| SafeAdjustment {
                day,
                opening_minor,
                over_minor,
            }),
        )
    }
}

impl StoreView<'_> {
    pub fn due_adjustments(&self) -> Result<DueAdjustments> {
        self.row_or_default(Table::Meta, DUE_KEY)
    }
}

impl Rules<'_> {
    /// Records that the books of a business day have debited an account of an erased customer.
    pub(super) fn add_erased_debit(&mut self, account: &Account, debit: i64) -> Result<()> {
        let mut due = self.view().due_adjustments()?;
        due.erased.add_debit(account, debit);
        self.put_due_adjustments(&due)
    }

    pub(super) fn put_due_adjustments(&mut self, due: &DueAdjustments) -> Result<()> {
        self.put_or_remove_row(Table::Meta, DUE_KEY, due, *due != DueAdjustments::default())
    }
}
