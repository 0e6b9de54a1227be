//! The health of the stores: who is reporting, which days are complete, and who must be told.
//!
//! Ingest records a few facts from the journals and heartbeats. Every verdict is computed from these facts
//! when it is asked for, so an entry that arrives late corrects it. A store's reports are untrusted: they are
//! bounded on arrival, and affect only the verdicts about that store.

mod alerts;
mod days;
mod facts;
mod outbox;
mod problems;
mod record;
mod status;

pub use alerts::{ALERT_CHECK_INTERVAL, AlertCause, ChainAlert};
pub use days::{Completeness, DayFinding, DayFindingKind, DayVerdict, DaysQuery};
pub use outbox::{
    AlertChannel, AlertDelivery, AlertDestination, AlertNotice, DestinationSummary, NoticeBody,
};
pub use problems::LaneIncident;
pub(crate) use record::{contact, heartbeat, record, recount};
pub use status::{LaneHealth, StoreCondition, StoreHealthSummary, StoreOutage, StoreStanding};

const MINUTE_MS: u64 = 60_000;
pub(crate) const HOUR_MS: u64 = 60 * MINUTE_MS;
pub(crate) const DAY_MS: u64 = 24 * HOUR_MS;
/// A store is out of contact once it has missed three heartbeats.
const CONTACT_TIMEOUT_MS: u64 = 90_000;

/// Makes text from outside safe to show in a terminal or a mail header.
pub(crate) fn printable(text: &str, chars_max: usize) -> String {
    let chars = text.chars().filter(|char| !char.is_control());
    chars.take(chars_max).collect()
}

/// Parses the cursor of a list.
fn parse_cursor<T: std::str::FromStr>(after: Option<&str>) -> crate::Result<Option<T>> {
    after.map(str::parse).transpose().map_err(|_| {
        crate::HqError::Invalid("`after` is not valid: pass `next` from the previous page".into())
    })
}
