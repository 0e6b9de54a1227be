//! The head office HTTP server. Stores exchange batches, receipts and publications in CBOR, and all other
//! clients use JSON.
//!
//! Every error response is JSON of the form `{"error": …}`, with a message that says what to do. Every path
//! except `/healthz` requires the bearer token.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use axum::body::Bytes;
use axum::extract::rejection::{BytesRejection, QueryRejection};
use axum::extract::{DefaultBodyLimit, Path, Query, Request, State};
use axum::http::header::{AUTHORIZATION, CONTENT_LENGTH, CONTENT_TYPE, WWW_AUTHENTICATE};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::{IntoResponse, Json, Response};
use axum::routing::{get, post};
use axum::{Extension, Router};
use futures::future::BoxFuture;
use hq::{HqError, HqStore, OpenedStore, PAGE_ENTRIES_MAX, SqliteStore, TotalsFilter};
use ledger::{LaneId, StoreId};
use model::BusinessDay;
use providers::{DiskError, SharedDisk, WorkerHandle};
use serde::{Deserialize, Serialize};
use serde_json::json;
use storage::{FileDisk, QuarantinedFile, StorageError};
use tokio::net::TcpListener;
use tokio::sync::{broadcast, oneshot};
use tokio::task::JoinHandle;
use wire::{
    HoldReturnRequest, HqBatch, HqNextPublication, HqPublishRequest, HqReceiptResponse,
    HqReservationRequest, MESSAGE_BYTES_MAX,
};

use crate::token::{self, Token};

/// The timeout for a request with a short body.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// A request gets one more second for each multiple of this size in its body, so that slow lines work.
const BYTES_PER_SECOND_MIN: u64 = 1_000;

/// How long in-flight requests may continue after shutdown starts.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// Wakes pending long polls. Each message is the id of a store that has new transfers, or `None` when head
/// office shuts down.
type TransferNotifier = broadcast::Sender<Option<StoreId>>;

/// The largest publication number that a store may report. New publications are numbered higher than any
/// reported number, so without this limit a single report could use up all the numbers.
const PUBLICATION_NUMBER_MAX: u64 = 1 << 40;

#[derive(Clone, Debug)]
pub struct HqConfig {
    /// The data directory for the database and the token. It is created if it does not exist.
    pub dir: PathBuf,
    /// The address to listen on. Port 0 picks a free port.
    pub listen: SocketAddr,
}

/// An error starting head office. The messages say what to do.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    #[error(
        "another program is listening on {address}: stop it, or choose another address for \
         head office"
    )]
    PortInUse { address: SocketAddr },
    #[error("head office cannot listen on {address}: {reason}")]
    Listen { address: SocketAddr, reason: String },
    #[error(
        "the token in {file} cannot be used: {reason}. Restore it from a backup, or remove \
         the file to generate a new token, which every store will then need"
    )]
    BadToken { file: String, reason: String },
    #[error("cannot get random numbers for a token: {0}")]
    NoRandomness(String),
    #[error("cannot {}", .0)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Database(#[from] HqError),
}

/// A running head office server. Dropping it stops the server without waiting for in-flight requests.
pub struct RunningHq {
    local_addr: SocketAddr,
    token: String,
    quarantined: Option<QuarantinedFile>,
    stop: oneshot::Sender<()>,
    server: JoinHandle<()>,
    closed: WorkerHandle,
}

impl RunningHq {
    /// Returns the bound address, including the actual port.
    pub fn local_addr(&self) -> SocketAddr {
        self.local_addr
    }

    /// Returns the access token, which is also stored in the `hq-token` file. Never log it.
    pub fn token(&self) -> &str {
        &self.token
    }

    /// Returns a human-readable notice if a damaged database was quarantined at startup.
    pub fn quarantined(&self) -> Option<String> {
        self.quarantined.as_ref().map(QuarantinedFile::to_string)
    }

    /// Stops accepting requests, gives in-flight requests a few seconds to finish, and closes the database.
    pub async fn shutdown(self) {
        // The server may already have stopped.
        let _ = self.stop.send(());
        let abort = self.server.abort_handle();
        let ended = async {
            let _ = self.server.await;
            self.closed.wait().await;
        };
        if tokio::time::timeout(SHUTDOWN_TIMEOUT, ended).await.is_err() {
            abort.abort();
        }
    }
}

/// Starts head office in a data directory. It runs until it is shut down or dropped.
pub fn serve(config: HqConfig) -> BoxFuture<'static, Result<RunningHq, ServeError>> {
    Box::pin(start_server(config))
}

async fn start_server(config: HqConfig) -> Result<RunningHq, ServeError> {
    let disk: SharedDisk = Arc::new(FileDisk::new(config.dir)?);
    let token = token::load_or_create(disk.as_ref())?;
    let listener = listen(config.listen).await?;
    let OpenedStore {
        store,
        quarantined,
        closed,
    } = SqliteStore::open(disk)?;
    let local_addr = listener.local_addr().map_err(|error| ServeError::Listen {
        address: config.listen,
        reason: error.to_string(),
    })?;
    let notifier = TransferNotifier::new(1024);
    let router = router(Arc::new(store), Token::new(&token)).layer(Extension(notifier.clone()));
    let (stop, stopped) = oneshot::channel::<()>();
    let server = tokio::spawn(async move {
        let served = axum::serve(listener, router).with_graceful_shutdown(async move {
            // A dropped sender means that the `RunningHq` was dropped, which also stops the server.
            let _ = stopped.await;
            let _ = notifier.send(None);
        });
        if let Err(error) = served.await {
            tracing::error!("head office has stopped: {error}");
        }
    });
    tracing::info!("head office is listening on {local_addr}");
    Ok(RunningHq {
        local_addr,
        token,
        quarantined,
        stop,
        server,
        closed,
    })
}

async fn listen(address: SocketAddr) -> Result<TcpListener, ServeError> {
    TcpListener::bind(address)
        .await
        .map_err(|error| match error.kind() {
            std::io::ErrorKind::AddrInUse => ServeError::PortInUse { address },
            _ => ServeError::Listen {
                address,
                reason: error.to_string(),
            },
        })
}

type Hq = State<Arc<dyn HqStore>>;

fn router(store: Arc<dyn HqStore>, token: Token) -> Router {
    Router::new()
        .route("/v1/stores/{store}/batches", post(ingest_batch))
        .route(
            "/v1/stores/{store}/journals/{lane}/{from}",
            get(packed_entries),
        )
        .route("/v1/stores/{store}/publications", get(next_publication))
        .route("/v1/stores/{store}/receipts/{code}", get(receipt))
        .route("/v1/stores/{store}/returns", post(hold_return))
        .route("/v1/stores/{store}/reservations", post(reservations))
        .route("/v1/stores/{store}/witness", post(witness))
        .route("/v1/stores/{store}/history", get(history))
        .route("/v1/publications", post(publish).get(publications))
        .route("/v1/stores", get(stores))
        .route("/v1/totals", get(totals))
        .route("/v1/lanes/{lane}/entries", get(lane_entries))
        .route("/v1/quarantine", get(quarantined))
        .fallback(unknown_path)
        .layer(from_fn_with_state(token, require_token))
        .route("/healthz", get(health_check))
        .layer(DefaultBodyLimit::max(MESSAGE_BYTES_MAX))
        .layer(from_fn(enforce_timeout))
        .with_state(store)
}

async fn enforce_timeout(request: Request, next: Next) -> Response {
    let length = request.headers().get(CONTENT_LENGTH);
    let length: Option<u64> = length.and_then(|value| value.to_str().ok()?.parse().ok());
    let length = length.unwrap_or(0).min(MESSAGE_BYTES_MAX as u64);
    let limit = REQUEST_TIMEOUT + Duration::from_secs(length / BYTES_PER_SECOND_MIN);
    match tokio::time::timeout(limit, next.run(request)).await {
        Ok(response) => response,
        Err(_) => error_response(
            StatusCode::REQUEST_TIMEOUT,
            format!("The request took longer than {limit:?}: send it again."),
        ),
    }
}

async fn require_token(State(token): State<Token>, request: Request, next: Next) -> Response {
    if offered_token(request.headers()).is_some_and(|offered| token.matches(offered)) {
        return next.run(request).await;
    }
    let text = "The token is missing or wrong: send the contents of head office's hq-token file as \
     'Authorization: Bearer …'.";
    let mut response = error_response(StatusCode::UNAUTHORIZED, text.to_owned());
    let headers = response.headers_mut();
    headers.insert(
        WWW_AUTHENTICATE,
        axum::http::HeaderValue::from_static("Bearer"),
    );
    response
}

fn offered_token(headers: &HeaderMap) -> Option<&str> {
    let value = headers.get(AUTHORIZATION)?.to_str().ok()?;
    let (scheme, token) = value.split_once(' ')?;
    scheme
        .eq_ignore_ascii_case("bearer")
        .then_some(token.trim())
}

async fn health_check() -> Response {
    Json(json!({ "ok": true })).into_response()
}

async fn unknown_path() -> Response {
    let text = "Not found: head office's paths begin with /v1/.";
    error_response(StatusCode::NOT_FOUND, text.to_owned())
}

async fn ingest_batch(
    State(hq): Hq,
    Path(store): Path<String>,
    body: Result<Bytes, BytesRejection>,
) -> Result<Response, Problem> {
    let store: StoreId = parse_id(&store)?;
    let body = body.map_err(|rejection| unreadable_body(&rejection))?;
    let batch: HqBatch = wire::decode(&body).map_err(|error| {
        Problem::bad_request(format!(
            "The batch cannot be read ({error}). If this store runs a newer release, upgrade head \
             office."
        ))
    })?;
    if batch.store != store {
        return Err(Problem::bad_request(format!(
            "The batch belongs to store {}, not to store {store}.",
            batch.store
        )));
    }
    cbor_response(&hq.ingest(batch, now_ms()).await?)
}

async fn packed_entries(
    State(hq): Hq,
    Path((store, lane, from)): Path<(String, String, u64)>,
) -> Result<Response, Problem> {
    cbor_response(
        &hq.packed_entries(parse_id(&store)?, parse_id(&lane)?, from)
            .await?,
    )
}

fn cbor_response<T: Serialize>(message: &T) -> Result<Response, Problem> {
    let body = wire::encode_compressed(message)
        .map_err(|error| Problem(StatusCode::INTERNAL_SERVER_ERROR, error.to_string()))?;
    Ok(([(CONTENT_TYPE, "application/cbor")], body).into_response())
}

async fn publish(State(hq): Hq, body: Result<Bytes, BytesRejection>) -> Result<Response, Problem> {
    let body = body.map_err(|rejection| unreadable_body(&rejection))?;
    let publish: HqPublishRequest = wire::decode(&body).map_err(|error| {
        Problem::bad_request(format!(
            "The publication cannot be read ({error}). If it was made by a newer release, \
             upgrade head office."
        ))
    })?;
    let number = hq.publish(publish, now_ms()).await?;
    tracing::info!("stored publication {number}");
    Ok(Json(json!({ "number": number })).into_response())
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PublicationQuery {
    after: u64,
}

async fn next_publication(
    State(hq): Hq,
    Path(store): Path<String>,
    query: Result<Query<PublicationQuery>, QueryRejection>,
) -> Result<Response, Problem> {
    let Query(query) = query.map_err(|rejection| bad_query(&rejection))?;
    let store: StoreId = parse_id(&store)?;
    if query.after > PUBLICATION_NUMBER_MAX {
        let text = "The publication number is too large.";
        return Err(Problem::bad_request(text.to_owned()));
    }
    let publication = hq.next_publication(store, query.after, now_ms()).await?;
    cbor_response(&HqNextPublication { publication })
}

async fn receipt(
    State(hq): Hq,
    Path((store, code)): Path<(String, String)>,
) -> Result<Response, Problem> {
    let receipt = hq.find_receipt(parse_id(&store)?, &code).await?;
    cbor_response(&HqReceiptResponse {
        receipt: receipt.map(Box::new),
    })
}

async fn hold_return(
    State(hq): Hq,
    Path(store): Path<String>,
    body: Result<Bytes, BytesRejection>,
) -> Result<Response, Problem> {
    let store: StoreId = parse_id(&store)?;
    let body = body.map_err(|rejection| unreadable_body(&rejection))?;
    let request: HoldReturnRequest = wire::decode(&body).map_err(|error| {
        Problem::bad_request(format!(
            "The return request cannot be read ({error}). If this store runs a newer \
             release, upgrade head office."
        ))
    })?;
    cbor_response(&hq.hold_return(store, request, now_ms()).await?)
}

/// Handles a request about the vote of the store's last lane. See [`ledger::WitnessRecord`].
async fn witness(
    State(hq): Hq,
    Path(store): Path<String>,
    body: Result<Bytes, BytesRejection>,
) -> Result<Response, Problem> {
    let store: StoreId = parse_id(&store)?;
    let body = body.map_err(|rejection| unreadable_body(&rejection))?;
    let request = wire::decode(&body)
        .map_err(|error| Problem::bad_request(format!("The request cannot be read ({error}).")))?;
    cbor_response(&hq.witness(store, request).await?)
}

/// Handles a reservation request. An `Exchange` request is a long poll that responds as soon as the store has
/// a transfer.
async fn reservations(
    State(hq): Hq,
    Extension(notifier): Extension<TransferNotifier>,
    Path(store): Path<String>,
    body: Result<Bytes, BytesRejection>,
) -> Result<Response, Problem> {
    let store: StoreId = parse_id(&store)?;
    let body = body.map_err(|rejection| unreadable_body(&rejection))?;
    let request: HqReservationRequest = wire::decode(&body).map_err(|error| {
        Problem::bad_request(format!(
            "The request cannot be read ({error}). If this store runs a newer release, \
             upgrade head office."
        ))
    })?;
    let (waits, mut notifications) = (
        matches!(request, HqReservationRequest::Exchange { .. }),
        notifier.subscribe(),
    );
    let (response, affected) = hq.handle_reservations(store, request, now_ms()).await?;
    for other in affected {
        let _ = notifier.send(Some(other));
    }
    if !waits || response.has_transfers() {
        return cbor_response(&response);
    }
    let until = tokio::time::Instant::now() + wire::HQ_LONG_POLL_TIMEOUT;
    loop {
        match tokio::time::timeout_at(until, notifications.recv()).await {
            Err(_) | Ok(Ok(None)) => return cbor_response(&response),
            Ok(Ok(Some(other))) if other != store => continue,
            Ok(_) => {}
        }
        let again = HqReservationRequest::Exchange {
            sent: Vec::new(),
            received: Vec::new(),
        };
        let (response, _) = hq.handle_reservations(store, again, now_ms()).await?;
        if response.has_transfers() {
            return cbor_response(&response);
        }
    }
}

/// Returns a store's publications without recording progress. This is used to preview a new publication.
async fn history(
    State(hq): Hq,
    Path(store): Path<String>,
    query: Result<Query<PublicationQuery>, QueryRejection>,
) -> Result<Response, Problem> {
    let Query(query) = query.map_err(|rejection| bad_query(&rejection))?;
    let after = query.after.min(PUBLICATION_NUMBER_MAX);
    let publication = hq.publication_after(parse_id(&store)?, after).await?;
    cbor_response(&HqNextPublication { publication })
}

async fn publications(State(hq): Hq) -> Result<Response, Problem> {
    Ok(Json(hq.publications().await?).into_response())
}

fn unreadable_body(rejection: &BytesRejection) -> Problem {
    match rejection.status() {
        StatusCode::PAYLOAD_TOO_LARGE => Problem(
            StatusCode::PAYLOAD_TOO_LARGE,
            format!(
                "A message can have at most {MESSAGE_BYTES_MAX} bytes: send fewer entries \
                 or records."
            ),
        ),
        status => Problem(status, rejection.body_text()),
    }
}

/// Returns head office's wall-clock time in Unix milliseconds.
fn now_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    since.map_or(0, |since| {
        u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
    })
}

async fn stores(State(hq): Hq) -> Result<Response, Problem> {
    Ok(Json(json!({ "stores": hq.stores().await? })).into_response())
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct TotalsQuery {
    store: Option<String>,
    day: Option<BusinessDay>,
}

async fn totals(
    State(hq): Hq,
    query: Result<Query<TotalsQuery>, QueryRejection>,
) -> Result<Response, Problem> {
    let Query(query) = query.map_err(|rejection| bad_query(&rejection))?;
    let filter = TotalsFilter {
        store: query.store.as_deref().map(parse_id).transpose()?,
        day: query.day,
    };
    Ok(Json(json!({ "totals": hq.totals(filter).await? })).into_response())
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct EntriesQuery {
    store: String,
    from: Option<u64>,
    limit: Option<usize>,
    /// Selects a fork instead of the main branch.
    fork: Option<i64>,
}

async fn lane_entries(
    State(hq): Hq,
    Path(lane): Path<String>,
    query: Result<Query<EntriesQuery>, QueryRejection>,
) -> Result<Response, Problem> {
    let Query(query) = query.map_err(|rejection| bad_query(&rejection))?;
    let store: StoreId = parse_id(&query.store)?;
    let lane: LaneId = parse_id(&lane)?;
    let (from, limit) = (
        query.from.unwrap_or(1),
        query.limit.unwrap_or(PAGE_ENTRIES_MAX),
    );
    let page = match query.fork {
        Some(fork) => hq.fork_entries(store, lane, fork, from).await?,
        None => hq.lane_entries(store, lane, from, limit).await?,
    };
    Ok(Json(page).into_response())
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct QuarantineQuery {
    store: Option<String>,
}

async fn quarantined(
    State(hq): Hq,
    query: Result<Query<QuarantineQuery>, QueryRejection>,
) -> Result<Response, Problem> {
    let Query(query) = query.map_err(|rejection| bad_query(&rejection))?;
    let store = query.store.as_deref().map(parse_id).transpose()?;
    Ok(Json(json!({ "quarantined": hq.quarantined_entries(store).await? })).into_response())
}

fn bad_query(rejection: &QueryRejection) -> Problem {
    Problem(rejection.status(), rejection.body_text())
}

fn parse_id<T: std::str::FromStr<Err = model::IdError>>(text: &str) -> Result<T, Problem> {
    text.parse()
        .map_err(|error: model::IdError| Problem::bad_request(error.to_string()))
}

struct Problem(StatusCode, String);

impl Problem {
    fn bad_request(message: String) -> Problem {
        Problem(StatusCode::BAD_REQUEST, message)
    }
}

impl From<HqError> for Problem {
    fn from(error: HqError) -> Problem {
        let status = match &error {
            HqError::BadBatch(_) | HqError::BadPublication(_) => StatusCode::BAD_REQUEST,
            HqError::UnknownStore(_) | HqError::UnknownLane { .. } => StatusCode::NOT_FOUND,
            HqError::Closed | HqError::Storage(StorageError::NotDurable { .. }) => {
                StatusCode::SERVICE_UNAVAILABLE
            }
            _ => StatusCode::INTERNAL_SERVER_ERROR,
        };
        if status.is_server_error() {
            tracing::error!("a request failed: {error}");
        }
        Problem(status, error.to_string())
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        error_response(self.0, self.1)
    }
}

fn error_response(status: StatusCode, error: String) -> Response {
    (status, Json(json!({ "error": error }))).into_response()
}
