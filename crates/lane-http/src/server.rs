//! The local API: what the window can do, over HTTP and JSON on loopback, for robots, tests and a
//! shop's own kiosk.
//!
//! Every request carries the token of the lane's data folder, so only who may read that folder may
//! drive the lane. `GET /v1/openapi.json` answers a description of it, which is made from the routes and the types
//! of their handlers.

mod access;
mod approvals;
mod customers;
mod day;
mod description;
mod employees;
mod paper;
mod prices;
mod printer;
mod receipts;
mod slips;
mod stock;
mod store_day;

use std::convert::Infallible;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use api::{Answer, CommandRequest, Done, ItemFound, LaneStatus, LaneView, Problem};
use axum::body::{Body, Bytes};
use axum::extract::{DefaultBodyLimit, Path, Query, Request, State};
use axum::handler::Handler;
use axum::http::{StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use axum::routing::{self, MethodRouter};
use axum::{Json, Router};
use catalog::{
    CodeRules, ImportKind, Item, ItemCode, Language, Permission, Reference, ScannedCode,
};
use futures::{Stream, StreamExt};
use i18n::{Text, missing};
use lane::{Authorization, INVITATION_MINUTES, Lane, LaneEvent};
use ledger::{DayTotal, ExceptionKind, ExceptionRecord, LaneId, Outcome, Seq, StoreView};
use sale::{BusinessDay, Pin, Refusal};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio_stream::wrappers::{BroadcastStream, ReceiverStream, WatchStream};

use crate::client::{ImportLine, Invitation};
use crate::import::{self, ImportReport, ImportSource};
use access::Author;
use description::{Answered, Described, Operation};

/// The largest body of a command, in bytes.
const COMMAND_BYTES_MAX: usize = 64 * 1024;
/// The largest file that can be imported, in bytes: a catalog of a million items.
const IMPORT_BYTES_MAX: usize = 256 * 1024 * 1024;
/// How long one question about what is shared may wait.
const SHARED_LIMIT: Duration = Duration::from_secs(10);
/// Progress messages that a slow reader may fall behind.
const PROGRESS_MAX: usize = 64;

/// Where the description is: the one path that needs no token.
const DESCRIPTION_PATH: &str = "/v1/openapi.json";
static DESCRIPTION: LazyLock<Value> = LazyLock::new(|| description::describe(&routes()));

struct Local {
    lane: Lane,
    token: String,
}

impl Local {
    /// The store's, in which its people are answered.
    fn language(&self) -> Language {
        self.lane.view().borrow().language
    }
}

type Shared = State<Arc<Local>>;

/// An error answer: what happened and what to do.
struct Failure(StatusCode, Problem);

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        (self.0, Json(self.1)).into_response()
    }
}

fn unavailable(error: impl ToString) -> Failure {
    let message = error.to_string();
    Failure(
        StatusCode::SERVICE_UNAVAILABLE,
        Problem::Unavailable { message },
    )
}

/// A refusal, in the words of the store's language.
fn refused(local: &Local, status: StatusCode, refusal: Refusal) -> Failure {
    Failure(status, Problem::refused(refusal, local.language()))
}

fn not_found(local: &Local, missing: Text) -> Failure {
    let message = missing.said(local.language()).to_owned();
    Failure(StatusCode::NOT_FOUND, Problem::Unavailable { message })
}

/// Binds the API to loopback; port 0 takes any free one.
pub async fn bind(port: u16) -> std::io::Result<TcpListener> {
    TcpListener::bind(SocketAddr::from((Ipv4Addr::LOCALHOST, port))).await
}

/// One way into the lane.
struct Route {
    /// As the description names it, in small letters.
    method: &'static str,
    path: &'static str,
    /// What it does, for the description.
    about: &'static str,
    handler: MethodRouter<Arc<Local>>,
    body_bytes_max: usize,
    describe: fn(&mut Operation<'_>),
}

impl Route {
    fn get<H, T, P>(path: &'static str, about: &'static str, handler: H) -> Route
    where
        H: Handler<T, Arc<Local>> + Described<P>,
        T: 'static,
    {
        Route {
            method: "get",
            path,
            about,
            handler: routing::get(handler),
            body_bytes_max: COMMAND_BYTES_MAX,
            describe: <H as Described<P>>::describe,
        }
    }

    fn post<H, T, P>(path: &'static str, about: &'static str, handler: H) -> Route
    where
        H: Handler<T, Arc<Local>> + Described<P>,
        T: 'static,
    {
        Route {
            method: "post",
            path,
            about,
            handler: routing::post(handler),
            body_bytes_max: COMMAND_BYTES_MAX,
            describe: <H as Described<P>>::describe,
        }
    }
}

/// Every route that needs the token.
fn routes() -> Vec<Route> {
    let parts = [
        register_routes(),
        store_routes(),
        access::routes(),
        approvals::routes(),
        customers::routes(),
        day::routes(),
        employees::routes(),
        prices::routes(),
        printer::routes(),
        receipts::routes(),
        slips::routes(),
        stock::routes(),
    ];
    parts.into_iter().flatten().collect()
}

fn register_routes() -> Vec<Route> {
    vec![
        Route::get(
            "/v1/view",
            "Answers everything that the window shows, with the effect of every command that was \
             answered before.",
            view,
        ),
        Route::get(
            "/v1/status",
            "Answers the state of the lane, of its siblings and of head office.",
            status,
        ),
        Route::get(
            "/v1/events",
            "Sends what changes as server-sent events: `event` with a LaneEvent for each event \
             that became durable, `view` with a LaneView whenever what is shown changes, and \
             `missed` if the reader was too slow and has to read /v1/view.",
            events,
        ),
        Route::post(
            "/v1/commands",
            "Carries out a command. If its answer was lost, send it again under the same id: it \
             is answered as the first time and carried out once.",
            command,
        ),
        Route::get(
            "/v1/shared",
            "Answers once the store has applied the lane's journal up to an entry, or after ten \
             seconds.",
            shared,
        ),
    ]
}

fn store_routes() -> Vec<Route> {
    vec![
        Route::get(
            "/v1/items",
            "Finds items by the words of their description, 30 at most.",
            search,
        ),
        Route::get(
            "/v1/items/{code}",
            "Looks up an item by a GTIN, a PLU, a store code or its number.",
            item,
        ),
        Route::get(
            "/v1/totals",
            "Answers the totals of each lane and business day, as the store has applied them. \
             Those by tender are only for someone who may read an X report.",
            totals,
        ),
        Route::get(
            "/v1/exceptions",
            "Answers what no rule settled and a person has to look at, the oldest first.",
            exceptions,
        ),
        Route::post(
            "/v1/exceptions/{number}/settle",
            "Records what a manager did about an exception. The first decision stands.",
            settle,
        ),
        Route::post(
            "/v1/invitations",
            "Invites one lane to join the store.",
            invite,
        ),
        Route::post(
            "/v1/lanes/{lane}/retire",
            "Removes a lane from the store for good. A manager has to confirm it.",
            retire,
        ),
        Route {
            body_bytes_max: IMPORT_BYTES_MAX,
            ..Route::post(
                "/v1/import",
                "Imports reference data: a CSV file, plain or gzip, or a TOML file of promotions \
                 or settings, at most 256 MiB. Answers lines of JSON: progress while it works, \
                 the report last.",
                import,
            )
        },
    ]
}

/// Serves until the listener's task is ended.
pub async fn serve(listener: TcpListener, lane: Lane, token: String) -> std::io::Result<()> {
    let local = Arc::new(Local { lane, token });
    let routes = routes()
        .into_iter()
        .fold(Router::new(), |router, route| {
            tracing::debug!(route.method, route.path, "the local API takes");
            let limit = DefaultBodyLimit::max(route.body_bytes_max);
            router.route(route.path, route.handler.layer(limit))
        })
        .layer(middleware::from_fn_with_state(local.clone(), authorize))
        .route(DESCRIPTION_PATH, routing::get(openapi))
        .with_state(local);
    let listener = axum::serve::ListenerExt::tap_io(listener, |stream| {
        if let Err(error) = stream.set_nodelay(true) {
            tracing::debug!(%error, "answers may be delayed");
        }
    });
    axum::serve(listener, routes).await
}

/// A request without the right token.
#[derive(Serialize, JsonSchema)]
#[serde(tag = "problem", rename_all = "kebab-case")]
enum TokenProblem {
    Unauthorized { message: &'static str },
}

async fn authorize(State(local): Shared, request: Request, next: Next) -> Response {
    let given = request
        .headers()
        .get(header::AUTHORIZATION)
        .and_then(|value| value.to_str().ok())
        .and_then(|value| value.strip_prefix("Bearer "));
    let expected = blake3::hash(local.token.as_bytes());
    // Hashes compare in constant time.
    if given.is_some_and(|given| blake3::hash(given.as_bytes()) == expected) {
        return next.run(request).await;
    }
    let message =
        "Send the token of the lane's folder (file api-token) as 'Authorization: Bearer'.";
    let problem = TokenProblem::Unauthorized { message };
    (StatusCode::UNAUTHORIZED, Json(problem)).into_response()
}

async fn openapi() -> Json<&'static Value> {
    Json(&DESCRIPTION)
}

async fn view(State(local): Shared) -> Json<LaneView> {
    Json(local.lane.shown().await.as_ref().clone())
}

async fn status(State(local): Shared) -> Json<LaneStatus> {
    Json(local.lane.shown().await.status.clone())
}

async fn command(
    State(local): Shared,
    Json(request): Json<CommandRequest>,
) -> Result<Json<Done>, Failure> {
    answered(local.lane.command(request).await)
}

/// What a lane answered to what it was to carry out.
fn answered(answer: Answer) -> Result<Json<Done>, Failure> {
    answer.map(Json).map_err(failure)
}

fn failure(problem: Problem) -> Failure {
    let status = match problem {
        Problem::Refused { .. } => StatusCode::CONFLICT,
        Problem::Stopped { .. } | Problem::Unavailable { .. } => StatusCode::SERVICE_UNAVAILABLE,
    };
    Failure(status, problem)
}

async fn events(State(local): Shared) -> Sse<impl Stream<Item = Result<Event, Infallible>>> {
    let facts = BroadcastStream::new(local.lane.events()).map(|event| match event {
        Ok(event) => sse("event", event.as_ref() as &LaneEvent),
        // The listener was too slow: it has to read the view anew.
        Err(_) => Event::default().event("missed").data("{}"),
    });
    let views = WatchStream::new(local.lane.view()).map(|view| sse("view", view.as_ref()));
    let all = futures::stream::select(facts, views).map(Ok);
    Sse::new(all).keep_alive(KeepAlive::default())
}

impl<S> Answered for Sse<S> {
    fn describe(operation: &mut Operation<'_>) {
        // What the events hold is named by the words of the route.
        operation.answer_schema::<LaneEvent>();
        operation.answer_schema::<LaneView>();
        operation.answers(json!({ "text/event-stream": { "schema": { "type": "string" } } }));
    }
}

fn sse<T: Serialize>(kind: &str, value: &T) -> Event {
    let event = Event::default().event(kind);
    event.json_data(value).unwrap_or_default()
}

#[derive(Deserialize, JsonSchema)]
struct SharedQuery {
    /// The number of the entry.
    seq: u64,
}

/// How far the store has applied this lane's journal.
#[derive(Serialize, JsonSchema)]
struct Applied {
    /// The number of the last entry that is applied.
    applied_seq: u64,
}

async fn shared(
    State(local): Shared,
    Query(query): Query<SharedQuery>,
) -> Result<Json<Applied>, Failure> {
    let applied = local.lane.wait_shared(query.seq, SHARED_LIMIT).await;
    let applied_seq = applied.map_err(unavailable)?;
    Ok(Json(Applied { applied_seq }))
}

#[derive(Deserialize, JsonSchema)]
struct ItemQuery {
    /// Words, all of which the description has.
    search: String,
}

async fn search(
    State(local): Shared,
    Query(query): Query<ItemQuery>,
) -> Result<Json<Vec<ItemFound>>, Failure> {
    let found = local.lane.search(&query.search).await;
    Ok(Json(found.map_err(unavailable)?))
}

async fn item(State(local): Shared, Path(code): Path<String>) -> Result<Json<Item>, Failure> {
    match item_of_code(&local, &code)? {
        Some(item) => Ok(Json(item)),
        None => Err(not_found(&local, missing::ITEM)),
    }
}

/// The item that a code stands for.
fn item_of_code(local: &Local, code: &str) -> Result<Option<Item>, Failure> {
    let this_year = local.lane.view().borrow().now.year();
    let found = local.lane.read(|tables| {
        let store = StoreView::new(tables);
        let settings = store.settings();
        let internal = store.item_by_code(&ItemCode::Internal(code.to_owned()));
        let found = internal.or_else(|| {
            let rules = CodeRules {
                layouts: &settings.embedded_codes,
                currency: settings.currency,
                this_year,
            };
            match ScannedCode::parse(code, &rules).ok()? {
                ScannedCode::Item(scanned) => store.item_by_code(&scanned.code),
                ScannedCode::Coupon(_) => None,
            }
        });
        store.check()?;
        Ok(found)
    });
    found.map_err(unavailable)
}

/// What one lane took on one business day.
#[derive(Serialize, JsonSchema)]
struct TotalRow {
    day: BusinessDay,
    lane: LaneId,
    lane_number: Option<u32>,
    lane_name: Option<String>,
    total: DayTotal,
}

/// How much was taken with each tender says what should be in a drawer: only who may have a report is told.
async fn totals(State(local): Shared) -> Result<Json<Vec<TotalRow>>, Failure> {
    let is_told = day::allowed(&local, Permission::ReportX).is_ok();
    let (totals, lanes) = local
        .lane
        .read(|tables| {
            let store = StoreView::new(tables);
            Ok((store.totals()?, store.lanes()?))
        })
        .map_err(unavailable)?;
    let rows: Vec<_> = totals
        .into_iter()
        .map(|(day, lane, mut total)| {
            if !is_told {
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

/// An exception as a person reads it.
#[derive(Serialize, JsonSchema)]
struct Exception {
    number: u64,
    /// None while it is open.
    settled: Option<ledger::Settlement>,
    kind: ExceptionKind,
    /// The entry of the store's log at which it was found.
    index: u64,
    /// The lane that it is about.
    lane: Option<LaneId>,
    /// The entry of that lane's journal.
    seq: Option<Seq>,
    /// What happened, in a few words.
    headline: String,
    /// In the language of the store, like the headline.
    message: String,
}

impl Exception {
    fn said(record: ExceptionRecord, language: Language) -> Exception {
        Exception {
            number: record.number,
            settled: record.settled,
            kind: record.kind,
            index: record.index,
            lane: record.lane,
            seq: record.seq,
            headline: record.kind.headline().said(language).to_owned(),
            message: record.message.said(language),
        }
    }
}

async fn exceptions(State(local): Shared) -> Result<Json<Vec<Exception>>, Failure> {
    let list = local
        .lane
        .read(|tables| StoreView::new(tables).exception_list());
    let list = list.map_err(unavailable)?.into_iter();
    let said = list.map(|record| Exception::said(record, local.language()));
    Ok(Json(said.collect()))
}

/// A manager's decision on an exception.
#[derive(Deserialize, JsonSchema)]
struct Settling {
    /// The number of a manager.
    manager: String,
    pin: Pin,
    /// What was done about it; up to 500 characters are kept.
    decision: String,
    /// For a `record-conflict`: whether head office's version takes effect after all.
    #[serde(default)]
    takes_published: bool,
}

/// The exception that was settled.
#[derive(Serialize, JsonSchema)]
struct SettledException {
    number: u64,
}

async fn settle(
    State(local): Shared,
    Path(number): Path<u64>,
    Json(settling): Json<Settling>,
) -> Result<Json<SettledException>, Failure> {
    let given = Authorization::Manager(settling.manager.as_str().into(), settling.pin);
    let manager = local.lane.authorize(&given).await.map_err(failure)?;
    let settled = local
        .lane
        .settle(
            manager,
            number,
            &settling.decision,
            settling.takes_published,
        )
        .await;
    settled.map_err(|problem| Failure(StatusCode::CONFLICT, problem))?;
    Ok(Json(SettledException { number }))
}

/// Who confirms that a lane is removed.
#[derive(Deserialize, JsonSchema)]
struct Retiring {
    /// The number of a manager.
    manager: String,
    pin: Pin,
}

/// The lane that was removed.
#[derive(Serialize, JsonSchema)]
struct RetiredLane {
    lane: LaneId,
}

async fn retire(
    State(local): Shared,
    Path(lane): Path<LaneId>,
    Json(retiring): Json<Retiring>,
) -> Result<Json<RetiredLane>, Failure> {
    let given = Authorization::Manager(retiring.manager.as_str().into(), retiring.pin);
    let manager = local.lane.authorize(&given).await.map_err(failure)?;
    match local
        .lane
        .retire(lane, &manager)
        .await
        .map_err(unavailable)?
    {
        Outcome::Refused { reason: message } => Err(Failure(
            StatusCode::CONFLICT,
            Problem::Unavailable { message },
        )),
        _ => Ok(Json(RetiredLane { lane })),
    }
}

async fn invite(State(local): Shared, Author(author): Author) -> Result<Json<Invitation>, Failure> {
    let code = local.lane.invite_as(&author).await.map_err(failure)?;
    let network = &local.lane.providers().network;
    let addresses: Vec<String> = network
        .local_addresses()
        .into_iter()
        .map(|address| format!("{address}/p2p/{}", network.local_peer()))
        .collect();
    Ok(Json(Invitation {
        code: code.text(),
        valid_minutes: INVITATION_MINUTES,
        addresses,
    }))
}

#[derive(Deserialize, JsonSchema)]
struct ImportQuery {
    /// Only say what would change.
    #[serde(default)]
    dry_run: bool,
    /// What columns mean, as a JSON object such as `{"Preis": "price"}`; an empty field leaves a column out.
    #[serde(default)]
    map: Option<String>,
    /// What the file holds. The header says it if this is left out.
    #[serde(default)]
    #[schemars(schema_with = "import_kinds")]
    kind: Option<String>,
}

fn import_kinds(_: &mut SchemaGenerator) -> Schema {
    let rows = ImportKind::ALL.into_iter().map(ImportKind::name);
    let names: Vec<&str> = rows.chain(["promotions", "settings"]).collect();
    json_schema!({ "type": "string", "enum": names })
}

/// Lines of JSON, as an import makes them.
struct ImportLines(ReceiverStream<String>);

impl IntoResponse for ImportLines {
    fn into_response(self) -> Response {
        let body = Body::from_stream(self.0.map(Ok::<_, Infallible>));
        ([(header::CONTENT_TYPE, "application/x-ndjson")], body).into_response()
    }
}

impl Answered for ImportLines {
    fn describe(operation: &mut Operation<'_>) {
        let line = operation.answer_schema::<ImportLine<ImportReport>>();
        operation.answers(json!({ "application/x-ndjson": { "schema": line } }));
    }
}

async fn import(
    State(local): Shared,
    Author(author): Author,
    Query(query): Query<ImportQuery>,
    body: Bytes,
) -> Result<ImportLines, Failure> {
    let map = serde_json::from_str(query.map.as_deref().unwrap_or("{}")).map_err(|error| {
        let message = format!("The map is no JSON object of columns and fields: {error}.");
        Failure(StatusCode::BAD_REQUEST, Problem::Unavailable { message })
    })?;
    let source = ImportSource {
        map,
        dry_run: query.dry_run,
        kind: query.kind,
        author,
        bytes: body,
    };
    let (lines, receiver) = tokio::sync::mpsc::channel::<String>(PROGRESS_MAX);
    let lane = local.lane.clone();
    tokio::spawn(async move {
        let progress = lines.clone();
        let report = import::import(&lane, source, &mut |done| {
            // A reader that falls behind misses progress, never the report.
            let _ = progress.try_send(json_line(&ImportLine::Progress(done)));
        })
        .await;
        let last = match report {
            Ok(report) => ImportLine::Report(report),
            Err(error) => ImportLine::Error(error.to_string()),
        };
        let _ = lines.send(json_line(&last)).await;
    });
    Ok(ImportLines(ReceiverStream::new(receiver)))
}

fn json_line(line: &ImportLine<ImportReport>) -> String {
    format!("{}\n", json!(line))
}
