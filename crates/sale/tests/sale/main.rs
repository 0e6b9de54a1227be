//! The register from outside: commands in, events or refusals out, and what a cart costs.

mod approvals;
mod attempts;
mod commands;
mod day;
mod duplicates;
mod field;
mod goods;
mod languages;
mod limits;
mod needs;
mod offers;
mod other_stores;
mod pricing;
mod properties;
mod requotes;
mod returns;
mod sample;
mod scenarios;
mod shop;
mod signing;
mod taxes;
mod tenders;
mod terms;
