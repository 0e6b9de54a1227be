//! Finds the goods that a recall means in single stores, and those that it misses.

use std::collections::{BTreeMap, BTreeSet};

use admin::{Change, Question};
use catalog::{
    Item, ItemCode, ItemId, Recall, Record, RecordId, RecordSection, RecordWrite, Reference,
};
use i18n::Note;
use itertools::Itertools;

use super::numbers::clash;
use super::{distinct, list};
use crate::publishing::slots::published_recall;
use crate::publishing::state::ScopeState;
use crate::{PublishScope, Result};

/// Returns those of some items that the scope's stores have created, or have received from a store outside it.
fn items_in_stores(ids: impl Iterator<Item = ItemId>, state: &ScopeState<'_>) -> Result<Vec<Item>> {
    let keys = Vec::from_iter(ids.map(|id| (RecordSection::Items, id.0)));
    let mut found = state.in_stores(keys.iter().cloned())?;

    for write in state.published_anywhere(&keys)?.into_values().flatten() {
        if write.is_set()
            && state.is_reached_by(&write.scope)
            && let Some(record) = write.record.apply(None)
        {
            found.entry(write.key).or_insert(record);
        }
    }

    let items = found.into_values().filter_map(|record| match record {
        Record::Item(item) => Some(item),
        _ => None,
    });
    Ok(items.collect())
}

/// Returns the stores' items that have `label` as their number, as a PLU code or as a barcode, including those that are off
/// sale.
fn labeled_in_stores(label: &str, state: &ScopeState<'_>) -> Result<Vec<Item>> {
    let barcode = ItemCode::parse(label).ok().filter(ItemCode::is_universal);
    let code = ItemCode::parse_plu(label).ok().or(barcode);
    let holders = state.holders_in_stores(code.clone().into_iter())?;
    let numbered = state.ever_numbered(label)?.into_iter();

    // A shipped item may have left its PLU code to one of the receiver's.
    let mut items = items_in_stores(numbered.chain(holders.into_values().flatten()), state)?;
    items.retain(|it| {
        it.id.number() == label || code.iter().any(|code| it.label_codes().contains(code))
    });
    Ok(items)
}

/// Returns the versions of one of head office's items that only some of the scope's stores have.
fn reached_pilots(id: &ItemId, state: &ScopeState<'_>) -> Result<Vec<Item>> {
    let pilots = state.pilot_items([id.clone()].into_iter())?.into_iter();
    let reached = pilots.filter(|(scope, _)| state.is_reached_by(scope));
    Ok(reached.map(|(_, item)| item).collect())
}

/// Returns the other ids and the barcodes under which stores may sell a recalled item, even stores that join later. A
/// number or a barcode that the scope lacks stands for each store's item that has it.
pub(in crate::publishing) fn other_names(
    item: &ItemId,
    state: &ScopeState<'_>,
) -> Result<BTreeSet<ItemId>> {
    let meant = if item.is_from_a_store() {
        items_in_stores([item.clone()].into_iter(), state)?
    } else if state.item(item).is_none() {
        labeled_in_stores(item.number(), state)?
    } else {
        Vec::new()
    };

    let mut names = BTreeSet::new();
    for own in meant.into_iter().filter(|it| it.id.is_from_a_store()) {
        names.extend(own.label_codes().filter_map(ItemCode::recall_key));
        names.extend(state.copies_of(&own.id)?);
        names.insert(own.id);
    }

    for pilot in reached_pilots(item, state)? {
        names.extend(pilot.label_codes().filter_map(ItemCode::recall_key));
    }

    names.remove(item);
    Ok(names)
}

/// Returns the new items that replace recalled goods of a store, each with that recall. Only the recalls of the scopes
/// that `is_wanted` accepts count. A recall under a barcode reaches such an item anyway, but goods without one are recalled
/// only by their ids.
fn recalled_successors<'c>(
    change: &'c Change,
    is_wanted: &dyn Fn(&PublishScope) -> bool,
    state: &ScopeState<'_>,
) -> Result<Vec<(&'c Item, Recall)>> {
    let identified = change
        .writes
        .iter()
        .filter(|it| it.states("description") || it.states(Record::CODES));
    let identified = BTreeSet::from_iter(identified.map(RecordWrite::key));
    let items = change.records.iter().filter_map(|record| match record {
        Record::Item(item)
            if identified.contains(&record.key()) && super::is_new_or_relabeled(item, state) =>
        {
            Some(item)
        }
        _ => None,
    });
    let items = Vec::from_iter(items);
    if items.is_empty() {
        return Ok(Vec::new());
    }

    let mut by_item = BTreeMap::<_, Vec<_>>::new();
    for write in state.all_published(RecordSection::Recalls)? {
        if is_wanted(&write.scope) {
            by_item
                .entry(ItemId(write.key.1.clone()))
                .or_default()
                .push(write);
        }
    }

    // The same goods share a number or a code.
    let labels = |item: &Item| {
        let codes = item.codes.iter().cloned();
        Vec::from_iter(codes.chain([ItemCode::internal(item.id.number())]))
    };
    let mut by_label = BTreeMap::<_, Vec<&Item>>::new();
    for item in items {
        for label in labels(item) {
            by_label.entry(label).or_default().push(item);
        }
    }

    let mut found = Vec::new();
    for own in items_in_stores(by_item.keys().cloned(), state)? {
        let Some(recall) = by_item.get(&own.id).and_then(published_recall) else {
            continue;
        };

        let is_covered = |new: &Item| {
            let shared = new.codes.iter().filter(|it| own.codes.contains(it));
            let mut keys = shared.filter_map(ItemCode::recall_key);
            keys.any(|key| by_item.get(&key).and_then(published_recall).is_some())
        };
        let candidates = labels(&own)
            .into_iter()
            .filter_map(|label| by_label.get(&label));
        for new in candidates.flatten().unique_by(|it| &it.id) {
            if new.id != own.id && new.is_same_goods(&own) && !is_covered(new) {
                found.push((*new, recall.clone()));
            }
        }
    }
    Ok(found)
}

/// Returns the recalls that the chain's items take over from the stores' items that are merged into them.
pub(in crate::publishing) fn inherited_recalls(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Vec<RecordWrite>> {
    let covers_all = |scope: &PublishScope| state.lineage.contains(&scope.to_string());

    let found = recalled_successors(change, &covers_all, state)?.into_iter();
    let inherited = found.map(|(new, recall)| {
        let item = new.id.clone();
        RecordWrite::Recall(Recall { item, ..recall })
    });
    Ok(inherited.collect())
}

/// Points out the recalls that a new item cannot take over, because that would extend them to more stores.
pub(super) fn review_narrower_recalls(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Vec<Note>> {
    let covers_some = |scope: &PublishScope| {
        state.is_reached_by(scope) && !state.lineage.contains(&scope.to_string())
    };

    let found = recalled_successors(change, &covers_some, state)?.into_iter();
    let notes = found.map(|(new, recall)| {
        i18n::admin::RecallNotInherited {
            name: &new.description,
            reason: recall.reason,
            number: new.id.number(),
        }
        .note()
    });
    Ok(distinct(notes.collect()).collect())
}

/// Points out the new items that arrive recalled, because a recall has named their number while it meant a store's item.
pub(super) fn review_recalled_newcomers(
    items: &[&Item],
    state: &ScopeState<'_>,
) -> Result<Vec<Note>> {
    let mut new = items.to_vec();
    new.retain(|it| !it.id.is_from_a_store() && state.item(&it.id).is_none());
    if new.is_empty() {
        return Ok(Vec::new());
    }

    let recalls = state.all_slots(RecordSection::Recalls)?;
    let notes = new.into_iter().filter_map(|item| {
        let slots = recalls.get(&(RecordSection::Recalls, item.id.0.clone()))?;
        let question = i18n::admin::RecallStays {
            name: &item.description,
            reason: published_recall(&slots.published)?.reason,
        };
        Some(question.note())
    });
    Ok(distinct(notes.collect()).collect())
}

/// Asks about a recall by a number or a PLU code that stands for different goods in different stores.
pub(super) fn review_recalled_numbers(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Option<Note>> {
    for record in &change.records {
        let Record::Recall(Recall { item, .. }) = record else {
            continue;
        };
        if item.is_from_a_store() || state.item(item).is_some() {
            continue;
        }

        // A barcode means the same goods everywhere, whatever the stores call them.
        let number = item.number();
        if ItemCode::parse(number).is_ok_and(|it| it.is_universal()) {
            continue;
        }

        let mut found = labeled_in_stores(number, state)?;
        found.extend(reached_pilots(item, state)?);
        let found = Vec::from_iter(found.into_iter().map(Record::Item));

        let mut pairs = found.iter().array_combinations();
        if let Some(names) = pairs.find_map(|[one, other]| clash(one, other)) {
            let names = names.join(", ");
            return Ok(Some(i18n::admin::RecallsNamesakes { number, names }.note()));
        }
    }
    Ok(None)
}

/// Returns every id and barcode under which a recall of an item reaches the stores.
fn all_names(item: &ItemId, state: &ScopeState<'_>) -> Result<BTreeSet<ItemId>> {
    let mut names = other_names(item, state)?;
    names.insert(item.clone());

    let codes = state.item(item).into_iter().flat_map(|it| it.codes);
    names.extend(codes.filter_map(|it| it.recall_key()));
    Ok(names)
}

/// Points out the stores in which a recall of single lots would not stop an ordinary scan.
pub(super) fn review_unchecked_lots(change: &Change, state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let mut recalls = Vec::new();
    for record in &change.records {
        if let Record::Recall(recall) = record
            && !recall.all_lots
            && !recall.is_lifted()
        {
            recalls.push((recall, all_names(&recall.item, state)?));
        }
    }

    let mut notes = Vec::new();
    for store in &state.stores {
        if recalls.is_empty() {
            break;
        }

        // One store is example enough for each recall.
        let own = state.of_store(store.store)?;
        let records: &dyn Reference = &own;
        recalls.retain(|(recall, names)| {
            let by_barcode = |name: &ItemId| {
                let code = ItemCode::parse(&name.0)
                    .ok()
                    .filter(ItemCode::is_universal)?;
                records.current_item(&records.item_by_code(&code)?.id)
            };
            let mut sold = names
                .iter()
                .filter_map(|name| records.current_item(name).or_else(|| by_barcode(name)));

            let question = sold.find_map(|mut item| {
                item.description = format!("{} ({})", item.description, store.name);
                admin::review_unchecked_lots(recall, &item)
            });
            let is_checked = question.is_none();
            notes.extend(question);
            is_checked
        });
        own.check()?;
    }
    Ok(distinct(notes).collect())
}

/// Names the lots that lifting a recall releases. They may come from several recalls, and from other scopes.
pub(super) fn review_lifted_recalls(change: &Change, state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let mut notes = Vec::new();
    for record in &change.records {
        let lifted = match record {
            Record::Recall(recall) if recall.is_lifted() => &recall.item,
            _ => continue,
        };

        let item = state.item(lifted);
        let names = all_names(lifted, state)?;

        let keys = Vec::from_iter(names.into_iter().map(|id| (RecordSection::Recalls, id.0)));
        let standing = state.published_anywhere(&keys)?;

        let mut released = Vec::new();
        for (writes, store) in standing.values().cartesian_product(&state.stores) {
            let scopes = store.scopes();
            released.extend(published_recall(
                writes.iter().filter(|it| scopes.contains(&it.scope)),
            ));
        }

        for record in &change.records {
            if let Record::Recall(again) = record
                && again.item == *lifted
            {
                released = released.iter().map(|old| old.without(again)).collect();
            }
        }
        released.retain(|it| !it.is_lifted());

        let name = item.as_ref().map_or(lifted.number(), |it| &it.description);
        notes.extend(admin::review_released_lots(name, &released));
    }
    Ok(distinct(notes).collect())
}

/// The recalls that stop less than their author may expect.
#[derive(Default)]
pub(in crate::publishing) struct RecallDoubts {
    /// The numbers and barcodes of the recalls that match no item.
    unmatched: BTreeSet<String>,
    /// The goods that single stores sell under a recalled number, and that the recall does not mean.
    unrecalled: BTreeSet<String>,
}

impl RecallDoubts {
    /// Checks the recalls of a page, which has read its file itself.
    pub fn of_writes(writes: &[RecordWrite], state: &ScopeState<'_>) -> Result<RecallDoubts> {
        let mut doubts = RecallDoubts::default();
        for write in writes {
            if let RecordWrite::Recall(recall) = write
                && !recall.is_lifted()
            {
                doubts.add(
                    recall.item.number(),
                    std::slice::from_ref(write),
                    state,
                    state,
                )?;
            }
        }
        Ok(doubts)
    }

    /// Checks the writes that recall whatever has the label `named`. `staged` has the scope's records as the earlier rows
    /// of a file leave them.
    pub fn add(
        &mut self,
        named: &str,
        writes: &[RecordWrite],
        staged: &dyn Reference,
        state: &ScopeState<'_>,
    ) -> Result<()> {
        if recalls_an_item(writes, staged, state)? {
            self.unrecalled
                .extend(unrecalled_namesakes(named, writes, staged, state)?);
        } else {
            self.unmatched.insert(named.to_owned());
        }
        Ok(())
    }

    pub fn questions(&self) -> Vec<Question> {
        let mut notes = Vec::new();
        if !self.unmatched.is_empty() {
            let (count, names) = (self.unmatched.len(), list(&self.unmatched));
            notes.push(i18n::admin::RecallUnmatched { count, names }.note());
        }
        if !self.unrecalled.is_empty() {
            let names = list(&self.unrecalled);
            notes.push(i18n::admin::RecallMissesNamesakes { names }.note());
        }
        notes.into_iter().map(Question).collect()
    }
}

/// Returns whether one of a row's recalls names an item that some of the scope's stores have.
fn recalls_an_item(
    writes: &[RecordWrite],
    staged: &dyn Reference,
    state: &ScopeState<'_>,
) -> Result<bool> {
    let mut meant = BTreeSet::new();
    for (_, id) in writes.iter().map(RecordWrite::key) {
        let id = ItemId(id);
        if staged.item(&id).is_some() {
            return Ok(true);
        }

        if !id.is_from_a_store() {
            if let Ok(code) = ItemCode::parse(&id.0)
                && state.holder_in_a_store(&code, &id)?.is_some()
            {
                return Ok(true);
            }
            meant.extend(state.ever_numbered(id.number())?);
        }
        meant.insert(id);
    }

    let keys = Vec::from_iter(meant.into_iter().map(|id| (RecordSection::Items, id.0)));
    let mut published = state.published_anywhere(&keys)?.into_values().flatten();

    Ok(
        published.any(|it| it.creates() && state.is_reached_by(&it.scope))
            || !state.in_stores(keys.into_iter())?.is_empty(),
    )
}

/// Describes the stores' other items with the number by which a row recalls one of the scope's items, or with its PLU code.
fn unrecalled_namesakes(
    named: &str,
    writes: &[RecordWrite],
    staged: &dyn Reference,
    state: &ScopeState<'_>,
) -> Result<Vec<String>> {
    let mut ids = writes.iter().map(|it| ItemId(it.key().1));
    let Some(recalled) = ids.find_map(|id| staged.item(&id)) else {
        return Ok(Vec::new());
    };

    let is_missed = |own: &Item| {
        let sold_as = own.replacement().unwrap_or(&own.id);
        let is_on_sale = !own.archived || own.replacement().is_some();

        // A recall also reaches whatever has one of its item's barcodes.
        let mut barcodes = own.codes.iter().filter(|it| it.is_universal());
        let is_recalled = *sold_as == recalled.id || barcodes.any(|it| recalled.codes.contains(it));

        is_on_sale && !is_recalled
    };

    // A store may sell the same goods under the item's PLU code, but in another unit.
    let plus = recalled
        .codes
        .iter()
        .filter(|it| matches!(it, ItemCode::Plu(_)));
    let labels = plus.map(ItemCode::to_printed).chain([named.to_owned()]);

    let mut missed = Vec::new();
    for label in labels.unique() {
        let items = labeled_in_stores(&label, state)?
            .into_iter()
            .filter(is_missed);
        missed.extend(items.map(|own| format!("{} ({label})", own.description)));
    }
    Ok(missed)
}
