//! Tests of request signatures and TLS, including attacks with a real lane's key.

use std::sync::Arc;

use axum::Router;
use axum::http::{HeaderMap, StatusCode};
use axum::response::IntoResponse;
use hq_http::{CertificateFingerprint, HqAddress, HttpHqLink, RequestLine, RequestSigner, TlsMode};
use parking_lot::Mutex;
use reqwest::Method;
use serde_json::{Value, json};
use sync::{HqLink, SyncLink};
use wire::{HqAck, HqBatch, HqLaneKeys};

use crate::enrollment::{assert_refused, redeem};
use crate::office::{SIGNING_LANE, STORE, TestHq, assert_contains, now_ms, secret_key, temp_dir};
use crate::test_store::TestStore;

fn sign(method: &Method, target: &str, body: &[u8], at_ms: u64) -> HeaderMap {
    let (path, query) = target.split_once('?').unzip();
    let path = path.unwrap_or(target);
    let signer = RequestSigner::new(&secret_key(STORE, SIGNING_LANE)).unwrap();
    signer.sign(
        RequestLine {
            method,
            path,
            query,
        },
        body,
        at_ms,
        0,
    )
}

#[tokio::test]
async fn a_stolen_key_cannot_speak_for_another_store() {
    let office = TestHq::open().await;
    let thief = office.link(STORE).await;
    let mut victim = TestStore::with_sales(2, 1, 1);
    office.upload(&victim).await;
    victim.sell_some(1);
    let id = victim.store;
    let lane = victim.lane(0);
    assert_refused(thief.fetch_entries(id, lane, 1).await, "not enrolled");
    assert_refused(thief.deliver(victim.full_batch()).await, "not enrolled");
    assert_refused(
        thief.report_lanes(id, HqLaneKeys::default()).await,
        "not enrolled",
    );
    let invented = TestStore::new(3, 1).full_batch();
    assert_refused(thief.deliver(invented).await, "not enrolled");
    let smuggled = wire::encode(&victim.full_batch()).unwrap();
    let path = format!("/v1/stores/{STORE}/batches");
    let headers = sign(&Method::POST, &path, &smuggled, now_ms());
    let smuggled = office
        .anonymous(Method::POST, &path)
        .headers(headers)
        .body(smuggled);
    assert_eq!(
        office.expect_failure(smuggled).await.0,
        StatusCode::BAD_REQUEST
    );
    assert_eq!(office.journal(&victim, 0, 10).await.len(), 1);
    assert_eq!(office.stores().await.len(), 2);
}

#[tokio::test]
async fn a_stolen_key_cannot_publish_or_use_any_other_operator_route() {
    let office = TestHq::open().await;
    let thief = office.link(STORE).await;
    let description: Value = office.fetch("/v1/openapi.json").await;
    let mut tried = Vec::new();
    for (path, methods) in description["paths"].as_object().unwrap() {
        // These need no credentials other than those in their bodies.
        if path == "/v1/sessions" || path == "/v1/webhooks/adyen" || !path.starts_with("/v1/") {
            continue;
        }
        for method in methods.as_object().unwrap().keys() {
            let method: Method = method.to_uppercase().parse().unwrap();
            let sent = thief.send_raw(method.clone(), &path[1..], Vec::new());
            assert_eq!(sent.await.unwrap().0, 401, "{method} {path}");
            tried.push(format!("{method} {path}"));
        }
    }
    assert!(
        tried.contains(&"POST /v1/publications".to_owned()),
        "{tried:?}"
    );
}

#[tokio::test]
async fn a_captured_request_cannot_be_changed_delayed_or_replayed() {
    let office = TestHq::open().await;
    office.link(STORE).await;
    let path = format!("/v1/stores/{STORE}/keys");
    let body = wire::encode(&HqLaneKeys::default()).unwrap();
    let request = |office: &TestHq, headers: HeaderMap| {
        let request = office.anonymous(Method::POST, &path);
        request.headers(headers).body(body.clone())
    };
    let post = Method::POST;
    let now = now_ms();
    let mut swapped = sign(&post, &path, b"another body", now);
    let genuine = sign(&post, &path, &body, now);
    swapped.insert("content-digest", genuine["content-digest"].clone());
    for (headers, expected) in [
        (HeaderMap::new(), "not signed"),
        (sign(&Method::PUT, &path, &body, now), "not valid"),
        (sign(&post, &format!("{path}/"), &body, now), "not valid"),
        (sign(&post, &format!("{path}?a=1"), &body, now), "not valid"),
        (sign(&post, &path, b"another body", now), "not valid"),
        (swapped, "not valid"),
        (sign(&post, &path, &body, now - 62_000), "wrong time"),
        (sign(&post, &path, &body, now + 120_000), "wrong time"),
    ] {
        let (status, message) = office.expect_failure(request(&office, headers)).await;
        assert_eq!(status, StatusCode::UNAUTHORIZED);
        assert_contains(&message, expected);
    }
    let first = request(&office, genuine.clone()).send().await.unwrap();
    assert_eq!(first.status(), StatusCode::OK);
    // Another process refuses the replay too.
    let office = office.restart().await;
    let (_, message) = office.expect_failure(request(&office, genuine)).await;
    assert_contains(&message, "already received");
}

#[tokio::test]
async fn a_lane_with_a_wrong_clock_adopts_the_time_of_head_office() {
    const HEAD_OFFICE_S: u64 = 1_000_000_000;
    let accepted = Arc::new(Mutex::new(Vec::new()));
    let log = accepted.clone();
    let router = Router::new().fallback(move |headers: HeaderMap| async move {
        let input = headers["signature-input"].to_str().unwrap();
        let created = input.split(';').find_map(|p| p.strip_prefix("created="));
        let is_recent = created
            .unwrap()
            .parse::<u64>()
            .unwrap()
            .abs_diff(HEAD_OFFICE_S)
            < 60;
        log.lock().push(is_recent);
        if is_recent {
            return wire::encode(&HqAck::default()).unwrap().into_response();
        }
        let date = [("date", "Sun, 09 Sep 2001 01:46:40 GMT")];
        (StatusCode::UNAUTHORIZED, date).into_response()
    });
    let link = crate::link::link_to(&crate::link::serve(router).await);
    for _ in 0..2 {
        link.deliver(HqBatch::empty(STORE)).await.unwrap();
    }
    assert_eq!(*accepted.lock(), [false, true, true]);
}

#[tokio::test]
async fn beyond_loopback_head_office_serves_only_the_certificate_in_its_codes() {
    let open = |dir| TestHq::open_with(dir, |config| config.listen = ([0; 4], 0).into());
    let office = open(temp_dir()).await;
    let code = office.issue_code(json!({ "name": "Corner" })).await;
    redeem(&code, STORE, &[1]).await.unwrap();

    // The certificate is in the database, so another process presents it too.
    let office = open(office.close().await).await;
    let url = office.running.url();
    let upload = async |address: HqAddress| {
        let link = HttpHqLink::new(&address, &secret_key(STORE, SIGNING_LANE))?;
        link.deliver(HqBatch::empty(STORE)).await
    };
    upload(code.address().moved_to(url).unwrap()).await.unwrap();
    let impostor = HqAddress::new(url, Some(CertificateFingerprint([0; 32]))).unwrap();
    assert_contains(upload(impostor).await.unwrap_err(), "is not head office's");
    upload(url.parse().unwrap()).await.unwrap_err();
    upload(url.replace("https:", "http:").parse().unwrap())
        .await
        .unwrap_err();
}

#[tokio::test]
async fn a_supplied_certificate_is_served_but_not_pinned() {
    let dir = temp_dir();
    let supplied = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let certificate = dir.path().join("cert.pem");
    let key = dir.path().join("key.pem");
    std::fs::write(&certificate, supplied.cert.pem()).unwrap();
    std::fs::write(&key, supplied.signing_key.serialize_pem()).unwrap();
    let tls = TlsMode::Files { certificate, key };
    let office = TestHq::open_with(dir, |config| config.tls = tls).await;
    let code = office.issue_code(json!({ "name": "Corner" })).await;
    assert_eq!(code.address().fingerprint(), None);
    let root = reqwest::Certificate::from_der(supplied.cert.der()).unwrap();
    let client = code.address().client().unwrap().tls_certs_only([root]);
    let response = client.build().unwrap().get(office.url("/healthz")).send();
    assert_eq!(response.await.unwrap().status(), StatusCode::OK);
}
