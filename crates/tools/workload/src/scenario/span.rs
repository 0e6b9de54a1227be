//! Times in scenario files: durations (`250ms`, `3s`, `5min`, `4h`), times of day (`9:47`), and ranges
//! (`["3s", "10s"]`) from which the seed picks a value.

use std::fmt;

use serde::de::{Error, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The longest allowed duration, one week, in milliseconds.
const MS_MAX: u64 = 7 * 24 * 3_600_000;
const UNITS: [(&str, u64); 4] = [("ms", 1), ("min", 60_000), ("s", 1_000), ("h", 3_600_000)];
const FORMAT_HINT: &str = "expected a value such as 250ms, 3s, 5min or 4h";

/// A duration in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Span(pub u64);

/// An inclusive range of durations, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct SpanRange(pub u64, pub u64);

impl SpanRange {
    /// Returns the bounds in milliseconds.
    pub fn ms(self) -> (u64, u64) {
        (self.0, self.1)
    }
}

/// When something starts: either an offset from the store's opening or a time of day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartTime {
    After(SpanRange),
    /// Milliseconds since midnight.
    At(u64),
}

/// An inclusive range of integers to pick from. A single number stands for a range that contains only that
/// number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct CountRange(pub u64, pub u64);

impl Span {
    /// Parses a duration such as `250ms`, `3s`, `5min` or `4h`, up to one week.
    pub fn parse(text: &str) -> Option<Span> {
        let text = text.trim();
        let digits = text.find(|c: char| !c.is_ascii_digit())?;
        let number: u64 = text[..digits].parse().ok()?;
        let (_, unit_ms) = UNITS.iter().find(|(unit, _)| *unit == &text[digits..])?;
        let ms = number.checked_mul(*unit_ms)?;
        (ms <= MS_MAX).then_some(Span(ms))
    }
}

impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let fits = |unit_ms: u64| self.0 > 0 && self.0.is_multiple_of(unit_ms);
        match self.0 {
            ms if fits(3_600_000) => write!(f, "{}h", ms / 3_600_000),
            ms if fits(60_000) => write!(f, "{}min", ms / 60_000),
            ms if fits(1_000) => write!(f, "{}s", ms / 1_000),
            ms => write!(f, "{ms}ms"),
        }
    }
}

impl Serialize for Span {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl fmt::Display for SpanRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0 == self.1 {
            write!(f, "\"{}\"", Span(self.0))
        } else {
            write!(f, "[\"{}\", \"{}\"]", Span(self.0), Span(self.1))
        }
    }
}

/// Parses a time such as `9:47` into minutes since midnight.
pub fn parse_minute_of_day(text: &str) -> Option<u64> {
    let (hours, minutes) = text.trim().split_once(':')?;
    let hours: u64 = hours.parse().ok()?;
    let minutes: u64 = minutes.parse().ok()?;
    (hours < 24 && minutes < 60).then_some(hours * 60 + minutes)
}

impl<'de> Deserialize<'de> for Span {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Span, D::Error> {
        let text = String::deserialize(deserializer)?;
        span(&text)
            .map(|range| Span(range.0))
            .map_err(D::Error::custom)
    }
}

/// A visitor that accepts either a single value or a two-element range.
struct OneOrTwo<T> {
    parse: fn(&str) -> Result<T, String>,
    range: fn(T, T) -> Result<T, String>,
    expected: &'static str,
}

impl<'de, T> Visitor<'de> for OneOrTwo<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.expected)
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<T, E> {
        (self.parse)(text).map_err(E::custom)
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<T, E> {
        (self.parse)(&number.to_string()).map_err(E::custom)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<T, A::Error> {
        let mut next = || -> Result<T, A::Error> {
            let text: Text = list
                .next_element()?
                .ok_or_else(|| A::Error::custom("a range must have exactly two elements"))?;
            (self.parse)(&text.0).map_err(A::Error::custom)
        };
        let low = next()?;
        let high = next()?;
        if list.next_element::<Text>()?.is_some() {
            return Err(A::Error::custom("a range must have exactly two elements"));
        }
        (self.range)(low, high).map_err(A::Error::custom)
    }
}

/// A string, or an integer converted to a string.
struct Text(String);

impl<'de> Deserialize<'de> for Text {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Text, D::Error> {
        struct AsText;
        impl Visitor<'_> for AsText {
            type Value = Text;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a time or a number")
            }
            fn visit_str<E: Error>(self, text: &str) -> Result<Text, E> {
                Ok(Text(text.to_owned()))
            }
            fn visit_i64<E: Error>(self, number: i64) -> Result<Text, E> {
                Ok(Text(number.to_string()))
            }
        }
        deserializer.deserialize_any(AsText)
    }
}

fn span(text: &str) -> Result<SpanRange, String> {
    let Span(ms) =
        Span::parse(text).ok_or_else(|| format!("'{text}' is not a duration: {FORMAT_HINT}"))?;
    Ok(SpanRange(ms, ms))
}

fn span_range(low: SpanRange, high: SpanRange) -> Result<SpanRange, String> {
    if low.0 <= high.0 {
        Ok(SpanRange(low.0, high.0))
    } else {
        Err(format!(
            "the range ends before it begins: {} to {}",
            Span(low.0),
            Span(high.0)
        ))
    }
}

impl<'de> Deserialize<'de> for SpanRange {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<SpanRange, D::Error> {
        deserializer.deserialize_any(OneOrTwo {
            parse: span,
            range: span_range,
            expected: "a duration such as \"3s\", or a range such as [\"3s\", \"10s\"]",
        })
    }
}

fn parse_start_time(text: &str) -> Result<StartTime, String> {
    match parse_ms_of_day(text) {
        Some(ms) => Ok(StartTime::At(ms)),
        None => span(text).map(StartTime::After),
    }
}

fn start_time_range(low: StartTime, high: StartTime) -> Result<StartTime, String> {
    match (low, high) {
        (StartTime::After(low), StartTime::After(high)) => {
            span_range(low, high).map(StartTime::After)
        }
        _ => Err("a time of day cannot be used in a range".to_owned()),
    }
}

impl<'de> Deserialize<'de> for StartTime {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<StartTime, D::Error> {
        deserializer.deserialize_any(OneOrTwo {
            parse: parse_start_time,
            range: start_time_range,
            expected: "an offset from opening such as \"3s\", a time of day such as \"9:47\", or a \
             range such as [\"3s\", \"10s\"]",
        })
    }
}

fn count(text: &str) -> Result<CountRange, String> {
    let number = text
        .parse()
        .map_err(|_| format!("'{text}' is not an integer"))?;
    Ok(CountRange(number, number))
}

fn count_range(low: CountRange, high: CountRange) -> Result<CountRange, String> {
    if low.0 <= high.0 {
        Ok(CountRange(low.0, high.0))
    } else {
        Err(format!(
            "the range ends before it begins: {} to {}",
            low.0, high.0
        ))
    }
}

impl<'de> Deserialize<'de> for CountRange {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<CountRange, D::Error> {
        deserializer.deserialize_any(OneOrTwo {
            parse: count,
            range: count_range,
            expected: "an integer such as 5, or a range such as [2, 5]",
        })
    }
}

/// Parses a time such as `9:47` or `9:47:00.2` into milliseconds since midnight.
fn parse_ms_of_day(text: &str) -> Option<u64> {
    let (minutes, seconds) = text
        .rsplit_once(':')
        .filter(|(minutes, _)| minutes.contains(':'))
        .unwrap_or((text, "0"));
    let seconds = seconds
        .parse::<f64>()
        .ok()
        .filter(|seconds| (0.0..60.0).contains(seconds))?;
    Some(parse_minute_of_day(minutes)? * 60_000 + (seconds * 1000.0).round() as u64)
}

impl StartTime {
    /// Returns an error message if this start time is invalid. `opening_minute` is the store's opening time,
    /// in minutes since midnight.
    pub fn validation_error(self, opening_minute: Option<u64>) -> Option<&'static str> {
        match (self, opening_minute) {
            (StartTime::At(_), None) => Some(
                "a time of day requires an opening time: add opening_time = \"9:00\" at the top",
            ),
            (StartTime::At(ms), Some(opening_minute)) if ms < opening_minute * 60_000 => {
                Some("the start time is before the store opens")
            }
            _ => None,
        }
    }
}

impl fmt::Display for StartTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            StartTime::After(range) => write!(f, "{range}"),
            StartTime::At(ms) => write!(
                f,
                "\"{}:{:02}:{:06.3}\"",
                ms / 3_600_000,
                ms / 60_000 % 60,
                (ms % 60_000) as f64 / 1000.0
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_and_formats_durations() {
        let check = |text: &str, expected: Option<u64>| {
            assert_eq!(Span::parse(text).map(|span| span.0), expected, "{text}");
            if let Some(ms) = expected {
                assert_eq!(Span::parse(&Span(ms).to_string()), Some(Span(ms)), "{text}");
            }
        };
        check("250ms", Some(250));
        check("3s", Some(3_000));
        check("5min", Some(300_000));
        check("4h", Some(14_400_000));
        check("0s", Some(0));
        check("3", None);
        check("s", None);
        check("3 s", None);
        check("-3s", None);
        check("1.5s", None);
        check("200h", None);
    }

    #[test]
    fn parses_times_of_day() {
        let check =
            |text: &str, expected| assert_eq!(parse_minute_of_day(text), expected, "{text}");
        check("9:47", Some(587));
        check("23:59", Some(1439));
        check("24:00", None);
        check("9:60", None);
        check("9s", None);
    }
}
