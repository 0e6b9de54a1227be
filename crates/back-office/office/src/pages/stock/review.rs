//! A manager's review of a count before it is posted: its variances by value, and the items that nobody found.

use std::cmp::Reverse;

use catalog::{ItemId, RecordId};
use ledger::{UncountedSearch, Worksheet, WorksheetLine, WorksheetState};
use maud::html;
use model::WorksheetKind;

use super::{SiteStock, amount, amount_cell, name_cell, quantity_cell, read_ledger, sheets, sum};
use crate::form::{self, field};
use crate::table::DataTable;
use crate::widgets::Tint;
use crate::{Cx, OfficeResult, PageResult, SiteRecords, t};

/// The number of lines that are compared in one snapshot of the ledger.
const BATCH_LINES: usize = 200;

struct Variance {
    item: ItemId,
    lot: Option<String>,
    expected_milli: i64,
    /// `None` if the item was not counted.
    counted_milli: Option<i64>,
}

impl Variance {
    fn milli(&self) -> i64 {
        self.counted_milli
            .unwrap_or(0)
            .saturating_sub(self.expected_milli)
    }

    fn value_minor(&self, stock: &SiteStock) -> Option<i64> {
        let super::ItemStock {
            milli, minor, cost, ..
        } = stock.of(&self.item);
        let milli = milli.unwrap_or(0);
        model::StockValue { milli, minor, cost }.value_of(self.milli())
    }
}

/// Compares each line with the stock at the moment it was counted. Lines that a later count has replaced are
/// left out.
fn compare(cx: &Cx, lines: &[WorksheetLine]) -> OfficeResult<Vec<Variance>> {
    let mut all = Vec::new();
    for batch in lines.chunks(BATCH_LINES) {
        let expected: Vec<_> = read_ledger(cx, |store| {
            batch
                .iter()
                .map(|line| store.expected_milli(line))
                .collect()
        })?;
        debug_assert_eq!(expected.len(), batch.len());

        all.extend(batch.iter().zip(expected).filter_map(|(line, expected)| {
            Some(Variance {
                item: line.item.clone(),
                lot: line.lot.clone(),
                expected_milli: expected?,
                counted_milli: Some(line.count.milli),
            })
        }));
    }
    Ok(all)
}

/// Returns the stock that posting would remove if it set the uncounted items to zero.
fn uncounted(cx: &Cx, sheet: &Worksheet, totals: &[WorksheetLine]) -> OfficeResult<Vec<Variance>> {
    let mut search = UncountedSearch::new(sheet, totals);
    let mut lines = Vec::new();
    while let Some(page) = read_ledger(cx, |store| store.next_uncounted(&mut search))? {
        lines.extend(page.into_iter().map(|line| WorksheetLine {
            at: cx.site.now,
            ..line
        }));
    }

    let mut all = compare(cx, &lines)?;
    all.retain(|it| it.expected_milli != 0);
    for row in &mut all {
        row.counted_milli = None;
    }
    Ok(all)
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let stock = cx.stock()?;
    let (sheet, lines) = sheets::load(cx, &records)?;
    let back = sheets::url(cx, &sheet.id);
    if sheet.state != WorksheetState::Open || !sheet.kind.is_count() {
        return cx.redirect(&back);
    }

    let lines = read_ledger(cx, |store| store.count_totals(lines.clone()))?;
    let counted = compare(cx, &lines)?;
    let uncounted = uncounted(cx, &sheet, &lines)?;
    let value = |rows: &[Variance]| {
        let minor = sum(rows.iter().filter_map(|row| row.value_minor(&stock)));
        cx.money(amount(cx, minor))
    };
    let replaced = lines.len() - counted.len();
    let shows_uncounted = cx.has("uncounted");
    let differing = counted.iter().filter(|row| row.milli() != 0).count();

    let fields = html! {
        @if !uncounted.is_empty() {
            (field(cx, "zero", t!(cx, "stock-zero", count = uncounted.len(), value = value(&uncounted))).checkbox(false))
        }
        .row.wrap { button.btn.go { (t!(cx, "stock-post-count")) } a.btn href=(back) { (t!(cx, "stock-keep-counting")) } }
    };

    let body = html! {
        (cx.missing_notices(cx.site.today, cx.site.today)?)
        @if replaced > 0 { (cx.notice(Tint::Info, t!(cx, "stock-replaced", count = replaced))) }
        section.card {
            .figures {
                (cx.figure("stock-items-counted", cx.number(counted.len()), ""))
                (cx.figure("stock-differences", cx.number(differing), ""))
                (cx.figure("stock-value-at-cost", value(&counted), ""))
            }
            .pad { (form::post(&cx.link_to("/stock/post", &sheet.id), fields)) }
        }
        section.card {
            @if sheet.kind != WorksheetKind::ShelfCount {
                .toolbar { .tabs {
                    (cx.view_tab(("uncounted", ""), "stock-counted", Some(counted.len()), !shows_uncounted))
                    (cx.view_tab(("uncounted", "1"), "stock-uncounted", Some(uncounted.len()), shows_uncounted))
                } }
            }
            (table(cx, &records, &stock, if shows_uncounted { uncounted } else { counted }))
        }
        (cx.hint("stock-review-hint"))
    };
    cx.page(sheets::title(cx, &records, &sheet), body)
}

fn table<'a>(
    cx: &'a Cx,
    records: &SiteRecords,
    stock: &SiteStock,
    mut rows: Vec<Variance>,
) -> DataTable<'a> {
    // A difference whose value is not known comes first, because it may be the largest.
    rows.sort_by_cached_key(|row| {
        Reverse((
            row.milli() != 0,
            row.value_minor(stock).map_or(u64::MAX, i64::unsigned_abs),
        ))
    });

    let mut table = DataTable::new(cx, "variances", "stock-differences")
        .paged()
        .column("stock-item")
        .optional_numeric("stock-expected")
        .optional_numeric("stock-counted")
        .numeric("stock-difference")
        .numeric("stock-value");

    for row in cx.current_page(rows) {
        let quantity = |milli| quantity_cell(cx, records, &row.item, milli);
        let recount = cx.url(
            "/stock/sheet",
            &[
                ("id", cx.param("id")),
                ("code", &row.item.exact_code()),
                ("edit", "1"),
            ],
        );
        table.row([
            name_cell(records, &row.item, row.lot.as_deref()).link(&recount),
            quantity(row.expected_milli),
            row.counted_milli.map(quantity).unwrap_or_default(),
            quantity(row.milli()),
            amount_cell(cx, row.value_minor(stock)),
        ]);
    }
    table
}
