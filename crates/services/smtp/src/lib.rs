//! Sends email over SMTP, for a lane's receipts and orders, and for head office's alerts.

use std::time::Duration;

use catalog::{MailSecurity, MailServer};
use futures::channel::oneshot;
use futures::future::BoxFuture;
use lettre::message::header::ContentType;
use lettre::message::{Attachment, Mailbox, MultiPart, SinglePart};
use lettre::transport::smtp::authentication::Credentials;
use lettre::{Address, Message, SmtpTransport, Transport};

/// The timeout for one step of a session.
const STEP_TIMEOUT: Duration = Duration::from_secs(30);

pub struct Mail {
    /// The local part of the message id, by which a receiver recognizes a duplicate.
    pub id: String,
    pub sender_name: String,
    pub to: Vec<String>,
    pub subject: String,
    pub text: String,
    pub html: Option<String>,
    /// The name, media type and content of each file. Only a plain text can have any.
    pub attachments: Vec<(String, String, Vec<u8>)>,
}

#[derive(Debug, thiserror::Error)]
pub enum SmtpError {
    #[error(transparent)]
    Address(#[from] lettre::address::AddressError),
    #[error(transparent)]
    MediaType(#[from] lettre::message::header::ContentTypeErr),
    #[error(transparent)]
    Message(#[from] lettre::error::Error),
    #[error(transparent)]
    Session(#[from] lettre::transport::smtp::Error),
    #[error("the thread that sends the email failed")]
    Thread,
}

pub fn is_address(text: &str) -> bool {
    text.parse::<Address>().is_ok()
}

/// Makes one attempt to send an email. The password is used only if the server has a user name.
pub fn send(
    server: &MailServer,
    password: String,
    mail: Mail,
) -> BoxFuture<'_, Result<(), SmtpError>> {
    Box::pin(async move {
        let transport = transport(server, password)?;
        let message = message(server, mail)?;

        // Use a plain thread instead of `spawn_blocking`, so that a hung server cannot delay a shutdown.
        let (done, sent) = oneshot::channel();
        std::thread::Builder::new()
            .spawn(move || drop(done.send(transport.send(&message))))
            .or(Err(SmtpError::Thread))?;
        sent.await.or(Err(SmtpError::Thread))??;
        Ok(())
    })
}

fn transport(server: &MailServer, password: String) -> Result<SmtpTransport, SmtpError> {
    let mut builder = match server.security {
        MailSecurity::Starttls => SmtpTransport::starttls_relay(&server.server)?,
        MailSecurity::Tls => SmtpTransport::relay(&server.server)?,
        MailSecurity::None => SmtpTransport::builder_dangerous(&server.server),
    };

    if server.port != 0 {
        builder = builder.port(server.port);
    }
    if !server.user.is_empty() {
        builder = builder.credentials(Credentials::new(server.user.clone(), password));
    }
    Ok(builder.timeout(Some(STEP_TIMEOUT)).build())
}

fn message(server: &MailServer, mail: Mail) -> Result<Message, SmtpError> {
    let from: Address = server.from.parse()?;
    let mut builder = Message::builder()
        .message_id(Some(format!("<{}@{}>", mail.id, from.domain())))
        .from(Mailbox::new(Some(mail.sender_name), from))
        .subject(mail.subject);
    for address in mail.to {
        builder = builder.to(Mailbox::new(None, address.parse()?));
    }

    if !mail.attachments.is_empty() {
        let mut parts = MultiPart::mixed().singlepart(SinglePart::plain(mail.text));
        for (name, media_type, bytes) in mail.attachments {
            parts = parts
                .singlepart(Attachment::new(name).body(bytes, ContentType::parse(&media_type)?));
        }
        return Ok(builder.multipart(parts)?);
    }

    Ok(match mail.html {
        Some(html) => builder.multipart(MultiPart::alternative_plain_html(mail.text, html))?,
        None => builder.header(ContentType::TEXT_PLAIN).body(mail.text)?,
    })
}
