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
pub const SOUTH: StoreId = StoreId([2; 16]);
/// A second store in the south.
pub const DEPOT: StoreId = StoreId([3; 16]);

const PHONE: &str = "555-0100";

/// The first role that may use each operation. A path without a method stands for its remaining methods.
const OPERATIONS: [(&str, &str); 6] = [
    ("stranger", "/sign-in /sign-in/link /v1/sessions /v1/webhooks/adyen"),
    (
        "viewer",
        "/ /help /more /scope /sign-out /attention /lanes /reports /promotions /scan /stores /stores/view
         /items /items/export /items/image /items/photo /items/suggest /items/view
         /publishing /publishing/view /stock /stock/count /stock/receive /stock/movements /stock/transfers
         /stock/return /stock/suppliers /stock/orders /stock/order /stock/labels
         /v1/alerts /v1/days /v1/keys /v1/outages/{store} /v1/quarantine /v1/sessions/current
         /v1/stock-transfers /v1/stock/{item} /v1/store-health /v1/stores /v1/totals
         /v1/publication-progress /v1/publications /v1/publications/{number}/stores",
    ),
    (
        "publisher",
        "POST:/attention /undo /publishing/draft /settings /settings/edit /settings/preview /settings/tax
         POST:/items POST:/items/photo /items/adopt /items/archive /items/bulk /items/edit /items/import /items/new
         /items/category /items/departments /items/departments/remove /items/price /items/price/effect /items/tiles /items/product /items/labels
         /items/variants
         /promotions/delete /promotions/edit /promotions/end /promotions/file /promotions/items
         /promotions/new
         /accounting /accounting/account /accounting/accounts /accounting/day /accounting/export
         /accounting/liabilities /stock/value /stock/allocate POST:/stock/count POST:/stock/receive
         POST:/scan POST:/stock/transfers /stock/discard /stock/post /stock/remove /stock/sheet /stock/undo
         POST:/stock/return /stock/correct /stock/supplier /stock/orders/new /stock/order/pdf /stock/order/csv
         /stock/order/stage /stock/order/email /stock/order/receive /stock/order/fill /stock/invoice /stock/grid
         /stock/labels/print /stock/labels/scan /stock/labels/settings /v1/stores/{store}/purchase-orders
         /v1/books /v1/liabilities /v1/settlement /v1/stock-days/{store}/{day} /v1/allocations
         /v1/items /v1/prices /v1/promotions POST:/v1/publications /v1/publications/{number}/withdrawal",
    ),
    (
        "manager",
        "/customers /customers/edit /customers/erase /customers/export /customers/gift-card
         /customers/merge /customers/statement /customers/undo /customers/view
         /receipts /receipts/view /stock/review
         /staff /staff/adopt /staff/audit /staff/edit /staff/permissions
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

/// The operations that are closed to anyone who is limited to a region, in addition to an admin's.
const CHAIN_ONLY: &str =
    "/customers /customers/edit /customers/erase /customers/export /customers/gift-card
    /customers/merge /customers/statement /customers/undo /customers/view /stores/revert
    /v1/customers /v1/customers/{number} /v1/settlement
    /stock/allocate /v1/allocations /stores/region /v1/stores/{store}/region";

/// The operations that end the session.
pub const SIGN_OUTS: [&str; 2] = ["/sign-out", "/v1/sessions/current"];

/// A browser's session, which is also a token for the API.
pub struct User {
    /// `None` for a stranger.
    role: Option<OperatorRole>,
    actor: Actor,
    pub secret: String,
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
pub struct Chain {
    pub office: TestHq,
    client: Client,
    pub cookie_name: String,
    credentials: OperatorCredentials,
    sessions: u8,
}

impl Chain {
    pub async fn open() -> Chain {
        Chain::with_connections(hq_http::HqConfig::CONNECTIONS_MAX_DEFAULT).await
    }

    pub async fn with_connections(connections_max: usize) -> Chain {
        let pages = |config: &mut hq_http::HqConfig| {
            config.pages = Some(office_hq::pages);
            config.connections_max = connections_max;
        };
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
    pub async fn user(&mut self, role: OperatorRole, region: Option<&str>) -> User {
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
            role: Some(role),
            actor: session.token.actor(),
            secret: session.secret,
        }
    }

    /// Returns a stranger, and every role for the chain and for each region.
    async fn users(&mut self) -> Vec<User> {
        use OperatorRole::{Admin, Manager, Publisher, Viewer};

        let stranger = User {
            role: None,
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
    pub fn request(&self, user: &User, method: &str, path: &str) -> RequestBuilder {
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
        age_min: None,
        barcodes: Vec::new(),
        description: None,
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
            demand: Default::default(),
            item: "milk".into(),
            unit: Unit::Each,
            stock: StockValue {
                milli: 5000,
                ..StockValue::default()
            },
            daily_milli: 0,
        };
        let report = HqStockReport {
            token: 7,
            levels: vec![level],
            transfers: Vec::from_iter((store == DEPOT).then(|| transfer.clone())),
            ..HqStockReport::default()
        };
        let link = office.link(store).await;
        let reported = link.request_stock(store, HqStockRequest::Report(report));
        reported.await.unwrap();
    }

    let items = json!([{ "item_id": "milk", "description": "Milk", "price": "1.00" }]);
    let _: Value = operator
        .put("/v1/items?confirm=true", &items)
        .await
        .unwrap();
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

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn every_operator_reaches_exactly_their_pages_and_routes() {
    let mut chain = Chain::open().await;

    let mut operations = Vec::new();
    for page in office::all_routes(office_hq::routes()) {
        let method = if page.is_post { "POST" } else { "GET" };
        operations.push((method.to_owned(), page.path.to_owned()));
    }
    let description: Value = chain.office.fetch("/v1/openapi.json").await;
    for (path, methods) in description["paths"].as_object().unwrap() {
        let methods = methods.as_object().unwrap().keys();
        operations.extend(methods.map(|method| (method.to_uppercase(), path.clone())));
    }

    let lists = |all: &str, name: &str| all.split_whitespace().any(|it| it == name);
    let row_of = |name: &str| OPERATIONS.iter().position(|(_, all)| lists(all, name));
    let mut failures = Vec::new();
    for mut user in chain.users().await {
        let role = user.role.map_or("stranger".to_owned(), |it| it.to_string());
        let rank = OPERATIONS.iter().position(|row| row.0 == role).unwrap();
        let region = user.actor.region.clone();

        for (method, path) in &operations {
            let operation = format!("{method}:{path}");
            let Some(first) = row_of(&operation).or(row_of(path)) else {
                failures.push(format!("{operation} has no row"));
                continue;
            };
            let is_allowed = rank >= first && !(region.is_some() && lists(CHAIN_ONLY, path));

            // These routes publish to the whole chain unless they are given a scope.
            let mut url = path.replace(['{', '}'], "");
            if let Some(region) = &region
                && lists("/v1/items /v1/prices /v1/promotions", path)
            {
                url += &format!("?scope=region:{region}");
            }

            let request = chain.request(&user, method, &url);
            let response = request.send().await.unwrap();
            let status = response.status().as_u16();
            let target = response.headers().get("location");
            let is_refused = match user.role {
                Some(_) => status == 403,
                None => {
                    status == 401 || target.is_some_and(|it| it.as_bytes().starts_with(b"/sign-in"))
                }
            };
            if is_refused == is_allowed || status >= 500 {
                failures.push(format!("{operation} as {}: {status}", user.actor.name));
            }

            if let Some(role) = user.role
                && SIGN_OUTS.contains(&path.as_str())
            {
                user = chain.user(role, region.as_deref()).await;
            }
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}
