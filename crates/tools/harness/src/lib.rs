//! Runs a store of real processes and sells in it. The demo, the benchmarks and the end-to-end tests share this crate.

pub mod processes;
pub mod robots;
pub mod sample;
