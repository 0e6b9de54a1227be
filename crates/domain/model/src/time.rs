//! Local times and business days.

use std::str::FromStr;

use derive_more::Display;
use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::Offset;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

/// The maximum plausible age of a person, in years.
const YEARS_MAX: u8 = 130;

/// A point in time with the store's UTC offset, so that a receipt can be displayed and repriced without a
/// time zone database.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema, Display,
)]
// Formats the time as `2026-11-27 09:47`.
#[display("{}", self.to_civil().strftime("%Y-%m-%d %H:%M"))]
pub struct LocalTime {
    /// Milliseconds since the Unix epoch.
    pub unix_ms: u64,
    /// Minutes east of UTC.
    pub offset_minutes: i32,
}

impl LocalTime {
    pub const fn utc(unix_ms: u64) -> LocalTime {
        LocalTime {
            unix_ms,
            offset_minutes: 0,
        }
    }

    /// 2025-01-01. No lane ran before then, so a clock that shows an earlier time is wrong.
    pub const EARLIEST_MS: u64 = 1_735_689_600_000;

    pub fn to_civil(self) -> jiff::civil::DateTime {
        let timestamp = i64::try_from(self.unix_ms)
            .ok()
            .and_then(|ms| Timestamp::from_millisecond(ms).ok())
            .unwrap_or(Timestamp::MAX);
        let offset =
            Offset::from_seconds(self.offset_minutes.saturating_mul(60)).unwrap_or(Offset::UTC);
        offset.to_datetime(timestamp)
    }

    /// The calendar day in the store.
    pub fn business_day(self) -> BusinessDay {
        BusinessDay(self.to_civil().date())
    }

    /// Returns the business day for a store whose days start at `hour`. Earlier times belong to the previous
    /// day.
    pub fn business_day_starting_at(self, hour: u8) -> BusinessDay {
        let earlier = LocalTime {
            unix_ms: self
                .unix_ms
                .saturating_sub(u64::from(hour.min(23)) * 3_600_000),
            ..self
        };
        earlier.business_day()
    }

    /// Formats the time as ISO 8601 with the UTC offset, to the second: `2026-11-27T09:47:05-05:00`.
    pub fn to_iso_string(self) -> String {
        let sign = if self.offset_minutes < 0 { '-' } else { '+' };
        let minutes = self.offset_minutes.unsigned_abs();
        let local = self.to_civil().strftime("%Y-%m-%dT%H:%M:%S");
        format!("{local}{sign}{:02}:{:02}", minutes / 60, minutes % 60)
    }

    /// Returns the hour as `00` to `23`.
    pub fn format_hour(self) -> String {
        format!("{:02}", self.to_civil().hour())
    }

    pub fn year(self) -> i32 {
        i32::from(self.to_civil().year())
    }

    /// Returns the whole years since an ISO 8601 date. Returns `None` if the date is invalid, in the future,
    /// or more than 130 years ago. A person born on February 29 turns a year older on March 1 in
    /// non-leap years.
    pub fn years_since(self, day: &str) -> Option<u8> {
        let BusinessDay(born) = day.parse().ok()?;
        let today = self.to_civil().date();
        let birthday_to_come = (today.month(), today.day()) < (born.month(), born.day());
        let years = today.year() - born.year() - i16::from(birthday_to_come);
        u8::try_from(years).ok().filter(|years| *years <= YEARS_MAX)
    }

    /// Formats the time as `hh:mm`.
    pub fn format_time(self) -> String {
        self.to_civil().strftime("%H:%M").to_string()
    }
}

impl From<LocalTime> for catalog::pricing::Instant {
    fn from(time: LocalTime) -> Self {
        Self {
            unix_ms: time.unix_ms,
            offset_minutes: time.offset_minutes,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("'{0}' is not a valid date: use the format 2026-11-27")]
pub struct BusinessDayError(String);

/// A trading day of the store, as an ISO 8601 date.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, JsonSchema, Display)]
#[schemars(with = "String")]
pub struct BusinessDay(Date);

impl BusinessDay {
    /// Returns the calendar date.
    pub fn date(self) -> Date {
        self.0
    }

    /// Returns the number of days since 1970-01-01.
    pub fn number(self) -> i32 {
        (self
            .0
            .duration_since(jiff::civil::date(1970, 1, 1))
            .as_hours()
            / 24) as i32
    }

    /// Returns the day with this [`BusinessDay::number`].
    pub fn from_number(number: i32) -> BusinessDay {
        let days = jiff::SignedDuration::from_hours(i64::from(number) * 24);
        BusinessDay(jiff::civil::date(1970, 1, 1).saturating_add(days))
    }

    /// Returns the day before this one.
    pub fn previous(self) -> BusinessDay {
        BusinessDay(self.0.yesterday().unwrap_or(self.0))
    }

    /// Returns the start of this day in UTC, for a record whose time of day is not known.
    pub fn start_utc(self) -> LocalTime {
        let since_epoch = self.0.duration_since(jiff::civil::date(1970, 1, 1));
        LocalTime::utc(u64::try_from(since_epoch.as_millis()).unwrap_or(0))
    }

    /// Returns the moment at which this day starts, given the hour at which days start and a time in the same zone.
    pub fn start(self, hour: u8, zone: LocalTime) -> LocalTime {
        let minutes = i64::from(hour) * 60 - i64::from(zone.offset_minutes);
        LocalTime {
            unix_ms: self
                .start_utc()
                .unix_ms
                .saturating_add_signed(minutes * 60_000),
            ..zone
        }
    }

    /// Returns the day that is `days` later.
    pub fn after_days(self, days: u16) -> BusinessDay {
        BusinessDay(self.0.saturating_add(jiff::Span::new().days(days)))
    }

    /// Returns the current business day, given that this is the day by the clock. A lane runs at most one day
    /// ahead of its clock, so `named`, the last day that it started, counts only if it is the next one.
    pub fn or_started_early(self, named: Option<BusinessDay>) -> BusinessDay {
        named.filter(|named| *named == self.next()).unwrap_or(self)
    }

    /// Returns the day after this one.
    pub fn next(self) -> BusinessDay {
        BusinessDay(self.0.tomorrow().unwrap_or(self.0))
    }
}

impl FromStr for BusinessDay {
    type Err = BusinessDayError;

    /// Accepts only `YYYY-MM-DD`, so that each day has exactly one spelling in table keys.
    fn from_str(text: &str) -> Result<BusinessDay, BusinessDayError> {
        match text.parse::<Date>() {
            Ok(date) if date.to_string() == text => Ok(BusinessDay(date)),
            _ => Err(BusinessDayError(text.to_owned())),
        }
    }
}

impl Serialize for BusinessDay {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for BusinessDay {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<BusinessDay, D::Error> {
        String::deserialize(deserializer)?
            .parse()
            .map_err(de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_whole_years() {
        // 2026-11-28 08:47 in the store.
        let now = LocalTime {
            unix_ms: 1_795_873_620_000,
            offset_minutes: -300,
        };
        let check = |day: &str, expected: Option<u8>| {
            assert_eq!(now.years_since(day), expected, "{day}");
        };
        check("2008-11-28", Some(18));
        check("2008-11-29", Some(17));
        check("2008-02-29", Some(18));
        check("2026-11-28", Some(0));
        check("2026-11-29", None);
        check("1896-01-01", Some(130));
        check("1895-01-01", None);
        check("28.11.2008", None);
        check("2009-02-29", None);
    }

    #[test]
    fn business_day_uses_local_time() {
        let check = |unix_ms, offset_minutes, day: &str, shown: &str| {
            let time = LocalTime {
                unix_ms,
                offset_minutes,
            };
            assert_eq!(time.business_day().to_string(), day);
            assert_eq!(time.to_string(), shown);
        };
        check(0, 0, "1970-01-01", "1970-01-01 00:00");
        let at_two = LocalTime::utc(7_200_000);
        assert_eq!(at_two.business_day_starting_at(2).to_string(), "1970-01-01");
        let day = |text: &str| text.parse::<BusinessDay>();
        assert!(day("2026-02-28").is_ok());
        assert!(day("2026-02-29").is_err());
        assert!(day("20260228").is_err());
        check(0, -300, "1969-12-31", "1969-12-31 19:00");
        check(1_795_873_620_000, -300, "2026-11-28", "2026-11-28 08:47");
    }
}
