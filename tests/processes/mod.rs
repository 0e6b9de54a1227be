//! Tests with real processes: lanes and a head office in a temporary directory.

mod approvals;
mod backup;
mod bad_entries;
mod bad_input;
mod card_providers;
mod cards;
mod closing_time;
mod crash;
mod customers;
mod day;
mod demo;
mod diagnose;
mod edits;
mod employees;
mod enrollment;
mod forgeries;
mod full_disk;
mod imports;
mod json;
mod lookups;
mod mail;
mod members;
mod metrics;
mod non_members;
mod openapi;
mod other_stores;
mod outages;
mod printing;
mod publications;
mod real_baskets;
mod reference;
#[cfg(unix)]
mod repair;
mod restore;
mod sample;
mod scale;
mod scenarios;
pub mod segments;
mod store;
mod training;
mod transfers;
#[cfg(unix)]
mod trust;
mod verify;
pub mod window;
mod window_day;
