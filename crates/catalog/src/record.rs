//! One change of reference data, and the look-ups that a lane makes.

use std::fmt;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    Customer, CustomerId, Department, DepartmentId, Employee, EmployeeId, Item, ItemCode, ItemId,
    Settings, TaxCategory, TaxId,
};

/// Counts the committed changes of reference data. A cart pins the version at its first scan.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
)]
#[serde(transparent)]
pub struct BookVersion(pub u64);

impl fmt::Display for BookVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// One new or replaced piece of reference data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Record {
    Item(Item),
    Department(Department),
    Tax(TaxCategory),
    Employee(Employee),
    Customer(Customer),
    /// The whole of the store's promotions, as the text of a promotion file.
    Promotions(String),
    Settings(Settings),
    Recall(Recall),
    /// What is on hand of an item, in thousandths of its unit.
    Stock {
        item: ItemId,
        milli: i64,
    },
    /// A row that head office publishes. Each store merges it with what it holds before it proposes the result.
    Row(Box<crate::RowPatch>),
    /// Likewise the settings that a file names, as TOML.
    SomeSettings(String),
}

/// Goods that must not be sold, by item and lot. A new recall of an item replaces the one before; a recall of
/// nothing lifts it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recall {
    pub item: ItemId,
    /// Every lot, and goods without a known lot.
    #[serde(default)]
    pub all_lots: bool,
    /// At most [`Recall::LOTS_MAX`].
    #[serde(default)]
    pub lots: Vec<String>,
    /// Why, in words for a cashier and a customer.
    pub reason: String,
}

impl Recall {
    /// The most lots of one item that can be recalled one by one; beyond that, recall all of it.
    pub const LOTS_MAX: usize = 1000;

    /// Whether goods of this lot must not be sold.
    pub fn covers(&self, lot: Option<&str>) -> bool {
        self.all_lots
            || lot.is_some_and(|lot| {
                self.lots
                    .iter()
                    .any(|recalled| recalled.eq_ignore_ascii_case(lot))
            })
    }
}

/// What a lane can look up. Answers come from the replicated store and never from the network.
pub trait Reference {
    fn version(&self) -> BookVersion;
    fn item(&self, id: &ItemId) -> Option<Item>;
    fn item_by_code(&self, code: &ItemCode) -> Option<Item>;
    fn department(&self, id: &DepartmentId) -> Option<Department>;
    fn tax(&self, id: &TaxId) -> Option<TaxCategory>;
    fn employee(&self, id: &EmployeeId) -> Option<Employee>;
    fn customer(&self, id: &CustomerId) -> Option<Customer>;
    /// Shared, because every command needs them.
    fn settings(&self) -> Arc<Settings>;

    /// The employee to whom the badge with this code was issued.
    fn badge_holder(&self, _code: &str) -> Option<Employee> {
        None
    }

    /// The recall of an item, where there is one.
    fn recall(&self, _item: &ItemId) -> Option<Recall> {
        None
    }
}
