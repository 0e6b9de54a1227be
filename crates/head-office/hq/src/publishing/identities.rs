//! Asks before a publication makes two things one, or changes what a store's labels sell.
//!
//! [`admin::decide()`] sees only the records that a whole scope has. These questions need those of single stores.

use std::collections::{BTreeMap, BTreeSet};

use admin::{AdminState, Change, Question};
use catalog::{
    Category, CategoryDefaults, Employee, Item, ItemId, ItemValue, PromotionSection, Record,
    RecordId, RecordSection, RecordWrite, Reference, TaxCategory, TaxId, fold_text,
};
use i18n::Note;
use itertools::Itertools;

use super::state::ScopeState;
use crate::{Result, bail};

/// The number of different meanings of one id that a question lists.
const NAMES_MAX: usize = 5;
/// The number of people or stores that a question names.
const LISTED_MAX: usize = 30;
/// The number of questions about the rules of single stores.
const STORE_QUESTIONS_MAX: usize = 20;
/// The fields besides the price that decide what a customer pays, and who may buy.
const TERMS: [&str; 4] = ItemValue::fields(["tax", "age_min", "deposit", "kit"]);
/// The fields that decide which goods an item is. So does its unit, which is part of the price.
const IDENTIFYING: [&str; 3] = ItemValue::fields([Record::CODES, "archived", "description"]);

/// Returns at most one question of each kind, with the number of cases and the first of them.
pub(super) fn review(change: &Change, state: &ScopeState<'_>) -> Result<Vec<Question>> {
    let written = change
        .writes
        .iter()
        .filter(|it| it.creates() || identifies(it, state));
    let written = BTreeSet::from_iter(written.map(RecordWrite::key));
    let records = change.records.iter();
    let records = Vec::from_iter(records.filter(|it| written.contains(&it.key())));

    // A repeated catalog changes few items, and the others need no query.
    let items = Vec::from_iter(records.iter().filter_map(|record| match record {
        Record::Item(item) if !item.archived && is_new_or_relabeled(item, state) => Some(item),
        _ => None,
    }));

    let notes = [
        review_reused_ids(&records, state)?,
        review_lasting_merges(&items, state)?,
        review_unreached_taxes(change, state)?,
        review_missing_general_tax(change, state)?,
        review_uneven_defaults(change, state)?,
        review_last_manager(change, state)?,
        review_partial_adoptions(change, state)?,
        review_untaxed_adoptions(&items, state),
        review_taken_codes(&items, state),
        review_namesakes(&items, state)?,
        review_taken_numbers(&items, state)?,
        review_taken_names(&items, state)?,
        review_second_records(change, state)?,
        review_doubled_staff(&change.records, state)?,
    ];
    let merges = review_merges(&items, change, state)?;
    Ok(merges
        .into_iter()
        .chain(review_moves(change, state)?)
        .chain(review_local_taxes(change, state)?)
        .chain(review_brought_taxes(change, state)?)
        .chain(notes.into_iter().flatten())
        .map(Question)
        .collect())
}

/// Returns whether a write may change which goods an item is.
fn identifies(write: &RecordWrite, state: &ScopeState<'_>) -> bool {
    let changes_unit = |id, value: &ItemValue| match value {
        ItemValue::Price((.., unit)) => state.item(id).is_some_and(|old| old.sold_by != *unit),
        _ => false,
    };

    IDENTIFYING.iter().any(|field| write.states(field))
        || matches!(write, RecordWrite::Item(id, values) if values.iter().any(|it| changes_unit(id, it)))
}

fn is_new_or_relabeled(item: &Item, state: &ScopeState<'_>) -> bool {
    let is_adopted =
        item.id.is_from_a_store() && !state.is_published(RecordSection::Items, &item.id.0);
    is_adopted
        || state.item(&item.id).is_none_or(|old| {
            old.archived
                || (&old.codes, &old.description, old.sold_by)
                    != (&item.codes, &item.description, item.sold_by)
        })
}

/// Names a store's record and a new one with its id, if they are different things.
fn clash(own: &Record, new: &Record) -> Option<[String; 2]> {
    let names = match (own, new) {
        (Record::Item(own), Record::Item(new)) if !own.is_same_goods(new) => {
            [own, new].map(|it| it.description.clone())
        }
        (Record::Promotion(own), Record::Promotion(new))
            if new.section() == PromotionSection::Promotion
                && !own.is_removed()
                && !new.is_removed() =>
        {
            [own, new].map(|it| it.name())
        }
        (Record::Employee(own), Record::Employee(new)) => [own, new].map(|it| it.name.clone()),
        (Record::Tax(own), Record::Tax(new)) if own.is_other_tax(new) => {
            [own, new].map(|it| format!("{} ({})", it.name, it.rate))
        }
        _ => return None,
    };
    (fold_text(&names[0]) != fold_text(&names[1])).then_some(names)
}

/// Returns whether a change gives one of the chain's own numbers to an item or a person that the scope does not have yet.
fn claims_number(record: &Record, state: &ScopeState<'_>) -> bool {
    let (section, id) = record.key();
    let is_numbered = matches!(section, RecordSection::Items | RecordSection::Employees);

    is_numbered
        && catalog::number_in(&id) == id
        && state
            .find(section, &id)
            .is_none_or(|old| clash(&old, record).is_some())
}

/// Asks about new records under an id that a store uses for something else, whether it has created that itself or head
/// office has sent it.
fn review_reused_ids(records: &[&Record], state: &ScopeState<'_>) -> Result<Option<Note>> {
    let keys = records.iter().filter_map(|record| match record {
        Record::Item(item) if !item.id.is_from_a_store() => Some(record.key()),
        Record::Promotion(_) => Some(record.key()),
        Record::Tax(_) if state.stores.len() > 1 => Some(record.key()),
        _ => None,
    });
    let mut versions =
        state.versions_in_stores(keys.filter(|(section, id)| !state.is_published(*section, id)))?;

    let claimed = records.iter().filter(|it| claims_number(it, state));
    for record in state.created_in_other_scopes(claimed.map(|it| it.key()))? {
        versions.entry(record.key()).or_default().push(record);
    }

    let mut reused = Vec::new();
    for new in records {
        let key = new.key();
        let clashes = versions
            .get(&key)
            .into_iter()
            .flatten()
            .filter_map(|own| clash(own, new));
        let names = Vec::from_iter(clashes);
        if let Some([_, theirs]) = names.first() {
            let ours = names
                .iter()
                .map(|[ours, _]| ours)
                .unique()
                .take(NAMES_MAX)
                .join(", ");
            reused.push((key.1, ours, theirs.clone()));
        }
    }

    let count = reused.len();
    Ok(reused.first().map(|(number, ours, theirs)| {
        i18n::admin::ReusesNumber {
            count,
            number,
            ours,
            theirs,
        }
        .note()
    }))
}

/// Asks about each tax that adopted items bring from their store to the others, where other rates may be due.
fn review_brought_taxes(change: &Change, state: &ScopeState<'_>) -> Result<Vec<Note>> {
    if state.stores.len() < 2 {
        return Ok(Vec::new());
    }

    let brought = change.writes.iter().filter_map(|write| match write {
        RecordWrite::Implied(record) if let Record::Tax(tax) = &**record => Some(tax),
        _ => None,
    });
    let is_a_stores = |id: &TaxId| {
        id.at_home().is_some()
            || !(id.is_untaxed() || state.is_published(RecordSection::Taxes, &id.0))
    };

    let taxes = brought
        .unique_by(|tax| &tax.id)
        .filter(|tax| is_a_stores(&tax.id));
    let questions = taxes.filter_map(|tax| {
        let adopted = change.records.iter().find_map(|record| match record {
            Record::Item(item)
                if item.tax == tax.id
                    && item.id.is_from_a_store()
                    && !state.is_published(RecordSection::Items, &item.id.0) =>
            {
                Some(item)
            }
            _ => None,
        })?;

        Some(describe_brought_tax(&adopted.description, tax, state))
    });
    let mut questions = questions.collect_vec();

    // A tax that has come along earlier can also be chosen for another item.
    for (id, name) in named_taxes(change, state) {
        if id.at_home().is_some()
            && let Some(tax) = state.tax(&id)
        {
            questions.push(describe_brought_tax(&name, &tax, state));
        }
    }

    let questions = questions.into_iter().try_collect()?;
    Ok(distinct(questions).collect())
}

/// Asks about adopted items that take their store's exemption from tax to the others.
fn review_untaxed_adoptions(items: &[&Item], state: &ScopeState<'_>) -> Option<Note> {
    if state.stores.len() < 2 {
        return None;
    }

    let mut untaxed = items.iter().filter(|it| {
        it.is_untaxed_goods() && it.id.is_from_a_store() && state.item(&it.id).is_none()
    });

    let name = &untaxed.next()?.description;
    let count = 1 + untaxed.count();
    Some(i18n::admin::SpreadsUntaxed { count, name }.note())
}

/// Says that an item brings a tax along, and names the stores that have no version of their own.
fn describe_brought_tax(name: &str, tax: &TaxCategory, state: &ScopeState<'_>) -> Result<Note> {
    let mut stores = Vec::new();
    for store in &state.stores {
        let own = state.of_store(store.store)?;
        let has_own = match tax.id.at_home() {
            Some(_) => own.own_version_of(tax).is_some(),
            None => own.tax(&tax.id).is_some(),
        };
        own.check()?;

        if !has_own {
            stores.push(&store.name);
        }
    }

    let question = i18n::admin::BringsTax {
        name,
        tax: &tax.name,
        rate: tax.rate,
    };
    if stores.is_empty() {
        return Ok(question.note());
    }

    let stores = list(stores);
    Ok(question
        .note()
        .followed_by(i18n::admin::ChargedIn { stores }.note()))
}

/// Asks about writes that are enough to create a store's item in other stores, but leave out some of its terms.
fn review_partial_adoptions(change: &Change, state: &ScopeState<'_>) -> Result<Option<Note>> {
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
        let Record::Item(item) = own else {
            return None;
        };

        let elsewhere = write.apply(None)?;
        let is_lost = |field: &&str| {
            !write.states(field) && own.field_value(field) != elsewhere.field_value(field)
        };
        TERMS.iter().any(is_lost).then_some(&item.description)
    });

    Ok(partial.next().map(|name| {
        let count = 1 + partial.count();
        i18n::admin::AdoptsWithoutTerms { count, name }.note()
    }))
}

/// Asks about new items that get each store's general tax, if some stores have none.
fn review_missing_general_tax(change: &Change, state: &ScopeState<'_>) -> Result<Option<Note>> {
    let key = (RecordSection::Taxes, TaxId::STANDARD.to_owned());
    let first = change.records.iter().find_map(|record| match record {
        Record::Item(item) if item.tax.0 == TaxId::STANDARD && state.item(&item.id).is_none() => {
            Some(item)
        }
        _ => None,
    });
    let Some(item) = first else {
        return Ok(None);
    };
    if state.is_published(key.0, &key.1) || change.records.iter().any(|it| it.key() == key) {
        return Ok(None);
    }

    let mut count = 0;
    for store in &state.stores {
        let taxes = state.of_store(store.store)?.general_tax_candidates()?;
        count += usize::from(catalog::default_tax(&taxes).is_none());
    }

    let question = i18n::admin::TaxMissing {
        name: &item.description,
        tax: &item.tax,
        count,
    };
    Ok((count > 0).then(|| question.note()))
}

/// Asks about new items that leave their tax or minimum age to the stores' own defaults, which others lack, if only
/// because they open later.
fn review_uneven_defaults(change: &Change, state: &ScopeState<'_>) -> Result<Option<Note>> {
    let new = change.records.iter().filter_map(|record| match record {
        Record::Item(item) if !item.archived && !item.id.is_from_a_store() => Some(item),
        _ => None,
    });
    let new = Vec::from_iter(new.filter(|it| state.item(&it.id).is_none()));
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

/// Asks about items that move out of a store's rules, or to a category for which it has defaults of its own. Only new
/// items get those.
fn review_moves(change: &Change, state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let moved = change.records.iter().filter_map(|record| match record {
        Record::Item(new) => {
            let old = state.item(&new.id)?;
            (old.category() != new.category()).then_some((old, new))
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
            let old = edited.as_ref().unwrap_or(chains);
            (old.clone(), admin::regrouped(old, new))
        });
        escapes.extend(admin::review_regrouping(
            &pairs.collect_vec(),
            &own.settings,
            "",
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
        if let Some(item) = moved.iter().map(|(_, new)| *new).find(misses_defaults) {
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

/// Lists the first few names, and counts the others.
fn list(names: impl IntoIterator<Item = impl std::fmt::Display>) -> String {
    let mut names = names.into_iter();
    let listed = names.by_ref().take(LISTED_MAX).join(", ");

    match names.count() {
        0 => listed,
        more => format!("{listed} +{more}"),
    }
}

/// Leaves out the questions that several stores raise in the same words, and those that nobody would read.
fn distinct(notes: Vec<Note>) -> impl Iterator<Item = Note> {
    notes
        .into_iter()
        .unique_by(Note::to_string)
        .take(STORE_QUESTIONS_MAX)
}

/// Returns each tax that a change gives to an item or to a category's new items, with the name of the first of those.
fn named_taxes(change: &Change, state: &ScopeState<'_>) -> BTreeMap<TaxId, String> {
    let mut named = BTreeMap::new();
    for record in &change.records {
        match record {
            Record::Item(item)
                if item.tax.0 != TaxId::STANDARD
                    && !named.contains_key(&item.tax)
                    && state.item(&item.id).is_none_or(|old| old.tax != item.tax) =>
            {
                named.insert(item.tax.clone(), item.description.clone());
            }
            Record::Settings(settings) => {
                for (category, defaults) in &settings.categories {
                    let old = state.settings.categories.get(category);
                    if let Some(tax) = &defaults.tax
                        && old.is_none_or(|old| old.tax != defaults.tax)
                    {
                        named.entry(tax.clone()).or_insert(category.to_string());
                    }
                }
            }
            _ => {}
        }
    }
    named
}

/// Returns the writes that bring along each tax which came from one store, and which the scope lacks.
pub(super) fn missing_sent_taxes(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Vec<RecordWrite>> {
    let named = named_taxes(change, state);

    let mut writes = Vec::new();
    for id in named.keys().filter(|id| id.at_home().is_some()) {
        let key = (RecordSection::Taxes, id.0.clone());
        if !state.is_published(key.0, &key.1) && change.writes.iter().all(|it| it.key() != key) {
            writes.extend(
                state
                    .sent_tax(id)?
                    .map(|tax| RecordWrite::Implied(Box::new(tax))),
            );
        }
    }
    Ok(writes)
}

/// Asks about a new rate that some of a store's items miss, because they name the tax by another id.
fn review_unreached_taxes(change: &Change, state: &ScopeState<'_>) -> Result<Option<Note>> {
    let is_meant = |write: &&RecordWrite| {
        write.key().0 == RecordSection::Taxes && !matches!(write, RecordWrite::Implied(_))
    };
    let meant = BTreeSet::from_iter(change.writes.iter().filter(is_meant).map(|it| it.key().1));
    let written = Vec::from_iter(change.records.iter().filter_map(|record| match record {
        Record::Tax(tax) if meant.contains(&tax.id.0) => Some(tax),
        _ => None,
    }));
    if written.is_empty() {
        return Ok(None);
    }

    let mut unreached = Vec::new();
    for store in &state.stores {
        let own = state.of_store(store.store)?;
        let taxes = own.taxes();

        for new in &written {
            let other = match own.tax(&new.id) {
                Some(old) => admin::twin_of(&old, &taxes).cloned(),
                None if new.id.0 == TaxId::STANDARD => {
                    catalog::default_tax(&own.general_tax_candidates()?)
                        .and_then(|id| own.tax(&TaxId(id)))
                }
                None => None,
            };

            // A store uses its own version of a tax that came with an item, and otherwise the one that was sent.
            let is_charged = |sent: &TaxCategory| sent.own_version(&taxes).is_none();
            let has_id = |sent: &TaxCategory| sent.id.at_home().as_ref() == Some(&new.id);
            let sent = taxes.iter().find(|it| has_id(it) && is_charged(it));
            let in_use = new.own_version(&taxes).or(sent);

            let other = other.or(in_use.cloned());
            let other = other.filter(|it| it.rate != new.rate && !meant.contains(&it.id.0));
            unreached.extend(other.map(|tax| (&store.name, tax)));
        }
        own.check()?;
    }

    Ok(unreached.first().map(|(store, tax)| {
        i18n::admin::TaxUnreached {
            count: unreached.len(),
            store,
            name: &tax.name,
            rate: tax.rate,
            id: &tax.id,
        }
        .note()
    }))
}

/// Asks about each tax that an item or a category gets, unless all stores mean the same by it.
fn review_local_taxes(change: &Change, state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let written = BTreeSet::from_iter(change.records.iter().map(Record::key));
    let mut notes = Vec::new();

    for (tax, name) in &named_taxes(change, state) {
        let key = (RecordSection::Taxes, tax.0.clone());
        if tax.0 == TaxId::STANDARD || tax.is_untaxed() || written.contains(&key) {
            continue;
        }

        let taxes = match state.own_taxes_named(tax)? {
            Some(own) => own,
            None => state
                .versions_of_published_tax(tax)?
                .into_iter()
                .map(Some)
                .collect(),
        };
        let known = taxes.iter().flatten();
        let missing = taxes.iter().filter(|it| it.is_none()).count();
        if let Some([one, other]) = known
            .array_combinations()
            .find(|[one, other]| one.is_other_tax(other))
        {
            let [one, other] = [one, other].map(|it| format!("{} ({})", it.name, it.rate));
            notes.push(
                i18n::admin::TaxDiffers {
                    name,
                    tax,
                    one,
                    other,
                }
                .note(),
            );
        }
        if missing > 0 {
            notes.push(
                i18n::admin::TaxMissing {
                    name,
                    tax,
                    count: missing,
                }
                .note(),
            );
        }
    }
    Ok(notes)
}

/// Asks about the stores' own items that would be merged into these, by their barcodes or by number and name.
fn review_merges(items: &[&Item], change: &Change, state: &ScopeState<'_>) -> Result<Vec<Note>> {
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
    let in_stores = state.in_stores(items.iter().flat_map(|it| candidates(it)))?;

    let adopted = state.adopted_items(in_stores.keys())?;

    let mut merged = Vec::new();
    let mut doubled = Vec::new();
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
            } else if own.replacement().is_none()
                && own.is_same_goods(item)
                && state.is_left_to_stores(&own.id)
            {
                merged.push((own.clone(), (*item).clone()));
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

    let lacking = admin::terms_only_in_store(&merged);
    for (own, chains) in &mut merged {
        let states_tax = taxed.contains(&(RecordSection::Items, chains.id.0.clone()));
        if states_tax
            && chains.tax.at_home().is_some()
            && let Some(home) = state.stores.iter().find(|it| it.store.tag().owns(&own.id))
            && let Some(sent) = tax_of(&own.id, &chains.tax)
            && let Some(charged) = state.of_store(home.store)?.own_version_of(&sent)
        {
            chains.tax = charged;
        }
        admin::keep_unstated_terms(own, chains, states_tax);
    }

    let name = |it: &Item| format!("{} ({})", it.description, it.exact_price());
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
        if of_store.is_empty() {
            continue;
        }

        scheduled.extend(state.scheduled_items(store, of_store.iter().map(|(own, _)| &own.id))?);

        let pairs = of_store
            .iter()
            .map(|(own, chains)| (own.clone(), admin::regrouped(own, chains)));
        let own = state.of_store(store.store)?;
        regrouping.extend(admin::review_regrouping(
            &pairs.collect_vec(),
            &own.settings,
            &own.promotions(),
        ));
        own.check()?;
    }

    Ok(summary
        .into_iter()
        .chain(doubled)
        .chain(lacking)
        .chain(distinct(regrouping))
        .chain(admin::merge_effects(&merged, &scheduled, &tax_of))
        .collect())
}

/// Points out that taking a barcode off an item does not separate the stores' items that it has merged.
fn review_lasting_merges(items: &[&Item], state: &ScopeState<'_>) -> Result<Option<Note>> {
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

/// Asks about codes that move to or from an adopted item. Stores choose such codes without asking each other.
fn review_taken_codes(items: &[&Item], state: &ScopeState<'_>) -> Option<Note> {
    let mut taken = items.iter().flat_map(|item| {
        item.codes
            .iter()
            .filter(|code| !code.is_universal())
            .filter_map(move |code| {
                let holder = state.item_by_code(code)?;
                let is_taken = holder.id != item.id
                    && (holder.id.is_from_a_store() || item.id.is_from_a_store())
                    && !holder.is_same_goods(item)
                    && state.is_published(RecordSection::Items, &holder.id.0);
                is_taken.then(|| (code.to_printed(), holder.description, &item.description))
            })
    });

    let (code, ours, theirs) = taken.next()?;
    Some(
        i18n::admin::TakesCode {
            count: 1 + taken.count(),
            code,
            ours,
            theirs,
        }
        .note(),
    )
}

/// Points out that an adopted item's number will keep meaning another item of the chain.
fn review_namesakes(items: &[&Item], state: &ScopeState<'_>) -> Result<Option<Note>> {
    let section = RecordSection::Items;
    let is_adopted =
        |it: &&&Item| it.id.is_from_a_store() && !state.is_published(section, &it.id.0);
    let adopted = Vec::from_iter(items.iter().filter(is_adopted));
    let numbered = state.numbered_in_stores(section, adopted.iter().map(|it| it.id.number()))?;

    Ok(adopted.iter().find_map(|item| {
        let number = item.id.number();

        // An earlier adopted item keeps its number only while it is on sale.
        let earlier = numbered.get(number).into_iter().flatten();
        let mut earlier = earlier
            .filter(|id| state.is_published(section, id))
            .filter_map(|id| state.item(&id.as_str().into()));
        let chains = state
            .item(&number.into())
            .or_else(|| earlier.find(|it| !it.archived))?;

        // Messages show ids without their tags, so the tag is an argument of its own.
        let question = i18n::admin::SharesNumber {
            number,
            ours: &item.description,
            theirs: &chains.description,
            tag: item.id.0.rsplit('~').next()?,
        };
        Some(question.note())
    }))
}

/// Asks about new items without a barcode whose number keeps selling a store's other goods.
fn review_taken_numbers(items: &[&Item], state: &ScopeState<'_>) -> Result<Option<Note>> {
    let section = RecordSection::Items;
    let is_new = |it: &&&Item| !it.has_barcode() && !state.is_published(section, &it.id.0);
    let new = Vec::from_iter(items.iter().filter(is_new));

    let numbered = state.numbered_in_stores(section, new.iter().map(|it| it.id.number()))?;
    let keys = numbered.values().flatten().map(|id| (section, id.clone()));
    let in_stores = state.in_stores(keys)?;

    let mut taken = new.iter().filter_map(|item| {
        let ids = numbered.get(item.id.number())?.iter();
        let mut others = ids.filter(|id| **id != item.id.0);
        others.find_map(|id| {
            // A shipment's item is in the scope even if its own store is not.
            let own = in_stores.get(&(section, id.clone())).cloned();
            match own.or_else(|| state.find(section, id))? {
                Record::Item(own) if !own.is_same_goods(item) => Some((own, item)),
                _ => None,
            }
        })
    });

    Ok(taken.next().map(|(own, new)| {
        i18n::admin::NumberTaken {
            count: 1 + taken.count(),
            number: new.id.number(),
            ours: &own.description,
            theirs: &new.description,
        }
        .note()
    }))
}

/// Asks about new items that a store would sell beside its own item with that name, such as a size that it has added.
fn review_taken_names(items: &[&Item], state: &ScopeState<'_>) -> Result<Option<Note>> {
    let is_new = |it: &&&Item| !state.is_published(RecordSection::Items, &it.id.0);
    let new = items
        .iter()
        .filter(is_new)
        .into_group_map_by(|it| it.description.as_str());
    let in_stores = state.in_stores(state.named_in_stores(new.keys().copied())?.into_iter())?;

    // Two barcodes are two products.
    let is_doubled = |own: &Item| {
        let stays_beside = |new: &&&Item| {
            new.id != own.id && !new.is_same_goods(own) && !(new.has_barcode() && own.has_barcode())
        };
        let namesakes = new.get(own.description.as_str());
        !own.archived && namesakes.is_some_and(|all| all.iter().all(stays_beside))
    };
    let written = in_stores.into_values().filter_map(|record| match record {
        Record::Item(own) if is_doubled(&own) => Some(own.id),
        _ => None,
    });
    let written = written.collect_vec();

    // Head office may have renamed or archived an item since its store wrote it.
    for store in &state.stores {
        let mut ids = written
            .iter()
            .filter(|id| store.store.tag().owns(*id))
            .peekable();
        if ids.peek().is_none() {
            continue;
        }

        let home = state.of_store(store.store)?;
        let doubled = ids
            .filter_map(|id| home.item(id))
            .filter(is_doubled)
            .collect_vec();
        home.check()?;

        if let Some(own) = doubled.first() {
            let question = i18n::admin::DoublesStoresItem {
                count: doubled.len(),
                store: &store.name,
                name: &own.description,
                number: own.id.number(),
            };
            return Ok(Some(question.note()));
        }
    }
    Ok(None)
}

/// Looks for a chain employee who gets the number and the name of one whom a store has hired. Asks about a new one.
///
/// Fails if that would rename another person, whose access would change in place of the intended one's.
fn review_doubled_staff(records: &[Record], state: &ScopeState<'_>) -> Result<Option<Note>> {
    let section = RecordSection::Employees;
    let mut doubled = Vec::new();
    for record in records {
        let Record::Employee(new) = record else {
            continue;
        };
        let has_name = |one: &Employee| fold_text(&one.name) == fold_text(&new.name);
        let old = state.employee(&new.id);
        if new.id.is_from_a_store() || old.as_ref().is_some_and(has_name) {
            continue;
        }

        let numbered = state.numbered_in_stores(section, [new.id.number()].into_iter())?;
        let hired = state.in_stores(numbered.into_values().flatten().map(|id| (section, id)))?;
        if !hired
            .values()
            .any(|it| matches!(it, Record::Employee(own) if has_name(own)))
        {
            continue;
        }

        if let Some(old) = old {
            let (number, ours, theirs) = (&new.id, &new.name, &old.name);
            bail!(
                BadPublication,
                "{number} is {theirs} in the chain, and {ours} is a store's own employee: choose that store"
            );
        }
        doubled.push(&new.name);
    }

    let question = i18n::admin::DoublesEmployee {
        count: doubled.len(),
        names: list(&doubled),
    };
    Ok((!doubled.is_empty()).then(|| question.note()))
}

/// Asks about a dismissal that leaves somebody of that name with access, under a store's own record.
fn review_second_records(change: &Change, state: &ScopeState<'_>) -> Result<Option<Note>> {
    let dismissed = change.records.iter().filter_map(|record| match record {
        Record::Employee(one) if one.left => Some(one),
        _ => None,
    });
    let ids = BTreeSet::from_iter(dismissed.clone().map(|one| &one.id));
    let is_news = |one: &&Employee| state.employee(&one.id).is_none_or(|old| !old.left);
    let names = BTreeSet::from_iter(dismissed.filter(is_news).map(|one| fold_text(&one.name)));
    if names.is_empty() {
        return Ok(None);
    }

    let mut kept = Vec::new();
    for store in &state.stores {
        let own = state.of_store(store.store)?;
        let mut staff = own.employees();
        own.check()?;

        staff.retain(|one| !one.left && store.store.tag().owns(&one.id) && !ids.contains(&one.id));
        for one in staff {
            if names.contains(&fold_text(&one.name)) {
                kept.push(format!("{} · {}", one.name, store.name));
            }
        }
    }

    let question = i18n::admin::KeepsOwnRecord {
        count: kept.len(),
        names: list(&kept),
    };
    Ok((!kept.is_empty()).then(|| question.note()))
}

/// Asks about a dismissal or a demotion that cannot take effect in a store, because it has no other manager.
fn review_last_manager(change: &Change, state: &ScopeState<'_>) -> Result<Option<Note>> {
    let written = BTreeMap::from_iter(change.records.iter().filter_map(|record| match record {
        Record::Employee(one) => Some((&one.id, one)),
        _ => None,
    }));
    if written.values().any(|it| it.is_active_manager()) {
        return Ok(None);
    }

    let stays = |one: &Employee| one.is_active_manager() && !written.contains_key(&one.id);
    let was_manager = |id| state.employee(id).is_some_and(|it| it.is_active_manager());
    if !written.keys().any(|id| was_manager(id)) || state.employees().iter().any(stays) {
        return Ok(None);
    }

    let mut kept = Vec::new();
    for store in &state.stores {
        let own = state.of_store(store.store)?;
        let staff = own.employees();
        own.check()?;

        if let Some(last) = staff.iter().find(|it| it.is_active_manager())
            && !staff.iter().any(stays)
        {
            kept.push((last.name.clone(), &store.name));
        }
    }

    let question = i18n::admin::LastManager {
        count: kept.len(),
        stores: kept.iter().map(|(_, store)| store).join(", "),
        names: kept.iter().map(|(name, _)| name).unique().join(", "),
    };
    Ok((!kept.is_empty()).then(|| question.note()))
}

/// Points the edits of a store's own items at the chain's items that they are about to be merged into. The store merges
/// them as soon as it is online, and an edit of the merged item would have no effect.
pub(super) fn follow_pending_merges(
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

/// Returns the other ids and the barcodes under which stores may sell a recalled item, even stores that join later. A
/// number that the scope lacks stands for each store's item with that number.
pub(super) fn other_names(item: &ItemId, state: &ScopeState<'_>) -> Result<BTreeSet<ItemId>> {
    let section = RecordSection::Items;
    let mut meant = vec![item.clone()];
    if !item.is_from_a_store() && state.item(item).is_none() {
        meant.extend(state.ever_numbered(item.number())?);
    }
    meant.retain(ItemId::is_from_a_store);

    let mut names = BTreeSet::new();
    for (_, record) in state.in_stores(meant.into_iter().map(|id| (section, id.0)))? {
        if let Record::Item(own) = record {
            let barcodes = own.codes.iter().filter(|code| code.is_universal());
            names.extend(barcodes.map(|code| ItemId(code.to_printed())));
            names.extend(state.copies_of(&own.id)?);
        }
    }

    names.remove(item);
    Ok(names)
}
