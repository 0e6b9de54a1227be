//! Withdraws publications.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::log::{PublicationLock, PublicationPurpose, PublicationSummary};
use super::patch::{CODES, PatchKey, Patches, RecordSection, overlay_one};
use super::preview::PreviewFinding;
use super::state::{Buckets, PublishScope, lineage};
use crate::sql::{Tx, params};
use crate::{HeadOffice, HqError, Result};

/// The result of withdrawing a publication.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WithdrawalOutcome {
    /// The publication that restores the previous values. There is none if a scheduled publication had not
    /// started.
    pub number: Option<u64>,
    /// The records with a field that head office had not published before. Stores that have applied the
    /// withdrawn publication keep its value for that field.
    pub kept: PreviewFinding,
}

impl HeadOffice {
    /// Withdraws a publication. Each field that it set returns to the value that it would have without it.
    pub async fn withdraw(
        &self,
        number: u64,
        actor: &str,
        now_ms: u64,
    ) -> Result<WithdrawalOutcome> {
        let actor = actor.to_owned();
        self.write(move |tx| {
            let mut lock = PublicationLock::acquire(tx)?;
            let outcome = super::drafts::withdraw(&mut lock, number, &actor, now_ms)?;
            let detail = format!("publication {number}");
            crate::audit::record(tx, &actor, "withdraw", &detail, now_ms)?;
            Ok(outcome)
        })
        .await
    }
}

pub(super) fn withdraw(
    lock: &mut PublicationLock<'_>,
    number: u64,
    actor: &str,
    now_ms: u64,
) -> Result<WithdrawalOutcome> {
    let tx = lock.tx;
    let mut summary = PublicationSummary::load(tx, number)?;
    if std::mem::replace(&mut summary.is_withdrawn, true) {
        let reason = format!("publication {number} has already been withdrawn");
        return Err(HqError::Conflict(reason));
    }
    summary.update(tx)?;
    match summary.purpose {
        PublicationPurpose::Change => super::dated::check_not_announced(tx, &summary)?,
        PublicationPurpose::Scheduled { started_as, .. } => {
            tx.execute(
                "DELETE FROM publication_schedule WHERE number = $1",
                params![number],
            )?;
            return started_as.map_or(Ok(WithdrawalOutcome::default()), |started| {
                withdraw(lock, started, actor, now_ms)
            });
        }
        PublicationPurpose::Withdrawal { .. }
        | PublicationPurpose::Restoration { .. }
        | PublicationPurpose::CatchUp => {
            return Err(HqError::Conflict(format!(
                "publication {number} only repeats other publications, so it cannot be \
                 withdrawn: publish the values that you want"
            )));
        }
    }
    let withdrawn = summary.changes(tx)?;
    let mut reverted = Patches::new();
    let buckets = Buckets::of(&withdrawn);
    let mut kept = BTreeSet::new();
    for scope in &summary.scopes {
        let mut records = buckets.load(tx, scope)?;
        let mut rebuilt = rebuild(tx, scope, &withdrawn, &records)?;
        for key in withdrawn.keys() {
            let before = records.remove(key);
            let after = rebuilt.remove(key);
            let differing = before.and_then(|before| {
                before.select(|field| !before.agrees_with(after.as_ref(), field))
            });
            if let Some(differing) = differing {
                overlay_one(&mut reverted, key, &differing);
            }
            records.extend(after.map(|after| (key.clone(), after)));
        }
        buckets.save(tx, scope, &records)?;
        let current = match lineage(tx, scope) {
            Err(HqError::UnknownStore(_)) => continue,
            scopes => buckets.combine(tx, &scopes?)?,
        };
        kept.extend(without_replacement(&reverted, &current).cloned());
    }
    let purpose = PublicationPurpose::Withdrawal { of: number };
    let draft = PublicationSummary::draft(purpose, actor, &summary.scopes, now_ms);
    let mut outcome = WithdrawalOutcome {
        number: Some(lock.append(draft, reverted)?),
        ..WithdrawalOutcome::default()
    };
    for (_, id) in kept {
        outcome
            .kept
            .add(if id.is_empty() { "settings" } else { &id });
    }
    Ok(outcome)
}

/// Returns the reverted records that have a field for which head office has no other value.
fn without_replacement<'a>(
    reverted: &'a Patches,
    current: &'a Patches,
) -> impl Iterator<Item = &'a PatchKey> {
    let lacks_value = move |key: &&PatchKey| {
        let known = current.get(*key);
        let is_known = |field| known.is_some_and(|known| known.fields.contains_key(field));
        key.0 != RecordSection::Promotions && !reverted[*key].fields.keys().all(is_known)
    };
    reverted.keys().filter(lacks_value)
}

/// Returns the `withdrawn` records of a scope as they are without that publication, given the `current` ones.
///
/// This reads publications from the newest, until each withdrawn field has another value. Settings need all
/// publications, because resetting a table also changes fields that the publication does not name.
fn rebuild(
    tx: &Tx<'_>,
    scope: &PublishScope,
    withdrawn: &Patches,
    current: &Patches,
) -> Result<Patches> {
    let mut rebuilt = Patches::new();
    let mut missing = BTreeSet::new();
    let has_settings = withdrawn.keys().any(|key| key.0 == RecordSection::Settings);
    for (key, patch) in withdrawn
        .iter()
        .filter(|it| it.0.0 != RecordSection::Settings)
    {
        missing.extend(patch.fields.keys().map(|field| (key, field)));
        let mut rest = current.get(key).cloned().unwrap_or_default();
        rest.fields
            .retain(|field, _| !patch.fields.contains_key(field));
        if CODES.iter().any(|field| patch.fields.contains_key(*field)) {
            rest.order = (0, 0);
        }
        rebuilt.extend((!rest.fields.is_empty()).then(|| (key.clone(), rest)));
    }
    let sql = "SELECT number FROM publication_scope WHERE scope = $1 ORDER BY number DESC";
    let mut newest_first = Vec::new();
    for number in tx.fetch(sql, params![scope.to_string()])? {
        if missing.is_empty() && !has_settings {
            break;
        }
        let summary = PublicationSummary::load(tx, number)?;
        if summary.purpose != PublicationPurpose::Change || summary.is_withdrawn {
            continue;
        }
        for (key, patch) in summary.changes(tx)? {
            let Some((key, named)) = withdrawn.get_key_value(&key) else {
                continue;
            };
            let found = named
                .fields
                .keys()
                .filter(|it| patch.fields.contains_key(*it));
            let count = found.filter(|field| missing.remove(&(key, *field))).count();
            if count > 0 || key.0 == RecordSection::Settings {
                newest_first.push((key, named, patch));
            }
        }
    }
    for (key, named, mut patch) in newest_first.into_iter().rev() {
        let is_settings = key.0 == RecordSection::Settings;
        patch
            .fields
            .retain(|field, _| is_settings || named.fields.contains_key(field));
        overlay_one(&mut rebuilt, key, &patch);
    }
    Ok(rebuilt)
}
