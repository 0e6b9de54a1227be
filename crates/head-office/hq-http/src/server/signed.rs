//! Authenticates the requests of lanes.
//!
//! The signature and the key are checked before the body is read, so a stranger cannot occupy memory. The key
//! is checked again after anything slow, so neither a trickled body nor a long poll outlasts a revocation.

use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use axum::body::Bytes;
use axum::extract::{FromRequest, Request, State};
use axum::http::StatusCode;
use axum::middleware::Next;
use axum::response::Response;
use hq::HqError;
use ledger::{LaneId, StoreId};

use super::budgets::{Claim, Party, Turn};
use super::limits::Admission;
use super::{AppState, Problem, now_ms, parse_id};
use crate::signature::{RequestLine, SignatureError, VerifiedSignature};

/// How long the result of checking a key may be relied on.
const CHECK_LIFETIME: Duration = Duration::from_millis(250);
/// How long a request runs before head office starts to watch for the revocation of its key.
const WATCH_DELAY: Duration = Duration::from_secs(1);

/// A request to `/v1/stores/{store}/…` from one of that store's active lanes.
pub(crate) struct SignedRequest {
    pub hq: hq::HeadOffice,
    pub store: StoreId,
    pub lane: LaneId,
    /// The lane's key.
    pub peer: String,
    pub body: Bytes,
    /// A handler that waits for something other than its own work must drop this first.
    pub turn: Turn,
}

/// A key that was found to speak for a store.
struct CheckedKey {
    store: StoreId,
    peer: String,
    at: Instant,
    /// Held for a request that may be repeated. Any other is accepted only once.
    _claim: Option<Claim>,
}

impl CheckedKey {
    async fn check_again(&self, state: &AppState) -> Result<(), Problem> {
        if self.at.elapsed() > CHECK_LIFETIME {
            state.hq.authenticate_lane(self.store, &self.peer).await?;
        }
        Ok(())
    }
}

/// The place where the extractor leaves the key for [`withhold_if_revoked`].
#[derive(Clone, Default)]
struct KeySlot(Arc<OnceLock<CheckedKey>>);

impl KeySlot {
    /// Completes when the request's key stops being trusted. Every change to a store's keys raises its signal.
    async fn revoked(&self, state: &AppState) -> Problem {
        // Most requests finish before the first step, and never subscribe.
        let key = loop {
            tokio::time::sleep(WATCH_DELAY).await;
            if let Some(key) = self.0.get() {
                break key;
            }
        };
        let mut signal = state.signals.subscribe(key.store);
        loop {
            let checked = state.hq.authenticate_lane(key.store, &key.peer).await;
            if let Err(error @ HqError::Unauthenticated(_)) = checked {
                return error.into();
            }
            if signal.changed().await.is_err() {
                return std::future::pending().await;
            }
        }
    }
}

impl FromRequest<AppState> for SignedRequest {
    type Rejection = Problem;

    async fn from_request(request: Request, state: &AppState) -> Result<SignedRequest, Problem> {
        let slot = request.extensions().get::<KeySlot>().cloned();
        let slot = slot.ok_or_else(|| Problem::internal("a lane's route lacks its middleware"))?;
        let path = request.uri().path().strip_prefix("/v1/stores/");
        let path = path.and_then(|path| path.split_once('/'));
        let (store, action) = path.ok_or_else(|| Problem::internal("a route has no store"))?;
        // Uploads and polls are most of the traffic, and a repeated one stores nothing, so they skip the extra write.
        let may_repeat = matches!(action, "batches" | "poll");
        let store = parse_id(store)?;
        let signature = verify_headers(&request)?;
        let peer = signature.peer.clone();
        let at = Instant::now();
        let lane = state.hq.authenticate_lane(store, &peer).await?;
        let claim = may_repeat.then(|| state.budgets.claim(signature.request_id));
        let checked = CheckedKey {
            store,
            peer,
            at,
            _claim: claim.transpose()?,
        };
        let key = slot.0.get_or_init(|| checked);

        let admission = Admission::of(request.extensions())?;
        admission.identify(Party::Store(store))?;
        if !may_repeat {
            let _turn = admission.turn().await;
            state
                .hq
                .record_request(store, signature.request_id, signature.expires_ms, now_ms())
                .await?;
        }
        let body = read_body(request, &signature).await?;
        let turn = admission.turn().await;
        key.check_again(state).await?;

        Ok(SignedRequest {
            turn,
            hq: state.hq.clone(),
            store,
            lane,
            peer: signature.peer,
            body,
        })
    }
}

/// Refuses a slow request as soon as its key is no longer trusted, and checks again before it responds.
pub(super) async fn withhold_if_revoked(
    State(state): State<AppState>,
    mut request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let slot = KeySlot::default();
    request.extensions_mut().insert(slot.clone());
    let response = tokio::select! {
        response = next.run(request) => response,
        problem = slot.revoked(&state) => return Err(problem),
    };
    if let Some(key) = slot.0.get() {
        key.check_again(&state).await?;
    }
    Ok(response)
}

pub(super) fn verify_headers(request: &Request) -> Result<VerifiedSignature, SignatureError> {
    let line = RequestLine {
        method: request.method(),
        path: request.uri().path(),
        query: request.uri().query(),
    };
    VerifiedSignature::verify(line, request.headers(), now_ms())
}

pub(super) async fn read_body(
    request: Request,
    signature: &VerifiedSignature,
) -> Result<Bytes, Problem> {
    let body = Bytes::from_request(request, &()).await;
    let body = body.map_err(|rejection| match rejection.status() {
        StatusCode::PAYLOAD_TOO_LARGE => Problem::too_large(),
        status => Problem::new(status, rejection.body_text()),
    })?;
    signature.verify_body(&body)?;
    Ok(body)
}

impl From<SignatureError> for Problem {
    fn from(error: SignatureError) -> Problem {
        Problem::new(StatusCode::UNAUTHORIZED, error)
    }
}
