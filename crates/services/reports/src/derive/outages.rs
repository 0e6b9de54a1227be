//! Pairs the starts and ends of the outages in one journal.

use ledger::Fact;
use model::{LaneCondition, LocalTime, ModeKind, StatusChange};

use super::{Derived, JournalState};
use crate::origin::Origin;
use crate::params;

/// The subjects of outages, other than peers.
pub(crate) const HEAD_OFFICE: i64 = -1;
pub(crate) const OFFLINE: i64 = -2;
pub(crate) const STOPPED: i64 = -3;

impl Derived {
    pub(super) fn add_outages(&mut self, state: &mut JournalState, origin: &Origin, fact: &Fact) {
        let now_ms = origin.at.unix_ms;
        match fact {
            Fact::StatusChanged { changes } => {
                for change in changes {
                    self.add_status_change(state, origin, change);
                }
            }
            Fact::SellingResumed { since_ms, .. } => {
                self.outage(origin, STOPPED, *since_ms, Some(now_ms))
            }
            // A lane that is not running observes nothing. If an outage continues, it reports it again.
            Fact::LaneStarted { .. } | Fact::LaneClosed => {
                let until_ms = if *fact == Fact::LaneClosed {
                    now_ms
                } else {
                    state.at_ms
                };
                for (subject, from_ms) in std::mem::take(&mut state.outages) {
                    self.outage(origin, subject, from_ms, Some(until_ms));
                }
            }
            _ => {}
        }
    }

    fn add_status_change(
        &mut self,
        state: &mut JournalState,
        origin: &Origin,
        change: &StatusChange,
    ) {
        let (subject, is_down) = match change.condition {
            LaneCondition::HeadOffice { reachable } => (HEAD_OFFICE, !reachable),
            LaneCondition::Mode { mode } => (OFFLINE, mode == ModeKind::Offline),
            LaneCondition::Peer { lane, .. } => (lane.into(), change.condition.is_outage()),
            LaneCondition::Leader { .. } | LaneCondition::Voters { .. } => return,
        };
        if is_down {
            let from_ms = *state.outages.entry(subject).or_insert(change.at_ms);
            self.outage(origin, subject, from_ms, None);
        } else if let Some(from_ms) = state.outages.remove(&subject) {
            // A peer that turns out to have shut down cleanly had no outage. Queries skip empty intervals.
            let is_withdrawn = subject >= 0 && change.outages == 0;
            self.outage(
                origin,
                subject,
                from_ms,
                Some(if is_withdrawn { from_ms } else { change.at_ms }),
            );
        } else if change.outages > 0 && subject != OFFLINE {
            // The start was merged into this change.
            let from_ms = change.at_ms.saturating_sub(change.outage_ms);
            self.outage(origin, subject, from_ms, Some(change.at_ms));
        }
    }

    fn outage(&mut self, origin: &Origin, subject: i64, from_ms: u64, until_ms: Option<u64>) {
        let day = |unix_ms| {
            LocalTime {
                unix_ms,
                ..origin.at
            }
            .business_day()
        };
        self.outages.push(params![
            origin.store,
            origin.stamp.lane,
            subject,
            from_ms,
            until_ms,
            day(from_ms),
            until_ms.map(day)
        ]);
    }
}
