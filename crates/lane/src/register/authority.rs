//! Authenticates managers by number and PIN before they change the store's membership.

use catalog::{Employee, EmployeeId, Reference};
use ledger::{StoreView, TableError, Tables};
use model::Pin;

use crate::register::PinCheck;

/// The author that is recorded for changes made while the store has no manager.
pub const NO_MANAGER_AUTHOR: &str = "no manager";

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AuthorityError {
    #[error(
        "only a manager may do this: give a manager's number and PIN (--manager and --pin-file)"
    )]
    CredentialsRequired,
    #[error("this is not the number and PIN of a manager of the store: nothing was changed")]
    WrongCredentials,
    #[error("the store's employees cannot be read: {0}")]
    Unreadable(String),
}

/// Looks up and authenticates the store's managers.
pub struct Authority<'a> {
    store: StoreView<'a>,
}

impl<'a> Authority<'a> {
    pub fn new(tables: &'a dyn Tables) -> Authority<'a> {
        Authority {
            store: StoreView::new(tables),
        }
    }

    /// Whether the store has any manager. A store that has not imported employees has none.
    pub fn has_managers(&self) -> Result<bool, TableError> {
        Ok(self
            .store
            .employees()?
            .iter()
            .any(Employee::is_active_manager))
    }

    /// Verifies a manager's number and PIN, and returns the author to record in the ledger.
    pub fn verify_manager(
        &self,
        credentials: Option<(&str, &Pin)>,
        pin_check: &PinCheck,
    ) -> Result<String, AuthorityError> {
        let unreadable = |error: TableError| AuthorityError::Unreadable(error.to_string());
        if !self.has_managers().map_err(unreadable)? {
            return Ok(NO_MANAGER_AUTHOR.to_owned());
        }
        let (number, pin) = credentials.ok_or(AuthorityError::CredentialsRequired)?;
        let person = self.store.employee(&EmployeeId(number.to_owned()));
        match person {
            Some(person) if person.is_active_manager() && pin_check(&person, pin) => {
                Ok(person.id.0)
            }
            _ => Err(AuthorityError::WrongCredentials),
        }
    }
}
