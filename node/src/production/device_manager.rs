//! Sets up this register's devices at the request of its window.
//!
//! The setup is stored in the data directory. A device that is given on the command line overrides the stored
//! one. Discovery and tests run on other threads, so they never delay a sale.

mod discover;
mod stored;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use api::{
    DeviceChange, DeviceKind, DeviceReply, DeviceRequest, DeviceSecret, DeviceSetup, FieldKind,
    LaneProblem, TerminalSetup,
};
use catalog::{Language, MailSecurity, MailServer, Record, Settings, is_email};
use devices::scale::{ScaleAddress, ScaleError};
use i18n::{Text, device, mail};
use lane::{CardTerminal, Email, Identity, Lane, Mailer, ReceiptPrinter, Scale};
use ledger::AuditedChange;
use model::Refusal;
use providers::SharedDisk;
use tokio::sync::Mutex;

use super::mail::SmtpMailer;
use super::printer::EscposPrinter;
use super::scale::ToledoScale;
use super::terminal::TerminalConfig;
use super::{LaneOptions, StartError};
use stored::StoredDevices;

pub struct DeviceManager {
    dir: PathBuf,
    disk: SharedDisk,
    options: LaneOptions,
    /// Locked during a change, so that the file and the lane always end up with the same devices.
    stored: Mutex<StoredDevices>,
}

/// The devices that a lane starts with.
pub struct InitialDevices {
    pub printer: Option<Arc<dyn ReceiptPrinter>>,
    pub terminal: Option<Arc<dyn CardTerminal>>,
    pub scale: Option<Arc<dyn Scale>>,
}

/// The reason that a request failed.
#[derive(derive_more::From)]
enum DeviceFailure {
    Text(Text),
    Localized(String),
    Lane(LaneProblem),
}

fn not_saved(error: impl std::fmt::Display) -> DeviceFailure {
    tracing::error!(%error, "failed to save the device setup");
    device::NOT_SAVED.into()
}

impl DeviceManager {
    pub fn open(
        dir: &Path,
        disk: &SharedDisk,
        options: &LaneOptions,
        identity: &Identity,
    ) -> Result<(Arc<DeviceManager>, InitialDevices), StartError> {
        if let Some(terminal) = TerminalConfig::from_options(options) {
            let connected = terminal.connect(identity);
            connected.map_err(|text| StartError::Terminal(text.localize(Language::English)))?;
        }

        let stored = StoredDevices::read(disk)?;
        let manager = DeviceManager {
            dir: dir.to_owned(),
            disk: disk.clone(),
            options: options.clone(),
            stored: Mutex::new(stored.clone()),
        };
        let devices = InitialDevices {
            printer: manager.printer(&stored),
            terminal: manager.terminal(&stored, identity),
            scale: manager.scale(&stored).map(|it| it as _),
        };
        Ok((Arc::new(manager), devices))
    }

    /// Handles a request on behalf of the manager at the register.
    pub async fn handle(
        &self,
        lane: &Lane,
        author: &str,
        request: DeviceRequest,
    ) -> Result<DeviceReply, LaneProblem> {
        let language = lane.store.view().borrow().language;
        let reply = async {
            match request {
                DeviceRequest::Show => {}
                DeviceRequest::Save(change) => self.save(lane, author, *change).await?,
                DeviceRequest::Test(kind) => {
                    return Ok(DeviceReply::Tested(self.test(lane, kind, language).await?));
                }
                DeviceRequest::Discover => {
                    let multicast = !self.options.network.no_mdns;
                    let found = discover::discover(&self.dir, multicast, language).await;
                    return Ok(DeviceReply::Discovered(found));
                }
            }
            let setup = self.setup(&*self.stored.lock().await, &settings(lane)?);
            Ok(DeviceReply::Setup(Box::new(setup)))
        };
        reply.await.map_err(|failure| match failure {
            DeviceFailure::Text(text) => LaneProblem::conflict(text.localize(language)),
            DeviceFailure::Localized(message) => LaneProblem::Conflict { message },
            DeviceFailure::Lane(problem) => problem,
        })
    }

    fn printer(&self, stored: &StoredDevices) -> Option<Arc<dyn ReceiptPrinter>> {
        let stored = || stored::printer_address(stored.printer.as_ref()?);
        let address = self.options.printer.clone().or_else(stored)?;
        Some(Arc::new(EscposPrinter::new(&address)))
    }

    fn scale(&self, stored: &StoredDevices) -> Option<Arc<ToledoScale>> {
        let stored = || stored::scale_address(stored.scale.as_ref()?);
        let address = self.options.scale.clone().or_else(stored)?;
        Some(Arc::new(ToledoScale(address)))
    }

    fn terminal_config(&self, stored: &StoredDevices) -> Option<TerminalConfig> {
        TerminalConfig::from_options(&self.options).or_else(|| stored.terminal.clone())
    }

    fn terminal(
        &self,
        stored: &StoredDevices,
        identity: &Identity,
    ) -> Option<Arc<dyn CardTerminal>> {
        self.terminal_config(stored)?.connect(identity).ok()
    }

    /// Completes the setup that a manager has entered. Omitted values are taken from `previous`, if the window never
    /// saw them or has no field for them.
    async fn set_up_terminal(
        &self,
        lane: &Lane,
        mut entered: TerminalConfig,
        previous: Option<TerminalConfig>,
    ) -> Result<TerminalConfig, DeviceFailure> {
        let provider = entered.provider()?;
        let previous = previous.filter(|previous| previous.provider == entered.provider);
        let mut values = previous.map(|previous| previous.values).unwrap_or_default();

        for field in provider.fields() {
            let text = entered.values.text(field.id).trim();
            if text.is_empty() && field.kind.is_hidden() {
                continue;
            }

            if field.kind == FieldKind::Certificate {
                let read = || discover::read_certificate(&self.dir, text);
                let certificate = tokio::task::block_in_place(read);
                values.set(field.id, certificate.ok_or(device::INVALID_CERTIFICATE)?);
            } else {
                values.set(field.id, text);
            }
        }

        let view = lane.store.view().borrow().clone();
        let label = format!("{}, {}", view.store_name, view.lane_name);
        entered.values = provider.pair(values, label, view.language).await?;
        entered.connect(lane.store.identity())?;
        Ok(entered)
    }

    fn overridden(&self) -> Vec<DeviceKind> {
        let options = &self.options;
        let kinds = [
            options.printer.as_ref().map(|_| DeviceKind::Printer),
            options.terminal.as_ref().map(|_| DeviceKind::Terminal),
            options.scale.as_ref().map(|_| DeviceKind::Scale),
        ];
        kinds.into_iter().flatten().collect()
    }

    fn setup(&self, stored: &StoredDevices, settings: &Settings) -> DeviceSetup {
        let options = &self.options;
        let printer = options.printer.as_ref().map(|address| api::PrinterSetup {
            address: address.to_string(),
            ..api::PrinterSetup::default()
        });
        let scale = options.scale.as_ref().map(|scale| api::ScaleSetup {
            address: ScaleAddress {
                in_pounds: false,
                ..scale.clone()
            }
            .to_string(),
            in_pounds: scale.in_pounds,
        });
        let terminal = match self.terminal_config(stored) {
            Some(terminal) => terminal.to_setup(settings.standalone_terminal),
            None if settings.standalone_terminal => TerminalSetup::Standalone,
            None => TerminalSetup::None,
        };
        let forms = card_providers::ALL
            .iter()
            .map(|provider| provider.form(settings.language));
        DeviceSetup {
            printer: printer.or_else(|| stored.printer.clone()),
            terminal,
            providers: forms.collect(),
            scale: scale.or_else(|| stored.scale.clone()),
            mail: (*settings.mail).clone(),
            has_mail_password: self.mailer().password(&settings.mail).is_some(),
            overridden: self.overridden(),
        }
    }

    fn mailer(&self) -> SmtpMailer {
        SmtpMailer(self.disk.clone())
    }

    async fn save(
        &self,
        lane: &Lane,
        author: &str,
        change: DeviceChange,
    ) -> Result<(), DeviceFailure> {
        let mut stored = self.stored.lock().await;
        let mut new = stored.clone();
        let mut standalone = None;
        let kind = match change {
            DeviceChange::Mail { server, password } => {
                return self.save_mail(lane, author, server, password).await;
            }
            DeviceChange::Printer(printer) => {
                new.printer = printer;
                DeviceKind::Printer
            }
            DeviceChange::Scale(scale) => {
                new.scale = scale;
                DeviceKind::Scale
            }
            DeviceChange::Terminal(_) if self.options.terminal.is_some() => {
                return Err(device::OVERRIDDEN.into());
            }
            DeviceChange::Terminal(TerminalSetup::Integrated {
                provider,
                values,
                has_fallback,
            }) => {
                standalone = Some(has_fallback);
                let entered = TerminalConfig { provider, values };
                new.terminal = Some(
                    self.set_up_terminal(lane, entered, new.terminal.take())
                        .await?,
                );
                DeviceKind::Terminal
            }
            DeviceChange::Terminal(setup) => {
                new.terminal = None;
                standalone = Some(setup == TerminalSetup::Standalone);
                DeviceKind::Terminal
            }
        };
        if self.overridden().contains(&kind) {
            return Err(device::OVERRIDDEN.into());
        }
        new.validate(kind)?;
        let before = stored.describe(kind);
        let after = new.describe(kind);
        if after.as_deref().is_some_and(catalog::contains_card_data) {
            let language = lane.store.view().borrow().language;
            return Err(LaneProblem::from_refusal(Refusal::CardData, language).into());
        }
        self.attach(lane, kind, &new).await?;
        if let Err(error) = new.write(&self.disk) {
            self.attach(lane, kind, &stored).await?;
            return Err(not_saved(error));
        }
        *stored = new;
        if before != after {
            let what = format!("{kind:?}").to_lowercase();
            let change = AuditedChange {
                what,
                before,
                after,
            };
            lane.checkout.audit_device_change(author, change).await;
        }
        match standalone {
            Some(is_on) => edit_settings(lane, author, |it| it.standalone_terminal = is_on).await,
            None => Ok(()),
        }
    }

    async fn attach(
        &self,
        lane: &Lane,
        kind: DeviceKind,
        stored: &StoredDevices,
    ) -> Result<(), LaneProblem> {
        match kind {
            DeviceKind::Printer => lane.checkout.attach_printer(self.printer(stored)),
            DeviceKind::Scale => lane
                .checkout
                .attach_scale(self.scale(stored).map(|it| it as _)),
            DeviceKind::Terminal => {
                let terminal = self.terminal(stored, lane.store.identity());
                lane.checkout.attach_terminal(terminal).await?;
            }
            DeviceKind::Mail => {}
        }
        Ok(())
    }

    async fn save_mail(
        &self,
        lane: &Lane,
        author: &str,
        server: MailServer,
        DeviceSecret(password): DeviceSecret,
    ) -> Result<(), DeviceFailure> {
        let mailer = self.mailer();
        let has_login = !server.user.is_empty();
        if !server.server.is_empty() && !is_email(&server.from) {
            return Err(mail::NO_ADDRESS.into());
        } else if has_login && server.security == MailSecurity::None {
            return Err(mail::UNENCRYPTED_LOGIN.into());
        } else if server.validation_error().is_some() {
            return Err(mail::INVALID_SERVER.into());
        }
        if !has_login {
            mailer.forget_password().map_err(not_saved)?;
        } else if !password.is_empty() {
            mailer.save_password(&server, password).map_err(not_saved)?;
        } else if mailer.password(&server).is_none() {
            return Err(mail::ENTER_PASSWORD.into());
        }
        edit_settings(lane, author, |settings| *settings.mail = server).await
    }

    async fn test(
        &self,
        lane: &Lane,
        kind: DeviceKind,
        language: Language,
    ) -> Result<String, DeviceFailure> {
        let stored = self.stored.lock().await.clone();
        match kind {
            DeviceKind::Printer => {
                lane.receipts.print_test_page().await?;
                Ok(device::TEST_PAGE_SENT.localize(language).to_owned())
            }
            DeviceKind::Terminal => {
                let terminal = self.terminal(&stored, lane.store.identity());
                let terminal = terminal.ok_or(device::NOT_SET_UP)?;
                if lane.store.working_register().cards.in_flight.is_some() {
                    return Err(device::TERMINAL_IN_USE.into());
                }
                let checked = terminal.check(lane.store.view().borrow().now.unix_ms, language);
                checked.await?;
                Ok(device::TERMINAL_READY.localize(language).to_owned())
            }
            DeviceKind::Scale => {
                match self.scale(&stored).ok_or(device::NOT_SET_UP)?.read().await {
                    Ok(weight) => {
                        let weight = lane.store.view().borrow().locale().format_decimal(weight);
                        Ok(device::ScaleReads { weight }.localize(language))
                    }
                    Err(ScaleError::Empty) => Ok(device::SCALE_EMPTY.localize(language).to_owned()),
                    Err(ScaleError::Unstable) => Err(device::SCALE_UNSTABLE.into()),
                    Err(ScaleError::Overloaded) => Err(device::SCALE_OVERLOADED.into()),
                    Err(ScaleError::Unreachable(_)) => Err(device::SCALE_UNREACHABLE.into()),
                    Err(ScaleError::NoResponse | ScaleError::InvalidResponse(_)) => {
                        Err(device::SCALE_WRONG_PROTOCOL.into())
                    }
                }
            }
            DeviceKind::Mail => self.send_test_email(lane, language).await,
        }
    }

    /// Sends a message to the store's own address.
    async fn send_test_email(
        &self,
        lane: &Lane,
        language: Language,
    ) -> Result<String, DeviceFailure> {
        let settings = settings(lane)?;
        let server = (*settings.mail).clone();
        if server.server.is_empty() {
            return Err(device::NOT_SET_UP.into());
        }
        let address = server.from.clone();
        let text = mail::TEST_BODY.localize(language);
        let email = Email {
            attachments: Vec::new(),
            id: hex::encode(lane.providers().random.next_id()),
            sender_name: settings.store_name.clone(),
            to: address.clone(),
            subject: mail::TEST_SUBJECT.localize(language).to_owned(),
            text: text.to_owned(),
            html: text.to_owned(),
            made_at_ms: lane.providers().clock.wall_ms(),
            customer: None,
        };
        let sent = self.mailer().send(server, email).await;
        sent.map_err(|error| error.localize(language))?;
        Ok(mail::TestSent { address }.localize(language))
    }
}

fn settings(lane: &Lane) -> Result<Settings, DeviceFailure> {
    let settings = lane.store.settings();
    settings.map(Arc::unwrap_or_clone).map_err(not_saved)
}

/// Journals a change to the store's settings, if `change` makes one.
async fn edit_settings(
    lane: &Lane,
    author: &str,
    change: impl FnOnce(&mut Settings),
) -> Result<(), DeviceFailure> {
    let before = settings(lane)?;
    let mut after = before.clone();
    change(&mut after);
    if after != before {
        let saved = lane
            .changes
            .save_records(author, vec![Record::Settings(after)]);
        saved
            .await
            .map_err(|problem| not_saved(problem.message()))?;
    }
    Ok(())
}
