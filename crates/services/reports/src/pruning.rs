//! Keeps a lane's reports small by deleting old receipt lines, which take more than half of the space.
//!
//! Totals, receipts, deliveries and counts are kept. Only the lists of one item's sales lose their oldest rows.

use model::{BusinessDay, StoreId};

use crate::db::{Result, query_each};
use crate::rollup::{Kind, Span, period_start};
use crate::{ReportDb, params};

/// The least number of trading days whose lines a lane keeps. Days without sales do not count, so a register
/// with a wrong date cannot make recent lines look old.
pub const LINE_DAYS: usize = 400;
/// The number of trading days between deletions, each of which scans the whole table.
const INTERVAL_DAYS: usize = 30;

/// Returns the first day whose lines a lane keeps, or `None` if it keeps all.
pub fn first_kept_day(db: &dyn ReportDb, store: StoreId) -> Result<Option<BusinessDay>> {
    let select = "SELECT DISTINCT period FROM report_total
                  WHERE store = $1 AND kind = $2 AND period <= $3 ORDER BY period";
    let last = Span::Day.period(jiff::civil::Date::MAX);
    let key = params![store, Kind::Store as u8, last];
    let days: Vec<i64> = query_each(db, select, vec![key])?;
    let old = days.len().saturating_sub(LINE_DAYS) / INTERVAL_DAYS * INTERVAL_DAYS;
    let first = if old > 0 { days.get(old) } else { None };
    Ok(first.and_then(|period| period_start(*period).to_string().parse().ok()))
}

/// Deletes the lines before `day`, except each item's last movement, from which its quantity continues.
pub(crate) fn delete_lines(db: &dyn ReportDb, store: StoreId, day: BusinessDay) -> Result<()> {
    let delete = "DELETE FROM report_movement AS t
                  WHERE store = $1 AND day < $2 AND coalesce(cause, 0) <= 1 AND EXISTS (
                      SELECT 1 FROM report_movement m
                      WHERE m.store = t.store AND m.item = t.item AND m.stamp > t.stamp AND m.day < $2)";
    db.run(delete, vec![params![store, day]]).map(drop)
}
