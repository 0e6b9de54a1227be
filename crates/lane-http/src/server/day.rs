//! The part of the local API about a lane's day: its reports.

use std::sync::Arc;

use api::LaneView;
use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use catalog::{EmployeeId, Permission, Reference, Settings};
use devices::{Document, ReportHead, ReportKind, ReportNames, Title};
use i18n::missing;
use lane::{report_names, z_on_paper};
use ledger::StoreView;
use sale::{Event, LocalTime, Refusal, Register, Sales, Tally};
use schemars::JsonSchema;
use serde::Serialize;

use super::paper::{FormatQuery, Rendered, render};
use super::{Failure, Local, Route, Shared, not_found, refused, store_day, unavailable};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get(
            "/v1/reports/x",
            "Answers the sums since this lane's last Z report. On paper, the same sums are a \
             reprint the second time.",
            report_x,
        ),
        Route::get(
            "/v1/reports/z/{number}",
            "Answers a Z report of this lane, by its number from 1. Its first paper is the \
             report, all others are reprints.",
            report_z,
        ),
        Route::get(
            "/v1/reports/day",
            "Answers the report of a business day of the whole store, as far as this lane knows: \
             an X report while the day is open, a Z report once it is closed.",
            store_day::report_day,
        ),
    ]
}

/// The sums of a report, and how much was sold.
#[derive(Serialize, JsonSchema)]
pub(super) struct Report {
    #[serde(flatten)]
    sums: Arc<Tally>,
    sales: Sales,
}

impl Report {
    pub(super) fn of(sums: impl Into<Arc<Tally>>) -> Report {
        let sums = sums.into();
        Report {
            sales: sums.sales(),
            sums,
        }
    }
}

/// An X report.
#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
enum ReportX {
    /// Of a training; nothing of it counts.
    Training {
        training: bool,
        report: Report,
    },
    Sums(Report),
}

/// A Z report.
#[derive(Serialize, JsonSchema)]
struct ReportZ {
    number: u64,
    report: Report,
    by: EmployeeId,
    at: LocalTime,
}

/// How the store calls what a report has sums by; ids alone where its data cannot be read.
pub(super) fn names_of(local: &Local, report: &Tally) -> ReportNames {
    let read = local
        .lane
        .read(|tables| report_names(report, &StoreView::new(tables)));
    read.unwrap_or_default()
}

async fn report_x(
    State(local): Shared,
    Query(query): Query<FormatQuery>,
) -> Result<Rendered<ReportX>, Failure> {
    allowed(&local, Permission::ReportX)?;
    let view = local.lane.view().borrow().clone();
    let register = local.lane.working();
    let report = || Report::of(register.period.clone());
    render(
        &local,
        &query,
        &Title::ReportX.said(view.language),
        || match register.is_training {
            true => ReportX::Training {
                training: true,
                report: report(),
            },
            false => ReportX::Sums(report()),
        },
        || x_on_paper(&local, &view, &register),
    )
}

/// The same on paper, with its title.
pub(super) fn report_x_paper(local: &Local) -> Result<(String, Document), Failure> {
    allowed(local, Permission::ReportX)?;
    let view = local.lane.view().borrow().clone();
    let document = x_on_paper(local, &view, &local.lane.working());
    Ok((Title::ReportX.said(view.language), document))
}

fn x_on_paper(local: &Local, view: &LaneView, register: &Register) -> Document {
    let tally = &register.period;
    let head = ReportHead {
        store_name: view.store_name.clone(),
        kind: match register.is_training {
            true => ReportKind::TrainingX,
            false => ReportKind::X,
        },
        lane_name: view.lane_name.clone(),
        at: view.now,
        language: view.language,
        reprint: !register.is_training && local.lane.reprints_x(register.reports_z, tally),
        names: names_of(local, tally),
    };
    devices::report(&head, tally, view.currency)
}

async fn report_z(
    State(local): Shared,
    Path(number): Path<u64>,
    Query(query): Query<FormatQuery>,
) -> Result<Rendered<ReportZ>, Failure> {
    let made = z_of(&local, number)?;
    render(
        &local,
        &query,
        &title_of_z(&made, number),
        || ReportZ {
            number,
            report: Report::of(made.report.clone()),
            by: made.by.clone(),
            at: made.at,
        },
        || made.on_paper(&local, number),
    )
}

/// The same on paper, with its title.
pub(super) fn report_z_paper(local: &Local, number: u64) -> Result<(String, Document), Failure> {
    let made = z_of(local, number)?;
    Ok((title_of_z(&made, number), made.on_paper(local, number)))
}

fn title_of_z(made: &Made, number: u64) -> String {
    Title::ReportZ(number).said(made.settings.language)
}

/// A Z report that was made.
struct Made {
    report: Box<Tally>,
    by: EmployeeId,
    at: LocalTime,
    settings: Settings,
}

impl Made {
    fn on_paper(&self, local: &Local, number: u64) -> Document {
        let lane_name = &local.lane.identity().lane_name;
        let reprint = local.lane.reprints_z(number);
        let names = names_of(local, &self.report);
        let (report, settings) = (&self.report, &self.settings);
        z_on_paper(number, report, self.at, lane_name, settings, reprint, names)
    }
}

fn z_of(local: &Local, number: u64) -> Result<Made, Failure> {
    let settings = allowed(local, Permission::ReportZ)?;
    let found = local.lane.report_z(number);
    match found.map_err(unavailable)? {
        Some(Event::ReportedZ { report, by, at, .. }) => Ok(Made {
            report,
            by,
            at,
            settings,
        }),
        _ => Err(not_found(local, missing::REPORT_Z)),
    }
}

/// The store's settings, where whoever is signed in may have a report: it says what should be in the
/// drawer.
pub(super) fn allowed(local: &Local, action: Permission) -> Result<Settings, Failure> {
    let settings = local
        .lane
        .read(|tables| Ok(StoreView::new(tables).settings()))
        .map_err(unavailable)?;
    let needs = settings.role_for(action);
    let refusal = match &local.lane.working().cashier {
        None => Refusal::NotSignedIn,
        Some(cashier) if cashier.role < needs => Refusal::NotAllowed { needs },
        Some(_) => return Ok(Arc::unwrap_or_clone(settings)),
    };
    Err(refused(local, StatusCode::CONFLICT, refusal))
}
