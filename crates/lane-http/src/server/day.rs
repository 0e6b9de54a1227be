//! The local API's endpoints for a lane's reports.

use std::sync::Arc;

use api::LaneView;
use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use catalog::{EmployeeId, Permission, Reference, Settings};
use devices::{Document, DocumentTitle, ReportHeader, ReportKind, ReportNames};
use i18n::missing;
use lane::{report_names, z_report_document};
use ledger::StoreView;
use model::{DrawerEvent, Event, LocalTime, Refusal, Register, Sales, Tally};
use schemars::JsonSchema;
use serde::Serialize;

use super::render::{FormatQuery, Rendered, render};
use super::{ApiError, Route, ServerState, Shared, not_found, refused, store_day, unavailable};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get(
            "/v1/reports/x",
            "Returns the totals since this lane's last Z report. Rendering the same totals \
             as a document a second time marks it as a reprint.",
            report_x,
        ),
        Route::get(
            "/v1/reports/z/{number}",
            "Returns one of this lane's Z reports by number, starting at 1. The first \
             rendered document is the original, and later ones are reprints.",
            report_z,
        ),
        Route::get(
            "/v1/reports/day",
            "Returns the whole store's report for a business day, as far as this lane \
             knows: an X report while the day is open, and a Z report once it is closed.",
            store_day::report_day,
        ),
    ]
}

/// A report's totals and sales figures.
#[derive(Serialize, JsonSchema)]
pub(super) struct Report {
    #[serde(flatten)]
    totals: Arc<Tally>,
    sales: Sales,
}

impl Report {
    pub(super) fn of(totals: impl Into<Arc<Tally>>) -> Report {
        let totals = totals.into();
        Report {
            sales: totals.sales(),
            totals,
        }
    }
}

/// An X report.
#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
enum ReportX {
    /// A report from training mode, whose totals do not count.
    Training {
        training: bool,
        report: Report,
    },
    Totals(Report),
}

/// A Z report.
#[derive(Serialize, JsonSchema)]
struct ReportZ {
    number: u64,
    report: Report,
    by: EmployeeId,
    at: LocalTime,
}

/// Looks up the names used in a report. Falls back to ids if the store's data cannot be read.
pub(super) fn names_of(local: &ServerState, report: &Tally) -> ReportNames {
    let read = local
        .lane
        .read(|tables| report_names(report, &StoreView::new(tables)));
    read.unwrap_or_default()
}

async fn report_x(
    State(local): Shared,
    Query(query): Query<FormatQuery>,
) -> Result<Rendered<ReportX>, ApiError> {
    require_permission(&local, Permission::ReportX)?;
    let view = local.lane.view().borrow().clone();
    let register = local.lane.working_register();
    let report = || Report::of(register.period.clone());
    render(
        &local,
        &query,
        &DocumentTitle::ReportX.localize(view.language),
        || {
            if register.is_training {
                ReportX::Training {
                    training: true,
                    report: report(),
                }
            } else {
                ReportX::Totals(report())
            }
        },
        || render_x(&local, &view, &register),
    )
}

/// Returns the X report as a document, with its title.
pub(super) fn report_x_document(local: &ServerState) -> Result<(String, Document), ApiError> {
    require_permission(local, Permission::ReportX)?;
    let view = local.lane.view().borrow().clone();
    let document = render_x(local, &view, &local.lane.working_register());
    Ok((DocumentTitle::ReportX.localize(view.language), document))
}

fn render_x(local: &ServerState, view: &LaneView, register: &Register) -> Document {
    let tally = &register.period;
    let head = ReportHeader {
        store_name: view.store_name.clone(),
        kind: if register.is_training {
            ReportKind::TrainingX
        } else {
            ReportKind::X
        },
        lane_name: view.lane_name.clone(),
        at: view.now,
        language: view.language,
        reprint: !register.is_training && local.lane.record_x_print(register.reports_z, tally),
        names: names_of(local, tally),
    };
    devices::report(&head, tally, view.currency)
}

async fn report_z(
    State(local): Shared,
    Path(number): Path<u64>,
    Query(query): Query<FormatQuery>,
) -> Result<Rendered<ReportZ>, ApiError> {
    let stored = load_z_report(&local, number)?;
    render(
        &local,
        &query,
        &z_title(&stored, number),
        || ReportZ {
            number,
            report: Report::of(stored.report.clone()),
            by: stored.by.clone(),
            at: stored.at,
        },
        || stored.document(&local, number),
    )
}

/// Returns a Z report as a document, with its title.
pub(super) fn report_z_document(
    local: &ServerState,
    number: u64,
) -> Result<(String, Document), ApiError> {
    let stored = load_z_report(local, number)?;
    Ok((z_title(&stored, number), stored.document(local, number)))
}

fn z_title(stored: &StoredZReport, number: u64) -> String {
    DocumentTitle::ReportZ(number).localize(stored.settings.language)
}

/// A Z report loaded from the journal.
struct StoredZReport {
    report: Box<Tally>,
    by: EmployeeId,
    at: LocalTime,
    settings: Settings,
}

impl StoredZReport {
    fn document(&self, local: &ServerState, number: u64) -> Document {
        let lane_name = &local.lane.identity().lane_name;
        let reprint = local.lane.record_z_print(number);
        let names = names_of(local, &self.report);
        let (report, settings) = (&self.report, &self.settings);
        z_report_document(number, report, self.at, lane_name, settings, reprint, names)
    }
}

fn load_z_report(local: &ServerState, number: u64) -> Result<StoredZReport, ApiError> {
    let settings = require_permission(local, Permission::ReportZ)?;
    let found = local.lane.report_z(number);
    match found.map_err(unavailable)? {
        Some(Event::Drawer(DrawerEvent::ReportedZ { report, by, at, .. })) => Ok(StoredZReport {
            report,
            by,
            at,
            settings,
        }),
        _ => Err(not_found(local, missing::REPORT_Z)),
    }
}

/// Checks that the signed-in employee has the permission, and returns the store's settings. Reports are
/// restricted because they reveal how much should be in the drawer.
pub(super) fn require_permission(
    local: &ServerState,
    action: Permission,
) -> Result<Settings, ApiError> {
    let settings = local
        .lane
        .read(|tables| Ok(StoreView::new(tables).settings()))
        .map_err(unavailable)?;
    let needs = settings.role_for(action);
    let refusal = match &local.lane.working_register().cashier {
        None => Refusal::NotSignedIn,
        Some(cashier) if cashier.role < needs => Refusal::NotAllowed { needs },
        Some(_) => return Ok(Arc::unwrap_or_clone(settings)),
    };
    Err(refused(local, StatusCode::CONFLICT, refusal))
}
