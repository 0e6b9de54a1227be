//! Computes refunds for returned units.
//!
//! The two `ReturnPolicy` options read each unit's price from the original pricing. The refunds for a line
//! therefore always sum to the amount paid, regardless of the order or number of returns.
//!
//! The third option is `reprice`. It computes what the kept units alone would have cost at the time of the
//! sale, and refunds the difference.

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
    /// Returns the refund for `count` units from a line, excluding added tax and deposits. `returned` is the
    /// number of units that were returned earlier. A weighed line counts as one unit.
    ///
    /// Returns `None` if too few units remain.
    pub fn refund_amount(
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
    pub fn total_paid(&self) -> Money {
        let paid = self.units.iter();
        let paid = paid.map(|units| units.paid.times(i64::from(units.count)));
        paid.fold(Money::zero(self.currency), |sum, paid| sum + paid)
    }
}

/// Computes a refund by repricing the units that the customer keeps. The refund is the amount paid, minus
/// what the kept units would have cost at the time of the sale, minus earlier refunds. It is never negative.
/// Once everything is returned, the refunds sum to the amount paid.
///
/// `kept` maps line numbers to the number of pieces kept. A line that is not listed is kept in full. A
/// weighed line is also kept in full unless its count is zero.
pub fn reprice(
    book: &CompiledBook,
    sold: (&Basket, &Shopper, Instant),
    kept: &BTreeMap<u32, u32>,
    refunded: Money,
) -> Money {
    let (basket, customer, at) = sold;
    let paid = evaluate(book, basket, customer, at).total_paid();

    let mut left = basket.clone();
    left.lines.retain_mut(
        |line| match (kept.get(&line.line), line.quantity.pieces()) {
            (None, _) => true,
            (Some(0), _) => false,
            (Some(_), None) => true,
            (Some(pieces), Some(sold)) => {
                line.quantity = Quantity::each(i64::from(*pieces).min(sold));
                line.extended = line
                    .exact_price()
                    .for_quantity(line.quantity, Rounding::HalfUp);
                true
            }
        },
    );

    let due = paid - evaluate(book, &left, customer, at).total_paid() - refunded;
    if due.is_negative() {
        Money::zero(basket.currency)
    } else {
        due
    }
}
