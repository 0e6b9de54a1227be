//! The values with which a terminal is set up, and the form that asks for them.

use std::collections::BTreeMap;
use std::fmt;

use derive_more::{Deref, DerefMut};
use i18n::{Language, Text};
use model::LaneId;
use serde::{Deserialize, Serialize};

/// A terminal's setup, by the ids of its provider's fields. It may contain secrets, so `Debug` shows only the ids.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, Deref, DerefMut)]
pub struct TerminalValues(BTreeMap<String, String>);

impl TerminalValues {
    /// The terminal's name in the journal. Every complete setup has one.
    pub const NAME: &str = "name";
    /// The terminal's address, in its provider's terms. Every complete setup has one.
    pub const ADDRESS: &str = "address";

    /// Returns a value, which is empty if it is not set.
    pub fn text(&self, id: &str) -> &str {
        self.get(id).map_or("", String::as_str)
    }

    pub fn set(&mut self, id: &str, value: impl Into<String>) {
        self.insert(id.to_owned(), value.into());
    }
}

impl fmt::Debug for TerminalValues {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.keys()).finish()
    }
}

/// The lane that a terminal serves.
#[derive(Clone, Debug)]
pub struct TerminalSite {
    pub lane: LaneId,
    pub lane_number: u32,
    /// The version of this program.
    pub release: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FieldKind {
    Text,
    /// Text that may be left empty.
    Optional,
    /// A whole number, which starts at 1.
    Count,
    Secret,
    /// A certificate. The window sends the name of a file, and the provider gets its text.
    Certificate,
}

impl FieldKind {
    /// Whether the window never gets the stored value, so that an empty one means "unchanged".
    pub fn is_hidden(self) -> bool {
        matches!(self, FieldKind::Secret | FieldKind::Certificate)
    }
}

/// A value that a provider asks for.
#[derive(Clone, Copy)]
pub struct SetupField {
    pub id: &'static str,
    pub kind: FieldKind,
    pub label: Text,
    pub hint: Option<Text>,
}

impl SetupField {
    pub const fn new(id: &'static str, kind: FieldKind, label: Text) -> SetupField {
        SetupField {
            id,
            kind,
            label,
            hint: None,
        }
    }

    pub const fn with_hint(self, hint: Text) -> SetupField {
        SetupField {
            hint: Some(hint),
            ..self
        }
    }

    pub(crate) fn localize(&self, language: Language) -> FormField {
        FormField {
            id: self.id.to_owned(),
            kind: self.kind,
            label: self.label.localize(language).to_owned(),
            hint: self.hint.map(|hint| hint.localize(language).to_owned()),
        }
    }
}

/// A localized [`SetupField`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormField {
    pub id: String,
    pub kind: FieldKind,
    pub label: String,
    pub hint: Option<String>,
}

/// The localized form that sets up one provider's terminal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderForm {
    pub provider: String,
    pub title: String,
    pub fields: Vec<FormField>,
}
