//! Merges the changes of a change set into the store's records.
//!
//! Invariant: the records do not depend on the order in which change sets are applied (see `slots`). Only
//! exceptions do.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    BookVersion, ConflictRule, Employee, EmployeeId, Item, ItemCode, ItemId, ItemPhoto, Layer,
    PromotionRecord, Recall, Record, RecordId, RecordKey, RecordKind, RecordSection, Reference,
    Role, Settings, TaxCategory, TaxId,
};
use i18n::exception;
use model::LocalTime;
use money::UnitPrice;

use super::duplicates::{Counterpart, SHARED_CODE_PREFIX};
use super::publish::summarize;
use crate::log::apply::Rules;
use crate::reference::conflicts::{Conflict, Contest};
use crate::reference::slots::{RecordHistory, Writer};
use crate::state::store::{SETTINGS_KEY, decode};
use crate::{
    ChangeSet, ChangeSource, ExceptionKind, RecordChange, Result, Revision, Rows, Settlement,
    StoreView, Table,
};

/// The key of the manager who was removed last, with the id of the change set that removed them.
pub(crate) const REMOVED_MANAGER_KEY: &[u8] = b"removed-manager";

/// Starts the key of each tax that the store lacks. Its row has the number of the exception about it.
const NEEDED_TAX_PREFIX: &[u8] = b"needed-tax/";

/// The items that claim a code, in ascending order of revision. The last one holds the code.
pub(super) type Claims = Vec<(Revision, ItemId)>;

/// Returns a record's table and its key in that table. Customers have neither, because they are never journaled.
pub(crate) fn record_key(record: &Record) -> Option<(Table, Vec<u8>)> {
    let (table, id) = match record {
        Record::Item(item) => (Table::Item, item.id.0.as_bytes()),
        Record::Department(one) => (Table::Department, one.id.0.as_bytes()),
        Record::Tax(tax) => (Table::Tax, tax.id.0.as_bytes()),
        Record::Employee(one) => (Table::Employee, one.id.0.as_bytes()),
        Record::Promotion(one) => (Table::Promotions, one.id.as_bytes()),
        Record::Settings(_) => (Table::Settings, SETTINGS_KEY),
        Record::Recall(recall) => return Some((Table::Recall, recall.key().into_bytes())),
        Record::Photo(photo) => (Table::Photo, photo.item.0.as_bytes()),
        Record::Label(label) => (Table::Label, label.item.0.as_bytes()),
        Record::Stock { item, .. } => (Table::Stock, item.0.as_bytes()),
        Record::Customer(_) => return None,
    };
    Some((table, id.to_vec()))
}

fn history_key(record: &Record) -> Vec<u8> {
    let key = record_key(record).map(|(table, id)| [&[table as u8], id.as_slice()].concat());
    key.unwrap_or_default()
}

/// Returns whether several items have a code that can show them to be the same goods.
fn is_shared(code: &ItemCode, claims: &Claims) -> bool {
    claims.len() > 1 && (code.is_universal() || matches!(code, ItemCode::Plu(_)))
}

/// Returns whether an item has a minimum age, but is outside the departments that the store's sales bans cover.
fn escapes_bans(item: &Item, settings: &Settings) -> bool {
    let bans = &settings.not_sold;
    let is_restricted = item.age_min.is_some() && !item.archived;
    let has_department = bans.iter().any(|it| !it.goods.departments.is_empty());

    is_restricted && has_department && bans.iter().all(|it| !it.goods.matches_item(item))
}

fn codes_revision(history: &RecordHistory) -> Revision {
    let writer = history.writer(Record::CODES, ConflictRule::HeadOffice);
    writer.map(Writer::revision).unwrap_or_default()
}

impl StoreView<'_> {
    pub(crate) fn record_history(&self, record: &Record) -> Result<RecordHistory> {
        self.row_or_default(Table::RecordHistory, history_key(record))
    }

    /// Returns whether head office has ever sent the store a value for this record.
    pub fn is_published(&self, record: &Record) -> Result<bool> {
        Ok(self.record_history(record)?.has_published())
    }

    /// Returns the taxes that may be due on goods in general: the standard one, and those that the store has set up
    /// itself. Any other was sent for particular goods.
    pub fn general_tax_candidates(&self) -> Result<Vec<TaxCategory>> {
        let mut candidates = Vec::new();
        for tax in self.taxes()? {
            if tax.id.0 == catalog::TaxId::STANDARD
                || self.record_history(&Record::Tax(tax.clone()))?.has_own()
            {
                candidates.push(tax);
            }
        }
        Ok(candidates)
    }

    /// Returns the version of a record that is in effect.
    pub fn stored_record(&self, record: &Record) -> Result<Option<Record>> {
        match record {
            Record::Employee(one) => Ok(self.employee_in_effect(&one.id)?.map(Record::Employee)),
            Record::Recall(one) => Ok(self.row(Table::Recall, one.key())?.map(Record::Recall)),
            other => self.merged_record(other),
        }
    }

    /// Returns the record with this key that is in effect. Stock and customers are not stored as records.
    pub fn record(&self, (section, id): &RecordKey) -> Result<Option<Record>> {
        let table = match section {
            RecordSection::Settings => {
                return Ok(Some(Record::Settings(Settings::clone(&self.settings()))));
            }
            RecordSection::Employees => {
                return Ok(self
                    .employee_in_effect(&id.as_str().into())?
                    .map(Record::Employee));
            }
            RecordSection::Stock | RecordSection::Customers => return Ok(None),
            RecordSection::Taxes => Table::Tax,
            RecordSection::Departments => Table::Department,
            RecordSection::Items => Table::Item,
            RecordSection::Photos => Table::Photo,
            RecordSection::Labels => Table::Label,
            RecordSection::Recalls => Table::Recall,
            RecordSection::Promotions => Table::Promotions,
        };
        let record = self.record_at(table, id.as_bytes())?;
        Ok(record.filter(|it| !matches!(it, Record::Department(one) if one.is_removed())))
    }

    /// Returns the result of a record's history, even for a lifted recall or a manager who has to stay in office.
    fn merged_record(&self, record: &Record) -> Result<Option<Record>> {
        record_key(record).map_or(Ok(None), |(table, key)| self.record_at(table, &key))
    }

    fn record_at(&self, table: Table, key: &[u8]) -> Result<Option<Record>> {
        let item = || ItemId(String::from_utf8_lossy(key).into_owned());
        Ok(match table {
            Table::Item => self.row(table, key)?.map(Record::Item),
            Table::Department => self.row(table, key)?.map(Record::Department),
            Table::Tax => self.row(table, key)?.map(Record::Tax),
            Table::Employee => self.row(table, key)?.map(Record::Employee),
            Table::Promotions => self.row(table, key)?.map(Record::Promotion),
            Table::Label => self.row(table, key)?.map(Record::Label),
            Table::Photo => Some(Record::Photo(self.photo(&item())?)),
            Table::Settings => Some(Record::Settings(self.row_or_default(table, key)?)),
            Table::Recall => {
                Some(Record::Recall(self.row(table, key)?.unwrap_or_else(|| {
                    Recall::lifted_at(&String::from_utf8_lossy(key))
                })))
            }
            _ => None,
        })
    }

    /// Returns a stored record as the layer of a [`crate::StagedPublication::view`] sees it. Like the methods of
    /// [`Reference`], this defers read errors.
    pub fn in_layer(&self, mut record: Record) -> Record {
        if let Some(layer) = self.layer
            && let Some(history) = self.defer_error(self.record_history(&record))
            && history.has_published()
        {
            history.limit_to(Some(layer), &mut record, &self.settings());
        }
        record
    }

    /// Returns an item's photo, which is empty if it has none.
    pub fn photo(&self, item: &ItemId) -> Result<ItemPhoto> {
        let stored = self.row(Table::Photo, &item.0)?;
        Ok(stored.unwrap_or_else(|| ItemPhoto::removed(item.clone())))
    }

    /// Returns the digests of all items' photos.
    pub fn photo_digests(&self) -> Result<BTreeSet<catalog::PhotoDigest>> {
        let photos = Rows::new(self.tables, Table::Photo).map(|row| decode::<ItemPhoto>(&row?.1));
        photos
            .filter_map(|photo| photo.map(|it| it.digest).transpose())
            .collect()
    }

    /// Returns the records as they would be after applying `changes`.
    pub fn preview_changes(&self, changes: &[RecordChange]) -> Result<Vec<Record>> {
        let settings = self.settings();
        let mut records = Vec::new();
        let mut published = BTreeMap::new();
        for change in changes {
            if matches!(change.record, Record::Stock { .. }) {
                records.push(change.record.clone());
                continue;
            }

            let key = record_key(&change.record);
            let (index, mut history) = match published.remove(&key) {
                Some(earlier) => earlier,
                None => {
                    let old = self.merged_record(&change.record)?;
                    records.push(old.unwrap_or_else(|| change.record.clone()));
                    (records.len() - 1, self.record_history(&change.record)?)
                }
            };
            history.add(&mut records[index], Revision::default(), change, &settings);

            // Only a publication can change a record several times.
            if change.published.is_some() {
                published.insert(key, (index, history));
            }
        }
        Ok(records)
    }

    /// Returns a record as it would be after several changes, all of which are to that record.
    pub fn preview_series(&self, changes: &[&RecordChange]) -> Result<Option<Record>> {
        let Some(first) = changes.first().map(|it| &it.record) else {
            return Ok(None);
        };

        let settings = self.settings();
        let mut record = self.merged_record(first)?.unwrap_or_else(|| first.clone());
        let mut history = self.record_history(first)?;
        for change in changes {
            debug_assert_eq!(change.record.key(), first.key());
            history.add(&mut record, Revision::default(), change, &settings);
        }
        Ok(Some(record))
    }

    /// Returns the record after a scheduled part of a publication, or `None` if that was withdrawn or is overridden.
    pub fn preview_published(&self, change: &RecordChange) -> Result<Option<Record>> {
        let old = self.merged_record(&change.record)?;
        let new = self.preview_changes(std::slice::from_ref(change))?.pop();
        Ok(new.filter(|new| Some(new) != old.as_ref()))
    }

    /// Returns the item that a code sells. The store's own labels keep their meaning whatever the chain sends.
    pub(crate) fn code_holder(&self, code: &ItemCode) -> Result<Option<ItemId>> {
        let mut claims: Claims = self.row_or_default(Table::Code, code.key())?;
        if let ItemCode::Gtin(gtin) = code
            && claims.is_empty()
            && gtin.is_in_store()
        {
            return self.in_store_holder(*gtin);
        }
        if claims.len() > 1 {
            claims.sort_by_cached_key(|(_, id)| {
                self.is_own(id) && self.item(id).is_some_and(|it| !it.archived)
            });
        }
        Ok(claims.pop().map(|(_, item)| item))
    }

    /// Returns an item's price at a price book version. For a version older than the price history, returns
    /// the oldest known price.
    pub(crate) fn pinned_price(&self, item: &Item, version: BookVersion) -> Result<UnitPrice> {
        let ignored = self.change_sets_since(version)?;
        if ignored.is_empty() {
            return Ok(item.exact_price());
        }

        let rule = self.pinned_rule(RecordKind::Prices, &ignored)?;
        let mut record = Record::Item(item.clone());
        self.record_history(&record)?
            .pin(&mut record, Record::PRICE, rule, &ignored);
        Ok(match record {
            Record::Item(pinned) if pinned.price.currency() == item.price.currency() => {
                pinned.exact_price()
            }
            _ => item.exact_price(),
        })
    }

    fn pinned_rule(&self, kind: RecordKind, ignored: &BTreeSet<Revision>) -> Result<ConflictRule> {
        let conflicts = self.settings().conflicts.clone();
        let mut record = Record::Settings(Settings {
            conflicts,
            ..Settings::default()
        });
        let history = self.record_history(&record)?;
        let was_set = history.pin(
            &mut record,
            Record::CONFLICTS,
            ConflictRule::HeadOffice,
            ignored,
        );
        Ok(match record {
            Record::Settings(pinned) if was_set => pinned.conflict_rule(kind),
            _ => Settings::default().conflict_rule(kind),
        })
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
            let rule = self.settings().conflict_rule(RecordKind::Promotions);
            if matches!(history.writer(Record::WHOLE, rule), Some(Writer::Own(_))) {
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
            let rule = self.pinned_rule(RecordKind::Promotions, &ignored)?;
            for mut record in std::mem::take(&mut records)
                .into_iter()
                .map(Record::Promotion)
            {
                let history = self.record_history(&record)?;
                if history.pin(&mut record, Record::WHOLE, rule, &ignored)
                    && let Record::Promotion(pinned) = record
                {
                    records.push(pinned);
                }
            }
        }

        records.retain(|it| !it.is_removed());
        Ok((!records.is_empty()).then(|| promotions::assemble(&records)))
    }

    /// Returns the manager who stays in office because head office or concurrent edits removed all managers. In a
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
        let stored = self.row(Table::Employee, &id.0)?;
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

impl Rules<'_> {
    /// Merges changes into the store's records, and returns their conflicts with local changes.
    pub fn merge_changes(
        &mut self,
        set: Revision,
        source: ChangeSource,
        changes: &[&RecordChange],
    ) -> Result<Vec<Conflict>> {
        let mut conflicts = Vec::new();
        let mut notices = Vec::new();
        let mut duplicates = Vec::new();
        let mut new_items = 0;
        let mut new_taxes = BTreeSet::new();
        let mut new_departments = BTreeSet::new();
        let mut named_taxes = BTreeSet::new();
        let mut needed_taxes = BTreeMap::new();
        let mut earlier_units = BTreeMap::new();
        let mut settings = self.view().settings();
        let is_first_publication = matches!(source, ChangeSource::Publication { after: 0, .. });

        for change in changes {
            if record_key(&change.record).is_none_or(|(table, _)| table == Table::Stock) {
                continue;
            }

            let store = self.view();
            let old = store.merged_record(&change.record)?;
            let mut history = store.record_history(&change.record)?;
            let mut new = old.as_ref().unwrap_or(&change.record).clone();

            let old_codes = codes_revision(&history);
            let mut contests = Contest::find(change, &new, &history, &settings);
            if is_first_publication && matches!(new, Record::Tax(_)) {
                // The manager has agreed that the store keeps its taxes when it joins.
                contests.retain(|it| !it.is_foreseen(change));
            }
            history.add(&mut new, set, change, &settings);
            store.note_arrival(&mut history, &new, change, source)?;

            // The conflicts of a repeated write were reported when it first arrived.
            if let (Some(old), Some(published)) = (&old, &change.published)
                && (is_first_publication || published.slot.origin == published.number)
            {
                conflicts.extend(store.find_conflict(old, &new, &history, change, contests)?);
            }

            // Employees also change their own PINs, which nobody is asked about.
            if let (Some(Record::Employee(old)), Record::Employee(new)) = (&old, &new)
                && source == ChangeSource::Store
                && new.pin_hash != old.pin_hash
                && new.revokes(old)
                && matches!(history.published_writer("pin_hash"), Some(Writer::Published(slot, _)) if slot.layer != Layer::Store)
            {
                notices.push(exception::PinOnlyHere { name: &new.name }.note());
            }

            if let (Some(Record::Tax(old)), Record::Tax(new), Some(_)) =
                (&old, &new, &change.published)
            {
                notices.extend(store.describe_foreign_rate(old, new)?);
            }
            if let (None, Record::Tax(tax)) = (&old, &new) {
                new_taxes.insert(tax.id.clone());
            }
            if let (None, Record::Department(department)) = (&old, &new) {
                new_departments.insert(department.id.clone());
            }
            if let Record::Item(item) = &new {
                new_items += u64::from(old.is_none());

                // Head office passes another store's item on without a review.
                let is_passed_on = matches!(source, ChangeSource::Publication { .. })
                    && change.published.is_none();
                let was_on_sale = matches!(&old, Some(Record::Item(old)) if !old.archived);
                if is_passed_on && !was_on_sale && !item.archived {
                    let is_foreign = item.tax.at_home().is_some()
                        || (new_taxes.contains(&item.tax) && !item.tax.is_untaxed());
                    let tax = if is_foreign && named_taxes.insert(item.tax.clone()) {
                        let all = store.list_rows(Table::Tax)?;
                        let sent: Option<TaxCategory> = store.row(Table::Tax, &item.tax.0)?;
                        sent.filter(|it| it.own_version(&all).is_none())
                    } else {
                        None
                    };
                    notices.extend(store.describe_arrival(item, tax));

                    if item.is_untaxed_goods() && store.would_tax(item) {
                        let name = &item.description;
                        notices.push(exception::ArrivedUntaxed { name }.note());
                    }
                }

                if is_passed_on && old.is_none() {
                    notices.extend(store.describe_lost_age(item));
                }

                // The store wrote its bans for its own departments. One example is enough for each of the chain's.
                if old.is_none()
                    && source != ChangeSource::Store
                    && escapes_bans(item, &settings)
                    && (is_passed_on || new_departments.remove(&item.department))
                {
                    let name = &item.description;
                    notices.push(exception::ArrivedUnbanned { name }.note());
                }

                let has_new_tax = !matches!(&old, Some(Record::Item(old)) if old.tax == item.tax);
                if has_new_tax
                    && change.published.is_some()
                    && !item.archived
                    && !needed_taxes.contains_key(&item.tax)
                {
                    needed_taxes.insert(item.tax.clone(), item.description.clone());
                }

                // Head office does not know the law in each store, and may not know the store's latest items.
                if let (Some(Record::Item(old)), Some(_)) = (&old, &change.published)
                    && let Some(years) = old
                        .age_min
                        .filter(|_| item.age_min < old.age_min && !item.archived)
                {
                    notices.push(
                        exception::AgeLowered {
                            name: &item.description,
                            years,
                        }
                        .note(),
                    );
                }

                if let (Some(Record::Item(old)), Some(_)) = (&old, &change.published)
                    && old.sold_by != item.sold_by
                {
                    earlier_units.entry(item.id.clone()).or_insert(old.sold_by);
                }

                let has_new_codes =
                    !matches!(&old, Some(Record::Item(old)) if old.codes == item.codes);
                if has_new_codes && change.published.is_some() {
                    // The manager has already seen the duplicates among the chain's first items.
                    let is_news = |it: &Counterpart| {
                        !is_first_publication || matches!(it, Counterpart::Namesake { .. })
                    };
                    for counterpart in store.counterparts(item)?.into_iter().filter(is_news) {
                        notices.push(counterpart.describe(item));
                        if let Counterpart::Duplicate(own) = counterpart {
                            duplicates.push(own);
                        }
                    }
                }

                let codes = codes_revision(&history);
                if codes != old_codes || has_new_codes {
                    self.claim_codes(old.as_ref(), item, codes)?;
                }
            }

            if Some(&new) != old.as_ref() || matches!(new, Record::Settings(_)) {
                self.put_record(&new)?;
            }
            self.put_history(&new, &history)?;
            if let Record::Item(item) = &change.record
                && item.ean_codes().next().is_none()
            {
                self.claim_in_store_code(&item.id, set)?;
            }
            if let Record::Item(item) = &new {
                let replaced_by = match &old {
                    Some(Record::Item(old)) => old.replacement(),
                    _ => None,
                };
                self.index_replacement(replaced_by, item)?;
                self.index_copy(&item.id)?;
            }

            if matches!(new, Record::Settings(_)) {
                self.settle_excess_exposure(LocalTime::utc(set.ms))?;
            }
            if let Record::Settings(new) = new
                && new.conflicts != settings.conflicts
            {
                self.apply_conflict_rules(&new)?;
                settings = new.into();
            }
        }

        // A withdrawal takes several steps, and only its result counts.
        for (id, unit) in earlier_units {
            let store = self.view();
            if let Some(item) = store.item(&id)
                && item.sold_by != unit
                && store.has_stock(&id)
            {
                let name = &item.description;
                notices.insert(0, i18n::admin::UnitChanged { name }.note());
            }
        }

        // Head office asks about this too, but cannot know what a store has scheduled while it was offline.
        if !duplicates.is_empty() {
            let scheduled = self.view().scheduled_items()?;
            duplicates.retain(|own| scheduled.contains(&own.id));
        }
        if let Some(first) = duplicates.first() {
            let dropped = i18n::admin::DropsScheduled {
                count: duplicates.len(),
                name: &first.description,
            };
            notices.insert(0, dropped.note());
        }

        self.report_needed_taxes(&needed_taxes, &new_taxes, set)?;
        if let Some(message) = summarize(notices.into_iter()) {
            self.raise_for_store(ExceptionKind::CodeMoved, message)?;
        }

        self.update_head(|head| {
            head.items += new_items + failpoints::noise("unordered-map-in-apply")
        })?;
        Ok(conflicts)
    }

    /// Raises one exception for each tax that items name but the store lacks, and settles those of the `added` taxes.
    fn report_needed_taxes(
        &mut self,
        named: &BTreeMap<TaxId, String>,
        added: &BTreeSet<TaxId>,
        set: Revision,
    ) -> Result<()> {
        let key = |tax: &TaxId| [NEEDED_TAX_PREFIX, tax.0.as_bytes()].concat();

        for tax in added {
            if let Some(number) = self.view().row(Table::Meta, key(tax))? {
                let settlement = Settlement::by_rule(LocalTime::utc(set.ms), "The tax was added.");
                self.record_settlement(number, &settlement)?;
                self.remove_row(Table::Meta, key(tax))?;
            }
        }

        for (tax, name) in named {
            let store = self.view();
            let is_reported = match store.row(Table::Meta, key(tax))? {
                Some(number) => store.is_exception_open(number)?,
                None => false,
            };
            if is_reported || tax.is_untaxed() || store.has_row(Table::Tax, &tax.0)? {
                continue;
            }

            let message = exception::TaxNeeded { name, tax }.note();
            let number = self.raise_exception(ExceptionKind::CodeMoved, None, None, message)?;
            self.put_row(Table::Meta, key(tax), &number)?;
        }
        Ok(())
    }

    /// Resolves every published record again, after the conflict rules have changed.
    fn apply_conflict_rules(&mut self, settings: &Settings) -> Result<()> {
        let store = self.view();
        let mut changed = Vec::new();
        for found in Rows::new(store.tables, Table::RecordHistory) {
            let (key, value) = found?;
            let mut history: RecordHistory = decode(&value)?;
            if history.has_published()
                && let Some((tag, id)) = key.split_first()
                && let Some(table) = Table::ALL.into_iter().find(|table| *table as u8 == *tag)
                && let Some(old) = store.record_at(table, id)?
            {
                let mut new = old.clone();
                history.resolve(&mut new, settings);
                if new != old {
                    changed.push((new, history));
                }
            }
        }

        for (record, history) in changed {
            self.put_record(&record)?;
            self.put_history(&record, &history)?;
        }
        Ok(())
    }

    /// Stores a record, and forgets every write to it.
    pub fn reset_record(&mut self, record: &Record) -> Result<()> {
        self.put_record(record)?;
        self.remove_row(Table::RecordHistory, history_key(record))
    }

    fn put_history(&mut self, record: &Record, history: &RecordHistory) -> Result<()> {
        self.put_row(Table::RecordHistory, history_key(record), history)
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
            Record::Photo(photo) if photo.digest.is_none() => self.remove_row(table, &key),
            Record::Photo(photo) => self.put_row(table, &key, photo),
            Record::Label(label) => self.put_row(table, &key, label),
            // A removed promotion keeps its row, because an open cart may pin an earlier version.
            Record::Promotion(promotion) => self.put_row(table, &key, promotion),
            Record::Stock { .. } | Record::Customer(_) => Ok(()),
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
            let mut claims: Claims = self.row_or_default(Table::Code, &key)?;
            let was_shared = is_shared(code, &claims);
            claims.retain(|(_, item)| *item != new.id);
            if new.codes.contains(code) {
                claims.push((revision, new.id.clone()));
                claims.sort();
            }

            if let [.., (_, before), (_, item)] = claims.as_slice()
                && !old.contains(code)
                && self.view().is_own(before) == self.view().is_own(item)
            {
                let moved = exception::CodeMoved {
                    code: &key,
                    before: before.number(),
                    item: item.number(),
                }
                .note();
                self.raise_for_store(ExceptionKind::CodeMoved, moved)?;
            }

            self.put_or_remove_row(Table::Code, &key, &claims, !claims.is_empty())?;

            if is_shared(code, &claims) != was_shared {
                let key = [SHARED_CODE_PREFIX, key.as_bytes()].concat();
                self.put_or_remove_row(Table::Book, &key, &(), !was_shared)?;
            }
        }
        Ok(())
    }

    /// Records the manager who was removed last, and raises an exception if they have to stay in office.
    pub fn keep_a_manager(&mut self, set: &ChangeSet) -> Result<()> {
        let Some(manager) = set.removed_managers.iter().max() else {
            return Ok(());
        };

        let before = self.row(Table::Book, REMOVED_MANAGER_KEY)?;
        let last = before.max(Some((set.id, manager.clone())));
        self.put_row(Table::Book, REMOVED_MANAGER_KEY, &last)?;

        match self.view().caretaker()? {
            Some(employee) => {
                let note = exception::LastManagerStays { employee }.note();
                self.raise_for_store(ExceptionKind::RecordConflict, note)
            }
            None => Ok(()),
        }
    }
}
