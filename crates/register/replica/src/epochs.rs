//! Passes the store's vote from one day to the next, and starts epochs.

pub mod bootstrap;
pub mod close;
pub mod custodian;
pub mod opening;
pub mod peer_order;
pub mod replay;
