//! Requests to Stripe's API.
//!
//! Invariant: the key goes only into the `Authorization` header. No error contains it, or Stripe's message about it.

use std::time::Duration;

use i18n::{Language, Text, device, terminal};
use model::{CardResponse, DeclineCause};
use reqwest::header::CONTENT_TYPE;
use reqwest::{Method, StatusCode};
use serde::Deserialize;
use serde::de::DeserializeOwned;

const URL: &str = "https://api.stripe.com";
/// The version of the API that the messages are validated against.
const VERSION: &str = "2023-08-16";
/// The start of a simulator's key, which ends in its port on this machine.
pub(crate) const SIMULATED_KEY: &str = "rk_test_simulated_";

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// The time that a customer waits before the lane gives up on Stripe.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The timeout of requests that involve a card network or the reader.
const SLOW_TIMEOUT: Duration = Duration::from_secs(20);
/// A router may silently drop a connection that is idle for longer.
const IDLE_TIMEOUT: Duration = Duration::from_secs(15);
const RESPONSE_BYTES_MAX: usize = 2 * 1024 * 1024;

/// The parameters of a request, with Stripe's names, such as `metadata[reference]`.
pub(crate) type Form<'a> = &'a [(&'a str, &'a str)];

#[derive(Debug)]
pub(crate) enum ApiError {
    /// Stripe has not answered, or could not say what happened. The request may have taken effect.
    Indeterminate,
    /// The key is wrong or lacks a permission.
    Unauthorized,
    Refused(Refusal),
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Refusal {
    #[serde(rename = "type")]
    pub kind: String,
    pub code: String,
    pub message: String,
}

impl ApiError {
    pub fn has_code(&self, code: &str) -> bool {
        matches!(self, ApiError::Refused(refusal) if refusal.code == code)
    }

    fn explain(&self, language: Language) -> (String, DeclineCause) {
        let (text, cause) = match self {
            ApiError::Indeterminate => (terminal::STRIPE_UNREACHABLE, DeclineCause::Unreachable),
            ApiError::Unauthorized => (terminal::STRIPE_KEY, DeclineCause::Unreachable),
            ApiError::Refused(Refusal { code, message, .. }) => match code.as_str() {
                "terminal_reader_offline" | "terminal_reader_timeout" | "connection_error" => {
                    (terminal::UNREACHABLE, DeclineCause::Unreachable)
                }
                "card_declined" | "expired_card" => (terminal::DECLINED, DeclineCause::Issuer),
                "customer_canceled" => (terminal::CANCELED, DeclineCause::Other),
                "terminal_reader_busy" => (terminal::BUSY, DeclineCause::Other),
                _ => {
                    return (
                        terminal::Refused { reason: message }.localize(language),
                        DeclineCause::Other,
                    );
                }
            },
        };
        (text.localize(language).to_owned(), cause)
    }

    pub fn localize(&self, language: Language) -> String {
        self.explain(language).0
    }

    /// Returns the response for a request that has certainly moved no money.
    pub fn to_decline(&self, language: Language) -> CardResponse {
        let (reason, cause) = self.explain(language);
        CardResponse::Declined { reason, cause }
    }

    pub fn to_unknown(&self, language: Language) -> CardResponse {
        CardResponse::Unknown {
            reason: self.localize(language),
        }
    }
}

/// A client for one Stripe account. This type is not `Debug`.
#[derive(Clone)]
pub(crate) struct Api {
    client: reqwest::Client,
    url: String,
    key: String,
}

impl Api {
    /// Accepts a restricted key or any test key. A live secret key would let a thief do anything with the account.
    pub fn new(key: &str) -> Result<Api, Text> {
        let has_prefix = ["rk_live_", "rk_test_", "sk_test_"]
            .iter()
            .any(|it| key.starts_with(it));
        if !has_prefix || !key.chars().all(|c| c.is_ascii_alphanumeric() || c == '_') {
            return Err(device::STRIPE_INVALID_KEY);
        }

        let builder = reqwest::Client::builder()
            .redirect(reqwest::redirect::Policy::none())
            .connect_timeout(CONNECT_TIMEOUT)
            .pool_idle_timeout(IDLE_TIMEOUT);
        let (url, builder) = match key.strip_prefix(SIMULATED_KEY) {
            Some(port) => {
                let port: u16 = port.parse().map_err(|_| device::STRIPE_INVALID_KEY)?;
                (
                    format!("http://127.0.0.1:{port}"),
                    builder.no_proxy().tls_certs_only([]),
                )
            }
            None => (URL.to_owned(), builder),
        };

        let client = builder.build().map_err(|_| device::NO_ROOT_CERTIFICATES)?;
        Ok(Api {
            client,
            url,
            key: key.to_owned(),
        })
    }

    pub async fn get<T: DeserializeOwned>(
        &self,
        path: &str,
        query: Form<'_>,
    ) -> Result<T, ApiError> {
        let path = format!("{path}?{}", encode(query));
        self.send(self.request(Method::GET, &path).timeout(TIMEOUT))
            .await
    }

    /// Sends a request that is quick, and for which a customer is waiting.
    pub async fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        key: Option<&str>,
        form: Form<'_>,
    ) -> Result<T, ApiError> {
        self.send(self.post_request(path, key, form).timeout(TIMEOUT))
            .await
    }

    pub async fn post_slow<T: DeserializeOwned>(
        &self,
        path: &str,
        key: Option<&str>,
        form: Form<'_>,
    ) -> Result<T, ApiError> {
        self.send(self.post_request(path, key, form).timeout(SLOW_TIMEOUT))
            .await
    }

    pub async fn delete(&self, path: &str) -> Result<serde::de::IgnoredAny, ApiError> {
        self.send(self.request(Method::DELETE, path).timeout(TIMEOUT))
            .await
    }

    fn request(&self, method: Method, path: &str) -> reqwest::RequestBuilder {
        let request = self
            .client
            .request(method, format!("{}/v1/{path}", self.url));
        request
            .bearer_auth(&self.key)
            .header("Stripe-Version", VERSION)
    }

    /// Stripe executes only the first request with an idempotency `key`, and remembers that key for 24 hours.
    fn post_request(
        &self,
        path: &str,
        key: Option<&str>,
        form: Form<'_>,
    ) -> reqwest::RequestBuilder {
        let request = self.request(Method::POST, path);
        let request = request
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body(encode(form));
        match key {
            Some(key) => request.header("Idempotency-Key", key),
            None => request,
        }
    }

    /// Repeats the request once if its connection breaks. Every request that moves money has an idempotency key.
    async fn send<T: DeserializeOwned>(
        &self,
        request: reqwest::RequestBuilder,
    ) -> Result<T, ApiError> {
        let again = request.try_clone().expect("the body is not a stream");
        let sent = match request.send().await {
            Err(error) if !error.is_timeout() => again.send().await,
            sent => sent,
        };
        let mut response = sent.map_err(|_| ApiError::Indeterminate)?;

        let mut body = Vec::new();
        while let Some(chunk) = response
            .chunk()
            .await
            .map_err(|_| ApiError::Indeterminate)?
        {
            body.extend(chunk);
            if body.len() > RESPONSE_BYTES_MAX {
                return Err(ApiError::Indeterminate);
            }
        }

        #[derive(Deserialize)]
        struct Failure {
            error: Refusal,
        }

        match response.status() {
            StatusCode::OK => parse(&body),
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => Err(ApiError::Unauthorized),
            StatusCode::BAD_REQUEST | StatusCode::PAYMENT_REQUIRED | StatusCode::NOT_FOUND => {
                Err(ApiError::Refused(parse::<Failure>(&body)?.error))
            }
            _ => Err(ApiError::Indeterminate),
        }
    }
}

fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, ApiError> {
    serde_json::from_slice(body).map_err(|_| ApiError::Indeterminate)
}

fn encode(form: Form<'_>) -> String {
    form_urlencoded::Serializer::new(String::new())
        .extend_pairs(form)
        .finish()
}
