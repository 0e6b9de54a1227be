//! The rules for changing reference data, which lanes and head office share.

mod access;

pub use access::{AccessScope, Actor, Permit};

/// The reason why a change is refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdminRefusal {
    Forbidden(Permit),
}
