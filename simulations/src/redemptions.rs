//! Tracks redemptions of promotions that have a limit.
//!
//! Each redemption is recorded with its journal position. A later redemption is checked against the entries
//! that its lane held when payment began, so no lane may knowingly exceed a limit.

use std::ops::Range;

use catalog::CustomerId;
use model::Receipt;
use parking_lot::Mutex;

use crate::customers::{Customers, JournalPosition, ReturnSource, SimJournalHeads};
use crate::fixtures::{LimitedOffer, limited_offers};

/// The redemptions of one promotion on one receipt.
struct Redemption {
    promotion: &'static str,
    place: JournalPosition,
    customer: Option<CustomerId>,
    times: i64,
    units: Vec<DiscountedUnit>,
}

/// A piece or a weighed line that a promotion discounted.
struct DiscountedUnit {
    line: ReturnSource,
    /// The part of the line's quantity that this unit occupies in the order of returns, in thousandths.
    milli: Range<i64>,
}

impl Redemption {
    fn from_receipt(
        limit: &LimitedOffer,
        receipt: &Receipt,
        place: JournalPosition,
    ) -> Option<Redemption> {
        let promotion = limit.promotion;
        let parts = receipt
            .totals
            .promotions
            .iter()
            .filter(|part| part.promotion == promotion);
        let times: i64 = parts.map(|part| i64::from(part.times)).sum();
        let lines = receipt.lines.iter().zip(&receipt.totals.lines);
        let lines = lines.filter(|(line, total)| {
            let mut parts = total.promotions.iter();
            line.detail.returned.is_none() && parts.any(|part| part.promotion == promotion)
        });

        let mut units = Vec::new();
        for (line, total) in lines {
            let mut has_offer = Vec::new();
            for group in &total.units {
                let is_named = group.offers.iter().any(|offer| offer.0 == promotion);
                has_offer.extend(vec![is_named; group.count as usize]);
            }

            let pieces = line.quantity.pieces().unwrap_or(1).max(1);
            let size = line.quantity.milli() / pieces;
            for piece in 0..pieces {
                if has_offer.get(piece as usize) != Some(&false) {
                    units.push(DiscountedUnit {
                        line: (receipt.id.to_string(), line.number),
                        milli: piece * size..(piece + 1) * size,
                    });
                }
            }
        }

        (times > 0).then(|| Redemption {
            promotion,
            place,
            customer: receipt.customer.clone(),
            times,
            units,
        })
    }

    /// Returns a lower bound on the number of redemptions that still count toward the limit.
    ///
    /// Returning discounted units frees their share of redemptions, rounded down. `returned_milli` gives an
    /// upper bound on the quantity returned from each line.
    fn remaining_count(&self, returned_milli: impl Fn(&ReturnSource) -> i64) -> i64 {
        let back: i64 = self
            .units
            .iter()
            .map(|DiscountedUnit { line, milli }| {
                let returned = returned_milli(line).clamp(milli.start, milli.end) - milli.start;
                1000 * returned / (milli.end - milli.start).max(1)
            })
            .sum();
        let sold = 1000 * self.units.len() as i64;
        self.times - self.times * back / sold.max(1)
    }

    /// Returns whether both redemptions count toward the same limit.
    fn shares_limit_with(&self, other: &Redemption, limit: &LimitedOffer) -> bool {
        let same_customer = self.customer.is_some() && self.customer == other.customer;
        self.promotion == other.promotion && (limit.is_store_wide || same_customer)
    }
}

#[derive(Default)]
pub struct RedemptionLog(Mutex<Vec<Redemption>>);

impl RedemptionLog {
    /// Records the redemptions on a receipt. Returns an error message if the lane knowingly exceeded a limit.
    ///
    /// `held` contains the lane's journal heads from when payment began, and `customers` tracks the returns.
    pub fn record_receipt(
        &self,
        receipt: &Receipt,
        place: JournalPosition,
        held: &SimJournalHeads,
        customers: &Customers,
    ) -> Option<String> {
        let mut all = self.0.lock();
        let mut wrong = None;
        for limit in limited_offers() {
            let Some(redemption) = Redemption::from_receipt(limit, receipt, place) else {
                continue;
            };
            let known: i64 = all
                .iter()
                .filter(|it| {
                    it.shares_limit_with(&redemption, limit) && it.place.is_covered_by(held)
                })
                .map(|it| it.remaining_count(|of| customers.claimed_milli(of)))
                .sum();
            if known + redemption.times > i64::from(limit.times) {
                wrong = Some(format!(
                    "receipt {} redeemed {} {} times with a limit of {}, although the lane \
                     knew of {known} earlier redemptions",
                    receipt.id, redemption.promotion, redemption.times, limit.times
                ));
            }
            all.push(redemption);
        }
        wrong
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ledger::LaneId;

    fn redemption(customer: Option<&str>, times: i64) -> Redemption {
        let unit = |line, milli| DiscountedUnit {
            line: ("R-1".to_owned(), line),
            milli,
        };
        Redemption {
            promotion: limited_offers()[0].promotion,
            place: JournalPosition {
                lane: LaneId([1; 16]),
                seq: 1,
            },
            customer: customer.map(CustomerId::from),
            times,
            units: vec![unit(1, 0..1000), unit(1, 1000..2000), unit(2, 0..1000)],
        }
    }

    #[test]
    fn returns_release_a_proportional_share_rounded_down() {
        let check = |back: [i64; 2], expected: i64| {
            let counts = redemption(None, 2).remaining_count(|(_, line)| back[*line as usize - 1]);
            assert_eq!(counts, expected, "{back:?}");
        };
        check([0, 0], 2);
        check([1000, 0], 2);
        check([1000, 1000], 1);
        check([2000, 1000], 0);
        // Two lanes refunded the same line. The duplicate refund releases nothing more.
        check([4000, 0], 1);
    }

    #[test]
    fn limits_apply_per_store_or_per_customer() {
        let check = |one: Option<&str>, other: Option<&str>, expected: [bool; 2]| {
            let both = [true, false].map(|in_store| {
                let limit = limited_offers()
                    .iter()
                    .find(|limit| limit.is_store_wide == in_store);
                redemption(one, 1).shares_limit_with(&redemption(other, 1), limit.unwrap())
            });
            assert_eq!(both, expected, "{one:?} {other:?}");
        };
        check(Some("701"), Some("701"), [true, true]);
        check(Some("701"), Some("702"), [true, false]);
        check(None, None, [true, false]);
    }
}
