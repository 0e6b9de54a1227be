//! Times in scenario files: durations (`250ms`, `3s`, `5min`, `4h`), times of day (`9:47`), and ranges
//! (`["3s", "10s"]`) from which the seed picks a value.

use std::fmt;

use serde::{Deserialize, Serialize, Serializer};
use toml::Value;

use super::error::invalid_type;

/// The longest allowed duration, one week, in milliseconds.
const MS_MAX: u64 = 7 * 24 * 3_600_000;
const UNITS: [(&str, u64); 4] = [("ms", 1), ("min", 60_000), ("s", 1_000), ("h", 3_600_000)];
const FORMAT_HINT: &str = "expected a value such as 250ms, 3s, 5min or 4h";

/// A duration in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Default, Deserialize)]
#[serde(try_from = "String")]
pub struct Span(pub u64);

/// An inclusive range of durations, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Deserialize)]
#[serde(try_from = "Value")]
pub struct SpanRange(pub u64, pub u64);

impl SpanRange {
    /// Returns the bounds in milliseconds.
    pub fn ms(self) -> (u64, u64) {
        (self.0, self.1)
    }
}

/// When something starts: either an offset from the store's opening or a time of day.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "Value")]
pub enum StartTime {
    After(SpanRange),
    /// Milliseconds since midnight.
    At(u64),
}

/// An inclusive range of integers to pick from. A single number stands for a range that contains only that
/// number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "Value")]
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

/// Parses a time such as `9:47` into minutes since midnight.
pub fn parse_minute_of_day(text: &str) -> Option<u64> {
    let (hours, minutes) = text.trim().split_once(':')?;
    let hours: u64 = hours.parse().ok()?;
    let minutes: u64 = minutes.parse().ok()?;
    (hours < 24 && minutes < 60).then_some(hours * 60 + minutes)
}

impl TryFrom<String> for Span {
    type Error = String;

    fn try_from(text: String) -> Result<Span, String> {
        Span::parse(&text).ok_or_else(|| format!("'{text}' is not a duration: {FORMAT_HINT}"))
    }
}

/// Returns the bounds of a two-element range. A single value is both bounds.
fn parse_range<T: Ord + fmt::Display>(
    value: &Value,
    expected: &str,
    parse: fn(String) -> Result<T, String>,
) -> Result<(T, T), String> {
    let (low, high, expected) = match value.as_array().map(Vec::as_slice) {
        None => (value, value, expected),
        Some([low, high]) => (low, high, "a time or a number"),
        Some(_) => return Err("a range must have exactly two elements".to_owned()),
    };
    let parse_bound = |bound: &Value| match bound {
        Value::String(text) => parse(text.clone()),
        Value::Integer(number) => parse(number.to_string()),
        _ => Err(invalid_type(bound, expected)),
    };

    let low = parse_bound(low)?;
    let high = parse_bound(high)?;
    if low > high {
        return Err(format!("the range ends before it begins: {low} to {high}"));
    }
    Ok((low, high))
}

impl TryFrom<Value> for SpanRange {
    type Error = String;

    fn try_from(value: Value) -> Result<SpanRange, String> {
        let expected = "a duration such as \"3s\", or a range such as [\"3s\", \"10s\"]";
        let (low, high) = parse_range(&value, expected, Span::try_from)?;
        Ok(SpanRange(low.0, high.0))
    }
}

impl Serialize for SpanRange {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match *self {
            SpanRange(low, high) if low == high => Span(low).serialize(serializer),
            SpanRange(low, high) => (Span(low), Span(high)).serialize(serializer),
        }
    }
}

impl TryFrom<Value> for CountRange {
    type Error = String;

    fn try_from(value: Value) -> Result<CountRange, String> {
        let expected = "an integer such as 5, or a range such as [2, 5]";
        let (low, high) = parse_range(&value, expected, |text| {
            text.parse()
                .map_err(|_| format!("'{text}' is not an integer"))
        })?;
        Ok(CountRange(low, high))
    }
}

impl Serialize for CountRange {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match *self {
            CountRange(low, high) if low == high => low.serialize(serializer),
            CountRange(low, high) => (low, high).serialize(serializer),
        }
    }
}

impl TryFrom<Value> for StartTime {
    type Error = String;

    fn try_from(value: Value) -> Result<StartTime, String> {
        if let Some(ms) = value.as_str().and_then(parse_ms_of_day) {
            return Ok(StartTime::At(ms));
        }

        let expected = "an offset from opening such as \"3s\", a time of day such as \"9:47\", or a \
                        range such as [\"3s\", \"10s\"]";
        let (low, high) = parse_range(&value, expected, |text| match parse_ms_of_day(&text) {
            Some(_) => Err("a time of day cannot be used in a range".to_owned()),
            None => Span::try_from(text),
        })?;
        Ok(StartTime::After(SpanRange(low.0, high.0)))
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
    /// Converts this start time to an offset from the store's opening.
    pub fn after_opening(self, opening_minute: Option<u64>) -> SpanRange {
        match self {
            StartTime::After(range) => range,
            StartTime::At(ms) => {
                let ms = opening_minute.map_or(0, |opens| ms.saturating_sub(opens * 60_000));
                SpanRange(ms, ms)
            }
        }
    }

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

impl Serialize for StartTime {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match *self {
            StartTime::After(range) => range.serialize(serializer),
            StartTime::At(ms) => serializer.serialize_str(&format!(
                "{}:{:02}:{:06.3}",
                ms / 3_600_000,
                ms / 60_000 % 60,
                (ms % 60_000) as f64 / 1000.0
            )),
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
