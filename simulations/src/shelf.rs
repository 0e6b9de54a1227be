//! The physical shelf, which knows nothing about journals or timestamps.
//!
//! Every count is correct, so the store's stock must equal the shelf in the end. The exception is a count that
//! was so close to a sale at another lane that their clocks cannot order them, and the store must then ask for
//! a recount. A request for a recount excuses nothing else.
//!
//! The shelf is empty when an item's first delivery arrives, so earlier sales do not count. A sale that the clocks
//! cannot order with that delivery may count or not.
//!
//! The store cannot know of work on a lost disk or a losing fork, until a later count reveals it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::time::Duration;

use model::{CartId, Receipt};
use parking_lot::{MappedMutexGuard, Mutex, MutexGuard};

use crate::accounts::ObservedResponse;

/// The size of an item's only delivery, in units.
pub const DELIVERY_UNITS: i64 = 10_000;

#[derive(Default)]
struct ShelfItem {
    milli: i64,
    delivery: Option<ShelfWork>,
    sales: Vec<(SaleKey, ObservedResponse)>,
    counts: Vec<ShelfWork>,
    /// The deliveries of an item that is never counted.
    restocks: Vec<ShelfWork>,
}

/// A delivery or a count.
struct ShelfWork {
    /// The id of the command.
    request: String,
    milli: i64,
    /// The number of the item's sales that had left the shelf.
    sales: usize,
    observed: ObservedResponse,
    is_answered: bool,
}

impl ShelfWork {
    fn is_close_to(&self, other: &ObservedResponse, skew: Duration) -> bool {
        self.observed.requested_at <= other.responded_at + skew
            && (!self.is_answered || other.requested_at <= self.observed.responded_at + skew)
    }
}

/// Identifies a receipt by its cart and time, because a clone prints the same receipt numbers.
type SaleKey = (CartId, u64);

fn sale_key(receipt: &Receipt) -> SaleKey {
    (receipt.cart, receipt.priced_at.unix_ms)
}

/// Returns the item of each line, and how the line changes its stock.
fn movements(receipt: &Receipt) -> impl Iterator<Item = (String, i64)> {
    receipt.lines.iter().map(|line| {
        let milli = match &line.detail.returned {
            None if line.detail.account.is_none() => -line.quantity.milli(),
            Some(of) if of.restock => line.quantity.milli(),
            _ => 0,
        };
        (line.item.to_string(), milli)
    })
}

/// The stock that the store must have of one item.
pub struct ExpectedStock {
    pub milli: i64,
    /// The results if the last count overrides some sales that were still waiting for their response. Their
    /// items were on the shelf, although a lane may already have journaled them.
    pub alternatives: Vec<i64>,
    /// The possible differences from `milli`, because of the sales that raced with the first delivery.
    pub start_slack: RangeInclusive<i64>,
    /// Whether the clocks cannot order the last count and some work at another lane.
    pub is_order_unknowable: bool,
    /// Whether the store has no certain quantity to compare a count with, and so cannot notice a wrong order.
    pub is_baseline_unknown: bool,
}

impl ShelfItem {
    /// Returns the quantity that was sold before the first of these deliveries, and how much more it may be.
    fn sold_before(
        &self,
        deliveries: &[&ShelfWork],
        sales: &[(SaleKey, i64)],
        skew: Duration,
    ) -> (i64, RangeInclusive<i64>) {
        let mut earlier = 0;
        let mut slack = 0..=0;
        for (key, moved) in sales.iter().filter(|_| !deliveries.is_empty()) {
            let sale = self
                .sales
                .iter()
                .find(|(of, _)| of == key)
                .map(|(_, sale)| sale);
            let precedes = |it: &&ShelfWork| {
                sale.is_some_and(|sale| sale.responded_at + skew < it.observed.requested_at)
            };
            let follows = |it: &&ShelfWork| {
                it.is_answered
                    && sale.is_some_and(|sale| it.observed.responded_at + skew < sale.requested_at)
            };
            if deliveries.iter().all(precedes) {
                earlier -= moved;
            } else if !deliveries.iter().any(follows) {
                slack = slack.start() - moved.max(&0)..=slack.end() - moved.min(&0);
            }
        }
        (earlier, slack)
    }

    /// `sales` and `requests` are the work that has reached the store.
    fn expected(
        &self,
        sales: &[(SaleKey, i64)],
        requests: &BTreeSet<String>,
        skew: Duration,
    ) -> ExpectedStock {
        let is_known = |work: &&ShelfWork| requests.contains(&work.request);
        let delivery = self.delivery.as_ref().filter(is_known);
        let counts = Vec::from_iter(self.counts.iter().filter(is_known));
        let from_count = |count: Option<&ShelfWork>| {
            let counted = &self.sales[..count.map_or(0, |it| it.sales)];
            let later = sales
                .iter()
                .filter(|(key, _)| counted.iter().all(|(of, _)| of != key));
            count.or(delivery).map_or(0, |it| it.milli) + later.map(|(_, milli)| milli).sum::<i64>()
        };
        let last = counts.last().copied();
        let restocks = Vec::from_iter(self.restocks.iter().filter(is_known));
        let deliveries = Vec::from_iter(restocks.iter().copied().chain(delivery));
        let (earlier, slack) = self.sold_before(&deliveries, sales, skew);
        let mut milli = from_count(last) + restocks.iter().map(|it| it.milli).sum::<i64>();
        if last.is_none() {
            milli += earlier;
        }

        let is_racing = |count: &ShelfWork| {
            let mut others = self
                .sales
                .iter()
                .map(|(_, observed)| observed)
                .chain(delivery.map(|it| &it.observed));
            from_count(Some(count)) != milli
                || others.any(|it| it.lane != count.observed.lane && count.is_close_to(it, skew))
        };
        let mut alternatives = vec![milli];
        if last.is_some() {
            for (key, moved) in sales.iter() {
                let seen = self.sales.iter().find(|(of, _)| of == key);
                // A single count during a sale must lead to a recount, but a second one confirms the first.
                let is_waiting = seen.is_none_or(|(_, sale)| {
                    let latest = counts.iter().rev().take(2);
                    latest
                        .filter(|it| it.is_close_to(sale, Duration::ZERO))
                        .count()
                        == 2
                });
                if is_waiting && *moved != 0 {
                    alternatives.extend(alternatives.clone().iter().map(|it| it - moved));
                }
            }
        }
        ExpectedStock {
            milli,
            alternatives,
            is_order_unknowable: last.is_some_and(|last| {
                counts
                    .iter()
                    .any(|it| it.is_close_to(&last.observed, skew) && is_racing(it))
            }),
            is_baseline_unknown: delivery.is_none() || slack != (0..=0),
            start_slack: if last.is_none() { slack } else { 0..=0 },
        }
    }
}

/// The next thing to do with an item.
pub enum ShelfTask {
    Receive,
    /// Enter this quantity, in thousandths.
    Count(i64),
    Wait,
}

#[derive(Default)]
pub struct Shelf(Mutex<BTreeMap<String, ShelfItem>>);

impl Shelf {
    fn item(&self, id: &str) -> MappedMutexGuard<'_, ShelfItem> {
        MutexGuard::map(self.0.lock(), |items| {
            items.entry(id.to_owned()).or_default()
        })
    }

    /// Returns an item's delivery until someone has taken it, and its count once all clocks are past the
    /// delivery. `skew` is the largest difference between two clocks.
    pub fn next_task(&self, item: &str, skew: Duration) -> ShelfTask {
        let item = self.item(item);
        match &item.delivery {
            None => ShelfTask::Receive,
            Some(it) if it.is_answered && it.observed.responded_at.elapsed() > skew => {
                ShelfTask::Count(item.milli)
            }
            Some(_) => ShelfTask::Wait,
        }
    }

    /// Records that a cashier is about to enter an item's delivery, or after that a count.
    pub fn begin(&self, item: &str, milli: i64, request: &str, observed: ObservedResponse) {
        let item = &mut *self.item(item);
        let work = ShelfWork {
            request: request.to_owned(),
            milli,
            sales: item.sales.len(),
            observed,
            is_answered: false,
        };
        if item.delivery.is_some() {
            item.counts.push(work);
        } else {
            item.milli = milli;
            item.delivery = Some(work);
        }
    }

    /// Records that a cashier is about to enter one of many deliveries of an item that is never counted.
    pub fn restock(&self, item: &str, milli: i64, request: String, observed: ObservedResponse) {
        self.item(item).restocks.push(ShelfWork {
            request,
            milli,
            sales: 0,
            observed,
            is_answered: false,
        });
    }

    /// Records that a lane has executed `request`. Its id is `executed` if it had to be approved again.
    pub fn finish(&self, item: &str, request: &str, executed: String, observed: ObservedResponse) {
        let item = &mut *self.item(item);
        let mut all = item
            .delivery
            .iter_mut()
            .chain(&mut item.counts)
            .chain(&mut item.restocks);
        if let Some(work) = all.rfind(|it| it.request == request) {
            work.request = executed;
            work.observed = observed;
            work.is_answered = true;
        }
    }

    pub fn record_receipt(&self, receipt: &Receipt, observed: &ObservedResponse) {
        for (item, milli) in movements(receipt).filter(|(_, milli)| *milli != 0) {
            let mut item = self.item(&item);
            item.milli += milli;
            item.sales.push((sale_key(receipt), observed.clone()));
        }
    }

    /// Returns the stock of the items on `receipts`. `requests` are the ids of the stock commands that have
    /// reached the store, and `skew` is the largest difference between two clocks.
    pub fn expected<'a>(
        &self,
        receipts: impl Iterator<Item = &'a Receipt>,
        requests: &BTreeSet<String>,
        skew: Duration,
    ) -> BTreeMap<String, ExpectedStock> {
        let mut sales: BTreeMap<String, Vec<_>> = BTreeMap::new();
        for receipt in receipts {
            for (item, milli) in movements(receipt) {
                sales
                    .entry(item)
                    .or_default()
                    .push((sale_key(receipt), milli));
            }
        }

        let expected = sales.into_iter().map(|(item, sales)| {
            let shelf = self.item(&item);
            (item, shelf.expected(&sales, requests, skew))
        });
        expected.collect()
    }
}
