//! The stock movements in receipts, stock events and imports.

use catalog::Record;
use ledger::{ChangeSet, ChangeSource, RecordChange};
use model::{Line, Receipt, StockEvent, StockOperation, StockTransfer, StockTransferStage};

use super::Derived;
use crate::MovementCause as Cause;
use crate::costing::{Movement, Sold};
use crate::origin::Origin;
use crate::rollup::Kind;

impl Derived {
    /// Adds a line's movements. `net` is `None` if the line does not count as a sale.
    pub(super) fn add_sold_stock(
        &mut self,
        origin: &Origin,
        receipt: &Receipt,
        line: &Line,
        net: Option<i64>,
    ) {
        let moves = line.stock_moves();
        let is_return = line.detail.returned.is_some();
        let kit = (!line.detail.kit.is_empty()).then_some(&line.item.0);
        let sold = |net| {
            Sold(
                net,
                receipt.change.currency(),
                line.department.0.clone(),
                kit.cloned(),
            )
        };
        if moves.is_empty() || kit.is_some() {
            // This row lets a search find the receipt. A return that is not restocked recovers no cost.
            let is_written_off = is_return && moves.is_empty() && !line.detail.fee;
            self.movements.push(Movement {
                sale: if is_written_off { net.map(sold) } else { None },
                ..Movement::new(origin, &line.item.0, None, &receipt.id)
            });
        }
        let cause = if is_return {
            Cause::Return
        } else {
            Cause::Sale
        };
        // A kit's components share its price equally. This matters only if some of them have no cost.
        let count = moves.len() as i64;
        for (index, moved) in (0..).zip(moves) {
            let share = |net: i64| net.div_euclid(count) + i64::from(index < net.rem_euclid(count));
            self.movements.push(Movement {
                milli: moved.milli.try_into().unwrap_or(0),
                sale: net.map(share).map(sold),
                ..Movement::new(origin, &moved.item.0, Some(cause), &receipt.id)
            });
        }
    }

    pub(super) fn add_stock_event(&mut self, origin: &Origin, event: &StockEvent) {
        match event {
            StockEvent::StockMoved {
                item,
                operation,
                milli,
                cost,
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
                self.movements.push(Movement {
                    milli: *milli,
                    unit_cost: *cost,
                    ..Movement::new(&origin.by(&by.0), &item.0, Some(cause), reference)
                });
            }
            StockEvent::StockCounted {
                item,
                lot,
                count,
                before_milli,
                by,
                ..
            } => {
                let mut origin = origin.by(&by.0);
                if let Some((_, taken_ms)) = count.taken {
                    origin = origin.with_time(taken_ms);
                }
                // The count of a lot changes its item by the variance that the lane saw.
                self.movements.push(Movement {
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
            StockEvent::TransferRecorded { transfer, by, .. } => {
                self.add_transfer(&origin.by(&by.0), transfer)
            }
        }
    }

    fn add_transfer(&mut self, origin: &Origin, transfer: &StockTransfer) {
        let (cause, sign) = match transfer.stage() {
            StockTransferStage::Requested | StockTransferStage::Declined => return,
            StockTransferStage::Shipped => (Cause::TransferOut, -1),
            StockTransferStage::Received => (Cause::TransferIn, 1),
        };
        for line in transfer.shipped_lines() {
            self.movements.push(Movement {
                milli: line.quantity.milli().saturating_mul(sign),
                unit_cost: line.cost,
                ..Movement::new(origin, &line.item.0, Some(cause), &transfer.number)
            });
        }
        for difference in transfer.differences() {
            self.movements.push(Movement {
                milli: difference
                    .received_milli
                    .saturating_sub(difference.shipped_milli),
                ..Movement::new(
                    origin,
                    &difference.item.0,
                    Some(Cause::Adjustment),
                    &transfer.number,
                )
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
