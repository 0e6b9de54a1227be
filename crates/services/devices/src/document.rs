//! A printable document as a list of blocks, independent of the output format.
//!
//! A document has no fixed width, so each format lays out the rows for its own page. Text that is too long
//! for a row is wrapped, never truncated.

use catalog::{Bitmap, QR_BYTES_MAX};
use catalog::{CountryCode, Language, Locale};
use itertools::Itertools;
use money::Money;
use serde::{Deserialize, Serialize};
use unicode_width::{UnicodeWidthChar as _, UnicodeWidthStr as _};

use crate::qr::Qr;
use i18n::{Text, printout};

/// The number of characters per row on an 80 mm roll. The number varies between printers, and 42 is the
/// smallest in common use for font A.
pub const RECEIPT_COLUMNS: usize = 42;

/// The maximum number of blocks in a document read from a peer or a file. This is a few meters of paper.
const BLOCKS_MAX: usize = 4_000;
/// The maximum text length of a block in a deserialized document, in characters.
const TEXT_CHARS_MAX: usize = 2_000;
/// The maximum barcode length in a deserialized document, in characters.
const BARCODE_CHARS_MAX: usize = 64;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Align {
    Left,
    Center,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Emphasis {
    Plain,
    Bold,
    /// Bold and double height, at normal width.
    Tall,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Block {
    /// Text without control characters.
    Row {
        align: Align,
        emphasis: Emphasis,
        text: String,
    },
    /// Text on the left and an amount on the right. Neither contains control characters.
    Columns {
        emphasis: Emphasis,
        left: String,
        right: String,
    },
    /// A row of dashes.
    Rule,
    /// A signature line.
    SignHere,
    Blank,
    /// A Code 128 barcode with its text below. Plain text output shows only the text.
    Barcode(String),
    /// A QR code. Its text must be non-empty and at most [`QR_BYTES_MAX`] bytes long. Plain text output shows
    /// the text instead.
    Qr(String),
    /// An image. Plain text output omits it.
    Image(Bitmap),
}

/// A printable document, as a list of blocks from top to bottom.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "UnvalidatedDocument")]
pub struct Document {
    language: Language,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    country: Option<CountryCode>,
    blocks: Vec<Block>,
}

/// A deserialized document that has not been validated yet.
#[derive(Deserialize)]
struct UnvalidatedDocument {
    language: Language,
    #[serde(default)]
    country: Option<CountryCode>,
    blocks: Vec<Block>,
}

/// The reason why a document is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DocumentError {
    #[error(
        "a document row is longer than {TEXT_CHARS_MAX} characters or contains control \
         characters"
    )]
    Row,
    #[error(
        "a barcode is longer than {BARCODE_CHARS_MAX} characters or contains control characters"
    )]
    Barcode,
    #[error(
        "a QR code is empty, is longer than {QR_BYTES_MAX} bytes, or contains control characters"
    )]
    Qr,
    #[error("a document has more than {BLOCKS_MAX} rows")]
    TooLong,
}

impl TryFrom<UnvalidatedDocument> for Document {
    type Error = DocumentError;

    fn try_from(read: UnvalidatedDocument) -> Result<Document, DocumentError> {
        let UnvalidatedDocument {
            language,
            country,
            blocks,
        } = read;
        if blocks.len() > BLOCKS_MAX {
            return Err(DocumentError::TooLong);
        }
        let fits = |text: &str, chars_max| {
            text.chars().count() <= chars_max && !text.chars().any(char::is_control)
        };
        for block in &blocks {
            match block {
                Block::Row { text, .. } if !fits(text, TEXT_CHARS_MAX) => {
                    return Err(DocumentError::Row);
                }
                Block::Columns { left, right, .. }
                    if !fits(left, TEXT_CHARS_MAX) || !fits(right, TEXT_CHARS_MAX) =>
                {
                    return Err(DocumentError::Row);
                }
                Block::Barcode(text) if !fits(text, BARCODE_CHARS_MAX) => {
                    return Err(DocumentError::Barcode);
                }
                Block::Qr(text) if !fits(text, QR_BYTES_MAX) || Qr::encode(text).is_none() => {
                    return Err(DocumentError::Qr);
                }
                _ => {}
            }
        }
        Ok(Document {
            language,
            country,
            blocks,
        })
    }
}

/// A value that a document writes in its own locale.
pub(crate) trait Label {
    fn text(&self, locale: Locale) -> String;
}

impl Label for &str {
    fn text(&self, _: Locale) -> String {
        self.to_string()
    }
}

impl Label for &String {
    fn text(&self, _: Locale) -> String {
        self.to_string()
    }
}

impl Label for Text {
    fn text(&self, locale: Locale) -> String {
        self.localize(locale).to_owned()
    }
}

impl Label for Money {
    fn text(&self, locale: Locale) -> String {
        locale.format_amount(*self)
    }
}

impl Document {
    pub(crate) fn new(locale: impl Into<Locale>) -> Document {
        let Locale { language, country } = locale.into();
        Document {
            language,
            country,
            blocks: Vec::new(),
        }
    }

    pub(crate) fn locale(&self) -> Locale {
        Locale::new(self.language, self.country)
    }

    pub fn language(&self) -> Language {
        self.language
    }

    pub fn blocks(&self) -> &[Block] {
        &self.blocks
    }

    /// Returns a copy that is marked as a reprint, so that it cannot be mistaken for the original.
    #[must_use]
    pub fn to_reprint(&self) -> Document {
        let mut copy = Document::new(self.locale());
        copy.push_heading(printout::REPRINT);
        copy.push(Block::Blank);
        copy.blocks.extend_from_slice(&self.blocks);
        copy
    }

    /// Removes and returns the image at the top, if there is one.
    pub fn take_logo(&mut self) -> Option<Bitmap> {
        let begins_with_one = matches!(self.blocks.first(), Some(Block::Image(_)));
        match begins_with_one.then(|| self.blocks.remove(0)) {
            Some(Block::Image(logo)) => Some(logo),
            _ => None,
        }
    }

    /// Returns a copy with an image added at the top.
    #[must_use]
    pub fn with_logo(&self, logo: Bitmap) -> Document {
        let mut document = self.clone();
        document.blocks.insert(0, Block::Image(logo));
        document
    }

    pub(crate) fn push(&mut self, block: Block) {
        self.blocks.push(block);
    }

    /// Appends a QR code, or the text itself if it is too long to encode.
    pub(crate) fn push_qr(&mut self, text: &str) {
        let text = printable(text);
        match Qr::encode(&text) {
            Some(_) => self.push(Block::Qr(text)),
            None => self.push_centered(&text),
        }
    }

    /// Appends text of any length.
    pub(crate) fn push_text(&mut self, align: Align, emphasis: Emphasis, text: impl Label) {
        let text = printable(&text.text(self.locale()))
            .split_whitespace()
            .join(" ");
        if !text.is_empty() {
            self.push(Block::Row {
                align,
                emphasis,
                text,
            });
        }
    }

    pub(crate) fn push_title(&mut self, text: impl Label) {
        self.push_text(Align::Center, Emphasis::Tall, text);
    }

    pub(crate) fn push_heading(&mut self, text: impl Label) {
        self.push_text(Align::Center, Emphasis::Bold, text);
    }

    pub(crate) fn push_centered(&mut self, text: impl Label) {
        self.push_text(Align::Center, Emphasis::Plain, text);
    }

    pub(crate) fn push_line(&mut self, text: impl Label) {
        self.push_text(Align::Left, Emphasis::Plain, text);
    }

    /// Appends a preformatted row, which is wrapped only if it is too long.
    pub(crate) fn push_verbatim(&mut self, text: &str) {
        match printable(text).trim_end() {
            "" => self.push(Block::Blank),
            row => self.push(Block::Row {
                align: Align::Left,
                emphasis: Emphasis::Plain,
                text: row.to_owned(),
            }),
        }
    }

    /// Appends text on the left and an amount on the right. Long text wraps, and the amount goes on its last
    /// row.
    pub(crate) fn push_columns(&mut self, emphasis: Emphasis, left: impl Label, right: impl Label) {
        self.push(Block::Columns {
            emphasis,
            left: printable(&left.text(self.locale())),
            right: printable(&right.text(self.locale())),
        });
    }

    /// Adds two columns without emphasis.
    pub(crate) fn push_pair(&mut self, left: impl Label, right: impl Label) {
        self.push_columns(Emphasis::Plain, left, right);
    }
}

/// One printed row, with left-aligned or centered text and optional right-aligned text.
#[derive(Clone)]
pub(crate) struct TextRow {
    pub align: Align,
    pub emphasis: Emphasis,
    pub left: String,
    /// The right-aligned text. Empty if the row is centered.
    pub right: String,
}

impl TextRow {
    pub fn new(align: Align, emphasis: Emphasis, left: String) -> TextRow {
        TextRow {
            align,
            emphasis,
            left,
            right: String::new(),
        }
    }

    /// Joins both parts with enough spaces for the right part to end in the last column.
    pub fn to_padded_string(&self, columns: usize) -> String {
        let TextRow { left, right, .. } = self;
        if right.is_empty() {
            return left.clone();
        }
        let gap = columns.saturating_sub(left.width() + right.width());
        format!("{left}{}{right}", " ".repeat(gap))
    }
}

impl Block {
    /// Lays out this block as text rows of the given width. Barcodes, QR codes and images have no rows.
    pub(crate) fn to_rows(&self, columns: usize) -> Vec<TextRow> {
        let plain = |left| vec![TextRow::new(Align::Left, Emphasis::Plain, left)];
        match self {
            Block::Row {
                align,
                emphasis,
                text,
            } => match text.rsplit_once("  ") {
                _ if text.width() <= columns => vec![TextRow::new(*align, *emphasis, text.clone())],
                // The row is preformatted, with spaces separating its columns.
                Some((left, right)) if *align == Align::Left && !left.trim().is_empty() => {
                    two_column_rows(*emphasis, left.trim_end(), right, columns)
                }
                _ => wrap_text(text, columns)
                    .into_iter()
                    .map(|text| TextRow::new(*align, *emphasis, text))
                    .collect(),
            },
            Block::Columns {
                emphasis,
                left,
                right,
            } => two_column_rows(*emphasis, left, right, columns),
            Block::Rule => plain("-".repeat(columns)),
            Block::SignHere => plain("_".repeat(columns)),
            Block::Blank => plain(String::new()),
            Block::Barcode(_) | Block::Qr(_) | Block::Image(_) => Vec::new(),
        }
    }
}

/// The minimum number of columns that text needs in order to share a row with an amount.
const TEXT_COLUMNS_MIN: usize = 8;

fn two_column_rows(emphasis: Emphasis, left: &str, right: &str, columns: usize) -> Vec<TextRow> {
    let text = left.trim_start();
    let pad = " ".repeat((left.len() - text.len()).min(columns / 4));
    let available = columns.saturating_sub(right.width() + 1 + pad.len());
    let fits = available >= text.width().min(TEXT_COLUMNS_MIN);
    let width = if fits { available } else { columns - pad.len() };
    let mut rows = wrap_text(text, width.max(1))
        .into_iter()
        .map(|text| TextRow::new(Align::Left, emphasis, format!("{pad}{text}")))
        .collect_vec();
    match rows.last_mut() {
        Some(last) if fits => last.right = right.to_owned(),
        // An amount that is too wide to share a row with its text gets its own rows.
        _ => rows.extend(wrap_text(right, columns).into_iter().map(|right| TextRow {
            align: Align::Left,
            emphasis,
            left: String::new(),
            right,
        })),
    }
    rows
}

/// Replaces control characters with spaces, because a printer would interpret them as commands. Also removes
/// invisible characters, which often come with names imported from other programs.
fn printable(text: &str) -> String {
    text.replace(['\u{ad}', '\u{200b}', '\u{2060}', '\u{feff}'], "")
        .replace(char::is_control, " ")
}

/// Wraps text into rows of at most `width` columns. Rows break at spaces. A word is split only if it is
/// longer than a row. CJK characters take two columns, and a combining mark stays with its base character.
pub(crate) fn wrap_text(text: &str, width: usize) -> Vec<String> {
    let mut rows = Vec::new();
    let mut row = String::new();
    for word in text.split_whitespace() {
        if !row.is_empty() {
            if row.width() + 1 + word.width() <= width {
                row.push(' ')
            } else {
                rows.push(std::mem::take(&mut row))
            }
        }
        let mut used = row.width();
        for character in word.chars() {
            let char_width = character.width().unwrap_or(0);
            if used + char_width > width && !row.is_empty() {
                rows.push(std::mem::take(&mut row));
                used = 0;
            }
            row.push(character);
            used += char_width;
        }
    }
    if !row.is_empty() {
        rows.push(row);
    }
    rows
}

#[cfg(test)]
mod tests {
    use model::LocalTime;
    use money::{Currency, Quantity, Rate};

    use super::*;

    #[test]
    fn text_is_wrapped_and_never_truncated() {
        let check =
            |text: &str, width, expected: &[&str]| assert_eq!(wrap_text(text, width), expected);
        check("", 5, &[]);
        check("one", 5, &["one"]);
        check("one two", 7, &["one two"]);
        check("one two", 6, &["one", "two"]);
        check("abcdefghijkl", 5, &["abcde", "fghij", "kl"]);
        check("a bcdefghi", 4, &["a", "bcde", "fghi"]);
        check("牛奶 1 升", 4, &["牛奶", "1 升"]);
        check("冷凍食品", 5, &["冷凍", "食品"]);
        check("ข้าวสวย", 3, &["ข้าว", "สวย"]);
    }

    #[test]
    fn deserialized_documents_are_validated() {
        let row = |text: &str| {
            let text = serde_json::to_string(text).unwrap();
            format!(r#"{{"row":{{"align":"left","emphasis":"plain","text":{text}}}}}"#)
        };
        let check = |block: &str, expected: Option<DocumentError>| {
            let json = format!(r#"{{"language":"de","blocks":["rule",{block}]}}"#);
            let read = serde_json::from_str::<Document>(&json);
            match expected {
                None => assert_eq!(serde_json::to_string(&read.unwrap()).unwrap(), json),
                Some(error) => assert!(
                    read.unwrap_err()
                        .to_string()
                        .starts_with(&error.to_string()),
                    "{block}"
                ),
            }
        };
        check(&row("Brötchen"), None);
        check(&row(&"x".repeat(TEXT_CHARS_MAX)), None);
        check(
            &row(&"x".repeat(TEXT_CHARS_MAX + 1)),
            Some(DocumentError::Row),
        );
        check(&row("\u{1b}p"), Some(DocumentError::Row));
        check(r#"{"barcode":"1-000042"}"#, None);
        check(r#"{"barcode":"1\n"}"#, Some(DocumentError::Barcode));
        check(r#"{"qr":"https://example.com/1-000042"}"#, None);
        check(r#"{"qr":""}"#, Some(DocumentError::Qr));
        check(r#"{"qr":"a\n"}"#, Some(DocumentError::Qr));
        let long = "x".repeat(QR_BYTES_MAX + 1);
        check(&format!(r#"{{"qr":"{long}"}}"#), Some(DocumentError::Qr));
        let many = vec![r#""blank""#; BLOCKS_MAX].join(",");
        check(&many, Some(DocumentError::TooLong));
    }

    #[test]
    fn a_reprint_starts_with_a_reprint_notice() {
        let mut document = Document::new(Language::German);
        document.push_line("Brot");
        let copy = document.to_reprint();
        let text = crate::render_text(&copy);
        assert!(
            text.contains("NACHDRUCK") && text.ends_with("Brot\n"),
            "{text}"
        );
        assert!(text.find("NACHDRUCK") < text.find("Brot"));
    }

    /// Lays out a document as rows of the given width.
    fn rows(document: &Document, columns: usize) -> Vec<String> {
        let rows = document.blocks().iter().flat_map(|b| b.to_rows(columns));
        rows.map(|row| row.to_padded_string(columns)).collect()
    }

    #[test]
    fn amounts_are_right_aligned() {
        let mut document = Document::default();
        document.push_pair("  deposit", "0.25");
        let name = "A description that is longer than what fits beside it";
        document.push_pair(name, "1234.56");
        document.push_pair("tab\there", "\x1b1.00");
        document.push_pair("牛奶 1 升", "1.00");
        document.push_verbatim(&format!("{:<33}EUR 12.34", "TOTAL"));
        for columns in [RECEIPT_COLUMNS, 32] {
            for row in rows(&document, columns) {
                assert!(row.width() <= columns, "{row}");
                assert!(!row.chars().any(char::is_control), "{row:?}");
            }
        }
        assert_eq!(rows(&document, 42)[0], format!("{:<38}0.25", "  deposit"));
        let narrow = rows(&document, 32);
        assert_eq!(narrow[0], format!("{:<28}0.25", "  deposit"));
        assert_eq!(narrow.last().unwrap(), &format!("{:<23}EUR 12.34", "TOTAL"));
    }

    #[test]
    fn an_amount_too_wide_for_its_text_has_a_row_of_its_own() {
        let check = |left: &str, right: &str, expected: &[&str]| {
            let mut document = Document::default();
            document.push_pair(left, right);
            assert_eq!(rows(&document, 20), expected);
        };
        check("Cashier Ann", "Lane 1", &["Cashier Ann   Lane 1"]);
        check(
            "Cashier Ann",
            "Lane at the door",
            &["Cashier Ann", "    Lane at the door"],
        );
        check(
            "Ref",
            "a reference of many words",
            &["Ref", " a reference of many", "               words"],
        );
    }

    #[test]
    fn document_texts_use_only_code_page_characters() {
        for language in Language::ALL {
            let texts = i18n::TEXTS.fluent_source(language).lines();
            for text in texts.filter(|text| text.starts_with("printout-")) {
                let fits = |c| crate::code_page::encode_char(c).is_some();
                assert!(text.chars().all(fits), "{text}");
            }
        }
    }

    #[test]
    fn numbers_and_dates_are_localized() {
        let at = LocalTime {
            unix_ms: 1_795_773_600_000,
            offset_minutes: -300,
        };
        let written = Language::ALL.map(|language| {
            let locale = Locale::from(language);
            [
                locale.format_amount(Money::from_minor(-123_456, Currency::USD)),
                locale.format_decimal(Quantity::from_grams(455)),
                locale.format_percent(Rate::parse_percent("8.25").unwrap()),
                locale.format_date_time(at),
            ]
        });
        let comma = |date| ["-1234,56", "0,455 kg", "8,25 %", date];
        assert_eq!(
            written,
            [
                ["-1234.56", "0.455 kg", "8.25%", "2026-11-27 05:00"],
                comma("27.11.2026 05:00"),
                comma("27/11/2026 05:00"),
                comma("27/11/2026 05:00"),
            ]
        );
    }
}
