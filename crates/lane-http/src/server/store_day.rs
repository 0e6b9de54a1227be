//! The report of a business day of the whole store: an X report while it is open, a Z report once it was
//! closed. It has what this lane knows, also where the store has not agreed on it yet.

use std::sync::Arc;

use axum::extract::{Query, State};
use catalog::{EmployeeId, Permission, Settings};
use devices::{Document, StoreLane, StoreReportHead, Title};
use i18n::missing;
use ledger::{LaneId, LaneRecord, StoreDayRecord};
use sale::{BusinessDay, LaneAtClose, LaneStands, LocalTime, StoreQueries as _, Sum, Tally};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::day::{Report, allowed, names_of};
use super::paper::{FormatQuery, Rendered, render};
use super::{Failure, Local, Shared, not_found, unavailable};

#[derive(Deserialize, JsonSchema)]
pub(super) struct DayQuery {
    /// If it is left out, the day on which this lane sells.
    day: Option<BusinessDay>,
}

/// The report of a business day of the store.
#[derive(Serialize, JsonSchema)]
pub(super) struct DayReport {
    day: BusinessDay,
    /// Left empty while the day is open.
    closed: Option<ClosedDay>,
    lanes: Vec<LaneReport>,
    /// Receipts of the day that the store has not applied yet.
    unshared_receipts: u64,
    sum: Report,
}

/// Who closed a business day of the store.
#[derive(Serialize, JsonSchema)]
struct ClosedDay {
    /// On which lane.
    on: LaneId,
    by: EmployeeId,
    at: LocalTime,
    lanes: Vec<LaneAtClose>,
}

/// What one lane did on a business day.
#[derive(Serialize, JsonSchema)]
struct LaneReport {
    lane: LaneId,
    lane_number: u32,
    lane_name: String,
    /// Whether the lane has closed the day.
    closed: bool,
    stands: Option<LaneStands>,
    report: Option<Report>,
    /// Receipts that came after the day was closed.
    late: Option<Sum>,
}

/// A business day of the store, as far as this lane knows.
#[derive(Default)]
struct StoreDay {
    closed: Option<StoreDayRecord>,
    lanes: Vec<LaneOfDay>,
    /// Receipts of the day that the store has not agreed on yet.
    unshared_receipts: u64,
}

struct LaneOfDay {
    record: LaneRecord,
    has_closed: bool,
    stands: Option<LaneStands>,
    report: Option<Tally>,
}

impl StoreDay {
    fn read(local: &Local, day: &BusinessDay) -> Result<StoreDay, Failure> {
        let found = local.lane.query(|queries| {
            let standing = queries.lanes(day);
            let unshared_receipts = queries.unshared_on(day)?;
            let store = &queries.store;
            let tallies = store.tallies(day)?;
            let mut lanes = Vec::new();
            for record in store.lanes()? {
                let has_closed = store.lane_day(record.lane)?.closed;
                let report = tallies.iter().find(|(of, _)| *of == record.lane);
                lanes.push(LaneOfDay {
                    has_closed: has_closed.is_some_and(|closed| closed >= *day),
                    stands: stands(&standing, record.number),
                    report: report.map(|(_, tally)| tally.clone()),
                    record,
                });
            }
            Ok(StoreDay {
                closed: store.store_day(day)?,
                lanes,
                unshared_receipts,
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

    fn late(&self, lane: &LaneOfDay) -> Option<Sum> {
        self.closed.as_ref()?.late.get(&lane.record.lane).copied()
    }

    fn report(&self, day: &BusinessDay) -> DayReport {
        let lanes = self.lanes.iter().map(|lane| LaneReport {
            lane: lane.record.lane,
            lane_number: lane.record.number,
            lane_name: lane.record.name.clone(),
            closed: lane.has_closed,
            stands: lane.stands,
            report: lane.report.clone().map(Report::of),
            late: self.late(lane),
        });
        let closed = self.closed.as_ref().map(|closed| ClosedDay {
            on: closed.on,
            by: closed.by.clone(),
            at: closed.at,
            lanes: closed.lanes.clone(),
        });
        DayReport {
            day: day.clone(),
            closed,
            lanes: lanes.collect(),
            unshared_receipts: self.unshared_receipts,
            sum: Report::of(self.sum()),
        }
    }

    fn on_paper(&self, local: &Local, day: &BusinessDay, settings: Settings) -> Document {
        let sum = Arc::new(self.sum());
        let lanes = self.lanes.iter().filter(|lane| {
            lane.report.is_some() || lane.stands.is_some_and(|s| s != LaneStands::Closed)
        });
        let lanes = lanes.map(|lane| StoreLane {
            name: &lane.record.name,
            stands: self.stood(lane),
            receipts: lane.report.as_ref().map_or(Sum::default(), |r| r.receipts),
            late: self.late(lane).unwrap_or_default(),
        });
        let closed = self.closed.as_ref();
        let head = StoreReportHead {
            store_name: &settings.store_name,
            day,
            closed: closed.map(|closed| (&closed.by, closed.at)),
            at: local.lane.view().borrow().now,
            language: settings.language,
            reprint: local.lane.reprints_day(day, closed.is_some(), &sum),
            unshared_receipts: self.unshared_receipts,
            names: &names_of(local, &sum),
        };
        devices::store_report(&head, &lanes.collect::<Vec<_>>(), &sum, settings.currency)
    }

    /// How a lane stood as the day was closed, or stands now.
    fn stood(&self, lane: &LaneOfDay) -> LaneStands {
        let stood = match &self.closed {
            Some(closed) => stands(&closed.lanes, lane.record.number),
            None => lane.stands,
        };
        stood.unwrap_or(LaneStands::Closed)
    }
}

fn stands(lanes: &[LaneAtClose], number: u32) -> Option<LaneStands> {
    let lane = lanes.iter().find(|lane| lane.number == number);
    lane.map(|lane| lane.stands)
}

pub(super) async fn report_day(
    State(local): Shared,
    Query(query): Query<DayQuery>,
    Query(format): Query<FormatQuery>,
) -> Result<Rendered<DayReport>, Failure> {
    let settings = allowed(&local, Permission::ReportX)?;
    let day = match query.day {
        Some(day) if day.is_date() => day,
        Some(_) => return Err(not_found(&local, missing::DAY)),
        None => today(&local, &settings),
    };
    let found = StoreDay::read(&local, &day)?;
    let title = match found.closed {
        Some(_) => {
            allowed(&local, Permission::ReportZ)?;
            Title::StoreReportZ(&day)
        }
        None => Title::StoreReportX(&day),
    };
    render(
        &local,
        &format,
        &title.said(settings.language),
        || found.report(&day),
        || found.on_paper(&local, &day, settings.clone()),
    )
}

/// The business day on which this lane sells.
fn today(local: &Local, settings: &Settings) -> BusinessDay {
    let now = local.lane.view().borrow().now;
    let open = local.lane.working().day;
    open.unwrap_or_else(|| now.business_day_from(settings.day_starts_at_hour))
}
