//! Reads amounts as a person in the store would, to check that a shown amount means what it stands for.
//!
//! The reader shares no code with the formatters. It is strict: digits are grouped in threes or not at all, and a
//! fraction has all of its currency's decimal places.

use catalog::{Country, Language, Locale};
use itertools::{Itertools, iproduct};
use money::{Currency, Money};

/// The countries that write numbers alike in every language, with their decimal and group separators.
const CONVENTIONS: [(&str, char, char); 4] = [
    ("AU DO GB GT HN IE MX NI NZ PA PE PR SV US", '.', ','),
    ("CH LI", '.', '\''),
    ("AR AT BR CL CO DE DK ES GR ID IT NL TR", ',', '.'),
    ("CZ FI FR HU NO PL PT SE SK", ',', '\u{a0}'),
];

const SYMBOLS: [(&str, &str); 6] = [
    ("$", "AUD CAD MXN NZD USD"),
    ("€", "EUR"),
    ("£", "GBP"),
    ("¥", "CNY JPY"),
    ("₹", "INR"),
    ("₩", "KRW"),
];

/// Returns every ISO 4217 currency.
pub fn currencies() -> Vec<Currency> {
    let all = (0..1000).filter_map(|number| Currency::from_numeric(&format!("{number:03}")));
    all.collect()
}

/// Returns currencies with 0, 2, 3 and 4 decimal places, with and without a symbol.
pub fn typical_currencies() -> [Currency; 5] {
    ["USD", "JPY", "CLP", "KWD", "CLF"].map(|code| code.parse().expect("a literal code"))
}

/// Returns every language with each number format: without a country, in a country that follows the language, and
/// in one country for each convention.
pub fn number_formats() -> Vec<Locale> {
    let all = iproduct!(Language::ALL, ["", "CA", "US", "CH", "DE", "FR"]);
    all.map(|(language, country)| Locale::new(language, country.parse().ok()))
        .collect()
}

/// Returns every currency in every number format, and the typical currencies in every language and country.
pub fn stores() -> Vec<(Currency, Locale)> {
    let countries = Country::all().map(|it| it.code.parse().ok()).collect_vec();
    let locales = iproduct!(Language::ALL, countries)
        .map(|(language, country)| Locale::new(language, country));

    let mut all = iproduct!(currencies(), number_formats()).collect_vec();
    all.extend(iproduct!(typical_currencies(), locales.collect_vec()));
    all
}

/// Returns amounts whose zeros, separators or sign are easy to lose.
pub fn awkward_amounts(currency: Currency) -> Vec<Money> {
    let unit = 10_i64.pow(currency.minor_digits());
    let whole = [0, 996, 1_000, -1_000, 10_000, 1_000_000].map(|units| units * unit);
    let minors = whole
        .into_iter()
        .chain([1, -50, 1_000 * unit + 10, -123_456_789]);
    minors
        .map(|minor| Money::from_minor(minor, currency))
        .collect()
}

fn separators(locale: Locale) -> (char, char) {
    let country = locale.country.map_or("none".to_owned(), String::from);
    match (
        CONVENTIONS.iter().find(|it| it.0.contains(&country)),
        locale.language,
    ) {
        (Some(&(_, decimal, group)), _) => (decimal, group),
        (None, Language::English) => ('.', ','),
        (None, Language::German | Language::Spanish) => (',', '.'),
        (None, Language::French) => (',', '\u{a0}'),
    }
}

/// Returns the marks that may stand for a currency.
fn marks(currency: &Currency) -> impl Iterator<Item = &str> {
    let symbols = SYMBOLS.iter().filter(|it| it.1.contains(currency.code()));
    symbols.map(|it| it.0).chain([currency.code()])
}

/// Reads a text that is one amount, with or without its currency's symbol or code.
pub fn read(text: &str, currency: Currency, locale: Locale) -> Option<Money> {
    let (sign, text) = match text.strip_prefix(['-', '\u{2212}']) {
        Some(rest) => (-1, rest),
        None => (1, text),
    };
    let unmarked =
        marks(&currency).find_map(|mark| text.strip_prefix(mark).or(text.strip_suffix(mark)));
    let number = unmarked.unwrap_or(text).trim_matches(' ');

    let (decimal, group) = separators(locale);
    let places = currency.minor_digits() as usize;
    let zeros = "0".repeat(places);
    let (whole, fraction) = number.split_once(decimal).unwrap_or((number, &zeros));

    let groups = whole.split(group).collect_vec();
    let is_grouped_well = match groups[..] {
        [all] => !all.is_empty(),
        [first, ref rest @ ..] => {
            (1..=3).contains(&first.len())
                && !first.starts_with('0')
                && rest.iter().all(|it| it.len() == 3)
        }
        [] => false,
    };
    let digits = groups.concat() + fraction;
    if !is_grouped_well || fraction.len() != places || !digits.bytes().all(|it| it.is_ascii_digit())
    {
        return None;
    }

    Some(Money::from_minor(
        sign * digits.parse::<i64>().ok()?,
        currency,
    ))
}

/// Reads the amounts that have their currency's symbol or code in a line of text, such as `Cash $7.50`.
#[track_caller]
pub fn read_marked(line: &str, currency: Currency, locale: Locale) -> Vec<Money> {
    let words = line
        .split(' ')
        .map(|word| word.trim_end_matches([',', '.']))
        .collect_vec();
    let is_last = separators(locale).0 == ',';

    let mut found = Vec::new();
    for (at, word) in words.iter().enumerate() {
        if !marks(&currency).any(|mark| word.contains(mark)) {
            continue;
        }
        let phrase = if word.contains(|it: char| it.is_ascii_digit()) {
            &words[at..=at]
        } else if is_last {
            &words[at.saturating_sub(1)..=at]
        } else {
            &words[at..words.len().min(at + 2)]
        };

        let amount = read(&phrase.join(" "), currency, locale);
        assert!(
            amount.is_some(),
            "'{line}' has no readable amount in {locale:?}"
        );
        found.extend(amount);
    }
    found
}

/// Checks that a formatter's output reads back, for the awkward amounts of all [`stores`].
#[track_caller]
pub fn check_formatter(format: &dyn Fn(Money, Locale) -> String) {
    for (currency, locale) in stores() {
        for amount in awkward_amounts(currency) {
            let text = format(amount, locale);
            assert_eq!(
                read(&text, currency, locale),
                Some(amount),
                "'{text}' in {locale:?}"
            );
        }
    }
}
