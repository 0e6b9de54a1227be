//! The supported languages.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantArray;

/// A language for printed documents and messages, including its number and date formats. Serialized as its
/// ISO 639-1 code.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema, VariantArray,
)]
pub enum Language {
    #[default]
    #[serde(rename = "en")]
    English,
    #[serde(rename = "de")]
    German,
    #[serde(rename = "fr")]
    French,
    #[serde(rename = "es")]
    Spanish,
}

impl Language {
    pub const ALL: [Self; Self::VARIANTS.len()] = *Self::VARIANTS.first_chunk().unwrap();

    /// Returns the ISO 639-1 code.
    pub fn code(self) -> &'static str {
        match self {
            Language::English => "en",
            Language::German => "de",
            Language::French => "fr",
            Language::Spanish => "es",
        }
    }

    /// Localizes a number that is written with a decimal point.
    pub fn format_decimal(self, number: &str) -> String {
        match self {
            Language::English => number.to_owned(),
            Language::German | Language::French | Language::Spanish => number.replace('.', ","),
        }
    }

    /// Localizes an ISO 8601 date. Any other text is returned unchanged.
    pub fn format_date(self, iso: &str) -> String {
        let parts: Vec<&str> = iso.split('-').collect();
        let is_day = parts.iter().map(|part| part.len()).eq([4, 2, 2]);
        match (self, parts.as_slice()) {
            (Language::German, [year, month, day]) if is_day => format!("{day}.{month}.{year}"),
            (Language::French | Language::Spanish, [year, month, day]) if is_day => {
                format!("{day}/{month}/{year}")
            }
            _ => iso.to_owned(),
        }
    }

    /// Localizes a date or a decimal number. Any other text is returned unchanged.
    pub fn format_value(self, text: &str) -> String {
        let digits = text.strip_prefix('-').unwrap_or(text);
        let is_number = digits.split_once('.').is_some_and(|(whole, part)| {
            let mut parts = [whole, part].into_iter();
            parts.all(|part| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit()))
        });
        if is_number {
            self.format_decimal(text)
        } else {
            self.format_date(text)
        }
    }

    pub fn is_default(&self) -> bool {
        *self == Language::default()
    }
}
