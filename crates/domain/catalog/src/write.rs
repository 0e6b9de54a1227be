//! The one form of a change to reference data.
//!
//! Forms and files are parsed into [`RecordWrite`]s where they enter. Nothing else is decided, journaled or
//! published, so no reader has to parse them again.

use std::collections::{BTreeMap, BTreeSet};

use money::Currency;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::identity::RecordId;
use crate::{
    Employee, EmployeeId, EmployeeValue, Item, ItemId, ItemValue, Recall, Record, RecordField,
    Reference, Role, Settings,
};

/// The kinds of record, in the order in which they are applied. Later ones may refer to earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum RecordSection {
    Settings,
    Taxes,
    Departments,
    Items,
    Photos,
    Labels,
    Stock,
    Employees,
    Recalls,
    Promotions,
    /// Customers are never part of a journal or a publication.
    Customers,
}

/// A record's kind and id.
pub type RecordKey = (RecordSection, String);

/// New values for fields of one record. Its other fields stay as they are.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RecordWrite {
    /// With a name and a price, this also creates the item, whose other fields start as in [`Item::blank`].
    Item(ItemId, Vec<ItemValue>),
    /// With a name, a role and a PIN, this also creates the employee.
    Employee(EmployeeId, Vec<EmployeeValue>),
    /// Writes the named fields. The settings' currency is that of their amounts, even if it is not written.
    Settings(Box<Settings>, BTreeSet<RecordField>),
    /// Creates or replaces a record.
    Whole(Box<Record>),
    /// Creates a record that something else needs, such as the department of an item, unless it exists.
    Implied(Box<Record>),
    /// Adds lots to an item's recall, or lifts it if there are none.
    Recall(Recall),
}

impl Record {
    pub fn key(&self) -> RecordKey {
        let (section, id) = match self {
            Record::Settings(_) => (RecordSection::Settings, ""),
            Record::Tax(tax) => (RecordSection::Taxes, &*tax.id.0),
            Record::Department(one) => (RecordSection::Departments, &*one.id.0),
            Record::Item(item) => (RecordSection::Items, &*item.id.0),
            Record::Photo(photo) => (RecordSection::Photos, &*photo.item.0),
            Record::Label(label) => (RecordSection::Labels, &*label.item.0),
            Record::Stock { item, .. } => (RecordSection::Stock, &*item.0),
            Record::Employee(one) => (RecordSection::Employees, &*one.id.0),
            Record::Recall(recall) => return (RecordSection::Recalls, recall.key()),
            Record::Promotion(one) => (RecordSection::Promotions, &*one.id),
            Record::Customer(one) => (RecordSection::Customers, &*one.id.0),
        };
        (section, id.to_owned())
    }
}

impl From<Record> for RecordWrite {
    fn from(record: Record) -> RecordWrite {
        RecordWrite::Whole(Box::new(record))
    }
}

impl RecordWrite {
    /// Repeats each recall under every key that its goods have in a store, so that it is also lifted under all of them.
    /// The recalls come last: first those that are lifted, then one write with all new lots for each key.
    pub fn expand_recalls(mut writes: Vec<RecordWrite>, store: &dyn Reference) -> Vec<RecordWrite> {
        let mut lifted = BTreeSet::new();
        let mut recalls = BTreeMap::<String, Recall>::new();
        for write in writes.extract_if(.., |it| matches!(it, RecordWrite::Recall(_))) {
            let RecordWrite::Recall(recall) = write else {
                continue;
            };

            for copy in store.expand_recall(&recall) {
                let key = copy.key();
                let earlier = recalls.remove(&key);

                if copy.is_lifted() {
                    lifted.insert(key);
                } else {
                    let all = earlier.map(|it| it.extended(&copy));
                    recalls.insert(key, all.unwrap_or(copy));
                }
            }
        }

        let lifted = lifted.iter().map(|key| Recall::lifted_at(key));
        writes.extend(lifted.chain(recalls.into_values()).map(RecordWrite::Recall));
        writes
    }

    /// Returns the write that gives some fields the values that they have in `record`.
    pub fn select(record: &Record, fields: BTreeSet<RecordField>) -> RecordWrite {
        match record {
            Record::Item(item) => {
                let values = fields
                    .iter()
                    .filter_map(|field| ItemValue::read(item, field));
                RecordWrite::Item(item.id.clone(), values.collect())
            }
            Record::Employee(one) => {
                let values = fields
                    .iter()
                    .filter_map(|field| EmployeeValue::read(one, field));
                RecordWrite::Employee(one.id.clone(), values.collect())
            }
            Record::Settings(all) => {
                // The other settings may be one store's, and must not travel with the write.
                let mut values = Record::Settings(Settings {
                    currency: all.currency,
                    ..Settings::default()
                });
                values.copy_fields(record, fields.iter().map(|it| &**it));
                let Record::Settings(values) = values else {
                    unreachable!("copying a field keeps the kind of record");
                };
                RecordWrite::Settings(Box::new(values), fields)
            }
            whole => whole.clone().into(),
        }
    }

    pub fn key(&self) -> RecordKey {
        match self {
            RecordWrite::Item(id, _) => (RecordSection::Items, id.0.clone()),
            RecordWrite::Employee(id, _) => (RecordSection::Employees, id.0.clone()),
            RecordWrite::Settings(..) => (RecordSection::Settings, String::new()),
            RecordWrite::Whole(record) | RecordWrite::Implied(record) => record.key(),
            RecordWrite::Recall(recall) => (RecordSection::Recalls, recall.key()),
        }
    }

    /// Returns the record, if this writes all of it.
    pub fn as_whole(&self) -> Option<&Record> {
        match self {
            RecordWrite::Whole(record) => Some(record),
            _ => None,
        }
    }

    /// Returns the fields that this writes in a record that exists.
    pub fn fields(&self) -> BTreeSet<RecordField> {
        match self {
            RecordWrite::Item(_, values) => values.iter().map(|it| it.field().into()).collect(),
            RecordWrite::Employee(_, values) => values.iter().map(|it| it.field().into()).collect(),
            RecordWrite::Settings(_, fields) => fields.clone(),
            RecordWrite::Whole(record) => record
                .compare_fields(record)
                .into_iter()
                .map(|it| it.0)
                .collect(),
            RecordWrite::Implied(_) => BTreeSet::new(),
            RecordWrite::Recall(_) => [Record::WHOLE.into()].into(),
        }
    }

    /// Returns whether a field is one of [`Self::fields`].
    pub fn states(&self, field: &str) -> bool {
        match self {
            RecordWrite::Item(_, values) => values.iter().any(|it| it.field() == field),
            RecordWrite::Settings(_, fields) => fields.contains(field),
            RecordWrite::Whole(record) if matches!(**record, Record::Item(_)) => true,
            other => other.fields().contains(field),
        }
    }

    /// Returns whether this can be applied where the record does not exist yet.
    pub fn creates(&self) -> bool {
        let required: &[&str] = match self {
            RecordWrite::Item(..) => &["description", Record::PRICE],
            RecordWrite::Employee(..) => &["name", "role", "pin_hash"],
            _ => &[],
        };
        required.iter().all(|field| self.states(field))
    }

    /// Takes a merge back if this write creates one of head office's items, of which a store has had only a shipment.
    /// The store's item is then merged into head office's instead, and follows its changes.
    pub fn separate_copy(&self, item: &mut Item) {
        let is_merged_copy = !item.id.is_from_a_store() && item.replacement().is_some();

        if is_merged_copy
            && matches!(self, RecordWrite::Item(..))
            && self.creates()
            && !self.states("archived")
        {
            item.archived = false;
            item.selling.replaced_by = None;
        }
    }

    /// Returns the record that this makes of `before`, or `None` if there is none and this cannot create it.
    pub fn apply(&self, before: Option<&Record>) -> Option<Record> {
        if before.is_none() && !self.creates() {
            return None;
        }

        Some(match (self, before) {
            (RecordWrite::Item(id, values), _) => {
                let mut item = match before {
                    Some(Record::Item(item)) => item.clone(),
                    // One of the values replaces this price, and its currency.
                    _ => Item::blank(id.clone(), Currency::USD),
                };
                self.separate_copy(&mut item);

                for value in values {
                    value.clone().write(&mut item);
                }
                Record::Item(item)
            }
            (RecordWrite::Employee(id, values), _) => {
                let mut employee = match before {
                    Some(Record::Employee(one)) => one.clone(),
                    _ => Employee {
                        id: id.clone(),
                        name: String::new(),
                        role: Role::Cashier,
                        pin_hash: String::new(),
                        left: false,
                    },
                };
                for value in values {
                    value.clone().write(&mut employee);
                }
                Record::Employee(employee)
            }
            (RecordWrite::Settings(values, fields), _) => {
                let values = Record::Settings(Settings::clone(values));
                let mut settings = before.unwrap_or(&values).clone();
                settings.copy_fields(&values, fields.iter().map(|it| &**it));
                settings
            }
            (RecordWrite::Implied(_), Some(existing)) => existing.clone(),
            (RecordWrite::Whole(record) | RecordWrite::Implied(record), _) => Record::clone(record),
            (RecordWrite::Recall(new), Some(Record::Recall(old))) => {
                Record::Recall(old.extended(new))
            }
            (RecordWrite::Recall(new), _) => Record::Recall(new.clone()),
        })
    }

    /// Gives `record` this write's values of some fields, each of which it [states](Self::states).
    pub fn copy_fields_to(&self, record: &mut Record, fields: &[RecordField]) {
        if let RecordWrite::Settings(values, _) = self {
            let values = Record::Settings(Settings::clone(values));
            record.copy_fields(&values, fields.iter().map(|it| &**it));
            return;
        }

        for field in fields {
            let changed = self.restricted(&|it| it == field).apply(Some(record));
            *record = changed.expect("a write applies to any record that exists");
        }
    }

    /// Returns the part of this write that concerns some fields.
    #[must_use]
    pub fn restricted(&self, is_wanted: &dyn Fn(&str) -> bool) -> RecordWrite {
        let mut fields = self.fields();
        fields.retain(|field| is_wanted(field));

        let mut part = self.clone();
        match &mut part {
            RecordWrite::Item(_, values) => values.retain(|it| is_wanted(it.field())),
            RecordWrite::Employee(_, values) => values.retain(|it| is_wanted(it.field())),
            RecordWrite::Settings(_, own) => *own = fields,
            RecordWrite::Whole(record) => return RecordWrite::select(record, fields),
            RecordWrite::Implied(_) | RecordWrite::Recall(_) => {}
        }
        part
    }

    /// Returns the value that this gives a field, in the form of [`Record::field_value`].
    pub fn field_value(&self, field: &str) -> Option<String> {
        if !self.states(field) {
            return None;
        }

        Some(match self {
            RecordWrite::Item(_, values) => {
                json!(values.iter().rfind(|it| it.field() == field)).to_string()
            }
            RecordWrite::Employee(_, values) => {
                json!(values.iter().rfind(|it| it.field() == field)).to_string()
            }
            RecordWrite::Settings(values, _) => {
                Record::Settings(Settings::clone(values)).field_value(field)
            }
            RecordWrite::Whole(record) | RecordWrite::Implied(record) => record.field_value(field),
            RecordWrite::Recall(recall) => Record::Recall(recall.clone()).field_value(field),
        })
    }

    /// Returns whether this ends a recall.
    pub fn lifts_recall(&self) -> bool {
        matches!(self, RecordWrite::Recall(recall) if recall.is_lifted())
    }

    /// Returns whether both writes give a field the same value.
    pub fn agrees(&self, other: &RecordWrite, field: &str) -> bool {
        self.states(field) && self.field_value(field) == other.field_value(field)
    }

    /// Returns the currency of the item's price that this writes, if it has one.
    pub fn currency_of_price(&self) -> Option<Currency> {
        match self {
            RecordWrite::Item(_, values) => values.iter().find_map(|value| match value {
                ItemValue::Price((price, ..)) => Some(price.currency()),
                _ => None,
            }),
            RecordWrite::Whole(record) | RecordWrite::Implied(record) => match &**record {
                Record::Item(item) => Some(item.price.currency()),
                _ => None,
            },
            _ => None,
        }
    }

    /// Returns the currency of the settings that this writes, if any of them is an amount. Settings hold amounts
    /// as minor units, in members whose names end in `_minor`.
    pub fn currency_of_settings(&self) -> Option<Currency> {
        let RecordWrite::Settings(values, fields) = self else {
            return None;
        };

        let mut written = values.field_values();
        written.retain(|field, _| fields.contains(field.as_str()));
        json!(written)
            .to_string()
            .contains("_minor\":")
            .then_some(values.currency)
    }
}

impl Recall {
    /// Returns this recall with the lots of a later one. A later one without lots lifts it.
    pub fn extended(&self, later: &Recall) -> Recall {
        let mut all = later.clone();
        if !later.is_lifted() {
            all.all_lots |= self.all_lots;
            all.lots.clone_from(&self.lots);
            all.lots.extend(
                later
                    .lots
                    .iter()
                    .filter(|it| !self.lots.contains(it))
                    .cloned(),
            );
        }

        if all.lots.len() > Recall::LOTS_MAX {
            all.all_lots = true;
            all.lots.clear();
        }
        all
    }
}
