//! Prices: their margins, their start dates, and the form that changes one.

use std::collections::BTreeMap;

use admin::{AdminCommand, ItemFields};
use catalog::{Item, ItemId, Record};
use maud::{Html, html};
use model::BusinessDay;
use money::{Money, Rounding, UnitCost, UnitPrice};

use crate::form::{self, field};
use crate::{Cx, OfficeResult, PageResult, SavedChange, SiteRecords, UpcomingChange, t};

const SCHEDULE_DAYS_MAX: u16 = 730;

/// The profit and the net sales of a hundred units, so that fractions of a cent count.
#[derive(Clone, Copy)]
pub(super) struct UnitMargin {
    pub profit: i64,
    pub net: i64,
}

impl UnitMargin {
    pub fn of(records: &SiteRecords, item: &Item, cost: Option<UnitCost>) -> Option<UnitMargin> {
        let cost = cost.filter(|cost| cost.currency == item.price.currency())?;
        let net = net_of_hundred(records, item);
        let profit = net.saturating_sub(cost.value_minor(100_000));
        (net > 0).then_some(UnitMargin { profit, net })
    }

    pub fn text(self, cx: &Cx) -> String {
        cx.percent(self.profit, self.net)
    }
}

/// Returns the price of a hundred units without included tax, in minor units.
pub(super) fn net_of_hundred(records: &SiteRecords, item: &Item) -> i64 {
    let price = item.exact_price();
    let hundredths = price.ceiling.minor().saturating_mul(100) - i64::from(price.excess);
    let gross = Money::from_minor(hundredths, item.price.currency());
    let tax = records.taxes.get(&item.tax).filter(|tax| tax.included);
    gross.minor()
        - tax.map_or(0, |tax| {
            gross.included_tax(tax.rate, Rounding::HalfUp).minor()
        })
}

/// Formats a cost for a list, rounded to a minor unit.
pub(super) fn cost_text(cx: &Cx, cost: UnitCost) -> String {
    cx.price(Money::from_minor(cost.value_minor(1000), cost.currency))
}

/// Returns a suffix such as `/lb`, or nothing for an item that is sold by the piece.
pub(super) fn per_unit(item: &Item) -> String {
    match item.sold_by.symbol() {
        "" => String::new(),
        symbol => format!("/{symbol}"),
    }
}

/// Returns the item with the price in the field `price`, if it can have that price.
pub(super) fn read_price(cx: &Cx, item: &Item) -> Option<Item> {
    let text = cx.plain_amount(cx.param("price"))?;
    let mut changed = item.clone();
    changed.set_price(UnitPrice::parse(&text, item.price.currency()).ok()?);
    admin::check_item(&changed).is_ok().then_some(changed)
}

/// Renders the choice between now, tomorrow and a date, which [`read_start`] reads.
pub(super) fn start_fields(cx: &Cx) -> Html {
    let options = cx.options(&[
        ("", "items-now"),
        ("tomorrow", "items-tomorrow"),
        ("date", "items-pick-date"),
    ]);
    html! {
        .starts {
            (field(cx, "starts", "items-starts").choice(options).value(cx.param("starts")))
            (field(cx, "date", "items-date").date(cx.param("date")))
        }
    }
}

/// Returns the start day, or `None` for now. The caller must check for errors.
pub(super) fn read_start(cx: &Cx) -> Option<BusinessDay> {
    let today = cx.site.today;
    let day = match cx.param("starts") {
        "tomorrow" => today.next(),
        "date" => cx.read_day("date")?,
        _ => return None,
    };
    if day < today || day > today.after_days(SCHEDULE_DAYS_MAX) {
        cx.reject("date", "items-bad-start");
    }
    (day > today).then_some(day)
}

/// Formats a start day as `from tomorrow` or `from Oct 16`.
pub(super) fn from_day(cx: &Cx, day: BusinessDay) -> String {
    if day == cx.site.today.next() {
        return t!(cx, "items-from-tomorrow");
    }
    let is_soon = day < cx.site.today.after_days(180);
    t!(
        cx,
        "items-from-day",
        day = if is_soon {
            cx.short_date(day)
        } else {
            cx.date(day)
        }
    )
}

/// An item as it will be after a scheduled change.
pub(super) struct FutureItem<'a> {
    pub change: &'a UpcomingChange,
    item: &'a Item,
}

impl FutureItem<'_> {
    /// Formats the change as `3.29 from tomorrow`.
    pub fn describe(&self, cx: &Cx, now: &Item) -> String {
        let from = from_day(cx, cx.local(self.change.starts_ms).business_day());
        if self.item.exact_price() == now.exact_price() {
            return t!(cx, "items-changes-from", from = from);
        }
        format!("{} {from}", cx.price(self.item.exact_price()))
    }
}

/// Returns the scheduled changes of each of these items, earliest first.
pub(super) fn upcoming<'a>(
    records: &'a SiteRecords,
    ids: &[ItemId],
) -> BTreeMap<ItemId, Vec<FutureItem<'a>>> {
    let mut found = BTreeMap::from_iter(ids.iter().map(|id| (id.clone(), Vec::new())));
    for change in &records.scheduled {
        for record in &change.records {
            if let Record::Item(item) = record
                && let Some(list) = found.get_mut(&item.id)
            {
                list.push(FutureItem { change, item });
            }
        }
    }
    found
}

/// Renders a form that changes an item's price and then returns to `back_url`.
pub fn price_form(cx: &Cx, item: &Item, back_url: &str) -> Html {
    let price = field(cx, "price", t!(cx, "items-new-price") + &per_unit(item));
    let price = price
        .decimal()
        .value(cx.locale.format_decimal(item.exact_price()));
    let body = html! {
        (if cx.path == "/items/view" { price } else { price.autofocus() })
        (start_fields(cx))
        (form::buttons(cx, "items-save-price", ""))
    };
    form::post(
        &cx.url("/items/price", &[("id", &item.id.0), ("back", back_url)]),
        body,
    )
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let item = super::requested(cx, "id")?;
    let body = html! {
        .card.pad.stack { (super::item_cell(cx, &records, &item)) (price_form(cx, &item, &cx.back("/items"))) }
    };
    cx.page("items-change-price", body)
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let item = super::requested(cx, "id")?;
    match submit(cx, &item)? {
        Some((message, saved)) => cx.saved(&cx.back("/items"), message, &saved),
        None => page(cx),
    }
}

/// Rejects a scheduled change that leaves an item at today's price while another price for it is waiting.
/// Only differences are written, so the change would not end that other price.
pub(super) fn check_pending(cx: &Cx, records: &SiteRecords, is_left_out: &dyn Fn(&Item) -> bool) {
    for record in records.scheduled.iter().flat_map(|change| &change.records) {
        if let Record::Item(pending) = record
            && let Some(item) = records.items.get(&pending.id)
            && item.exact_price() != pending.exact_price()
            && is_left_out(item)
        {
            return cx.reject("", t!(cx, "items-pending-price", name = item.description));
        }
    }
}

/// Shows `message` if a scheduled change writes an item that `is_concerned`, because a form cannot amend that change.
pub(super) fn pending_notice(
    cx: &Cx,
    records: &SiteRecords,
    is_concerned: &dyn Fn(&Item) -> bool,
    message: &'static str,
) -> Html {
    let mut pending = records.scheduled.iter().flat_map(|change| &change.records);
    let is_shown = pending.any(|record| matches!(record, Record::Item(item) if is_concerned(item)));

    html! { @if is_shown { (cx.notice(crate::widgets::Tint::Warn, message)) } }
}

/// Saves the posted price and returns its confirmation, or `None` if the form has errors.
pub(super) fn submit(cx: &Cx, item: &Item) -> OfficeResult<Option<(String, SavedChange)>> {
    let starts = read_start(cx);
    let changed = read_price(cx, item);
    // Only differences are written, so this would not end a temporary price that has yet to start.
    if starts.is_some() && changed.as_ref() == Some(item) {
        cx.reject("price", "items-same-price");
    }
    if cx.has_errors() {
        return Ok(None);
    }

    let name = &item.description;
    let price = cx
        .locale
        .format_price(changed.as_ref().unwrap_or(item).exact_price());
    let message = match starts {
        None if cx.site.settings.guarantees(item)
            && changed.as_ref().is_some_and(|new| new.price > item.price) =>
        {
            t!(cx, "labels-price-waits", name = name, price = price)
        }
        None => t!(cx, "items-price-saved", name = name, price = price),
        Some(day) => t!(
            cx,
            "items-price-scheduled",
            name = name,
            price = price,
            from = from_day(cx, day)
        ),
    };
    let command = AdminCommand::SaveItem {
        item: Some(item.id.clone()),
        fields: Box::new(ItemFields {
            price: Some(cx.plain_amount(cx.param("price")).unwrap_or_default()),
            ..ItemFields::default()
        }),
    };
    let saved = cx.attempt("price", cx.submit(command, starts))?;
    Ok(saved.map(|saved| (message, saved)))
}
