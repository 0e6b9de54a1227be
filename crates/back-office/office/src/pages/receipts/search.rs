//! The list of receipts. The search text may be a number, an amount, an item, a cashier, a customer or a card's
//! last four digits, so the list shows the matches for each possible meaning.

use std::cmp::Reverse;

use catalog::{CustomerId, EmployeeId, ItemId, fold_text};
use itertools::{Itertools, iproduct};
use maud::{Markup, html};
use model::ReceiptCode;
use money::Money;
use reports::{ReceiptClass, ReceiptCriteria, ReceiptHit, ReportFilter, RowRange};

use super::{store_names, tender_name, time_cell, view_url};
use crate::form::{self, field};
use crate::pages::items;
use crate::pages::reports::period::{DaySpan, date_field};
use crate::pages::reports::sales::hour_label;
use crate::table::{DataCell, DataTable};
use crate::widgets::{self, Tint, icon};
use crate::{Cx, Icon, OfficeResult, PageResult, SiteRecords, t};

/// The maximum number of items, cashiers or customers that one text can stand for.
const MEANINGS_MAX: usize = 40;
/// The maximum number of matches that are merged in memory. It exceeds the size of an export.
const MERGED_MAX: usize = 300_000;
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
    let span = recent.unwrap_or(DaySpan { first, last }).or_entered(cx);
    let (meanings, is_vague) = meanings(cx, &records)?;
    let is_by_item = meanings.iter().any(|it| it.item.is_some());
    let hits = find(cx, &span.filter(cx), meanings)?;
    let kinds = cx.options(&[
        ("", "receipts-all"),
        ("sale", "receipts-sales"),
        ("money-back", "receipts-money-back"),
    ]);
    let fields = html! {
        (date_field(cx, "from", "reports-from", recent.map(|_| span.first)))
        (date_field(cx, "to", "reports-to", recent.map(|_| span.last)))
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
            .toolbar { (form::search(cx, "receipts-search", &keep(&["from", "to", "kind"]))) }
            #results {
                .toolbar { (form::filters(cx, &keep(&["q"]), fields)) (active_filters(cx, &records)) }
                @if is_by_item { (widgets::pruned_lines(cx, span.first)?) }
                @if is_vague { .pad { (cx.notice(Tint::Info, "receipts-vague")) } }
                (table(cx, &hits)?)
            }
        }
    };
    cx.page("nav-receipts", body)
}

fn filters_in_url(cx: &Cx) -> ReceiptCriteria {
    // An invalid number matches nothing.
    ReceiptCriteria {
        item: cx.given("item").map(ItemId),
        cashier: cx.given("cashier").map(EmployeeId),
        customer: cx.given("customer").map(CustomerId),
        lane: cx.given("lane").map(|it| it.parse().unwrap_or(0)),
        hour: cx.given("hour").map(|it| it.parse().unwrap_or(u8::MAX)),
        department: cx.given("department"),
        tender: cx.given("tender"),
        promotion: cx.given("promotion"),
        ..ReceiptCriteria::default()
    }
}

/// Parses a receipt's barcode or number, whose leading zeros may be left out.
fn receipt_number(text: &str) -> Option<String> {
    ReceiptCode::parse(text).map(|code| code.id).or_else(|| {
        let (lane, number) = text.split_once('-')?;
        Some(format!(
            "{}-{:06}",
            lane.parse::<u32>().ok()?,
            number.parse::<u64>().ok()?
        ))
    })
}

/// Returns the criteria for each meaning of the search text, and whether some had to be left out.
fn meanings(cx: &Cx, records: &SiteRecords) -> OfficeResult<(Vec<ReceiptCriteria>, bool)> {
    let text = cx.param("q");
    let base = || filters_in_url(cx);
    let number = receipt_number(text);
    if text.is_empty() {
        return Ok((vec![base()], false));
    }
    let mut all = Vec::from_iter(
        number
            .is_some()
            .then(|| ReceiptCriteria { number, ..base() }),
    );
    let bare = text.trim_matches(|c: char| !c.is_alphanumeric() && !".,".contains(c));
    let amount = cx
        .locale
        .parse_amount(bare)
        .and_then(|it| Money::parse(&it, cx.currency()).ok());
    all.extend(amount.map(|it| ReceiptCriteria {
        total_minor: Some(it.minor()),
        ..base()
    }));
    if bare.len() == 4 && bare.bytes().all(|it| it.is_ascii_digit()) {
        all.push(ReceiptCriteria {
            last_four: Some(bare.to_owned()),
            ..base()
        });
    }
    let mut items =
        Vec::from_iter(items::look_up(cx, records, text).map(|found| found.0.id.0.clone()));
    let mut cashiers = vec![text.to_owned()];
    let mut customers = vec![text.to_owned()];
    if text.contains(char::is_alphabetic) {
        items.extend(
            items::search(cx, records, text, MEANINGS_MAX + 1)
                .iter()
                .map(|it| it.id.0.clone()),
        );
        let folded = fold_text(text);
        let named = records
            .employees
            .values()
            .filter(|it| fold_text(&it.name).contains(&folded));
        cashiers.extend(named.map(|it| it.id.0.clone()));
        // Each search for customers is audited, so the first keystrokes do not start one.
        if text.chars().count() > 2 {
            let named = crate::pages::customers::search(cx, text, (0, MEANINGS_MAX + 1))?;
            customers.extend(named.into_iter().map(|it| it.id.0));
        }
    }
    let mut is_vague = false;
    let mut narrow = |name: &str, mut ids: Vec<String>| {
        ids.retain(|id| !cx.has(name) || id == cx.param(name));
        is_vague |= ids.len() > MEANINGS_MAX;
        ids.into_iter().take(MEANINGS_MAX)
    };
    all.extend(narrow("item", items).map(|id| ReceiptCriteria {
        item: Some(ItemId(id)),
        ..base()
    }));
    all.extend(narrow("cashier", cashiers).map(|id| ReceiptCriteria {
        cashier: Some(EmployeeId(id)),
        ..base()
    }));
    all.extend(narrow("customer", customers).map(|id| ReceiptCriteria {
        customer: Some(CustomerId(id)),
        ..base()
    }));
    Ok((all, is_vague))
}

/// Returns the current page of the receipts that meet any of the criteria.
fn find(
    cx: &Cx,
    filter: &ReportFilter,
    meanings: Vec<ReceiptCriteria>,
) -> OfficeResult<Vec<ReceiptHit>> {
    let classes: &[_] = match cx.param("kind") {
        "sale" => &[Some(ReceiptClass::Sale)],
        "money-back" => &[Some(ReceiptClass::Refund), Some(ReceiptClass::Void)],
        _ => &[None],
    };
    let all = iproduct!(&meanings, classes)
        .map(|(it, &class)| ReceiptCriteria {
            class,
            ..it.clone()
        })
        .collect_vec();
    let (offset, limit) = cx.paging();
    cx.report(|db| {
        if let [only] = &all[..] {
            return reports::receipts(db, filter, only, RowRange { offset, limit });
        }
        let mut hits = Vec::new();
        let end = MERGED_MAX.min(offset + limit);
        let order = |ReceiptHit { source, .. }: &ReceiptHit| {
            Reverse((source.day, source.at.unix_ms, source.lane, source.seq))
        };
        for criteria in &all {
            hits.extend(reports::receipts(
                db,
                filter,
                criteria,
                RowRange::first(end),
            )?);
            hits.sort_by_key(order);
            hits.dedup_by_key(|hit| order(hit));
            hits.truncate(end);
        }
        Ok(hits.into_iter().skip(offset).collect())
    })
}

/// Renders a button that removes each filter.
fn active_filters(cx: &Cx, records: &SiteRecords) -> Markup {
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
        "tender" => Some(tender_name(cx, value).to_owned()),
        _ => None,
    };
    html! {
        @for (name, label) in FILTERS.into_iter().filter(|it| cx.has(it.0)) {
            a.btn href=(cx.here(&[(name, "")])) {
                span.soft { (t!(cx, label)) }
                (describe(name, cx.param(name)).as_deref().unwrap_or(cx.param(name)))
                (icon(Icon::X)) span.sr { (t!(cx, "receipts-remove-filter")) }
            }
        }
    }
}

fn table(cx: &Cx, hits: &[ReceiptHit]) -> OfficeResult<Markup> {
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
        let mut tenders = hit.tenders.iter().map(|kind| tender_name(cx, kind));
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
