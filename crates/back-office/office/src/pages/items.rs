//! The Items pages, and the pictures, search and price form that other pages reuse.

mod bulk;
pub(crate) mod categories;
mod departments;
mod edit;
mod files;
mod find;
mod import;
mod labels;
mod list;
mod photos;
mod price;
mod product;
mod tiles;
mod variants;
mod view;

use std::sync::Arc;

use catalog::{Item, ItemCode, RecordId, TaxCategory, TaxId};
use itertools::Itertools;
use maud::{Html, html};

use crate::{Cx, OfficeError, OfficeResult, PageRoute, Permit, SiteRecords, t};

pub use find::{look_up, picked, picker, search};
pub use photos::picture;
pub use price::price_form;

pub(crate) fn routes() -> Vec<PageRoute> {
    use Permit::{AddItems, Catalog, View};
    vec![
        PageRoute::get("/items", View, list::page),
        PageRoute::post("/items", Catalog, list::save_price),
        PageRoute::get("/items/view", View, view::page),
        PageRoute::post("/items/archive", Catalog, view::archive),
        PageRoute::get("/items/suggest", View, find::suggest),
        PageRoute::form("/items/price", Catalog, price::page, price::save),
        PageRoute::get("/items/price/effect", Catalog, list::typed_price_effect),
        PageRoute::form("/items/new", AddItems, edit::page, edit::save),
        PageRoute::form("/items/edit", Catalog, edit::page, edit::save),
        PageRoute::form("/items/product", Catalog, product::page, product::save),
        PageRoute::form("/items/variants", Catalog, variants::page, variants::save),
        PageRoute::form(
            "/items/labels",
            Permit::Settings,
            labels::page,
            labels::save,
        ),
        PageRoute::get("/items/image", View, photos::image),
        PageRoute::get("/items/photo", View, photos::photo),
        PageRoute::post("/items/photo", Catalog, photos::save),
        PageRoute::form("/items/bulk", Catalog, bulk::page, bulk::page),
        PageRoute::form(
            "/items/departments",
            Catalog,
            departments::page,
            departments::save,
        ),
        PageRoute::post("/items/departments/remove", Catalog, departments::remove),
        PageRoute::form(
            categories::PATH,
            Catalog,
            categories::page,
            categories::save,
        ),
        PageRoute::form("/items/tiles", Catalog, tiles::page, tiles::save),
        PageRoute::form("/items/import", Catalog, import::page, import::page),
        PageRoute::get("/items/export", View, files::export),
    ]
}

/// Renders an item's picture, its linked name, its code and its department.
pub fn item_cell(cx: &Cx, records: &SiteRecords, item: &Item) -> Html {
    html! {
        .item {
            (picture(cx, item))
            a href=(view_url(cx, item)) { (item.description) small { (subtitle(records, item)) } }
        }
    }
}

fn subtitle(records: &SiteRecords, item: &Item) -> String {
    let code = item
        .codes
        .first()
        .map_or_else(|| item.id.number().to_owned(), ItemCode::to_printed);
    format!("{code} · {}", department_name(records, item))
}

fn department_name<'a>(records: &'a SiteRecords, item: &'a Item) -> &'a str {
    let department = records
        .departments
        .get(&item.department)
        .filter(|it| !it.is_removed());
    department.map_or(&item.department.0, |it| &it.name)
}

/// Returns whether an id stands for several stores' general taxes, which no one name or rate describes.
fn is_each_stores_tax(cx: &Cx, id: &TaxId) -> bool {
    id.0 == TaxId::STANDARD && cx.site.store_count > 1
}

fn tax_name(cx: &Cx, records: &SiteRecords, item: &Item) -> String {
    if is_each_stores_tax(cx, &item.tax) {
        return t!(cx, "items-general-tax");
    }

    let tax = records.taxes.get(&item.tax);
    tax.map_or(&item.tax.0, |tax| &tax.name).clone()
}

fn view_url(cx: &Cx, item: &Item) -> String {
    cx.link_to("/items/view", &item.id.0)
}

/// Returns the item whose id or number is in a parameter.
fn requested(cx: &Cx, name: &str) -> OfficeResult<Arc<Item>> {
    let records = cx.records()?;
    let numbered = || {
        records
            .items
            .get(&(&*records as &dyn catalog::Reference).item_id(cx.param(name)))
    };
    let item = records.items.get(&cx.param(name).into()).or_else(numbered);
    item.cloned().ok_or(OfficeError::NotFound)
}

fn department_options(records: &SiteRecords) -> Vec<(String, String)> {
    let current = records.departments.values().filter(|it| !it.is_removed());
    current
        .map(|it| (it.id.0.clone(), it.name.clone()))
        .sorted_by_cached_key(|(_, name)| catalog::fold_text(name))
        .collect()
}

/// Lists the taxes to choose from. A tax that has several ids in a store is listed once, as `current` if that is one of them.
fn tax_options(cx: &Cx, records: &SiteRecords, current: Option<&TaxId>) -> Vec<(String, String)> {
    let all = records.taxes.values().cloned().collect_vec();
    let is_listed = |tax: &&TaxCategory| match admin::twin_of(tax, &all) {
        _ if Some(&tax.id) == current || cx.site.store_count > 1 => true,
        Some(twin) => Some(&twin.id) != current && tax.id.0 == TaxId::STANDARD,
        None => !cx.is_one_store() || tax.own_version(&all).is_none(),
    };
    let listed = all.iter().filter(is_listed).collect_vec();

    let label = |tax: &TaxCategory| {
        if is_each_stores_tax(cx, &tax.id) {
            return t!(cx, "items-general-tax");
        }

        let rate = cx.locale.format_percent(tax.rate);
        let is_namesake = |it: &&&TaxCategory| {
            (&it.name, it.rate) == (&tax.name, tax.rate) && !is_each_stores_tax(cx, &it.id)
        };

        if listed.iter().filter(is_namesake).count() > 1 {
            format!("{} ({rate}, {})", tax.name, tax.id)
        } else {
            format!("{} ({rate})", tax.name)
        }
    };
    listed
        .iter()
        .map(|tax| (tax.id.0.clone(), label(tax)))
        .collect()
}

/// Reads a field whose value must be one of `options`.
fn read_option(cx: &Cx, name: &str, options: &[(String, String)]) -> Option<String> {
    cx.read(name, "items-bad-choice", |text| {
        options
            .iter()
            .any(|(key, _)| key == text)
            .then(|| text.to_owned())
    })
}
