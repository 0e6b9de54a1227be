//! Robot cashiers that ring up baskets on running lanes, using only the local API.
//!
//! Invariant: each basket is rung up exactly once. One robot claims it, and either finishes it on one lane or
//! suspends it for a robot on any lane to finish. Every command has an id derived from the basket and the
//! step, and is retried under that id until the lane responds. A lane may therefore be killed at any moment.
//! Claims are written to disk before the first command, so robots started later continue where earlier ones
//! stopped.
//!
//! Robots do not start, stop or repair lanes.

mod cashier;
mod crew;
mod drawer;
mod generate;
mod habits;
mod payment;
mod progress;
mod retrying_client;
mod work;

pub use cashier::{Pace, RobotCashier, find_receipt};
pub use crew::{RobotCrew, RobotReport};
pub use generate::TripGenerator;
pub use progress::{ProgressFile, SalesBaseline};
pub use retrying_client::{RetryingClient, RobotError};
pub use work::{BasketSource, WorkQueue};
