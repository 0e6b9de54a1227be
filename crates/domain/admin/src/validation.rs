//! The rules that every record must meet, whatever its source. One bad record could otherwise disable
//! promotions or barcode scanning on every lane.
//!
//! The ledger's own rules must give the same result in every release. These may change between releases.

use std::collections::BTreeMap;

use catalog::{
    Department, ItemCode, OfflineCards, PromotionRecord, PromotionSection, Record, Settings,
    TenderRule, UnreceiptedReturns, fold_text,
};
use model::Refusal;
use money::{Currency, Money};
use promotions::{CompiledBook, PromotionFile};

use crate::{AdminRefusal, AdminState, Change, NO_PIN, items};

pub(crate) fn check(
    before: Option<&Record>,
    record: &Record,
    state: &dyn AdminState,
) -> Result<(), AdminRefusal> {
    if before == Some(record) {
        return Ok(());
    }
    if let Some(reason) = card_data_error(record) {
        return Err(AdminRefusal::Unusable(reason));
    }

    match record {
        Record::Item(item) => {
            // Nothing must prevent taking an item off sale.
            if !item.archived {
                items::check_item(item)?;
            }
            for code in &item.codes {
                let is_known = matches!(before, Some(Record::Item(old)) if old.codes.contains(code));
                // Produce codes are standardized, so a store cannot avoid them.
                let is_short = matches!(code, ItemCode::Plu(_) | ItemCode::Embedded(_));
                if !is_known && !is_short && items::is_reserved(&code.to_printed(), state) {
                    return Err(AdminRefusal::rule("codes", Refusal::NotAnItemCode));
                }
            }
        }
        Record::Department(department) => check_department(department, before.is_some(), state)?,
        // A store whose only manager cannot sign in would be locked.
        Record::Employee(one) if one.is_active_manager() && one.pin_hash == NO_PIN => {
            return Err(AdminRefusal::invalid("role", i18n::admin::MANAGER_NEEDS_PIN.note()));
        }
        Record::SettingsPatch(text) => {
            let merged = patched_settings(text, state).map_err(AdminRefusal::Unusable)?;
            if let Some(reason) = settings_error(&merged) {
                return Err(AdminRefusal::Unusable(reason));
            }
        }
        _ => {}
    }

    match content_error(record, state.settings().currency) {
        Some(reason) => Err(AdminRefusal::Unusable(reason)),
        None => Ok(()),
    }
}

fn check_department(
    department: &Department,
    is_renamed: bool,
    state: &dyn AdminState,
) -> Result<(), AdminRefusal> {
    let refuse = |text: i18n::Text| Err(AdminRefusal::invalid("name", text.note()));
    if department.is_removed() {
        if state.any_item(&mut |item| item.department == department.id) {
            return refuse(i18n::admin::DEPARTMENT_USED);
        }
        return Ok(());
    }

    let name = fold_text(&department.name);
    let has_name = |other: &Department| other.id != department.id && fold_text(&other.name) == name;
    if department.id.0.is_empty() || (is_renamed && state.departments().iter().any(has_name)) {
        return refuse(i18n::admin::DEPARTMENT_TAKEN);
    }
    Ok(())
}

pub(crate) fn patched_settings(text: &str, state: &dyn AdminState) -> Result<Settings, String> {
    let named = toml::from_str(text).map_err(|error| error.to_string())?;
    let merged = catalog::merge_settings(&state.settings(), named);
    Ok(merged.map_err(|error| error.to_string())?.0)
}

/// Returns the new and changed promotions of a change, after checking them against their groups.
pub(crate) fn changed_promotions(
    change: &Change,
    mut current: BTreeMap<String, PromotionRecord>,
    state: &dyn AdminState,
) -> Result<PromotionFile, AdminRefusal> {
    let sections = change.records.iter().flat_map(|it| match &it.record {
        Record::Promotion(one) => vec![one.clone()],
        Record::Promotions(file) => PromotionRecord::split(file).unwrap_or_default(),
        _ => Vec::new(),
    });

    let mut changed = Vec::new();
    for section in sections {
        if section.section() != PromotionSection::Promotion {
            current.insert(section.id.clone(), section);
        } else if current.get(&section.id) != Some(&section) {
            changed.push(section.text);
        }
    }
    if changed.is_empty() {
        return Ok(PromotionFile::default());
    }

    current.retain(|_, it| it.section() == PromotionSection::Group);
    let groups = promotions::assemble(&Vec::from_iter(current.into_values()));
    let text = format!("{groups}\n{}", changed.join("\n\n"));
    compile(&text, state.settings().currency).map_err(AdminRefusal::Unusable)
}

fn compile(text: &str, currency: Currency) -> Result<PromotionFile, String> {
    let compiled = PromotionFile::parse(text).and_then(|file| {
        CompiledBook::compile(&file, currency)?;
        Ok(file)
    });

    compiled.map_err(|problems| {
        let first = problems.first();
        let first = first.map(|it| format!(": line {}: {} {}", it.line, it.message, it.hint));
        format!("The promotions cannot be used{}", first.unwrap_or_default())
    })
}

/// Returns a human-readable reason if this release cannot use the record.
pub fn record_error(record: &Record, currency: Currency) -> Option<String> {
    card_data_error(record).or_else(|| content_error(record, currency))
}

fn content_error(record: &Record, currency: Currency) -> Option<String> {
    let error = match record {
        Record::Promotions(text) => compile(text, currency).err(),
        Record::Promotion(one) => {
            compile(&promotions::assemble(std::slice::from_ref(one)), currency).err()
        }
        Record::Settings(settings) => {
            settings_error(settings).map(|wrong| format!("The settings cannot be used: {wrong}."))
        }
        _ => None,
    };
    error.or_else(|| Some(record.validate().err()?.0))
}

