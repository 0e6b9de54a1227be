//! Asks before a publication replaces a tax rate, a rule or a value of an item that a store has chosen itself.
//!
//! The scope's records do not show those values, so each store's record is resolved with and without the new write.

use std::collections::BTreeMap;

use admin::Question;
use catalog::{Item, ItemValue, Record, RecordField, RecordSection, Reference, Settings, TaxId};
use i18n::Note;
use itertools::Itertools;
use serde_json::Value;

use super::slots::{ScopedWrite, Slots};
use super::state::ScopeState;
use crate::Result;

/// The fields of an item that decide what a customer pays, and who may buy it.
const TERMS: [&str; 7] = ItemValue::fields([
    Record::PRICE,
    "tax",
    "age_min",
    "deposit",
    "linked",
    "ebt_eligible",
    "attributes",
]);
/// The fields of an item that decide nothing at a register. Any other that a store loses raises a question.
const HARMLESS_FIELDS: [&str; 6] = ItemValue::fields([
    "description",
    "net_quantity",
    "min_stock",
    "supplier",
    "supplier_code",
    "case_size",
]);
/// The number of the stores' own records that are examined. Any others get one general question.
const EXAMINED_MAX: usize = 5000;
/// The number of kinds of replaced values that get a question of their own.
const QUESTIONS_MAX: usize = 20;
/// The number of stores that a question names.
const STORES_MAX: usize = 30;

/// Returns the fields that a write states. Even a value that head office merely repeats overrules the stores.
fn stated_fields(new: &ScopedWrite) -> Vec<&'static str> {
    let fields: &[&str] = match new.key.0 {
        RecordSection::Items => &TERMS,
        RecordSection::Taxes => &[Record::WHOLE],
        _ => &[],
    };

    let stated = fields.iter().filter(|field| new.record.states(field));
    stated.copied().collect()
}

/// Returns the fields of an item, besides its terms, in which a store loses a value of its own. `before` has its slots
/// without the new write.
fn lost_fields(
    old: &Record,
    new: &Record,
    before: &Slots,
    settings: &Settings,
    at_ms: u64,
) -> Vec<RecordField> {
    let (Record::Item(old_item), Record::Item(new_item)) = (old, new) else {
        return Vec::new();
    };
    let blank = Record::Item(Item::blank(old_item.id.clone(), old_item.price.currency()));

    // A new or merged item has a value for every field, but nobody has chosen the blank ones.
    let is_own = |field: &str| {
        before.own_value(field, at_ms).is_some()
            && before.in_effect(field, settings, at_ms).is_none()
            && (old.field_value(field) != blank.field_value(field)
                || before.published.iter().any(|it| it.record.states(field)))
    };
    let loses_code = old_item.codes.iter().any(|it| !new_item.codes.contains(it));

    let changed = old.changed_fields(new).into_iter();
    changed
        .filter(|field| !TERMS.contains(&&**field) && !HARMLESS_FIELDS.contains(&&**field))
        .filter(|field| is_own(field) && (*field != Record::CODES || loses_code))
        .collect()
}

/// Returns how far a value falls. The question names the largest fall of each kind.
fn fall(field: &str, old: &Record, new: &Record) -> i64 {
    let value = |record: &Record| match (record, field) {
        (Record::Item(item), Record::PRICE) => item.price.minor(),
        (Record::Item(item), "age_min") => item.age_min.map_or(0, i64::from),
        (Record::Item(item), "deposit") => item.deposit.map_or(0, money::Money::minor),
        (Record::Tax(tax), _) => tax.rate.millionths(),
        _ => 0,
    };
    value(old).saturating_sub(value(new))
}

/// Returns whether a field loses its value. An attribute that is merely added replaces nothing.
fn replaces(field: &str, old: &Record, new: &Record) -> bool {
    match (field, old, new) {
        ("ebt_eligible", Record::Item(old), _) if old.ebt_attribute().is_none() => false,
        ("attributes", Record::Item(old), Record::Item(new)) => {
            let [old, new] = [old, new].map(catalog::Item::other_attributes);
            old.iter().any(|(name, value)| new.get(name) != Some(value))
        }
        _ => old.field_value(field) != new.field_value(field),
    }
}

fn describe(record: &Record, field: &str, store: &ScopeState<'_>) -> [String; 2] {
    match record {
        Record::Item(item) if matches!(field, "ebt_eligible" | "attributes") => [
            item.description.clone(),
            format!("[{}]", item.selling.attributes.to_text()),
        ],
        Record::Item(item) => {
            let terms = admin::describe_sale_terms(item, store);
            [
                item.description.clone(),
                format!("{} ({terms})", item.exact_price()),
            ]
        }
        Record::Tax(tax) => [tax.name.clone(), tax.rate.to_string()],
        other => [other.key().1, String::new()],
    }
}

fn describe_field(record: &Record, field: &str, store: &ScopeState<'_>) -> String {
    match record {
        Record::Item(item) if field == "tax" => store
            .tax(&item.tax)
            .map_or_else(|| item.tax.0.clone(), |it| it.name),
        Record::Tax(tax) => tax.name.clone(),
        other => other.field_value(field),
    }
}

/// Asks about each list of rules, such as the sales bans, that would lose entries which a store has added itself.
fn review_lists(writes: &[ScopedWrite], state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let rules =
        |settings: &Record, field: &str| match serde_json::from_str(&settings.field_value(field)) {
            Ok(Value::Array(all)) => Vec::from_iter(all.into_iter().filter(Value::is_object)),
            _ => Vec::new(),
        };

    let mut losers = BTreeMap::<_, Vec<_>>::new();
    let is_settings = |it: &&ScopedWrite| it.is_set() && it.key.0 == RecordSection::Settings;
    for write in writes.iter().filter(is_settings) {
        for (id, key) in state.writers_of(&[&write.key])? {
            let store = state.of_store(id)?;
            let settings = &store.settings;
            let at_ms = write.write.in_zone(&settings.time_zone).ms;

            let mut slots = store.slots(&key)?;
            let mut own = write.record.fields();
            own.retain(|field| slots.in_effect(field, settings, at_ms).is_none());
            let old = slots.resolve(settings, at_ms);
            slots.published.push(write.clone());

            let Some((old, new)) = old.zip(slots.resolve(settings, at_ms)) else {
                continue;
            };
            for field in own {
                let kept = rules(&new, &field);
                if rules(&old, &field).iter().any(|it| !kept.contains(it)) {
                    let name = store.stores[0].name.clone();
                    losers.entry(field).or_default().push(name);
                }
            }
        }
    }

    let notes = losers.into_iter().map(|(field, stores)| {
        let question = i18n::admin::ReplacesOwnRules {
            setting: field.replace('_', " "),
            count: stores.len(),
            stores: stores.iter().take(STORES_MAX).join(", "),
        };
        question.note()
    });
    Ok(notes.collect())
}

/// Asks about the people who get back access that a store has taken away.
fn review_staff(writes: &[ScopedWrite], state: &ScopeState<'_>) -> Result<Option<Note>> {
    let staff = writes
        .iter()
        .filter(|it| it.is_set() && it.key.0 == RecordSection::Employees);
    let mut staff = BTreeMap::from_iter(staff.map(|it| (&it.key, it)));

    // The rules ask about an employee whom only one store has.
    staff.retain(|(section, id), _| state.is_published(*section, id));

    let mut restored = Vec::new();
    for (id, key) in state.writers_of(&staff.keys().copied().collect_vec())? {
        let store = state.of_store(id)?;
        let settings = &store.settings;
        let write = staff[&key];
        let at_ms = write.write.in_zone(&settings.time_zone).ms;

        let mut slots = store.slots(&key)?;
        let [has_own_status, has_own_role] =
            ["left", "role"].map(|field| slots.in_effect(field, settings, at_ms).is_none());
        let old = slots.resolve(settings, at_ms);
        slots.published.push(write.clone());

        if let (Some(Record::Employee(old)), Some(Record::Employee(new))) =
            (old, slots.resolve(settings, at_ms))
            && !new.left
            && ((old.left && has_own_status) || (old.role < new.role && has_own_role))
        {
            restored.push(format!("{} · {}", old.name, store.stores[0].name));
        }
    }

    let question = i18n::admin::RestoresOwnStaff {
        count: restored.len(),
        names: super::identities::list(&restored),
    };
    Ok((!restored.is_empty()).then(|| question.note()))
}

pub(super) fn review(
    writes: &[ScopedWrite],
    is_form: bool,
    state: &ScopeState<'_>,
) -> Result<Vec<Question>> {
    // The form for one store has shown that store's values.
    let has_one_store = state.stores.len() < 2;
    let mut rules = Vec::from_iter(review_staff(writes, state)?);
    if !(has_one_store && is_form) {
        rules.extend(review_lists(writes, state)?);
    }
    if has_one_store {
        return Ok(rules.into_iter().map(Question).collect());
    }

    let mut changed = BTreeMap::new();
    for write in writes.iter().filter(|it| it.is_set()) {
        let fields = stated_fields(write);
        let matters = |field: &RecordField| !HARMLESS_FIELDS.contains(&&**field);
        let is_item = write.key.0 == RecordSection::Items;

        if !fields.is_empty() || (is_item && write.record.fields().iter().any(matters)) {
            changed.insert(&write.key, (write, fields));
        }
    }

    let taxes = Vec::from_iter(writes.iter().filter(|it| it.key.0 == RecordSection::Taxes));
    let sent_tax = |id: &TaxId| {
        let written = taxes.iter().find_map(|it| match it.record.apply(None) {
            Some(Record::Tax(tax)) if tax.id == *id => Some(tax),
            _ => None,
        });
        written.or_else(|| state.tax(id))
    };

    let mut replaced = BTreeMap::<_, Vec<_>>::new();
    let mut lost = BTreeMap::<_, Vec<_>>::new();
    let writers = state.writers_of(&changed.keys().copied().collect_vec())?;
    let unexamined = writers.len().saturating_sub(EXAMINED_MAX);
    for (id, keys) in &writers
        .into_iter()
        .take(EXAMINED_MAX)
        .chunk_by(|(store, _)| *store)
    {
        let store = state.of_store(id)?;
        let settings = &store.settings;

        for (_, key) in keys {
            let (write, fields) = &changed[&key];
            let at_ms = write.write.in_zone(&settings.time_zone).ms;

            let mut slots = store.slots(&key)?;
            let own = Vec::from_iter(
                fields
                    .iter()
                    .filter(|field| slots.in_effect(field, settings, at_ms).is_none()),
            );
            let old = slots.resolve(settings, at_ms);
            slots.published.push((*write).clone());

            let Some((old, mut new)) = old.zip(slots.resolve(settings, at_ms)) else {
                continue;
            };
            if let (Record::Item(old), Record::Item(new)) = (&old, &mut new)
                && let Some(sent) = sent_tax(&new.tax)
                && store
                    .own_version_of(&sent)
                    .is_some_and(|own| own == old.tax)
            {
                new.tax.clone_from(&old.tax);
            }

            slots.published.pop();
            for field in lost_fields(&old, &new, &slots, settings, at_ms) {
                let [name, _] = describe(&old, &field, &store);
                lost.entry(field)
                    .or_default()
                    .push((name, store.stores[0].name.clone()));
            }

            for field in own {
                let [name, before] = describe(&old, field, &store);
                let [_, after] = describe(&new, field, &store);

                if before != after && replaces(field, &old, &new) {
                    let example =
                        [&store.stores[0].name, &name, &before, &after].map(String::clone);
                    // Prices and attributes are all different, but one example must not stand for items with other terms.
                    let kind = if *field == Record::PRICE || *field == "attributes" {
                        None
                    } else {
                        Some([&old, &new].map(|it| describe_field(it, field, &store)))
                    };
                    replaced
                        .entry((*field, kind))
                        .or_default()
                        .push((fall(field, &old, &new), example));
                }
            }
        }
        store.check()?;
    }

    let found = replaced.values().filter_map(|all| {
        let (_, [store, name, old, new]) = all.iter().rev().max_by_key(|(fall, _)| *fall)?;
        let count = all.len();
        Some(
            i18n::admin::ReplacesOwnValues {
                count,
                store,
                name,
                old,
                new,
            }
            .note(),
        )
    });
    let rest =
        (unexamined > 0).then(|| i18n::admin::MayReplaceOwnValues { count: unexamined }.note());

    let mut notes = Vec::from_iter(found.unique_by(Note::to_string));
    notes.extend(lost.iter().map(|(field, all)| {
        let (name, store) = &all[0];
        let question = i18n::admin::ReplacesOwnField {
            field: if *field == Record::CODES {
                "gtin"
            } else {
                field
            },
            count: all.len(),
            name,
            store,
        };
        question.note()
    }));
    if notes.len() > QUESTIONS_MAX {
        let count = notes.split_off(QUESTIONS_MAX).len();
        notes.push(i18n::admin::MoreQuestions { count }.note());
    }

    Ok(notes
        .into_iter()
        .chain(rules)
        .chain(rest)
        .map(Question)
        .collect())
}
