//! Employees.

use std::fmt;

use i18n::role;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::item::text_id;

text_id!(
    /// Identifies an employee in any chain. It starts with the number that they type to sign in, such as `101`.
    /// See [`crate::RecordId`].
    EmployeeId
);

/// An employee's role. Each role has all the permissions of the roles listed before it.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    JsonSchema,
    strum::Display,
    strum::EnumString,
    strum::IntoStaticStr,
)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum Role {
    Cashier,
    Supervisor,
    Manager,
}

impl Role {
    /// Returns the role's name as it reads inside a sentence.
    pub fn localize(self, locale: i18n::Locale) -> String {
        let name = match self {
            Role::Cashier => role::CASHIER,
            Role::Supervisor => role::SUPERVISOR,
            Role::Manager => role::MANAGER,
        };
        name.localize(locale).to_owned()
    }
}

/// The kind of data that an API token may change.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum TokenScope {
    /// Items, departments, taxes and recalls.
    Catalog,
    Customers,
    Employees,
    Promotions,
    Settings,
    /// Permission to invite lanes.
    Invite,
}

/// The limits for a role. Amounts are in minor units, and are unlimited if omitted. An employee with a
/// higher limit can approve a larger amount.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RoleLimits {
    /// The largest manual discount, in percent. The default is 5 for cashiers, 20 for supervisors and 100 for
    /// managers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub discount_percent: Option<u32>,
    /// The maximum amount by which a price override may reduce a line's price.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub price_off_minor: Option<u32>,
    /// The maximum amount of a payout from the drawer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pay_out_minor: Option<u32>,
    /// The maximum refund per sale for items that are returned with a receipt.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub return_minor: Option<u32>,
}

/// An employee who can sign in. The PIN is stored only as an argon2id hash (PHC string format).
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Employee {
    pub id: EmployeeId,
    pub name: String,
    pub role: Role,
    pub pin_hash: String,
    /// Whether the employee has left the company. A former employee has no permissions, but their record is
    /// kept.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub left: bool,
}

impl Employee {
    /// The PIN hash of an employee who has not chosen a PIN yet. No PIN matches it.
    pub const NO_PIN: &str = "none";

    /// The allowed lengths of a PIN, in digits.
    const PIN_DIGITS: std::ops::RangeInclusive<usize> = 4..=8;

    /// Returns whether this version ends any access that an earlier one gave: its PIN, its role or all of it.
    pub fn revokes(&self, old: &Employee) -> bool {
        let could_sign_in = !old.left && old.pin_hash != Employee::NO_PIN;
        could_sign_in && (self.left || self.role < old.role || self.pin_hash != old.pin_hash)
    }

    /// Returns whether this is a manager who still works at the store.
    pub fn is_active_manager(&self) -> bool {
        self.role == Role::Manager && !self.left
    }

    /// Returns whether a PIN has a valid length and consists only of digits.
    pub fn is_valid_pin(pin: &str) -> bool {
        Employee::PIN_DIGITS.contains(&pin.len()) && crate::code::all_digits(pin)
    }

    /// Returns whether a PIN is among the first that anyone would try: a repeated digit or pair of digits,
    /// such as 0000 or 1212, or a run, such as 1234 or 4321.
    pub fn is_weak_pin(pin: &str) -> bool {
        let digits = pin.as_bytes();
        let step = |pair: &[u8]| (i16::from(pair[1]) - i16::from(pair[0])).rem_euclid(10);
        let is_run = |by| digits.windows(2).all(|pair| step(pair) == by);
        is_run(1) || is_run(9) || digits.array_windows().all(|[a, _, c]| a == c)
    }
}

impl fmt::Debug for Employee {
    /// Omits the PIN hash, so that it cannot end up in a log.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Employee")
            .field("id", &self.id)
            .field("name", &self.name)
            .field("role", &self.role)
            .field("left", &self.left)
            .finish_non_exhaustive()
    }
}
