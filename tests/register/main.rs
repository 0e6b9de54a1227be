//! Tests that operate the checkout window against real lane processes, by touch and by keyboard.

#[expect(dead_code, reason = "the process tests use the rest")]
#[path = "../processes/common.rs"]
mod common;
mod driver;
#[path = "../../ui/examples/support/wording.rs"]
mod wording;

mod bearer_codes;
mod day;
mod devices;
mod first_day;
mod items;
mod locale;
mod payments;
mod receipts;
mod restore;
mod setup;
mod staff;
mod takeover;
