//! The end of a store's day, and the provisional epochs in which it may open again.
//!
//! Lanes that open without the store's vote start a *provisional* epoch. They commit and reserve among
//! themselves, but an absent lane may have granted too, so every grant is at a capped risk. That doubt ends when
//! every member has joined the epoch, when a lane that holds the vote starts the next one, or when a manager
//! confirms that the absent lanes are off.
//!
//! In a store with a head office, a lane that has joined may go on to another provisional epoch, and claim the vote
//! there. Once every member has joined, the history therefore gives up that claim, and every member joins a second
//! time. None of them can have claimed the vote by then, and none can afterward.

use std::collections::BTreeSet;

use model::{DrawerEvent, Event, LaneId, SaleEvent};
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::{Epoch, Result, StoreView, Table};

const PROVISIONAL_KEY: &[u8] = b"provisional";
const END_OF_DAY_KEY: &[u8] = b"end-of-day";
/// The maximum length of a lineage. Each morning without the same lane may add one index.
const FORKS_MAX: usize = 32;

/// The log indexes at which a history went into each of its provisional epochs, oldest first. It is empty if the
/// history is not provisional.
///
/// The greater of two lineages kept more of the history that they share. When two sides meet, that one continues,
/// so a lane that went home early cannot reorder what the others did later that evening.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Lineage(Vec<u64>);

impl Lineage {
    /// Returns the lineage of a provisional `epoch` that no longer continues any closing record.
    pub fn without_claim(epoch: Epoch) -> Lineage {
        Lineage(vec![epoch.base()])
    }

    pub fn is_provisional(&self) -> bool {
        !self.0.is_empty()
    }

    /// Returns the lineage of a provisional epoch that starts from this history at the log index `index`.
    #[must_use]
    pub fn forked_at(&self, index: u64) -> Lineage {
        let earlier = self.0.iter().copied().take(FORKS_MAX - 1);
        Lineage(earlier.chain([index]).collect())
    }

    /// Whether this provisional history includes the log up to `index`.
    pub fn continues(&self, index: u64) -> bool {
        let first = self.0.first();
        first.is_some_and(|fork| *fork >= index && Epoch::of(*fork) == Epoch::of(index))
    }

    /// Whether this history, which ends at the log index `end`, has more than `epoch` with the lineage `other`.
    pub fn outranks(&self, end: u64, other: &Lineage, epoch: Epoch) -> bool {
        self.forked_at(end) > other.forked_at(epoch.base())
    }
}

#[derive(Serialize, Deserialize)]
struct Provisional {
    epoch: Epoch,
    lineage: Lineage,
    joined: BTreeSet<LaneId>,
    /// The lanes that have joined a second time, or `None` if they need not.
    confirmed: Option<BTreeSet<LaneId>>,
}

/// The widest close since a lane was last started or used.
#[derive(Serialize, Deserialize)]
enum EndOfDay {
    Lane,
    Store,
}

fn resting_key(lane: LaneId) -> Vec<u8> {
    [b"resting/".as_slice(), &lane.0].concat()
}

impl StoreView<'_> {
    /// Whether a lane has closed its day, and has been neither started nor used since.
    pub fn is_resting(&self, lane: LaneId) -> Result<bool> {
        self.has_row(Table::Meta, resting_key(lane))
    }

    fn provisional(&self) -> Result<Option<Provisional>> {
        self.row(Table::Meta, PROVISIONAL_KEY)
    }

    fn members_outside(&self, lanes: &BTreeSet<LaneId>) -> Result<BTreeSet<LaneId>> {
        let members = self.members()?.map(|lane| lane.lane);
        Ok(members.filter(|lane| !lanes.contains(lane)).collect())
    }

    /// Returns the members that have yet to join the current epoch, if it is provisional.
    pub fn absent_since_opening(&self) -> Result<BTreeSet<LaneId>> {
        let Some(open) = self.provisional()? else {
            return Ok(BTreeSet::new());
        };

        let absent = self.members_outside(&open.joined)?;
        match &open.confirmed {
            Some(confirmed) if absent.is_empty() => self.members_outside(confirmed),
            _ => Ok(absent),
        }
    }

    /// Whether the epoch is provisional, and every lane in it has closed its day or shut down.
    pub(crate) fn has_closed_provisionally(&self) -> Result<bool> {
        let Some(Provisional { joined, .. }) = self.provisional()? else {
            return Ok(false);
        };

        for lane in self.active_lanes()? {
            if joined.contains(&lane.lane) && !self.is_resting(lane.lane)? {
                return Ok(false);
            }
        }
        Ok(self.replay_in_progress()?.is_none())
    }

    /// Returns the lineage of this state.
    pub fn lineage(&self) -> Result<Lineage> {
        match self.provisional()? {
            Some(open) if !self.members_outside(&open.joined)?.is_empty() => Ok(open.lineage),
            Some(open) if !self.absent_since_opening()?.is_empty() => {
                Ok(Lineage::without_claim(open.epoch))
            }
            _ => Ok(Lineage::default()),
        }
    }

    /// Whether the store, or every lane that is still on, has closed its day, and no lane has been started or
    /// has begun a sale since. The power may then go off at any moment.
    pub fn is_day_over(&self) -> Result<bool> {
        match self.row(Table::Meta, END_OF_DAY_KEY)? {
            None => return Ok(false),
            Some(EndOfDay::Store) => return Ok(true),
            Some(EndOfDay::Lane) => {}
        }

        for lane in self.active_lanes()? {
            let day = self.lane_day(lane.lane)?;
            let is_trading = day.open.or(day.unclosed).or(day.sale).is_some();
            if is_trading {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

impl Rules<'_> {
    pub fn begin_provisional(&mut self, founder: LaneId, lineage: &Lineage) -> Result<()> {
        let provisional = Provisional {
            epoch: Epoch::of(self.index),
            lineage: lineage.clone(),
            joined: [founder].into(),
            confirmed: self.view().enrollment()?.map(|_| BTreeSet::new()),
        };
        self.put_row(Table::Meta, PROVISIONAL_KEY, &provisional)
    }

    pub fn join_provisional(&mut self, lane: LaneId, epoch: Epoch) -> Result<()> {
        let Some(mut open) = self
            .view()
            .provisional()?
            .filter(|open| open.epoch == epoch)
        else {
            return Ok(());
        };

        if let Some(confirmed) = &mut open.confirmed
            && self.view().members_outside(&open.joined)?.is_empty()
        {
            confirmed.insert(lane);
        }
        open.joined.insert(lane);
        self.put_row(Table::Meta, PROVISIONAL_KEY, &open)
    }

    /// Stops waiting for `lanes` in `epoch`, because a manager has confirmed that they are off.
    pub fn end_doubt(&mut self, lanes: &BTreeSet<LaneId>, epoch: Epoch) -> Result<()> {
        let Some(mut open) = self
            .view()
            .provisional()?
            .filter(|open| open.epoch == epoch)
        else {
            return Ok(());
        };

        open.joined.extend(lanes);
        open.confirmed = None;
        self.put_row(Table::Meta, PROVISIONAL_KEY, &open)
    }

    pub fn end_provisional(&mut self) -> Result<()> {
        self.remove_marker(PROVISIONAL_KEY)
    }

    pub fn track_end_of_day(&mut self, lane: LaneId, event: &Event) -> Result<()> {
        match event {
            Event::Drawer(DrawerEvent::StoreClosed { .. }) => {
                self.put_row(Table::Meta, END_OF_DAY_KEY, &EndOfDay::Store)
            }
            Event::Drawer(DrawerEvent::DayClosed { .. }) => {
                self.put_row(Table::Meta, resting_key(lane), &true)?;
                if self.view().is_day_over()? {
                    return Ok(());
                }
                self.put_row(Table::Meta, END_OF_DAY_KEY, &EndOfDay::Lane)
            }
            Event::Drawer(DrawerEvent::DayOpened { .. })
            | Event::Sale(SaleEvent::CartOpened { .. } | SaleEvent::Resumed { .. }) => {
                self.resume_trading(lane)
            }
            _ => Ok(()),
        }
    }

    pub fn resume_trading(&mut self, lane: LaneId) -> Result<()> {
        self.remove_marker(&resting_key(lane))?;
        self.remove_marker(END_OF_DAY_KEY)
    }

    /// Writes nothing in the usual case that the row does not exist.
    fn remove_marker(&mut self, key: &[u8]) -> Result<()> {
        if self.has_row(Table::Meta, key)? {
            self.remove_row(Table::Meta, key)?;
        }
        Ok(())
    }
}
