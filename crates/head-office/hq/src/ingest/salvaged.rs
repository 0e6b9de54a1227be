//! Stores what [`CountedReceipts`] needs in order to count each salvaged receipt once.

use std::borrow::Cow;

use ledger::{CountedReceipts, LaneId, ReceiptHash, Seq, StoreId};

use super::NewEntry;
use crate::sql::{Cbor, Tx, params};
use crate::{Result, journals};

/// Records the salvaged receipts among new entries, and returns the entries that count. A salvaged receipt has its
/// original body, at the position of the entry that salvaged it. Call this before the new receipts are indexed.
pub(super) fn admit<'a>(
    tx: &Tx<'_>,
    store: StoreId,
    new: &'a [NewEntry],
) -> Result<Cow<'a, [NewEntry]>> {
    let mut counted = CountedReceipts::default();
    let mut rows = Vec::new();
    for entry in new {
        if let Some(original) = entry.body.salvaged_sale()
            && let Some(receipt) = original.receipt()
        {
            let hash = ReceiptHash::of(original.lane, receipt);
            counted
                .journaled
                .extend(journaled_hash(tx, store, &receipt.id)?);
            rows.push(params![
                store,
                entry.lane,
                entry.seq,
                hash.0,
                Cbor(&original)
            ]);
        }
    }

    if !rows.is_empty() || new.iter().any(|entry| entry.body.receipt().is_some()) {
        let select = "SELECT hash FROM salvaged_receipt WHERE store = $1";
        let hashes = tx.query(select, params![store], ReceiptHash)?;
        counted.salvaged.extend(hashes);
    }
    if rows.is_empty() && counted.salvaged.is_empty() {
        return Ok(Cow::Borrowed(new));
    }

    let insert = "INSERT INTO salvaged_receipt (store, lane, seq, hash, original)
                  VALUES ($1, $2, $3, $4, $5) ON CONFLICT DO NOTHING";
    tx.execute_each(insert, rows)?;

    let admitted = new.iter().filter_map(|entry| {
        let body = counted.admit(&entry.body)?.into_owned();
        Some(NewEntry { body, ..*entry })
    });
    Ok(admitted.collect())
}

/// Returns the hash of the receipt with this number on a main branch.
fn journaled_hash(tx: &Tx<'_>, store: StoreId, id: &str) -> Result<Option<ReceiptHash>> {
    let select = "SELECT lane, seq FROM receipt WHERE store = $1 AND id = $2";
    let Some((lane, seq)) = tx.fetch_opt(select, params![store, id])? else {
        return Ok(None);
    };

    let entry = journals::entries(tx, store, lane, seq, 1)?.pop();
    Ok(entry.and_then(|entry| entry.body().ok()?.receipt_hash()))
}

/// Returns every copy of a store's salvaged receipts, in the form that [`admit`] gives them.
pub(super) fn list(tx: &Tx<'_>, store: StoreId) -> Result<Vec<NewEntry>> {
    let select =
        "SELECT lane, seq, original FROM salvaged_receipt WHERE store = $1 ORDER BY lane, seq";
    tx.query(select, params![store], |(lane, seq, Cbor(body))| NewEntry {
        lane,
        seq,
        body,
    })
}

/// Forgets the receipts that a lane salvaged from entry `from` on.
pub(super) fn forget(tx: &Tx<'_>, store: StoreId, lane: LaneId, from: Seq) -> Result<()> {
    let delete = "DELETE FROM salvaged_receipt WHERE store = $1 AND lane = $2 AND seq >= $3";
    tx.run(delete, params![store, lane, from])
}
