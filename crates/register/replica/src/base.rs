//! Identity, clocks and other basic types.

pub mod clock;
pub mod error;
pub mod fault;
#[cfg(test)]
pub mod fixtures;
pub mod flush_signal;
pub mod hybrid_clock;
pub mod identity;
#[cfg(test)]
pub mod manual_clock;
pub mod store_time;
pub mod tasks;
pub mod timeouts;
pub mod wakeups;
