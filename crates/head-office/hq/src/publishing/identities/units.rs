//! Asks before a promotion's price, amount or quantity is read in another unit in some store.

use std::collections::BTreeMap;

use admin::{AdminState, Change};
use catalog::{Record, RecordSection, Reference};
use i18n::Note;
use itertools::Itertools;
use promotions::{CheckItem, PromotionFile};

use super::distinct;
use crate::Result;
use crate::publishing::state::{LOOKUPS_MAX, ScopeState};

/// Asks about new units of items that only some of the stores have on promotion.
pub(super) fn review_local_promotions(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Vec<Note>> {
    let converted = admin::converted_items(&change.records, state);
    if converted.is_empty() || state.is_one_store() {
        return Ok(Vec::new());
    }

    let mut notes = Vec::new();
    for store in &state.stores {
        let own = state.of_store(store.store)?;
        notes.extend(admin::review_promoted_units(&converted, &own));
        own.check()?;
    }

    // The rules ask about the promotions that the whole scope has.
    let shared = admin::review_promoted_units(&converted, state);
    notes.retain(|it| !shared.contains(it));
    Ok(distinct(notes).collect())
}

/// Asks about promotions for items that some of the stores sell in another unit.
pub(super) fn review_local_units(change: &Change, state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let written = change.records.iter().filter_map(|record| match record {
        Record::Promotion(one) => {
            PromotionFile::parse(&promotions::assemble(std::slice::from_ref(one))).ok()
        }
        _ => None,
    });
    let offers = written.flat_map(|it| it.promotions).collect_vec();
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

    let mut notes = Vec::new();
    let keys = promoted.keys().collect_vec();
    for (store, keys) in state.stores_with_own_versions(&keys, &[Record::PRICE])? {
        let own = state.of_store(store)?;
        if keys.len() > LOOKUPS_MAX {
            own.load_catalog();
        }

        notes.extend(keys.iter().filter_map(|key| {
            let (unit, offer) = promoted[key];
            let item = own.item(&key.1.as_str().into())?;

            let question = i18n::admin::PromotionInOtherUnit {
                store: &own.stores[0].name,
                name: &item.description,
                offer,
            };
            (item.sold_by != unit && !item.archived).then(|| question.note())
        }));
        own.check()?;
    }
    Ok(distinct(notes).collect())
}
