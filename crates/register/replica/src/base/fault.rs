//! The reasons that a process no longer represents a member of its store.

use i18n::{Locale, membership};
use ledger::SuccessionCause;
use tokio::sync::watch;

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
