//! Matches rows to their items after a spreadsheet has dropped leading zeros or rounded long numbers.

use i18n::row;
use itertools::Itertools;

use super::{Merger, RowPatch, Store, codes_text};
use crate::import::reference::is_rounded;
use crate::import::selling;
use crate::{Gtin, Item, ItemCode, NetQuantity, Reference, Supplier};

/// The longest item number to which leading zeros are restored.
const PADDED_DIGITS_MAX: usize = 14;
/// After this many new items in a row, the file is taken to be a new catalog, which saves the lookups.
const NEW_ITEMS_MAX: u32 = 1000;

impl Merger {
    /// Restores an item row's number and barcodes, and leaves out the optional fields that cannot be read.
    pub(super) fn repair(&mut self, patch: &mut RowPatch, store: Store<'_>) {
        if let Some(item) = store.and_then(|store| self.meant_item(patch, store)) {
            self.new_in_a_row = 0;
            if item.id.0 != patch.get("item_id") {
                self.add_note(patch.row, row::RESTORED_NUMBER);
                patch.set("item_id", &item.id.0);
            }
            for (field, kept) in [
                ("gtin", codes_text(&item, "gtin")),
                ("linked", item.selling.linked.iter().join(";")),
            ] {
                if is_shortened(patch.get(field), &kept) {
                    patch.set(field, kept);
                }
            }
        } else {
            self.new_in_a_row += 1;
        }

        if patch.get("gtin").split(';').any(is_rounded) {
            patch.cells.remove("gtin");
            self.leave_out(patch.row, "barcode", row::ROUNDED);
        }
        if patch.has_value("net_quantity")
            && NetQuantity::parse(patch.get("net_quantity")).is_none()
        {
            patch.cells.remove("net_quantity");
            self.dropped.insert("net_quantity".to_owned());
            self.leave_out(patch.row, "net quantity", row::WRITE_NET_QUANTITY);
        }
        if patch.kind == crate::ImportKind::Items
            && Supplier::parse_case_size(patch.get("case_size")).is_err()
        {
            patch.cells.remove("case_size");
            self.dropped.insert("case_size".to_owned());
            self.leave_out(patch.row, "case size", row::WRITE_CASE_SIZE);
        }
        if let Err(problem) = selling::min_stock_milli(patch) {
            patch.cells.remove("min_stock");
            self.leave_out(patch.row, "minimum stock", problem.hint());
        }
    }

    /// Returns the existing item that the row's number refers to.
    fn meant_item(&self, patch: &RowPatch, store: &dyn Reference) -> Option<Item> {
        let id = patch.get("item_id");
        let has_same_name = |item: &Item| {
            !patch.has_field("description") || item.description == patch.get("description")
        };
        let exact = store.item(&id.into());
        if exact.as_ref().is_some_and(has_same_name) {
            return exact;
        }

        let is_meant =
            |item: &Item| is_shortened(id, &item.id.0) && !self.seen.has_item(&item.id.0);
        let barcode = patch.get("gtin").parse().ok().map(Gtin);
        let holder = barcode.and_then(|gtin| store.item_by_code(&ItemCode::Gtin(gtin)));
        let padded = || {
            if self.new_in_a_row >= NEW_ITEMS_MAX || id.parse::<u64>().is_err() {
                return None;
            }
            // Only Lanemesh's own export has this column. Its rows exist already, even if they were renamed.
            let is_exported = exact.is_none() && patch.has_field("variant_order");
            (id.len() + 1..=PADDED_DIGITS_MAX)
                .filter_map(|width| store.item(&format!("{id:0>width$}").as_str().into()))
                .find(|item| is_meant(item) && (is_exported || has_same_name(item)))
        };
        holder.filter(is_meant).or_else(padded).or(exact)
    }
}

/// Returns whether a spreadsheet could have turned the number `original` into the different text `cell`.
fn is_shortened(cell: &str, original: &str) -> bool {
    if is_rounded(cell)
        && let Ok(rounded) = cell.replace(',', ".").parse::<f64>()
        && let Ok(exact) = original.parse::<f64>()
    {
        // Excel keeps six digits, or as few as three in a narrow column.
        return (rounded / exact - 1.0).abs() < 0.005;
    }
    cell != original && !cell.is_empty() && cell == original.trim_start_matches('0')
}
