//! The form for a new item, a new variant, or all fields of an existing item.
//!
//! The form carries the item as it was when the page was opened. Only the fields that the user changed are
//! saved, so a form that was left open does not revert someone else's change.

use catalog::{
    Attributes, Department, DepartmentId, Item, ItemCode, ItemId, Record, Reference,
    SellingOptions, TaxCategory,
};
use maud::{Markup, html};
use money::{Money, Rate, Unit, UnitCost};

use super::{find, price, read_option, requested, view_url};
use crate::form::{self, field};
use crate::{Cx, OfficeError, OfficeResult, PageResult, Permit, SiteRecords, t};

const NAME_CHARS_MAX: usize = 200;
const CODES_MAX: usize = 200;
const NO_TAX: &str = "none";
const UNITS: [Unit; 6] = [
    Unit::Each,
    Unit::Kilogram,
    Unit::Pound,
    Unit::Meter,
    Unit::Liter,
    Unit::Hour,
];

/// Returns each checkbox's label, which is also its name, and its value.
fn flags(how: &mut SellingOptions) -> [(&'static str, &mut bool); 6] {
    [
        ("items-open-price", &mut how.open_price),
        ("items-ask-serial", &mut how.ask_serial),
        ("items-by-lot", &mut how.by_lot),
        ("items-not-returnable", &mut how.not_returnable),
        ("items-fee", &mut how.fee),
        ("items-gift-card", &mut how.gift_card),
    ]
}

fn is_new(cx: &Cx) -> bool {
    cx.path == "/items/new"
}

/// Returns the item that the form starts with.
fn initial(cx: &Cx, records: &SiteRecords) -> OfficeResult<Item> {
    if !is_new(cx) {
        return Ok(Item::clone(&*requested(cx, "id")?));
    }
    if let Some(model) = records.item(&cx.param("id").into()) {
        let description = format!(
            "{}, ",
            model.description.split(", ").next().unwrap_or_default()
        );
        return Ok(Item {
            description,
            codes: Vec::new(),
            archived: false,
            ..model
        });
    }
    Ok(Item {
        id: "".into(),
        description: cx.param("description").to_owned(),
        department: DepartmentId::OTHER.into(),
        brand: None,
        sold_by: Unit::Each,
        price: Money::zero(cx.currency()),
        price_excess: 0,
        tax: records
            .tax(&"standard".into())
            .map_or(NO_TAX.into(), |tax| tax.id),
        age_min: None,
        deposit: None,
        codes: Vec::from_iter(find::parse_scan(cx, cx.param("code"), false).map(|it| it.code)),
        selling: SellingOptions::default(),
        archived: false,
    })
}

/// Returns the departments and taxes to choose from, with defaults that are created when they are first used.
fn choices(cx: &Cx, records: &SiteRecords, item: &Item) -> SiteRecords {
    let mut departments = records.departments.clone();
    let mut taxes = records.taxes.clone();
    let language = cx.site.settings.language;
    if records.department(&item.department).is_none() {
        let id = item.department.clone();
        let name = if id.0 == DepartmentId::OTHER {
            i18n::store::OTHER_ITEMS.localize(language)
        } else {
            &id.0
        };
        departments.insert(
            id.clone(),
            Department {
                name: name.to_owned(),
                id,
            },
        );
    }
    taxes.entry(NO_TAX.into()).or_insert_with(|| TaxCategory {
        id: NO_TAX.into(),
        name: i18n::printout::UNTAXED.localize(language).to_owned(),
        rate: Rate::ZERO,
        included: false,
        parts: Vec::new(),
    });
    SiteRecords {
        departments,
        taxes,
        ..SiteRecords::default()
    }
}

/// Includes the item's own tax, because head office may publish items whose tax only the stores define.
fn tax_options(cx: &Cx, choices: &SiteRecords, item: &Item) -> Vec<(String, String)> {
    let mut options = super::tax_options(cx, choices);
    options.extend(
        choices
            .tax(&item.tax)
            .is_none()
            .then(|| (item.tax.0.clone(), item.tax.0.clone())),
    );
    options
}

fn decimal(cx: &Cx, number: Option<impl std::fmt::Display>) -> String {
    number
        .map(|it| cx.locale.format_decimal(it))
        .unwrap_or_default()
}

/// Formats a code as it is printed, unless that would be read back as another kind of code.
fn code_text(code: &ItemCode) -> String {
    Some(code.to_printed())
        .filter(|text| ItemCode::parse(text).is_ok_and(|it| it == *code))
        .unwrap_or_else(|| code.key())
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let item = initial(cx, &records)?;
    let choices = choices(cx, &records, &item);
    let original = serde_json::to_string(&item).map_err(OfficeError::unavailable)?;
    let cost = decimal(cx, cx.host.stock(cx)?.of(&item.id).cost);
    let input = |name, label: &str| field(cx, name, t!(cx, label));
    let unit_name = |unit: Unit| {
        if unit.is_measured() {
            unit.symbol().to_owned()
        } else {
            t!(cx, "items-piece")
        }
    };
    let units = UNITS.map(|unit| (unit.symbol().to_owned(), unit_name(unit)));
    let price = (!item.id.0.is_empty()).then(|| item.exact_price());
    let codes = Vec::from_iter(item.codes.iter().map(code_text)).join("\n");
    let min_stock = item
        .selling
        .min_stock_milli
        .map(|milli| milli as f64 / 1000.0);
    let cancel = if is_new(cx) {
        cx.back("/items")
    } else {
        view_url(cx, &item)
    };
    let fields = html! {
        (form::hidden("original", cx.posted("original").unwrap_or(&original)))
        (input("description", "items-name").value(&item.description).hint(t!(cx, "items-name-hint")).autofocus())
        .cols {
            (input("price", "items-price").decimal().value(decimal(cx, price)))
            (input("unit", "items-sold-by").select(units.into()).value(item.sold_by.symbol()))
            @if cx.may(Permit::Costs) {
                (input("cost", "items-cost").decimal().value(&cost).hint(t!(cx, "items-cost-hint")))
                @if !is_new(cx) { (form::hidden("original-cost", cx.posted("original-cost").unwrap_or(&cost))) }
            }
        }
        .cols {
            (input("department", "items-department").select(super::department_options(&choices)).value(&item.department))
            (input("tax", "items-tax").select(tax_options(cx, &choices, &item)).value(&item.tax))
        }
        (input("codes", "items-codes").lines(2).value(codes).hint(t!(cx, "items-codes-hint")))
        (input("min_stock", "items-min-stock").decimal().value(decimal(cx, min_stock)).hint(t!(cx, "items-min-stock-hint")))
        (more_fields(cx, &item))
        (form::buttons(cx, &t!(cx, "form-save"), &cancel))
    };
    let title = t!(
        cx,
        if is_new(cx) {
            "items-new"
        } else {
            "items-edit"
        }
    );
    cx.page(
        &title,
        html! {},
        html! { .card.pad.form-card { (form::post(&cx.here(&[]), fields)) } },
    )
}

fn more_fields(cx: &Cx, item: &Item) -> Markup {
    let input = |name, label: &str| field(cx, name, t!(cx, label));
    let mut how = item.selling.clone();
    let attributes = Vec::from_iter(
        how.attributes
            .iter()
            .map(|(name, value)| format!("{name}={value}")),
    );
    html! {
        details open[cx.has_errors()] {
            summary { (t!(cx, "items-more-options")) }
            .stack {
                .cols {
                    (input("brand", "items-brand").value(item.brand.as_deref().unwrap_or("")))
                    (input("age", "items-age").integer().value(decimal(cx, item.age_min)))
                    (input("deposit", "items-deposit").decimal().value(decimal(cx, item.deposit)))
                    (input("floor", "items-floor").decimal().value(decimal(cx, how.floor)))
                    (input("tare", "items-tare").integer().value(how.tare_grams))
                }
                (input("attributes", "items-attributes").value(attributes.join(" ")).hint(t!(cx, "items-attributes-hint")))
                div { @for (name, is_set) in flags(&mut how) { (input(name, name).checkbox(*is_set)) } }
            }
        }
    }
}

fn read_codes(cx: &Cx, records: &SiteRecords, item: &Item) -> Vec<ItemCode> {
    let mut codes = Vec::new();
    for text in cx
        .param("codes")
        .lines()
        .map(str::trim)
        .filter(|text| !text.is_empty())
    {
        if let Some(kept) = item.codes.iter().find(|code| code_text(code) == text) {
            codes.extend((!codes.contains(kept)).then(|| kept.clone()));
            continue;
        }
        let scanned = find::parse_scan(cx, text, item.sold_by.is_weight()).map(|it| it.code);
        let is_badge = model::Pin(text.to_owned()).is_badge();
        let is_allowed =
            codes.len() < CODES_MAX && !is_badge && !catalog::code_contains_card_data(text);
        let code = match scanned.or_else(|| ItemCode::parse(text).ok()) {
            Some(code) if is_allowed => code,
            _ => {
                cx.reject("codes", t!(cx, "items-bad-code", line = codes.len() + 1));
                break;
            }
        };
        let holder = find::holder(records, &code)
            .cloned()
            .or_else(|| Some(find::look_up(cx, records, text)?.0));
        if let Some(other) = holder.filter(|other| other.id != item.id) {
            cx.reject(
                "codes",
                t!(
                    cx,
                    "items-code-taken",
                    code = text,
                    name = other.description
                ),
            );
            break;
        }
        codes.extend((!codes.contains(&code)).then_some(code));
    }
    codes
}

/// Applies the posted fields to `item`. The caller must check for errors.
fn read_item(
    cx: &Cx,
    records: &SiteRecords,
    choices: &SiteRecords,
    mut item: Item,
) -> Option<Item> {
    let filled = |name: &'static str| cx.has(name).then_some(name);
    let amount = |name| cx.read_money(filled(name)?).filter(|it| !it.is_zero());
    let integer = |name, max| cx.read_integer(filled(name)?, 0, max).filter(|it| *it > 0);
    item.description = cx
        .read_text("description", NAME_CHARS_MAX)
        .unwrap_or_default();
    item.brand = filled("brand").and_then(|name| cx.read_text(name, NAME_CHARS_MAX));
    item.sold_by = UNITS
        .into_iter()
        .find(|unit| unit.symbol() == cx.param("unit"))
        .unwrap_or(item.sold_by);
    item.department.0 =
        read_option(cx, "department", &super::department_options(choices)).unwrap_or_default();
    item.tax.0 = read_option(cx, "tax", &tax_options(cx, choices, &item)).unwrap_or_default();
    item.codes = read_codes(cx, records, &item);
    item.age_min = integer("age", 99).map(|age| age as u8);
    item.deposit = amount("deposit");
    let how = &mut item.selling;
    how.floor = amount("floor");
    how.tare_grams = integer("tare", 100_000).unwrap_or(0);
    how.min_stock_milli =
        filled("min_stock").and_then(|name| Some(cx.read_quantity(name, item.sold_by)?.milli()));
    let attributes = |name| {
        cx.read_text(name, NAME_CHARS_MAX)?;
        cx.read(name, t!(cx, "items-attributes-hint"), Attributes::parse)
    };
    how.attributes = filled("attributes")
        .and_then(attributes)
        .unwrap_or_default();
    for (name, is_set) in flags(how) {
        *is_set = cx.has(name);
    }
    how.fee |= how.is_deposit;
    if item.sold_by.is_measured()
        && (how.gift_card || how.is_deposit || how.ask_serial || item.deposit.is_some())
    {
        cx.reject("unit", t!(cx, "items-needs-pieces"));
    }
    price::read_price(cx, &item)
}

/// Derives an item number from the form, so that a resubmitted form gets the same one, and registers need not
/// agree on the next. It has nine digits, which no barcode or PLU code has.
fn new_id(cx: &Cx, records: &SiteRecords) -> ItemId {
    let seed = u64::from_str_radix(&cx.form_id()[..12], 16).unwrap_or_default();
    let mut numbers = (seed..).map(|number| format!("8{:08}", number % 100_000_000));
    let is_free = |id: &String| {
        find::look_up(cx, records, id)
            .is_none_or(|(it, _)| it.description == cx.param("description"))
    };
    ItemId(numbers.find(is_free).unwrap_or_default())
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let mut current = initial(cx, &records)?;
    if is_new(cx) {
        current.id = new_id(cx, &records);
        current.codes.clear();
    }
    let choices = choices(cx, &records, &current);
    let has_new_cost =
        cx.may(Permit::Costs) && cx.has("cost") && cx.param("cost") != cx.param("original-cost");
    let parse_cost = |text: &str| UnitCost::parse(&price::plain_amount(cx, text)?, cx.currency());
    let bad_cost = t!(cx, "form-bad-amount", example = cx.number("0.85"));
    let cost = if has_new_cost {
        cx.read("cost", bad_cost, parse_cost)
    } else {
        None
    };
    let item = match read_item(cx, &records, &choices, current.clone()) {
        Some(item) if !cx.has_errors() => item,
        _ => return page(cx),
    };
    let mut edited = Record::Item(item.clone());
    if !is_new(cx)
        && let Ok(original) = serde_json::from_str(cx.param("original"))
    {
        let fields = Record::Item(original).compare_fields(&edited);
        let current = Record::Item(current);
        for (field, _) in fields.into_iter().filter(|(_, differs)| !differs) {
            edited.copy_field(&current, &field);
        }
    }
    let department = choices
        .department(&item.department)
        .filter(|it| records.department(&it.id).is_none());
    let changes = [
        department.map(Record::Department),
        choices
            .tax(&item.tax)
            .filter(|it| records.tax(&it.id).is_none())
            .map(Record::Tax),
        Some(edited),
        cost.map(|_| Record::Stock {
            item: item.id.clone(),
            milli: None,
            cost,
        }),
        if is_new(cx) {
            super::tiles::with_new_item(&records, &item)
        } else {
            None
        },
    ];
    let Some(saved) = super::submit(cx, changes.into_iter().flatten().collect(), None)? else {
        return page(cx);
    };
    // At head office, a new item may be waiting for approval.
    let has_page = !cx.has("back") && cx.records()?.items.contains_key(&item.id);
    let next = if has_page {
        view_url(cx, &item)
    } else {
        cx.back("/items")
    };
    cx.saved(
        &next,
        &t!(cx, "items-saved", name = item.description),
        &saved,
    )
}
