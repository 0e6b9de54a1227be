//! A model check of the escrow protocol, and tests that the simulator is deterministic.

mod escrow;
mod traces;
