//! Values stock movements and sales at each item's moving average cost.
//!
//! The ledger values movements in the order of the store's log, which head office does not have. Reports use
//! timestamp order instead, and replay an item's later movements when an earlier one arrives. The arithmetic is
//! the ledger's, so the two agree unless the orders differ, as when a delivery is received during a partition.

use std::collections::BTreeMap;

use model::{StockOperation, StoreId};
use money::{Currency, Money, UnitCost};
use serde::{Deserialize, Serialize};

use crate::db::{Columns, Result, insert, key_text, query_each};
use crate::origin::Origin;
use crate::rollup::{Kind, Measures, Rollup};
use crate::value::{Cbor, SqlValue};
use crate::{MovementCause, ReportDb, params};

/// The net amount that a movement was sold for and its currency, the department, and the kit if there is one.
/// This is a tuple because one is stored for every line.
#[derive(Serialize, Deserialize)]
pub(crate) struct Sold(pub i64, pub Currency, pub String, pub Option<String>);

/// A row of `report_movement`.
pub(crate) struct Movement {
    pub origin: Origin,
    pub item: String,
    /// The position among the entry's movements.
    pub part: usize,
    pub cause: Option<MovementCause>,
    pub reference: String,
    /// The quantity on the shelf, if this is a count.
    pub counted: Option<i64>,
    pub unit_cost: Option<UnitCost>,
    pub sale: Option<Sold>,
    pub milli: i64,
    pub on_hand: i64,
    /// The average cost before the movement. `average` is the one after it.
    pub previous: Option<UnitCost>,
    pub average: Option<UnitCost>,
}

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
            counted: None,
            unit_cost: None,
            sale: None,
            milli: 0,
            on_hand: 0,
            previous: None,
            average: None,
        }
    }

    pub fn read(row: &mut Columns) -> Result<Movement> {
        Ok(Movement {
            origin: Origin::read(row)?,
            item: row.take()?,
            part: row.take()?,
            cause: row.take()?,
            reference: row.take()?,
            counted: row.take()?,
            unit_cost: row.take()?,
            sale: row.take::<Option<Cbor<Sold>>>()?.map(|sale| sale.0),
            milli: row.take()?,
            on_hand: row.take()?,
            previous: row.take()?,
            average: row.take()?,
        })
    }

    fn row(&self) -> Vec<SqlValue> {
        self.origin.row(params![
            self.item,
            self.part,
            self.cause,
            self.reference,
            self.counted,
            self.unit_cost,
            self.sale.as_ref().map(Cbor),
            self.milli,
            self.on_hand,
            self.previous,
            self.average
        ])
    }

    /// Returns the quantity and the average cost before this movement.
    fn before(&self) -> (i64, Option<UnitCost>) {
        (self.on_hand.wrapping_sub(self.milli), self.previous)
    }

    fn follow(&mut self, (before, previous): (i64, Option<UnitCost>)) {
        // Wrapping keeps `before` exact even for corrupt quantities.
        let milli = self
            .counted
            .map_or(self.milli, |counted| counted.wrapping_sub(before));
        self.milli = milli;
        self.on_hand = before.wrapping_add(milli);
        self.previous = previous;
        self.average = match (previous, self.unit_cost, self.cause) {
            (_, Some(cost), Some(MovementCause::Import)) | (None, Some(cost), _) => Some(cost),
            // A store with another currency can send a transfer. A delivery is always in the store's own.
            (Some(old), Some(cost), cause) if old.currency != cost.currency => {
                Some(if cause == Some(MovementCause::Delivery) {
                    cost
                } else {
                    old
                })
            }
            (Some(old), Some(cost), _) if milli > 0 => Some(old.average(before, cost, milli)),
            (Some(old), Some(cost), Some(MovementCause::Delivery)) => {
                Some(StockOperation::average_after_undo(old, before, cost, milli))
            }
            _ => previous,
        };
    }

    /// Returns the value at cost. It is a difference of rounded values, so rounding errors do not accumulate.
    pub fn value(&self) -> Option<Money> {
        if let Some(cost) = self.unit_cost {
            return Some(Money::from_minor(
                cost.value_minor(self.milli),
                cost.currency,
            ));
        }
        let average = self.average?;
        let [before, after] =
            [self.before().0, self.on_hand].map(|milli| average.value_minor(milli));
        Some(Money::from_minor(
            after.saturating_sub(before),
            average.currency,
        ))
    }

    /// Adds a sale's cost to its totals, or takes it back if `sign` is -1.
    fn post(&self, sign: i64, rollup: &mut Rollup) {
        let (Some(Sold(net, currency, department, kit)), Some(value)) = (&self.sale, self.value())
        else {
            return;
        };
        if value.currency() != *currency {
            return;
        }
        let more = Measures {
            cost: value.minor().saturating_mul(-sign),
            costed: net.saturating_mul(sign),
            ..Measures::default()
        };
        let mut add = |kind, id: &str| rollup.add(self.origin.day, Some(*currency), kind, id, more);
        add(Kind::Item, kit.as_ref().unwrap_or(&self.item));
        add(Kind::Department, department);
        for (kind, id) in crate::derive::receipt_groups(&self.origin, &self.reference) {
            add(kind, &id);
        }
    }
}

/// Stores new movements, revalues the ones that follow them, and adds the changes in cost to `rollup`.
pub(crate) fn save(
    db: &dyn ReportDb,
    store: StoreId,
    new: Vec<Movement>,
    rollup: &mut Rollup,
) -> Result<()> {
    let mut earliest = BTreeMap::new();
    for Movement { item, origin, .. } in &new {
        let stamp = earliest.entry(item).or_insert(origin.stamp);
        *stamp = origin.stamp.min(*stamp);
    }
    let keys = earliest
        .iter()
        .map(|(item, stamp)| params![store, item, stamp]);
    let select = "SELECT * FROM report_movement WHERE store = $1 AND item = $2 AND stamp >= coalesce(
                      (SELECT stamp FROM report_movement WHERE store = $1 AND item = $2 AND stamp < $3
                       ORDER BY stamp DESC LIMIT 1), $3)";
    let mut all = query_each(db, select, keys.collect(), |row| {
        Ok((Box::new(Movement::read(row)?), true))
    })?;
    all.extend(new.into_iter().map(|movement| (Box::new(movement), false)));
    all.sort_by(|(a, _), (b, _)| {
        (&a.item, a.origin.stamp, a.part).cmp(&(&b.item, b.origin.stamp, b.part))
    });
    let mut rows = Vec::new();
    for movements in all.chunk_by_mut(|(a, _), (b, _)| a.item == b.item) {
        let (first, is_stored) = &movements[0];
        let mut state = if *is_stored {
            first.before()
        } else {
            (0, None)
        };
        let mut stored_on_hand = state.0;
        for (movement, is_stored) in movements {
            if *is_stored {
                // A gap between two stored movements is the quantity of the lines that were pruned.
                let pruned = movement.before().0.wrapping_sub(stored_on_hand);
                state.0 = state.0.wrapping_add(pruned);
                stored_on_hand = movement.on_hand;
            }
            if !*is_stored || movement.before() != state {
                // A new movement has no cost yet, so nothing is taken back.
                movement.post(-1, rollup);
                movement.follow(state);
                movement.post(1, rollup);
                rows.push(movement.row());
            }
            state = (movement.on_hand, movement.average);
        }
    }
    let conflict = "ON CONFLICT (store, item, stamp, part) DO UPDATE SET milli = excluded.milli,
                    on_hand = excluded.on_hand, previous = excluded.previous, average = excluded.average";
    insert(db, "report_movement", conflict, rows)
}
