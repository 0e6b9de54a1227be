//! The head office HTTP server. Lanes exchange signed CBOR messages with it. Operators and programs use JSON and
//! a bearer token.
//!
//! Each area registers its routes in [`all_routes`]. A process keeps no authoritative state in memory, so any
//! number of processes can share a PostgreSQL database.

mod access;
mod backups;
mod books;
mod budgets;
mod caller;
mod card_results;
mod connections;
mod customers;
mod description;
mod enrollment;
mod feeds;
mod health;
mod journals;
mod limits;
mod metrics;
mod pages;
mod problem;
mod publishing;
mod routes;
mod sharing;
mod signed;
mod startup;
mod stock;
mod unpacked_size;

use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use axum::Router;
use axum::body::Bytes;
use axum::extract::DefaultBodyLimit;
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::middleware::{from_fn_with_state, map_response};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use futures::future::BoxFuture;
use hq::HeadOffice;
use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use wire::MESSAGE_BYTES_MAX;

use crate::HqAddress;
use crate::signals::Signals;
use crate::token::Token;
pub use access::AddedUser;
use caller::Caller;
pub use enrollment::{EnrollmentCodeRequest, IssuedEnrollmentCode, RevocationRequest};
pub use pages::{HqPages, HqPeer, HqServices};
pub(crate) use problem::{Problem, ProblemBody};
pub use publishing::{PublicationUpload, PublishResponse, RegionRequest, RegionResponse};
use routes::Routes;
use signed::SignedRequest;
pub use startup::{HqConfig, RunningHq, ServeError, serve};

const DESCRIPTION_PATH: &str = "/v1/openapi.json";

type CborResult<T> = Result<Cbor<T>, Problem>;

type JsonResult<T> = Result<axum::Json<T>, Problem>;

/// The state that the requests and tasks of one process share.
#[derive(Clone)]
pub(crate) struct AppState {
    pub hq: HeadOffice,
    pub signals: Signals,
    pub metrics: Arc<metrics::Metrics>,
    /// The address at which stores reach head office: the configured one, or else the one it listens on.
    pub address: Arc<HqAddress>,
    admin_token: Token,
    card_webhook: Option<cards::WebhookVerifier>,
    budgets: Arc<budgets::Budgets>,
    upload_load: Arc<journals::UploadLoad>,
    hashing: Arc<access::HashingQueue>,
    /// Closed when the server starts to shut down.
    running: watch::Receiver<()>,
}

impl AppState {
    /// Completes when the server starts to shut down.
    pub async fn stopping(&self) {
        // Nothing is ever sent, so this waits until the sender is dropped.
        let _ = self.running.clone().changed().await;
    }
}

fn all_routes(state: &AppState) -> Routes {
    let mut routes = Routes::new(state.clone());
    access::routes(&mut routes);
    backups::routes(&mut routes);
    card_results::routes(&mut routes);
    customers::routes(&mut routes);
    enrollment::routes(&mut routes);
    feeds::routes(&mut routes);
    health::routes(&mut routes);
    journals::routes(&mut routes);
    metrics::routes(&mut routes);
    publishing::routes(&mut routes);
    sharing::routes(&mut routes);
    stock::routes(&mut routes);
    books::routes(&mut routes);
    routes
}

/// Returns the router, and the periodic tasks for the caller to spawn.
fn application(state: &AppState, pages: Option<HqPages>) -> (Router, Vec<BoxFuture<'static, ()>>) {
    let routes = all_routes(state);
    let description = Bytes::from(routes.description.finish().to_string());
    let description = ([(CONTENT_TYPE, "application/json")], description);
    let unknown_path = Problem::new(
        StatusCode::NOT_FOUND,
        format!(
            "Not found: head office's paths begin with /v1/, and {DESCRIPTION_PATH} lists them."
        ),
    );
    let router = routes
        .router
        .route(DESCRIPTION_PATH, get(description))
        .layer(from_fn_with_state(
            state.clone(),
            signed::withhold_if_revoked,
        ))
        .layer(DefaultBodyLimit::max(MESSAGE_BYTES_MAX))
        .layer(map_response(problem::convert_rejection))
        .fallback_service(pages::fallback(state, pages, unknown_path))
        .layer(from_fn_with_state(state.clone(), limits::admit))
        .layer(from_fn_with_state(state.clone(), metrics::observe))
        .with_state(state.clone());
    (router, routes.tasks)
}

/// The query of a list that has no filters.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct PageQuery {
    /// The `next` value of the previous page.
    after: Option<String>,
    /// The size of the page. The default is 200, and the maximum is 1,000.
    limit: Option<usize>,
}

/// A response in compressed CBOR.
pub(crate) struct Cbor<T>(pub(crate) T);

impl<T: Serialize> IntoResponse for Cbor<T> {
    fn into_response(self) -> Response {
        match wire::encode_compressed(&self.0) {
            Ok(body) => ([(CONTENT_TYPE, "application/cbor")], body).into_response(),
            Err(error) => Problem::internal(error).into_response(),
        }
    }
}

fn decode_cbor<T: DeserializeOwned>(body: &[u8]) -> Result<T, Problem> {
    wire::decode_request(body).map_err(|error| {
        Problem::bad_request(format!(
            "The request cannot be read ({error}). If its sender runs a newer release, upgrade \
             head office."
        ))
    })
}

fn parse_id<T: std::str::FromStr<Err = model::IdError>>(text: &str) -> Result<T, Problem> {
    text.parse().map_err(Problem::bad_request)
}

fn random_bytes<const N: usize>() -> Result<[u8; N], Problem> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(Problem::internal)?;
    Ok(bytes)
}

/// Returns head office's wall-clock time in Unix milliseconds.
pub fn now_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    since.map_or(0, |since| {
        u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
    })
}
