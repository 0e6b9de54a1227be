//! Turns head office publications into edits, and tracks those that the store has applied.
//!
//! Any lane may journal a publication, so copies can arrive repeatedly and out of order. A second copy changes
//! no record (see `slots`) and raises no exception. A publication counts as applied only once all earlier
//! ones are, so that a lane downloads a missing one again.
//!
//! An unusable record raises an exception. It does not block the rest of its publication or any later
//! publication.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Layer, PublishedSlot, Record, RecordField, SlotAction};
use i18n::{Note, exception};
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::reference::merge::record_key;
use crate::reference::slots::Writer;
use crate::state::overlay::Overlay;
use crate::state::store::PUBLISHED_KEY;
use crate::{
    AppliedPublication, ChangeSource, Edit, RecordChange, Result, Revision, Revisions, StoreView,
    Table,
};

/// The number of applied publications that are remembered.
pub const PUBLICATIONS_KEPT: usize = 64;

/// The maximum number of reasons listed in one exception. Any others are only counted.
const REASONS_SHOWN: usize = 10;
/// The maximum number of rejected records whose ids are reported to head office.
const REJECTED_IDS_MAX: usize = 200;

/// The published slots that a [`RecordChange`] writes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublishedFields {
    /// The publication that delivered the write.
    pub number: u64,
    pub slot: PublishedSlot,
    pub fields: Vec<String>,
}

impl PublishedFields {
    pub(crate) fn writer(&self) -> Writer {
        Writer::Published(self.slot, self.number)
    }
}

/// Builds the edits that apply one publication. Each group of records can refer to the earlier groups.
pub struct StagedPublication<'a> {
    store: &'a StoreView<'a>,
    staged: Overlay<'a>,
    publication: AppliedPublication,
    at_ms: u64,
    immediate: Edit,
    /// The number of changes in `immediate` that `staged` includes.
    staged_count: usize,
    scheduled: BTreeMap<u64, Edit>,
}

fn stage<'a>(
    tables: &mut Overlay<'_>,
    changes: impl Iterator<Item = &'a RecordChange>,
) -> Result<()> {
    let changes = Vec::from_iter(changes);
    Rules::new(tables, 0).merge_changes(Revision::default(), ChangeSource::Store, &changes)?;
    Ok(())
}

fn is_creation(change: &&RecordChange) -> bool {
    change.published.is_some() && change.revisions != Revisions::default()
}

impl<'a> StagedPublication<'a> {
    /// Starts a publication that was made at `at_ms`. `store` must have applied the earlier ones.
    pub fn new(
        store: &'a StoreView<'a>,
        author: String,
        publication: AppliedPublication,
        at_ms: u64,
    ) -> Result<StagedPublication<'a>> {
        // A row may refer to an item that does not go on sale until later.
        let mut staged = Overlay::new(store.tables);
        for id in store.scheduled_change_sets()? {
            if let Some(set) = store.scheduled_change_set(&id)? {
                stage(&mut staged, set.changes.iter().filter(is_creation))?;
            }
        }

        let AppliedPublication { number, after } = publication;
        let source = ChangeSource::Publication {
            number,
            after,
            at_ms,
        };
        Ok(StagedPublication {
            store,
            staged,
            publication,
            at_ms,
            immediate: Edit {
                author,
                source,
                ..Edit::default()
            },
            staged_count: 0,
            scheduled: BTreeMap::new(),
        })
    }

    /// Returns the store with the groups that have been added, for merging patches to `layer`.
    pub fn view(&mut self, layer: Layer) -> Result<StoreView<'_>> {
        let changes = &self.immediate.published;
        stage(&mut self.staged, changes[self.staged_count..].iter())?;
        self.staged_count = changes.len();

        let mut view = StoreView::new(&self.staged);
        view.layer = Some(layer);
        Ok(view)
    }

    /// Reports a record that the store cannot use.
    pub fn reject(&mut self, id: &str, reason: String) {
        self.immediate.skipped.push(reason);
        if self.immediate.rejected_ids.len() < REJECTED_IDS_MAX {
            self.immediate.rejected_ids.push(format!("{id:.60}"));
        }
    }

    /// Adds complete records, each with its stated fields. They are scheduled if `slot` starts after `now_ms`.
    pub fn add(
        &mut self,
        slot: PublishedSlot,
        group: Vec<(Record, BTreeSet<RecordField>)>,
        now_ms: u64,
    ) -> Result<()> {
        let AppliedPublication { number, after } = self.publication;
        let is_set = slot.action == SlotAction::Set;
        let is_scheduled = slot.action != SlotAction::Reset && slot.ms > now_ms.max(self.at_ms);

        let mut changes = Vec::new();
        let mut stock = Vec::new();
        for (mut record, mut fields) in self.usable(slot, group)? {
            let mut slot = slot;
            match &mut record {
                Record::Stock { .. } | Record::Recall(_) if !is_set => continue,
                // A count is an observation, so it can be neither repeated nor made in advance.
                Record::Stock { milli, cost, .. } => {
                    if is_scheduled {
                        *milli = None;
                    }
                    if (slot.origin == number || after == 0) && (milli.is_some() || cost.is_some())
                    {
                        stock.push(record);
                    }
                    continue;
                }
                // Recalls add up. One scope's recall must not hide another's.
                Record::Recall(_) => {
                    slot.layer = Layer::Chain;
                    slot.ms = slot.ms.max(self.at_ms);
                    slot.origin = number;
                }
                // The store may have prices by the time that such a write takes effect.
                Record::Settings(_) if is_scheduled || !is_set => _ = fields.remove("currency"),
                _ => {}
            }

            let mut revisions = Revisions::default();
            if !matches!(record, Record::Settings(_))
                && self.store.record_history(&record)?.is_empty()
            {
                // The earliest publication supplies the defaults.
                revisions.0.publication = u64::MAX - slot.origin;
            }
            let fields = Vec::from_iter(fields.into_iter().map(String::from));
            let published = Some(PublishedFields {
                number,
                slot,
                fields,
            });
            changes.push(RecordChange {
                record,
                revisions,
                published,
            });
        }

        let mut edit = &mut self.immediate;
        if is_scheduled && !(changes.is_empty() && stock.is_empty()) {
            stage(&mut self.staged, changes.iter().filter(is_creation))?;
            let empty = Edit {
                source: ChangeSource::Announced { number },
                starts_ms: Some(slot.ms),
                ..Edit::new(edit.author.clone(), Vec::new())
            };
            edit = self.scheduled.entry(slot.ms).or_insert(empty);
        }
        edit.published.append(&mut changes);
        edit.writes.extend(stock.into_iter().map(Into::into));
        Ok(())
    }

    /// Adds the items that the store lacks or that were withdrawn, below every value that is published.
    pub fn introduce(&mut self, mut items: Vec<Record>) -> Result<()> {
        let view = self.view(Layer::Store)?;
        view.split_off_unusable(&mut items)?;

        let mut changes = Vec::new();
        for item in items {
            let history = view.record_history(&item)?;
            if history.is_empty() || history.is_withdrawn(&item) {
                changes.push(RecordChange::fallback(item));
            }
        }

        self.immediate.published.append(&mut changes);
        Ok(())
    }

    /// Returns the records that the store can use, each with all the fields that it writes.
    fn usable(
        &mut self,
        slot: PublishedSlot,
        group: Vec<(Record, BTreeSet<RecordField>)>,
    ) -> Result<Vec<(Record, BTreeSet<RecordField>)>> {
        let is_set = slot.action == SlotAction::Set;
        let view = self.view(slot.layer)?;

        let mut stated: BTreeMap<_, BTreeSet<RecordField>> = BTreeMap::new();
        let mut records = Vec::new();
        for (mut record, mut fields) in group {
            match view.stored_record(&record)? {
                // Editing a sample item also removes its marker.
                Some(old @ Record::Item(_)) if is_set => {
                    fields.extend(view.in_layer(old).changed_fields(&record))
                }
                Some(_) if is_set => {}
                // This may become the item's defaults, which must not keep it off sale.
                Some(old @ Record::Item(_)) => record = view.in_layer(old),
                Some(old) => record = old,
                None if slot.action == SlotAction::Reset => continue,
                None => fields.extend(
                    record
                        .required_fields()
                        .iter()
                        .map(|it| RecordField::from(*it)),
                ),
            }
            if let Some(key) = record_key(&record) {
                stated.entry(key).or_default().append(&mut fields);
                records.push(record);
            }
        }

        let rejected = view.split_off_unusable(&mut records)?;
        let count = records.len();
        if is_set {
            view.release_moved_codes(&mut records)?;

            // The store's own items keep their codes until they are merged.
            for record in records.split_off(count) {
                if !matches!(&record, Record::Item(item) if view.unadopted_item(&item.id)?.is_some())
                {
                    records.push(record);
                }
            }
            for (record, reason) in rejected {
                let id = record_key(&record).map(|(_, id)| id).unwrap_or_default();
                self.reject(&String::from_utf8_lossy(&id), reason);
            }
        }

        let with_fields = records.into_iter().enumerate().map(|(index, record)| {
            let fields = match record_key(&record) {
                Some(key) if index < count => stated[&key].clone(),
                _ => [Record::CODES.into()].into(),
            };
            (record, fields)
        });
        Ok(with_fields.collect())
    }

    /// Returns the edits to journal in order. The last one marks the publication as applied, so a lane that stops
    /// before it downloads the publication again.
    pub fn into_edits(self) -> Result<Vec<Edit>> {
        self.staged.into_changes()?;
        Ok(self
            .scheduled
            .into_values()
            .chain([self.immediate])
            .collect())
    }
}

impl Rules<'_> {
    /// Records that a publication was applied. Returns `false` if it had been applied before.
    pub fn record_publication(&mut self, number: u64, after: u64) -> Result<bool> {
        let mut published = self.view().applied_publications()?;
        let is_known = published.recent.iter().any(|one| one.number == number);
        let is_buggy = failpoints::is("publication-applied-twice");
        if number <= published.last || (is_known && !is_buggy) {
            return Ok(false);
        }

        published.recent.push(AppliedPublication { number, after });
        published.recent.sort_by_key(|one| one.number);
        for one in &published.recent {
            if one.after <= published.last && (is_known || !is_buggy) {
                published.last = published.last.max(one.number);
            }
        }

        let complete = published
            .recent
            .partition_point(|one| one.number <= published.last);
        published
            .recent
            .drain(..complete.saturating_sub(PUBLICATIONS_KEPT));
        self.put_row(Table::Book, PUBLISHED_KEY, &published)?;
        Ok(true)
    }
}

/// Joins the first few notes and appends the number of remaining ones.
pub(crate) fn summarize(notes: impl ExactSizeIterator<Item = Note>) -> Option<Note> {
    let count = notes.len().saturating_sub(REASONS_SHOWN);
    let more = (count > 0).then(|| exception::AndMore { count }.note());
    notes
        .take(REASONS_SHOWN)
        .chain(more)
        .reduce(Note::followed_by)
}

pub(crate) fn rejection_note(number: u64, total: usize, reasons: &[String]) -> Note {
    let count = reasons.len();
    let reasons = summarize(reasons.iter().map(|words| exception::Told { words }.note()));
    let message = exception::NotPublished {
        number,
        count,
        of: total,
    }
    .note();
    reasons
        .into_iter()
        .fold(message, Note::followed_by)
        .followed_by(exception::PUBLISH_AGAIN.note())
}
