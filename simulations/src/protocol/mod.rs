//! A fast simulation of the store's vote, without SQLite, sales or encoding.
//!
//! Every lane runs the production state machine, [`replica::vote::Machine`]. Head office's rules, the lanes'
//! promises, lineages and the choice of voters are production code too. Only Raft, the journals and the jobs are
//! modeled (see [`World`]). [`simulate`] drives that model with random days, and `tests/simulations/vote.rs` explores
//! it with Stateright.

mod days;
mod jobs;
mod world;

pub use days::{ProtocolReport, simulate};
pub use jobs::Delivery;
pub use world::{Cards, World};

/// The bugs that can be injected into the state machine. The simulation must catch each of them.
pub const BUGS: [&str; 16] = [
    "absence-ignored",
    "any-history-claims",
    "claim-not-checked",
    "claim-skips-download",
    "cut-off-lane-opens",
    "deposit-before-upload",
    "deposited-vote-thaws",
    "doubt-never-claims",
    "manager-needs-lost-quorum",
    "opening-not-capped",
    "provisional-epoch-reported",
    "provisional-vote-deposited",
    "rest-never-ends",
    "stall-ignored",
    "vote-not-deposited",
    "vote-not-reclaimed",
];
