//! The whole store's report for a business day: an X report while the day is open, and a Z report once it is
//! closed. It is built from the tentative state, so it includes entries that are not committed yet.

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::{Locale, Settings};
use devices::{Document, DocumentTitle, ReportNames, StoreReportHeader, StoreReportLane};
use ledger::{LaneDayRecord, LaneRecord, StoreDayRecord, StoreView, TableError};
use model::{BusinessDay, LaneAtClose, LaneDayStatus, LocalTime, Sum, Tally};

use crate::reprint_log::ReprintLog;

/// The store's data for one business day, as far as this lane knows.
pub struct StoreDay {
    pub day: BusinessDay,
    pub closed: Option<StoreDayRecord>,
    pub lanes: Vec<LaneDayData>,
    /// The totals of all lanes.
    pub sum: Arc<Tally>,
    /// The number of receipts from this day that the store has not committed yet.
    pub unreplicated_receipts: u64,
}

/// One lane's part of a [`StoreDay`].
pub struct LaneDayData {
    pub record: LaneRecord,
    pub state: LaneDayRecord,
    /// The current status, or `None` if the lane has been retired.
    pub status: Option<LaneDayStatus>,
    /// The lane's totals. Once the day is closed, they never change.
    pub report: Option<Tally>,
    /// The receipts that were unknown when the day was closed. They are not part of `report`.
    pub late: Option<Sum>,
}

fn find_status(lanes: &[LaneAtClose], number: u32) -> Option<LaneDayStatus> {
    let lane = lanes.iter().find(|lane| lane.number == number);
    lane.map(|lane| lane.status)
}

impl StoreDay {
    pub fn read(
        store: &StoreView<'_>,
        day: BusinessDay,
        statuses: &[LaneAtClose],
        unreplicated_receipts: u64,
    ) -> Result<StoreDay, TableError> {
        let mut tallies = BTreeMap::from_iter(store.tallies(&day)?);
        let closed = store.store_day(&day)?;

        let mut sum = Tally::default();
        let mut lanes = Vec::new();
        for record in store.lanes()? {
            let (report, late) = match (&closed, tallies.remove(&record.lane)) {
                (Some(closed), current) => (
                    closed.totals_of(record.number).cloned(),
                    current.and_then(|current| closed.late_receipts(record.number, &current)),
                ),
                (None, current) => (current, None),
            };
            report.iter().for_each(|report| sum.merge(report));

            lanes.push(LaneDayData {
                state: store.lane_day(record.lane)?,
                status: if record.is_member() {
                    find_status(statuses, record.number)
                } else {
                    None
                },
                report,
                late,
                record,
            });
        }

        Ok(StoreDay {
            day,
            closed,
            lanes,
            sum: Arc::new(sum),
            unreplicated_receipts,
        })
    }

    pub fn title(&self, locale: Locale) -> String {
        let title = match self.closed {
            Some(_) => DocumentTitle::StoreReportZ(&self.day),
            None => DocumentTitle::StoreReportX(&self.day),
        };
        title.localize(locale)
    }

    /// Looks up the names in the report, including that of the manager who closed the day.
    pub fn names(&self, store: &ledger::StoreView<'_>) -> Result<ReportNames, ledger::TableError> {
        let mut names = crate::report_names(&self.sum, store)?;
        let closer = self
            .closed
            .as_ref()
            .and_then(|closed| catalog::Reference::employee(store, &closed.by));
        names
            .cashiers
            .extend(closer.map(|employee| (employee.id.0, employee.name)));
        Ok(names)
    }

    /// Lays out the report for printing. It is marked as a reprint if it was printed before.
    pub fn lay_out(
        &self,
        settings: &Settings,
        names: &ReportNames,
        at: LocalTime,
        reprint_log: &ReprintLog,
    ) -> Document {
        let lanes = self.lanes.iter().filter(|lane| {
            lane.report.is_some()
                || lane.late.is_some()
                || lane.status.is_some_and(|s| s != LaneDayStatus::Closed)
        });
        let lanes = Vec::from_iter(lanes.map(|lane| StoreReportLane {
            name: &lane.record.name,
            status: self.status_at_close(lane),
            receipts: lane.report.as_ref().map_or(Sum::default(), |r| r.receipts),
            late: lane.late.unwrap_or_default(),
        }));

        let closed = self.closed.as_ref();
        let head = StoreReportHeader {
            store_name: &settings.store_name,
            day: &self.day,
            closed: closed.map(|closed| (&closed.by, closed.at)),
            at,
            locale: settings.locale(),
            reprint: reprint_log.record_day(&self.day, closed.is_some(), &self.sum),
            unreplicated_receipts: self.unreplicated_receipts,
            names,
        };
        devices::store_report_document(&head, &lanes, &self.sum, settings.currency)
    }

    /// Returns a lane's status when the day was closed, or its current status if the day is still open.
    fn status_at_close(&self, lane: &LaneDayData) -> LaneDayStatus {
        let status = match &self.closed {
            Some(closed) => find_status(&closed.lanes, lane.record.number),
            None => lane.status,
        };
        status.unwrap_or(LaneDayStatus::Closed)
    }
}
