//! Changes many items at once. The URL holds the selection and the change, so getting it shows a preview, and
//! posting to it applies the change.

use std::collections::BTreeSet;

use catalog::{Item, Record};
use maud::{Markup, Render, html};
use money::{Money, Rate, Unit};

use super::list::{self, FILTERS, ListedItem};
use super::price::{self, UnitMargin};
use super::{department_options, read_option, tax_options};
use crate::form::{self, field};
use crate::table::{DataCell, DataTable};
use crate::widgets::Tint;
use crate::{Cx, PageResult, Permit, SiteRecords, t};

const ACTIONS: [(&str, &str); 10] = [
    ("percent-up", "items-bulk-percent-up"),
    ("percent-down", "items-bulk-percent-down"),
    ("price-up", "items-bulk-price-up"),
    ("price-down", "items-bulk-price-down"),
    ("set-price", "items-bulk-set-price"),
    ("set-minimum", "items-bulk-minimum"),
    ("department", "items-bulk-department"),
    ("tax", "items-bulk-tax"),
    ("archive", "items-archive"),
    ("restore", "items-restore"),
];
/// The last digits that a price can be given.
const ENDINGS: [&str; 6] = ["9", "0", "99", "95", "50", "00"];

enum BulkChange {
    /// Multiplies prices by a number of millionths, and then adds an amount.
    Price {
        factor: i64,
        minor: i64,
        ending: &'static str,
    },
    MinStock(i64),
    Department(String),
    Tax(String),
    Archived(bool),
}

impl BulkChange {
    fn read(cx: &Cx, records: &SiteRecords) -> Option<BulkChange> {
        let ending = ENDINGS
            .into_iter()
            .find(|it| *it == cx.param("ending"))
            .unwrap_or("");
        let price = |factor, minor| BulkChange::Price {
            factor,
            minor,
            ending,
        };

        let amount = || cx.read_money("value").map(Money::minor);
        let parse = |text: &str| {
            Rate::parse_percent(&i18n::parse_decimal(text.trim_end_matches(['%', ' ']))?).ok()
        };
        let rate = || {
            cx.read("value", "items-bad-percent", parse)
                .map(Rate::millionths)
        };

        Some(match cx.param("change") {
            "percent-up" => price(Rate::SCALE + rate()?, 0),
            "percent-down" => price(Rate::SCALE - rate()?, 0),
            "price-up" => price(Rate::SCALE, amount()?),
            "price-down" => price(Rate::SCALE, -amount()?),
            "set-price" => BulkChange::Price {
                factor: 0,
                minor: amount()?,
                ending: "",
            },
            "set-minimum" => BulkChange::MinStock(cx.read_quantity("value", Unit::Each)?.milli()),
            "department" => {
                BulkChange::Department(read_option(cx, "to", &department_options(records))?)
            }
            "tax" => BulkChange::Tax(read_option(cx, "tax", &tax_options(cx, records))?),
            "archive" => BulkChange::Archived(true),
            "restore" => BulkChange::Archived(false),
            _ => return None,
        })
    }

    /// Returns the changed item, or `None` if the change does not suit it.
    fn apply(&self, cx: &Cx, old: &Item) -> Option<Item> {
        let mut item = old.clone();
        match self {
            &BulkChange::Price {
                factor,
                minor,
                ending,
            } => {
                let how = &old.selling;
                let is_fractional = old.exact_price().is_fractional();
                let is_special = how.open_price
                    || how.gift_card
                    || how.is_deposit
                    || old.price.is_zero()
                    || is_fractional;

                item.price = Money::from_minor(
                    new_price(old.price.minor(), factor, minor, ending)?,
                    old.price.currency(),
                );
                if is_special
                    || old.price.currency() != cx.currency()
                    || admin::check_item(&item).is_err()
                {
                    return None;
                }
            }
            BulkChange::MinStock(milli) => item.selling.min_stock_milli = Some(*milli),
            BulkChange::Department(id) => item.department.0.clone_from(id),
            BulkChange::Tax(id) => item.tax.0.clone_from(id),
            BulkChange::Archived(archived) => item.archived = *archived,
        }
        Some(item)
    }

    fn cell(&self, cx: &Cx, records: &SiteRecords, item: &Item) -> DataCell {
        match self {
            BulkChange::Price { .. } => DataCell::money(cx, item.price),
            BulkChange::MinStock(_) => {
                DataCell::text(cx.level_of(item, item.selling.min_stock_milli))
            }
            BulkChange::Department(_) => DataCell::text(super::department_name(records, item)),
            BulkChange::Tax(_) => DataCell::text(super::tax_name(records, item)),
            BulkChange::Archived(_) => DataCell::label(
                cx,
                if item.archived {
                    "items-archived"
                } else {
                    "items-active"
                },
            ),
        }
    }
}

/// Rounds half up to the nearest price with the ending, but never against the direction of the change. Returns
/// `None` if the price would not be positive.
fn new_price(old: i64, factor: i64, minor: i64, ending: &str) -> Option<i64> {
    let old = i128::from(old);
    let scale = i128::from(Rate::SCALE);
    let exact = old * i128::from(factor) + i128::from(minor) * scale;
    let step = 10_i128.pow(ending.len() as u32);
    let last = ending.parse::<i128>().unwrap_or(0);
    let nearest = (exact - last * scale + step * scale / 2).div_euclid(step * scale) * step + last;
    let direction = (exact - old * scale).signum();
    let new = if (nearest - old) * direction < 0 {
        nearest + direction * step
    } else {
        nearest
    };
    i64::try_from(new).ok().filter(|new| *new > 0 && exact > 0)
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let ids = BTreeSet::from_iter(cx.params("id"));
    let mut items = list::select(cx, &records, usize::MAX)?.items;
    items.retain(|row| ids.is_empty() || ids.contains(&*row.item.id.0));
    let starts = price::read_start(cx);

    let mut preview = html! {};
    if let Some(change) = BulkChange::read(cx, &records)
        && !cx.has_errors()
    {
        let mut changed = Vec::new();
        for row in &items {
            changed.extend(change.apply(cx, &row.item).map(|new| (row, new)));
        }
        let skipped = items.len() - changed.len();
        if starts.is_some() {
            price::check_pending(cx, &records, &|item| {
                changed.iter().any(|(_, new)| new == item)
            });
        }

        changed.retain(|(row, new)| *row.item != *new);
        let count = changed.len();
        let new = changed.iter().map(|(_, new)| Record::Item(new.clone()));
        if cx.is_post
            && !cx.has_errors()
            && let Some(saved) = cx.attempt(
                "",
                cx.submit(admin::AdminCommand::SaveRecords(new.collect()), starts),
            )?
        {
            let message = match starts {
                None => t!(cx, "items-bulk-saved", count = count),
                Some(day) => t!(
                    cx,
                    "items-bulk-scheduled",
                    count = count,
                    from = price::from_day(cx, day)
                ),
            };
            let back = cx.url("/items", &FILTERS.map(|name| (name, cx.param(name))));
            return cx.saved(&back, message, &saved);
        }

        let buttons = form::buttons(cx, t!(cx, "items-bulk-apply", count = count), "");
        let apply = form::post_here(cx, buttons);
        preview = html! {
            @if skipped > 0 { (cx.notice(Tint::Warn, t!(cx, "items-bulk-skipped", count = skipped))) }
            (cx.card_with_aside(
                "items-preview",
                html! { @if count > 0 { (apply) } },
                table(cx, &records, &change, &changed),
            ))
        };
    }

    let body =
        html! { .bulk { (change_form(cx, &records, items.len())) .stack #preview { (preview) } } };
    cx.page("items-bulk", body)
}

fn change_form(cx: &Cx, records: &SiteRecords, count: usize) -> Markup {
    let input = |name, label| field(cx, name, label).value(cx.param(name));
    let actions = cx.options(&ACTIONS);
    let mut endings = cx.options(&[("", "items-no-rounding")]);
    endings.extend(ENDINGS.map(|ending| {
        let example = cx.amount(new_price(342, Rate::SCALE, 0, ending).unwrap_or(0));
        (
            ending.to_owned(),
            t!(
                cx,
                "items-ending-option",
                digits = ending,
                example = cx.number(example)
            ),
        )
    }));

    html! {
        form.card.pad.form action="/items/bulk#preview" novalidate data-previewed {
            @for name in FILTERS.iter().chain(&["id", "scope"]) {
                @for value in cx.params(name) { (form::hidden(name, value)) }
            }
            div { h2 { (t!(cx, "items-selected", count = count)) } small { (t!(cx, "items-selected-hint")) } }
            (input("change", "items-change").select(actions))
            .for-value { (input("value", "items-value").decimal()) }
            .for-ending { (input("ending", "items-ending").select(endings)) }
            .for-department { (input("to", "items-department").select(department_options(records))) }
            .for-tax { (input("tax", "items-tax").select(tax_options(cx, records))) }
            (price::start_fields(cx))
            div { button.btn.go[!cx.has("change")] { (t!(cx, "items-preview")) } }
        }
    }
}

fn table(
    cx: &Cx,
    records: &SiteRecords,
    change: &BulkChange,
    changed: &[(&ListedItem, Item)],
) -> Markup {
    let mut table = DataTable::new(cx, "bulk-change", "items-preview")
        .column("items-item")
        .numeric("items-before")
        .numeric("items-after")
        .when_empty("items-no-changes")
        .paged();
    if cx.may(Permit::Costs) {
        table = table.optional_numeric("items-margin");
    }

    for (row, new) in cx.current_page(changed) {
        let name = DataCell::text(&new.description).note(&super::subtitle(records, new));
        let mut cells = vec![
            name,
            change.cell(cx, records, &row.item),
            change.cell(cx, records, new),
        ];
        if cx.may(Permit::Costs) {
            let margin = UnitMargin::of(records, new, row.stock.cost);
            let exported = margin.map(|it| it.text(cx)).unwrap_or_default();
            cells.push(DataCell::new(list::margin(cx, margin), exported));
        }
        table.row(cells);
    }

    table.render()
}

#[cfg(test)]
mod tests {
    use super::new_price;

    #[test]
    fn prices_get_the_nearest_ending_in_the_direction_of_the_change() {
        for (old, percent, minor, ending, expected) in [
            (349, 110, 0, "", Some(384)),
            (349, 110, 0, "9", Some(379)),
            (349, 110, 0, "99", Some(399)),
            (310, 101, 0, "99", Some(399)),
            (390, 99, 0, "99", Some(299)),
            (310, 100, 0, "99", Some(299)),
            (349, 100, 1, "00", Some(400)),
            (69, 90, 0, "99", None),
            (69, 100, -70, "50", None),
            (i64::MAX, 200, 0, "", None),
        ] {
            assert_eq!(
                new_price(old, percent * 10_000, minor, ending),
                expected,
                "{old} {percent}% {ending}"
            );
        }
    }
}
