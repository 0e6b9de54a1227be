//! Model checks of the escrow protocol and of the store's vote, and tests that the simulator is
//! deterministic and can fail.

mod escrow;
mod histories;
mod traces;
mod verdicts;
mod vote;
