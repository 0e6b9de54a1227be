//! `/metrics`, which the local API serves with its token, and a separate listener serves without one.

use std::net::SocketAddr;
use std::time::Duration;

use axum::extract::State;
use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse;
use lane::Lane;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";
const BIND_RETRY_DELAY: Duration = Duration::from_secs(30);
const CONNECTIONS_MAX: usize = 8;
const REQUEST_BYTES_MAX: u64 = 8192;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// The least time between two connections.
const ACCEPT_INTERVAL: Duration = Duration::from_millis(50);

pub(crate) async fn scrape(lane: State<Lane>) -> impl IntoResponse {
    (
        [(CONTENT_TYPE, OPEN_METRICS)],
        lane.monitoring.metrics_text().await,
    )
}

/// Serves only `/metrics` at `address`, until the future is dropped.
///
/// This faces the network from the process that sells, so it answers one request per connection and limits
/// their number, rate and duration. An unavailable address is logged and tried again.
pub async fn serve_metrics(address: SocketAddr, lane: Lane) {
    let listener = loop {
        match TcpListener::bind(address).await {
            Ok(listener) => break listener,
            Err(error) => tracing::warn!(%error, %address, "cannot serve metrics: check --metrics"),
        }
        tokio::time::sleep(BIND_RETRY_DELAY).await;
    };
    let mut connections = JoinSet::new();
    loop {
        if connections.len() == CONNECTIONS_MAX {
            connections.join_next().await;
        }
        if let Ok((stream, _)) = listener.accept().await {
            connections.spawn(tokio::time::timeout(
                REQUEST_TIMEOUT,
                respond(stream, lane.clone()),
            ));
        }
        tokio::time::sleep(ACCEPT_INTERVAL).await;
    }
}

async fn respond(mut stream: TcpStream, lane: Lane) -> std::io::Result<()> {
    let mut lines = BufReader::new((&mut stream).take(REQUEST_BYTES_MAX)).lines();
    let request = lines.next_line().await?.unwrap_or_default();
    while lines
        .next_line()
        .await?
        .is_some_and(|line| !line.is_empty())
    {}
    let (status, body) = if request.split([' ', '?']).take(2).eq(["GET", "/metrics"]) {
        ("200 OK", lane.monitoring.metrics_text().await)
    } else {
        (
            "404 Not Found",
            "Only /metrics is served here.\n".to_owned(),
        )
    };
    let response = format!(
        "HTTP/1.1 {status}\r\nContent-Type: {OPEN_METRICS}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{body}",
        body.len()
    );
    stream.write_all(response.as_bytes()).await
}
