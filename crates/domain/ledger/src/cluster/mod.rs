//! The store's lanes, its epochs, and its enrollment at head office.

pub(crate) mod admission;
pub(crate) mod certificate;
pub(crate) mod enrollment;
pub(crate) mod epochs;
pub(crate) mod membership;
pub(crate) mod opening;
pub(crate) mod order;
pub(crate) mod restoration;
pub(crate) mod retirement;
pub(crate) mod witness;
