//! Finds the items that were merged into another.
//!
//! A merge moves only stock. Whatever else is recorded under an item's id stays there, because a lane that has not seen
//! the merge can still add to it, and because the merge can be taken back. Readers add up all of an item's ids instead.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{ConflictRule, Item, ItemId, ItemValue, Record, RecordId, Reference};

use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::{Result, Rows, StoreView, Table};

/// The key of the merged items that head office has created. There are few: they came with a shipment, or were withdrawn.
const MERGED_CHAIN_ITEMS_KEY: &[u8] = b"merged-chain-items";

const MERGED_INTO_PREFIX: &[u8] = b"merged-into/";

/// Returns the key of the items that an item has replaced directly.
fn key(item: &ItemId) -> Vec<u8> {
    [MERGED_INTO_PREFIX, item.0.as_bytes()].concat()
}

impl StoreView<'_> {
    /// Returns an item's id, followed by those of the items that were merged into it, directly or not.
    pub fn with_former_ids(&self, item: &ItemId) -> Result<Vec<ItemId>> {
        let mut ids = vec![item.clone()];
        let mut visited = 0;

        while let Some(id) = ids.get(visited) {
            let mut merged: BTreeSet<ItemId> = self.row_or_default(Table::Book, key(id))?;
            merged.retain(|it| !ids.contains(it));
            ids.extend(merged);
            visited += 1;
        }
        Ok(ids)
    }

    /// Returns the current id of every merged item.
    pub fn replacements(&self) -> Result<BTreeMap<ItemId, ItemId>> {
        let mut replacements = BTreeMap::new();
        for row in Rows::with_prefix(self.tables, Table::Book, MERGED_INTO_PREFIX) {
            for old in decode::<BTreeSet<ItemId>>(&row?.1)? {
                let new = self.current_id(&old);
                replacements.insert(old, new);
            }
        }
        Ok(replacements)
    }

    /// Returns when one of [`Self::with_former_ids`] was merged, in Unix milliseconds.
    pub fn merged_ms(&self, item: &ItemId) -> Result<u64> {
        const FIELD: [&str; 1] = ItemValue::fields(["replaced_by"]);

        let Some(item) = self.item(item) else {
            return Ok(0);
        };
        let writer = self
            .record_history(&Record::Item(item))?
            .writer(FIELD[0], ConflictRule::HeadOffice);
        Ok(writer.map_or(0, |it| it.revision().ms))
    }

    /// Returns the current id of each merged item that a promotion file may name. A merge rewrites the store's
    /// promotions, but it cannot rewrite those that head office has published.
    pub fn merges_concerning(&self, promotions: &str) -> Result<BTreeMap<ItemId, ItemId>> {
        let mut named: BTreeSet<ItemId> =
            self.row_or_default(Table::Book, MERGED_CHAIN_ITEMS_KEY)?;

        // TOML requires quotes around a store's id. Looking for those is much faster than parsing the file.
        let quoted = promotions.split(['"', '\'']).map(ItemId::from);
        named.extend(quoted.filter(ItemId::is_from_a_store));

        let merges = named.into_iter().filter_map(|old| {
            let new = self.current_id(&old);
            (new != old).then_some((old, new))
        });
        Ok(merges.collect())
    }

    /// Returns the id under which some goods are sold now.
    pub fn current_id(&self, item: &ItemId) -> ItemId {
        (self as &dyn Reference).current_id(item)
    }
}

impl Rules<'_> {
    /// Keeps the index of former ids up to date with a change to an item.
    pub(super) fn index_replacement(&mut self, old: Option<&ItemId>, new: &Item) -> Result<()> {
        if old == new.replacement() {
            return Ok(());
        }

        for target in old.into_iter().chain(new.replacement()) {
            self.list_item(&key(target), &new.id, Some(target) != old)?;
        }
        if !new.id.is_from_a_store() {
            self.list_item(MERGED_CHAIN_ITEMS_KEY, &new.id, new.replacement().is_some())?;
        }
        Ok(())
    }

    fn list_item(&mut self, key: &[u8], item: &ItemId, is_listed: bool) -> Result<()> {
        let mut items: BTreeSet<ItemId> = self.row_or_default(Table::Book, key)?;
        if is_listed {
            items.insert(item.clone());
        } else {
            items.remove(item);
        }

        self.put_or_remove_row(Table::Book, key, &items, !items.is_empty())
    }
}
