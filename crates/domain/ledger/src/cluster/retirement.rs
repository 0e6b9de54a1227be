//! What a manager undoes by retiring a lane that a thief may have.
//!
//! A retirement records how far the manager had seen each journal. Whatever the retired lane wrote beyond that is
//! *unseen*. Its sales and prices count and are reported, but the lanes that it admitted leave with it, and its
//! changes to access are undone (see `access_log`).
//!
//! Invariant: the result depends only on which entries have been applied, and not on their order. Every retirement is
//! therefore kept, even that of a lane which has already left, and applies to whatever arrives later.

use std::collections::BTreeSet;

use i18n::exception;
use model::{DrawerEvent, Event, LaneId};
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::{
    Departure, DepartureReason, Entry, ExceptionKind, Fact, LaneRecord, Outcome, Result, Seq,
    StoreView, Table,
};

const RETIREMENTS_KEY: &[u8] = b"retirements";

/// A retirement that head office asks for, because an operator has revoked the lane.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Revocation {
    pub lane: LaneId,
    /// States what head office had seen at the time. The store may hear of it only after the thief has done more.
    pub departure: Departure,
}

/// A manager's retirement of a lane.
pub(crate) struct Retirement {
    pub lane: LaneId,
    pub departure: Departure,
    /// The lanes that whoever has the retired one may control, including that lane.
    suspects: BTreeSet<LaneId>,
}

impl Retirement {
    fn new(lane: LaneId, departure: Departure, lanes: &[LaneRecord]) -> Retirement {
        let mut retirement = Retirement {
            lane,
            departure,
            suspects: [lane].into(),
        };
        while let Some(next) = lanes.iter().find(|it| retirement.extends_to(it)) {
            retirement.suspects.insert(next.lane);
        }
        retirement
    }

    /// Whether a suspect has admitted this lane unseen, or may still have its key.
    fn extends_to(&self, record: &LaneRecord) -> bool {
        let is_suspect = |lane: Option<LaneId>| lane.is_some_and(|it| self.suspects.contains(&it));
        let is_admitted = is_suspect(record.sponsor) || is_suspect(record.inviter);

        !self.suspects.contains(&record.lane)
            && ((is_admitted && !self.knew(record.lane)) || is_suspect(replacement(record)))
    }

    fn knew(&self, lane: LaneId) -> bool {
        self.departure.seen.contains_key(&lane)
    }

    pub fn suspects(&self, lane: LaneId) -> bool {
        self.suspects.contains(&lane)
    }

    /// Whether a suspect wrote this entry, and the manager had not seen it.
    pub fn missed(&self, lane: LaneId, seq: Seq) -> bool {
        let unseen_from = self.departure.seen.get(&lane).copied().unwrap_or(1);
        self.suspects(lane) && seq >= unseen_from
    }
}

fn replacement(record: &LaneRecord) -> Option<LaneId> {
    match record.departure.as_ref()?.reason {
        DepartureReason::Replaced { by } => Some(by),
        _ => None,
    }
}

impl StoreView<'_> {
    /// Returns the departure with which the manager `by`, who has seen this state at `by_lane`, retires a lane.
    pub fn retirement(&self, by: &str, by_lane: LaneId, at_ms: u64) -> Result<Departure> {
        let lanes = self.lanes()?.into_iter();
        Ok(Departure {
            seen: lanes.map(|it| (it.lane, it.head.next_seq)).collect(),
            by_lane: Some(by_lane),
            ..Departure::new(DepartureReason::Retired, by, at_ms)
        })
    }

    /// Whether the lane `author` should add this revocation to the retirements.
    ///
    /// A manager's earlier retirement takes its place, because the store had seen more than head office. One that the
    /// thief may have made does not.
    pub fn lacks_revocation(&self, author: LaneId, revocation: &Revocation) -> Result<bool> {
        let Revocation { lane, departure } = revocation;
        let outcome = self.departure_outcome(*lane, departure)?;

        let revoked = Retirement::new(*lane, departure.clone(), &self.lanes()?);
        let covers = |(retired, earlier): &(LaneId, Departure)| {
            let is_trusted = earlier.by_lane.is_some_and(|it| !revoked.suspects(it));
            retired == lane && (is_trusted || earlier == departure)
        };

        Ok(self.lane(author)?.is_some_and(|it| it.is_member())
            && !matches!(outcome, Some(Outcome::Refused { .. }))
            && !self.stored_retirements()?.iter().any(covers))
    }

    /// Returns the number of retirements. Each can change employees, although the price book keeps its version.
    pub fn retirement_count(&self) -> Result<u32> {
        Ok(self.book_head()?.retirements)
    }

    /// Whether every manager who retired a lane had seen its entry `seq`. The lane has `left` the store.
    pub(crate) fn was_seen(&self, left: &Departure, lane: LaneId, seq: Seq) -> Result<bool> {
        let is_known = left.seen.get(&lane).is_some_and(|next| seq < *next);
        Ok(is_known && !self.retirements()?.iter().any(|it| it.missed(lane, seq)))
    }

    fn stored_retirements(&self) -> Result<Vec<(LaneId, Departure)>> {
        self.row_or_default(Table::Meta, RETIREMENTS_KEY)
    }

    pub(crate) fn retirements(&self) -> Result<Vec<Retirement>> {
        let stored = self.stored_retirements()?;
        if stored.is_empty() {
            return Ok(Vec::new());
        }

        let lanes = self.lanes()?;
        let complete = |(lane, departure)| Retirement::new(lane, departure, &lanes);
        Ok(stored.into_iter().map(complete).collect())
    }
}

impl Rules<'_> {
    /// Keeps a manager's retirement, and applies it to what the store already has.
    pub fn record_retirement(&mut self, lane: LaneId, departure: &Departure) -> Result<()> {
        let mut all = self.view().stored_retirements()?;
        let new = (lane, departure.clone());
        if all.contains(&new) {
            return Ok(());
        }

        all.push(new);
        all.sort_by_key(|(lane, departure)| (departure.at_ms, *lane));
        self.put_row(Table::Meta, RETIREMENTS_KEY, &all)?;
        if !self.is_tentative {
            self.update_head(|head| head.retirements += 1)?;
        }
        self.apply_retirements()
    }

    /// Ends the suspect lanes, and undoes and reports what they wrote unseen. Repeating this changes nothing.
    pub fn apply_retirements(&mut self) -> Result<()> {
        for retirement in self.view().retirements()? {
            for lane in &retirement.suspects {
                let Some(record) = self.lane(*lane)? else {
                    continue;
                };
                self.report_unseen_business(&record, &retirement)?;

                // A thief must not escape by becoming a new lane.
                let is_disguised = replacement(&record)
                    .is_some_and(|by| retirement.suspects(by) && !retirement.knew(by));
                let departure = &retirement.departure;
                if is_disguised || self.view().departure_outcome(*lane, departure)?.is_none() {
                    self.record_departure(record, departure)?;
                }
            }
        }
        self.undo_distrusted_access()
    }

    /// Remembers a fact that a thief could profit from, and reports it if its lane has been retired.
    pub fn track_business(
        &mut self,
        entry: &Entry,
        fact: &Fact,
        lane: &mut LaneRecord,
    ) -> Result<()> {
        let is_business = match fact {
            Fact::Register { event, .. } => {
                event.receipt().is_some()
                    || matches!(event, Event::Drawer(DrawerEvent::BalancesOpened { .. }))
            }
            Fact::ChangeSet(_) => true,
            _ => false,
        };
        if !is_business || self.is_tentative {
            return Ok(());
        }

        lane.last_business_seq = entry.seq;
        if !lane.is_member() {
            for retirement in self.view().retirements()? {
                self.report_unseen_business(lane, &retirement)?;
            }
        }
        Ok(())
    }

    fn report_unseen_business(&mut self, lane: &LaneRecord, retirement: &Retirement) -> Result<()> {
        let kind = ExceptionKind::RecordsAfterRetirement;
        if !self.is_tentative
            && retirement.missed(lane.lane, lane.last_business_seq)
            && self.exceptions_about(kind, lane.lane)?.is_empty()
        {
            let message = exception::AfterRetirement {
                lane: lane.number,
                name: &lane.name,
            };
            self.raise_exception(kind, Some(lane.lane), None, message.note())?;
        }
        Ok(())
    }
}
