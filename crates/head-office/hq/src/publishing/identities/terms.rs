//! Asks before an item reaches stores without the minimum age, deposit or sales rules that others give it.

use std::collections::{BTreeMap, BTreeSet};

use admin::{AdminState, Change};
use catalog::{
    Category, CategoryDefaults, Item, ItemCode, ItemId, ItemValue, Record, RecordId, RecordKey,
    RecordSection, RecordWrite, Reference, TaxId,
};
use i18n::Note;
use itertools::Itertools;

use super::{NAMES_MAX, distinct, list, new_items};
use crate::publishing::opening::COMPARED_STORES_MAX;
use crate::publishing::slots::published_recall;
use crate::publishing::state::{LOOKUPS_MAX, ScopeState};
use crate::{PublishScope, Result};

/// The fields besides the price that decide what a customer pays, and who may buy.
const TERMS: [&str; 5] = ItemValue::fields(["tax", "age_min", "deposit", "linked", "kit"]);

/// Asks about writes that are enough to create a store's item in other stores, but leave out some of its terms.
pub(super) fn review_partial_adoptions(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Option<Note>> {
    if state.is_one_store() {
        return Ok(None);
    }

    let adopts = |write: &&RecordWrite| {
        matches!(write, RecordWrite::Item(id, _)
            if id.is_from_a_store() && write.creates() && !state.is_chains_item(id))
    };
    let writes = change.writes.iter().filter(adopts).collect_vec();
    let in_stores = state.in_stores(writes.iter().map(|it| it.key()))?;

    let mut partial = writes.iter().filter_map(|write| {
        let own = in_stores.get(&write.key())?;
        match own {
            Record::Item(item) if leaves_out_terms(write, own) => Some(&item.description),
            _ => None,
        }
    });

    Ok(partial.next().map(|name| {
        let count = 1 + partial.count();
        i18n::admin::AdoptsWithoutTerms { count, name }.note()
    }))
}

/// Returns whether the item that `write` creates lacks a term that it has `elsewhere`.
fn leaves_out_terms(write: &RecordWrite, elsewhere: &Record) -> bool {
    write.apply(None).is_some_and(|created| {
        let is_lost = |field: &&str| {
            !write.states(field) && elsewhere.field_value(field) != created.field_value(field)
        };
        TERMS.iter().any(is_lost)
    })
}

/// Asks the same about an item that head office has published to other stores before.
pub(super) fn review_partial_rollouts(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Option<Note>> {
    let created = change.writes.iter().filter_map(|write| match write {
        RecordWrite::Item(id, _) if write.creates() => Some((id, write)),
        _ => None,
    });
    let created = BTreeMap::from_iter(created);

    let mut partial = BTreeMap::new();
    for (_, pilot) in state.pilot_items(created.keys().copied().cloned())? {
        let record = Record::Item(pilot.clone());
        if created
            .get(&pilot.id)
            .is_some_and(|it| leaves_out_terms(it, &record))
        {
            partial.insert(pilot.id, pilot.description);
        }
    }

    let count = partial.len();
    let first = partial.into_values().next();
    Ok(first.map(|name| i18n::admin::ExtendsWithoutTerms { count, name }.note()))
}

/// Asks about a store's items that spread to others without the changes that are scheduled for them there.
pub(super) fn review_scheduled_adoptions(items: &[&Item], state: &ScopeState<'_>) -> Option<Note> {
    let mut adopted = items.to_vec();
    adopted.retain(|it| {
        it.id.is_from_a_store() && !state.is_published(RecordSection::Items, &it.id.0)
    });
    if adopted.is_empty() || state.is_one_store() {
        return None;
    }

    let scheduled = state.scheduled_among(&adopted.iter().map(|it| &it.id).collect());
    let name = &adopted
        .iter()
        .find(|it| scheduled.contains(&it.id))?
        .description;
    let count = scheduled.len();
    Some(i18n::admin::AdoptsScheduled { count, name }.note())
}

/// Asks about items for several stores, including later ones, that need an item which only one of them has.
pub(super) fn review_local_companions(change: &Change, state: &ScopeState<'_>) -> Option<Note> {
    if state.is_one_store() {
        return None;
    }

    let spreading = change
        .writes
        .iter()
        .filter(|it| it.creates() || admin::COMPANION_FIELDS.iter().any(|field| it.states(field)));
    let spreading = BTreeSet::from_iter(spreading.map(RecordWrite::key));

    // The rules ask about the items that the scope lacks altogether.
    admin::review_missing_companions(&change.records, &|item, id| {
        spreading.contains(&(RecordSection::Items, item.id.0.clone()))
            && state.item(id).is_some()
            && !state.is_published(RecordSection::Items, &id.0)
    })
}

/// Asks about items that spread to other stores without the recall that some have.
pub(super) fn review_recalled_adoptions(
    items: &[&Item],
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Option<Note>> {
    let created = change.writes.iter().filter(|it| it.creates());
    let created = BTreeSet::from_iter(created.map(RecordWrite::key));
    let is_home =
        |id: &ItemId| state.is_one_store() && state.stores.iter().any(|it| it.store.tag().owns(id));
    let is_adopted = |it: &&&Item| {
        created.contains(&(RecordSection::Items, it.id.0.clone()))
            && !is_home(&it.id)
            && !state.is_chains_item(&it.id)
            && !state.is_published(RecordSection::Recalls, &it.id.0)
    };

    let key = |item: &Item| (RecordSection::Recalls, item.id.0.clone());
    let adopted = Vec::from_iter(items.iter().filter(is_adopted));
    let keys = Vec::from_iter(adopted.iter().map(|it| key(it)));
    let own = state.in_stores(keys.iter().cloned())?;
    let published = state.published_anywhere(&keys)?;

    let reason_for = |key: &RecordKey| match own.get(key) {
        Some(Record::Recall(recall)) if !recall.is_lifted() => Some(recall.reason.clone()),
        _ => {
            let writes = published.get(key)?;
            let in_scope = |scope| published_recall(writes.iter().filter(|it| it.scope == scope));
            Some(
                writes
                    .iter()
                    .find_map(|it| in_scope(it.scope.clone()))?
                    .reason,
            )
        }
    };

    let mut recalled = adopted
        .iter()
        .filter_map(|it| Some((&it.description, reason_for(&key(it))?)));
    Ok(recalled.next().map(|(name, reason)| {
        let count = 1 + recalled.count();
        i18n::admin::AdoptsRecalled {
            count,
            name,
            reason,
        }
        .note()
    }))
}

/// Asks about new items that leave their tax or minimum age to the stores' own defaults, which others lack, if only
/// because they open later.
pub(super) fn review_uneven_defaults(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Option<Note>> {
    let mut new = new_items(change, state);
    new.retain(|it| !it.archived && !it.id.is_from_a_store());
    if new.is_empty() || state.is_one_store() {
        return Ok(None);
    }

    let mut settings = Vec::new();
    for store in &state.stores {
        settings.push((&store.name, state.of_store(store.store)?.settings));
    }

    // Returns the stores that lack a default, or `None` if all do.
    let lacking = |category: &Category, is_set: fn(CategoryDefaults) -> bool| {
        let stores = settings
            .iter()
            .filter(|(_, it)| !is_set(it.defaults_of(category)));
        let names = Vec::from_iter(stores.map(|(name, _)| *name));
        (names.len() < settings.len()).then_some(names)
    };
    let has_tax = |it: CategoryDefaults| it.tax.is_some_and(|id| id.0 != TaxId::STANDARD);
    let has_age = |it: CategoryDefaults| it.age_min.is_some_and(|years| years > 0);

    let taxed = change.writes.iter().filter(|it| it.states("tax"));
    let taxed = BTreeSet::from_iter(taxed.map(|it| it.key().1));

    let mut count = 0;
    let mut first = None;
    let mut by_category = BTreeMap::new();
    for item in new {
        let [tax, age] = by_category
            .entry(item.category())
            .or_insert_with_key(|it| [lacking(it, has_tax), lacking(it, has_age)]);

        let is_tax_open = item.tax.0 == TaxId::STANDARD && !taxed.contains(&item.id.0);
        let is_age_open = item.age_min.is_none();
        let tax = if is_tax_open { tax.as_ref() } else { None };
        let age = if is_age_open { age.as_ref() } else { None };

        if tax.is_some() || age.is_some() {
            count += 1;
            first
                .get_or_insert_with(|| (item, list(tax.into_iter().chain(age).flatten().unique())));
        }
    }

    Ok(first.map(|(item, stores)| {
        let name = &item.description;
        let question = i18n::admin::UnevenDefaults { count, name }.note();
        if stores.is_empty() {
            question
        } else {
            question.followed_by(i18n::admin::WithoutDefaults { stores }.note())
        }
    }))
}

/// Returns the id of an item's product. An item without variants gives its id to the product that it becomes.
fn product_of(item: &Item) -> &str {
    item.product().map_or(&item.id.0, |it| &it.0)
}

/// Asks about new items that lack a term which is usual in their category in one of the oldest stores.
pub(super) fn review_neighbors_in_stores(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Option<Note>> {
    let mut new = new_items(change, state);

    // A new variant takes its terms from the others in each store.
    if new.iter().any(|it| it.product().is_some()) {
        let mut products = BTreeSet::new();
        state.each_item(&mut |item| _ = products.insert(product_of(item).to_owned()));
        new.retain(|it| it.product().is_none_or(|id| !products.contains(&id.0)));
    }

    // The rules ask about what the whole scope has.
    if new.is_empty() || state.stores.len() < 2 || admin::review_neighbors(&new, state).is_some() {
        return Ok(None);
    }

    let oldest_first = state.stores.iter().sorted_by_key(|it| it.enrolled_ms);
    for store in oldest_first.take(COMPARED_STORES_MAX) {
        let own = state.of_store(store.store)?;
        let question = admin::review_neighbors(&new, &own);
        own.check()?;

        if question.is_some() {
            return Ok(question);
        }
    }
    Ok(None)
}

/// Asks about new variants that take a term from the scope's other variants, where some store's have another.
pub(super) fn review_variants_in_stores(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Vec<Note>> {
    let mut new = BTreeMap::<_, Vec<_>>::new();
    for write in change.writes.iter().filter(|it| it.creates()) {
        if let Some(Record::Item(item)) = write.apply(None)
            && let Some(product) = item.product()
            && state.item(&item.id).is_none()
        {
            new.entry(product.0.clone())
                .or_default()
                .push((write, item));
        }
    }
    if new.is_empty() || state.stores.len() < 2 {
        return Ok(Vec::new());
    }

    let mut variants = BTreeMap::new();
    state.each_item(&mut |item| {
        if let Some(added) = new.get(product_of(item)).filter(|_| !item.archived) {
            let key = (RecordSection::Items, item.id.0.clone());
            variants.insert(key, (item.clone(), added));
        }
    });

    if variants.is_empty() {
        return Ok(Vec::new());
    }

    let deviating = state.stores_with_own_versions(&variants.keys().collect_vec(), &TERMS)?;
    let common = admin::banned_goods(state);

    let mut notes = Vec::new();
    for store in &state.stores {
        let own = state.of_store(store.store)?;
        let bans = admin::banned_goods(&own);
        own.check()?;

        let is_banned = |item: &Item| bans.iter().any(|it| it.matches_item(item));

        let banned = variants.values().filter(|(old, _)| is_banned(old));
        let mut added = banned.flat_map(|(_, added)| added.iter().map(|(_, new)| new));
        if bans != common
            && let Some(free) = added.find(|it| !is_banned(it))
        {
            let name = format!("{} ({})", free.description, store.name);
            notes.push(i18n::admin::LeavesBan { name }.note());
        }
    }

    for (store, keys) in deviating {
        let own = state.of_store(store)?;
        let describe = |item: &Item| admin::describe_sale_terms(item, &own);

        if keys.len() > LOOKUPS_MAX {
            own.load_catalog();
        }

        let existing = keys.iter().filter_map(|key| variants.get(key));

        // Variants with the same terms need only one comparison.
        let mut pairs = existing.flat_map(|(old, added)| {
            let distinct = added
                .iter()
                .unique_by(|(write, _)| TERMS.map(|field| write.field_value(field)));
            distinct.map(move |new| (old, new))
        });
        let differing = pairs.find_map(|(chains, (write, added))| {
            let local = own.item(&chains.id).filter(|it| !it.archived)?;

            // The store fills in the terms that are left open.
            let blank = Item::blank(added.id.clone(), added.price.currency());
            let [chains, written, blank] =
                [chains, added, &blank].map(|it| Record::Item(it.clone()));
            let mut sold = Record::Item(local.clone());
            for field in TERMS.into_iter().filter(|field| write.states(field)) {
                let value = written.field_value(field);
                let is_open = field != "tax" && value == blank.field_value(field);
                if !is_open && value == chains.field_value(field) {
                    sold.copy_field(&written, field);
                }
            }
            let Record::Item(sold) = sold else {
                return None;
            };

            let [terms, usual] = [&sold, &local].map(describe);
            let is_unlike = terms != usual;
            let question = i18n::admin::UnlikeVariants {
                store: &own.stores[0].name,
                name: &added.description,
                terms,
                other: &local.description,
                usual,
            };
            is_unlike.then(|| question.note())
        });
        notes.extend(differing);
        own.check()?;
    }
    Ok(distinct(notes).collect())
}

/// Returns whether a rule or a promotion may select one version of an item and not the other.
pub(in crate::publishing) fn is_regrouped(old: &Item, new: &Item) -> bool {
    old.category() != new.category()
        || old.brand != new.brand
        || old.line_attributes() != new.line_attributes()
}

/// Asks about items that move out of a store's rules or promotions, or to a category for which it has defaults of its own. Only new
/// items get those.
pub(super) fn review_moves(change: &Change, state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let moved = change.records.iter().filter_map(|record| match record {
        Record::Item(new) => {
            let old = state.item(&new.id)?;
            is_regrouped(&old, new).then_some((old, new))
        }
        _ => None,
    });
    let moved = moved.collect_vec();
    if moved.is_empty() || state.stores.len() < 2 {
        return Ok(Vec::new());
    }

    let key = |item: &Item| (RecordSection::Items, item.id.0.clone());
    let keys = moved.iter().map(|(old, _)| key(old)).collect_vec();
    let writers = state.writers_of(&keys.iter().collect_vec())?;

    let mut escapes = Vec::new();
    let mut missed = Vec::new();
    for store in &state.stores {
        let own = state.of_store(store.store)?;

        // A store may have put the item into a department of its own.
        let pairs = moved.iter().map(|(chains, new)| {
            let is_edited = writers.contains(&(store.store, key(chains)));
            let edited = is_edited.then(|| own.item(&chains.id)).flatten();
            match edited {
                Some(old) => (old.clone(), admin::regrouped(&old, new)),
                None => (chains.clone(), Item::clone(new)),
            }
        });
        escapes.extend(admin::review_regrouping(
            &pairs.collect_vec(),
            &own.settings,
            &own.promotions(),
        ));

        let misses_defaults = |item: &&Item| {
            let [defaults, chains] =
                [&own, state].map(|it| it.settings.defaults_of(&item.category()));
            let has_defaults = |it: &Item| {
                defaults.age_min.unwrap_or(0) <= it.age_min.unwrap_or(0)
                    && defaults.tax.as_ref().is_none_or(|tax| *tax == it.tax)
            };
            defaults != chains
                && !has_defaults(item)
                && !own.item(&item.id).is_some_and(|it| has_defaults(&it))
        };
        let recategorized = moved
            .iter()
            .filter(|(old, new)| old.category() != new.category());
        if let Some(item) = recategorized.map(|(_, new)| *new).find(misses_defaults) {
            missed.push((&item.description, &store.name));
        }
        own.check()?;
    }

    let missed = missed.into_iter().into_group_map();
    let missed = missed
        .into_iter()
        .sorted()
        .take(NAMES_MAX)
        .map(|(name, stores)| {
            let store = stores.iter().join(", ");
            i18n::admin::MissesStoreDefaults { name, store }.note()
        });
    Ok(distinct(escapes).chain(missed).collect())
}

/// Asks about new category defaults that the stores' own items lack. With one store, its items follow them.
pub(super) fn review_defaults_in_stores(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Vec<Note>> {
    let before = &*state.settings;
    let after = change.records.iter().find_map(|record| match record {
        Record::Settings(after) if after.categories != before.categories => Some(after),
        _ => None,
    });
    let Some(after) = after.filter(|_| state.stores.len() > 1) else {
        return Ok(Vec::new());
    };

    let mut keys = Vec::new();
    for store in &state.stores {
        keys.extend(state.own_items_in(store.store, |it| {
            before.defaults_of(it) != after.defaults_of(it)
        })?);
    }
    keys.retain(|(section, id)| !state.is_published(*section, id));

    let records = state.in_own_stores(keys.into_iter())?;
    let own = records.values().filter_map(|record| match record {
        Record::Item(item) => Some(item),
        _ => None,
    });

    let created = state
        .narrower_item_writes()?
        .into_iter()
        .filter(|it| it.creates());
    let mut pilots = state.pilot_items(created.map(|it| ItemId(it.key.1)).unique())?;
    pilots.retain(|(scope, item)| state.is_reached_by(scope) && !item.archived);

    let items = own
        .chain(pilots.iter().map(|(_, item)| item))
        .unique_by(|it| &it.id);
    Ok(super::distinct(admin::review_own_items(items, before, after)).collect())
}

/// Returns whether a change takes an item off sale, so that it needs no other any more.
fn is_archived_by(change: &Change, id: &ItemId) -> bool {
    let mut records = change.records.iter();
    records.any(|it| matches!(it, Record::Item(item) if item.id == *id && item.archived))
}

/// Asks about the effect of a change on the kits and the linked items that only some stores have, whoever has made them.
pub(super) fn review_dependents_in_stores(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Vec<Note>> {
    if state.stores.len() < 2 || !admin::concerns_dependents(&change.records, state) {
        return Ok(Vec::new());
    }

    let with_companions = |record: Record| match record {
        Record::Item(item) if item.selling.companions().next().is_some() => Some(item.id),
        _ => None,
    };
    let narrower = state
        .narrower_item_writes()?
        .into_iter()
        .filter_map(|write| {
            let blank = Item::blank(ItemId(write.key.1), state.settings.currency);
            Some((
                write.scope,
                with_companions(write.record.apply(Some(&Record::Item(blank)))?)?,
            ))
        });
    let narrower = narrower.collect_vec();

    let mut notes = Vec::new();
    for store in &state.stores {
        let scopes = store.scopes();
        let sent = narrower.iter().filter(|(scope, _)| scopes.contains(scope));
        let saved = state
            .items_saved_in(store.store)?
            .into_iter()
            .filter_map(with_companions);

        let ids = BTreeSet::from_iter(saved.chain(sent.map(|(_, id)| id.clone())));
        if ids.is_empty() {
            continue;
        }

        // The rules ask about what the whole scope has.
        let is_local = |item: &Item| {
            let shared = state
                .item(&item.id)
                .filter(|it| state.is_published(RecordSection::Items, &it.id.0));
            shared.is_none_or(|it| !it.selling.companions().eq(item.selling.companions()))
        };

        let own = state.of_store(store.store)?;
        let mut dependents =
            Vec::from_iter(ids.iter().filter_map(|id| own.item(id)).filter(is_local));
        dependents.retain(|it| !is_archived_by(change, &it.id));
        for item in &mut dependents {
            item.description = format!("{} ({})", item.description, store.name);
        }

        notes.extend(admin::review_dependents(&change.records, &dependents, &own));
        own.check()?;
    }
    Ok(distinct(notes).collect())
}

/// Returns the item that a barcode sells in one store, unless that item will keep it or be merged into the `new` one.
fn displaced_item(code: &ItemCode, new: &Item, home: &ScopeState<'_>) -> Option<Item> {
    let holder = home.item_by_code(code)?;
    let sold = (home as &dyn Reference).current_item(&holder.id)?;

    let is_own = home.stores[0].store.tag().owns(&holder.id);
    let is_chains = home.is_chains_item(&holder.id)
        && (!holder.id.is_from_a_store() || home.has_published(&holder.id, Record::CODES));
    let is_reconciled = !is_chains && sold.id == holder.id && (is_own || holder.is_same_goods(new));

    (sold.id != new.id && !is_reconciled).then_some(sold)
}

/// Says that barcodes pass from the first item of each pair to the second, and on which terms.
fn describe_passed(pairs: &[(Item, Item)], records: &ScopeState<'_>) -> Vec<Note> {
    let summary = pairs.first().map(|(old, new)| {
        i18n::admin::PassesBarcodes {
            count: pairs.len(),
            old: &old.description,
            new: &new.description,
        }
        .note()
    });
    summary
        .into_iter()
        .chain(admin::review_successors(pairs, records))
        .collect()
}

/// Asks about barcodes that pass from one of the chain's items to another, in all stores or in some. Stores merge only their
/// own items, so nothing else passes with them.
pub(super) fn review_passed_barcodes(items: &[&Item], state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let mut gained = Vec::new();
    for &item in items {
        let known = state
            .item(&item.id)
            .filter(|it| state.is_chains_item(&it.id));
        let known = known.map_or(Vec::new(), |old| old.codes);
        let new = item
            .codes
            .iter()
            .filter(|it| it.is_universal() && !known.contains(it));
        gained.extend(new.map(|code| (code, item)));
    }

    let holders = state.published_holders(gained.iter().map(|(code, _)| ItemCode::clone(code)))?;
    let mut passed = BTreeMap::new();
    for &(code, new) in &gained {
        for id in holders.get(code).into_iter().flatten() {
            if *id != new.id
                && state.is_chains_item(id)
                && let Some(old) = state.item(id)
            {
                passed.insert((RecordSection::Items, id.0.clone()), (old, new.clone()));
            }
        }
    }

    let pairs = passed.values().cloned().collect_vec();
    let mut notes = describe_passed(&pairs, state);

    let is_reviewed = |id: &ItemId| passed.contains_key(&(RecordSection::Items, id.0.clone()));
    notes.extend(review_local_holders(gained, &holders, &is_reviewed, state)?);

    for (store, keys) in state.stores_with_own_versions(&passed.keys().collect_vec(), &TERMS)? {
        let own = state.of_store(store)?;
        if keys.len() > LOOKUPS_MAX {
            own.load_catalog();
        }

        let local = keys.iter().filter_map(|key| {
            let (chains, new) = passed.get(key)?;
            let mut old = own.item(&chains.id)?;
            let [terms, usual] = [&old, chains].map(|it| admin::describe_sale_terms(it, &own));

            old.description = format!("{} ({})", old.description, own.stores[0].name);
            (terms != usual && !state.is_one_store()).then(|| (old, new.clone()))
        });
        notes.extend(admin::review_successors(&local.collect_vec(), &own));
        own.check()?;
    }
    Ok(distinct(notes).collect())
}

/// Asks about the `gained` barcodes that sell another item in only some stores. `holders` has the items that were ever
/// published or shipped with each.
fn review_local_holders(
    mut gained: Vec<(&ItemCode, &Item)>,
    holders: &BTreeMap<ItemCode, Vec<ItemId>>,
    is_reviewed: &dyn Fn(&ItemId) -> bool,
    state: &ScopeState<'_>,
) -> Result<Vec<Note>> {
    let created = state.holders_in_stores(gained.iter().map(|(code, _)| ItemCode::clone(code)))?;
    let tagged = created.values().flatten().filter(|id| id.is_from_a_store());
    let own = state.in_stores(tagged.map(|id| (RecordSection::Items, id.0.clone())))?;

    // Most barcodes are new, or belong to a store's item that will be merged, which saves reading each store.
    let is_unmerged = |id: &ItemId| {
        let record = own.get(&(RecordSection::Items, id.0.clone()));
        id.is_from_a_store()
            && !matches!(record, Some(Record::Item(it)) if it.replacement().is_some())
    };
    gained.retain(|(code, new)| {
        let published = holders.get(code).into_iter().flatten();
        let added = created
            .get(code)
            .into_iter()
            .flatten()
            .filter(|id| !is_unmerged(id));
        published
            .chain(added)
            .any(|id| *id != new.id && !is_reviewed(id))
    });

    // Only a store that has written one of those items, or was sent it, can differ from the scope.
    let key = |id: &ItemId| (RecordSection::Items, id.0.clone());
    let keys_in = |all: &BTreeMap<ItemCode, Vec<ItemId>>, code: &ItemCode| {
        Vec::from_iter(all.get(code).into_iter().flatten().map(key))
    };
    let saved = BTreeSet::from_iter(gained.iter().flat_map(|(code, _)| keys_in(&created, code)));
    let sent = Vec::from_iter(gained.iter().flat_map(|(code, _)| keys_in(holders, code)));

    let writers = state.writers_of(&saved.iter().collect_vec())?;
    let standing = state.published_anywhere(&sent)?;

    let mut places = BTreeMap::<_, BTreeSet<_>>::new();
    let writers = writers
        .into_iter()
        .map(|(store, (_, id))| (id, store))
        .into_group_map();
    for (place, (code, _)) in gained.iter().enumerate() {
        let stores = keys_in(&created, code)
            .into_iter()
            .filter_map(|(_, id)| writers.get(&id));
        let writes = keys_in(holders, code)
            .into_iter()
            .filter_map(|key| standing.get(&key));

        let own = stores.flatten().map(|store| PublishScope::Store(*store));
        for scope in own.chain(writes.flatten().map(|it| it.scope.clone())) {
            places.entry(scope).or_default().insert(place);
        }
    }

    let mut notes = Vec::new();
    for store in &state.stores {
        let scopes = store.scopes();
        let here = BTreeSet::from_iter(scopes.iter().filter_map(|it| places.get(it)).flatten());
        if here.is_empty() {
            continue;
        }

        let home = state.of_store(store.store)?;
        if here.len() > LOOKUPS_MAX {
            home.load_catalog();
        }

        let local = here.into_iter().filter_map(|&place| {
            let (code, new) = gained[place];
            let mut old = displaced_item(code, new, &home).filter(|it| !is_reviewed(&it.id))?;
            old.description = format!("{} ({})", old.description, store.name);
            Some((old, new.clone()))
        });
        notes.extend(describe_passed(&local.collect_vec(), &home));
        home.check()?;
    }
    Ok(notes)
}
