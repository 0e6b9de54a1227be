//! The local API's outage history.

use api::OutageHistory;
use axum::Json;
use axum::extract::{Query, State};
use schemars::JsonSchema;
use serde::Deserialize;

use super::{ApiError, Route, Shared, unavailable};

const DEFAULT_DAYS: u32 = 7;

pub(super) fn routes() -> Vec<Route> {
    vec![Route::get(
        "/v1/outages",
        "Returns the recent changes to this lane's mode, leader, voters and links, oldest \
         first, with the duration of each outage.",
        outages,
    )]
}

#[derive(Deserialize, JsonSchema)]
struct OutageQuery {
    /// The number of days to look back. The default is 7.
    days: Option<u32>,
}

async fn outages(
    State(local): Shared,
    Query(query): Query<OutageQuery>,
) -> Result<Json<OutageHistory>, ApiError> {
    let days = query.days.unwrap_or(DEFAULT_DAYS);
    let read = tokio::task::spawn_blocking(move || local.lane.outage_history(days));
    Ok(Json(read.await.map_err(unavailable)?.map_err(unavailable)?))
}
