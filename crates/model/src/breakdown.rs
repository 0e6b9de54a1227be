//! The breakdown of a report's totals into sales, returns, voids, and money that the store holds for
//! customers.
//!
//! Outside this breakdown, the totals in a [`Tally`] are net of returns and voids, and include gift cards and
//! account payments. All amounts are in minor units.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::terms::is_default;
use crate::totals::{add_to, merge_all};
use crate::{ACCOUNT_PAYMENT_ID, Receipt, Sum, Sums, Tally};

/// Totals for returned or voided items, at their original sale prices. Amounts are positive.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ReturnTotals {
    /// For returns, the number of lines returned. For voids, the number of receipts voided.
    pub count: u64,
    /// The amount before discounts.
    pub gross: i64,
    /// The discounts originally applied.
    pub discount: i64,
}

impl ReturnTotals {
    fn add(&mut self, count: u64, gross: i64, discount: i64) {
        self.count = self.count.saturating_add(count);
        self.gross = self.gross.saturating_add(gross);
        self.discount = self.discount.saturating_add(discount);
    }

    /// Returns the refunded amount, excluding deposits and added tax.
    fn net(&self) -> Sum {
        Sum {
            count: self.count,
            amount: self.gross.saturating_sub(self.discount),
        }
    }
}

/// The components of a report's totals that are not ordinary sales.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Breakdown {
    #[serde(skip_serializing_if = "is_default")]
    pub returns: ReturnTotals,
    /// Voided receipts.
    #[serde(skip_serializing_if = "is_default")]
    pub voids: ReturnTotals,
    /// The net amount loaded onto gift cards after reversals, by department.
    #[serde(skip_serializing_if = "Sums::is_empty")]
    pub gift_cards: Sums,
    /// Payments on customer accounts.
    #[serde(skip_serializing_if = "is_default")]
    pub accounts_paid: Sum,
}

impl Breakdown {
    pub(crate) fn add(&mut self, receipt: &Receipt) {
        let is_void = receipt.detail.voids.is_some();
        self.voids.add(u64::from(is_void), 0, 0);
        for line in &receipt.lines {
            if line.detail.gift_card.is_some() {
                add_to(
                    &mut self.gift_cards,
                    &line.department.0,
                    line.loaded_minor(),
                );
                continue;
            }
            if line.detail.account.is_some() {
                self.accounts_paid.add(line.loaded_minor());
                continue;
            }
            let mut totals = receipt.totals.lines.iter();
            let total = totals.find(|total| total.line == line.number);
            let returned = total.filter(|_| line.detail.returned.is_some());
            let Some(returned) = returned else {
                continue;
            };
            let gross = returned.extended.minor().saturating_neg();
            let discount = returned.discount.minor().saturating_neg();
            if is_void {
                self.voids.add(0, gross, discount)
            } else {
                self.returns.add(1, gross, discount)
            }
        }
    }

    pub(crate) fn merge(&mut self, other: &Breakdown) {
        let pairs = [
            (&mut self.returns, &other.returns),
            (&mut self.voids, &other.voids),
        ];
        for (sum, more) in pairs {
            sum.add(more.count, more.gross, more.discount);
        }
        merge_all(&mut self.gift_cards, &other.gift_cards);
        self.accounts_paid.merge(&other.accounts_paid);
    }
}

/// Sales totals, in the order in which they appear on a report. Net sales are gross sales minus discounts,
/// returns and voids.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Sales {
    /// Items sold, before discounts.
    pub gross: i64,
    /// Discounts on the items sold.
    pub discounts: i64,
    /// Refunds for returned items.
    pub returns: Sum,
    /// Refunds for voided receipts.
    pub voids: Sum,
    pub net: i64,
    /// Gift cards sold. These are a liability of the store and do not count as sales.
    pub gift_cards: Sum,
    /// Payments on customer accounts. These do not count as sales.
    pub accounts_paid: Sum,
}

impl Tally {
    pub fn sales(&self) -> Sales {
        let breakdown = &self.breakdown;
        let mut gift_cards = Sum::default();
        breakdown
            .gift_cards
            .values()
            .for_each(|sum| gift_cards.merge(sum));
        let non_merchandise = gift_cards
            .amount
            .saturating_add(breakdown.accounts_paid.amount);
        let net = self.gross.amount.saturating_sub(non_merchandise);
        let returned = breakdown
            .returns
            .gross
            .saturating_add(breakdown.voids.gross);
        let off = breakdown
            .returns
            .discount
            .saturating_add(breakdown.voids.discount);
        Sales {
            gross: net.saturating_add(returned),
            discounts: self.discount.amount.saturating_add(off),
            returns: breakdown.returns.net(),
            voids: breakdown.voids.net(),
            net: net.saturating_sub(self.discount.amount),
            gift_cards,
            accounts_paid: breakdown.accounts_paid,
        }
    }

    /// Returns item sales after discounts, by department.
    pub fn sales_by_department(&self) -> Sums {
        let mut departments = self.departments.clone();
        let mut subtract = |department: &str, sum: &Sum| {
            let Some(all) = departments.get_mut(department) else {
                return;
            };
            all.count = all.count.saturating_sub(sum.count);
            all.amount = all.amount.saturating_sub(sum.amount);
            if all.count == 0 {
                departments.remove(department);
            }
        };
        for (department, sum) in &self.breakdown.gift_cards {
            subtract(department, sum);
        }
        subtract(ACCOUNT_PAYMENT_ID, &self.breakdown.accounts_paid);
        departments
    }
}
