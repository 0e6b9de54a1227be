//! Asks before a publication doubles a store's employee, or fails to end somebody's access.

use std::collections::{BTreeMap, BTreeSet};

use admin::{AdminState, Change};
use catalog::{Employee, Record, RecordId, RecordSection, Reference, fold_text};
use i18n::Note;
use itertools::Itertools;

use super::list;
use crate::publishing::state::ScopeState;
use crate::{Result, bail};

/// Looks for a chain employee who gets the number and the name of one whom a store has hired. Asks about a new one.
///
/// Fails if that would rename another person, whose access would change in place of the intended one's.
pub(super) fn review_doubled_staff(
    records: &[Record],
    state: &ScopeState<'_>,
) -> Result<Option<Note>> {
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
pub(super) fn review_second_records(
    change: &Change,
    state: &ScopeState<'_>,
) -> Result<Option<Note>> {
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

        let is_local = |one: &Employee| {
            store.store.tag().owns(&one.id)
                || !state.is_published(RecordSection::Employees, &one.id.0)
        };
        staff.retain(|one| !one.left && is_local(one) && !ids.contains(&one.id));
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
pub(super) fn review_last_manager(change: &Change, state: &ScopeState<'_>) -> Result<Option<Note>> {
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
