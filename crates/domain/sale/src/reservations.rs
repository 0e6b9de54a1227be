//! Reserving limited resources before a sale spends them.

pub(crate) mod chain;
pub(crate) mod demand;
pub(crate) mod gate;
