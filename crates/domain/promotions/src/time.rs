//! Promotion schedules, in the store's local time.
//!
//! All times are wall-clock times in the store's time zone, or in the zone that the promotion names. The hour
//! that repeats when daylight saving time ends counts twice, and the hour that is skipped in spring never
//! occurs.

use std::fmt;

use jiff::civil::{Date, Weekday};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};

use crate::Instant;

const EPOCH: Date = Date::constant(1970, 1, 1);
const SECONDS_PER_DAY: i64 = 24 * 60 * 60;
/// The number of days to search ahead for a promotion's next start.
const DAYS_AHEAD_MAX: i64 = 800;

/// A calendar day (Gregorian), as days since 1970-01-01, so that comparing and counting days is cheap.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Day(i64);

impl From<Date> for Day {
    fn from(date: Date) -> Day {
        Day(date.duration_since(EPOCH).as_secs() / SECONDS_PER_DAY)
    }
}

impl Day {
    /// Returns the date in the store's local time.
    pub fn local(at: Instant) -> Day {
        let seconds = (at.unix_ms / 1_000).cast_signed() + i64::from(at.offset_minutes) * 60;
        Day(seconds.div_euclid(SECONDS_PER_DAY))
    }

    /// Parses a date such as `2026-05-01`.
    pub fn parse(text: &str) -> Option<Day> {
        // The length check rules out the other ISO 8601 forms, such as a date with a time.
        if text.len() != 10 {
            return None;
        }

        let date = text.parse::<Date>().ok()?;
        Some(date.into())
    }

    /// Returns the number of days until `other`, which is negative if `other` is earlier.
    pub fn days_until(self, other: Day) -> i64 {
        other.0 - self.0
    }

    /// Converts the day to a date. Saturates at the last day of the year 9999.
    pub fn to_date(self) -> Date {
        EPOCH.saturating_add(SignedDuration::from_secs(
            self.0.saturating_mul(SECONDS_PER_DAY),
        ))
    }

    pub fn weekday(self) -> Weekday {
        // 1970-01-01 was a Thursday.
        Weekday::Thursday.wrapping_add(self.0)
    }
}

/// Parses a weekday such as `mon` or `Monday`.
pub(crate) fn parse_weekday(text: &str) -> Option<Weekday> {
    let text = text.to_lowercase();
    Weekday::Monday.cycle_forward().take(7).find(|day| {
        let name = format!("{day:?}").to_lowercase();
        text == name || text == name[..3]
    })
}

/// A daily time range from `from` (inclusive) to `until` (exclusive), in seconds after midnight. If `until`
/// is not after `from`, the range extends past midnight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DailyHours {
    from: i64,
    until: i64,
}

impl DailyHours {
    /// Parses a range such as `16:00-18:00` or `16:00:30-16:01:00`. `24:00` means the end of the day.
    pub fn parse(text: &str) -> Option<DailyHours> {
        let (from, until) = text.split_once('-')?;
        let from = seconds(from.trim())?;
        let until = seconds(until.trim())?;
        (from < SECONDS_PER_DAY && from != until).then_some(DailyHours { from, until })
    }

    /// If these hours contain `second`, returns how many days earlier they began: one after midnight.
    fn days_since_start(self, second: i64) -> Option<i64> {
        if self.from < self.until {
            return (self.from..self.until).contains(&second).then_some(0);
        }
        if second >= self.from {
            Some(0)
        } else {
            (second < self.until).then_some(1)
        }
    }
}

/// Parses `hh:mm` or `hh:mm:ss` into seconds after midnight.
fn seconds(text: &str) -> Option<i64> {
    let mut parts = text.split(':');
    let hours = parts.next()?;
    let minutes = parts.next()?;
    let seconds = parts.next().unwrap_or("00");
    let lengths = matches!(hours.len(), 1 | 2) && minutes.len() == 2 && seconds.len() == 2;
    if !lengths || parts.next().is_some() {
        return None;
    }

    let hours: u8 = hours.parse().ok()?;
    let minutes: u8 = minutes.parse().ok()?;
    let seconds: u8 = seconds.parse().ok()?;
    let in_day = hours < 24 && minutes < 60 && seconds < 60;
    let is_valid = in_day || (hours, minutes, seconds) == (24, 0, 0);
    is_valid.then_some((i64::from(hours) * 60 + i64::from(minutes)) * 60 + i64::from(seconds))
}

/// A local date and time, in seconds since 1970-01-01 00:00 local time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct WallTime(i64);

impl WallTime {
    /// Parses a time such as `2026-11-27T09:00` or `2026-11-27T09:00:30`.
    pub fn parse(text: &str) -> Option<WallTime> {
        let (day, time) = text.trim().split_once(['T', ' '])?;
        Some(WallTime(
            Day::parse(day)?.0 * SECONDS_PER_DAY + seconds(time)?,
        ))
    }

    /// Returns the seconds since 1970-01-01 00:00 local time.
    pub fn seconds(self) -> i64 {
        self.0
    }
}

impl fmt::Display for WallTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let date = Day(self.0.div_euclid(SECONDS_PER_DAY)).to_date();
        let second = self.0.rem_euclid(SECONDS_PER_DAY);
        let hour = second / 3600;
        let minute = second / 60 % 60;
        let second = second % 60;
        write!(f, "{date} {hour:02}:{minute:02}")?;
        match second {
            0 => Ok(()),
            second => write!(f, ":{second:02}"),
        }
    }
}

/// The time window of a flash sale. It includes the start and excludes the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Window {
    from: WallTime,
    until: WallTime,
}

impl Window {
    /// Parses a window such as `2026-11-27T09:00:00/2026-11-27T09:15:00`.
    pub fn parse(text: &str) -> Option<Window> {
        let (from, until) = text.split_once('/')?;
        let from = WallTime::parse(from)?;
        let until = WallTime::parse(until)?;
        (from < until).then_some(Window { from, until })
    }
}

/// The times at which a promotion is valid. An empty condition is always met.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Validity {
    /// The first day.
    pub from: Option<Day>,
    /// The last day, inclusive.
    pub until: Option<Day>,
    pub weekdays: Vec<Weekday>,
    /// Days of the month, starting at 1. Negative values count back from the end, so −1 is the last day.
    pub month_days: Vec<i8>,
    /// Which occurrences of the weekday match, from 1 (the first in the month) to 5. Negative values count
    /// back from the end, so −1 is the last.
    pub weeks: Vec<i8>,
    /// Repeats at this interval in days, starting at `from`.
    pub every_days: Option<u32>,
    /// Daily time ranges. Hours past midnight belong to the day on which their range started.
    pub times: Vec<DailyHours>,
    pub windows: Vec<Window>,
    /// An IANA time zone. Defaults to the store's time zone.
    pub zone: Option<String>,
}

/// A `Validity` with its time zone resolved.
#[derive(Clone, Debug, Default)]
pub(crate) struct Schedule {
    pub when: Validity,
    pub zone: Option<TimeZone>,
}

impl Schedule {
    /// Returns `None` if the time zone is unknown.
    pub fn new(when: &Validity) -> Option<Schedule> {
        let zone = when.zone.as_deref().map(TimeZone::get).transpose().ok()?;
        let when = when.clone();
        Some(Schedule { when, zone })
    }

    fn local_seconds(&self, at: Instant) -> i64 {
        let seconds = (at.unix_ms / 1_000).cast_signed();
        let offset = match &self.zone {
            None => i64::from(at.offset_minutes) * 60,
            Some(zone) => {
                let time = Timestamp::from_second(seconds).unwrap_or(Timestamp::MAX);
                i64::from(zone.to_offset(time).seconds())
            }
        };
        seconds.saturating_add(offset)
    }

    pub fn is_active(&self, at: Instant) -> bool {
        self.when.is_active_at(self.local_seconds(at))
    }

    /// Returns the next time at which the schedule becomes active, looking about two years ahead.
    pub fn next_start(&self, at: Instant) -> Option<WallTime> {
        self.when.next_start(self.local_seconds(at))
    }
}

impl Validity {
    /// Returns whether both can apply on one day, as far as their first and last days and their weekdays show.
    pub fn may_overlap(&self, other: &Validity) -> bool {
        let ends_before = |one: &Validity, other: &Validity| {
            let days = one.days().1.zip(other.days().0);
            days.is_some_and(|(last, first)| last < first)
        };
        let shares_weekday = self.weekdays.is_empty()
            || other.weekdays.is_empty()
            || self.weekdays.iter().any(|it| other.weekdays.contains(it));

        shares_weekday && !ends_before(self, other) && !ends_before(other, self)
    }

    /// Returns the first and the last day, taking the windows into account.
    pub fn days(&self) -> (Option<Day>, Option<Day>) {
        let day = |second: i64| Day(second.div_euclid(SECONDS_PER_DAY));
        let first = self.windows.iter().map(|window| day(window.from.0)).min();
        let last = self
            .windows
            .iter()
            .map(|window| day(window.until.0 - 1))
            .max();
        (
            self.from.max(first),
            self.until.into_iter().chain(last).min(),
        )
    }

    /// Returns whether a promotion with this schedule applies at a given time.
    pub fn includes(&self, at: Instant) -> bool {
        Schedule::new(self).is_some_and(|schedule| schedule.is_active(at))
    }

    fn is_active_at(&self, local: i64) -> bool {
        let within = |window: &Window| (window.from.0..window.until.0).contains(&local);
        if !self.windows.is_empty() && !self.windows.iter().any(within) {
            return false;
        }

        let today = local.div_euclid(SECONDS_PER_DAY);
        let second = local.rem_euclid(SECONDS_PER_DAY);
        if self.times.is_empty() {
            return self.is_active_on(Day(today));
        }

        self.times
            .iter()
            .filter_map(|span| span.days_since_start(second))
            .any(|days| self.is_active_on(Day(today - days)))
    }

    fn is_active_on(&self, day: Day) -> bool {
        let every = self
            .every_days
            .zip(self.from)
            .is_none_or(|(days, from)| (day.0 - from.0).rem_euclid(i64::from(days.max(1))) == 0);
        self.from.is_none_or(|from| from <= day)
            && self.until.is_none_or(|until| day <= until)
            && (self.weekdays.is_empty() || self.weekdays.contains(&day.weekday()))
            && every
            && self.matches_day_of_month(day)
    }

    fn matches_day_of_month(&self, day: Day) -> bool {
        if self.month_days.is_empty() && self.weeks.is_empty() {
            return true;
        }
        let date = day.to_date();
        let number = i64::from(date.day());
        let last = i64::from(date.days_in_month());
        let named = |list: &[i8], first: i64, back: i64| {
            list.is_empty() || list.iter().any(|n| [first, -back].contains(&i64::from(*n)))
        };
        named(&self.month_days, number, last - number + 1)
            && named(&self.weeks, (number - 1) / 7 + 1, (last - number) / 7 + 1)
    }

    fn next_start(&self, local: i64) -> Option<WallTime> {
        let today = local.div_euclid(SECONDS_PER_DAY);
        let first = self.from.map_or(today, |from| from.0.max(today));
        let starts: Vec<i64> = if self.times.is_empty() {
            vec![0]
        } else {
            self.times.iter().map(|span| span.from).collect()
        };

        let of_days = (first..=first + DAYS_AHEAD_MAX).flat_map(|day| {
            starts
                .iter()
                .map(move |start| day * SECONDS_PER_DAY + start)
        });

        let of_windows = self.windows.iter().map(|window| window.from.0);
        let later = of_days.chain(of_windows).filter(|start| *start > local);
        later
            .filter(|start| self.is_active_at(*start))
            .min()
            .map(WallTime)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_dates_and_computes_weekdays() {
        let check = |text: &str, expected: Option<(i64, &str)>| {
            let got = Day::parse(text).map(|day| (day.0, format!("{:?}", day.weekday())));
            assert_eq!(got, expected.map(|(n, w)| (n, w.to_owned())), "{text}");
        };
        check("1970-01-01", Some((0, "Thursday")));
        check("1969-12-31", Some((-1, "Wednesday")));
        check("2000-02-29", Some((11_016, "Tuesday")));
        check("2026-05-01", Some((20_574, "Friday")));
        check("9999-12-31", Some((2_932_896, "Friday")));
        for bad in [
            "2026-02-29",
            "2026-13-01",
            "2026-04-31",
            "2026-5-1",
            "2026-05-01-1",
            "20260501",
            "2026-05-01T10:00",
            "x",
        ] {
            check(bad, None);
        }
    }

    #[test]
    fn consecutive_dates_have_consecutive_numbers() {
        let first = Date::constant(1999, 1, 1);
        let dates = first.series(jiff::Span::new().days(1)).take(31 * 366);
        for (date, expected) in dates.zip(Day::from(first).0..) {
            let day = Day::from(date);
            assert_eq!(
                (day.0, day.to_date(), day.weekday()),
                (expected, date, date.weekday())
            );
        }
    }

    #[test]
    fn schedules_respect_dates_and_hours() {
        // Times are local (UTC−5), and days are relative to Friday 2026-05-01.
        let friday = 20_574_i64;
        let check = |when: &Validity, day: i64, time: &str, expected: bool| {
            let local = (friday + day) * SECONDS_PER_DAY + seconds(time).unwrap();
            let at = Instant {
                unix_ms: ((local + 300 * 60 + 59) * 1_000 + 999).cast_unsigned(),
                offset_minutes: -300,
            };
            let schedule = Schedule::new(when).unwrap();
            assert_eq!(schedule.is_active(at), expected, "{when:?} {day} {time}");
        };
        let dates = Validity {
            from: Day::parse("2026-05-01"),
            until: Day::parse("2026-05-02"),
            ..Validity::default()
        };
        check(&Validity::default(), 0, "12:00", true);
        check(&dates, -1, "23:59", false);
        check(&dates, 0, "0:00", true);
        check(&dates, 1, "23:59", true);
        check(&dates, 2, "0:00", false);
        let hours = Validity {
            weekdays: vec![Weekday::Friday],
            times: vec![
                DailyHours::parse("9:00-12:00").unwrap(),
                DailyHours::parse("22:00-02:00").unwrap(),
            ],
            ..Validity::default()
        };
        check(&hours, 0, "8:59", false);
        check(&hours, 0, "9:00", true);
        check(&hours, 0, "12:00", false);
        check(&hours, 0, "23:00", true);
        check(&hours, 0, "1:00", false);
        check(&hours, 1, "1:59", true);
        check(&hours, 1, "2:00", false);
        check(&hours, 1, "10:00", false);
    }

    #[test]
    fn recurring_days_and_flash_sales_are_exact() {
        let check = |when: &Validity, moment: &str, expected: bool| {
            let local = WallTime::parse(moment).unwrap().0;
            assert_eq!(when.is_active_at(local), expected, "{when:?} {moment}");
        };
        let payday = Validity {
            month_days: vec![15, -1],
            ..Validity::default()
        };
        check(&payday, "2026-02-15T12:00", true);
        check(&payday, "2026-02-28T12:00", true);
        check(&payday, "2028-02-28T12:00", false);
        check(&payday, "2028-02-29T12:00", true);
        let first_and_last_monday = Validity {
            weekdays: vec![Weekday::Monday],
            weeks: vec![1, -1],
            ..Validity::default()
        };
        check(&first_and_last_monday, "2026-06-01T00:00", true);
        check(&first_and_last_monday, "2026-06-08T00:00", false);
        check(&first_and_last_monday, "2026-06-29T00:00", true);
        let fortnightly = Validity {
            from: Day::parse("2026-05-01"),
            every_days: Some(14),
            ..Validity::default()
        };
        check(&fortnightly, "2026-05-15T09:00", true);
        check(&fortnightly, "2026-05-22T09:00", false);
        check(&fortnightly, "2026-04-17T09:00", false);
        let flash = Validity {
            windows: vec![Window::parse("2026-11-27T09:00:00/2026-11-27T09:15:30").unwrap()],
            ..Validity::default()
        };
        check(&flash, "2026-11-27T08:59:59", false);
        check(&flash, "2026-11-27T09:15:29", true);
        check(&flash, "2026-11-27T09:15:30", false);
        assert!(Window::parse("2026-11-27T09:00/2026-11-27T09:00").is_none());
    }

    #[test]
    fn a_zone_observes_daylight_saving_time() {
        let when = Validity {
            times: vec![DailyHours::parse("02:30-03:00").unwrap()],
            zone: Some("Europe/Berlin".to_owned()),
            ..Validity::default()
        };
        let schedule = Schedule::new(&when).unwrap();
        let check = |utc: &str, expected: bool| {
            let at = Instant {
                unix_ms: (WallTime::parse(utc).unwrap().0 * 1_000).cast_unsigned(),
                offset_minutes: -300,
            };
            assert_eq!(schedule.is_active(at), expected, "{utc}");
        };
        check("2026-07-01T00:30", true);
        check("2026-07-01T01:30", false);
        check("2026-12-01T01:30", true);
        // The hour from 02:00 to 03:00 is skipped in spring and repeated in the fall.
        check("2026-03-29T00:30", false);
        check("2026-03-29T01:30", false);
        check("2026-10-25T00:30", true);
        check("2026-10-25T01:30", true);
        let unknown = Validity {
            zone: Some("Europe/Atlantis".to_owned()),
            ..Validity::default()
        };
        assert!(Schedule::new(&unknown).is_none());
    }

    #[test]
    fn the_next_start_is_found() {
        let check = |when: &Validity, now: &str, expected: Option<&str>| {
            let next = when.next_start(WallTime::parse(now).unwrap().0);
            assert_eq!(next.map(|m| m.to_string()).as_deref(), expected, "{when:?}");
        };
        let friday_evening = Validity {
            weekdays: vec![Weekday::Friday],
            times: vec![DailyHours::parse("18:00-20:00").unwrap()],
            ..Validity::default()
        };
        check(
            &friday_evening,
            "2026-05-01T12:00",
            Some("2026-05-01 18:00"),
        );
        check(
            &friday_evening,
            "2026-05-01T21:00",
            Some("2026-05-08 18:00"),
        );
        let over = Validity {
            until: Day::parse("2026-04-30"),
            ..Validity::default()
        };
        check(&over, "2026-05-01T12:00", None);
        let later = Validity {
            from: Day::parse("2030-01-01"),
            ..Validity::default()
        };
        check(&later, "2026-05-01T12:00", Some("2030-01-01 00:00"));
    }

    #[test]
    fn parses_time_ranges_and_weekdays() {
        for good in [
            "16:00-18:00",
            "16:00:05-16:00:06",
            "0:00-24:00",
            "22:00 - 02:00",
        ] {
            assert!(DailyHours::parse(good).is_some(), "{good}");
        }
        for bad in [
            "",
            "16:00",
            "16-18",
            "25:00-26:00",
            "24:00-1:00",
            "9:60-10:00",
            "9:00-9:00",
        ] {
            assert!(DailyHours::parse(bad).is_none(), "{bad}");
        }
        assert_eq!(parse_weekday("Fri"), Some(Weekday::Friday));
        assert_eq!(parse_weekday("sunday"), Some(Weekday::Sunday));
        assert_eq!(parse_weekday("f"), None);
    }
}
