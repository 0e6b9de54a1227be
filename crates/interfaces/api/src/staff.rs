//! Requests about employees, their PINs and the store's recovery code.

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

/// The secret that replaces a manager's forgotten PIN, such as `7KQ2-M9XD-4HBT-W3RF`. It works once. The
/// store keeps only its hash.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct RecoveryCode(pub String);

impl RecoveryCode {
    /// Crockford's Base32 alphabet, which omits letters that look like digits.
    const ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    const GROUP_LENGTH: usize = 4;
    /// The number of letters and digits in a code. Each holds five random bits.
    pub const LENGTH: usize = 16;

    pub fn from_random(bytes: [u8; Self::LENGTH]) -> RecoveryCode {
        let letter = |byte: &u8| char::from(Self::ALPHABET[usize::from(byte % 32)]);
        let groups = bytes.chunks(Self::GROUP_LENGTH);
        let groups = groups.map(|group| group.iter().map(letter).collect::<String>());
        RecoveryCode(groups.collect::<Vec<_>>().join("-"))
    }

    /// Returns the code without separators, in uppercase, and with commonly misread letters corrected.
    pub fn normalized(&self) -> String {
        let letters = self.0.chars().filter(char::is_ascii_alphanumeric);
        let letters = letters.map(|letter| match letter.to_ascii_uppercase() {
            'O' => '0',
            'I' | 'L' => '1',
            letter => letter,
        });
        letters.collect()
    }
}

impl std::fmt::Debug for RecoveryCode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("RecoveryCode(…)")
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
