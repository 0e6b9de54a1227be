//! Maps refusals and reasons to their Fluent messages by variant and field name.

use std::collections::BTreeMap;

use catalog::{CodeError, CustomerField, ItemId, Locale, Role};
use i18n::{FluentValue, TEXTS, amount, code, quantity, with};
use itertools::Itertools;
use money::{Money, MoneyError, Quantity, QuantityError, Unit};

use super::Reason;
use crate::{BusinessDay, MaskedCode, TenderKind};

/// Declares an enum with a Fluent message for every variant. The message id is a prefix plus the variant's
/// name in kebab case: `NoSale` with the prefix "refusal-" becomes `refusal-no-sale`. The variant's fields
/// are the message's arguments, so tuple fields must be given a name too.
macro_rules! worded {
    (
        $(#[$meta:meta])*
        pub enum $name:ident in $family:literal {
            $(
                $(#[$about:meta])*
                $variant:ident
                $({ $($(#[$field_about:meta])* $field:ident: $type:ty),* $(,)? })?
                $(($argument:ident: $inner:ty))?
            ),* $(,)?
        }
    ) => {
        $(#[$meta])*
        pub enum $name {
            $(
                $(#[$about])*
                $variant $({ $($(#[$field_about])* $field: $type),* })? $(($inner))?
            ),*
        }

        impl $name {
            /// The message name and argument names of each variant.
            #[cfg(test)]
            pub(super) const TEXTS: &[(&str, &[&str])] = &[$((
                concat!($family, stringify!($variant)),
                &[$($(stringify!($field)),*)? $(stringify!($argument))?],
            )),*];

            /// Returns the message name and arguments for this value.
            fn parts(&self) -> (&'static str, Vec<(&'static str, &dyn $crate::refusal::worded::MessageArgument)>) {
                match self {
                    $($name::$variant $({ $($field),* })? $(($argument))? => (
                        concat!($family, stringify!($variant)),
                        vec![
                            $($((stringify!($field), $field as _)),*)?
                            $((stringify!($argument), $argument as _))?
                        ],
                    )),*
                }
            }

            /// Returns the Fluent message id.
            fn id(&self) -> String {
                $crate::refusal::worded::id(self.parts().0)
            }

            pub fn words(&self, locale: impl Into<catalog::Locale>) -> String {
                let locale = locale.into();
                let parts = self.parts().1.into_iter();
                let with = parts.map(|(name, value)| (name, value.to_fluent(name, locale)));
                i18n::TEXTS.format(locale, &self.id(), with)
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(&self.words(catalog::Language::English))
            }
        }

        impl std::error::Error for $name {}
    };
}

pub(super) use worded;

/// Turns `refusal-NoSale` into the id `refusal-no-sale`.
pub(super) fn id(name: &str) -> String {
    let mut id = String::with_capacity(name.len() + 8);
    for letter in name.chars() {
        if letter.is_ascii_uppercase() && !id.ends_with('-') {
            id.push('-');
        }
        id.push(letter.to_ascii_lowercase());
    }
    id
}

/// A value that can be formatted as a message argument. Dates, quantities and quoted tenders are plain strings,
/// so the field name determines how they are formatted.
pub(super) trait MessageArgument {
    fn format_argument(&self, name: &str, locale: Locale) -> String;

    fn to_fluent(&self, name: &str, locale: Locale) -> FluentValue<'static> {
        i18n::text(self.format_argument(name, locale))
    }
}

impl MessageArgument for String {
    fn format_argument(&self, name: &str, locale: Locale) -> String {
        match name {
            "left" => locale.format_decimal(self),
            "day" | "expires" | "best_before" => locale.format_date(self),
            "time" | "other_time" => locale.format_time(self),
            "tender" => TEXTS.format(locale, &format!("with-{self}"), []),
            _ => self.clone(),
        }
    }
}

impl MessageArgument for TenderKind {
    fn format_argument(&self, name: &str, locale: Locale) -> String {
        match self.custom_name() {
            Some(tender) => with::Other { tender }.localize(locale),
            None => self.to_string().format_argument(name, locale),
        }
    }
}

impl MessageArgument for MaskedCode {
    fn format_argument(&self, _: &str, _: Locale) -> String {
        self.as_str().to_owned()
    }
}

impl MessageArgument for Money {
    fn format_argument(&self, name: &str, locale: Locale) -> String {
        let amount = locale.format_amount(*self);
        match name {
            // This amount is in a foreign currency.
            "given" => format!("{amount} {}", self.currency()),
            _ => amount,
        }
    }
}

impl MessageArgument for money::UnitPrice {
    fn format_argument(&self, _: &str, locale: Locale) -> String {
        locale.format_amount(*self)
    }
}

impl MessageArgument for Quantity {
    fn format_argument(&self, _: &str, locale: Locale) -> String {
        locale.format_decimal(self)
    }
}

impl MessageArgument for BusinessDay {
    fn format_argument(&self, _: &str, locale: Locale) -> String {
        locale.format_date(self)
    }
}

impl MessageArgument for Role {
    fn format_argument(&self, _: &str, locale: Locale) -> String {
        self.localize(locale)
    }
}

impl MessageArgument for CustomerField {
    /// Returns the field's name. If the argument is named `form`, returns a description of the field's
    /// expected format instead.
    fn format_argument(&self, name: &str, locale: Locale) -> String {
        let field = self.name().replace('_', "-");
        let id = match name {
            "form" => format!("form-{field}"),
            _ => format!("field-{field}"),
        };
        TEXTS.format(locale, &id, [])
    }
}

/// Formats kit choices as a comma-separated list.
impl MessageArgument for BTreeMap<ItemId, String> {
    fn format_argument(&self, _: &str, _: Locale) -> String {
        self.values().join(", ")
    }
}

impl MessageArgument for Reason {
    fn format_argument(&self, _: &str, locale: Locale) -> String {
        self.words(locale)
    }
}

impl<T: MessageArgument> MessageArgument for Box<T> {
    fn format_argument(&self, name: &str, locale: Locale) -> String {
        self.as_ref().format_argument(name, locale)
    }
}

/// Passes integers as numbers, so that a message can select a plural form.
macro_rules! as_number {
    ($($type:ty),*) => {
        $(impl MessageArgument for $type {
            fn format_argument(&self, _: &str, _: Locale) -> String {
                self.to_string()
            }

            fn to_fluent(&self, _: &str, _: Locale) -> FluentValue<'static> {
                i18n::number(*self)
            }
        })*
    };
}

as_number!(u8, u32, usize, i64);

impl MessageArgument for Unit {
    fn format_argument(&self, _: &str, _: Locale) -> String {
        self.symbol().to_owned()
    }
}

impl MessageArgument for MoneyError {
    fn format_argument(&self, _: &str, locale: Locale) -> String {
        match self {
            MoneyError::NotACurrency(text) => amount::NotACurrency { text }.localize(locale),
            MoneyError::NotAnAmount(text) => amount::NotAnAmount { text }.localize(locale),
            MoneyError::OutOfRange(text) => amount::OutOfRange { text }.localize(locale),
            MoneyError::NotARate(text) => amount::NotARate { text }.localize(locale),
            MoneyError::TooPrecise {
                text,
                digits,
                currency,
            } => amount::TooPrecise {
                text,
                digits,
                currency,
            }
            .localize(locale),
        }
    }
}

impl MessageArgument for QuantityError {
    fn format_argument(&self, _: &str, locale: Locale) -> String {
        match self {
            QuantityError::NotAQuantity(text) => quantity::NotAQuantity { text }.localize(locale),
            QuantityError::OutOfRange(text) => quantity::OutOfRange { text }.localize(locale),
            QuantityError::NotWhole(text) => quantity::NotWhole { text }.localize(locale),
            QuantityError::TooPrecise(text) => quantity::TooPrecise { text }.localize(locale),
        }
    }
}

impl MessageArgument for CodeError {
    fn format_argument(&self, _: &str, locale: Locale) -> String {
        match self {
            CodeError::Empty => code::EMPTY.localize(locale).to_owned(),
            CodeError::TooLong => code::TOO_LONG.localize(locale).to_owned(),
            CodeError::NotACode(text) => code::NotACode { text }.localize(locale),
            CodeError::NotAPlu(text) => code::NotAPlu { text }.localize(locale),
            CodeError::AmbiguousLabel(text) => code::AmbiguousLabel { text }.localize(locale),
            CodeError::NothingEmbedded(text) => code::NothingEmbedded { text }.localize(locale),
            CodeError::InvalidElement { ai, .. } => code::WrongElement { ai }.localize(locale),
            CodeError::WrongCheckDigit { text, expected } => {
                code::WrongCheckDigit { text, expected }.localize(locale)
            }
            CodeError::WrongValueDigit {
                text,
                found,
                expected,
            } => code::WrongValueDigit {
                text,
                found,
                expected,
            }
            .localize(locale),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use catalog::Language;

    use super::*;
    use crate::Refusal;

    /// Returns each message whose id starts with `family`, along with the names of its arguments.
    fn texts(family: &str) -> BTreeMap<String, BTreeSet<&'static str>> {
        let source = TEXTS.fluent_source(Language::English);
        let texts = source.lines().filter_map(|line| line.split_once(" = "));
        let texts = texts.filter(|(id, _)| id.split('-').next() == Some(family));
        let with = |text: &'static str| {
            let parts = text.split("{ $").skip(1);
            parts.filter_map(|part| part.split(' ').next()).collect()
        };
        texts
            .map(|(id, text)| (id.to_owned(), with(text)))
            .collect()
    }

    #[test]
    fn refusals_and_messages_match_one_to_one() {
        for (family, variants) in [("refusal", Refusal::TEXTS), ("why", Reason::TEXTS)] {
            let mut texts = texts(family);
            for (name, fields) in variants {
                let id = id(name);
                let with = texts.remove(&id);
                let with = with.unwrap_or_else(|| panic!("{id} has no message"));
                let known: BTreeSet<&str> = fields.iter().copied().collect();
                assert!(
                    with.is_subset(&known),
                    "{id} uses the arguments {with:?}, but the variant has {known:?}"
                );
            }
            assert!(texts.is_empty(), "messages without a variant: {texts:?}");
        }
    }

    #[test]
    fn every_refusal_is_translated() {
        for (name, _) in Refusal::TEXTS {
            let start = format!("{} = ", id(name));
            let message = |language| {
                let mut lines = TEXTS.fluent_source(language).lines();
                lines.find_map(|line| line.strip_prefix(&start))
            };
            let hint = |language| TEXTS.find(language, &format!("{}.hint", id(name)));
            let translations = Language::ALL.map(|language| (message(language), hint(language)));
            for (place, (message, hint)) in translations.iter().enumerate() {
                assert!(
                    hint.is_some_and(|hint| hint.ends_with('.')),
                    "{translations:?}"
                );
                for (other_message, other_hint) in &translations[..place] {
                    // A message that starts with an argument may be identical across languages.
                    let starts_with_argument =
                        message.is_some_and(|message| message.starts_with("{ $"));
                    assert!(
                        starts_with_argument || message != other_message,
                        "{translations:?}"
                    );
                    assert_ne!(hint, other_hint);
                }
            }
        }
    }

    #[test]
    fn every_field_and_tender_has_messages() {
        let check = |family: &str, expected: BTreeSet<String>| {
            let texts: BTreeSet<String> = texts(family).into_keys().collect();
            let expected = expected.iter().map(|name| format!("{family}-{name}"));
            assert_eq!(texts, expected.collect());
        };
        let fields = CustomerField::ALL.map(|field| field.name().replace('_', "-"));
        check("field", fields.clone().into());
        check("form", fields.into());
        let tenders = texts("tender").into_keys();
        let tenders = tenders.map(|id| id["tender-".len()..].to_owned());
        check("with", tenders.chain(["other".to_owned()]).collect());
    }
}
