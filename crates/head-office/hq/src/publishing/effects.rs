//! Reports whether a publication is in effect at each store, and names the values that take precedence over it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use catalog::{
    ConflictRule, Layer, Record, RecordField, RecordKey, RecordSection, RecordWrite, Settings,
};
use ledger::StoreId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::log::{PublicationPurpose, PublicationSummary};
use super::records::is_permanent;
use super::scopes::{PublishScope, ScopeStore};
use super::slots::{self, OwnWrite, ScopedWrite, Slots};
use super::state::resolve_settings;
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, Result};

/// The maximum number of differences that are listed for one store.
const DIFFERENCES_MAX: usize = 5;

/// The state of a publication at a store. The states that need attention come first.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum EffectStage {
    /// The store could not use some of the records.
    Rejected,
    /// The store has applied the publication, but keeps other values.
    Differs,
    /// The store has applied the publication, but charges less until new shelf labels are scanned.
    AwaitingLabels,
    /// The store has not applied the publication yet, or has yet to say whether it waits for labels.
    Waiting,
    /// The store will start the publication by its own clock.
    Scheduled,
    InEffect,
    /// Later publications have replaced or withdrawn all of the values.
    Replaced,
}

/// A value that a store keeps instead of a published one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KeptValue {
    /// The name of the record or the setting, or else its id.
    pub record: String,
    pub field: String,
    /// The price that the store charges, if that is the field.
    pub price: Option<String>,
    /// The scope that the value was published to, or null if it is the store's own.
    pub scope: Option<PublishScope>,
}

/// The effect of a publication at one store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StoreEffect {
    #[schemars(with = "String")]
    pub store: StoreId,
    pub name: String,
    pub region: String,
    pub stage: EffectStage,
    /// The first few values that the store keeps, or will keep once the publication has arrived and started.
    pub differences: Vec<KeptValue>,
}

type OwnWrites = BTreeMap<StoreId, BTreeMap<RecordKey, Vec<OwnWrite>>>;

/// Returns the writes that stores have made to some records since a time.
fn own_writes<'a>(
    tx: &Tx<'_>,
    keys: impl Iterator<Item = &'a RecordKey>,
    since_ms: u64,
) -> Result<OwnWrites> {
    let rows: Vec<(StoreId, Cbor<OwnWrite>)> = tx.fetch_each(
        "SELECT store, body FROM store_write WHERE section = $1 AND id = $2 AND ms >= $3",
        keys.map(|key| params![key.0, key.1, since_ms]),
    )?;

    let mut all = OwnWrites::new();
    for (store, Cbor(write)) in rows {
        let key = super::indexable_key(write.change.record.key());
        all.entry(store)
            .or_default()
            .entry(key)
            .or_default()
            .push(write);
    }
    Ok(all)
}

/// A store, with its conflict rules and its time zone.
struct Recipient {
    target: ScopeStore,
    scopes: [PublishScope; 3],
    settings: Arc<Settings>,
    applied: u64,
    /// For each scope, whether it has a publication that the store has not applied.
    is_behind: [bool; 3],
    /// The latest report, if the store has the shelf price guarantee.
    labels: Option<model::WaitingLabels>,
}

impl Recipient {
    fn slots(&self, key: &RecordKey, standing: &slots::Standing, own: &OwnWrites) -> Slots {
        let published = standing.get(key).into_iter().flatten();
        let own = own.get(&self.target.store).and_then(|own| own.get(key));
        Slots {
            own: own.cloned().unwrap_or_default(),
            published: published
                .filter(|it| self.scopes.contains(&it.scope))
                .cloned()
                .collect(),
        }
    }

    fn starts_ms(&self, write: &ScopedWrite) -> u64 {
        write.write.in_zone(&self.target.time_zone).ms
    }

    /// Returns each field that a publication sets in a record, unless its own scope has replaced the value.
    fn current_fields<'a>(
        &self,
        slots: &'a Slots,
        number: u64,
        now_ms: u64,
    ) -> Vec<(&'a ScopedWrite, RecordField)> {
        let mut current = Vec::new();
        for write in slots
            .published
            .iter()
            .filter(|it| it.write.origin == number)
        {
            // A write that ends a pilot has no value of its own, unlike one that removes a promotion.
            let is_removal =
                matches!(write.record.as_whole(), Some(Record::Promotion(it)) if it.is_removed());
            if !write.is_set() && !is_removal {
                continue;
            }

            let start = (self.starts_ms(write), number);
            let mut fields = write.record.fields();
            for other in slots.published.iter().filter(|it| it.scope == write.scope) {
                let ms = self.starts_ms(other);
                if (ms, other.write.origin) > start && ms <= now_ms.max(start.0) {
                    fields = &fields - &other.record.fields();
                }
            }
            current.extend(fields.into_iter().map(|field| (write, field)));
        }
        current
    }

    /// Returns the stage of a publication that has started, if shelf labels may keep it from being in effect. `priced`
    /// has the items and promotions that it sets or withdraws, and `is_current` says whether it still decides one.
    fn label_stage(
        &self,
        summary: &PublicationSummary,
        priced: &BTreeSet<RecordKey>,
        is_current: &dyn Fn(&RecordKey) -> bool,
        starts_ms: u64,
    ) -> Option<EffectStage> {
        let report = self.labels.as_ref().filter(|_| !priced.is_empty())?;
        if report.publication < summary.number
            || (summary.starts_at.is_some() && report.at_ms < starts_ms)
        {
            return Some(EffectStage::Waiting);
        }

        let mut held = report.labels.iter().flat_map(|label| {
            let item = label
                .is_raised
                .then(|| (RecordSection::Items, label.item.0.clone()));
            let promotions = label
                .promotions
                .iter()
                .map(|id| (RecordSection::Promotions, id.clone()));
            promotions.chain(item)
        });
        let is_cut = report.count > report.labels.len();
        (is_cut || held.any(|key| priced.contains(&key) && is_current(&key)))
            .then_some(EffectStage::AwaitingLabels)
    }

    fn kept_value(
        &self,
        slots: &Slots,
        write: &ScopedWrite,
        field: RecordField,
        now_ms: u64,
    ) -> Option<KeptValue> {
        let at_ms = now_ms.max(self.starts_ms(write));
        let winner = slots
            .in_effect(&field, &self.settings, at_ms)
            .map(|place| &slots.published[place]);
        let kept = match winner {
            Some(winner) => winner.record.clone(),
            None => RecordWrite::select(slots.own_value(&field, at_ms)?.1, [field.clone()].into()),
        };
        if !write.is_set() || kept.agrees(&write.record, &field) {
            return None;
        }

        let (name, price) = match slots.resolve(&self.settings, at_ms) {
            Some(Record::Item(item)) => {
                let price = (field == Record::PRICE).then(|| item.exact_price().to_string());
                (item.description, price)
            }
            Some(Record::Promotion(promotion)) => (promotion.name(), None),
            Some(Record::Settings(_)) => (field.to_string(), None),
            _ => (write.key.1.clone(), None),
        };
        Some(KeptValue {
            record: name,
            field: field.into_owned(),
            price,
            scope: winner.map(|it| it.scope.clone()),
        })
    }
}

/// All stores, prepared for reporting on any number of publications.
pub(super) struct Recipients(Vec<Recipient>);

impl Recipients {
    pub fn load(tx: &Tx<'_>, now_ms: u64) -> Result<Recipients> {
        let key = (RecordSection::Settings, String::new());
        let mut standing = slots::standing(tx, [&key])?;
        for writes in standing.values_mut() {
            writes.retain(|it| it.record.states(Record::CONFLICTS));
        }
        let own = own_writes(tx, [(key.0, Record::CONFLICTS.to_owned())].iter(), 0)?;

        let sql = "SELECT store, applied FROM publication_progress";
        let applied = BTreeMap::from_iter(tx.fetch::<(StoreId, u64)>(sql, params![])?);

        let sql = "SELECT scope, max(number) FROM publication_scope GROUP BY scope";
        let latest = BTreeMap::from_iter(tx.fetch::<(String, u64)>(sql, params![])?);

        let mut labels = crate::stock::waiting_labels(tx)?;
        let mut all = Vec::new();
        for target in ScopeStore::all(tx)? {
            let applied = applied.get(&target.store).copied().unwrap_or(0);
            let mut store = Recipient {
                scopes: target.scopes(),
                settings: Arc::default(),
                applied,
                labels: labels.remove(&target.store),
                is_behind: target
                    .scopes()
                    .map(|it| latest.get(&it.to_string()) > Some(&applied)),
                target,
            };
            let slots = store.slots(&key, &standing, &own);
            store.settings = resolve_settings(&slots, store.target.default_settings(), now_ms);
            all.push(store);
        }
        Ok(Recipients(all))
    }

    /// Returns the effect of a publication that has written the records with these keys. Without any keys, this
    /// reports only whether each store has applied it.
    pub fn effects(
        &self,
        tx: &Tx<'_>,
        summary: &PublicationSummary,
        keys: &BTreeSet<RecordKey>,
        now_ms: u64,
    ) -> Result<Vec<StoreEffect>> {
        let number = summary.number;
        let now_ms = now_ms.max(summary.published_ms);
        let mut standing = slots::standing(tx, keys)?;
        standing.retain(|_, writes| writes.iter().any(|it| it.write.origin == number));

        // Under the other rules, an edit prevails only if it is later than this publication or than an override.
        let mut rules = self.0.iter().flat_map(|it| it.settings.conflicts.values());
        let keeps_older = rules.any(|it| matches!(it, ConflictRule::Store | ConflictRule::Ask));
        let mut since_ms = if keeps_older { 0 } else { summary.published_ms };

        let widest = summary.scopes.iter().map(PublishScope::layer).min();
        let mut overridden = BTreeMap::<_, Vec<_>>::new();
        for write in standing
            .values()
            .flatten()
            .filter(|it| Some(it.write.layer) > widest)
        {
            overridden.entry(&write.scope).or_default().push(&write.key);
            since_ms = since_ms.min(write.write.at_ms);
        }
        let own = own_writes(tx, standing.keys(), since_ms)?;

        // A new store applies many publications in one step, so only the ids tell which of them failed.
        let sql =
            "SELECT store, previous, ids FROM store_rejection WHERE number >= $1 AND previous < $1";
        let mut rejections: Vec<(StoreId, u64, Cbor<BTreeSet<String>>)> =
            tx.fetch(sql, params![number])?;
        rejections.retain(|(_, previous, Cbor(ids))| {
            *previous > 0 || ids.is_empty() || keys.iter().any(|it| ids.contains(&it.1))
        });

        let is_withdrawal = matches!(summary.purpose, PublicationPurpose::Withdrawal { .. });
        let mut priced = BTreeSet::new();
        if (is_withdrawal || !keys.is_empty()) && self.0.iter().any(|it| it.labels.is_some()) {
            let sets_price = |it: &ScopedWrite| {
                it.key.0 == RecordSection::Promotions || it.record.states(Record::PRICE)
            };
            let is_priced = |it: &ScopedWrite| {
                sets_price(it) || (is_withdrawal && it.key.0 == RecordSection::Items)
            };
            priced.extend(
                summary
                    .writes(tx)?
                    .into_iter()
                    .filter(is_priced)
                    .map(|it| it.key),
            );
        }

        let mut effects = Vec::new();
        for store in self
            .0
            .iter()
            .filter(|it| it.scopes.iter().any(|it| summary.scopes.contains(it)))
        {
            let id = store.target.store;
            let edited = own.get(&id).into_iter().flat_map(BTreeMap::keys);
            let narrower = store
                .scopes
                .iter()
                .filter_map(|it| overridden.get(it))
                .flatten()
                .copied();
            let differences = BTreeSet::from_iter(edited.chain(narrower))
                .into_iter()
                .flat_map(|key| {
                    let slots = store.slots(key, &standing, &own);
                    let fields = store.current_fields(&slots, number, now_ms).into_iter();
                    Vec::from_iter(fields.filter_map(|(write, field)| {
                        store.kept_value(&slots, write, field, now_ms)
                    }))
                });
            let differences = Vec::from_iter(differences.take(DIFFERENCES_MAX));

            let starts_ms = standing.keys().find_map(|key| {
                let slots = store.slots(key, &standing, &own);
                let fields = store.current_fields(&slots, number, now_ms);
                fields.iter().map(|(write, _)| store.starts_ms(write)).min()
            });

            // A store that has moved receives its region's earlier values in a publication of its own.
            let may_have_moved =
                widest == Some(Layer::Region) && store.is_behind[Layer::Store as usize];
            let is_current = |key: &RecordKey| {
                let slots = store.slots(key, &standing, &own);
                let fields = store.current_fields(&slots, number, now_ms);
                is_withdrawal
                    || fields
                        .iter()
                        .any(|(_, field)| [Record::PRICE, Record::WHOLE].contains(&&**field))
            };
            let stage = match starts_ms {
                _ if store.applied < number || may_have_moved => EffectStage::Waiting,
                None if !keys.is_empty() && store.is_behind.contains(&true) => EffectStage::Waiting,
                None if !keys.is_empty() => EffectStage::Replaced,
                _ if rejections.iter().any(|it| it.0 == id) => EffectStage::Rejected,
                Some(ms) if ms > now_ms => EffectStage::Scheduled,
                _ if !differences.is_empty() => EffectStage::Differs,
                _ => store
                    .label_stage(summary, &priced, &is_current, starts_ms.unwrap_or(0))
                    .unwrap_or(EffectStage::InEffect),
            };

            effects.push(StoreEffect {
                store: id,
                name: store.target.name.clone(),
                region: store.target.region.clone(),
                stage,
                differences,
            });
        }
        Ok(effects)
    }
}

/// Returns the records in which a publication has set values of its own.
pub(super) fn changed_keys(
    summary: &PublicationSummary,
    writes: Vec<ScopedWrite>,
) -> BTreeSet<RecordKey> {
    let is_new = |it: &ScopedWrite| {
        summary.purpose == PublicationPurpose::Change
            && !is_permanent(it.key.0)
            && !it.record.fields().is_empty()
    };
    writes.into_iter().filter(is_new).map(|it| it.key).collect()
}

impl HeadOffice {
    /// Returns a publication's effect at each of its stores, as far as their uploads show.
    pub async fn publication_effects(&self, number: u64, now_ms: u64) -> Result<Vec<StoreEffect>> {
        self.read(move |tx| {
            let summary = PublicationSummary::load(tx, number)?;
            let keys = changed_keys(&summary, summary.writes(tx)?);
            Recipients::load(tx, now_ms)?.effects(tx, &summary, &keys, now_ms)
        })
        .await
    }
}
