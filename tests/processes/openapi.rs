//! Checks that a lane's requests and responses match its `GET /v1/openapi.json`.

use std::collections::BTreeSet;

use boon::{Compiler, Schemas};
use model::{Command, Pin};
use reqwest::{Method, StatusCode, header};

use super::reference::{check_api_reference, command_schemas};
use crate::common::*;

/// A client that validates a lane's API against its OpenAPI description.
struct ValidatingClient<'a> {
    lane: &'a Lane,
    description: Value,
    compiler: Compiler,
    schemas: Schemas,
    tried: BTreeSet<String>,
}

impl ValidatingClient<'_> {
    async fn connect(lane: &Lane) -> ValidatingClient<'_> {
        let address = api_address(&lane.dir).expect("the lane is running");
        let response = http()
            .get(format!("{}/v1/openapi.json", address.url))
            .send()
            .await
            .expect("a response");
        let description: Value = response.json().await.expect("a description");
        let mut compiler = Compiler::new();
        compiler
            .add_resource("openapi.json", description.clone())
            .expect("the description is a valid resource");
        ValidatingClient {
            lane,
            description,
            compiler,
            schemas: Schemas::new(),
            tried: BTreeSet::new(),
        }
    }

    /// Returns the names of all commands.
    fn commands(&self) -> BTreeSet<&str> {
        command_schemas(&self.description)
            .map(|command| json_str(&command["properties"]["type"]["const"]))
            .collect()
    }

    /// Returns the path template in the description that matches a request.
    fn known_path(&self, method: &str, path: &str) -> String {
        let parts = || path.split('?').next().unwrap_or_default().split('/');
        let fits = |known: &str| {
            let same = |(known, part): (&str, &str)| known == part || known.starts_with('{');
            known.split('/').count() == parts().count() && known.split('/').zip(parts()).all(same)
        };
        let mut operations = api_operations(&self.description).into_iter();
        let known = operations.find(|(of, known)| *of == method && fits(known));
        let known = known.unwrap_or_else(|| panic!("{method} {path} is not described"));
        known.1.to_owned()
    }

    #[track_caller]
    fn check(&mut self, pointer: &str, value: &Value) {
        let pointer = format!("openapi.json#{pointer}");
        let schema = self.compiler.compile(&pointer, &mut self.schemas);
        let schema = schema.unwrap_or_else(|error| panic!("{pointer}: {error:#}"));
        if let Err(error) = self.schemas.validate(value, schema) {
            panic!("{error:#}\n{value:#}");
        }
    }

    /// Sends a request and validates both the request and the response. Returns the last object in the
    /// response. If `body` is a string, it is sent as a raw file.
    async fn send(&mut self, method: Method, path: &str, body: Value) -> (StatusCode, Value) {
        let name = method.as_str().to_lowercase();
        let known = self.known_path(method.as_str(), path);
        self.tried.insert(format!("{method} {known}"));
        let pointer = format!("/paths/{}/{name}", known.replace('/', "~1"));
        let (manager, pin) = credentials(Role::Manager);
        let mut request = api_request(self.lane, method, path)
            .header("lanemesh-manager", manager.0)
            .header("lanemesh-pin", pin.0);
        match body {
            Value::Null => {}
            Value::String(file) => request = request.body(file),
            body => {
                let schema = format!("{pointer}/requestBody/content/application~1json/schema");
                self.check(&schema, &body);
                request = request.json(&body);
            }
        }
        let response = request.send().await.expect("the lane answers");
        let status = response.status();
        if status == StatusCode::NO_CONTENT {
            return (status, Value::Null);
        }
        let media_type = response.headers()[header::CONTENT_TYPE].to_str();
        let media_type = media_type.expect("a media type").replace('/', "~1");
        let text = response.text().await.expect("a response");

        let responses = format!("{pointer}/responses");
        let described = self.description.pointer(&responses).expect("responses");
        let by_status = status.as_u16().to_string();
        let case = match described.get(&by_status) {
            Some(_) => by_status.as_str(),
            None => "default",
        };
        let pointer = match described[case]["$ref"].as_str() {
            Some(target) => target.trim_start_matches('#').to_owned(),
            None => format!("{responses}/{case}"),
        };
        let mut last = Value::Null;
        for value in serde_json::Deserializer::from_str(&text).into_iter::<Value>() {
            last = value.unwrap_or_else(|error| panic!("{path}: {error}: {text}"));
            self.check(&format!("{pointer}/content/{media_type}/schema"), &last);
        }
        (status, last)
    }

    async fn get(&mut self, path: &str) -> Value {
        let (status, value) = self.send(Method::GET, path, Value::Null).await;
        assert!(status.is_success(), "{path}: {value}");
        value
    }

    async fn post(&mut self, path: &str, body: Value) -> Value {
        let (status, value) = self.send(Method::POST, path, body).await;
        assert!(status.is_success(), "{path}: {value}");
        value
    }

    async fn assert_refused(&mut self, path: &str, body: Value) {
        let (status, value) = self.send(Method::POST, path, body).await;
        assert!(!status.is_success(), "{path}: {value}");
    }

    /// Executes a command and returns the last resulting event that has this name.
    async fn event(&mut self, command: Value, name: &str) -> Value {
        let done = self
            .post("/v1/commands", json!({ "command": command }))
            .await;
        let events = json_items(&done["events"]);
        let event = events.filter_map(|event| event.get(name)).next_back();
        event.unwrap_or_else(|| panic!("{name}: {done}")).clone()
    }
}

/// Checks that a malformed parameter, body, path or method is answered with a described problem.
async fn check_malformed_requests(api: &mut ValidatingClient<'_>) {
    let mut requests = [
        "GET /v1/items",
        "GET /v1/committed?seq=x",
        "GET /v1/no-such-path",
        "GET /v1/commands",
        "POST /v1/commands",
    ]
    .map(String::from)
    .to_vec();
    for (method, path) in api_operations(&api.description) {
        // A path parameter that is not UTF-8 is invalid whatever its type.
        if let Some((before, rest)) = path.split_once('{') {
            let (_, after) = rest.split_once('}').expect("a closing brace");
            requests.push(format!("{method} {before}%FF{after}"));
        }
    }

    let schema = "/components/responses/Problem/content/application~1json/schema";
    for request in requests {
        let (method, path) = request.split_once(' ').expect("a path");
        let method = method.parse().expect("a method");
        let response = api_request(api.lane, method, path).send().await;
        let response = response.expect("the lane answers");
        assert!(response.status().is_client_error(), "{path}: {response:?}");
        api.check(schema, &response.json::<Value>().await.expect(path));
    }
}

#[tokio::test]
async fn the_api_matches_its_openapi_description() {
    let store = start_store(1, false).await;
    let lane = &store.lanes[0];
    let mut api = ValidatingClient::connect(lane).await;
    check_api_reference(&api.description);
    assert_eq!(api.commands(), Command::NAMES.iter().copied().collect());
    let customer = &sample::customers()[0].id;
    let (cashier, Pin(cashiers_pin)) = credentials(Role::Cashier);
    let (manager, Pin(managers_pin)) = credentials(Role::Manager);

    lane.sign_in_as(Role::Cashier).await;
    api.event(json!({ "type": "scan", "code": ITEM }), "line-added")
        .await;
    let cheaper = json!({
        "type": "override-price", "line": 1, "unit_price": "0.50", "reason": "the shelf label says so",
    });
    let cheaper = json!({ "command": cheaper });
    api.assert_refused("/v1/commands", cheaper.clone()).await;
    let by_manager = json!({ "employee": manager, "pin": managers_pin });
    for (answer, body) in [("decline", by_manager.clone()), ("withdraw", Value::Null)] {
        let request = api.post("/v1/approvals", cheaper.clone()).await;
        let id = json_str(&request["id"]);
        api.post(&format!("/v1/approvals/{id}/{answer}"), body)
            .await;
    }
    let approval = api.post("/v1/approvals", cheaper).await;
    api.get("/v1/approvals").await;
    let approve = format!("/v1/approvals/{}", json_str(&approval["id"]));
    api.post(&approve, by_manager.clone()).await;
    api.assert_refused(&approve, by_manager).await;
    api.event(
        json!({ "type": "set-customer", "customer": customer }),
        "customer-set",
    )
    .await;
    api.get("/v1/why").await;
    api.get("/v1/view").await;
    let sold = api
        .event(json!({ "type": "tender-cash" }), "completed")
        .await;
    let receipt = json_str(&sold["receipt"]["id"]);
    api.event(json!({ "type": "sign-out" }), "signed-out").await;

    lane.sign_in_as(Role::Manager).await;
    let delivery = json!({
        "type": "stock", "code": ITEM, "quantity": "5", "operation": { "receive": {} },
    });
    api.event(delivery, "stock-moved").await;
    api.event(json!({ "type": "report-z" }), "reported-z").await;
    api.event(json!({ "type": "scan", "code": ITEM }), "line-added")
        .await;
    let quote = json!({ "type": "save-document", "kind": "quote", "until": "2099-12-24" });
    let saved = api.event(quote, "suspended").await;
    let ticket = json_str(&saved["ticket"]);
    for path in [
        "/v1/view",
        "/v1/status",
        "/v1/outages?days=1",
        "/v1/recordings?days=1",
        "/v1/committed?seq=1",
        "/v1/items?search=a",
        &format!("/v1/items/{ITEM}"),
        &format!("/v1/prices/{ITEM}"),
        &format!("/v1/customers?search={customer}"),
        &format!("/v1/customers/{customer}"),
        &format!("/v1/customers/{customer}/receipts?limit=1"),
        &format!("/v1/receipts/{receipt}"),
        "/v1/reports/x",
        "/v1/reports/z/1",
        "/v1/reports/day",
        "/v1/tickets",
        "/v1/open-sales",
        "/v1/reservations",
        &format!("/v1/tickets/{ticket}"),
        "/v1/printer",
        "/v1/stock",
        "/v1/stock-lists/transfers",
        "/v1/stock-days/2026-11-27",
        &format!("/v1/stock/{ITEM}"),
        "/v1/totals",
        "/v1/exceptions",
    ] {
        api.get(path).await;
    }
    let (status, _) = api
        .send(Method::GET, "/v1/gift-cards/G-1", Value::Null)
        .await;
    assert_eq!(status, StatusCode::NOT_FOUND);

    for path in ["/v1/printer/jobs", "/v1/emails"] {
        api.assert_refused(path, json!({ "receipt": receipt }))
            .await;
    }
    api.assert_refused("/v1/printer/jobs/1/cancel", Value::Null)
        .await;
    api.assert_refused("/v1/printer/jobs/redirect", json!({}))
        .await;
    let pins = json!({ "pin": cashiers_pin, "new_pin": "73919" });
    api.post(&format!("/v1/employees/{cashier}/pin"), pins)
        .await;
    let by_manager = json!({ "manager": manager, "pin": managers_pin });
    for path in ["/v1/author", "/v1/tokens", "/v1/backups"] {
        api.get(path).await;
    }
    api.post("/v1/backups", Value::Null).await;
    for path in ["/v1/backups/settings", "/v1/office/access"] {
        api.post(path, json!({ "type": "status" })).await;
    }
    let decided = json!({ "manager": manager, "pin": managers_pin, "decision": "In order" });
    api.assert_refused("/v1/exceptions/99/settle", decided)
        .await;
    api.post(
        &format!("/v1/employees/{cashier}/badge"),
        by_manager.clone(),
    )
    .await;
    api.assert_refused("/v1/tokens/without-scopes", by_manager.clone())
        .await;
    api.post(
        &format!("/v1/employees/{cashier}/leave"),
        by_manager.clone(),
    )
    .await;
    api.post("/v1/invitations", Value::Null).await;
    api.assert_refused("/v1/enrollment", json!({ "code": "hq1-" }))
        .await;
    api.assert_refused("/v1/continue", by_manager.clone()).await;
    let own = lane.view().await.lane;
    api.assert_refused(&format!("/v1/lanes/{own}/retire"), by_manager)
        .await;
    let items = Value::from(sample::file_text("items"));
    let report = api.post("/v1/import?kind=items&confirm=true", items).await;
    assert_eq!(report["report"]["problem_count"], 0, "{report}");

    check_malformed_requests(&mut api).await;

    let all = api_operations(&api.description).into_iter();
    let all = all.map(|(method, path)| format!("{method} {path}"));
    let untried: Vec<String> = all.filter(|name| !api.tried.contains(name)).collect();
    // The event stream is not tested, because it never ends. The back office's tests use the links.
    assert_eq!(untried, ["GET /v1/events", "POST /v1/office/links"]);
}
