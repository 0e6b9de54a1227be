//! Goods that settings single out: those that a tender may pay for, and those that are not sold at all hours.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};

use crate::gs1::days_of_month;
use crate::{Attributes, DepartmentId, Item, ItemId};

/// The goods that match any of these.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct GoodsFilter {
    /// By id, or by the name that the catalog gives them.
    #[serde(deserialize_with = "by_name")]
    pub departments: BTreeSet<DepartmentId>,
    pub items: BTreeSet<ItemId>,
    /// Such as `{ snap = "yes" }`.
    pub attributes: BTreeMap<String, String>,
}

fn by_name<'de, D: Deserializer<'de>>(names: D) -> Result<BTreeSet<DepartmentId>, D::Error> {
    let names = Vec::<String>::deserialize(names)?;
    Ok(names
        .iter()
        .map(|name| DepartmentId::from_name(name))
        .collect())
}

impl GoodsFilter {
    pub fn has(&self, item: &Item) -> bool {
        self.matches(&item.id, &item.department, &item.selling.attributes)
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

/// Hours in which some goods may not be sold, by the store's clock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SalesBan {
    pub goods: GoodsFilter,
    /// The days on which it begins: `mon` to `sun`, `12-25` for every year, or `2027-05-09`. Empty for every day.
    #[serde(default)]
    pub days: Vec<String>,
    /// When it begins, such as `22:00`; by default at midnight.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// When it ends, on the next day if that is not after `from`; by default at midnight.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}

impl SalesBan {
    pub const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

    /// Whether it names goods, and its days and times exist.
    pub fn is_sound(&self) -> bool {
        let is_time = |text: &String| {
            text.len() == 5 && matches!(numbers(text, ':')[..], [0..24, 0..60] | [24, 0])
        };
        let exists = |year, month, day| {
            days_of_month(year, month).is_some_and(|last| (1..=last).contains(&day))
        };
        let is_day = |text: &String| match (text.len(), &numbers(text, '-')[..]) {
            (5, &[month, day]) => exists(2000, month, day),
            (10, &[year, month, day]) => exists(year, month, day),
            _ => Self::WEEKDAYS.contains(&text.as_str()),
        };
        self.goods != GoodsFilter::default()
            && self.days.iter().all(is_day)
            && self.from.iter().chain(&self.until).all(is_time)
    }
}

/// The numbers between separators; -1 for anything else.
fn numbers(text: &str, separator: char) -> Vec<i32> {
    text.split(separator)
        .map(|part| part.parse().unwrap_or(-1))
        .collect()
}
