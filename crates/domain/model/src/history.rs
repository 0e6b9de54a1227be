//! A customer's purchase history.

use std::collections::BTreeMap;

use catalog::ItemId;
use catalog::pricing::MonthlyTotals;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::accumulate::Accumulate;
use crate::{Line, Receipt, Returner};

/// Enough months to cover this year and last year.
const MONTHS_KEPT: usize = 24;

/// Returned quantities in thousandths, by line number.
pub type ReturnedQuantities = BTreeMap<u32, i64>;

/// A customer's earlier purchases, as far as a lane knows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct PurchaseHistory {
    /// The number of purchases that were not fully returned.
    pub receipts: u64,
    /// The total spent, net of returns, in minor units of the store's currency.
    pub spent_minor: i64,
    /// The number of times each promotion was redeemed. Includes only promotions that give a discount or have
    /// a limit that spans several sales.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub redemptions: BTreeMap<String, u32>,
    /// The stamps collected on each stamp card, including the stamps on completed cards.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub stamps: BTreeMap<String, i64>,
    /// Totals by month, with keys such as `2026-05`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub months: BTreeMap<String, MonthlyTotals>,
}

impl PurchaseHistory {
    pub fn merge(&mut self, other: PurchaseHistory) {
        for (promotion, times) in &other.redemptions {
            let given = self.redemptions.entry(promotion.clone()).or_default();
            *given = given.saturating_add(*times);
        }
        self.add_signed(other, 1);
    }

    pub fn add_signed(&mut self, other: PurchaseHistory, sign: i64) {
        let add = |sum: &mut i64, more: i64| sum.accumulate(&more.saturating_mul(sign));
        self.receipts = self
            .receipts
            .saturating_add_signed(other.receipts.cast_signed() * sign);
        add(&mut self.spent_minor, other.spent_minor);
        for (card, stamps) in other.stamps {
            add(self.stamps.entry(card).or_default(), stamps);
        }
        for (month, totals) in other.months {
            let month = self.months.entry(month).or_default();
            add(&mut month.spent_minor, totals.spent_minor);
            for (promotion, saved) in totals.saved_minor {
                add(month.saved_minor.entry(promotion).or_default(), saved);
            }
        }
        self.months
            .retain(|_, month| *month != MonthlyTotals::default());
        while self.months.len() > MONTHS_KEPT {
            self.months.pop_first();
        }
    }
}

impl Receipt {
    /// Returns how many units of each item were bought, minus any returned without a receipt. A weighed line
    /// counts as one unit.
    pub fn units_bought(&self) -> BTreeMap<&ItemId, i64> {
        self.sum_by_item(|line| match line.unreceipted_return() {
            Some(back) if back.from != Returner::BottleReturn => {
                -line.quantity.pieces().unwrap_or(1)
            }
            _ => unreturned_pieces(line, &ReturnedQuantities::new()),
        })
    }

    /// Returns the change in [`Receipt::units_bought`] when the returned quantities go from `before` to
    /// `after`.
    pub fn units_bought_change(
        &self,
        before: &ReturnedQuantities,
        after: &ReturnedQuantities,
    ) -> BTreeMap<&ItemId, i64> {
        self.sum_by_item(|line| unreturned_pieces(line, after) - unreturned_pieces(line, before))
    }

    fn sum_by_item(&self, pieces: impl Fn(&Line) -> i64) -> BTreeMap<&ItemId, i64> {
        let mut sums: BTreeMap<&ItemId, i64> = BTreeMap::new();
        for line in self
            .lines
            .iter()
            .filter(|line| line.detail.account.is_none())
        {
            sums.entry(&line.item)
                .or_default()
                .accumulate(&pieces(line));
        }
        sums.retain(|_, pieces| *pieces != 0);
        sums
    }
}

pub fn unreturned_pieces(line: &Line, returned: &ReturnedQuantities) -> i64 {
    let left = line
        .quantity
        .milli()
        .saturating_sub(returned.get(&line.number).copied().unwrap_or(0));
    if line.detail.returned.is_some() || left <= 0 {
        return 0;
    }
    line.quantity.pieces().map_or(1, |_| left / 1000)
}
