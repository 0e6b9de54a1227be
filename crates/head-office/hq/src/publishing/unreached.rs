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

/// A record as its scope will have it.
struct Intended<'a> {
    write: &'a ScopedWrite,
    record: Record,
    /// The changed fields that every store should follow.
    fields: BTreeSet<RecordField>,
}

impl<'a> Intended<'a> {
    fn of(write: &'a ScopedWrite, state: &ScopeState<'_>) -> Option<Intended<'a>> {
        let is_layered = !matches!(
            write.key.0,
            RecordSection::Stock
                | RecordSection::Recalls
                | RecordSection::Photos
                | RecordSection::Departments
        );
        if !is_layered || !write.is_set() {
            return None;
        }

        let before = state.find(write.key.0, &write.key.1)?;
        let record = write.record.apply(Some(&before))?;

        let mut fields = before.changed_fields(&record);
        fields.retain(|field| matters(field, &before, &record));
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
        (Record::Tax(one), Record::Tax(other)) => one.with_rates_of(other) != *one,
        _ => one.field_value(field) != other.field_value(field),
    }
}

/// Returns a record's name, and the value of one of its fields. It never shows a PIN's hash.
fn describe(record: &Record, field: &str, store: &ScopeState<'_>) -> [String; 2] {
    const VALUE_CHARS_MAX: usize = 80;

    let label = field.replace('_', " ");
    match record {
        Record::Item(item) if field == Record::PRICE => [
            item.description.clone(),
            format!("{}/{}", item.exact_price(), item.sold_by.symbol()),
        ],
        Record::Item(item) if ["tax", "age_min", "deposit", "linked"].contains(&field) => [
            item.description.clone(),
            format!("“{}”", admin::describe_sale_terms(item, store)),
        ],
        Record::Tax(tax) => [tax.name.clone(), tax.rate.to_string()],
        Record::Employee(one) if field == "pin_hash" => [one.name.clone(), "PIN".to_owned()],
        _ => {
            let name = match record {
                Record::Item(item) => item.description.clone(),
                Record::Employee(one) => one.name.clone(),
                Record::Promotion(one) if !one.is_removed() => one.name(),
                Record::Settings(_) => label,
                other => other.key().1,
            };
            let value = match record {
                Record::Promotion(one) => one.text.split_whitespace().join(" "),
                _ => record.field_value(field).replace(['"', '{', '}'], ""),
            };
            [name, format!("“{value:.VALUE_CHARS_MAX$}”")]
        }
    }
}

/// Reviews the `writes` to one scope, which include those that end its pilots.
pub(super) fn review(writes: &[ScopedWrite], state: &ScopeState<'_>) -> Result<Vec<Question>> {
    let intended = writes.iter().filter_map(|it| Intended::of(it, state));
    let intended = BTreeMap::from_iter(intended.map(|it| (&it.write.key, it)));
    if intended.is_empty() {
        return Ok(Vec::new());
    }

    let keys = intended.keys().copied().collect_vec();
    let fields = intended.values().flat_map(|it| &it.fields);
    let fields = fields.map(|it| &**it).unique().collect_vec();
    let by_record = writes.iter().into_group_map_by(|it| &it.key);

    let mut found = BTreeMap::<_, (BTreeSet<RecordKey>, _)>::new();
    for (store, keys) in state.stores_with_own_versions(&keys, &fields)? {
        let own = state.of_store(store)?;
        let settings = &own.settings;
        let scopes = own.stores[0].scopes();

        for key in keys {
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
                let [name, old] = describe(&kept, field, &own);
                let [_, new] = describe(record, field, &own);
                let example = [own.stores[0].name.clone(), name, old, new];

                let kind = (key.0, field.clone(), store);
                let (records, _) = found.entry(kind).or_insert((BTreeSet::new(), example));
                records.insert(key.clone());
            }
        }
        own.check()?;
    }

    let notes = found.into_values().map(|(records, example)| {
        let [store, name, old, new] = example;
        let question = i18n::admin::KeepsOtherValue {
            count: records.len(),
            store,
            name,
            old,
            new,
        };
        question.note()
    });
    Ok(distinct(notes.collect()).map(Question).collect())
}
