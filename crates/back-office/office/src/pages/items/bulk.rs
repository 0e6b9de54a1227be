//! Changes many items at once. The URL holds the selection and the change, so getting it shows a preview, and
//! posting to it applies the change.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Item, Record};
use itertools::Itertools;
use maud::{Html, ToHtml, html};
use money::{Money, Rate, Unit};

use super::list::{self, FILTERS, ListedItem};
use super::price::{self, UnitMargin};
use super::{department_options, read_option, tax_options};
use crate::form::{self, field};
use crate::pages::promotions;
use crate::pages::stock::suppliers;
use crate::table::{DataCell, DataTable};
use crate::widgets::Tint;
use crate::{Cx, OfficeResult, PageReply, PageResult, Permit, SiteRecords, t};

const ACTIONS: [(&str, &str); 12] = [
    ("percent-up", "items-bulk-percent-up"),
    ("percent-down", "items-bulk-percent-down"),
    ("price-up", "items-bulk-price-up"),
    ("price-down", "items-bulk-price-down"),
    ("sale", "items-bulk-sale"),
    ("set-price", "items-bulk-set-price"),
    ("set-minimum", "items-bulk-minimum"),
    ("department", "items-bulk-department"),
    ("tax", "items-bulk-tax"),
    ("supplier", "items-bulk-supplier"),
    ("archive", "items-archive"),
    ("restore", "items-restore"),
];
/// The maximum number of items that one sale lists. Every register reads the list whenever a promotion changes.
const SALE_ITEMS_MAX: usize = 5000;
/// The last digits that a price can be given.
const ENDINGS: [&str; 6] = ["9", "0", "99", "95", "50", "00"];
/// The field that identifies the preview whose button was pressed.
const SHOWN: &str = "shown";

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
    Supplier(String),
    Archived(bool),
}

impl BulkChange {
    fn read(cx: &Cx, records: &SiteRecords) -> Option<BulkChange> {
        let ending = ENDINGS
            .into_iter()
            .find(|it| *it == cx.param("ending") && cx.param("change") != "sale")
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
            "percent-down" | "sale" => price(Rate::SCALE - rate()?, 0),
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
            "tax" => BulkChange::Tax(read_option(cx, "tax", &tax_options(cx, records, None))?),
            "supplier" => {
                BulkChange::Supplier(read_option(cx, "supplier", &suppliers::options(records))?)
            }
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
            BulkChange::Supplier(name) => item.selling.supplier = Some(name.clone()),
            BulkChange::Archived(archived) => item.archived = *archived,
        }
        Some(item)
    }

    fn cell(&self, cx: &Cx, records: &SiteRecords, item: &Item) -> DataCell {
        match self {
            BulkChange::Price { .. } => DataCell::money(cx, item.price),
            BulkChange::Supplier(_) => {
                DataCell::text(item.selling.supplier.as_deref().unwrap_or_default())
            }
            BulkChange::MinStock(_) => {
                DataCell::text(cx.level_of(item, item.selling.min_stock_milli))
            }
            BulkChange::Department(_) => DataCell::text(super::department_name(records, item)),
            BulkChange::Tax(_) => DataCell::text(super::tax_name(cx, records, item)),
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

/// Identifies the items and prices of a preview, so that a percentage is not applied to prices that have changed since.
fn digest(changed: &[(&ListedItem, Item)]) -> String {
    let mut hasher = blake3::Hasher::new();
    for (_, item) in changed.iter().sorted_by_key(|(_, item)| &item.id) {
        hasher.update(format!("{} {}\n", item.id.0, item.price).as_bytes());
    }

    hasher.finalize().to_hex().to_string()
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let ids = BTreeSet::from_iter(cx.params("id"));
    let mut items = list::select(cx, &records, usize::MAX)?.items;
    let found = items.len();
    if ids.is_empty() {
        items.retain(|row| has_whole_words(&records, &row.item, cx.param("q")));
    } else {
        items.retain(|row| ids.contains(&*row.item.id.0));
    }
    let partial = if ids.is_empty() {
        found - items.len()
    } else {
        0
    };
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
        let is_sale = cx.param("change") == "sale";
        if starts.is_some() && !is_sale {
            price::check_pending(cx, &records, &|item| {
                changed.iter().any(|(_, new)| new == item)
            });
        }

        changed.retain(|(row, new)| *row.item != *new);
        let shown = digest(&changed);
        if cx.is_post && cx.has(SHOWN) && cx.param(SHOWN) != shown {
            cx.reject("", "items-bulk-stale");
        }

        let count = changed.len();
        let new = changed.iter().map(|(_, new)| Record::Item(new.clone()));
        if is_sale && cx.is_post {
            let selected = &items;
            let items = Vec::from_iter(changed.iter().map(|(row, _)| &*row.item));
            let on_sale = BTreeSet::from_iter(items.iter().map(|it| &it.id));
            let others = selected
                .iter()
                .map(|row| &*row.item)
                .filter(|it| !on_sale.contains(&it.id));
            if let Some(reply) = start_sale(cx, &records, &items, &others.collect_vec(), starts)? {
                return Ok(reply);
            }
        } else if cx.is_post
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
        let apply = form::post_here(cx, html! { (form::hidden(SHOWN, &shown)) (buttons) });
        preview = html! {
            @if skipped > 0 { (cx.notice(Tint::Warn, t!(cx, "items-bulk-skipped", count = skipped))) }
            @if is_sale && is_for_whole_departments(cx) {
                (cx.notice(Tint::Warn, "items-bulk-later-items"))
            } @else if is_sale && changed.iter().any(|(_, it)| it.product().is_some()) {
                (cx.notice(Tint::Info, "items-bulk-later-variants"))
            }
            @if count > 0 { (cx.card("items-departments", by_department(cx, &records, &change, &changed))) }
            (cx.card_with_aside(
                "items-preview",
                html! { @if count > 0 { (apply) } },
                table(cx, &records, &change, &changed),
            ))
        };
    }

    let body = html! { .bulk { (change_form(cx, &records, items.len())) .stack #preview {
        @if partial > 0 { (cx.notice(Tint::Info, t!(cx, "items-bulk-partial", count = cx.number(partial)))) }
        (preview)
    } } };
    cx.page("items-bulk", body)
}

/// Returns whether each word of a search is a whole word of the item's name, brand or department, or one of its
/// codes. A search also matches inside words, but a change to "ham" must not reach shampoo.
fn has_whole_words(records: &SiteRecords, item: &Item, search: &str) -> bool {
    let words = |text: &str| {
        let folded = catalog::fold_text(text);
        let words = folded
            .split(|c: char| !c.is_alphanumeric())
            .filter(|it| !it.is_empty());
        Vec::from_iter(words.map(str::to_owned))
    };
    let typed = words(search);
    if typed.is_empty() {
        return true;
    }

    let brand = item.brand.as_deref().unwrap_or_default();
    let codes = item
        .codes
        .iter()
        .map(catalog::ItemCode::to_printed)
        .join(" ");
    let own = words(&format!(
        "{} {brand} {} {} {codes}",
        item.description,
        super::department_name(records, item),
        item.id
    ));

    let is_plural = |long: &str, short: &str| {
        short.len() > 2 && matches!(long.strip_prefix(short), Some("s" | "es"))
    };
    let is_same = |one: &str, other: &str| {
        one.trim_start_matches('0') == other.trim_start_matches('0')
            || is_plural(one, other)
            || is_plural(other, one)
    };
    typed
        .iter()
        .all(|word| own.iter().any(|it| is_same(it, word)))
}

/// Returns whether a sale names departments, and so covers the items that are added to them later. A category below a
/// department is only a part of it.
fn is_for_whole_departments(cx: &Cx) -> bool {
    let is_subcategory = catalog::Category::parse(cx.param("department"))
        .levels()
        .next()
        .is_some();

    !is_subcategory && !["q", "tab", "id"].iter().any(|it| cx.has(it))
}

/// Creates a promotion for the items, which leaves out the `skipped` ones. Returns `None` if the form has errors.
fn start_sale(
    cx: &Cx,
    records: &SiteRecords,
    items: &[&Item],
    skipped: &[&Item],
    starts: Option<model::BusinessDay>,
) -> OfficeResult<Option<PageReply>> {
    let until = cx.if_given("until", Cx::read_day);
    if until.is_some_and(|day| day < starts.unwrap_or(cx.site.today)) {
        cx.reject("until", "items-bad-start");
    }

    let (list, ids) = if !is_for_whole_departments(cx) {
        (
            "items",
            items.iter().map(|it| it.id.0.clone()).collect_vec(),
        )
    } else {
        (
            "departments",
            items
                .iter()
                .map(|it| it.department.0.clone())
                .unique()
                .collect_vec(),
        )
    };
    if !(1..=SALE_ITEMS_MAX).contains(&ids.len()) {
        cx.reject(
            "",
            t!(cx, "items-bulk-sale-size", max = cx.number(SALE_ITEMS_MAX)),
        );
    }

    let Some(rate) = promotions::read_percent(cx, "value").filter(|_| !cx.has_errors()) else {
        return Ok(None);
    };
    let mut keys = toml::Table::new();
    keys.insert(list.to_owned(), ids.into());
    if list == "items" {
        name_whole_products(&mut keys, records, items);
    }
    if list == "departments" && !skipped.is_empty() {
        let ids = Vec::from_iter(skipped.iter().map(|it| it.id.0.clone()));
        let except = toml::Table::from_iter([("items".to_owned(), ids.into())]);
        keys.insert("except".to_owned(), except.into());
    }
    keys.insert(
        "percent_off".to_owned(),
        rate.to_string().trim_end_matches('%').into(),
    );
    for (key, day) in [("from", starts), ("until", until)] {
        keys.extend(day.map(|day| (key.to_owned(), day.to_string().into())));
    }
    promotions::create(cx, records, keys)
}

/// Names the products of which all variants are on sale, so that a size that is added later is on sale too.
fn name_whole_products(keys: &mut toml::Table, records: &SiteRecords, items: &[&Item]) {
    let chosen = BTreeSet::from_iter(items.iter().map(|it| &it.id));
    let mut products = BTreeSet::from_iter(items.iter().filter_map(|it| it.product()));
    let others = records
        .items
        .values()
        .filter(|it| !it.archived && !chosen.contains(&it.id));
    for product in others.filter_map(|it| it.product()) {
        products.remove(product);
    }

    let single = items
        .iter()
        .filter(|it| it.product().is_none_or(|id| !products.contains(id)));
    let single = single.map(|it| it.id.0.clone()).collect_vec();
    let products = products.iter().map(|it| it.0.clone()).collect_vec();
    for (list, ids) in [("items", single), ("products", products)] {
        keys.remove(list);
        keys.extend((!ids.is_empty()).then(|| (list.to_owned(), ids.into())));
    }
}

/// Sums up a change for each department, which shows a selection that is wider than intended.
fn by_department<'a>(
    cx: &'a Cx,
    records: &SiteRecords,
    change: &BulkChange,
    changed: &[(&ListedItem, Item)],
) -> DataTable<'a> {
    let mut sums = BTreeMap::<&str, [i64; 3]>::new();
    for (row, new) in changed {
        let parts = [1, row.item.price.minor(), new.price.minor()];
        for (sum, part) in sums
            .entry(super::department_name(records, &row.item))
            .or_default()
            .iter_mut()
            .zip(parts)
        {
            *sum = sum.saturating_add(part);
        }
    }

    let has_prices = matches!(change, BulkChange::Price { .. });
    let mut table = DataTable::new(cx, "bulk-departments", "items-departments")
        .column("items-department")
        .numeric("nav-items");
    if has_prices {
        table = table
            .numeric("items-bulk-average-before")
            .numeric("items-bulk-average-after");
    }

    for (name, [count, before, after]) in sums.into_iter().sorted_by_key(|(_, sums)| -sums[0]) {
        let averages = [before, after].map(|sum| DataCell::money(cx, cx.amount(sum / count)));
        let averages = has_prices.then_some(averages).into_iter().flatten();
        table.row(
            [DataCell::text(name), DataCell::number(cx, count)]
                .into_iter()
                .chain(averages),
        );
    }
    table
}

fn change_form(cx: &Cx, records: &SiteRecords, count: usize) -> Html {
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
            .for-supplier { (input("supplier", "items-supplier").select(suppliers::options(records))) }
            .for-tax { (input("tax", "items-tax").select(tax_options(cx, records, None))) }
            (price::start_fields(cx))
            .for-sale { (field(cx, "until", "items-bulk-until").date(cx.param("until"))) }
            div { button.btn.go[!cx.has("change")] { (t!(cx, "items-preview")) } }
        }
    }
}

fn table(
    cx: &Cx,
    records: &SiteRecords,
    change: &BulkChange,
    changed: &[(&ListedItem, Item)],
) -> Html {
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

    table.to_html()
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
