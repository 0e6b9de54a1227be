//! Run-time lookup of Fluent messages. Each language is parsed once per process, on first use.

use std::borrow::Cow;
use std::fmt::Display;
use std::sync::OnceLock;

use fluent_bundle::concurrent::FluentBundle;
use fluent_bundle::{FluentArgs, FluentAttribute, FluentMessage, FluentResource, FluentValue};

use crate::{Language, Locale, Note, Number};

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
    pub fn find(&'static self, locale: impl Into<Locale>, id: &str) -> Option<&'static str> {
        let locale = locale.into();
        let bundle = self.bundle(locale.language);
        let pattern = match id.split_once('.') {
            Some((id, attribute)) => bundle.get_message(id)?.get_attribute(attribute)?.value(),
            None => {
                let message = bundle.get_message(id)?;
                british(&message, locale)
                    .map(|variant| variant.value())
                    .or(message.value())?
            }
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
        locale: impl Into<Locale>,
        id: &str,
        arguments: impl IntoIterator<Item = (&'w str, FluentValue<'w>)>,
    ) -> String {
        let locale = locale.into();
        let bundle = self.bundle(locale.language);
        let message = bundle.get_message(id);
        let british = message
            .as_ref()
            .and_then(|message| british(message, locale));
        let Some(pattern) = british
            .map(|variant| variant.value())
            .or_else(|| message?.value())
        else {
            return id.to_owned();
        };
        let arguments: FluentArgs<'_> = arguments.into_iter().collect();
        let mut missing = Vec::new();
        let text = bundle.format_pattern(pattern, Some(&arguments), &mut missing);
        let english = self.bundle(Language::English);
        let details = english
            .get_message(id)
            .and_then(|message| message.get_attribute("details"));
        let details = details
            .map(|details| english.format_pattern(details.value(), Some(&arguments), &mut missing));
        debug_assert!(missing.is_empty(), "{id}: {missing:?}");
        match details {
            Some(details) => format!("{text} {}", crate::details(details)),
            None => text.into_owned(),
        }
    }
}

/// Returns a message's `gb` attribute, if it has one and the locale uses British terms.
fn british<'m>(message: &FluentMessage<'m>, locale: Locale) -> Option<FluentAttribute<'m>> {
    locale.is_british().then(|| message.get_attribute("gb"))?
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

    pub fn localize(self, locale: impl Into<Locale>) -> &'static str {
        self.texts.find(locale, self.id).unwrap_or(self.id)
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

/// The length of the tag that ends the id of a store's own record.
pub const STORE_TAG_CHARS: usize = 9;

/// Converts a value to a string argument using `Display`.
pub fn text(value: impl Display) -> FluentValue<'static> {
    FluentValue::from(without_store_tags(&value.to_string()))
}

/// Returns text as people read it. They know a record by its number, and not by the tag of the store that follows
/// the number in `1001~kqzmbdtrw`.
pub fn without_store_tags(text: &str) -> String {
    let mut pieces = text.split('~');
    let mut shown = String::from_iter(pieces.next());

    for piece in pieces {
        let letters = piece.bytes().take_while(u8::is_ascii_lowercase).count();
        if letters == STORE_TAG_CHARS {
            shown.push_str(&piece[letters..]);
        } else {
            shown.extend(["~", piece]);
        }
    }
    shown
}

/// Converts a value to a numeric argument, which can select a plural form.
pub fn number(value: impl Into<Number>) -> FluentValue<'static> {
    FluentValue::Number(value.into())
}
