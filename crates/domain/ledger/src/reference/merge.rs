//! Merges the changes of a change set into the store's records.
//!
//! Invariant: each field has the value with the highest [`Revision`], so the records do not depend on the
//! order in which change sets are applied, or on how often a change is applied. Only exceptions do.

use catalog::{
    BookVersion, Employee, EmployeeId, Item, ItemCode, ItemId, PromotionRecord, Recall, Record,
    Role, Settings,
};
use i18n::exception;
use money::UnitPrice;
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::reference::conflicts::Conflict;
use crate::state::store::{SETTINGS_KEY, encode, row};
use crate::{
    ChangeSet, ChangeSource, ExceptionKind, RecordChange, Result, Revision, Revisions, StoreView,
    Table,
};

/// The number of prices to keep for each item, so that an open cart can still be priced with the version it
/// started with.
pub const PRICES_KEPT: usize = 9;
/// The number of versions to keep of each promotion, for the same reason.
const PROMOTIONS_KEPT: usize = 16;
/// The key of the manager who was removed last, with the id of the change set that removed them.
const REMOVED_MANAGER_KEY: &[u8] = b"removed-manager";

/// The write history of a record.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct RecordHistory {
    pub revisions: Revisions,
    /// An item's latest prices in ascending order of revision, each with the id of its change set.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    prices: Vec<(Revision, Revision, UnitPrice)>,
    /// A promotion's latest versions, in the same form.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    promotions: Vec<(Revision, Revision, PromotionRecord)>,
}

impl RecordHistory {
    /// Keeps a written price or promotion for carts that pin it, even if a later one is in effect.
    fn keep_for_carts(&mut self, set: Revision, change: &RecordChange) {
        match &change.record {
            Record::Item(item) if change.revisions.of(Record::PRICE) != Revision::default() => {
                let prices = &mut self.prices;
                prices.push((change.revisions.of(Record::PRICE), set, item.exact_price()));
                prices.sort_by_key(|(revision, set, _)| (*revision, *set));
                prices.drain(..prices.len().saturating_sub(PRICES_KEPT));
            }
            Record::Promotion(promotion) => {
                let versions = &mut self.promotions;
                versions.push((change.revisions.of(Record::WHOLE), set, promotion.clone()));
                versions.sort_by_key(|(revision, set, _)| (*revision, *set));
                versions.drain(..versions.len().saturating_sub(PROMOTIONS_KEPT));
            }
            _ => {}
        }
    }
}

impl From<Revisions> for RecordHistory {
    fn from(revisions: Revisions) -> RecordHistory {
        RecordHistory {
            revisions,
            ..RecordHistory::default()
        }
    }
}

/// The items that claim a code, in ascending order of revision. The last one holds the code.
type Claims = Vec<(Revision, ItemId)>;

/// Returns a record's table and its key in that table. Patches have neither, because lanes convert them to
/// complete records before journaling them. Customers have neither, because they are never journaled.
pub(crate) fn record_key(record: &Record) -> Option<(Table, Vec<u8>)> {
    let (table, id) = match record {
        Record::Item(item) => (Table::Item, item.id.0.as_bytes()),
        Record::Department(one) => (Table::Department, one.id.0.as_bytes()),
        Record::Tax(tax) => (Table::Tax, tax.id.0.as_bytes()),
        Record::Employee(one) => (Table::Employee, one.id.0.as_bytes()),
        Record::Promotion(one) => (Table::Promotions, one.id.as_bytes()),
        Record::Settings(_) => (Table::Settings, SETTINGS_KEY),
        Record::Recall(recall) => (Table::Recall, recall.item.0.as_bytes()),
        Record::Photo(photo) => (Table::Photo, photo.item.0.as_bytes()),
        Record::Stock { item, .. } => (Table::Stock, item.0.as_bytes()),
        Record::Customer(_) | Record::Row(_) | Record::SettingsPatch(_) | Record::Promotions(_) => {
            return None;
        }
    };
    Some((table, id.to_vec()))
}

fn history_key(record: &Record) -> (Table, Vec<u8>) {
    let key = record_key(record).map(|(table, id)| [&[table as u8], id.as_slice()].concat());
    (Table::RecordHistory, key.unwrap_or_default())
}

/// Returns `old` with the fields of `change` that have a higher revision than in `known`.
fn merge_fields(old: &Record, known: &Revisions, change: &RecordChange) -> Record {
    let mut merged = old.clone();
    let fields = old.compare_fields(&change.record).into_iter();
    for (field, _) in fields.filter(|(_, differs)| *differs) {
        let written = change.revisions.of(&field);
        let known = known.of(&field);
        if written == Revision::default() {
            continue;
        }

        if written > known || failpoints::is("late-change-overwrites-newer") {
            merged.copy_field(&change.record, &field);
        } else if written == known {
            // Two lanes merged the same publication with different data, so any fixed choice will do.
            let mut other = merged.clone();
            other.copy_field(&change.record, &field);
            merged = std::cmp::min_by_key(merged, other, encode);
        }
    }
    merged
}

impl StoreView<'_> {
    pub(crate) fn record_history(&self, record: &Record) -> Result<RecordHistory> {
        let (table, key) = history_key(record);
        Ok(self.row(table, &key)?.unwrap_or_default())
    }

    /// Returns the stored version of a record.
    pub(crate) fn stored_record(&self, record: &Record) -> Result<Option<Record>> {
        let Some((table, key)) = record_key(record) else {
            return Ok(None);
        };

        let tables = self.tables;
        Ok(match record {
            Record::Item(_) => row(tables, table, &key)?.map(Record::Item),
            Record::Department(_) => row(tables, table, &key)?.map(Record::Department),
            Record::Tax(_) => row(tables, table, &key)?.map(Record::Tax),
            Record::Employee(one) => self.employee_in_effect(&one.id)?.map(Record::Employee),
            Record::Recall(_) => row(tables, table, &key)?.map(Record::Recall),
            Record::Photo(photo) => Some(Record::Photo(self.photo(&photo.item)?)),
            Record::Promotion(_) => row(tables, table, &key)?.map(Record::Promotion),
            Record::Settings(_) => {
                let stored: Option<Settings> = row(tables, table, &key)?;
                Some(Record::Settings(stored.unwrap_or_default()))
            }
            Record::Stock { .. }
            | Record::Customer(_)
            | Record::Row(_)
            | Record::Promotions(_)
            | Record::SettingsPatch(_) => None,
        })
    }

    /// Returns an item's photo, which is empty if it has none.
    pub fn photo(&self, item: &ItemId) -> Result<catalog::ItemPhoto> {
        let stored = self.row(Table::Photo, item.0.as_bytes())?;
        Ok(stored.unwrap_or_else(|| catalog::ItemPhoto::removed(item.clone())))
    }

    /// Returns the records as they would be after applying `changes`.
    pub fn preview_changes(&self, changes: &[RecordChange]) -> Result<Vec<Record>> {
        let preview = |change: &RecordChange| {
            let known = self.record_history(&change.record)?.revisions;
            let old = self.stored_record(&change.record)?;
            Ok(old.map_or_else(
                || change.record.clone(),
                |old| merge_fields(&old, &known, change),
            ))
        };
        changes.iter().map(preview).collect()
    }

    pub(crate) fn code_holder(&self, code: &ItemCode) -> Result<Option<ItemId>> {
        let claims: Option<Claims> = self.row(Table::Code, code.key().as_bytes())?;
        Ok(claims
            .and_then(|mut claims| claims.pop())
            .map(|(_, item)| item))
    }

    /// Returns an item's price at a price book version. For a version older than the price history, returns
    /// the oldest known price.
    pub(crate) fn pinned_price(&self, item: &Item, version: BookVersion) -> Result<UnitPrice> {
        let ignored = self.change_sets_since(version)?;
        if ignored.is_empty() {
            return Ok(item.exact_price());
        }

        let prices = self.record_history(&Record::Item(item.clone()))?.prices;
        let pinned = prices.iter().rfind(|(_, set, _)| !ignored.contains(set));
        let price = pinned.or(prices.first()).map(|(_, _, price)| *price);
        Ok(price
            .filter(|price| price.ceiling.currency() == item.price.currency())
            .unwrap_or(item.exact_price()))
    }

    /// Returns the promotion records that are in effect, in order of id.
    pub fn promotion_records(&self) -> Result<Vec<PromotionRecord>> {
        let mut all: Vec<PromotionRecord> = self.list_rows(Table::Promotions)?;
        all.retain(|it| !it.is_removed());
        Ok(all)
    }

    /// Returns the promotion records that a file imported at the store replaces.
    pub fn own_promotions(&self) -> Result<Vec<PromotionRecord>> {
        let mut own = Vec::new();
        for record in self.promotion_records()? {
            let history = self.record_history(&Record::Promotion(record.clone()))?;
            if history.revisions.latest().is_local {
                own.push(record);
            }
        }
        Ok(own)
    }

    /// Returns the promotions that were in effect at a price book version as a file, if there were any.
    pub fn promotions_at(&self, version: BookVersion) -> Result<Option<String>> {
        let ignored = self.change_sets_since(version)?;
        let mut records: Vec<PromotionRecord> = self.list_rows(Table::Promotions)?;

        if !ignored.is_empty() {
            for record in std::mem::take(&mut records) {
                let versions = self.record_history(&Record::Promotion(record))?.promotions;
                let pinned = versions
                    .into_iter()
                    .rfind(|(_, set, _)| !ignored.contains(set));
                records.extend(pinned.map(|(_, _, record)| record));
            }
        }

        records.retain(|it| !it.is_removed());
        Ok((!records.is_empty()).then(|| promotions::assemble(&records)))
    }

    /// Returns the manager who stays in office because concurrent change sets removed all managers. In a
    /// store without a manager, anyone could make changes.
    fn caretaker(&self) -> Result<Option<EmployeeId>> {
        let removed: Option<(Revision, EmployeeId)> = self.row(Table::Book, REMOVED_MANAGER_KEY)?;
        let Some((_, manager)) = removed else {
            return Ok(None);
        };
        let stored: Vec<Employee> = self.list_rows(Table::Employee)?;
        Ok((!stored.iter().any(Employee::is_active_manager)).then_some(manager))
    }

    pub(crate) fn employee_in_effect(&self, id: &EmployeeId) -> Result<Option<Employee>> {
        let stored: Option<Employee> = self.row(Table::Employee, id.0.as_bytes())?;
        let removed: Option<(Revision, EmployeeId)> = self.row(Table::Book, REMOVED_MANAGER_KEY)?;
        if removed.is_none_or(|(_, manager)| manager != *id) {
            return Ok(stored);
        }
        Ok(self.employees()?.into_iter().find(|one| one.id == *id))
    }

    pub fn employees(&self) -> Result<Vec<Employee>> {
        let mut all: Vec<Employee> = self.list_rows(Table::Employee)?;
        let caretaker = self.caretaker()?;
        for one in all
            .iter_mut()
            .filter(|one| Some(&one.id) == caretaker.as_ref())
        {
            one.role = Role::Manager;
            one.left = false;
        }
        Ok(all)
    }
}

impl Rules<'_, '_> {
    /// Merges changes into the store's records, and returns their conflicts with local changes.
    pub(crate) fn merge_changes(
        &mut self,
        set: &ChangeSet,
        changes: &[&RecordChange],
    ) -> Result<Vec<Conflict>> {
        let mut conflicts = Vec::new();
        let mut new_items = 0;
        let is_merged = |change: &&&RecordChange| !matches!(change.record, Record::Stock { .. });
        for change in changes.iter().filter(is_merged) {
            let store = self.view();
            let old = match &change.record {
                // Merge with the stored employee, even if they stay in office as the last manager.
                Record::Employee(one) => self
                    .row(Table::Employee, one.id.0.as_bytes())?
                    .map(Record::Employee),
                other => store.stored_record(other)?,
            };

            let mut history = store.record_history(&change.record)?;
            let new = match &old {
                Some(old) => Some(merge_fields(old, &history.revisions, change)),
                // A lifted recall has revisions but no row.
                None => (change.revisions.latest() >= history.revisions.latest())
                    .then(|| change.record.clone()),
            };

            if let (Some(old), Some(new), ChangeSource::Publication { at_ms, .. }) =
                (&old, &new, set.source)
            {
                conflicts.extend(store.find_conflict(
                    (old, new),
                    &history.revisions,
                    change,
                    at_ms,
                )?);
            }

            new_items += u64::from(old.is_none() && matches!(new, Some(Record::Item(_))));
            let old_codes = history.revisions.of(Record::CODES);
            history.revisions.merge(&change.revisions);
            history.keep_for_carts(set.id, change);

            let codes = history.revisions.of(Record::CODES);
            if let Some(Record::Item(item)) = &new
                && (codes != old_codes
                    || !matches!(&old, Some(Record::Item(old)) if old.codes == item.codes))
            {
                self.claim_codes(old.as_ref(), item, codes)?;
            }

            if let Some(new) = new.filter(|new| Some(new) != old.as_ref()) {
                self.put_record(&new)?;
            }
            self.put_history(&change.record, &history)?;
        }

        self.update_head(|head| {
            head.items += new_items + failpoints::noise("unordered-map-in-apply")
        })?;
        Ok(conflicts)
    }

    pub(crate) fn put_history(&mut self, record: &Record, history: &RecordHistory) -> Result<()> {
        let (table, key) = history_key(record);
        self.put_row(table, &key, history)
    }

    fn put_record(&mut self, record: &Record) -> Result<()> {
        let Some((table, key)) = record_key(record) else {
            return Ok(());
        };

        match record {
            Record::Item(item) => self.put_row(table, &key, item),
            Record::Department(department) => self.put_row(table, &key, department),
            Record::Tax(tax) => self.put_row(table, &key, tax),
            Record::Employee(employee) => self.put_row(table, &key, employee),
            Record::Settings(settings) => self.put_row(table, &key, settings),
            Record::Recall(Recall {
                all_lots: false,
                lots,
                ..
            }) if lots.is_empty() => self.remove_row(table, &key),
            Record::Recall(recall) => self.put_row(table, &key, recall),
            Record::Photo(photo) if photo.jpeg.is_empty() => self.remove_row(table, &key),
            Record::Photo(photo) => self.put_row(table, &key, photo),
            // A removed promotion keeps its row, because an open cart may pin an earlier version.
            Record::Promotion(promotion) => self.put_row(table, &key, promotion),
            Record::Promotions(_)
            | Record::Stock { .. }
            | Record::Customer(_)
            | Record::Row(_)
            | Record::SettingsPatch(_) => Ok(()),
        }
    }

    /// Replaces an item's claims on codes. Raises an exception if another item claims one of its new codes.
    fn claim_codes(&mut self, old: Option<&Record>, new: &Item, revision: Revision) -> Result<()> {
        let old = match old {
            Some(Record::Item(old)) => old.codes.as_slice(),
            _ => &[],
        };

        let dropped = old.iter().filter(|code| !new.codes.contains(code));
        for code in dropped.chain(&new.codes) {
            let key = code.key();
            let mut claims: Claims = self.row(Table::Code, key.as_bytes())?.unwrap_or_default();
            claims.retain(|(_, item)| *item != new.id);
            if new.codes.contains(code) {
                claims.push((revision, new.id.clone()));
                claims.sort();
            }

            if let [.., (_, before), (_, item)] = claims.as_slice()
                && !old.contains(code)
            {
                let moved = exception::CodeMoved {
                    code: &key,
                    before,
                    item,
                }
                .note();
                self.raise_for_entry(ExceptionKind::CodeMoved, None, moved)?;
            }

            let value = (!claims.is_empty()).then(|| encode(&claims));
            self.tables
                .set(Table::Code, key.as_bytes(), value.as_deref())?;
        }
        Ok(())
    }

    /// Records the manager who was removed last, and raises an exception if they have to stay in office.
    pub(crate) fn keep_a_manager(&mut self, set: &ChangeSet) -> Result<()> {
        let Some(manager) = set.removed_managers.iter().max() else {
            return Ok(());
        };

        let before = self.row(Table::Book, REMOVED_MANAGER_KEY)?;
        let last = before.max(Some((set.id, manager.clone())));
        self.put_row(Table::Book, REMOVED_MANAGER_KEY, &last)?;

        match self.view().caretaker()? {
            Some(employee) => {
                let note = exception::LastManagerStays { employee }.note();
                self.raise_for_entry(ExceptionKind::RecordConflict, None, note)
            }
            None => Ok(()),
        }
    }
}
