//! Parses GS1 element strings. Three forms are supported: the encoded form (GS1-128, GS1 DataBar, GS1
//! DataMatrix and GS1 QR), the human-readable form with parentheses, and GS1 Digital Link.
//!
//! Every returned element has the length, character set and check digit (if any) that the standard requires.
//! Application identifiers that a lane does not need are skipped. An unknown identifier is an error, because
//! the end of its value cannot be determined. Source: GS1 General Specifications, section 3, and GS1 Digital
//! Link: URI syntax.
//!
//! `compare-codes.py` in this crate's directory checks this parser against another one, using thousands of
//! random codes.

use std::cmp::Reverse;
use std::ops::RangeInclusive;

use itertools::Itertools;
use jiff::civil::{Date, Time};

use crate::code::all_digits;
use crate::{CodeError, Gtin};

/// The maximum length of a scan, in characters. A DataMatrix can hold more than a lane ever needs.
const SCAN_CHARS_MAX: usize = 400;
/// The maximum number of elements in one scan.
const ELEMENTS_MAX: usize = 24;
/// The ASCII group separator, which scanners send in place of the FNC1 character between elements.
const SEPARATOR: char = '\u{1d}';
/// The symbology identifiers for barcode types that contain element strings: GS1-128, GS1 DataBar, GS1
/// DataMatrix, GS1 QR Code and GS1 DotCode. Source: ISO/IEC 15424.
pub(crate) const GS1_SYMBOLOGIES: [&str; 5] = ["]C1", "]e0", "]d2", "]Q3", "]J1"];

/// Strings that scanners and their drivers send in place of the separator.
const SEPARATOR_NAMES: [&str; 14] = [
    "<GS>", "<gs>", "{GS}", "[GS]", "<FNC1>", "{FNC1}", "[FNC1]", "Alt0029", "Alt029", "^]",
    "\\x1d", "\\u001d", "↔", "␝",
];
/// Strings that may be remnants of a separator, but may also be part of a value.
const SEPARATOR_REMNANTS: [&str; 6] = ["0029", "029", "%1D", "GS", "F8", ""];
/// The maximum number of candidate elements to try when searching for lost separators.
const TRIES_MAX: usize = 2000;

/// One application identifier and its value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Element {
    /// Two to four digits, such as `01` or `3103`.
    pub ai: String,
    pub value: String,
}

/// The format of an identifier's value.
struct Rule {
    /// Tests whether a character is in the value's character set.
    allows: fn(char) -> bool,
    lengths: RangeInclusive<usize>,
    /// Whether the identifier implies the value's length. If so, no separator follows the value.
    fixed: bool,
}

fn digits(lengths: RangeInclusive<usize>) -> Rule {
    Rule {
        allows: |c| c.is_ascii_digit(),
        lengths,
        fixed: false,
    }
}

fn fixed(length: usize) -> Rule {
    Rule {
        fixed: true,
        ..digits(length..=length)
    }
}

fn characters(lengths: RangeInclusive<usize>) -> Rule {
    Rule {
        allows: is_set_82,
        lengths,
        fixed: false,
    }
}

/// Returns the length of an application identifier, given its first two digits. Source: GS1 General
/// Specifications, figure 3.2-1.
fn identifier_digits(text: &str) -> Option<usize> {
    let first_two = text.get(..2).filter(|it| all_digits(it))?;
    Some(match first_two.parse::<u8>().ok()? {
        0..=3 | 10..=13 | 15..=17 | 20..=22 | 30 | 37 | 90..=99 => 2,
        23..=25 | 40..=42 | 71 => 3,
        31..=36 | 39 | 43 | 70 | 72 | 80..=82 => 4,
        _ => return None,
    })
}

/// Returns the value format for an identifier that [`identifier_digits`] recognizes.
fn rule(ai: &str) -> Rule {
    match ai {
        "00" => fixed(18),
        "01" | "02" | "03" => fixed(14),
        "11" | "12" | "13" | "15" | "16" | "17" => fixed(6),
        "20" => fixed(2),
        "30" | "37" => digits(1..=8),
        "10" | "21" | "22" => characters(1..=20),
        "255" => digits(13..=25),
        "7003" => digits(10..=10),
        "8110" | "8112" => digits(1..=70),
        _ => match &ai[..2] {
            "31" | "32" | "33" | "34" | "35" | "36" => fixed(6),
            "41" => fixed(13),
            "39" => match &ai[..3] {
                "390" | "392" => digits(1..=15),
                "391" | "393" => digits(4..=18),
                "394" => digits(4..=4),
                _ => digits(6..=6),
            },
            _ => characters(1..=90),
        },
    }
}

pub(crate) fn invalid(ai: &str, reason: impl Into<String>) -> CodeError {
    CodeError::InvalidElement {
        ai: ai.to_owned(),
        reason: reason.into(),
    }
}

pub(crate) fn parse_number<T: std::str::FromStr>(ai: &str, digits: &str) -> Result<T, CodeError> {
    digits
        .parse()
        .map_err(|_| invalid(ai, "it is not a number"))
}

/// Returns whether `c` is in GS1 AI encodable character set 82.
fn is_set_82(c: char) -> bool {
    c.is_ascii_graphic()
        && !matches!(
            c,
            '#' | '$' | '@' | '[' | '\\' | ']' | '^' | '`' | '{'..='~'
        )
}

/// Validates an element's format and check digit.
fn validate_element(ai: &str, value: &str) -> Result<Element, CodeError> {
    let rule = rule(ai);
    let length = value.chars().count();
    if !rule.lengths.contains(&length) {
        return Err(invalid(ai, format!("it has {length} characters")));
    }
    if !value.chars().all(rule.allows) {
        return Err(invalid(
            ai,
            format!("'{value}' contains invalid characters"),
        ));
    }
    let checked_digits = match ai {
        "00" | "01" | "02" | "03" => Some(value),
        "255" => Some(&value[..13]),
        _ => None,
    };
    if let Some(number) = checked_digits {
        let (body, last) = number.split_at(number.len() - 1);
        let expected = Gtin::check_digit(parse_number(ai, body)?);
        if last != expected.to_string() {
            return Err(CodeError::WrongCheckDigit {
                text: value.to_owned(),
                expected,
            });
        }
    }
    if matches!(ai, "11" | "12" | "13" | "15" | "16" | "17") {
        // Any century will do for checking that the date is valid.
        date(value, 2000).ok_or_else(|| invalid(ai, format!("{value} is not a date")))?;
    }
    if ai == "7003" {
        date_time(value, 2000).ok_or_else(|| invalid(ai, format!("{value} is not a time")))?;
    }
    Ok(Element {
        ai: ai.to_owned(),
        value: value.to_owned(),
    })
}

/// Splits `text` into the leading application identifier and the rest.
fn split_identifier(text: &str) -> Result<(&str, &str), CodeError> {
    identifier_digits(text)
        .and_then(|digits| text.split_at_checked(digits))
        .filter(|(ai, _)| all_digits(ai))
        .ok_or_else(|| invalid(&format!("{text:.4}"), "unknown identifier"))
}

/// Validates and adds an element. A repeated identifier must have the same value each time.
fn add(elements: &mut Vec<Element>, ai: &str, value: &str) -> Result<(), CodeError> {
    let element = validate_element(ai, value)?;
    match elements.iter().find(|known| known.ai == ai) {
        Some(known) if known.value == value => Ok(()),
        Some(_) => Err(invalid(ai, "it appears twice")),
        None if elements.len() >= ELEMENTS_MAX => Err(CodeError::TooLong),
        None => {
            elements.push(element);
            Ok(())
        }
    }
}

/// Parses elements as scanners transmit them: concatenated, with a separator after each variable-length
/// element.
fn parse_transmitted(mut text: &str) -> Result<Vec<Element>, CodeError> {
    let mut elements = Vec::new();
    text = text.trim_start_matches(SEPARATOR);
    while !text.is_empty() {
        let (ai, rest) = split_identifier(text)?;
        let rule = rule(ai);
        let (value, after) = if rule.fixed {
            rest.split_at_checked(*rule.lengths.end())
                .ok_or_else(|| invalid(ai, "it is truncated"))?
        } else {
            rest.split_once(SEPARATOR).unwrap_or((rest, ""))
        };
        add(&mut elements, ai, value)?;
        text = after.trim_start_matches(SEPARATOR);
    }
    Ok(elements)
}

/// Parses transmitted elements whose separators may have been replaced or lost.
///
/// A value is split into several elements only if the split reveals a date or a weight. Other identifiers,
/// such as `21`, often occur in lot numbers by chance, but `17` followed by a valid date rarely does.
fn parse_with_repair(text: &str) -> Result<Vec<Element>, CodeError> {
    let literal = parse_transmitted(&restore_separators(text)).or_else(|_| parse_transmitted(text));
    let known = literal.as_deref().map_or(0, plausibility);
    let better = possible_splits(text)
        .into_iter()
        .filter(|split| plausibility(split) > known);
    let best = better.min_by_key(|split| (Reverse(plausibility(split)), split.len()));
    best.map_or(literal, Ok)
}

/// Scores how plausible a parse is, by counting the elements that rarely occur by chance.
fn plausibility(elements: &[Element]) -> usize {
    let is_weight = |e: &Element| matches!(e.ai.as_bytes(), [b'3', b'1' | b'2', b'0', b'0'..=b'3']);
    let is_weighed = elements.iter().any(is_weight);
    let points = elements.iter().map(|element| match element.ai.as_str() {
        "17" | "7003" => 2,
        "11" | "13" | "15" | "16" => 1,
        ai => usize::from(is_weight(element) || (is_weighed && ai.starts_with("392"))),
    });
    points.sum()
}

/// Replaces each string in `SEPARATOR_NAMES` with the separator. ASCII characters that are not allowed in a
/// value are also treated as separators.
fn restore_separators(text: &str) -> String {
    let separator = SEPARATOR.to_string();
    let names = SEPARATOR_NAMES.iter();
    let text = names.fold(text.to_owned(), |text, name| text.replace(name, &separator));
    text.replace(|c: char| c.is_ascii() && !is_set_82(c), &separator)
}

/// Returns every possible parse of an item's code, assuming that its separators were lost. Returns nothing if
/// the code contains a separator.
fn possible_splits(text: &str) -> Vec<Vec<Element>> {
    let text = restore_separators(text);
    let text = text.trim_matches(SEPARATOR);
    let mut found = Vec::new();
    if !text.contains(SEPARATOR) && !text.starts_with(['8', '2']) {
        split(text, &[], &mut found, &mut 0);
    }
    found
}

fn split(text: &str, before: &[Element], found: &mut Vec<Vec<Element>>, tries: &mut usize) {
    if text.is_empty() {
        return found.push(before.to_vec());
    }
    let Ok((ai, rest)) = split_identifier(text) else {
        return;
    };
    let item_identifiers = [
        "01", "1", "20", "21", "22", "240", "241", "30", "31", "32", "39", "42", "700", "710",
        "711", "712", "713", "714", "715", "8005", "8008", "91",
    ];
    if !item_identifiers.iter().any(|start| ai.starts_with(start))
        || before.iter().any(|e| e.ai == ai)
    {
        return;
    }
    for length in rule(ai).lengths {
        *tries += 1;
        if *tries >= TRIES_MAX {
            return;
        }
        let Some((value, after)) = rest.split_at_checked(length) else {
            return;
        };
        let Ok(element) = validate_element(ai, value) else {
            return;
        };
        let elements = [before, &[element]].concat();
        let rests = SEPARATOR_REMNANTS
            .iter()
            .filter_map(|left| after.strip_prefix(left));
        for rest in rests.chain(after.strip_prefix(|c: char| !c.is_ascii_alphanumeric())) {
            split(rest, &elements, found, tries);
        }
    }
}

/// Returns the lot numbers in all possible parses of a code.
pub(crate) fn candidate_lots(text: &str) -> Vec<String> {
    let bare = strip_symbology(text);
    let read = [
        elements(text).and_then(Result::ok),
        parse_transmitted(bare).ok(),
    ];
    let all = read
        .into_iter()
        .flatten()
        .chain(possible_splits(bare))
        .flatten();
    all.filter(|e| e.ai == "10").map(|e| e.value).collect()
}

/// Parses the human-readable form: `(01)09521234543213(10)ABC`.
fn parse_bracketed(text: &str) -> Result<Vec<Element>, CodeError> {
    let mut elements = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        let (ai, after) =
            split_bracketed_identifier(rest).ok_or_else(|| CodeError::NotACode(text.to_owned()))?;
        let end = (1..after.len())
            .filter(|at| after.is_char_boundary(*at))
            .find(|at| split_bracketed_identifier(&after[*at..]).is_some())
            .unwrap_or(after.len());
        let (value, next) = after.split_at(end);
        if identifier_digits(ai) != Some(ai.len()) {
            return Err(invalid(ai, "unknown identifier"));
        }
        add(&mut elements, ai, value)?;
        rest = next;
    }
    Ok(elements)
}

/// Splits `text` into a leading parenthesized identifier and the rest.
fn split_bracketed_identifier(text: &str) -> Option<(&str, &str)> {
    let (ai, rest) = text.strip_prefix('(')?.split_once(')')?;
    let is_valid = (2..=4).contains(&ai.len()) && all_digits(ai);
    is_valid.then_some((ai, rest))
}

/// Parses the elements of a GS1 Digital Link. `scan` is quoted in the error if the URL is not a Digital Link.
fn parse_digital_link(text: &str, scan: &str) -> Result<Vec<Element>, CodeError> {
    let not_a_link = || CodeError::NotACode(scan.to_owned());
    let rest = strip_scheme(text).ok_or_else(not_a_link)?;
    let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
    let query = query.split('#').next().unwrap_or("");
    let path = path.split('#').next().unwrap_or("");
    let segments = path.split('/').skip(1).collect_vec();
    let key = segments
        .array_windows()
        .position(|[name, value]| {
            primary_key(name).is_some() && value.bytes().all(|b| b.is_ascii_digit())
        })
        .ok_or_else(not_a_link)?;

    let mut elements = Vec::new();
    let in_path = segments[key..].iter().copied().tuples();
    let in_query = query.split('&').filter_map(|part| part.split_once('='));
    for (name, value) in in_path.chain(in_query) {
        // Version 1 links may use short names instead of numeric identifiers.
        let ai = match name {
            "lot" => "10",
            "exp" => "17",
            "ser" => "21",
            _ => primary_key(name).unwrap_or(name),
        };
        // Ignore the parts of the URL that are not application identifiers.
        let known = all_digits(ai) && identifier_digits(ai) == Some(ai.len());
        if !known {
            continue;
        }
        let value =
            percent_decoded(value).ok_or_else(|| invalid(ai, "invalid percent-encoding"))?;
        add(&mut elements, ai, &pad_gtin(ai, &value))?;
    }
    Ok(elements)
}

fn strip_scheme(text: &str) -> Option<&str> {
    let (scheme, rest) = text.split_once("://")?;
    let is_web = scheme.eq_ignore_ascii_case("http") || scheme.eq_ignore_ascii_case("https");
    is_web.then_some(rest)
}

/// Recognizes the Digital Link primary keys that a lane supports.
fn primary_key(name: &str) -> Option<&'static str> {
    match name {
        "01" | "gtin" => Some("01"),
        "255" | "gcn" => Some("255"),
        _ => None,
    }
}

/// Pads a GTIN to 14 digits, since a URL may use 8, 12 or 13.
fn pad_gtin(ai: &str, value: &str) -> String {
    match ai {
        "01" if matches!(value.len(), 8 | 12 | 13) => format!("{value:0>14}"),
        _ => value.to_owned(),
    }
}

fn percent_decoded(text: &str) -> Option<String> {
    let mut bytes = Vec::with_capacity(text.len());
    let mut rest = text.bytes();
    while let Some(byte) = rest.next() {
        if byte != b'%' {
            bytes.push(byte);
            continue;
        }
        bytes.extend(hex::decode([rest.next()?, rest.next()?]).ok()?);
    }
    String::from_utf8(bytes).ok()
}

pub(crate) fn is_too_long(text: &str) -> bool {
    // Check the byte length first, because it is a cheap upper bound on the character count.
    text.len() > SCAN_CHARS_MAX && text.chars().count() > SCAN_CHARS_MAX
}

/// Parses the GS1 elements in a scan. Returns `None` if the scan is not a GS1 element string.
///
/// GS1 data is normally recognized by a symbology identifier, a separator or parentheses. Text without any of
/// these is recognized only if it consists of `01`, a valid GTIN and at least one more character.
pub fn elements(text: &str) -> Option<Result<Vec<Element>, CodeError>> {
    if is_too_long(text) {
        return Some(Err(CodeError::TooLong));
    }
    if let Some(rest) = GS1_SYMBOLOGIES.iter().find_map(|id| text.strip_prefix(id)) {
        return Some(if rest.starts_with("http") {
            parse_digital_link(rest, text)
        } else {
            parse_with_repair(rest)
        });
    }
    if text.starts_with('(') {
        return Some(parse_bracketed(text));
    }
    if text.contains("://") {
        let plain = strip_symbology(text);
        return Some(parse_digital_link(plain, plain));
    }
    let led = SEPARATOR_NAMES
        .iter()
        .find_map(|name| text.strip_prefix(name));
    let text = led.unwrap_or(text);
    let bare = text.strip_prefix("01").is_some_and(|rest| {
        rest.len() > 14
            && rest
                .get(..14)
                .is_some_and(|gtin| all_digits(gtin) && Gtin::parse(gtin).is_ok())
    });
    (bare || text.contains(SEPARATOR)).then(|| parse_with_repair(text))
}

/// Strips the symbology identifier (`]E0`, `]C0`, …) that a scanner may send before the code.
pub(crate) fn strip_symbology(text: &str) -> &str {
    match text.as_bytes() {
        [b']', letter, modifier, ..]
            if letter.is_ascii_alphabetic() && modifier.is_ascii_alphanumeric() =>
        {
            &text[3..]
        }
        _ => text,
    }
}

/// Converts a YYMMDD date to ISO 8601. The century is chosen so that the date lies between 49 years before
/// and 50 years after `this_year`. Day 00 means the last day of the month. Source: GS1 General
/// Specifications, sections 3.4.2 and 7.12.
pub fn date(value: &str, this_year: i32) -> Option<String> {
    if value.len() != 6 || !all_digits(value) {
        return None;
    }

    let short: i32 = value[..2].parse().ok()?;
    let month = value[2..4].parse().ok()?;
    let day: i8 = value[4..].parse().ok()?;

    let century = this_year - this_year.rem_euclid(100);
    let year = match short - this_year.rem_euclid(100) {
        51.. => century - 100 + short,
        ..=-50 => century + 100 + short,
        _ => century + short,
    };
    let year = i16::try_from(year).ok()?;
    let date = Date::new(year, month, day.max(1)).ok()?;
    let date = if day == 0 { date.last_of_month() } else { date };
    Some(date.to_string())
}

/// Converts YYMMDD like [`date`], and YYMMDDHHMM to an ISO 8601 local time such as `2027-03-01T12:00`.
pub(crate) fn date_time(value: &str, this_year: i32) -> Option<String> {
    let (day, time) = value.split_at_checked(6)?;
    let day = date(day, this_year)?;
    if time.is_empty() {
        return Some(day);
    }

    let time = Time::strptime("%H%M", time).ok()?;
    Some(format!("{day}T{}", time.strftime("%H:%M")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn render(text: &str) -> String {
        match elements(text) {
            None => "no elements".to_owned(),
            Some(Err(error)) => format!("{error}"),
            Some(Ok(elements)) => elements
                .iter()
                .map(|e| format!("({}){}", e.ai, e.value))
                .collect(),
        }
    }

    #[test]
    fn parses_element_strings() {
        let check = |text: &str, expected: &str| assert_eq!(render(text), expected, "{text}");
        // Examples from the GS1 General Specifications and the Digital Link standard.
        check(
            "]C10109521234543213\u{1d}10ABC123",
            "(01)09521234543213(10)ABC123",
        );
        check(
            "]d201095212345432131525123110ABC\u{1d}21XYZ",
            "(01)09521234543213(15)251231(10)ABC(21)XYZ",
        );
        check(
            "]e001952123456788973103000195",
            "the check digit of 95212345678897 does not match (expected 1): scan it again \
             or type the number under the barcode",
        );
        check(
            "01095212345432133103000195",
            "(01)09521234543213(3103)000195",
        );
        check(
            "(01)09521234543213(17)261231(10)A(B)1",
            "(01)09521234543213(17)261231(10)A(B)1",
        );
        check(
            "https://id.gs1.org/01/09521234543213/10/ABC%2F1/21/12345?17=261231&utm=x#frag",
            "(01)09521234543213(10)ABC/1(21)12345(17)261231",
        );
        check(
            "https://example.com/some/path/gtin/9521234543213?3103=000195",
            "(01)09521234543213(3103)000195",
        );
        check(
            "]Q3https://id.gs1.org/01/09521234543213",
            "(01)09521234543213",
        );
        check(
            "(8112)106141416543213500110000310123196",
            "(8112)106141416543213500110000310123196",
        );
    }

    #[test]
    fn reports_invalid_element_strings() {
        let check = |text: &str, part: &str| {
            let got = render(text);
            assert!(got.contains(part), "{text}: {got}");
        };
        check("4006381333931", "no elements");
        check("01095212345432", "no elements");
        check("HAM-2", "no elements");
        check("(01)0952123454321", "it has 13 characters");
        check("(01)09521234543214", "check digit");
        check("(17)261331(01)09521234543213", "is not a date");
        check("(7003)2703012460", "is not a time");
        check("(7003)270301", "it has 6 characters");
        check("(10)", "it has 0 characters");
        check("(10)A(10)B", "it appears twice");
        check("(50)A", "unknown identifier");
        check("]C1505", "unknown identifier");
        check("]C10109", "it is truncated");
        check("]C110A{B", "contains invalid characters");
        check("https://example.com/", "is not a code");
        check(
            "https://id.gs1.org/01/09521234543213/10/%zz",
            "invalid percent-encoding",
        );
        check(&"9".repeat(401), "longer");
        check("é\u{1d}", "unknown identifier");
        check("(é", "is not a code");
    }

    #[test]
    fn dates_use_the_nearest_century() {
        let check = |value: &str, this_year, expected: Option<&str>| {
            assert_eq!(date(value, this_year).as_deref(), expected, "{value}");
        };
        check("261130", 2026, Some("2026-11-30"));
        check("260200", 2026, Some("2026-02-28"));
        check("280200", 2026, Some("2028-02-29"));
        check("770101", 2026, Some("1977-01-01"));
        check("760101", 2026, Some("2076-01-01"));
        check("400101", 2099, Some("2140-01-01"));
        check("261301", 2026, None);
        check("260230", 2026, None);
        check("26023", 2026, None);
        check("26०101", 2026, None);
    }
}
