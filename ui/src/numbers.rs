//! Formats amounts, and breaks them down into bills and coins. This module does not depend on egui.

use catalog::Locale;
use itertools::Itertools;
use model::{Receipt, Tender};
use money::{Currency, Money};

/// Returns the typographic minus sign for an amount that is owed to the customer, or else nothing.
fn sign(money: Money) -> &'static str {
    if money.is_negative() { "\u{2212}" } else { "" }
}

/// Formats an amount without a currency symbol, as on a sale line: `1,234.50`.
pub fn format_amount(money: Money, locale: Locale) -> String {
    format!("{}{}", sign(money), locale.format_amount(money.abs()))
}

/// Formats an amount with its currency symbol, as used for totals: `$21.24` or `21,24 €`.
pub fn format_total(money: Money, locale: Locale) -> String {
    format!("{}{}", sign(money), locale.format_money(money.abs()))
}

/// Returns the cash amounts that a customer is likely to hand over, in ascending order and without
/// duplicates.
///
/// The amounts are the next multiples of 5, 10, 20, 50 and 100 above `due`. These steps are scaled up for
/// currencies with large denominations.
pub fn suggested_cash_amounts(due: Money) -> Vec<Money> {
    if due.minor() <= 0 {
        return Vec::new();
    }

    let unit = due.currency().approx_minor_for_usd(1);
    [5, 10, 20, 50, 100]
        .into_iter()
        .map(|step| step * unit)
        .map(|step| due.minor().div_euclid(step).saturating_add(1) * step)
        .sorted()
        .dedup()
        .map(|minor| Money::from_minor(minor, due.currency()))
        .collect()
}

/// Returns the bill and coin denominations of a currency in minor units, largest first.
pub fn denominations(currency: Currency) -> Vec<i64> {
    let hundredths: &[i64] = match currency.code() {
        "CAD" => &[10_000, 5_000, 2_000, 1_000, 500, 200, 100, 25, 10, 5],
        "EUR" => &[
            20_000, 10_000, 5_000, 2_000, 1_000, 500, 200, 100, 50, 20, 10, 5, 2, 1,
        ],
        "USD" => &[10_000, 5_000, 2_000, 1_000, 500, 100, 25, 10, 5, 1],
        "GBP" => &[5_000, 2_000, 1_000, 500, 200, 100, 50, 20, 10, 5, 2, 1],
        "CHF" => &[
            100_000, 20_000, 10_000, 5_000, 2_000, 1_000, 500, 200, 100, 50, 20, 10, 5,
        ],
        _ => &[
            10_000, 5_000, 2_000, 1_000, 500, 200, 100, 50, 20, 10, 5, 2, 1,
        ],
    };
    let cent = currency.approx_minor_for_usd(1) / 100;
    if cent > 1 {
        return hundredths.iter().map(|value| value * cent).collect();
    }
    match currency.minor_digits() {
        0 => [10_000, 5_000, 2_000, 1_000, 500, 100, 50, 10, 5, 1].into(),
        _ => hundredths.to_vec(),
    }
}

/// Returns the cash that the customer receives: change plus any cash refund and cash back.
pub fn cash_due_to_customer(receipt: &Receipt) -> Money {
    let cash = receipt.tenders.iter().filter(|tender| tender.is_cash());
    let refunds = cash
        .map(Tender::amount)
        .filter(|amount| amount.is_negative());
    let cash_back = receipt.tenders.iter().filter_map(Tender::cash_back);
    let paid_out = cash_back.filter(|cash| !cash.is_negative());
    let due = paid_out.fold(receipt.change, |sum, cash| sum + cash);
    let due = refunds.fold(due, |sum, amount| sum - amount);

    debug_assert!(!due.is_negative(), "a paid sale owes the store nothing");
    due
}

/// Breaks an amount down into bills and coins, as pairs of count and denomination.
pub fn change_breakdown(amount: Money) -> Vec<(i64, Money)> {
    let mut left = amount.minor().max(0);
    let mut breakdown = Vec::new();
    for value in denominations(amount.currency()) {
        if left >= value {
            breakdown.push((left / value, Money::from_minor(value, amount.currency())));
            left %= value;
        }
    }

    debug_assert!(
        denominations(amount.currency())
            .iter()
            .all(|value| left < *value),
        "no coin is left out"
    );
    breakdown
}

#[cfg(test)]
mod tests {
    use catalog::Language;

    use super::*;

    fn money(text: &str, code: &str) -> Money {
        Money::parse(text, code.parse().unwrap()).unwrap()
    }

    #[test]
    fn totals_include_the_currency_symbol() {
        let check = |text: &str, code: &str, language: Language, expected: &str| {
            assert_eq!(format_total(money(text, code), language.into()), expected);
        };
        check("21.24", "USD", Language::English, "$21.24");
        check("-0.41", "USD", Language::English, "\u{2212}$0.41");
        check("21.24", "EUR", Language::German, "21,24 €");
        check("21.24", "CHF", Language::English, "CHF 21.24");
    }

    #[test]
    fn amounts_and_totals_read_back() {
        testkit::amounts::check_formatter(&format_amount);
        testkit::amounts::check_formatter(&format_total);
    }

    #[test]
    fn a_bill_drops_only_its_zero_cents() {
        for (text, code, language, country, expected) in [
            ("20.00", "USD", Language::English, "US", "$20"),
            ("0.25", "USD", Language::English, "US", "$0.25"),
            ("1000.00", "USD", Language::English, "US", "$1,000"),
            ("1000.00", "EUR", Language::German, "DE", "1.000 €"),
            ("10000", "JPY", Language::English, "JP", "¥10,000"),
            ("0.005", "KWD", Language::English, "KW", "KWD 0.005"),
        ] {
            let locale = Locale::new(language, country.parse().ok());
            assert_eq!(locale.format_denomination(money(text, code)), expected);
        }
    }

    #[test]
    fn suggests_round_cash_amounts() {
        let check = |due: &str, code: &str, expected: &str| {
            let amounts = suggested_cash_amounts(money(due, code));
            assert_eq!(amounts.iter().join(" "), expected, "{due}");
        };
        check("21.34", "USD", "25.00 30.00 40.00 50.00 100.00");
        check("3.10", "USD", "5.00 10.00 20.00 50.00 100.00");
        check("20.00", "USD", "25.00 30.00 40.00 50.00 100.00");
        check("96.00", "USD", "100.00");
        check("187.50", "USD", "190.00 200.00");
        check("0.00", "USD", "");
        check("830", "JPY", "1000 2000 5000 10000");
    }

    #[test]
    fn change_uses_the_fewest_bills_and_coins() {
        let given: Vec<String> = change_breakdown(money("8.76", "USD"))
            .iter()
            .map(|(count, value)| format!("{count} x {value}"))
            .collect();
        assert_eq!(given, ["1 x 5.00", "3 x 1.00", "3 x 0.25", "1 x 0.01"]);
    }
}
