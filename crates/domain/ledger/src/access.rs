//! Employee badges, API tokens, back office sessions, and reporting of failed PIN attempts.
//!
//! A credential works only while the employee who issued it keeps their job and their PIN, and while the lane
//! that issued it is not retired. This is checked on every use, so it holds wherever a dismissal came from and in
//! whichever order the two arrived.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Employee, EmployeeId, Record, Reference, TokenScope};
use i18n::exception;
use model::{BusinessDay, LocalTime, WrongPins};
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::{
    ChangeSet, DepartureReason, Edit, Entry, ExceptionKind, Result, Revision, StoreView, Table,
};

const CREDENTIALS_KEY: &[u8] = b"credentials";
/// The number of back office sessions that are kept, including revoked ones. Those that expire first are
/// dropped, which gives the same result in any merge order.
const BROWSER_SESSIONS_MAX: usize = 256;
/// An exception is raised when an employee's count of wrong PINs reaches one of these values. Wrong PINs are
/// counted per day, across all lanes.
const WRONG_PIN_THRESHOLDS: [u32; 3] = [3, 10, 100];

/// The holder of a credential. Each holder has at most one badge or token.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum CredentialHolder {
    Employee(EmployeeId),
    Program(String),
    /// A browser that is signed in to the back office.
    Browser(BrowserSession),
    /// The back office accepts phones while this credential exists. It has no secret.
    PhoneAccess,
    /// The back office's certificates with their private key. Lanes fetch this secret from each other.
    OfficeCertificates,
}

impl CredentialHolder {
    /// Whether a person issues this credential and sees its secret.
    fn is_issued(&self) -> bool {
        !matches!(self, Self::PhoneAccess | Self::OfficeCertificates)
    }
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
    /// `None` if the credential belongs to the store, or was issued before the store had a manager.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub issuer: Option<CredentialIssuer>,
}

/// The employee who issued a credential, and who has therefore seen its secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CredentialIssuer {
    pub employee: EmployeeId,
    /// A hash of the salted PIN hash that the employee had at the time.
    #[serde(with = "serde_bytes")]
    sign_in: [u8; 32],
}

impl From<&Employee> for CredentialIssuer {
    fn from(employee: &Employee) -> CredentialIssuer {
        CredentialIssuer {
            employee: employee.id.clone(),
            sign_in: blake3::hash(employee.pin_hash.as_bytes()).into(),
        }
    }
}

impl Credential {
    pub fn new(secret: &str, scopes: BTreeSet<TokenScope>) -> Credential {
        let hash = blake3::hash(secret.as_bytes()).into();
        Credential {
            hash,
            scopes,
            issuer: None,
        }
    }
}

/// The latest write to each holder's credential. `None` is a revocation.
type CredentialRevisions = BTreeMap<CredentialHolder, (Revision, Option<Credential>)>;

impl StoreView<'_> {
    pub(crate) fn credential_revisions(&self) -> Result<CredentialRevisions> {
        self.row_or_default(Table::Book, CREDENTIALS_KEY)
    }

    /// Returns the credentials that still work.
    pub fn credentials(&self) -> Result<BTreeMap<CredentialHolder, Credential>> {
        let valid = self.valid_credentials(|_| true)?;
        self.check_read_errors()?;
        Ok(valid)
    }

    /// Returns the working credential with this secret.
    pub fn credential(&self, secret: &str) -> Result<Option<(CredentialHolder, Credential)>> {
        let hash = blake3::hash(secret.as_bytes());
        Ok(self.valid_credentials(|it| hash == it.hash)?.pop_first())
    }

    /// Returns the holder of the badge or token with this secret.
    pub fn credential_holder(&self, secret: &str) -> Result<Option<CredentialHolder>> {
        Ok(self.credential(secret)?.map(|(holder, _)| holder))
    }

    fn valid_credentials(
        &self,
        is_wanted: impl Fn(&Credential) -> bool,
    ) -> Result<BTreeMap<CredentialHolder, Credential>> {
        let mut retired = self.lanes()?;
        retired.retain(|lane| {
            let reason = lane.departure.as_ref().map(|it| &it.reason);
            matches!(reason, Some(DepartureReason::Retired))
        });

        let mut valid = BTreeMap::new();
        for (holder, (revision, credential)) in self.credential_revisions()? {
            let Some(credential) = credential.filter(&is_wanted) else {
                continue;
            };

            let is_retired =
                holder.is_issued() && retired.iter().any(|lane| lane.number == revision.lane);
            let issuer = credential.issuer.as_ref();
            if !is_retired && issuer.is_none_or(|issuer| self.still_vouches(issuer, &holder)) {
                valid.insert(holder, credential);
            }
        }

        Ok(valid)
    }

    fn still_vouches(&self, issuer: &CredentialIssuer, holder: &CredentialHolder) -> bool {
        let Some(employee) = self.employee(&issuer.employee) else {
            return false;
        };

        let may_issue = match holder {
            // A session has no permits of its own, so it survives a demotion.
            CredentialHolder::Browser(_) => !employee.left,
            CredentialHolder::Employee(id) if self.employee(id).is_none_or(|it| it.left) => false,
            _ => employee.is_active_manager(),
        };
        may_issue && CredentialIssuer::from(&employee) == *issuer
    }

    /// Ties the credentials of an edit to its author, with the PIN that the author has after the edit.
    pub fn name_issuer(&self, edit: &mut Edit) {
        let mut author = self
            .employee(&edit.author.as_str().into())
            .map(Record::Employee);
        let key = (catalog::RecordSection::Employees, edit.author.clone());
        for write in edit.writes.iter().filter(|it| it.key() == key) {
            author = write.apply(author.as_ref());
        }
        let author = match author {
            Some(Record::Employee(author)) => Some(author),
            _ => None,
        };

        for (holder, credential) in &mut edit.credentials {
            if let Some(credential) = credential
                && holder.is_issued()
            {
                credential.issuer = author.as_ref().map(CredentialIssuer::from);
            }
        }
    }
}

impl Rules<'_> {
    /// Revokes a credential that has stopped working, so that a rehire or an undo does not revive it. Returns
    /// whether it had not been revoked yet.
    pub fn end_credential(
        &mut self,
        holder: &CredentialHolder,
        ended: &Credential,
    ) -> Result<bool> {
        let mut all = self.view().credential_revisions()?;
        let stored = all.get_mut(holder);
        if stored
            .and_then(|(_, stored)| stored.take_if(|it| *it == *ended))
            .is_none()
        {
            return Ok(false);
        }

        self.put_row(Table::Book, CREDENTIALS_KEY, &all)?;
        Ok(true)
    }

    pub fn merge_credentials(&mut self, set: &ChangeSet) -> Result<()> {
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

    pub fn record_pin_recovery(&mut self, entry: &Entry, name: &str, at: LocalTime) -> Result<()> {
        let lane = self.lane(entry.lane)?;
        let lane = lane.map_or_else(|| entry.lane.short(), |lane| lane.name);
        let day = at.business_day();
        let note = exception::PinRecovered { name, day, lane }.note();
        self.raise_for_entry(ExceptionKind::PinRecovered, entry, note)
    }

    pub fn record_wrong_pin(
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
        let key = format!("wrong-pins/{}", known.unwrap_or_default());
        let day = &at.business_day();
        let count = match self.row::<(BusinessDay, u32)>(Table::Meta, &key)? {
            Some((on, count)) if on == *day => count.saturating_add(1),
            _ => 1,
        };
        self.put_row(Table::Meta, &key, &(day, count))?;

        if !WRONG_PIN_THRESHOLDS.contains(&count) {
            return Ok(());
        }

        let lane = self.lane(entry.lane)?;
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
        self.raise_conflict(
            ExceptionKind::WrongPins,
            (known, day, count),
            entry.id(),
            note,
        )
    }
}
