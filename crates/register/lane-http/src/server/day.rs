//! The local API's endpoints for a lane's reports.

use std::sync::Arc;

use axum::extract::{Path, Query, State};
use catalog::{EmployeeId, Permission, Settings};
use devices::{Document, DocumentTitle};
use i18n::missing;
use model::{DrawerEvent, Event, LocalTime, Sales, Tally};
use schemars::JsonSchema;
use serde::Serialize;

use super::render::{FormatQuery, Rendered, render};
use super::{ApiError, Route, ServerState, Shared, not_found, store_day, unavailable};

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
    pub(super) fn from_totals(totals: impl Into<Arc<Tally>>) -> Report {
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
    /// The head of the lane's journal as of this report, for `lanemesh verify --head`.
    journal_head: String,
}

async fn report_x(
    State(local): Shared,
    Query(query): Query<FormatQuery>,
) -> Result<Rendered<ReportX>, ApiError> {
    let x = local.lane.x_report()?;
    let json = || {
        let report = Report::from_totals(x.totals.clone());
        if x.is_training {
            ReportX::Training {
                training: true,
                report,
            }
        } else {
            ReportX::Totals(report)
        }
    };
    render(&local, &query, &x.title(), json, || x.lay_out_for_print())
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
            report: Report::from_totals(stored.report.clone()),
            by: stored.by.clone(),
            at: stored.at,
            journal_head: stored.head.to_string(),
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
    DocumentTitle::ReportZ(number).localize(stored.settings.locale())
}

/// A Z report loaded from the journal.
struct StoredZReport {
    report: Box<Tally>,
    by: EmployeeId,
    at: LocalTime,
    settings: Arc<Settings>,
    head: ledger::JournalMark,
}

impl StoredZReport {
    fn document(&self, local: &ServerState, number: u64) -> Document {
        let reprint = local.lane.record_z_print(number);
        local.lane.z_report_document(
            number,
            &self.report,
            self.at,
            &self.settings,
            reprint,
            self.head,
        )
    }
}

fn load_z_report(local: &ServerState, number: u64) -> Result<StoredZReport, ApiError> {
    let settings = local.lane.require_permission(Permission::ReportZ)?;
    let found = local.lane.find_z_report(number);
    match found.map_err(unavailable)? {
        Some((Event::Drawer(DrawerEvent::ReportedZ { report, by, at, .. }), head)) => {
            Ok(StoredZReport {
                head,
                report,
                by,
                at,
                settings,
            })
        }
        _ => Err(not_found(local, missing::REPORT_Z)),
    }
}
