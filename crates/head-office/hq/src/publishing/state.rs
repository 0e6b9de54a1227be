//! Looks up the records that are in effect throughout a scope.
//!
//! A scope with one store includes that store's own values. A scope with several has what was published to all of
//! it, and borrows the taxes, departments and locale of one of them, so that new items get usable defaults.

use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use admin::{AdminState, DecisionSite};
use catalog::{
    Category, Department, DepartmentId, Employee, EmployeeId, Item, ItemCode, ItemId, Record,
    RecordField, RecordId, RecordKey, RecordSection, RecordWrite, Reference, Settings, TaxCategory,
    TaxId,
};
use itertools::Itertools;
use ledger::StoreId;
use model::LocalTime;

use super::records::{indexable, indexable_key};
use super::scopes::{PublishScope, ScopeStore};
use super::slots::{self, OwnWrite, ScopedWrite, Slots};
use crate::segments::Branch;
use crate::sql::{Cbor, Tx, params};
use crate::store_records::category_key;
use crate::{HqError, Result};

/// The number of records above which reading the whole catalog is faster than looking up each one.
pub(super) const LOOKUPS_MAX: usize = 1000;

/// The number of stores whose sales a review prices again, and how far back it looks for them.
const SAMPLED_STORES_MAX: usize = 4;
const RECENT_MS: u64 = 14 * 24 * 3_600_000;

/// The records of a scope at one time.
pub(super) struct ScopeState<'a> {
    tx: &'a Tx<'a>,
    now_ms: u64,
    pub stores: Vec<ScopeStore>,
    /// The scopes whose writes apply. Unused places are empty.
    pub lineage: [String; 3],
    /// The store whose own values are included or borrowed.
    pub sample: Option<StoreId>,
    pub settings: Arc<Settings>,
    pub seed: u64,
    known: RefCell<BTreeMap<RecordKey, Option<Record>>>,
    /// The sections of which `known` has every record.
    complete: RefCell<BTreeSet<RecordSection>>,
    codes: OnceCell<BTreeMap<ItemCode, ItemId>>,
    published: RefCell<BTreeMap<RecordKey, bool>>,
    /// The scopes that have one of the stores.
    reaching: OnceCell<BTreeSet<PublishScope>>,
    /// The first failure of a lookup that cannot return one.
    failure: OnceCell<HqError>,
}

/// Returns the settings in effect. Their own conflict rule and time zone decide that, so it takes two steps.
pub(super) fn resolve_settings(slots: &Slots, defaults: Settings, now_ms: u64) -> Arc<Settings> {
    let mut settings = defaults;
    for _ in 0..=usize::from(!slots.published.is_empty()) {
        if let Some(Record::Settings(resolved)) = slots.resolve(&settings, now_ms) {
            settings = resolved;
        }
    }
    Arc::new(settings)
}

/// Returns a store's settings without the changes that have a start time. The store may have been revoked.
pub(crate) fn latest_settings(tx: &Tx<'_>, store: StoreId) -> Result<Arc<Settings>> {
    let scope = PublishScope::Store(store);
    let stores = ScopeStore::with_books(tx, &scope)?;
    Ok(ScopeState::of_stores(tx, &scope, stores, 0)?.settings)
}

/// Implements lookups of [`Reference`] by a method `find(section, id)`.
macro_rules! lookups {
    () => {
        lookups!(item, ItemId, Items, Item, Item);
        lookups!(
            department,
            DepartmentId,
            Departments,
            Department,
            Department
        );
        lookups!(tax, TaxId, Taxes, Tax, TaxCategory);
        lookups!(employee, EmployeeId, Employees, Employee, Employee);
    };
    ($name:ident, $id:ty, $section:ident, $variant:ident, $found:ty) => {
        fn $name(&self, id: &$id) -> Option<$found> {
            match self.find(RecordSection::$section, &id.0)? {
                Record::$variant(found) => Some(found),
                _ => None,
            }
        }
    };
}
pub(super) use lookups;

/// Collects the records of one variant.
macro_rules! all {
    ($state:expr, $section:ident, $variant:ident) => {
        Vec::from_iter(
            $state
                .all(RecordSection::$section)
                .into_iter()
                .filter_map(|record| match record {
                    Record::$variant(found) => Some(found),
                    _ => None,
                }),
        )
    };
}

impl<'a> ScopeState<'a> {
    pub fn load(tx: &'a Tx<'a>, scope: &PublishScope, now_ms: u64) -> Result<ScopeState<'a>> {
        ScopeState::of_stores(tx, scope, ScopeStore::in_scope(tx, scope)?, now_ms)
    }

    /// Returns what has been published for a store in `region` that has nothing of its own yet.
    pub fn of_new_store(tx: &'a Tx<'a>, region: &str, now_ms: u64) -> Result<ScopeState<'a>> {
        let scope = PublishScope::Region(region.to_owned());
        ScopeState::of_stores(tx, &scope, Vec::new(), now_ms)
    }

    pub fn of_stores(
        tx: &'a Tx<'a>,
        scope: &PublishScope,
        stores: Vec<ScopeStore>,
        now_ms: u64,
    ) -> Result<ScopeState<'a>> {
        let sample = stores.iter().min_by_key(|store| store.enrolled_ms);
        let mut defaults = sample.map(ScopeStore::default_settings).unwrap_or_default();

        // The scopes whose records apply throughout `scope`, from the least specific to `scope` itself.
        let lineage = match scope {
            PublishScope::Chain => vec![PublishScope::Chain],
            PublishScope::Region(_) => vec![PublishScope::Chain, scope.clone()],
            PublishScope::Store(_) => stores.iter().flat_map(ScopeStore::scopes).collect(),
        };
        let mut scopes = lineage.into_iter().map(String::from);
        let mut state = ScopeState {
            tx,
            now_ms,
            lineage: std::array::from_fn(|_| scopes.next().unwrap_or_default()),
            sample: sample.map(|store| store.store),
            stores,
            settings: Arc::default(),
            seed: now_ms,
            known: RefCell::default(),
            complete: RefCell::default(),
            codes: OnceCell::new(),
            published: RefCell::default(),
            reaching: OnceCell::new(),
            failure: OnceCell::new(),
        };

        let mut slots = state.slots(&(RecordSection::Settings, String::new()))?;
        if state.stores.len() > 1 {
            let borrowed = resolve_settings(&slots, defaults.clone(), now_ms);
            defaults.currency = borrowed.currency;
            defaults.language = borrowed.language;
            defaults.country = borrowed.country;
            defaults.day_starts_at_hour = borrowed.day_starts_at_hour;
            slots.own.clear();
        }
        state.settings = resolve_settings(&slots, defaults, now_ms);
        Ok(state)
    }

    /// Fails if any lookup has failed.
    pub fn check(&self) -> Result<()> {
        self.failure.get().cloned().map_or(Ok(()), Err)
    }

    fn or_default<T: Default>(&self, result: Result<T>) -> T {
        result.unwrap_or_else(|error| {
            self.failure.get_or_init(|| error);
            T::default()
        })
    }

    /// Returns the store whose own records of a section count.
    pub fn owner(&self, section: RecordSection) -> Option<StoreId> {
        if self.stores.len() == 1 || section < RecordSection::Items {
            self.sample
        } else {
            None
        }
    }

    pub fn slots(&self, (section, id): &RecordKey) -> Result<Slots> {
        let [chain, region, store] = &self.lineage;
        Ok(Slots {
            published: self.tx.decode(
                "SELECT body FROM published_write WHERE section = $1 AND id = $2
                 AND scope IN ($3, $4, $5) AND replaced_by = 0 ORDER BY number, place",
                params![section, id, chain, region, store],
            )?,
            own: self.tx.decode_each(
                "SELECT body FROM store_write WHERE store = $1 AND section = $2 AND id = $3",
                self.owner(*section)
                    .map(|store| params![store, section, id]),
            )?,
        })
    }

    pub fn all_slots(&self, section: RecordSection) -> Result<BTreeMap<RecordKey, Slots>> {
        let [chain, region, store] = &self.lineage;
        let mut all = BTreeMap::<_, Slots>::new();

        let sql = "SELECT body FROM published_write WHERE section = $1
                   AND scope IN ($2, $3, $4) AND replaced_by = 0 ORDER BY id, number, place";
        for write in self
            .tx
            .decode::<ScopedWrite>(sql, params![section, chain, region, store])?
        {
            all.entry(write.key.clone())
                .or_default()
                .published
                .push(write);
        }

        if let Some(store) = self.owner(section) {
            let sql = "SELECT id, body FROM store_write WHERE store = $1 AND section = $2";
            for (id, Cbor(write)) in self.tx.fetch(sql, params![store, section])? {
                all.entry((section, id)).or_default().own.push(write);
            }
        }
        Ok(all)
    }

    pub fn resolve(&self, slots: &Slots) -> Option<Record> {
        // Several stores borrow a tax from one of them only if head office has sent no rate, not even along with an item.
        let is_rate = |it: &ScopedWrite| it.is_set() && it.key.0 == RecordSection::Taxes;
        if self.stores.len() > 1 && !slots.own.is_empty() && slots.published.iter().any(is_rate) {
            let published = Slots {
                own: Vec::new(),
                published: slots.published.clone(),
            };
            if let Some(tax) = published.resolve(&self.settings, self.now_ms) {
                return Some(tax);
            }
        }

        slots.resolve(&self.settings, self.now_ms)
    }

    /// Like [`ScopeState::resolve`], but without the writes that all of the stores refuse for their currency. An item
    /// that they lack for that reason is new to them when it is published again.
    fn resolve_accepted(&self, mut slots: Slots) -> Option<Record> {
        slots.published.retain(|write| {
            let Some(currency) = write.record.currency_of_price() else {
                return true;
            };

            let reported = self.stores.iter().map(|it| it.currency.as_str());
            let mut reported = reported.filter(|code| !code.is_empty()).peekable();
            reported.peek().is_none() || reported.contains(&currency.code())
        });
        self.resolve(&slots)
    }

    pub fn find(&self, section: RecordSection, id: &str) -> Option<Record> {
        if section == RecordSection::Settings {
            return Some(Record::Settings(self.settings.as_ref().clone()));
        }

        let key = (section, indexable(id));
        let mut known = self.known.borrow_mut();
        if self.complete.borrow().contains(&section) {
            return known.get(&key).cloned().flatten();
        }
        let load = |key: &RecordKey| self.resolve_accepted(self.or_default(self.slots(key)));
        known.entry(key).or_insert_with_key(load).clone()
    }

    fn all(&self, section: RecordSection) -> Vec<Record> {
        let mut known = self.known.borrow_mut();
        if self.complete.borrow_mut().insert(section) {
            for (key, slots) in self.or_default(self.all_slots(section)) {
                self.published
                    .borrow_mut()
                    .insert(key.clone(), !slots.published.is_empty());
                known
                    .entry(key)
                    .or_insert_with(|| self.resolve_accepted(slots));
            }
        }

        let found = known
            .range((section, String::new())..)
            .take_while(|(key, _)| key.0 == section);
        found.filter_map(|(_, record)| record.clone()).collect()
    }

    /// Returns whether a record was published to all of the scope.
    pub fn is_published(&self, section: RecordSection, id: &str) -> bool {
        let key = (section, indexable(id));
        let mut known = self.published.borrow_mut();
        if self.complete.borrow().contains(&section) {
            return known.get(&key) == Some(&true);
        }

        let load = |key: &RecordKey| !self.or_default(self.slots(key)).published.is_empty();
        *known.entry(key).or_insert_with_key(load)
    }

    /// Returns the ids of the active records with each number that stores have created, or keep without the chain.
    pub fn numbered_in_stores<'n>(
        &self,
        section: RecordSection,
        numbers: impl Iterator<Item = &'n str>,
    ) -> Result<BTreeMap<String, Vec<String>>> {
        let sql = "SELECT DISTINCT number, id FROM store_record WHERE number = $1 AND section = $2 AND is_active = 1";
        let each = BTreeSet::from_iter(numbers)
            .into_iter()
            .map(|number| params![indexable(number), section]);

        let mut numbered = BTreeMap::<_, Vec<_>>::new();
        for (number, id) in self.tx.fetch_each::<(String, String)>(sql, each)? {
            numbered.entry(number).or_default().push(id);
        }
        Ok(numbered)
    }

    /// Returns the keys of the active items with these names that stores have created, or keep without the chain.
    pub fn named_in_stores<'n>(
        &self,
        names: impl Iterator<Item = &'n str>,
    ) -> Result<Vec<RecordKey>> {
        let section = RecordSection::Items;
        let sql = "SELECT DISTINCT id FROM store_record WHERE name = $1 AND section = $2 AND is_active = 1";
        let each = names.unique().map(|name| params![indexable(name), section]);

        let ids = self.tx.fetch_each::<String>(sql, each)?;
        Ok(ids.into_iter().map(|id| (section, id)).collect())
    }

    /// Returns the stores' items with a number, including those that are archived or merged.
    pub fn ever_numbered(&self, number: &str) -> Result<Vec<ItemId>> {
        let sql = "SELECT DISTINCT id FROM store_record WHERE number = $1 AND section = $2";
        self.tx.query(
            sql,
            params![indexable(number), RecordSection::Items],
            ItemId,
        )
    }

    /// Returns the keys of the active items that one of the stores has created in the categories that are wanted.
    pub fn own_items_in(
        &self,
        store: StoreId,
        is_wanted: impl Fn(&Category) -> bool,
    ) -> Result<Vec<RecordKey>> {
        let section = RecordSection::Items;
        let sql = "SELECT id, category FROM store_record WHERE store = $1 AND section = $2 AND is_active = 1";
        let mut found = self
            .tx
            .fetch::<(String, String)>(sql, params![store, section])?;

        found.retain(|(_, category)| is_wanted(&Category::parse(category)));
        Ok(found.into_iter().map(|(id, _)| (section, id)).collect())
    }

    /// Returns the names of the items that the scope's stores have merged into these.
    pub fn merged_into<'i>(&self, items: impl Iterator<Item = &'i ItemId>) -> Result<Vec<String>> {
        let sql = "SELECT store, name FROM store_record WHERE goods = $1 AND is_merged = 1";
        let each = items.map(|id| params![indexable(&id.0)]);
        let merged = self.tx.fetch_each::<(StoreId, String)>(sql, each)?;

        let stores = BTreeSet::from_iter(self.stores.iter().map(|it| it.store));
        let in_scope = merged
            .into_iter()
            .filter(|(store, _)| stores.contains(store));
        Ok(in_scope.map(|(_, name)| name).collect())
    }

    /// Returns each store that has merged several of its items into one of these, with that one.
    pub fn merged_repeatedly<'i>(
        &self,
        items: impl Iterator<Item = &'i ItemId>,
    ) -> Result<BTreeSet<(StoreId, ItemId)>> {
        let sql = "SELECT store, goods FROM store_record WHERE goods = $1 AND is_merged = 1";
        let each = items.map(|id| params![indexable(&id.0)]);
        let merged = self.tx.fetch_each::<(StoreId, String)>(sql, each)?;

        let repeated = merged.into_iter().duplicates();
        let in_scope =
            repeated.filter(|(store, _)| self.stores.iter().any(|it| it.store == *store));
        Ok(in_scope.map(|(store, id)| (store, ItemId(id))).collect())
    }

    /// Returns whether a store has reported any stock of an item.
    pub fn tracks_stock(&self, store: StoreId, item: &ItemId) -> Result<bool> {
        let sql = "SELECT item FROM stock_level WHERE store = $1 AND item = $2";
        self.tx.exists(sql, params![store, indexable(&item.0)])
    }

    /// See [`crate::store_records::copies_of`].
    pub fn copies_of(&self, item: &ItemId) -> Result<Vec<ItemId>> {
        crate::store_records::copies_of(self.tx, item)
    }

    /// See [`slots::is_left_to_stores`].
    pub fn is_left_to_stores(&self, item: &ItemId) -> bool {
        self.or_default(slots::is_left_to_stores(self.tx, item))
    }

    /// Returns the taxes that were published to the scope, and those in which all of its stores agree.
    pub fn shared_taxes(&self) -> Result<Vec<TaxCategory>> {
        let is_published = |tax: &TaxCategory| self.is_published(RecordSection::Taxes, &tax.id.0);
        let mut taxes = self.taxes();

        for store in &self.stores {
            if taxes.iter().all(is_published) {
                break;
            }
            let state = ScopeState::load(self.tx, &PublishScope::Store(store.store), self.now_ms)?;
            let own = state.taxes();
            state.check()?;

            let is_own = |tax: &TaxCategory| {
                own.iter()
                    .any(|it| (&it.id, it.rate, it.included) == (&tax.id, tax.rate, tax.included))
            };
            taxes.retain(|tax| is_published(tax) || is_own(tax));
        }
        Ok(taxes)
    }

    /// See [`ledger::StoreView::general_tax_candidates`].
    pub fn general_tax_candidates(&self) -> Result<Vec<TaxCategory>> {
        let mut candidates = Vec::new();
        for tax in self.taxes() {
            let key = (RecordSection::Taxes, indexable(&tax.id.0));
            if tax.id.0 == TaxId::STANDARD || !self.slots(&key)?.own.is_empty() {
                candidates.push(tax);
            }
        }
        self.check().map(|()| candidates)
    }

    /// Returns the items that have ever had each code in any store.
    pub fn holders_in_stores(
        &self,
        codes: impl Iterator<Item = ItemCode>,
    ) -> Result<BTreeMap<ItemCode, Vec<ItemId>>> {
        let sql = "SELECT DISTINCT code, item FROM store_code WHERE code = $1";
        self.holders(sql, codes)
    }

    /// Returns the items that have ever been published or shipped with each code, to any scope.
    pub fn published_holders(
        &self,
        codes: impl Iterator<Item = ItemCode>,
    ) -> Result<BTreeMap<ItemCode, Vec<ItemId>>> {
        let sql = "SELECT DISTINCT code, item FROM published_code WHERE code = $1";
        self.holders(sql, codes)
    }

    fn holders(
        &self,
        sql: &'static str,
        codes: impl Iterator<Item = ItemCode>,
    ) -> Result<BTreeMap<ItemCode, Vec<ItemId>>> {
        let codes = BTreeMap::from_iter(codes.map(|code| (indexable(&code.key()), code)));
        let found = self
            .tx
            .fetch_each::<(String, String)>(sql, codes.keys().map(|key| params![key]))?;

        let mut holders = BTreeMap::<_, Vec<_>>::new();
        for (key, item) in BTreeSet::from_iter(found) {
            holders
                .entry(codes[&key].clone())
                .or_default()
                .push(ItemId(item));
        }
        Ok(holders)
    }

    /// Returns whether the scope is the store that has created an item. Its codes then sell it, whatever the chain sends.
    fn keeps_its_labels(&self, item: &Item) -> bool {
        self.is_one_store()
            && !item.archived
            && self.sample.is_some_and(|store| store.tag().owns(&item.id))
    }

    /// Reads all items and their codes at once.
    pub fn load_catalog(&self) {
        if self.codes.get().is_some() {
            return;
        }

        let mut items = all!(self, Items, Item);
        items.sort_by_key(|it| self.keeps_its_labels(it));

        let mut codes = BTreeMap::new();
        for item in items {
            for code in item.codes {
                codes.insert(code, item.id.clone());
            }
        }
        self.codes.get_or_init(|| codes);
    }

    /// Returns each record as each of the stores has last written it, the latest first.
    pub fn versions_by_store(
        &self,
        keys: impl Iterator<Item = RecordKey>,
    ) -> Result<Vec<(StoreId, Record)>> {
        let sql =
            "SELECT store, body FROM store_write WHERE section = $1 AND id = $2 ORDER BY ms DESC";
        let keys = BTreeSet::from_iter(keys.map(indexable_key));
        let found = self.tx.fetch_each::<(StoreId, Cbor<OwnWrite>)>(
            sql,
            keys.iter().map(|(section, id)| params![section, id]),
        )?;

        let stores = BTreeSet::from_iter(self.stores.iter().map(|it| it.store));
        let mut seen = BTreeSet::new();
        let mut versions = Vec::new();
        for (store, Cbor(own)) in found {
            let key = indexable_key(own.change.record.key());
            if stores.contains(&store) && seen.insert((store, key)) {
                versions.push((store, own.change.record));
            }
        }
        Ok(versions)
    }

    /// Like [`Self::versions_by_store`], grouped by record.
    pub fn versions_in_stores(
        &self,
        keys: impl Iterator<Item = RecordKey>,
    ) -> Result<BTreeMap<RecordKey, Vec<Record>>> {
        let mut versions = BTreeMap::<_, Vec<_>>::new();
        for (_, record) in self.versions_by_store(keys)? {
            let key = indexable_key(record.key());
            versions.entry(key).or_default().push(record);
        }
        Ok(versions)
    }

    /// Returns each record as head office has created it for a scope other than this one.
    pub fn created_in_other_scopes(
        &self,
        keys: impl Iterator<Item = RecordKey>,
    ) -> Result<Vec<Record>> {
        let own = self.lineage.iter().rfind(|it| !it.is_empty());
        let keys = keys.map(indexable_key).collect_vec();
        let writes = slots::standing(self.tx, &keys)?.into_values().flatten();

        let others =
            writes.filter(|it| it.is_set() && Some(&String::from(it.scope.clone())) != own);
        Ok(others.filter_map(|it| it.record.apply(None)).collect())
    }

    /// Returns whether a write to `scope` reaches one of the stores.
    pub fn is_reached_by(&self, scope: &PublishScope) -> bool {
        let reaching = self
            .reaching
            .get_or_init(|| self.stores.iter().flat_map(ScopeStore::scopes).collect());
        reaching.contains(scope) || self.lineage.contains(&scope.to_string())
    }

    /// Returns each version of these items that head office has created for, or sent to, stores that are not all of
    /// this scope's, with its later edits there.
    pub fn pilot_items(
        &self,
        ids: impl Iterator<Item = ItemId>,
    ) -> Result<Vec<(PublishScope, Item)>> {
        let ids = ids.filter(|id| !id.is_from_a_store());
        let keys = Vec::from_iter(ids.map(|id| indexable_key((RecordSection::Items, id.0))));

        let mut found = Vec::new();
        for writes in slots::standing(self.tx, &keys)?.values() {
            let is_for_all = |it: &ScopedWrite| {
                it.is_set()
                    && it.record.states("description")
                    && self.lineage.contains(&it.scope.to_string())
            };
            if writes.iter().any(is_for_all) {
                continue;
            }

            let scopes = writes.iter().filter(|it| it.creates()).map(|it| &it.scope);

            for scope in scopes.dedup() {
                let applies =
                    |it: &&ScopedWrite| it.scope == *scope || it.scope == PublishScope::Chain;
                let slots = Slots {
                    own: Vec::new(),
                    published: writes.iter().filter(applies).cloned().collect(),
                };
                if let Some(Record::Item(item)) = self.resolve(&slots) {
                    found.push((scope.clone(), item));
                }
            }
        }
        Ok(found)
    }

    /// Returns the writes to these records that stand in any scope.
    pub fn published_anywhere(&self, keys: &[RecordKey]) -> Result<slots::Standing> {
        slots::standing(self.tx, keys)
    }

    /// Returns the writes to a section that stand in any scope, oldest first.
    pub fn all_published(&self, section: RecordSection) -> Result<Vec<ScopedWrite>> {
        let sql = "SELECT body FROM published_write WHERE section = $1 AND replaced_by = 0 ORDER BY number, place";
        self.tx.decode(sql, params![section])
    }

    /// Returns the standing writes to items that reach only some of the stores.
    pub fn narrower_item_writes(&self) -> Result<Vec<ScopedWrite>> {
        let [chain, region, store] = &self.lineage;
        let sql = "SELECT body FROM published_write WHERE section = $1
                   AND scope NOT IN ($2, $3, $4) AND replaced_by = 0 ORDER BY number, place";

        let mut writes: Vec<ScopedWrite> = self
            .tx
            .decode(sql, params![RecordSection::Items, chain, region, store])?;
        writes.retain(|it| it.is_set() && self.is_reached_by(&it.scope));
        Ok(writes)
    }

    /// Returns each version of an item that a store has saved.
    pub fn items_saved_in(&self, store: StoreId) -> Result<Vec<Record>> {
        let sql = "SELECT body FROM store_write WHERE store = $1 AND section = $2";
        let writes: Vec<OwnWrite> = self.tx.decode(sql, params![store, RecordSection::Items])?;
        Ok(writes.into_iter().map(|it| it.change.record).collect())
    }

    /// Returns the records of one of the scope's stores, including its own.
    pub fn of_store(&self, store: StoreId) -> Result<ScopeState<'a>> {
        ScopeState::load(self.tx, &PublishScope::Store(store), self.now_ms)
    }

    /// Returns the tax that this store charges in place of one from another store. See [`TaxCategory::own_version`].
    pub fn own_version_of(&self, sent: &TaxCategory) -> Option<TaxId> {
        sent.own_version(&self.taxes()).map(|it| it.id.clone())
    }

    /// Returns a tax as one store has it.
    pub fn tax_in(&self, store: StoreId, id: &TaxId) -> Option<TaxCategory> {
        self.or_default(self.of_store(store).and_then(|state| {
            let tax = state.tax(id);
            state.check().map(|()| tax)
        }))
    }

    /// Returns for each item the ids that have ever been published with one of its codes, or that have its number.
    pub fn counterparts(&self, items: &[Item]) -> Result<BTreeMap<ItemId, BTreeSet<ItemId>>> {
        let key = |code: &ItemCode| indexable(&code.key());
        let sql = "SELECT code, item FROM published_code WHERE code = $1";
        let codes = items.iter().flat_map(|it| &it.codes);
        let holders = self
            .tx
            .fetch_each::<(String, String)>(sql, codes.map(|code| params![key(code)]))?;
        let holders = holders.into_iter().into_group_map();
        let numbered =
            self.numbered_in_stores(RecordSection::Items, items.iter().map(|it| it.id.number()))?;

        let of_item = |item: &Item| {
            let number = item.id.number();
            let by_code = item.codes.iter().filter_map(|code| holders.get(&key(code)));
            let ids = by_code
                .chain(numbered.get(number))
                .flatten()
                .map(String::as_str)
                .chain([number]);
            (item.id.clone(), ids.map(ItemId::from).collect())
        };
        Ok(items.iter().map(of_item).collect())
    }

    /// Returns whether an item's name is one that head office has published, and has not withdrawn.
    pub fn is_chains_item(&self, id: &ItemId) -> bool {
        self.has_published(id, "description")
    }

    /// Returns whether head office has published one of an item's fields to the scope, and has not withdrawn it.
    pub fn has_published(&self, id: &ItemId, field: &str) -> bool {
        let key = (RecordSection::Items, indexable(&id.0));

        self.is_published(key.0, &id.0)
            && self
                .or_default(self.slots(&key))
                .in_effect(field, &self.settings, self.now_ms)
                .is_some()
    }

    /// Returns those of these items that head office has published in full to the store that created them.
    pub fn adopted_items<'k>(
        &self,
        keys: impl Iterator<Item = &'k RecordKey>,
    ) -> Result<BTreeSet<ItemId>> {
        let mut adopted = BTreeSet::new();
        for ((_, id), mut writes) in slots::standing(self.tx, keys)? {
            let id = ItemId(id);
            let Some(home) = self.stores.iter().find(|it| it.store.tag().owns(&id)) else {
                continue;
            };

            writes.retain(|it| it.is_set() && home.scopes().contains(&it.scope));
            let is_stated = |field| writes.iter().any(|it| it.record.states(field));
            if is_stated("description") && is_stated(Record::CODES) {
                adopted.insert(id);
            }
        }
        Ok(adopted)
    }

    /// Returns those of a store's `items` that have a change which has yet to start there, whoever has scheduled it.
    pub fn scheduled_items<'i>(
        &self,
        store: &ScopeStore,
        items: impl Iterator<Item = &'i ItemId>,
    ) -> Result<BTreeSet<ItemId>> {
        let section = RecordSection::Items;
        let keys = BTreeSet::from_iter(items.map(|id| (section, indexable(&id.0))));

        let sql = "SELECT id FROM store_write WHERE store = $1 AND section = $2 AND schedule <> 0 AND ms > $3";
        let mut scheduled =
            self.tx
                .query(sql, params![store.store, section, self.now_ms], ItemId)?;
        scheduled.retain(|id| keys.contains(&(section, id.0.clone())));

        for write in slots::standing(self.tx, &keys)?.into_values().flatten() {
            let starts_ms = write.write.in_zone(&store.time_zone).ms;
            let is_pending = write.write.starts.is_some() && starts_ms > self.now_ms;
            if is_pending && write.is_set() && store.scopes().contains(&write.scope) {
                scheduled.push(ItemId(write.key.1));
            }
        }
        Ok(BTreeSet::from_iter(scheduled))
    }

    /// Returns each of the scope's stores that has written one of these records itself, with that record's key.
    pub fn writers_of(&self, keys: &[&RecordKey]) -> Result<BTreeSet<(StoreId, RecordKey)>> {
        let sql = "SELECT DISTINCT store, id FROM store_write WHERE section = $1 AND id = $2";
        let stores = BTreeSet::from_iter(self.stores.iter().map(|it| it.store));

        let mut writers = BTreeSet::new();
        for same in keys.chunk_by(|one, next| one.0 == next.0) {
            let section = same[0].0;
            let found = self.tx.fetch_each::<(StoreId, String)>(
                sql,
                same.iter().map(|(_, id)| params![section, id]),
            )?;
            let in_scope = found
                .into_iter()
                .filter(|(store, _)| stores.contains(store));
            writers.extend(in_scope.map(|(store, id)| (store, (section, id))));
        }
        Ok(writers)
    }

    /// Returns for each store those of these records that it has written itself, or in which a narrower scope sets one of
    /// `fields` for it.
    pub fn stores_with_own_versions(
        &self,
        keys: &[&RecordKey],
        fields: &[&str],
    ) -> Result<BTreeMap<StoreId, BTreeSet<RecordKey>>> {
        let mut found = BTreeMap::<_, BTreeSet<_>>::new();
        for (store, key) in self.writers_of(keys)? {
            found.entry(store).or_default().insert(key);
        }

        let standing = slots::standing(self.tx, keys.iter().copied())?;
        for write in standing.into_values().flatten() {
            let sets_field = fields.iter().any(|it| write.record.states(it));
            if !sets_field || self.lineage.contains(&write.scope.to_string()) {
                continue;
            }
            for store in &self.stores {
                if store.scopes().contains(&write.scope) {
                    let keys = found.entry(store.store).or_default();
                    keys.insert(write.key.clone());
                }
            }
        }
        Ok(found)
    }

    /// Returns the fields of these records in which some store's own value is in effect, and differs from the published one.
    pub fn deviations(
        &self,
        keys: &[&RecordKey],
    ) -> Result<BTreeMap<RecordKey, BTreeSet<RecordField>>> {
        let mut deviations = BTreeMap::<_, BTreeSet<_>>::new();
        for (store, written) in &self
            .writers_of(keys)?
            .into_iter()
            .chunk_by(|(store, _)| *store)
        {
            let own = self.of_store(store)?;

            for (_, key) in written {
                let mut slots = own.slots(&key)?;
                let in_effect = own.resolve(&slots);
                slots.own.clear();

                if let Some((in_effect, published)) = in_effect.zip(own.resolve(&slots)) {
                    let fields = in_effect.changed_fields(&published);
                    deviations.entry(key).or_default().extend(fields);
                }
            }
        }
        Ok(deviations)
    }

    /// Returns the latest version of a tax that head office has sent to any scope. For one store's tax, that is its rate
    /// in that store.
    pub fn sent_tax(&self, id: &TaxId) -> Result<Option<Record>> {
        let key = (RecordSection::Taxes, indexable(&id.0));
        let writes = super::slots::standing(self.tx, [&key])?.remove(&key);

        let is_original = |it: &&ScopedWrite| {
            id.at_home().is_some() && matches!(it.record, RecordWrite::Implied(_))
        };
        let latest = writes
            .iter()
            .flatten()
            .filter(|it| it.is_set())
            .max_by_key(is_original);
        Ok(latest.and_then(|it| it.record.apply(None)))
    }

    /// Returns a tax as head office has published it, and as each store that has written it too has it now.
    pub fn versions_of_published_tax(&self, id: &TaxId) -> Result<Vec<TaxCategory>> {
        let mut versions = Vec::new();
        if let Some(Record::Tax(sent)) = self.sent_tax(id)? {
            versions.push(sent);
        }

        let key = (RecordSection::Taxes, indexable(&id.0));
        for (store, _) in self.writers_of(&[&key])? {
            versions.extend(self.tax_in(store, id));
        }
        Ok(versions)
    }

    /// Returns each store's own tax with this id or name, or `None` if head office has published the id to any scope.
    pub fn own_taxes_named(&self, id: &TaxId) -> Result<Option<Vec<Option<TaxCategory>>>> {
        let section = RecordSection::Taxes;
        let sql = "SELECT id FROM published_write WHERE section = $1 AND id = $2 LIMIT 1";
        if self.tx.exists(sql, params![section, indexable(&id.0)])? {
            return Ok(None);
        }

        let sql = "SELECT store, body FROM store_write WHERE section = $1 ORDER BY ms";
        let mut found = BTreeMap::new();
        for (store, Cbor(own)) in self
            .tx
            .fetch::<(StoreId, Cbor<OwnWrite>)>(sql, params![section])?
        {
            if let Record::Tax(tax) = own.change.record
                && (tax.id == *id || catalog::slugify(&tax.name) == id.0)
            {
                found.insert(store, tax);
            }
        }
        Ok(Some(
            self.stores
                .iter()
                .map(|it| found.remove(&it.store))
                .collect(),
        ))
    }

    /// Returns each record as one of the stores has last written it, if any has.
    pub fn in_stores(
        &self,
        keys: impl Iterator<Item = RecordKey>,
    ) -> Result<BTreeMap<RecordKey, Record>> {
        let versions = self.versions_in_stores(keys)?.into_iter();
        Ok(versions
            .map(|(key, mut all)| (key, all.swap_remove(0)))
            .collect())
    }

    /// Like [`Self::in_stores`], but each store's item also has the values that head office has published to that store.
    pub fn in_own_stores(
        &self,
        keys: impl Iterator<Item = RecordKey>,
    ) -> Result<BTreeMap<RecordKey, Record>> {
        let mut records = self.in_stores(keys)?;
        let published = slots::standing(self.tx, records.keys())?;

        for store in &self.stores {
            let tag = store.store.tag();
            let own = Vec::from_iter(
                published
                    .keys()
                    .filter(|(_, id)| tag.owns(&ItemId(id.clone()))),
            );
            if own.is_empty() {
                continue;
            }

            let home = self.of_store(store.store)?;
            if own.len() > LOOKUPS_MAX {
                home.load_catalog();
            }
            records.extend(
                own.into_iter()
                    .filter_map(|key| Some((key.clone(), home.find(key.0, &key.1)?))),
            );
            home.check()?;
        }
        Ok(records)
    }

    /// Takes each record that the scope lacks from one of its stores, so that a change to it can be reviewed.
    pub fn borrow_from_stores(&self, keys: impl IntoIterator<Item = RecordKey>) -> Result<()> {
        let missing = keys
            .into_iter()
            .filter(|(section, id)| self.find(*section, id).is_none());
        for (key, record) in self.in_stores(missing)? {
            self.assume(key, Some(record));
        }
        Ok(())
    }

    /// Borrows the items of single stores that a code sells, from among those that have ever had it. Returns none if
    /// they are different goods, as with a code that the stores have chosen themselves.
    pub fn borrow_holders(&self, code: &ItemCode, ids: &[ItemId]) -> Result<Vec<Item>> {
        self.borrow_from_stores(ids.iter().map(|id| (RecordSection::Items, id.0.clone())))?;

        let has_code = |id: &&ItemId| self.item(id).is_some_and(|it| it.codes.contains(code));
        let sold = ids.iter().filter(has_code);
        let sold = sold.filter_map(|id| (self as &dyn Reference).current_item(id));
        let mut holders = sold.unique_by(|it| it.id.clone()).collect_vec();

        // Stores that agree on a name and a unit need only one comparison.
        let kinds = holders.iter().unique_by(|it| (&it.description, it.sold_by));
        let mut pairs = kinds.collect_vec().into_iter().array_combinations();
        if !pairs.all(|[one, other]| one.is_same_goods(other)) {
            holders.clear();
        }
        Ok(holders)
    }

    /// Makes lookups of a key return `record`.
    pub fn assume(&self, key: RecordKey, record: Option<Record>) {
        self.known.borrow_mut().insert(key, record);
    }

    /// Returns an item other than `item` that has a code in any one of the stores, even if the scope lacks it.
    pub fn holder_in_a_store(&self, code: &ItemCode, item: &ItemId) -> Result<Option<Item>> {
        // Most codes are new to the whole chain, which saves reading each store.
        let key = indexable(&code.key());
        let mut others = Vec::<String>::new();
        for sql in [
            "SELECT item FROM published_code WHERE code = $1 AND item <> $2 LIMIT 1",
            "SELECT item FROM store_code WHERE code = $1 AND item <> $2 LIMIT 1",
        ] {
            others.extend(self.tx.fetch_opt(sql, params![key, indexable(&item.0)])?);
        }
        if others.is_empty() {
            return Ok(None);
        }

        for store in &self.stores {
            let state = ScopeState::load(self.tx, &PublishScope::Store(store.store), self.now_ms)?;
            let holder = state.item_by_code(code).filter(|it| it.id != *item);
            state.check()?;
            if holder.is_some() {
                return Ok(holder);
            }
        }
        Ok(None)
    }

    /// Returns the lines of a store's latest receipts.
    fn sales_of(
        &self,
        store: StoreId,
        limit: usize,
    ) -> Result<Vec<Vec<(ItemId, money::Quantity)>>> {
        let first = LocalTime::utc(self.now_ms.saturating_sub(RECENT_MS)).business_day();
        let last = LocalTime::utc(self.now_ms).business_day().next();
        let filter = reports::ReportFilter::new(&reports::ReportScope::Store(store), first, last);
        let range = reports::RowRange::first(limit);
        let hits = self
            .tx
            .reports(|db| reports::receipts(db, &filter, &Default::default(), range))?;

        let mut sales = Vec::new();
        for source in hits.into_iter().map(|hit| hit.source) {
            for entry in
                Branch::main(store, source.lane).read(self.tx, source.seq, 1, usize::MAX)?
            {
                sales.extend(
                    entry
                        .body()
                        .ok()
                        .and_then(|body| Some(body.receipt()?.sold_quantities())),
                );
            }
        }
        Ok(sales)
    }

    /// Returns up to `limit` of the chain's items that have been in a category, and as many of the store's own.
    fn past_members(&self, category: &Category, limit: usize) -> Result<BTreeSet<ItemId>> {
        let (category, limit) = (category_key(category), limit as u64);
        let [chain, region, store] = &self.lineage;
        let mut items = self.tx.query(
            "SELECT item FROM published_category WHERE category = $1 AND EXISTS (
                SELECT 1 FROM published_write WHERE section = $2 AND id = published_category.item
                AND scope IN ($3, $4, $5) AND replaced_by = 0
             ) ORDER BY number DESC, item LIMIT $6",
            params![category, RecordSection::Items, chain, region, store, limit],
            ItemId,
        )?;

        if let Some(store) = self.owner(RecordSection::Items) {
            let sql = "SELECT id FROM store_record WHERE store = $1 AND category = $2 AND is_active = 1 ORDER BY id LIMIT $3";
            items.append(
                &mut self
                    .tx
                    .query(sql, params![store, category, limit], ItemId)?,
            );
        }
        Ok(BTreeSet::from_iter(items))
    }

    /// Returns the items that have ever had a code.
    fn past_holders(&self, code: &ItemCode) -> Result<Vec<String>> {
        if let Some(codes) = self.codes.get() {
            return Ok(Vec::from_iter(codes.get(code).map(ItemId::to_string)));
        }

        let code = indexable(&code.key());
        let sql = "SELECT item FROM published_code WHERE code = $1 ORDER BY number DESC, item";
        let mut items = self.tx.fetch(sql, params![code])?;
        if let Some(store) = self.owner(RecordSection::Items) {
            let sql = "SELECT item FROM store_code WHERE store = $1 AND code = $2 ORDER BY item";
            items.append(&mut self.tx.fetch(sql, params![store, code])?);
        }
        Ok(items)
    }
}

impl Reference for ScopeState<'_> {
    fn departments(&self) -> Vec<Department> {
        all!(self, Departments, Department)
    }

    lookups!();

    fn only_store_tag(&self) -> Option<catalog::StoreTag> {
        self.owner(RecordSection::Items).map(|store| store.tag())
    }

    fn each_item(&self, visit: &mut dyn FnMut(&Item)) {
        all!(self, Items, Item).iter().for_each(visit);
    }

    fn employees_with_number(&self, number: &str) -> Vec<Employee> {
        catalog::employees_with_number(self.employees(), number, None)
    }

    fn other_stores_item(&self, number: &str) -> Option<ItemId> {
        if self.item(&number.into()).is_some() {
            return None;
        }

        let section = RecordSection::Items;
        let ids = if self.complete.borrow().contains(&section) {
            let known = self.known.borrow();
            let keys = known
                .range((section, ItemId::prefix_for(number))..)
                .map(|(key, _)| key);
            let numbered =
                keys.take_while(|key| key.0 == section && catalog::number_in(&key.1) == number);
            numbered.map(|key| key.1.clone()).collect()
        } else {
            self.or_default(self.numbered_in_stores(section, [number].into_iter()))
                .remove(number)?
        };

        let is_own = |id: &ItemId| self.only_store_tag().is_some_and(|tag| tag.owns(id));
        let adopted = ids.into_iter().map(ItemId).filter(|id| {
            id.is_from_a_store()
                && !is_own(id)
                && self.is_published(section, &id.0)
                && self.item(id).is_some()
        });
        adopted.exactly_one().ok()
    }

    fn settings(&self) -> Arc<Settings> {
        self.settings.clone()
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        let holders = self.or_default(self.past_holders(code)).into_iter();
        let holders = holders.filter_map(|id| self.item(&ItemId(id)));
        let current = holders.filter(|item| item.codes.contains(code));

        match (current.min_by_key(|it| !self.keeps_its_labels(it)), code) {
            (None, ItemCode::Internal(id)) => self.item(&id.as_str().into()),
            (holder, _) => holder,
        }
    }
}

impl AdminState for ScopeState<'_> {
    fn site(&self) -> DecisionSite {
        DecisionSite::HeadOffice { seed: self.seed }
    }

    fn is_one_store(&self) -> bool {
        let [_, _, store] = &self.lineage;
        !store.is_empty()
    }

    fn now(&self) -> LocalTime {
        let now = jiff::Timestamp::from_millisecond(self.now_ms.cast_signed()).unwrap_or_default();
        let local = now.in_tz(&self.settings.time_zone);
        LocalTime {
            unix_ms: self.now_ms,
            offset_minutes: local.map_or(0, |it| it.offset().seconds() / 60),
        }
    }

    fn taxes(&self) -> Vec<TaxCategory> {
        all!(self, Taxes, Tax)
    }

    fn employees(&self) -> Vec<Employee> {
        all!(self, Employees, Employee)
    }

    fn promotions(&self) -> String {
        promotions::assemble(&all!(self, Promotions, Promotion))
    }

    fn any_item(&self, is_wanted: &mut dyn FnMut(&Item) -> bool) -> bool {
        all!(self, Items, Item).iter().any(is_wanted)
    }

    fn items_in(
        &self,
        categories: &BTreeSet<Category>,
        limit: usize,
    ) -> BTreeMap<Category, Vec<Item>> {
        let members = categories
            .iter()
            .map(|it| (it, self.or_default(self.past_members(it, limit))));
        let members = members.collect_vec();
        if members.iter().map(|(_, ids)| ids.len()).sum::<usize>() > LOOKUPS_MAX {
            self.load_catalog();
        }

        let mut found = BTreeMap::new();
        for (category, ids) in members {
            let items = ids.iter().filter_map(|id| self.item(id));
            let current = items.filter(|it| !it.archived && it.category() == *category);
            found.insert(category.clone(), current.take(limit).collect());
        }
        found
    }

    /// Returns the published cost. The stores' average costs differ from each other.
    fn cost(&self, item: &ItemId) -> Option<money::UnitCost> {
        // A review of the whole catalog must not need a query for each item.
        let is_loaded = |section| self.complete.borrow().contains(&section);
        if is_loaded(RecordSection::Items) && !is_loaded(RecordSection::Stock) {
            self.all(RecordSection::Stock);
        }

        match self.find(RecordSection::Stock, &item.0)? {
            Record::Stock { cost, .. } => cost,
            _ => None,
        }
    }

    fn shipped_elsewhere(&self, items: &BTreeSet<&ItemId>) -> BTreeSet<(ItemId, String)> {
        let keys = items
            .iter()
            .map(|id| (RecordSection::Items, indexable(&id.0)));
        let standing = self.or_default(slots::standing(self.tx, &keys.collect_vec()));

        let mut others = self.or_default(ScopeStore::all(self.tx));
        others.retain(|other| self.stores.iter().all(|it| it.store != other.store));

        let mut sent = BTreeSet::new();
        for write in standing.into_values().flatten() {
            if matches!(write.record, RecordWrite::Implied(_)) {
                let receivers = others
                    .iter()
                    .filter(|it| it.scopes().contains(&write.scope));
                sent.extend(receivers.map(|it| (ItemId(write.key.1.clone()), it.name.clone())));
            }
        }
        sent
    }

    fn scheduled_among(&self, items: &BTreeSet<&ItemId>) -> BTreeSet<ItemId> {
        let in_store = |store| self.or_default(self.scheduled_items(store, items.iter().copied()));
        self.stores.iter().flat_map(in_store).collect()
    }

    fn scheduled_writes(&self, keys: &BTreeSet<&RecordKey>) -> Vec<admin::ScheduledWrite> {
        let standing = self.or_default(slots::standing(self.tx, keys.iter().copied()));

        // A wider scope's write stays below this scope's.
        let own = self.lineage.iter().rfind(|it| !it.is_empty());
        let replaces = |scope: &PublishScope| {
            let name = scope.to_string();
            let is_narrower = !self.lineage.contains(&name)
                && self.stores.iter().any(|it| it.scopes().contains(scope));
            own == Some(&name) || is_narrower
        };

        let waiting = standing
            .into_values()
            .flatten()
            .filter(|it| it.is_set() && it.write.starts.is_some() && replaces(&it.scope));
        let writes = waiting.map(|it| admin::ScheduledWrite {
            starts_ms: it.write.in_zone(&self.settings.time_zone).ms,
            write: it.record,
        });
        let mut writes = Vec::from_iter(writes.filter(|it| it.starts_ms > self.now_ms));

        // A store's scheduled change wins over whatever is published before its start.
        let sql = "SELECT store, body FROM store_write WHERE section = $1 AND id = $2 AND schedule <> 0 AND ms > $3";
        let each = keys
            .iter()
            .map(|(section, id)| params![section, indexable(id), self.now_ms]);
        let own = self.or_default(self.tx.fetch_each::<(StoreId, Cbor<OwnWrite>)>(sql, each));

        for (store, Cbor(OwnWrite { starts_ms, change })) in own {
            if self.stores.iter().any(|it| it.store == store) {
                let stated = change.scheduled_write(starts_ms);
                writes.extend(stated.map(|write| admin::ScheduledWrite { starts_ms, write }));
            }
        }
        writes
    }

    fn store_count(&self) -> usize {
        self.stores.len()
    }

    fn recent_sales(&self, limit: usize) -> Vec<Vec<(ItemId, money::Quantity)>> {
        let stores = &self.stores[..self.stores.len().min(SAMPLED_STORES_MAX)];
        let mut sales = Vec::new();
        for store in stores.iter().map(|it| it.store) {
            // A damaged journal must not stop all publishing.
            match self.sales_of(store, limit / stores.len()) {
                Ok(more) => sales.extend(more),
                Err(error) => {
                    tracing::warn!(%store, %error, "cannot review a change against recent sales")
                }
            }
        }

        let sold = sales
            .iter()
            .flatten()
            .map(|(id, _)| (RecordSection::Items, id.0.clone()));
        self.or_default(self.borrow_from_stores(sold));
        sales
    }

    /// Also counts archived items, because telling them apart would read every item.
    fn has_more_items_than(&self, count: usize) -> bool {
        let [chain, region, store] = &self.lineage;
        let (section, limit) = (RecordSection::Items, count as u64 + 1);

        let sql = "SELECT DISTINCT id FROM published_write WHERE section = $1
                   AND scope IN ($2, $3, $4) AND replaced_by = 0 LIMIT $5";
        let mut ids = self.or_default(
            self.tx
                .fetch::<String>(sql, params![section, chain, region, store, limit]),
        );

        let sql = "SELECT DISTINCT id FROM store_write WHERE store = $1 AND section = $2 LIMIT $3";
        let each = self.sample.map(|store| params![store, section, limit]);
        ids.extend(self.or_default(self.tx.fetch_each::<String>(sql, each)));
        BTreeSet::from_iter(ids).len() > count
    }

    fn narrower_promotions(
        &self,
        offers: &[&catalog::PromotionRecord],
    ) -> Vec<Vec<catalog::PromotionRecord>> {
        self.or_default(super::pilots::running_beside(self.tx, offers, self))
    }

    fn is_reserved_code(&self, code: &str) -> bool {
        let number = &indexable(code);
        let currency = self.settings.currency;
        let card = ledger::ChainBalance::GiftCard {
            currency: currency.code(),
            number,
        };

        let exists = |sql, key: &str| self.or_default(self.tx.exists(sql, params![key]));
        exists(
            "SELECT balance FROM balance_gain WHERE balance = $1",
            &card.to_string(),
        ) || exists("SELECT customer FROM customer WHERE customer = $1", number)
    }
}
