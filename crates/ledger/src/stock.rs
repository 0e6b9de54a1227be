//! Stock levels, updated by sales, deliveries and imports. A low stock level never blocks a sale, because the
//! item is physically at the register.

use catalog::ItemId;
use i18n::exception;
use model::{BusinessDay, Line, Receipt, ReceiptId, StockMove};

use crate::apply::Rules;
use crate::store::{lot_key, row};
use crate::{Entry, ExceptionKind, StoreView, Table, TableError};

/// Returns the key that records the receipt on which an item's last unit was sold. The record is cleared when
/// the item is delivered or counted.
fn last_unit_key(item: &ItemId) -> Vec<u8> {
    [b"last-piece/", item.0.as_bytes()].concat()
}

impl StoreView<'_> {
    /// Returns the net amount that imports have added to an item's stock, in thousandths. The rest of the
    /// stock level is derived from the journals.
    pub fn imported_milli(&self, item: &ItemId) -> Result<i64, TableError> {
        Ok(row(self.tables, Table::StockImported, item.0.as_bytes())?.unwrap_or(0))
    }
}

impl Rules<'_, '_> {
    /// Sets the net amount that imports have added to an item's stock, and adjusts the stock to match.
    pub(crate) fn import_stock(&mut self, item: &ItemId, added: i64) -> Result<(), TableError> {
        let store = StoreView::new(self.tables);
        let before = store.tracked_stock_milli(item)?;
        let milli = added
            .saturating_sub(store.imported_milli(item)?)
            .saturating_add(before.unwrap_or(0));
        if before == Some(0) {
            self.clear_last_unit(item)?;
        }
        self.put_row(Table::StockImported, item.0.as_bytes(), &added)?;
        self.put_row(Table::Stock, item.0.as_bytes(), &milli)
    }

    pub(crate) fn clear_last_unit(&mut self, item: &ItemId) -> Result<(), TableError> {
        self.tables.set(Table::Meta, &last_unit_key(item), None)
    }

    /// Deducts a sold line from stock.
    ///
    /// Raises one exception if the line sells an item whose last unit was already sold on the same business
    /// day. Items that were never in stock are not checked, so a store that does not track stock gets no
    /// exceptions.
    pub(crate) fn deduct_sold_stock(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        line: &Line,
    ) -> Result<(), TableError> {
        let moves = line.stock_moves();
        for StockMove { item, milli, .. } in moves.iter().filter(|moved| moved.milli < 0) {
            let key = last_unit_key(item);
            let before = StoreView::new(self.tables)
                .tracked_stock_milli(item)?
                .map(i128::from);
            if before == Some(-milli) {
                self.put_row(Table::Meta, &key, &(&receipt.id, &receipt.day))?;
            } else if before == Some(0)
                && let Some((first, day)) =
                    row::<(ReceiptId, BusinessDay)>(self.tables, Table::Meta, &key)?
                && first != receipt.id
                && day == receipt.day
            {
                self.clear_last_unit(item)?;
                let message = exception::LastOneTwice {
                    item,
                    description: &line.description,
                    first,
                    second: &receipt.id,
                };
                self.raise_for_entry(ExceptionKind::StockBelowZero, Some(entry), message.note())?;
            }
        }
        self.move_stock(&moves)
    }

    /// Applies stock movements, saturating on overflow. Only a receipt with a corrupt quantity can overflow,
    /// and the item then has to be recounted anyway.
    pub(crate) fn move_stock(&mut self, moves: &[StockMove<'_>]) -> Result<(), TableError> {
        let after = |stock: Option<i64>, milli: i128| {
            let left = i128::from(stock.unwrap_or(0)).saturating_add(milli);
            let left = left.clamp(i128::from(i64::MIN), i128::from(i64::MAX));
            i64::try_from(left).expect("clamped to its bounds")
        };
        for moved in moves {
            let key = moved.item.0.as_bytes();
            let left = after(row(self.tables, Table::Stock, key)?, moved.milli);
            self.put_row(Table::Stock, key, &left)?;
            if let Some(lot) = moved.lot {
                let key = lot_key(moved.item, lot);
                match after(row(self.tables, Table::Lot, &key)?, moved.milli) {
                    0 => self.tables.set(Table::Lot, &key, None)?,
                    left => self.put_row(Table::Lot, &key, &left)?,
                }
            }
        }
        Ok(())
    }
}
