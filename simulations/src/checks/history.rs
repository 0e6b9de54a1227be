//! Records price changes, price reads and lane admissions, and checks that the admissions are linearizable.
//! The `prices` module checks the rest.

use std::collections::BTreeMap;

use catalog::ItemId;
use ledger::Epoch;
use model::RECEIPT_SERIES;

use super::PriceList;

/// The maximum number of price changes per simulation.
const CHANGES_MAX: usize = 30;

/// An attempt by head office to publish new prices.
#[derive(Clone, Debug)]
pub struct PublishAttempt {
    /// The change number from [`History::next_change_number`]. It is also used as the publication's author.
    pub number: usize,
    /// The publication number, or `None` if the publication may or may not have been stored.
    pub response: Option<u64>,
    pub prices: BTreeMap<ItemId, i64>,
    /// Whether the publication includes a record that the store cannot use.
    pub has_unusable_record: bool,
}

/// The admission of a lane to the store.
#[derive(Clone, Copy, Debug)]
pub struct Admission {
    pub requested_us: u64,
    pub responded_us: u64,
    /// The lane number that the store assigned.
    pub number: u32,
    pub epoch: Epoch,
}

#[derive(Clone, Debug, Default)]
pub struct History {
    begun: usize,
    pub admissions: Vec<Admission>,
    /// The new prices of each change that a manager requested, in minor units.
    pub changes: Vec<BTreeMap<ItemId, i64>>,
    pub price_reads: Vec<PriceList>,
    pub publish_attempts: Vec<PublishAttempt>,
}

impl History {
    /// Returns the number for a new change, or `None` once the limit is reached.
    pub fn next_change_number(&mut self) -> Option<usize> {
        let number = self.begun;
        self.begun += 1;
        (number < CHANGES_MAX).then_some(number)
    }

    /// Returns whether a manager ever requested this price.
    pub fn was_requested(&self, item: &ItemId, price: i64) -> bool {
        self.changes
            .iter()
            .any(|change| change.get(item) == Some(&price))
    }

    /// Describes each pair of admissions that is not linearizable. A later admission must get a higher lane
    /// number, unless either was drawn at random. Admissions in different epochs are independent.
    pub fn check_admissions(&self) -> Vec<String> {
        let mut wrong = Vec::new();
        for (i, one) in self.admissions.iter().enumerate() {
            for other in &self.admissions[i + 1..] {
                let (first, second) = if one.requested_us > other.responded_us {
                    (other, one)
                } else {
                    (one, other)
                };
                let are_counted = [one, other]
                    .iter()
                    .all(|it| !RECEIPT_SERIES.contains(&it.number));
                let is_reversed = are_counted
                    && first.responded_us < second.requested_us
                    && first.number > second.number;
                if one.epoch == other.epoch && (is_reversed || one.number == other.number) {
                    wrong.push(format!(
                        "admissions {first:?} and {second:?} are not linearizable"
                    ));
                }
            }
        }
        wrong
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn admission_numbers_must_follow_real_time_order() {
        let check = |admissions: [(u64, u64, u32); 2], is_right: bool| {
            let mut history = History::default();
            for (requested_us, responded_us, number) in admissions {
                history.admissions.push(Admission {
                    requested_us,
                    responded_us,
                    number,
                    epoch: Epoch::FIRST,
                });
            }
            let wrong = history.check_admissions();
            assert_eq!(wrong.is_empty(), is_right, "{wrong:?}");
        };
        check([(1, 2, 2), (3, 4, 3)], true);
        check([(3, 4, 3), (1, 2, 2)], true);
        check([(1, 2, 3), (3, 4, 2)], false);
        // Overlapping admissions may be in either order, but must not share a number.
        check([(1, 4, 3), (2, 3, 2)], true);
        check([(1, 4, 2), (2, 3, 2)], false);
    }
}
