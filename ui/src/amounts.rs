//! The one rule for typing an amount of money. Digits fill from the right in minor units, so `500` is $5.00. A
//! decimal separator is taken as written, so `20.` is $20.00. Weights and quantities are not amounts.

use catalog::Locale;
use money::{Currency, Money};

use crate::numbers::format_total;
use crate::state::Model;

/// A number with this many digits and no separator is a barcode.
pub(crate) const BARCODE_DIGITS_MIN: usize = 8;

/// The most change, and the highest price, that need no confirmation, in US dollars or the local equivalent.
const PLAUSIBLE_CHANGE_USD: i64 = 100;
const PLAUSIBLE_PRICE_USD: i64 = 500;

/// Returns the amount that was typed as decimal text. It may have more decimals than the currency, as a unit cost
/// does.
pub fn decimal(text: &str, currency: Currency, locale: Locale) -> Option<String> {
    let text = text.trim();
    if !crate::entry::is_all_digits(text) {
        return locale.parse_amount(text);
    }

    let minor = text.parse().ok()?;
    (text.len() < BARCODE_DIGITS_MIN).then(|| Money::from_minor(minor, currency).to_string())
}

/// Returns the amount that was typed, or `None` if the text is not an amount in this currency.
pub fn parse(text: &str, currency: Currency, locale: Locale) -> Option<Money> {
    Money::parse(&decimal(text, currency, locale)?, currency).ok()
}

/// Returns the formatted amount that text stands for. Other text is returned as it is.
pub fn display(text: &str, currency: Currency, locale: Locale) -> String {
    let amount = parse(text, currency, locale);
    amount.map_or_else(|| text.to_owned(), |amount| format_total(amount, locale))
}

/// Returns whether a typed amount needs no confirmation. It is cash for the amount `due`, or else a price.
pub fn is_plausible(amount: Money, due: Option<Money>) -> bool {
    let usd = |dollars| amount.currency().approx_minor_for_usd(dollars);
    let most = due.map_or(usd(PLAUSIBLE_PRICE_USD), |due| {
        due.minor().abs() + usd(PLAUSIBLE_CHANGE_USD)
    });
    amount.minor() <= most
}

impl Model {
    /// Returns the store's currency, once the lane has started.
    pub fn currency(&self) -> Option<Currency> {
        Some(self.view.as_ref()?.currency)
    }

    /// Returns the currency for a screen that opens only after the lane has started.
    pub fn store_currency(&self) -> Currency {
        self.currency().unwrap_or(Currency::USD)
    }

    /// Returns a typed amount in the store's currency as decimal text, which is what commands take.
    pub fn parse_amount(&self, text: &str) -> Option<String> {
        decimal(text, self.currency()?, self.locale())
    }
}
