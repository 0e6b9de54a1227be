//! The local API server, which uses JSON over HTTP on loopback. The API can do everything that the checkout
//! window can, and is meant for scripts, tests and a store's own kiosk.
//!
//! Every request must carry the token from the lane's data directory, so only users who can read that
//! directory can control the lane. A program's token opens only the routes of its scopes.
//! `GET /v1/openapi.json` returns an OpenAPI description generated from the
//! routes and their handlers' types.

mod access;
mod approvals;
mod backups;
mod connections;
mod customers;
mod day;
mod description;
mod employees;
mod outages;
mod prices;
mod printer;
mod receipts;
mod render;
mod routing;
mod stock;
mod store_day;
mod tickets;

use std::net::Ipv4Addr;
use std::sync::LazyLock;
use std::time::Duration;

use acceptor::Slot;
use admin::Permit;
use api::{
    CommandOutput, CommandRequest, CommandResult, ItemMatch, LaneProblem, LaneStatus, LaneView,
    request,
};
use axum::body::{Body, Bytes};
use axum::extract::rejection::JsonRejection;
use axum::extract::{FromRequest, Path, Query, Request, State};
use axum::http::{StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Router};
use catalog::{ImportKind, Item, Permission};
use futures::StreamExt;
use futures::future::BoxFuture;
use i18n::{Text, missing};
use lane::{Lane, LaneEvent, Origin};
use ledger::{DayFigures, ExceptionKind, LaneId, Seq};
use model::{BusinessDay, MaskCodes, Pin};
use openapi::{DescribeResponse, Operation};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::net::TcpListener;
use tokio_stream::wrappers::{BroadcastStream, ReceiverStream, WatchStream};

use crate::client::{ImportLine, Invitation};
use crate::import::{self, ImportError, ImportReport, ImportSource};
use access::Author;
use routing::{Requests, Route};

/// The maximum size of a command's request body.
const COMMAND_BYTES_MAX: usize = 64 * 1024;
/// The maximum size of an imported file, which is enough for a catalog of a million items.
const IMPORT_BYTES_MAX: usize = 256 * 1024 * 1024;
/// How long a request to `/v1/committed` may wait.
const COMMIT_WAIT_TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum number of import progress messages that are queued for a slow client.
const PROGRESS_MAX: usize = 64;

/// The path of the OpenAPI description, which is the only path that needs no token.
const DESCRIPTION_PATH: &str = "/v1/openapi.json";
/// The description is encoded only once, because anyone may ask for it.
static DESCRIPTION: LazyLock<String> =
    LazyLock::new(|| description::describe(&routes()).to_string());

type Shared = State<Lane>;
type Sender = State<Requests>;
type JsonResult<T> = Result<Json<T>, ApiError>;

/// A JSON body. Unlike axum's, it is written with the codec that [`api::JsonMessage`] has already compiled.
struct Json<T>(T);

impl<T: Serialize> IntoResponse for Json<T> {
    fn into_response(self) -> Response {
        match serde_json::to_vec(&self.0) {
            Ok(body) => ([(header::CONTENT_TYPE, "application/json")], body).into_response(),
            Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
        }
    }
}

impl<T: DeserializeOwned, S: Send + Sync> FromRequest<S> for Json<T> {
    type Rejection = JsonRejection;

    async fn from_request(request: Request, state: &S) -> Result<Self, JsonRejection> {
        let axum::Json(body) = axum::Json::from_request(request, state).await?;
        Ok(Json(body))
    }
}

/// An error response that says what happened and what to do.
struct ApiError(StatusCode, Box<LaneProblem>);

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        (self.0, Json(self.1)).into_response()
    }
}

impl<E: Into<LaneProblem>> From<E> for ApiError {
    fn from(error: E) -> ApiError {
        let problem = error.into();
        let status = match problem {
            LaneProblem::Invalid { .. } => StatusCode::BAD_REQUEST,
            LaneProblem::NotFound { .. } => StatusCode::NOT_FOUND,
            LaneProblem::Refused { .. }
            | LaneProblem::Conflict { .. }
            | LaneProblem::Unapproved { .. }
            | LaneProblem::Repeated => StatusCode::CONFLICT,
            LaneProblem::Stopped { .. } | LaneProblem::Unavailable { .. } => {
                StatusCode::SERVICE_UNAVAILABLE
            }
            LaneProblem::Internal { .. } => StatusCode::INTERNAL_SERVER_ERROR,
        };
        ApiError(status, Box::new(problem))
    }
}

fn not_found(lane: &Lane, missing: Text) -> ApiError {
    LaneProblem::not_found(lane.store.localize(missing)).into()
}

/// Binds the API to loopback. Port 0 picks any free port.
pub async fn bind(port: u16) -> std::io::Result<TcpListener> {
    TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await
}

/// Returns all routes that require the token.
fn routes() -> Vec<Route> {
    itertools::concat([
        register_routes(),
        store_routes(),
        access::routes(),
        approvals::routes(),
        backups::routes(),
        customers::routes(),
        day::routes(),
        employees::routes(),
        outages::routes(),
        prices::routes(),
        printer::routes(),
        receipts::routes(),
        tickets::routes(),
        stock::routes(),
    ])
}

fn register_routes() -> Vec<Route> {
    vec![
        Route::get_direct(
            "/v1/view",
            Permit::Public,
            "Returns everything the window displays, including the effects of all commands \
             that have already received a response.",
            view,
        ),
        Route::get_direct(
            "/v1/status",
            Permit::Public,
            "Returns the status of the lane, its peers and head office.",
            status,
        ),
        Route::get_direct(
            "/v1/events",
            Permit::Public,
            "Streams changes as server-sent events: `event` carries a LaneEvent for each \
             event that becomes durable, `view` carries a LaneView whenever the view \
             changes, and `missed` means that the reader was too slow and must fetch \
             /v1/view again.",
            events,
        ),
        Route::post_direct(
            "/v1/commands",
            Permit::Public,
            "Executes a command. If the response is lost, resend the command with the same \
             id: it is executed only once and returns the same response.",
            command,
        ),
        Route::get_direct(
            "/v1/committed",
            Permit::Public,
            "Waits until the store has applied the lane's journal up to the given entry, or \
             for ten seconds at most.",
            committed,
        ),
    ]
}

fn store_routes() -> Vec<Route> {
    vec![
        Route::get(
            "/v1/items",
            "Searches for items by description and returns up to 30.",
            search,
        ),
        Route::get_direct(
            "/v1/items/{code}",
            Permit::Public,
            "Looks up an item by GTIN, PLU, store code or item number.",
            item,
        ),
        Route::get_direct(
            "/v1/totals",
            Permit::Reports,
            "Returns the committed totals for each lane and business day. Totals by tender \
             are included only if the signed-in employee may read an X report. \
             This needs a supervisor at the register, or a manager's credentials.",
            totals,
        ),
        Route::get_direct(
            "/v1/exceptions",
            Permit::Reports,
            "Returns the exceptions that no rule could settle and that need manual review, \
             oldest first. \
             This needs a supervisor at the register, or a manager's credentials.",
            exceptions,
        ),
        Route::post(
            "/v1/exceptions/{number}/settle",
            "Records a manager's decision on an exception. Only the first decision counts.",
            settle,
        ),
        Route::post_direct(
            "/v1/invitations",
            Permit::Public,
            "Invites one lane to join the store.",
            invite,
        ),
        Route::post_direct(
            "/v1/lanes/{lane}/retire",
            Permit::Public,
            "Permanently removes a lane from the store. A manager must confirm this.",
            retire,
        ),
        Route::post(
            "/v1/continue",
            "Continues the store without the lanes that it is waiting for (`waiting_for` in the \
             status), or lifts the daily limit that `unheard` lanes cause. A manager must confirm this.",
            continue_without_lanes,
        ),
        Route::post_direct(
            "/v1/import",
            Permit::Public,
            "Imports reference data of up to 256 MiB: a CSV, gzip or .xlsx file, or a \
                 TOML file of promotions or settings. The response is newline-delimited \
                 JSON, with progress updates followed by the report.",
            import,
        )
        .with_body_limit(IMPORT_BYTES_MAX),
    ]
}

/// Serves the API until the task is aborted.
pub fn serve(listener: TcpListener, lane: Lane, token: String) -> BoxFuture<'static, ()> {
    let token_hash = blake3::hash(token.as_bytes());
    let mut router = Router::new().route("/metrics", axum::routing::get(crate::metrics::scrape));
    for route in routes() {
        tracing::debug!(route.method, route.path, "registered a local API route");
        router = route.add_to(router, &lane, token_hash);
    }

    // This check keeps a stranger from sending a body.
    let routes = router
        .layer(middleware::from_fn_with_state(
            (lane.clone(), token_hash),
            authorize,
        ))
        .route(DESCRIPTION_PATH, axum::routing::get(openapi))
        .layer(middleware::map_response(convert_rejection))
        .with_state(lane);
    Box::pin(acceptor::serve(listener, move |stream, slot| {
        connections::serve(stream, slot, routes.clone())
    }))
}

async fn convert_rejection(response: Response) -> Response {
    let to_json = |status, message| {
        let problem = match status {
            StatusCode::NOT_FOUND => LaneProblem::not_found(message),
            _ => LaneProblem::invalid(message),
        };
        ApiError(status, Box::new(problem)).into_response()
    };
    openapi::convert_rejection(response, to_json).await
}

/// The response to a request without a valid token.
#[derive(Serialize, JsonSchema)]
#[serde(tag = "problem", rename_all = "kebab-case")]
enum TokenProblem {
    Unauthorized { message: &'static str },
}

/// Returns the permit with which a program's token opens a path. No token has [`Permit::Manage`].
fn token_permit(path: &str) -> Permit {
    match path.split('/').nth(2) {
        // An import needs the permit for its kind of records.
        Some("author" | "import") => Permit::Public,
        Some("items") => Permit::View,
        Some("invitations") => Permit::Invite,
        _ => Permit::Manage,
    }
}

async fn authorize(
    State((lane, expected)): State<(Lane, blake3::Hash)>,
    Extension(slot): Extension<Slot>,
    mut request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    let credentials = request
        .headers()
        .get(header::AUTHORIZATION)
        .and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));

    // Compare hashes instead of the tokens, because `blake3::Hash` compares in constant time.
    if credentials.is_some_and(|credentials| blake3::hash(credentials.as_bytes()) == expected) {
        slot.authenticate(api::TOKEN_FILE);
        return Ok(next.run(request).await);
    }

    if let Some(token) = credentials
        && let Some(program) = lane.access.program(token)?
    {
        slot.authenticate(&program.name);
        if let Err(refusal) = program.require(token_permit(request.uri().path())) {
            let problem = lane.store.admin_problem(refusal);
            return Err(ApiError(StatusCode::FORBIDDEN, Box::new(problem)));
        }
        request.extensions_mut().insert(program);
        return Ok(next.run(request).await);
    }

    let message = "Send the token from the file api-token in the lane's data directory as \
         'Authorization: Bearer'.";
    let problem = TokenProblem::Unauthorized { message };
    Ok((StatusCode::UNAUTHORIZED, Json(problem)).into_response())
}

async fn openapi() -> impl IntoResponse {
    (
        [(header::CONTENT_TYPE, "application/json")],
        DESCRIPTION.as_str(),
    )
}

async fn view(lane: Shared) -> Json<LaneView> {
    let view = lane.store.fresh_view().await;
    Json(masked_view(&view))
}

fn masked_view(view: &LaneView) -> LaneView {
    let mut view = view.clone();
    view.register.mask_codes();
    view
}

async fn status(lane: Shared) -> Json<LaneStatus> {
    Json(lane.store.fresh_view().await.status.clone())
}

async fn command(lane: Shared, Json(request): Json<CommandRequest>) -> JsonResult<CommandOutput> {
    to_response(lane.checkout.execute(request).await)
}

/// Converts the result of a command into an HTTP response.
fn to_response(answer: CommandResult) -> JsonResult<CommandOutput> {
    let mut output = answer?;
    output
        .events
        .iter_mut()
        .for_each(model::Event::mask_repeated_codes);
    Ok(Json(output))
}

async fn events(lane: Shared) -> EventStream {
    let facts = BroadcastStream::new(lane.store.subscribe_events()).map(|event| match event {
        Ok(recorded) => {
            let seq = recorded.seq;
            let event = recorded.event.clone().masked();
            sse("event", &LaneEvent { seq, event })
        }
        // The subscriber was too slow and must fetch the view again.
        Err(_) => Event::default().event("missed").data("{}"),
    });
    let views = WatchStream::new(lane.store.view()).map(|view| sse("view", &masked_view(&view)));
    let all = futures::stream::select(facts, views).map(Ok::<_, !>);
    EventStream(
        Sse::new(all)
            .keep_alive(KeepAlive::default())
            .into_response(),
    )
}

struct EventStream(Response);

impl IntoResponse for EventStream {
    fn into_response(self) -> Response {
        self.0
    }
}

impl DescribeResponse for EventStream {
    fn describe(operation: &mut Operation<'_>) {
        // Register the event payload schemas, which the route's summary refers to by name.
        operation.schemas.response::<LaneEvent>();
        operation.schemas.response::<LaneView>();
        operation.set_response(json!({ "text/event-stream": { "schema": { "type": "string" } } }));
    }
}

fn sse(kind: &str, value: &impl Serialize) -> Event {
    // The status has been sent, so a value that cannot be encoded becomes an empty event, which clients ignore.
    let event = Event::default().event(kind);
    serde_json::to_string(value)
        .map(|json| event.data(json))
        .unwrap_or_default()
}

#[derive(Deserialize, JsonSchema)]
struct CommittedQuery {
    /// The sequence number of the entry to wait for.
    seq: u64,
}

/// How far the store has applied this lane's journal.
#[derive(Serialize, JsonSchema)]
struct Applied {
    /// The sequence number of the last applied entry.
    applied_seq: u64,
}

async fn committed(lane: Shared, Query(query): Query<CommittedQuery>) -> JsonResult<Applied> {
    let applied_seq = lane
        .store
        .wait_until_committed(query.seq, COMMIT_WAIT_TIMEOUT)
        .await?;
    Ok(Json(Applied { applied_seq }))
}

#[derive(Deserialize, JsonSchema)]
struct ItemQuery {
    /// The words that an item's description must contain.
    search: String,
}

async fn search(lane: Sender, Query(query): Query<ItemQuery>) -> JsonResult<Vec<ItemMatch>> {
    Ok(Json(lane.ask(request::Items { text: query.search }).await?))
}

async fn item(lane: Shared, Path(code): Path<String>) -> JsonResult<Item> {
    find_item(&lane, &code).map(Json)
}

/// Looks up the item for a code.
fn find_item(lane: &Lane, code: &str) -> Result<Item, ApiError> {
    let now = lane.store.view().borrow().now;
    let found = lane.store.view_tentative(|store| {
        let found = admin::look_up(code, store, now).map(|(item, _)| item);
        store.check_read_errors()?;
        Ok(found)
    });
    found?.ok_or_else(|| not_found(lane, missing::ITEM))
}

/// One lane's totals for one business day.
#[derive(Serialize, JsonSchema)]
struct TotalRow {
    day: BusinessDay,
    lane: LaneId,
    lane_number: Option<u32>,
    lane_name: Option<String>,
    total: DayFigures,
}

/// Returns the totals per lane and day. Totals by tender reveal how much cash should be in a drawer, so
/// including them requires permission to read reports.
async fn totals(lane: Shared) -> JsonResult<Vec<TotalRow>> {
    let may_see_tenders = lane
        .access
        .require_permit(Permit::Selling(Permission::ReportX))
        .is_ok();
    let (totals, lanes) = lane
        .store
        .view_committed(|store| Ok((store.daily_totals()?, store.lanes()?)))?;
    let rows = totals
        .into_iter()
        .map(|(day, lane, total)| {
            let mut total = total.figures();
            if !may_see_tenders {
                total.tenders.clear();
            }
            let record = lanes.iter().find(|record| record.lane == lane);
            TotalRow {
                day,
                lane,
                lane_number: record.map(|record| record.number),
                lane_name: record.map(|record| record.name.clone()),
                total,
            }
        })
        .collect();
    Ok(Json(rows))
}

/// An exception with localized, human-readable text.
#[derive(Serialize, JsonSchema)]
struct Exception {
    number: u64,
    /// The manager's decision, or null while the exception is open.
    settled: Option<ledger::Settlement>,
    kind: ExceptionKind,
    /// The index in the store's log at which the exception was detected.
    index: u64,
    /// The lane that the exception concerns.
    lane: Option<LaneId>,
    /// The sequence number in that lane's journal.
    seq: Option<Seq>,
    /// A short summary of what happened.
    headline: String,
    /// The full message. Like the headline, it is in the store's language.
    message: String,
}

async fn exceptions(lane: Shared) -> JsonResult<Vec<Exception>> {
    let list = lane.store.view_committed(|store| store.exception_list())?;
    let locale = lane.store.locale();

    let localized = list.into_iter().map(|record| Exception {
        number: record.number,
        settled: record.settled,
        kind: record.kind,
        index: record.index,
        lane: record.lane,
        seq: record.seq,
        headline: record.kind.headline(locale),
        message: record.message.localize(locale),
    });
    Ok(Json(localized.collect()))
}

/// A manager's decision on an exception.
#[derive(Deserialize, JsonSchema)]
struct SettleRequest {
    /// A manager's employee number.
    manager: String,
    pin: Pin,
    /// A description of how the exception was resolved. Only the first 500 characters are kept.
    decision: String,
    /// Whether to resolve the conflict by applying head office's version of the record. Only used for a
    /// `record-conflict` exception.
    #[serde(default)]
    accept_published: bool,
}

/// The exception that was settled.
#[derive(Serialize, JsonSchema)]
struct SettledException {
    number: u64,
}

async fn settle(
    lane: Sender,
    Path(number): Path<u64>,
    Json(request): Json<SettleRequest>,
) -> JsonResult<SettledException> {
    let manager = lane.manager(&request.manager, request.pin).await?;
    let decision = request::Settle {
        number,
        decision: request.decision,
        accept_published: request.accept_published,
    };
    lane.ask_as(manager, decision).await?;
    Ok(Json(SettledException { number }))
}

/// The credentials of the manager who confirms a change.
#[derive(Deserialize, JsonSchema)]
struct ManagerConfirmation {
    /// A manager's employee number.
    manager: String,
    pin: Pin,
}

/// The lane that was removed.
#[derive(Serialize, JsonSchema)]
struct RetiredLane {
    lane: LaneId,
    /// The lane's changes to items, employees, tokens and settings, newest first. They stay in effect, so review
    /// them if the lane was stolen.
    changes: Vec<ledger::LoggedChangeSet>,
}

async fn retire(
    lane: Shared,
    sender: Sender,
    Path(id): Path<LaneId>,
    Json(request): Json<ManagerConfirmation>,
) -> JsonResult<RetiredLane> {
    let manager = sender.manager(&request.manager, request.pin).await?;
    sender.ask_as(manager, request::Retire { lane: id }).await?;

    let changes = lane.store.change_sets_of(id)?;
    Ok(Json(RetiredLane { lane: id, changes }))
}

/// The lanes that the store continued without.
#[derive(Serialize, JsonSchema)]
struct AbsentLanes {
    /// The lanes' numbers.
    without: Vec<u32>,
}

async fn continue_without_lanes(
    lane: Sender,
    Json(request): Json<ManagerConfirmation>,
) -> JsonResult<AbsentLanes> {
    let request = request::ContinueWithoutLanes {
        employee: request.manager.as_str().into(),
        pin: request.pin,
    };

    // Use a separate task, so that a client that disconnects does not interrupt the start of the epoch.
    let continued = tokio::spawn(async move { lane.ask(request).await });
    let without = continued.await.map_err(LaneProblem::internal)??;
    Ok(Json(AbsentLanes { without }))
}

async fn invite(lane: Shared, Author(author): Author) -> JsonResult<Invitation> {
    let (code, valid_minutes) = lane
        .ask(Origin::Verified(author), request::Invite {})
        .await?;
    let network = &lane.providers().network;
    let addresses = network
        .local_addresses()
        .into_iter()
        .map(|address| format!("{address}/p2p/{}", network.local_peer()))
        .collect();
    Ok(Json(Invitation {
        code,
        valid_minutes,
        addresses,
    }))
}

#[derive(Deserialize, JsonSchema)]
struct ImportQuery {
    /// If true, only reports what would change.
    #[serde(default)]
    dry_run: bool,
    /// If true, imports the file even if it has likely mistakes. Otherwise they cause a 409 response.
    #[serde(default)]
    confirm: bool,
    /// When the import takes effect, such as `2026-11-27T06:00` in the store's time zone, or a time with an
    /// offset. If omitted, it takes effect immediately.
    #[serde(default)]
    starts_at: Option<String>,
    /// Maps columns to fields, as a JSON object such as `{"Preis": "price"}`. An empty field name skips the
    /// column.
    #[serde(default)]
    map: Option<String>,
    /// Which of the file's locations is this store, or `all` to add up their quantities.
    #[serde(default)]
    location: Option<String>,
    /// The kind of data in the file. If omitted, it is detected from the header row.
    #[serde(default)]
    #[schemars(schema_with = "import_kinds")]
    kind: Option<String>,
}

fn import_kinds(_: &mut SchemaGenerator) -> Schema {
    let rows = ImportKind::ALL.into_iter().map(ImportKind::name);
    let names: Vec<&str> = rows
        .chain([import::CARD_RESULTS, "promotions", "settings"])
        .collect();
    json_schema!({ "type": "string", "enum": names })
}

/// An import's response, as newline-delimited JSON.
struct ImportLines(ReceiverStream<String>);

impl IntoResponse for ImportLines {
    fn into_response(self) -> Response {
        let body = Body::from_stream(self.0.map(Ok::<_, !>));
        ([(header::CONTENT_TYPE, "application/x-ndjson")], body).into_response()
    }
}

impl DescribeResponse for ImportLines {
    fn describe(operation: &mut Operation<'_>) {
        let line = operation.schemas.response::<ImportLine<ImportReport>>();
        operation.set_response(json!({ "application/x-ndjson": { "schema": line } }));
    }
}

async fn import(
    lane: Shared,
    Author(author): Author,
    Query(query): Query<ImportQuery>,
    bytes: Bytes,
) -> Result<ImportLines, ApiError> {
    let map = serde_json::from_str(query.map.as_deref().unwrap_or("{}")).map_err(|error| {
        let message = format!("The map is not a JSON object of columns and fields: {error}.");
        LaneProblem::invalid(message)
    })?;
    let source = ImportSource {
        layout: catalog::FileLayout {
            map,
            location: query.location,
            skips_pins: false,
        },
        dry_run: query.dry_run,
        starts_at: query.starts_at,
        kind: query.kind,
        is_confirmed: query.confirm,
        bytes,
    };
    let (lines, receiver) = tokio::sync::mpsc::channel(PROGRESS_MAX);

    // The status precedes the body, so progress is reported only if there can be no question.
    let may_ask = !source.is_confirmed && !source.dry_run;
    let task = tokio::spawn(async move {
        let report = import::import(&lane, &author, source, &mut |done| {
            // A slow reader may miss progress updates, but never the report.
            if !may_ask {
                let _ = lines.try_send(json_line(&ImportLine::Progress(done)));
            }
        })
        .await;
        let last = match report {
            Ok(report) => ImportLine::Report(report),
            Err(question @ ImportError::Unconfirmed(_)) => return Some(question.to_string()),
            Err(error) => ImportLine::Error(error.to_string()),
        };
        let _ = lines.send(json_line(&last)).await;
        None
    });
    if may_ask && let Some(question) = task.await.map_err(LaneProblem::internal)? {
        return Err(LaneProblem::conflict(question).into());
    }
    Ok(ImportLines(ReceiverStream::new(receiver)))
}

fn json_line(line: &ImportLine<ImportReport>) -> String {
    format!("{}\n", json!(line))
}
