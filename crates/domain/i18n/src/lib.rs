//! The lane's user-facing messages in every supported language, with one Fluent file per language in `texts`.
//!
//! The build script generates a type for each message (see `generate.rs`), so a wrong name or argument is a
//! compile error: `printout::Slip { number }.localize(language)`. A message whose id is only known at run time,
//! such as a refusal, is formatted by id: `TEXTS.format(language, "refusal-no-sale", [])`. Numbers, amounts
//! and dates are passed as strings, already formatted by [`Locale`]. This crate does no I/O and uses no
//! clock.
//!
//! An English message may have two attributes that are not translated. `.gb` is its British variant.
//! `.details` holds technical [`details()`], which are appended in every language and never shown on screen.
//!
//! # Messages in other crates
//!
//! A crate with its own messages, such as the window, keeps its four Fluent files in its own `texts`
//! directory and loads them with [`Texts`]:
//!
//! ```ignore
//! static TEXTS: i18n::Texts = i18n::Texts::new([
//!     include_str!("../texts/en.ftl"),
//!     include_str!("../texts/de.ftl"),
//!     include_str!("../texts/fr.ftl"),
//!     include_str!("../texts/es.ftl"),
//! ]);
//! // To also generate a type for each message:
//! include!(concat!(env!("OUT_DIR"), "/texts.rs"));
//! ```
//!
//! The last line needs a build script:
//!
//! ```ignore
//! #[path = "../crates/domain/i18n/generate.rs"]
//! mod generate;
//!
//! fn main() {
//!     generate::generate("texts/en.ftl");
//! }
//! ```
//!
//! `tests/texts.rs` discovers these directories automatically. It compares the languages with each other, and
//! fails if a message is missing or is not used in the crate's `src`.

extern crate self as i18n;

mod details;
mod language;
mod locale;
mod note;
mod texts;

pub use details::{details, has_details, only_details, without_details};
pub use fluent_bundle::FluentValue;
pub use fluent_bundle::types::FluentNumber as Number;
pub use language::Language;
pub use locale::{CountryCode, CountryCodeError, Locale, currency_symbol, parse_decimal};
pub use note::Note;
pub use texts::{STORE_TAG_CHARS, Text, Texts, number, text, without_store_tags};

/// The lane's messages: refusals, printed documents and API responses.
pub static TEXTS: Texts = Texts::new([
    include_str!("../texts/en.ftl"),
    include_str!("../texts/de.ftl"),
    include_str!("../texts/fr.ftl"),
    include_str!("../texts/es.ftl"),
]);

include!(concat!(env!("OUT_DIR"), "/texts.rs"));
