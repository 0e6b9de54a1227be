//! The facts that a lane records in its journal.

use catalog::CustomerId;
use model::{Event, ShareId};
use serde::{Deserialize, Serialize};

use crate::{Entry, Seq};

/// The content of a journal entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fact {
    /// The lane's process started. This is the first entry of every journal and is written again on every
    /// restart.
    LaneStarted {
        name: String,
        release: String,
        /// The newest cluster version that the lane supports. See [`crate::CLUSTER_VERSION`].
        supports: u16,
    },
    /// The lane's process shut down cleanly.
    LaneClosed,
    /// The lane resumed selling after a period in which it could not write to its journal. `reason` is the
    /// cause of the failure, and `since_ms` is the wall-clock time when it began.
    SellingResumed { reason: String, since_ms: u64 },
    /// A register event. `request` is the caller's idempotency key. It is stored on every event of a command,
    /// so that a command sent twice is executed once.
    Register {
        event: Event,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        request: Option<String>,
    },
    /// An action performed outside the register. `by` identifies who performed it: an employee (by number), a
    /// program, or head office.
    Audit { by: String, action: AuditAction },
    /// An entry from a forked journal, written by a clone of a lane's disk. A lane that held a replica of the
    /// entry preserves it here unchanged, so that it is not lost with the clone.
    Salvaged { entry: Entry },
    /// The lane will never draw on these shares again.
    SharesReturned { shares: Vec<ShareId> },
    /// The machine's clock was wrong. It read `machine_ms` when other machines or a person gave the time as
    /// `now_ms`.
    ClockCorrected { machine_ms: u64, now_ms: u64 },
}

/// An action recorded in the audit trail.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AuditAction {
    /// Reference data changes. They are journaled before being proposed, so that a crash cannot hide them.
    Changed(Vec<AuditedChange>),
    /// The store refused a batch of changes or did not confirm it in time. `seq` is the sequence number of
    /// the batch's last entry in this journal.
    Unconfirmed {
        seq: Seq,
        reason: String,
    },
    ViewedCustomers(Vec<CustomerId>),
}

/// A value before and after a change. `None` means that the value was absent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditedChange {
    /// The name of the value, such as `item 4011 price`.
    pub what: String,
    pub before: Option<String>,
    pub after: Option<String>,
}
