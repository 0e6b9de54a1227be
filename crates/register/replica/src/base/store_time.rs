//! The store's wall clock: the lane's clock in the store's time zone.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use model::LocalTime;

/// Converts times to the store's time zone, caching the most recent zone lookup.
#[derive(Default)]
pub struct StoreTime {
    known: Option<(String, TimeZone)>,
}

impl StoreTime {
    /// Keeps the local date and time of `time`, but corrects its UTC offset to the offset that `zone` has at
    /// that moment. The two can differ because of daylight saving time.
    pub fn correct_offset(&mut self, time: LocalTime, zone: &str) -> LocalTime {
        let minutes = time.offset_minutes - self.local_time(time.unix_ms, zone).offset_minutes;
        self.local_time(
            time.unix_ms
                .saturating_add_signed(i64::from(minutes) * 60_000),
            zone,
        )
    }

    /// Converts a Unix time to the store's local time. Zones are validated when they are set, so an unknown
    /// zone simply falls back to UTC.
    pub fn local_time(&mut self, unix_ms: u64, zone: &str) -> LocalTime {
        self.known.take_if(|(name, _)| name != zone);
        let (_, time_zone) = self.known.get_or_insert_with(|| {
            let found = TimeZone::get(zone).unwrap_or(TimeZone::UTC);
            (zone.to_owned(), found)
        });
        let timestamp = i64::try_from(unix_ms)
            .ok()
            .and_then(|ms| Timestamp::from_millisecond(ms).ok())
            .unwrap_or(Timestamp::MAX);
        let offset_minutes = time_zone.to_offset(timestamp).seconds() / 60;

        LocalTime {
            unix_ms,
            offset_minutes,
        }
    }
}
