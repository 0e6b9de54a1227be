//! The fields for one item's quantity, lot and cost, which the scanner and the worksheets share.

use catalog::Item;
use maud::{Html, html};
use model::{BusinessDay, StockOperation, StockTaskLine};
use money::{Quantity, UnitCost};

use super::cost_text;
use crate::form::field;
use crate::pages::scan::FoundCode;
use crate::{Cx, OfficeResult, Permit, t};

const LOT_CHARS_MAX: usize = 40;

const BACKDATED_DAYS_MAX: u16 = 365;

/// The reasons for a write-off, as they are journaled, and their messages.
pub(crate) const REASONS: [(&str, &str); 6] = [
    ("damaged", "stock-reason-damaged"),
    ("expired", "stock-reason-expired"),
    ("theft", "stock-reason-theft"),
    ("store-use", "stock-reason-store-use"),
    ("donated", "stock-reason-donated"),
    ("other", "stock-reason-other"),
];

/// Translates a reason that the back office wrote, and keeps the note after it.
pub(super) fn describe_reason(cx: &Cx, reason: &str) -> String {
    let (key, note) = reason.split_at(reason.find(": ").unwrap_or(reason.len()));
    let mut known = REASONS.iter().chain(&[("undo", "stock-reason-undo")]);
    known
        .find(|it| it.0 == key)
        .map_or_else(|| reason.to_owned(), |it| t!(cx, it.1) + note)
}

pub(crate) fn fields(
    cx: &Cx,
    found: &FoundCode,
    label: &'static str,
    is_delivery: bool,
) -> OfficeResult<Html> {
    let item = &found.item;
    let quantity = if item.sold_by.is_measured() {
        let label = format!("{} ({})", t!(cx, label), item.sold_by.symbol());
        field(cx, "quantity", label).decimal()
    } else {
        field(cx, "quantity", label).integer()
    };

    let cost = cx.stock_of(item)?.cost;
    let cost = if cx.may(Permit::Costs) { cost } else { None };
    let hint = cost.map_or_else(
        || t!(cx, "stock-optional"),
        |cost| t!(cx, "stock-cost-hint", cost = cost_text(cx, cost)),
    );

    let mut case_hint = t!(cx, "stock-case-hint");
    if let Some(size) = item.selling.case_size {
        case_hint = format!("{} {case_hint}", t!(cx, "orders-case", size = size));
    }

    let records = cx.records()?;
    let mut parts = item
        .selling
        .kit
        .iter()
        .filter_map(|part| records.items.get(&part.item));
    let has_lots = item.selling.by_lot || parts.any(|part| part.selling.by_lot);

    Ok(html! {
        .pair {
            (quantity.autofocus())
            @if is_delivery { (field(cx, "cost", "stock-unit-cost").decimal().hint(hint)) }
        }
        @if has_lots { (field(cx, "lot", "stock-lot").value(found.lot.as_deref().unwrap_or_default())) }
        @if is_delivery {
            details open[cx.has("case")] {
                summary { (t!(cx, "stock-by-case")) }
                (field(cx, "case", "stock-case-units").integer().hint(case_hint))
            }
        }
    })
}

/// Reads the posted [`fields`], and converts cases to units. With `is_one`, the quantity field is ignored.
pub(crate) fn read(cx: &Cx, item: &Item, is_one: bool) -> Option<StockTaskLine> {
    let quantity = if is_one {
        Some(Quantity::each(1))
    } else {
        cx.read_quantity("quantity", item.sold_by)
    };
    let lot = cx.read_optional_text("lot", LOT_CHARS_MAX);
    let units = cx
        .if_given("case", |cx, name| {
            cx.read_integer(name, 1, catalog::Supplier::CASE_UNITS_MAX.into())
        })
        .unwrap_or(1);

    let cost = cx.if_given("cost", read_cost);

    let line = StockTaskLine {
        item: item.id.clone(),
        lot,
        milli: quantity?.milli().saturating_mul(units),
        cost: cost.map(|cost| cost.mul_ratio(1, units.into())),
        substitutes: cx.given("substitutes").map(catalog::ItemId),
    };
    (!cx.has_errors() && !cx.has(crate::form::DECLINED)).then_some(line)
}

/// Renders a number field with its value as it was shown, so that saving leaves other people's changes alone.
pub(super) fn tracked_field(
    cx: &Cx,
    name: &str,
    label: String,
    value: String,
    hint: String,
) -> Html {
    let was = format!("was-{name}");
    html! {
        (field(cx, name, label).decimal().value(&value).hint(hint))
        (crate::form::hidden(&was, cx.posted(&was).unwrap_or(&value)))
    }
}

/// Returns whether someone has changed a [`tracked_field`].
pub(super) fn is_edited(cx: &Cx, name: &str) -> bool {
    cx.posted(name).is_some() && cx.param(name) != cx.param(&format!("was-{name}"))
}

pub(crate) fn read_cost(cx: &Cx, name: &str) -> Option<UnitCost> {
    let error = t!(cx, "form-bad-amount", example = cx.number("1.25"));
    cx.read(name, error, |text| {
        UnitCost::parse(&cx.plain_amount(text)?, cx.currency())
    })
}

/// Reads the day on which goods moved.
pub(super) fn read_past_day(cx: &Cx, name: &str) -> Option<BusinessDay> {
    let day = cx.read_day(name)?;
    let today = cx.site.today;
    if day > today || day.after_days(BACKDATED_DAYS_MAX) < today {
        cx.reject(name, "stock-bad-day");
        return None;
    }
    Some(day)
}

/// Asks about a line whose effect is large, unless the user has confirmed it.
pub(crate) fn review(
    cx: &Cx,
    item: &Item,
    operation: &StockOperation,
    line: &StockTaskLine,
) -> OfficeResult<()> {
    // One lot's count says nothing about the item's other lots.
    let mut before = cx.stock_of(item)?.known();
    before
        .milli
        .take_if(|_| line.lot.is_some() && *operation == StockOperation::Count);

    let questions = admin::review_stock(item, operation, line.milli, line.cost, before);
    if questions.is_empty() || cx.is_confirmed() {
        return Ok(());
    }
    Err(crate::OfficeError::Question(questions))
}

/// Returns the field at which to show the lane's refusal of a line.
pub(crate) fn refused_field(cx: &Cx) -> &'static str {
    if cx.posted("lot").is_some() && !cx.has("lot") {
        "lot"
    } else {
        "quantity"
    }
}

/// Describes a line for a confirmation: `12 × Whole Milk`.
pub(crate) fn describe(cx: &Cx, item: &Item, line: &StockTaskLine) -> String {
    format!(
        "{} × {}",
        cx.quantity_of(item, line.milli),
        item.description
    )
}
