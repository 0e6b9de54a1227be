//! Routes for the stores' backups. A lane's key signs writes, and the recovery key signs reads.

use axum::extract::{Path, Request, State};
use axum::http::header::CONNECTION;
use axum::response::IntoResponse;
use axum::routing::{get, post};

use super::limits::Admission;
use super::signed::verify_headers;
use super::{AppState, Cbor, CborResult, Problem, Routes, SignedRequest};

pub(crate) fn routes(routes: &mut Routes) {
    routes.lane("/v1/stores/{store}/backups/{vault}/{name}", post(write));
    routes.lane("/v1/backups", get(list));
    routes.lane("/v1/backups/{name}", get(read));
}

async fn write(
    Path((_, vault, name)): Path<(String, String, String)>,
    signed: SignedRequest,
) -> CborResult<()> {
    let written = signed
        .hq
        .write_backup_blob(signed.store, vault, name, signed.body.into());
    Ok(Cbor(written.await?))
}

async fn list(
    State(state): State<AppState>,
    admission: Admission,
    request: Request,
) -> CborResult<Vec<String>> {
    let vault = verify_headers(&request)?.peer;
    let after = request
        .uri()
        .query()
        .and_then(|query| query.strip_prefix("after="));
    let after = after.unwrap_or_default().to_owned();

    let _turn = admission.turn().await;
    Ok(Cbor(state.hq.backup_blob_names(vault, after).await?))
}

async fn read(
    State(state): State<AppState>,
    Path(name): Path<String>,
    admission: Admission,
    request: Request,
) -> Result<impl IntoResponse, Problem> {
    let vault = verify_headers(&request)?.peer;
    let _turn = admission.turn().await;
    let blob = state.hq.backup_blob(vault, name).await?;

    // This caller has the recovery key, and a restore reads many blobs.
    Ok(([(CONNECTION, "keep-alive")], blob))
}
