//! Keeps a copy of the store's reference data. After a small change, only the changed items are read again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use catalog::{BookVersion, Item, ItemId, Record, RecordId, Reference};
use ledger::{Entry, Fact, Revision, StoreView, TableError};
use office::{OfficeResult, SiteRecords, UpcomingChange};
use parking_lot::Mutex;

use crate::LaneOffice;
use crate::changes::author_name;

const PAGE_ITEMS: usize = 1024;
const CHANGE_SETS_KEPT: usize = 1000;

struct Cached {
    version: BookVersion,
    scheduled: BTreeSet<Revision>,
    retirements: u32,
    records: Arc<SiteRecords>,
}

impl Cached {
    fn is_current(&self, store: &StoreView<'_>) -> Result<bool, TableError> {
        Ok(self.version == store.version()
            && self.scheduled == store.scheduled_change_sets()?
            && self.retirements == store.retirement_count()?)
    }
}

#[derive(Default)]
pub(crate) struct RecordCache {
    cached: Mutex<Option<Cached>>,
    /// The items of the latest small change sets.
    changed: Mutex<BTreeMap<Revision, Vec<ItemId>>>,
}

impl RecordCache {
    /// Remembers which items these entries change.
    pub fn observe(&self, entries: &[Entry]) {
        for body in entries.iter().filter_map(|entry| entry.body().ok()) {
            if let Fact::ChangeSet(set) = body.fact
                && set.parts.is_empty()
            {
                let items = set
                    .changes
                    .into_iter()
                    .filter_map(|change| match change.record {
                        Record::Item(item) => Some(item.id),
                        _ => None,
                    });
                let mut changed = self.changed.lock();
                changed.insert(set.id, items.collect());
                if changed.len() > CHANGE_SETS_KEPT {
                    changed.pop_first();
                }
            }
        }
    }

    /// Returns the items that have changed since `version`, or `None` if they are not all known.
    fn changed_since(&self, store: &StoreView<'_>, version: BookVersion) -> Option<Vec<ItemId>> {
        let sets = store.change_sets_since(version).ok()?;
        // The versions differ in other ways if a change set was withdrawn, as in a new epoch.
        if sets.iter().fold(version, ledger::with_change_set) != store.version() {
            return None;
        }
        let changed = self.changed.lock();
        let items: Option<Vec<_>> = sets.iter().map(|id| changed.get(id).cloned()).collect();
        Some(items?.concat())
    }

    fn load(&self, store: &StoreView<'_>, old: Option<Cached>) -> Result<Cached, TableError> {
        // A new conflict rule can change the price of any item.
        let old = old.filter(|old| old.records.settings.conflicts == store.settings().conflicts);
        let known =
            old.and_then(|old| Some((self.changed_since(store, old.version)?, old.records)));
        let mut records = match known {
            Some((changed, old)) => update_items(store, Arc::unwrap_or_clone(old), &changed),
            None => load_items(store)?,
        };
        let version = store.version();
        let scheduled = store.scheduled_change_sets()?;
        records.departments = store
            .departments()?
            .into_iter()
            .map(|it| (it.id.clone(), it))
            .collect();
        records.taxes = store
            .taxes()?
            .into_iter()
            .map(|it| (it.id.clone(), it))
            .collect();
        records.employees = store
            .employees()?
            .into_iter()
            .map(|it| (it.id.clone(), it))
            .collect();
        records.promotions = store.promotions_at(version)?.unwrap_or_default();
        records.settings = store.settings();
        records.tag = store.store_tag();

        records.scheduled.clear();
        let sets = scheduled
            .iter()
            .filter_map(|id| store.scheduled_change_set(id).transpose());
        let sets: Vec<_> = sets.collect::<Result<_, _>>()?;

        // Each item's changes so far, and the item after them if they affect it.
        let mut series = BTreeMap::<&ItemId, (Vec<_>, Option<Record>)>::new();
        for set in &sets {
            let mut upcoming = Vec::new();
            for change in &set.changes {
                let Record::Item(item) = &change.record else {
                    upcoming.extend(preview(store, &records, change)?);
                    continue;
                };

                let (changes, latest) = series.entry(&item.id).or_default();
                changes.push(change);
                let next = if latest.is_none() {
                    preview(store, &records, change)?
                } else {
                    // The store can cancel its own change, so that is listed even if it has no effect.
                    let is_listed =
                        |next: &Record| change.published.is_none() || latest.as_ref() != Some(next);
                    store.preview_series(changes)?.filter(is_listed)
                };

                if let Some(next) = next {
                    upcoming.push(latest.insert(next).clone());
                }
            }
            if upcoming.is_empty() {
                continue;
            }
            records.scheduled.push(UpcomingChange {
                id: if set.source == ledger::ChangeSource::Store {
                    lane::format_change_id(set.id)
                } else {
                    String::new()
                },
                author: author_name(&records, &set.author),
                starts_ms: set.id.ms,
                records: upcoming,
            });
        }
        Ok(Cached {
            version,
            scheduled,
            retirements: store.retirement_count()?,
            records: Arc::new(records),
        })
    }
}

/// Returns a record as it will be after a scheduled change. Items are many, so they come from the copy.
fn preview(
    store: &StoreView<'_>,
    records: &SiteRecords,
    change: &ledger::RecordChange,
) -> Result<Option<Record>, TableError> {
    if change.published.is_some() {
        return store.preview_published(change);
    }
    let Record::Item(new) = &change.record else {
        return Ok(store.preview_changes(std::slice::from_ref(change))?.pop());
    };
    let mut item = Record::Item(records.items.get(&new.id).map_or(new, Arc::as_ref).clone());
    for (field, differs) in item.compare_fields(&change.record) {
        if differs && change.revisions.of(&field) != Revision::default() {
            item.copy_field(&change.record, &field);
        }
    }
    Ok(Some(item))
}

fn load_items(store: &StoreView<'_>) -> Result<SiteRecords, TableError> {
    let mut records = SiteRecords::default();
    let mut after = None;
    loop {
        let page = store.items_after(after.as_ref(), PAGE_ITEMS)?;
        let Some(last) = page.last() else {
            return Ok(records);
        };
        after = Some(last.id.clone());
        for item in page {
            insert_item(store, &mut records, item);
        }
    }
}

fn update_items(
    store: &StoreView<'_>,
    mut records: SiteRecords,
    changed: &[ItemId],
) -> SiteRecords {
    for id in changed {
        for code in records.items.remove(id).iter().flat_map(|old| &old.codes) {
            match store.item_by_code(code) {
                Some(holder) => records.codes.insert(code.clone(), holder.id),
                None => records.codes.remove(code),
            };
        }
        if let Some(item) = store.item(id) {
            insert_item(store, &mut records, item);
        }
    }
    records
}

fn insert_item(store: &StoreView<'_>, records: &mut SiteRecords, item: Item) {
    for code in &item.codes {
        // If two items claim a code, the store decides which one scans.
        if records
            .codes
            .insert(code.clone(), item.id.clone())
            .is_some()
            && let Some(holder) = store.item_by_code(code)
        {
            records.codes.insert(code.clone(), holder.id);
        }
    }

    let is_own = store.store_tag().is_some_and(|tag| tag.owns(&item.id));
    let number = item.id.number();
    if (item.id.is_from_a_store() && !is_own) || records.foreign_numbers.contains_key(number) {
        match store.other_stores_item(number) {
            Some(id) => records.foreign_numbers.insert(number.to_owned(), id),
            None => records.foreign_numbers.remove(number),
        };
    }

    records.items.insert(item.id.clone(), Arc::new(item));
}

impl LaneOffice {
    pub(crate) fn current_records(&self) -> OfficeResult<Arc<SiteRecords>> {
        let mut cached = self.records.cached.lock();
        match &*cached {
            Some(known) if self.read(|store| known.is_current(store))? => {
                return Ok(known.records.clone());
            }
            // This passes the new change sets to `observe`.
            Some(_) => self.refresh_reports(),
            None => {}
        }
        let loaded = self.read(|store| self.records.load(store, cached.take()))?;
        Ok(cached.insert(loaded).records.clone())
    }
}
