//! The attribute that marks a sample item until the store edits it.

use std::collections::BTreeMap;

use catalog::{Item, ItemId, Record, RecordSection, RecordWrite, Reference};
use ledger::StoreView;

/// The attribute of a sample item. Its value names the item's offer.
pub(crate) const MARKER: &str = api::SAMPLE_ATTRIBUTE;

pub(crate) fn is_sample(item: &Item) -> bool {
    item.selling.attributes.get(MARKER).is_some()
}

/// Removes the marker from a sample item that `write` changes. Moving a code or archiving does not count.
pub(crate) fn adopt_edited_item(write: &mut RecordWrite, store: &StoreView<'_>) {
    let (section, id) = write.key();
    if section != RecordSection::Items {
        return;
    }
    let Some(stored) = store.item(&ItemId(id)).filter(is_sample).map(Record::Item) else {
        return;
    };
    let Some(Record::Item(mut item)) = write.apply(Some(&stored)) else {
        return;
    };

    let changed = stored.changed_fields(&Record::Item(item.clone()));
    if changed
        .iter()
        .all(|field| [Record::CODES, "archived"].contains(&&**field))
    {
        return;
    }

    let others = item
        .selling
        .attributes
        .iter()
        .filter(|(name, _)| *name != MARKER);
    let others = others.map(|(name, value)| (name.clone(), value.clone()));
    item.selling.attributes = BTreeMap::from_iter(others).into();

    let mut fields = write.fields();
    fields.insert("attributes".into());
    *write = RecordWrite::select(&Record::Item(item), fields);
}
