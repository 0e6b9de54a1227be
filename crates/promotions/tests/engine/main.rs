//! Tests that the engine's discounts are correct and optimal.

mod brute_force;
mod case_list;
mod cases;
mod common;
mod explanations;
mod findings;
mod golden;
mod groups;
mod guide;
mod invariants;
mod limited;
mod manufacturer_coupons;
mod mistakes;
mod refunds;
mod schema;
mod volume;
