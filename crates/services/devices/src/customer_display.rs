//! The text that the card terminal shows to the customer during a sale.

use catalog::Locale;
use model::Totals;

use crate::receipt::{subtotals, total_label};

/// Returns one row each for the subtotal, discounts, deposits, tax and total. The discount, deposit and tax
/// rows are omitted if their amount is zero.
pub fn customer_display_rows(totals: &Totals, locale: Locale) -> Vec<String> {
    let mut rows = Vec::new();
    for (phrase, amount) in subtotals(totals) {
        let label = phrase.localize(locale);
        rows.push(format!("{label} {}", locale.format_amount(amount)));
    }

    let label = total_label(totals.total, locale);
    rows.push(format!("{label} {}", locale.format_amount(totals.total)));
    rows
}
