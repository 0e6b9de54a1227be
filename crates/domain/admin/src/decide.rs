//! The path of every change: a command becomes records, which are authorized, validated and reviewed.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    DepartmentId, ItemId, ProductId, PromotionRecord, Record, RecordId, RecordKey, RecordSection,
    RecordWrite, Reference, Relink,
};

use crate::{
    Actor, AdminCommand, AdminRefusal, AdminRequest, AdminState, Change, Decision, DecisionSite,
    ItemFields, Permit, Question, categories, companions, employees, items, products, review,
    taxes, validation,
};

/// Decides on a request. The caller writes the change, and nothing else, in the actor's name.
pub fn decide(actor: &Actor, request: AdminRequest, state: &dyn AdminState) -> Decision {
    try_decide(actor, request, state).unwrap_or_else(Decision::Refusal)
}

fn try_decide(
    actor: &Actor,
    request: AdminRequest,
    state: &dyn AdminState,
) -> Result<Decision, AdminRefusal> {
    // The permit for a typed command also covers the records that it implies, such as a new department.
    let permit = command_permit(&request.command);
    actor.require(permit.unwrap_or(Permit::Public))?;

    let is_file = matches!(request.command, AdminCommand::Import(_));
    let applies_defaults = matches!(request.command, AdminCommand::ApplyCategoryDefaults(_));
    let restated = restated_field(&request.command, state);
    let mut inherited_costs = Vec::new();
    let whole = |records: Vec<Record>| Vec::from_iter(records.into_iter().map(RecordWrite::from));
    let with_followers = |mut writes: Vec<RecordWrite>| {
        categories::follow_written_defaults(&mut writes, state);
        writes
    };
    let mut writes = match request.command {
        AdminCommand::SaveItem { item, fields } => whole(items::save(item, &fields, state)?),
        AdminCommand::SaveItems(edits) => whole(items::save_all(&edits, state)?),
        AdminCommand::SaveProduct(fields) => {
            whole(products::save(&fields, &mut inherited_costs, state)?)
        }
        AdminCommand::SaveEmployee(edit) => vec![employees::save(edit, state)?.into()],
        AdminCommand::SetTiles { page, codes } => {
            vec![items::set_tiles(page, codes, state)?.into()]
        }
        AdminCommand::RaiseOfflineCardLimit(more_minor) => {
            let mut settings = state.settings().as_ref().clone();
            let limit = settings.offline_cards.total_limit_minor(settings.currency);
            settings.offline_cards.sum_max_minor = Some(limit.saturating_add(more_minor.into()));
            vec![Record::Settings(settings).into()]
        }
        AdminCommand::SetCategoryDefaults(category, defaults) => {
            whole(categories::set_defaults(category, defaults, state))
        }
        AdminCommand::ApplyCategoryDefaults(category) => {
            whole(categories::apply_defaults(&category, state))
        }
        AdminCommand::SaveRecords(records) => with_followers(whole(records)),
        AdminCommand::Import(writes) => with_followers(writes),
    };

    resolve_numbers(&mut writes, is_file, state);
    if is_file {
        companions::resolve(&mut writes, state);
    }
    if matches!(state.site(), DecisionSite::Lane(_)) {
        writes = RecordWrite::expand_recalls(writes, state);
    }
    if state.is_one_store() && writes.iter().any(|it| it.key().0 == RecordSection::Taxes) {
        writes.extend(taxes::follow_twins(&writes, &state.taxes()));
    }

    let promotions = current_promotions(&writes, state);
    let mut change = Change {
        writes: Vec::with_capacity(writes.len()),
        records: Vec::with_capacity(writes.len()),
        starts: request.starts,
        skipped: Vec::new(),
    };
    let coupons = validation::Coupons::new(state);
    let mut currency = state.settings().currency;
    let mut skipped_items = BTreeSet::new();
    let mut replaced = BTreeMap::new();

    for mut write in writes {
        let key = write.key();
        let before = current(&key, &promotions, state);
        let Some(mut record) = write.apply(before.as_ref()) else {
            actor.require(Permit::View)?;
            let unknown = i18n::admin::UnknownRecord {
                name: model::truncate_text(catalog::number_in(&key.1)),
            };
            change
                .skipped
                .push(unknown.localize(state.settings().locale()));
            skipped_items.insert(key.1);
            continue;
        };

        if let (Some(Record::Item(old)), Record::Item(new)) = (&before, &mut record)
            && old.category() != new.category()
        {
            let stated = Record::Item(new.clone());
            let columns = if is_file {
                write.fields()
            } else {
                BTreeSet::new()
            };
            categories::follow_move(old, new, &columns, &state.settings());
            write = RecordWrite::select(&record, &write.fields() | &stated.changed_fields(&record));
        }

        // A form sends whole records, but writes only the fields that it changes.
        let write = match &before {
            Some(before) if !is_file => {
                let mut fields = before.changed_fields(&record);
                fields.extend(restated.map(Into::into));
                (!fields.is_empty()).then(|| RecordWrite::select(&record, fields))
            }
            _ => Some(write),
        };

        if permit.is_none() {
            authorize(actor, &record, write.as_ref(), before.as_ref())?;
        }
        if matches!(record, Record::Stock { cost: Some(_), .. }) {
            actor.require(Permit::Costs)?;
        }
        if let Record::Settings(settings) = &record {
            currency = settings.currency;
        }

        match validation::check(before.as_ref(), &record, currency, &coupons, state) {
            Ok(()) if key.0 == RecordSection::Stock && skipped_items.contains(&key.1) => {}
            Ok(()) => {
                replaced.extend(before.filter(|old| *old != record).map(|old| (key, old)));
                change.writes.extend(write);
                change.records.push(record);
            }
            Err(refusal)
                if is_file && key.0 == RecordSection::Items && !refusal.field().is_empty() =>
            {
                let reason = refusal.localize(state.settings().locale());
                change
                    .skipped
                    .push(format!("{}: {reason}", catalog::number_in(&key.1)));
                skipped_items.insert(key.1);
            }
            Err(refusal) => return Err(refusal),
        }
    }

    validation::check_removed_departments(&change, state)?;
    let offers = validation::changed_promotions(&change, promotions, currency)?;
    validation::check_new_coupons(&offers, &change, &coupons, state)?;

    if !request.is_confirmed {
        let mut questions = review::review(actor, &change, &offers, applies_defaults, state);
        questions.extend(review::scheduled::review(&change, &replaced, state).map(Question));
        questions.extend(review::review_ended_guarantee(&change, &replaced, state));
        questions.extend(review::review_renamed_staff(&change, is_file, state));
        if is_file {
            questions.extend(review::review_ended_terms(&change, state));
            questions.extend(review::review_ended_bans(&change, state));
            questions.extend(review::review_returning_staff(&change, state));
            questions.extend(review::review_reset_pins(&change, state));
            questions.extend(review::review_lost_codes(&change, state));
            questions.extend(review::review_moved_codes(&change, state));
            questions.extend(review::review_chain_items(&change, state));
        } else {
            questions.extend(review::review_reused_item(&change, state));
        }
        if !questions.is_empty() {
            return Ok(Decision::Question(questions));
        }
    }

    // The actor may not be allowed to see these costs, so they need no permit and no question quotes them.
    change.writes.extend(whole(inherited_costs));
    Ok(Decision::Change(change))
}

/// Turns the numbers and names in promotions and settings into ids. A form mostly sends ids already,
/// whereas a file always means numbers.
fn resolve_numbers(writes: &mut [RecordWrite], is_file: bool, state: &dyn AdminState) {
    let records: &dyn Reference = state;
    let written = BTreeSet::from_iter(writes.iter().map(RecordWrite::key));
    let products = LazyCell::new(|| {
        let mut all = BTreeSet::new();
        state.any_item(&mut |item| {
            all.extend(item.product().cloned());
            false
        });
        all
    });

    // An edit must not make a promotion's customer another person with the same number.
    let customers = LazyCell::new(|| {
        let all = promotions::PromotionFile::parse(&state.promotions())
            .into_iter()
            .flat_map(|it| it.promotions);
        BTreeSet::from_iter(all.flat_map(|it| it.audience.customers))
    });

    // A form must not point one of the chain's rules, for an item that the store lacks, at the store's own with that number.
    let named = LazyCell::new(|| named_items(state));

    let relink = Relink {
        item: &|id| {
            let is_id = written.contains(&(RecordSection::Items, id.0.clone()))
                || (!is_file && (state.item(id).is_some() || named.contains(id)));
            if is_id {
                id.clone()
            } else {
                records.item_id(&id.0)
            }
        },
        department: &|name| match records.department_named(&name.0) {
            Some(renamed) if renamed.id != DepartmentId::from_name(&name.0) => renamed.id,
            _ => name.clone(),
        },
        customer: &|id| {
            if customers.contains(id) {
                id.clone()
            } else {
                records.customer_id(&id.0)
            }
        },
        product: &|id| {
            let is_id = !is_file && products.contains(id);
            if is_id {
                id.clone()
            } else {
                ProductId::resolve(&id.0, state.store_tag(), |id| products.contains(id))
            }
        },
    };
    for write in writes {
        if matches!(
            write.key().0,
            RecordSection::Promotions | RecordSection::Settings
        ) {
            relink.write(write);
        }
    }
}

/// Returns the items that the current settings and promotions name.
fn named_items(state: &dyn AdminState) -> BTreeSet<ItemId> {
    let promotions = PromotionRecord::split(&state.promotions())
        .into_iter()
        .flatten();
    let settings = Record::Settings(state.settings().as_ref().clone());

    let records = promotions.map(Record::Promotion).chain([settings]);
    records.flat_map(|it| it.named_items()).collect()
}

/// Returns the field that head office publishes even if it is unchanged, which overrules the stores' own edits: a price
/// that is saved by itself, or a dismissal.
fn restated_field(command: &AdminCommand, state: &dyn AdminState) -> Option<&'static str> {
    if !matches!(state.site(), DecisionSite::HeadOffice { .. }) {
        return None;
    }

    match command {
        AdminCommand::SaveItem {
            item: Some(_),
            fields,
        } if fields.price.is_some() => {
            let only_price = ItemFields {
                price: fields.price.clone(),
                ..ItemFields::default()
            };
            (**fields == only_price).then_some(Record::PRICE)
        }
        AdminCommand::SaveEmployee(edit) if !edit.is_active => Some("left"),
        _ => None,
    }
}

/// Returns the permit that a command needs, or `None` if each of its records needs its own.
fn command_permit(command: &AdminCommand) -> Option<Permit> {
    match command {
        AdminCommand::SaveItem { item: None, .. } => Some(Permit::AddItems),
        AdminCommand::SaveItem { .. }
        | AdminCommand::SaveItems(_)
        | AdminCommand::SaveProduct(_)
        | AdminCommand::ApplyCategoryDefaults(_)
        | AdminCommand::SetTiles { .. } => Some(Permit::Catalog),
        AdminCommand::SetCategoryDefaults(_, defaults) if defaults.ebt.is_some() => {
            Some(Permit::for_setting("tenders"))
        }
        AdminCommand::SetCategoryDefaults(..) => Some(Permit::Catalog),
        AdminCommand::RaiseOfflineCardLimit(_) => Some(Permit::for_setting("offline_cards")),
        AdminCommand::SaveEmployee(_) => Some(Permit::Staff),
        AdminCommand::SaveRecords(_) | AdminCommand::Import(_) => None,
    }
}

/// Checks that the actor may make this write to a record.
fn authorize(
    actor: &Actor,
    record: &Record,
    write: Option<&RecordWrite>,
    before: Option<&Record>,
) -> Result<(), AdminRefusal> {
    let permit = match record {
        Record::Item(_)
        | Record::Department(_)
        | Record::Tax(_)
        | Record::Recall(_)
        | Record::Photo(_)
        | Record::Label(_)
        | Record::Stock { .. } => Permit::Catalog,
        Record::Employee(_) => Permit::Staff,
        Record::Promotion(_) => Permit::Promotions,
        Record::Customer(_) => {
            actor.require(Permit::EditCustomers)?;
            Permit::CustomerTerms
        }
        Record::Settings(_) => {
            // Whole settings also reset the fields that they omit.
            let changed = before
                .into_iter()
                .flat_map(|before| before.changed_fields(record));
            for field in write
                .into_iter()
                .flat_map(RecordWrite::fields)
                .chain(changed)
            {
                actor.require(Permit::for_setting(&field))?;
            }
            Permit::Settings
        }
    };
    actor.require(permit)
}

/// Returns the current version of a record. Kinds that are always written as they come have none.
fn current(
    (section, id): &RecordKey,
    promotions: &BTreeMap<String, PromotionRecord>,
    state: &dyn AdminState,
) -> Option<Record> {
    let id = id.as_str();
    match section {
        RecordSection::Items => state.item(&id.into()).map(Record::Item),
        RecordSection::Departments => state.department(&id.into()).map(Record::Department),
        RecordSection::Taxes => state.tax(&id.into()).map(Record::Tax),
        RecordSection::Employees => state.employee(&id.into()).map(Record::Employee),
        RecordSection::Promotions => promotions.get(id).cloned().map(Record::Promotion),
        RecordSection::Settings => Some(Record::Settings(state.settings().as_ref().clone())),
        RecordSection::Photos
        | RecordSection::Labels
        | RecordSection::Stock
        | RecordSection::Recalls
        | RecordSection::Customers => None,
    }
}

/// Returns the current promotion records by id, if any of `writes` concerns them.
fn current_promotions(
    writes: &[RecordWrite],
    state: &dyn AdminState,
) -> BTreeMap<String, PromotionRecord> {
    if writes
        .iter()
        .all(|it| it.key().0 != RecordSection::Promotions)
    {
        return BTreeMap::new();
    }

    let all = PromotionRecord::split(&state.promotions()).unwrap_or_default();
    all.into_iter().map(|it| (it.id.clone(), it)).collect()
}
