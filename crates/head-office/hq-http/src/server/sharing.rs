//! Routes for the receipts, balances and coupons that stores share, for the witness, and for the long poll.

use admin::Permit;
use axum::Json;
use axum::extract::{Path, State};
use axum::response::NoContent;
use axum::routing::{get, post};
use ledger::WitnessRecord;
use schemars::JsonSchema;
use serde::Deserialize;
use wire::{HqPollResponse, HqReceiptResponse, HqReservationResponse};

use super::{
    AppState, Caller, Cbor, CborResult, Problem, Routes, SignedRequest, decode_cbor, now_ms,
    parse_id,
};

pub(crate) fn routes(routes: &mut Routes) {
    routes.lane("/v1/stores/{store}/poll", post(poll));
    routes.lane("/v1/stores/{store}/receipts/{code}", get(receipt));
    routes.lane("/v1/stores/{store}/reservations", post(reservations));
    routes.lane("/v1/stores/{store}/witness", post(witness));
    routes.post(
        "/v1/repudiations",
        Permit::Manage,
        "Undo a stolen lane's effect on other stores' receipts, coupons, balances and customers.",
        repudiate,
    );
}

async fn receipt(
    Path((_, code)): Path<(String, String)>,
    signed: SignedRequest,
) -> CborResult<HqReceiptResponse> {
    let receipt = signed
        .hq
        .find_receipt(signed.store, &code, now_ms())
        .await?;
    Ok(Cbor(HqReceiptResponse {
        receipt: receipt.map(Box::new),
    }))
}

/// Handles a request about the vote of the store's last lane.
async fn witness(signed: SignedRequest) -> CborResult<WitnessRecord> {
    let request = decode_cbor(&signed.body)?;
    Ok(Cbor(
        signed.hq.witness(signed.store, request, now_ms()).await?,
    ))
}

async fn reservations(signed: SignedRequest) -> CborResult<HqReservationResponse> {
    let request = decode_cbor(&signed.body)?;
    let response = signed
        .hq
        .handle_reservations(signed.store, request, now_ms());
    Ok(Cbor(response.await?))
}

async fn poll(State(state): State<AppState>, signed: SignedRequest) -> CborResult<HqPollResponse> {
    let store = signed.store;
    let mut poll: wire::HqPoll = decode_cbor(&signed.body)?;
    let has_other_journals = state.hq.record_poll(store, &poll, now_ms()).await?;

    // A waiting request must not occupy memory.
    drop((signed, poll.heartbeat.take()));
    let signal = state.signals.subscribe(store);
    let read = || state.hq.versions(store);
    let mut response = hq::hold_poll(&poll, has_other_journals, signal, read).await?;

    response.unix_ms = Some(now_ms());
    Ok(Cbor(response))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Repudiation {
    store: String,
    lane: String,
    /// The sequence number of the first entry that the thief may have written.
    from: u64,
}

async fn repudiate(caller: Caller, Json(request): Json<Repudiation>) -> Result<NoContent, Problem> {
    let store = parse_id(&request.store)?;
    let lane = parse_id(&request.lane)?;
    (caller.hq)
        .repudiate(store, lane, request.from, &caller.actor, now_ms())
        .await?;
    Ok(NoContent)
}
