//! Sends email over SMTP.

use std::error::Error as _;
use std::time::Duration;

use async_trait::async_trait;
use catalog::{MailSecurity, MailServer};
use lane::{Email, MailError, Mailer};
use lettre::message::{Mailbox, MultiPart};
use lettre::transport::smtp::authentication::Credentials;
use lettre::{Address, Message, SmtpTransport, Transport};
use providers::{DiskError, SharedDisk};
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;

const LOGIN_FILE: &str = "mail-login.json";
const SMTP_TIMEOUT: Duration = Duration::from_secs(30);

/// An SMTP mailer that reads its password from the lane's data directory.
pub struct SmtpMailer(pub SharedDisk);

/// A password and the account that it belongs to. Anyone who can change the store's settings can name another
/// mail server, and that server must not receive the password.
#[derive(Serialize, Deserialize)]
struct MailLogin {
    server: String,
    user: String,
    password: String,
}

impl SmtpMailer {
    /// Returns the stored password if it was entered for this server and user.
    pub fn password(&self, server: &MailServer) -> Option<String> {
        let login: MailLogin =
            serde_json::from_slice(&storage::read_checked(self.0.as_ref(), LOGIN_FILE).ok()??)
                .ok()?;
        let is_encrypted = server.security != MailSecurity::None;
        (is_encrypted && login.server == server.server && login.user == server.user)
            .then_some(login.password)
    }

    pub fn save_password(&self, server: &MailServer, password: String) -> Result<(), DiskError> {
        let login = MailLogin {
            server: server.server.clone(),
            user: server.user.clone(),
            password,
        };
        let bytes = serde_json::to_vec(&login).expect("plain data always encodes");
        storage::write_checked(self.0.as_ref(), LOGIN_FILE, &bytes)
    }

    pub fn forget_password(&self) -> Result<(), DiskError> {
        storage::remove_checked(self.0.as_ref(), LOGIN_FILE)
    }

    fn transport(&self, server: &MailServer) -> Result<SmtpTransport, MailError> {
        let builder = match server.security {
            MailSecurity::Starttls => SmtpTransport::starttls_relay(&server.server),
            MailSecurity::Tls => SmtpTransport::relay(&server.server),
            MailSecurity::None => Ok(SmtpTransport::builder_dangerous(&server.server)),
        };
        let mut builder = builder.map_err(classify)?;
        if server.port != 0 {
            builder = builder.port(server.port);
        }
        if !server.user.is_empty() {
            let password = self.password(server).ok_or(MailError::NoPassword)?;
            builder = builder.credentials(Credentials::new(server.user.clone(), password));
        }
        Ok(builder.timeout(Some(SMTP_TIMEOUT)).build())
    }
}

/// Classifies an error by its SMTP reply code (RFC 5321, 4.2.3, and RFC 4954).
fn classify(error: lettre::transport::smtp::Error) -> MailError {
    let cause = error.source();
    let code = error.status().map(u16::from);
    // These codes reject only this message, so the server is still usable. The reply may name the recipient,
    // so it is not logged.
    if matches!(code, Some(450..=452 | 501 | 550..=556)) {
        return MailError::Rejected(cause.map(ToString::to_string).unwrap_or_default());
    }
    tracing::warn!(%error, "failed to send an email");
    // A failed handshake surfaces as invalid data on the connection.
    let io_error = cause.and_then(|cause| cause.downcast_ref::<std::io::Error>());
    let is_handshake =
        io_error.is_some_and(|error| error.kind() == std::io::ErrorKind::InvalidData);
    match code {
        Some(530 | 534 | 535) => MailError::LoginFailed,
        _ if is_handshake || error.is_tls() || error.is_client() => MailError::Insecure,
        _ => MailError::Unreachable,
    }
}

fn message(server: &MailServer, email: Email) -> anyhow::Result<Message> {
    let from: Address = server.from.parse()?;
    Ok(Message::builder()
        .message_id(Some(format!("<{}@{}>", email.id, from.domain())))
        .from(Mailbox::new(Some(email.sender_name), from))
        .to(Mailbox::new(None, email.to.parse()?))
        .subject(email.subject)
        .multipart(MultiPart::alternative_plain_html(email.text, email.html))?)
}

#[async_trait]
impl Mailer for SmtpMailer {
    async fn send(&self, server: MailServer, email: Email) -> Result<(), MailError> {
        let transport = self.transport(&server)?;
        let message =
            message(&server, email).map_err(|error| MailError::Rejected(error.to_string()))?;
        let (done, sent) = oneshot::channel();
        // Use a plain thread instead of `spawn_blocking`, so that a hung server cannot keep the lane from
        // shutting down.
        std::thread::spawn(move || drop(done.send(transport.send(&message))));
        let sent = sent.await.map_err(|_| MailError::Unreachable)?;
        sent.map(drop).map_err(classify)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[ignore = "needs CA certificates; run with --include-ignored"]
    fn the_password_is_bound_to_its_server_and_user() {
        if !testkit::has_ca_certificates() {
            return;
        }

        let dir = tempfile::tempdir().unwrap();
        let mailer = SmtpMailer(crate::production::lock_dir(dir.path()).unwrap());
        let account = |server: &str, user: &str| MailServer {
            server: server.to_owned(),
            user: user.to_owned(),
            ..MailServer::default()
        };
        let own = account("smtp.example.com", "store");
        mailer.save_password(&own, "example".to_owned()).unwrap();
        assert_eq!(mailer.password(&own).as_deref(), Some("example"));
        let unencrypted = MailServer {
            security: MailSecurity::None,
            ..own
        };
        for other in [
            account("smtp.example.net", "store"),
            account("smtp.example.com", "other"),
            unencrypted,
        ] {
            assert!(matches!(
                mailer.transport(&other),
                Err(MailError::NoPassword)
            ));
        }
    }
}
