//! Runs a store of real processes and sells in it. The demo, the benchmarks and the end-to-end tests share this crate.
//!
//! A [`Launcher`] decides how `lanemesh` is run, and returns errors that the demo can show. [`Store`] and [`Lane`]
//! build on it for tests and benchmarks, and panic when a step fails or times out.

pub mod history;
mod lane;
mod launcher;
pub mod processes;
pub mod robots;
pub mod sample;
mod store;
pub mod wait;

pub use lane::{Lane, api_address};
pub use launcher::{Launcher, json_output, path_str, stdout_of};
pub use model::commands;
pub use store::Store;
