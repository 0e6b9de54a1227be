//! Codes that identify an item: GTINs, PLUs, the store's internal codes, and in-store codes with an embedded
//! price or weight.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A GTIN with a verified check digit, normalized to GTIN-14. Source: GS1 General Specifications, section
/// 7.9.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(transparent)]
pub struct Gtin(pub u64);

/// A code by which an item can be looked up.
#[derive(
    Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
pub enum ItemCode {
    Gtin(Gtin),
    /// IFPS price look-up code, 4 or 5 digits.
    Plu(u32),
    /// The item number within an in-store code that embeds a price or weight.
    Embedded(u32),
    /// Any other code assigned by the store, such as its item number.
    Internal(String),
}

/// The kind of value embedded in an in-store code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum EmbeddedValueKind {
    /// A price in minor units.
    Price,
    /// A weight in grams.
    Weight,
    /// A weight in hundredths of a pound.
    Pounds,
    /// A number of units.
    Count,
}

/// The layout of a 13-digit in-store code. Its parts are, in order:
///
/// - The prefix.
/// - The item, which has `item_digits` digits.
/// - A check digit for the value, if `value_check` is set.
/// - The value (a price, weight or count), which has `value_digits` digits.
/// - The overall check digit.
///
/// Source: GS1 General Specifications, section 2.1.12 (restricted circulation numbers for variable measure
/// items).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EmbeddedLayout {
    /// The leading digits of codes with this layout.
    #[schemars(extend("pattern" = "^[0-9]+$"))]
    pub prefix: String,
    /// The number of digits that identify the item.
    #[schemars(range(min = 1, max = 9))]
    pub item_digits: u8,
    /// The number of digits for the price, weight or count.
    #[schemars(range(min = 1, max = 11))]
    pub value_digits: u8,
    pub embeds: EmbeddedValueKind,
    /// Whether the value is preceded by its own check digit. If so, the value must have four or five digits.
    /// Source: GS1 General Specifications, section 7.9.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub value_check: bool,
}

/// The parts of an embedded store code.
pub(crate) struct EmbeddedParts {
    pub item: u32,
    pub value: i64,
    /// The value's check digit as `(actual, expected)`, if it is wrong.
    pub misread: Option<(u8, u8)>,
}

/// The maximum length of an internal code or item id, in characters.
pub(crate) const INTERNAL_CHARS_MAX: usize = 48;

/// An error from parsing a code. The message tells the cashier what to do.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CodeError {
    #[error("nothing was scanned: scan the item again or type its number")]
    Empty,
    #[error(
        "the check digit of {text} does not match (expected {expected}): scan it again or \
         type the number under the barcode"
    )]
    WrongCheckDigit { text: String, expected: u8 },
    #[error("the code is longer than {INTERNAL_CHARS_MAX} characters: scan one code at a time")]
    TooLong,
    #[error(
        "'{0}' is not a code: scan the item again, or type its number using only digits, \
         letters and dashes"
    )]
    NotACode(String),
    #[error(
        "{0} is not a PLU code: PLU codes range from 3000 to 4999, optionally prefixed with \
         8 or 9"
    )]
    NotAPlu(String),
    #[error("the label {0} has no price or weight: weigh the item again or type its price")]
    NothingEmbedded(String),
    #[error("the label {0} can be read in two ways: set up scale labels in the back office")]
    AmbiguousLabel(String),
    #[error(
        "the price or weight in {text} was misread (its check digit is {found}, expected \
         {expected}): scan the label again"
    )]
    WrongValueDigit {
        text: String,
        found: u8,
        expected: u8,
    },
    #[error(
        "element ({ai}) of the code is invalid: {reason}; scan it again or type the number \
         under the barcode"
    )]
    InvalidElement { ai: String, reason: String },
}

impl Gtin {
    /// Computes the check digit for `digits`, which is a GTIN without its last digit. Source: GS1 General
    /// Specifications, section 7.9.
    pub fn check_digit(digits: u64) -> u8 {
        let mut rest = digits;
        let mut sum = 0;
        let mut weight = 3;
        while rest > 0 {
            sum += rest % 10 * weight;
            weight = 4 - weight;
            rest /= 10;
        }
        ((10 - sum % 10) % 10) as u8
    }

    /// Parses a GTIN-8, -12 (UPC-A), -13 or -14, or an 8-digit UPC-E, and verifies its check digit.
    ///
    /// Eight digits that start with 0 are read as UPC-E if the UPC-E check digit is valid, and otherwise as a
    /// GTIN-8. One in ten such codes is valid in both formats. UPC-E is preferred, because GTIN-8s that start
    /// with 0 are only used within companies.
    pub fn parse(text: &str) -> Result<Gtin, CodeError> {
        let text = text.trim();
        if text.is_empty() {
            return Err(CodeError::Empty);
        }
        if !matches!(text.len(), 8 | 12..=14) || !all_digits(text) {
            return Err(CodeError::NotACode(text.to_owned()));
        }
        if let Some(upc_a) = expand_upc_e(text)
            && let Some(gtin) = Gtin::new_checked(upc_a)
        {
            return Ok(gtin);
        }
        Gtin::parse_digits(text)
    }

    /// Parses eight digits as an EAN-8, without trying UPC-E.
    pub(crate) fn parse_ean_8(text: &str) -> Result<Gtin, CodeError> {
        if text.len() != 8 || !all_digits(text) {
            return Err(CodeError::NotACode(text.to_owned()));
        }
        Gtin::parse_digits(text)
    }

    fn parse_digits(text: &str) -> Result<Gtin, CodeError> {
        let value = text
            .parse()
            .map_err(|_| CodeError::NotACode(text.to_owned()))?;
        Gtin::new_checked(value).ok_or_else(|| CodeError::WrongCheckDigit {
            text: text.to_owned(),
            expected: Gtin::check_digit(value / 10),
        })
    }

    fn new_checked(value: u64) -> Option<Gtin> {
        (u64::from(Gtin::check_digit(value / 10)) == value % 10).then_some(Gtin(value))
    }

    /// Formats the GTIN as 14 digits, using `buffer` for storage. The buffer is large enough for any `u64`.
    pub(crate) fn format_digits(self, buffer: &mut [u8; 20]) -> &str {
        let mut rest = self.0;
        let mut from = buffer.len();
        while rest > 0 || buffer.len() - from < 14 {
            from -= 1;
            buffer[from] = b'0' + (rest % 10) as u8;
            rest /= 10;
        }
        std::str::from_utf8(&buffer[from..]).expect("digits are valid UTF-8")
    }
}

impl fmt::Display for Gtin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.format_digits(&mut [0; 20]))
    }
}

/// Expands a zero-suppressed UPC-E (number system 0, six digits, check digit) to its UPC-A number. Source:
/// GS1 General Specifications, section 5.2.2.4.
fn expand_upc_e(text: &str) -> Option<u64> {
    let digits: [u8; 8] = text.as_bytes().try_into().ok()?;
    let [0, a, b, c, d, e, last, check] = digits.map(|digit| u64::from(digit - b'0')) else {
        return None;
    };
    let (company, item) = match last {
        0..=2 => (a * 10_000 + b * 1000 + last * 100, c * 100 + d * 10 + e),
        3 => (a * 10_000 + b * 1000 + c * 100, d * 10 + e),
        4 => (a * 10_000 + b * 1000 + c * 100 + d * 10, e),
        _ => (a * 10_000 + b * 1000 + c * 100 + d * 10 + e, last),
    };
    Some((company * 100_000 + item) * 10 + check)
}

pub(crate) fn all_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit())
}

impl ItemCode {
    pub fn internal(text: &str) -> ItemCode {
        ItemCode::Internal(text.into())
    }

    /// Returns a short string that uniquely identifies the code: `g:00012345678905`, `p:4011`, `e:12345`,
    /// `i:HAM-2`.
    pub fn key(&self) -> String {
        match self {
            ItemCode::Gtin(gtin) => ["g:", gtin.format_digits(&mut [0; 20])].concat(),
            ItemCode::Plu(plu) => format!("p:{plu}"),
            ItemCode::Embedded(item) => format!("e:{item}"),
            ItemCode::Internal(text) => ["i:", text].concat(),
        }
    }

    /// Returns the code as it is printed on the item, without the padding of a GTIN.
    pub fn to_printed(&self) -> String {
        match self {
            ItemCode::Gtin(Gtin(number @ 10_000_000..100_000_000)) => number.to_string(),
            ItemCode::Gtin(Gtin(number)) => format!("{number:012}"),
            ItemCode::Plu(number) | ItemCode::Embedded(number) => number.to_string(),
            ItemCode::Internal(text) => text.clone(),
        }
    }

    /// Parses the output of `key`, or a bare code as a scanner would send it. The item part of an embedded
    /// code can only be written as `e:12345`.
    pub fn parse(text: &str) -> Result<ItemCode, CodeError> {
        let text = text.trim();
        match text.split_once(':') {
            Some(("g", rest)) => Gtin::parse(rest).map(ItemCode::Gtin),
            Some(("p", rest)) => ItemCode::parse_plu(rest),
            Some(("e", rest)) if all_digits(rest) && rest.len() <= 9 => rest
                .parse()
                .map(ItemCode::Embedded)
                .map_err(|_| CodeError::NotACode(text.to_owned())),
            Some(("i", rest)) => ItemCode::parse_internal(rest),
            _ => ItemCode::parse_bare(text),
        }
    }

    /// Parses an IFPS PLU code: 3000 to 4999, optionally prefixed with 8 or 9. Source: the IFPS PLU code
    /// user's guide.
    pub fn parse_plu(text: &str) -> Result<ItemCode, CodeError> {
        let text = text.trim();
        plu(text)
            .map(ItemCode::Plu)
            .ok_or_else(|| CodeError::NotAPlu(text.to_owned()))
    }

    /// Parses an internal code: up to 48 letters, digits, `-`, `_` and `.`.
    pub fn parse_internal(text: &str) -> Result<ItemCode, CodeError> {
        let text = text.trim();
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
        if text.is_empty() {
            Err(CodeError::Empty)
        } else if text.chars().count() > INTERNAL_CHARS_MAX {
            Err(CodeError::TooLong)
        } else if !text.chars().all(is_allowed) {
            Err(CodeError::NotACode(text.to_owned()))
        } else {
            Ok(ItemCode::internal(text))
        }
    }

    pub(crate) fn parse_bare(text: &str) -> Result<ItemCode, CodeError> {
        if all_digits(text) && matches!(text.len(), 8 | 12..=14) {
            return Gtin::parse(text).map(ItemCode::Gtin);
        }
        match plu(text) {
            Some(plu) => Ok(ItemCode::Plu(plu)),
            None => ItemCode::parse_internal(text),
        }
    }
}

fn plu(text: &str) -> Option<u32> {
    if !all_digits(text) || !matches!(text.len(), 4 | 5) {
        return None;
    }
    let value: u32 = text.parse().ok()?;
    matches!(value, 3000..=4999 | 83_000..=84_999 | 93_000..=94_999).then_some(value)
}

impl EmbeddedLayout {
    /// The number of digits in an embedded store code, excluding its check digit.
    pub(crate) const DIGIT_COUNT: usize = 12;

    /// Returns the default layouts, each with five item digits and five value digits:
    ///
    /// - Prefix `02` embeds a price. This is the UPC-A label (number system 2) that scales print in the
    ///   United States. Its price has no check digit.
    /// - Prefix `21` embeds a price, and prefix `23` embeds a weight in grams. GS1 lets each country or store
    ///   define these prefixes.
    ///
    /// With these defaults, a label whose value seems to start with a check digit is refused.
    pub fn defaults() -> Vec<EmbeddedLayout> {
        [
            ("02", EmbeddedValueKind::Price),
            ("21", EmbeddedValueKind::Price),
            ("23", EmbeddedValueKind::Weight),
        ]
        .map(|(prefix, embeds)| EmbeddedLayout {
            prefix: prefix.to_owned(),
            item_digits: 5,
            value_digits: 5,
            embeds,
            value_check: false,
        })
        .into()
    }

    /// Derives a layout from one label and the value printed on it, and returns it with the label's item number.
    /// `is_item` says whether the store has an item with such a number. Returns `None` if the label does not
    /// contain the value, or does not show whether values have a check digit.
    pub fn learn(
        label: &str,
        embeds: EmbeddedValueKind,
        value: i64,
        is_item: &dyn Fn(u32) -> bool,
    ) -> Option<(EmbeddedLayout, u32)> {
        let twelve = format!("{:012}", Gtin::parse(label).ok()?.0 / 10);
        if twelve.len() != Self::DIGIT_COUNT
            || !(twelve.starts_with('2') || twelve.starts_with("02"))
        {
            return None;
        }

        let shapes = [(5, true), (4, true), (5, false), (6, false), (4, false)];
        let readings = shapes.into_iter().filter_map(|(item_digits, value_check)| {
            let layout = EmbeddedLayout {
                prefix: twelve[..2].to_owned(),
                item_digits,
                value_digits: 10 - item_digits - u8::from(value_check),
                embeds,
                value_check,
            };
            let parts = layout.split_code(&twelve)?;
            (parts.misread.is_none() && parts.value == value).then_some((layout, parts.item))
        });
        let mut readings = Vec::from_iter(readings);
        readings.sort_by_key(|(_, item)| !is_item(*item));

        // A check digit of zero looks like a leading zero.
        let (best, others) = readings.split_first()?;
        let is_clear = others
            .iter()
            .all(|(other, _)| other.item_digits != best.0.item_digits);
        is_clear.then(|| best.clone())
    }

    /// Adds a learned layout to a store's layouts. The first one replaces the defaults, which are only guesses.
    pub fn add_to(self, layouts: &mut Vec<EmbeddedLayout>) {
        if *layouts == Self::defaults() {
            layouts.clear();
        }
        layouts.retain(|other| other.prefix != self.prefix);
        layouts.insert(0, self);
    }

    /// Returns whether the prefix, item and value add up to twelve digits. An invalid layout matches no code.
    pub fn is_valid(&self) -> bool {
        let variable = usize::from(self.item_digits)
            + usize::from(self.value_check)
            + usize::from(self.value_digits);
        all_digits(&self.prefix)
            && (1..=9).contains(&self.item_digits)
            && self.value_digits > 0
            && (!self.value_check || matches!(self.value_digits, 4 | 5))
            && self.prefix.len() + variable == Self::DIGIT_COUNT
    }

    /// Returns the barcode that has the same item as a label of this layout, and a value of zero. Other systems
    /// list a weighed item under that barcode.
    pub fn blank_label(&self, label: &str) -> Option<Gtin> {
        let label = format!("{label:0>13}");
        let item = label.get(..self.prefix.len() + usize::from(self.item_digits))?;
        let digits: u64 = format!("{item:0<12}").parse().ok()?;
        item.starts_with(&self.prefix)
            .then(|| Gtin(digits * 10 + u64::from(Gtin::check_digit(digits))))
    }

    /// Splits the first twelve digits of a 13-digit code into its parts.
    pub(crate) fn split_code(&self, twelve: &str) -> Option<EmbeddedParts> {
        if !self.is_valid() {
            return None;
        }
        let rest = twelve.strip_prefix(&self.prefix)?;
        let (item, rest) = rest.split_at_checked(usize::from(self.item_digits))?;
        let (check, value) = rest.split_at_checked(usize::from(self.value_check))?;
        let check = match check.bytes().next() {
            Some(found) => Some((found - b'0', value_check_digit(value)?)),
            None => None,
        };
        Some(EmbeddedParts {
            item: item.parse().ok()?,
            value: value.parse().ok()?,
            misread: check.filter(|(found, expected)| found != expected),
        })
    }
}

/// Computes the check digit of a four- or five-digit price or weight, or returns `None` for other lengths.
/// Source: GS1 General Specifications, sections 7.9.2 to 7.9.4.
pub(crate) fn value_check_digit(value: &str) -> Option<u8> {
    /// Weighting factor 2-: double the digit, then subtract the product's tens digit.
    const TWO_MINUS: [u8; 10] = [0, 2, 4, 6, 8, 9, 1, 3, 5, 7];
    /// Weighting factor 3: the last digit of three times the digit.
    const THREE: [u8; 10] = [0, 3, 6, 9, 2, 5, 8, 1, 4, 7];
    /// Weighting factor 5+: multiply by five, then add the product's tens digit.
    const FIVE_PLUS: [u8; 10] = [0, 5, 1, 6, 2, 7, 3, 8, 4, 9];
    /// Weighting factor 5-: multiply by five, then subtract the product's tens digit.
    const FIVE_MINUS: [u8; 10] = [0, 5, 9, 4, 8, 3, 7, 2, 6, 1];
    let weighted = |weights: &[[u8; 10]]| -> u8 {
        let digits = value.bytes().map(|b| usize::from(b - b'0'));
        weights.iter().zip(digits).map(|(w, d)| w[d]).sum()
    };

    match value.len() {
        4 => Some(weighted(&[TWO_MINUS, TWO_MINUS, THREE, FIVE_MINUS]) * 3 % 10),
        5 => {
            let sum = weighted(&[FIVE_PLUS, TWO_MINUS, FIVE_MINUS, FIVE_PLUS, TWO_MINUS]);
            (0..10).find(|&digit| (sum + FIVE_MINUS[usize::from(digit)]).is_multiple_of(10))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_gtins_of_every_length() {
        let check = |text: &str, expected: Result<&str, &str>| match expected {
            Ok(digits) => assert_eq!(Gtin::parse(text).unwrap().to_string(), digits, "{text}"),
            Err(part) => {
                let message = Gtin::parse(text).unwrap_err().to_string();
                assert!(message.contains(part), "{text}: {message}");
            }
        };
        check("4006381333931", Ok("04006381333931"));
        check(" 036000291452 ", Ok("00036000291452"));
        check("96385074", Ok("00000096385074"));
        check("10036000291459", Ok("10036000291459"));
        // UPC-E, one case for each zero-suppression pattern.
        check("04252614", Ok("00042100005264"));
        check("01234133", Ok("00012300000413"));
        check("01234543", Ok("00012340000053"));
        check("01234558", Ok("00012345000058"));
        check("01234557", Err("check digit"));
        check("01234565", Ok("00012345000065"));
        check("4006381333932", Err("expected 1"));
        check("400638133393", Err("check digit"));
        check("40063813339", Err("not a code"));
        check("4006381333 31", Err("not a code"));
        check("٤٠٠٦٣٨١٣", Err("not a code"));
        check("", Err("scan the item again"));
    }

    #[test]
    fn detects_every_single_digit_error() {
        let good = "4006381333931";
        for position in 0..good.len() {
            for digit in '0'..='9' {
                let text = format!("{}{digit}{}", &good[..position], &good[position + 1..]);
                assert_eq!(Gtin::parse(&text).is_ok(), text == good, "{text}");
            }
        }
    }

    #[test]
    fn keys_round_trip() {
        for text in ["g:00036000291452", "p:4011", "e:12345", "i:HAM-2", "i:4011"] {
            assert_eq!(ItemCode::parse(text).unwrap().key(), text);
        }
        for text in ["x:1", "p:1", "e:", "e:1a", "e:1234567890", "i:", "g:1"] {
            assert!(ItemCode::parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn value_check_digits_match_the_standard() {
        let check = |value: &str, expected: Option<u8>| {
            assert_eq!(value_check_digit(value), expected, "{value}");
        };
        check("2875", Some(9));
        check("0000", Some(0));
        check("14685", Some(6));
        check("00000", Some(0));
        check("123", None);
    }
}
