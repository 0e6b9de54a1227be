//! Head office as the store's witness. It keeps the vote of the last lane to close, and gives that vote to
//! exactly one lane afterward.
//!
//! The witness is a register that holds the highest log index it has heard of. A closing record can be claimed
//! only while it is at that index, so claiming the vote and taking it back exclude each other. Each lane's
//! side of the protocol is in [`Promises`].

use serde::{Deserialize, Serialize};

use crate::{AppliedOrder, ClosingRecord, Epoch, Lineage, short_lane_number};

/// A request to the witness. All requests are idempotent and may be delayed or reordered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WitnessRequest {
    /// Reports that the store's log has reached `index`, with these lane numbers as its voters. A lane takes
    /// its vote back by reporting an index beyond its closing record.
    Report { index: u64, voters: Vec<u32> },
    /// Leaves the store's only vote, held by the lane with the number `voter`, with the witness.
    Deposit { record: ClosingRecord, voter: u32 },
    /// Claims the vote that was left with the closing record at `index`, in order to start `epoch`.
    Claim { index: u64, epoch: Epoch },
}

/// What the witness knows about a store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WitnessRecord {
    pub index: u64,
    /// The lane numbers of the voters at `index`.
    pub voters: Vec<u32>,
    /// The last closing record. After a claim, it is kept until the new epoch reports, so that the claiming
    /// lane can try again after a crash.
    pub closing: Option<ClosingRecord>,
}

impl WitnessRecord {
    pub fn apply(&mut self, request: WitnessRequest) {
        let before = self.index;

        match request {
            WitnessRequest::Report { index, voters } if index > self.index => {
                self.index = index;
                self.voters = voters;
                self.closing = None;
            }
            WitnessRequest::Deposit { record, voter } if record.index >= self.index => {
                self.index = record.index;
                self.voters = vec![voter];
                self.closing = Some(record);
            }
            WitnessRequest::Claim { index, epoch }
                if self.unclaimed().is_some_and(|open| open.index == index)
                    && epoch.base() > index =>
            {
                self.index = epoch.base();
                self.voters = vec![epoch.founder()];
            }
            _ => {}
        }

        debug_assert!(self.index >= before, "the witness's index never decreases");
    }

    /// Returns the response to `request`. It is small enough for any line, unless the request is a claim.
    #[must_use]
    pub fn into_response(mut self, request: &WitnessRequest) -> WitnessRecord {
        if let Some(closing) = &mut self.closing
            && !matches!(request, WitnessRequest::Claim { .. })
        {
            closing.order = AppliedOrder::default();
        }
        self
    }

    /// Returns the closing record if its vote can be claimed.
    pub fn unclaimed(&self) -> Option<&ClosingRecord> {
        let is_open = |closing: &&ClosingRecord| closing.index == self.index;
        self.closing.as_ref().filter(is_open)
    }

    /// Whether a lane that reported `index` in order to take its vote back now holds that vote. If the witness
    /// knows of a higher index, another lane has claimed the vote, or the lane's disk is out of date.
    pub fn returns_vote(&self, index: u64) -> bool {
        self.index == index && self.closing.is_none()
    }

    /// Returns the closing record if its vote was claimed in order to start `epoch`.
    pub fn claimed_for(&self, epoch: Epoch) -> Option<&ClosingRecord> {
        if self.index == epoch.base() {
            self.closing.as_ref()
        } else {
            None
        }
    }
}

/// What a lane must remember about the vote across restarts. Every change must be durable before the lane
/// acts on it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Promises {
    /// The newest epoch that this lane knows of.
    pub newest: Epoch,
    /// The lineage of `newest`.
    pub lineage: Lineage,
    /// The index of the closing record with which this lane may have left its vote at head office.
    pub deposited: Option<u64>,
}

impl Promises {
    /// Returns the promises of a lane that has lost its own, and may have deposited its vote.
    pub fn assume_all(applied: u64) -> Promises {
        Promises {
            newest: Epoch::of(applied),
            lineage: Lineage::default(),
            deposited: Some(applied),
        }
    }

    /// Returns the lineage with which the lane `number` restarts in `epoch`. If it crashed before it had recorded
    /// another lane's epoch, that epoch counts as provisional, so that no lane gives up its history for it.
    pub fn lineage_in(&self, epoch: Epoch, number: u32) -> Lineage {
        if epoch == self.newest || epoch.founder() == short_lane_number(number) {
            self.lineage.clone()
        } else {
            Lineage::default().forked_at(0)
        }
    }

    /// Records that `epoch` exists. A vote from an earlier epoch is worthless.
    pub fn learn(&mut self, epoch: Epoch) {
        self.newest = self.newest.max(epoch);
        self.deposited
            .take_if(|index| Epoch::of(*index) < self.newest);
    }
}
