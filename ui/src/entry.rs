//! The input line and its parser. The text can be a code, a quantity and a code (`3*code`), a weight or a
//! number.
//!
//! A scanner sends keystrokes like a fast typist, followed by Enter. Text that can only be a barcode is never
//! treated as a number, regardless of what the screen asks for.

use std::fmt;

/// The maximum length of the input, in characters. The limit is longer than any valid code, so truncating
/// overlong input can never produce a valid code.
pub const ENTRY_CHARS_MAX: usize = 200;

/// The length of the shortest GTIN. Input with at least this many digits is a barcode, not an amount or a
/// quantity.
const BARCODE_DIGITS_MIN: usize = 8;

/// The text being typed. Its `Debug` output shows only the length, because the text may be a PIN.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct EntryText(String);

impl EntryText {
    pub fn text(&self) -> &str {
        &self.0
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Appends the printable characters of `text`, up to a total of [`ENTRY_CHARS_MAX`].
    pub fn push(&mut self, text: &str) {
        let remaining = ENTRY_CHARS_MAX.saturating_sub(self.0.chars().count());
        let printable = text.chars().filter(|c| !c.is_control());
        self.0.extend(printable.take(remaining));
    }

    pub fn erase_last_char(&mut self) {
        self.0.pop();
    }

    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Returns the text and clears the input.
    pub fn take(&mut self) -> String {
        std::mem::take(&mut self.0)
    }
}

impl fmt::Debug for EntryText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Entry({} characters)", self.0.chars().count())
    }
}

/// The parsed input when an item is expected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ItemEntry {
    Empty,
    /// A quantity without an item yet: `3*`.
    QuantityOnly {
        quantity: String,
    },
    Code {
        code: String,
        quantity: Option<String>,
    },
}

/// Parses `code`, `3*code`, `0.455*code` and `3 x code`. The `x` needs a space on at least one side.
pub fn parse_item_entry(text: &str) -> ItemEntry {
    let text = text.trim();
    if text.is_empty() {
        return ItemEntry::Empty;
    }
    let (quantity, code) = match split_quantity(text) {
        Some((quantity, code)) => (Some(quantity), code),
        None => (None, text),
    };
    match (quantity, code.is_empty()) {
        (Some(quantity), true) => ItemEntry::QuantityOnly { quantity },
        (quantity, _) => ItemEntry::Code {
            code: code.to_owned(),
            quantity,
        },
    }
}

fn split_quantity(text: &str) -> Option<(String, &str)> {
    let digits_end = text.find(|c: char| !c.is_ascii_digit() && !matches!(c, '.' | ','))?;
    let (quantity, rest) = text.split_at(digits_end);
    let signs = quantity.bytes().filter(|b| !b.is_ascii_digit()).count();
    if signs > 1 {
        return None;
    }

    let quantity = i18n::parse_decimal(quantity)?;
    let bare = rest.trim_start();
    if let Some(code) = bare.strip_prefix(['*', '×']) {
        return Some((quantity, code.trim_start()));
    }
    // Without a space, an `x` may be part of a store's own code, such as `2x4`.
    let code = bare.strip_prefix(['x', 'X'])?;
    let spaced = rest.len() != bare.len() || code.starts_with(' ');
    spaced.then(|| (quantity, code.trim_start()))
}

/// Returns whether the text can only be a scanned barcode.
pub fn is_barcode(text: &str) -> bool {
    let text = text.trim();
    text.len() >= BARCODE_DIGITS_MIN && text.bytes().all(|b| b.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_a_quantity_before_a_code() {
        let check = |text: &str, quantity: Option<&str>, code: &str| {
            let expected = ItemEntry::Code {
                code: code.to_owned(),
                quantity: quantity.map(str::to_owned),
            };
            assert_eq!(parse_item_entry(text), expected, "{text}");
        };
        check("4011", None, "4011");
        check(" 4011 ", None, "4011");
        check("3*4011", Some("3"), "4011");
        check("3 * 4011", Some("3"), "4011");
        check("3×4011", Some("3"), "4011");
        check("3 x 4011", Some("3"), "4011");
        check("3 X4011", Some("3"), "4011");
        check("3x 4011", Some("3"), "4011");
        check("0.455*4011", Some("0.455"), "4011");
        check("0,455*4011", Some("0.455"), "4011");
        check("2x4", None, "2x4");
        check("HAM-2", None, "HAM-2");
        check("*4011", None, "*4011");
        check("1.2.3*4011", None, "1.2.3*4011");
        check("4006381333931", None, "4006381333931");
        assert_eq!(parse_item_entry("  "), ItemEntry::Empty);
        let three = ItemEntry::QuantityOnly {
            quantity: "3".to_owned(),
        };
        assert_eq!(parse_item_entry("3*"), three);
    }

    #[test]
    fn barcodes_are_never_numbers() {
        let check = |text: &str, expected| assert_eq!(is_barcode(text), expected, "{text}");
        check("4006381333931", true);
        check("12345670", true);
        check("20", false);
        check("1234.56", false);
        check("0.455", false);
        check("1234567", false);
    }

    #[test]
    fn input_is_bounded_and_redacted_in_debug_output() {
        let mut entry = EntryText::default();
        entry.push("12\u{8}34\n");
        assert_eq!(entry.text(), "1234");
        assert_eq!(format!("{entry:?}"), "Entry(4 characters)");
        entry.push(&"9".repeat(500));
        assert_eq!(entry.text().len(), ENTRY_CHARS_MAX);
    }
}
