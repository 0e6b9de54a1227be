//! Asks before a publication merges a store's item into the chain's, and follows such merges.

use std::collections::{BTreeMap, BTreeSet};

use admin::{AdminState, Change};
use catalog::{Item, ItemId, Record, RecordId, RecordSection, RecordWrite, Reference, TaxId};
use i18n::Note;
use itertools::Itertools;

use super::{distinct, identifies};
use crate::publishing::state::ScopeState;
use crate::{PublishScope, Result};

/// Asks about the stores' own items that would be merged into these, by their barcodes or by number and name.
pub(super) fn review_merges(
    items: &[&Item],
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Vec<Note>> {
    let holders = state.holders_in_stores(items.iter().flat_map(|it| it.codes.iter().cloned()))?;
    let numbered =
        state.numbered_in_stores(RecordSection::Items, items.iter().map(|it| it.id.number()))?;
    let candidates = |item: &Item| {
        let by_code = item.codes.iter().filter_map(|code| holders.get(code));
        let by_number = numbered.get(item.id.number()).into_iter().flatten();
        let ids = by_code
            .flatten()
            .map(|id| &id.0)
            .chain(by_number)
            .filter(|id| **id != item.id.0);
        BTreeSet::from_iter(ids.map(|id| (RecordSection::Items, id.clone())))
    };
    let in_stores = state.in_own_stores(items.iter().flat_map(|it| candidates(it)))?;

    let adopted = state.adopted_items(in_stores.keys())?;

    let are_from_one_store = |one: &ItemId, other: &ItemId| {
        let mut tags = state.stores.iter().map(|it| it.store.tag());
        tags.any(|tag| tag.owns(one) && tag.owns(other))
    };

    let mut merged = Vec::new();
    let mut doubled = Vec::new();
    let mut kept_apart = Vec::new();
    let mut split_off = Vec::new();
    let mut moved = Vec::new();
    for item in items {
        for key in candidates(item) {
            let Some(Record::Item(own)) = in_stores.get(&key) else {
                continue;
            };

            // An adopted item is the chain's, and stores never merge two of those.
            if adopted.contains(&own.id) {
                let current = state.item(&own.id).unwrap_or_else(|| own.clone());
                if !current.archived && current.is_same_goods(item) {
                    doubled.push(current);
                }
            } else if own.replacement().is_some() {
                // A merged item's remaining barcodes sell its replacement until another item gets them.
                if own.is_same_goods(item) {
                    split_off.push((&own.id, *item));
                }
            } else if are_from_one_store(&own.id, &item.id) {
                // A store never merges two of its own. The scope's items are reviewed elsewhere.
                let code = own
                    .codes
                    .iter()
                    .find(|it| it.is_universal() && item.codes.contains(it));
                let is_unseen = !own.archived && state.item(&own.id).is_none();
                moved.extend(code.filter(|_| is_unseen).map(|code| (code, own, item)));
            } else if state.is_left_to_stores(&own.id) {
                let mut shared = own.codes.iter().filter(|it| item.codes.contains(it));

                if own.is_same_goods(item) {
                    merged.push((own.clone(), (*item).clone()));
                } else if let Some(code) = shared.find(|it| it.is_universal() && !own.archived) {
                    kept_apart.push((code, own, item));
                }
            }
        }
    }

    let doubled = doubled.first().map(|old| {
        i18n::admin::DoublesItem {
            count: doubled.len(),
            name: &old.description,
            number: old.id.number(),
        }
        .note()
    });

    let moved = moved.first().map(|(code, own, new)| {
        i18n::admin::TakesCode {
            count: moved.len(),
            code: code.to_printed(),
            ours: &own.description,
            theirs: &new.description,
        }
        .note()
    });

    let taxed = BTreeSet::from_iter(
        change
            .writes
            .iter()
            .filter(|it| it.states("tax"))
            .map(RecordWrite::key),
    );
    let tax_of = |item: &ItemId, id: &TaxId| {
        let written = change.records.iter().find_map(|record| match record {
            Record::Tax(tax) if tax.id == *id => Some(tax.clone()),
            _ => None,
        });
        let home = state.stores.iter().find(|it| it.store.tag().owns(item));
        home.and_then(|it| state.tax_in(it.store, id)).or(written)
    };

    let links = merged
        .iter()
        .flat_map(|(own, chains)| own.selling.linked.iter().chain(&chains.selling.linked));
    let mut linked =
        state.in_stores(links.clone().map(|id| (RecordSection::Items, id.0.clone())))?;
    let links = BTreeSet::from_iter(links.map(|id| id.0.clone()));
    let written = change.records.iter().map(|it| (it.key(), it));
    linked.extend(
        written
            .filter(|(key, _)| links.contains(&key.1))
            .map(|(key, it)| (key, it.clone())),
    );
    let item_of = |id: &ItemId| match linked.get(&(RecordSection::Items, id.0.clone())) {
        Some(Record::Item(item)) => Some(item.clone()),
        _ => state.item(id),
    };

    let (kits, plain): (Vec<_>, Vec<_>) = merged
        .iter()
        .cloned()
        .chain(
            kept_apart
                .iter()
                .map(|(_, own, chains)| (Item::clone(own), Item::clone(chains))),
        )
        .partition(|(own, _)| !own.selling.kit.is_empty());
    let mut lacking = admin::terms_only_in_store(&plain, &item_of);
    lacking.extend(review_kits(&kits, change, state)?);

    for (own, chains) in &mut merged {
        // A write leaves out a blank term, and the standard tax of a known item, unless one was published before.
        let id = chains.id.clone();
        let writes_tax = taxed.contains(&(RecordSection::Items, id.0.clone()))
            && (chains.tax.0 != TaxId::STANDARD
                || state.item(&id).is_none_or(|old| old.tax != chains.tax));
        let is_stated =
            |field: &str| (field == "tax" && writes_tax) || state.has_published(&id, field);

        if is_stated("tax")
            && chains.tax.at_home().is_some()
            && let Some(home) = state.stores.iter().find(|it| it.store.tag().owns(&own.id))
            && let Some(sent) = tax_of(&own.id, &chains.tax)
            && let Some(charged) = state.of_store(home.store)?.own_version_of(&sent)
        {
            chains.tax = charged;
        }
        admin::keep_unstated_terms(own, chains, &is_stated, &item_of);
    }

    let name = |it: &Item| format!("{} ({})", it.description, it.exact_price());
    let kept_apart = kept_apart.first().map(|(code, own, chains)| {
        i18n::admin::BarcodeKeptApart {
            count: kept_apart.len(),
            code: code.to_printed(),
            ours: name(own),
            theirs: name(chains),
        }
        .note()
    });

    let largest = merged
        .iter()
        .max_by_key(|(own, chains)| own.price.minor().abs_diff(chains.price.minor()));
    let summary = largest.map(|(own, chains)| {
        i18n::admin::MergesStoreItems {
            count: merged.len(),
            ours: name(own),
            theirs: name(chains),
        }
        .note()
    });

    let mut scheduled = BTreeSet::new();
    let mut regrouping = Vec::new();
    for store in &state.stores {
        let tag = store.store.tag();
        let of_store = Vec::from_iter(merged.iter().filter(|(own, _)| tag.owns(&own.id)));
        let split_here = Vec::from_iter(split_off.iter().filter(|(own, _)| tag.owns(*own)));
        if of_store.is_empty() && split_here.is_empty() {
            continue;
        }

        scheduled.extend(state.scheduled_items(store, of_store.iter().map(|(own, _)| &own.id))?);

        let pairs = of_store
            .iter()
            .map(|(own, chains)| (own.clone(), admin::regrouped(own, chains)));
        let own = state.of_store(store.store)?;
        let split_pairs = split_here.iter().filter_map(|(id, chains)| {
            let sold = (&own as &dyn Reference).current_item(id)?;
            (sold.id != chains.id).then(|| (sold, Item::clone(chains)))
        });
        regrouping.extend(admin::review_regrouping(
            &pairs.chain(split_pairs).collect_vec(),
            &own.settings,
            &own.promotions(),
        ));
        own.check()?;
    }

    Ok(summary
        .into_iter()
        .chain(doubled)
        .chain(moved)
        .chain(kept_apart)
        .chain(review_shipped_copies(&merged, state)?)
        .chain(lacking)
        .chain(distinct(regrouping))
        .chain(admin::merge_effects(&merged, &scheduled, &tax_of, &item_of))
        .collect())
}

/// Points out the terms that only a store's kit has, through its components. Each pair has that kit first.
fn review_kits(
    pairs: &[(Item, Item)],
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Vec<Note>> {
    if pairs.is_empty() {
        return Ok(Vec::new());
    }

    let written = change.records.iter().filter_map(|record| match record {
        Record::Item(item) => Some((&item.id, item)),
        _ => None,
    });
    let written = BTreeMap::from_iter(written);
    let in_chain = |id: &ItemId| written.get(id).copied().cloned().or_else(|| state.item(id));

    let mut notes = Vec::new();
    for store in &state.stores {
        let mut here = pairs
            .iter()
            .filter(|(own, _)| store.store.tag().owns(&own.id))
            .peekable();
        if here.peek().is_none() {
            continue;
        }

        let home = state.of_store(store.store)?;
        let in_store = |id: &ItemId| (&home as &dyn Reference).current_item(id);
        let sold = here.map(|(own, chains)| {
            (
                admin::with_terms_of_parts(own, &in_store),
                admin::with_terms_of_parts(chains, &in_chain),
            )
        });

        notes.extend(admin::terms_only_in_store(&sold.collect_vec(), &in_store));
        home.check()?;
    }
    Ok(notes)
}

/// Points out the stores that will not merge their copy of an item, because it was shipped to them without its code.
fn review_shipped_copies(merged: &[(Item, Item)], state: &ScopeState<'_>) -> Result<Option<Note>> {
    let keys = merged
        .iter()
        .map(|(own, _)| (RecordSection::Items, own.id.0.clone()));
    let mut published = state.published_anywhere(&keys.collect_vec())?;

    let mut copies = Vec::new();
    for (own, chains) in merged {
        let key = (RecordSection::Items, own.id.0.clone());
        for write in published.remove(&key).into_iter().flatten() {
            if let Some(Record::Item(copy)) = write.record.apply(None)
                && copy.replacement().is_none()
                && !copy.is_same_goods(chains)
                && let Some(store) = state.stores.iter().find(|it| {
                    write.scope == PublishScope::Store(it.store) && !it.store.tag().owns(&own.id)
                })
            {
                copies.push((&store.name, &own.description));
            }
        }
    }

    Ok(copies.first().map(|(store, name)| {
        let count = copies.len();
        i18n::admin::KeepsShippedCopy { count, store, name }.note()
    }))
}

/// Points out that taking a barcode off an item does not separate the stores' items that it has merged.
pub(super) fn review_lasting_merges(
    items: &[&Item],
    state: &ScopeState<'_>,
) -> Result<Option<Note>> {
    for item in items {
        let old_codes = state.item(&item.id).into_iter().flat_map(|old| old.codes);
        let dropped = Vec::from_iter(old_codes.filter(|code| !item.codes.contains(code)));
        if dropped.is_empty() {
            continue;
        }

        let holders = state
            .holders_in_stores(dropped.into_iter())?
            .into_values()
            .flatten();
        for record in state
            .in_stores(holders.map(|id| (RecordSection::Items, id.0)))?
            .values()
        {
            if let Record::Item(own) = record
                && own.replacement() == Some(&item.id)
            {
                return Ok(Some(
                    i18n::admin::StaysMerged {
                        ours: &own.description,
                        theirs: &item.description,
                    }
                    .note(),
                ));
            }
        }
    }
    Ok(None)
}

/// Points the edits of a store's own items at the chain's items that they are about to be merged into. The store merges
/// them as soon as it is online, and an edit of the merged item would have no effect.
pub(in crate::publishing) fn follow_pending_merges(
    writes: &mut [RecordWrite],
    state: &ScopeState<'_>,
) -> Result<()> {
    if state.stores.len() > 1 {
        return Ok(());
    }

    let mut ids = Vec::new();
    let mut items = Vec::new();
    for write in writes {
        let identifies = identifies(write, state);
        if let RecordWrite::Item(id, _) = write
            && !identifies
            && id.is_from_a_store()
            && let Some(own) = state.item(id).filter(|it| !it.archived)
        {
            ids.push(id);
            items.push(own);
        }
    }

    let counterparts = state.counterparts(&items)?;
    for (id, own) in ids.into_iter().zip(&items) {
        let is_target = |other: &&ItemId| {
            **other != own.id
                && state
                    .item(other)
                    .is_some_and(|it| !it.archived && it.is_same_goods(own))
                && state.is_chains_item(other)
        };
        if let Some(target) = counterparts[&own.id].iter().find(is_target)
            && !state.is_chains_item(&own.id)
        {
            id.clone_from(target);
        }
    }
    Ok(())
}
