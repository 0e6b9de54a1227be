//! The replicated state: its tables and rows, and the tentative state on top of it.

pub(crate) mod overlay;
pub(crate) mod queries;
pub(crate) mod records;
pub(crate) mod store;
pub(crate) mod tables;
pub(crate) mod tentative;
pub(crate) mod tentative_book;
