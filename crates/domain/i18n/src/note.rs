//! Messages that are stored in a language-neutral form and localized when they are read.

use std::collections::BTreeMap;

use itertools::Itertools;
use serde::{Deserialize, Serialize};

use crate::{FluentValue, Language, Locale, TEXTS, Text, text};

/// A human-readable message, stored as Fluent message ids and arguments. Each reader sees it in their own
/// language, and stored data does not depend on the wording of any release.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, derive_more::Display)]
#[serde(transparent)]
#[display("{}", self.localize(Language::English))]
pub struct Note(Vec<Sentence>);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Sentence {
    text: String,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    with: BTreeMap<String, String>,
}

impl Note {
    /// Creates a note with one sentence. Amounts must use a decimal point, and dates must be in ISO 8601
    /// format.
    pub fn new(id: &str, arguments: impl IntoIterator<Item = (&'static str, String)>) -> Note {
        let arguments = arguments.into_iter();
        Note(vec![Sentence {
            text: id.to_owned(),
            with: arguments
                .map(|(name, value)| (name.to_owned(), value))
                .collect(),
        }])
    }

    #[must_use]
    pub fn followed_by(mut self, more: Note) -> Note {
        self.0.extend(more.0);
        self
    }

    /// Returns an argument of the last sentence that has one with this name.
    pub fn argument(&self, name: &str) -> Option<&str> {
        let mut sentences = self.0.iter().rev();
        Some(sentences.find_map(|one| one.with.get(name))?)
    }

    /// Replaces an argument in every sentence that has it.
    pub fn replace_argument(&mut self, name: &str, value: &str) {
        for old in self.0.iter_mut().filter_map(|one| one.with.get_mut(name)) {
            value.clone_into(old);
        }
    }

    pub fn localize(&self, locale: impl Into<Locale>) -> String {
        let locale = locale.into();
        let mut sentences = self.0.iter().map(|sentence| {
            let with = sentence.with.iter();
            let with = with.map(|(name, value)| (name.as_str(), text(locale.format_value(value))));
            TEXTS.format(locale, &sentence.text, with)
        });
        sentences.join(" ")
    }

    /// Like [`Note::localize`], but leaves the arguments as they are. Use it to quote a file, in which a code may
    /// look like a number or a date.
    pub fn localize_verbatim(&self, language: Language) -> String {
        let mut sentences = self.0.iter().map(|sentence| {
            let with = sentence.with.iter();
            let with = with.map(|(name, value)| (name.as_str(), FluentValue::from(value.as_str())));
            TEXTS.format(language, &sentence.text, with)
        });
        sentences.join(" ")
    }
}

impl From<Text> for Note {
    fn from(message: Text) -> Note {
        message.note()
    }
}
