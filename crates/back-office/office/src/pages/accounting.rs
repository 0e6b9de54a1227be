//! A month's accounting entries, and their export. The files are written by the same code as those of
//! `lanemesh export`.

mod accounts;
mod liabilities;

use itertools::Itertools;
use jiff::civil::Date;
use ledger::StoreBooks;
use maud::{Html, html};
use model::BusinessDay;
use money::Money;
use reports::RowRange;
use reports::accounting::{
    AccountingFormat, GeneralLedgerEntry, GeneralLedgerKind, entries, write_entries,
};

use super::stock::sum;
use crate::form::{self, field};
use crate::table::{DataCell, DataTable};
use crate::widgets::{self, Tint, icon};
use crate::{Cx, Icon, OfficeError, OfficeResult, PageReply, PageResult, PageRoute, Permit, t};

/// Each format, its value in a URL, and its name.
const FORMATS: [(AccountingFormat, &str, &str); 3] = [
    (AccountingFormat::Journal, "journal", "CSV"),
    (
        AccountingFormat::Quickbooks,
        "quickbooks",
        "QuickBooks Online",
    ),
    (AccountingFormat::Xero, "xero", "Xero"),
];

pub(crate) fn routes() -> Vec<PageRoute> {
    use Permit::{Costs, Settings};

    vec![
        PageRoute::get("/accounting", Costs, page),
        PageRoute::get("/accounting/day", Costs, day_page),
        PageRoute::get("/accounting/export", Costs, export),
        PageRoute::get("/accounting/liabilities", Costs, liabilities::page),
        PageRoute::get("/accounting/accounts", Costs, accounts::list),
        PageRoute::form(
            "/accounting/account",
            Settings,
            accounts::edit,
            accounts::save,
        ),
        PageRoute::post("/accounting/accounts", Settings, accounts::save_options),
    ]
}

/// Renders one of the section's main pages, with its tabs.
fn section(cx: &Cx, actions: Html, body: Html) -> PageResult {
    let title = t!(cx, "nav-accounting");
    let body = html! {
        .tabs { (cx.page_tab("/accounting", "accounting-entries"))
            (cx.page_tab("/accounting/liabilities", "accounting-liabilities"))
            (cx.page_tab("/accounting/accounts", "accounting-accounts"))
            @if !cx.site.is_head_office && cx.may(Permit::Edit) {
                (cx.tab("/accounting/cards", "accounting-cards", None, false))
            }
        }
        (body)
    };
    cx.page_with_header(&title, html! { h1 { (title) } (actions) }, body)
}

/// Formats a day's month as `2026-11`.
fn month_of(day: BusinessDay) -> String {
    format!("{:.7}", day.to_string())
}

/// Returns the first and the last day of the selected month, or of this one.
fn month(cx: &Cx) -> OfficeResult<(BusinessDay, BusinessDay)> {
    let month = cx.given("month").unwrap_or(month_of(cx.site.today));
    let first: Date = format!("{month}-01")
        .parse()
        .map_err(|_| OfficeError::NotFound)?;
    let day = |date: Date| date.to_string().parse().map_err(|_| OfficeError::NotFound);
    Ok((day(first)?, day(first.last_of_month())?))
}

fn all_entries(stores: &[StoreBooks], include_open: bool) -> Vec<GeneralLedgerEntry<'_>> {
    stores
        .iter()
        .flat_map(|books| entries(books, include_open, &mut Vec::new()))
        .collect()
}

fn open_count(entries: &[GeneralLedgerEntry<'_>]) -> usize {
    entries
        .iter()
        .filter(|it| it.kind == GeneralLedgerKind::Open)
        .count()
}

/// Returns the sum of an entry's debits in minor units. Fails unless it equals that of the credits.
fn total_minor(entry: &GeneralLedgerEntry<'_>) -> OfficeResult<i64> {
    let lines = entry.lines().map_err(OfficeError::invalid)?;
    Ok(sum(lines.iter().map(|line| line.amount.minor().max(0))))
}

fn status(cx: &Cx, entry: &GeneralLedgerEntry<'_>) -> (Tint, String) {
    match entry.kind {
        GeneralLedgerKind::Closed => (Tint::Good, t!(cx, "accounting-closed")),
        GeneralLedgerKind::Open => (Tint::Warn, t!(cx, "accounting-open")),
        GeneralLedgerKind::Supplement => (Tint::Info, t!(cx, "accounting-supplement")),
    }
}

fn page(cx: &Cx) -> PageResult {
    let (first, last) = month(cx)?;
    let stores = cx.books(first, last, cx.row_range())?;
    let entries = all_entries(&stores, true);
    let is_store = cx.is_one_store();
    let table = if is_store {
        entry_table(cx, &entries)?
    } else {
        store_table(cx, &stores)?
    };

    let step = |day, symbol| {
        html! { a.btn href=(cx.link_with("/accounting", "month", &month_of(day))) aria-label=(cx.month(day)) { (icon(symbol)) } }
    };
    let months = html! {
        .row { (step(first.previous(), Icon::ChevronLeft)) b { (cx.month(first)) } @if last < cx.site.today { (step(last.next(), Icon::ChevronRight)) } }
    };

    let open = open_count(&entries);
    let download = html! {
        form.pad.stack action="/accounting/export" {
            (form::hidden("month", &month_of(first)))
            (form::kept(cx, &[]))
            (cx.hint("accounting-hint"))
            @if open > 0 || !is_store {
                (field(cx, "open", "accounting-include-open").checkbox(open == entries.len()).hint("accounting-open-hint"))
            }
            .row.wrap.button-bar { @for (_, value, name) in FORMATS { button.btn name="format" value=(value) { (icon(Icon::Download)) (name) } } }
        }
    };

    let body = html! {
        (cx.missing_notices(first, last.min(cx.site.today))?)
        @if !entries.is_empty() || !is_store {
            (cx.card(t!(cx, "accounting-export", month = cx.month(first)), download))
        }
        section.card { (table) }
    };
    section(cx, months, body)
}

fn entry_table<'a>(cx: &'a Cx, entries: &[GeneralLedgerEntry<'_>]) -> OfficeResult<DataTable<'a>> {
    let mut table = DataTable::new(cx, "entries", "accounting-entries")
        .when_empty("accounting-empty")
        .column("stock-day")
        .optional_column("accounting-number")
        .column("stock-status")
        .numeric("accounting-balanced");
    for entry in entries.iter().rev() {
        let (tint, status) = status(cx, entry);
        table.row([
            DataCell::day(cx, entry.day).link(&cx.link_with(
                "/accounting/day",
                "day",
                &entry.day.to_string(),
            )),
            DataCell::text(entry.id()),
            DataCell::tag(tint, &status),
            DataCell::money(
                cx,
                Money::from_minor(total_minor(entry)?, entry.books.currency),
            ),
        ]);
    }
    Ok(table)
}

fn store_table<'a>(cx: &'a Cx, stores: &[StoreBooks]) -> OfficeResult<DataTable<'a>> {
    let mut table = DataTable::new(cx, "stores", "accounting-entries")
        .paged()
        .column("stock-store")
        .optional_numeric("accounting-entries")
        .numeric("accounting-open")
        .numeric("accounting-balanced");
    for books in stores {
        let entries = entries(books, true, &mut Vec::new());
        let totals: Vec<_> = entries.iter().map(total_minor).try_collect()?;
        table.row([
            DataCell::text(&books.name).link(&cx.here_in_store(books.store)),
            DataCell::number(cx, entries.len()),
            DataCell::number(cx, open_count(&entries)),
            DataCell::money(cx, Money::from_minor(sum(totals), books.currency)),
        ]);
    }
    Ok(table)
}

fn day_page(cx: &Cx) -> PageResult {
    let day = cx.parse_param("day")?;
    if !cx.is_one_store() {
        return Err(OfficeError::NotFound);
    }

    let stores = cx.books(day, day, RowRange::ALL)?;
    let mut cards = Vec::new();
    for entry in all_entries(&stores, true) {
        let mut table = DataTable::new(cx, &entry.id(), entry.id())
            .column("accounting-account")
            .numeric("accounting-debit")
            .numeric("accounting-credit");
        for line in entry.lines().map_err(OfficeError::invalid)? {
            let detail = line
                .description
                .split_once(':')
                .map(|(_, it)| format!(" · {it}"));
            let mut account = DataCell::text(format!(
                "{} {}{}",
                line.number,
                line.name,
                detail.unwrap_or_default()
            ));
            if cx.may(Permit::Settings) {
                account =
                    account.link(&cx.link_with("/accounting/account", "key", &line.description));
            }
            let blank = DataCell::default();
            table.row(if line.amount.is_negative() {
                [account, blank, DataCell::money(cx, -line.amount)]
            } else {
                [account, DataCell::money(cx, line.amount), blank]
            });
        }
        let total = DataCell::money(
            cx,
            Money::from_minor(total_minor(&entry)?, entry.books.currency),
        );
        table.total("accounting-total", [total.clone(), total]);
        let (tint, status) = status(cx, &entry);
        cards.push(cx.card_with_aside(entry.id(), widgets::tag(tint, &status), table));
    }
    let body = html! {
        (cx.missing_notices(day, day)?)
        @if cards.is_empty() { p.card.empty { (t!(cx, "table-empty")) } }
        @for card in cards { (card) }
    };
    cx.page(format!("{}, {}", cx.weekday(day), cx.date(day)), body)
}

fn export(cx: &Cx) -> PageResult {
    let format = FORMATS.into_iter().find(|it| it.1 == cx.param("format"));
    let (format, name, _) = format.ok_or(OfficeError::NotFound)?;
    let (first, last) = month(cx)?;
    let stores = cx.books(first, last, RowRange::ALL)?;
    let entries = all_entries(&stores, cx.has("open"));
    let mut file = Vec::new();
    let is_mixed = !entries.iter().map(|it| it.books.currency).all_equal();
    if is_mixed && format != AccountingFormat::Journal {
        return Err(cx.invalid("accounting-currencies"));
    }
    write_entries(&mut file, &entries, format).map_err(OfficeError::invalid)?;
    Ok(PageReply::csv(
        &format!("{name}-{}.csv", month_of(first)),
        file,
    ))
}
