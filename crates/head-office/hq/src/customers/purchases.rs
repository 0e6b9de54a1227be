//! An index of receipts by customer number, from which a store fetches purchases in other stores on demand.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use catalog::CustomerId;
use ledger::StoreId;
use wire::{HQ_PURCHASES_MAX, HqPurchase};

use crate::ingest::NewEntry;
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, Result};

/// The maximum number of aliases whose purchases are included.
const NUMBERS_MAX: usize = 16;
/// The longest customer or receipt number that is indexed. A longer one might not fit in an index.
const NUMBER_BYTES_MAX: usize = 256;

/// Indexes the receipts among newly stored entries.
pub(crate) fn record(tx: &Tx<'_>, store: StoreId, entries: &[NewEntry]) -> Result<()> {
    let rows = entries.iter().filter_map(|entry| {
        let receipt = entry.body.receipt()?;
        let customer = &receipt.customer.as_ref()?.0;
        let purchase = HqPurchase {
            store_name: String::new(),
            receipt: receipt.id.to_string(),
            day: receipt.day,
            at: receipt.priced_at,
            total: receipt.totals.total,
        };
        let at_ms = receipt.priced_at.unix_ms;
        (customer.len().max(purchase.receipt.len()) <= NUMBER_BYTES_MAX).then(|| {
            params![
                customer,
                at_ms,
                store,
                entry.body.lane,
                entry.body.seq,
                Cbor(purchase)
            ]
        })
    });
    let sql = "INSERT INTO customer_receipt (customer, at_ms, store, lane, seq, summary)
               VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT DO NOTHING";
    tx.run_each(sql, rows)
}

impl HeadOffice {
    /// Returns a customer's latest purchases in stores other than `store`, newest first. `numbers` are the
    /// customer's number and its aliases.
    pub async fn customer_purchases(
        &self,
        store: StoreId,
        numbers: Vec<CustomerId>,
    ) -> Result<Vec<HqPurchase>> {
        self.read(move |tx| {
            // Only stores that report totals for the customer use the number for the same person.
            let sql = "SELECT r.store, r.summary FROM customer_receipt r
               JOIN customer_total t ON t.customer = r.customer AND t.store = r.store
               WHERE r.customer = $1 AND r.store <> $2 ORDER BY r.at_ms DESC LIMIT $3";
            let numbers = BTreeSet::from_iter(numbers.iter().take(NUMBERS_MAX));
            let keys = numbers
                .iter()
                .map(|id| params![id.0, store, HQ_PURCHASES_MAX]);
            let mut found: Vec<(StoreId, Cbor<HqPurchase>)> = tx.fetch_each(sql, keys)?;
            found.sort_by_key(|(_, Cbor(purchase))| Reverse(purchase.at.unix_ms));
            found.truncate(HQ_PURCHASES_MAX);

            let sql = "SELECT name FROM store WHERE store = $1";
            let named = found.into_iter().map(|(store, Cbor(purchase))| {
                Ok(HqPurchase {
                    store_name: tx.fetch_one(sql, params![store])?,
                    ..purchase
                })
            });
            named.collect()
        })
        .await
    }
}
