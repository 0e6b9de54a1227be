//! Purchase orders: their list, one order with what has arrived for it, and suppliers' invoices.

use std::collections::BTreeSet;

use catalog::{Permission, RecordId};
use itertools::Itertools;
use ledger::{InvoiceCheck, Worksheet, WorksheetLine, WorksheetState};
use maud::{Html, html};
use model::{
    OrderStage, PurchaseOrder, PurchaseOrderLine, StockTask, StockTaskLine, SupplierInvoice,
    WorksheetKind,
};
use money::Quantity;

use super::{amount, amount_cell, confirm, cost_text, may, read_ledger, section, sheets};
use crate::form::{self, field};
use crate::table::{DataCell, DataTable};
use crate::widgets::{self, Tint};
use crate::{
    Access, Cx, Icon, OfficeError, OfficeResult, PageReply, PageResult, Permit, SiteRecords, t,
};

/// The number of orders that the list can show.
const ORDERS_MAX: usize = 2000;
/// The number of invoices that are searched for differences.
const INVOICES_CHECKED: usize = 60;
const INVOICE_CHARS_MAX: usize = 40;

pub(super) fn url(cx: &Cx, id: &str) -> String {
    cx.link_to("/stock/order", id)
}

fn status(cx: &Cx, order: &PurchaseOrder) -> (Tint, String) {
    let has_arrivals = order.lines.iter().any(|line| line.received_milli > 0);
    let (tint, label) = match order.stage {
        OrderStage::Draft => (Tint::Plain, "orders-draft"),
        _ if order.is_complete() => (Tint::Good, "orders-received"),
        OrderStage::Placed if has_arrivals => (Tint::Warn, "orders-partial"),
        OrderStage::Placed => (Tint::Info, "orders-placed"),
        OrderStage::Closed if has_arrivals => (Tint::Plain, "orders-closed"),
        OrderStage::Closed => (Tint::Plain, "orders-canceled"),
    };
    (tint, t!(cx, label))
}

pub(super) fn list(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    if !cx.is_one_store() {
        return section(cx, &records, cx.notice(Tint::Info, "orders-choose-store"));
    }

    let mut table = DataTable::new(cx, "orders", "orders-title")
        .paged()
        .when_empty("orders-empty")
        .column("suppliers-supplier")
        .optional_column("stock-day")
        .column("stock-status");
    if cx.may(Permit::Costs) {
        table = table.optional_numeric("reports-total");
    }

    let (offset, limit) = cx.paging();
    for order in cx.purchase_orders(offset.min(ORDERS_MAX), limit.min(ORDERS_MAX))? {
        let (tint, status) = status(cx, &order);
        let name = DataCell::text(format!("{} · {}", order.supplier, order.number));
        let mut cells = vec![
            name.link(&url(cx, &order.id)),
            DataCell::day(cx, cx.day_at(order.at_ms)),
            DataCell::tag(tint, &status),
        ];
        cells.extend(
            cx.may(Permit::Costs)
                .then(|| amount_cell(cx, Some(order.total_minor()))),
        );
        table.row(cells);
    }

    let body = html! {
        (differing_invoices(cx, &records)?)
        section.card { (table) }
        @if cx.may(Access::ORDERING) { .row { (cx.page_button("/stock/suppliers", Icon::Plus, "orders-start")) } }
    };
    section(cx, &records, body)
}

/// Points out the drafts for a supplier, because a suggestion does not count them.
pub(super) fn drafts_notice(cx: &Cx, supplier: &str) -> OfficeResult<Html> {
    if cx.site.is_head_office {
        return Ok(html! {});
    }
    let mut drafts = read_ledger(cx, |store| store.worksheets())?;
    drafts.retain(|it| it.order_stage() == Some(OrderStage::Draft) && it.supplier == supplier);
    Ok(html! {
        @for draft in &drafts {
            .row.wrap { (cx.notice(Tint::Info, t!(cx, "orders-has-draft", number = draft.name))) (cx.small_button(&url(cx, &draft.id), "orders-open")) }
        }
    })
}

fn differing_invoices(cx: &Cx, records: &SiteRecords) -> OfficeResult<Html> {
    if cx.site.is_head_office || !cx.may(Permit::Costs) {
        return Ok(html! {});
    }
    let mut checks = read_ledger(cx, |store| store.latest_invoice_checks(INVOICES_CHECKED))?;
    checks.retain(|check| check.difference_minor() != 0);

    let rows = checks.iter().filter_map(|check| {
        let sheet = check.sheets.first()?;
        let (tint, text) = verdict(cx, check);
        Some(widgets::icon_row(
            &sheets::url(cx, &sheet.id),
            tint,
            Icon::FileText,
            &sheets::title(cx, records, sheet),
            &text,
        ))
    });
    Ok(html! { @if !checks.is_empty() { (cx.card("invoices-differing", widgets::list(rows))) } })
}

fn requested(cx: &Cx) -> OfficeResult<PurchaseOrder> {
    cx.purchase_order(cx.param("id"))?
        .ok_or(OfficeError::NotFound)
}

fn line_name(cx: &Cx, records: &SiteRecords, line: &PurchaseOrderLine) -> DataCell {
    match records.items.get(&line.item) {
        Some(item) => DataCell::text(&item.description)
            .note(line.supplier_code.as_deref().unwrap_or_default()),
        None if line.description.is_empty() => {
            DataCell::text(line.item.number()).note(&t!(cx, "orders-unknown-item"))
        }
        None => DataCell::text(&line.description),
    }
}

fn lines_table<'a>(cx: &'a Cx, records: &SiteRecords, order: &PurchaseOrder) -> DataTable<'a> {
    let mut table = DataTable::new(cx, "order", "orders-order")
        .paged()
        .column("stock-item")
        .numeric("orders-ordered")
        .numeric("orders-received")
        .optional_numeric("orders-outstanding");
    if cx.may(Permit::Costs) {
        table = table
            .optional_numeric("stock-unit-cost")
            .optional_numeric("stock-value");
    }

    for line in cx.current_page(&order.lines) {
        let quantity = |milli| Quantity::from_milli(milli, line.unit);
        let mut received = DataCell::quantity(cx, quantity(line.received_milli));
        if line.substituted_milli > 0 {
            received = received.note(&t!(
                cx,
                "orders-substituted",
                quantity = cx.quantity(quantity(line.substituted_milli))
            ));
        }

        let mut cells = vec![
            line_name(cx, records, line),
            DataCell::quantity(cx, quantity(line.ordered_milli)),
            received,
            DataCell::quantity(cx, quantity(line.outstanding_milli())),
        ];
        if cx.may(Permit::Costs) {
            let each = line
                .cost
                .map(|cost| DataCell::new(html! { (cost_text(cx, cost)) }, cost));
            cells.extend([
                each.unwrap_or_default(),
                amount_cell(cx, line.amount().map(|it| it.minor())),
            ]);
        }
        table.row(cells);
    }
    table
}

fn stage_button(cx: &Cx, order: &PurchaseOrder, stage: &str, label: &'static str) -> Html {
    let url = cx.url("/stock/order/stage", &[("id", &order.id), ("stage", stage)]);
    form::post(&url, html! { button.btn { (t!(cx, label)) } })
}

fn actions(cx: &Cx, records: &SiteRecords, order: &PurchaseOrder) -> Html {
    let link = |path| cx.link_to(path, &order.id);
    let is_placed = order.stage == OrderStage::Placed;
    let may_change = cx.may(Access::ORDERING) && !cx.site.is_head_office;
    let has_arrivals = order.lines.iter().any(|line| line.received_milli > 0);
    html! {
        .row.wrap {
            @if is_placed && may(cx, records, Permission::ReceiveStock) {
                (form::post(&link("/stock/order/receive"), html! { button.btn.go { (t!(cx, "orders-receive")) } }))
            }
            @if is_placed && may_change {
                (form::post(&link("/stock/order/email"), html! { button.btn { (t!(cx, "orders-email")) } }))
            }
            @if cx.may(Permit::Costs) {
                (cx.button(&link("/stock/order/pdf"), Icon::Download, "PDF".to_owned()))
                (cx.button(&link("/stock/order/csv"), Icon::Download, "CSV".to_owned()))
            }
            @if may_change {
                @match (is_placed, has_arrivals) {
                    (true, true) => (stage_button(cx, order, "closed", "orders-close")),
                    (true, false) => {
                        (stage_button(cx, order, "draft", "orders-edit"))
                        (stage_button(cx, order, "closed", "orders-cancel"))
                    }
                    (false, _) => (stage_button(cx, order, "placed", "orders-reopen")),
                }
            }
        }
    }
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let order = requested(cx)?;
    let mut all = Vec::new();
    if !cx.site.is_head_office {
        if order.stage == OrderStage::Draft {
            return cx.redirect(&sheets::url(cx, &order.id));
        }
        all = read_ledger(cx, |store| store.worksheets())?;
    }

    let sent = all
        .iter()
        .find(|it| it.id == order.id)
        .and_then(|it| it.sent);
    all.retain(|it| it.order.as_ref() == Some(&order.id) && it.state != WorksheetState::Discarded);
    all.sort_by_key(|it| it.at.unix_ms);
    let deliveries = all.iter().map(|it| {
        let state = if it.state == WorksheetState::Open {
            "stock-in-progress"
        } else {
            "orders-received"
        };
        let when = cx.when(it.moved.unwrap_or(it.at).unix_ms);
        widgets::icon_row(
            &sheets::url(cx, &it.id),
            Tint::Info,
            Icon::Truck,
            &when,
            &t!(cx, state),
        )
    });

    let (tint, status) = status(cx, &order);
    let total =
        html! { @if cx.may(Permit::Costs) { b { (cx.money(amount(cx, order.total_minor()))) } } };
    let body = html! {
        .card.pad.stack {
            .row.wrap {
                (widgets::tag(tint, &status)) (cx.date(cx.day_at(order.at_ms)))
                @if let Some(at) = sent { " · " (t!(cx, "orders-emailed", time = cx.when(at.unix_ms))) }
            }
            (actions(cx, &records, &order))
        }
        @if !all.is_empty() { (cx.card("orders-deliveries", widgets::list(deliveries))) }
        (cx.card_with_aside(t!(cx, "stock-lines", count = order.lines.len()), total, lines_table(cx, &records, &order)))
    };
    cx.page(format!("{} · {}", order.supplier, order.number), body)
}

pub(super) fn download(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let mut order = requested(cx)?;
    // The store may not have described an order from head office yet.
    for line in order
        .lines
        .iter_mut()
        .filter(|line| line.description.is_empty())
    {
        match records.items.get(&line.item) {
            Some(item) => line.describe(item, &order.supplier),
            None => line.description = line.item.number().to_owned(),
        }
    }

    if cx.path.ends_with("csv") {
        return Ok(PageReply::csv(
            &format!("{}.csv", order.number),
            devices::purchase_order_csv(&order),
        ));
    }
    let pdf = devices::purchase_order_pdf(&order, cx.day_at(order.at_ms), &cx.site.settings);
    Ok(PageReply::download(
        &format!("{}.pdf", order.number),
        "application/pdf",
        pdf,
    ))
}

pub(super) fn set_stage(cx: &Cx) -> PageResult {
    let (stage, message) = match cx.param("stage") {
        "draft" => (OrderStage::Draft, "orders-now-draft"),
        "placed" => (OrderStage::Placed, "orders-now-placed"),
        "closed" => (OrderStage::Closed, "orders-now-closed"),
        _ => return Err(OfficeError::NotFound),
    };
    let sheet = cx.param("id").to_owned();
    let done = cx.perform(StockTask::SetOrderStage { sheet, stage })?;
    let next = if stage == OrderStage::Draft {
        sheets::url(cx, cx.param("id"))
    } else {
        url(cx, cx.param("id"))
    };
    confirm(cx, &next, message, &done)
}

pub(super) fn email(cx: &Cx) -> PageResult {
    let order = requested(cx)?;
    cx.perform(StockTask::EmailOrder(order.id.clone()))?;
    let to = cx.records()?.settings.supplier(&order.supplier).email;
    cx.done(
        &url(cx, &order.id),
        t!(cx, "orders-email-queued", address = to),
    )
}

pub(super) fn receive(cx: &Cx) -> PageResult {
    let done = cx.perform(StockTask::Receive {
        order: cx.param("id").to_owned(),
    })?;
    let sheet = done.sheet.ok_or(OfficeError::NotFound)?;
    cx.redirect(&sheets::url(cx, &sheet))
}

/// Returns the order that a delivery is for.
pub(super) fn order_of(cx: &Cx, delivery: &Worksheet) -> OfficeResult<Option<PurchaseOrder>> {
    delivery
        .order
        .as_deref()
        .map_or(Ok(None), |id| cx.purchase_order(id))
}

/// Returns the quantity on a worksheet that counts toward an ordered item, in thousandths.
fn entered_milli(ordered: &PurchaseOrderLine, lines: &[WorksheetLine]) -> i64 {
    let own = lines
        .iter()
        .filter(|it| *it.substitutes.as_ref().unwrap_or(&it.item) == ordered.item);
    super::sum(own.map(|it| it.count.milli))
}

/// Compares a delivery that is being entered with what its order is still waiting for.
pub(super) fn comparison(
    cx: &Cx,
    records: &SiteRecords,
    order: &PurchaseOrder,
    sheet: &Worksheet,
    lines: &[WorksheetLine],
) -> Html {
    let mut table = DataTable::new(cx, "outstanding", "orders-differences")
        .when_empty("orders-as-ordered")
        .column("stock-item")
        .numeric("orders-outstanding")
        .numeric("orders-entered");
    let extras = WorksheetLine::totals(lines.to_vec()).into_iter();
    let extras = extras.filter(|it| it.substitutes.is_none() && order.line(&it.item).is_none());
    let extras = extras.map(|it| it.item).dedup().filter_map(|id| {
        let mut line = PurchaseOrderLine::new(id);
        line.describe(records.items.get(&line.item)?, &order.supplier);
        Some(line)
    });

    for line in &Vec::from_iter(order.lines.iter().cloned().chain(extras)) {
        let entered = entered_milli(line, lines);
        if entered != line.outstanding_milli() {
            let quantity = |milli| DataCell::quantity(cx, Quantity::from_milli(milli, line.unit));
            let name = line_name(cx, records, line)
                .link(&cx.here(&[("code", &line.item.exact_code()), ("edit", "1")]));
            table.row([name, quantity(line.outstanding_milli()), quantity(entered)]);
        }
    }

    let fill = cx.action_button(&cx.link_to("/stock/order/fill", &sheet.id), "orders-fill");
    cx.card_with_aside(
        "orders-differences",
        html! { @if lines.is_empty() { (fill) } },
        table,
    )
}

/// Enters everything that is outstanding on an empty delivery.
pub(super) fn fill(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let (sheet, _) = sheets::load(cx, &records)?;
    let order = order_of(cx, &sheet)?.ok_or(OfficeError::NotFound)?;

    // An item with lots has to be scanned, and so stays among the differences.
    let is_plain = |line: &&PurchaseOrderLine| {
        records
            .items
            .get(&line.item)
            .is_some_and(|it| !it.selling.by_lot)
    };
    let due = order
        .lines
        .iter()
        .filter(|line| line.outstanding_milli() > 0)
        .filter(is_plain);
    let lines = due
        .map(|line| StockTaskLine::new(line.item.clone(), line.outstanding_milli(), None))
        .collect();
    cx.perform(StockTask::Set {
        sheet: sheet.id.clone(),
        lines,
    })?;
    cx.done(&sheets::url(cx, &sheet.id), "orders-filled")
}

/// Asks about goods beyond the order, and about costs above the agreed ones.
pub(super) fn review_delivery(
    records: &SiteRecords,
    order: &PurchaseOrder,
    lines: &[WorksheetLine],
) -> Vec<i18n::Note> {
    let mut beyond = BTreeSet::new();
    let mut dearer = BTreeSet::new();
    for line in lines {
        let name = super::item_name(records, &line.item).to_owned();
        let ordered = order.line(line.substitutes.as_ref().unwrap_or(&line.item));
        if ordered.is_none_or(|it| entered_milli(it, lines) > it.outstanding_milli()) {
            beyond.insert(name.clone());
        }
        if line
            .cost
            .zip(ordered.and_then(|it| it.cost))
            .is_some_and(|(billed, agreed)| billed.scaled > agreed.scaled)
        {
            dearer.insert(name);
        }
    }

    let beyond = beyond.first().map(|name| {
        i18n::admin::BeyondOrder {
            count: beyond.len(),
            name,
        }
        .note()
    });
    let dearer = dearer.first().map(|name| {
        i18n::admin::AboveOrderedCost {
            count: dearer.len(),
            name,
        }
        .note()
    });
    beyond.into_iter().chain(dearer).collect()
}

fn verdict(cx: &Cx, check: &InvoiceCheck) -> (Tint, String) {
    let number = &check.invoice.number;
    let goods = cx.money(amount(cx, check.goods_minor));
    let difference = cx.money(amount(cx, check.difference_minor().saturating_abs()));
    match check.difference_minor() {
        0 => (
            Tint::Good,
            t!(cx, "invoices-agrees", number = number, goods = goods),
        ),
        1.. => (
            Tint::Warn,
            t!(
                cx,
                "invoices-higher",
                number = number,
                goods = goods,
                difference = difference
            ),
        ),
        _ => (
            Tint::Warn,
            t!(
                cx,
                "invoices-lower",
                number = number,
                goods = goods,
                difference = difference
            ),
        ),
    }
}

/// Renders the form for the invoice of a posted delivery, or for the credit note of a return.
pub(super) fn invoice_form(cx: &Cx, sheet: &Worksheet) -> OfficeResult<Html> {
    let check = read_ledger(cx, |store| store.check_invoice(sheet, &store.worksheets()?))?;
    let invoice = check.as_ref().map(|it| &it.invoice);
    let money = |read: fn(&SupplierInvoice) -> money::Money| {
        invoice
            .map(|it| cx.locale.format_decimal(read(it)))
            .unwrap_or_default()
    };

    let fields = html! {
        @if let Some(check) = &check {
            @let (tint, text) = verdict(cx, check);
            (cx.notice(tint, text))
            @if check.sheets.len() > 1 { p.soft { (t!(cx, "invoices-shared", count = check.sheets.len())) } }
            @if check.uncosted_lines > 0 { (cx.notice(Tint::Warn, t!(cx, "invoices-uncosted", count = check.uncosted_lines))) }
        }
        (field(cx, "number", "invoices-number").value(invoice.map_or("", |it| &it.number)))
        .pair {
            (field(cx, "total", "reports-total").decimal().value(money(|it| it.total)))
            (field(cx, "charges", "invoices-charges").decimal().value(money(|it| it.charges)))
        }
        (form::buttons(cx, "invoices-compare", ""))
    };
    let title = if sheet.kind == WorksheetKind::Delivery {
        "invoices-invoice"
    } else {
        "invoices-credit-note"
    };
    Ok(cx.card(
        title,
        html! { .pad { (form::post(&cx.link_to("/stock/invoice", &sheet.id), fields)) } },
    ))
}

pub(super) fn save_invoice(cx: &Cx) -> PageResult {
    let mut invoice = None;
    if cx.has("number") || cx.has("total") {
        let number = cx.read_text("number", INVOICE_CHARS_MAX);
        let total = cx.read_money("total");
        let charges = cx
            .if_given("charges", Cx::read_money)
            .unwrap_or(cx.amount(0));
        invoice = number.zip(total).map(|(number, total)| SupplierInvoice {
            number,
            total,
            charges,
        });
    }

    let sheet = cx.param("id").to_owned();
    let next = sheets::url(cx, &sheet);
    if cx.has_errors()
        || cx
            .attempt(
                "number",
                cx.perform(StockTask::SetInvoice { sheet, invoice }),
            )?
            .is_none()
    {
        return sheets::page(cx);
    }
    cx.redirect(&next)
}
