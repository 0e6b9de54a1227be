//! Floods a lane's ports without credentials, while a cashier sells and a manager works.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use api::link::LinkKey;
use futures::future::join_all;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::runtime::Runtime;
use tokio::task::JoinSet;

use super::access::{origin, session_cookie, status};
use super::fixture::start_office;
use crate::common::*;

/// The most files that one flooded port may cost: its anonymous connections, and a margin for the test's own.
const FILES_PER_PORT_MAX: usize = 128 + 48;
const STALLED_CLIENTS: usize = 240;
const REQUESTING_CLIENTS: usize = 64;
/// How long a client leaves its responses unread.
const READ_DELAY: Duration = Duration::from_millis(250);
const HUGE_BYTES: usize = 128 * 1024;
const REPLAYS: usize = 20;

/// The flood has a runtime of its own. Otherwise, a busy machine could hold up the staff's first request for longer than
/// the lane waits for it.
static ATTACKERS: LazyLock<Runtime> = LazyLock::new(|| Runtime::new().expect("a runtime"));

/// Clients that reconnect whenever they are disconnected, until this is dropped.
#[derive(Default)]
struct Flood(JoinSet<()>);

impl Flood {
    /// Adds clients that each send the next payload on each connection. Returns once all have connected, and every
    /// payload has been used.
    async fn add(&mut self, port: u16, clients: usize, payloads: Vec<String>) {
        platform::process::raise_open_file_limit(8192);
        let needed = clients.max(payloads.len());
        let payloads = Arc::new(payloads);
        let used = Arc::new(AtomicUsize::new(0));
        for _ in 0..clients {
            self.0.spawn_on(
                attack(port, payloads.clone(), used.clone()),
                ATTACKERS.handle(),
            );
        }

        let count = async || used.load(Ordering::Relaxed);
        wait_for("the flood is under way", count, |count| *count >= needed).await;
    }

    /// Adds clients that never finish a handshake or a request's headers.
    async fn add_stalled(&mut self, port: u16) {
        let payloads = vec![String::new(), "GET / HTTP/1".to_owned()];
        self.add(port, STALLED_CLIENTS, payloads).await;
    }

    /// Adds clients that send slow, huge and replayed requests to each route, given as its method and path.
    async fn add_requests(&mut self, port: u16, routes: &[(String, &str)], forged_header: &str) {
        let huge = "a".repeat(HUGE_BYTES);
        let mut payloads = vec![format!("GET / HTTP/1.1\r\nx: {huge}")];
        for (method, path) in routes {
            let path = path.replace(['{', '}'], "");
            let head = format!(
                "{method} {path} HTTP/1.1\r\nhost: localhost\r\norigin: http://localhost\r\n{forged_header}\r\n"
            );
            payloads.push(format!("{head}\r\n").repeat(REPLAYS));
            if method != "GET" {
                payloads.push(format!("{head}content-length: 1000\r\n\r\na"));
                payloads.push(format!("{head}content-length: 4000000000\r\n\r\n{huge}"));
            }
        }

        self.add_stalled(port).await;
        self.add(port, REQUESTING_CLIENTS, payloads).await;
    }
}

async fn attack(port: u16, payloads: Arc<Vec<String>>, used: Arc<AtomicUsize>) {
    while let Ok(mut stream) = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await {
        let payload = &payloads[used.fetch_add(1, Ordering::Relaxed) % payloads.len()];

        // The server may close the connection at any point.
        let _ = stream.write_all(payload.as_bytes()).await;
        tokio::time::sleep(READ_DELAY).await;
        let _ = tokio::io::copy(&mut stream, &mut tokio::io::sink()).await;
    }
}

fn port_of(url: &str) -> u16 {
    let address = url.trim_start_matches("http://").parse::<SocketAddr>();
    address.expect("an address").port()
}

/// Returns the target of each of a lane's file descriptors.
fn open_files(lane: &Lane) -> Vec<String> {
    let dir = format!("/proc/{}/fd", lane.process.pid());
    let targets = paths_in(dir.as_ref()).filter_map(|path| path.read_link().ok());
    Vec::from_iter(targets.map(|target| target.display().to_string()))
}

/// Asks the kernel for a lane's TCP ports, so that a new one is covered too.
fn listening_ports(lane: &Lane) -> BTreeSet<u16> {
    const LISTENING: &str = "0A";

    let files = open_files(lane);
    let mut ports = BTreeSet::new();
    for line in read_text("/proc/net/tcp").lines().skip(1) {
        let fields = Vec::from_iter(line.split_whitespace());
        let (address, state, inode) = (fields[1], fields[3], fields[9]);
        if state == LISTENING && files.contains(&format!("socket:[{inode}]")) {
            let (_, port) = address.split_once(':').expect("a port");
            ports.insert(u16::from_str_radix(port, 16).expect("a hexadecimal number"));
        }
    }
    ports
}

/// Makes a sale, and has a manager use the API and sign in to the back office, each on new connections.
async fn assert_staff_can_work(lane: &Lane) {
    lane.sell(ITEM).await;

    let client = lane_http::LaneClient::from_dir(&lane.dir).expect("the lane runs");
    let client = client.with_authorization(sample::manager_credentials());
    let link = client.office_link().await.expect("a link");
    let cookie = session_cookie(&link).await;

    // Pages that load together need new connections from the back office to the lane.
    let url = format!("{}/devices", origin(&link));
    let load = |_| status(http_without_redirects().get(&url).header("cookie", &cookie));
    assert_eq!(join_all((0..6).map(load)).await, [200; 6]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow; run with --include-ignored"]
async fn staff_can_work_while_every_api_route_is_flooded() {
    let store = start_office(1, false).await;
    let lane = &store.lanes[0];
    lane.sign_in().await;
    let description = lane.get_json("/v1/openapi.json").await;
    let mut routes = api_operations(&description);
    routes.extend(["/v1/openapi.json", "/metrics"].map(|path| ("GET".to_owned(), path)));
    let files_before = open_files(lane).len();

    let port = port_of(&api_address(&lane.dir).expect("the lane runs").url);
    let mut flood = Flood::default();
    flood
        .add_requests(port, &routes, "authorization: Bearer guess")
        .await;

    assert_staff_can_work(lane).await;
    assert!(open_files(lane).len() < files_before + FILES_PER_PORT_MAX);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow; run with --include-ignored"]
async fn staff_can_work_while_every_page_is_flooded() {
    let store = start_office(1, false).await;
    let lane = &store.lanes[0];
    lane.sign_in().await;
    let pages = office::all_routes(office_lane::routes());
    let routes = Vec::from_iter(pages.iter().map(|page| {
        let method = if page.is_post { "POST" } else { "GET" };
        (method.to_owned(), page.path)
    }));
    let link = lane.call(lane.client.office_link()).await;
    let port = port_of(origin(&link));
    let cookie = session_cookie(&link).await;

    // A manager's slow upload is the oldest connection when the flood begins.
    let mut upload = TcpStream::connect((Ipv4Addr::LOCALHOST, port))
        .await
        .unwrap();
    let head = format!(
        "POST /sign-out HTTP/1.1\r\nhost: localhost\r\norigin: http://localhost\r\ncookie: {cookie}\r\n\
         expect: 100-continue\r\ncontent-length: 1\r\n\r\n"
    );
    upload.write_all(head.as_bytes()).await.unwrap();
    let mut answer = *b"HTTP/1.1 000 Continue\r\n\r\n";
    upload.read_exact(&mut answer).await.unwrap();
    assert_eq!(&answer, b"HTTP/1.1 100 Continue\r\n\r\n");

    let (cookie_name, _) = cookie.split_once('=').expect("a cookie");
    let mut flood = Flood::default();
    flood
        .add_requests(port, &routes, &format!("cookie: {cookie_name}=guess"))
        .await;
    assert_staff_can_work(lane).await;

    upload.write_all(b"a").await.unwrap();
    let mut answer = *b"HTTP/1.1 000";
    upload.read_exact(&mut answer).await.unwrap();
    assert_eq!(&answer, b"HTTP/1.1 303");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_works_while_every_port_of_a_lane_is_flooded() {
    let mut store = start_office(2, false).await;
    let metrics = store.reserve_address();
    store.lanes[0].reopen(&["--metrics", &metrics]).await;
    store.wait_connected().await;
    let lane = &store.lanes[0];
    lane.sign_in().await;
    lane.call(lane.client.office_link()).await;

    // These are the API, the metrics, the mesh, and the links to the window and the back office.
    let list = async || listening_ports(lane);
    wait_for("every port is open", list, |ports| ports.len() >= 5).await;
    let ports = listening_ports(lane);
    let files_before = open_files(lane).len();
    let mut flood = Flood::default();
    for port in &ports {
        flood.add_stalled(*port).await;
    }

    assert_staff_can_work(lane).await;
    assert_eq!(
        status(http().get(format!("http://{metrics}/metrics"))).await,
        200
    );
    let key: LinkKey = serde_json::from_str(&read_text(lane.dir.join("window.json"))).unwrap();
    let mut window = TcpStream::connect((Ipv4Addr::LOCALHOST, key.port))
        .await
        .unwrap();
    window.write_all(&key.client_secret).await.unwrap();
    assert_eq!(
        window.read_u128().await.unwrap().to_be_bytes(),
        key.lane_secret
    );

    // The mesh admits only a few handshakes from one address, so its port does not count.
    assert!(open_files(lane).len() < files_before + (ports.len() - 1) * FILES_PER_PORT_MAX);

    store.lanes[1].reopen(&[]).await;
    store.lanes[0].sell(ITEM).await;
    store.wait_replicated().await;
}
