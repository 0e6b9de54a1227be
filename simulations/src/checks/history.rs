//! Records price changes, price reads and lane admissions, along with the time of each request and response.
//!
//! The checks verify that these operations are linearizable and consistent with the prices that customers
//! were charged.

use std::collections::{BTreeMap, BTreeSet};

use catalog::ItemId;
use ledger::{Epoch, LaneId};
use model::{Line, Receipt};

use super::linearizability::{Operation, RegisterOp, is_linearizable};
use crate::fixtures;

/// The maximum number of price changes per simulation. The limit keeps the linearizability search tractable.
const CHANGES_MAX: usize = 30;
/// The maximum number of extra times that a proposal may have been committed. An attempt whose response was
/// lost may still have succeeded.
const EXTRA_COMMITS_MAX: usize = 2;
/// The price book version after the store's initial catalog is loaded.
const FIRST_VERSION: u64 = 1;

/// The store's response to a price change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PriceChangeResponse {
    pub at_us: u64,
    pub version: u64,
}

/// A proposed price change.
#[derive(Clone, Debug)]
pub struct PriceProposal {
    /// The time of the request, in microseconds of virtual time.
    pub requested_us: u64,
    /// `None` if there was no response, in which case the change may or may not have been committed.
    pub response: Option<PriceChangeResponse>,
    /// The new price of each item, in minor units.
    pub prices: BTreeMap<ItemId, i64>,
}

/// An attempt by head office to publish new prices.
#[derive(Clone, Debug)]
pub struct PublishAttempt {
    /// The change number from [`History::next_change_number`]. It is also used as the publication's author.
    pub number: usize,
    /// The time of the request, in microseconds of virtual time.
    pub requested_us: u64,
    /// The publication number, or `None` if the publication may or may not have been stored.
    pub response: Option<u64>,
    pub prices: BTreeMap<ItemId, i64>,
    /// Whether the publication includes a record that the store cannot use.
    pub has_unusable_record: bool,
}

/// A price that a manager read after making a change.
#[derive(Clone, Debug)]
struct Read {
    requested_us: u64,
    responded_us: u64,
    item: ItemId,
    price: i64,
}

/// The admission of a lane to the store.
#[derive(Clone, Copy, Debug)]
pub struct Admission {
    pub requested_us: u64,
    pub responded_us: u64,
    pub epoch: Epoch,
    /// The lane number that the store assigned.
    pub number: u32,
    pub node: u64,
}

#[derive(Clone, Debug, Default)]
pub struct History {
    begun: usize,
    admissions: Vec<Admission>,
    changes: Vec<PriceProposal>,
    reads: Vec<Read>,
    publishing: Vec<PublishAttempt>,
    /// The publications that the store applied, each with the price book version that it created. Filled in
    /// once the store has settled.
    applied: Vec<PriceProposal>,
}

impl History {
    /// Returns the number for a new change, or `None` once the limit is reached.
    pub fn next_change_number(&mut self) -> Option<usize> {
        let number = self.begun;
        self.begun += 1;
        (number < CHANGES_MAX).then_some(number)
    }

    pub fn record_admission(&mut self, admission: Admission) {
        self.admissions.push(admission);
    }

    pub fn record_change(&mut self, change: PriceProposal) {
        self.changes.push(change);
    }

    pub fn record_publish_attempt(&mut self, publishing: PublishAttempt) {
        self.publishing.push(publishing);
    }

    pub fn publish_attempts(&self) -> &[PublishAttempt] {
        &self.publishing
    }

    /// Records that the store applied a publication, creating price book version `version`. The time at which
    /// this happened is unknown.
    pub fn record_applied(&mut self, publishing: &PublishAttempt, version: u64) {
        self.applied.push(PriceProposal {
            requested_us: publishing.requested_us,
            response: Some(PriceChangeResponse {
                at_us: u64::MAX,
                version,
            }),
            prices: publishing.prices.clone(),
        });
    }

    /// Records a read that started at `requested_us` and returned `price` at `responded_us`.
    pub fn record_read(&mut self, item: &ItemId, requested_us: u64, responded_us: u64, price: i64) {
        self.reads.push(Read {
            requested_us,
            responded_us,
            item: item.clone(),
            price,
        });
    }

    /// Describes each way in which the price changes and reads are not linearizable.
    pub fn check_price_order(&self) -> Vec<String> {
        let mut wrong = Vec::new();
        let mut answered: Vec<(&PriceProposal, PriceChangeResponse)> = Vec::new();
        for change in self.changes.iter().chain(&self.applied) {
            answered.extend(change.response.map(|response| (change, response)));
        }
        for (i, (one, first)) in answered.iter().enumerate() {
            for (other, second) in &answered[i + 1..] {
                if first.version == second.version {
                    wrong.push(format!(
                        "two changes both produced version {}",
                        first.version
                    ));
                }
                let is_before = first.at_us < other.requested_us && first.version > second.version;
                let is_after = second.at_us < one.requested_us && second.version > first.version;
                if is_before || is_after {
                    wrong.push(format!(
                        "versions {} and {} contradict the real-time order",
                        first.version, second.version
                    ));
                }
            }
        }
        for item in self.items() {
            if !self.is_linearizable(&item) {
                wrong.push(format!(
                    "the prices of {item} that managers read are not linearizable"
                ));
            }
        }
        wrong
    }

    /// Describes each pair of admissions that is not linearizable. A later admission must get a higher lane
    /// number and node id. Admissions in different epochs are independent.
    pub fn check_admissions(&self) -> Vec<String> {
        let mut wrong = Vec::new();
        for (i, one) in self.admissions.iter().enumerate() {
            let others = self.admissions[i + 1..].iter();
            for other in others.filter(|other| other.epoch == one.epoch) {
                let (first, second) = if one.requested_us > other.responded_us {
                    (other, one)
                } else {
                    (one, other)
                };
                let is_ordered = first.responded_us < second.requested_us;
                let rises = first.number < second.number && first.node < second.node;
                let differ = first.number != second.number && first.node != second.node;
                if !(differ && (rises || !is_ordered)) {
                    wrong.push(format!(
                        "admissions {first:?} and {second:?} are not linearizable"
                    ));
                }
            }
        }
        wrong
    }

    fn items(&self) -> BTreeSet<ItemId> {
        self.reads.iter().map(|read| read.item.clone()).collect()
    }

    fn is_linearizable(&self, item: &ItemId) -> bool {
        let mut operations = Vec::new();
        for change in &self.changes {
            let Some(price) = change.prices.get(item) else {
                continue;
            };
            let write = Operation {
                op: RegisterOp::Write(*price),
                from: change.requested_us,
                to: None,
                required: false,
            };
            operations.extend([write; EXTRA_COMMITS_MAX]);
            operations.extend(change.response.map(|response| Operation {
                to: Some(response.at_us),
                required: true,
                ..write
            }));
        }
        let taken = self.applied.iter();
        operations.extend(taken.filter_map(|change| {
            Some(Operation {
                op: RegisterOp::Write(*change.prices.get(item)?),
                from: change.requested_us,
                to: None,
                required: true,
            })
        }));
        let reads = self.reads.iter().filter(|read| read.item == *item);
        operations.extend(reads.map(|read| Operation {
            op: RegisterOp::Read(read.price),
            from: read.requested_us,
            to: Some(read.responded_us),
            required: true,
        }));
        is_linearizable(fixtures::initial_price_minor(&item.0), &operations)
    }

    /// Describes each receipt line whose price differs from its price in the cart's pinned price book
    /// version. The check is skipped if any price change up to that version was never acknowledged.
    ///
    /// A sale started at another lane may pin a version that `lane` has not applied yet. In that case `lane`
    /// charges the newest prices it has, rather than turn the customer away.
    pub fn check_prices(&self, lane: LaneId, receipt: &Receipt) -> Vec<String> {
        let pinned = receipt.book.0;
        let mut by_version: BTreeMap<u64, &PriceProposal> = BTreeMap::new();
        for change in self.changes.iter().chain(&self.applied) {
            by_version.extend(change.response.map(|response| (response.version, change)));
        }
        let is_known =
            (FIRST_VERSION + 1..=pinned).all(|version| by_version.contains_key(&version));
        if !is_known {
            return Vec::new();
        }
        // Skip returns, which use the original sale price, and account payments, which have no list price.
        let sold = receipt.lines.iter();
        let sold = sold.filter(|line| {
            let detail = &line.detail;
            detail.returned.is_none() && detail.account.is_none()
        });
        let price_at = |line: &Line, version: u64| {
            let changes = by_version.range(..=version).rev();
            let mut changed =
                changes.filter_map(|(_, change)| change.prices.get(&line.item).copied());
            let first = || fixtures::initial_price_minor(&line.item.0);
            changed.next().unwrap_or_else(first)
        };
        let was_resumed = receipt.cart.lane != lane;
        let lines = sold.filter_map(|line| {
            let price = price_at(line, pinned);
            let charged = line.unit_price.minor();
            let is_older =
                was_resumed && (FIRST_VERSION..pinned).any(|v| price_at(line, v) == charged);
            (charged != price && !is_older).then(|| {
                let (id, item) = (&receipt.id, &line.item);
                format!(
                    "receipt {id} charges {charged} for {item}, but version {pinned} has {price}"
                )
            })
        });
        lines.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn change(price: i64, requested_us: u64, response: Option<(u64, u64)>) -> PriceProposal {
        PriceProposal {
            requested_us,
            response: response.map(|(at_us, version)| PriceChangeResponse { at_us, version }),
            prices: BTreeMap::from([(ItemId::from("MILK"), price)]),
        }
    }

    #[test]
    fn admission_numbers_must_follow_real_time_order() {
        let check = |admissions: [(u64, u64, u32, u64); 2], is_right: bool| {
            let mut history = History::default();
            for (requested_us, responded_us, number, node) in admissions {
                history.record_admission(Admission {
                    requested_us,
                    responded_us,
                    epoch: Epoch::FIRST,
                    number,
                    node,
                });
            }
            let wrong = history.check_admissions();
            assert_eq!(wrong.is_empty(), is_right, "{wrong:?}");
        };
        check([(1, 2, 2, 5), (3, 4, 3, 9)], true);
        check([(3, 4, 3, 9), (1, 2, 2, 5)], true);
        check([(1, 2, 3, 9), (3, 4, 2, 5)], false);
        check([(1, 2, 2, 9), (3, 4, 3, 5)], false);
        // Overlapping admissions may be in either order, but must not share a number or node id.
        check([(1, 4, 3, 9), (2, 3, 2, 5)], true);
        check([(1, 4, 2, 5), (2, 3, 2, 9)], false);
        check([(1, 4, 2, 5), (2, 3, 3, 5)], false);
    }

    #[test]
    fn detects_changes_that_violate_real_time_order() {
        let check = |changes: &[PriceProposal], reads: &[(u64, u64, i64)], expected: usize| {
            let mut history = History::default();
            changes
                .iter()
                .cloned()
                .for_each(|c| history.record_change(c));
            for (charged, answered, price) in reads {
                history.record_read(&ItemId::from("MILK"), *charged, *answered, *price);
            }
            assert_eq!(history.check_price_order().len(), expected, "{history:?}");
        };
        let two = [change(200, 1, Some((2, 2))), change(210, 3, Some((4, 3)))];
        check(&two, &[(5, 6, 210)], 0);
        check(&[two[1].clone(), two[0].clone()], &[], 0);
        // These histories are invalid: they lose a change, or their versions contradict the real-time order.
        check(&two, &[(5, 6, 189)], 1);
        check(
            &[change(200, 1, Some((2, 3))), change(210, 3, Some((4, 2)))],
            &[],
            1,
        );
        check(
            &[change(200, 1, Some((2, 2))), change(210, 3, Some((4, 2)))],
            &[],
            1,
        );
        // An unacknowledged change may or may not be visible.
        check(&[change(200, 1, None)], &[(5, 6, 189), (7, 8, 200)], 0);
        check(&[change(200, 1, None)], &[(5, 6, 200), (7, 8, 189)], 1);
    }
}
