//! The rules for changing reference data: defaults, validation, permissions and the review of likely mistakes.
//!
//! Every change goes through [`decide`], whether it comes from the window, a page, the API, a file or head
//! office. A front end only parses its input and displays the [`Decision`]. This crate does no I/O and uses no
//! clock or randomness.

mod access;
mod command;
mod decision;
mod describe;
mod item_index;
mod state;

pub use access::{Actor, Permit};
pub use command::{AdminCommand, AdminRequest, EmployeeEdit, ItemFields, ItemFlag};
pub use decision::{AdminRefusal, Change, ChangedRecord, Decision, Question};
pub use describe::{Mention, describe, describe_with};
pub use item_index::ItemIndex;
pub use state::{AdminState, DecisionSite};
