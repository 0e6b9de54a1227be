//! What a manager undoes by retiring a lane that a thief may have.
//!
//! A retirement records how far the manager had seen each journal. Whatever the retired lane wrote beyond that is
//! *unseen*. Its sales and prices count and are reported, but:
//!
//! - The lanes that it admitted leave with it.
//! - Its changes to employees, badges and tokens are *distrusted*: they can take access away, but give none.
//! - If there are any, the thief may have used them at a lane that had yet to hear of the retirement. The unseen
//!   changes of such lanes are then distrusted too, whoever they name as their author.
//!
//! Invariant: the result depends only on which entries have been applied, and not on their order. An affected
//! employee is therefore merged again from the log of all changes to access.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Employee, Record, Role, SlotAction};
use i18n::exception;
use itertools::Itertools;
use model::{DrawerEvent, Event, LaneId, truncate_text};
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::{
    ChangeSet, ChangeSource, CredentialHolder, Departure, DepartureReason, Entry, ExceptionKind,
    Fact, LaneRecord, RecordChange, Result, Revisions, Rows, Seq, StoreView, Subject, Table,
};

/// The number of employees and tokens that an exception names.
const NAMES_MAX: usize = 20;

/// A row of [`Table::AccessLog`].
#[derive(Serialize, Deserialize)]
struct AccessWrite {
    /// The entry that put the change set into effect.
    entry: (LaneId, Seq),
    /// The lane that wrote the change set.
    lane: LaneId,
    /// The change set, with only its employees, badges and tokens.
    set: ChangeSet,
    is_reported: bool,
}

impl AccessWrite {
    fn key(&self) -> Vec<u8> {
        let (lane, seq) = self.entry;
        [lane.0.as_slice(), &seq.to_be_bytes()].concat()
    }

    fn employees(&self) -> impl Iterator<Item = (&Employee, &RecordChange)> {
        let changes = self.set.changes.iter();
        changes.filter_map(|change| match &change.record {
            Record::Employee(employee) => Some((employee, change)),
            _ => None,
        })
    }

    fn is_unseen_by(&self, departure: &Departure) -> bool {
        let (lane, seq) = self.entry;
        departure.missed(lane, seq)
    }

    fn is_distrusted_after(&self, theft: &Theft) -> bool {
        let is_published = matches!(
            self.set.source,
            ChangeSource::Publication { .. } | ChangeSource::Announced { .. }
        );
        let is_informed = self.set.known_retirements.contains(&theft.departure.at_ms);
        let may_be_thiefs = self.lane == theft.lane || !(is_informed || is_published);
        may_be_thiefs && self.is_unseen_by(&theft.departure)
    }

    /// Returns the part of a change that dismisses an employee or demotes a manager.
    fn restriction(&self, employee: &Employee, change: &RecordChange) -> Option<RecordChange> {
        let field = if employee.left {
            "left"
        } else if self.set.removed_managers.contains(&employee.id) {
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
            revisions: Revisions(Default::default(), revisions),
            published,
        })
    }

    fn names(&self) -> String {
        let employees = self.employees();
        let employees = employees.map(|(it, _)| format!("{} ({})", it.name, it.id));
        let holders = self.set.credentials.iter();
        let holders = holders.filter_map(|(holder, ..)| issued_to(holder).map(str::to_owned));

        let names = employees.chain(holders).take(NAMES_MAX);
        names.map(|name| truncate_text(&name)).join(", ")
    }
}

/// A retired lane that has changed access unseen.
struct Theft {
    lane: LaneId,
    departure: Departure,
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

/// Whether a lane has been replaced by one that the retiring manager did not know. A thief could otherwise escape
/// by becoming a new lane.
pub(crate) fn has_unseen_replacement(record: &LaneRecord, departure: &Departure) -> bool {
    match record.departure.as_ref().map(|left| &left.reason) {
        Some(DepartureReason::Replaced { by }) => {
            departure.is_by_manager() && !departure.seen.contains_key(by)
        }
        _ => false,
    }
}

impl StoreView<'_> {
    /// Returns the departure with which the manager `by`, who has seen this state, retires a lane.
    pub fn retirement(&self, by: &str, at_ms: u64) -> Result<Departure> {
        let lanes = self.lanes()?.into_iter();
        Ok(Departure {
            seen: lanes.map(|it| (it.lane, it.head.next_seq)).collect(),
            ..Departure::new(DepartureReason::Retired, by, at_ms)
        })
    }

    fn final_departure_of(&self, lane: LaneId) -> Result<Option<Departure>> {
        match self.lane(lane)? {
            Some(record) => self.final_departure(&record),
            None => Ok(None),
        }
    }

    /// Returns a lane that must leave with its sponsor, because the manager did not know of its admission.
    fn unseen_admission(&self, departure: &Departure) -> Result<Option<LaneRecord>> {
        for record in self.lanes()? {
            if !departure.seen.contains_key(&record.lane)
                && (record.is_member() || has_unseen_replacement(&record, departure))
                && let Some(sponsor) = record.sponsor
                && self.final_departure_of(sponsor)?.as_ref() == Some(departure)
            {
                return Ok(Some(record));
            }
        }
        Ok(None)
    }

    fn access_log(&self) -> Result<Vec<AccessWrite>> {
        let rows = Rows::new(self.tables, Table::AccessLog);
        rows.map(|found| decode(&found?.1)).collect()
    }

    fn thefts(&self, log: &[AccessWrite]) -> Result<Vec<Theft>> {
        let mut thefts = Vec::new();
        for lane in BTreeSet::from_iter(log.iter().map(|write| write.lane)) {
            let mut own = log.iter().filter(|write| write.lane == lane);
            if let Some(departure) = self.final_departure_of(lane)?
                && own.any(|write| write.is_unseen_by(&departure))
            {
                thefts.push(Theft { lane, departure });
            }
        }
        Ok(thefts)
    }
}

impl Rules<'_> {
    /// Undoes and reports what the store has already applied, although the manager had not seen it.
    pub fn undo_unseen(&mut self, departure: &Departure) -> Result<()> {
        debug_assert!(departure.is_by_manager(), "only a manager suspects a theft");

        // Each round ends one lane, and admits none.
        while let Some(record) = self.view().unseen_admission(departure)? {
            self.record_departure(record, departure)?;
        }
        if self.is_tentative {
            return Ok(());
        }

        for record in self.view().lanes()? {
            self.report_unseen_business(&record)?;
        }
        self.update_head(|head| head.retirements.insert(departure.at_ms))?;
        self.undo_distrusted_access()
    }

    /// Remembers a fact that a thief could profit from, and reports it if its lane has been retired.
    pub fn track_business(
        &mut self,
        entry: &Entry,
        fact: &Fact,
        lane: &mut LaneRecord,
    ) -> Result<()> {
        let is_business = match fact {
            Fact::Register { event, .. } => {
                event.receipt().is_some()
                    || matches!(event, Event::Drawer(DrawerEvent::BalancesOpened { .. }))
            }
            Fact::ChangeSet(_) => true,
            _ => false,
        };
        if !is_business || self.is_tentative {
            return Ok(());
        }

        lane.last_business_seq = entry.seq;
        self.report_unseen_business(lane)
    }

    fn report_unseen_business(&mut self, lane: &LaneRecord) -> Result<()> {
        let kind = ExceptionKind::RecordsAfterRetirement;
        if let Some(departure) = &lane.departure
            && lane.last_business_seq > 0
            && departure.missed(lane.lane, lane.last_business_seq)
            && self.exceptions_about(kind, lane.lane)?.is_empty()
        {
            let message = exception::AfterRetirement {
                lane: lane.number,
                name: &lane.name,
            };
            self.raise_exception(kind, Some(lane.lane), None, message.note())?;
        }
        Ok(())
    }

    /// Logs the changes to access in a change set that has just been merged, and undoes them if they are distrusted.
    pub fn log_access(
        &mut self,
        entry: (LaneId, Seq),
        lane: LaneId,
        set: &ChangeSet,
        changes: &[&RecordChange],
    ) -> Result<()> {
        let staff = changes.iter().copied();
        let staff = staff.filter(|change| matches!(change.record, Record::Employee(_)));
        let staff = Vec::from_iter(staff.cloned());
        let mut issued = set.credentials.clone();
        issued
            .retain(|(holder, _, credential)| credential.is_some() && issued_to(holder).is_some());
        if self.is_tentative || (staff.is_empty() && issued.is_empty()) {
            return Ok(());
        }

        let write = AccessWrite {
            entry,
            lane,
            set: ChangeSet {
                changes: staff,
                credentials: issued,
                ..set.clone()
            },
            is_reported: false,
        };
        self.put_row(Table::AccessLog, write.key(), &write)?;
        self.undo_distrusted_access()
    }

    fn undo_distrusted_access(&mut self) -> Result<()> {
        let store = self.view();
        if store.book_head()?.retirements.is_empty() {
            return Ok(());
        }
        let mut log = store.access_log()?;
        let thefts = store.thefts(&log)?;

        let mut affected = BTreeMap::new();
        for write in &mut log {
            let Some(theft) = thefts.iter().find(|it| write.is_distrusted_after(it)) else {
                continue;
            };

            for (employee, _) in write.employees() {
                affected
                    .entry(employee.id.clone())
                    .or_insert_with(|| employee.clone());
            }
            for (holder, _, credential) in &write.set.credentials {
                if let Some(credential) = credential {
                    self.end_credential(holder, credential)?;
                }
            }
            self.report_distrusted(write, theft)?;
        }

        for employee in affected.into_values() {
            self.merge_again(employee, &log, &thefts)?;
        }
        Ok(())
    }

    /// Merges an employee's changes again, as far as they are trusted. Someone who exists only through distrusted
    /// changes stays on record as a former employee, so that their actions keep a name and their sessions end.
    fn merge_again(
        &mut self,
        employee: Employee,
        log: &[AccessWrite],
        thefts: &[Theft],
    ) -> Result<()> {
        let id = employee.id.clone();
        self.reset_record(&Record::Employee(employee).withdrawn())?;

        for write in log {
            let reasons = Vec::from_iter(thefts.iter().filter(|it| write.is_distrusted_after(it)));
            // The manager who retired the lane must be able to put the rest right.
            let is_protected = reasons.iter().any(|theft| theft.departure.by == id.0);

            for (employee, change) in write.employees().filter(|(it, _)| it.id == id) {
                let kept = if reasons.is_empty() {
                    Some(change.clone())
                } else if is_protected {
                    None
                } else {
                    write.restriction(employee, change)
                };
                if let Some(kept) = kept {
                    self.merge_changes(write.set.id, write.set.source, &[&kept])?;
                }
            }
        }
        Ok(())
    }

    fn report_distrusted(&mut self, write: &mut AccessWrite, theft: &Theft) -> Result<()> {
        if write.is_reported {
            return Ok(());
        }
        write.is_reported = true;
        self.put_row(Table::AccessLog, write.key(), write)?;

        let message = exception::AccessUndone {
            names: write.names(),
            lane: self.lane_number(theft.lane)?,
        };
        let subject = Subject::of((write.lane, write.set.id));
        let kind = ExceptionKind::RecordsAfterRetirement;
        self.raise_about(kind, subject, None, None, message.note())
            .map(drop)
    }
}
