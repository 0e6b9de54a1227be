//! The costs that travel with a receipt to other stores, and the movements that follow a merge of two items.
//!
//! No amount in this store's own books comes from here. See [`model::revalue`].

use std::collections::BTreeMap;

use catalog::ItemId;
use model::{Event, Line, Receipt, ReceiptId, StockEvent};
use money::pro_rata;

use crate::Context;

/// Returns the costs of a receipt's lines. See [`Receipt::line_costs`].
pub(crate) fn cost_receipt(receipt: &Receipt, ctx: &Context<'_>) -> Vec<(u32, Vec<Option<i64>>)> {
    let mut returned = BTreeMap::new();
    let mut all = Vec::new();
    for line in &receipt.lines {
        let costs = match line.detail.returned {
            Some(_) => taken_back(line, &mut returned, ctx).unwrap_or_default(),
            None => estimate(line, ctx),
        };
        if costs.iter().any(Option::is_some) {
            all.push((line.number, costs));
        }
    }
    all
}

fn estimate(line: &Line, ctx: &Context<'_>) -> Vec<Option<i64>> {
    let moves = line.stock_moves().into_iter();
    let costs = moves.map(|moved| {
        ctx.queries
            .stock_value(moved.item)
            .value_of(moved.milli.try_into().ok()?)
    });
    costs.collect()
}

/// Returns a return's share of the costs of a sale in another store. `returned` has the quantities of this receipt's
/// earlier returns.
fn taken_back<'r>(
    line: &'r Line,
    returned: &mut BTreeMap<(&'r ReceiptId, u32), i64>,
    ctx: &Context<'_>,
) -> Option<Vec<Option<i64>>> {
    let (id, number, milli) = line.receipted_return()?;
    let sold = ctx.live.receipt(id).filter(|it| it.is_from_other_store)?;
    let original = sold.receipt.lines.iter().find(|it| it.number == number)?;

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

/// Returns the movements that pass the stock of merged items on to their replacements. Each item comes with the stock
/// of its lots, in thousandths.
pub fn move_merged_stock(
    merged: &[(ItemId, BTreeMap<String, i64>)],
    by: &catalog::EmployeeId,
    ctx: &Context<'_>,
) -> Vec<Event> {
    let mut events = Vec::new();
    for (from, lots) in merged {
        let Some(into) = ctx.reference.current_item(from).filter(|it| it.id != *from) else {
            continue;
        };

        let total = ctx.queries.stock_value(from).milli;
        let without_lot = lots
            .values()
            .fold(total, |rest, milli| rest.saturating_sub(*milli));
        let places = lots.iter().map(|(lot, milli)| (Some(lot), *milli));
        for (lot, milli) in places
            .chain([(None, without_lot)])
            .filter(|(_, milli)| *milli != 0)
        {
            events.push(Event::Stock(StockEvent::StockMerged {
                from: from.clone(),
                into: into.id.clone(),
                lot: lot.cloned(),
                milli,
                by: by.clone(),
                at: ctx.now,
            }));
        }
    }
    events
}
