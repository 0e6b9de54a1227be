//! The stock movements in receipts, stock events and imports.

use catalog::Record;
use ledger::{ChangeSet, ChangeSource, RecordChange};
use model::{Line, Receipt, StockBooking, StockEvent, StockOperation, StockTransfer};

use super::Derived;
use crate::MovementCause as Cause;
use crate::db::key_text;
use crate::movements::{Movement, Worth};
use crate::origin::Origin;
use crate::rollup::{Kind, Measures};

impl Derived {
    /// Adds a line's movements. `net` is `None` if the line does not count as a sale.
    pub(super) fn add_sold_stock(
        &mut self,
        origin: &Origin,
        receipt: &Receipt,
        line: &Line,
        net: Option<i64>,
    ) {
        let currency = receipt.change.currency();
        let costs = receipt.line_costs(line.number);
        let moves = line.stock_moves();
        if moves.is_empty() || !line.detail.kit.is_empty() {
            // This row lets the list of an item's receipts find this one.
            self.movements
                .push(Movement::new(origin, &line.item.0, None, &receipt.id));
        }

        let cause = if line.detail.returned.is_some() {
            Cause::Return
        } else {
            Cause::Sale
        };
        for (part, moved) in moves.iter().enumerate() {
            let minor = costs.get(part).copied().flatten();
            self.movements.push(Movement {
                milli: moved.milli.try_into().unwrap_or(0),
                worth: minor.map(|minor| Worth::Sold(minor, currency)),
                ..Movement::new(origin, &moved.item.0, Some(cause), &receipt.id)
            });
        }

        if costs.is_empty() {
            return;
        }

        // A kit's components share its price equally. This matters only if some of them have no cost.
        let known = costs.iter().flatten();
        let more = Measures {
            costed: money::pro_rata(
                net.unwrap_or(0),
                known.clone().count() as i64,
                costs.len() as i64,
            ),
            cost: known.fold(0, |sum, minor| sum.saturating_sub(*minor)),
            ..Measures::default()
        };
        let own = [
            (Kind::Item, line.item.0.clone()),
            (Kind::Department, line.department.0.clone()),
        ];
        for (kind, id) in own
            .into_iter()
            .chain(super::receipt_groups(origin, &receipt.id))
        {
            self.add_total(receipt, kind, &id, more);
        }
    }

    pub(super) fn add_stock_event(&mut self, origin: &Origin, event: &StockEvent) {
        match event {
            StockEvent::StockMoved {
                item,
                operation,
                milli,
                cost,
                booked,
                by,
                ..
            } => {
                let (cause, reference) = match operation {
                    StockOperation::Receive { reference } => {
                        (Cause::Delivery, reference.as_deref().unwrap_or_default())
                    }
                    StockOperation::Count => (Cause::Count, ""),
                    StockOperation::Adjust { reason } => (Cause::Adjustment, reason.as_str()),
                };
                let booked = booked.as_deref();
                self.movements.push(Movement {
                    milli: *milli,
                    unit_cost: *cost,
                    document: booked.and_then(|it| it.document.as_deref()).map(key_text),
                    ..Movement::new(&origin.by(&by.0), &item.0, Some(cause), reference)
                        .with_booking(booked)
                });
            }
            StockEvent::StockCounted {
                item,
                lot,
                count,
                before_milli,
                stock_before,
                by,
                ..
            } => {
                let mut origin = origin.by(&by.0);
                if let Some((_, taken_ms)) = count.taken {
                    origin = origin.with_time(taken_ms);
                }
                // The count of a lot changes its item by the variance that the lane saw.
                self.movements.push(Movement {
                    worth: stock_before.map(Worth::Counted),
                    counted: lot.is_none().then_some(count.milli),
                    milli: count.milli.saturating_sub(before_milli.unwrap_or(0)),
                    ..Movement::new(
                        &origin,
                        &item.0,
                        Some(Cause::Count),
                        lot.as_deref().unwrap_or_default(),
                    )
                });
            }
            StockEvent::TransferRecorded {
                transfer,
                booked,
                by,
                ..
            } => self.add_transfer(&origin.by(&by.0), transfer, booked),
        }
    }

    fn add_transfer(&mut self, origin: &Origin, transfer: &StockTransfer, booked: &[StockBooking]) {
        for (part, moved) in transfer.moves().into_iter().enumerate() {
            let cause = match moved.milli {
                _ if moved.is_difference => Cause::Adjustment,
                ..0 => Cause::TransferOut,
                _ => Cause::TransferIn,
            };
            self.movements.push(Movement {
                milli: moved.milli,
                unit_cost: moved.cost,
                document: Some(transfer.number.clone()),
                ..Movement::new(origin, &moved.item.0, Some(cause), &transfer.number)
                    .with_booking(booked.get(part))
            });
        }
    }

    pub(super) fn add_import(&mut self, origin: &Origin, set: &ChangeSet, parts: &[RecordChange]) {
        if set.id.lane > 0 {
            self.name(
                origin,
                Kind::Lane,
                &origin.stamp.lane.to_string(),
                &set.id.lane.to_string(),
            );
        }
        let Some(import) = &set.stock_import else {
            return;
        };
        let mut origin = origin.by(&set.author);
        // Several lanes may journal one publication. Its copies share a time, so only the first has an effect.
        if set.is_scheduled() || matches!(set.source, ChangeSource::Publication { .. }) {
            origin = origin.with_time(import.at.unix_ms);
        }
        for RecordChange { record, .. } in set.changes.iter().chain(parts) {
            if let Record::Stock { item, milli, cost } = record
                && record.validate().is_ok()
            {
                self.movements.push(Movement {
                    counted: *milli,
                    unit_cost: *cost,
                    ..Movement::new(&origin, &item.0, Some(Cause::Import), "")
                });
            }
        }
    }
}
