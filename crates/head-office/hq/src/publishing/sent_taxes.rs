//! Keeps each tax that has left its store with an item at that store's current rate.
//!
//! Such a tax stands in wherever nobody has chosen a rate. It is sent as an implied write, so a store's own rate and
//! any that head office publishes both win over it.

use std::collections::BTreeMap;

use admin::AdminState;
use catalog::{LayerWrite, Record, RecordSection, RecordWrite, TaxCategory, TaxId};
use itertools::Itertools;

use super::log::{PublicationLock, PublicationPurpose};
use super::plan::PublishedChange;
use super::scopes::{PublishScope, ScopeStore};
use super::slots::{self, ScopedWrite};
use super::state::ScopeState;
use crate::sql::{Tx, params};
use crate::{HeadOffice, Result};

const AUTHOR: &str = "tax rate";

/// A tax that was sent to a scope, and whose store has changed it since.
struct OutdatedTax {
    sent: ScopedWrite,
    old: TaxCategory,
    new: TaxCategory,
}

/// Returns the latest write to each scope of each tax that came from a store, unless head office has chosen its rate.
fn sent_taxes(tx: &Tx<'_>, now_ms: u64) -> Result<BTreeMap<TaxId, Vec<ScopedWrite>>> {
    let sql = "SELECT body FROM published_write WHERE section = $1 AND replaced_by = 0 ORDER BY number, place";
    let mut writes = tx.decode::<ScopedWrite>(sql, params![RecordSection::Taxes])?;

    // A chosen rate counts once it has started in any store, where a later write would replace it.
    writes.retain(|it| {
        let is_pending = it.write.starts.is_some() && slots::start_range(&it.write).0 > now_ms;
        !(is_pending && it.record.as_whole().is_some())
    });

    let mut by_tax = BTreeMap::<_, Vec<ScopedWrite>>::new();
    for write in writes.into_iter().rev().filter(ScopedWrite::is_set) {
        by_tax
            .entry(TaxId(write.key.1.clone()))
            .or_default()
            .push(write);
    }

    by_tax.retain(|id, latest_first| {
        let is_chosen = |it: &&ScopedWrite| it.record.as_whole().is_some();
        let chosen = latest_first.iter().filter(is_chosen);
        let mut settled = Vec::from_iter(chosen.map(|it| it.scope.clone()));
        if id.at_home().is_none() || settled.contains(&PublishScope::Chain) {
            return false;
        }

        latest_first.retain(|it| {
            let is_latest = !settled.contains(&it.scope);
            settled.push(it.scope.clone());
            is_latest
        });
        true
    });
    Ok(by_tax)
}

fn outdated_taxes(tx: &Tx<'_>, now_ms: u64) -> Result<Vec<OutdatedTax>> {
    let mut sent = sent_taxes(tx, now_ms)?;
    if sent.is_empty() {
        return Ok(Vec::new());
    }

    let mut outdated = Vec::new();
    for home in ScopeStore::all(tx)? {
        let tag = home.store.tag();
        if !sent.keys().any(|id| id.is_of_store(tag)) {
            continue;
        }

        let home = ScopeState::load(tx, &PublishScope::Store(home.store), now_ms)?;
        let mut originals = home.taxes();
        home.check()?;
        originals.retain(|it| it.id.at_home().is_none());

        for original in originals {
            for sent in sent
                .remove(&original.id.of_store(tag))
                .into_iter()
                .flatten()
            {
                if let Some(Record::Tax(old)) = sent.record.apply(None)
                    && let new = old.with_rates_of(&original)
                    && new != old
                {
                    outdated.push(OutdatedTax { sent, old, new });
                }
            }
        }
    }

    outdated.sort_by_key(|it| (it.sent.key.clone(), it.sent.write.origin));
    Ok(outdated)
}

fn publish_current_rates(tx: &Tx<'_>, now_ms: u64) -> Result<()> {
    let mut lock = PublicationLock::acquire(tx)?;

    let mut writes = Vec::new();
    let mut changes = Vec::new();
    for OutdatedTax { sent, old, new } in outdated_taxes(tx, now_ms)? {
        writes.push(ScopedWrite {
            write: LayerWrite {
                layer: sent.write.layer,
                // A write that has yet to start in some store would otherwise replace the new rate there.
                starts: sent.write.starts.clone(),
                ..lock.stamp(now_ms)
            },
            record: RecordWrite::Implied(Box::new(Record::Tax(new.clone()))),
            ..sent
        });
        changes.push(PublishedChange {
            before: Some(Record::Tax(old)),
            after: Record::Tax(new),
        });
    }
    if writes.is_empty() {
        return Ok(());
    }

    let earlier = slots::standing(tx, writes.iter().map(|it| &it.key))?;
    slots::save(tx, &writes, &earlier)?;

    let scopes = writes.iter().map(|it| it.scope.clone());
    let scopes = scopes.unique_by(ToString::to_string).collect();
    changes.dedup_by_key(|it| it.after.key());

    let mut summary = lock.summary(PublicationPurpose::CatchUp, AUTHOR, scopes, now_ms);
    summary.records = changes.len() as u64;
    lock.append(&summary, &writes, &changes)
}

impl HeadOffice {
    /// Passes on the new rate of each tax that a store has changed since one of its items brought it to others.
    pub async fn update_sent_taxes(&self, now_ms: u64) -> Result<()> {
        let outdated = self.read(move |tx| outdated_taxes(tx, now_ms)).await?;
        if outdated.is_empty() {
            return Ok(());
        }

        self.write(move |tx| publish_current_rates(tx, now_ms))
            .await
    }
}
