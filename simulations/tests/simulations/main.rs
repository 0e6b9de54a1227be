//! Model checks of the escrow protocol and of the store's vote, and tests that the simulator is
//! deterministic and can fail.

mod answers;
mod certificates;
mod clumsy;
mod common;
mod epochs;
mod escrow;
mod explore;
mod failover;
mod generated;
mod histories;
mod identity;
mod live;
mod nights;
mod offline_cards;
mod output;
mod replay;
mod restore;
mod traces;
mod uploads;
mod verdicts;
mod vote;
mod workload;

/// The system allocator would take a fifth of these tests' time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
