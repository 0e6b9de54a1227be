//! Model checks of the escrow protocol and of the store's vote, and tests that the simulator is
//! deterministic and can fail.

#[expect(dead_code, reason = "the tests of the back office use the rest")]
#[path = "../../../tests/office/browser.rs"]
mod browser;
mod common;
mod escrow;
mod explore;
mod histories;
mod live;
mod restore;
mod traces;
mod verdicts;
mod vote;
