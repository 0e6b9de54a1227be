//! Decisions about the store itself. They are journal facts, because a new epoch keeps the journals but may lose
//! the end of the log.
//!
//! A settlement, a retirement or a report of an unreachable lane is written once, by the lane that decides, and
//! takes effect when that entry is applied. The others result from proposals, and the leader copies them into its
//! journal. Applying such a copy restores the decision if it was lost, and otherwise changes nothing.

use std::collections::BTreeSet;

use model::{BusinessDay, LaneId, Share};
use serde::{Deserialize, Serialize};

use crate::log::apply::{Rules, refused};
use crate::sales::takeovers::Cause;
use crate::{
    Departure, DepartureReason, Epoch, ExceptionKey, LaneRecord, Outcome, Result, Seq, Settlement,
    StoreEnrollment, StoreView, Table, Transfer,
};

const UNJOURNALED_KEY: &[u8] = b"unjournaled-decisions";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Decision {
    Departed {
        lane: LaneId,
        departure: Departure,
    },
    Settled {
        exception: ExceptionKey,
        settlement: Settlement,
    },
    /// The leader has not reached `lane` for a while. `next_seq` is the end of its journal as last seen.
    Unreachable {
        lane: LaneId,
        next_seq: Seq,
        /// Whether the leases on all of the lane's shares have expired. See [`crate::lease_expiry_ms`].
        leases_expired: bool,
        /// The lane's shares. A replay needs them, because grants are in no journal.
        shares: Vec<Share>,
    },
    /// The new cumulative amounts that were received from and sent to other stores.
    Transferred {
        day: BusinessDay,
        received: Vec<Transfer>,
        sent: Vec<Transfer>,
    },
    /// The manager `by` started `epoch` without these lanes.
    ContinuedWithout {
        epoch: Epoch,
        lanes: BTreeSet<LaneId>,
        by: String,
    },
    Enrolled(StoreEnrollment),
    /// The store rejected an entry that `lane` had not signed, after `earlier` such reports about that lane.
    Forged {
        lane: LaneId,
        earlier: usize,
    },
    /// The store rejected an entry that breaks its hash chain.
    BrokenChain {
        lane: LaneId,
        seq: Seq,
        reason: String,
    },
    /// The manager `by` confirmed that these lanes, which have not joined the provisional `epoch`, are off.
    DoubtEnded {
        epoch: Epoch,
        lanes: BTreeSet<LaneId>,
        by: String,
    },
}

impl StoreView<'_> {
    /// Returns the outcome of a manager's decision at the lane `author`: it is in effect, or it is refused.
    /// Returns `None` if it has yet to be applied.
    pub fn decision_outcome(&self, author: LaneId, decision: &Decision) -> Result<Option<Outcome>> {
        let outcome = match decision {
            Decision::Departed { lane, departure } => self.departure_outcome(*lane, departure)?,
            Decision::Settled {
                exception,
                settlement,
            } => {
                let first = self.find_exception(exception)?.and_then(|it| it.settled);
                match first {
                    None => None,
                    Some(first) if first == *settlement => Some(Outcome::Done),
                    Some(Settlement { by, decision, .. }) => Some(refused(format!(
                        "Employee {} has already settled exception {}: {decision}",
                        catalog::number_in(&by),
                        exception.number
                    ))?),
                }
            }
            Decision::DoubtEnded { lanes, .. } => {
                let is_over = self.absent_since_opening()?.is_disjoint(lanes);
                is_over.then_some(Outcome::Done)
            }
            _ => None,
        };

        if outcome.is_none() && self.lane(author)?.is_some_and(|lane| !lane.is_member()) {
            return refused("This lane has left the store.").map(Some);
        }
        Ok(outcome)
    }

    /// Returns the decisions that no applied journal entry contains yet, oldest first.
    pub fn unjournaled_decisions(&self) -> Result<Vec<Decision>> {
        self.row_or_default(Table::Meta, UNJOURNALED_KEY)
    }
}

impl Rules<'_> {
    pub fn record_decision(&mut self, decision: Decision) -> Result<()> {
        let mut all = self.view().unjournaled_decisions()?;
        if all.contains(&decision) {
            return Ok(());
        }
        all.push(decision);
        self.put_row(Table::Meta, UNJOURNALED_KEY, &all)
    }

    /// Applies the decision at `seq` in the journal of `author`.
    pub fn apply_decision(
        &mut self,
        author: &mut LaneRecord,
        seq: Seq,
        decision: &Decision,
    ) -> Result<()> {
        // Exceptions and write-offs take effect only once they are committed.
        let is_about_exception = matches!(
            decision,
            Decision::Settled { .. }
                | Decision::Unreachable { .. }
                | Decision::Forged { .. }
                | Decision::BrokenChain { .. }
        );
        if is_about_exception && self.is_tentative {
            return Ok(());
        }

        let mut all = self.view().unjournaled_decisions()?;
        if let Some(at) = all.iter().position(|known| known == decision) {
            all.remove(at);
            return self.put_or_remove_row(Table::Meta, UNJOURNALED_KEY, &all, !all.is_empty());
        }

        // A thief could otherwise retire the lane in advance, and have all that it writes later count as seen, or pass the
        // retirement off as the store's.
        if let Decision::Departed { departure, .. } = decision
            && (departure.seen.get(&author.lane) > Some(&seq)
                || departure.by_lane.is_some_and(|it| it != author.lane))
        {
            return Ok(());
        }

        // A retired lane has no say in membership. Its transfers have moved money, so they still count.
        let has_say = match self.view().final_departure(author)? {
            None => true,
            // A replay can apply the retirement before the entries that the manager had seen.
            Some(left) if self.view().was_seen(&left, author.lane, seq)? => true,
            Some(left) if matches!(decision, Decision::Settled { .. }) => {
                left.reason == DepartureReason::Lost
            }
            // A restore must not revive what a thief did before a retirement.
            Some(left) if let Decision::Departed { lane, .. } = decision => {
                let target = self.lane(*lane)?;
                left.reason == DepartureReason::Lost && target.is_some_and(|it| !it.is_member())
            }
            Some(_) => matches!(decision, Decision::Transferred { .. }),
        };
        if has_say {
            // The decision may change the author's own record.
            self.put_lane(author)?;
            self.log_decision(author.lane, decision)?;
            self.restore(decision)?;
            if let Some(changed) = self.lane(author.lane)? {
                *author = changed;
            }
        }
        Ok(())
    }

    /// Puts a decision into effect, unless it already is.
    pub fn restore(&mut self, decision: &Decision) -> Result<()> {
        match decision {
            Decision::Departed { lane, departure } => self.retire(*lane, departure),
            Decision::Settled {
                exception,
                settlement,
            } => {
                self.settle(exception, settlement)?;

                let at = settlement.at;
                match self.current_entry()? {
                    Some(by) => self.reassess_contests(Cause { by, at }),
                    None => Ok(()),
                }
            }
            Decision::Unreachable {
                lane,
                next_seq,
                leases_expired,
                shares,
            } => self.report_unreachable(*lane, *next_seq, *leases_expired, shares),
            Decision::Forged { lane, earlier } => self.raise_forgery(*lane, *earlier),
            Decision::BrokenChain { lane, seq, reason } => {
                self.raise_broken_chain(*lane, *seq, reason).map(drop)
            }
            Decision::Enrolled(enrollment) => self.restore_enrollment(enrollment),
            Decision::Transferred {
                day,
                received,
                sent,
            } => self.restore_transfers(*day, received, sent),
            Decision::ContinuedWithout { epoch, lanes, by } => lanes
                .iter()
                .try_for_each(|lane| self.report_missing(*lane, *epoch, by)),
            Decision::DoubtEnded { epoch, lanes, .. } => self.end_doubt(lanes, *epoch),
        }
    }
}
