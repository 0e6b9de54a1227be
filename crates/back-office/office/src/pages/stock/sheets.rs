//! One worksheet: scan an item, enter its quantity, and repeat. The page never shows the expected stock, so a
//! count is blind.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use catalog::RecordId;
use itertools::Itertools;
use ledger::{Worksheet, WorksheetLine, WorksheetState};
use maud::{Html, html};
use model::StockTransferAction::{Fulfill, Receive, ReceiveNote, Request, Ship};
use model::{ShelfCount, StockOperation, StockTask, WorksheetKind};

use super::{
    amount, amount_cell, confirm, cost_text, employee_name, entry, item_name, may, name_cell,
    orders, quantity_cell, read_ledger, sum,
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
        WorksheetKind::SupplierCredit => ("stock-return", Some(t!(cx, "stock-return-gone"))),
        WorksheetKind::Order => ("orders-draft-title", None),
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
    let mut parts = vec![
        t!(cx, kind),
        part.unwrap_or_default(),
        sheet.supplier.clone(),
        sheet.name.clone(),
    ];
    parts.retain(|part| !part.is_empty());
    parts.join(" · ")
}

pub(super) fn may_open(cx: &Cx, records: &SiteRecords, sheet: &Worksheet) -> bool {
    match sheet.kind {
        WorksheetKind::Order => cx.may(crate::Access::ORDERING),
        _ => may(cx, records, sheet.kind.permission()),
    }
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
    if !may_open(cx, records, &sheet) {
        return Err(OfficeError::Forbidden);
    }
    let unseen = read_ledger(cx, |store| store.unseen_lines(&sheet))?;
    lines.retain(|line| !line.is_removed && !unseen.contains(line));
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
            substitutes: None,
            // Posting has added costs that nobody typed.
            by: "".into(),
            at,
            is_removed: false,
        }));
    }
    Ok((sheet, lines))
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let (sheet, lines) = load(cx, &records)?;
    if sheet
        .order_stage()
        .is_some_and(|stage| stage != model::OrderStage::Draft)
    {
        return cx.redirect(&orders::url(cx, &sheet.id));
    }

    let is_open = sheet.state == WorksheetState::Open;
    let order = orders::order_of(cx, &sheet)?;
    let found = scan::find(cx, &records);
    // Finishing now would drop the line that is being typed.
    let can_finish = is_open && found.is_none();
    let entry = match (sheet.state, found) {
        (WorksheetState::Open, Some(found)) => {
            line_form(cx, &records, (&sheet, order.as_ref()), &lines, &found)?
        }
        (WorksheetState::Open, None) => {
            html! {
                (scan::scanner(cx, "id", true))
                (scan::matches(cx, &records))
                @if sheet.kind.has_costs() { (other_ways(cx, &sheet, !lines.is_empty())) }
                @if let Some(order) = &order { (orders::comparison(cx, &records, order, &sheet, &lines)) }
            }
        }
        (WorksheetState::Posted | WorksheetState::Closed, _) => posted(cx, &sheet)?,
        (WorksheetState::Discarded, _) => cx.notice(Tint::Info, "stock-sheet-discarded"),
    };

    let mut lines = lines;
    if !cx.may(Permit::Costs) {
        hide_others_costs(cx, &sheet, &mut lines)?;
    } else if is_open {
        read_ledger(cx, |store| store.fill_in_costs(&sheet, &mut lines))?;
    }

    let total = sum(lines
        .iter()
        .filter_map(|line| Some(line.cost?.value_minor(line.count.milli))));
    let total = html! { @if total > 0 { b { (cx.money(amount(cx, total))) } } };
    let list = table(cx, &records, &sheet, &lines);

    let body = html! {
        .worksheet {
            .stack { (entry) }
            .stack {
                @if can_finish { (actions(cx, &sheet, &lines)) }
                (cx.card_with_aside(t!(cx, "stock-lines", count = lines.len()), total, list))
            }
        }
    };
    cx.page(title(cx, &records, &sheet), body)
}

/// Links to the ways of entering many lines at once.
fn other_ways(cx: &Cx, sheet: &Worksheet, has_lines: bool) -> Html {
    let file = cx.url(
        "/items/import",
        &[
            ("purpose", "delivery"),
            ("sheet", &sheet.id),
            ("supplier", &sheet.supplier),
        ],
    );
    html! {
        .row.wrap {
            @if has_lines || sheet.order.is_some() { (cx.button(&cx.link_to("/stock/grid", &sheet.id), Icon::Grid3x3, "stock-grid")) }
            @if cx.may(Permit::Catalog) { (cx.button(&file, Icon::Upload, "import-from-file")) }
        }
    }
}

/// Lists what disconnected registers have entered on a worksheet while it was being finished.
fn unseen_lines(cx: &Cx, sheet: &Worksheet) -> OfficeResult<Html> {
    let lines = read_ledger(cx, |store| store.unseen_lines(sheet))?;
    if lines.is_empty() {
        return Ok(html! {});
    }

    let records = cx.records()?;
    let mut table = DataTable::new(cx, "unseen", title(cx, &records, sheet))
        .column("stock-item")
        .numeric("stock-quantity");
    for line in &lines {
        let sign = if line.is_removed { -1 } else { 1 };
        table.row(vec![
            name_cell(&records, &line.item, line.lot.as_deref()),
            quantity_cell(cx, &records, &line.item, sign * line.count.milli),
        ]);
    }
    Ok(html! {
        (cx.notice(Tint::Warn, "stock-unseen-lines-hint"))
        (cx.card("stock-unseen-lines", table))
    })
}

/// Renders what can still be done with a posted worksheet.
fn posted(cx: &Cx, sheet: &Worksheet) -> OfficeResult<Html> {
    let is_correctable = sheet.moved.is_some() && cx.may(Permit::Edit);
    Ok(html! {
        (cx.notice(Tint::Good, "stock-sheet-posted"))
        (unseen_lines(cx, sheet)?)
        .row.wrap {
            @if is_correctable { (cx.button(&cx.link_to("/stock/correct", &sheet.id), Icon::Pencil, "stock-correct")) }
            @if sheet.kind == WorksheetKind::Delivery {
                (cx.button(&cx.link_with("/stock/labels/print", "sheet", &sheet.id), Icon::Tag, "labels-print-tags"))
            }
            @if let Some(order) = &sheet.order { (cx.button(&orders::url(cx, order), Icon::FileText, "orders-order")) }
        }
        @if is_correctable { (orders::invoice_form(cx, sheet)?) }
    })
}

/// Removes the costs that the viewer may not have typed. A line that replaces someone else's keeps its cost.
fn hide_others_costs(cx: &Cx, sheet: &Worksheet, lines: &mut [WorksheetLine]) -> OfficeResult<()> {
    let is_own = |line: &WorksheetLine| line.by.0 == cx.viewer.actor.name;
    let entered = read_ledger(cx, |store| store.worksheet_lines(&sheet.id))?;
    let by_others = entered.iter().filter(|it| it.cost.is_some() && !is_own(it));
    let hidden = BTreeSet::from_iter(by_others.map(|it| &it.item));

    for line in lines
        .iter_mut()
        .filter(|it| !is_own(it) || hidden.contains(&it.item))
    {
        line.cost = None;
    }
    Ok(())
}

fn line_form(
    cx: &Cx,
    records: &SiteRecords,
    (sheet, order): (&Worksheet, Option<&model::PurchaseOrder>),
    lines: &[WorksheetLine],
    found: &FoundCode,
) -> OfficeResult<Html> {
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

    let ordered = order.map(|it| {
        it.line(&found.item.id)
            .filter(|line| line.ordered_milli > 0)
    });
    let due = order
        .iter()
        .flat_map(|it| it.ordered_lines())
        .filter(|line| line.outstanding_milli() > 0);
    let mut replaceable = cx.options(&[("", "orders-extra")]);
    replaceable.extend(due.map(|line| {
        (
            line.item.0.clone(),
            item_name(records, &line.item).to_owned(),
        )
    }));
    let replaced = earlier
        .iter()
        .find_map(|line| line.substitutes.clone())
        .map(|id| id.0);

    let fields = html! {
        @if let Some(Some(line)) = ordered { p { (t!(cx, "orders-due", quantity = cx.quantity_of(&found.item, line.outstanding_milli()))) } }
        (entry::fields(cx, found, label, sheet.kind.has_costs())?)
        @if let Some(None) = ordered { (field(cx, "substitutes", "orders-substitutes").select(replaceable).value(replaced.unwrap_or_default())) }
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

fn actions(cx: &Cx, sheet: &Worksheet, lines: &[WorksheetLine]) -> Html {
    let is_empty = lines.is_empty();
    let link = |path| cx.link_to(path, &sheet.id);

    // Goods are proposed for the day on which the last of them was entered.
    let entered = lines.iter().map(|it| it.at.unix_ms).max();
    let day = cx.day_at(
        sheet
            .moved
            .map(|it| it.unix_ms)
            .or(entered)
            .unwrap_or(sheet.at.unix_ms),
    );

    let label = match &sheet.kind {
        WorksheetKind::Transfer(Fulfill { .. }) if is_empty => Some("stock-decline"),
        WorksheetKind::Transfer(Receive { .. } | ReceiveNote { .. }) => Some("stock-post-delivery"),
        _ if is_empty => None,
        WorksheetKind::ShelfCount | WorksheetKind::FullCount(_) => None,
        WorksheetKind::Delivery => Some("stock-post-delivery"),
        WorksheetKind::SupplierReturn => Some("stock-post-return"),
        WorksheetKind::SupplierCredit => Some("stock-post-credit"),
        WorksheetKind::Order => Some("orders-place"),
        WorksheetKind::Transfer(Request { .. }) => Some("stock-send-request"),
        WorksheetKind::Transfer(Ship { .. } | Fulfill { .. }) => Some("stock-ship"),
    };

    html! {
        .row.wrap {
            @if let Some(label) = label {
                (form::post(&link("/stock/post"), html! {
                    @if sheet.kind.supplier_operation(None).is_some() { (field(cx, "day", "stock-moved-on").date(day)) }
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
        @if sheet.kind == WorksheetKind::SupplierCredit { (cx.hint("stock-credit-hint")) }
    }
}

fn table<'a>(
    cx: &'a Cx,
    records: &SiteRecords,
    sheet: &Worksheet,
    lines: &[WorksheetLine],
) -> DataTable<'a> {
    let is_open = sheet.state == WorksheetState::Open;
    let is_delivery = sheet.kind.has_costs();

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
            let cost = line.cost;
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

    // A count is blind, and is reviewed as a whole. So is the stock that outgoing goods need.
    let (sheet, earlier) = load(cx, &*cx.records()?)?;
    match sheet.kind {
        WorksheetKind::Delivery
        | WorksheetKind::Order
        | WorksheetKind::SupplierReturn
        | WorksheetKind::SupplierCredit
        | WorksheetKind::Transfer(Ship { .. } | Fulfill { .. }) => {
            entry::review(
                cx,
                &item,
                &StockOperation::Receive { reference: None },
                &line,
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

    if cx.param("mode") == "replace" && line.cost.is_none() {
        // Correcting a quantity keeps the cost that was entered before, if there is only one.
        let mut costs = earlier
            .iter()
            .filter(|it| it.item == item.id)
            .map(|it| it.cost);
        line.cost = costs.all_equal_value().ok().flatten();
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

/// Asks before goods are dated to a moment since which they have been counted, because that count then includes them.
/// Each line is an item, its lot and that moment in Unix milliseconds.
pub(super) fn review_dating<'a>(
    cx: &Cx,
    records: &SiteRecords,
    lines: impl Iterator<Item = (&'a catalog::ItemId, Option<&'a str>, u64)>,
) -> OfficeResult<Option<i18n::Note>> {
    let places =
        Vec::from_iter(lines.map(|(item, lot, ms)| (item.clone(), lot.map(str::to_owned), ms)));
    let counted = read_ledger(cx, |store| store.counted_since(places.clone(), true))?;

    let first = counted.first().map(|id| item_name(records, id));
    Ok(first.map(|name| {
        i18n::admin::CountedSinceMoved {
            count: counted.len(),
            name,
        }
        .note()
    }))
}

/// Asks about lines that have no cost of their own, and would get that of a free delivery.
fn review_free_goods(
    cx: &Cx,
    records: &SiteRecords,
    sheet: &Worksheet,
    lines: &[WorksheetLine],
) -> OfficeResult<Option<i18n::Note>> {
    let mut free = Vec::from_iter(lines.iter().filter(|it| it.cost.is_none()).cloned());
    read_ledger(cx, |store| store.fill_in_costs(sheet, &mut free))?;
    free.retain(|line| line.cost.is_some_and(|cost| cost.scaled == 0));

    let first = free.first().map(|line| item_name(records, &line.item));
    Ok(first.map(|name| {
        i18n::admin::LastCostIsZero {
            count: free.len(),
            name,
        }
        .note()
    }))
}

/// Asks before the first delivery of goods that are already selling, because their stock starts with it.
fn review_sold_untracked(
    cx: &Cx,
    records: &SiteRecords,
    sheet: &Worksheet,
    lines: &[WorksheetLine],
) -> OfficeResult<Option<i18n::Note>> {
    if !matches!(
        sheet.kind,
        WorksheetKind::Delivery | WorksheetKind::Transfer(Receive { .. } | ReceiveNote { .. })
    ) {
        return Ok(None);
    }

    let stock = cx.stock()?;
    let mut items = BTreeSet::from_iter(lines.iter().map(|it| &it.item));
    items.retain(|id| {
        let known = stock.of(id);
        known.milli.is_none() && known.daily_milli > 0
    });

    let count = items.len();
    let first = items.first().map(|id| item_name(records, id));
    Ok(first.map(|name| i18n::admin::SoldUntracked { count, name }.note()))
}

/// Asks before more goods leave than the store has, however their lines were entered.
fn review_outgoing(
    cx: &Cx,
    records: &SiteRecords,
    sheet: &Worksheet,
    lines: &[WorksheetLine],
) -> OfficeResult<Vec<i18n::Note>> {
    if !matches!(
        sheet.kind,
        WorksheetKind::SupplierReturn | WorksheetKind::Transfer(Ship { .. } | Fulfill { .. })
    ) {
        return Ok(Vec::new());
    }

    let mut totals = BTreeMap::<_, i64>::new();
    for line in lines {
        let total = totals.entry(&line.item).or_default();
        *total = total.saturating_add(line.count.milli);
    }
    totals.retain(|id, _| !records.items.get(*id).is_some_and(|it| it.selling.is_kit()));

    let stock = cx.stock()?;
    let mut notes = Vec::new();
    let mut unknown = Vec::new();
    for (item, milli) in totals {
        let name = item_name(records, item);
        match stock.of(item).milli {
            None => unknown.push(name),
            Some(on_hand) if milli > on_hand => {
                let [quantity, stock] = [milli, on_hand.max(0)].map(model::format_milli);
                notes.push(
                    i18n::admin::MoreThanOnHand {
                        name,
                        quantity,
                        stock,
                    }
                    .note(),
                );
            }
            Some(_) => {}
        }
    }

    let count = unknown.len();
    notes.extend(
        unknown
            .first()
            .map(|name| i18n::admin::NeverStocked { count, name }.note()),
    );
    Ok(notes)
}

/// Asks before goods are added or taken that an earlier delivery or a later count may include already.
fn review_posting(
    cx: &Cx,
    records: &SiteRecords,
    sheet: &Worksheet,
    day: Option<model::BusinessDay>,
) -> OfficeResult<()> {
    let moves_stock = !sheet.kind.is_count()
        && !matches!(
            sheet.kind,
            WorksheetKind::Order
                | WorksheetKind::SupplierCredit
                | WorksheetKind::Transfer(Request { .. })
        );
    if !moves_stock || sheet.state != WorksheetState::Open || cx.is_confirmed() {
        return Ok(());
    }

    let lines = load(cx, records)?.1;
    let hour = cx.site.settings.day_starts_at_hour;
    let earlier = sheet.earlier_moment(&lines, day.unwrap_or(cx.site.today), cx.site.now, hour);
    let counted = match earlier {
        Some(_) if earlier == sheet.moved => None,
        Some(moment) => review_dating(
            cx,
            records,
            lines
                .iter()
                .map(|it| (&it.item, it.lot.as_deref(), moment.unix_ms)),
        )?,
        None => {
            let counted = read_ledger(cx, |store| store.counted_since_entry(&sheet.id))?;
            let first = counted.first().map(|id| item_name(records, id));
            first.map(|name| {
                i18n::admin::CountedSinceEntry {
                    count: counted.len(),
                    name,
                }
                .note()
            })
        }
    };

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

    let mut notes = Vec::from_iter(received.into_iter().chain(counted));
    notes.extend(review_free_goods(cx, records, sheet, &lines)?);
    notes.extend(review_sold_untracked(cx, records, sheet, &lines)?);
    notes.extend(review_outgoing(cx, records, sheet, &lines)?);
    if let Some(order) = orders::order_of(cx, sheet)? {
        notes.extend(orders::review_delivery(records, &order, &lines));
    }

    let questions = Vec::from_iter(notes.into_iter().map(admin::Question));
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
    let next = url(cx, &sheet.id);
    let done = cx.perform(StockTask::Post {
        sheet: sheet.id.clone(),
        zeroes_uncounted: cx.has("zero"),
        day,
    })?;
    match sheet.kind {
        WorksheetKind::Transfer(_) => cx.done("/stock/transfers", "stock-transfer-saved"),
        WorksheetKind::Order => {
            confirm(cx, &orders::url(cx, &sheet.id), "orders-now-placed", &done)
        }
        WorksheetKind::Delivery | WorksheetKind::SupplierReturn => {
            confirm(cx, &next, "stock-updated", &done)
        }
        WorksheetKind::SupplierCredit => confirm(cx, &next, "stock-credited", &done),
        _ => confirm(cx, "/stock", "stock-updated", &done),
    }
}
