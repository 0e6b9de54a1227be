//! The stock ledger. On-hand stock is the latest count plus the movements that follow it.
//!
//! Invariant: quantities, variances and requests for a recount do not depend on the order in which the lanes'
//! entries are applied. Neither does the cost of sales, which lanes record on their events. Only the variance
//! of a count is valued here, at the cost that the stock has when the store applies the count.
//!
//! A low stock level never blocks a sale, because the item is physically at the register.

mod counts;
mod position;
mod transfers;
mod value;
mod worksheets;

use std::collections::BTreeMap;

use catalog::{ItemId, Record, RecordId, Reference};
use i18n::exception;
use model::{
    BusinessDay, Event, LaneId, Line, LocalTime, Receipt, ReceiptId, SaleEvent, StockEvent,
    StockOperation,
};
use money::UnitCost;
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::{
    ChangeSet, ChangeSource, Edit, Entry, ExceptionKind, Hlc, RecordChange, Result, Revision,
    Revisions, Rows, Seq, StoreView, Table,
};
use counts::Count;
use position::{Movement, Place, Stamp};
use value::{Books, Cause};

pub use counts::{RECOUNT_WINDOW_MS, StockVariance};
pub use position::StockLevel;
pub use transfers::StockNews;
pub use worksheets::{UncountedSearch, Worksheet, WorksheetLine, WorksheetRow, WorksheetState};

/// The moment at which the stock in a change set counts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StockImport {
    pub at: LocalTime,
    /// The next sequence number of each journal that the importing lane had applied.
    pub seen: Vec<(LaneId, Seq)>,
}

/// Returns the key that records the receipt on which an item's last unit was sold. The record is cleared when
/// the item is delivered or counted.
fn last_unit_key(item: &ItemId) -> Vec<u8> {
    [b"last-piece/", item.0.as_bytes()].concat()
}

impl StoreView<'_> {
    /// Returns an item's stock in thousandths of its unit. The result is negative if more was sold than
    /// received, and 0 if the item is not tracked.
    pub fn stock_milli(&self, item: &ItemId) -> Result<i64> {
        Ok(self.tracked_stock_milli(item)?.unwrap_or(0))
    }

    /// Like [`StoreView::stock_milli`], but returns `None` if the item is not tracked.
    pub fn tracked_stock_milli(&self, item: &ItemId) -> Result<Option<i64>> {
        Ok(self.stock_level(item)?.and_then(|level| level.milli))
    }

    pub fn stock_level(&self, item: &ItemId) -> Result<Option<StockLevel>> {
        let position = self.position(Place::new(item, None))?;
        Ok(position.map(|position| position.to_level()))
    }

    /// Returns the stock of up to `limit` items in id order, starting after the item `after`.
    pub fn stock_after(
        &self,
        after: Option<&ItemId>,
        limit: usize,
    ) -> Result<Vec<(ItemId, StockLevel)>> {
        let from = after.map_or(Vec::new(), |item| [item.0.as_bytes(), &[0]].concat());
        let rows = self.tables.scan(Table::Stock, &from, limit)?;
        let levels = rows.into_iter().map(|(key, value)| {
            let position: position::Position = decode(&value)?;
            Ok((Place::parse(&key).0, position.to_level()))
        });
        levels.collect()
    }

    /// Returns up to `limit` of an item's lots and their stock, in thousandths of the item's unit. Lots with
    /// zero stock are omitted.
    pub fn lots(&self, item: &ItemId, limit: usize) -> Result<BTreeMap<String, i64>> {
        let prefix = Place::new(item, Some("")).key();
        let mut lots = BTreeMap::new();
        for found in Rows::with_prefix(self.tables, Table::Lot, &prefix) {
            if lots.len() == limit {
                break;
            }

            let (key, value) = found?;
            let milli = decode::<position::Position>(&value)?.milli();
            if milli != 0
                && let Some(lot) = Place::parse(&key).1
            {
                lots.insert(lot, milli);
            }
        }
        Ok(lots)
    }

    /// Returns the stock of one lot in thousandths, or `None` if the lot is unknown.
    pub fn lot_milli(&self, item: &ItemId, lot: &str) -> Result<Option<i64>> {
        let position = self.position(Place::new(item, Some(lot)))?;
        Ok(position.map(|position| position.milli()))
    }

    /// Describes the stock in an edit that a lane writes at `now_ms`. Published stock counts from
    /// the time of its publication, whenever it reaches the store.
    pub(crate) fn stock_import(&self, edit: &Edit, now_ms: u64) -> Result<StockImport> {
        let mut unix_ms = edit.starts_ms.unwrap_or(now_ms);
        let mut lanes = self.lanes()?;
        if let ChangeSource::Publication { at_ms, .. } = edit.source {
            unix_ms = edit.starts_ms.unwrap_or(now_ms.min(at_ms));
            lanes.clear();
        }

        Ok(StockImport {
            at: LocalTime::utc(unix_ms),
            seen: Vec::from_iter(lanes.iter().map(|lane| (lane.lane, lane.head.next_seq))),
        })
    }

    /// Returns the change that imports an item's stock. Its revision is its rank among the item's counts.
    pub(crate) fn prepare_stock_change(
        &self,
        record: Record,
        source: ChangeSource,
        import: &StockImport,
        set: Revision,
    ) -> Result<RecordChange> {
        let mut revision = Revision {
            // Scheduled change sets with one start are ordered by their steps.
            ms: import
                .at
                .unix_ms
                .saturating_add(set.step.saturating_sub(1).into()),
            ..Revision::default()
        };
        if let ChangeSource::Publication { number, .. } = source {
            revision.publication = number;
        } else if let Record::Stock { item, .. } = &record {
            let replaced_ms = self.import_rank_ms(item)?;
            revision.ms = revision.ms.max(replaced_ms.saturating_add(1));
            revision.lane = set.lane;
        }

        let revisions = Revisions(revision, BTreeMap::new());
        Ok(RecordChange {
            record,
            revisions,
            published: None,
        })
    }
}

impl Rules<'_> {
    /// Applies the part of an event that concerns stock. Imports are applied with their change set instead.
    pub fn apply_to_stock(&mut self, entry: &Entry, hlc: Hlc, event: &Event) -> Result<()> {
        match event {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                let stamp = self.stamp(entry, hlc, receipt.priced_at)?;
                self.deduct_receipt(entry, stamp, receipt)
            }
            Event::Stock(event) => {
                let stamp = self.stamp(entry, hlc, event.at())?;
                let mut books = self.open_books(event.at());
                self.apply_stock_event(entry, stamp, event, &mut books)?;
                self.close_books(books)
            }
            _ => Ok(()),
        }
    }

    /// Deducts a receipt from a forked journal. A count that has seen its position may have seen the other branch,
    /// so the branch gets a tag of its own, and only timestamps order the two.
    pub fn deduct_salvaged_stock(
        &mut self,
        original: &Entry,
        hlc: Hlc,
        receipt: &Receipt,
    ) -> Result<()> {
        let mut stamp = self.stamp(original, hlc, receipt.priced_at)?;
        stamp.lane ^= 1;
        self.deduct_receipt(original, stamp, receipt)
    }

    fn deduct_receipt(&mut self, entry: &Entry, stamp: Stamp, receipt: &Receipt) -> Result<()> {
        let mut books = Books::new(receipt.priced_at, receipt.day);
        let skipped = usize::from(failpoints::is("stock-skips-a-line"));
        for line in receipt.lines.iter().skip(skipped) {
            self.deduct_sold_stock(entry, stamp, receipt, line, &mut books)?;
        }
        self.close_books(books)
    }

    fn open_books(&self, at: LocalTime) -> Books {
        let hour = self.view().settings().day_starts_at_hour;
        Books::new(at, at.business_day_starting_at(hour))
    }

    fn apply_stock_event(
        &mut self,
        entry: &Entry,
        stamp: Stamp,
        event: &StockEvent,
        books: &mut Books,
    ) -> Result<()> {
        match event {
            StockEvent::StockMoved { item, booked, .. } => {
                self.clear_last_unit(item)?;
                self.move_entered(stamp, event, false, books)?;

                let Some(booked) = booked else {
                    return Ok(());
                };
                if let Some(document) = &booked.document
                    && let Some((stamp, Event::Stock(duplicate))) =
                        self.later_copy(document, (stamp, Event::Stock(event.clone())))?
                {
                    self.move_entered(stamp, &duplicate, true, books)?;
                }
                Ok(())
            }
            StockEvent::StockCounted {
                item, lot, count, ..
            } => {
                let place = Place::new(item, lot.as_deref());
                self.clear_last_unit(item)?;

                let count = Count::on_shelf(count, stamp, books.day);
                self.empty_former_places(place, &count, books)?;
                self.count_stock(place, count, books)
            }
            StockEvent::TransferRecorded {
                transfer, booked, ..
            } => self.record_transfer(
                entry,
                (stamp, transfer.as_ref().clone(), booked.clone()),
                books,
            ),
        }
    }

    /// Applies a delivery or an adjustment, or takes it back.
    fn move_entered(
        &mut self,
        stamp: Stamp,
        event: &StockEvent,
        is_reversed: bool,
        books: &mut Books,
    ) -> Result<()> {
        let StockEvent::StockMoved {
            item,
            lot,
            operation,
            milli,
            cost,
            booked,
            ..
        } = event
        else {
            return Ok(());
        };

        let cause = match operation {
            StockOperation::Receive { .. } => Cause::Delivery,
            StockOperation::Count | StockOperation::Adjust { .. } => Cause::Shrinkage,
        };
        let movement = Movement::new(
            Place::new(item, lot.as_deref()),
            stamp,
            *milli,
            cause,
            books.day,
        )
        .with_amounts(booked.as_deref(), self.in_own_currency(*cost))
        .reversed_if(is_reversed);
        self.move_stock(&movement, books).map(drop)
    }

    /// Remembers the earliest copy of a document's line. Returns the other one if this is a second copy.
    fn later_copy(
        &mut self,
        document: &str,
        copy: (Stamp, Event),
    ) -> Result<Option<(Stamp, Event)>> {
        let key = format!("posted/{document}");
        let known: Option<(Stamp, Event)> = self.row(Table::Worksheet, &key)?;
        if known.as_ref().is_some_and(|(first, _)| *first < copy.0) {
            return Ok(Some(copy));
        }

        self.put_row(Table::Worksheet, &key, &copy)?;
        Ok(known)
    }

    /// Returns `None` for a cost that cannot be added to this store's other amounts.
    fn in_own_currency(&self, cost: Option<UnitCost>) -> Option<UnitCost> {
        cost.filter(|cost| cost.currency == self.view().settings().currency)
    }

    /// Applies the imported costs and counts in a change set. A second copy of an import changes nothing.
    pub fn import_stock(&mut self, set: &ChangeSet, changes: &[&RecordChange]) -> Result<()> {
        let Some(import) = &set.stock_import else {
            return Ok(());
        };

        let mut books = self.open_books(import.at);
        for change in changes {
            let Record::Stock { item, milli, cost } = &change.record else {
                continue;
            };
            let Revision {
                ms,
                lane,
                publication,
                ..
            } = change.revisions.latest();

            if let Some(cost) = cost {
                self.import_cost(item, *cost, ms, &mut books)?;
            }

            if let Some(milli) = milli {
                if self.view().tracked_stock_milli(item)? == Some(0) {
                    self.clear_last_unit(item)?;
                }
                let origin = (publication << 32) | u64::from(lane);
                let count = Count::imported(*milli, import, ms, origin, books.day);
                self.count_stock(Place::new(item, None), count, &mut books)?;
            }
        }

        self.close_books(books)
    }

    fn clear_last_unit(&mut self, item: &ItemId) -> Result<()> {
        self.remove_row(Table::Meta, last_unit_key(item))
    }

    /// Deducts a sold line from stock.
    ///
    /// Raises one exception if the line sells an item whose last unit was already sold on the same business
    /// day. An item that is not tracked stays at zero, so it raises none.
    fn deduct_sold_stock(
        &mut self,
        entry: &Entry,
        stamp: Stamp,
        receipt: &Receipt,
        line: &Line,
        books: &mut Books,
    ) -> Result<()> {
        let costs = receipt.line_costs(line.number);
        let mut sale = None;
        let mut sold_costs = Vec::new();
        if let Some((id, number, _)) = line.receipted_return()
            && !costs.is_empty()
            && let Some(global) = self.view().receipt(id)?.and_then(|it| it.entry)
        {
            let found = self
                .view()
                .entries_after(global.saturating_sub(1), 1)?
                .pop();
            sale = found.map(|(_, entry)| (position::lane_tag(entry.lane), entry.seq));
            if let Some(sold) = self.view().receipt_in_entry(global)? {
                sold_costs = sold.line_costs(number).to_vec();
            }
        }

        for (part, moved) in line.stock_moves().into_iter().enumerate() {
            // Only a corrupt quantity can overflow, and the item then has to be recounted anyway.
            let limit = if moved.milli < 0 { -i64::MAX } else { i64::MAX };
            let milli = i64::try_from(moved.milli).unwrap_or(limit);
            let place = Place::new(moved.item, moved.lot);
            // A unit that was sold without a cost comes back at the stock's own cost, in a replay too.
            let sold_cost = sold_costs.get(part).copied().flatten();
            let movement = Movement {
                minor: costs.get(part).copied().flatten(),
                sale: sold_cost.and(sale),
                ..Movement::new(place, stamp, milli, Cause::Sale, receipt.day)
            };
            let (before, after) = self.move_stock(&movement, books)?;

            if after >= before || (before != 0 && after != 0) {
                continue;
            }

            let key = last_unit_key(moved.item);
            if after == 0 {
                self.put_row(Table::Meta, &key, &(&receipt.id, &receipt.day))?;
            } else if let Some((first, day)) =
                self.row::<(ReceiptId, BusinessDay)>(Table::Meta, &key)?
                && first != receipt.id
                && day == receipt.day
            {
                self.clear_last_unit(moved.item)?;
                let message = exception::LastOneTwice {
                    item: moved.item.number(),
                    description: &line.description,
                    first,
                    second: &receipt.id,
                };
                self.raise_conflict(
                    ExceptionKind::StockBelowZero,
                    (moved.item, day),
                    entry.id(),
                    message.note(),
                )?;
            }
        }
        Ok(())
    }
}
