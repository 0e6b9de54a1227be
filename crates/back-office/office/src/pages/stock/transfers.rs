//! The open transfers between stores. Each step is entered on a worksheet.

use catalog::{ItemId, Permission};
use itertools::{Itertools, chain};
use ledger::WorksheetState;
use maud::{Html, html};
use model::{StockTransfer, StockTransferAction, StockTransferStage, WorksheetKind};
use reports::ReportScope;

use super::{item_name, may, read_ledger, section, sheets, start};
use crate::form::{self, field};
use crate::table::{DataCell, DataTable};
use crate::{Cx, OfficeError, PageReply, PageResult, SiteRecords, t};

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let list = cx.stock_transfers()?;
    let open = chain(&list.incoming, &list.outgoing)
        .sorted_by_key(|it| &it.number)
        .dedup();

    let mut table = DataTable::new(cx, "transfers", "stock-transfers")
        .paged()
        .when_empty("stock-no-transfers")
        .column("stock-reference")
        .optional_column("stock-store")
        .column("stock-status");
    for transfer in cx.current_page(open) {
        table.row(cells(cx, &records, transfer));
    }

    let stores = list
        .stores
        .iter()
        .map(|it| (it.store.to_string(), it.name.clone()))
        .collect_vec();
    let directions = cx.options(&[
        ("ship", "stock-send-items"),
        ("request", "stock-request-items"),
    ]);
    let fields = html! {
        (field(cx, "direction", "stock-cause").choice(directions).value("ship"))
        (field(cx, "store", "stock-store").select(stores))
        (form::buttons(cx, "stock-start", ""))
    };

    let body = html! {
        (start::open_sheets(cx, &records)?)
        section.card { (table) }
        @if may(cx, &records, Permission::TransferStock) {
            (cx.card("stock-new-transfer", html! {
                .pad { @if list.stores.is_empty() { p { (t!(cx, "stock-no-stores")) } } @else { (form::post("/stock/transfers", fields)) } }
            }))
        }
    };
    section(cx, &records, body)
}

fn cells(cx: &Cx, records: &SiteRecords, transfer: &StockTransfer) -> Vec<DataCell> {
    let is_shipped = transfer.stage() == StockTransferStage::Shipped;
    let is_sender = cx.site.scope == ReportScope::Store(transfer.from.store);
    let link = |path| cx.link_with(path, "number", &transfer.number);
    let action = match (is_sender, is_shipped) {
        _ if !may(cx, records, Permission::TransferStock) => Html::default(),
        (true, false) => cx.action_button(&link("/stock/transfers"), "stock-send-items"),
        (false, true) => cx.action_button(&link("/stock/transfers"), "stock-receive"),
        (true, true) => cx.small_button(&link("/stock/delivery-note"), "stock-delivery-note"),
        (false, false) => Html::default(),
    };

    let route = format!("{} – {}", transfer.from.name, transfer.to.name);
    let lines = html! {
        details {
            summary { (transfer.number) }
            @for line in transfer.lines() { small { (cx.quantity(line.quantity)) " × " (item_name(records, &line.item)) } }
        }
        small.narrow-only { (route) }
    };

    let status = if is_shipped {
        t!(cx, "stock-in-transit")
    } else {
        t!(cx, "stock-requested")
    };

    vec![
        DataCell::new(lines, &transfer.number),
        DataCell::text(route),
        DataCell::new(html! { .row.wrap.between { (status) (action) } }, &status),
    ]
}

pub(super) fn start(cx: &Cx) -> PageResult {
    let list = cx.stock_transfers()?;
    let number = cx.param("number").to_owned();
    let store = cx.param("store").to_owned();
    let (action, partner) = if let Some(asked) = list.outgoing.iter().find(|it| it.number == number)
    {
        (StockTransferAction::Fulfill { number }, &asked.to)
    } else if let Some(sent) = list.incoming.iter().find(|it| it.number == number) {
        (StockTransferAction::Receive { number }, &sent.from)
    } else {
        let partner = list.stores.iter().find(|it| it.store.to_string() == store);
        let action = match cx.param("direction") {
            "request" => StockTransferAction::Request { from: store },
            _ => StockTransferAction::Ship { to: store },
        };
        (action, partner.ok_or(OfficeError::NotFound)?)
    };
    let kind = WorksheetKind::Transfer(action);
    let mut started = start::all_sheets(cx, &*cx.records()?)?.into_iter();
    match started.find(|it| it.kind == kind && it.state == WorksheetState::Open) {
        Some(sheet) => cx.redirect(&sheets::url(cx, &sheet.id)),
        None => start::start(cx, kind, partner.name.clone(), page),
    }
}

pub(super) fn delivery_note(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    if !may(cx, &records, Permission::TransferStock) {
        return Err(OfficeError::Forbidden);
    }
    let transfer = read_ledger(cx, |store| store.stock_transfer(cx.param("number")))?;
    let transfer = transfer
        .filter(|it| !it.shipped_lines().is_empty())
        .ok_or(OfficeError::NotFound)?;
    let describe = |id: &ItemId| item_name(&records, id).to_owned();
    let document = devices::delivery_note_document(&transfer, &describe, cx.locale);
    let name = format!("{}.pdf", transfer.number);
    Ok(PageReply::download(
        &name,
        "application/pdf",
        devices::pdf::render(&document, &name),
    ))
}
