//! The physical shelf, which knows nothing about journals or timestamps.
//!
//! Every count is correct, so the store's stock must equal the shelf in the end. The exception is a count that
//! was so close to a sale at another lane that their clocks cannot order them, and the store must then ask for
//! a recount. A request for a recount excuses nothing else.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use model::Receipt;

use crate::accounts::ObservedResponse;

/// The size of an item's only delivery, in units.
pub const DELIVERY_UNITS: i64 = 10_000;

#[derive(Default)]
struct ShelfItem {
    milli: i64,
    is_ordered: bool,
    delivery: Option<ObservedResponse>,
    sales: Vec<ObservedResponse>,
    counts: Vec<ObservedResponse>,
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
    fn items(&self) -> MutexGuard<'_, BTreeMap<String, ShelfItem>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns an item's delivery until someone has taken it, and its count once all clocks are past the
    /// delivery. `skew` is the largest difference between two clocks.
    pub fn next_task(&self, item: &str, skew: Duration) -> ShelfTask {
        let mut items = self.items();
        let item = items.entry(item.to_owned()).or_default();
        if !std::mem::replace(&mut item.is_ordered, true) {
            return ShelfTask::Receive;
        }
        match &item.delivery {
            Some(delivery) if delivery.responded_at.elapsed() > skew => {
                ShelfTask::Count(item.milli)
            }
            _ => ShelfTask::Wait,
        }
    }

    pub fn record_delivery(&self, item: &str, observed: ObservedResponse) {
        let mut items = self.items();
        let item = items.entry(item.to_owned()).or_default();
        item.milli += DELIVERY_UNITS * 1000;
        item.delivery = Some(observed);
    }

    pub fn record_count(&self, item: &str, observed: ObservedResponse) {
        self.items()
            .entry(item.to_owned())
            .or_default()
            .counts
            .push(observed);
    }

    pub fn record_receipt(&self, receipt: &Receipt, observed: &ObservedResponse) {
        let mut items = self.items();
        for line in &receipt.lines {
            let item = items.entry(line.item.to_string()).or_default();
            item.milli += match &line.detail.returned {
                None => -line.quantity.milli(),
                Some(of) if of.restock => line.quantity.milli(),
                Some(_) => continue,
            };
            item.sales.push(observed.clone());
        }
    }

    /// Returns the quantity of an item that was delivered, in thousandths.
    pub fn delivered_milli(&self, item: &str) -> i64 {
        let is_delivered = self
            .items()
            .get(item)
            .is_some_and(|it| it.delivery.is_some());
        i64::from(is_delivered) * DELIVERY_UNITS * 1000
    }

    /// Returns whether a sale at another lane was within `skew` of one of the counts that may be an item's last.
    pub fn is_order_unknowable(&self, item: &str, skew: Duration) -> bool {
        let are_close = |one: &ObservedResponse, other: &ObservedResponse| {
            one.requested_at <= other.responded_at + skew
                && other.requested_at <= one.responded_at + skew
        };
        let items = self.items();
        items
            .get(item)
            .is_some_and(|ShelfItem { sales, counts, .. }| {
                let is_last = |count: &&ObservedResponse| {
                    counts.last().is_some_and(|last| are_close(count, last))
                };
                let mut last = counts.iter().filter(is_last);
                last.any(|count| {
                    sales
                        .iter()
                        .any(|sale| sale.lane != count.lane && are_close(sale, count))
                })
            })
    }
}
