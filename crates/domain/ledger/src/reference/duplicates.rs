//! Reconciles the items that a store has created with those of its chain.
//!
//! Two items with one barcode are the same goods, and the store's is merged into the chain's: it is archived, and its
//! codes, offers and stock pass on. Any other number or code that both have keeps its meaning in the store.
//!
//! Invariant: a publication never changes what a code of the store's own item sells. Only a merge does that, and it
//! is one change set.

use std::collections::BTreeMap;

use catalog::{
    ConflictRule, Item, ItemCode, ItemId, ItemPhoto, Recall, Record, RecordId, RecordWrite,
    Reference, Relink, Settings,
};
use i18n::{Note, exception};

use super::merge::Claims;
use super::slots::Writer;
use crate::state::store::decode;
use crate::{Result, Rows, StoreView, Table};

/// Starts the key of each barcode or PLU code that several items claim.
pub(super) const SHARED_CODE_PREFIX: &[u8] = b"shared-code/";

/// An item of the store's own that an item of the chain meets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Counterpart {
    /// The same goods, which will be merged into the chain's item.
    Duplicate(Item),
    /// Other goods with the same number or code, which keeps selling them.
    Namesake { own: Item, code: String },
}

impl Counterpart {
    /// Says what becomes of this item and the chain's.
    pub fn describe(&self, chains: &Item) -> Note {
        let theirs = &chains.description;
        match self {
            Counterpart::Duplicate(own) => exception::ItemMerged {
                ours: &own.description,
                theirs,
                our_price: own.exact_price().to_string(),
                their_price: chains.exact_price().to_string(),
            }
            .note(),
            Counterpart::Namesake { own, code } => exception::CodeKept {
                code,
                ours: &own.description,
                theirs,
            }
            .note(),
        }
    }
}

impl StoreView<'_> {
    /// Returns an item if the store has created it, and head office has not adopted it.
    pub(super) fn unadopted_item(&self, id: &ItemId) -> Result<Option<Item>> {
        let Some(item) = self.is_own(id).then(|| self.item(id)).flatten() else {
            return Ok(None);
        };

        let history = self.record_history(&Record::Item(item.clone()))?;
        let is_published = |field| {
            matches!(
                history.writer(field, ConflictRule::HeadOffice),
                Some(Writer::Published(..))
            )
        };
        let is_adopted = is_published("description") && is_published(Record::CODES);
        Ok((!is_adopted).then_some(item))
    }

    /// Returns the store's own item that has the number or one of the codes of an item from the chain.
    pub fn counterpart(&self, chains: &Item) -> Result<Option<Counterpart>> {
        if chains.archived || self.is_own(&chains.id) {
            return Ok(None);
        }

        let mut namesake = None;
        for code in &chains.codes {
            let claims: Claims = self.row_or_default(Table::Code, code.key())?;
            for (_, id) in claims {
                match self.unadopted_item(&id)? {
                    Some(own) if own.is_same_goods(chains) => {
                        return Ok(Some(Counterpart::Duplicate(own)));
                    }
                    Some(own) if !own.archived => namesake = Some((own, code.to_printed())),
                    _ => {}
                }
            }
        }

        let number = chains.id.number();
        let numbered = || {
            let own = self.item_by_code(&ItemCode::internal(number))?;
            (self.is_own(&own.id) && !own.archived).then(|| (own, number.to_owned()))
        };
        Ok(namesake
            .or_else(numbered)
            .map(|(own, code)| Counterpart::Namesake { own, code }))
    }

    /// Returns each of the store's own items that waits to be merged, with the chain's item.
    fn duplicates(&self) -> Result<BTreeMap<ItemId, (Item, Item)>> {
        let mut pairs = BTreeMap::new();
        for row in Rows::with_prefix(self.tables, Table::Book, SHARED_CODE_PREFIX) {
            let (key, _) = row?;
            let claims: Claims =
                self.row_or_default(Table::Code, &key[SHARED_CODE_PREFIX.len()..])?;

            for chains in claims.iter().filter_map(|(_, id)| self.item(id)) {
                if let Some(Counterpart::Duplicate(own)) = self.counterpart(&chains)?
                    && own.replacement().is_none()
                {
                    pairs.insert(own.id.clone(), (own, chains));
                }
            }
        }
        Ok(pairs)
    }

    /// Returns the writes that merge the store's duplicates into the chain's items, except for their stock. See
    /// [`Item::replacement`].
    pub fn merge_duplicates(&self) -> Result<Vec<RecordWrite>> {
        let pairs = self.duplicates()?;
        if pairs.is_empty() {
            return Ok(Vec::new());
        }

        let relink = Relink {
            item: &|id| pairs.get(id).map_or(id, |(_, chains)| &chains.id).clone(),
            product: &Clone::clone,
            customer: &Clone::clone,
        };
        let promotions = self.own_promotions()?.into_iter().map(Record::Promotion);
        let settings = Record::Settings(Settings::clone(&self.settings()));

        let mut writes = Vec::new();
        let mut add_relinked = |old: Record| {
            let mut new = old.clone();
            relink.record(&mut new);
            if new != old {
                writes.push(RecordWrite::select(&new, old.changed_fields(&new)));
            }
        };
        promotions.chain([settings]).for_each(&mut add_relinked);
        for row in Rows::new(self.tables, Table::Item) {
            add_relinked(Record::Item(decode(&row?.1)?));
        }

        for (own, chains) in pairs.values() {
            writes.extend(self.merge_item(own, chains)?);
        }
        Ok(writes)
    }

    fn merge_item(&self, own: &Item, chains: &Item) -> Result<Vec<RecordWrite>> {
        use catalog::ItemValue::{Archived, Codes, MinStock, ReplacedBy};

        // The remaining codes now sell the replacement.
        let codes = own.codes.iter().filter(|code| !chains.codes.contains(code));
        let retired = vec![
            Archived(true),
            ReplacedBy(Some(chains.id.clone())),
            Codes(codes.cloned().collect()),
        ];
        let mut writes = vec![RecordWrite::Item(own.id.clone(), retired)];

        let item = chains.id.clone();
        if let (Some(level), None) = (own.selling.min_stock_milli, chains.selling.min_stock_milli) {
            writes.push(RecordWrite::Item(item.clone(), vec![MinStock(Some(level))]));
        }
        if let Some(recall) = self.recall(&own.id) {
            writes.push(RecordWrite::Recall(Recall {
                item: item.clone(),
                ..recall
            }));
        }

        let photo = self.photo(&own.id)?;
        if photo.digest.is_some() && self.photo(&item)?.digest.is_none() {
            writes.push(Record::Photo(ItemPhoto { item, ..photo }).into());
        }
        Ok(writes)
    }
}
