//! The outcomes of a request.

use catalog::{Language, Locale, Record, RecordWrite};
use i18n::Note;
use model::Refusal;
use serde::{Deserialize, Serialize};

use crate::Permit;

/// The outcome of a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Decision {
    Change(Change),
    /// The change is valid, but looks like a mistake. It is made if the request is repeated with confirmation.
    Question(Vec<Question>),
    Refusal(AdminRefusal),
}

/// A permitted and valid change, ready to be journaled or published.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The writes, in the order in which they must be applied. A record of a form that is unchanged has none.
    pub writes: Vec<RecordWrite>,
    /// The complete records after the change.
    pub records: Vec<Record>,
    /// See [`crate::AdminRequest::starts`].
    pub starts: Option<String>,
    /// The reason for each record of a file that was omitted.
    pub skipped: Vec<String>,
}

/// A sentence that points out a likely mistake.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Question(pub Note);

impl Question {
    /// Points out that a scheduled change would start at once in a store.
    pub fn start_passed(name: &str) -> Question {
        Question(i18n::admin::StartPassed { name }.note())
    }

    pub fn localize(&self, locale: impl Into<Locale>) -> String {
        self.0.localize(locale)
    }
}

/// The reason why a request was refused. A refused request has no effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, derive_more::Display)]
#[serde(rename_all = "kebab-case")]
#[display("{}", self.localize(Language::English))]
pub enum AdminRefusal {
    /// The actor lacks this permit.
    Forbidden(Permit),
    /// A field breaks a rule that registers have a refusal for.
    Rule {
        field: String,
        refusal: Box<Refusal>,
    },
    /// A field breaks another rule.
    Invalid { field: String, reason: Note },
    /// A file or a whole record is malformed. Like other diagnostics for files, the text is in English.
    Unusable(String),
}

impl AdminRefusal {
    pub fn rule(field: &str, refusal: Refusal) -> AdminRefusal {
        AdminRefusal::Rule {
            field: field.to_owned(),
            refusal: Box::new(refusal),
        }
    }

    pub fn invalid(field: &str, reason: Note) -> AdminRefusal {
        let field = field.to_owned();
        AdminRefusal::Invalid { field, reason }
    }

    /// Says which of several items the field at fault belongs to.
    pub(crate) fn in_item(mut self, id: &catalog::ItemId) -> AdminRefusal {
        if let AdminRefusal::Rule { field, .. } | AdminRefusal::Invalid { field, .. } = &mut self {
            *field = format!("{id} {field}");
        }
        self
    }

    /// Returns the name of the field at fault, such as `price` or `codes`, or an empty string.
    pub fn field(&self) -> &str {
        match self {
            AdminRefusal::Rule { field, .. } | AdminRefusal::Invalid { field, .. } => field,
            AdminRefusal::Forbidden(_) | AdminRefusal::Unusable(_) => "",
        }
    }

    pub fn localize(&self, locale: impl Into<Locale>) -> String {
        match self {
            AdminRefusal::Forbidden(_) => i18n::admin::FORBIDDEN.localize(locale).to_owned(),
            AdminRefusal::Rule { refusal, .. } => {
                let (message, hint) = refusal.localize(locale);
                format!("{message} {hint}").trim_end().to_owned()
            }
            AdminRefusal::Invalid { reason, .. } => reason.localize(locale),
            AdminRefusal::Unusable(reason) => reason.clone(),
        }
    }
}
