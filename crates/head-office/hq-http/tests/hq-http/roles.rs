//! Every kind of operator against the pages and the routes of head office.

use admin::{Access, Actor, Reach};
use hq::{OperatorAccount, OperatorCredentials, OperatorPassword, OperatorRole};
use ledger::StoreId;
use model::{ChainStore, StockTransfer, StockTransferLine, StockTransferStep, StockValue};
use money::{Currency, Quantity, Unit, UnitCost};
use reqwest::{Client, RequestBuilder};
use serde_json::{Value, json};
use sync::HqLink;
use wire::{HqStockLevel, HqStockReport, HqStockRequest};

use crate::office::{SIGNING_LANE, TestHq, now_ms, temp_dir};
use crate::test_store::TestStore;

const NORTH: StoreId = StoreId([1; 16]);
const SOUTH: StoreId = StoreId([2; 16]);
/// A second store in the south.
const DEPOT: StoreId = StoreId([3; 16]);

const PHONE: &str = "555-0100";

/// A browser's session, which is also a token for the API.
struct User {
    actor: Actor,
    secret: String,
}

impl User {
    /// Returns whether the declaration opens data of a region to this user.
    fn may(&self, Access(permit, reach): Access, region: &str) -> bool {
        let is_in_reach = match &self.actor.region {
            None => true,
            Some(own) => reach == Reach::Region && own == region,
        };
        self.actor.may(permit) && is_in_reach
    }
}

/// A head office with its pages, and stores in two regions.
struct Chain {
    office: TestHq,
    client: Client,
    cookie_name: String,
    credentials: OperatorCredentials,
    sessions: u8,
}

impl Chain {
    async fn open() -> Chain {
        let pages = |config: &mut hq_http::HqConfig| config.pages = Some(office_hq::pages);
        let office = TestHq::open_with(temp_dir(), pages).await;
        add_data(&office).await;

        let client = office.address().client().unwrap();
        let client = client.redirect(reqwest::redirect::Policy::none());
        let client = client.build().unwrap();

        let actor = Actor::unrestricted("test");
        let session = office.hq().start_admin_session(&actor, [0; 32], now_ms());
        let link = format!("/sign-in/link?token={}", session.await.unwrap().secret);
        let response = client.get(office.url(&link)).send().await.unwrap();
        let cookie = response.headers()["set-cookie"].to_str().unwrap();

        Chain {
            cookie_name: cookie.split_once('=').unwrap().0.to_owned(),
            credentials: OperatorCredentials {
                password: OperatorPassword::new("correct horse battery", [0; 16]).unwrap(),
                totp_secret: [0; 20],
            },
            sessions: 0,
            office,
            client,
        }
    }

    /// Adds an account, and signs in.
    async fn user(&mut self, role: OperatorRole, region: Option<&str>) -> User {
        self.sessions += 1;
        let name = format!("{role}-{}", region.unwrap_or("chain"));
        let name = format!("{name}-{}", self.sessions);
        let account = OperatorAccount {
            name: name.clone(),
            role,
            region: region.map(str::to_owned),
        };

        let hq = self.office.hq();
        let actor = Actor::unrestricted("test");
        let added = hq.add_operator(&actor, account, self.credentials.clone(), now_ms());
        added.await.unwrap();

        let random = [self.sessions; 32];
        let session = hq.finish_sign_in(name, self.credentials.clone(), 1, random, now_ms());
        let session = session.await.unwrap().unwrap();
        User {
            actor: session.token.actor(),
            secret: session.secret,
        }
    }

    /// Returns a stranger, and every role for the chain and for each region.
    async fn users(&mut self) -> Vec<User> {
        use OperatorRole::{Admin, Manager, Publisher, Viewer};

        let stranger = User {
            actor: Actor::default(),
            secret: "unknown".to_owned(),
        };
        let mut users = vec![stranger, self.user(Admin, None).await];
        for role in [Viewer, Publisher, Manager] {
            for region in [None, Some("north"), Some("south")] {
                users.push(self.user(role, region).await);
            }
        }
        users
    }

    /// Starts a request that is signed in for both the pages and the API.
    fn request(&self, user: &User, method: &str, path: &str) -> RequestBuilder {
        self.client
            .request(method.parse().unwrap(), self.office.url(path))
            .bearer_auth(&user.secret)
            .header("cookie", format!("{}={}", self.cookie_name, user.secret))
            .header("origin", self.office.url(""))
    }

    /// Returns whether a request succeeds, with `text` in its response.
    async fn shows(&self, user: &User, path: &str, text: &str) -> bool {
        let response = self.request(user, "GET", path).send().await.unwrap();
        response.status() == 200 && response.text().await.unwrap().contains(text)
    }
}

/// Adds an item, a customer, sales and stock in each store, and a transfer within the south.
async fn add_data(office: &TestHq) {
    let operator = office.operator();
    let party = |store| ChainStore {
        store,
        name: String::new(),
    };
    let lines = vec![StockTransferLine {
        item: "milk".into(),
        lot: None,
        quantity: Quantity::each(1),
        cost: UnitCost::parse("0.4321", Currency::USD),
    }];
    let transfer = StockTransfer {
        shipped: Some(StockTransferStep { at_ms: 1, lines }),
        ..StockTransfer::new("T-SOUTH".to_owned(), party(DEPOT), party(SOUTH))
    };

    for (store, region) in [(NORTH, "north"), (SOUTH, "south"), (DEPOT, "south")] {
        let mut sales = TestStore::with_sales(store.0[0], 1, 2);
        let mut receipt = crate::test_store::receipt(SIGNING_LANE, 9, crate::test_store::DAY, 100);
        receipt.customer = Some("1".into());
        sales.commit(0, testkit::journals::completed_fact(receipt));
        office.upload(&sales).await;

        let path = format!("/v1/stores/{store}/region");
        let body = json!({ "region": region });
        let _: Value = operator.put(&path, &body).await.unwrap();

        let level = HqStockLevel {
            item: "milk".into(),
            unit: Unit::Each,
            stock: StockValue {
                milli: 5000,
                ..StockValue::default()
            },
            daily_milli: 0,
        };
        let report = HqStockReport {
            levels: vec![level],
            transfers: Vec::from_iter((store == DEPOT).then(|| transfer.clone())),
            ..HqStockReport::default()
        };
        let link = office.link(store).await;
        let reported = link.request_stock(store, HqStockRequest::Report(report));
        reported.await.unwrap();
    }

    let items = json!([{ "item_id": "milk", "description": "Milk", "price": "1.00" }]);
    let _: Value = operator.put("/v1/items", &items).await.unwrap();
    let customers = json!([{ "customer_id": "1", "name": "Quillon Fay", "phone": PHONE }]);
    let _: Value = operator.put("/v1/customers", &customers).await.unwrap();
    office.hq().project_reports().await.unwrap();
}

#[tokio::test]
async fn pages_and_routes_show_the_same_data_to_the_same_users() {
    // Each row has a declaration, a text that reveals data of the south, and the paths that show that text.
    // `STORE` stands for a store in the south.
    let rows = [
        (
            Access::CUSTOMERS,
            PHONE,
            "/v1/customers/1 /customers /customers?q=Quillon /customers/view?id=1 /customers/edit?id=1",
        ),
        (
            Access::CUSTOMERS,
            "Quillon",
            "/customers/statement?id=1 /customers/merge?id=1 /customers/erase?id=1",
        ),
        (Access::CUSTOMERS, "", "/customers/gift-card"),
        (
            Access::CUSTOMERS,
            "/receipts/view",
            "/receipts?q=Quillon&from=2026-11-27&to=2026-11-27",
        ),
        (
            Access::JOURNALS,
            "STORE",
            "/v1/feed/receipts /receipts?from=2026-11-27&to=2026-11-27",
        ),
        (
            Access::JOURNALS,
            "",
            "/v1/lanes/LANE/entries?store=STORE /receipts?scope=store:STORE",
        ),
        (
            Access::BOOKS,
            "",
            "/v1/books?store=STORE /accounting?scope=store:STORE
             /v1/liabilities?store=STORE /accounting/liabilities?scope=store:STORE
             /v1/stock-days/STORE/2026-11-27 /stock/value?scope=store:STORE",
        ),
        (
            Access::STORES,
            "STORE",
            "/v1/stores /v1/store-health /v1/totals /stores /scope
             /v1/publication-progress /v1/publications/1/stores /publishing/view?number=1",
        ),
        (
            Access::STORES,
            "",
            "/v1/outages/STORE /v1/keys?store=STORE /stores/view?id=STORE /lanes?scope=store:STORE",
        ),
        (Access::STOCK, "STORE", "/v1/stock/milk /items/view?id=milk"),
        (
            Access::STOCK,
            "T-SOUTH",
            "/v1/stock-transfers /stock/transfers",
        ),
        (Access::BOOKS, ":4321", "/v1/stock-transfers"),
        (Access::ALLOCATION, "", "/stock/allocate"),
    ];

    let mut chain = Chain::open().await;
    let fill = |text: &str| {
        text.replace("STORE", &SOUTH.to_string())
            .replace("LANE", &SIGNING_LANE.to_string())
    };
    let mut failures = Vec::new();
    for user in chain.users().await {
        for (access, text, paths) in rows {
            for path in paths.split_whitespace() {
                let is_shown = chain.shows(&user, &fill(path), &fill(text)).await;
                if is_shown != user.may(access, "south") {
                    failures.push(format!("{path} as {}: {is_shown}", user.actor.name));
                }
            }
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}
