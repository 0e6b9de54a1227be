//! Rules that decide which version wins when head office publishes a record that the store has also changed.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Record;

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

impl RecordKind {
    /// Returns the kind of rule that applies to a field, or `None` if head office always wins.
    pub fn of(record: &Record, field: &str) -> Option<RecordKind> {
        match record {
            Record::Item(_) => (field == Record::PRICE).then_some(RecordKind::Prices),
            Record::Promotion(_) => Some(RecordKind::Promotions),
            // A change of rule must change neither the currency nor the rule itself.
            Record::Settings(_) if matches!(field, "currency" | Record::CONFLICTS) => None,
            Record::Settings(_) => Some(RecordKind::Settings),
            Record::Tax(_) => Some(RecordKind::Taxes),
            Record::Department(_) => Some(RecordKind::Departments),
            Record::Employee(_) => Some(RecordKind::Employees),
            Record::Recall(recall) if recall.issuer == crate::RecallIssuer::Store => {
                Some(RecordKind::Recalls)
            }
            _ => None,
        }
    }
}

impl crate::Settings {
    /// Returns the rule for a field of a complete record.
    pub fn rule_for(&self, record: &Record, field: &str) -> ConflictRule {
        RecordKind::of(record, field)
            .map_or(ConflictRule::HeadOffice, |kind| self.conflict_rule(kind))
    }

    pub fn conflict_rule(&self, kind: RecordKind) -> ConflictRule {
        self.conflicts.get(&kind).copied().unwrap_or(match kind {
            RecordKind::Prices => ConflictRule::Newest,
            _ => ConflictRule::HeadOffice,
        })
    }
}
