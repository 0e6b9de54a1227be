//! Change sets, the facts that change reference data.
//!
//! A lane turns an [`Edit`] into a [`ChangeSet`] by comparing it with its tentative state. The store's own
//! writes have one [`Revision`] per field, and head office's have [`PublishedFields`]. Both merge in any order
//! (see `slots`).
//!
//! A change set that is too large for one entry is journaled as parts, followed by an entry that lists them.
//! Only that last entry has an effect, which makes a change set atomic.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    Employee, EmployeeId, OwnSlot, Record, RecordField, RecordKey, RecordSection, RecordWrite,
    Reference,
};
use i18n::Note;
use model::LaneId;
use money::Currency;
use serde::{Deserialize, Serialize};

use crate::reference::publish::{PublishedFields, rejection_note};
use crate::reference::slots::Writer;
use crate::state::store::encode;
use crate::{
    Credential, CredentialHolder, Fact, FormOrigin, Result, Seq, StockImport, StoreView, Table,
};

/// The size of a part. Parts are small, so that a large import never delays a sale's entries for long.
pub const CHANGE_PART_BYTES: usize = 32 * 1024;

/// The position of a write among all writes to the same field. The highest revision wins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "RevisionTuple", into = "RevisionTuple")]
pub struct Revision {
    /// The time of the write, as in a hybrid logical clock: never earlier than the write that it replaces.
    pub ms: u64,
    /// Orders writes with the same time.
    pub step: u32,
    /// The number of the writing lane, or 0 for a publication.
    pub lane: u32,
    /// The last publication that the store had applied at the time, or 0.
    pub publication: u64,
    /// Whether the store insists on the value. It does not after a manager has accepted head office's.
    pub is_local: bool,
}

/// The encoding of a [`Revision`]. It omits the field names, because every record has revisions.
type RevisionTuple = (u64, u32, u32, u64, bool);

impl From<RevisionTuple> for Revision {
    fn from((ms, step, lane, publication, is_local): RevisionTuple) -> Revision {
        Revision {
            ms,
            step,
            lane,
            publication,
            is_local,
        }
    }
}

impl From<Revision> for RevisionTuple {
    fn from(of: Revision) -> RevisionTuple {
        (of.ms, of.step, of.lane, of.publication, of.is_local)
    }
}

impl Revision {
    /// Returns the store's slot that this revision writes. A revision without a time writes none: it marks the
    /// defaults of a record that head office created.
    pub fn own_slot(self) -> Option<OwnSlot> {
        (self.ms > 0).then_some(OwnSlot {
            ms: self.ms,
            seen: self.publication,
            has_yielded: !self.is_local,
        })
    }

    /// Returns this revision, moved just above `seen` unless it is already later.
    pub(crate) fn above(self, seen: Revision) -> Revision {
        let (ms, step) = match seen.step.checked_add(1) {
            Some(step) => (seen.ms, step),
            None => (seen.ms.saturating_add(1), 0),
        };
        self.max(Revision { ms, step, ..self })
    }
}

/// The revision of each field of a record. A field that was never written has the default revision.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Revisions(
    /// The revision of the fields that are not listed.
    pub(crate) Revision,
    pub(crate) BTreeMap<String, Revision>,
);

impl Revisions {
    pub fn of(&self, field: &str) -> Revision {
        self.1.get(field).copied().unwrap_or(self.0)
    }

    /// Returns the fields that have a revision of their own.
    pub fn listed_fields(&self) -> impl Iterator<Item = &String> {
        self.1.keys()
    }

    pub fn latest(&self) -> Revision {
        self.1.values().copied().fold(self.0, Revision::max)
    }
}

/// A write to some of a record's fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordChange {
    /// The complete record, so that the change can be applied before the one that created the record.
    pub record: Record,
    pub revisions: Revisions,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub published: Option<PublishedFields>,
}

impl RecordChange {
    /// Returns the values that a change which starts at `starts_ms` sets, or `None` if it only empties slots.
    pub fn scheduled_write(&self, starts_ms: u64) -> Option<RecordWrite> {
        let fields = match &self.published {
            Some(published) if published.slot.action != catalog::SlotAction::Set => return None,
            Some(published) => published
                .fields
                .iter()
                .map(|it| it.clone().into())
                .collect(),
            None => {
                let all = self.record.compare_fields(&self.record).into_iter();
                all.map(|(field, _)| field)
                    .chain(self.revisions.listed_fields().map(|it| it.clone().into()))
                    .filter(|field| self.revisions.of(field).ms >= starts_ms)
                    .collect()
            }
        };
        Some(RecordWrite::select(&self.record, fields))
    }

    /// Returns a change whose values apply only where nothing else does. No withdrawal removes them.
    pub(crate) fn fallback(record: Record) -> RecordChange {
        let yielded = Revision {
            ms: 1,
            ..Revision::default()
        };
        let fields = record.compare_fields(&record).into_iter();
        let fields = fields
            .map(|(field, _)| (field.into_owned(), yielded))
            .collect();

        RecordChange {
            record,
            revisions: Revisions(Revision::default(), fields),
            published: None,
        }
    }
}

/// The origin of a change set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChangeSource {
    #[default]
    Store,
    Publication {
        /// The number assigned by head office, starting at 1. A store receives only the publications
        /// addressed to it, so it may see gaps.
        number: u64,
        /// The number of the store's previous publication, or 0.
        after: u64,
        /// When it was published, by head office's clock.
        at_ms: u64,
    },
    /// The part of a publication that starts later.
    Announced { number: u64 },
    /// A manager's decision that the store's values give way to head office's.
    Accepted,
}

/// A request to change reference data.
#[derive(Clone, Debug, Default)]
pub struct Edit {
    pub author: String,
    pub source: ChangeSource,
    /// The store's own writes. A whole item, employee or set of settings writes only the fields that differ.
    pub writes: Vec<RecordWrite>,
    /// Writes to published slots, from a [`crate::StagedPublication`].
    pub published: Vec<RecordChange>,
    /// Badges and tokens to issue, or to revoke if the value is `None`.
    pub credentials: Vec<(CredentialHolder, Option<Credential>)>,
    /// The wall-clock time at which the edit takes effect, or `None` for immediately.
    pub starts_ms: Option<u64>,
    /// Whether the edit also overrules what has been published but not received yet, as when a store joins a chain.
    pub overrules_publications: bool,
    /// The reasons why records of a publication had to be omitted.
    pub skipped: Vec<String>,
    /// The ids of the first of those records.
    pub rejected_ids: Vec<String>,
    /// Set if the edit comes from the back office.
    pub form: Option<FormOrigin>,
}

impl Edit {
    /// Creates an edit that the store makes and that takes effect immediately.
    pub fn new(author: impl Into<String>, records: Vec<Record>) -> Edit {
        Edit {
            author: author.into(),
            writes: records.into_iter().map(RecordWrite::from).collect(),
            ..Edit::default()
        }
    }
}

/// Changes to reference data that take effect together.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeSet {
    /// Identifies the change set by its lane and the time at which it takes effect.
    pub id: Revision,
    pub author: String,
    pub source: ChangeSource,
    /// The changes, unless they are in `parts`.
    pub changes: Vec<RecordChange>,
    /// The [`Fact::ChangePart`] entries of the same journal that together hold the encoded changes.
    pub parts: Vec<Seq>,
    /// Set if any change concerns stock, which registers also change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stock_import: Option<StockImport>,
    pub credentials: Vec<(CredentialHolder, Revision, Option<Credential>)>,
    /// The managers that this change set demotes or deactivates.
    pub removed_managers: Vec<EmployeeId>,
    /// If this changes employees, badges or tokens: the entries of the latest such changes on which it depends.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub access_parents: BTreeSet<(LaneId, Seq)>,
    /// The exception to raise because records of a publication were omitted.
    pub rejected: Option<Note>,
    /// The ids of the first of those records.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rejected_ids: Vec<String>,
    /// Set if the change set comes from the back office.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub form: Option<FormOrigin>,
}

impl ChangeSet {
    /// Returns whether this change set waits for a [`Fact::ChangeSetDue`].
    pub fn is_scheduled(&self) -> bool {
        self.id.step > 0
    }

    /// Removes the changes if they are too large for one entry, and returns them as parts. The caller
    /// journals the parts first and lists them in [`ChangeSet::parts`].
    pub fn split_off_parts(&mut self) -> Vec<Fact> {
        let bytes = encode(&self.changes);
        if bytes.len() <= CHANGE_PART_BYTES {
            return Vec::new();
        }
        self.changes = Vec::new();
        let parts = bytes.chunks(CHANGE_PART_BYTES);
        parts.map(|part| Fact::ChangePart(part.to_vec())).collect()
    }
}

/// Rejects records that are invalid, or that would give the store two currencies. A lane cannot add amounts in
/// different currencies.
struct RecordCheck {
    currency: Currency,
    /// Whether the store has items or promotions, which contain amounts.
    is_priced: bool,
}

impl RecordCheck {
    fn refusal(&mut self, record: &Record) -> Option<String> {
        let currency = self.currency;
        match record.validate() {
            Err(invalid) => return Some(invalid.0),
            Ok(Some(other)) if other != currency => {
                return Some(format!(
                    "{} is priced in {other}, and the store's currency is {currency}. Import \
                     its prices in {currency}.",
                    record.label()
                ));
            }
            Ok(_) => {}
        }

        match record {
            Record::Settings(settings) if self.is_priced && settings.currency != currency => {
                return Some(format!(
                    "The store's prices are in {currency}. Its currency can be changed only \
                     before the first item or promotion is imported."
                ));
            }
            Record::Settings(settings) => self.currency = settings.currency,
            Record::Item(_) | Record::Promotion(_) => self.is_priced = true,
            _ => {}
        }
        None
    }
}

/// Completes a stock record with the quantity or the cost that only an `earlier` one in the same edit states.
fn with_earlier_stock(record: Record, earlier: &Record) -> Record {
    match (record, earlier) {
        (
            Record::Stock { item, milli, cost },
            Record::Stock {
                milli: old_milli,
                cost: old_cost,
                ..
            },
        ) => Record::Stock {
            item,
            milli: milli.or(*old_milli),
            cost: cost.or(*old_cost),
        },
        (record, _) => record,
    }
}

/// The records after an edit, and the fields that the edit writes even if they keep their values.
type Written = (Vec<Record>, BTreeMap<RecordKey, BTreeSet<RecordField>>);

impl StoreView<'_> {
    /// Turns an edit into a change set for the lane with this number. The inner error is the reason for
    /// refusing the edit. A publication is never refused; its unusable records are omitted and reported.
    pub fn prepare_change_set(
        &self,
        mut edit: Edit,
        lane: u32,
        now_ms: u64,
    ) -> Result<Result<ChangeSet, String>> {
        let total = edit.writes.len() + edit.published.len() + edit.skipped.len();
        let (mut records, stated) = self.apply_writes(&mut edit)?;
        // A publication was checked while it was staged, in the currency that it may itself have set.
        if !matches!(edit.source, ChangeSource::Publication { .. }) {
            edit.skipped.extend(self.remove_unusable(&mut records)?);
        }

        let rejected = match (edit.source, edit.skipped.first()) {
            (_, None) => None,
            (ChangeSource::Publication { number, .. }, Some(_)) => {
                Some(rejection_note(number, total, &edit.skipped))
            }
            (_, Some(reason)) => return Ok(Err(reason.clone())),
        };

        self.release_moved_codes(&mut records)?;

        let currency = self.settings().currency;
        let changes_currency =
            |record: &Record| matches!(record, Record::Settings(new) if new.currency != currency);
        if edit.starts_ms.is_some() && records.iter().any(changes_currency) {
            let reason =
                "A change of currency cannot be scheduled. Import it without a start time.";
            return Ok(Err(reason.to_owned()));
        }

        let id = self.next_change_set_id(lane, now_ms, edit.starts_ms)?;
        let (own, stock_import) = self.prepare_changes((records, stated), &edit, id, now_ms)?;
        let mut changes = std::mem::take(&mut edit.published);
        changes.extend(own);
        changes.extend(self.assumed_labels(&changes)?);

        let staff = changes
            .iter()
            .filter(|it| matches!(it.record, Record::Employee(_)));
        let staff = self.preview_changes(&Vec::from_iter(staff.cloned()))?;
        let removed_managers = staff.iter().filter_map(|record| match record {
            Record::Employee(new) if !new.is_active_manager() => {
                self.employee(&new.id).filter(Employee::is_active_manager)
            }
            _ => None,
        });
        let removed_managers = removed_managers.map(|old| old.id).collect();

        let known = self.credential_revisions()?;
        let credentials = edit.credentials.into_iter().map(|(holder, credential)| {
            let seen = known.get(&holder).map(|(seen, _)| *seen);
            (holder, id.above(seen.unwrap_or_default()), credential)
        });

        let mut set = ChangeSet {
            id,
            author: edit.author,
            source: edit.source,
            stock_import,
            changes,
            parts: Vec::new(),
            credentials: credentials.collect(),
            removed_managers,
            access_parents: BTreeSet::new(),
            rejected,
            rejected_ids: edit.rejected_ids,
            form: edit.form,
        };
        set.access_parents = self.access_parents(&set)?;

        self.check_read_errors()?;
        Ok(Ok(set))
    }

    /// Takes an edit's writes, and applies them to copies of the store's records. Customers are left out, because
    /// they are never journaled.
    fn apply_writes(&self, edit: &mut Edit) -> Result<Written> {
        let mut records: Vec<Record> = Vec::new();
        let mut places: BTreeMap<RecordKey, usize> = BTreeMap::new();
        let mut stated = BTreeMap::<_, BTreeSet<_>>::new();

        for write in std::mem::take(&mut edit.writes) {
            let key = write.key();
            let place = places.get(&key).copied();
            let record = match write {
                _ if key.0 == RecordSection::Customers => continue,
                RecordWrite::Whole(record) => *record,
                RecordWrite::Implied(_) if place.is_some() || self.record(&key)?.is_some() => {
                    continue;
                }
                write => {
                    let before = match place {
                        Some(place) => Some(records[place].clone()),
                        None => self.record(&key)?,
                    };
                    let Some(record) = write.apply(before.as_ref()) else {
                        edit.skipped.push(missing_record(&key));
                        continue;
                    };
                    stated
                        .entry(key.clone())
                        .or_default()
                        .extend(write.fields());
                    record
                }
            };

            if let Some(place) = place {
                records[place] = with_earlier_stock(record, &records[place]);
            } else {
                places.insert(key, records.len());
                records.push(record);
            }
        }
        Ok((records, stated))
    }

    fn prepare_changes(
        &self,
        (records, stated): Written,
        edit: &Edit,
        id: Revision,
        now_ms: u64,
    ) -> Result<(Vec<RecordChange>, Option<StockImport>)> {
        let is_stock = |record: &Record| matches!(record, Record::Stock { .. });
        let import = if records.iter().any(is_stock) {
            Some(self.stock_import(edit, now_ms)?)
        } else {
            None
        };

        let revision = Revision {
            // A scheduled edit also replaces whatever is published before it starts.
            publication: if edit.starts_ms.is_some() || edit.overrules_publications {
                u64::MAX
            } else {
                self.applied_publications()?.last
            },
            is_local: edit.source != ChangeSource::Accepted,
            ..id
        };

        let mut changes = Vec::with_capacity(records.len());
        for record in records {
            if is_stock(&record)
                && let Some(import) = &import
            {
                changes.push(self.prepare_stock_change(record, edit.source, import, id)?);
            } else {
                let stated = stated.get(&record.key());
                changes.extend(self.prepare_change(record, stated, edit, revision)?);
            }
        }
        Ok((changes, import))
    }

    /// Returns the reason why the store would refuse these writes, if any.
    pub fn refusal_of(&self, writes: Vec<RecordWrite>) -> Result<Option<String>> {
        let (mut records, _) = self.apply_writes(&mut Edit {
            writes,
            ..Edit::default()
        })?;
        Ok(self.remove_unusable(&mut records)?.into_iter().next())
    }

    /// Removes the records that this store cannot accept as its own edit, and returns the reasons.
    ///
    /// Only head office may remove the last manager, who then stays in office until there is another.
    fn remove_unusable(&self, records: &mut Vec<Record>) -> Result<Vec<String>> {
        let unusable = self.split_off_unusable(records)?.into_iter();
        let mut reasons = Vec::from_iter(unusable.map(|(_, reason)| reason));

        let stored = self.employees()?;
        let added = records.iter().filter_map(|record| match record {
            Record::Employee(one) => Some(one),
            _ => None,
        });
        let managers = stored
            .iter()
            .chain(added)
            .filter(|one| one.is_active_manager());
        let mut managers = BTreeSet::from_iter(managers.map(|one| one.id.clone()));

        records.retain(|record| match record {
            Record::Employee(one) if !one.is_active_manager() && managers.contains(&one.id) => {
                // In a store without a manager, anyone can make changes.
                if managers.len() == 1 {
                    reasons.push("This would remove the store's last manager. Make someone else a manager first.".to_owned());
                    return false;
                }
                managers.remove(&one.id)
            }
            _ => true,
        });
        Ok(reasons)
    }

    pub(crate) fn split_off_unusable(
        &self,
        records: &mut Vec<Record>,
    ) -> Result<Vec<(Record, String)>> {
        let mut currencies = RecordCheck {
            currency: self.settings().currency,
            is_priced: self.item_count()? > 0
                || !self.tables.scan(Table::Promotions, &[], 1)?.is_empty(),
        };

        let mut reasons = Vec::new();
        records.retain(|record| {
            let reason = currencies.refusal(record);
            let is_usable = reason.is_none();
            reasons.extend(reason.map(|reason| (record.clone(), reason)));
            is_usable
        });
        Ok(reasons)
    }

    /// Adds records that remove each reassigned code from the item that had it before. Otherwise, importing
    /// that item again would reclaim the code.
    pub(crate) fn release_moved_codes(&self, records: &mut Vec<Record>) -> Result<()> {
        // If several of the new records list a code, the last one gets it.
        let mut taken = BTreeSet::new();
        for record in records.iter_mut().rev() {
            if let Record::Item(item) = record {
                for code in std::mem::take(&mut item.codes) {
                    if self.shares_code(&item.id, &code)? || taken.insert(code.key()) {
                        item.codes.push(code);
                    }
                }
            }
        }

        let mut released: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for record in records.iter() {
            let Record::Item(item) = record else {
                continue;
            };
            for code in &item.codes {
                if let Some(holder) = self.code_holder(code)?.filter(|holder| *holder != item.id)
                    && !self.shares_code(&item.id, code)?
                {
                    released.entry(holder).or_default().push(code.clone());
                }
            }
        }

        for record in records.iter_mut() {
            if let Record::Item(item) = record
                && let Some(codes) = released.remove(&item.id)
            {
                item.codes.retain(|code| !codes.contains(code));
            }
        }

        for (holder, codes) in released {
            if let Some(mut item) = self.row::<catalog::Item>(Table::Item, &holder.0)? {
                item.codes.retain(|code| !codes.contains(code));
                records.push(Record::Item(item));
            }
        }
        Ok(())
    }

    /// Returns the write that turns the store's record into `record`, or `None` if there is nothing to write.
    fn prepare_change(
        &self,
        mut record: Record,
        stated: Option<&BTreeSet<RecordField>>,
        edit: &Edit,
        revision: Revision,
    ) -> Result<Option<RecordChange>> {
        let history = self.record_history(&record)?;
        let settings = self.settings();
        let old = match &record {
            Record::Settings(_) => Some(Record::Settings(settings.as_ref().clone())),
            other => self.stored_record(other)?,
        };

        let mut revisions = Revisions::default();
        match old {
            Some(old) if !history.is_withdrawn(&old) => {
                for (field, differs) in old.compare_fields(&record) {
                    let is_stated =
                        field == Record::WHOLE || stated.is_some_and(|all| all.contains(&field));
                    if !is_stated && !differs {
                        continue;
                    }

                    // Repeating a published value does not make it the store's own.
                    let writer = history.writer(&field, settings.rule_for(&old, &field));
                    let is_published = matches!(writer, Some(Writer::Published(..)));
                    let is_new = edit.source != ChangeSource::Accepted
                        && (differs || edit.starts_ms.is_some());
                    if is_new || !is_published {
                        let revision = history.above(revision, Some(&*field));
                        revisions.1.insert(field.into_owned(), revision);
                    }
                }

                // The store's values stay in their slots, in case head office withdraws its own.
                if edit.source == ChangeSource::Accepted {
                    record = old;
                }
            }
            Some(old) if old == record => {}
            // Another lane may have hired the same number first. Whatever it has changed since then stands, and of
            // the two hirings the later one does.
            None if matches!(record, Record::Employee(_)) => {
                let step = u32::try_from(revision.ms / 1000).unwrap_or(u32::MAX);
                revisions.0 = Revision {
                    ms: 1,
                    step,
                    ..revision
                };
                revisions.1.insert("name".to_owned(), revision);
            }
            _ => revisions.0 = history.above(revision, None),
        }

        let is_needed = revisions != Revisions::default();
        Ok(is_needed.then_some(RecordChange {
            record,
            revisions,
            published: None,
        }))
    }
}

/// Returns the reason for refusing a write that changes a record which the store lacks.
pub fn missing_record((section, id): &RecordKey) -> String {
    let kind = if *section == RecordSection::Employees {
        "employee"
    } else {
        "item"
    };
    format!("The store has no {kind} {id:.60}.")
}
