//! Represents every kind of published record as a set of named fields, so that scopes can be combined field
//! by field.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{ImportKind, Record, RowPatch};
use money::Currency;
use serde::{Deserialize, Serialize};

use crate::{HqError, Result};

/// The fields whose meaning depends on a row's currency.
const AMOUNTS: [&str; 4] = ["cost", "price", "deposit", "floor"];
/// The fields by which a store finds an item that has no `item_id`, in order of preference.
const ITEM_NAMES: [&str; 4] = ["other_id", "gtin", "group", "description"];
/// The fields that list an item's codes.
pub(super) const CODES: [&str; 3] = ["gtin", "plu", "codes"];
/// The only field of a record that is published as a whole.
const WHOLE: &str = Record::WHOLE;
/// A setting with this value resets a table to its defaults.
const EMPTY_TABLE: &str = "{}";

/// The kinds of record, in the order in which a store applies them. Later ones may refer to earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum RecordSection {
    Settings,
    /// A complete record, which replaces all fields.
    Whole,
    Taxes,
    Departments,
    Items,
    Employees,
    Customers,
    Recalls,
    Promotions,
}

pub(super) type PatchKey = (RecordSection, String);
pub(super) type Patches = BTreeMap<PatchKey, FieldPatch>;

/// The published fields of one record.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct FieldPatch {
    /// A row's kind and currency, and whether another system exported it.
    pub format: Option<(ImportKind, Currency, bool)>,
    pub fields: BTreeMap<String, String>,
    /// The publication number and position of a recall, or of the last change to an item's codes.
    pub order: (u64, u64),
    /// Whether the publication that contains this patch introduced the record.
    pub is_new: bool,
}

fn unusable(reason: impl ToString) -> HqError {
    HqError::BadPublication(reason.to_string())
}

impl FieldPatch {
    /// Converts a record into its key and its fields.
    pub fn from_record(record: &Record) -> Result<(PatchKey, FieldPatch)> {
        let mut patch = FieldPatch::default();
        let key = match record {
            Record::Row(row) if row.kind == ImportKind::GiftCards => {
                return Err(unusable(
                    "gift cards are imported in one store, not published",
                ));
            }
            Record::Row(row) => return Ok(FieldPatch::from_row(row)),
            Record::SettingsPatch(text) => {
                flatten("", &toml::from_str(text).map_err(unusable)?, &mut patch);
                (RecordSection::Settings, String::new())
            }
            Record::Promotions(text) => {
                patch.set(WHOLE, text);
                (RecordSection::Promotions, String::new())
            }
            whole => {
                patch.set(WHOLE, &hex::encode(wire::encode(whole).map_err(unusable)?));
                (RecordSection::Whole, whole_id(whole))
            }
        };
        Ok((key, patch))
    }

    fn from_row(row: &RowPatch) -> (PatchKey, FieldPatch) {
        let cells = row.cells.iter();
        let mut patch = FieldPatch {
            format: Some((row.kind, row.currency, row.is_foreign)),
            fields: cells.map(|(k, v)| (k.to_string(), v.clone())).collect(),
            ..FieldPatch::default()
        };
        // Give each value one name, so that a later row replaces it.
        for (field, unit) in [("price_per_kg", "kg"), ("price_per_lb", "lb")] {
            if let Some(price) = patch.fields.remove(field).filter(|text| !text.is_empty()) {
                patch.set("price", &price);
                patch.set("sold_by", unit);
            }
        }
        if patch.fields.contains_key("product_type") && !row.is_foreign {
            patch.fields.entry("description".to_owned()).or_default();
        }
        let id = |field| row.get(field).to_owned();
        let key = match row.kind {
            ImportKind::Taxes => (RecordSection::Taxes, id("tax_id").to_lowercase()),
            ImportKind::Departments => (
                RecordSection::Departments,
                id("department_id").to_lowercase(),
            ),
            ImportKind::Employees => (RecordSection::Employees, id("employee_id")),
            ImportKind::Customers => (RecordSection::Customers, id("customer_id")),
            // Recalls of an item add up, so each list of lots is a record of its own.
            ImportKind::Recalls => (
                RecordSection::Recalls,
                format!("{}\n{}", id("item_id"), id("recalled_lots")),
            ),
            // `from_record` refuses gift cards.
            ImportKind::Items | ImportKind::GiftCards => (RecordSection::Items, patch.item_key()),
        };
        (key, patch)
    }

    fn item_key(&self) -> String {
        match self.item_name_field() {
            None => self.get("item_id").to_owned(),
            Some("group") => format!("\n{} {}", self.get("group"), self.get("option")),
            Some(field) => format!("\n{}", self.get(field)),
        }
    }

    /// Returns the field that names an item, if it has no `item_id`.
    pub fn item_name_field(&self) -> Option<&'static str> {
        let is_item = matches!(self.format, Some((ImportKind::Items, ..)));
        if !is_item || !self.get("item_id").is_empty() {
            return None;
        }
        ITEM_NAMES
            .into_iter()
            .find(|field| !self.get(field).is_empty())
    }

    /// Returns whether a store needs this field to find the record.
    pub fn is_identifying(&self, field: &str) -> bool {
        let by_name = self.item_name_field();
        match field {
            "item_id"
            | "tax_id"
            | "department_id"
            | "employee_id"
            | "customer_id"
            | "recalled_lots"
            | RowPatch::VALID_FROM => true,
            "other_id" | "gtin" | "group" | "option" => by_name.is_some(),
            _ => by_name == Some(field),
        }
    }

    /// Returns a field's value, or an empty string if there is none.
    pub fn get(&self, field: &str) -> &str {
        self.fields.get(field).map_or("", String::as_str)
    }

    pub fn set(&mut self, field: &str, value: &str) {
        self.fields.insert(field.to_owned(), value.to_owned());
    }

    pub fn currency(&self) -> Option<Currency> {
        self.format.map(|(_, currency, _)| currency)
    }

    /// Returns whether `other` has the same value for one of this patch's fields.
    pub fn agrees_with(&self, other: Option<&FieldPatch>, field: &str) -> bool {
        other.is_some_and(|other| {
            self.fields.get(field) == other.fields.get(field)
                && (!AMOUNTS.contains(&field) || self.currency() == other.currency())
        })
    }

    /// Replaces the fields that `newer` names.
    pub fn overlay(&mut self, newer: &FieldPatch) {
        let names = |fields: &[&str]| fields.iter().any(|it| newer.fields.contains_key(*it));
        self.format = match (self.format, newer.format) {
            (Some((_, old, was_foreign)), Some((kind, new, is_foreign))) => {
                let currency = if names(&AMOUNTS) { new } else { old };
                Some((kind, currency, was_foreign || is_foreign))
            }
            (_, format) => format,
        };
        if names(&CODES) || newer.fields.contains_key("recalled_lots") {
            self.order = self.order.max(newer.order);
        }
        for (field, value) in &newer.fields {
            if self.format.is_none() && value == EMPTY_TABLE {
                self.fields.retain(|other, _| !is_within(other, field));
            }
            self.set(field, value);
        }
    }

    /// Returns the selected fields and those that identify the record, or `None` if nothing is selected.
    pub fn select(&self, is_selected: impl Fn(&str) -> bool) -> Option<FieldPatch> {
        let mut selected = self
            .fields
            .keys()
            .any(|it| is_selected(it))
            .then(|| self.clone())?;
        let is_kept = |field: &str| is_selected(field) || self.is_identifying(field);
        selected.fields.retain(|field, _| is_kept(field));
        Some(selected)
    }

    /// Returns whether the patch sets more than the fields that identify its record.
    pub fn has_values(&self) -> bool {
        let is_value = |field: &String| field == "recalled_lots" || !self.is_identifying(field);
        self.fields.keys().any(is_value)
    }

    pub fn into_record(self, section: RecordSection) -> Result<Record> {
        let damaged = |error: &dyn ToString| {
            HqError::Database(format!(
                "a published record is damaged: {}",
                error.to_string()
            ))
        };
        Ok(match (self.format, section) {
            (Some((kind, currency, is_foreign)), _) => Record::Row(Box::new(RowPatch {
                kind,
                row: 0,
                currency,
                is_foreign,
                cells: self
                    .fields
                    .into_iter()
                    .map(|(k, v)| (k.into(), v))
                    .collect(),
            })),
            (None, RecordSection::Settings) => {
                // TOML cannot both reset a table and set values in it.
                let is_leaf = |path: &str| !self.fields.keys().any(|it| is_within(it, path));
                let leaves = self.fields.iter().filter(|(path, _)| is_leaf(path));
                let lines = Vec::from_iter(leaves.map(|(path, value)| format!("{path} = {value}")));
                Record::SettingsPatch(lines.join("\n"))
            }
            (None, RecordSection::Promotions) => Record::Promotions(self.get(WHOLE).to_owned()),
            (None, _) => {
                let bytes = hex::decode(self.get(WHOLE)).map_err(|error| damaged(&error))?;
                wire::decode(&bytes).map_err(|error| damaged(&error))?
            }
        })
    }
}

/// Returns whether a setting is inside the table at path `table`.
fn is_within(path: &str, table: &str) -> bool {
    let rest = path.strip_prefix(table);
    rest.is_some_and(|rest| rest.starts_with('.'))
}

/// Adds one field for each setting in a table. Its name is the setting's dotted TOML key.
fn flatten(prefix: &str, table: &toml::Table, patch: &mut FieldPatch) {
    for (name, value) in table {
        let is_bare = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-');
        let path = if !name.is_empty() && name.chars().all(is_bare) {
            format!("{prefix}{name}")
        } else {
            format!("{prefix}{}", serde_json::Value::from(name.as_str()))
        };
        match value {
            toml::Value::Table(inner) if inner.is_empty() => patch.set(&path, EMPTY_TABLE),
            toml::Value::Table(inner) => flatten(&format!("{path}."), inner, patch),
            value => patch.set(&path, &value.to_string()),
        }
    }
}

fn whole_id(record: &Record) -> String {
    match record {
        Record::Item(item) => format!("item {}", item.id),
        Record::Department(one) => format!("department {}", one.id),
        Record::Tax(tax) => format!("tax {}", tax.id),
        Record::Employee(one) => format!("employee {}", one.id),
        Record::Recall(recall) => format!("recall {}", recall.item),
        Record::Photo(photo) => format!("photo {}", photo.item),
        Record::Stock { item, .. } => format!("stock {item}"),
        // Settings come first, because they set the currency.
        _ => String::new(),
    }
}

/// Adds a patch, replacing the fields that it names.
pub(super) fn overlay_one(patches: &mut Patches, key: &PatchKey, newer: &FieldPatch) {
    match patches.get_mut(key) {
        Some(patch) => patch.overlay(newer),
        None => _ = patches.insert(key.clone(), newer.clone()),
    }
}

pub(super) fn overlay_all(patches: &mut Patches, newer: &Patches) {
    for (key, patch) in newer {
        overlay_one(patches, key, patch);
    }
}

/// Returns the codes in a cell, in a form that ignores padding.
pub(super) fn codes_in(cell: &str) -> impl Iterator<Item = &str> {
    let codes = cell.split(';').map(|it| it.trim().trim_start_matches('0'));
    codes.filter(|code| !code.is_empty())
}

/// Leaves each code only with the item that was given it last. A store refuses an item whose code appears
/// earlier in the same publication.
pub(super) fn release_moved_codes(patches: &mut Patches) {
    let is_on_sale =
        |patch: &FieldPatch| !super::dated::is_announced(patch) && patch.get("archived") != "yes";
    let current = patches.values_mut().filter(|patch| is_on_sale(patch));
    let mut newest_first = Vec::from_iter(current);
    newest_first.sort_by_key(|patch| std::cmp::Reverse(patch.order));
    let mut taken = BTreeSet::new();
    for patch in newest_first {
        let mut own = Vec::new();
        for (_, cell) in (patch.fields.iter_mut()).filter(|(it, _)| CODES.contains(&it.as_str())) {
            let is_free = |code: &&str| codes_in(code).all(|code| !taken.contains(code));
            *cell = Vec::from_iter(cell.split(';').filter(is_free)).join(";");
            own.extend(codes_in(cell).map(str::to_owned));
        }
        taken.extend(own);
    }
}
