//! The history of stock: every movement, and the value and shrinkage by day.

use std::collections::BTreeMap;

use catalog::{ItemId, RecordId};
use itertools::chain;
use maud::{Html, html};
use model::{BusinessDay, StockDayTotals, StoreId};
use reports::{MovementCause, ReportFilter, StockMovementRow};

use super::{
    RECENT_DAYS, amount, amount_cell, days_before, entry, item_name, quantity_cell, section, sum,
};
use crate::form::{self, field};
use crate::pages::reports::period::DaySpan;
use crate::table::{DataCell, DataTable};
use crate::widgets::{self, Tint};
use crate::{Cx, PageResult, Permit, SiteRecords, t};

/// Each cause, its value in a URL, and its message.
const CAUSES: [(MovementCause, &str, &str); 9] = [
    (MovementCause::Delivery, "delivery", "stock-delivery"),
    (MovementCause::SupplierReturn, "supplier", "stock-return"),
    (MovementCause::Count, "count", "stock-cause-count"),
    (
        MovementCause::Adjustment,
        "adjustment",
        "stock-cause-adjustment",
    ),
    (MovementCause::TransferIn, "in", "stock-cause-in"),
    (MovementCause::TransferOut, "out", "stock-cause-out"),
    (MovementCause::Import, "import", "stock-cause-import"),
    (MovementCause::Sale, "sale", "stock-cause-sale"),
    (MovementCause::Return, "return", "stock-cause-return"),
];

/// Returns the selected days, and the fields that select them.
fn period(cx: &Cx) -> (BusinessDay, BusinessDay, Html) {
    let last = cx.if_given("to", Cx::read_day).unwrap_or(cx.site.today);
    let first = cx
        .if_given("from", Cx::read_day)
        .unwrap_or_else(|| days_before(last, RECENT_DAYS))
        .min(last);
    let fields = html! {
        (field(cx, "from", "stock-from").date(first))
        (field(cx, "to", "stock-to").date(last))
    };
    (first, last, fields)
}

pub(super) fn movements(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let (first, last, fields) = period(cx);
    let item = cx.given("item").map(ItemId);
    let cause = CAUSES
        .iter()
        .find(|it| it.1 == cx.param("cause"))
        .map(|it| it.0);

    let filter = cx.filter(first, last);
    let (rows, stores) = cx.report(|db| {
        let rows = reports::stock_movements(db, &filter, item.as_ref(), cause, cx.row_range())?;
        Ok((rows, reports::store_names(db, &cx.site.scope)?))
    })?;

    let offered = CAUSES
        .iter()
        .filter(|it| item.is_some() || !["sale", "return"].contains(&it.1));
    let mut causes = cx.options(&[("", "stock-all")]);
    causes.extend(offered.map(|it| (it.1.to_owned(), t!(cx, it.2))));
    let fields = html! { (fields) (field(cx, "cause", "stock-cause").select(causes).value(cx.param("cause"))) };

    let body = html! {
        section.card {
            @if let Some(item) = &item {
                .head { h2 { (item_name(&records, item)) } a href=(cx.link_with("/scan", "code", &item.exact_code())) { (t!(cx, "stock-open-item")) } }
                (widgets::pruned_lines(cx, first)?)
            }
            .toolbar { (form::filters(cx, &["item"], fields)) }
            (movement_table(cx, &records, &rows, &stores))
        }
        @if item.is_none() { (cx.hint("stock-movements-hint")) }
    };
    section(cx, &records, body)
}

fn correction_link(cx: &Cx, row: &StockMovementRow) -> Option<Html> {
    let document = row
        .document
        .as_ref()
        .filter(|_| cx.may(Permit::Edit) && !cx.site.is_head_office)?;
    let url = cx.url(
        "/stock/correct",
        &[("document", document), ("back", &cx.own_url())],
    );
    Some(html! { a href=(url) { (t!(cx, "stock-correct")) } })
}

fn cause_cell(cx: &Cx, row: &StockMovementRow, cause: String) -> DataCell {
    let shown =
        html! { (cause) @if let Some(link) = correction_link(cx, row) { small { (link) } } };
    DataCell::new(shown, cause)
}

fn movement_table<'a>(
    cx: &'a Cx,
    records: &SiteRecords,
    rows: &[StockMovementRow],
    stores: &BTreeMap<StoreId, String>,
) -> DataTable<'a> {
    let has_stores = !cx.is_one_store();
    let mut table = DataTable::new(cx, "movements", "stock-movements")
        .paged()
        .column("stock-item")
        .optional_column("stock-time")
        .optional_column("stock-cause")
        .optional_column("stock-reference")
        .optional_column(if has_stores {
            "stock-store"
        } else {
            "stock-by"
        })
        .numeric("stock-change")
        .optional_numeric("stock-on-hand");
    if cx.may(Permit::Costs) {
        table = table.optional_numeric("stock-value");
    }

    for row in rows {
        let item = &row.item;
        let at_ms = row.source.at.unix_ms;
        let cause = CAUSES
            .iter()
            .find(|it| it.0 == row.cause)
            .map(|it| t!(cx, it.2))
            .unwrap_or_default();
        let reference = entry::describe_reason(cx, &row.reference);
        let name = html! {
            a href=(cx.here(&[("item", &item.0)])) { (item_name(records, item)) }
            small.narrow-only { (cause) " · " (cx.when(at_ms)) @if !reference.is_empty() { " · " (reference) } @if let Some(link) = correction_link(cx, row) { " · " (link) } }
        };

        let employee = records.employees.get(&row.source.by.as_str().into());
        let by = employee.map_or(&row.source.by_name, |it| &it.name);
        let store = if has_stores {
            stores.get(&row.source.store)
        } else {
            None
        };

        let mut cells = vec![
            DataCell::new(name, item_name(records, item)),
            DataCell::time(cx, at_ms),
            cause_cell(cx, row, cause),
            DataCell::text(reference),
            DataCell::text(store.unwrap_or(by)),
            quantity_cell(cx, records, item, row.milli),
            quantity_cell(cx, records, item, row.on_hand_milli),
        ];
        let value = row
            .value
            .map_or_else(|| amount_cell(cx, None), |value| DataCell::money(cx, value));
        cells.extend(cx.may(Permit::Costs).then_some(value));
        table.row(cells);
    }
    table
}

pub(super) fn value(cx: &Cx) -> PageResult {
    let (first, last, fields) = period(cx);
    let days = cx.stock_days(ReportFilter::all_time(&cx.site.scope).first, last)?;

    let mut table = DataTable::new(cx, "value", "stock-value")
        .paged()
        .column("stock-day")
        .optional_numeric("stock-received")
        .optional_numeric("stock-sold")
        .optional_numeric("stock-transfers")
        .optional_numeric("stock-other-changes")
        .numeric("stock-shrinkage")
        .numeric("stock-closing-value");

    let closing = sum(days.iter().map(|(_, totals)| totals.inventory_change()));
    let mut total = StockDayTotals::default();
    let (offset, limit) = cx.paging();
    let newest_first = days.iter().rev().take_while(|(day, _)| *day >= first);
    for (at, (day, totals)) in newest_first.enumerate() {
        let amounts = [
            totals.received,
            totals.cost_of_sales,
            totals.transferred_in.saturating_sub(totals.transferred_out),
            totals.opening.saturating_add(totals.untracked),
            totals.shrinkage,
            closing.saturating_sub(total.inventory_change()),
        ];
        total.add(totals);
        if (offset..offset + limit).contains(&at) {
            let url = DaySpan::day(*day).url(cx, "/stock/movements", &[]);
            table.row(chain(
                [DataCell::day(cx, *day).link(&url)],
                amounts.map(|minor| amount_cell(cx, Some(minor))),
            ));
        }
    }

    let money = |minor| cx.money(amount(cx, minor));
    let body = html! {
        @if total.uncosted_lines > 0 { (cx.notice(Tint::Info, t!(cx, "stock-uncosted", count = total.uncosted_lines))) }
        section.card {
            .toolbar { (form::filters(cx, &[], fields)) }
            .figures.roomy {
                (cx.figure(t!(cx, "stock-value-on", day = cx.short_date(last)), money(closing), ""))
                (cx.figure("stock-received", money(total.received), ""))
                (cx.figure("stock-sold", money(total.cost_of_sales), ""))
                (cx.figure("stock-shrinkage", money(total.shrinkage), ""))
            }
        }
        section.card { (table) }
        @if !cx.is_one_store() { p.soft { (t!(cx, "stock-one-currency", currency = cx.currency())) } }
    };
    section(cx, &*cx.records()?, body)
}
