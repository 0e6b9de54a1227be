//! The text that the card terminal shows to the customer during a sale.

use catalog::Language;
use model::Totals;

use crate::localizer::Localizer;
use i18n::paper;

/// Returns one row each for the subtotal, discounts, deposits, tax and total. Zero discounts, deposits and
/// tax are omitted.
pub fn customer_display(totals: &Totals, language: Language) -> Vec<String> {
    let localizer = Localizer(language);
    let row = |phrase, amount| format!("{} {}", localizer.text(phrase), localizer.money(amount));
    let adjustments = [
        (paper::DISCOUNTS, -totals.discount),
        (paper::DEPOSITS, totals.deposits),
        (paper::TAX, totals.tax_added),
    ];
    let adjustments = adjustments
        .into_iter()
        .filter(|(_, amount)| !amount.is_zero());
    let mut rows = vec![row(paper::ITEMS, totals.gross)];
    rows.extend(adjustments.map(|(phrase, amount)| row(phrase, amount)));
    let label = paper::Total {
        currency: totals.total.currency().code(),
    }
    .localize(localizer.0);
    rows.push(format!("{label} {}", localizer.money(totals.total)));
    rows
}
