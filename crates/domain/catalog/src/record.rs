//! Changes to reference data, and the trait through which a lane looks up that data.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    Customer, CustomerId, Department, DepartmentId, Employee, EmployeeId, Item, ItemCode, ItemId,
    Settings, TaxCategory, TaxId,
};

/// The version of the price book. It identifies the changes to reference data that are in effect: the last nine
/// digits are their checksum, and the other digits are their number. A cart keeps using the version that was
/// current at its first scan.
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
    derive_more::Display,
)]
#[serde(transparent)]
pub struct BookVersion(pub u64);

/// One new or replaced piece of reference data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(clippy::large_enum_variant, reason = "records are short-lived")]
pub enum Record {
    Item(Item),
    Department(Department),
    Tax(TaxCategory),
    Employee(Employee),
    /// A customer, who is written to the customer directory and never to a journal or a publication.
    Customer(Customer),
    Promotion(crate::PromotionRecord),
    Settings(Settings),
    Recall(Recall),
    /// An item's imported stock and cost. The stock is applied like a count.
    Stock {
        item: ItemId,
        /// The stock on hand, in thousandths of the item's unit.
        milli: Option<i64>,
        /// The supplier's price. It revalues no stock that already has a cost.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        cost: Option<money::UnitCost>,
    },
    Photo(crate::ItemPhoto),
    /// The label on an item's shelf. Only a store writes it.
    Label(crate::ShelfLabel),
}

/// The party that has issued a recall. Each has its own record for an item, so neither can lift the other's.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum RecallIssuer {
    /// The store itself, or the one that has shipped it the goods.
    #[default]
    Store,
    HeadOffice,
}

impl RecallIssuer {
    /// Both issuers, in the order in which their reasons are shown.
    pub const ALL: [RecallIssuer; 2] = [RecallIssuer::HeadOffice, RecallIssuer::Store];

    /// Ends the keys of head office's recalls. No id or barcode contains it.
    const HEAD_OFFICE_SUFFIX: char = '\t';

    /// Returns the key of this issuer's recall of an item.
    pub fn key(self, item: &ItemId) -> String {
        match self {
            RecallIssuer::Store => item.0.clone(),
            RecallIssuer::HeadOffice => format!("{item}{}", Self::HEAD_OFFICE_SUFFIX),
        }
    }

    fn is_store(&self) -> bool {
        *self == RecallIssuer::Store
    }
}

/// A product recall, which blocks sales of an item or of specific lots. To lift it, send one that covers no lots.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recall {
    /// The item's id, or a barcode as it is printed, which stands for any item that has it.
    pub item: ItemId,
    /// Whether the recall covers every lot, including units whose lot is unknown.
    #[serde(default)]
    pub all_lots: bool,
    /// The recalled lots, at most [`Recall::LOTS_MAX`].
    #[serde(default)]
    pub lots: Vec<String>,
    /// The reason, as shown to the cashier and the customer.
    pub reason: String,
    /// A store sets this as it applies a publication. Files and publications leave it at its default.
    #[serde(default, skip_serializing_if = "RecallIssuer::is_store")]
    pub issuer: RecallIssuer,
}

impl Recall {
    /// The maximum number of individually recalled lots per item. A larger recall must use `all_lots`.
    pub const LOTS_MAX: usize = 1000;

    /// Returns the record that ends an item's recall.
    pub fn lifted(item: ItemId) -> Recall {
        Recall {
            item,
            all_lots: false,
            lots: Vec::new(),
            reason: String::new(),
            issuer: RecallIssuer::Store,
        }
    }

    /// Returns the lifted recall with a [`Recall::key`].
    pub fn lifted_at(key: &str) -> Recall {
        match key.strip_suffix(RecallIssuer::HEAD_OFFICE_SUFFIX) {
            Some(item) => Recall {
                issuer: RecallIssuer::HeadOffice,
                ..Recall::lifted(item.into())
            },
            None => Recall::lifted(key.into()),
        }
    }

    /// Returns the id of this record among a store's recalls.
    pub fn key(&self) -> String {
        self.issuer.key(&self.item)
    }

    /// Lists the recalled lots as a file states them, with `*` for all.
    pub fn listed_lots(&self) -> impl Iterator<Item = &str> {
        let all = self.all_lots.then_some("*");
        all.into_iter().chain(self.lots.iter().map(String::as_str))
    }

    /// Returns the part of this recall that `other` does not cover.
    #[must_use]
    pub fn without(&self, other: &Recall) -> Recall {
        let mut rest = self.clone();
        rest.all_lots &= !other.all_lots;
        rest.lots.retain(|lot| !other.covers_lot(Some(lot)));
        rest
    }

    /// Returns whether the recall covers nothing.
    pub fn is_lifted(&self) -> bool {
        !self.all_lots && self.lots.is_empty()
    }

    /// Returns whether units of this lot must not be sold.
    pub fn covers_lot(&self, lot: Option<&str>) -> bool {
        self.all_lots
            || lot.is_some_and(|lot| {
                self.lots
                    .iter()
                    .any(|recalled| recalled.eq_ignore_ascii_case(lot))
            })
    }
}

/// Read access to reference data. Lookups use the local replica and never the network.
pub trait Reference {
    /// Returns the price book version. The default is for data that no cart is priced with.
    fn version(&self) -> BookVersion {
        BookVersion::default()
    }
    /// Returns the tag of the store whose records these are. Head office has none.
    fn store_tag(&self) -> Option<crate::StoreTag> {
        None
    }

    /// At head office, returns the tag of the only store in view, whose item numbers can then be used as well.
    fn only_store_tag(&self) -> Option<crate::StoreTag> {
        None
    }

    fn item(&self, id: &ItemId) -> Option<Item>;
    fn item_by_code(&self, code: &ItemCode) -> Option<Item>;
    fn department(&self, id: &DepartmentId) -> Option<Department>;

    /// Returns all departments. The default is for data that nobody edits.
    fn departments(&self) -> Vec<Department> {
        Vec::new()
    }

    /// Returns `false` if no store has created an item with this number, which saves looking for one.
    fn may_have_stores_item(&self, _number: &str) -> bool {
        true
    }

    /// Returns the item that another store has created and that a number means, unless the store has its own. In a
    /// store, that is whichever came first. At head office, it is the only item with the number.
    fn other_stores_item(&self, _number: &str) -> Option<ItemId> {
        None
    }

    /// Returns the items that were merged into this one, directly or not. The default is for data without merges.
    fn merged_items(&self, _into: &ItemId) -> Vec<ItemId> {
        Vec::new()
    }

    fn tax(&self, id: &TaxId) -> Option<TaxCategory>;
    fn employee(&self, id: &EmployeeId) -> Option<Employee>;
    /// Returns the employees who can sign in with a number. Stores that have joined a chain may have several.
    fn employees_with_number(&self, number: &str) -> Vec<Employee> {
        Vec::from_iter(self.employee(&number.into()).filter(|one| !one.left))
    }

    fn customer(&self, _id: &CustomerId) -> Option<Customer> {
        None
    }

    /// At head office, returns the customers to whom stores have given a number.
    fn stores_customers(&self, _number: &str) -> Vec<Customer> {
        Vec::new()
    }
    /// Returns the settings. They are shared through an `Arc` because every command needs them.
    fn settings(&self) -> Arc<Settings>;

    /// Returns an item's price at a price book version. The default is for data that never changes.
    fn price_at(&self, item: &Item, _version: BookVersion) -> money::UnitPrice {
        item.exact_price()
    }

    /// Returns the label that limits an item's price at a price book version. See [`Settings::guarantees`].
    fn guaranteed_label(&self, _item: &Item, _version: BookVersion) -> Option<crate::ShelfLabel> {
        None
    }

    /// Returns the regular price that a register charges at a price book version. It is below [`Reference::price_at`]
    /// while an increase waits for its label.
    fn charged_price_at(&self, item: &Item, version: BookVersion) -> money::UnitPrice {
        let price = self.price_at(item, version);
        match self.guaranteed_label(item, version) {
            Some(label) if label.price.hundredths() < price.hundredths() => label.price,
            _ => price,
        }
    }

    /// Returns whether an item has ever been received or counted. The default is for data that has no stock.
    fn has_stock(&self, _item: &ItemId) -> bool {
        false
    }

    /// Returns the tax of items that do not name one. See [`crate::default_tax`].
    fn default_tax(&self) -> Option<TaxId> {
        self.tax(&"standard".into()).map(|tax| tax.id)
    }

    /// Returns the items of a department. A large department may be represented by its first items.
    fn department_items(&self, _id: &DepartmentId) -> Vec<Item> {
        Vec::new()
    }

    /// Visits every item, which takes long in a large catalog. The default is for data that nothing is imported into.
    fn each_item(&self, _visit: &mut dyn FnMut(&Item)) {}

    /// Returns the employee to whom the badge with this code was issued.
    fn badge_holder(&self, _code: &str) -> Option<Employee> {
        None
    }

    fn recall(&self, _item: &ItemId, _issuer: RecallIssuer) -> Option<Recall> {
        None
    }
}
