//! Validates the dates that records and settings store as text.

use jiff::civil::Date;

/// The year used to validate a month and day, so that February 29 is accepted.
pub(crate) const LEAP_YEAR: i16 = 2000;

/// Returns whether `text` is a date such as `2027-12-31`. Such dates sort correctly as strings.
pub(crate) fn is_date(text: &str) -> bool {
    // The length check rules out other ISO 8601 forms, such as a date with a time.
    text.len() == 10 && text.parse::<Date>().is_ok()
}

/// Parses a month and day such as `04-27`.
pub(crate) fn parse_month_and_day(text: &str) -> Option<(u8, u8)> {
    let (month, day) = text.split_once('-')?;
    let month: u8 = month.parse().ok()?;
    let day: u8 = day.parse().ok()?;
    let date = Date::new(LEAP_YEAR, month.cast_signed(), day.cast_signed());
    date.is_ok().then_some((month, day))
}
