//! Returns, refunds and voids.

pub(crate) mod bottles;
pub(crate) mod duplicates;
pub(crate) mod history;
pub(crate) mod lookup;
pub(crate) mod period;
pub(crate) mod portions;
pub(crate) mod receipted;
pub(crate) mod refunds;
pub(crate) mod unreceipted;
pub(crate) mod voids;
