//! The facts that a lane records in its journal.

use catalog::CustomerId;
use model::{Event, ShareId, StatusChange};
use money::InvalidData;
use serde::{Deserialize, Serialize};

use crate::{
    Certificate, ChangeSet, Decision, Entry, Epoch, Incarnation, Revision, SalvageProof, Seq,
    WorksheetRow,
};

/// The content of a journal entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fact {
    /// The first entry of every journal but that of the store's creator. Applying it admits the lane.
    Admitted(Box<Certificate>),
    /// The lane's process started.
    LaneStarted {
        name: String,
        release: String,
        /// The newest cluster version that the lane supports. See [`crate::CLUSTER_VERSION`].
        supports: u16,
        /// Makes this entry differ from the one that a clone of the disk writes.
        incarnation: Incarnation,
        /// The id of the lane's Raft node.
        node: u64,
    },
    /// The lane's process shut down cleanly.
    LaneClosed,
    /// The lane resumed selling after a period in which it could not write to its journal. `reason` is the
    /// cause of the failure, and `since_ms` is the wall-clock time when it began.
    SellingResumed { reason: String, since_ms: u64 },
    /// The lane's mode, leader, voter set or links changed. This is only a record: no rule depends on it.
    StatusChanged { changes: Vec<StatusChange> },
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
    /// A piece of the encoded changes of a large change set. It has no effect until a [`Fact::ChangeSet`]
    /// lists it.
    ChangePart(#[serde(with = "serde_bytes")] Vec<u8>),
    /// Changes to reference data.
    ChangeSet(Box<ChangeSet>),
    /// The start time of a scheduled change set has come. Any number of lanes may report this.
    ChangeSetDue { id: Revision },
    /// An entry from a forked journal, written by a clone of a lane's disk. A lane that held a replica of the
    /// entry preserves it here unchanged, so that it is not lost with the clone. A receipt among such entries
    /// counts. See [`crate::CountedReceipts`].
    Salvaged { entry: Entry, proof: SalvageProof },
    /// A decision that was made at this lane, or by the store while this lane was the leader.
    Decided(Decision),
    /// The lane has joined `epoch`, which was started without it.
    Rejoined { epoch: Epoch },
    /// The lane will never draw on these shares again.
    SharesReturned { shares: Vec<ShareId> },
    /// Head office's news about transfers of stock and about the chain's stores.
    StockNews(crate::StockNews),
    /// Progress on a count, delivery or transfer that has not been posted yet.
    Worksheet(Box<WorksheetRow>),
    /// Shelf labels that were printed with barcodes of their own.
    LabelsPrinted(Vec<crate::PrintedLabel>),
    /// The machine's clock was wrong. It read `machine_ms` when other machines or a person gave the time as
    /// `now_ms`.
    ClockCorrected { machine_ms: u64, now_ms: u64 },
    /// The lane refused a release, or rolled it back.
    UpdateFailed {
        release: String,
        problem: crate::UpdateProblem,
    },
}

impl Fact {
    /// Returns the receipt, if this fact completes a sale.
    pub(crate) fn receipt(&self) -> Option<&model::Receipt> {
        match self {
            Fact::Register { event, .. } => event.receipt(),
            _ => None,
        }
    }

    /// Removes the contents of change sets, which include PIN hashes and credential hashes.
    /// Call this before showing a fact to anyone. The audit trail describes the same changes without them.
    pub fn redacted(mut self) -> Fact {
        match &mut self {
            Fact::ChangePart(bytes) => bytes.clear(),
            Fact::ChangeSet(set) => {
                set.changes.clear();
                set.credentials.clear();
                set.rejected = None;
                set.rejected_ids.clear();
            }
            Fact::Salvaged { entry, proof } => {
                proof.following.clear();
                if entry
                    .body()
                    .is_ok_and(|body| body.fact.clone().redacted() != body.fact)
                {
                    entry.bytes.clear();
                }
            }
            _ => {}
        }
        self
    }

    /// Checks that the rules can apply this fact. See [`Event::validate`].
    pub fn validate(&self) -> Result<(), InvalidData> {
        match self {
            Fact::Register { event, .. } => event.validate(),
            Fact::StockNews(news) => news.validate(),
            _ => Ok(()),
        }
    }
}

/// An action recorded in the audit trail.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AuditAction {
    /// The values before and after a change set or a manager's action.
    Changed(Vec<AuditedChange>),
    /// The store refused an action or did not confirm it in time. `seq` is the sequence number of the action's
    /// entry in this journal.
    Unconfirmed {
        seq: Seq,
        reason: String,
    },
    ViewedCustomers(Vec<CustomerId>),
    /// A manager reviewed the access changes with these times. See [`crate::AccessChange::at_ms`].
    ReviewedAccess(Vec<u64>),
    /// A form of the back office was carried out, so no lane may carry it out again.
    SubmittedForm(String),
}

/// A value before and after a change. `None` means that the value was absent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditedChange {
    /// The name of the value, such as `item 4011 price`.
    pub what: String,
    pub before: Option<String>,
    pub after: Option<String>,
}
