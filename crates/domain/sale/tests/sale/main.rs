//! Black-box tests of the register: commands, the resulting events or refusals, and cart totals.

mod approval_summaries;
mod approvals;
mod attempts;
mod business_days;
mod card_timestamps;
mod commands;
mod custom_amounts;
mod day;
mod drawers;
mod duplicates;
mod funding;
mod imported;
mod items;
mod keys;
mod kits;
mod languages;
mod limits;
mod lock;
mod merges;
mod needs;
mod offers;
mod other_stores;
mod payment_checks;
mod pricing;
mod properties;
mod real_world;
mod repricing;
mod returns;
mod rows;
mod sample;
mod scenarios;
mod taxes;
mod tenders;
mod terms;
mod unverified;

use testkit::register as fixture;
