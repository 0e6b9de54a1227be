//! Shows what a store would gain and lose in another region.

use std::collections::{BTreeMap, BTreeSet};

use admin::Question;
use catalog::RecordSection;
use itertools::Itertools;
use ledger::StoreId;

use super::records::is_permanent;
use super::scopes::{PublishScope, ScopeStore};
use super::state::{LOOKUPS_MAX, ScopeState};
use crate::sql::{Tx, params};
use crate::{HeadOffice, Result};

/// The number of changes that are named for each kind of record.
const EXAMPLES_MAX: usize = 10;

fn review(tx: &Tx<'_>, store: StoreId, region: &str, now_ms: u64) -> Result<Vec<Question>> {
    let here = ScopeStore::load(tx, store)?;
    let [old, new] = [here.region.as_str(), region].map(|it| PublishScope::Region(it.to_owned()));

    let sql = "SELECT body FROM published_write WHERE scope IN ($1, $2) AND replaced_by = 0";
    let writes = tx.decode::<super::slots::ScopedWrite>(sql, params![old, new])?;
    let mut keys = BTreeSet::from_iter(writes.into_iter().map(|it| it.key));
    keys.retain(|(section, _)| !is_permanent(*section));

    let there = ScopeStore {
        region: region.to_owned(),
        ..here
    };
    let scope = PublishScope::Store(store);
    let before = ScopeState::load(tx, &scope, now_ms)?;
    let after = ScopeState::of_stores(tx, &scope, vec![there], now_ms)?;
    if keys.len() > LOOKUPS_MAX {
        before.load_catalog();
        after.load_catalog();
    }

    let mut changes = BTreeMap::<RecordSection, Vec<String>>::new();
    for (section, id) in keys {
        let old = before.find(section, &id);
        let withdrawn = || old.clone().map(catalog::Record::withdrawn);
        let Some(new) = after.find(section, &id).or_else(withdrawn) else {
            continue;
        };

        if old.as_ref() != Some(&new) {
            let name_field = |mention: admin::Mention<'_>| match mention {
                admin::Mention::Field(field) => Some(field.replace('_', " ")),
                admin::Mention::Item(_) => None,
            };
            let locale = before.settings.locale();
            let change = admin::describe_with(old.as_ref(), &new, locale, &name_field);
            changes.entry(section).or_default().push(change);
        }
    }
    before.check()?;
    after.check()?;

    let questions = changes.into_values().map(|all| {
        let question = i18n::admin::MovesRegion {
            count: all.len(),
            changes: all.iter().take(EXAMPLES_MAX).join("; "),
        };
        Question(question.note())
    });
    Ok(questions.collect())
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
        let region = region.to_owned();
        self.read(move |tx| review(tx, store, &region, now_ms))
            .await
    }
}
