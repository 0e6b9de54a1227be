//! Tests of operator accounts, tokens, scopes, regions and the audit log.

use std::collections::BTreeSet;

use hq::AccessScope::{Admin, Metrics, Publish, Read, Stores};
use hq::{AccessScope, AuditRecord, HqToken, HqTokenRequest, IssuedHqToken, Paged};
use hq_http::{OperatorClient, OperatorError, totp_code};
use ledger::StoreId;
use reqwest::Method;
use serde_json::{Value, json};

use crate::office::{TestHq, assert_status, now_ms};

const PASSWORD: &str = "correct horse battery";
const DAY_MS: u64 = 86_400_000;

fn client(office: &TestHq, token: &str) -> OperatorClient {
    OperatorClient::new(office.address(), token).unwrap()
}

/// Returns the status of a request without a body, with 200 for any success.
async fn get_status(client: &OperatorClient, path: &str) -> u16 {
    let response = client.send(client.request(Method::GET, path)).await;
    response.map_or_else(|error| error.status.unwrap(), |_| 200)
}

fn token_request(scopes: &[AccessScope], region: Option<&str>, days: u32) -> HqTokenRequest {
    HqTokenRequest {
        name: "erp".to_owned(),
        scopes: scopes.iter().copied().collect(),
        region: region.map(str::to_owned),
        days,
    }
}

pub async fn regional_client(
    office: &TestHq,
    scopes: &[AccessScope],
    region: &str,
) -> OperatorClient {
    client(office, &token(office, scopes, Some(region)).await.secret)
}

async fn token(office: &TestHq, scopes: &[AccessScope], region: Option<&str>) -> IssuedHqToken {
    let request = token_request(scopes, region, 1);
    office.submit("/v1/tokens", &request).await
}

/// Adds the account `ada`, and returns its TOTP secret as an authenticator app would decode it.
async fn add_ada(office: &TestHq, role: &str, region: Option<&str>) -> Vec<u8> {
    let account = json!({ "name": "ada", "role": role, "region": region });
    let body = json!({ "account": account, "password": PASSWORD });
    let added: Value = office.submit("/v1/users", &body).await;
    let value = |c: u8| {
        u64::from(if c.is_ascii_digit() {
            c - b'2' + 26
        } else {
            c - b'A'
        })
    };
    let groups = added["totp_secret"].as_str().unwrap().as_bytes().chunks(8);
    let groups = groups.map(|group| group.iter().fold(0, |bits, c| bits << 5 | value(*c)));
    groups
        .flat_map(|bits| bits.to_be_bytes().into_iter().skip(3))
        .collect()
}

async fn sign_in(
    office: &TestHq,
    name: &str,
    password: &str,
    code: &str,
) -> Result<IssuedHqToken, OperatorError> {
    let body = json!({ "name": name, "password": password, "code": code });
    client(office, "").post("/v1/sessions", &body).await
}

#[tokio::test]
async fn the_description_is_self_contained() {
    let office = TestHq::open().await;
    let description: Value = office.fetch("/v1/openapi.json").await;
    let text = description.to_string();
    for rest in text.split("\"$ref\":\"#").skip(1) {
        let pointer = rest.split('"').next().unwrap();
        assert!(description.pointer(pointer).is_some(), "{pointer}");
    }
    let tokens = &description["paths"]["/v1/tokens"];
    let body = &tokens["post"]["requestBody"]["content"]["application/json"]["schema"];
    assert_eq!(body["$ref"], "#/components/schemas/HqTokenRequest");
    assert_eq!(tokens["get"]["parameters"][0]["name"], "after");
    let revoke = &description["paths"]["/v1/tokens/{id}"]["delete"];
    assert_eq!(revoke["parameters"][0]["name"], "id");
}

#[tokio::test]
async fn a_token_is_listed_and_stops_working_when_it_expires_or_is_revoked() {
    let office = TestHq::open().await;
    let IssuedHqToken { secret, token } = token(&office, &[Read], None).await;
    let program = client(&office, &secret);
    assert_eq!(get_status(&program, "/v1/stores").await, 200);
    assert_eq!(token.expires_ms, token.created_ms + DAY_MS);
    let find = async |at_ms| office.hq().find_token(&secret, at_ms).await.unwrap();
    assert_eq!(find(token.expires_ms - 1).await.as_ref(), Some(&token));
    assert_eq!(find(token.expires_ms).await, None);
    assert_eq!(
        get_status(&client(&office, &token.id), "/v1/stores").await,
        401
    );

    let path = format!("/v1/tokens/{}", token.id);
    office.operator().delete(&path).await.unwrap();
    assert_eq!(get_status(&program, "/v1/stores").await, 401);
    let listed: Vec<HqToken> = office.list("/v1/tokens").await;
    assert!(
        listed.len() == 1 && listed[0].revoked_ms.is_some(),
        "{listed:?}"
    );
    let dir = office.close().await;
    for file in std::fs::read_dir(dir.path()).unwrap() {
        let bytes = std::fs::read(file.unwrap().path()).unwrap_or_default();
        assert!(!String::from_utf8_lossy(&bytes).contains(&secret[5..]));
    }
}

#[tokio::test]
async fn a_token_cannot_be_unlimited() {
    let office = TestHq::open().await;
    for request in [
        token_request(&[Read, Admin], None, 1),
        token_request(&[], None, 1),
        token_request(&[Read], Some(""), 1),
        token_request(&[Read], None, 0),
        token_request(&[Read], None, 367),
    ] {
        let refused = office
            .operator()
            .post::<Value>("/v1/tokens", &request)
            .await;
        assert_eq!(refused.unwrap_err().status, Some(400), "{request:?}");
    }
}

#[tokio::test]
async fn a_regional_token_reaches_only_its_own_stores() {
    let office = TestHq::open().await;
    for (id, region) in [(1, "north"), (2, "south"), (3, "")] {
        office.enroll_in(region, "Shop", StoreId([id; 16]), 1).await;
    }
    let scopes = [Read, Metrics];
    let north = regional_client(&office, &scopes, "north").await;
    let stores: Vec<Value> = north.list("/v1/stores").await.unwrap();
    let ids = Vec::from_iter(stores.iter().map(|store| store["store"].clone()));
    assert_eq!(ids, [json!(StoreId([1; 16]))]);
    for (id, expected) in [(1, 200), (2, 403), (3, 403), (4, 403)] {
        let path = format!("/v1/keys?store={}", StoreId([id; 16]));
        assert_eq!(get_status(&north, &path).await, expected, "{id}");
    }
    // This route does not check regions, so it is closed to regional callers.
    assert_eq!(get_status(&north, "/metrics").await, 403);
}

#[tokio::test]
async fn signing_in_needs_the_password_and_an_unused_code() {
    let office = TestHq::open().await;
    let secret = add_ada(&office, "publisher", Some("north")).await;
    let code = totp_code(&secret, now_ms());
    let old_code = totp_code(&secret, 0);
    let mut messages = BTreeSet::new();
    for (name, password, code) in [
        ("ada", "another password", &code),
        ("ada", PASSWORD, &old_code),
        ("bob", PASSWORD, &code),
    ] {
        let error = sign_in(&office, name, password, code).await.err().unwrap();
        messages.insert((error.status, error.message));
    }
    assert_eq!(messages.len(), 1, "the refusals look alike: {messages:?}");
    let session = sign_in(&office, "ada", PASSWORD, &code).await.unwrap();
    assert_eq!(session.token.scopes, [Read, Publish].into());
    assert_eq!(session.token.region.as_deref(), Some("north"));
    assert!(sign_in(&office, "ada", PASSWORD, &code).await.is_err());

    let ada = client(&office, &session.secret);
    assert_eq!(get_status(&ada, "/v1/stores").await, 200);
    assert_eq!(get_status(&ada, "/v1/users").await, 403);
    office.operator().delete("/v1/users/ada").await.unwrap();
    assert_eq!(get_status(&ada, "/v1/stores").await, 401);
}

#[tokio::test]
async fn concurrent_guesses_are_throttled_across_restarts() {
    let office = TestHq::open().await;
    let secret = add_ada(&office, "admin", None).await;
    let start_ms = now_ms();
    let attempt = async |at_ms| {
        let begun = office.hq().begin_sign_in("ada".to_owned(), at_ms);
        begun.await.unwrap().is_some()
    };
    let guesses = futures::future::join_all((0..20).map(|_| attempt(start_ms))).await;
    assert_eq!(guesses.iter().filter(|checked| **checked).count(), 5);
    for (seconds, is_checked) in [(29, false), (30, true), (89, false), (90, true)] {
        let at_ms = start_ms + seconds * 1000;
        assert_eq!(attempt(at_ms).await, is_checked, "{seconds} s");
    }
    let office = office.restart().await;
    let code = totp_code(&secret, now_ms());
    assert!(sign_in(&office, "ada", PASSWORD, &code).await.is_err());
}

#[tokio::test]
async fn a_flood_of_sign_ins_is_refused_instead_of_queued() {
    let office = TestHq::open().await;
    let stranger = client(&office, "");
    let body = json!({ "name": "ada", "password": PASSWORD, "code": "000000" });
    let attempts = (0..64).map(|_| stranger.post::<Value>("/v1/sessions", &body));
    let refusals = futures::future::join_all(attempts).await.into_iter();
    let statuses = BTreeSet::from_iter(refusals.map(|refusal| refusal.unwrap_err().status));
    assert_eq!(statuses, [Some(401), Some(503)].into());
}

#[tokio::test]
async fn changes_are_audited_in_order_and_without_secrets() {
    let office = TestHq::open().await;
    let code = totp_code(&add_ada(&office, "admin", None).await, now_ms());
    let session = sign_in(&office, "ada", PASSWORD, &code).await.unwrap();
    let ada = client(&office, &session.secret);
    let request = token_request(&[Read], None, 1);
    let issued: IssuedHqToken = ada.post("/v1/tokens", &request).await.unwrap();
    assert_status(ada.delete("/v1/users/bob").await, 404);
    ada.delete("/v1/sessions/current").await.unwrap();
    assert_eq!(get_status(&ada, "/v1/audit").await, 401);

    let first: Paged<AuditRecord> = office.fetch("/v1/audit?limit=2").await;
    assert_eq!((first.items.len(), first.next.as_deref()), (2, Some("2")));
    let log: Vec<AuditRecord> = office.list("/v1/audit?limit=2").await;
    let lines = log
        .iter()
        .map(|r| format!("{} {} {}", r.number, r.actor, r.action));
    let expected = [
        "1 admin-token user.add",
        "2 anonymous user.sign-in-attempt",
        "3 user:ada user.sign-in",
        "4 user:ada token.create",
        "5 user:ada token.revoke",
    ];
    assert_eq!(Vec::from_iter(lines), expected);
    for secret in [PASSWORD, &session.secret, &issued.secret] {
        assert!(!format!("{log:?}").contains(secret));
    }
}

#[cfg(unix)]
#[tokio::test]
async fn the_data_directory_gives_only_its_owner_access() {
    use std::os::unix::fs::PermissionsExt;
    let office = TestHq::open().await;
    let file = office.dir.path().join(hq_http::ADMIN_TOKEN_FILE);
    let mode = std::fs::metadata(file).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600);
    let local = OperatorClient::local(office.dir.path()).unwrap();
    assert_eq!(get_status(&local, "/v1/users").await, 200);
}

#[tokio::test]
async fn replacing_the_admin_token_ends_what_it_has_issued() {
    for replacement in [None, Some("a-token-of-our-own-choice")] {
        let office = TestHq::open().await;
        let session: IssuedHqToken = office.submit("/v1/sessions/admin", &json!({})).await;
        let own = token(&office, &[Stores], None).await;

        let hq = office.hq();
        let request = || token_request(&[Stores], None, 1);
        let [signed_in, ada] = [
            session.token.actor(),
            admin::Actor::unrestricted("user:ada"),
        ];
        let of_session = hq.create_token(&signed_in, request(), [1; 32], now_ms());
        let of_session = of_session.await.unwrap();
        let of_ada = hq.create_token(&ada, request(), [2; 32], now_ms());
        let of_ada = of_ada.await.unwrap();

        let issued = [session, own, of_session, of_ada];
        let are_valid = async |office: &TestHq| {
            let mut are_valid = Vec::new();
            for token in &issued {
                let found = office.hq().find_token(&token.secret, now_ms()).await;
                are_valid.push(found.unwrap().is_some());
            }
            are_valid
        };

        let office = office.restart().await;
        assert_eq!(are_valid(&office).await, [true; 4]);

        let file = office.dir.path().join(hq_http::ADMIN_TOKEN_FILE);
        match replacement {
            Some(token) => std::fs::write(file, token).unwrap(),
            None => std::fs::remove_file(file).unwrap(),
        }
        let office = office.restart().await;
        assert_eq!(are_valid(&office).await, [false, false, false, true]);
    }
}

#[tokio::test]
async fn removing_an_operator_ends_their_tokens_and_enrollment_codes() {
    let office = TestHq::open().await;
    let hq = office.hq();
    add_ada(&office, "admin", None).await;
    let ada = admin::Actor::unrestricted("user:ada");
    let request = token_request(&[Stores], None, 1);
    let own = hq
        .create_token(&ada, request, [1; 32], now_ms())
        .await
        .unwrap();
    let other = token(&office, &[Stores], None).await;

    let issuers = [
        (ada, false),
        (own.token.actor(), false),
        (other.token.actor(), true),
    ];
    for (actor, _) in &issuers {
        let offer = hq::EnrollmentOffer {
            name: "Harbor".to_owned(),
            region: String::new(),
            store: None,
        };
        hq.issue_enrollment_code(actor, offer, actor.name.as_bytes(), now_ms())
            .await
            .unwrap();
    }
    office.operator().delete("/v1/users/ada").await.unwrap();

    assert_eq!(hq.find_token(&own.secret, now_ms()).await.unwrap(), None);
    for (actor, is_kept) in issuers {
        let hash = hq::hash_enrollment_secret(actor.name.as_bytes());
        assert_eq!(
            hq.check_enrollment_code(hash).await.is_ok(),
            is_kept,
            "{}",
            actor.name
        );
    }
}
