//! The writes to a record's slots, from which [`slot_in_effect`] picks the value of each field.
//!
//! The record in effect is stored in its own table. A write keeps only the values that differ from it, so layers
//! do not multiply the size of a catalog.
//!
//! Invariant: a history depends only on which writes were added, and not on their order.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    ConflictRule, Layer, PublishedSlot, Record, RecordField, Settings, SlotAction, slot_in_effect,
};
use serde::{Deserialize, Serialize};

use crate::{RecordChange, Revision};

/// The number of prices to keep in each of an item's slots, so that an open cart can still be priced with the
/// version it started with.
pub const PRICES_KEPT: usize = 9;
/// The number of versions to keep of each promotion, for the same reason.
const PROMOTIONS_KEPT: usize = 16;
const LABELS_KEPT: usize = 4;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Writer {
    /// The store, or the defaults of a record that head office created. See [`Revision::own_slot`].
    Own(Revision),
    /// Head office, with the number of the publication that delivered the write.
    Published(PublishedSlot, u64),
}

impl Writer {
    fn layer(self) -> Option<Layer> {
        match self {
            Writer::Own(_) => None,
            Writer::Published(slot, _) => Some(slot.layer),
        }
    }

    fn publication(self) -> u64 {
        match self {
            Writer::Own(_) => 0,
            Writer::Published(_, number) => number,
        }
    }

    fn is_reset(self) -> bool {
        matches!(self, Writer::Published(slot, _) if slot.action == SlotAction::Reset)
    }

    fn has_values(self) -> bool {
        !matches!(self, Writer::Published(slot, _) if slot.action != SlotAction::Set)
    }

    fn discards(self, other: Writer) -> bool {
        self.is_reset() && self.layer() == other.layer() && self.publication() > other.publication()
    }

    /// Returns whether this write hides an `earlier` one, even if a reset has yet to arrive.
    fn replaces(self, earlier: Writer) -> bool {
        self.layer() == earlier.layer()
            && self.is_reset() == earlier.is_reset()
            && self.publication() >= earlier.publication()
    }

    pub fn revision(self) -> Revision {
        match self {
            Writer::Own(revision) => revision,
            Writer::Published(slot, _) => Revision {
                ms: slot.ms,
                publication: slot.origin,
                ..Revision::default()
            },
        }
    }
}

#[derive(Serialize, Deserialize)]
struct Write {
    by: Writer,
    /// The id of the change set.
    set: Revision,
    /// Whether the fields that are not listed were written too.
    all: bool,
    /// The written fields, each with its [`Record::field_value`] unless that value is in effect.
    fields: BTreeMap<String, Option<String>>,
}

impl Write {
    fn covers(&self, field: &str) -> bool {
        self.all || self.fields.contains_key(field)
    }

    fn value(&self, field: &str) -> Option<&String> {
        self.fields.get(field)?.as_ref()
    }
}

fn versions_kept(record: &Record, field: &str) -> usize {
    match (record, field) {
        (Record::Item(_), Record::PRICE) | (Record::Settings(_), Record::CONFLICTS) => PRICES_KEPT,
        (Record::Promotion(_), _) => PROMOTIONS_KEPT,
        (Record::Label(_), _) => LABELS_KEPT,
        _ => 1,
    }
}

/// Returns the write that is in effect among writes to one field, which are in ascending order.
fn winner<'a>(writes: &[&'a Write], rule: ConflictRule) -> Option<&'a Write> {
    let own = writes.iter().copied().rfind(|it| it.by.layer().is_none());
    let published = writes.iter().filter_map(|write| match write.by {
        Writer::Published(slot, _) if !writes.iter().any(|it| it.by.discards(write.by)) => {
            Some((slot, *write))
        }
        _ => None,
    });

    let own_slot = own.and_then(|own| own.by.revision().own_slot());
    slot_in_effect(own_slot, published, rule)
        .map(|(_, write)| write)
        .or(own)
}

/// The writes to one record that still matter.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct RecordHistory {
    /// In ascending order.
    writes: Vec<Write>,
    /// The publication that has brought the record to the store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    arrival: Option<u64>,
    /// For another store's item, the publications with which it has since gone off sale and come back, in turn.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    turns: Vec<u64>,
    /// For a store's item that head office has adopted, the publication that first did so. A new store gets all of
    /// them in one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    adoption: Option<u64>,
}

impl RecordHistory {
    pub fn is_empty(&self) -> bool {
        self.writes.is_empty()
    }

    pub fn arrival(&self) -> Option<u64> {
        self.arrival
    }

    /// Records a publication that mentions the record. The first one counts.
    pub fn note_publication(&mut self, number: u64) {
        self.arrival = Some(self.arrival.map_or(number, |first| first.min(number)));
    }

    pub fn turns(&self) -> &[u64] {
        &self.turns
    }

    /// Records whether another store's item is on sale after the publication `number`. It arrives by being so.
    ///
    /// A publication may take several steps, as a withdrawal does, and only its result counts.
    pub fn note_presence(&mut self, is_on_sale: bool, number: u64) {
        let was_on_sale = self.arrival.is_some() && self.turns.len().is_multiple_of(2);
        if is_on_sale == was_on_sale {
            return;
        }

        match (self.arrival, self.turns.last()) {
            (None, _) => self.arrival = Some(number),
            (Some(arrival), None) if arrival == number => self.arrival = None,
            (_, Some(last)) if *last == number => _ = self.turns.pop(),
            _ => self.turns.push(number),
        }
    }

    pub fn adoption(&self) -> Option<u64> {
        self.adoption
    }

    /// Records that the publication `origin` has a write to a store's item.
    pub fn note_adoption(&mut self, origin: u64) {
        self.adoption = Some(self.adoption.map_or(origin, |first| first.min(origin)));
    }

    pub fn has_published(&self) -> bool {
        self.writes.iter().any(|it| it.by.layer().is_some())
    }

    pub fn has_own(&self) -> bool {
        self.writes
            .iter()
            .any(|it| matches!(it.by, Writer::Own(revision) if revision.ms > 0))
    }

    fn writes_to(&self, field: &str) -> Vec<&Write> {
        self.writes.iter().filter(|it| it.covers(field)).collect()
    }

    pub fn writer(&self, field: &str, rule: ConflictRule) -> Option<Writer> {
        winner(&self.writes_to(field), rule).map(|it| it.by)
    }

    /// Returns the write that would be in effect if the store had no value of its own.
    pub fn published_writer(&self, field: &str) -> Option<Writer> {
        let mut writes = self.writes_to(field);
        writes.retain(|it| it.by.layer().is_some());
        winner(&writes, ConflictRule::HeadOffice).map(|it| it.by)
    }

    /// Returns the revision of the store's own value for a field, or of the one that a merge or a shipment has left.
    pub fn own_revision(&self, field: &str) -> Option<Revision> {
        let writes = self.writes_to(field);
        let own = writes.iter().rfind(|it| it.by.layer().is_none())?;
        Some(own.by.revision()).filter(|it| it.own_slot().is_some())
    }

    /// Returns the revision of the store's own value for a field, if a published value is in effect instead.
    pub fn hidden_own_revision(&self, field: &str, rule: ConflictRule) -> Option<Revision> {
        let writes = self.writes_to(field);
        let own = writes.iter().rfind(|it| it.by.layer().is_none())?;

        let is_hidden = winner(&writes, rule)?.by.layer().is_some();
        is_hidden.then(|| own.by.revision())
    }

    /// Moves `revision` above every write to a field, or to any field, even if the lane's clock is behind.
    pub fn above(&self, mut revision: Revision, field: Option<&str>) -> Revision {
        for write in self
            .writes
            .iter()
            .filter(|it| field.is_none_or(|field| it.covers(field)))
        {
            match write.by {
                Writer::Own(seen) => revision = revision.above(seen),
                Writer::Published(slot, _) => {
                    revision.ms = revision.ms.max(slot.ms.saturating_add(1));
                    revision.publication = revision.publication.max(slot.origin);
                }
            }
        }
        revision
    }

    /// Returns whether a field that the record needs has no slot left.
    pub fn is_withdrawn(&self, record: &Record) -> bool {
        record.required_fields().iter().any(|field| {
            let writer = self.writer(field, ConflictRule::HeadOffice);
            matches!(writer, Some(Writer::Own(revision)) if revision.own_slot().is_none())
        })
    }

    /// Counts the writes that supersede the one at `index`. That relation is transitive, so trimming by this
    /// count gives the same result in any order.
    fn depth(&self, index: usize, field: &str) -> usize {
        let writer = self.writes[index].by;
        let later = self.writes.iter().enumerate().filter(|(at, it)| {
            (it.by.discards(writer) || (*at > index && it.by.replaces(writer))) && it.covers(field)
        });
        later.count()
    }

    fn fields(&self, record: &Record) -> BTreeSet<RecordField> {
        let mut fields = BTreeSet::new();
        if self.writes.iter().any(|it| it.all) {
            fields.extend(record.compare_fields(record).into_iter().map(|it| it.0));
        }
        let listed = self.writes.iter().flat_map(|it| it.fields.keys());
        fields.extend(listed.cloned().map(RecordField::from));
        fields
    }

    /// Adds a change of change set `set`, and updates the `record` in effect.
    pub fn add(
        &mut self,
        record: &mut Record,
        set: Revision,
        change: &RecordChange,
        settings: &Settings,
    ) {
        let mut writers: BTreeMap<Writer, Vec<String>> = BTreeMap::new();
        for (field, revision) in &change.revisions.1 {
            writers
                .entry(Writer::Own(*revision))
                .or_default()
                .push(field.clone());
        }
        if let Some(published) = &change.published {
            writers.insert(published.writer(), published.fields.clone());
        }

        let mut values = change.record.clone().normalized();
        for (by, fields) in writers {
            let fields = fields.into_iter().map(|field| (field, None)).collect();
            self.insert(
                Write {
                    by,
                    set,
                    all: false,
                    fields,
                },
                &values,
                record,
            );
        }
        if change.revisions.0 != Revision::default() {
            // The defaults of a published record must not preserve the values that a withdrawal removes.
            for field in change.published.iter().flat_map(|it| &it.fields) {
                values.clear_field(field);
            }
            let by = Writer::Own(change.revisions.0);
            self.insert(
                Write {
                    by,
                    set,
                    all: true,
                    fields: BTreeMap::new(),
                },
                &values,
                record,
            );
        }

        // A first import has nothing to resolve.
        if !matches!(&self.writes[..], [only] if only.all && only.fields.is_empty()) {
            self.resolve(record, settings);
        }
    }

    fn insert(&mut self, mut write: Write, values: &Record, in_effect: &Record) {
        for (field, differs) in in_effect.compare_fields(values) {
            if differs && write.by.has_values() && write.covers(&field) {
                let value = values.field_value(&field);
                write.fields.insert(field.into_owned(), Some(value));
            }
        }

        let is_buggy = failpoints::is("late-change-overwrites-newer");
        let index = self
            .writes
            .partition_point(|it| is_buggy || (it.by, it.set) <= (write.by, write.set));
        self.writes.insert(index, write);
    }

    /// Gives each field of `record` the value in effect, and drops the writes that no longer matter.
    pub fn resolve(&mut self, record: &mut Record, settings: &Settings) {
        let fields = self.fields(record);
        self.pick_values(record, &fields, settings);

        if self.is_withdrawn(record) {
            let withdrawn = record.clone().withdrawn();
            for (field, _) in record.compare_fields(&withdrawn).iter().filter(|it| it.1) {
                self.put_in_effect(record, field, &withdrawn.field_value(field));
            }
        }

        let mut is_needed = vec![false; self.writes.len()];
        for field in &fields {
            for (index, is_needed) in is_needed.iter_mut().enumerate() {
                if self.writes[index].covers(field)
                    && self.depth(index, field) < versions_kept(record, field)
                {
                    *is_needed = true;
                } else {
                    self.writes[index].fields.remove(&**field);
                }
            }
        }
        let mut is_needed = is_needed.into_iter();
        self.writes.retain(|_| is_needed.next() == Some(true));
    }

    fn pick_values(
        &mut self,
        record: &mut Record,
        fields: &BTreeSet<RecordField>,
        settings: &Settings,
    ) {
        // The settings contain the rule for their own fields, so that comes first.
        for field in fields.get(Record::CONFLICTS).into_iter().chain(fields) {
            let rule = match &*record {
                Record::Settings(own) => own.rule_for(record, field),
                _ => settings.rule_for(record, field),
            };
            let value = match winner(&self.writes_to(field), rule) {
                Some(write) => write.value(field).cloned(),
                None if matches!(record, Record::Settings(_)) => Some(String::new()),
                None => None,
            };
            if let Some(value) = value {
                self.put_in_effect(record, field, &value);
            }
        }
    }

    fn put_in_effect(&mut self, record: &mut Record, field: &str, value: &str) {
        let old = record.field_value(field);
        record.set_field_value(field, value);
        let new = record.field_value(field);

        for write in self
            .writes
            .iter_mut()
            .filter(|it| it.covers(field) && it.by.has_values())
        {
            let own = write
                .fields
                .remove(field)
                .flatten()
                .unwrap_or_else(|| old.clone());
            if own != new || !write.all {
                write
                    .fields
                    .insert(field.to_owned(), (own != new).then_some(own));
            }
        }
    }

    /// Turns the `record` in effect into the one that a patch to `layer` is merged with. Values of more specific
    /// layers must not leak into that layer. With `None`, only the store's own values remain.
    pub fn limit_to(mut self, layer: Option<Layer>, record: &mut Record, settings: &Settings) {
        let fields = self.fields(record);
        self.writes.retain(|it| it.by.layer() <= layer);
        self.pick_values(record, &fields, settings);
    }

    /// Gives a field of `record` the value that it has without the `ignored` change sets, or else its oldest known
    /// value. Returns `false` if those change sets created the field.
    pub fn pin(
        &self,
        record: &mut Record,
        field: &str,
        rule: ConflictRule,
        ignored: &BTreeSet<Revision>,
    ) -> bool {
        let oldest = versions_kept(record, field) - 1;
        let included = self.writes.iter().enumerate().filter(|(index, it)| {
            let depth = self.depth(*index, field);
            it.covers(field) && (depth == oldest || (depth < oldest && !ignored.contains(&it.set)))
        });
        let pinned = winner(&Vec::from_iter(included.map(|(_, it)| it)), rule);

        let write = pinned.or_else(|| self.writes.iter().find(|it| it.covers(field)));
        if let Some(value) = write.and_then(|it| it.value(field)) {
            record.set_field_value(field, value);
        }
        pinned.is_some()
    }
}
