//! Asks before a change that some stores will not follow, because a narrower scope or the store itself has a value that wins.
//!
//! Each store's record is resolved with the new writes. Any field counts unless stores are expected to differ in it.

use std::collections::{BTreeMap, BTreeSet};

use admin::Question;
use catalog::{ItemValue, Record, RecordField, RecordKey, RecordSection};
use itertools::Itertools;

use super::identities::distinct;
use super::slots::ScopedWrite;
use super::state::ScopeState;
use crate::Result;

/// The fields of an item in which stores differ on purpose, or without any effect on a sale. A price also has a unit.
const LOCAL_FIELDS: [&str; 4] =
    ItemValue::fields(["description", "brand", "min_stock", Record::PRICE]);

/// The number of the stores' versions that are examined. Any others get one general question.
const EXAMINED_MAX: usize = 5000;
/// The number of characters of a value that a question shows, and how many of them precede the first difference.
const VALUE_CHARS_MAX: usize = 80;
const CONTEXT_CHARS: usize = 30;

/// A record as its scope will have it.
struct Intended<'a> {
    write: &'a ScopedWrite,
    record: Record,
    /// The fields that every store should follow.
    fields: BTreeSet<RecordField>,
}

impl<'a> Intended<'a> {
    fn of(write: &'a ScopedWrite, state: &ScopeState<'_>) -> Option<Intended<'a>> {
        use RecordSection::{Employees, Items, Promotions, Settings, Taxes};

        let section = write.key.0;
        let is_to_scope = state.lineage.contains(&write.scope.to_string());
        let is_dropped = section == Promotions && is_to_scope;
        let is_layered = matches!(section, Items | Employees | Taxes | Promotions | Settings);
        if !is_layered || !(write.is_set() || is_dropped) {
            return None;
        }

        let before = state.find(section, &write.key.1);
        let record = write.record.apply(before.as_ref())?;
        let fields = match before {
            Some(before) => {
                let mut changed = before.changed_fields(&record);
                changed.retain(|field| matters(field, &before, &record));
                changed
            }
            // A narrower scope may have had the record first.
            None if matches!(section, Items | Employees) => write.record.fields(),
            None => BTreeSet::new(),
        };

        (!fields.is_empty()).then_some(Intended {
            write,
            record,
            fields,
        })
    }
}

/// Returns whether two versions of a record differ in a field in a way that affects a sale, or who may make it.
fn matters(field: &str, one: &Record, other: &Record) -> bool {
    match (one, other) {
        (Record::Item(one), Record::Item(other)) if LOCAL_FIELDS.contains(&field) => {
            field == Record::PRICE && one.sold_by != other.sold_by
        }
        (Record::Employee(_), _) if field == "name" => false,
        (Record::Promotion(one), Record::Promotion(other)) => one.text != other.text,
        (Record::Tax(one), Record::Tax(other)) => one.with_rates_of(other) != *one,
        _ => one.field_value(field) != other.field_value(field),
    }
}

fn name_of(record: &Record, field: &str) -> String {
    match record {
        Record::Item(item) => item.description.clone(),
        Record::Employee(one) => one.name.clone(),
        Record::Tax(tax) => tax.name.clone(),
        Record::Promotion(one) if !one.is_removed() => one.name(),
        Record::Settings(_) => field.replace('_', " "),
        other => other.key().1,
    }
}

/// Describes the value of a field. It never shows the hash of a PIN.
fn describe(record: &Record, field: &str, store: &ScopeState<'_>) -> String {
    match record {
        Record::Item(item) if field == Record::PRICE => {
            format!("{}/{}", item.exact_price(), item.sold_by.symbol())
        }
        Record::Item(item) if ["tax", "age_min", "deposit", "linked"].contains(&field) => {
            admin::describe_sale_terms(item, store)
        }
        Record::Tax(tax) => tax.rate.to_string(),
        Record::Employee(_) if field == "pin_hash" => "PIN".to_owned(),
        Record::Promotion(one) => one.text.split_whitespace().join(" "),
        _ => record.field_value(field).replace(['"', '{', '}'], ""),
    }
}

/// Cuts two values down to the part in which they begin to differ.
fn excerpts([one, other]: [String; 2]) -> [String; 2] {
    let same = one.chars().zip(other.chars()).take_while(|(a, b)| a == b);
    let skipped = same.count().saturating_sub(CONTEXT_CHARS);

    [one, other].map(|value| {
        let mut rest = value.chars().skip(skipped);
        let shown = String::from_iter(rest.by_ref().take(VALUE_CHARS_MAX));

        let start = if skipped > 0 { "…" } else { "" };
        let end = if rest.next().is_some() { "…" } else { "" };
        format!("{start}{shown}{end}")
    })
}

/// Reviews the `writes` to one scope, which include those that end its pilots. `planned` also has the writes of the same
/// request to narrower scopes.
pub(super) fn review(
    writes: &[ScopedWrite],
    planned: &[ScopedWrite],
    state: &ScopeState<'_>,
) -> Result<Vec<Question>> {
    let intended = writes.iter().filter_map(|it| Intended::of(it, state));
    let intended = BTreeMap::from_iter(intended.map(|it| (&it.write.key, it)));
    if intended.is_empty() {
        return Ok(Vec::new());
    }

    let keys = intended.keys().copied().collect_vec();
    let fields = intended.values().flat_map(|it| &it.fields);
    let fields = fields.map(|it| &**it).unique().collect_vec();

    let mut by_record = BTreeMap::<_, Vec<_>>::new();
    for write in planned {
        by_record.entry(&write.key).or_default().push(write);
    }

    let versions = state.stores_with_own_versions(&keys, &fields)?;
    let total: usize = versions.values().map(BTreeSet::len).sum();
    let versions = versions
        .into_iter()
        .flat_map(|(store, keys)| keys.into_iter().map(move |key| (store, key)));

    let mut found = BTreeMap::<_, (BTreeSet<RecordKey>, _)>::new();
    for (store, keys) in &versions.take(EXAMINED_MAX).chunk_by(|(store, _)| *store) {
        let own = state.of_store(store)?;
        let settings = &own.settings;
        let scopes = own.stores[0].scopes();

        for (_, key) in keys {
            let Intended {
                write,
                record,
                fields,
            } = &intended[&key];
            let at_ms = write.write.in_zone(&settings.time_zone).ms;

            let mut slots = own.slots(&key)?;
            let reaching = by_record[&key]
                .iter()
                .filter(|it| scopes.contains(&it.scope));
            slots.published.extend(reaching.map(|it| (*it).clone()));
            let Some(kept) = slots.resolve(settings, at_ms) else {
                continue;
            };

            for field in fields.iter().filter(|it| matters(it, &kept, record)) {
                let example = || {
                    let [old, new] = excerpts([&kept, record].map(|it| describe(it, field, &own)));
                    [own.stores[0].name.clone(), name_of(&kept, field), old, new]
                };

                let (records, _) = found
                    .entry((key.0, field.clone()))
                    .or_insert_with(|| (BTreeSet::new(), example()));
                records.insert(key.clone());
            }
        }
        own.check()?;
    }

    let mut notes = Vec::new();
    if total > EXAMINED_MAX {
        let count = total - EXAMINED_MAX;
        notes.push(i18n::admin::MayKeepOtherValues { count }.note());
    }
    for (records, [store, name, old, new]) in found.into_values() {
        let question = i18n::admin::KeepsOtherValue {
            count: records.len(),
            store,
            name,
            old,
            new,
        };
        notes.push(question.note());
    }
    Ok(distinct(notes).map(Question).collect())
}
