//! Sealed days, which have left the working set.

pub(crate) mod reviews;
pub(crate) mod seal;
pub(crate) mod sealed_receipts;
pub(crate) mod segments;
