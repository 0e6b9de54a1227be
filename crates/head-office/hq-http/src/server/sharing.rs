//! Routes for the receipts, balances and coupons that stores share, and for the witness.

use admin::Permit;
use axum::Json;
use axum::extract::{Path, State};
use axum::response::NoContent;
use axum::routing::{get, post};
use ledger::WitnessRecord;
use schemars::JsonSchema;
use serde::Deserialize;
use wire::{HqReceiptResponse, HqReservationRequest, HqReservationResponse};

use super::{
    AppState, Caller, Cbor, Problem, Routes, SignedRequest, decode_cbor, now_ms, parse_id,
};

pub(crate) fn routes(routes: &mut Routes) {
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
    State(state): State<AppState>,
    Path((_, code)): Path<(String, String)>,
    signed: SignedRequest,
) -> Result<Cbor<HqReceiptResponse>, Problem> {
    let receipt = state.hq.find_receipt(signed.store, &code, now_ms()).await?;
    Ok(Cbor(HqReceiptResponse {
        receipt: receipt.map(Box::new),
    }))
}

/// Handles a request about the vote of the store's last lane.
async fn witness(
    State(state): State<AppState>,
    signed: SignedRequest,
) -> Result<Cbor<WitnessRecord>, Problem> {
    let request = decode_cbor(&signed.body)?;
    Ok(Cbor(
        state.hq.witness(signed.store, request, now_ms()).await?,
    ))
}

/// Handles a reservation request. An `Exchange` request is a long poll that responds as soon as the store has
/// a transfer.
async fn reservations(
    State(state): State<AppState>,
    signed: SignedRequest,
) -> Result<Cbor<HqReservationResponse>, Problem> {
    let hq = &state.hq;
    let store = signed.store;
    let request: HqReservationRequest = decode_cbor(&signed.body)?;
    // Free the body, so that a waiting request does not count against the memory for bodies.
    drop(signed);
    if !matches!(request, HqReservationRequest::Exchange { .. }) {
        return Ok(Cbor(
            hq.handle_reservations(store, request, now_ms()).await?,
        ));
    }
    let mut signals = state.signals.subscribe(store);
    let until = tokio::time::Instant::now() + wire::HQ_LONG_POLL_TIMEOUT;
    let mut response = hq.handle_reservations(store, request, now_ms()).await?;
    while !response.has_transfers()
        && let Ok(Ok(())) = tokio::time::timeout_at(until, signals.changed()).await
    {
        let sent = Vec::new();
        let received = Vec::new();
        let again = HqReservationRequest::Exchange { sent, received };
        response = hq.handle_reservations(store, again, now_ms()).await?;
    }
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
        .repudiate(store, lane, request.from, caller.actor(), now_ms())
        .await?;
    Ok(NoContent)
}
