//! A client for a running lane's local API, used by the CLI, the robot cashiers and the tests.

use std::path::{Path, PathBuf};
use std::time::Duration;

use api::{
    API_ADDRESS_FILE, ApiAddress, CommandOutput, CommandRequest, LaneProblem, LaneStatus, LaneView,
    TOKEN_FILE,
};
use catalog::EmployeeId;
use futures::StreamExt;
use futures::future::BoxFuture;
use lane::{Authorization, RedirectedJobs};
use ledger::LaneId;
use model::{ApprovalRequest, Command, Pin, PriceCheck};
use reqwest::{Method, RequestBuilder, Response, StatusCode};
use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub(crate) const MANAGER_HEADER: &str = "lanemesh-manager";
pub(crate) const PIN_HEADER: &str = "lanemesh-pin";
pub(crate) const TOKEN_HEADER: &str = "lanemesh-token";
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    #[error("no lane is running on {0}: start it with `lanemesh lane {0}`")]
    NotRunning(PathBuf),
    #[error("{path} cannot be read: {reason}")]
    Folder { path: PathBuf, reason: String },
    #[error("the lane does not answer: {0}")]
    Unreachable(String),
    #[error("the lane answered {status}: {message}")]
    Failed { status: StatusCode, message: String },
    /// An import ended before the whole file was committed.
    #[error("it was not imported: {0}")]
    Import(String),
    #[error("the lane's answer was not understood: {0}")]
    BadResponse(#[from] serde_json::Error),
}

impl From<reqwest::Error> for ClientError {
    fn from(error: reqwest::Error) -> ClientError {
        ClientError::Unreachable(error.to_string())
    }
}

/// A request that is sent when it is awaited. The future is boxed because an `async fn` would be recompiled
/// in every calling crate, along with its deserializers.
type Pending<T> = BoxFuture<'static, Result<T, ClientError>>;

/// A client for one lane's API.
#[derive(Clone)]
pub struct LaneClient {
    http: reqwest::Client,
    url: String,
    token: String,
    authorization: Authorization,
}

impl LaneClient {
    /// Creates a client for the lane with this data directory, without connecting yet.
    pub fn from_dir(folder: &Path) -> Result<LaneClient, ClientError> {
        LaneClient::with_token(folder, None)
    }

    /// Like [`LaneClient::from_dir`]. A program's token takes the place of the lane's own.
    pub fn with_token(folder: &Path, token: Option<String>) -> Result<LaneClient, ClientError> {
        let read = |file: &str| {
            let path = folder.join(file);
            std::fs::read_to_string(&path).map_err(|error| match error.kind() {
                std::io::ErrorKind::NotFound => ClientError::NotRunning(folder.to_owned()),
                _ => ClientError::Folder {
                    path,
                    reason: error.to_string(),
                },
            })
        };
        let address: ApiAddress = serde_json::from_str(&read(API_ADDRESS_FILE)?)
            .map_err(|_| ClientError::NotRunning(folder.to_owned()))?;
        let http = reqwest::Client::builder()
            .no_proxy()
            // The API is plain HTTP. Loading the system's certificates is slow, and fails if there are none.
            .tls_certs_only([])
            .tcp_nodelay(true)
            .connect_timeout(CONNECT_TIMEOUT)
            .build()?;
        Ok(LaneClient {
            http,
            authorization: Authorization::None,
            url: address.url,
            token: token
                .map_or_else(|| read(TOKEN_FILE), Ok)?
                .trim()
                .to_owned(),
        })
    }

    /// Returns a client that sends a manager's or a program's credentials. Imports and invitations require
    /// credentials.
    pub fn with_authorization(self, authorization: Authorization) -> LaneClient {
        LaneClient {
            authorization,
            ..self
        }
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let request = self.http.request(method, format!("{}{path}", self.url));
        let request = request.bearer_auth(&self.token);
        match &self.authorization {
            Authorization::None => request,
            Authorization::Manager(number, pin) => request
                .header(MANAGER_HEADER, &number.0)
                .header(PIN_HEADER, &pin.0),
            Authorization::Token(token) => request.header(TOKEN_HEADER, token),
        }
    }

    fn post_request(&self, path: &str, body: &impl Serialize) -> RequestBuilder {
        self.request(Method::POST, path).json(body)
    }

    /// Posts JSON to a path and returns the response.
    pub fn post(&self, path: &str, body: &Value) -> Pending<Value> {
        fetch(self.post_request(path, body))
    }

    fn get<T: DeserializeOwned + 'static>(&self, path: &str) -> Pending<T> {
        fetch(self.request(Method::GET, path))
    }

    pub fn view(&self) -> Pending<LaneView> {
        self.get("/v1/view")
    }

    pub fn status(&self) -> Pending<LaneStatus> {
        self.get("/v1/status")
    }

    /// Returns the store's flight recordings for the last `days` days.
    pub fn recordings(&self, days: u64) -> Pending<recording::FlightBundle> {
        self.get(&format!("/v1/recordings?days={days}"))
    }

    /// Returns the lane's outage history for the last `days` days.
    pub fn outages(&self, days: u32) -> Pending<api::OutageHistory> {
        self.get(&format!("/v1/outages?days={days}"))
    }

    /// Returns an address that signs a browser on this machine in to the back office. Requires a manager.
    pub fn office_link(&self) -> Pending<String> {
        fetch(self.request(Method::POST, "/v1/office/links"))
    }

    /// Does what the window's Back office screen does. Requires a manager.
    pub fn office_access(&self, request: &api::BackOfficeRequest) -> Pending<api::BackOfficeReply> {
        fetch(self.post_request("/v1/office/access", request))
    }

    /// Fetches a path and returns the JSON response.
    pub fn get_json(&self, path: &str) -> Pending<Value> {
        self.get(path)
    }

    /// Fetches a path and returns the response as text, such as a rendered document.
    pub fn get_text(&self, path: &str) -> Pending<String> {
        let request = self.request(Method::GET, path);
        Box::pin(async move {
            let response = send(request).await?;
            Ok(response.text().await?)
        })
    }

    /// Returns the unit price of the item with this code, or the reason it cannot be sold.
    pub fn check_price(&self, code: &str) -> Pending<Result<PriceCheck, LaneProblem>> {
        let code: String = code.bytes().map(|byte| format!("%{byte:02X}")).collect();
        let request = self.request(Method::GET, &format!("/v1/prices/{code}"));
        fetch_refusable(request, &[StatusCode::CONFLICT])
    }

    pub fn totals(&self) -> Pending<Value> {
        self.get("/v1/totals")
    }

    /// Executes a command. The outer error means that the connection failed, so the command may or may not
    /// have been executed. In that case, resend it with the same id.
    pub fn execute(&self, request: &CommandRequest) -> Pending<Result<CommandOutput, LaneProblem>> {
        self.post_refusable("/v1/commands", request)
    }

    /// Requests approval of a command. The request is shown at this lane and at every reachable lane.
    pub fn request_approval(
        &self,
        command: &Command,
        reason: &str,
    ) -> Pending<Result<ApprovalRequest, LaneProblem>> {
        let payload = json!({ "command": command, "reason": reason });
        self.post_refusable("/v1/approvals", &payload)
    }

    /// Approves the request with the given id. The request may come from any lane.
    pub fn approve(
        &self,
        id: &str,
        employee: &EmployeeId,
        pin: &Pin,
    ) -> Pending<Result<CommandOutput, LaneProblem>> {
        let payload = json!({ "employee": employee, "pin": pin });
        self.post_refusable(&format!("/v1/approvals/{id}"), &payload)
    }

    /// Posts a request that the lane may refuse.
    fn post_refusable<T: DeserializeOwned + Send + 'static>(
        &self,
        path: &str,
        payload: &impl Serialize,
    ) -> Pending<Result<T, LaneProblem>> {
        let refusals = &[
            StatusCode::CONFLICT,
            StatusCode::INTERNAL_SERVER_ERROR,
            StatusCode::SERVICE_UNAVAILABLE,
        ];
        fetch_refusable(self.post_request(path, payload), refusals)
    }

    /// Waits up to ten seconds for the lane's journal to be committed through `seq`, and returns the last
    /// committed sequence number.
    pub fn wait_until_committed(&self, seq: u64) -> Pending<u64> {
        fetch_field(
            self.request(Method::GET, &format!("/v1/committed?seq={seq}")),
            "applied_seq",
        )
    }

    /// Enrolls the store with a code, or moves head office to a new URL. Returns head office's URL.
    pub fn enroll(&self, code: &str, confirm: bool) -> Pending<String> {
        fetch(self.post_request(
            "/v1/enrollment",
            &json!({ "code": code, "confirm": confirm }),
        ))
    }

    pub fn backup_status(&self) -> Pending<api::BackupStatus> {
        self.get("/v1/backups")
    }

    /// Starts a backup to each of the lane's destinations, without waiting for it.
    pub fn start_backup(&self) -> Pending<api::BackupStatus> {
        fetch(self.request(Method::POST, "/v1/backups"))
    }

    pub fn backup_request(&self, request: &api::BackupRequest) -> Pending<api::BackupReply> {
        fetch(self.post_request("/v1/backups/settings", request))
    }

    /// Creates an invitation for a new lane to join the store.
    pub fn invite(&self) -> Pending<Invitation> {
        fetch(self.request(Method::POST, "/v1/invitations"))
    }

    /// Removes a lane from the store, and returns its change sets, newest first.
    pub fn retire_lane(
        &self,
        lane: LaneId,
        manager: &str,
        pin: &str,
    ) -> Pending<Vec<ledger::LoggedChangeSet>> {
        let path = format!("/v1/lanes/{lane}/retire");
        let body = json!({ "manager": manager, "pin": pin });
        fetch_field(self.post_request(&path, &body), "changes")
    }

    /// Continues the store without the lanes that it is waiting for, and returns their numbers.
    pub fn continue_without_lanes(&self, manager: &str, pin: &str) -> Pending<Vec<u32>> {
        let body = json!({ "manager": manager, "pin": pin });
        fetch_field(self.post_request("/v1/continue", &body), "without")
    }

    /// Replaces an employee's PIN. `pin` is the manager's, or else the employee's current one.
    pub fn change_pin(
        &self,
        employee: &EmployeeId,
        manager: Option<&EmployeeId>,
        pin: &Pin,
        new_pin: &Pin,
    ) -> Pending<()> {
        let path = format!("/v1/employees/{employee}/pin");
        let body = json!({ "manager": manager, "pin": pin, "new_pin": new_pin });
        self.post_no_content(&path, &body)
    }

    /// Records that an employee has left, as confirmed by a manager.
    pub fn deactivate_employee(
        &self,
        employee: &EmployeeId,
        manager: &EmployeeId,
        pin: &Pin,
    ) -> Pending<()> {
        let path = format!("/v1/employees/{employee}/leave");
        let body = json!({ "manager": manager, "pin": pin });
        self.post_no_content(&path, &body)
    }

    /// Posts a request whose response has no content.
    fn post_no_content(&self, path: &str, body: &Value) -> Pending<()> {
        let request = self.post_request(path, body);
        Box::pin(async move { send(request).await.map(drop) })
    }

    /// Queues a document for printing and returns the job number. See the OpenAPI description for the request
    /// format.
    pub fn print(&self, document: &Value) -> Pending<u64> {
        fetch_field(self.post_request("/v1/printer/jobs", document), "number")
    }

    /// Redirects the queued print jobs to another lane and returns which lane accepted them.
    pub fn redirect_print_jobs(&self, lane: Option<u32>) -> Pending<RedirectedJobs> {
        let body = json!({ "lane": lane });
        fetch(self.post_request("/v1/printer/jobs/redirect", &body))
    }

    /// Cancels a queued print job.
    pub fn cancel_print_job(&self, number: u64) -> Pending<()> {
        let path = format!("/v1/printer/jobs/{number}/cancel");
        self.post_no_content(&path, &Value::Null)
    }

    /// Imports a file and returns the report. `progress` is called with the number of records imported so
    /// far. Likely mistakes are confirmed.
    pub fn import<'a>(
        &self,
        kind: Option<&str>,
        bytes: Vec<u8>,
        progress: &'a mut (dyn FnMut(u64) + Send),
    ) -> BoxFuture<'a, Result<Value, ClientError>> {
        let mut options = Vec::from_iter(kind.map(|kind| ("kind", kind)));
        options.push(("confirm", "true"));
        self.import_with_options(&options, bytes, progress)
    }

    /// Like [`LaneClient::import`], but takes the options `kind`, `confirm`, `map`, `dry_run` and `starts_at`.
    pub fn import_with_options<'a>(
        &self,
        options: &[(&str, &str)],
        bytes: Vec<u8>,
        progress: &'a mut (dyn FnMut(u64) + Send),
    ) -> BoxFuture<'a, Result<Value, ClientError>> {
        const INTERRUPTED: &str = "the connection ended before the import did. The file took effect \
                                   completely or not at all, and importing it again is safe";
        let url =
            reqwest::Url::parse_with_params("http://lane", options).expect("a literal address");
        let path = format!("/v1/import?{}", url.query().unwrap_or_default());
        let request = self.request(Method::POST, &path).body(bytes);
        Box::pin(async move {
            let mut stream = send(request).await?.bytes_stream();
            let mut rest = Vec::new();
            while let Some(chunk) = stream.next().await {
                rest.extend(chunk.map_err(|_| ClientError::Unreachable(INTERRUPTED.to_owned()))?);
                while let Some(end) = rest.iter().position(|byte| *byte == b'\n') {
                    let line: Vec<u8> = rest.drain(..=end).collect();
                    match serde_json::from_slice(&line)? {
                        ImportLine::Progress(done) => progress(done),
                        ImportLine::Report(report) => return Ok(report),
                        ImportLine::Error(message) => return Err(ClientError::Import(message)),
                    }
                }
            }
            Err(ClientError::Unreachable(INTERRUPTED.to_owned()))
        })
    }
}

/// One line of an import's response.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "ImportLine")]
pub(crate) enum ImportLine<R> {
    /// The number of records imported so far.
    Progress(u64),
    /// The final report. This is the last line.
    Report(R),
    /// The reason the import ended before the whole file was committed.
    Error(String),
}

/// An invitation for one lane to join the store.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Invitation {
    /// The invitation code, which can be used once.
    pub code: String,
    pub valid_minutes: u32,
    /// The addresses to pass to `lanemesh join --peer` on networks without multicast.
    pub addresses: Vec<String>,
}

/// Sends a request, and converts an error response to an error.
async fn send(request: RequestBuilder) -> Result<Response, ClientError> {
    let response = request.send().await?;
    if response.status().is_success() {
        Ok(response)
    } else {
        Err(error_from_response(response).await)
    }
}

fn fetch<T: DeserializeOwned + 'static>(request: RequestBuilder) -> Pending<T> {
    Box::pin(async move { body(send(request).await?).await })
}

/// Sends a request, and returns the lane's problem if the response has one of the statuses in `refusals`.
fn fetch_refusable<T: DeserializeOwned + Send + 'static>(
    request: RequestBuilder,
    refusals: &'static [StatusCode],
) -> Pending<Result<T, LaneProblem>> {
    Box::pin(async move {
        let response = request.send().await?;
        match response.status() {
            StatusCode::OK => Ok(Ok(body(response).await?)),
            status if refusals.contains(&status) => Ok(Err(body(response).await?)),
            _ => Err(error_from_response(response).await),
        }
    })
}

/// Sends a request and returns one field of the response.
fn fetch_field<T: DeserializeOwned + 'static>(
    request: RequestBuilder,
    field: &'static str,
) -> Pending<T> {
    Box::pin(async move {
        let response: Value = fetch(request).await?;
        Ok(T::deserialize(&response[field])?)
    })
}

async fn body<T: DeserializeOwned>(response: Response) -> Result<T, ClientError> {
    let bytes = response.bytes().await?;
    Ok(serde_json::from_slice(&bytes)?)
}

async fn error_from_response(response: Response) -> ClientError {
    let status = response.status();
    // The status reports the failure even if the body is lost.
    let text = response.text().await.unwrap_or_default();
    let message = serde_json::from_str::<Value>(&text)
        .ok()
        .and_then(|value| value["message"].as_str().map(str::to_owned))
        .unwrap_or(text);
    ClientError::Failed { status, message }
}
