//! Publishes rows that have a `valid_from`.
//!
//! Such rows are sent twice. An *announcement* goes out at once, so that each store can schedule the change for
//! that time in its own time zone and needs no connection then. When the time has come in every store, head
//! office publishes the same rows without their date, which makes them the scope's current values.

use std::collections::BTreeMap;

use catalog::RowPatch;

use super::log::{PublicationLock, PublicationPurpose, PublicationSummary};
use super::patch::{FieldPatch, PatchKey, Patches, overlay_one};
use super::state::{Buckets, TargetStore};
use crate::{HqError, Result};

/// Separates a record's id from the start time in the key of an announced record. No id contains it.
const SEPARATOR: char = '\t';

/// Returns the key under which a patch is kept. Each start time has its own.
pub(super) fn key_of((section, id): PatchKey, patch: &FieldPatch) -> PatchKey {
    match patch.get(RowPatch::VALID_FROM) {
        "" => (section, id),
        start => (section, format!("{id}{SEPARATOR}{start}")),
    }
}

/// Returns the id in a key, without any start time.
pub(super) fn record_id(id: &str) -> &str {
    id.split_once(SEPARATOR).map_or(id, |(id, _)| id)
}

pub(super) fn is_announced(patch: &FieldPatch) -> bool {
    patch.fields.contains_key(RowPatch::VALID_FROM)
}

/// Returns when a local time has come in all of `stores`, in Unix milliseconds.
fn start_ms(local: &str, stores: &[TargetStore]) -> Result<u64> {
    let invalid = |_| HqError::BadPublication(format!("'{local:.40}' is not a date"));
    let local: jiff::civil::DateTime = local.parse().map_err(invalid)?;
    let zoned = stores
        .iter()
        .filter_map(|store| local.in_tz(&store.time_zone).ok());
    let latest = zoned.map(|time| time.timestamp()).max();
    let utc = || {
        local
            .to_zoned(jiff::tz::TimeZone::UTC)
            .map(|time| time.timestamp())
    };
    let time = latest.map_or_else(utc, Ok).map_err(invalid)?;
    Ok(u64::try_from(time.as_millisecond()).unwrap_or(0))
}

/// Adds announced patches to `patches` as changes that take effect now, in the order of their start times.
fn overlay_undated(patches: &mut Patches, announced: Patches) {
    for ((section, id), mut patch) in announced {
        patch.fields.remove(RowPatch::VALID_FROM);
        overlay_one(patches, &(section, record_id(&id).to_owned()), &patch);
    }
}

/// Removes the patches that start after `now_ms` from `changes`, and returns them by start time. Those whose
/// start time has passed become ordinary changes.
pub(super) fn split_off_future(
    changes: &mut Patches,
    stores: &[TargetStore],
    now_ms: u64,
) -> Result<BTreeMap<u64, Patches>> {
    let mut by_start: BTreeMap<String, Patches> = BTreeMap::new();
    for (key, patch) in changes.extract_if(.., |_, patch| is_announced(patch)) {
        let start = patch.get(RowPatch::VALID_FROM).to_owned();
        by_start.entry(start).or_default().insert(key, patch);
    }
    if by_start.len() > catalog::START_TIMES_MAX {
        let reason = "there are too many different dates in valid_from: split the records";
        return Err(HqError::BadPublication(reason.to_owned()));
    }
    let mut future: BTreeMap<u64, Patches> = BTreeMap::new();
    for (start, mut patches) in by_start {
        match start_ms(&start, stores)? {
            ms if ms <= now_ms => overlay_undated(changes, patches),
            ms => future.entry(ms).or_default().append(&mut patches),
        }
    }
    Ok(future)
}

/// Removes the announced fields of `patches` that a more specific scope sets without a date.
pub(super) fn remove_overridden(patches: &mut Patches, overriding: &Patches) {
    patches.retain(|(section, id), patch| {
        let own =
            is_announced(patch).then(|| overriding.get(&(*section, record_id(id).to_owned())));
        let Some(own) = own.flatten() else {
            return true;
        };
        let rest = patch.select(|field| !own.fields.contains_key(field));
        rest.filter(FieldPatch::has_values)
            .map(|rest| *patch = rest)
            .is_some()
    });
}

/// Removes an announcement from its scopes' current records, so that new stores no longer receive it.
pub(super) fn retire(
    lock: &PublicationLock<'_>,
    announcement: &PublicationSummary,
) -> Result<Patches> {
    let announced = announcement.changes(lock.tx)?;
    let buckets = Buckets::of(&announced);
    for scope in &announcement.scopes {
        let mut records = buckets.load(lock.tx, scope)?;
        records.retain(|key, _| !announced.contains_key(key));
        buckets.save(lock.tx, scope, &records)?;
    }
    Ok(announced)
}

/// Publishes the rows of an announcement whose time has come.
pub(super) fn start(
    lock: &mut PublicationLock<'_>,
    announcement: &PublicationSummary,
    starts_ms: u64,
) -> Result<()> {
    let mut changes = Patches::new();
    overlay_undated(&mut changes, retire(lock, announcement)?);
    let author = &announcement.author;
    let scopes = &announcement.scopes;
    let draft = PublicationSummary::draft(PublicationPurpose::Change, author, scopes, starts_ms);
    lock.append(draft, changes).map(drop)
}

/// Refuses to withdraw an announcement, because a store cannot cancel a change that it has scheduled.
pub(super) fn check_not_announced(
    tx: &crate::sql::Tx<'_>,
    summary: &PublicationSummary,
) -> Result<()> {
    if !summary.changes(tx)?.values().any(is_announced) {
        return Ok(());
    }
    Err(HqError::Conflict(format!(
        "stores have scheduled publication {} for its valid_from, so it cannot be withdrawn: \
         publish the values that you want with the same valid_from, or withdraw the publication \
         that repeats it at that time",
        summary.number
    )))
}
