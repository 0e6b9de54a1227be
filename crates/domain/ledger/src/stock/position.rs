//! The stock of one item or lot, and its recent movements.
//!
//! On-hand stock is the sum of all movements plus the offset of the latest count. A sale that clearly follows
//! every count only adds to that sum, so it reads and writes one small row. Each movement is also appended to
//! a ring of pages, from which a count that arrives late learns which movements followed it.
//!
//! An item is tracked from its earliest count or movement other than a sale. The sales before that are *excused*:
//! they came from stock that nobody had recorded, so they leave the quantity and the value at zero.

use catalog::ItemId;
use model::{BusinessDay, LaneId, StockBooking, StockValue, is_default};
use money::{UnitCost, pro_rata};
use serde::{Deserialize, Serialize};

use super::counts::{Count, Variance};
use super::value::{Books, Cause, Step};
use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::{Result, Seq, StoreView, Table};

const PAGE_MOVEMENTS: usize = 8;
/// The number of pages that are kept for each item and lot.
const PAGES_KEPT: u64 = 256;
const DAY_MS: u64 = 24 * 60 * 60 * 1000;
const WEEK_MS: u64 = 7 * DAY_MS;
/// The number of weeks, including the current one, over which the sales rate is averaged.
const WEEKS_KEPT: u64 = 4;
/// The number of undone deliveries that are remembered for each item.
const UNDONE_KEPT: usize = 8;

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

/// The timestamp and journal position of a movement or a count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "StampTuple", into = "StampTuple")]
pub(super) struct Stamp {
    pub ms: u64,
    pub counter: u32,
    /// The [`lane_tag`] of the lane.
    pub lane: u64,
    pub seq: Seq,
}

/// The encoding of a [`Stamp`]. It omits the field names, because every movement has a stamp.
type StampTuple = (u64, u32, u64, Seq);

impl From<StampTuple> for Stamp {
    fn from((ms, counter, lane, seq): StampTuple) -> Stamp {
        Stamp {
            ms,
            counter,
            lane,
            seq,
        }
    }
}

impl From<Stamp> for StampTuple {
    fn from(of: Stamp) -> StampTuple {
        (of.ms, of.counter, of.lane, of.seq)
    }
}

/// Shortens a lane id to 64 bits, which are enough to tell the lanes of one store apart.
pub(super) fn lane_tag(lane: LaneId) -> u64 {
    u64::from_be_bytes(std::array::from_fn(|at| {
        lane.0[at] ^ lane.0[at + 8].rotate_left(1)
    }))
}

#[derive(Clone, Copy)]
pub(super) struct Movement<'a> {
    pub place: Place<'a>,
    pub stamp: Stamp,
    /// The change in thousandths of the item's unit.
    pub milli: i64,
    pub cause: Cause,
    pub day: BusinessDay,
    /// The value that the lane recorded. Without one, a sale has no cost, and anything else has the stock's own.
    pub minor: Option<i64>,
    /// The item's new last cost.
    pub cost: Option<UnitCost>,
    /// The lane's other amounts. A derived movement takes them back.
    pub booked: Option<&'a StockBooking>,
    /// For a return, the lane's tag and the sequence number of its sale.
    pub sale: Option<(u64, Seq)>,
    /// Whether the ledger derived this movement, so that no journal entry lists it.
    pub is_derived: bool,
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
            minor: None,
            cost: None,
            booked: None,
            sale: None,
            is_derived: false,
        }
    }

    /// Adds the amounts that the lane recorded. `cost` is the one that was entered, or the sender's.
    pub fn with_amounts(
        self,
        booked: Option<&'a StockBooking>,
        cost: Option<UnitCost>,
    ) -> Movement<'a> {
        let at_cost = cost.map(|cost| cost.value_minor(self.milli));
        Movement {
            day: booked.map_or(self.day, |booked| booked.day),
            minor: booked.map(|booked| booked.minor).or(at_cost),
            cost: if self.is_delivery() { cost } else { None },
            booked,
            ..self
        }
    }

    /// Returns the movement that cancels this one if it was a duplicate, and otherwise this one.
    pub fn reversed_if(self, is_duplicate: bool) -> Self {
        if !is_duplicate {
            return self;
        }

        Movement {
            milli: self.milli.saturating_neg(),
            minor: self.minor.map(i64::saturating_neg),
            cost: None,
            is_derived: true,
            ..self
        }
    }

    fn is_delivery(&self) -> bool {
        matches!(self.cause, Cause::Delivery | Cause::TransferIn)
    }

    fn to_step(self, before: StockValue) -> Option<Step> {
        let undone = self.booked.and_then(|booked| booked.undoes);
        match (undone, self.is_derived) {
            _ if self.cause == Cause::Shrinkage => Some(Step::Loss(self.booked.and(self.minor)?)),
            _ if !self.is_delivery() => Some(Step::Return(self.minor?, self.sale?)),
            (None, false) => Some(Step::Delivery(before, self.cost)),
            (None, true) => Some(Step::Undo(self.stamp.lane, self.stamp.seq, 0)),
            (Some(undone), is_reversed) => {
                let sign = if is_reversed { -1 } else { 1 };
                let shrinkage = undone.shrinkage.saturating_mul(sign);
                Some(Step::Undo(lane_tag(undone.lane), undone.seq, shrinkage))
            }
        }
    }
}

/// A movement in the history, with its change in thousandths.
pub(super) type PastMovement = (Stamp, i64, Option<Step>);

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
    /// The part of `moved` that is derived. See [`Movement::is_derived`].
    #[serde(skip_serializing_if = "is_default")]
    derived: i64,
    /// The latest count, less the movements that precede it. Without a count, the excused sales.
    #[serde(skip_serializing_if = "is_default")]
    offset: i64,
    /// The value in minor units. Lots have none.
    #[serde(skip_serializing_if = "is_default")]
    minor: i64,
    #[serde(skip_serializing_if = "is_default")]
    cost: Option<UnitCost>,
    /// The times from each of the latest undone deliveries to its undo.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    undone_ms: Vec<(u64, u64)>,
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

/// The time of the first sale, and the quantity sold in each of the latest weeks that had sales.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct RecentSales(Option<u64>, Vec<(u64, i64)>);

impl RecentSales {
    fn add(&mut self, ms: u64, milli: i64) {
        let RecentSales(first_ms, weeks) = self;
        *first_ms = Some(first_ms.map_or(ms, |first| first.min(ms)));
        match weeks.binary_search_by_key(&(ms / WEEK_MS), |(week, _)| *week) {
            Ok(at) => weeks[at].1 = weeks[at].1.saturating_add(milli),
            Err(at) => weeks.insert(at, (ms / WEEK_MS, milli)),
        }
        if weeks.len() as u64 > WEEKS_KEPT {
            weeks.remove(0);
        }
    }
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
    undone_ms: Vec<(u64, u64)>,
    sales: RecentSales,
}

impl StockLevel {
    pub(crate) fn was_cost_undone(&self, sold_ms: u64) -> bool {
        (self.undone_ms.iter()).any(|(from, until)| (*from..=*until).contains(&sold_ms))
    }

    /// Returns the average quantity sold per day in thousandths, over the three to four weeks before `now_ms`
    /// or since the first sale.
    pub fn daily_sales_milli(&self, now_ms: u64) -> i64 {
        let RecentSales(first_ms, weeks) = &self.sales;
        let first_week = (now_ms / WEEK_MS).saturating_sub(WEEKS_KEPT - 1);
        let since_ms = first_ms.unwrap_or(now_ms).max(first_week * WEEK_MS);
        let days = (now_ms / DAY_MS).saturating_sub(since_ms / DAY_MS) + 1;
        let recent = weeks.iter().filter(|(week, _)| *week >= first_week);
        let sold = recent.fold(0_i64, |sum, (_, milli)| sum.saturating_add(*milli));
        sold.max(0) / i64::try_from(days).unwrap_or(i64::MAX)
    }
}

impl Position {
    pub fn milli(&self) -> i64 {
        self.moved.saturating_add(self.offset)
    }

    fn stock(&self) -> StockValue {
        StockValue {
            milli: self.milli(),
            minor: self.minor,
            cost: self.cost,
        }
    }

    /// Changes the value and the cost. The caller changes the quantity.
    pub fn revalue<T>(&mut self, change: impl FnOnce(&mut StockValue) -> T) -> T {
        let mut stock = self.stock();
        let result = change(&mut stock);
        self.minor = stock.minor;
        self.cost = stock.cost;
        result
    }

    pub fn to_level(&self) -> StockLevel {
        StockLevel {
            milli: self.start.map(|_| self.milli()),
            journaled_milli: self.moved.saturating_sub(self.derived),
            stock: self.stock(),
            stocked_ms: self.baseline.stocked_ms,
            undone_ms: self.undone_ms.clone(),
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
    pub(super) fn walk_history(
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
            for (stamp, milli, _) in movements.iter().filter(|(_, milli, _)| *milli != 0) {
                if !count.observe(*stamp, *milli) && !failpoints::is("count-forgets-later-sales") {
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

        // The excused sales that follow the new start now leave the stock, at the cost that they booked.
        let mut excused = position.moved.saturating_neg();
        let mut sold_minor = 0_i64;
        store.walk_history(place, &position, |movements, older_ms| {
            for (stamp, milli, step) in movements.iter().filter(|(stamp, ..)| *stamp >= start) {
                excused = excused.saturating_add(*milli);
                if let Some(Step::Excused(minor)) = step
                    && position.start.is_none_or(|old| *stamp < old)
                {
                    sold_minor = sold_minor.saturating_add(*minor);
                }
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
        let sold = Movement {
            minor: Some(sold_minor),
            ..Movement::new(place, stamp, milli, Cause::Sale, books.day)
        };
        let source = place.lot.is_none().then_some(&sold);

        let mut changes = vec![(untracked, milli)];
        changes.extend(store.rebased_variances(place, before, position.baseline)?);
        self.save_position(place, &mut position, &changes, source, books)?;
        Ok(position)
    }

    /// Applies a movement to its item and its lot. Returns the item's stock before and after.
    pub(super) fn move_stock(
        &mut self,
        movement: &Movement<'_>,
        books: &mut Books,
    ) -> Result<(i64, i64)> {
        let mut of_item = Movement {
            place: Place::new(movement.place.item, None),
            ..*movement
        };
        let levels = self.move_at(&mut of_item, books)?;
        if movement.place.lot.is_some() {
            self.move_at(
                &mut Movement {
                    minor: of_item.minor,
                    ..*movement
                },
                books,
            )?;
        }
        Ok(levels)
    }

    /// Applies a movement to one place. If that is an item, this sets the movement's value.
    fn move_at(&mut self, movement: &mut Movement<'_>, books: &mut Books) -> Result<(i64, i64)> {
        let Movement {
            place,
            stamp,
            milli,
            cause,
            day,
            ..
        } = *movement;
        let mut position = self.tracked_position(place, stamp, cause, books)?;
        let before = position.stock();
        let baseline = position.baseline;

        let mut step = None;
        if place.lot.is_none() {
            step = movement.to_step(before);
            movement.minor = Some(position.revalue(|stock| books.record(movement, stock)));
            if let Some(undone) = movement.booked.and_then(|booked| booked.undoes) {
                position
                    .undone_ms
                    .insert(0, (undone.at_ms, books.at.unix_ms));
                position.undone_ms.truncate(UNDONE_KEPT);
            }
        }

        position.moved = position.moved.saturating_add(milli);
        if movement.is_derived {
            position.derived = position.derived.saturating_add(milli);
        }

        if cause == Cause::Sale {
            position.sales.add(stamp.ms, milli.saturating_neg());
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
            step = movement.minor.map(Step::Excused);
            let cause = Cause::Untracked;
            changes.push((Variance { stamp, day, cause }, milli.saturating_neg()));
        }

        self.add_to_stock_history(place, &mut position, (stamp, milli, step))?;

        if position.concerns_counts(movement)
            || (!changes.is_empty() && position.review_ms.is_some())
        {
            changes.extend(self.revise_counts(movement, baseline, &position, books)?);
        }
        self.save_position(place, &mut position, &changes, Some(movement), books)?;
        Ok((before.milli, position.milli()))
    }

    pub(super) fn add_to_stock_history(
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
    ///
    /// Changes that make up for the movement `source` have its value, so that it leaves the stock's value as it was.
    pub(super) fn save_position(
        &mut self,
        place: Place<'_>,
        position: &mut Position,
        changes: &[(Variance, i64)],
        source: Option<&Movement<'_>>,
        books: &mut Books,
    ) -> Result<()> {
        let item = Place::new(place.item, None);
        for (variance, milli) in changes.iter().filter(|(_, milli)| *milli != 0) {
            let mut movement = Movement {
                minor: source.map(|it| pro_rata(it.minor.unwrap_or(0), *milli, it.milli)),
                is_derived: true,
                ..Movement::new(item, variance.stamp, *milli, variance.cause, variance.day)
            };
            if place.lot.is_none() {
                position.revalue(|stock| books.record(&movement, stock));
            } else if variance.cause != Cause::Untracked {
                self.move_at(&mut movement, books)?;
            }
            position.offset = position.offset.saturating_add(*milli);
        }

        self.put_row(place.table(), place.key(), position)
    }
}
