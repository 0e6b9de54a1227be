//! Decodes text and numbers in the formats that other programs export.

use std::collections::VecDeque;
use std::io::{self, Read};

use encoding_rs::{Decoder, UTF_16BE, UTF_16LE, WINDOWS_1252};
use money::Currency;
use rust_decimal::Decimal;

/// The first bytes of Excel's formats. A caller converts any workbook that can be read to CSV first.
const WORKBOOK_SIGNATURES: [&[u8]; 2] = [b"PK\x03\x04", b"\xd0\xcf\x11\xe0"];
const CHUNK_BYTES: u64 = 16 * 1024;

/// A reader that strips the byte order mark, converts UTF-16 to UTF-8, and normalizes line endings to line
/// feeds.
pub(super) struct PlainTextReader<R> {
    file: R,
    has_begun: bool,
    utf16: Option<Decoder>,
    after_return: bool,
    ready: VecDeque<u8>,
    failure: Option<io::Error>,
}

impl<R: Read> PlainTextReader<R> {
    pub fn new(file: R) -> PlainTextReader<R> {
        PlainTextReader {
            file,
            has_begun: false,
            utf16: None,
            after_return: false,
            ready: VecDeque::new(),
            failure: None,
        }
    }

    fn decode_chunk(&mut self, bytes: &[u8]) {
        let mut chunk = bytes;
        if !std::mem::replace(&mut self.has_begun, true) {
            chunk = chunk.strip_prefix(b"\xef\xbb\xbf").unwrap_or(chunk);
            self.utf16 = match chunk {
                [0xff, 0xfe, ..] | [1..=255, 0, ..] => Some(UTF_16LE.new_decoder()),
                [0xfe, 0xff, ..] | [0, 1..=255, ..] => Some(UTF_16BE.new_decoder()),
                _ => None,
            };
        }
        let mut text = String::new();
        if let Some(decoder) = &mut self.utf16 {
            text.reserve(2 * chunk.len() + 16);
            let _ = decoder.decode_to_string(chunk, &mut text, false);
            chunk = text.as_bytes();
        }
        for &byte in chunk {
            match (
                byte,
                std::mem::replace(&mut self.after_return, byte == b'\r'),
            ) {
                (b'\n', true) => {}
                (b'\r', _) => self.ready.push_back(b'\n'),
                _ => self.ready.push_back(byte),
            }
        }
    }
}

impl<R: Read> Read for PlainTextReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.ready.is_empty() {
            if let Some(failure) = self.failure.take() {
                return Err(failure);
            }
            let mut chunk = Vec::new();
            self.failure = self
                .file
                .by_ref()
                .take(CHUNK_BYTES)
                .read_to_end(&mut chunk)
                .err();
            if chunk.is_empty() && self.failure.is_none() {
                break;
            }
            if !self.has_begun && WORKBOOK_SIGNATURES.iter().any(|it| chunk.starts_with(it)) {
                let hint =
                    "the workbook is too large, damaged or not in .xlsx format: save it as CSV";
                return Err(io::Error::other(hint));
            }
            self.decode_chunk(&chunk);
        }
        self.ready.read(buffer)
    }
}

/// Decodes a cell into a single line of text. Removes any `="…"` wrapper or leading `'`, which programs add
/// to stop spreadsheets from treating the cell as a number.
pub(super) fn decode_cell(cell: &[u8]) -> String {
    let text = std::str::from_utf8(cell).map_or_else(
        |_| WINDOWS_1252.decode_without_bom_handling(cell).0,
        Into::into,
    );
    let text = text.trim();
    let formula = text
        .strip_prefix("=\"")
        .and_then(|text| text.strip_suffix('"'));
    let quoted = text.strip_prefix('\'').filter(|rest| {
        rest.bytes().all(|b| b.is_ascii_digit() || b == b'-')
            || rest.starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠'])
    });
    formula
        .or(quoted)
        .unwrap_or(text)
        .replace(char::is_control, " ")
        .trim()
        .to_owned()
}

/// Normalizes an amount to the form `1299.5`. Returns `None` if the amount is ambiguous or has the symbol of
/// another currency.
pub(super) fn normalize_amount(
    text: &str,
    currency: Currency,
    comma_is_decimal: bool,
) -> Option<String> {
    let signs: &[&str] = match currency.code() {
        "EUR" => &["€"],
        "GBP" => &["£"],
        "JPY" | "CNY" => &["¥", "￥"],
        "INR" => &["₹"],
        "IDR" => &["Rp"],
        "KRW" => &["₩"],
        "BRL" => &["R$"],
        "CHF" => &["Fr."],
        "PLN" => &["zł"],
        "SEK" | "NOK" | "DKK" => &["kr.", "kr"],
        "MXN" | "ARS" | "CLP" | "COP" => &["$"],
        code if code.ends_with('D') => &["$"],
        _ => &[],
    };
    let bare = signs
        .iter()
        .fold(text.replace(currency.code(), ""), |text, sign| {
            text.replace(sign, "")
        });
    // A whole amount may be written as `2,-`.
    let bare = bare.trim();
    let bare = [",-", ".-", ",–", ".–"]
        .iter()
        .find_map(|end| bare.strip_suffix(end))
        .unwrap_or(bare);
    match bare.split_once(['.', ',']) {
        Some((whole, rest)) if rest.len() == 3 && whole.len() <= 3 && whole != "0" => {
            let is_grouped = bare.contains(',') && !comma_is_decimal && groups_by_comma(currency);
            match currency.minor_digits() {
                digits if digits == 0 || is_grouped => normalize_number(&format!("{whole}{rest}")),
                3 => normalize_number(bare),
                _ => None,
            }
        }
        _ => normalize_number(bare).map(without_float_noise),
    }
}

/// Rewrites the forms in which accountants mark a credit: `(25.00)`, `25.00-` and `25.00 CR`.
pub(super) fn with_leading_sign(text: &str) -> String {
    let text = text.replace("Cr", "CR").replace("Dr", "DR");
    let in_brackets = text.strip_prefix('(').and_then(|it| it.strip_suffix(')'));
    // A dash after a separator stands for zero cents.
    let before_dash = text
        .strip_suffix('-')
        .filter(|it| !it.ends_with(['.', ',']));

    match in_brackets.or(before_dash).or(text.strip_suffix("CR")) {
        Some(credit) => format!("-{}", credit.trim()),
        None => text.strip_suffix(" DR").unwrap_or(&text).to_owned(),
    }
}

/// Like [`normalize_amount`], for a unit price, which may have a fraction of a minor unit.
///
/// `1.759` is a fraction only where a point cannot mark thousands, and likewise for a comma. Other such prices
/// are returned as they are, because their meaning depends on the item's unit.
pub(super) fn normalize_price(text: String, currency: Currency, comma_is_decimal: bool) -> String {
    let separator = match (groups_by_comma(currency), comma_is_decimal) {
        (true, false) => Some('.'),
        (false, true) => Some(','),
        _ => None,
    };
    let fraction = || {
        let is_fraction = separator.is_some_and(|it| text.contains(it)) && !text.ends_with('0');
        if is_fraction {
            normalize_number(&text)
        } else {
            None
        }
    };
    let price = normalize_amount(&text, currency, comma_is_decimal).or_else(fraction);
    price.map_or(text, unambiguous_price)
}

/// Appends a zero to a price with three decimal places, so that its point cannot be taken to mark thousands.
pub(super) fn unambiguous_price(price: String) -> String {
    if has_three_decimals(&price) {
        price + "0"
    } else {
        price
    }
}

/// Normalizes a quantity. A file's delimiter tells which separator marks decimals. A number that the other one may
/// divide into thousands is either read that way or left as it is, and only then has exactly three decimals.
pub(super) fn normalize_quantity(text: String, delimiter: u8) -> String {
    let may_be_grouped = |separator| {
        let groups = text.trim_start_matches('-').split_once(separator);
        groups.is_some_and(|(first, rest): (&str, &str)| {
            (1..=3).contains(&first.len()) && first != "0" && rest.len() == 3
        })
    };

    match delimiter {
        b',' if !text.starts_with("0,")
            && text.split(',').nth(1).is_some_and(|group| group.len() == 3) =>
        {
            unambiguous_price(text.replace(',', ""))
        }
        b';' if may_be_grouped('.') => text,
        b'\t' | b'|' if may_be_grouped('.') || may_be_grouped(',') => text,
        _ => normalize_number(&text).map_or(text, unambiguous_price),
    }
}

pub(super) fn has_three_decimals(number: &str) -> bool {
    number
        .split_once('.')
        .is_some_and(|(_, decimals)| decimals.len() == 3)
}

/// Returns whether the countries that use this currency usually separate thousands with a comma.
fn groups_by_comma(currency: Currency) -> bool {
    !"EUR CHF BRL PLN SEK NOK DKK CZK RON TRY RUB UAH ARS COP IDR HUF".contains(currency.code())
}

/// Removes floating-point noise. Programs that store amounts as floats may write 2.3 as `2.3000000000000003`.
fn without_float_noise(number: String) -> String {
    const SIGNIFICANT_DECIMALS_MAX: u32 = 9;
    match number.parse::<Decimal>() {
        Ok(exact) if exact.scale() > SIGNIFICANT_DECIMALS_MAX => exact
            .round_dp(SIGNIFICANT_DECIMALS_MAX)
            .normalize()
            .to_string(),
        _ => number,
    }
}

/// Normalizes a number so that it has a decimal point and no thousands separators. The last point or comma is
/// taken as the decimal separator, unless the same character also appears earlier.
pub(super) fn normalize_number(text: &str) -> Option<String> {
    let last = text
        .rfind(['.', ','])
        .filter(|at| text.matches(&text[*at..=*at]).count() == 1);
    let (whole, decimals) = last.map_or((text, ""), |at| (&text[..at], &text[at + 1..]));
    let (sign, whole) = whole
        .strip_prefix('-')
        .map_or(("", whole), |whole| ("-", whole));
    let groups: Vec<&str> = whole
        .split(|c: char| c.is_whitespace() || ".,'’".contains(c))
        .collect();
    // In India, all groups except the last have two digits.
    let is_grouped = match &groups[1..] {
        [] => true,
        [inner @ .., last] => {
            last.len() == 3 && inner.iter().all(|group| matches!(group.len(), 2 | 3))
        }
    };
    let digits = groups.concat();
    let is_number = digits
        .bytes()
        .chain(decimals.bytes())
        .all(|b| b.is_ascii_digit())
        && digits.len() + decimals.len() > 0;
    (is_number && is_grouped).then(|| match decimals.trim_end_matches('0') {
        "" => format!("{sign}{digits:0>1}"),
        decimals => format!("{sign}{digits:0>1}.{decimals}"),
    })
}

pub(super) fn parse_yes_no(text: &str) -> Option<bool> {
    match text.to_lowercase().as_str() {
        "yes" | "y" | "true" | "1" | "ja" | "j" | "wahr" | "oui" | "o" | "vrai" | "sí" | "si"
        | "s" | "verdadero" => Some(true),
        "" | "no" | "n" | "false" | "0" | "nein" | "falsch" | "non" | "faux" | "falso" => {
            Some(false)
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_amounts_and_rejects_ambiguous_ones() {
        for (text, currency, comma, expected) in [
            ("1,09", "EUR", true, Some("1.09")),
            ("1.299,00 €", "EUR", true, Some("1299")),
            ("1\u{202f}299,5", "EUR", true, Some("1299.5")),
            ("$1,299.00", "USD", false, Some("1299")),
            ("1,299", "USD", false, Some("1299")),
            (".50", "USD", false, Some("0.5")),
            ("2.50000", "USD", false, Some("2.5")),
            ("CHF 1'299.50", "CHF", true, Some("1299.5")),
            ("₹1,23,456.00", "INR", false, Some("123456")),
            ("1.500", "JPY", true, Some("1500")),
            ("1.299,- €", "EUR", true, None),
            ("12,- €", "EUR", true, Some("12")),
            ("2.3000000000000003", "USD", false, Some("2.3")),
            ("4.349999999999999", "USD", false, Some("4.35")),
            ("1.500", "EUR", true, None),
            ("1,799", "EUR", false, None),
            ("£4.00", "USD", false, None),
            ("1.2.3", "USD", false, None),
            ("4E+12", "USD", false, None),
            ("$", "USD", false, None),
        ] {
            assert_eq!(
                normalize_amount(text, currency.parse().unwrap(), comma).as_deref(),
                expected,
                "{text}"
            );
        }
    }
}
