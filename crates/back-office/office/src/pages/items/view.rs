//! One item: its figures, scheduled changes, variants and history.

use catalog::{Item, ItemCode, Record, RecordId};
use itertools::Itertools;
use maud::{Html, html};
use reports::{ReportFilter, TrailCriteria};

use super::price::{self, UnitMargin};
use super::{list, photos, picture, requested, view_url};
use crate::pages::promotions::RunningOffers;
use crate::pages::staff::trail_table;
use crate::widgets::{self, Tint, list_row, mark};
use crate::{Cx, Icon, OfficeResult, PageResult, Permit, SiteRecords, form, t};

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let item = requested(cx, "id")?;
    let id = ("id", &*item.id.0);
    let may_edit = cx.may(Permit::Catalog);

    let actions = html! {
        @if may_edit {
            @let (restore, label) = if item.archived { ("yes", "items-restore") } else { ("", "items-archive") };
            (form::post(&cx.url("/items/archive", &[id, ("restore", restore)]), html! {
                button.btn { (widgets::icon(Icon::Archive)) (t!(cx, label)) }
            }))
            (cx.button(&cx.url("/items/edit", &[id]), Icon::Pencil, "items-edit"))
        }
    };

    let body = html! {
        @if item.archived { (cx.notice(Tint::Warn, t!(cx, "items-archived-note", name = item.description))) }
        .two {
            .stack {
                (overview(cx, &records, &item)?)
                (crate::pages::stock::labels::item_actions(cx, &item)?)
                (stock_by_store(cx, &item)?)
                @if may_edit {
                    @let form = price::price_form(cx, &item, &view_url(cx, &item));
                    (cx.card("items-change-price", html! { .pad { (form) } }))
                }
            }
            .stack { (details(cx, &records, &item)) (super::product::variants_card(cx, &records, &item)?) }
        }
        @if cx.may(Permit::Costs) {
            @let criteria = TrailCriteria { subject: Some(format!("item {}", item.id)), ..TrailCriteria::default() };
            (cx.card("items-history", trail_table(cx, &ReportFilter::all_time(&cx.site.scope), &criteria)?))
        }
    };
    cx.page_with_actions(&item.description, actions, body)
}

fn overview(cx: &Cx, records: &SiteRecords, item: &Item) -> OfficeResult<Html> {
    let stock = cx.stock_of(item)?;
    let sales = list::recent_sales(cx, std::slice::from_ref(&item.id))?;

    let link = |path, permit| {
        if cx.may(permit) {
            cx.link_with(path, "item", &item.id.0)
        } else {
            String::new()
        }
    };
    let on_hand = cx.level_of(item, stock.milli);

    Ok(html! {
        .card {
            .pad.item-hero {
                (picture(cx, item))
                div {
                    span.big { (cx.locale.format_price(item.exact_price())) } " " span.soft { (price::per_unit(item)) }
                @if let Some(offer) = RunningOffers::new(cx, records).label(cx, item) { p.money { (offer) } }
                    @if let Some(text) = list::cost_increase(cx, stock) { p.soft { (text) } }
                    @if cx.may(Permit::Catalog) { .row.wrap { (photos::buttons(cx, item)?) } }
                }
            }
            (scheduled(cx, records, item))
            .figures {
                (cx.figure("items-on-hand", on_hand, &link("/stock/movements", Permit::Stock)))
                (cx.figure("items-lasts", list::supply(cx, item, stock), ""))
                @if let Some(sales) = sales {
                    @let sold = cx.quantity_of(item, sales.get(&item.id).map_or(0, |days| list::sum(days)));
                    (cx.figure("items-sold", sold, &link("/receipts", Permit::Customers)))
                }
                @if cx.may(Permit::Costs) {
                    @let margin = UnitMargin::of(records, item, stock.cost);
                    (cx.figure("items-cost", stock.cost.map_or("–".to_owned(), |cost| price::cost_text(cx, cost)), ""))
                    (cx.figure("items-margin", margin.map_or("–".to_owned(), |it| it.text(cx)), ""))
                }
            }
        }
    })
}

fn stock_by_store(cx: &Cx, item: &Item) -> OfficeResult<Html> {
    let levels = cx.stock_by_store(&item.id)?;
    if levels.is_empty() {
        return Ok(Html::default());
    }

    let rows = html! {
        .list {
            @for level in levels {
                @let url = cx.url("/items/view", &[("id", &item.id.0), ("scope", &format!("store:{}", level.store))]);
                @let known = cx.when(cx.site.now.unix_ms.saturating_sub(level.age_s * 1000));
                (list_row(&url, html! {}, &level.name, &known, html! { b { (cx.quantity_of(item, level.milli)) } }))
            }
        }
    };
    Ok(cx.card("stock-by-store", rows))
}

fn scheduled(cx: &Cx, records: &SiteRecords, item: &Item) -> Html {
    let upcoming = price::upcoming(records, std::slice::from_ref(&item.id));
    html! {
        .list {
            @for future in &upcoming[&item.id] {
                @let cancel = html! {
                    @if cx.may(Permit::Catalog) && !future.change.id.is_empty() {
                        @let label = t!(cx, "items-cancel-change", count = future.change.records.len());
                        (cx.undo_button(&future.change.id, &label))
                    }
                };
                (list_row("", mark(Tint::Info, Icon::CalendarClock), &future.describe(cx, item), &future.change.author, cancel))
            }
        }
    }
}

fn details(cx: &Cx, records: &SiteRecords, item: &Item) -> Html {
    let in_store = item.can_be_labeled() && item.ean_codes().next().is_none();
    let in_store = in_store.then(|| format!("{:013}", item.id.in_store_code().0));
    let codes = item.codes.iter().map(ItemCode::to_printed).join(", ");
    let facts = [
        ("items-number", Some(item.id.number().to_owned())),
        ("items-codes", Some(codes)),
        ("labels-in-store-code", in_store),
        (
            "items-department",
            Some(super::categories::full_name(records, &item.category())),
        ),
        ("items-brand", item.brand.clone()),
        (
            "items-net-quantity",
            item.selling.net_quantity.map(|it| it.to_string()),
        ),
        ("items-tax", Some(super::tax_name(cx, records, item))),
        (
            "items-min-stock",
            item.selling
                .min_stock_milli
                .map(|milli| cx.quantity_of(item, milli)),
        ),
        ("items-age", item.age_min.map(|age| age.to_string())),
        ("items-deposit", item.deposit.map(|it| cx.money(it))),
        ("items-floor", item.selling.floor.map(|it| cx.money(it))),
    ];
    let facts = facts.map(|(label, value)| (t!(cx, label), value.unwrap_or_default()));
    cx.card("items-details", html! { .pad { (widgets::facts(&facts)) } })
}

pub(super) fn archive(cx: &Cx) -> PageResult {
    let item = requested(cx, "id")?;
    let archived = !cx.has("restore");
    let changed = Record::Item(Item {
        archived,
        ..Item::clone(&item)
    });
    let message = if archived {
        "items-archived-note"
    } else {
        "items-restored"
    };
    let message = t!(cx, message, name = item.description);
    cx.save_record(changed, &view_url(cx, &item), message, page)
}
