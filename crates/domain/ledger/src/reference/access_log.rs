//! The log of changes to employees, badges and tokens, from which a retirement undoes those of a thief.
//!
//! Like a commit, each change names its *parents*: the latest changes to its author and to the people whom it concerns.
//! A change is *distrusted* if a retired lane wrote it unseen, or if a parent is distrusted, because the thief may then
//! have signed in at another lane, or the change may repeat what the thief wrote. A distrusted change can take access
//! away, but gives none.
//!
//! Invariant: employees do not depend on the order in which changes and retirements are applied. An affected employee
//! is therefore merged again from the whole log.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Employee, Record, Role, SlotAction};
use i18n::exception;
use itertools::Itertools;
use model::{LaneId, truncate_text};

use crate::cluster::retirement::Retirement;
use crate::log::apply::Rules;
use crate::reference::book::part_key;
use crate::reference::merge::REMOVED_MANAGER_KEY;
use crate::state::store::decode;
use crate::{
    ChangeSet, ChangeSource, Credential, CredentialHolder, ExceptionKind, RecordChange, Result,
    Revision, Revisions, Rows, Seq, StoreView, Subject, Table,
};

/// The number of employees and tokens that an exception names.
const NAMES_MAX: usize = 20;

type EntryId = (LaneId, Seq);
type CredentialWrite = (CredentialHolder, Revision, Option<Credential>);

/// The change sets, reduced to their employees, badges and tokens, by the entries that hold them.
struct AccessLog {
    sets: BTreeMap<EntryId, ChangeSet>,
    /// The distrusted ones, each with the lane whose retirement is the reason.
    distrusted: BTreeMap<EntryId, LaneId>,
    /// The authors of those retirements.
    retired_by: BTreeSet<String>,
}

impl AccessLog {
    fn new(sets: BTreeMap<EntryId, ChangeSet>, retirements: &[Retirement]) -> AccessLog {
        let mut distrusted = BTreeMap::new();
        let mut retired_by = BTreeSet::new();
        for (retirement, (id, set)) in retirements.iter().cartesian_product(&sets) {
            if is_unseen(*id, set, retirement) || has_unseen_parent(set, retirement) {
                distrusted.entry(*id).or_insert(retirement.lane);
                retired_by.insert(retirement.departure.by.clone());
            }
        }

        let mut pending = Vec::from_iter(distrusted.clone());
        while let Some((parent, reason)) = pending.pop() {
            for (id, set) in &sets {
                if set.access_parents.contains(&parent) && !distrusted.contains_key(id) {
                    distrusted.insert(*id, reason);
                    pending.push((*id, reason));
                }
            }
        }

        AccessLog {
            sets,
            distrusted,
            retired_by,
        }
    }

    fn trusted(&self) -> impl Iterator<Item = (&EntryId, &ChangeSet)> {
        let sets = self.sets.iter();
        sets.filter(|(id, _)| !self.distrusted.contains_key(id))
    }
}

/// A lane's list of changes lacks those that have yet to start, so the manager has not seen them either.
fn is_unseen((lane, seq): EntryId, set: &ChangeSet, retirement: &Retirement) -> bool {
    let starts_later = set.is_scheduled()
        && set.source == ChangeSource::Store
        && set.id.ms > retirement.departure.at_ms;
    retirement.missed(lane, seq) || (starts_later && retirement.suspects(lane))
}

/// A change can arrive before its parent does.
fn has_unseen_parent(set: &ChangeSet, retirement: &Retirement) -> bool {
    let mut parents = set.access_parents.iter();
    parents.any(|(lane, seq)| retirement.missed(*lane, *seq))
}

fn employees(set: &ChangeSet) -> impl Iterator<Item = (&Employee, &RecordChange)> {
    let changes = set.changes.iter();
    changes.filter_map(|change| match &change.record {
        Record::Employee(employee) => Some((employee, change)),
        _ => None,
    })
}

/// Returns the employee number of a badge, or the name of a token. Other credentials cannot change staff.
fn issued_to(holder: &CredentialHolder) -> Option<&str> {
    match holder {
        CredentialHolder::Employee(id) => Some(&id.0),
        CredentialHolder::Program(name) => Some(name),
        CredentialHolder::Browser(_)
        | CredentialHolder::PhoneAccess
        | CredentialHolder::OfficeCertificates => None,
    }
}

/// Returns the employees and programs whose access a change set changes.
fn subjects(set: &ChangeSet) -> impl Iterator<Item = &str> {
    let holders = set.credentials.iter();
    let holders = holders.filter_map(|(holder, ..)| issued_to(holder));
    employees(set)
        .map(|(it, _)| it.id.0.as_str())
        .chain(holders)
}

/// Returns the part of a change that dismisses an employee, or that demotes a manager, who becomes a cashier.
fn restriction(
    set: &ChangeSet,
    employee: &Employee,
    change: &RecordChange,
) -> Option<RecordChange> {
    let field = if employee.left {
        "left"
    } else if set.removed_managers.contains(&employee.id) {
        "role"
    } else {
        return None;
    };

    let mut revisions = change.revisions.1.clone();
    revisions.retain(|written, _| written == field);
    let mut published = change.published.clone();
    published.take_if(|published| published.slot.action != SlotAction::Set);
    if let Some(published) = &mut published {
        published.fields.retain(|written| written == field);
    }

    Some(RecordChange {
        record: Record::Employee(Employee {
            role: Role::Cashier,
            ..employee.clone()
        }),
        revisions: Revisions(Revision::default(), revisions),
        published,
    })
}

fn names(set: &ChangeSet) -> String {
    let employees = employees(set).map(|(it, _)| format!("{} ({})", it.name, it.id));
    let holders = set.credentials.iter();
    let holders = holders.filter_map(|(holder, ..)| issued_to(holder).map(str::to_owned));

    let names = employees.chain(holders).take(NAMES_MAX);
    names.map(|name| truncate_text(&name)).join(", ")
}

/// Returns the part of a change set that belongs in the log, if there is one.
fn access_part<'a>(
    set: &ChangeSet,
    changes: impl Iterator<Item = &'a RecordChange>,
) -> Option<(Vec<RecordChange>, Vec<CredentialWrite>)> {
    let staff = changes.filter(|change| matches!(change.record, Record::Employee(_)));
    let staff = Vec::from_iter(staff.cloned());
    let mut issued = set.credentials.clone();
    issued.retain(|(holder, _, credential)| credential.is_some() && issued_to(holder).is_some());

    (!staff.is_empty() || !issued.is_empty()).then_some((staff, issued))
}

impl StoreView<'_> {
    fn access_log(&self) -> Result<AccessLog> {
        let rows = Rows::new(self.tables, Table::AccessLog);
        let sets = rows.map(|found| decode(&found?.1)).try_collect()?;
        Ok(AccessLog::new(sets, &self.retirements()?))
    }

    /// Returns the parents of a new change set. Those of head office need none, because no thief has written them.
    pub(crate) fn access_parents(&self, set: &ChangeSet) -> Result<BTreeSet<EntryId>> {
        let is_published = matches!(
            set.source,
            ChangeSource::Publication { .. } | ChangeSource::Announced { .. }
        );
        if is_published || access_part(set, set.changes.iter()).is_none() {
            return Ok(BTreeSet::new());
        }

        let log = self.access_log()?;
        let mut earlier = Vec::from_iter(log.trusted());

        // An author whom the log does not name, such as a rule, may depend on any change.
        if earlier
            .iter()
            .flat_map(|(_, it)| subjects(it))
            .any(|person| person == set.author)
        {
            let people = BTreeSet::from_iter(subjects(set).chain([set.author.as_str()]));
            earlier.retain(|(_, it)| subjects(it).any(|person| people.contains(person)));
        }

        let mut latest = BTreeSet::from_iter(earlier.iter().map(|(id, _)| **id));
        for parent in earlier.iter().flat_map(|(_, set)| &set.access_parents) {
            latest.remove(parent);
        }
        Ok(latest)
    }
}

impl Rules<'_> {
    /// Logs the changes to access in a change set that has just been merged, and undoes them if they are distrusted.
    pub fn log_access(
        &mut self,
        id: EntryId,
        set: &ChangeSet,
        changes: &[&RecordChange],
    ) -> Result<()> {
        let Some((changes, credentials)) = access_part(set, changes.iter().copied()) else {
            return Ok(());
        };

        let logged = ChangeSet {
            changes,
            credentials,
            ..set.clone()
        };
        self.put_row(Table::AccessLog, part_key(id.0, id.1), &(id, logged))?;
        self.undo_distrusted_access()
    }

    pub fn undo_distrusted_access(&mut self) -> Result<()> {
        if self.is_tentative || self.view().retirement_count()? == 0 {
            return Ok(());
        }
        let log = self.view().access_log()?;
        if log.distrusted.is_empty() {
            return Ok(());
        }

        let mut affected = BTreeMap::new();
        for (id, reason) in &log.distrusted {
            let set = &log.sets[id];
            for (employee, _) in employees(set) {
                affected.entry(&employee.id).or_insert(employee);
            }
            for (holder, _, credential) in &set.credentials {
                if let Some(credential) = credential {
                    self.end_credential(holder, credential)?;
                }
            }
            self.report_distrusted(*id, set, *reason)?;
        }

        for employee in affected.into_values() {
            self.merge_again(employee, &log)?;
        }

        // A thief's manager must not be the one who stays in office if all others are removed.
        let removals = log.trusted().filter_map(|(_, set)| {
            let manager = set.removed_managers.iter().max()?;
            Some((set.id, manager))
        });
        let last = removals.max();
        self.put_or_remove_row(Table::Book, REMOVED_MANAGER_KEY, &last, last.is_some())
    }

    /// Merges an employee's changes again, as far as they are trusted. Someone who exists only through distrusted
    /// changes stays on record as a former employee, so that their actions keep a name and their sessions end.
    fn merge_again(&mut self, employee: &Employee, log: &AccessLog) -> Result<()> {
        // Whoever retired the lane must be able to put the rest right. Head office names nobody, and protects all.
        let mut is_protected = false;
        for by in &log.retired_by {
            is_protected |= *by == employee.id.0 || !self.has_row(Table::Employee, by)?;
        }

        self.reset_record(&Record::Employee(employee.clone()).withdrawn())?;
        for (id, set) in &log.sets {
            for (changed, change) in employees(set).filter(|(it, _)| it.id == employee.id) {
                let kept = if !log.distrusted.contains_key(id) {
                    Some(change.clone())
                } else if is_protected {
                    None
                } else {
                    restriction(set, changed, change)
                };
                if let Some(kept) = kept {
                    self.merge_changes(set.id, set.source, &[&kept])?;
                }
            }
        }
        Ok(())
    }

    fn report_distrusted(&mut self, id: EntryId, set: &ChangeSet, retired: LaneId) -> Result<()> {
        let key = [b"distrusted/".as_slice(), &part_key(id.0, id.1)].concat();
        if self.has_row(Table::Meta, &key)? {
            return Ok(());
        }
        self.put_row(Table::Meta, &key, &true)?;

        let message = exception::AccessUndone {
            names: names(set),
            lane: self.lane_number(retired)?,
        };
        let kind = ExceptionKind::RecordsAfterRetirement;
        self.raise_about(kind, Subject::of(id), None, None, message.note())
            .map(drop)
    }
}
