//! Passes the store's vote from one day to the next, and starts epochs. [`crate::vote`] decides when.

pub mod bootstrap;
pub mod driver;
pub mod peer_order;
pub mod replay;
pub mod standing;
