//! Checks prices against the change sets in the journals.
//!
//! A price book version names a collection of change sets, and the conflict rule chooses between the store's
//! newest price among them and head office's.
//! Every lane must end up with those prices, and every manager's read and every receipt
//! must agree with the version that it reports. This also rules out a change set that is applied partly or
//! twice.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{BookVersion, ConflictRule, ItemId, Record, RecordKind, Reference};
use ledger::{
    Entry, Fact, PublishedFields, Revision, Revisions, StoreView, TableError, book_version,
};
use model::Receipt;

use super::{Check, Excuse, History};
use crate::fixtures;
use crate::store::{AcknowledgedSale, Store};
use crate::timeline::Timeline;

/// The prices of all items at one lane, in minor units, and the version that the lane reported for them.
#[derive(Clone, Debug)]
pub struct PriceList {
    pub version: BookVersion,
    pub prices: BTreeMap<ItemId, i64>,
}

impl PriceList {
    pub fn read(view: &StoreView<'_>) -> Result<PriceList, TableError> {
        let items = view.items_after(None, fixtures::ITEMS_MAX)?.into_iter();
        Ok(PriceList {
            version: view.version(),
            prices: items.map(|item| (item.id, item.price.minor())).collect(),
        })
    }
}

/// Orders a price among the store's own, or among the published ones, which are all for the whole chain.
fn price_rank(own: &Revisions, published: Option<PublishedFields>) -> Revision {
    match published {
        Some(it) if it.fields.iter().any(|field| field == Record::PRICE) => Revision {
            ms: it.slot.ms,
            publication: it.slot.origin,
            ..Revision::default()
        },
        _ => own.of(Record::PRICE),
    }
}

/// The prices that each change set writes, by its id.
struct PriceWrites(BTreeMap<Revision, Vec<(ItemId, Revision, i64)>>);

impl PriceWrites {
    fn from_entries(entries: &[(u64, Entry)]) -> PriceWrites {
        let mut parts = BTreeMap::new();
        let sets = entries
            .iter()
            .filter_map(|(_, entry)| match entry.body().ok()?.fact {
                Fact::ChangePart(bytes) => {
                    parts.insert((entry.lane, entry.seq), bytes);
                    None
                }
                Fact::ChangeSet(mut set) if set.author != crate::bad_records::MARK => {
                    let listed = set
                        .parts
                        .iter()
                        .filter_map(|seq| parts.remove(&(entry.lane, *seq)));
                    let bytes = Vec::from_iter(listed.flatten());
                    set.changes
                        .append(&mut cbor4ii::serde::from_slice(&bytes).unwrap_or_default());
                    Some(set)
                }
                _ => None,
            });
        let writes = sets.map(|set| {
            let prices = set
                .changes
                .into_iter()
                .filter_map(|change| match change.record {
                    Record::Item(item) => Some((
                        item.id,
                        price_rank(&change.revisions, change.published),
                        item.price.minor(),
                    )),
                    _ => None,
                });
            (set.id, prices.collect())
        });
        PriceWrites(writes.collect())
    }

    fn has_price(&self, item: &ItemId, price: i64) -> bool {
        self.0
            .values()
            .flatten()
            .any(|(id, _, minor)| id == item && *minor == price)
    }

    /// Returns the prices at `version`, or `None` if it includes a change set that was lost with its lane.
    /// `view` suggests which change sets the version consists of, and the version's checksum confirms that.
    fn prices_at(
        &self,
        version: BookVersion,
        view: &StoreView<'_>,
    ) -> Result<Option<BTreeMap<ItemId, i64>>, TableError> {
        let later = view.change_sets_since(version)?;
        let included = BTreeSet::from_iter(self.0.keys().filter(|id| !later.contains(id)));
        let mut writes = Vec::from_iter(included.iter().flat_map(|id| &self.0[*id]));
        writes.sort();

        let mut own: BTreeMap<&ItemId, (Revision, i64)> = BTreeMap::new();
        let mut published = BTreeMap::new();
        for (item, rank, minor) in writes {
            let newest = if rank.is_local {
                &mut own
            } else {
                &mut published
            };
            if rank.ms > 0 {
                newest.insert(item, (*rank, *minor));
            }
        }

        let rule = view.settings().conflict_rule(RecordKind::Prices);
        for (item, (theirs, minor)) in published {
            let is_kept = own.get(item).is_some_and(|(ours, _)| match rule {
                ConflictRule::Store | ConflictRule::Ask => true,
                ConflictRule::Newest => ours.ms > theirs.ms,
                ConflictRule::HeadOffice => {
                    ours.ms > theirs.ms && ours.publication >= theirs.publication
                }
            });
            if !is_kept {
                own.insert(item, (theirs, minor));
            }
        }

        let prices = own
            .into_iter()
            .map(|(item, (_, minor))| (item.clone(), minor));
        Ok((book_version(included) == version).then(|| prices.collect()))
    }

    /// Reports each line whose price differs from its price in the version that the cart pinned.
    ///
    /// A sale started at another lane may pin a version with change sets that `lane` lacks. In that case
    /// `lane` charges a price that it knows, rather than turn the customer away.
    fn check_receipt(
        &self,
        AcknowledgedSale { lane, receipt, .. }: &AcknowledgedSale,
        history: &History,
        timeline: &Timeline,
        view: &StoreView<'_>,
    ) -> Result<(), TableError> {
        let Some(prices) = self.prices_at(receipt.book, view)? else {
            timeline.excuse(Excuse::UnknownPrices);
            return Ok(());
        };
        timeline.record_judged(Check::PinnedPrice, 1);

        // Skip returns, which use the original sale price, and account payments, which have no list price.
        let sold = receipt
            .lines
            .iter()
            .filter(|line| line.detail.returned.is_none() && line.detail.account.is_none());
        for line in sold {
            let item = &line.item;
            let charged = line.unit_price.minor();
            let price = prices.get(item);
            let is_known = self.has_price(item, charged) || history.was_requested(item, charged);
            if price != Some(&charged)
                && !timeline.excuse_if(Excuse::LaneBehind, receipt.cart.lane != *lane && is_known)
            {
                let message = format!(
                    "receipt {} charges {charged} for {item}, but version {} has {price:?}",
                    receipt.id, receipt.book
                );
                timeline.record_violation(Check::PinnedPrice, &receipt.lane_name, message);
            }
        }
        Ok(())
    }
}

/// Checks that a receipt has the timed offer exactly if it was priced during the offer's hours.
fn check_timed_offer(store: &Store, receipt: &Receipt) {
    let hours = &store.scenario.timed_offers;
    let (offer, item) = fixtures::TIMED_OFFER;
    if hours.is_empty() || store.scenario.own_store.is_some() {
        return;
    }
    let at = receipt.detail.terms.as_of.unwrap_or(receipt.priced_at);
    let is_due = hours.iter().any(|hours| hours.contains(at));
    for (line, total) in receipt.lines.iter().zip(&receipt.totals.lines) {
        if line.item.0 == item && line.detail.returned.is_none() {
            let is_given = total.promotions.iter().any(|part| part.promotion == offer);
            let verb = if is_given { "has" } else { "lacks" };
            let wrong = (is_given != is_due)
                .then(|| format!("receipt {}, priced at {at}, {verb} {offer}", receipt.id));
            store
                .timeline
                .judge(Check::PinnedPrice, &receipt.lane_name, wrong);
        }
    }
}

/// Checks the lanes' final prices, the managers' reads and the receipts. `entries` are the applied entries.
pub fn check_prices(
    store: &Store,
    entries: &[(u64, Entry)],
    receipts: &[AcknowledgedSale],
) -> anyhow::Result<()> {
    let writes = PriceWrites::from_entries(entries);
    let history = store.history();
    let timeline = &store.timeline;
    let lanes = store.running_lanes();
    timeline.record_judged(Check::EditsMerge, lanes.len());

    let newest = book_version(writes.0.keys());
    for (slot, process) in &lanes {
        process.lane.store.view_committed(|view| {
            let found = PriceList::read(view)?;
            let expected = writes.prices_at(newest, view)?;
            if found.version != newest || expected.as_ref() != Some(&found.prices) {
                let message = format!("it has {found:?}, but the journals give {expected:?}");
                slot.record_violation(Check::EditsMerge, message);
            }
            Ok(())
        })?;
    }
    for attempt in &history.publish_attempts {
        if attempt.response.is_some()
            && !attempt
                .prices
                .iter()
                .all(|(item, price)| writes.has_price(item, *price))
        {
            let message = format!(
                "no lane journaled the published prices {:?}",
                attempt.prices
            );
            timeline.record_violation(Check::PublishedOnce, "hq", message);
        }
    }
    let Some((_, process)) = lanes.first() else {
        return Ok(());
    };
    Ok(process.lane.store.view_committed(|view| {
        for read in &history.price_reads {
            let Some(expected) = writes.prices_at(read.version, view)? else {
                timeline.excuse(Excuse::UnknownPrices);
                continue;
            };

            timeline.record_judged(Check::EditsMerge, 1);
            if expected != read.prices {
                let message = format!("a manager saw {read:?}, but the journals give {expected:?}");
                timeline.record_violation(Check::EditsMerge, "managers", message);
            }
        }
        for sale in receipts {
            check_timed_offer(store, &sale.receipt);
            writes.check_receipt(sale, &history, timeline, view)?;
        }
        Ok(())
    })?)
}
