//! Counts, their variances, and requests for a recount.
//!
//! A count records the quantity on the shelf at one moment. A movement precedes it if the counting lane had
//! seen the movement, and otherwise if it has the earlier timestamp. The count's *offset* is its quantity less
//! the movements that precede it, and its *variance* is the difference from the previous count's offset. A late
//! sale from before the count therefore corrects the variance, and leaves the stock on hand unchanged.

use std::collections::BTreeMap;

use catalog::{ItemId, Reference};
use i18n::exception;
use model::{BusinessDay, CostCause, CostEntry, LaneId, LocalTime, ShelfCount};
use money::UnitCost;
use serde::{Deserialize, Serialize};

use super::StockImport;
use super::position::{Baseline, Cause, Movement, Place, Position, Stamp};
use super::value::{Books, CostChange};
use crate::log::apply::Rules;
use crate::state::store::{LISTING_ROWS_MAX, decode};
use crate::{Entry, ExceptionKind, Hlc, Result, Seq, Settlement, StoreView, Table, accumulate};

/// A movement this close to a count may be on the wrong side of it. Clocks may differ by half of this before
/// lanes correct them, and a customer may carry an item around the store for a few minutes.
pub const RECOUNT_WINDOW_MS: u64 = 10 * 60 * 1000;
/// The number of counts that are kept for each item and lot: a year of weekly ones. A correction of an even
/// older movement changes the variance of the oldest count that is left.
const COUNTS_KEPT: usize = 60;
/// How long a clock may have been wrong before it was corrected.
const WRONG_CLOCK_MS_MAX: u64 = 14 * 24 * 60 * 60 * 1000;
/// The number of clock corrections that are kept for each lane.
const CORRECTIONS_KEPT: usize = 4;
const CORRECTIONS_KEY: &[u8] = b"stock/clock-corrections";
/// The key of the number of the latest exception that asks for recounts.
const EXCEPTION_KEY: &[u8] = b"stock/recount-exception";

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Count {
    /// Orders the counts. It is the count's time, unless the count replaces one with a later time.
    rank_ms: u64,
    stamp: Stamp,
    day: BusinessDay,
    pub milli: i64,
    pub offset: i64,
    seen: Vec<(u64, Seq)>,
    is_imported: bool,
    is_clock_in_doubt: bool,
    /// Whether stock left within [`RECOUNT_WINDOW_MS`] of the count.
    has_close_sale: bool,
    /// Whether a movement within that time was ordered by its timestamp alone.
    has_close_race: bool,
    /// Whether movements that may follow the count had already left the history when it arrived.
    pub is_history_lost: bool,
}

fn lane_tags(seen: &[(LaneId, Seq)]) -> Vec<(u64, Seq)> {
    Vec::from_iter(seen.iter().map(|(lane, end)| (lane.tag(), *end)))
}

impl Count {
    pub fn on_shelf(count: &ShelfCount, stamp: Stamp, day: BusinessDay) -> Count {
        let mut seen = lane_tags(&count.seen);
        let stamp = match count.taken {
            Some((lane, ms)) => {
                let own = count.seen.iter().find(|(of, _)| *of == lane);
                Stamp::from((ms, 0, lane.tag(), own.map_or(0, |(_, end)| *end)))
            }
            None => {
                seen.retain(|(lane, _)| *lane != stamp.lane);
                stamp
            }
        };

        Count {
            rank_ms: stamp.ms.max(count.replaces_ms.saturating_add(1)),
            stamp,
            day,
            milli: count.milli,
            offset: 0,
            seen,
            is_imported: false,
            is_clock_in_doubt: count.is_clock_in_doubt,
            has_close_sale: false,
            has_close_race: false,
            is_history_lost: false,
        }
    }

    pub fn imported(
        milli: i64,
        import: &StockImport,
        rank_ms: u64,
        origin: u64,
        day: BusinessDay,
    ) -> Count {
        let stamp = Stamp::from((import.at.unix_ms, 0, 0, origin));
        Count {
            rank_ms,
            milli,
            seen: lane_tags(&import.seen),
            is_imported: true,
            ..Count::on_shelf(&ShelfCount::default(), stamp, day)
        }
    }

    fn rank(&self) -> (u64, Stamp, i64) {
        (self.rank_ms, self.stamp, self.milli)
    }

    fn has_seen(&self, Stamp { lane, seq, .. }: Stamp) -> bool {
        let own = (self.stamp.lane, self.stamp.seq);
        let mut ends = self.seen.iter().chain([&own]);
        ends.any(|(of, end)| *of == lane && seq < *end)
    }

    fn is_close_to(&self, stamp: Stamp) -> bool {
        stamp.ms.abs_diff(self.stamp.ms) <= RECOUNT_WINDOW_MS
    }

    pub fn is_long_after(&self, ms: u64) -> bool {
        ms.saturating_add(RECOUNT_WINDOW_MS) < self.stamp.ms
    }

    /// Notes whether a movement is close to this count, and returns whether it precedes the count.
    pub fn observe(&mut self, stamp: Stamp, is_outflow: bool) -> bool {
        let is_seen = self.has_seen(stamp);
        let is_own = stamp.lane == self.stamp.lane;
        if self.is_close_to(stamp) {
            self.has_close_sale |= is_outflow;
            self.has_close_race |= !is_seen && !is_own;
        }
        is_seen || (!is_own && stamp < self.stamp)
    }
}

/// Identifies the variance of one count.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Variance {
    pub stamp: Stamp,
    pub day: BusinessDay,
    pub cause: Cause,
}

/// The result of an item's or a lot's latest count. Quantities are in thousandths of the item's unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StockVariance {
    pub day: BusinessDay,
    pub counted_milli: i64,
    /// The counted quantity less the expected one, or `None` for the count that opened the stock.
    pub variance_milli: Option<i64>,
    pub needs_recount: bool,
}

/// A lane's clock read `machine_ms` when the time was `stamp.ms`.
#[derive(Serialize, Deserialize)]
struct ClockCorrection {
    stamp: Stamp,
    machine_ms: u64,
}

impl ClockCorrection {
    /// Returns whether entries with the wrong clock's timestamps may be on the wrong side of a count.
    fn affects(&self, count: &Count) -> bool {
        let one = self.machine_ms;
        let other = self.stamp.ms;
        let from_ms = one.min(other).saturating_sub(WRONG_CLOCK_MS_MAX);
        let until_ms = one.max(other).saturating_add(RECOUNT_WINDOW_MS);
        !count.has_seen(self.stamp) && (from_ms..=until_ms).contains(&count.stamp.ms)
    }
}

/// A row of [`Table::StockCounts`].
#[derive(Default, Serialize, Deserialize)]
struct Counts {
    /// The latest counts in ascending order of rank.
    kept: Vec<Count>,
    /// Whether there were earlier counts.
    is_truncated: bool,
    /// The rank of the latest import that set the cost.
    cost_rank_ms: Option<u64>,
}

impl Counts {
    /// Returns each count's variance. With the excused sales, they add up to the latest count's offset.
    fn variances(&self, baseline: Baseline) -> Vec<(Variance, i64)> {
        let mut previous = baseline.excused;
        let variances = self.kept.iter().enumerate().map(|(at, count)| {
            let was_stocked = baseline.stocked_ms.is_some_and(|ms| ms <= count.stamp.ms);
            let cause = if at > 0 || self.is_truncated || was_stocked {
                Cause::Shrinkage
            } else {
                Cause::Opening
            };

            let Count { stamp, day, .. } = *count;
            let previous = std::mem::replace(&mut previous, count.offset);
            (
                Variance { stamp, day, cause },
                count.offset.saturating_sub(previous),
            )
        });
        variances.collect()
    }

    /// Returns how the variances differ from `before`.
    fn changes(&self, before: &[(Variance, i64)], baseline: Baseline) -> Vec<(Variance, i64)> {
        let mut changes = BTreeMap::new();
        let undone = before
            .iter()
            .map(|(of, milli)| (*of, milli.saturating_neg()));
        for (variance, milli) in undone.chain(self.variances(baseline)) {
            accumulate(changes.entry(variance).or_default(), milli);
        }
        Vec::from_iter(changes.into_iter().filter(|(_, milli)| *milli != 0))
    }

    /// Returns whether the latest count cannot be trusted.
    ///
    /// A movement on the wrong side of a count shows up as a variance, so a count without a variance confirms
    /// its own order. That is no longer true if the previous count was itself in doubt.
    fn needs_recount(&self, baseline: Baseline, corrections: &[ClockCorrection]) -> bool {
        let mut is_in_doubt = self.is_truncated;
        let counts = self.kept.iter().zip(self.variances(baseline));
        for (at, (count, (variance, milli))) in counts.enumerate() {
            let differs = milli != 0 && variance.cause != Cause::Opening;
            let had_wrong_clock = corrections.iter().any(|one| one.affects(count));
            let is_rank_inflated = count.rank_ms > count.stamp.ms.saturating_add(RECOUNT_WINDOW_MS);

            let has_rival = self.kept[..at].iter().any(|other| {
                let may_be_later =
                    count.is_close_to(other.stamp) || had_wrong_clock || is_rank_inflated;
                let is_concurrent = !other.is_imported && !count.has_seen(other.stamp);
                is_concurrent && may_be_later && other.offset != count.offset
            });

            // An import is not an observation of the shelf, so repeating it would prove nothing.
            is_in_doubt = !count.is_imported
                && (count.is_clock_in_doubt
                    || has_rival
                    || (differs && (count.has_close_sale || count.is_history_lost))
                    || ((differs || is_in_doubt) && (count.has_close_race || had_wrong_clock)));
        }
        is_in_doubt
    }
}

impl StoreView<'_> {
    fn counts(&self, place: Place<'_>) -> Result<Counts> {
        self.row_or_default(Table::StockCounts, place.key())
    }

    fn clock_corrections(&self) -> Result<Vec<ClockCorrection>> {
        self.row_or_default(Table::Meta, CORRECTIONS_KEY)
    }

    /// Returns the rank of the latest count of an item or lot, or 0 if there is none. Imported stock is a count.
    pub fn count_rank_ms(&self, item: &ItemId, lot: Option<&str>) -> Result<u64> {
        let counts = self.counts(Place::new(item, lot))?;
        Ok(counts.kept.last().map_or(0, |count| count.rank_ms))
    }

    /// Returns the rank that an import of an item's stock or cost has to exceed.
    pub(super) fn import_rank_ms(&self, item: &ItemId) -> Result<u64> {
        let counts = self.counts(Place::new(item, None))?;
        let latest = counts.kept.last().map(|count| count.rank_ms);
        Ok(latest.max(counts.cost_rank_ms).unwrap_or(0))
    }

    /// Returns how the variances of a place's counts change with its baseline.
    pub(super) fn rebased_variances(
        &self,
        place: Place<'_>,
        before: Baseline,
        after: Baseline,
    ) -> Result<Vec<(Variance, i64)>> {
        let counts = self.counts(place)?;
        Ok(counts.changes(&counts.variances(before), after))
    }

    /// Returns the result of the latest count of an item or lot.
    pub fn latest_count(&self, item: &ItemId, lot: Option<&str>) -> Result<Option<StockVariance>> {
        let place = Place::new(item, lot);
        let counts = self.counts(place)?;
        let position = self.position(place)?;
        let variance = counts
            .variances(position.unwrap_or_default().baseline)
            .pop();
        let Some((count, (variance, milli))) = counts.kept.last().zip(variance) else {
            return Ok(None);
        };

        Ok(Some(StockVariance {
            day: count.day,
            counted_milli: count.milli,
            variance_milli: (variance.cause != Cause::Opening).then_some(milli),
            needs_recount: self.has_row(Table::Recount, place.key())?,
        }))
    }

    /// Returns the stock that was expected when a worksheet's line was counted, in thousandths. Returns `None`
    /// if posting the line would leave the stock unchanged, because it was posted or counted again since.
    pub fn expected_milli(&self, line: &super::WorksheetLine) -> Result<Option<i64>> {
        let place = Place::new(&line.item, line.lot.as_deref());
        let stamp = Stamp::from((line.at.unix_ms, 0, 0, 0));
        let mut count = Count::on_shelf(&line.count, stamp, line.at.business_day());

        let latest = self.counts(place)?.kept.pop();
        if latest
            .as_ref()
            .is_some_and(|latest| latest.rank() >= count.rank())
        {
            return Ok(None);
        }

        let position = self.position(place)?.unwrap_or_default();
        if position.start.is_none() {
            return Ok(Some(0));
        }

        self.compare_with_history(place, &position, &mut count)?;
        let previous = latest.map_or(position.baseline.excused, |latest| latest.offset);
        let variance = count.offset.saturating_sub(previous);
        Ok(Some(count.milli.saturating_sub(variance)))
    }

    /// Returns up to `limit` of the items and lots that need a recount.
    pub fn recounts(&self, limit: usize) -> Result<Vec<(ItemId, Option<String>)>> {
        let rows = self.tables.scan(Table::Recount, &[], limit)?;
        Ok(rows.iter().map(|(key, _)| Place::parse(key)).collect())
    }
}

impl Rules<'_> {
    /// Returns the stamp of an entry whose event happened at `at` by its lane's clock.
    ///
    /// A hybrid clock never goes back, so its timestamps stay in the future after a fast clock is corrected.
    /// The corrected time is used instead of those.
    pub(super) fn stamp(&self, entry: &Entry, hlc: Hlc, at: LocalTime) -> Result<Stamp> {
        let stamp = Stamp::from((hlc.wall_ms, hlc.counter, entry.lane.tag(), entry.seq));
        if stamp.ms <= at.unix_ms.saturating_add(RECOUNT_WINDOW_MS / 2) {
            return Ok(stamp);
        }

        let was_fast = self.view().clock_corrections()?.iter().any(|one| {
            let until_ms = one.machine_ms.saturating_add(RECOUNT_WINDOW_MS);
            one.stamp.lane == stamp.lane && one.machine_ms > one.stamp.ms && stamp.ms <= until_ms
        });

        let ms = if was_fast { at.unix_ms } else { stamp.ms };
        Ok(Stamp { ms, ..stamp })
    }

    /// Counts zero of each item that had been merged into a counted one by then. The count includes their goods, even those
    /// that a late entry has yet to record.
    pub(super) fn empty_former_places(
        &mut self,
        place: Place<'_>,
        count: &Count,
        books: &mut Books,
    ) -> Result<()> {
        for id in self.view().with_former_ids(place.item)?.iter().skip(1) {
            let store = self.view();
            let former = Place::new(id, place.lot);
            let is_tracked = store.position(former)?.is_some_and(|it| it.start.is_some());

            if is_tracked && store.merged_ms(id)? <= count.stamp.ms {
                self.count_stock(
                    former,
                    Count {
                        milli: 0,
                        ..count.clone()
                    },
                    books,
                )?;
            }
        }
        Ok(())
    }

    pub(super) fn count_stock(
        &mut self,
        place: Place<'_>,
        mut count: Count,
        books: &mut Books,
    ) -> Result<()> {
        let store = self.view();
        let mut counts = store.counts(place)?;
        let Err(at) = counts.kept.binary_search_by_key(&count.rank(), Count::rank) else {
            return Ok(());
        };
        if at == 0 && counts.is_truncated {
            return Ok(());
        }

        if place.lot.is_some() {
            self.tracked_position(
                Place::new(place.item, None),
                count.stamp,
                Cause::Opening,
                books,
            )?;
        }
        let mut position = self.tracked_position(place, count.stamp, Cause::Opening, books)?;

        let store = self.view();
        store.compare_with_history(place, &position, &mut count)?;
        let review_ms = count.stamp.ms.saturating_add(RECOUNT_WINDOW_MS);
        position.review_ms = position.review_ms.max(Some(review_ms));

        for (lane, end) in &count.seen {
            match position.awaited.iter_mut().find(|(of, _)| of == lane) {
                Some((_, known)) => *known = (*known).max(*end),
                None => position.awaited.push((*lane, *end)),
            }
        }
        let applied = books.applied_ends(&store)?;
        (position.awaited).retain(|(lane, end)| applied.get(lane).is_none_or(|next| next < end));

        let before = counts.variances(position.baseline);
        counts.kept.insert(at, count);
        let changes = counts.changes(&before, position.baseline);
        if counts.kept.len() > COUNTS_KEPT {
            counts.kept.remove(0);
            counts.is_truncated = true;
        }

        self.put_row(Table::StockCounts, place.key(), &counts)?;
        self.review_recount(place, &counts, position.baseline, books.at)?;
        self.save_position(place, &mut position, &changes, books)
    }

    /// Shows a new movement to the counts of its item or lot, and returns how their variances change.
    pub(super) fn revise_counts(
        &mut self,
        movement: &Movement<'_>,
        baseline_before: Baseline,
        position: &Position,
        books: &Books,
    ) -> Result<Vec<(Variance, i64)>> {
        let place = movement.place;
        let mut counts = self.view().counts(place)?;
        let before = counts.variances(baseline_before);

        let mut is_changed = baseline_before != position.baseline;
        for count in &mut counts.kept {
            let noted = (count.has_close_sale, count.has_close_race);
            if count.observe(movement.stamp, movement.is_outflow())
                && !failpoints::is("late-sale-reduces-count")
            {
                count.offset = count.offset.saturating_sub(movement.milli);
                is_changed = true;
            }
            is_changed |= noted != (count.has_close_sale, count.has_close_race);
        }

        if !is_changed {
            return Ok(Vec::new());
        }

        self.put_row(Table::StockCounts, place.key(), &counts)?;
        self.review_recount(place, &counts, position.baseline, books.at)?;
        Ok(counts.changes(&before, position.baseline))
    }

    /// Records a supplier's price, which is the item's last cost from `rank_ms` on.
    pub(super) fn import_cost(
        &mut self,
        item: &ItemId,
        cost: UnitCost,
        rank_ms: u64,
        origin: u64,
        books: &mut Books,
    ) -> Result<()> {
        let price = CostEntry::new(books.day, CostCause::Price, 0, Some(cost));
        let stamp = Stamp::from((rank_ms, 0, 0, origin));
        books.change(item, (stamp, 0), CostChange::Put(price));

        let place = Place::new(item, None);
        let mut counts = self.view().counts(place)?;
        counts.cost_rank_ms = counts.cost_rank_ms.max(Some(rank_ms));
        self.put_row(Table::StockCounts, place.key(), &counts)
    }

    /// Records that a lane's clock was wrong, and reviews the counts that its timestamps may have affected.
    pub fn doubt_counts(&mut self, entry: &Entry, machine_ms: u64, now_ms: u64) -> Result<()> {
        let stamp = Stamp::from((now_ms, 0, entry.lane.tag(), entry.seq));
        let mut corrections = self.view().clock_corrections()?;
        let own = (0..corrections.len()).filter(|at| corrections[*at].stamp.lane == stamp.lane);
        if let Some(oldest) = own.rev().nth(CORRECTIONS_KEPT - 1) {
            corrections.remove(oldest);
        }
        corrections.push(ClockCorrection { stamp, machine_ms });
        self.put_row(Table::Meta, CORRECTIONS_KEY, &corrections)?;

        let at = LocalTime::utc(now_ms);
        for (key, value) in self
            .tables
            .scan(Table::StockCounts, &[], LISTING_ROWS_MAX)?
        {
            let counts: Counts = decode(&value)?;
            if counts.kept.last().is_some_and(|count| !count.is_imported) {
                let (item, lot) = Place::parse(&key);
                let place = Place::new(&item, lot.as_deref());
                let position = self.view().position(place)?;
                self.review_recount(place, &counts, position.unwrap_or_default().baseline, at)?;
            }
        }
        Ok(())
    }

    /// Adds an item or lot to the list of recounts, or removes it. One exception stands for the whole list,
    /// and is settled when the list is empty.
    fn review_recount(
        &mut self,
        place: Place<'_>,
        counts: &Counts,
        baseline: Baseline,
        at: LocalTime,
    ) -> Result<()> {
        let store = self.view();
        let key = place.key();
        let is_needed = counts.kept.last().is_some_and(|count| !count.is_imported)
            && counts.needs_recount(baseline, &store.clock_corrections()?);
        if is_needed == self.has_row(Table::Recount, &key)? {
            return Ok(());
        }

        let number = self.row_or_default(Table::Meta, EXCEPTION_KEY)?;
        let is_open = store.is_exception_open(number)?;
        let item = store.item(place.item);

        self.tables
            .set(Table::Recount, &key, is_needed.then_some([1].as_slice()))?;

        if is_needed && !is_open {
            let description = item.map_or_else(|| place.item.to_string(), |it| it.description);
            let message = exception::StockRecount { description }.note();
            let number = self.raise_exception(ExceptionKind::StockRecount, None, None, message)?;
            self.put_row(Table::Meta, EXCEPTION_KEY, &number)?;
        } else if is_open && self.tables.scan(Table::Recount, &[], 1)?.is_empty() {
            let settlement = Settlement::by_rule(at, "No item needs a recount any longer.");
            self.record_settlement(number, &settlement)?;
        }
        Ok(())
    }
}
