//! Checks the reader of amounts, and with it the formatters that every front end shares.

use catalog::{Language, Locale};
use money::Money;
use testkit::amounts::{check_formatter, currencies, read};

#[test]
fn the_reader_follows_the_country_and_refuses_malformed_amounts() {
    assert!(currencies().len() > 150);

    for (text, currency, country, expected) in [
        ("$1,000", "USD", "US", Some(100_000)),
        ("$10", "USD", "US", Some(1_000)),
        ("\u{2212}CHF 1'000.05", "CHF", "CH", Some(-100_005)),
        ("1.500 CLP", "CLP", "CL", Some(1_500)),
        ("1.500", "KWD", "US", Some(1_500)),
        ("1.500", "KWD", "DE", Some(1_500_000)),
        ("1,500 CLP", "CLP", "CL", None),
        ("$1,00", "USD", "US", None),
        ("$1.5", "USD", "US", None),
        ("€1.50", "USD", "US", None),
        ("$", "USD", "US", None),
    ] {
        let locale = Locale::new(Language::English, country.parse().ok());
        let amount = read(text, currency.parse().unwrap(), locale);
        assert_eq!(amount.map(Money::minor), expected, "{text}");
    }
}

#[test]
fn bare_amounts_read_back() {
    check_formatter(&|amount, locale| locale.format_amount(amount));
}

#[test]
fn amounts_with_a_symbol_read_back() {
    check_formatter(&|amount, locale| locale.format_money(amount));
}

#[test]
fn denominations_read_back() {
    check_formatter(&|amount, locale| locale.format_denomination(amount));
}

/// A stored message keeps its amounts as text, and formats them with this function.
#[test]
fn amounts_in_stored_messages_read_back() {
    check_formatter(&|amount, locale| locale.format_value(&amount.to_string()));
}
