//! The values and errors of scenario files. The simulator and `lanemesh demo --scenario` both read these files,
//! and the program must not link the simulator.

mod error;
mod span;
mod target;

pub use error::{ScenarioError, read_file};
pub use span::{CountRange, Span, SpanRange, StartTime, parse_minute_of_day};
pub use target::{FaultTarget, Link, links_across};
