//! Decisions: the lasting results of proposals that are not journal entries.
//!
//! A new epoch keeps the journals but may lose the end of the log. The leader therefore copies every decision
//! into its journal. Applying that copy restores the decision if it was lost, and otherwise changes nothing.

use std::collections::BTreeSet;

use model::LaneId;
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::state::store::{encode, row};
use crate::{
    Departure, Epoch, ExceptionKind, ExceptionRecord, Incarnation, LaneRecord, Seq, Settlement,
    StoreView, Table, TableError, Transfer,
};

const UNJOURNALED_KEY: &[u8] = b"unjournaled-decisions";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Decision {
    Admitted(Box<LaneRecord>),
    Departed {
        lane: LaneId,
        departure: Departure,
    },
    Fenced {
        lane: LaneId,
        active: Incarnation,
        fenced: Incarnation,
    },
    Settled {
        exception: ExceptionKey,
        settlement: Settlement,
    },
    /// The new cumulative amounts that were received from and sent to other stores.
    Transferred {
        day: model::BusinessDay,
        received: Vec<Transfer>,
        sent: Vec<Transfer>,
    },
    /// The manager `by` started `epoch` without these lanes.
    ContinuedWithout {
        epoch: Epoch,
        lanes: BTreeSet<LaneId>,
        by: String,
    },
    Enrolled(crate::StoreEnrollment),
}

/// Identifies an exception in any epoch. Its number cannot be used, because the numbers depend on the order
/// in which the journals were applied.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExceptionKey {
    kind: ExceptionKind,
    lane: Option<LaneId>,
    seq: Option<Seq>,
    /// The start of the message's hash.
    message: [u8; 8],
}

impl ExceptionKey {
    pub(crate) fn of(record: &ExceptionRecord) -> ExceptionKey {
        let hash = blake3::hash(&encode(&record.message));
        ExceptionKey {
            kind: record.kind,
            lane: record.lane,
            seq: record.seq,
            message: std::array::from_fn(|at| hash.as_bytes()[at]),
        }
    }
}

impl StoreView<'_> {
    /// Returns the decisions that no applied journal entry contains yet, oldest first.
    pub fn unjournaled_decisions(&self) -> Result<Vec<Decision>, TableError> {
        Ok(row(self.tables, Table::Meta, UNJOURNALED_KEY)?.unwrap_or_default())
    }
}

impl Rules<'_, '_> {
    pub(crate) fn record_decision(&mut self, decision: Decision) -> Result<(), TableError> {
        let mut all = StoreView::new(self.tables).unjournaled_decisions()?;
        if all.contains(&decision) {
            return Ok(());
        }
        all.push(decision);
        self.put_row(Table::Meta, UNJOURNALED_KEY, &all)
    }

    /// Applies a decision from the journal of `author`.
    pub(crate) fn apply_decision(
        &mut self,
        author: &mut LaneRecord,
        decision: &Decision,
    ) -> Result<(), TableError> {
        let mut all = StoreView::new(self.tables).unjournaled_decisions()?;
        if let Some(at) = all.iter().position(|known| known == decision) {
            all.remove(at);
            let value = (!all.is_empty()).then(|| encode(&all));
            return self
                .tables
                .set(Table::Meta, UNJOURNALED_KEY, value.as_deref());
        }

        // A retired lane has no say in membership. Its transfers have moved money, so they still count.
        if author.is_member() || matches!(decision, Decision::Transferred { .. }) {
            // The decision may change the author's own record.
            self.put_row(Table::Lane, &author.lane.0, author)?;
            self.restore(decision)?;
            if let Some(changed) = StoreView::new(self.tables).lane(author.lane)? {
                *author = changed;
            }
        } else {
            self.apply_lost_decision(author, decision)?;
        }
        Ok(())
    }

    /// Puts a decision into effect, unless it already is.
    pub(crate) fn restore(&mut self, decision: &Decision) -> Result<(), TableError> {
        match decision {
            Decision::Admitted(record) => self.restore_lane(record),
            Decision::Departed { lane, departure } => self.restore_departure(*lane, departure),
            Decision::Fenced {
                lane,
                active,
                fenced,
            } => self.fence(*lane, *active, *fenced).map(drop),
            Decision::Settled {
                exception,
                settlement,
            } => {
                let mut alike = StoreView::new(self.tables).exception_list()?;
                alike.retain(|record| ExceptionKey::of(record) == *exception);
                let is_done = |one: &ExceptionRecord| one.settled.as_ref() == Some(settlement);
                if alike.iter().any(is_done) {
                    return Ok(());
                }

                match alike.iter().find(|record| record.settled.is_none()) {
                    Some(open) => self.settle(open.number, settlement).map(drop),
                    None => Ok(()),
                }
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
        }
    }

    /// Applies a manager's settlement and records it as a decision.
    pub(crate) fn settle_and_record(
        &mut self,
        number: u64,
        settlement: &Settlement,
    ) -> Result<crate::Outcome, TableError> {
        let before: Option<ExceptionRecord> =
            row(self.tables, Table::Exception, &number.to_be_bytes())?;
        let outcome = self.settle(number, settlement)?;

        if let Some(before) = before.filter(|before| before.settled.is_none())
            && !StoreView::new(self.tables).is_exception_open(number)?
        {
            self.record_decision(Decision::Settled {
                exception: ExceptionKey::of(&before),
                settlement: settlement.clone(),
            })?;
        }
        Ok(outcome)
    }
}
