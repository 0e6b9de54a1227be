//! The whole store's report for a business day: an X report while the day is open, and a Z report once it is
//! closed. It is built from the tentative state, so it includes entries that are not committed yet.

use std::sync::Arc;

use axum::extract::{Query, State};
use catalog::{EmployeeId, Permission, Settings};
use devices::{Document, DocumentTitle, StoreReportHeader, StoreReportLane};
use i18n::missing;
use ledger::{LaneId, LaneRecord, StoreDayRecord};
use model::{BusinessDay, LaneAtClose, LaneDayStatus, LocalTime, Sum, Tally};
use sale::StoreQueries as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::day::Report;
use super::render::{FormatQuery, Rendered, render};
use super::{ApiError, ServerState, Shared, not_found, to_api_error, unavailable};

#[derive(Deserialize, JsonSchema)]
pub(super) struct DayQuery {
    /// The business day. Defaults to this lane's current business day.
    day: Option<String>,
}

/// The store's report for a business day.
#[derive(Serialize, JsonSchema)]
pub(super) struct DayReport {
    day: BusinessDay,
    /// Null while the day is open.
    closed: Option<ClosedDay>,
    lanes: Vec<LaneReport>,
    /// The number of receipts from this day that the store has not applied yet.
    unreplicated_receipts: u64,
    sum: Report,
}

/// Details of how the store's business day was closed.
#[derive(Serialize, JsonSchema)]
struct ClosedDay {
    /// The lane on which the day was closed.
    on: LaneId,
    by: EmployeeId,
    at: LocalTime,
    lanes: Vec<LaneAtClose>,
}

/// One lane's activity on a business day.
#[derive(Serialize, JsonSchema)]
struct LaneReport {
    lane: LaneId,
    lane_number: u32,
    lane_name: String,
    /// Whether the lane has closed the day.
    closed: bool,
    status: Option<LaneDayStatus>,
    report: Option<Report>,
    /// Receipts that arrived after the day was closed.
    late: Option<Sum>,
}

/// The store's data for one business day, as far as this lane knows.
#[derive(Default)]
struct StoreDay {
    closed: Option<StoreDayRecord>,
    lanes: Vec<LaneDayData>,
    /// The number of receipts from this day that the store has not committed yet.
    unreplicated_receipts: u64,
}

struct LaneDayData {
    record: LaneRecord,
    has_closed: bool,
    status: Option<LaneDayStatus>,
    report: Option<Tally>,
}

impl StoreDay {
    fn read(local: &ServerState, day: &BusinessDay) -> Result<StoreDay, ApiError> {
        let found = local.lane.query(|queries| {
            let statuses = queries.lane_day_statuses(day);
            let unreplicated_receipts = queries.count_unreplicated(day)?;
            let store = &queries.store;
            let tallies = store.tallies(day)?;
            let mut lanes = Vec::new();
            for record in store.lanes()? {
                let has_closed = store.lane_day(record.lane)?.closed;
                let report = tallies.iter().find(|(of, _)| *of == record.lane);
                lanes.push(LaneDayData {
                    has_closed: has_closed.is_some_and(|closed| closed >= *day),
                    status: find_status(&statuses, record.number),
                    report: report.map(|(_, tally)| tally.clone()),
                    record,
                });
            }
            Ok(StoreDay {
                closed: store.store_day(day)?,
                lanes,
                unreplicated_receipts,
            })
        });
        found.map_err(unavailable)
    }

    fn sum(&self) -> Tally {
        let mut sum = Tally::default();
        let reports = self.lanes.iter().filter_map(|lane| lane.report.as_ref());
        reports.for_each(|report| sum.merge(report));
        sum
    }

    fn late(&self, lane: &LaneDayData) -> Option<Sum> {
        self.closed.as_ref()?.late.get(&lane.record.lane).copied()
    }

    fn report(&self, day: &BusinessDay) -> DayReport {
        let lanes = self.lanes.iter().map(|lane| LaneReport {
            lane: lane.record.lane,
            lane_number: lane.record.number,
            lane_name: lane.record.name.clone(),
            closed: lane.has_closed,
            status: lane.status,
            report: lane.report.clone().map(Report::from_totals),
            late: self.late(lane),
        });
        let closed = self.closed.as_ref().map(|closed| ClosedDay {
            on: closed.closed_on,
            by: closed.by.clone(),
            at: closed.at,
            lanes: closed.lanes.clone(),
        });
        DayReport {
            day: *day,
            closed,
            lanes: lanes.collect(),
            unreplicated_receipts: self.unreplicated_receipts,
            sum: Report::from_totals(self.sum()),
        }
    }

    fn document(&self, local: &ServerState, day: &BusinessDay, settings: &Settings) -> Document {
        let sum = Arc::new(self.sum());
        let lanes = self.lanes.iter().filter(|lane| {
            lane.report.is_some() || lane.status.is_some_and(|s| s != LaneDayStatus::Closed)
        });
        let lanes = lanes.map(|lane| StoreReportLane {
            name: &lane.record.name,
            status: self.status_at_close(lane),
            receipts: lane.report.as_ref().map_or(Sum::default(), |r| r.receipts),
            late: self.late(lane).unwrap_or_default(),
        });
        let closed = self.closed.as_ref();
        let head = StoreReportHeader {
            store_name: &settings.store_name,
            day,
            closed: closed.map(|closed| (&closed.by, closed.at)),
            at: local.lane.view().borrow().now,
            language: settings.language,
            reprint: local.lane.record_day_print(day, closed.is_some(), &sum),
            unreplicated_receipts: self.unreplicated_receipts,
            names: &local.lane.report_names(&sum),
        };
        devices::store_report_document(&head, &lanes.collect::<Vec<_>>(), &sum, settings.currency)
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

fn find_status(lanes: &[LaneAtClose], number: u32) -> Option<LaneDayStatus> {
    let lane = lanes.iter().find(|lane| lane.number == number);
    lane.map(|lane| lane.status)
}

pub(super) async fn report_day(
    State(local): Shared,
    Query(query): Query<DayQuery>,
    Query(format): Query<FormatQuery>,
) -> Result<Rendered<DayReport>, ApiError> {
    let settings = local
        .lane
        .require_permission(Permission::ReportX)
        .map_err(to_api_error)?;
    let day = match query.day {
        Some(day) => day.parse().map_err(|_| not_found(&local, missing::DAY))?,
        None => today(&local, &settings),
    };
    let found = StoreDay::read(&local, &day)?;
    let title = match found.closed {
        Some(_) => {
            local
                .lane
                .require_permission(Permission::ReportZ)
                .map_err(to_api_error)?;
            DocumentTitle::StoreReportZ(&day)
        }
        None => DocumentTitle::StoreReportX(&day),
    };
    render(
        &local,
        &format,
        &title.localize(settings.language),
        || found.report(&day),
        || found.document(&local, &day, &settings),
    )
}

/// Returns this lane's current business day.
fn today(local: &ServerState, settings: &Settings) -> BusinessDay {
    let now = local.lane.view().borrow().now;
    let open = local.lane.working_register().day;
    open.unwrap_or_else(|| now.business_day_starting_at(settings.day_starts_at_hour))
}
