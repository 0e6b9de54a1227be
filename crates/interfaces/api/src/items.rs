//! The requests and responses for editing items and tiles at a register.

use catalog::{Category, DepartmentId, Item, TaxId};
use money::Quantity;
use serde::{Deserialize, Serialize};

use crate::ItemMatch;

/// The response to a request to change reference data. See [`admin::Decision`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AdminReply {
    Saved(Box<SavedRecords>),
    Question(Vec<admin::Question>),
    Refusal(admin::AdminRefusal),
}

/// A change that is durable on this lane.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedRecords {
    /// The price book version afterward.
    pub version: catalog::BookVersion,
    /// The first item of the change.
    pub item: Option<Item>,
    pub employee: Option<crate::EmployeeSummary>,
    /// The reason for each record of a file that was omitted.
    pub skipped: Vec<String>,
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

/// The store's departments and their tiles.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TileCatalog {
    /// The tiles that a manager chose from any department. They are shown first.
    pub favorites: Vec<ItemMatch>,
    pub departments: Vec<DepartmentTiles>,
    /// The tax category for items without a department.
    pub default_tax: Option<TaxId>,
    pub goods: StoreGoods,
}

/// The kinds of items that a store sells. A register hides the keys for the others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreGoods {
    pub has_deposits: bool,
    pub has_perishables: bool,
}

impl StoreGoods {
    pub fn add(&mut self, item: &Item) {
        self.has_deposits |= item.deposit.is_some() || item.selling.is_deposit;
        self.has_perishables |= item.sold_by.is_weight() || item.selling.by_lot;
    }
}

impl TileCatalog {
    /// The key of the favorites in the settings.
    pub const FAVORITES: &str = admin::FAVORITES;
    /// The maximum number of tiles per department, and of favorites.
    pub const TILES_MAX: usize = admin::TILES_MAX;

    /// Returns the tiles of a department that no manager has arranged: its items without a barcode. Items whose
    /// names start with the same word are one kind, and the first of each kind precedes the second of any.
    /// One variant stands for its whole product.
    pub fn default_tiles<'a>(items: impl Iterator<Item = &'a Item>) -> Vec<catalog::ItemId> {
        let mut kinds = std::collections::BTreeMap::new();
        let mut tiles = Vec::new();
        let mut products = std::collections::BTreeSet::new();
        for item in items.filter(|item| !item.archived && !item.has_barcode()) {
            if item.product().is_some_and(|id| !products.insert(id)) {
                continue;
            }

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
    /// The categories right below the department.
    pub categories: Vec<Category>,
    /// The number of products in the department, including those without a tile.
    pub products: usize,
}

/// A part of the products in a category and in those below it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CategoryPage {
    /// The categories right below this one.
    pub categories: Vec<Category>,
    /// Up to [`TileCatalog::TILES_MAX`] products, ordered by name.
    pub products: Vec<ItemMatch>,
    /// The number of products on all pages.
    pub total: usize,
}

/// The result of entering an enrollment code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EnrollReply {
    /// The store is enrolled with the head office at this URL.
    Enrolled(String),
    /// The chain would change some of the store's records, and nothing has happened yet.
    Question(Vec<admin::Question>),
}
