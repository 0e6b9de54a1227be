//! Turns a request into writes: [`admin::decide()`] checks it, and the result is compared with each scope.

use std::collections::{BTreeMap, BTreeSet};

use admin::{AdminCommand, ChangedRecord, Decision, Permit, Question};
use catalog::{
    ImportKind, Layer, LayerWrite, PromotionRecord, Record, Reference, RowPatch, SlotAction, TaxId,
};
use itertools::Itertools;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::records::{
    MergeContext, RecordKey, RecordSection, indexable, is_partial, key_of, placeholder, set_item_id,
};
use super::slots::{self, ScopedWrite, Standing, start_range};
use super::state::{LOOKUPS_MAX, ScopeState};
use super::{PublishRequest, PublishScope, RowOutcome, pilots};
use crate::sql::{Cbor, Tx, params};
use crate::{HqError, Result, bail};

/// The maximum number of examples in a finding.
const EXAMPLES_MAX: usize = 20;

/// A count, with the first few cases.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PreviewFinding {
    pub count: u64,
    pub examples: Vec<String>,
}

impl PreviewFinding {
    pub(crate) fn add(&mut self, example: &str) {
        self.count += 1;
        if self.examples.len() < EXAMPLES_MAX {
            self.examples.push(example.to_owned());
        }
    }
}

/// A publication's changes, compared with the records that are in effect in its first scope.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PublicationPreview {
    /// The stores that receive the publication.
    pub stores: PreviewFinding,
    pub new: u64,
    pub changed: u64,
    pub unchanged: u64,
    /// For each field, the number of records in which it changes.
    pub changes: BTreeMap<String, u64>,
    /// For each field, the number of records in which it is cleared.
    pub cleared: BTreeMap<String, u64>,
    /// The likely mistakes, which must be confirmed.
    pub questions: Vec<String>,
    /// The reasons why records were left out.
    pub skipped: PreviewFinding,
}

/// A record before and after a publication. `after` is a row if head office does not know the rest of it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PublishedChange {
    pub before: Option<Record>,
    pub after: Record,
}

impl PublishedChange {
    /// Returns the permit that approving or withdrawing this change needs.
    pub fn permit(&self) -> Permit {
        if let (Some(Record::Settings(old)), Record::Settings(new)) = (&self.before, &self.after) {
            let [old, new] = [old, new].map(|it| serde_json::json!(it));
            let names = [&old, &new]
                .into_iter()
                .filter_map(|it| it.as_object())
                .flat_map(|it| it.keys());
            let changed = names.filter(|name| old.get(name.as_str()) != new.get(name.as_str()));
            // Whoever has a later one of these permits also has the earlier ones.
            return changed
                .map(|name| Permit::for_setting(name))
                .fold(Permit::Settings, Ord::max);
        }

        match key_of(&self.after).0 {
            RecordSection::Employees => Permit::Staff,
            RecordSection::Promotions => Permit::Promotions,
            RecordSection::Settings => Permit::Settings,
            _ => Permit::Catalog,
        }
    }
}

/// Returns the change that names a publication. Other records often only accompany an item.
pub(super) fn headline(changes: &[PublishedChange]) -> Option<&PublishedChange> {
    let is_main = |it: &&PublishedChange| match &it.after {
        Record::Promotion(promotion) => promotion.section() == catalog::PromotionSection::Promotion,
        other => matches!(other, Record::Item(_)),
    };
    changes.iter().find(is_main).or(changes.first())
}

impl PublicationPreview {
    fn count(
        &mut self,
        PublishedChange { before, after }: &PublishedChange,
        context: &MergeContext,
    ) {
        match before {
            None => self.new += 1,
            Some(before) if before == after => self.unchanged += 1,
            Some(before) => {
                self.changed += 1;
                let row = RowPatch::between(Some(before), after, context.settings.currency);
                for (column, text) in row.into_iter().flat_map(|row| row.cells) {
                    let counts = if text.is_empty() {
                        &mut self.cleared
                    } else {
                        &mut self.changes
                    };
                    if !column.ends_with("_id") {
                        *counts.entry(column.into_owned()).or_default() += 1;
                    }
                }
            }
        }
    }
}

/// Everything that a request would publish.
#[derive(Default)]
pub(super) struct PublishPlan {
    pub writes: Vec<ScopedWrite>,
    pub changes: Vec<PublishedChange>,
    pub permits: BTreeSet<Permit>,
    pub questions: Vec<Question>,
    pub preview: PublicationPreview,
    /// The outcome of each record in the request.
    pub rows: Vec<RowOutcome>,
    /// The request as patches, which leave other changes intact if they are approved later.
    pub patches: Vec<Record>,
    standing: Standing,
    implied: BTreeMap<(PublishScope, RecordKey), Record>,
    codes: BTreeSet<(String, String)>,
}

pub(crate) fn records_of(command: &mut AdminCommand) -> Option<&mut Vec<Record>> {
    match command {
        AdminCommand::SaveRecords(records) | AdminCommand::ImportRecords { records, .. } => {
            Some(records)
        }
        _ => None,
    }
}

/// Returns a record's key. A row without an `item_id` gets the key of the item that a store would choose.
fn identify(record: &mut Record, state: &ScopeState<'_>) -> Result<RecordKey> {
    let mut key = key_of(record);
    if let Record::Row(row) = record
        && key == (RecordSection::Items, String::new())
        && let Some(Record::Item(item)) = state.context.apply(None, &placeholder(row))
    {
        let holder = item.codes.first().and_then(|code| state.item_by_code(code));
        key.1 = indexable(&holder.as_ref().unwrap_or(&item).id.0);

        // If the id came from head office, it stays right after the barcode has moved to another item.
        if holder.is_some()
            && state
                .slots(&key)?
                .published
                .iter()
                .any(|it| key_of(&it.record) == key)
        {
            set_item_id(row, &key.1);
        }
    }
    Ok(key)
}

/// Returns the write that a scope's slot holds at the time when `new` starts in a time zone.
fn held<'a>(
    earlier: &'a [ScopedWrite],
    scope: &PublishScope,
    field: &str,
    new: &LayerWrite,
    zone: &str,
) -> Option<&'a Record> {
    let started = earlier
        .iter()
        .filter(|it| it.scope == *scope && it.record.stated_fields().contains(field))
        .map(|it| (it.write.in_zone(zone), &it.record))
        .filter(|(slot, _)| slot.ms <= new.in_zone(zone).ms);
    catalog::slot_in_effect(None, started, catalog::ConflictRule::HeadOffice)
        .map(|(_, record)| record)
}

/// Removes a stock count or a cost that the scope has published already, because repeating it would undo the
/// movements since then. Returns whether the rest of the write is a repetition too.
fn trim_repetition(new: &mut ScopedWrite, earlier: &[ScopedWrite], context: &MergeContext) -> bool {
    let mut has_movement = new.key.0 == RecordSection::Stock;
    if let Record::Row(row) = &mut new.record {
        for column in ["stock", "cost"] {
            let last = earlier.iter().rev().find_map(|it| match &it.record {
                Record::Row(old) if it.scope == new.scope => old.cells.get(column),
                _ => None,
            });
            if last == row.cells.get(column) {
                row.cells.remove(column);
            }
            has_movement |= row.cells.contains_key(column);
        }
    }

    let is_held = |field: &String| {
        let old = held(
            earlier,
            &new.scope,
            field,
            &new.write,
            &context.settings.time_zone,
        );
        old.is_some_and(|old| context.agree(old, &new.record, field))
    };
    !has_movement && new.record.stated_fields().iter().all(is_held)
}

/// Returns the writes that end the pilots of a value, which are the narrower slots that hold it.
pub(super) fn end_pilots(
    new: &ScopedWrite,
    earlier: &[ScopedWrite],
    state: &ScopeState<'_>,
) -> Vec<ScopedWrite> {
    let narrower = earlier.iter().filter(|it| it.write.layer > new.write.layer);
    let clear = |scope: &PublishScope| {
        let store = state.stores.iter().find(|it| it.scopes().contains(scope))?;
        let agrees = |scope: &PublishScope, field: &str| {
            let old = held(earlier, scope, field, &new.write, &store.time_zone)?;
            Some(state.context.agree(old, &new.record, field) || pilots::rolls_out(new, old, state))
        };

        // Clearing a store's slot must not expose a different value of its region.
        let [_, region, _] = store.scopes();
        let mut fields = new.record.stated_fields();
        fields.retain(|field| {
            agrees(scope, field) == Some(true)
                && (new.write.layer == Layer::Region || agrees(&region, field) != Some(false))
        });
        if fields.is_empty() {
            return None;
        }

        Some(ScopedWrite {
            scope: scope.clone(),
            key: new.key.clone(),
            write: LayerWrite {
                layer: scope.layer(),
                action: SlotAction::Clear,
                ..new.write.clone()
            },
            record: state
                .context
                .select(&new.record, &|field| fields.contains(field))?,
        })
    };
    BTreeSet::from_iter(narrower.map(|it| &it.scope))
        .into_iter()
        .filter_map(clear)
        .collect()
}

/// Converts records to writes, with one row for each record and start time.
fn to_writes(
    records: Vec<Record>,
    scope: &PublishScope,
    stamp: &LayerWrite,
    state: &ScopeState<'_>,
) -> Result<Vec<ScopedWrite>> {
    let mut writes = Vec::new();
    for mut record in records {
        let mut write = LayerWrite {
            layer: scope.layer(),
            ..stamp.clone()
        };
        let key = identify(&mut record, state)?;
        if let Record::Row(row) = &mut record {
            row.row = 0;
            if let Some(start) = row.cells.remove(RowPatch::VALID_FROM) {
                super::check_start(&start)?;
                write.starts = Some(start);
                row.cells.remove("stock");
            }
        }

        let scope = scope.clone();
        let Record::Promotions(file) = &record else {
            writes.push(ScopedWrite {
                scope,
                key,
                write,
                record,
            });
            continue;
        };

        // A file replaces the promotions of its own scope only.
        let mut promotions = BTreeMap::new();
        for (key, slots) in state.all_slots(RecordSection::Promotions)? {
            let zone = &state.context.settings.time_zone;
            if held(&slots.published, &scope, Record::WHOLE, &write, zone).is_some() {
                promotions.insert(
                    key.1.clone(),
                    (SlotAction::Clear, PromotionRecord::removed(key.1)),
                );
            }
        }
        let unreadable = || HqError::BadPublication("the promotion file is not TOML".to_owned());
        for promotion in PromotionRecord::split(file).ok_or_else(unreadable)? {
            promotions.insert(indexable(&promotion.id), (SlotAction::Set, promotion));
        }
        for (id, (action, promotion)) in promotions {
            writes.push(ScopedWrite {
                scope: scope.clone(),
                key: (RecordSection::Promotions, id),
                write: LayerWrite {
                    action,
                    ..write.clone()
                },
                record: Record::Promotion(promotion),
            });
        }
    }

    writes.sort_by(|one, other| {
        (&one.key, &one.write.starts).cmp(&(&other.key, &other.write.starts))
    });
    for it in &mut writes {
        if start_range(&it.write).1 <= stamp.at_ms {
            it.write.starts = None;
        }
    }
    writes.dedup_by(
        |later, first| match (&mut first.record, &mut later.record) {
            (Record::Row(row), Record::Row(more))
                if first.key == later.key
                    && first.write == later.write
                    && row.kind != ImportKind::Recalls =>
            {
                if more.columns().any(|column| column.starts_with("price")) {
                    row.cells.retain(|column, _| !column.starts_with("price"));
                }
                row.cells.append(&mut more.cells);
                true
            }
            _ => false,
        },
    );

    if BTreeSet::from_iter(writes.iter().flat_map(|it| &it.write.starts)).len()
        > catalog::START_TIMES_MAX
    {
        bail!(
            BadPublication,
            "there are too many different dates in valid_from: split the records"
        );
    }
    Ok(writes)
}

/// Refuses a record from a form that would take a code or the standard tax from one of the stores. The rules see
/// only the records that the whole scope has.
fn check_against_stores(record: &Record, state: &ScopeState<'_>) -> Result<()> {
    match record {
        Record::Item(item) => {
            let old_codes = state.item(&item.id).map(|it| it.codes).unwrap_or_default();
            for code in item.codes.iter().filter(|it| !old_codes.contains(it)) {
                if let Some(holder) = state.holder_in_a_store(code, &item.id)? {
                    let in_use = model::Refusal::CodeInUse {
                        scanned: code.to_printed(),
                        description: holder.description,
                    };
                    let refusal = admin::AdminRefusal::rule("codes", in_use);
                    return Err(HqError::Refused(Box::new(refusal)));
                }
            }
        }
        Record::Tax(tax) if tax.id.0 == TaxId::STANDARD && state.tax(&tax.id).is_none() => {
            state.borrow_from_a_store(&key_of(record))?;
            if state.tax(&tax.id).is_some() {
                bail!(
                    BadPublication,
                    "some of these stores already have a tax: choose a region or a store"
                );
            }
        }
        _ => {}
    }
    Ok(())
}

fn require_one_currency(state: &ScopeState<'_>) -> Result<()> {
    let currencies = state.stores.iter().map(|it| &it.currency);
    if !currencies.filter(|it| !it.is_empty()).all_equal() {
        bail!(
            BadPublication,
            "some of these stores use another currency: choose a region or a store"
        );
    }
    Ok(())
}

/// Reduces a complete record from a form to the fields that it states, or to `None` if there are none.
fn to_patch(
    ChangedRecord { record, fields }: ChangedRecord,
    state: &ScopeState<'_>,
) -> Result<Option<Record>> {
    if matches!(
        record,
        Record::Row(_) | Record::SettingsPatch(_) | Record::Promotions(_) | Record::Stock { .. }
    ) {
        return Ok(Some(record));
    }

    let key = key_of(&record);
    let is_borrowed = state.stores.len() > 1
        && matches!(key.0, RecordSection::Taxes | RecordSection::Departments)
        && state.slots(&key)?.published.is_empty();
    let old = if is_borrowed {
        None
    } else {
        state.find(key.0, &key.1)
    };
    let is_item = key.0 == RecordSection::Items;
    if old.as_ref() == Some(&record) && (fields.is_empty() || !is_item) {
        return Ok(None);
    }

    if matches!(record.validate(), Ok(Some(_))) {
        require_one_currency(state)?;
    }

    // A tax or a department is one field, so it is published as a whole.
    if matches!(record, Record::Tax(_) | Record::Department(_)) {
        return Ok(Some(record));
    }
    let Some(mut patch) = state.context.difference(old.as_ref(), &record) else {
        return Ok(Some(record));
    };

    // A field may be stated with its current value, for example to overrule a store or to end a scheduled price.
    let changed = patch.stated_fields();
    let is_repeated = |field: &str| !changed.contains(field) && fields.iter().any(|it| it == field);
    if is_item
        && let Record::Row(row) = &mut patch
        && let Some(Record::Row(more)) = state.context.select(&record, &is_repeated)
    {
        row.cells.extend(more.cells);
    }
    Ok(Some(patch))
}

impl PublishPlan {
    /// Plans a request. `stamp` has the number and the times of the publication.
    pub fn new(tx: &Tx<'_>, request: &PublishRequest, stamp: &LayerWrite) -> Result<PublishPlan> {
        let mut plan = PublishPlan::default();
        for scope in request.scopes.iter().rev() {
            plan.add_scope(tx, request, scope, stamp)?;
        }
        Ok(plan)
    }

    /// Adds the writes for one scope, and replaces the preview with that scope's.
    fn add_scope(
        &mut self,
        tx: &Tx<'_>,
        request: &PublishRequest,
        scope: &PublishScope,
        stamp: &LayerWrite,
    ) -> Result<()> {
        let mut state = ScopeState::load(tx, scope, stamp.at_ms)?;
        state.seed = ledger::short_digest(format!("{} {}", stamp.origin, stamp.at_ms).as_bytes());
        self.preview = PublicationPreview::default();
        self.changes.clear();

        let (keys, decided) = self.decide(request, &state)?;
        let mut records = Vec::new();
        for changed in decided {
            records.extend(if request.is_form {
                check_against_stores(&changed.record, &state)?;
                to_patch(changed, &state)?
            } else {
                Some(changed.record)
            });
        }
        if request.is_form {
            self.patches.clone_from(&records);
        }

        // Settings state their amounts in minor units, which each store reads in its own currency.
        let has_amount =
            |it: &Record| matches!(it, Record::SettingsPatch(text) if text.contains("_minor"));
        if records.iter().any(has_amount) {
            require_one_currency(&state)?;
        }

        let mut writes = to_writes(records, scope, stamp, &state)?;
        self.writes
            .extend(pilots::adopt(tx, &mut writes, request.is_form, &state)?);

        let mut standing = slots::standing(tx, writes.iter().map(|it| &it.key))?;
        let file = (RecordSection::Promotions, String::new());
        let mut outcomes = BTreeMap::from([(file.clone(), RowOutcome::Unchanged)]);
        for write in writes {
            let key = write.key.clone();
            let earlier = standing.get(&key).map_or(&[][..], Vec::as_slice);
            let outcome = self.add_write(request, write, earlier, &mut state)?;

            let key = if key.0 == RecordSection::Promotions {
                file.clone()
            } else {
                key
            };
            let known = outcomes.entry(key).or_insert(outcome);
            *known = outcome.min(*known);
        }
        self.standing.append(&mut standing);

        let outcome = |key| outcomes.get(key).copied().unwrap_or(RowOutcome::Rejected);
        self.rows = keys.iter().map(outcome).collect();
        state.check()
    }

    /// Returns the keys of the request's records, and the records that the rules make of the request.
    fn decide(
        &mut self,
        request: &PublishRequest,
        state: &ScopeState<'_>,
    ) -> Result<(Vec<RecordKey>, Vec<ChangedRecord>)> {
        let mut change = request.change.clone();
        let mut keys = Vec::new();
        if let Some(records) = records_of(&mut change.command) {
            if records.len() > LOOKUPS_MAX {
                state.load_catalog();
            }
            for record in records {
                let key = identify(record, state)?;
                if is_partial(record) {
                    state.borrow_from_a_store(&key)?;
                }
                keys.push(key);
            }
        }

        // The questions of all scopes are asked together, and approvers see them even once they are answered.
        change.is_confirmed = false;
        let mut decision = admin::decide(&request.actor, change.clone(), state);
        if let Decision::Question(questions) = &decision {
            self.questions.retain(|it| !questions.contains(it));
            self.questions.extend_from_slice(questions);
            decision = admin::decide(&request.actor, change.confirmed(), state);
        }
        state.check()?;

        match decision {
            Decision::Refusal(refusal) => Err(HqError::Refused(Box::new(refusal))),
            Decision::Question(questions) => Err(HqError::Question(questions)),
            Decision::Change(mut change) => {
                // Saving only a price publishes it even if it is unchanged, which overrules the stores' own edits.
                if let AdminCommand::SaveItem { fields, .. } = &request.change.command
                    && fields.price.is_some()
                    && **fields
                        == (admin::ItemFields {
                            price: fields.price.clone(),
                            ..Default::default()
                        })
                    && let [item] = &mut change.records[..]
                {
                    item.fields.push(Record::PRICE.into());
                }

                for reason in &change.skipped {
                    self.preview.skipped.add(reason);
                }
                Ok((keys, change.records))
            }
        }
    }

    fn add_write(
        &mut self,
        request: &PublishRequest,
        mut new: ScopedWrite,
        earlier: &[ScopedWrite],
        state: &mut ScopeState<'_>,
    ) -> Result<RowOutcome> {
        let is_stock = new.key.0 == RecordSection::Stock;
        let may_skip =
            request.skips_unchanged || (request.is_form && new.key.0 == RecordSection::Promotions);
        let before = if is_stock {
            None
        } else {
            state.find(new.key.0, &new.key.1)
        };

        // A form repeats a promotion in order to overrule a store's own version of it.
        if may_skip
            && new.is_set()
            && trim_repetition(&mut new, earlier, &state.context)
            && (!request.is_form || before.as_ref() == Some(&new.record))
        {
            self.preview.unchanged += 1;
            return Ok(RowOutcome::Unchanged);
        }

        // A stock count, or a copy of all settings, is right for only one store.
        if request.is_form
            && matches!(
                new.record,
                Record::Settings(_) | Record::Stock { milli: Some(_), .. }
            )
        {
            let [only] = &state.stores[..] else {
                bail!(
                    BadPublication,
                    "stock counts and this setting apply to one store at a time: choose a store"
                );
            };
            new.scope = PublishScope::Store(only.store);
            new.write.layer = Layer::Store;
        }

        let mut merged = state.context.merge(before.as_ref(), &new.record);
        let after = merged.pop().unwrap_or_else(|| new.record.clone());
        for record in merged {
            self.implied
                .entry((new.scope.clone(), key_of(&record)))
                .or_insert(record);
        }
        match &after {
            Record::Item(item) => {
                let codes = item.codes.iter().map(|code| indexable(&code.key()));
                self.codes
                    .extend(codes.map(|code| (code, new.key.1.clone())));
            }
            Record::Tax(tax) if before.is_none() => state.context.taxes.push(tax.clone()),
            _ => {}
        }

        let outcome = if before.is_none() {
            RowOutcome::Created
        } else {
            RowOutcome::Changed
        };
        let change = PublishedChange { before, after };
        self.preview.count(&change, &state.context);
        self.permits.insert(change.permit());
        self.changes.push(change);

        if new.is_set() && !new.key.0.is_permanent() {
            self.writes.extend(end_pilots(&new, earlier, state));
        }
        self.writes.push(new);
        Ok(outcome)
    }

    /// Stores the writes, and returns everything that the stores must receive.
    pub fn save(&mut self, tx: &Tx<'_>, number: u64) -> Result<Vec<ScopedWrite>> {
        let mut writes = std::mem::take(&mut self.writes);
        slots::save(tx, &writes, &self.standing)?;

        let implied =
            std::mem::take(&mut self.implied)
                .into_iter()
                .map(|((scope, key), record)| {
                    let it = ScopedWrite {
                        scope,
                        key,
                        write: LayerWrite::default(),
                        record,
                    };
                    params![it.key.0, it.key.1, it.scope, Cbor(&it)]
                });
        tx.execute_each(
            "INSERT INTO published_write (section, id, scope, number, place, replaced_by, body)
             VALUES ($1, $2, $3, 0, 0, 0, $4) ON CONFLICT DO NOTHING",
            implied,
        )?;
        tx.execute_each(
            "INSERT INTO published_code (code, item, number) VALUES ($1, $2, $3)
             ON CONFLICT (code, item) DO UPDATE SET number = excluded.number",
            self.codes
                .iter()
                .map(|(code, item)| params![code, item, number]),
        )?;

        // Stores have refused the rows for a record that they lacked until now.
        let mut refused = Vec::new();
        for new in writes.iter().filter(|it| it.creates()) {
            let mut earlier = self.standing.get(&new.key).into_iter().flatten();
            if !earlier.any(|it| {
                it.creates() && (it.scope == new.scope || it.scope == PublishScope::Chain)
            }) {
                refused.extend(self.standing.remove(&new.key).into_iter().flatten());
            }
        }
        writes.extend(refused.into_iter().filter(|it| !it.key.0.is_permanent()));
        Ok(writes)
    }
}
