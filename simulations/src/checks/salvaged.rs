//! Handles salvaged receipts.
//!
//! The journal on a cloned disk can fork from the store's copy of that lane's journal. The receipts on the
//! fork are salvaged and flagged for review, and do not count toward any total.

use std::collections::BTreeSet;

use ledger::{Entry, Fact};
use model::Receipt;

use super::final_state::receipt_of;
use super::sealed::applied_entries;
use crate::store::{AcknowledgedSale, Store};

/// If `entry` is a `Salvaged` fact, returns the original entry that it wraps.
pub fn salvaged_entry(entry: &Entry) -> Option<Entry> {
    match entry.body().ok()?.fact {
        Fact::Salvaged { entry } => Some(entry),
        _ => None,
    }
}

/// Returns the acknowledged sales that count toward the totals. Salvaged sales are excluded.
pub fn countable_sales(
    store: &Store,
    acknowledged: &[AcknowledgedSale],
) -> anyhow::Result<Vec<AcknowledgedSale>> {
    let mut left = acknowledged.to_vec();
    for (original, receipt) in receipts(store)? {
        let given = left.iter().position(|given| {
            (given.lane, given.seq) == (original.lane, original.seq) && given.receipt == receipt
        });
        // A salvaged receipt may be unacknowledged if its machine stopped before responding.
        if let Some(given) = given {
            left.remove(given);
        }
    }
    Ok(left)
}

/// Returns each salvaged receipt once, with its original entry.
fn receipts(store: &Store) -> anyhow::Result<Vec<(Entry, Receipt)>> {
    let Some((_, process)) = store.running_lanes().into_iter().next() else {
        return Ok(Vec::new());
    };
    let entries = applied_entries(&process.lane)?;
    let mut hashes = BTreeSet::new();
    let originals = entries
        .iter()
        .filter_map(|(_, entry)| salvaged_entry(entry));
    let new = originals.filter(|original| hashes.insert(original.hash()));
    let receipts = new.filter_map(|original| {
        let receipt = receipt_of(&original)?;
        Some((original, receipt))
    });
    Ok(receipts.collect())
}
