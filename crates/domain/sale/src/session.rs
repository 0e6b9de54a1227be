//! Signing in, permissions, approvals, the date and training mode.

pub(crate) mod approvals;
pub(crate) mod date;
pub(crate) mod employees;
pub(crate) mod lock;
pub(crate) mod summary;
pub(crate) mod training;
