//! The fields of the promotion form, and their conversion from and to a promotion's text.
//!
//! A field is named after the path of its key, such as `n_for.units` or `steps.0.percent_off`. A promotion opens
//! in the form only if each of its keys has a field, so saving the form never loses anything.

use std::collections::BTreeMap;

use itertools::{Itertools, chain};
use money::Rate;
use toml::{Table, Value};

use crate::{Cx, SiteRecords};
use Input::{Amount, Count, Date, Flag, Items, Options, Percent, Text, Time, Words};

pub(super) const NAME_CHARS_MAX: usize = 80;
const COUNT_MAX: i64 = 1_000_000_000;
/// The range of the number of rows for steps, or for the parts of a bundle. A row's index has one digit.
const ROWS_MIN: usize = 3;
const ROWS_MAX: usize = 10;

pub(super) const WEEKDAYS: &[&str] = &["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
/// The keys that an [`Items`] field fills.
pub(super) const LISTS: [&str; 4] = ["departments", "brands", "products", "items"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Input {
    Amount,
    Percent,
    Count,
    Date,
    Time,
    Text,
    /// Names that are separated by commas.
    Words,
    Flag,
    Options(&'static [&'static str]),
    /// Departments, brands, products and items. The field's name is the prefix of their keys.
    Items,
}

/// A field's name, its input, and the id of its label. A `#` in the name stands for the index of a row.
type FieldSpec = (&'static str, Input, &'static str);

/// Unlike a file, the form counts what was paid toward bonus points, unless this box is checked.
const BEFORE_DISCOUNTS: &str = "before_discounts";
const BONUS_SPEND: &str = "bonus.needs.0.spend_over";
const BONUS_BASIS: &str = "bonus.needs.0.of";

const ITEMS: FieldSpec = ("", Items, "nav-items");
const OPTIONAL_ITEMS: FieldSpec = ("", Items, "promotions-only-items");
const EVERYTHING: FieldSpec = ("everything", Flag, "promotions-everything");

/// Each reward's key, the id of its name, and its fields.
#[rustfmt::skip]
pub(super) const REWARDS: &[(&str, &str, &[FieldSpec])] = &[
    ("percent_off", "promotions-percent", &[("percent_off", Percent, "promotions-percent"), ITEMS, EVERYTHING]),
    ("amount_off", "promotions-amount", &[("amount_off", Amount, "promotions-amount"), ITEMS, EVERYTHING]),
    ("price", "promotions-price", &[("price", Amount, "promotions-price"), ITEMS]),
    ("n_for", "promotions-multi", &[
        ("n_for.units", Count, "promotions-units"),
        ("n_for.price", Amount, "promotions-total-price"),
        ITEMS,
    ]),
    ("cheapest", "promotions-free", &[
        ("cheapest.of", Count, "promotions-out-of"),
        ("cheapest.units", Count, "promotions-get"),
        ("cheapest.percent_off", Percent, "promotions-not-free"),
        ITEMS,
        EVERYTHING,
    ]),
    ("steps", "promotions-steps", &[
        ("steps.#.units", Count, "promotions-at-least"),
        ("steps.#.percent_off", Percent, "promotions-percent"),
        ("steps.#.price", Amount, "promotions-or-price"),
        ITEMS,
    ]),
    ("different", "promotions-different", &[
        ("different.#.titles", Count, "promotions-at-least"),
        ("different.#.percent_off", Percent, "promotions-percent"),
        ITEMS,
    ]),
    ("set", "promotions-bundle", &[
        ("set.parts.#.", Items, "nav-items"),
        ("set.parts.#.units", Count, "promotions-units"),
        ("set.parts.#.percent_off", Percent, "promotions-percent"),
        ("set.price", Amount, "promotions-bundle-price"),
    ]),
    ("total_amount_off", "promotions-total-amount", &[("total_amount_off", Amount, "promotions-amount"), OPTIONAL_ITEMS]),
    ("total_percent_off", "promotions-total-percent", &[("total_percent_off", Percent, "promotions-percent"), OPTIONAL_ITEMS]),
    ("total_steps", "promotions-spend", &[
        ("total_steps.#.spend", Amount, "promotions-minimum"),
        ("total_steps.#.percent_off", Percent, "promotions-percent"),
        ("total_steps.#.amount_off", Amount, "promotions-amount"),
        OPTIONAL_ITEMS,
    ]),
    ("prices", "promotions-price-list", &[ITEMS]),
    ("points_per", "promotions-earn", &[
        ("points_per.points", Count, "promotions-points"),
        ("points_per.spend", Amount, "promotions-per-spend"),
        OPTIONAL_ITEMS,
    ]),
    ("points", "promotions-bonus", &[("points", Count, "promotions-points")]),
];

/// The optional conditions, by the id of their heading.
#[rustfmt::skip]
pub(super) const CONDITIONS: &[(&str, &[FieldSpec])] = &[
    ("promotions-purchase", &[
        ("needs.0.spend", Amount, "promotions-minimum"),
        ("coupon", Text, "promotions-code"),
        ("needs.1.", Items, "promotions-must-buy"),
        ("needs.1.units", Count, "promotions-at-least"),
    ]),
    ("nav-customers", &[
        ("tiers", Options(&["basic", "silver", "gold"]), "customers-tier"),
        ("who.groups", Words, "promotions-groups"),
        ("who.contracts", Words, "promotions-contract-name"),
        ("who.birthday_days", Count, "promotions-birthday"),
        ("who.employees", Flag, "promotions-employees"),
        ("who.first_purchase", Flag, "promotions-first-purchase"),
    ]),
    ("promotions-when", &[
        ("from", Date, "promotions-from"),
        ("until", Date, "promotions-until"),
        ("weekdays", Options(WEEKDAYS), "promotions-weekdays"),
        ("times.from", Time, "promotions-time-from"),
        ("times.until", Time, "promotions-time-until"),
    ]),
    ("promotions-limits", &[
        ("limit.basket", Count, "promotions-limit-basket"),
        ("limit.customer", Count, "promotions-limit-customer"),
        ("limit.day", Count, "promotions-limit-day"),
        ("limit.store", Count, "promotions-limit-store"),
        ("cap", Amount, "promotions-cap"),
        ("except.", Items, "promotions-except"),
        ("fees", Flag, "promotions-fees"),
    ]),
    ("promotions-bonus", &[
        ("bonus.points", Count, "promotions-points"),
        (BONUS_SPEND, Amount, "promotions-spend-over"),
        (BEFORE_DISCOUNTS, Flag, "promotions-before-discounts"),
    ]),
];

/// The fields that must be filled in as soon as another one in the same table is.
const REQUIRED_IN_TABLE: [&str; 8] = [
    "n_for.",
    "points_per.",
    "times.",
    "cheapest.of",
    "bonus.points",
    "needs.1.units",
    ".titles",
    ".spend",
];

pub(super) struct Field {
    pub name: String,
    pub input: Input,
    /// The id of the label. It is empty for an item's attribute, which is labeled with its own name.
    pub label: &'static str,
}

impl Field {
    /// Returns the field for an item of a price list.
    pub fn price_of(item: &str) -> Field {
        Field {
            name: format!("prices.{item}"),
            input: Amount,
            label: "promotions-price",
        }
    }

    fn can_show(&self, key: &str, values: &[String]) -> bool {
        let is_shown = |value: &String| match self.input {
            Count => value.parse::<u32>().is_ok(),
            Time => value.len() == "18:00".len() && value != "24:00",
            Words => !value.contains(','),
            Options(all) => all.contains(&value.as_str()),
            Amount | Percent | Date | Text | Flag | Items => true,
        };
        self.keys().iter().any(|it| it == key) && values.iter().all(is_shown)
    }

    fn keys(&self) -> Vec<String> {
        if self.input == Items {
            LISTS.map(|list| format!("{}{list}", self.name)).to_vec()
        } else {
            vec![self.name.clone()]
        }
    }
}

/// The content of the form.
pub(super) struct Draft {
    /// An index into [`REWARDS`].
    reward: usize,
    /// The values by key. Empty ones are omitted.
    values: BTreeMap<String, Vec<String>>,
}

impl Draft {
    /// Returns what was typed, which is nothing unless the form was posted.
    pub fn posted(cx: &Cx, records: &SiteRecords) -> Draft {
        let mut values: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (name, value) in cx.fields.iter().filter(|it| !it.1.trim().is_empty()) {
            values
                .entry(name.clone())
                .or_default()
                .push(value.trim().to_owned());
        }

        // A price list has a price for each variant, so there a product stands for its current variants.
        if cx.param("kind") == "prices"
            && let Some(products) = values.remove("products")
        {
            let variants = records.items.values().filter(|it| {
                !it.archived && it.product().is_some_and(|id| products.contains(&id.0))
            });
            let items = values.entry("items".to_owned()).or_default();
            items.extend(variants.map(|it| it.id.0.clone()));
            items.sort();
            items.dedup();
        }

        // A search selects nothing by itself.
        values.retain(|name, _| !name.ends_with(".find"));

        let reward = REWARDS.iter().position(|it| it.0 == cx.param("kind"));
        Draft {
            reward: reward.unwrap_or(0),
            values,
        }
    }

    /// Returns the form for a promotion's keys, or `None` if it cannot show all of them.
    pub fn open(mut keys: Table) -> Option<Draft> {
        keys.remove("id");
        if let Some(gives) = keys.remove("gives") {
            let [Value::Table(reward), bonus] = &gives.as_array()?[..] else {
                return None;
            };
            if reward.contains_key("needs") {
                return None;
            }
            keys.extend(reward.clone());
            keys.insert("bonus".to_owned(), bonus.clone());
        }

        if let Some(times) = keys.remove("times") {
            let [Value::String(hours)] = &times.as_array()?[..] else {
                return None;
            };
            let (from, until) = hours.split_once('-')?;
            insert(&mut keys, "times.from", from.into());
            insert(&mut keys, "times.until", until.into());
        }

        // The form has a minimum spend first, and required items second.
        if let Some(Value::Array(needs)) = keys.get_mut("needs") {
            needs.sort_by_key(|it| it.get("spend").is_none());
            if needs.first()?.get("spend").is_none() {
                needs.insert(0, Table::new().into());
            }
        }

        let mut draft = Draft {
            reward: REWARDS.iter().position(|it| keys.contains_key(it.0))?,
            values: BTreeMap::new(),
        };
        if let Some(Value::Table(prices)) = keys.get("prices") {
            draft
                .values
                .insert("items".to_owned(), prices.keys().cloned().collect());
        }
        for (key, value) in &keys {
            draft.flatten(key, value);
        }

        let basis = draft.values.remove(BONUS_BASIS).unwrap_or_default();
        if draft.has_prefix(BONUS_SPEND) && basis != ["running"] {
            draft.flatten(BEFORE_DISCOUNTS, &Value::Boolean(true));
        }

        let fields = draft.fields();
        let is_complete = draft
            .values
            .iter()
            .all(|(key, values)| fields.iter().any(|it| it.can_show(key, values)));
        is_complete.then_some(draft)
    }

    fn flatten(&mut self, path: &str, value: &Value) {
        let text = match value {
            Value::Table(table) => {
                for (key, value) in table {
                    self.flatten(&format!("{path}.{key}"), value);
                }
                return;
            }
            Value::Array(list) => {
                for (index, value) in list.iter().enumerate() {
                    let row = format!("{path}.{index}");
                    self.flatten(if value.is_table() { &row } else { path }, value);
                }
                return;
            }
            Value::Boolean(false) => return,
            Value::String(text) => text.clone(),
            Value::Datetime(day) => day.to_string(),
            other => other.to_string(),
        };
        self.values.entry(path.to_owned()).or_default().push(text);
    }

    pub fn kind(&self) -> &'static str {
        REWARDS[self.reward].0
    }

    pub fn values(&self, key: &str) -> &[String] {
        self.values.get(key).map_or(&[], Vec::as_slice)
    }

    pub fn is_filled(&self, field: &Field) -> bool {
        field.keys().iter().any(|key| self.values.contains_key(key))
    }

    fn has_prefix(&self, prefix: &str) -> bool {
        self.values.keys().any(|key| key.starts_with(prefix))
    }

    /// Lays out fields in rows: one for each step or part, including an empty one, and one for all others.
    pub fn rows(&self, specs: &[FieldSpec]) -> Vec<Vec<Field>> {
        let row = |index: Option<usize>| {
            let specs = specs
                .iter()
                .filter(|it| it.0.contains('#') == index.is_some());
            Vec::from_iter(specs.map(|&(name, input, label)| Field {
                name: name.replace('#', &index.unwrap_or(0).to_string()),
                input,
                label,
            }))
        };

        let mut rows = Vec::from_iter((0..ROWS_MAX).map(Some).map(row));
        let last = rows
            .iter()
            .rposition(|row| row.iter().any(|it| self.is_filled(it)));
        rows.truncate(ROWS_MIN.max(last.unwrap_or(0) + 2));
        rows.push(row(None));
        rows.retain(|row| !row.is_empty());
        rows
    }

    pub fn reward_rows(&self) -> Vec<Vec<Field>> {
        let mut rows = self.rows(REWARDS[self.reward].2);
        for name in self
            .values
            .keys()
            .filter(|it| it.starts_with("attributes."))
        {
            rows.push(vec![Field {
                name: name.clone(),
                input: Words,
                label: "",
            }]);
        }
        rows
    }

    fn fields(&self) -> Vec<Field> {
        let mut rows = self.reward_rows();
        rows.extend(CONDITIONS.iter().flat_map(|it| self.rows(it.1)));
        rows.extend(self.rows(&[("name", Text, "promotions-name")]));

        let mut fields = itertools::concat(rows);
        if self.kind() == "prices" {
            fields.extend(self.values("items").iter().map(|id| Field::price_of(id)));
        }
        fields
    }

    /// Converts a posted form to a promotion's keys, and records its errors.
    pub fn read(&self, cx: &Cx) -> Table {
        for (index, field) in self.fields().iter().enumerate() {
            let name = &field.name;
            let table = &name[..name.rfind('.').map_or(0, |at| at + 1)];
            if self.is_filled(field) {
                continue;
            }

            if field.input == Items {
                let is_needed = if name.is_empty() {
                    !self.has_prefix("everything") && !self.has_prefix("attributes.")
                } else {
                    index == 0 || self.has_prefix(&format!("{name}units"))
                };
                if is_needed && field.label == ITEMS.2 {
                    cx.reject(&format!("{name}find"), "promotions-no-items");
                }
            } else if index == 0
                || name.starts_with("prices.")
                || (REQUIRED_IN_TABLE.iter().any(|it| name.contains(it)) && self.has_prefix(table))
            {
                cx.reject(name, "form-required");
            }
        }

        let keys = self.to_keys(&|name, input| {
            Some(match input {
                Amount => cx.read_money(name)?.to_string().into(),
                Percent => read_percent(cx, name)?.to_string().replace('%', "").into(),
                Count => cx.read_integer(name, 0, COUNT_MAX)?.into(),
                Date => cx.read_day(name)?.to_string().into(),
                _ => cx.read_text(name, NAME_CHARS_MAX)?.into(),
            })
        });

        let [from, until] = ["from", "until"].map(|key| keys.get(key).and_then(Value::as_str));
        if until.is_some() && until < from {
            cx.reject("until", "promotions-bad-until");
        }
        keys
    }

    /// The inverse of [`Draft::open`]. `parse` reads a field that has a single value.
    fn to_keys(&self, parse: &dyn Fn(&str, Input) -> Option<Value>) -> Table {
        let mut keys = Table::new();
        for field in self.fields() {
            for key in field.keys() {
                let Some(values) = self.values.get(&key) else {
                    continue;
                };
                let value = match field.input {
                    Flag => Some(true.into()),
                    Items if field.name.is_empty() && self.kind() == "prices" => None,
                    Items | Options(_) => Some(values.clone().into()),
                    Words => {
                        let words = values.iter().flat_map(|it| it.split(',')).map(str::trim);
                        Some(Vec::from_iter(words.filter(|it| !it.is_empty())).into())
                    }
                    input => parse(&key, input),
                };
                if let Some(value) = value {
                    insert(&mut keys, &key, value);
                }
            }
        }

        if keys.remove(BEFORE_DISCOUNTS).is_none() && self.has_prefix(BONUS_SPEND) {
            insert(&mut keys, BONUS_BASIS, "running".into());
        }
        rows_to_arrays(&mut keys);

        if let Some(times) = keys.get_mut("times") {
            let hours = ["times.from", "times.until"].map(|key| self.values(key).concat());
            *times = vec![hours.join("-")].into();
        }
        if let Some(bonus) = keys.remove("bonus") {
            let own = chain(
                [self.kind(), "everything", "attributes", "except", "fees"],
                LISTS,
            );
            let reward =
                Table::from_iter(own.filter_map(|key| Some((key.to_owned(), keys.remove(key)?))));
            keys.insert("gives".to_owned(), vec![Value::Table(reward), bonus].into());
        }
        keys
    }
}

fn insert(table: &mut Table, path: &str, value: Value) {
    let Some((key, rest)) = path.split_once('.') else {
        table.insert(path.to_owned(), value);
        return;
    };

    if let Value::Table(inner) = table.entry(key).or_insert(Table::new().into()) {
        // The keys of these tables are the store's own names, which may contain dots.
        if matches!(key, "prices" | "attributes") {
            inner.insert(rest.to_owned(), value);
        } else {
            insert(inner, rest, value);
        }
    }
}

/// Turns the tables of numbered rows into arrays, without gaps for empty rows.
fn rows_to_arrays(table: &mut Table) {
    for (_, value) in table.iter_mut() {
        if let Value::Table(inner) = value {
            rows_to_arrays(inner);
            if inner
                .iter()
                .all(|(key, row)| key.len() == 1 && row.is_table())
            {
                *value = Value::Array(inner.values().cloned().collect());
            }
        }
    }
}

/// Writes a promotion with one line for each key. It keeps the comments at the top of its `old` text.
pub(super) fn to_text(keys: &Table, old: &str) -> String {
    let keys = keys
        .iter()
        .sorted_by_key(|&(key, value)| (key != "id", key != "name", value.is_array()));

    let comments = old
        .split_inclusive('\n')
        .take_while(|it| it.starts_with('#'));
    let mut text = String::from_iter(comments) + "[[promotion]]";
    text.extend(keys.map(|(key, value)| match value {
        Value::Datetime(day) => format!("\n{key} = {day}"),
        _ => format!("\n{key} = {value}"),
    }));
    text
}

/// Reads a percentage, with or without its sign.
pub(crate) fn read_percent(cx: &Cx, name: &str) -> Option<Rate> {
    cx.read(name, "promotions-bad-percent", |text| {
        Rate::parse_percent(&text.trim_end_matches('%').trim().replace(',', ".")).ok()
    })
}

#[cfg(test)]
mod tests {
    use catalog::PromotionRecord;

    use super::*;

    const SAMPLE: &str = include_str!("../../../../../tools/harness/sample/promotions.toml");

    fn record(terms: &str) -> PromotionRecord {
        PromotionRecord::new(
            "p",
            &format!("[[promotion]]\nid = 'p'\nname = 'A \"\\'\n{terms}"),
        )
    }

    /// Parses a promotion from a single line, so that line numbers do not affect comparisons.
    fn meaning(keys: Table) -> promotions::PromotionFile {
        let file = format!("schema = 1\npromotion = [{}]", Value::Table(keys));
        promotions::PromotionFile::parse(&file).expect(&file)
    }

    #[test]
    fn saving_the_form_keeps_the_meaning_of_a_promotion() {
        let mut records = PromotionRecord::split(SAMPLE).unwrap();
        assert_eq!(records.len(), 28);
        records.extend([
            "percent_off = 10\nproducts = ['hoodie']\nitems = ['1']\nexcept = { products = ['cap'] }",
            "prices = { 1 = '1.00', 'a.b' = '2.00' }\ntiers = ['gold']\nuntil = '2030-01-31'",
            "gives = [{ points = 1 }, { points = 5, needs = [{ spend_over = '9', of = 'running' }] }]",
            "needs = [{ units = 3, departments = ['a'] }]\n\
             gives = [{ percent_off = 20, departments = ['b'] }, { points = 500, needs = [{ spend_over = '150' }] }]",
        ].map(record));

        for record in records {
            let keys = record.keys().unwrap();
            let draft = Draft::open(keys.clone()).expect(&record.text);
            let mut saved = draft.to_keys(&|name, input| {
                let text = draft.values(name).concat();
                Some(if input == Count {
                    Value::Integer(text.parse().ok()?)
                } else {
                    text.into()
                })
            });
            saved.insert("id".to_owned(), record.id.into());

            let saved = PromotionRecord::new("", &to_text(&saved, ""));
            assert_eq!(meaning(saved.keys().unwrap()), meaning(keys));
        }
    }

    #[test]
    fn the_form_does_not_open_what_it_cannot_show() {
        for terms in [
            "priority = 3",
            "weekdays = ['Monday']",
            "times = ['18:00-24:00']",
            "times = ['08:00-09:00', '18:00-19:00']",
            "limit = { basket = 'unlimited' }",
            "who = { groups = ['a, b'] }",
            "needs = [{ spend = '5', items = ['a'] }]",
        ] {
            let keys = record(&format!("points = 5\n{terms}")).keys().unwrap();
            assert!(Draft::open(keys).is_none(), "{terms}");
        }
    }
}
