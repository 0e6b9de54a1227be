//! The commands of the replicated log, and how each is checked and applied.

pub(crate) mod apply;
pub(crate) mod cluster_version;
pub(crate) mod command;
pub(crate) mod decisions;
pub(crate) mod proposer;
pub(crate) mod quarantine;
pub(crate) mod settlements;
