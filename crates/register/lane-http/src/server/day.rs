//! The local API's endpoints for a lane's reports.

use std::sync::Arc;

use admin::Permit;
use axum::extract::{Path, Query};
use catalog::{EmployeeId, Permission};
use devices::DocumentTitle;
use model::{LocalTime, Tally};
use schemars::JsonSchema;
use serde::Serialize;

use super::render::{FormatQuery, Rendered, render};
use super::{ApiError, Route, Shared, store_day};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get_direct(
            "/v1/reports/x",
            Permit::Selling(Permission::ReportX),
            "Returns the totals since this lane's last Z report. Rendering the same totals \
             as a document a second time marks it as a reprint.",
            report_x,
        ),
        Route::get_direct(
            "/v1/reports/z/{number}",
            Permit::Selling(Permission::ReportZ),
            "Returns one of this lane's Z reports by number, starting at 1. The first \
             rendered document is the original, and later ones are reprints.",
            report_z,
        ),
        Route::get_direct(
            "/v1/reports/day",
            Permit::Selling(Permission::ReportX),
            "Returns the whole store's report for a business day, as far as this lane \
             knows: an X report while the day is open, and a Z report once it is closed.",
            store_day::report_day,
        ),
    ]
}

/// An X report.
#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
enum ReportX {
    /// A report from training mode, whose totals do not count.
    Training {
        training: bool,
        report: Arc<Tally>,
    },
    Totals(Arc<Tally>),
}

/// A Z report.
#[derive(Serialize, JsonSchema)]
struct ReportZ {
    number: u64,
    report: Arc<Tally>,
    by: EmployeeId,
    at: LocalTime,
    /// The head of the lane's journal as of this report, for `lanemesh verify --head`.
    journal_head: String,
}

async fn report_x(
    lane: Shared,
    Query(query): Query<FormatQuery>,
) -> Result<Rendered<ReportX>, ApiError> {
    let x = lane.reports.x_report();
    let json = || {
        let report = x.totals.clone();
        if x.is_training {
            ReportX::Training {
                training: true,
                report,
            }
        } else {
            ReportX::Totals(report)
        }
    };
    let document = || Ok(x.lay_out_for_print());
    render(&lane, &query, &x.title(), json, document)
}

async fn report_z(
    lane: Shared,
    Path(number): Path<u64>,
    Query(query): Query<FormatQuery>,
) -> Result<Rendered<ReportZ>, ApiError> {
    let stored = lane.reports.z_report(number)?;
    render(
        &lane,
        &query,
        &DocumentTitle::ReportZ(number).localize(lane.store.locale()),
        || ReportZ {
            number,
            report: stored.totals.clone().into(),
            by: stored.by.clone(),
            at: stored.at,
            journal_head: stored.head.to_string(),
        },
        || lane.reports.z_report_document(&stored),
    )
}
