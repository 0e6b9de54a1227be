//! Malformed requests to every page and route. Each starts from a valid request, so that it gets past the first
//! check, and then spoils one value. None may get a 5xx status, which is also the answer of a page that panics.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use hq::OperatorRole;
use reqwest::{RequestBuilder, Url};
use serde_json::{Value, json};

use crate::office::SIGNING_LANE;
use crate::roles::{Chain, DEPOT, SIGN_OUTS, SOUTH, User};
use crate::test_store::DAY;

const BAD_TEXTS: [&str; 9] = [
    "x\0é%'\"",
    "9223372036854775807",
    "9999-12-31",
    "-1",
    "",
    "0",
    "18446744073709551615",
    "92233720368547758.07",
    "0000-01-01",
];
/// Pages have hundreds of fields, so they get only the first of [`BAD_TEXTS`].
const PAGE_TEXTS: usize = 3;

/// Bodies that are sent whole, with each of [`MEDIA_TYPES`].
const BAD_BODIES: [&[u8]; 6] = [b"", b"\xff\xfe=\xc3&\0", b"{", b"null", b"[{}]", b"--x\r\n"];
const MEDIA_TYPES: [&str; 3] = [
    "application/json",
    "application/x-www-form-urlencoded",
    "multipart/form-data; boundary=x",
];

type Pairs = Vec<(String, String)>;

struct Attack {
    chain: Chain,
    admin: User,
    /// The first failure of each operation and name.
    failures: BTreeMap<String, String>,
}

impl Attack {
    async fn start() -> Attack {
        let mut chain = Chain::open().await;
        Attack {
            admin: chain.user(OperatorRole::Admin, None).await,
            failures: BTreeMap::new(),
            chain,
        }
    }

    fn request(&self, method: &str, path: &str, query: &Pairs) -> RequestBuilder {
        let path = format!("{path}?{}", encode(query));
        self.chain.request(&self.admin, method, &path)
    }

    /// Sends a request, and returns the body of its response.
    async fn send(&mut self, request: RequestBuilder, what: String, value: &str) -> String {
        let failure = match request.send().await {
            Ok(response) if response.status().is_server_error() => response.status().to_string(),
            Ok(response) => return response.text().await.unwrap(),
            Err(error) => error.to_string(),
        };
        let failure = format!("{value:?}: {failure}");
        self.failures.entry(what).or_insert(failure);
        String::new()
    }

    async fn send_bad_bodies(&mut self, method: &str, path: &str, query: &Pairs) {
        for (body, media_type) in itertools::iproduct!(BAD_BODIES, MEDIA_TYPES) {
            let request = self.request(method, path, query).body(body);
            let request = request.header("content-type", media_type);
            let text = String::from_utf8_lossy(body);
            self.send(request, format!("{method} {path} body"), &text)
                .await;
        }
    }

    async fn finish(self) {
        assert!(self.failures.is_empty(), "{:#?}", self.failures);

        let response = self.request("GET", "/v1/users", &Vec::new()).send().await;
        assert_eq!(response.unwrap().status(), 200, "the session has lasted");
    }
}

fn encode(pairs: &Pairs) -> String {
    let url = Url::parse_with_params("http://hq", pairs).unwrap();
    url.query().unwrap_or_default().to_owned()
}

/// Returns copies of `pairs` in which `name` is missing or has a bad value, each with that value.
fn spoil(pairs: &Pairs, name: &str) -> Vec<(Pairs, &'static str)> {
    let mut others = pairs.clone();
    others.retain(|pair| pair.0 != name);

    let mut all = vec![(others.clone(), "(missing)")];
    for text in BAD_TEXTS {
        let bad = vec![(name.to_owned(), text.to_owned())];
        all.push(([others.clone(), bad].concat(), text));
    }
    all
}

/// A link or a form.
#[derive(Clone)]
struct Visit {
    method: &'static str,
    path: String,
    query: Pairs,
    fields: Pairs,
}

impl Visit {
    fn new(method: &'static str, link: &str) -> Visit {
        let url = Url::parse(&format!("http://hq{link}")).unwrap();
        Visit {
            method,
            path: url.path().to_owned(),
            query: url.query_pairs().into_owned().collect(),
            fields: Vec::new(),
        }
    }

    /// Identifies the visits that take the same way through a page.
    fn shape(&self) -> String {
        let selects_view =
            |name: &str| ["tab", "group", "kind", "do", "show", "report", "by"].contains(&name);
        let parts = self.query.iter().map(|(name, value)| {
            if selects_view(name) {
                format!("{name}={value}")
            } else {
                name.clone()
            }
        });
        format!(
            "{} {} {:?}",
            self.method,
            self.path,
            BTreeSet::from_iter(parts)
        )
    }

    /// Returns the links and the forms of the page that this visit has led to.
    fn next(&self, html: &str) -> Vec<Visit> {
        let mut all = Vec::new();
        for tag in html.split('<') {
            let link = attribute(tag, "href").or(attribute(tag, "hx-get"));
            if let Some(link) = link.filter(|it| it.starts_with('/')) {
                all.push(Visit::new("GET", &link));
            }
        }

        for form in html.split("<form").skip(1) {
            let form = form.split("</form>").next().unwrap();
            let tags = Vec::from_iter(form.split('<'));
            let mut visit = match attribute(tags[0], "action") {
                Some(action) => Visit::new("GET", &action),
                None => self.clone(),
            };

            let mut fields = Vec::new();
            for (at, tag) in tags.iter().enumerate() {
                let Some(name) = attribute(tag, "name") else {
                    continue;
                };
                let holder = if tag.starts_with("select") {
                    tags[at + 1]
                } else {
                    tag
                };
                fields.push((name, attribute(holder, "value").unwrap_or_default()));
            }

            if attribute(tags[0], "method").as_deref() == Some("post") {
                visit.method = "POST";
                visit.fields = fields;
            } else {
                visit.query = fields;
            }
            all.push(visit);
        }
        all
    }
}

fn attribute(tag: &str, name: &str) -> Option<String> {
    let tag = tag.split('>').next()?;
    let (_, rest) = tag.split_once(&format!(" {name}=\""))?;
    let value = rest.split('"').next()?;
    Some(value.replace("&quot;", "\"").replace("&amp;", "&"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run with --include-ignored"]
async fn no_malformed_request_fails_a_page() {
    let mut attack = Attack::start().await;
    let routes = office::all_routes(office_hq::routes());

    // Follow links and forms from every page, to learn their parameters.
    let mut queue = VecDeque::new();
    for route in &routes {
        let method = if route.is_post { "POST" } else { "GET" };
        queue.push_back(Visit::new(method, route.path));
        queue.push_back(Visit::new(
            method,
            &format!("{}?scope=store:{SOUTH}", route.path),
        ));
    }
    queue.push_back(Visit::new(
        "GET",
        &format!("/receipts?from={DAY}&to={DAY}&page=1"),
    ));

    let mut shapes = BTreeSet::new();
    let mut visits = Vec::new();
    while let Some(visit) = queue.pop_front() {
        let is_page = routes.iter().any(|it| it.path == visit.path);
        let shape = format!("{} {}", visit.shape(), visit.fields.len());
        if !is_page || SIGN_OUTS.contains(&&*visit.path) || !shapes.insert(shape) {
            continue;
        }

        if visit.method == "GET" {
            let request = attack.request("GET", &visit.path, &visit.query);
            let html = attack.send(request, visit.shape(), "").await;
            queue.extend(visit.next(&html));
        }
        visits.push(visit);
    }
    assert!(
        visits
            .iter()
            .any(|it| it.path == "/items/edit" && !it.fields.is_empty())
    );

    // Removals go last, because the other pages need their records. The fullest visit of a page goes first.
    let removes = |path: &str| {
        ["erase", "remove", "archive", "undo"]
            .iter()
            .any(|it| path.ends_with(it))
    };
    visits.sort_by_key(|it| {
        let size = it.query.len() + it.fields.len();
        (removes(&it.path), it.method, std::cmp::Reverse(size))
    });

    // The server decodes the body in the same way for every page.
    attack
        .send_bad_bodies("POST", "/items/import", &Vec::new())
        .await;

    let mut tried = BTreeSet::new();
    for Visit {
        method,
        path,
        mut query,
        fields,
    } in visits
    {
        // The links lead to the account and the session that this test uses.
        if path == "/admin/remove" {
            for (_, id) in query.iter_mut().filter(|it| it.0 == "id") {
                *id = "nobody".to_owned();
            }
        }

        // These forms change settings, and each such publication makes the later ones slower. Declining a
        // form stops it once it has been read.
        let settings_paths = [
            "/settings/edit",
            "/staff/permissions",
            "/accounting/account",
            "/items/labels",
        ];
        if method == "POST" && settings_paths.iter().any(|it| path.starts_with(it)) {
            query.push(("_declined".to_owned(), "yes".to_owned()));
        }

        for (name, _) in query.iter().chain(&fields) {
            // The rows of a table differ only in their numbers.
            let column = name.replace(|c: char| c.is_ascii_digit(), "");
            let what = format!("{method} {path} {column}");
            // The server itself reads the scope, in the same way for every page.
            let key = if name == "scope" { name } else { &what };
            if !tried.insert(key.clone()) {
                continue;
            }

            let is_field = fields.iter().any(|it| it.0 == *name);
            let all = spoil(if is_field { &fields } else { &query }, name);
            for (spoiled, value) in all.into_iter().take(1 + PAGE_TEXTS) {
                let request = if is_field {
                    attack.request(method, &path, &query).body(encode(&spoiled))
                } else {
                    attack
                        .request(method, &path, &spoiled)
                        .body(encode(&fields))
                };
                attack.send(request, what.clone(), value).await;
            }
        }
    }
    attack.finish().await;
}

/// Returns a valid value for a parameter of a route.
fn example(path: &str, name: &str) -> String {
    match name {
        "store" => SOUTH.to_string(),
        "lane" => SIGNING_LANE.to_string(),
        "day" => DAY.to_owned(),
        "feed" => "receipts".to_owned(),
        "item" => "milk".to_owned(),
        "number" | "name" | "id" => "1".to_owned(),
        _ => panic!("{path} has no example for {name}"),
    }
}

/// Returns a valid body for a route that takes JSON.
fn example_body(path: &str) -> Value {
    match path {
        "/v1/users" => json!({
            "account": { "name": "ada", "role": "viewer", "region": "north" },
            "password": "correct horse battery",
        }),
        "/v1/sessions" => json!({ "name": "ada", "password": "x", "code": "000000" }),
        "/v1/tokens" => json!({ "name": "erp", "scopes": ["read"], "region": "north", "days": 1 }),
        "/v1/enrollment-codes" => {
            json!({ "name": "Harbor", "region": "north", "url": "https://hq.test" })
        }
        "/v1/revocations" => json!({ "store": DEPOT, "lane": SIGNING_LANE }),
        "/v1/repudiations" => json!({ "store": DEPOT, "lane": SIGNING_LANE, "from": 1 }),
        "/v1/stores/{store}/region" => json!({ "region": "south" }),
        "/v1/stores/{store}/purchase-orders" => {
            json!({ "number": "PO-1", "supplier": "Acme", "lines": [{ "item": "milk", "quantity": "24", "cost": "0.50" }] })
        }
        "/v1/allocations" => {
            json!({ "warehouse": DEPOT, "days": 1, "stores": [SOUTH], "items": ["milk"] })
        }
        "/v1/alert-destinations/{name}" => json!({
            "channel": hq::AlertChannel::Webhook { url: "http://127.0.0.1:1".to_owned(), feeds: Vec::new() },
            "region": "north",
        }),
        "/v1/items" => {
            json!([{ "item_id": "tea", "description": "Tea", "price": "1", "cost": "1", "stock": "1" }])
        }
        "/v1/prices" => json!([{ "item_id": "milk", "price": "1.10" }]),
        "/v1/customers" => json!([{ "customer_id": "2", "name": "Ada", "birthday": "01-01" }]),
        "/v1/webhooks/adyen" => json!({
            "live": "false",
            "notificationItems": [{ "NotificationRequestItem": { "eventCode": "AUTHORISATION" } }],
        }),
        _ => panic!("{path} has no example of a body"),
    }
}

/// Returns the JSON pointer of each value within `value`.
fn pointers(value: &Value, prefix: &str) -> Vec<String> {
    let children = match value {
        Value::Object(map) => Vec::from_iter(map.iter().map(|(key, it)| (key.clone(), it))),
        Value::Array(list) => {
            Vec::from_iter(list.iter().enumerate().map(|(at, it)| (at.to_string(), it)))
        }
        _ => Vec::new(),
    };
    let below = children
        .into_iter()
        .flat_map(|(key, it)| pointers(it, &format!("{prefix}/{key}")));
    below.chain([prefix.to_owned()]).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run with --include-ignored"]
async fn no_malformed_request_fails_a_route() {
    let mut attack = Attack::start().await;
    let description: Value = attack.chain.office.fetch("/v1/openapi.json").await;

    let mut bad_values = Vec::from_iter(BAD_TEXTS.map(Value::from));
    bad_values.extend([
        json!(null),
        json!(-1),
        json!(0),
        json!(u32::MAX),
        json!(u64::MAX),
        json!(1e300),
        json!([]),
    ]);

    for (pattern, methods) in description["paths"].as_object().unwrap() {
        if SIGN_OUTS.contains(&pattern.as_str()) {
            continue;
        }

        for (method, operation) in methods.as_object().unwrap() {
            let method = &method.to_uppercase();
            let parameters = operation["parameters"].as_array().into_iter().flatten();
            let parameters = Vec::from_iter(parameters.filter(|it| it["in"] != "header"));
            let name_of = |parameter: &Value| parameter["name"].as_str().unwrap().to_owned();
            let required = parameters
                .iter()
                .filter(|it| it["required"] == true)
                .map(|it| name_of(it));
            let valid =
                Pairs::from_iter(required.map(|name| (name.clone(), example(pattern, &name))));

            // Moves the values that belong into the path out of the query.
            let place = |mut query: Pairs| {
                let mut path = pattern.clone();
                query.retain(|(name, value)| {
                    let slot = format!("{{{name}}}");
                    let is_in_path = path.contains(&slot);
                    let encoded = String::from_iter(value.bytes().map(|it| format!("%{it:02X}")));
                    path = path.replace(&slot, &encoded);
                    !is_in_path
                });
                (path, query)
            };
            let takes_json =
                operation["requestBody"]["content"]["application/json"]["schema"].is_object();
            let body = if takes_json {
                example_body(pattern)
            } else {
                Value::Null
            };

            for name in parameters.iter().map(|it| name_of(it)) {
                for (spoiled, value) in spoil(&valid, &name) {
                    let (path, query) = place(spoiled);
                    let request = attack.request(method, &path, &query).json(&body);
                    attack
                        .send(request, format!("{method} {pattern} {name}"), value)
                        .await;
                }
            }

            if ["POST", "PUT"].contains(&method.as_str()) {
                let (path, query) = place(valid);
                attack.send_bad_bodies(method, &path, &query).await;

                for (pointer, value) in itertools::iproduct!(pointers(&body, ""), &bad_values) {
                    let mut spoiled = body.clone();
                    *spoiled.pointer_mut(&pointer).unwrap() = value.clone();
                    let request = attack.request(method, &path, &query).json(&spoiled);
                    attack
                        .send(
                            request,
                            format!("{method} {pattern} {pointer}"),
                            &value.to_string(),
                        )
                        .await;
                }
            }
        }
    }
    attack.finish().await;
}
