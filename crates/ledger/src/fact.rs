//! What can happen on a lane.

use catalog::CustomerId;
use sale::{Event, ShareId};
use serde::{Deserialize, Serialize};

use crate::{Entry, Seq};

/// The content of a journal entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fact {
    /// The lane's process began. The first entry of every journal, and one for each start.
    LaneStarted {
        name: String,
        release: String,
        /// The newest version that it supports, see [`crate::CLUSTER_VERSION`].
        supports: u16,
    },
    /// The lane's process ended in good order.
    LaneClosed,
    /// The lane can sell again. It could not, because its journal could not be made durable: for
    /// `reason`, since `since_ms` by its own wall clock.
    SellingResumed { reason: String, since_ms: u64 },
    /// Something happened on the register. `request` is the id under which a caller asked for it,
    /// on every event of that command, so that a command sent twice counts once.
    Register {
        event: Event,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        request: Option<String>,
    },
    /// Something was done outside the register. `by` is an employee's number, a program or head office.
    Audit { by: String, action: AuditAction },
    /// An entry that another machine wrote under a lane's id, in a journal that parts from the one
    /// that the store has of that lane: a copy of its disk was at work. Kept here as it was written,
    /// by a lane that held it, so that it is not lost with that machine.
    CarriedOver { entry: Entry },
    /// The lane will never draw on these shares again.
    SharesReturned { shares: Vec<ShareId> },
    /// The machine's clock said `machine_ms` when others, or a person, knew that it was `now_ms`.
    ClockCorrected { machine_ms: u64, now_ms: u64 },
}

/// What the audit trail records.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AuditAction {
    /// Written before the store is asked to agree, so that a crash cannot hide a change.
    Changed(Vec<AuditedChange>),
    /// The store refused the changes that end at entry `seq` of this journal, or did not answer in time.
    Unconfirmed {
        seq: Seq,
        reason: String,
    },
    ViewedCustomers(Vec<CustomerId>),
}

/// One value before and after a change; `None` where there is none.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditedChange {
    /// Such as `item 4011 price`.
    pub what: String,
    pub before: Option<String>,
    pub after: Option<String>,
}
