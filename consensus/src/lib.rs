//! Replicates one log across the store's lanes with Raft. This is the only crate that uses openraft.
//!
//! A node persists its vote and log in [`storage::RaftLogDb`], passes committed proposals to an [`Applier`]
//! that updates the store's tables, and talks to other nodes over a [`Transport`]. The leader's autopilot
//! decides which lanes are voters.
//!
//! Invariants: a vote is durable before the response is sent; an entry is acknowledged only after its fsync;
//! the log is purged only up to a durable snapshot; a node that lost its log has lost its id too. This
//! crate's timers use the provider clock, while openraft's timers use the runtime declared in `types`.
//!
//! This crate does not interpret proposals or open connections.

mod autopilot;
mod autopilot_task;
mod batch;
mod codec;
mod config;
mod epochs;
mod failure_detector;
mod liveness;
mod log_store;
mod network;
mod node;
mod replay;
mod restore;
mod rollback;
mod rpc;
mod runtime;
mod snapshots;
mod state_machine;
mod status;
#[cfg(test)]
mod tests;
mod transport;
mod types;

pub use autopilot::{GroupView, PeerHealth, decide as next_voters};
pub use batch::BatchSizer;
pub use config::{ConsensusConfig, LogLimits, Timing};
pub use epochs::read_voters;
pub use node::lost_log::forget_node;
pub use node::{Consensus, ConsensusError, ProposeError, VoteRelease};
pub use restore::{seed_log, seed_state};
pub use state_machine::Applier;
pub use status::RaftStatus;
pub use transport::{Transport, TransportError};
pub use types::{Member, NodeId};
