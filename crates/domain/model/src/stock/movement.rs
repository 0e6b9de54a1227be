//! Deliveries, adjustments and returns to suppliers, which can be corrected at any time.
//!
//! Each has a name, and may have several versions: two disconnected lanes may both record it, and anyone may correct
//! it. Exactly one version counts, whatever the order in which they arrive. An undo is a correction to zero.

use std::cmp::Reverse;

use catalog::ItemId;
use money::UnitCost;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    BusinessDay, CostCause, CostEntry, LaneId, StockCorrection, StockEvent, StockOperation,
};

/// The timestamp and journal position of a movement or a count.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(from = "StampTuple", into = "StampTuple")]
#[schemars(with = "StampTuple")]
pub struct StockStamp {
    pub ms: u64,
    pub counter: u32,
    /// The lane's [`LaneId::tag`].
    pub lane: u64,
    pub seq: u64,
}

/// The encoding of a [`StockStamp`]. It omits the field names, because every movement has a stamp.
type StampTuple = (u64, u32, u64, u64);

impl From<StampTuple> for StockStamp {
    fn from((ms, counter, lane, seq): StampTuple) -> StockStamp {
        StockStamp {
            ms,
            counter,
            lane,
            seq,
        }
    }
}

impl From<StockStamp> for StampTuple {
    fn from(of: StockStamp) -> StampTuple {
        (of.ms, of.counter, of.lane, of.seq)
    }
}

impl StockStamp {
    /// Returns the stamp of something that was entered at this stamp, but happened at `ms`. It names no real journal,
    /// so that only its time orders it against counts. Of two with the same time, the one entered first comes first.
    #[must_use]
    pub fn dated(self, ms: u64) -> StockStamp {
        let delay_s = self.ms.saturating_sub(ms) / 1000;
        StockStamp {
            ms,
            counter: delay_s.try_into().unwrap_or(u32::MAX),
            lane: self.lane ^ 2,
            seq: self.seq,
        }
    }
}

impl LaneId {
    /// Shortens the id to 64 bits, which are enough to tell the lanes of one store apart.
    pub fn tag(self) -> u64 {
        u64::from_be_bytes(std::array::from_fn(|at| {
            self.0[at] ^ self.0[at + 8].rotate_left(1)
        }))
    }
}

/// The place of a movement in the books.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StockBooking {
    pub day: BusinessDay,
    /// The time at which the goods moved in Unix milliseconds, if it was earlier than the entry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub moved_ms: Option<u64>,
    /// The name of a movement that two disconnected lanes may both record.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub document: Option<String>,
}

/// One version of a delivery, an adjustment or a return to a supplier.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StockMovement {
    /// The name that all versions share.
    pub document: String,
    pub stamp: StockStamp,
    pub day: BusinessDay,
    pub item: ItemId,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lot: Option<String>,
    pub operation: StockOperation,
    /// The quantity in thousandths of the item's unit, which is negative if goods leave the store.
    pub milli: i64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cost: Option<UnitCost>,
    /// The number of corrections that led to this version. Two versions have the same one only if their lanes did not
    /// know of each other's.
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub revision: u32,
}

/// Orders the versions of a movement by the entries that wrote them. The greatest one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum MovementRank {
    Original(Reverse<StockStamp>),
    Correction(StockStamp),
}

impl StockMovement {
    /// Returns the correction that undoes this movement.
    pub fn undone(&self) -> StockCorrection {
        StockCorrection {
            document: self.document.clone(),
            milli: 0,
            cost: self.cost,
            day: self.day,
        }
    }

    pub fn cost_entry(&self) -> CostEntry {
        let cause = match self.operation {
            StockOperation::Receive { .. } => CostCause::Delivery,
            StockOperation::ReturnToSupplier { .. } => CostCause::SupplierReturn,
            StockOperation::SupplierCredit { .. } => CostCause::SupplierCredit(self.milli),
            StockOperation::Count => CostCause::Opening,
            StockOperation::Adjust { .. } => CostCause::Shrinkage,
        };
        let cost = self
            .cost
            .filter(|_| self.milli != 0 || failpoints::is("undo-keeps-cost"));
        let milli = if self.operation.changes_stock() {
            self.milli
        } else {
            0
        };
        CostEntry::new(self.day, cause, milli, cost)
    }
}

impl StockEvent {
    /// Returns the version of a movement that this event records, given the stamp of its entry.
    pub fn movement(&self, stamp: StockStamp) -> Option<(MovementRank, StockMovement)> {
        match self {
            StockEvent::StockMoved {
                item,
                operation,
                milli,
                lot,
                cost,
                booked,
                at,
                ..
            } => {
                let booked = booked.as_deref();
                let document = booked.and_then(|it| it.document.clone());
                let moved_ms = booked.and_then(|it| it.moved_ms);
                let movement = StockMovement {
                    document: document.unwrap_or_else(|| format!("{:x}-{}", stamp.lane, stamp.seq)),
                    stamp: moved_ms.map_or(stamp, |ms| stamp.dated(ms)),
                    day: booked.map_or(at.business_day(), |it| it.day),
                    item: item.clone(),
                    lot: lot.clone(),
                    operation: operation.clone(),
                    milli: *milli,
                    cost: *cost,
                    revision: 0,
                };
                Some((MovementRank::Original(Reverse(stamp)), movement))
            }
            StockEvent::StockCorrected { movement, .. } => Some((
                MovementRank::Correction(stamp),
                StockMovement::clone(movement),
            )),
            StockEvent::StockCounted { .. }
            | StockEvent::StockMerged { .. }
            | StockEvent::TransferRecorded { .. } => None,
        }
    }
}
