//! Tests the HTTP link against servers that respond correctly, incorrectly, or not at all.

use std::time::Duration;

use axum::Router;
use axum::body::Bytes;
use axum::extract::Path;
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::routing::{get, post};
use hq_http::{HqAddress, HttpHqLink};
use ledger::{LaneId, StoreId};
use sync::{HqLink, HqLinkError, SyncLink};
use tokio::net::TcpListener;
use wire::{HqAck, HqBatch, HqManifest, HqReceiptResponse};

use crate::enrollment::assert_refused;
use crate::office::assert_contains;

const STORE: StoreId = StoreId([0xab; 16]);

fn ack() -> HqAck {
    HqAck {
        found: [(LaneId([1; 16]), ledger::Head::default())].into(),
        ..HqAck::default()
    }
}

/// Listens on a free local port.
pub async fn listen() -> (TcpListener, u16) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    (listener, port)
}

pub async fn serve(router: Router) -> String {
    let (listener, port) = listen().await;
    tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
    format!("http://127.0.0.1:{port}")
}

/// Holds long polls until `topic` changes. Panics if one of them ends without any news.
pub async fn wait_for_news(
    link: &HttpHqLink,
    store: StoreId,
    topic: wire::HqTopic,
) -> Result<(), HqLinkError> {
    let mut poll = wire::HqPoll::default();
    poll.seen = link.poll(store, poll.clone()).await?.versions;
    poll.wait_ms = u64::MAX;
    loop {
        let held = tokio::time::timeout(
            wire::HQ_HEARTBEAT_INTERVAL / 4,
            link.poll(store, poll.clone()),
        );
        let versions = held.await.expect("a signal ends the poll")?.versions;
        assert_ne!(versions, poll.seen);
        if versions.topics[topic as usize] != poll.seen.topics[topic as usize] {
            return Ok(());
        }
        poll.seen = versions;
    }
}

pub fn link_to(url: &str) -> HttpHqLink {
    HttpHqLink::new(&url.parse().unwrap(), &[1; 32]).unwrap()
}

async fn deliver_to(url: &str) -> Result<HqAck, HqLinkError> {
    link_to(url).deliver(HqBatch::empty(STORE)).await
}

#[tokio::test]
async fn delivers_a_batch_and_returns_the_response() {
    async fn take(Path(store): Path<String>, headers: HeaderMap, body: Bytes) -> Vec<u8> {
        assert_eq!(store, "ab".repeat(16));
        assert!(headers.contains_key("signature"));
        assert_eq!(
            wire::decode::<HqBatch>(&body).unwrap(),
            HqBatch::empty(STORE)
        );
        wire::encode(&ack()).unwrap()
    }
    let routes = Router::new().route("/v1/stores/{store}/batches", post(take));
    let plain = serve(routes.clone()).await;
    assert_eq!(deliver_to(&plain).await, Ok(ack()));
    // Head office may be served under a path prefix on a shared server.
    let nested = serve(Router::new().nest("/lanemesh", routes)).await;
    for url in [format!("{nested}/lanemesh"), format!("{nested}/lanemesh/")] {
        assert_eq!(deliver_to(&url).await, Ok(ack()));
    }
}

#[tokio::test]
async fn error_responses_become_readable_messages() {
    async fn check(status: u16, body: impl Into<Vec<u8>>, expected: &str) {
        let status = StatusCode::from_u16(status).unwrap();
        let body = body.into();
        let url = serve(Router::new().fallback((status, body))).await;
        let message = deliver_to(&url).await.unwrap_err().to_string();
        let message = message.replace(&url, "URL");
        assert!(message.starts_with(expected), "{message}");
    }
    let refused = "head office refused the store:";
    let unreachable = "head office cannot be reached:";
    check(
        401,
        r#"{"error": "The key is unknown."}"#,
        &format!("{refused} The key is unknown."),
    )
    .await;
    check(
        404,
        "not here",
        &format!("{refused} it responded with 404 Not Found not here"),
    )
    .await;
    check(
        503,
        r#"{"error": "The disk is full."}"#,
        &format!("{unreachable} The disk is full."),
    )
    .await;
    check(
        200,
        "<html>log in to the hotel's network</html>",
        &format!("{unreachable} URL sent an invalid response:"),
    )
    .await;
    check(
        200,
        vec![1; wire::MESSAGE_BYTES_MAX + 1],
        &format!("{unreachable} the response is too large"),
    )
    .await;
}

#[tokio::test]
async fn a_connection_error_includes_its_cause() {
    let (listener, port) = listen().await;
    let url = format!("http://127.0.0.1:{port}");
    drop(listener);
    let message = deliver_to(&url).await.unwrap_err().to_string();
    assert_contains(&message, "cannot be reached");
    assert!(
        message.contains("refused"),
        "the cause is included: {message}"
    );
}

#[test]
fn an_address_needs_tls_unless_it_is_loopback() {
    let check = |url: &str, expected: &str| {
        assert_contains(url.parse::<HqAddress>().unwrap_err(), expected);
    };
    check("hq.example.com:7800", "use the form https://");
    check("ftp://hq.example.com", "use the form https://");
    check("", "use the form https://");
    check("http://10.0.0.5:7800", "only on a loopback address");
    check("http://localhost.example.com", "only on a loopback address");
    check("https://hq.example.com#abc", "64 hexadecimal digits");
    for url in ["https://hq.example.com/stores", "http://[::1]:7800"] {
        assert_eq!(url.parse::<HqAddress>().unwrap().to_string(), url);
    }
}

/// The expected peer id is the one that `mesh` derives from the same secret.
#[test]
fn the_key_id_is_the_peer_id() {
    assert_eq!(
        link_to("http://localhost").peer(),
        "12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5"
    );
}

#[tokio::test]
#[ignore = "needs CA certificates; run with --include-ignored"]
async fn uses_tls_for_https_urls() {
    if !testkit::has_ca_certificates() {
        return;
    }

    let url = serve(Router::new()).await.replace("http:", "https:");
    let result = tokio::time::timeout(Duration::from_secs(20), deliver_to(&url)).await;
    assert_contains(result.unwrap().unwrap_err(), "corrupt message");
}

#[tokio::test]
async fn requests_the_next_publication() {
    let after = |uri: Uri| async move {
        assert_eq!(uri.query(), Some("after=4"));
        let publication = HqManifest {
            number: 7,
            at_ms: 0,
            author: "Ada".to_owned(),
            chunks: Vec::new(),
        };
        wire::encode(&Some(publication)).unwrap()
    };
    let publishes = Router::new().route("/v1/stores/{store}/publications", get(after));
    let fetch_next = async |routes| {
        let link = link_to(&serve(routes).await);
        let next = link.next_publication(STORE, 4).await;
        next.map(|next| next.map(|publication| publication.number))
    };
    assert_eq!(fetch_next(publishes).await, Ok(Some(7)));
    let refuses = Router::new().fallback(StatusCode::UNAUTHORIZED);
    assert_refused(fetch_next(refuses).await, "401");
}

#[tokio::test]
async fn looks_up_receipts() {
    async fn receipt(Path((store, code)): Path<(String, String)>) -> Vec<u8> {
        assert_eq!((store, code.as_str()), ("ab".repeat(16), "1-000042-K7QF"));
        let none = HqReceiptResponse { receipt: None };
        wire::encode(&none).unwrap()
    }

    let routes = Router::new().route("/v1/stores/{store}/receipts/{code}", get(receipt));
    let link = link_to(&serve(routes).await);
    assert_eq!(link.fetch_receipt(STORE, "1-000042-K7QF").await, Ok(None));

    let elsewhere = Router::new().fallback(StatusCode::NOT_FOUND);
    let link = link_to(&serve(elsewhere).await);
    let result = link.fetch_receipt(STORE, "1-000042-K7QF").await;
    assert_refused(result, "404");
}

#[tokio::test]
async fn reads_the_time_from_any_response() {
    let date = [("date", "Fri, 27 Nov 2026 10:00:00 GMT")];
    let url = serve(Router::new().fallback((StatusCode::NOT_FOUND, date))).await;
    let link = link_to(&url);
    assert_eq!(link.fetch_time_ms().await, Some(1_795_773_600_000));
}
