//! Phone access on an isolated network, where each lane and the phone have their own address.

#![cfg(target_os = "linux")]

use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

use api::BackOfficeRequest;
use reqwest::tls::TlsInfo;
use testkit::browser::Browser;
use tokio::net::{TcpStream, UdpSocket};

use super::access::{ask, first_cookie};
use crate::common::*;
use crate::network::lan::{self, Host, INITIAL_NETWORK, Lan};

const PORT: u16 = 8643;

struct Register {
    // Declared before `host`, so that the process is dropped before its namespace.
    lane: Lane,
    host: Host,
    address: Ipv4Addr,
}

/// Restarts each of a store's lanes on a host of its own.
async fn move_to(lan: &mut Lan, store: &mut Store) -> Vec<Register> {
    store.lanes.iter_mut().for_each(Lane::kill);
    let mut registers = Vec::new();
    for old in &store.lanes {
        let host = lan.add_host();
        let lane = Lane::start(&host.launcher(&[]).office(true), &old.dir, &[]).await;
        let address = host
            .address_in(INITIAL_NETWORK)
            .parse()
            .expect("an address");
        registers.push(Register {
            lane,
            host,
            address,
        });
    }
    for register in &registers {
        register
            .lane
            .wait_for_status("the lanes find each other", |status| {
                status.mode == api::Mode::Connected
                    && status.lanes.iter().all(|lane| lane.reachable)
            })
            .await;
    }
    registers
}

async fn eventually<T>(what: &str, attempt: impl AsyncFn() -> Option<T>) -> T {
    let found = poll(TIMEOUT, 10 * POLL_INTERVAL, attempt, Option::is_some).await;
    found.ok().flatten().expect(what)
}

async fn is_open(phone: &Host, address: Ipv4Addr, port: u16) -> bool {
    phone.run(TcpStream::connect((address, port))).await.is_ok()
}

/// Sends one multicast DNS query from `own`.
async fn resolve(own: String, name: String) -> Option<Ipv4Addr> {
    let mut query = vec![0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0];
    for label in name.split('.').chain([""]) {
        query.push(label.len() as u8);
        query.extend(label.bytes());
    }
    query.extend([0, 1, 0, 1]);
    let socket = UdpSocket::bind((own, 0)).await.expect("a socket");
    socket
        .send_to(&query, "224.0.0.251:5353")
        .await
        .expect("a route");
    let mut answer = [0; 512];
    let received = tokio::time::timeout(Duration::from_millis(500), socket.recv(&mut answer));
    received.await.ok()?.ok()?;
    // The record follows the question, and has a name, a type, a class, a lifetime and a length.
    let address: [u8; 4] = *answer[query.len() + name.len() + 12..].first_chunk()?;
    Some(address.into())
}

struct Fetched {
    text: String,
    cookie: Option<String>,
    certificate: Option<Vec<u8>>,
}

async fn fetch(client: reqwest::ClientBuilder, url: String, cookie: String) -> Option<Fetched> {
    let request = client.tls_info(true).build().ok()?.get(url);
    let response = request.header("cookie", cookie).send().await.ok()?;
    let tls = response.extensions().get::<TlsInfo>();
    Some(Fetched {
        certificate: tls.and_then(TlsInfo::peer_certificate).map(Vec::from),
        cookie: response
            .headers()
            .get("set-cookie")
            .map(|_| first_cookie(&response)),
        text: response.text().await.ok()?,
    })
}

/// Fetches a page as a user who has accepted the certificate warning.
async fn visit(phone: &Host, url: String, cookie: &str) -> Fetched {
    let client = || http_client().tls_danger_accept_invalid_certs(true);
    eventually(&url, || {
        phone.run(fetch(client(), url.clone(), cookie.to_owned()))
    })
    .await
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> &'a str {
    let rest = text
        .split_once(start)
        .and_then(|(_, rest)| rest.split_once(end));
    rest.unwrap_or_else(|| panic!("no {start} in {text}")).0
}

/// Returns the session cookie.
async fn pair(phone: &Host, register: &Register) -> String {
    let url = format!("https://{}:{PORT}/sign-in", register.address);
    let page = visit(phone, url.clone(), "").await;
    let code = between(&page.text, "shown=", "\"").to_owned();
    ask(
        &register.lane,
        BackOfficeRequest::Confirm {
            code,
            new_pin: None,
        },
    )
    .await;
    let signed_in = visit(phone, url, &page.cookie.expect("a pairing")).await;
    signed_in.cookie.expect("a session")
}

#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn a_phone_stays_signed_in_when_the_name_moves_to_another_lane() {
    let Some(mut lan) = lan::lan() else { return };
    let mut store = start_store(2, false).await;
    let mut registers = move_to(&mut lan, &mut store).await;
    let phone = &lan.add_host();
    let first = &registers[0];
    let link = first
        .host
        .run(first.lane.client.office_link())
        .await
        .unwrap();
    for port in [PORT, between(&link, ".1:", "/").parse().unwrap()] {
        assert!(!is_open(phone, first.address, port).await);
    }
    ask(
        &first.lane,
        BackOfficeRequest::SetPhoneAccess { is_on: true },
    )
    .await;
    let cookie = pair(phone, first).await;
    let site = format!("{}:{PORT}", first.address);
    let plain = visit(phone, format!("http://{site}/devices"), &cookie).await;
    let name = between(&plain.text, "data-store-name=\"", ":");
    let authority = visit(
        phone,
        format!("https://{site}/devices/authority.crt"),
        &cookie,
    )
    .await;
    let root = reqwest::Certificate::from_pem(authority.text.as_bytes()).unwrap();
    let open_by_name = async |address: Ipv4Addr| {
        let client = http_client().tls_certs_only([root.clone()]);
        let client = client.resolve(name, (address, PORT).into());
        let url = format!("https://{name}:{PORT}/devices");
        let page = phone.run(fetch(client, url, cookie.clone())).await?;
        assert_eq!(page.certificate, authority.certificate);
        page.text.contains("This device").then_some(address)
    };
    for register in &registers {
        eventually("every lane serves the phone", || {
            open_by_name(register.address)
        })
        .await;
    }
    let look_up = || phone.run(resolve(phone.address_in(INITIAL_NETWORK), name.to_owned()));
    let serving = eventually("the name resolves", look_up).await;
    registers.sort_by_key(|register| register.address != serving);
    let survivor = &registers[1];

    // The rules stand for an address cache that never expires, so the result does not depend on timing.
    let rules = format!(
        "--host-resolver-rules=MAP {name}:{PORT} {serving}, MAP {name} {}",
        survivor.address
    );
    let browser = phone
        .run(async move { Browser::start_with(&[&rules, "--ignore-certificate-errors"]) })
        .await;
    if let Some(browser) = &browser {
        let url = format!("https://{name}:{PORT}/items/departments");
        let (name, value) = cookie.split_once('=').unwrap();
        browser.call(
            "Network.setCookie",
            json!({ "name": name, "value": value, "url": url, "sameSite": "Lax" }),
        );
        browser.open(&url);
        browser.fill("Name", "Stationery");
    }

    registers[0].host.unplug();
    let lost = Instant::now();
    let moved = eventually("the name moves", async || {
        open_by_name(look_up().await?).await
    });
    assert_eq!(moved.await, survivor.address);
    println!("the name moved after {:?}", lost.elapsed());

    if let Some(browser) = browser {
        browser.click("Save");
        browser
            .wait_until("location.port != 8643 && document.body.innerHTML.includes('Stationery')");
        println!("the form was saved after {:?}", lost.elapsed());
    }

    // Pairing and the switch need no quorum.
    pair(phone, survivor).await;
    ask(
        &survivor.lane,
        BackOfficeRequest::SetPhoneAccess { is_on: false },
    )
    .await;
    let closed = async || !is_open(phone, survivor.address, PORT).await;
    wait_until("the port closes", closed).await;
}
