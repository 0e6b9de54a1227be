//! The stock ledger. On-hand stock is the latest count plus the movements that follow it.
//!
//! Invariant: quantities, variances and requests for a recount do not depend on the order in which the lanes'
//! entries are applied. Neither do values: see [`model::revalue`].
//!
//! A low stock level never blocks a sale, because the item is physically at the register.

mod counts;
mod demand;
mod movements;
mod orders;
mod position;
mod transfers;
mod value;
mod worksheets;

use std::collections::BTreeMap;

use catalog::{ItemId, Record, RecordId, Reference};
use i18n::exception;
use model::{
    BusinessDay, CostCause, CostEntry, Event, LaneId, Line, LocalTime, Receipt, ReceiptId,
    SaleEvent, StockEvent,
};

use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::{
    ChangeSet, ChangeSource, Edit, Entry, ExceptionKind, Hlc, RecordChange, Result, Revision,
    Revisions, Rows, Seq, StoreView, Table,
};
use counts::Count;
use position::{Cause, Movement, Place, Stamp};
use value::{Books, CostChange};

pub use counts::{RECOUNT_WINDOW_MS, StockVariance};
pub use orders::InvoiceCheck;
pub use position::StockLevel;
pub use transfers::{StockNews, row_digest};
pub use worksheets::{
    UncountedSearch, Worksheet, WorksheetLine, WorksheetPosting, WorksheetRow, WorksheetState,
};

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
        let mut part = 0;
        for line in receipt.lines.iter().skip(skipped) {
            for (moved, valued) in receipt
                .cost_entries(line)
                .into_iter()
                .filter(|it| it.1.milli != 0)
            {
                let place = Place::new(moved.item, moved.lot);
                let movement = Movement::new(place, stamp, valued.milli, Cause::Sale, receipt.day);
                self.deduct_sold_stock(entry, receipt, line, &movement, &mut books)?;
                books.change(moved.item, (stamp, part), CostChange::Put(valued));
                part += 1;
            }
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
            StockEvent::StockMoved { .. } | StockEvent::StockCorrected { .. } => {
                let replaced_milli = match event {
                    StockEvent::StockCorrected {
                        movement,
                        replaced_milli,
                        ..
                    } => {
                        self.report_concurrent_correction(entry, movement)?;
                        self.bump_orders_revision()?;
                        *replaced_milli
                    }
                    _ => 0,
                };
                let Some(version) = event.movement(stamp) else {
                    return Ok(());
                };
                let journaled_milli = version.1.milli.saturating_sub(replaced_milli);
                self.record_movement(version, journaled_milli, books)
            }
            StockEvent::StockMerged {
                from,
                into,
                lot,
                milli,
                ..
            } => {
                let leaving = (
                    from,
                    CostCause::MergedInto(into.clone()),
                    milli.saturating_neg(),
                );
                for (item, cause, milli) in [leaving, (into, CostCause::Merged, *milli)] {
                    let place = Place::new(item, lot.as_deref());
                    self.clear_last_unit(item)?;
                    self.move_stock(
                        &Movement::new(place, stamp, milli, Cause::Entered, books.day),
                        books,
                    )?;
                    books.change(
                        item,
                        (stamp, 0),
                        CostChange::Put(CostEntry::new(books.day, cause, milli, None)),
                    );
                }
                Ok(())
            }
            StockEvent::StockCounted {
                item,
                lot,
                count,
                at,
                ..
            } => {
                // A worksheet's line counts on the day on which the shelf was counted.
                if let Some((_, unix_ms)) = count.taken {
                    books.day = self.open_books(LocalTime { unix_ms, ..*at }).day;
                }

                let place = Place::new(item, lot.as_deref());
                self.clear_last_unit(item)?;

                let count = Count::on_shelf(count, stamp, books.day);
                self.empty_former_places(place, &count, books)?;
                self.count_stock(place, count, books)
            }
            StockEvent::TransferRecorded { transfer, .. } => {
                self.record_transfer(entry, stamp, transfer, books)
            }
        }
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

            let origin = (publication << 32) | u64::from(lane);
            if let Some(cost) = cost {
                self.import_cost(item, *cost, ms, origin, &mut books)?;
            }

            if let Some(milli) = milli {
                if self.view().tracked_stock_milli(item)? == Some(0) {
                    self.clear_last_unit(item)?;
                }
                let count = Count::imported(*milli, import, ms, origin, books.day);
                self.count_stock(Place::new(item, None), count, &mut books)?;
            }
        }

        self.close_books(books)
    }

    fn clear_last_unit(&mut self, item: &ItemId) -> Result<()> {
        self.remove_row(Table::Meta, last_unit_key(item))
    }

    /// Applies one movement of a sold or returned line.
    ///
    /// Raises one exception if the line sells an item whose last unit was already sold on the same business
    /// day. An item that is not tracked stays at zero, so it raises none.
    fn deduct_sold_stock(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        line: &Line,
        movement: &Movement<'_>,
        books: &mut Books,
    ) -> Result<()> {
        let (before, after) = self.move_stock(movement, books)?;
        if after >= before || (before != 0 && after != 0) {
            return Ok(());
        }

        let moved = movement.place;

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
        Ok(())
    }
}
