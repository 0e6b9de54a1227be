//! The inputs and results that the demo, the simulator and the benchmarks have in common.

pub mod baskets;
pub mod measurements;
pub mod scenario;
