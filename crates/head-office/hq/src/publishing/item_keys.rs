//! Finds the record that a row without an `item_id` refers to, in the same way as a store does. Otherwise one
//! item could become two records, and scopes, withdrawals and snapshots would treat them separately.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Merger, Record};

use super::patch::{FieldPatch, PatchKey, Patches, RecordSection, codes_in};
use super::state::{Buckets, PublishScope, lineage};
use crate::Result;
use crate::sql::Tx;

/// An item that has a barcode.
#[derive(Clone)]
struct BarcodeHolder {
    key: String,
    has_id: bool,
    barcodes: String,
}

/// The known items, by barcode.
#[derive(Default)]
pub(super) struct BarcodeIndex(BTreeMap<String, BarcodeHolder>);

impl BarcodeIndex {
    /// Indexes the items that apply in `scopes`, and then those in `pending`.
    pub fn load(tx: &Tx<'_>, scopes: &[PublishScope], pending: &Patches) -> Result<BarcodeIndex> {
        let mut all = BTreeSet::new();
        for scope in scopes {
            all.extend(lineage(tx, scope)?);
        }
        let records = Buckets::all().combine(tx, &Vec::from_iter(all))?;
        let mut oldest_first = Vec::from_iter(&records);
        oldest_first.sort_by_key(|(_, item)| item.order);
        let mut index = BarcodeIndex::default();
        for (key, patch) in oldest_first.into_iter().chain(pending) {
            index.add(key, patch);
        }
        Ok(index)
    }

    pub fn add(&mut self, (_, key): &PatchKey, patch: &FieldPatch) {
        for code in codes_in(patch.get("gtin")) {
            let holder = BarcodeHolder {
                key: super::dated::record_id(key).to_owned(),
                has_id: !patch.get("item_id").is_empty(),
                barcodes: patch.get("gtin").to_owned(),
            };
            self.0.insert(code.to_owned(), holder);
        }
    }

    /// Returns the key of the item that a row without an id refers to, and adjusts the row to that item.
    pub fn resolve(&self, patch: &mut FieldPatch) -> Option<String> {
        let first = codes_in(patch.get("gtin")).next();
        let Some(holder) = first.and_then(|code| self.0.get(code)) else {
            return derived_id(patch);
        };
        // A barcode that only serves to find the item must not replace its other barcodes.
        if !patch.fields.contains_key("item_id") && !patch.get("gtin").contains(';') {
            if holder.has_id {
                patch.fields.remove("gtin");
            } else {
                patch.set("gtin", &holder.barcodes);
            }
        }
        if holder.has_id {
            patch.set("item_id", &holder.key);
        }
        Some(holder.key.clone())
    }
}

/// Returns the id that a store gives to this row's item if it does not know the barcode.
fn derived_id(patch: &FieldPatch) -> Option<String> {
    // The importer assigns the id, but only to a row that could create an item.
    let mut probe = patch.select(|field| patch.is_identifying(field))?;
    probe.set("price", "1");
    let description = probe.fields.entry("description".to_owned());
    description.or_insert_with(|| "Item".to_owned());
    let Record::Row(row) = probe.into_record(RecordSection::Items).ok()? else {
        return None;
    };
    match Merger::default().merge_row(*row, None).ok()?.pop()? {
        Record::Item(item) => Some(item.id.0),
        _ => None,
    }
}
