//! The log of each lane's changes to the store, and of new access to it.
//!
//! Any lane can write a change set, so a stolen lane can create a manager. The store cannot prevent that, but it
//! shows every new way into the store to each manager, and lists a lane's changes when the lane is retired.
//! The lane of a change is the one whose signed journal holds it. The author and the time are only that lane's
//! claims, so neither can hide a change from a manager at another lane.

use catalog::{Employee, EmployeeId, Record, RecordId};
use model::{LaneId, truncate_text};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::state::store::{LISTING_ROWS_MAX, decode};
use crate::{
    ChangeSet, Credential, CredentialHolder, Decision, DepartureReason, Proposal, RecordChange,
    Result, Rows, StoreView, Table,
};

const ACCESS_CHANGES_KEY: &[u8] = b"access-changes";
/// The number of access changes that are kept for review.
const ACCESS_CHANGES_MAX: usize = 100;
/// The number of records that are named in a [`LoggedChangeSet`], other than employees and credentials.
const RECORDS_NAMED_MAX: usize = 5;

/// A new way into the store, or the end of one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AccessGrant {
    /// An employee became an active manager.
    Manager {
        name: String,
    },
    /// A manager's PIN or badge was replaced.
    SignIn {
        name: String,
    },
    Token {
        name: String,
    },
    /// A browser was signed in as a manager.
    Device {
        name: String,
        device: String,
    },
    /// A token ended with the employee or the lane that issued it.
    TokenEnded {
        name: String,
    },
    /// A manager left or was demoted, and may know the recovery key. Only a person can replace that key,
    /// because someone has to write the new one down.
    FormerManager {
        name: String,
    },
    Lane {
        name: String,
    },
}

/// A grant of access that every manager should see.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessChange {
    pub grant: AccessGrant,
    /// The lane that made the change, or the lane that joined.
    pub lane: LaneId,
    /// The employee number or program that the lane named. It is empty for a lane that joined.
    pub author: String,
    /// The time in Unix milliseconds, by the lane's clock. Reviews refer to the change by this time.
    pub at_ms: u64,
    /// The managers who have reviewed the change, each with the lane where they did so.
    reviews: Vec<(String, LaneId)>,
}

impl AccessChange {
    /// Whether `manager`, who is working at `here`, has yet to see this change. The lane that made the change
    /// could have forged a review, so a review there does not count at other lanes.
    pub fn is_new_to(&self, manager: &EmployeeId, here: LaneId) -> bool {
        let counts =
            |(by, at): &(String, LaneId)| *by == manager.0 && (*at == here || *at != self.lane);
        let is_own = self.lane == here && self.author == manager.0;
        !is_own && !self.reviews.iter().any(counts)
    }
}

/// A summary of one change set, or of a manager's decision that a lane proposed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LoggedChangeSet {
    /// The time at which it took effect, in Unix milliseconds.
    pub at_ms: u64,
    /// The employee number or program that the lane named.
    pub author: String,
    /// Every employee and credential that changed, and the first few other records, such as `Item 4011`.
    pub changed: Vec<String>,
    /// The number of changed records that are not named.
    pub more: u64,
}

/// Managers are told only when a token ends. A browser or a badge shows that by itself when it is next used.
fn token_ended(holder: &CredentialHolder) -> Option<AccessGrant> {
    match holder {
        CredentialHolder::Program(name) => Some(AccessGrant::TokenEnded { name: name.clone() }),
        _ => None,
    }
}

fn label(record: &Record) -> String {
    match record {
        Record::Settings(_) => "Settings".to_owned(),
        Record::Employee(one) => format!("Employee {:.60} ({:.60})", one.id.number(), one.name),
        other => other.label(),
    }
}

fn summarize(set: &ChangeSet, changes: &[&RecordChange]) -> LoggedChangeSet {
    let records = changes.iter().map(|change| &change.record);
    let (employees, others): (Vec<_>, Vec<_>) =
        records.partition(|record| matches!(record, Record::Employee(_)));

    let credentials = set.credentials.iter().map(|(holder, ..)| match holder {
        CredentialHolder::Employee(id) => format!("The badge of employee {:.60}", id.number()),
        CredentialHolder::Program(name) => format!("The token {name:.60}"),
        CredentialHolder::Browser(session) => {
            format!(
                "Back office session of employee {}",
                session.employee.number()
            )
        }
        CredentialHolder::PhoneAccess => "Phone access".to_owned(),
        CredentialHolder::OfficeCertificates => "The back office's certificates".to_owned(),
    });

    let named = employees
        .iter()
        .chain(others.iter().take(RECORDS_NAMED_MAX));
    LoggedChangeSet {
        at_ms: set.id.ms,
        author: truncate_text(&set.author),
        changed: credentials
            .chain(named.map(|record| label(record)))
            .collect(),
        more: others.len().saturating_sub(RECORDS_NAMED_MAX) as u64,
    }
}

/// The data that decides who may do what in the store.
pub(crate) struct AccessState {
    managers: Vec<Employee>,
    credentials: std::collections::BTreeMap<CredentialHolder, Credential>,
}

impl AccessState {
    fn grants_since(&self, before: &AccessState) -> Vec<AccessGrant> {
        let managers = self.managers.iter().filter_map(|new| {
            let name = truncate_text(&new.name);
            match before.managers.iter().find(|old| old.id == new.id) {
                None => Some(AccessGrant::Manager { name }),
                Some(old) => (old.pin_hash != new.pin_hash).then_some(AccessGrant::SignIn { name }),
            }
        });

        let issued = self.credentials.iter();
        let issued = issued.filter(|(holder, new)| before.credentials.get(holder) != Some(new));
        let credentials = issued.filter_map(|(holder, _)| match holder {
            CredentialHolder::Employee(id) => {
                let manager = self.managers.iter().find(|manager| manager.id == *id)?;
                let name = truncate_text(&manager.name);
                Some(AccessGrant::SignIn { name })
            }
            CredentialHolder::Program(name) => Some(AccessGrant::Token {
                name: truncate_text(name),
            }),
            CredentialHolder::Browser(session) => {
                let manager = self.managers.iter().find(|it| it.id == session.employee)?;
                Some(AccessGrant::Device {
                    name: truncate_text(&manager.name),
                    device: truncate_text(&session.device),
                })
            }
            CredentialHolder::PhoneAccess | CredentialHolder::OfficeCertificates => None,
        });

        managers.chain(credentials).collect()
    }
}

impl StoreView<'_> {
    /// Returns the most recent access changes, oldest first.
    pub fn access_changes(&self) -> Result<Vec<AccessChange>> {
        self.row_or_default(Table::Meta, ACCESS_CHANGES_KEY)
    }

    /// Returns the committed change sets and decisions of a lane, newest first.
    pub fn change_sets_of(&self, lane: LaneId) -> Result<Vec<LoggedChangeSet>> {
        let rows = Rows::with_prefix(self.tables, Table::ChangeLog, &lane.0);
        rows.take(LISTING_ROWS_MAX)
            .map(|found| decode(&found?.1))
            .collect()
    }

    fn access_state(&self) -> Result<AccessState> {
        let mut managers = self.employees()?;
        managers.retain(Employee::is_active_manager);
        let credentials = self.credentials()?;
        Ok(AccessState {
            managers,
            credentials,
        })
    }
}

impl Rules<'_> {
    /// Logs a change set that is about to be merged. If it may grant access, returns the state to pass to
    /// [`Rules::report_access_since`] afterward.
    pub fn log_change_set(
        &mut self,
        lane: LaneId,
        set: &ChangeSet,
        changes: &[&RecordChange],
    ) -> Result<Option<AccessState>> {
        // The inverted time sorts the newest first. A lane must not be able to overwrite an earlier row by
        // reusing its id.
        let newest_first = (!set.id.ms).to_be_bytes();
        let step = set.id.step.to_be_bytes();
        let mut key = [lane.0.as_slice(), &newest_first, &step].concat();
        if self.has_row(Table::ChangeLog, &key)? {
            key.extend(
                self.increment_counter(b"change-set-ids-reused")?
                    .to_be_bytes(),
            );
        }
        self.put_row(Table::ChangeLog, &key, &summarize(set, changes))?;

        // A new conflict rule can put another version of an employee into effect.
        let affects_staff = |change: &&RecordChange| {
            matches!(change.record, Record::Employee(_) | Record::Settings(_))
        };
        let may_grant = !set.credentials.is_empty() || changes.iter().any(affects_staff);
        if !may_grant {
            return Ok(None);
        }
        self.view().access_state().map(Some)
    }

    /// Logs a manager's decision under the lane that signed its proposal. Other commands are not logged.
    pub fn log_proposal(&mut self, lane: LaneId, command: &Proposal) -> Result<()> {
        let (author, changed) = match command {
            Proposal::Admit {
                lane_name, lane, ..
            } => {
                let record = self.lane(*lane)?;
                let name = record.map_or_else(|| lane_name.clone(), |record| record.name);
                ("an invitation", format!("Admitted {name:.60}"))
            }
            Proposal::Enroll(new) => ("an enrollment", format!("Head office {:.200}", new.url())),
            _ => return Ok(()),
        };

        let id = [b"proposal".as_slice(), &self.index.to_be_bytes()].concat();
        self.log_change(lane, &id, author, changed)
    }

    /// Logs a manager's decision from the journal of `lane`, if it is about to take effect.
    pub fn log_decision(&mut self, lane: LaneId, decision: &Decision) -> Result<()> {
        let (author, changed) = match decision {
            Decision::Departed { lane, departure }
                if matches!(
                    departure.reason,
                    DepartureReason::Retired | DepartureReason::NeverStarted
                ) =>
            {
                (
                    &departure.by,
                    format!("Retired lane {}", self.lane_number(*lane)?),
                )
            }
            Decision::Settled {
                exception,
                settlement,
            } => (
                &settlement.by,
                format!("Settled exception {}", exception.number),
            ),
            _ => return Ok(()),
        };

        let store = self.view();
        if self.is_tentative || store.decision_outcome(lane, decision)?.is_some() {
            return Ok(());
        }

        let id = [b"decision".as_slice(), &store.entry_count()?.to_be_bytes()].concat();
        if let Decision::Departed {
            lane: retired,
            departure,
        } = decision
        {
            let number = store.lane(*retired)?.map(|record| record.number);
            let mut issued = store.credential_revisions()?;
            issued.retain(|_, (revision, credential)| {
                credential.is_some() && Some(revision.lane) == number
            });
            let ended = issued.keys().filter_map(token_ended).collect();
            self.report_access(ended, lane, "", departure.at_ms)?;
        }
        self.log_change(lane, &id, author, changed)
    }

    fn log_change(&mut self, lane: LaneId, id: &[u8], author: &str, changed: String) -> Result<()> {
        // Not every command has a time, so use that of the last applied entry.
        let store = self.view();
        let last = store
            .entries_after(store.entry_count()?.saturating_sub(1), 1)?
            .pop();
        let time = last.and_then(|(_, entry)| entry.timestamp().ok());
        let logged = LoggedChangeSet {
            at_ms: time.map_or_else(|| store.last_sealed_ms(), |time| Ok(time.wall_ms))?,
            author: truncate_text(author),
            changed: vec![changed],
            more: 0,
        };

        let newest_first = (!logged.at_ms).to_be_bytes();
        let key = [lane.0.as_slice(), &newest_first, id].concat();
        self.put_row(Table::ChangeLog, &key, &logged)
    }

    pub fn report_access_since(
        &mut self,
        before: &AccessState,
        lane: LaneId,
        set: &ChangeSet,
    ) -> Result<()> {
        // A store that is being set up has nobody to tell.
        if before.managers.is_empty() {
            return Ok(());
        }

        let after = self.view().access_state()?;
        let mut ended = Vec::new();
        for (holder, credential) in &before.credentials {
            if !after.credentials.contains_key(holder) && self.end_credential(holder, credential)? {
                ended.extend(token_ended(holder));
            }
        }

        for old in &before.managers {
            if after.managers.iter().all(|new| new.id != old.id) {
                let name = truncate_text(&old.name);
                ended.push(AccessGrant::FormerManager { name });
            }
        }

        // Without an author, the notice also reaches the manager who made the change.
        self.report_access(ended, lane, "", set.id.ms)?;

        let grants = after.grants_since(before);
        self.report_access(grants, lane, &set.author, set.id.ms)
    }

    pub fn report_access(
        &mut self,
        grants: Vec<AccessGrant>,
        lane: LaneId,
        author: &str,
        at_ms: u64,
    ) -> Result<()> {
        if grants.is_empty() {
            return Ok(());
        }

        let mut all = self.view().access_changes()?;
        all.extend(grants.into_iter().map(|grant| AccessChange {
            grant,
            lane,
            author: truncate_text(author),
            at_ms,
            reviews: Vec::new(),
        }));
        all.drain(..all.len().saturating_sub(ACCESS_CHANGES_MAX));
        self.put_row(Table::Meta, ACCESS_CHANGES_KEY, &all)
    }

    /// Records that a manager at `lane` has reviewed the access changes with these times.
    pub fn record_access_review(
        &mut self,
        lane: LaneId,
        manager: &str,
        times_ms: &[u64],
    ) -> Result<()> {
        if !self.has_row(Table::Employee, manager)? {
            return Ok(());
        }

        let mut all = self.view().access_changes()?;
        let review = (manager.to_owned(), lane);
        for change in &mut all {
            if times_ms.contains(&change.at_ms) && !change.reviews.contains(&review) {
                change.reviews.push(review.clone());
            }
        }
        self.put_row(Table::Meta, ACCESS_CHANGES_KEY, &all)
    }
}
