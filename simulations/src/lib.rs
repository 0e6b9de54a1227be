//! A deterministic simulator that runs a whole store in one process, on one thread, in virtual time. It runs
//! the real lane code with simulated clocks, randomness, network, discovery and disks. It adds head office,
//! cashiers and faults, and checks the product's guarantees. All random choices derive from a single seed.
//!
//! The real components are `lane` (including consensus, the ledger, sync, storage and SQLite) and head
//! office's database. The WAN, the people and everything under `providers` are simulated.
//!
//! A given seed and Git commit always produce the same trace, byte for byte ([`trace`]). The seed determines
//! the order in which tasks run ([`executor`]) and the random numbers that openraft uses. Disks are kept in
//! memory ([`disk`]). Processes can be killed, frozen and thawed ([`store`]), and links can be cut, slow or
//! lossy ([`network`]). The invariants are in `checks` and the faults are in `faults`. [`mutants`] verifies
//! that the checks catch the bugs they are meant to catch.
//!
//! Limitations: libp2p and mDNS are not simulated (`tests/` runs them in network namespaces), and neither is
//! a lane that runs a different release. Clock drift affects a lane's wall clock and monotonic clock, but not
//! openraft's timers. The timers of a frozen process keep running, as under SIGSTOP. On a suspended
//! machine, all timers stop except openraft's.

mod accounts;
mod acquirer;
mod bad_records;
pub mod baskets;
mod bookkeeping;
#[cfg(test)]
mod budgets;
mod cashier;
pub mod cause;
mod chain;
mod checks;
mod clock;
mod commands;
mod cost;
mod coverage;
mod customers;
mod discovery;
pub mod disk;
pub mod executor;
mod faults;
pub mod fixtures;
mod head_office;
mod hours;
mod lane_key;
pub mod live;
mod log;
mod money_trail;
pub mod mutants;
pub mod network;
pub mod outage_replay;
mod own_store;
mod peripherals;
#[cfg(test)]
mod processes;
pub mod protocol;
mod random;
mod redemptions;
pub mod reduced;
pub mod scenario;
mod script;
mod shelf;
mod shelf_labels;
mod shoppers;
pub mod shrink;
mod simulation;
mod steering;
pub mod store;
mod sweep;
mod switches;
mod terminal;
mod timeline;
pub mod trace;
mod wan;

pub use accounts::Overpayment;
pub use checks::{Check, Excuse, JudgedCases};
pub use cost::{HqLag, OfflineCardCost, OutageCost, StoreRequest};
pub use coverage::SweepCoverage;
pub use head_office::simulate_uploads;
pub use random::SimRng;
pub use simulation::{Options, RunReport, replay, simulate, simulate_with_progress};
pub use sweep::{COVERAGE_MARKS, Sweep, SweepReport, SweepRow, sweep};
pub use timeline::{Timeline, TimelineEvent, Violation};
