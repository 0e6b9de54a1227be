//! The list of receipts. [`SearchWord`] has the rule by which a text finds them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use catalog::{CustomerId, EmployeeId, ItemId};
use itertools::Itertools;
use maud::{Html, html};
use model::{SearchWord, TenderKind, split_search_day};
use reports::{ReceiptClass, ReceiptCriteria, ReceiptHit, ReportFilter, RowRange};

use super::{store_names, time_cell, view_url};
use crate::form::{self, field};
use crate::pages::customers::RECORDS_PER_READ;
use crate::pages::reports::period::{DaySpan, date_field};
use crate::pages::reports::sales::hour_label;
use crate::table::{DataCell, DataTable};
use crate::widgets::{self, Tint, icon};
use crate::{Cx, Icon, OfficeResult, PageResult, SiteRecords, t};

/// The maximum number of customers that one text can stand for.
const CUSTOMERS_MAX: usize = 500;
/// The filters that other pages link to, with their messages.
const FILTERS: [(&str, &str); 8] = [
    ("item", "reports-item"),
    ("cashier", "reports-cashier"),
    ("customer", "receipts-customer"),
    ("lane", "reports-lane"),
    ("hour", "reports-hour"),
    ("department", "reports-department"),
    ("tender", "reports-tender"),
    ("promotion", "reports-promotion"),
];

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    // A chain has too many receipts to search all of them by default.
    let recent =
        (!cx.is_one_store() && !cx.has("customer")).then(|| DaySpan::ending(cx.site.today, 30));
    let ReportFilter { first, last, .. } = ReportFilter::all_time(&cx.site.scope);
    let (text, day) = split_search_day(cx.param("q"), cx.locale);
    let span = match day {
        Some(day) => DaySpan::ending(day, 1),
        None => recent.unwrap_or(DaySpan { first, last }).or_entered(cx),
    };

    let mut words = SearchWord::parse_all(&text, cx.locale, &*records);
    let is_vague = add_customers(cx, &mut words)?;
    let hits = find(cx, &span.filter(cx), words)?;

    // A date in the text does not replace the period in the fields.
    let period = recent.map(|recent| recent.or_entered(cx));

    let kinds = cx.options(&[
        ("", "receipts-all"),
        ("sale", "receipts-sales"),
        ("money-back", "receipts-money-back"),
    ]);
    let fields = html! {
        (date_field(cx, "from", "reports-from", period.map(|it| it.first)))
        (date_field(cx, "to", "reports-to", period.map(|it| it.last)))
        (field(cx, "kind", "receipts-kind").select(kinds).value(cx.param("kind")))
    };

    let keep = |more: &[&'static str]| [&FILTERS.map(|it| it.0)[..], more].concat();
    let last = span.last.min(cx.site.today);
    let first = if cx.has("from") {
        span.first.min(last)
    } else {
        last
    };

    let body = html! {
        (cx.missing_notices(first, last)?)
        .card.receipts {
            .toolbar {
                (form::search(cx, "receipts-search", &keep(&["from", "to", "kind"])))
                @if !cx.site.is_head_office { (cx.button(&cx.link("/receipts/invoices"), crate::Icon::FileText, "receipts-invoices")) }
            }
            #results {
                .toolbar { (form::filters(cx, &keep(&["q"]), fields)) (active_filters(cx, &records)) }
                @if cx.has("item") { (widgets::pruned_lines(cx, span.first)?) }
                @if is_vague { .pad { (cx.notice(Tint::Info, "receipts-vague")) } }
                (table(cx, &hits)?)
            }
        }
    };
    cx.page("nav-receipts", body)
}

/// Adds to each word the numbers of the customers that it names. Returns whether some had to be left out.
fn add_customers(cx: &Cx, words: &mut [SearchWord]) -> OfficeResult<bool> {
    if !cx.may(admin::Access::CUSTOMERS) || words.iter().all(|word| word.name.is_none()) {
        return Ok(false);
    }

    let mut named = Vec::new();
    let mut aliases: BTreeMap<CustomerId, Vec<CustomerId>> = BTreeMap::new();
    let mut after = None;
    loop {
        let records = cx.customer_records(after.as_ref(), RECORDS_PER_READ)?;
        let Some(last) = records.last() else { break };
        after = Some(last.id.clone());

        for record in &records {
            if let Some(kept) = record.merged_into().first() {
                aliases
                    .entry(kept.clone())
                    .or_default()
                    .push(record.id.clone());
            } else if let Some(customer) = record.customer()
                && words.iter().any(|word| word.names(&customer))
            {
                named.push(customer);
            }
        }
    }

    // A full name must find its customer, however common each part of it is.
    named.sort_by_cached_key(|it| Reverse(words.iter().filter(|word| word.names(it)).count()));
    for customer in named.iter().take(CUSTOMERS_MAX) {
        let mut numbers = vec![customer.id.clone()];
        while let Some(number) = numbers.pop() {
            numbers.extend(aliases.remove(&number).into_iter().flatten());
            for word in words.iter_mut().filter(|word| word.names(customer)) {
                word.customers.push(number.clone());
            }
        }
    }
    Ok(named.len() > CUSTOMERS_MAX)
}

/// Returns the current page of the receipts that match the words and the filters in the URL.
fn find(cx: &Cx, filter: &ReportFilter, words: Vec<SearchWord>) -> OfficeResult<Vec<ReceiptHit>> {
    // An invalid number matches nothing.
    let criteria = ReceiptCriteria {
        number: None,
        words,
        item: cx.given("item").map(ItemId),
        cashier: cx.given("cashier").map(EmployeeId),
        customers: Vec::from_iter(cx.given("customer").map(CustomerId)),
        lane: cx.given("lane").map(|it| it.parse().unwrap_or(0)),
        hour: cx.given("hour").map(|it| it.parse().unwrap_or(u8::MAX)),
        department: cx.given("department"),
        tender: cx.given("tender"),
        promotion: cx.given("promotion"),
        classes: match cx.param("kind") {
            "sale" => vec![ReceiptClass::Sale],
            "money-back" => vec![ReceiptClass::Refund, ReceiptClass::Void],
            _ => Vec::new(),
        },
    };
    let (offset, limit) = cx.paging();
    let range = RowRange { offset, limit };
    let hits = cx.report(|db| reports::receipts(db, filter, &criteria, range))?;

    // Finding receipts by a customer's name reveals what that customer bought.
    let shown = hits.iter().filter_map(|hit| hit.customer.clone());
    let is_named = |id: &CustomerId| criteria.words.iter().any(|it| it.customers.contains(id));
    let revealed = shown.filter(is_named).unique().collect_vec();
    if !revealed.is_empty() {
        cx.audit_customers(revealed)?;
    }
    Ok(hits)
}

/// Renders a button that removes each filter.
fn active_filters(cx: &Cx, records: &SiteRecords) -> Html {
    let tender_name = |kind: TenderKind| kind.localize(cx.locale).to_owned();
    let describe = |name: &str, value: &str| match name {
        "item" => records
            .items
            .get(&value.into())
            .map(|it| it.description.clone()),
        "cashier" => records
            .employees
            .get(&value.into())
            .map(|it| it.name.clone()),
        "department" => records
            .departments
            .get(&value.into())
            .map(|it| it.name.clone()),
        "hour" => value.parse().ok().map(|hour| hour_label(cx, hour)),
        "tender" => value.parse().ok().map(tender_name),
        _ => None,
    };

    html! {
        @for (name, label) in FILTERS.into_iter().filter(|it| cx.has(it.0)) {
            a.btn href=(cx.here(&[(name, "")])) {
                span.soft { (t!(cx, label)) }
                (describe(name, cx.param(name)).as_deref().unwrap_or(catalog::number_in(cx.param(name))))
                (icon(Icon::X)) span.sr { (t!(cx, "receipts-remove-filter")) }
            }
        }
    }
}

fn table(cx: &Cx, hits: &[ReceiptHit]) -> OfficeResult<Html> {
    let stores = store_names(cx)?;

    let mut table = DataTable::new(cx, "receipts", "nav-receipts")
        .paged()
        .when_empty("receipts-none")
        .column("receipts-receipt")
        .column("reports-time");
    if !cx.is_one_store() {
        table = table.column("reports-store");
    }
    let mut table = table
        .optional_column("reports-cashier")
        .optional_column("reports-tender")
        .optional_numeric("nav-items")
        .numeric("reports-total");

    for hit in hits {
        let status = match hit.class {
            _ if hit.voided_by.is_some() => Some("receipts-voided"),
            ReceiptClass::Sale => None,
            ReceiptClass::Refund => Some("receipts-refund"),
            ReceiptClass::Void => Some("receipts-void"),
        };
        let number = html! {
            a.clock href=(view_url(cx, hit.source.store, &hit.number)) { (hit.number) }
            @if let Some(status) = status { " " (cx.tag(Tint::Warn, status)) }
        };

        let mut cells = vec![
            DataCell::new(number, &hit.number),
            time_cell(cx, hit.source.at),
        ];
        if !cx.is_one_store() {
            cells.push(
                stores
                    .get(&hit.source.store)
                    .map(DataCell::text)
                    .unwrap_or_default(),
            );
        }
        let mut tenders = hit.tenders.iter().map(|kind| kind.localize(cx.locale));
        cells.extend([
            DataCell::text(&hit.source.by_name),
            DataCell::text(tenders.join(", ")),
            DataCell::number(cx, hit.lines),
            DataCell::money(cx, hit.total),
        ]);
        table.row(cells);
    }
    Ok(html! { (table) })
}
