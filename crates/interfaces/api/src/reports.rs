//! Reports as figures, for tables on screen, and the state of a lane's end of day.

use std::collections::BTreeMap;

use admin::Permit;
use catalog::Permission;
use model::{BusinessDay, DrawerCountTotals, DrawerKey, LaneDayStatus, Sum, Tally};
use serde::{Deserialize, Serialize};

use crate::SuspendedSaleSummary;

/// A report that can be printed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PrintableReport {
    /// This lane's totals since its last Z report.
    X,
    /// One of this lane's Z reports, by number.
    Z(u64),
    /// The whole store's totals for a business day.
    Store(BusinessDay),
}

/// The whole store's sales on one business day, as far as this lane knows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreSales {
    pub day: BusinessDay,
    pub is_closed: bool,
    pub totals: Tally,
    pub lanes: Vec<LaneSales>,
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
    pub counts: Option<BTreeMap<DrawerKey, DrawerCountTotals>>,
    /// The number of this lane's receipts that the store has not applied yet.
    pub unreplicated_receipts: u64,
    /// The number and figures of the Z report, once the lane has closed the day.
    pub z_report: Option<(u64, Tally)>,
}

impl PrintableReport {
    /// Returns the permit for reading the report. A closed day of the store also needs the one for Z reports.
    pub fn permit(&self) -> Permit {
        Permit::Selling(match self {
            Self::X | Self::Store(_) => Permission::ReportX,
            Self::Z(_) => Permission::ReportZ,
        })
    }
}
