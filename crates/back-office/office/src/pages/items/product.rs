//! The form that creates all variants of a product, and the list of an item's variants.

use admin::{AdminCommand, ItemFields, ProductFields};
use catalog::{Item, Variant, fold_text};
use itertools::Itertools;
use maud::{Html, html};

use super::{picture, requested, view_url};
use crate::form::{self, field};
use crate::widgets::list_row;
use crate::{Cx, OfficeResult, PageResult, Permit, SiteRecords, t};

const OPTION_NUMBERS: [usize; 3] = [1, 2, 3];

/// Returns the variants on sale of the item's product, with sizes from small to large.
pub(super) fn variants<'a>(records: &'a SiteRecords, item: &Item) -> Vec<(&'a Item, &'a Variant)> {
    let Some(product) = item.product() else {
        return Vec::new();
    };
    let mut variants = records
        .items
        .values()
        .filter_map(|it| Some((&**it, it.selling.variant.as_deref()?)))
        .filter(|(it, variant)| variant.product == *product && !it.archived)
        .sorted_by_key(|(_, variant)| variant.position)
        .collect_vec();

    let orders = option_values(&variants);
    variants.sort_by_cached_key(|(_, variant)| {
        let places = variant.options.iter().zip(&orders);
        Vec::from_iter(places.map(|((_, value), order)| order.iter().position(|it| it == value)))
    });
    variants
}

/// Returns the values of each option in their natural order.
pub(super) fn option_values<'a>(variants: &[(&Item, &'a Variant)]) -> Vec<Vec<&'a str>> {
    let count = variants.iter().map(|(_, it)| it.options.len()).max();
    let values_at = |place: usize| {
        let options = variants.iter().filter_map(|(_, it)| it.options.get(place));
        let mut values = options
            .map(|(_, value)| value.as_str())
            .unique()
            .collect_vec();
        api::sort_naturally(&mut values, |value| *value);
        values
    };
    (0..count.unwrap_or(0)).map(values_at).collect()
}

pub(super) fn variants_card(cx: &Cx, records: &SiteRecords, item: &Item) -> OfficeResult<Html> {
    let stock = cx.stock()?;
    let add = html! { @if cx.may(Permit::Catalog) {
        @if item.product().is_some() {
            (cx.small_button(&cx.link_to("/items/variants", &item.id.0), "variants-edit"))
        }
        (cx.small_button(&cx.link_to("/items/product", &item.id.0), "items-add-variant"))
    } };
    let rows = html! { .list { @for (it, variant) in variants(records, item) {
        @let on_hand = cx.level_of(it, stock.of(&it.id).milli);
        @let note = format!("{}: {on_hand}", t!(cx, "items-on-hand"));
        (list_row(&view_url(cx, it), picture(cx, it), &variant.label(), &note, html! { (cx.price(it.exact_price())) }))
    } } };
    Ok(cx.card_with_aside("items-variants", add, rows))
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let item = if cx.has("id") {
        Item::clone(&*requested(cx, "id")?)
    } else {
        admin::blank_item(
            &records.taxes.values().cloned().collect_vec(),
            cx.currency(),
        )
    };
    let name = item
        .selling
        .variant
        .as_ref()
        .map_or(&item.description, |it| &it.name);
    let [departments, mut taxes] = super::edit::choices(cx, &records, &item);
    let mut tax = item.tax.0.as_str();
    if super::edit::leaves_tax_open(cx) {
        taxes.insert(0, (String::new(), t!(cx, "category-tax")));
        tax = "";
    }
    let known = variants(&records, &item);

    let fields = html! {
        (field(cx, "description", "items-name").value(name).autofocus())
        @if !cx.has("id") {
            .cols {
                (field(cx, "price", "items-price").decimal())
                @if cx.may(Permit::Costs) { (field(cx, "cost", "items-cost").decimal()) }
            }
            .cols {
                (field(cx, "department", "items-department").select(departments).value(&item.department))
                (field(cx, "tax", "items-tax").select(taxes).value(tax))
            }
        }
        (super::price::pending_notice(cx, &records, &|it| known.iter().any(|(own, _)| own.id == it.id), "variants-pending"))
        (cx.hint("items-options-hint"))
        @for number in OPTION_NUMBERS { (option_fields(cx, &known, number)) }
        (form::buttons(cx, "form-save", &cx.back("/items")))
    };
    cx.form_page("items-product", fields)
}

fn option_fields(cx: &Cx, variants: &[(&Item, &Variant)], number: usize) -> Html {
    let options = variants
        .iter()
        .filter_map(|(_, it)| it.options.get(number - 1));
    let name = options.clone().next_back().map_or("", |(name, _)| name);
    let values = options
        .map(|(_, value)| value.as_str())
        .unique()
        .collect_vec();

    let text = if values.iter().any(|it| it.contains(',')) {
        values.join("; ") + ";"
    } else {
        values.join(", ")
    };
    html! { .cols {
        (field(cx, &format!("option-{number}"), t!(cx, "items-option", number = number)).value(name))
        (field(cx, &format!("values-{number}"), t!(cx, "items-option-values", number = number)).value(text))
    } }
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let amount = |name| {
        cx.given(name)
            .map(|typed| cx.plain_amount(&typed).unwrap_or(typed))
    };
    let options = OPTION_NUMBERS.map(|number| {
        // Semicolons separate values that contain commas.
        let values = cx.param(&format!("values-{number}"));
        let values = values.split(if values.contains(';') { ';' } else { ',' });
        (
            cx.param(&format!("option-{number}")).to_owned(),
            Vec::from_iter(values.map(str::to_owned)),
        )
    });
    if cx.has("id") {
        reject_omitted_values(cx, &options)?;
    }

    let name = cx.param("description");
    let product = ProductFields {
        item: cx.given("id").map(catalog::ItemId),
        shared: ItemFields {
            description: Some(name.to_owned()),
            price: amount("price"),
            cost: amount("cost"),
            department: cx.given("department"),
            tax: cx.given("tax").map(catalog::TaxId),
            ..ItemFields::default()
        },
        options: options.into(),
    };

    let command = AdminCommand::SaveProduct(Box::new(product));
    let message = t!(cx, "items-saved", name = name);
    cx.save_form(command, &cx.link_with("/items", "q", name), message, page)
}

/// Rejects a list that lacks an existing value. Nobody could tell whether it was renamed or is no longer sold.
fn reject_omitted_values(cx: &Cx, options: &[(String, Vec<String>)]) -> OfficeResult<()> {
    let records = cx.records()?;
    let known = variants(&records, &*requested(cx, "id")?);
    let typed = options.iter().flat_map(|(_, values)| values);
    let typed = typed.map(|value| fold_text(value.trim())).collect_vec();

    for (values, number) in option_values(&known).into_iter().zip(OPTION_NUMBERS) {
        if let Some(value) = values
            .into_iter()
            .find(|it| !typed.contains(&fold_text(it)))
        {
            cx.reject(
                &format!("values-{number}"),
                t!(cx, "variants-value-omitted", value = value),
            );
        }
    }
    Ok(())
}
