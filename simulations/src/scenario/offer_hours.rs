//! The hours of a timed offer.

use serde::{Deserialize, Serialize};

use super::parse_minute_of_day;

/// A part of each day, in minutes since midnight. It includes its start but not its end.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct OfferHours(pub u64, pub u64);

impl TryFrom<String> for OfferHours {
    type Error = &'static str;

    fn try_from(text: String) -> Result<OfferHours, Self::Error> {
        let (from, until) = text.split_once('-').unwrap_or_default();
        match parse_minute_of_day(from).zip(parse_minute_of_day(until)) {
            Some((from, until)) if from < until => Ok(OfferHours(from, until)),
            _ => Err("expected two times of the same day, such as 10:00-11:30"),
        }
    }
}

impl From<OfferHours> for String {
    fn from(OfferHours(from, until): OfferHours) -> String {
        let time = |minute: u64| format!("{:02}:{:02}", minute / 60, minute % 60);
        format!("{}-{}", time(from), time(until))
    }
}

impl OfferHours {
    pub(crate) fn contains(self, at: model::LocalTime) -> bool {
        let minute = (at.unix_ms / 60_000).saturating_add_signed(at.offset_minutes.into());
        (self.0..self.1).contains(&(minute % (24 * 60)))
    }

    /// Formats a list as a line of a promotion file. An empty list is left out.
    pub(crate) fn toml_line(key: &str, all: &[OfferHours]) -> String {
        if all.is_empty() {
            return String::new();
        }
        let texts = Vec::from_iter(all.iter().copied().map(String::from));
        format!("{key} = {texts:?}\n")
    }
}
