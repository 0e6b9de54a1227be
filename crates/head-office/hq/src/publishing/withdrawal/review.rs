//! Asks before a withdrawal changes more than prices, names and promotions.
//!
//! This adds what only a chain has to [`admin::review_reversal`].

use std::collections::{BTreeMap, BTreeSet};

use admin::{AdminState, Question};
use catalog::{Employee, Item, ItemId, Record, RecordKey, RecordSection, Reference, TaxId};
use i18n::Note;
use itertools::Itertools;
use money::Currency;

use crate::publishing::identities::{distinct, is_regrouped};
use crate::publishing::slots::{ScopedWrite, start_range};
use crate::publishing::state::{LOOKUPS_MAX, ScopeState};
use crate::sql::Tx;
use crate::{HqError, PublishScope, Result};

/// What a withdrawal is about to change.
pub(super) struct Review {
    /// The records, as each scope has them at some time.
    before: Vec<(PublishScope, u64, Vec<Record>)>,
    /// The currency that a new store gets. The existing ones keep theirs, so their records do not show its loss.
    currency: Currency,
    now_ms: u64,
}

fn new_stores_currency(tx: &Tx<'_>, now_ms: u64) -> Result<Currency> {
    Ok(ScopeState::of_new_store(tx, "", now_ms)?.settings.currency)
}

impl Review {
    /// Reads the records that `void` has written to. Call this before those writes end.
    pub fn start(
        tx: &Tx<'_>,
        scopes: &[PublishScope],
        void: &[ScopedWrite],
        now_ms: u64,
    ) -> Result<Review> {
        // A write that has yet to start makes a difference only once it has.
        let mut by_start = BTreeMap::<_, BTreeSet<_>>::new();
        for write in void {
            let latest_start_ms = start_range(&write.write).1;
            let later_ms = write
                .write
                .starts
                .is_some()
                .then_some(latest_start_ms.max(now_ms));

            for at_ms in [now_ms].into_iter().chain(later_ms) {
                by_start.entry(at_ms).or_default().insert(&write.key);
            }
        }

        let mut before = Vec::new();
        for (scope, (&at_ms, keys)) in scopes.iter().cartesian_product(&by_start) {
            let state = ScopeState::load(tx, scope, at_ms)?;
            before.push((scope.clone(), at_ms, records_in(&state, keys)?));

            // A store's own item or employee exists only in that store, and each has its own rates.
            let is_tax = |key: &RecordKey| key.0 == RecordSection::Taxes;
            let mut local = keys.clone();
            local.retain(|key| is_tax(key) || state.find(key.0, &key.1).is_none());

            // A store that had an item first goes on selling it, without the terms that the chain has added.
            let has_terms = |key: &&RecordKey| match state.find(key.0, &key.1) {
                Some(Record::Item(item)) => {
                    item.age_min.is_some()
                        || admin::has_surcharge(&item)
                        || item.tax.0 != TaxId::STANDARD
                }
                _ => false,
            };
            let sellers =
                state.writers_of(&keys.iter().copied().filter(has_terms).collect_vec())?;
            let sellers = sellers.iter().into_group_map_by(|(store, _)| *store);

            for home in state.stores.iter().map(|it| it.store) {
                let mut own = local.clone();
                own.retain(|key| is_tax(key) || home.tag().owns(&ItemId(key.1.clone())));
                own.extend(sellers.get(&home).into_iter().flatten().map(|(_, key)| key));

                if !own.is_empty() {
                    let records = records_in(&state.of_store(home)?, &own)?;
                    before.push((PublishScope::Store(home), at_ms, records));
                }
            }
        }

        Ok(Review {
            before,
            currency: new_stores_currency(tx, now_ms)?,
            now_ms,
        })
    }

    /// Fails with any questions about what has become of the records.
    pub fn finish(self, tx: &Tx<'_>) -> Result<()> {
        let records = self.before.iter().flat_map(|(_, _, before)| before);
        let items = Vec::from_iter(records.filter_map(|record| match record {
            Record::Item(item) => Some(item),
            _ => None,
        }));

        let mut notes = Vec::new();
        for (scope, at_ms, before) in &self.before {
            let state = ScopeState::load(tx, scope, *at_ms)?;
            if before.len() > LOOKUPS_MAX {
                state.load_catalog();
            }

            notes.extend(review_items(before, &state)?);
            notes.extend(review_staff(before, &state)?);

            let pairs = before.iter().filter_map(|old| {
                let (section, id) = old.key();
                Some((old.clone(), state.find(section, &id)?))
            });
            let pairs = pairs.collect_vec();
            notes.extend(admin::review_reversal(&pairs, &items, &state));
            notes.extend(admin::review_reversed_rates(&pairs, &state.taxes()));

            if pairs
                .iter()
                .any(|(old, new)| matches!(old, Record::Settings(_)) && old != new)
            {
                notes.push(i18n::admin::WITHDRAWS_SETTINGS.note());
            }
            state.check()?;
        }

        if new_stores_currency(tx, self.now_ms)? != self.currency {
            let currency = self.currency.code();
            notes.push(i18n::admin::NewStoreLacksCurrency { currency }.note());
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
    let mut edited = Vec::new();
    for record in before {
        let Record::Item(old) = record else {
            continue;
        };

        match (old.archived, state.item(&old.id).filter(|it| !it.archived)) {
            (false, None) => ended.push(old),
            (false, Some(new)) => edited.push((old, new)),
            (true, _) => {}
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

    notes.extend(review_shared_prices(&ended, state)?);
    notes.extend(review_moves(&edited, state)?);
    Ok(notes)
}

/// Names the new price of a withdrawn item that stands for several of a store's own. They do not get their prices back,
/// but share one of them.
fn review_shared_prices(ended: &[&Item], state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let ended = BTreeMap::from_iter(ended.iter().map(|it| (&it.id, it)));

    let mut notes = Vec::new();
    for (store, id) in state.merged_repeatedly(ended.keys().copied())? {
        let own = state.of_store(store)?;
        if let Some((old, new)) = ended.get(&id).zip(own.item(&id))
            && old.price != new.price
        {
            let question = i18n::admin::LargePriceChange {
                name: format!("{} ({})", old.description, own.stores[0].name),
                old: old.price,
                new: new.price,
            };
            notes.push(question.note());
        }
        own.check()?;
    }
    Ok(notes)
}

/// Asks about the items that return to a group which a store's rules or promotions treat differently.
fn review_moves(edited: &[(&Item, Item)], state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let moved = edited.iter().filter(|(old, new)| is_regrouped(old, new));
    let moved = Vec::from_iter(moved.map(|(old, new)| (Item::clone(old), new.clone())));
    if moved.is_empty() {
        return Ok(Vec::new());
    }

    let mut notes = Vec::new();
    for store in &state.stores {
        let own = state.of_store(store.store)?;
        notes.extend(admin::review_regrouping(
            &moved,
            &own.settings,
            &own.promotions(),
        ));
    }
    Ok(notes)
}

/// Asks about the people who are removed, and the managers who cannot be removed.
fn review_staff(before: &[Record], state: &ScopeState<'_>) -> Result<Vec<Note>> {
    let mut managers = Vec::new();
    let mut removed = Vec::new();
    for record in before {
        let Record::Employee(old) = record else {
            continue;
        };
        if old.is_active_manager() {
            managers.push(&old.name);
        }

        if !old.left && state.employee(&old.id).is_none_or(|it| it.left) {
            removed.push(&old.name);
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
