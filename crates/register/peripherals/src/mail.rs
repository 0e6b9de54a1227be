//! Sends receipts and orders by email. Each message is stored in the lane's data directory until the mail server accepts
//! it, so it survives outages and restarts. A crash right after sending causes a duplicate with the same
//! message id. Addresses are never journaled or logged, and erasing a customer removes their queued messages.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use catalog::{Locale, MailServer};
use itertools::Itertools;
use parking_lot::Mutex;
use providers::{DiskError, timeout};
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use crate::Services;

/// The file that lists the ids of queued emails. Each email is stored in its own file.
const INDEX_FILE: &str = "emails.json";
const WAITING_MAX: usize = 5_000;
/// The delay between delivery attempts doubles from `RETRY_DELAY_MIN` up to `RETRY_DELAY_MAX`.
const RETRY_DELAY_MIN: Duration = Duration::from_secs(1);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(300);
/// How long to keep retrying a rejected email, in case the rejection was caused by a mistake in the settings.
const REJECTED_RETENTION_MS: u64 = 3 * 24 * 3_600_000;

#[derive(Serialize, Deserialize)]
pub struct Email {
    /// A globally unique message id.
    pub id: String,
    pub sender_name: String,
    pub to: String,
    pub subject: String,
    pub text: String,
    /// Empty if the email is only plain text.
    pub html: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attachments: Vec<EmailAttachment>,
    pub made_at_ms: u64,
    /// The customer on the receipt.
    pub customer: Option<catalog::CustomerId>,
}

#[derive(Serialize, Deserialize)]
pub struct EmailAttachment {
    pub name: String,
    pub media_type: String,
    pub bytes: Vec<u8>,
}

/// The reason an email was not sent. Only `Rejected` concerns one email; the others stop all of them.
#[derive(Clone, Debug)]
pub enum MailError {
    Unreachable,
    /// The encrypted connection could not be established.
    Insecure,
    /// This lane has no password for the server and user.
    NoPassword,
    LoginFailed,
    /// The queue could not be read or written.
    Storage,
    /// The server rejected this particular email, with this reply.
    Rejected(String),
}

impl MailError {
    pub fn localize(&self, locale: impl Into<Locale>) -> String {
        let text = match self {
            MailError::Unreachable => i18n::mail::UNREACHABLE,
            MailError::Insecure => i18n::mail::INSECURE,
            MailError::NoPassword => i18n::mail::NO_PASSWORD,
            MailError::LoginFailed => i18n::mail::LOGIN_FAILED,
            MailError::Storage => i18n::mail::NOT_QUEUED,
            MailError::Rejected(reply) => return i18n::mail::Rejected { reply }.localize(locale),
        };
        text.localize(locale).to_owned()
    }
}

/// A client for a mail server.
#[async_trait]
pub trait Mailer: Send + Sync {
    async fn send(&self, server: MailServer, email: Email) -> Result<(), MailError>;
}

/// The queued emails by id, each with the error from its last attempt.
type Pending = BTreeMap<String, Option<MailError>>;

pub struct MailQueue {
    services: Services,
    waiting: Mutex<Pending>,
    added: Notify,
}

impl MailQueue {
    pub(crate) fn open(services: Services) -> Result<Arc<MailQueue>, DiskError> {
        let index = storage::read_checked(services.disk.as_ref(), INDEX_FILE)?;
        let ids: Vec<String> = match index.map(|bytes| serde_json::from_slice(&bytes)) {
            Some(Ok(ids)) => ids,
            Some(Err(_)) => {
                let kept = services.disk.quarantine(INDEX_FILE)?;
                tracing::error!(kept, "the email queue's index is corrupt");
                Vec::new()
            }
            None => Vec::new(),
        };
        let waiting = Mutex::new(ids.into_iter().map(|id| (id, None)).collect());
        Ok(Arc::new(MailQueue {
            services,
            waiting,
            added: Notify::new(),
        }))
    }

    fn write(&self, file: &str, value: &impl Serialize) -> Result<(), MailError> {
        let bytes = serde_json::to_vec(value).expect("plain data always encodes");
        storage::write_checked(self.services.disk.as_ref(), file, &bytes).map_err(temporary_error)
    }

    pub fn is_full(&self) -> bool {
        self.waiting.lock().len() >= WAITING_MAX
    }

    /// Queues an email durably.
    pub fn add(&self, email: Email) -> Result<(), MailError> {
        self.write(&file_name(&email.id), &email)?;
        let mut waiting = self.waiting.lock();
        self.write(
            INDEX_FILE,
            &Vec::from_iter(waiting.keys().chain([&email.id])),
        )?;
        waiting.insert(email.id, None);
        self.added.notify_one();
        Ok(())
    }

    fn remove(&self, id: &str) -> Result<(), MailError> {
        let mut waiting = self.waiting.lock();
        waiting.remove(id);
        storage::remove_checked(self.services.disk.as_ref(), &file_name(id))
            .map_err(temporary_error)?;
        self.write(INDEX_FILE, &Vec::from_iter(waiting.keys()))
    }

    /// Returns a localized warning if emails are stuck in the queue.
    pub fn warning(&self) -> Option<String> {
        let why = self.waiting.lock().values().flatten().next()?.clone();
        let count = self.waiting.lock().len();
        let locale = self.services.tentative.locale();
        let why = why.localize(locale);
        Some(i18n::mail::Waiting { count, why }.localize(locale))
    }

    pub(crate) async fn run(self: Arc<Self>, mailer: Arc<dyn Mailer>) {
        let mut pause = RETRY_DELAY_MIN;
        loop {
            let ids = self.waiting.lock().keys().cloned().collect_vec();
            for id in ids {
                let Err(why) = self.send(&id, mailer.as_ref()).await else {
                    continue;
                };

                let stops_all = !matches!(why, MailError::Rejected(_));
                if let Some(failure) = self.waiting.lock().get_mut(&id) {
                    *failure = Some(why);
                }
                if stops_all {
                    break;
                }
            }
            let added = timeout(self.services.clock.as_ref(), pause, self.added.notified());
            pause = match added.await {
                Some(()) => RETRY_DELAY_MIN,
                None => (pause * 2).min(RETRY_DELAY_MAX),
            };
        }
    }

    /// Removes the queued emails of erased customers, whenever the customer directory has changed.
    pub(crate) async fn drop_erased(self: Arc<Self>) {
        let mut changes = self.services.customers.watch_buckets();
        loop {
            let ids = self.waiting.lock().keys().cloned().collect_vec();
            for id in ids {
                // After a failure, the next round starts without waiting for another change.
                if self.drop_if_erased(&id).is_err() {
                    changes.mark_changed();
                }
                tokio::task::yield_now().await;
            }
            self.services.clock.sleep(RETRY_DELAY_MIN).await;
            if changes.changed().await.is_err() {
                return;
            }
        }
    }

    fn drop_if_erased(&self, id: &str) -> Result<(), MailError> {
        if let Some(customer) = self.read(id)?.and_then(|email| email.customer) {
            let record = self.services.customers.get(&customer.0);
            if record
                .map_err(temporary_error)?
                .is_some_and(|it| it.is_erased())
            {
                self.remove(id)?;
            }
        }
        Ok(())
    }

    /// Returns `None` if the email was sent just before a crash, or if both of its copies are damaged.
    fn read(&self, id: &str) -> Result<Option<Email>, MailError> {
        let bytes = storage::read_checked(self.services.disk.as_ref(), &file_name(id));
        let bytes = bytes.map_err(temporary_error)?;
        Ok(bytes.and_then(|bytes| serde_json::from_slice(&bytes).ok()))
    }

    async fn send(&self, id: &str, mailer: &dyn Mailer) -> Result<(), MailError> {
        let settings = self
            .services
            .tentative
            .settings()
            .map_err(temporary_error)?;
        if let Some(email) = self.read(id)? {
            let is_old = self.services.clock.wall_ms() > email.made_at_ms + REJECTED_RETENTION_MS;
            let subject = email.subject.clone();
            match mailer.send((*settings.mail).clone(), email).await {
                Err(MailError::Rejected(_)) if is_old => {
                    tracing::warn!(subject, "gave up on an e-mail that the server rejects")
                }
                sent => sent?,
            }
        }
        self.remove(id)
    }
}

fn temporary_error(error: impl std::fmt::Display) -> MailError {
    tracing::warn!(%error, "failed to access the email queue");
    MailError::Storage
}

fn file_name(id: &str) -> String {
    format!("email-{id}.json")
}
