//! Validates imported and published records before they take effect. Otherwise, one bad record could disable
//! promotions or barcode scanning on every lane.
//!
//! The ledger's own rules must give the same result in every release. This module holds only the checks that
//! depend on the release.

use std::collections::BTreeMap;

pub use admin::card_data_error;
use catalog::{Bitmap, QR_BYTES_MAX, Record, Settings};
use itertools::Itertools;
use money::Currency;

/// Returns a human-readable reason if this release cannot use the record.
pub fn record_error(record: &Record, currency: Currency) -> Option<String> {
    admin::record_error(record, currency).or_else(|| printing_error(record))
}

/// Returns the reason if a record holds a logo or a link that a printer cannot print.
pub(crate) fn printing_error(record: &Record) -> Option<String> {
    let Record::Settings(settings) = record else {
        return None;
    };
    receipt_image_error(settings).map(|wrong| format!("The settings cannot be used: {wrong}."))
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

/// Summarizes the changes that a promotion file makes. The file replaces the store's own promotions.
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
    let mut old = by_id(&promotions::assemble(&store.own_promotions()?));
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
        let ids = old.keys().take(NAMED_MAX).join(", ");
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
    admin::settings_error(settings).or_else(|| receipt_image_error(settings))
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
