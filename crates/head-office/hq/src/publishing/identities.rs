//! Asks before a publication makes two things one, or changes what a store's labels sell.
//!
//! [`admin::decide()`] sees only the records that a whole scope has. These questions need those of single stores.

mod merges;
mod numbers;
mod recalls;
mod staff;
mod taxes;
mod terms;
mod units;

use std::collections::BTreeSet;

use admin::{Change, Question};
use catalog::{Item, ItemValue, Record, RecordId, RecordSection, RecordWrite, Reference};
use i18n::Note;
use itertools::Itertools;

use super::state::ScopeState;
use crate::Result;

pub(super) use merges::follow_pending_merges;
pub(super) use recalls::{RecallDoubts, inherited_recalls, other_names};
pub(super) use taxes::missing_sent_taxes;
pub(super) use terms::is_regrouped;

/// The number of different meanings of one id that a question lists.
const NAMES_MAX: usize = 5;
/// The number of people or stores that a question names.
const LISTED_MAX: usize = 30;
/// The number of questions about the rules of single stores.
const STORE_QUESTIONS_MAX: usize = 20;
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
        numbers::review_reused_ids(&records, state)?,
        merges::review_lasting_merges(&items, state)?,
        taxes::review_unreached_taxes(change, state)?,
        taxes::review_missing_general_tax(change, state)?,
        taxes::review_general_vat(change, state)?,
        terms::review_uneven_defaults(change, state)?,
        terms::review_neighbors_in_stores(change, state)?,
        staff::review_last_manager(change, state)?,
        terms::review_partial_adoptions(change, state)?,
        terms::review_partial_rollouts(change, state)?,
        terms::review_scheduled_adoptions(&items, state),
        terms::review_local_companions(change, state),
        terms::review_recalled_adoptions(&items, change, state)?,
        taxes::review_untaxed_adoptions(&items, state),
        numbers::review_taken_codes(&items, state),
        recalls::review_recalled_numbers(change, state)?,
        numbers::review_namesakes(&items, state)?,
        numbers::review_adopted_numbers(&items, state)?,
        numbers::review_taken_numbers(&items, state)?,
        numbers::review_taken_names(&items, state)?,
        staff::review_second_records(change, state)?,
        staff::review_doubled_staff(&change.records, state)?,
    ];

    // An item that only comes along with another replaces nothing.
    let implied = change
        .writes
        .iter()
        .filter(|it| matches!(it, RecordWrite::Implied(_)));
    let implied = BTreeSet::from_iter(implied.map(RecordWrite::key));
    let mut stated = items.clone();
    stated.retain(|it| !implied.contains(&(RecordSection::Items, it.id.0.clone())));

    let merges = merges::review_merges(&stated, change, state)?;
    Ok(merges
        .into_iter()
        .chain(numbers::review_codes_in_stores(&items, change, state)?)
        .chain(terms::review_defaults_in_stores(change, state)?)
        .chain(terms::review_dependents_in_stores(change, state)?)
        .chain(recalls::review_lifted_recalls(change, state)?)
        .chain(recalls::review_recalled_newcomers(&items, state)?)
        .chain(recalls::review_narrower_recalls(change, state)?)
        .chain(recalls::review_unchecked_lots(change, state)?)
        .chain(terms::review_passed_barcodes(&items, state)?)
        .chain(terms::review_moves(change, state)?)
        .chain(terms::review_variants_in_stores(change, state)?)
        .chain(units::review_local_promotions(change, state)?)
        .chain(units::review_local_units(change, state)?)
        .chain(taxes::review_local_taxes(change, state)?)
        .chain(taxes::review_brought_taxes(change, state)?)
        .chain(taxes::review_inclusion(change, state)?)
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
    let may_be_borrowed = item.id.is_from_a_store() || state.stores.len() > 1;
    let is_adopted = may_be_borrowed && !state.is_published(RecordSection::Items, &item.id.0);
    is_adopted
        || state.item(&item.id).is_none_or(|old| {
            old.archived
                || (&old.codes, &old.description, old.sold_by)
                    != (&item.codes, &item.description, item.sold_by)
        })
}

/// Returns the items that a change gives to the scope for the first time. Some of its stores may have one of head
/// office's already.
fn new_items<'c>(change: &'c Change, state: &ScopeState<'_>) -> Vec<&'c Item> {
    let created = change.writes.iter().filter(|it| it.creates());
    let created = BTreeSet::from_iter(created.map(RecordWrite::key));

    let is_extended = |item: &Item| {
        !item.id.is_from_a_store()
            && state.stores.len() > 1
            && !state.is_published(RecordSection::Items, &item.id.0)
            && created.contains(&(RecordSection::Items, item.id.0.clone()))
    };
    let items = change.records.iter().filter_map(|record| match record {
        Record::Item(item) if state.item(&item.id).is_none() || is_extended(item) => Some(item),
        _ => None,
    });
    items.collect()
}

/// Lists the first few names, and counts the others.
pub(super) fn list(names: impl IntoIterator<Item = impl std::fmt::Display>) -> String {
    let mut names = names.into_iter();
    let listed = names.by_ref().take(LISTED_MAX).join(", ");

    match names.count() {
        0 => listed,
        more => format!("{listed} +{more}"),
    }
}

/// Leaves out the questions that several stores raise in the same words, and those that nobody would read.
pub(super) fn distinct(notes: Vec<Note>) -> impl Iterator<Item = Note> {
    notes
        .into_iter()
        .unique_by(Note::to_string)
        .take(STORE_QUESTIONS_MAX)
}
