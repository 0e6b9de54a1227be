//! Restrictions on which items a tender may pay for, and on when items may be sold.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};

use crate::dates::{LEAP_YEAR, is_date};
use crate::{Attributes, DepartmentId, Item, ItemId, Reference};

/// Selects the items that match any of these criteria.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ItemFilter {
    /// Departments, given by id or by their name in the catalog.
    #[serde(deserialize_with = "deserialize_department_ids")]
    pub departments: BTreeSet<DepartmentId>,
    pub items: BTreeSet<ItemId>,
    /// Item attributes, such as `{ snap = "yes" }`.
    pub attributes: BTreeMap<String, String>,
}

fn deserialize_department_ids<'de, D: Deserializer<'de>>(
    names: D,
) -> Result<BTreeSet<DepartmentId>, D::Error> {
    let names = Vec::<String>::deserialize(names)?;
    Ok(names
        .iter()
        .map(|name| DepartmentId::from_name(name))
        .collect())
}

impl ItemFilter {
    pub fn matches_item(&self, item: &Item) -> bool {
        self.matches(&item.id, &item.department, &item.selling.attributes)
    }

    /// Like [`ItemFilter::matches_item`], but follows merges.
    pub fn covers(&self, item: &Item, reference: &dyn Reference) -> bool {
        self.matches_item(item) || self.names_goods(&item.id, reference)
    }

    /// Returns the filter with each merged item's id replaced by the current one. Unlike [`ItemFilter::covers`], this works at
    /// head office too, which has no index of former ids.
    #[must_use]
    pub fn with_current_ids(&self, reference: &dyn Reference) -> ItemFilter {
        ItemFilter {
            items: self
                .items
                .iter()
                .map(|id| reference.current_id(id))
                .collect(),
            ..self.clone()
        }
    }

    /// Returns whether the filter lists an item's goods under any id that they have had. Head office may publish a rule for an
    /// item that a store has merged, and a sale may have begun before the merge.
    pub fn names_goods(&self, item: &ItemId, reference: &dyn Reference) -> bool {
        if self.items.is_empty() {
            return false;
        }

        let current = reference.current_id(item);
        let merged = reference.merged_items(&current);
        merged
            .iter()
            .chain([&current])
            .any(|id| self.items.contains(id))
    }

    pub fn matches(
        &self,
        item: &ItemId,
        department: &DepartmentId,
        attributes: &Attributes,
    ) -> bool {
        let mut wanted = self.attributes.iter();
        self.items.contains(item)
            || self.departments.contains(department)
            || wanted.any(|(name, value)| attributes.get(name) == Some(value))
    }
}

/// The time during which some items can be returned with a receipt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReturnPeriod {
    /// The number of days after the business day of the sale. With 0, an item can be returned only that day.
    pub days: u16,
    /// The items that the period applies to. Omit it for all items.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub items: Option<ItemFilter>,
}

/// A period, in the store's local time, during which certain items cannot be sold.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SalesBan {
    pub goods: ItemFilter,
    /// The days on which the ban starts: `mon` to `sun`, a yearly date such as `12-25`, or a single date such
    /// as `2027-05-09`. Leave it empty for every day.
    #[serde(default)]
    pub days: Vec<String>,
    /// The start time, such as `22:00`. Defaults to midnight.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// The end time. If it is not later than `from`, the ban ends on the next day. Defaults to midnight.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}

impl SalesBan {
    pub const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

    /// Returns whether the ban selects some items and has valid days and times.
    pub fn is_valid(&self) -> bool {
        let is_time = |text: &String| {
            text.len() == 5 && matches!(numbers(text)[..], [0..24, 0..60] | [24, 0])
        };
        let is_day = |text: &String| {
            is_date(text)
                || is_date(&format!("{LEAP_YEAR}-{text}"))
                || Self::WEEKDAYS.contains(&text.as_str())
        };
        self.goods != ItemFilter::default()
            && self.days.iter().all(is_day)
            && self.from.iter().chain(&self.until).all(is_time)
    }
}

/// Splits a time into numbers, using -1 for any part that is not a number.
fn numbers(text: &str) -> Vec<i32> {
    text.split(':')
        .map(|part| part.parse().unwrap_or(-1))
        .collect()
}
