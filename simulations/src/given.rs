//! What customers were given of promotions that are given only so often.
//!
//! Each gift is kept here, with its place in its lane's journal, and a later
//! one is held against what its lane held as paying began: by that, nobody gives more than there is.

use std::sync::{Mutex, MutexGuard, PoisonError};

use catalog::CustomerId;
use sale::Receipt;

use crate::customers::{Customers, JournalEnds, JournalPosition, ReturnSource};
use crate::goods::{LIMITS, Limit};

/// What a receipt was given of one promotion.
struct Given {
    promotion: &'static str,
    place: JournalPosition,
    customer: Option<CustomerId>,
    times: i64,
    /// The lines that it was given on, and thousandths of them.
    goods: Vec<(ReturnSource, i64)>,
}

impl Given {
    fn of(limit: &Limit, receipt: &Receipt, place: JournalPosition) -> Option<Given> {
        let promotion = limit.promotion;
        let parts = receipt.totals.promotions.iter();
        let parts = parts.filter(|part| part.promotion == promotion);
        let times: i64 = parts.map(|part| i64::from(part.times)).sum();
        let lines = receipt.lines.iter().zip(&receipt.totals.lines);
        let lines = lines.filter(|(line, total)| {
            let mut parts = total.promotions.iter();
            line.detail.returned.is_none() && parts.any(|part| part.promotion == promotion)
        });
        let goods = lines.map(|(line, _)| {
            let of = (receipt.id.clone(), line.number);
            (of, line.quantity.milli())
        });
        (times > 0).then(|| Given {
            promotion,
            place,
            customer: receipt.customer.clone(),
            times,
            goods: goods.collect(),
        })
    }

    /// How often it counts at least, where no more than so much of a line came back: what does frees its
    /// share, rounded down.
    fn counts(&self, back_milli: impl Fn(&ReturnSource) -> i64) -> i64 {
        let goods = self.goods.iter();
        let back = goods.map(|(of, sold)| back_milli(of).clamp(0, *sold));
        let back: i64 = back.sum();
        let sold: i64 = self.goods.iter().map(|(_, sold)| sold).sum();
        self.times - self.times * back / sold.max(1)
    }

    /// Whether both count towards one limit.
    fn counts_with(&self, other: &Given, limit: &Limit) -> bool {
        let same_customer = self.customer.is_some() && self.customer == other.customer;
        self.promotion == other.promotion && (limit.in_store || same_customer)
    }
}

#[derive(Default)]
pub struct GivenOut(Mutex<Vec<Given>>);

impl GivenOut {
    fn lock(&self) -> MutexGuard<'_, Vec<Given>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A lane that held so much as paying began has given what this receipt says: what is wrong with
    /// that. `customers` know what came back.
    pub fn add(
        &self,
        receipt: &Receipt,
        place: JournalPosition,
        held: &JournalEnds,
        customers: &Customers,
    ) -> Option<String> {
        let mut all = self.lock();
        let mut wrong = None;
        for limit in &LIMITS {
            let Some(given) = Given::of(limit, receipt, place) else {
                continue;
            };
            let known = all.iter().filter(|before| {
                let counts = before.counts_with(&given, limit);
                counts && before.place.is_in(held)
            });
            let known = known.map(|before| before.counts(|of| customers.claimed_milli(of)));
            let known: i64 = known.sum();
            if known + given.times > i64::from(limit.times) {
                wrong = Some(format!(
                    "receipt {} was given {} {} times of {}, and the lane held that {known} were gone",
                    receipt.id, given.promotion, given.times, limit.times
                ));
            }
            all.push(given);
        }
        wrong
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ledger::LaneId;

    fn given(customer: Option<&str>, times: i64) -> Given {
        Given {
            promotion: LIMITS[0].promotion,
            place: JournalPosition {
                lane: LaneId([1; 16]),
                seq: 1,
            },
            customer: customer.map(CustomerId::from),
            times,
            goods: vec![(("R-1".to_owned(), 1), 2000), (("R-1".to_owned(), 2), 1000)],
        }
    }

    #[test]
    fn what_comes_back_frees_its_share_rounded_down() {
        let check = |back: [i64; 2], expected: i64| {
            let counts = given(None, 2).counts(|(_, line)| back[*line as usize - 1]);
            assert_eq!(counts, expected, "{back:?}");
        };
        check([0, 0], 2);
        check([1000, 0], 2);
        check([1000, 1000], 1);
        check([2000, 1000], 0);
        // Two lanes took it back.
        check([4000, 0], 1);
    }

    #[test]
    fn a_limit_counts_what_all_have_or_what_one_customer_has() {
        let check = |one: Option<&str>, other: Option<&str>, expected: [bool; 2]| {
            let both = [true, false].map(|in_store| {
                let limit = LIMITS.iter().find(|limit| limit.in_store == in_store);
                given(one, 1).counts_with(&given(other, 1), limit.unwrap())
            });
            assert_eq!(both, expected, "{one:?} {other:?}");
        };
        check(Some("701"), Some("701"), [true, true]);
        check(Some("701"), Some("702"), [true, false]);
        check(None, None, [true, false]);
    }
}
