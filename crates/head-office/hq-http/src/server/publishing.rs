//! The routes for publishing reference data, and those from which stores download it.

use std::time::Duration;

use axum::Json;
use axum::body::Bytes;
use axum::extract::{FromRequest, Path, Query, Request};
use axum::routing::get;
use catalog::FilePart;
use hq::{
    HqError, PUBLICATION_RECORDS_MAX, Paged, PreviewFinding, PublicationPreview,
    PublicationProgress, PublicationSummary, PublishRequest, PublishScope, RowResult, StoreEffect,
    SubmittedKind, SubmittedRows, WithdrawalOutcome,
};
use money::Currency;
use openapi::{DescribeRequest, Operation};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use wire::{ChunkHash, HqChunk, HqManifest, WireError};

use super::unpacked_size::UnpackedSize;
use super::{
    AppState, Caller, Cbor, CborResult, JsonResult, PageQuery, Problem, Routes, SignedRequest,
    decode_cbor, now_ms, parse_id,
};

/// The number of records in each chunk of a [`PublicationUpload`].
const UPLOAD_CHUNK_RECORDS: usize = 4096;
const SENT_TAXES_INTERVAL: Duration = Duration::from_secs(15);
/// The memory that the records of one upload may need. This allows for about a million cells.
const UPLOAD_UNPACKED_BYTES_MAX: usize = 192 * 1024 * 1024;
const IDEMPOTENCY_KEY: &str = "Idempotency-Key";

pub(crate) fn routes(routes: &mut Routes) {
    use admin::Access;
    use admin::Permit::{Catalog, Edit, EditCustomers, Promotions};

    routes.every(
        "update sent taxes",
        SENT_TAXES_INTERVAL,
        |state| async move { state.hq.update_sent_taxes(now_ms()).await },
    );

    routes.lane("/v1/stores/{store}/publications", get(next_publication));
    routes.lane("/v1/stores/{store}/chunks/{hash}", get(chunk));
    routes.get(
        "/v1/publications",
        Access::STORES,
        "List publications, oldest first.",
        list,
    );
    routes.get(
        "/v1/publication-progress",
        Access::STORES,
        "List how far each store has applied its publications.",
        progress,
    );
    routes.post(
        "/v1/publications",
        Edit,
        "Publish the records that `lanemesh hq publish` has read.",
        publish,
    );
    routes.post(
        "/v1/publications/{number}/withdrawal",
        Edit,
        "Withdraw a publication, and restore the previous values.",
        withdraw,
    );
    routes.put(
        "/v1/stores/{store}/region",
        Access::REGIONS,
        "Move a store to a region.",
        set_region,
    );
    routes.put("/v1/items", Catalog, "Create or change items.", put);
    routes.put("/v1/prices", Catalog, "Change prices.", put);
    routes.put(
        "/v1/customers",
        EditCustomers,
        "Create or change customers.",
        put,
    );
    routes.put(
        "/v1/promotions",
        Promotions,
        "Replace a scope's promotions with those in a TOML file.",
        put,
    );
    routes.get(
        "/v1/publications/{number}/stores",
        Access::STORES,
        "List whether a publication is in effect at each store.",
        effects,
    );
}

/// The CBOR body of `POST /v1/publications`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PublicationUpload {
    /// Whether to publish even if the review finds likely mistakes.
    pub is_confirmed: bool,
    pub scopes: Vec<PublishScope>,
    pub starts_at: Option<String>,
    pub dry_run: bool,
    /// Lists of [`FilePart`]s, each compressed by itself.
    chunks: Vec<HqChunk>,
}

impl PublicationUpload {
    /// Creates a confirmed request that publishes to the whole chain immediately.
    pub fn new(parts: &[FilePart]) -> Result<PublicationUpload, WireError> {
        let chunks = parts
            .chunks(UPLOAD_CHUNK_RECORDS)
            .map(|parts| wire::encode_compressed(&parts).map(HqChunk));
        Ok(PublicationUpload {
            is_confirmed: true,
            scopes: vec![PublishScope::Chain],
            starts_at: None,
            dry_run: false,
            chunks: chunks.collect::<Result<_, _>>()?,
        })
    }
}

/// The response to a request that publishes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PublishResponse {
    /// The publication's number. It is null for a dry run, or if nothing has changed.
    pub number: Option<u64>,
    /// When a scheduled publication starts in the first of its stores.
    pub starts_ms: Option<u64>,
    /// The stores that keep other values.
    pub differing: PreviewFinding,
    pub preview: PublicationPreview,
    /// The result of each row of a `PUT` request.
    pub rows: Vec<RowResult>,
}

/// The body of `PUT /v1/stores/{store}/region`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RegionRequest {
    /// The region's name, or an empty string for none.
    pub region: String,
}

/// The response to a [`RegionRequest`].
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RegionResponse {
    /// The publication that sends the new region's values to the store, if one is needed.
    pub number: Option<u64>,
}

#[derive(Deserialize)]
struct PositionQuery {
    after: u64,
}

async fn next_publication(
    Query(query): Query<PositionQuery>,
    request: SignedRequest,
) -> CborResult<Option<HqManifest>> {
    let next = request
        .hq
        .next_publication(request.store, query.after, now_ms());
    Ok(Cbor(next.await?))
}

async fn chunk(
    Path((_, hash)): Path<(String, String)>,
    request: SignedRequest,
) -> CborResult<HqChunk> {
    let hash = ChunkHash::parse(&hash)
        .ok_or_else(|| Problem::bad_request("A chunk's hash has 64 hexadecimal digits."))?;
    Ok(Cbor(request.hq.publication_chunk(hash).await?))
}

async fn list(
    caller: Caller,
    Query(query): Query<PageQuery>,
) -> JsonResult<Paged<PublicationSummary>> {
    let after = query.after.as_deref().map_or(Ok(0), str::parse);
    let after =
        after.map_err(|_| Problem::bad_request("`after` must be a publication's number."))?;
    let region = caller.region();
    let limit = hq::page_limit(query.limit);
    Ok(Json(caller.hq.publications(region, after, limit).await?))
}

async fn progress(
    caller: Caller,
    Query(query): Query<PageQuery>,
) -> JsonResult<Paged<PublicationProgress>> {
    let after = query.after.as_deref().map(parse_id).transpose()?;
    let region = caller.region();
    let limit = hq::page_limit(query.limit);
    Ok(Json(
        caller.hq.publication_progress(region, after, limit).await?,
    ))
}

async fn effects(caller: Caller, Path(number): Path<u64>) -> JsonResult<Vec<StoreEffect>> {
    let mut effects = caller.hq.publication_effects(number, now_ms()).await?;
    effects.retain(|it| caller.region().is_none_or(|region| region == it.region));
    Ok(Json(effects))
}

/// Runs work that takes too long for the threads that serve connections.
async fn in_background<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, HqError> + Send + 'static,
) -> Result<T, HqError> {
    let result = tokio::task::spawn_blocking(work).await;
    result.map_err(|_| HqError::Closed)?
}

fn unpack(chunks: &[HqChunk]) -> Result<Vec<FilePart>, HqError> {
    if chunks.len() > PUBLICATION_RECORDS_MAX.div_ceil(UPLOAD_CHUNK_RECORDS) {
        let reason = format!("there are more than {PUBLICATION_RECORDS_MAX} records: split them");
        return Err(HqError::BadPublication(reason));
    }
    let unreadable = |error: WireError| {
        HqError::BadPublication(format!(
            "a record cannot be read ({error}): if it was made by a newer release, upgrade head \
             office"
        ))
    };
    let mut bytes = 0;
    for chunk in chunks {
        let UnpackedSize(more) = wire::decode_compressed(&chunk.0).map_err(unreadable)?;
        bytes += more;
        if bytes > UPLOAD_UNPACKED_BYTES_MAX {
            let reason = "the records are too large once they are unpacked: split them";
            return Err(HqError::BadPublication(reason.to_owned()));
        }
    }
    let mut parts = Vec::new();
    for chunk in chunks {
        parts.extend(wire::decode_compressed::<Vec<FilePart>>(&chunk.0).map_err(unreadable)?);
    }
    Ok(parts)
}

async fn publish(caller: Caller, body: Bytes) -> JsonResult<PublishResponse> {
    let upload: PublicationUpload = decode_cbor(&body)?;
    let records = in_background(move || unpack(&upload.chunks)).await?;
    let mut request = PublishRequest {
        actor: caller.actor,
        scopes: upload.scopes,
        dry_run: upload.dry_run,
        ..PublishRequest::of_files("", records)
    };
    request.change.starts = upload.starts_at;
    request.change.is_confirmed = upload.is_confirmed;

    let outcome = caller.hq.publish(request, now_ms()).await?;
    Ok(Json(PublishResponse {
        number: outcome.number,
        starts_ms: outcome.starts_ms,
        differing: outcome.differing,
        preview: outcome.preview,
        rows: Vec::new(),
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct WithdrawalQuery {
    /// Whether to go ahead even if items go off sale, a minimum age falls, or a store's only manager stays.
    /// Otherwise that causes status 409.
    confirm: Option<bool>,
}

async fn withdraw(
    caller: Caller,
    Path(number): Path<u64>,
    Query(query): Query<WithdrawalQuery>,
) -> JsonResult<WithdrawalOutcome> {
    let is_confirmed = query.confirm == Some(true);
    let outcome = caller
        .hq
        .withdraw(number, &caller.actor, is_confirmed, now_ms());
    Ok(Json(outcome.await?))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct MoveQuery {
    /// Whether to move the store even if that changes its records. Otherwise that causes status 409.
    confirm: Option<bool>,
}

async fn set_region(
    caller: Caller,
    Path(store): Path<String>,
    Query(query): Query<MoveQuery>,
    Json(RegionRequest { region }): Json<RegionRequest>,
) -> JsonResult<RegionResponse> {
    let store = parse_id(&store)?;
    if query.confirm != Some(true) {
        let questions = caller.hq.review_move(store, &region, now_ms()).await?;
        if !questions.is_empty() {
            return Err(hq::HqError::Question(questions).into());
        }
    }

    let moved = caller
        .hq
        .set_region(store, &region, &caller.actor, now_ms());
    let number = moved.await?;
    Ok(Json(RegionResponse { number }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct PutQuery {
    /// `chain` (the default), `region:NAME` or `store:ID`.
    scope: Option<PublishScope>,
    /// When the change starts, such as `2026-11-27T06:00`. Without an offset, this is the stores' local time.
    starts_at: Option<String>,
    /// The currency of amounts. The default is the currency of the stores in the scope.
    currency: Option<Currency>,
    /// Whether to only report what would change.
    dry_run: Option<bool>,
    /// Whether to publish even if the review finds likely mistakes. Otherwise they cause status 409.
    confirm: Option<bool>,
}

/// The body of a `PUT` request, with the headers that describe it.
struct PutBody {
    /// The kind of the rows, or `None` for a promotion file.
    kind: Option<SubmittedKind>,
    is_json: bool,
    idempotency: Option<(String, [u8; 32])>,
    bytes: Bytes,
}

impl FromRequest<AppState> for PutBody {
    type Rejection = Problem;

    async fn from_request(request: Request, state: &AppState) -> Result<PutBody, Problem> {
        let kind = match request.uri().path() {
            "/v1/items" => Some(SubmittedKind::Items),
            "/v1/prices" => Some(SubmittedKind::Prices),
            "/v1/customers" => Some(SubmittedKind::Customers),
            _ => None,
        };

        let headers = request.headers();
        let header =
            |name: &str| Some(String::from_utf8_lossy(headers.get(name)?.as_bytes()).into_owned());
        let key = header(IDEMPOTENCY_KEY);
        let media_type = header("content-type");
        let is_json =
            media_type.is_some_and(|it| it.to_lowercase().starts_with("application/json"));
        let mut digest = blake3::Hasher::new();
        digest.update(format!("{} {is_json}\n", request.uri()).as_bytes());
        let bytes = Bytes::from_request(request, state).await;
        let bytes = bytes.map_err(|refused| Problem::new(refused.status(), refused.body_text()))?;
        Ok(PutBody {
            kind,
            is_json,
            idempotency: key.map(|key| (key, digest.update(&bytes).finalize().into())),
            bytes,
        })
    }
}

impl DescribeRequest for PutBody {
    fn describe(operation: &mut Operation<'_>) {
        let rows = operation.schemas.request::<Vec<Map<String, Value>>>();
        operation.set_request_body(if operation.path.ends_with("promotions") {
            json!({ "application/toml": {} })
        } else {
            json!({ "application/json": { "schema": rows }, "text/csv": {} })
        });
        let key = json!({ "type": "string", "maxLength": 100 });
        operation.add_parameter("header", IDEMPOTENCY_KEY, false, key);
    }
}

/// Publishes the changed rows of a request.
async fn put(
    caller: Caller,
    Query(query): Query<PutQuery>,
    body: PutBody,
) -> JsonResult<PublishResponse> {
    let kind = body.kind;
    let scopes = vec![query.scope.unwrap_or(PublishScope::Chain)];
    let currency = query
        .currency
        .or(caller.hq.currency_of(scopes.clone()).await?);
    // Customers have no amounts.
    let currency = currency.or((kind == Some(SubmittedKind::Customers)).then_some(Currency::USD));
    let currency = currency.ok_or_else(|| {
        let message = "Nothing was published, because the stores' currencies differ or are not \
                       known yet: add the parameter `currency`.";
        Problem::bad_request(message)
    })?;
    let mut rows = in_background(move || match kind {
        None => SubmittedRows::from_promotions(&body.bytes),
        Some(kind) if body.is_json => SubmittedRows::from_json(kind, &body.bytes, currency),
        Some(kind) => SubmittedRows::from_csv(kind, &body.bytes, currency),
    })
    .await?;
    let mut request = PublishRequest {
        actor: caller.actor,
        scopes,
        skips_unchanged: true,
        dry_run: query.dry_run == Some(true),
        idempotency: body.idempotency,
        ..PublishRequest::of_files("", std::mem::take(&mut rows.records))
    };
    request.change.starts = query.starts_at;
    request.change.is_confirmed = query.confirm == Some(true);

    let questions = std::mem::take(&mut rows.questions);
    if !questions.is_empty() && !request.change.is_confirmed && !request.dry_run {
        return Err(hq::HqError::Question(questions).into());
    }

    let mut outcome = caller.hq.publish(request, now_ms()).await?;
    let asked = questions.iter().map(|it| it.0.to_string());
    outcome.preview.questions.extend(asked);

    Ok(Json(PublishResponse {
        number: outcome.number,
        starts_ms: outcome.starts_ms,
        differing: outcome.differing,
        preview: outcome.preview,
        rows: rows.into_results(outcome.rows),
    }))
}
