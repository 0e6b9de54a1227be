//! Tracks which change sets are in effect, and names that collection with a [`BookVersion`].
//!
//! A version consists of the number of change sets and a checksum of their ids. It therefore does not depend
//! on the order of application, and lanes that hold different change sets have different versions. From a
//! version that a cart pinned, [`StoreView::change_sets_since`] recovers the change sets that the cart must
//! ignore, even if they are older than some that it includes.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{BookVersion, Record, Reference};
use i18n::exception;
use model::LaneId;
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::state::store::{LISTING_ROWS_MAX, decode, encode};
use crate::{
    ChangeSet, ChangeSource, Edit, Entry, ExceptionKind, Fact, HashedTables, RecordChange, Result,
    Revision, Seq, StoreView, Table, Tables, short_digest,
};

/// The key of the [`BookHead`]. That row changes whenever any reference data changes.
pub(crate) const HEAD_KEY: &[u8] = b"head";
const RECENT_KEY: &[u8] = b"recent";
/// A version is the number of change sets times this value, plus the checksum. It stays below 2^53, which
/// JSON represents exactly, for nine million change sets.
const CHECKSUMS: u64 = 1_000_000_000;
/// The number of change set ids that are kept to resolve pinned versions.
const RECENT_MAX: usize = 1000;
/// The maximum number of steps in the search for a pinned version.
const SEARCH_STEPS_MAX: u32 = 10_000;

/// A change set that is waiting for its start time, and the entry that holds it.
type ScheduledSet = ((LaneId, Seq), ChangeSet);

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct BookHead {
    pub version: BookVersion,
    pub items: u64,
    /// The change sets that are waiting for their start time.
    scheduled: BTreeSet<Revision>,
    /// The change sets that were reported as due before they arrived.
    due: BTreeSet<Revision>,
    /// See [`StoreView::retirement_count`].
    #[serde(default, skip_serializing_if = "model::is_default")]
    pub retirements: u32,
}

fn checksum(id: &Revision) -> u64 {
    short_digest(&encode(id)) % CHECKSUMS
}

/// Returns the version that results from adding a change set to `version`.
pub fn with_change_set(version: BookVersion, id: &Revision) -> BookVersion {
    let count = version.0 / CHECKSUMS;
    let sum = version.0 % CHECKSUMS;
    BookVersion((count + 1) * CHECKSUMS + (sum + checksum(id)) % CHECKSUMS)
}

/// Returns the version of the price book that consists of these change sets.
pub fn book_version<'a>(ids: impl IntoIterator<Item = &'a Revision>) -> BookVersion {
    ids.into_iter().fold(BookVersion(0), with_change_set)
}

pub(crate) fn part_key(lane: LaneId, seq: Seq) -> Vec<u8> {
    [lane.0.as_slice(), &seq.to_be_bytes()].concat()
}

fn scheduled_key(id: &Revision) -> Vec<u8> {
    [b"scheduled/".as_slice(), &encode(id)].concat()
}

fn canceled_key(id: &Revision) -> Vec<u8> {
    [b"canceled/".as_slice(), &encode(id)].concat()
}

fn author_key(id: Revision) -> Vec<u8> {
    [b"author/".as_slice(), &encode(&(id.ms, id.lane))].concat()
}

/// Picks `count` ids whose checksums add up to `sum`, taking the first few of each chain.
fn pick_newest(
    chains: &[Vec<(Revision, u64)>],
    count: usize,
    sum: u64,
    steps_left: &mut u32,
) -> Option<BTreeSet<Revision>> {
    let Some((chain, others)) = chains.split_first() else {
        return (count == 0 && sum == 0).then(BTreeSet::new);
    };

    let available: usize = others.iter().map(Vec::len).sum();
    for taken in count.saturating_sub(available)..=count.min(chain.len()) {
        *steps_left = steps_left.checked_sub(1)?;
        let picked = &chain[..taken];
        let part = picked.iter().map(|(_, checksum)| checksum).sum::<u64>() % CHECKSUMS;
        let rest = (sum + CHECKSUMS - part) % CHECKSUMS;
        if let Some(mut found) = pick_newest(others, count - taken, rest, steps_left) {
            found.extend(picked.iter().map(|(id, _)| *id));
            debug_assert_eq!(found.len(), count, "no change set is picked twice");
            return Some(found);
        }
    }
    None
}

impl StoreView<'_> {
    pub(crate) fn book_head(&self) -> Result<BookHead> {
        self.row_or_default(Table::Book, HEAD_KEY)
    }

    fn recent_change_sets(&self) -> Result<BTreeSet<Revision>> {
        self.row_or_default(Table::Book, RECENT_KEY)
    }

    /// Returns the ids of the change sets that are waiting for their start time, which is the id's time.
    pub fn scheduled_change_sets(&self) -> Result<BTreeSet<Revision>> {
        Ok(self.book_head()?.scheduled)
    }

    /// Returns a change set that is waiting for its start time, including the changes in its parts.
    pub fn scheduled_change_set(&self, id: &Revision) -> Result<Option<ChangeSet>> {
        let stored = self.row::<ScheduledSet>(Table::Book, scheduled_key(id))?;
        let Some(((lane, _), mut set)) = stored else {
            return Ok(None);
        };

        let mut bytes = Vec::new();
        for seq in std::mem::take(&mut set.parts) {
            let part = self.tables.get(Table::ChangePart, &part_key(lane, seq))?;
            bytes.extend(part.unwrap_or_default());
        }
        // A change set without parts has no bytes. Unreadable parts are reported when the set is applied.
        set.changes
            .extend(decode::<Vec<RecordChange>>(&bytes).unwrap_or_default());
        Ok(Some(set))
    }

    fn is_canceled(&self, id: &Revision) -> Result<bool> {
        Ok(id.step > 0 && self.has_row(Table::Undo, canceled_key(id))?)
    }

    /// Returns the author of the change that has this revision, or an empty string if it is unknown.
    pub(crate) fn author_of(&self, revision: Revision) -> Result<String> {
        self.row_or_default(Table::Meta, author_key(revision))
    }

    /// Returns an unused id. Ids with step 0 take effect immediately, and all others are scheduled.
    pub(crate) fn next_change_set_id(
        &self,
        lane: u32,
        now_ms: u64,
        starts_ms: Option<u64>,
    ) -> Result<Revision> {
        let mut known = self.recent_change_sets()?;
        known.append(&mut self.scheduled_change_sets()?);

        let (ms, step) = match starts_ms {
            Some(ms) => {
                let last = known.iter().rfind(|id| id.ms == ms);
                (ms, last.map_or(0, |id| id.step).saturating_add(1))
            }
            None => {
                let last = known.iter().rfind(|id| id.lane == lane && id.step == 0);
                (now_ms.max(last.map_or(0, |id| id.ms).saturating_add(1)), 0)
            }
        };

        let mut id = Revision {
            ms,
            step,
            lane,
            ..Revision::default()
        };
        while id.step < u32::MAX && self.is_canceled(&id)? {
            id.step += 1;
        }
        debug_assert_eq!(
            id.step > 0,
            starts_ms.is_some(),
            "only a scheduled change set has a step"
        );
        Ok(id)
    }

    /// Returns the change sets that are in effect but are not part of `version`.
    ///
    /// If `version` includes change sets that this lane lacks, or is very old, the result is the newest
    /// change sets by which the two versions differ in number.
    pub fn change_sets_since(&self, version: BookVersion) -> Result<BTreeSet<Revision>> {
        let now = self.book_head()?.version.0;
        let count = (now / CHECKSUMS).saturating_sub(version.0 / CHECKSUMS);
        if count == 0 {
            return Ok(BTreeSet::new());
        }

        let count = usize::try_from(count).unwrap_or(usize::MAX);
        let sum = (now % CHECKSUMS + CHECKSUMS - version.0 % CHECKSUMS) % CHECKSUMS;
        let recent = self.recent_change_sets()?;
        let newest = BTreeSet::from_iter(recent.iter().rev().take(count).copied());
        if newest.iter().map(checksum).sum::<u64>() % CHECKSUMS == sum {
            return Ok(newest);
        }

        // A lane's change sets take effect in order, so a version lacks only the newest ones of each lane.
        let mut chains: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for id in recent.iter().rev() {
            let chain = chains.entry((id.lane, id.step > 0)).or_default();
            chain.push((*id, checksum(id)));
        }

        let chains = Vec::from_iter(chains.into_values());
        let mut steps_left = SEARCH_STEPS_MAX;
        Ok(pick_newest(&chains, count, sum, &mut steps_left).unwrap_or(newest))
    }
}

/// Applies an edit without journaling it, as if lane 1 had made it at `now_ms`. This is for previews and
/// tests, so `tables` also serve as the customer directory. The inner error is the reason for refusing the edit.
pub fn apply_edit(
    tables: &mut dyn Tables,
    index: u64,
    edit: Edit,
    now_ms: u64,
) -> Result<Result<BookVersion, String>> {
    let store = StoreView::new(tables);
    let customers = match store.records_for_edit(&edit, store.own_id()?, now_ms)? {
        Ok(customers) => customers,
        Err(reason) => return Ok(Err(reason)),
    };
    let set = match store.prepare_change_set(edit, 1, now_ms)? {
        Ok(set) => set,
        Err(reason) => return Ok(Err(reason)),
    };

    let mut hashed = HashedTables::new(tables)?;
    let mut rules = Rules::new(&mut hashed, index);
    for record in customers {
        rules.put_row(Table::Customer, &record.id.0, &record)?;
    }
    rules.receive_change_set((LaneId([0; 16]), index), &set)?;
    hashed.save_hash(index)?;
    Ok(Ok(StoreView::new(tables).version()))
}

impl Rules<'_> {
    /// Applies a fact that concerns change sets. Other facts are ignored.
    pub fn apply_change_fact(&mut self, entry: &Entry, fact: &Fact) -> Result<()> {
        match fact {
            Fact::ChangePart(bytes) => {
                let key = part_key(entry.lane, entry.seq);
                self.tables.set(Table::ChangePart, &key, Some(bytes))
            }
            Fact::ChangeSet(set) => self.receive_change_set(entry.id(), set),
            Fact::ChangeSetDue { id } => self.start_change_set(id),
            Fact::LaneStarted { .. } => self.discard_abandoned_parts(entry.lane),
            _ => Ok(()),
        }
    }

    pub fn update_head<T>(&mut self, update: impl FnOnce(&mut BookHead) -> T) -> Result<T> {
        let mut head = self.view().book_head()?;
        let result = update(&mut head);
        self.put_row(Table::Book, HEAD_KEY, &head)?;
        Ok(result)
    }

    fn receive_change_set(&mut self, entry: (LaneId, Seq), set: &ChangeSet) -> Result<()> {
        let (lane, _) = entry;
        if let Some(form) = &set.form {
            self.record_form(form, set.id)?;
            if let Some(id) = &form.cancels {
                self.cancel_change_set(id)?;
            }
        }

        if self.view().is_canceled(&set.id)? {
            return self.take_parts(lane, &set.parts).map(drop);
        }

        if set.is_scheduled() && !self.update_head(|head| head.due.remove(&set.id))? {
            self.update_head(|head| head.scheduled.insert(set.id))?;
            return self.put_row(Table::Book, scheduled_key(&set.id), &(entry, set));
        }

        if failpoints::is("change-set-applied-twice") && self.view().item_count()? > 0 {
            self.take_effect(entry, set)?;
        }
        self.take_effect(entry, set)
    }

    /// Keeps a scheduled change set from starting, even if it has not arrived yet.
    fn cancel_change_set(&mut self, id: &Revision) -> Result<()> {
        let key = scheduled_key(id);
        if let Some(((lane, _), set)) = self.row::<ScheduledSet>(Table::Book, &key)? {
            self.remove_row(Table::Book, &key)?;
            self.take_parts(lane, &set.parts)?;
        }
        self.update_head(|head| {
            head.scheduled.remove(id);
            head.due.remove(id);
        })?;
        self.put_row(Table::Undo, canceled_key(id), &true)
    }

    fn start_change_set(&mut self, id: &Revision) -> Result<()> {
        if self.view().is_canceled(id)? {
            return Ok(());
        }

        let key = scheduled_key(id);
        if let Some((entry, set)) = self.row::<ScheduledSet>(Table::Book, &key)? {
            self.remove_row(Table::Book, &key)?;
            self.update_head(|head| head.scheduled.remove(id))?;
            self.take_effect(entry, &set)?;
        } else if !self.view().recent_change_sets()?.contains(id) {
            self.update_head(|head| head.due.insert(*id))?;
        }
        Ok(())
    }

    fn take_effect(&mut self, entry: (LaneId, Seq), set: &ChangeSet) -> Result<()> {
        let (lane, _) = entry;
        if self.is_tentative && set.stock_import.is_none() {
            return Ok(());
        }

        let Some(from_parts) = self.take_parts(lane, &set.parts)? else {
            let lane = self.lane_number(lane)?;
            let reason = "a change set is incomplete";
            let unreadable = exception::Unreadable { lane, reason }.note();
            return self.raise_for_store(ExceptionKind::UnreadableFact, unreadable);
        };

        let mut recent = self.view().recent_change_sets()?;
        recent.insert(set.id);
        if recent.len() > RECENT_MAX {
            recent.pop_first();
        }
        self.put_row(Table::Book, RECENT_KEY, &recent)?;
        self.put_row(Table::Meta, author_key(set.id), &set.author)?;

        let changes = set.changes.iter().chain(&from_parts);
        let mut changes =
            Vec::from_iter(changes.filter(|change| {
                !self.is_tentative || matches!(change.record, Record::Stock { .. })
            }));

        // The author has validated the records, but a damaged or modified lane may not have.
        let mut invalid = None;
        changes.retain(|change| {
            if let Err(error) = change.record.validate() {
                invalid = Some(error.0);
                return false;
            }
            true
        });
        if let Some(reason) = invalid {
            let lane = self.lane_number(lane)?;
            let unreadable = exception::Unreadable { lane, reason }.note();
            self.raise_for_store(ExceptionKind::UnreadableFact, unreadable)?;
        }

        if failpoints::is("change-set-half-applied") && self.view().item_count()? > 0 {
            changes.truncate(changes.len().div_ceil(2));
        }

        // A label is an observation of a shelf, which nobody reviews or undoes.
        let mut edits = changes.clone();
        edits.retain(|change| !matches!(change.record, Record::Label(_)));
        let mut access = None;
        if !edits.is_empty() || changes.is_empty() || !set.credentials.is_empty() {
            access = self.log_change_set(lane, set, &edits)?;
        }
        self.record_replaced(set, &edits)?;

        let conflicts = self.merge_changes(set.id, set.source, &changes)?;
        self.import_stock(set, &changes)?;
        self.merge_credentials(set)?;
        self.keep_a_manager(set)?;
        self.log_access(entry, set, &changes)?;
        if let Some(before) = access {
            self.report_access_since(&before, lane, set)?;
        }

        self.update_head(|head| head.version = with_change_set(head.version, &set.id))?;

        if let ChangeSource::Publication {
            number,
            after,
            at_ms,
        } = set.source
            && self.record_publication(number, after)?
        {
            self.report_conflicts(conflicts, at_ms)?;
            if let Some(note) = set.rejected.clone() {
                self.raise_for_store(ExceptionKind::RecordsRejected, note)?;
            }
        } else if matches!(set.source, ChangeSource::Announced { .. }) {
            self.report_conflicts(conflicts, set.id.ms)?;
        }
        Ok(())
    }

    /// Removes and decodes the parts of a change set. Returns `None` if one is missing or unreadable.
    fn take_parts(&mut self, lane: LaneId, parts: &[Seq]) -> Result<Option<Vec<RecordChange>>> {
        if parts.is_empty() {
            return Ok(Some(Vec::new()));
        }

        let mut bytes = Vec::new();
        for key in parts.iter().map(|seq| part_key(lane, *seq)) {
            let Some(part) = self.tables.get(Table::ChangePart, &key)? else {
                return Ok(None);
            };
            bytes.extend(part);
            self.remove_row(Table::ChangePart, &key)?;
        }
        Ok(decode(&bytes).ok())
    }

    /// Deletes the parts of the change sets that a lane did not finish before it restarted.
    fn discard_abandoned_parts(&mut self, lane: LaneId) -> Result<()> {
        let rows = self
            .tables
            .scan(Table::ChangePart, &lane.0, LISTING_ROWS_MAX)?;
        let keys = rows.into_iter().map(|(key, _)| key);
        let mut abandoned = BTreeSet::from_iter(keys.filter(|key| key.starts_with(&lane.0)));

        for id in self.view().scheduled_change_sets()? {
            let scheduled = self.row::<ScheduledSet>(Table::Book, scheduled_key(&id))?;
            if let Some(((lane, _), set)) = scheduled {
                for seq in set.parts {
                    abandoned.remove(&part_key(lane, seq));
                }
            }
        }

        abandoned
            .iter()
            .try_for_each(|key| self.remove_row(Table::ChangePart, key))
    }
}
