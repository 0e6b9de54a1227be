//! Which version stands when head office publishes a record that the store has changed itself.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What can have a rule. Quantities need none: all movements of stock, points and money add up.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum RecordKind {
    /// The price of an item. Its other columns are head office's wherever a publication has them.
    Prices,
    Promotions,
    Settings,
    Taxes,
    Departments,
    Employees,
    Customers,
    Recalls,
}

/// A manager is told whenever the store's version stays, or was the newer one and goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ConflictRule {
    HeadOffice,
    /// The store's stays. It is recorded, and nobody has to look at it.
    Store,
    /// The one that was made later.
    Newest,
    /// The store's stays until a manager takes head office's.
    Ask,
}

impl ConflictRule {
    /// As the settings write it.
    pub fn name(self) -> &'static str {
        match self {
            ConflictRule::HeadOffice => "head-office",
            ConflictRule::Store => "store",
            ConflictRule::Newest => "newest",
            ConflictRule::Ask => "ask",
        }
    }
}

impl crate::Settings {
    pub fn conflict_rule(&self, kind: RecordKind) -> ConflictRule {
        self.conflicts.get(&kind).copied().unwrap_or(match kind {
            RecordKind::Prices | RecordKind::Customers => ConflictRule::Newest,
            _ => ConflictRule::HeadOffice,
        })
    }
}
