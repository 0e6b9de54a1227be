//! Black-box tests of the register: commands, the resulting events or refusals, and cart totals.

mod approvals;
mod attempts;
mod commands;
mod day;
mod duplicates;
mod fixture;
mod items;
mod languages;
mod limits;
mod needs;
mod offers;
mod other_stores;
mod pricing;
mod properties;
mod real_world;
mod repricing;
mod returns;
mod sample;
mod scenarios;
mod signing;
mod taxes;
mod tenders;
mod terms;
