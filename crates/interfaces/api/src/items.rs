//! The requests and responses for editing items and tiles at a register.

use catalog::{DepartmentId, Item, ItemCode, TaxId};
use model::LocalTime;
use money::{Money, Quantity, Unit};
use serde::{Deserialize, Serialize};

use crate::ItemMatch;

/// An item to add to the catalog.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewItem {
    /// The barcode or PLU code. An item without one is sold from its tile or by searching.
    #[serde(default)]
    pub code: String,
    pub description: String,
    /// The price per unit.
    pub price: String,
    /// The tax category. Defaults to the standard one.
    pub tax: Option<TaxId>,
    /// The id of a department, or the name of a new one.
    pub department: Option<String>,
    /// The unit. Defaults to pieces.
    pub sold_by: Option<Unit>,
    pub age_min: Option<u8>,
}

/// Changes to an item. Omitted fields keep their values, even if another register changes them meanwhile.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ItemChanges {
    pub description: Option<String>,
    pub price: Option<String>,
    pub sold_by: Option<Unit>,
    /// The id of a department, or the name of a new one.
    pub department: Option<String>,
    pub tax: Option<TaxId>,
    /// The buyer's minimum age in years, or 0 to remove the limit.
    pub age_min: Option<u8>,
    /// Codes to add, as scanned or typed.
    pub add_codes: Vec<String>,
    pub remove_codes: Vec<ItemCode>,
    pub archived: Option<bool>,
    /// The stock level at which the item is running low, or an empty text to remove it.
    pub min_stock: Option<String>,
}

/// An item with its stock, and the data that the code used to look it up contains.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemDetails {
    pub item: Item,
    /// The stock on hand in thousandths of the item's unit, or `None` if it was never recorded. If `lot` is
    /// set, this is the stock of that lot.
    pub stock_milli: Option<i64>,
    pub quantity: Option<Quantity>,
    /// The lot, if the item is tracked by lot.
    pub lot: Option<String>,
}

/// A barcode that was sold as a custom amount and has no item yet. The details are those of its latest sale.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnknownBarcode {
    pub code: String,
    pub sales: u64,
    pub at: LocalTime,
    pub price: Money,
    pub department: DepartmentId,
    pub tax: TaxId,
}

/// The store's departments and their tiles.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TileCatalog {
    /// The tiles that a manager chose from any department. They are shown first.
    pub favorites: Vec<ItemMatch>,
    pub departments: Vec<DepartmentTiles>,
    /// The tax category for items without a department.
    pub default_tax: Option<TaxId>,
}

impl TileCatalog {
    /// The key of the favorites in the settings.
    pub const FAVORITES: &str = "favorites";
    /// The maximum number of tiles per department, and of favorites.
    pub const TILES_MAX: usize = 96;

    /// Returns the tiles of a department that no manager has arranged: its items without a barcode. Items whose
    /// names start with the same word are one kind, and the first of each kind precedes the second of any.
    pub fn default_tiles<'a>(items: impl Iterator<Item = &'a Item>) -> Vec<catalog::ItemId> {
        let mut kinds = std::collections::BTreeMap::new();
        let mut tiles = Vec::new();
        for item in items.filter(|item| !item.archived && !item.has_barcode()) {
            let kind = item.description.split([' ', ',']).next();
            let alike: &mut usize = kinds.entry(kind).or_default();
            tiles.push((*alike, &item.id));
            *alike += 1;
        }
        tiles.sort_by_key(|(place, _)| *place);
        tiles.truncate(Self::TILES_MAX);
        tiles.into_iter().map(|(_, id)| id.clone()).collect()
    }
}

/// A department with its tiles, and the defaults for its new items and custom amounts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DepartmentTiles {
    pub id: DepartmentId,
    pub name: String,
    /// The most common tax category of its items.
    pub tax: Option<TaxId>,
    /// The age limit, if most of its items have one.
    pub age_min: Option<u8>,
    pub tiles: Vec<ItemMatch>,
}
