//! The writes that stand in each scope, and the record that they put in effect at a store.
//!
//! Invariant: a write stays in `published_write` for good. It is marked when a later one covers it or when it is
//! withdrawn, and loses the fields that are withdrawn with its item, so a withdrawal never reads other publications.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    ItemId, LayerWrite, Recall, RecallIssuer, Record, RecordId, RecordKey, RecordSection,
    RecordWrite, Settings, SlotAction, slot_in_effect,
};
use itertools::Itertools;
use ledger::{RecordChange, Revision};
use serde::{Deserialize, Serialize};

use super::PublishScope;
use super::records::covers;
use crate::Result;
use crate::sql::{Cbor, Tx, params};

/// The largest difference between a store's time and UTC.
const ZONE_OFFSET_MS_MAX: u64 = 14 * 3_600_000;

/// A published record, with the stores that it is for and the way in which they apply it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct ScopedWrite {
    pub scope: PublishScope,
    pub key: RecordKey,
    pub write: LayerWrite,
    pub record: RecordWrite,
}

impl ScopedWrite {
    pub fn is_set(&self) -> bool {
        self.write.action == SlotAction::Set
    }

    /// Returns whether a store can use this write even if it lacks the record.
    pub fn creates(&self) -> bool {
        self.is_set() && self.record.creates()
    }
}

/// A change that a store has made to one of its records.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct OwnWrite {
    /// The start of a scheduled change, or 0.
    pub starts_ms: u64,
    pub change: RecordChange,
}

/// The standing writes of some records in all scopes, oldest first.
pub(super) type Standing = BTreeMap<RecordKey, Vec<ScopedWrite>>;

pub(super) fn standing<'a>(
    tx: &Tx<'_>,
    keys: impl IntoIterator<Item = &'a RecordKey>,
) -> Result<Standing> {
    let keys = BTreeSet::from_iter(keys);
    let writes = tx.decode_each::<ScopedWrite>(
        "SELECT body FROM published_write
         WHERE section = $1 AND id = $2 AND replaced_by = 0 ORDER BY number, place",
        keys.iter().map(|key| params![key.0, key.1]),
    )?;

    let mut standing = Standing::new();
    for write in writes {
        standing.entry(write.key.clone()).or_default().push(write);
    }
    Ok(standing)
}

/// Returns whether only stores can have an item: one of them has created it, or the chain has withdrawn it everywhere.
pub(super) fn is_left_to_stores(tx: &Tx<'_>, item: &ItemId) -> Result<bool> {
    if item.is_from_a_store() {
        return Ok(true);
    }

    let key = (RecordSection::Items, super::indexable(&item.0));
    let mut writes = standing(tx, [&key])?.into_values().flatten();
    Ok(!writes.any(|it| it.is_set() && it.record.states("description")))
}

/// Returns the earliest and the latest time at which a write can start in any time zone.
pub(super) fn start_range(write: &LayerWrite) -> (u64, u64) {
    let unbounded = LayerWrite {
        at_ms: 0,
        ..write.clone()
    };
    match unbounded.in_zone("UTC").ms {
        0 => (write.at_ms, write.at_ms),
        ms => (
            write.at_ms.max(ms.saturating_sub(ZONE_OFFSET_MS_MAX)),
            write.at_ms.max(ms + ZONE_OFFSET_MS_MAX),
        ),
    }
}

/// Stores new writes, and marks the `earlier` ones that can no longer be in effect.
pub(super) fn save(tx: &Tx<'_>, writes: &[ScopedWrite], earlier: &Standing) -> Result<()> {
    let mut rows = Vec::new();
    let mut replaced = Vec::new();
    for (place, new) in writes.iter().enumerate() {
        let (section, id) = &new.key;
        let scope = &new.scope;
        rows.push(params![
            section,
            id,
            scope,
            new.write.origin,
            place,
            0,
            Cbor(new)
        ]);

        let same = earlier.get(&new.key).into_iter().flatten();
        let same = Vec::from_iter(same.filter(|it| it.scope == new.scope).chain([new]));
        let has_started = |it: &ScopedWrite| start_range(&it.write).1 <= new.write.at_ms;
        let Some(latest) = same.iter().rfind(|it| it.is_set() && has_started(it)) else {
            continue;
        };

        let is_covered = |old: &&ScopedWrite| {
            old.write.origin < latest.write.origin
                && start_range(&old.write).1 <= start_range(&latest.write).0
                && covers(&latest.record, &old.record)
        };
        for old in same.chunk_by(|one, other| one.write.origin == other.write.origin) {
            if old.iter().all(is_covered) {
                replaced.push(params![
                    section,
                    id,
                    scope,
                    old[0].write.origin,
                    latest.write.origin
                ]);
            }
        }
    }

    let columns = [
        "section",
        "id",
        "scope",
        "number",
        "place",
        "replaced_by",
        "body",
    ];
    tx.insert_rows("published_write", &columns, rows)?;
    let sql = "UPDATE published_write SET replaced_by = $5
               WHERE section = $1 AND id = $2 AND scope = $3 AND number = $4";
    tx.run_each(sql, replaced)
}

/// Returns the writes that make stores discard `void`, and then restore what still stands for those records.
pub(super) fn restate(
    tx: &Tx<'_>,
    mut void: Vec<ScopedWrite>,
    stamp: &LayerWrite,
) -> Result<Vec<ScopedWrite>> {
    let standing = standing(tx, void.iter().map(|it| &it.key))?;
    for old in &mut void {
        old.write = LayerWrite {
            layer: old.write.layer,
            action: SlotAction::Reset,
            ..stamp.clone()
        };
    }

    // Repeating a stock count would undo the movements since then.
    let writes = void.into_iter().chain(standing.into_values().flatten());
    Ok(writes
        .filter(|it| it.key.0 != RecordSection::Stock)
        .collect())
}

/// Returns head office's recall that some writes to one record add up to, unless they end by lifting it.
pub(super) fn published_recall<'a>(
    writes: impl IntoIterator<Item = &'a ScopedWrite>,
) -> Option<Recall> {
    let recalls = writes.into_iter().filter_map(|it| match &it.record {
        RecordWrite::Recall(recall) if it.is_set() => Some(recall.clone()),
        _ => None,
    });

    let all = recalls.reduce(|all, later| all.extended(&later))?;
    (!all.is_lifted()).then_some(all)
}

/// Everything that has been written to one record of a store.
#[derive(Clone, Default)]
pub(super) struct Slots {
    pub own: Vec<OwnWrite>,
    /// The published writes, oldest first.
    pub published: Vec<ScopedWrite>,
}

impl Slots {
    /// Returns the store's latest write to a field.
    pub fn own_value(&self, field: &str, now_ms: u64) -> Option<(Revision, &Record)> {
        let started = self.own.iter().filter(|it| it.starts_ms <= now_ms);
        started
            .map(|it| (it.change.revisions.of(field), &it.change.record))
            .max_by_key(|(revision, _)| *revision)
            .filter(|(revision, _)| revision.own_slot().is_some())
    }

    /// Returns the position of the published write that is in effect for a field.
    pub fn in_effect(&self, field: &str, settings: &Settings, now_ms: u64) -> Option<usize> {
        let own = self.own_value(field, now_ms);
        let rule = own.map_or(catalog::ConflictRule::HeadOffice, |(_, record)| {
            settings.rule_for(record, field)
        });

        // A write without a start time counts at once, even if this process's clock is behind the publisher's.
        let writes = self.published.iter().zip(0..);
        let started = writes
            .filter(|(it, _)| it.record.states(field))
            .map(|(it, place)| (it.write.in_zone(&settings.time_zone), place))
            .filter(|(slot, place)| slot.ms <= now_ms.max(self.published[*place].write.at_ms));
        let own = own.and_then(|(revision, _)| revision.own_slot());
        slot_in_effect(own, started, rule).map(|(_, place)| place)
    }

    /// Returns the recall of one issuer that these writes add up to in a store. It may cover nothing.
    pub fn recall(&self, issuer: RecallIssuer, now_ms: u64) -> Option<Recall> {
        if issuer == RecallIssuer::HeadOffice {
            return published_recall(&self.published);
        }

        // The store's own recall includes the lots that shipments had brought by then.
        let (received, own) = match self.own_value(Record::WHOLE, now_ms) {
            Some((revision, Record::Recall(own))) => (revision.publication, Some(own.clone())),
            _ => (0, None),
        };

        let later = self
            .published
            .iter()
            .filter(|it| it.write.origin > received);
        let shipped = later.filter_map(|it| match &it.record {
            RecordWrite::Implied(record) if let Record::Recall(recall) = &**record => {
                Some(recall.clone())
            }
            _ => None,
        });
        own.into_iter()
            .chain(shipped)
            .reduce(|all, more| all.extended(&more))
    }

    /// Returns the complete record that is in effect, or `None` if the store has none.
    pub fn resolve(&self, settings: &Settings, now_ms: u64) -> Option<Record> {
        let own = Vec::from_iter(self.own.iter().map(|it| &it.change.record));
        let published = Vec::from_iter(
            self.published
                .iter()
                .filter(|it| it.is_set())
                .map(|it| &it.record),
        );
        let mut record = match own.first() {
            Some(own) => Record::clone(own),
            None => published.iter().find_map(|it| it.apply(None))?,
        };
        if let Record::Settings(first) = &mut record {
            first.clone_from(settings);
        }

        // Most records have been written only once, and then there is nothing to choose.
        if own.len() + self.published.len() > 1 || matches!(record, Record::Settings(_)) {
            let mut fields = BTreeSet::from_iter(published.iter().flat_map(|it| it.fields()));
            fields.extend(own.iter().flat_map(|it| record.changed_fields(it)));

            let runs = fields
                .into_iter()
                .chunk_by(|field| self.in_effect(field, settings, now_ms));
            for (place, run) in &runs {
                if let Some(place) = place {
                    let write = &self.published[place].record;
                    write.copy_fields_to(&mut record, &Vec::from_iter(run));
                    continue;
                }

                for field in run {
                    if let Some((_, own)) = self.own_value(&field, now_ms) {
                        record.copy_field(own, &field);
                    }
                }
            }
        }

        if let Record::Item(item) = &mut record
            && item.replacement().is_some()
            && let Some(place) = self.in_effect("description", settings, now_ms)
        {
            self.published[place].record.separate_copy(item);
        }

        let required: &[&str] = match &record {
            Record::Department(department) if department.is_removed() => return None,
            _ if published
                .iter()
                .any(|it| matches!(it, RecordWrite::Implied(_))) =>
            {
                &[]
            }
            Record::Item(_) => &["description", Record::PRICE],
            Record::Employee(_) => &["name"],
            Record::Settings(_) => &[],
            _ => &[Record::WHOLE],
        };
        let has_value = |field: &&str| {
            self.in_effect(field, settings, now_ms).is_some()
                || self.own_value(field, now_ms).is_some()
        };
        required.iter().all(has_value).then_some(record)
    }
}
