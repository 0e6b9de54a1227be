//! The local API's backups.

use api::{BackupReply, BackupRequest, BackupStatus, QueryReply};
use lane::QueryCaller::Verified;

use super::access::Author;
use super::{Json, JsonResult, Route, Shared};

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

async fn status(lane: Shared) -> JsonResult<BackupStatus> {
    Ok(Json(lane.backups.backup_status()?))
}

async fn start(lane: Shared) -> JsonResult<BackupStatus> {
    let request = BackupRequest::Start;
    lane.answer(
        Verified(admin::Actor::default()),
        api::Query::Backup { request },
    )
    .await?;
    status(lane).await
}

async fn change(
    lane: Shared,
    Author(author): Author,
    Json(request): Json<BackupRequest>,
) -> JsonResult<BackupReply> {
    let query = api::Query::Backup { request };
    ask!(lane, Verified(author), query, QueryReply::Backup(reply) => Ok(Json(reply)))
}
