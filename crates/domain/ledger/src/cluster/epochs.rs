//! Epochs, which let a store continue when its voters are switched off or lost.
//!
//! One lane, the *founder*, starts a new epoch from its own state, which may be out of date. It then *replays*
//! the journal entries that its state lacks, in their original order. Nothing is granted until the replay has ended.
//! Every other lane replaces its state with a snapshot from the new epoch.

use std::collections::{BTreeMap, BTreeSet};

use i18n::exception;
use model::{LaneId, LocalTime, Share};
use serde::{Deserialize, Serialize};

use crate::log::apply::{Rules, refused};
use crate::state::store::encode;
use crate::{
    AppliedOrder, Decision, Entry, ExceptionKind, HASHES_KEPT, Head, Outcome, Result, Settlement,
    StoreView, Subject, Table,
};

const REPLAY_KEY: &[u8] = b"replay";
const MISSING_KEY: &[u8] = b"missing-lanes";

/// The number of low bits in a log index or a term that count within one epoch. The first 8,192 epochs fit
/// in the 53 bits that every JSON parser reads exactly.
const OFFSET_BITS: u32 = 32;
const FOUNDER_BITS: u32 = 8;

/// Returns the part of a lane's number that identifies it where there is no room for six digits, as in an epoch.
pub fn short_lane_number(number: u32) -> u32 {
    number % (1 << FOUNDER_BITS)
}

/// Identifies an epoch of a store. Epochs are ordered by number and then by the founder's lane number, so two
/// lanes never start the same epoch.
///
/// The epoch is the high bits of every Raft log index and term. To Raft, a lane from an earlier epoch is
/// therefore just a follower that is far behind.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    derive_more::Display,
)]
#[display("{}.{}", self.number(), self.founder())]
pub struct Epoch(u32);

impl Epoch {
    pub const FIRST: Epoch = Epoch(0);

    /// Returns the epoch of a log index or a term.
    pub fn of(position: u64) -> Epoch {
        Epoch((position >> OFFSET_BITS) as u32)
    }

    /// Returns the first log index of this epoch, which is also its first term.
    pub fn base(self) -> u64 {
        u64::from(self.0) << OFFSET_BITS
    }

    /// Returns the highest log index that this epoch can have.
    pub fn last_index(self) -> u64 {
        self.base() | ((1 << OFFSET_BITS) - 1)
    }

    /// Returns a log index or a term relative to the start of its epoch, for display.
    pub fn offset_of(position: u64) -> u64 {
        position - Epoch::of(position).base()
    }

    /// Returns the epoch's number, starting at 1.
    pub fn number(self) -> u32 {
        (self.0 >> FOUNDER_BITS) + 1
    }

    /// Returns the short number of the lane that started this epoch, or 0 for the first epoch.
    pub fn founder(self) -> u32 {
        self.0 % (1 << FOUNDER_BITS)
    }

    /// Returns the epoch that the lane with the number `founder` would start after this one.
    pub fn next(self, founder: u32) -> Epoch {
        Epoch(self.number() << FOUNDER_BITS | short_lane_number(founder))
    }
}

/// What the last lane to close leaves at head office. Together with the journals, it holds everything that
/// another lane needs to continue without spending anything twice.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClosingRecord {
    /// The last log index that the lane applied. It identifies the record.
    pub index: u64,
    /// How far the store had applied each journal.
    pub heads: BTreeMap<LaneId, Head>,
    /// The order in which it had applied them, since the member that has been silent longest last wrote.
    pub order: AppliedOrder,
    /// The encoded size of `order`, which the witness sends only in response to a claim.
    pub order_bytes: u64,
    /// The subjects of the exceptions that those entries raised, or may still raise.
    pub reported: BTreeSet<Subject>,
    pub members: BTreeSet<LaneId>,
    /// The shares that lanes still held, for example because they lost power.
    pub shares: Vec<(LaneId, Share)>,
    /// The decisions that were not in any journal yet.
    pub decisions: Vec<Decision>,
}

/// The reason that a lane starts a new epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EpochCause {
    /// The lane claimed the vote that the last lane to close left at head office.
    Handover(ClosingRecord),
    /// Lanes opened without the store's vote. The epoch is provisional.
    Opening {
        founder: LaneId,
        lineage: crate::Lineage,
    },
    /// The lane that holds the store's vote has met lanes that opened without it.
    Reunion,
    /// A manager chose to continue without the `missing` lanes.
    Manager {
        by: String,
        missing: BTreeSet<LaneId>,
    },
    /// A new lane continues the store from an old copy of its state.
    Restore(Box<crate::Restoration>),
}

/// The last time that the store continued without a lane.
#[derive(Serialize, Deserialize)]
struct Absence {
    epoch: Epoch,
    /// The exception that reports the absence, or `None` if the lane has returned.
    exception: Option<u64>,
}

impl StoreView<'_> {
    /// Returns the cause of the current epoch if its replay has not ended yet.
    pub fn replay_in_progress(&self) -> Result<Option<EpochCause>> {
        self.row(Table::Meta, REPLAY_KEY)
    }

    fn absences(&self) -> Result<BTreeMap<LaneId, Absence>> {
        self.row_or_default(Table::Meta, MISSING_KEY)
    }

    /// Returns the lanes that the store continued without, and that may have spent balances in an earlier
    /// epoch. A lane is listed until it returns, it is retired, or a manager settles its exception.
    pub fn missing_lanes(&self) -> Result<BTreeSet<LaneId>> {
        let mut missing = self.absent_since_opening()?;
        for (lane, absence) in self.absences()? {
            if let Some(number) = absence.exception
                && self.is_exception_open(number)?
                && self.lane(lane)?.is_some_and(|lane| lane.is_member())
            {
                missing.insert(lane);
            }
        }
        Ok(missing)
    }

    /// Returns the closing record for this state, which was applied up to the log index `index`.
    pub fn closing_record(&self, index: u64) -> Result<ClosingRecord> {
        let lanes = self.lanes()?;
        let members = lanes.iter().filter(|lane| lane.is_member());
        let last_entries = members
            .clone()
            .map(|it| (it.lane, (it.head.next_seq - 1).max(1)));
        let order = self.applied_order(&last_entries.collect())?;

        let record = ClosingRecord {
            index,
            heads: lanes.iter().map(|lane| (lane.lane, lane.head)).collect(),
            reported: self.reported_subjects(&order)?,
            order_bytes: encode(&order).len() as u64,
            order,
            members: members.map(|lane| lane.lane).collect(),
            shares: self.shares()?,
            decisions: self.unjournaled_decisions()?,
        };

        let Some(EpochCause::Handover(mut earlier)) = self.replay_in_progress()? else {
            return Ok(record);
        };

        // This state is still catching up with the earlier record, and has granted nothing since.
        earlier.index = index;
        for lane in lanes {
            let head = earlier.heads.entry(lane.lane).or_insert(lane.head);
            if head.next_seq < lane.head.next_seq {
                *head = lane.head;
            }
            if !lane.is_member() {
                earlier.members.remove(&lane.lane);
            }
        }

        for decision in record.decisions {
            if !earlier.decisions.contains(&decision) {
                earlier.decisions.push(decision);
            }
        }

        Ok(earlier)
    }
}

impl Rules<'_> {
    pub fn is_replaying(&self) -> Result<bool> {
        self.has_row(Table::Meta, REPLAY_KEY)
    }

    pub fn begin_epoch(&mut self, cause: &EpochCause) -> Result<Outcome> {
        self.forget_hashes()?;
        self.end_provisional()?;

        match cause {
            EpochCause::Opening { founder, lineage } => {
                self.begin_provisional(*founder, lineage)?
            }
            EpochCause::Handover(_) | EpochCause::Reunion => {}
            EpochCause::Restore(restoration) => self.begin_restoration(restoration)?,
            EpochCause::Manager { by, missing } => self.continue_without(missing.clone(), by)?,
        }

        self.put_row(Table::Meta, REPLAY_KEY, cause)?;
        Ok(Outcome::Done)
    }

    /// Records that `by` started the current epoch without `lanes`.
    pub fn continue_without(&mut self, lanes: BTreeSet<LaneId>, by: &str) -> Result<()> {
        let decision = Decision::ContinuedWithout {
            epoch: Epoch::of(self.index),
            lanes,
            by: by.to_owned(),
        };
        self.restore(&decision)?;
        self.record_decision(decision)
    }

    /// Removes the previous epoch's state hashes. They would never expire, because the log index has jumped.
    fn forget_hashes(&mut self) -> Result<()> {
        let limit = 2 * HASHES_KEPT as usize;
        for (key, _) in self.tables.scan(Table::HashAt, &[], limit)? {
            self.remove_row(Table::HashAt, &key)?;
        }
        Ok(())
    }

    pub fn end_replay(&mut self) -> Result<Outcome> {
        let store = self.view();
        if let Some(EpochCause::Handover(closing)) = store.replay_in_progress()? {
            for (lane, head) in &closing.heads {
                let applied = store.lane(*lane)?.map_or(1, |lane| lane.head.next_seq);
                if applied < head.next_seq && !failpoints::is("handover-without-journals") {
                    return refused(format!(
                        "The journal of lane {} is incomplete.",
                        lane.short()
                    ));
                }
            }

            for decision in closing.decisions {
                self.restore(&decision)?;
                self.record_decision(decision)?;
            }
            for (lane, share) in &closing.shares {
                self.restore_share(*lane, share)?;
            }
        }

        self.remove_row(Table::Meta, REPLAY_KEY)?;
        self.expire_early_settlements()?;

        // The epoch may have ended the wait for missing lanes without applying any entry.
        self.isolate(|rules| rules.review_suspected_overspends())?;
        Ok(Outcome::Done)
    }

    /// Raises an exception for a lane that a manager continued without in `epoch`.
    pub fn report_missing(&mut self, lane: LaneId, epoch: Epoch, by: &str) -> Result<()> {
        let store = self.view();
        let mut absences = store.absences()?;
        let Some(record) = store.lane(lane)? else {
            return Ok(());
        };

        let known = absences.get(&lane);
        if known.is_some_and(|known| known.epoch >= epoch) {
            return Ok(());
        }

        let exception = if let Some(number) = known.and_then(|known| known.exception)
            && store.is_exception_open(number)?
        {
            Some(number)
        } else {
            let number = record.number;
            let name = &record.name;
            let note = exception::LaneMissing { number, name, by }.note();
            Some(self.raise_exception(ExceptionKind::LaneMissing, Some(lane), None, note)?)
        };
        // A replay can apply the lane's retirement first.
        if let Some(departure) = &record.departure {
            self.settle_about_departed(lane, departure)?;
        }

        absences.insert(lane, Absence { epoch, exception });
        self.put_row(Table::Meta, MISSING_KEY, &absences)
    }

    /// Records that a lane has joined `epoch`. Everything it did in earlier epochs precedes `entry`.
    pub fn record_rejoin(&mut self, entry: &Entry, epoch: Epoch) -> Result<()> {
        self.join_provisional(entry.lane, epoch)?;

        let mut absences = self.view().absences()?;
        let known = absences.get(&entry.lane);
        if known.is_some_and(|known| known.epoch > epoch) {
            return Ok(());
        }

        if let Some(number) = known.and_then(|known| known.exception) {
            let settlement = Settlement {
                by: format!("lane {}", self.lane_number(entry.lane)?),
                at: LocalTime::utc(entry.written_ms()),
                decision: "reconnected".to_owned(),
            };
            self.record_settlement(number, &settlement)?;
        }

        let exception = None;
        absences.insert(entry.lane, Absence { epoch, exception });
        self.put_row(Table::Meta, MISSING_KEY, &absences)
    }
}
