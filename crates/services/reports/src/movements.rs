//! The list of stock movements in timestamp order, with each item's running quantity and the value of each movement.
//!
//! The arithmetic is [`model::revalue`], as in the ledger. A new row is valued together with all that follow it, and the
//! changes in the cost of sales go to the totals of their own receipts.

use std::collections::{BTreeMap, BTreeSet};

use catalog::ItemId;
use model::{CostCause, CostEntry, MovementRank, SaleKey, StockValue, StoreId, Valuation, Worth};
use money::{Currency, Money, UnitCost};
use serde::{Deserialize, Serialize};

use crate::db::{Result, insert, insert_distinct, key_text, query_each};
use crate::derive::{Derived, receipt_groups};
use crate::origin::{Origin, Stamp};
use crate::rollup::{Kind, Measures, Rollup};
use crate::value::{Cbor, SqlValue};
use crate::{MovementCause, ReportDb, params, sql_row};

/// The number of times that a change in value follows stock from one merged item to the next.
const MERGE_DEPTH_MAX: usize = 8;
/// The factor by which the search for an item's earlier movements grows.
const LOOKBACK_FACTOR: usize = 16;

/// The items and costs of a transfer's shipped lines.
pub(crate) type ShippedCosts = Vec<(ItemId, Option<UnitCost>)>;

/// The details that a movement's source needs when its value changes.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) enum Source {
    /// The line's department, its kit if it is one, and this movement's share of the net amount.
    Line(String, Option<String>, Money),
    /// The rank among the versions of the row's document.
    Version(MovementRank),
    /// Like `Version`, with the store's currency.
    Transfer(MovementRank, Currency),
}

/// The column `worth`.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(from = "ValuedTuple", into = "ValuedTuple")]
pub(crate) struct Valued {
    /// `None` for a line that has no stock.
    pub cause: Option<CostCause>,
    pub source: Option<Source>,
    worth: Option<Worth>,
    before: Valuation,
}

/// The encoding of [`Valued`]. It omits the field names, because every receipt line has one.
type ValuedTuple = (
    Option<CostCause>,
    Option<Source>,
    Option<Worth>,
    i64,
    i64,
    Option<UnitCost>,
    Option<UnitCost>,
    bool,
);

impl From<Valued> for ValuedTuple {
    fn from(of: Valued) -> ValuedTuple {
        let StockValue { milli, minor, cost } = of.before.stock;
        (
            of.cause,
            of.source,
            of.worth,
            milli,
            minor,
            cost,
            of.before.lost,
            of.before.is_tracked,
        )
    }
}

impl From<ValuedTuple> for Valued {
    fn from((cause, source, worth, milli, minor, cost, lost, is_tracked): ValuedTuple) -> Valued {
        let stock = StockValue { milli, minor, cost };
        Valued {
            cause,
            source,
            worth,
            before: Valuation {
                stock,
                is_tracked,
                lost,
            },
        }
    }
}

/// A row of `report_movement`.
#[derive(Clone)]
pub(crate) struct Movement {
    pub origin: Origin,
    pub item: String,
    /// The position among the entry's movements.
    pub part: usize,
    pub cause: Option<MovementCause>,
    pub reference: String,
    /// Of the entries with the same document, only the one with the highest rank counts.
    pub document: Option<String>,
    /// The quantity on the shelf, if this is a count.
    pub counted: Option<i64>,
    pub unit_cost: Option<UnitCost>,
    pub valued: Valued,
    pub milli: i64,
    /// `None` until the item is tracked.
    pub on_hand: Option<i64>,
}

sql_row!(Movement {
    origin,
    item,
    part,
    cause,
    reference,
    document,
    counted,
    unit_cost,
    valued: Cbor::<Valued>::into_inner,
    milli,
    on_hand
});

impl Movement {
    pub fn new(
        origin: &Origin,
        item: &str,
        cause: Option<MovementCause>,
        reference: &str,
    ) -> Movement {
        Movement {
            origin: origin.clone(),
            item: key_text(item),
            part: 0,
            cause,
            reference: key_text(reference),
            document: None,
            counted: None,
            unit_cost: None,
            valued: Valued::default(),
            milli: 0,
            on_hand: None,
        }
    }

    /// Sets the quantity, the cost and the cause by which the movement is valued.
    pub fn valued_as(mut self, entry: CostEntry, source: Option<Source>) -> Movement {
        self.origin.day = entry.day;
        self.milli = entry.milli;
        self.unit_cost = entry.cost;
        self.valued.cause = Some(entry.cause);
        self.valued.source = source;
        self
    }

    fn row(&self) -> Vec<SqlValue> {
        self.origin.row(params![
            self.item,
            self.part,
            self.cause,
            self.reference,
            self.document,
            self.counted,
            self.unit_cost,
            Cbor(&self.valued),
            self.milli,
            self.on_hand
        ])
    }

    fn has_same_results(&self, other: &Movement) -> bool {
        (self.cause, self.milli, self.on_hand, self.unit_cost)
            == (other.cause, other.milli, other.on_hand, other.unit_cost)
            && self.valued == other.valued
    }

    fn rank(&self) -> Option<MovementRank> {
        match self.valued.source {
            Some(Source::Version(rank) | Source::Transfer(rank, _)) => Some(rank),
            Some(Source::Line(..)) | None => None,
        }
    }

    fn cost_entry(&self) -> Option<CostEntry> {
        let entry = CostEntry::new(
            self.origin.day,
            self.valued.cause.clone()?,
            self.milli,
            self.unit_cost,
        );
        Some(CostEntry {
            worth: self.valued.worth,
            ..entry
        })
    }

    /// Returns the quantity before this movement. Wrapping keeps it exact even for corrupt quantities.
    fn before(&self) -> Option<i64> {
        Some(self.on_hand?.wrapping_sub(self.milli))
    }

    fn follow(&mut self, before: Option<i64>) {
        let starts_tracking = self
            .valued
            .cause
            .as_ref()
            .is_some_and(CostCause::starts_tracking);
        let before = before.or(starts_tracking.then_some(0));
        if let Some((counted, before)) = self.counted.zip(before) {
            self.milli = counted.wrapping_sub(before);
        }
        self.on_hand = before.map(|before| before.wrapping_add(self.milli));
    }

    /// Returns the item's last cost before this movement.
    pub fn previous_cost(&self) -> Option<UnitCost> {
        self.valued.before.stock.cost
    }

    /// Returns the value at cost, if it is known.
    pub fn value(&self) -> Option<Money> {
        let currency = self
            .unit_cost
            .or(self.previous_cost())
            .map(|cost| cost.currency);
        let currency = match &self.valued.source {
            Some(Source::Line(.., net)) => net.currency(),
            _ => currency?,
        };
        let minor = self.cost_entry()?.billed_minor()?;
        Some(Money::from_minor(minor.max(-i64::MAX), currency))
    }

    /// Adds a sold line's cost to the totals of its receipt, or takes it back if `sign` is -1.
    fn post_cost(&self, sign: i64, rollup: &mut Rollup) {
        let minor = self.valued.worth.and_then(|worth| worth.minor);
        let (Some(Source::Line(department, kit, net)), Some(minor)) = (&self.valued.source, minor)
        else {
            return;
        };

        let more = Measures {
            cost: minor.saturating_mul(-sign),
            costed: net.minor().saturating_mul(sign),
            ..Measures::default()
        };
        let sold = kit.as_ref().unwrap_or(&self.item);
        let own = [
            (Kind::Item, sold.clone()),
            (Kind::Department, department.clone()),
        ];
        for (kind, id) in own
            .into_iter()
            .chain(receipt_groups(&self.origin, &self.reference))
        {
            rollup.add(self.origin.day, Some(net.currency()), kind, &id, more);
        }
    }
}

/// The facts that change rows from outside their own entries.
#[derive(Default)]
struct Amendments {
    /// The rank of the version that counts, by document.
    ranks: BTreeMap<String, MovementRank>,
    /// The senders' latest costs, by transfer.
    shipped: BTreeMap<String, ShippedCosts>,
    /// The cost of the stock that a merge has passed on, by the stamp of the merge.
    merged: BTreeMap<Stamp, Option<UnitCost>>,
}

impl Amendments {
    fn apply(&self, movement: &mut Movement) {
        if movement.valued.cause == Some(CostCause::Merged)
            && let Some(cost) = self.merged.get(&movement.origin.stamp)
        {
            movement.unit_cost = *cost;
        }
        let Some(document) = &movement.document else {
            return;
        };

        if movement.rank() < self.ranks.get(document).copied() {
            movement.cause = None;
            movement.milli = 0;
            movement.unit_cost = None;
        } else if let Some(Source::Transfer(_, currency)) = movement.valued.source
            && let Some(lines) = self.shipped.get(document)
        {
            let line = match movement.cause {
                Some(MovementCause::TransferIn) => lines.get(movement.part),
                Some(MovementCause::Adjustment) => {
                    lines.iter().find(|(item, _)| item.0 == movement.item)
                }
                _ => None,
            };
            if let Some((_, cost)) = line.filter(|(item, _)| item.0 == movement.item) {
                movement.unit_cost = cost.filter(|cost| cost.currency == currency);
            }
        }
    }
}

/// The new movements of one item, and the stamp from which it has to be valued again.
struct Pending {
    from: Stamp,
    new: Vec<Movement>,
}

/// An item in one store.
type ItemKey = (StoreId, String);

fn pending<'a>(
    all: &'a mut BTreeMap<ItemKey, Pending>,
    store: StoreId,
    item: &str,
    from: Stamp,
) -> &'a mut Pending {
    let one = all.entry((store, item.to_owned())).or_insert(Pending {
        from,
        new: Vec::new(),
    });
    one.from = one.from.min(from);
    one
}

/// Stores each store's new movements and its senders' news about transfers, values everything that they affect, and adds
/// the changes in the cost of sales to its rollup.
pub(crate) fn save(db: &dyn ReportDb, all: &mut BTreeMap<StoreId, Derived>) -> Result<()> {
    let mut items = BTreeMap::new();
    let mut stores = BTreeMap::new();

    for (store, derived) in all {
        let new = std::mem::take(&mut derived.movements);
        let amendments = amend(db, *store, new, &derived.shipments, &mut items)?;
        stores.insert(*store, (amendments, &mut derived.rollup));
    }

    for _ in 0..MERGE_DEPTH_MAX {
        items = revalue_items(db, items, &mut stores)?;
    }
    Ok(())
}

/// Stores news about transfers, and adds the items that it or the new movements affect to `items`.
fn amend(
    db: &dyn ReportDb,
    store: StoreId,
    new: Vec<Movement>,
    news: &[(String, Stamp, ShippedCosts)],
    items: &mut BTreeMap<ItemKey, Pending>,
) -> Result<Amendments> {
    let rows = news
        .iter()
        .map(|(number, stamp, costs)| params![store, number, stamp, Cbor(costs)]);
    let latest =
        "ON CONFLICT (store, number) DO UPDATE SET stamp = excluded.stamp, costs = excluded.costs
        WHERE excluded.stamp > t.stamp";
    insert(db, "report_shipment", latest, rows.collect())?;

    let documents = new.iter().filter_map(|one| one.document.as_ref());
    let documents = BTreeSet::from_iter(documents.chain(news.iter().map(|(number, ..)| number)));
    let keys = || Vec::from_iter(documents.iter().map(|document| params![store, document]));
    let select =
        "SELECT * FROM report_movement WHERE store = $1 AND document = $2 AND cause IS NOT NULL";
    let versions = query_each::<Movement>(db, select, keys())?;
    let select = "SELECT number, costs FROM report_shipment WHERE store = $1 AND number = $2";
    let shipped = query_each::<(String, Cbor<ShippedCosts>)>(db, select, keys())?;

    let mut amendments = Amendments::default();
    amendments
        .shipped
        .extend(shipped.into_iter().map(|(number, costs)| (number, costs.0)));
    for one in versions.iter().chain(&new) {
        pending(items, store, &one.item, one.origin.stamp);
        if let Some((document, rank)) = one.document.clone().zip(one.rank()) {
            let highest = amendments.ranks.entry(document).or_insert(rank);
            *highest = rank.max(*highest);
        }
    }
    for one in new {
        pending(items, store, &one.item, one.origin.stamp)
            .new
            .push(one);
    }
    Ok(amendments)
}

/// Values the items' movements, and returns the items to which merges pass on a value.
fn revalue_items(
    db: &dyn ReportDb,
    items: BTreeMap<ItemKey, Pending>,
    stores: &mut BTreeMap<StoreId, (Amendments, &mut Rollup)>,
) -> Result<BTreeMap<ItemKey, Pending>> {
    let select =
        "SELECT * FROM report_movement WHERE store = $1 AND item = $2 AND stamp >= coalesce(
        (SELECT stamp FROM report_movement WHERE store = $1 AND item = $2 AND stamp < $3
         ORDER BY stamp DESC LIMIT 1 OFFSET $4), $5)";
    let key = |(store, item): &ItemKey, from: Stamp, lookback: usize| {
        params![store, item, from, lookback, Vec::<u8>::new()]
    };

    let keys = items.iter().map(|(item, one)| key(item, one.from, 0));
    let mut stored = BTreeMap::<ItemKey, Vec<Movement>>::new();
    for movement in query_each::<Movement>(db, select, keys.collect())? {
        stored
            .entry((movement.origin.store, movement.item.clone()))
            .or_default()
            .push(movement);
    }

    let mut rows = Vec::new();
    let mut next = BTreeMap::new();
    for (item @ (store, _), Pending { from, new }) in &items {
        let (amendments, rollup) = stores.get_mut(store).expect("every item has a store");
        let mut window = Window::new(stored.remove(item).unwrap_or_default(), new, amendments);
        let mut lookback = 1;
        while window.opening.is_too_late_for(&window.entries) {
            lookback *= LOOKBACK_FACTOR;
            let stored = query_each(db, select, vec![key(item, *from, lookback)])?;
            if stored.len() + new.len() == window.movements.len() {
                break;
            }
            window = Window::new(stored, new, amendments);
        }

        for (movement, stored) in window.revalue() {
            if let Some(CostCause::MergedInto(into)) = &movement.valued.cause {
                let cost = movement.valued.worth.and_then(|worth| worth.passed_on);
                amendments.merged.insert(movement.origin.stamp, cost);
                pending(&mut next, *store, &key_text(&into.0), movement.origin.stamp);
            }
            if stored
                .as_ref()
                .is_none_or(|stored| !stored.has_same_results(&movement))
            {
                if let Some(stored) = stored {
                    stored.post_cost(-1, rollup);
                }
                movement.post_cost(1, rollup);
                rows.push(movement.row());
            }
        }
    }

    let conflict = "ON CONFLICT (store, item, stamp, part) DO UPDATE SET cause = excluded.cause,
        unit_cost = excluded.unit_cost, worth = excluded.worth, milli = excluded.milli, on_hand = excluded.on_hand";
    insert_distinct(db, "report_movement", conflict, rows)?;
    Ok(next)
}

/// An item's latest movements in timestamp order.
struct Window {
    opening: Valuation,
    /// Each movement with its stored version, if it has one.
    movements: Vec<(Movement, Option<Movement>)>,
    entries: Vec<CostEntry>,
    /// For each movement, the number of `entries` that precede its own.
    positions: Vec<usize>,
}

impl Window {
    /// Merges new movements with the stored ones, and works out their quantities.
    fn new(stored: Vec<Movement>, new: &[Movement], amendments: &Amendments) -> Window {
        let mut movements = Vec::from_iter(stored.into_iter().map(|one| (one.clone(), Some(one))));
        movements.extend(new.iter().map(|one| (one.clone(), None)));
        movements.sort_by_cached_key(|(one, _)| (one.origin.stamp, one.part));

        let opening = movements
            .first()
            .map(|(one, _)| one.valued.before)
            .unwrap_or_default();
        let mut on_hand = opening.is_tracked.then_some(opening.stock.milli);
        let mut stored_on_hand = on_hand;
        let mut entries = Vec::new();
        let mut positions = Vec::new();

        for (movement, stored) in &mut movements {
            if let Some(stored) = stored {
                // A gap between two stored movements is the quantity of the lines that were pruned.
                let pruned = stored
                    .before()
                    .unwrap_or(0)
                    .wrapping_sub(stored_on_hand.unwrap_or(0));
                if pruned != 0 {
                    let cause = CostCause::Sale(SaleKey::new("", 0, 0));
                    entries.push(CostEntry::new(stored.origin.day, cause, pruned, None));
                }
                on_hand = on_hand.map(|milli| milli.wrapping_add(pruned));
                stored_on_hand = stored.on_hand;
            }

            amendments.apply(movement);
            movement.follow(on_hand);
            on_hand = movement.on_hand;
            positions.push(entries.len());
            entries.extend(movement.cost_entry());
        }
        Window {
            opening,
            movements,
            entries,
            positions,
        }
    }

    fn revalue(mut self) -> Vec<(Movement, Option<Movement>)> {
        let closings = model::revalue(self.opening, &mut Vec::from_iter(&mut self.entries));
        for ((movement, _), at) in self.movements.iter_mut().zip(self.positions) {
            let valued = &mut movement.valued;
            valued.before = at
                .checked_sub(1)
                .map_or(self.opening, |previous| closings[previous]);
            if valued.cause.is_some() {
                valued.worth = self.entries[at].worth;
            }
        }
        self.movements
    }
}

/// A line's number, and the value of each of its stock movements in minor units.
type LineCosts = (u32, Vec<Option<i64>>);

/// Returns the current value of each stock movement on one of a store's receipts, in the form of
/// [`model::Receipt::line_costs`]. Returns `None` if the reports do not include the receipt yet.
pub fn receipt_costs(
    db: &dyn ReportDb,
    store: StoreId,
    receipt: &model::Receipt,
) -> Result<Option<Vec<LineCosts>>> {
    let select = "SELECT m.* FROM report_receipt r CROSS JOIN report_movement m
        WHERE r.store = $1 AND r.number = $2 AND m.store = r.store AND m.item = $3 AND m.stamp = r.stamp";
    let items = BTreeSet::from_iter(receipt.stock_moves().map(|moved| key_text(&moved.item.0)));
    let keys = items
        .iter()
        .map(|item| params![store, key_text(&receipt.id), item]);
    let rows = query_each::<Movement>(db, select, keys.collect())?;
    let values = rows
        .iter()
        .filter_map(|row| Some((row.valued.cause.clone()?, row.valued.worth?.minor)));
    let values = BTreeMap::from_iter(values);

    let sold = receipt
        .lines
        .iter()
        .filter(|line| line.detail.returned.is_none());
    let costs = sold.map(|line| {
        let entries = receipt.cost_entries(line).into_iter();
        let costs = entries.map(|(_, entry)| values.get(&entry.cause).copied());
        Some((line.number, costs.collect::<Option<_>>()?))
    });
    Ok(costs.collect())
}
