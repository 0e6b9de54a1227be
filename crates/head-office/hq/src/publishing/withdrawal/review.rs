//! Asks before a withdrawal changes more than prices, names and promotions.
//!
//! Nobody sees the values that come back, as they would in a file or a form. Each record is therefore compared before and
//! after the withdrawal, and any field that is not known to be harmless raises a question.

use std::collections::BTreeSet;

use admin::{AdminState, Question};
use catalog::{Employee, Item, ItemId, ItemValue, Record, RecordKey, Reference};
use i18n::Note;
use itertools::Itertools;

use crate::publishing::identities::{distinct, list};
use crate::publishing::slots::ScopedWrite;
use crate::publishing::state::{LOOKUPS_MAX, ScopeState};
use crate::sql::Tx;
use crate::{HqError, PublishScope, Result};

const HARMLESS_FIELDS: [&str; 3] = ItemValue::fields(["description", Record::PRICE, "brand"]);
/// The fields that have a question of their own.
const NAMED_FIELDS: [&str; 4] = ItemValue::fields(["tax", "age_min", "deposit", "linked"]);
/// The number of items whose unit is asked about one by one.
const UNITS_NAMED_MAX: usize = 10;

/// The records that a withdrawal is about to change, as each scope has them.
pub(super) struct Review(Vec<(PublishScope, Vec<Record>)>);

impl Review {
    /// Reads the records that `void` has written to. Call this before those writes end.
    pub fn start(
        tx: &Tx<'_>,
        scopes: &[PublishScope],
        void: &[ScopedWrite],
        now_ms: u64,
    ) -> Result<Review> {
        let keys = BTreeSet::from_iter(void.iter().map(|it| &it.key));

        let mut before = Vec::new();
        for scope in scopes {
            let state = ScopeState::load(tx, scope, now_ms)?;
            before.push((scope.clone(), records_in(&state, &keys)?));

            // A store's own item or employee exists only in that store.
            let mut missing = keys.clone();
            missing.retain(|(section, id)| state.find(*section, id).is_none());

            for home in state.stores.iter().map(|it| it.store) {
                let mut own = missing.clone();
                own.retain(|(_, id)| home.tag().owns(&ItemId(id.clone())));

                if !own.is_empty() {
                    let records = records_in(&state.of_store(home)?, &own)?;
                    before.push((PublishScope::Store(home), records));
                }
            }
        }
        Ok(Review(before))
    }

    /// Fails with any questions about what has become of the records.
    pub fn finish(self, tx: &Tx<'_>, now_ms: u64) -> Result<()> {
        let mut notes = Vec::new();
        for (scope, before) in self.0 {
            let state = ScopeState::load(tx, &scope, now_ms)?;
            if before.len() > LOOKUPS_MAX {
                state.load_catalog();
            }

            notes.extend(review_items(&before, &state)?);
            notes.extend(review_staff(&before, &state)?);
            notes.extend(before.iter().filter_map(|old| review_other(old, &state)));
            state.check()?;
        }

        if notes.is_empty() {
            return Ok(());
        }
        Err(HqError::Question(distinct(notes).map(Question).collect()))
    }
}

fn records_in(state: &ScopeState<'_>, keys: &BTreeSet<&RecordKey>) -> Result<Vec<Record>> {
    if keys.len() > LOOKUPS_MAX {
        state.load_catalog();
    }

    let found = keys
        .iter()
        .filter_map(|(section, id)| state.find(*section, id));
    let records = found.collect();
    state.check().map(|()| records)
}

fn review_items(before: &[Record], state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let mut ended = Vec::new();
    let mut restored = Vec::new();
    let mut edited = Vec::new();
    for record in before {
        let Record::Item(old) = record else {
            continue;
        };

        match (old.archived, state.item(&old.id).filter(|it| !it.archived)) {
            (false, None) => ended.push(old),
            (false, Some(new)) => edited.push((old, new)),
            (true, Some(_)) => restored.push(&old.description),
            (true, None) => {}
        }
    }

    let mut notes = Vec::new();
    if let Some(name) = ended.first().map(|it| &it.description) {
        let count = ended.len();
        notes.push(i18n::admin::WithdrawsItems { count, name }.note());
    }

    let merged = state.merged_into(ended.iter().map(|it| &it.id))?;
    if let Some(name) = merged.iter().min() {
        let count = merged.len();
        notes.push(i18n::admin::WithdrawalKeepsMerges { count, name }.note());
    }

    if !restored.is_empty() {
        let (count, names) = (restored.len(), list(restored));
        notes.push(i18n::admin::WithdrawalRestoresItems { count, names }.note());
    }

    notes.extend(review_terms(&edited, state));
    notes.extend(review_moves(&edited, state)?);
    Ok(notes)
}

/// Asks about the items that stay on sale, but on other terms.
fn review_terms(edited: &[(&Item, Item)], state: &ScopeState<'_>) -> Vec<Note> {
    let mut unchecked = Vec::new();
    let mut recharged = Vec::new();
    let mut converted = Vec::new();
    let mut others = Vec::new();
    for (old, new) in edited {
        let name = &old.description;
        let fields = Record::Item(Item::clone(old)).changed_fields(&Record::Item(new.clone()));

        if new.age_min < old.age_min {
            unchecked.push(name);
        }

        // Two ids may name the same tax.
        if fields.iter().any(|it| NAMED_FIELDS.contains(&&**it)) {
            let same_age = Item {
                age_min: old.age_min.max(new.age_min),
                ..new.clone()
            };
            let describe = |item: &Item| admin::describe_sale_terms(item, state);

            if describe(old) != describe(&same_age) {
                recharged.push((name, describe(old), describe(new)));
            }
        }

        if new.sold_by != old.sold_by {
            converted.push(i18n::admin::UnitChanged { name }.note());
        }

        let is_covered =
            |field: &str| HARMLESS_FIELDS.contains(&field) || NAMED_FIELDS.contains(&field);
        if !fields.iter().all(|it| is_covered(it)) {
            others.push(name);
        }
    }

    let mut notes = Vec::new();
    if let Some(name) = unchecked.first() {
        let count = unchecked.len();
        notes.push(i18n::admin::WithdrawsAge { count, name }.note());
    }
    if let Some((name, old, new)) = recharged.first() {
        let count = recharged.len();
        notes.push(
            i18n::admin::WithdrawsTerms {
                count,
                name,
                old,
                new,
            }
            .note(),
        );
    }
    if !others.is_empty() {
        let (count, names) = (others.len(), list(others));
        notes.push(i18n::admin::WithdrawsOtherValues { count, names }.note());
    }

    notes.extend(converted.into_iter().take(UNITS_NAMED_MAX));
    notes
}

/// Asks about the items that return to a department which a store's sales bans or other rules do not cover.
fn review_moves(edited: &[(&Item, Item)], state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let moved = edited
        .iter()
        .filter(|(old, new)| old.category() != new.category());
    let moved =
        Vec::from_iter(moved.map(|(old, new)| (Item::clone(old), admin::regrouped(old, new))));
    if moved.is_empty() {
        return Ok(Vec::new());
    }

    let mut notes = Vec::new();
    for store in &state.stores {
        let own = state.of_store(store.store)?;
        notes.extend(admin::review_regrouping(&moved, &own.settings, ""));
    }
    Ok(notes)
}

fn has_same_access(old: &Employee, new: &Employee) -> bool {
    let renamed = Employee {
        name: old.name.clone(),
        ..new.clone()
    };
    renamed == *old
}

/// Asks about the people who lose or regain any access, and the managers who cannot be removed.
fn review_staff(before: &[Record], state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let mut managers = Vec::new();
    let mut removed = Vec::new();
    let mut restored = Vec::new();
    for record in before {
        let Record::Employee(old) = record else {
            continue;
        };
        if old.is_active_manager() {
            managers.push(&old.name);
        }

        match state.employee(&old.id).filter(|it| !it.left) {
            Some(new) if !has_same_access(old, &new) => restored.push(&old.name),
            None if !old.left => removed.push(&old.name),
            _ => {}
        }
    }

    let mut unmanaged = Vec::new();
    if !managers.is_empty() {
        for store in &state.stores {
            let own = state.of_store(store.store)?;
            if !own.employees().iter().any(Employee::is_active_manager) {
                unmanaged.push(&store.name);
            }
            own.check()?;
        }
    }

    let mut notes = Vec::new();
    if let Some(name) = removed.first() {
        let count = removed.len();
        notes.push(i18n::admin::WithdrawsStaff { count, name }.note());
    }
    if !restored.is_empty() {
        let (count, names) = (restored.len(), list(restored));
        notes.push(i18n::admin::WithdrawalRestoresAccess { count, names }.note());
    }
    if !unmanaged.is_empty() {
        let question = i18n::admin::LastManager {
            count: unmanaged.len(),
            stores: unmanaged.iter().join(", "),
            names: managers.iter().join(" / "),
        };
        notes.push(question.note());
    }
    Ok(notes)
}

/// Asks about a tax or the settings.
fn review_other(old: &Record, state: &ScopeState<'_>) -> Option<Note> {
    match old {
        Record::Tax(old) => {
            let new = state.tax(&old.id)?;
            let question = i18n::admin::WithdrawsRate {
                name: &old.name,
                old: old.rate,
                new: new.rate,
            };
            (old.with_rates_of(&new) != *old).then(|| question.note())
        }
        Record::Settings(old) if *old != *state.settings => {
            Some(i18n::admin::WITHDRAWS_SETTINGS.note())
        }
        _ => None,
    }
}
