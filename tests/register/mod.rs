//! Tests that operate the checkout window against real lane processes, by touch and by keyboard.

pub mod driver;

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
