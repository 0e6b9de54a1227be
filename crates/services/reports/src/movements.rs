//! The list of stock movements, with each item's running quantity in timestamp order.
//!
//! Nothing is valued here. Every amount is one that a lane recorded on its event, and that the ledger adds up too.

use std::collections::{BTreeMap, BTreeSet};

use model::{StockBooking, StockValue, StoreId};
use money::{Money, UnitCost};
use serde::{Deserialize, Serialize};

use crate::db::{Result, insert, key_text, query_each};
use crate::origin::{Origin, Stamp};
use crate::rollup::{Kind, Measures, Rollup};
use crate::value::{Cbor, SqlValue};
use crate::{MovementCause, ReportDb, params, sql_row};

/// The source of a movement's value.
#[derive(Serialize, Deserialize)]
pub(crate) enum Worth {
    Sold(i64, money::Currency),
    Booked(Box<StockBooking>),
    /// The stock before a count, whose variance changes if an earlier movement arrives.
    Counted(StockValue),
}

/// A row of `report_movement`.
pub(crate) struct Movement {
    pub origin: Origin,
    pub item: String,
    /// The position among the entry's movements.
    pub part: usize,
    pub cause: Option<MovementCause>,
    pub reference: String,
    /// Of the entries with the same document, only the earliest counts.
    pub document: Option<String>,
    /// The quantity on the shelf, if this is a count.
    pub counted: Option<i64>,
    pub unit_cost: Option<UnitCost>,
    pub worth: Option<Worth>,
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
    worth: |worth: Option<Cbor<Worth>>| worth.map(Cbor::into_inner),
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
            worth: None,
            milli: 0,
            on_hand: None,
        }
    }

    pub fn with_booking(mut self, booked: Option<&StockBooking>) -> Movement {
        if let Some(booked) = booked {
            self.origin.day = booked.day;
            self.worth = Some(Worth::Booked(Box::new(booked.clone())));
        }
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
            self.worth.as_ref().map(Cbor),
            self.milli,
            self.on_hand
        ])
    }

    /// Returns the quantity before this movement. Wrapping keeps it exact even for corrupt quantities.
    fn before(&self) -> Option<i64> {
        Some(self.on_hand?.wrapping_sub(self.milli))
    }

    fn follow(&mut self, before: Option<i64>) {
        use MovementCause::{Import, Return, Sale};
        let starts_tracking = match self.cause {
            None | Some(Sale | Return) => false,
            Some(Import) => self.counted.is_some(),
            Some(_) => true,
        };
        let before = before.or(starts_tracking.then_some(0));

        if let Some((counted, before)) = self.counted.zip(before) {
            self.milli = counted.wrapping_sub(before);
        }
        self.on_hand = before.map(|before| before.wrapping_add(self.milli));
    }

    pub fn booking(&self) -> Option<&StockBooking> {
        match &self.worth {
            Some(Worth::Booked(booked)) => Some(booked),
            _ => None,
        }
    }

    /// Returns the value at cost, if it is known.
    pub fn value(&self) -> Option<Money> {
        let (minor, currency) = match &self.worth {
            Some(Worth::Sold(minor, currency)) => (*minor, *currency),
            Some(Worth::Booked(booked)) => {
                (booked.minor, booked.cost.or(booked.previous)?.currency)
            }
            Some(Worth::Counted(stock)) => (stock.value_of(self.milli)?, stock.cost?.currency),
            // An import's cost only applies to opening stock.
            None if self.counted.is_some() && self.before() != Some(0) => return None,
            None => (
                self.unit_cost?.value_minor(self.milli),
                self.unit_cost?.currency,
            ),
        };
        Some(Money::from_minor(minor.max(-i64::MAX), currency))
    }

    /// Adds the movement's correction of the cost of sales to the totals, or takes it back if `sign` is -1.
    fn post_correction(&self, sign: i64, rollup: &mut Rollup) {
        let Some(booked) = self.booking().filter(|booked| booked.correction != 0) else {
            return;
        };

        let currency = self.value().map(Money::currency);
        let more = Measures {
            cost: booked.correction.saturating_mul(sign),
            ..Measures::default()
        };
        for (kind, id) in [
            (Kind::Store, ""),
            (Kind::Item, &self.item),
            (Kind::Department, &booked.department.0),
        ] {
            rollup.add(booked.day, currency, kind, id, more);
        }
    }
}

/// Stores new movements, updates the quantities after them, and adds their corrections to `rollup`.
pub(crate) fn save(
    db: &dyn ReportDb,
    store: StoreId,
    new: Vec<Movement>,
    rollup: &mut Rollup,
) -> Result<()> {
    let documents = BTreeSet::from_iter(new.iter().filter_map(|one| one.document.as_ref()));
    let keys = documents.iter().map(|document| params![store, document]);
    let select =
        "SELECT * FROM report_movement WHERE store = $1 AND document = $2 AND cause IS NOT NULL";
    let mut replaced = query_each::<Movement>(db, select, keys.collect())?;

    let mut firsts: BTreeMap<String, Stamp> = BTreeMap::new();
    for one in replaced.iter().chain(&new) {
        if let Some(document) = one.document.clone() {
            let first = firsts.entry(document).or_insert(one.origin.stamp);
            *first = one.origin.stamp.min(*first);
        }
    }
    let is_duplicate = |one: &Movement| {
        let first = one
            .document
            .as_ref()
            .and_then(|document| firsts.get(document));
        first.is_some_and(|first| *first != one.origin.stamp)
    };
    replaced.retain(is_duplicate);

    let mut earliest = BTreeMap::new();
    for (movements, sign) in [(&replaced, -1), (&new, 1)] {
        for one in movements {
            if sign < 0 || !is_duplicate(one) {
                one.post_correction(sign, rollup);
            }
            let stamp = earliest.entry(&one.item).or_insert(one.origin.stamp);
            *stamp = one.origin.stamp.min(*stamp);
        }
    }

    let keys = earliest
        .iter()
        .map(|(item, stamp)| params![store, item, stamp]);
    let select = "SELECT * FROM report_movement WHERE store = $1 AND item = $2 AND stamp >= coalesce(
                      (SELECT stamp FROM report_movement WHERE store = $1 AND item = $2 AND stamp < $3
                       ORDER BY stamp DESC LIMIT 1), $3)";
    let stored = query_each::<Movement>(db, select, keys.collect())?.into_iter();
    let mut all = Vec::from_iter(stored.map(|movement| (Box::new(movement), true)));
    all.extend(new.into_iter().map(|movement| (Box::new(movement), false)));
    all.sort_by(|(a, _), (b, _)| {
        (&a.item, a.origin.stamp, a.part).cmp(&(&b.item, b.origin.stamp, b.part))
    });

    let mut rows = Vec::new();
    for movements in all.chunk_by_mut(|(a, _), (b, _)| a.item == b.item) {
        let mut on_hand = movements[0].0.before();
        let mut stored_on_hand = on_hand;
        for (movement, is_stored) in movements {
            let stored = (movement.milli, movement.on_hand);
            if *is_stored {
                // A gap between two stored movements is the quantity of the lines that were pruned.
                let pruned =
                    (movement.before().unwrap_or(0)).wrapping_sub(stored_on_hand.unwrap_or(0));
                on_hand = on_hand.map(|milli| milli.wrapping_add(pruned));
                stored_on_hand = movement.on_hand;
            }
            if is_duplicate(movement) {
                movement.cause = None;
                movement.milli = 0;
            }

            movement.follow(on_hand);
            if !*is_stored || stored != (movement.milli, movement.on_hand) {
                rows.push(movement.row());
            }
            on_hand = movement.on_hand;
        }
    }

    let conflict = "ON CONFLICT (store, item, stamp, part) DO UPDATE SET cause = excluded.cause,
                    milli = excluded.milli, on_hand = excluded.on_hand";
    insert(db, "report_movement", conflict, rows)
}
