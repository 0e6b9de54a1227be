//! Reads the parts of an imported or published file that need a lane: promotions and start times.

use std::collections::BTreeMap;

use itertools::Itertools;

pub use admin::{card_data_error, record_error};

/// Summarizes the changes that a promotion file makes. The file replaces the store's own promotions.
pub fn summarize_promotion_changes(
    store: &ledger::StoreView<'_>,
    text: &str,
) -> Result<catalog::ImportSummary, ledger::TableError> {
    const NAMED_MAX: usize = 20;

    let by_id = |text: &str| {
        let file = toml::from_str(text).or_else(|_| serde_json::from_str(text));
        // Validation reports a malformed file. This only counts its promotions.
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
}
