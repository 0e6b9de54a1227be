//! Limits the number of requests in progress, their duration, and the memory for their bodies.
//!
//! Memory for a body is reserved when a handler first reads it. That is after the request has been authenticated
//! from its headers, and before any of the body is read. A store has a limited share, so that one stolen key
//! cannot take the whole budget.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use axum::Extension;
use axum::body::{Body, BodyDataStream, Bytes, HttpBody};
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::http::header::CONNECTION;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use futures::StreamExt;
use ledger::StoreId;
use parking_lot::Mutex;
use tokio::time::{Instant, timeout, timeout_at};
use wire::MESSAGE_BYTES_MAX;

use super::connections::Connection;
use super::{AppState, DESCRIPTION_PATH, Problem};

const BODY_BYTES_MAX: usize = 64 * 1024 * 1024;
const SHARE_BYTES_MAX: usize = BODY_BYTES_MAX / 4;
/// A body up to this size needs no reservation, so sales and heartbeats arrive while large uploads wait.
pub(super) const SMALL_BODY_BYTES: usize = 4 * 1024;

/// The timeout for a request with a short body. It is longer than a long poll.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// How long a body may pause, and how far it may fall behind the minimum rate.
const BODY_PAUSE_MAX: Duration = Duration::from_secs(30);
/// The minimum rate is low so that slow lines work.
const BYTES_PER_SECOND_MIN: usize = 1_000;

/// The bytes reserved by each store. All requests that name no store share the key `None`.
pub(super) type BodyBudget = Mutex<BTreeMap<Option<StoreId>, usize>>;

/// The state that a request shares with its body. Dropping it releases the reservation.
struct Admission {
    state: AppState,
    connection: Connection,
    store: Option<StoreId>,
    /// The declared length of the body, or the maximum if there is none.
    bytes: usize,
    reserved: OnceLock<()>,
    /// The reason why the body was cut off. It replaces the handler's response.
    refusal: OnceLock<Problem>,
}

impl Admission {
    fn reserve(&self) -> Result<(), Problem> {
        if self.bytes <= SMALL_BODY_BYTES || self.reserved.get().is_some() {
            return Ok(());
        }
        let mut shares = self.state.body_budget.lock();
        let share = shares.get(&self.store).unwrap_or(&0) + self.bytes;
        if share > SHARE_BYTES_MAX || shares.values().sum::<usize>() + self.bytes > BODY_BYTES_MAX {
            return Err(Problem::busy());
        }
        shares.insert(self.store, share);
        self.state.metrics.body_bytes.inc_by(self.bytes as i64);
        self.reserved.get_or_init(|| ());
        Ok(())
    }
}

impl Drop for Admission {
    fn drop(&mut self) {
        if self.reserved.get().is_none() {
            return;
        }
        let mut shares = self.state.body_budget.lock();
        let share = shares.remove(&self.store).unwrap_or(0);
        if share > self.bytes {
            shares.insert(self.store, share - self.bytes);
        }
        self.state.metrics.body_bytes.dec_by(self.bytes as i64);
    }
}

struct BodyReader {
    admission: Arc<Admission>,
    chunks: BodyDataStream,
    /// The time by which the next chunk must arrive to keep up with the minimum rate.
    due: Instant,
}

impl BodyReader {
    async fn next_chunk(&mut self) -> Result<Option<Bytes>, Problem> {
        self.admission.reserve()?;
        self.admission.connection.wait();
        let deadline = self.due.min(Instant::now() + BODY_PAUSE_MAX);
        let chunk = timeout_at(deadline, self.chunks.next()).await;
        let chunk = chunk
            .map_err(|_| timed_out())?
            .transpose()
            .map_err(|error| {
                Problem::bad_request(format!("The request was cut off ({error}): send it again."))
            })?;
        match &chunk {
            Some(chunk) => self.due += transfer_time(chunk.len()),
            None if self.admission.connection.try_work() => {}
            None => return Err(Problem::busy()),
        }
        Ok(chunk)
    }

    fn into_body(self) -> Body {
        let chunks = futures::stream::try_unfold(self, |mut reader| async move {
            match reader.next_chunk().await {
                Ok(chunk) => Ok(chunk.map(|chunk| (chunk, reader))),
                Err(problem) => {
                    reader.admission.refusal.get_or_init(|| problem);
                    Err(std::io::Error::other("the body was refused"))
                }
            }
        });
        Body::from_stream(chunks)
    }
}

/// Applies the limits to a request.
pub(super) async fn admit(
    State(state): State<AppState>,
    Extension(connection): Extension<Connection>,
    request: Request,
    next: Next,
) -> Response {
    if !connection.try_work() {
        return refuse(Problem::busy());
    }
    let path = request.uri().path();
    let is_authenticated = path.starts_with("/v1/") && path != DESCRIPTION_PATH;
    let store = path.strip_prefix("/v1/stores/");
    let declared = request.body().size_hint().exact();
    let declared = declared.and_then(|bytes| usize::try_from(bytes).ok());
    let admission = Arc::new(Admission {
        state,
        connection,
        store: store.and_then(|rest| rest.split('/').next()?.parse().ok()),
        bytes: declared.unwrap_or(usize::MAX).min(MESSAGE_BYTES_MAX),
        reserved: OnceLock::new(),
        refusal: OnceLock::new(),
    });
    let request = request.map(|body| {
        let reader = BodyReader {
            admission: admission.clone(),
            chunks: body.into_data_stream(),
            due: Instant::now() + BODY_PAUSE_MAX,
        };
        reader.into_body()
    });
    let limit = REQUEST_TIMEOUT + transfer_time(admission.bytes);
    let response = match (
        timeout(limit, next.run(request)).await,
        admission.refusal.get(),
    ) {
        (_, Some(problem)) => refuse(problem.clone()),
        (Ok(response), None) => response,
        (Err(_), None) => refuse(timed_out()),
    };
    if is_authenticated && response.status().is_success() {
        admission.connection.mark_known();
    }
    admission.connection.wait();
    response
}

fn transfer_time(bytes: usize) -> Duration {
    Duration::from_secs_f64(bytes as f64 / BYTES_PER_SECOND_MIN as f64)
}

fn timed_out() -> Problem {
    let message = "The request took too long: send it again.";
    Problem::new(StatusCode::REQUEST_TIMEOUT, message)
}

/// Responds and closes the connection, on which the rest of the body may still be arriving.
fn refuse(problem: Problem) -> Response {
    ([(CONNECTION, "close")], problem).into_response()
}
