//! Turns the files of a request into writes, by merging them with the records of one scope.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use admin::AdminState;
use catalog::{
    Department, DepartmentId, Employee, EmployeeId, FilePart, ImportKind, Item, ItemCode, ItemId,
    LayerWrite, Merger, PromotionRecord, Record, RecordId, RecordKey, RecordSection, RecordWrite,
    Reference, RowPatch, Settings, TaxCategory, TaxId,
};
use itertools::Itertools;

use super::PublishScope;
use super::identities::RecallDoubts;
use super::plan::held;
use super::records::indexable_key;
use super::state::{LOOKUPS_MAX, ScopeState, lookups};
use crate::{HqError, Result, bail};

/// The number of ids that the reason for leaving out a row suggests.
const IDS_SHOWN: usize = 3;

/// The writes that a request's files ask of a scope.
#[derive(Default)]
pub(super) struct FileWrites {
    /// One write for each record and [`is_after_lifts`], by the `valid_from` of its rows.
    pub writes: BTreeMap<Option<String>, BTreeMap<(RecordKey, bool), RecordWrite>>,
    /// The promotions that a file drops. Their slots are cleared, so that a wider scope's version applies again.
    pub dropped: BTreeSet<RecordKey>,
    /// A note for each cell that was left out.
    pub omissions: Vec<String>,
    /// The doubts about the rows.
    pub questions: Vec<admin::Question>,
    recall_doubts: RecallDoubts,
    /// The number of items that get their first quantity, as far as head office knows.
    opened_stocks: usize,
    is_scheduled: bool,
    /// For each part, the key of its record or the reason why it was left out.
    pub parts: Vec<std::result::Result<RecordKey, String>>,
}

/// A scope's records, as the earlier rows leave them.
struct Staged<'a, 't> {
    state: &'a ScopeState<'t>,
    /// The scope's only store, which also has the items that were shipped there. Otherwise, the same as `state`.
    store: &'a ScopeState<'t>,
    settings: Arc<Settings>,
    records: BTreeMap<RecordKey, Record>,
    codes: BTreeMap<ItemCode, ItemId>,
}

impl Staged<'_, '_> {
    fn find(&self, section: RecordSection, id: &str) -> Option<Record> {
        match self.records.get(&(section, id.to_owned())) {
            Some(staged) => Some(staged.clone()),
            // Some of the stores may lack a department that head office has only borrowed from one of them.
            None if section == RecordSection::Departments
                && !self.state.is_published(section, id) =>
            {
                None
            }
            None if section == RecordSection::Items => self
                .state
                .find(section, id)
                .or_else(|| self.shipped(id).map(Record::Item)),
            None => self.state.find(section, id),
        }
    }

    /// Returns an item that was shipped to the only store of a region.
    fn shipped(&self, id: &str) -> Option<Item> {
        let id = ItemId::from(id);
        id.is_from_a_store().then(|| self.store.item(&id))?
    }

    fn stage(&mut self, key: &RecordKey, write: &RecordWrite) {
        let before = match key.0 {
            RecordSection::Settings => Some(Record::Settings(Settings::clone(&self.settings))),
            RecordSection::Stock | RecordSection::Recalls => return,
            section => self.find(section, &key.1),
        };

        match write.apply(before.as_ref()) {
            Some(Record::Settings(settings)) => self.settings = Arc::new(settings),
            Some(record) => {
                if let Record::Item(item) = &record {
                    self.codes.extend(
                        item.codes
                            .iter()
                            .map(|code| (code.clone(), item.id.clone())),
                    );
                }
                self.records.insert(key.clone(), record);
            }
            None => {}
        }
    }

    /// Returns the items of single stores that a row refers to by a barcode that the scope lacks.
    fn holders_in_stores(
        &self,
        row: &RowPatch,
        in_stores: &BTreeMap<ItemCode, Vec<ItemId>>,
    ) -> Result<Vec<ItemId>> {
        let Some(code) = row
            .barcode_key()
            .filter(|code| self.item_by_code(code).is_none())
        else {
            return Ok(Vec::new());
        };

        let ids = in_stores.get(&code).map_or(&[][..], Vec::as_slice);
        let holders = self.state.borrow_holders(&code, ids)?;
        let mut holders = Vec::from_iter(holders.into_iter().map(|it| it.id));

        // A complete row would create each store's item in all the others.
        if row.is_complete() && holders.len() > 1 {
            holders.clear();
        }
        Ok(holders)
    }
}

/// Asks about the rows whose barcode sells another item in some stores, because head office has given them that one.
fn review_missed_pilots<'r>(
    rows: impl Iterator<Item = &'r RowPatch>,
    staged: &Staged<'_, '_>,
) -> Result<Option<admin::Question>> {
    let state = staged.state;
    if state.stores.len() < 2 {
        return Ok(None);
    }

    let codes = rows.filter_map(RowPatch::barcode_key);
    let holders = state.published_holders(codes)?;

    let mut ids = BTreeSet::from_iter(holders.values().flatten().cloned());
    ids.retain(|id| {
        !staged
            .records
            .contains_key(&(RecordSection::Items, id.0.clone()))
    });

    let mut missed = BTreeMap::new();
    for (scope, item) in state.pilot_items(ids.into_iter())? {
        let is_meant = !item.archived && item.codes.iter().any(|it| holders.contains_key(it));
        if is_meant && state.is_reached_by(&scope) {
            missed.insert(item.id, item.description);
        }
    }

    Ok(missed.first_key_value().map(|(id, name)| {
        let question = i18n::admin::BarcodeOfPilot {
            count: missed.len(),
            name,
            number: id.number(),
        };
        admin::Question(question.note())
    }))
}

impl Reference for Staged<'_, '_> {
    lookups!();

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        match self.codes.get(code) {
            Some(id) => self.item(id),
            None => self.state.item_by_code(code),
        }
    }

    fn departments(&self) -> Vec<Department> {
        let mut all = self.state.departments();
        all.retain(|it| self.department(&it.id).is_some());
        all
    }

    fn other_stores_item(&self, number: &str) -> Option<ItemId> {
        self.store.other_stores_item(number)
    }

    fn only_store_tag(&self) -> Option<catalog::StoreTag> {
        self.state.only_store_tag()
    }

    fn each_item(&self, visit: &mut dyn FnMut(&Item)) {
        self.state.each_item(visit);
    }

    fn employees_with_number(&self, number: &str) -> Vec<Employee> {
        self.state.employees_with_number(number)
    }

    fn settings(&self) -> Arc<Settings> {
        self.settings.clone()
    }
}

/// Explains why a row is left out, if its number means only items of single stores.
fn only_in_stores(row: &RowPatch, staged: &Staged<'_, '_>) -> Result<Option<String>> {
    let records: &dyn Reference = staged;
    let number = row.get("item_id");
    if staged.state.stores.len() < 2
        || row.is_complete()
        || records.item(&records.item_id(number)).is_some()
    {
        return Ok(None);
    }

    let mut ids = staged.state.ever_numbered(number)?;
    ids.retain(|id| staged.state.stores.iter().any(|it| it.store.tag().owns(id)));
    Ok((!ids.is_empty()).then(|| {
        format!(
            "line {}: {number} is a store's own number: choose that store, or give the item's barcode or full id ({})",
            row.row,
            ids.iter().sorted().take(IDS_SHOWN).map(ItemId::exact_code).join(", ")
        )
    }))
}

/// Returns the order in which parts are read. Later kinds may refer to earlier ones.
fn order(part: &FilePart) -> Option<RecordSection> {
    match part {
        FilePart::Settings(_) => Some(RecordSection::Settings),
        FilePart::Promotions(_) => Some(RecordSection::Promotions),
        FilePart::Row(row) => row.kind.section(),
    }
}

/// Orders the writes to one record. A file that both lifts a recall and states lots leaves those lots recalled, which no
/// single write can express.
pub(super) fn is_after_lifts(write: &RecordWrite) -> bool {
    !write.lifts_recall()
}

/// Returns the write that has the effect of two successive writes to one record.
pub(super) fn combine(earlier: RecordWrite, later: RecordWrite) -> RecordWrite {
    match (earlier, later) {
        (RecordWrite::Item(id, mut values), RecordWrite::Item(_, later)) => {
            values.retain(|old| later.iter().all(|new| new.field() != old.field()));
            RecordWrite::Item(id, [values, later].concat())
        }
        (RecordWrite::Employee(id, mut values), RecordWrite::Employee(_, later)) => {
            values.retain(|old| later.iter().all(|new| new.field() != old.field()));
            RecordWrite::Employee(id, [values, later].concat())
        }
        (RecordWrite::Settings(values, fields), later @ RecordWrite::Settings(..)) => {
            let both = later.apply(Some(&Record::Settings(*values)));
            RecordWrite::select(
                &both.expect("settings always exist"),
                &fields | &later.fields(),
            )
        }
        (RecordWrite::Whole(earlier), RecordWrite::Whole(mut later)) => {
            if let (
                Record::Stock {
                    milli: count,
                    cost: price,
                    ..
                },
                Record::Stock { milli, cost, .. },
            ) = (*earlier, &mut *later)
            {
                *milli = milli.or(count);
                *cost = cost.or(price);
            }
            RecordWrite::Whole(later)
        }
        (RecordWrite::Recall(earlier), RecordWrite::Recall(later)) => {
            RecordWrite::Recall(earlier.extended(&later))
        }
        (earlier, RecordWrite::Implied(_)) => earlier,
        (_, later) => later,
    }
}

impl FileWrites {
    pub fn read(
        parts: &[FilePart],
        scope: &PublishScope,
        stamp: &LayerWrite,
        state: &ScopeState<'_>,
    ) -> Result<FileWrites> {
        let mut read = FileWrites {
            parts: vec![Err(String::new()); parts.len()],
            is_scheduled: stamp.starts.is_some(),
            ..FileWrites::default()
        };

        // A region does not have what was shipped to its only store.
        let only_store = match (scope, &state.stores[..]) {
            (PublishScope::Region(_), [only]) => Some(state.of_store(only.store)?),
            _ => None,
        };
        let store = only_store.as_ref().unwrap_or(state);
        if parts.len() > LOOKUPS_MAX {
            state.load_catalog();
            store.load_catalog();
        }

        let rows = parts.iter().filter_map(|part| match part {
            FilePart::Row(row) => Some(row),
            _ => None,
        });
        let in_stores = state.holders_in_stores(rows.clone().filter_map(RowPatch::barcode_key))?;

        // A row keeps what it leaves out, such as a unit or a PIN, even if only the stores have its record.
        state.borrow_from_stores(rows.clone().filter_map(|row| {
            let (section, id) = match row.kind {
                ImportKind::Employees => (RecordSection::Employees, row.get("employee_id")),
                _ => (RecordSection::Items, row.get("item_id")),
            };
            (!id.is_empty()).then(|| (section, id.to_owned()))
        }))?;

        let has_taxes = rows
            .clone()
            .any(|row| row.columns().any(|it| it.starts_with("tax")));
        let mut taxes = if has_taxes {
            state.shared_taxes()?
        } else {
            Vec::new()
        };

        let mut staged = Staged {
            state,
            store,
            settings: state.settings(),
            records: BTreeMap::new(),
            codes: BTreeMap::new(),
        };
        let sorted = parts
            .iter()
            .enumerate()
            .sorted_by_key(|(_, part)| order(part));
        for (_, same) in &sorted.chunk_by(|(_, part)| order(part)) {
            let mut merger =
                Merger::for_publication(taxes.clone()).for_one_store(state.is_one_store());
            for (place, part) in same {
                read.parts[place] = match part {
                    FilePart::Row(row)
                        if row.kind == ImportKind::Count && state.stores.len() != 1 =>
                    {
                        Err(format!(
                            "line {}: a count applies to one store at a time: choose a store",
                            row.row
                        ))
                    }
                    FilePart::Row(row) => {
                        match read.add_row(row, &mut merger, &taxes, &mut staged, &in_stores)? {
                            Err(reason) => Err(only_in_stores(row, &staged)?.unwrap_or(reason)),
                            key => key,
                        }
                    }
                    FilePart::Settings(file) => {
                        let (write, _) = catalog::merge_settings(&staged.settings, file)
                            .map_err(HqError::BadPublication)?;
                        Ok(read.add(None, write, &mut staged))
                    }
                    FilePart::Promotions(file) => {
                        Ok(read.add_promotions(file, scope, stamp, &mut staged)?)
                    }
                };
            }

            read.questions
                .extend(merger.questions().into_iter().map(admin::Question));
            let omissions = merger.take_omissions().into_iter();
            read.omissions
                .extend(omissions.map(|(line, note)| format!("line {line}: {note}")));

            for record in staged.records.values() {
                if let Record::Tax(new) = record {
                    taxes.retain(|tax| tax.id != new.id);
                    taxes.push(new.clone());
                }
            }
        }

        store.check()?;
        read.questions.extend(read.recall_doubts.questions());
        read.questions.extend(review_missed_pilots(rows, &staged)?);

        if let ([only], count @ 1..) = (&state.stores[..], read.opened_stocks) {
            let question = i18n::admin::OpensStock {
                count,
                store: &only.name,
            };
            read.questions.push(admin::Question(question.note()));
        }

        if read.writes.keys().flatten().count() > catalog::START_TIMES_MAX {
            bail!(
                BadPublication,
                "there are too many different dates in valid_from: split the records"
            );
        }
        Ok(read)
    }

    fn add(
        &mut self,
        starts: Option<String>,
        write: RecordWrite,
        staged: &mut Staged<'_, '_>,
    ) -> RecordKey {
        let key = indexable_key(write.key());
        // A department or a tax must exist when the first of its items does.
        let starts = starts.filter(|_| !matches!(write, RecordWrite::Implied(_)));
        if starts.is_none()
            || (key.0 == RecordSection::Items && staged.find(key.0, &key.1).is_none())
        {
            staged.stage(&key, &write);
        }

        let writes = self.writes.entry(starts).or_default();
        let place = (key.clone(), is_after_lifts(&write));
        let write = match writes.remove(&place) {
            Some(earlier) => combine(earlier, write),
            None => write,
        };
        writes.insert(place, write);
        key
    }

    /// Adds the writes of a row. The inner error is the reason why it was left out.
    fn add_row(
        &mut self,
        row: &RowPatch,
        merger: &mut Merger,
        taxes: &[TaxCategory],
        staged: &mut Staged<'_, '_>,
        in_stores: &BTreeMap<ItemCode, Vec<ItemId>>,
    ) -> Result<std::result::Result<RecordKey, String>> {
        let starts = Some(row.get(RowPatch::VALID_FROM).to_owned()).filter(|it| !it.is_empty());
        if let Some(start) = &starts {
            super::check_start(start)?;
        }

        // Each store may have an item of its own with the row's barcode.
        let holders = staged.holders_in_stores(row, in_stores)?;
        let mut result = Err(format!(
            "line {}: the row is archived, and no store sells its item",
            row.row
        ));
        for place in 0..holders.len().max(1) {
            let code = row.barcode_key().zip(holders.get(place).cloned());
            staged.codes.extend(code);

            // The file's merger would take the row for a duplicate of itself.
            let mut repeater = (place > 0).then(|| Merger::for_publication(taxes.to_vec()));
            let merger = repeater.as_mut().unwrap_or(&mut *merger);

            match merger.write_row(row.clone(), staged) {
                Err(problems) => result = Err(problems.iter().join("; ")),
                Ok(writes) => {
                    let bad_cells = merger.take_bad_cells();
                    if !bad_cells.is_empty() {
                        result = Err(bad_cells.iter().join("; "));
                    }

                    if row.kind == ImportKind::Recalls && !row.get("recalled_lots").is_empty() {
                        self.recall_doubts.add(
                            row.get("item_id"),
                            &writes,
                            staged,
                            staged.state,
                        )?;
                    }

                    for mut write in writes {
                        if row.kind == ImportKind::Items
                            && !self.limit_opening_stock(&mut write, row, staged.state)?
                        {
                            continue;
                        }

                        let key = self.add(starts.clone(), write, staged);
                        match key {
                            (RecordSection::Stock, item) => {
                                result = Ok((RecordSection::Items, item))
                            }
                            key if Some(key.0) == row.kind.section() => result = Ok(key),
                            _ => {}
                        }
                    }
                }
            }
        }
        Ok(result)
    }

    /// Removes the quantity from an item's row, unless it is the first that one store gets. Returns whether the write still
    /// has anything.
    fn limit_opening_stock(
        &mut self,
        write: &mut RecordWrite,
        row: &RowPatch,
        state: &ScopeState<'_>,
    ) -> Result<bool> {
        let RecordWrite::Whole(record) = write else {
            return Ok(true);
        };
        let Record::Stock {
            item,
            milli: milli @ Some(_),
            cost,
        } = &mut **record
        else {
            return Ok(true);
        };

        let reason = match &state.stores[..] {
            _ if self.is_scheduled => "a quantity cannot be scheduled",
            [only] if state.tracks_stock(only.store, item)? => {
                "the item has stock already: publish a count to change it"
            }
            [_] => {
                self.opened_stocks += 1;
                return Ok(true);
            }
            _ => "a quantity applies to one store at a time: choose a store",
        };

        self.omissions
            .push(format!("line {}, stock: {reason}", row.row));
        *milli = None;
        Ok(cost.is_some())
    }

    /// Adds a promotion file, which replaces the promotions of its own scope only. Returns a key without an id.
    fn add_promotions(
        &mut self,
        file: &str,
        scope: &PublishScope,
        stamp: &LayerWrite,
        staged: &mut Staged<'_, '_>,
    ) -> Result<RecordKey> {
        let unreadable = || HqError::BadPublication("the promotion file is not TOML".to_owned());
        if let Some(reason) = admin::promotions_error(file, staged.settings.currency) {
            return Err(HqError::Refused(Box::new(admin::AdminRefusal::Unusable(
                reason,
            ))));
        }

        for (key, slots) in staged.state.all_slots(RecordSection::Promotions)? {
            if held(
                &slots.published,
                scope,
                Record::WHOLE,
                stamp,
                &staged.settings.time_zone,
            )
            .is_some()
            {
                let removal = Record::Promotion(PromotionRecord::removed(key.1));
                let key = self.add(None, removal.into(), staged);
                self.dropped.insert(key);
            }
        }

        for promotion in Record::promotions(file).ok_or_else(unreadable)? {
            let key = self.add(None, promotion.into(), staged);
            self.dropped.remove(&key);
        }
        Ok((RecordSection::Promotions, String::new()))
    }
}
