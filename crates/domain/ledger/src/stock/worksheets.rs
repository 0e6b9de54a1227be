//! Worksheets: the counts, orders, deliveries and transfers that people enter in the back office.
//!
//! A worksheet changes no stock until it is posted. It is journaled so that several people can fill it in at
//! different lanes, and so that it survives the loss of a lane. The latest version of each row wins, in any
//! order of arrival, except that only an undo replaces a posted worksheet.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use catalog::{EmployeeId, ItemId, Reference};
use itertools::Itertools;
use model::{BusinessDay, LaneId, LocalTime, ShelfCount, SupplierInvoice, WorksheetKind};
use money::UnitCost;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::position::Stamp;
use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::{Entry, Hlc, Result, Rows, Seq, StoreView, Table};

/// The number of items that are searched for uncounted stock in one snapshot.
const UNCOUNTED_PAGE_ITEMS: usize = 200;
/// The maximum number of lots of one item that a count sets to zero.
const LOTS_MAX: usize = 1000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WorksheetState {
    Open,
    Posted,
    /// An order for which nothing more is expected.
    Closed,
    Discarded,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Worksheet {
    pub id: String,
    pub kind: WorksheetKind,
    /// The shelf, the order's number, the delivery note or the other store. It may be empty.
    pub name: String,
    pub state: WorksheetState,
    pub by: EmployeeId,
    pub at: LocalTime,
    /// A count of zero at the moment when the worksheet was started, for the items that nobody finds.
    pub zero: ShelfCount,
    /// How often an undo has reopened the worksheet. Each round is posted once.
    pub round: u32,
    /// The moment as of which a delivery or a return to a supplier was last posted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub moved: Option<LocalTime>,
    /// Where the worksheet was last posted, unless it is an order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub posting: Option<WorksheetPosting>,
    /// The supplier of an order, or of a delivery for one.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub supplier: String,
    /// The id of the order that a delivery is for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
    /// When an order's email was last queued.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sent: Option<LocalTime>,
}

/// The lane that has posted a worksheet, and the next sequence number of each journal that it held.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorksheetPosting {
    pub lane: LaneId,
    pub seen: Vec<(LaneId, Seq)>,
}

impl Worksheet {
    /// Creates an open worksheet.
    pub fn new(
        id: String,
        kind: WorksheetKind,
        name: &str,
        by: EmployeeId,
        at: LocalTime,
    ) -> Worksheet {
        Worksheet {
            id,
            kind,
            name: model::truncate_text(name.trim()),
            state: WorksheetState::Open,
            by,
            at,
            zero: ShelfCount::default(),
            round: 0,
            moved: None,
            posting: None,
            supplier: String::new(),
            order: None,
            sent: None,
        }
    }

    /// Returns the moment as of which a delivery or a return counts if it is posted for `day`, or `None` if that is the
    /// time of posting. Business days start at `hour`.
    ///
    /// A worksheet that is posted again keeps its place among the sales and counts since. On an earlier day, the goods
    /// were there when the last of them was entered. Otherwise, nothing tells the time, and they count from the start.
    pub fn earlier_moment(
        &self,
        lines: &[WorksheetLine],
        day: BusinessDay,
        now: LocalTime,
        hour: u8,
    ) -> Option<LocalTime> {
        let is_on_day = |at: &LocalTime| at.business_day_starting_at(hour) == day;
        if let Some(moved) = self.moved.filter(is_on_day) {
            return Some(moved);
        }

        let entered = lines
            .iter()
            .filter(|it| !it.is_removed)
            .map(|it| it.at)
            .filter(is_on_day);
        let moment = entered
            .max_by_key(|at| at.unix_ms)
            .unwrap_or_else(|| day.start(hour, now));
        (day < now.business_day_starting_at(hour)).then_some(moment)
    }

    /// Returns the round, and whether it has moved stock. No later version can take that back.
    fn progress(&self) -> (u32, bool) {
        let has_moved_stock =
            self.state == WorksheetState::Posted && self.kind != WorksheetKind::Order;
        (self.round, has_moved_stock)
    }

    /// Returns the name with which the movements of the current round begin.
    pub fn document(&self) -> String {
        format!("{}/{}", self.id, self.round)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorksheetLine {
    pub sheet: String,
    pub id: String,
    pub item: ItemId,
    pub lot: Option<String>,
    /// The quantity and, on a count, the moment at which it was entered.
    pub count: ShelfCount,
    pub cost: Option<UnitCost>,
    /// The ordered item instead of which this one was delivered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub substitutes: Option<ItemId>,
    pub by: EmployeeId,
    pub at: LocalTime,
    pub is_removed: bool,
}

impl WorksheetLine {
    fn add(&mut self, other: &WorksheetLine) {
        let milli = self.count.milli.saturating_add(other.count.milli);
        self.cost = match (self.cost, other.cost) {
            (Some(own), Some(others)) => {
                let difference = others.scaled.saturating_sub(own.scaled);
                let scaled = own.scaled.saturating_add(money::pro_rata(
                    difference,
                    other.count.milli,
                    milli,
                ));
                Some(UnitCost { scaled, ..own })
            }
            (own, others) => own.or(others),
        };
        self.count.milli = milli;
    }

    /// Adds up the lines of each item and lot. An item that was found in several places counts as of the
    /// moment when it was first found. Its cost is the weighted mean of those that were entered.
    pub fn totals(mut lines: Vec<WorksheetLine>) -> Vec<WorksheetLine> {
        lines.retain(|line| !line.is_removed);
        lines.sort_by_cached_key(|line| (line.item.clone(), line.lot.clone(), line.at.unix_ms));
        lines.dedup_by(|later, first| {
            let is_same = (&later.item, &later.lot) == (&first.item, &first.lot);
            if is_same {
                first.add(later);
            }
            is_same
        });
        lines
    }
}

/// A new version of a worksheet or of one of its lines.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WorksheetRow {
    Sheet(Worksheet),
    Line(WorksheetLine),
    /// The id of a delivery or a return to a supplier, and its invoice or credit note.
    Invoice(String, Option<SupplierInvoice>),
}

/// The progress of [`StoreView::next_uncounted`], which reads a large store in several snapshots.
pub struct UncountedSearch<'a> {
    sheet: &'a Worksheet,
    /// The time at which each item or lot was counted.
    counted_ms: BTreeMap<(ItemId, Option<String>), u64>,
    found: BTreeSet<(ItemId, Option<String>)>,
    after: Option<ItemId>,
}

impl<'a> UncountedSearch<'a> {
    /// Starts a search for what is missing from `totals`, which come from [`StoreView::count_totals`].
    pub fn new(sheet: &'a Worksheet, totals: &[WorksheetLine]) -> UncountedSearch<'a> {
        let counted = totals
            .iter()
            .map(|line| ((line.item.clone(), line.lot.clone()), line.at.unix_ms));

        UncountedSearch {
            sheet,
            counted_ms: counted.collect(),
            found: BTreeSet::new(),
            after: None,
        }
    }
}

impl StoreView<'_> {
    pub(super) fn stamped_worksheet_rows<T: DeserializeOwned>(
        &self,
        prefix: &str,
    ) -> Result<Vec<(Stamp, T)>> {
        let rows = Rows::with_prefix(self.tables, Table::Worksheet, prefix.as_bytes());
        rows.map(|found| decode(&found?.1)).collect()
    }

    fn worksheet_rows<T: DeserializeOwned>(&self, prefix: &str) -> Result<Vec<T>> {
        let rows = self.stamped_worksheet_rows(prefix)?.into_iter();
        Ok(rows.map(|(_, row)| row).collect())
    }

    pub fn worksheets(&self) -> Result<Vec<Worksheet>> {
        self.worksheet_rows("sheet/")
    }

    pub fn worksheet(&self, id: &str) -> Result<Option<Worksheet>> {
        let found = self.row(Table::Worksheet, format!("sheet/{id}"))?;
        Ok(found.map(|(_, sheet): (Stamp, _)| sheet))
    }

    /// Returns a worksheet's lines, including the removed ones.
    pub fn worksheet_lines(&self, sheet: &str) -> Result<Vec<WorksheetLine>> {
        self.worksheet_rows(&format!("line/{sheet}/"))
    }

    /// Like [`WorksheetLine::totals`] for a count, which may have lines from before and after an item was merged.
    ///
    /// The id under which the goods were first found gets their total, and the others are empty as of that moment. The
    /// movements of the merge then cancel out, whenever they happen.
    pub fn count_totals(&self, mut lines: Vec<WorksheetLine>) -> Result<Vec<WorksheetLine>> {
        // A lane that had not heard of a merge has found the same goods as the others.
        for line in &mut lines {
            let current = self.current_id(&line.item);
            if current != line.item && self.merged_ms(&line.item)? <= line.at.unix_ms {
                line.item = current;
            }
        }
        let mut totals = WorksheetLine::totals(lines);

        let mut by_goods = BTreeMap::<_, Vec<_>>::new();
        for line in &mut totals {
            by_goods
                .entry((self.current_id(&line.item), line.lot.clone()))
                .or_default()
                .push(line);
        }

        for mut same in by_goods.into_values() {
            same.sort_by_key(|line| line.at.unix_ms);
            let [first, later @ ..] = &mut same[..] else {
                continue;
            };

            for line in later {
                first.count.milli = first.count.milli.saturating_add(line.count.milli);
                line.count = ShelfCount {
                    milli: 0,
                    ..first.count.clone()
                };
                line.at = first.at;
            }
        }

        // Posting empties the former ids anyway. With a line of its own, that shows in the review and can be undone.
        let mut emptied = Vec::new();
        for line in &totals {
            for item in self.with_former_ids(&line.item)?.into_iter().skip(1) {
                if self.stock_milli(&item)? != 0 && self.merged_ms(&item)? <= line.at.unix_ms {
                    let count = ShelfCount {
                        milli: 0,
                        ..line.count.clone()
                    };
                    emptied.push(WorksheetLine {
                        item,
                        count,
                        ..line.clone()
                    });
                }
            }
        }
        totals.append(&mut emptied);
        Ok(totals)
    }

    /// Returns a line of zero for each item or lot that a count covers, has stock, and was not counted, for one page of
    /// the store's items. Returns `None` after the last page.
    pub fn next_uncounted(
        &self,
        search: &mut UncountedSearch<'_>,
    ) -> Result<Option<Vec<WorksheetLine>>> {
        if !matches!(search.sheet.kind, WorksheetKind::FullCount(_)) {
            return Ok(None);
        }

        let page = self.stock_after(search.after.as_ref(), UNCOUNTED_PAGE_ITEMS)?;
        let Some((last, _)) = page.last() else {
            return Ok(None);
        };
        search.after = Some(last.clone());

        let sheet = search.sheet;
        let stocked = page.iter().filter(|(_, level)| level.stock.milli != 0);
        let items = stocked.filter_map(|(id, _)| self.item(id));

        let mut lines = Vec::new();
        for item in items.filter(|item| sheet.kind.covers(item)) {
            let mut lots = vec![None];
            if item.selling.by_lot {
                lots = self
                    .lots(&item.id, LOTS_MAX)?
                    .into_keys()
                    .map(Some)
                    .collect();
            }

            // When the count began, the stock may have been that of an item which has been merged since.
            let current = self.current_id(&item.id);
            let mut ids = self.with_former_ids(&current)?;
            ids.retain(|id| self.has_stock(id) || *id == item.id);

            for place in ids.into_iter().cartesian_product(lots) {
                let (id, lot) = place.clone();

                // A count from after a merge includes the merged item.
                let is_covered = match search.counted_ms.get(&(current.clone(), lot.clone())) {
                    Some(ms) if id != current => self.merged_ms(&id)? <= *ms,
                    _ => false,
                };
                if is_covered
                    || search.counted_ms.contains_key(&place)
                    || !search.found.insert(place)
                {
                    continue;
                }

                lines.push(WorksheetLine {
                    sheet: sheet.id.clone(),
                    id: String::new(),
                    item: id,
                    lot,
                    count: sheet.zero.clone(),
                    cost: None,
                    substitutes: None,
                    by: sheet.by.clone(),
                    at: sheet.at,
                    is_removed: false,
                });
            }
        }
        Ok(Some(lines))
    }

    /// Returns a posted delivery with the same items and quantities as `sheet`. It must have the same name or be from
    /// the same day, because a standing order repeats its lines.
    pub fn same_delivery(&self, sheet: &Worksheet) -> Result<Option<Worksheet>> {
        let quantities = |id: &str| {
            let lines = WorksheetLine::totals(self.worksheet_lines(id)?).into_iter();
            Ok::<_, crate::TableError>(Vec::from_iter(
                lines.map(|it| (it.item, it.lot, it.count.milli)),
            ))
        };

        let own = quantities(&sheet.id)?;
        for other in self
            .worksheets()?
            .into_iter()
            .sorted_by_key(|it| Reverse(it.at.unix_ms))
        {
            let is_posted =
                other.kind == WorksheetKind::Delivery && other.state == WorksheetState::Posted;
            let is_alike = (other.name == sheet.name && !sheet.name.is_empty())
                || other.at.business_day() == sheet.at.business_day();
            if is_posted && is_alike && quantities(&other.id)? == own {
                return Ok(Some(other));
            }
        }
        Ok(None)
    }

    /// Returns the items on a worksheet that have been counted since they were entered on it, even if that count is
    /// still open. The count may already include them.
    pub fn counted_since_entry(&self, sheet: &str) -> Result<BTreeSet<ItemId>> {
        let lines = self
            .worksheet_lines(sheet)?
            .into_iter()
            .filter(|it| !it.is_removed);
        self.counted_since(
            Vec::from_iter(lines.map(|it| (it.item, it.lot, it.at.unix_ms))),
            false,
        )
    }

    /// Returns the items that have been counted after a moment, even if that count is still open. Each of `places` is
    /// an item, its lot and that moment in Unix milliseconds. `with_unseen` adds the items that an open full count would
    /// set to zero.
    pub fn counted_since(
        &self,
        places: Vec<(ItemId, Option<String>, u64)>,
        with_unseen: bool,
    ) -> Result<BTreeSet<ItemId>> {
        let mut counts = self.worksheets()?;
        counts.retain(|it| it.kind.is_count() && it.state == WorksheetState::Open);

        let mut open_counts = BTreeMap::<ItemId, u64>::new();
        for count in &counts {
            for line in self
                .worksheet_lines(&count.id)?
                .into_iter()
                .filter(|it| !it.is_removed)
            {
                let latest_ms = open_counts.entry(self.current_id(&line.item)).or_default();
                *latest_ms = line.at.unix_ms.max(*latest_ms);
            }
        }

        let mut items = BTreeSet::new();
        for (item, lot, since_ms) in places {
            let posted_ms = self.count_rank_ms(&item, lot.as_deref())?;
            let open_ms = open_counts
                .get(&self.current_id(&item))
                .copied()
                .unwrap_or(0);
            let covers = |count: &Worksheet| {
                count.at.unix_ms > since_ms
                    && self.item(&item).is_some_and(|it| count.kind.covers(&it))
            };
            if posted_ms.max(open_ms) > since_ms || (with_unseen && counts.iter().any(covers)) {
                items.insert(item);
            }
        }
        Ok(items)
    }
}

impl Rules<'_> {
    pub fn apply_worksheet_row(
        &mut self,
        entry: &Entry,
        hlc: Hlc,
        new: &WorksheetRow,
    ) -> Result<()> {
        let stamp = Stamp::from((hlc.wall_ms, hlc.counter, entry.lane.tag(), entry.seq));
        match new {
            WorksheetRow::Sheet(sheet) => {
                self.report_concurrent_posting(entry, sheet)?;
                self.keep_furthest(stamp, sheet)?;
                if sheet.kind == WorksheetKind::Delivery && sheet.state == WorksheetState::Posted {
                    self.report_repeated_delivery(entry, sheet)?;
                }
                self.bump_orders_revision()
            }
            WorksheetRow::Invoice(sheet, invoice) => self.keep_latest(
                &format!("invoice/{sheet}"),
                stamp,
                &(sheet.clone(), invoice.clone()),
            ),
            WorksheetRow::Line(line) => {
                self.report_late_line(entry, stamp, line)?;
                self.keep_latest(&format!("line/{}/{}", line.sheet, line.id), stamp, line)
            }
        }
    }

    fn keep_furthest(&mut self, stamp: Stamp, sheet: &Worksheet) -> Result<()> {
        let key = format!("sheet/{}", sheet.id);
        let known: Option<(Stamp, Worksheet)> = self.row(Table::Worksheet, &key)?;
        if known.is_some_and(|(latest, it)| (it.progress(), latest) > (sheet.progress(), stamp)) {
            return Ok(());
        }
        self.put_row(Table::Worksheet, key, &(stamp, sheet))
    }

    fn keep_latest<T: Serialize + DeserializeOwned>(
        &mut self,
        key: &str,
        stamp: Stamp,
        value: &T,
    ) -> Result<()> {
        let known: Option<(Stamp, T)> = self.row(Table::Worksheet, key)?;
        if known.is_some_and(|(latest, _)| latest > stamp) {
            return Ok(());
        }
        self.put_row(Table::Worksheet, key, &(stamp, value))
    }
}
