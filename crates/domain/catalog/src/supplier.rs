//! The businesses that a store buys from.
//!
//! An item names its supplier, so a file can assign suppliers without creating them first. The settings hold the details
//! of those that have any. Case makes no difference in a name.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Item, Settings};

/// How a store orders from one supplier.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Supplier {
    /// The address to which orders are emailed.
    #[serde(skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = 200))]
    pub email: String,
    /// The store's customer number at this supplier.
    #[serde(skip_serializing_if = "String::is_empty")]
    #[schemars(length(max = 60))]
    pub account: String,
    /// The number of days from an order to its delivery.
    #[schemars(range(max = Supplier::DAYS_MAX))]
    pub lead_days: u16,
    /// The number of days that a delivery has to last, which is usually the time between two orders.
    #[schemars(range(min = 1, max = Supplier::DAYS_MAX))]
    pub cover_days: u16,
}

impl Supplier {
    pub const DAYS_MAX: u16 = 365;
    pub const NAME_CHARS_MAX: usize = 60;
    /// The largest number of units in a case.
    pub const CASE_UNITS_MAX: u32 = 10_000;

    /// Returns the form in which two names are compared.
    pub fn key(name: &str) -> String {
        name.trim().to_lowercase()
    }

    /// Parses the number of units in a case. An empty text and 1 both mean that there are no cases.
    pub fn parse_case_size(text: &str) -> Result<Option<u32>, CaseSizeError> {
        match text.trim() {
            "" | "1" => Ok(None),
            text => match text.parse() {
                Ok(units @ 2..=Supplier::CASE_UNITS_MAX) => Ok(Some(units)),
                _ => Err(CaseSizeError),
            },
        }
    }
}

/// A case size that is not a whole number from 1 to [`Supplier::CASE_UNITS_MAX`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CaseSizeError;

impl Default for Supplier {
    fn default() -> Supplier {
        Supplier {
            email: String::new(),
            account: String::new(),
            lead_days: 3,
            cover_days: 7,
        }
    }
}

impl Settings {
    /// Returns a supplier's details, or the defaults if none were entered.
    pub fn supplier(&self, name: &str) -> Supplier {
        let key = Supplier::key(name);
        let found = self
            .suppliers
            .iter()
            .find(|(known, _)| Supplier::key(known) == key);
        found
            .map(|(_, details)| details.clone())
            .unwrap_or_default()
    }
}

impl Item {
    pub fn is_supplied_by(&self, name: &str) -> bool {
        let own = self.selling.supplier.as_deref();
        own.is_some_and(|own| own == name || Supplier::key(own) == Supplier::key(name))
    }

    /// Returns whether the item can be on an order, which needs stock of its own.
    pub fn can_be_ordered(&self) -> bool {
        let how = &self.selling;
        !self.archived && !how.fee && !how.gift_card && !how.is_kit()
    }
}
