//! The amounts that stores owe their customers and staff, and the cash in their safes.

use ledger::StoreLiabilities;
use maud::html;
use money::Money;
use reports::ReportScope;
use reports::accounting::{points_value_minor, write_liabilities};

use super::section;
use crate::form::{self, field};
use crate::pages::stock::sum;
use crate::table::{DataCell, DataTable};
use crate::{Cx, OfficeError, PageReply, PageResult};

const KINDS: [&str; 5] = [
    "accounting-gift-cards",
    "accounting-store-credit",
    "accounting-deposits",
    "accounting-bottle-deposits",
    "accounting-points",
];

/// Returns the amount of each of the [`KINDS`], and their total.
fn cells(cx: &Cx, store: &StoreLiabilities) -> ([DataCell; 5], DataCell) {
    let owed = &store.owed;
    let minors = [
        owed.gift_cards,
        owed.store_credit,
        owed.deposits,
        owed.bottle_deposits,
        points_value_minor(owed.points, store),
    ];
    let cell = |minor| DataCell::money(cx, Money::from_minor(minor, store.currency));
    (minors.map(cell), cell(sum(minors)))
}

fn cash_table<'a>(cx: &'a Cx, stores: &[StoreLiabilities]) -> DataTable<'a> {
    let mut table = DataTable::new(cx, "cash", "accounting-safe-and-tips")
        .column("stock-store")
        .numeric("accounting-safe")
        .numeric("accounting-tips");
    for store in stores {
        let cell = |minor| DataCell::money(cx, Money::from_minor(minor, store.currency));
        table.row([
            DataCell::text(&store.name),
            cell(store.owed.safe),
            cell(store.owed.tips),
        ]);
    }
    table
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let day = cx.if_given("day", Cx::read_day);
    let shown = day.unwrap_or(cx.site.today);
    let stores = cx.liabilities(day, cx.row_range())?;

    if cx.has("csv") {
        let mut file = Vec::new();
        let is_chain = cx.site.scope == ReportScope::Chain;
        write_liabilities(&mut file, &stores, is_chain).map_err(OfficeError::unavailable)?;
        return Ok(PageReply::csv(&format!("liabilities-{shown}.csv"), file));
    }

    let mut table = DataTable::new(cx, "liabilities", "accounting-liabilities");
    if cx.is_one_store()
        && let [store] = stores.as_slice()
    {
        table = table.column("accounting-owed").numeric("stock-value");
        let (amounts, total) = cells(cx, store);
        for (kind, amount) in KINDS.into_iter().zip(amounts) {
            table.row([DataCell::label(cx, kind), amount]);
        }
        table.total("accounting-total", [total]);
    } else {
        table = table.paged().column("stock-store");
        for kind in KINDS {
            table = table.optional_numeric(kind);
        }
        table = table.numeric("accounting-total");
        for store in &stores {
            let name = DataCell::text(&store.name).link(&cx.here_in_store(store.store));
            let (amounts, total) = cells(cx, store);
            table.row(itertools::chain!([name], amounts, [total]));
        }
    }

    let filter = html! { (field(cx, "day", "accounting-as-of").date(shown)) };
    let body = html! {
        (cx.missing_notices(shown, shown)?)
        section.card { .toolbar { (form::filters(cx, &[], filter)) } (table) }
        (cx.card("accounting-safe-and-tips", cash_table(cx, &stores)))
        (cx.hint("accounting-safe-hint"))
    };
    section(cx, html! {}, body)
}
