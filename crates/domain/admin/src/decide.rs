//! The path of every change: a command becomes records, which are authorized, validated and reviewed.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{ImportKind, PromotionRecord, Record, RecordField};

use crate::{
    Actor, AdminCommand, AdminRefusal, AdminRequest, AdminState, Change, ChangedRecord, Decision,
    Permit, employees, items, products, review, validation,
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

    let mut columns = None;
    let mut inherited_costs = Vec::new();
    let records = match request.command {
        AdminCommand::SaveItem { item, fields } => items::save(item, &fields, state)?,
        AdminCommand::SaveProduct(fields) => products::save(&fields, &mut inherited_costs, state)?,
        AdminCommand::SaveEmployee(edit) => vec![employees::save(edit, state)?],
        AdminCommand::SetTiles { page, codes } => vec![items::set_tiles(page, codes, state)?],
        AdminCommand::SaveRecords(records) => records,
        AdminCommand::ImportRecords { records, stated } => {
            columns = Some(stated);
            records
        }
    };

    let promotions = current_promotions(&records, state);
    let mut change = Change {
        records: Vec::with_capacity(records.len()),
        starts: request.starts,
        skipped: Vec::new(),
    };
    let coupons = validation::Coupons::new(state);
    let mut skipped_items = BTreeSet::new();
    for record in records {
        let before = match &record {
            Record::Promotion(new) => promotions.get(&new.id).cloned().map(Record::Promotion),
            other => current(other, state),
        };
        let fields = stated_fields(before.as_ref(), &record, columns.as_ref());
        if permit.is_none() {
            authorize(actor, &record, &fields)?;
        }
        if matches!(record, Record::Stock { cost: Some(_), .. }) {
            actor.require(Permit::Costs)?;
        }

        let checked = validation::check(before.as_ref(), &record, &coupons, state);
        match (checked, record) {
            (Ok(()), Record::Stock { item, .. }) if skipped_items.contains(&item) => {}
            (Ok(()), record) => change.records.push(ChangedRecord { record, fields }),
            (Err(refusal), Record::Item(item))
                if columns.is_some() && !refusal.field().is_empty() =>
            {
                let reason = refusal.localize(state.settings().locale());
                change.skipped.push(format!("{}: {reason}", item.id));
                skipped_items.insert(item.id);
            }
            (Err(refusal), _) => return Err(refusal),
        }
    }
    let offers = validation::changed_promotions(&change, promotions, state)?;
    validation::check_new_coupons(&offers, &change, &coupons, state)?;

    if !request.is_confirmed {
        let questions = review::review(actor, &change, &offers, state);
        if !questions.is_empty() {
            return Ok(Decision::Question(questions));
        }
    }

    // The actor may not be allowed to see these costs, so they need no permit and no question quotes them.
    for record in inherited_costs {
        let fields = stated_fields(None, &record, None);
        change.records.push(ChangedRecord { record, fields });
    }
    Ok(Decision::Change(change))
}

/// Returns the permit that a command needs, or `None` if each of its records needs its own.
fn command_permit(command: &AdminCommand) -> Option<Permit> {
    match command {
        AdminCommand::SaveItem { item: None, .. } => Some(Permit::AddItems),
        AdminCommand::SaveItem { .. }
        | AdminCommand::SaveProduct(_)
        | AdminCommand::SetTiles { .. } => Some(Permit::Catalog),
        AdminCommand::SaveEmployee(_) => Some(Permit::Staff),
        AdminCommand::SaveRecords(_) | AdminCommand::ImportRecords { .. } => None,
    }
}

/// Checks that the actor may write these fields of a record.
fn authorize(actor: &Actor, record: &Record, fields: &[RecordField]) -> Result<(), AdminRefusal> {
    let permit = match record {
        Record::Item(_)
        | Record::Department(_)
        | Record::Tax(_)
        | Record::Recall(_)
        | Record::Photo(_)
        | Record::Stock { .. } => Permit::Catalog,
        Record::Employee(_) => Permit::Staff,
        Record::Customer(_) => Permit::CustomerTerms,
        Record::Promotion(_) | Record::Promotions(_) => Permit::Promotions,
        Record::Settings(_) => {
            for name in fields {
                actor.require(Permit::for_setting(name))?;
            }
            Permit::Settings
        }
        Record::SettingsPatch(_) => {
            for name in record.stated_fields() {
                actor.require(Permit::for_setting(&name))?;
            }
            Permit::Settings
        }
        Record::Row(row) => match row.kind {
            ImportKind::Items
            | ImportKind::Departments
            | ImportKind::Taxes
            | ImportKind::Recalls => Permit::Catalog,
            ImportKind::Employees => Permit::Staff,
            ImportKind::Customers | ImportKind::GiftCards => Permit::CustomerTerms,
        },
    };

    if permit == Permit::CustomerTerms {
        actor.require(Permit::EditCustomers)?;
    }
    actor.require(permit)
}

/// Returns the current version of a record. Kinds that are always written as they come have none.
fn current(record: &Record, state: &dyn AdminState) -> Option<Record> {
    match record {
        Record::Item(new) => state.item(&new.id).map(Record::Item),
        Record::Department(new) => state.department(&new.id).map(Record::Department),
        Record::Tax(new) => state.tax(&new.id).map(Record::Tax),
        Record::Employee(new) => state.employee(&new.id).map(Record::Employee),
        Record::Settings(_) => Some(Record::Settings(state.settings().as_ref().clone())),
        _ => None,
    }
}

/// Returns the current promotion records by id, if any of `records` concerns them.
fn current_promotions(
    records: &[Record],
    state: &dyn AdminState,
) -> BTreeMap<String, PromotionRecord> {
    let is_promotion = |it: &Record| matches!(it, Record::Promotion(_) | Record::Promotions(_));
    if !records.iter().any(is_promotion) {
        return BTreeMap::new();
    }

    let all = PromotionRecord::split(&state.promotions()).unwrap_or_default();
    all.into_iter().map(|it| (it.id.clone(), it)).collect()
}

fn stated_fields(
    before: Option<&Record>,
    record: &Record,
    columns: Option<&BTreeSet<String>>,
) -> Vec<RecordField> {
    let is_column =
        |field: &str| columns.is_some_and(|all| field == Record::WHOLE || all.contains(field));

    let all = before.unwrap_or(record).compare_fields(record).into_iter();
    all.filter(|(field, differs)| *differs || before.is_none() || is_column(field))
        .map(|(field, _)| field)
        .collect()
}
