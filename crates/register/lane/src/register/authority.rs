//! Finds out whether a store has a manager who must authorize changes.

use catalog::Employee;
use ledger::{StoreView, TableError, Tables};

/// The author that is recorded for changes made while the store has no manager.
pub const NO_MANAGER_AUTHOR: &str = "no manager";

/// Looks up the store's managers.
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
}
