//! Asks before a publication replaces a tax rate, or an item's terms of sale, that a store has chosen itself.
//!
//! The scope's records do not show those values, so each store's record is resolved with and without the new write.

use std::collections::BTreeMap;

use admin::Question;
use catalog::{Record, RecordSection, Reference};
use itertools::Itertools;

use super::plan::held;
use super::slots::{ScopedWrite, Standing};
use super::state::ScopeState;
use crate::{PublishScope, Result};

/// The fields of an item that decide what a customer pays, and who may buy it.
const TERMS: [&str; 4] = [Record::PRICE, "tax", "age_min", "deposit"];
/// The number of the stores' own records that are examined. Any others get one general question.
const EXAMINED_MAX: usize = 5000;

/// Returns the fields of a write that a store has had no reason to expect. Overruling a store's price for a published
/// item is the purpose of a new price, and repeating any value is meant to overrule too.
fn surprising_fields(new: &ScopedWrite, standing: &Standing, zone: &str) -> Vec<&'static str> {
    let earlier = standing.get(&new.key).map_or(&[][..], Vec::as_slice);
    let fields: &[&str] = match new.key.0 {
        RecordSection::Items => &TERMS,
        RecordSection::Taxes => &[Record::WHOLE],
        _ => &[],
    };

    let is_surprising = |field: &&str| match held(earlier, &new.scope, field, &new.write, zone) {
        Some(old) => *field != Record::PRICE && !old.agrees(&new.record, field),
        None => {
            *field != Record::PRICE
                || held(earlier, &PublishScope::Chain, field, &new.write, zone).is_none()
        }
    };
    let stated = fields
        .iter()
        .copied()
        .filter(|field| new.record.states(field));
    stated.filter(is_surprising).collect()
}

fn describe(record: &Record, store: &ScopeState<'_>) -> [String; 2] {
    match record {
        Record::Item(item) => {
            let terms = admin::describe_sale_terms(item, store.tax(&item.tax));
            [
                item.description.clone(),
                format!("{} ({terms})", item.exact_price()),
            ]
        }
        Record::Tax(tax) => [tax.name.clone(), tax.rate.to_string()],
        other => [other.key().1, String::new()],
    }
}

pub(super) fn review(
    writes: &[ScopedWrite],
    standing: &Standing,
    state: &ScopeState<'_>,
) -> Result<Vec<Question>> {
    if state.stores.len() < 2 {
        return Ok(Vec::new());
    }

    let mut surprising = BTreeMap::new();
    for write in writes.iter().filter(|it| it.is_set()) {
        let fields = surprising_fields(write, standing, &state.settings.time_zone);
        if !fields.is_empty() {
            surprising.insert(&write.key, (write, fields));
        }
    }

    let mut replaced = Vec::new();
    let writers = state.writers_of(&surprising.keys().copied().collect_vec())?;
    let unexamined = writers.len().saturating_sub(EXAMINED_MAX);
    for (id, keys) in &writers
        .into_iter()
        .take(EXAMINED_MAX)
        .chunk_by(|(store, _)| *store)
    {
        let store = state.of_store(id)?;
        let settings = &store.settings;

        for (_, key) in keys {
            let (write, fields) = &surprising[&key];
            let at_ms = write.write.in_zone(&settings.time_zone).ms;

            let mut slots = store.slots(&key)?;
            let own = Vec::from_iter(
                fields
                    .iter()
                    .filter(|field| slots.in_effect(field, settings, at_ms).is_none()),
            );
            let old = slots.resolve(settings, at_ms);
            slots.published.push((*write).clone());

            if let Some((old, new)) = old.zip(slots.resolve(settings, at_ms))
                && own
                    .iter()
                    .any(|field| old.field_value(field) != new.field_value(field))
            {
                let [name, old] = describe(&old, &store);
                let [_, new] = describe(&new, &store);
                if old != new {
                    replaced.push([store.stores[0].name.clone(), name, old, new]);
                }
            }
        }
        store.check()?;
    }

    let count = replaced.len();
    let found = replaced.first().map(|[store, name, old, new]| {
        i18n::admin::ReplacesOwnValues {
            count,
            store,
            name,
            old,
            new,
        }
        .note()
    });
    let rest =
        (unexamined > 0).then(|| i18n::admin::MayReplaceOwnValues { count: unexamined }.note());
    Ok(found.into_iter().chain(rest).map(Question).collect())
}
