//! Asks when a promotion, a rule or a kit begins to name an item by a number that two items have.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use catalog::{ItemId, PromotionRecord, Record, RecordId, Reference};
use i18n::{Note, admin};

use super::item_filters;
use crate::AdminState;

pub(super) fn review(records: &[Record], state: &dyn AdminState) -> Vec<Note> {
    // In a store, a number means what it means at the register.
    if !state.is_one_store() || state.only_store_tag().is_none() {
        return Vec::new();
    }

    let promotions =
        LazyCell::new(|| PromotionRecord::split(&state.promotions()).unwrap_or_default());
    let settings = state.settings();

    // Each record is compared with its own earlier version, because another one may mean the other item.
    let mut added = BTreeSet::new();
    for record in records {
        let old = match record {
            Record::Item(new) if new.selling.companions().next().is_some() => {
                state.item(&new.id).map(Record::Item)
            }
            Record::Promotion(new) => {
                let old = promotions.iter().find(|it| it.id == new.id);
                old.cloned().map(Record::Promotion)
            }
            Record::Settings(new) => {
                let rules = item_filters(new)
                    .filter(|rule| item_filters(&settings).all(|old| old != *rule));
                added.extend(rules.flat_map(|it| it.items.iter().cloned()));
                continue;
            }
            _ => continue,
        };

        let known = old.map(|it| it.named_items()).unwrap_or_default();
        added.extend(&record.named_items() - &known);
    }

    added
        .iter()
        .filter_map(|id| review_item(id, state))
        .collect()
}

fn review_item(id: &ItemId, records: &dyn Reference) -> Option<Note> {
    let number = id.number();
    let [chains, own] = records.items_sharing(number)?;
    let [meant, other] = if chains.id == *id {
        [chains, own]
    } else {
        [own, chains]
    };

    let question = admin::MeansOneOfTwo {
        number,
        meant: &meant.description,
        other: &other.description,
        tag: other.id.tag(),
    };
    (meant.id == *id && !other.archived).then(|| question.note())
}
