//! One worksheet: scan an item, enter its quantity, and repeat. The page never shows the expected stock, so a
//! count is blind.

use std::cmp::Reverse;

use catalog::RecordId;
use ledger::{Worksheet, WorksheetLine, WorksheetState};
use maud::{Markup, html};
use model::StockTransferAction::{Fulfill, Receive, ReceiveNote, Request, Ship};
use model::{ShelfCount, StockOperation, StockTask, StockTaskLine, WorksheetKind};

use super::{
    amount, amount_cell, confirm, cost_text, employee_name, entry, item_name, may, name_cell,
    quantity_cell, read_ledger, sum,
};
use crate::form::{self, field};
use crate::pages::scan::{self, FoundCode};
use crate::table::{DataCell, DataTable};
use crate::widgets::{self, Tint};
use crate::{Cx, Icon, OfficeError, OfficeResult, PageResult, Permit, SiteRecords, t};

const BARCODE_DIGITS_MIN: usize = 8;

pub(super) fn url(cx: &Cx, id: &str) -> String {
    cx.link_to("/stock/sheet", id)
}

pub(super) fn title(cx: &Cx, records: &SiteRecords, sheet: &Worksheet) -> String {
    let (kind, part) = match &sheet.kind {
        WorksheetKind::Delivery => ("stock-delivery", None),
        WorksheetKind::SupplierReturn => ("stock-return", None),
        WorksheetKind::ShelfCount => ("stock-cause-count", None),
        WorksheetKind::FullCount(None) => {
            ("stock-cause-count", Some(t!(cx, "stock-all-departments")))
        }
        WorksheetKind::FullCount(Some(id)) => (
            "stock-cause-count",
            records.departments.get(id).map(|it| it.name.clone()),
        ),
        WorksheetKind::Transfer(Request { .. }) => ("stock-request", None),
        WorksheetKind::Transfer(Ship { .. } | Fulfill { .. }) => ("stock-cause-out", None),
        WorksheetKind::Transfer(Receive { .. } | ReceiveNote { .. }) => ("stock-cause-in", None),
    };
    let mut parts = vec![t!(cx, kind), part.unwrap_or_default(), sheet.name.clone()];
    parts.retain(|part| !part.is_empty());
    parts.join(" · ")
}

/// Returns the worksheet that the parameter `id` names, and its lines, newest first.
pub(super) fn load(
    cx: &Cx,
    records: &SiteRecords,
) -> OfficeResult<(Worksheet, Vec<WorksheetLine>)> {
    let id = cx.param("id");
    let (sheet, mut lines) = read_ledger(cx, |store| {
        Ok((store.worksheet(id)?, store.worksheet_lines(id)?))
    })?;
    let sheet = sheet.ok_or(OfficeError::NotFound)?;
    if !may(cx, records, sheet.kind.permission()) {
        return Err(OfficeError::Forbidden);
    }
    lines.retain(|line| !line.is_removed);
    lines.sort_by_key(|line| Reverse(line.at.unix_ms));

    if let (WorksheetState::Posted, Some(at)) = (sheet.state, sheet.moved) {
        let posted = read_ledger(cx, |store| store.delivered_lines(id))?.into_iter();
        lines = Vec::from_iter(posted.map(|movement| WorksheetLine {
            sheet: sheet.id.clone(),
            id: movement.document,
            item: movement.item,
            lot: movement.lot,
            count: ShelfCount {
                milli: movement.milli.saturating_abs(),
                ..ShelfCount::default()
            },
            cost: movement.cost,
            by: sheet.by.clone(),
            at,
            is_removed: false,
        }));
    }
    Ok((sheet, lines))
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let (sheet, lines) = load(cx, &records)?;
    let found = scan::find(cx, &records);

    // Finishing now would drop the line that is being typed.
    let can_finish = sheet.state == WorksheetState::Open && found.is_none();
    let entry = match (sheet.state, found) {
        (WorksheetState::Open, Some(found)) => line_form(cx, &records, &sheet, &lines, &found)?,
        (WorksheetState::Open, None) => {
            html! { (scan::scanner(cx, "id", true)) (scan::matches(cx, &records)) }
        }
        (WorksheetState::Posted, _) => html! {
            (cx.notice(Tint::Good, "stock-sheet-posted"))
            @if sheet.moved.is_some() && cx.may(Permit::Edit) {
                .row { (cx.button(&cx.link_to("/stock/correct", &sheet.id), Icon::Pencil, "stock-correct")) }
            }
        },
        (WorksheetState::Discarded, _) => cx.notice(Tint::Info, "stock-sheet-discarded"),
    };

    // A delivered line without a cost will be received at the item's current one.
    let mut lines = lines;
    if sheet.kind == WorksheetKind::Delivery
        && sheet.state == WorksheetState::Open
        && cx.may(Permit::Costs)
    {
        let stock = cx.stock()?;
        for line in &mut lines {
            line.cost = line.cost.or(stock.of(&line.item).cost);
        }
    }

    let total = sum(lines
        .iter()
        .filter_map(|line| Some(visible_cost(cx, line)?.value_minor(line.count.milli))));
    let total = html! { @if total > 0 { b { (cx.money(amount(cx, total))) } } };
    let list = table(cx, &records, &sheet, &lines);

    let body = html! {
        .worksheet {
            .stack { (entry) }
            .stack {
                @if can_finish { (actions(cx, &sheet, lines.is_empty())) }
                (cx.card_with_aside(t!(cx, "stock-lines", count = lines.len()), total, list))
            }
        }
    };
    cx.page(title(cx, &records, &sheet), body)
}

fn has_costs(kind: &WorksheetKind) -> bool {
    matches!(
        kind,
        WorksheetKind::Delivery | WorksheetKind::SupplierReturn
    )
}

/// People may always check the costs that they typed themselves.
fn visible_cost(cx: &Cx, line: &WorksheetLine) -> Option<money::UnitCost> {
    if cx.may(Permit::Costs) || line.by.0 == cx.viewer.actor.name {
        line.cost
    } else {
        None
    }
}

fn line_form(
    cx: &Cx,
    records: &SiteRecords,
    sheet: &Worksheet,
    lines: &[WorksheetLine],
    found: &FoundCode,
) -> OfficeResult<Markup> {
    let label = if sheet.kind.is_count() {
        "stock-counted"
    } else {
        "stock-quantity"
    };

    let earlier = Vec::from_iter(lines.iter().filter(|line| line.item == found.item.id));
    let entered = sum(earlier.iter().map(|line| line.count.milli));
    let modes = cx.options(&[("add", "stock-mode-add"), ("replace", "stock-mode-replace")]);
    let is_prefilled = matches!(
        sheet.kind,
        WorksheetKind::Transfer(Fulfill { .. } | Receive { .. })
    );
    let mode = if is_prefilled || cx.has("edit") {
        "replace"
    } else {
        "add"
    };

    let fields = html! {
        (entry::fields(cx, found, label, has_costs(&sheet.kind))?)
        @if sheet.kind.is_count() { small { (t!(cx, "stock-count-everywhere")) } }
        @if !earlier.is_empty() {
            (field(cx, "mode", t!(cx, "stock-already-listed", quantity = cx.quantity_of(&found.item, entered))).choice(modes).value(mode))
        }
        (form::buttons(cx, "stock-add-line", &url(cx, &sheet.id)))
    };
    Ok(
        html! { section.card.pad.stack { (scan::heading(cx, records, &found.item)) (form::post_here(cx, fields)) } },
    )
}

fn actions(cx: &Cx, sheet: &Worksheet, is_empty: bool) -> Markup {
    let link = |path| cx.link_to(path, &sheet.id);
    let day = cx.day_at(sheet.moved.unwrap_or(sheet.at).unix_ms);
    let label = match &sheet.kind {
        WorksheetKind::Transfer(Fulfill { .. }) if is_empty => Some("stock-decline"),
        WorksheetKind::Transfer(Receive { .. } | ReceiveNote { .. }) => Some("stock-post-delivery"),
        _ if is_empty => None,
        WorksheetKind::ShelfCount | WorksheetKind::FullCount(_) => None,
        WorksheetKind::Delivery => Some("stock-post-delivery"),
        WorksheetKind::SupplierReturn => Some("stock-post-return"),
        WorksheetKind::Transfer(Request { .. }) => Some("stock-send-request"),
        WorksheetKind::Transfer(Ship { .. } | Fulfill { .. }) => Some("stock-ship"),
    };

    html! {
        .row.wrap {
            @if let Some(label) = label {
                (form::post(&link("/stock/post"), html! {
                    @if has_costs(&sheet.kind) { (field(cx, "day", "stock-moved-on").date(day)) }
                    button.btn.go { (t!(cx, label)) }
                }))
            } @else if sheet.kind.is_count() && cx.may(Permit::Manage) && !is_empty {
                a.btn.go href=(link("/stock/review")) { (t!(cx, "stock-review")) }
            }
            @if sheet.by.0 == cx.viewer.actor.name || cx.may(Permit::Manage) {
                (form::post(&link("/stock/discard"), html! { button.btn { (t!(cx, "stock-discard")) } }))
            }
        }
        @if sheet.kind.is_count() && !cx.may(Permit::Manage) { (cx.hint("stock-manager-reviews")) }
        @if matches!(sheet.kind, WorksheetKind::Transfer(_)) { (cx.hint("stock-transfer-final")) }
    }
}

fn table<'a>(
    cx: &'a Cx,
    records: &SiteRecords,
    sheet: &Worksheet,
    lines: &[WorksheetLine],
) -> DataTable<'a> {
    let is_open = sheet.state == WorksheetState::Open;
    let is_delivery = has_costs(&sheet.kind);

    let mut table = DataTable::new(cx, "lines", title(cx, records, sheet))
        .paged()
        .when_empty("stock-no-lines")
        .column("stock-item")
        .numeric("stock-quantity");
    if is_delivery {
        table = table
            .optional_numeric("stock-unit-cost")
            .numeric("stock-value");
    }

    for line in cx.current_page(lines) {
        let mut name = name_cell(records, &line.item, line.lot.as_deref());
        if is_open && !cx.has("csv") {
            let label = t!(cx, "stock-remove", item = item_name(records, &line.item));
            let remove = html! { button.btn.s aria-label=(label) { (widgets::icon(Icon::X)) } };
            let shown = html! {
                .row.sheet-line {
                    (form::post(&cx.url("/stock/remove", &[("id", &sheet.id), ("line", &line.id)]), remove))
                    .grow {
                        a href=(cx.here(&[("code", &line.item.exact_code()), ("edit", "1")])) { (item_name(records, &line.item)) }
                        small { @if let Some(lot) = &line.lot { (lot) " · " } (employee_name(records, &line.by)) " · " (cx.when(line.at.unix_ms)) }
                    }
                }
            };
            name = DataCell::new(shown, "");
        }

        let mut cells = vec![
            name,
            quantity_cell(cx, records, &line.item, line.count.milli),
        ];
        if is_delivery {
            let cost = visible_cost(cx, line);
            let each = cost.map(|cost| DataCell::new(html! { (cost_text(cx, cost)) }, cost));
            let value = cost.map(|cost| cost.value_minor(line.count.milli));
            cells.extend([each.unwrap_or_default(), amount_cell(cx, value)]);
        }
        table.row(cells);
    }
    table
}

pub(super) fn add(cx: &Cx) -> PageResult {
    let item = scan::find(cx, &*cx.records()?)
        .ok_or(OfficeError::NotFound)?
        .item;

    // As at a register, a scan that no quantity follows adds one. The next scan arrives in the quantity field.
    let typed = cx.param("quantity");
    let is_next_scan =
        typed.len() >= BARCODE_DIGITS_MIN && typed.bytes().all(|it| it.is_ascii_digit());
    let is_one = (typed.is_empty() || is_next_scan)
        && !item.sold_by.is_measured()
        && cx.param("mode") != "replace";
    let Some(mut line) = entry::read(cx, &item, is_one) else {
        return page(cx);
    };

    // A count is blind, and is reviewed as a whole. A shipment is a delivery in reverse, and no loss.
    let (sheet, earlier) = load(cx, &*cx.records()?)?;
    match sheet.kind {
        WorksheetKind::Delivery => entry::review(
            cx,
            &item,
            &StockOperation::Receive { reference: None },
            &line,
        )?,
        WorksheetKind::SupplierReturn | WorksheetKind::Transfer(Ship { .. } | Fulfill { .. }) => {
            let taken = StockTaskLine {
                milli: -line.milli,
                ..line.clone()
            };
            entry::review(
                cx,
                &item,
                &StockOperation::Receive { reference: None },
                &taken,
            )?;
        }
        WorksheetKind::Transfer(Receive { .. } | ReceiveNote { .. }) => {
            let shipped = earlier.iter().filter(|it| it.item == item.id);
            let replaced_milli: i64 = shipped.map(|it| it.count.milli).sum();

            let mut found = line.clone();
            if cx.param("mode") == "replace" {
                found.milli = (line.milli - replaced_milli).max(0);
            }
            let reason = String::new();
            entry::review(cx, &item, &StockOperation::Adjust { reason }, &found)?;
        }
        _ => {}
    }

    if cx.has("mode") && line.cost.is_none() {
        // Correcting a quantity keeps the cost that was entered before.
        line.cost = earlier
            .into_iter()
            .filter(|it| it.item == item.id)
            .find_map(|it| it.cost);
    }
    let id = cx.param("id");
    let message = t!(
        cx,
        "stock-line-added",
        line = entry::describe(cx, &item, &line)
    );
    let task = StockTask::Add {
        sheet: id.to_owned(),
        line,
        replaces: cx.param("mode") == "replace",
    };
    let Some(done) = cx.attempt(entry::refused_field(cx), cx.perform(task))? else {
        return page(cx);
    };

    let code = if is_next_scan { typed } else { "" };
    let next = cx.url("/stock/sheet", &[("id", id), ("code", code)]);
    confirm(cx, &next, message, &done)
}

pub(super) fn remove(cx: &Cx) -> PageResult {
    let id = cx.param("id");
    let line = cx.param("line").to_owned();
    let done = cx.perform(StockTask::SetRemoved {
        sheet: id.to_owned(),
        line,
        is_removed: true,
    })?;
    confirm(cx, &url(cx, id), "stock-line-removed", &done)
}

pub(super) fn discard(cx: &Cx) -> PageResult {
    let done = cx.perform(StockTask::SetDiscarded {
        sheet: cx.param("id").to_owned(),
        is_discarded: true,
    })?;
    confirm(cx, "/stock", "stock-sheet-discarded", &done)
}

/// Asks before goods are added or taken that an earlier delivery or a later count may include already.
fn review_posting(
    cx: &Cx,
    records: &SiteRecords,
    sheet: &Worksheet,
    day: Option<model::BusinessDay>,
) -> OfficeResult<()> {
    let moves_stock =
        !sheet.kind.is_count() && !matches!(sheet.kind, WorksheetKind::Transfer(Request { .. }));
    if !moves_stock || sheet.state != WorksheetState::Open || cx.is_confirmed() {
        return Ok(());
    }

    // Goods that count from an earlier moment are part of any count since, and are not added on top of it.
    let mut counted = read_ledger(cx, |store| store.counted_since_entry(&sheet.id))?;
    if sheet.moved.is_some() || day.is_some_and(|day| day < cx.day_at(cx.site.now.unix_ms)) {
        counted.clear();
    }
    let counted = counted.first().map(|id| {
        i18n::admin::CountedSinceEntry {
            count: counted.len(),
            name: item_name(records, id),
        }
        .note()
    });

    let mut received = None;
    if sheet.kind == WorksheetKind::Delivery {
        let same = read_ledger(cx, |store| store.same_delivery(sheet))?;
        received = same.map(|it| {
            i18n::admin::SameDelivery {
                name: title(cx, records, &it),
                day: it.at.business_day(),
            }
            .note()
        });
    }

    let questions = Vec::from_iter(received.into_iter().chain(counted).map(admin::Question));
    if questions.is_empty() {
        Ok(())
    } else {
        Err(OfficeError::Question(questions))
    }
}

pub(super) fn post(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let (sheet, _) = load(cx, &records)?;
    if cx.has(form::DECLINED) {
        return cx.redirect(&url(cx, &sheet.id));
    }
    let day = cx.if_given("day", entry::read_past_day);
    if cx.has_errors() {
        return page(cx);
    }
    review_posting(cx, &records, &sheet, day)?;
    let done = cx.perform(StockTask::Post {
        sheet: sheet.id,
        zeroes_uncounted: cx.has("zero"),
        day,
    })?;
    match sheet.kind {
        WorksheetKind::Transfer(_) => cx.done("/stock/transfers", "stock-transfer-saved"),
        _ => confirm(cx, "/stock", "stock-updated", &done),
    }
}
