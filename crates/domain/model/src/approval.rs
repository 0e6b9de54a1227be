//! Approvals by a supervisor or manager, at this lane or another one.

use catalog::{EmployeeId, Role};
use money::{Money, Quantity};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::LocalTime;

/// An approval request, as shown at other lanes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ApprovalRequest {
    /// A unique id that is never reused.
    pub id: String,
    pub lane_number: u32,
    pub lane_name: String,
    pub cashier: EmployeeId,
    pub cashier_name: String,
    /// The command's name, such as `override-price`.
    pub command: String,
    pub summary: ApprovalSummary,
    pub reason: String,
    /// The lowest role that can approve the command.
    pub required_role: Role,
    pub at: LocalTime,
}

/// A description of a command that awaits approval, in the store's language.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ApprovalSummary {
    /// The name of the action, such as `Price override`.
    pub action: String,
    /// Further information, such as `$1.50 instead of $1.99`. May be empty.
    pub details: String,
    pub items: Vec<ApprovalItem>,
    /// The money at stake, such as a refund or a payout, or `None` if the action involves no money. For a void,
    /// an override or a discount, it is the change in the sale's total, which is usually negative.
    pub amount: Option<Money>,
}

/// An item that an approval affects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ApprovalItem {
    pub description: String,
    pub quantity: Quantity,
    /// The value of that quantity. Never negative.
    pub amount: Option<Money>,
}

/// An approval request that is no longer open.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ClosedApproval {
    pub request: ApprovalRequest,
    pub outcome: ApprovalOutcome,
}

/// How an approval request ended. `by` is an employee's name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "type", rename_all = "kebab-case")]
pub enum ApprovalOutcome {
    /// The command was executed.
    Approved {
        by: String,
    },
    Declined {
        by: String,
    },
    /// The cashier withdrew the request, the register changed, or nobody answered in time.
    Withdrawn,
}

/// An authenticated employee who approves another employee's command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Approver {
    pub employee: EmployeeId,
    pub name: String,
    pub role: Role,
}
