//! Scan an item, then change its price, count it, receive it or write it off.
//!
//! The camera, a Bluetooth scanner and the keyboard all fill in the same field. See `assets/scan.js`.

use std::sync::Arc;

use catalog::{Item, Permission, RecordId};
use maud::{Html, html};
use model::{StockOperation, StockTask};

use super::items;
use super::stock::{self, entry};
use crate::form::{self, field};
use crate::widgets::{self, Tint, icon};
use crate::{
    Cx, Icon, OfficeError, OfficeResult, PageResult, PageRoute, Permit, SiteRecords, assets, t,
};

const MATCHES_MAX: usize = 12;
const NOTE_CHARS_MAX: usize = 80;

/// Each stock action's value of the parameter `do`, its message and its permission.
const ACTIONS: [(&str, &str, Permission); 3] = [
    ("count", "stock-count", Permission::CountStock),
    ("receive", "stock-receive", Permission::ReceiveStock),
    ("write-off", "stock-write-off", Permission::AdjustStock),
];

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![
        PageRoute::get("/scan", Permit::View, page),
        PageRoute::post("/scan", Permit::Stock, move_stock),
    ]
}

/// The item that the parameter `code` identifies.
pub(crate) struct FoundCode {
    pub item: Arc<Item>,
    pub lot: Option<String>,
}

pub(crate) fn find(cx: &Cx, records: &SiteRecords) -> Option<FoundCode> {
    let (item, scanned) = items::look_up(cx, records, cx.param("code"))?;
    let lot = scanned.and_then(|scanned| scanned.marks.lot);
    Some(FoundCode { item, lot })
}

/// Renders the field for a code and the camera. The form keeps the parameter named `keep`. If the page
/// `is_waiting` for a scan, the field has the focus and a camera that was in use starts again.
pub(crate) fn scanner(cx: &Cx, keep: &str, is_waiting: bool) -> Html {
    scanner_form(cx, form::kept(cx, &[keep]), "get", is_waiting)
}

/// Like [`scanner`], for a page on which each scan changes something.
pub(crate) fn posting_scanner(cx: &Cx) -> Html {
    scanner_form(cx, form::nonce(), "post", true)
}

fn scanner_form(cx: &Cx, hidden: Html, method: &str, is_waiting: bool) -> Html {
    let label = t!(cx, "scan-code");
    html! {
        form.scanner role="search" method=(method) action=(cx.path) data-resume[is_waiting && !cx.has("code")] {
            (hidden)
            .row {
                .search {
                    (icon(Icon::ScanBarcode))
                    input type="search" name="code" value=[is_waiting.then(|| shown_code(cx))] placeholder=(label) aria-label=(label)
                        autocomplete="off" autocapitalize="off" autofocus[is_waiting];
                }
                button.btn aria-label=(t!(cx, "scan-find")) { (icon(Icon::Search)) }
                button.btn.go[is_waiting] type="button" data-camera aria-pressed="false" aria-label=(t!(cx, "scan-camera")) { (icon(Icon::Camera)) }
            }
            .viewfinder hidden { video muted playsinline aria-hidden="true" {} }
            div role="alert" hidden { (cx.notice(Tint::Warn, "scan-no-camera")) }
        }
        script defer src=(assets::url("scan.js")) {}
    }
}

fn shown_code(cx: &Cx) -> &str {
    Some(cx.param("code"))
        .filter(|code| !catalog::code_contains_card_data(code))
        .unwrap_or_default()
}

/// Lists the items whose names match the parameter `code`, or offers to create one.
pub(crate) fn matches(cx: &Cx, records: &SiteRecords) -> Html {
    let code = shown_code(cx);
    if code.is_empty() {
        return Html::default();
    }

    let found = items::search(cx, records, code, MATCHES_MAX);
    let is_barcode = code.bytes().all(|byte| byte.is_ascii_digit());
    let barcode = if is_barcode { code } else { "" };
    let new = cx.url("/items/new", &[("code", barcode), ("back", &cx.own_url())]);

    html! {
        @if found.is_empty() || is_barcode {
            .card.pad.row.wrap.between {
                p { (t!(cx, "scan-unknown", code = code)) }
                @if cx.may(Permit::Catalog) { (cx.button(&new, Icon::Plus, "scan-new-item")) }
            }
        }
        @if !found.is_empty() {
            .card.list {
                @for item in &found {
                    (widgets::list_row(&cx.here(&[("code", &item.id.exact_code())]), items::picture(cx, item), &item.description, item.id.number(), html! { (cx.number(item.price)) }))
                }
            }
        }
    }
}

pub(crate) fn heading(cx: &Cx, records: &SiteRecords, item: &Item) -> Html {
    html! { .scanned { (items::item_cell(cx, records, item)) } }
}

fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let found = find(cx, &records);

    let allowed = ACTIONS.iter().filter(|it| stock::may(cx, &records, it.2));
    let mut tabs = vec![("", "scan-price")];
    tabs.extend(allowed.map(|it| (it.0, it.1)));
    let action = tabs
        .iter()
        .find(|it| it.0 == cx.param("do"))
        .map_or("", |it| it.0);

    let body = html! {
        .stack.scan-page {
            (scanner(cx, "do", found.is_none()))
            @if tabs.len() > 1 {
                .tabs { @for (key, label) in tabs { (cx.view_tab(("do", key), label, None, key == action)) } }
            }
            @if let Some(found) = &found {
                section.card {
                    .pad.stack { (heading(cx, &records, &found.item)) (stock::labels::item_actions(cx, &found.item)?) }
                    (figures(cx, &found.item)?)
                }
                @if !action.is_empty() {
                    .card.pad { (stock_form(cx, found, action)?) }
                } @else if cx.may(Permit::Catalog) {
                    .card.pad { (items::price_form(cx, &found.item, &cx.own_url())) }
                }
                @if cx.site.is_head_office { (cx.notice(Tint::Info, "stock-in-store")) }
            } @else if cx.has("code") {
                (matches(cx, &records))
            } @else {
                .card.empty.stack.scan-idle {
                    (icon(Icon::ScanBarcode)) p { (t!(cx, "scan-hint")) }
                    button.btn type="button" data-camera { (icon(Icon::Camera)) (t!(cx, "scan-camera")) }
                }
            }
        }
    };
    cx.page("nav-scan", body)
}

fn figures(cx: &Cx, item: &Item) -> OfficeResult<Html> {
    let stock = cx.stock_of(item)?;
    let on_hand = cx.level_of(item, stock.milli);
    let movements = cx
        .may(Permit::Reports)
        .then(|| cx.link_with("/stock/movements", "item", &item.id.0));
    let cost = stock
        .cost
        .map(|cost| cx.money(stock::amount(cx, cost.value_minor(1000))));
    Ok(html! {
        .figures {
            (cx.figure("scan-price", cx.money(item.price), ""))
            @if cx.may(Permit::Costs) { (cx.figure("stock-unit-cost", cost.as_deref().unwrap_or("–"), "")) }
            (cx.figure("stock-on-hand", on_hand, &movements.unwrap_or_default()))
        }
    })
}

fn stock_form(cx: &Cx, found: &FoundCode, action: &str) -> OfficeResult<Html> {
    let (label, button) = match action {
        "count" => ("stock-counted", "stock-post-count"),
        "receive" => ("stock-quantity", "stock-post-delivery"),
        _ => ("stock-quantity", "scan-take-out"),
    };
    let reasons = cx.options(&entry::REASONS);
    let fields = html! {
        (entry::fields(cx, found, label, action == "receive")?)
        @if action == "write-off" {
            .pair {
                (field(cx, "reason", "scan-reason").select(reasons))
                (field(cx, "note", "scan-note"))
            }
        }
        (form::buttons(cx, button, ""))
    };
    Ok(form::post_here(cx, fields))
}

fn move_stock(cx: &Cx) -> PageResult {
    let item = find(cx, &*cx.records()?).ok_or(OfficeError::NotFound)?.item;
    let needs_note = cx.has("note") || cx.param("reason") == "other";
    let note = if needs_note {
        cx.read_text("note", NOTE_CHARS_MAX)
    } else {
        None
    };
    let Some(mut line) = entry::read(cx, &item, false) else {
        return page(cx);
    };

    let described = entry::describe(cx, &item, &line);
    let (operation, message) = match cx.param("do") {
        "count" => (StockOperation::Count, "scan-counted"),
        "receive" => (StockOperation::Receive { reference: None }, "scan-received"),
        "write-off" => {
            line.milli = -line.milli;
            let note = note.map(|note| format!(": {note}")).unwrap_or_default();
            let reason = format!("{}{note}", cx.param("reason"));
            (StockOperation::Adjust { reason }, "scan-written-off")
        }
        _ => return Err(OfficeError::NotFound),
    };
    let is_free = cx
        .stock_of(&item)?
        .cost
        .is_some_and(|cost| cost.scaled == 0);
    if is_free && cx.param("do") == "receive" && line.cost.is_none() && !cx.is_confirmed() {
        let note = i18n::admin::LastCostIsZero {
            count: 1,
            name: &item.description,
        }
        .note();
        return Err(OfficeError::Question(vec![admin::Question(note)]));
    }
    entry::review(cx, &item, &operation, &line)?;

    match cx.attempt(
        entry::refused_field(cx),
        cx.perform(StockTask::Move(operation, line)),
    )? {
        Some(done) => stock::confirm(
            cx,
            &cx.here(&[("code", "")]),
            t!(cx, message, line = described),
            &done,
        ),
        None => page(cx),
    }
}
