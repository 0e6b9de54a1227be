//! The form for a new item, or for all fields of an existing item.
//!
//! The form carries its texts as they were when the page was opened. Only the fields that the user changed are
//! saved, so a form that was left open does not revert someone else's change.

use std::collections::BTreeMap;

use admin::{AdminCommand, ItemFields, ItemFlag};
use catalog::{DepartmentId, Item, ItemCode, ItemId};
use itertools::Itertools;
use maud::html;
use money::Unit;

use super::{requested, view_url};
use crate::form::{self, field};
use crate::pages::stock::suppliers;
use crate::{Cx, OfficeError, OfficeResult, PageResult, Permit, SiteRecords, t};

const UNITS: [Unit; 6] = [
    Unit::Each,
    Unit::Kilogram,
    Unit::Pound,
    Unit::Meter,
    Unit::Liter,
    Unit::Hour,
];

/// Each checkbox's label, which is also its name.
const FLAGS: [(&str, ItemFlag); 6] = [
    ("items-open-price", ItemFlag::OpenPrice),
    ("items-ask-serial", ItemFlag::AskSerial),
    ("items-by-lot", ItemFlag::ByLot),
    ("items-not-returnable", ItemFlag::NotReturnable),
    ("items-fee", ItemFlag::Fee),
    ("items-gift-card", ItemFlag::GiftCard),
];

fn is_new(cx: &Cx) -> bool {
    cx.path == "/items/new"
}

/// Returns whether the form offers to leave a new item's tax to its category.
pub(super) fn leaves_tax_open(cx: &Cx) -> bool {
    let mut defaults = cx.site.settings.categories.values();

    // Each of several stores may have defaults of its own.
    !cx.has("id") && (!cx.is_one_store() || defaults.any(|it| it.tax.is_some()))
}

/// Returns the item that the form starts with.
fn initial(cx: &Cx, records: &SiteRecords) -> OfficeResult<Item> {
    if !is_new(cx) {
        return Ok(Item::clone(&*requested(cx, "id")?));
    }

    let taxes = records.taxes.values().cloned().collect_vec();
    Ok(Item {
        description: cx.param("description").to_owned(),
        codes: Vec::from_iter(
            admin::parse_scan(cx.param("code"), false, &records.settings, cx.site.now)
                .map(|it| it.code),
        ),
        ..admin::blank_item(&taxes, cx.currency())
    })
}

/// Returns the departments and the taxes to choose from. They include the defaults, which are created when they
/// are first used, and the item's own, which perhaps only the stores define.
pub(super) fn choices(cx: &Cx, records: &SiteRecords, item: &Item) -> [Vec<(String, String)>; 2] {
    let complete =
        |mut options: Vec<(String, String)>, default: &str, name: i18n::Text, own: &str| {
            for (id, name) in [(default, name.localize(cx.locale)), (own, own)] {
                if options.iter().all(|(known, _)| known != id) {
                    options.push((id.to_owned(), name.to_owned()));
                }
            }
            options
        };
    [
        complete(
            super::department_options(records),
            DepartmentId::OTHER,
            i18n::store::OTHER_ITEMS,
            &item.department.0,
        ),
        complete(
            super::tax_options(cx, records, Some(&item.tax)),
            "none",
            i18n::printout::UNTAXED,
            &item.tax.0,
        ),
    ]
}

fn decimal(cx: &Cx, number: Option<impl std::fmt::Display>) -> String {
    number
        .map(|it| cx.locale.format_decimal(it))
        .unwrap_or_default()
}

/// Formats a code as it is printed, unless that would be read back as another kind of code.
pub(super) fn code_text(code: &ItemCode) -> String {
    Some(code.to_printed())
        .filter(|text| ItemCode::parse(text).is_ok_and(|it| it == *code))
        .unwrap_or_else(|| code.key())
}

/// Returns the text of each field, as a browser would post it untouched.
fn texts(cx: &Cx, item: &Item) -> OfficeResult<BTreeMap<&'static str, String>> {
    let mut options = item.selling.clone();
    let cost = if cx.may(Permit::Costs) {
        cx.stock_of(item)?.cost
    } else {
        None
    };
    let min_stock = options.min_stock_milli.map(|milli| milli as f64 / 1000.0);
    let records = cx.records()?;
    let supplier = options
        .supplier
        .as_ref()
        .and_then(|name| suppliers::listed_name(&records, name));
    let mut attributes = item
        .selling
        .attributes
        .iter()
        .map(|(name, value)| format!("{name}={value}"));

    let mut texts = BTreeMap::from([
        ("description", item.description.clone()),
        (
            "price",
            decimal(cx, (!is_new(cx)).then(|| item.exact_price())),
        ),
        ("sold_by", item.sold_by.symbol().to_owned()),
        ("cost", decimal(cx, cost)),
        ("department", item.department.0.clone()),
        (
            "subcategory",
            options.subcategory.clone().unwrap_or_default(),
        ),
        (
            "net_quantity",
            options
                .net_quantity
                .map(|it| it.to_string())
                .unwrap_or_default(),
        ),
        (
            "tax",
            if leaves_tax_open(cx) {
                String::new()
            } else {
                item.tax.0.clone()
            },
        ),
        ("codes", item.codes.iter().map(code_text).join("\n")),
        ("min_stock", decimal(cx, min_stock)),
        ("supplier", supplier.unwrap_or_default()),
        (
            "supplier_code",
            options.supplier_code.clone().unwrap_or_default(),
        ),
        ("case_size", decimal(cx, options.case_size)),
        ("brand", item.brand.clone().unwrap_or_default()),
        ("age", decimal(cx, item.age_min)),
        ("deposit", decimal(cx, item.deposit)),
        ("floor", decimal(cx, options.floor)),
        ("tare", options.tare_grams.to_string()),
        ("attributes", attributes.join(" ")),
    ]);
    for (name, flag) in FLAGS {
        if *flag.of(&mut options) {
            texts.insert(name, "on".to_owned());
        }
    }
    Ok(texts)
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let item = initial(cx, &records)?;
    let texts = texts(cx, &item)?;
    let original = serde_json::to_string(&texts).map_err(OfficeError::unavailable)?;

    let input = |name: &str, label| field(cx, name, label).value(&texts[name]);
    let [departments, mut taxes] = choices(cx, &records, &item);
    if leaves_tax_open(cx) {
        taxes.insert(0, (String::new(), t!(cx, "category-tax")));
    }
    let units = UNITS.map(|unit| match unit.symbol() {
        "" => (String::new(), t!(cx, "items-piece")),
        symbol => (symbol.to_owned(), symbol.to_owned()),
    });
    let (title, cancel) = if is_new(cx) {
        ("items-new", cx.back("/items"))
    } else {
        ("items-edit", view_url(cx, &item))
    };

    let fields = html! {
        @if !is_new(cx) { (form::hidden("original", cx.posted("original").unwrap_or(&original))) }
        (input("description", "items-name").autofocus())
        @if is_new(cx) && cx.may(Permit::Catalog) {
            div { (cx.small_button(&cx.link("/items/product"), "items-product")) }
        }
        .cols {
            (input("price", "items-price").decimal())
            (input("sold_by", "items-sold-by").select(units.into()))
            @if cx.may(Permit::Costs) { (input("cost", "items-cost").decimal().hint("items-cost-hint")) }
        }
        .cols {
            (input("department", "items-department").select(departments))
            (input("subcategory", "items-subcategory").hint("items-subcategory-hint"))
            (input("tax", "items-tax").select(taxes))
        }
        (input("codes", "items-codes").lines(2).hint("items-codes-hint"))
        (input("min_stock", "items-min-stock").decimal().hint("items-min-stock-hint"))
        .cols {
            (input("supplier", "items-supplier").select(suppliers::options(&records)))
            (input("supplier_code", "items-supplier-code"))
            (input("case_size", "items-case-size").integer())
        }
        details open[cx.has_errors()] {
            summary { (t!(cx, "items-more-options")) }
            .stack {
                .cols {
                    (input("brand", "items-brand"))
                    (input("net_quantity", "items-net-quantity"))
                    (input("age", "items-age").integer())
                    (input("deposit", "items-deposit").decimal())
                    (input("floor", "items-floor").decimal())
                    (input("tare", "items-tare").integer())
                }
                (input("attributes", "items-attributes").hint(i18n::admin::BAD_ATTRIBUTES.localize(cx.locale).to_owned()))
                div { @for (name, _) in FLAGS { (field(cx, name, name).checkbox(texts.contains_key(name))) } }
            }
        }
        (form::buttons(cx, "form-save", &cancel))
    };
    cx.page(
        title,
        html! { .card.pad.form-card { (form::post_here(cx, fields)) } },
    )
}

/// Reads the fields that the user changed. The caller must check for errors.
fn read_fields(cx: &Cx, item: &Item) -> ItemFields {
    // The form for a new item has no original, so every field that is filled in counts as changed.
    let original: BTreeMap<String, String> =
        serde_json::from_str(cx.param("original")).unwrap_or_default();
    let before = |name: &str| original.get(name).map_or("", String::as_str);
    let text = |name: &str| (cx.param(name) != before(name)).then(|| cx.param(name).to_owned());
    // A text that is not a number is passed on as it is, to be refused.
    let amount = |name: &str| text(name).map(|it| cx.plain_amount(&it).unwrap_or(it));
    let integer = |name: &str, max| match text(name)?.as_str() {
        "" => Some(0),
        _ => cx.read_integer(name, 0, max),
    };

    let old_codes = before("codes").lines().collect_vec();
    let new_codes = cx.param("codes").lines().map(str::trim).collect_vec();
    let added = new_codes.iter().filter(|code| !old_codes.contains(code));
    let removed = item.codes.iter().filter(|code| {
        let text = code_text(code);
        old_codes.contains(&text.as_str()) && !new_codes.contains(&text.as_str())
    });
    let flags = FLAGS
        .into_iter()
        .filter_map(|(name, flag)| Some((flag, !text(name)?.is_empty())));

    ItemFields {
        description: text("description"),
        price: amount("price"),
        sold_by: text("sold_by").and_then(|it| UNITS.into_iter().find(|unit| unit.symbol() == it)),
        department: text("department"),
        subcategory: text("subcategory"),
        net_quantity: text("net_quantity"),
        tax: text("tax").map(catalog::TaxId),
        age_min: integer("age", 99).map(|years| years as u8),
        add_codes: added.map(ToString::to_string).collect(),
        remove_codes: removed.cloned().collect(),
        min_stock: text("min_stock").map(|it| i18n::parse_decimal(&it).unwrap_or(it)),
        supplier: text("supplier"),
        supplier_code: text("supplier_code"),
        case_size: text("case_size"),
        brand: text("brand"),
        cost: amount("cost"),
        deposit: amount("deposit"),
        floor: amount("floor"),
        tare_grams: integer("tare", 100_000).map(|grams| grams as u32),
        attributes: text("attributes"),
        flags: flags.collect(),
        ..ItemFields::default()
    }
}

/// Derives an item number from the form, so that a resubmitted form gets the same one, and registers need not
/// agree on the next. It has nine digits, which no barcode or PLU code has.
fn new_number(cx: &Cx) -> ItemId {
    let seed = u64::from_str_radix(&cx.form_id()[..12], 16).unwrap_or_default();
    ItemId(format!("8{:08}", seed % 100_000_000))
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let mut item = initial(cx, &*cx.records()?)?;
    let mut fields = Box::new(read_fields(cx, &item));
    if cx.has_errors() {
        return page(cx);
    }
    if is_new(cx) {
        let number = new_number(cx);
        item.id = (&*cx.records()? as &dyn catalog::Reference).new_id(&number.0);
        fields.number = Some(number);
    }

    let command = AdminCommand::SaveItem {
        item: (!is_new(cx)).then(|| item.id.clone()),
        fields,
    };
    let Some(saved) = cx.attempt("", cx.submit(command, None))? else {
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
        t!(cx, "items-saved", name = cx.param("description")),
        &saved,
    )
}
