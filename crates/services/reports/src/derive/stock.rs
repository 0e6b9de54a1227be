//! The stock movements in receipts, stock events and imports.

use std::cmp::Reverse;

use catalog::Record;
use ledger::{ChangeSet, ChangeSource, Hlc, RecordChange, StockNews};
use model::{
    CostCause, CostEntry, Line, MovementRank, Receipt, StockEvent, StockMovement, StockOperation,
    StockTransfer,
};
use money::{Currency, Money, pro_rata};

use super::Derived;
use crate::MovementCause as Cause;
use crate::db::key_text;
use crate::movements::{Movement, Source};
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
        let entries = receipt.cost_entries(line);
        let kit = (!line.detail.kit.is_empty()).then(|| key_text(&line.item.0));
        if entries.is_empty() || kit.is_some() {
            // This row lets the list of an item's receipts find this one.
            self.movements
                .push(Movement::new(origin, &line.item.0, None, &receipt.id));
        }

        // A kit's components share its price equally. This matters only if some of them have no cost.
        let count = entries.len() as i64;
        let net_up_to = |parts| pro_rata(net.unwrap_or(0), parts, count);

        for (part, (moved, entry)) in (0..).zip(entries) {
            let cause = match line.detail.returned {
                None => Some(Cause::Sale),
                Some(_) if entry.milli != 0 => Some(Cause::Return),
                Some(_) => None,
            };
            let net = Money::from_minor(
                net_up_to(part + 1) - net_up_to(part),
                receipt.change.currency(),
            );
            let source = Source::Line(line.department.0.clone(), kit.clone(), net);
            let movement = Movement::new(origin, &moved.item.0, cause, &receipt.id);
            self.movements.push(movement.valued_as(entry, Some(source)));
        }
    }

    pub(super) fn add_stock_event(&mut self, origin: &Origin, event: &StockEvent) {
        match event {
            StockEvent::StockMoved { by, .. } | StockEvent::StockCorrected { by, .. } => {
                if let Some((rank, version)) = event.movement(origin.stamp.into()) {
                    self.add_version(origin.by(&by.0), rank, &version);
                }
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
                let milli = count.milli.saturating_sub(before_milli.unwrap_or(0));
                let entry = CostEntry::new(origin.day, CostCause::Shrinkage, milli, None);
                let mut movement = Movement::new(
                    &origin,
                    &item.0,
                    Some(Cause::Count),
                    lot.as_deref().unwrap_or_default(),
                );
                movement.counted = lot.is_none().then_some(count.milli);
                self.movements.push(movement.valued_as(entry, None));
            }
            StockEvent::StockMerged {
                from,
                into,
                milli,
                by,
                ..
            } => {
                let leaving = (
                    from,
                    CostCause::MergedInto(into.clone()),
                    milli.saturating_neg(),
                );
                for (item, cause, milli) in [leaving, (into, CostCause::Merged, *milli)] {
                    let movement = Movement::new(
                        &origin.by(&by.0),
                        &item.0,
                        Some(Cause::Adjustment),
                        "merged",
                    );
                    let entry = CostEntry::new(origin.day, cause, milli, None);
                    self.movements.push(movement.valued_as(entry, None));
                }
            }
            StockEvent::TransferRecorded {
                transfer,
                currency,
                by,
                ..
            } => {
                self.add_transfer(&origin.by(&by.0), transfer, *currency);
            }
        }
    }

    /// Adds a version of a movement at the time when the goods moved.
    fn add_version(&mut self, mut origin: Origin, rank: MovementRank, version: &StockMovement) {
        if let MovementRank::Correction(_) = rank {
            let what = format!("item {} stock corrected", version.item);
            let cost = version
                .cost
                .map(|cost| format!(" at {cost}"))
                .unwrap_or_default();
            let detail = format!(
                "{}: {}{cost}",
                version.day,
                model::format_milli(version.milli)
            );
            self.note(&origin, &what, &detail);
        }

        let hlc = Hlc {
            wall_ms: version.stamp.ms,
            counter: version.stamp.counter,
        };
        if hlc != origin.stamp.hlc {
            origin.stamp.hlc = hlc;
            origin.at.unix_ms = hlc.wall_ms;
        }

        let (cause, reference) = match &version.operation {
            StockOperation::Receive { reference } => (Cause::Delivery, reference.as_deref()),
            StockOperation::ReturnToSupplier { reference }
            | StockOperation::SupplierCredit { reference } => {
                (Cause::SupplierReturn, reference.as_deref())
            }
            StockOperation::Count => (Cause::Count, None),
            StockOperation::Adjust { reason } => (Cause::Adjustment, Some(reason.as_str())),
        };
        let mut movement = Movement::new(
            &origin,
            &version.item.0,
            Some(cause),
            reference.unwrap_or_default(),
        );
        movement.document = Some(key_text(&version.document));
        self.movements
            .push(movement.valued_as(version.cost_entry(), Some(Source::Version(rank))));
    }

    fn add_transfer(&mut self, origin: &Origin, transfer: &StockTransfer, currency: Currency) {
        let rank = MovementRank::Original(Reverse(origin.stamp.into()));
        for moved in transfer.moves() {
            let cause = match moved.milli {
                _ if moved.is_difference => Cause::Adjustment,
                ..0 => Cause::TransferOut,
                _ => Cause::TransferIn,
            };
            let mut entry = moved.cost_entry(&transfer.number, origin.day);
            entry.cost.take_if(|cost| cost.currency != currency);

            let mut movement = Movement::new(origin, &moved.item.0, Some(cause), &transfer.number);
            movement.document = Some(transfer.number.clone());
            self.movements
                .push(movement.valued_as(entry, Some(Source::Transfer(rank, currency))));
        }
    }

    pub(super) fn add_stock_news(&mut self, origin: &Origin, news: &StockNews) {
        for transfer in news
            .transfers
            .iter()
            .filter(|it| it.to.store == origin.store)
        {
            let costs = transfer
                .shipped_lines()
                .iter()
                .map(|line| (line.item.clone(), line.cost));
            self.shipments
                .push((transfer.number.clone(), origin.stamp, costs.collect()));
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
                let cause = if milli.is_some() {
                    CostCause::Opening
                } else {
                    CostCause::Price
                };
                let mut movement = Movement::new(&origin, &item.0, Some(Cause::Import), "");
                movement.counted = *milli;
                self.movements
                    .push(movement.valued_as(CostEntry::new(origin.day, cause, 0, *cost), None));
            }
        }
    }
}
