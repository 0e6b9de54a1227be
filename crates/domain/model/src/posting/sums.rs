//! Sums of postings over a period, by pair of accounts.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{AccountClass, AccountUnit, Posting};
use crate::accumulate::Accumulate;

/// A class of accounts and the [`super::Account::name`] that subdivides it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AccountGroup<'a> {
    pub class: AccountClass,
    pub name: &'a str,
}

/// The sum of all postings between two groups of accounts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PostingSum<'a> {
    pub from: AccountGroup<'a>,
    pub to: AccountGroup<'a>,
    pub amount: i64,
}

/// A stored [`PostingSum`]. It is a tuple because the store rewrites these rows for every receipt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Row(AccountClass, String, AccountClass, String, i64);

impl Row {
    fn view(&self) -> PostingSum<'_> {
        let group = |class, name| AccountGroup { class, name };
        PostingSum {
            from: group(self.0, self.1.as_str()),
            to: group(self.2, self.3.as_str()),
            amount: self.4,
        }
    }
}

/// Sums of postings, ordered by pair of accounts. The result does not depend on the order of the postings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct PostingSums(Vec<Row>);

impl PostingSums {
    pub fn add(&mut self, posting: &Posting) {
        let from = posting.from.name();
        let to = posting.to.name();
        let group = |class, name| AccountGroup { class, name };
        self.add_sum(PostingSum {
            from: group(posting.from.class(), &from),
            to: group(posting.to.class(), &to),
            amount: posting.amount,
        });
    }

    pub fn merge(&mut self, other: &PostingSums) {
        other.iter().for_each(|sum| self.add_sum(sum));
    }

    fn add_sum(&mut self, PostingSum { from, to, amount }: PostingSum<'_>) {
        let found = self.0.binary_search_by(|row| {
            let row = row.view();
            (row.from, row.to).cmp(&(from, to))
        });
        match found {
            Ok(at) => self.0[at].4.accumulate(&amount),
            Err(at) => {
                let source = from.name.to_owned();
                let target = to.name.to_owned();
                self.0
                    .insert(at, Row(from.class, source, to.class, target, amount));
            }
        }
    }

    pub fn iter(&self) -> impl Iterator<Item = PostingSum<'_>> {
        self.0.iter().map(Row::view)
    }

    /// Returns the net debit of each group of accounts in this unit. A net credit is negative, and groups
    /// without a net change are omitted. The amounts add up to zero.
    pub fn net_debits(&self, unit: AccountUnit) -> BTreeMap<AccountGroup<'_>, i64> {
        let mut net: BTreeMap<_, i64> = BTreeMap::new();
        for sum in self.iter() {
            for (group, debit) in [
                (sum.from, sum.amount.saturating_neg()),
                (sum.to, sum.amount),
            ] {
                net.entry(group).or_default().accumulate(&debit);
            }
        }
        net.retain(|group, debit| group.class.unit() == unit && *debit != 0);
        net
    }

    /// Returns the change in the balance of a class. See [`AccountClass::balance_of`].
    pub fn balance(&self, class: AccountClass) -> i64 {
        let debit = self.iter().fold(0_i64, |debit, sum| {
            let amount = |group: AccountGroup<'_>| i64::from(group.class == class) * sum.amount;
            debit
                .saturating_add(amount(sum.to))
                .saturating_sub(amount(sum.from))
        });
        class.balance_of(debit)
    }
}
