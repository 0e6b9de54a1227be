//! The attribute that marks a sample item until the store edits it.

use std::collections::BTreeMap;

use catalog::{Item, Record, Reference};
use ledger::StoreView;

/// The attribute of a sample item. Its value names the item's offer.
pub(crate) const MARKER: &str = api::SAMPLE_ATTRIBUTE;

pub(crate) fn is_sample(item: &Item) -> bool {
    item.selling.attributes.get(MARKER).is_some()
}

/// Removes the marker from the sample items that `records` change. Moving a code or archiving does not count.
pub(crate) fn adopt_edited_items(records: &mut [Record], store: &StoreView<'_>) {
    for record in records {
        if let Record::Item(item) = record
            && is_sample(item)
            && let Some(mut stored) = store.item(&item.id)
        {
            stored.codes = item.codes.clone();
            stored.archived = item.archived;
            if stored != *item {
                let others = item
                    .selling
                    .attributes
                    .iter()
                    .filter(|(name, _)| *name != MARKER);
                let others = others.map(|(name, value)| (name.clone(), value.clone()));
                item.selling.attributes = BTreeMap::from_iter(others).into();
            }
        }
    }
}
