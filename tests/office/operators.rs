//! The stores' data on head office's pages.

use admin::Actor;
use hq::PublishRequest;
use hq_http::{HqConfig, RunningHq};

use super::access::{send, session_cookie};
use crate::common::*;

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
        lane.client.enroll(code.unwrap(), true).await.unwrap();
    }

    let id = hq.stores_in(hq::PublishScope::Chain).await.unwrap()[1].store;
    chain
        .expect(&format!("/stores/view?id={id}"), "Not decided yet")
        .await;
    chain
        .expect("/v1/feed/exceptions", "customer-conflict")
        .await;

    let tiers =
        catalog::FilePart::Settings("[tiers]\nsilver_minor = 1\ngold_minor = 2\n".to_owned());
    hq.publish(PublishRequest::of_files("test", vec![tiers]), now_ms())
        .await
        .unwrap();
    chain.expect("/customers/view?id=8000", "Gold").await;

    // Each store has its own avocados until the chain has them too.
    let file = chain_item_file();
    let (rows, _) = catalog::Import::new(
        file.as_bytes(),
        None,
        sample::CURRENCY,
        Box::new(str::to_owned),
    )
    .into_parts();
    hq.publish(PublishRequest::of_files("test", rows), now_ms())
        .await
        .unwrap();
    wait_for_chain_item(harbor).await;
    harbor.sell(ITEM).await;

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
