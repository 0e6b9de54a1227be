//! A client of a running lane's local API, for the commands, the robots and the tests.

use std::path::{Path, PathBuf};
use std::time::Duration;

use api::{API_FILE, ApiAddress, CommandRequest, Done, LaneStatus, LaneView, Problem, TOKEN_FILE};
use catalog::EmployeeId;
use futures::StreamExt;
use lane::{Authorization, PapersSent};
use ledger::LaneId;
use reqwest::{Method, RequestBuilder, Response, StatusCode};
use sale::{ApprovalAsked, Command, Pin, PriceCheck};
use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub(crate) const MANAGER_HEADER: &str = "lanemesh-manager";
pub(crate) const PIN_HEADER: &str = "lanemesh-pin";
pub(crate) const TOKEN_HEADER: &str = "lanemesh-token";
const CONNECT_LIMIT: Duration = Duration::from_secs(2);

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
    /// An import ended before the whole file was in the store.
    #[error("it was not imported: {0}")]
    Import(String),
    #[error("the lane's answer was not understood: {0}")]
    Answer(String),
}

/// A lane's API.
#[derive(Clone)]
pub struct LaneClient {
    http: reqwest::Client,
    url: String,
    token: String,
    authorization: Authorization,
}

impl LaneClient {
    /// The lane whose data folder this is. Does not connect yet.
    pub fn of_folder(folder: &Path) -> Result<LaneClient, ClientError> {
        let read = |file: &str| {
            let path = folder.join(file);
            match std::fs::read_to_string(&path) {
                Ok(text) => Ok(text),
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
                    Err(ClientError::NotRunning(folder.to_owned()))
                }
                Err(error) => Err(ClientError::Folder {
                    path,
                    reason: error.to_string(),
                }),
            }
        };
        let address: ApiAddress = serde_json::from_str(&read(API_FILE)?)
            .map_err(|_| ClientError::NotRunning(folder.to_owned()))?;
        let http = reqwest::Client::builder()
            .no_proxy()
            .tcp_nodelay(true)
            .connect_timeout(CONNECT_LIMIT)
            .build()
            .map_err(|error| ClientError::Unreachable(error.to_string()))?;
        Ok(LaneClient {
            http,
            authorization: Authorization::None,
            url: address.url,
            token: read(TOKEN_FILE)?.trim().to_owned(),
        })
    }

    /// The same client, which imports and invites as a manager or a program.
    pub fn authorized(self, authorization: Authorization) -> LaneClient {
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

    /// Posts JSON to a path and reads its answer.
    pub async fn post(
        &self,
        path: &str,
        body: &serde_json::Value,
    ) -> Result<serde_json::Value, ClientError> {
        read(send(self.request(Method::POST, path).json(body)).await?).await
    }

    async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, ClientError> {
        read(send(self.request(Method::GET, path)).await?).await
    }

    pub async fn view(&self) -> Result<LaneView, ClientError> {
        self.get("/v1/view").await
    }

    pub async fn status(&self) -> Result<LaneStatus, ClientError> {
        self.get("/v1/status").await
    }

    /// Reads what a path answers in JSON.
    pub async fn json(&self, path: &str) -> Result<serde_json::Value, ClientError> {
        self.get(path).await
    }

    /// Reads what a path answers as text, such as a document on paper.
    pub async fn paper(&self, path: &str) -> Result<String, ClientError> {
        let answer = send(self.request(Method::GET, path)).await?;
        if !answer.status().is_success() {
            return Err(failed(answer).await);
        }
        let text = answer.text().await;
        text.map_err(|error| ClientError::Unreachable(error.to_string()))
    }

    /// What one of what a code stands for costs, or why it is not sold.
    pub async fn price(&self, code: &str) -> Result<Result<PriceCheck, Problem>, ClientError> {
        let code: String = code.bytes().map(|byte| format!("%{byte:02X}")).collect();
        let answer = send(self.request(Method::GET, &format!("/v1/prices/{code}"))).await?;
        match answer.status() {
            StatusCode::OK => Ok(Ok(body(answer).await?)),
            StatusCode::CONFLICT => Ok(Err(body(answer).await?)),
            _ => Err(failed(answer).await),
        }
    }

    pub async fn totals(&self) -> Result<serde_json::Value, ClientError> {
        self.get("/v1/totals").await
    }

    /// Carries out a command. The outer error is of the connection, after which the command may or
    /// may not have been carried out: send it again under the same id.
    pub async fn command(
        &self,
        request: &CommandRequest,
    ) -> Result<Result<Done, Problem>, ClientError> {
        self.ask("/v1/commands", request).await
    }

    /// Asks for the approval of a command, here and at every lane in reach.
    pub async fn ask_approval(
        &self,
        command: &Command,
        reason: &str,
    ) -> Result<Result<ApprovalAsked, Problem>, ClientError> {
        let asking = serde_json::json!({ "command": command, "reason": reason });
        self.ask("/v1/approvals", &asking).await
    }

    /// Approves what is asked for under an id, here or at another lane.
    pub async fn approve(
        &self,
        id: &str,
        employee: &EmployeeId,
        pin: &Pin,
    ) -> Result<Result<Done, Problem>, ClientError> {
        let approving = serde_json::json!({ "employee": employee, "pin": pin });
        self.ask(&format!("/v1/approvals/{id}"), &approving).await
    }

    /// Asks for something that the lane may have reasons not to do.
    async fn ask<T: DeserializeOwned>(
        &self,
        path: &str,
        asking: &impl Serialize,
    ) -> Result<Result<T, Problem>, ClientError> {
        let answer = send(self.request(Method::POST, path).json(asking)).await?;
        match answer.status() {
            StatusCode::OK => Ok(Ok(body(answer).await?)),
            StatusCode::CONFLICT | StatusCode::SERVICE_UNAVAILABLE => Ok(Err(body(answer).await?)),
            _ => Err(failed(answer).await),
        }
    }

    /// Waits until the store has applied the lane's journal up to `seq`, ten seconds at most.
    /// Answers how far it has.
    pub async fn shared(&self, seq: u64) -> Result<u64, ClientError> {
        let answer: serde_json::Value = self.get(&format!("/v1/shared?seq={seq}")).await?;
        let applied = answer["applied_seq"].as_u64();
        applied.ok_or_else(|| ClientError::Answer(answer.to_string()))
    }

    /// Opens an invitation.
    pub async fn invite(&self) -> Result<Invitation, ClientError> {
        read(send(self.request(Method::POST, "/v1/invitations")).await?).await
    }

    /// Takes a lane out of the store.
    pub async fn retire(&self, lane: LaneId, manager: &str, pin: &str) -> Result<(), ClientError> {
        let path = format!("/v1/lanes/{lane}/retire");
        let body = serde_json::json!({ "manager": manager, "pin": pin });
        self.tell(&path, &body).await
    }

    /// Gives an employee another PIN.
    pub async fn change_pin(
        &self,
        employee: &EmployeeId,
        pin: &Pin,
        new_pin: &Pin,
    ) -> Result<(), ClientError> {
        let path = format!("/v1/employees/{employee}/pin");
        let body = serde_json::json!({ "pin": pin, "new_pin": new_pin });
        self.tell(&path, &body).await
    }

    /// Notes that an employee has left, on a manager's word.
    pub async fn leave(
        &self,
        employee: &EmployeeId,
        manager: &EmployeeId,
        pin: &Pin,
    ) -> Result<(), ClientError> {
        let path = format!("/v1/employees/{employee}/leave");
        let body = serde_json::json!({ "manager": manager, "pin": pin });
        self.tell(&path, &body).await
    }

    /// Has something done that is answered with nothing.
    async fn tell(&self, path: &str, body: &serde_json::Value) -> Result<(), ClientError> {
        let answer = send(self.request(Method::POST, path).json(body)).await?;
        match answer.status().is_success() {
            true => Ok(()),
            false => Err(failed(answer).await),
        }
    }

    /// Has a paper printed, as the API's description says it; answers its number.
    pub async fn print(&self, paper: &serde_json::Value) -> Result<u64, ClientError> {
        let request = self.request(Method::POST, "/v1/printer/papers");
        let answer: serde_json::Value = read(send(request.json(paper)).await?).await?;
        let number = answer["number"].as_u64();
        number.ok_or_else(|| ClientError::Answer(answer.to_string()))
    }

    /// Has what waits for the printer printed at another lane; answers which.
    pub async fn print_elsewhere(&self, lane: Option<u32>) -> Result<PapersSent, ClientError> {
        let request = self.request(Method::POST, "/v1/printer/papers/elsewhere");
        let body = serde_json::json!({ "lane": lane });
        read(send(request.json(&body)).await?).await
    }

    /// Takes a paper that waits for the printer back.
    pub async fn cancel_paper(&self, number: u64) -> Result<(), ClientError> {
        let path = format!("/v1/printer/papers/{number}/cancel");
        let _: serde_json::Value = read(send(self.request(Method::POST, &path)).await?).await?;
        Ok(())
    }

    /// Imports a file; `progress` is told how many records took effect. Answers the report.
    pub async fn import(
        &self,
        kind: Option<&str>,
        bytes: Vec<u8>,
        progress: &mut (dyn FnMut(u64) + Send),
    ) -> Result<serde_json::Value, ClientError> {
        self.import_with(
            &Vec::from_iter(kind.map(|kind| ("kind", kind))),
            bytes,
            progress,
        )
        .await
    }

    /// The same with any of the options `kind`, `map` and `dry_run`.
    pub async fn import_with(
        &self,
        options: &[(&str, &str)],
        bytes: Vec<u8>,
        progress: &mut (dyn FnMut(u64) + Send),
    ) -> Result<serde_json::Value, ClientError> {
        let url =
            reqwest::Url::parse_with_params("http://lane", options).expect("a literal address");
        let path = format!("/v1/import?{}", url.query().unwrap_or_default());
        let answer = send(self.request(Method::POST, &path).body(bytes)).await?;
        if !answer.status().is_success() {
            return Err(failed(answer).await);
        }
        let mut stream = answer.bytes_stream();
        let mut rest = Vec::new();
        while let Some(chunk) = stream.next().await {
            rest.extend(chunk.map_err(|e| ClientError::Unreachable(e.to_string()))?);
            while let Some(end) = rest.iter().position(|byte| *byte == b'\n') {
                let line: Vec<u8> = rest.drain(..=end).collect();
                let line: ImportLine<serde_json::Value> = serde_json::from_slice(&line)
                    .map_err(|error| ClientError::Answer(error.to_string()))?;
                match line {
                    ImportLine::Progress(done) => progress(done),
                    ImportLine::Report(report) => return Ok(report),
                    ImportLine::Error(message) => return Err(ClientError::Import(message)),
                }
            }
        }
        Err(ClientError::Unreachable(
            "the connection ended before the import did; importing the same file again is safe"
                .to_owned(),
        ))
    }
}

/// A line of the answer to an import.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "ImportLine")]
pub(crate) enum ImportLine<R> {
    /// How many records took effect so far.
    Progress(u64),
    /// What became of the file. It comes last.
    Report(R),
    /// Why the import ended before the whole file was in the store.
    Error(String),
}

/// An invitation for one lane to join the store.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Invitation {
    /// It can be used once.
    pub code: String,
    pub valid_minutes: u32,
    /// For networks without multicast: what to give `lanemesh join --peer`.
    pub addresses: Vec<String>,
}

async fn send(request: RequestBuilder) -> Result<Response, ClientError> {
    request
        .send()
        .await
        .map_err(|error| ClientError::Unreachable(error.to_string()))
}

async fn read<T: DeserializeOwned>(answer: Response) -> Result<T, ClientError> {
    match answer.status().is_success() {
        true => body(answer).await,
        false => Err(failed(answer).await),
    }
}

async fn body<T: DeserializeOwned>(answer: Response) -> Result<T, ClientError> {
    let bytes = answer
        .bytes()
        .await
        .map_err(|error| ClientError::Unreachable(error.to_string()))?;
    serde_json::from_slice(&bytes).map_err(|error| ClientError::Answer(error.to_string()))
}

async fn failed(answer: Response) -> ClientError {
    let status = answer.status();
    let text = answer.text().await.unwrap_or_default();
    let message = serde_json::from_str::<serde_json::Value>(&text)
        .ok()
        .and_then(|value| value["message"].as_str().map(str::to_owned))
        .unwrap_or(text);
    ClientError::Failed { status, message }
}
