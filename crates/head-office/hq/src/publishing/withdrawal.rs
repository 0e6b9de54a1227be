//! Withdraws publications.

mod review;

use std::collections::{BTreeMap, BTreeSet};

use admin::{Actor, Permit};
use catalog::{
    ItemId, ItemValue, LayerWrite, Record, RecordField, RecordId, RecordSection, RecordWrite,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::review::Review;
use super::log::{PublicationLock, PublicationPurpose, PublicationSummary};
use super::records::{covers, is_permanent};
use super::scopes::{ScopeStore, unpack};
use super::slots::{self, ScopedWrite};
use super::{PublishScope, PublishedChange, indexable};
use crate::access::authorize;
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, Result, bail};

/// The result of withdrawing a publication.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WithdrawalOutcome {
    /// The publication that restores the previous values.
    pub number: u64,
    /// The later publications that repeat some of this one's items or values, which therefore stay in effect.
    pub repeated_by: BTreeSet<u64>,
}

/// Returns the writes by which stores may have taken the codes of a publication, or of the later `edits` that end with
/// it, away from other items.
fn released_codes(
    tx: &Tx<'_>,
    summary: &PublicationSummary,
    edits: &[ScopedWrite],
) -> Result<Vec<ScopedWrite>> {
    let sql = "SELECT changes FROM publication WHERE number = $1";
    let mut changes: Vec<PublishedChange> = unpack(tx.fetch_one(sql, params![summary.number])?)?;

    let recoded = Vec::from_iter(edits.iter().filter(|it| it.record.states("codes")));
    let keys = BTreeSet::from_iter(recoded.iter().map(|it| &it.key));
    for number in BTreeSet::from_iter(recoded.iter().map(|it| it.write.origin)) {
        let later: Vec<PublishedChange> = unpack(tx.fetch_one(sql, params![number])?)?;
        changes.extend(
            later
                .into_iter()
                .filter(|it| keys.contains(&it.after.key())),
        );
    }

    let mut codes = Vec::new();
    for change in &changes {
        if let Record::Item(item) = &change.after {
            for code in &item.codes {
                codes.push(params![indexable(&code.key()), indexable(&item.id.0)]);
            }
        }
    }

    let mut holders = BTreeSet::new();
    for sql in [
        "SELECT item FROM published_code WHERE code = $1 AND item <> $2",
        "SELECT DISTINCT item FROM store_code WHERE code = $1 AND item <> $2",
    ] {
        holders.extend(tx.fetch_each::<String>(sql, codes.clone())?);
    }

    let mut writes = Vec::new();
    for id in holders {
        let codes = RecordWrite::Item(id.as_str().into(), vec![ItemValue::Codes(Vec::new())]);
        writes.extend(summary.scopes.iter().map(|scope| ScopedWrite {
            scope: scope.clone(),
            key: (RecordSection::Items, id.clone()),
            write: LayerWrite {
                layer: scope.layer(),
                ..LayerWrite::default()
            },
            record: codes.clone(),
        }));
    }
    Ok(writes)
}

/// Returns whether a write gave some store a tax that it lacked. Stores never delete a tax, because items may
/// use it, so there is no earlier value to return to.
fn has_added_tax(tx: &Tx<'_>, it: &ScopedWrite, now_ms: u64) -> Result<bool> {
    let (section, id) = &it.key;
    let is_upcoming = slots::start_range(&it.write).0 > now_ms.max(it.write.at_ms);
    if *section != RecordSection::Taxes || is_upcoming {
        return Ok(false);
    }

    let sql = "SELECT scope FROM published_write
               WHERE section = $1 AND id = $2 AND number < $3 AND replaced_by >= 0";
    let scopes = tx.fetch::<String>(sql, params![section, id, it.write.origin])?;
    let sql = "SELECT store FROM store_write WHERE section = $1 AND id = $2";
    let owners = tx.fetch::<ledger::StoreId>(sql, params![section, id])?;

    Ok(ScopeStore::all(tx)?.iter().any(|store| {
        let lineage = store.scopes();
        lineage.contains(&it.scope)
            && !owners.contains(&store.store)
            && !lineage.iter().any(|it| scopes.contains(&it.to_string()))
    }))
}

/// Ends these writes with the publication `withdrawal`, and restores those that they have covered.
fn mark_withdrawn(tx: &Tx<'_>, void: &[ScopedWrite], withdrawal: u64) -> Result<()> {
    tx.run_each(
        "UPDATE published_write SET replaced_by = CASE WHEN number = $4 THEN 0 - CAST($5 AS BIGINT) ELSE 0 END
         WHERE section = $1 AND id = $2 AND scope = $3 AND (number = $4 OR replaced_by = $4)",
        void.iter()
            .map(|it| params![it.key.0, it.key.1, it.scope, it.write.origin, withdrawal]),
    )
}

/// Returns whether a field of an edit still matters to the store that created its item, which goes on selling it without
/// the chain.
fn protects_a_stores_item(edit: &ScopedWrite, field: &str) -> bool {
    const RESTRICTIONS: [&str; 4] = ItemValue::fields(["age_min", "deposit", "linked", "archived"]);

    let item = ItemId::from(edit.key.1.as_str());
    let is_for_its_store =
        matches!(edit.scope, PublishScope::Store(store) if store.tag().owns(&item));

    is_for_its_store || (item.is_from_a_store() && RESTRICTIONS.contains(&field) && !edit.creates())
}

/// Ends the fields of an edit that do not protect a store's item, and returns them.
fn trim_to_protections(tx: &Tx<'_>, edit: &ScopedWrite) -> Result<ScopedWrite> {
    let part = |is_kept: bool| ScopedWrite {
        record: edit
            .record
            .restricted(&|field| protects_a_stores_item(edit, field) == is_kept),
        ..edit.clone()
    };

    let (section, id) = &edit.key;
    let rows = tx.fetch::<(u64, Cbor<ScopedWrite>)>(
        "SELECT place, body FROM published_write WHERE section = $1 AND id = $2 AND scope = $3 AND number = $4",
        params![section, id, edit.scope, edit.write.origin],
    )?;

    // One publication may write to an item for several start times.
    let rows = rows.iter().filter(|(_, Cbor(it))| it.write == edit.write);
    tx.run_each(
        "UPDATE published_write SET body = $6
         WHERE section = $1 AND id = $2 AND scope = $3 AND number = $4 AND place = $5",
        rows.map(|(place, _)| {
            params![
                section,
                id,
                edit.scope,
                edit.write.origin,
                place,
                Cbor(&part(true))
            ]
        }),
    )?;

    // The earlier writes that it has covered may have those fields too.
    tx.run(
        "UPDATE published_write SET replaced_by = 0
         WHERE section = $1 AND id = $2 AND scope = $3 AND replaced_by = $4",
        params![section, id, edit.scope, edit.write.origin],
    )?;
    Ok(part(false))
}

/// Returns the later publications that keep an item on sale which `void` has created, or repeat a value that it has set.
fn repeating_publications(tx: &Tx<'_>, void: &[ScopedWrite]) -> Result<BTreeSet<u64>> {
    let standing = slots::standing(tx, void.iter().map(|it| &it.key))?;
    let lineages = Vec::from_iter(ScopeStore::all(tx)?.iter().map(ScopeStore::scopes));

    let mut numbers = BTreeSet::new();
    for first in void.iter().filter(|it| it.is_set()) {
        let repeats = |later: &&ScopedWrite| {
            if is_creation(first) {
                return is_creation(later);
            }

            let has_both =
                |all: &[PublishScope; 3]| all.contains(&first.scope) && all.contains(&later.scope);
            let reaches = || later.scope == first.scope || lineages.iter().any(has_both);
            let agrees = |field: &RecordField| {
                later.record.states(field) && later.record.agrees(&first.record, field)
            };
            later.is_set() && first.record.fields().iter().any(agrees) && reaches()
        };

        let others = standing.get(&first.key).into_iter().flatten();
        let later = others.filter(|it| it.write.origin > first.write.origin);
        numbers.extend(later.filter(repeats).map(|it| it.write.origin));
    }
    Ok(numbers)
}

/// Returns whether a write can have given several stores a new item. One for a single store may only repeat that store's.
fn is_creation(it: &ScopedWrite) -> bool {
    it.key.0 == RecordSection::Items && it.creates() && !matches!(it.scope, PublishScope::Store(_))
}

/// Returns whether a creation has repeated an `earlier` one in another currency, which its stores had refused.
fn has_corrected_currency(creation: &ScopedWrite, earlier: &ScopedWrite) -> bool {
    earlier.scope == creation.scope
        && earlier.write.origin < creation.write.origin
        && earlier.record.currency_of_price() != creation.record.currency_of_price()
}

/// Returns for each creation the publication since which the chain has had the item without a break. That is an earlier
/// one if it was withdrawn only after the item had been repeated.
fn first_origins(tx: &Tx<'_>, created: &[&ScopedWrite]) -> Result<Vec<u64>> {
    let sql = "SELECT 0 - replaced_by, body FROM published_write
               WHERE section = $1 AND id = $2 AND scope = $3 AND replaced_by < 0 ORDER BY number DESC";
    let each = created
        .iter()
        .map(|it| params![it.key.0, it.key.1, it.scope]);

    let mut withdrawn = BTreeMap::<_, Vec<_>>::new();
    for (withdrawal, Cbor(write)) in tx.fetch_each::<(u64, Cbor<ScopedWrite>)>(sql, each)? {
        if is_creation(&write) {
            let lifetimes = withdrawn.entry((write.key, write.scope)).or_default();
            lifetimes.push(write.write.origin..withdrawal);
        }
    }

    let first_origin = |creation: &&ScopedWrite| {
        let lifetimes = withdrawn.get(&(creation.key.clone(), creation.scope.clone()));
        let mut origin = creation.write.origin;
        for lifetime in lifetimes.into_iter().flatten() {
            if lifetime.contains(&origin) {
                origin = lifetime.start;
            }
        }
        origin
    };
    Ok(created.iter().map(first_origin).collect())
}

/// Ends and returns the later edits of each item that the chain no longer has without `void`. They would otherwise apply
/// to the stores' own goods that were merged into it, which may be something else.
fn withdraw_later_edits(
    tx: &Tx<'_>,
    void: &[ScopedWrite],
    withdrawal: u64,
) -> Result<Vec<ScopedWrite>> {
    let is_stated = |it: &&ScopedWrite| !matches!(it.record, RecordWrite::Implied(_));
    let mut created = Vec::from_iter(void.iter().filter(|it| is_creation(it)));

    // An item stays if an earlier publication has created it, or a later one has repeated all of it.
    let standing = slots::standing(tx, created.iter().map(|it| &it.key))?;
    let is_created_without = |first: &ScopedWrite, scope: &PublishScope| {
        let mut others = standing
            .get(&first.key)
            .into_iter()
            .flatten()
            .filter(is_stated);
        others.any(|it| {
            it.creates()
                && !has_corrected_currency(first, it)
                && (it.scope == PublishScope::Chain || it.scope == *scope)
                && (it.write.origin < first.write.origin || covers(&it.record, &first.record))
        })
    };
    created.retain(|first| !is_created_without(first, &first.scope));

    let origins = first_origins(tx, &created)?;

    // Ending an edit uncovers the one before it.
    let mut ended = Vec::new();
    loop {
        let standing = slots::standing(tx, created.iter().map(|it| &it.key))?;
        let later = created.iter().zip(&origins).flat_map(|(first, origin)| {
            let edits = standing
                .get(&first.key)
                .into_iter()
                .flatten()
                .filter(is_stated);
            edits.filter(|it| {
                it.write.origin > *origin
                    && (first.scope == PublishScope::Chain || first.scope == it.scope)
                    && !is_created_without(first, &it.scope)
            })
        });

        let known = ended.len();
        let mut whole = Vec::new();
        for edit in later {
            let fields = edit.record.fields();
            let kept = fields.iter().filter(|it| protects_a_stores_item(edit, it));

            match kept.count() {
                0 => whole.push(edit.clone()),
                count if count < fields.len() => ended.push(trim_to_protections(tx, edit)?),
                _ => {}
            }
        }

        mark_withdrawn(tx, &whole, withdrawal)?;
        ended.extend(whole);
        if ended.len() == known {
            return Ok(ended);
        }
    }
}

impl HeadOffice {
    /// Withdraws a publication. Each field that it set returns to the value that it would have without it.
    ///
    /// Unless `is_confirmed`, fails with [`crate::HqError::Question`] if that changes more than prices, names and promotions.
    pub async fn withdraw(
        &self,
        number: u64,
        actor: &Actor,
        is_confirmed: bool,
        now_ms: u64,
    ) -> Result<WithdrawalOutcome> {
        let actor = actor.clone();
        self.write(move |tx| {
            let mut lock = PublicationLock::acquire(tx)?;
            let mut summary = PublicationSummary::load(tx, number)?;
            for scope in &summary.scopes {
                for permit in summary.permits.iter().chain([&Permit::Edit]) {
                    authorize(tx, &actor, *permit, scope)?;
                }
            }

            if summary.is_withdrawn {
                bail!(Conflict, "publication {number} has already been withdrawn");
            } else if summary.purpose != PublicationPurpose::Change {
                bail!(
                    Conflict,
                    "publication {number} only passes on existing values, so it cannot be \
                     withdrawn: publish the values that you want"
                );
            }
            summary.is_withdrawn = true;
            let sql = "UPDATE publication SET summary = $2 WHERE number = $1";
            tx.run(sql, params![number, Cbor(&summary)])?;

            let mut void = Vec::new();
            let mut added_taxes = Vec::new();
            for it in summary.writes(tx)? {
                if it.write.origin != number || is_permanent(it.key.0) {
                    continue;
                }
                // Later items may rely on an implied record.
                if matches!(it.record, RecordWrite::Implied(_)) || has_added_tax(tx, &it, now_ms)? {
                    added_taxes.push(it.key);
                } else {
                    void.push(it);
                }
            }
            if void.is_empty() && added_taxes.is_empty() {
                bail!(
                    Conflict,
                    "recalls, stock counts and costs cannot be withdrawn: publish new ones"
                );
            } else if void.is_empty() {
                bail!(
                    Conflict,
                    "a new tax cannot be withdrawn: change its rate, or give its items another tax"
                );
            }

            let review = if is_confirmed {
                None
            } else {
                Some(Review::start(tx, &summary.scopes, &void, now_ms)?)
            };

            let stamp = lock.stamp(now_ms);
            mark_withdrawn(tx, &void, stamp.origin)?;
            let edits = withdraw_later_edits(tx, &void, stamp.origin)?;

            // An error rolls the transaction back.
            if let Some(review) = review {
                review.finish(tx)?;
            }

            let repeated_by = repeating_publications(tx, &void)?;
            tx.audit(
                &actor.name,
                "withdraw",
                &format!("publication {number}"),
                now_ms,
            )?;

            let released = released_codes(tx, &summary, &edits)?;
            void.extend(edits);
            void.extend(released);

            // A store whose pilot the publication ended may have left its region since.
            let mut scopes = summary.scopes;
            if scopes != [PublishScope::Chain] {
                scopes.extend(void.iter().map(|it| it.scope.clone()));
                scopes.sort();
                scopes.dedup();
            }

            // A store that skips the withdrawn publication still needs the taxes that remain.
            let remaining = slots::standing(tx, &added_taxes)?;
            let mut writes = slots::restate(tx, void, &stamp)?;
            writes.extend(remaining.into_values().flatten());

            let purpose = PublicationPurpose::Withdrawal { of: number };
            let mut withdrawal = lock.summary(purpose, &actor.name, scopes, now_ms);
            withdrawal.records = summary.records;
            lock.append(&withdrawal, &writes, &[])?;
            Ok(WithdrawalOutcome {
                number: withdrawal.number,
                repeated_by,
            })
        })
        .await
    }
}
