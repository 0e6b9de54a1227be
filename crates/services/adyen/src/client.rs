//! The lane's client. It sends one HTTPS request per message and verifies the terminal's identity.

use std::error::Error;
use std::{fmt, io};

use certificates::ExpectedServer;
use devices::nexo::{TerminalSettings, TerminalTransport};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, RootCertStore};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::envelope::SharedKey;
use crate::{MESSAGE_BYTES_MAX, REQUEST, RESPONSE, dialect, random_bytes};

/// The shared key configured at Adyen, and the root certificate to trust.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AdyenConfig {
    pub key_identifier: String,
    pub key_version: u32,
    pub passphrase: String,
    /// The root certificate for Adyen's test or live terminals, in PEM format.
    pub root_certificate: String,
}

/// The transport for Adyen terminals.
pub struct AdyenTransport {
    key: SharedKey,
    roots: RootCertStore,
}

impl fmt::Debug for AdyenTransport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("AdyenTransport")
    }
}

impl AdyenTransport {
    pub fn new(config: &AdyenConfig) -> io::Result<AdyenTransport> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(
            CertificateDer::pem_slice_iter(config.root_certificate.as_bytes())
                .map_while(Result::ok),
        );
        if roots.is_empty() {
            return Err(io::Error::other(
                "root_certificate does not contain a certificate: paste the whole text of \
                 Adyen's PEM file",
            ));
        }
        Ok(AdyenTransport {
            key: SharedKey::derive(config),
            roots,
        })
    }

    async fn post(&self, to: &TerminalSettings, sealed: &Value) -> Result<Vec<u8>, Box<dyn Error>> {
        let terminal = ExpectedTerminal {
            roots: self.roots.clone(),
            name: to.poi_id.clone(),
        };
        let client = reqwest::Client::builder()
            .tls_backend_preconfigured(certificates::client_config(Box::new(terminal))?)
            .no_proxy()
            .redirect(reqwest::redirect::Policy::none())
            .connect_timeout(to.connect_timeout)
            .timeout(to.response_timeout)
            .build()?;
        let request = client.post(format!("https://{}/nexo/", to.address));
        let mut response = request.json(sealed).send().await?;
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await? {
            body.extend(chunk);
            if body.len() > MESSAGE_BYTES_MAX {
                return Err("the response is too long".into());
            }
        }
        Ok(body)
    }
}

impl TerminalTransport for AdyenTransport {
    fn exchange(&self, to: &TerminalSettings, request: &Value) -> io::Result<Value> {
        let sent = dialect::to_adyen_request(request)?;
        let sealed = self.key.seal(REQUEST, &sent, random_bytes()?)?;
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let body = runtime
            .block_on(self.post(to, &sealed))
            .map_err(|error| root_cause(error.as_ref()))?;
        if sent[REQUEST]["MessageHeader"]["MessageCategory"] == "Abort" {
            return Ok(Value::Null);
        }
        // A body that is not JSON has no signature either, and fails below.
        let body: Value = serde_json::from_slice(&body).unwrap_or_default();
        if let Some(received) = self.key.open(RESPONSE, &body) {
            return dialect::from_adyen_response(request, &sent, &received);
        }
        // An unsigned rejection is only reported as an error. It never determines the outcome of a payment.
        let event = self.key.open(REQUEST, &body).unwrap_or(body);
        let details = event[REQUEST]["EventNotification"]["EventDetails"].as_str();
        let reason = details.and_then(|form| dialect::form_field(form, "message"));
        let reason =
            reason.unwrap_or_else(|| "the response is not signed with the shared key".to_owned());
        Err(io::Error::new(io::ErrorKind::PermissionDenied, reason))
    }
}

fn root_cause(mut error: &dyn Error) -> io::Error {
    while let Some(source) = error.source() {
        error = source;
    }
    let reason = error.to_string();
    if reason.contains("certificate") {
        return io::Error::new(io::ErrorKind::PermissionDenied, reason);
    }
    io::Error::other(reason)
}

/// Verifies a terminal's certificate. Standard verification does not work here: a terminal is reached by IP
/// address, and its certificate names the terminal only in the common name field, which standard verification
/// ignores.
#[derive(Debug)]
struct ExpectedTerminal {
    roots: RootCertStore,
    name: String,
}

fn terminal_name(certificate: &[u8]) -> Option<String> {
    let (_, parsed) = x509_parser::parse_x509_certificate(certificate).ok()?;
    let name = parsed.subject().iter_common_name().next()?.as_str().ok()?;
    let (name, environment) = name.strip_suffix(".terminal.adyen.com")?.rsplit_once('.')?;
    matches!(environment, "test" | "live").then(|| name.to_owned())
}

impl ExpectedServer for ExpectedTerminal {
    fn check(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), rustls::Error> {
        let provider = rustls::crypto::aws_lc_rs::default_provider();
        rustls::client::verify_server_cert_signed_by_trust_anchor(
            &ParsedCertificate::try_from(leaf)?,
            &self.roots,
            intermediates,
            now,
            provider.signature_verification_algorithms.all,
        )?;

        match terminal_name(leaf) {
            Some(name) if name.eq_ignore_ascii_case(&self.name) => Ok(()),
            Some(name) if name == "legacy-terminal-certificate" => Ok(()),
            _ => Err(CertificateError::NotValidForName.into()),
        }
    }
}
