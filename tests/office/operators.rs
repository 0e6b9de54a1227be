//! Every operator role against every page and route of head office, and the stores' data on those pages.

use std::collections::BTreeSet;

use admin::Actor;
use catalog::Record;
use hq::{OperatorAccount, OperatorCredentials, OperatorPassword, OperatorRole, PublishRequest};
use hq_http::{HqConfig, RunningHq};

use super::access::{send, session_cookie};
use crate::common::*;

/// The first role that may use each operation. A path without a method stands for its remaining methods.
const OPERATIONS: [(&str, &str); 6] = [
    ("stranger", "/sign-in /sign-in/link /v1/sessions /v1/webhooks/adyen"),
    (
        "viewer",
        "/ /help /more /scope /sign-out /attention /lanes /reports /promotions /scan /stores /stores/view
         /items /items/export /items/image /items/photo /items/suggest /items/view
         /publishing /publishing/view /stock /stock/count /stock/receive /stock/movements /stock/transfers
         /v1/alerts /v1/days /v1/keys /v1/outages/{store} /v1/quarantine /v1/sessions/current
         /v1/stock-transfers /v1/stock/{item} /v1/store-health /v1/stores /v1/totals
         /v1/publication-progress /v1/publications /v1/publications/{number}/stores",
    ),
    (
        "publisher",
        "POST:/attention /undo /publishing/draft /settings /settings/edit /settings/preview /settings/tax
         POST:/items POST:/items/photo /items/archive /items/bulk /items/edit /items/import /items/new
         /items/departments /items/departments/remove /items/price /items/price/effect /items/tiles /items/product /items/labels
         /promotions/delete /promotions/edit /promotions/end /promotions/file /promotions/items
         /promotions/new
         /accounting /accounting/account /accounting/accounts /accounting/day /accounting/export
         /accounting/liabilities /stock/value /stock/allocate POST:/stock/count POST:/stock/receive
         POST:/scan POST:/stock/transfers /stock/discard /stock/post /stock/remove /stock/sheet /stock/undo
         /v1/books /v1/liabilities /v1/settlement /v1/stock-days/{store}/{day} /v1/allocations
         /v1/items /v1/prices /v1/promotions POST:/v1/publications /v1/publications/{number}/withdrawal",
    ),
    (
        "manager",
        "/customers /customers/edit /customers/erase /customers/export /customers/gift-card
         /customers/merge /customers/statement /customers/undo /customers/view
         /receipts /receipts/view /stock/review
         /staff /staff/audit /staff/edit /staff/permissions
         /stores/code /stores/new /stores/region /stores/revert /stores/revoke
         /v1/customers /v1/customers/{number} /v1/feed/{feed} /v1/lanes/{lane}/entries
         /v1/enrollment-codes /v1/repudiations /v1/revocations /v1/stores/{store}/region",
    ),
    (
        "admin",
        "/admin /admin/alerts /admin/approvals /admin/audit /admin/remove /admin/reports /admin/tokens
         /metrics /v1/alert-destinations /v1/alert-destinations/{name} /v1/audit
         /v1/tokens /v1/tokens/{id} /v1/users /v1/users/{name}",
    ),
    // These need the admin token, or a store.
    ("nobody", "/v1/sessions/admin /stock/delivery-note"),
];

/// A head office with its pages, in this process.
struct Chain {
    running: RunningHq,
    client: reqwest::Client,
    cookie_name: String,
    admin: String,
    _dir: tempfile::TempDir,
}

impl Chain {
    async fn start() -> Chain {
        let dir = tempfile::tempdir().unwrap();
        let config = HqConfig {
            pages: Some(office_hq::pages),
            ..HqConfig::new(dir.path(), std::net::SocketAddr::from(([127, 0, 0, 1], 0)))
        };
        let running = hq_http::serve(config).await.unwrap();

        let actor = Actor::unrestricted("test");
        let session = running
            .hq()
            .start_admin_session(&actor, [0; 32], now_ms())
            .await;
        let admin = session.unwrap().secret;
        let link = format!("{}/sign-in/link?token={admin}", running.url());
        let cookie = session_cookie(&link).await;
        let cookie_name = cookie.split_once('=').unwrap().0.to_owned();
        Chain {
            running,
            client: http_without_redirects(),
            cookie_name,
            admin,
            _dir: dir,
        }
    }

    /// Sends a request that is signed in for both the pages and the API.
    async fn send(&self, secret: &str, method: &str, path: &str) -> reqwest::Response {
        let url = self.running.url();
        let request = self
            .client
            .request(method.parse().unwrap(), format!("{url}{path}"))
            .bearer_auth(secret)
            .header("cookie", format!("{}={secret}", self.cookie_name))
            .header("origin", url);
        send(request).await
    }

    async fn text(&self, method: &str, path: &str) -> String {
        self.send(&self.admin, method, path)
            .await
            .text()
            .await
            .unwrap()
    }

    async fn expect(&self, path: &str, text: &str) {
        let page = async || self.text("GET", path).await;
        wait_for(&format!("{path} shows {text}"), page, |page| {
            page.contains(text)
        })
        .await;
    }

    /// Returns the method and path of every page, and of every route in the API's description.
    async fn operations(&self) -> BTreeSet<(String, String)> {
        let mut all = BTreeSet::new();
        for page in office::all_routes(office_hq::routes()) {
            let method = if page.is_post { "POST" } else { "GET" };
            all.insert((method.to_owned(), page.path.to_owned()));
        }

        let description: Value = self.text("GET", "/v1/openapi.json").await.parse().unwrap();
        for (method, path) in api_operations(&description) {
            all.insert((method, path.to_owned()));
        }
        all
    }
}

fn first_allowed(operation: &str) -> Option<usize> {
    OPERATIONS
        .iter()
        .position(|(_, all)| all.split_whitespace().any(|it| it == operation))
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn every_role_reaches_exactly_its_pages_and_routes() {
    let chain = Chain::start().await;
    let hq = chain.running.hq();
    let credentials = OperatorCredentials {
        password: OperatorPassword::new("correct horse battery", [0; 16]).unwrap(),
        totp_secret: [0; 20],
    };
    let mut sessions = 0_u8;
    let mut sign_in = async |role: &str| {
        sessions += 1;
        let session = hq.finish_sign_in(
            role.to_owned(),
            credentials.clone(),
            sessions.into(),
            [sessions; 32],
            now_ms(),
        );
        session
            .await
            .unwrap()
            .map_or("unknown".to_owned(), |it| it.secret)
    };

    let operations = chain.operations().await;
    let mut failures = BTreeSet::new();
    for (rank, (name, _)) in OPERATIONS.into_iter().take(5).enumerate() {
        if let Ok(role) = name.parse::<OperatorRole>() {
            let account = OperatorAccount {
                name: role.to_string(),
                role,
                region: None,
            };
            let actor = Actor::unrestricted("test");
            hq.add_operator(&actor, account, credentials.clone(), now_ms())
                .await
                .unwrap();
        }

        let mut secret = sign_in(name).await;
        for (method, path) in &operations {
            let operation = format!("{method}:{path}");
            let Some(first) = first_allowed(&operation).or(first_allowed(path)) else {
                failures.insert(format!("{operation} has no row"));
                continue;
            };

            let response = chain
                .send(&secret, method, &path.replace(['{', '}'], ""))
                .await;
            let status = response.status().as_u16();
            let target = response.headers().get("location");
            let is_sent_to_sign_in =
                target.is_some_and(|it| it.as_bytes().starts_with(b"/sign-in"));
            let is_refused = if rank == 0 {
                status == 401 || is_sent_to_sign_in
            } else {
                status == 403
            };
            if is_refused != (rank < first) {
                failures.insert(format!("{operation} as {name}: {status}"));
            }
            if ["/sign-out", "/v1/sessions/current"].contains(&path.as_str()) {
                secret = sign_in(name).await;
            }
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_shows_the_stores_exceptions_tiers_and_stock() {
    let chain = Chain::start().await;
    let hq = chain.running.hq();
    let stores = [start_store(1, false).await, start_store(1, false).await];
    let [depot, harbor] = stores.each_ref().map(|store| &store.lanes[0]);
    for (lane, quantity) in [(depot, "100"), (harbor, "3")] {
        lane.sign_in_as(Role::Manager).await;
        lane.run_commands(&format!("stock receive {ITEM} x {quantity}"))
            .await;
    }
    harbor
        .run_commands(&format!(
            "new customer 8000 name=Quillon_Fay phone=07700_9001234 / \
             new customer 8003 name=Q._Fay phone=07700_9001234 / \
             scan {ITEM} / customer 8000 / cash"
        ))
        .await;
    harbor
        .wait_for_status("the duplicate is reported", |status| status.exceptions > 0)
        .await;

    for (lane, name) in [(depot, "Depot"), (harbor, "Harbor")] {
        let page = chain
            .text("POST", &format!("/stores/new?name={name}"))
            .await;
        assert_contains!(page, "setup-qr");
        let code = page.split(['<', '>']).find(|text| text.starts_with("hq1-"));
        lane.client.enroll(code.unwrap()).await.unwrap();
    }

    let id = hq.stores_in(hq::PublishScope::Chain).await.unwrap()[1].store;
    chain
        .expect(&format!("/stores/view?id={id}"), "Not decided yet")
        .await;
    chain
        .expect("/v1/feed/exceptions", "customer-conflict")
        .await;

    let tiers = Record::SettingsPatch("[tiers]\nsilver_minor = 1\ngold_minor = 2\n".to_owned());
    hq.publish(PublishRequest::new("test", vec![tiers]), now_ms())
        .await
        .unwrap();
    chain.expect("/customers/view?id=8000", "Gold").await;

    let allocation = "/stock/allocate?warehouse=Depot&days=10";
    chain.expect(allocation, "Request these transfers").await;
    chain.text("POST", allocation).await;
    chain.expect("/stock/transfers", "Depot – Harbor").await;

    let transfers = hq
        .stock_transfers(Actor::unrestricted("test"), false, String::new(), 1)
        .await
        .unwrap();
    let item = &transfers.items[0].lines()[0].item;
    chain
        .expect(
            &format!("/items/view?id={item}&scope=store:{id}"),
            "Stock by store",
        )
        .await;
}
