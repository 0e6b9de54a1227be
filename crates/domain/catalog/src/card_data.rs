//! Detects payment card numbers and magnetic stripe data, so that neither is ever stored.
//!
//! Barcodes are not flagged. Gift cards and loyalty cards are flagged only if their numbers fall within a
//! payment network's range. Sources: ISO/IEC 7812-1 (numbers) and ISO/IEC 7813 (tracks).

use serde::Serialize;
use serde_json::Value;

const DIGITS_MIN: usize = 13;
const DIGITS_MAX: usize = 19;
const EXPIRY_DIGITS: usize = 4;
/// The minimum number of digits for a value in a code field to count as a card number. Item numbers often
/// have 13 or 14 digits, whereas card numbers rarely do.
const CODE_DIGITS_MIN: usize = 15;
/// Fields that hold item numbers and other codes.
pub(crate) const CODE_FIELDS: &[&str] = &[
    "item_id",
    "other_id",
    "customer_id",
    "gtin",
    "kit",
    "choose",
    "recalled_lots",
    "id",
    "code",
    "codes",
    "chosen",
    "item",
    "linked",
    "replaced_by",
    "ceded_codes",
    "choices",
    "customer",
    "serial",
    "lot",
    "lots",
    "phone",
    "Promotions",
];
/// Fields that are not checked, because they are never stored or never typed in. A cart's id contains a random
/// lane id, whose hexadecimal digits can form a valid card number by chance.
const SKIPPED_FIELDS: [&str; 4] = ["cart", "pin", "pin_hash", "receipt_logo"];

/// Returns whether `text` contains a card number or track data.
pub fn contains_card_data(text: &str) -> bool {
    detect(text, DIGITS_MIN)
}

/// Like [`contains_card_data`], but for text that may be an item number or a barcode.
pub fn code_contains_card_data(text: &str) -> bool {
    detect(text, CODE_DIGITS_MIN)
}

/// Returns whether any string nested in `value` contains card data. Fields that are added to a type later are
/// checked automatically.
pub fn value_contains_card_data(value: &impl Serialize) -> bool {
    // Check the JSON text first, which is cheap and rules out almost every value. A JSON escape sequence can
    // end in digits and hide a card number, so text with escapes always gets the full check.
    let json = serde_json::to_string(value).unwrap_or_default();
    let is_suspect = detect(&json, DIGITS_MIN) || has_azerty_digits(&json) || json.contains('\\');
    is_suspect
        && serde_json::from_str(&json)
            .is_ok_and(|value| json_contains_card_data(&value, DIGITS_MIN))
}

fn json_contains_card_data(value: &Value, digits_min: usize) -> bool {
    match value {
        Value::String(text) => detect(text, digits_min),
        Value::Array(values) => values
            .iter()
            .any(|value| json_contains_card_data(value, digits_min)),
        Value::Object(fields) => fields.iter().any(|(name, value)| match name.as_str() {
            name if SKIPPED_FIELDS.contains(&name) => false,
            name if CODE_FIELDS.contains(&name) => json_contains_card_data(value, CODE_DIGITS_MIN),
            name => code_contains_card_data(name) || json_contains_card_data(value, digits_min),
        }),
        _ => false,
    }
}

fn detect(text: &str, digits_min: usize) -> bool {
    if text.len() < DIGITS_MIN {
        return false;
    }
    let detect_as = |digit: fn(char) -> Option<char>| {
        let meant = text.chars().map(|key| digit(key).unwrap_or(key));
        detect_in_ascii_digits(&String::from_iter(meant), digits_min)
    };
    detect_in_ascii_digits(text, digits_min)
        || (has_azerty_digits(text) && detect_as(azerty_digit))
        || (!text.is_ascii()
            && text.chars().any(|key| native_digit(key).is_some())
            && detect_as(native_digit))
}

/// Converts a digit typed on an Arabic, Persian, Hindi, Bengali, Thai or East Asian keyboard to ASCII.
fn native_digit(key: char) -> Option<char> {
    let zeros = ['٠', '۰', '०', '০', '๐', '０'];
    zeros
        .into_iter()
        .find_map(|zero| char::from_digit(u32::from(key).checked_sub(zero.into())?, 10))
}

fn has_azerty_digits(text: &str) -> bool {
    let mut length = 0;
    text.chars().any(|key| {
        length = azerty_digit(key).map_or(0, |_| length + 1);
        length >= DIGITS_MIN
    })
}

/// Maps a character from the French keyboard layout to the digit on the same key. A card reader that sends US
/// key codes produces these characters on a French machine.
fn azerty_digit(key: char) -> Option<char> {
    Some(match key {
        'à' => '0',
        '&' => '1',
        'é' => '2',
        '"' => '3',
        '\'' => '4',
        '(' => '5',
        '-' | '§' => '6',
        'è' => '7',
        '_' | '!' => '8',
        'ç' => '9',
        _ => return None,
    })
}

fn detect_in_ascii_digits(text: &str, digits_min: usize) -> bool {
    let bytes = text.as_bytes();
    (0..bytes.len()).any(|at| {
        if !bytes[at].is_ascii_digit() {
            return false;
        }
        match bytes[..at].last() {
            Some(b'0'..=b'9') => false,
            // An international phone number has up to 15 digits.
            Some(b'+') => starts_with_number(&text[at..], 16),
            _ => {
                starts_with_track(&bytes[at..])
                    || starts_with_number(&text[at..], digits_min)
                    || starts_with_short_groups(&text[at..])
            }
        }
    })
}

/// Matches an account number followed by the cardholder's name (track 1) or the expiration date (track 2).
fn starts_with_track(bytes: &[u8]) -> bool {
    let digits = |bytes: &[u8]| bytes.iter().take_while(|b| b.is_ascii_digit()).count();
    let length = digits(bytes);
    (DIGITS_MIN..=DIGITS_MAX).contains(&length)
        && match &bytes[length..] {
            [b'^', rest @ ..] => rest.iter().take(28).any(|b| *b == b'^'),
            [b'=', rest @ ..] => digits(rest) >= 7,
            _ => false,
        }
}

/// Matches a card number at the start of `text`, written with or without group separators.
fn starts_with_number(text: &str, digits_min: usize) -> bool {
    let mut digits = [0; DIGITS_MAX + EXPIRY_DIGITS];
    let mut count = 0;
    let mut group = 0;
    for c in text.chars().chain(['?']) {
        if let Some(digit) = c.to_digit(10) {
            if count == digits.len() {
                return false;
            }
            digits[count] = digit;
            count += 1;
            group += 1;
            if digits_min == DIGITS_MIN && ends_with_expiry(&digits[..count]) {
                return true;
            }
            continue;
        }
        if (digits_min..=DIGITS_MAX).contains(&count) && is_card_number(&digits[..count])
            || ends_with_security_code(&digits[..count])
        {
            return true;
        }
        let separates = c.is_whitespace()
            || c.is_control()
            || matches!(c, '-' | '.' | '/' | '_' | '\u{200b}'..='\u{2015}')
            // These characters separate digit groups only in free text. In a code field, they separate list
            // entries.
            || (digits_min == DIGITS_MIN && matches!(c, ',' | ':' | '*'));
        // Card numbers are written in groups of 4 to 8 digits. Shorter groups suggest a list of sizes or
        // dates, and a longer group suggests a barcode.
        if !separates || !matches!(group, 0 | 4..=8) {
            return false;
        }
        group = 0;
    }
    false
}

/// Matches a number of 15 or 16 digits followed immediately by its expiration month and year.
fn ends_with_expiry(digits: &[u32]) -> bool {
    matches!(digits, [number @ .., m1, m2, 2..=4, _]
        if matches!(number.len(), 15 | 16) && (1..=12).contains(&(m1 * 10 + m2)) && is_card_number(number))
}

/// Matches a number followed immediately by its security code, and optionally by its expiration date. The
/// code has three digits after a number of 16 digits, and four digits after a number of 15.
fn ends_with_security_code(digits: &[u32]) -> bool {
    let is_complete = match digits.get(DIGITS_MAX..) {
        Some([]) => true,
        Some([m1, m2, 2..=4, _]) => (1..=12).contains(&(m1 * 10 + m2)),
        _ => false,
    };
    is_complete && (is_card_number(&digits[..16]) || is_card_number(&digits[..15]))
}

/// Matches a number of 15 or 16 digits that is written in equal groups of one to three digits, such as pairs.
fn starts_with_short_groups(text: &str) -> bool {
    let size = text.bytes().take_while(u8::is_ascii_digit).count();
    let separator = text[size..].chars().next();
    if size > 3 {
        return false;
    }
    let Some(separator @ (' ' | '-' | '.' | '/' | '\u{a0}')) = separator else {
        return false;
    };
    let mut digits = Vec::new();
    for part in text.split(separator).take(16) {
        let group = part.chars().map_while(|c| c.to_digit(10));
        let length = group.clone().count();
        if !(1..=size).contains(&length) {
            return false;
        }
        digits.extend(group);
        if matches!(digits.len(), 15 | 16) && is_card_number(&digits) {
            // Numbers in strictly ascending or descending order are a list, such as one of shoe sizes.
            let groups = || digits[..15].chunks_exact(size);
            return !groups().is_sorted_by(|a, b| a < b) && !groups().is_sorted_by(|a, b| a > b);
        }
        if length < size || length < part.len() {
            return false;
        }
    }
    false
}

fn is_card_number(digits: &[u32]) -> bool {
    let prefix = digits[..4].iter().fold(0, |sum, digit| sum * 10 + digit);
    let is_issued = match prefix {
        // Visa.
        4000..=4999 => matches!(digits.len(), 13 | 16 | 19),
        // American Express.
        3400..=3499 | 3700..=3799 => digits.len() == 15,
        // Diners Club.
        3000..=3059 | 3600..=3699 | 3800..=3999 => matches!(digits.len(), 14 | 16),
        // Mir, Mastercard, RuPay, Troy.
        2200..=2204 | 2221..=2720 | 5100..=5599 | 6061..=6085 | 9792 => digits.len() == 16,
        // Elo. Many gift cards use neighboring ranges, so match all six leading digits.
        6362 | 6363 => digits.len() == 16 && matches!(digits[3..6], [2, 9, 7] | [3, 6, 8]),
        // UnionPay, excluding the GS1 coupon prefixes.
        8100..=8109 | 8113..=8171 => digits.len() >= 16,
        // JCB, Maestro, Discover, UnionPay.
        3528..=3589 | 5000..=5099 | 5600..=5899 | 6011 | 6200..=6304 | 6440..=6799 => {
            digits.len() >= 16
        }
        _ => false,
    };
    let checks_out = |weigh: fn(u32) -> u32| {
        let places = digits.iter().rev().zip([false, true].into_iter().cycle());
        let terms =
            places.map(|(digit, is_weighed)| if is_weighed { weigh(*digit) } else { *digit });
        terms.sum::<u32>().is_multiple_of(10)
    };
    let is_barcode = digits.len() <= 14 && checks_out(|digit| digit * 3);
    is_issued && !is_barcode && checks_out(|digit| digit * 2 / 10 + digit * 2 % 10)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Replaces `#` with each digit from 0 to 9, and counts how many of the results are flagged as card data.
    /// Exactly one of the ten passes the Luhn check.
    fn count_flagged(pattern: &str) -> usize {
        let texts = (0..10).map(|digit| pattern.replace('#', &digit.to_string()));
        texts
            .filter(|text| value_contains_card_data(&[text]))
            .count()
    }

    #[test]
    fn distinguishes_card_data_from_other_numbers() {
        for (pattern, expected) in [
            ("411111111111111#", 1),
            ("422222222222#", 1),
            ("222300312200322#", 1),
            ("3782 822463 1000#", 1),
            ("table 12 4111-1111-1111-111# 12 30", 1),
            ("4111.1111.1111.111#", 1),
            ("4111/1111/1111/111#", 1),
            ("'&&&&&&&&&&&&&&#", 1),
            ("\u{2}411111111111111#", 1),
            (";999911111111111#=30121010000?", 10),
            ("%B999911111111111#^KING/ADA^3012101?", 10),
            ("4111, 1111, 1111, 111#", 1),
            ("4111\u{2011}1111\u{2011}1111\u{2011}111#", 1),
            ("４１１１ １１１１ １１１１ １１１#", 1),
            ("٤١١١١١١١١١١١١١١#", 1),
            ("411111111111111#1230", 1),
            ("411111111111111#1230999", 1),
            ("411111111111111#737", 2),
            ("4111 1111 1111 111#737", 2),
            ("37828224631000#7373", 1),
            ("411111111111111#7371230", 1),
            ("41 11 11 11 11 11 11 1#", 1),
            ("card 41-11-11-11-11-11-11-1#, thanks", 1),
            ("37 82 82 24 63 10 00 #", 1),
            ("411 111 111 111 111 #", 1),
            ("4 1 1 1 1 1 1 1 1 1 1 1 1 1 1 #", 1),
            ("open 22:30 23:45 10:00 11:0#", 0),
            ("parcel 411111111111111#5599", 0),
            ("817199992766000#", 1),
            ("636297000045701#", 1),
            ("IMEI 35693803564380#", 0),
            ("+491711234567#", 0),
            ("gift card 603571000000000#", 0),
            ("sizes 40 41 42 43 44 45 46 4#", 0),
            ("010400638133393110411111111111111#", 0),
        ] {
            assert_eq!(count_flagged(pattern), expected, "{pattern}");
        }
    }

    #[test]
    fn barcodes_are_not_flagged() {
        let codes = (4_006_381_330_000..4_006_381_333_000_u64).map(|code| code.to_string());
        let valid = codes
            .filter(|code| matches!(crate::ItemCode::parse(code), Ok(crate::ItemCode::Gtin(_))));
        assert_eq!(valid.filter(|code| !contains_card_data(code)).count(), 300);
    }
}
