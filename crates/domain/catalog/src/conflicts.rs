//! Rules that decide which version wins when head office publishes a record that the store has also changed.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A kind of record that can have a conflict rule. Quantities need no rule: points and money are added up,
/// and published stock is a count.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum RecordKind {
    /// The price of an item. For all other item fields, the value from head office always wins.
    Prices,
    Promotions,
    Settings,
    Taxes,
    Departments,
    Employees,
    Recalls,
}

/// How a conflict between the store and head office is resolved. A manager is notified if the store's version
/// is kept, or if it is overwritten despite being newer.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, strum::IntoStaticStr,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum ConflictRule {
    HeadOffice,
    /// Keep the store's version. The conflict is recorded but needs no review.
    Store,
    /// Keep the more recent version.
    Newest,
    /// Keep the store's version until a manager accepts the one from head office.
    Ask,
}

impl ConflictRule {
    /// Returns the name used in the settings file.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl crate::Settings {
    pub fn conflict_rule(&self, kind: RecordKind) -> ConflictRule {
        self.conflicts.get(&kind).copied().unwrap_or(match kind {
            RecordKind::Prices => ConflictRule::Newest,
            _ => ConflictRule::HeadOffice,
        })
    }
}
