//! An index of each customer's receipts, newest first.
//!
//! There is one small row per unsealed receipt that has a customer. Sealed receipts share rows, and take about 15
//! bytes each. Merging a customer moves their rows, and erasing a customer deletes them.

use std::cmp::Reverse;

use catalog::CustomerId;
use model::{Receipt, ReceiptId};

use crate::history::sealed_receipts::receipt_id;
use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::state::tables::key_after;
use crate::{Result, Rows, StoreView, Table, TableError};

/// The time that one row of [`Table::SealedPurchases`] covers.
const SEALED_ROW_MS: u64 = 183 * 24 * 60 * 60 * 1000;

/// The time, lane number and receipt number of each purchase in such a row.
pub(crate) type SealedPurchases = Vec<(u64, u32, u64)>;

/// The position of a receipt in its customer's list, which is ordered newest first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReceiptPosition {
    /// The time the receipt was priced.
    unix_ms: Reverse<u64>,
    pub(crate) id: ReceiptId,
}

impl ReceiptPosition {
    pub fn from_receipt(receipt: &Receipt) -> ReceiptPosition {
        ReceiptPosition {
            unix_ms: Reverse(receipt.priced_at.unix_ms),
            id: receipt.id.clone(),
        }
    }

    /// Returns the row key. Keys sort in the same order as positions.
    fn key(&self, customer: &CustomerId) -> Vec<u8> {
        let newest_first = u64::MAX - self.unix_ms.0;
        let prefix = customer_prefix(customer);
        [
            &prefix,
            newest_first.to_be_bytes().as_slice(),
            self.id.as_bytes(),
        ]
        .concat()
    }

    fn from_key_suffix(rest: &[u8]) -> Option<ReceiptPosition> {
        let (newest_first, id) = rest.split_first_chunk()?;
        Some(ReceiptPosition {
            unix_ms: Reverse(u64::MAX - u64::from_be_bytes(*newest_first)),
            id: str::from_utf8(id).ok()?.into(),
        })
    }
}

/// Returns the key prefix of a customer's rows. Customer ids never contain a zero byte.
pub(crate) fn customer_prefix(customer: &CustomerId) -> Vec<u8> {
    [customer.0.as_bytes(), &[0]].concat()
}

impl Rules<'_> {
    /// Adds a receipt to its customer's list. `global` is the global sequence number of its entry.
    pub fn index_purchase(&mut self, receipt: &Receipt, global: u64) -> Result<()> {
        let Some(customer) = self.receipt_customer(receipt)? else {
            return Ok(());
        };
        let key = ReceiptPosition::from_receipt(receipt).key(&customer);
        self.put_row(Table::Purchase, &key, &global)
    }

    pub fn unindex_purchase(&mut self, receipt: &Receipt, global: u64) -> Result<()> {
        let Some(customer) = self.receipt_customer(receipt)? else {
            return Ok(());
        };
        let key = ReceiptPosition::from_receipt(receipt).key(&customer);
        self.remove_pointer(Table::Purchase, &key, global)
    }

    pub fn add_sealed_purchase(&mut self, receipt: &Receipt, lane: u32, number: u64) -> Result<()> {
        let Some(customer) = self.receipt_customer(receipt)? else {
            return Ok(());
        };

        let ms = receipt.priced_at.unix_ms;
        let key = [
            &customer_prefix(&customer)[..],
            &(ms / SEALED_ROW_MS).to_be_bytes(),
        ]
        .concat();

        let mut purchases: SealedPurchases = self.row_or_default(Table::SealedPurchases, &key)?;
        purchases.push((ms, lane, number));
        self.put_row(Table::SealedPurchases, &key, &purchases)
    }
}

impl StoreView<'_> {
    /// Returns all of a customer's sealed receipts, in no particular order.
    pub(crate) fn sealed_purchases(&self, customer: &CustomerId) -> Result<Vec<ReceiptPosition>> {
        let prefix = customer_prefix(customer);
        let mut positions = Vec::new();
        for found in Rows::with_prefix(self.tables, Table::SealedPurchases, &prefix) {
            for (ms, lane, number) in decode::<SealedPurchases>(&found?.1)? {
                positions.push(ReceiptPosition {
                    unix_ms: Reverse(ms),
                    id: receipt_id((lane, number)),
                });
            }
        }
        Ok(positions)
    }

    /// Returns up to `limit` receipts for a customer, newest first, starting after `after`. Each receipt is
    /// given as its position and global sequence number.
    pub fn purchases(
        &self,
        customer: &CustomerId,
        after: Option<&ReceiptPosition>,
        limit: usize,
    ) -> Result<Vec<(ReceiptPosition, u64)>> {
        let prefix = customer_prefix(customer);
        let from = match after {
            Some(position) => key_after(position.key(customer)),
            None => prefix.clone(),
        };

        let rows = self.tables.scan(Table::Purchase, &from, limit)?;
        let theirs = rows
            .iter()
            .map_while(|(key, value)| Some((key.strip_prefix(prefix.as_slice())?, value)));
        theirs
            .map(|(rest, value)| {
                let position = ReceiptPosition::from_key_suffix(rest)
                    .ok_or_else(|| TableError::unreadable("a receipt position is malformed"))?;
                Ok((position, decode(value)?))
            })
            .collect()
    }
}
