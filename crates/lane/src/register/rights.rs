//! Which rights this lane has to what is scarce in the store.

use catalog::OfflineCards;
use consensus::RaftStatus;
use sale::{CutOff, LocalRights, Rights};

use crate::tentative::LaneTables;

/// Whether the store cannot agree now, or this lane does not get what it agrees on.
pub fn is_cut_off(raft: &RaftStatus) -> bool {
    !raft.has_quorum || raft.is_behind
}

/// The rights of a lane while it decides: those of one that is cut off also where it answers from less than the
/// store has agreed on.
pub struct LaneRights<'a> {
    is_cut_off: bool,
    tables: &'a LaneTables<'a>,
}

impl<'a> LaneRights<'a> {
    pub fn new(raft: &RaftStatus, tables: &'a LaneTables<'a>) -> LaneRights<'a> {
        LaneRights {
            is_cut_off: is_cut_off(raft),
            tables,
        }
    }

    /// Asked behind the facts that a decision is about, for only then is it known what those are made of.
    fn now(&self) -> &'static dyn Rights {
        match self.is_cut_off || self.tables.is_behind() {
            true => &CutOff,
            false => &LocalRights,
        }
    }
}

impl Rights for LaneRights<'_> {
    fn may_refund(&self, receipt: &str, line: u32, milli: i64) -> bool {
        self.now().may_refund(receipt, line, milli)
    }

    fn may_give(&self, promotion: &str, left: u32, told: Option<u32>) -> u32 {
        self.now().may_give(promotion, left, told)
    }

    fn may_spend(&self, key: &str, much: i64) -> bool {
        self.now().may_spend(key, much)
    }

    fn may_take_offline(&self, limits: &OfflineCards, payments: u32, sum: money::Money) -> bool {
        self.now().may_take_offline(limits, payments, sum)
    }
}
