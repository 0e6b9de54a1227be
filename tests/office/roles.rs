//! Every role of a store, and a program's token, against every query, route and page of a lane.

use std::collections::BTreeSet;

use admin::AdminRefusal;
use api::{ApprovalStop, BackOfficeRequest, ChangeReply, LaneProblem, Query, QueryReply};
use lane::{AccessCall, AccessReply, BrowserForm, Origin};

use super::access::{first_cookie, origin, send, session_cookie, status};
use super::fixture::{lane_link, start_office};
use crate::common::*;
use crate::processes::segments::{ask, try_ask};

/// The first role that may use each operation, with the default permissions. `None` needs no sign-in.
struct Grant {
    role: Option<Role>,
    /// One request per line: the front ends that may send it (window, API, browser), its name, and its arguments.
    queries: &'static str,
    /// Routes and pages. A path without a method stands for its remaining methods.
    paths: &'static str,
}

const GRANTS: [Grant; 4] = [
    Grant {
        role: None,
        queries: r#"WA items {"text":"x"}
            W products {"text":"x"}
            W variants {"product":"x"}
            W browse {"category":"x","start":0}
            W match-lines {"code":"x","lines":[]}
            W other-stock {"codes":[]}
            W catalog-items {"text":"x"}
            W item {"code":"x"}
            W tiles
            WA price {"code":"x"}
            WA explain-price
            WA receipt {"receipt":"x"}
            WA print {"receipt":"x","variant":"receipt"}
            W redirect-print-jobs
            W suspended-sales
            WA open-sales
            WAB gift-card {"number":"x"}
            WA stock-list {"list":"low"}
            WA withdraw-approval {"id":"x"}
            W activity
            W employees
            AB backup-status
            A start-backup
            W machine-time-zone
            W restore-status"#,
        paths: "/connect /connect/test /sign-in
            /v1/view /v1/status /v1/events /v1/commands /v1/committed /v1/backups
            /v1/items /v1/items/{code} /v1/prices/{code} /v1/why /v1/gift-cards/{number} /v1/receipts/{id}
            /v1/approvals /v1/approvals/{id} /v1/approvals/{id}/decline /v1/approvals/{id}/withdraw
            /v1/printer /v1/printer/jobs /v1/printer/jobs/redirect /v1/printer/jobs/{number}/cancel
            /v1/outages /v1/recordings /v1/tickets /v1/tickets/{ticket} /v1/open-sales /v1/reservations
            /v1/stock /v1/stock/{code} /v1/stock-lists/{list}",
    },
    Grant {
        role: Some(Role::Cashier),
        queries: r#"WA customers {"text":"x"}
            WA customer {"customer":"x"}
            W purchases {"customer":"x"}
            W receipts {"search":{"text":"x"}}
            WA email {"receipt":"x","to":""}
            WB invoices {"receipt":"x"}
            WB issue-invoice {"receipt":"x","buyer":{}}
            WB send-invoice {"receipt":"x","number":"x"}
            WA back-office {"request":{"type":"status"}}
            WB photo {"digest":[0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0]}
            B stock {"task":{"Post":{"sheet":"x","zeroes_uncounted":false}}}
            B print-labels {"images":[]}
            B save-customer {"customer":"x","is_new":false,"fields":{}}"#,
        paths: "/ /help /more /sign-out /kiosk/activity /devices /devices/revoke /devices/authority.crt /scan
            /items /items/export /items/image /items/photo /items/suggest /items/view
            /stock /stock/count /stock/receive /stock/transfers /stock/delivery-note /stock/sheet
            /stock/labels /stock/labels/print /stock/labels/scan
            /stock/return /stock/suppliers /stock/orders /stock/order /stock/order/receive /stock/order/fill /stock/grid
            /stock/remove /stock/discard /stock/post /stock/undo /customers/edit /customers/undo
            /v1/customers /v1/customers/{number} /v1/customers/{number}/receipts /v1/emails",
    },
    Grant {
        role: Some(Role::Supervisor),
        queries: r#"W unknown-codes
            W store-sales {}
            WA print-report {"report":"x"}
            WB copy-receipt {"receipt":"x"}
            WB cancel-invoice {"receipt":"x","number":"x"}
            B invoice-file {"receipt":"x","number":"x","format":"pdf"}
            WA admin {"request":{"command":{"save-item":{"fields":{}}}}}
            B submit-change {"request":{"command":{"save-item":{"fields":{}}}}}
            B view-customers {"customers":[]}
            B customer-file {"customer":"x"}
            B merge-customers {"from":"x","into":"y"}"#,
        paths: "/attention /lanes /lanes/view /lanes/timeline /promotions /reports /stock/movements /items/new
            /customers /customers/view /customers/statement /customers/gift-card /customers/merge
            /receipts /receipts/view /receipts/invoices /receipts/invoice /receipts/invoice/file /v1/reports/x /v1/reports/day /v1/stock-days/{day}
            /v1/totals /v1/exceptions",
    },
    Grant {
        role: Some(Role::Manager),
        queries: r#"W end-of-day
            WA print-report {"report":{"z":1}}
            W access-changes {"read":[]}
            WA admin {"request":{"command":{"save-employee":{"name":"","role":"cashier","is_active":true}}}}
            B submit-change {"request":{"command":{"save-employee":{"name":"","role":"cashier","is_active":true}}}}
            WA backup {"request":{"type":"status"}}
            WA backup {"request":{"type":"show-key"}}
            WA back-office {"request":{"type":"set-phone-access","is_on":false}}
            W devices {"request":"show"}
            W print-recovery-key
            WAB invite
            B preview-enrollment {"code":"hq1-"}
            WAB enroll {"code":"hq1-","is_confirmed":false}
            WB remove-sample-data
            B undo {"change":"x","is_confirmed":false}
            B keep-photo {"file":[255,216,255,192,0,17,8,0,16,0,16,255,217]}
            WAB settle {"number":99,"decision":"","accept_published":false}
            WB review {"id":"x"}
            WB card-results {"results":[]}
            WAB retire {"lane":"LANE"}
            WA issue-badge {"employee":"x"}
            WA revoke-badge {"employee":"x"}
            B print-badge {"employee":"x","revoke":true}
            WA issue-token {"name":"x","scopes":["catalog"]}
            WA revoke-token {"name":"x"}
            WA tokens
            WA office-link
            W kiosk-link
            B open-balances {"balances":[],"dry_run":true}
            B export-customers
            B erase-customer {"customer":"x"}"#,
        paths: "POST:/attention /undo /changes POST:/lanes/view /lanes/add /lanes/head-office /customers/erase /customers/export
            /accounting /accounting/account /accounting/accounts /accounting/day /accounting/export
            /accounting/cards /accounting/liabilities /stock/value /stock/review
            /stock/correct /stock/supplier /stock/invoice /stock/orders/new /stock/order/stage /stock/order/email
            /stock/order/pdf /stock/order/csv /stock/labels/settings
            POST:/items POST:/items/photo /items/archive /items/bulk /items/edit /items/import /items/labels
            /items/category /items/departments /items/departments/remove /items/price /items/price/effect /items/product
            /items/tiles /items/variants /promotions/delete /promotions/edit /promotions/end /promotions/file
            /promotions/items /promotions/new /settings /settings/edit /settings/preview /settings/tax
            /staff /staff/audit /staff/badge /staff/edit /staff/permissions
            /v1/author /v1/import /v1/invitations /v1/enrollment /v1/office/access /v1/office/links
            /v1/backups/settings /v1/tokens /v1/tokens/{name} /v1/reports/z/{number} /v1/continue
            /v1/employees/{number}/badge /v1/employees/{number}/leave /v1/employees/{number}/pin
            /v1/exceptions/{number}/settle /v1/lanes/{lane}/retire",
    },
];

/// The queries that no role decides: they carry their own command, PIN or code, or come before there is a store.
const WITHOUT_ROLE: &str = "ask-approval approve decline recover-pin continue-without-lanes \
    set-up restore join wifi rejoin set-data-aside";
/// The routes that a token with the scope `catalog` opens by itself.
const CATALOG_ROUTES: [&str; 4] = ["/v1/author", "/v1/import", "/v1/items", "/v1/items/{code}"];

fn grant_for(method: &str, path: &str) -> Option<Grant> {
    let find = |name: &str| {
        GRANTS
            .into_iter()
            .find(|grant| grant.paths.split_whitespace().any(|it| it == name))
    };
    find(&format!("{method}:{path}")).or_else(|| find(path))
}

struct RequestRow {
    role: Option<Role>,
    front_ends: &'static str,
    query: Query,
}

fn request_rows(lane: &Lane) -> Vec<RequestRow> {
    // The only lane of a store cannot be retired.
    let own = identity(&lane.dir).lane.to_string();

    let mut rows = Vec::new();
    for grant in GRANTS {
        for line in grant.queries.lines() {
            let (front_ends, request) = line.trim().split_once(' ').unwrap();
            let json = match request.split_once(' ') {
                Some((name, arguments)) => format!("{{\"{name}\":{arguments}}}"),
                None => format!("\"{request}\""),
            };
            rows.push(RequestRow {
                role: grant.role,
                front_ends,
                query: serde_json::from_str(&json.replace("LANE", &own)).expect(line),
            });
        }
    }
    rows
}

fn is_denial(json: &str) -> bool {
    json.contains("\"not-allowed\"") || json.contains("\"not-signed-in\"")
}

/// A lane at which an employee with `role` is signed in.
struct Visit<'a> {
    lane: &'a Lane,
    role: Option<Role>,
    failures: BTreeSet<String>,
}

impl Visit<'_> {
    fn check(&mut self, is_correct: bool, what: String) {
        if !is_correct {
            self.failures
                .insert(format!("as {:?}: {what:.300}", self.role));
        }
    }

    /// Sends every request over the window's connection.
    fn try_queries(&mut self) {
        let mut tried = BTreeSet::from_iter(WITHOUT_ROLE.split(' '));
        for row in request_rows(self.lane) {
            tried.insert(row.query.name());
            let is_allowed = row.front_ends.contains('W') && self.role >= row.role;

            let problem = json!(try_ask(&self.lane.dir, row.query.clone()).err()).to_string();
            self.check(
                is_denial(&problem) != is_allowed,
                format!("{:?}: {problem}", row.query),
            );
        }

        for name in Query::NAMES {
            self.check(tried.contains(name), format!("{name} has no row"));
        }
    }

    /// Sends a request that gets as far as the check of the role, and changes nothing that matters.
    async fn send(&self, method: &str, path: &str) -> reqwest::Response {
        let (manager, pin) = credentials(self.role.unwrap_or(Role::Cashier));
        let mut body = json!({ "manager": manager, "pin": pin });
        match path.rsplit('/').next().unwrap() {
            "emails" => body["receipt"] = json!("x"),
            "settle" => body["decision"] = json!(""),
            "pin" => body["new_pin"] = json!("1"),
            "{name}" => body["revoke"] = json!(true),
            _ => {}
        }

        let own = identity(&self.lane.dir).lane.to_string();
        let path = path
            .replace("{lane}", &own)
            .replace("{day}", "2026-11-27")
            .replace("{number}", "99")
            .replace("{list}", "low");
        let request = api_request(
            self.lane,
            method.parse().unwrap(),
            &format!("{path}?search=x&seq=1"),
        );
        let mut request = request
            .header("lanemesh-manager", manager.0)
            .header("lanemesh-pin", pin.0);
        if method == "POST" {
            request = request.json(&body);
        }
        send(request).await
    }

    async fn try_routes(&mut self, token: &str) {
        let description = self.lane.get_json("/v1/openapi.json").await;
        let url = api_address(&self.lane.dir).unwrap().url;
        for (method, path) in api_operations(&description) {
            let Some(grant) = grant_for(&method, path) else {
                self.check(false, format!("{method}:{path} has no row"));
                continue;
            };

            let response = self.send(&method, path).await;
            let problem = if response.status().is_success() {
                String::new()
            } else {
                response.text().await.unwrap()
            };
            self.check(
                is_denial(&problem) == (self.role < grant.role),
                format!("{method}:{path}: {problem}"),
            );

            // A token gains nothing from whoever is signed in at the register.
            let request = http().request(method.parse().unwrap(), format!("{url}{path}"));
            let status = status(request.bearer_auth(token)).await;
            let is_open = !matches!(status, 401 | 403);
            self.check(
                is_open == CATALOG_ROUTES.contains(&path),
                format!("{method}:{path} with a token: {status}"),
            );
        }
    }

    /// Pairs a browser at the register, and returns its cookie.
    fn pair(&self, http: &reqwest::Client, origin: &str) -> String {
        let open = |cookie: &str| {
            block_on(send(
                http.get(format!("{origin}/sign-in"))
                    .header("cookie", cookie),
            ))
        };
        let response = open("");
        let pairing = first_cookie(&response);
        let page = block_on(response.text()).unwrap();
        let code = page.split_once("shown=").unwrap().1[..6].to_owned();

        let request = BackOfficeRequest::Confirm {
            code,
            new_pin: None,
        };
        ask(&self.lane.dir, Query::BackOffice { request });
        first_cookie(&open(&pairing))
    }

    /// Compares each page's permit with its row, and requests the pages that must be refused.
    fn try_pages(&mut self, origin: &str) {
        let http = http_without_redirects();
        let mut cookie = String::new();
        let mut actor = admin::Actor::default();
        if let Some(role) = self.role {
            cookie = self.pair(&http, origin);
            actor.permits = admin::Permit::of_role(role, &catalog::Settings::default());
        }

        for page in office::all_routes(office_lane::routes()) {
            let method = if page.is_post { "POST" } else { "GET" };
            let path = page.path;
            let Some(grant) = grant_for(method, path) else {
                self.check(false, format!("{method}:{path} has no row"));
                continue;
            };
            let is_allowed = self.role >= grant.role;
            self.check(
                actor.may(page.access.0) == is_allowed,
                format!("{method}:{path} needs {:?}", page.access),
            );
            if is_allowed {
                continue;
            }

            let request = http.request(method.parse().unwrap(), format!("{origin}{path}"));
            let request = request.header("cookie", &cookie).header("origin", origin);
            let status = block_on(status(request));
            let expected = if self.role.is_some() { 403 } else { 303 };
            self.check(status == expected, format!("{method}:{path}: {status}"));
        }
    }
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn every_role_reaches_exactly_its_queries_routes_and_pages() {
    let store = block_on(start_office(1, false));
    let lane = &store.lanes[0];
    let link = lane_link(lane);
    let token = &issue_token(lane, &["catalog"]);
    let listed = run_as_manager(lane, "token", &["--list"]).1;
    let manager: catalog::EmployeeId = block_on(lane.view()).store.tag().id("101");
    assert_eq!(
        listed["tokens"],
        json!([{ "name": "erp", "scopes": ["catalog"], "issued_by": manager }])
    );

    let mut visit = Visit {
        lane,
        role: None,
        failures: BTreeSet::new(),
    };
    for grant in GRANTS {
        if visit.role.is_some() {
            block_on(lane.run_commands("out"));
        }
        if let Some(role) = grant.role {
            block_on(lane.sign_in_as(role));
        }
        visit.role = grant.role;

        visit.try_queries();
        block_on(visit.try_routes(token));
        visit.try_pages(origin(&link));
    }
    assert!(visit.failures.is_empty(), "{:#?}", visit.failures);

    // A dry run must not confirm a guess about a customer.
    let program = lane_http::LaneClient::with_token(&lane.dir, Some(token.to_owned())).unwrap();
    let options = [("kind", "customers"), ("dry_run", "true")];
    let file = sample::file_text("customers").into();
    assert!(block_on(program.import_with_options(&options, file, &mut |_| ())).is_err());

    // A new PIN ends the manager's token, and their sign-in at the register.
    let (manager, pin) = credentials(Role::Manager);
    let new_pin = model::Pin("73919".to_owned());
    block_on(lane.client.change_pin(&manager, None, &pin, &new_pin)).unwrap();
    assert!(block_on(program.get_json("/v1/author")).is_err());
    assert!(try_ask(&lane.dir, Query::Tokens).is_err());
    block_on(lane.wait_for_view("the register locks", |view| view.register.locked));
    block_on(lane.run_commands(&format!("in {manager} 73919")));
    ask(&lane.dir, Query::Tokens);
}

/// Pairs a browser with a lane in this process, as whoever is signed in there, and returns its token.
async fn pair_in_process(lane: &lane::Lane) -> String {
    let secret = "secret".repeat(4) + &lane.store.current_view().status.journal_seq.to_string();
    let poll = || {
        lane.access.office_access(AccessCall::Pair {
            secret: secret.clone(),
            device: "phone".to_owned(),
            address: "192.0.2.1".to_owned(),
        })
    };
    let [first, second] = [poll(), poll()];

    let Ok(AccessReply::Stopped(ApprovalStop::Waiting { code, .. })) = first.await else {
        panic!("the browser shows no code");
    };
    let request = BackOfficeRequest::Confirm {
        code,
        new_pin: None,
    };
    lane.ask(Origin::Window, api::request::BackOffice { request })
        .await
        .unwrap();

    let Ok(AccessReply::SignedIn { token, .. }) = second.await else {
        panic!("the browser was not paired");
    };
    token
}

/// Unlike a real front end, a lane in this process can be sent the requests that the front end has no use for.
#[tokio::test(flavor = "multi_thread")]
async fn every_request_is_answered_only_for_its_roles_and_front_ends() {
    let mut store = Store::start(launcher(), sample::small(), 1, false).await;
    store.lanes[0].stop();
    let rows = request_rows(&store.lanes[0]);
    let running = node::start_lane(&store.lanes[0].dir, &Default::default())
        .await
        .unwrap();
    let lane = &running.lane;

    let listening = AccessCall::Listening {
        local_url: "http://127.0.0.1:1".to_owned(),
        phone_url: None,
    };
    assert!(lane.access.office_access(listening).await.is_ok());
    let execute = |command| {
        lane.checkout
            .execute(api::CommandRequest { id: None, command })
    };

    let mut failures = Vec::new();
    for role in GRANTS.map(|grant| grant.role) {
        let mut actor = admin::Actor::default();
        let mut token = String::new();
        if let Some(role) = role {
            execute(sample::employee(role).sign_in()).await.unwrap();
            actor = lane.access.require_permit(admin::Permit::View).unwrap();
            token = pair_in_process(lane).await;
        }

        for (number, row) in rows.iter().enumerate() {
            let form = BrowserForm {
                token: token.clone(),
                id: number.to_string(),
                ..BrowserForm::default()
            };
            for (front_end, origin) in [
                ('W', Origin::Window),
                ('A', Origin::Api),
                ('A', Origin::Verified(actor.clone())),
                ('B', Origin::Browser(form)),
            ] {
                // A browser always needs a session.
                let needs_session = front_end == 'B' && role.is_none();
                let is_allowed =
                    row.front_ends.contains(front_end) && role >= row.role && !needs_session;

                let answer = lane.answer(origin, row.query.clone()).await;
                let is_denied = match &answer {
                    Ok(QueryReply::SubmitChange(ChangeReply::Refusal(
                        AdminRefusal::Forbidden(_),
                    ))) => true,
                    Ok(_) => false,
                    Err(problem) => is_denial(&json!(problem).to_string()),
                };
                if is_denied == is_allowed || matches!(answer, Err(LaneProblem::Internal { .. })) {
                    let name = row.query.name();
                    failures.push(format!(
                        "{name} from {front_end} as {role:?}: {:?}",
                        answer.err()
                    ));
                }
            }
        }

        if role.is_some() {
            execute(model::Command::Session(model::SessionCommand::SignOut))
                .await
                .unwrap();
        }
    }

    running.close().await;
    assert!(failures.is_empty(), "{failures:#?}");
}

/// Values that no field expects.
const MALFORMED: [&str; 8] = [
    "",
    "-1",
    "0",
    "18446744073709551615",
    "9999-99-99",
    "9999-12-31",
    "\0'é",
    "4111111111111111",
];
/// The names of the parameters and fields that routes and pages read.
const FIELD_NAMES: &str = "id number day days from to first last page after limit search q text item lane kind group \
    format seq sheet line quantity cost price code name role change decision report into period map starts_at";

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn no_malformed_request_is_a_server_error() {
    let store = start_office(1, false).await;
    let lane = &store.lanes[0];
    lane.sign_in_as(Role::Manager).await;
    let (manager, pin) = credentials(Role::Manager);
    let link = lane_link(lane);
    let origin = origin(&link);
    let cookie = session_cookie(&link).await;
    let description = lane.get_json("/v1/openapi.json").await;

    let mut failures = BTreeSet::new();
    for value in MALFORMED {
        let escaped = String::from_iter(value.bytes().map(|byte| format!("%{byte:02X}")));
        let pairs = FIELD_NAMES
            .split(' ')
            .map(|name| format!("{name}={escaped}"));
        let pairs = Vec::from_iter(pairs).join("&");
        let mut requests = Vec::new();

        for (method, path) in api_operations(&description) {
            // This route waits ten seconds for an entry that does not exist.
            if path == "/v1/committed" && value.len() > 10 {
                continue;
            }

            let segments = path
                .split('/')
                .map(|it| if it.starts_with('{') { &escaped } else { it });
            let path = Vec::from_iter(segments).join("/");
            let credentials = json!({ "manager": manager, "pin": pin });
            let with = |field: &str, text: Value| {
                let mut body = credentials.clone();
                body[field] = text;
                body
            };
            let bodies = [
                json!(value),
                json!({ "code": value }),
                json!({ "receipt": value }),
                json!({ "type": "add", "destination": { "folder": format!("/dev/null/{value}") } }),
                json!({ "type": "open-here" }),
                with("decision", json!(value)),
                with("new_pin", json!(value)),
                with("scopes", json!(["catalog"])),
                credentials.clone(),
            ];
            for body in bodies
                .into_iter()
                .take(if method == "POST" { usize::MAX } else { 1 })
            {
                let request =
                    api_request(lane, method.parse().unwrap(), &format!("{path}?{pairs}"));
                let request = request
                    .header("lanemesh-manager", &manager.0)
                    .header("lanemesh-pin", &pin.0);
                requests.push((format!("{method} {path} {body}"), request.json(&body)));
            }
        }

        for page in office::all_routes(office_lane::routes()) {
            if page.path == "/sign-out" {
                continue;
            }

            let method = if page.is_post { "POST" } else { "GET" };
            let url = format!("{origin}{}?{pairs}", page.path);
            let request = http_without_redirects().request(method.parse().unwrap(), url);
            let request = request
                .header("cookie", &cookie)
                .header("origin", origin)
                .body(pairs.clone());
            requests.push((format!("{method} {} {value:?}", page.path), request));
        }

        for (what, request) in requests {
            let status = status(request).await;
            if status >= 500 {
                failures.insert(format!("{status} {what}"));
            }
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}
