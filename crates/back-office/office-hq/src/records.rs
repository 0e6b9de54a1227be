//! Works out the reference data of a scope.
//!
//! A scope with several stores has what head office has published to all of it. A scope with one store has that
//! store's own data, replayed from its journals, plus the publications that are still on their way to it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use catalog::{ItemId, ItemPhoto, Merger, Record, Reference, RowPatch, Settings};
use hq::{ChangePosition, PublishScope};
use ledger::{MemoryTables, StoreId, StoreView, TableError};
use office::{Cx, OfficeResult, SiteRecords, UpcomingChange};
use parking_lot::Mutex;

use crate::{ChainOffice, publish_scope};

/// The number of scopes whose records stay in memory.
const SCOPES_KEPT: usize = 4;
const ENTRIES_PER_READ: usize = 128;
const PAGE_ITEMS: usize = 1024;

#[derive(Clone, Default)]
pub(crate) struct ScopeRecords {
    pub site: Arc<SiteRecords>,
    pub photos: Arc<BTreeMap<ItemId, ItemPhoto>>,
}

#[derive(Default)]
struct Cached {
    /// The publishing version and the default settings that `records` is based on.
    version: Option<([u64; 2], Arc<Settings>)>,
    records: ScopeRecords,
    /// A store's state after the entries in `replayed`.
    tables: MemoryTables,
    replayed: BTreeSet<ChangePosition>,
}

/// The most recently used scopes. Each has its own lock, so loading one does not delay the others.
#[derive(Default)]
pub(crate) struct RecordCache(Mutex<VecDeque<(PublishScope, Arc<Mutex<Cached>>)>>);

impl RecordCache {
    fn slot(&self, scope: &PublishScope) -> Arc<Mutex<Cached>> {
        let mut slots = self.0.lock();
        let place = slots.iter().position(|(known, _)| known == scope);
        let slot = place
            .and_then(|place| slots.remove(place))
            .map(|it| it.1)
            .unwrap_or_default();
        slots.push_front((scope.clone(), slot.clone()));
        slots.truncate(SCOPES_KEPT);
        slot
    }
}

impl ScopeRecords {
    fn of_store(store: &StoreView<'_>) -> Result<ScopeRecords, TableError> {
        let mut all = ScopeRecords::default();
        let mut after = None;
        all.put(Record::Settings(store.settings().as_ref().clone()));
        all.put(Record::Promotions(
            store.promotions_at(store.version())?.unwrap_or_default(),
        ));
        all.apply(store.departments()?.into_iter().map(Record::Department));
        all.apply(store.taxes()?.into_iter().map(Record::Tax));
        all.apply(store.employees()?.into_iter().map(Record::Employee));
        loop {
            let page = store.items_after(after.as_ref(), PAGE_ITEMS)?;
            let Some(last) = page.last() else {
                return Ok(all);
            };
            after = Some(last.id.clone());
            for item in page {
                all.put(Record::Photo(store.photo(&item.id)?));
                all.put(Record::Item(item));
            }
        }
    }

    /// Returns the current version of a complete record.
    pub fn get(&self, record: &Record) -> Option<Record> {
        let site = &self.site;
        match record {
            Record::Item(item) => site.item(&item.id).map(Record::Item),
            Record::Department(one) => site.department(&one.id).map(Record::Department),
            Record::Tax(tax) => site.tax(&tax.id).map(Record::Tax),
            Record::Employee(one) => site.employee(&one.id).map(Record::Employee),
            Record::Promotions(_) => Some(Record::Promotions(site.promotions.clone())),
            Record::Settings(_) => Some(Record::Settings(site.settings.as_ref().clone())),
            Record::Photo(ItemPhoto { item, .. }) => {
                let photo = self.photos.get(item).cloned();
                Some(Record::Photo(
                    photo.unwrap_or_else(|| ItemPhoto::removed(item.clone())),
                ))
            }
            _ => None,
        }
    }

    pub fn put(&mut self, record: Record) {
        let site = Arc::make_mut(&mut self.site);
        match record {
            Record::Item(item) => {
                for code in site.items.get(&item.id).iter().flat_map(|old| &old.codes) {
                    if site.codes.get(code) == Some(&item.id) {
                        site.codes.remove(code);
                    }
                }
                site.codes.extend(
                    item.codes
                        .iter()
                        .map(|code| (code.clone(), item.id.clone())),
                );
                site.items.insert(item.id.clone(), Arc::new(item));
            }
            Record::Department(one) if one.is_removed() => _ = site.departments.remove(&one.id),
            Record::Department(one) => _ = site.departments.insert(one.id.clone(), one),
            Record::Tax(tax) => _ = site.taxes.insert(tax.id.clone(), tax),
            Record::Employee(one) => _ = site.employees.insert(one.id.clone(), one),
            Record::Promotions(text) => site.promotions = text,
            Record::Settings(settings) => site.settings = Arc::new(settings),
            Record::Photo(photo) if photo.jpeg.is_empty() => {
                _ = Arc::make_mut(&mut self.photos).remove(&photo.item)
            }
            Record::Photo(photo) => {
                _ = Arc::make_mut(&mut self.photos).insert(photo.item.clone(), photo)
            }
            _ => {}
        }
    }

    /// Returns the complete records that a store with this data makes of a published record.
    pub fn resolve(&self, published: Record) -> Vec<Record> {
        match published {
            Record::Row(row) => {
                let mut merger = Merger::new(self.site.taxes.values().cloned().collect());
                merger
                    .merge_row(*row, Some(self.site.as_ref()))
                    .unwrap_or_default()
            }
            Record::SettingsPatch(text) => {
                let named = Settings::from_toml(&text).and_then(|_| toml::from_str(&text));
                let merged = named
                    .ok()
                    .and_then(|named| catalog::merge_settings(&self.site.settings, named).ok());
                Vec::from_iter(merged.map(|(settings, _)| Record::Settings(settings)))
            }
            whole => vec![whole],
        }
    }

    fn apply(&mut self, published: impl IntoIterator<Item = Record>) {
        for record in published {
            // Stores skip an archived item that they lack, but it must be listed so that it can be restored.
            let on_sale = match &record {
                Record::Row(row) if row.get("archived") == "yes" => {
                    let mut row = RowPatch::clone(row);
                    row.cells.remove("archived");
                    Some(Record::Row(Box::new(row)))
                }
                _ => None,
            };
            for record in on_sale.into_iter().chain([record]) {
                self.resolve(record).into_iter().for_each(|it| self.put(it));
            }
        }
    }
}

impl ChainOffice {
    pub(crate) fn current_records(&self, cx: &Cx) -> OfficeResult<ScopeRecords> {
        match &self.stores(cx)?[..] {
            [only] => self.records_of(cx, PublishScope::Store(only.store)),
            _ => self.records_of(cx, publish_scope(cx)),
        }
    }

    pub(crate) fn records_of(&self, cx: &Cx, scope: PublishScope) -> OfficeResult<ScopeRecords> {
        let slot = self.records.slot(&scope);
        let mut cached = slot.lock();
        let version = Some((
            self.wait(self.hq.publishing_version())?,
            cx.site.settings.clone(),
        ));
        if let PublishScope::Store(store) = scope {
            self.replay(store, &mut cached)?;
        }
        if cached.version == version {
            return Ok(cached.records.clone());
        }
        let mut records = ScopeRecords::default();
        if let PublishScope::Store(store) = scope {
            let view = StoreView::new(&cached.tables);
            let pending = self
                .hq
                .pending_records(store, view.applied_publications()?.last);
            records = ScopeRecords::of_store(&view)?;
            records.apply(self.wait(pending)?.into_iter().flatten());
        } else {
            records.put(Record::Settings(cx.site.settings.as_ref().clone()));
            records.apply(self.wait(self.hq.published_records(scope.clone()))?);
        }
        for upcoming in self.wait(self.hq.upcoming_publications(scope))? {
            let change = UpcomingChange {
                id: format!("publication:{}", upcoming.summary.number),
                author: upcoming.summary.author,
                starts_ms: upcoming.starts_ms,
                records: upcoming
                    .records
                    .into_iter()
                    .flat_map(|it| records.resolve(it))
                    .collect(),
            };
            Arc::make_mut(&mut records.site).scheduled.push(change);
        }
        cached.version = version;
        cached.records = records.clone();
        Ok(records)
    }

    /// Applies the store's new change sets.
    fn replay(&self, store: StoreId, cached: &mut Cached) -> OfficeResult<()> {
        let all = BTreeSet::from_iter(self.wait(self.hq.change_positions(store))?);
        // Entries disappear if head office switches to another branch of a forked journal.
        if !cached.replayed.is_subset(&all) {
            *cached = Cached::default();
        }
        let new = Vec::from_iter(all.difference(&cached.replayed).copied());
        for positions in new.chunks(ENTRIES_PER_READ) {
            cached.version = None;
            for entry in self.wait(self.hq.change_entries(store, positions.to_vec()))? {
                ledger::replay_change(&mut cached.tables, &entry)?;
            }
            cached.replayed.extend(positions);
        }
        Ok(())
    }
}
