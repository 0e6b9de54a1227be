//! Computes refunds for returned units.
//!
//! There are three policies. The prorated and keep-the-benefit policies read each unit's price from the
//! original pricing, so the refunds for a line always sum to the amount paid, regardless of the order or
//! number of returns. Repricing instead computes what the kept units would have cost by themselves at the
//! time of the sale, and refunds the difference.

use std::collections::BTreeMap;

use money::{Money, Quantity, Rounding};

use crate::{Basket, CompiledBook, Instant, Pricing, Shopper, evaluate};

/// Determines which units of a line are returned first when their prices differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReturnPolicy {
    /// Discounted units are returned first, so returning part of a set forfeits its discount.
    Prorated,
    /// Undiscounted units are returned first, so the customer keeps the benefit as long as they keep a
    /// discounted unit. Intended for promotions whose discount falls only on the rewarded units.
    KeepBenefit,
}

impl Pricing {
    /// Returns the refund for `count` units of a line after `returned` units were already returned, excluding
    /// added tax and deposits. Returns `None` if too few units remain. A weighed line counts as one unit.
    pub fn refund(
        &self,
        line: u32,
        returned: u32,
        count: u32,
        policy: ReturnPolicy,
    ) -> Option<Money> {
        let mut units: Vec<(Money, u32)> = self
            .units
            .iter()
            .filter(|units| units.line == line)
            .map(|units| (units.paid, units.count))
            .collect();
        units.sort_by_key(|(paid, _)| match policy {
            ReturnPolicy::Prorated => paid.minor(),
            ReturnPolicy::KeepBenefit => -paid.minor(),
        });
        let first = |most: u32| {
            let mut left = most;
            let mut sum = Money::zero(self.currency);
            for (paid, count) in &units {
                let taken = left.min(*count);
                sum += paid.times(i64::from(taken));
                left -= taken;
            }
            (left == 0).then_some(sum)
        };
        Some(first(returned.checked_add(count)?)? - first(returned)?)
    }

    /// Returns the total price after all discounts, excluding added tax and deposits.
    pub fn paid(&self) -> Money {
        let paid = self.units.iter();
        let paid = paid.map(|units| units.paid.times(i64::from(units.count)));
        paid.fold(Money::zero(self.currency), |sum, paid| sum + paid)
    }
}

/// Computes a refund by repricing the kept units: the amount paid, minus the price of the kept units at the
/// time of the sale, minus earlier refunds. The result is never negative. Once everything is returned, the
/// refunds sum to the amount paid.
///
/// `kept` maps line numbers to the number of pieces kept. A line that is not listed is kept in full, as is a
/// weighed line with any nonzero count.
pub fn reprice(
    book: &CompiledBook,
    sold: (&Basket, &Shopper, Instant),
    kept: &BTreeMap<u32, u32>,
    refunded: Money,
) -> Money {
    let (basket, customer, at) = sold;
    let paid = evaluate(book, basket, customer, at).paid();
    let mut left = basket.clone();
    left.lines.retain_mut(
        |line| match (kept.get(&line.line), line.quantity.pieces()) {
            (None, _) => true,
            (Some(0), _) => false,
            (Some(_), None) => true,
            (Some(pieces), Some(sold)) => {
                line.quantity = Quantity::each(i64::from(*pieces).min(sold));
                line.extended = line
                    .unit_price
                    .for_quantity(line.quantity, Rounding::HalfUp);
                true
            }
        },
    );
    let due = paid - evaluate(book, &left, customer, at).paid() - refunded;
    if due.is_negative() {
        Money::zero(basket.currency)
    } else {
        due
    }
}
