//! Barcodes that were sold as custom amounts, so that a manager can add their items later.

use model::{Receipt, UnknownBarcode};

use crate::log::apply::Rules;
use crate::{Result, StoreView, Table};

impl StoreView<'_> {
    /// Returns the barcodes that were sold as custom amounts, including those that have an item by now.
    pub fn unknown_codes(&self) -> Result<Vec<UnknownBarcode>> {
        self.list_rows(Table::UnknownCode)
    }
}

impl Rules<'_> {
    pub fn record_unknown_codes(&mut self, receipt: &Receipt) -> Result<()> {
        for line in &receipt.lines {
            if !line.is_custom_amount() || line.code.is_empty() || line.detail.returned.is_some() {
                continue;
            }

            let key = line.code.as_bytes();
            let old: Option<UnknownBarcode> = self.row(Table::UnknownCode, key)?;
            let sales = old.as_ref().map_or(0, |old| old.sales).saturating_add(1);
            let newer = old.filter(|old| old.at.unix_ms > receipt.priced_at.unix_ms);
            let latest = newer.unwrap_or_else(|| UnknownBarcode {
                code: line.code.clone(),
                sales,
                at: receipt.priced_at,
                price: line.unit_price,
                department: line.department.clone(),
                tax: line.tax.id.clone(),
            });

            self.put_row(Table::UnknownCode, key, &UnknownBarcode { sales, ..latest })?;
        }
        Ok(())
    }
}
