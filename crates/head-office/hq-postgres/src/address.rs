//! Database URLs, and the TLS settings that follow from them.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use hq::HqError;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ClientConfig, RootCertStore};
use rustls_platform_verifier::BuilderVerifierExt;
use tokio_postgres::config::{Host, SslMode, TargetSessionAttrs};
use tokio_postgres::{Client, Config, NoTls};
use tokio_postgres_rustls::MakeRustlsConnect;

/// The time allowed for reaching each of the URL's hosts.
const HOST_TIMEOUT: Duration = Duration::from_secs(3);
/// The idle time after which TCP checks that the server is still there.
const KEEPALIVE_IDLE: Duration = Duration::from_secs(30);

/// A parsed database URL.
#[derive(Clone)]
pub struct PostgresAddress {
    config: Config,
    tls: Option<MakeRustlsConnect>,
}

impl PostgresAddress {
    /// Parses a `postgres://` URL. If it has no password, `PGPASSWORD` is used.
    ///
    /// A server on another machine must use TLS unless the URL says `sslmode=disable`. Its certificate is
    /// always verified, against the file named by `sslrootcert` or else the system's authorities.
    pub fn parse(url: &str) -> Result<PostgresAddress, HqError> {
        // The parser's own message can quote a part of the password.
        let invalid = || {
            HqError::Invalid(
                "the database URL is not valid: write postgres://USER@HOST/DATABASE, and \
                 percent-encode any special characters"
                    .to_owned(),
            )
        };
        if !url.starts_with("postgres://") && !url.starts_with("postgresql://") {
            return Err(invalid());
        }
        let (base, query) = url.split_once('?').unwrap_or((url, ""));
        let mut options = Vec::new();
        let mut authorities = None;
        for option in query.split('&') {
            match option.split_once('=') {
                Some(("sslrootcert", file)) => authorities = Some(file),
                Some(("sslmode", "verify-ca" | "verify-full")) => options.push("sslmode=require"),
                _ => options.push(option),
            }
        }
        let url = format!("{base}?{}", options.join("&"));
        let mut config: Config = url.trim_end_matches('?').parse().map_err(|_| invalid())?;
        if config.get_password().is_none()
            && let Ok(password) = std::env::var("PGPASSWORD")
        {
            config.password(password);
        }
        if config.get_connect_timeout().is_none() {
            config.connect_timeout(HOST_TIMEOUT);
        }
        if config.get_hosts().len() > 1 {
            config.target_session_attrs(TargetSessionAttrs::ReadWrite);
        }
        config.application_name("lanemesh hq");
        config.keepalives_idle(KEEPALIVE_IDLE);
        let uses_tls = match config.get_ssl_mode() {
            SslMode::Disable => false,
            SslMode::Prefer => authorities.is_some() || !is_local(&config),
            _ => true,
        };
        if uses_tls {
            config.ssl_mode(SslMode::Require);
        }
        let tls = uses_tls.then(|| tls_connector(authorities)).transpose();
        let tls = tls.map_err(|error| {
            HqError::Invalid(format!(
                "cannot load the certificate authorities for PostgreSQL ({error}): name a PEM \
                 file with sslrootcert in the URL"
            ))
        })?;
        Ok(PostgresAddress { config, tls })
    }

    /// Connects, and spawns the task that drives the connection on the current runtime.
    pub(crate) async fn connect(&self) -> Result<Client, tokio_postgres::Error> {
        if let Some(tls) = &self.tls {
            let (client, driver) = self.config.connect(tls.clone()).await?;
            tokio::spawn(driver);
            Ok(client)
        } else {
            let (client, driver) = self.config.connect(NoTls).await?;
            tokio::spawn(driver);
            Ok(client)
        }
    }
}

fn is_local(config: &Config) -> bool {
    let is_loopback =
        |name: &str| name == "localhost" || name.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    // The only other kind of host is a Unix socket.
    let is_remote = |host: &Host| matches!(host, Host::Tcp(name) if !is_loopback(name));

    !config.get_hosts().iter().any(is_remote)
        && config.get_hostaddrs().iter().all(IpAddr::is_loopback)
}

fn tls_connector(
    authorities: Option<&str>,
) -> Result<MakeRustlsConnect, Box<dyn std::error::Error>> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder =
        ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
    let builder = match authorities {
        Some(file) => {
            let mut roots = RootCertStore::empty();
            for certificate in CertificateDer::pem_file_iter(file)? {
                roots.add(certificate?)?;
            }
            builder.with_root_certificates(roots)
        }
        None => builder.with_platform_verifier()?,
    };
    Ok(MakeRustlsConnect::new(builder.with_no_client_auth()))
}
