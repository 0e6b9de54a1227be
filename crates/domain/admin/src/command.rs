//! The requests that front ends make.

use std::collections::BTreeMap;

use catalog::{DepartmentId, EmployeeId, ItemCode, ItemId, Record, RecordWrite, Role, TaxId};
use model::Pin;
use money::Unit;
use serde::{Deserialize, Serialize};

/// A request to change reference data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AdminRequest {
    pub command: AdminCommand,
    /// The store-local time at which the change takes effect, such as `2026-11-27T06:00`. A change without
    /// one, or with one that has passed, takes effect immediately.
    #[serde(default)]
    pub starts: Option<String>,
    /// Whether the author has answered the review's questions with yes.
    #[serde(default)]
    pub is_confirmed: bool,
}

impl AdminRequest {
    /// Creates an unconfirmed request that takes effect immediately.
    pub fn new(command: AdminCommand) -> AdminRequest {
        AdminRequest {
            command,
            starts: None,
            is_confirmed: false,
        }
    }

    #[must_use]
    pub fn confirmed(mut self) -> AdminRequest {
        self.is_confirmed = true;
        self
    }
}

/// A change to reference data, as its author expressed it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AdminCommand {
    /// Changes an item, or adds one if `item` is `None`.
    SaveItem {
        item: Option<ItemId>,
        fields: Box<ItemFields>,
    },
    /// Changes several items at once, or none. A refusal's field starts with the item's id and a space.
    SaveItems(Vec<(ItemId, ItemFields)>),
    /// Creates a product's variants, or adds to them.
    SaveProduct(Box<crate::ProductFields>),
    SaveEmployee(EmployeeEdit),
    /// Stores the tiles of a department or of the favorites, as item codes. `None` restores the default, which
    /// is the department's items that have no barcode.
    SetTiles {
        page: DepartmentId,
        codes: Option<Vec<String>>,
    },
    /// Raises the limit on offline card payments by this amount, in minor units.
    RaiseOfflineCardLimit(u32),
    /// Replaces a category's defaults, and passes them on to its items.
    SetCategoryDefaults(catalog::Category, catalog::CategoryDefaults),
    /// Gives every item in a category its defaults, even one that was set apart.
    ApplyCategoryDefaults(catalog::Category),
    /// Saves all of these records or none. Each states the fields that differ from the current record.
    SaveRecords(Vec<Record>),
    /// Saves the writes of a file, even those that change no value. An item that breaks a rule is skipped, and
    /// the others are saved.
    Import(Vec<RecordWrite>),
}

/// An item's fields as they were typed, with a point as the decimal separator. An empty text clears a field. An
/// omitted field gets its default in a new item. Otherwise it keeps its value, even if someone else changes it
/// meanwhile.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ItemFields {
    /// The number of a new item, which must be unused.
    pub number: Option<ItemId>,
    pub description: Option<String>,
    pub price: Option<String>,
    pub sold_by: Option<Unit>,
    /// The id of a department, or the name of a new one.
    pub department: Option<String>,
    /// The levels below the department, such as `Tops > Shirts`.
    pub subcategory: Option<String>,
    /// The contents of one package, such as `750 ml`.
    pub net_quantity: Option<String>,
    pub tax: Option<TaxId>,
    /// The buyer's minimum age in years, or 0 to remove the limit.
    pub age_min: Option<u8>,
    /// Codes to add, as scanned or typed. Empty ones are ignored.
    pub add_codes: Vec<String>,
    pub remove_codes: Vec<ItemCode>,
    pub archived: Option<bool>,
    /// The stock level at which the item is running low.
    pub min_stock: Option<String>,
    pub supplier: Option<String>,
    pub supplier_code: Option<String>,
    /// The number of units in a case.
    pub case_size: Option<String>,
    pub brand: Option<String>,
    pub cost: Option<String>,
    pub deposit: Option<String>,
    pub floor: Option<String>,
    pub tare_grams: Option<u32>,
    /// Pairs such as `organic=yes size=xl`.
    pub attributes: Option<String>,
    pub flags: BTreeMap<ItemFlag, bool>,
}

/// A selling option that is either on or off. See [`catalog::SellingOptions`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ItemFlag {
    OpenPrice,
    AskSerial,
    ByLot,
    NotReturnable,
    Fee,
    GiftCard,
}

/// A new employee, or the new details of an existing one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EmployeeEdit {
    /// `None` adds an employee with an unused id.
    pub id: Option<EmployeeId>,
    pub name: String,
    pub role: Role,
    pub is_active: bool,
    /// The new PIN. `None` keeps the current one, so an employee who is added in a store needs one.
    pub pin: Option<Pin>,
}
