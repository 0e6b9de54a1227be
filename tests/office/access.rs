//! Pairing, approval at a register, revocation, and the defenses of a lane's listeners.

use std::net::TcpStream;

use api::{BackOfficeReply, BackOfficeRequest, BrowserRequest};
use model::Pin;
use testkit::browser::{Browser, PHONE};

use super::fixture::{approve, lane_link, office_command, start_office};
use crate::common::*;

pub async fn ask(lane: &Lane, request: BackOfficeRequest) -> BackOfficeReply {
    lane.call(lane.client.office_access(&request)).await
}

fn shown_code(browser: &Browser, id: &str) -> String {
    browser.read(&format!("document.getElementById('{id}')?.innerText"))
}

pub fn origin(link: &str) -> &str {
    link.split_once("/sign-in").expect("a link").0
}

#[test]
#[ignore = "needs Chromium; run with --include-ignored"]
fn a_browser_is_paired_approved_and_revoked_at_another_register() {
    let Some(browser) = Browser::start() else {
        return;
    };
    let store = block_on(start_office(2, false));
    block_on(store.wait_replicated());
    let [serving, other] = first_lanes(&store);
    let pages = [serving, other].map(|lane| format!("{}/devices", origin(&lane_link(lane))));
    browser.resize(PHONE);
    browser.open(&pages[0]);
    office_command(other, "code", &[&shown_code(&browser, "pairing-code")]);
    browser.expect("This device");

    browser.open("/lanes/add");
    browser.eval("document.querySelector('main form').requestSubmit()");
    let code = shown_code(&browser, "approval-code");
    let found = block_on(ask(other, BackOfficeRequest::LookUp { code: code.clone() }));
    let BackOfficeReply::Found {
        request: BrowserRequest::Change { summary, .. },
    } = found
    else {
        panic!("{found:?}");
    };
    browser.expect(&summary);
    block_on(ask(other, BackOfficeRequest::Decline { code }));
    browser.expect("declined at the register");
    browser.open("/lanes/add");
    browser.eval("document.querySelector('main form').requestSubmit()");
    approve(&browser, other, &[]);
    browser.wait_until("/[A-Z0-9]{4}-[A-Z0-9]{4}/.test(document.body.innerText)");

    browser.expect_at(&pages[1], "This device");
    // The newest session is listed first. Revoking it leaves the cookie in the browser.
    browser.click("Sign out");
    browser.expect_at(&pages[0], "Enter this code");
}

/// Returns the first cookie that a response sets, as `name=value`.
pub fn first_cookie(response: &reqwest::Response) -> String {
    let header = response.headers()["set-cookie"].to_str().expect("text");
    header.split(';').next().expect("a cookie").to_owned()
}

pub async fn send(request: reqwest::RequestBuilder) -> reqwest::Response {
    request.send().await.expect("a response")
}

pub async fn status(request: reqwest::RequestBuilder) -> u16 {
    send(request).await.status().as_u16()
}

/// Opens a sign-in link, and returns the session cookie.
pub async fn session_cookie(link: &str) -> String {
    first_cookie(&send(http_without_redirects().get(link)).await)
}

#[tokio::test]
async fn forgeries_floods_and_former_employees_are_refused() {
    let store = start_office(1, false).await;
    let lane = &store.lanes[0];
    let http = http_without_redirects();
    let link = lane_link(lane);
    let url = |path| format!("{}{path}", origin(&link));
    let cookie = session_cookie(&link).await;
    let devices = || http.get(url("/devices")).header("cookie", &cookie);
    assert_eq!(status(devices().header("host", "rebound.test")).await, 421);
    let sign_out = || http.post(url("/sign-out")).header("cookie", &cookie);
    assert_eq!(status(sign_out()).await, 403);
    assert_eq!(
        status(sign_out().header("origin", "http://evil.test")).await,
        403
    );

    for expected in [200, 200, 200, 200, 429] {
        assert_eq!(status(http.get(url("/sign-in"))).await, expected);
    }
    for attempt in 1..=6 {
        let request = BackOfficeRequest::Confirm {
            code: "1".to_owned(),
            new_pin: None,
        };
        let reply = lane.client.office_access(&request).await.ok();
        assert_eq!(
            reply,
            (attempt <= 5).then_some(BackOfficeReply::UnknownCode)
        );
    }
    assert_eq!(status(devices()).await, 200);

    let colleague = sample::employees().swap_remove(1);
    let number = colleague.number.as_str().into();
    let pin = Pin(colleague.pin);
    lane.client
        .deactivate_employee(&"101".into(), &number, &pin)
        .await
        .unwrap();
    assert_eq!(status(devices()).await, 303);

    let address = origin(&link).trim_start_matches("http://");
    let silent = Vec::from_iter((0..200).map(|_| TcpStream::connect(address).unwrap()));
    let newcomer = http_without_redirects();
    assert_eq!(status(newcomer.get(url("/ping"))).await, 200);
    silent[0].set_nonblocking(true).unwrap();
    assert_eq!(
        silent[0].peek(&mut [0]).ok(),
        Some(0),
        "the oldest is evicted"
    );
}
