//! Asks before a publication gives items a tax that some stores lack, or mean differently.

use std::collections::{BTreeMap, BTreeSet};

use admin::{AdminState, Change};
use catalog::{Item, Record, RecordId, RecordSection, RecordWrite, Reference, TaxCategory, TaxId};
use i18n::Note;
use itertools::Itertools;

use super::{distinct, list, new_items};
use crate::Result;
use crate::publishing::state::ScopeState;
use crate::publishing::vat::find_vat_conflict;

/// Asks about each tax that items get, and that does not relate to prices as each store's general tax does.
pub(super) fn review_inclusion(change: &Change, state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let mut written = BTreeMap::new();
    let mut examples = BTreeMap::new();
    for record in &change.records {
        match record {
            Record::Tax(tax) => _ = written.insert(&tax.id, tax),
            Record::Item(item) if state.item(&item.id).is_none_or(|old| old.tax != item.tax) => {
                examples.entry(&item.tax).or_insert(&item.description);
            }
            _ => {}
        }
    }

    examples.retain(|tax, _| tax.0 != TaxId::STANDARD && !tax.is_untaxed());
    if examples.is_empty() {
        return Ok(Vec::new());
    }

    let mut notes = Vec::new();
    for store in &state.stores {
        let own = state.of_store(store.store)?;
        let general = own.tax(&TaxId::STANDARD.into());

        for (id, name) in &examples {
            let charged = own.tax(id).or_else(|| written.get(id).copied().cloned());
            if let Some((charged, general)) = charged.zip(general.as_ref()) {
                notes.extend(admin::review_tax_inclusion(name, &charged, general));
            }
        }
        own.check()?;
    }
    Ok(distinct(notes).collect())
}

/// Asks about each tax that adopted items bring from their store to the others, where other rates may be due.
pub(super) fn review_brought_taxes(change: &Change, state: &ScopeState<'_>) -> Result<Vec<Note>> {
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
pub(super) fn review_untaxed_adoptions(items: &[&Item], state: &ScopeState<'_>) -> Option<Note> {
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

/// Asks about new items that get each store's general tax, if some stores have none.
pub(super) fn review_missing_general_tax(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Option<Note>> {
    let key = (RecordSection::Taxes, TaxId::STANDARD.to_owned());
    let mut new = new_items(change, state).into_iter();
    let first = new.find(|it| it.tax.0 == TaxId::STANDARD);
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

/// Asks about items and categories that get each store's general tax, if that means different rates of VAT.
pub(super) fn review_general_vat(change: &Change, state: &ScopeState<'_>) -> Result<Option<Note>> {
    let standard = TaxId::STANDARD.into();
    let Some(name) = named_taxes(change, state).remove(&standard) else {
        return Ok(None);
    };

    let conflict = find_vat_conflict(&standard, state)?;
    Ok(conflict.map(|[one, other]| {
        let question = i18n::admin::GeneralVatDiffers {
            name,
            first: &one.store,
            one: one.tax.rate,
            second: &other.store,
            other: other.tax.rate,
        };
        question.note()
    }))
}

/// Returns each tax that a change gives to an item or to a category's new items, with the name of the first of those.
fn named_taxes(change: &Change, state: &ScopeState<'_>) -> BTreeMap<TaxId, String> {
    let mut named = BTreeMap::new();
    for record in &change.records {
        match record {
            Record::Item(item)
                if !named.contains_key(&item.tax)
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
pub(in crate::publishing) fn missing_sent_taxes(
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
pub(super) fn review_unreached_taxes(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Option<Note>> {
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

        // A written tax may be the first that the store has of its name, and then takes a sent one's place.
        let added = written
            .iter()
            .copied()
            .filter(|it| own.tax(&it.id).is_none());
        let afterward = Vec::from_iter(taxes.iter().chain(added).cloned());

        for new in &written {
            let other = match own.tax(&new.id) {
                Some(old) => {
                    // An earlier rate may have missed the twin too.
                    let saved = own.in_stores([Record::Tax(old.clone()).key()].into_iter())?;
                    let former = saved.values().find_map(|record| match record {
                        Record::Tax(saved) => admin::twin_of(saved, &taxes),
                        _ => None,
                    });
                    admin::twin_of(&old, &taxes).or(former).cloned()
                }
                None if new.id.0 == TaxId::STANDARD => {
                    catalog::default_tax(&own.general_tax_candidates()?)
                        .and_then(|id| own.tax(&TaxId(id)))
                }
                None => None,
            };

            // A store uses its own version of a tax that came with an item, and otherwise the one that was sent.
            let is_charged = |sent: &TaxCategory| sent.own_version(&afterward).is_none();
            let has_id = |sent: &TaxCategory| sent.id.at_home().as_ref() == Some(&new.id);
            let sent = taxes.iter().find(|it| has_id(it) && is_charged(it));
            let in_use = new.own_version(&taxes).or(sent);

            let other = other.or(in_use.cloned());
            let other = other.filter(|it| it.rate != new.rate);

            let equal = match own.tax(&new.id) {
                Some(old) => admin::taxes_left_behind(&old, new, &taxes),
                None => Vec::new(),
            };
            let mut missed = other.into_iter().chain(equal.into_iter().cloned());
            if let Some(tax) = missed.find(|it| !meant.contains(&it.id.0)) {
                unreached.push((&store.name, tax));
            }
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

/// Returns each store's tax with this id or name.
fn taxes_in_stores(id: &TaxId, state: &ScopeState<'_>) -> Result<Vec<Option<TaxCategory>>> {
    let is_named =
        |tax: &TaxCategory| tax.id.at_home().is_none() && catalog::slugify(&tax.name) == id.0;

    let mut taxes = Vec::new();
    for store in &state.stores {
        let own = state.of_store(store.store)?;
        taxes.push(
            own.tax(id)
                .or_else(|| own.taxes().into_iter().find(is_named)),
        );
        own.check()?;
    }
    Ok(taxes)
}

/// Asks about each tax that an item or a category gets, unless all stores mean the same by it.
pub(super) fn review_local_taxes(change: &Change, state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let written = BTreeSet::from_iter(change.records.iter().map(Record::key));
    let mut notes = Vec::new();

    for (tax, name) in &named_taxes(change, state) {
        let key = (RecordSection::Taxes, tax.0.clone());
        if tax.0 == TaxId::STANDARD || tax.is_untaxed() || written.contains(&key) {
            continue;
        }

        let taxes = match state.own_taxes_named(tax)? {
            Some(own) => own,
            // Head office has published it to only some of the stores.
            None if tax.at_home().is_none() && !state.is_published(key.0, &key.1) => {
                taxes_in_stores(tax, state)?
            }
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
        } else if let Some([one, other]) = find_vat_conflict(tax, state)? {
            let question = i18n::admin::VatDiffers {
                name,
                tax: &one.tax.name,
                first: &one.store,
                one: one.tax.rate,
                second: &other.store,
                other: other.tax.rate,
            };
            notes.push(question.note());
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
