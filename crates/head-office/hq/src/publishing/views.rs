//! Reads the publications and the current records, for the back office.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Item, ItemCode, ItemId, Record, RecordKey, RecordSection, Reference, Settings};
use ledger::StoreId;

use super::effects::{Recipients, StoreEffect, changed_keys};
use super::scopes::unpack;
use super::slots::{ScopedWrite, start_range};
use super::state::{LOOKUPS_MAX, ScopeState};
use super::{PublicationSummary, PublishScope, PublishedChange};
use crate::sql::{Tx, params};
use crate::{HeadOffice, Result};

/// The number of publications that one query reads.
const SCAN_ROWS: usize = 200;
/// The size up to which a list compares a publication's values with each store's.
const COMPARED_RECORDS_MAX: u64 = 200;

/// A publication, with its first change and its effects.
#[derive(Clone, Debug)]
pub struct ListedPublication {
    pub summary: PublicationSummary,
    pub headline: Option<PublishedChange>,
    pub effects: Vec<StoreEffect>,
    /// Whether the values were compared. Otherwise, `effects` shows only which stores have applied them.
    pub is_compared: bool,
}

/// Identifies the state of a scope's records, so that a reader can ask for only the later changes. The chain's
/// version is also a valid start for a region or a store.
#[derive(Clone, PartialEq)]
pub struct RecordsVersion {
    /// A digest of the stores and settings that decide which writes are in effect.
    basis: u64,
    /// Whether the items have only the values that were published to the whole chain.
    is_shared: bool,
    /// The records that have a write with a start time, and so depend on the time zone.
    timed: BTreeSet<String>,
    publication: u64,
    own: u64,
    /// The time at which the next scheduled change starts.
    expires_ms: u64,
}

/// A record as it will be after a scheduled publication.
#[derive(Clone)]
pub struct UpcomingRecord {
    pub number: u64,
    pub starts_ms: u64,
    pub record: Record,
}

/// The records of a scope that may have changed since a [`RecordsVersion`].
pub struct RecordsUpdate {
    pub version: RecordsVersion,
    /// Whether this lists every item, photo and cost. It always lists all records of the other kinds.
    pub is_complete: bool,
    pub settings: std::sync::Arc<Settings>,
    /// See [`Reference::only_store_tag`].
    pub only_store_tag: Option<catalog::StoreTag>,
    /// Each record as it is in effect, if it is, and its scheduled versions.
    pub records: Vec<(RecordKey, Option<Record>, Vec<UpcomingRecord>)>,
}

/// Returns the items and photos that have been written since a version, unless there are many.
fn changed_since(
    tx: &Tx<'_>,
    state: &ScopeState<'_>,
    since: &RecordsVersion,
    is_same_basis: bool,
) -> Result<Option<BTreeSet<String>>> {
    let known = if is_same_basis { since.own } else { 0 };
    let sql = "SELECT id FROM store_write WHERE store = $1 AND version > $2 LIMIT $3";
    let own = state
        .owner(RecordSection::Items)
        .map(|store| params![store, known, LOOKUPS_MAX + 1]);
    let mut ids = tx.fetch_each::<String>(sql, own)?;

    let [chain, region, store] = &state.lineage;
    if !is_same_basis {
        let sql =
            "SELECT id FROM published_write WHERE scope IN ($1, $2) AND replaced_by = 0 LIMIT $3";
        ids.append(&mut tx.fetch(sql, params![region, store, LOOKUPS_MAX + 1])?);
        ids.extend(since.timed.iter().cloned());
    }

    let sql = "SELECT number FROM publication_scope WHERE scope IN ($1, $2, $3) AND number > $4";
    for number in tx.fetch(sql, params![chain, region, store, since.publication])? {
        if ids.len() <= LOOKUPS_MAX {
            let writes = PublicationSummary::load(tx, number)?.writes(tx)?;
            ids.extend(writes.into_iter().map(|it| it.key.1));
        }
    }
    Ok((ids.len() <= LOOKUPS_MAX).then(|| BTreeSet::from_iter(ids)))
}

fn read_update(
    tx: &Tx<'_>,
    scope: &PublishScope,
    since: Option<&RecordsVersion>,
    now_ms: u64,
) -> Result<Option<RecordsUpdate>> {
    use RecordSection::{Departments, Employees, Items, Photos, Promotions, Stock, Taxes};

    let state = ScopeState::load(tx, scope, now_ms)?;
    let settings = state.settings();
    let sql = "SELECT version, removals FROM store_write_counter WHERE store = $1";
    let sample = state.sample.map(|store| params![store]);
    let (own, removals): (u64, u64) = tx.fetch_each(sql, sample)?.pop().unwrap_or_default();

    let stores = (
        &state.lineage,
        state.sample,
        state.stores.len() == 1,
        removals,
        &settings.conflicts,
        &settings.time_zone,
    );
    let mut version = RecordsVersion {
        basis: ledger::short_digest(format!("{stores:?}").as_bytes()),
        is_shared: *scope == PublishScope::Chain && state.owner(Items).is_none(),
        timed: BTreeSet::new(),
        publication: tx.fetch_one(
            "SELECT coalesce(max(issued), 0) FROM publication_counter",
            params![],
        )?,
        own,
        expires_ms: u64::MAX,
    };

    let mut changed = None;
    if let Some(since) = since
        && (since.basis == version.basis || since.is_shared)
        && now_ms < since.expires_ms
    {
        version.expires_ms = since.expires_ms;
        version.timed.clone_from(&since.timed);
        if version == *since {
            return Ok(None);
        }
        changed = changed_since(tx, &state, since, since.basis == version.basis)?;
    }

    let mut all = BTreeMap::new();
    for section in [
        RecordSection::Settings,
        Taxes,
        Departments,
        Employees,
        Promotions,
        Photos,
        Stock,
        Items,
    ] {
        if let (Some(ids), Items | Photos | Stock) = (&changed, section) {
            for id in ids {
                let key = (section, id.clone());
                all.insert(key.clone(), state.slots(&key)?);
            }
        } else {
            all.append(&mut state.all_slots(section)?);
        }
    }

    let mut records = Vec::new();
    for (key, slots) in all {
        let record = state.resolve(&slots);
        let mut starts = Vec::from_iter(slots.own.iter().map(|it| it.starts_ms));
        let mut upcoming = Vec::new();
        for it in slots
            .published
            .iter()
            .filter(|it| it.write.starts.is_some())
        {
            let starts_ms = it.write.in_zone(&settings.time_zone).ms;
            starts.push(starts_ms);
            version.timed.insert(key.1.clone());
            if starts_ms > now_ms && it.is_set() {
                let number = it.write.origin;
                let later = slots.resolve(&state.settings, starts_ms);
                upcoming.extend(later.map(|record| UpcomingRecord {
                    number,
                    starts_ms,
                    record,
                }));
            }
        }

        let future = starts.into_iter().filter(|ms| *ms > now_ms);
        version.expires_ms = future.fold(version.expires_ms, u64::min);
        records.push((key, record, upcoming));
    }

    Ok(Some(RecordsUpdate {
        version,
        is_complete: changed.is_none(),
        only_store_tag: state.only_store_tag(),
        settings,
        records,
    }))
}

impl HeadOffice {
    /// Returns the changes to a scope's records since a version, or `None` if there are none.
    pub async fn records_update(
        &self,
        scope: PublishScope,
        since: Option<RecordsVersion>,
        now_ms: u64,
    ) -> Result<Option<RecordsUpdate>> {
        self.read(move |tx| read_update(tx, &scope, since.as_ref(), now_ms))
            .await
    }

    /// Returns the settings that are in effect throughout a scope once its stores have applied all publications.
    pub async fn settings_in(&self, scope: PublishScope, now_ms: u64) -> Result<Settings> {
        self.read(move |tx| {
            let state = ScopeState::load(tx, &scope, now_ms)?;
            Ok(state.settings().as_ref().clone())
        })
        .await
    }

    /// Returns an item as a store sells it once it has applied all publications.
    pub async fn item_in_effect(
        &self,
        store: StoreId,
        item: ItemId,
        now_ms: u64,
    ) -> Result<Option<Item>> {
        self.read(move |tx| {
            let state = ScopeState::load(tx, &PublishScope::Store(store), now_ms)?;
            let item = state.item(&item);
            state.check().map(|()| item)
        })
        .await
    }

    /// Returns those of some records that stores of a scope have written, each as one of those stores has it.
    pub async fn records_in_stores(
        &self,
        scope: PublishScope,
        keys: Vec<RecordKey>,
        now_ms: u64,
    ) -> Result<Vec<Record>> {
        self.read(move |tx| {
            let state = ScopeState::load(tx, &scope, now_ms)?;
            let found = state.in_own_stores(keys.iter().cloned())?;
            state.check().map(|()| found.into_values().collect())
        })
        .await
    }

    /// Returns the items that single stores of a scope sell under each of these codes.
    pub async fn items_in_stores(
        &self,
        scope: PublishScope,
        codes: Vec<ItemCode>,
        now_ms: u64,
    ) -> Result<BTreeMap<ItemCode, Vec<Item>>> {
        self.read(move |tx| {
            let state = ScopeState::load(tx, &scope, now_ms)?;
            if codes.len() > LOOKUPS_MAX {
                state.load_catalog();
            }

            let mut found = BTreeMap::new();
            for (code, ids) in state.holders_in_stores(codes.iter().cloned())? {
                let holders = state.borrow_holders(&code, &ids)?;
                found.insert(code, holders);
            }
            state.check().map(|()| found)
        })
        .await
    }

    /// Returns the scope and the name of each promotion that a region or a store has been sent.
    pub async fn local_promotions(&self, now_ms: u64) -> Result<Vec<(PublishScope, String)>> {
        let sql = "SELECT body FROM published_write
                   WHERE section = $1 AND scope <> 'chain' AND replaced_by = 0 ORDER BY number, place";
        let writes =
            self.read(move |tx| tx.decode::<ScopedWrite>(sql, params![RecordSection::Promotions]));

        let mut names = BTreeMap::new();
        for it in writes.await? {
            // A pilot runs until its rollout starts.
            let is_set = it.is_set();
            if !is_set && it.write.starts.is_some() && start_range(&it.write).1 > now_ms {
                continue;
            }

            let key = (it.scope, it.key);
            match it.record.as_whole() {
                Some(Record::Promotion(one)) if is_set && one.keys().is_some() => {
                    names.insert(key, one.name())
                }
                _ => names.remove(&key),
            };
        }
        Ok(names
            .into_iter()
            .map(|((scope, _), name)| (scope, name))
            .collect())
    }

    /// Returns the change that names a publication.
    pub async fn publication_headline(&self, number: u64) -> Result<Option<PublishedChange>> {
        let sql = "SELECT headline FROM publication WHERE number = $1";
        self.read(move |tx| unpack(tx.fetch_one(sql, params![number])?))
            .await
    }

    pub async fn publication_changes(&self, number: u64) -> Result<Vec<PublishedChange>> {
        let sql = "SELECT changes FROM publication WHERE number = $1";
        self.read(move |tx| unpack(tx.fetch_one(sql, params![number])?))
            .await
    }

    /// Returns some of the publications for any of `scopes`. They are counted from number `last` downward.
    pub async fn latest_publications(
        &self,
        scopes: BTreeSet<PublishScope>,
        last: u64,
        places: std::ops::Range<usize>,
        now_ms: u64,
    ) -> Result<Vec<ListedPublication>> {
        self.read(move |tx| {
            let mut found = Vec::new();
            let mut last = last;
            while found.len() < places.end {
                let page: Vec<PublicationSummary> = tx.decode(
                    "SELECT summary FROM publication WHERE number <= $1 ORDER BY number DESC LIMIT $2",
                    params![last, SCAN_ROWS],
                )?;
                let Some(oldest) = page.last() else { break };
                last = oldest.number.saturating_sub(1);
                found.extend(page.into_iter().filter(|it| it.scopes.iter().any(|it| scopes.contains(it))));
            }

            let recipients = Recipients::load(tx, now_ms)?;
            let mut listed = Vec::new();
            for summary in found.into_iter().take(places.end).skip(places.start) {
                let is_compared = places.len() == 1 || summary.records <= COMPARED_RECORDS_MAX;
                let writes = if is_compared { summary.writes(tx)? } else { Vec::new() };
                let mut effects = recipients.effects(tx, &summary, &changed_keys(&summary, writes), now_ms)?;
                effects.retain(|it| scopes.contains(&PublishScope::Store(it.store)));

let described = match summary.purpose { super::PublicationPurpose::Withdrawal { of } => of, _ => summary.number };
                let sql = "SELECT headline FROM publication WHERE number = $1";
                let headline = unpack(tx.fetch_one(sql, params![described])?)?;
                listed.push(ListedPublication { summary, headline, effects, is_compared });
            }
            Ok(listed)
        })
        .await
    }
}
