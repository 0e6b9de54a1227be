//! The audit trail: who changed or approved what, and when.

use i18n::without_store_tags;
use maud::{Html, ToHtml, html};
use reports::{ReportFilter, TrailCriteria, TrailRow};
use serde_json::Value;

use crate::form::{self, field};
use crate::pages::items::picked;
use crate::pages::reports::period::DaySpan;
use crate::pages::{promotions, settings};
use crate::table::{DataCell, DataTable};
use crate::widgets::Tint;
use crate::{Cx, OfficeResult, PageResult, SiteRecords, t};

/// Longer values are complete only in the export.
const SHOWN_CHARS_MAX: usize = 120;
/// The first word of an entry, and its label.
const SUBJECTS: [(&str, &str); 12] = [
    ("item", "items-item"),
    ("department", "items-department"),
    ("tax", "items-tax"),
    ("promotion", "nav-promotions"),
    ("employee", "staff-employee"),
    ("customer", "nav-customers"),
    ("setting", "nav-settings"),
    ("approved", "staff-approved"),
    ("declined", "staff-declined"),
    ("cash", "staff-cash"),
    ("no-sale", "staff-can-no-sale"),
    ("wrong-pin", "staff-wrong-pin"),
];

/// Names a record's field or an import column. Rarely used ones keep their technical names.
pub(crate) fn field_label(cx: &Cx, name: &str) -> String {
    let label = match name {
        "item_id" => "items-number",
        "description" | "name" => "items-name",
        "gtin" | "plu" | "codes" => "items-codes",
        "price" => "items-price",
        "sold_by" => "items-sold-by",
        "cost" => "items-cost",
        "stock" => "items-on-hand",
        "min_stock" => "items-min-stock",
        "supplier" => "items-supplier",
        "supplier_code" => "items-supplier-code",
        "case_size" => "items-case-size",
        "department" => "items-department",
        "tax" => "items-tax",
        "brand" => "items-brand",
        "subcategory" => "items-subcategory",
        "net_quantity" => "items-net-quantity",
        "option" | "option_name" | "variant_of" | "variant_group" | "variant_options"
        | "variant_order" => "items-variants",
        "age_min" => "items-age",
        "ebt_eligible" => return "EBT".to_owned(),
        "deposit" => "items-deposit",
        "archived" => "items-archived",
        "photo" => "items-photo",
        "open_price" => "items-open-price",
        "ask_serial" => "items-ask-serial",
        "not_returnable" => "items-not-returnable",
        "by_lot" => "items-by-lot",
        "fee" => "items-fee",
        "gift_card" => "items-gift-card",
        "floor" => "items-floor",
        "tare" => "items-tare",
        "attributes" => "items-attributes",
        "id" | "employee_id" => "staff-number",
        "customer_id" | "gift_card_number" => "import-number",
        "first_name" => "import-first-name",
        "last_name" => "import-last-name",
        "line_total" => "import-line-total",
        "lot" => "stock-lot",
        "recalled_lots" => "import-recall-lots",
        "reason" => "scan-reason",
        "phone" => "customers-phone",
        "email" => "customers-email",
        "points" => "promotions-points",
        "balance" => "import-balance",
        "discount" => "import-discount",
        "expires" => "import-expires",
        "note" => "scan-note",
        "role" => "staff-role",
        "pin_hash" => "staff-pin",
        "badge" => "staff-badge",
        "left" => "staff-left",
        "device" => "staff-devices",
        other => return other.replace('_', " "),
    };
    t!(cx, label)
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let span = DaySpan::selected(cx);
    let mut criteria = TrailCriteria {
        by: cx.given("by"),
        subject: cx.given("subject"),
        text: cx.given("q"),
    };
    // Entries name an item only by its number.
    if matches!(cx.param("subject"), "" | "item")
        && let Some(item) = picked(cx, &records, cx.param("q"))
    {
        criteria.subject = Some(format!("item {}", item.id));
        criteria.text = None;
    }

    let select = |name, label, mut options: Vec<(String, String)>| {
        options.insert(0, (String::new(), t!(cx, "items-tab-all")));
        field(cx, name, label).select(options).value(cx.param(name))
    };
    let people = records
        .employees
        .values()
        .map(|one| (one.id.0.clone(), one.name.clone()));
    let filters = html! {
        (field(cx, "q", "staff-audit-search").kind("search").value(cx.param("q")))
        (select("subject", "staff-subject", cx.options(&SUBJECTS)))
        (select("by", "staff-by", people.collect()))
    };

    let body = html! {
        (super::tabs(cx))
        (cx.missing_notices(span.first, span.last)?)
        .card {
            .toolbar { (form::filters(cx, &["period", "from", "to"], filters)) }
            (trail_table(cx, &span.filter(cx), &criteria)?)
        }
    };
    cx.page_with_actions("staff-audit", span.menu(cx), body)
}

/// Renders one page of the entries that match.
pub(crate) fn trail_table(
    cx: &Cx,
    filter: &ReportFilter,
    criteria: &TrailCriteria,
) -> OfficeResult<Html> {
    let records = cx.records()?;
    let rows = cx.report(|db| reports::audit_trail(db, filter, criteria, cx.row_range()))?;
    let stores = crate::pages::receipts::store_names(cx)?;

    let mut table = DataTable::new(cx, "audit-trail", "staff-audit")
        .column("staff-when")
        .optional_column("staff-by")
        .column("staff-subject")
        .column("items-change")
        .when_empty("staff-audit-empty")
        .paged();

    for row in &rows {
        let source = &row.source;
        let at_ms = source.at.unix_ms;
        let name = records
            .employees
            .get(&source.by.as_str().into())
            .map_or(&source.by_name, |one| &one.name);
        let by = stores
            .get(&source.store)
            .map_or_else(|| name.clone(), |store| format!("{name} · {store}"));

        table.row([
            DataCell::new(
                html! { (cx.when(at_ms)) small.narrow-only { (by) } },
                cx.local(at_ms),
            ),
            DataCell::text(by),
            DataCell::new(
                subject(cx, &records, &row.what),
                without_store_tags(&row.what),
            ),
            change(cx, &records, row),
        ]);
    }
    Ok(table.to_html())
}

fn subject(cx: &Cx, records: &SiteRecords, what: &str) -> Html {
    let (kind, rest) = what.split_once(' ').unwrap_or((what, ""));
    let (id, field) = rest.split_once(' ').unwrap_or((rest, ""));
    let name = match kind {
        "item" => records
            .items
            .get(&id.into())
            .map(|it| it.description.clone()),
        "employee" => records.employees.get(&id.into()).map(|it| it.name.clone()),
        "department" => records
            .departments
            .get(&id.into())
            .map(|it| it.name.clone()),
        "tax" => records.taxes.get(&id.into()).map(|it| it.name.clone()),
        "promotion" => promotions::name_of(records, id),
        "setting" => {
            return html! { (t!(cx, "nav-settings")) small { (settings::path_label(cx, rest)) } };
        }
        _ => None,
    };
    match (name, SUBJECTS.iter().find(|(key, _)| *key == kind)) {
        (Some(_), _) if id == cx.param("id") && !field.is_empty() => {
            field_label(cx, field).to_html()
        }
        (Some(name), _) => html! { (name) small { (field_label(cx, field)) } },
        (None, Some((_, label))) => {
            html! { (t!(cx, label)) small { (without_store_tags(rest).replace(['_', '-'], " ")) } }
        }
        (None, None) => html! { (without_store_tags(what)) },
    }
}

fn change(cx: &Cx, records: &SiteRecords, row: &TrailRow) -> DataCell {
    let field = row.what.rsplit(' ').next().unwrap_or_default();
    let shown = |value: &str| match value.char_indices().nth(SHOWN_CHARS_MAX) {
        _ if row.what.starts_with("item ") && !value.starts_with('{') => {
            cx.item_value(records, field, value)
        }
        _ if row.what.starts_with("setting ") => {
            let value = serde_json::from_str(value).unwrap_or_else(|_| Value::from(value));
            format!(
                "{:.SHOWN_CHARS_MAX$}",
                settings::value_text(cx, field, &value)
            )
        }
        _ if value.starts_with('{') && row.before.is_none() => t!(cx, "staff-added"),
        _ if value == "true" => t!(cx, "staff-yes"),
        _ if value == "false" => t!(cx, "staff-no"),
        Some((end, _)) => format!("{}…", &value[..end]),
        None => value.to_owned(),
    };

    let markup = html! {
        .trail-change {
            @if let Some(before) = &row.before { del.soft { (without_store_tags(&shown(before))) } " " }
            @if let Some(after) = &row.after { (without_store_tags(&shown(after))) " " }
            @if row.is_unconfirmed { (cx.tag(Tint::Warn, "staff-unconfirmed")) }
        }
    };

    let [before, after] =
        [&row.before, &row.after].map(|value| value.as_deref().unwrap_or_default());
    let note = if row.is_unconfirmed {
        t!(cx, "staff-unconfirmed")
    } else {
        String::new()
    };
    DataCell::new(
        markup,
        without_store_tags(format!("{before} → {after} {note}").trim()),
    )
}
