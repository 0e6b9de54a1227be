//! The data that a decision reads.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Category, Employee, Item, ItemId, RecordKey, RecordWrite, Reference, TaxCategory};
use model::LocalTime;
use money::UnitCost;

/// The place where a change is decided. Places that cannot reach each other must not assign the same id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DecisionSite {
    /// A lane, with its short number.
    Lane(u32),
    /// Head office, which does not know all of the stores' own records. New ids are derived from `seed`.
    HeadOffice { seed: u64 },
}

/// A write that is waiting for its start time.
#[derive(Clone, Debug)]
pub struct ScheduledWrite {
    pub starts_ms: u64,
    pub write: RecordWrite,
}

/// The current records of a store, a region or the chain.
pub trait AdminState: Reference {
    fn site(&self) -> DecisionSite;

    /// Returns whether the change is for a single store, and so can never reach another.
    fn is_one_store(&self) -> bool {
        matches!(self.site(), DecisionSite::Lane(_))
    }

    fn now(&self) -> LocalTime;

    fn taxes(&self) -> Vec<TaxCategory>;

    /// Returns all employees, including those who have left.
    fn employees(&self) -> Vec<Employee>;

    /// Returns the assembled promotion file, which may be empty.
    fn promotions(&self) -> String;

    /// Visits items until `is_wanted` returns true, and returns whether it did. This may read the whole
    /// catalog, so it is never used to decide on a price.
    fn any_item(&self, is_wanted: &mut dyn FnMut(&Item) -> bool) -> bool;

    /// Returns up to `limit` of the items that are on sale in each of these categories, but not below them.
    fn items_in(
        &self,
        categories: &BTreeSet<Category>,
        limit: usize,
    ) -> BTreeMap<Category, Vec<Item>> {
        let mut found = BTreeMap::<_, Vec<_>>::new();
        let mut wanted = categories.len() * limit;

        self.any_item(&mut |item| {
            let category = item.category();
            if !item.archived && categories.contains(&category) {
                let items = found.entry(category).or_default();
                if items.len() < limit {
                    items.push(item.clone());
                    wanted -= 1;
                }
            }
            wanted == 0
        });
        found
    }

    /// Returns whether more than `count` items are on sale.
    fn has_more_items_than(&self, count: usize) -> bool {
        let mut on_sale = 0;
        self.any_item(&mut |item| {
            on_sale += usize::from(!item.archived);
            on_sale > count
        })
    }

    /// Returns the cost of one unit of an item, if it is known.
    fn cost(&self, item: &ItemId) -> Option<UnitCost>;

    /// Returns whether a code is the number of a gift card, a store credit, a customer or a receipt.
    fn is_reserved_code(&self, code: &str) -> bool;

    /// At a lane, returns whether head office has sent a value for this record.
    fn is_from_head_office(&self, _record: &catalog::Record) -> bool {
        false
    }

    /// Returns each of these items that has been shipped to a store which a change does not reach, with that store's name.
    fn shipped_elsewhere(&self, _items: &BTreeSet<&ItemId>) -> BTreeSet<(ItemId, String)> {
        BTreeSet::new()
    }

    /// Returns those of `items` that have a change which has yet to start in some store.
    fn scheduled_among(&self, _items: &BTreeSet<&ItemId>) -> BTreeSet<ItemId> {
        BTreeSet::new()
    }

    /// Returns the waiting writes to these records that would replace a change in some store.
    fn scheduled_writes(&self, _keys: &BTreeSet<&RecordKey>) -> Vec<ScheduledWrite> {
        Vec::new()
    }

    /// Returns the number of stores that a change reaches.
    fn store_count(&self) -> usize {
        1
    }

    /// Returns the items and quantities of up to `limit` recent sales.
    fn recent_sales(&self, limit: usize) -> Vec<Vec<(ItemId, money::Quantity)>>;

    /// Returns the different sets of promotions that only some of the stores have, and that would keep running
    /// beside `offers`.
    fn narrower_promotions(
        &self,
        _offers: &[&catalog::PromotionRecord],
    ) -> Vec<Vec<catalog::PromotionRecord>> {
        Vec::new()
    }

    /// Returns the hash of the PIN in the request. Hashing needs randomness, and only a lane does it.
    fn new_pin_hash(&self) -> Option<String> {
        None
    }
}
