//! The stock of one item or lot, and its recent movements.
//!
//! On-hand stock is the sum of all movements plus the offset of the latest count. A sale that clearly follows
//! every count only adds to that sum, so it reads and writes one small row. Each movement is also appended to
//! a ring of pages, from which a count that arrives late learns which movements followed it.
//!
//! An item is tracked from its earliest count or movement other than a sale. The sales before that are *excused*:
//! they came from stock that nobody had recorded, so they leave the quantity and the value at zero.

use catalog::ItemId;
pub(super) use model::StockStamp as Stamp;
use model::{BusinessDay, CostCause, CostEntry, RecentDemand, StockValue, Valuation, is_default};
use serde::{Deserialize, Serialize};

use super::counts::{Count, Variance};
use super::demand::{RecentSales, StockedDays};
use super::value::{Books, CostChange, CostHistory};
use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::{Result, Seq, StoreView, Table};

const PAGE_MOVEMENTS: usize = 8;
/// The number of pages that are kept for each item and lot.
const PAGES_KEPT: u64 = 256;
const DAY_MS: u64 = 24 * 60 * 60 * 1000;
const WEEK_MS: u64 = 7 * DAY_MS;

/// How long a page outlives the sealing of its movements. A count that arrives even later asks for a recount.
const SEALED_PAGE_MS: u64 = 3 * WEEK_MS;
/// The number of pages that each seal examines. It is several times the number that a segment's sales fill.
const SWEPT_PAGES: usize = 400;
const SWEEP_KEY: &[u8] = b"stock-history-sweep";

/// An item, or one of its lots.
#[derive(Clone, Copy)]
pub(super) struct Place<'a> {
    pub item: &'a ItemId,
    pub lot: Option<&'a str>,
}

impl<'a> Place<'a> {
    pub fn new(item: &'a ItemId, lot: Option<&'a str>) -> Place<'a> {
        Place { item, lot }
    }

    /// Item ids never contain a zero byte, so it can separate the item from the lot.
    pub fn key(self) -> Vec<u8> {
        match self.lot {
            Some(lot) => [self.item.0.as_bytes(), &[0], lot.as_bytes()].concat(),
            None => self.item.0.as_bytes().to_vec(),
        }
    }

    pub fn parse(key: &[u8]) -> (ItemId, Option<String>) {
        let key = String::from_utf8_lossy(key);
        match key.split_once('\0') {
            Some((item, lot)) => (item.into(), Some(lot.to_owned())),
            None => (ItemId(key.into_owned()), None),
        }
    }

    pub fn table(self) -> Table {
        if self.lot.is_some() {
            Table::Lot
        } else {
            Table::Stock
        }
    }

    fn page_key(self, page: u64) -> Vec<u8> {
        // UTF-8 never contains 0xff.
        let slot = (page % PAGES_KEPT).to_le_bytes()[0];
        [self.key().as_slice(), &[0xff, slot]].concat()
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Cause {
    /// A sale or a restocked return.
    Sale,
    /// A delivery, an adjustment, a transfer or a merge.
    Entered,
    /// The variance of a count.
    Shrinkage,
    /// The first count of an item that was never received.
    Opening,
    /// Makes up for a sale from before the item was tracked.
    Untracked,
}

/// A change in a quantity. Its value is in [`super::value`].
#[derive(Clone, Copy)]
pub(super) struct Movement<'a> {
    pub place: Place<'a>,
    pub stamp: Stamp,
    /// The change in thousandths of the item's unit.
    pub milli: i64,
    pub cause: Cause,
    pub day: BusinessDay,
    /// The change that the journal entry lists. It is 0 for a movement that the ledger has derived.
    pub journaled_milli: i64,
}

impl<'a> Movement<'a> {
    pub fn new(
        place: Place<'a>,
        stamp: Stamp,
        milli: i64,
        cause: Cause,
        day: BusinessDay,
    ) -> Movement<'a> {
        Movement {
            place,
            stamp,
            milli,
            cause,
            day,
            journaled_milli: milli,
        }
    }

    /// Returns the movement that cancels this one.
    pub fn reversed(self) -> Self {
        Movement {
            milli: self.milli.saturating_neg(),
            journaled_milli: 0,
            ..self
        }
    }

    /// Returns whether goods left the shelf. Taking back an entry moves nothing.
    pub fn is_outflow(&self) -> bool {
        self.milli < 0 && self.journaled_milli < 0
    }
}

/// A movement in the history, with its change in thousandths and whether it [is an outflow](Movement::is_outflow).
type PastMovement = (Stamp, i64, bool);

/// The state from which an item's or a lot's first count is judged.
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Baseline {
    /// The time of the first movement that was not a sale.
    #[serde(skip_serializing_if = "is_default")]
    pub stocked_ms: Option<u64>,
    /// The quantity of the excused sales.
    #[serde(skip_serializing_if = "is_default")]
    pub excused: i64,
}

/// Movements in the order in which they were applied.
#[derive(Default, Serialize, Deserialize)]
struct Page(
    Vec<PastMovement>,
    /// The latest time of any movement on an earlier page.
    u64,
);

/// A row of [`Table::Stock`] or [`Table::Lot`]. Quantities are in thousandths of the item's unit.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Position {
    /// The sum of all movements.
    moved: i64,
    /// The part of `moved` that no journal entry lists.
    #[serde(skip_serializing_if = "is_default")]
    derived: i64,
    /// The latest count, less the movements that precede it. Without a count, the excused sales.
    #[serde(skip_serializing_if = "is_default")]
    offset: i64,
    /// Lots have no value of their own.
    #[serde(skip_serializing_if = "is_default")]
    pub costs: CostHistory,
    /// The moment from which the item is tracked.
    #[serde(skip_serializing_if = "is_default")]
    pub start: Option<Stamp>,
    #[serde(skip_serializing_if = "is_default")]
    pub baseline: Baseline,
    /// A sale after this time concerns no count, unless it is `awaited`. `None` if there are no counts.
    #[serde(skip_serializing_if = "is_default")]
    pub review_ms: Option<u64>,
    /// The lanes with entries that a count has seen but the store may not have applied yet, and the sequence
    /// number at which those entries end.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub awaited: Vec<(u64, Seq)>,
    /// The page that is being filled, and the number of full pages before it.
    page: Page,
    pages: u64,
    sales: RecentSales,
}

/// An item's stock and cost.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StockLevel {
    /// The stock on hand in thousandths of the item's unit, or `None` if the item is not tracked.
    pub milli: Option<i64>,
    /// The sum of [`model::Event::stock_moves`] over all applied entries.
    pub journaled_milli: i64,
    pub stock: StockValue,
    /// When the item was first received or counted.
    pub stocked_ms: Option<u64>,
    valuation: Valuation,
    stocked: StockedDays,
    sales: RecentSales,
}

impl StockLevel {
    /// Returns the average quantity sold per day in thousandths, over the three to four weeks before `now_ms`
    /// or since the first sale.
    pub fn daily_sales_milli(&self, now_ms: u64) -> i64 {
        self.sales.daily_milli(now_ms)
    }

    /// Returns the sales and the days in stock from which an order is suggested.
    pub fn demand(&self, today: BusinessDay) -> RecentDemand {
        self.sales.demand(self.stocked, &self.valuation, today)
    }
}

impl Position {
    pub fn milli(&self) -> i64 {
        self.moved.saturating_add(self.offset)
    }

    pub fn to_level(&self) -> StockLevel {
        StockLevel {
            milli: self.start.map(|_| self.milli()),
            journaled_milli: self.moved.saturating_sub(self.derived),
            stock: StockValue {
                milli: self.milli(),
                ..self.costs.closing.stock
            },
            stocked_ms: self.baseline.stocked_ms,
            valuation: self.costs.closing,
            stocked: self.costs.stocked,
            sales: self.sales.clone(),
        }
    }

    /// Returns whether a movement may precede a count or be close to one.
    fn concerns_counts(&mut self, movement: &Movement<'_>) -> bool {
        let Movement { stamp, cause, .. } = *movement;
        if cause != Cause::Sale {
            return self.review_ms.is_some();
        }
        // A lane's entries are applied in order, so none of its later sales can have been seen.
        let is_own = |lane: &u64| *lane == stamp.lane;
        self.awaited
            .retain(|(lane, end)| !is_own(lane) || stamp.seq < *end);
        self.review_ms.is_some_and(|ms| stamp.ms <= ms)
            || self.awaited.iter().any(|(lane, _)| is_own(lane))
    }
}

impl StoreView<'_> {
    pub(super) fn position(&self, place: Place<'_>) -> Result<Option<Position>> {
        self.row(place.table(), place.key())
    }

    /// Visits the pages from the newest one back, until `visit` returns `false`. It also gets the latest time on
    /// any earlier page. Returns `false` if a page that it needed is gone.
    fn walk_history(
        &self,
        place: Place<'_>,
        position: &Position,
        mut visit: impl FnMut(&[PastMovement], u64) -> bool,
    ) -> Result<bool> {
        let mut goes_on = visit(&position.page.0, position.page.1);
        for number in (0..position.pages).rev() {
            if !goes_on {
                break;
            }

            match self.row(Table::StockHistory, place.page_key(number))? {
                Some(Page(movements, older_ms)) if position.pages - number <= PAGES_KEPT => {
                    goes_on = visit(&movements, older_ms);
                }
                _ => return Ok(false),
            }
        }
        Ok(true)
    }

    /// Shows a new count the movements that were applied before it, and sets its offset.
    pub(super) fn compare_with_history(
        &self,
        place: Place<'_>,
        position: &Position,
        count: &mut Count,
    ) -> Result<()> {
        let mut following = 0_i64;
        let is_complete = self.walk_history(place, position, |movements, older_ms| {
            for (stamp, milli, is_outflow) in movements.iter().filter(|(_, milli, _)| *milli != 0) {
                if !count.observe(*stamp, *is_outflow)
                    && !failpoints::is("count-forgets-later-sales")
                {
                    following = following.saturating_add(*milli);
                }
            }
            !count.is_long_after(older_ms)
        })?;
        count.is_history_lost = !is_complete;

        let preceding = position.moved.saturating_sub(following);
        count.offset = count.milli.saturating_sub(preceding);
        Ok(())
    }
}

impl Rules<'_> {
    /// Examines the next pages of all items in turn, and deletes those that ended long before `sealed_ms`.
    pub fn prune_stock_history(&mut self, sealed_ms: u64) -> Result<()> {
        let from: Vec<u8> = self.row_or_default(Table::Meta, SWEEP_KEY)?;
        let pages = self.tables.scan(Table::StockHistory, &from, SWEPT_PAGES)?;
        let cutoff_ms = sealed_ms.saturating_sub(SEALED_PAGE_MS);
        for (key, value) in &pages {
            let Page(movements, _) = decode(value)?;
            if movements.iter().all(|(stamp, ..)| stamp.ms < cutoff_ms) {
                self.remove_row(Table::StockHistory, key)?;
            }
        }

        let next = pages.get(SWEPT_PAGES - 1).map_or(&[][..], |(key, _)| key);
        self.put_row(Table::Meta, SWEEP_KEY, &next)
    }

    /// Returns a position, after tracking it from `stamp` if that is earlier than before. A lot is tracked from
    /// the same moment as its item.
    pub(super) fn tracked_position(
        &mut self,
        place: Place<'_>,
        stamp: Stamp,
        cause: Cause,
        books: &mut Books,
    ) -> Result<Position> {
        let store = self.view();
        let mut position = store.position(place)?.unwrap_or_default();
        // A sale that follows the start in the same journal is later, even if the clock was set back in between.
        let is_later = |start: Stamp| start.lane == stamp.lane && start.seq < stamp.seq;
        let start = match position.start {
            _ if place.lot.is_some() => store
                .position(Place::new(place.item, None))?
                .and_then(|it| it.start),
            known if cause == Cause::Sale && !known.is_some_and(is_later) => known,
            known => Some(known.map_or(stamp, |start| start.min(stamp))),
        };
        let Some(start) = start.filter(|start| Some(*start) != position.start) else {
            return Ok(position);
        };

        // The excused sales that follow the new start now leave the stock.
        let mut excused = position.moved.saturating_neg();

        store.walk_history(place, &position, |movements, older_ms| {
            for (_, milli, _) in movements.iter().filter(|(stamp, ..)| *stamp >= start) {
                excused = excused.saturating_add(*milli);
            }
            older_ms >= start.ms
        })?;

        let before = position.baseline;
        position.start = Some(start);
        position.baseline.excused = excused;
        let untracked = Variance {
            stamp,
            day: books.day,
            cause: Cause::Untracked,
        };
        let milli = excused.saturating_sub(before.excused);
        if place.lot.is_none() && (cause == Cause::Sale || cause == Cause::Opening) {
            // A count may find no variance, and a sale does not start the tracking by itself.
            let opened = CostEntry::new(books.day, CostCause::Opening, 0, None);
            books.change(place.item, (start, 0), CostChange::Add(opened));
        }

        let mut changes = vec![(untracked, milli)];
        changes.extend(store.rebased_variances(place, before, position.baseline)?);
        self.save_position(place, &mut position, &changes, books)?;
        Ok(position)
    }

    /// Applies a movement to its item and its lot. Returns the item's stock before and after.
    pub(super) fn move_stock(
        &mut self,
        movement: &Movement<'_>,
        books: &mut Books,
    ) -> Result<(i64, i64)> {
        let of_item = Movement {
            place: Place::new(movement.place.item, None),
            ..*movement
        };
        let levels = self.move_at(&of_item, books)?;
        if movement.place.lot.is_some() {
            self.move_at(movement, books)?;
        }
        Ok(levels)
    }

    /// Applies a movement to one place. Returns its stock before and after.
    fn move_at(&mut self, movement: &Movement<'_>, books: &mut Books) -> Result<(i64, i64)> {
        let Movement {
            place,
            stamp,
            milli,
            cause,
            day,
            ..
        } = *movement;
        let mut position = self.tracked_position(place, stamp, cause, books)?;
        let before = position.milli();
        let baseline = position.baseline;

        position.moved = position.moved.saturating_add(milli);
        let derived = milli.saturating_sub(movement.journaled_milli);
        position.derived = position.derived.saturating_add(derived);

        if cause == Cause::Sale {
            position.sales.add(stamp.ms, day, milli.saturating_neg());
        } else {
            position.baseline.stocked_ms =
                Some(baseline.stocked_ms.map_or(stamp.ms, |ms| ms.min(stamp.ms)));
        }

        let mut changes = Vec::new();
        if position.start.is_none_or(|start| stamp < start) {
            debug_assert!(
                cause == Cause::Sale,
                "any other movement starts the tracking"
            );
            position.baseline.excused = baseline.excused.saturating_sub(milli);

            let cause = Cause::Untracked;
            changes.push((Variance { stamp, day, cause }, milli.saturating_neg()));
        }

        self.add_to_stock_history(place, &mut position, (stamp, milli, movement.is_outflow()))?;

        if position.concerns_counts(movement)
            || (!changes.is_empty() && position.review_ms.is_some())
        {
            changes.extend(self.revise_counts(movement, baseline, &position, books)?);
        }
        self.save_position(place, &mut position, &changes, books)?;
        Ok((before, position.milli()))
    }

    fn add_to_stock_history(
        &mut self,
        place: Place<'_>,
        position: &mut Position,
        movement: PastMovement,
    ) -> Result<()> {
        position.page.0.push(movement);
        if position.page.0.len() >= PAGE_MOVEMENTS {
            let Page(movements, older_ms) = &position.page;
            let latest_ms = movements
                .iter()
                .fold(*older_ms, |ms, (one, ..)| ms.max(one.ms));
            let full = std::mem::replace(&mut position.page, Page(Vec::new(), latest_ms));
            self.put_row(Table::StockHistory, place.page_key(position.pages), &full)?;
            position.pages += 1;
        }
        debug_assert!(
            position.page.0.len() < PAGE_MOVEMENTS,
            "a full page moves to the history"
        );
        Ok(())
    }

    /// Adds changes in the excused sales and the variances of counts to a position, and saves it. A lot's
    /// variance is a movement of its item, and has the stamp of the count.
    pub(super) fn save_position(
        &mut self,
        place: Place<'_>,
        position: &mut Position,
        changes: &[(Variance, i64)],

        books: &mut Books,
    ) -> Result<()> {
        let item = Place::new(place.item, None);
        for (variance, milli) in changes.iter().filter(|(_, milli)| *milli != 0) {
            position.offset = position.offset.saturating_add(*milli);

            let Variance { stamp, day, cause } = *variance;
            let valued = match cause {
                Cause::Opening => CostCause::Opening,
                Cause::Shrinkage => CostCause::Shrinkage,
                Cause::Sale | Cause::Entered | Cause::Untracked => continue,
            };
            let entry = CostEntry::new(day, valued, *milli, None);
            books.change(place.item, (stamp, 0), CostChange::Add(entry));

            if place.lot.is_some() {
                let movement = Movement::new(item, stamp, *milli, cause, day);
                self.move_at(
                    &Movement {
                        journaled_milli: 0,
                        ..movement
                    },
                    books,
                )?;
            }
        }

        self.put_row(place.table(), place.key(), position)
    }
}
