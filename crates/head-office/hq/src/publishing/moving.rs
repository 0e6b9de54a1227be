//! Shows what a store would gain and lose in another region.

use std::collections::{BTreeMap, BTreeSet};

use admin::{Mention, Question};
use catalog::{RecallIssuer, Record, RecordKey, RecordSection, Reference};
use itertools::Itertools;
use ledger::StoreId;

use super::identities::distinct;
use super::records::is_permanent;
use super::scopes::{PublishScope, ScopeStore};
use super::slots::{ScopedWrite, published_recall};
use super::state::{LOOKUPS_MAX, ScopeState};
use crate::sql::{Tx, params};
use crate::{HeadOffice, Result};

/// The number of changes that are named for each kind of record.
const EXAMPLES_MAX: usize = 10;

/// Describes the change of a record from what `before` has to what `after` has, if there is one.
fn describe(
    (section, id): &RecordKey,
    before: &ScopeState<'_>,
    after: &ScopeState<'_>,
) -> Option<String> {
    let old = before.find(*section, id);
    let new = after.find(*section, id);
    let new = new.or_else(|| old.clone().map(Record::withdrawn))?;
    if old.as_ref() == Some(&new) {
        return None;
    }

    let name_field = |mention: Mention<'_>| match mention {
        Mention::Field(field) => Some(field.replace('_', " ")),
        Mention::Item(_) => None,
    };
    let change = admin::describe_with(old.as_ref(), &new, before.settings.locale(), &name_field);

    // That sentence names only the price if the price changes.
    if let (Some(Record::Item(old)), Record::Item(new)) = (&old, &new)
        && (&old.tax, old.age_min, old.deposit, &old.selling.linked)
            != (&new.tax, new.age_min, new.deposit, &new.selling.linked)
    {
        let old = admin::describe_sale_terms(old, before);
        let new = admin::describe_sale_terms(new, after);
        return Some(format!("{change} ({old} → {new})"));
    }

    if let Record::Item(new) = &new
        && let Some(displaced) = new.codes.iter().find_map(|it| before.item_by_code(it))
        && displaced.id != new.id
    {
        let [old, new] = [(&displaced, before), (new, after)].map(|(item, state)| {
            let terms = admin::describe_sale_terms(item, state);
            format!("{} {}, {terms}", item.description, item.exact_price())
        });
        return Some(format!("{change} ({old} → {new})"));
    }
    Some(change)
}

/// Asks about the store's recalls that `region` has lifted, which the move lifts too.
fn review_lifted_recalls(
    tx: &Tx<'_>,
    store: StoreId,
    writes: &[ScopedWrite],
    region: &PublishScope,
    now_ms: u64,
) -> Result<Vec<Question>> {
    let lifts = writes
        .iter()
        .filter(|it| it.scope == *region && it.record.lifts_recall());
    let state = ScopeState::load(tx, &PublishScope::Store(store), now_ms)?;

    let mut notes = Vec::new();
    for key in BTreeSet::from_iter(lifts.map(|it| &it.key)) {
        let in_region = writes
            .iter()
            .filter(|it| it.scope == *region && it.key == *key);
        let kept = published_recall(in_region);

        let recalled = state.slots(key)?.recall(RecallIssuer::HeadOffice, now_ms);
        let released = recalled
            .map(|all| kept.iter().fold(all, |rest, it| rest.without(it)))
            .filter(|it| !it.is_lifted());
        let item = state.item(&key.1.as_str().into());

        let name = item.as_ref().map_or(&key.1, |it| &it.description);
        notes.extend(admin::review_released_lots(name, released.as_slice()));
    }
    state.check()?;
    Ok(distinct(notes).map(Question).collect())
}

fn review(tx: &Tx<'_>, store: StoreId, region: &str, now_ms: u64) -> Result<Vec<Question>> {
    let here = ScopeStore::load(tx, store)?;
    let [old, new] = [here.region.as_str(), region].map(|it| PublishScope::Region(it.to_owned()));

    let sql = "SELECT body FROM published_write WHERE scope IN ($1, $2) AND replaced_by = 0
               ORDER BY number, place";
    let mut writes = tx.decode::<ScopedWrite>(sql, params![old, new])?;
    let lifts = review_lifted_recalls(tx, store, &writes, &new, now_ms)?;
    writes.retain(|it| !is_permanent(it.key.0));

    // Each record is compared now, and at the start of each of its scheduled changes.
    let mut keys_by_time = BTreeMap::<_, BTreeSet<_>>::new();
    for write in &writes {
        for at_ms in [now_ms, now_ms.max(write.write.in_zone(&here.time_zone).ms)] {
            keys_by_time.entry(at_ms).or_default().insert(&write.key);
        }
    }

    let scope = PublishScope::Store(store);
    let mut changes = BTreeMap::<RecordSection, BTreeSet<String>>::new();
    for (at_ms, keys) in keys_by_time {
        let there = ScopeStore {
            region: region.to_owned(),
            ..ScopeStore::load(tx, store)?
        };
        let before = ScopeState::load(tx, &scope, at_ms)?;
        let after = ScopeState::of_stores(tx, &scope, vec![there], at_ms)?;
        if keys.len() > LOOKUPS_MAX {
            before.load_catalog();
            after.load_catalog();
        }

        for key in keys {
            if let Some(change) = describe(key, &before, &after) {
                changes.entry(key.0).or_default().insert(change);
            }
        }
        before.check()?;
        after.check()?;
    }

    let questions = changes.into_values().map(|all| {
        let question = i18n::admin::MovesRegion {
            count: all.len(),
            changes: all.iter().take(EXAMPLES_MAX).join("; "),
        };
        Question(question.note())
    });
    Ok(questions.chain(lifts).collect())
}

impl HeadOffice {
    /// Returns a question for each kind of record that would change in a store if it moved to `region`, which is empty
    /// for none. The caller must have checked that the user may move stores.
    pub async fn review_move(
        &self,
        store: StoreId,
        region: &str,
        now_ms: u64,
    ) -> Result<Vec<Question>> {
        let region = super::indexable(region);
        self.read(move |tx| review(tx, store, &region, now_ms))
            .await
    }
}
