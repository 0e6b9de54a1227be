//! The reports that account for money: tenders, promotions, taxes, drawer counts and loss prevention.

use itertools::chain;
use maud::{Html, html};
use money::Money;
use reports::{CashCountKind, CashierLossRow, LossCounts, RowRange, TaxReportRow, TenderReportRow};

use super::{Selection, share_cell};
use crate::pages::receipts::{store_names, time_cell};
use crate::table::{DataCell, DataTable};
use crate::widgets::{Tint, tag};
use crate::{OfficeResult, t};

/// A cashier with fewer actions of one kind is never highlighted, because they could be chance.
const UNUSUAL_COUNT_MIN: u64 = 3;

/// A kind of action in the loss prevention report, with its message.
type LossMeasure = (&'static str, fn(&LossCounts) -> u64);

const LOSS_MEASURES: [LossMeasure; 4] = [
    ("reports-voids", LossCounts::voids),
    ("reports-refunds", |it| it.refunds),
    ("reports-overrides", |it| it.overrides),
    ("reports-no-sale", |it| it.no_sales),
];

/// A column of amounts, with its message.
type Column<Row> = (&'static str, fn(&Row) -> Money);

fn column_sums<Row>(
    selection: &Selection<'_>,
    columns: &[Column<Row>],
    rows: &[Row],
) -> Vec<DataCell> {
    let sums = columns
        .iter()
        .map(|(_, amount)| selection.sum(rows.iter().map(amount)));
    sums.map(|sum| DataCell::money(selection.cx, sum)).collect()
}

pub(super) fn tenders(selection: &Selection<'_>) -> OfficeResult<Html> {
    let cx = selection.cx;
    let rows = selection.report(reports::tenders)?;
    let title = "reports-payments";
    let total = selection.sum(rows.iter().map(|row| row.amount));
    let mut columns: Vec<Column<TenderReportRow>> = vec![("reports-amount", |row| row.amount)];
    if rows
        .iter()
        .any(|row| row.received != row.amount || !row.tips.is_zero())
    {
        columns.push(("reports-tips", |row| row.tips));
        if rows
            .iter()
            .any(|row| !row.pending.is_zero() || !row.lost.is_zero())
        {
            columns.push(("reports-pending", |row| row.pending));
            columns.push(("reports-lost", |row| row.lost));
        }
        columns.push(("reports-received", |row| row.received));
    }

    let mut table = selection
        .table("payments", title)
        .when_empty("reports-no-sales")
        .column("reports-tender")
        .numeric(title);
    for (label, _) in &columns {
        table = table.numeric(*label);
    }
    table = table.optional_numeric("reports-share");

    for row in &rows {
        let name = DataCell::text(row.kind.localize(cx.locale));
        table.row(chain!(
            [
                selection.linked(name, &[("tender", &row.kind.to_string())]),
                DataCell::number(cx, row.count)
            ],
            column_sums(selection, &columns, std::slice::from_ref(row)),
            [share_cell(cx, row.amount, total, total.minor())]
        ));
    }

    let count: u64 = rows.iter().map(|row| row.count).sum();
    table.total(
        "reports-total",
        chain!(
            [DataCell::number(cx, count)],
            column_sums(selection, &columns, &rows),
            [DataCell::default()]
        ),
    );
    Ok(cx.card(
        title,
        html! { (table) small.report-note { (t!(cx, "reports-payments-note")) } },
    ))
}

pub(super) fn promotions(selection: &Selection<'_>) -> OfficeResult<Html> {
    let cx = selection.cx;
    let rows = selection.report(reports::promotions)?;
    let title = "nav-promotions";
    let total = selection.sum(rows.iter().map(|row| row.discount));
    let largest = rows
        .iter()
        .map(|row| row.discount.minor())
        .max()
        .unwrap_or(0);

    let mut table = selection
        .table("promotions", title)
        .paged()
        .column("reports-promotion")
        .numeric("reports-transactions")
        .optional_numeric("reports-net")
        .numeric("reports-discounts")
        .optional_numeric("reports-share");

    for row in cx.current_page(&rows) {
        table.row([
            selection.linked(DataCell::text(&row.name), &[("promotion", &row.id)]),
            DataCell::number(cx, row.receipts),
            DataCell::money(cx, row.net),
            DataCell::money(cx, row.discount),
            share_cell(cx, row.discount, total, largest),
        ]);
    }

    let blank = DataCell::default;
    let sums = [blank(), blank(), DataCell::money(cx, total), blank()];
    table.total("reports-total", sums);
    Ok(cx.card(title, table))
}

pub(super) fn taxes(selection: &Selection<'_>) -> OfficeResult<Html> {
    let cx = selection.cx;
    let (rates, authorities) = selection.report(|db, filter| {
        Ok((
            reports::taxes_by_rate(db, filter)?,
            reports::taxes_by_authority(db, filter)?,
        ))
    })?;
    let tax: Column<TaxReportRow> = ("reports-tax", |row| row.tax);
    let by_rate: [Column<TaxReportRow>; 3] = [
        ("reports-taxable", |row| row.taxable),
        ("reports-exempt", |row| row.exempt),
        tax,
    ];
    let by_authority: [Column<TaxReportRow>; 2] = [("reports-tax-base", |row| row.taxable), tax];

    let title = "reports-tax-by-rate";
    let mut table = tax_table(selection, "tax-rates", title, &by_rate, &rates);
    let sums = column_sums(selection, &by_rate, &rates);
    table.total("reports-total", chain([DataCell::default()], sums));
    let note = t!(cx, "reports-tax-note");
    let first = cx.card(title, html! { (table) small.report-note { (note) } });

    // Several authorities may tax the same sale, so their bases have no total.
    let title = "reports-tax-by-authority";
    let mut table = tax_table(
        selection,
        "tax-authorities",
        title,
        &by_authority,
        &authorities,
    );
    let sums = column_sums(selection, &[tax], &authorities);
    table.total("reports-total", chain(vec![DataCell::default(); 2], sums));

    Ok(html! {
        (first)
        @if !authorities.is_empty() { (cx.card(title, table)) }
    })
}

fn tax_table<'a>(
    selection: &Selection<'a>,
    file: &str,
    title: &'static str,
    columns: &[Column<TaxReportRow>],
    rows: &[TaxReportRow],
) -> DataTable<'a> {
    let cx = selection.cx;
    let mut table = selection
        .table(file, title)
        .paged()
        .column("reports-name")
        .numeric("reports-rate");
    for (label, _) in columns {
        table = table.numeric(*label);
    }

    for row in cx.current_page(rows) {
        let rate = html! { (cx.locale.format_percent(row.rate)) };
        table.row(chain(
            [DataCell::text(&row.name), DataCell::new(rate, row.rate)],
            column_sums(selection, columns, std::slice::from_ref(row)),
        ));
    }
    table
}

pub(super) fn cash(selection: &Selection<'_>) -> OfficeResult<Html> {
    let cx = selection.cx;
    let stores = store_names(cx)?;
    // A drawer may also hold foreign cash, so every currency is listed.
    let filter = selection.span.filter(cx);
    let rows = cx.report(|db| reports::cash_counts(db, &filter, cx.row_range()))?;

    let title = "reports-cash";
    let mut table = selection
        .table("drawers", title)
        .paged()
        .when_empty("reports-no-counts")
        .column("reports-time")
        .optional_column("reports-lane")
        .column("reports-cashier")
        .optional_numeric("reports-expected")
        .optional_numeric("reports-counted")
        .numeric("reports-difference")
        .numeric("reports-to-safe");

    for row in &rows {
        let lane = t!(cx, "reports-lane-number", number = row.source.lane_number);
        let place = stores
            .get(&row.source.store)
            .map(|store| format!("{store} · {lane}"));
        let name = &row.source.by_name;
        let who = match row.kind {
            CashCountKind::Count => name.clone(),
            CashCountKind::Opening => format!("{name} · {}", t!(cx, "reports-starting-cash")),
            CashCountKind::Replaced => format!("{name} · {}", t!(cx, "reports-recounted")),
        };

        let marked = |tint| DataCell::new(tag(tint, &cx.money(row.over_short)), row.over_short);
        table.row([
            time_cell(cx, row.source.at),
            DataCell::text(place.unwrap_or(lane)),
            DataCell::text(who),
            DataCell::money(cx, row.expected),
            DataCell::money(cx, row.counted),
            match row.over_short.minor() {
                ..0 => marked(Tint::Stop),
                0 => DataCell::money(cx, row.over_short),
                1.. => marked(Tint::Warn),
            },
            DataCell::money(cx, row.removed),
        ]);
    }

    if cx.is_one_store() {
        let all = cx.report(|db| reports::cash_counts(db, &filter, RowRange::ALL))?;
        let own = all
            .iter()
            .filter(|row| row.counted.currency() == selection.currency);
        let difference = selection.sum(own.clone().map(|row| row.over_short));
        let removed = selection.sum(own.map(|row| row.removed));
        let sums = [difference, removed].map(|sum| DataCell::money(cx, sum));
        table.total("reports-total", chain(vec![DataCell::default(); 4], sums));
    }

    let body = html! { (table) small.report-note { (t!(cx, "reports-drawers-note")) } };
    // The payments and their tips are needed to reconcile the cash.
    Ok(html! { (cx.card(title, body)) (tenders(selection)?) })
}

/// Returns whether a cashier does something at least twice as often per receipt as the store's other cashiers.
fn is_unusual(own: &LossCounts, store: &LossCounts, measure: fn(&LossCounts) -> u64) -> bool {
    let others = u128::from(measure(store).saturating_sub(measure(own)));
    let other_receipts = u128::from(store.receipts.saturating_sub(own.receipts));
    measure(own) >= UNUSUAL_COUNT_MIN
        && other_receipts > 0
        && u128::from(measure(own)) * other_receipts >= 2 * others * u128::from(own.receipts)
}

pub(super) fn loss_prevention(selection: &Selection<'_>) -> OfficeResult<Html> {
    let cx = selection.cx;
    let title = "reports-loss";
    let stores = store_names(cx)?;
    let mut rows = selection.report(reports::loss_prevention)?;
    rows.sort_by_cached_key(|row| {
        let is_usual = |it: &&LossMeasure| !is_unusual(&row.counts, &row.store_counts, it.1);
        LOSS_MEASURES.iter().filter(is_usual).count()
    });

    let mut table = selection
        .table("loss-prevention", title)
        .paged()
        .when_empty("reports-no-sales")
        .column("reports-cashier")
        .optional_numeric("reports-transactions");
    for (label, _) in LOSS_MEASURES {
        table = table.numeric(label);
    }
    table = table
        .numeric("reports-refunded")
        .numeric("reports-unverified")
        .numeric("reports-discounted");

    for row in cx.current_page(&rows) {
        table.row(loss_cells(selection, row, stores.get(&row.store)));
    }

    let body = html! { .loss { (table) } small.report-note { (t!(cx, "reports-loss-note")) } };
    Ok(cx.card(title, body))
}

fn loss_cells(
    selection: &Selection<'_>,
    row: &CashierLossRow,
    store: Option<&String>,
) -> Vec<DataCell> {
    let cx = selection.cx;
    let scope = format!("store:{}", row.store);
    let mut params = vec![("cashier", row.cashier.0.as_str())];
    params.extend(store.map(|_| ("scope", scope.as_str())));
    let name = store.map_or(row.name.clone(), |store| format!("{} · {store}", row.name));

    let mut cells = vec![
        selection.linked(DataCell::text(name), &params),
        DataCell::number(cx, row.counts.receipts),
    ];
    for (_, measure) in LOSS_MEASURES {
        let rate =
            |it: &LossCounts| cx.percent(measure(it).cast_signed(), it.receipts.cast_signed());
        let count = measure(&row.counts);
        let shown = html! {
            @if is_unusual(&row.counts, &row.store_counts, measure) { (cx.tag(Tint::Warn, "reports-high")) " " }
            (cx.number(count))
        };
        let note = t!(
            cx,
            "reports-rates",
            own = rate(&row.counts),
            store = rate(&row.store_counts)
        );
        cells.push(DataCell::new(shown, count).note(&note));
    }

    params.push(("kind", "money-back"));
    let refunded = row
        .refunded
        .map(|it| selection.linked(DataCell::money(cx, it), &params));
    cells.push(refunded.unwrap_or_default());
    for amount in [row.unverified, row.discounted] {
        cells.push(amount.map(|it| DataCell::money(cx, it)).unwrap_or_default());
    }
    cells
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cashier_is_compared_with_the_others() {
        let counts = |(refunds, receipts)| LossCounts {
            receipts,
            refunds,
            ..LossCounts::default()
        };
        let check = |own, store| is_unusual(&counts(own), &counts(store), |it| it.refunds);
        assert!(check((6, 100), (9, 200)));
        assert!(!check((6, 100), (10, 200)));
        assert!(!check((2, 10), (2, 200)), "too few to judge");
        assert!(!check((6, 100), (6, 100)), "the only cashier");
    }
}
