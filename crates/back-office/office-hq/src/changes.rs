//! Turns edits into publications of the fields that changed, and withdraws them.

use std::collections::BTreeSet;

use catalog::{Employee, ImportKind, Item, Record, RowPatch};
use hq::{DraftPart, DraftState, PublicationDraft, PublishScope, ScopeStore};
use office::pages::settings::effective_settings;
use office::{Cx, OfficeChange, OfficeError, OfficeResult, Permit, SavedChange, t};
use serde_json::{Value, json};

use crate::records::ScopeRecords;
use crate::{ChainOffice, actor, now_ms, publish_scope, scope};

/// The maximum number of stores whose own promotions are merged with one change.
const MERGED_STORES_MAX: usize = 200;
const TITLE_RECORDS_MAX: usize = 2;
const NO_PROMOTIONS: &str = "schema = 1\n";

/// Returns the values that differ. A setting that was removed gets the empty value of its type.
fn settings_difference(old: &Value, new: &Value) -> Value {
    match (old, new) {
        (Value::Object(before), Value::Object(after)) if !after.is_empty() => {
            let changed = before
                .keys()
                .chain(after.keys())
                .filter(|key| old[key] != new[key]);
            changed
                .map(|key| (key.clone(), settings_difference(&old[key], &new[key])))
                .collect()
        }
        (Value::Bool(was), Value::Null) => json!(!was),
        (Value::Number(_), Value::Null) => json!(0),
        (Value::String(_), Value::Null) => json!(""),
        (Value::Array(_), Value::Null) => json!([]),
        (_, Value::Null) => json!({}),
        _ => new.clone(),
    }
}

/// Returns the record to publish so that `base` gets `new`. This is a patch if one has exactly that effect.
fn smallest_change(base: &ScopeRecords, new: &Record) -> Record {
    let currency = base.site.settings.currency;
    let patch = match new {
        Record::Settings(settings) => {
            // A patch cannot unset a value, so it states the default instead.
            let wanted = effective_settings(settings);
            let named = settings_difference(&effective_settings(&base.site.settings), &wanted);
            let is_wanted = |it: &Record| matches!(it, Record::Settings(it) if effective_settings(it) == wanted);
            let patch = toml::to_string(&named).ok().map(Record::SettingsPatch);
            let exact = patch.filter(|patch| base.resolve(patch.clone()).iter().any(is_wanted));
            return exact.unwrap_or_else(|| new.clone());
        }
        Record::Promotions(text) if text.is_empty() => {
            return Record::Promotions(NO_PROMOTIONS.to_owned());
        }
        // Head office knows not to repeat a row's stock and cost.
        Record::Stock { item, milli, cost } => {
            let stock = milli.map(|milli| ("stock", format!("{:.3}", milli as f64 / 1000.0)));
            let cost = cost.map(|cost| ("cost", cost.to_string()));
            let cells = [Some(("item_id", item.0.clone())), stock, cost]
                .into_iter()
                .flatten();
            let cells = cells.map(|(field, text)| (field.into(), text)).collect();
            return Record::Row(Box::new(RowPatch {
                kind: ImportKind::Items,
                row: 0,
                currency,
                is_foreign: false,
                cells,
            }));
        }
        _ => RowPatch::between(base.get(new).as_ref(), new, currency)
            .map(|row| Record::Row(Box::new(row))),
    };
    let exact = patch.filter(|patch| base.resolve(patch.clone()).contains(new));
    exact.unwrap_or_else(|| new.clone())
}

/// Compares `records` with `base`. If `base` is a store's own data, a record that it lacks is really new, and
/// undoing the change retires it. Otherwise, the stores may have had it all along.
fn part(
    scope: PublishScope,
    mut base: ScopeRecords,
    records: &[Record],
    is_store: bool,
) -> DraftPart {
    let mut part = DraftPart {
        scope,
        records: Vec::new(),
        replaced: Vec::new(),
    };
    for new in records {
        let old = base.get(new).or_else(|| match new.clone() {
            Record::Item(item) if is_store => Some(Record::Item(Item {
                archived: true,
                ..item
            })),
            Record::Employee(one) if is_store => {
                Some(Record::Employee(Employee { left: true, ..one }))
            }
            _ => None,
        });
        // Several stores have no common previous settings. Restoring the defaults would overwrite their own.
        let old = old.filter(|it| is_store || !matches!(it, Record::Settings(_)));
        let published = smallest_change(&base, new);
        let is_whole = published == *new && !matches!(new, Record::Promotions(_));
        base.put(new.clone());
        part.records.push(published);
        part.replaced.extend(old.map(|old| {
            if is_whole {
                old
            } else {
                smallest_change(&base, &old)
            }
        }));
    }
    part
}

/// Names a complete or a published record.
pub(crate) fn record_name(cx: &Cx, record: &Record) -> String {
    match record {
        Record::Item(item) => item.description.clone(),
        Record::Department(one) if one.is_removed() => one.id.0.clone(),
        Record::Department(one) => one.name.clone(),
        Record::Tax(tax) => tax.name.clone(),
        Record::Employee(one) => one.name.clone(),
        Record::Customer(_) => t!(cx, "nav-customers"),
        Record::Promotions(_) => t!(cx, "nav-promotions"),
        Record::Settings(_) | Record::SettingsPatch(_) => t!(cx, "nav-settings"),
        Record::Recall(recall) => recall.item.0.clone(),
        Record::Photo(photo) => t!(cx, "publishing-photo", item = photo.item),
        Record::Stock { item, .. } => item.0.clone(),
        Record::Row(row) => {
            let id = row.columns().find(|field| field.ends_with("_id"));
            row.get(id.unwrap_or("gtin")).to_owned()
        }
    }
}

/// Returns a part for each store whose own promotions a new file for all stores would replace.
fn merged_promotions(
    cx: &Cx,
    stores: &[ScopeStore],
    old: &Record,
    new: &Record,
) -> OfficeResult<Vec<DraftPart>> {
    let office = ChainOffice::of(cx);
    let with_own = BTreeSet::from_iter(office.wait(office.hq.stores_with_promotions())?);
    let stores = Vec::from_iter(stores.iter().filter(|it| with_own.contains(&it.store)));
    let fields = old.edited_fields(new);
    if stores.len() > MERGED_STORES_MAX {
        return Err(OfficeError::Invalid(t!(cx, "publishing-own-promotions")));
    }
    let mut parts = Vec::new();
    for store in stores {
        let scope = PublishScope::Store(store.store);
        let own = office.records_of(cx, scope.clone())?;
        let mut merged = Record::Promotions(own.site.promotions.clone());
        if merged != *old && fields.iter().any(|field| field == Record::WHOLE) {
            return Err(OfficeError::Invalid(t!(cx, "publishing-own-promotions")));
        }
        fields
            .iter()
            .for_each(|field| merged.copy_field(new, field));
        parts.push(part(scope, own, &[merged], true));
    }
    Ok(parts)
}

/// Returns whether a more specific scope overrides any of these records in a store.
fn is_overridden(cx: &Cx, store: &ScopeStore, main: &DraftPart) -> OfficeResult<bool> {
    let office = ChainOffice::of(cx);
    let names = BTreeSet::from_iter(main.records.iter().map(|it| record_name(cx, it)));
    let published = |scope| -> OfficeResult<Vec<Record>> {
        let mut records = office.wait(office.hq.published_records(scope))?;
        records.retain(|it| names.contains(&record_name(cx, it)));
        Ok(records)
    };
    let own = PublishScope::Store(store.store);
    Ok(own != main.scope && published(own)? != published(main.scope.clone())?)
}

fn plan(
    cx: &Cx,
    stores: &[ScopeStore],
    base: ScopeRecords,
    records: &[Record],
) -> OfficeResult<Vec<DraftPart>> {
    let promotions = Record::Promotions(base.site.promotions.clone());
    let mut main = part(publish_scope(cx), base, records, stores.len() == 1);
    let is_local = |it: &Record| match it {
        Record::Row(row) => !row.get("stock").is_empty(),
        whole => matches!(whole, Record::Settings(_)),
    };
    // A stock count, or a copy of all settings, is right for only one store.
    let is_local = main.records.iter().any(is_local);
    let mut parts = Vec::new();
    if let [only] = stores {
        if is_local || is_overridden(cx, only, &main)? {
            main.scope = PublishScope::Store(only.store);
        }
    } else if is_local {
        return Err(OfficeError::Invalid(t!(cx, "publishing-one-store")));
    } else if let Some(new) = records
        .iter()
        .find(|it| matches!(it, Record::Promotions(_)))
    {
        parts = merged_promotions(cx, stores, &promotions, new)?;
    }
    parts.push(main);
    Ok(parts)
}

fn check_record(cx: &Cx, stores: &[ScopeStore], record: &Record) -> OfficeResult<()> {
    match record {
        // A draft is kept forever, so it must not hold personal details.
        Record::Customer(_) => return Err(OfficeError::Forbidden),
        Record::Employee(_) => cx.require(Permit::Manage)?,
        _ => cx.require(Permit::Edit)?,
    }
    let is_text = matches!(record, Record::Promotions(_) | Record::Settings(_));
    if is_text && catalog::value_contains_card_data(record) {
        return Err(OfficeError::Invalid(t!(cx, "publishing-card-data")));
    }
    let currency = record
        .validate()
        .map_err(|invalid| OfficeError::Invalid(invalid.0))?;
    if currency.is_some_and(|currency| stores.iter().any(|it| it.currency != currency.code())) {
        return Err(OfficeError::Invalid(t!(cx, "publishing-currencies")));
    }
    Ok(())
}

pub(crate) fn submit(
    office: &ChainOffice,
    cx: &Cx,
    change: OfficeChange,
) -> OfficeResult<SavedChange> {
    let id = cx.form_id();
    if let Some(earlier) = office.wait(office.hq.draft(id.clone()))? {
        return Ok(saved(cx, &earlier));
    }
    let stores = office.stores(cx)?;
    let base = office.current_records(cx)?;
    let mut records = change.records;
    records.retain(|new| base.get(new).as_ref() != Some(new));
    if records.is_empty() {
        return Ok(SavedChange {
            id: None,
            status: t!(cx, "publishing-unchanged"),
        });
    }
    let mut one_per_currency = stores.clone();
    let mut seen = BTreeSet::from([String::new()]);
    one_per_currency.retain(|store| seen.insert(store.currency.clone()));
    records
        .iter()
        .try_for_each(|it| check_record(cx, &one_per_currency, it))?;
    let mut names = Vec::from_iter(
        records
            .iter()
            .take(TITLE_RECORDS_MAX)
            .map(|it| record_name(cx, it)),
    );
    names.extend((records.len() > TITLE_RECORDS_MAX).then(|| "…".to_owned()));
    let hour = cx.site.settings.day_starts_at_hour;
    let draft = PublicationDraft {
        id,
        actor: actor(cx),
        author: cx.viewer.name.clone(),
        scope: publish_scope(cx),
        title: names.join(", "),
        records: 0,
        starts_at: change
            .starts
            .filter(|day| *day > cx.site.today)
            .map(|day| format!("{day}T{hour:02}:00")),
        submitted_ms: now_ms(),
        preview: Default::default(),
        state: DraftState::Waiting,
    };
    if draft.starts_at.is_some() && stores.iter().any(|it| it.time_zone != stores[0].time_zone) {
        return Err(OfficeError::Invalid(t!(cx, "publishing-time-zones")));
    }
    let parts = plan(cx, &stores, base, &records)?;
    Ok(saved(
        cx,
        &office.wait(office.hq.submit_draft(draft, parts))?,
    ))
}

pub(crate) fn saved(cx: &Cx, draft: &PublicationDraft) -> SavedChange {
    let count = draft.preview.stores.count;
    let status = match (&draft.state, &draft.starts_at) {
        (DraftState::Waiting, _) => t!(cx, "publishing-needs-approval"),
        (DraftState::Declined { .. }, _) => t!(cx, "publishing-declined"),
        (DraftState::Published { .. }, Some(_)) => {
            t!(cx, "publishing-scheduled-for", count = count)
        }
        (DraftState::Published { .. }, None) => t!(cx, "publishing-published-to", count = count),
    };
    SavedChange {
        id: Some(format!("draft:{}", draft.id)),
        status,
    }
}

/// Returns a draft that lies within the user's part of the chain.
pub(crate) fn own_draft(office: &ChainOffice, cx: &Cx, id: &str) -> OfficeResult<PublicationDraft> {
    match office.wait(office.hq.draft(id.to_owned()))? {
        Some(draft) if office.covers(&cx.viewer, &draft.scope)? => Ok(draft),
        _ => Err(OfficeError::NotFound),
    }
}

pub(crate) fn undo_draft(office: &ChainOffice, cx: &Cx, id: &str) -> OfficeResult<SavedChange> {
    let id = own_draft(office, cx, id)?.id;
    let draft = office.wait(office.hq.decide_draft(id, actor(cx), false, now_ms()))?;
    match draft.numbers().last() {
        Some(number) => withdraw(office, cx, &number.to_string()),
        None => Ok(saved(cx, &draft)),
    }
}

/// Returns whether the user may withdraw a publication for these scopes.
pub(crate) fn may_withdraw(
    office: &ChainOffice,
    cx: &Cx,
    scopes: &[PublishScope],
) -> OfficeResult<bool> {
    let stores = office.wait(office.hq.stores_in(scope::widest(&cx.viewer)))?;
    let own = scope::overlapping(cx, &stores);
    let is_own = |scope| own.contains(scope) && *scope != PublishScope::Chain;
    Ok(cx.may(Permit::Edit) && (cx.viewer.region.is_none() || scopes.iter().all(is_own)))
}

pub(crate) fn withdraw(office: &ChainOffice, cx: &Cx, number: &str) -> OfficeResult<SavedChange> {
    let hq = &office.hq;
    let number = number.parse().map_err(|_| OfficeError::NotFound)?;
    let summary = office.wait(hq.publication(number))?;
    if !may_withdraw(office, cx, &summary.scopes)? {
        return Err(OfficeError::Forbidden);
    }
    let is_staff = |record: &Record| match record {
        Record::Row(row) => row.kind == catalog::ImportKind::Employees,
        other => matches!(other, Record::Employee(_)),
    };
    if !cx.may(Permit::Manage)
        && office
            .wait(hq.publication_records(number))?
            .iter()
            .any(is_staff)
    {
        return Err(OfficeError::Forbidden);
    }
    let mut undone = SavedChange {
        id: Some(format!("publication:{number}")),
        status: String::new(),
    };
    if !summary.is_withdrawn {
        let outcome = office.wait(hq.withdraw(number, &actor(cx), now_ms()))?;
        let reverted = outcome
            .number
            .map(|it| office.wait(hq.publication(it)))
            .transpose()?;
        if reverted.is_some_and(|it| it.records == 0) {
            undone.id = None;
            undone.status = t!(cx, "publishing-superseded");
        } else if outcome.kept.count > 0 {
            undone.id = None;
            undone.status = t!(cx, "publishing-kept", count = outcome.kept.count);
        }
    }
    Ok(undone)
}
