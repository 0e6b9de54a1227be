//! The rules that every record must meet, whatever its source. One bad record could otherwise disable
//! promotions or barcode scanning on every lane.
//!
//! The ledger's own rules must give the same result in every release. These may change between releases.

use std::cell::{LazyCell, OnceCell};
use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    Bitmap, Department, ImportKind, ItemCode, PromotionRecord, PromotionSection, QR_BYTES_MAX,
    Record, Settings, TenderRule, UnreceiptedReturns, fold_text,
};
use model::Refusal;
use money::{Currency, Money};
use promotions::{CompiledBook, PromotionFile};

use crate::{AdminRefusal, AdminState, Change, DecisionSite, NO_PIN, items};

pub(crate) fn check(
    before: Option<&Record>,
    record: &Record,
    coupons: &Coupons<'_>,
    state: &dyn AdminState,
) -> Result<(), AdminRefusal> {
    if before == Some(record) {
        return Ok(());
    }
    refuse_unusable(card_data_error(record))?;

    match record {
        // A lane journals only complete records.
        Record::Row(_) | Record::SettingsPatch(_)
            if matches!(state.site(), DecisionSite::Lane(_)) =>
        {
            let reason = "Only head office accepts partial records. Send the whole record, or import the file.";
            return Err(AdminRefusal::Unusable(reason.to_owned()));
        }
        Record::Item(item) => {
            // Nothing must prevent taking an item off sale.
            if !item.archived {
                items::check_item(item)?;
            }
            if before.is_none() && coupons.contains(&item.id.0) {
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
        // Head office needs a query for each code, so it does not look up a file's manufacturer barcodes.
        Record::Row(row) => {
            let mut codes = row
                .get("codes")
                .split(';')
                .chain([row.get("gtin")])
                .flat_map(ItemCode::parse);
            let is_reserved = codes.any(
                |it| matches!(it, ItemCode::Internal(text) if items::is_reserved(&text, state)),
            );
            let takes_coupon =
                |text: &String| coupons.contains(text) && items::holder(text, state).is_none();
            if is_reserved || item_codes(record).iter().any(takes_coupon) {
                let reason = AdminRefusal::rule("codes", Refusal::NotAnItemCode);
                return Err(AdminRefusal::Unusable(format!(
                    "Line {}: {reason}",
                    row.row
                )));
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
        Record::SettingsPatch(text) => {
            let merged = patched_settings(text, state).map_err(AdminRefusal::Unusable)?;
            refuse_unusable(settings_error(&merged))?;
        }
        _ => {}
    }

    refuse_unusable(content_error(record, state.settings().currency))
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
            codes.chain([item.id.0.clone()]).collect()
        }
        Record::Row(row) if row.kind == ImportKind::Items => {
            let cells = ["item_id", "other_id", "gtin", "plu", "codes"].map(|it| row.get(it));
            let codes = cells.into_iter().flat_map(|cell| cell.split(';'));
            codes.map(|code| code.trim().to_owned()).collect()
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
        let codes = change.records.iter().flat_map(|it| item_codes(&it.record));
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

/// Returns an error message if the settings are invalid.
pub fn settings_error(settings: &Settings) -> Option<String> {
    let release = &settings.release;
    if release != Settings::STABLE_RELEASE && semver::Version::parse(release).is_err() {
        return Some(format!(
            "'{release}' is not a release: write stable, or a version such as 0.1.0"
        ));
    }
    if jiff::tz::TimeZone::get(&settings.time_zone).is_err() {
        return Some(format!(
            "'{}' is not a time zone: write one such as Europe/Berlin",
            settings.time_zone
        ));
    }
    if let Some(fault) = settings.mail.validation_error() {
        return Some(fault.to_owned());
    }
    if !settings.unreceipted_returns.is_valid() {
        return Some(format!(
            "unreceipted_returns has a negative limit or a tender that cannot be refunded \
             to: write limits in minor units, and choose tenders from {}",
            UnreceiptedReturns::TENDERS.join(", ")
        ));
    }
    if !settings.offline_cards.is_valid() {
        let message = "offline_cards has a limit below zero: write it in minor units, such as sum_max_minor = 50000";
        return Some(message.to_owned());
    }
    if let Some(place) = settings.not_sold.iter().position(|ban| !ban.is_valid()) {
        return Some(format!(
            "not_sold number {} names no items, or a day or time that does not exist: write \
             days like \"sun\", \"12-25\" or \"2027-05-09\", and times like \"06:00\"",
            place + 1
        ));
    }
    if !settings.points.is_valid() {
        return Some(
            "points have a negative value or an invalid step: write a step of 1 to 1000000, \
             and its value in minor units"
                .to_owned(),
        );
    }
    for rate in &settings.foreign_cash {
        let currency = rate.currency;
        if rate
            .convert(Money::from_minor(1, currency), settings.currency)
            .is_none()
        {
            return Some(format!("foreign_cash has no usable rate for {currency}"));
        }
    }
    if !settings.has_valid_payment_types() {
        return Some(format!(
            "disabled_tenders may only list {}, and custom_tenders up to {} different names of at most {} characters",
            TenderRule::OPTIONAL_KINDS.join(", "),
            Settings::CUSTOM_TENDERS_MAX,
            Settings::TENDER_NAME_CHARS_MAX
        ));
    }
    let mut rules = settings.tenders.iter();
    if let Some((kind, _)) = rules.find(|(kind, rule)| !rule.is_valid(kind)) {
        return Some(format!(
            "the rule for the tender '{kind}' is invalid: it has a negative limit, sets \
             overpay_max_minor although it is not one of {}, or is not one of {}",
            TenderRule::OVERPAYABLE_KINDS.join(", "),
            TenderRule::KINDS.join(", ")
        ));
    }
    if let Some(fault) = receipt_image_error(settings) {
        return Some(fault);
    }
    // With an invalid layout, the lanes could not read any barcode that has the layout's prefix.
    let mut codes = settings.embedded_codes.iter();
    let layout = codes.find(|code| !code.is_valid())?;
    Some(format!(
        "the embedded code with prefix '{}' is invalid: the prefix, item digits, value \
         digits and value_check digit (if any) must add up to 12 digits; the item has 1 to 9 \
         digits, and a value with its own check digit has 4 or 5",
        layout.prefix
    ))
}

/// The maximum length of the encoded logo in the settings. The limit is large enough for any image that fits
/// on receipt paper.
const LOGO_CHARS_MAX: usize = 24_000;

fn receipt_image_error(settings: &Settings) -> Option<String> {
    let logo = &settings.receipt_logo;
    if logo.len() > LOGO_CHARS_MAX {
        return Some("receipt_logo is too large for a receipt: import it as a file".to_owned());
    }
    if !logo.is_empty()
        && let Err(error) = Bitmap::from_base64(logo)
    {
        return Some(format!("receipt_logo is not a valid image: {error}"));
    }
    // Leave room for the receipt number, which is at most a few characters longer than its placeholder.
    let qr_max = QR_BYTES_MAX - 20;
    let qr = &settings.receipt_qr;
    (qr.len() > qr_max || qr.chars().any(char::is_control)).then(|| {
        format!("receipt_qr is longer than {qr_max} bytes, or has control characters: write a shorter link")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn validates_the_receipt_logo_and_qr_code() {
        let check = |logo: &str, qr: &str, expected: Option<&str>| {
            let settings = Settings {
                receipt_logo: logo.to_owned(),
                receipt_qr: qr.to_owned(),
                ..Settings::default()
            };
            let error = settings_error(&settings);
            match expected {
                None => assert_eq!(error, None),
                Some(expected) => assert!(error.as_ref().unwrap().contains(expected), "{error:?}"),
            }
        };
        let logo = "iVBORw0KGgoAAAANSUhEUgAAABAAAAAQAQAAAAA3iMLMAAAAF0lEQVR42mNgYGCo/4dAFXLoCFmWgQEAcXEPbTZYubMAAAAASUVORK5CYII=";
        check("", "", None);
        check(logo, "https://example.com/{receipt}", None);
        check(&logo[..40], "", Some("receipt_logo"));
        check("logo.png", "", Some("Base64"));
        check(
            &"A".repeat(LOGO_CHARS_MAX + 1),
            "",
            Some("import it as a file"),
        );
        check("", &"x".repeat(281), Some("receipt_qr"));
        check("", "a\nb", Some("receipt_qr"));
    }
}
