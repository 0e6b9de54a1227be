//! Asks when a promotion, a rule or a kit begins to name an item by a number that two items have.

use std::collections::BTreeSet;

use catalog::{ItemId, Record, RecordId, Reference};
use i18n::{Note, admin};

use crate::{AdminState, decide};

pub(super) fn review(records: &[Record], state: &dyn AdminState) -> Vec<Note> {
    // In a store, a number means what it means at the register.
    if !state.is_one_store() || state.only_store_tag().is_none() {
        return Vec::new();
    }

    let mut added = BTreeSet::new();
    let mut in_rules = BTreeSet::new();
    for record in records {
        if let Record::Item(new) = record {
            let mut named = BTreeSet::from_iter(new.selling.companions().cloned());
            if !named.is_empty()
                && let Some(old) = state.item(&new.id)
            {
                named.retain(|id| old.selling.companions().all(|known| known != id));
            }
            added.append(&mut named);
        } else {
            in_rules.append(&mut record.named_items());
        }
    }
    if !in_rules.is_empty() {
        added.extend(&in_rules - &decide::named_items(state));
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
