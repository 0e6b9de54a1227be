//! TLS for the server, and certificate pinning for its clients.
//!
//! Head office's own certificate is self-signed and stored in the database, so that every process presents
//! the same one and it survives a restore. Clients identify it by its fingerprint alone, so neither its names
//! nor a lane's clock matter.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use certificates::ExpectedServer;
use hq::{HeadOffice, HqError, OwnCertificate};
use rustls::ServerConfig;
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use sha2::{Digest, Sha256};
use tokio_rustls::TlsAcceptor;

/// The SHA-256 hash of a certificate in DER form.
#[derive(Clone, Copy, Debug, PartialEq, Eq, derive_more::Display)]
#[display("{}", hex::encode(_0))]
pub struct CertificateFingerprint(pub [u8; 32]);

impl CertificateFingerprint {
    fn of(certificate: &CertificateDer<'_>) -> CertificateFingerprint {
        CertificateFingerprint(Sha256::digest(certificate).into())
    }
}

/// The certificate that the server presents. No mode serves plain HTTP beyond loopback.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum TlsMode {
    /// Plain HTTP on a loopback address, and head office's own certificate on any other.
    #[default]
    Auto,
    /// Head office's own certificate, even on a loopback address.
    Pinned,
    /// A certificate chain and its key in PEM files. Clients verify it against their certificate authorities,
    /// so it can be renewed without involving the stores.
    Files { certificate: PathBuf, key: PathBuf },
}

#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    #[error("cannot read {}: {source}", .path.display())]
    Unreadable {
        path: PathBuf,
        source: std::io::Error,
    },
    #[error(
        "the TLS certificate cannot be used ({0}): supply a certificate chain and its private key \
         in PEM format"
    )]
    Unusable(String),
    #[error("cannot generate a TLS certificate: {0}")]
    Generate(#[from] rcgen::Error),
    #[error(transparent)]
    Database(#[from] HqError),
}

pub(crate) struct ServerTls {
    pub acceptor: TlsAcceptor,
    /// The fingerprint that clients pin, or `None` for a supplied certificate.
    pub fingerprint: Option<CertificateFingerprint>,
    /// The fingerprint of the certificate, even if it was supplied.
    pub presented: Option<CertificateFingerprint>,
}

impl ServerTls {
    /// Returns `None` if the server speaks plain HTTP.
    pub async fn load(
        hq: &HeadOffice,
        mode: &TlsMode,
        listen: SocketAddr,
    ) -> Result<Option<ServerTls>, TlsError> {
        let tls = match mode {
            TlsMode::Auto if listen.ip().is_loopback() => return Ok(None),
            TlsMode::Auto | TlsMode::Pinned => {
                let own = hq.own_certificate(generate()?).await?;
                ServerTls::new(&own.certificate_pem, &own.key_pem)?
            }
            TlsMode::Files { certificate, key } => ServerTls {
                fingerprint: None,
                ..ServerTls::new(&read(certificate)?, &read(key)?)?
            },
        };
        Ok(Some(tls))
    }

    fn new(certificate_pem: &str, key_pem: &str) -> Result<ServerTls, TlsError> {
        let chain = CertificateDer::pem_slice_iter(certificate_pem.as_bytes());
        let chain = chain.collect::<Result<Vec<_>, _>>().map_err(unusable)?;
        let key = PrivateKeyDer::from_pem_slice(key_pem.as_bytes()).map_err(unusable)?;
        let fingerprint = chain.first().map(CertificateFingerprint::of);
        let config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
            .with_safe_default_protocol_versions()
            .and_then(|config| config.with_no_client_auth().with_single_cert(chain, key))
            .map_err(unusable)?;
        Ok(ServerTls {
            acceptor: TlsAcceptor::from(Arc::new(config)),
            fingerprint,
            presented: fingerprint,
        })
    }
}

fn unusable(error: impl ToString) -> TlsError {
    TlsError::Unusable(error.to_string())
}

fn read(path: &Path) -> Result<String, TlsError> {
    std::fs::read_to_string(path).map_err(|source| TlsError::Unreadable {
        path: path.to_owned(),
        source,
    })
}

fn generate() -> Result<OwnCertificate, rcgen::Error> {
    let names = ["localhost".to_owned(), "127.0.0.1".to_owned()];
    let generated = rcgen::generate_simple_self_signed(names)?;
    Ok(OwnCertificate {
        certificate_pem: generated.cert.pem(),
        key_pem: generated.signing_key.serialize_pem(),
    })
}

impl ExpectedServer for CertificateFingerprint {
    fn check(
        &self,
        leaf: &CertificateDer,
        _: &[CertificateDer],
        _: UnixTime,
    ) -> Result<(), rustls::Error> {
        if CertificateFingerprint::of(leaf) == *self {
            return Ok(());
        }
        let text = "the server's certificate is not head office's, so nothing was sent. Check the \
                    address, or ask head office for a new enrollment code";
        Err(rustls::Error::General(text.to_owned()))
    }
}
