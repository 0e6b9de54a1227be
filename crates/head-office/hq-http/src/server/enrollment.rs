//! Routes for enrolling stores, and for listing and revoking their keys.

use admin::{Access, Permit};
use axum::Json;
use axum::extract::{DefaultBodyLimit, Path, Query, Request, State};

use axum::response::NoContent;
use axum::routing::post;
use hq::{EnrollmentOffer, LaneKeySummary, Paged};
use ledger::{Certificate, LaneId, Revocation, StoreId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use wire::{HqEnrollRequest, HqEnrolled, HqLaneKey};

use super::limits::{Admission, SMALL_BODY_BYTES};
use super::signed::{read_body, verify_headers};
use super::{
    AppState, Caller, Cbor, CborResult, JsonResult, Problem, Routes, SignedRequest, decode_cbor,
    now_ms, random_bytes,
};
use crate::{EnrollmentCode, HqAddress};

/// The maximum size of a list of a store's active lanes. It has room for several hundred.
const ACTIVE_LANES_BYTES_MAX: usize = 64 * 1024;

/// A request for an enrollment code.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EnrollmentCodeRequest {
    /// The store's name. It is required for a new store.
    pub name: Option<String>,
    /// The region of a new store. It defaults to the caller's region.
    pub region: Option<String>,
    /// An enrolled store that needs to enroll again.
    pub store: Option<StoreId>,
    /// The address at which the store reaches head office. It defaults to head office's own.
    pub url: Option<String>,
    /// Makes the store verify the certificate against its certificate authorities, as a TLS proxy requires.
    #[serde(default)]
    pub no_pin: bool,
}

/// A new enrollment code. Head office cannot show it again.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct IssuedEnrollmentCode {
    pub code: String,
    pub expires_ms: u64,
    /// The terms of sale that only the older stores have, and that a new store would lack.
    pub warnings: Vec<String>,
}

/// A request to revoke keys permanently. It must have either `lane` or `all_lanes`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RevocationRequest {
    pub store: StoreId,
    pub lane: Option<LaneId>,
    /// Revokes the store and all of its keys.
    #[serde(default)]
    pub all_lanes: bool,
}

pub(crate) fn routes(routes: &mut Routes) {
    routes.lane("/v1/stores/{store}/enrollment", post(enroll));
    routes.lane("/v1/stores/{store}/keys", post(report_lanes));
    routes.lane(
        "/v1/stores/{store}/lanes-to-retire",
        post(lanes_to_retire).layer(DefaultBodyLimit::max(ACTIVE_LANES_BYTES_MAX)),
    );
    routes.lane("/v1/stores/{store}/cancellation", post(cancel));
    let small = DefaultBodyLimit::max(SMALL_BODY_BYTES);
    routes.lane(
        "/v1/stores/{store}/certificates",
        post(accept_certificate).layer(small),
    );
    routes.post(
        "/v1/enrollment-codes",
        Permit::Manage,
        "Issues a one-time code with which a store enrolls.",
        issue,
    );
    routes.post(
        "/v1/revocations",
        Permit::Manage,
        "Permanently revokes a lane's key, or a store and all of its keys.",
        revoke,
    );
    routes.get(
        "/v1/keys",
        Access::STORES,
        "Lists the keys of a store's lanes.",
        keys,
    );
}

#[derive(Deserialize)]
struct CodeQuery {
    /// The hash of the code's secret. It lets head office refuse a stranger before reading the body.
    code: String,
}

/// Redeems a code. Repeating the request changes nothing, so it needs no protection against replay.
async fn enroll(
    State(state): State<AppState>,
    Path(store): Path<StoreId>,
    Query(query): Query<CodeQuery>,
    admission: Admission,
    request: Request,
) -> CborResult<HqEnrolled> {
    let signature = verify_headers(&request)?;
    let hash = hex::FromHex::from_hex(query.code)
        .map_err(|_| Problem::bad_request("The code's hash must have 64 hexadecimal digits."))?;
    state.hq.check_enrollment_code(hash).await?;

    let request: HqEnrollRequest = decode_cbor(&read_body(request, &signature).await?)?;
    if request.profile.store != store {
        return Err(Problem::bad_request("The path names another store."));
    }

    let _turn = admission.turn().await;
    let enrolled = state.hq.enroll(&signature.peer, request, now_ms()).await?;
    Ok(Cbor(enrolled))
}

/// Repeating this request changes nothing either.
async fn accept_certificate(
    State(state): State<AppState>,
    Path(store): Path<StoreId>,
    admission: Admission,
    request: Request,
) -> CborResult<()> {
    let signature = verify_headers(&request)?;
    let certificate: Certificate = decode_cbor(&read_body(request, &signature).await?)?;

    let _turn = admission.turn().await;
    let accepted = state
        .hq
        .accept_certificate(store, &signature.peer, certificate, now_ms());
    Ok(Cbor(accepted.await?))
}

/// A key that is no longer trusted may ask, so the request has the strangers' budget. Trusted lanes get the same answer
/// to their reports instead, where a flood of strangers cannot delay it.
async fn lanes_to_retire(
    State(state): State<AppState>,
    Path(store): Path<StoreId>,
    admission: Admission,
    request: Request,
) -> CborResult<Vec<Revocation>> {
    let signature = verify_headers(&request)?;
    let active: Vec<HqLaneKey> = decode_cbor(&read_body(request, &signature).await?)?;

    let _turn = admission.turn().await;
    let lanes = state.hq.lanes_to_retire(store, &signature.peer, &active);
    Ok(Cbor(lanes.await?))
}

async fn cancel(request: SignedRequest) -> CborResult<()> {
    Ok(Cbor(
        request
            .hq
            .cancel_enrollment(request.store, now_ms())
            .await?,
    ))
}

async fn report_lanes(request: SignedRequest) -> CborResult<Vec<Revocation>> {
    let lanes = decode_cbor(&request.body)?;
    let report = request
        .hq
        .report_lanes(request.store, &request.peer, lanes, now_ms());
    Ok(Cbor(report.await?))
}

async fn issue(
    State(state): State<AppState>,
    caller: Caller,
    Json(request): Json<EnrollmentCodeRequest>,
) -> JsonResult<IssuedEnrollmentCode> {
    let defaults = match request.store {
        Some(_) if request.region.is_some() => {
            let text = "An enrolled store keeps its region: move it with `lanemesh hq region`.";
            return Err(Problem::bad_request(text));
        }
        Some(store) => {
            caller.require_store(store).await?;
            state.hq.enrollment(store).await?
        }
        None => HqEnrolled {
            name: String::new(),
            region: caller.region().unwrap_or_default(),
        },
    };
    let offer = EnrollmentOffer {
        name: request.name.unwrap_or(defaults.name),
        region: request.region.unwrap_or(defaults.region),
        store: request.store,
    };
    let url = request.url.as_deref().unwrap_or(state.address.url());
    let fingerprint = if request.no_pin {
        None
    } else {
        state.address.fingerprint()
    };
    let address = HqAddress::new(url, fingerprint).map_err(Problem::bad_request)?;

    let warnings = match offer.store {
        Some(_) => Vec::new(),
        None => state.hq.review_new_store(&offer.region, now_ms()).await?,
    };

    let secret = random_bytes()?;
    let issued = state
        .hq
        .issue_enrollment_code(&caller.actor, offer, &secret, now_ms());
    Ok(Json(IssuedEnrollmentCode {
        expires_ms: issued.await?,
        code: EnrollmentCode::new(address, secret).to_string(),
        warnings: warnings.iter().map(|it| it.0.to_string()).collect(),
    }))
}

async fn revoke(
    caller: Caller,
    Json(request): Json<RevocationRequest>,
) -> Result<NoContent, Problem> {
    if request.lane.is_some() == request.all_lanes {
        let text = "Nothing was revoked: send either 'lane' or 'all_lanes'.";
        return Err(Problem::bad_request(text));
    }
    caller
        .hq
        .revoke(&caller.actor, request.store, request.lane, now_ms())
        .await?;
    Ok(NoContent)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct KeysQuery {
    store: StoreId,
    /// The `next` value of the previous page.
    after: Option<u64>,
    limit: Option<usize>,
}

async fn keys(caller: Caller, Query(query): Query<KeysQuery>) -> JsonResult<Paged<LaneKeySummary>> {
    caller.require_store(query.store).await?;
    caller.hq.enrollment(query.store).await?;
    let mut keys = caller.hq.lane_keys(query.store).await?;
    keys.retain(|key| Some(key.number) > query.after);
    let limit = hq::page_limit(query.limit);
    keys.truncate(limit + 1);
    let page = Paged::from_rows(keys, limit, |last| last.number.to_string());
    Ok(Json(page))
}
