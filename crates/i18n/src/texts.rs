//! Run-time lookup of Fluent messages. Each language is parsed once per process, on first use.

use std::borrow::Cow;
use std::fmt::Display;
use std::sync::OnceLock;

use fluent_bundle::concurrent::FluentBundle;
use fluent_bundle::{FluentArgs, FluentResource, FluentValue};

use crate::{Language, Note, Number};

type Bundle = FluentBundle<FluentResource>;

/// A set of messages in every supported language.
pub struct Texts {
    /// The Fluent sources, in the order of [`Language::ALL`].
    sources: [&'static str; 4],
    bundles: [OnceLock<Bundle>; 4],
}

impl Texts {
    /// Creates the set from Fluent sources in the order of [`Language::ALL`].
    pub const fn new(sources: [&'static str; 4]) -> Texts {
        Texts {
            sources,
            bundles: [const { OnceLock::new() }; 4],
        }
    }

    pub fn fluent_source(&self, language: Language) -> &'static str {
        self.sources[language as usize]
    }

    fn bundle(&self, language: Language) -> &Bundle {
        let index = language as usize;
        self.bundles[index].get_or_init(|| {
            // Skip messages that fail to parse. A test catches them.
            let resource = FluentResource::try_new(self.sources[index].to_owned());
            let resource = resource.unwrap_or_else(|(read, _)| read);
            let locales = language.code().parse().into_iter().collect();
            let mut bundle = FluentBundle::new_concurrent(locales);
            // Do not wrap arguments in Unicode isolation marks, because printers would print them as garbage.
            bundle.set_use_isolating(false);
            bundle.add_resource_overriding(resource);
            bundle
        })
    }

    /// Looks up a message that has no arguments. An id such as `id.hint` refers to the message's `hint`
    /// attribute.
    pub fn find(&'static self, language: Language, id: &str) -> Option<&'static str> {
        let bundle = self.bundle(language);
        let pattern = match id.split_once('.') {
            Some((id, attribute)) => bundle.get_message(id)?.get_attribute(attribute)?.value(),
            None => bundle.get_message(id)?.value()?,
        };
        match bundle.format_pattern(pattern, None, &mut Vec::new()) {
            Cow::Borrowed(text) => Some(text),
            // Only messages with arguments are formatted into an owned string, and this method does not
            // handle those.
            Cow::Owned(_) => None,
        }
    }

    /// Formats a message with arguments. Returns the id if there is no such message.
    pub fn format<'w>(
        &self,
        language: Language,
        id: &str,
        arguments: impl IntoIterator<Item = (&'w str, FluentValue<'w>)>,
    ) -> String {
        let bundle = self.bundle(language);
        let message = bundle.get_message(id);
        let Some(pattern) = message.and_then(|message| message.value()) else {
            return id.to_owned();
        };
        let arguments: FluentArgs<'_> = arguments.into_iter().collect();
        let mut missing = Vec::new();
        let text = bundle.format_pattern(pattern, Some(&arguments), &mut missing);
        debug_assert!(missing.is_empty(), "{id}: {missing:?}");
        text.into_owned()
    }
}

/// A message without arguments.
#[derive(Clone, Copy)]
pub struct Text {
    texts: &'static Texts,
    id: &'static str,
}

impl Text {
    pub const fn new(texts: &'static Texts, id: &'static str) -> Text {
        Text { texts, id }
    }

    /// Converts the message to a [`Note`], which can be stored and localized later.
    pub fn note(self) -> Note {
        Note::new(self.id, [])
    }

    pub fn localize(self, language: Language) -> &'static str {
        self.texts.find(language, self.id).unwrap_or(self.id)
    }
}

impl std::fmt::Debug for Text {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.id)
    }
}

impl PartialEq for Text {
    fn eq(&self, other: &Text) -> bool {
        self.id == other.id
    }
}

impl Eq for Text {}

/// Converts a value to a string argument using `Display`.
pub fn text(value: impl Display) -> FluentValue<'static> {
    FluentValue::from(value.to_string())
}

/// Converts a value to a numeric argument, which can select a plural form.
pub fn number(value: impl Into<Number>) -> FluentValue<'static> {
    FluentValue::Number(value.into())
}
