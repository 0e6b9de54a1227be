//! The fields of setup, and the errors that refer to them.

use api::SetupFault;
use catalog::{Country, Language, Locale, Settings};
use itertools::Itertools;
use money::Rate;

use crate::sheet::{FieldValues, PageBlock, SheetContext, SheetField, Tone};
use crate::state::Model;
use crate::texts::localize;

pub const LANGUAGE: &str = "language";
pub const COUNTRY: &str = "country";
pub const TIME_ZONE: &str = "time-zone";
pub const NAME: &str = "name";
pub const STREET: &str = "address-1";
pub const CITY: &str = "address-2";
pub const TAX_NUMBER: &str = "tax-number";
pub const OWNER: &str = "owner";
pub const PIN: &str = "pin";
pub const CODE: &str = "code";
pub const REGISTER_NAME: &str = "register-name";

pub fn rate_id(index: usize) -> String {
    format!("rate-{}", index + 1)
}

/// Returns the choice of languages, each labeled in its own language.
pub fn language_field(model: &Model) -> SheetField {
    let options = Language::ALL.map(|of| (of.code(), localize(of, "setup-language-name")));
    SheetField::choice(LANGUAGE, model.localize("setup-language"), options)
}

pub fn language(values: &FieldValues) -> Language {
    let mut all = Language::ALL.into_iter();
    all.find(|language| language.code() == values.text(LANGUAGE))
        .unwrap_or_default()
}

/// Returns the list of all time zones. Those of `country` come first.
pub fn time_zone_field(model: &Model, country: Country) -> SheetField {
    let first = Vec::from_iter(country.time_zones());
    let all = Country::all().flat_map(|of| of.time_zones());
    let others = all
        .filter(|zone| !first.contains(zone))
        .sorted_unstable()
        .dedup();
    let zones = first.into_iter().chain(others);
    let options = zones.map(|zone| (zone, zone.replace('_', " ")));
    SheetField::list(TIME_ZONE, model.localize("setup-time-zone"), options).required()
}

/// Returns the address lines that are not empty.
pub fn address(values: &FieldValues) -> Vec<String> {
    [STREET, CITY]
        .iter()
        .filter_map(|id| values.optional(id))
        .collect()
}

/// Returns a preview of the top of a receipt.
pub fn header_preview(model: &Model, values: &FieldValues) -> PageBlock {
    let settings = Settings {
        address: address(values),
        tax_number: values.string(TAX_NUMBER),
        language: language(values),
        ..Settings::default()
    };
    let name = values.optional(NAME);
    let name = name.unwrap_or_else(|| model.localize("setup-store-name").to_owned());
    let mut header = [name].into_iter().chain(settings.receipt_header());
    PageBlock::text(header.join("\n"))
}

pub fn rate_field(index: usize, label: impl Into<String>) -> SheetField {
    SheetField::number(rate_id(index), label).suffix("%")
}

/// Formats a rate as it is typed, without the percent sign.
pub fn rate_text(rate: Rate, locale: Locale) -> String {
    locale.format_decimal(rate.to_string().trim_end_matches('%'))
}

/// Reads those of the first `count` rate fields that are filled in. Shows an error if a rate is invalid.
pub fn read_rates(cx: &mut SheetContext<'_>, count: usize) -> Option<Vec<Rate>> {
    let mut rates = Vec::new();
    for id in (0..count).map(rate_id) {
        let number = cx.values().number(&id);
        let Ok(rate) = number.map(|text| Rate::parse_percent(&text)).transpose() else {
            cx.reject(&id, "setup-fault-tax-rate");
            return None;
        };
        rates.extend(rate);
    }
    Some(rates)
}

/// Returns a warning if the country requires a fiscal device, and otherwise a note that makes no claim.
pub fn fiscal_notice(model: &Model, country: Country) -> PageBlock {
    let Some(requirement) = country.fiscal_requirement() else {
        return model.note("setup-fiscal-unknown", Tone::Muted);
    };
    let text = t!(
        model,
        "setup-fiscal-required",
        country = country.name(model.language()),
        requirement = requirement
    );
    PageBlock::note(text, Tone::Warning)
}

/// Returns the directions to an invitation code.
pub fn where_to_get_a_code(model: &Model) -> String {
    t!(
        model,
        "join-code-where",
        more = model.localize("action-more"),
        manager = model.localize("menu-manager"),
        invite = model.localize("action-invite")
    )
}

/// Explains a fault at the field that caused it, or in the banner if no field did.
pub fn show_fault(cx: &mut SheetContext<'_>, fault: SetupFault) {
    let rate = rate_id(0);

    let (field, message) = match fault {
        SetupFault::Country => (Some(COUNTRY), "sheet-choice-required"),
        SetupFault::Currency => (Some(COUNTRY), "setup-fault-currency"),
        SetupFault::TimeZone => (Some(TIME_ZONE), "sheet-choice-required"),
        SetupFault::TaxRates => (Some(rate.as_str()), "setup-fault-tax-rate"),
        SetupFault::StoreName => (Some(NAME), "setup-fault-text"),
        SetupFault::Address => (Some(STREET), "setup-fault-text"),
        SetupFault::TaxNumber => (Some(TAX_NUMBER), "setup-fault-text"),
        SetupFault::OwnerName => (Some(OWNER), "setup-fault-text"),
        SetupFault::RegisterName => (Some(REGISTER_NAME), "setup-fault-text"),
        SetupFault::Pin => (Some(PIN), "setup-fault-pin"),
        SetupFault::JoinCode => (Some(CODE), "join-fault-code"),
        SetupFault::StoreNotFound => (Some(CODE), "join-fault-not-found"),
        SetupFault::AlreadySetUp => (None, "setup-fault-already"),
        SetupFault::NotSaved => (None, "setup-fault-not-saved"),
    };
    cx.show_fault(field, message);
}
