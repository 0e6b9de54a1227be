//! The stock of one item or lot, and its recent movements.
//!
//! On-hand stock is the sum of all movements plus the offset of the latest count. A sale that clearly follows
//! every count only adds to that sum, so it reads and writes one small row. Each movement is also appended to
//! a ring of pages, from which a count that arrives late learns which movements followed it.

use catalog::ItemId;
use model::{BusinessDay, LaneId};
use money::UnitCost;
use serde::{Deserialize, Serialize};

use super::counts::{Count, Variance};
use super::value::{Books, Cause};
use crate::log::apply::Rules;
use crate::state::records::is_default;
use crate::state::store::decode;
use crate::{Result, Seq, StoreView, Table};

const PAGE_MOVEMENTS: usize = 8;
/// The number of pages that are kept for each item and lot.
const PAGES_KEPT: u64 = 256;
const DAY_MS: u64 = 24 * 60 * 60 * 1000;
const WEEK_MS: u64 = 7 * DAY_MS;
/// The number of weeks, including the current one, over which the sales rate is averaged.
const WEEKS_KEPT: u64 = 4;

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
    /// The cost that the movement brings with it. Without one, it is valued at the average cost.
    pub cost: Option<UnitCost>,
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
            cost: None,
            is_derived: false,
        }
    }
}

/// Movements in the order in which they were applied.
#[derive(Default, Serialize, Deserialize)]
struct Page(
    Vec<(Stamp, i64)>,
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
    /// The latest count, less the movements that precede it.
    #[serde(skip_serializing_if = "is_default")]
    offset: i64,
    #[serde(skip_serializing_if = "is_default")]
    pub cost: Option<UnitCost>,
    /// The time of the first movement that was not a sale.
    #[serde(skip_serializing_if = "is_default")]
    pub stocked_ms: Option<u64>,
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
    /// The stock on hand in thousandths of the item's unit, or `None` if the item only has a cost.
    pub milli: Option<i64>,
    /// The sum of [`model::Event::stock_moves`] over all applied entries.
    pub journaled_milli: i64,
    /// The moving average cost, or `None` if it is not known.
    pub cost: Option<UnitCost>,
    /// Whether the item was ever received or counted. Otherwise, its stock is only the negative of its sales.
    pub is_stocked: bool,
    sales: RecentSales,
}

impl StockLevel {
    /// Returns the value of the stock at cost in minor units, or `None` if the cost is not known.
    pub fn value_minor(&self) -> Option<i64> {
        Some(self.cost?.value_minor(self.milli.unwrap_or(0)))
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

    pub fn to_level(&self) -> StockLevel {
        let is_stocked = self.stocked_ms.is_some() || self.review_ms.is_some();
        StockLevel {
            milli: (is_stocked || self.sales.0.is_some()).then(|| self.milli()),
            journaled_milli: self.moved.saturating_sub(self.derived),
            cost: self.cost,
            is_stocked,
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
        self.row(place.table(), &place.key())
    }

    /// Shows a new count the movements that were applied before it, and sets its offset.
    pub(super) fn compare_with_history(
        &self,
        place: Place<'_>,
        position: &Position,
        count: &mut Count,
    ) -> Result<()> {
        let mut following = 0_i64;
        let mut visit = |page: &Page, count: &mut Count| {
            for (stamp, milli) in &page.0 {
                if !count.observe(*stamp, *milli) && !failpoints::is("count-forgets-later-sales") {
                    following = following.saturating_add(*milli);
                }
            }
            page.1
        };

        let mut older_ms = visit(&position.page, count);
        for number in (0..position.pages).rev() {
            if count.is_long_after(older_ms) {
                break;
            }

            let page = self.row(Table::StockHistory, &place.page_key(number))?;
            if let Some(page) = page
                && position.pages - number <= PAGES_KEPT
            {
                older_ms = visit(&page, count);
            } else {
                count.is_history_lost = true;
                break;
            }
        }

        let preceding = position.moved.saturating_sub(following);
        count.offset = count.milli.saturating_sub(preceding);
        Ok(())
    }
}

impl Rules<'_, '_> {
    /// Examines the next pages of all items in turn, and deletes those that ended long before `sealed_ms`.
    pub(crate) fn prune_stock_history(&mut self, sealed_ms: u64) -> Result<()> {
        let from: Vec<u8> = self.row(Table::Meta, SWEEP_KEY)?.unwrap_or_default();
        let pages = self.tables.scan(Table::StockHistory, &from, SWEPT_PAGES)?;
        let cutoff_ms = sealed_ms.saturating_sub(SEALED_PAGE_MS);
        for (key, value) in &pages {
            let Page(movements, _) = decode(value)?;
            if movements.iter().all(|(stamp, _)| stamp.ms < cutoff_ms) {
                self.remove_row(Table::StockHistory, key)?;
            }
        }

        let next = pages.get(SWEPT_PAGES - 1).map_or(&[][..], |(key, _)| key);
        self.put_row(Table::Meta, SWEEP_KEY, &next)
    }

    /// Applies a movement to its item and its lot. Returns the item's stock before and after.
    pub(super) fn move_stock(
        &mut self,
        movement: &Movement<'_>,
        books: &mut Books,
    ) -> Result<(i64, i64)> {
        let place = Place::new(movement.place.item, None);
        let levels = self.move_at(&Movement { place, ..*movement }, books)?;
        if movement.place.lot.is_some() {
            self.move_at(movement, books)?;
        }
        Ok(levels)
    }

    fn move_at(&mut self, movement: &Movement<'_>, books: &mut Books) -> Result<(i64, i64)> {
        let Movement {
            place,
            stamp,
            milli,
            ..
        } = *movement;
        let mut position = self.view().position(place)?.unwrap_or_default();
        let before = position.milli();
        let stocked_before_ms = position.stocked_ms;

        if place.lot.is_none() {
            books.record(movement, before, &mut position.cost);
        }

        position.moved = position.moved.saturating_add(milli);
        if movement.is_derived {
            position.derived = position.derived.saturating_add(milli);
        }

        if movement.cause == Cause::Sale {
            position.sales.add(stamp.ms, milli.saturating_neg());
        } else {
            position.stocked_ms = Some(stocked_before_ms.map_or(stamp.ms, |ms| ms.min(stamp.ms)));
        }

        position.page.0.push((stamp, milli));
        if position.page.0.len() >= PAGE_MOVEMENTS {
            let Page(movements, older_ms) = &position.page;
            let latest_ms = movements
                .iter()
                .fold(*older_ms, |ms, (one, _)| ms.max(one.ms));
            let full = std::mem::replace(&mut position.page, Page(Vec::new(), latest_ms));
            self.put_row(Table::StockHistory, &place.page_key(position.pages), &full)?;
            position.pages += 1;
        }
        debug_assert!(
            position.page.0.len() < PAGE_MOVEMENTS,
            "a full page moves to the history"
        );

        let mut variances = Vec::new();
        if position.concerns_counts(movement) {
            variances = self.revise_counts(movement, stocked_before_ms, &position, books)?;
        }
        Ok((
            before,
            self.save_position(place, position, &variances, books)?,
        ))
    }

    /// Adds changes in the variances of counts to a position, saves it, and returns its stock. A lot's
    /// variance is a movement of its item, and has the stamp of the count.
    pub(super) fn save_position(
        &mut self,
        place: Place<'_>,
        mut position: Position,
        changes: &[(Variance, i64)],
        books: &mut Books,
    ) -> Result<i64> {
        let item = Place::new(place.item, None);
        for (variance, milli) in changes {
            let movement = Movement {
                is_derived: true,
                ..Movement::new(item, variance.stamp, *milli, variance.cause, variance.day)
            };
            if place.lot.is_some() {
                self.move_at(&movement, books)?;
            } else {
                books.record(&movement, position.milli(), &mut position.cost);
            }
            position.offset = position.offset.saturating_add(*milli);
        }

        self.put_row(place.table(), &place.key(), &position)?;
        Ok(position.milli())
    }
}
