//! Head office's address, and how a client verifies that it has reached head office there.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;
use std::time::Duration;

use reqwest::redirect::Policy;
use reqwest::{Client, ClientBuilder, Url};

use crate::tls::CertificateFingerprint;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// Head office's URL, and optionally the only certificate that is accepted there. Without one, an `https` URL
/// is verified against the system's certificate authorities. An `http` URL is always a loopback address.
///
/// The text form is the URL, with the fingerprint as its fragment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HqAddress {
    /// The path ends with a slash.
    url: Url,
    fingerprint: Option<CertificateFingerprint>,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{url} is not a valid head office address ({reason}): use the form https://10.0.0.5:7800")]
pub struct HqAddressError {
    url: String,
    reason: String,
}

impl HqAddressError {
    pub(crate) fn new(url: &str, reason: impl fmt::Display) -> HqAddressError {
        HqAddressError {
            url: url.to_owned(),
            reason: reason.to_string(),
        }
    }
}

impl HqAddress {
    /// Parses `text`. `fingerprint` applies to an `https` URL that does not have its own.
    pub fn new(
        text: &str,
        fingerprint: Option<CertificateFingerprint>,
    ) -> Result<HqAddress, HqAddressError> {
        let invalid = |reason: &str| HqAddressError::new(text, reason);
        let mut url = Url::parse(text.trim()).map_err(|error| invalid(&error.to_string()))?;
        let own = url.fragment().map(|digits| {
            let own = hex::FromHex::from_hex(digits).map(CertificateFingerprint);
            own.map_err(|_| invalid("a fingerprint of 64 hexadecimal digits must follow the #"))
        });
        let fingerprint = own.transpose()?.or(fingerprint);
        let fingerprint = match url.scheme() {
            "https" => fingerprint,
            "http" if is_loopback(&url) => None,
            "http" => return Err(invalid("plain HTTP works only on a loopback address")),
            _ => return Err(invalid("it must start with https:")),
        };
        if !url.username().is_empty() || url.password().is_some() || url.query().is_some() {
            return Err(invalid("it must not have a user name or a query"));
        }
        url.set_fragment(None);
        // Without a trailing slash, `join` would replace the last path segment.
        if !url.path().ends_with('/') {
            url.set_path(&format!("{}/", url.path()));
        }
        Ok(HqAddress { url, fingerprint })
    }

    /// Returns the URL without the fingerprint and without a trailing slash.
    pub fn url(&self) -> &str {
        self.url.as_str().trim_end_matches('/')
    }

    pub fn fingerprint(&self) -> Option<CertificateFingerprint> {
        self.fingerprint
    }

    /// Returns whether the address can be reached only from head office's own machine.
    pub fn is_loopback(&self) -> bool {
        is_loopback(&self.url)
    }

    /// Returns the same head office at another URL. The fingerprint is kept unless `url` has its own.
    pub fn moved_to(&self, url: &str) -> Result<HqAddress, HqAddressError> {
        HqAddress::new(url, self.fingerprint)
    }

    /// Returns the URL of a relative path, such as `v1/stores`.
    pub fn join(&self, path: &str) -> Result<Url, HqAddressError> {
        self.url
            .join(path)
            .map_err(|error| HqAddressError::new(self.url(), error))
    }

    /// Returns the part of `url`'s path that head office sees after a proxy has removed its prefix.
    pub(crate) fn own_path<'a>(&self, url: &'a Url) -> &'a str {
        let prefix = self.url.path().trim_end_matches('/');
        url.path().strip_prefix(prefix).unwrap_or(url.path())
    }

    /// Returns a builder for a client that verifies head office's certificate and never follows a redirect.
    pub fn client(&self) -> Result<ClientBuilder, HqAddressError> {
        let mut client = client_builder(&self.url).connect_timeout(CONNECT_TIMEOUT);
        if let Some(fingerprint) = self.fingerprint {
            let config = certificates::client_config(Box::new(fingerprint))
                .map_err(|error| HqAddressError::new(self.url(), error))?;
            client = client.tls_backend_preconfigured(config);
        }
        Ok(client)
    }
}

/// Returns a builder for a client that sends requests to `url` and never follows a redirect.
pub(crate) fn client_builder(url: &Url) -> ClientBuilder {
    let mut client = Client::builder().redirect(Policy::none());
    if is_loopback(url) {
        client = client.no_proxy();
    }
    if url.scheme() == "http" {
        // Loading the system's certificates is slow, and fails on a machine that has none.
        client = client.tls_certs_only([]);
    }
    client
}

pub(crate) fn is_loopback(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default();
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host == "localhost" || address.is_ok_and(|address| address.is_loopback())
}

impl FromStr for HqAddress {
    type Err = HqAddressError;

    fn from_str(text: &str) -> Result<HqAddress, HqAddressError> {
        HqAddress::new(text, None)
    }
}

impl fmt::Display for HqAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.fingerprint {
            Some(fingerprint) => write!(f, "{}#{fingerprint}", self.url),
            None => f.write_str(self.url()),
        }
    }
}
