//! Sales by item and activity by cashier for each business day.
//!
//! The rows are updated as entries are applied, so a report of a recent day reads no receipts. Sealing takes
//! a receipt out of the sales by item again, because there is almost one row for each line sold.

use catalog::EmployeeId;
use model::{BusinessDay, CashierActivity, Event, ItemSales, Line, Receipt, SaleEvent};
use serde::de::DeserializeOwned;

use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::{Result, StoreView, Table};

/// The maximum number of cashiers listed for one day.
const CASHIERS_MAX: usize = 500;

fn key(day: &BusinessDay, id: &str) -> Vec<u8> {
    format!("{day}/{id}").into_bytes()
}

/// Whether a line belongs in a list of best sellers.
fn is_ranked(line: &Line) -> bool {
    !line.is_non_merchandise() && !line.is_bottle_return() && !line.detail.fee
}

/// Returns the item id and the sales of each line of a receipt that counts toward best sellers.
pub fn sales_by_line(receipt: &Receipt) -> impl Iterator<Item = (&str, ItemSales)> {
    receipt
        .lines
        .iter()
        .filter(|line| is_ranked(line))
        .map(|line| {
            let total = receipt.totals.lines.iter().find(|t| t.line == line.number);
            let sales = ItemSales {
                description: line.description.clone(),
                unit: line.quantity.unit(),
                milli: match line.detail.returned {
                    Some(_) => line.quantity.milli().saturating_neg(),
                    None => line.quantity.milli(),
                },
                net_minor: total.map_or(0, |total| total.net().minor()),
            };
            (&*line.item.0, sales)
        })
}

/// Returns `before` plus `sign` times `more`.
pub fn sum_item_sales(before: Option<ItemSales>, more: ItemSales, sign: i64) -> ItemSales {
    let (milli, net_minor) = before.map_or((0, 0), |sales| (sales.milli, sales.net_minor));
    ItemSales {
        milli: milli.saturating_add(more.milli.saturating_mul(sign)),
        net_minor: net_minor.saturating_add(more.net_minor.saturating_mul(sign)),
        ..more
    }
}

impl Rules<'_, '_> {
    /// Adds an event to the day's rows. `signed_in` is the cashier at the event's lane.
    pub(crate) fn add_to_day_reports(
        &mut self,
        day: &BusinessDay,
        signed_in: Option<&EmployeeId>,
        event: &Event,
    ) -> Result<()> {
        let mut cashier = signed_in;
        if let Event::Sale(SaleEvent::Completed { receipt, .. }) = event {
            self.add_item_sales(receipt, 1)?;
            cashier = Some(&receipt.cashier);
        }

        let Some(key) = cashier.map(|cashier| key(day, &cashier.0)) else {
            return Ok(());
        };

        let before: CashierActivity = self.row(Table::CashierDay, &key)?.unwrap_or_default();
        let mut after = before;
        after.add(event);
        if after != before {
            self.put_row(Table::CashierDay, &key, &after)?;
        }
        Ok(())
    }

    /// Adds a receipt to the sales by item, or takes it out if `sign` is -1.
    pub(crate) fn add_item_sales(&mut self, receipt: &Receipt, sign: i64) -> Result<()> {
        debug_assert!(
            sign == 1 || sign == -1,
            "a receipt is added or taken out once"
        );

        for (item, sales) in sales_by_line(receipt) {
            let key = key(&receipt.day, item);
            let sum = sum_item_sales(self.row(Table::ItemSales, &key)?, sales, sign);
            if sign < 0 && (sum.milli, sum.net_minor) == (0, 0) {
                self.remove_row(Table::ItemSales, &key)?;
            } else {
                self.put_row(Table::ItemSales, &key, &sum)?;
            }
        }
        Ok(())
    }
}

impl StoreView<'_> {
    /// Returns the day's sales of up to `limit` items in order of their ids, starting after the id `after`.
    pub fn item_sales(
        &self,
        day: &BusinessDay,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<(String, ItemSales)>> {
        let from = after.map_or(String::new(), |id| format!("{id}\0"));
        self.day_rows(Table::ItemSales, day, &from, limit)
    }

    /// Returns each cashier's activity on a day, by employee number.
    pub fn cashier_activity(&self, day: &BusinessDay) -> Result<Vec<(String, CashierActivity)>> {
        self.day_rows(Table::CashierDay, day, "", CASHIERS_MAX)
    }

    fn day_rows<T: DeserializeOwned>(
        &self,
        table: Table,
        day: &BusinessDay,
        from: &str,
        limit: usize,
    ) -> Result<Vec<(String, T)>> {
        let prefix = key(day, "");
        let rows = self.tables.scan(table, &key(day, from), limit)?;
        let rows = rows.iter().map_while(|(key, value)| {
            let id = String::from_utf8_lossy(key.strip_prefix(prefix.as_slice())?);
            Some(decode(value).map(|value| (id.into_owned(), value)))
        });
        rows.collect()
    }
}
