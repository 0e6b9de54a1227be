//! Enters many quantities of an order or a delivery at once. A product's variants share a row and a cost.

use std::collections::BTreeMap;

use catalog::{Item, ItemId};
use itertools::Itertools;
use ledger::{Worksheet, WorksheetLine, WorksheetState};
use maud::html;
use model::{StockOperation, StockTask, StockTaskLine, format_milli};
use money::UnitCost;

use super::entry::{self, is_edited, tracked_field};
use super::{cost_text, orders, sheets};
use crate::form;
use crate::{Cx, OfficeError, OfficeResult, PageResult, Permit, SiteRecords, t};

/// An item, with what the worksheet has of it and what its order still expects.
struct Cell<'a> {
    item: &'a Item,
    milli: i64,
    cost: Option<UnitCost>,
    due_milli: Option<i64>,
}

/// Returns the worksheet and its rows. A row is one item, or all variants of a product.
fn rows<'a>(cx: &Cx, records: &'a SiteRecords) -> OfficeResult<(Worksheet, Vec<Vec<Cell<'a>>>)> {
    let (sheet, lines) = sheets::load(cx, records)?;
    if !sheet.kind.has_costs() {
        return Err(OfficeError::NotFound);
    }

    let order = orders::order_of(cx, &sheet)?;
    let due = BTreeMap::from_iter(
        order
            .iter()
            .flat_map(|it| &it.lines)
            .map(|it| (&it.item, it.outstanding_milli())),
    );

    // A cell has one cost, so it cannot stand for an item that is partly free, for example.
    let costs = lines
        .iter()
        .filter(|it| !it.is_removed)
        .map(|it| (it.item.clone(), it.cost))
        .into_group_map();
    let fits = |item: &Item| {
        !item.selling.by_lot && costs.get(&item.id).is_none_or(|it| it.iter().all_equal())
    };

    let totals = WorksheetLine::totals(lines);
    let entered = BTreeMap::<&ItemId, _>::from_iter(totals.iter().map(|it| (&it.item, it)));
    let is_listed = |item: &Item| due.contains_key(&item.id) || entered.contains_key(&item.id);

    let products = records
        .items
        .values()
        .filter(|it| is_listed(it))
        .filter_map(|it| it.product());
    let products = std::collections::BTreeSet::from_iter(products);
    let shares_product =
        |item: &Item| !item.archived && item.product().is_some_and(|it| products.contains(it));

    let mut rows = BTreeMap::<_, Vec<Cell<'a>>>::new();
    for item in records
        .items
        .values()
        .filter(|it| fits(it) && (is_listed(it) || shares_product(it)))
    {
        let key = match item.selling.variant.as_deref() {
            Some(variant) => (&variant.name, &variant.product.0),
            None => (&item.description, &item.id.0),
        };
        let line = entered.get(&item.id);
        rows.entry(key).or_default().push(Cell {
            item,
            milli: line.map_or(0, |it| it.count.milli),
            cost: line.and_then(|it| it.cost),
            due_milli: due.get(&item.id).copied(),
        });
    }

    let mut rows = Vec::from_iter(rows.into_values());
    for row in &mut rows {
        row.sort_by_key(|cell| cell.item.selling.variant.as_ref().map(|it| it.position));
    }
    Ok((sheet, rows))
}

fn field_name(kind: &str, item: &Item) -> String {
    format!("{} {kind}", item.id)
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let (sheet, rows) = rows(cx, &records)?;
    if sheet.state != WorksheetState::Open {
        return cx.redirect(&sheets::url(cx, &sheet.id));
    }

    let quantity = |cell: &Cell<'_>| {
        let label = cell
            .item
            .selling
            .variant
            .as_ref()
            .map_or_else(|| t!(cx, "stock-quantity"), |it| it.label());
        let value = if cell.milli > 0 {
            cx.locale.format_decimal(format_milli(cell.milli))
        } else {
            String::new()
        };
        let hint = cell.due_milli.map(|milli| {
            t!(
                cx,
                "orders-due",
                quantity = cx.quantity_of(cell.item, milli)
            )
        });
        tracked_field(
            cx,
            &field_name("quantity", cell.item),
            label,
            value,
            hint.unwrap_or_default(),
        )
    };
    let cost = |row: &[Cell<'_>]| {
        let shared = row
            .iter()
            .filter(|it| it.milli > 0)
            .map(|it| it.cost)
            .all_equal_value()
            .ok()
            .flatten();
        let value = shared.map(|cost| cost_text(cx, cost)).unwrap_or_default();
        tracked_field(
            cx,
            &field_name("cost", row[0].item),
            t!(cx, "stock-unit-cost"),
            value,
            String::new(),
        )
    };

    let fields = html! {
        (cx.hint("stock-grid-hint"))
        @for row in &rows {
            fieldset {
                legend { (row[0].item.selling.variant.as_ref().map_or(&row[0].item.description, |it| &it.name)) }
                .cells data-enter-advances {
                    @for cell in row { (quantity(cell)) }
                    @if cx.may(Permit::Costs) { (cost(row)) }
                }
            }
        }
        (form::buttons(cx, "form-save", &sheets::url(cx, &sheet.id)))
    };
    cx.page(
        sheets::title(cx, &records, &sheet),
        html! { .card.pad.variants { (form::post_here(cx, fields)) } },
    )
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let stock = cx.stock()?;
    let (sheet, rows) = rows(cx, &records)?;

    let mut lines = Vec::new();
    let mut questions = Vec::new();
    for row in &rows {
        let cost_field = field_name("cost", row[0].item);
        let is_cost_edited = is_edited(cx, &cost_field) && cx.may(Permit::Costs);
        let row_cost = cx
            .if_given(&cost_field, entry::read_cost)
            .filter(|_| cx.may(Permit::Costs));

        for Cell {
            item, milli, cost, ..
        } in row
        {
            let name = field_name("quantity", item);
            let typed = is_edited(cx, &name)
                .then(|| cx.if_given(&name, |cx, name| cx.read_quantity(name, item.sold_by)));
            let new_milli = typed.map_or(*milli, |quantity| quantity.map_or(0, |it| it.milli()));
            let new_cost = if is_cost_edited {
                row_cost
            } else {
                cost.or(row_cost)
            };
            if new_milli != *milli || (new_milli > 0 && new_cost != *cost) {
                let delivery = StockOperation::Receive { reference: None };
                let known = stock.of(&item.id).known();
                questions.extend(admin::review_stock(
                    item,
                    &delivery,
                    new_milli,
                    new_cost.filter(|_| is_cost_edited),
                    known,
                ));
                lines.push(StockTaskLine::new(item.id.clone(), new_milli, new_cost));
            }
        }
    }
    if cx.has_errors() || cx.has(form::DECLINED) || sheet.state != WorksheetState::Open {
        return page(cx);
    }
    if !questions.is_empty() && !cx.is_confirmed() {
        return Err(OfficeError::Question(questions));
    }

    match cx.attempt(
        "",
        cx.perform(StockTask::Set {
            sheet: sheet.id.clone(),
            lines,
        }),
    )? {
        Some(_) => cx.done(&sheets::url(cx, &sheet.id), "stock-worksheet-filled"),
        None => page(cx),
    }
}
