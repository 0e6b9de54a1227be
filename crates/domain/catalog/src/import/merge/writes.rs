//! Reduces the records of a row to the fields that the row writes.

use std::collections::BTreeSet;

use super::Merger;
use super::numbered::Numbered;
use crate::import::{ImportKind, ImportProblem, RowPatch};
use crate::{
    Attributes, BalanceOwner, CategoryDefaults, DepartmentId, Item, ItemValue, Record, RecordField,
    RecordWrite, Reference,
};

/// The fields that another column can change, as a price ends an open price and an id can be a barcode.
const DERIVED_FIELDS: [&str; 8] = ItemValue::fields([
    Record::PRICE,
    Record::CODES,
    "open_price",
    "fee",
    "archived",
    "ebt_eligible",
    "supplier_code",
    "case_size",
]);

impl RowPatch {
    /// Reads a path such as `Clothing > Tops`, with which other systems state all levels in one column.
    fn split_category(&mut self) {
        let path = self.get("department").to_owned();
        if let Some((department, levels)) = path.split_once('>') {
            let levels = format!("{levels}>{}", self.get("subcategory"));
            self.set("department", department.trim());
            self.set("subcategory", levels);
        }
    }

    /// Returns the fields of an item or an employee that this row has columns for, other than `dropped` ones.
    fn stated_fields(&self, dropped: &BTreeSet<String>) -> BTreeSet<RecordField> {
        if self.kind == ImportKind::Prices {
            let has_price = super::PRICE_FIELDS.iter().any(|it| self.has_value(it));
            return has_price
                .then_some(Record::PRICE.into())
                .into_iter()
                .collect();
        }
        if self.kind == ImportKind::SupplierPrices {
            let stated = [
                ("supplier", true),
                ("supplier_code", self.has_value("item_id")),
                ("case_size", self.has_value("case_size")),
            ];
            return stated
                .into_iter()
                .filter(|it| it.1)
                .map(|it| it.0.into())
                .collect();
        }
        if self.kind == ImportKind::Items && self.get("archived") == "yes" {
            return ["archived".into()].into();
        }

        // A barcode may only serve to find the item.
        let is_barcode_key = !self.has_value("item_id") && !self.has_value("description");

        let fields = self
            .columns()
            .filter(|it| !dropped.contains(*it))
            .filter_map(|column| {
                Some(match column {
                    "gtin" if is_barcode_key => return None,
                    "gtin" | "plu" => Record::CODES,
                    "price_per_kg" | "price_per_lb" | "sold_by" | "weighed" => Record::PRICE,
                    "product_type" if !self.is_foreign => "description",
                    "ebt_eligible" if !self.has_value("ebt_eligible") => return None,
                    "pin" => "pin_hash",
                    variant if variant.starts_with("variant_") => "variant",
                    same => same,
                })
            });
        let mut fields =
            BTreeSet::<RecordField>::from_iter(fields.map(|field| field.to_owned().into()));

        let attributes = Attributes::parse(self.get("attributes")).unwrap_or_default();
        if fields.contains("attributes")
            && attributes.get(CategoryDefaults::EBT_ATTRIBUTE).is_some()
        {
            fields.insert("ebt_eligible".into());
        }
        fields
    }
}

impl Merger {
    /// Returns the writes for one row, in the order in which they must be applied.
    pub fn write_row(
        &mut self,
        mut row: RowPatch,
        store: &dyn Reference,
    ) -> Result<Vec<RecordWrite>, Vec<ImportProblem>> {
        let identified = match row.kind {
            ImportKind::Employees => row.identify_employee(store),
            ImportKind::Customers => row.identify_customer(store),
            _ => row.check_item_number(self.is_for_chain, store),
        };
        identified.map_err(|problem| vec![problem])?;

        let may_create_item = row.kind == ImportKind::Items && row.is_complete();
        let description = may_create_item.then(|| row.get("description").to_owned());
        let numbered = Numbered { store, description };
        let is_count = row.kind == ImportKind::Count;
        let earlier_lines = self.stock.len();
        let earlier_balances = self.balances.len();
        let mut writes = self.write_numbered_row(row, &numbered)?;

        for write in &mut writes {
            numbered.identify(write);

            // Several numbers and codes can mean one item, so its rows are added up by its id.
            if let RecordWrite::Whole(record) = write
                && let Record::Stock {
                    item,
                    milli: Some(milli),
                    ..
                } = &mut **record
                && is_count
            {
                let total = self.counted.entry(item.clone()).or_default();
                *total = total.saturating_add(*milli);
                *milli = *total;
            }
        }
        for line in &mut self.stock[earlier_lines..] {
            line.item = store.item_id(&line.item.0);
        }
        for balance in &mut self.balances[earlier_balances..] {
            if let BalanceOwner::Points(id) | BalanceOwner::Account(id) = &mut balance.of {
                *id = store.customer_id(&id.0);
            }
        }
        Ok(writes)
    }

    /// Replaces the name of a department that has been renamed with its id.
    fn resolve_department(&mut self, row: &mut RowPatch, store: &dyn Reference) {
        if !row.has_value("department") {
            return;
        }

        let name = row.get("department").to_owned();
        let derived = DepartmentId::from_name(&name);
        let known = self
            .departments
            .entry(name)
            .or_insert_with_key(|name| Some(store.department_named(name)?.id));
        if let Some(id) = known
            && *id != derived
        {
            row.set("department", id.0.clone());
        }
    }

    fn write_numbered_row(
        &mut self,
        mut row: RowPatch,
        store: &dyn Reference,
    ) -> Result<Vec<RecordWrite>, Vec<ImportProblem>> {
        let is_item_row = row.kind == ImportKind::Items;
        if is_item_row {
            row.split_category();
            self.resolve_department(&mut row, store);
        }

        self.dropped.clear();
        self.bad_cells.clear();
        let records = self.merge_row(row.clone(), Some(store))?;
        let stated = row.stated_fields(&self.dropped);

        let mut writes = Vec::new();
        for mut record in records {
            // A file has a column for each kind of code, so it cannot state their order.
            if let Record::Item(item) = &mut record
                && let Some(old) = store.item(&item.id)
                && BTreeSet::from_iter(&old.codes) == BTreeSet::from_iter(&item.codes)
            {
                item.codes = old.codes;
            }

            writes.push(match &record {
                Record::Item(item) => {
                    RecordWrite::select(&record, item_fields(item, &stated, store))
                }
                Record::Employee(one) if store.employee(&one.id).is_none() => RecordWrite::select(
                    &record,
                    &stated | &["name", "role", "pin_hash"].map(RecordField::from).into(),
                ),
                Record::Employee(_) => RecordWrite::select(&record, stated.clone()),
                Record::Recall(recall) => RecordWrite::Recall(recall.clone()),
                Record::Department(_) if is_item_row => RecordWrite::Implied(Box::new(record)),
                Record::Tax(tax) if is_item_row && store.tax(&tax.id).is_none() => {
                    RecordWrite::Implied(Box::new(record))
                }
                _ => record.into(),
            });
        }

        writes.retain(|write| !matches!(write, RecordWrite::Item(_, values) if values.is_empty()));

        // An item that stays in its department does not bring that department to other stores.
        let has_department = |it: &RecordWrite| {
            matches!(it, RecordWrite::Item(..)) && (it.creates() || it.states("department"))
        };
        if !writes.iter().any(has_department) {
            writes.retain(|write| match write {
                RecordWrite::Implied(record) if let Record::Department(one) = &**record => {
                    !self.seen.departments.remove(&one.id)
                }
                _ => true,
            });
        }
        Ok(writes)
    }
}

/// Returns the fields to write of a merged item.
fn item_fields(
    item: &Item,
    stated: &BTreeSet<RecordField>,
    store: &dyn Reference,
) -> BTreeSet<RecordField> {
    let old = store.item(&item.id);
    let is_new = old.is_none();
    let old = old.unwrap_or_else(|| Item::blank(item.id.clone(), item.price.currency()));

    let mut fields = Record::Item(old).changed_fields(&Record::Item(item.clone()));
    if is_new {
        fields.extend(["description".into(), Record::PRICE.into()]);
    } else {
        fields.retain(|field| DERIVED_FIELDS.contains(&&**field));
    }
    fields.extend(stated.iter().cloned());
    fields
}
