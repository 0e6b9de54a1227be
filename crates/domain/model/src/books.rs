//! A business day's net postings, which are the lines of its entry in the general ledger.

use std::collections::BTreeMap;

use catalog::{Accounting, PointsValue, Settings};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::accumulate::Accumulate;
use crate::{AccountClass, AccountUnit, PostingSums, is_default};

/// The net change of one account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AccountChange {
    pub account: AccountClass,
    /// The department, tax, terminal, sponsor or store that subdivides the account.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub detail: String,
    /// The net debit in minor units or points. A credit is negative.
    pub debit: i64,
}

/// The net changes of a period, ordered by account. In each unit, they add up to zero.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct AccountChanges(Vec<AccountChange>);

impl AccountChanges {
    pub fn iter(&self) -> impl Iterator<Item = &AccountChange> {
        self.0.iter()
    }

    /// Adds postings in money and points.
    pub fn add_postings(&mut self, sums: &PostingSums) {
        let units = [AccountUnit::Money, AccountUnit::Points].into_iter();
        let debits = units.flat_map(|unit| sums.net_debits(unit));
        self.add(debits.map(|(group, debit)| (group.class, group.name, debit)));
    }

    /// Credits `from` and debits `to`.
    pub fn add_movement(&mut self, from: AccountClass, to: AccountClass, amount: i64) {
        self.add([(from, "", amount.saturating_neg()), (to, "", amount)]);
    }

    /// Returns the changes that are not in `earlier`.
    pub fn since(&self, earlier: &AccountChanges) -> AccountChanges {
        let mut later = self.clone();
        let reversed = earlier.iter();
        later.add(reversed.map(|one| (one.account, &*one.detail, one.debit.saturating_neg())));
        later
    }

    fn add<'a>(&mut self, more: impl IntoIterator<Item = (AccountClass, &'a str, i64)>) {
        let mut sums: BTreeMap<_, i64> = BTreeMap::new();
        let mut add = |key, debit| sums.entry(key).or_default().accumulate(&debit);
        for one in self.0.drain(..) {
            add((one.account, one.detail), one.debit);
        }
        for (account, detail, debit) in more {
            add((account, detail.to_owned()), debit);
        }

        sums.retain(|_, debit| *debit != 0);
        let change = |((account, detail), debit)| AccountChange {
            account,
            detail,
            debit,
        };
        self.0 = sums.into_iter().map(change).collect();
    }
}

/// The settings that the accounting export needs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct BookSettings {
    #[serde(skip_serializing_if = "is_default")]
    pub accounting: Accounting,
    #[serde(skip_serializing_if = "is_default")]
    pub points: PointsValue,
    /// Whether dates start with the day instead of the month.
    #[serde(skip_serializing_if = "is_default")]
    pub is_day_first: bool,
}

impl BookSettings {
    pub fn of(settings: &Settings) -> BookSettings {
        let is_abroad = settings.country.is_some_and(|code| code.as_str() != "US");
        BookSettings {
            accounting: Accounting::clone(&settings.accounting),
            points: settings.points.clone(),
            is_day_first: settings.accounting.day_first.unwrap_or(is_abroad),
        }
    }
}

/// A business day's books as the closing lane knew them. They never change, so that an exported day stays valid.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ClosedBooks {
    pub receipts: u64,
    pub changes: AccountChanges,
    /// Head office has no other copy of a store's own settings.
    #[serde(default, skip_serializing_if = "is_default")]
    pub settings: BookSettings,
}
