//! The local API's outage history and flight recordings.

use admin::Permit;
use api::{LaneProblem, OutageHistory};
use axum::extract::Query;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{Json, JsonResult, Route, Shared};

const DEFAULT_DAYS: u32 = 7;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get_direct(
            "/v1/outages",
            Permit::Public,
            "Returns the recent changes to this lane's mode, leader, voters and links, oldest \
         first, with the duration of each outage.",
            outages,
        ),
        Route::get_direct(
            "/v1/recordings",
            Permit::Public,
            "Returns the flight recordings of this lane and of the peers that it reaches.",
            recordings,
        ),
    ]
}

#[derive(Deserialize, JsonSchema)]
struct OutageQuery {
    /// The number of days to look back. The default is 7.
    days: Option<u32>,
}

async fn outages(lane: Shared, Query(query): Query<OutageQuery>) -> JsonResult<OutageHistory> {
    let days = query.days.unwrap_or(DEFAULT_DAYS);
    let runtime = tokio::runtime::Handle::current();
    let read =
        tokio::task::spawn_blocking(move || runtime.block_on(lane.monitoring.outage_history(days)));

    let history = read.await.map_err(LaneProblem::internal)?;
    history
        .map(Json)
        .ok_or_else(|| LaneProblem::unavailable("the flight recorder does not respond").into())
}

async fn recordings(
    lane: Shared,
    Query(query): Query<OutageQuery>,
) -> JsonResult<recording::FlightBundle> {
    let period_ms = u64::from(query.days.unwrap_or(DEFAULT_DAYS)) * recording::DAY_MS;
    let runtime = tokio::runtime::Handle::current();
    let read = tokio::task::spawn_blocking(move || {
        runtime.block_on(lane.monitoring.flight_bundle(period_ms))
    });
    Ok(Json(read.await.map_err(LaneProblem::internal)?))
}
