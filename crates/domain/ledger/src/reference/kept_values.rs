//! Decides which values a store keeps when its items are merged into one of the chain's.
//!
//! The values are written below everything that head office has published. The goods then keep any terms that the chain
//! does not state, and stay on sale if the chain withdraws its item. Several items can become one, at once or over the
//! years. The store's own then count before those that were shipped to it, and none of them loses a term.

use std::cmp::Reverse;

use catalog::{Item, ItemId, Record, Reference, Relink};
use itertools::Itertools;

use crate::{RecordChange, Result, StoreView};

/// Orders the items that become one. The greatest supplies the values.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    is_on_sale: bool,
    is_own: bool,
}

impl StoreView<'_> {
    /// Returns the change to the chain's item that `merged` bring. `stands_for_own` says whether an item is the store's
    /// own, or has replaced one.
    pub(super) fn kept_values(
        &self,
        chains: &Item,
        merged: &[&Item],
        stands_for_own: &dyn Fn(&ItemId) -> bool,
        relink: &Relink<'_>,
    ) -> Result<Option<RecordChange>> {
        let rank = |it: &Item| Rank {
            is_on_sale: !it.archived,
            is_own: stands_for_own(&it.id),
        };
        let mut ranked = Vec::from_iter(
            merged
                .iter()
                .map(|it| (rank(it), as_chains(it, chains, relink))),
        );
        ranked.sort_by_key(|(rank, _)| *rank);

        // The store's goods may be on sale as the chain's item already. They then only gain terms.
        let earlier = self
            .values_before(chains)?
            .filter(|it| stands_for_own(&it.id));
        ranked.extend(earlier.iter().map(|it| (rank(it), it.clone())));

        let Some(mut item) = self.with_strictest_terms(&ranked) else {
            return Ok(None);
        };
        item.yield_deposit_to(chains, &|id| self.item(id));

        match earlier {
            Some(earlier) => self.added_terms(earlier, item),
            None => self.fallback(item).map(Some),
        }
    }

    /// Returns the values that an item has in this store apart from the chain's, if those keep it on sale.
    fn values_before(&self, chains: &Item) -> Result<Option<Item>> {
        let mut record = Record::Item(chains.clone());
        let history = self.record_history(&record)?;

        let mut required = record.required_fields().iter();
        let has_values = required.all(|field| history.own_revision(field).is_some());
        history.limit_to(None, &mut record, &self.settings());

        Ok(match record {
            Record::Item(item) if has_values && !item.archived => Some(item),
            _ => None,
        })
    }

    /// Returns the last of the `ranked` items, with the terms and the codes that it lacks of the others.
    fn with_strictest_terms(&self, ranked: &[(Rank, Item)]) -> Option<Item> {
        let (top, last) = ranked.last()?;
        let with_rank = |is_wanted: &dyn Fn(&Rank) -> bool| {
            let found = ranked.iter().rev().filter(|(rank, _)| is_wanted(rank));
            Vec::from_iter(found.map(|(_, item)| item))
        };

        let mut item = last.clone();
        let sold = with_rank(&|rank| rank.is_on_sale == top.is_on_sale);
        item.age_min = sold.iter().filter_map(|it| it.age_min).max();
        item.codes = sold
            .iter()
            .flat_map(|it| &it.codes)
            .unique()
            .cloned()
            .collect();

        // Another store's tax or deposit may not be due here.
        let peers = with_rank(&|rank| rank == top);
        let highest = peers
            .iter()
            .min_by_key(|it| Reverse(self.tax(&it.tax).map(|tax| tax.rate)))?;
        item.tax.clone_from(&highest.tax);

        // A deposit is charged either as an amount or as a linked item.
        let links_deposit = |of: &Item| of.links_deposit(&|id| self.item(id));
        for peer in peers {
            if item.deposit.is_none() && !links_deposit(&item) {
                item.deposit = peer.deposit;
            }

            let is_doubled = item.deposit != peer.deposit && links_deposit(peer);
            if item.selling.linked.is_empty() && !is_doubled {
                item.selling.linked.clone_from(&peer.selling.linked);
            }
        }
        Some(item)
    }

    /// Returns the change that writes the values in which `item` differs from the store's `earlier` ones.
    fn added_terms(&self, earlier: Item, item: Item) -> Result<Option<RecordChange>> {
        let record = Record::Item(item);
        let added = Record::Item(earlier).changed_fields(&record);
        let history = self.record_history(&record)?;

        let mut change = RecordChange::fallback(record);
        change
            .revisions
            .1
            .retain(|field, _| added.contains(field.as_str()));

        // Each value takes the place of the earlier one, whether that overrules head office or gives way to it.
        for (field, revision) in &mut change.revisions.1 {
            if let Some(own) = history.own_revision(field) {
                *revision = own.above(own);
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
