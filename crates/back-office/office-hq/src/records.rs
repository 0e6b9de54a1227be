//! Keeps the records of recently used scopes for the pages, and reads only those that have changed.
//!
//! The chain's records are loaded in the background. A region or a store starts from them, and reads only the items
//! that it overrides.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use catalog::{ItemId, Record, RecordKey, RecordSection};
use hq::{PublishScope, RecordsUpdate, RecordsVersion, UpcomingRecord};
use office::{OfficeResult, SiteRecords, UpcomingChange};
use parking_lot::Mutex;

use crate::publishing::person;
use crate::{ChainOffice, now_ms, wait};

/// The number of regions and stores whose records stay in memory.
const SCOPES_KEPT: usize = 4;
const REFRESH_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Clone, Default)]
pub(crate) struct ScopeRecords {
    pub site: Arc<SiteRecords>,
    pub photos: Arc<BTreeMap<ItemId, catalog::PhotoDigest>>,
    /// The costs that head office has published.
    pub costs: Arc<BTreeMap<ItemId, money::UnitCost>>,
}

#[derive(Clone, Default)]
struct Cached {
    version: Option<RecordsVersion>,
    records: ScopeRecords,
    upcoming: BTreeMap<RecordKey, Vec<UpcomingRecord>>,
}

/// The most recently used scopes. Each has its own lock, so loading one does not delay the others.
#[derive(Default)]
pub(crate) struct RecordCache {
    chain: Arc<Mutex<Cached>>,
    recent: Mutex<VecDeque<(PublishScope, Arc<Mutex<Cached>>)>>,
}

impl RecordCache {
    fn slot(&self, scope: &PublishScope) -> Arc<Mutex<Cached>> {
        if *scope == PublishScope::Chain {
            return self.chain.clone();
        }

        let mut slots = self.recent.lock();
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

impl Cached {
    fn apply(&mut self, update: RecordsUpdate) {
        if update.is_complete {
            *self = Cached::default();
        }
        self.upcoming.retain(|key, _| key.0 == RecordSection::Items);

        let photos = Arc::make_mut(&mut self.records.photos);
        let costs = Arc::make_mut(&mut self.records.costs);
        let site = Arc::make_mut(&mut self.records.site);
        site.settings = update.settings;
        site.only_store_tag = update.only_store_tag;
        site.departments.clear();
        site.taxes.clear();
        site.employees.clear();

        let mut sections = Vec::new();
        for (key, record, upcoming) in update.records {
            let id = ItemId(key.1.clone());
            if key.0 == RecordSection::Stock {
                match record {
                    Some(Record::Stock {
                        cost: Some(cost), ..
                    }) => costs.insert(id, cost),
                    _ => costs.remove(&id),
                };
                continue;
            }

            if key.0 == RecordSection::Photos {
                photos.remove(&id);
            } else if key.0 == RecordSection::Items
                && let Some(old) = site.items.remove(&id)
            {
                for code in &old.codes {
                    if site.codes.get(code) == Some(&id) {
                        site.codes.remove(code);
                    }
                }
            }

            match record {
                Some(Record::Item(item)) => {
                    site.codes
                        .extend(item.codes.iter().map(|code| (code.clone(), id.clone())));
                    site.items.insert(id, Arc::new(item));
                }
                Some(Record::Photo(photo)) => {
                    photos.extend(photo.digest.map(|digest| (id, digest)))
                }
                Some(Record::Department(one)) => _ = site.departments.insert(one.id.clone(), one),
                Some(Record::Tax(tax)) => _ = site.taxes.insert(tax.id.clone(), tax),
                Some(Record::Employee(one)) => _ = site.employees.insert(one.id.clone(), one),
                Some(Record::Promotion(section)) => sections.push(section),
                _ => {}
            }

            if upcoming.is_empty() {
                self.upcoming.remove(&key);
            } else {
                self.upcoming.insert(key, upcoming);
            }
        }
        site.promotions = promotions::assemble(&sections);
    }
}

impl ChainOffice {
    /// Keeps the chain's records current until the future is dropped.
    pub(crate) async fn refresh_records(self: Arc<Self>) {
        loop {
            // A page that needs the records tries again, and reports any failure.
            let office = self.clone();
            let _ =
                tokio::task::spawn_blocking(move || drop(office.records_of(PublishScope::Chain)))
                    .await;

            tokio::time::sleep(REFRESH_INTERVAL).await;
        }
    }

    pub(crate) fn records_of(&self, scope: PublishScope) -> OfficeResult<ScopeRecords> {
        let slot = self.records.slot(&scope);
        let mut cached = slot.lock();
        if cached.version.is_none() && scope != PublishScope::Chain {
            cached.clone_from(&self.records.chain.lock());
        }

        let update = self
            .hq
            .records_update(scope, cached.version.clone(), now_ms());
        if let Some(update) = wait(update)? {
            let version = update.version.clone();
            cached.apply(update);

            let scheduled = self.scheduled_changes(&cached)?;
            Arc::make_mut(&mut cached.records.site).scheduled = scheduled;
            cached.version = Some(version);
        }
        Ok(cached.records.clone())
    }

    fn scheduled_changes(&self, cached: &Cached) -> OfficeResult<Vec<UpcomingChange>> {
        let mut by_start = BTreeMap::<_, Vec<_>>::new();
        for it in cached.upcoming.values().flatten() {
            by_start
                .entry((it.starts_ms, it.number))
                .or_default()
                .push(it.record.clone());
        }

        let changes = by_start.into_iter().map(|((starts_ms, number), records)| {
            Ok(UpcomingChange {
                id: format!("publication:{number}"),
                author: person(&wait(self.hq.publication(number))?.author).to_owned(),
                starts_ms,
                records,
            })
        });
        changes.collect()
    }
}
