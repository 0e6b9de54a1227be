//! Every call that differs between operating systems. A test in `testkit` rejects such calls in other crates.
//!
//! Registers run Linux. macOS and Windows get what the demo and the simulator need, and each function says
//! what it does on a system that lacks the feature.

// A function ignores its arguments on a system that does not support it.
#![cfg_attr(not(target_os = "linux"), allow(unused_variables, unused_mut))]

pub mod files;
pub mod machine;
pub mod process;
pub mod signals;
pub mod sockets;
pub mod terminal;
