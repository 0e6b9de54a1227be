//! The HTTP client with which a lane talks to head office. Messages are CBOR, and every request is signed
//! with the lane's key.

use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use futures::future::BoxFuture;
use itertools::Itertools;
use ledger::{Certificate, Entry, LaneId, Revocation, Seq, StoreId};
use reqwest::{Client, Method, Response, StatusCode};
use serde::Serialize;
use serde::de::DeserializeOwned;
use wire::{
    ChunkHash, HqAck, HqBatch, HqChunk, HqEnrollRequest, HqEnrolled, HqLaneKeys, HqManifest,
    HqReceipt, HqReceiptResponse, HqReservationRequest, HqReservationResponse, HqStoreProfile,
    MESSAGE_BYTES_MAX, PackedEntries,
};

use sync::{HqLink, HqLinkError, LinkResult, SyncLink};

use crate::server::ProblemBody;
use crate::signature::{RequestLine, RequestSigner, SKEW_MS_MAX};
use crate::{EnrollmentCode, HqAddress};

/// How long head office may take to start its response. Callers set their own timeouts for batches, polls and
/// the witness.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a response may pause. Its total time is not limited, so that it can cross a slow line.
const READ_TIMEOUT: Duration = Duration::from_secs(20);

/// How long a connection is kept for another request. Head office closes it a little later, and a request that was sent
/// at that moment would fail.
const IDLE_TIMEOUT: Duration = Duration::from_secs(37);

/// The maximum number of characters to show when an error response is not in head office's JSON format.
const SHOWN_CHARS_MAX: usize = 200;

/// An [`HqLink`] that talks to head office over HTTP.
pub struct HttpHqLink {
    client: Client,
    address: HqAddress,
    signer: RequestSigner,
    /// Head office's clock minus this machine's, as of the last request that was refused for its time.
    clock_offset_ms: AtomicI64,
}

impl HttpHqLink {
    /// Creates a client that signs with a lane's Ed25519 secret key. This does not open a connection.
    pub fn new(address: &HqAddress, secret_key: &[u8]) -> LinkResult<HttpHqLink> {
        let client = address.client().map_err(refused)?;
        // Every request has a timeout, so keepalive probes would only add to an idle store's traffic.
        HttpHqLink::with_client(client.tcp_keepalive(None), address, secret_key)
    }

    pub(crate) fn with_client(
        client: reqwest::ClientBuilder,
        address: &HqAddress,
        secret_key: &[u8],
    ) -> LinkResult<HttpHqLink> {
        let client = client.pool_idle_timeout(IDLE_TIMEOUT).build();
        Ok(HttpHqLink {
            client: client.map_err(|error| refused(error_chain(&error)))?,
            address: address.clone(),
            signer: RequestSigner::new(secret_key)?,
            clock_offset_ms: AtomicI64::new(0),
        })
    }

    /// Returns the peer id of the key that signs the requests.
    pub fn peer(&self) -> &str {
        self.signer.peer()
    }

    /// Enrolls a store. After an error the outcome is unknown, and it is safe to retry with the same code.
    pub fn enroll(
        &self,
        code: &EnrollmentCode,
        profile: HqStoreProfile,
    ) -> BoxFuture<'_, LinkResult<HqEnrolled>> {
        let hash = hex::encode(hq::hash_enrollment_secret(&code.secret));
        let path = format!("v1/stores/{}/enrollment?code={hash}", profile.store);
        let request = HqEnrollRequest {
            secret: code.secret.to_vec(),
            profile,
        };
        Box::pin(async move { self.post(&path, &request).await })
    }

    /// Signs and sends any request, and returns the response's status and body.
    pub async fn send_raw(
        &self,
        method: Method,
        path: &str,
        body: Vec<u8>,
    ) -> LinkResult<(StatusCode, Vec<u8>)> {
        let response = self.send(method, path, body.into()).await?;
        Ok((response.status(), read_bounded(response).await?))
    }

    async fn get<T: DeserializeOwned>(&self, path: &str) -> LinkResult<T> {
        self.call(Method::GET, path, Bytes::new()).await
    }

    async fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        message: &impl Serialize,
    ) -> LinkResult<T> {
        self.call(Method::POST, path, encode(message)?).await
    }

    async fn call<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        body: Bytes,
    ) -> LinkResult<T> {
        let sent = tokio::time::timeout(RESPONSE_TIMEOUT, self.send(method, path, body)).await;
        let response = sent.map_err(|_| HqLinkError::timed_out(RESPONSE_TIMEOUT))??;
        self.read(response).await
    }

    /// Sends a signed request. If it is refused and head office's clock differs, sends it once more with head
    /// office's time, and keeps using that time.
    async fn send(&self, method: Method, path: &str, body: Bytes) -> LinkResult<Response> {
        let offset_ms = self.clock_offset_ms.load(Ordering::Relaxed);
        let response = self.send_once(&method, path, &body, offset_ms).await?;
        if response.status() == StatusCode::UNAUTHORIZED
            && let Some(head_office_ms) = date_ms(&response)
        {
            let corrected_ms = head_office_ms - local_ms();
            if corrected_ms.abs_diff(offset_ms) > SKEW_MS_MAX / 2 {
                self.clock_offset_ms.store(corrected_ms, Ordering::Relaxed);
                return self.send_once(&method, path, &body, corrected_ms).await;
            }
        }
        Ok(response)
    }

    async fn send_once(
        &self,
        method: &Method,
        path: &str,
        body: &Bytes,
        offset_ms: i64,
    ) -> LinkResult<Response> {
        let url = self.address.join(path).map_err(refused)?;
        let line = RequestLine {
            method,
            path: self.address.own_path(&url),
            query: url.query(),
        };
        let now_ms = u64::try_from(local_ms() + offset_ms).unwrap_or(0);
        let nonce = getrandom::u64().map_err(|error| {
            HqLinkError::Unreachable(format!("cannot get random numbers: {error}"))
        })?;
        let headers = self.signer.sign(line, body, now_ms, nonce);
        let request = self.client.request(method.clone(), url).headers(headers);
        let sent = request.body(body.clone()).send().await;
        sent.map_err(|error| HqLinkError::Unreachable(error_chain(&error)))
    }

    fn invalid_response(&self, error: &wire::WireError) -> HqLinkError {
        let url = self.address.url();
        HqLinkError::Unreachable(format!("{url} sent an invalid response: {error}"))
    }

    async fn read<T: DeserializeOwned>(&self, response: Response) -> LinkResult<T> {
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

fn encode(message: &impl Serialize) -> LinkResult<Bytes> {
    wire::encode(message).map(Bytes::from).map_err(refused)
}

fn refused(error: impl ToString) -> HqLinkError {
    HqLinkError::Refused(error.to_string())
}

fn local_ms() -> i64 {
    jiff::Timestamp::now().as_millisecond()
}

/// Reads the `Date` header, which every HTTP response has regardless of its status.
fn date_ms(response: &Response) -> Option<i64> {
    let date = response.headers().get(reqwest::header::DATE)?;
    let time = jiff::fmt::rfc2822::DateTimeParser::new().parse_timestamp(date);
    Some(time.ok()?.as_millisecond())
}

#[async_trait]
impl SyncLink for HttpHqLink {
    async fn deliver(&self, batch: HqBatch) -> LinkResult<HqAck> {
        let path = format!("v1/stores/{}/batches", batch.store);
        let response = self.send(Method::POST, &path, encode(&batch)?).await?;
        self.read(response).await
    }

    async fn poll(&self, store: StoreId, poll: wire::HqPoll) -> LinkResult<wire::HqPollResponse> {
        let path = format!("v1/stores/{store}/poll");
        let response = self.send(Method::POST, &path, encode(&poll)?).await?;
        self.read(response).await
    }

    async fn next_publication(&self, store: StoreId, after: u64) -> LinkResult<Option<HqManifest>> {
        self.get(&format!("v1/stores/{store}/publications?after={after}"))
            .await
    }

    async fn fetch_chunk(&self, store: StoreId, hash: ChunkHash) -> LinkResult<HqChunk> {
        self.get(&format!("v1/stores/{store}/chunks/{hash}")).await
    }
}

#[async_trait]
impl HqLink for HttpHqLink {
    async fn fetch_time_ms(&self) -> Option<u64> {
        let request = self.client.head(self.address.join("v1/openapi.json").ok()?);
        let response = within(RESPONSE_TIMEOUT, request.send()).await.ok()?;
        u64::try_from(date_ms(&response)?).ok()
    }

    async fn present_certificate(&self, certificate: &Certificate) -> LinkResult<()> {
        let path = format!("v1/stores/{}/certificates", certificate.admission.store);
        self.post(&path, certificate).await
    }

    async fn cancel_enrollment(&self, store: StoreId) -> LinkResult<()> {
        self.post(&format!("v1/stores/{store}/cancellation"), &())
            .await
    }

    async fn report_lanes(&self, store: StoreId, lanes: HqLaneKeys) -> LinkResult<Vec<Revocation>> {
        self.post(&format!("v1/stores/{store}/keys"), &lanes).await
    }

    async fn lanes_to_retire(
        &self,
        store: StoreId,
        active: Vec<wire::HqLaneKey>,
    ) -> LinkResult<Vec<Revocation>> {
        self.post(&format!("v1/stores/{store}/lanes-to-retire"), &active)
            .await
    }

    async fn fetch_fork(
        &self,
        store: StoreId,
        lane: LaneId,
        fork: i64,
        from: Seq,
    ) -> LinkResult<Vec<Entry>> {
        let path = format!("v1/stores/{store}/journals/{lane}/{from}?fork={fork}");
        let page: PackedEntries = self.get(&path).await?;
        page.unpack(store)
            .map_err(|error| self.invalid_response(&error))
    }

    async fn fetch_receipt(&self, store: StoreId, code: &str) -> LinkResult<Option<HqReceipt>> {
        let path = format!("v1/stores/{store}/receipts/{code}");
        let found: HqReceiptResponse = self.get(&path).await?;
        Ok(found.receipt.map(|receipt| *receipt))
    }

    async fn sync_customers(
        &self,
        store: StoreId,
        request: wire::HqCustomerSync,
    ) -> LinkResult<wire::HqCustomerPage> {
        self.post(&format!("v1/stores/{store}/customers"), &request)
            .await
    }

    async fn customer_purchases(
        &self,
        store: StoreId,
        numbers: Vec<catalog::CustomerId>,
    ) -> LinkResult<Vec<wire::HqPurchase>> {
        self.post(&format!("v1/stores/{store}/customer-purchases"), &numbers)
            .await
    }

    async fn request_stock(
        &self,
        store: StoreId,
        request: wire::HqStockRequest,
    ) -> LinkResult<wire::HqStockResponse> {
        let body = wire::encode_request(&request).map_err(refused)?;
        let path = format!("v1/stores/{store}/stock");
        self.call(Method::POST, &path, body.into()).await
    }

    async fn exchange_photos(
        &self,
        store: StoreId,
        request: wire::HqPhotoRequest,
    ) -> LinkResult<wire::HqPhotoResponse> {
        self.post(&format!("v1/stores/{store}/photos"), &request)
            .await
    }

    async fn witness(
        &self,
        store: StoreId,
        request: ledger::WitnessRequest,
    ) -> LinkResult<ledger::WitnessRecord> {
        let path = format!("v1/stores/{store}/witness");
        let response = self.send(Method::POST, &path, encode(&request)?).await?;
        self.read(response).await
    }

    async fn request_reservations(
        &self,
        store: StoreId,
        request: HqReservationRequest,
    ) -> LinkResult<HqReservationResponse> {
        self.post(&format!("v1/stores/{store}/reservations"), &request)
            .await
    }
}

async fn within<T>(
    limit: Duration,
    step: impl Future<Output = reqwest::Result<T>>,
) -> LinkResult<T> {
    match tokio::time::timeout(limit, step).await {
        Ok(result) => result.map_err(|error| HqLinkError::Unreachable(error_chain(&error))),
        Err(_) => Err(HqLinkError::timed_out(limit)),
    }
}

async fn read_bounded(mut response: Response) -> LinkResult<Vec<u8>> {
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

pub(crate) fn problem(status: StatusCode, body: &[u8]) -> String {
    if let Ok(ProblemBody { error }) = serde_json::from_slice(body) {
        return error;
    }

    let text = String::from_utf8_lossy(body);
    let shown: String = text.trim().chars().take(SHOWN_CHARS_MAX).collect();
    format!("it responded with {status} {shown}")
        .trim_end()
        .to_owned()
}

/// Formats an error with its chain of causes, which reqwest's own message omits.
pub(crate) fn error_chain(error: &reqwest::Error) -> String {
    std::iter::successors(Some(error as &dyn std::error::Error), |it| it.source()).join(": ")
}
