//! Each item's movements in the order in which they happened, their values, and the daily totals of those values.
//!
//! Invariant: the changes of all days add up to the value of all items, to the minor unit. The arithmetic is in
//! [`model::revalue`].

use std::collections::BTreeMap;

use catalog::{ItemId, Reference};
use model::{
    BusinessDay, CostCause, CostEntry, LocalTime, SaleKey, StockDayTotals, Valuation, Worth,
};
use serde::{Deserialize, Serialize};

use super::demand::StockedDays;
use super::position::{Place, Stamp};
use crate::log::apply::Rules;
use crate::state::store::{LISTING_ROWS_MAX, decode};
use crate::{Result, Seq, StoreView, Table};

/// The number of movements after which a new page starts. A late movement joins the page of its time.
const PAGE_ENTRIES: usize = 8;
/// The length beyond which late movements split a page.
const PAGE_ENTRIES_MAX: usize = 4 * PAGE_ENTRIES;
/// An item keeps this many full pages forever, and all others until they are [`KEPT_MS`] old.
const PAGES_KEPT_MIN: u64 = 32;
const KEPT_MS: u64 = 400 * 24 * 60 * 60 * 1000;
/// The number of times that a change in value follows stock from one merged item to the next.
const MERGE_DEPTH_MAX: usize = 8;

/// The stamp of a movement, and its position among the movements of its journal entry.
pub(super) type CostKey = (Stamp, u32);

#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(from = "PackedEntry", into = "PackedEntry")]
struct KeyedEntry {
    key: CostKey,
    entry: CostEntry,
}

/// The encoding of a [`KeyedEntry`]. Nearly all movements are ordinary sales, so those omit all names.
#[derive(Serialize, Deserialize)]
enum PackedEntry {
    #[serde(rename = "s")]
    Sale(CostKey, i32, SaleKey, i64, Option<i64>, bool),
    Other(CostKey, CostEntry),
}

impl From<KeyedEntry> for PackedEntry {
    fn from(KeyedEntry { key, entry }: KeyedEntry) -> PackedEntry {
        match (&entry.cause, entry.worth) {
            (CostCause::Sale(sale), Some(worth)) => PackedEntry::Sale(
                key,
                entry.day.number(),
                *sale,
                entry.milli,
                worth.minor,
                worth.is_untracked,
            ),
            _ => PackedEntry::Other(key, entry),
        }
    }
}

impl From<PackedEntry> for KeyedEntry {
    fn from(packed: PackedEntry) -> KeyedEntry {
        match packed {
            PackedEntry::Sale(key, day, sale, milli, minor, is_untracked) => {
                let mut entry = CostEntry::new(
                    BusinessDay::from_number(day),
                    CostCause::Sale(sale),
                    milli,
                    None,
                );
                entry.worth = Some(Worth {
                    minor,
                    is_untracked,
                    ..Worth::default()
                });
                KeyedEntry { key, entry }
            }
            PackedEntry::Other(key, entry) => KeyedEntry { key, entry },
        }
    }
}

/// Consecutive movements in ascending order, and the stock before them.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct CostPage {
    opening: Valuation,
    stocked: StockedDays,
    entries: Vec<KeyedEntry>,
}

/// The part of an item's row that concerns its value. Full pages are rows of [`Table::StockCosts`].
#[derive(Default, PartialEq, Serialize, Deserialize)]
pub(super) struct CostHistory {
    pub closing: Valuation,
    pub stocked: StockedDays,
    latest: CostPage,
    /// The numbers of the full pages that are kept.
    full: (u64, u64),
}

fn page_key(item: &ItemId, number: u64) -> Vec<u8> {
    [item.0.as_bytes(), &[0], &number.to_be_bytes()].concat()
}

/// A change to an item's movements.
pub(super) enum CostChange {
    /// Adds a movement, or replaces its quantity and cost.
    Put(CostEntry),
    /// Adds a movement, or adds to its quantity.
    Add(CostEntry),
    /// Replaces only the cost of a movement that is known.
    Reprice(CostCause, Option<money::UnitCost>),
}

impl CostPage {
    fn apply(&mut self, key: CostKey, change: CostChange) {
        let cause = match &change {
            CostChange::Put(new) | CostChange::Add(new) => &new.cause,
            CostChange::Reprice(cause, _) => cause,
        };
        let found = self
            .entries
            .binary_search_by(|it| (it.key, &it.entry.cause).cmp(&(key, cause)));

        match (found, change) {
            (Err(at), CostChange::Put(entry) | CostChange::Add(entry)) => {
                self.entries.insert(at, KeyedEntry { key, entry });
            }
            (Ok(at), CostChange::Put(new)) => {
                let entry = &mut self.entries[at].entry;
                entry.milli = new.milli;
                entry.cost = new.cost;
            }
            (Ok(at), CostChange::Add(more)) => {
                let entry = &mut self.entries[at].entry;
                entry.milli = entry.milli.saturating_add(more.milli);
            }
            (Ok(at), CostChange::Reprice(_, cost)) => self.entries[at].entry.cost = cost,
            (Err(_), CostChange::Reprice(..)) => {}
        }
    }

    /// Returns the second half of a page that is too long. Movements with the same key stay together.
    fn split_if_long(&mut self) -> Option<CostPage> {
        if self.entries.len() <= PAGE_ENTRIES_MAX {
            return None;
        }

        let middle = self.entries[self.entries.len() / 2].key;
        let at = self.entries.partition_point(|it| it.key < middle);
        (at > 0).then(|| CostPage {
            entries: self.entries.split_off(at),
            ..CostPage::default()
        })
    }

    /// Returns whether all movements with this key belong on this page or a later one.
    fn starts_before(&self, key: CostKey) -> bool {
        self.entries.first().is_some_and(|first| first.key < key)
    }
}

/// An item's latest pages, oldest first, and their stored versions, to tell what has changed.
struct Window {
    pages: Vec<CostPage>,
    stored: Vec<CostPage>,
    /// The number of the first page.
    first: u64,
}

impl Window {
    /// Doubles the number of pages with earlier ones, as far as they are kept. Returns whether there are any.
    fn extend(&mut self, store: &StoreView<'_>, item: &ItemId) -> Result<bool> {
        let mut earlier = Vec::new();
        for number in (0..self.first).rev().take(self.pages.len()) {
            match store.row::<CostPage>(Table::StockCosts, page_key(item, number))? {
                Some(page) => earlier.push(page),
                None => break,
            }
        }
        earlier.reverse();

        self.first -= earlier.len() as u64;
        self.stored.splice(..0, earlier.iter().cloned());
        self.pages.splice(..0, earlier.iter().cloned());
        Ok(!earlier.is_empty())
    }

    /// Changes the page of the movement's time. One that follows all others goes to the latest page, which may be empty.
    fn apply(&mut self, key: CostKey, change: CostChange) {
        let reaches_key = |page: &CostPage| page.entries.last().is_some_and(|it| key <= it.key);
        let latest = self.pages.len() - 1;
        let at = self.pages.iter().position(reaches_key).unwrap_or(latest);

        self.pages[at].apply(key, change);
        if let Some(second_half) = self.pages[at].split_if_long() {
            self.pages.insert(at + 1, second_half);
        }
    }

    fn is_too_short(&self) -> bool {
        self.pages[0]
            .opening
            .is_too_late_for(entries_of(&self.pages).map(|it| &it.entry))
    }

    /// Values all movements again, and returns the stock after the last one.
    fn revalue(&mut self) -> (Valuation, StockedDays) {
        let CostPage {
            mut opening,
            mut stocked,
            ..
        } = self.pages[0];
        let entries = self.pages.iter_mut().flat_map(|page| &mut page.entries);
        let mut entries = Vec::from_iter(entries.map(|it| &mut it.entry));
        let mut closings = model::revalue(opening, &mut entries).into_iter();

        for page in &mut self.pages {
            page.opening = opening;
            page.stocked = stocked;
            for (KeyedEntry { entry, .. }, closing) in page.entries.iter().zip(&mut closings) {
                stocked.add(entry, &opening, &closing);
                opening = closing;
            }
        }
        (opening, stocked)
    }
}

fn entries_of(pages: &[CostPage]) -> impl Iterator<Item = &KeyedEntry> {
    pages.iter().flat_map(|page| &page.entries)
}

/// The movements that one entry changes, until [`Rules::close_books`] values them.
pub(super) struct Books {
    pub at: LocalTime,
    pub day: BusinessDay,
    changes: BTreeMap<ItemId, Vec<(CostKey, CostChange)>>,
    /// The amounts that are added to each day, and those that are taken back.
    days: BTreeMap<BusinessDay, [StockDayTotals; 2]>,
    applied_ends: Option<BTreeMap<u64, Seq>>,
}

impl Books {
    pub fn new(at: LocalTime, day: BusinessDay) -> Books {
        Books {
            at,
            day,
            changes: BTreeMap::new(),
            days: BTreeMap::new(),
            applied_ends: None,
        }
    }

    /// Returns a lower bound on each lane's next sequence number. It is read once, because an import counts
    /// thousands of items.
    pub fn applied_ends(&mut self, store: &StoreView<'_>) -> Result<&BTreeMap<u64, Seq>> {
        if self.applied_ends.is_none() {
            let lanes = store.lanes()?.into_iter();
            let ends = lanes.map(|lane| (lane.lane.tag(), lane.head.next_seq));
            self.applied_ends = Some(ends.collect());
        }
        Ok(self.applied_ends.get_or_insert_default())
    }

    pub fn change(&mut self, item: &ItemId, key: CostKey, change: CostChange) {
        self.changes
            .entry(item.clone())
            .or_default()
            .push((key, change));
    }
}

impl StoreView<'_> {
    /// Returns whether an item's movements since `stamp` are still known, so that they can be valued again.
    pub fn can_revalue_from(&self, item: &ItemId, stamp: Stamp) -> Result<bool> {
        let position = self.position(Place::new(item, None))?.unwrap_or_default();
        let (first, _) = position.costs.full;
        let oldest = self.row::<CostPage>(Table::StockCosts, page_key(item, first))?;
        Ok(first == 0 || oldest.is_some_and(|page| page.starts_before((stamp, 0))))
    }

    /// Returns the changes in the value of stock on a business day. A late entry or a correction can still change them.
    pub fn stock_day(&self, day: &BusinessDay) -> Result<StockDayTotals> {
        self.row_or_default(Table::StockDay, day.to_string())
    }

    /// Returns every business day on which stock moved, oldest first.
    pub fn stock_days(&self) -> Result<Vec<(BusinessDay, StockDayTotals)>> {
        let rows = self.tables.scan(Table::StockDay, &[], LISTING_ROWS_MAX)?;
        let days = rows.iter().filter_map(|(key, value)| {
            let day = str::from_utf8(key).ok()?.parse().ok()?;
            Some(decode(value).map(|totals| (day, totals)))
        });
        days.collect()
    }

    /// Returns the value of all stock at the end of a business day, at cost and in minor units.
    pub fn inventory_value_minor(&self, day: &BusinessDay) -> Result<i64> {
        let days = self.stock_days()?.into_iter().filter(|(of, _)| of <= day);
        let changes = days.map(|(_, totals)| totals.inventory_change());
        Ok(changes.fold(0, i64::saturating_add))
    }
}

impl Rules<'_> {
    /// Values the changed movements and all that follow them, and adds the differences to the days' totals.
    pub(super) fn close_books(&mut self, mut books: Books) -> Result<()> {
        for _ in 0..MERGE_DEPTH_MAX {
            for (item, changes) in std::mem::take(&mut books.changes) {
                self.revalue_item(&item, changes, &mut books)?;
            }
        }

        if failpoints::is("replay-forgets-costs") && self.is_replaying()? {
            return Ok(());
        }
        for (day, [added, taken_back]) in books.days {
            if added != taken_back {
                let mut totals = self.view().stock_day(&day)?;
                totals.add(&added);
                totals.subtract(&taken_back);
                self.put_row(Table::StockDay, day.to_string(), &totals)?;
            }
        }
        Ok(())
    }

    fn revalue_item(
        &mut self,
        item: &ItemId,
        changes: Vec<(CostKey, CostChange)>,
        books: &mut Books,
    ) -> Result<()> {
        let store = self.view();
        let place = Place::new(item, None);
        let mut position = store.position(place)?.unwrap_or_default();
        let history = &mut position.costs;
        let mut window = Window {
            pages: vec![history.latest.clone()],
            stored: vec![history.latest.clone()],
            first: history.full.1,
        };

        let currency = store.settings().currency;
        for (key, mut change) in changes {
            // A cost in another currency cannot be added to this store's amounts.
            if let CostChange::Put(CostEntry { cost, .. }) = &mut change {
                cost.take_if(|cost| cost.currency != currency);
            }
            while !window.pages[0].starts_before(key) && window.extend(&store, item)? {}
            window.apply(key, change);
        }
        while window.is_too_short() && window.extend(&store, item)? {}

        (history.closing, history.stocked) = window.revalue();
        for (side, pages) in [&window.pages, &window.stored].into_iter().enumerate() {
            for KeyedEntry { entry, .. } in entries_of(pages) {
                books.days.entry(entry.day).or_default()[side].add(&entry.totals());
            }
        }

        self.pass_on_costs(&window, books)?;
        self.save_pages(item, window, history)?;
        self.put_row(place.table(), place.key(), &position)
    }

    /// Gives the units that have left for another store or item the cost that they now have.
    fn pass_on_costs(&mut self, window: &Window, books: &mut Books) -> Result<()> {
        for KeyedEntry { key, entry } in entries_of(&window.pages) {
            let cost = entry.worth.and_then(|worth| worth.passed_on);
            match &entry.cause {
                CostCause::TransferOut(number) if entry.milli != 0 => {
                    self.restate_shipment(number, key.1, cost)?
                }
                CostCause::MergedInto(into) => {
                    books.change(into, *key, CostChange::Reprice(CostCause::Merged, cost))
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn save_pages(
        &mut self,
        item: &ItemId,
        mut window: Window,
        history: &mut CostHistory,
    ) -> Result<()> {
        let is_full = |page: &CostPage| page.entries.len() >= PAGE_ENTRIES;
        history.latest = window.pages.pop_if(|it| !is_full(it)).unwrap_or(CostPage {
            opening: history.closing,
            stocked: history.stocked,
            entries: Vec::new(),
        });

        // The latest page was part of the item's row.
        window.stored.pop();
        let mut stored = window.stored.iter();
        for (number, page) in (window.first..).zip(&window.pages) {
            if stored.next() != Some(page) {
                self.put_row(Table::StockCosts, page_key(item, number), page)?;
            }
        }

        if window.pages.len() > window.stored.len() {
            history.full.1 = window.first + window.pages.len() as u64;
            // The latest movement may have a date in the future, so the age is measured from an earlier one.
            self.drop_old_pages(item, history, window.pages[0].entries[0].key.0.ms)?;
        }
        Ok(())
    }

    /// Deletes up to two pages for each new one, so that the history also shrinks when an item sells less.
    fn drop_old_pages(
        &mut self,
        item: &ItemId,
        history: &mut CostHistory,
        now_ms: u64,
    ) -> Result<()> {
        let (first, end) = history.full;
        for number in (first..end.saturating_sub(PAGES_KEPT_MIN)).take(2) {
            let key = page_key(item, number);
            let page: CostPage = self.row_or_default(Table::StockCosts, &key)?;
            if page
                .entries
                .iter()
                .any(|it| now_ms.saturating_sub(it.key.0.ms) < KEPT_MS)
            {
                break;
            }
            self.remove_row(Table::StockCosts, key)?;
            history.full.0 = number + 1;
        }
        Ok(())
    }
}
