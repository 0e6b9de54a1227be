//! Approvals by a supervisor or manager, at this lane or another one.

use catalog::{EmployeeId, Role};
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
    /// A summary such as `Milk 1 l: 1.99 → 1.50`. Empty if the command's name is enough.
    pub summary: String,
    pub reason: String,
    /// The lowest role that can approve the command.
    pub required_role: Role,
    pub at: LocalTime,
}

/// An authenticated employee who approves another employee's command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Approver {
    pub employee: EmployeeId,
    pub name: String,
    pub role: Role,
}
