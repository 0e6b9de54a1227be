//! Counts the exceptions that errands must have raised, from the entries that the store has applied.

use std::collections::BTreeMap;

use itertools::Itertools;
use ledger::{Entry, ExceptionKind, ExceptionRecord};
use model::{Event, SaleEvent, StockEvent};

use super::Check;
use crate::bad_records::BadRecord;
use crate::fixtures::RARE_ITEM;
use crate::store::Store;

/// The daily limit on one person's returns without a receipt that the product ships with, in cents.
const UNRECEIPTED_DAY_MAX_MINOR: i64 = 10_000;

/// Requires exactly the expected number of some kinds of exception, and returns those kinds.
pub fn check_counts(
    store: &Store,
    exceptions: &[ExceptionRecord],
    applied: &[(u64, Entry)],
) -> Vec<ExceptionKind> {
    if store.scenario.errands.is_empty() {
        return Vec::new();
    }
    let mut expected = BTreeMap::from([
        (
            ExceptionKind::ReturnedOverLimit,
            people_over_limit(store, applied),
        ),
        (
            ExceptionKind::StockBelowZero,
            usize::from(is_last_unit_sold_twice(applied)),
        ),
    ]);
    let bad = applied
        .iter()
        .filter_map(|(_, entry)| Some((BadRecord::of(entry)?, entry.lane)));
    for (entries, (record, _)) in bad.sorted().dedup_with_count() {
        let (kind, count) = record.exceptions(entries);
        *expected.entry(kind).or_default() += count;
    }
    expected.retain(|_, count| *count > 0);
    for (kind, count) in &expected {
        let found = exceptions.iter().filter(|it| it.kind == *kind).count();
        store.require(Check::Reported, found == *count, || {
            format!("it raised {kind:?} {found} times, not {count}")
        });
    }
    expected.into_keys().collect()
}

/// Returns how many people got more refunds without a receipt on one day than the settings allow.
fn people_over_limit(store: &Store, applied: &[(u64, Entry)]) -> usize {
    let limits = store.scenario.settings.get("unreceipted_returns");
    let limit = limits.and_then(|it| it.get("day_max_minor")?.as_integer());
    let limit = limit.unwrap_or(UNRECEIPTED_DAY_MAX_MINOR);
    let mut sums: BTreeMap<_, i64> = BTreeMap::new();
    for receipt in applied.iter().filter_map(|(_, entry)| entry.receipt()) {
        for (person, minor) in receipt.unreceipted_refunds() {
            *sums.entry((receipt.day, person)).or_default() += minor;
        }
    }
    sums.values().filter(|sum| **sum > limit).count()
}

/// Returns whether the only unit of [`RARE_ITEM`] was received, and then sold twice on one day.
fn is_last_unit_sold_twice(applied: &[(u64, Entry)]) -> bool {
    // A sale is its day, and the delivery is `None`.
    let steps = applied
        .iter()
        .filter_map(|(_, entry)| {
            let (at, step) = match entry.event()? {
                Event::Stock(StockEvent::StockMoved { item, at, .. }) if item.0 == RARE_ITEM => {
                    (at, None)
                }
                Event::Sale(SaleEvent::Completed { receipt, .. })
                    if receipt.lines.first()?.item.0 == RARE_ITEM =>
                {
                    (receipt.priced_at, Some(receipt.day))
                }
                _ => return None,
            };

            // Timestamps stay in the future after a fast clock has been corrected.
            let stamp = entry.timestamp().ok()?;
            let is_ahead = stamp.wall_ms > at.unix_ms + 5 * 60_000;
            let time_ms = if is_ahead { at.unix_ms } else { stamp.wall_ms };
            Some(((time_ms, stamp), step))
        })
        .collect_vec();

    // A sale from before the delivery took no tracked stock.
    let received = steps
        .iter()
        .find(|(_, step)| step.is_none())
        .map(|(at, _)| at);
    let mut steps = steps
        .iter()
        .filter(|(at, _)| Some(at) >= received)
        .map(|(_, step)| *step);
    steps.next() == Some(None) && steps.next().is_some_and(|day| steps.next() == Some(day))
}
