//! The local API's endpoint for the whole store's report for a business day.

use std::sync::Arc;

use admin::Permit;
use axum::extract::Query;
use catalog::EmployeeId;
use i18n::missing;
use lane::StoreDay;
use ledger::LaneId;
use model::{BusinessDay, LaneAtClose, LaneDayStatus, LocalTime, Sum, Tally};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::render::{FormatQuery, Rendered, render};
use super::{ApiError, Shared, not_found};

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
    sum: Arc<Tally>,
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
    report: Option<Tally>,
    /// Receipts that arrived after the day was closed.
    late: Option<Sum>,
}

impl DayReport {
    fn new(found: &StoreDay) -> DayReport {
        let lanes = found.lanes.iter().map(|lane| LaneReport {
            lane: lane.record.lane,
            lane_number: lane.record.number,
            lane_name: lane.record.name.clone(),
            closed: lane.state.closed.is_some_and(|closed| closed >= found.day),
            status: lane.status,
            report: lane.report.clone(),
            late: lane.late,
        });
        let closed = found.closed.as_ref().map(|closed| ClosedDay {
            on: closed.closed_on,
            by: closed.by.clone(),
            at: closed.at,
            lanes: closed.lanes.clone(),
        });
        DayReport {
            day: found.day,
            closed,
            lanes: lanes.collect(),
            unreplicated_receipts: found.unreplicated_receipts,
            sum: found.sum.clone(),
        }
    }
}

pub(super) async fn report_day(
    lane: Shared,
    Query(query): Query<DayQuery>,
    Query(format): Query<FormatQuery>,
) -> Result<Rendered<DayReport>, ApiError> {
    let day = query.day.map(|day| day.parse()).transpose();
    let day = day.map_err(|_| not_found(&lane, missing::DAY))?;
    let reader = lane.access.require_permit(Permit::Public)?;
    let found = lane.reports.store_day(&reader, day)?;
    let locale = lane.store.locale();
    render(
        &lane,
        &format,
        &found.title(locale),
        || DayReport::new(&found),
        || lane.reports.store_day_document(&found),
    )
}
