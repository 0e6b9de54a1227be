//! The stock on hand, with the items that are running low, not selling or due for a recount.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use catalog::{Item, RecordId};
use itertools::chain;
use maud::{Html, html};

use super::{
    ItemStock, SiteStock, amount, amount_cell, quantity_cell, read_ledger, section, start, sum,
};
use crate::pages::items;
use crate::table::{DataCell, DataTable};
use crate::widgets::Tint;
use crate::{Cx, PageResult, Permit, SiteRecords, form, t};

const RECOUNTS_MAX: usize = 10_000;

type Level<'a> = (&'a Item, ItemStock);

fn is_dead((_, stock): &Level<'_>) -> bool {
    stock.is_not_selling()
}

/// Stands in for the items that stores created themselves, which a chain's catalog lacks, so that totals
/// include them.
fn unpublished(cx: &Cx, records: &SiteRecords, stock: &SiteStock) -> Vec<Item> {
    let ids = stock
        .items
        .keys()
        .filter(|id| cx.site.is_head_office && !records.items.contains_key(id));
    let items = ids.map(|id| Item {
        id: id.clone(),
        description: stock
            .added_names
            .get(id)
            .map_or(id.number(), String::as_str)
            .to_owned(),
        department: "".into(),
        ..admin::blank_item(&[], cx.currency())
    });
    items.collect()
}

fn levels<'a>(records: &'a SiteRecords, more: &'a [Item], stock: &SiteStock) -> Vec<Level<'a>> {
    let items = records.items.values().map(|item| &**item).chain(more);
    let mut rows = Vec::from_iter(items.map(|item| (item, stock.of(&item.id))));
    rows.retain(|(item, stock)| {
        let is_stocked = stock
            .milli
            .is_some_and(|milli| milli != 0 || !item.archived);
        is_stocked || stock.incoming_milli > 0 || stock.is_low(item)
    });
    rows
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let stock = cx.stock()?;
    let mut recounts = BTreeSet::new();
    if !cx.site.is_head_office {
        let listed = read_ledger(cx, |store| store.recounts(RECOUNTS_MAX))?;
        recounts.extend(listed.into_iter().map(|(item, _)| item));
    }
    let unpublished = unpublished(cx, &records, &stock);
    let mut rows = levels(&records, &unpublished, &stock);

    let is_shown = |show: &str, row: &Level<'_>| match show {
        "low" => row.1.is_low(row.0),
        "dead" => is_dead(row),
        "negative" => row.1.milli.is_some_and(|milli| milli < 0),
        "recount" => recounts.contains(&row.0.id),
        _ => true,
    };

    let tabs = [
        ("", "stock-all"),
        ("low", "stock-low"),
        ("dead", "stock-dead"),
        ("negative", "stock-negative"),
        ("recount", "stock-recount"),
    ];
    let show = cx.param("show");
    let summary = summary(cx, &rows);
    let tabs = html! {
        @for (key, label) in tabs {
            @let count = rows.iter().filter(|row| is_shown(key, row)).count();
            @if count > 0 || ["", "low", show].contains(&key) {
                (cx.view_tab(("show", key), label, (!key.is_empty()).then_some(count), show == key))
            }
        }
    };

    rows.retain(|row| is_shown(show, row));
    if cx.has("q") {
        let found = items::search(cx, &records, cx.param("q"), records.items.len());
        let found = BTreeSet::from_iter(found.iter().map(|item| &item.id));
        rows.retain(|(item, _)| found.contains(&item.id) || item.id.number() == cx.param("q"));
    }
    if show == "dead" && cx.may(Permit::Costs) {
        rows.sort_by_cached_key(|(_, stock)| Reverse(stock.value_minor()));
    } else {
        rows.sort_by_cached_key(|(_, stock)| stock.days_of_supply().unwrap_or(i64::MAX));
    }

    let body = html! {
        (start::open_sheets(cx, &records)?)
        (summary)
        section.card {
            .toolbar { (form::search(cx, "scan-code", &["show"])) .tabs { (tabs) } }
            @if show == "dead" { p.pad.soft { (t!(cx, "stock-dead-hint")) } }
            #results { (table(cx, &records, &rows)) }
        }
    };
    section(cx, &records, body)
}

fn summary(cx: &Cx, rows: &[Level<'_>]) -> Html {
    let value = |is_included: fn(&Level<'_>) -> bool| {
        let included = rows.iter().filter(|row| is_included(row));
        cx.money(amount(
            cx,
            sum(included.filter_map(|row| row.1.value_minor())),
        ))
    };
    let in_stock = || rows.iter().filter(|(_, stock)| stock.milli > Some(0));
    let uncosted = in_stock().filter(|(_, stock)| stock.cost.is_none()).count();
    html! {
        @if cx.may(Permit::Costs) && !rows.is_empty() {
            .card.figures.roomy {
                (cx.figure("stock-value-at-cost", value(|_| true), &cx.link("/stock/value")))
                (cx.figure("stock-dead", value(is_dead), &cx.link_with("/stock", "show", "dead")))
                (cx.figure("stock-items-in-stock", cx.number(in_stock().count()), ""))
                (cx.figure("stock-without-cost", cx.number(uncosted), &cx.link_with("/items", "tab", "no-cost")))
            }
        }
    }
}

fn table<'a>(cx: &'a Cx, records: &SiteRecords, rows: &[Level<'_>]) -> DataTable<'a> {
    let empty = match cx.param("show") {
        "low" => "stock-low-empty",
        "" if !cx.has("q") => "stock-empty",
        _ => "table-empty",
    };

    let mut table = DataTable::new(cx, "stock", "stock-on-hand")
        .paged()
        .when_empty(empty);
    if cx.has("csv") {
        table = table.column("stock-item-number");
    }
    table = table.column("stock-item").numeric("stock-on-hand");
    let titles = chain!(
        ["stock-supply", "stock-minimum", "stock-in-transit"],
        (!cx.site.is_head_office).then_some("stock-reserved"),
        cx.may(Permit::Costs).then_some("stock-value")
    );
    for title in titles {
        table = table.optional_numeric(title);
    }

    for (item, stock) in cx.current_page(rows) {
        let quantity = |milli: Option<i64>| {
            milli
                .map(|milli| quantity_cell(cx, records, &item.id, milli))
                .unwrap_or_default()
        };
        let unless_zero = |milli: i64| quantity((milli > 0).then_some(milli));
        let days = stock.days_of_supply();

        let mut cells = Vec::from_iter(cx.has("csv").then(|| DataCell::text(item.id.number())));
        cells.extend([
            if records.items.contains_key(&item.id) {
                DataCell::new(items::item_cell(cx, records, item), &item.description)
            } else {
                DataCell::text(&item.description).note(&t!(cx, "stock-unpublished"))
            },
            on_hand_cell(cx, item, stock),
            days.map_or_else(DataCell::default, |days| DataCell::number(cx, days)),
            quantity(item.selling.min_stock_milli),
            unless_zero(stock.incoming_milli),
        ]);
        if !cx.site.is_head_office {
            cells.push(unless_zero(stock.reserved_milli));
        }
        if cx.may(Permit::Costs) {
            cells.push(amount_cell(cx, stock.value_minor()));
        }
        table.row(cells);
    }
    table
}

fn on_hand_cell(cx: &Cx, item: &Item, stock: &ItemStock) -> DataCell {
    let milli = stock.milli.unwrap_or(0);
    let quantity = if item.sold_by.is_measured() {
        cx.quantity_of(item, milli)
    } else {
        cx.number(model::format_milli(milli))
    };
    let shown = html! {
        @if stock.is_low(item) { (cx.tag(Tint::Warn, "stock-low-tag")) " " }
        @if cx.param("show") == "recount" {
            (quantity) " " (cx.small_button(&cx.url("/scan", &[("code", &item.id.exact_code()), ("do", "count")]), "stock-count"))
        } @else if cx.may(Permit::Reports) {
            a.stock-level href=(cx.link_with("/stock/movements", "item", &item.id.0)) { (quantity) }
        } @else { (quantity) }
    };
    DataCell::new(shown, model::format_milli(milli))
}
