//! Starts deliveries and counts, and lists their worksheets.

use std::cmp::Reverse;

use catalog::Permission;
use itertools::Itertools;
use ledger::{Worksheet, WorksheetState};
use maud::{Html, html};
use model::{StockTask, WorksheetKind};

use super::{employee_name, may, read_ledger, sheets};
use crate::form::{self, field};
use crate::server::Page;
use crate::table::{DataCell, DataTable};
use crate::widgets::{self, Tint};
use crate::{Cx, Icon, OfficeError, OfficeResult, PageResult, SiteRecords, t};

const NAME_CHARS_MAX: usize = 60;
const OPEN_SHEETS_SHOWN: usize = 20;

/// Returns the worksheets that the viewer may work on, newest first.
pub(super) fn all_sheets(cx: &Cx, records: &SiteRecords) -> OfficeResult<Vec<Worksheet>> {
    if cx.site.is_head_office {
        return Ok(Vec::new());
    }
    let mut sheets = read_ledger(cx, |store| store.worksheets())?;
    sheets.retain(|sheet| sheets::may_open(cx, records, sheet));
    sheets.sort_by_key(|sheet| Reverse(sheet.at.unix_ms));
    Ok(sheets)
}

/// Lists the unfinished worksheets, so that others can join them.
pub(super) fn open_sheets(cx: &Cx, records: &SiteRecords) -> OfficeResult<Html> {
    let mut open = all_sheets(cx, records)?;
    open.retain(|sheet| sheet.state == WorksheetState::Open);
    let rows = html! {
        .list {
            @for sheet in open.iter().take(OPEN_SHEETS_SHOWN) {
                @let symbol = if sheet.kind.is_count() { Icon::ClipboardList } else { Icon::Truck };
                @let note = format!("{} · {}", employee_name(records, &sheet.by), cx.when(sheet.at.unix_ms));
                (widgets::icon_row(&sheets::url(cx, &sheet.id), Tint::Info, symbol, &sheets::title(cx, records, sheet), &note))
            }
        }
    };
    Ok(html! { @if !open.is_empty() { (cx.card("stock-in-progress", rows)) } })
}

fn start_page(cx: &Cx, title: &'static str, permission: Permission, fields: Html) -> PageResult {
    if cx.site.is_head_office {
        return cx.page(title, cx.notice(Tint::Info, "stock-in-store"));
    }
    let records = cx.records()?;
    if !may(cx, &records, permission) {
        return Err(OfficeError::Forbidden);
    }

    let mut past = all_sheets(cx, &records)?;
    past.retain(|sheet| {
        sheet.kind.permission() == permission
            && sheet.kind != WorksheetKind::Order
            && sheet.state == WorksheetState::Posted
    });

    let mut table = DataTable::new(cx, "finished", "stock-finished")
        .paged()
        .column("stock-reference")
        .optional_column("stock-by")
        .column("stock-time");
    for sheet in cx.current_page(&past) {
        table.row([
            DataCell::text(sheets::title(cx, &records, sheet)).link(&sheets::url(cx, &sheet.id)),
            DataCell::text(employee_name(&records, &sheet.by)),
            DataCell::time(cx, sheet.at.unix_ms),
        ]);
    }

    let purpose = if permission == Permission::CountStock {
        "count"
    } else {
        "delivery"
    };
    let fields = html! {
        (fields)
        .row.wrap {
            (form::buttons(cx, "stock-start", ""))
            @if cx.may(crate::Permit::Catalog) && permission != Permission::AdjustStock { (cx.button(&cx.link_with("/items/import", "purpose", purpose), Icon::Upload, "import-from-file")) }
        }
    };
    let body = html! {
        (open_sheets(cx, &records)?)
        .card.pad { (form::post(&cx.link(&cx.path), fields)) }
        @if !past.is_empty() { (cx.card("stock-finished", table)) }
    };
    cx.page(title, body)
}

pub(super) fn delivery_page(cx: &Cx) -> PageResult {
    let fields = html! {
        p { (t!(cx, "stock-receive-hint")) }
        p { a href=(cx.link("/stock/orders")) { (t!(cx, "orders-receive-hint")) } }
        (field(cx, "name", "stock-delivery-name").hint("stock-optional"))
    };
    start_page(cx, "stock-receive-title", Permission::ReceiveStock, fields)
}

pub(super) fn return_page(cx: &Cx) -> PageResult {
    // Neither is preselected, because the wrong one miscounts the stock.
    let goods = cx.options(&[
        ("stocked", "stock-return-stocked"),
        ("gone", "stock-return-gone"),
    ]);
    let fields = html! {
        p { (t!(cx, "stock-return-hint")) }
        (field(cx, "goods", "stock-return-goods").choice(goods).hint("stock-return-goods-hint"))
        (field(cx, "name", "stock-delivery-name").hint("stock-optional"))
    };
    start_page(cx, "stock-return", Permission::AdjustStock, fields)
}

pub(super) fn supplier_return(cx: &Cx) -> PageResult {
    let kind = cx.read("goods", "form-required", |goods| match goods {
        "stocked" => Some(WorksheetKind::SupplierReturn),
        "gone" => Some(WorksheetKind::SupplierCredit),
        _ => None,
    });
    match kind {
        Some(kind) => start(cx, kind, read_name(cx), return_page),
        None => return_page(cx),
    }
}

pub(super) fn count_page(cx: &Cx) -> PageResult {
    let mut choices = cx.options(&[
        ("shelf", "stock-count-shelf"),
        ("all:", "stock-all-departments"),
    ]);
    let records = cx.records()?;
    for department in records
        .departments
        .values()
        .filter(|it| !it.is_removed())
        .sorted_by_key(|it| &it.name)
    {
        choices.push((format!("all:{}", department.id), department.name.clone()));
    }

    let fields = html! {
        p { (t!(cx, "stock-count-hint")) }
        (field(cx, "covers", "stock-count-covers").select(choices))
        (field(cx, "name", "stock-count-name").hint("stock-count-name-hint"))
    };
    start_page(cx, "stock-count-title", Permission::CountStock, fields)
}

pub(super) fn delivery(cx: &Cx) -> PageResult {
    start(cx, WorksheetKind::Delivery, read_name(cx), delivery_page)
}

pub(super) fn count(cx: &Cx) -> PageResult {
    let kind = match cx.param("covers").strip_prefix("all:") {
        None => WorksheetKind::ShelfCount,
        Some("") => WorksheetKind::FullCount(None),
        Some(id) if cx.records()?.departments.contains_key(&id.into()) => {
            WorksheetKind::FullCount(Some(id.into()))
        }
        Some(_) => return Err(OfficeError::NotFound),
    };
    start(cx, kind, read_name(cx), count_page)
}

fn read_name(cx: &Cx) -> String {
    cx.read_optional_text("name", NAME_CHARS_MAX)
        .unwrap_or_default()
}

/// Starts a worksheet and opens it, or shows `page` again with the errors.
pub(super) fn start(cx: &Cx, kind: WorksheetKind, name: String, page: Page) -> PageResult {
    if cx.has_errors() {
        return page(cx);
    }
    let done = cx.attempt("name", cx.perform(StockTask::Start { kind, name }))?;
    match done.and_then(|done| done.sheet) {
        Some(id) => cx.redirect(&sheets::url(cx, &id)),
        None => page(cx),
    }
}
