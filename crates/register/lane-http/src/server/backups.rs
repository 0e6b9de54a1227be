//! The local API's backups.

use api::{BackupReply, BackupRequest, BackupStatus};
use axum::extract::State;

use super::access::Author;
use super::{ApiError, Json, Route, Shared, to_api_error};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::get(
            "/v1/backups",
            "Returns the store's backup destinations and their last results.",
            status,
        ),
        Route::post(
            "/v1/backups",
            "Starts a backup to each of this lane's destinations.",
            start,
        ),
        Route::post(
            "/v1/backups/settings",
            "Changes this lane's backup destinations, or shows or replaces the recovery key. This needs a \
             manager: no token is sufficient.",
            change,
        ),
    ]
}

async fn status(State(local): Shared) -> Result<Json<BackupStatus>, ApiError> {
    local.lane.backup_status().map(Json).map_err(to_api_error)
}

async fn start(State(local): Shared) -> Result<Json<BackupStatus>, ApiError> {
    local.lane.start_backup().map(Json).map_err(to_api_error)
}

async fn change(
    State(local): Shared,
    Author(author): Author,
    Json(request): Json<BackupRequest>,
) -> Result<Json<BackupReply>, ApiError> {
    let reply = local.lane.backup_request(&author, request).await;
    reply.map(Json).map_err(to_api_error)
}
