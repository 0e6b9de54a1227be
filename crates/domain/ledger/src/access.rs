//! Employee badges, API tokens, back office sessions, and reporting of failed PIN attempts.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{EmployeeId, TokenScope};
use i18n::exception;
use model::{BusinessDay, LocalTime, WrongPins};
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::{ChangeSet, Entry, ExceptionKind, Result, Revision, StoreView, Subject, Table};

const CREDENTIALS_KEY: &[u8] = b"credentials";
/// The number of back office sessions that are kept, including revoked ones. Those that expire first are
/// dropped, which gives the same result in any merge order.
const BROWSER_SESSIONS_MAX: usize = 256;
/// An exception is raised when an employee's count of wrong PINs reaches one of these values. Wrong PINs are
/// counted per day, across all lanes.
const WRONG_PIN_THRESHOLDS: [u32; 3] = [3, 10, 100];

/// The holder of a credential. Each holder has at most one badge, token or recovery code.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum CredentialHolder {
    Employee(EmployeeId),
    Program(String),
    /// The store itself, whose recovery code replaces a manager's forgotten PIN.
    Recovery,
    /// A browser that is signed in to the back office.
    Browser(BrowserSession),
    /// The back office accepts phones while this credential exists. It has no secret.
    PhoneAccess,
    /// The back office's certificates with their private key. Lanes fetch this secret from each other.
    OfficeCertificates,
}

/// A back office session. Sessions sort by their expiry time.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct BrowserSession {
    pub expires_ms: u64,
    /// A random number that identifies the session. It is not a secret.
    pub id: u32,
    pub employee: EmployeeId,
    /// The kind of device and browser, such as `iPhone, Safari`.
    pub device: String,
}

/// A badge or a token. The secret is long and random, so a fast hash is enough to protect it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Credential {
    #[serde(with = "serde_bytes")]
    hash: [u8; 32],
    /// What a token may change. This is empty for a badge, which has its holder's permissions.
    pub scopes: BTreeSet<TokenScope>,
}

impl Credential {
    pub fn new(secret: &str, scopes: BTreeSet<TokenScope>) -> Credential {
        let hash = blake3::hash(secret.as_bytes()).into();
        Credential { hash, scopes }
    }
}

/// The latest write to each holder's credential. `None` is a revocation.
type CredentialRevisions = BTreeMap<CredentialHolder, (Revision, Option<Credential>)>;

impl StoreView<'_> {
    pub(crate) fn credential_revisions(&self) -> Result<CredentialRevisions> {
        Ok(self.row(Table::Book, CREDENTIALS_KEY)?.unwrap_or_default())
    }

    pub fn credentials(&self) -> Result<BTreeMap<CredentialHolder, Credential>> {
        let all = self.credential_revisions()?.into_iter();
        Ok(all
            .filter_map(|(holder, (_, credential))| Some((holder, credential?)))
            .collect())
    }

    /// Returns the holder of the badge or token with this secret.
    pub fn credential_holder(&self, secret: &str) -> Result<Option<CredentialHolder>> {
        let hash = blake3::hash(secret.as_bytes());
        let mut all = self.credentials()?.into_iter();
        Ok(all.find_map(|(holder, credential)| (hash == credential.hash).then_some(holder)))
    }
}

impl Rules<'_, '_> {
    pub(crate) fn merge_credentials(&mut self, set: &ChangeSet) -> Result<()> {
        for (holder, revision, credential) in &set.credentials {
            let mut all = self.view().credential_revisions()?;
            if all.get(holder).is_none_or(|(known, _)| known < revision) {
                all.insert(holder.clone(), (*revision, credential.clone()));

                let newest_first = all.keys().rev();
                let mut sessions =
                    newest_first.filter(|holder| matches!(holder, CredentialHolder::Browser(_)));
                if let Some(oldest) = sessions.nth(BROWSER_SESSIONS_MAX).cloned() {
                    all.remove(&oldest);
                }

                self.put_row(Table::Book, CREDENTIALS_KEY, &all)?;
            }
        }
        Ok(())
    }

    pub(crate) fn record_pin_recovery(
        &mut self,
        entry: &Entry,
        name: &str,
        at: LocalTime,
    ) -> Result<()> {
        let lane = self.view().lane(entry.lane)?;
        let lane = lane.map_or_else(|| entry.lane.short(), |lane| lane.name);
        let day = at.business_day();
        let note = exception::PinRecovered { name, day, lane }.note();
        self.raise_for_entry(ExceptionKind::PinRecovered, Some(entry), note)
    }

    pub(crate) fn record_wrong_pin(
        &mut self,
        entry: &Entry,
        employee: &EmployeeId,
        at: LocalTime,
    ) -> Result<()> {
        let known = if WrongPins::is_placeholder(employee) {
            None
        } else {
            Some(employee.0.as_str())
        };
        let key = format!("wrong-pins/{}", known.unwrap_or_default()).into_bytes();
        let day = &at.business_day();
        let count = match self.row::<(BusinessDay, u32)>(Table::Meta, &key)? {
            Some((on, count)) if on == *day => count.saturating_add(1),
            _ => 1,
        };
        self.put_row(Table::Meta, &key, &(day, count))?;

        if !WRONG_PIN_THRESHOLDS.contains(&count) {
            return Ok(());
        }

        let lane = self.view().lane(entry.lane)?;
        let lane = lane.map_or_else(|| entry.lane.short(), |lane| lane.name);
        let note = match known {
            Some(employee) => exception::WrongPins {
                count,
                employee,
                day,
                lane,
            }
            .note(),
            None => exception::UnknownSignIns { count, day, lane }.note(),
        };
        let subject = Subject::of((known, day, count));
        let culprit = (entry.lane, entry.seq);
        self.raise_conflict(ExceptionKind::WrongPins, subject, culprit, note)
    }
}
