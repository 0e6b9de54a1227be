//! The local API's backups.

use api::{BackupReply, BackupRequest, BackupStatus, request};

use super::access::Author;
use super::{Json, JsonResult, Route, Sender};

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

async fn status(lane: Sender) -> JsonResult<BackupStatus> {
    Ok(Json(lane.ask(request::BackupStatus {}).await?))
}

async fn start(lane: Sender) -> JsonResult<BackupStatus> {
    Ok(Json(lane.ask(request::StartBackup {}).await?))
}

async fn change(
    lane: Sender,
    Author(author): Author,
    Json(request): Json<BackupRequest>,
) -> JsonResult<BackupReply> {
    Ok(Json(
        lane.ask_as(author, request::Backup { request }).await?,
    ))
}
