//! Decides which values a store keeps when its items are merged into one of the chain's.
//!
//! The values are written below everything that head office has published. The goods then keep any terms that the chain
//! does not state, and stay on sale if the chain withdraws its item. Several items can become one, at once or over the
//! years. The store's own then count before those that were shipped to it, and none of them loses a term.

use std::cmp::Reverse;

use catalog::{Item, Record, Reference, Relink};
use itertools::Itertools;

use crate::{RecordChange, Result, StoreView};

fn has_surcharge(item: &Item) -> bool {
    item.deposit.is_some() || !item.selling.linked.is_empty()
}

impl StoreView<'_> {
    /// Returns the changes to the chain's item that `merged` bring. `stands_for_own` says whether that item was the store's
    /// own, or has replaced one before.
    pub(super) fn kept_values(
        &self,
        chains: &Item,
        mut merged: Vec<&Item>,
        stands_for_own: bool,
        relink: &Relink<'_>,
    ) -> Result<Vec<RecordChange>> {
        let rank = |it: &Item| (self.is_own(&it.id), !it.archived);
        merged.sort_by_key(|it| rank(it));
        let mut candidates = Vec::from_iter(
            merged
                .iter()
                .map(|it| (rank(it), as_chains(it, chains, relink))),
        );

        // The last one supplies the values, unless the store's goods are on sale as the chain's item already.
        let mut changes = Vec::new();
        match self.values_before(chains)?.filter(|_| stands_for_own) {
            Some(earlier) => candidates.push(((true, true), earlier)),
            None => {
                for (_, item) in &candidates {
                    changes.push(self.fallback(item.clone())?);
                }
            }
        }

        changes.extend(self.strictest_terms(&candidates)?);
        Ok(changes)
    }

    /// Returns the values that an item has in this store apart from the chain's, if those keep it on sale.
    fn values_before(&self, chains: &Item) -> Result<Option<Item>> {
        let mut record = Record::Item(chains.clone());
        let history = self.record_history(&record)?;
        let has_values = history.own_revision("description").is_some();
        history.limit_to_own(&mut record, &self.settings());

        Ok(match record {
            Record::Item(item) if has_values && !item.archived => Some(item),
            _ => None,
        })
    }

    /// Returns the change that gives the last of the `ranked` items the terms and codes that it lacks of the others.
    fn strictest_terms<R: PartialEq>(&self, ranked: &[(R, Item)]) -> Result<Option<RecordChange>> {
        let [_, .., (rank, last)] = ranked else {
            return Ok(None);
        };
        let on_sale = ranked
            .iter()
            .rev()
            .map(|(_, it)| it)
            .filter(|it| !it.archived);
        let peers = ranked
            .iter()
            .rev()
            .filter(|(own, _)| own == rank)
            .map(|(_, it)| it);

        let mut item = last.clone();
        item.age_min = peers
            .clone()
            .chain(on_sale.clone())
            .filter_map(|it| it.age_min)
            .max();
        if !last.archived {
            item.codes = on_sale.flat_map(|it| &it.codes).unique().cloned().collect();
        }

        // Another store's deposit or tax may not be due here.
        if let Some(charged) = peers.clone().find(|it| has_surcharge(it)) {
            item.deposit = charged.deposit;
            item.selling.linked.clone_from(&charged.selling.linked);
        }
        if let Some(highest) = peers.min_by_key(|it| Reverse(self.tax(&it.tax).map(|tax| tax.rate)))
        {
            item.tax.clone_from(&highest.tax);
        }

        let record = Record::Item(item);
        let added = Record::Item(last.clone()).changed_fields(&record);
        let history = self.record_history(&record)?;

        let mut change = RecordChange::fallback(record);
        change
            .revisions
            .1
            .retain(|field, _| added.contains(field.as_str()));
        for (field, revision) in &mut change.revisions.1 {
            if let Some(own) = history.own_revision(field) {
                *revision = revision.above(own);
            }
        }
        Ok((!added.is_empty()).then_some(change))
    }

    /// Returns the change that writes all of a merged item's values.
    fn fallback(&self, item: Item) -> Result<RecordChange> {
        let is_archived = item.archived;
        let record = Record::Item(item);

        // The store may have merged the two the other way around before the chain adopted one. A withdrawal must not
        // uncover that, because each item would then replace the other.
        let history = self.record_history(&record)?;
        let settings = self.settings();
        let mut change = RecordChange::fallback(record);
        if is_archived {
            // Such goods keep their terms of sale, but are on sale only as long as the chain's item is.
            let keeps_on_sale = ["description", Record::PRICE, Record::CODES, "archived"];
            change
                .revisions
                .1
                .retain(|field, _| !keeps_on_sale.contains(&field.as_str()));
        }

        for (field, revision) in &mut change.revisions.1 {
            let rule = settings.rule_for(&change.record, field);
            if let Some(hidden) = history.hidden_own_revision(field, rule) {
                *revision = revision.above(hidden);
            }
        }
        Ok(change)
    }
}

/// Returns a merged item under the id of the chain's, with the codes that it has passed on to that one.
fn as_chains(own: &Item, chains: &Item, relink: &Relink<'_>) -> Item {
    let mut item = Item {
        id: chains.id.clone(),
        ..own.clone()
    };

    item.codes.retain(|code| chains.codes.contains(code));
    relink.selling(&mut item.selling);
    item
}
