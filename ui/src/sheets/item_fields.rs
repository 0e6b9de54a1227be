//! The fields that the item editor and custom amounts share, and the confirmation of a custom amount.

use api::DepartmentTiles;
use lucide_icons::Icon;
use money::{Currency, Money};

use crate::sheet::{Page, PageBlock, SheetButton, SheetContext, SheetField, Tone};
use crate::state::Model;
use crate::texts::localize_with_args;

pub(super) const PRICE: &str = "price";
pub(super) const DEPARTMENT: &str = "department";
pub(super) const TAX: &str = "tax";
/// The ids of the buttons that answer a [`PriceDoubt`].
pub(super) const KEEP_PRICE: &str = "keep-price";
pub(super) const USE_SUGGESTION: &str = "use-suggestion";
pub(super) const CHANGE_PRICE: &str = "change-price";
/// The value of the option for no department.
pub(super) const NO_DEPARTMENT: &str = "(none)";
/// The id of the tax category that every store can use.
const UNTAXED: &str = "none";

/// A price of at least this many dollars is doubted if it was typed without a decimal separator.
const WHOLE_PRICE_MIN_USD: i64 = 50;
/// A new price of at least this many dollars is always doubted.
const HIGH_PRICE_USD: i64 = 1000;

pub(super) fn currency(model: &Model) -> Currency {
    model
        .view
        .as_ref()
        .map_or(Currency::USD, |view| view.currency)
}

pub(super) fn price_field(model: &Model, submits: &str) -> SheetField {
    SheetField::amount(PRICE, model.localize("item-price"))
        .suffix(i18n::currency_symbol(currency(model)))
        .required()
        .submits(submits)
}

/// Returns the options for a department field, ordered by name, after the option for no department.
pub(super) fn department_options(model: &Model) -> Vec<(String, String)> {
    let departments = model.tiles.departments.iter();
    let mut options = Vec::from_iter(departments.map(|one| (one.id.0.clone(), one.name.clone())));
    options.sort_by_cached_key(|(_, name)| catalog::fold_text(name));
    let none = model.localize("item-no-department").to_owned();
    options.insert(0, (NO_DEPARTMENT.to_owned(), none));
    options
}

pub(super) fn tax_field(model: &Model) -> SheetField {
    let taxes = model.view.iter().flat_map(|view| &view.taxes);
    let mut options = Vec::from_iter(taxes.map(|(id, name)| (id.0.clone(), name.clone())));
    if !options.iter().any(|(id, _)| id == UNTAXED) {
        options.push((
            UNTAXED.to_owned(),
            model.localize("item-untaxed").to_owned(),
        ));
    }
    SheetField::list(TAX, model.localize("prompt-tax"), options).required()
}

/// Sets the tax to the usual one for the chosen department, and returns that department.
pub(super) fn follow_department(cx: &mut SheetContext<'_>) -> Option<DepartmentTiles> {
    let tiles = &cx.model.tiles;
    let chosen = cx.values().text(DEPARTMENT);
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
pub(super) fn entered_price(cx: &mut SheetContext<'_>) -> Option<Money> {
    let amount = cx.model.locale().parse_amount(cx.values().text(PRICE));
    let price = amount.and_then(|amount| Money::parse(&amount, currency(cx.model)).ok());
    if price.is_none() {
        cx.set_error(PRICE, cx.model.localize("item-price-invalid"));
    }
    price
}

/// A price that is probably a typo, and must be confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct PriceDoubt {
    pub price: Money,
    /// The price that the digits mean if the decimal separator was forgotten.
    pub suggestion: Option<Money>,
}

impl PriceDoubt {
    /// Returns a doubt if `price`, which was typed as `typed`, is implausible.
    pub fn about(price: Money, typed: &str) -> Option<PriceDoubt> {
        let currency = price.currency();
        let minor = price.minor();
        let unit = 10_i64.pow(currency.minor_digits());
        let lacks_separator = unit > 1 && !typed.contains(['.', ',']);
        let is_large = minor >= currency.approx_minor_for_usd(WHOLE_PRICE_MIN_USD);
        let is_doubtful =
            (lacks_separator && is_large) || minor >= currency.approx_minor_for_usd(HIGH_PRICE_USD);
        is_doubtful.then(|| PriceDoubt {
            price,
            suggestion: lacks_separator.then(|| Money::from_minor(minor / unit, currency)),
        })
    }

    /// Returns the question. Enter goes back to the price, so pressing it twice never confirms a typo.
    pub fn page(&self, model: &Model, name: &str) -> Page {
        let locale = model.locale();
        let with_price =
            |id, price| localize_with_args(locale, id, &[("price", &locale.format_money(price))]);
        let explanation = model.localize("price-doubt-new");
        let question = with_price("price-doubt-question", self.price);
        let mut page = Page::new(model.localize("price-doubt-title"))
            .subtitle(name)
            .back(CHANGE_PRICE)
            .block(PageBlock::hero(
                Icon::TriangleAlert,
                Tone::Warning,
                question,
                explanation,
            ))
            .button(SheetButton::new(
                KEEP_PRICE,
                with_price("price-doubt-keep", self.price),
            ));
        if let Some(price) = self.suggestion {
            page = page.button(SheetButton::new(
                USE_SUGGESTION,
                with_price("price-doubt-use", price),
            ));
        }
        page.button(SheetButton::new(CHANGE_PRICE, model.localize("price-doubt-change")).primary())
    }

    /// Returns the price that a button confirms. Otherwise, moves the focus back to the price field.
    pub fn answer(self, button: &str, cx: &mut SheetContext<'_>) -> Option<Money> {
        let price = match button {
            KEEP_PRICE => Some(self.price),
            USE_SUGGESTION => self.suggestion,
            _ => None,
        };
        match price {
            Some(price) => cx.set(PRICE, cx.model.locale().format_decimal(price)),
            None => cx.focus(PRICE),
        }
        price
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn doubts_prices_that_look_like_typos() {
        let check = |currency, typed: &str, expected: Option<Option<&str>>| {
            let money = |text: &str| Money::parse(text, currency).unwrap();
            let doubt = PriceDoubt::about(money(typed), typed);
            let suggestion = doubt.map(|doubt| doubt.suggestion);
            assert_eq!(suggestion, expected.map(|text| text.map(money)), "{typed}");
        };
        let usd = Currency::USD;
        check(usd, "1700", Some(Some("17.00")));
        check(usd, "99", Some(Some("0.99")));
        check(usd, "17", None);
        check(usd, "99.00", None);
        check(usd, "1700.00", Some(None));
        check("JPY".parse().unwrap(), "1700", None);
    }
}
