//! Tests the promotion file format, and checks that the engine's discounts are correct and optimal.

mod bounded;
mod brute_force;
mod case_list;
mod cases;
mod common;
mod evaluate;
mod explanations;
mod file;
mod findings;
mod fuzzed;
mod golden;
mod groups;
mod guide;
mod invariants;
mod limited;
mod manufacturer_coupons;
mod mistakes;
mod properties;
mod sample;
mod schema;
mod volume;
