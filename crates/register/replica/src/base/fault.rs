//! The reasons that a process no longer represents a member of its store.

use i18n::{Locale, membership};
use ledger::{LaneId, SuccessionCause};
use providers::{Disk, DiskError};
use tokio::sync::watch;

const DEPARTURE_FILE: &str = "departure.json";

/// A membership problem that prevents this lane from operating normally.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MembershipFault {
    /// The lane has left the store. Holds the reason that a peer gave, in the store's language.
    Left(String),
    /// Another machine may be this lane, so this one has to appoint a successor.
    Doubted(SuccessionCause),
}

impl MembershipFault {
    /// Returns a message for the lane's operator.
    pub fn localize(&self, locale: Locale) -> String {
        let rejoin = membership::REJOIN.localize(locale);
        match self {
            MembershipFault::Left(why) => membership::Left { why, rejoin }.localize(locale),
            MembershipFault::Doubted(_) => membership::DOUBTED.localize(locale).to_owned(),
        }
    }

    /// Whether this process must stop selling and talking to its peers, because it no longer represents its lane.
    pub fn stops_selling(&self) -> bool {
        matches!(self, MembershipFault::Doubted(_))
    }
}

/// Returns the fault with which a process of `lane` starts. A lane that has left the store must not work as a
/// member again while no other lane is on.
pub fn recorded_departure(
    disk: &dyn Disk,
    lane: LaneId,
) -> Result<Option<MembershipFault>, DiskError> {
    let bytes = storage::read_checked(disk, DEPARTURE_FILE)?;
    // If the file is invalid, the next member that this lane meets tells it again.
    let departure = bytes.and_then(|bytes| serde_json::from_slice::<(LaneId, String)>(&bytes).ok());

    // The directory may since have passed to a new lane.
    let own = departure.filter(|(departed, _)| *departed == lane);
    Ok(own.map(|(_, reason)| MembershipFault::Left(reason)))
}

pub fn record_departure(disk: &dyn Disk, lane: LaneId, reason: &str) -> Result<(), DiskError> {
    let bytes = serde_json::to_vec(&(lane, reason)).expect("plain data always encodes");
    storage::write_checked(disk, DEPARTURE_FILE, &bytes)
}

/// Publishes `fault` unless a more severe one is already published.
pub fn publish_fault(shown: &watch::Sender<Option<MembershipFault>>, fault: MembershipFault) {
    shown.send_if_modified(|shown| {
        if shown
            .as_ref()
            .is_some_and(|s| s.stops_selling() || !fault.stops_selling())
        {
            return false;
        }
        tracing::error!("{}", fault.localize(Locale::default()));
        *shown = Some(fault);
        true
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    const OVERTAKEN: MembershipFault = MembershipFault::Doubted(SuccessionCause::Overtaken);

    #[test]
    fn the_most_severe_fault_stays_published() {
        let (shown, _) = watch::channel(None);
        publish_fault(&shown, MembershipFault::Left("x".to_owned()));
        publish_fault(&shown, OVERTAKEN);
        publish_fault(&shown, MembershipFault::Left("y".to_owned()));
        assert_eq!(*shown.borrow(), Some(OVERTAKEN));
    }
}
