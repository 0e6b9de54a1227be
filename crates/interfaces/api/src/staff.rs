//! Requests about employees and access to the store.

use catalog::{Employee, EmployeeId, Role};
use serde::{Deserialize, Serialize};

/// An employee, without their credentials.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EmployeeSummary {
    pub id: EmployeeId,
    pub name: String,
    pub role: Role,
    /// Whether the employee still works at the store.
    pub is_active: bool,
}

impl From<Employee> for EmployeeSummary {
    fn from(employee: Employee) -> EmployeeSummary {
        EmployeeSummary {
            id: employee.id,
            name: employee.name,
            role: employee.role,
            is_active: !employee.left,
        }
    }
}

/// A new manager, token or lane, described for a manager in the store's language.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessNotice {
    /// Changes that were made together have the same id.
    pub id: u64,
    pub summary: String,
    /// When and where the change was made, and by whom.
    pub origin: String,
}

/// A program's token, without its secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct IssuedToken {
    pub name: String,
    pub scopes: Vec<catalog::TokenScope>,
    /// The manager whose dismissal or new PIN ends the token.
    pub issued_by: Option<EmployeeId>,
}
