//! Adyen as a card provider.

use std::sync::Arc;

use cards::{
    CardProvider, CardTerminal, FieldKind, ResultReport, ResultWebhook, SetupField, TerminalSite,
    TerminalValues,
};
use devices::nexo::{Nexo, NexoTerminal};
use i18n::{Text, device};

use crate::{AdyenConfig, AdyenTransport, WebhookKeys, report};

/// The port of a terminal whose address has none.
const PORT: u16 = 8443;

const KEY_ID: SetupField = SetupField::new("key_identifier", FieldKind::Text, device::KEY_ID);
const KEY_VERSION: SetupField =
    SetupField::new("key_version", FieldKind::Count, device::KEY_VERSION);
const PASSPHRASE: SetupField = SetupField::new("passphrase", FieldKind::Secret, device::PASSPHRASE);
const CERTIFICATE: SetupField = SetupField::new(
    "root_certificate",
    FieldKind::Certificate,
    device::CERTIFICATE,
)
.with_hint(device::CERTIFICATE_HELP);

pub struct Adyen;

impl CardProvider for Adyen {
    fn id(&self) -> &'static str {
        "adyen"
    }

    fn title(&self) -> Text {
        device::ADYEN
    }

    fn fields(&self) -> &'static [SetupField] {
        &[
            Nexo::ADDRESS,
            Nexo::NAME,
            KEY_ID,
            KEY_VERSION,
            PASSPHRASE,
            CERTIFICATE,
        ]
    }

    fn connect(
        &self,
        values: &TerminalValues,
        site: &TerminalSite,
    ) -> Result<Arc<dyn CardTerminal>, Text> {
        let text = |field: SetupField| values.text(field.id).to_owned();
        let config = AdyenConfig {
            key_identifier: text(KEY_ID),
            key_version: text(KEY_VERSION)
                .parse()
                .map_err(|_| device::ENTER_PASSPHRASE)?,
            passphrase: text(PASSPHRASE),
            root_certificate: text(CERTIFICATE),
        };
        if config.key_identifier.is_empty() || config.passphrase.is_empty() {
            return Err(device::ENTER_PASSPHRASE);
        }

        let transport = AdyenTransport::new(&config).map_err(|_| device::INVALID_CERTIFICATE)?;
        Ok(Arc::new(NexoTerminal::new(
            values,
            PORT,
            Some(Arc::new(transport)),
            site,
        )?))
    }

    fn report(&self) -> Option<ResultReport> {
        Some(ResultReport {
            recognizes: report::is_report,
            read: report::read_report,
        })
    }

    fn webhook(&self) -> Option<ResultWebhook> {
        Some(ResultWebhook {
            path: "/v1/webhooks/adyen",
            read_keys: |text| Ok(text.parse::<WebhookKeys>()?.into_verifier()),
        })
    }
}
