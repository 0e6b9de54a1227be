//! Asks before a promotion's price, amount or quantity is read in another unit in some store.

use std::collections::{BTreeMap, BTreeSet};

use admin::{AdminState, Change};
use catalog::{ItemValue, Record, RecordKey, RecordSection, RecordWrite, Reference};
use i18n::Note;
use itertools::Itertools;
use promotions::{CheckItem, Day, PromotionFile};

use super::distinct;
use crate::Result;
use crate::publishing::state::{LOOKUPS_MAX, ScopeState};

/// Asks about prices that change an item's unit in a store which has it on promotion, even if the scope's unit stays.
pub(super) fn review_local_promotions(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Vec<Note>> {
    if state.is_one_store() {
        return Ok(Vec::new());
    }

    let priced = change.writes.iter().filter(|it| it.states(Record::PRICE));
    let priced = BTreeSet::from_iter(priced.map(RecordWrite::key));
    let items = change.records.iter().filter_map(|record| match record {
        Record::Item(item) if priced.contains(&record.key()) => Some((record.key(), item)),
        _ => None,
    });
    let items = BTreeMap::from_iter(items);

    // Besides those that the scope converts, a store may have given an item another unit itself.
    let converted = admin::converted_items(&change.records, state);
    let versions = state.versions_by_store(items.keys().cloned())?;
    let mut deviating = BTreeMap::<_, Vec<_>>::new();
    for (store, own) in versions {
        if let Record::Item(item) = &own
            && let Some(new) = items
                .get(&own.key())
                .filter(|new| new.sold_by != item.sold_by)
        {
            deviating.entry(store).or_default().push(*new);
        }
    }

    let mut notes = Vec::new();
    for store in &state.stores {
        let mut here = deviating.remove(&store.store).unwrap_or_default();
        here.extend(&converted);
        if here.is_empty() {
            continue;
        }

        let own = state.of_store(store.store)?;
        if here.len() > LOOKUPS_MAX {
            own.load_catalog();
        }
        here.retain(|new| {
            own.item(&new.id)
                .is_some_and(|old| old.sold_by != new.sold_by)
        });
        notes.extend(admin::review_promoted_units(&here, &own));
        own.check()?;
    }

    // The rules ask about the promotions that the whole scope has.
    let shared = admin::review_promoted_units(&converted, state);
    notes.retain(|it| !shared.contains(it));
    Ok(distinct(notes).collect())
}

/// Asks about promotions for items that some of the stores sell in another unit.
pub(super) fn review_local_units(change: &Change, state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let is_changed = |record: &&Record| {
        let (section, id) = record.key();
        section == RecordSection::Promotions && state.find(section, &id).as_ref() != Some(record)
    };
    let written = change
        .records
        .iter()
        .filter(is_changed)
        .filter_map(|record| match record {
            Record::Promotion(one) => {
                PromotionFile::parse(&promotions::assemble(std::slice::from_ref(one))).ok()
            }
            _ => None,
        });

    let today = Day::local(state.now().into());
    let mut offers = written.flat_map(|it| it.promotions).collect_vec();
    offers.retain(|it| it.when.days().1.is_none_or(|last| last >= today));
    if offers.is_empty() || state.is_one_store() {
        return Ok(Vec::new());
    }

    let mut promoted = BTreeMap::new();
    state.each_item(&mut |item| {
        let checked = CheckItem::from_item(item.clone(), None);
        if let Some(offer) = offers.iter().find(|it| it.depends_on_unit_of(&checked)) {
            let key = (RecordSection::Items, item.id.0.clone());
            promoted.insert(key, (item.sold_by, &offer.name));
        }
    });

    // Only a store in which some write states another unit needs to be read.
    let keys = promoted.keys().cloned().collect_vec();
    let differs = |key: &RecordKey, unit| promoted[key].0 != unit;

    let mut suspects = BTreeMap::<_, BTreeSet<_>>::new();
    for (store, own) in state.versions_by_store(keys.iter().cloned())? {
        if matches!(&own, Record::Item(item) if differs(&own.key(), item.sold_by)) {
            suspects.entry(store).or_default().insert(own.key());
        }
    }
    for write in state.published_anywhere(&keys)?.into_values().flatten() {
        if stated_unit(&write.record).is_some_and(|unit| differs(&write.key, unit)) {
            for store in state
                .stores
                .iter()
                .filter(|it| it.scopes().contains(&write.scope))
            {
                suspects
                    .entry(store.store)
                    .or_default()
                    .insert(write.key.clone());
            }
        }
    }

    let mut notes = Vec::new();
    for (store, keys) in suspects {
        let own = state.of_store(store)?;

        notes.extend(keys.iter().find_map(|key| {
            let item = own.item(&key.1.as_str().into())?;
            let question = i18n::admin::PromotionInOtherUnit {
                store: &own.stores[0].name,
                name: &item.description,
                offer: promoted[key].1,
            };
            (differs(key, item.sold_by) && !item.archived).then(|| question.note())
        }));
        own.check()?;
    }
    Ok(distinct(notes).collect())
}

fn stated_unit(write: &RecordWrite) -> Option<money::Unit> {
    let RecordWrite::Item(_, values) = write else {
        return None;
    };

    values.iter().find_map(|value| match value {
        ItemValue::Price((.., unit)) => Some(*unit),
        _ => None,
    })
}
