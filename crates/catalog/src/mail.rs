//! The mail server through which a store sends receipts.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::is_email;

/// An SMTP server. Settings reach every lane and head office, so the password is not among them: each lane reads it
/// from the file `mail-password` in its folder.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct MailServer {
    /// Its host name; empty if the store sends no e-mail.
    pub server: String,
    /// 0 for the usual one: 587 with `starttls`, 465 with `tls`, 25 with `none`.
    pub port: u16,
    /// How the connection is encrypted.
    pub security: MailSecurity,
    /// The sender's address.
    pub from: String,
    /// The name to log in with; empty if the server needs no login.
    pub user: String,
}

/// How the connection to a mail server is encrypted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum MailSecurity {
    /// After the greeting (RFC 3207). A server that cannot do so is sent nothing.
    #[default]
    Starttls,
    /// From the first byte (RFC 8314).
    Tls,
    /// Not at all: for a relay inside the shop.
    None,
}

impl MailServer {
    pub(crate) fn is_default(&self) -> bool {
        *self == MailServer::default()
    }

    /// What is wrong, and what to write instead.
    pub fn fault(&self) -> Option<&'static str> {
        if self.server.contains([':', '/', ' ']) {
            Some(
                "mail.server is not a host name: write one such as smtp.example.com, and the port as mail.port",
            )
        } else if !self.server.is_empty() && !is_email(&self.from) {
            Some("mail.from is not an e-mail address: write the one that receipts are sent from")
        } else if self.security == MailSecurity::None && !self.user.is_empty() {
            Some("the mail password would travel unencrypted: set mail.security to starttls or tls")
        } else {
            None
        }
    }
}
