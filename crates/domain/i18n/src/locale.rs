//! Regional formats for numbers, amounts, dates and times, both for display and for typed input.
//!
//! The formats follow the Unicode CLDR, restricted to characters that receipt printers have. A store that has
//! not set its country gets neutral formats: no digit grouping, the 24-hour clock and, in English, ISO 8601
//! dates.

use std::fmt::{self, Display};
use std::str::FromStr;

use itertools::Itertools;
use money::{Currency, Money, UnitPrice};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Language;

const NO_BREAK_SPACE: char = '\u{a0}';

/// An ISO 3166-1 alpha-2 country code, such as `US`.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema, derive_more::Display)]
#[serde(try_from = "String", into = "String")]
#[schemars(with = "String")]
#[display("{}", self.as_str())]
pub struct CountryCode([u8; 2]);

impl CountryCode {
    pub fn as_str(&self) -> &str {
        std::str::from_utf8(&self.0).unwrap_or_default()
    }
}

impl FromStr for CountryCode {
    type Err = CountryCodeError;

    fn from_str(text: &str) -> Result<CountryCode, CountryCodeError> {
        match *text.to_ascii_uppercase().as_bytes() {
            [first @ b'A'..=b'Z', second @ b'A'..=b'Z'] => Ok(CountryCode([first, second])),
            _ => Err(CountryCodeError(text.to_owned())),
        }
    }
}

impl TryFrom<String> for CountryCode {
    type Error = CountryCodeError;

    fn try_from(text: String) -> Result<CountryCode, CountryCodeError> {
        text.parse()
    }
}

impl From<CountryCode> for String {
    fn from(country: CountryCode) -> String {
        country.as_str().to_owned()
    }
}

impl fmt::Debug for CountryCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("'{0}' is not a country code: use two letters, such as US or DE")]
pub struct CountryCodeError(String);

/// A language together with the country whose formats and terms apply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Locale {
    pub language: Language,
    pub country: Option<CountryCode>,
}

impl From<Language> for Locale {
    fn from(language: Language) -> Locale {
        Locale {
            language,
            country: None,
        }
    }
}

/// The field that a written date starts with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum DateOrder {
    Year,
    Month,
    Day,
}

impl Locale {
    pub fn new(language: Language, country: Option<CountryCode>) -> Locale {
        Locale { language, country }
    }

    /// Returns whether the country is one of `codes`, which are separated by spaces.
    fn is_in(self, codes: &str) -> bool {
        self.country
            .is_some_and(|country| codes.split(' ').any(|code| code == country.as_str()))
    }

    /// Returns whether messages use their British variant, such as "Cheque" for "Check".
    pub(crate) fn is_british(self) -> bool {
        self.language == Language::English && self.is_in("GB IE AU NZ ZA IN SG MT HK")
    }

    /// Returns the decimal separator, and the separator between groups of three digits.
    fn separators(self) -> (char, char) {
        match self.language {
            _ if self.is_in("CH LI") => ('.', '\''),
            _ if self.is_in("US MX PR GT HN NI PA SV DO PE GB IE AU NZ") => ('.', ','),
            _ if self.is_in("DE AT ES IT NL DK GR TR BR AR CL CO ID") => (',', '.'),
            _ if self.is_in("FR PT SE NO FI PL CZ SK HU") => (',', NO_BREAK_SPACE),
            Language::English => ('.', ','),
            Language::German | Language::Spanish => (',', '.'),
            Language::French => (',', NO_BREAK_SPACE),
        }
    }

    pub fn decimal_separator(self) -> char {
        self.separators().0
    }

    /// Returns the order of a date's fields, and the separator between them.
    fn date_format(self) -> (DateOrder, char) {
        match self.language {
            _ if self.is_in("US PR PH") => (DateOrder::Month, '/'),
            _ if self.is_in("CA SE JP CN KR TW HU") => (DateOrder::Year, '-'),
            _ if self.is_in("DE AT CH LI DK NO FI PL CZ SK TR") => (DateOrder::Day, '.'),
            _ if self.is_in("NL") => (DateOrder::Day, '-'),
            Language::English if self.country.is_none() => (DateOrder::Year, '-'),
            Language::German => (DateOrder::Day, '.'),
            Language::English | Language::French | Language::Spanish => (DateOrder::Day, '/'),
        }
    }

    /// Localizes a number that is written with a decimal point, such as a quantity: `0,455 kg`.
    pub fn format_decimal(self, number: impl Display) -> String {
        let separator = self.decimal_separator().to_string();
        number.to_string().replace('.', &separator)
    }

    /// Formats a [`Money`] or a [`UnitPrice`] without a currency symbol: `1,850.88` or `1.850,88`.
    pub fn format_amount(self, amount: impl Into<UnitPrice>) -> String {
        self.format_number(amount.into())
    }

    /// Like [`Locale::format_decimal`], but also groups the digits: `1,540`.
    pub fn format_number(self, number: impl Display) -> String {
        let mut text = self.format_decimal(number);
        if self.country.is_some() {
            let start = usize::from(text.starts_with('-'));
            let digits = text[start..].bytes().take_while(u8::is_ascii_digit).count();
            for group in 1..digits.div_ceil(3) {
                text.insert(start + digits - 3 * group, self.separators().1);
            }
        }
        text
    }

    /// Formats an amount with its currency symbol: `$1,850.88`, `1.850,88 €` or `CHF 1'850.88`.
    pub fn format_money(self, money: Money) -> String {
        self.format_price(money.into())
    }

    /// Like [`Locale::format_money`], but keeps any fraction of a minor unit: `$0.035`.
    pub fn format_price(self, price: UnitPrice) -> String {
        let magnitude = UnitPrice {
            ceiling: price.ceiling.abs(),
            ..price
        };
        self.with_symbol(magnitude, price.ceiling)
    }

    /// Like [`Locale::format_money`], but writes a whole amount as a bill does: `$20` instead of `$20.00`.
    pub fn format_denomination(self, money: Money) -> String {
        let unit = 10_i64.pow(money.currency().minor_digits());
        if money.minor() % unit == 0 {
            self.with_symbol(money.abs().minor() / unit, money)
        } else {
            self.format_money(money)
        }
    }

    /// Returns whether a currency symbol is written after its amount.
    pub fn is_symbol_last(self) -> bool {
        self.decimal_separator() == ','
    }

    /// Formats `magnitude` with the sign and the currency symbol of `money`.
    fn with_symbol(self, magnitude: impl Display, money: Money) -> String {
        let sign = if money.is_negative() { "-" } else { "" };
        let digits = self.format_number(magnitude);
        let symbol = currency_symbol(money.currency());

        if self.is_symbol_last() {
            format!("{sign}{digits} {symbol}")
        } else if symbol.chars().count() == 1 {
            format!("{sign}{symbol}{digits}")
        } else {
            format!("{sign}{symbol} {digits}")
        }
    }

    /// Localizes a percentage such as `8.25%`.
    pub fn format_percent(self, rate: impl Display) -> String {
        let rate = self.format_decimal(rate);
        match self.decimal_separator() {
            ',' => rate.replace('%', " %"),
            _ => rate,
        }
    }

    /// Localizes an ISO 8601 date: `12/26/2005` or `26.12.2005`. Any other text is returned unchanged.
    pub fn format_date(self, iso: impl Display) -> String {
        let iso = iso.to_string();
        match digit_fields(&iso, '-', [4, 2, 2]) {
            Some([year, month, day]) => self.join_date(year, month, day),
            None => iso,
        }
    }

    fn join_date(self, year: &str, month: &str, day: &str) -> String {
        let (order, separator) = self.date_format();
        let fields = match order {
            DateOrder::Year => [year, month, day],
            DateOrder::Month => [month, day, year],
            DateOrder::Day => [day, month, year],
        };
        fields.join(&separator.to_string())
    }

    /// Returns the placeholder for a date field, such as `MM/DD/YYYY` or `TT.MM.JJJJ`.
    pub fn date_placeholder(self) -> String {
        match self.language {
            Language::English => self.join_date("YYYY", "MM", "DD"),
            Language::German => self.join_date("JJJJ", "MM", "TT"),
            Language::French => self.join_date("AAAA", "MM", "JJ"),
            Language::Spanish => self.join_date("AAAA", "MM", "DD"),
        }
    }

    /// Localizes the time of day in `18:00` or `2005-12-26 18:00`, for example as `6:00 PM`. Any other text
    /// is returned unchanged.
    pub fn format_time(self, at: impl Display) -> String {
        let at = at.to_string();
        let time = at.rsplit(' ').next().unwrap_or_default();
        let Some([hour, minute]) = digit_fields(time, ':', [2, 2]) else {
            return at;
        };
        let [morning, afternoon] = match self.language {
            Language::French if self.is_in("CA") => return format!("{hour} h {minute}"),
            Language::English if self.is_in("CA") => ["a.m.", "p.m."],
            Language::Spanish if self.is_in("US PR MX CO") => ["a.m.", "p.m."],
            Language::English if self.is_in("AU NZ IN") => ["am", "pm"],
            _ if self.is_in("US PR PH") => ["AM", "PM"],
            _ => return time.to_owned(),
        };
        let hour: u8 = hour.parse().unwrap_or_default();
        let half = if hour % 24 < 12 { morning } else { afternoon };
        format!("{}:{minute} {half}", (hour + 11) % 12 + 1)
    }

    /// Localizes a date and time such as `2005-12-26 18:00`. Any other text is returned unchanged.
    pub fn format_date_time(self, at: impl Display) -> String {
        let at = at.to_string();
        match at.split_once(' ') {
            Some((day, time)) if digit_fields(time, ':', [2, 2]).is_some() => {
                format!("{} {}", self.format_date(day), self.format_time(time))
            }
            _ => at,
        }
    }

    /// Localizes a date, a date and time, or a decimal number. Any other text is returned unchanged.
    pub fn format_value(self, text: &str) -> String {
        let digits = text.strip_prefix('-').unwrap_or(text);
        match digits.split_once('.') {
            Some((whole, part)) if is_digits(whole) && is_digits(part) => self.format_number(text),
            _ => self.format_date_time(self.format_date(text)),
        }
    }

    /// Parses a typed amount of money and returns it with a decimal point and without grouping.
    ///
    /// Both `,` and `.` work as the decimal separator, because keyboards differ. The exception is a number
    /// that is grouped the way this locale groups it: `1,850` is 1850 in the US.
    pub fn parse_amount(self, text: &str) -> Option<String> {
        let text = text.trim();
        match ungroup(text, self.separators().1) {
            Some(whole) if self.country.is_some() => Some(whole),
            _ => parse_decimal(text),
        }
    }

    /// Parses a typed date and returns it in ISO 8601 format. The fields are in this locale's order, with any
    /// separator or none: `12/26/2005` or `12262005` in the US. ISO 8601 dates work everywhere.
    pub fn parse_date(self, text: &str) -> Option<String> {
        let text = text.trim();
        let (order, _) = self.date_format();
        let fields: Vec<&str> = match order {
            _ if text.len() != 8 || !is_digits(text) => {
                let fields = text.split(['-', '.', ',', '/', ' ']);
                fields.filter(|field| !field.is_empty()).collect()
            }
            DateOrder::Year => vec![&text[..4], &text[4..6], &text[6..]],
            DateOrder::Month | DateOrder::Day => vec![&text[..2], &text[2..4], &text[4..]],
        };
        let [first, second, third] = *fields.as_array()?;
        let (year, month, day) = match order {
            _ if first.len() == 4 => (first, second, third),
            DateOrder::Month => (third, first, second),
            DateOrder::Day => (third, second, first),
            DateOrder::Year if self.country.is_none() && text.contains('/') => {
                (third, first, second)
            }
            DateOrder::Year if self.country.is_none() => (third, second, first),
            // Both other orders are in use in Canada, so guessing could pass an underage customer.
            DateOrder::Year => return None,
        };
        let year: u16 = year
            .parse()
            .ok()
            .filter(|year| (1000..=9999).contains(year))?;
        let month: u8 = month.parse().ok()?;
        let day: u8 = day.parse().ok()?;
        let is_valid = (1..=12).contains(&month) && (1..=days_in_month(year, month)).contains(&day);
        is_valid.then(|| format!("{year}-{month:02}-{day:02}"))
    }
}

/// Parses a typed quantity or percentage and returns it with a decimal point and without grouping.
///
/// A single `,` or `.` is the decimal separator in every locale, so `1.350` kg is never read as 1350 kg.
pub fn parse_decimal(text: &str) -> Option<String> {
    let text = text.trim();
    let (whole, part) = text.rsplit_once(['.', ',']).unwrap_or((text, ""));
    let other_separator = if text[whole.len()..].starts_with('.') {
        ','
    } else {
        '.'
    };
    let whole = match whole {
        "" if !part.is_empty() => "0".to_owned(),
        _ if is_digits(whole) => whole.to_owned(),
        _ => [other_separator, '\'', NO_BREAK_SPACE]
            .into_iter()
            .find_map(|separator| ungroup(whole, separator))?,
    };
    match part {
        "" => Some(whole),
        _ => is_digits(part).then(|| format!("{whole}.{part}")),
    }
}

/// Removes the separators from a whole number that is written in groups of three digits.
fn ungroup(text: &str, separator: char) -> Option<String> {
    let (first, rest) = text.split_once(separator)?;
    let mut groups = rest.split(separator);
    let is_grouped = is_digits(first)
        && first.len() <= 3
        && !first.starts_with('0')
        && groups.all(|group| group.len() == 3 && is_digits(group));
    is_grouped.then(|| text.replace(separator, ""))
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Splits `text` into fields of digits with exactly these lengths.
fn digit_fields<const N: usize>(
    text: &str,
    separator: char,
    lengths: [usize; N],
) -> Option<[&str; N]> {
    let fields: [&str; N] = text.split(separator).collect_array()?;
    (fields.map(str::len) == lengths && fields.into_iter().all(is_digits)).then_some(fields)
}

fn days_in_month(year: u16, month: u8) -> u8 {
    let is_leap = year.is_multiple_of(4) && (!year.is_multiple_of(100) || year.is_multiple_of(400));
    match month {
        2 => 28 + u8::from(is_leap),
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    }
}

/// Returns a currency's symbol, or its code if it has no well-known symbol.
pub fn currency_symbol(currency: Currency) -> String {
    let symbol = match currency.code() {
        "USD" | "CAD" | "AUD" | "NZD" | "MXN" => "$",
        "EUR" => "€",
        "GBP" => "£",
        "JPY" | "CNY" => "¥",
        "INR" => "₹",
        "KRW" => "₩",
        code => code,
    };
    symbol.to_owned()
}
