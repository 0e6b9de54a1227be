//! Loyalty points.

use std::collections::BTreeMap;

use catalog::CustomerId;
use money::Money;

use crate::{Receipt, RefundableTender, Tender};

/// Distinguishes points keys from store credit numbers, which never start with this prefix.
const KEY_PREFIX: &str = "points:";

/// Returns the key of a customer's points balance, for use with `sale::StoreQueries::credit_minor`.
pub fn points_key(customer: &CustomerId) -> String {
    format!("{KEY_PREFIX}{customer}")
}

/// Returns the customer id in a key created by [`points_key`].
pub fn parse_points_key(key: &str) -> Option<&str> {
    key.strip_prefix(KEY_PREFIX)
}

impl Receipt {
    /// Returns the points spent on this receipt, by customer. Refunded points are negative.
    pub fn points_spent(&self) -> impl Iterator<Item = (&CustomerId, i64)> {
        self.tenders.iter().filter_map(|tender| match tender {
            Tender::Points {
                customer, points, ..
            } => Some((customer, *points)),
            _ => None,
        })
    }

    /// Returns the points to deduct when items are returned. `returned_milli` maps each line number to the
    /// returned quantity in thousandths. A full return deducts all points earned.
    pub fn points_to_deduct(&self, returned_milli: &BTreeMap<u32, i64>) -> i64 {
        let earned = self.totals.points_total();
        if earned <= 0 || returned_milli.is_empty() {
            return 0;
        }
        let (mut cost, mut refunded) = (0_i128, 0_i128);
        let sold = self.lines.iter().filter(|l| l.detail.returned.is_none());
        for line in sold {
            let total = self.totals.lines.iter().find(|t| t.line == line.number);
            let net = total.map_or(0, |total| i128::from(total.net().minor().max(0)));
            let milli = i128::from(line.quantity.milli()).max(1);
            let returned = returned_milli.get(&line.number).copied().unwrap_or(0);
            cost += net;
            refunded += net * i128::from(returned).clamp(0, milli) / milli;
        }
        if cost == 0 {
            return 0;
        }
        let points = i128::from(earned) * refunded / cost;
        i64::try_from(points).expect("bounded by the points earned")
    }
}

impl RefundableTender {
    /// Returns the customer who paid with points, and the points to refund for `amount`. `amount` and the
    /// resulting points are both negative. Partial refunds add up to exactly the points spent.
    pub fn points_to_refund(&self, amount: Money) -> Option<(CustomerId, i64)> {
        let Tender::Points {
            customer, points, ..
        } = &self.tender
        else {
            return None;
        };
        let before = self.paid_minor - self.refundable_minor;
        let up_to = |minor: i64| {
            let share =
                i128::from(*points) * i128::from(minor) / i128::from(self.paid_minor.max(1));
            i64::try_from(share).unwrap_or(*points)
        };
        let refunded = up_to(before) - up_to(before.saturating_sub(amount.minor()));
        Some((customer.clone(), refunded))
    }
}
