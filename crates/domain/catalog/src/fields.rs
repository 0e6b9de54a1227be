//! The fields of a record that can be changed independently of each other.
//!
//! Items, employees and settings have several fields. Every other record is changed as a whole,
//! because its values only make sense together.

use std::borrow::Cow;
use std::collections::BTreeSet;

use serde_json::json;

use crate::{
    Department, Employee, ImportKind, Item, ItemPhoto, PromotionRecord, Record, RowPatch,
    SellingOptions,
};

/// The name of a field of a [`Record`].
pub type RecordField = Cow<'static, str>;

/// Defines the functions that compare, read and write the fields of a struct. The pattern is exhaustive, so a new
/// member cannot be forgotten.
macro_rules! fields {
    ($type:ident, $compare:ident, $get:ident, $set:ident: $($field:ident $(+ $with:ident)*),*) => {
        fn $compare(one: &$type, other: &$type) -> Vec<(RecordField, bool)> {
            let $type { id: _, $($field, $($with,)*)* } = one;
            vec![$((stringify!($field).into(), *$field != other.$field $(|| *$with != other.$with)*)),*]
        }

        fn $get(of: &$type, field: &str) -> String {
            $(if field == stringify!($field) {
                return json!((&of.$field, $(&of.$with,)*)).to_string();
            })*
            String::new()
        }

        fn $set(to: &mut $type, field: &str, value: &str) {
            $(if field == stringify!($field) && let Ok(($field, $($with,)*)) = serde_json::from_str(value) {
                to.$field = $field;
                $(to.$with = $with;)*
            })*
        }
    };
}

fields!(Item, compare_items, item_field, set_item_field:
    description, department, brand, price + price_excess + sold_by, tax, age_min, deposit, codes, selling, archived);
fields!(Employee, compare_employees, employee_field, set_employee_field: name, role, pin_hash, left);

impl Record {
    /// The only field of a record that is changed as a whole.
    pub const WHOLE: &str = "record";
    /// The field that holds an item's price and the unit that it refers to.
    pub const PRICE: &str = "price";
    /// The field that holds an item's codes.
    pub const CODES: &str = "codes";
    /// The setting that holds the conflict rules.
    pub const CONFLICTS: &str = "conflicts";

    /// Returns the field that an import column or a setting with this name belongs to.
    pub fn field_of_column(column: &str) -> &str {
        match column {
            "price_per_kg" | "price_per_lb" | "local_price" => Record::PRICE,
            "gtin" | "plu" => Record::CODES,
            "pin" => "pin_hash",
            "active" => "archived",
            "tax_flag" | "taxable" => "tax",
            "first_name" | "last_name" => "name",
            same => same,
        }
    }

    /// Lists the fields of two versions of a record, each with whether its values differ.
    pub fn compare_fields(&self, other: &Record) -> Vec<(RecordField, bool)> {
        match (self, other) {
            (Record::Item(one), Record::Item(other)) => compare_items(one, other),
            (Record::Employee(one), Record::Employee(other)) => compare_employees(one, other),
            (Record::Settings(one), Record::Settings(other)) => {
                let one = json!(one);
                let other = json!(other);
                let objects = [&one, &other].into_iter().filter_map(|all| all.as_object());
                let names = BTreeSet::from_iter(objects.flat_map(|all| all.keys()));
                let compare = |name: &String| (name.clone().into(), one[name] != other[name]);
                names.into_iter().map(compare).collect()
            }
            _ => vec![(Record::WHOLE.into(), self != other)],
        }
    }

    /// Copies one field from another version of this record.
    pub fn copy_field(&mut self, from: &Record, field: &str) {
        self.set_field_value(field, &from.field_value(field));
    }

    /// Returns a field's value as JSON. It may be empty for a setting that has its default.
    pub fn field_value(&self, field: &str) -> String {
        match self {
            Record::Item(item) => item_field(item, field),
            Record::Employee(employee) => employee_field(employee, field),
            Record::Settings(all) => json!(all)
                .get(field)
                .map(ToString::to_string)
                .unwrap_or_default(),
            whole => json!(whole).to_string(),
        }
    }

    /// Sets a field to the result of [`Record::field_value`].
    pub fn set_field_value(&mut self, field: &str, value: &str) {
        match self {
            Record::Item(item) => set_item_field(item, field, value),
            Record::Employee(employee) => set_employee_field(employee, field, value),
            Record::Settings(settings) => {
                let mut merged = json!(settings);
                if let Some(all) = merged.as_object_mut() {
                    all.remove(field);
                    if let Ok(value) = serde_json::from_str(value) {
                        all.insert(field.to_owned(), value);
                    }
                }
                if let Ok(merged) = serde_json::from_value(merged) {
                    *settings = merged;
                }
            }
            whole => {
                if let Ok(new) = serde_json::from_str(value) {
                    *whole = new;
                }
            }
        }
    }

    /// Empties a field, unless it must have a value.
    pub fn clear_field(&mut self, field: &str) {
        match (self, field) {
            (Record::Item(item), "brand") => item.brand = None,
            (Record::Item(item), "age_min") => item.age_min = None,
            (Record::Item(item), "deposit") => item.deposit = None,
            (Record::Item(item), "selling") => item.selling = SellingOptions::default(),
            (Record::Item(item), Record::CODES) => item.codes.clear(),
            (whole, Record::WHOLE) => *whole = whole.clone().withdrawn(),
            _ => {}
        }
    }

    /// Returns the fields without which an item is off sale, or an employee is inactive.
    pub fn required_fields(&self) -> &'static [&'static str] {
        match self {
            Record::Item(_) => &["description", Record::PRICE],
            Record::Employee(_) => &["name", "role", "pin_hash"],
            _ => &[],
        }
    }

    /// Returns the closest thing to deleting this record. A tax category has none.
    pub fn withdrawn(mut self) -> Record {
        match &mut self {
            Record::Item(item) => item.archived = true,
            Record::Employee(employee) => employee.left = true,
            Record::Department(one) => *one = Department::removed(one.id.clone()),
            Record::Promotion(one) => *one = PromotionRecord::removed(&one.id),
            Record::Photo(photo) => *photo = ItemPhoto::removed(photo.item.clone()),
            Record::Recall(recall) => *recall = crate::Recall::lifted(recall.item.clone()),
            _ => {}
        }
        self
    }

    /// Drops the reason from a recall that covers nothing, so that all lifted recalls of an item are equal.
    pub fn normalized(self) -> Record {
        if matches!(&self, Record::Recall(it) if !it.all_lots && it.lots.is_empty()) {
            return self.withdrawn();
        }
        self
    }

    /// Returns the fields that publishing this row, patch or complete record writes.
    pub fn stated_fields(&self) -> BTreeSet<String> {
        match self {
            Record::Row(row) => {
                let fields = row.columns().filter_map(|column| row.field_of(column));
                fields.map(str::to_owned).collect()
            }
            Record::SettingsPatch(text) => {
                // An unreadable patch is never applied, so it writes no field.
                let named: toml::Table = toml::from_str(text).unwrap_or_default();
                named.into_iter().map(|(name, _)| name).collect()
            }
            whole => {
                let fields = whole.compare_fields(whole).into_iter();
                fields.map(|(field, _)| field.into_owned()).collect()
            }
        }
    }
}

impl RowPatch {
    /// Returns the field of the record that one of this row's columns writes, if any.
    pub fn field_of<'a>(&self, column: &'a str) -> Option<&'a str> {
        if !matches!(self.kind, ImportKind::Items | ImportKind::Employees) {
            return Some(Record::WHOLE);
        }
        // In a price list, a barcode may only serve to find the item.
        if column == "gtin" && self.get("item_id").is_empty() && self.get("description").is_empty()
        {
            return None;
        }

        match Record::field_of_column(column) {
            field @ ("description" | "department" | "brand" | "price" | "tax" | "age_min"
            | "deposit" | "codes" | "archived" | "name" | "role" | "pin_hash" | "left") => {
                Some(field)
            }
            "product_type" if !self.is_foreign => Some("description"),
            variant if variant.starts_with("variant_") => Some("selling"),
            "sold_by" | "weighed" => Some(Record::PRICE),
            "open_price" | "ask_serial" | "not_returnable" | "linked" | "kit" | "choose"
            | "tare" | "min_stock" | "floor" | "gift_card" | "attributes" | "fee"
            | "is_deposit" | "by_lot" => Some("selling"),
            _ => None,
        }
    }
}
