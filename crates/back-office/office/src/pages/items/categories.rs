//! Lists a department's categories, and edits the defaults that each gives its items.

use std::collections::BTreeMap;

use admin::AdminCommand;
use catalog::{Category, CategoryDefaults, Reference};
use itertools::Itertools;
use maud::{Html, html};

use crate::form::{self, field};
use crate::{Cx, OfficeError, OfficeResult, PageResult, SiteRecords, t};

pub(super) const PATH: &str = "/items/category";
/// The field that asks for the saved defaults to be given to every item.
const APPLY: &str = "apply";
const AGE_MAX: i64 = 99;

/// Names a category with all of its levels: `Clothing › Tops`.
pub(crate) fn full_name(records: &SiteRecords, category: &Category) -> String {
    let id = category.department();
    let department = records.department(&id).map_or(id.0, |it| it.name);
    [department.as_str()]
        .into_iter()
        .chain(category.levels())
        .join(" › ")
}

/// Counts the items on sale in each category, including those in the categories below it.
pub(crate) fn counts(records: &SiteRecords) -> BTreeMap<Category, usize> {
    let on_sale = records.items.values().filter(|item| !item.archived);
    let direct = on_sale.counts_by(|item| (&item.department, item.selling.subcategory.as_deref()));

    let mut counts = BTreeMap::new();
    for ((department, subcategory), count) in direct {
        for level in Category::new(department, subcategory).lineage() {
            *counts.entry(level).or_default() += count;
        }
    }
    counts
}

/// States a category's defaults in words.
pub(super) fn summary(cx: &Cx, records: &SiteRecords, defaults: &CategoryDefaults) -> String {
    let tax = defaults
        .tax
        .iter()
        .map(|id| records.tax(id).map_or(id.0.clone(), |it| it.name));
    let age = defaults
        .age_min
        .filter(|years| *years > 0)
        .map(|years| format!("{years}+"));
    let ebt = defaults.ebt.map(|is_eligible| {
        t!(
            cx,
            if is_eligible {
                "category-ebt-yes"
            } else {
                "category-ebt-no"
            }
        )
    });
    tax.chain(age).chain(ebt).join(" · ")
}

fn requested(cx: &Cx, records: &SiteRecords) -> OfficeResult<Category> {
    let category = Category::parse(cx.param("id"));
    records
        .department(&category.department())
        .map(|_| category)
        .ok_or(OfficeError::NotFound)
}

fn defaults_form(cx: &Cx, records: &SiteRecords, category: &Category) -> Html {
    let own = records
        .settings
        .categories
        .get(category)
        .cloned()
        .unwrap_or_default();
    let unset = || [(String::new(), t!(cx, "category-unset"))];
    let taxes = unset()
        .into_iter()
        .chain(super::tax_options(cx, records, own.tax.as_ref()));
    let ebt = [("true", "category-ebt-yes"), ("false", "category-ebt-no")]
        .map(|(value, label)| (value.to_owned(), t!(cx, label)));
    let text = |value: Option<String>| value.unwrap_or_default();

    let fields = html! {
        p.soft { (t!(cx, "category-defaults-hint")) }
        @if !cx.is_one_store() { (cx.notice(crate::widgets::Tint::Info, "category-stores-own")) }
        (super::price::pending_notice(cx, records, &|it| category.contains(it) && !records.items.contains_key(&it.id), "category-pending"))
        @if let Some(parent) = category.lineage().nth(1) {
            @let inherited = summary(cx, records, &records.settings.defaults_of(&parent));
            @if !inherited.is_empty() { p.soft { (full_name(records, &parent)) ": " (inherited) } }
        }
        (field(cx, "tax", "items-tax").select(taxes.collect()).value(text(own.tax.map(|it| it.0))))
        (field(cx, "age", "items-age").integer().value(text(own.age_min.map(|it| it.to_string()))))
        @if cx.currency() == money::Currency::USD {
            (field(cx, "ebt", "category-ebt").select(unset().into_iter().chain(ebt).collect()).value(text(own.ebt.map(|it| it.to_string()))))
        }
        (form::buttons(cx, "form-save", &cx.link("/items/departments")))
    };
    form::post(&cx.link_to(PATH, &category.to_string()), fields)
}

/// Points out the items that lack some of their defaults, and offers to change them.
fn exceptions_form(cx: &Cx, records: &SiteRecords, category: &Category) -> Html {
    let members = records.items.values().filter(|it| category.contains(it));
    let mut differing = members
        .filter_map(|it| admin::with_defaults(it, &records.settings.defaults_of(&it.category())));
    let Some(first) = differing.next() else {
        return html! {};
    };

    let text = t!(
        cx,
        "category-differing",
        count = cx.number(1 + differing.count()),
        name = first.description
    );
    let fields = html! {
        (cx.notice(crate::widgets::Tint::Warn, text))
        (form::hidden(APPLY, "all"))
        .row { button.btn { (t!(cx, "category-apply")) } }
    };
    html! { .pad { (form::post(&cx.link_to(PATH, &category.to_string()), fields)) } }
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let category = requested(cx, &records)?;
    let depth = category.levels().count();
    let mut below = counts(&records);
    below.retain(|it, _| it.levels().count() == depth + 1 && it.lineage().contains(&category));

    let rows = html! {
        .list {
            @for (level, count) in &below {
                @let note = summary(cx, &records, &records.settings.defaults_of(level));
                (crate::widgets::list_row(&cx.link_to(PATH, &level.to_string()), html! {}, level.levels().last().unwrap_or_default(), &note, html! { (cx.number(count)) }))
            }
        }
        p.pad.soft { (t!(cx, "category-below-hint")) }
    };
    let body = html! {
        .two {
            (cx.card("category-defaults", html! {
                .pad { (defaults_form(cx, &records, &category)) }
                (exceptions_form(cx, &records, &category))
            }))
            (cx.card("category-below", rows))
        }
    };
    let items = cx.button(
        &cx.link_with("/items", "department", &category.to_string()),
        crate::Icon::Tag,
        "nav-items",
    );
    cx.page_with_actions(full_name(&records, &category), items, body)
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let category = requested(cx, &records)?;
    let message = t!(cx, "items-saved", name = full_name(&records, &category));
    let next = cx.link_to(PATH, &category.to_string());

    let command = if cx.has(APPLY) {
        AdminCommand::ApplyCategoryDefaults(category)
    } else {
        AdminCommand::SetCategoryDefaults(category, read_defaults(cx))
    };
    cx.save_form(command, &next, message, page)
}

fn read_defaults(cx: &Cx) -> CategoryDefaults {
    let age = cx
        .has("age")
        .then(|| cx.read_integer("age", 0, AGE_MAX))
        .flatten();

    CategoryDefaults {
        tax: cx.given("tax").map(catalog::TaxId),
        age_min: age.map(|years| years as u8),
        ebt: cx.param("ebt").parse().ok(),
    }
}
