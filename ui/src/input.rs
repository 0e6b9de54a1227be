//! The one classifier for everything that is scanned or typed, on every screen and sheet.
//!
//! Invariants:
//!
//! - Input is normalized once, before it is classified. Only the lane can tell what a code stands for.
//! - Badges, licenses and bank cards are never sent to the lane as codes, nor left in a field.
//! - Content decides. Timing only ends a scan that has no suffix, bounds the lines of a license, and tells a scanned
//!   word from a typed name. It never decides whether money moves.

use catalog::{code_contains_card_data, is_product_code, scan_readings, unwrap_scan};
use model::{BearerCode, Pin, ReceiptCode, is_suspend_ticket, split_ticket_barcode};

use crate::amounts;
use crate::commands::ScreenState;
use crate::entry::{EntryText, is_barcode, parse_item_entry};
use crate::state::Model;
use crate::target::{InputTarget, ValueKind};

/// A scan without a suffix has ended after this pause, in milliseconds.
const SCAN_END_MS: u64 = 300;
/// How long the rest of a scan can take to arrive, in milliseconds: the next line of a license, or a late Enter.
const SCAN_TAIL_MS: u64 = 1_000;
/// Text with fewer digits is more likely a word than a garbled code.
const GARBLED_DIGITS_MIN: usize = 4;
/// The length of the shortest code of a store's own that is recognized as one.
pub(crate) const OWN_CODE_CHARS_MIN: usize = 6;

/// One line of input. Text is normalized, and may start with a quantity. There is no `Debug`, because it may be a
/// PIN.
#[derive(Clone, PartialEq, Eq)]
pub enum Input {
    Badge(String),
    /// A line of a driver's license. One of them has the date of birth, in ISO 8601 format.
    License {
        born: Option<String>,
    },
    BankCard,
    /// The barcode of an item, card, receipt, ticket or store credit. It is never a number or a name.
    Scan(String),
    /// An amount with a decimal separator, or a weight that looks like one.
    Amount(String),
    /// A short number, a store's own code, a name, or nothing. The screen decides which it expects.
    Typed(String),
}

/// What is known about the scan in progress.
#[derive(Clone, Debug, Default)]
pub struct ScannerState {
    /// The character that the key which was just pressed has on a US keyboard.
    pub key: Option<char>,
    /// Until when an Enter on its own still belongs to the last scan, in milliseconds since the window opened.
    pub tail_until_ms: u64,
    /// Whether that scan is a license.
    pub is_license: bool,
}

impl Model {
    /// Classifies a line of input.
    pub fn classify(&self, entry: &EntryText) -> Input {
        let readings = [entry.text().trim(), entry.keys().trim()];
        if self.is_license_line(entry) {
            let born = readings.into_iter().find_map(birth_date);
            return Input::License { born };
        }

        let (quantity, code) = normalize(entry);
        let text = format!("{quantity}{code}");
        let is_from_reader = entry.is_scan() || text != readings[0];
        let currency = self.currency();
        let amount = currency.and_then(|currency| amounts::parse(&code, currency, self.locale()));
        if Pin(code.clone()).is_badge() {
            Input::Badge(code)
        } else if readings.into_iter().any(code_contains_card_data) {
            Input::BankCard
        } else if is_scan(&code) || is_from_reader {
            Input::Scan(text)
        } else if amount.is_some() && code.contains(['.', ',']) {
            Input::Amount(text)
        } else {
            Input::Typed(text)
        }
    }

    /// Returns whether the input line holds something that can only have been scanned.
    pub fn has_scan_in_entry(&self) -> bool {
        self.classify(&self.entry).is_scanned()
    }

    /// Classifies a line that has ended, and notes whether more lines of the same scan may follow.
    pub(crate) fn end_line(&mut self, entry: &EntryText) -> Input {
        let takes_codes = matches!(
            self.input_target(),
            InputTarget::Item
                | InputTarget::Search
                | InputTarget::PanelOption
                | InputTarget::Value(_)
        );
        let input = match self.classify(entry) {
            Input::Typed(code) if takes_codes && entry.is_whole_burst_at(self.clock_ms) => {
                Input::Scan(code)
            }
            input => input,
        };

        self.scanner.is_license = matches!(input, Input::License { .. });
        self.scanner.tail_until_ms = 0;
        if self.scanner.is_license {
            self.expect_scan_tail();
        }
        input
    }

    pub(crate) fn expect_scan_tail(&mut self) {
        self.scanner.tail_until_ms = self.clock_ms + SCAN_TAIL_MS;
    }

    pub(crate) fn is_in_scan_tail(&self) -> bool {
        self.clock_ms < self.scanner.tail_until_ms
    }

    /// Returns whether text is a line of an AAMVA barcode: `@`, the header, or a data element that follows them.
    /// Source: AAMVA DL/ID Card Design Standard, annex D.
    fn is_license_line(&self, entry: &EntryText) -> bool {
        let has_header = |text: &str| {
            let mut issuers = ["ANSI ", "AAMVA"]
                .iter()
                .filter_map(|tag| text.split_once(tag));
            issuers.any(|(_, rest)| rest.bytes().take_while(u8::is_ascii_digit).count() >= 6)
        };
        let is_element = |text: &str| {
            matches!(
                text.as_bytes(),
                [b'D', b'A'..=b'D' | b'L', b'A'..=b'Z', ..] | [b'Z', b'A'..=b'Z', b'A'..=b'Z', ..]
            )
        };

        let follows = self.scanner.is_license && self.is_in_scan_tail();
        let is_start = match (entry.text(), entry.keys()) {
            ("@", _) => true,
            // On a French keyboard, a person types 2 with the same keys.
            ("2", "@") => entry.is_burst_at(self.clock_ms),
            (_, keys) => keys == "@",
        };
        let mut readings = [entry.text(), entry.keys()].into_iter();
        is_start || readings.any(|text| has_header(text) || (follows && is_element(text)))
    }

    /// Returns whether input that is still arriving may be a secret, which is neither shown nor searched for.
    pub(crate) fn may_be_secret(&self, entry: &EntryText) -> bool {
        let is_stripe = entry.keys().starts_with(['%', ';']) && entry.is_burst_at(self.clock_ms);
        is_stripe
            || (self.scanner.is_license && self.is_in_scan_tail())
            || matches!(
                self.classify(entry),
                Input::Badge(_) | Input::BankCard | Input::License { .. }
            )
    }

    /// Returns when the scan in progress counts as ended if no suffix arrives, in milliseconds since the window
    /// opened.
    pub fn scan_ends_at_ms(&self) -> Option<u64> {
        let is_on_sheet = self.screen_state() == ScreenState::Sheet;
        let entry = match self.sheet() {
            Some(open) if is_on_sheet => &open.state.typed.as_ref()?.text,
            _ => &self.entry,
        };
        let code = normalize(entry).1;
        let burst_end_ms = entry.burst_end_ms(code.chars().count().max(OWN_CODE_CHARS_MIN))?;

        let is_complete = match self.classify(entry) {
            input if is_on_sheet || self.is_asking_for_pin() => {
                input.is_scanned() && !catalog::Employee::is_valid_pin(&code)
            }
            Input::Typed(_) => is_own_code(&code) && !self.is_typing_amount(),
            input => input.is_scanned(),
        };
        is_complete.then_some(burst_end_ms + SCAN_END_MS)
    }

    /// Returns whether digits in the input line are shown as an amount.
    fn is_typing_amount(&self) -> bool {
        matches!(
            self.input_target(),
            InputTarget::Value(ValueKind::Tender | ValueKind::Price)
        )
    }

    /// Returns a code that the lane has not seen as it may be shown: a tile's name, a product barcode, or a mask.
    pub fn shown_code<'a>(&'a self, code: &'a str) -> &'a str {
        match self.tile(code) {
            Some(tile) => &tile.description,
            None if is_product_code(code) => code,
            None => "••••",
        }
    }

    /// Returns the input line as it is shown.
    pub fn shown_entry(&self) -> String {
        let text = self.entry.text();
        match self.currency() {
            // An employee id is masked too, because people often type their PIN first by mistake.
            _ if self.is_asking_for_pin() || self.may_be_secret(&self.entry) => {
                "•".repeat(text.chars().count())
            }
            _ if self.entry.is_entered()
                && self.input_target() == InputTarget::Value(ValueKind::GiftCard) =>
            {
                BearerCode::from(text).to_string()
            }
            Some(currency) if self.is_typing_amount() => {
                amounts::display(text, currency, self.locale())
            }
            _ => text.to_owned(),
        }
    }
}

impl Input {
    /// Returns whether no person would type this as a number, an amount or a name.
    pub fn is_scanned(&self) -> bool {
        !matches!(self, Input::Amount(_) | Input::Typed(_))
    }
}

/// Returns whether text looks like a label, coupon or card of the store's own, as opposed to a name.
pub(crate) fn is_own_code(text: &str) -> bool {
    text.len() >= OWN_CODE_CHARS_MIN && count_digits(text) > 0 && !text.contains(' ')
}

/// Returns whether text is such a code with capital letters, which nobody types as a number or a search.
pub(crate) fn is_label(text: &str) -> bool {
    is_own_code(text) && text.contains(char::is_uppercase) && !text.contains(char::is_lowercase)
}

fn is_scan(code: &str) -> bool {
    let credit = BearerCode::from(code);
    is_barcode(code)
        || is_product_code(code)
        || ReceiptCode::parse(code).is_some_and(|receipt| receipt.secret.is_some())
        || (is_suspend_ticket(code) && split_ticket_barcode(code).1.is_some())
        || ReceiptCode::from_store_credit(&credit.store_credit_label()).is_some()
}

fn count_digits(text: &str) -> usize {
    text.bytes().filter(u8::is_ascii_digit).count()
}

/// Splits input into the quantity that was typed first, such as `3*`, and the code that the scanner meant.
///
/// A scanner presses the keys of a US keyboard unless it was configured, so their US characters are the code if the
/// text is evidently garbled. If only letters have changed places, the lane tries both readings.
pub(crate) fn normalize(entry: &EntryText) -> (&str, String) {
    let text = entry.text().trim();
    let code = parse_item_entry(text).code;
    if code.is_empty() {
        return ("", text.to_owned());
    }

    let quantity = &text[..text.len() - code.len()];
    let keys = entry.keys().trim().chars().skip(quantity.chars().count());
    let keys = String::from_iter(keys);

    let is_plain = |text: &str| {
        text.chars()
            .all(|c| c.is_ascii_alphanumeric() || "-_.,/:()]%␝".contains(c))
    };
    let typed = unwrap_scan(&code);
    if is_plain(typed) {
        return (quantity, typed.to_owned());
    }

    let pressed = unwrap_scan(&keys);
    let digits = count_digits(pressed);
    if digits >= GARBLED_DIGITS_MIN && (is_plain(pressed) || digits > count_digits(typed)) {
        return (quantity, pressed.to_owned());
    }

    // The keys are unknown over a remote desktop, and do not help if the scanner has another layout.
    let repaired = scan_readings(&code).into_iter().find(|code| is_scan(code));
    (quantity, repaired.unwrap_or_else(|| typed.to_owned()))
}

/// Reads element DBB, which is `MMDDYYYY` in the United States and `YYYYMMDD` in Canada.
fn birth_date(text: &str) -> Option<String> {
    text.match_indices("DBB").find_map(|(at, tag)| {
        let digits = text[at + tag.len()..]
            .get(..8)
            .filter(|it| is_barcode(it))?;
        let (year, day) = if &digits[..2] > "12" {
            digits.split_at(4)
        } else {
            (&digits[4..], &digits[..4])
        };
        Some(format!("{year}-{}-{}", &day[..2], &day[2..]))
    })
}
