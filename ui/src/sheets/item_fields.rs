//! The fields that the item editor and custom amounts share.

use api::DepartmentTiles;
use money::Money;

use crate::sheet::{SheetContext, SheetField};
use crate::state::Model;

pub const PRICE: &str = "price";
pub const DEPARTMENT: &str = "department";
pub const TAX: &str = "tax";
/// The value of the option for no department.
pub const NO_DEPARTMENT: &str = "(none)";
/// The id of the tax category that every store can use.
const UNTAXED: &str = "none";

pub fn price_field(model: &Model, submits: &str) -> SheetField {
    SheetField::amount(PRICE, model.localize("item-price"))
        .required()
        .submits(submits)
}

/// Returns the options for a department field, ordered by name, after the option for no department.
pub fn department_options(model: &Model) -> Vec<(&str, &str)> {
    let departments = model.tiles.departments.iter();
    let mut options = Vec::from_iter(departments.map(|one| (&*one.id.0, &*one.name)));
    options.sort_by_cached_key(|(_, name)| catalog::fold_text(name));
    options.insert(0, (NO_DEPARTMENT, model.localize("item-no-department")));
    options
}

pub fn tax_field(model: &Model) -> SheetField {
    let taxes = model.view.iter().flat_map(|view| &view.taxes);
    let mut options = Vec::from_iter(taxes.map(|(id, name)| (id.0.as_str(), name.as_str())));
    if !options.iter().any(|(id, _)| *id == UNTAXED) {
        options.push((UNTAXED, model.localize("item-untaxed")));
    }
    SheetField::list(TAX, model.localize("prompt-tax"), options).required()
}

/// Sets the tax to the usual one for the chosen department, and returns that department.
pub fn follow_department(cx: &mut SheetContext<'_>) -> Option<DepartmentTiles> {
    let tiles = &cx.model.tiles;
    let chosen = cx.text(DEPARTMENT);
    let department = tiles
        .departments
        .iter()
        .find(|one| one.id.0 == chosen)
        .cloned();
    let tax = department.as_ref().and_then(|one| one.tax.as_ref());
    let tax = tax
        .or(tiles.default_tax.as_ref())
        .map_or(UNTAXED, |tax| &tax.0);
    cx.set(TAX, tax.to_owned());
    department
}

/// Returns the price in the price field, or shows an error there.
pub fn entered_price(cx: &mut SheetContext<'_>) -> Option<Money> {
    let price = cx
        .values()
        .money(PRICE, cx.model.store_currency(), cx.model.locale());
    if price.is_none() {
        cx.reject(PRICE, "item-price-invalid");
    }
    price
}
