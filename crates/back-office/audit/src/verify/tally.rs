//! Recomputes totals, stock and receipt counts from journal entries.

use std::collections::{BTreeMap, BTreeSet};

use catalog::ItemId;
use itertools::Itertools;
use ledger::{
    CountedReceipts, DayFigures, DayTotals, Ed25519Verifier, Entry, Fact, LaneId, LaneKeys,
};
use model::{BusinessDay, Event, ReceiptId};
use money::{Currency, Money};

use super::audit::Audit;
use super::books::BookCheck;

/// Totals by business day and lane.
pub type TotalsByDay = BTreeMap<(BusinessDay, LaneId), DayFigures>;

/// Sales totals and stock movements, recomputed from journal entries.
#[derive(Default)]
pub struct EntryTally {
    pub totals: DayTotals,
    /// Checks each receipt, if set.
    pub books: Option<BookCheck>,
    /// The net stock movement for each item, in thousandths of its unit. A negative value means that stock
    /// decreased.
    pub stock_milli: BTreeMap<ItemId, i64>,
    /// The lanes that were admitted with the same number as another. Their receipt numbers may coincide.
    duplicate_lanes: BTreeSet<LaneId>,
    receipts: BTreeSet<(ReceiptId, Option<LaneId>)>,
    counted: CountedReceipts,
    /// The store's currency, if it is known. The store quarantines a receipt in any other.
    pub currency: Option<Currency>,
    /// Receipts whose amounts could not be added to their day's total.
    pub uncountable: Vec<String>,
    /// Entries that are invalid or that this release cannot read.
    pub unreadable: u64,
}

/// The effect of an entry on the tally.
#[derive(PartialEq)]
pub enum TallyEffect {
    NoSale,
    Sale,
    /// A receipt with this id has already been counted.
    Duplicate(String),
}

impl EntryTally {
    pub fn new(duplicate_lanes: BTreeSet<LaneId>) -> EntryTally {
        EntryTally {
            duplicate_lanes,
            ..EntryTally::default()
        }
    }

    fn is_foreign(&self, event: &Event) -> bool {
        let currencies = self.currency.zip(event.posting_currency());
        currencies.is_some_and(|(own, found)| own != found)
    }

    pub fn add_entry(&mut self, entry: &Entry, keys: &LaneKeys) -> TallyEffect {
        let Ok(body) = entry.verified_body(keys, &Ed25519Verifier) else {
            self.unreadable += 1;
            return TallyEffect::NoSale;
        };
        let is_salvaged = matches!(body.fact, Fact::Salvaged { .. });
        let Some(counted) = self.counted.admit(&body) else {
            return if is_salvaged {
                TallyEffect::NoSale
            } else {
                TallyEffect::Sale
            };
        };
        let Fact::Register { event, .. } = &counted.fact else {
            return TallyEffect::NoSale;
        };
        if self.is_foreign(event) {
            self.unreadable += 1;
            return TallyEffect::NoSale;
        }

        self.move_stock(event);
        let is_counted = self.totals.add_event(counted.lane, event).is_ok();
        let Some(receipt) = event.receipt() else {
            return TallyEffect::NoSale;
        };
        if let Some(books) = &mut self.books {
            books.check_receipt(receipt);
            books.follow_funds(receipt);
        }
        if !is_counted {
            self.uncountable.push(receipt.id.to_string());
        }

        let series = self.duplicate_lanes.get(&entry.lane).copied();
        // A salvaged receipt is not a sale of this journal, and may share its number with one.
        if is_salvaged {
            TallyEffect::NoSale
        } else if self.receipts.insert((receipt.id.clone(), series)) {
            TallyEffect::Sale
        } else {
            TallyEffect::Duplicate(receipt.id.to_string())
        }
    }

    fn move_stock(&mut self, event: &Event) {
        for one in event.stock_moves() {
            let stock = self.stock_milli.entry(one.item.clone()).or_default();
            let moved = i64::try_from(one.milli).unwrap_or(i64::MAX);
            *stock = stock.saturating_add(moved);
        }
    }

    pub fn receipt_count(&self) -> u64 {
        (self.receipts.len() + self.counted.salvaged.len()) as u64
    }
}

/// Compares stored totals with recomputed ones, and describes each mismatch.
pub fn mismatched_totals(
    audit: &Audit,
    stored: &TotalsByDay,
    counted: &TotalsByDay,
) -> Vec<String> {
    let keys = stored.keys().merge(counted.keys()).dedup();
    keys.filter(|key| stored.get(key) != counted.get(key))
        .map(|key| {
            let (day, lane) = *key;
            format!(
                "{}, {day}: the stored total is {}, but the receipts add up to {}.",
                audit.lane_name(lane),
                describe_total(stored.get(key)),
                describe_total(counted.get(key))
            )
        })
        .collect()
}

fn describe_total(total: Option<&DayFigures>) -> String {
    match total {
        None => "no sales".to_owned(),
        Some(total) => format!(
            "{} receipts, {} lines, {} {} in total",
            total.sales.receipts,
            total.lines,
            Money::from_minor(total.sales.total, total.currency),
            total.currency,
        ),
    }
}
