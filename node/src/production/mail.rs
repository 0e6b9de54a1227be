//! Sends email over SMTP.

use std::time::Duration;

use async_trait::async_trait;
use catalog::{MailSecurity, MailServer};
use lane::{Email, MailError, Mailer};
use lettre::message::{Mailbox, MultiPart};
use lettre::transport::smtp::authentication::Credentials;
use lettre::{Address, Message, SmtpTransport, Transport};
use providers::SharedDisk;
use tokio::sync::oneshot;

const PASSWORD_FILE: &str = "mail-password";
const SMTP_TIMEOUT: Duration = Duration::from_secs(30);

/// An SMTP mailer that reads its password from the lane's data directory.
pub struct SmtpMailer(pub SharedDisk);

impl SmtpMailer {
    fn transport(&self, server: &MailServer) -> anyhow::Result<SmtpTransport> {
        let mut builder = match server.security {
            MailSecurity::Starttls => SmtpTransport::starttls_relay(&server.server)?,
            MailSecurity::Tls => SmtpTransport::relay(&server.server)?,
            MailSecurity::None => SmtpTransport::builder_dangerous(&server.server),
        };
        if server.port != 0 {
            builder = builder.port(server.port);
        }
        if !server.user.is_empty() {
            let Some(password) = self.0.read(PASSWORD_FILE)? else {
                anyhow::bail!(
                    "put the password into the file {PASSWORD_FILE} in the lane's data \
                     directory"
                );
            };
            let password = String::from_utf8_lossy(&password)
                .trim_end_matches(['\r', '\n'])
                .to_owned();
            builder = builder.credentials(Credentials::new(server.user.clone(), password));
        }
        Ok(builder.timeout(Some(SMTP_TIMEOUT)).build())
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
        let transport = self
            .transport(&server)
            .map_err(|error| MailError::Unreachable(error.to_string()))?;
        let message =
            message(&server, email).map_err(|error| MailError::Rejected(error.to_string()))?;
        let (done, sent) = oneshot::channel();
        // Use a plain thread instead of `spawn_blocking`, so that a hung server cannot keep the lane from
        // shutting down.
        std::thread::spawn(move || drop(done.send(transport.send(&message))));
        let sent = sent
            .await
            .map_err(|error| MailError::Unreachable(error.to_string()))?;
        sent.map(drop)
            .map_err(|error| match error.status().map(u16::from) {
                // These SMTP reply codes reject only this message, so the server is still usable (RFC 5321,
                // 4.2.3).
                Some(450..=452 | 501 | 550..=556) => MailError::Rejected(error.to_string()),
                _ => MailError::Unreachable(error.to_string()),
            })
    }
}
