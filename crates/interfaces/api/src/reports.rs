//! Reports as figures, for tables on screen, and the state of a lane's end of day.

use std::collections::BTreeMap;

use model::{
    BusinessDay, CashierActivity, DrawerCountTotals, ItemSales, LaneDayStatus, Sum, Tally,
};
use serde::{Deserialize, Serialize};

use crate::SuspendedSaleSummary;

/// A report that can be printed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PrintableReport {
    /// The delivery note of a stock transfer, by number.
    DeliveryNote(String),
    /// This lane's totals since its last Z report.
    X,
    /// One of this lane's Z reports, by number.
    Z(u64),
    /// The whole store's totals for a business day.
    Store(BusinessDay),
}

/// Totals, with the names of the departments that they refer to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportFigures {
    pub totals: Tally,
    /// Department names by id.
    pub departments: BTreeMap<String, String>,
}

/// The whole store's sales on one business day, as far as this lane knows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreSales {
    pub day: BusinessDay,
    /// This lane's current business day.
    pub today: BusinessDay,
    pub is_closed: bool,
    pub figures: ReportFigures,
    pub lanes: Vec<LaneSales>,
    /// The items with the highest sales, best first.
    pub best_sellers: Vec<ItemSales>,
    /// Each cashier's name and activity.
    pub cashiers: Vec<(String, CashierActivity)>,
    /// The number of receipts and the net sales on each of the seven days up to `day`, oldest first. Days
    /// that the employee may not see are omitted.
    pub week: Vec<(BusinessDay, Sum)>,
}

/// One lane's part of [`StoreSales`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LaneSales {
    pub name: String,
    /// A lane that closed the day before it became unreachable counts as closed.
    pub status: LaneDayStatus,
    /// The number of receipts and the net sales.
    pub sales: Sum,
}

/// How far a lane has come with its end of day. It is derived from the journal, so it survives a restart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndOfDayStatus {
    /// The business day to close.
    pub day: BusinessDay,
    /// Sales that are open on other lanes, followed by suspended sales, quotes and orders.
    pub unfinished: Vec<SuspendedSaleSummary>,
    /// The results of the drawer counts since the last Z report, keyed like [`Tally::counts`]. This is `None`
    /// while there is still money to count, because counts are blind.
    pub counts: Option<BTreeMap<String, DrawerCountTotals>>,
    /// The number of this lane's receipts that the store has not applied yet.
    pub unreplicated_receipts: u64,
    /// The number and figures of the Z report, once the lane has closed the day.
    pub z_report: Option<(u64, ReportFigures)>,
}
