//! Receipts by e-mail. Each waits in the lane's folder until the mail server has taken it, through outages and
//! restarts. A crash at that very moment sends it twice, under the same message id. Addresses are never journalled
//! or logged.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use api::Problem;
use async_trait::async_trait;
use catalog::{MailServer, Reference, Role, is_email};
use devices::{PaperFormat, PrintKind, Title};
use ledger::StoreView;
use providers::{DiskError, timeout};
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use crate::replies::unavailable;
use crate::{Core, Lane, receipt_on_paper};

/// The ids of the e-mails that wait. Each is a file of its own.
const INDEX_FILE: &str = "emails.json";
const WAITING_MAX: usize = 5_000;
/// The pause between two rounds doubles from the first to the second.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(300);
/// How long an e-mail that the server rejects is kept: the fault may be in the settings.
const REJECTED_KEPT_MS: u64 = 3 * 24 * 3_600_000;

#[derive(Serialize, Deserialize)]
pub struct Email {
    /// Unique in the world.
    pub id: String,
    pub sender_name: String,
    pub to: String,
    pub subject: String,
    pub text: String,
    pub html: String,
    pub made_at_ms: u64,
}

/// Why an e-mail was not sent.
pub enum MailError {
    /// No e-mail can be sent now.
    Unreachable(String),
    /// The server does not take this one.
    Rejected(String),
}

/// The way to a mail server.
#[async_trait]
pub trait Mailer: Send + Sync {
    async fn send(&self, server: MailServer, email: Email) -> Result<(), MailError>;
}

/// By id, with why the last try failed.
type Waiting = BTreeMap<String, Option<String>>;

pub struct MailQueue {
    core: Core,
    waiting: Mutex<Waiting>,
    added: Notify,
}

impl MailQueue {
    pub(crate) fn open(core: Core) -> Result<Arc<MailQueue>, DiskError> {
        let index = core.disk.read(INDEX_FILE)?;
        let ids: Vec<String> = match index.map(|bytes| serde_json::from_slice(&bytes)) {
            Some(Ok(ids)) => ids,
            Some(Err(_)) => {
                let kept = core.disk.set_aside(INDEX_FILE)?;
                tracing::error!(kept, "the list of waiting e-mails is damaged");
                Vec::new()
            }
            None => Vec::new(),
        };
        let waiting = Mutex::new(ids.into_iter().map(|id| (id, None)).collect());
        Ok(Arc::new(MailQueue {
            core,
            waiting,
            added: Notify::new(),
        }))
    }

    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self, file: &str, value: &impl Serialize) -> Result<(), DiskError> {
        let bytes = serde_json::to_vec(value).expect("plain data always encodes");
        self.core.disk.write(file, &bytes)
    }

    fn add(&self, email: Email) -> Result<(), DiskError> {
        self.write(&file_of(&email.id), &email)?;
        let mut waiting = self.waiting();
        self.write(
            INDEX_FILE,
            &Vec::from_iter(waiting.keys().chain([&email.id])),
        )?;
        waiting.insert(email.id, None);
        self.added.notify_one();
        Ok(())
    }

    fn remove(&self, id: &str) -> Result<(), DiskError> {
        let mut waiting = self.waiting();
        waiting.remove(id);
        self.core.disk.remove(&file_of(id))?;
        self.write(INDEX_FILE, &Vec::from_iter(waiting.keys()))
    }

    /// Why e-mails are waiting, in the store's language.
    pub fn warning(&self) -> Option<String> {
        let why = self.waiting().values().flatten().next()?.clone();
        let count = self.waiting().len();
        let settings = self
            .core
            .state
            .read(|tables| StoreView::new(tables).settings())
            .ok()?;
        Some(i18n::mail::Waiting { count, why }.said(settings.language))
    }

    pub async fn run(self: Arc<Self>, mailer: Arc<dyn Mailer>) {
        let mut pause = PAUSE_MIN;
        loop {
            let ids: Vec<String> = self.waiting().keys().cloned().collect();
            for id in ids {
                match self.send(&id, mailer.as_ref()).await {
                    Ok(()) => {}
                    Err(MailError::Rejected(why)) => self.note(&id, why),
                    Err(MailError::Unreachable(why)) => {
                        self.note(&id, why);
                        break;
                    }
                }
            }
            let added = timeout(self.core.clock.as_ref(), pause, self.added.notified());
            pause = match added.await {
                Some(()) => PAUSE_MIN,
                None => (pause * 2).min(PAUSE_MAX),
            };
        }
    }

    fn note(&self, id: &str, why: String) {
        if let Some(failure) = self.waiting().get_mut(id) {
            *failure = Some(why);
        }
    }

    async fn send(&self, id: &str, mailer: &dyn Mailer) -> Result<(), MailError> {
        let settings = self
            .core
            .state
            .read(|tables| StoreView::new(tables).settings())
            .map_err(stalled)?;
        let bytes = self.core.disk.read(&file_of(id)).map_err(stalled)?;
        // Without its file it was sent just before a crash.
        if let Some(email) = bytes.and_then(|bytes| serde_json::from_slice::<Email>(&bytes).ok()) {
            let is_old = self.core.clock.wall_ms() > email.made_at_ms + REJECTED_KEPT_MS;
            let subject = email.subject.clone();
            match mailer.send((*settings.mail).clone(), email).await {
                Err(MailError::Rejected(_)) if is_old => {
                    tracing::warn!(subject, "gave up on an e-mail that the server rejects")
                }
                sent => sent?,
            }
        }
        self.remove(id).map_err(stalled)
    }
}

fn stalled(error: impl ToString) -> MailError {
    MailError::Unreachable(error.to_string())
}

fn file_of(id: &str) -> String {
    format!("email-{id}.json")
}

impl Lane {
    /// Queues a receipt of any lane for `to`, or if that is empty for the receipt's customer. Answers with the address
    /// once the e-mail is durable.
    pub async fn email_receipt(&self, receipt: &str, to: &str) -> Result<String, Problem> {
        if catalog::holds_card_data(to) {
            return Err(self.refusal(sale::Refusal::CardData));
        }
        self.needs(Role::Cashier)?;
        let (sold, settings) = self
            .receipt(receipt)
            .await
            .map_err(|error| self.not_kept(&error))?;
        let queue = self
            .shared
            .peripherals
            .mail
            .as_ref()
            .filter(|_| !settings.mail.server.is_empty());
        let queue = queue.ok_or_else(|| self.missing(i18n::mail::NO_SERVER))?;
        let to = match (to.trim(), &sold.receipt.customer) {
            ("", Some(customer)) => {
                let customer = self
                    .query(|queries| queries.store.customer_of(customer))
                    .map_err(unavailable)?;
                customer
                    .map(|customer| customer.text(catalog::CustomerField::Email))
                    .unwrap_or_default()
            }
            (to, _) => to.to_owned(),
        };
        if !is_email(&to) {
            return Err(self.missing(i18n::mail::NO_ADDRESS));
        }
        if queue.waiting().len() >= WAITING_MAX {
            return Err(self.missing(i18n::mail::FULL));
        }
        let subject = Title::Receipt(&sold.receipt.id).said(settings.language);
        let sender_name = settings.store_name.clone();
        let document = receipt_on_paper(&sold.receipt, settings, PrintKind::Original);
        let [text, html] = [PaperFormat::Text, PaperFormat::Html].map(|format| {
            String::from_utf8_lossy(&format.render(&document, &subject)).into_owned()
        });
        let made_at_ms = self.shared.core.clock.wall_ms();
        let id = format!(
            "{made_at_ms:x}-{:x}",
            u128::from_be_bytes(self.providers().random.id())
        );
        let email = Email {
            id,
            sender_name,
            to: to.clone(),
            subject,
            text,
            html,
            made_at_ms,
        };
        queue.add(email).map_err(unavailable)?;
        Ok(to)
    }
}
