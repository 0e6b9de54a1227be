//! The input line, and the quantity that can precede a code (`3*code`). [`crate::input`] classifies the text.

use std::fmt;

use crate::amounts::BARCODE_DIGITS_MIN;

/// The maximum length of the input, in characters. The limit is longer than any valid code, so truncating
/// overlong input can never produce a valid code. It also fits a license that arrives as one line.
pub const ENTRY_CHARS_MAX: usize = 600;

/// The longest pause between two keys of a scanner, in milliseconds.
const BURST_PAUSE_MS: u64 = 60;

/// A person can roll fewer keys than this as fast as a scanner.
const BURST_KEYS_MIN: usize = 4;

/// The text being typed. Its `Debug` output shows only the length, because the text may be a PIN.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct EntryText {
    text: String,
    /// For each character, the one that its key has on a US keyboard.
    keys: String,
    /// How many keys at the end arrived as fast as a scanner's.
    burst_keys: usize,
    /// When the last key arrived, in milliseconds since the window opened.
    last_key_ms: u64,
    /// Whether the text is a scan that has been normalized, and may now look like a typed number.
    is_scan: bool,
    /// Whether Enter has followed the text, so that the next character starts a new line.
    is_entered: bool,
}

impl EntryText {
    pub fn of_scan(code: &str) -> EntryText {
        let mut entry = EntryText::default();
        entry.push(code);
        entry.is_scan = true;
        entry
    }

    pub fn is_scan(&self) -> bool {
        self.is_scan
    }

    pub fn mark_entered(&mut self) {
        self.is_entered = true;
    }

    pub fn is_entered(&self) -> bool {
        self.is_entered
    }

    pub fn text(&self) -> &str {
        &self.text
    }

    pub fn keys(&self) -> &str {
        &self.keys
    }

    pub fn is_empty(&self) -> bool {
        self.text.is_empty()
    }

    /// Appends the printable characters of `text`, up to a total of [`ENTRY_CHARS_MAX`].
    pub fn push(&mut self, text: &str) {
        let remaining = ENTRY_CHARS_MAX.saturating_sub(self.text.chars().count());
        let printable = text.chars().filter(|c| !c.is_control()).take(remaining);
        self.text.extend(printable.clone());
        self.keys.extend(printable);
        debug_assert_eq!(
            self.text.chars().count(),
            self.keys.chars().count(),
            "each character has a key"
        );

        self.is_scan = false;
        self.is_entered = false;
        self.burst_keys = 0;
    }

    /// Appends text that arrived at `now_ms`. `key` is the US character of the key that produced it, if known.
    pub fn push_keystroke(&mut self, text: &str, key: Option<char>, now_ms: u64) {
        let earlier = if self.is_burst_at(now_ms) {
            self.burst_keys
        } else {
            0
        };
        self.push(text);
        if text.chars().count() != 1 {
            return;
        }

        self.burst_keys = earlier + 1;
        self.last_key_ms = now_ms;
        if let Some(key) = key {
            self.keys.pop();
            self.keys.push(key);
        }
    }

    /// Returns whether a key that arrives at `now_ms` follows the last one as fast as a scanner's.
    pub fn is_burst_at(&self, now_ms: u64) -> bool {
        self.burst_keys > 0 && now_ms <= self.last_key_ms + BURST_PAUSE_MS
    }

    /// Returns whether the whole text, and a key at `now_ms`, arrived as fast as a scanner's.
    pub fn is_whole_burst_at(&self, now_ms: u64) -> bool {
        self.is_burst_at(now_ms) && self.burst_keys >= self.text.chars().count().max(BURST_KEYS_MIN)
    }

    /// Returns when the last key arrived, if at least `count` keys came as fast as a scanner's.
    pub fn burst_end_ms(&self, count: usize) -> Option<u64> {
        (self.burst_keys >= count).then_some(self.last_key_ms)
    }

    /// Removes and returns the text that a person typed before the scanner began, unless it is a quantity for the scan.
    pub fn take_typed_before_scan(&mut self) -> Option<String> {
        let typed_chars = self
            .text
            .chars()
            .count()
            .checked_sub(self.burst_keys)
            .filter(|count| *count > 0)?;
        let typed = String::from_iter(self.text.chars().take(typed_chars));
        let scanned = &self.text[typed.len()..];

        // A stall can split one scan in two, so the rest must be a whole barcode, and the two together must not be.
        let is_separate = catalog::is_product_code(scanned)
            && !catalog::is_product_code(&self.text)
            && parse_item_entry(&self.text).quantity.is_none();
        if !is_separate {
            return None;
        }

        self.text = scanned.to_owned();
        self.keys = self.keys.chars().skip(typed_chars).collect();
        Some(typed)
    }

    pub fn erase_last_char(&mut self) {
        self.text.pop();
        self.keys.pop();
        self.burst_keys = 0;
        self.is_entered = false;
    }

    pub fn clear(&mut self) {
        *self = EntryText::default();
    }

    /// Returns the text and clears the input.
    pub fn take(&mut self) -> String {
        std::mem::take(self).text
    }
}

impl fmt::Debug for EntryText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Entry({} characters)", self.text.chars().count())
    }
}

/// The parsed input when an item is expected.
pub struct ItemEntry {
    pub quantity: Option<String>,
    /// The code or name. It is empty if there is no item yet, as in `3*`.
    pub code: String,
}

/// Parses `code`, `3*code`, `0.455*code` and `3 x code`. The `x` needs a space on at least one side.
pub fn parse_item_entry(text: &str) -> ItemEntry {
    let text = text.trim();
    let (quantity, code) = split_quantity(text).unzip();
    let code = code.unwrap_or(text).to_owned();
    ItemEntry { quantity, code }
}

fn split_quantity(text: &str) -> Option<(String, &str)> {
    let digits_end = text.find(|c: char| !c.is_ascii_digit() && !matches!(c, '.' | ','))?;
    let (quantity, rest) = text.split_at(digits_end);
    let signs = quantity.matches(['.', ',']).count();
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
    text.len() >= BARCODE_DIGITS_MIN && is_all_digits(text)
}

/// Returns whether the text has nothing but ASCII digits. It may be empty.
pub(crate) fn is_all_digits(text: &str) -> bool {
    text.bytes().all(|b| b.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_a_quantity_before_a_code() {
        let check = |text: &str, quantity: Option<&str>, code: &str| {
            let entry = parse_item_entry(text);
            assert_eq!(entry.quantity.as_deref(), quantity, "{text}");
            assert_eq!(entry.code, code, "{text}");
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
        check("  ", None, "");
        check("3*", Some("3"), "");
    }

    #[test]
    fn input_is_bounded_and_redacted_in_debug_output() {
        let mut entry = EntryText::default();
        entry.push("12\u{8}34\n");
        assert_eq!(entry.text(), "1234");
        assert_eq!(format!("{entry:?}"), "Entry(4 characters)");
        entry.push(&"9".repeat(900));
        assert_eq!(entry.text().len(), ENTRY_CHARS_MAX);
    }
}
