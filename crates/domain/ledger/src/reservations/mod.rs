//! Limited resources, and the shares of them that lanes may spend.

pub(crate) mod escrow;
pub(crate) mod limits;
pub(crate) mod overspending;
pub(crate) mod wallet;
