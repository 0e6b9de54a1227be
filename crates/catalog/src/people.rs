//! Employees.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::item::text_id;

text_id!(
    /// What an employee types to sign in, such as `101`.
    EmployeeId
);

/// What an employee may do. Each role may do everything that the roles before it may.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    Cashier,
    Supervisor,
    Manager,
}

/// The limits of a role, in minor units; what is left out has no limit. Another role can approve more.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RoleLimits {
    /// The most that a price override may take off a line.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub price_off_minor: Option<u32>,
    /// The most that is paid out of the drawer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pay_out_minor: Option<u32>,
    /// The most that is refunded for goods with a receipt in one sale.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub return_minor: Option<u32>,
}

/// Someone who may sign in. The PIN is kept only as an argon2id hash (PHC string format).
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Employee {
    pub id: EmployeeId,
    pub name: String,
    pub role: Role,
    pub pin_hash: String,
    /// No longer works here: may do nothing, but stays on record.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub left: bool,
}

impl Employee {
    /// The lengths a PIN may have, in digits.
    const PIN_DIGITS: std::ops::RangeInclusive<usize> = 4..=8;

    /// Whether this is a manager who still works here.
    pub fn manages(&self) -> bool {
        self.role == Role::Manager && !self.left
    }

    /// Whether a PIN has a valid length and only digits.
    pub fn may_have_pin(pin: &str) -> bool {
        Employee::PIN_DIGITS.contains(&pin.len()) && pin.bytes().all(|b| b.is_ascii_digit())
    }
}

impl fmt::Debug for Employee {
    /// Leaves the PIN hash out, so that no log can hold it.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Employee")
            .field("id", &self.id)
            .field("name", &self.name)
            .field("role", &self.role)
            .field("left", &self.left)
            .finish_non_exhaustive()
    }
}
