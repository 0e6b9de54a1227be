//! The fields of a record that can be changed independently of each other.
//!
//! Items, employees and settings have several fields. Every other record is changed as a whole,
//! because its values only make sense together.

use std::borrow::Cow;
use std::collections::BTreeSet;

use serde_json::json;

use crate::{Employee, Item, Record};

/// The name of a field of a [`Record`].
pub type RecordField = Cow<'static, str>;

/// Defines the functions that compare and copy the fields of a struct. The pattern is exhaustive, so a new
/// member cannot be forgotten.
macro_rules! fields {
    ($type:ident, $compare:ident, $copy:ident: $($field:ident $(+ $with:ident)*),*) => {
        fn $compare(one: &$type, other: &$type) -> Vec<(RecordField, bool)> {
            let $type { id: _, $($field, $($with,)*)* } = one;
            vec![$((stringify!($field).into(), *$field != other.$field $(|| *$with != other.$with)*)),*]
        }

        fn $copy(to: &mut $type, from: &$type, field: &str) {
            $(if field == stringify!($field) {
                to.$field.clone_from(&from.$field);
                $(to.$with.clone_from(&from.$with);)*
            })*
        }
    };
}

fields!(Item, compare_items, copy_item_field:
    description, department, brand, price + price_excess + sold_by, tax, age_min, deposit, codes, selling, archived);
fields!(Employee, compare_employees, copy_employee_field: name, role, pin_hash, left);

impl Record {
    /// The only field of a record that is changed as a whole.
    pub const WHOLE: &str = "record";
    /// The field that holds an item's price and the unit that it refers to.
    pub const PRICE: &str = "price";
    /// The field that holds an item's codes.
    pub const CODES: &str = "codes";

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
        match (self, from) {
            (Record::Item(to), Record::Item(from)) => copy_item_field(to, from, field),
            (Record::Employee(to), Record::Employee(from)) => copy_employee_field(to, from, field),
            (Record::Settings(to), Record::Settings(from)) => {
                let mut merged = json!(to);
                if let Some(all) = merged.as_object_mut() {
                    all.remove(field);
                    all.extend(
                        json!(from)
                            .get(field)
                            .map(|value| (field.to_owned(), value.clone())),
                    );
                }
                if let Ok(merged) = serde_json::from_value(merged) {
                    *to = merged;
                }
            }
            (to, from) => to.clone_from(from),
        }
    }
}
