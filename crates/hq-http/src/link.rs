//! The HTTP client for head office. Messages are CBOR, and requests are authenticated with a bearer token.
//!
//! `https` URLs are verified against the system's certificates. The token is never logged.

use std::net::IpAddr;
use std::time::Duration;

use async_trait::async_trait;
use futures::future::BoxFuture;
use ledger::{Entry, LaneId, Seq, StoreId};
use reqwest::header::CONTENT_TYPE;
use reqwest::{Client, RequestBuilder, Response, StatusCode, Url};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use wire::{
    HoldReturnRequest, HoldReturnResponse, HqAck, HqBatch, HqNextPublication, HqPublication,
    HqReceipt, HqReceiptResponse, HqReservationRequest, HqReservationResponse, MESSAGE_BYTES_MAX,
    PackedEntries,
};

use sync::{HqLink, HqLinkError};

/// How long head office may take to start its response. The uploader sets its own timeout for batches.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a response may pause. Its total time is not limited, so that it can cross a slow line.
const READ_TIMEOUT: Duration = Duration::from_secs(20);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum number of characters to show when an error response is not in head office's JSON format.
const SHOWN_CHARS_MAX: usize = 200;

/// An [`HqLink`] that talks to head office over HTTP.
pub struct HttpHqLink {
    client: Client,
    base: Url,
    token: String,
}

/// The JSON body of an error response from head office.
#[derive(Deserialize)]
struct ErrorBody {
    error: String,
}

impl HttpHqLink {
    /// Creates a client that authenticates with `token`. This does not open a connection.
    ///
    /// `url` is head office's address, such as `https://hq.example.com/lanemesh` or `http://10.0.0.5:7800`.
    ///
    /// Fails with [`HqLinkError::Refused`] if the URL or the token is invalid.
    pub fn new(url: &str, token: &str) -> Result<HttpHqLink, HqLinkError> {
        let unusable = |reason: &str| {
            HqLinkError::Refused(format!(
                "{url} is not a valid head office address ({reason}): use the form \
                 http://10.0.0.5:7800"
            ))
        };
        let mut base = Url::parse(url).map_err(|error| unusable(&error.to_string()))?;
        if !matches!(base.scheme(), "http" | "https") {
            return Err(unusable("it must start with http: or https:"));
        }
        if token.is_empty() || !token.bytes().all(|b| b.is_ascii_graphic()) {
            let reason = "the token is empty or contains invalid characters: copy it from hq-token";
            return Err(HqLinkError::Refused(reason.to_owned()));
        }
        // Without a trailing slash, `join` would replace the last path segment.
        if !base.path().ends_with('/') {
            base.set_path(&format!("{}/", base.path()));
        }
        let mut client = Client::builder().connect_timeout(CONNECT_TIMEOUT);
        if is_loopback(&base) {
            client = client.no_proxy();
        }
        Ok(HttpHqLink {
            client: client
                .build()
                .map_err(|error| HqLinkError::Refused(error_chain(&error)))?,
            base,
            token: token.to_owned(),
        })
    }
}

impl HttpHqLink {
    fn url(&self, path: &str) -> Result<Url, HqLinkError> {
        let joined = self.base.join(path);
        joined.map_err(|error| HqLinkError::Refused(error.to_string()))
    }

    async fn send<T: DeserializeOwned>(&self, request: RequestBuilder) -> Result<T, HqLinkError> {
        let response = within(RESPONSE_TIMEOUT, request.bearer_auth(&self.token).send()).await?;
        self.read(response).await
    }

    async fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        message: &impl Serialize,
    ) -> Result<T, HqLinkError> {
        let body =
            wire::encode(message).map_err(|error| HqLinkError::Refused(error.to_string()))?;
        let request = self.client.post(self.url(path)?);
        self.send(request.header(CONTENT_TYPE, "application/cbor").body(body))
            .await
    }

    /// Fetches a store's next publication, which is the first one with a number greater than `after`. Does
    /// not record the store's progress.
    pub fn peek_publication(
        &self,
        store: StoreId,
        after: u64,
    ) -> BoxFuture<'_, Result<Option<HqPublication>, HqLinkError>> {
        Box::pin(async move {
            let url = self.url(&format!("v1/stores/{store}/history?after={after}"))?;
            let next: HqNextPublication = self.send(self.client.get(url)).await?;
            Ok(next.publication)
        })
    }

    fn invalid_response(&self, error: &wire::WireError) -> HqLinkError {
        HqLinkError::Unreachable(format!("{} sent an invalid response: {error}", self.base))
    }

    async fn read<T: DeserializeOwned>(&self, response: Response) -> Result<T, HqLinkError> {
        let status = response.status();
        let bytes = read_bounded(response).await?;
        if status == StatusCode::OK {
            return wire::decode_compressed(&bytes).map_err(|error| self.invalid_response(&error));
        }
        let problem = problem(status, &bytes);
        Err(if status.is_client_error() {
            HqLinkError::Refused(problem)
        } else {
            HqLinkError::Unreachable(problem)
        })
    }
}

fn is_loopback(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default();
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host == "localhost" || address.is_ok_and(|address| address.is_loopback())
}

#[async_trait]
impl HqLink for HttpHqLink {
    /// Reads the `Date` header, which every HTTP response has regardless of its status.
    async fn fetch_time_ms(&self) -> Option<u64> {
        let request = self.client.head(self.base.clone());
        let response = within(RESPONSE_TIMEOUT, request.send()).await.ok()?;
        let date = response.headers().get(reqwest::header::DATE)?;
        let time = jiff::fmt::rfc2822::DateTimeParser::new()
            .parse_timestamp(date)
            .ok()?;
        u64::try_from(time.as_millisecond()).ok()
    }

    async fn deliver(&self, batch: HqBatch) -> Result<HqAck, HqLinkError> {
        let url = self.url(&format!("v1/stores/{}/batches", batch.store))?;
        let body = wire::encode(&batch).map_err(|error| HqLinkError::Refused(error.to_string()))?;
        let response = self
            .client
            .post(url)
            .bearer_auth(&self.token)
            .header(CONTENT_TYPE, "application/cbor")
            .body(body)
            .send()
            .await
            .map_err(|error| HqLinkError::Unreachable(error_chain(&error)))?;
        self.read(response).await
    }

    async fn fetch_entries(
        &self,
        store: StoreId,
        lane: LaneId,
        from: Seq,
    ) -> Result<Vec<Entry>, HqLinkError> {
        let url = self.url(&format!("v1/stores/{store}/journals/{lane}/{from}"))?;
        let page: PackedEntries = self.send(self.client.get(url)).await?;
        page.unpack(store)
            .map_err(|error| self.invalid_response(&error))
    }

    async fn next_publication(
        &self,
        store: StoreId,
        after: u64,
    ) -> Result<Option<HqPublication>, HqLinkError> {
        let url = self.url(&format!("v1/stores/{store}/publications?after={after}"))?;
        let next: HqNextPublication = self.send(self.client.get(url)).await?;
        Ok(next.publication)
    }

    async fn fetch_receipt(
        &self,
        store: StoreId,
        code: &str,
    ) -> Result<Option<HqReceipt>, HqLinkError> {
        let url = self.url(&format!("v1/stores/{store}/receipts/{code}"))?;
        let found: HqReceiptResponse = self.send(self.client.get(url)).await?;
        Ok(found.receipt.map(|receipt| *receipt))
    }

    async fn hold_return(
        &self,
        store: StoreId,
        request: HoldReturnRequest,
    ) -> Result<HoldReturnResponse, HqLinkError> {
        self.post(&format!("v1/stores/{store}/returns"), &request)
            .await
    }

    async fn witness(
        &self,
        store: StoreId,
        request: ledger::WitnessRequest,
    ) -> Result<ledger::WitnessRecord, HqLinkError> {
        self.post(&format!("v1/stores/{store}/witness"), &request)
            .await
    }

    async fn request_reservations(
        &self,
        store: StoreId,
        request: HqReservationRequest,
    ) -> Result<HqReservationResponse, HqLinkError> {
        self.post(&format!("v1/stores/{store}/reservations"), &request)
            .await
    }
}

async fn within<T>(
    limit: Duration,
    step: impl Future<Output = reqwest::Result<T>>,
) -> Result<T, HqLinkError> {
    match tokio::time::timeout(limit, step).await {
        Ok(result) => result.map_err(|error| HqLinkError::Unreachable(error_chain(&error))),
        Err(_) => Err(HqLinkError::timed_out(limit)),
    }
}

async fn read_bounded(mut response: Response) -> Result<Vec<u8>, HqLinkError> {
    let mut bytes = Vec::new();
    while let Some(chunk) = within(READ_TIMEOUT, response.chunk()).await? {
        if bytes.len() + chunk.len() > MESSAGE_BYTES_MAX {
            let reason = "the response is too large to be from head office";
            return Err(HqLinkError::Unreachable(reason.to_owned()));
        }
        bytes.extend_from_slice(&chunk);
    }
    Ok(bytes)
}

fn problem(status: StatusCode, body: &[u8]) -> String {
    match serde_json::from_slice::<ErrorBody>(body) {
        Ok(problem) => problem.error,
        Err(_) => {
            let text = String::from_utf8_lossy(body);
            let shown: String = text.trim().chars().take(SHOWN_CHARS_MAX).collect();
            format!("it responded with {status} {shown}")
                .trim_end()
                .to_owned()
        }
    }
}

/// Formats an error with its chain of causes, which reqwest's own message omits.
fn error_chain(error: &reqwest::Error) -> String {
    let mut text = error.to_string();
    let mut cause = std::error::Error::source(error);
    while let Some(next) = cause {
        text.push_str(": ");
        text.push_str(&next.to_string());
        cause = next.source();
    }
    text
}
