//! `/metrics`, which the local API serves with its token, and a separate listener serves without one.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse;
use lane::Lane;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";
const BIND_RETRY_DELAY: Duration = Duration::from_secs(30);
const REQUEST_BYTES_MAX: u64 = 8192;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// How long the metrics are reused, which limits the work that a flood of requests can cause.
const REUSE_PERIOD: Duration = Duration::from_millis(50);

/// A lane's metrics, and the time until which they are reused.
struct Cache {
    lane: Lane,
    latest: Mutex<(Arc<str>, Instant)>,
}

impl Cache {
    async fn text(&self) -> Arc<str> {
        let mut latest = self.latest.lock().await;
        if Instant::now() >= latest.1 {
            let text = self.lane.monitoring.metrics_text().await;
            *latest = (text.into(), Instant::now() + REUSE_PERIOD);
        }
        latest.0.clone()
    }
}

pub(crate) async fn scrape(lane: State<Lane>) -> impl IntoResponse {
    (
        [(CONTENT_TYPE, OPEN_METRICS)],
        lane.monitoring.metrics_text().await,
    )
}

/// Serves only `/metrics` at `address`, until the future is dropped.
///
/// This faces the network from the process that sells, so it answers one request per connection and limits
/// their number and duration. An unavailable address is logged and tried again.
pub async fn serve_metrics(address: SocketAddr, lane: Lane) {
    let listener = loop {
        match TcpListener::bind(address).await {
            Ok(listener) => break listener,
            Err(error) => tracing::warn!(%error, %address, "cannot serve metrics: check --metrics"),
        }
        tokio::time::sleep(BIND_RETRY_DELAY).await;
    };

    let cache = Arc::new(Cache {
        lane,
        latest: Mutex::new((Arc::default(), Instant::now())),
    });
    let serve = move |stream, _| timeout(REQUEST_TIMEOUT, respond(stream, cache.clone()));
    acceptor::serve(listener, serve).await;
}

async fn respond(mut stream: TcpStream, cache: Arc<Cache>) -> std::io::Result<()> {
    let mut lines = BufReader::new((&mut stream).take(REQUEST_BYTES_MAX)).lines();
    let request = lines.next_line().await?.unwrap_or_default();
    while lines
        .next_line()
        .await?
        .is_some_and(|line| !line.is_empty())
    {}
    let (status, body) = if request.split([' ', '?']).take(2).eq(["GET", "/metrics"]) {
        ("200 OK", cache.text().await)
    } else {
        ("404 Not Found", "Only /metrics is served here.\n".into())
    };
    let response = format!(
        "HTTP/1.1 {status}\r\nContent-Type: {OPEN_METRICS}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{body}",
        body.len()
    );
    stream.write_all(response.as_bytes()).await
}
