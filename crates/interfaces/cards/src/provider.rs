//! A provider's setup, and the ways in which it reports the results of offline payments.

use std::io;
use std::sync::Arc;

use futures::future::{BoxFuture, ready};
use i18n::{Language, Text};
use model::CardResult;

use crate::{CardTerminal, ProviderForm, SetupField, TerminalSite, TerminalValues};

/// A company or a protocol through which a lane takes cards.
pub trait CardProvider: Sync {
    /// Returns the lowercase name under which a setup is stored.
    fn id(&self) -> &'static str;

    /// Returns the name of the provider's terminals on screen.
    fn title(&self) -> Text;

    /// Returns the values that a manager enters.
    fn fields(&self) -> &'static [SetupField];

    /// Completes the values that a manager has entered, by pairing the terminal if the provider requires that.
    /// `label` names the store and the register. The error is localized.
    fn pair(
        &self,
        values: TerminalValues,
        _label: String,
        _language: Language,
    ) -> BoxFuture<'static, Result<TerminalValues, String>> {
        Box::pin(ready(Ok(values)))
    }

    /// Returns the terminal of a complete setup, without contacting it. The error says which value is wrong.
    fn connect(
        &self,
        values: &TerminalValues,
        site: &TerminalSite,
    ) -> Result<Arc<dyn CardTerminal>, Text>;

    /// Returns the report that a store can import, if the provider takes cards offline.
    fn report(&self) -> Option<ResultReport> {
        None
    }

    /// Returns the webhook that head office can receive, if the provider takes cards offline.
    fn webhook(&self) -> Option<ResultWebhook> {
        None
    }

    fn form(&self, language: Language) -> ProviderForm {
        ProviderForm {
            provider: self.id().to_owned(),
            title: self.title().localize(language).to_owned(),
            fields: self
                .fields()
                .iter()
                .map(|field| field.localize(language))
                .collect(),
        }
    }
}

/// A file with the results of payments.
#[derive(Clone, Copy)]
pub struct ResultReport {
    /// Whether a file that starts with these bytes is meant as this report.
    pub recognizes: fn(&[u8]) -> bool,
    pub read: fn(&mut dyn io::Read) -> io::Result<Vec<CardResult>>,
}

/// A request with which a provider tells head office the results of payments.
#[derive(Clone, Copy)]
pub struct ResultWebhook {
    /// The route in head office's API.
    pub path: &'static str,
    /// Parses the text of a key file. The error does not repeat it.
    pub read_keys: fn(&str) -> Result<WebhookVerifier, &'static str>,
}

/// Returns the results in the body of a webhook, or `None` unless the provider has signed it.
pub type WebhookVerifier = Arc<dyn Fn(serde_json::Value) -> Option<Vec<CardResult>> + Send + Sync>;
