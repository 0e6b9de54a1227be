//! An index of the store's unsealed receipts, ordered by business day and time, newest first.

use model::{BusinessDay, Receipt};

use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::{Result, StoreView, Table};

/// Returns the key prefix of a day's rows. The bytes are inverted so that later days sort first.
pub(crate) fn day_prefix(day: &BusinessDay) -> Vec<u8> {
    day.to_string().bytes().map(|byte| !byte).collect()
}

fn key(receipt: &Receipt) -> Vec<u8> {
    let newest_first = (!receipt.priced_at.unix_ms).to_be_bytes();
    let id: Vec<u8> = receipt.id.bytes().map(|byte| !byte).collect();
    [day_prefix(&receipt.day), newest_first.to_vec(), id].concat()
}

impl Rules<'_> {
    /// Adds a receipt to the store's list. `global` is the global sequence number of its entry.
    pub fn list_receipt(&mut self, receipt: &Receipt, global: u64) -> Result<()> {
        self.put_row(Table::ReceiptList, key(receipt), &global)
    }

    pub fn unlist_receipt(&mut self, receipt: &Receipt, global: u64) -> Result<()> {
        self.remove_pointer(Table::ReceiptList, &key(receipt), global)
    }

    /// Removes a row of an index if it points to the entry `global`.
    pub fn remove_pointer(&mut self, table: Table, key: &[u8], global: u64) -> Result<()> {
        if self.row(table, key)? == Some(global) {
            self.remove_row(table, key)?;
        }
        Ok(())
    }
}

impl StoreView<'_> {
    /// Returns up to `limit` receipts, newest first. They are limited to `day` and start after the receipt
    /// `after`, if these are given.
    pub fn recent_receipts(
        &self,
        day: Option<&BusinessDay>,
        after: Option<&Receipt>,
        limit: usize,
    ) -> Result<Vec<Receipt>> {
        let prefix = day.map(day_prefix).unwrap_or_default();
        let from = after.map_or_else(|| prefix.clone(), |after| [key(after), vec![0]].concat());
        let rows = self.tables.scan(Table::ReceiptList, &from, limit)?;
        let mut receipts = Vec::new();
        for (_, global) in rows.iter().take_while(|(key, _)| key.starts_with(&prefix)) {
            receipts.extend(self.receipt_in_entry(decode(global)?)?);
        }
        Ok(receipts)
    }
}
