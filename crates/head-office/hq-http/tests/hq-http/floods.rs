//! Floods head office as a stranger, a stolen register and a rogue operator, while others must go on working.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use hq::OperatorRole;
use hq_http::{RequestLine, RequestSigner, RevocationRequest};
use ledger::StoreId;
use reqwest::Method;
use serde_json::Value;
use sync::SyncLink;
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpSocket, TcpStream};
use tokio::time::timeout;
use wire::{HqBatch, HqPoll, MESSAGE_BYTES_MAX};

use crate::office::{SIGNING_LANE, TestHq, now_ms, secret_key};
use crate::roles::{Chain, DEPOT, SOUTH};
use crate::server::{PATIENCE, metric, receive, send};

const CONNECTIONS_MAX: usize = 32;

/// Returns the headers with which a store's lane signs a request.
fn signed(store: StoreId, method: &str, path: &str, body: &[u8]) -> String {
    let signer = RequestSigner::new(&secret_key(store, SIGNING_LANE)).unwrap();
    let line = RequestLine {
        method: &method.parse().unwrap(),
        path,
        query: None,
    };

    let headers = signer.sign(line, body, now_ms(), fastrand::u64(..));
    let lines = headers
        .iter()
        .map(|(name, value)| format!("{name}: {}\r\n", value.to_str().unwrap()));
    lines.collect()
}

fn head(method: &str, path: &str, credentials: &str, length: usize) -> String {
    format!(
        "{method} {path} HTTP/1.1\r\nHost: localhost\r\nOrigin: http://localhost\r\nContent-Type: application/json\r\n\
         Content-Length: {length}\r\n{credentials}\r\n"
    )
}

/// Sends as much of a request as the server takes, and reads nothing.
async fn attack(office: &TestHq, head: &str, body: &[u8]) -> TcpStream {
    let mut stream = TcpStream::connect(office.local_addr()).await.unwrap();
    let request = [head.as_bytes(), body].concat();
    let _ = timeout(PATIENCE, stream.write_all(&request)).await;
    stream
}

async fn wait_for_metric(office: &TestHq, name: &str, is_reached: impl Fn(u64) -> bool) {
    let reached = async {
        while !is_reached(metric(office, name).await) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(PATIENCE, reached).await.expect(name);
}

/// Returns the method and path of the routes for lanes. No description lists them, so this reads their source.
fn lane_routes() -> Vec<(String, String)> {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/src/server");
    let mut routes = Vec::new();

    for file in std::fs::read_dir(folder).unwrap() {
        let source = std::fs::read_to_string(file.unwrap().path()).unwrap();
        for call in source.split("routes.lane(").skip(1) {
            let mut parts = call.split('"').skip(1);
            let (path, rest) = (parts.next().unwrap(), parts.next().unwrap());
            let method = rest.trim_start_matches([',', ' ', '\n']).split('(').next();
            routes.push((method.unwrap().to_uppercase(), path.to_owned()));
        }
    }
    assert!(routes.len() >= 19, "{routes:?}");
    routes
}

async fn all_routes(office: &TestHq) -> Vec<(String, String)> {
    let mut routes = lane_routes();

    let description: Value = office.fetch("/v1/openapi.json").await;
    for (path, methods) in description["paths"].as_object().unwrap() {
        let methods = methods.as_object().unwrap().keys();
        routes.extend(methods.map(|method| (method.to_uppercase(), path.clone())));
    }

    // All pages share one handler, which has three limits on bodies.
    let others = [
        "GET /healthz",
        "GET /readyz",
        "GET /v1/openapi.json",
        "GET /",
        "POST /sign-in",
        "POST /sign-out",
        "POST /items/import",
    ];
    let others = others.map(|route| route.split_once(' ').unwrap());
    routes.extend(others.map(|(method, path)| (method.to_owned(), path.to_owned())));
    routes
}

/// Publishes a price, revokes a store and uploads for another one, each on a new connection.
async fn work(office: &TestHq, round: u8) {
    let operator = hq_http::OperatorClient::new(office.address(), office.token()).unwrap();
    let rows = format!(
        "item_id,description,price\njam,Jam,{round}.00\n{}",
        "\n".repeat(5_000)
    );
    let publish = operator.request(Method::PUT, "/v1/items?confirm=true");
    let publish = publish
        .header("Content-Type", "text/csv")
        .header("Idempotency-Key", round.to_string());
    let published: Value = operator.json(publish.body(rows)).await.unwrap();
    assert!(published["number"].is_number(), "{published}");

    let store = StoreId([round; 16]);
    office.link(store).await;
    let revocation = RevocationRequest {
        store,
        lane: None,
        all_lanes: true,
    };
    let revoke = operator
        .request(Method::POST, "/v1/revocations")
        .json(&revocation);
    operator.send(revoke).await.unwrap();

    let link = office.unenrolled_link(DEPOT, SIGNING_LANE);
    link.deliver(HqBatch::empty(DEPOT)).await.unwrap();
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn no_flood_of_any_route_keeps_others_from_working() {
    let mut chain = Chain::with_connections(CONNECTIONS_MAX).await;
    let poll = HqPoll {
        wait_ms: 28_000,
        seen: chain.office.hq().versions(SOUTH).await.unwrap(),
        ..HqPoll::default()
    };
    let poll = wire::encode(&poll).unwrap();
    let huge = vec![b' '; 60_000];

    for (round, (method, pattern)) in (10..).zip(all_routes(&chain.office).await) {
        let secret = chain.user(OperatorRole::Admin, None).await.secret;
        let parts = pattern.split('/').map(|part| match part {
            "{store}" => SOUTH.to_string(),
            _ if part.starts_with('{') => "0".to_owned(),
            _ => part.to_owned(),
        });
        let path = Vec::from_iter(parts).join("/");

        let whole: &[u8] = if path.ends_with("/poll") {
            &poll
        } else {
            b"{}"
        };
        let credentials = || {
            format!(
                "Authorization: Bearer {secret}\r\nCookie: {}={secret}\r\n{}",
                chain.cookie_name,
                signed(SOUTH, &method, &path, whole)
            )
        };

        let office = &chain.office;
        let mut held = Vec::new();
        for credentials in [&String::new as &dyn Fn() -> String, &credentials] {
            for (length, body) in [
                (MESSAGE_BYTES_MAX, &huge[..1]),
                (MESSAGE_BYTES_MAX, &huge),
                (whole.len(), whole),
            ] {
                let heads =
                    (0..CONNECTIONS_MAX + 4).map(|_| head(&method, &path, &credentials(), length));
                let heads = Vec::from_iter(heads);
                held.extend(join_all(heads.iter().map(|head| attack(office, head, body))).await);
            }
        }

        let worked = timeout(PATIENCE, work(office, round)).await;
        assert!(worked.is_ok(), "{method} {pattern}");
    }
}

#[tokio::test]
async fn one_registers_long_polls_leave_room_to_revoke_it() {
    let office = Chain::with_connections(CONNECTIONS_MAX).await.office;
    let poll = HqPoll {
        wait_ms: 28_000,
        seen: office.hq().versions(SOUTH).await.unwrap(),
        ..HqPoll::default()
    };
    let (path, poll) = (
        format!("/v1/stores/{SOUTH}/poll"),
        wire::encode(&poll).unwrap(),
    );
    let start_poll = async || {
        let head = head(
            "POST",
            &path,
            &signed(SOUTH, "POST", &path, &poll),
            poll.len(),
        );
        attack(&office, &head, &poll).await
    };

    let mut held = Vec::new();
    for _ in 0..CONNECTIONS_MAX / 2 {
        held.push(start_poll().await);
    }
    let later =
        futures::future::select_all(held.iter_mut().map(|stream| Box::pin(receive(stream))));
    let later = later.await.0;
    assert!(
        later.starts_with("HTTP/1.1 503") && later.contains("retry-after"),
        "{later}"
    );
    assert!(!later.contains("connection: close"), "{later}");

    held.extend(join_all((0..CONNECTIONS_MAX).map(|_| start_poll())).await);
    timeout(PATIENCE, work(&office, 10)).await.unwrap();
}

#[tokio::test]
async fn no_number_of_operators_locks_out_those_who_can_remove_them() {
    let mut chain = Chain::with_connections(CONNECTIONS_MAX).await;
    let administrator = chain.user(OperatorRole::Admin, None).await;

    let mut held = Vec::new();
    for role in [OperatorRole::Viewer, OperatorRole::Admin] {
        for _ in 0..CONNECTIONS_MAX / 4 {
            let secret = chain.user(role, None).await.secret;
            let credentials = format!("Authorization: Bearer {secret}\r\nExpect: 100-continue\r\n");

            let mut stream = send(&chain.office, &head("GET", "/v1/stores", &credentials, 8)).await;
            receive(&mut stream).await;
            held.push(stream);
        }

        if role == OperatorRole::Viewer {
            let users = chain
                .request(&administrator, "GET", "/v1/users")
                .send()
                .await;
            assert_eq!(users.unwrap().status(), 200);
        }
    }

    timeout(PATIENCE, work(&chain.office, 10)).await.unwrap();
}

/// Runs `others` while slow reads occupy every reader.
async fn with_readers_occupied(office: &TestHq, others: impl Future<Output = ()>) {
    let (release, released) = std::sync::mpsc::channel::<()>();
    let released = Arc::new(std::sync::Mutex::new(released));
    let reads = (0..16).map(|_| {
        let released = released.clone();
        office
            .hq()
            .read(move |_| Ok(released.lock().unwrap().recv().is_ok()))
    });

    let others = async {
        let _release = release;
        others.await;
    };
    tokio::join!(join_all(reads), others);
}

#[tokio::test]
async fn slow_reads_delay_no_revocation_upload_or_probe() {
    let mut chain = Chain::open().await;
    let user = chain.user(OperatorRole::Admin, None).await;
    let office = &chain.office;

    with_readers_occupied(office, async {
        for (method, path) in [("GET", "/readyz"), ("DELETE", "/v1/sessions/current")] {
            let response = chain
                .request(&user, method, path)
                .timeout(PATIENCE)
                .send()
                .await;
            response.unwrap().error_for_status().unwrap();
        }

        let link = office.unenrolled_link(SOUTH, SIGNING_LANE);
        let upload = timeout(PATIENCE, link.deliver(HqBatch::empty(SOUTH))).await;
        upload.unwrap().unwrap();
    })
    .await;
}

#[tokio::test]
#[ignore = "waits for a minute; run with --include-ignored"]
async fn a_request_that_the_database_leaves_waiting_is_told_to_come_back_later() {
    let mut chain = Chain::open().await;
    let user = chain.user(OperatorRole::Admin, None).await;

    with_readers_occupied(&chain.office, async {
        let request = chain.request(&user, "GET", "/v1/users");
        let response = request
            .timeout(Duration::from_mins(3))
            .send()
            .await
            .unwrap();

        assert_eq!(response.status(), 503);
        assert!(response.headers().contains_key("retry-after"));
        assert!(
            response
                .text()
                .await
                .unwrap()
                .contains("may still take effect")
        );
    })
    .await;
}

#[tokio::test]
async fn copies_of_a_stores_request_leave_it_room_to_upload() {
    let office = Chain::with_connections(CONNECTIONS_MAX).await.office;
    let path = format!("/v1/stores/{SOUTH}/batches");
    let credentials = signed(SOUTH, "POST", &path, b"captured") + "Expect: 100-continue\r\n";

    let mut held = Vec::new();
    for _ in 0..CONNECTIONS_MAX / 2 {
        let mut stream = send(&office, &head("POST", &path, &credentials, 8)).await;
        receive(&mut stream).await;
        held.push(stream);
    }

    let link = office.unenrolled_link(SOUTH, SIGNING_LANE);
    link.deliver(HqBatch::empty(SOUTH)).await.unwrap();
}

#[tokio::test]
async fn a_stranger_cannot_pipeline_requests() {
    let office = TestHq::open().await;
    let mut stream = send(&office, &head("GET", "/healthz", "", 0).repeat(10)).await;

    let mut responses = String::new();
    loop {
        let more = receive(&mut stream).await;
        if more.is_empty() {
            break;
        }
        responses += &more;
    }
    assert_eq!(responses.matches("HTTP/1.1 200").count(), 1);
}

#[tokio::test]
async fn no_request_can_be_held_until_after_a_revocation() {
    let mut chain = Chain::open().await;
    let mut routes = all_routes(&chain.office).await;
    routes.push(("POST".to_owned(), "/admin/tokens".to_owned()));

    let of_lanes = lane_routes();
    let is_public = |path: &str| matches!(path, "/sign-in" | "/v1/sessions" | "/v1/webhooks/adyen");
    routes.retain(|it| it.0 != "GET" && !of_lanes.contains(it) && !is_public(&it.1));

    for (method, path) in routes {
        let user = chain.user(OperatorRole::Admin, None).await;
        let credentials = format!(
            "Authorization: Bearer {secret}\r\nCookie: {}={secret}\r\nExpect: 100-continue\r\n",
            chain.cookie_name,
            secret = user.secret,
        );
        let path = path.replace(['{', '}'], "");

        // The server asks for the body once it has accepted the credentials.
        let mut stream = send(&chain.office, &head(&method, &path, &credentials, 2)).await;
        let response = receive(&mut stream).await;
        assert!(response.starts_with("HTTP/1.1 100"), "{path}: {response}");

        let sign_out = chain.request(&user, "DELETE", "/v1/sessions/current");
        sign_out.send().await.unwrap().error_for_status().unwrap();

        stream.write_all(b"{}").await.unwrap();
        let response = receive(&mut stream).await;
        let status = if path.starts_with("/v1/") { 401 } else { 403 };
        assert!(
            response.starts_with(&format!("HTTP/1.1 {status}")),
            "{path}: {response}"
        );
    }
}

#[tokio::test]
async fn memory_counts_the_bytes_that_have_arrived() {
    let office = TestHq::open().await;
    let almost_all = vec![0; MESSAGE_BYTES_MAX - 1];
    let upload = async |id: u8, body: &[u8]| {
        let store = StoreId([id; 16]);
        office.link(store).await;
        let path = format!("/v1/stores/{store}/batches");
        let head = head(
            "POST",
            &path,
            &signed(store, "POST", &path, b""),
            MESSAGE_BYTES_MAX,
        );
        attack(&office, &head, body).await
    };

    let mut held = Vec::new();
    for _ in 0..20 {
        held.push(upload(1, &[0]).await);
    }
    assert_eq!(metric(&office, "body_bytes").await, 0);

    // A store that exceeds its share loses its own oldest upload, and no other store's.
    let mut other = upload(2, &almost_all).await;
    for _ in 0..6 {
        held.push(upload(1, &almost_all).await);
    }
    assert_eq!(receive(&mut held[20]).await, "");
    wait_for_metric(&office, "body_bytes", |bytes| bytes <= 21 << 20).await;

    other.write_all(&[0]).await.unwrap();
    let response = receive(&mut other).await;
    assert!(
        response.starts_with("HTTP/1.1 401"),
        "the whole body was read, to check its digest: {response}"
    );

    drop(held);
    wait_for_metric(&office, "body_bytes", |bytes| bytes == 0).await;
}

#[tokio::test]
async fn many_stores_cannot_exceed_the_memory_for_uploads() {
    let office = TestHq::open().await;
    let almost_all = vec![0; MESSAGE_BYTES_MAX - 1];

    let mut held = Vec::new();
    for store in (1..=20).map(|id| StoreId([id; 16])) {
        office.link(store).await;
        let path = format!("/v1/stores/{store}/batches");
        let head = head(
            "POST",
            &path,
            &signed(store, "POST", &path, b""),
            MESSAGE_BYTES_MAX,
        );
        held.push(attack(&office, &head, &almost_all).await);
    }

    let later =
        futures::future::select_all(held.iter_mut().map(|stream| Box::pin(receive(stream))));
    assert!(later.await.0.starts_with("HTTP/1.1 503"));
    wait_for_metric(&office, "body_bytes", |bytes| bytes <= 64 << 20).await;

    let link = office.link(SOUTH).await;
    link.deliver(HqBatch::empty(SOUTH)).await.unwrap();
}

#[tokio::test]
async fn responses_that_are_never_read_count_against_their_caller() {
    let office = TestHq::open().await;
    let (vault, name) = (SOUTH, "0".repeat(64));
    let peer = office.link(vault).await.peer().to_owned();
    let blob = Vec::from_iter(std::iter::repeat_with(|| fastrand::u8(..)).take(1 << 20));
    office
        .hq()
        .write_backup_blob(SOUTH, peer, name.clone(), blob)
        .await
        .unwrap();

    // Enough requests on each connection that the kernel cannot buffer their responses.
    let path = format!("/v1/backups/{name}");
    let requests = head("GET", &path, &signed(vault, "GET", &path, b""), 0).repeat(8);
    let mut held = Vec::new();
    for _ in 0..48 {
        let socket = TcpSocket::new_v4().unwrap();
        socket.set_recv_buffer_size(4096).unwrap();
        let mut stream = socket.connect(office.local_addr()).await.unwrap();
        stream.write_all(requests.as_bytes()).await.unwrap();
        held.push(stream);
    }

    wait_for_metric(&office, "evictions_total", |count| count > 0).await;
    wait_for_metric(&office, "body_bytes", |bytes| bytes <= 32 << 20).await;
    assert!(
        receive(&mut send(&office, &head("GET", "/healthz", "", 0)).await)
            .await
            .starts_with("HTTP/1.1 200")
    );
}
