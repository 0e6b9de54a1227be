//! The client for operators and programs, which authenticates with a bearer token.

use std::path::Path;
use std::time::Duration;

use hq::Paged;
use reqwest::{Client, Method, RequestBuilder, Response};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::server::ProblemBody;
use crate::{ADDRESS_FILE, ADMIN_TOKEN_FILE, HqAddress, HqAddressError};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(120);

#[derive(Clone, Debug, thiserror::Error)]
#[error("{message}")]
pub struct OperatorError {
    /// The HTTP status, or `None` if head office did not respond.
    pub status: Option<u16>,
    pub message: String,
}

impl OperatorError {
    fn new(message: String) -> OperatorError {
        OperatorError {
            status: None,
            message,
        }
    }
}

impl From<reqwest::Error> for OperatorError {
    fn from(error: reqwest::Error) -> OperatorError {
        OperatorError::new(format!(
            "head office did not respond ({}): check that it is running, and its address and \
             certificate",
            crate::link::error_chain(&error)
        ))
    }
}

/// A client for head office's JSON API. Paths start with a slash, as in `/v1/stores`.
#[derive(Clone)]
pub struct OperatorClient {
    client: Client,
    address: HqAddress,
    token: String,
}

impl OperatorClient {
    /// Creates a client without connecting.
    pub fn new(address: &HqAddress, token: &str) -> Result<OperatorClient, HqAddressError> {
        let client = address.client()?.build();
        Ok(OperatorClient {
            client: client.map_err(|error| HqAddressError::new(address.url(), error))?,
            address: address.clone(),
            token: token.trim().to_owned(),
        })
    }

    /// Creates a client with the admin token of the head office that is running in the data directory `dir`.
    pub fn local(dir: &Path) -> Result<OperatorClient, OperatorError> {
        let unreadable = |file: &str, error: &dyn std::fmt::Display| {
            OperatorError::new(format!(
                "cannot read {} ({error}): start head office with `lanemesh hq {}`, and run this \
                 command as the same user",
                dir.join(file).display(),
                dir.display()
            ))
        };
        let read = |file| std::fs::read_to_string(dir.join(file)).map_err(|e| unreadable(file, &e));
        let address = read(ADDRESS_FILE)?;
        let token = read(ADMIN_TOKEN_FILE)?;
        let client = address
            .parse()
            .and_then(|address| OperatorClient::new(&address, &token));
        client.map_err(|error| unreadable(ADDRESS_FILE, &error))
    }

    /// Returns a link that opens the back office on head office's own machine, signed in for 12 hours. The
    /// client must have the admin token.
    pub async fn office_link(&self) -> Result<String, OperatorError> {
        let request = self.request(Method::POST, "/v1/sessions/admin");
        let session: hq::IssuedHqToken = self.json(request).await?;
        let url = self.address.url();
        let token = session.secret;
        Ok(format!("{url}/sign-in/link?token={token}"))
    }

    /// Starts an authenticated request, to be passed to [`OperatorClient::send`] or [`OperatorClient::json`].
    pub fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let url = format!("{}/{}", self.address.url(), path.trim_start_matches('/'));
        let request = self.client.request(method, url);
        request.bearer_auth(&self.token).timeout(REQUEST_TIMEOUT)
    }

    /// Sends a request, and converts an error response to an error.
    pub async fn send(&self, request: RequestBuilder) -> Result<Response, OperatorError> {
        let response = request.send().await?;
        let status = response.status();
        if status.is_success() {
            return Ok(response);
        }
        let message = match response.json::<ProblemBody>().await {
            Ok(body) => body.error,
            Err(_) => format!(
                "{} responded with {status}: check the address",
                self.address.url()
            ),
        };
        let status = Some(status.as_u16());
        Err(OperatorError { status, message })
    }

    /// Sends a request and parses the response. An empty response is parsed as `null`.
    pub async fn json<T: DeserializeOwned>(
        &self,
        request: RequestBuilder,
    ) -> Result<T, OperatorError> {
        let bytes = self.send(request).await?.bytes().await?;
        let bytes: &[u8] = if bytes.is_empty() { b"null" } else { &bytes };
        serde_json::from_slice(bytes).map_err(|error| {
            OperatorError::new(format!(
                "head office's response cannot be read ({error}): use the same release as head office"
            ))
        })
    }

    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, OperatorError> {
        self.json(self.request(Method::GET, path)).await
    }

    pub async fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, OperatorError> {
        self.json(self.request(Method::POST, path).json(body)).await
    }

    pub async fn put<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, OperatorError> {
        self.json(self.request(Method::PUT, path).json(body)).await
    }

    pub async fn delete(&self, path: &str) -> Result<(), OperatorError> {
        self.send(self.request(Method::DELETE, path))
            .await
            .map(drop)
    }

    /// Fetches every page of a list. `path` may have a query, but no `after` parameter.
    pub async fn list<T: DeserializeOwned>(&self, path: &str) -> Result<Vec<T>, OperatorError> {
        self.list_after(path, None).await
    }

    /// Like [`OperatorClient::list`], but starts after a cursor.
    pub async fn list_after<T: DeserializeOwned>(
        &self,
        path: &str,
        mut after: Option<String>,
    ) -> Result<Vec<T>, OperatorError> {
        let mut items = Vec::new();
        loop {
            let mut request = self.request(Method::GET, path).build()?;
            if let Some(after) = &after {
                request
                    .url_mut()
                    .query_pairs_mut()
                    .append_pair("after", after);
            }
            let request = RequestBuilder::from_parts(self.client.clone(), request);
            let page: Paged<T> = self.json(request).await?;
            items.extend(page.items);
            after = page.next;
            if after.is_none() {
                return Ok(items);
            }
        }
    }
}
