//! Charges each request to its caller's [budget](super::budgets), and limits its duration.
//!
//! A request is a stranger's until its headers have authenticated it, which happens before any of its body is read.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use axum::Extension;
use axum::body::{Body, BodyDataStream, Bytes, HttpBody};
use axum::extract::{FromRequestParts, Request, State};
use axum::http::header::{CONNECTION, EXPECT};
use axum::http::request::Parts;
use axum::http::{Extensions, HeaderValue, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use futures::StreamExt;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout, timeout_at};
use wire::MESSAGE_BYTES_MAX;

use super::budgets::{Budget, Budgets, Holding, Party, Place, Turn};
use super::connections::Connection;
use super::{AppState, Problem};

/// A body up to this size is not counted, so sales and heartbeats arrive while large uploads are refused.
pub(super) const SMALL_BODY_BYTES: usize = 4 * 1024;
/// The memory for a piece of a body besides its bytes.
const CHUNK_OVERHEAD_BYTES: usize = 64;

/// The timeout for a request with a short body. It is longer than a long poll.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// How long a body may pause, and how far it may fall behind the minimum rate.
const BODY_PAUSE_MAX: Duration = Duration::from_secs(30);
/// The minimum rate is low so that slow lines work.
const BYTES_PER_SECOND_MIN: usize = 1_000;
/// How long the body of a postponed request is discarded before its connection is closed.
const DISCARD_TIMEOUT: Duration = Duration::from_secs(5);

/// A request's claim on a budget. Every request carries it as an extension.
#[derive(Clone)]
pub(super) struct Admission(Arc<Admitted>);

struct Admitted {
    budgets: Arc<Budgets>,
    connection: Connection,
    caller: OnceLock<(Arc<Budget>, Place)>,
    body: Mutex<IncomingBody>,
    /// The reason why the body was cut off. It replaces the handler's response.
    refusal: OnceLock<Problem>,
}

struct IncomingBody {
    chunks: BodyDataStream,
    /// The time by which the next chunk must arrive to keep up with the minimum rate.
    due: Instant,
    /// The memory that the chunks have taken so far.
    bytes: usize,
    holding: Option<Holding>,
}

impl Admission {
    pub fn of(extensions: &Extensions) -> Result<Admission, Problem> {
        let admission = extensions.get::<Admission>().cloned();
        admission.ok_or_else(|| Problem::internal("a route lacks its limits"))
    }

    /// Moves the request from the strangers' budget to that of the caller who has authenticated it.
    pub fn identify(&self, party: Party) -> Result<(), Problem> {
        let entered = self.0.budgets.enter(party)?;
        let is_first = self.0.caller.set(entered).is_ok();
        debug_assert!(is_first, "a request has one caller");

        self.0.connection.work();
        Ok(())
    }

    /// Waits for one of the caller's turns. A stranger must not hold one while their body arrives.
    pub async fn turn(&self) -> Turn {
        self.budget().turn().await
    }

    fn budget(&self) -> &Arc<Budget> {
        match self.0.caller.get() {
            Some((budget, _)) => budget,
            None => &self.0.budgets.strangers,
        }
    }

    fn hold(&self) -> Holding {
        Holding::new(self.budget().clone(), self.0.connection.clone())
    }

    async fn next_chunk(&self) -> Result<Option<Bytes>, Problem> {
        let mut body = self.0.body.lock().await;
        self.0.connection.wait();

        let deadline = body.due.min(Instant::now() + BODY_PAUSE_MAX);
        let chunk = timeout_at(deadline, body.chunks.next()).await;
        let chunk = chunk
            .map_err(|_| body_too_slow())?
            .transpose()
            .map_err(|error| {
                Problem::bad_request(format!("The request was cut off ({error}): send it again."))
            })?;
        let Some(chunk) = chunk else {
            if self.0.caller.get().is_some() {
                self.0.connection.work();
            }
            return Ok(None);
        };

        body.due += transfer_time(chunk.len());
        body.bytes += chunk.len() + CHUNK_OVERHEAD_BYTES;
        let total = body.bytes;
        if total > SMALL_BODY_BYTES {
            body.holding
                .get_or_insert_with(|| self.hold())
                .receive(total)?;
        }

        // Even a chunk of one byte would keep the connection's whole buffer alive.
        Ok(Some(Bytes::copy_from_slice(&chunk)))
    }

    fn into_body(self) -> Body {
        let chunks = futures::stream::try_unfold(self, |admission| async move {
            match admission.next_chunk().await {
                Ok(chunk) => Ok(chunk.map(|chunk| (chunk, admission))),
                Err(problem) => {
                    admission.0.refusal.get_or_init(|| problem);
                    Err(std::io::Error::other("the body was refused"))
                }
            }
        });
        Body::from_stream(chunks)
    }

    /// Reads the rest of the body without keeping it, and returns whether it has ended.
    async fn discard_body(&self) -> bool {
        let mut body = self.0.body.lock().await;
        body.holding = None;

        let discard = async { while let Some(Ok(_)) = body.chunks.next().await {} };
        timeout(DISCARD_TIMEOUT, discard).await.is_ok()
    }

    /// Counts a large response against the caller's memory until it has been sent.
    async fn charge(&self, response: Response) -> Response {
        let length = response.body().size_hint().exact();
        if length.is_none_or(|length| length <= SMALL_BODY_BYTES as u64) {
            return response;
        }

        let (parts, body) = response.into_parts();
        let bytes = match axum::body::to_bytes(body, usize::MAX).await {
            Ok(bytes) => bytes,
            Err(error) => return Problem::internal(error).into_response(),
        };

        self.0.body.lock().await.holding = None;

        // The work is done, so even a response that exceeds the budget by itself is sent.
        let mut holding = self.hold();
        holding.grow_to(bytes.len());
        let unsent = Bytes::from_owner(Unsent {
            bytes,
            _holding: holding,
        });
        Response::from_parts(parts, Body::from(unsent))
    }
}

impl<S: Sync> FromRequestParts<S> for Admission {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Admission, Problem> {
        Admission::of(&parts.extensions)
    }
}

impl openapi::DescribeRequest for Admission {
    fn describe(_: &mut openapi::Operation<'_>) {}
}

struct Unsent {
    bytes: Bytes,
    _holding: Holding,
}

impl AsRef<[u8]> for Unsent {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

/// Applies the limits to a request.
pub(super) async fn admit(
    State(state): State<AppState>,
    Extension(connection): Extension<Connection>,
    request: Request,
    next: Next,
) -> Response {
    connection.wait();

    let (mut parts, body) = request.into_parts();
    let declared = body.size_hint().exact();
    let declared = declared.and_then(|bytes| usize::try_from(bytes).ok());
    let limit =
        REQUEST_TIMEOUT + transfer_time(declared.unwrap_or(usize::MAX).min(MESSAGE_BYTES_MAX));
    let awaits_continue = parts.headers.contains_key(EXPECT);

    let admission = Admission(Arc::new(Admitted {
        budgets: state.budgets,
        connection: connection.clone(),
        caller: OnceLock::new(),
        body: Mutex::new(IncomingBody {
            chunks: body.into_data_stream(),
            due: Instant::now() + BODY_PAUSE_MAX,
            bytes: 0,
            holding: None,
        }),
        refusal: OnceLock::new(),
    }));
    parts.extensions.insert(admission.clone());
    let request = Request::from_parts(parts, admission.clone().into_body());

    let response = timeout(limit, next.run(request)).await;
    let mut response = match (response, admission.0.refusal.get()) {
        (_, Some(problem)) => problem.clone().into_response(),
        (Ok(response), None) => response,
        (Err(_), None) => unfinished().into_response(),
    };
    connection.wait();

    // A client that is still sending would see a closed connection, and not the request to come back later.
    let is_usable = match response.status() {
        StatusCode::SERVICE_UNAVAILABLE => !awaits_continue && admission.discard_body().await,
        StatusCode::REQUEST_TIMEOUT => false,
        _ => true,
    };
    if !is_usable {
        response
            .headers_mut()
            .insert(CONNECTION, HeaderValue::from_static("close"));
    }

    // A stranger gets one response per connection, and then waits in line to be accepted again. Pipelined requests on
    // many connections would otherwise take all of the CPU time.
    if admission.0.caller.get().is_none() && response.status() != StatusCode::SERVICE_UNAVAILABLE {
        let connection = response.headers_mut().entry(CONNECTION);
        connection.or_insert(HeaderValue::from_static("close"));
    }
    admission.charge(response).await
}

fn transfer_time(bytes: usize) -> Duration {
    Duration::from_secs_f64(bytes as f64 / BYTES_PER_SECOND_MIN as f64)
}

fn body_too_slow() -> Problem {
    let message = "The request arrived too slowly and changed nothing: send it again.";
    Problem::new(StatusCode::REQUEST_TIMEOUT, message)
}

/// A slow body is refused earlier, so this delay is head office's own. The handler may still be running.
fn unfinished() -> Problem {
    let message = "Head office or its database did not respond in time. The request may still take effect: \
                   check whether it has before you send it again.";
    Problem::new(StatusCode::SERVICE_UNAVAILABLE, message)
}
