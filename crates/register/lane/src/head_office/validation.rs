//! Validates imported and published records before they take effect. Otherwise, one bad record could disable
//! promotions or barcode scanning on every lane.
//!
//! The ledger's own rules must give the same result in every release. This module holds only the checks that
//! depend on the release.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{OfflineCards, Record, Reference, Settings, TenderRule, UnreceiptedReturns};
use devices::{Bitmap, QR_BYTES_MAX};
use money::Currency;
use promotions::{CompiledBook, PromotionFile};

/// Returns a human-readable reason if this release cannot use the record.
pub fn record_error(record: &Record, currency: Currency) -> Option<String> {
    if let Some(reason) = card_data_error(record) {
        return Some(reason);
    }
    file_error(record, currency).or_else(|| Some(record.validate().err()?.0))
}

fn file_error(record: &Record, currency: Currency) -> Option<String> {
    match record {
        Record::Promotions(text) => {
            let checked =
                PromotionFile::parse(text).and_then(|file| CompiledBook::compile(&file, currency));
            let problems = checked.err()?;
            let first = problems.first().map(|problem| {
                format!(
                    ": line {}: {} {}",
                    problem.line, problem.message, problem.hint
                )
            });
            let first = first.unwrap_or_default();
            Some(format!("The promotions cannot be used{first}"))
        }
        Record::Settings(settings) => {
            let wrong = settings_error(settings)?;
            Some(format!("The settings cannot be used: {wrong}."))
        }
        _ => None,
    }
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

/// The maximum length of the encoded logo in the settings. The limit is large enough for any image that fits
/// on receipt paper.
const LOGO_CHARS_MAX: usize = 24_000;

/// Merges the settings in a file into the store's current settings.
pub fn merged_settings(
    old: &Settings,
    text: &str,
) -> Result<(Settings, catalog::ImportSummary), String> {
    // Parse the text as `Settings` first, so that errors include a line number.
    let named = Settings::from_toml(text).and_then(|_| toml::from_str(text));
    let mut named: serde_json::Map<_, _> = named.map_err(|error| error.to_string())?;
    // An imported logo can have any size and colors, so convert it to the printable form before storing it.
    if let Some(serde_json::Value::String(logo)) = named.get_mut("receipt_logo")
        && let Ok(picture) = Bitmap::from_base64(logo)
    {
        *logo = picture.to_base64();
    }
    catalog::merge_settings(old, named).map_err(|error| error.to_string())
}

/// Summarizes the changes that a promotion file makes. The file replaces all of the store's promotions.
pub fn summarize_promotion_changes(
    store: &ledger::StoreView<'_>,
    text: &str,
) -> Result<catalog::ImportSummary, ledger::TableError> {
    const NAMED_MAX: usize = 20;
    let by_id = |text: &str| {
        let file = toml::from_str(text).or_else(|_| serde_json::from_str(text));
        let file: serde_json::Value = file.unwrap_or_default();
        let all = file["promotion"].as_array().into_iter().flatten();
        BTreeMap::from_iter(all.map(|one| {
            (
                one["id"].as_str().unwrap_or_default().to_owned(),
                one.clone(),
            )
        }))
    };
    let mut old = by_id(&store.promotions_at(store.version())?.unwrap_or_default());
    let mut summary = catalog::ImportSummary::default();
    for (id, new) in by_id(text) {
        match old.remove(&id) {
            None => summary.new += 1,
            Some(old) if old == new => summary.unchanged += 1,
            Some(_) => summary.changed += 1,
        }
    }
    if !old.is_empty() {
        summary
            .cleared
            .insert("promotions".to_owned(), old.len() as u64);
        let ids = Vec::from_iter(old.keys().take(NAMED_MAX).map(String::as_str)).join(", ");
        let more = if old.len() > NAMED_MAX {
            " and more"
        } else {
            ""
        };
        summary.notes.push(format!(
            "A file of promotions replaces all earlier ones, and this one lacks {ids}{more}."
        ));
    }
    Ok(summary)
}

/// Returns an error message if the settings are invalid.
pub fn settings_error(settings: &Settings) -> Option<String> {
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
        return Some(format!(
            "offline_cards has a limit below zero, a brand twice, or more than {} payments: write limits in \
             minor units, such as brands = {{ visa = 2000 }}",
            OfflineCards::PAYMENTS_MAX
        ));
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
    if let Some(wrong) = receipt_image_error(settings).or_else(|| payment_types_error(settings)) {
        return Some(wrong);
    }
    let rules = settings.tenders.iter();
    let mut settings_error = rules.filter(|(kind, rule)| !rule.is_valid(kind));
    if let Some((kind, _)) = settings_error.next() {
        return Some(format!(
            "the rule for the tender '{kind}' is invalid: it has a negative limit, sets \
             overpay_max_minor although it is not one of {}, or is not one of {}",
            TenderRule::OVERPAYABLE_KINDS.join(", "),
            TenderRule::KINDS.join(", ")
        ));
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

fn payment_types_error(settings: &Settings) -> Option<String> {
    (!settings.has_valid_payment_types()).then(|| {
        format!(
            "disabled_tenders may only list {}, and custom_tenders up to {} different names of at most {} characters",
            TenderRule::OPTIONAL_KINDS.join(", "),
            Settings::CUSTOM_TENDERS_MAX,
            Settings::TENDER_NAME_CHARS_MAX
        )
    })
}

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

/// Returns the names of the settings in a settings file.
pub fn named_settings(text: &str) -> BTreeSet<String> {
    let named: toml::Table = toml::from_str(text).unwrap_or_default();
    named.into_iter().map(|(name, _)| name).collect()
}

/// Parses the start time of an import into Unix milliseconds. A time without an offset is in the store's time
/// zone. The error is a human-readable reason.
pub fn parse_start_time(text: &str, time_zone: &str, now_ms: u64) -> Result<u64, String> {
    let local = || text.parse::<jiff::civil::DateTime>()?.in_tz(time_zone);
    let time = text
        .parse::<jiff::Timestamp>()
        .or_else(|_| local().map(|time| time.timestamp()));
    let time = time
        .map_err(|_| format!("'{text}' is not a start time: write one such as 2026-11-27T06:00"))?;
    let ms = u64::try_from(time.as_millisecond())
        .ok()
        .filter(|ms| *ms > now_ms);
    ms.ok_or_else(|| format!("the start time {text} has passed: omit it to make the change now"))
}

/// Converts a row's `valid_from` to Unix milliseconds. The time may have passed.
pub fn valid_from_ms(local: &str, time_zone: &str) -> Result<u64, String> {
    let time = || local.parse::<jiff::civil::DateTime>()?.in_tz(time_zone);
    let time = time().map_err(|error| format!("valid_from cannot be used: {error}"))?;
    Ok(u64::try_from(time.timestamp().as_millisecond()).unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn start_times_are_local_unless_they_have_an_offset() {
        const TEN_UTC_MS: u64 = 1_795_773_600_000;
        let parse = |text| parse_start_time(text, "Europe/Berlin", TEN_UTC_MS - 1);
        assert_eq!(parse("2026-11-27T11:00"), Ok(TEN_UTC_MS));
        assert_eq!(parse("2026-11-27T05:00-05:00"), Ok(TEN_UTC_MS));
        assert_eq!(parse("2026-11-28"), Ok(TEN_UTC_MS + 13 * 3_600_000));
        assert!(
            parse("2026-11-27T10:59")
                .unwrap_err()
                .contains("has passed")
        );
        assert!(parse("Friday").unwrap_err().contains("not a start time"));
    }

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
