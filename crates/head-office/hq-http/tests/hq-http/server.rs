//! Tests of the server's startup, its limits and its monitoring routes.

use std::assert_matches;
use std::time::Duration;

use hq_http::{HqConfig, ServeError, serve};
use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::office::{TestHq, assert_contains, assert_status, config, temp_dir};

/// This is shorter than the server's own timeouts, so that they cannot make a test pass.
pub const PATIENCE: Duration = Duration::from_secs(20);

async fn open(change: impl FnOnce(&mut HqConfig)) -> TestHq {
    TestHq::open_with(temp_dir(), change).await
}

/// Opens a connection and sends `text`.
pub async fn send(office: &TestHq, text: &str) -> TcpStream {
    let port = office.local_addr().port();
    let mut stream = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
    stream.write_all(text.as_bytes()).await.unwrap();
    stream
}

/// Returns the next text that the server sends, which is empty if it has closed the connection.
pub async fn receive(stream: &mut TcpStream) -> String {
    let mut bytes = vec![0; 4096];
    let read = tokio::time::timeout(PATIENCE, stream.read(&mut bytes)).await;
    let count = read
        .expect("the server responds or disconnects")
        .unwrap_or(0);
    String::from_utf8_lossy(&bytes[..count]).into_owned()
}

pub async fn metric(office: &TestHq, name: &str) -> u64 {
    let response = office.get("/metrics").timeout(PATIENCE).send().await;
    let text = response.unwrap().text().await.unwrap();
    let prefix = format!("lanemesh_hq_{name} ");
    let value = text.lines().find_map(|line| line.strip_prefix(&prefix));
    value.expect(&text).parse().unwrap()
}

#[tokio::test]
async fn half_sent_requests_leave_head_office_reachable() {
    // Starting a server with the default settings raises this process's open-file limit for the test's sockets.
    TestHq::open().await.close().await;
    let office = open(|config| config.connections_max = 64).await;
    let token = office.token();
    let request =
        format!("GET /v1/users HTTP/1.1\r\nHost: hq\r\nAuthorization: Bearer {token}\r\n\r\n");
    let mut operator = send(&office, &request).await;
    assert!(receive(&mut operator).await.starts_with("HTTP/1.1 200"));
    let halves = [
        "",
        "GET /healthz HTTP/1.1\r\nHost: hq\r\n",
        "POST /v1/sessions HTTP/1.1\r\nHost: hq\r\nContent-Type: application/json\r\n\
         Content-Length: 99\r\n\r\n{",
    ];
    let mut held = Vec::new();
    for half in halves.iter().cycle().take(1_100) {
        held.push(send(&office, half).await);
    }
    assert!(metric(&office, "connections").await <= 64);
    assert!(metric(&office, "evictions_total").await >= 1_100 - 64);
    for stream in &mut held[..halves.len()] {
        assert_eq!(receive(stream).await, "");
    }
    // A connection that has authenticated is not evicted for strangers.
    operator.write_all(request.as_bytes()).await.unwrap();
    assert!(receive(&mut operator).await.starts_with("HTTP/1.1 200"));
}

#[tokio::test]
async fn slow_and_oversized_headers_are_refused() {
    let office = open(|config| config.header_timeout = Duration::from_millis(200)).await;
    let mut slow = send(&office, "GET /healthz HTTP/1.1\r\n").await;
    assert_eq!(receive(&mut slow).await, "");
    // hyper checks its limit between reads, so it may accept up to twice as much.
    let padding = "x".repeat(70_000);
    let large = format!("GET /healthz HTTP/1.1\r\nHost: hq\r\nPadding: {padding}\r\n\r\n");
    let response = receive(&mut send(&office, &large).await).await;
    assert!(!response.starts_with("HTTP/1.1 200"), "{response}");
}

#[tokio::test]
async fn an_address_beyond_loopback_speaks_only_tls() {
    let office = open(|config| config.listen = ([0, 0, 0, 0], 0).into()).await;
    assert!(office.url("").starts_with("https://127.0.0.1:"));
    office.fetch::<Value>("/v1/users").await;
    let mut plain = send(&office, "GET /healthz HTTP/1.1\r\nHost: hq\r\n\r\n").await;
    assert!(!receive(&mut plain).await.contains("HTTP"));
}

#[tokio::test]
async fn probes_need_no_token_and_requests_are_counted_by_route() {
    let office = TestHq::open().await;
    for path in ["/healthz", "/readyz"] {
        let mut stream = send(&office, &format!("GET {path} HTTP/1.1\r\nHost: hq\r\n\r\n")).await;
        assert!(receive(&mut stream).await.starts_with("HTTP/1.1 200"));
    }
    for id in ["a", "b"] {
        let refused = office.operator().delete(&format!("/v1/tokens/{id}")).await;
        assert_status(refused, 404);
        let (status, _) = office.expect_failure(office.get(&format!("/{id}"))).await;
        assert_eq!(status, 404);
    }
    for route in ["/v1/tokens/{id}", "other"] {
        let name = format!("requests_total{{route=\"{route}\",status=\"404\"}}");
        assert_eq!(metric(&office, &name).await, 2);
    }
}

#[tokio::test]
async fn two_servers_cannot_share_a_port_or_a_sqlite_directory() {
    let office = TestHq::open().await;
    if !testkit::postgres::is_selected() {
        let same_dir = serve(config(office.dir.path())).await.err().unwrap();
        assert_contains(same_dir, "another process is running");
    }
    let dir = temp_dir();
    let mut same_port = config(dir.path());
    same_port.listen = office.local_addr();
    let error = serve(same_port).await.err().unwrap();
    assert_matches!(error, ServeError::PortInUse { .. });
    assert_contains(error, "choose another address");
}
