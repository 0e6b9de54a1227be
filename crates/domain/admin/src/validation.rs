//! The rules that every record must meet, whatever its source. One bad record could otherwise disable
//! promotions or barcode scanning on every lane.
//!
//! The ledger's own rules must give the same result in every release. These may change between releases.

use std::cell::{LazyCell, OnceCell};
use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    Department, ItemCode, PromotionRecord, PromotionSection, Record, RecordId, Settings, fold_text,
};
use model::Refusal;
use money::Currency;
use promotions::{CompiledBook, PromotionFile};

use crate::{AdminRefusal, AdminState, Change, NO_PIN, items, settings_error};

pub(crate) fn check(
    before: Option<&Record>,
    record: &Record,
    currency: Currency,
    coupons: &Coupons<'_>,
    state: &dyn AdminState,
) -> Result<(), AdminRefusal> {
    if before == Some(record) {
        return Ok(());
    }
    refuse_unusable(card_data_error(record))?;

    match record {
        Record::Recall(recall) if recall.issuer != catalog::RecallIssuer::Store => {
            let reason =
                "Only a publication can change head office's recall. Leave out the issuer.";
            return Err(AdminRefusal::Unusable(reason.to_owned()));
        }
        Record::Item(item) => {
            // Nothing must prevent taking an item off sale.
            if !item.archived {
                items::check_item(item)?;
            }
            if before.is_none() && coupons.contains(item.id.number()) {
                return Err(AdminRefusal::rule("number", Refusal::NotAnItemCode));
            }
            for code in &item.codes {
                let is_known =
                    matches!(before, Some(Record::Item(old)) if old.codes.contains(code));
                // Produce codes are standardized, so a store cannot avoid them.
                let is_short = matches!(code, ItemCode::Plu(_) | ItemCode::Embedded(_));
                let is_reserved = || !is_short && items::is_reserved(&code.to_printed(), state);
                if !is_known && (is_reserved() || coupons.contains(&code.key())) {
                    return Err(AdminRefusal::rule("codes", Refusal::NotAnItemCode));
                }
            }
        }
        Record::Department(department) => check_department(department, before.is_some(), state)?,
        // A store whose only manager cannot sign in would be locked.
        Record::Employee(one) if one.is_active_manager() && one.pin_hash == NO_PIN => {
            return Err(AdminRefusal::invalid(
                "role",
                i18n::admin::MANAGER_NEEDS_PIN.note(),
            ));
        }
        Record::Settings(settings) => check_settings(settings)?,
        _ => {}
    }

    refuse_unusable(content_error(record, currency))
}

fn check_settings(settings: &Settings) -> Result<(), AdminRefusal> {
    match settings_error(settings) {
        Some(error) => Err(AdminRefusal::invalid(&error.field, error.note())),
        None => Ok(()),
    }
}

fn refuse_unusable(error: Option<String>) -> Result<(), AdminRefusal> {
    error.map(AdminRefusal::Unusable).map_or(Ok(()), Err)
}

/// The coupon codes of the current promotions. They are read on first use, because a price change needs none.
pub(crate) struct Coupons<'a> {
    state: &'a dyn AdminState,
    keys: OnceCell<BTreeSet<String>>,
}

impl<'a> Coupons<'a> {
    pub fn new(state: &'a dyn AdminState) -> Coupons<'a> {
        let keys = OnceCell::new();
        Coupons { state, keys }
    }

    pub fn contains(&self, code: &str) -> bool {
        let keys = self.keys.get_or_init(|| {
            // A register offers nothing from an unreadable file, so none of its codes is in use.
            let file = PromotionFile::parse(&self.state.promotions()).unwrap_or_default();
            coupon_codes(&file).map(code_key).collect()
        });
        keys.contains(&code_key(code))
    }
}

fn coupon_codes(file: &PromotionFile) -> impl Iterator<Item = &str> {
    file.promotions.iter().filter_map(|it| it.coupon.as_deref())
}

/// Returns a key that is equal for all spellings of a code. Registers ignore the case of a coupon code.
fn code_key(text: &str) -> String {
    let code = ItemCode::parse(text).unwrap_or_else(|_| ItemCode::internal(text));
    code.key().to_ascii_uppercase()
}

/// Returns the number and the codes that a record gives to an item.
fn item_codes(record: &Record) -> Vec<String> {
    match record {
        Record::Item(item) => {
            let codes = item.codes.iter().map(ItemCode::key);
            codes.chain([item.id.number().to_owned()]).collect()
        }
        _ => Vec::new(),
    }
}

/// Refuses a new coupon code that identifies an item, because a register could then scan only one of the two.
pub(crate) fn check_new_coupons(
    offers: &PromotionFile,
    change: &Change,
    current: &Coupons<'_>,
    state: &dyn AdminState,
) -> Result<(), AdminRefusal> {
    let changed_items = LazyCell::new(|| {
        let codes = change.records.iter().flat_map(item_codes);
        BTreeSet::from_iter(codes.map(|code| code_key(&code)))
    });

    for code in coupon_codes(offers).filter(|code| !current.contains(code)) {
        let spellings = [code, &code.to_ascii_uppercase(), &code.to_ascii_lowercase()];
        let is_held = spellings
            .iter()
            .any(|it| items::holder(it, state).is_some());
        if is_held || changed_items.contains(&code_key(code)) {
            let reason = i18n::admin::CouponInUse { code }.note();
            return Err(AdminRefusal::invalid("coupon", reason));
        }
    }
    Ok(())
}

fn check_department(
    department: &Department,
    is_renamed: bool,
    state: &dyn AdminState,
) -> Result<(), AdminRefusal> {
    let refuse = |text: i18n::Text| Err(AdminRefusal::invalid("name", text.note()));
    if department.is_removed() {
        return Ok(());
    }

    let name = fold_text(&department.name);
    let has_name = |other: &Department| other.id != department.id && fold_text(&other.name) == name;
    if department.id.0.is_empty() || (is_renamed && state.departments().iter().any(has_name)) {
        return refuse(i18n::admin::DEPARTMENT_TAKEN);
    }
    Ok(())
}

/// Refuses to remove a department that still has items. Items that the change itself takes off sale do not count.
pub(crate) fn check_removed_departments(
    change: &Change,
    state: &dyn AdminState,
) -> Result<(), AdminRefusal> {
    let removed = BTreeSet::from_iter(change.records.iter().filter_map(|record| match record {
        Record::Department(one) if one.is_removed() => Some(&one.id),
        _ => None,
    }));
    if removed.is_empty() {
        return Ok(());
    }

    let changed = BTreeMap::from_iter(change.records.iter().filter_map(|record| match record {
        Record::Item(item) => Some((&item.id, item)),
        _ => None,
    }));
    let is_used = state.any_item(&mut |item| match changed.get(&item.id) {
        Some(new) => !new.archived && removed.contains(&new.department),
        None => removed.contains(&item.department),
    });
    if is_used {
        return Err(AdminRefusal::invalid(
            "name",
            i18n::admin::DEPARTMENT_USED.note(),
        ));
    }
    Ok(())
}

/// Returns the new and changed promotions of a change, after checking them against their groups.
pub(crate) fn changed_promotions(
    change: &Change,
    mut current: BTreeMap<String, PromotionRecord>,
    currency: Currency,
) -> Result<PromotionFile, AdminRefusal> {
    let sections = change.records.iter().filter_map(|record| match record {
        Record::Promotion(one) => Some(one.clone()),
        _ => None,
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
    compile(&text, currency).map_err(AdminRefusal::Unusable)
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
        Record::Promotion(one) => {
            compile(&promotions::assemble(std::slice::from_ref(one)), currency).err()
        }
        Record::Settings(settings) => settings_error(settings).map(|wrong| wrong.to_string()),
        _ => None,
    };
    error.or_else(|| Some(record.validate().err()?.0))
}

/// Returns an error message if the record contains payment card data. The message does not include the card
/// data.
pub fn card_data_error(record: &Record) -> Option<String> {
    if !catalog::value_contains_card_data(record) {
        return None;
    }
    let place = match record {
        Record::Item(item) => format!("item {}", item.id),
        Record::Customer(customer) => format!("customer {}", customer.id),
        Record::Employee(employee) => format!("employee {}", employee.id),
        _ => "the file".to_owned(),
    };
    let place = if catalog::contains_card_data(&place) {
        "the file"
    } else {
        &place
    };
    Some(format!(
        "Something in {place} looks like a payment card number, which is never stored. Remove it and try again."
    ))
}

/// Returns a human-readable reason if a promotion file cannot be used as a whole.
pub fn promotions_error(file: &str, currency: Currency) -> Option<String> {
    compile(file, currency).err()
}
