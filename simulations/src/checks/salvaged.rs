//! Handles salvaged receipts.
//!
//! The journal on a cloned disk can fork from the store's copy of that lane's journal. The receipts on the
//! fork are salvaged and flagged for review, and each sale counts once. This module decides which
//! do without the ledger's help.

use std::borrow::Cow;
use std::collections::BTreeSet;

use anyhow::Result;
use ledger::{Entry, Fact};
use model::{Receipt, Tender};

use super::final_state::{receipt_of, sale_of};
use super::sealed::applied_by_store;
use crate::store::{AcknowledgedSale, Store};

/// If `entry` is a `Salvaged` fact, returns the original entry that it wraps.
pub fn salvaged_entry(entry: &Entry) -> Option<Entry> {
    match entry.body().ok()?.fact {
        Fact::Salvaged { entry, .. } => Some(salvaged_entry(&entry).unwrap_or(entry)),
        _ => None,
    }
}

/// Returns whether two receipts record one sale with the same items and payments.
pub fn is_same_sale(one: &Receipt, other: &Receipt) -> bool {
    let is_noncash = |tender: &&Tender| !tender.is_cash();
    (&one.id, one.cart, one.opened_at) == (&other.id, other.cart, other.opened_at)
        && (&one.lines, one.totals.total) == (&other.lines, other.totals.total)
        && (one.tenders.iter().filter(is_noncash)).eq(other.tenders.iter().filter(is_noncash))
}

/// Returns the salvaged sales that must count in addition to the `journaled` ones.
pub fn salvaged_sales(
    store: &Store,
    journaled: &[AcknowledgedSale],
) -> Result<Vec<AcknowledgedSale>> {
    let mut sales = Vec::new();
    for sale in receipts(store)? {
        let mut counted = journaled.iter().chain(&sales);
        if !counted.any(|it| is_same_sale(&it.receipt, &sale.receipt)) {
            sales.push(sale);
        }
    }
    Ok(sales)
}

/// Returns the applied entries, with each of the `salvaged` sales in place of the first entry that wraps it.
pub fn with_salvaged_sales<'a>(
    applied: &'a [(u64, Entry)],
    salvaged: &[AcknowledgedSale],
) -> Cow<'a, [(u64, Entry)]> {
    let mut entries = Cow::Borrowed(applied);
    let mut left = Vec::from_iter(salvaged.iter().map(|sale| &sale.receipt));
    for (at, (_, entry)) in applied.iter().enumerate() {
        if !left.is_empty()
            && let Some(original) = salvaged_entry(entry)
            && let Some(receipt) = receipt_of(&original)
            && let Some(index) = left.iter().position(|it| **it == receipt)
        {
            left.remove(index);
            entries.to_mut()[at].1 = original;
        }
    }
    entries
}

/// Returns the acknowledged sales that must be in their own lanes' journals, because they were not salvaged. The
/// voids of duplicates are included.
pub fn journaled_sales<'a>(
    store: &Store,
    acknowledged: &'a [AcknowledgedSale],
) -> Result<Cow<'a, [AcknowledgedSale]>> {
    let mut left = Cow::Borrowed(acknowledged);
    for sale in receipts(store)? {
        // A salvaged receipt may be unacknowledged if its machine stopped before responding.
        if let Some(given) = left.iter().position(|given| *given == sale) {
            left.to_mut().remove(given);
        }
    }
    if store
        .work
        .was_provoked(ledger::ExceptionKind::FinishedTwice)
    {
        left.to_mut().extend(duplicate_voids(store, acknowledged)?);
    }
    Ok(left)
}

/// Returns the receipts with which lanes voided a duplicate by themselves. No cashier sees those. A sale that
/// customers received twice justifies one of them.
fn duplicate_voids(store: &Store, given: &[AcknowledgedSale]) -> Result<Vec<AcknowledgedSale>> {
    let mut voided = BTreeSet::new();
    let voids = applied_by_store(store)?
        .into_iter()
        .filter_map(|(_, entry)| {
            let void = sale_of(&entry)?;
            let first = void.receipt.detail.voids.as_ref()?.duplicate_of.as_ref()?;
            let cart = given
                .iter()
                .find(|it| it.receipt.id == *first)?
                .receipt
                .cart;
            let times = given.iter().filter(|it| it.receipt.cart == cart).count();
            (times > 1 && voided.insert(cart)).then_some(void)
        });
    Ok(voids.collect())
}

/// Returns the distinct receipts that were salvaged but not applied, at their original positions.
fn receipts(store: &Store) -> Result<Vec<AcknowledgedSale>> {
    let entries = applied_by_store(store)?;
    let originals = entries
        .iter()
        .filter_map(|(_, entry)| salvaged_entry(entry));
    let mut hashes = BTreeSet::new();
    let new = originals.filter(|original| hashes.insert(original.hash()));
    let receipts = new.filter_map(|original| {
        let sale = sale_of(&original)?;
        let is_applied = entries
            .iter()
            .any(|(_, it)| it.seq == original.seq && it.bytes == original.bytes);
        (!is_applied).then_some(sale)
    });
    Ok(receipts.collect())
}

/// Records the card payments on both branches of each forked journal.
pub fn record_forked_payments(store: &Store, applied: &[(u64, Entry)]) {
    if !store.may_have_forks() {
        return;
    }

    for (_, entry) in applied {
        let original = salvaged_entry(entry);
        let is_salvaged = original.is_some();
        let entry = original.as_ref().unwrap_or(entry);
        if !store.may_have_forked(entry.lane) {
            continue;
        }
        let Some(receipt) = entry.receipt() else {
            continue;
        };
        for tender in &receipt.tenders {
            if let Tender::Card { amount, card } = tender {
                let id = &card.approval.transaction.id;
                // The other machine reversed the charge, which a manager is asked to check. If a
                // customer received this receipt, it has already been recorded.
                store.accounts.with_charges(|charges| {
                    if !(is_salvaged && charges.is_reversed(id)) {
                        charges.record_forked_receipt(id, amount.minor(), &receipt.id);
                    }
                });
            }
        }
    }
}
