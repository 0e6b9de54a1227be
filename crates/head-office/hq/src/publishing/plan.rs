//! Turns a request into writes: [`admin::decide()`] checks it, and the result is compared with each scope.

use std::collections::{BTreeMap, BTreeSet};

use admin::{AdminCommand, AdminRequest, AdminState, Decision, Permit, Question};
use catalog::{
    Item, ItemValue, Layer, LayerWrite, Recall, Record, RecordField, RecordKey, RecordSection,
    RecordWrite, Reference, SlotAction, TaxId,
};
use itertools::Itertools;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::files::{FileWrites, combine, is_after_lifts};
use super::records::{indexable, indexable_key, is_permanent};
use super::slots::{self, ScopedWrite, Standing, start_range};
use super::state::{LOOKUPS_MAX, ScopeState};
use super::{PublishRequest, PublishScope, RowOutcome, identities, pilots};
use crate::sql::{Tx, params};
use crate::store_records::category_key;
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

/// A record before and after a publication.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PublishedChange {
    pub before: Option<Record>,
    pub after: Record,
}

impl PublishedChange {
    /// Returns the permit that approving or withdrawing this change needs.
    pub fn permit(&self) -> Permit {
        if let (Some(before), Record::Settings(_)) = (&self.before, &self.after) {
            // Whoever has a later one of these permits also has the earlier ones.
            let changed = before.changed_fields(&self.after).into_iter();
            return changed
                .map(|field| Permit::for_setting(&field))
                .fold(Permit::Settings, Ord::max);
        }

        match self.after.key().0 {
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
    fn count(&mut self, PublishedChange { before, after }: &PublishedChange) {
        match before {
            _ if matches!(after, Record::Stock { .. }) => {}
            None => self.new += 1,
            Some(before) if before == after => self.unchanged += 1,
            Some(before) => {
                self.changed += 1;
                for field in before
                    .changed_fields(after)
                    .into_iter()
                    .filter(|it| it != Record::WHOLE)
                {
                    let mut emptied = before.clone();
                    emptied.clear_field(&field);

                    let is_cleared = emptied.field_value(&field) == after.field_value(&field);
                    let counts = if is_cleared {
                        &mut self.cleared
                    } else {
                        &mut self.changes
                    };
                    *counts.entry(field.into_owned()).or_default() += 1;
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
    /// The outcome of each part of the request's files.
    pub rows: Vec<RowOutcome>,
    /// The writes of a form, which leave other changes intact if they are approved later.
    pub decided: Vec<RecordWrite>,
    /// The items whose present price a price list makes that of a region or a store.
    fixed_prices: Vec<String>,
    /// The fields in which some store of the current region has a value of its own. Repeating the region's changes that.
    deviations: BTreeMap<RecordKey, BTreeSet<RecordField>>,
    standing: Standing,
    codes: BTreeSet<(String, String)>,
    categories: BTreeSet<(String, String)>,
}

/// Returns the write that a scope's slot holds at the time when `new` starts in a time zone.
pub(super) fn held<'a>(
    earlier: &'a [ScopedWrite],
    scope: &PublishScope,
    field: &str,
    new: &LayerWrite,
    zone: &str,
) -> Option<&'a RecordWrite> {
    let started = earlier
        .iter()
        .filter(|it| it.scope == *scope && it.record.states(field))
        .map(|it| (it.write.in_zone(zone), &it.record))
        .filter(|(slot, _)| slot.ms <= new.in_zone(zone).ms);
    catalog::slot_in_effect(None, started, catalog::ConflictRule::HeadOffice)
        .map(|(_, record)| record)
}

/// Removes a stock count or a cost that the scope has published already, because repeating it would undo the
/// movements since then. Returns whether the rest of the write is a repetition too.
fn trim_repetition(new: &mut ScopedWrite, earlier: &[ScopedWrite], zone: &str) -> bool {
    if let RecordWrite::Whole(record) = &mut new.record
        && let Record::Stock { milli, cost, .. } = &mut **record
    {
        let published = earlier.iter().rev().filter(|it| it.scope == new.scope);
        let published = published.filter_map(|it| match it.record.as_whole()? {
            Record::Stock { milli, cost, .. } => Some((*milli, *cost)),
            _ => None,
        });

        milli.take_if(|new| published.clone().find_map(|it| it.0) == Some(*new));
        cost.take_if(|new| published.clone().find_map(|it| it.1) == Some(*new));
        return milli.is_none() && cost.is_none();
    }

    new.record.fields().iter().all(|field| {
        let old = held(earlier, &new.scope, field, &new.write, zone);
        old.is_some_and(|old| old.agrees(&new.record, field))
    })
}

/// Removes the terms that a row of a catalog leaves blank, and that the scope has never set. A store may have its own,
/// such as a minimum age, which an empty cell must not end. Returns whether the write has nothing else.
///
/// A write that has only terms is about those, so it means even a blank one.
fn drop_blank_terms(
    new: &mut ScopedWrite,
    before: Option<&Record>,
    earlier: &[&ScopedWrite],
) -> bool {
    const TERMS: [&str; 14] = ItemValue::fields([
        "age_min",
        "deposit",
        "ebt_eligible",
        "attributes",
        "linked",
        "floor",
        "tare",
        "min_stock",
        "supplier",
        "supplier_code",
        "case_size",
        "ask_serial",
        "by_lot",
        "not_returnable",
    ]);

    let is_term = |field: &str| TERMS.contains(&field) || field == "tax";
    if new.record.fields().iter().all(|it| is_term(it)) {
        return false;
    }

    let Some(after) = new.record.apply(before) else {
        return false;
    };
    let Record::Item(item) = &after else {
        return false;
    };
    let blank = Record::Item(Item::blank(item.id.clone(), item.price.currency()));

    let mut set = blank.changed_fields(&after);
    set.extend(before.into_iter().flat_map(|it| blank.changed_fields(it)));
    let is_blank = |field: &str| {
        // An export names the standard tax for each item that has no other.
        let is_term = is_term(field) && (field != "tax" || before.is_some());
        let was_published =
            |it: &&ScopedWrite| it.write.layer <= new.write.layer && it.record.states(field);
        is_term && !set.contains(field) && !earlier.iter().any(was_published)
    };

    new.record = new.record.restricted(&|field| !is_blank(field));
    new.record.fields().is_empty()
}

/// Returns whether a write is a row of a price list, which says what a scope charges whatever the others do.
fn is_listed_price(write: &RecordWrite) -> bool {
    let is_listed = |field: &str| field == Record::PRICE || field == "description";
    write.states(Record::PRICE) && write.fields().iter().all(|it| is_listed(it))
}

/// Returns the fields in which a write to a region or a store only repeats what that scope has from elsewhere. Publishing
/// them would change nothing now, and would keep the chain's later changes out.
///
/// `published` has the `earlier` writes to the record, and those of the same request.
fn inherited_fields(
    new: &ScopedWrite,
    before: &Record,
    earlier: &[ScopedWrite],
    published: &[&ScopedWrite],
    state: &ScopeState<'_>,
) -> BTreeSet<RecordField> {
    // A region's record may have been borrowed from one of its stores.
    let is_inherited = match (new.write.layer, before) {
        (Layer::Store, Record::Item(_) | Record::Employee(_)) => true,
        (Layer::Region, Record::Item(item)) => state.is_chains_item(&item.id),
        (Layer::Region, Record::Employee(_)) => state.is_published(new.key.0, &new.key.1),
        _ => false,
    };
    if !is_inherited || !new.is_set() {
        return BTreeSet::new();
    }

    let zone = &state.settings.time_zone;

    // A scheduled write may be meant to undo another that has yet to take effect.
    let is_pending = |it: &ScopedWrite| {
        it.write.origin == new.write.origin || it.write.in_zone(zone).ms > new.write.at_ms
    };
    let may_change_first = |field: &str| {
        let mut others = published.iter();
        new.write.starts.is_some() && others.any(|it| is_pending(it) && it.record.states(field))
    };

    let mut fields = new.record.fields();
    fields.retain(|field| {
        new.record.field_value(field) == Some(before.field_value(field))
            && !may_change_first(field)
            && held(earlier, &new.scope, field, &new.write, zone).is_none()
    });
    fields
}

/// Leaves the tax of a form's new items to each store, which may have its own for their category or product.
fn drop_standard_tax(writes: &mut [RecordWrite], state: &ScopeState<'_>) {
    for write in writes.iter_mut().filter(|it| it.creates()) {
        if let Some(Record::Item(item)) = write.apply(None)
            && item.tax.0 == TaxId::STANDARD
            && state.item(&item.id).is_none()
        {
            *write = write.restricted(&|field| field != "tax");
        }
    }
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
            Some(old.agrees(&new.record, field) || pilots::rolls_out(new, old, state))
        };

        // Clearing a store's slot must not expose a different value of its region.
        let [_, region, _] = store.scopes();
        let mut fields = new.record.fields();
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
                ..pilots::takeover(new)
            },
            record: new.record.restricted(&|field| fields.contains(field)),
        })
    };
    BTreeSet::from_iter(narrower.map(|it| &it.scope))
        .into_iter()
        .filter_map(clear)
        .collect()
}

/// Refuses a record from a form that would take a code or the standard tax from one of the stores. The rules see
/// only the records that the whole scope has.
fn check_against_stores(record: &Record, state: &ScopeState<'_>) -> Result<()> {
    match record {
        Record::Item(item) => {
            let old_codes = state.item(&item.id).map(|it| it.codes).unwrap_or_default();
            for code in item.codes.iter().filter(|it| !old_codes.contains(it)) {
                // The review asks about a store's own item that would be merged.
                let holder = state.holder_in_a_store(code, &item.id)?;
                if let Some(holder) =
                    holder.filter(|it| !(state.is_left_to_stores(&it.id) && it.is_same_goods(item)))
                {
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
            state.borrow_from_stores([record.key()])?;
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

/// Checks a form's records against the single stores, and adds the taxes and departments that the form has left
/// unchanged, but that not all of them have in that version.
fn complete_form(change: &mut admin::Change, state: &ScopeState<'_>) -> Result<()> {
    let written = BTreeSet::from_iter(change.writes.iter().map(RecordWrite::key));
    for record in &change.records {
        check_against_stores(record, state)?;

        let key = record.key();
        let is_borrowed = state.stores.len() > 1
            && matches!(key.0, RecordSection::Taxes | RecordSection::Departments)
            && !state.is_published(key.0, &key.1);
        if !written.contains(&key) {
            if is_borrowed || has_other_rates(record, state)? {
                change.writes.push(record.clone().into());
            }
        } else if key.0 != RecordSection::Stock && matches!(record.validate(), Ok(Some(_))) {
            require_one_currency(state)?;
        }
    }
    Ok(())
}

/// Returns whether a record is a tax that one of the scope's stores, or one that opens later, would charge at another rate.
fn has_other_rates(record: &Record, state: &ScopeState<'_>) -> Result<bool> {
    let Record::Tax(tax) = record else {
        return Ok(false);
    };
    if state.is_one_store() || tax.id.is_untaxed() {
        return Ok(false);
    }

    let versions = state.versions_of_published_tax(&tax.id)?;
    Ok(versions.iter().any(|it| it.with_rates_of(tax) != *it))
}

/// Sends a stock quantity to the scope's only store, so that it never reaches one that enters the scope later. A cost in
/// the same write stays in the scope. Any other write is returned as it is.
fn address_quantity(write: ScopedWrite, state: &ScopeState<'_>) -> Result<Vec<ScopedWrite>> {
    let Some(Record::Stock {
        item,
        milli: milli @ Some(_),
        cost,
    }) = write.record.as_whole()
    else {
        return Ok(vec![write]);
    };
    if write.write.starts.is_some() {
        bail!(
            BadPublication,
            "a stock count cannot be scheduled: publish it without a start time"
        );
    }
    if state.is_one_store() {
        return Ok(vec![write]);
    }
    let [only] = &state.stores[..] else {
        bail!(
            BadPublication,
            "a stock count applies to one store at a time: choose a store"
        );
    };

    let stock = |milli, cost| ScopedWrite {
        record: Record::Stock {
            item: item.clone(),
            milli,
            cost,
        }
        .into(),
        ..write.clone()
    };
    let mut count = stock(*milli, None);
    count.scope = PublishScope::Store(only.store);
    count.write.layer = Layer::Store;

    let cost = cost.map(|cost| stock(None, Some(cost)));
    Ok(cost.into_iter().chain([count]).collect())
}

/// Sorts writes by record and start time. Two writes share both if a `valid_from` has passed, and then become one.
fn without_overridden(mut writes: Vec<ScopedWrite>) -> Vec<ScopedWrite> {
    writes.sort_by_key(|it| is_after_lifts(&it.record));
    writes.sort_by(|one, other| {
        (&one.key, &one.write.starts).cmp(&(&other.key, &other.write.starts))
    });

    writes.dedup_by(|later, first| {
        let is_same = first.key == later.key
            && first.write == later.write
            && is_after_lifts(&first.record) == is_after_lifts(&later.record);
        if is_same {
            first.record = combine(first.record.clone(), later.record.clone());
        }
        is_same
    });
    writes
}

impl PublishPlan {
    /// Plans a request. `stamp` has the number and the times of the publication.
    pub fn new(tx: &Tx<'_>, request: &PublishRequest, stamp: &LayerWrite) -> Result<PublishPlan> {
        let mut plan = PublishPlan::default();
        for scope in request.scopes.iter().rev() {
            plan.add_scope(tx, request, scope, stamp)?;
        }

        if let Some(name) = plan.fixed_prices.first() {
            let count = plan.fixed_prices.len();
            let question = i18n::admin::FixesPrices { count, name }.note();
            plan.questions.push(Question(question));
        }
        Ok(plan)
    }

    /// Returns the number of records that change. An item's stock and cost do not count separately.
    pub fn record_count(&self) -> u64 {
        let keys = self.changes.iter().map(|it| match it.after.key() {
            (RecordSection::Stock, item) => (RecordSection::Items, item),
            key => key,
        });
        BTreeSet::from_iter(keys).len() as u64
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

        let files = FileWrites::read(&request.files, scope, stamp, &state)?;
        self.questions.extend(files.questions);
        let mut commands = vec![(None, request.change.command.clone())];
        for (starts, writes) in files.writes {
            commands.push((starts, AdminCommand::Import(writes.into_values().collect())));
        }

        let mut writes = Vec::new();
        let mut created = Vec::new();
        for (starts, command) in commands {
            let mut write = LayerWrite {
                layer: scope.layer(),
                starts: starts.or_else(|| stamp.starts.clone()),
                ..stamp.clone()
            };
            if start_range(&write).1 <= stamp.at_ms {
                write.starts = None;
            }

            for record in self.decide(request, command, write.starts.clone(), &state)? {
                let key = indexable_key(record.key());
                // A row with a later start may refer to an item that this request creates.
                if key.0 == RecordSection::Items && state.find(key.0, &key.1).is_none() {
                    state.assume(key.clone(), record.apply(None));
                    created.push(key.clone());
                }

                let mut write = write.clone();
                if files.dropped.contains(&key) {
                    write.action = SlotAction::Clear;
                }
                let scoped = ScopedWrite {
                    scope: scope.clone(),
                    key,
                    write,
                    record,
                };
                writes.extend(address_quantity(scoped, &state)?);
            }
        }
        for key in created {
            state.assume(key, None);
        }
        let mut writes = without_overridden(writes);

        self.writes
            .extend(pilots::adopt(tx, &mut writes, request.is_form, &state)?);
        let mut standing = slots::standing(tx, writes.iter().map(|it| &it.key))?;

        self.deviations.clear();
        if request.has_persons_files() && scope.layer() == Layer::Region {
            self.deviations = state.deviations(&writes.iter().map(|it| &it.key).collect_vec())?;
        }

        let first = self.writes.len();
        let outcomes = self.add_writes(request, writes, &standing, &state)?;
        self.questions.extend(super::overrides::review(
            &self.writes[first..],
            request.is_form,
            &state,
        )?);
        let unreached = super::unreached::review(&self.writes[first..], &self.writes, &state)?;
        self.questions.extend(unreached);
        self.standing.append(&mut standing);

        for note in &files.omissions {
            self.preview.skipped.add(note);
        }
        self.rows.clear();
        for part in files.parts {
            if let Err(reason) = &part {
                self.preview.skipped.add(reason);
            }
            let outcome = part.ok().and_then(|key| outcomes.get(&key).copied());
            self.rows.push(outcome.unwrap_or(RowOutcome::Rejected));
        }
        state.check()
    }

    /// Returns the writes that the rules make of a command.
    fn decide(
        &mut self,
        request: &PublishRequest,
        command: AdminCommand,
        starts: Option<String>,
        state: &ScopeState<'_>,
    ) -> Result<Vec<RecordWrite>> {
        match &command {
            AdminCommand::Import(writes) => {
                if writes.len() > LOOKUPS_MAX {
                    state.load_catalog();
                }
                let partial = writes.iter().filter(|it| !it.creates());
                state.borrow_from_stores(partial.map(RecordWrite::key))?;
            }
            AdminCommand::SaveRecords(records) if records.len() > LOOKUPS_MAX => {
                state.load_catalog()
            }
            _ => {}
        }

        let leaves_tax_open = match &command {
            AdminCommand::SaveItem { fields, .. } => fields.tax.is_none(),
            AdminCommand::SaveProduct(product) => product.shared.tax.is_none(),
            _ => false,
        };

        // The questions of all scopes are asked together, and approvers see them even once they are answered.
        let change = AdminRequest {
            starts,
            ..AdminRequest::new(command)
        };
        let mut decision = admin::decide(&request.actor, change.clone(), state);
        if let Decision::Question(questions) = &decision {
            self.questions.retain(|it| !questions.contains(it));
            self.questions.extend_from_slice(questions);
            decision = admin::decide(&request.actor, change.confirmed(), state);
        }
        state.check()?;

        let mut change = match decision {
            Decision::Refusal(refusal) => return Err(HqError::Refused(Box::new(refusal))),
            Decision::Question(questions) => return Err(HqError::Question(questions)),
            Decision::Change(change) => change,
        };
        if leaves_tax_open {
            drop_standard_tax(&mut change.writes, state);
        }

        let mut questions = identities::review(&change, state)?;
        if let AdminCommand::Import(writes) = &request.change.command {
            questions.extend(identities::RecallDoubts::of_writes(writes, state)?.questions());
        }
        self.questions.retain(|it| !questions.contains(it));
        self.questions.extend(questions);
        for reason in &change.skipped {
            self.preview.skipped.add(reason);
        }

        if request.is_form {
            complete_form(&mut change, state)?;
            self.decided.clone_from(&change.writes);
        }
        if change
            .writes
            .iter()
            .any(|it| it.currency_of_settings().is_some())
        {
            require_one_currency(state)?;
        }

        identities::follow_pending_merges(&mut change.writes, state)?;

        let taxes = identities::missing_sent_taxes(&change, state)?;
        change.writes.splice(..0, taxes);

        let mut copies = Vec::new();
        for write in &change.writes {
            if let RecordWrite::Recall(recall) = write {
                let items = identities::other_names(&recall.item, state)?.into_iter();
                copies.extend(items.map(|item| {
                    RecordWrite::Recall(Recall {
                        item,
                        ..recall.clone()
                    })
                }));
            }
        }
        copies.extend(identities::inherited_recalls(&change, state)?);
        change.writes.append(&mut copies);
        Ok(change.writes)
    }

    /// Adds the writes that change something, and returns the outcome for each record. All promotions share one.
    fn add_writes(
        &mut self,
        request: &PublishRequest,
        writes: Vec<ScopedWrite>,
        standing: &Standing,
        state: &ScopeState<'_>,
    ) -> Result<BTreeMap<RecordKey, RowOutcome>> {
        let file = (RecordSection::Promotions, String::new());
        let mut outcomes = BTreeMap::from([(file.clone(), RowOutcome::Unchanged)]);
        let mut implied = Vec::new();
        let mut created = BTreeMap::new();

        for write in writes {
            if let RecordWrite::Implied(record) = &write.record {
                if !state.is_published(write.key.0, &write.key.1) {
                    implied.push(write);
                } else if state.find(write.key.0, &write.key.1).is_none() {
                    // An implied write states no field, so it would not replace a published removal.
                    let record = RecordWrite::Whole(record.clone());
                    implied.push(ScopedWrite { record, ..write });
                }
                continue;
            }

            let key = write.key.clone();
            let earlier = standing.get(&key).map_or(&[][..], Vec::as_slice);
            let before = match key.0 {
                RecordSection::Stock => None,
                section => state
                    .find(section, &key.1)
                    .or_else(|| created.get(&key).cloned()),
            };
            if before.is_none() && key.0 == RecordSection::Items {
                created.extend(write.record.apply(None).map(|item| (key.clone(), item)));
            }

            let mut outcome = self.add_write(request, write, before, earlier, state)?;
            let key = match key {
                (RecordSection::Promotions, _) => file.clone(),
                (RecordSection::Stock, item) => {
                    outcome = outcome.max(RowOutcome::Changed);
                    (RecordSection::Items, item)
                }
                key => key,
            };
            let known = outcomes.entry(key).or_insert(outcome);
            *known = outcome.min(*known);
        }

        if !self.changes.is_empty() {
            self.writes.append(&mut implied);
        }
        Ok(outcomes)
    }

    fn add_write(
        &mut self,
        request: &PublishRequest,
        mut new: ScopedWrite,
        before: Option<Record>,
        earlier: &[ScopedWrite],
        state: &ScopeState<'_>,
    ) -> Result<RowOutcome> {
        // An earlier date in the same file may have set the term.
        let planned = self.writes.iter().rev().take_while(|it| it.key == new.key);
        let published = Vec::from_iter(earlier.iter().chain(planned));
        if new.is_set() && drop_blank_terms(&mut new, before.as_ref(), &published) {
            self.preview.unchanged += 1;
            return Ok(RowOutcome::Unchanged);
        }

        if let Some(before) = &before
            && request.has_persons_files()
        {
            let mut inherited = inherited_fields(&new, before, earlier, &published, state);
            if let Some(deviating) = self.deviations.get(&new.key) {
                inherited.retain(|field| !deviating.contains(field));
            }

            if is_listed_price(&new.record) {
                if let (Record::Item(item), true) = (before, inherited.contains(Record::PRICE)) {
                    self.fixed_prices.push(item.description.clone());
                }
            } else if !inherited.is_empty() {
                new.record = new.record.restricted(&|field| !inherited.contains(field));
                if new.record.fields().is_empty() {
                    self.preview.unchanged += 1;
                    return Ok(RowOutcome::Unchanged);
                }
            }
        }

        // A form repeats a promotion in order to overrule a store's own version of it.
        let is_forms_promotion = request.is_form && new.key.0 == RecordSection::Promotions;
        // A value that is unchanged now may have changed by the start time.
        let may_skip =
            is_forms_promotion || (request.skips_unchanged && request.change.starts.is_none());
        let follows_lift = published[earlier.len()..]
            .iter()
            .any(|it| it.record.lifts_recall());
        if may_skip
            && !follows_lift
            && new.is_set()
            && trim_repetition(&mut new, earlier, &state.settings.time_zone)
            && (!request.is_form || before.as_ref() == new.record.as_whole())
        {
            self.preview.unchanged += u64::from(new.key.0 != RecordSection::Stock);
            return Ok(RowOutcome::Unchanged);
        }

        let Some(after) = new.record.apply(before.as_ref()) else {
            return Ok(RowOutcome::Rejected);
        };
        if let Record::Item(item) = &after {
            let codes = item.codes.iter().map(|code| indexable(&code.key()));
            self.codes
                .extend(codes.map(|code| (code, new.key.1.clone())));

            if new.creates() || new.record.states("department") || new.record.states("subcategory")
            {
                self.categories
                    .insert((category_key(&item.category()), new.key.1.clone()));
            }
        }

        let outcome = if before.is_none() {
            RowOutcome::Created
        } else {
            RowOutcome::Changed
        };
        let change = PublishedChange { before, after };
        self.preview.count(&change);
        self.permits.insert(change.permit());
        self.changes.push(change);

        if new.is_set() && !is_permanent(new.key.0) {
            self.writes.extend(end_pilots(&new, earlier, state));
        }
        self.writes.push(new);
        Ok(outcome)
    }

    /// Stores the writes, and returns everything that the stores must receive.
    pub fn save(&mut self, tx: &Tx<'_>, number: u64) -> Result<Vec<ScopedWrite>> {
        let mut writes = std::mem::take(&mut self.writes);
        slots::save(tx, &writes, &self.standing)?;

        tx.execute_each(
            "INSERT INTO published_code (code, item, number) VALUES ($1, $2, $3)
             ON CONFLICT (code, item) DO UPDATE SET number = excluded.number",
            self.codes
                .iter()
                .map(|(code, item)| params![code, item, number]),
        )?;

        tx.execute_each(
            "INSERT INTO published_category (category, item, number) VALUES ($1, $2, $3)
             ON CONFLICT (category, item) DO UPDATE SET number = excluded.number",
            self.categories
                .iter()
                .map(|(category, item)| params![category, item, number]),
        )?;

        // Stores have refused the writes to a record that they lacked until now.
        let mut refused = Vec::new();
        for new in writes.iter().filter(|it| it.creates()) {
            let mut earlier = self.standing.get(&new.key).into_iter().flatten();
            if !earlier.any(|it| {
                it.creates() && (it.scope == new.scope || it.scope == PublishScope::Chain)
            }) {
                refused.extend(self.standing.remove(&new.key).into_iter().flatten());
            }
        }
        writes.extend(refused.into_iter().filter(|it| !is_permanent(it.key.0)));
        Ok(writes)
    }
}
