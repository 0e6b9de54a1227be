//! Reads price lists, counts and deliveries. Their rows only find items, and never create or rename one.

use std::collections::{BTreeMap, BTreeSet};

use super::bad_cells::namesake_number;
use crate::import::column_words::is_in_cases;
use crate::import::patch::COST_PER;
use crate::import::units::parse_unit;
use i18n::row;
use money::{Quantity, Rate, Unit, UnitCost};

use super::{Merger, PRICE_FIELDS, assign_item_id, fields, keep_unstated_fields, parse_quantities};
use crate::import::reference::parse_code;
use crate::import::{ImportKind, Problems, RowPatch};
use crate::{Item, ItemCode, ItemId, Record, RecordId, Reference, Supplier, fold_text};

/// A line of a count or a delivery.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImportedStock {
    pub item: ItemId,
    pub lot: Option<String>,
    /// The quantity in thousandths of the item's unit.
    pub milli: i64,
    /// The cost of one unit. A count has none.
    pub cost: Option<UnitCost>,
}

impl Merger {
    pub(super) fn merge_known_item(
        &mut self,
        mut patch: RowPatch,
        store: &dyn Reference,
    ) -> Result<Vec<Record>, Problems> {
        let item = self.find_item(&patch, store)?;
        self.compare_names(&patch, &item);
        if has_other_unit(&patch, &item) {
            let unit = if item.sold_by.is_measured() {
                item.sold_by.symbol()
            } else {
                "each"
            };
            return patch.refuse("sold_by", row::SoldByOtherUnit { unit }.note());
        }
        if patch.kind == ImportKind::SupplierPrices {
            return self.supplier_price(patch, item);
        }
        if patch.kind != ImportKind::Prices {
            return self.stock_line(&patch, &item);
        }

        patch.cells.retain(|field, text| {
            !text.is_empty()
                && (PRICE_FIELDS.contains(&&**field) || matches!(&**field, "cost" | "open_price"))
        });
        if patch.cells.is_empty() {
            return patch.refuse("price", row::NO_PRICE_OR_COST);
        }

        let before = item.import_cells();
        patch.set("item_id", &item.id.0);
        keep_unstated_fields(&mut patch, &before);
        let mut records = self.merge_item(&mut patch, Some(&item), false, Some(store))?;

        records.retain(|record| matches!(record, Record::Item(_) | Record::Stock { .. }));
        if let Some(new) = records.first() {
            self.summary.count(&before, &fields(new));
        }
        Ok(records)
    }

    /// Notes a row that shares neither a code nor a word with its item. A supplier's number may equal the store's for
    /// other goods.
    pub(super) fn compare_names(&mut self, patch: &RowPatch, item: &Item) {
        let name = patch.get("description");
        let words = |text: &str| {
            let folded = fold_text(text);
            let words = folded
                .split(|c: char| !c.is_alphabetic())
                .filter(|it| it.chars().count() > 2);
            BTreeSet::from_iter(words.map(|word| word.trim_end_matches('s').to_owned()))
        };
        let [ours, theirs] = [item.description.as_str(), name].map(words);

        // A barcode may lack its leading zeros or its check digit.
        let is_own_code = |text: &str| {
            let digits = text.trim_start_matches('0');
            let mut own = item.codes.iter().map(ItemCode::to_printed);
            !digits.is_empty() && own.any(|code| code.trim_start_matches('0').starts_with(digits))
        };
        let has_code = patch
            .get("gtin")
            .split(';')
            .chain([patch.get("plu")])
            .any(is_own_code);

        if !has_code && !ours.is_empty() && !theirs.is_empty() && ours.is_disjoint(&theirs) {
            self.strangers
                .insert(patch.row, [item.description.clone(), name.to_owned()]);
        }
    }

    /// Returns the item that a row names exactly, if that has no barcode because `holder` has it. That happens to the
    /// second of two rows with one barcode.
    pub(super) fn sharer_of_barcode(
        &mut self,
        patch: &RowPatch,
        holder: &Item,
        store: &dyn Reference,
    ) -> Option<Item> {
        let name = fold_text(patch.get("description"));
        let is_numbered = store
            .item(&patch.get("item_id").into())
            .is_some_and(|it| it.description == holder.description);
        if name.is_empty() || name == fold_text(&holder.description) || is_numbered {
            return None;
        }

        let unlabeled = self.unlabeled.get_or_insert_with(|| {
            let mut ids = BTreeMap::new();
            store.each_item(&mut |item| {
                if !item.has_barcode() && !item.archived {
                    ids.entry(fold_text(&item.description))
                        .and_modify(|id| *id = None)
                        .or_insert(Some(item.id.clone()));
                }
            });
            ids
        });
        let item = store.item(&ItemId(unlabeled.get(&name)?.as_ref()?.exact_code()))?;

        self.add_note(patch.row, row::FOUND_BY_NAME);
        Some(item)
    }

    /// Finds a row's item. A barcode decides, because a supplier's number may equal the store's for another item.
    fn find_item(&mut self, patch: &RowPatch, store: &dyn Reference) -> Result<Item, Problems> {
        let mut keys = patch.clone();
        keys.is_foreign = false;
        self.repair(&mut keys, Some(store));
        let id = keys.cells.remove("item_id").unwrap_or_default();
        self.normalize_barcodes(&mut keys, Some(store));

        let by_code = |text: &str| store.item_by_code(&parse_code(text).ok()?);
        if let Some(item) = keys.get("gtin").split(';').find_map(by_code) {
            return Ok(self.sharer_of_barcode(patch, &item, store).unwrap_or(item));
        }

        if let Some(item) = self.supplied_item(&id, store) {
            return Ok(item);
        }

        let by_id = store
            .item(
                &namesake_number(&id, keys.get("description"))
                    .as_str()
                    .into(),
            )
            .or_else(|| store.item(&id.as_str().into()))
            .or_else(|| store.item_by_code(&ItemCode::internal(&id)));
        // A price list that matched by coincidence would take the item away from its supplier.
        let is_taken = |item: &Item| {
            let is_theirs = self
                .supplier
                .as_ref()
                .is_some_and(|it| item.is_supplied_by(it));
            item.selling.supplier_code.is_some() || (item.selling.supplier.is_some() && !is_theirs)
        };
        let by_id =
            by_id.filter(|item| patch.kind != ImportKind::SupplierPrices || !is_taken(item));
        if let Some(item) = by_id
            .or_else(|| by_code(&id))
            .or_else(|| store.item_by_code(&ItemCode::parse_plu(patch.get("plu")).ok()?))
        {
            if keys.has_value("gtin") && item.has_barcode() {
                return patch.refuse("gtin", row::OtherBarcode { id: &item.id }.note());
            }
            return Ok(item);
        }

        // An item that was imported without a number got it from the other columns.
        assign_item_id(&mut keys, Some(store));
        let derived = store
            .item(&keys.get("item_id").into())
            .filter(|item| !(keys.has_value("gtin") && item.has_barcode()))
            .filter(|item| id.is_empty() || item.description == keys.get("description"));
        derived.map_or_else(
            || {
                let key = ["description", "item_id", "gtin", "plu", "other_id"]
                    .into_iter()
                    .find(|it| patch.has_value(it));
                patch.refuse(key.unwrap_or("item_id"), row::UNKNOWN_ITEM)
            },
            Ok,
        )
    }

    /// Returns the item that has this code at the file's supplier.
    fn supplied_item(&mut self, code: &str, store: &dyn Reference) -> Option<Item> {
        let supplier = self.supplier.as_deref()?;
        let ids = self.supplied.get_or_insert_with(|| {
            let mut ids = BTreeMap::new();
            store.each_item(&mut |item| {
                if let Some(code) = item
                    .selling
                    .supplier_code
                    .as_ref()
                    .filter(|_| !item.archived && item.is_supplied_by(supplier))
                {
                    ids.entry(fold_text(code))
                        .and_modify(|id| *id = None)
                        .or_insert(Some(item.id.clone()));
                }
            });
            ids
        });
        store.item(&ItemId(ids.get(&fold_text(code))?.as_ref()?.exact_code()))
    }

    /// Reads a line of a supplier's price list, which makes them the item's supplier.
    fn supplier_price(
        &mut self,
        mut patch: RowPatch,
        mut item: Item,
    ) -> Result<Vec<Record>, Problems> {
        let Some(supplier) = self.supplier.clone() else {
            return patch.refuse("cost", row::NEEDS_SUPPLIER);
        };
        let Ok(case_size) = Supplier::parse_case_size(patch.get("case_size")) else {
            return patch.refuse("case_size", row::WRITE_CASE_SIZE);
        };

        let before = item.import_cells();
        let was_anothers = item.selling.supplier.is_some() && !item.is_supplied_by(&supplier);
        let how = &mut item.selling;
        if was_anothers {
            how.supplier_code = None;
            how.case_size = None;
        }
        how.supplier = Some(supplier);
        if patch.has_value("item_id") {
            how.supplier_code = Some(patch.get("item_id").to_owned());
        }
        if patch.has_value("case_size") {
            how.case_size = case_size;
        }

        // A cost is that of a unit, unless its column or its size says otherwise.
        let pack = how.case_size.map_or(1, i64::from);
        if patch.get(COST_PER) == "case" && how.case_size.is_none() && !patch.has_value("case_size")
        {
            return patch.refuse("case_size", row::WRITE_CASE_SIZE);
        }
        if !patch.has_value(COST_PER) {
            patch.set(COST_PER, "unit");
        }
        let cost = self.unit_cost(&patch, &item, pack, pack * 1000);

        let stock = cost.map(|_| Record::Stock {
            item: item.id.clone(),
            milli: None,
            cost,
        });
        self.summary.count(&before, &item.import_cells());
        Ok([Record::Item(item)].into_iter().chain(stock).collect())
    }

    /// Returns what the store pays for one unit of a line with `milli` in all. A case has `pack` units.
    fn unit_cost(
        &mut self,
        patch: &RowPatch,
        item: &Item,
        pack: i64,
        milli: i64,
    ) -> Option<UnitCost> {
        let mut read = |field| {
            let amount = UnitCost::parse(patch.get(field), patch.currency);
            if amount.is_none() && patch.has_value(field) {
                self.leave_out(patch.row, "cost", row::WRITE_COST);
            }
            amount
        };
        let by_total = read("line_total")
            .map(|it| it.mul_ratio(1000, milli.into()))
            .filter(|it| it.is_valid());
        let Some(stated) = read("cost").filter(|it| it.is_valid()) else {
            return by_total;
        };

        // A supplier's "unit price" may be that of a case. No store pays more for a unit than it charges.
        let is_per_unit = match patch.get(COST_PER) {
            "case" => false,
            "unit" => match by_total {
                Some(net) => net.scaled.saturating_mul(2) > stated.scaled,
                None if pack > 1 && item.sells_below(stated) => {
                    self.case_priced.push(item.description.clone());
                    false
                }
                None => true,
            },
            _ => counts_pieces(patch),
        };
        let units = if is_per_unit { 1 } else { pack };
        let listed = stated.mul_ratio(1, units.into());

        // A listed cost may be off by half a cent, and so may a total.
        let tolerance = 1 + (milli / units / 2000).unsigned_abs();
        let agrees = |cost: &UnitCost| {
            by_total.is_none_or(|it| {
                it.value_minor(milli).abs_diff(cost.value_minor(milli)) <= tolerance
            })
        };

        let discount = patch.get("discount");
        let has_discount = discount.contains(|c| matches!(c, '1'..='9'));
        let cost = match discount_rate(discount) {
            _ if !has_discount => Some(listed),
            Some(rate) => {
                Some(listed.mul_ratio((Rate::SCALE - rate.millionths()).into(), Rate::SCALE.into()))
            }
            // Only the total shows whether such a discount is a percentage, or an amount for a unit or for the line.
            None => by_total.filter(|net| net.scaled < listed.scaled),
        };

        if !cost.as_ref().is_some_and(agrees) {
            self.unexplained_totals.push(item.description.clone());

            // A line's total is what the supplier charges, so the listed cost may already be net of the discount.
            if by_total.is_some() && agrees(&listed) {
                return Some(listed);
            }
        }
        cost.or(Some(listed))
    }

    /// Returns the question about a delivery's lines whose amounts do not add up, if there are any.
    pub(super) fn total_question(&self) -> Option<i18n::Note> {
        let name = self.unexplained_totals.first()?;
        let count = self.unexplained_totals.len();

        Some(i18n::admin::UnexplainedTotal { count, name }.note())
    }

    /// Returns the question about "unit prices" that were taken for those of cases, if there are any.
    pub(super) fn case_price_question(&self) -> Option<i18n::Note> {
        let name = self.case_priced.first()?;
        let count = self.case_priced.len();

        Some(i18n::admin::CasePrice { count, name }.note())
    }

    /// Reads a line of a count or a delivery. A count also returns its quantity as a record.
    fn stock_line(&mut self, patch: &RowPatch, item: &Item) -> Result<Vec<Record>, Problems> {
        let is_count = patch.kind == ImportKind::Count;
        let how = &item.selling;
        if how.fee || !how.choices.is_empty() || (is_count && how.is_kit()) {
            return patch.refuse("stock", row::NOT_STOCKED);
        }

        let pack = match patch.get("case_size") {
            "" if is_in_cases(patch.get("sold_by")) => {
                self.has_unknown_cases = true;
                1
            }
            "" => 1,
            text if let Ok(units) = Supplier::parse_case_size(text) => units.map_or(1, i64::from),
            _ => return patch.refuse("case_size", row::WRITE_CASE_SIZE),
        };
        let units = if counts_pieces(patch) { 1 } else { pack };
        let milli = match parse_quantities(patch.required_text("stock")?).map(|it| it * units) {
            Some(0) if !is_count => return patch.refuse("stock", row::NOTHING_DELIVERED),
            Some(milli @ 0..=money::MILLI_MAX)
                if item.sold_by.is_measured() || milli % 1000 == 0 =>
            {
                milli
            }
            _ => {
                let example = Quantity::from_milli(12_000, item.sold_by);
                return patch.refuse("stock", row::WriteQuantity { example }.note());
            }
        };

        let lot = Some(patch.text("lot")?.to_owned()).filter(|it| !it.is_empty());
        if how.by_lot && lot.is_none() && !is_count {
            return patch.refuse("lot", row::NEEDS_LOT);
        }

        let cost = if is_count {
            None
        } else {
            self.unit_cost(patch, item, pack, milli)
        };

        let item = item.id.clone();
        self.stock.push(ImportedStock {
            item: item.clone(),
            lot,
            milli,
            cost,
        });
        if !is_count {
            return Ok(Vec::new());
        }

        Ok(vec![Record::Stock {
            item,
            milli: Some(milli),
            cost: None,
        }])
    }
}

/// Returns whether a row's price or quantity is for another unit than its item is sold by.
fn has_other_unit(patch: &RowPatch, item: &Item) -> bool {
    let text = patch.get("sold_by");
    if text.is_empty() || (patch.has_value("case_size") && !counts_pieces(patch)) {
        return false;
    }
    if is_in_cases(text) {
        return patch.kind == ImportKind::Prices;
    }

    // For an item that is sold by the piece, any other text describes its package.
    parse_unit(text).unwrap_or(Unit::Each) != item.sold_by
}

/// Reads a discount that is written as a percentage.
fn discount_rate(text: &str) -> Option<Rate> {
    let number = text
        .strip_suffix('%')?
        .trim_matches(['-', ' '])
        .replace(',', ".");

    Rate::parse_percent(&number)
        .ok()
        .filter(|it| *it <= Rate::from_percent(100))
}

/// Returns whether a row says that its quantity counts single pieces, even if it also states the size of a case.
fn counts_pieces(patch: &RowPatch) -> bool {
    matches!(
        patch.get("sold_by").to_lowercase().as_str(),
        "ea" | "each" | "pc" | "pcs" | "unit" | "units"
    )
}
