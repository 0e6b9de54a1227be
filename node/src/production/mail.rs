//! A lane's mailer, and the password that it logs in with.

use std::error::Error as _;

use async_trait::async_trait;
use catalog::{MailSecurity, MailServer};
use lane::{Email, MailError, Mailer};
use providers::{DiskError, SharedDisk};
use serde::{Deserialize, Serialize};
use smtp::{Mail, SmtpError};

const LOGIN_FILE: &str = "mail-login.json";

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
        // An unreadable password is reported as missing. The emails wait, and entering it again repairs the file.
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
}

/// Classifies an error by its SMTP reply code (RFC 5321, 4.2.3, and RFC 4954).
fn classify(error: SmtpError) -> MailError {
    let error = match error {
        SmtpError::Session(error) => error,
        SmtpError::Thread => return MailError::Unreachable,
        SmtpError::Address(_) | SmtpError::Message(_) | SmtpError::MediaType(_) => {
            return MailError::Rejected(error.to_string());
        }
    };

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

#[async_trait]
impl Mailer for SmtpMailer {
    async fn send(&self, server: MailServer, email: Email) -> Result<(), MailError> {
        let password = if server.user.is_empty() {
            String::new()
        } else {
            self.password(&server).ok_or(MailError::NoPassword)?
        };

        let mail = Mail {
            id: email.id,
            sender_name: email.sender_name,
            to: vec![email.to],
            subject: email.subject,
            text: email.text,
            html: Some(email.html).filter(|html| !html.is_empty()),
            attachments: email
                .attachments
                .into_iter()
                .map(|it| (it.name, it.media_type, it.bytes))
                .collect(),
        };
        smtp::send(&server, password, mail).await.map_err(classify)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_password_is_bound_to_its_server_and_user() {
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
            let email = Email {
                attachments: Vec::new(),
                id: "1".to_owned(),
                sender_name: "Shop".to_owned(),
                to: "ada@example.com".to_owned(),
                subject: String::new(),
                text: String::new(),
                html: String::new(),
                made_at_ms: 0,
                customer: None,
            };
            assert!(matches!(
                mailer.send(other, email).await,
                Err(MailError::NoPassword)
            ));
        }
    }
}
