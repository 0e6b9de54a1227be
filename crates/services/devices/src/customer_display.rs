//! The text that the card terminal shows to the customer during a sale.

use catalog::Locale;
use model::Totals;

use crate::localizer::Localizer;
use i18n::printout;

/// Returns one row each for the subtotal, discounts, deposits, tax and total. The discount, deposit and tax
/// rows are omitted if their amount is zero.
pub fn customer_display_rows(totals: &Totals, locale: Locale) -> Vec<String> {
    let localizer = Localizer(locale);
    let row = |phrase, amount| {
        format!(
            "{} {}",
            localizer.text(phrase),
            localizer.format_money(amount)
        )
    };
    let adjustments = [
        (printout::DISCOUNTS, -totals.discount),
        (printout::DEPOSITS, totals.deposits),
        (printout::TAX, totals.tax_added),
    ];
    let adjustments = adjustments
        .into_iter()
        .filter(|(_, amount)| !amount.is_zero());
    let mut rows = vec![row(printout::ITEMS, totals.gross)];
    rows.extend(adjustments.map(|(phrase, amount)| row(phrase, amount)));
    let label = printout::Total {
        currency: totals.total.currency().code(),
    }
    .localize(localizer.0);
    rows.push(format!("{label} {}", localizer.format_money(totals.total)));
    rows
}
