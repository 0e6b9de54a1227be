//! Works out the amounts that sales and stock movements book, from the stock that this lane knows.

use std::collections::BTreeMap;

use catalog::{ItemId, RecordId};
use model::{
    Event, LaneId, Line, Receipt, ReceiptId, ReplayedStock, StockBooking, StockEvent,
    StockOperation, StockValue, UndoneDelivery,
};
use money::{UnitCost, pro_rata};

use crate::Context;

/// The reference or reason of a movement that undoes another.
const UNDO: &str = "undo";
/// The reason of the movements that pass an item's stock on to its replacement.
const MERGED: &str = "merged";

/// The store's stock, including the movements that are being decided.
pub(crate) struct Costing<'a> {
    ctx: &'a Context<'a>,
    items: BTreeMap<ItemId, StockValue>,
    /// The corrections of shrinkage by the undos that are being decided.
    shrinkage: BTreeMap<ItemId, i64>,
}

impl<'a> Costing<'a> {
    pub fn new(ctx: &'a Context<'a>) -> Costing<'a> {
        Costing {
            ctx,
            items: BTreeMap::new(),
            shrinkage: BTreeMap::new(),
        }
    }

    fn stock(&mut self, item: &ItemId) -> &mut StockValue {
        let known = || self.ctx.queries.stock_value(item);
        self.items.entry(item.clone()).or_insert_with(known)
    }

    /// Returns the costs of a receipt's lines. See [`Receipt::line_costs`].
    pub fn cost_receipt(mut self, receipt: &Receipt) -> Vec<(u32, Vec<Option<i64>>)> {
        let mut returned = BTreeMap::new();
        let mut all = Vec::new();
        for line in &receipt.lines {
            let taken_back = self.taken_back(line, &mut returned);
            let mut costs = Vec::new();
            for (part, moved) in line.stock_moves().iter().enumerate() {
                let milli = i64::try_from(moved.milli).unwrap_or(0);
                let stock = self.stock(moved.item);
                let booked = taken_back.as_ref().and_then(|booked| *booked.get(part)?);
                let minor = booked.or(stock.value_of(milli));
                stock.add(milli, minor.unwrap_or(0));
                costs.push(minor);
            }

            // A return that is not restocked recovers no cost, but it does reduce the margin.
            let is_item = !line.detail.fee && !line.is_bottle_return();
            if costs.is_empty() && is_item && line.detail.returned.is_some() {
                let has_cost = match taken_back {
                    Some(booked) => booked.iter().any(Option::is_some),
                    None => {
                        let parts = line.detail.kit.iter().map(|part| &part.item);
                        parts
                            .chain([&line.item])
                            .any(|id| self.stock(id).cost.is_some())
                    }
                };
                costs.push(has_cost.then_some(0));
            }

            if costs.iter().any(Option::is_some) {
                all.push((line.number, costs));
            }
        }
        all
    }

    /// Returns a return's share of the costs that its sale booked. Returns `None` if the sale is unknown, or
    /// if this store has corrected its costs since. `returned` has the quantities of this receipt's earlier returns.
    fn taken_back<'r>(
        &self,
        line: &'r Line,
        returned: &mut BTreeMap<(&'r ReceiptId, u32), i64>,
    ) -> Option<Vec<Option<i64>>> {
        let (id, number, milli) = line.receipted_return()?;
        let sold = self.ctx.live.receipt(id)?;
        let original = sold.receipt.lines.iter().find(|it| it.number == number)?;

        let sold_ms = sold.receipt.priced_at.unix_ms;
        let moves = line.stock_moves();
        let is_corrected = moves
            .iter()
            .any(|it| self.ctx.queries.was_cost_undone(it.item, sold_ms));
        if (is_corrected && !sold.is_from_other_store)
            || failpoints::is("return-restocked-at-todays-cost")
        {
            return None;
        }

        let so_far = returned
            .entry((id, number))
            .or_insert(sold.returned_milli(number));
        let before = *so_far;
        let after = before.saturating_add(milli);
        *so_far = after;

        let whole = original.quantity.milli();
        let share =
            |minor| pro_rata(minor, before, whole).saturating_sub(pro_rata(minor, after, whole));
        let booked = sold.receipt.line_costs(number).iter();
        Some(booked.map(|minor| minor.map(share)).collect())
    }

    /// Applies a change to an item's stock. `change` returns the movement's value and its correction.
    fn book(
        &mut self,
        item: &ItemId,
        change: impl FnOnce(&mut StockValue) -> (i64, i64),
    ) -> StockBooking {
        let ctx = self.ctx;
        let stock = self.stock(item);
        let previous = stock.cost;
        let (minor, correction) = change(stock);

        let hour = ctx.settings().day_starts_at_hour;
        StockBooking {
            day: ctx.now.business_day_starting_at(hour),
            department: ctx
                .reference
                .item(item)
                .map_or_else(|| "".into(), |it| it.department),
            minor,
            correction,
            previous,
            cost: stock.cost,
            document: None,
            undoes: None,
        }
    }

    fn receive(&mut self, item: &ItemId, milli: i64, cost: Option<UnitCost>) -> StockBooking {
        self.book(item, |stock| {
            if let Some(cost) = cost {
                stock.set_cost(cost);
            }
            stock.receive(milli)
        })
    }

    /// Books a change in quantity at the value `minor`, or else at the stock's own cost.
    fn adjust(&mut self, item: &ItemId, milli: i64, minor: Option<i64>) -> StockBooking {
        self.book(item, |stock| {
            let minor = minor.or(stock.value_of(milli)).unwrap_or(0);
            stock.add(milli, minor);
            (minor, 0)
        })
    }

    /// Records the amounts on deliveries, adjustments and transfers that will be journaled in this order.
    pub fn book_events(mut self, mut events: Vec<Event>) -> Vec<Event> {
        let currency = self.ctx.currency();
        for event in &mut events {
            match event {
                Event::Stock(StockEvent::StockMoved {
                    item,
                    operation,
                    milli,
                    cost,
                    booked,
                    ..
                }) => {
                    *booked = Some(Box::new(match operation {
                        StockOperation::Receive { .. } => self.receive(item, *milli, *cost),
                        _ => self.adjust(item, *milli, None),
                    }));
                }
                Event::Stock(StockEvent::TransferRecorded {
                    transfer, booked, ..
                }) => {
                    for moved in transfer.moves() {
                        let cost = moved.cost.filter(|cost| cost.currency == currency);
                        booked.push(if moved.milli > 0 && !moved.is_difference {
                            self.receive(moved.item, moved.milli, cost)
                        } else {
                            let minor = cost.map(|cost| cost.value_minor(moved.milli));
                            self.adjust(moved.item, moved.milli, minor)
                        });
                    }
                }
                _ => {}
            }
        }
        events
    }

    /// Takes back a delivery, and values the rest as if it had never been entered. `undone` lists the
    /// deliveries of the item that this task undoes, ending with this one.
    fn undo_delivery(
        &mut self,
        item: &ItemId,
        (milli, at_ms): (i64, u64),
        original: &StockBooking,
        undone: &[(LaneId, u64)],
    ) -> StockBooking {
        let replayed = self.ctx.queries.stock_without(item, undone);
        let forgotten = StockValue {
            cost: original.previous,
            ..StockValue::default()
        };
        let corrected = self.shrinkage.entry(item.clone()).or_default();
        let ReplayedStock {
            stock: mut after,
            opening,
            shrinkage: total,
        } = replayed.unwrap_or(ReplayedStock {
            stock: forgotten,
            opening: 0,
            shrinkage: *corrected,
        });
        let shrinkage = total.saturating_sub(*corrected);
        *corrected = total;

        let mut booking = self.book(item, |stock| {
            // Without a replay, a cost that differs from the delivery's was entered later, and stays.
            if replayed.is_none() && stock.cost != original.cost {
                after.cost = stock.cost;
            }
            if failpoints::is("undo-keeps-cost") {
                after = *stock;
            }
            after.adjust(
                stock
                    .milli
                    .saturating_sub(milli)
                    .saturating_sub(after.milli),
            );

            let minor = original.minor.saturating_neg();
            let left = stock.minor.saturating_add(minor).saturating_add(opening);
            *stock = after;
            let excess = left.saturating_sub(after.minor);
            (minor, excess.saturating_sub(shrinkage))
        });
        booking.undoes = undone.last().map(|&(lane, seq)| UndoneDelivery {
            lane,
            seq,
            at_ms,
            opening,
            shrinkage,
        });
        booking
    }

    /// Returns the movements that undo journaled deliveries, adjustments and counts, the last one first.
    pub fn undo(
        mut self,
        entries: Vec<(LaneId, u64, StockEvent)>,
        by: &catalog::EmployeeId,
    ) -> Vec<Event> {
        let mut deliveries: BTreeMap<ItemId, Vec<(LaneId, u64)>> = BTreeMap::new();
        let mut events = Vec::new();
        for (lane, seq, event) in entries.into_iter().rev() {
            let mut operation = StockOperation::Adjust {
                reason: UNDO.to_owned(),
            };
            let mut document = None;
            let (item, lot, milli, mut booked) = match event {
                StockEvent::StockMoved {
                    item,
                    lot,
                    operation: done,
                    milli,
                    booked: Some(original),
                    at,
                    ..
                } => {
                    let booked = if let StockOperation::Receive { .. } = done {
                        operation = StockOperation::Receive {
                            reference: Some(UNDO.to_owned()),
                        };
                        let undone = deliveries.entry(item.clone()).or_default();
                        undone.push((lane, seq));
                        self.undo_delivery(&item, (milli, at.unix_ms), &original, undone)
                    } else if self.ctx.queries.was_cost_undone(&item, at.unix_ms) {
                        // The undo of a delivery has already corrected the amount that was booked.
                        self.adjust(&item, milli.saturating_neg(), None)
                    } else {
                        self.adjust(
                            &item,
                            milli.saturating_neg(),
                            Some(original.minor.saturating_neg()),
                        )
                    };
                    document = original.document;
                    (item, lot, milli, booked)
                }
                StockEvent::StockCounted {
                    item,
                    lot,
                    count,
                    before_milli,
                    stock_before,
                    ..
                } => {
                    let milli = count.milli.saturating_sub(before_milli.unwrap_or(0));
                    let minor = stock_before.and_then(|stock| stock.value_of(milli));
                    let booked = self.adjust(
                        &item,
                        milli.saturating_neg(),
                        minor.map(i64::saturating_neg),
                    );
                    (item, lot, milli, booked)
                }
                StockEvent::StockMoved { .. } | StockEvent::TransferRecorded { .. } => continue,
            };
            if milli == 0 {
                continue;
            }

            let document = document.unwrap_or_else(|| format!("{lane}/{seq}"));
            booked.document = Some(format!("{UNDO}/{document}"));
            events.push(Event::Stock(StockEvent::StockMoved {
                code: item.0.clone(),
                before_milli: super::stock::on_hand_milli(&item, lot.as_deref(), self.ctx),
                item,
                lot,
                operation,
                milli: milli.saturating_neg(),
                cost: None,
                booked: Some(Box::new(booked)),
                by: by.clone(),
                at: self.ctx.now,
            }));
        }
        events
    }
}

/// Returns the movements that pass the stock of merged items on to their replacements, at its value. Each item comes
/// with the stock of its lots, in thousandths.
pub fn move_merged_stock(
    merged: &[(ItemId, BTreeMap<String, i64>)],
    by: &catalog::EmployeeId,
    ctx: &Context<'_>,
) -> Vec<Event> {
    let mut costing = Costing::new(ctx);
    let mut events = Vec::new();
    for (from, lots) in merged {
        let Some(into) = ctx.reference.current_item(from).filter(|it| it.id != *from) else {
            continue;
        };

        let without_lot = lots
            .values()
            .fold(costing.stock(from).milli, |rest, milli| {
                rest.saturating_sub(*milli)
            });
        let places = lots
            .iter()
            .map(|(lot, milli)| (Some(lot), *milli))
            .chain([(None, without_lot)]);
        for (lot, milli) in places.filter(|(_, milli)| *milli != 0) {
            let out = costing.adjust(from, milli.saturating_neg(), None);
            let taken_in = costing.adjust(&into.id, milli, Some(out.minor.saturating_neg()));

            for (item, milli, booked) in [
                (from, milli.saturating_neg(), out),
                (&into.id, milli, taken_in),
            ] {
                events.push(Event::Stock(StockEvent::StockMoved {
                    item: item.clone(),
                    code: item.number().to_owned(),
                    lot: lot.cloned(),
                    operation: StockOperation::Adjust {
                        reason: MERGED.to_owned(),
                    },
                    milli,
                    before_milli: super::stock::on_hand_milli(item, lot.map(String::as_str), ctx),
                    cost: None,
                    booked: Some(Box::new(booked)),
                    by: by.clone(),
                    at: ctx.now,
                }));
            }
        }
    }
    events
}
