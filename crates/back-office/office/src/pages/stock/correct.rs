//! Corrects the quantities, costs and day of a delivery, a return to a supplier or a write-off.

use std::collections::BTreeMap;

use maud::{Html, html};
use model::{StockCorrection, StockMovement, StockOperation, StockTask, format_milli};
use money::Unit;
use reports::{MovementCause, RowRange};

use super::entry::{is_edited, tracked_field};
use super::{SiteStock, cost_text, entry, item_name, read_ledger, sheets};
use crate::form::{self, field};
use crate::{Cx, OfficeError, OfficeResult, PageResult, SiteRecords, t, table};

/// The number of an item's latest deliveries, and of its returns, that are searched for a mistaken cost.
const LATER_ROWS_MAX: usize = 200;

/// Returns the movement that the parameter `document` names, or else those of the worksheet `id`.
fn requested(cx: &Cx) -> OfficeResult<Vec<StockMovement>> {
    let all = read_ledger(cx, |store| match cx.given("document") {
        Some(document) => Ok(Vec::from_iter(store.stock_movement(&document)?)),
        None => store.delivered_lines(cx.param("id")),
    })?;
    if all.is_empty() {
        Err(OfficeError::NotFound)
    } else {
        Ok(all)
    }
}

/// Returns the name of one of a movement's fields. It does not change when lines are added or reordered.
fn name(kind: &str, movement: &StockMovement) -> String {
    format!(
        "{kind}-{}",
        &blake3::hash(movement.document.as_bytes()).to_hex()[..12]
    )
}

fn line_fields(cx: &Cx, records: &SiteRecords, movement: &StockMovement) -> Html {
    let quantity = cx
        .locale
        .format_decimal(format_milli(movement.milli.saturating_abs()));
    let cost = movement
        .cost
        .map(|cost| cost_text(cx, cost))
        .unwrap_or_default();
    html! {
        fieldset {
            legend { (item_name(records, &movement.item)) @if let Some(lot) = &movement.lot { " (" (lot) ")" } }
            .pair {
                (tracked_field(cx, &name("quantity", movement), t!(cx, "stock-quantity"), quantity, String::new()))
                @if movement.operation.has_cost() { (tracked_field(cx, &name("cost", movement), t!(cx, "stock-unit-cost"), cost, String::new())) }
            }
        }
    }
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let mut all = requested(cx)?;
    let day = all[0].day;
    all.sort_by_cached_key(|it| item_name(&records, &it.item).to_owned());

    let mut shown = cx.current_page(&all);
    let has_more = shown.len() == cx.paging().1;
    shown.truncate(cx.paging().1 - 1);

    let fields = html! {
        p { (t!(cx, "stock-correct-hint")) }
        @for movement in shown { (line_fields(cx, &records, movement)) }
        @if all[0].operation.has_cost() { (field(cx, "later", "stock-correct-later").checkbox(false)) }
        @if all.len() > 1 { (field(cx, "void", "stock-correct-void").checkbox(false)) }
        (form::hidden("was-day", cx.posted("was-day").unwrap_or(&day.to_string())))
        (field(cx, "day", "stock-day").date(day))
        (form::buttons(cx, "stock-correct-save", &back(cx)))
        @if !cx.is_post { (table::pager(cx, has_more)) }
    };
    cx.form_page("stock-correct", fields)
}

fn back(cx: &Cx) -> String {
    match cx.given("id") {
        Some(id) => sheets::url(cx, &id),
        None => cx.back("/stock/movements"),
    }
}

/// Reads one movement's fields, and adds any questions about them. Returns `None` if nothing was changed.
fn read(
    cx: &Cx,
    records: &SiteRecords,
    stock: &SiteStock,
    known: &StockMovement,
    questions: &mut Vec<admin::Question>,
) -> Option<StockCorrection> {
    let item = records.items.get(&known.item);
    let mut new = StockCorrection {
        document: known.document.clone(),
        milli: known.milli.saturating_abs(),
        cost: known.cost,
        day: known.day,
    };
    let unchanged = new.clone();

    let [quantity, cost] = ["quantity", "cost"].map(|kind| name(kind, known));
    if is_edited(cx, &quantity) {
        new.milli = cx
            .read_quantity(&quantity, item.map_or(Unit::Each, |it| it.sold_by))?
            .milli();
    }
    if cx.has("void") {
        new.milli = 0;
    }
    if is_edited(cx, &cost) {
        new.cost = cx.if_given(&cost, entry::read_cost);
    }

    // The old cost is the one in doubt, so the new one is compared only with the price.
    if let Some(item) = item.filter(|_| new != unchanged) {
        let mut change_milli = (new.milli - unchanged.milli).max(0);
        if known.milli < 0 || matches!(known.operation, StockOperation::ReturnToSupplier { .. }) {
            change_milli = -change_milli;
        }
        let mut before = stock.of(&item.id).known();
        before.cost = None;

        let cost = new.cost.filter(|_| new.cost != known.cost);
        questions.extend(admin::review_stock(
            item,
            &known.operation,
            change_milli,
            cost,
            before,
        ));
    }

    if is_edited(cx, "day") {
        new.day = entry::read_past_day(cx, "day")?;
    }
    (new != unchanged).then_some(new)
}

/// Returns the same change of cost for each later movement that has the old one. A line without a cost of its own is
/// posted with the last one, so a typo spreads.
fn later_corrections(
    cx: &Cx,
    known: &StockMovement,
    new: &StockCorrection,
) -> OfficeResult<Vec<StockCorrection>> {
    if known.cost.is_none() || new.cost.is_none() || new.cost == known.cost {
        return Ok(Vec::new());
    }

    let filter = cx.filter(known.day, cx.site.today.next());
    let mut documents = Vec::new();
    for cause in [MovementCause::Delivery, MovementCause::SupplierReturn] {
        let range = RowRange::first(LATER_ROWS_MAX);
        let rows = cx.report(|db| {
            reports::stock_movements(db, &filter, Some(&known.item), Some(cause), range)
        })?;
        documents.extend(rows.into_iter().filter_map(|row| row.document));
    }

    let found: Vec<_> = read_ledger(cx, |store| {
        documents
            .iter()
            .map(|it| store.stock_movement(it))
            .collect()
    })?;
    let later = found.into_iter().flatten();
    let later = later.filter(|it| it.stamp > known.stamp && it.cost == known.cost && it.milli != 0);
    Ok(Vec::from_iter(later.map(|it| StockCorrection {
        milli: it.milli.saturating_abs(),
        cost: new.cost,
        ..it.undone()
    })))
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let stock = cx.stock()?;
    let mut questions = Vec::new();
    let all = requested(cx)?;
    let mut lines = Vec::from_iter(
        all.iter()
            .filter_map(|known| read(cx, &records, &stock, known, &mut questions)),
    );
    if cx.has_errors() || cx.has(form::DECLINED) {
        return page(cx);
    }

    // A new day can move the goods to the other side of a count.
    let hour = cx.site.settings.day_starts_at_hour;
    let moving = all.iter().filter(|known| known.operation.changes_stock());
    let redated = moving.filter_map(|known| {
        let line = lines
            .iter()
            .find(|it| it.document == known.document && it.day != known.day)?;
        let earliest_ms = known
            .stamp
            .ms
            .min(line.day.start(hour, cx.site.now).unix_ms);
        Some((&known.item, known.lot.as_deref(), earliest_ms))
    });
    questions.extend(super::sheets::review_dating(cx, &records, redated)?.map(admin::Question));

    let mut later = BTreeMap::new();
    for known in &all {
        if let Some(new) = lines.iter().find(|it| it.document == known.document) {
            let found = later_corrections(cx, known, new)?.into_iter();
            later.extend(found.map(|it| (it.document.clone(), (&known.item, it))));
        }
    }
    later.retain(|document, _| all.iter().all(|it| it.document != *document));

    if cx.has("later") {
        lines.extend(later.into_values().map(|(_, line)| line));
    } else if let Some((item, line)) = later.values().next() {
        let question = i18n::admin::LaterLinesKeepCost {
            count: later.len(),
            name: item_name(&records, item),
            day: line.day,
        };
        questions.push(admin::Question(question.note()));
    }

    if !questions.is_empty() && !cx.is_confirmed() {
        return Err(OfficeError::Question(questions));
    }

    let count = lines.len();
    if count > 0
        && cx
            .attempt("", cx.perform(StockTask::Correct(lines)))?
            .is_none()
    {
        return page(cx);
    }
    cx.done(&back(cx), t!(cx, "stock-corrected", count = count))
}
