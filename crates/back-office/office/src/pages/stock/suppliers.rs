//! Suppliers, their details, and the order that each one's items suggest.

use std::collections::BTreeMap;

use catalog::{Item, Record, Settings, Supplier};
use maud::{Html, html};
use model::{OrderSuggestion, PurchaseOrder, StockTaskLine, format_milli};

use super::{ItemStock, orders, section};
use crate::form::{self, field};
use crate::table::{DataCell, DataTable};
use crate::widgets::Tint;
use crate::{Access, Cx, Icon, OfficeError, OfficeResult, PageResult, Permit, SiteRecords, t};

/// Returns the name of each supplier, with its number of items on sale.
pub(crate) fn all(records: &SiteRecords) -> Vec<(String, usize)> {
    let mut counts = BTreeMap::<&str, usize>::new();
    for item in records.items.values().filter(|it| !it.archived) {
        if let Some(name) = &item.selling.supplier {
            *counts.entry(name).or_default() += 1;
        }
    }

    let mut all = BTreeMap::<String, (String, usize)>::new();
    let saved = records
        .settings
        .suppliers
        .keys()
        .map(|name| (name.as_str(), 0));
    for (name, count) in saved.chain(counts) {
        all.entry(Supplier::key(name))
            .or_insert((name.to_owned(), 0))
            .1 += count;
    }
    all.into_values().collect()
}

/// Returns the options of a field that chooses a supplier, or none.
pub(crate) fn options(records: &SiteRecords) -> Vec<(String, String)> {
    let names = all(records)
        .into_iter()
        .map(|(name, _)| (name.clone(), name));
    [(String::new(), "–".to_owned())]
        .into_iter()
        .chain(names)
        .collect()
}

/// Returns the name under which a supplier is listed, which may differ from an item's in case.
pub(crate) fn listed_name(records: &SiteRecords, name: &str) -> Option<String> {
    let mut names = all(records).into_iter().map(|(name, _)| name);
    names.find(|known| Supplier::key(known) == Supplier::key(name))
}

pub(super) fn list(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let mut table = DataTable::new(cx, "suppliers", "suppliers-title")
        .paged()
        .when_empty("suppliers-empty")
        .column("suppliers-supplier")
        .optional_column("suppliers-email")
        .optional_numeric("nav-items")
        .column("suppliers-next");

    for (name, count) in cx.current_page(all(&records)) {
        let link = |path| cx.link_with(path, "supplier", &name);
        let mut title = DataCell::text(&name);
        if cx.may(Permit::Settings) {
            title = title.link(&link("/stock/supplier"));
        }
        let price_list = cx.url(
            "/items/import",
            &[("purpose", "supplier-prices"), ("supplier", &name)],
        );
        let actions = html! {
            .row.wrap {
                @if cx.may(Access::ORDERING) { (cx.small_button(&link("/stock/orders/new"), "suppliers-order")) }
                @if cx.may(Permit::Catalog) { (cx.small_button(&price_list, "suppliers-price-list")) }
            }
        };
        table.row([
            title,
            DataCell::text(records.settings.supplier(&name).email),
            DataCell::number(cx, count),
            DataCell::new(actions, ""),
        ]);
    }

    let body = html! {
        section.card { (table) }
        @if cx.may(Permit::Settings) { .row { (cx.page_button("/stock/supplier", Icon::Plus, "suppliers-add")) } }
        (cx.hint("suppliers-hint"))
    };
    section(cx, &records, body)
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let known = listed_name(&*cx.records()?, cx.param("supplier"));
    let details = cx.records()?.settings.supplier(cx.param("supplier"));
    let fields = html! {
        @if known.is_none() { (field(cx, "name", "suppliers-name").autofocus()) }
        (field(cx, "email", "suppliers-email").kind("email").value(&details.email).hint("stock-optional"))
        (field(cx, "account", "suppliers-account").value(&details.account).hint("stock-optional"))
        .pair {
            (field(cx, "lead", "suppliers-lead").integer().value(details.lead_days))
            (field(cx, "cover", "suppliers-cover").integer().value(details.cover_days))
        }
        .row.wrap {
            (form::buttons(cx, "form-save", &cx.link("/stock/suppliers")))
            @if known.is_some() { button.btn name="remove" value="yes" { (t!(cx, "suppliers-remove")) } }
        }
    };
    cx.form_page(known.unwrap_or_else(|| t!(cx, "suppliers-add")), fields)
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let known = listed_name(&records, cx.param("supplier"));
    let name = known
        .clone()
        .or_else(|| cx.read_text("name", Supplier::NAME_CHARS_MAX))
        .unwrap_or_default();
    if known.is_none() && listed_name(&records, &name).is_some() {
        cx.reject("name", "suppliers-exists");
    }

    let mut settings = Settings::clone(&records.settings);
    settings
        .suppliers
        .retain(|other, _| Supplier::key(other) != Supplier::key(&name));
    if cx.has("remove") {
        if records
            .items
            .values()
            .any(|it| !it.archived && it.is_supplied_by(&name))
        {
            cx.reject("", "suppliers-has-items");
        }
    } else {
        settings
            .suppliers
            .extend(read_details(cx).map(|details| (name.clone(), details)));
    }

    let message = t!(cx, "items-saved", name = name);
    cx.save_record(
        Record::Settings(settings),
        &cx.link("/stock/suppliers"),
        message,
        page,
    )
}

fn read_details(cx: &Cx) -> Option<Supplier> {
    let read_email = |cx: &Cx, name: &str| {
        cx.read(name, "suppliers-bad-email", |it| {
            catalog::is_email(it).then(|| it.to_owned())
        })
    };
    let email = cx.if_given("email", read_email).unwrap_or_default();
    let account = cx
        .read_optional_text("account", Supplier::NAME_CHARS_MAX)
        .unwrap_or_default();
    let days =
        |name, min| u16::try_from(cx.read_integer(name, min, Supplier::DAYS_MAX.into())?).ok();
    let (lead_days, cover_days) = (days("lead", 0), days("cover", 1));
    Some(Supplier {
        email,
        account,
        lead_days: lead_days?,
        cover_days: cover_days?,
    })
}

/// An item of the supplier, and the quantity to order.
struct Suggested<'a> {
    item: &'a Item,
    stock: ItemStock,
    figures: OrderSuggestion,
}

fn suggest<'a>(
    cx: &Cx,
    records: &'a SiteRecords,
    supplier: &str,
    days: u32,
) -> OfficeResult<Vec<Suggested<'a>>> {
    let stock = cx.stock()?;
    let on_order = cx.on_order()?;
    let items = records
        .items
        .values()
        .filter(|it| it.is_supplied_by(supplier) && it.can_be_ordered());

    let rows = items.map(|item| {
        let stock = stock.of(&item.id);
        let ordered_milli = on_order.get(&item.id).copied().unwrap_or(0);
        let figures = OrderSuggestion {
            demand: stock.demand,
            days,
            minimum_milli: item.selling.min_stock_milli.unwrap_or(0),
            available_milli: stock
                .milli
                .unwrap_or(0)
                .saturating_sub(stock.reserved_milli),
            incoming_milli: ordered_milli.saturating_add(stock.incoming_milli),
            case_size: item.selling.case_size,
        };
        Suggested {
            item,
            stock,
            figures,
        }
    });
    Ok(rows.collect())
}

/// Shows the arithmetic of a suggestion in words.
fn arithmetic(
    cx: &Cx,
    Suggested {
        item,
        stock,
        figures,
    }: &Suggested<'_>,
) -> Html {
    let number = |milli: i64| cx.number(format_milli(money::pro_rata(milli, 1, 10) * 10));
    let demand = figures.demand;
    let daily = money::pro_rata(demand.sold_milli, 1, demand.days_in_stock.into());
    html! {
        small {
            @if demand.sold_milli > 0 {
                (t!(cx, "orders-demand", sold = number(demand.sold_milli), stocked = demand.days_in_stock,
                    daily = number(daily), days = figures.days, expected = number(figures.expected_milli())))
            } @else if cx.site.is_head_office && stock.milli.is_none() {
                (t!(cx, "orders-unknown-demand"))
            } @else { (t!(cx, "orders-no-demand")) }
        }
        small {
            @if figures.minimum_milli > 0 { (t!(cx, "orders-minimum", quantity = number(figures.minimum_milli))) " " }
            (t!(cx, "orders-supply", stock = number(figures.available_milli.max(0)), incoming = number(figures.incoming_milli)))
            @if stock.milli.is_none() { " " (t!(cx, "orders-uncounted")) }
            @if let Some(size) = item.selling.case_size { " " (t!(cx, "orders-case", size = size)) }
        }
    }
}

fn quantity_field(item: &Item) -> String {
    format!("{} quantity", item.id)
}

pub(super) fn suggestion(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let supplier = listed_name(&records, cx.param("supplier")).ok_or(OfficeError::NotFound)?;
    let title = t!(cx, "orders-new", supplier = supplier);
    if !cx.is_one_store() {
        return cx.page(title, cx.notice(Tint::Info, "orders-choose-store"));
    }

    let details = records.settings.supplier(&supplier);
    let cover = cx.if_given("days", |cx, name| {
        cx.read_integer(name, 1, Supplier::DAYS_MAX.into())
    });
    let cover = cover.map_or(details.cover_days.into(), |days| days as u32);
    let mut rows = suggest(
        cx,
        &records,
        &supplier,
        cover + u32::from(details.lead_days),
    )?;
    let count = rows.len();
    if !cx.has("all") {
        rows.retain(|row| row.figures.order_milli() > 0);
    }

    // If they do not fit on one order, the fastest sellers among the items that are needed come first.
    let is_cut = rows.len() > PurchaseOrder::LINES_MAX;
    rows.sort_by_cached_key(|row| {
        std::cmp::Reverse((row.figures.order_milli() > 0, row.figures.expected_milli()))
    });
    rows.truncate(PurchaseOrder::LINES_MAX);
    rows.sort_by_key(|row| &row.item.description);

    let lines = html! {
        @for row in &rows {
            @let quantity = Some(row.figures.order_milli()).filter(|it| *it > 0).map(format_milli).unwrap_or_default();
            @let name = quantity_field(row.item);
            .order-line {
                .grow { b { (row.item.description) } (arithmetic(cx, row)) }
                (field(cx, &name, "stock-quantity").decimal().value(cx.locale.format_decimal(quantity)))
            }
        }
        @if rows.is_empty() { p { (t!(cx, "orders-nothing-needed")) } }
        @if is_cut { (cx.notice(Tint::Info, t!(cx, "orders-cut", max = cx.number(PurchaseOrder::LINES_MAX)))) }
        (form::buttons(cx, if cx.site.is_head_office { "orders-place" } else { "orders-draft-button" }, &cx.link("/stock/orders")))
    };
    let days = html! { (field(cx, "days", "suppliers-cover").integer().value(cover).hint(t!(cx, "orders-lead", days = details.lead_days))) };
    let body = html! {
        (cx.missing_notices(cx.site.today, cx.site.today)?)
        (orders::drafts_notice(cx, &supplier)?)
        section.card {
            .toolbar {
                (form::filters(cx, &["supplier", "all"], days))
                .tabs {
                    (cx.view_tab(("all", ""), "orders-suggested", None, !cx.has("all")))
                    (cx.view_tab(("all", "1"), "stock-all", Some(count), cx.has("all")))
                }
            }
            .pad { (form::post_here(cx, lines)) }
        }
    };
    cx.page(title, body)
}

pub(super) fn order(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let supplier = listed_name(&records, cx.param("supplier")).ok_or(OfficeError::NotFound)?;

    let mut lines = Vec::new();
    let mut questions = Vec::new();
    for (name, _) in cx.fields.iter().filter(|(_, text)| !text.trim().is_empty()) {
        let Some(item) = name
            .strip_suffix(" quantity")
            .and_then(|id| records.items.get(&id.into()))
        else {
            continue;
        };
        if let Some(quantity) = cx
            .read_quantity(name, item.sold_by)
            .filter(|it| it.milli() > 0)
        {
            let delivery = model::StockOperation::Receive { reference: None };
            questions.extend(admin::review_stock(
                item,
                &delivery,
                quantity.milli(),
                None,
                Default::default(),
            ));
            lines.push(StockTaskLine::new(item.id.clone(), quantity.milli(), None));
        }
    }
    if cx.has_errors() || cx.has(form::DECLINED) {
        return suggestion(cx);
    }
    if !questions.is_empty() && !cx.is_confirmed() {
        return Err(OfficeError::Question(questions));
    }

    match cx.attempt("", cx.start_order(&supplier, lines))? {
        Some(id) => cx.redirect(&orders::url(cx, &id)),
        None => suggestion(cx),
    }
}
