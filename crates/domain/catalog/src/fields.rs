//! The fields of a record that can be changed independently of each other.
//!
//! Items, employees and settings have several fields. Every other record is changed as a whole,
//! because its values only make sense together.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use money::{Money, Unit};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    Attributes, Category, CategoryDefaults, Department, DepartmentId, Employee, Item, ItemCode,
    ItemId, ItemPhoto, KitChoice, KitPart, PromotionRecord, Record, Role, SellingOptions, Settings,
    TaxId, Variant,
};

/// The name of a field of a [`Record`].
pub type RecordField = Cow<'static, str>;

/// The settings that are tables. Each entry is a field of its own, such as `permissions.no-sale`.
const SETTING_TABLES: [&str; 14] = [
    "accounting",
    "categories",
    "mail",
    "offline",
    "offline_cards",
    "permissions",
    "points",
    "role_limits",
    "shelf_guarantee",
    "suppliers",
    "tenders",
    "tiers",
    "tiles",
    "unreceipted_returns",
];

/// The table whose entries are divided further, as in `categories.wine.tax`. A store may set one of a category's
/// defaults, and head office another.
const CATEGORIES: &str = "categories";

/// Defines an enum that holds the value of any one field of a struct. Each line has a variant, the field's name,
/// and the members that belong to the field. A field that is only a part of a member has a getter and a setter instead.
macro_rules! values {
    ($(#[$doc:meta])* $name:ident of $record:ident {
        $($variant:ident($type:ty) $field:literal = $($($member:ident).+),+;)*
    } $(and parts {
        $($part:ident($part_type:ty) $part_field:literal = $get:ident, $set:ident;)*
    })?) => {
        $(#[$doc])*
        #[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
        pub enum $name {
            $(#[serde(rename = $field)] $variant($type),)*
            $($(#[serde(rename = $part_field)] $part($part_type),)*)?
        }

        #[allow(unused_parens, clippy::clone_on_copy, reason = "fields differ in their number and types of members")]
        impl $name {
            /// Returns `names` as they are. A constant that is built with this does not compile if it misspells a field.
            ///
            /// # Panics
            ///
            /// Panics if one of the names is not a field.
            pub const fn fields<const N: usize>(names: [&'static str; N]) -> [&'static str; N] {
                let mut index = 0;
                while index < N {
                    let name = names[index];
                    let is_field = $(name.eq_ignore_ascii_case($field))||*
                        $($(|| name.eq_ignore_ascii_case($part_field))*)?;
                    assert!(is_field, "no such field");
                    index += 1;
                }
                names
            }

            pub fn field(&self) -> &'static str {
                match self {
                    $(Self::$variant(_) => $field,)*
                    $($(Self::$part(_) => $part_field,)*)?
                }
            }

            pub(crate) fn read(of: &$record, field: &str) -> Option<Self> {
                match field {
                    $($field => Some(Self::$variant(($(of.$($member).+.clone()),+))),)*
                    $($($part_field => Some(Self::$part(of.$get())),)*)?
                    _ => None,
                }
            }

            pub(crate) fn write(self, to: &mut $record) {
                match self {
                    $(Self::$variant(value) => ($(to.$($member).+),+) = value,)*
                    $($(Self::$part(value) => to.$set(value),)*)?
                }
            }

            fn compare(one: &$record, other: &$record) -> Vec<(RecordField, bool)> {
                vec![
                    $(($field.into(), $(one.$($member).+ != other.$($member).+)||+),)*
                    $($(($part_field.into(), one.$get() != other.$get()),)*)?
                ]
            }
        }
    };
}

values! {
    /// The value of one field of an [`Item`]. A price includes its excess and the unit that it refers to.
    #[derive(Debug)]
    ItemValue of Item {
        Description(String) "description" = description;
        Department(DepartmentId) "department" = department;
        Brand(Option<String>) "brand" = brand;
        Price((Money, u8, Unit)) "price" = price, price_excess, sold_by;
        Tax(TaxId) "tax" = tax;
        AgeMin(Option<u8>) "age_min" = age_min;
        Deposit(Option<Money>) "deposit" = deposit;
        Codes(Vec<ItemCode>) "codes" = codes;
        Archived(bool) "archived" = archived;
        OpenPrice(bool) "open_price" = selling.open_price;
        AskSerial(bool) "ask_serial" = selling.ask_serial;
        NotReturnable(bool) "not_returnable" = selling.not_returnable;
        Linked(Vec<ItemId>) "linked" = selling.linked;
        Kit(Vec<KitPart>) "kit" = selling.kit;
        Choices(Vec<KitChoice>) "choose" = selling.choices;
        Tare(i64) "tare" = selling.tare_grams;
        Floor(Option<Money>) "floor" = selling.floor;
        GiftCard(bool) "gift_card" = selling.gift_card;
        Fee(bool) "fee" = selling.fee;
        IsDeposit(bool) "is_deposit" = selling.is_deposit;
        ByLot(bool) "by_lot" = selling.by_lot;
        MinStock(Option<i64>) "min_stock" = selling.min_stock_milli;
        Supplier(Option<String>) "supplier" = selling.supplier;
        SupplierCode(Option<String>) "supplier_code" = selling.supplier_code;
        CaseSize(Option<u32>) "case_size" = selling.case_size;
        Variant(Option<Box<Variant>>) "variant" = selling.variant;
        Subcategory(Option<String>) "subcategory" = selling.subcategory;
        NetQuantity(Option<crate::NetQuantity>) "net_quantity" = selling.net_quantity;
        ReplacedBy(Option<ItemId>) "replaced_by" = selling.replaced_by;
        CededCodes(Vec<ItemCode>) "ceded_codes" = selling.ceded_codes;
    } and parts {
        // A store decides what EBT may pay for, whatever attributes head office gives the item for its promotions.
        Ebt(Option<String>) "ebt_eligible" = ebt_attribute, set_ebt_attribute;
        Attributes(Attributes) "attributes" = other_attributes, set_other_attributes;
    }
}

values! {
    /// The value of one field of an [`Employee`].
    EmployeeValue of Employee {
        Name(String) "name" = name;
        Role(Role) "role" = role;
        PinHash(String) "pin_hash" = pin_hash;
        Left(bool) "left" = left;
    }
}

/// Leaves out a PIN's hash, so that it cannot end up in a log.
impl std::fmt::Debug for EmployeeValue {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Name(name) => write!(f, "Name({name:?})"),
            Self::Role(role) => write!(f, "Role({role:?})"),
            Self::PinHash(_) => f.write_str("PinHash(..)"),
            Self::Left(left) => write!(f, "Left({left})"),
        }
    }
}

impl Item {
    /// Returns the attribute that says whether EBT may pay for the item.
    pub fn ebt_attribute(&self) -> Option<String> {
        let value = self.selling.attributes.get(CategoryDefaults::EBT_ATTRIBUTE);
        value.map(str::to_owned)
    }

    /// Sets or removes [`Item::ebt_attribute`].
    pub fn set_ebt_attribute(&mut self, value: Option<String>) {
        let all = &mut self.selling.attributes;
        *all = all.with(CategoryDefaults::EBT_ATTRIBUTE, value);
    }

    /// Returns the attributes besides [`Item::ebt_attribute`].
    pub fn other_attributes(&self) -> Attributes {
        let all = &self.selling.attributes;
        all.with(CategoryDefaults::EBT_ATTRIBUTE, None)
    }

    /// Replaces [`Item::other_attributes`].
    pub fn set_other_attributes(&mut self, others: Attributes) {
        self.selling.attributes =
            others.with(CategoryDefaults::EBT_ATTRIBUTE, self.ebt_attribute());
    }

    /// Returns an item with the default of every field. It lacks the name and the price that it needs to be sold.
    pub fn blank(id: ItemId, currency: money::Currency) -> Item {
        Item {
            id,
            description: String::new(),
            department: DepartmentId::OTHER.into(),
            brand: None,
            sold_by: Unit::Each,
            price: Money::zero(currency),
            price_excess: 0,
            tax: TaxId::STANDARD.into(),
            age_min: None,
            deposit: None,
            codes: Vec::new(),
            selling: SellingOptions::default(),
            archived: false,
        }
    }
}

impl Settings {
    /// Returns the setting that a field belongs to.
    pub fn name_of_field(field: &str) -> &str {
        field.split_once('.').map_or(field, |(name, _)| name)
    }

    /// Returns the value of each field. A field that has its default may be missing.
    pub fn field_values(&self) -> BTreeMap<String, Value> {
        let Value::Object(settings) = json!(self) else {
            unreachable!("a struct is encoded as an object");
        };

        let mut fields = BTreeMap::new();
        for (name, value) in settings {
            fields.extend(Settings::split_into_fields(name, value));
        }
        fields
    }

    /// Returns the fields that the value of one setting consists of.
    pub(crate) fn split_into_fields(name: String, value: Value) -> Vec<(String, Value)> {
        let entries = |name: String, value: Value| match value {
            Value::Object(table) => table
                .into_iter()
                .map(|(key, value)| (format!("{name}.{key}"), value))
                .collect(),
            value => vec![(name, value)],
        };

        if name == CATEGORIES {
            let categories = entries(name, value).into_iter();
            categories
                .flat_map(|(name, defaults)| entries(name.to_lowercase(), defaults))
                .collect()
        } else if SETTING_TABLES.contains(&name.as_str()) {
            entries(name, value)
        } else {
            vec![(name, value)]
        }
    }

    /// Sets or removes one of a category's defaults. A value that does not fit it changes nothing.
    fn set_category_default(&mut self, category: Category, term: &str, value: Option<Value>) {
        let mut terms = json!(self.categories.get(&category).cloned().unwrap_or_default());
        terms[term] = json!(value);

        match serde_json::from_value::<CategoryDefaults>(terms) {
            Ok(defaults) if defaults == CategoryDefaults::default() => {
                self.categories.remove(&category);
            }
            Ok(defaults) => _ = self.categories.insert(category, defaults),
            Err(_) => {}
        }
    }

    /// Sets a field, or resets it to its default. A value that does not fit the field changes nothing.
    fn set_field(&mut self, field: &str, value: Option<Value>) {
        if let Some((CATEGORIES, entry)) = field.split_once('.')
            && let Some((category, term)) = entry.rsplit_once('.')
        {
            return self.set_category_default(Category(category.to_owned()), term, value);
        }

        let mut all = json!(self);
        let (parent, key) = match field.split_once('.') {
            Some((table, key)) => (&mut all[table], key),
            None => (&mut all, field),
        };
        if parent.is_null() {
            *parent = json!({});
        }
        let Some(parent) = parent.as_object_mut() else {
            return;
        };

        parent.remove(key);
        parent.extend(value.map(|value| (key.to_owned(), value)));
        if let Ok(changed) = serde_json::from_value(all) {
            *self = changed;
        }
    }
}

impl Record {
    /// The only field of a record that is changed as a whole.
    pub const WHOLE: &str = "record";
    /// The field that holds an item's price and the unit that it refers to.
    pub const PRICE: &str = "price";
    /// The field that holds an item's codes.
    pub const CODES: &str = "codes";
    /// The setting that holds the conflict rules.
    pub const CONFLICTS: &str = "conflicts";

    /// Lists the fields of two versions of a record, each with whether its values differ.
    pub fn compare_fields(&self, other: &Record) -> Vec<(RecordField, bool)> {
        match (self, other) {
            (Record::Item(one), Record::Item(other)) => ItemValue::compare(one, other),
            (Record::Employee(one), Record::Employee(other)) => EmployeeValue::compare(one, other),
            (Record::Settings(one), Record::Settings(other)) => {
                let one = one.field_values();
                let other = other.field_values();
                let names = BTreeSet::from_iter(one.keys().chain(other.keys()));
                let compare =
                    |name: &String| (name.clone().into(), one.get(name) != other.get(name));
                names.into_iter().map(compare).collect()
            }
            _ => vec![(Record::WHOLE.into(), self != other)],
        }
    }

    /// Returns the fields in which two versions of a record differ.
    pub fn changed_fields(&self, other: &Record) -> BTreeSet<RecordField> {
        let compared = self.compare_fields(other).into_iter();
        compared
            .filter_map(|(field, differs)| differs.then_some(field))
            .collect()
    }

    /// Copies one field from another version of this record.
    pub fn copy_field(&mut self, from: &Record, field: &str) {
        match (self, from) {
            (Record::Item(item), Record::Item(from)) => {
                if let Some(value) = ItemValue::read(from, field) {
                    value.write(item);
                }
            }
            (record, from) => record.set_field_value(field, &from.field_value(field)),
        }
    }

    /// Copies several fields, in order. Settings are encoded once, and again only for each field that differs.
    pub fn copy_fields<'a>(&mut self, from: &Record, fields: impl IntoIterator<Item = &'a str>) {
        let (Record::Settings(settings), Record::Settings(from)) = (&mut *self, from) else {
            for field in fields {
                self.copy_field(from, field);
            }
            return;
        };

        let wanted = from.field_values();
        let mut current = settings.field_values();
        for field in fields {
            if current.get(field) != wanted.get(field) {
                settings.set_field(field, wanted.get(field).cloned());
                current = settings.field_values();
            }
        }
    }

    /// Returns a field's value as JSON. It may be empty for a setting that has its default.
    pub fn field_value(&self, field: &str) -> String {
        match self {
            Record::Item(item) => json!(ItemValue::read(item, field)).to_string(),
            Record::Employee(employee) => json!(EmployeeValue::read(employee, field)).to_string(),
            Record::Settings(all) => all
                .field_values()
                .get(field)
                .map_or_else(String::new, Value::to_string),
            whole => json!(whole).to_string(),
        }
    }

    /// Sets a field to the result of [`Record::field_value`].
    pub fn set_field_value(&mut self, field: &str, value: &str) {
        match self {
            Record::Item(item) => {
                if let Ok(value) = serde_json::from_str::<ItemValue>(value) {
                    value.write(item);
                }
            }
            Record::Employee(employee) => {
                if let Ok(value) = serde_json::from_str::<EmployeeValue>(value) {
                    value.write(employee);
                }
            }
            Record::Settings(settings) => {
                settings.set_field(field, serde_json::from_str(value).ok())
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
            (
                Record::Item(_),
                "description" | "department" | Record::PRICE | "tax" | "archived",
            ) => {}
            (Record::Item(item), _) => {
                let blank = Item::blank(item.id.clone(), item.price.currency());
                if let Some(value) = ItemValue::read(&blank, field) {
                    value.write(item);
                }
            }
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
            Record::Recall(recall) => *recall = crate::Recall::lifted_at(&recall.key()),
            _ => {}
        }
        self
    }

    /// Drops the reason from a recall that covers nothing, so that all lifted recalls of an item are equal.
    pub fn normalized(self) -> Record {
        if matches!(&self, Record::Recall(it) if it.is_lifted()) {
            return self.withdrawn();
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A member without a field could not be changed.
    #[test]
    fn every_member_of_an_item_belongs_to_a_field() {
        let blank = Record::Item(Item::blank("1".into(), money::Currency::USD));
        let members =
            |schema: schemars::Schema| schema.as_value()["properties"].as_object().unwrap().len();
        let all =
            members(schemars::schema_for!(Item)) + members(schemars::schema_for!(SellingOptions));

        let not_fields = ["id", "selling", "price_excess", "sold_by"];
        let not_members = ["ebt_eligible"];
        assert_eq!(
            blank.compare_fields(&blank).len(),
            all - not_fields.len() + not_members.len()
        );
    }
}
