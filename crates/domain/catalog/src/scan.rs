//! Interprets a scan as either an item or a coupon. An item's code may also carry a price, weight, count,
//! lot, dates or serial number.
//!
//! This module does no lookups. The result depends only on the text, the store's layouts and currency, and
//! the current year.

use money::{Currency, Money, Quantity, Unit};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::coupon::{parse_coupon_8110, parse_coupon_8112};
use crate::gs1::{Element, date_time, elements, invalid, parse_number, strip_symbology};
use crate::{CodeError, EmbeddedLayout, EmbeddedValueKind, Gtin, ItemCode, Purchases};

/// Data that a barcode carries about an individual unit. Dates are ISO 8601.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UnitDetails {
    /// Batch or lot, AI 10.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lot: Option<String>,
    /// Serial number, AI 21.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub serial: Option<String>,
    /// Best-before or sell-by date, AI 15 or 16, whichever is earlier.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub best_before: Option<String>,
    /// Expiration date (AI 17) or local time (AI 7003). The unit expires at the end of this day or minute.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires: Option<String>,
    /// The two- or five-digit add-on code printed next to the barcode on a magazine or book.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub add_on: Option<String>,
}

/// An item code and the data embedded in it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScannedItem {
    /// The code to look up.
    pub code: ItemCode,
    /// The price from a label or from AI 392 or 393. It overrides the price book.
    pub price: Option<Money>,
    /// The weight from a label or from AI 310 or 320.
    pub weight: Option<Quantity>,
    /// The number of units, from AI 30.
    pub count: Option<Quantity>,
    pub marks: UnitDetails,
}

/// The data in a coupon's barcode.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CouponCode {
    /// The GS1 company prefix of the company that funds the coupon.
    pub funder: String,
    pub offer: String,
    pub serial: Option<String>,
    /// The discount, if the code specifies an amount.
    pub value: Option<Money>,
    /// The first day on which the coupon is valid. `expires` is the last.
    pub starts: Option<String>,
    pub expires: Option<String>,
    /// The required purchases, if the code specifies them.
    pub requirements: Option<Purchases>,
}

impl CouponCode {
    /// Returns the name that promotions use to refer to the coupon. This is either the company prefix
    /// followed by the offer code (`0614141-123456`), or a 13-digit Global Coupon Number.
    pub fn name(&self) -> String {
        if self.funder == self.offer {
            self.offer.clone()
        } else {
            format!("{}-{}", self.funder, self.offer)
        }
    }
}

/// A scanned or typed code after parsing.
#[derive(Clone, Debug, PartialEq, Eq, derive_more::From)]
pub enum ScannedCode {
    #[from(ScannedItem)]
    Item(Box<ScannedItem>),
    #[from(CouponCode)]
    Coupon(Box<CouponCode>),
}

/// The store's settings for parsing codes.
#[derive(Clone, Copy, Debug)]
pub struct CodeRules<'a> {
    pub layouts: &'a [EmbeddedLayout],
    pub currency: Currency,
    /// The reference year for expanding two-digit years.
    pub this_year: i32,
}

impl CodeRules<'_> {
    pub fn in_dollars(layouts: &[EmbeddedLayout], this_year: i32) -> CodeRules<'_> {
        CodeRules {
            layouts,
            currency: Currency::USD,
            this_year,
        }
    }
}

impl ScannedItem {
    fn plain(code: ItemCode) -> ScannedItem {
        ScannedItem {
            code,
            price: None,
            weight: None,
            count: None,
            marks: UnitDetails::default(),
        }
    }
}

impl ScannedCode {
    /// Parses a scanned or typed code.
    ///
    /// Callers first look the text up as `ItemCode::Internal`, because an item number can have any format,
    /// and call this function only if that fails. The formats are tried in this order:
    ///
    /// 1. GS1 element strings and Digital Links.
    /// 2. ISBN and ISSN with hyphens, ISBN-10, and codes with an add-on.
    /// 3. 8, 12, 13 or 14 digits: a GTIN, which must have a valid check digit.
    /// 4. 4 or 5 digits in the IFPS ranges: a PLU code.
    /// 5. Anything else: an internal code.
    ///
    /// If two layouts match, the first one wins.
    pub fn parse(text: &str, rules: &CodeRules<'_>) -> Result<ScannedCode, CodeError> {
        let text = text.trim();

        if let Some(elements) = elements(text) {
            return from_elements(&elements?, rules);
        }
        let ean_8 = text.starts_with("]E4");
        let text = strip_symbology(text);
        if let Some(item) = parse_book_or_magazine(text)? {
            return Ok(item.into());
        }
        let code = if ean_8 {
            ItemCode::Gtin(Gtin::parse_ean_8(text)?)
        } else {
            ItemCode::parse_bare(text)?
        };
        match parse_embedded(&code, text, rules)? {
            Some(item) => Ok(item.into()),
            None => Ok(ScannedItem::plain(code).into()),
        }
    }
}

/// Extracts the price or weight from an in-store code, if one of the layouts matches.
fn parse_embedded(
    code: &ItemCode,
    text: &str,
    rules: &CodeRules<'_>,
) -> Result<Option<ScannedItem>, CodeError> {
    let ItemCode::Gtin(gtin) = code else {
        return Ok(None);
    };
    let mut buffer = [0; 20];
    let digits = gtin.format_digits(&mut buffer);
    // A nonzero first digit in a GTIN-14 identifies a case of items, so such a code is never a scale label.
    let Some(thirteen) = digits.strip_prefix('0') else {
        return Ok(None);
    };
    let twelve = &thirteen[..EmbeddedLayout::DIGIT_COUNT];
    let Some((layout, parts)) = rules
        .layouts
        .iter()
        .find_map(|layout| Some((layout, layout.split_code(twelve)?)))
    else {
        return Ok(None);
    };
    if let Some((found, expected)) = parts.misread {
        return Err(CodeError::WrongValueDigit {
            text: text.to_owned(),
            found,
            expected,
        });
    }
    let (first, rest) = twelve[7..].split_at(1);
    let may_be_checked = first != "0" && crate::code::value_check_digit(rest) == first.parse().ok();
    if may_be_checked && rules.layouts == EmbeddedLayout::defaults() {
        return Err(CodeError::AmbiguousLabel(text.to_owned()));
    }
    if parts.value == 0 {
        return Err(CodeError::NothingEmbedded(text.to_owned()));
    }
    let mut item = ScannedItem::plain(ItemCode::Embedded(parts.item));
    match layout.embeds {
        EmbeddedValueKind::Price => {
            item.price = Some(Money::from_minor(parts.value, rules.currency))
        }
        EmbeddedValueKind::Weight => item.weight = Some(Quantity::from_grams(parts.value)),
        EmbeddedValueKind::Pounds => {
            item.weight = Some(Quantity::from_milli(parts.value * 10, Unit::Pound))
        }
        EmbeddedValueKind::Count => item.count = Some(Quantity::each(parts.value)),
    }
    Ok(Some(item))
}

/// Parses book and magazine codes, whether typed or scanned. The supported formats are:
///
/// - ISBN-10.
/// - ISBN or ISSN with hyphens.
/// - EAN-13 or UPC-A with a two- or five-digit add-on.
///
/// Sources: ISBN Users' Manual; ISO 3297; GS1 General Specifications, section 5.2.3.
fn parse_book_or_magazine(text: &str) -> Result<Option<ScannedItem>, CodeError> {
    let gtin = |gtin| Ok(Some(ScannedItem::plain(ItemCode::Gtin(gtin))));
    let hyphens = text.contains(['-', ' ']);
    let joined = if hyphens {
        &text.replace(['-', ' '], "")
    } else {
        text
    };
    if let Some(found) = parse_isbn_10(joined) {
        return gtin(found);
    }
    if hyphens && let Some(found) = parse_issn(text) {
        return gtin(found);
    }
    if !joined.bytes().all(|b| b.is_ascii_digit()) {
        return Ok(None);
    }
    let printed = ["977", "978", "979"].iter().any(|p| joined.starts_with(p));
    match joined.len() {
        13 if hyphens && printed => gtin(Gtin::parse(joined)?),
        // Only books and magazines have add-ons, and no other all-digit code is this long.
        15 | 18 if printed => with_add_on(joined, 13),
        17 => with_add_on(joined, 12),
        _ => Ok(None),
    }
}

fn with_add_on(digits: &str, length: usize) -> Result<Option<ScannedItem>, CodeError> {
    let (code, add_on) = digits.split_at(length);
    let mut item = ScannedItem::plain(ItemCode::Gtin(Gtin::parse(code)?));
    item.marks.add_on = Some(add_on.to_owned());
    Ok(Some(item))
}

/// Converts an ISBN-10 to a GTIN, if its check character is valid.
pub(crate) fn parse_isbn_10(joined: &str) -> Option<Gtin> {
    if joined.len() != 10 {
        return None;
    }
    prefixed("978", strip_modulo_11_check(joined)?)
}

/// Verifies and removes the last character of an ISBN or ISSN, in which X stands for ten.
fn strip_modulo_11_check(text: &str) -> Option<&str> {
    let mut digits = text.chars();
    let mut sum = match digits.next_back()? {
        'X' | 'x' => 10,
        check => check.to_digit(10)?,
    };
    for (weight, digit) in (2..).zip(digits.clone().rev()) {
        sum += weight * digit.to_digit(10)?;
    }
    sum.is_multiple_of(11).then_some(digits.as_str())
}

/// Converts an ISSN such as `0317-8471` to a GTIN with variant 00.
fn parse_issn(text: &str) -> Option<Gtin> {
    let (front, back) = text.split_once('-')?;
    if front.len() != 4 || back.len() != 4 {
        return None;
    }
    let joined = [front, back].concat();
    prefixed("977", &format!("{}00", strip_modulo_11_check(&joined)?))
}

fn prefixed(prefix: &str, nine: &str) -> Option<Gtin> {
    let body: u64 = format!("{prefix}{nine}").parse().ok()?;
    Gtin::parse(&format!("{body:012}{}", Gtin::check_digit(body))).ok()
}

fn value<'a>(elements: &'a [Element], ai: &str) -> Option<&'a str> {
    let found = elements.iter().find(|element| element.ai == ai)?;
    Some(&found.value)
}

/// Finds an element that holds a measurement or an amount. Also returns the value's number of decimal places,
/// which is given by the last digit of the identifier.
fn find_decimal_element<'a>(elements: &'a [Element], prefix: &str) -> Option<(&'a Element, u32)> {
    let found = elements
        .iter()
        .find(|e| e.ai.len() == 4 && e.ai.starts_with(prefix))?;
    let decimals = found.ai[3..].parse().ok()?;
    Some((found, decimals))
}

fn from_elements(elements: &[Element], rules: &CodeRules<'_>) -> Result<ScannedCode, CodeError> {
    if let Some(text) = value(elements, "8110") {
        return Ok(parse_coupon_8110(text, rules)?.into());
    }
    for (ai, read) in [
        ("8112", parse_coupon_8112 as fn(&str) -> Option<CouponCode>),
        ("255", parse_coupon_255),
    ] {
        if let Some(text) = value(elements, ai) {
            let coupon = read(text).ok_or_else(|| invalid(ai, "it is not a coupon"))?;
            return Ok(coupon.into());
        }
    }

    let gtin =
        value(elements, "01").ok_or_else(|| invalid("01", "the code does not identify an item"))?;
    let mut item = ScannedItem::plain(ItemCode::Gtin(Gtin::parse(gtin)?));
    item.weight = weight(elements)?;
    item.price = amount_payable(elements, rules.currency)?;
    if let Some(count) = value(elements, "30") {
        let count = parse_number("30", count)?;
        if !(1..=99_999).contains(&count) {
            return Err(invalid("30", "the count must be from 1 to 99999"));
        }
        item.count = Some(Quantity::each(count));
    }
    let earliest = |identifiers: [&str; 2]| {
        let values = identifiers.iter().filter_map(|ai| value(elements, ai));
        let times = values.filter_map(|text| date_time(text, rules.this_year));
        // A day without a time lasts until midnight.
        times.min_by_key(|time| format!("{time}T24"))
    };
    item.marks = UnitDetails {
        lot: value(elements, "10").map(str::to_owned),
        serial: value(elements, "21").map(str::to_owned),
        best_before: earliest(["15", "16"]),
        expires: earliest(["17", "7003"]),
        add_on: None,
    };
    Ok(item.into())
}

/// Reads the net weight in kilograms (AI 310n) or pounds (AI 320n). If there is none, reads the length in
/// meters (AI 311n) or the volume in liters (AI 315n). Rounds half up to three decimals.
fn weight(elements: &[Element]) -> Result<Option<Quantity>, CodeError> {
    let mut units = [
        ("310", Unit::Kilogram),
        ("320", Unit::Pound),
        ("311", Unit::Meter),
        ("315", Unit::Liter),
    ]
    .into_iter();
    let found = units.find_map(|(ai, unit)| Some((find_decimal_element(elements, ai)?, unit)));
    let Some(((found, decimals), unit)) = found else {
        return Ok(None);
    };
    let number = parse_number(&found.ai, &found.value)?;
    if decimals > 5 {
        return Err(invalid(&found.ai, "unknown identifier"));
    }
    match Quantity::from_digits(number, decimals, unit) {
        Some(weight) => Ok(Some(weight)),
        None => Err(invalid(&found.ai, "the weight is out of range")),
    }
}

/// Reads the amount payable: AI 392n in the store's currency, or AI 393n with a numeric currency code.
fn amount_payable(elements: &[Element], currency: Currency) -> Result<Option<Money>, CodeError> {
    let plain =
        find_decimal_element(elements, "392").map(|(e, decimals)| (e, decimals, e.value.as_str()));
    let with_currency =
        find_decimal_element(elements, "393").map(|(e, decimals)| (e, decimals, &e.value[3..]));
    if let Some((element, ..)) = with_currency
        && Currency::from_numeric(&element.value[..3]) != Some(currency)
    {
        return Err(invalid(&element.ai, "it is not in the store's currency"));
    }
    let Some((element, decimals, digits)) = plain.or(with_currency) else {
        return Ok(None);
    };
    let ai = &element.ai;
    let number: i64 = parse_number(ai, digits)?;
    let minor_digits = currency.minor_digits();
    let minor = if decimals <= minor_digits {
        number.checked_mul(10_i64.pow(minor_digits - decimals))
    } else {
        let one = 10_i64.pow(decimals - minor_digits);
        (number % one == 0).then_some(number / one)
    };
    match minor {
        Some(minor @ 1..=1_000_000_000_000) => Ok(Some(Money::from_minor(minor, currency))),
        _ => Err(invalid(ai, "it is not a payable amount")),
    }
}

/// Parses a Global Coupon Number. [`crate::gs1::elements`] has already verified its check digit.
fn parse_coupon_255(text: &str) -> Option<CouponCode> {
    let (number, serial) = text.split_at_checked(13)?;
    Some(CouponCode {
        funder: number.to_owned(),
        offer: number.to_owned(),
        serial: Some(serial.to_owned()).filter(|serial| !serial.is_empty()),
        ..CouponCode::default()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn render(text: &str, layouts: &[EmbeddedLayout]) -> String {
        let rules = CodeRules::in_dollars(layouts, 2026);
        match ScannedCode::parse(text, &rules) {
            Ok(ScannedCode::Item(item)) => {
                let mut text = item.code.key();
                let mut add = |label: &str, part: Option<String>| {
                    text.extend(part.map(|part| format!(" {label} {part}")));
                };
                add("at", item.price.map(|p| p.to_string()));
                add("of", item.weight.map(|w| w.to_string()));
                add("times", item.count.map(|c| c.to_string()));
                add("lot", item.marks.lot);
                add("serial", item.marks.serial);
                add("best before", item.marks.best_before);
                add("expires", item.marks.expires);
                add("add-on", item.marks.add_on);
                text
            }
            Ok(ScannedCode::Coupon(c)) => format!(
                "coupon {} {} {:?} {:?} {:?} {:?}",
                c.funder, c.offer, c.serial, c.value, c.starts, c.expires
            ),
            Err(error) => format!("{error:?}"),
        }
    }

    fn check(text: &str, expected: &str) {
        assert_eq!(render(text, &[]), expected, "{text}");
    }

    #[test]
    fn parses_scanned_codes() {
        let check = |text: &str, expected: &str| {
            assert_eq!(
                render(text, &EmbeddedLayout::defaults()),
                expected,
                "{text}"
            );
        };
        check("4011", "p:4011");
        check("94011", "p:94011");
        check("2999", "i:2999");
        check("54011", "i:54011");
        check("852856", "i:852856");
        check(" HAM-2 ", "i:HAM-2");
        check("036000291452", "g:00036000291452");
        check("]E0036000291452", "g:00036000291452");
        // An EAN-8 that is also a valid UPC-E.
        check("]E401234565", "g:00000001234565");
        check("01234565", "g:00012345000065");
        // The same scale label as UPC-A and as EAN-13.
        check("212345006788", "e:12345 at 6.78");
        check("0212345006788", "e:12345 at 6.78");
        check("2112345006789", "e:12345 at 6.78");
        check("2312345004550", "e:12345 of 0.455 kg");
        check("12112345006786", "g:12112345006786");
        check("2112345000008", r#"NothingEmbedded("2112345000008")"#);
        check(
            "2112345006780",
            r#"WrongCheckDigit { text: "2112345006780", expected: 9 }"#,
        );
        check("", "Empty");
        check("a b", r#"NotACode("a b")"#);
        check(&"9".repeat(49), "TooLong");
        check(&"9".repeat(500), "TooLong");
    }

    #[test]
    fn parses_book_and_magazine_codes() {
        check("0-306-40615-2", "g:09780306406157");
        check("0306406152", "g:09780306406157");
        check("080442957X", "g:09780804429573");
        check("978-0-306-40615-7", "g:09780306406157");
        check(
            "978-0-306-40615-8",
            r#"WrongCheckDigit { text: "9780306406158", expected: 7 }"#,
        );
        check("0317-8471", "g:09770317847001");
        check("2049-3630", "g:09772049363002");
        check("978030640615752999", "g:09780306406157 add-on 52999");
        check("9770317847001 05", "g:09770317847001 add-on 05");
        check("977031784700105", "g:09770317847001 add-on 05");
        check("03600029145212345", "g:00036000291452 add-on 12345");
        check("0306406153", "i:0306406153");
        check("0317-8472", "i:0317-8472");
    }

    #[test]
    fn element_strings_become_items() {
        check(
            "]d2010952123454321317261130\u{1d}10L7\u{1d}21S-1",
            "g:09521234543213 lot L7 serial S-1 expires 2026-11-30",
        );
        check(
            "(01)09521234543213(15)261200",
            "g:09521234543213 best before 2026-12-31",
        );
        check(
            "(01)09521234543213(3103)000455",
            "g:09521234543213 of 0.455 kg",
        );
        check(
            "(01)09521234543213(3100)000012",
            "g:09521234543213 of 12.000 kg",
        );
        check(
            "(01)09521234543213(3105)045550",
            "g:09521234543213 of 0.456 kg",
        );
        check("(01)09521234543213(3922)0599", "g:09521234543213 at 5.99");
        check("(01)09521234543213(3920)6", "g:09521234543213 at 6.00");
        check(
            "(01)09521234543213(3932)8400599",
            "g:09521234543213 at 5.99",
        );
        check("(01)09521234543213(30)12", "g:09521234543213 times 12");
        let invalid = |text: &str, part: &str| {
            let got = render(text, &[]);
            assert!(got.contains(part), "{text}: {got}");
        };
        invalid(
            "(01)09521234543213(3932)9780599",
            "not in the store's currency",
        );
        invalid("(01)09521234543213(3923)05999", "not a payable amount");
        invalid(
            "(01)09521234543213(3103)000000",
            "the weight is out of range",
        );
        invalid("(01)09521234543213(3106)000001", "unknown identifier");
        invalid("(01)09521234543213(30)0", "from 1 to 99999");
        invalid("(10)L7", "does not identify an item");
    }

    #[test]
    fn parses_coupons() {
        // A coupon for $0.75 off two items that expires on 2026-12-31. The company prefix is 0614141, the
        // offer code is 123456, and the serial number is 1234567.
        check(
            "(8110)106141411234562751201233261231511234567",
            r#"coupon 0614141 123456 Some("1234567") Some(0.75 USD) None Some("2026-12-31")"#,
        );
        check(
            "(8112)0106141411234560654321",
            r#"coupon 0614141 123456 Some("654321") None None None"#,
        );
        check(
            "(255)9501101021501123",
            r#"coupon 9501101021501 9501101021501 Some("123") None None None"#,
        );
        check(
            "(8110)99",
            r#"InvalidElement { ai: "8110", reason: "the length of the company prefix must be one of 0123456" }"#,
        );
        check(
            "(8112)9",
            r#"InvalidElement { ai: "8112", reason: "it is not a coupon" }"#,
        );
    }

    #[test]
    fn uses_custom_embedded_layouts() {
        let layout =
            |prefix: &str, item_digits, value_digits, embeds, value_check| EmbeddedLayout {
                prefix: prefix.to_owned(),
                item_digits,
                value_digits,
                embeds,
                value_check,
            };
        let check = |layout: EmbeddedLayout, text: &str, expected: &str| {
            assert_eq!(render(text, &[layout]), expected, "{text}");
        };
        // A four-digit price preceded by its check digit.
        let priced = layout("21", 5, 4, EmbeddedValueKind::Price, true);
        check(priced.clone(), "2112345928753", "e:12345 at 28.75");
        check(
            priced,
            "2112345828756",
            r#"WrongValueDigit { text: "2112345828756", found: 8, expected: 9 }"#,
        );
        check(
            layout("25", 6, 4, EmbeddedValueKind::Count, false),
            "2512345600121",
            "e:123456 times 12",
        );
        // A layout whose fields do not add up to twelve digits matches nothing.
        check(
            layout("21", 5, 4, EmbeddedValueKind::Price, false),
            "2112345006789",
            "g:02112345006789",
        );
        check(
            layout("21", 5, 3, EmbeddedValueKind::Price, true),
            "2112345006789",
            "g:02112345006789",
        );
    }
}
