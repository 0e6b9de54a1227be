//! Identifies, splits and merges published records. Nothing here reads the database.
//!
//! A published record is a row, a settings patch or a complete record. Head office merges it with the importer
//! that stores use, so that both arrive at the same complete record.

use std::sync::Arc;

use catalog::{
    Department, DepartmentId, Employee, EmployeeId, ImportKind, Item, ItemCode, ItemId, Merger,
    Record, Reference, RowPatch, Settings, TaxCategory, TaxId, slugify,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::sql::{SqlValue, ToSqlValue};

/// The columns by which a store finds an item, in order of preference.
const ITEM_NAMES: [&str; 6] = [
    "item_id",
    "other_id",
    "gtin",
    "group",
    "option",
    "description",
];

/// The kinds of record, in the order in which a store applies them. Later ones may refer to earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum RecordSection {
    Settings,
    Taxes,
    Departments,
    Items,
    Photos,
    Stock,
    Employees,
    Recalls,
    Promotions,
    /// Customers and gift cards, which are never part of a publication.
    Accounts,
}

impl RecordSection {
    /// Returns whether stores apply these records for good, instead of keeping them in a layer.
    pub(super) fn is_permanent(self) -> bool {
        matches!(self, RecordSection::Stock | RecordSection::Recalls)
    }
}

impl ToSqlValue for RecordSection {
    fn to_sql_value(&self) -> SqlValue {
        (*self as u8).to_sql_value()
    }
}

/// A record's kind and id.
pub type RecordKey = (RecordSection, String);

/// Returns the key that a record states. The id is empty for an item row without an `item_id`.
pub(crate) fn key_of(record: &Record) -> RecordKey {
    use RecordSection::*;

    let (section, id) = match record {
        Record::Settings(_) | Record::SettingsPatch(_) => (Settings, String::new()),
        Record::Tax(tax) => (Taxes, tax.id.to_string()),
        Record::Department(department) => (Departments, department.id.to_string()),
        Record::Item(item) => (Items, item.id.to_string()),
        Record::Photo(photo) => (Photos, photo.item.to_string()),
        Record::Stock { item, .. } => (Stock, item.to_string()),
        Record::Employee(employee) => (Employees, employee.id.to_string()),
        Record::Recall(recall) => (Recalls, recall.item.to_string()),
        Record::Promotion(promotion) => (Promotions, promotion.id.clone()),
        Record::Promotions(_) => (Promotions, String::new()),
        Record::Customer(_) => (Accounts, String::new()),
        Record::Row(row) => match row.kind {
            ImportKind::Taxes => (Taxes, slugify(row.get("tax_id"))),
            ImportKind::Departments => (Departments, slugify(row.get("department_id"))),
            ImportKind::Items => (Items, row.get("item_id").to_owned()),
            ImportKind::Employees => (Employees, row.get("employee_id").to_owned()),
            ImportKind::Recalls => (Recalls, row.get("item_id").to_owned()),
            ImportKind::Customers | ImportKind::GiftCards => (Accounts, String::new()),
        },
    };
    (section, indexable(&id))
}

/// Returns a text that both engines can index. Only the ids of malformed records are changed by this.
pub(crate) fn indexable(id: &str) -> String {
    id.chars().filter(|c| *c != '\0').take(300).collect()
}

/// Returns whether a store can use a record only if it has the item or the employee already.
pub(super) fn is_partial(record: &Record) -> bool {
    let Record::Row(row) = record else {
        return false;
    };

    let has = |wanted: &str| row.columns().any(|column| column.starts_with(wanted));
    match row.kind {
        ImportKind::Items => !(has("price") && (has("description") || has("product_type"))),
        ImportKind::Employees => !has("name"),
        _ => false,
    }
}

/// Returns whether `newer` leaves nothing of `older` in effect.
pub(super) fn covers(newer: &Record, older: &Record) -> bool {
    match (newer, older) {
        // The lots of recall rows add up.
        (Record::Row(newer), Record::Row(older)) if newer.kind != ImportKind::Recalls => {
            older.columns().all(|it| newer.cells.contains_key(it))
        }
        (Record::Row(_) | Record::SettingsPatch(_), _) => newer == older,
        _ => true,
    }
}

/// Returns a row without its values, except for those that identify its record.
pub(super) fn identity(row: &RowPatch) -> RowPatch {
    let name = ITEM_NAMES.into_iter().find(|it| !row.get(it).is_empty());
    let mut identity = row.clone();
    identity.cells.retain(|column, _| match name {
        None | Some("item_id") => column.ends_with("_id"),
        Some(name) => {
            column == name || (ITEM_NAMES.contains(&&**column) && column != "description")
        }
    });
    identity
}

/// Gives a row that finds its item in another way the item's id.
pub(super) fn set_item_id(row: &mut RowPatch, id: &str) {
    // A barcode that only serves to find the item must not replace its other barcodes.
    if !row.cells.contains_key("item_id") && !row.get("gtin").contains(';') {
        row.cells.remove("gtin");
    }
    row.cells.insert("item_id".into(), id.to_owned());
}

/// Returns `new` as the value of a settings patch, in which an empty table removes what only `old` has.
fn replacing_setting(old: &Value, new: &Value) -> Value {
    match new {
        Value::Null => json!({}),
        Value::Object(table) => {
            let names = old.as_object().into_iter().flatten().chain(table);
            names
                .map(|(name, _)| (name.clone(), replacing_setting(&old[name], &new[name])))
                .collect()
        }
        value => value.clone(),
    }
}

/// The records that merging a row depends on, apart from the one that it changes.
#[derive(Clone, Default)]
pub(super) struct MergeContext {
    pub settings: Arc<Settings>,
    pub taxes: Vec<TaxCategory>,
}

impl MergeContext {
    /// Returns the complete record that `published` makes of `base`.
    pub fn apply(&self, base: Option<&Record>, published: &Record) -> Option<Record> {
        self.merge(base, published).pop()
    }

    /// Like [`Self::apply`], but the record is preceded by the departments and taxes that a row introduces.
    pub fn merge(&self, base: Option<&Record>, published: &Record) -> Vec<Record> {
        match published {
            Record::Row(row) => self.merge_row(base, RowPatch::clone(row)),
            Record::SettingsPatch(text) => {
                let old: &Settings = match base {
                    Some(Record::Settings(old)) => old,
                    _ => &self.settings,
                };
                // Like an invalid patch, an unreadable one yields no record.
                let Ok(patch) = toml::from_str(text) else {
                    return Vec::new();
                };
                let merged = catalog::merge_settings(old, patch);
                Vec::from_iter(merged.map(|(settings, _)| Record::Settings(settings)))
            }
            complete => vec![complete.clone()],
        }
    }

    fn merge_row(&self, base: Option<&Record>, mut row: RowPatch) -> Vec<Record> {
        if let Some(Record::Item(item)) = base {
            set_item_id(&mut row, &item.id.0);
        }

        // Stores skip an archived item that they lack, but it must be listed so that it can be restored.
        let is_archived =
            base.is_none() && row.cells.remove("archived").is_some_and(|it| it == "yes");

        let lookups = OneRecord {
            context: self,
            base,
        };
        let merge = |taxes| Merger::new(taxes).merge_row(row.clone(), Some(&lookups));
        let merged = merge(self.taxes.clone()).or_else(|_| {
            // The stores may have a tax that head office has not heard of.
            merge(vec![TaxCategory {
                id: TaxId(slugify(row.get("tax"))),
                name: String::new(),
                rate: money::Rate::ZERO,
                included: false,
                parts: Vec::new(),
            }])
        });

        // A row that cannot be merged yields no record, as in a store.
        let mut records = merged.unwrap_or_default();
        records.retain(|record| !matches!(record, Record::Stock { .. }));
        if let Some(Record::Item(item)) = records.last_mut() {
            item.archived |= is_archived;
        }
        records
    }

    /// Returns a row or a patch that turns `old` into exactly `new`, if there is one.
    pub fn difference(&self, old: Option<&Record>, new: &Record) -> Option<Record> {
        let patch = if let (Some(Record::Settings(old)), Record::Settings(new)) = (old, new) {
            let old = json!(old);
            let new = json!(new);
            let mut named = replacing_setting(&old, &new);
            named
                .as_object_mut()?
                .retain(|name, _| old[name] != new[name]);

            let text = toml::to_string(&named).ok()?;
            Settings::from_toml(&text).ok()?;
            Record::SettingsPatch(text)
        } else {
            Record::Row(Box::new(RowPatch::between(
                old,
                new,
                self.settings.currency,
            )?))
        };
        (self.apply(old, &patch)? == *new).then_some(patch)
    }

    /// Returns the part of a record that states the wanted fields.
    pub fn select(&self, record: &Record, is_wanted: &dyn Fn(&str) -> bool) -> Option<Record> {
        let mut settings: serde_json::Map<String, Value> = match record {
            Record::Item(_) | Record::Employee(_) => {
                let row = RowPatch::between(None, record, self.settings.currency)?;
                return self.select(&Record::Row(Box::new(row)), is_wanted);
            }
            Record::Row(row) if matches!(row.kind, ImportKind::Items | ImportKind::Employees) => {
                let mut part = identity(row);
                let cells = row.cells.clone().into_iter();
                part.cells
                    .extend(cells.filter(|(it, _)| row.field_of(it).is_some_and(is_wanted)));
                return Some(Record::Row(Box::new(part)));
            }
            Record::SettingsPatch(text) => toml::from_str(text).ok()?,
            Record::Settings(all) => json!(all).as_object()?.clone(),
            whole => return Some(whole.clone()),
        };

        settings.retain(|name, _| is_wanted(name));
        toml::to_string(&settings).ok().map(Record::SettingsPatch)
    }

    /// Returns whether `held` already gives a field the value that `published` states, however it is written.
    pub fn agree(&self, held: &Record, published: &Record, field: &str) -> bool {
        let part = |record: &Record| self.select(record, &|it| it == field);
        let (Some(old), Some(new)) = (part(held), part(published)) else {
            return false;
        };
        if old == new {
            return true;
        }

        let before = match held {
            Record::Row(row) if row.kind == ImportKind::Items => {
                self.apply(self.apply(None, &placeholder(row)).as_ref(), &old)
            }
            _ => self.apply(None, held),
        };
        before.is_some() && self.apply(before.as_ref(), &new) == before
    }
}

/// Returns a row that creates the same item as `row`, with arbitrary values.
pub(super) fn placeholder(row: &RowPatch) -> Record {
    let mut row = identity(row);
    for column in ["description", "price"] {
        row.cells
            .entry(column.into())
            .or_insert_with(|| "1".to_owned());
    }
    Record::Row(Box::new(row))
}

/// Answers the importer's lookups while it merges a row into `base`.
struct OneRecord<'a> {
    context: &'a MergeContext,
    base: Option<&'a Record>,
}

/// Implements lookups of [`Reference`] by a method `find(section, id)`.
macro_rules! lookups {
    () => {
        lookups!(item, ItemId, Items, Item, Item);
        lookups!(
            department,
            DepartmentId,
            Departments,
            Department,
            Department
        );
        lookups!(tax, TaxId, Taxes, Tax, TaxCategory);
        lookups!(employee, EmployeeId, Employees, Employee, Employee);
        lookups!(recall, ItemId, Recalls, Recall, catalog::Recall);

        fn settings(&self) -> Arc<Settings> {
            self.context.settings.clone()
        }
    };
    ($name:ident, $id:ty, $section:ident, $variant:ident, $found:ty) => {
        fn $name(&self, id: &$id) -> Option<$found> {
            match self.find(RecordSection::$section, &id.0)? {
                Record::$variant(found) => Some(found),
                _ => None,
            }
        }
    };
}
pub(super) use lookups;

impl OneRecord<'_> {
    fn find(&self, section: RecordSection, id: &str) -> Option<Record> {
        if let Some(base) = self.base
            && key_of(base) == (section, id.to_owned())
        {
            return Some(base.clone());
        }

        let tax = self.context.taxes.iter().find(|tax| tax.id.0 == id);
        tax.cloned().map(Record::Tax)
    }
}

impl Reference for OneRecord<'_> {
    lookups!();

    fn item_by_code(&self, _: &ItemCode) -> Option<Item> {
        None
    }
}
